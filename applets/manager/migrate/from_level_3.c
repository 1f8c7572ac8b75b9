/* Converts what 0.4 has stored. Implements steps_from_level_3 of steps.h. */
#include "applets/manager/migrate/steps.h"
#include "applets/manager/backups/maintenance.h"
#include "applets/manager/backups/ownership.h"
#include "applets/manager/backups/runs.h"
#include "applets/lib/model/backup_origin.h"

/* ---- backups off site ---- */

/* Returns true if a backup run of version 0.4, which did not number its runs, is unfinished. */
static bool is_unnumbered_run_open(const struct offsite_plan *plan)
{
	return !plan->serial && !plan->ended_at;
}

/* Returns true if any save has failed in the backup run of that time. A state that was read from a
 * backup does not list its own run's snapshot yet, so then the repositories' errors decide. */
static bool has_run_failed(const struct state *s, int64_t run_at)
{
	const struct offsite_snapshot *snapshot =
		runs_find_state(s, &(struct offsite_run){ .run_at = run_at });
	bool has_failed = snapshot && snapshot->is_partial;

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e && !snapshot;
	     e = map_next(e))
		has_failed |= repository_has_failure(state_entry(e), run_at) != 0;
	return has_failed;
}

/* Returns the time from which snapshots belong to the backup run that began at run_at. In 0.4, a
 * run after a failure saved only what had failed, and a failed run lacks data that the last
 * complete one has. */
static int64_t find_run_start(const struct state *s, int64_t run_at)
{
	const struct repository *state = repository_find(s, OFFSITE_STATE);
	const struct offsite_snapshot *snapshot =
		repository_newest(state, RESTIC_STATE, OFFSITE_SWARM, run_at - 1);
	int64_t start = run_at;

	for (; snapshot && snapshot->is_partial;
	     snapshot = repository_newest(state, RESTIC_STATE, OFFSITE_SWARM, start - 1))
		start = snapshot->run_at;
	return snapshot && has_run_failed(s, run_at) ? snapshot->run_at : start;
}

static struct offsite_run derive_run(struct pass *pass, const struct repository *r, int64_t run_at,
				     bool has_keys)
{
	const int64_t start = find_run_start(pass->state, run_at);
	struct offsite_run run = { .run_at = run_at, .has_services = 1 };

	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		const struct offsite_snapshot *snapshot =
			LIST_AT(&r->snapshots, struct offsite_snapshot, i);

		if (snapshot->kind == RESTIC_OWN_IMAGE || snapshot->run_at < start ||
		    snapshot->run_at > run_at)
			continue;
		for (uint32_t k = 0; k < snapshot->names.count; k++) {
			const struct volume *v =
				state_volume(pass->state, snapshot->names.items[k]);
			struct offsite_run_part part = { snapshot->kind,
							 .name = snapshot->names.items[k] };

			if (has_keys && v && snapshot->kind == RESTIC_VOLUME)
				part.key = v->key;
			if (!runs_find_part(&run, part.kind, part.name))
				*(struct offsite_run_part *)repository_append(
					pass->arena, &run.parts, sizeof(part)) = part;
		}
	}
	return run;
}

static void prepend_run(struct arena *a, struct repository *r, const struct offsite_run *run)
{
	struct offsite_run *all = arena_array(a, r->runs.count + 1, sizeof(*all));

	all[0] = *run;
	for (uint32_t i = 0; i < r->runs.count; i++)
		all[i + 1] = *LIST_AT(&r->runs, struct offsite_run, i);
	r->runs = (struct list){ all, r->runs.count + 1 };
}

/* Adds a record for each backup run of 0.4, derived from the snapshots. If several records share a
 * snapshot, only one gets the volume's key, which identifies a renamed volume. Otherwise a pruning
 * would mistake that snapshot for its own replacement, and delete it. If the repository's object is
 * full, the oldest runs get no record, and their data can only be restored by name. */
