/* Implements backups.h. */
#include "applets/manager/api/backups.h"
#include <string.h>
#include "applets/manager/authority/authority.h"
#include "applets/manager/offsite/cover.h"
#include "applets/manager/offsite/offsite.h"
#include "applets/manager/offsite/ownership.h"
#include "applets/manager/offsite/retention.h"
#include "model/kept.h"

enum { SETTINGS_MAX = 2 * RESTIC_CREDENTIALS_MAX, DEADLINE_DAYS_MAX = 30 };
enum { NOTES_MAX = 20 }; /* so many fit into ENTRY_BODY_MAX */

static enum api_outcome refuse_while_off(struct call *c)
{
	return fail(c, 409,
		    "backups are off: turn them on with 'swarmbox offsite enable DESTINATION'");
}

static enum api_outcome store_repository(struct call *c, const struct repository *r)
{
	txn_put(c->turn->txn, OBJECT_REPOSITORY, r);
	return reply_later(c, 202, NULL);
}

/* Changes `state`, and stores the other repositories. */
static void cancel_backup_jobs(struct call *c, struct repository *state, int with_restores)
{
	struct offsite_plan *plan = state->plan;
	const struct offsite_part cut = { RESTIC_STATE, OFFSITE_SWARM, plan->run_at,
					  .err = "the run was cancelled" };

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_REPOSITORY); e;
	     e = map_next(e)) {
		struct repository r = *(const struct repository *)state_entry(e);
		int ends_restore = with_restores && r.wishes.count;

		if (r.plan || !(ends_restore || (r.job && r.job->order.verb != RESTIC_FETCH)))
			continue;
		r.job = NULL;
		if (ends_restore) {
			r.wishes.count = 0;
			r.restore_err = "a restore was cancelled";
			r.restore_at = c->turn->wall_ns;
		}
		txn_put(c->turn->txn, OBJECT_REPOSITORY, &r);
	}
	state->job = NULL;
	if (plan->ended_at && !plan->is_wanted)
		return;
	plan->ended_at = c->turn->wall_ns;
	if (plan->trial) /* no failure: the run begins again with the new settings */
		return;
	state->parts.count = 0;
	*(struct offsite_part *)records_add(c->turn->arena, &state->parts, sizeof(cut)) = cut;
	plan->is_retry = 1; /* so that none follows */
}

/* Credentials never go to another destination unasked. */
static void inherit_offsite_settings(struct offsite_settings *set,
				     const struct offsite_settings *old)
{
	set->destination = set->destination ? set->destination : old->destination;
	if (!set->secret && !set->credentials &&
	    slice_equal(slice_of(set->destination), slice_of(old->destination)))
		set->secret = old->secret;
	set->image = !set->image ? old->image : *set->image ? set->image : NULL;
	set->schedule = set->schedule ? set->schedule : old->schedule;
	set->zone = set->zone ? set->zone : old->zone;
	set->keep = set->keep ? set->keep : old->keep;
	set->deadline_ns = set->deadline_ns ? set->deadline_ns : old->deadline_ns;
	set->is_append_only = set->is_append_only ? set->is_append_only : old->is_append_only;
}

static int check_offsite_settings(struct call *c, const struct offsite_settings *set,
				  struct errmsg *msg)
{
	const char *credentials = records_credentials(c->turn->state, set);
	struct restic_credentials read;
	uint64_t counts[RETENTION_RULES];
	struct cron cron;

