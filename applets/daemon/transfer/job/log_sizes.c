/* Implements log_sizes.h. The engine tells a log's path only in the inspection of one container,
 * and omits the rotated files. So this looks into the engine's folder. */
#include "applets/daemon/transfer/job/log_sizes.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/job/measure.h"
#include "applets/lib/model/volume.h"
#include "docker/docker.h"
#include "io/dir.h"

/* Returns the bytes of the folder's entries whose names begin with the prefix. */
static uint64_t measure_entries(struct job *job, const char *folder, const char *prefix)
{
	struct dir d = dir_open(folder);
	uint64_t bytes = 0;

	while (dir_next(&d)) {
		if (slice_has_prefix(slice_of(d.name), prefix))
			bytes += measure_bytes(job,
					       arena_printf(&job->arena, "%s/%s", folder, d.name));
	}
	(void)dir_close(&d); /* no error: only Docker's or Podman's folder exists */
	return bytes;
}

static uint64_t measure_container(struct job *job, const char *root, const char *id)
{
	static const char *const podman_drivers[] = { "overlay", "btrfs", "zfs", "vfs" };
	struct arena *a = &job->arena;
	const char *of_docker = arena_printf(a, "%s/containers/%s", root, id);
	uint64_t bytes = measure_entries(job, of_docker, arena_printf(a, "%s-json.log", id)) +
			 measure_entries(job, of_docker, "local-logs");

	for (size_t i = 0; i < sizeof(podman_drivers) / sizeof(*podman_drivers); i++) {
		const char *of_podman = arena_printf(a, "%s/%s-containers/%s/userdata", root,
						     podman_drivers[i], id);

		bytes += measure_entries(job, of_podman, "ctr.log");
	}
	return bytes;
}

struct list log_sizes_measure(struct job *job)
{
	struct arena *a = &job->arena;
	const char *root = job->order.request;
	struct list sizes = {};

	if (!root || !*root)
		return sizes;
	const struct json *all = runner_ask(&job->runner, "/containers/json?all=1&filters=%s",
					    "{\"label\":[\"" LABEL_TASK_ID "\"]}", 0);

	for (const struct json *c = json_first(all); c; c = json_next(c)) {
		const char *stack = json_text(a, json_get(c, "Labels"), VOLUME_STACK_LABEL);

		if (volume_name_is_valid(stack))
			measure_add(job, &sizes, stack,
				    measure_container(job, root, json_text(a, c, "Id")));
	}
	return sizes;
}
