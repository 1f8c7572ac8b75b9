/* Implements volume_users.h. */
#include "applets/daemon/transfer/volumes/volume_users.h"
#include <fcntl.h>
#include "applets/daemon/transfer/volumes/disks.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/settings.h"
#include "docker/docker.h"

bool volume_users_binds(struct job *job, const struct json *container, const char *name)
{
	const struct json *m = json_first(json_get(container, "Mounts"));

	while (m && !host_path_is_within(json_text(&job->arena, m, "Source"), name))
		m = json_next(m);
	return m != NULL;
}

/* For a host path, all containers are listed and checked here, because the engine's filter misses
 * binds below the path, and matches mounts' targets. */
const struct json **volume_users_list(struct job *job, const char *name, int all)
{
	struct arena *a = &job->arena;
	const char *filter = persistent_path(name) ? "{}" :
						     arena_printf(a, "{\"volume\":[\"%s\"]}",
								  docker_escape(a, name));
	const struct json *list = runner_ask(&job->runner,
					     all ? "/containers/json?all=1&filters=%s" :
						   "/containers/json?filters=%s",
					     filter, 0);
	const struct json **users = arena_array(a, json_count(list) + 1, sizeof(*users));
	size_t count = 0;

	for (const struct json *c = json_first(list); c; c = json_next(c)) {
		if (!persistent_path(name) || volume_users_binds(job, c, name))
			users[count++] = c;
	}
	return users;
}

const char *volume_users_name(struct job *job, const struct json *container)
{
	struct slice name = json_string(json_first(json_get(container, "Names")));

	return arena_str(&job->arena, slice_skip(name, slice_has_prefix(name, "/") ? 1 : 0));
}

/* ---- their own mounts ---- */

static bool may_mount(struct job *job, const struct json *container)
{
	const struct json *host_config =
		json_get(runner_ask(&job->runner, "/containers/%s/json",
				    json_text(&job->arena, container, "Id"), 0),
			 "HostConfig");
	bool may = json_is_true(json_get(host_config, "Privileged"));

	for (const struct json *c = json_first(json_get(host_config, "CapAdd")); c;
	     c = json_next(c)) {
		const struct slice name = json_string(c);

		may |= slice_is(name, "CAP_SYS_ADMIN") || slice_is(name, "SYS_ADMIN") ||
		       slice_is(name, "ALL");
	}
	return may;
}

/* Skips binds of system paths such as /, for which every disk mounted later would be attributed to
 * the container. */
void volume_users_expect_mounts(struct job *job, const struct json *container)
{
	const struct strings shared = container_mounts_shared_binds(job, container);

	if (!shared.count || !may_mount(job, container))
		return;
	for (uint32_t i = 0; i < shared.count; i++) {
		const char *source = shared.items[i];

		if (host_path_is_of_system(source) ||
		    (*source == '/' && container_mounts_find(job, AT_FDCWD, source)))
			continue;
		const uint64_t identity = disks_identify_folder(job, source);

		container_mounts_expect(job, source, identity == LINEAGE_NO_FOLDER ? 0 : identity);
	}
}

static bool is_backup_declined(const struct json *labels, const char *target)
{
	for (struct slice rest = json_string(json_get(labels, BACKUP_EXCLUDE_LABEL)); rest.len;) {
		if (slice_is(slice_trim(slice_cut(&rest, ',')), target))
			return true;
	}
	return slice_is(json_string(json_get(labels, BACKUP_LABEL)), "off");
}

/* Returns true if the bind `mount` is meant to see the container-made mount m: it has the same
 * source as the bind through which m was made, or it has shared or slave propagation. Returns false
 * if m may be a disk. */
static bool expects_mount(struct arena *a, const struct json *mount,
			  const struct container_mount *m)
{
	const char *propagation = json_text(a, mount, "Propagation");

	return !m->may_be_disk && (strcmp(json_text(a, mount, "Source"), m->bind) == 0 ||
				   strstr(propagation, "shared") || strstr(propagation, "slave"));
}

static bool writes_to_mount(struct job *job, const struct json *container,
			    const struct container_mount *g)
{
	const struct json *labels = json_get(container, "Labels");

	for (const struct json *m = json_first(json_get(container, "Mounts")); m;
	     m = json_next(m)) {
		const char *source = json_text(&job->arena, m, "Source");

		if (!json_is_true(json_get(m, "RW")) || !json_get(labels, LABEL_TASK_ID) ||
		    expects_mount(&job->arena, m, g) ||
		    is_backup_declined(labels, json_text(&job->arena, m, "Destination")))
			continue;
		if (host_path_is_within(source, g->path))
			return true;
		const struct container_mount *linked = container_mounts_find(job, AT_FDCWD, source);

		if (linked && linked->mount_id == g->mount_id)
			return true;
	}
	return false;
}

bool volume_users_write_to_mount(struct job *job, const struct container_mount *m)
{
	const struct json *all = runner_ask(&job->runner, "/containers/json?all=%s", "0", 0);

	for (const struct json *c = json_first(all); c; c = json_next(c)) {
		if (writes_to_mount(job, c, m))
			return true;
	}
	return false;
}