	if (!set->destination)
		return errmsg_set(msg, ERR_INVALID,
				  "a destination is needed, such as s3:HOST/BUCKET");
	if (set->secret && !credentials)
		return errmsg_set(msg, ERR_INVALID,
				  "secret %.80s not found: see 'swarmbox secret ls'", set->secret);
	if (cron_parse(slice_of(set->schedule), slice_of(set->zone), &cron, msg) < 0)
		return errmsg_prefix(msg, ERR_INVALID, "schedule");
	if (!cron_next(&cron, c->turn->wall_ns))
		return errmsg_set(msg, ERR_INVALID, "schedule: that day never comes");
	if (set->deadline_ns < SECOND_NS ||
	    set->deadline_ns > SECOND_NS * 86400 * DEADLINE_DAYS_MAX)
		return errmsg_set(msg, ERR_INVALID, "deadline: must be from a second to %d days",
				  DEADLINE_DAYS_MAX);
	if (retention_parse(set->keep, counts, msg) < 0)
		return ERR_INVALID;
	return restic_read_credentials(c->turn->arena, set->destination, credentials, &read, msg);
}

enum api_outcome backups_enable(struct call *c)
{
	struct repository *r = records_edit(c->turn->arena, c->turn->state, OFFSITE_STATE);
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
	if (!r->plan) {
		authority_unlock_key(c->api->config, c->turn->rng, key);
		r->plan = &first;
	}
	inherit_offsite_settings(&set, &r->plan->settings);
	if (check_offsite_settings(c, &set, &msg) < 0)
		return fail_text(c, 400, "", &msg);
	if (ownership_judge(r) == OWNERSHIP_DRILL && !set.takes_over &&
	    slice_is(slice_of(r->plan->settings.destination), set.destination))
		return fail(c, 409, "%s", ownership_drill_text);
	r->plan->is_wanted |= !r->plan->ended_at;
	r->plan->trial = &set;
	cancel_backup_jobs(c, r, 0);
	return store_repository(c, r);
}

enum api_outcome backups_run(struct call *c)
{
	struct repository *r = records_edit(c->turn->arena, c->turn->state, OFFSITE_STATE);

	if (ownership_judge(r) == OWNERSHIP_DRILL)
		return fail(c, 409, "backups are off: %s", ownership_drill_text);
	if (!r->plan || !r->plan->is_on)
		return refuse_while_off(c);
	if (r->plan->recovery)
		return fail(c, 409,
			    "the swarm's data has yet to return: see 'swarmbox offsite status'");
	r->plan->is_wanted = 1;
	r->plan->wants_all_read |= http_query_bool(c->query, "all");
	return store_repository(c, r);
}

enum api_outcome backups_cancel(struct call *c)
{
	struct repository *r = records_edit(c->turn->arena, c->turn->state, OFFSITE_STATE);
	int disables = http_query_bool(c->query, "disable");

	if (!r->plan)
		return refuse_while_off(c);
	const char *empty = recovery_awaited_dump(c->turn->arena, c->turn->state);

	if (r->plan->recovery && !disables && empty)
		return fail(c, 409,
			    "%s would run without its dump: wait, choose another with 'swarmbox "
			    "offsite restore --at', or first remove the service or its label "
			    "swarmbox.backup.load",
			    empty);
	r->plan->trial_err = r->plan->trial ? "the attempt was cancelled" : NULL;
	r->plan->trial = NULL;
	cancel_backup_jobs(c, r, !disables);
	r->plan->is_wanted = 0;
	r->plan->is_on &= !disables;
	r->plan->recovery = disables ? r->plan->recovery : NULL;
	return store_repository(c, r);
}

enum api_outcome backups_key(struct call *c)
{
	const struct offsite_plan *plan = records_plan(c->turn->state);
	struct body b;

	if (!plan)
		return refuse_while_off(c);
	body_begin(&b);
	json_printf(&b.w, "{'Key':%s}", plan->key);
	return body_send(c, 200, &b);
}

/* ---- restores ---- */

struct restore {
	struct arena *arena;
	const struct state *state;
	struct list covered;
	int64_t at_ns;
	struct repository *repository; /* a copy, with the wishes */
	int is_new; /* some wish is not stored yet */
	struct strings notes;
	struct errmsg msg;
};

