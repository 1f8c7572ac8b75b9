/* private.h - shared by the worker's files: its tasks, networks, calls and log streams. Pure.
 *
 * Only the answer to an inspection changes what we know about a container; an engine event merely
 * causes an inspection. A task's next call is chosen only when there is room for it, so the queues
 * never contain outdated calls.
 */
#ifndef SB_APPLETS_WORKER_PRIVATE_H
#define SB_APPLETS_WORKER_PRIVATE_H
#include "applets/worker/bridges/host_networks.h"
#include "applets/worker/network/data_plane.h"
#include "applets/worker/images/pulls.h"
#include "applets/worker/images/retained.h"
#include "applets/worker/worker.h"
#include "base/map.h"
#include "crypt/sha256.h"
#include "docker/container.h"
#include "docker/logmux.h"

enum {
	/* Calls that keep the engine busy: more of them would only wait inside the engine (for
	 * locks or the disk). */
	WORKER_CALLS_MAX = 16,
	/* Calls that mostly wait: stops, with a grace period each. */
	WORKER_SLOW_MAX = 64,
	WORKER_LOGS_MAX = 64,		/* simultaneous log streams, with one connection each */
	WORKER_COMMANDS_MAX = 32,	/* users' commands in tasks, with two calls each */
	WORKER_ARCHIVES_MAX = 8,	/* of these, exports and imports, with a process each */
	WORKER_ATTACHES_MAX = 16,	/* calls for clients' containers */
	/* Measurements of tasks at once. An engine before API 1.41 takes a second for each. */
	WORKER_MEASURES_MAX = 8,
	WORKER_CALLS_ALL = WORKER_CALLS_MAX + WORKER_SLOW_MAX + WORKER_LOGS_MAX +
			   2 * WORKER_COMMANDS_MAX + PULLS_MAX + 1 +
			   WORKER_ATTACHES_MAX + WORKER_MEASURES_MAX + 7,
	WORKER_TASKS_MAX = 20000,	/* on one node, including tasks being removed */
	WORKER_NETWORKS_MAX = 4096,
	WORKER_GONE_MAX = 16,		/* networks that are removed before their events arrive */
	WORKER_ID_MAX = 64,		/* length of a container's id in hex; a task's id has 25
					 * characters */
	WORKER_LOG_PIECE = 32 * 1024,	/* bytes of log in one message */
	REPORT_QUIET_MS = 20,		/* after a pause of this length, a status is sent at
					 * once, */
	REPORT_DELAY_MS = 100,		/* otherwise after this time, together with others, */
	REPORT_BATCH = 100,		/* or as soon as there are this many */
	NETMAP_RETRY_MS = 1000,
	NETMAP_SPARE = 64 * 1024,	/* a file of this size is never too large */
	ENGINE_RETRY_MIN_MS = 100,
	ENGINE_SETTLED_MS = 5000,	/* after this time the engine counts as stable: a later
					 * failure starts with the shortest retry */
	PROCESSES_TEXT_MAX = WORKER_TASKS_MAX * 160,	/* two ids and a number for each task */
};

#define WORKER_EARLY_LEADER "the managers' swarmbox is too old for this node, which only keeps " \
	"its containers running: install this node's version on all managers, and restart them " \
	"together"

/* The state of a task's container, which determines the next call (table in lifecycle.c). */
enum phase {
	PHASE_HELD,	/* the engine's containers are not listed yet, or the task is not assigned
			 * yet */
	PHASE_IMAGE,	/* checks whether the image exists */
	PHASE_PULL,	/* waits for a registry (pulls.h) */
	PHASE_FETCH,	/* waits for the image from another node (duties.c) */
	PHASE_NETWORK,	/* waits for its networks */
	PHASE_FILES,	/* writes its secrets and configs */
	PHASE_VOLUMES,	/* creates its volumes: only on Podman */
	PHASE_CREATE,
	PHASE_INSPECT,	/* reads the state of the container */
	PHASE_CONNECT,	/* connects the networks that the create request did not
			 * contain */
	PHASE_READY,	/* created; waits for the desired state RUNNING */
	PHASE_START,
	PHASE_RUNNING,	/* runs, healthy or not yet */
	PHASE_REJOIN,	/* runs, and waits to be connected to a network again (early_bridges.c) */
	PHASE_CHECK,	/* runs, with a health check in progress: only on Podman */
	PHASE_STOP,
	PHASE_DEAD,	/* ended; the container may be kept as history */
	PHASE_REMOVE,
	PHASE_ATTACHED,	/* only keeps a user's container in a network (attach.c) */
	PHASE_COUNT,
};

