/* Implements same_path.h.
 *
 * Easy to get wrong: the kernel would follow an absolute link below /host into the container's own
 * root. So this file follows each link itself. */
#include "applets/lib/model/same_path.h"
#include <string.h>
#include "base/path.h"

/* The result of resolving a path, either in the container or on the host. */
struct path_end {
	const char *found; /* the part that exists, without links; "" for the root */
	struct same_path_file file; /* the file at `found` */
	const char *missing; /* the rest of the path after `found`; "" if the whole path exists */
};

/* Resolves the path below `root`, which is SAME_PATH_HOST for the host's files, or "" for the
 * container's. */
static struct path_end follow_view_path(const struct same_path_views *v, const char *root,
					const char *path)
{
	struct arena *a = v->arena;
	struct path_end end = { .found = "", .missing = "" };
	int links = 0;

	(void)v->look(a, arena_printf(a, "%s/", root), &end.file); /* a root exists */
	for (struct slice rest = slice_of(path); rest.len;) {
		const struct slice left = rest;
		const char *next =
			path_clean(a, *end.found ? end.found : "/", slice_cut(&rest, '/'));
		struct same_path_file file = { 0 };

		if (!v->look(a, arena_printf(a, "%s%s", root, next), &file) ||
		    (file.link && links == SAME_PATH_LINKS_MAX)) {
			end.missing = path_clean(a, "/", left);
			break;
		}
		if (!file.link) {
			end.found = next[1] ? next : "";
			end.file = file;
			continue;
		}
		links++;
		rest = slice_of(arena_printf(a, "%s/%s/%.*s", *file.link == '/' ? "" : end.found,
					     file.link, SLICE_ARGS(rest)));
		end.found = "";
	}
	return end;
}

bool same_path_find_on_host(const struct same_path_views *v, const char *path,
			    struct same_path_file *out)
{
	const struct path_end end = follow_view_path(v, SAME_PATH_HOST, path);

	if (*end.missing)
		return false;
	*out = end.file;
	return true;
}

static const char *without_host_prefix(const char *path)
{
	return slice_has_prefix(slice_of(path), SAME_PATH_HOST "/") ?
		       path + strlen(SAME_PATH_HOST) :
		       path;
}

/* Returns the `-v` option that the container needs for the path. It mounts the parent folder,
 * because a move or a restore replaces the folder itself. */
static const char *choose_mount_option(struct arena *a, const struct path_end *own)
{
	const char *path = without_host_prefix(arena_printf(a, "%s%s", own->found, own->missing));
	const char *above = path_clean(a, *path ? path : "/", SLICE(".."));
	const char *folder = above[1] || !*path ? above : path;

	return arena_printf(a, "-v %s:%s", folder, folder);
}

int same_path_compare(const struct same_path_views *v, const char *path, const char **option)
{
	const struct path_end own = follow_view_path(v, "", path);

	if (v->has_host) {
		const struct path_end host = follow_view_path(v, SAME_PATH_HOST, path);

		if (own.file.device == host.file.device && own.file.inode == host.file.inode &&
		    strcmp(own.missing, host.missing) == 0)
			return 0;
	} else if (!*own.missing || own.file.device != follow_view_path(v, "", "/").file.device) {
		*option = SAME_PATH_HOST_OPTION;
		return ERR_AMBIGUOUS;
	}
	*option = choose_mount_option(v->arena, &own);
	return ERR_UNSUPPORTED;
}

int same_path_explain(int err, const char *path, const char *option, struct errmsg *msg)
{
	if (err == ERR_AMBIGUOUS)
		return errmsg_set(msg, err,
				  "swarmbox's container cannot check that %s is the host's: run "
				  "that container with '%s'",
				  path, option);
	if (without_host_prefix(path) != path)
		return errmsg_set(msg, err,
				  "%s means different paths to the engine and to swarmbox's "
				  "container: run that container with '%s', and use %s",
				  path, option, without_host_prefix(path));
	return errmsg_set(
		msg, err,
		"swarmbox's container does not see the host's %s: run that container with '%s'",
		path, option);
}
