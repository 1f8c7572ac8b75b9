/* Implements audit_outcomes.h. A request closes only when its outcome is in the log, because a
 * pass's transaction may be refused. An outcome does not refer to its request, so the outcomes of
 * one service are written in the order of its requests. */
#include "applets/manager/api/audit_outcomes.h"
#include <string.h>
#include "applets/manager/api/private.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/lib/model/start_outcome.h"

#define OPEN_NS	      (3600 * SECOND_NS)
#define ACCEPTED_TEXT "accepted"
#define FAILED_PREFIX "failed: "

enum { OUTCOMES_AT_ONCE = 64 }; /* so many entries fill at most 60 KB of a transaction */

static bool is_start_action(const char *action)
{
	return strcmp(action, "service start") == 0 || strcmp(action, "service restart") == 0;
}

bool audit_outcomes_follow(const char *action, const char *detail)
{
	return detail ? strcmp(detail, AUDIT_OUTCOMES_FORCED) == 0 : is_start_action(action);
}

void audit_outcomes_init(struct audit_outcomes *all)
{
	all->seen = 0;
	map_init(&all->open);
}

void audit_outcomes_done(struct audit_outcomes *all)
{
	map_done_with_values(&all->open);
}

/* ---- the open requests ---- */

static bool is_forced_update(const struct audit_entry *e)
{
	return strcmp(e->texts[AUDIT_RESULT], ACCEPTED_TEXT ": " AUDIT_OUTCOMES_FORCED) == 0;
}

static bool opens_request(const struct audit_entry *e)
{
	if (is_forced_update(e))
		return true;
	return is_start_action(e->texts[AUDIT_ACTION]) &&
	       strcmp(e->texts[AUDIT_RESULT], ACCEPTED_TEXT) == 0;
}

static bool is_outcome_entry(const struct audit_entry *e)
{
	const char *result = e->texts[AUDIT_RESULT];

	if (strcmp(result, "done") == 0)
		return is_start_action(e->texts[AUDIT_ACTION]);
	return slice_has_prefix(slice_of(result), FAILED_PREFIX) ||
	       strcmp(result, "done: " AUDIT_OUTCOMES_FORCED) == 0;
}

/* Returns the service that audit entry `number` is about. Returns NULL if that request can no
 * longer get an outcome: its entry or its service is gone, or it is over an hour old. */
static const struct service *find_requested_service(const struct pass *pass, uint64_t number)
{
	if (number < audit_log_first(&pass->state->audit))
		return NULL;
	const struct audit_entry e = audit_log_at(&pass->state->audit, number);
	const struct service *s =
		state_find_name(pass->state, OBJECT_SERVICE, e.texts[AUDIT_OBJECT]);

	if (!s || s->meta.created_at > e.time_ns || pass->wall_ns - e.time_ns > OPEN_NS)
		return NULL;
	return s;
}

/* Returns false if the service has no open request. */
static bool close_oldest_request(struct audit_outcomes *all, struct arena *a, const char *name)
{
	const char *prefix = arena_printf(a, "%s ", name);
	const struct map_entry *e = map_from(&all->open, slice_of(prefix));

	if (!e || !slice_has_prefix(e->key, prefix))
		return false;
	mem_free(map_remove(&all->open, e->key));
	return true;
}

static void read_log_entry(struct audit_outcomes *all, const struct pass *pass, uint64_t number)
{
	const struct audit_entry e = audit_log_at(&pass->state->audit, number);
	const char *name = e.texts[AUDIT_OBJECT];

	if (opens_request(&e) && find_requested_service(pass, number)) {
		uint64_t *stored = mem_new(sizeof(*stored));

		*stored = number;
		map_set(&all->open, slice_of(arena_printf(pass->arena, "%s %020ju", name, number)),
			stored);
	} else if (is_outcome_entry(&e)) {
		(void)close_oldest_request(all, pass->arena, name); /* it may have expired */
	} else if (strcmp(e.texts[AUDIT_ACTION], "service stop") == 0) {
		while (close_oldest_request(all, pass->arena, name))
			continue;
	}
}

static void read_new_entries(struct audit_outcomes *all, const struct pass *pass)
{
	const struct audit_log *log = &pass->state->audit;

	if (all->seen + 1 < audit_log_first(log))
		all->seen = audit_log_first(log) - 1;
	while (all->seen < log->last)
		read_log_entry(all, pass, ++all->seen);
}