struct worker_task {
	char id[WORKER_ID_MAX + 1];	/* the task's id; for a container without that label, the
					 * container's id */
	struct arena arena;		/* owns spec */
	struct task *spec;		/* the manager's last version; NULL: not assigned (yet) */
	uint64_t generation;		/* the last complete assignment that contained it */
	int removed;			/* remove the container, then forget the task */
	enum phase phase;
	uint64_t call;			/* the engine call in progress, or 0 */
	int queued;			/* 1: in a run queue */
	struct worker_task *next_run;
	uint64_t retry_ms;		/* do nothing before this time; 0: no delay */
	unsigned tries;			/* number of consecutive failures of the last call */
	/* the container: */
	char container[WORKER_ID_MAX + 1];	/* the engine's id, or "" */
	int running;			/* at the last inspection */
	int lives;			/* the engine does not answer, but the task's process
					 * runs */
	int ran;			/* it was running at some time: only then it is kept as
					 * history */
	int is_new;			/* this process has created it */
	int listed;			/* the engine's list contains it (while adopting
					 * containers) */
	int again;			/* an event arrived during the inspection: inspect again */
	int unhealthy;			/* it is being stopped for being unhealthy */
	int is_evicted;			/* it is being stopped because the host shuts down */
	int awaits_guests;		/* it must stop, but its guests do so first (guests.h) */
	int stop_signal;		/* as in struct container */
	uint64_t signalled_ms;		/* the engine or a user has told it to end; if it still runs
					 * at this time, it has ignored that. 0: no signal */
	uint64_t stop_ms;		/* when to stop it: set once all nodes know that it will
					 * stop; 0: not yet */
	int may_be_connected;		/* the kernel has not reported it idle since we asked */
	uint64_t drain_end_ms;		/* open connections postpone stop_ms until then */
	uint64_t check_ms;		/* when a health check is due, on Podman; 0: never */
	char checked[64];		/* start of the last check, in the engine's format */
	int may_have_files;	/* it may have files of secrets and configs, also from an earlier
				 * daemon */
	int has_resolver;	/* its files include a resolv.conf */
	int writing_files;	/* waits for EVENT_TASK_FILES */
	uint32_t mounts_ready;		/* so many of its mounts have passed PHASE_VOLUMES */
	uint32_t attached;		/* number of connected networks, in the order of the spec */
	int may_lack_network;		/* it is or was in an early bridge (early_bridges.c) */
	uint32_t rejoins;		/* how often it was connected again */
	enum image_origin origin;	/* of the engine's image, */
	uint64_t looked;		/* at this tick of pulls.c */
	struct errmsg why;		/* why no registry or node has given it */
	int is_impatient;		/* it asks other nodes while the registry is silent */
	int has_fetched;		/* another node has sent its image */
	int looks_for_id;		/* its pushed image lacks our tag */
	char image_id[OWN_TAG_SIZE];	/* the engine's id of its pushed image, or "" */
	int is_restored;		/* its volumes have the content of their copy */
	/* the reported status: */
	int state;			/* enum task_state; never goes back */
	int dirty;
	int end_known;			/* the manager knows that it has ended: do not report
					 * that */
	const char *message;		/* a string literal */
	int is_fetching;		/* while it prepares: it wants other nodes' image */
	struct errmsg err;
	uint64_t err_causes;		/* enum cause; 0 stands for CAUSE_OTHER */
	int64_t timestamp;
	int64_t pid, exit_code;
	uint64_t mac;			/* as in struct container_status, like the next */
	int has_other_dns;
	struct arena seen;		/* owns ports, and the next two */
	/* Of a user's container that was created without this network's dns; else NULL: */
	const char *resolv_path, *gateway;
	struct list ports;		/* struct port_config */
};

enum presence { NET_ABSENT, NET_UNKNOWN, NET_PRESENT };

enum net_call { NET_CREATE, NET_INSPECT, NET_REMOVE, NET_DISCONNECT };

struct task_bridge {
	char id[WORKER_ID_MAX + 1];
	struct arena arena;	/* owns spec and name */
	const struct network *spec;	/* NULL: found in the engine, but not assigned */
	const char *name;
	uint64_t generation;
	enum presence presence;	/* in the engine */
	enum net_call asked;	/* kind of the call in progress */
	int wanted;		/* a task waits for it */
	int removed;
	int has_interface;	/* on Podman: its bridge exists */
	int checking;		/* a network of that name exists: check whether it is ours */
	int is_early;		/* the engine's network must be replaced (early_bridges.c) */
	enum net_call early_step;	/* the next call for that, */
	char early_container[WORKER_ID_MAX + 1];	/* and whom it disconnects */
	int replaces_early;	/* the kernel may not have reported that bridge's removal yet */
	uint64_t retry_ms;
	unsigned tries;
};

