/* private.h - the daemon's struct, for its files. I/O.
 *
 *	daemon.c   events and effects, iterations of the loop, start and end
 *	disk.c     the log and the snapshots: recovery, syncing, saving, disk failures
 *	storage.c  the effects on them that the simulator carries out with the same code
 *	links.c    the cluster port: other managers, agents, requests for certificates
 *	join.c     joining a swarm
 *	agent_session.c    the sessions of the node's own agent
 *	address.c  the node's own address
 *	renewal.c    renews the certificate in time, or when the role or the root changes
 *	lock.c     locks and unlocks the data folder
 *	waiting.c  the API while the node is locked, or in no swarm
 *	clients.c  the API's requests and answers; event_merge.c: the engine's events and ours
 *	api_tls.c  the API's port with TLS
 *	engine_calls.c    requests to the engine
 *	engine_choice.c   which engine the running daemon uses; engine_socket.c finds and stores it
 *	network.c  the kernel's network settings; lb, dns and the tunnel
 *	           (helper_process.c); the check of the network (doctor.c)
 *	firewall.c the host's firewalls, and forwarding
 *	helpers.c  the API's socket and the helpers across restarts; standby.c holds that socket
 *	stopping.c between SIGTERM and the stop; service_manager.c asks systemd
 *	docker_socket.c    swarmbox at Docker's own socket
 *	local_api.c    requests that the daemon itself answers
 *	local_node.c   what runs on a worker in the place of a manager
 *	recorder.c records the manager's input to a file
 *	backup_sender.c    answers `swarmbox backup`
 *	page.c     the web page's port; exporter.c: metrics, the node's load, alerts
 *	jobs.c     processes that move images and volumes between nodes
 *	task_files.c   the tasks' secrets and configs
 *	program.c  upgrades: which binary runs next
 *	start.c    the commands that start the daemon
 *	process.c  what all of these use
 *
 * daemon.c carries out effects by calling the others, and they call it back with the events that
 * follow (daemon_deliver); waiting.c also has it listen before there is a manager. clients.c
 * hands requests to engine_calls.c, event_merge.c and waiting.c, which answer through it
 * (daemon_answer). exporter.c tells page.c when the swarm's settings change, and page.c has it
 * answer /metrics. stopping.c has daemon.c stop the node. No other files here call each
 * other both ways.
 */
#ifndef SB_APPLETS_DAEMON_PRIVATE_H
#define SB_APPLETS_DAEMON_PRIVATE_H
#include "applets/daemon/daemon.h"
#include "applets/store/committed.h"
#include "applets/daemon/metrics/exporter.h"
#include "applets/daemon/cluster/families.h"
#include "applets/daemon/processes/helper_process.h"
#include "applets/store/node_file.h"
#include "applets/daemon/metrics/own_problems.h"
#include "applets/daemon/managing/page.h"
#include "applets/daemon/processes/program.h"
#include "applets/daemon/host/service_manager.h"
#include "applets/store/storage.h"
#include "applets/store/identity.h"
#include "applets/daemon/managing/local_node.h"
#include "applets/worker/worker.h"
#include "applets/store/datadir.h"
#include "io/background.h"
#include "io/engine_client.h"
#include "applets/daemon/network/connections.h"
#include "io/netlink.h"
#include "applets/daemon/network/probe.h"
#include "applets/daemon/ports/tls_port.h"
#include "crypt/web.h"
#include "applets/daemon/cluster/agent_client.h"
#include "applets/daemon/cluster/agent_server.h"
#include "applets/daemon/managing/manager_links.h"
#include "applets/daemon/ports/cluster_port.h"
#include "io/api_server.h"

enum who { MANAGER, WORKER };

/* A waiting event, followed by its bytes. */
struct queued;

struct machine {
	struct daemon *daemon;
	enum who who;
	struct effects fx;
	struct loop_timer timer;
};

/* A snapshot that a forked copy of this process is writing. */
struct saving {
	struct loop_child child;
	int result_fd;			/* the copy reports the result here */
};

/* A request for the next certificate. */
struct renewal {
	struct loop_timer timer;
	struct enrol enrol;
	uint64_t id;			/* of the request to this node's own manager; 0 = none */
	int asking;
	int own;			/* 1: this node's own manager was asked */
	int now;			/* 1: the present certificate has the wrong role or
					 * issuer */
	int asked_now;			/* value of `now` when the request was sent */
	struct buf key, request;	/* the new private key in PEM, and the request for it */
};

