/* api.h - Docker's Engine API on the manager: the swarm endpoints. Pure.
 *
 * A handler reads the state and either replies at once, or fills a transaction and replies when
 * that has been applied. Texts and status codes are Docker's.
 *
 * Calls go one way, from the top of this list to its end:
 *
 *	system.c swarm_settings.c swarm_join.c certificate.c    /info, /swarm, nodes that join
 *	nodes.c tasks.c networks.c payloads.c                   one noun each
 *	containers.c engine_routing.c    the tasks' containers, and the node that answers for one
 *	kv.c kv_watch.c   /v1/kv/, like Consul's, and the reads that wait for a change
 *	services/         reads, checks and stores services
 *	unapplied.c       warns of settings that have no effect
 *	volumes/          the volumes of all hosts, and what a deploy means for them
 *	backups/          the backups off site
 *	streams/          logs, commands in tasks, and events
 *	autonomous.c quorum.c level_rise.c encryption_rules.c   rules that several handlers apply
 *	lookup.c          finds the object that a request names
 *	audit.c           who has done what
 *	listing.c filters.c near.c       long lists, in pieces
 *	warnings.c redaction.c scope.c   warnings, and what a login for some stacks may see
 *	service_status.c managers.c      counts a service's slots, and the managers
 *	call.c            replies, errors, parts of a request
 *
 * ../router/ has the routes, and ../history/, ../health/ and ../web/ further handlers. This folder
 * calls none of them; it calls orchestrate/ and the folders below that.
 */
#ifndef SB_APPLETS_MANAGER_API_H
#define SB_APPLETS_MANAGER_API_H
#include "applets/manager/api/kv_watch.h"
#include "applets/manager/config.h"
#include "applets/manager/dispatch/assignments.h"
#include "applets/manager/state/state.h"
#include "applets/manager/volumes/sizes.h"
#include "base/rng.h"
#include "applets/lib/model/leader_clock.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/settings.h"

enum {
	API_VERSION_MAJOR = 1,
	API_VERSION_MINOR = 44,		/* offered at least: Docker 29.0's client needs it */
	API_VERSION_MINOR_MIN = 24,	/* the oldest supported version */
	/* What we answer has not changed up to this version. */
	API_VERSION_MINOR_MAX = 57,
};

enum {
	/* Like REPLY_BY_ENGINE, no client receives this status: the node restarts as its swarm's
	 * only manager (ForceNewCluster). The body is the client's request, struct swarm_entry. */
	API_START_ALONE = 422,
	API_REPAIR = 424,	/* likewise: the node joins its own swarm again */
	/* The client receives 200 in place of these. The body and its pieces are lines of events,
	 * to which the driver adds the engine's for API_ALL_EVENTS. */
	API_SWARM_EVENTS = 298, API_ALL_EVENTS = 299,
};

#define API_IN_A_SWARM "This node is already part of a swarm. Use \"docker swarm leave\" to " \
	"leave this swarm and join another one."

struct batch;
struct listing;

/* Unfinished long lists, which are sent in pieces. */
struct listings {
	uint32_t count;			/* read */
	struct listing *first, *last;	/* private, as all below */
	uint32_t due;
};

enum {
	/* Bytes of answers written in one step, about 2 ms of work; the next step writes the
	 * rest. */
	API_STEP_BYTES = 256 << 10,
	/* When there are more lists than this, the one whose client has read nothing for the
	 * longest time is aborted. */
	LISTINGS_MAX = 256,
};

/* What the pieces of long answers have found out about projects: see listing_resume_view. */
struct kept_view {
	struct pass *view;	/* read: in the arena; NULL: no view is kept */
	uint64_t applied;	/* read: the view must not be used for a later state */
	uint64_t began_ms;	/* private */
	struct arena arena;	/* read only its size */
	uint64_t freed_bytes;	/* read and set: the former views' sizes, a measure of work */
};

enum { EVENTS_KEPT = 256 };	/* for ?since=, as many as Docker keeps */

struct events {			/* all private */
	struct kept_event {
		char *line;
		char *stack;	/* of its object; "": it has none; NULL: the object is a node */
	} recent[EVENTS_KEPT];	/* a ring */
	uint64_t count;		/* of all lines that the ring ever got */
	struct map listeners;	/* request -> its stream */
	int task_listeners;	/* number of streams that want the events of tasks */
	uint64_t due_ms;	/* as api_deadline */
};

struct api {
	const struct manager_config *config;	/* private */
	struct listings listings;	/* private */
	struct kept_view placement;
	struct map log_streams;	/* private: request -> its log stream */
	struct map log_parts;	/* private: id -> one task's part of a stream */
	uint64_t log_last;	/* private: id of the newest part */
	struct map execs;	/* private: id -> a command that runs in a task */
	struct events events;	/* private */
	struct kv_watch watch;	/* private: reads of the key-value store that wait for a change */
	struct sizes sizes;	/* of the nodes' volumes */
	struct monitor *monitor;	/* owned; unknown to this folder */
	struct node self;	/* private: a worker's own description and message */
	struct arena self_arena;
};

