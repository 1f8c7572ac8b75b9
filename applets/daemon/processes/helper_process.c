/* Implements helper_process.h. */
#include "applets/daemon/processes/helper_process.h"
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/host/service_manager.h"
#include "applets/lib/io/helper.h"
#include "io/log.h"
#include "io/spawn.h"
#include "applets/lib/model/problem.h"

enum {
	RESTART_MS = 1000,	/* between two starts */
	ENDS_MAX = 3,		/* so many ends in a row are a problem, */
	PROVEN_MS = 15000,	/* until a process has run so long */
	/* Bytes of the status file read at once: some hundred ports. The helper handles traffic
	 * from outside, so whatever it writes must not keep the daemon busy. */
	STATUS_PIECE = 32 << 10,
};

const char *const helper_process_applets[HELPER_APPLETS] = { "lb", "acme", "dns", "tunnel" };

static void start_helper(struct helper_process *p);

static void count_helper_end(struct helper_process *p, const char *how)
{
	loop_timer_clear(p->loop, &p->proof);
	if (++p->ends >= ENDS_MAX && p->problems)
		problems_set(p->problems, PROBLEM_HELPER, p->applet, how);
}

static void forget_helper_ends(struct helper_process *p)
{
	loop_timer_clear(p->loop, &p->proof);
	p->ends = 0;
	if (p->problems)
		problems_clear(p->problems, PROBLEM_HELPER, p->applet);
}

static void on_helper_proven(struct loop_timer *t)
{
	forget_helper_ends(t->context);
}

/* Restarts the helper at once, unless it has ended soon after its start. */
static void restart_helper(struct helper_process *p, const char *how, int number)
{
	uint64_t now_ms = loop_now_ms(p->loop), next_ms = p->started_ms + RESTART_MS;
	const int was_replaced = p->is_replaced;

	p->pid = p->is_replaced = 0;
	if (p->is_stopped)
		return;
	if (was_replaced) {
		loop_timer_set(p->loop, &p->restart, now_ms + 1);
		return;
	}
	/* No log line yet: the signal that has ended it may be on its way to the daemon, too. */
	snprintf(p->ending, sizeof(p->ending), "%s %d", how, number);
	count_helper_end(p, p->ending);
	loop_timer_set(p->loop, &p->restart, next_ms > now_ms ? next_ms : now_ms + 1);
}

