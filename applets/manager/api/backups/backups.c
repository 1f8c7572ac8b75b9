/* Implements backups.h. */
#include "applets/manager/api/backups/backups.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/backups/restore_notes.h"
#include "applets/manager/api/scope.h"
#include <string.h>
#include "applets/manager/authority.h"
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/backups/recovery.h"
#include "applets/manager/backups/restore_plan.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/ownership.h"
#include "applets/manager/backups/restore_steps.h"
#include "applets/manager/backups/retention.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/backups/verification.h"
#include "base/path.h"
#include "applets/manager/mounts/volume_alias.h"

enum { SETTINGS_MAX = 2 * RESTIC_CREDENTIALS_MAX, DEADLINE_DAYS_MAX = 30, UPLOAD_RATE_MIN = 1024 };
/* the lowest swarm level at which a backup run may save a single stack */
enum { STACK_RUN_LEVEL = 8 };
/* the most bytes of notes in a restore's answer; the other half of the Raft entry is room for
 * JSON's escapes */
enum { NOTES_BYTES_MAX = ENTRY_BODY_MAX / 2 };

static enum api_outcome refuse_while_off(struct call *c)
{
	return fail(c, 409,
		    "backups are off: turn them on with 'swarmbox offsite enable DESTINATION'");
}

/* Sets the audit event's object to the name that the client gave, or else to the stack. */
static void name_audit_object(struct call *c, const char *repository)
{
	const char *name = query_text(c, "name");

	c->deed.stack = repository_stack(repository);
	c->deed.object = *name ? name : c->deed.stack;
}

static enum api_outcome store_repository(struct call *c, const struct repository *r)
{
	txn_put(c->turn->txn, OBJECT_REPOSITORY, r);
	return reply_later(c, 202, NULL);
}

/* Cancels the jobs of the stacks' repositories. Returns why a restore cannot be cancelled, or
 * NULL. */
static const char *cancel_other_jobs(struct call *c, int with_restores)
{
	const struct state *s = c->turn->state;

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *stored = state_entry(e);
		struct repository *r = repository_edit(c->turn->arena, s, stored->name);
		const int verb = r->job ? r->job->order.verb : RESTIC_FETCH;
		const char *refusal = NULL;

		if (r->plan || offsite_is_restore_test(r->name))
			continue;
		if (verb != RESTIC_FETCH && verb != RESTIC_LOAD)
			r->job = NULL;
		if (with_restores && repository_has_restore(r)) {
			refusal = restore_steps_cancel(c->turn->arena, s, r);
			r->restore_at = c->turn->wall_ns;
		} else if (with_restores) {
			r->restore_err = NULL; /* the user has seen this error */
			r->restore_warnings.count = 0;
		}
		if (refusal)
			return refusal;
		if (!model_equal(&repository_table, stored, r))
			txn_put(c->turn->txn, OBJECT_REPOSITORY, r);
	}
	return NULL;
}

static void cancel_run(struct call *c, struct repository *state)
{
	struct offsite_plan *plan = state->plan;
	const struct offsite_part cut = { RESTIC_STATE, OFFSITE_SWARM, plan->run_at,
					  .err = "the run was cancelled" };

	state->job = NULL;
	if (plan->ended_at && !plan->is_wanted && !plan->wanted_only.count)
		return;
	plan->wanted_only.count = 0;
	plan->ended_at = c->turn->wall_ns;
	plan->outage = NULL;
	/* New settings are pending, so record no failure: the backup restarts with them. */
	if (plan->pending)
		return;
	state->parts.count = 0;
	*(struct offsite_part *)repository_append(c->turn->arena, &state->parts, sizeof(cut)) = cut;
	plan->is_retry = 1; /* so that the cancelled backup run is not retried */
}

/* Returns the text that is given, or else the old one. An empty text removes the setting. */
static const char *inherit_text(const char *given, const char *old)
{
	if (!given)
		return old;
	return *given ? given : NULL;
}

