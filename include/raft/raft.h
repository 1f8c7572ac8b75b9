/* raft.h - consensus as a step function. Pure.
 *
 * "Thesis" is D. Ongaro, Consensus: Bridging Theory and Practice, 2014. The log holds opaque bytes.
 * The caller provides time, disk and network: each call fills a struct raft_update with what to
 * write, send and apply. When a write has reached the disk, the caller calls raft_persisted.
 *
 *	raft_init
 *	raft_load_snapshot	if the disk has one
 *	raft_load_record	every WAL record, in order
 *	raft_start		then, as things happen:
 *	raft_tick, raft_receive, raft_peer_up, raft_peer_down, raft_propose,
 *	raft_propose_config, raft_read, raft_transfer, raft_flush, raft_persisted,
 *	raft_compact, raft_piece, raft_stored, raft_installed, raft_disk_failed
 *
 * Raft writes all WAL records, so it numbers them too: 1, 2, 3, ... without end. One log holds
 * terms, votes and entries. A vote or an entry counts only when its record is durable, and no
 * message of a term is sent before the record of that term is durable (thesis 3.8).
 *
 * An outdated log: a disk may be set back to an older copy (a virtual machine to a snapshot), or
 * lose what it had synced. Its manager then lacks entries that it had confirmed, and maybe a vote,
 * so it must not continue under its id. While its process runs, every manager remembers which
 * entries and which term each other manager has reported to be on disk, and sends them first on
 * each connection (RAFT_HAD). A manager whose disk has less stops and answers RAFT_OUTDATED, and
 * its caller restarts it as a new member (raft_update.outdated).
 * Detected: the loss of a term; of an entry that the manager had confirmed to the leader; and of an
 * entry of the leader's own log that it had reported as committed and on its disk.
 * Not detected: a loss that no running manager knows of, because they all started after it or had
 * not heard of the entry yet (a leader's last 100 ms); a vote in a term in which the manager sent
 * nothing else to the running ones; an election that ends before a manager that knows is connected;
 * and a copy from the time when it was the only manager, which the caller must detect.
 *
 * A forked log: RAFT_FORCE may continue from a log, such as a backup's, that lacks entries which a
 * former member has committed. That member can never follow the new leader. It stops when it sees
 * another entry in the place of a committed one, and its caller restarts it without a log.
 *
 * Beyond chapter 3 of the thesis: pre-vote (9.6); check-quorum, and no vote against a leader that
 * the voter still hears (6.2, 4.2.3); learners (4.2.1); one change of the voters at a time (4.1);
 * leadership transfer (3.10); reads without the log (6.4); snapshots in pieces (5.1).
 */
#ifndef SB_RAFT_RAFT_H
#define SB_RAFT_RAFT_H
#include <stdint.h>
#include "base/arena.h"
#include "base/rng.h"
#include "base/slice.h"
#include "raft/message.h"

enum raft_role { RAFT_FOLLOWER, RAFT_PRE_CANDIDATE, RAFT_CANDIDATE, RAFT_LEADER };

enum {
	/* Followers give up a leader that is silent for three heartbeats; with the time of an
	 * election, another leader accepts writes within 400 ms. Without a leader the timeout is
	 * random between this and twice this (thesis 3.4). When a leader's process ends its
	 * connections close, and its followers begin an election at once. */
	RAFT_ELECTION_MS = 300,
	/* Where leaders or followers were late and alive, the timeout grows up to this. The longest
	 * delay counts in full for RAFT_DELAY_KEPT_MS, and by half as much after each such time. */
	RAFT_ELECTION_MAX_MS = 5000,
	RAFT_DELAY_KEPT_MS = 5 * 60 * 1000,
	/* The least timeout while bulk data arrives from a member, and for as long afterwards. TCP
	 * may hold such data back for 200 ms and some round trips, and heartbeats wait behind
	 * it. */
	RAFT_CROWDED_MS = 1500,
	RAFT_HEARTBEAT_MS = 100,
	/* RAFT_FORCE raises the term by at least this much: by more than the elections that this
	 * member missed. */
	RAFT_FORCE_TERMS = 1 << 20,
	/* When a leader is lost, its followers ask for votes one after another, in the order of
	 * their ids and this far apart. Usually the first one has all votes before the second
	 * one asks. */
	RAFT_TURN_MS = 20,
	/* How long a member waits for the election of another member, which asked first. */
	RAFT_WAY_MS = 60,
	/* Proposed but not yet committed entries: what one crash of a leader can lose, and its
	 * memory beyond the state. Four records of the largest size. */
	RAFT_PENDING_BYTES_MAX = 4 * RAFT_DATA_MAX,
	/* Entries in memory since the last snapshot. A snapshot is normally taken long before;
	 * if it is not, raft_propose refuses more. */
	RAFT_TAIL_BYTES_MAX = 64 << 20,
	/* Older entries, which the snapshot already covers: kept for followers that lag behind. */
	RAFT_KEEP_BYTES_MAX = 16 << 20,
	/* Unacknowledged bytes sent to one follower, of entries and of a snapshot. Below the
	 * limit one more message may be sent. */
	RAFT_FLIGHT_BYTES_MAX = 4 << 20,
	RAFT_INSTALL_BYTES_MAX = 2 << 20,
};