/* ---- their outcomes ---- */

/* Shortens a long reason at its beginning, because an engine's error ends with its cause. */
static const char *word_failure(struct arena *a, const char *reason)
{
	const size_t room = AUDIT_TEXT_MAX - strlen(FAILED_PREFIX "...");
	const char *end = reason + strlen(reason);

	if (strlen(reason) <= room)
		return arena_printf(a, FAILED_PREFIX "%s", reason);
	const char *tail = end - room;

	return arena_printf(a, FAILED_PREFIX "...%s", tail + strcspn(tail, " "));
}

/* Returns true if a forced update of a service, which has no update status yet, must still replace
 * tasks. (The status is also missing if there was nothing to replace.) A task that has ended
 * permanently is not active, but the update replaces it, too. */
static bool is_replacement_awaited(const struct conditions *all, int64_t asked_ns)
{
	bool has_new_task = false;

	for (const struct condition *c = all->slots; c < all->slots + all->count; c++) {
		if (task_is_active(c->current) && c->current->meta.created_at < asked_ns)
			return true;
		if (c->is == SLOT_WAITING || c->is == SLOT_STARTING)
			return true;
		has_new_task |= c->newest->meta.created_at >= asked_ns;
	}
	return all->count > 0 && !has_new_task;
}

/* judge_start and judge_forced_update return the result for the audit log ("done" or "failed:
 * ..."), or NULL while the request is still being carried out. */
static const char *judge_start(const struct pass *pass, const struct service *s, int64_t asked_ns)
{
	const struct conditions all = service_slots(pass->arena, pass->state, s);
	const struct start_outcome outcome =
		start_outcome_of(s, &all, (uint64_t)(asked_ns / MS_NS));

	if (outcome.failure)
		return word_failure(pass->arena, outcome.failure);
	return outcome.is_open ? NULL : "done";
}

static const char *judge_forced_update(const struct pass *pass, const struct service *s,
				       int64_t asked_ns)
{
	const struct conditions all = service_slots(pass->arena, pass->state, s);
	const struct update_status *update = s->update_status;
	const int state = update ? update->state : UPDATE_NONE;
	const char *reason = NULL;

	for (const struct condition *c = all.slots; c < all.slots + all.count; c++) {
		if (!c->failed || c->failed->meta.created_at < asked_ns)
			continue;
		reason = condition_reason_of_task(pass->arena, c->failed);
		if (reason && !task_has_begun(c->failed))
			return word_failure(pass->arena, reason);
	}
	if (state == UPDATE_UPDATING)
		return NULL;
	if (state == UPDATE_NONE && is_replacement_awaited(&all, asked_ns))
		return NULL;
	if (state == UPDATE_NONE || state == UPDATE_COMPLETED)
		return "done: " AUDIT_OUTCOMES_FORCED;
	if (!reason)
		reason = update->unprepared ? update->unprepared : update->message;
	return word_failure(pass->arena, reason ? reason : "the update has stopped");
}

static void add_outcome_entry(struct pass *pass, struct audit_entry request, const char *result)
{
	request.time_ns = pass->wall_ns;
	request.texts[AUDIT_RESULT] = result;
	txn_add_audit(pass->txn, &request);
}

static bool has_room_for_outcome(const struct pass *pass)
{
	return pass->txn->audits.count < OUTCOMES_AT_ONCE;
}

void audit_outcomes_run(struct audit_outcomes *all, struct pass *pass)
{
	const struct service *judged = NULL;
	struct map_entry *next;

	read_new_entries(all, pass);
	for (struct map_entry *e = map_first(&all->open); e && has_room_for_outcome(pass);
	     e = next) {
		const uint64_t number = *(const uint64_t *)e->value;
		const struct service *s = find_requested_service(pass, number);

		next = map_next(e);
		if (!s) {
			mem_free(map_remove(&all->open, e->key));
			continue;
		}
		if (s == judged)
			continue;
		judged = s;
		const struct audit_entry request = audit_log_at(&pass->state->audit, number);
		const char *result = is_forced_update(&request) ?
					     judge_forced_update(pass, s, request.time_ns) :
					     judge_start(pass, s, request.time_ns);

		if (result)
			add_outcome_entry(pass, request, result);
	}
}