/* Fills in omitted settings. The old credentials are kept only if the destination is the same. */
static void inherit_offsite_settings(struct offsite_settings *set,
				     const struct offsite_settings *old)
{
	set->destination = set->destination ? set->destination : old->destination;
	if (!set->secret && !set->credentials &&
	    slice_equal(slice_of(set->destination), slice_of(old->destination)))
		set->secret = old->secret;
	set->image = inherit_text(set->image, old->image);
	set->read_share = inherit_text(set->read_share, old->read_share);
	set->verify_schedule = inherit_text(set->verify_schedule, old->verify_schedule);
	if (slice_is(slice_of(set->verify_schedule), "never"))
		set->verify_schedule = NULL;
	set->upload_rate = set->upload_rate ? set->upload_rate : old->upload_rate;
	if (set->upload_rate && !*set->upload_rate)
		set->upload_rate = NULL;
	set->schedule = set->schedule ? set->schedule : old->schedule;
	set->zone = set->zone ? set->zone : old->zone;
	set->keep = set->keep ? set->keep : old->keep;
	set->deadline_ns = set->deadline_ns ? set->deadline_ns : old->deadline_ns;
	set->is_append_only = set->is_append_only ? set->is_append_only : old->is_append_only;
}

static int check_schedule(struct call *c, const char *what, const char *schedule, const char *zone,
			  struct errmsg *msg)
{
	struct cron cron;

	if (cron_parse(slice_of(schedule), slice_of(zone), &cron, msg) < 0)
		return errmsg_prefix(msg, ERR_INVALID, "%s", what);
	/* Managers of level 7 cannot read a zone's periods, and would start no backup. */
	if (zone && strchr(zone, ' ') && state_level(c->turn->state) < 8)
		return errmsg_set(msg, ERR_INVALID,
				  "%s: that time zone needs level 8: upgrade all managers first",
				  what);
	if (!cron_next(&cron, c->turn->wall_ns))
		return errmsg_set(msg, ERR_INVALID, "%s: the schedule matches no date", what);
	return 0;
}

static bool knows_rule_within(const struct call *c)
{
	return state_level(c->turn->state) >= RETENTION_WITHIN_LEVEL;
}

static int check_retention(struct call *c, const char *text, struct errmsg *msg)
{
	struct retention_rules rules;

	if (retention_parse(text, &rules, msg) < 0)
		return ERR_INVALID;
	if (strstr(text, "within") && !knows_rule_within(c))
		return errmsg_set(
			msg, ERR_INVALID,
			"keep: the rule 'within' needs level %d: upgrade all managers first",
			RETENTION_WITHIN_LEVEL);
	return 0;
}

static int check_offsite_settings(struct call *c, const struct offsite_settings *set,
				  struct errmsg *msg)
{
	const char *credentials = repository_credentials(c->turn->state, set);
	struct restic_credentials read;
	uint64_t percent;

	if (!set->destination)
		return errmsg_set(msg, ERR_INVALID,
				  "a destination is needed, such as s3:HOST/BUCKET");
	if (set->secret && !credentials)
		return errmsg_set(msg, ERR_INVALID,
				  "secret %.80s not found: see 'swarmbox secret ls'", set->secret);
	if (check_schedule(c, "schedule", set->schedule, set->zone, msg) < 0 ||
	    (set->verify_schedule &&
	     check_schedule(c, "verify schedule", set->verify_schedule, set->zone, msg) < 0) ||
	    (set->read_share && retention_parse_share(set->read_share, &percent, msg) < 0))
		return ERR_INVALID;
	if (set->upload_rate && *set->upload_rate < UPLOAD_RATE_MIN)
		return errmsg_set(
			msg, ERR_INVALID,
			"upload rate: must be at least 1k bytes a second, or 0 for no limit");
	if (set->deadline_ns < SECOND_NS ||
	    set->deadline_ns > SECOND_NS * 86400 * DEADLINE_DAYS_MAX)
		return errmsg_set(msg, ERR_INVALID, "deadline: must be from a second to %d days",
				  DEADLINE_DAYS_MAX);
	if (check_retention(c, set->keep, msg) < 0)
		return ERR_INVALID;
	return restic_read_credentials(c->turn->arena, set->destination, credentials, &read, msg);
}

