/* The rules against two writers. Implements the overlaps part of private.h. */
#include <string.h>
#include "private.h"

/* Returns true if c replaces `old` in its slot, and the service stops its old tasks first. */
static bool is_stop_first_successor(const struct judge *j, const struct container *c,
				    const struct container *old)
{
	const struct placement now = judge_placement(j, c), before = judge_placement(j, old);
	const struct spec *s = specs_of(j, c);

	return s == specs_of(j, old) && now.slot == before.slot && now.at_us > before.at_us &&
	       !s->is_job && !s->starts_first && s->started_first_us < before.at_us;
}

/* Returns true if the service of `old` had stopped using the volume by the time that c was
 * placed. */
static bool has_outlived_use(const struct judge *j, const struct container *c,
			     const struct container *old, const struct history *h)
{
	const uint64_t placed_us = judge_placement(j, c).at_us;
	const struct spec *s = specs_of(j, old);
	const struct use *u = specs_use(s, h);

	if (s->removed_us || s->idle_us)
		return (s->removed_us ? s->removed_us : s->idle_us) < placed_us;
	return u && u->dropped_us && u->dropped_us < placed_us && s->replicas == 1 &&
	       old->told_us && old->told_us < placed_us;
}

static void check_same_machine(struct judge *j, int machine, const struct container *c,
			       const struct container *old)
{
	for (int i = 0; i < c->volume_count; i++) {
		const struct history *h = judge_history(j, c->volumes[i]);
		const struct spec *s = specs_of(j, old);
		const struct use *u = specs_use(s, h);

		if (specs_need(s, h) && !u->slot && s->replicas > 1)
			/* several replicas share this volume, so they write to it side by side
			 * anyway */
			continue;
		if (!c->is_read_only[i] && content_is_written_by(old, h->name) &&
		    (is_stop_first_successor(j, c, old) || has_outlived_use(j, c, old, h)))
			judge_rule(
				j, EXCUSE_NONE,
				"two writers: %s starts on volume %s of %s, which %s still has%s",
				c->name, h->name, j->world->machines[machine].name, old->name,
				specs_of(j, old)->removed_us ? " after its service's removal" :
				old->hangs		     ? " in a hung stop" :
							       " in its stop");
	}
}

/* Returns true if `old` was scaled away before c was placed as one of several replicas, and has no
 * volume. */
static bool is_early_scale_up(const struct judge *j, const struct container *c,
			      const struct container *old)
{
	const uint64_t shrunk_us = specs_of(j, old)->shrunk_us;

	return !old->volume_count && specs_of(j, c)->replicas > 1 &&
	       shrunk_us > judge_placement(j, old).at_us && shrunk_us <= old->told_us &&
	       shrunk_us < judge_placement(j, c).at_us &&
	       specs_of(j, old)->regrouped_us > shrunk_us;
}

/* Checks that c does not start within the grace period of its predecessor `old` on another machine.
 * The leader counts that period from its stop order, which the engine receives a little later. */
static void check_other_machine(struct judge *j, int machine, const struct container *c,
				const struct container *old)
{
	const uint64_t stopping_us = j->world->now_us - old->told_us + 3 * NEWS_US;
	enum excuse excuse = EXCUSE_NONE;

	if (!old->told_us || !judge_placement(j, c).slot || !is_stop_first_successor(j, c, old) ||
	    stopping_us >= old->grace_us - old->grace_us / DRIFT_PART ||
	    !judge_is_steady(j, machine, stopping_us + ACTION_US))
		return;
	if (j->world->clock_jump_us + stopping_us > j->world->now_us)
		excuse = EXCUSE_CLOCK;
	else if (is_early_scale_up(j, c, old))
		excuse = FAULT_EARLY_SCALE_UP;
	judge_rule(j, excuse, "%s starts within the grace period of its predecessor on %s", c->name,
		   j->world->machines[machine].name);
}

void overlaps_start(struct judge *j, int machine, const struct container *c)
{
	for (int m = 0; m < JUDGE_MACHINES; m++) {
		for (const struct container *old = j->world->machines[m].containers; old;
		     old = old->next) {
			if (old->state != RUNNING || !specs_of(j, old))
				continue;
			if (m == machine)
				check_same_machine(j, m, c, old);
			else
				check_other_machine(j, m, c, old);
		}
	}
}

/* Demands that `health` reports a container that does not stop. A restarted daemon gives the
 * container its grace period again, or a minute if it has no task. */
void overlaps_demand_naming(struct judge *j, int machine)
{
	/* After a restore, the managers may withdraw the stop order of a container. */
	const uint64_t withdrawn_us = j->restored_us ? j->restored_us + ACTION_US : 0;

	for (const struct container *c = j->world->machines[machine].containers; c; c = c->next) {
		const uint64_t due_us = c->grace_us + 2 * ACTION_US;

		if (c->state == RUNNING && c->told_us > withdrawn_us &&
		    c->told_us + due_us < j->world->now_us && judge_is_steady(j, machine, due_us) &&
		    !judge_health_says(j, NULL, c->name) &&
		    !judge_health_says(j, NULL, arena_printf(&j->arena, "%.12s", c->id)))
			judge_rule(j, EXCUSE_NONE, "%s does not stop, and health hides it",
				   c->name);
	}
}

/* Checks that a fenced writer on the volume's home has stopped before c starts. A node fences only
 * if it has received the label, and while its daemon and its engine work. */
void overlaps_check_fence(struct judge *j, const struct history *h, const struct container *c)
{
	const struct judge_machine *home = &j->world->machines[h->home];
	const struct container *old = judge_writer(j, h->home, h);
	const struct spec *s = old ? specs_of(j, old) : NULL;

	if (s && s->is_fenced && s->every_us && specs_need(s, h) && home->is_member &&
	    !old->hangs && h->changed_us + NEWS_US < j->steady_us[h->home] &&
	    home->broken_us + s->wait_us * 3 / 4 < j->world->now_us)
		judge_rule(j, EXCUSE_NONE,
			   "two writers: %s starts on fenced volume %s, which %s still has",
			   c->name, h->name, home->name);
}