/* A recording of the manager's input. */
struct recorder {
	int fd;				/* -1: nothing is recorded */
	uint64_t written;
	struct seal_key key;
	struct buf out, snapshot, records;
};

enum { RECORDING_MAX = 32 << 20 };	/* then the node restarts, with a new file */

/* A backup that a forked copy of this process sends to the client. */
struct exporting {
	struct loop_child child;
	int is_running;
};

/* From SIGTERM on. */
struct stopping {
	enum { STOPPING_NOT, STOPPING_ASKS, STOPPING_TELLS, STOPPING_DONE } phase;
	enum stop_reason reason;
	struct loop_child child;	/* lists systemd's jobs */
	int jobs;			/* its output, a file in memory */
	struct loop_timer timer;
	uint64_t began_ms;		/* of STOPPING_TELLS */
	uint64_t until_ms;		/* the end of a wait that makes no progress */
	bool has_ended_lb;
};

struct daemon {
	struct daemon_config *config;
	struct arena arena;
	struct families families;
	struct arena contacts;		/* of config->node.contacts, since links_remember */
	struct loop loop;
	struct datadir dir;
	struct committed committed;
	struct own_problems own_problems;
	struct storage storage;
	struct background log_syncer;
	struct background store_syncer;	/* publishes the leader's snapshot */
	struct saving saving;		/* valid while storage.saving_index is set */
	struct loop_timer probe_timer;	/* after a disk failure: tests whether the disk is writable
					 * again */
	struct exporting exporting;
	struct map jobs;		/* jobs.c, as the next three: id -> struct job_process */
	struct channel *asking;		/* during EVENT_TRANSFER_ASKED */
	const char *copies_dir;
	struct loop_timer sweep_timer, archive_timer;
	struct recorder recorder;
	struct exporter exporter;
	struct page page;
	struct program program;
	struct api_server server;
	struct tls_port api_tls;
	struct engine_client engine;	/* for the worker */
	struct engine_client questions_engine;	/* for users' requests (engine_calls.c) */
	struct engine_question *questions;	/* engine_calls.c */
	struct engine_client events_engine;	/* event_merge.c, as the next */
	struct map event_streams;
	struct loop_timer engine_timer;	/* engine_choice.c: searches while no engine is known */
	struct manager_links peers;
	struct agent_server agents;
	struct agent_server_handler agents_handler;
	struct agent_client agent;		/* only on a worker */
	struct agent_client_handler agent_handler;
	struct identity *trust;		/* our certificate, and the roots that we trust */
	struct tls_info tls_info;	/* for the worker's report, as is the next */
	char tunnel_key[64];		/* public, in base64 */
	char files_dir[FILE_PATH_MAX + 8];	/* task_files.h */
	int is_manager;			/* from the certificate's role */
	struct loop_watch addresses;	/* reports changes of this host's addresses */
	struct loop_timer addresses_timer;
	struct renewal renewal;
	struct enrol question;		/* asks whether this node was removed (renewal.c); channels
					 * NULL: no question is open */
	struct channel_config channels;
	struct cluster_port port;
	struct cluster_port_handler port_handler;
	struct manager_links_handler peers_handler;
	struct manager *manager;	/* NULL on a worker */
	struct local_node *local;	/* of a worker */
	struct worker *worker;
	uint64_t own;			/* the manager's id of our own agent's session */
	uint64_t session;		/* the worker's id of its session; 0: none */
	uint64_t last_session;
	int welcome;			/* on a worker: a leader has sent it something */
	struct machine machines[2];
	struct queued *first, **last;
	int stepping;
	int began;			/* the machines have got their first events */
	int flush_due;
	int api_is_new;			/* running tasks may mount an earlier socket of the API */
	int announced;
	int founder;			/* as in node.json, until the swarm is founded */
	int is_stopping;
	struct stopping stopping;
	int ended;
	int restart;			/* with `ended`: restart from the disk's content */
	int left;			/* this node has left its swarm */
	struct swarm_entry *alone;	/* restart as the swarm's only manager; NULL: do not */
	struct loop_timer restart_timer;
	int listeners[SERVER_LISTENERS];	/* the API's listeners for the next program; -1:
						 * none */
	uint64_t starter;		/* id of the request that started this node (init, join,
					 * unlock), until it is answered; 0: none */
	struct loop_timer starter_timer;
	int status;
	struct loop_timer turn_timer;	/* set when an iteration has more to do than it may */
	struct helper_process lb, acme, dns, tunnel, standby;
	struct arena standby_arena;	/* of its arguments */
	struct problems problems;	/* found by the daemon itself */
	struct netlink_watch links_watch;
	int rules_fd;			/* of netlink_send_kept */
	struct connections connections;
	struct probe probe;
	struct daemon_firewall {
		int has_ipv6;		/* it is open for networks with IPv6, too */
		unsigned ipv6_looks;	/* of the timer, since ip6tables began to refuse */
		struct loop_child script;	/* changes it */
		int output;		/* the script's: descriptor of a file in memory */
		struct loop_timer timer;	/* set while it is open */
		uint64_t legacy;	/* the state of iptables-legacy before the script */
		int has_vrrp;		/* likewise: a program speaks VRRP */
		int has_seen_docker;	/* Docker has had its chain in iptables */
	} firewall;
	struct loop_child check;	/* of the network (doctor.c) */
	uint64_t check_id;		/* of EFFECT_CHECK; 0: no check is running */
	int check_output;		/* descriptor of a file in memory */
	struct api_server_handler server_handler;
	struct engine_client_handler engine_handler, questions_handler, events_handler;
};

