/* Implements auth_file.h. A key with a scheme is a URL of the registry's API, whose path means
 * nothing. A key without a scheme may have a namespace, and serves no image outside it. */
#include "applets/lib/cli/auth_file.h"

#include <string.h>

#include "docker/reference.h"

#define HUB_ADDRESS "https://index.docker.io/v1/"

/* How well a key of the login file matches an image. For a namespace, its length is added, so that
 * the longest one wins. */
enum { FITS_NOT, FITS_AS_ALIAS, FITS_AS_ADDRESS, FITS_AS_NAMESPACE };

static struct slice normal_host(struct slice host)
{
	if (slice_is(host, "index.docker.io") || slice_is(host, "registry-1.docker.io"))
		return SLICE(REFERENCE_HUB);
	return host;
}

struct auth_subject auth_file_subject(struct arena *a, const char *image)
{
	const struct slice registry = reference_registry(a, image);
	const char *name = arena_str(a, reference_repository(reference_familiar(a, image)));
	struct auth_subject s = { .host = arena_str(a, normal_host(registry)) };

	if (slice_is(registry, REFERENCE_HUB)) {
		s.address = HUB_ADDRESS;
		s.path = strchr(name, '/') ? name : arena_printf(a, "library/%s", name);
	} else {
		s.address = arena_str(a, registry);
		s.path = strchr(name, '/') ? strchr(name, '/') + 1 : "";
	}
	return s;
}

/* Returns the variable's value, or `otherwise` if it is unset or empty. */
static const char *variable_or(struct cli *cli, const char *name, const char *otherwise)
{
	const char *value = cli->env(cli, name);

	return value && *value ? value : otherwise;
}

struct strings auth_file_podman_paths(struct cli *cli)
{
	struct arena *a = cli->arena;
	const char *named = variable_or(cli, "REGISTRY_AUTH_FILE", nullptr);
	const char *runtime =
		variable_or(cli, "XDG_RUNTIME_DIR", arena_printf(a, "/run/user/%u", cli->uid));
	const char *config =
		variable_or(cli, "XDG_CONFIG_HOME",
			    arena_printf(a, "%s/.config", variable_or(cli, "HOME", "")));
	struct strings paths = {};

	if (named)
		return strings_with(a, &paths, named);
	if (variable_or(cli, "DOCKER_CONFIG", nullptr))
		return paths;
	/* Search both folders: root has $XDG_RUNTIME_DIR when it logs in directly, but not under
	 * sudo. */
	paths = strings_with(a, &paths, arena_printf(a, "%s/containers/auth.json", runtime));
	paths = strings_with(a, &paths, arena_printf(a, "/run/containers/%u/auth.json", cli->uid));
	return strings_with(a, &paths, arena_printf(a, "%s/containers/auth.json", config));
}

static bool is_in_namespace(const char *path, struct slice namespace)
{
	return strncmp(path, namespace.data, namespace.len) == 0 &&
	       (path[namespace.len] == '/' || path[namespace.len] == '\0');
}

static size_t rate_key(struct slice key, const struct auth_subject *s)
{
	const bool is_url = slice_has_prefix(key, "https://") || slice_has_prefix(key, "http://");
	struct slice rest = is_url ? slice_skip(key, slice_find(key, '/') + 2) : key;

	if (slice_is(key, s->address))
		return FITS_AS_ADDRESS;
	if (!slice_is(normal_host(slice_cut(&rest, '/')), s->host))
		return FITS_NOT;
	if (is_url || !rest.len)
		return FITS_AS_ALIAS;
	return is_in_namespace(s->path, rest) ? FITS_AS_NAMESPACE + rest.len : FITS_NOT;
}

const struct json *auth_file_find_entry(const struct json *entries, const struct auth_subject *s)
{
	const struct json *best = nullptr;
	size_t best_rate = FITS_NOT;

	for (const struct json *e = json_first(entries); e; e = json_next(e)) {
		const size_t rate = rate_key(json_key(e), s);

		if (rate > best_rate) {
			best = e;
			best_rate = rate;
		}
	}
	return best;
}
