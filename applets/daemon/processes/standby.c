/* The standby process, which keeps the API's socket open while no daemon runs; see standby.h. It
 * watches the daemon by its process id, which stays the same when the daemon restarts by exec.
 * While a daemon runs, the standby sets no timer. */
#include "applets/daemon/processes/standby.h"
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/host/engine_socket.h"
#include "applets/daemon/host/same_file.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/processes/helper_process.h"
#include "applets/daemon/processes/program.h"
#include "applets/daemon/host/service_manager.h"
#include "applets/worker/worker.h"
#include "http/url.h"
#include "applets/daemon/server/api_server.h"
#include "io/clock.h"
#include "applets/lib/io/helper.h"
#include "io/log.h"
#include "io/sock.h"

enum {
	STANDBY_TICK_MS = 1000,
	/* swarmbox counts as uninstalled once its binary is missing for so many ticks; a package
	 * manager may remove the file before it writes the new one */
	MISSING_TICKS = 3,
};

struct standby {
	struct daemon_config *config;
	struct loop loop;
	int listener;
	int reading; /* the read-only socket's listener, or -1 */
	pid_t daemon; /* 0: none runs */
	struct loop_watch daemon_end; /* a pidfd; since Linux 5.3 */
	char unit[UNIT_NAME_MAX]; /* the last daemon's unit, until that unit has stopped */
	uint64_t alone_ms; /* since when no daemon runs */
	int helpers[HELPER_APPLETS]; /* the helpers' pidfds, opened when the daemon exited, or -1 */
	unsigned missing_ticks;
	bool is_serving;
	bool had_served; /* is_serving at the time when the daemon took the listener */
	bool has_start_failed; /* the daemon failed to start, so alone_ms is not reset */
	struct loop_timer tick;
	struct loop_watch control, folder;
	struct api_server server;
	struct api_server_handler handler;
};

/* ---- the API without a daemon ---- */

bool standby_is_below(struct slice target, const char *const *folders)
{
	struct slice path;
	struct arena a;

	arena_init(&a);
	bool is_below = http_path_normal(&a, slice_cut(&target, '?'), &path) < 0;

	if (!is_below) {
		bool is_own_api = slice_has_prefix(path, "/v1/");

		if (!is_own_api)
			(void)http_path_version(&path); /* only strips the version */
		(void)slice_cut(&path, '/');
		path = slice_cut(&path, '/');
	}
	for (; !is_below && *folders; folders++)
		is_below = slice_is(path, *folders);
	arena_done(&a);
	return is_below;
}

int standby_needs_daemon(struct slice method, struct slice target)
{
	static const char *const ours[] = { "swarm",   "nodes", "services", "tasks", "secrets",
					    "configs", "v1",	"metrics",  NULL };

	/* Also refuse a prune, because the engine's own prune would delete the volumes and images
	 * of waiting tasks. */
	return standby_is_below(target, ours) || worker_prunes(method, target);
}

static void refuse_without_daemon(void *context, uint64_t id, const struct http_head *head,
				  struct slice body)
{
	static const char text[] = "{\"message\":\"swarmbox's daemon does not run on this host: "
				   "start the service swarmbox\"}\n";
	struct standby *standby = context;

	(void)head;
	(void)body;
	api_server_reply(&standby->server, id,
			 &(struct http_reply){ .status = 503,
					       .content_type = SLICE("application/json"),
					       .body = slice_of(text) });
}

static void ignore_client_news(void *context, uint64_t id)
{
	(void)context;
	(void)id;
}

static void follow_docker_socket(struct standby *standby)
{
	struct errmsg msg = { "" };

	if (docker_socket_apply(standby->config, &msg) < 0)
		log_printf(LOG_ERROR, "standby: %s", msg.text);
}

static void serve_without_daemon(struct standby *standby)
{
	struct daemon_config *c = standby->config;

	(void)unlink(c->api_path); /* the daemon may have removed it already */
	if (c->engine_origin != ORIGIN_OPTION)
		c->engine_origin = ORIGIN_NONE;
	(void)engine_socket_choose(c, NULL); /* on failure, keep the last engine */
	follow_docker_socket(standby);
	/* Each connection ends after its answer, so its client finds the next daemon. */
	api_server_stop(&standby->server);
	standby->is_serving =
		api_server_adopt(&standby->server, SERVER_UNIX,
				 fcntl(standby->listener, F_DUPFD_CLOEXEC, 0), NULL) == 0;
	(void)api_server_adopt(&standby->server, SERVER_READING,
			       fcntl(standby->reading, F_DUPFD_CLOEXEC, 0),
			       NULL); /* there may be no read-only socket */
}

/* ---- the daemon comes and goes ---- */

static void forget_helpers(struct standby *standby)
{
	for (int i = 0; i < HELPER_APPLETS; i++) {
		if (standby->helpers[i] >= 0)
			close(standby->helpers[i]);
		standby->helpers[i] = -1;
	}
}

