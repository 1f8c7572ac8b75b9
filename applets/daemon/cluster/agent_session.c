/*
 * Connects this node's worker with managers, and handles what the managers say about the node
 * itself. See private.h, applets/daemon/cluster/agent_client.h, model/session.h.
 *
 * Between this node's own manager and worker there is always a session, through which the node
 * leaves the swarm. The session with the swarm's leader uses it too on a manager; on a worker it
 * uses the cluster port of another node.
 */
#include <stdio.h>
#include <string.h>
#include "applets/manager/authority/authority.h"
#include "applets/daemon/private.h"
#include "applets/daemon/host/address.h"
#include "base/mem.h"
#include "io/log.h"
#include "model/node.h"

/* ---- the worker's session -------------------------------------------------------------- */

static void worker_down(struct daemon *d)
{
	struct event down = { .kind = EVENT_SESSION_DOWN, .session_down.id = d->session };

	if (!d->session)
		return;
	d->session = 0;
	daemon_deliver(d, WORKER, &down);
}

static void worker_up(struct daemon *d)
{
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { .node_id = slice_of(d->config->node.node_id) } };

	worker_down(d);
	up.session_up.id = d->session = ++d->last_session;
	daemon_deliver(d, WORKER, &up);
}

static void worker_hears(struct daemon *d, struct slice body)
{
	struct event ev = { .kind = EVENT_SESSION_MESSAGE,
			    .session_message = { d->session, body } };

	daemon_deliver(d, WORKER, &ev);
}

static void manager_hears(struct daemon *d, struct slice body)
{
	struct event ev = { .kind = EVENT_SESSION_MESSAGE, .session_message = { d->own, body } };

	daemon_deliver(d, MANAGER, &ev);
}

/* ---- with a manager on another node ------------------------------------------------------ */

static void on_session_up(void *context)
{
	worker_up(context);
}

static void on_session_down(void *context)
{
	worker_down(context);
}

static void on_session_body(void *context, struct slice body)
{
	struct daemon *d = context;

	d->welcome = 1;
	worker_hears(d, body);
}

static void on_removed(void *context)
{
	daemon_removed(context);
}

/* A worker has the address from which it connects, so it must not connect from another one. */
static int lacks_named_address(void *context)
{
	const struct daemon *d = context;

	return address_is_missing(address_awaited(&d->config->node, (char[IP_TEXT_MAX]){ 0 }));
}

/* ---- functions of private.h -------------------------------------------------------------- */

void agent_session_begin(struct daemon *d)
{
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { ++d->last_session,
					    slice_of(d->config->node.node_id) } };

	d->own = up.session_up.id;
	daemon_deliver(d, MANAGER, &up);
	if (d->is_manager) {
		worker_up(d);
		return;
	}
	d->agent_handler =
		(struct agent_client_handler){ d, on_session_up, on_session_down, on_session_body,
					       on_removed };
	agent_client_init(&d->agent, &d->loop, &d->agent_handler, &d->channels,
			  authority_manager_unit);
	agent_client_wait_while(&d->agent, lacks_named_address);
	agent_client_managers(&d->agent, &d->config->node.contacts);
}

void agent_session_send_up(struct daemon *d, const struct effect_session_send *x)
{
	if (x->to.id != d->session)
		return;
	if (!d->is_manager)
		agent_client_send(&d->agent, x->body);
	manager_hears(d, x->body);
}

void agent_session_send_down(struct daemon *d, const struct effect_session_send *x)
{
	if (!d->session)
		worker_up(d);	/* without a manager, the node can still leave */
	worker_hears(d, x->body);
}

void agent_session_restart_own(struct daemon *d)
{
	struct event down = { .kind = EVENT_SESSION_DOWN, .session_down.id = d->own };
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { ++d->last_session,
					    slice_of(d->config->node.node_id) } };

	daemon_deliver(d, MANAGER, &down);
	d->own = up.session_up.id;
	worker_down(d);
	daemon_deliver(d, MANAGER, &up);
	worker_up(d);
}

void agent_session_end(struct daemon *d)
{
	if (!d->is_manager && d->agent.loop)
		agent_client_done(&d->agent);
}

/* ---- role, managers and trusted roots ---------------------------------------------------- */

/* Stores the managers' addresses for the next start, and uses them for new connections; the node
 * ids are not stored, as all managers may have been replaced after a long absence. */
void agent_session_take_managers(struct daemon *d, const struct manager_address *managers,
				 uint32_t count)
{
	const char *own = d->config->node.advertise_addr;
	int has_others = 0;

	for (uint32_t i = 0; i < count; i++)
		has_others |= !slice_is(managers[i].address, own);
	if (has_others && links_remember(d, managers, count) && !d->is_manager)
		agent_client_managers(&d->agent, &d->config->node.contacts);
	if (!d->is_manager)
		agent_client_know(&d->agent, managers, count);
}

/* Replaces the roots that this node trusts. */
static void trust_roots(struct daemon *d, struct slice roots)
{
	struct errmsg msg = { { 0 } };
	struct identity *next;
	int err;

	if (roots.len == 0 || slice_equal(d->trust->roots, roots))
		return;
	next = mem_new(sizeof(*next));
	err = identity_with_roots(next, d->trust, roots, &msg);
	if (err == 0)
		err = links_trust(d, next, &msg);
	else
		mem_free(next);
	if (err < 0) {
		log_printf(LOG_ERROR, "cannot store the swarm's new root certificate: %s",
			   msg.text);
		return;
	}
	log_printf(LOG_INFO, "this node trusts the swarm's new root certificate");
}

void agent_session_node(struct daemon *d, const struct effect_node *x)
{
	/* A manager knows the other managers from Raft's configuration. */
	if (!d->is_manager || x->role == ROLE_WORKER)
		families_keep_managers(d, x->managers, x->manager_count);
	agent_session_take_managers(d, x->managers, x->manager_count);
	trust_roots(d, x->trust);
	/* A manager without a leader goes on serving HTTPS; a demoted one must lose the keys. */
	if (x->has_keyring || x->role == ROLE_WORKER)
		network_keyring(d, x);
	if (x->renew || (x->role == ROLE_MANAGER) != d->is_manager)
		renewal_now(d);
}
