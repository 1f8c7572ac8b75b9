/* Implements own_files.h. The engine lists each mount point that it has created as a change, and
 * each folder above a change. */
#include "applets/lib/engine/own_files.h"
#include <string.h>
#include "applets/lib/model/persistent.h"

struct strings own_files_list_mounts(struct arena *a, const struct json *container)
{
	/* "Mounts" lacks the mounts of `--tmpfs`, so read those separately. */
	const struct json *tmpfs = json_get(json_get(container, "HostConfig"), "Tmpfs");
	struct strings all = { 0 };

	for (const struct json *m = json_first(json_get(container, "Mounts")); m; m = json_next(m))
		all = strings_with(a, &all, json_text(a, m, "Destination"));
	for (const struct json *m = json_first(tmpfs); m; m = json_next(m))
		all = strings_with(a, &all, arena_str(a, json_key(m)));
	return all;
}

/* Returns the mount point of `init: true`, which the engine omits from "Mounts"; or "". Its folder
 * is wherever the image's /sbin leads. */
static const char *find_init_path(struct arena *a, const struct json *changes)
{
	for (const struct json *e = json_first(changes); e; e = json_next(e)) {
		const char *path = json_text(a, e, "Path"), *name = strrchr(path, '/');

		if (name && strcmp(name, "/docker-init") == 0)
			return path;
	}
	return "";
}

static bool is_ignored(const struct strings *ignored, const char *path)
{
	for (uint32_t i = 0; i < ignored->count; i++) {
		const char *other = ignored->items[i];

		if (*other &&
		    (host_path_is_within(other, path) || host_path_is_within(path, other)))
			return true;
	}
	return false;
}

const char *own_files_find(struct arena *a, const struct json *changes,
			   const struct strings *ignored)
{
	struct strings all = strings_with(a, ignored, find_init_path(a, changes));
	const char *longest = "";

	/* Podman omits the files that it has created in /etc, but lists that folder as changed.
	 * Ignoring /etc/hosts also ignores the folder. */
	all = strings_with(a, &all, "/etc/hosts");
	for (const struct json *e = json_first(changes); e; e = json_next(e)) {
		const char *path = json_text(a, e, "Path");

		if (strlen(path) > strlen(longest) && !is_ignored(&all, path))
			longest = path;
	}
	return longest;
}