struct gone_bridge {
	char id[WORKER_ID_MAX + 1], name[WORKER_ID_MAX + 2];
	uint64_t shown_until_ms;
};

struct log_stream {
	uint64_t id;			/* the manager's id of the stream */
	uint64_t call;
	struct logmux mux;
	struct buf lines[LOGMUX_STREAMS];	/* incomplete lines */
};

enum call_kind {
	CALL_NONE, CALL_ENGINE, CALL_EVENTS, CALL_TASK, CALL_NETWORK, CALL_LOG, CALL_USAGE,
	CALL_ATTACH, CALL_COMMAND, CALL_PRUNE, CALL_PULL, CALL_STOCK, CALL_INFO,
	CALL_HOST_NETWORKS,
	CALL_ARCHIVE,	/* not to the engine: the connection of an archive's job */
};

struct call {
	uint64_t id;
	enum call_kind kind;
	int slow;
	void *owner;	/* struct worker_task, task_bridge, log_stream, attach_request, pull or
			 * task_command */
};

enum engine_state {
	ENGINE_DOWN,		/* waits until engine_retry_ms */
	ENGINE_VERSION,		/* in these four states, one call is in progress */
	ENGINE_INFO,
	ENGINE_NETWORKS,
	ENGINE_CONTAINERS,
	ENGINE_UP,
};

struct run_queue {
	struct worker_task *first, *last;
};

/* What the leader has heard of the engine's volumes, and what it must hear (holdings.c). */
struct holdings {
	int is_wanted;			/* in this session */
	int wants_options;		/* likewise */
	int has_sent_copies;		/* likewise */
	uint64_t list_job, measure_job;	/* 0: none runs */
	int is_outdated;		/* the result of list_job may miss a change of ours */
	uint64_t due_ms, listed_ms;	/* start of the next list, and of the last */
	unsigned tries;
	uint8_t sent[SHA256_LEN];	/* digest of the last list; zeros: always send the next */
	enum { SIZES_UNWANTED, SIZES_WANTED, SIZES_KNOWN } sizing;
	struct arena sizes_arena;
	struct list sizes;		/* struct session_holding, by name */
};

