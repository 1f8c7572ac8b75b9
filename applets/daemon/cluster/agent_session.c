/*
 * Connects this node's worker with managers, and handles what the managers say about the node
 * itself. See cluster.h, applets/daemon/cluster/agent_client.h, model/session.h.
 *
 * Between this node's own manager and worker there is always a session, through which the node
 * leaves the swarm. The session with the swarm's leader uses it too on a manager; on a worker it
 * uses the cluster port of another node.
 */
#include <stdio.h>
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/network/network.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/host/address.h"
#include "base/mem.h"
#include "io/log.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/window.h"

enum { LOST_MS = 3000 };	/* longer than an election, or the change to another manager */

/* ---- the worker's session -------------------------------------------------------------- */

static void worker_down(struct own_session *s)
{
	struct event down = { .kind = EVENT_SESSION_DOWN, .session_down.id = s->session };

	if (!s->session)
		return;
	s->session = 0;
	s->heartbeat_ms = 0;
	daemon_deliver(s->queue, WORKER, &down);
}

static void worker_up(struct own_session *s)
{
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { .node_id = slice_of(s->config->node.node_id) } };

	worker_down(s);
	up.session_up.id = s->session = ++s->links->last_session;
	daemon_deliver(s->queue, WORKER, &up);
}

static void worker_hears(struct own_session *s, struct slice body)
{
	struct event ev = { .kind = EVENT_SESSION_MESSAGE,
			    .session_message = { s->session, body } };

	daemon_deliver(s->queue, WORKER, &ev);
}

static void manager_hears(struct own_session *s, struct slice body)
{
	struct event ev = { .kind = EVENT_SESSION_MESSAGE, .session_message = { s->own, body } };

	daemon_deliver(s->queue, MANAGER, &ev);
}

/* ---- with a manager on another node ------------------------------------------------------ */

static void on_session_up(void *context)
{
	struct own_session *s = context;

	if (!s->agent.is_waiting)
		worker_up(s);
}

static void on_lost_time(struct loop_timer *t)
{
	struct own_session *s = t->context;

	if (s->config->node.follows_manager && !s->config->node.error)
		links_await_call(s->links, &s->agent);
}

/* A connection alone does not end this state: its manager may never have a leader again. */
static void note_leader_lost(struct own_session *s)
{
	if (s->config->node.lost_ms)
		return;
	s->config->node.lost_ms = loop_now_ms(s->loop);
	loop_timer_set(s->loop, &s->lost_timer, loop_now_ms(s->loop) + LOST_MS);
}

static void on_session_down(void *context)
{
	struct own_session *s = context;

	note_leader_lost(s);
	if (!s->agent.is_waiting)
		worker_down(s);
}

static void on_session_body(void *context, struct slice body)
{
	struct own_session *s = context;

	if (s->agent.is_waiting)
		worker_up(s);	/* to hear that it is a clone */
	s->config->node.had_leader = 1;
	if (s->config->node.lost_ms) {
		s->config->node.lost_ms = 0;
		loop_timer_clear(s->loop, &s->lost_timer);
		links_await_call(s->links, NULL);
	}
	worker_hears(s, body);
}

static void on_removed(void *context)
{
	struct own_session *s = context;

	daemon_removed(s->process);
}

/* A worker has the address from which it connects, so it must not be served at another one. */
static int lacks_named_address(void *context)
{
	const struct own_session *s = context;

	return address_is_missing(address_awaited(&s->config->node, (char[IP_TEXT_MAX]){ 0 }));
}

static void tell_clone(struct own_session *s)
{
	s->config->node.error = "this host is a clone: another host runs the same node, so this "
		"one runs no task. To make it a new node, run 'swarmbox leave', "
		"then 'swarmbox join'. If the original host is lost, run only "
		"'swarmbox join'";
	log_printf(LOG_ERROR, "%s", s->config->node.error);
	daemon_tell(s->process, s->config->node.error);
}

/* ---- functions of cluster.h -------------------------------------------------------------- */

void agent_session_begin(struct own_session *s)
{
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { ++s->links->last_session,
					    slice_of(s->config->node.node_id) } };

	s->own = up.session_up.id;
	daemon_deliver(s->queue, MANAGER, &up);
	if (s->node->is_manager) {
		worker_up(s);
		return;
	}
	s->agent_handler =
		(struct agent_client_handler){ s, on_session_up, on_session_down, on_session_body,
					       on_removed };
	agent_client_init(&s->agent, s->loop, &s->agent_handler, &s->node->channels,
			  identity_manager_unit);
	s->config->node.lost_why = s->agent.why.text;
	s->lost_timer = (struct loop_timer){ .call = on_lost_time, .context = s };
	note_leader_lost(s);
	if (s->config->node.is_clone)
		tell_clone(s);
	else
		agent_client_wait_while(&s->agent, lacks_named_address);
	agent_client_managers(&s->agent, &s->config->node.contacts);
}

static void agent_session_send_up(struct own_session *s, const struct effect_session_send *x)
{
	if (x->to.id != s->session)
		return;
	if (!s->node->is_manager)
		agent_client_send(&s->agent, x->body);
	if (s->node->is_manager || !window_is_piece(x->body))	/* local_node.h needs no piece */
		manager_hears(s, x->body);
}