/*
 * Limits for one message: how many terms (4,096 uses of RAFT_FORCE) and entries (30,000 a second
 * for 18 years) a manager that was away may be behind the others. Messages that claim more are
 * ignored. Each limit is a tiny part of the numbers that raft_start refuses.
 */
#define RAFT_TERMS_AHEAD_MAX (UINT64_C(1) << 32)
#define RAFT_ENTRIES_AHEAD_MAX (UINT64_C(1) << 44)

/* A record to append to the WAL. */
struct raft_append {
	struct raft_append *next;
	uint64_t number;
	struct slice body;		/* in the update's arena */
};

/* A message to send to message.to. Its pointers are valid until the next call. */
struct raft_send {
	struct raft_send *next;
	struct raft_message message;
};

/* A piece of our newest snapshot that a follower needs: answer with raft_piece. */
struct raft_want {
	struct raft_want *next;
	uint64_t peer;
	uint64_t index;		/* of the snapshot */
	uint64_t offset;
};

/*
 * What one call decided. Before a call, set arena (the step's effects arena is suitable) and
 * now_ms; the call overwrites all other fields.
 */
struct raft_update {
	struct arena *arena;
	uint64_t now_ms;		/* must never decrease */
	struct raft_append *append;	/* in order; NULL: nothing to write */
	struct raft_send *send;		/* in order; first pass the appends on to the disk */
	struct raft_want *want;
	/* Newly committed entries, to be applied now and in order. Skip kinds other than
	 * RAFT_COMMAND, but keep track of every index. Owned by the raft, valid until its next
	 * call. */
	const struct raft_entry *committed;
	uint32_t committed_count;
	/* A piece of a snapshot from the leader, or NULL. Offset 0 begins a new snapshot and
	 * replaces an unfinished one. Store the pieces in order and call raft_stored for each,
	 * but raft_installed for the last one (more = 0), once the whole snapshot is durable.
	 * The next pieces may arrive before that. Borrowed from the message given to
	 * raft_receive. */
	const struct raft_message *piece;
	/* NULL, or the RAFT_HAD message given to raft_receive (borrowed): our disk lacks
	 * something that its sender knows was there. This Raft has stopped, as after
	 * raft_disk_failed: start again from the disk's content, under a new id. A message of
	 * another type proves a forked log: remove the log, too. */
	const struct raft_message *outdated;
	int piece_drop;			/* discard the received part of a snapshot */
	int role_changed;		/* the role, the readiness or the known leader changed */
	int config_changed;		/* config changed */
	struct raft_append **append_end;	/* private, as the next two */
	struct raft_send **send_end;
	struct raft_want **want_end;
};

enum raft_progress { RAFT_PROBE, RAFT_REPLICATE, RAFT_INSTALL };

/* The leader's view of another member (etcd calls it the tracker). */
struct raft_peer {
	int voted;		/* private: its answer to our (pre-)vote: 1 yes, -1 no, 0 no
				 * answer yet */
	int up;			/* read: connected */
	int active;		/* private: heard from since the last check of the quorum */
	enum raft_progress progress;	/* read */
	uint64_t match;		/* read: highest index known to be durable there (thesis figure
				 * 3.1) */
	uint64_t next;		/* private: index of the next entry to send */
	uint64_t flight_bytes;	/* private: bytes sent above match */
	int probing;		/* private: a probe is on its way: send no other before the
				 * answer */
	uint64_t round;		/* private: newest heartbeat round that it answered */
	/* private: the snapshot that we are sending; bytes stored there and bytes sent; time of
	 * the last progress */
	uint64_t install_index, install_term, install_offset, install_sent, install_ms;
	int install_whole;	/* private: its last piece is sent */
	int install_wanted;	/* private: raft_piece is awaited */
	int snapshots_failed;	/* private: the caller could not read the snapshot: offer the
				 * newest one with the next heartbeat */
	struct raft_config install_config;	/* private */
	uint64_t heard_ms;	/* read: when its last message arrived; 0: never */
	/* private: the term in which it led or followed us at its last message; 0: it did not, or
	 * that was on another connection. is_missed: we have given it up as our leader since */
	uint64_t regular_term;
	int is_missed;
	/* private: what it has reported, in any term, to be on its disk permanently */
	uint64_t had_index, had_term;
	int outdated;		/* read: it reported that its log is outdated */
};

