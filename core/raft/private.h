/* private.h - what the files of Raft share. Pure.
 *
 *	record.c, message.c	encoding
 *	log.c		entries in memory, their records, compaction
 *	config.c	members and majorities
 *	election.c	terms, votes, timeouts
 *	lead.c		the leader's side: sending entries, acknowledgements, reads, transfer
 *	follow.c	the follower's side
 *	install.c	snapshots, both sides
 *	outdated.c	detects outdated logs: what members remember of each other's disks
 *	raft.c		the functions of raft.h: begin and end of each call
 */
#ifndef SB_RAFT_PRIVATE_H
#define SB_RAFT_PRIVATE_H
#include "raft/raft.h"

enum { RAFT_HARD_LEN = 17 };

/*
 * Limits for terms and indexes. A message or a log with a higher number is refused, because no log
 * reaches it in normal operation. Terms have more room: one message could once raise the term to
 * RAFT_NUMBER_MAX, and such a swarm must be able to continue.
 */
#define RAFT_NUMBER_MAX ((uint64_t)INT64_MAX / 2)
#define RAFT_TERM_MAX ((uint64_t)INT64_MAX - (UINT64_C(1) << 40))

/* ---- record.c */
void raft_hard_put(uint8_t bytes[RAFT_HARD_LEN], struct raft_hard hard);
/* Writes everything before the data. Returns its length. */
size_t raft_entry_put(uint8_t bytes[RAFT_ENTRY_HEADER_MAX], const struct raft_entry *e);
int raft_config_is_valid(const struct raft_config *c);
/* Parses a configuration at the front of bytes. Returns its length, or ERR_CORRUPT. */
int raft_config_take(struct slice bytes, struct raft_config *config);

/* ---- log.c */
/* Returns the size that counts for all limits: at least the length of the entry's record. */
static inline uint64_t raft_entry_bytes(const struct raft_entry *e)
{
	return RAFT_ENTRY_HEADER_MAX + e->data.len;
}

static inline uint64_t raft_last_index(const struct raft *r)
{
	return r->base_index + r->count;
}

/* Returns 1 if the term of that entry is known: it is in memory, or the last one before. */
static inline int raft_log_has(const struct raft *r, uint64_t index)
{
	return index >= r->base_index && index <= raft_last_index(r);
}

struct raft_entry *raft_log_at(const struct raft *r, uint64_t index);
uint64_t raft_log_term(const struct raft *r, uint64_t index);
/* Returns the newest index at or below `from` (which must be in the log) whose term is at most
 * `term`, or base_index. */
uint64_t raft_log_back(const struct raft *r, uint64_t from, uint64_t term);
/* Appends a copy of e to the log. */
void raft_log_add(struct raft *r, const struct raft_entry *e);
/* Drops the entries from index on (thesis 3.5: a leader's entries replace others). */
void raft_log_cut(struct raft *r, uint64_t index);
/* Drops all entries: the log continues after that index. */
void raft_log_reset(struct raft *r, uint64_t index, uint64_t term);
/* Writes a record of r->hard. */
void raft_hard_write(struct raft *r, struct raft_update *u);
/* Appends e to the log and writes its record. */
void raft_entry_write(struct raft *r, struct raft_entry *e, struct raft_update *u);
/* Appends a new entry of our own term. Returns its index. */
uint64_t raft_entry_new(struct raft *r, enum raft_kind kind, struct slice data,
			struct raft_update *u);
/* Commits the entries up to index, and hands them to the caller. */
void raft_commit_to(struct raft *r, uint64_t index, struct raft_update *u);

static inline int raft_hard_is_durable(const struct raft *r)
{
	return r->hard_record <= r->durable;
}

/* ---- config.c */
struct raft_peer *raft_peer_find(struct raft *r, uint64_t id);
/* Returns 1 if we have a vote in the current configuration. */
int raft_is_voter(const struct raft *r);
/* Returns 1 if we can be elected. That includes a voter whose removal is not committed yet
 * (4.2.2). */
int raft_may_campaign(const struct raft *r);
/* Returns 1 if our vote alone is a majority. */
int raft_is_quorum_alone(const struct raft *r);
int raft_is_connected(const struct raft *r, uint64_t id);
/* Copies the configuration that is in force at index, and returns the index of its entry. It is
 * in force from when it is in the log, not from when it is committed (thesis 4.1). */
uint64_t raft_config_at(const struct raft *r, uint64_t index, struct raft_config *c);
/* Makes c the current configuration. Keeps the progress of members that are in both. */
void raft_config_set(struct raft *r, const struct raft_config *c, uint64_t index);
/* Returns the value that a majority of the voters has reached. own: our value. of: returns
 * another member's. */
uint64_t raft_quorum(const struct raft *r, uint64_t own,
		     uint64_t (*of)(const struct raft_peer *));

/* ---- election.c */
/* Becomes follower in that term (>= ours). leader: 0 if not known. */
void raft_follow(struct raft *r, uint64_t term, uint64_t leader, struct raft_update *u);
/* Sets the deadline of a member that does not lead. */
void raft_wait(struct raft *r, uint64_t now_ms);
void raft_campaign(struct raft *r, int transferred, struct raft_update *u);
/* Handles the deadline of a member that does not lead. */
void raft_election_tick(struct raft *r, struct raft_update *u);
/* Handles the end of the leader's connection. Answers the pre-vote request of a member that noticed
 * it before us. */