/* ---- process.c ---- */

/* The variable that passes config->ready_fd to the next program. */
#define DAEMON_READY_NAME "SWARMBOX_READY_FD"

/* Informs the process that started this daemon, once: "ready\n", "locked\n", or why the node cannot
 * start. */
void daemon_tell(struct daemon *d, const char *text);
/* Restarts from the disk's content after ANSWER_MS, so that open requests are answered. Meanwhile
 * new clients wait for the next program. */
void daemon_restart(struct daemon *d);
/* Pass a descriptor to the next program (exec) in an environment variable. daemon_inherit returns
 * -1 without such a variable. */
void daemon_bequeath(const char *name, int fd);
int daemon_inherit(const char *name);
/* Answers with this HTTP status and an error text. */
void daemon_refuse(struct daemon *d, uint64_t id, int status, const char *why);
/* Handles a manager's message that this node was removed from the swarm. */
void daemon_removed(struct daemon *d);

/* ---- daemon.c ---- */

/* Delivers an event to the manager or worker: at once, or after the current step. */
void daemon_deliver(struct daemon *d, enum who who, struct event *ev);
/* Stops the node in order: a leader hands over. With d->restart, new clients wait. */
void daemon_stop(struct daemon *d);
/* Handles signals and serves the API. Requests that `serves` accepts go to daemon_request. */
int daemon_listen(struct daemon *d, int (*serves)(struct slice method, struct slice target),
		  struct errmsg *msg);
/* Carries out EFFECT_WIPE: removes everything of a node that has left its swarm. New clients wait
 * for the next program. */
void daemon_left(struct daemon *d);

/* ---- helpers.c ---- */

/* Returns 1 if running containers may mount a socket that is dead. has_listener: the previous
 * program has passed the API's socket on. */
int helpers_is_api_new(const struct daemon *d, int has_listener);
/* Notes when the worker has replaced these containers. */
void helpers_check_api(struct daemon *d);
/* Listens with the standby's socket, or else with a new socket. Errors of api_server_listen. */
int helpers_listen(struct daemon *d, struct errmsg *msg);
/* Starts or adopts the standby if the daemon needs it, and applies docker_socket.h. */
void helpers_keep_api(struct daemon *d);
/* Does the same for a request of `swarmbox docker-socket`, and answers it. */
void helpers_docker_socket(struct daemon *d, uint64_t id, bool is_wanted);
/* Takes over from the last daemon, before network_start. */
void helpers_begin(struct daemon *d);
/* Ends the helpers of a node that no longer exists. */
void helpers_end_all(struct daemon *d);
/* Restarts no helper from now on. */
void helpers_release(struct daemon *d);
/* At the end of the process: ends what d->stopping.reason does not spare. */
void helpers_leave(struct daemon *d);