enum api_outcome backups_enable(struct call *c)
{
	struct repository *r = repository_edit(c->turn->arena, c->turn->state, OFFSITE_STATE);
	char *key = arena_new(c->turn->arena, UNLOCK_TEXT_LEN + 1);
	struct offsite_plan first = {
		.settings = { .schedule = OFFSITE_SCHEDULE,
			      .keep = OFFSITE_KEEP,
			      .deadline_ns = OFFSITE_DEADLINE_S * SECOND_NS },
		.key = key,
		.ended_at = c->turn->wall_ns,
	};
	struct errmsg msg = { "" };
	struct offsite_settings set;

	if (c->request->body.len > SETTINGS_MAX)
		return fail(c, 400, "the settings have more than %d bytes", SETTINGS_MAX);
	if (model_parse(c->turn->arena, &offsite_settings_table, MODEL_API, c->request->body, &set,
			&msg) < 0)
		return fail_text(c, 400, "", &msg);
	if (!r->plan || set.wants_new_key)
		authority_unlock_key(c->api->config, c->turn->rng, key);
	if (!r->plan)
		r->plan = &first;
	set.new_key = set.wants_new_key ? key : NULL;
	inherit_offsite_settings(&set, &r->plan->settings);
	if (!knows_rule_within(c) && slice_is(slice_of(set.keep), OFFSITE_KEEP))
		set.keep = RETENTION_FORMER_DEFAULT;
	if (check_offsite_settings(c, &set, &msg) < 0)
		return fail_text(c, 400, "", &msg);
	if (set.wants_new_key && slice_is(slice_of(r->plan->settings.destination), set.destination))
		return fail(c, 409,
			    "the existing backups can only be read with the current key: give a "
			    "new, empty destination with the new key");
	if (ownership_judge(r) == OWNERSHIP_DRILL && !set.takes_over &&
	    slice_is(slice_of(r->plan->settings.destination), set.destination))
		return fail(c, 409, "%s", ownership_drill_text);
	r->plan->is_wanted |= !r->plan->ended_at || r->plan->wanted_only.count;
	r->plan->pending = &set;
	(void)cancel_other_jobs(c, 0); /* this fails only if restores are cancelled, too */
	cancel_run(c, r);
	return store_repository(c, r);
}

/* Returns true if a backup run would save any data or service into that stack's repository. */
static bool has_anything_to_save(struct call *c, const char *repository)
{
	const struct list covered = coverage_all(c->turn->arena, c->turn->state);

	for (uint32_t i = 0; i < covered.count; i++) {
		if (strcmp(LIST_AT(&covered, struct covered, i)->repository, repository) == 0)
			return true;
	}
	return coverage_services(c->turn->arena, c->turn->state, repository).count > 0;
}

static enum api_outcome want_stack_run(struct call *c, struct repository *state)
{
	const char *name = arena_printf(c->turn->arena, "stack-%s", c->ref);
	struct strings *wanted = &state->plan->wanted_only;

	if (state_level(c->turn->state) < STACK_RUN_LEVEL)
		return fail(c, 409,
			    "saving a single project needs an upgrade of the swarm: run 'swarmbox "
			    "offsite run' to save everything");
	if (!has_anything_to_save(c, name))
		return fail(c, 404,
			    "the swarm has neither services nor data of %.80s: see 'swarmbox "
			    "compose ls --all'",
			    c->ref);
	if (!strings_have(wanted, name))
		*wanted = strings_with(c->turn->arena, wanted, name);
	name_audit_object(c, name);
	return store_repository(c, state);
}

