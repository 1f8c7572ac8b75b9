/* What the daemon does between SIGTERM and its stop: finds out why it got the signal, and tells the
 * managers. Implements the stopping.c part of processes.h. */
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/child_output.h"
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/processes/processes.h"
#include "applets/daemon/processes/program.h"
#include "applets/daemon/processes/standby.h"
#include "applets/daemon/working/working.h"
#include "io/clock.h"
#include "applets/lib/io/host_root.h"
#include "io/log.h"

enum {
	JOBS_MS = 5000, /* the time limit for systemd's list of jobs */
	JOBS_TEXT_MAX = 1 << 20,
	NOTED_MS = 2000, /* the time limit for a majority to store that the daemon stops */
	/* The time limits for the managers to take the tasks away, and for the tasks to exit.
	 * VACATED_MS covers a drain and the usual grace period, and is below systemd's limit for a
	 * stop. */
	DISMISSED_MS = 5000,
	VACATED_MS = 30000,
	SHUTDOWN_LOOK_MS = 20,
	/* after this much silence, no client is in the middle of a series of requests */
	LULL_MS = 200,
	LULL_WAIT_MS = 2000,
};

static void finish_stopping(struct stopping *s)
{
	loop_timer_clear(s->loop, &s->timer);
	s->phase = STOPPING_DONE;
	s->process->restart = 0;
	daemon_stop(s->process);
}

static void on_lull_time(struct loop_timer *t)
{
	struct stopping *s = t->context;
	uint64_t now_ms = loop_now_ms(s->loop); /* a slow loop turn must not count as silence */
	uint64_t lull_ms = api_server_busy_ms(s->process->server) + LULL_MS;

	if (now_ms < lull_ms && now_ms < s->until_ms) {
		loop_timer_set(s->loop, t, lull_ms);
		return;
	}
	if (now_ms >= lull_ms)
		/* so no client begins a new series of requests */
		api_server_hold(s->process->server);
	finish_stopping(s);
}

/* Stops the daemon during a pause in the clients' requests. Traefik drops its routes if it receives
 * the list of services but then no tasks, so the daemon must not stop between two such requests. */
static void finish_in_lull(struct stopping *s)
{
	if (s->reason != STOP_ASKED || !s->queue->began || !s->node->is_manager) {
		finish_stopping(s);
		return;
	}
	s->phase = STOPPING_TELLS;
	s->until_ms = clock_now_ms() + LULL_WAIT_MS;
	s->timer.call = on_lull_time;
	on_lull_time(&s->timer);
}

static bool is_stop_noted(const struct stopping *s)
{
	if (!s->node->is_manager)
		/* a worker need not wait: its last report is sent before the process ends */
		return true;
	const struct node *n = managing_own_node(s->managing);

	return !n || n->description.is_stopped;
}

/* Returns true once the tasks and the load balancer (lb) have exited for a shutdown, or the wait
 * has timed out. lb is stopped after the tasks, because other nodes may connect to them through
 * it. */
static bool is_host_vacated(struct stopping *s, uint64_t now_ms)
{
	enum shutdown_stage stage = worker_shutdown_stage(s->working->worker);

	if (stage == SHUTDOWN_STOPPING)
		s->until_ms = now_ms + DISMISSED_MS;
	if (stage == SHUTDOWN_AWAITED && now_ms < s->until_ms)
		return false;
	if (stage != SHUTDOWN_STOPPING && !s->has_ended_lb) {
		s->has_ended_lb = true;
		helper_process_stop(&s->helpers->lb);
	}
	return s->has_ended_lb && (!s->helpers->lb.pid || now_ms >= s->until_ms);
}

static void on_shutdown_time(struct loop_timer *t)
{
	struct stopping *s = t->context;
	uint64_t now_ms = clock_now_ms();
	bool is_shutdown = s->reason == STOP_SHUTDOWN;

	if (now_ms >= s->began_ms + (is_shutdown ? VACATED_MS : NOTED_MS) ||
	    (is_shutdown ? is_host_vacated(s, now_ms) : is_stop_noted(s)))
		finish_in_lull(s);
	else
		loop_timer_set(s->loop, t, now_ms + SHUTDOWN_LOOK_MS);
}