/* ---- stopping.c ---- */

/* Handles SIGTERM and SIGINT; daemon_stop follows, maybe later. */
void stopping_begin(struct daemon *d, int signal);

/* ---- clients.c ---- */

/* Gives a client's request to the manager, or to waiting_request if no manager runs yet. */
void daemon_request(struct daemon *d, struct event *ev);
/* Carry out EFFECT_REPLY and EFFECT_REPLY_CHUNK. */
void daemon_answer(struct daemon *d, const struct effect_reply *x);
void clients_piece(struct daemon *d, const struct effect_reply_chunk *x);
/* Writes the header lines of all answers, always to the same place and with the same length.
 * engines: as for api_version_minor. */
struct slice clients_headers(int engines);
/* Carries out EFFECT_ENGINE_VERSIONS. */
void clients_versions(struct daemon *d, const struct effect_engine_versions *x);
/* For struct api_server_handler; context: the daemon. */
void clients_request(void *context, uint64_t id, const struct http_head *head, struct slice body);
void clients_sent(void *context, uint64_t id);
void clients_gone(void *context, uint64_t id);

/* ---- api_tls.c ---- */

/* The options that name config->tls_files. */
extern const char *const api_tls_options[TLS_FILES];
/* Reads these files, and listens at config->api_tcp. 0, or an error with msg. */
int api_tls_start(struct daemon *d, struct errmsg *msg);
/* Closes the connections; before a restart, keeps the listener for the next program. */
void api_tls_stop(struct daemon *d);

/* ---- event_merge.c ---- */

void event_merge_begin(struct daemon *d);
void event_merge_end(struct daemon *d);
/* Carries out a reply with API_SWARM_EVENTS or API_ALL_EVENTS. */
void event_merge_open(struct daemon *d, const struct effect_reply *x);
/* Takes a piece of such a reply. Returns 0 if the piece belongs to another answer. */
int event_merge_take(struct daemon *d, const struct effect_reply_chunk *x);
/* Frees the stream of that request, if it has one. */
void event_merge_close(struct daemon *d, uint64_t id);

/* ---- disk.c ---- */

/* Creates the manager from the disk's content (recover.h). */
int disk_recover(struct daemon *d, struct errmsg *msg);
/* Syncs the log in a thread; the loop reports the result. Returns 1 if the manager has already
 * heard of it, because the system gives no thread or the log cannot be written. */
int disk_sync_log(struct daemon *d);
/* Carry out EFFECT_SNAPSHOT_STORE, EFFECT_SNAPSHOT_SAVE, EFFECT_LEVEL and EFFECT_RESTART; storage.h
 * has the other effects on the disk. */
void disk_mark(struct daemon *d, const struct effect_level *x);
void disk_store(struct daemon *d, const struct effect_snapshot_store *x);
void disk_save(struct daemon *d, const struct effect_snapshot_save *x);
void disk_restart(struct daemon *d, const struct effect_restart *x);
/* Removes the node's files. */
void disk_wipe(struct daemon *d);
void disk_done(struct daemon *d);

/* ---- recorder.c ---- */

/* Begins the recording at config->record, if that is set. 0, or ERR_IO with msg. */
int recorder_open(struct daemon *d, struct errmsg *msg);
/* Record what recovery reads (recover.h; context: the daemon), and its end. */
void recorder_recovers(void *context);
void recorder_piece(void *context, struct slice piece);
void recorder_record(void *context, uint64_t number, struct slice body);
void recorder_recovered(struct daemon *d, uint64_t seed);
/* Record a step of the manager: call them before and after it. */
void recorder_event(struct daemon *d, const struct event *ev);
void recorder_effects(struct daemon *d, const struct effects *fx);

/* ---- local_api.c ---- */

/* Returns the same as manager_serves, and 1 for the requests that the daemon itself answers. */
int local_serves(struct slice method, struct slice target);
/* Answers the request and returns 1, if it is one of these. */
int local_request(struct daemon *d, uint64_t id, const struct http_head *head, struct slice body);

/* ---- engine_calls.c ---- */