/* A request for a pre-vote. */
struct raft_pre_vote {
	uint64_t from, term, index, log_term;
};

struct raft {
	uint64_t id;			/* read: our own, not 0 */
	enum raft_role role;		/* read */
	uint64_t leader;		/* read: leader of this term; 0: not known */
	struct raft_hard hard;		/* read: as written, maybe not durable yet */
	uint64_t commit;		/* read: highest committed index; all entries up to it
					 * were handed out */
	uint64_t deadline_ms;		/* read: when to call raft_tick; 0: not needed */
	uint64_t snapshot_index;	/* read: last index in our newest snapshot */
	uint64_t snapshot_term;		/* read */
	uint64_t record_last;		/* read: number of the last WAL record */
	uint64_t tail_bytes;		/* read: record bytes of the entries after snapshot_index */
	uint64_t read_confirmed;	/* read: reads with tickets up to this one may be
					 * answered */
	int flush_due;			/* read: raft_flush has something to send */
	uint64_t transfer_to;		/* read: the member that leadership is being transferred
					 * to; 0: none */
	struct raft_config config;	/* read: the newest configuration in the log, committed
					 * or not (4.1) */
	struct raft_peer peers[RAFT_MEMBERS_MAX];	/* read: in the order of config.members */
	uint64_t election_ms;		/* read: the present election timeout */
	uint64_t election_since_ms;	/* private: when it last changed */
	uint64_t crowded_until_ms;	/* private: see RAFT_CROWDED_MS */
	/* RAFT_KEEP_BYTES_MAX after raft_init. Tests lower it, so that small logs need
	 * snapshots. */
	uint64_t keep_bytes_max;
	/* All fields below are private. */
	struct raft_config snapshot_config;
	struct raft_entry *entries;	/* from base_index + 1 on */
	uint32_t count, capacity;
	uint64_t base_index, base_term;	/* the last entry that is no longer in memory */
	uint64_t base_bytes;		/* bytes of the entries in memory up to snapshot_index */
	uint64_t record_first;		/* number of the first record loaded; 0: none */
	uint64_t wal_keep;		/* the first record that recovery needs */
	uint64_t hard_record;		/* number of the record that holds `hard` */
	uint64_t durable;		/* number of the last durable record */
	uint64_t durable_index;		/* all entries up to this one are on disk */
	uint64_t config_index;		/* index of `config`'s entry, or of the snapshot that
					 * held it */
	uint64_t config_changes;	/* how often `config` changed */
	uint64_t pending_bytes;		/* record bytes of the entries above commit */
	int failed;
	struct rng rng;
	/* peers that are connected, whether members or not */
	uint64_t connected[2 * RAFT_MEMBERS_MAX];
	uint32_t connected_count;
	/* elections: */
	uint32_t hurry;			/* number of quick attempts so far + 1; 0: normal
					 * timeouts */
	uint64_t attempt_ms;		/* when the current attempt to become leader began */
	int asked;			/* the vote requests of this term are sent */
	int transferred;		/* the leader asked for this election (3.10) */
	/* The newest request that we refused only because of our leader. from 0: none since
	 * the leader's last message */
	struct raft_pre_vote refused;
	int vote_due;			/* hard.vote still has to be sent, once it is durable */
	/* followers: */
	uint64_t heard_ms;		/* when the leader's last message arrived */
	uint64_t verified;		/* highest index known to match the leader's log in this
					 * term */
	uint64_t leader_commit;		/* the commit index that the leader has sent */
	uint64_t round_seen;
	int reply_due;			/* entries arrived and are not acknowledged yet */
	int refuse_due;			/* the entries did not fit our log; the refusal is not
					 * sent yet */
	uint64_t refuse_index, refuse_term;
	/* leaders: */
	uint64_t leader_first;		/* index of the no-op entry that began our leadership */
	uint64_t heartbeat_ms, quorum_ms, transfer_ms;	/* deadlines */
	uint64_t read_last, read_sent;	/* last ticket given out, and last ticket sent as a
					 * heartbeat round */
	/* The snapshot that the leader is sending us (in_index 0: none): its last entry; the
	 * leader's term; the offsets up to which it is stored, and handed to the caller; its
	 * wal_keep; whether the caller has the last piece. */
	uint64_t in_index, in_term, in_leader_term, in_offset, in_next, in_keep;
	int in_whole;
};

