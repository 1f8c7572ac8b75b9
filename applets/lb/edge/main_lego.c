/* Implements main_lego.h. The job's output is a file in memory: struct lego_news, and then the
 * certificate, or why the job has failed. */
#include "applets/lb/edge/main_lego.h"
#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/runner/job_fail.h"
#include "applets/runner/outside.h"
#include "crypt/site.h"
#include "io/clock.h"
#include "io/spawn.h"

enum {
	DEADLINE_MINUTES = 90, /* lego waits up to an hour for the slowest providers */
	PEM_MAX = 24 << 10, /* in base64, it fits the keyring */
};

/* The job keeps this up to date, so the parent has it also if it kills the job. */
struct lego_news {
	uint32_t told_s;
	struct errmsg said;
};

static struct buf printed;

static _Noreturn void fail_lego_job(const struct lego *lego, int status)
{
	struct errmsg why;

	lego_explain(lego, status, &why);
	job_fail(ERR_IO, "%s", why.text);
}

/* lego would sleep through a rate limit, and hold up all other names. It tells the length of its
 * sleep right after its warning; a silent second means that this version does not. */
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
	if (lego->told_s || (lego->is_limited && !line.len))
		fail_lego_job(lego, 0);
}

static _Noreturn void run_lego_job(const struct runner *runner, const struct acme *a,
				   struct lego_order order)
{
	struct site_cert *cert;
	struct errmsg why;
	struct lego lego;

	job_check((long)lseek(STDOUT_FILENO, sizeof(struct lego_news), SEEK_SET), "lseek");
	if (lego_prepare(a, &order, &lego, &why) < 0)
		job_fail(ERR_INVALID, "%s", why.text);
	buf_init(&printed, PEM_MAX);
	const int status =
		outside_run(runner, &(struct outside_program){ .image = lego.image,
							       .hostname = "lego",
							       .command = lego.command,
							       .variables = lego.variables,
							       .files = lego.files,
							       .authorities = lego.authorities,
							       .line = take_lego_output,
							       .context = &lego });

	if (status)
		fail_lego_job(&lego, status);
	if (printed.failed ||
	    site_cert_new(buf_slice(&printed), buf_slice(&printed), &cert, NULL) < 0 ||
	    !site_cert_covers(cert, slice_of(order.name)))
		job_fail(ERR_IO, "lego gives no usable certificate: check LEGO_OPTIONS");
	if (write(STDOUT_FILENO, printed.data, printed.len) != (ssize_t)printed.len)
		_exit(SPAWN_FAILED); /* a part of the key must not pass for a message */
	_exit(0);
}

int lb_start_lego(struct lego_job *job, const struct acme *a, struct lego_order order,
		  const char *engine, struct errmsg *msg)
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
		run_lego_job(&runner, a, order);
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
	(void)!pread(job->result_fd, &news, sizeof(news), 0); /* or lego has said nothing */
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
	if (n <= 0 || !WIFEXITED(status) || WEXITSTATUS(status) == SPAWN_FAILED)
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
