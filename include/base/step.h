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
 */
#ifndef SB_BASE_STEP_H
#define SB_BASE_STEP_H
#include <stdint.h>
#include "base/arena.h"
#include "base/slice.h"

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
	EVENT_PUBLISHED,
	/* worker: the kernel's network */
	EVENT_LINKS,
	EVENT_NETWORK_DONE,
	EVENT_FIREWALL,
	EVENT_SILENT,
	EVENT_CHECKED,
	EVENT_CONNECTED,
	/* worker: images and volumes between nodes */
	EVENT_TRANSFER_ASKED,
	EVENT_TRANSFER_DONE,
};

struct event_start {
	uint64_t record;	/* manager: number of the last record in the log */
	/* manager: the last entry that its earlier process knew as committed; 0: not known */
	uint64_t commit, commit_term;
	int is_commit_exact;	/* else that process may have known later entries */
};

struct event_wal_done {
	uint64_t record;	/* number of the last durable record */
};

struct event_wal_failed {	/* no record after the last WAL_DONE is durable */
	struct slice why;
};

struct event_snapshot_saved {
	uint64_t index;		/* as in the effect */
	uint64_t length;	/* of the file's content, in bytes */
};

struct event_snapshot_failed {	/* the log is kept */
	uint64_t index;		/* as in the effect */
	struct slice why;
};

/* The answer to EFFECT_SNAPSHOT_READ. */
struct event_snapshot_piece {
	uint64_t peer, index, offset;	/* as in the effect */
	struct slice body;
	int more;		/* more pieces follow */
	int err;		/* < 0: the snapshot could not be read */
};

/* The answer to EFFECT_SNAPSHOT_STORE. After the last piece the whole snapshot is durable. */
struct event_snapshot_stored {
	uint64_t index, end;	/* as in the effect */
	int more;		/* as in the effect */
	int err;		/* < 0: the piece could not be stored */
	struct slice why;
};

struct event_peer_up {		/* connected */
	uint64_t id;
	struct slice node_id;	/* from its certificate */
	uint64_t certified;	/* log index in its certificate (applets/manager/authority/authority.h) */
};

struct event_peer_down {	/* the connection ended or failed */
	uint64_t id;
	int is_silent;		/* because the other host's kernel stopped answering */
	int is_early;		/* because its version is too old (applets/manager/legacy.h) */
};

struct event_peer_message {
	uint64_t id;
	struct slice body;
};

struct event_removed {		/* the answer to EFFECT_ASK_REMOVED, if it is yes */
	uint64_t certified;	/* of the manager that says so, as in struct event_peer_up */
};

struct event_request {
	uint64_t id;
	struct slice method, target, type, body;	/* type: Content-Type */
};

/* Everything sent so far is written to the client's socket, and the answer has more pieces. */
struct event_request_sent {
	uint64_t id;
};

struct event_request_gone {	/* the client closed the connection before the answer was
				 * complete */
	uint64_t id;
};

struct event_session_up {
	uint64_t id;
	struct slice node_id;
	struct slice address;	/* for the manager: the address that the agent connects from;
				 * empty: it runs in the same process */
};

struct event_session_down {
	uint64_t id;
	int is_silent;		/* as in struct event_peer_down */
};

struct event_session_message {
	uint64_t id;
	struct slice body;	/* JSON (model/session.h) */
};

struct event_engine_reply {
	uint64_t id;
	int status;		/* HTTP; 0: the engine cannot be reached */
	struct slice body;	/* empty if it came in pieces */
	struct slice why;	/* only with status 0 */
	int is_timeout;		/* the same: the engine has not answered in time */
};

struct event_engine_data {	/* a piece of a body, before EVENT_ENGINE_REPLY */
	uint64_t id;
	struct slice body;
};

struct event_processes {
	struct slice living;	/* those lines of EFFECT_PROCESSES whose process still runs */
};

struct event_traffic {
	struct slice lines;	/* JSON for each HTTP route: {"service":ID,"requests":N,...} */
};

struct event_task_files {	/* the answer to EFFECT_TASK_FILES, unless that removed the files */
	struct slice task_id;
	struct slice why;	/* why it failed; empty: the files exist */
};

struct event_ports_status {
	struct slice body;	/* the published ports that lb serves on this node: lines that
				 * changed (applets/lb/lb.h) */
	int whole;		/* these are all lines: forget the earlier ones */
};

struct event_published {	/* the answer to EFFECT_PUBLISH */
	struct slice why;	/* why it failed; empty: the file is written */
};

struct event_links {		/* the kernel's interfaces and addresses, and changed rules */
	struct slice messages;	/* netlink (net/link.h, net/nft.h) */
};

