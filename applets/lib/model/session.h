/* session.h - the messages between a manager and a node's agent. Pure.
 *
 * Both directions are JSON objects, one for each message, encoded by the tables (MODEL_STORE). The
 * manager sends struct session_order with one member set beside `assign`. The agent sends struct
 * session_report. In a command or a log, a NUL and a piece's bytes may follow the object.
 *
 * Assignments begin with one complete message; incremental ones follow. Each names the version that
 * it applies to and the version that it results in. An agent that detects a gap reports `resync`
 * and gets a complete message again.
 */
#ifndef SB_MODEL_SESSION_H
#define SB_MODEL_SESSION_H
#include "applets/lib/model/node.h"
#include "applets/lib/model/problem.h"
#include "applets/lib/model/restic.h"
#include "applets/lib/model/task.h"
#include "applets/lib/model/transfer.h"

enum { SESSION_TRANSFERS_MAX = 2000 };	/* of one node: they travel in one message */

/* A named volume of the node's engine. */
struct session_holding {
	const char *name;
	uint64_t generation;	/* this and the next three: as in struct volume_holder */
	int is_empty, is_shared;
	uint64_t options;
	uint64_t *bytes;	/* on the disk; only after `measure_volumes`, and if it is known */
	uint64_t step, identity;	/* as in struct volume_holder, like `displaced` */
	struct strings displaced;
	int is_behind;		/* the mark does not descend from the one in TRANSFER_KEEP */
	/* Of a folder: its path leads to another disk than at its last start. Then it is listed
	 * even if it is missing, without an identity. */
	int is_off_disk;
	int is_refilled;	/* the user has replaced that folder by one with files */
	uint64_t line;		/* of its mark */
	uint64_t former_bytes;	/* the part of `bytes` in `displaced`; only in `stored` */
	struct strings edited;	/* as in struct volume_holder, like the next two */
	int files;
	struct strings tracked;
	const char *device;	/* as in struct volume_holder, like the next two */
	int is_special;
	int64_t replaceable_at;
};

/* What has become of a content since the swarm has last marked it, at a start or a copy. */
enum content_state {
	CONTENT_UNKNOWN,	/* it has no mark, or its disk does not tell */
	CONTENT_UNCHANGED,
	CONTENT_CHANGED,
	CONTENT_CHECKOUT,	/* it has a repository of git */
};

/* Data on a node that no task may need: a volume's own content, or a replaced one beside it. */
struct session_content {
	const char *name;	/* of the volume */
	const char *ending;	/* of a path in `displaced`, as ".before-12"; NULL: its own */
	uint64_t generation;	/* of that content; 0: not known */
	uint64_t bytes;
	int state;		/* enum content_state */
};

/* The last whole copy in a folder of the node's DATA/copies. */
struct session_stored {
	const char *folder;
	struct strings volumes;
	uint64_t generation;
	uint64_t age_ms;	/* since its last change */
	uint64_t step;
};

enum { SESSION_STORED_VOLUMES_MAX = 200 };	/* of one copy: as many as a group may have */

/* All of them, in one or more reports in a row. Sent in each
 * session, after each change, and after `measure_volumes`. */
struct session_holdings {
	struct list items;	/* struct session_holding */
	struct list copies;	/* struct session_stored; only in the first list of a session */
	/* struct session_holding with only `bytes`, if is_measured: of copies, and content beside
	 * the volume. A name may occur several times. */
	struct list stored;
	struct list contents;	/* struct session_content, if is_measured */
	/* struct session_holding with a stack's `name`, and the `bytes` of its containers' logs;
	 * only after `measure_logs`. A name may occur several times. */
	struct list logs;
	int more;		/* the next report continues the list */
	int is_measured;	/* it answers `measure_volumes` */
	/* The identity (lineage.h) of the engine's folder of volumes; 0: not known. A volume that
	 * vanishes together with that folder was not removed: its disk is missing. */
	uint64_t store;
};

extern const struct table session_stored_table;

enum image_state {
	IMAGE_HELD,
	IMAGE_COMING,	/* the node has the transfer of its second copy, */
	IMAGE_FAILED,	/* which has failed several times */
};

struct session_image {
	const char *key;	/* pushed or named, see engine/own_tags.h */
	const char *config;	/* the digest of its configuration; NULL: not known */
	int state;		/* enum image_state */
	/* With either of these, the item only answers transfer_copy.images: `key` is the named key,
	 * and the node holds nothing for the swarm. */
	int is_absent;		/* the engine has no image of that name */
	int is_local;		/* it was built or loaded here, and came from no registry */
};

enum { SESSION_IMAGES_MAX = 1000 };	/* tags of one node; it leaves further tags alone */

/* All images that a node holds for the swarm. Sent in each session, and after each change. */
struct session_images {
	struct list items;	/* struct session_image */
};

