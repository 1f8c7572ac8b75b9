/* step.h - the input (events) and output (effects) of a pure step. Pure.
 *
 * manager_step and worker_step decide; a driver (the daemon or tests/sim) carries the effects out,
 * in order. A finished disk write arrives as an event and is never a return value, so the step that
 * gets EVENT_WAL_DONE decides what may become visible now that the record is durable. All appends
 * of one iteration of the event loop share one write and one fdatasync.
 *
 * Each kind has its own struct, named after the kind: EVENT_PEER_UP has struct event_peer_up, in
 * the union's member peer_up. A kind without a struct has no fields. `id` identifies what the
 * kind's name begins with: a request, a session, an engine call, or another manager (its raft id).
 *
 * The structs are in the headers of their subjects, beside this one, which only joins them. Code
 * that carries out one subject's effects needs only that header. Recordings have the kinds'
 * numbers.
 */
#ifndef SB_STEP_STEP_H
#define SB_STEP_STEP_H
#include <stdint.h>
#include "base/arena.h"
#include "base/log_level.h"
#include "applets/lib/step/engine.h"
#include "applets/lib/step/network.h"
#include "applets/lib/step/node.h"
#include "applets/lib/step/peers.h"
#include "applets/lib/step/published.h"
#include "applets/lib/step/requests.h"
#include "applets/lib/step/sessions.h"
#include "applets/lib/step/storage.h"
#include "applets/lib/step/transfers.h"

/* ---- events --------------------------------------------------------------------------- */

enum event_kind {
	EVENT_START,		/* once, after recovery */
	EVENT_TIMER,		/* the deadline set with EFFECT_TIMER has passed */
	EVENT_STOP,		/* finish in good order, then EFFECT_EXIT */
	EVENT_FLUSH,		/* after EFFECT_FLUSH, at the end of the loop's iteration */
	/* manager: log */
	EVENT_WAL_DONE,
	EVENT_WAL_FAILED,
	EVENT_SNAPSHOT_SAVED,
	EVENT_SNAPSHOT_FAILED,
	EVENT_SNAPSHOT_PIECE,
	EVENT_SNAPSHOT_STORED,
	/* manager: other managers */
	EVENT_PEER_UP,
	EVENT_PEER_DOWN,
	EVENT_PEER_MESSAGE,
	EVENT_REMOVED,
	/* manager: HTTP API */
	EVENT_REQUEST,
	EVENT_REQUEST_SENT,
	EVENT_REQUEST_GONE,
	/* manager <-> agent sessions. In one daemon the driver joins the two ends. */
	EVENT_SESSION_UP,
	EVENT_SESSION_DOWN,
	EVENT_SESSION_MESSAGE,
	/* worker: engine */
	EVENT_ENGINE_REPLY,
	EVENT_ENGINE_DATA,
	EVENT_PROCESSES,
	EVENT_TASK_FILES,
	/* worker: lb */
	EVENT_PORTS_STATUS,
	EVENT_TRAFFIC,
	EVENT_REQUESTS,
	EVENT_PUBLISHED,
	/* worker: the kernel's network */
	EVENT_LINKS,
	EVENT_NETWORK_DONE,
	EVENT_FIREWALL,
	EVENT_SILENT,
	EVENT_CHECKED,
	EVENT_CONNECTED,
	EVENT_SOCKETS,
	/* worker: images and volumes between nodes */
	EVENT_TRANSFER_ASKED,
	EVENT_TRANSFER_DONE,
	/* worker: an autonomous node's disk */
	EVENT_STORED,
};

struct event_start {
	uint64_t record;	/* manager: number of the last record in the log */
	/* manager: the last entry that its earlier process knew as committed; 0: not known */
	uint64_t commit, commit_term;
	int is_commit_exact;	/* else that process may have known later entries */
};

struct event {
	enum event_kind kind;
	uint64_t now_ms;	/* monotonic */
	int64_t wall_ns;	/* Unix time; only for timestamps that people read */
	union {			/* its slices are valid only during the step */
		struct event_start start;
		struct event_wal_done wal_done;
		struct event_wal_failed wal_failed;
		struct event_snapshot_saved snapshot_saved;
		struct event_snapshot_failed snapshot_failed;
		struct event_snapshot_piece snapshot_piece;
		struct event_snapshot_stored snapshot_stored;
		struct event_peer_up peer_up;
		struct event_peer_down peer_down;
		struct event_peer_message peer_message;
		struct event_removed removed;
		struct event_request request;
		struct event_request_sent request_sent;
		struct event_request_gone request_gone;
		struct event_session_up session_up;
		struct event_session_down session_down;
		struct event_session_message session_message;
		struct event_engine_reply engine_reply;
		struct event_engine_data engine_data;
		struct event_processes processes;
		struct event_traffic traffic;
		struct event_requests requests;
		struct event_task_files task_files;
		struct event_ports_status ports_status;
		struct event_published published;
		struct event_links links;
		struct event_network_done network_done;
		struct event_firewall firewall;
		struct event_silent silent;
		struct event_checked checked;
		struct event_connected connected;
		struct event_sockets sockets;
		struct event_transfer_asked transfer_asked;
		struct event_transfer_done transfer_done;
		struct event_stored stored;
	};
};

/* Copy an event, to keep it after its step. `to` must have event_bytes(ev) bytes: event_copy
 * puts everything there that the event's slices point to. */
size_t event_bytes(const struct event *ev);
void event_copy(struct event *copy, const struct event *ev, void *to);

/* ---- effects -------------------------------------------------------------------------- */