struct event_network_done {	/* the answer to EFFECT_NETWORK */
	int family;		/* as in the effect */
	struct slice why;	/* the kernel refused a message; empty: it accepted all */
};

struct event_firewall {		/* the answer to EFFECT_FIREWALL */
	struct slice why;	/* it failed; empty: it is as wanted */
	struct slice rules;	/* what the host's firewalls allow: see net/firewall.h */
	int has_changed;	/* 1: no answer, but news: the firewall should be opened again */
};

struct event_connected {	/* an answer to CONNECTIONS_REPORT */
	uint32_t address;	/* one event for each; those with connections come last */
	int is_idle;		/* 0: it has an open TCP connection, as its server */
};

struct event_silent {		/* which peers of the last EFFECT_PROBE do not answer */
	struct slice peers;	/* their MAC addresses, 6 bytes each */
};

struct event_checked {		/* the answer to EFFECT_CHECK */
	uint64_t id;		/* as in the effect */
	struct slice lines;	/* the problems that were found (applets/doctor/doctor.h) */
	struct slice why;	/* why there was no check, or empty */
	int is_metrics;		/* as in the effect: the lines are metrics */
};

/* Another node wants data. Unless this step gives an EFFECT_TRANSFER that sends, it is refused. */
struct event_transfer_asked {
	struct slice node_id;	/* from its certificate */
	struct slice request;
};

struct event_transfer_done {	/* the answer to EFFECT_TRANSFER */
	uint64_t id;
	int err;		/* ERR_DENIED: refused for now. ERR_NOT_FOUND: no such image.
				 * ERR_NO_COPY, ERR_NO_VOLUME: this node lacks that data.
				 * ERR_STALE: it has newer data */
	struct slice why;
	struct slice result;	/* of TRANSFER_LIST: the JSON of session_holdings_table */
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
		struct event_task_files task_files;
		struct event_ports_status ports_status;
		struct event_published published;
		struct event_links links;
		struct event_network_done network_done;
		struct event_firewall firewall;
		struct event_silent silent;
		struct event_checked checked;
		struct event_connected connected;
		struct event_transfer_asked transfer_asked;
		struct event_transfer_done transfer_done;
	};
};

/* Copy an event, to keep it after its step. `to` must have event_bytes(ev) bytes: event_copy
 * puts everything there that the event's slices point to. */
size_t event_bytes(const struct event *ev);
void event_copy(struct event *copy, const struct event *ev, void *to);

/* ---- effects -------------------------------------------------------------------------- */

/* Says who gets an answer or an order: a client's request or an agent's session. */
struct address {
	uint64_t manager;	/* raft id of the manager that the client or agent is connected to;
				 * 0 = this one. Every effect that a driver gets has 0 */
	uint64_t id;		/* as in that manager's events */
};

static inline struct address address_here(uint64_t id)
{
	return (struct address){ 0, id };
}

/* Returns the bytes of *a as a key, in the order of managers; *a must outlive the slice. */
static inline struct slice address_key(const struct address *a)
{
	return (struct slice){ (const char *)a, sizeof(*a) };
}

static inline int address_equal(const struct address *a, const struct address *b)
{
	return a->manager == b->manager && a->id == b->id;
}

/* A manager, and where to connect to it. */
struct manager_address {
	uint64_t raft_id;	/* 0: not known */
	struct slice node_id;	/* empty: not known */
	struct slice address;	/* "ADDRESS:PORT" */
};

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
	EFFECT_TASK_FILES,
	EFFECT_RESOLVER,
	EFFECT_PUBLISH,
	EFFECT_NETWORK,
	EFFECT_FIREWALL,
	EFFECT_PROBE,
	EFFECT_CONNECTIONS,
	EFFECT_TUNNEL,
	EFFECT_CHECK,
	EFFECT_NODE,
	EFFECT_UPGRADE,
	EFFECT_WIPE,		/* the node has left: remove the data folder's content */
	EFFECT_TRANSFER,
	EFFECT_TRANSFERS,
};

enum log_level { LOG_ERROR, LOG_WARNING, LOG_INFO, LOG_DEBUG };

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

struct effect_wal_append {
	uint64_t record;	/* its number: the previous one + 1 */
	struct slice body;
};

/* The driver calls manager_snapshot for the bytes before the next step, or in a copy of the
 * process. */
struct effect_snapshot_save {
	uint64_t index;		/* last entry in the snapshot */
	uint64_t wal_keep;	/* number of the first WAL record that the snapshot does not
				 * replace: once the snapshot is saved, older records may be
				 * deleted */
};

