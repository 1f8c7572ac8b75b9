/* Serves the cluster port: other managers, agents, and nodes that request a certificate. See
 * cluster.h, cluster_port.h, manager_links.h, step/step.h. */
#include <stdio.h>
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/ports/ports.h"
#include "applets/daemon/working/working.h"
#include "io/log.h"

enum {
	BEAT_MS = 5000,		/* as docker's heartbeat */
	/* After a manager has stopped, its agents connect to the others within this time. */
	WINDOW_MS = 1000,
};

/* ---- certificates ---- */

/* Requests for certificates and those of the API share one sequence of numbers, so that a number
 * alone says who gets the answer. */
static uint64_t draw_request(void *context)
{
	struct links *l = context;

	return api_server_draw(l->server);
}

static void ask_manager(struct links *l, uint64_t id, const char *name, struct slice body)
{
	char target[TLS_NAME_MAX + 32];
	struct event ev = { .kind = EVENT_REQUEST };

	snprintf(target, sizeof(target), "/swarm/enrol%s%s", *name ? "/" : "", name);
	ev.request = (struct event_request){
		.id = id, .method = SLICE("POST"), .target = slice_of(target),
		.type = SLICE("application/json"), .body = body,
	};
	daemon_deliver(l->queue, MANAGER, &ev);
}

void links_ask(struct links *l, uint64_t id, struct slice request)
{
	ask_manager(l, id, l->config->node.node_id, request);
}

/* Passes a request to the manager. A node with a certificate renews it; any other node joins. */
static void on_enrol(void *context, uint64_t id, const char *name, struct slice body)
{
	ask_manager(context, id, name, body);
}

int links_answer(struct links *l, const struct effect_reply *x)
{
	return l->ports->cluster.enrol_count &&
	       cluster_port_enrolled(&l->ports->cluster, x->to.id, x->status, x->body);
}

static void on_hello(void *context, struct hello *h)
{
	struct links *l = context;

	*h = (struct hello){ 0 };
	if (l->node->is_manager)
		manager_links_hello(&l->peers->links, h);
}

static int on_manager(void *context, struct channel *c, const struct hello *h)
{
	struct links *l = context;

	return manager_links_take(&l->peers->links, c, h);
}

/* ---- agents on other nodes ---- */

static int on_agent(void *context, struct channel *c, struct ip address)
{
	struct links *l = context;

	return agent_server_take(&l->agents, c, address);
}

static uint64_t draw_session(void *context)
{
	struct links *l = context;

	return ++l->last_session;
}

static void on_agent_up(void *context, uint64_t id, const char *node_id, struct ip address)
{
	struct links *l = context;
	char text[IP_TEXT_MAX];
	struct event ev = { .kind = EVENT_SESSION_UP,
			    .session_up = { id, slice_of(node_id),
					    slice_of(ip_format(address, text)) } };

	daemon_deliver(l->queue, MANAGER, &ev);
}

static void on_agent_down(void *context, uint64_t id, int is_silent)
{
	struct links *l = context;
	struct event ev = { .kind = EVENT_SESSION_DOWN, .session_down = { id, is_silent } };

	daemon_deliver(l->queue, MANAGER, &ev);
}

static void on_agent_message(void *context, uint64_t id, struct slice body)
{
	struct links *l = context;
	struct event ev = { .kind = EVENT_SESSION_MESSAGE, .session_message = { id, body } };

	daemon_deliver(l->queue, MANAGER, &ev);
}

void links_agent_drop(struct links *l, const struct effect_session_drop *x)
{
	switch (x->end) {
	case SESSION_RESTART: agent_server_restart(&l->agents, x->to.id); break;
	case SESSION_REMOVED: agent_server_refuse(&l->agents, x->to.id); break;
	case SESSION_CLOSE: agent_server_close(&l->agents, x->to.id); break;
	}
}

static void on_transfer_request(void *context, struct channel *c, struct slice request)
{
	struct links *l = context;

	jobs_asked(l->jobs, c, request);
}

/* ---- functions of cluster.h ---- */

static int listen_for_nodes(struct links *l, struct errmsg *msg)
{
	int err =
		cluster_port_listen(&l->ports->cluster, slice_of(l->config->node.listen_addr), msg);

	ports_open_dual_stack(l->ports);
	return err;
}

int links_start(struct links *l, struct errmsg *msg)
{
	own_node_begin_channels(l->node);
	if (!l->node->is_manager)
		return 0;	/* see links_offer */
	l->port_handler = (struct cluster_port_handler){
		.context = l,
		.hello = on_hello,
		.manager = on_manager,
		.agent = on_agent,
		.draw = draw_request,
		.enrol = on_enrol,
		.transfer = on_transfer_request,
	};
	peers_start(l->peers);
	l->agents_handler = (struct agent_server_handler){ l, draw_session, on_agent_up,
							   on_agent_down, on_agent_message };
	agent_server_init(&l->agents, l->loop, &l->agents_handler, BEAT_MS, WINDOW_MS);
	cluster_port_init(&l->ports->cluster, l->loop, &l->port_handler, &l->node->channels,
			  identity_manager_unit);
	l->ports->cluster.awaits_address = !l->config->create;
	int err = listen_for_nodes(l, msg);

	if (err != ERR_IN_USE)
		return err;
	return errmsg_set(msg, err, "%s: address in use: if Docker's own swarm mode is on, see "
			  "'swarmbox import-swarm --help'; otherwise find the program "
			  "with 'ss -tlnp'",
			  l->config->node.listen_addr);
}

static void on_leaders_call(void *context, const char *node_id, struct slice address)
{
	struct links *l = context;

	if (l->seeker)
		agent_client_follow(l->seeker, node_id, address);
}

static void follow_workers_port(struct links *l)
{
	const bool listens = l->sends || l->seeker;
	struct errmsg msg;

	if (l->node->is_manager || listens == (l->ports->cluster.listener.events != 0))
		return;
	if (!listens) {
		cluster_port_done(&l->ports->cluster);
		return;
	}
	l->port_handler = (struct cluster_port_handler){
		l, on_hello, .transfer = on_transfer_request, .call = on_leaders_call };
	cluster_port_init(&l->ports->cluster, l->loop, &l->port_handler, &l->node->channels,
			  identity_manager_unit);
	if (listen_for_nodes(l, &msg) < 0)
		log_printf(LOG_ERROR, "cluster port: %s", msg.text);
}

void links_offer(struct links *l, int sends)
{
	l->sends = sends;
	follow_workers_port(l);
}

void links_await_call(struct links *l, struct agent_client *seeker)
{
	l->seeker = seeker;
	follow_workers_port(l);
}

void links_done(struct links *l)
{
	l->seeker = NULL;
	links_offer(l, 0);
	if (l->node->is_manager) {
		cluster_port_done(&l->ports->cluster);
		agent_server_done(&l->agents);
		manager_links_done(&l->peers->links);
	}
}
