/* Implements main_lego.h. The job's output is a file in memory: the certificate, or why it has
 * failed. */
#include "applets/lb/edge/main_lego.h"
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/runner/job_fail.h"
#include "applets/runner/outside.h"
#include "crypt/site.h"
#include "io/clock.h"
#include "io/spawn.h"
#include "io/trust_store.h"

enum {
	DEADLINE_MINUTES = 90, /* lego waits up to an hour for the slowest providers */
	PEM_MAX = 24 << 10, /* in base64, it fits the keyring */
	AUTHORITIES_MAX = 8 << 20, /* Mozilla's list has 220 KB */
};

static struct buf printed;

static void take_lego_output(void *lego, enum logmux_stream stream, struct slice line)
{
	if (stream == LOGMUX_STDERR)
		lego_take_line(lego, line);
	else if (line.len)
		buf_printf(&printed, "%.*s\n", SLICE_ARGS(line));
}

/* lego reaches the authority as this process does: with its trust, and through its proxy. */
static struct lego describe_lego_run(const struct acme *a, struct lego_order order)
{
	static const char *const proxies[] = { "HTTPS_PROXY", "HTTP_PROXY", "NO_PROXY",
					       "https_proxy", "http_proxy", "no_proxy" };
	struct web_trust trust;
	struct errmsg why;
	struct lego lego;
	struct buf pem;

	buf_init(&pem, AUTHORITIES_MAX);
	web_trust_init(&trust, a->arena);
	trust.copy = &pem;
	const int err = trust_store_load(&trust, &why);

	order.authorities = buf_str(&pem);
	if (err < 0 || lego_prepare(a, &order, &lego, &why) < 0)
		job_fail(ERR_INVALID, "%s", why.text);
	for (size_t i = 0; i < sizeof(proxies) / sizeof(*proxies); i++)
		if (getenv(proxies[i]) && !labels_get(&lego.variables, proxies[i]))
			lego.variables = labels_with(a->arena, &lego.variables, proxies[i],
						     getenv(proxies[i]));
	buf_done(&pem);
	return lego;
}

static _Noreturn void run_lego_job(const struct runner *runner, const struct acme *a,
				   struct lego_order order)
{
	struct lego lego = describe_lego_run(a, order);
	struct site_cert *cert;

	buf_init(&printed, PEM_MAX);
	const int status =
		outside_run(runner, &(struct outside_program){ .image = lego.image,
							       .hostname = "lego",
							       .command = lego.command,
							       .variables = lego.variables,
							       .files = lego.files,
							       .line = take_lego_output,
							       .context = &lego });

	if (status)
		job_fail(ERR_IO, "lego has failed with status %d: %s", status, lego.said.text);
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
	*job = (struct lego_job){ pid, fd, clock_now_ms() + DEADLINE_MINUTES * UINT64_C(60000) };
	return 0;
}

int lb_poll_lego(struct lego_job *job, struct buf *pem, struct errmsg *msg)
{
	int status = SIGKILL;

	if (waitpid(job->pid, &status, WNOHANG) == 0) {
		if (clock_now_ms() < job->deadline_ms)
			return ERR_MORE;
		lb_stop_lego(job);
		return errmsg_set(msg, ERR_TIMEOUT, "lego is not done after %d minutes",
				  DEADLINE_MINUTES);
	}
	char *result = buf_reserve(pem, PEM_MAX);
	const ssize_t n = result ? pread(job->result_fd, result, PEM_MAX, 0) : 0;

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
