/* Takes over the API's socket with its standby process (standby.h) and the other helpers from the
 * previous daemon, and leaves them to the next. Implements its part of processes.h. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/host/same_file.h"
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/processes/processes.h"
#include "applets/daemon/processes/standby.h"
#include "applets/daemon/working/working.h"
#include "applets/lib/io/host_root.h"
#include "io/log.h"
#include "io/spawn.h"

/* Asking the standby process for the socket is retried, because a killed daemon releases its data
 * folder a moment before the standby notices its exit. */
enum { TAKE_TRIES = 50, TAKE_AGAIN_MS = 10 };

/* A container has no standby process, because all its processes exit with the first one. */
static bool may_have_standby(const struct helpers *h)
{
	return h->config->api_path[0] == '/' && !getenv(HOST_ROOT_IN_IMAGE) && !h->is_trial_boot;
}

bool helpers_is_api_new(const struct helpers *h, int has_listener)
{
	char note[STANDBY_PATH_MAX];

	standby_path(h->config->api_path, STANDBY_NEW, note);
	return access(note, F_OK) == 0 ||
	       (!has_listener &&
		standby_ask(h->config->api_path, STANDBY_ASK, NULL) == STANDBY_SILENT);
}

void helpers_check_api(struct helpers *h)
{
	char note[STANDBY_PATH_MAX];

	if (!h->api_is_new || !worker_is_settled(h->working->worker))
		return;
	h->api_is_new = 0;
	standby_path(h->config->api_path, STANDBY_NEW, note);
	(void)unlink(note);
}

static bool take_standbys_listener(struct helpers *h)
{
	const char *path = h->config->api_path;
	char hard_link[STANDBY_PATH_MAX];
	int fd = -1;

	for (int i = 0;
	     i < TAKE_TRIES && standby_ask(path, STANDBY_TAKE, &fd) == STANDBY_HAS_DAEMON; i++)
		(void)poll(NULL, 0, TAKE_AGAIN_MS);
	if (fd < 0)
		return false;
	standby_path(path, STANDBY_HARD_LINK, hard_link);
	if (same_file(hard_link, path) || link(hard_link, path) == 0)
		return api_server_adopt(h->server, SERVER_UNIX, fd, NULL) == 0;
	close(fd);
	return false;
}

int helpers_listen(struct helpers *h, struct errmsg *msg)
{
	/* Replace a background daemon's helpers: they belong to a login session, and lack the
	 * unit's limits. */
	h->lb.is_outdated = h->acme.is_outdated = h->dns.is_outdated = h->tunnel.is_outdated =
		h->standby.is_outdated = h->config->has_taken_over;
	if (may_have_standby(h) && take_standbys_listener(h))
		return 0;
	int err = api_server_listen(h->server, h->config->api_path, 0660, msg);

	if (err == 0 && h->config->api_path[0] == '/')
		standby_note_new(h->config->api_path);
	return err;
}

void helpers_listen_reading(struct helpers *h)
{
	struct errmsg msg = { "" };
	int fd = -1;

	if (may_have_standby(h))
		/* on failure, fd stays -1 */
		(void)standby_ask(h->config->api_path, STANDBY_READING, &fd);
	if (fd < 0) {
		fd = standby_listen_reading(h->config->run_dir, &msg);
		h->standby.is_outdated |= fd >= 0;
	}
	if (fd < 0 || api_server_adopt(h->server, SERVER_READING, fd, &msg) < 0)
		log_printf(LOG_WARNING, "tasks cannot get the read-only socket: %s", msg.text);
}

static int start_standby_process(struct helpers *h, struct errmsg *msg)
{
	struct helper_process *p = &h->standby;
	const struct loop_watch *reading = &h->server->listeners[SERVER_READING];

	if (h->process->is_stopping || h->process->left || (p->loop && !p->is_stopped))
		return 0;
	int is_new = standby_link(h->config->api_path, msg);

	if (is_new < 0)
		return is_new;
	if (!p->loop) {
		arena_init(&h->standby_arena);
		p->applet = "standby";
		p->argv = standby_argv(&h->standby_arena, h->config, getpid());
		p->input = h->server->listeners[SERVER_UNIX].fd;
		p->output = reading->events ? reading->fd : SPAWN_OURS;
		p->problems = h->problems;
		/* the standby needs no folder */
		(void)helper_process_init(p, h->loop, h->config->run_dir, msg);
	}
	p->is_outdated |= is_new;
	helper_process_start(p);
	return 0;
}

/* Starts the standby process, which keeps the API's socket open during restarts, if it is needed.
 * Then applies the `docker-socket` setting. */
