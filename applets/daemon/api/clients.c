/* Listens for the API's clients, and passes each request to the part of the node that answers
 * it. Implements the clients part of api.h. */
#include <stdlib.h>
#include <string.h>
#include "applets/daemon/api/api.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/managing/page.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/ports/ports.h"
#include "applets/daemon/processes/processes.h"
#include "applets/worker/worker.h"
#include "http/url.h"

enum { FLUSH_MS = 1000 };	/* for the last replies at the end of the process */

/* Environment variables that pass the API's listeners to the next program. */
static const char *const listener_names[SERVER_LISTENERS] = {
	[SERVER_UNIX] = "SWARMBOX_API_FD", [SERVER_TCP] = "SWARMBOX_API_TCP_FD",
	[SERVER_READING] = "SWARMBOX_API_READING_FD",
};

static int may_change_stack(const struct http_head *head)
{
	struct slice rest = head->target, path = slice_cut(&rest, '?');

	(void)http_path_version(&path);	/* only removes it */
	return !slice_is(head->method, "GET") &&
	       (slice_has_prefix(path, "/services/") || slice_has_prefix(path, "/secrets/") ||
		slice_has_prefix(path, "/configs/") || slice_has_prefix(path, "/swarm/stacks/") ||
		slice_is(path, "/swarm/batch"));
}

/* Returns the target for the manager, with the client's credentials for a registry as a parameter,
 * so that they reach the leader, too. unresolved: see lookups.h; may be NULL. */
static struct slice target_with_auth(const struct http_head *head, const char *unresolved,
				     struct buf *out)
{
	struct slice auth = http_head_find(head, "X-Registry-Auth");
	const char *next = memchr(head->target.data, '?', head->target.len) ? "&" : "?";

	if (!auth.len && !unresolved)
		return head->target;
	buf_add_slice(out, head->target);
	if (auth.len) {
		buf_printf(out, "%sregistryAuth=", next);
		http_url_encode(out, auth);
		next = "&";
	}
	if (unresolved) {
		buf_printf(out, "%sunresolved=", next);
		http_url_encode(out, slice_of(unresolved));
	}
	return buf_slice(out);
}

static void pass_to_manager(struct api_clients *c, struct event *ev)
{
	struct releases *releases = &c->local->page->releases;
	struct arena a;

	arena_init(&a);
	/* The store has most of the requests, and takes a key as it is sent. */
	if (!slice_has_prefix(ev->request.target, "/v1/kv/") &&
	    authors_mark(c->authors, &a, ev->request.id, &ev->request.target) < 0)
		daemon_refuse(c->server, ev->request.id, 503, "the client's connection is lost");
	else if (releases_wants(releases, &ev->request))
		releases_take(releases, c->server, &ev->request);
	else if (c->queue->began)
		daemon_deliver(c->queue, MANAGER, ev);
	else
		waiting_request(c->waiting, &ev->request);
	arena_done(&a);
}

/* Returns 1 for a request that the engine answers as long as no worker runs. */
static int is_only_for_worker(const struct event_request *r)
{
	return worker_prunes(r->method, r->target) ||
	       (worker_serves(r->method, r->target) && !managing_serves(r->method, r->target));
}

void daemon_request(void *context, struct event *ev)
{
	struct api_clients *c = context;

	if (c->queue->began && worker_serves(ev->request.method, ev->request.target))
		daemon_deliver(c->queue, WORKER, ev);
	else if (c->queue->began || !is_only_for_worker(&ev->request))
		pass_to_manager(c, ev);
	else if (c->node->dir.locked && worker_prunes(ev->request.method, ev->request.target))
		daemon_refuse(c->server, ev->request.id, 503,
			      "this node is locked, and cannot know which "
			      "volumes and images services need: run 'swarmbox swarm unlock' "
			      "first");
	else
		api_server_pass(c->server, ev->request.id);
}

static void clients_request(void *context, uint64_t id, const struct http_head *head,
			    struct slice body)
{
	struct api_clients *c = context;
	struct event ev = { .kind = EVENT_REQUEST };
	const char *unresolved = NULL;
	struct buf target, marked;

