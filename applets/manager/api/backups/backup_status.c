/* Implements backup_status.h. */
#include "applets/manager/api/backups/backup_status.h"
#include "applets/manager/api/backups/backup_parts.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/backups/ownership.h"
#include "applets/manager/backups/retention.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/mounts/volume_alias.h"
#include "applets/manager/state/sealed.h"

#define SLOW_NS (30 * SECOND_NS) /* a database that takes longer to start is reported as slow */
/* how long a restore's warnings are shown; when a whole swarm is recovered, restoring its other
 * stacks may take long */
#define WARNED_NS (SECOND_NS * 3600 * 24)

bool backup_status_is_readable(const struct strings *stacks, const char *repository)
{
	return scope_allows(stacks, repository_stack(repository));
}

/* Returns what a login that is limited to some stacks may see of the backup plan: the schedule, and
 * the results of its own stacks' restore tests. */
static struct offsite_plan limit_plan(struct call *c, const struct offsite_plan *plan)
{
	const struct offsite_settings *set = &plan->settings;
	struct offsite_plan shown = {
		.is_on = plan->is_on,
		.settings = { .schedule = set->schedule, .zone = set->zone, .keep = set->keep },
		.run_at = plan->run_at,
		.ended_at = plan->ended_at,
		.serial = plan->serial,
	};

	for (uint32_t i = 0; i < plan->test_results.count; i++) {
		const struct offsite_test_result *result =
			LIST_AT(&plan->test_results, struct offsite_test_result, i);

		if (backup_status_is_readable(&c->author.stacks, result->repository))
			*(struct offsite_test_result *)repository_append(
				c->turn->arena, &shown.test_results, sizeof(*result)) = *result;
	}
	return shown;
}

static const char *describe_backup_job(const struct api_context *context,
				       const struct repository *r, const struct list *all)
{
	static const char *const verbs[] = {
		[RESTIC_INIT] = "opening",	[RESTIC_SAVE] = "saving",
		[RESTIC_LIST] = "listing",	[RESTIC_FETCH] = "fetching",
		[RESTIC_PRUNE] = "pruning",	[RESTIC_CHECK] = "checking",
		[RESTIC_CAPTURE] = "capturing", [RESTIC_LOAD] = "loading",
		[RESTIC_PROBE] = "opening",	[RESTIC_COPY] = "copying",
		[RESTIC_TAIL] = "reading",
	};
	const struct restic_order *order = &r->job->order;
	const struct restic_part *p = order->parts.items;

	const char *what =
		order->parts.count ?
			coverage_title(context->arena, p, coverage_find(all, p->kind, p->name)) :
			arena_printf(context->arena, "repository %s", r->name);

	if (order->verb == RESTIC_COPY)
		what = arena_printf(context->arena, "%s%s", p->name,
				    order->inside ? order->inside : "");
	if (order->verb == RESTIC_TAIL)
		what = "the last log lines of the test start";
	if (order->verb == RESTIC_LOAD && strcmp(p->name, p->target) != 0)
		what = arena_printf(context->arena, "%s into %s", what, p->target);
	if (order->parts.count > 1)
		what = arena_printf(context->arena, "%s and %u more", what, order->parts.count - 1);
	const int is_dry_run = order->parts.count && p->is_dry_run;

	return arena_printf(context->arena, "%s %s on %s",
			    is_dry_run ? "checking the place of" : verbs[order->verb], what,
			    node_query_name(context->state, r->job->node_id));
}

/* Returns a status text that says what a restore waits for while no restic job runs, or "". */
static const char *describe_restore(const struct api_context *context, const struct repository *r)
{
	const struct restore_request *dump = NULL;

	if (r->restore.awaits_services)
		return arena_printf(context->arena, "waiting for the services of %s", r->name);
	if (r->restore.phase == RESTORE_REVERTING)
		return arena_printf(context->arena, "putting back the previous data of %s",
				    r->name);
	for (uint32_t i = 0; i < r->requests.count && r->restore.phase == RESTORE_SWITCHING; i++) {
		const struct restore_request *request =
			LIST_AT(&r->requests, struct restore_request, i);

		if (request->stage == OFFSITE_RESTORED || request->part.kind == RESTIC_OWN_IMAGE)
			continue;
		if (request->part.kind == RESTIC_VOLUME)
			return offsite_is_restore_test(r->name) ?
				       "" :
				       "putting the data in place, while its services are stopped";
		dump = dump ? dump : request;
	}
	if (!dump)
		return "";
	const char *db = offsite_is_restore_test(r->name) ? dump->part.name : offsite_target(dump);
	const char *text =
		arena_printf(context->arena, "waiting until %s %s%s", db,
			     dump->is_spare ? "runs on its volumes" : "can load its dump",
			     dump->is_fallback ? ", as it did not start on its volumes" : "");

	if (offsite_is_restore_test(r->name) || context->wall_ns < r->restore_at + SLOW_NS ||
	    coverage_task(context->state, state_find_name(context->state, OBJECT_SERVICE, db), 1))
		return text;
	return arena_printf(context->arena,
			    "%s; it is not up: see 'swarmbox service logs %s', or give up with "
			    "'swarmbox offsite cancel'",
			    text, db);
}