enum api_outcome backups_run(struct call *c)
{
	struct repository *r = repository_edit(c->turn->arena, c->turn->state, OFFSITE_STATE);

	if (ownership_judge(r) == OWNERSHIP_DRILL)
		return fail(c, 409, "backups are off: %s", ownership_drill_text);
	if (!r->plan || !r->plan->is_on)
		return refuse_while_off(c);
	if (repository_is_any_advancing(c->turn->state))
		return fail(c, 409,
			    "the swarm's data is still being restored: see 'swarmbox offsite "
			    "status'");
	if (c->ref)
		return want_stack_run(c, r);
	if (http_query_bool(c->query, "prune"))
		r->plan->sweep_asked_at = c->turn->wall_ns;
	r->plan->is_wanted = 1;
	r->plan->wants_all_read |= http_query_bool(c->query, "all");
	return store_repository(c, r);
}

enum api_outcome backups_cancel(struct call *c)
{
	struct repository *r = repository_edit(c->turn->arena, c->turn->state, OFFSITE_STATE);
	int disables = http_query_bool(c->query, "disable");

	if (disables)
		c->deed.action = "offsite disable";
	if (!r->plan)
		return refuse_while_off(c);
	const char *empty = recovery_awaited_dump(c->turn->arena, c->turn->state);

	if (r->plan->recovery && !disables && empty)
		return fail(c, 409,
			    "%s would run without its dump: wait, choose another with 'swarmbox "
			    "offsite restore --at', or first remove the service or its label "
			    "swarmbox.backup.load",
			    empty);
	const char *refusal = cancel_other_jobs(c, !disables);

	if (refusal)
		return fail(c, 409, "%s", refusal);
	r->plan->pending_err = r->plan->pending ? "the attempt was cancelled" : NULL;
	r->plan->pending = NULL;
	cancel_run(c, r);
	verification_cancel(r->plan, c->turn->wall_ns);
	r->plan->is_wanted = 0;
	r->plan->is_on &= !disables;
	r->plan->recovery = disables ? r->plan->recovery : NULL;
	return store_repository(c, r);
}

enum api_outcome backups_unseal(struct call *c)
{
	struct cluster lifted = *state_cluster(c->turn->state);

	lifted.is_sealed = 0;
	txn_put(c->turn->txn, OBJECT_CLUSTER, &lifted);
	return reply_later(c, 202, NULL);
}

enum api_outcome backups_key(struct call *c)
{
	const struct offsite_plan *plan = repository_plan(c->turn->state);
	struct body b;

	if (!plan)
		return refuse_while_off(c);
	if (!audit_admit(c, "shown"))
		return API_RECORD;
	body_begin(&b);
	model_encode(&b.w, &offsite_key_answer_table, MODEL_API,
		     &(struct offsite_key_answer){ plan->key });
	return body_send(c, 200, &b);
}

/* Returns the name of the repository, given the name of a stack, a service or a repository. */
static const char *name_repository(struct call *c, const char *name)
{
	const char *stack = arena_printf(c->turn->arena, "stack-%s", name);
	const char *service = arena_printf(c->turn->arena, "service-%s", name);

	if (repository_find(c->turn->state, stack) ||
	    coverage_services(c->turn->arena, c->turn->state, stack).count)
		return stack;
	return repository_find(c->turn->state, name) ? name : service;
}

enum api_outcome backups_verify(struct call *c)
{
	struct repository *r = repository_edit(c->turn->arena, c->turn->state, OFFSITE_STATE);
	const char *name = query_text(c, "name");
	struct body b;

	if (!r->plan)
		return refuse_while_off(c);
	const struct strings names = verification_choose(c->turn->arena, c->turn->state,
							 *name ? name_repository(c, name) : NULL);