struct effect_snapshot_read {	/* read a piece of our own snapshot, for another manager */
	uint64_t peer, index, offset;
};

/* Store the next piece of a snapshot from the leader. Offset 0 begins a new file; the last piece
 * makes it this manager's current snapshot. */
struct effect_snapshot_store {
	uint64_t index;		/* last entry in the snapshot */
	uint64_t offset;
	struct slice body;
	uint64_t end;		/* offset of the piece's end, for the event. The leader counts
				 * offsets in its own file. */
	int more;		/* more pieces follow */
	uint64_t wal_keep;	/* as in struct effect_snapshot_save */
};

enum {
	/* Status that no client receives: the engine of the client's node answers instead. (HTTP:
	 * "Misdirected Request", RFC 9110 15.5.20) */
	REPLY_BY_ENGINE = 421,
};

struct effect_reply {
	struct address to;
	int status;		/* HTTP */
	struct slice type, body;	/* type: Content-Type */
	struct slice headers;	/* further header lines, each "Name: value\r\n" */
	int more;		/* EFFECT_REPLY_CHUNK follows */
};

struct effect_reply_chunk {
	struct address to;
	struct slice body;
	int more;		/* more pieces follow */
	int broken;		/* the rest of the answer is lost: close the connection, so that
				 * the client notices */
};

struct effect_session_send {
	struct address to;
	struct slice body;	/* JSON (model/session.h) */
};

enum session_end {
	SESSION_RESTART,	/* the agent opens a new session */
	SESSION_REMOVED,	/* the agent's node was removed from the swarm: tell the agent */
	SESSION_CLOSE,		/* close the agent's connection as well: its node opened another
				 * session, its report was invalid, or we have no leader for it */
};

struct effect_session_drop {
	struct address to;
	enum session_end end;
};

struct effect_peers {		/* the other managers to connect to; replaces the previous list */
	const struct manager_address *managers;
	uint32_t count;
	int is_known;		/* 0: the log does not tell yet who they are */
};

struct effect_peer_dial {	/* connect to the manager at this address, whatever its id */
	struct slice address;	/* ADDRESS:PORT */
};

struct effect_peer_drop {	/* close the connection */
	uint64_t id;
};

struct effect_peer_send {	/* discarded if there is no connection */
	uint64_t id;
	struct slice body;
};

/* Ask a node whether it is a manager of a swarm that has removed this node. */
struct effect_ask_removed {
	struct slice address;	/* "ADDRESS:PORT" */
};

struct effect_lock {		/* encrypt the data folder's key; sent only when the unlock key
				 * changed */
	struct slice unlock_key;	/* as text; empty: the swarm has no unlock key */
};

/* Mark the data folder with the log's level (model/level.h), durably, before the next effect. If
 * that fails, write no more: answer with EVENT_WAL_FAILED. */
struct effect_level {
	uint32_t level;
};

/* Wait until the disk is writable, stop as after EVENT_STOP, and start again from the disk's
 * content. */
struct effect_restart {
	struct slice why;
	int outdated;		/* the disk works, but its log is outdated: start again at once,
				 * with a new raft id */
	int is_other;		/* this log has committed entries that the swarm's does not have:
				 * remove it first */
};

struct effect_engine_call {
	uint64_t id;
	struct slice method, target, body;	/* body: JSON or empty */
	struct slice headers;	/* further lines, each "Name: value\r\n"; may be empty */
	uint64_t timeout_ms;
	int pieces;		/* deliver the body in pieces as it comes (EVENT_ENGINE_DATA) */
	int hijacks;		/* with pieces: the answer turns the connection into a stream in
				 * both directions. An empty piece: the engine can take input */
};

struct effect_engine_flow {	/* for a hijacked connection */
	uint64_t id;
	struct slice input;	/* write these bytes; then an empty piece follows */
	int closes;		/* then close the sending side */
	int pauses;		/* deliver no output until the next effect without this flag */
};

struct effect_engine_cancel {	/* cancel the call and close its connection */
	uint64_t id;
};

/* API versions that the engine accepts, numbered as by http_path_version. */
struct effect_engine_versions {
	int lowest, highest;
	int is_podman;
};

struct effect_processes {	/* ask the kernel which of these processes still run */
	struct slice lines;	/* "TASK-ID PID CONTAINER-ID\n" */
};

struct task_file {
	struct slice content;	/* owned by the worker or the effects */
	uint32_t uid, gid, mode;
	int is_secret;		/* the content must never be written to a disk */
	int is_resolver;	/* a resolv.conf: add the settings of the engine and the host */
};

