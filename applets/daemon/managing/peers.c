/* Connects the manager with its links to the other managers. See managing.h. */
#include "applets/daemon/events/events.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/node/own_node.h"

static int is_welcome(void *context, uint64_t id, const char *name, uint64_t number)
{
	const struct peers *p = context;

	return manager_welcomes(p->managing->manager, id, name, number);
}

static void on_peer_up(void *context, uint64_t id, const char *name, uint64_t number)
{
	struct peers *p = context;
	struct event ev = { .kind = EVENT_PEER_UP, .peer_up = { id, slice_of(name), number } };

	daemon_deliver(p->queue, MANAGER, &ev);
}

static void on_peer_down(void *context, uint64_t id, int is_silent)
{
	struct peers *p = context;
	struct event ev = { .kind = EVENT_PEER_DOWN, .peer_down = { id, is_silent } };

	daemon_deliver(p->queue, MANAGER, &ev);
}

static void on_peer_body(void *context, uint64_t id, struct slice body)
{
	struct peers *p = context;
	struct event ev = { .kind = EVENT_PEER_MESSAGE, .peer_message = { id, body } };

	daemon_deliver(p->queue, MANAGER, &ev);
}

void peers_start(struct peers *p)
{
	p->handler = (struct manager_links_handler){ p, is_welcome, on_peer_up, on_peer_down,
						     on_peer_body };
	manager_links_init(&p->links, p->loop, &p->handler, &p->node->channels,
			   identity_manager_unit, p->config->node.raft_id);
}

void links_effect(struct peers *p, const struct effect *x)
{
	if (x->kind == EFFECT_PEER_SEND)
		manager_links_send(&p->links, x->peer_send.id, x->peer_send.body);
	else if (x->kind == EFFECT_PEER_DROP)
		manager_links_drop(&p->links, x->peer_drop.id);
	else if (x->kind == EFFECT_PEER_DIAL)
		manager_links_dial(&p->links, x->peer_dial.address);
	else
		manager_links_set(&p->links, x->peers.managers, x->peers.count);
}
