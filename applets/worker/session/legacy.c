/* Refuses the assignments of a leader of release 0.1. See session.h. */
#include "applets/worker/session/session.h"
#include "codec/json.h"

int legacy_order_is_early(struct arena *a, struct slice text)
{
	const struct json *order, *netmap;

	if (json_parse(a, text, &order, NULL) < 0)
		return 0;
	netmap = json_get(json_get(order, "Assign"), "Netmap");
	return netmap && json_type(netmap) == JSON_OBJECT;
}

void legacy_order_refuse(struct worker_session *session)
{
	if (!session->has_early_leader)
		effects_log(session->step->fx, LOG_ERROR, WORKER_EARLY_LEADER);
	session->has_early_leader = session->news = 1;
	session->synced = 0;
}
