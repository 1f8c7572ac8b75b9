/* Implements backup_rules.h. */
#include "applets/manager/health/backup_rules.h"
#include "applets/manager/api/backups/backup_parts.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/backup_loop.h"
#include "applets/manager/backups/ownership.h"
#include "codec/metrics.h"

#define HOUR_NS	  (3600 * SECOND_NS) /* a backup may be so late */
#define SLOW_NS	  (30 * SECOND_NS) /* for the start of a database */
#define WARNED_NS (24 * HOUR_NS) /* the other stacks of a recovery may take long */
#define RUN_AGAIN ". 'swarmbox offsite run' tries again"

static int is_readable(const struct strings *stacks, const char *repository)
{
	return scope_allows(stacks, repository_stack(repository));
}

/* Returns what a login for some stacks may know of the plan: the schedule, and the verifications
 * of its own stacks. */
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
		const struct offsite_test_result *v =
			LIST_AT(&plan->test_results, struct offsite_test_result, i);

		if (is_readable(&c->author.stacks, v->repository))
			*(struct offsite_test_result *)repository_append(
				c->turn->arena, &shown.test_results, sizeof(*v)) = *v;
	}
	return shown;
}

static const char *describe_backup_job(const struct api_context *turn, const struct repository *r,
				       const struct list *all)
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
			coverage_title(turn->arena, p, coverage_find(all, p->kind, p->name)) :
			arena_printf(turn->arena, "repository %s", r->name);

	if (order->verb == RESTIC_COPY)
		what = arena_printf(turn->arena, "%s%s", p->name,
				    order->inside ? order->inside : "");
	if (order->verb == RESTIC_TAIL)
		what = "the trial's last lines";
	if (order->verb == RESTIC_LOAD && strcmp(p->name, p->target) != 0)
		what = arena_printf(turn->arena, "%s into %s", what, p->target);
	if (order->parts.count > 1)
		what = arena_printf(turn->arena, "%s and %u more", what, order->parts.count - 1);
	const int is_dry_run = order->parts.count && p->is_dry_run;

	return arena_printf(turn->arena, "%s %s on %s",
			    is_dry_run ? "checking the place of" : verbs[order->verb], what,
			    volume_use_host(turn->state, NULL, r->job->node_id));
}

/* Returns what a restore waits for between its jobs, or "". */
static const char *describe_restore(const struct api_context *turn, const struct repository *r)
{
	const struct restore_request *dump = NULL;

	if (r->restore.awaits_services)
		return arena_printf(turn->arena, "waiting for the services of %s", r->name);
	if (r->restore.phase == RESTORE_REVERTING)
		return arena_printf(turn->arena, "bringing the former data of %s back", r->name);
	for (uint32_t i = 0; i < r->requests.count && r->restore.phase == RESTORE_SWITCHING; i++) {
		const struct restore_request *w = LIST_AT(&r->requests, struct restore_request, i);

		if (w->stage == OFFSITE_RESTORED || w->part.kind == RESTIC_OWN_IMAGE)
			continue;
		if (w->part.kind == RESTIC_VOLUME)
			return offsite_is_restore_test(r->name) ?
				       "" :
				       "putting the data in place, while its services are held";
		dump = dump ? dump : w;
	}
	if (!dump)
		return "";
	const char *db = offsite_is_restore_test(r->name) ? dump->part.name : offsite_target(dump);
	const char *text =
		arena_printf(turn->arena, "waiting until %s %s%s", db,
			     dump->is_spare ? "runs on its volumes" : "can take its dump",
			     dump->is_fallback ? ", as it did not start on its volumes" : "");

	if (offsite_is_restore_test(r->name) || turn->wall_ns < r->restore_at + SLOW_NS ||
	    coverage_task(turn->state, state_find_name(turn->state, OBJECT_SERVICE, db), 1))
		return text;
	return arena_printf(turn->arena,
			    "%s; it is not up: see 'swarmbox service logs %s', or give up with "
			    "'swarmbox offsite cancel'",
			    text, db);
}

