/* Implements own_mount.h. */
#include "applets/daemon/transfer/job/own_mount.h"
#include <unistd.h>
#include "applets/daemon/transfer/job/job.h"
#include "base/path.h"
#include "docker/docker.h"
#include "applets/lib/io/host_root.h"
#include "applets/lib/model/persistent.h"

/* Returns the engine's mount through which this process has a path of the data folder, or NULL.
 * *source becomes its path on the host. */
static const struct json *find_own_mount(struct job *job, const char *path, const char **source)
{
	struct arena *a = &job->arena;
	const char *data = path_clean(a, job->folder, SLICE(".."));
	const int is_blind = host_root_is_apart() && !*host_root_path();

	for (const struct json *c =
		     json_first(runner_ask(&job->runner, "/containers/%s", "json", 0));
	     c; c = json_next(c)) {
		const int is_task = json_get(json_get(c, "Labels"), LABEL_TASK_ID) != NULL;

		for (const struct json *m = json_first(json_get(c, "Mounts")); m;
		     m = json_next(m)) {
			const char *inside = json_text(a, m, "Destination"),
				   *name = json_text(a, m, "Name");

			if (!host_path_is_within(path, inside))
				continue;
			*source =
				*name ? json_text(a,
						  runner_ask(&job->runner, "/volumes/%s", name, 0),
						  "Mountpoint") :
					json_text(a, m, "Source");
			/* Without access to the host's files, only the path can be compared. */
			if (host_root_is_file(inside, *source) ||
			    (is_blind && !is_task && strcmp(inside, data) == 0))
				return m;
		}
	}
	return NULL;
}

const char *own_mount_path(struct job *job, const char *path)
{
	struct arena *a = &job->arena;
	const char *source = NULL;

	if (!host_path_is_within(path, job->folder) ||
	    (access("/.dockerenv", F_OK) < 0 && access("/run/.containerenv", F_OK) < 0))
		return path;
	const struct json *m = find_own_mount(job, path, &source);

	return m ? arena_printf(a, "%s%s", source, path + strlen(json_text(a, m, "Destination"))) :
		   path;
}

const char *own_mount_volume(struct job *job)
{
	const char *source = NULL;

	if (!host_root_is_apart())
		return "";
	return json_text(&job->arena, find_own_mount(job, job->folder, &source), "Name");
}