void raft_leader_lost(struct raft *r, struct raft_update *u);
void raft_election_persisted(struct raft *r, struct raft_update *u);
void raft_vote_asked(struct raft *r, uint64_t from, const struct raft_message *m,
		     struct raft_update *u);
void raft_vote_answered(struct raft *r, uint64_t from, const struct raft_message *m,
			struct raft_update *u);
/* Asks a voter again, because its connection has opened. */
void raft_vote_ask(struct raft *r, uint64_t peer, struct raft_update *u);

/* ---- lead.c */
void raft_lead(struct raft *r, struct raft_update *u);
/* Updates a leader's deadline, after a change of its timers or of the configuration. */
void raft_lead_deadline(struct raft *r, uint64_t now_ms);
void raft_lead_tick(struct raft *r, struct raft_update *u);
void raft_lead_flush(struct raft *r, struct raft_update *u);
/* Sends a heartbeat to a newly connected member, unless entries will be sent anyway. */
void raft_lead_hello(struct raft *r, uint64_t id, struct raft_peer *peer, struct raft_update *u);
void raft_append_answered(struct raft *r, uint64_t from, const struct raft_message *m,
			  struct raft_update *u);
/* Takes note that the peer has all entries up to index, and continues from there. */
void raft_peer_matches(struct raft *r, struct raft_peer *peer, uint64_t index);
/* Counts what a majority has, and advances the commit index and the confirmed reads. */
void raft_lead_count(struct raft *r, struct raft_update *u);
/* Sends one message with the entries from peer->next on. */
void raft_append_send(struct raft *r, uint64_t id, struct raft_peer *peer,
		      struct raft_update *u);
/* Returns the connected voter with the longest log, or 0. */
uint64_t raft_successor(const struct raft *r);

/* ---- follow.c */
void raft_append_asked(struct raft *r, uint64_t from, const struct raft_message *m,
		       struct raft_update *u);
/* Acknowledges what is durable and matches the leader's log: now, or as soon as the term is
 * durable. */
void raft_append_reply(struct raft *r, struct raft_update *u);
void raft_follow_persisted(struct raft *r, struct raft_update *u);

/* ---- install.c */
void raft_install_begin(struct raft *r, uint64_t id, struct raft_peer *peer,
			struct raft_update *u);
/* Requests the missing pieces again. Called with each heartbeat. */
void raft_install_tick(struct raft *r, uint64_t id, struct raft_peer *peer,
		       struct raft_update *u);
void raft_snapshot_asked(struct raft *r, uint64_t from, const struct raft_message *m,
			 struct raft_update *u);
void raft_snapshot_answered(struct raft *r, uint64_t from, const struct raft_message *m,
			    struct raft_update *u);
/* Discards what was received of a snapshot. */
void raft_install_drop(struct raft *r, struct raft_update *u);

/* ---- outdated.c */
/* Returns 1 if a leader's entries or snapshot prove that our log is forked (raft.h). */
int raft_is_forked(const struct raft *r, const struct raft_message *m);
/* raft_had_heard notes what a message reveals about its sender's disk. raft_had_led notes what
 * we know as leader of all members' disks, before we stop leading and forget it. */
void raft_had_heard(struct raft_peer *peer, const struct raft_message *m);
void raft_had_led(struct raft *r);
/* Sends RAFT_HAD with what we remember of the peer's disk, if anything. */
void raft_had_tell(struct raft *r, uint64_t id, struct raft_peer *peer, struct raft_update *u);
/* Handle RAFT_HAD and RAFT_OUTDATED. */
void raft_had_told(struct raft *r, uint64_t from, const struct raft_message *m,
		   struct raft_update *u);
void raft_outdated_told(struct raft *r, uint64_t from, struct raft_update *u);

/* ---- raft.c */
/* Stops: this Raft promises and writes nothing from then on. */
void raft_stop(struct raft *r);
/* Values before a call, to tell the caller which of them changed. */
struct raft_standing {
	enum raft_role role;
	int ready;
	uint64_t leader, config_changes;
};

struct raft_standing raft_begin(const struct raft *r, struct raft_update *u);
void raft_end(const struct raft *r, const struct raft_standing *before, struct raft_update *u);
/* Adds a message with its type, receiver and our term; the caller fills in the rest. */
struct raft_message *raft_send_new(struct raft *r, enum raft_message_type type, uint64_t to,
				   struct raft_update *u);

/* ---- timeout.c: the election timeout follows the delays that living members show ---- */

/* Call these before and after a member's message is handled; the first before heard_ms changes. */
void raft_timeout_heard(struct raft *r, const struct raft_peer *peer, const struct raft_message *m,
			 uint64_t now_ms);
void raft_timeout_expect(struct raft *r, uint64_t from, const struct raft_message *m);
/* Returns how long a leader or a majority may be silent from now on. */
uint64_t raft_timeout_ms(const struct raft *r, uint64_t now_ms);
/* Notes that we give up our leader for its silence. */
void raft_timeout_missed(struct raft *r);
/* Notes that this process was so late for a heartbeat. */
void raft_timeout_late(struct raft *r, uint64_t late_ms, uint64_t now_ms);
#endif
