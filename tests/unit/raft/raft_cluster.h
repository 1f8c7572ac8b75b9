/* raft_cluster.h - several Rafts with simulated disks and a simulated network, and checks of Raft's
 * guarantees. Pure.
 *
 * tests/sim runs whole swarms. Here a test can propose any configuration, stop a disk after a
 * certain record, or lose one message, which no user of a swarm can do.
 *
 * All messages are encoded and decoded. After every call this checks: a term has at most one
 * leader; a new leader has all entries committed in earlier terms; a committed entry never changes
 * and is the same on every node; equal indexes mean equal states.
 */
#ifndef SB_UNIT_RAFT_CLUSTER_H
#define SB_UNIT_RAFT_CLUSTER_H
#include "raft/raft.h"

enum {
	CLUSTER_NODES = 8,
	CLUSTER_INDEXES = 16384,
	CLUSTER_TERMS = 4096,
	CLUSTER_SNAPSHOT = 150,		/* bytes of a state: 3 pieces */
	CLUSTER_PIECE = 64,
};

struct cluster_node {
	uint64_t id;
	int running;
	int disk_stuck;			/* syncs never finish */
	uint64_t keep_bytes_max;	/* overrides Raft's limit; 0 = default */
	int keeps_wal;			/* compaction keeps old records */
	struct raft raft;
	struct raft_update u;
	struct arena arena;
	struct slice *records;		/* record number n is records[n - 1]; heap */
	uint64_t capacity, first, written, synced, syncing, sync_due;
	struct raft_snapshot meta, meta_before;		/* index 0 = none */
	uint64_t meta_hash, meta_before_hash;
	uint64_t applied, hash;
	/* a snapshot that is being received, and the unfinished store (due 0 = none) */
	struct raft_snapshot in;
	char in_data[CLUSTER_SNAPSHOT];
	size_t in_len;
	uint64_t store_due, store_next;
	int store_last;
	uint64_t sent;			/* number of messages */
	uint64_t ticket, ticket_floor;	/* a waiting read, and the index that it must see; 0 =
					 * none */
	uint64_t reads;			/* number of confirmed reads */
	uint64_t installs;
	int set_back, outdated;		/* its disk was restored from an older copy; it has learned
					 * that */
};

struct cluster_message {
	uint64_t from, to, due;
	struct slice bytes;		/* heap */
};

struct cluster_want {
	uint64_t node, due;
	struct raft_want want;
};

struct cluster {
	uint64_t now;
	struct rng rng;
	uint32_t node_count;
	struct cluster_node nodes[CLUSTER_NODES];
	struct cluster_message *messages;
	uint32_t message_count, message_capacity;
	struct cluster_want wants[64];
	uint32_t want_count;
	int cut[CLUSTER_NODES][CLUSTER_NODES];	/* [from][to]: 1 = messages are lost */
	/* settings: */
	uint32_t delay_min, delay_max;	/* in ms; if max > min, messages may overtake each other */
	uint32_t lose, twice;		/* per mille of the messages */
	uint32_t disk_ms;		/* duration of a sync */
	int disk_parts;			/* a sync may finish with a part of the written records */
	/* observations: */
	uint64_t leader_of[CLUSTER_TERMS];
	uint64_t committed_term[CLUSTER_INDEXES];	/* term of the entry; 0 = not committed */
	uint64_t committed_in[CLUSTER_INDEXES];		/* the leader's term at that time */
	uint64_t state[CLUSTER_INDEXES];		/* hash of the state at that index */
	uint64_t committed;
};

/* Creates `voters` nodes with ids 1, 2, ..., then the learners. All have that configuration as
 * entry 1, and are not started. */
void cluster_init(struct cluster *c, uint64_t seed, uint32_t voters, uint32_t learners);
void cluster_done(struct cluster *c);
/* Adds a node with an empty disk. */
struct cluster_node *cluster_add(struct cluster *c, uint64_t id);
struct cluster_node *cluster_node(struct cluster *c, uint64_t id);
/* Starts a node from its disk, and connects it to all running nodes. */
void cluster_start(struct cluster *c, uint64_t id);
void cluster_start_all(struct cluster *c);
/* Cuts a node's power and loses the last `lose` unsynced records. The others notice the closed
 * connections if `seen`. */
void cluster_crash(struct cluster *c, uint64_t id, uint64_t lose, int seen);
/* Carries out the last call's update, and checks the invariants. */
void cluster_take(struct cluster *c, struct cluster_node *n);
/* Lets time pass. */
void cluster_run(struct cluster *c, uint64_t ms);
/* Runs until there is a ready leader that all running voters know; fails after a minute. */
struct cluster_node *cluster_lead(struct cluster *c);
/* Returns the ready leader with the highest term, or NULL. */
struct cluster_node *cluster_leader(struct cluster *c);
/* Proposes an entry at the leader; returns 0 or the error. */
int cluster_propose(struct cluster *c, const char *text);
int cluster_reconfigure(struct cluster *c, const struct raft_config *config);
/* Saves a snapshot of the node's state, and compacts its log. */
void cluster_snapshot(struct cluster *c, struct cluster_node *n);
/* Restores the disk of a stopped node to the time when record `last` was the newest. */
void cluster_set_back(struct cluster *c, uint64_t id, uint64_t last);
/* Blocks messages between two nodes in both directions; connections stay open. */
void cluster_cut(struct cluster *c, uint64_t a, uint64_t b, int on);
/* Checks that all running nodes have the same commit index and state, and that the leader's log is
 * fully committed. */
void cluster_check_equal(struct cluster *c);
#endif