	if (!names.count)
		return fail(c, 404,
			    "no %s%.255s has data or images in the backups: see 'swarmbox "
			    "offsite status'",
			    *name ? "deployed stack named " : "stack", name);
	if (r->plan->recovery || (r->plan->verification && r->plan->is_verify_cancelled))
		return fail(c, 409, "%s: try again afterwards",
			    r->plan->recovery ? "the swarm's data is still being restored" :
						"the last verification is being cleaned up");
	name_audit_object(c, *name ? names.items[0] : NULL);
	verification_begin(c->turn->arena, r->plan, names, c->turn->wall_ns);
	txn_put(c->turn->txn, OBJECT_REPOSITORY, r);
	body_begin(&b);
	model_encode(&b.w, &offsite_verify_answer_table, MODEL_API,
		     &(struct offsite_verify_answer){ *name ? names.items[0] : "" });
	return body_later(c, 202, &b);
}

enum api_outcome backups_forget(struct call *c)
{
	struct arena *a = c->turn->arena;
	const char *typed = query_text(c, "name"), *name = name_repository(c, typed);
	struct repository *r = repository_edit(a, c->turn->state, name);
	const bool has_backups = r->snapshots.count || r->elsewhere.count || r->runs.count;

	/* The backups of the swarm's state cannot be forgotten. */
	if (!r->meta.version || r->plan || !has_backups)
		return fail(
			c, 404,
			"no stack or service named %.255s has a backup: see 'swarmbox offsite ls'",
			typed);
	if (coverage_services(a, c->turn->state, name).count)
		return fail(c, 409,
			    "%s is still deployed: remove it before you forget its "
			    "backups",
			    typed);
	if (repository_has_restore(r) || (r->job && r->job->order.verb != RESTIC_PRUNE))
		return fail(c, 409, "a backup or restore of %s is running: try again afterwards",
			    name);
	for (uint32_t i = 0; i < r->snapshots.count; i++)
		r->expired = strings_with(a, &r->expired,
					  LIST_AT(&r->snapshots, struct offsite_snapshot, i)->id);
	name_audit_object(c, name);
	*r = (struct repository){ r->meta, r->name, .expired = r->expired, .job = r->job };
	if (data_writers_has_project(c->turn->state, repository_stack(r->name)))
		r->forgotten = c->turn->state->applied + 1;
	return store_repository(c, r);
}

/* ---- restores ---- */

/* Lets the recovery of a swarm go on with the number of nodes that `text` gives. Its failed restore
 * steps are tried again at once: the operator may have removed their cause. */
static enum api_outcome resume_recovery(struct call *c, const char *text)
{
	const struct state *s = c->turn->state;
	struct repository *r = repository_edit(c->turn->arena, s, OFFSITE_STATE);

	if (!r->plan || !r->plan->recovery)
		return fail(c, 409, "no recovery is waiting for nodes");
	if (slice_to_u64(slice_of(text), UINT32_MAX, &r->plan->recovery->nodes) < 0)
		return fail(c, 400, "nodes: must be a number");
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY);
	     e && txn_has_room(c->turn->txn, 2); e = map_next(e)) {
		struct repository *other =
			model_copy(c->turn->arena, &repository_table, state_entry(e));

		if (repository_is_recovering(r->plan, other) && other->restore_err &&
		    restore_steps_reopen(s, other))
			txn_put(c->turn->txn, OBJECT_REPOSITORY, other);
	}
	return store_repository(c, r);
}

/* Moves the requested restore time back where needed. A backup run may read data long after it
 * started, so a run that began before that time may contain later data. */
static void limit_query_time(struct call *c, struct restore_query *q, int is_age)
{
	const struct state *s = c->turn->state;
	const char *stack = arena_printf(c->turn->arena, "stack-%s", q->stack);
	const char *colon = *q->name == '/' ? NULL : strchr(q->name, ':');
	const int64_t asked_ns = q->at_ns;

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);
		const int64_t at_ns = runs_limit_time(r, asked_ns, !is_age);

		if (at_ns < q->at_ns &&
		    (*q->stack ? strcmp(r->name, stack) == 0 :
				 repository_has_name(r, colon ? colon + 1 : q->name)))
			q->at_ns = at_ns;
	}
}

