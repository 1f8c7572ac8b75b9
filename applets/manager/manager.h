/* manager.h - the manager of a swarm: log, state, control loops, API. Pure.
 *
 * A step function (step/step.h) that connects Raft, the state, the control loops, the sessions and
 * the API, each in its own file. In each step it handles the event, applies committed entries,
 * answers their requests, lets the control loops write the next transaction, and sends the agents
 * their orders.
 *
 * The folders call each other one way, which tools/tidy checks.
 *
 * On slow or overloaded hosts, late heartbeats could cause needless elections. So managers that
 * have seen late heartbeats wait longer for a silent leader, up to 5 seconds, and shorten that time
 * again when the delays end.
 *
 * The files beside manager.h are its step: requests, sessions, members, snapshots and levels.
 *
 * - reports/: stores what the nodes report, and decides when a node is down.
 * - router/: the table of the API's endpoints, and batches of requests.
 * - web/: the page's stream, acts and logins.
 * - health/: what is wrong now; metrics, and Consul's catalog.
 * - history/: makes the revisions of stacks, finds their outcomes, and plans rollbacks.
 * - api/: Docker's Engine API: validation, filters, logs, events and commands in tasks. audit.c
 *   records who has done what, and scope.c decides what a login for some stacks reaches.
 * - orchestrate/: compares services with their tasks: replicas, jobs, groups, updates, scaling.
 *   restart.c replaces a task that has ended, and schedule.c assigns tasks to nodes.
 * - dispatch/: what each node is told: assignments and the netmap.
 * - backups/: backups off site: what they cover, runs, retention, restores and the recovery.
 * - volumes/: homes, copies, moves and failovers. One function in set/ decides, and set_store.c
 *   stores the result.
 * - project_placement/: a project's home, and its move to another node.
 * - mounts/: what a service's mounts mean for its tasks.
 * - transfers/: which node may fetch an image or a volume from which.
 * - placement/: filters and rates the nodes for a task.
 * - network/: allocates subnets, addresses and published ports.
 * - pass/: one run of these control loops: the work queue, a service's slots, and the predecessors
 *   that a task waits for.
 * - state/: the replicated objects; a log entry is a transaction, applied completely or not at all.
 * - authority.c, config.h, recording/: join tokens and certificates; the manager's settings;
 *   --record.
 *
 * docs/reference/nodes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_H
#define SB_APPLETS_MANAGER_H
#include "applets/manager/config.h"
#include "base/err.h"
#include "base/sink.h"
#include "applets/lib/model/leader_clock.h"
#include "applets/lib/step/step.h"

enum {
	/* A snapshot is saved when the log has grown by this much since the last one: replaying it
	 * takes well under 0.1 s. */
	MANAGER_LOG_BYTES_MAX = 8 * 1024 * 1024,
	MANAGER_LOG_ENTRIES_MAX = 20000,
	/* Requests that wait for the log, a read or the leader (including watches there); more get
	 * 503. */
	MANAGER_REQUESTS_MAX = 4096,
};

struct manager;
struct metrics;
struct state;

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
/* Returns 1 if its disk has failed, but it has the swarm's whole state and serves reads. */
int manager_only_reads(const struct manager *m);
/* Returns 1 while the state may be older than that of the process before this one. Until then its
 * commit index must not be stored for the next EVENT_START. */
int manager_is_behind(const struct manager *m);
/* Returns the applied state; for tests/sim, which compares it. Borrowed until the next step. */
const struct state *manager_state(const struct manager *m);
/* Returns the leader's clock, at a time of this host's monotonic clock and wall clock. */
struct leader_clock manager_leader_clock(const struct manager *m, uint64_t now_ms,
					 int64_t clock_ns);
struct recovery_request;
struct offsite_stack;
/* Each runs the migrations on a state from a backup, and then recovery_begin or saved_stack_read
 * (both in backups/). Call them after manager_recovered, and before the first event. */
int manager_read_saved_stack(struct manager *m, struct arena *a, const char *stack,
			     struct offsite_stack *out, struct errmsg *msg);
int manager_begin_recovery(struct manager *m, const struct recovery_request *request,
			   struct errmsg *msg);
/* Returns Raft's state; for the driver and tests/sim. Borrowed until the next step. */
const struct raft *manager_raft(const struct manager *m);
/* Writes the metrics of the swarm, as this manager knows it (codec/metrics.h). */
void manager_metrics(const struct manager *m, struct metrics *out);
#endif