/* Returns the restore's failure with what has come of it, or "". */
static const char *explain_failed_restore(const struct api_context *turn,
					  const struct repository *r)
{
	const struct offsite_plan *plan = repository_plan(turn->state);

	if (!r->restore_err || offsite_is_restore_test(r->name) ||
	    (!r->requests.count && turn->wall_ns >= r->restore_at + OFFSITE_SHOWN_NS))
		return "";
	if (r->restore.phase != RESTORE_STUCK || repository_is_recovering(plan, r))
		return r->restore_err;
	return arena_printf(turn->arena,
			    "%s; the services wait, as they have no data to go back to: restore "
			    "again, perhaps with --at, or start them as they are with 'swarmbox "
			    "offsite cancel'",
			    r->restore_err);
}

/* Returns what a restore that has succeeded must tell. */
static struct strings list_restore_warnings(const struct api_context *turn,
					    const struct repository *r)
{
	const int is_recent = turn->wall_ns < r->restore_at + WARNED_NS;

	return is_recent && r->restore.phase == RESTORE_FETCHING ? r->restore_warnings :
								   (struct strings){ 0 };
}

static void write_repository_status(struct call *c, struct json_writer *w,
				    const struct repository *r, const struct list *all)
{
	const struct restic_report *news = backup_jobs_last_report(c->turn->offsite, r);
	const struct strings warnings = list_restore_warnings(c->turn, r);

	json_open_object(w);
	json_printf(w, "'Name':%s,'Doing':%s,'Progress':%s,'Restoring':%d,'RestoreErr':%s,'Err':%s",
		    r->name,
		    r->job ? describe_backup_job(c->turn, r, all) : describe_restore(c->turn, r),
		    news ? news->progress : "",
		    (int)r->requests.count + (r->restore.awaits_services != 0),
		    explain_failed_restore(c->turn, r), r->err);
	if (r->restore.phase == RESTORE_REVERTING)
		json_put_bool(w, "Reverting", 1);
	if (warnings.count)
		json_put_strings(w, "Warnings", warnings.items, warnings.count);
	json_close_object(w);
}

enum api_outcome backup_status_read(struct call *c)
{
	const struct state *s = c->turn->state;
	const struct offsite_plan off = { 0 },
				  *plan = repository_plan(s) ? repository_plan(s) : &off;
	const struct list all = coverage_all(c->turn->arena, s);
	const struct offsite_plan shown = c->author.stacks.count ? limit_plan(c, plan) : *plan;
	char next[TIME_TEXT_MAX];
	struct body b;

	body_begin(&b);
	json_open_object(&b.w);
	json_write_key(&b.w, "Plan");
	model_encode(&b.w, &offsite_plan_table, MODEL_API, &shown);
	time_format(repository_next_run(&plan->settings, c->turn->clock_ns), next);
	json_put_str(&b.w, "NextRun", plan->is_on ? next : NULL);
	if (ownership_judge(repository_find(s, OFFSITE_STATE)) == OWNERSHIP_DRILL)
		json_put_str(&b.w, "Drill", ownership_drill_text);
	json_put_array(&b.w, "Parts");
	for (uint32_t i = 0; i < all.count; i++) {
		const struct covered *part = LIST_AT(&all, struct covered, i);

		if (is_readable(&c->author.stacks, part->repository) &&
		    (part->part.kind != RESTIC_OWN_IMAGE ||
		     !coverage_standing(s, part).is_needless))
			backup_parts_write(c->turn->arena, &b.w, s, part);
	}
	json_close_array(&b.w);
	json_put_array(&b.w, "Repositories");
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e))
		if (is_readable(&c->author.stacks,
				((const struct repository *)state_entry(e))->name))
			write_repository_status(c, &b.w, state_entry(e), &all);
	json_close_array(&b.w);
	json_close_object(&b.w);
	return body_send(c, 200, &b);
}

