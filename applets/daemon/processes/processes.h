/* processes.h - the daemon's helper processes, and its orderly stop. I/O.
 *
 * The helpers are lb (the load balancer), acme, dns, the encrypted tunnel, and the standby, which
 * keeps the API's socket open. They and the API's socket outlive a restart. This folder calls
 * managing/, working/ and the folders below them.
 *
 * After a restart or a crash, the API's clients wait up to 10 seconds for the next daemon, and the
 * tasks stay on the node if the daemon is back within 15 seconds.
 *
 * After a stop, and while the host shuts down, dns and the tunnel keep running, commands fail at
 * once, and the node receives no new tasks. At a shutdown, lb exits after the tasks. After `leave`,
 * the helpers exit, but the socket still answers.
 *
 * Ctrl-C stops the helpers and closes the socket.
 */
#ifndef SB_APPLETS_DAEMON_PROCESSES_PROCESSES_H
#define SB_APPLETS_DAEMON_PROCESSES_PROCESSES_H
#include "applets/daemon/host/service_manager.h"
#include "applets/daemon/processes/helper_process.h"
#include "base/arena.h"

/* ---- helpers.c ---- */

/* The helpers and the API's socket, across restarts. */
struct helpers {
	struct loop *loop;
	struct daemon_config *config;
	struct problems *problems;
	struct api_server *server;
	struct event_queue *queue;
	struct daemon_process *process;
	struct working *working;
	struct helper_process lb, acme, dns, tunnel, standby;
	struct arena standby_arena; /* owns the standby's arguments */
	int api_is_new; /* running tasks may mount an earlier socket of the API */
	bool is_trial_boot; /* this is the test run of a new binary (program.h) */
};

/* Returns true if running containers may have mounted an earlier API socket that no longer works.
 * has_listener means that this process inherited the API's socket from before a restart. */
bool helpers_is_api_new(const struct helpers *h, int has_listener);
/* Records when the worker has replaced all containers that mounted an earlier API socket. */
void helpers_check_api(struct helpers *h);
/* Listens on the API socket that the standby process has kept open, or else on a new socket.
 * Returns the errors of api_server_listen. */
[[nodiscard]] int helpers_listen(struct helpers *h, struct errmsg *msg);
/* Listens at the read-only socket, like helpers_listen. An error is only logged, because most nodes
 * do not need that socket. */
void helpers_listen_reading(struct helpers *h);
/* Starts or adopts the standby process, which keeps the API's socket open, if the daemon needs it.
 * Applies the `docker-socket` setting (docker_socket.h). */
void helpers_keep_api(struct helpers *h);
/* Does the work of helpers_keep_api for a request of `swarmbox docker-socket`. Returns 0, or an
 * error with msg. */
[[nodiscard]] int helpers_docker_socket(struct helpers *h, bool is_wanted, struct errmsg *msg);
/* Takes over the helper processes from the previous daemon. Call it before network_start. */
void helpers_begin(struct helpers *h);
/* Ends the helpers of a node that no longer exists. */
void helpers_end_all(struct helpers *h);
/* Restarts no helper from now on. */
void helpers_release(struct helpers *h);
/* Stops the helpers that must not outlive a daemon that exits for this reason. */
void helpers_leave(struct helpers *h, enum stop_reason reason);

/* ---- stopping.c ---- */

/* The state of the daemon's stop, from SIGTERM until the exit. */
struct stopping {
	struct loop *loop;
	struct daemon_config *config;
	struct event_queue *queue;
	struct daemon_process *process;
	struct own_node *node;
	struct working *working;
	struct managing *managing;
	struct helpers *helpers;
	struct program *program;
	enum { STOPPING_NOT, STOPPING_ASKS, STOPPING_TELLS, STOPPING_DONE } phase;
	enum stop_reason reason;
	struct loop_child child; /* lists systemd's jobs */
	int jobs; /* the output of `child`, a file in memory */
	struct loop_timer timer;
	uint64_t began_ms; /* when STOPPING_TELLS began */
	/* the time at which the stop gives up waiting, unless there is progress */
	uint64_t until_ms;
	bool has_ended_lb;
};

/* Handles SIGTERM and SIGINT; daemon_stop follows, maybe later. */
void stopping_begin(struct stopping *s, int signal);
#endif
