/* Serves the cluster port: other managers, agents, and nodes that request a certificate. See
 * private.h, cluster_port.h, manager_links.h, step/step.h. */
#include <stdio.h>
#include <string.h>
#include "applets/daemon/private.h"
#include "applets/manager/authority/authority.h"
#include "applets/manager/legacy.h"
#include "base/mem.h"
#include "io/log.h"

enum {
	BEAT_MS = 5000,		/* as docker's heartbeat */
	/* After a manager has stopped, its agents connect to the others within this time. */
	WINDOW_MS = 1000,
};

static int is_welcome(void *context, uint64_t id, const char *name, uint64_t number)
{
	const struct daemon *d = context;

	return manager_welcomes(d->manager, id, name, number);
}

static void on_peer_up(void *context, uint64_t id, const char *name, uint64_t number)
{
	struct event ev = { .kind = EVENT_PEER_UP,
			    .peer_up = { id, slice_of(name), number } };

	daemon_deliver(context, MANAGER, &ev);
}

static void on_peer_down(void *context, uint64_t id, int is_silent)
{
	struct daemon *d = context;
	int is_early = manager_links_is_refused(&d->peers, id);
	struct event ev = { .kind = EVENT_PEER_DOWN, .peer_down = { id, is_silent, is_early } };

	daemon_deliver(d, MANAGER, &ev);
}

/* Returns 1 if the managers that are not refused are too few to elect a leader. */
static int has_refused_half(const struct daemon *d)
{
	const struct raft_config *c = &manager_raft(d->manager)->config;
	uint32_t voters = 0, refused = 0;

	for (uint32_t i = 0; i < c->count; i++) {
		voters += c->members[i].votes != 0;
		refused += c->members[i].votes &&
			   manager_links_is_refused(&d->peers, c->members[i].id);
	}
	return 2 * refused >= voters;
}

static void refuse_early_manager(struct daemon *d, uint64_t id, enum early_sign sign)
{
	const struct raft_member *member = raft_member(manager_raft(d->manager), id);
	const char *address = member ? strchr(member->about, ' ') : NULL;
	struct errmsg line;

	manager_links_refuse(&d->peers, id);
	errmsg_set(&line, 0, "the manager%s%s runs a swarmbox that is too old to work with this "
		   "one: install this version on all managers, and restart them together",
		   address ? " at" : " that answers", address ? address : "");
	log_printf(LOG_ERROR, "%s", line.text);
	/* The command that started this node would wait in vain. */
	if (sign == EARLY_LEADER || has_refused_half(d))
		daemon_tell(d, line.text);
}

static void on_peer_body(void *context, uint64_t id, struct slice body)
{
	struct event ev = { .kind = EVENT_PEER_MESSAGE, .peer_message = { id, body } };
	enum early_sign sign = legacy_manager_sign(body);

	if (sign == EARLY_NO_SIGN)
		daemon_deliver(context, MANAGER, &ev);
	else
		refuse_early_manager(context, id, sign);
}

/* ---- certificates ---- */

/* Requests for certificates and those of the API share one sequence of numbers, so that a number
 * alone says who gets the answer. */
static uint64_t draw_request(void *context)
{
	struct daemon *d = context;

	return api_server_draw(&d->server);
}

static void ask_manager(struct daemon *d, uint64_t id, const char *name, struct slice body)
{
	char target[TLS_NAME_MAX + 32];
	struct event ev = { .kind = EVENT_REQUEST };

	snprintf(target, sizeof(target), "/swarm/enrol%s%s", *name ? "/" : "", name);
	ev.request = (struct event_request){
		.id = id, .method = SLICE("POST"), .target = slice_of(target),
		.type = SLICE("application/json"), .body = body,
	};
	daemon_deliver(d, MANAGER, &ev);
}

void links_ask(struct daemon *d, struct slice request)
{
	d->renewal.id = draw_request(d);
	ask_manager(d, d->renewal.id, d->config->node.node_id, request);
}

/* Passes a request to the manager. A node with a certificate renews it; any other node joins. */
static void on_enrol(void *context, uint64_t id, const char *name, struct slice body)
{
	ask_manager(context, id, name, body);
}