void engine_calls_begin(struct daemon *d);
void engine_calls_end(struct daemon *d);
/* EFFECT_ENGINE_CALL of the worker. */
void engine_calls_start(struct daemon *d, const struct effect_engine_call *x);
/* Takes a request that manager and engine answer together: asks the engine, then gives the request
 * to the manager. 0: it is no such request. */
int engine_calls_ask(struct daemon *d, uint64_t id, const struct http_head *head,
		     struct slice body);
/* Lets the engine answer a request that has been received. */
void engine_calls_pass(struct daemon *d, uint64_t id);
/* Returns this node's networks, until the worker's next step; without a worker, no networks. */
struct netview engine_calls_view(const struct daemon *d, struct arena *a, int with_aliases);
/* The client of a request left. */
void engine_calls_gone(struct daemon *d, uint64_t id);

/* ---- engine_choice.c ---- */

/* Gives the API's socket the engine's group, and searches for an engine until there is one. */
void engine_choice_begin(struct daemon *d);
/* Reads the parameter `engine` of a request that creates the node. *path: in d->arena; NULL if
 * there is none. ERR_INVALID; ERR_IN_USE: the daemon's own --engine names another socket. */
int engine_choice_check(struct daemon *d, struct slice target, const char **path,
			struct errmsg *msg);
/* Sets a new node's engine: that path, or for NULL the result of a new search. */
void engine_choice_take(struct daemon *d, const char *path);

/* ---- backup_sender.c ---- */

/* Answers a request for a backup. */
void backup_request(struct daemon *d, uint64_t id);
void backup_done(struct daemon *d);

/* ---- jobs.c ---- */

/* Also thaws the containers that a killed daemon has left frozen. */
void jobs_init(struct daemon *d);
void jobs_done(struct daemon *d);
/* Carries out EFFECT_TRANSFER. */
void jobs_transfer(struct daemon *d, const struct effect_transfer *x);
/* For struct cluster_port_handler; context: the daemon. */
void jobs_asked(void *context, struct channel *c, struct slice request);
/* Removes all copies of volumes. */
void jobs_wipe(struct daemon *d);

/* ---- links.c ---- */

int links_start(struct daemon *d, struct errmsg *msg);
void links_done(struct daemon *d);
/* Carries out EFFECT_TRANSFERS: opens or closes a worker's cluster port. */
void links_offer(struct daemon *d, int sends);
void links_effect(struct daemon *d, const struct effect *x);
/* Carries out EFFECT_SESSION_DROP for an agent on another node. */
void links_agent_drop(struct daemon *d, const struct effect_session_drop *x);
/* Replies to a node that requested a certificate. Returns 0 if the request was not such a one. */
int links_answer(struct daemon *d, const struct effect_reply *x);
/* Asks this node's own manager, and so the leader, for a certificate: renewal_answer follows
 * later. */
void links_ask(struct daemon *d, struct slice request);
/* Uses and saves `next` as our certificate and trusted roots. Owns `next`, even after an error. */
int links_trust(struct daemon *d, struct identity *next, struct errmsg *msg);
void links_flush(struct daemon *d);
/* Saves where the other managers are, for the next start. Returns 1 if that was not known yet. */
int links_remember(struct daemon *d, const struct manager_address *managers, uint32_t count);
/* Calls links_remember, and lets the agent use these managers (agent_session.c). */
void agent_session_take_managers(struct daemon *d, const struct manager_address *managers,
				 uint32_t count);

/* ---- agent_session.c ---- */

/* Opens the sessions, after EVENT_START of manager and worker. */
void agent_session_begin(struct daemon *d);
void agent_session_end(struct daemon *d);
/* Carry out the worker's EFFECT_SESSION_SEND, the manager's to d->own, and EFFECT_SESSION_DROP of
 * d->own. */
void agent_session_send_up(struct daemon *d, const struct effect_session_send *x);
void agent_session_send_down(struct daemon *d, const struct effect_session_send *x);
void agent_session_restart_own(struct daemon *d);
/* Carries out EFFECT_NODE. */
void agent_session_node(struct daemon *d, const struct effect_node *x);

/* ---- firewall.c ---- */

/* Carries out EFFECT_FIREWALL. While the firewall is open, a timer looks for changes. */
void firewall_set(struct daemon *d, int families);
void firewall_stop(struct daemon *d);

/* ---- network.c ---- */

