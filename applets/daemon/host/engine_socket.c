/* Implements engine_socket.h. Docker's socket may be a link to Podman's (the package podman-docker)
 * or to our own. */
#include "applets/daemon/host/engine_socket.h"
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "applets/daemon/host/daemon_client.h"
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/host/same_file.h"
#include "applets/daemon/store/node_file.h"
#include "codec/json.h"
#include "docker/docker.h"
#include "applets/lib/engine/sockets.h"
#include "io/output.h"
#include "applets/lib/model/problem.h"
#include "applets/daemon/store/datadir.h"

#define ENGINE_FILE DATADIR_ENGINE

static const char *const usual_sockets[] = { SOCKETS_OF_ENGINES };

enum { USUAL_SOCKETS = sizeof(usual_sockets) / sizeof(usual_sockets[0]) };

static void set_engine_socket(struct daemon_config *c, const char *path, enum engine_origin origin)
{
	(void)snprintf(c->engine_path, sizeof(c->engine_path), "%s", path);
	c->engine_origin = origin;
	docker_socket_follow(c, docker_socket_is_ours(c));
}

/* Returns true if the path is a link to a later socket in usual_sockets, such as Docker's path to
 * Podman's socket. The node then stores the later path, because installing Docker replaces the
 * link. */
static bool is_link_to_later(const char *path, size_t index)
{
	for (size_t i = index + 1; i < USUAL_SOCKETS; i++) {
		if (same_file(path, usual_sockets[i]))
			return true;
	}
	return false;
}

void engine_socket_search(struct daemon_config *c)
{
	for (size_t i = 0; i < USUAL_SOCKETS; i++) {
		const char *path =
			i == 0 && docker_socket_is_ours(c) ? DOCKER_SOCKET_MOVED : usual_sockets[i];

		if (same_file(path, c->api_path) || is_link_to_later(path, i) ||
		    !daemon_client_is_served(path))
			continue;
		set_engine_socket(c, path, ORIGIN_FOUND);
		return;
	}
	set_engine_socket(c, DAEMON_DOCKER_SOCKET, ORIGIN_NONE);
}

/* Returns true if the data folder contains a node that has run on this host. A node restored from a
 * backup does not count, because it may come from another host. */
static bool has_settled_node(const char *data_dir, struct arena *a)
{
	struct manager_config node = { 0 };
	int founder = 0;

	return node_file_load(a, data_dir, &node, &founder, NULL) == 0 && node.raft_id != 0;
}

/* Leaves ORIGIN_NONE if the node has no engine yet. */
static int load_engine_file(struct daemon_config *c, const char *file, struct errmsg *msg)
{
	struct errmsg why = { "" };
	struct buf text;

	buf_init(&text, FILE_PATH_MAX);
	int err = file_read(file, FILE_PATH_MAX - 1, &text, &why);
	struct slice path = slice_trim(buf_slice(&text));

	if (err == ERR_NOT_FOUND) {
		set_engine_socket(c, DAEMON_DOCKER_SOCKET, ORIGIN_NODE);
		err = 0;
	} else if (err < 0) {
		errmsg_set(msg, err, "%s", why.text);
	} else if (slice_has_prefix(path, "/")) {
		(void)snprintf(c->engine_path, sizeof(c->engine_path), "%.*s", SLICE_ARGS(path));
		c->engine_origin = ORIGIN_NODE;
	} else if (path.len) {
		err = errmsg_set(msg, ERR_CORRUPT,
				 "%s: damaged: write the path of the engine's socket into it",
				 file);
	}
	buf_done(&text);
	return err;
}

int engine_socket_choose(struct daemon_config *c, struct errmsg *msg)
{
	struct arena a;
	int err = 0;

	if (c->engine_origin == ORIGIN_OPTION) {
		docker_socket_follow(c, docker_socket_is_ours(c));
		return 0;
	}
	arena_init(&a);
	if (has_settled_node(c->data_dir, &a))
		err = load_engine_file(c, arena_printf(&a, "%s/" ENGINE_FILE, c->data_dir), msg);
	arena_done(&a);
	if (err == 0 && c->engine_origin == ORIGIN_NONE)
		engine_socket_search(c);
	return err;
}