/* Jobs and wishes have the commands of dumps, which the page must not show (routes/redact.h). */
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

/* Returns 1 if two times of the schedule have passed since the part's last backup. */
static int is_backup_old(const struct offsite_plan *plan, const struct backup_standing *is,
			 int64_t now)
{
	const int64_t last = is->saved_at ? is->saved_at : plan->run_at;

	return last &&
	       repository_next_run(&plan->settings, repository_next_run(&plan->settings, last)) <
		       now - HOUR_NS;
}

/* The parts or repositories that have failed for one reason. */
struct shared_cause {
	const char *object, *title; /* of the first */
	int64_t saved_at; /* the oldest */
	uint32_t others;
	struct strings ids; /* of all repositories, or of the services of all parts */
};

static void add_cause(struct arena *a, struct map *causes, const char *reason,
		      struct shared_cause one, const char *id)
{
	struct shared_cause *known = map_get(causes, slice_of(reason));

	if (known) {
		known->others++;
		known->ids = strings_with(a, &known->ids, id);
		known->saved_at = one.saved_at < known->saved_at ? one.saved_at : known->saved_at;
		return;
	}
	known = arena_new(a, sizeof(*known));
	*known = one;
	known->ids = strings_with(a, &one.ids, id);
	map_set(causes, slice_of(reason), known);
}

/* For an omission that no user has asked for. */
static void judge_omitted_part(const struct volume_rules *rules, const struct covered *c,
			       const char *title)
{
	struct arena *a = rules->turn->arena;
	const int is_failing = coverage_gap(a, rules->turn->state, c) == GAP_FAILING;
	const enum health_severity severity = is_failing ? HEALTH_WARNING : HEALTH_NOTICE;

	if (c->service)
		rules->found(rules->context, severity, "backup-cover",
			     arena_printf(a, "%s of %s is not in the backups: %s", title,
					  c->service->spec.name, coverage_reasons[c->omission]));
	else if (coverage_services(a, rules->turn->state, c->repository).count)
		rules->found(rules->context, severity, "backup-cover",
			     arena_printf(a,
					  "%s is not in the backups: %s; or give it up with "
					  "'swarmbox volume rm %s'",
					  title, coverage_reasons[c->omission],
					  volume_argument(a, c->part.name)));
}

/* unsaved: the new parts by their titles, since several stacks may have one image. */
static void judge_backup_part(const struct volume_rules *rules, const struct offsite_plan *plan,
			      const struct covered *c, struct map *causes, struct map *unsaved)
{
	struct arena *a = rules->turn->arena;
	const struct backup_standing is = coverage_standing(rules->turn->state, c);
	const char *title = coverage_title(a, &c->part, c);
	const char *user = c->service ? c->service->meta.id : "";

	*rules->also = strings_with(a, &(struct strings){ 0 }, user);
	if (c->omission > OMITS_UNUSED)
		judge_omitted_part(rules, c, title);
	else if (c->omission || is.is_needless)
		return;
	else if (is.excused)
		rules->found(rules->context, HEALTH_WARNING, "backup",
			     arena_printf(a,
					  "%s was saved only as a dump: %s; if that is enough, add "
					  "the label " BACKUP_DUMP_ONLY_LABEL "=true",
					  title, is.excused));
	else if (is.err || (!is.is_dumped && is_backup_old(plan, &is, rules->turn->wall_ns)))
		add_cause(a, causes,
			  is.err ? arena_printf(a, "%s" RUN_AGAIN, is.err) :
				   "see 'swarmbox offsite status'",
			  (struct shared_cause){ c->part.name, title, .saved_at = is.saved_at },
			  user);
	else if (is.obstacle)
		rules->found(rules->context, HEALTH_WARNING, "backup",
			     arena_printf(a, "%s is saved, but could not be restored in place: %s",
					  title, is.obstacle));
	else if (is.had_files)
		rules->found(rules->context, HEALTH_NOTICE, "backup",
			     arena_printf(a,
					  OFFSITE_EMPTIED
					  ": restore an earlier backup, or accept that with "
					  "'swarmbox offsite run'",
					  title));
	else if (!is.saved_at && !c->part.target && !c->earlier)
		add_cause(a, unsaved, title, (struct shared_cause){ c->part.name, .title = title },
			  user);
	else if (c->part.kind == RESTIC_DUMP && !data_writers_settings(c->service).backup_load)
		rules->found(
			rules->context, HEALTH_NOTICE, "backup",
			arena_printf(a, "%s returns only by hand: add the label " BACKUP_LOAD_LABEL,
				     title));
}

