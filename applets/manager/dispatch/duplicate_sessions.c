/* Implements duplicate_sessions.h. The probe that tests whether an agent is alive is a request for
 * the log of a task that does not exist. Agents answer that at once, with the request's id. */
#include "applets/manager/dispatch/duplicate_sessions.h"
#include <stdio.h>
#include "applets/manager/dispatch/recipient.h"
#include "base/mem.h"

#define FIRST_PROBE (UINT64_C(1) << 48) /* no user's request for a log gets so high an id */

static void probe_session(struct address to, uint64_t id, bool is_clone, struct effects *fx)
{
	struct session_logs probe = { .id = id, .task_id = "probe" };

	recipient_send(&(struct recipient){ .session = to },
		       &(struct session_order){ .logs = &probe, .is_clone = is_clone }, fx);
}

int duplicate_sessions_add(struct duplicate_sessions *r, const struct duplicate_session *duplicate,
			   struct effects *fx)
{
	if (r->all.count == DUPLICATES_MAX)
		return ERR_LIMIT;
	struct duplicate_session *added = mem_new(sizeof(*added));

	*added = *duplicate;
	added->probe = FIRST_PROBE + r->probes++;
	map_set(&r->all, address_key(&added->at), added);
	if (added->probed.id)
		probe_session(added->probed, added->probe, false, fx);
	return 0;
}

struct duplicate_session *duplicate_sessions_find(const struct duplicate_sessions *r,
						  struct address at)
{
	return map_get(&r->all, address_key(&at));
}

void duplicate_sessions_forget(struct duplicate_sessions *r, struct address at)
{
	mem_free(map_remove(&r->all, address_key(&at)));
	for (struct map_entry *e = map_first(&r->all); e; e = map_next(e)) {
		struct duplicate_session *duplicate = e->value;

		if (address_equal(&duplicate->probed, &at))
			duplicate->until_ms = 1;
	}
}

static void hear_duplicate(struct duplicate_session *duplicate, const struct session_report *report,
			   struct effects *fx)
{
	struct slice name =
		slice_of(report->description ? report->description->hostname : report->clone_name);
	char address[IP_TEXT_MAX];

	name = slice_cut(&name, '\n');
	if (name.len) /* the name may be truncated */
		(void)snprintf(duplicate->hostname, sizeof(duplicate->hostname), "%.*s",
			       SLICE_ARGS(name));
	if (duplicate->stage == DUPLICATE_CLONE ||
	    !(report->clone_name || (duplicate->stage == DUPLICATE_REFUSED && report->log)))
		return;
	duplicate->stage = DUPLICATE_CLONE;
	effects_log(fx, LOG_WARNING, "node %s has a clone at %s: refusing it", duplicate->node_id,
		    ip_format(duplicate->address, address));
}

void duplicate_sessions_report(struct duplicate_sessions *r, struct address from,
			       const struct session_report *report, struct effects *fx)
{
	struct duplicate_session *duplicate = duplicate_sessions_find(r, from);

	if (duplicate)
		hear_duplicate(duplicate, report, fx);
	if (duplicate || !report->log)
		return;
	for (struct map_entry *e = map_first(&r->all); e; e = map_next(e)) {
		duplicate = e->value;
		if (duplicate->stage != DUPLICATE_WAITING || duplicate->probe != report->log->id ||
		    !address_equal(&duplicate->probed, &from))
			continue;
		duplicate->stage = DUPLICATE_REFUSED;
		probe_session(duplicate->at, duplicate->probe, true, fx);
	}
}

const struct duplicate_session *duplicate_sessions_next(const struct duplicate_sessions *r)
{
	const struct duplicate_session *next = NULL;

	for (struct map_entry *e = map_first(&r->all); e; e = map_next(e)) {
		const struct duplicate_session *duplicate = e->value;

		if (duplicate->stage == DUPLICATE_WAITING &&
		    (!next || duplicate->until_ms < next->until_ms))
			next = duplicate;
	}
	return next;
}