/* A peer has stored a copy durably, or a job with volumes has failed. */
struct session_copied {
	const char *task_id;	/* as in the transfer, like generation and is_final */
	uint64_t generation;
	uint64_t age_ms;
	int is_final;
	const char *err;
	uint64_t causes;	/* enum cause */
	uint64_t step;		/* of the peer's copy; 0: not known */
	/* With an error: this node's disk has no room for the job. Without one, from level 8 on:
	 * the copy is stored, but the node has no room to unpack it. */
	int is_full;
	int is_draft;		/* no copy was made, but the move's target is ready */
	const char *obstacle;	/* as in struct volume_copy */
};

enum round_stage {
	ROUND_QUESTION,	/* the peer has these copies intact: are they still current? */
	ROUND_ANSWER,	/* the home has scanned its volumes, and these copies are */
	ROUND_REMINDER,	/* the peer tells a new leader what the earlier answers were */
};

enum { ROUND_COPIES_MAX = 200 };	/* of one message */

/* A message of an idle round (worker/transfers/idle_rounds.c). The leader passes a question on to
 * the home, and the answer to the peer. */
struct session_round {
	int stage;		/* enum round_stage */
	uint64_t id;		/* the peer chooses it */
	const char *node_id;	/* of the other end */
	int64_t asked_at;	/* the swarm's time when the leader passed the question on */
	uint64_t patience_ms;	/* the peer waits so long for the answer */
	struct list copies;	/* struct idle_copy */
};

extern const struct table session_round_table;

struct session_assign {
	int complete;		/* replaces all earlier assignments */
	int more;		/* the next message continues this set: do not remove missing tasks
				 * yet */
	uint64_t applies_to;	/* 0 for a complete message */
	uint64_t results_in;
	struct list tasks;	/* struct task: this node's tasks in state ASSIGNED or later that
				 * are new, or changed in a way that the agent must act on; a new
				 * status alone does not count */
	struct strings removed;	/* ids of tasks that the swarm has deleted: remove their
				 * containers */
	struct list networks;	/* struct network: new ones that the tasks use */
	struct strings networks_removed;	/* ids of networks that this node no longer needs */
	struct strings netmap;	/* records that changed, as JSON (net/netmap.h); in a complete
				 * message, all of them */
	int netmap_more;	/* the next message continues these records; tasks come after the
				 * last one */
	int has_transfers;	/* the next field replaces the last list, as with `complete` */
	struct list transfers;	/* struct transfer_message */
};

/* The data of a secret or config, sent before the first task that uses it. The agent keeps it in
 * memory as long as it has such a task. */
struct session_payload {
	const char *id;
	const char *data;	/* base64 */
	int is_template;	/* the agent evaluates it for each task */
};

enum {
	LOG_PIECE_MAX = 16 << 10,	/* `bytes` of a log in one report: 26 ms on 5 Mbit/s */
	LOG_TEXT_MAX = 32 << 10,	/* bytes in its `data`, before base64 */
};

/* Requests a task's log, or a check of the node's network. The agent answers with session_log
 * pieces that have the same id.
 *
 * The logs that one client reads on a node form a flow, and share its credit. An order with a flow
 * and without an id raises the credit, or ends the flow with `cancel`. */
struct session_logs {
	uint64_t id;
	uint64_t flow;
	uint64_t credit;	/* how many pieces with `bytes` the flow may send in all */
	const char *task_id;
	int check;		/* no log, but the problems that the node finds */
	int metrics;		/* no log, but the node's metrics */
	const char *requests_of;	/* the id of a request log: that log instead */
	int cancel;		/* the client has disconnected: stop */
	int stdout_too, stderr_too, follow;
	int details;		/* each line begins with what log options such as `labels` add */
	const char *since;	/* as in the engine's API; NULL: from the beginning */
	const char *tail;	/* "all" or a number of lines; NULL: all */
};

/* A user's command, as the engine takes it (Engine API: ContainerExec). */
struct exec_command {
	struct strings cmd, env;
	const char *user, *working_dir;
	int tty, attach_stdin, attach_stdout, attach_stderr;
	int detach;	/* the answer ends with status 0 when the command has started */
};

enum {
	EXEC_REQUEST_MAX = 128 << 10,	/* bytes of a client's struct session_exec */
};

enum {
	ARCHIVE_GENERATION = 1,		/* of a staged copy */
	ARCHIVE_PIECE_MAX = 192 << 10,	/* bytes of input in one request: each is a round trip */
	ARCHIVE_REQUEST_MAX = ARCHIVE_PIECE_MAX / 3 * 4 + 1024,
};

/* Runs a command in a task's container, or an archive's job. The first order has task_id and
 * command, or `archive`, or `is_engine`. Each later order has credit, or cancel, or else is input,
 * which the agent confirms with `written`. */