enum api_outcome {
	API_REPLIED,	/* the reply, or its beginning, is among the effects */
	API_PROPOSED,	/* turn->txn contains changes; turn->reply_* is the answer when they are
			 * applied */
	API_KV,		/* turn->entry is a log entry for the key-value store. Such entries are
			 * independent, so several may be under way. api_applied replies when it is
			 * applied */
	API_RECORD,	/* turn->audit must be committed; then the request runs again */
	API_UNFINISHED,	/* the request must run again in a later step, with the same *turn->batch */
	API_WAITS,	/* the request waits for a change or a node; a later step replies */
	API_LEAVE,	/* the client asked this node to leave: the manager does so, then replies
			 * with 200 */
	API_UNLOCK,	/* the client sent turn->unlock_key to unlock this node */
	API_INIT, API_JOIN,	/* the client wants this node to create or join the swarm of
				 * turn->swarm. Only from a node outside a swarm: its config has no
				 * node_id */
};

/* A member of Raft's configuration; strings are borrowed for this call. */
struct api_manager {
	const char *node_id, *addr;	/* addr: "HOST:PORT" */
	int leader;
	int reachable;	/* from this manager */
	int votes;	/* 0 = it is still catching up */
	int is_outdated;	/* its log is (raft/raft.h): it will join again as a new member */
	uint32_t level;	/* of the binary that runs there now; 0: it is not connected */
	uint64_t since_ms;	/* when this manager saw the last change of the members */
};

struct api_context {
	const struct state *state;	/* NULL: a worker, a locked manager or a node outside a
					 * swarm; it answers for itself alone */
	const struct api_manager *managers;
	uint32_t manager_count;
	struct assignments *dispatch;
	const struct backup_loop *offsite;	/* NULL, unless this manager leads */
	const struct set_faults *set_faults;	/* likewise */
	struct map *returning;		/* likewise; see struct leadership */
	struct rng *rng;
	struct arena *arena;	/* the step's arena: valid until the reply is sent */
	struct effects *fx;
	uint64_t now_ms;	/* monotonic */
	int64_t wall_ns;	/* the swarm's time, which never decreases */
	int64_t clock_ns;	/* this host's clock, which may; for times that other hosts compare
				 * with their clocks */
	struct leader_clock leader_clock;	/* for logins */
	int ready;		/* 0 = recovering: most requests get 503 */
	const char *disk_error;	/* why this manager cannot write its log; NULL: it can */
	int is_behind;		/* the state may be older than before the restart */
	uint32_t lacks_level;	/* this binary is too old for the swarm, which has that level */
	int locked;		/* the data folder is locked: there is no state, and only few
				 * requests are served */
	uint64_t manager;	/* whose client sent the request (struct address); 0 = ours */
	struct txn *txn;	/* for changes */
	/* NULL: the request must end in this step. Else it may store its progress there, which is
	 * NULL at first. The caller frees that with batch_free after the last run, or as soon as an
	 * object of the state changes. */
	struct batch **batch;
	int is_batch;		/* out: the changes are a whole deploy */
	const struct revision *rollback;	/* out: the start of a rollback's revision */
	struct strings included;	/* out: ids of the stored services that a batch names */
	bool is_resumed;	/* out: as from down_history_is_resumed */
	uint64_t next_index;	/* index of the log entry that will contain the change */
	struct request_id request_id;	/* for the entry of API_KV; all zero = none */
	int reply_status;	/* for API_PROPOSED; the body is in the arena, and the manager
				 * copies it */
	struct slice reply_body;
	struct slice entry;	/* for API_KV; in the arena */
	/* Of a request that is no change: whether its entry can go to the audit log, or has. */
	enum { RECORDING_IMPOSSIBLE, RECORDING_DUE, RECORDING_DONE } recording;
	const struct audit_entry *audit;	/* for API_RECORD; in the arena */
	struct seal_key unlock_key;	/* for API_UNLOCK; the receiver must wipe it */
	struct swarm_entry *swarm;	/* for API_INIT and API_JOIN; in the arena */
};

/*
 * Returns the node's entry among the managers, or NULL. A node that lost its log has two entries
 * for a while; then this returns the voting member.
 */
const struct api_manager *api_manager_find(const struct api_context *turn, const char *node_id);
/* Returns 1 if this manager reaches a majority of the managers: only then can the swarm elect a
 * leader. */
int api_has_majority(const struct api_context *turn);
/* Refuses a request because there is no leader, and names the managers that do not answer. */
void api_no_leader(const struct api_context *turn, struct address request);
/* Replies with the outcome of an applied entry (state.outcome, state_recent). */
void api_applied(struct effects *fx, struct address request, const struct outcome *outcome);
/* Sends the next pieces of lists, as many as one step may. Call it only in timer steps, which
 * api_deadline requests. */
void api_listings(struct api *api, struct api_context *turn);
/* Handles a piece of a task's log from that session. */
void api_log(struct api *api, struct api_context *turn, struct address session,
	     const struct session_log *log);
/* Handles a piece of a command's output from that session. */
void api_output(struct api *api, struct effects *fx, struct address session,
		const struct session_output *output);
/* The client has received so many pieces of a command's output or a log, or all for UINT64_MAX:
 * gives credit for more. */
void api_passed(struct api *api, struct effects *fx, struct address request, uint64_t pieces,
		uint64_t now_ms);
/* To be called for each applied change: makes its event, which api_due sends. */
void api_changed(struct api *api, const struct change *change);
/* To be called after each step: adds new tasks of followed services to their log streams. */
void api_follow(struct api *api, struct api_context *turn);
/* Replies with Docker's error for a transaction that was refused. */
void api_refused(struct effects *fx, struct address request, int err, const struct errmsg *msg);
/* Replies with {"message": ...}. */
void api_error(struct effects *fx, struct address request, int status, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* Returns the minor version to offer, so that clients can use all that the engine has. engines: its
 * newest version, numbered as by http_path_version. */
int api_version_minor(int engines);
#endif