static void judge_backup_parts(const struct volume_rules *rules, const struct offsite_plan *plan,
			       const char **object)
{
	struct arena *a = rules->turn->arena;
	const struct list all = coverage_all(a, rules->turn->state);
	struct map causes = { 0 }, unsaved = { 0 };
	char time[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < all.count; i++) {
		const struct covered *c = LIST_AT(&all, struct covered, i);
		const struct repository *r = repository_find(rules->turn->state, c->repository);

		if (!is_readable(&rules->stacks, c->repository))
			continue;
		*object = c->part.name;
		if (!r || !r->requests.count || !r->restore_err) /* else the restore is the cause */
			judge_backup_part(rules, plan, c, &causes, &unsaved);
		rules->also->count = 0;
	}
	for (struct map_entry *e = map_first(&unsaved); e; e = map_next(e)) {
		const struct shared_cause *c = e->value;

		*object = c->object;
		*rules->also = c->ids;
		rules->found(
			rules->context, HEALTH_NOTICE, "backup",
			arena_printf(a, "%s has no backup yet: the next run saves it", c->title));
		rules->also->count = 0;
	}
	map_done(&unsaved);
	for (struct map_entry *e = map_first(&causes); e; e = map_next(e)) {
		const struct shared_cause *c = e->value;
		const char *age = c->others ? "were not saved" : "has no backup yet";

		time_format(c->saved_at, time);
		if (c->saved_at)
			age = arena_printf(a, "%s last saved at %.19sZ", c->others ? "were" : "was",
					   time);
		*object = c->object;
		*rules->also = c->ids;
		rules->found(
			rules->context, HEALTH_WARNING, "backup",
			arena_printf(a, "%s%s %s: %s", c->title,
				     c->others ? arena_printf(a, " and %u more", c->others) : "",
				     age, e->key.data));
	}
	map_done(&causes);
}

static void judge_repository(const struct volume_rules *rules, const struct offsite_plan *plan,
			     const struct repository *r)
{
	const struct offsite_test_result *test_result = repository_test_result(plan, r->name);
	const char *restore = explain_failed_restore(rules->turn, r);
	struct arena *a = rules->turn->arena;

	if (r->plan && plan->recovery)
		rules->found(
			rules->context, HEALTH_WARNING, "recovery",
			"the swarm is returning from its backup: see 'swarmbox offsite status'");
	if (r->plan && ownership_judge(r) == OWNERSHIP_DRILL)
		rules->found(rules->context, HEALTH_NOTICE, "backup-drill", ownership_drill_text);
	if (*restore && repository_is_recovering(plan, r))
		restore = arena_printf(a, "%s. See 'swarmbox offsite status'", restore);
	else if (*restore && r->restore.phase != RESTORE_STUCK)
		restore = arena_printf(a, "%s. To try again, repeat 'swarmbox offsite restore'",
				       restore);
	if (*restore)
		rules->found(rules->context, HEALTH_WARNING, "restore", restore);
	for (uint32_t i = 0; i < list_restore_warnings(rules->turn, r).count; i++)
		rules->found(rules->context, HEALTH_NOTICE, "restore",
			     r->restore_warnings.items[i]);
	if (!test_result || !plan->is_on ||
	    !coverage_services(a, rules->turn->state, r->name).count)
		return;
	if (offsite_outcome_of(test_result) == OFFSITE_UNTRIED)
		rules->found(
			rules->context, HEALTH_NOTICE, "backup-verify",
			arena_printf(a, "%s: " OFFSITE_UNVERIFIED ": see 'swarmbox offsite status'",
				     r->name));
	if (test_result->err)
		rules->found(rules->context, HEALTH_WARNING, "backup-verify",
			     arena_printf(a,
					  "the verification of %s has failed: %s. See "
					  "'swarmbox offsite status', then verify again",
					  r->name, test_result->err));
}

