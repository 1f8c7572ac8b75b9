/* Implements lego_job.h. The job's output is a file in memory: struct lego_news, and then the
 * certificate, or why the job has failed. */
#include "applets/lb/edge/lego_job.h"
#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/lib/runner/job_fail.h"
#include "applets/lib/runner/tool.h"
#include "base/mem.h"
#include "crypt/site.h"
#include "io/clock.h"
#include "io/log.h"
#include "io/spawn.h"

enum {
	DEADLINE_MINUTES = 90, /* lego waits up to an hour for the slowest providers */
	CHECK_AGAIN_MS = 60000, /* the pause after a failed check: the image may appear or change */
	/* the most bytes of a chain and key; in base64, they must fit the keyring */
	PEM_MAX = 24 << 10,
};

/* lego's latest Retry-After and log message. The child process keeps this up to date, so that the
 * parent can read it even after killing the child. */
struct lego_news {
	uint32_t told_s;
	struct errmsg said;
};

/* The result of checking whether one image has a usable lego. */
struct lego_verdict {
	bool is_good;
	uint64_t due_ms; /* the time of the next check */
	struct errmsg fault; /* why the last check failed, or "" */
};

static struct buf printed;

static _Noreturn void fail_lego_job(const struct lego *lego, int status)
{
	struct errmsg why;

	lego_explain(lego, status, &why);
	job_fail(ERR_IO, "%s", why.text);
}

/* Handles a line of lego's output. lego is stopped if it begins to sleep through a rate limit,
 * because that would delay the orders for all other names. */
static void take_lego_output(void *context, enum logmux_stream stream, struct slice line)
{
	struct lego *lego = context;

	if (stream == LOGMUX_STDERR) {
		lego_take_line(lego, line);
		const struct lego_news news = { lego->told_s, lego->said };

		job_check(pwrite(STDOUT_FILENO, &news, sizeof(news), 0), "write");
	} else if (line.len) {
		buf_printf(&printed, "%.*s\n", SLICE_ARGS(line));
	}
	if (lego->told_s)
		fail_lego_job(lego, 0);
}

/* Runs lego in the child process. name: the certificate's host name, or NULL to only check the
 * image. */
static _Noreturn void run_lego_job(const struct runner *runner, struct lego *lego, const char *name)
{
	struct site_cert *cert;

	job_check((long)lseek(STDOUT_FILENO, sizeof(struct lego_news), SEEK_SET), "lseek");
	buf_init(&printed, PEM_MAX);
	const int status =
		tool_run(runner, &(struct tool_program){ .image = lego->image,
							 .hostname = "lego",
							 .command = lego->command,
							 .variables = lego->variables,
							 .files = lego->files,
							 .authorities = lego->authorities,
							 .line = take_lego_output,
							 .context = lego });

	if (status)
		fail_lego_job(lego, status);
	if (!name)
		_exit(0);
	if (printed.failed ||
	    site_cert_new(buf_slice(&printed), buf_slice(&printed), &cert, NULL) < 0 ||
	    !site_cert_covers(cert, slice_of(name)))
		job_fail(ERR_IO, "lego returned no usable certificate: check LEGO_OPTIONS");
	if (write(STDOUT_FILENO, printed.data, printed.len) != (ssize_t)printed.len)
		_exit(SPAWN_FAILED); /* a partial key must not be mistaken for an error message */
	_exit(0);
}

int lb_start_lego(struct lego_job *job, struct lego *lego, const char *name, const char *engine,
		  struct errmsg *msg)
{
	engine = engine && *engine ? engine : "unix:///var/run/docker.sock";
	if (!slice_has_prefix(slice_of(engine), "unix://"))
		return errmsg_set(msg, ERR_UNSUPPORTED, "lego needs $DOCKER_HOST with unix://");
	const int fd = memfd_create("lego", MFD_CLOEXEC);

	if (fd < 0)
		return errmsg_set(msg, ERR_IO, "lego cannot start: %s", strerror(errno));
	const pid_t pid = spawn_fork(&(struct spawn_copy){ .closes_others = true,
							   .kept = { fd },
							   .death_signal = SIGKILL },
				     msg);

