/* Implements duplicate_sessions.h. A probe asks for the log of no task: agents answer that at once,
 * with the request's id. */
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

int duplicate_sessions_add(struct duplicate_sessions *r, const struct duplicate_session *rival,
			   struct effects *fx)
{
	if (r->all.count == DUPLICATES_MAX)
		return ERR_LIMIT;
	struct duplicate_session *added = mem_new(sizeof(*added));

	*added = *rival;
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
		struct duplicate_session *rival = e->value;

		if (address_equal(&rival->probed, &at))
			rival->until_ms = 1;
	}
}

static void hear_rival(struct duplicate_session *rival, const struct session_report *report,
		       struct effects *fx)
{
	struct slice name =
		slice_of(report->description ? report->description->hostname : report->clone_name);
	char address[IP_TEXT_MAX];

	name = slice_cut(&name, '\n');
	if (name.len) /* it may be cut */
		(void)snprintf(rival->hostname, sizeof(rival->hostname), "%.*s", SLICE_ARGS(name));
	if (rival->stage == DUPLICATE_CLONE ||
	    !(report->clone_name || (rival->stage == DUPLICATE_REFUSED && report->log)))
		return;
	rival->stage = DUPLICATE_CLONE;
	effects_log(fx, LOG_WARNING, "node %s has a clone at %s: refusing it", rival->node_id,
		    ip_format(rival->address, address));
}

void duplicate_sessions_report(struct duplicate_sessions *r, struct address from,
			       const struct session_report *report, struct effects *fx)
{
	struct duplicate_session *rival = duplicate_sessions_find(r, from);

	if (rival)
		hear_rival(rival, report, fx);
	if (rival || !report->log)
		return;
	for (struct map_entry *e = map_first(&r->all); e; e = map_next(e)) {
		rival = e->value;
		if (rival->stage != DUPLICATE_WAITING || rival->probe != report->log->id ||
		    !address_equal(&rival->probed, &from))
			continue;
		rival->stage = DUPLICATE_REFUSED;
		probe_session(rival->at, rival->probe, true, fx);
	}
}

const struct duplicate_session *duplicate_sessions_next(const struct duplicate_sessions *r)
{
	const struct duplicate_session *next = NULL;

	for (struct map_entry *e = map_first(&r->all); e; e = map_next(e)) {
		const struct duplicate_session *rival = e->value;

		if (rival->stage == DUPLICATE_WAITING &&
		    (!next || rival->until_ms < next->until_ms))
			next = rival;
	}
	return next;
}
