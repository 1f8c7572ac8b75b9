/* Passes the requests of the API's clients to the part of the node that answers them, and the
 * answers back. Implements the clients part of private.h. */
#include <stdio.h>
#include <string.h>
#include "model/version.h"
#include "applets/daemon/private.h"
#include "applets/manager/api/api.h"
#include "http/url.h"

/* Returns the target for the manager, with the credentials for a registry as a parameter, so that
 * they reach the leader, too. */
static struct slice target_with_auth(const struct http_head *head, struct buf *out)
{
	struct slice auth = http_head_find(head, "X-Registry-Auth");

	if (!auth.len)
		return head->target;
	buf_add_slice(out, head->target);
	buf_add_str(out, memchr(head->target.data, '?', head->target.len) ? "&" : "?");
	buf_add_str(out, "registryAuth=");
	http_url_encode(out, auth);
	return buf_slice(out);
}

void daemon_request(struct daemon *d, struct event *ev)
{
	if (d->began)
		daemon_deliver(d, worker_serves(ev->request.method, ev->request.target) ?
			       WORKER : MANAGER, ev);
	else if (!worker_prunes(ev->request.method, ev->request.target))
		waiting_request(d, &ev->request);
	else if (d->dir.locked)
		daemon_refuse(d, ev->request.id, 503, "this node is locked, and cannot know which "
			      "volumes services need: run 'swarmbox swarm unlock' first");
	else
		api_server_pass(&d->server, ev->request.id);
}

void clients_request(void *context, uint64_t id, const struct http_head *head, struct slice body)
{
	struct daemon *d = context;
	struct event ev = { .kind = EVENT_REQUEST };
	struct buf target;

	if (local_request(d, id, head, body) || engine_calls_ask(d, id, head, body))
		return;
	buf_init(&target, 4 * HTTP_SERVE_LONG_HEAD_MAX);
	ev.request = (struct event_request){
		.id = id, .method = head->method, .target = target_with_auth(head, &target),
		.body = body,
		.type = http_head_find(head, "Content-Type"),
	};
	daemon_request(d, &ev);
	buf_done(&target);
}

void clients_gone(void *context, uint64_t id)
{
	struct event ev = { .kind = EVENT_REQUEST_GONE, .request_gone = { id } };
	struct daemon *d = context;

	engine_calls_gone(d, id);
	event_merge_close(d, id);
	if (d->began)
		daemon_deliver(d, MANAGER, &ev);
}

void clients_sent(void *context, uint64_t id)
{
	struct event ev = { .kind = EVENT_REQUEST_SENT, .request_sent = { id } };
	struct daemon *d = context;

	if (d->began)
		daemon_deliver(d, MANAGER, &ev);
}

static struct api_server *server_of(struct daemon *d, uint64_t id)
{
	return id > SERVER_PUBLIC_IDS ? &d->page.server : &d->server;
}

void daemon_answer(struct daemon *d, const struct effect_reply *x)
{
	struct http_reply reply = { .status = x->status, .content_type = x->type,
				    .headers = x->headers, .body = x->body, .more = x->more };

	if (x->status == REPLY_BY_ENGINE)
		engine_calls_pass(d, x->to.id);
	else if (x->status == API_START_ALONE)
		waiting_alone(d, x);
	else if (x->status == API_SWARM_EVENTS || x->status == API_ALL_EVENTS)
		event_merge_open(d, x);
	else if (x->to.id == d->renewal.id)
		renewal_answer(d, x->status, x->body);
	else if (!links_answer(d, x))
		api_server_reply(server_of(d, x->to.id), x->to.id, &reply);
}

void clients_piece(struct daemon *d, const struct effect_reply_chunk *x)
{
	if (x->broken)
		api_server_break(server_of(d, x->to.id), x->to.id);
	else if (!event_merge_take(d, x))
		api_server_piece(server_of(d, x->to.id), x->to.id, x->body, x->more);
}

struct slice clients_headers(int engines)
{
	static char headers[256];

	snprintf(headers, sizeof(headers),
		 "Api-Version: 1.%d\r\nDocker-Experimental: false\r\nOstype: linux\r\n"
		 "Server: Docker/swarmbox-%.99s (linux)\r\n", api_version_minor(engines),
		 version_text);
	return slice_of(headers);
}

void clients_versions(struct daemon *d, const struct effect_engine_versions *x)
{
	api_server_engine_versions(&d->server, x->lowest, x->highest);
	(void)clients_headers(x->highest);	/* the server has this slice */
}
