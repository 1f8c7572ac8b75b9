/* Writes the access log: to standard output, or in a swarm to the spool, a file that the daemon
 * collects (routes/request_log.h). Neither may block the loop, so lines wait in app->log, or are
 * dropped and counted. */
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/lb/edge/main.h"
#include "applets/lb/report/kept_requests.h"
#include "applets/lib/routes/request_log.h"
#include "io/clock.h"

enum {
	SPOOL_PAUSE_MS = 200, /* the pause between two writes, each of which wakes the daemon */
	SPOOL_BATCH_BYTES = 64 << 10, /* this many waiting bytes end the pause early */
	LAST_TRIES = 10, /* attempts to flush before the process exits, LAST_PAUSE_MS apart */
	LAST_PAUSE_MS = 5,
};

static void print_access(struct lb_app *app, enum lb_log format, const struct lb_access *a)
{
	const size_t before = app->log.len;

	report_access(format, a, &app->log);
	if (!app->log.failed)
		return;
	buf_reset(&app->log);
	app->log.len = before;
	app->totals.errors[LB_LOG_LOST]++;
}

void lb_log_access(struct lb_app *app, const struct lb_route *route, struct lb_member *m,
		   struct lb_access *a)
{
	a->wall_ns = clock_wall_ns();
	a->route = m ? m->route->set.name : "";
	if (!app->options.netmap && route->set.access_log.value)
		print_access(app, (enum lb_log)route->set.access_log.value, a);
	/* In a swarm, logs are kept for each service, so a request that matches no route is not
	 * logged. */
	if (!app->options.netmap || !m)
		return;
	if (kept_requests_add(m, a, loop_now_ms(&app->loop), &app->log))
		return;
	app->totals.errors[LB_LOG_LOST]++;
	app->has_dropped = true;
}

/* Writes as many whole lines as the log's reader takes without blocking us. */
static void flush_to_output(struct lb_app *app)
{
	struct pollfd out = { .fd = STDOUT_FILENO, .events = POLLOUT };
	struct slice rest = buf_slice(&app->log);

	while (rest.len && poll(&out, 1, 0) == 1) {
		size_t n = rest.len < PIPE_BUF ? rest.len : PIPE_BUF;
		const char *end = memrchr(rest.data, '\n', n);
		ssize_t written = write(out.fd, rest.data, end ? (size_t)(end + 1 - rest.data) : n);

		if (written <= 0)
			break;
		rest = slice_skip(rest, (size_t)written);
	}
	buf_consume(&app->log, app->log.len - rest.len);
}

/* Appends the waiting lines to the spool file, under its lock, because the daemon removes the file
 * while it holds that lock. After a short write, the next write completes the line. */
static void flush_to_spool(struct lb_app *app)
{
	char path[FILE_PATH_MAX];
	struct stat st;

	(void)snprintf(path, sizeof(path), "%s" REQUEST_LOG_SPOOL, app->netmap.path);
	const int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	if (fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = F_WRLCK }) == 0 &&
	    fstat(fd, &st) == 0 && st.st_nlink &&
	    st.st_size + (off_t)app->log.len <= REQUEST_LOG_SPOOL_MAX) {
		const ssize_t written = write(fd, app->log.data, app->log.len);

		buf_consume(&app->log, written > 0 ? (size_t)written : 0);
	}
	close(fd);
}

void lb_flush_log(struct lb_app *app)
{
	const uint64_t now_ms = loop_now_ms(&app->loop);

	if (!app->options.netmap) {
		flush_to_output(app);
		return;
	}
	if (now_ms < app->spool_ms && app->log.len < app->spool_left + SPOOL_BATCH_BYTES)
		return;
	flush_to_spool(app);
	app->spool_ms = now_ms + SPOOL_PAUSE_MS;
	app->spool_left = app->log.len;
}

void lb_tell_dropped(struct lb_app *app, uint64_t now_ms)
{
	if (app->has_dropped)
		app->has_dropped = kept_requests_tell_dropped(&app->lb.router, now_ms,
							      clock_wall_ns(), &app->log);
}

void lb_end_log(struct lb_app *app)
{
	lb_tell_dropped(app, UINT64_MAX);
	for (int i = 0; i < LAST_TRIES && app->options.netmap && app->log.len; i++) {
		(void)poll(nullptr, 0, i ? LAST_PAUSE_MS : 0);
		flush_to_spool(app);
	}
}
