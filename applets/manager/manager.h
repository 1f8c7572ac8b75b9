/* manager.h - the manager of a swarm: log, state, control loops, API. Pure.
 *
 * A step function (step/step.h) that connects Raft, the state, the control loops, the sessions and
 * the API, each in its own file. In each step it handles the event, applies committed entries,
 * answers their requests, lets the control loops write the next transaction, and sends the agents
 * their orders.
 */
#ifndef SB_APPLETS_MANAGER_H
#define SB_APPLETS_MANAGER_H
#include "base/err.h"
#include "base/rng.h"
#include "base/sink.h"
#include "step/step.h"
#include "crypt/seal.h"
#include "model/table.h"
#include "raft/raft.h"

enum {
	/* A snapshot is saved when the log has grown by this much since the last one: replaying it
	 * takes well under 0.1 s. */
	MANAGER_LOG_BYTES_MAX = 8 * 1024 * 1024,
	MANAGER_LOG_ENTRIES_MAX = 20000,
	/* Requests that wait for the log, a read or the leader (including watches there); more get
	 * 503. */
	MANAGER_REQUESTS_MAX = 4096,
};

struct manager_config {		/* all borrowed for the manager's life */
	const char *node_id;
	uint64_t raft_id;		/* raft/raft.h: never reuse an earlier one */
	enum raft_begin begin;		/* raft/raft.h: what to do at EVENT_START */
	/* "ADDRESS:PORT" of managers: asks them to let this node join if the log does not name it
	 * as a member. */
	struct strings contacts;
	const char *hostname;
	const char *listen_addr;	/* "0.0.0.0:2377" */
	const char *advertise_addr;	/* "192.0.2.2:2377", "" if none was found */
	int advertise_fixed;		/* it was never an address of this host, so the driver does
					 * not replace it when the host's addresses change */
	/* For the driver: the address or interface that advertise_addr keeps to; "": none, NULL:
	 * not decided yet. And the address of --data-path-addr, if the host had it; else "". */
	const char *advertise_named, *data_path_named;
	/* The client's request for a new swarm: struct swarm_entry as JSON; NULL: docker's
	 * defaults. */
	const char *wishes;
	const char *default_pool;	/* if the wishes name no address pool; NULL: docker's */
	int availability;		/* enum node_availability of this node; also only for a new
					 * swarm */
	const char *data_path_addr;	/* only for a new node: its ADDRESS_LABEL; NULL: none */
	/* Also only for a new swarm: its id (NULL: random); its root certificate and key as PEM
	 * (NULL: other nodes cannot join). */
	const char *swarm_id, *root_cert, *root_key;
	/* The unlock key that seals the data folder, as text (crypt/token.h); NULL = none. If it is
	 * set, a new swarm starts with autolock. Copied. */
	const char *unlock_key;
	const char *error;		/* for /info: why this node cannot work; NULL = it can */
	struct seal_key secrets;	/* random: source of the swarm's secrets */
	const char *engine_socket;	/* for /info: the local engine's socket */
	const char *data_dir;		/* for /info */
	uint32_t snapshot_entries;	/* save a snapshot after so many entries; 0:
					 * MANAGER_LOG_ENTRIES_MAX */
	uint32_t list_piece_bytes;	/* bytes in each piece of a long answer; 0: 64 KB */
	uint32_t level;			/* 0: LEVEL_OWN; the simulator also runs older binaries */
};

struct manager;
struct metrics;

struct manager *manager_new(const struct manager_config *config, uint64_t seed);
void manager_free(struct manager *m);

/*
 * For recovery, before EVENT_START: pass the newest snapshot (if any) in pieces of any size, call
 * manager_recovered, then pass every log record in order. Returns 0, or ERR_CORRUPT, ERR_INVALID
 * or ERR_UNSUPPORTED (written by a newer version) with msg: then the node must not start.
 */
int manager_recover_snapshot(struct manager *m, struct slice piece, struct errmsg *msg);
/* Ends the snapshot. To be called before the records, also without a snapshot. */
int manager_recovered(struct manager *m, struct errmsg *msg);
int manager_recover_record(struct manager *m, uint64_t number, struct slice record,
			   struct errmsg *msg);

/* Events: START, TIMER, STOP, FLUSH, WAL_DONE, WAL_FAILED, SNAPSHOT_*, PEER_*, REQUEST,
 * REQUEST_SENT, REQUEST_GONE, SESSION_UP/DOWN/MESSAGE. Effects: TIMER, LOG, EXIT, FLUSH,
 * WAL_APPEND, SNAPSHOT_*, PEERS, PEER_*, REPLY, REPLY_CHUNK, SESSION_SEND, SESSION_DROP, LOCK,
 * LEVEL, RESTART, NODE, WIPE. */
void manager_step(struct manager *m, const struct event *ev, struct effects *fx);
/* Writes the snapshot after EFFECT_SNAPSHOT_SAVE; to be called before the next step. Returns 0, or
 * the sink's error. */
int manager_snapshot(const struct manager *m, struct sink *sink);
/*
 * Writes a snapshot with everything in this manager's log, committed or not, for a folder without a
 * log. m must be recovered, and cannot be used afterwards. ERR_NOT_FOUND: the log is empty.
 * ERR_UNSUPPORTED: it has an entry that is too new for this version. Otherwise returns the sink's
 * result.
 */
int manager_snapshot_all(struct manager *m, struct sink *sink);

/* Returns 1 if we may keep a connection to the manager with that raft id. node_id and certified are
 * from its certificate (authority.h). Refuses an id that belongs to another node, and nodes that
 * are not managers. */
int manager_welcomes(const struct manager *m, uint64_t raft_id, const char *node_id,
		     uint64_t certified);
/* Returns 1 when this manager has recovered its state, knows a leader, and votes, and has replaced
 * any older member with its address. Then the next host may be installed again. */
int manager_is_ready(const struct manager *m);
/* Returns 1 while the state may be older than that of the process before this one. Until then its
 * commit index must not be stored for the next EVENT_START. */
int manager_is_behind(const struct manager *m);
/* Returns the level of the manager's binary (model/level.h). */
uint32_t manager_level(const struct manager_config *config);
/* Returns the applied state; for tests/sim, which compares it. Borrowed until the next step. */
const struct state *manager_state(const struct manager *m);
/* Returns Raft's state; for the driver and tests/sim. Borrowed until the next step. */
const struct raft *manager_raft(const struct manager *m);
/* Writes the metrics of the swarm, as this manager knows it (codec/metrics.h). */
void manager_metrics(const struct manager *m, struct metrics *out);
/*
 * Returns 1 if the API answers this request, so its body must be read first; 0 if the request goes
 * to the engine; ERR_NOT_FOUND if it belongs to the swarm's API, but users may not send it.
 */
int manager_serves(struct slice method, struct slice target);
#endif