int links_answer(struct daemon *d, const struct effect_reply *x)
{
	return d->port.enrol_count &&
	       cluster_port_enrolled(&d->port, x->to.id, x->status, x->body);
}

static void on_hello(void *context, struct hello *h)
{
	struct daemon *d = context;

	*h = (struct hello){ 0 };
	if (d->is_manager)
		manager_links_hello(&d->peers, h);
}

static int on_manager(void *context, struct channel *c, const struct hello *h)
{
	struct daemon *d = context;

	return manager_links_take(&d->peers, c, h);
}

/* ---- agents on other nodes ---- */

static int on_agent(void *context, struct channel *c)
{
	struct daemon *d = context;

	return agent_server_take(&d->agents, c);
}

static uint64_t draw_session(void *context)
{
	struct daemon *d = context;

	return ++d->last_session;
}

static void on_agent_up(void *context, uint64_t id, const char *node_id, struct ip address)
{
	char text[IP_TEXT_MAX];
	struct event ev = { .kind = EVENT_SESSION_UP,
			    .session_up = { id, slice_of(node_id),
					    slice_of(ip_format(address, text)) } };

	daemon_deliver(context, MANAGER, &ev);
}

static void on_agent_down(void *context, uint64_t id, int is_silent)
{
	struct event ev = { .kind = EVENT_SESSION_DOWN, .session_down = { id, is_silent } };

	daemon_deliver(context, MANAGER, &ev);
}

static void on_agent_message(void *context, uint64_t id, struct slice body)
{
	struct event ev = { .kind = EVENT_SESSION_MESSAGE, .session_message = { id, body } };

	daemon_deliver(context, MANAGER, &ev);
}

void links_agent_drop(struct daemon *d, const struct effect_session_drop *x)
{
	switch (x->end) {
	case SESSION_RESTART: agent_server_restart(&d->agents, x->to.id); break;
	case SESSION_REMOVED: agent_server_refuse(&d->agents, x->to.id); break;
	case SESSION_CLOSE: agent_server_close(&d->agents, x->to.id); break;
	}
}

/* ---- our own certificate ---- */

static void show_identity(struct daemon *d)
{
	d->channels.identity = &d->trust->identity;
	d->channels.anchors = d->trust->anchors;
	d->channels.anchor_count = d->trust->anchor_count;
}

/* Frees old identities that no handshake can still be using. */
static void free_older(struct identity *t, uint64_t now_ms)
{
	struct identity **at = &t->older;

	while (*at && (*at)->until_ms > now_ms)
		at = &(*at)->older;
	for (struct identity *old = *at; old;) {
		struct identity *next = old->older;

		identity_done(old);
		mem_free(old);
		old = next;
	}
	*at = NULL;
}

int links_trust(struct daemon *d, struct identity *next, struct errmsg *msg)
{
	struct event look = { .kind = EVENT_TIMER };
	int err = identity_save(next, &d->dir, msg);

	if (err < 0) {
		identity_done(next);
		mem_free(next);
		return err;
	}
	d->trust->until_ms = loop_now_ms(&d->loop) + 2 * CHANNEL_SHAKE_MS;
	next->older = d->trust;
	d->trust = next;
	d->tls_info = next->tls_info;
	free_older(next, loop_now_ms(&d->loop));
	show_identity(d);
	daemon_deliver(d, WORKER, &look);	/* it reports the new certificate */
	return 0;
}

/* ---- functions of private.h ---- */

static int listen_for_nodes(struct daemon *d, struct errmsg *msg)
{
	int err = cluster_port_listen(&d->port, slice_of(d->config->node.listen_addr), msg);

	families_open_ports(d);
	return err;
}

