/* Jobs: a task for each completion that is wanted, some of them at a time, once or by a schedule.
 * Implements the jobs part of loops.h.
 *
 * Each run of a job has a number (struct job_status). The tasks of earlier runs stay in their slots
 * as history. */
#include "applets/manager/orchestrate/loops.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/schedule.h"
#include "applets/manager/state/sealed.h"

/* A run that begins so much later than the schedule says was missed. */
#define MISSED_NS (60 * SECOND_NS)

/* The end of another service's task does not cause a check of the job. */
#define MANUAL_RUN_POLL_NS (2 * SECOND_NS)

/* Starts the next task of a slot; earlier NULL: its first one. */
static void start_slot(struct service_pass *sc, uint64_t number, struct slot *earlier)
{
	const struct slot fresh = { .number = number };

	/* After a task of the run before, restart.c waits until that task has stopped. */
	slot_add(sc, earlier ? earlier : &fresh, earlier ? TASK_READY : sc->run_state, 0);
	if (earlier)
		earlier->busy = 1;
}

void job_scale(struct service_pass *sc)
{
	const struct job_mode *job = sc->service->spec.mode.replicated_job;
	uint64_t active = 0;
	uint32_t next = 0;

	for (uint32_t i = 0; i < sc->slot_count; i++) {
		if (sc->slots[i].number > *job->total_completions)
			slot_drop(sc, &sc->slots[i]);
		else
			active += sc->slots[i].busy || slot_active(&sc->slots[i]);
	}
	for (uint64_t n = 1; n <= *job->total_completions && active < *job->max_concurrent; n++) {
		struct slot *slot = NULL;

		if (next < sc->slot_count && sc->slots[next].number == n)
			slot = &sc->slots[next++];
		if (slot && slot_is_occupied(sc, slot))
			continue;
		if (!service_pass_room(sc, 1))
			return;
		start_slot(sc, n, slot);
		active++;
	}
}

/* ---- schedules ---- */

/* Returns when the last run ended, or its service changed. *is_running: 1 if that run has not
 * ended. */
static int64_t last_change(const struct service_pass *sc, int *is_running)
{
	int64_t at = sc->service->meta.updated_at;

	*is_running = 0;
	for (uint32_t i = 0; i < sc->slot_count; i++) {
		const struct task *t = sc->slots[i].tasks[0];

		*is_running |= sc->slots[i].busy || task_is_active(t);
		if (task_is_of_run(sc->service, t) && t->status.timestamp > at)
			at = t->status.timestamp;
	}
	return at;
}

static void begin_run(struct service_pass *sc)
{
	struct service changed = *sc->service;
	struct job_status run = { changed.job_status->iteration + 1, sc->turn->wall_ns };

	changed.job_status = &run;
	txn_put(sc->turn->txn, OBJECT_SERVICE, &changed);
}

/* The swarm's time stays ahead when a wrong clock is set back, but a schedule means the clock's
 * hours. Whole minutes keep jitter from repeating a run. */
int64_t job_next_run(const struct pass *turn, const struct cron *cron, int64_t since)
{
	const int64_t minute = 60 * SECOND_NS;
	int64_t ahead = (turn->ahead_ns + minute / 2) / minute * minute, due;

	if (!time_is_set(since - ahead))
		ahead = 0;
	due = cron_next(cron, since - ahead);
	return due ? due + ahead : 0;
}

static bool has_running_container(const struct state *state, const struct service *s)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && t->status.state == TASK_RUNNING && !t->is_lost &&
		    !in_place_has_ended(t) && !in_place_is_stopped(t))
			return true;
	}
	return false;
}

/* Returns true while `compose run` runs this job, as a one-off service of the same project. */
static bool is_run_manually(const struct state *state, const struct service *job)
{
	const char *key = labels_get(&job->spec.labels, PROJECT_SERVICE_LABEL);
	struct stacks_cursor it;

	for (const struct service *s = stacks_first(&state->stacks, stacks_name_of(job), &it);
	     s && key; s = stacks_next(&it)) {
		if (project_labels_is_one_off(&s->spec.labels) &&
		    slice_is(slice_of(labels_get(&s->spec.labels, PROJECT_SERVICE_LABEL)), key) &&
		    has_running_container(state, s))
			return true;
	}
	return false;
}

/* Returns when this schedule begins a run, or 0 if it must await the end of the present one.
 * changed: from last_change. */
static int64_t find_due_time(const struct service_pass *sc, const struct schedule_entry *one,
			     int64_t changed, int is_running)
{
	const int64_t recent = sc->turn->wall_ns - MISSED_NS;
	/* The service changes with each run's beginning. */
	const int64_t begun = sc->service->meta.updated_at;
	const bool counts_overlaps = one->overlap == (is_running ? OVERLAP_REPLACE : OVERLAP_QUEUE);

	if (is_running && !counts_overlaps)
		return 0;
	int64_t due = job_next_run(sc->turn, &one->cron, counts_overlaps ? begun : changed);

	/* A queued run is due at the end of the one before it. */
	if (due && !is_running && due < changed)
		due = changed;
	if (due && due <= recent && one->missed == MISSED_SKIP)
		return job_next_run(sc->turn, &one->cron, recent);
	return due;
}

int job_schedule(struct service_pass *sc)
{
	const struct service *s = sc->service;
	const struct schedule *all = &sc->settings.schedule;
	int64_t now = sc->turn->wall_ns, due = 0;
	struct schedule_entry one;
	int is_running;

	if (!all->is_set)
		return 1;
	if (sealed_is_swarm(sc->turn->state))
		return s->job_status->iteration > 0;
	const int64_t changed = last_change(sc, &is_running);

	for (uint32_t i = 0; i < schedule_count(all->times); i++) {
		if (schedule_read(all, i, &one, NULL) < 0)
			continue;
		const int64_t next = find_due_time(sc, &one, changed, is_running);

		if (next && (!due || next < due))
			due = next;
	}
	if (is_running && !due)
		return 1;	/* its end causes the next check */
	if (due > now)
		service_pass_wake(sc, due);
	else if (due && is_run_manually(sc->turn->state, s))
		service_pass_wake(sc, now + MANUAL_RUN_POLL_NS);
	else if (due && service_pass_room(sc, 1) &&
		 !txn_touches(sc->turn->txn, OBJECT_SERVICE, s->meta.id))
		begin_run(sc);
	return s->job_status->iteration > 0;
}