static int is_wished_already(const struct repository *r, const struct restic_part *part,
			     const char *snapshot)
{
	for (uint32_t i = 0; i < r->wishes.count; i++) {
		const struct offsite_wish *w = LIST_AT(&r->wishes, struct offsite_wish, i);

		if (strcmp(w->snapshot, snapshot) == 0 &&
		    model_equal(&restic_part_table, &w->part, part))
			return 1;
	}
	return 0;
}

static int wish_part_back(struct restore *x, struct restic_part part,
			  const struct offsite_snapshot *from)
{
	const struct service *s = state_find_name(x->state, OBJECT_SERVICE, part.name);
	const struct covered *c =
		part.target ? cover_find(&x->covered, part.kind, part.target) : NULL;
	const char *title = cover_title(x->arena, &part, c);
	char time[TIME_TEXT_MAX];

	part.command = part.kind == RESTIC_DUMP && s ? cover_settings(s).backup_load : NULL;
	if (part.kind == RESTIC_DUMP && !part.command)
		return errmsg_set(
			&x->msg, ERR_INVALID,
			"%s needs that service, with a command in its label " BACKUP_LOAD_LABEL,
			title);
	if (c && (c->is_loose || c->omission == OMITS_UNFOLLOWED || c->omission == OMITS_REMOTE))
		return errmsg_set(
			&x->msg, ERR_INVALID,
			"%s would not stop for %s: remove that service first, or use --as",
			c->service->spec.name, title);
	time_format(from->run_at, time);
	x->notes = strings_with(x->arena, &x->notes,
				arena_printf(x->arena, "%s returns as of %.19sZ", title, time));
	if (is_wished_already(x->repository, &part, from->id))
		return 0;
	if (part.target && strcmp(part.target, part.name) != 0 &&
	    state_volume(x->state, part.target))
		return errmsg_set(&x->msg, ERR_EXISTS, "volume %s exists: choose a new name",
				  part.target);
	records_wish(x->arena, x->repository, &part, from);
	x->is_new = 1;
	return 0;
}

static int wish_name_back(struct restore *x, const char *name, const char *as)
{
	struct restic_part part = { RESTIC_VOLUME, name, .target = *as ? as : name };
	const struct repository *in = NULL;
	const struct offsite_snapshot *from = records_search(x->state, &part, x->at_ns, &in);

	if (*as && (!kept_name_is_valid(as) || kept_is_tie(as)))
		return errmsg_set(
			&x->msg, ERR_INVALID,
			"\"%.80s\" is no name for a volume: use letters, digits, '_', '.' and '-'",
			as);
	if (!*as && (!from || cover_find(&x->covered, RESTIC_DUMP, name))) {
		part = (struct restic_part){ RESTIC_DUMP, .name = name };
		from = records_search(x->state, &part, x->at_ns, &in);
	}
	if (!from)
		return 0;
	x->repository = records_edit(x->arena, x->state, in->name);
	return wish_part_back(x, part, from);
}

/* A stack that is deployed gets back only what it uses today. */
static int wish_stack_back(struct restore *x, const char *stack)
{
	struct repository *r =
		records_edit(x->arena, x->state, arena_printf(x->arena, "stack-%s", stack));
	int err = 0, is_deployed = 0;

	x->repository = r;
	for (uint32_t i = 0; i < x->covered.count && err == 0; i++) {
		const struct covered *c = LIST_AT(&x->covered, struct covered, i);
		const struct restic_part part = { c->part.kind, c->part.name,
						  .target = c->part.kind == RESTIC_VOLUME ?
								    c->part.name :
								    NULL };

		if (!c->service || c->omission || part.kind > RESTIC_DUMP ||
		    strcmp(c->repository, r->name) != 0)
			continue;
		const struct offsite_snapshot *from =
			records_newest(r, part.kind, part.name, x->at_ns);

		is_deployed = 1;
		if (from && !c->is_loose)
			err = wish_part_back(x, part, from);
		else
			x->notes =
				strings_with(x->arena, &x->notes,
					     arena_printf(x->arena, "%s stays as it is: %s",
							  cover_title(x->arena, &part, c),
							  from ? "its tasks would not stop for it" :
								 "it has no backup up to then"));
	}
	for (uint32_t i = 0; i < r->snapshots.count && !is_deployed; i++) {
		const struct offsite_snapshot *from =
			LIST_AT(&r->snapshots, struct offsite_snapshot, i);

		for (uint32_t n = 0; n < from->names.count && err == 0; n++) {
			const char *name = from->names.items[n];
			const struct covered *c = cover_find(&x->covered, RESTIC_VOLUME, name);

			if (from == records_newest(r, RESTIC_VOLUME, name, x->at_ns) &&
			    !(c && c->service))
				err = wish_part_back(
					x,
					(struct restic_part){ RESTIC_VOLUME, name, .target = name },
					from);
		}
	}
	return err;
}