static void agent_session_send_down(struct own_session *s, const struct effect_session_send *x)
{
	if (!s->session)
		worker_up(s);	/* without a manager, the node can still leave */
	worker_hears(s, x->body);
}

static void agent_session_restart_own(struct own_session *s)
{
	struct event down = { .kind = EVENT_SESSION_DOWN, .session_down.id = s->own };
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { ++s->links->last_session,
					    slice_of(s->config->node.node_id) } };

	daemon_deliver(s->queue, MANAGER, &down);
	s->own = up.session_up.id;
	worker_down(s);
	daemon_deliver(s->queue, MANAGER, &up);
	worker_up(s);
}

void agent_session_end(struct own_session *s)
{
	loop_timer_clear(s->loop, &s->lost_timer);
	if (!s->node->is_manager && s->agent.loop)
		agent_client_done(&s->agent);
}

/* ---- role, managers and trusted roots ---------------------------------------------------- */

/* Stores the managers' addresses for the next start, and uses them for new connections; the node
 * ids are not stored, as all managers may have been replaced after a long absence. */
static void agent_session_take_managers(struct own_session *s,
					const struct manager_address *managers, uint32_t count)
{
	const char *own = s->config->node.advertise_addr;
	int has_others = 0;

	for (uint32_t i = 0; i < count; i++)
		has_others |= !slice_is(managers[i].address, own);
	if (has_others && links_remember(s->contacts, managers, count) && !s->node->is_manager)
		agent_client_managers(&s->agent, &s->config->node.contacts);
	if (!s->node->is_manager)
		agent_client_know(&s->agent, managers, count);
}

void agent_session_follow_netmap(struct own_session *s)
{
	if (s->contacts->manager_count)
		agent_session_take_managers(s, s->contacts->managers, s->contacts->manager_count);
}

/* Replaces the roots that this node trusts. */
static void trust_roots(struct own_session *s, struct slice roots)
{
	struct errmsg msg = { { 0 } };
	struct identity *next;
	int err;

	if (roots.len == 0 || slice_equal(s->node->trust->roots, roots))
		return;
	next = mem_new(sizeof(*next));
	err = identity_with_roots(next, s->node->trust, roots, &msg);
	if (err == 0)
		err = links_trust(s->node, next, &msg);
	else
		mem_free(next);
	if (err < 0) {
		log_printf(LOG_ERROR, "cannot store the swarm's new root certificate: %s",
			   msg.text);
		return;
	}
	log_printf(LOG_INFO, "this node trusts the swarm's new root certificate");
	network_follow_tunnel_key(s->network);
}

static void follow_heartbeat(struct own_session *s)
{
	const bool is_long = s->heartbeat_ms > HEARTBEAT_USUAL_MS && !s->has_fences;

	agent_client_relax(&s->agent, is_long ? s->heartbeat_ms : 0);
}

void agent_session_fences(struct own_session *s, bool has_fences)
{
	s->has_fences = has_fences;
	follow_heartbeat(s);
}

static void save_node_flag(struct own_session *s, int *flag, int value)
{
	struct errmsg msg = { { 0 } };

	if (*flag == value)
		return;
	*flag = value;
	if (own_node_save(s->node, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
}

void agent_session_node(struct own_session *s, const struct effect_node *x)
{
	if (x->is_clone) {
		save_node_flag(s, &s->config->node.is_clone, 1);
		tell_clone(s);
		daemon_restart(s->process);
		return;
	}
	if (x->has_keyring && x->role == ROLE_WORKER)
		save_node_flag(s, &s->config->node.follows_manager, x->follows_manager);
	if (x->is_stored) {
		network_keyring(s->network, x);
		return;
	}
	/* A manager knows the other managers from Raft's configuration. */
	if (!s->node->is_manager || x->role == ROLE_WORKER)
		contacts_keep_managers(s->contacts, x->managers, x->manager_count);
	agent_session_take_managers(s, x->managers, x->manager_count);
	trust_roots(s, x->trust);
	if (x->heartbeat_ms)
		s->heartbeat_ms = x->heartbeat_ms;
	follow_heartbeat(s);
	/* A manager without a leader goes on serving HTTPS; a demoted one must lose the keys. */
	if (x->has_keyring || x->role == ROLE_WORKER)
		network_keyring(s->network, x);
	if (x->renew || (x->role == ROLE_MANAGER) != s->node->is_manager)
		renewal_now(s->renewal);
}

void agent_session_send(struct own_session *s, enum who from, const struct effect_session_send *x)
{
	if (from == WORKER)
		agent_session_send_up(s, x);
	else if (x->to.id == s->own)
		agent_session_send_down(s, x);
	else
		agent_server_send(&s->links->agents, x->to.id, x->body);
}

void agent_session_drop(struct own_session *s, const struct effect_session_drop *x)
{
	if (x->to.id == s->own)
		agent_session_restart_own(s);
	else
		links_agent_drop(s->links, x);
}

void links_flush(struct own_session *s)
{
	if (s->node->is_manager) {
		manager_links_flush(&s->peers->links);
		agent_server_flush(&s->links->agents);
	} else {
		agent_client_flush(&s->agent);
	}
}