/* Prepares lb, dns and the tunnel. 0 or an error with msg. */
int network_init(struct daemon *d, struct errmsg *msg);
/* Starts lb and dns, and reports the kernel's interfaces to the worker from now on. */
void network_start(struct daemon *d);
void network_stop_helpers(struct daemon *d);
/* Removes the netmap and lb's keyring: the node has left the swarm. */
void network_wipe(struct daemon *d);
/* EFFECT_NETWORK. */
void network_tell(struct daemon *d, const struct effect_network *x);
/* Starts a program and watches it for its exit. out: its output; -1: it is discarded. Returns 0 if
 * it cannot start. */
int network_start_program(struct daemon *d, struct loop_child *child, const char *path,
			  const char *const *argv, int out);
/* Carries out EFFECT_PROBE. */
void network_probe(struct daemon *d, const struct effect_probe *x);
void network_traffic(struct daemon *d);
/* Gives lb the certificates of an EFFECT_NODE, and starts or stops acme. */
void network_keyring(struct daemon *d, const struct effect_node *x);
/* Carries out EFFECT_TUNNEL. */
void network_tunnel(struct daemon *d, int is_needed);
/* Carries out EFFECT_CHECK. */
void network_check(struct daemon *d, const struct effect_check *x);
/* Carries out EFFECT_PUBLISH. */
void network_publish(struct daemon *d, const struct effect_publish *x);

/* ---- renewal.c ---- */

/* Starts watching the lifetime of d->trust's certificate. */
void renewal_start(struct daemon *d);
/* Renews the certificate at once, because its role or issuer is wrong. */
void renewal_now(struct daemon *d);
/* Handles the answer to the request: an HTTP status, or an error with its reason
 * (applets/daemon/cluster/agent_client.h). */
void renewal_answer(struct daemon *d, int status, struct slice body);
/* Carries out EFFECT_ASK_REMOVED. */
void renewal_ask_removed(struct daemon *d, struct slice address);
void renewal_done(struct daemon *d);

/* ---- lock.c ---- */

/* Locks a new folder from the start if config->unlock_key is set. Call it before anything is sealed
 * in the folder. */
int lock_create(struct daemon *d, struct errmsg *msg);
/* Opens the data folder with an unlock key. 0, or an error of datadir_unlock. */
int lock_try(struct daemon *d, const struct seal_key *key, struct errmsg *msg);
/* Carries out EFFECT_LOCK, and wipes its key. */
void lock_seal(struct daemon *d, const struct effect_lock *x);
/* Stores the folder's key unencrypted, because this node is no longer a manager. */
void lock_open(struct daemon *d);
/* Passes the unlock key to the next program, so that the node need not be unlocked again. */
void lock_bequeath(struct daemon *d);
/* Opens the data folder if the previous program passed its key. */
void lock_inherit(struct daemon *d);

/* ---- waiting.c ---- */

/* Serve the API until a client creates or joins a swarm, and then describe the new node in
 * d->config; or until the data folder is open, which may be at once. If d->ended is set, the
 * process was stopped, or the node has left. 0, or an error with msg. */
int waiting_outside(struct daemon *d, struct errmsg *msg);
int waiting_locked(struct daemon *d, struct errmsg *msg);
/* Lets a locked node pass the engine's requests on, if and only if `docker-socket` is on. */
void waiting_follow_socket(struct daemon *d);
/* Returns 1 if the data folder has no node that could start. */
int waiting_is_outside(struct daemon *d);
void waiting_request(struct daemon *d, const struct event_request *ev);
/* Answers the request that started this node, unless it is already answered: the node is ready (why
 * = NULL), or why it cannot start, with an HTTP status. */
void waiting_answer(struct daemon *d, int status, const char *why);
/* Carries out API_START_ALONE. */
void waiting_alone(struct daemon *d, const struct effect_reply *x);
/* Notes that the node has started, and limits the time until waiting_answer: other managers may be
 * locked, and then there is no leader. */
void waiting_ended(struct daemon *d);

/* ---- join.c ---- */

/* Requests a certificate from the manager at config->node.contacts: sets d->trust and the node's
 * id. Waits for at most 20 s. 0, or an error with msg. */
int join_swarm(struct daemon *d, struct errmsg *msg);
#endif