static void add_run_records(struct pass *pass, struct repository *r)
{
	int64_t keyed_from = INT64_MAX;

	for (uint32_t i = r->snapshots.count; i-- > 0 && maintenance_has_room(r);) {
		const struct offsite_snapshot *snapshot =
			LIST_AT(&r->snapshots, struct offsite_snapshot, i);
		const struct offsite_run *first = r->runs.items;

		if (snapshot->kind == RESTIC_OWN_IMAGE || snapshot->serial ||
		    (r->runs.count && snapshot->run_at >= first->run_at))
			continue;
		const bool has_keys = snapshot->run_at < keyed_from &&
				      !has_run_failed(pass->state, snapshot->run_at);
		const struct offsite_run run = derive_run(pass, r, snapshot->run_at, has_keys);

		if (has_keys)
			keyed_from = find_run_start(pass->state, snapshot->run_at);
		prepend_run(pass->arena, r, &run);
	}
}

/* Returns true for a job of version 0.4 that both fetches a dump and loads it. */
static bool is_loading_fetch(const struct offsite_job *job)
{
	const struct restic_part *part = job->order.parts.items;

	return job->order.verb == RESTIC_FETCH && job->order.parts.count && part->command;
}

/* Adds a record for each backup run of 0.4, for one repository per call. Also drops the jobs that
 * cannot continue; a restore starts its dropped job again. */
static void record_offsite_runs(struct pass *pass)
{
	const struct offsite_plan *plan = repository_plan(pass->state);

	for (struct map_entry *e = state_first(pass->state, OBJECT_REPOSITORY); e && plan;
	     e = map_next(e)) {
		const struct repository *stored = state_entry(e);
		struct repository *r = repository_edit(pass->arena, pass->state, stored->name);

		if (r->job && (is_unnumbered_run_open(plan) || is_loading_fetch(r->job)))
			r->job = NULL;
		if (!r->plan)
			add_run_records(pass, r);
		if (model_equal(&repository_table, stored, r))
			continue;
		txn_put(pass->txn, OBJECT_REPOSITORY, r);
		return; /* one repository per pass, because it may fill half of the transaction */
	}
}

/* Returns up to when the backups at the destination are the swarm's own, or 0 if none is. */
static int64_t find_accepted_time(const struct repository *r)
{
	const struct offsite_plan *plan = r->plan;

	if (plan->serial) /* a later release has begun a run, but has not saved the state yet */
		return r->checked_at;
	/* A recovery has taken the destination over without recording what it found. */
	if (plan->is_recovered && r->checked_at < plan->run_at)
		return plan->ended_at;
	/* After an error, accept only the backups up to the last check. The error may be about
	 * another swarm's backups, which the next check must find again. */
	if (r->err || r->checked_at > plan->run_at)
		return r->checked_at;
	return plan->run_at;
}

/* Converts the backup plan of 0.4, which did not tag its backups with a name: it knows its own
 * backups only by their time. An unfinished backup run begins again, with a serial number. */
static void convert_offsite_plan(struct pass *pass)
{
	const struct repository *stored = repository_find(pass->state, OFFSITE_STATE);

	if (!repository_plan(pass->state) || stored->plan->writer)
		return;
	struct repository *r = repository_edit(pass->arena, pass->state, OFFSITE_STATE);
	struct offsite_plan *plan = r->plan;

	if (is_unnumbered_run_open(plan)) {
		plan->ended_at = pass->wall_ns;
		plan->is_wanted = 1;
		plan->wants_all_read |= plan->reads_all;
	}
	const struct restic_origin own = { .run_at = find_accepted_time(r) };

	if (own.run_at && !plan->accepted.count && ownership_judge(r) != OWNERSHIP_DRILL)
		backup_origin_accept(pass->arena, &plan->accepted, &own);
	if (!model_equal(&repository_table, stored, r))
		txn_put(pass->txn, OBJECT_REPOSITORY, r);
}

migration_step *const steps_from_level_3[] = {
	record_offsite_runs,
	convert_offsite_plan,
	NULL,
};