void backup_rules_judge(const struct volume_rules *rules, const char **object)
{
	const struct state *s = rules->turn->state;
	const struct offsite_plan *plan = repository_plan(s);
	struct arena *a = rules->turn->arena;
	struct map causes = { 0 };

	if (!plan)
		return;
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (!is_readable(&rules->stacks, r->name))
			continue;
		*object = r->meta.id;
		judge_repository(rules, plan, r);
		if (r->err && plan->is_on && !plan->outage)
			add_cause(a, &causes, r->err,
				  (struct shared_cause){ r->meta.id, .title = r->name },
				  r->meta.id);
	}
	for (struct map_entry *e = map_first(&causes); e; e = map_next(e)) {
		const struct shared_cause *c = e->value;

		*object = c->object;
		*rules->also = c->ids;
		rules->found(
			rules->context, HEALTH_WARNING, "backup-check",
			arena_printf(a, "repository %s%s: %s. 'swarmbox offsite run' checks again",
				     c->title,
				     c->others ? arena_printf(a, " and %u more", c->others) : "",
				     e->key.data));
	}
	map_done(&causes);
	if (plan->is_on && !(plan->recovery && plan->is_recovered))
		judge_backup_parts(rules, plan, object);
}

static void write_verification_metrics(const struct offsite_plan *plan, struct metrics *out)
{
	static const char *const families[] = {
		"swarm_backup_verified_timestamp_seconds gauge Of the last that passed; 0: none.",
		"swarm_backup_verification_failed gauge 1: the last verification has failed.",
	};

	for (int family = 0; family < 2 && plan->test_results.count; family++) {
		metrics_family(out, families[family]);
		for (uint32_t i = 0; i < plan->test_results.count; i++) {
			const struct offsite_test_result *v =
				LIST_AT(&plan->test_results, struct offsite_test_result, i);

			metrics_sample(out, family ? v->err != NULL : v->succeeded_at / 1000,
				       "repository", v->repository);
		}
	}
}

void backup_rules_metrics(const struct state *s, struct metrics *out)
{
	enum { COVERED, SAVED, FAILED, FAMILIES };
	static const char *const families[FAMILIES] = {
		"swarm_backup_covered gauge 0: the backups omit this data.",
		"swarm_backup_timestamp_seconds gauge Of the last whole backup; 0: none.",
		"swarm_backup_failed gauge 1: the last backup or its check has failed.",
	};
	struct arena a;

	if (!repository_plan(s) || !repository_plan(s)->is_on)
		return;
	arena_init(&a);
	const struct list all = coverage_all(&a, s);

	for (int family = 0; family < FAMILIES; family++) {
		metrics_family(out, families[family]);
		for (uint32_t i = 0; i < all.count; i++) {
			const struct covered *c = LIST_AT(&all, struct covered, i);
			const struct backup_standing is = coverage_standing(s, c);
			const int64_t values[FAMILIES] = { !c->omission, is.saved_at / 1000,
							   is.err || is.doubt };

			if (!is.is_needless && (family == COVERED || !c->omission))
				metrics_sample(out, values[family], "repository kind name",
					       c->repository, restic_kind_names[c->part.kind],
					       c->part.name);
		}
	}
	arena_done(&a);
	write_verification_metrics(repository_plan(s), out);
}
