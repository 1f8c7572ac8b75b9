/*
 * Detects outdated logs, see raft.h. Easy to get wrong: a later leader may replace an entry that a
 * follower has confirmed, but never a committed one. So we remember a confirmed entry only for the
 * leader's own term (match), and a committed one permanently (had_index).
 */
#include "private.h"

static uint64_t lower_index(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* The term of a message is on its sender's disk (thesis 3.8), except that a pre-vote names the
 * next term. */
void raft_had_heard(struct raft_peer *peer, const struct raft_message *m)
{
	uint64_t index = m->type == RAFT_APPEND ? lower_index(m->durable, m->commit) : 0;

	if (m->pre || m->type == RAFT_HAD || m->type == RAFT_OUTDATED)
		return;
	if (m->term > peer->had_term)
		peer->had_term = m->term;
	if (index > peer->had_index)
		peer->had_index = index;
}

void raft_had_led(struct raft *r)
{
	for (uint32_t i = 0; i < r->config.count; i++) {
		uint64_t index = lower_index(r->peers[i].match, r->commit);

		if (index > r->peers[i].had_index)
			r->peers[i].had_index = index;
	}
}

void raft_had_tell(struct raft *r, uint64_t id, struct raft_peer *peer, struct raft_update *u)
{
	uint64_t index = peer->had_index;
	struct raft_message *m;

	if (peer->had_term == 0)
		return;
	if (r->role == RAFT_LEADER && peer->match > index)
		index = peer->match;
	m = raft_send_new(r, RAFT_HAD, id, u);
	m->index = index;
	m->log_term = peer->had_term;
}

/* Compares entries only in a message of the current term: a later leader may have replaced those
 * of an older one. Ignores a claim beyond what a log can reach, so that no such message can make
 * a manager give up its vote. */
void raft_had_told(struct raft *r, uint64_t from, const struct raft_message *m,
		   struct raft_update *u)
{
	int behind = m->index > r->durable_index && m->term >= r->hard.term;

	if (m->log_term <= r->hard.term && !behind)
		return;
	if (m->log_term > r->hard.term + RAFT_TERMS_AHEAD_MAX ||
	    m->index > r->durable_index + RAFT_ENTRIES_AHEAD_MAX)
		return;
	raft_send_new(r, RAFT_OUTDATED, from, u)->index = r->durable_index;
	raft_stop(r);
	u->outdated = m;
}

/* Compares the message's last entry up to our commit index. We may have compacted that entry, but
 * the terms of a log never decrease. */
int raft_is_forked(const struct raft *r, const struct raft_message *m)
{
	uint64_t count, term;

	if (m->term < RAFT_FORCE_TERMS || m->index > r->commit)
		return 0;
	count = lower_index(m->entry_count, r->commit - m->index);
	term = count ? m->entries[count - 1].term : m->log_term;
	return m->index + count == r->commit ? term != raft_commit_term(r) :
					       term > raft_commit_term(r);
}

int raft_is_outdated(const struct raft *r, uint64_t id)
{
	const struct raft_peer *peer = raft_peer(r, id);

	return peer && peer->outdated;
}

/* The member's confirmations no longer count towards a majority; a new member will take its
 * place. */
void raft_outdated_told(struct raft *r, uint64_t from, struct raft_update *u)
{
	struct raft_peer *peer = raft_peer_find(r, from);

	if (!peer || peer->outdated)
		return;
	raft_had_led(r);
	peer->outdated = 1;
	peer->match = 0;
	u->config_changed = 1;
}
