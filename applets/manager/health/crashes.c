/* Implements crashes.h. A node's clock may differ from the swarm's, so only differences between the
 * node's own timestamps are used. One report may cover several restarts. */
#include "applets/manager/health/crashes.h"
#include <assert.h>
#include <stdio.h>
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/container_state.h"

enum {
	FAILURES_APART_S = 3600, /* the longest interval between two failures of a loop */
	/* the longest interval between exits with status 0, by which many programs restart on
	 * purpose */
	EXITS_APART_S = 300,
	/* a program has recovered once it has run twice as long as its last run, plus this time */
	RECOVERED_S = 10,
	SLOT_KEY_MAX = 2 * ID_LEN + 24,
};

struct crash_series {
	char task_id[ID_LEN + 1]; /* the slot's newest task */
	uint64_t spec_version;
	uint64_t count;
	/* the swarm's time at which the series expires, unless the program exits again */
	int64_t until_ns;
	int64_t started_ns; /* the time of the last start */
	int64_t life_s; /* the duration of the last run that has ended */
};

static struct slice write_slot_key(const struct task *t, char key[SLOT_KEY_MAX])
{
	(void)snprintf(key, SLOT_KEY_MAX, "%s %ju %s", t->service_id, t->slot,
		       t->slot || !t->node_id ? "" : t->node_id); /* `key` is large enough */
	return slice_of(key);
}

static struct task_run run_or_none(const struct task *t)
{
	return t->status.run ? *t->status.run : (struct task_run){ 0 };
}

static uint64_t count_new_ends(const struct task *old, const struct task *t)
{
	const struct task_run was = run_or_none(old), run = run_or_none(t);
	const uint64_t restarts = run.restarts > was.restarts ? run.restarts - was.restarts : 0;

	/* If the container was waiting for its restart, its exit has been counted already. */
	return restarts + (!task_is_dead(old) && task_is_active(old) && task_ended_badly(t) &&
			   was.activity != ACTIVITY_RESTARTING && !in_place_has_ended(old));
}

static int64_t measure_last_life_s(const struct task *old, const struct task *t)
{
	const struct task_run run = run_or_none(t);
	const int64_t begin =
		run.started_at <= run.ended_at ? run.started_at : run_or_none(old).started_at;

	if (!t->status.run)
		return t->running_at ? (t->meta.updated_at - t->running_at) / SECOND_NS : 0;
	return begin > 0 && run.ended_at > begin ? (run.ended_at - begin) / SECOND_NS : 0;
}

static bool has_outlived_ends(const struct crash_series *s, int64_t life_s)
{
	return life_s > 2 * s->life_s + RECOVERED_S;
}

static void add_ends(struct crash_series *s, const struct change *change, uint64_t ends)
{
	const struct task *t = change->object;
	const int64_t life_s = (int64_t)((uint64_t)measure_last_life_s(change->old, t) / ends);
	const int has_failed = container_state_last_exit(t) != 0 || t->status.state >= TASK_FAILED;

	if (t->meta.updated_at > s->until_ns ||
	    (life_s > EXITS_APART_S && has_outlived_ends(s, life_s)))
		s->count = 0;
	s->life_s = s->count || ends == 1 ? life_s : 0;
	s->count += ends;
	s->until_ns =
		t->meta.updated_at + (has_failed ? FAILURES_APART_S : EXITS_APART_S) * SECOND_NS;
}

/* Returns the replica's series of exits, which it creates at the first exit. Returns NULL if there
 * is no series, or if the series tracks another task than the changed one. */
static struct crash_series *find_series(struct map *all, struct slice key,
					const struct change *change, uint64_t ends)
{
	const struct task *t = change->object;
	struct crash_series *s = map_get(all, key);
	/* The series of exits continues with the replica's next task, and with a task that restarts
	 * its container in place. */
	bool takes_over = !change->old || (ends && !task_is_dead(t));

	if (!s && !ends)
		return nullptr;
	/* A series begins with the slot's first exit. */
	if (!s) {
		s = mem_new(sizeof(*s));
		s->spec_version = t->spec_version;
		map_set(all, key, s);
		takes_over = true;
	}
	if (takes_over)
		/* task_id is large enough */
		(void)snprintf(s->task_id, sizeof(s->task_id), "%s", change->id);
	return strcmp(s->task_id, change->id) == 0 ? s : nullptr;
}

static bool has_started_anew(const struct task *old, const struct task *t)
{
	if (t->status.run)
		return t->status.run->started_at != run_or_none(old).started_at;
	return t->running_at != old->running_at;
}

uint64_t crashes_note(struct map *all, const struct change *change)
{
	const struct task *old = change->old, *t = change->object;
	const uint64_t ends = old && t ? count_new_ends(old, t) : 0;
	char text[SLOT_KEY_MAX];

	assert(old || t);
	if (!ends && !all->count)
		return 0;
	const struct slice key = write_slot_key(t ? t : old, text);
	struct crash_series *s = find_series(all, key, change, ends);

	if (!s)
		return ends;
	/* Forget the series of exits when its task is removed, or the replica gets another version
	 * of the service's spec. */
	if (!t || t->spec_version != s->spec_version) {
		mem_free(map_remove(all, key));
		return ends;
	}
	if (old && has_started_anew(old, t))
		s->started_ns = t->meta.updated_at;
	if (!ends)
		return 0;
	if (condition_end_is_meant(t))
		s->count = 0;
	else
		add_ends(s, change, ends);
	return ends;
}

enum crash_loop crashes_find_loop(const struct map *all, const struct task *t, int64_t now_ns)
{
	char text[SLOT_KEY_MAX];
	const struct crash_series *s = all->count ? map_get(all, write_slot_key(t, text)) : nullptr;
	const bool is_up = container_state_is_up(t) || in_place_is_well(t);

	if (!s || s->count < CONDITION_FAILURES)
		return LOOP_NONE;
	/* The last exit was too long ago. */
	if (now_ns > s->until_ns)
		return LOOP_NONE;
	/* Report the loop only for the replica's newest task. */
	if (strcmp(s->task_id, t->meta.id) != 0)
		return LOOP_NONE;
	/* A job or a task that has succeeded is meant to exit. */
	if (t->job_iteration || task_has_succeeded(t))
		return LOOP_NONE;
	/* The program has recovered: it has run much longer than before. */
	if (is_up && has_outlived_ends(s, (now_ns - s->started_ns) / SECOND_NS))
		return LOOP_NONE;
	return s->life_s > EXITS_APART_S ? LOOP_SLOW : LOOP_QUICK;
}