/* Failed steps are tried again at once: the operator may have removed their cause. */
static enum api_outcome resume_recovery(struct call *c, const char *text)
{
	struct repository *r = records_edit(c->turn->arena, c->turn->state, OFFSITE_STATE);

	if (!r->plan || !r->plan->recovery)
		return fail(c, 409, "no recovery waits for nodes");
	if (slice_to_u64(slice_of(text), UINT32_MAX, &r->plan->recovery->nodes) < 0)
		return fail(c, 400, "nodes: must be a number");
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_REPOSITORY);
	     e && txn_has_room(c->turn->txn, 2); e = map_next(e)) {
		struct repository other = *(const struct repository *)state_entry(e);

		if (!other.wishes.count || !other.restore_err)
			continue;
		other.restore_err = NULL;
		txn_put(c->turn->txn, OBJECT_REPOSITORY, &other);
	}
	return store_repository(c, r);
}

enum api_outcome backups_bring_back(struct call *c)
{
	const char *at = query_text(c, "at"), *stack = query_text(c, "stack"),
		   *name = query_text(c, "name");
	struct restore x = { c->turn->arena, c->turn->state, .at_ns = INT64_MAX };
	struct body b;

	if (*query_text(c, "nodes"))
		return resume_recovery(c, query_text(c, "nodes"));
	if (*at && time_parse(slice_of(at), &x.at_ns) < 0)
		return fail(c, 400, "at: must be a time such as 2026-01-02T13:23:37Z");
	x.covered = cover_all(x.arena, x.state);
	if ((*stack ? wish_stack_back(&x, stack) : wish_name_back(&x, name, query_text(c, "as"))) <
	    0)
		return fail_text(c, 409, "", &x.msg);
	struct repository *r = x.repository;

	if (!r || !r->wishes.count)
		return fail(c, 404,
			    "no %s named %.255s has a backup%s: see 'swarmbox offsite ls'%s",
			    *stack ? "stack" : "volume, folder or dump", *stack ? stack : name,
			    *at ? " up to then" : "",
			    records_find(x.state, arena_printf(x.arena, "stack-%s", name)) ?
				    ", or add --stack" :
				    "");
	if (x.is_new && records_find(x.state, r->name)->wishes.count &&
	    !records_plan(x.state)->recovery)
		return fail(
			c, 409,
			"another restore from %s goes on: wait, or run 'swarmbox offsite cancel'",
			r->name);
	if (x.is_new && r->job && r->job->order.verb == RESTIC_FETCH)
		r->job = NULL;
	r->restore_at = c->turn->wall_ns;
	txn_put(c->turn->txn, OBJECT_REPOSITORY, r);
	body_begin(&b);
	json_open_object(&b.w);
	json_put_str(&b.w, "Repository", r->name);
	json_write_key(&b.w, "Notes");
	json_write_strings(&b.w, x.notes.items,
			   x.notes.count < NOTES_MAX ? x.notes.count : NOTES_MAX);
	json_close_object(&b.w);
	return body_later(c, 202, &b);
}