struct worker {
	struct worker_config config;
	struct rng rng;
	/* for the current step: */
	struct effects *fx;
	uint64_t now_ms;
	int64_t wall_ns;
	/* the engine: */
	enum engine_state engine;
	struct errmsg engine_why;	/* why it does not answer; "": it answers */
	unsigned engine_tries;
	struct docker_versions versions;
	char engine_dir[256];
	int lacks_memory_limits;	/* the engine accepts and discards them */
	uint64_t engine_retry_ms, engine_up_ms;
	uint64_t engine_heard_ms;	/* when it last sent something */
	uint64_t engine_check_ms;	/* when to check whether it still answers */
	uint64_t check_call;		/* the call for that check, or 0 */
	uint64_t info_ms, info_call;	/* when to ask for its description again; that call */
	uint64_t silent_ms;		/* when the current or last period of silence began; 0: it
					 * was never silent */
	int gave_up;			/* silent for too long: report that other nodes should run
					 * this node's tasks */
	struct lines events;
	struct arena description_arena;
	struct node_description description;
	int described;
	/* calls in progress: */
	uint64_t last_call;
	struct call calls[WORKER_CALLS_ALL];
	unsigned quick, slow;		/* number of calls for tasks */
	struct run_queue quick_run, slow_run;
	struct task_bridge *net_busy;		/* the network with a call in progress: only one at
						 * a time */
	int net_is_early;		/* that call is one of early_bridge_request */
	int net_check;			/* networks may need a call */
	/* the manager: */
	int session_up, synced;
	uint64_t session, version, generation;
	int has_said_farewell;		/* farewell.c, as the next */
	int is_vacating;		/* the node reports that it is down */
	int settled;			/* the complete first assignment has arrived */
	int has_early_leader;		/* its assignments are refused */
	int leaving, left;
	/* published ports that lb cannot serve on this node: */
	struct map ports_errors;	/* "SERVICE-ID tcp/80" -> struct errmsg */
	size_t netmap_bytes;		/* size of lb's netmap file; 0: write it as a whole */
	int netmap_new;			/* the netmap has changed since the last answer */
	struct errmsg netmap_why;	/* why that file cannot be written; "": it can */
	int netmap_settled;		/* the complete first netmap of the session has arrived */
	uint64_t netmap_retry_ms;	/* when to try writing it again; 0: not needed */
	struct data_plane plane;
	int plane_due;			/* recompute the kernel's settings */
	uint64_t plane_retry_ms;	/* when to send settings again that the kernel refused; 0:
					 * it refused none */
	uint64_t ipv6_retry_ms;		/* likewise, for the table of IPv6 */
	uint64_t ipv6_pause_ms;		/* before the last such attempt */
	enum firewall {
		FIREWALL_UNKNOWN,	/* the engine has restarted and may have changed it */
		FIREWALL_SHUT, FIREWALL_OPEN, FIREWALL_OPEN_IPV6,
	} firewall, firewall_asked;	/* firewall_asked UNKNOWN: no request is under way */
	enum tunnel_state { TUNNEL_UNKNOWN, TUNNEL_STOPPED, TUNNEL_RUNS } tunnel;
	int tunnel_rules_due;		/* another program has removed them */
	struct kernel_refusal {
		int is_open;		/* the kernel refused the last messages */
		int is_lasting;		/* and no removed interface explains that; it is logged */
		uint64_t since_ms;
	} refused[NETLINK_RULES + 1];	/* by family */
	int drain_check;		/* ask the kernel for connections of stopping tasks */
	int firewall_again;		/* the firewall has changed since the request */
	uint64_t firewall_retry_ms;	/* when to repeat a failed request; 0: not needed */
	unsigned firewall_tries;
	struct buf firewall_rules;	/* of the last answer */
	struct arena routes_arena;	/* owns routes and interfaces */
	struct strings routes, interfaces;	/* the host's, for the node's description */
	struct host_networks host_networks;
	struct ip second_address;	/* for the description; may be not set */
	uint64_t rebuild_ms;		/* when to look for removed bridges; 0: not needed */
	/* tasks, networks and their data: */
	struct map tasks, networks;
	struct gone_bridge gone[WORKER_GONE_MAX];	/* the last networks that were removed */
	unsigned gone_count;
	struct map payloads;		/* id -> data of a secret or config */
	int payloads_check;		/* a payload may have lost its last living task */
	struct map logs;		/* by id, 8 bytes big-endian */
	struct map commands;		/* id -> struct task_command */
	struct buf binary;		/* a new swarmbox, as far as it has arrived */
	struct arena measure_arena;	/* owns to_measure */
	struct strings to_measure;	/* ids of tasks whose usage the manager wants */
	uint32_t measured;		/* how many of them have been measured, or are */
	struct attach_request *attaches;	/* clients that wait for a container's address */
	struct pulls pulls;
	struct stock stock;
	/* transfers between nodes: */
	struct map duties;		/* of struct duty */
	struct arena duties_arena;
	unsigned jobs[TRANSFER_ACTIONS][2];	/* how many run: for volumes, for images */
	char fetcher[WORKER_ID_MAX + 1];	/* id of the task that fetches its image, or "" */
	uint64_t fetcher_ms;		/* since when it waits for the leader's sources */
	int stores_volumes;		/* the last leader had wants_holdings */
	struct holdings holdings;
	struct prune *prune;		/* a client's request, or NULL */
	/* reports and the timer: */
	struct problems problems;	/* found by the worker itself */
	uint64_t problems_sent;		/* the changes of both lists that this session knows */
	int has_sent_problems;		/* the leader has a list that is not empty */
	unsigned dirty;
	int news;			/* the description or the engine's state must be sent */
	int description_due;
	uint64_t load_number, load_session;	/* of the last load that was sent */
	uint64_t sent_ms, report_ms;
	uint64_t retry_ms;		/* the earliest retry of a task or network; 0: none */
	uint64_t timer_ms;		/* the last deadline set */
};

/* ---- problems.c: the node's list of problems ---- */

/* Sends the leader the worker's and the driver's problems, if they have changed. */
void problems_report(struct worker *w);
/* Makes the engine's warnings about a task's new container, or "", those of its service. */
void problems_task_created(struct worker *w, const struct worker_task *t, const char *warnings);
/* Drops these warnings if the task was its service's last on this node. */
void problems_task_ended(struct worker *w, const struct worker_task *t);

/* ---- calls.c: engine calls in progress ---- */

/* Sends a request. more: the body arrives in pieces. Returns the call's id. There must be room. */
uint64_t call_start(struct worker *w, enum call_kind kind, void *owner,
		    const struct docker_request *request, int more);
/* Only enters a call into the table. There must be room. */
struct call *call_add(struct worker *w, enum call_kind kind, void *owner);
void call_cancel(struct worker *w, uint64_t id);
/* Cancels all calls for this owner, which is about to be freed. */
void call_forget(struct worker *w, const void *owner);
/* Returns the call, or NULL if it was cancelled. */
struct call *call_find(struct worker *w, uint64_t id);
/* Removes an answered call from the table and returns it. */
struct call call_end(struct worker *w, struct call *c);
void call_cancel_all(struct worker *w);