enum effect_kind {
	EFFECT_TIMER,
	EFFECT_LOG,
	EFFECT_EXIT,
	/* manager */
	EFFECT_FLUSH,		/* requests EVENT_FLUSH at the end of this iteration of the loop */
	EFFECT_WAL_APPEND,
	EFFECT_SNAPSHOT_SAVE,
	EFFECT_SNAPSHOT_READ,
	EFFECT_SNAPSHOT_STORE,
	EFFECT_REPLY,
	EFFECT_REPLY_CHUNK,
	EFFECT_SESSION_SEND,	/* manager and worker */
	EFFECT_SESSION_DROP,
	EFFECT_PEERS,
	EFFECT_PEER_DIAL,
	EFFECT_PEER_DROP,
	EFFECT_PEER_SEND,
	EFFECT_ASK_REMOVED,
	EFFECT_CALL_WORKER,
	EFFECT_LOCK,
	EFFECT_LEVEL,
	EFFECT_RESTART,
	/* worker */
	EFFECT_ENGINE_CALL,
	EFFECT_ENGINE_CANCEL,
	EFFECT_ENGINE_FLOW,
	EFFECT_ENGINE_VERSIONS,
	EFFECT_PROCESSES,
	EFFECT_TRAFFIC,		/* no data: read lb's counters, and answer with EVENT_TRAFFIC */
	EFFECT_REQUESTS,
	EFFECT_TASK_FILES,
	EFFECT_RESOLVER,
	EFFECT_PUBLISH,
	EFFECT_NETWORK,
	EFFECT_FIREWALL,
	EFFECT_PROBE,
	EFFECT_CONNECTIONS,
	EFFECT_SOCKETS,
	EFFECT_TUNNEL,
	EFFECT_CHECK,
	EFFECT_NODE,
	EFFECT_UPGRADE,
	EFFECT_WIPE,		/* the node has left: remove the data folder's content */
	EFFECT_TRANSFER,
	EFFECT_TRANSFERS,
	EFFECT_STORE,
	EFFECT_ANNOUNCE,
};

struct effect_timer {		/* one timer for each step machine; replaces the previous
				 * deadline */
	uint64_t deadline_ms;	/* 0 = none */
};

struct effect_log {
	enum log_level level;
	uint64_t format;	/* from effects_log_kind: io/log.h limits how often each format
				 * is written */
	struct slice text;
};

struct effect_exit {		/* end the process once all earlier effects are done */
	int status;
};

struct effect {
	enum effect_kind kind;
	union {			/* its slices are in the arena of struct effects */
		struct effect_timer timer;
		struct effect_log log;
		struct effect_exit exit;
		struct effect_wal_append wal_append;
		struct effect_snapshot_save snapshot_save;
		struct effect_snapshot_read snapshot_read;
		struct effect_snapshot_store snapshot_store;
		struct effect_reply reply;
		struct effect_reply_chunk reply_chunk;
		struct effect_session_send session_send;
		struct effect_session_drop session_drop;
		struct effect_peers peers;
		struct effect_peer_dial peer_dial;
		struct effect_peer_drop peer_drop;
		struct effect_peer_send peer_send;
		struct effect_ask_removed ask_removed;
		struct effect_call_worker call_worker;
		struct effect_lock lock;
		struct effect_level level;
		struct effect_restart restart;
		struct effect_engine_call engine_call;
		struct effect_engine_cancel engine_cancel;
		struct effect_engine_flow engine_flow;
		struct effect_engine_versions engine_versions;
		struct effect_processes processes;
		struct effect_task_files task_files;
		struct effect_resolver resolver;
		struct effect_publish publish;
		struct effect_requests requests;
		struct effect_network network;
		struct effect_firewall firewall;
		struct effect_probe probe;
		struct effect_connections connections;
		struct effect_sockets sockets;
		struct effect_tunnel tunnel;
		struct effect_check check;
		struct effect_node node;
		struct effect_upgrade upgrade;
		struct effect_transfer transfer;
		struct effect_transfers transfers;
		struct effect_store store;
		struct effect_announce announce;
	};
};

/* Enough for a step over EFFECTS_MAX / 4 tasks, each with an engine call, a status and a log
 * line. A step with more work sets a timer for the rest. */
enum { EFFECTS_MAX = 4096 };

/* The list is valid until effects_reset, which the driver calls before each step. */
struct effects {
	enum log_level log_level;	/* effects_log drops lines that are less important than
					 * this; LOG_INFO after effects_init */
	struct arena arena;
	struct effect *items;
	uint32_t count;
	uint32_t capacity;	/* private */
};

void effects_init(struct effects *e);
void effects_done(struct effects *e);
void effects_reset(struct effects *e);
/* Appends a zeroed effect, which the caller fills in at once:
 *	effects_add(fx, EFFECT_PEER_DROP)->peer_drop.id = id;
 * Asserts count < EFFECTS_MAX. */
struct effect *effects_add(struct effects *e, enum effect_kind kind);
/* Returns how many more effects fit. */
uint32_t effects_room(const struct effects *e);
/* Adds a log line (printf rules). Does not format a line that it drops. Also drops debug lines
 * when other effects need the room. */
void effects_log(struct effects *e, enum log_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Adds EFFECT_SESSION_SEND with a copy of body. */
void effects_send(struct effects *e, struct address session, struct slice body);
/* The same for an object that a NUL and bytes follow, unless these are empty (model/session.h). */
void effects_send_piece(struct effects *e, struct address session, struct slice object,
			struct slice bytes);
#endif
