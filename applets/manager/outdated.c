/*
 * Ends the leadership of an outdated manager. Implements the outdated part of private.h.
 *
 * Raft detects most outdated logs (raft/raft.h), but not a copy of the first manager's data folder
 * from before others joined. That manager knows no other member, so it leads a swarm of its own,
 * and takes the others for strangers. Therefore each manager tells each member of its
 * configuration, first on each connection, since which entry several managers vote.
 *
 * That proves it, because the only voter has every configuration on its disk that adds a member: if
 * it lacks one, its disk is older. A removed manager may say the same, but names an entry before
 * its removal. Entries are compared like logs, by term and then by index. RAFT_FORCE raises the
 * term, so a manager that continues alone is not outdated for the others.
 *
 * The receiver removes its log, and a removed manager may be in hostile hands. So the sender's
 * certificate must be newer than the receiver's configuration: the swarm issues none after it has
 * removed a manager, but each manager that joined since the copy has one.
 *
 * If the swarm has removed the copy's node since, no manager connects to it. But the nodes of its
 * old state seem to be down, and some may be managers of the swarm now. So it asks them, with the
 * same proof. Not detected: a copy that knows no other node.
 */
#include <stdio.h>
#include <string.h>
#include "applets/manager/private.h"
#include "base/bytes.h"
#include "base/mem.h"

enum {
	TERM_LEN = 8,
	SILENT_MS = 10000,	/* between two questions to silent nodes */
};

static int has_several_voters(const struct raft_config *c)
{
	int voters = 0;

	for (uint32_t i = 0; i < c->count; i++)
		voters += c->members[i].votes != 0;
	return voters > 1;
}

void outdated_tell(struct step *s, uint64_t peer)
{
	const struct raft *r = &s->m->raft;
	struct peer_message message = { .kind = PEER_MEMBERS };
	uint64_t term;
	struct buf body;

	if (!raft_member(r, peer) || !has_several_voters(&r->config))
		return;
	message.id = raft_config_since(r, &term);
	buf_init(&body, TERM_LEN + sizeof(r->config));
	buf_add_uint(&body, TERM_LEN, term);
	raft_config_build(&body, &r->config);
	message.body = buf_slice(&body);
	step_send(s, peer, &message);
	buf_done(&body);
}

int outdated_listens(const struct manager *m, const char *node_id)
{
	uint32_t awaited = 0;

	for (uint32_t i = 0; i < m->members.up_count; i++)
		awaited += m->members.up[i].awaited ? 1 : 0;
	return awaited < RAFT_MEMBERS_MAX && step_is_alone(m) &&
	       !state_node(&m->state, node_id);
}

void outdated_heard(struct step *s, enum peer_kind kind)
{
	struct membership *v = &s->m->members;

	for (uint32_t i = 0; i < v->up_count; i++) {
		if (v->up[i].id != s->ev->peer_message.id || !v->up[i].awaited)
			continue;
		v->up[i].awaited = 0;
		v->purge_due = 1;
		if (kind != PEER_MEMBERS)
			effects_log(s->fx, LOG_WARNING, "managers: node %s is not a manager of "
				    "this swarm", v->up[i].node_id);
	}
}

static void restart_outdated(struct step *s, int is_other)
{
	static const char why[] = "it is outdated";
	struct manager *m = s->m;

	mem_free(m->disk_error);
	m->disk_error = mem_new(sizeof(why));
	memcpy(m->disk_error, why, sizeof(why));
	effects_add(s->fx, EFFECT_RESTART)->restart = (struct effect_restart){
		.why = SLICE("the log is outdated"), .outdated = 1, .is_other = is_other };
}

void outdated_restart(struct step *s, int is_other)
{
	effects_log(s->fx, LOG_WARNING, "this manager restarts as a new member, and copies the log "
		    "from the others");
	restart_outdated(s, is_other);
}

void outdated_forked(struct step *s)
{
	effects_log(s->fx, LOG_WARNING, "the log is outdated: after --force-new-cluster, the swarm "
		    "continues without the last changes that this manager has stored");
	outdated_restart(s, 1);
}

/* Stops Raft, and tells the driver where the other managers are: the old node file does not have
 * their addresses. */
