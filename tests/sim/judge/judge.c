/* Passes each event to the rules, and answers their questions. Implements judge.h. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "private.h"

enum { VERDICT_MAX = 512 };

struct judge *judge_new(const struct judge_world *world)
{
	struct judge *j = mem_new(sizeof(*j));

	j->world = world;
	arena_init(&j->arena);
	map_init(&j->spec_ids);
	map_init(&j->histories);
	map_init(&j->placements);
	map_init(&j->commands);
	return j;
}

void judge_free(struct judge *j)
{
	map_done(&j->spec_ids);
	map_done(&j->histories);
	map_done(&j->placements);
	map_done(&j->commands);
	arena_done(&j->arena);
	mem_free(j);
}

/* ---- for the rules ---- */

void judge_rule(struct judge *j, enum excuse excuse, const char *format, ...)
{
	char text[VERDICT_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args); /* its beginning will do */
	va_end(args);
	j->world->hear(j->world->context, excuse, text);
}

struct history *judge_history(struct judge *j, const char *name)
{
	struct history *h = map_get(&j->histories, slice_of(name));

	if (h)
		return h;
	h = arena_new(&j->arena, sizeof(*h));
	h->name = arena_str(&j->arena, slice_of(name));
	map_set(&j->histories, slice_of(name), h);
	return h;
}

struct placement judge_placement(const struct judge *j, const struct container *c)
{
	const struct placement *p = map_get(&j->placements, slice_of(c->task));

	return p ? *p : (struct placement){ 0 };
}

bool judge_is_steady(const struct judge *j, int machine, uint64_t for_us)
{
	const struct judge_machine *m = &j->world->machines[machine];

	return m->is_ready && m->troubled_us + for_us <= j->world->now_us &&
	       j->unready_us[machine] + for_us <= j->world->now_us;
}

const struct write *judge_data(const struct judge *j, int machine, const struct history *h)
{
	const struct content *volume =
		map_get(j->world->machines[machine].volumes, slice_of(h->name));

	return volume ? volume->last : NULL;
}

const struct container *judge_writer(const struct judge *j, int machine, const struct history *h)
{
	const struct container *c = j->world->machines[machine].containers;

	while (c && !content_is_written_by(c, h->name))
		c = c->next;
	return c;
}

/* A problem that `health` should report. `words` is a part of its text, and `volume` one of its
 * volumes. Each member may be NULL, which matches anything. */
struct wanted_problem {
	const char *rule, *words, *volume;
};

static bool is_wanted_problem(struct arena *a, const struct json *p, const struct wanted_problem *w)
{
	int has_volume = !w->volume;

	for (const struct json *e = json_first(json_get(p, "volumes")); e; e = json_next(e))
		has_volume |= w->volume && slice_is(json_string(e), w->volume);
	return has_volume && (!w->rule || slice_is(json_string(json_get(p, "rule")), w->rule)) &&
	       (!w->words || strstr(json_text(a, p, "text"), w->words));
}

static bool has_problem(struct judge *j, struct wanted_problem wanted)
{
	const struct json *root = NULL;
	struct arena a;
	bool says = false;

	arena_init(&a);
	if (json_parse(&a, slice_of(j->world->ask_health(j->world->context)), &root, NULL) < 0)
		judge_rule(j, EXCUSE_NONE, "health is no JSON");
	for (const struct json *p = json_first(json_get(root, "problems")); p; p = json_next(p))
		says |= is_wanted_problem(&a, p, &wanted);
	arena_done(&a);
	return says;
}

bool judge_health_says(struct judge *j, const char *rule, const char *words)
{
	return has_problem(j, (struct wanted_problem){ rule, .words = words });
}

bool judge_health_has_volume(struct judge *j, const char *rule, const char *volume)
{
	return has_problem(j, (struct wanted_problem){ rule, .volume = volume });
}

/* ---- time ---- */

void judge_look(struct judge *j)
{
	for (int m = 0; m < JUDGE_MACHINES; m++) {
		if (!j->world->machines[m].is_ready)
			j->unready_us[m] = j->world->now_us;
		if (!judge_is_steady(j, m, NEWS_US))
			continue;
		j->unheard &= ~(1U << m);
		j->steady_us[m] = j->world->now_us;
	}
	specs_look(j);
	switches_look(j);
	for (struct map_entry *e = map_first(&j->histories); e; e = map_next(e)) {
		losses_look(j, e->value);
		consent_look(j, e->value);
		spares_look(j, e->value);
		promises_look(j, e->value);
		wholes_look(j, e->value);
	}
}

void judge_read_health(struct judge *j)
{
	for (int m = 0; m < JUDGE_MACHINES; m++)
		overlaps_demand_naming(j, m);
}

static bool runs_on_volume(const struct judge *j, const struct spec *s, const struct history *h)
{
	for (int m = 0; m < JUDGE_MACHINES; m++) {
		for (const struct container *c = j->world->machines[m].containers; c; c = c->next) {
			if (j->world->machines[m].is_member && specs_of(j, c) == s &&
			    content_is_written_by(c, h->name))
				return true;
		}
	}
	return false;
}

