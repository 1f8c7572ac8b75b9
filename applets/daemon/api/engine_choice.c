/* Changes a running daemon's engine: when the first one appears, and when `init` or `join` names
 * one. All clients of the engine read config->engine_path for each new connection. Implements the
 * engine_choice.c part of api.h. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include "applets/daemon/api/api.h"
#include "applets/daemon/host/engine_socket.h"
#include "applets/daemon/host/same_file.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/processes/processes.h"
#include "http/url.h"
#include "io/clock.h"
#include "io/log.h"

enum { SEARCH_EVERY_MS = 1000 };

/* Gives the API's socket the group of the engine's socket. Members of that group already have root
 * access through the engine, and their tools should keep working. */
static void share_api_socket(const struct daemon_config *c)
{
	struct stat engine;

	if (stat(c->engine_path, &engine) == 0)
		(void)!lchown(c->api_path, (uid_t)-1,
			      engine.st_mode & S_IWGRP ? engine.st_gid : getegid());
}

static void use_chosen_engine(struct engine_choice *e)
{
	helpers_keep_api(e->helpers);
	engine_client_close_idle(&e->calls->engine);
	engine_client_close_idle(&e->events->engine);
	share_api_socket(e->config);
	if (e->config->engine_origin == ORIGIN_NONE)
		loop_timer_set(e->loop, &e->timer, clock_now_ms() + SEARCH_EVERY_MS);
	else
		loop_timer_clear(e->loop, &e->timer);
}

/* Saves the engine's socket in the data folder, if the engine was found only after the node was
 * created. */
static void keep_found_engine(struct engine_choice *e)
{
	struct daemon_config *c = e->config;
	struct errmsg msg = { "" };

	if (c->engine_origin != ORIGIN_FOUND)
		return;
	log_printf(LOG_INFO, "found a container engine at unix://%s", c->engine_path);
	if (e->node->dir.folder.fd < 0 || !node_file_exists(c->data_dir))
		return;
	if (engine_socket_save(c, &e->node->dir, &msg) < 0)
		log_printf(LOG_ERROR, "the next start may choose another engine: %s", msg.text);
}

static void on_engine_search_time(struct loop_timer *t)
{
	struct engine_choice *e = t->context;

	engine_socket_search(e->config);
	keep_found_engine(e);
	use_chosen_engine(e);
}

void engine_choice_begin(struct engine_choice *e)
{
	e->timer = (struct loop_timer){ .call = on_engine_search_time, .context = e };
	keep_found_engine(e);
	use_chosen_engine(e);
}

int engine_choice_check(struct engine_choice *e, struct slice target, const char **path,
			struct errmsg *msg)
{
	const struct daemon_config *c = e->config;
	struct slice named;

	(void)slice_cut(&target, '?'); /* leaves only the query in `target` */
	int err = http_query_find(target, "engine", e->arena, &named);

	if (err == ERR_NOT_FOUND) {
		*path = NULL;
		return 0;
	}
	if (err < 0 || !slice_has_prefix(named, "/") || memchr(named.data, '\0', named.len) ||
	    named.len >= sizeof(((struct sockaddr_un *)NULL)->sun_path))
		return errmsg_set(msg, ERR_INVALID,
				  "--engine: must be an absolute path of at most 107 bytes");
	const char *text = arena_str(e->arena, named);

	if (same_file(text, c->api_path))
		return errmsg_set(msg, ERR_INVALID,
				  "--engine unix://%s: this is swarmbox's own socket: give the "
				  "container engine's socket",
				  text);
	/* Refuse another engine, because the daemon would use its own --engine again at its next
	 * start. */
	if (c->engine_origin == ORIGIN_OPTION && strcmp(text, c->engine_path) != 0 &&
	    !same_file(text, c->engine_path))
		return errmsg_set(msg, ERR_IN_USE,
				  "a daemon is already running with --engine unix://%s: stop it "
				  "first, or omit --engine",
				  c->engine_path);
	*path = text;
	return 0;
}

void engine_choice_take(struct engine_choice *e, const char *path)
{
	struct daemon_config *c = e->config;

	if (c->engine_origin == ORIGIN_OPTION)
		return;
	if (path) {
		(void)snprintf(c->engine_path, sizeof(c->engine_path), "%s", path);
		c->engine_origin = ORIGIN_NODE;
	} else {
		engine_socket_search(c);
	}
	use_chosen_engine(e);
}
