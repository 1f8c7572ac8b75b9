/* Implements api_mounts.h. A socket can have many paths, so it is recognized by its file name. */
#include "applets/lib/flags/api_mounts.h"
#include <string.h>
#include "http/url.h"
#include "applets/lib/model/settings.h"

#define DOCKERS_SOCKET "/var/run/docker.sock"

bool api_mounts_is_socket(const struct mount *m)
{
	struct slice rest = slice_of(m->source), name = rest;

	if (!slice_has_prefix(rest, "/"))
		return false;
	while (rest.len)
		name = slice_cut(&rest, '/');
	return slice_has_prefix(name, "docker.sock") || slice_is(name, "podman.sock") ||
	       slice_is(name, "balena-engine.sock") || slice_is(name, "swarmbox-engine.sock");
}

bool api_mounts_is_redirected(const struct container_spec *spec, const struct mount *m)
{
	return api_mounts_is_socket(m) && (slice_is(slice_of(m->source), DOCKERS_SOCKET) ||
					   settings_of_container(spec).only_reads_api);
}

bool api_mounts_exist(const struct container_spec *spec)
{
	for (uint32_t i = 0; spec && i < spec->mounts.count; i++) {
		if (api_mounts_is_redirected(spec, LIST_AT(&spec->mounts, struct mount, i)))
			return true;
	}
	return false;
}

void api_mounts_redirect(struct container_spec *spec, const char *full_path,
			 const char *reading_path)
{
	for (uint32_t i = 0; i < spec->mounts.count; i++) {
		struct mount *m = LIST_AT(&spec->mounts, struct mount, i);

		if (!api_mounts_is_redirected(spec, m))
			continue;
		if (settings_of_container(spec).only_reads_api)
			m->source = reading_path;
		else if (full_path)
			m->source = full_path;
	}
}

static bool is_sockets_folder(struct arena *a, const char *source)
{
	struct slice path = slice_of(source);

	if (!slice_has_prefix(path, "/") ||
	    http_path_normal(a, slice_of(arena_printf(a, "%s/x", source)), &path) < 0)
		return false;
	if (slice_has_prefix(path, "/var/run/"))
		path = slice_after(path, "/var");
	return slice_is(path, "/x") || slice_is(path, "/run/x") ||
	       slice_is(path, "/run/swarmbox/x") || slice_is(path, "/run/podman/x");
}

static bool key_has(const char *text, const char *word)
{
	for (size_t left = strlen(text); left >= strlen(word); left--, text++) {
		if (slice_same_nocase(text, word, strlen(word)))
			return true;
	}
	return false;
}

/* Refuses a misspelt SOCKET_LABEL, because the container would get full access to the API. Other
 * unknown labels only cause a warning. */
static int check_socket_spelling(const struct labels *labels, struct errmsg *msg)
{
	for (uint32_t i = 0; i < labels->count; i++) {
		const struct label *l = &labels->items[i];
		const int is_ours = key_has(l->key, "swarmbox") && !settings_find(l->key, ~0U);

		if (settings_resembles(slice_of(l->key), SOCKET_LABEL) ||
		    (is_ours && (key_has(l->key, "sock") || key_has(l->key, "only") ||
				 settings_resembles(slice_of(l->value), "read-only"))))
			return errmsg_set(msg, ERR_INVALID,
					  "unknown label %.64s: the socket would allow changes: "
					  "give the container " SOCKET_LABEL "=read-only, or =full",
					  l->key);
	}
	return 0;
}

int api_mounts_check(struct arena *a, const struct service_spec *spec, struct errmsg *msg)
{
	const struct container_spec *c = spec->task_template.container_spec;

	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if ((api_mounts_is_socket(m) || is_sockets_folder(a, m->source)) &&
		    !labels_get(&c->labels, SOCKET_LABEL) &&
		    (check_socket_spelling(&c->labels, msg) < 0 ||
		     check_socket_spelling(&spec->labels, msg) < 0))
			return ERR_INVALID;
	}
	if (!c || !settings_of_container(c).only_reads_api)
		return 0;
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *source = LIST_AT(&c->mounts, struct mount, i)->source;

		if (is_sockets_folder(a, source))
			return errmsg_set(msg, ERR_INVALID,
					  "label " SOCKET_LABEL ": the bind of %s contains a "
					  "socket that allows changes: remove that bind",
					  source);
	}
	if (api_mounts_exist(c))
		return 0;
	return errmsg_set(msg, ERR_INVALID,
			  "label " SOCKET_LABEL
			  ": the service has no socket: bind " DOCKERS_SOCKET);
}