struct session_exec {
	const char *id, *task_id;	/* internal, as the next two */
	uint64_t credit;	/* how many pieces of output the agent may send in all */
	int cancel;		/* the client has disconnected */
	struct exec_command command;
	struct transfer_message *archive;	/* internal */
	int is_engine;		/* internal: input and output are a connection to the engine */
	int is_raw;		/* internal: both ends may send `bytes` in place of `data` */
	const char *data;	/* base64 of standard input */
	int close;		/* standard input ends after the data */
	uint64_t height, width;	/* of the terminal; 0: unchanged */
	struct slice bytes;	/* of standard input; they follow the object */
};

/* A piece of a new swarmbox: the body of POST /nodes/ID/upgrade. The agent answers with the
 * `offset` to send next, or `end` (it runs that version), or `err` (it keeps its version). */
struct session_upgrade {
	const char *id;		/* internal */
	const char *version;
	uint64_t offset;	/* in the file */
	const char *data;	/* base64 */
	const char *sha256;	/* of the file, in hex: the file is complete, try it */
	uint64_t level;		/* internal: the lowest level that the file may have */
	const char *build;	/* of version_build_names; NULL: any build of the version will do */
};

/* Answers struct session_exec with output, or `written`, or `end`; and struct session_upgrade. */
struct session_output {
	const char *id;		/* internal */
	const char *stream;	/* "stdout" or "stderr" */
	const char *data;	/* base64 */
	int written;		/* internal: the engine has the last input */
	int end;
	int64_t *exit_code;	/* with end, unless there is an error */
	const char *err;
	uint64_t offset;
	struct slice bytes;	/* of "stdout"; they follow the object */
};

/* The node's role, the managers' addresses and the trusted roots. Sent first in each session, and
 * again when one of them changes. */
struct session_node {
	int role;			/* enum node_role */
	struct strings managers;	/* "ADDRESS:PORT" */
	struct strings manager_ids;	/* node ids of those managers */
	const char *trust;		/* PEM of the roots */
	uint64_t heartbeat_ms;		/* 0: HEARTBEAT_USUAL_MS */
	int wants_mounts;		/* always set; see worker/session/older_swarm.c */
	int limits_logs;		/* see LIMIT_LOGS_LABEL */
	int prunes_images;		/* see PRUNE_IMAGES_LABEL */
	int is_autonomous;		/* see node_is_autonomous */
	int follows_manager;		/* see FOLLOW_MANAGER_LABEL */
	int renew;			/* renew the certificate: its issuer is being replaced */
};

/* The certificates for the node's lb. Comes with each session_node, unless there are none. */
struct session_keyring {
	const char *data;	/* lib/routes/keyring.h */
	int acme;		/* run the process that gets automatic certificates */
};

/* What a running task uses, in answer to `measure`. */
struct session_usage {
	const char *task_id;
	int64_t cpu_ns;		/* CPU time since its container started */
	int64_t memory_bytes;	/* without the file cache */
};

/* In answer to `count_requests`. */
struct session_traffic {
	const char *service_id;
	uint64_t requests;	/* HTTP requests that this node's lb has received since its start */
};

enum {
	SESSION_FIGURES_MS = 60000,
	SESSION_FIGURES_MAX = 500,	/* routes: so many fit into a report */
};

/* What a node's lb has counted for a route in the last SESSION_FIGURES_MS. */
struct session_figure {
	const char *service_id, *route;
	uint64_t requests, errors;	/* the errors are 5xx */
	const char *latency;		/* as from latency_build (routes/latency.h) */
};

/* In answer to `measure_routes`. */
struct session_figures {
	struct list items;	/* struct session_figure, of the routes that have had requests */
	int is_partial;		/* there are more than SESSION_FIGURES_MAX */
};

/* What a node's lb has answered for a route that fails there, or that the leader watches. Times are
 * ages, because the clocks differ. */
struct session_answers {
	const char *service_id, *route;
	uint64_t answers, errors;	/* since the last report; the errors are 5xx */
	uint64_t first_ms, last_ms;	/* that period */
	/* The first report: it has the node's error streak (error_streak.h), which may be empty. */
	int is_past;
	uint64_t good_ms;	/* with is_past: when the route last worked; 0: not known */
};

/* Until the next such order or session, the node reports `answers` for these services' routes. */
struct session_watch {
	struct strings service_ids;
};

/* In answer to `asks_images`: what services need, now or for a rollback. */
struct session_needed {
	uint64_t id;		/* of the question */
	struct strings keys;	/* of own_tags_of_need */
};