static void lose_daemon(struct standby *standby)
{
	loop_close(&standby->loop, &standby->daemon_end);
	standby->daemon = 0;
	if (!standby->has_start_failed)
		standby->alone_ms = clock_now_ms();
	else if (standby->had_served)
		serve_without_daemon(standby);
	for (int i = 0; i < HELPER_APPLETS; i++) {
		pid_t pid =
			helper_process_find(standby->config->run_dir, helper_process_applets[i]);

		standby->helpers[i] = pid > 0 ? (int)syscall(SYS_pidfd_open, pid, 0) : -1;
	}
	loop_timer_set(&standby->loop, &standby->tick, standby->alone_ms);
}

/* Checks now whether the daemon has exited. A new daemon may connect before the event loop has
 * reported the exit of the previous one. */
static void look_at_daemon(struct standby *standby)
{
	struct pollfd end = { .fd = standby->daemon_end.fd, .events = POLLIN };

	if (standby->daemon &&
	    (standby->daemon_end.events ? poll(&end, 1, 0) == 1 : kill(standby->daemon, 0) < 0))
		lose_daemon(standby);
}

static void on_daemon_end(struct loop_watch *w, uint32_t events)
{
	(void)events;
	look_at_daemon(w->context);
}

static void follow_daemon(struct standby *standby, pid_t daemon)
{
	int fd = (int)syscall(SYS_pidfd_open, daemon, 0);

	api_server_stop(&standby->server);
	standby->had_served = standby->is_serving;
	standby->is_serving = standby->has_start_failed = false;
	standby->daemon = daemon;
	standby->missing_ticks = 0;
	service_manager_unit_of(daemon, standby->unit);
	forget_helpers(standby);
	if (fd >= 0 && loop_watch(&standby->loop, &standby->daemon_end, fd, EPOLLIN) < 0)
		close(fd);
}

static void on_standby_asked(struct loop_watch *w, uint32_t events)
{
	struct standby *standby = w->context;
	struct ucred peer = { 0 };
	socklen_t size = sizeof(peer);
	int fd = sock_accept(w->fd);

	(void)events;
	if (fd < 0)
		return;
	enum standby_word request = standby_receive(fd, NULL);

	look_at_daemon(standby);
	if (request == STANDBY_TAKE && !standby->daemon &&
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid > 0) {
		follow_daemon(standby, peer.pid);
		standby_send(fd, STANDBY_TAKE, standby->listener);
	} else if (request == STANDBY_GIVE_BACK) {
		standby->has_start_failed = true;
		standby_send(fd, STANDBY_GIVE_BACK, -1);
	} else if (request == STANDBY_READING) {
		standby_send(fd, STANDBY_READING, standby->reading);
	} else {
		standby_send(fd, standby->daemon ? STANDBY_HAS_DAEMON : STANDBY_IS_ALONE, -1);
	}
	close(fd);
}

/* ---- while no daemon runs ---- */

/* Stops the helpers and the standby. It prefers pidfds, because the helpers' lock files may be gone
 * along with the runtime folder. */
static void end_with_helpers(struct standby *standby)
{
	for (int i = 0; i < HELPER_APPLETS; i++) {
		if (standby->helpers[i] >= 0)
			(void)syscall(SYS_pidfd_send_signal, standby->helpers[i], SIGTERM, NULL, 0);
		else
			helper_process_end(standby->config->run_dir, helper_process_applets[i]);
	}
	loop_stop(&standby->loop);
}

/* Stops the standby process if another daemon has replaced the API's socket, the socket's hard link
 * is gone, or swarmbox is uninstalled. Returns true if it stops. */
static bool end_if_needless(struct standby *standby)
{
	struct daemon_config *c = standby->config;
	char hard_link[STANDBY_PATH_MAX];

	standby_path(c->api_path, STANDBY_HARD_LINK, hard_link);
	standby->missing_ticks =
		access(program_installed_path(), F_OK) < 0 ? standby->missing_ticks + 1 : 0;
	if (access(c->api_path, F_OK) == 0 && !same_file(c->api_path, hard_link)) {
		/* A daemon of a version without a standby has created its own socket. Exit, and
		 * leave the helper processes to that daemon. */
		loop_stop(&standby->loop);
	} else if (access(hard_link, F_OK) < 0) {
		end_with_helpers(standby);
	} else if (standby->missing_ticks >= MISSING_TICKS) {
		log_printf(LOG_INFO, "standby: swarmbox is uninstalled: its processes end");
		docker_socket_forget(c);
		(void)unlink(c->api_path);
		end_with_helpers(standby);
	} else {
		return false;
	}
	docker_socket_give_back(c);
	standby_unlink(c->api_path);
	return true;
}

/* Stops lb and acme if the unit was stopped while it waited for a restart. No daemon was running
 * then to stop them. */
