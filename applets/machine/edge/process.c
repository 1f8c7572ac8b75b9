/*
 * Runs programs and jobs, each in its own process. The terminal sends Ctrl-C to the whole group, so
 * all of them get it at once. No process here ends because of it: each one cleans up, and this
 * process waits for them.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "applets/machine/edge/edge.h"
#include "base/mem.h"
#include "io/clock.h"
#include "io/file.h"
#include "io/spawn.h"

enum { READ_MAX = 16384, JOBS_MAX = 200 };	/* 200 jobs need one descriptor each, of the usual
						 * 1,024 */

static volatile sig_atomic_t interrupted;

static void note_interrupt(int signal)
{
	(void)signal;
	interrupted = 1;
}

static void catch_signals(void)
{
	struct sigaction how = { .sa_handler = note_interrupt };

	sigaction(SIGINT, &how, NULL);
	sigaction(SIGTERM, &how, NULL);
	/* A closed terminal interrupts, too, except under nohup. */
	if (signal(SIGHUP, SIG_IGN) != SIG_IGN)
		sigaction(SIGHUP, &how, NULL);
	how.sa_handler = SIG_IGN;
	sigaction(SIGPIPE, &how, NULL);
}

int edge_wait(struct world *w, uint64_t ms)
{
	(void)w;
	catch_signals();
	if (!interrupted)
		poll(NULL, 0, (int)ms);
	return interrupted;
}

void edge_forget_interrupt(struct world *w)
{
	(void)w;
	interrupted = 0;
}

/* ---- programs ------------------------------------------------------------------------ */

struct child {
	const struct world_program *program;
	struct buf *out;
	pid_t pid;
	int to, from;		/* -1: closed */
	size_t sent;
	uint64_t deadline_ms;
};

static void close_pair(int pair[2])
{
	close(pair[0]);
	close(pair[1]);
}

static int start_child(struct child *c, struct errmsg *msg)
{
	struct spawn_program program = { .argv = c->program->argv, .default_signal = SIGPIPE };
	int in[2], out[2];

	if (pipe2(in, O_CLOEXEC) < 0)
		return errmsg_set(msg, ERR_LIMIT, "pipe: %s", strerror(errno));
	if (pipe2(out, O_CLOEXEC) < 0) {
		close_pair(in);
		return errmsg_set(msg, ERR_LIMIT, "pipe: %s", strerror(errno));
	}
	program.streams = c->program->inherit ? NULL : (const int[]){ in[0], out[1], out[1] };
	c->pid = spawn_start(&program, msg);
	close(in[0]);
	close(out[1]);
	c->to = in[1];
	c->from = out[0];
	if (c->pid > 0)
		return 0;
	close(c->to);
	close(c->from);
	return c->pid;
}