struct session_order {
	struct session_assign *assign;
	struct session_node *node;
	struct session_keyring *keyring;
	struct session_logs *logs;
	struct session_exec *exec;
	struct session_upgrade *upgrade;
	struct session_payload *payload;
	struct strings measure;	/* ids of this node's tasks whose usage the manager wants */
	int count_requests;	/* the manager wants `traffic` */
	int measure_routes;	/* the manager wants `figures` */
	struct session_watch *watch;
	int measure_volumes;	/* the manager wants `holdings` with their sizes */
	int measure_logs;	/* with measure_volumes: and with their `logs` */
	struct session_needed *needed;
	struct session_round *round;
	int is_clone;		/* another host runs this node: stop acting as it */
	int leave;		/* remove every container and network of ours, then report `left` */
};

struct session_status {
	const char *task_id;
	struct task_status status;
};

struct session_log {
	uint64_t id;
	/* The next bytes of the engine's frames (docker/logmux.h); they follow the object. */
	struct slice bytes;
	int lacks_details;	/* with bytes: the engine ignores the order's `details` */
	/* Or base64 of text that needs no credit: a check's result, or a hook's lines, each with a
	 * timestamp in front. */
	const char *data;
	const char *stream;	/* of `data`: "stdout" or "stderr" */
	int end;
	const char *err;	/* why the log ended early, or NULL */
	int is_gone;		/* with err: the task has no container */
	int is_broken;		/* with err: the log has lines that were not sent */
};

enum { SESSION_LOAD_MS = 5000 };

/* What a node's host uses. Measured every SESSION_LOAD_MS. Sent at the start of a session, and
 * once in each heartbeat. */
struct session_load {
	uint64_t number;	/* counts the measurements; not encoded */
	uint64_t cpu_percent;	/* of all CPUs, since the last measurement */
	uint64_t memory_used, memory_bytes;
	uint64_t disk_used, disk_bytes;		/* of the fullest file system that the node needs */
	uint64_t cert_left_s;	/* of a certificate whose renewal is overdue; else 0 */
};

/* All present problems of the node. Sent after each change, and in a new session if it has any. */
struct session_problems {
	struct list items;	/* struct problem */
	/* Likewise: PROBLEM_COMPOSE for each further project that Docker's Compose runs there. Only
	 * the leader knows whether the swarm has such a project, too. */
	struct list strays;
};

struct session_report {
	struct list statuses;	/* struct session_status; only the newest one of each task */
	struct node_description *description;	/* when it changed */
	const char *node_message;	/* in every report: "" if the engine answers, else why it
					 * does not; NULL: not asked yet */
	int gave_up;		/* the engine has been silent for so long that the node's tasks
				 * should run elsewhere */
	const struct session_load *load;	/* such a report has nothing else */
	struct session_log *log;		/* likewise */
	struct session_problems *problems;	/* likewise */
	struct session_output *output;		/* likewise */
	struct list answers;			/* likewise; struct session_answers */
	struct session_figures *figures;	/* likewise */
	struct session_round *round;		/* likewise */
	struct session_usage *usage;
	struct session_copied *copied;
	struct restic_report *backup;
	struct session_holdings *holdings;
	struct session_images *images;
	uint64_t asks_images;	/* the id of a question, before a prune; 0: none */
	struct list traffic;	/* struct session_traffic */
	struct list attach;	/* struct task: wanted attachments (task_is_attachment). Only their
				 * id, which the agent chooses, their service_name and one network
				 * count */
	const char *clone_name;	/* in every report of a host that has got `is_clone` */
	/* While no leader has answered the session for some seconds: ids of the tasks whose
	 * containers do not run, and of the services that run. Only the node's own manager reads
	 * them. */
	struct strings stopped, served;
	int has_stopped;	/* the report has these lists, which may be empty */
	int resync;
	int left;
};

enum {
	/* The limit for one message. A larger complete set continues in incremental messages. */
	SESSION_TASKS_MAX = 500,
	/* Bytes of a report. The leader reads a whole report in one step of some ms, whatever is in
	 * it: a node in hostile hands could otherwise delay its heartbeats. */
	SESSION_REPORT_MAX = 256 << 10,
	SESSION_TRAFFIC_MAX = 3000,	/* services in `traffic`: so many fit into a report */
	/* JSON values in a report. Small values take most of the time: only text costs little. */
	SESSION_VALUES_MAX = 16 << 10,
};

/* Returns 1 if a report is within these limits. Reads the text only once, and does not parse it. */
int session_report_fits(struct slice report);
/* Appends a piece's bytes, which may be empty, to a message's object. */
void session_add_bytes(struct buf *message, struct slice bytes);
/* Shortens a message to its object, and returns the bytes that have followed it. */
struct slice session_cut_bytes(struct slice *message);

extern const struct table session_order_table, session_report_table, session_node_table;
extern const struct table exec_command_table, session_exec_table, session_output_table;
extern const struct table session_upgrade_table, session_logs_table;
extern const struct table session_holding_table, session_holdings_table;
extern const struct table session_images_table;
#endif
