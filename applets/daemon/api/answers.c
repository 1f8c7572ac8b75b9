/* Passes each of the manager's replies to the client, or the part of the daemon, that waits for it.
 * See api.h. */
#include "applets/daemon/api/api.h"
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/managing/page.h"

static struct api_server *server_of(struct answers *a, uint64_t id)
{
	return id > SERVER_PUBLIC_IDS ? &a->page->server : a->server;
}

void daemon_answer(struct answers *a, const struct effect_reply *x)
{
	struct http_reply reply = { .status = x->status,
				    .content_type = x->type,
				    .headers = x->headers,
				    .body = x->body,
				    .more = x->more };

	if (x->status == REPLY_BY_ENGINE)
		engine_calls_pass(a->calls, x->to.id);
	else if (x->status == API_START_ALONE)
		waiting_alone(a->starter, x);
	else if (x->status == API_REPAIR)
		rejoin_request(a->repair, x);
	else if (x->status == API_SWARM_EVENTS || x->status == API_ALL_EVENTS)
		event_merge_open(a->events, x);
	else if (x->to.id == a->renewal->id)
		renewal_answer(a->renewal, x->status, x->body);
	else if (!links_answer(a->links, x) && !engine_proxy_take_reply(&a->calls->proxy, x) &&
		 !engine_calls_take_reply(a->calls, x))
		api_server_reply(server_of(a, x->to.id), x->to.id, &reply);
}

void clients_piece(struct answers *a, const struct effect_reply_chunk *x)
{
	if (engine_proxy_take_piece(&a->calls->proxy, x))
		return;
	if (x->broken)
		api_server_break(server_of(a, x->to.id), x->to.id);
	else if (!event_merge_take(a->events, x))
		api_server_piece(server_of(a, x->to.id), x->to.id, x->body, x->more);
}
