/* Implements backup_rules.h. */
#include "applets/manager/health/backup_rules.h"
#include "applets/manager/api/backups/backup_status.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/ownership.h"
#include "codec/metrics.h"
#include "applets/manager/state/sealed.h"

#define HOUR_NS	  (3600 * SECOND_NS) /* the delay that is tolerated for a backup */
#define RUN_AGAIN ". 'swarmbox offsite run' tries again"

/* Returns true if two scheduled backup runs have passed since this volume, dump or other part of
 * the backups was last saved. */
static bool is_backup_old(const struct offsite_plan *plan, const struct backup_standing *is,
			  int64_t now)
{
	const int64_t last = is->saved_at ? is->saved_at : offsite_last_swarm_run(plan).run_at;

	return last &&
	       repository_next_run(&plan->settings, repository_next_run(&plan->settings, last)) <
		       now - HOUR_NS;
}

/* The backed-up items ("parts": volumes, dumps, images) or the repositories that have failed for
 * the same reason. They are reported as one problem. */
struct shared_cause {
	const char *object, *title; /* those of the first part or repository */
	int64_t saved_at; /* the time of the oldest last backup */
	uint32_t others;
	struct strings ids; /* the ids of the repositories, or of the parts' services */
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

/* Reports data that the backups omit although no user has excluded it. */
static void judge_omitted_part(const struct volume_rules *rules, const struct covered *c,
			       const char *title)
{
	struct arena *a = rules->api_context->arena;
	const bool is_gap = coverage_gap(a, rules->api_context->state, c) != GAP_NONE;
	const enum severity severity = is_gap ? SEVERITY_WARNING : SEVERITY_NOTICE;

	if (c->service)
		rules->found(rules->context, severity, RULE_BACKUP_COVER,
			     arena_printf(a, "%s of %s is not in the backups: %s", title,
					  c->service->spec.name, coverage_reasons[c->omission]));
	else if (coverage_services(a, rules->api_context->state, c->repository).count)
		rules->found(rules->context, severity, RULE_BACKUP_COVER,
			     arena_printf(a,
					  "%s is not in the backups: %s. If you do not need it, "
					  "run 'swarmbox volume rm %s'",
					  title, coverage_reasons[c->omission],
					  volume_argument(a, c->part.name)));
}

/* Reports the problems of one part of the backups, such as a volume, a dump or an image. Parts that
 * have no backup yet are collected in `unsaved` by title, since several stacks may use the same
 * image. */
static void judge_backup_part(const struct volume_rules *rules, const struct offsite_plan *plan,
			      const struct covered *c, struct map *causes, struct map *unsaved)
{
	struct arena *a = rules->api_context->arena;
	const struct backup_standing is = coverage_standing(rules->api_context->state, c);
	const char *title = coverage_title(a, &c->part, c);
	const char *user = c->service ? c->service->meta.id : "";

	*rules->also = strings_with(a, &(struct strings){ 0 }, user);
	if (c->omission > OMITS_UNUSED)
		judge_omitted_part(rules, c, title);
	else if (c->omission || is.is_needless)
		return;
	else if (is.excused)
		rules->found(rules->context, SEVERITY_WARNING, RULE_BACKUP,
			     arena_printf(a,
					  "%s was saved only as a dump: %s; if that is enough, add "
					  "the label " BACKUP_DUMP_ONLY_LABEL "=true",
					  title, is.excused));
	else if (is.err || (!is.is_dumped && is_backup_old(plan, &is, rules->api_context->wall_ns)))
		add_cause(a, causes,
			  is.err ? arena_printf(a, "%s" RUN_AGAIN, is.err) :
				   "see 'swarmbox offsite status'",
			  (struct shared_cause){ c->part.name, title, .saved_at = is.saved_at },
			  user);
	else if (is.obstacle)
		rules->found(rules->context, SEVERITY_WARNING, RULE_BACKUP,
			     arena_printf(a, "%s is saved, but could not be restored in place: %s",
					  title, is.obstacle));
	else if (is.had_files)
		rules->found(rules->context, SEVERITY_NOTICE, RULE_BACKUP,
			     arena_printf(a,
					  OFFSITE_EMPTIED
					  ": restore an earlier backup, or accept that with "
					  "'swarmbox offsite run'",
					  title));
	else if (!is.saved_at && !c->part.target && !c->earlier)
		add_cause(a, unsaved, title, (struct shared_cause){ c->part.name, .title = title },
			  user);
	else if (c->part.kind == RESTIC_DUMP && !data_writers_settings(c->service).backup_load)
		rules->found(rules->context, SEVERITY_NOTICE, RULE_BACKUP,
			     arena_printf(a,
					  "%s can only be restored by hand. To automate that, add "
					  "the label " BACKUP_LOAD_LABEL,
					  title));
}

static void judge_backup_parts(const struct volume_rules *rules, const struct offsite_plan *plan,
			       const char **object)
{
	struct arena *a = rules->api_context->arena;
	const struct list all = coverage_all(a, rules->api_context->state);
	struct map causes = { 0 }, unsaved = { 0 };
	char time[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < all.count; i++) {
		const struct covered *c = LIST_AT(&all, struct covered, i);
		const struct repository *r =
			repository_find(rules->api_context->state, c->repository);

		if (!backup_status_is_readable(&rules->stacks, c->repository))
			continue;
		*object = c->part.name;
		/* skip the part if a failed restore explains its state */
		if (!r || !r->requests.count || !r->restore_err)
			judge_backup_part(rules, plan, c, &causes, &unsaved);
		rules->also->count = 0;
	}
	for (struct map_entry *e = map_first(&unsaved); e; e = map_next(e)) {
		const struct shared_cause *c = e->value;

		*object = c->object;
		*rules->also = c->ids;
		rules->found(
			rules->context, SEVERITY_NOTICE, RULE_BACKUP,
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
			rules->context, SEVERITY_WARNING, RULE_BACKUP,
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
	const char *restore = backup_status_restore_error(rules->api_context, r);
	struct arena *a = rules->api_context->arena;

	if (r->plan && plan->recovery)
		rules->found(rules->context, SEVERITY_WARNING, RULE_RECOVERY,
			     "the swarm is being recovered from its backup: see 'swarmbox offsite "
			     "status'");
	if (r->plan && ownership_judge(r) == OWNERSHIP_DRILL)
		rules->found(rules->context, SEVERITY_NOTICE, RULE_BACKUP_DRILL,
			     ownership_drill_text);
	if (r->plan && sealed_is_swarm(rules->api_context->state))
		rules->found(rules->context, SEVERITY_NOTICE, RULE_SEALED, OFFSITE_SEALED);
	if (*restore && repository_is_recovering(plan, r))
		restore = arena_printf(a, "%s. See 'swarmbox offsite status'", restore);
	else if (*restore && r->restore.phase != RESTORE_STUCK)
		restore = arena_printf(a, "%s. To try again, repeat 'swarmbox offsite restore'",
				       restore);
	if (*restore)
		rules->found(rules->context, SEVERITY_WARNING, RULE_RESTORE, restore);
	for (uint32_t i = 0; i < backup_status_restore_warnings(rules->api_context, r).count; i++)
		rules->found(rules->context, SEVERITY_NOTICE, RULE_RESTORE,
			     r->restore_warnings.items[i]);
	if (!test_result || !plan->is_on ||
	    !coverage_services(a, rules->api_context->state, r->name).count)
		return;
	if (offsite_outcome_of(test_result) == OFFSITE_UNTRIED)
		rules->found(
			rules->context, SEVERITY_NOTICE, RULE_BACKUP_VERIFY,
			arena_printf(a, "%s: " OFFSITE_UNVERIFIED ": see 'swarmbox offsite status'",
				     r->name));
	if (test_result->err)
		rules->found(rules->context, SEVERITY_WARNING, RULE_BACKUP_VERIFY,
			     arena_printf(a,
					  "the verification of %s has failed: %s. See "
					  "'swarmbox offsite status', then verify again",
					  r->name, test_result->err));
}

void backup_rules_judge(const struct volume_rules *rules, const char **object)
{
	const struct state *s = rules->api_context->state;
	const struct offsite_plan *plan = repository_plan(s);
	struct arena *a = rules->api_context->arena;
	struct map causes = { 0 };

	if (!plan)
		return;
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (!backup_status_is_readable(&rules->stacks, r->name))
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
			rules->context, SEVERITY_WARNING, RULE_BACKUP_CHECK,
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
		"swarm_backup_verified_timestamp_seconds gauge Time of the last successful "
		"verification, or 0.",
		"swarm_backup_verification_failed gauge 1: the last verification has failed.",
	};

	for (int family = 0; family < 2 && plan->test_results.count; family++) {
		metrics_family(out, families[family]);
		for (uint32_t i = 0; i < plan->test_results.count; i++) {
			const struct offsite_test_result *result =
				LIST_AT(&plan->test_results, struct offsite_test_result, i);

			metrics_sample(out,
				       family ? result->err != NULL : result->succeeded_at / 1000,
				       "repository", result->repository);
		}
	}
}

void backup_rules_metrics(const struct state *s, struct metrics *out)
{
	enum { COVERED, SAVED, FAILED, FAMILIES };
	static const char *const families[FAMILIES] = {
		"swarm_backup_covered gauge 0: the backups omit this data.",
		"swarm_backup_timestamp_seconds gauge Time of the last complete backup, or 0.",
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