static enum exit_reason choose_exit_reason(struct stopping *s)
{
	const char *container = NULL;
	int64_t pid = 0;

	if (!s->queue->began || s->queue->ended || s->process->left ||
	    (s->node->is_manager && managing_node_count(s->managing) < 2))
		return EXIT_REASON_NONE;
	if (s->reason == STOP_SHUTDOWN)
		return EXIT_REASON_SHUTDOWN;
	/* Report a stop with running tasks only if the standby process still answers. If it has
	 * received the signal too, so have dns and the tunnel. */
	if (s->reason == STOP_ASKED &&
	    worker_next_running(s->working->worker, "", &container, &pid) &&
	    standby_ask(s->config->api_path, STANDBY_ASK, NULL) == STANDBY_HAS_DAEMON)
		return EXIT_REASON_STOPPED;
	return EXIT_REASON_NONE;
}

static void tell_exit_reason(struct stopping *s)
{
	s->program->told.exit_reason = choose_exit_reason(s);
	if (s->program->told.exit_reason == EXIT_REASON_NONE) {
		finish_in_lull(s);
		return;
	}
	if (s->reason == STOP_SHUTDOWN)
		log_printf(LOG_INFO, "the host shuts down: other nodes take this node's tasks");
	s->phase = STOPPING_TELLS;
	s->began_ms = clock_now_ms();
	s->until_ms = s->began_ms + DISMISSED_MS;
	s->timer.call = on_shutdown_time;
	loop_timer_set(s->loop, &s->timer, s->began_ms);
	daemon_deliver(s->queue, WORKER, &(struct event){ .kind = EVENT_TIMER });
}

static void on_jobs_listed(struct loop_child *c, int status)
{
	struct stopping *s = c->context;
	char unit[UNIT_NAME_MAX];
	struct buf jobs;

	if (s->phase != STOPPING_ASKS)
		return;
	buf_init(&jobs, JOBS_TEXT_MAX);
	(void)child_output_end(s->jobs, &jobs); /* a part of the list may be enough */
	service_manager_unit_of(getpid(), unit);
	const enum stop_reason told = service_manager_parse_jobs(buf_slice(&jobs), unit);

	/* systemd's job list gives the reason for the stop. But STOP_ALL, as in a container, means
	 * that the helpers exit too, so only a host shutdown overrides it. */
	if (status == 0 && (s->reason != STOP_ALL || told == STOP_SHUTDOWN))
		s->reason = told;
	buf_done(&jobs);
	tell_exit_reason(s);
}

static void on_jobs_late(struct loop_timer *t)
{
	tell_exit_reason(t->context);
}

static bool ask_for_jobs(struct stopping *s)
{
	if (!in_image() && (s->reason != STOP_ASKED || !service_manager_is_systemd()))
		return false;
	s->jobs = child_output_open();
	if (s->jobs < 0)
		return false;
	const pid_t pid = in_image() ? in_image_list_jobs(s->loop, s->jobs) :
				       service_manager_list_jobs(s->loop, s->jobs);

	if (pid < 0) {
		close(s->jobs);
		return false;
	}
	s->child = (struct loop_child){ .call = on_jobs_listed, .context = s };
	loop_child(s->loop, &s->child, pid);
	loop_timer_set(s->loop, &s->timer, clock_now_ms() + JOBS_MS);
	return true;
}

void stopping_begin(struct stopping *s, int signal)
{
	s->process->restart = 0;
	s->process->is_stopping = 1;
	if (s->phase != STOPPING_NOT) {
		if (signal == SIGINT && s->phase != STOPPING_DONE)
			finish_stopping(s);
		return;
	}
	helpers_release(s->helpers);
	s->phase = STOPPING_ASKS;
	s->timer = (struct loop_timer){ .call = on_jobs_late, .context = s };
	s->reason = signal == SIGINT || getenv(HOST_ROOT_IN_IMAGE) ?
			    STOP_ALL :
			    service_manager_take_note(s->config->run_dir);
	if (signal == SIGINT || !ask_for_jobs(s))
		tell_exit_reason(s);
}
