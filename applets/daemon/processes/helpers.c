/* What the daemon takes over from its predecessor, and leaves to its successor: the API's socket
 * with its standby (standby.h), and the other helpers. Implements its part of private.h. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/host/engine_socket.h"
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/processes/standby.h"
#include "applets/daemon/private.h"
#include "io/host_root.h"
#include "io/log.h"

/* A killed daemon releases its folder a moment before the standby sees its end. */
enum { TAKE_TRIES = 50, TAKE_AGAIN_MS = 10 };

/* In a container, all processes end with the first. */
static bool may_have_standby(const struct daemon *d)
{
	return d->config->api_path[0] == '/' && !getenv(HOST_ROOT_IN_IMAGE) &&
	       !d->program.told.is_on_trial;
}

int helpers_is_api_new(const struct daemon *d, int has_listener)
{
	char note[STANDBY_PATH_MAX];

	standby_path(d->config->api_path, STANDBY_NEW, note);
	return access(note, F_OK) == 0 ||
	       (!has_listener &&
		standby_ask(d->config->api_path, STANDBY_ASK, NULL) == STANDBY_SILENT);
}

void helpers_check_api(struct daemon *d)
{
	char note[STANDBY_PATH_MAX];

	if (!d->api_is_new || !worker_is_settled(d->worker))
		return;
	d->api_is_new = 0;
	standby_path(d->config->api_path, STANDBY_NEW, note);
	(void)unlink(note);
}

static bool take_kept_listener(struct daemon *d)
{
	const char *path = d->config->api_path;
	char kept[STANDBY_PATH_MAX];
	int fd = -1;

	for (int i = 0;
	     i < TAKE_TRIES && standby_ask(path, STANDBY_TAKE, &fd) == STANDBY_HAS_DAEMON; i++)
		(void)poll(NULL, 0, TAKE_AGAIN_MS);
	if (fd < 0)
		return false;
	standby_path(path, STANDBY_KEPT, kept);
	if (engine_socket_is_same(kept, path) || link(kept, path) == 0)
		return api_server_adopt(&d->server, SERVER_UNIX, fd, NULL) == 0;
	close(fd);
	return false;
}

int helpers_listen(struct daemon *d, struct errmsg *msg)
{
	if (may_have_standby(d) && take_kept_listener(d))
		return 0;
	int err = api_server_listen(&d->server, d->config->api_path, 0660, msg);

	if (err == 0 && d->config->api_path[0] == '/')
		standby_note_new(d->config->api_path);
	return err;
}

static int start_standby_process(struct daemon *d, struct errmsg *msg)
{
	struct helper_process *p = &d->standby;

	if (d->is_stopping || d->left || (p->loop && !p->is_stopped))
		return 0;
	int is_new = standby_link(d->config->api_path, msg);

	if (is_new < 0)
		return is_new;
	if (!p->loop) {
		arena_init(&d->standby_arena);
		p->applet = "standby";
		p->argv = standby_argv(&d->standby_arena, d->config, getpid());
		p->input = d->server.listeners[SERVER_UNIX].fd;
		p->problems = &d->problems;
		(void)helper_process_init(p, &d->loop, d->config->run_dir, msg); /* no folder */
	}
	p->is_outdated = is_new;
	helper_process_start(p);
	return 0;
}

/* Starts the standby if there is a reason, and puts Docker's socket where the user wants it. */
static int keep_api_socket(struct daemon *d, struct errmsg *msg)
{
	struct daemon_config *c = d->config;
	char kept[STANDBY_PATH_MAX];

	standby_path(c->api_path, STANDBY_KEPT, kept);
	if (d->began || docker_socket_is_wanted(c) || access(kept, F_OK) == 0) {
		int err = start_standby_process(d, msg);

		if (err < 0)
			return errmsg_prefix(msg, err, "a restart will close the API's socket");
	}
	return docker_socket_apply(c, msg);
}

void helpers_keep_api(struct daemon *d)
{
	struct errmsg msg = { "" };

	if (may_have_standby(d) && keep_api_socket(d, &msg) < 0)
		log_printf(LOG_WARNING, "%s", msg.text);
}

void helpers_docker_socket(struct daemon *d, uint64_t id, bool is_wanted)
{
	struct errmsg msg = { "" };

	if (!may_have_standby(d))
		errmsg_set(&msg, ERR_UNSUPPORTED, "%s",
			   d->program.told.is_on_trial ?
				   "an upgrade is running: try again" :
				   "this needs a daemon on the host itself, not in a container");
	else if (docker_socket_is_wanted(d->config) != is_wanted)
		errmsg_set(&msg, ERR_INVALID, "the daemon has another folder: add --data-dir %s",
			   d->config->data_dir);
	else if (keep_api_socket(d, &msg) == 0)
		msg.text[0] = '\0';
	waiting_follow_socket(d);
	if (msg.text[0])
		daemon_refuse(d, id, 409, msg.text);
	else
		api_server_reply(&d->server, id, &(struct http_reply){ .status = 200 });
}

/* Returns true if the running helpers were started for this node; from now on they are. */
static bool claim_helpers(const struct daemon *d)
{
	struct slice id = slice_of(d->config->node.node_id);
	char path[FILE_PATH_MAX + 16];
	struct buf last;

	(void)snprintf(path, sizeof(path), "%s/node", d->config->run_dir);
	buf_init(&last, ID_LEN + 1);
	bool is_same =
		file_read(path, ID_LEN, &last, NULL) == 0 && slice_equal(buf_slice(&last), id);

	buf_done(&last);
	if (!is_same)
		(void)file_write(path, id, 0644, FILE_VOLATILE, NULL); /* else they restart again */
	return is_same;
}

void helpers_begin(struct daemon *d)
{
	d->lb.problems = d->acme.problems = d->dns.problems = d->tunnel.problems = &d->problems;
	(void)service_manager_take_note(d->config->run_dir); /* it was for an earlier daemon */
	in_image_check(&d->problems);
	helpers_keep_api(d);
	/* The tunnel's address comes from its node's id. And a first report without its key would
	 * make the other nodes drop this peer. */
	d->tunnel.is_outdated = !claim_helpers(d);
	helper_process_adopt(&d->tunnel);
}

void helpers_end_all(struct daemon *d)
{
	network_stop_helpers(d);
	if (!d->standby.loop || docker_socket_is_wanted(d->config))
		return;
	helper_process_stop(&d->standby);
	standby_unlink(d->config->api_path);
}

void helpers_release(struct daemon *d)
{
	struct helper_process *all[] = { &d->lb, &d->acme, &d->dns, &d->tunnel, &d->standby };

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		helper_process_release(all[i]);
}

void helpers_leave(struct daemon *d)
{
	enum stop_reason reason = d->stopping.reason;
	bool is_kept = d->standby.pid > 0;

	if (reason == STOP_ALL) {
		helpers_end_all(d);
		helper_process_stop(&d->standby);
	} else if (reason == STOP_ASKED || reason == STOP_SHUTDOWN) {
		helper_process_end(d->config->run_dir, "lb");
		helper_process_end(d->config->run_dir, "acme");
	}
	if (reason == STOP_FAILURE && d->program.told.is_on_trial)
		return; /* the socket is the previous version's */
	if (docker_socket_is_ours(d->config) &&
	    standby_ask(d->config->api_path, STANDBY_ASK, NULL) == STANDBY_SILENT)
		docker_socket_give_back(d->config);
	/* A daemon that cannot start must not keep the clients waiting. */
	if (!is_kept || (reason != STOP_RESTART && (reason != STOP_FAILURE || !d->began)))
		(void)unlink(d->config->api_path);
}