	if (local_request(c->local, id, head, body) || engine_calls_ask(c->calls, id, head, body))
		return;
	if (may_change_stack(head))
		unresolved = lookups_take(&c->calls->lookups, body, loop_now_ms(c->loop));
	buf_init(&target, 4 * HTTP_SERVE_LONG_HEAD_MAX);
	ev.request = (struct event_request){
		.id = id, .method = head->method, .body = body,
		.target = target_with_auth(head, unresolved, &target),
		.type = http_head_find(head, "Content-Type"),
	};
	buf_init(&marked, 5 * HTTP_SERVE_LONG_HEAD_MAX);
	if (c->queue->began && !worker_serves(head->method, head->target))
		ev.request.target = asker_mark(&c->ports->api, api_server_client(c->server, id),
					       ev.request.target, &marked);
	if (unresolved || !engine_calls_look_up(c->calls, head, &ev.request))
		daemon_request(c, &ev);
	buf_done(&marked);
	buf_done(&target);
}

static int clients_hold(void *context, uint64_t id, const struct http_head *head)
{
	struct api_clients *c = context;

	return c->queue->began && engine_calls_hold(c->calls, id, head);
}

static struct asker clients_identify(void *context, int fd)
{
	const struct api_clients *c = context;

	return asker_identify(&c->ports->api, fd);
}

static void clients_gone(void *context, uint64_t id)
{
	struct api_clients *c = context;

	releases_gone(&c->local->page->releases, id);
	engine_calls_gone(c->calls, id);
	event_merge_close(c->events, id);
	event_queue_gone(c->queue, id);
}

static void clients_sent(void *context, uint64_t id)
{
	struct api_clients *c = context;

	event_queue_sent(c->queue, id);
}

/* Adopts the previous program's listener. Returns 1 if there is one. */
static int adopt_listener(struct api_clients *c, int which)
{
	int fd = daemon_inherit(listener_names[which]);

	return fd >= 0 && api_server_adopt(c->server, which, fd, NULL) == 0;
}

int daemon_listen(struct api_clients *c, struct errmsg *msg)
{
	int err = 0;

	*c->server_handler = (struct api_server_handler){ c, local_serves, clients_request,
							  clients_sent, clients_gone,
							  clients_hold, clients_identify };
	api_server_init(c->server, c->loop, c->server_handler, clients_headers(0),
			c->config->engine_path);
	engine_calls_begin(c->calls);
	c->calls->proxy.port = &c->ports->api;
	event_merge_begin(c->events);
	if (!adopt_listener(c, SERVER_UNIX))
		err = helpers_listen(c->helpers, msg);
	if (err == 0 && !adopt_listener(c, SERVER_READING))
		helpers_listen_reading(c->helpers);
	if (err == 0)
		engine_choice_begin(c->choice);
	if (err == 0 && c->config->tls_files[TLS_FILE_CA])
		return api_tls_start(c, msg);
	if (err == 0 && c->config->api_tcp[0] && !adopt_listener(c, SERVER_TCP))
		err = api_server_listen_tcp(c->server, address_ip(c->config->api_tcp),
					    address_port(c->config->api_tcp), msg);
	return err;
}

void clients_end(struct api_clients *c)
{
	api_server_flush(c->server, FLUSH_MS);
	for (int i = 0; c->process->restart && i < SERVER_LISTENERS; i++)
		c->listeners[i] = api_server_release(c->server, i);
	api_server_done(c->server);
	api_tls_stop(c);
	engine_calls_end(c->calls);
	event_merge_end(c->events);
	loop_timer_clear(c->loop, &c->choice->timer);
}

void clients_bequeath(const struct api_clients *c)
{
	for (int i = 0; i < SERVER_LISTENERS; i++) {
		if (c->listeners[i] >= 0)
			daemon_bequeath(listener_names[i], c->listeners[i]);
	}
}

int clients_has_inherited(void)
{
	return getenv(listener_names[SERVER_UNIX]) != NULL;
}