static void end_lb_of_stopped_unit(struct standby *standby)
{
	if (!standby->unit[0] || !helper_process_find(standby->config->run_dir, "lb") ||
	    service_manager_wants(standby->unit))
		return;
	standby->unit[0] = '\0';
	helper_process_end(standby->config->run_dir, "lb");
	helper_process_end(standby->config->run_dir, "acme");
}

static void on_standby_tick(struct loop_timer *t)
{
	struct standby *standby = t->context;

	look_at_daemon(standby);
	if (standby->daemon && standby->daemon_end.events)
		return;
	loop_timer_set(&standby->loop, t, clock_now_ms() + STANDBY_TICK_MS);
	if (standby->daemon || end_if_needless(standby))
		return;
	bool is_late = clock_now_ms() - standby->alone_ms >= STANDBY_WAIT_MS;
	bool is_stopped = access(standby->config->api_path, F_OK) < 0;

	if (!standby->is_serving && (is_late || is_stopped))
		serve_without_daemon(standby);
	if (is_late)
		end_lb_of_stopped_unit(standby);
}

/* ---- start ---- */

static void on_sockets_folder(struct loop_watch *w, uint32_t events)
{
	char news[4096];

	(void)events;
	while (read(w->fd, news, sizeof(news)) > 0)
		;
	follow_docker_socket(w->context);
}

static void watch_docker_socket(struct standby *standby)
{
	int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);

	standby->folder = (struct loop_watch){ .call = on_sockets_folder, .context = standby };
	if ((fd < 0 ||
	     inotify_add_watch(fd, DOCKER_SOCKET_FOLDER, IN_CREATE | IN_ATTRIB | IN_MOVED_TO) < 0 ||
	     loop_watch(&standby->loop, &standby->folder, fd, EPOLLIN) < 0) &&
	    docker_socket_is_wanted(standby->config))
		log_printf(LOG_ERROR,
			   "standby: cannot watch " DOCKER_SOCKET_FOLDER ", so a restart of "
			   "the engine takes its socket back: raise the limits fs.inotify");
	follow_docker_socket(standby);
}

static int start_standby(struct standby *standby, struct errmsg *msg)
{
	char path[STANDBY_PATH_MAX];
	int err = loop_init(&standby->loop, msg);

	helper_process_netmap(standby->config->run_dir, path);
	if (err == 0)
		/* the lock is held until this process exits */
		err = helper_take_over(path, "standby", msg);
	if (err < 0)
		return err;
	standby->handler = (struct api_server_handler){ standby,
							standby_needs_daemon,
							refuse_without_daemon,
							ignore_client_news,
							ignore_client_news,
							NULL,
							NULL };
	api_server_init(&standby->server, &standby->loop, &standby->handler, SLICE(""),
			standby->config->engine_path);
	(void)engine_socket_choose(standby->config, NULL); /* the daemon reports errors */
	watch_docker_socket(standby);
	standby_path(standby->config->api_path, STANDBY_CONTROL, path);
	/* the previous standby may release its lock before it removes its socket */
	(void)unlink(path);
	int fd = sock_listen_unix(path, 0600, msg);

	standby->control = (struct loop_watch){ .call = on_standby_asked, .context = standby };
	return fd < 0 ? fd : loop_watch(&standby->loop, &standby->control, fd, EPOLLIN);
}

int standby_run(struct daemon_config *c, pid_t daemon, int listener)
{
	static struct standby standby;
	struct errmsg msg = { "" };
	int listens = 0;

	daemon_hide(); /* protect this process's memory, through which clients' requests pass */
	standby.config = c;
	standby.listener = listener;
	(void)getsockopt(STDOUT_FILENO, SOL_SOCKET, SO_ACCEPTCONN, &listens,
			 &(socklen_t){ sizeof(listens) }); /* on failure, `listens` stays 0 */
	standby.reading = listens ? STDOUT_FILENO : -1;
	standby.alone_ms = clock_now_ms();
	standby.tick = (struct loop_timer){ .call = on_standby_tick, .context = &standby };
	standby.daemon_end = (struct loop_watch){ .call = on_daemon_end, .context = &standby };
	memset(standby.helpers, -1, sizeof(standby.helpers));
	/* Keep SIGTERM's default action, so that the standby answers no request after it. */
	(void)signal(SIGPIPE, SIG_IGN);
	(void)program_installed_path(); /* remember the binary's path while the file still exists */
	int err = start_standby(&standby, &msg);

	if (err >= 0) {
		if (daemon)
			follow_daemon(&standby, daemon);
		loop_timer_set(&standby.loop, &standby.tick, standby.alone_ms);
		err = loop_run(&standby.loop, &msg);
	}
	if (err < 0)
		log_printf(LOG_ERROR, "standby: %s", msg.text);
	return err < 0;
}