/* id: not 0, never used before, neither by another member nor by this one before it lost its
 * log. seed: for election timeouts. */
void raft_init(struct raft *r, uint64_t id, uint64_t seed);
void raft_done(struct raft *r);

/* Loads a snapshot's metadata, before any raft_load_record. Copies *s. */
void raft_load_snapshot(struct raft *r, const struct raft_snapshot *s);
/*
 * Loads one recovered WAL record; copies its bytes. Skips records below the snapshot's wal_keep,
 * entries that the snapshot covers, and entries that follow neither the snapshot nor another entry.
 * An entry whose index is taken replaces that entry and all later ones (thesis 3.5).
 * ERR_CORRUPT: not a record, or a gap in the record numbers or indexes.
 */
int raft_load_record(struct raft *r, uint64_t number, struct slice body);

/* Tells that the entry at index was committed, if it has that term; after the last record.
 * raft_start then hands out the entries up to it. Returns 1 if the log has that entry. */
int raft_load_commit(struct raft *r, uint64_t index, uint64_t term);

enum raft_begin {
	RAFT_JOIN,	/* continue with what was loaded; an empty log waits for a leader */
	RAFT_FOUND,	/* found a new swarm with ourselves as the only member; entry 1 is that
			 * configuration (thesis 4.4). Nothing may have been loaded */
	RAFT_FORCE,	/* make ourselves the only member, and keep every entry: it may have been
			 * acknowledged. For a quorum that is lost forever */
};

/*
 * Starts. record_last: number of the WAL's last record, 0 for a new log. about: our own text in the
 * configuration, for FOUND and FORCE. A single voter becomes candidate at once, because no other
 * member can lead; others wait.
 * ERR_CORRUPT: records between the snapshot and the log are missing. ERR_LIMIT: the term or last
 * index is higher than any log can reach.
 */
int raft_start(struct raft *r, uint64_t record_last, enum raft_begin begin, const char *about,
	       struct raft_update *u);

/* Returns the term of the entry at r->commit. */
uint64_t raft_commit_term(const struct raft *r);

/* Runs the timeouts that are due. Call it at deadline_ms or later; earlier calls do nothing. */
void raft_tick(struct raft *r, struct raft_update *u);
/* Handles a message from `from`, a current, former or future member. Ignores a message that
 * makes no sense, but it must have been parsed. */
void raft_receive(struct raft *r, uint64_t from, const struct raft_message *m,
		  struct raft_update *u);
/* raft_peer_up takes note of a new connection to a current or future member. Replication needs a
 * connection, and considers everything sent on an earlier one as lost. raft_peer_down takes note
 * that the connection was closed or refused; a silent connection is still up. When the leader's
 * connection ends, the first follower asks for pre-votes at once. */
void raft_peer_up(struct raft *r, uint64_t peer, struct raft_update *u);
void raft_peer_down(struct raft *r, uint64_t peer, struct raft_update *u);
/* Takes note that a member has sent a piece of bulk data over the connection that Raft uses. */
void raft_crowded(struct raft *r, uint64_t now_ms);
/* Takes note that all records up to number upto are durable. */
void raft_persisted(struct raft *r, uint64_t upto, struct raft_update *u);
/* Takes note that the writes after the last raft_persisted failed. A leader asks the follower
 * with the longest log to lead, and steps down. This Raft promises and writes nothing from then
 * on. */
void raft_disk_failed(struct raft *r, struct raft_update *u);
/* After raft_disk_failed: if this member is the only voter, commits its durable entries, as its
 * next election would, and returns 1. No other member can replace them. Else returns 0. */
int raft_commit_alone(struct raft *r, struct raft_update *u);
/*
 * Appends a command and sets its index; raft_flush sends it. It is committed when `committed`
 * contains that index with the term that r->hard.term has now.
 * ERR_UNAVAILABLE: not a ready leader, or transferring leadership. ERR_LIMIT: longer than
 * RAFT_DATA_MAX; RAFT_PENDING_BYTES_MAX are not committed yet; or RAFT_TAIL_BYTES_MAX wait for a
 * snapshot.
 */
