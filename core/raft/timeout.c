/*
 * The election timeout adapts to the delays of live members, so that slow hosts keep their leader
 * and fast hosts quickly replace a silent one. Leader and followers exchange messages every
 * RAFT_HEARTBEAT_MS. A longer silence is used only if it ends with a message on the same
 * connection, because a member that died or restarted says nothing about delays. Raft's safety does
 * not depend on timeouts.
 */
#include "private.h"

enum {
	USUAL_GAP_MS = 2 * RAFT_HEARTBEAT_MS,
	MARGIN = 3, /* the timeout is this multiple of the longest observed delay */
};

static void learn_from_gap(struct raft *r, uint64_t gap_ms, uint64_t now_ms)
{
	uint64_t wanted_ms = gap_ms * MARGIN;

	if (now_ms - r->election_since_ms >= RAFT_DELAY_KEPT_MS) {
		r->election_ms = RAFT_ELECTION_MS + (r->election_ms - RAFT_ELECTION_MS) / 2;
		r->election_since_ms = now_ms;
	}
	/* Ignore usual gaps. Also ignore a gap that is longer than any timeout we accept: it was an
	 * outage, not a delay. */
	if (gap_ms <= USUAL_GAP_MS || gap_ms > RAFT_ELECTION_MAX_MS || wanted_ms < r->election_ms)
		return;
	r->election_ms = wanted_ms < RAFT_ELECTION_MAX_MS ? wanted_ms : RAFT_ELECTION_MAX_MS;
	r->election_since_ms = now_ms;
}

/* After a transfer of the leadership, the old leader has no reason to send anything. So a message
 * of a later term ends a gap only if we have waited for the member in vain. */
void raft_timeout_heard(struct raft *r, const struct raft_peer *peer, const struct raft_message *m,
			uint64_t now_ms)
{
	if (peer->heard_ms && peer->regular_term &&
	    (peer->regular_term == m->term || peer->is_missed))
		learn_from_gap(r, now_ms - peer->heard_ms, now_ms);
}

void raft_timeout_expect(struct raft *r, uint64_t from, const struct raft_message *m)
{
	struct raft_peer *peer = raft_peer_find(r, from);
	int is_regular =
		m->term == r->hard.term && raft_member(r, from) &&
		(r->leader == from || (r->role == RAFT_LEADER && raft_member(r, from)->votes));

	if (!peer)
		return;
	peer->regular_term = is_regular ? m->term : 0;
	peer->is_missed = 0;
}

void raft_crowded(struct raft *r, uint64_t now_ms)
{
	r->crowded_until_ms = now_ms + RAFT_CROWDED_MS;
}

uint64_t raft_timeout_ms(const struct raft *r, uint64_t now_ms)
{
	return now_ms < r->crowded_until_ms && r->election_ms < RAFT_CROWDED_MS ? RAFT_CROWDED_MS :
										  r->election_ms;
}

void raft_timeout_missed(struct raft *r)
{
	struct raft_peer *peer = r->leader ? raft_peer_find(r, r->leader) : NULL;

	if (peer)
		peer->is_missed = 1;
}

void raft_timeout_late(struct raft *r, uint64_t late_ms, uint64_t now_ms)
{
	learn_from_gap(r, RAFT_HEARTBEAT_MS + late_ms, now_ms);
}