static int keep_api_socket(struct helpers *h, struct errmsg *msg)
{
	struct daemon_config *c = h->config;
	char hard_link[STANDBY_PATH_MAX];

	standby_path(c->api_path, STANDBY_HARD_LINK, hard_link);
	if (h->queue->began || docker_socket_is_wanted(c) || access(hard_link, F_OK) == 0) {
		int err = start_standby_process(h, msg);

		if (err < 0)
			return errmsg_prefix(msg, err, "a restart will close the API's socket");
	}
	return docker_socket_apply(c, msg);
}

void helpers_keep_api(struct helpers *h)
{
	struct errmsg msg = { "" };

	if (may_have_standby(h) && keep_api_socket(h, &msg) < 0)
		log_printf(LOG_WARNING, "%s", msg.text);
}

int helpers_docker_socket(struct helpers *h, bool is_wanted, struct errmsg *msg)
{
	if (h->is_trial_boot)
		return errmsg_set(msg, ERR_UNSUPPORTED, "an upgrade is running: try again");
	if (!may_have_standby(h))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "this needs a daemon on the host itself, not in a container");
	if (docker_socket_is_wanted(h->config) != is_wanted)
		return errmsg_set(msg, ERR_INVALID,
				  "the daemon uses another data folder: add --data-dir %s",
				  h->config->data_dir);
	return keep_api_socket(h, msg);
}

/* Returns true if the running helpers were started for this node. Also records this node's id for
 * the next call. */
static bool claim_helpers(const struct helpers *h)
{
	struct slice id = slice_of(h->config->node.node_id);
	char path[FILE_PATH_MAX + 16];
	struct buf last;

	(void)snprintf(path, sizeof(path), "%s/node", h->config->run_dir);
	buf_init(&last, ID_LEN + 1);
	bool is_same =
		file_read(path, ID_LEN, &last, NULL) == 0 && slice_equal(buf_slice(&last), id);

	buf_done(&last);
	if (!is_same)
		/* if the id cannot be written, the helpers are merely restarted once more */
		(void)file_write(path, id, 0644, FILE_VOLATILE, NULL);
	return is_same;
}

void helpers_begin(struct helpers *h)
{
	h->lb.problems = h->acme.problems = h->dns.problems = h->tunnel.problems = h->problems;
	(void)service_manager_take_note(h->config->run_dir); /* discard an earlier daemon's note */
	in_image_check(h->problems);
	helpers_keep_api(h);
	/* Restart a tunnel process that was started for another node id, because the tunnel's
	 * address derives from that id. Adopt the process now: if the node's first report lacked
	 * the tunnel's key, the other nodes would drop this peer. */
	h->tunnel.is_outdated |= !claim_helpers(h);
	helper_process_adopt(&h->tunnel);
}

void helpers_end_all(struct helpers *h)
{
	helper_process_stop(&h->lb);
	helper_process_stop(&h->acme);
	helper_process_stop(&h->dns);
	helper_process_stop(&h->tunnel);
	if (!h->standby.loop || docker_socket_is_wanted(h->config))
		return;
	helper_process_stop(&h->standby);
	standby_unlink(h->config->api_path);
}

void helpers_release(struct helpers *h)
{
	struct helper_process *all[] = { &h->lb, &h->acme, &h->dns, &h->tunnel, &h->standby };

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		helper_process_release(all[i]);
}

/* Returns true if the standby process keeps the API's socket open, so that clients wait for the
 * next daemon. */
static bool stays_with_standby(const struct helpers *h, enum stop_reason reason)
{
	if (reason == STOP_FAILURE && !h->queue->began)
		return standby_ask(h->config->api_path, STANDBY_GIVE_BACK, NULL) ==
		       STANDBY_GIVE_BACK;
	return h->standby.pid > 0 && (reason == STOP_RESTART || reason == STOP_FAILURE);
}

void helpers_leave(struct helpers *h, enum stop_reason reason)
{
	if (reason == STOP_ALL) {
		helpers_end_all(h);
		helper_process_stop(&h->standby);
	} else if (reason == STOP_ASKED || reason == STOP_SHUTDOWN) {
		helper_process_end(h->config->run_dir, "lb");
		helper_process_end(h->config->run_dir, "acme");
	}
	if (reason == STOP_FAILURE && h->is_trial_boot)
		return; /* the API's socket belongs to the previous version, so leave it */
	if (docker_socket_is_ours(h->config) &&
	    standby_ask(h->config->api_path, STANDBY_ASK, NULL) == STANDBY_SILENT)
		docker_socket_give_back(h->config);
	if (!stays_with_standby(h, reason))
		(void)unlink(h->config->api_path);
}