const char *engine_socket_absolute(struct arena *a, const char *path)
{
	char folder[FILE_PATH_MAX];

	if (*path == '/' || !getcwd(folder, sizeof(folder)))
		return arena_printf(a, "%s", path);
	return arena_printf(a, "%s/%s", folder, path);
}

int engine_socket_save(const struct daemon_config *c, const struct datadir *dir, struct errmsg *msg)
{
	const char *line = "";
	struct arena a;
	int err = 0;

	if (c->engine_origin != ORIGIN_NONE && (strcmp(c->engine_path, DAEMON_DOCKER_SOCKET) == 0 ||
						strcmp(c->engine_path, DOCKER_SOCKET_MOVED) == 0)) {
		err = folder_remove(&dir->folder, ENGINE_FILE, msg);
		return err < 0 ? err : folder_sync(&dir->folder, msg);
	}
	arena_init(&a);
	if (c->engine_origin != ORIGIN_NONE)
		line = arena_printf(&a, "%s\n", engine_socket_absolute(&a, c->engine_path));
	err = file_write(arena_printf(&a, "%s/" ENGINE_FILE, c->data_dir), slice_of(line), 0600,
			 FILE_DURABLE, msg);
	arena_done(&a);
	return err;
}

const char *engine_socket_of_daemon(const char *api_path, struct arena *a)
{
	const struct json *info = NULL;
	struct errmsg ignored = { "" };
	struct slice body;

	if (daemon_client_get(api_path, a, "/info?scope=swarm", &body, &ignored) != 200 ||
	    json_parse(a, body, &info, &ignored) < 0)
		return NULL;
	struct slice path = json_string(json_get(json_get(info, "Swarmbox"), "Engine"));

	return path.len ? arena_str(a, path) : NULL;
}

int engine_socket_ping(const char *path, struct arena *a, struct errmsg *msg)
{
	struct slice answer;
	int status = daemon_client_get(path, a, "/_ping", &answer, msg);

	if (status > 0 && status != 200)
		errmsg_set(msg, 0, "unix://%s: it answers with status %d", path, status);
	return status == 200 ? 0 : ERR_UNAVAILABLE;
}

bool engine_socket_is_in_swarm(struct arena *a, struct slice info)
{
	const struct json *root;

	if (json_parse(a, info, &root, NULL) < 0)
		return false;
	struct slice state = json_string(json_get(json_get(root, "Swarm"), "LocalNodeState"));

	return state.len && !slice_is(state, "inactive");
}

static void warn_of_rootless(const char *path, struct arena *a)
{
	const struct problem_words *words = &problem_kinds[PROBLEM_ROOTLESS];
	struct errmsg ignored = { "" };
	const struct json *info;
	struct slice body;

	if (daemon_client_get(path, a, "/info", &body, &ignored) == 200 &&
	    json_parse(a, body, &info, NULL) == 0 &&
	    docker_has_security_option(info, "name=rootless"))
		(void)output_printf(OUTPUT_ERR, "warning: this node: %s. %s\n", words->cause,
				    words->remedy);
}

void engine_socket_tell(const struct daemon_config *c, struct arena *a)
{
	const char *path = engine_socket_of_daemon(c->api_path, a);
	int is_named = c->engine_origin == ORIGIN_OPTION;
	struct errmsg why = { "" };

	if (!path)
		return;
	if (is_named && strcmp(path, c->engine_path) != 0 &&
	    strcmp(path, engine_socket_absolute(a, c->engine_path)) != 0 &&
	    !same_file(path, c->engine_path))
		(void)output_printf(
			OUTPUT_ERR,
			"warning: the running daemon ignored --engine, and uses unix://%s: "
			"restart it with that option\n",
			path);
	else if (engine_socket_ping(path, a, &why) < 0)
		(void)output_printf(
			OUTPUT_ERR,
			"warning: no container engine at %s: this node runs no tasks until "
			"you start %s. For another socket, leave the swarm and use --engine\n",
			why.text, is_named ? "it" : "Docker, podman.socket or balenaEngine");
	else if (!is_named && strcmp(path, DAEMON_DOCKER_SOCKET) != 0 &&
		 strcmp(path, DOCKER_SOCKET_MOVED) != 0)
		output_printf(OUTPUT_OUT, "\nThis node uses the container engine at unix://%s.\n",
			      path);
	if (!why.text[0])
		warn_of_rootless(path, a);
}