static void stop_leading(struct step *s, const struct raft_config *others)
{
	raft_disk_failed(&s->m->raft, step_update(s));
	step_take(s);
	step_set_peers(s, others);
}

static int has_later(const struct raft *r, uint64_t term, uint64_t index,
		     const struct raft_config *c)
{
	uint64_t own_term, own_index = raft_config_since(r, &own_term);
	int has_us = 0;

	for (uint32_t i = 0; i < c->count; i++)
		has_us |= c->members[i].id == r->id;
	return has_us && has_several_voters(c) &&
	       (term != own_term ? term > own_term : index > own_index);
}

static int is_certified_since(const struct manager *m, uint64_t peer)
{
	const struct membership *v = &m->members;
	uint32_t i = 0;

	while (i < v->up_count && v->up[i].id != peer)
		i++;
	return i < v->up_count && v->up[i].certified > m->raft.config_index;
}

void outdated_told(struct step *s, const struct peer_message *message)
{
	struct manager *m = s->m;
	struct slice body = message->body;
	struct raft_config c;
	uint64_t term;

	if (m->disk_error || !step_is_alone(m) || body.len < TERM_LEN ||
	    raft_config_parse((struct slice){ body.data + TERM_LEN, body.len - TERM_LEN }, &c) < 0)
		return;
	term = bytes_get_u64(body.data);
	if (!has_later(&m->raft, term, message->id, &c) ||
	    !is_certified_since(m, s->ev->peer_message.id))
		return;
	effects_log(s->fx, LOG_ERROR, "the log is outdated: it names no other manager, but since "
		    "entry %llu the swarm has %u. The disk was restored from an older copy, and "
		    "changes made here since then are lost",
		    (unsigned long long)message->id, c.count);
	stop_leading(s, &c);
	outdated_restart(s, 1);
}

/* ---- a removed node ------------------------------------------------------------------- */

/* Draws one of the nodes that are down; NULL: all others are up. */
static const struct node *draw_silent(struct manager *m)
{
	const struct node *drawn = NULL;
	uint64_t count = 0;

	for (struct map_entry *e = state_first(&m->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n->status.state == NODE_DOWN && n->status.addr &&
		    rng_below(&m->rng, ++count) == 0)
			drawn = n;
	}
	return drawn;
}

void outdated_ask(struct step *s)
{
	struct manager *m = s->m;
	struct membership *v = &m->members;
	const struct node *silent;
	struct ip at = IP_ANY_V4;
	char text[IP_TEXT_MAX];
	struct slice address;
	uint16_t port = 0;

	if (!step_is_alone(m) || m->state.objects[OBJECT_NODE].count < 2) {
		v->alone_ms = 0;
		return;
	}
	if (v->alone_ms && s->ev->now_ms < v->alone_ms)
		return;
	v->alone_ms = s->ev->now_ms + SILENT_MS;
	silent = draw_silent(m);
	if (!silent)
		return;
	/* Managers usually have the same port. */
	(void)ip_parse_port(slice_of(m->config->advertise_addr), &at, &port);
	(void)ip_parse(slice_of(silent->status.addr), &at);
	snprintf(v->asked, sizeof(v->asked), "%s %s", silent->meta.id,
		 ip_format_port(at, port, text));
	address = slice_of(v->asked);
	(void)slice_cut(&address, ' ');
	effects_add(s->fx, EFFECT_ASK_REMOVED)->ask_removed.address =
		arena_copy(&s->fx->arena, address);
}

void outdated_removed(struct step *s)
{
	struct manager *m = s->m;
	struct raft_config others = { .count = 1 };

	if (m->disk_error || !step_is_alone(m) ||
	    s->ev->removed.certified <= m->raft.config_index)
		return;
	memcpy(others.members[0].about, m->members.asked, RAFT_ABOUT_MAX);
	effects_log(s->fx, LOG_ERROR, "the log is outdated: the swarm has removed this node, says "
		    "manager %s. The disk was restored from an older copy, and changes made here "
		    "since then are lost", m->members.asked);
	stop_leading(s, &others);
	restart_outdated(s, 1);
}
