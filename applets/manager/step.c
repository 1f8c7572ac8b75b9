/* What the manager's files share during a step. Implements the first part of private.h; calls no
 * other file of the manager. */
#include "applets/manager/private.h"
#include "raft/message.h"

enum {
	OUT_KEEP = 256 << 10,	/* a larger buffer is freed after use */
};

/* The API needs both before it can answer for the swarm. */
int step_is_set_up(const struct manager *m)
{
	return state_cluster(&m->state) && state_node(&m->state, m->config->node_id);
}

struct raft_update *step_update(struct step *s)
{
	s->update = (struct raft_update){ .arena = &s->fx->arena, .now_ms = s->ev->now_ms };
	return &s->update;
}

int step_is_leader(const struct step *s)
{
	const struct manager *m = s->m;

	return m->lead && !m->disk_error && m->raft.transfer_to == 0 &&
	       m->leaving.deadline_ms == 0;
}

int step_is_alone(const struct manager *m)
{
	return m->raft.config.count == 1 && raft_member(&m->raft, m->raft.id);
}

/* Returns the index of a connected peer in v->up, or up_count. */
struct peer_up *membership_peer(const struct manager *m, uint64_t peer)
{
	for (uint32_t i = 0; i < m->members.up_count; i++) {
		if (m->members.up[i].id == peer)
			return (struct peer_up *)(uintptr_t)&m->members.up[i];
	}
	return NULL;
}

void step_set_peers(struct step *s, const struct raft_config *c)
{
	struct manager_address *list = arena_array(&s->fx->arena, c->count, sizeof(*list));
	uint32_t count = 0;

	for (uint32_t i = 0; i < c->count; i++) {
		struct slice address = arena_copy(&s->fx->arena, slice_of(c->members[i].about));
		struct slice node_id = slice_cut(&address, ' ');

		if (c->members[i].id != s->m->raft.id)
			list[count++] = (struct manager_address){ c->members[i].id, node_id,
								  address };
	}
	effects_add(s->fx, EFFECT_PEERS)->peers =
		(struct effect_peers){ list, count, c->count > 0 };
}

uint64_t step_sooner(uint64_t a, uint64_t b)
{
	return a == 0 || (b != 0 && b < a) ? b : a;
}

/* Makes x send the message in m->out. */
static void send_out(struct step *s, uint64_t peer, struct effect *x)
{
	struct buf *out = &s->m->out;

	*x = (struct effect){ .kind = EFFECT_PEER_SEND, .peer_send = { .id = peer } };
	if (!out->failed && out->len <= PEER_MESSAGE_MAX)
		x->peer_send.body = arena_copy(&s->fx->arena, buf_slice(out));
	else	/* only an agent's report can be too long */
		x->peer_send.id = 0;
	if (out->len > OUT_KEEP)
		buf_done(out);
}

void step_send_as(struct step *s, uint64_t peer, const struct peer_message *message,
		  struct effect *x)
{
	buf_reset(&s->m->out);
	peer_message_build(&s->m->out, message);
	send_out(s, peer, x);
}

void step_send(struct step *s, uint64_t peer, const struct peer_message *message)
{
	step_send_as(s, peer, message, effects_add(s->fx, EFFECT_PEER_SEND));
}

void step_send_raft(struct step *s, const struct raft_message *message)
{
	const struct peer_message head = { .kind = PEER_RAFT };

	buf_reset(&s->m->out);
	peer_message_build(&s->m->out, &head);
	raft_message_build(&s->m->out, message);
	send_out(s, message->to, effects_add(s->fx, EFFECT_PEER_SEND));
}