static const char *read_volume_name(struct call *c, const char *key)
{
	return volume_alias_resolve(c->turn->arena, c->turn->state, query_text(c, key));
}

/* Reads the parameters of a restore request into *q. An age (?ago) is measured from the swarm's
 * time, which may be ahead of all hosts' clocks. Returns 0, or -1 after replying with an error. */
static int read_restore_query(struct call *c, struct restore_query *q)
{
	const char *at = query_text(c, "at"), *ago = query_text(c, "ago"),
		   *run = query_text(c, "run");
	struct errmsg msg = { "" };
	uint64_t serial = 0;
	int64_t ago_ns = 0;

	*q = (struct restore_query){ read_volume_name(c, "name"),
				     query_text(c, "stack"),
				     read_volume_name(c, "as"),
				     INT64_MAX,
				     http_query_bool(c->query, "services"),
				     *run != '\0',
				     .wants_file = *query_text(c, "path") != '\0',
				     .is_forced = http_query_bool(c->query, "force"),
				     .skips_shared = http_query_bool(c->query, "skip") };
	const int is_dump = slice_has_prefix(slice_of(q->name), "dump:");

	if (*run && slice_to_u64(slice_of(run), UINT32_MAX, &serial) == 0)
		q->at_ns = runs_time_of_serial(c->turn->state, serial);
	if (*run && (!serial || !q->at_ns))
		fail(c, 404, "run %.20s has no backup: see 'swarmbox offsite ls'", run);
	else if (*at && !*run && time_parse(slice_of(at), &q->at_ns) < 0)
		fail(c, 400, "at: must be a time such as 2026-01-02T13:23:37Z");
	else if (*ago && duration_parse(slice_of(ago), &ago_ns) < 0)
		fail(c, 400, "ago: must be a duration such as 36h");
	else if (offsite_parse_from(query_text(c, "from"), &q->from, &msg) < 0)
		fail_text(c, 400, "", &msg);
	else if (is_dump && q->from == OFFSITE_FROM_VOLUMES)
		fail(c, 400, "give either dump:NAME or --from volumes");
	else {
		q->from = is_dump ? OFFSITE_FROM_DUMP : q->from;
		q->at_ns = *ago ? c->turn->wall_ns - ago_ns : q->at_ns;
		limit_query_time(c, q, *ago != '\0');
		return 0;
	}
	return -1;
}

/* Returns 0, or -1 after replying with an error. */
static int choose_restore(struct call *c, struct restore_query *q, struct restore_plan *out)
{
	struct errmsg msg = { "" };

	if (read_restore_query(c, q) < 0)
		return -1;
	const int err = restore_plan_build(c->turn->arena, c->turn->state, q, out, &msg);

	if (err < 0) {
		fail_text(c, err == ERR_NOT_FOUND ? 404 : 409, "", &msg);
		return -1;
	}
	restore_notes_ask_about_old_data(c->turn->arena, c->turn->state, out);
	restore_notes_ask_about_passwords(c->turn->arena, c->turn->state, q, out);
	return 0;
}

static struct offsite_restore_answer describe_plan(struct call *c, const struct restore_query *q,
						   const struct restore_plan *chosen)
{
	return (struct offsite_restore_answer){
		.repository = chosen->repository->name,
		.state = chosen->state,
		.notes = restore_notes_list(c->turn->arena, c->turn->state, q, chosen),
	};
}

/* Writes the answer to a restore request. It is stored in a Raft log entry of limited size, so
 * notes that do not fit are dropped. */
