/* What the daemon does between SIGTERM and its stop: finds out why it got the signal, and tells the
 * managers. Implements the stopping.c part of private.h. */
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>
#include "applets/daemon/host/capture.h"
#include "applets/daemon/processes/standby.h"
#include "applets/daemon/private.h"
#include "applets/manager/state/state.h"
#include "io/clock.h"
#include "io/host_root.h"
#include "io/log.h"

enum {
	JOBS_MS = 5000, /* for systemd's answer */
	JOBS_TEXT_MAX = 1 << 20,
	NOTED_MS = 2000, /* for a majority to store that the daemon stops */
	/* For the managers to take the tasks away, and for the tasks to end. The second covers a
	 * drain and the usual grace period, and is below systemd's limit for a stop. */
	DISMISSED_MS = 5000,
	VACATED_MS = 30000,
	FAREWELL_LOOK_MS = 20,
};

static void finish_stopping(struct daemon *d)
{
	loop_timer_clear(&d->loop, &d->stopping.timer);
	d->stopping.phase = STOPPING_DONE;
	d->restart = 0;
	daemon_stop(d);
}

static bool is_stop_noted(const struct daemon *d)
{
	if (!d->is_manager)
		return true; /* the worker's last report is sent before the process ends */
	const struct node *n = state_node(manager_state(d->manager), d->config->node.node_id);

	return !n || n->description.is_stopped;
}

/* lb ends after the tasks, because other nodes may connect to them through it. */
static bool is_host_vacated(struct daemon *d, uint64_t now_ms)
{
	struct stopping *s = &d->stopping;
	enum vacancy vacancy = worker_vacancy(d->worker);

	if (vacancy == VACANCY_STOPPING)
		s->until_ms = now_ms + DISMISSED_MS;
	if (vacancy == VACANCY_AWAITED && now_ms < s->until_ms)
		return false;
	if (vacancy != VACANCY_STOPPING && !s->has_ended_lb) {
		s->has_ended_lb = true;
		helper_process_stop(&d->lb);
	}
	return s->has_ended_lb && (!d->lb.pid || now_ms >= s->until_ms);
}

static void on_farewell_time(struct loop_timer *t)
{
	struct daemon *d = t->context;
	uint64_t now_ms = clock_now_ms();
	bool is_shutdown = d->stopping.reason == STOP_SHUTDOWN;

	if (now_ms >= d->stopping.began_ms + (is_shutdown ? VACATED_MS : NOTED_MS) ||
	    (is_shutdown ? is_host_vacated(d, now_ms) : is_stop_noted(d)))
		finish_stopping(d);
	else
		loop_timer_set(&d->loop, t, now_ms + FAREWELL_LOOK_MS);
}

static enum farewell choose_farewell(struct daemon *d)
{
	const char *container = NULL;
	int64_t pid = 0;

	if (!d->began || d->ended || d->left ||
	    (d->is_manager && manager_state(d->manager)->objects[OBJECT_NODE].count < 2))
		return FAREWELL_NONE;
	if (d->stopping.reason == STOP_SHUTDOWN)
		return FAREWELL_SHUTDOWN;
	/* If the standby has got the signal, too, so have dns and the tunnel. */
	if (d->stopping.reason == STOP_ASKED &&
	    worker_next_running(d->worker, "", &container, &pid) &&
	    standby_ask(d->config->api_path, STANDBY_ASK, NULL) == STANDBY_HAS_DAEMON)
		return FAREWELL_STOPPED;
	return FAREWELL_NONE;
}

static void say_farewell(struct daemon *d)
{
	struct stopping *s = &d->stopping;

	d->program.told.farewell = choose_farewell(d);
	if (d->program.told.farewell == FAREWELL_NONE) {
		finish_stopping(d);
		return;
	}
	if (s->reason == STOP_SHUTDOWN)
		log_printf(LOG_INFO, "the host shuts down: other nodes take this node's tasks");
	s->phase = STOPPING_TELLS;
	s->began_ms = clock_now_ms();
	s->until_ms = s->began_ms + DISMISSED_MS;
	s->timer.call = on_farewell_time;
	loop_timer_set(&d->loop, &s->timer, s->began_ms);
	daemon_deliver(d, WORKER, &(struct event){ .kind = EVENT_TIMER });
}

static void on_jobs_listed(struct loop_child *c, int status)
{
	struct daemon *d = c->context;
	struct stopping *s = &d->stopping;
	char unit[UNIT_NAME_MAX];
	struct buf jobs;

	if (s->phase != STOPPING_ASKS)
		return;
	buf_init(&jobs, JOBS_TEXT_MAX);
	(void)capture_end(s->jobs, &jobs); /* a part of the list may be enough */
	service_manager_unit_of(getpid(), unit);
	if (status == 0 && jobs.len)
		s->reason = service_manager_parse_jobs(buf_slice(&jobs), unit);
	buf_done(&jobs);
	say_farewell(d);
}

static void on_jobs_late(struct loop_timer *t)
{
	say_farewell(t->context);
}

static bool ask_for_jobs(struct daemon *d)
{
	struct stopping *s = &d->stopping;

	if (s->reason != STOP_ASKED || !service_manager_is_systemd())
		return false;
	s->jobs = capture_open();
	pid_t pid = s->jobs < 0 ? -1 : service_manager_list_jobs(&d->loop, s->jobs);

	if (pid < 0)
		return false;
	s->child = (struct loop_child){ .call = on_jobs_listed, .context = d };
	loop_child(&d->loop, &s->child, pid);
	loop_timer_set(&d->loop, &s->timer, clock_now_ms() + JOBS_MS);
	return true;
}

void stopping_begin(struct daemon *d, int signal)
{
	struct stopping *s = &d->stopping;

	d->restart = 0;
	d->is_stopping = 1;
	if (s->phase != STOPPING_NOT) {
		if (signal == SIGINT && s->phase != STOPPING_DONE)
			finish_stopping(d);
		return;
	}
	helpers_release(d);
	s->phase = STOPPING_ASKS;
	s->timer = (struct loop_timer){ .call = on_jobs_late, .context = d };
	s->reason = signal == SIGINT || getenv(HOST_ROOT_IN_IMAGE) ?
			    STOP_ALL :
			    service_manager_take_note(d->config->run_dir);
	if (!ask_for_jobs(d))
		say_farewell(d);
}