/* ---- engine_sync.c: connects to the engine and adopts its containers ---- */

/* Starts connecting: requests the engine's version. Ends in ENGINE_UP or engine_sync_lost. */
void engine_sync_probe(struct worker *w);
/* Checks whether a quiet engine still answers. */
void engine_sync_check(struct worker *w);
/* Handles the answer to CALL_INFO: the engine may have new plug-ins or labels. */
void engine_sync_info(struct worker *w, const struct event_engine_reply *ev);
void engine_sync_reply(struct worker *w, const struct event_engine_reply *ev);
/* Reports that the engine answers again, once all containers have been inspected: it may have ended
 * them, and other nodes must not connect to them in between. */
void engine_sync_settled(struct worker *w);
void engine_sync_events(struct worker *w, struct slice piece);
/* Cancels all calls and tries again soon. why: one line. */
void engine_sync_lost(struct worker *w, struct slice why);
/* Handles EVENT_PROCESSES: decides what happens to the tasks while the engine is silent. */
void engine_sync_processes(struct worker *w, struct slice living);

/* ---- task.c: the life of a task, with one call at a time ---- */

struct worker_task *task_get(struct worker *w, struct slice id);
/* Returns the task with that id, and creates it if needed; NULL if there are too many. */
struct worker_task *task_add(struct worker *w, struct slice id);
void task_free(struct worker_task *t);
/* Applies the manager's version of a task. */
void task_assign(struct worker *w, struct worker_task *t, const struct task *spec);
void task_remove(struct worker *w, struct worker_task *t);
/* Returns 1 if its next call mostly waits. */
int task_is_slow(const struct worker_task *t);
/* Queues a changed task: its next call is chosen when there is room. */
void task_run(struct worker *w, struct worker_task *t);
/* Runs queued tasks as long as there is room. */
void task_pump(struct worker *w);
void task_reply(struct worker *w, struct worker_task *t, const struct event_engine_reply *ev);
void task_event(struct worker *w, const struct docker_event *event);
/* Handles EVENT_TASK_FILES. */
void task_files_written(struct worker *w, const struct event_task_files *ev);
/* Marks the container's state as unknown, after losing the engine. */
void task_hold(struct worker *w, struct worker_task *t);
/* Queues the tasks whose retry is due. */
void task_retry(struct worker *w);
void task_fail(struct worker *w, struct worker_task *t, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void task_changed(struct worker *w, struct worker_task *t);

/* ---- bridges.c: networks ---- */

struct task_bridge *bridge_get(struct worker *w, struct slice id);
struct task_bridge *bridge_add(struct worker *w, struct slice id, struct slice name);
void bridge_free(struct task_bridge *n);
void bridge_assign(struct worker *w, const struct network *spec);
void bridge_remove(struct worker *w, struct task_bridge *n);
/* Returns 1 if the network exists, 0 if it will be created, ERR_NOT_FOUND if it is unknown. */
int bridge_need(struct worker *w, struct slice id);
/* Checks the task's networks again before the next use, after a container could not be created. */
void bridge_doubt(struct worker *w, const struct task *t);
/* Handles the start of a container. For a network's first container, Podman sets the bridge's MAC
 * address, which removes our neighbour entries even if the address stays the same. */
void bridge_started(struct worker *w, const struct task *t);
/* Handles a network's event: if a user has removed the network, perhaps with "docker system prune",
 * it is created again when it is needed. */
/* Creates the bridges that the engine should have, and another program has removed. */
void bridge_rebuild(struct worker *w, struct buf *messages);
void bridge_event(struct worker *w, const struct docker_event *event);
void bridge_pump(struct worker *w);
void bridge_reply(struct worker *w, struct task_bridge *n, const struct event_engine_reply *ev);

/* ---- early_bridges.c: replaces the networks of the early version ---- */

struct bridge;
/* Sets n->early_step from the network's inspection. Returns why it cannot be replaced now, or
 * NULL. */
const char *early_bridge_plan(struct worker *w, struct task_bridge *n, const struct bridge *b);
/* Returns the call of n->early_step. */
struct docker_request early_bridge_request(struct arena *a, const struct task_bridge *n);
/* The engine no longer has the early network: ours is wanted, and its tasks are inspected. */
void early_bridge_gone(struct worker *w, struct task_bridge *n);
/* Returns 1 if a task in PHASE_REJOIN waits for that network. */
int early_task_waits_for(const struct worker_task *t, const struct task_bridge *n);
/* Fails and stops a task whose container cannot get back into a network. */
void early_task_fail(struct worker *w, struct worker_task *t, const char *why);

/* ---- attach.c: users' containers in the swarm's networks ---- */

/* Answer a client: with JSON, and with an error's text. */
void attach_answer(struct worker *w, uint64_t client, int status, struct slice body);
void attach_refuse(struct worker *w, uint64_t client, int status, const char *why);
/* Handles a client's request for which worker_serves returned 1, except a prune. */
void attach_take(struct worker *w, const struct event_request *ev);
/* Makes the next step for each waiting request. */
void attach_pump(struct worker *w);
void attach_reply(struct worker *w, struct attach_request *r, const struct event_engine_reply *ev);
/* Handles an event of a user's container: it may have left a network. */
void attach_event(struct worker *w, const struct docker_event *event);
/* After losing the engine: refuses the requests that it had received, and repeats the other calls
 * later. */
void attach_lost(struct worker *w);
/* Returns 1 if a client's request waits for this task. */
int attach_is_wanted(const struct worker *w, const char *task_id);
/* Ends a task whose container is no longer in its network, so that the managers can use the address
 * again. */
void attach_end(struct worker *w, struct worker_task *t);
void attach_done(struct worker *w);

/* ---- attached.c: a user's container that is in a network of the swarm ---- */

/* Notes what the managers must know about the container: its MAC address, and whether it asks other
 * DNS servers, too. index: of the task's network in c; or the number of c's networks. */
void attached_saw(struct worker *w, struct worker_task *t, const struct container *c,
		  uint32_t index);
/* Takes dns out of the resolv.conf of a container that has left the network. */
void attached_left(struct worker *w, struct worker_task *t);
/* Returns 1 if the managers store these facts, and pass them on to all nodes. */
int attached_is_known(const struct worker *w);

/* ---- shown_networks.c: the swarm's networks in the engine's answers ---- */

/* Keeps the name of a network that is being forgotten, for its last events. */
void shown_networks_gone(struct worker *w, const struct task_bridge *n);

/* ---- status.c: reports to the manager ---- */

void status_resync(struct worker *w);
void status_log(struct worker *w, const struct session_log *log);
void status_output(struct worker *w, struct session_output *output);
/* Sends a report with `usage`, `traffic`, `copied` or `holdings`. */
void status_usage(struct worker *w, struct session_report *report);
/* Asks for attachments: struct task (model/session.h). */
void status_attach(struct worker *w, const struct list *attach);
/* Sets the node's description, except for its certificate, which worker_config provides. Copies
 * *d. */
void status_describe(struct worker *w, const struct node_description *d);
/* Sends reports that are due, or sets the timer for them. */
void status_flush(struct worker *w);
/* Sends all reports at once. */
void status_all(struct worker *w);

/* ---- usage.c: what tasks use ---- */

/* Measures what these tasks use, and reports each. Tasks of earlier orders come first. */
void usage_order(struct worker *w, const struct strings *task_ids);
/* Handles EVENT_TRAFFIC: reports the requests of each service. */
void usage_traffic(struct worker *w, struct slice lines);
void usage_reply(struct worker *w, const struct worker_task *t,
		 const struct event_engine_reply *ev);

/* ---- port_errors.c: published ports that lb cannot serve here ---- */

void port_errors_done(struct worker *w);
/* Reads lb's status file (lb_status in applets/lb/routing/lb.h). whole: the earlier lines are void. */
void port_errors_status(struct worker *w, struct slice status, int whole);
/* Writes the changes of the netmap for lb and dns, and retries until that succeeds. */
void port_errors_publish(struct worker *w);
void port_errors_retry(struct worker *w);
/* Handles EVENT_PUBLISHED. why: the error, or empty. */
void port_errors_published(struct worker *w, struct slice why);
/* Returns why a port of the task's service is not served, or NULL. *causes: set if another program
 * has the port; may be NULL. */
const char *port_errors_error(const struct worker *w, const struct worker_task *t,
			      uint64_t *causes);

/* ---- payloads.c: secrets and configs ---- */

void payloads_done(struct worker *w);
void payloads_take(struct worker *w, const struct session_payload *payload);
/* Notes that an assignment was applied: the tasks of earlier payloads have arrived. */
void payloads_assigned(struct worker *w);
/* Wipes payloads that no living task uses. Called at the end of a step. */
void payloads_sweep(struct worker *w);
/* Returns 1 if the task uses secrets or configs. */
int payloads_has(const struct worker_task *t);
/* Writes the task's files; EVENT_TASK_FILES reports the result. 0; ERR_NOT_FOUND: the manager must
 * send the data again; ERR_INVALID or ERR_LIMIT with msg: an owner is not a number, or an error in
 * a template. */
int payloads_write(struct worker *w, struct worker_task *t, struct errmsg *msg);
/* Returns what templates know of this node. */
struct template_node task_template_node(const struct worker *w);
/* Removes the files of a task that has ended. */
void payloads_remove_files(struct worker *w, struct worker_task *t);

/* ---- kernel.c: networks and ports in the node's kernel ---- */

/* Handles changes of the netmap, or that this node leaves the swarm. */
void kernel_netmap(struct worker *w);
/* Handles EVENT_LINKS: interfaces, addresses, and rules that other programs have removed. */
void kernel_links(struct worker *w, struct slice messages);
/* Removes the bridge of a network that the engine has removed: Podman leaves it behind if our VXLAN
 * device was still connected when the last container ended. */
void kernel_drop_bridge(struct worker *w, const char *network_id);
/* Creates the bridge of the ingress network. Podman would wait for the first container, but a node
 * without tasks forwards clients, too. */
void kernel_add_ingress(struct worker *w, const char *network_id);
/* Handles lb's status file. */
void kernel_ports(struct worker *w, struct slice status, int whole);
void kernel_answered(struct worker *w, const struct event_network_done *ev);
/* Sends refused settings again, if that is due. */
void kernel_retry(struct worker *w);
/* Sets our firewall rules again, as after the engine's restart, which may put its rules first. */
void kernel_check_firewall(struct worker *w);
void kernel_firewall(struct worker *w, const struct event_firewall *ev);
/* Stops new connections to the tasks of these nodes. */
void kernel_silent(struct worker *w, struct slice peers);
/* Sends the changed settings to the kernel. */
void kernel_run(struct worker *w);
/* While leaving: returns 1 if the kernel has none of our settings left. */
int kernel_is_clean(const struct worker *w);

/* ---- resolver.c: a task's own resolv.conf, the file after its secrets and configs ---- */

/* Returns the file's text, valid in this step; NULL: the task uses the engine's file. */
const char *resolver_text(struct worker *w, const struct task *t);
/* Adds the file to the mounts of t, a shallow copy of the task for its create request. */
void resolver_mount(struct worker *w, struct task *t);
/* Returns one network of the task, with the names that the engine must not look up there. */
struct network_attachment resolver_attachment(struct worker *w, const struct task *t, uint32_t i);
/* Does that for all networks of a shallow copy of a task. */
void resolver_hide_names(struct worker *w, struct task *t);
/* Makes a running container that was created without our DNS server use it, unless the user has
 * chosen how it resolves names. */
void resolver_replace(struct worker *w, const struct worker_task *t);

/* ---- drain.c: lets the connections of a task end before it is stopped ---- */

/* Returns 1 if a running task that must stop should wait, and sets its retry_ms. */
int drain_must_wait(struct worker *w, struct worker_task *t);
/* Asks the kernel about all waiting tasks at once. */
void drain_run(struct worker *w);
/* Handles EVENT_CONNECTED. */
void drain_connected(struct worker *w, const struct event_connected *ev);

/* ---- log_streams.c: log streams ---- */

void log_stream_free(struct log_stream *l);
void log_stream_order(struct worker *w, const struct session_logs *order);
void log_stream_data(struct worker *w, struct log_stream *l, struct slice piece);
/* Handles EVENT_CHECKED. */
void log_stream_checked(struct worker *w, const struct event_checked *ev);
/* Ends a stream. err: why it ended early, or NULL. */
void log_stream_end(struct worker *w, struct log_stream *l, const char *err);
/* Ends a stream with the engine's answer. */
void log_stream_reply(struct worker *w, struct log_stream *l, const struct event_engine_reply *ev);
/* Ends all streams, and sends err to the manager if there is a session. */
void log_stream_end_all(struct worker *w, const char *err);

/* ---- binary.c: upgrades ---- */

/* Returns the level of the binary that runs (model/level.h). */
uint32_t binary_level(const struct worker *w);
void binary_order(struct worker *w, const struct session_upgrade *order);

/* ---- commands.c: users' commands in tasks ---- */

struct task_command;
void commands_order(struct worker *w, const struct session_exec *order);
void commands_data(struct worker *w, struct task_command *c, struct slice bytes);
void commands_reply(struct worker *w, struct task_command *c, const struct event_engine_reply *ev);
/* Makes the next step for each command. */
void commands_pump(struct worker *w);
/* Disconnects from all commands, and tells the manager why if there is a session. */
void commands_end_all(struct worker *w, const char *why);
/* Handles EVENT_TRANSFER_DONE. Returns 0 if the job was not that of an archive. */
int commands_job_ended(struct worker *w, const struct event_transfer_done *ev);
void commands_done(struct worker *w);

/* ---- archives.c: the jobs that export a volume or stage an archive ---- */

struct archive_job;
/* Returns NULL if the order's `archive` is invalid. */
struct archive_job *archives_new(const struct session_exec *order);
void archives_free(struct archive_job *j);	/* j may be NULL */
/* Returns 1 if the job may start now: no task of an exported volume is just starting. */
int archives_may_start(struct worker *w, const struct archive_job *j);
/* Starts the job. Its connection is the call with the same id. */
void archives_start(struct worker *w, struct archive_job *j, uint64_t id);
/* Returns 1 if a task that the export does not freeze may write to its volume. */
int archives_has_new_writer(struct worker *w, const struct archive_job *j);

/* ---- duties.c: images and volumes between nodes ---- */

/* Replaces the list of struct transfer, which is copied. */
void duties_assign(struct worker *w, const struct list *transfers, int is_new_session);
/* Asks for the image of a task in PHASE_FETCH, unless another task is fetching. */
void duties_fetch(struct worker *w, struct worker_task *t);
/* Returns the second copies that this node should get: struct session_image, for this step. */
struct list duties_spares(struct worker *w);
void duties_asked(struct worker *w, const struct event_transfer_asked *ev);
void duties_ended(struct worker *w, const struct event_transfer_done *ev);
/* Returns 1 if the task must not create or start its container yet; duties.c then runs it again. */
int duties_hold_task(struct worker *w, const struct worker_task *t);
/* Returns 1 if the swarm copies a volume of the task. */
int duties_copy_task(struct worker *w, const struct task *t);
/* Adds the names of the volumes that the swarm needs here to the map, as its keys. */
void duties_volumes(struct worker *w, struct map *names);
/* Repeats the checks and restores that are still listed: the engine may have lost volumes. */
void duties_doubt(struct worker *w);
/* Starts the jobs that are due. */
void duties_pump(struct worker *w);
void duties_done(struct worker *w);

/* ---- writers.c: the tasks that use volumes ---- */

/* Returns the engine's names of the task's named volumes, valid in this step. */
struct strings writers_volumes(struct worker *w, const struct task *t);
/* Returns 1 if the task mounts one of these volumes. */
int writers_mounts(struct worker *w, const struct task *t, const struct strings *names);
/* Returns 1 if a container of another task is in the way of a job with the duty's volumes. */
int writers_block(struct worker *w, const struct transfer *x);
/* Sets the containers that a copy must freeze, with `first` in front. */
void writers_list(struct worker *w, const struct worker_task *first, struct effect_transfer *job);

/* ---- holdings.c: tells the leader which volumes the engine has ---- */

void holdings_init(struct worker *w);
void holdings_done(struct worker *w);
/* Handles wants_holdings; 0 also when a session begins or ends. */
void holdings_want(struct worker *w, int is_wanted);
/* The same for the digests of the volumes' options. */
void holdings_want_options(struct worker *w, int is_wanted);
/* Handles measure_volumes. */
void holdings_measure(struct worker *w);
/* Lists the volumes again, and drops the result of a list that has begun. must_send: the leader
 * waits for the list, even if it is the same. */
void holdings_changed(struct worker *w, int must_send);
/* Handles an engine's event about a volume. */
void holdings_event(struct worker *w, struct slice name);
/* Handles EVENT_TRANSFER_DONE. Returns 0 for the job of a duty. */
int holdings_ended(struct worker *w, const struct event_transfer_done *ev);
/* Starts the jobs that are due. */
void holdings_pump(struct worker *w);

/* ---- prune.c: a client prunes volumes ---- */

/* Handles a client's request for which worker_prunes returned 1. */
void prune_take(struct worker *w, const struct event_request *ev);
/* Begins or refuses a request that waits. */
void prune_pump(struct worker *w);
void prune_reply(struct worker *w, const struct event_engine_reply *ev);
/* After losing the engine: refuses a request that has begun. */
void prune_lost(struct worker *w);
void prune_done(struct worker *w);

/* ---- worker.c ---- */

/* Makes sure that the timer runs at when_ms or earlier. */
void worker_retry_at(struct worker *w, uint64_t when_ms);
/* Returns 2^tries x first_ms, at most max_ms, minus a random part of up to a quarter. */
uint64_t worker_backoff(struct worker *w, unsigned tries, uint64_t first_ms, uint64_t max_ms);

/* ---- farewell.c ---- */

#define FAREWELL_SHUTDOWN_TEXT "its host shuts down"

/* Acts on the program's farewell. */
void farewell_run(struct worker *w);
/* Adds the farewell to a report. */
void farewell_report(const struct worker *w, struct session_report *report);
#endif