/* Write the files that a task's container mounts; file i is named i. Replaces the task's earlier
 * files. */
struct effect_task_files {
	struct slice task_id;
	const struct task_file *files;
	uint32_t count;		/* 0: remove the task's files; no event answers this */
};

/* Overwrite a container's resolv.conf in the engine's folder. The file must stay the same one,
 * because the container has it mounted. */
struct effect_resolver {
	struct slice path, text;
	/* To add or remove, `text` is the address of a DNS server that comes before the others. */
	enum resolver_change { RESOLVER_REPLACE, RESOLVER_ADD, RESOLVER_REMOVE } how;
};

struct effect_publish {		/* answered by EVENT_PUBLISHED */
	struct slice name;	/* of a file in the daemon's runtime folder */
	struct slice body;	/* its new content, whole lines */
	int append;		/* keep the present content, and add this */
};

struct effect_network {		/* for the kernel */
	int family;		/* enum netlink_family in net/netlink.h */
	struct slice messages;
};

/* Search the kernel's table for connections to these addresses. */
struct effect_connections {
	const uint32_t *addresses;	/* in host byte order */
	uint32_t count;
	enum connections_action {
		CONNECTIONS_REMOVE = 1,	/* the client's next packet then reaches another task */
		CONNECTIONS_REMOVE_UNANSWERED = 2,
		CONNECTIONS_REPORT = 4,	/* with EVENT_CONNECTED */
	} action;
};

struct probe_peer {
	int link;		/* index of the interface to the network */
	uint32_t address;	/* of the node's gateway there, in host byte order */
	uint8_t mac[6], own_mac[6];	/* of that gateway, and of this node's */
};

/* Report from now on which of these nodes do not answer (EVENT_SILENT). Replaces the last list. */
struct effect_probe {
	const struct probe_peer *peers;
	uint32_t count;
};

/* The host's firewall lets the packets of our networks pass. Answered by EVENT_FIREWALL, before
 * which no other one is given. */
struct effect_firewall {
	int families;		/* 1: for IPv4; 2: for IPv6, too; 0: restore the former rules */
};

/* Run the process that encrypts the packets between nodes (applets/tunnel), or stop it. */
struct effect_tunnel {
	int is_needed;
};

/* Check this node's connections to the others. Answered by EVENT_CHECKED after some seconds. */
struct effect_check {
	uint64_t id;
	const char *tasks;	/* "TASK-ID PID ...": containers to check them from */
	int is_metrics;		/* collect the node's metrics instead, which takes some ms */
};

/* Save the managers' addresses and the trusted roots. If the role or the root differs from the
 * node's own, renew the certificate and restart in the new role. */
struct effect_node {
	int role;		/* enum node_role */
	int renew;		/* renew the certificate: its issuer is being replaced */
	struct slice trust;	/* PEM of the roots; empty: no change */
	const struct manager_address *managers;
	uint32_t manager_count;
	int has_keyring;	/* only the leader knows the next two; 0: they stay */
	struct slice keyring;	/* these two as in struct session_keyring */
	int acme;
};

/* Restart with another swarmbox, or with this one if that fails. struct worker_program tells the
 * result. */
struct effect_upgrade {
	struct slice binary;
};

struct volume_writer {		/* a running container */
	const char *container;
	int64_t pid;
};

struct effect_transfer {	/* start a job, which EVENT_TRANSFER_DONE ends */
	uint64_t id;
	const struct transfer *what;	/* model/session.h; NULL: cancel the job */
	const char *request;	/* for the sender */
	const struct volume_writer *writers;	/* freeze them while the volumes are read */
	uint32_t writer_count;
	int is_ordered;		/* generations only grow: refuse data that is newer than the
				 * order. At level 1, a manager's restore turns them back */
	int measures;		/* TRANSFER_LIST adds the volumes' sizes */
};

struct effect_transfers {
	int sends;		/* other nodes will ask: a worker, too, needs its cluster port */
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
		struct effect_network network;
		struct effect_firewall firewall;
		struct effect_probe probe;
		struct effect_connections connections;
		struct effect_tunnel tunnel;
		struct effect_check check;
		struct effect_node node;
		struct effect_upgrade upgrade;
		struct effect_transfer transfer;
		struct effect_transfers transfers;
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
/* Returns a number that identifies the format of log lines. */
uint64_t effects_log_kind(const char *format);
/* Adds a log line (printf rules). Does not format a line that it drops. Also drops debug lines
 * when other effects need the room. */
void effects_log(struct effects *e, enum log_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Adds EFFECT_SESSION_SEND with a copy of body. */
void effects_send(struct effects *e, struct address session, struct slice body);
#endif