const char *backup_status_restore_error(const struct api_context *context,
					const struct repository *r)
{
	const struct offsite_plan *plan = repository_plan(context->state);

	if (!r->restore_err || offsite_is_restore_test(r->name) ||
	    (!r->requests.count && context->wall_ns >= r->restore_at + OFFSITE_SHOWN_NS))
		return "";
	if (r->restore.phase != RESTORE_STUCK || repository_is_recovering(plan, r))
		return r->restore_err;
	return arena_printf(context->arena,
			    "%s; the services wait, as they have no data to go back to: restore "
			    "again, perhaps with --at, or start them as they are with 'swarmbox "
			    "offsite cancel'",
			    r->restore_err);
}

struct strings backup_status_restore_warnings(const struct api_context *context,
					      const struct repository *r)
{
	const int is_recent = context->wall_ns < r->restore_at + WARNED_NS;

	return is_recent && r->restore.phase == RESTORE_FETCHING ? r->restore_warnings :
								   (struct strings){ 0 };
}

static struct offsite_repository_status describe_repository(const struct api_context *context,
							    const struct repository *r,
							    const struct list *all)
{
	const struct restic_report *report = backup_jobs_last_report(context->offsite, r);
	const char *activity =
		r->job ? describe_backup_job(context, r, all) : describe_restore(context, r);
	const struct strings warnings = backup_status_restore_warnings(context, r);
	const struct state *s = context->state;
	struct arena *a = context->arena;

	return (struct offsite_repository_status){
		.name = r->name,
		.activity = volume_alias_rewrite(a, s, activity),
		.progress = report && report->progress ? report->progress : "",
		.restoring = r->requests.count + (r->restore.awaits_services != 0),
		.restore_err = volume_alias_rewrite(a, s, backup_status_restore_error(context, r)),
		.err = r->err ? volume_alias_rewrite(a, s, r->err) : "",
		.is_reverting = r->restore.phase == RESTORE_REVERTING,
		.warnings = volume_alias_rewrite_all(a, s, &warnings),
	};
}

/* Returns the status of each repository that the client may see. all: everything that the backups
 * cover (coverage_all), here and in list_part_statuses. */
static struct list list_repository_statuses(struct call *c, const struct list *all)
{
	const struct state *s = c->turn->state;
	struct offsite_repository_status *items = arena_array(
		c->turn->arena, s->objects[OBJECT_REPOSITORY].count + 1, sizeof(*items));
	uint32_t count = 0;

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (backup_status_is_readable(&c->author.stacks, r->name))
			items[count++] = describe_repository(c->turn, r, all);
	}
	return (struct list){ items, count };
}

static struct list list_part_statuses(struct call *c, const struct list *all)
{
	const struct state *s = c->turn->state;
	struct offsite_part_status *items = arena_array(c->turn->arena, all->count, sizeof(*items));
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct covered *part = LIST_AT(all, struct covered, i);

		if (!backup_status_is_readable(&c->author.stacks, part->repository))
			continue;
		/* An image that is available from a registry is not backed up. */
		if (part->part.kind == RESTIC_OWN_IMAGE && coverage_standing(s, part).is_needless)
			continue;
		items[count++] = backup_parts_describe(c->turn->arena, s, part);
	}
	return (struct list){ items, count };
}

enum api_outcome backup_status_read(struct call *c)
{
	const struct state *s = c->turn->state;
	const struct offsite_plan off = {}, *plan = repository_plan(s) ? repository_plan(s) : &off;
	const struct list all = coverage_all(c->turn->arena, s);
	const bool is_drill = ownership_judge(repository_find(s, OFFSITE_STATE)) == OWNERSHIP_DRILL;
	char next[TIME_TEXT_MAX];
	struct offsite_status status = {
		.plan = c->author.stacks.count ? limit_plan(c, plan) : *plan,
		.next_run = plan->is_on ? next : "",
		.drill = is_drill ? ownership_drill_text : nullptr,
		.is_sealed = sealed_is_swarm(s),
		.parts = list_part_statuses(c, &all),
		.repositories = list_repository_statuses(c, &all),
	};
	struct body b;

	status.plan.settings.keep = retention_in_force(plan->settings.keep);
	time_format(repository_next_run(&plan->settings, c->turn->clock_ns), next);
	body_begin(&b);
	model_encode(&b.w, &offsite_status_table, MODEL_API, &status);
	return body_send(c, 200, &b);
}

/* Writes a repository for the web page. Omits its jobs and restore requests: they contain dump
 * commands, which the page must not show (routes/redact.h). */
static void write_pages_repository(struct call *c, struct body *b, const void *object,
				   const struct filters *f)
{
	const struct repository *r = object;
	const struct repository shown = { r->meta, r->name, .snapshots = r->snapshots,
					  .runs = r->runs };

	(void)c;
	(void)f;
	model_encode(&b->w, &repository_table, MODEL_API, &shown);
}

static void write_listed_repository(struct call *c, struct body *b, const void *object,
				    const struct filters *f)
{
	(void)c;
	(void)f;
	model_encode(&b->w, &repository_table, MODEL_API, object);
}

enum api_outcome backup_status_list(struct call *c)
{
	return listing_of(c, OBJECT_REPOSITORY, &(struct filters){ 0 },
			  c->author.via == AUTHOR_LOGIN ? write_pages_repository :
							  write_listed_repository);
}