static void close_end(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

static void send_input(struct child *c)
{
	struct slice input = c->program->input;
	ssize_t n = write(c->to, input.data + c->sent, input.len - c->sent);

	if (n > 0)
		c->sent += (size_t)n;
	if ((n < 0 && errno != EAGAIN && errno != EINTR) || c->sent == input.len)
		close_end(&c->to);
}

static void take_output(struct child *c)
{
	char bytes[READ_MAX];
	ssize_t n = read(c->from, bytes, sizeof(bytes));

	if (n > 0 && c->program->piece)
		c->program->piece(c->program->context, (struct slice){ bytes, (size_t)n });
	else if (n > 0 && c->out)
		buf_add(c->out, bytes, (size_t)n);
	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
		close_end(&c->from);
}

/* Exchanges input and output until the child closes its output. 0, ERR_TIMEOUT, or ERR_UNAVAILABLE
 * after Ctrl-C. */
static int talk_to_child(struct child *c)
{
	fcntl(c->to, F_SETFL, O_NONBLOCK);
	if (c->program->input.len == 0)
		close_end(&c->to);
	while (c->from >= 0) {
		struct pollfd fds[2] = { { c->from, POLLIN, 0 }, { c->to, POLLOUT, 0 } };
		uint64_t now = clock_now_ms();

		if (interrupted)
			return ERR_UNAVAILABLE;
		if (now >= c->deadline_ms)
			return ERR_TIMEOUT;
		if (poll(fds, 2, (int)(c->deadline_ms - now)) <= 0)
			continue;
		if (fds[1].revents)
			send_input(c);
		if (fds[0].revents)
			take_output(c);
	}
	return 0;
}

static int exit_status_of(int status)
{
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

int edge_run(struct world *w, const struct world_program *p, int *status, struct buf *out,
	     struct errmsg *msg)
{
	uint64_t limit_ms = p->timeout_ms ? p->timeout_ms : WORLD_TIMEOUT_MS;
	struct child c = { .program = p, .out = out, .deadline_ms = clock_now_ms() + limit_ms };
	int err, raw = 0;

	(void)w;
	catch_signals();
	err = start_child(&c, msg);
	if (err < 0)
		return err;
	err = p->inherit ? 0 : talk_to_child(&c);
	close_end(&c.to);
	close_end(&c.from);
	if (err < 0)
		kill(c.pid, SIGKILL);
	while (waitpid(c.pid, &raw, 0) < 0 && errno == EINTR)
		;
	if (err == ERR_TIMEOUT)
		return errmsg_set(msg, err, "%s: not done after %llu s", p->argv[0],
			(unsigned long long)(limit_ms / 1000));
	if (err < 0)
		return errmsg_set(msg, err, "interrupted");
	*status = exit_status_of(raw);
	return 0;
}

/* ---- jobs ------------------------------------------------------------------------------ */

struct job {
	pid_t pid;
	int from;
};

static void read_jobs(struct job *jobs, struct pollfd *fds, uint32_t count, uint64_t deadline_ms,
		      struct buf *outs)
{
	char bytes[READ_MAX];
	uint32_t open = count;

	while (open) {
		uint64_t now = clock_now_ms();

		if (deadline_ms && now >= deadline_ms)
			return;
		if (poll(fds, count, deadline_ms ? (int)(deadline_ms - now) : -1) <= 0)
			continue;
		for (uint32_t i = 0; i < count; i++) {
			ssize_t n = fds[i].revents ? read(fds[i].fd, bytes, sizeof(bytes)) : -1;

			if (n > 0)
				buf_add(&outs[i], bytes, (size_t)n);
			if (n != 0)
				continue;
			close_end(&jobs[i].from);
			fds[i].fd = -1;
			open--;
		}
	}
}

static void start_job(const struct world_jobs *jobs, uint32_t i, struct job *job)
{
	int pipes[2], result;

	*job = (struct job){ -1, -1 };
	if (pipe2(pipes, O_CLOEXEC) < 0)
		return;
	job->pid = spawn_fork(&(struct spawn_copy){ 0 }, NULL);
	if (job->pid == 0) {
		result = jobs->call(jobs->context, i, &jobs->outs[i]);
		(void)file_write_all(pipes[1], buf_slice(&jobs->outs[i]));
		_exit(result);
	}
	close(pipes[1]);
	job->from = pipes[0];
}

/* Runs `count` jobs, from number `first` on. */
static void run_batch(const struct world_jobs *all, uint32_t first, uint32_t count)
{
	struct job *jobs = mem_new(count * sizeof(*jobs));
	struct pollfd *fds = mem_new(count * sizeof(*fds));

	for (uint32_t i = 0; i < count; i++) {
		start_job(all, first + i, &jobs[i]);
		fds[i] = (struct pollfd){ jobs[i].from, POLLIN, 0 };
	}
	read_jobs(jobs, fds, count, all->timeout_ms ? clock_now_ms() + all->timeout_ms : 0,
		all->outs + first);
	for (uint32_t i = 0; i < count; i++) {
		int raw = 0, late = jobs[i].from >= 0;

		if (late)
			kill(jobs[i].pid, SIGKILL);
		close_end(&jobs[i].from);
		while (jobs[i].pid > 0 && waitpid(jobs[i].pid, &raw, 0) < 0 && errno == EINTR)
			;
		all->results[first + i] = late ? WORLD_JOB_LATE : jobs[i].pid < 0 ? 1 :
			exit_status_of(raw);
	}
	mem_free(jobs);
	mem_free(fds);
}

void edge_each(struct world *w, const struct world_jobs *jobs)
{
	(void)w;
	catch_signals();
	for (uint32_t at = 0; at < jobs->count; at += JOBS_MAX)
		run_batch(jobs, at, jobs->count - at < JOBS_MAX ? jobs->count - at : JOBS_MAX);
}
