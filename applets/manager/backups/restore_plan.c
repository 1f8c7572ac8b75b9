/* Implements restore_plan.h. */
#include "applets/manager/backups/restore_planner.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/backups/restore_holds.h"
#include "applets/manager/backups/restore_steps.h"

/* Returns true if the new requests can be added to r's current restore. source: the repository that
 * they read, or NULL for r itself. has_failed: the restore had failed before this command. */
static bool join_restore(const struct restore_planner *x, struct repository *r, const char *source,
			 bool has_failed)
{
	/* Add nothing to a user's restore unless it has failed. The recovery of a swarm accepts
	 * requests for other backups at any time. */
	if (!has_failed && !repository_is_recovering(repository_plan(x->state), r))
		return false;
	/* All requests read from one repository. */
	if (r->restore.is_staged || !slice_equal(slice_of(source), slice_of(r->restore.source)))
		return false;
	return restore_steps_reopen(x->state, r);
}

static int store_requests(struct restore_planner *x, struct repository *r)
{
	const char *source = strcmp(x->source->name, r->name) != 0 ? x->source->name : NULL;
	const int has_failed = r->restore_err != NULL;

	/* A repeated command only shows the progress, unless it can try a failed restore again. */
	if (repository_has_requests(r, &x->requests) &&
	    !(has_failed && restore_steps_reopen(x->state, r)))
		return 0;
	if (r->requests.count && !join_restore(x, r, source, has_failed))
		return errmsg_set(
			x->msg, ERR_INVALID,
			"another restore of %s is running: wait, or run 'swarmbox offsite cancel'",
			r->name);
	if (r->job && r->job->order.verb == RESTIC_FETCH)
		r->job = NULL;
	if (!r->requests.count)
		r->restore = (struct offsite_restore){ .source = source, .is_requested = 1 };
	if (x->undeleted) {
		r->restore.awaits_services = x->undeleted->run_at;
		r->restore.is_blank = 1;
	}
	/* Drop conflicting requests: an earlier attempt may have chosen differently between dump
	 * and volumes. */
	for (uint32_t i = 0; i < x->emptied.count; i++)
		repository_drop_request(r, RESTIC_VOLUME, x->emptied.items[i]);
	for (uint32_t i = 0; i < x->unloaded.count; i++)
		repository_drop_request(r, RESTIC_DUMP, x->unloaded.items[i]);
	for (uint32_t i = 0; i < x->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&x->requests, struct restore_request, i);

		repository_request(x->arena, r, &request->part,
				   &(struct offsite_snapshot){ request->snapshot,
							       .node_id = request->node_id })
			->is_spare = request->is_spare;
	}
	if (*x->query->stack)
		repository_drop_other_requests(repository_plan(x->state), r, &x->requests);
	r->restore_err = NULL;
	r->restore_warnings.count = 0;
	return 0;
}

int restore_plan_build(struct arena *a, const struct state *s, const struct restore_query *q,
		       struct restore_plan *out, struct errmsg *msg)
{
	struct restore_planner x = { a, s, q, coverage_all(a, s), .msg = msg };
	int err = *q->stack ? restore_stack_plan(&x) : restore_name_plan(&x);

	if (err == 0)
		err = restore_holds_check_databases(
			a, s, &(struct repository){ .requests = x.requests }, msg);
	if (err < 0)
		return err;
	struct repository *r = repository_edit(a, s, x.target);

	err = q->is_dry_run ? 0 : store_requests(&x, r);
	if (err == 0)
		*out = (struct restore_plan){ .repository = r,
					      .notes = x.notes,
					      .state = x.undeleted ?
							       runs_find_state(s, x.undeleted)->id :
							       nullptr,
					      .source = x.source,
					      .run = x.run,
					      .requests = x.requests,
					      .named = x.named,
					      .shared = x.shared,
					      .risks = x.risks };
	return err;
}

static int find_state_of_stack(struct restore_planner *x, struct saved_part *out)
{
	const struct offsite_run *run = NULL;
	const int err = restore_stack_choose_run(x, &run);

	if (err < 0)
		return err;
	*out = (struct saved_part){ { RESTIC_STATE, .name = OFFSITE_SWARM },
				    runs_find_state(x->state, run),
				    repository_find(x->state, OFFSITE_STATE) };
	if (!out->snapshot || !run->has_services)
		return errmsg_set(x->msg, ERR_NOT_FOUND,
				  "the backup of %s no longer has the services of stack %s",
				  restore_planner_time_as_text(x->arena, run->run_at),
				  x->query->stack);
	return 0;
}

int restore_plan_fetch(struct arena *a, const struct state *s, const struct restore_query *q,
		       struct restic_order *out, struct errmsg *msg)
{
	struct restore_planner x = { a, s, q, coverage_all(a, s), .msg = msg };
	struct saved_part f = restore_name_find_of_kind(&x, RESTIC_VOLUME, q->name).snapshot ?
				      (struct saved_part){ 0 } :
				      restore_name_find_outer_folder(&x, q->name);
	const char *inside = f.snapshot ? q->name + strlen(f.part.name) : "";
	struct restic_part *part = arena_new(a, sizeof(*part));
	int err = 0;

	if (!f.snapshot)
		err = *q->stack ? find_state_of_stack(&x, &f) : restore_name_find_part(&x, &f);
	if (err < 0)
		return err;
	assert(f.snapshot && f.repository);
	*part = f.part;
	*out = (struct restic_order){ RESTIC_FETCH,
				      .repository = f.repository->name,
				      .parts = { part, 1 },
				      .snapshots = strings_with(a, &(struct strings){ 0 },
								f.snapshot->id),
				      .run_at = f.snapshot->run_at,
				      .inside = inside };
	return 0;
}
