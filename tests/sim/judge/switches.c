/* The rules of the sixth promise: nothing that works is stopped for a replacement that cannot
 * start. Implements the switches part of private.h.
 *
 * A container has many other reasons to stop. So these rules apply only if the operator has made
 * exactly one change since the container was placed, and its machine has had no trouble. */
#include <string.h>
#include "private.h"

/* how long a drained task may serve without a healthy replacement (docs/reference/nodes.md) */
#define LEAVE_US (300 * SECOND_US)

/* Returns true if only an update or a drain can be the reason for c's stop. */
static bool was_left_in_peace(const struct judge *j, int machine, const struct container *c)
{
	const uint64_t placed_us = judge_placement(j, c).at_us;
	const struct spec *s = specs_of(j, c);

	return s && !s->removed_us && !s->is_job && !s->owners[1] && !c->disowned &&
	       (c->health == NO_CHECK || c->health == HEALTHY) && !c->is_paused &&
	       placed_us > j->restored_us && placed_us > s->shrunk_us &&
	       placed_us > j->ordered_us &&
	       judge_is_steady(j, machine, j->world->now_us - placed_us);
}

/* Returns true if another container runs for the same replica as c. With must_serve, that container
 * must accept clients. */
static bool has_relief(const struct judge *j, const struct container *c, int must_serve)
{
	for (int m = 0; m < JUDGE_MACHINES; m++) {
		for (const struct container *o = j->world->machines[m].containers; o; o = o->next) {
			if (o != c && specs_of(j, o) == specs_of(j, c) &&
			    judge_placement(j, o).slot == judge_placement(j, c).slot &&
			    judge_placement(j, o).at_us > judge_placement(j, c).at_us &&
			    o->started_us && !(must_serve && o->health == STARTING))
				return true;
		}
	}
	return false;
}

static void check_update(struct judge *j, const struct container *c)
{
	const struct spec *s = specs_of(j, c);
	const uint64_t placed_us = judge_placement(j, c).at_us;

	/* The leader cannot know yet that the task's first container has started. */
	if (c->starts == 1 && c->started_us + SECOND_US > s->changed_us &&
	    placed_us + NEWS_US > s->changed_us)
		return;
	if (s->changed_us < placed_us || s->changed_before_us >= placed_us || has_relief(j, c, 0) ||
	    j->world->has_had_image(j->world->context, s->image))
		return;
	judge_rule(j, EXCUSE_NONE, "%s is stopped for the image %s, which no machine has", c->name,
		   s->image);
}

static bool runs_alone(const struct judge *j, const struct spec *s)
{
	const struct spec *other = j->specs;

	while (other && (other == s || other->party != s->party))
		other = other->next;
	return !other;
}

static void check_drain(struct judge *j, int machine, const struct container *c)
{
	const struct spec *s = specs_of(j, c);
	const uint64_t drained_us = j->world->now_us - j->active_us[machine];
	int has_room = 0;

	for (int m = 0; m < JUDGE_MACHINES; m++) {
		if (m != machine && j->world->machines[m].is_member &&
		    !judge_is_steady(j, m, drained_us + NEWS_US))
			return;
		has_room |= j->world->machines[m].is_active &&
			    j->inactive_us[m] < j->active_us[machine];
	}
	/* A copied project leaves as a whole, and so serves from one host only. */
	if (has_room && !s->whole && s->updates_first && s->fits_anywhere && !s->is_global &&
	    runs_alone(j, s) && s->changed_us < judge_placement(j, c).at_us &&
	    drained_us < LEAVE_US - LEAVE_US / DRIFT_PART && !j->world->clock_jump_us &&
	    !has_relief(j, c, 1))
		judge_rule(j, EXCUSE_NONE, "a drain stops %s before its successor serves", c->name);
}

void switches_stop(struct judge *j, int machine, const struct container *c)
{
	if (!was_left_in_peace(j, machine, c))
		return;
	if (j->inactive_us[machine] < judge_placement(j, c).at_us)
		check_update(j, c);
	else if (j->world->machines[machine].is_drained)
		check_drain(j, machine, c);
}

void switches_look(struct judge *j)
{
	for (int m = 0; m < JUDGE_MACHINES; m++) {
		if (j->world->machines[m].is_active)
			j->active_us[m] = j->world->now_us;
		else
			j->inactive_us[m] = j->world->now_us;
	}
}

void switches_asked(struct judge *j, struct slice method, struct slice target)
{
	static const char *const orders[] = { "/stop",		 "/restart", "/rebalance",
					      "/swarm/volumes/", "/leave",   "/move" };
	const char *path = arena_str(&j->arena, slice_cut(&target, '?'));

	for (size_t i = 0; i < sizeof(orders) / sizeof(*orders) && !slice_is(method, "GET"); i++) {
		if (strstr(path, orders[i]))
			j->ordered_us = j->world->now_us + ACTION_US;
	}
}
