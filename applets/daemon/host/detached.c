/* Implements detached.h. */
#include "applets/daemon/host/detached.h"
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "applets/daemon/host/engine_socket.h"
#include "applets/daemon/host/same_file.h"
#include "applets/daemon/host/service_manager.h"
#include "io/clock.h"
#include "io/log.h"

#define MARK_PATH "%s/background"

enum {
	MARK_MAX = 64 << 10, /* room for seven paths */
	YIELD_MS = 30000, /* a stop takes a few seconds, and a slow disk adds to them */
	YIELD_LOOK_MS = 10,
};

void detached_mark(const struct daemon_config *c)
{
	struct errmsg msg = { "" };
	struct arena a;
	struct buf text;

	if (!c->background_options)
		return;
	/* This process may have inherited a service's variables. Override them for restarts
	 * (exec). */
	(void)setenv(DETACHED_STARTED_BY, "background", 1);
	arena_init(&a);
	buf_init(&text, MARK_MAX);
	buf_add_str(&text, engine_socket_absolute(&a, c->data_dir));
	buf_add_char(&text, '\0');
	buf_add_str(&text, c->background_options);
	const char *path = arena_printf(&a, MARK_PATH, c->run_dir);
	int err = file_write(path, buf_slice(&text), 0600, FILE_VOLATILE, &msg);

	if (err < 0 || file_hold(path, &msg) < 0)
		log_printf(LOG_WARNING, "no service can take over from this daemon: %s", msg.text);
	buf_done(&text);
	arena_done(&a);
}

struct detached detached_find(struct arena *a, const char *run_dir)
{
	const char *path = arena_printf(a, MARK_PATH, run_dir);
	struct detached found = { 0 };
	pid_t pid = file_find_holder(path);
	struct buf text;

	buf_init(&text, MARK_MAX);
	if (pid && file_read(path, MARK_MAX, &text, NULL) == 0) {
		struct slice rest = buf_slice(&text);

		found.pid = pid;
		found.data_dir = arena_str(a, slice_cut(&rest, '\0'));
		found.options = arena_str(a, slice_cut(&rest, '\0'));
	}
	buf_done(&text);
	return found;
}

bool detached_is_service(void)
{
	const char *starter = getenv(DETACHED_STARTED_BY);

	return starter ? strcmp(starter, "service") == 0 : service_manager_is_parent();
}

static int end_background_daemon(struct arena *a, const char *run_dir, pid_t pid,
				 struct errmsg *msg)
{
	const char *path = arena_printf(a, MARK_PATH, run_dir);
	uint64_t end_ms = clock_now_ms() + YIELD_MS;

	service_manager_note_restart(run_dir);
	if (kill(pid, SIGTERM) < 0 && errno != ESRCH)
		return errmsg_set(msg, ERR_DENIED,
				  "cannot stop the daemon with pid %d: %s: stop it", (int)pid,
				  strerror(errno));
	while (file_find_holder(path) == pid) {
		if (clock_now_ms() >= end_ms)
			return errmsg_set(
				msg, ERR_TIMEOUT,
				"the daemon with pid %d does not end: see %s/swarmbox.log",
				(int)pid, run_dir);
		(void)poll(NULL, 0, YIELD_LOOK_MS);
	}
	return 0;
}

/* Returns true if the background daemon `other` serves the API at an address that this daemon would
 * not serve. */
static bool drops_api_address(struct arena *a, const struct daemon_config *c,
			      const struct detached *other)
{
	const char *own = c->api_tcp[0] ? arena_printf(a, "--host 'tcp://%s'", c->api_tcp) :
					  arena_printf(a, "--host 'unix://%s'", c->api_path);

	return strstr(other->options, "--host '") && !strstr(other->options, own);
}

int detached_take_over(struct daemon_config *c, struct arena *a, struct errmsg *msg)
{
	if (!detached_is_service())
		return 0;
	struct detached other = detached_find(a, c->run_dir);

	if (!other.pid)
		return 0;
	if (strcmp(other.data_dir, c->data_dir) != 0 && !same_file(other.data_dir, c->data_dir))
		return errmsg_set(msg, ERR_IN_USE,
				  "the daemon with pid %d has another data folder, %s: to let the "
				  "service take over, run 'swarmbox daemon install'",
				  (int)other.pid, other.data_dir);
	if (drops_api_address(a, c, &other))
		return errmsg_set(msg, ERR_IN_USE,
				  "the daemon with pid %d has options that the service lacks (%s): "
				  "to let the service take over, run 'swarmbox daemon install'",
				  (int)other.pid, other.options);
	log_printf(LOG_INFO, "taking over from the daemon with pid %d", (int)other.pid);
	c->has_taken_over = 1;
	return end_background_daemon(a, c->run_dir, other.pid, msg);
}