static void on_exit_of_child(struct loop_child *c, int status)
{
	struct helper_process *p = c->context;

	if (!p->is_stopped)
		p->failure = status;
	restart_helper(p, WIFSIGNALED(status) ? "signal" : "status",
		       WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
}

static void on_exit_of_adopted(struct loop_watch *w, uint32_t events)
{
	struct helper_process *p = w->context;

	(void)events;
	loop_close(p->loop, w);
	restart_helper(p, "process", (int)p->pid);
}

static void on_restart(struct loop_timer *t)
{
	struct helper_process *p = t->context;

	if (p->ending[0])
		log_printf(LOG_ERROR, "%s ended (%s): restarting it", p->applet, p->ending);
	p->ending[0] = '\0';
	start_helper(p);
}

static void read_status(struct helper_process *p)
{
	char path[HELPER_PATH_MAX];
	struct buf lines;
	int whole, more;

	helper_own_path(p->netmap, p->applet, p->status_suffix, path);
	buf_init(&lines, STATUS_PIECE);
	more = file_tail_read(&p->status_tail, path, STATUS_PIECE, &lines, &whole, NULL);
	if (more >= 0)
		p->status(p->context, buf_slice(&lines), whole);
	if (more > 0)
		loop_timer_set(p->loop, &p->status_rest, loop_now_ms(p->loop) + 1);
	buf_done(&lines);
}

static void on_status(struct file_watch *w)
{
	read_status(w->context);
}

static void on_status_rest(struct loop_timer *t)
{
	read_status(t->context);
}

static int adopt_running(struct helper_process *p)
{
	int fd, is_same_program;
	pid_t pid = helper_find(p->netmap, p->applet, &is_same_program);

	if (!is_same_program || p->is_outdated)
		return 0;
	fd = (int)syscall(SYS_pidfd_open, pid, 0);
	if (fd < 0)
		return 0;
	p->adopted.call = on_exit_of_adopted;
	p->adopted.context = p;
	if (loop_watch(p->loop, &p->adopted, fd, EPOLLIN) < 0) {
		close(fd);
		return 0;
	}
	p->pid = pid;
	service_manager_shelter(pid);
	return 1;
}

static void start_helper(struct helper_process *p)
{
	char host[FILE_PATH_MAX + 16];
	const char *argv[] = { "swarmbox", p->applet, "--netmap", p->netmap,
			       p->api_path ? host : NULL, NULL };
	const int streams[] = { p->input, p->output, SPAWN_OURS };
	/* SIGHUP is ignored until the helper blocks it, and reads it from its loop. */
	const struct spawn_program helper = {
		.path = SPAWN_SELF, .argv = p->argv ? p->argv : argv, .loop = p->loop,
		.streams = p->argv ? streams : NULL, .closes_others = true,
		.ignored_signal = SIGHUP };
	struct errmsg msg = { { 0 } };
	pid_t pid;

	if (p->api_path)
		snprintf(host, sizeof(host), "--host=unix://%s", p->api_path);
	pid = spawn_start(&helper, &msg);
	p->started_ms = loop_now_ms(p->loop);
	if (pid < 0) {
		log_printf(LOG_ERROR, "%s cannot start: %s", p->applet, msg.text);
		if (pid != ERR_LIMIT)	/* a lack of processes is not the binary's fault */
			p->failure = SPAWN_FAILED << 8;
		p->pid = 0;
		count_helper_end(p, msg.text);
		loop_timer_set(p->loop, &p->restart, p->started_ms + RESTART_MS);
		return;
	}
	p->pid = pid;
	p->is_outdated = 0;
	service_manager_shelter(pid);
	loop_child(p->loop, &p->child, pid);
	if (p->ends)
		loop_timer_set(p->loop, &p->proof, p->started_ms + PROVEN_MS);
}

int helper_process_init(struct helper_process *p, struct loop *l, const char *run_dir,
		    struct errmsg *msg)
{
	char path[HELPER_PATH_MAX];

	p->loop = l;
	p->child.call = on_exit_of_child;
	p->child.context = p;
	p->restart.call = on_restart;
	p->restart.context = p;
	p->proof = (struct loop_timer){ .call = on_helper_proven, .context = p };
	p->status_watch.call = on_status;
	p->status_watch.context = p;
	p->status_rest.call = on_status_rest;
	p->status_rest.context = p;
	helper_process_netmap(run_dir, p->netmap);
	if (!p->user)
		return 0;
	if (helper_make_folder(p->netmap, p->applet, p->user, msg) < 0 ||
	    helper_share(p->netmap, p->applet, msg) < 0)
		return ERR_IO;
	helper_own_path(p->netmap, p->applet, p->status_suffix, path);
	return file_watch_start(&p->status_watch, l, path, msg);
}

void helper_process_start(struct helper_process *p)
{
	p->is_stopped = 0;
	/* A helper that is still ending starts again when it has ended. */
	loop_timer_clear(p->loop, &p->restart);
	if (!p->pid && !adopt_running(p))
		start_helper(p);
	if (p->status)
		read_status(p);
}

void helper_process_adopt(struct helper_process *p)
{
	int is_same_program;

	if (p->pid || p->is_outdated || !helper_find(p->netmap, p->applet, &is_same_program))
		return;
	(void)adopt_running(p);		/* else helper_process_start replaces it */
	if (p->status)
		read_status(p);
}

void helper_process_release(struct helper_process *p)
{
	p->is_stopped = 1;
	if (p->loop)
		loop_timer_clear(p->loop, &p->restart);
}

void helper_process_replace(struct helper_process *p)
{
	p->is_replaced = p->pid > 0 && kill(p->pid, SIGTERM) == 0;
}

void helper_process_notify(struct helper_process *p)
{
	if (p->pid > 0)
		(void)kill(p->pid, SIGHUP);	/* its successor reads everything */
}

void helper_process_stop(struct helper_process *p)
{
	int is_same_program;
	pid_t pid;

	if (!p->loop)
		return;
	pid = p->pid > 0 ? p->pid : helper_find(p->netmap, p->applet, &is_same_program);
	helper_process_release(p);
	forget_helper_ends(p);
	if (pid > 0)
		(void)kill(pid, SIGTERM);	/* it may have ended already */
}

void helper_process_netmap(const char *run_dir, char path[FILE_PATH_MAX + 16])
{
	snprintf(path, FILE_PATH_MAX + 16, "%s/netmap.json", run_dir);
}

pid_t helper_process_find(const char *run_dir, const char *applet)
{
	char netmap[FILE_PATH_MAX + 16];
	int is_same_program;

	helper_process_netmap(run_dir, netmap);
	return helper_find(netmap, applet, &is_same_program);
}

void helper_process_end(const char *run_dir, const char *applet)
{
	pid_t pid = helper_process_find(run_dir, applet);

	if (pid > 0)
		(void)kill(pid, SIGTERM);	/* it may have ended already */
}
