/* Connects the manager with its links to the other managers. See managing.h. */
#include <string.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/node/own_node.h"
#include "applets/manager/legacy.h"
#include "io/log.h"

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
	int is_early = manager_links_is_refused(&p->links, id);
	struct event ev = { .kind = EVENT_PEER_DOWN, .peer_down = { id, is_silent, is_early } };

	daemon_deliver(p->queue, MANAGER, &ev);
}

/* Returns 1 if the managers that are not refused are too few to elect a leader. */
static int has_refused_half(const struct peers *p)
{
	const struct raft_config *c = &manager_raft(p->managing->manager)->config;
	uint32_t voters = 0, refused = 0;

	for (uint32_t i = 0; i < c->count; i++) {
		voters += c->members[i].votes != 0;
		refused += c->members[i].votes &&
			   manager_links_is_refused(&p->links, c->members[i].id);
	}
	return 2 * refused >= voters;
}

static void refuse_early_manager(struct peers *p, uint64_t id, enum early_sign sign)
{
	const struct raft_member *member = raft_member(manager_raft(p->managing->manager), id);
	const char *address = member ? strchr(member->about, ' ') : NULL;
	struct errmsg line;

	manager_links_refuse(&p->links, id);
	errmsg_set(&line, 0,
		   "the manager%s%s runs a swarmbox that is too old to work with this "
		   "one: install this version on all managers, and restart them together",
		   address ? " at" : " that answers", address ? address : "");
	log_printf(LOG_ERROR, "%s", line.text);
	/* The command that started this node would wait in vain. */
	if (sign == EARLY_LEADER || has_refused_half(p))
		daemon_tell(p->process, line.text);
}

static void on_peer_body(void *context, uint64_t id, struct slice body)
{
	struct peers *p = context;
	struct event ev = { .kind = EVENT_PEER_MESSAGE, .peer_message = { id, body } };
	enum early_sign sign = legacy_manager_sign(body);

	if (sign == EARLY_NO_SIGN)
		daemon_deliver(p->queue, MANAGER, &ev);
	else
		refuse_early_manager(context, id, sign);
}

void peers_start(struct peers *p)
{
	p->handler = (struct manager_links_handler){ p, is_welcome, on_peer_up, on_peer_down,
						     on_peer_body };
	manager_links_init(&p->links, p->loop, &p->handler, &p->node->channels,
			   identity_manager_unit, p->config->node.raft_id);
}

static void send_to_manager(struct peers *p, const struct effect_peer_send *x)
{
	if (legacy_needs_probe(x->body)) {
		struct buf probe;

		buf_init(&probe, HELLO_MAX);
		legacy_probe_build(&probe);
		manager_links_send(&p->links, x->id, buf_slice(&probe));
		buf_done(&probe);
	}
	manager_links_send(&p->links, x->id, x->body);
}

void links_effect(struct peers *p, const struct effect *x)
{
	if (x->kind == EFFECT_PEER_SEND)
		send_to_manager(p, &x->peer_send);
	else if (x->kind == EFFECT_PEER_DROP)
		manager_links_drop(&p->links, x->peer_drop.id);
	else if (x->kind == EFFECT_PEER_DIAL)
		manager_links_dial(&p->links, x->peer_dial.address);
	else
		manager_links_set(&p->links, x->peers.managers, x->peers.count);
}