int raft_propose(struct raft *r, struct slice data, uint64_t *index, struct raft_update *u);
/*
 * Appends a new configuration, in which at most one member's vote differs from the current one
 * (4.1). It is in force at once. A leader that it does not contain steps down when it is committed
 * (4.2.2).
 * ERR_UNAVAILABLE: as above, or the last change is not committed yet. ERR_INVALID: more than one
 * vote differs, or no member would vote.
 */
int raft_propose_config(struct raft *r, const struct raft_config *config, uint64_t *index,
			struct raft_update *u);
/*
 * Requests a read (thesis 6.4): when read_confirmed reaches the ticket, the state applied up to
 * commit contains everything that was acknowledged before this call. Many tickets share one round
 * of heartbeats, which raft_flush sends. When leadership is lost, unconfirmed tickets become void.
 * ERR_UNAVAILABLE: not a ready leader.
 */
int raft_read(struct raft *r, uint64_t *ticket, struct raft_update *u);
/* Transfers leadership to a voter; 0: to the one with the longest log (thesis 3.10). Refuses
 * proposals until that voter leads, or an election timeout has passed. ERR_UNAVAILABLE: not
 * leader, or the voter is not connected. ERR_NOT_FOUND: not a voter. */
int raft_transfer(struct raft *r, uint64_t to, struct raft_update *u);
/* Sends everything that was queued since the last call: entries, and heartbeats for reads. Call
 * it once in each iteration of the event loop, before you wait for the disk: so the disk and the
 * followers work in parallel (10.2.1). */
void raft_flush(struct raft *r, struct raft_update *u);

/* Returns 1 if this is the leader and has committed an entry of its own term: only then it may
 * answer reads and accept writes (thesis 6.4). */
int raft_is_ready(const struct raft *r);
/* Returns the member with that id in the newest configuration, or NULL. */
const struct raft_member *raft_member(const struct raft *r, uint64_t id);
/* Returns the index and the term of the entry with the newest configuration. If it is no longer in
 * memory: those of the last entry before the ones in memory. */
uint64_t raft_config_since(const struct raft *r, uint64_t *term);
/* Returns the leader's view of a member, or NULL if it is not a member. */
const struct raft_peer *raft_peer(const struct raft *r, uint64_t id);
/* Returns 1 if that member reported that its log is outdated. */
int raft_is_outdated(const struct raft *r, uint64_t id);
/* Returns the number of entries after the snapshot. With tail_bytes, it tells when to take the
 * next one. */
uint32_t raft_tail_count(const struct raft *r);

/* Fills in the metadata for a snapshot of the state at index commit (not 0). */
void raft_snapshot_meta(const struct raft *r, struct raft_snapshot *s);
/*
 * Marks all entries as committed and returns those after commit, count of them. For a backup, which
 * must hold everything that was acknowledged anywhere, as RAFT_FORCE does. Afterwards this Raft is
 * of no other use: call it for a stopped manager, or in a copy of the process.
 */
const struct raft_entry *raft_commit_all(struct raft *r, uint32_t *count);
/* Takes note that a snapshot at index (<= commit, from raft_snapshot_meta) is durable. Drops the
 * entries that it covers, except those that followers still need, within RAFT_KEEP_BYTES_MAX.
 * Does nothing if an earlier snapshot covers index. */
void raft_compact(struct raft *r, uint64_t index);

/* ---- transfer of snapshots ---- */

/* Provides the piece that raft_update.want asked for (w->next is ignored). more: it is not the
 * last piece. Empty data with more set: the snapshot could not be read; with the next heartbeat
 * Raft asks for the newest snapshot. The message borrows data (RAFT_PIECE_MAX at most). Ignores
 * pieces that are no longer wanted. */
void raft_piece(struct raft *r, const struct raft_want *w, struct slice data, int more,
		struct raft_update *u);
/* Fills in the metadata for our own copy of the snapshot that `piece` (offset 0) begins. */
void raft_install_meta(const struct raft *r, const struct raft_message *piece,
		       struct raft_snapshot *s);
/* Takes note that the snapshot is stored up to offset next. */
void raft_stored(struct raft *r, uint64_t index, uint64_t next, struct raft_update *u);
/* Takes note that the received snapshot is invalid or cannot be stored: the leader sends it
 * again. */
void raft_not_stored(struct raft *r);
/* Takes note that the snapshot is completely received and durable with that metadata, and that
 * the caller has loaded its state: the log continues after it. Do not call this for a snapshot
 * that piece_drop discarded. */
void raft_installed(struct raft *r, const struct raft_snapshot *s, struct raft_update *u);
#endif
