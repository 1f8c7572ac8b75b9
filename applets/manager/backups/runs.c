/* Implements runs.h. */
#include "applets/manager/backups/runs.h"
#include <string.h>
#include "base/timefmt.h"

static bool has_data_of_run(const struct list *snapshots, int64_t run_at)
{
	for (uint32_t i = 0; i < snapshots->count; i++) {
		const struct offsite_snapshot *snapshot =
			LIST_AT(snapshots, struct offsite_snapshot, i);

		if (snapshot->run_at == run_at && snapshot->kind != RESTIC_OWN_IMAGE)
			return true;
	}
	return false;
}

const struct offsite_run_part *runs_find_part(const struct offsite_run *run, int kind,
					      const char *name)
{
	for (uint32_t i = 0; i < run->parts.count; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);

		if (p->kind == kind && strcmp(p->name, name) == 0)
			return p;
	}
	return NULL;
}

const struct offsite_snapshot *runs_snapshot(const struct repository *r,
					     const struct offsite_run *run,
					     const struct offsite_run_part *part)
{
	const struct offsite_snapshot *snapshot =
		repository_newest(r, part->kind, part->name, run->run_at);

	return snapshot && (snapshot->run_at == run->run_at || !run->serial) ? snapshot : NULL;
}

const struct offsite_run_part *runs_find_missing(const struct repository *r,
						 const struct offsite_run *run)
{
	for (uint32_t i = 0; i < run->parts.count; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);

		if (!runs_snapshot(r, run, p))
			return p;
	}
	return NULL;
}

struct offsite_run runs_list_volumes(struct arena *a, const struct repository *r,
				     const struct offsite_run *run)
{
	struct offsite_run saved = { 0 };

	for (uint32_t i = 0; i < run->parts.count; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);

		if (p->kind == RESTIC_VOLUME && runs_snapshot(r, run, p))
			*(struct offsite_run_part *)repository_append(a, &saved.parts, sizeof(*p)) =
				*p;
	}
	return saved;
}

/* ---- choices ---- */

/* A run is usable once it has saved something, and has finished saving this repository. */
static bool is_run_usable(const struct state *s, const struct repository *r,
			  const struct offsite_run *run)
{
	const struct offsite_plan *plan = repository_plan(s);

	if (!run->parts.count)
		return runs_find_state(s, run) != NULL;
	if (run->run_at == plan->run_at && !plan->ended_at)
		return !runs_find_missing(r, run);
	return has_data_of_run(&r->snapshots, run->run_at);
}

const struct offsite_run *runs_choose(const struct state *s, const struct repository *r,
				      int64_t at_ns)
{
	const struct offsite_run *without_services = NULL;

	if (!r || r->plan)
		return NULL;
	for (uint32_t i = r->runs.count; i-- > 0;) {
		const struct offsite_run *run = LIST_AT(&r->runs, struct offsite_run, i);

		if (run->run_at > at_ns || !is_run_usable(s, r, run))
			continue;
		if (run->has_services)
			return run;
		without_services = without_services ? without_services : run;
	}
	return without_services;
}

const struct offsite_run *runs_find(const struct repository *r, int64_t run_at)
{
	for (uint32_t i = 0; i < r->runs.count; i++) {
		const struct offsite_run *run = LIST_AT(&r->runs, struct offsite_run, i);

		if (run->run_at == run_at)
			return run;
	}
	return NULL;
}

const struct offsite_run *runs_choose_for_dump(const struct repository *r, const char *service,
					       int64_t at_ns)
{
	for (uint32_t i = r->runs.count; i-- > 0;) {
		const struct offsite_run *run = LIST_AT(&r->runs, struct offsite_run, i);
		const struct offsite_run_part *dump = runs_find_part(run, RESTIC_DUMP, service);

		if (dump && run->run_at <= at_ns &&
		    (dump->has_volumes || runs_snapshot(r, run, dump)))
			return run;
	}
	return NULL;
}

int64_t runs_limit_time(const struct repository *r, int64_t at_ns, int may_be_listed)
{
	for (uint32_t i = 0; r && i < r->snapshots.count; i++) {
		const struct offsite_snapshot *snapshot =
			LIST_AT(&r->snapshots, struct offsite_snapshot, i);

		if (may_be_listed && snapshot->run_at / SECOND_NS == at_ns / SECOND_NS)
			continue;
		/* Exclude a run that began before at_ns but read its data later. It may contain the
		 * very damage that the restore should undo. */
		if (snapshot->run_at <= at_ns && snapshot->captured_at > at_ns)
			return snapshot->run_at - 1;
	}
	return at_ns;
}

const struct offsite_snapshot *runs_find_state(const struct state *s, const struct offsite_run *run)
{
	const struct offsite_snapshot *snapshot = repository_newest(
		repository_find(s, OFFSITE_STATE), RESTIC_STATE, OFFSITE_SWARM, run->run_at);

	return snapshot && snapshot->run_at == run->run_at ? snapshot : NULL;
}

int64_t runs_time_of_serial(const struct state *s, uint64_t serial)
{
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct list *all = &((const struct repository *)state_entry(e))->snapshots;

		for (uint32_t i = all->count; serial && i-- > 0;) {
			if (LIST_AT(all, struct offsite_snapshot, i)->serial == serial)
				return LIST_AT(all, struct offsite_snapshot, i)->run_at;
		}
	}
	return 0;
}

static bool is_anything_left_of(const struct offsite_run *run, const struct repository *r,
				const struct repository *state)
{
	/* A backup run that saved no data consists only of its services, which are stored in the
	 * snapshot of the swarm's state. */
	if (!run->parts.count)
		return has_data_of_run(&state->snapshots, run->run_at);
	return has_data_of_run(&r->snapshots, run->run_at) ||
	       has_data_of_run(&r->elsewhere, run->run_at);
}

void runs_drop_spent(struct repository *r, const struct repository *state)
{
	struct offsite_run *all = r->runs.items;
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->runs.count; i++) {
		if (is_anything_left_of(&all[i], r, state))
			all[count++] = all[i];
		else if (i + 1 < r->runs.count && !all[i + 1].variables.count)
			/* A run stores no variables if they equal the previous run's, so pass the
			 * dropped run's variables on. */
			all[i + 1].variables = all[i].variables;
	}
	r->runs.count = count;
}