static void write_short_answer(struct call *c, struct body *b, const struct restore_query *q,
			       const struct restore_plan *chosen)
{
	struct offsite_restore_answer answer = describe_plan(c, q, chosen);
	size_t bytes = 0;

	for (uint32_t i = 0; i < answer.notes.count; i++) {
		bytes += strlen(answer.notes.items[i]) + sizeof("\"\",");
		if (bytes < NOTES_BYTES_MAX)
			continue;
		answer.notes = strings_with(c->turn->arena,
					    &(struct strings){ answer.notes.items, i }, "and more");
		answer.is_shortened = 1;
		break;
	}
	body_begin(b);
	model_encode(&b->w, &offsite_restore_answer_table, MODEL_API, &answer);
}

static void write_preview(struct call *c, struct body *b, const struct restore_query *q,
			  const struct restore_plan *chosen)
{
	struct arena *a = c->turn->arena;
	struct offsite_restore_answer answer = describe_plan(c, q, chosen);
	const struct list services = restore_notes_services(a, c->turn->state, q, chosen);
	const struct strings volumes = restore_notes_volumes(a, c->turn->state, chosen);
	struct strings names = {};

	for (uint32_t i = 0; i < services.count; i++)
		names = strings_with(a, &names,
				     (*LIST_AT(&services, const struct service *, i))->spec.name);
	struct strings shared = volume_alias_rewrite_all(a, c->turn->state, &chosen->shared);
	struct strings risks = volume_alias_rewrite_all(a, c->turn->state, &chosen->risks);

	answer.shared = &shared;
	answer.risks = &risks;
	answer.services = &names;
	answer.volumes = &volumes;
	body_begin(b);
	model_encode(&b->w, &offsite_restore_answer_table, MODEL_API, &answer);
}

enum api_outcome backups_preview(struct call *c)
{
	struct restore_query q;
	struct restore_plan chosen;
	struct body b;

	if (choose_restore(c, &q, &chosen) < 0)
		return API_REPLIED;
	write_preview(c, &b, &q, &chosen);
	return body_send(c, 200, &b);
}

enum api_outcome backups_bring_back(struct call *c)
{
	struct restore_query q;
	struct restore_plan chosen;
	struct body b;

	if (*query_text(c, "nodes"))
		return resume_recovery(c, query_text(c, "nodes"));
	if (choose_restore(c, &q, &chosen) < 0)
		return API_REPLIED;
	const struct strings *questions = chosen.shared.count ? &chosen.shared : &chosen.risks;

	if (questions->count && !http_query_bool(c->query, "yes"))
		return fail(c, 409, "%s; to confirm, add --yes", questions->items[0]);
	name_audit_object(c, chosen.repository->name);
	chosen.repository->restore_at = c->turn->wall_ns;
	txn_put(c->turn->txn, OBJECT_REPOSITORY, chosen.repository);
	write_short_answer(c, &b, &q, &chosen);
	return body_later(c, 202, &b);
}

enum api_outcome backups_get(struct call *c)
{
	struct arena *a = c->turn->arena;
	const struct node *own = state_node(c->turn->state, c->api->config->node_id);
	const char *path = query_text(c, "path");
	struct errmsg msg = { "" };
	struct restic_order order;
	struct restore_query q;

	if (!repository_plan(c->turn->state))
		return refuse_while_off(c);
	if (read_restore_query(c, &q) < 0)
		return API_REPLIED;
	const int err = restore_plan_fetch(a, c->turn->state, &q, &order, &msg);

	if (err < 0)
		return fail_text(c, err == ERR_NOT_FOUND ? 404 : 409, "", &msg);
	if (!own || !assignments_session(c->turn->dispatch, own->meta.id).id)
		return fail(c, 503, "the leader's own node is not ready: see 'swarmbox health'");
	order.inside = path_clean(a, "/", slice_of(arena_printf(a, "%s/%s", order.inside, path)));
	order.inside = order.inside[1] ? order.inside : "";
	order.deadline_ms =
		(uint64_t)(repository_plan(c->turn->state)->settings.deadline_ns / MS_NS);
	name_audit_object(c, order.repository);
	backup_jobs_complete(a, c->turn->state, &order);
	return exec_archive(c, own, &(struct transfer){ TRANSFER_EXPORT, .backup = &order });
}
