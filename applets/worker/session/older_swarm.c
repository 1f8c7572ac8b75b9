/* Ignores the leader's messages ("orders") if the swarm's protocol level is below LEVEL_OLDEST. See
 * session.h.
 *
 * No leader states its level, so the node infers it from the orders. Below level 5, session_node
 * lacks wants_mounts. From level 5 on, each transfer states the level; without transfers, the
 * orders equal those of LEVEL_OLDEST. Both signs also depend on the level that the leader has
 * stored for this node, which is briefly outdated after an upgrade. */
#include "applets/worker/session/session.h"
#include "applets/lib/model/level.h"

/* within this time, a leader stores our level and finishes most migrations */
enum { PATIENCE_MS = 5000 };

static bool has_older_transfer(const struct session_assign *assign)
{
	for (uint32_t i = 0; i < assign->transfers.count; i++) {
		const struct transfer_message *t =
			LIST_AT(&assign->transfers, struct transfer_message, i);

		/* Skip an order that only keeps a volume's copy. It states the lowest protocol
		 * level that its leader knows, whatever the swarm's level is. */
		if (t->action == TRANSFER_NONE)
			continue;
		if (t->level && t->level < LEVEL_OLDEST)
			return true;
	}
	return false;
}

bool older_swarm_is_seen(const struct worker_session *session)
{
	return session->is_up && (session->older.by_node || session->older.by_transfers);
}

bool older_swarm_refuses(struct worker_session *session, const struct session_order *order)
{
	const struct session_assign *assign = order->assign;
	const bool was_seen = older_swarm_is_seen(session);

	if (order->node)
		session->older.by_node = !order->node->wants_mounts;
	if (assign && (assign->complete || assign->has_transfers))
		session->older.by_transfers = has_older_transfer(assign);
	if (!older_swarm_is_seen(session)) {
		if (was_seen)
			status_resync(session);
		return false;
	}
	if (!was_seen)
		session->older.tell_ms = session->step->now_ms + PATIENCE_MS;
	session->synced = 0;
	return true;
}

void older_swarm_pump(struct worker_session *session)
{
	struct step_context *step = session->step;
	struct older_swarm *older = &session->older;

	if (older->is_told && session->synced) {
		older->is_told = false;
		session->news = 1;
		problems_clear(&step->problems, PROBLEM_OLDER_SWARM, NULL);
	}
	if (older->is_told || !older_swarm_is_seen(session))
		return;
	if (step->now_ms < older->tell_ms) {
		worker_retry_at(step, older->tell_ms);
		return;
	}
	older->is_told = true;
	session->news = 1;
	problems_set(&step->problems, PROBLEM_OLDER_SWARM, NULL, NULL);
	effects_log(step->fx, LOG_ERROR, "this node takes no orders: " OLDER_SWARM_TEXT);
}