	if (pid == 0) {
		struct arena arena;
		const struct runner runner = { &arena, .engine_path = engine + strlen("unix://") };

		arena_init(&arena);
		job_check(dup2(fd, STDOUT_FILENO), "dup2");
		run_lego_job(&runner, lego, name);
	}
	if (pid < 0) {
		close(fd);
		return pid;
	}
	*job = (struct lego_job){
		.pid = pid,
		.result_fd = fd,
		.deadline_ms = clock_now_ms() + DEADLINE_MINUTES * UINT64_C(60000),
	};
	return 0;
}

int lb_poll_lego(struct lego_job *job, struct buf *pem, struct errmsg *msg)
{
	struct lego_news news = { 0 };
	int status = SIGKILL;
	const int is_running = waitpid(job->pid, &status, WNOHANG) == 0;

	if (is_running && clock_now_ms() < job->deadline_ms)
		return ERR_MORE;
	/* `news` stays zero if lego has logged nothing */
	(void)!pread(job->result_fd, &news, sizeof(news), 0);
	job->told_s = news.told_s;
	if (is_running) {
		lb_stop_lego(job);
		return errmsg_set(msg, ERR_TIMEOUT, "lego is not done after %d minutes%s%.*s",
				  DEADLINE_MINUTES, *news.said.text ? ": " : "", ERRMSG_MAX,
				  news.said.text);
	}
	char *result = buf_reserve(pem, PEM_MAX);
	const ssize_t n = result ? pread(job->result_fd, result, PEM_MAX, sizeof(news)) : 0;

	close(job->result_fd);
	job->pid = 0;
	if (n < 0 || (status && !n) || !WIFEXITED(status) || WEXITSTATUS(status) == SPAWN_FAILED)
		return errmsg_set(msg, ERR_IO,
				  "lego's job was cut short: the host may lack memory");
	if (status)
		return errmsg_set(msg, ERR_IO, "%.*s", (int)n, result);
	pem->len += (size_t)n;
	return 0;
}

void lb_stop_lego(struct lego_job *job)
{
	if (!job->pid)
		return;
	kill(job->pid, SIGKILL);
	waitpid(job->pid, NULL, 0);
	close(job->result_fd);
	job->pid = 0;
}

static void note_lego_verdict(struct lego_verdict *v, int err, const struct errmsg *why)
{
	if (err < 0 && strcmp(why->text, v->fault.text) != 0)
		log_printf(LOG_WARNING, "acme: the next renewal by DNS will fail: %s", why->text);
	v->is_good = err == 0;
	v->fault = err < 0 ? *why : (struct errmsg){};
	v->due_ms = clock_now_ms() + CHECK_AGAIN_MS;
}

static void poll_lego_check(struct lego_checks *c)
{
	struct errmsg why = {};
	struct buf nothing;

	buf_init(&nothing, 2 * (size_t)PEM_MAX);
	const int err = lb_poll_lego(&c->job, &nothing, &why);

	buf_done(&nothing);
	if (err == ERR_MORE)
		return;
	note_lego_verdict(c->running, err, &why);
	c->running = nullptr;
}

static void start_lego_check(struct lego_checks *c, struct lego_verdict *v, const char *image,
			     const char *engine)
{
	struct errmsg why = {};
	struct arena a;

	arena_init(&a);
	struct lego lego = lego_prepare_check(&a, image);
	const int err = lb_start_lego(&c->job, &lego, nullptr, engine, &why);

	arena_done(&a);
	if (err < 0)
		note_lego_verdict(v, err, &why);
	else
		c->running = v;
}

int lb_check_lego(struct lego_checks *c, const char *image, const char *engine, struct errmsg *msg)
{
	struct lego_verdict *v = map_get(&c->verdicts, slice_of(image));

	if (!v) {
		v = mem_new(sizeof(*v));
		map_set(&c->verdicts, slice_of(image), v);
	}
	if (c->running)
		poll_lego_check(c);
	if (v->is_good)
		return 0;
	if (!c->running && v->due_ms <= clock_now_ms())
		start_lego_check(c, v, image, engine);
	return *v->fault.text ? errmsg_set(msg, ERR_UNAVAILABLE, "%s", v->fault.text) : ERR_MORE;
}
