/* Implements job_volumes.h. */
#include "applets/transfer/job_volumes.h"
#include <assert.h>
#include "applets/transfer/folders.h"
#include "applets/transfer/job.h"
#include "applets/transfer/job_fail.h"
#include "applets/transfer/marks.h"
#include "applets/transfer/runner.h"
#include "base/path.h"
#include "docker/docker.h"
#include "io/host_root.h"
#include "model/kept.h"
#include "model/volume.h"

/* Only the engine's own volumes can be at such a path, so it needs no proof. The folder of all
 * volumes comes first, because one mount then mends them all. */
static const char *check_volume_root(const char *root)
{
	const char *all = path_clean(&job_state.arena, root, SLICE("../.."));

	if (host_root_check(root, NULL) != ERR_UNSUPPORTED)
		return NULL;
	return job_check_path(host_root_check(all, NULL) == ERR_UNSUPPORTED ? all : root);
}

struct job_volume job_volumes_read(const struct json *about)
{
	struct slice driver = json_string(json_get(about, "Driver"));
	const struct json *device = json_get(json_get(about, "Options"), "device");
	const char *folder = json_text(&job_state.arena, about, "Mountpoint");
	struct job_volume v = { .exists = about != NULL };

	if (!about)
		return v;
	v.is_foreign = device || !slice_is(driver, "local");
	v.place = volume_is_local(driver, json_string(device)) ? folder : NULL;
	v.root = v.is_foreign ? NULL : folder;
	if (v.root && job_state.order.what->action != TRANSFER_LIST)
		v.unseen = check_volume_root(v.root);
	if (v.root)
		marks_follow_link(v.root);
	if (v.root && marks_link_target(v.root))
		v.generation = marks_read(v.root);
	if (v.place)
		v.identity = marks_identify(
			v.root ? v.root : arena_str(&job_state.arena, json_string(device)));
	return v;
}

/* For a path, the engine's filter misses binds below it, and matches mounts' targets. */
const struct json **job_volumes_users(const char *name, int all)
{
	struct arena *a = &job_state.arena;
	const char *filter =
		kept_path(name) ? "{}" :
				  arena_printf(a, "{\"volume\":[\"%s\"]}", docker_escape(a, name));
	const struct json *list = runner_ask(all ? "/containers/json?all=1&filters=%s" :
						   "/containers/json?filters=%s",
					     filter, 0);
	const struct json **users = arena_array(a, json_count(list) + 1, sizeof(*users));
	size_t count = 0;

	for (const struct json *c = json_first(list); c; c = json_next(c)) {
		if (!kept_path(name) || folders_is_user(c, name))
			users[count++] = c;
	}
	return users;
}

const char *job_volumes_user_name(const struct json *container)
{
	struct slice name = json_string(json_first(json_get(container, "Names")));

	return arena_str(&job_state.arena, slice_skip(name, slice_has_prefix(name, "/") ? 1 : 0));
}

void job_volumes_find(void)
{
	const struct transfer *x = job_state.order.what;

	job_state.volumes =
		arena_array(&job_state.arena, x->volumes.count, sizeof(*job_state.volumes));
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		const char *name = x->volumes.items[i];
		struct job_volume *v = &job_state.volumes[i];
		const struct json *user = NULL;

		if (strstr(name, "{{"))
			continue; /* the leader cannot evaluate what depends on the node */
		*v = kept_path(name) ? folders_find(name) :
				       job_volumes_read(runner_ask("/volumes/%s", name, 0));
		if (v->place && (x->action == TRANSFER_RESTORE || x->action == TRANSFER_CLEAR))
			user = *job_volumes_users(name, 0);
		v->user = user ? job_volumes_user_name(user) : NULL;
	}
}

const struct job_volume *job_volumes_get(const char *name)
{
	const struct strings *names = &job_state.order.what->volumes;
	uint32_t i = 0;

	while (i < names->count && strcmp(names->items[i], name) != 0)
		i++;
	assert(i < names->count);
	if (job_state.volumes[i].is_foreign)
		job_fail(ERR_UNSUPPORTED, "volume %s has a device or a driver", name);
	return &job_state.volumes[i];
}