const char *judge_find_unsettled(struct judge *j)
{
	for (const struct spec *s = j->specs; s; s = s->next) {
		for (const struct use *u = s->uses; u; u = u->next) {
			const struct history *h = u->volume;

			if (!specs_need(s, h) || s->is_job)
				continue;
			if (!runs_on_volume(j, s, h))
				return arena_printf(&j->arena, "%s does not run on volume %s",
						    s->name, h->name);
			if (spares_are_stale(j, h))
				return arena_printf(&j->arena,
						    "volume %s has no copy from its last interval",
						    h->name);
		}
	}
	return NULL;
}

int judge_forgotten_stop(struct judge *j, const struct container *c)
{
	const int is_forgotten = j->backup_us < c->told_us && c->told_us < j->restored_us;

	if (c->state != EXITED || !is_forgotten || c->killed_life == c->told_life ||
	    !specs_of(j, c) || !judge_health_says(j, NULL, "was stopped at its engine"))
		return 0;
	judge_rule(j, FAULT_FORGOTTEN_STOP, "%s stays down after the swarm's own stop",
		   specs_of(j, c)->name);
	return 1;
}

/* ---- commands ---- */

void judge_asked(struct judge *j, uint64_t id, struct slice method, struct slice target)
{
	consent_asked(j, id, method, target);
	switches_asked(j, method, target);
}

void judge_answered(struct judge *j, uint64_t id, int status)
{
	consent_answered(j, id, status);
}

void judge_service(struct judge *j, const char *id, struct slice spec)
{
	specs_read(j, id, spec);
}

void judge_placed(struct judge *j, const char *task, uint64_t slot)
{
	struct placement *p = arena_new(&j->arena, sizeof(*p));

	*p = (struct placement){ j->world->now_us, slot };
	map_set(&j->placements, slice_of(task), p);
}

void judge_copy_shown(struct judge *j, const char *volume, int machine)
{
	spares_claimed(j, judge_history(j, volume), machine);
}

void judge_copy_called_final(struct judge *j, const char *volume, int is_final)
{
	struct history *h = judge_history(j, volume);

	if (is_final)
		h->final_us = j->world->now_us;
	h->reopened_us = is_final ? UINT64_MAX : j->world->now_us;
}

void judge_restored(struct judge *j, uint64_t backup_us)
{
	judge_look(j); /* take a last look, because all services count as removed below */
	j->backup_us = backup_us;
	j->restored_us = j->world->now_us;
	j->unheard = ~0U;
	for (const struct spec *s = j->specs; s; s = s->next) {
		if (!s->removed_us)
			specs_read(j, s->id, SLICE(""));
	}
}

bool judge_was_commanded(struct judge *j, const char *volume, const char *task)
{
	const struct placement *p = map_get(&j->placements, slice_of(task));
	const uint64_t placed_us = p ? p->at_us : 0, asked_us = judge_history(j, volume)->asked_us;

	return j->restored_us > placed_us || (asked_us && asked_us + ACTION_US > placed_us);
}

/* ---- engines and disks ---- */

void judge_start(struct judge *j, int machine, const struct container *c)
{
	if (!specs_of(j, c))
		return;
	overlaps_start(j, machine, c);
	for (int i = 0; i < c->volume_count; i++) {
		const struct content *volume =
			map_get(j->world->machines[machine].volumes, slice_of(c->volumes[i]));

		if (volume->is_shared)
			continue;
		spares_start(j, judge_history(j, volume->name), machine, c);
		wholes_start(j, judge_history(j, volume->name), machine, c);
		promises_start(j, judge_history(j, volume->name), machine);
		losses_start(j, judge_history(j, volume->name), machine, c);
	}
}

void judge_stop(struct judge *j, int machine, const struct container *c)
{
	switches_stop(j, machine, c);
}

void judge_written(struct judge *j, int machine, const struct container *c,
		   const struct content *volume)
{
	struct history *h = judge_history(j, volume->name);

	if (!c && !h->placed_us && !h->free_us)
		h->filled_us[machine] = volume->last->at_us;
	if (h->is_followed && volume->last->before == h->newest && machine == h->home) {
		h->newest = volume->last;
		h->holders = 1U << machine;
	}
}

void judge_sent(struct judge *j, int machine, const char *volume)
{
	struct history *h = judge_history(j, volume);

	/* No container writes to a host path without data (a tie), so its history may have been
	 * created just now. Fill in `admitted` first. */
	if (!h->admitted)
		spares_look(j, h);
	spares_sent(j, h, machine);
}

void judge_received(struct judge *j, int machine, const struct content_copy *old,
		    const struct content_copy *copy)
{
	spares_received(j, machine, old, copy);
}

void judge_drill(struct judge *j, int machine, const char *volume, int is_predicted)
{
	promises_drill(j, judge_history(j, volume), machine, is_predicted);
}

bool judge_awaits_failover(const struct judge *j)
{
	for (struct map_entry *e = map_first(&j->histories); e; e = map_next(e)) {
		if (((const struct history *)e->value)->promised_us)
			return true;
	}
	return false;
}

void judge_deleted(struct judge *j, int machine, const char *name)
{
	struct history *h = judge_history(j, name);

	h->was_deleted |= (h->holders >> machine & 1) || consent_is_given(h) || h->may_import;
}

void judge_set_back(struct judge *j, int machine, uint64_t to_us)
{
	for (struct map_entry *e = map_first(&j->histories); e; e = map_next(e))
		losses_set_back(j, e->value, machine, to_us);
}