int links_start(struct daemon *d, struct errmsg *msg)
{
	d->channels = (struct channel_config){ .strangers = 1, .small = !d->is_manager };
	show_identity(d);
	if (!d->is_manager)
		return 0;	/* see links_offer */
	d->peers_handler =
		(struct manager_links_handler){ d, is_welcome, on_peer_up, on_peer_down,
						on_peer_body };
	d->port_handler = (struct cluster_port_handler){
		.context = d,
		.hello = on_hello,
		.manager = on_manager,
		.agent = on_agent,
		.draw = draw_request,
		.enrol = on_enrol,
		.transfer = jobs_asked,
	};
	manager_links_init(&d->peers, &d->loop, &d->peers_handler, &d->channels,
			   authority_manager_unit, d->config->node.raft_id);
	d->agents_handler = (struct agent_server_handler){ d, draw_session, on_agent_up,
							   on_agent_down, on_agent_message };
	agent_server_init(&d->agents, &d->loop, &d->agents_handler, BEAT_MS, WINDOW_MS);
	cluster_port_init(&d->port, &d->loop, &d->port_handler, &d->channels,
			  authority_manager_unit);
	d->port.awaits_address = !d->config->create;
	int err = listen_for_nodes(d, msg);

	if (err != ERR_IN_USE)
		return err;
	return errmsg_set(msg, err, "%s: address in use: if Docker's own swarm mode is on, see "
			  "'swarmbox import-swarm --help'; else 'ss -tlnp' names the program",
			  d->config->node.listen_addr);
}

void links_offer(struct daemon *d, int sends)
{
	struct errmsg msg;

	if (d->is_manager || sends == (d->port.listener.events != 0))
		return;
	if (!sends) {
		cluster_port_done(&d->port);
		return;
	}
	d->port_handler = (struct cluster_port_handler){ d, on_hello, .transfer = jobs_asked };
	cluster_port_init(&d->port, &d->loop, &d->port_handler, &d->channels, NULL);
	if (listen_for_nodes(d, &msg) < 0)
		log_printf(LOG_ERROR, "cluster port: %s", msg.text);
}

void links_done(struct daemon *d)
{
	families_done(&d->families);
	links_offer(d, 0);
	if (d->is_manager) {
		cluster_port_done(&d->port);
		agent_server_done(&d->agents);
		manager_links_done(&d->peers);
	}
	if (d->trust)
		free_older(&(struct identity){ .older = d->trust }, UINT64_MAX);
	d->trust = NULL;
}

void links_flush(struct daemon *d)
{
	if (d->is_manager) {
		manager_links_flush(&d->peers);
		agent_server_flush(&d->agents);
	} else {
		agent_client_flush(&d->agent);
	}
}

int links_remember(struct daemon *d, const struct manager_address *managers, uint32_t count)
{
	struct daemon_config *c = d->config;
	struct errmsg msg = { { 0 } };
	struct strings others = { 0 };
	int has_left_out = 0;
	struct arena a;

	arena_init(&a);
	others.items = arena_array(&a, count, sizeof(*others.items));
	for (uint32_t i = 0; i < count; i++) {
		struct slice address = families_contact(d, &a, &managers[i]);

		has_left_out |= !address.len;
		if (address.len && !slice_is(address, c->node.advertise_addr))
			others.items[others.count++] = arena_str(&a, address);
	}
	if ((has_left_out && !others.count) || strings_equal(&others, &c->node.contacts)) {
		arena_done(&a);
		return 0;
	}
	c->node.contacts = others;
	arena_done(&d->contacts);
	d->contacts = a;
	if (node_file_save(c->data_dir, &c->node, d->founder, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	return 1;
}

static void set_managers(struct daemon *d, const struct effect_peers *x)
{
	manager_links_set(&d->peers, x->managers, x->count);
	if (x->is_known)	/* otherwise keep the addresses given by the user */
		(void)links_remember(d, x->managers, x->count);
}

static void send_to_manager(struct daemon *d, const struct effect_peer_send *x)
{
	if (legacy_needs_probe(x->body)) {
		struct buf probe;

		buf_init(&probe, HELLO_MAX);
		legacy_probe_build(&probe);
		manager_links_send(&d->peers, x->id, buf_slice(&probe));
		buf_done(&probe);
	}
	manager_links_send(&d->peers, x->id, x->body);
}

void links_effect(struct daemon *d, const struct effect *x)
{
	if (x->kind == EFFECT_PEER_SEND)
		send_to_manager(d, &x->peer_send);
	else if (x->kind == EFFECT_PEER_DROP)
		manager_links_drop(&d->peers, x->peer_drop.id);
	else if (x->kind == EFFECT_PEER_DIAL)
		manager_links_dial(&d->peers, x->peer_dial.address);
	else
		set_managers(d, &x->peers);
}
