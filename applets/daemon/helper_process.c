/* Implements helper_process.h. */
#include "applets/daemon/helper_process.h"
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include "io/helper.h"
#include "io/log.h"
#include "io/spawn.h"

enum {
	RESTART_MS = 1000,	/* between two starts */
	/* Bytes of the status file read at once: some hundred ports. The helper handles traffic
	 * from outside, so whatever it writes must not keep the daemon busy. */
	STATUS_PIECE = 32 << 10,
};

static void start_helper(struct helper_process *p);

/* Restarts the helper at once, unless it has ended soon after its start. */
static void restart_helper(struct helper_process *p, const char *how, int number)
{
	uint64_t now_ms = loop_now_ms(p->loop), next_ms = p->started_ms + RESTART_MS;

	p->pid = 0;
	if (p->is_stopped)
		return;
	next_ms = next_ms > now_ms ? next_ms : now_ms;
	log_printf(LOG_ERROR, "%s ended (%s %d): restarting it in %d ms", p->applet, how,
		   number, (int)(next_ms - now_ms));
	loop_timer_set(p->loop, &p->restart, next_ms);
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
	start_helper(t->context);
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

	if (!is_same_program)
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
	return 1;
}

static void start_helper(struct helper_process *p)
{
	char host[FILE_PATH_MAX + 16];
	const char *argv[] = { "swarmbox", p->applet, "--netmap", p->netmap,
			       p->api_path ? host : NULL, NULL };
	/* SIGHUP is ignored until the helper blocks it, and reads it from its loop. */
	const struct spawn_program helper = { .path = SPAWN_SELF, .argv = argv, .loop = p->loop,
					      .closes_others = true, .ignored_signal = SIGHUP };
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
		loop_timer_set(p->loop, &p->restart, p->started_ms + RESTART_MS);
		return;
	}
	p->pid = pid;
	loop_child(p->loop, &p->child, pid);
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
	p->status_watch.call = on_status;
	p->status_watch.context = p;
	p->status_rest.call = on_status_rest;
	p->status_rest.context = p;
	snprintf(p->netmap, sizeof(p->netmap), "%s/netmap.json", run_dir);
	if (!p->user)
		return 0;
	if (helper_make_folder(p->netmap, p->applet, p->user, msg) < 0 ||
	    helper_share(p->netmap, p->applet, 0, msg) < 0)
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

void helper_process_notify(struct helper_process *p)
{
	if (p->pid > 0)
		(void)kill(p->pid, SIGHUP);	/* its successor reads everything */
}

void helper_process_stop(struct helper_process *p)
{
	int is_same_program;
	pid_t pid = p->pid > 0 ? p->pid : helper_find(p->netmap, p->applet, &is_same_program);

	p->is_stopped = 1;
	loop_timer_clear(p->loop, &p->restart);
	if (pid > 0)
		(void)kill(pid, SIGTERM);	/* it may have ended already */
}
