/* raft_solo.h - a single Raft whose output is compared as text. Pure.
 *
 * An update is printed in order, with its parts joined by "; ":
 *	hard TERM/VOTE, entry INDEX/TERM		records to write
 *	2: vote TERM INDEX/TERM [pre] [transfer]	messages, after the receiver's id
 *	2: yes|no TERM [pre]
 *	2: append TERM INDEX/TERM +COUNT commit N [round N]
 *	2: has|refuses TERM INDEX/TERM [round N]
 *	2: snapshot TERM INDEX/TERM OFFSET+LENGTH [last]
 *	2: wants|installed TERM INDEX OFFSET
 *	2: lead TERM
 *	2: had TERM INDEX/TERM, 2: outdated TERM INDEX
 *	want PEER INDEX OFFSET, piece OFFSET, drop, outdated, commit INDEX, role,
 *	config
 */
#ifndef SB_UNIT_RAFT_SOLO_H
#define SB_UNIT_RAFT_SOLO_H
#include "base/buf.h"
#include "raft/raft.h"

struct solo {
	struct raft raft;
	struct raft_update u;
	struct arena arena;
	struct buf text;
	uint64_t now;
};

/* Starts node 1. members: text such as "1 2 3-", with '-' for a learner; log: the terms of its
 * entries from index 1 on ("1 1 2"), where entry 1 is the configuration; term and vote. Everything
 * is durable. */
void solo_init(struct solo *s, const char *members, const char *log, uint64_t term, uint64_t vote);
void solo_done(struct solo *s);
/* Returns the output of the last call. */
const char *solo_said(struct solo *s);
/* These call Raft at the time s->now and return its output. */
const char *solo_receive(struct solo *s, uint64_t from, struct raft_message m);
const char *solo_persisted(struct solo *s);
const char *solo_tick(struct solo *s, uint64_t after_ms);
const char *solo_flush(struct solo *s);
const char *solo_up(struct solo *s, uint64_t peer);
const char *solo_down(struct solo *s, uint64_t peer);
/* Elects the node with peer 2's vote, and commits its no-op with peer 2's acknowledgement. The
 * other peers are connected; everything is flushed. */
void solo_lead(struct solo *s);
/* Builds the leader's APPEND in term m.term with entries of these terms ("3 3"), in s->arena. */
struct raft_message solo_append(struct solo *s, uint64_t term, uint64_t index, uint64_t log_term,
				const char *entries);
#endif
