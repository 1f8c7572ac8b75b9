/* Implements job_volumes.h. */
#include "applets/daemon/transfer/volumes/job_volumes.h"
#include <assert.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/transfer/volumes/disks.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/volume_users.h"
#include "base/path.h"
#include "docker/docker.h"
#include "io/file.h"
#include "applets/lib/io/host_root.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/volume.h"

enum { UNMOUNT_LOOKS = 100, UNMOUNT_PAUSE_MS = 100 };

/* Returns why the node's container cannot see the volume's folder, or NULL. Only the engine's
 * volumes can be at such a path, so no further proof is needed. An error about the folder of all
 * volumes is preferred, because one mount then fixes them all. */
static const char *check_volume_root(struct job_volumes *volumes, const char *root)
{
	const char *all = path_clean(&volumes->job->arena, root, SLICE("../.."));
	const char *of_root = job_check_path(volumes->job, root);
	const char *of_all = of_root ? job_check_path(volumes->job, all) : NULL;

	return of_all ? of_all : of_root;
}

static const char *read_bind_device(struct arena *a, const struct json *about)
{
	struct labels options = { 0 };

	for (const struct json *e = json_first(json_get(about, "Options")); e; e = json_next(e))
		options = labels_with(a, &options, arena_str(a, json_key(e)),
				      arena_str(a, json_string(e)));
	const char *device = volume_bind_device(&options);

	return device ? path_clean(a, "/", slice_of(device)) : NULL;
}

/* Returns true for an import or a restore from an archive. Only those may replace the folder that a
 * volume binds; a move or a failover must not replace a user's folder that merely has the volume's
 * name. */
static bool unpacks_archive(const struct transfer *x)
{
	return x->action == TRANSFER_STAGE ||
	       (x->action == TRANSFER_RESTORE && transfer_has_archive(x));
}

struct job_volume job_volumes_read(struct job_volumes *volumes, const struct json *about)
{
	struct job *job = volumes->job;
	struct slice driver = json_string(json_get(about, "Driver"));
	const struct json *device = json_get(json_get(about, "Options"), "device");
	const char *folder = json_text(&job->arena, about, "Mountpoint");
	struct job_volume v = { .exists = about != NULL };

	if (!about)
		return v;
	v.is_foreign = device || !slice_is(driver, "local");
	v.place = volume_is_local(driver, json_string(device)) ? folder : NULL;
	v.root = v.is_foreign ? NULL : folder;
	if (v.root && job->order.what->action != TRANSFER_LIST)
		v.unseen = check_volume_root(volumes, v.root);
	if (!v.place)
		return v;
	v.device = read_bind_device(&job->arena, about);
	if (v.root)
		marks_follow_link(volumes, v.root);
	else if (v.device)
		marks_follow_device(volumes, v.place, v.device);
	if (marks_link_target(volumes, v.place))
		v.generation = marks_read(volumes, v.place);
	v.identity = marks_identify(volumes, v.root || v.device ?
						     v.place :
						     arena_str(&job->arena, json_string(device)));
	if (v.device && unpacks_archive(job->order.what)) {
		v.root = v.place;
		v.is_foreign = 0;
		v.unseen = check_volume_root(volumes, v.root);
		v.unseen = v.unseen ? v.unseen : folders_check_target(volumes, v.device);
	}
	return v;
}

void job_volumes_refuse_container_mount(struct job *job, const char *folder)
{
	const struct container_mount *m = container_mounts_find(job, AT_FDCWD, folder);

	m = m ? m : container_mounts_find_within(job, file_resolve(&job->arena, folder));
	if (m)
		job_fail(ERR_UNSUPPORTED,
			 "a container has mounted %s, so its folder can neither move nor be "
			 "replaced: stop that service first, and unmount what it leaves there",
			 m->path);
}

void job_volumes_refuse_mount(const struct job_volume *v)
{
	if (v->inner_mount)
		job_fail(ERR_UNSUPPORTED,
			 "%s is a mount point inside the volume, which can neither move nor be "
			 "replaced: unmount it first",
			 v->inner_mount);
}

struct job_volume job_volumes_describe(struct job_volumes *volumes, const char *name)
{
	if (*name == '/')
		return (struct job_volume){ .device = name };
	return job_volumes_read(volumes, runner_ask(&volumes->job->runner, "/volumes/%s", name, 0));
}

static const char *find_fixture_of(struct job_volumes *volumes, const struct job_volume *v)
{
	if (v->device)
		return folders_find_fixture(volumes, v->device);
	if (v->is_foreign)
		return "it has a device or a driver: mount that storage on the host, and bind a "
		       "folder in it";
	if (!v->root || v->unseen)
		return NULL;
	const char *target = marks_link_target(volumes, v->root);

	if (target && access(target, F_OK) < 0)
		return arena_printf(&volumes->job->arena,
				    "its folder is a link to %s, which is missing: mount its disk",
				    target);
	return folders_find_fixture(volumes, v->root);
}

const char *job_volumes_find_fixture(struct job_volumes *volumes, const char *name)
{
	const struct job_volume v = job_volumes_describe(volumes, name);

	/* A container's mount on the device ends with that container, so it is no obstacle. */
	if (v.device && container_mounts_find(volumes->job, AT_FDCWD, v.device))
		return NULL;
	return find_fixture_of(volumes, &v);
}

/* Fails if the volume's device is still mounted without a container. The engine would reuse that
 * mount for the next container, which would then see the old content. */
static void refuse_leftover_mount(struct job *job, const struct job_volume *v)
{
	/* Podman unmounts a volume a moment after its container's end. */
	for (int i = 0; i < UNMOUNT_LOOKS && disks_is_mount_point(job, v->place); i++)
		(void)poll(NULL, 0, UNMOUNT_PAUSE_MS); /* a signal only shortens the pause */
	if (disks_is_mount_point(job, v->place))
		job_fail(ERR_IN_USE,
			 "the engine has left %s mounted without a container: unmount %s, and "
			 "restart the engine",
			 v->device, v->place);
}

/* What a job does with its volumes, as far as that decides what it must learn about them. */
enum volume_purpose {
	PURPOSE_READ, /* reads, marks or removes them */
	/* sends them for a move, and fails early if something is mounted on or in them */
	PURPOSE_PREPARE,
	PURPOSE_REPLACE, /* gives them other content, unless they have that already */
};

static enum volume_purpose classify_purpose(const struct transfer *x)
{
	if (x->action == TRANSFER_RESTORE || x->action == TRANSFER_CLEAR)
		return PURPOSE_REPLACE;
	if (x->action == TRANSFER_SEND && transfer_is_move(x))
		return PURPOSE_PREPARE;
	return PURPOSE_READ;
}

static struct job_volume find_one_volume(struct job_volumes *volumes, const char *name)
{
	if (persistent_path(name))
		return folders_find(volumes, name);
	return job_volumes_read(volumes, runner_ask(&volumes->job->runner, "/volumes/%s", name, 0));
}

struct job_volume job_volumes_find_marked(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;
	const char *root =
		arena_printf(&job->arena, "%s/volumes/%s/_data", job->order.engine_dir, name);

	if (persistent_path(name) || marks_read(volumes, root) != job->order.what->generation)
		return find_one_volume(volumes, name);
	marks_follow_link(volumes, root);
	return (struct job_volume){
		.root = root,
		.place = root,
		.exists = 1,
		.identity = marks_link_target(volumes, root) ? marks_identify(volumes, root) : 0,
		.unseen = check_volume_root(volumes, root),
	};
}

static const char *find_inner_mount(struct job *job, const struct job_volume *v)
{
	return v->root ? disks_find_inner_mount(job, v->device ? v->device : v->root) : NULL;
}

static void refuse_any_mount(struct job *job, struct job_volume *v)
{
	if (v->root)
		job_volumes_refuse_container_mount(job, v->root);
	v->inner_mount = find_inner_mount(job, v);
	job_volumes_refuse_mount(v);
}

/* Records what would prevent replacing the volume's content, without failing, because the content
 * may not need replacing (restore_target_outdated). */
static void note_hindrances(struct job *job, const char *name, struct job_volume *v)
{
	const struct json *user = v->place ? *volume_users_list(job, name, 0) : NULL;

	/* A container may also bind the volume's folder of the host directly. */
	if (!user && v->device)
		user = *volume_users_list(job, v->device, 0);
	if (user)
		v->user = volume_users_name(job, user);
	else if (v->device && v->root)
		refuse_leftover_mount(job, v);
	v->inner_mount = find_inner_mount(job, v);
	/* A container's mount on the folder itself is as much in the way as one inside it. */
	if (v->is_covered)
		v->inner_mount = name;
}

void job_volumes_find(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const struct strings *names = &job->order.what->volumes;
	const enum volume_purpose purpose = classify_purpose(job->order.what);

	if (purpose == PURPOSE_REPLACE && selinux_is_on())
		volumes->is_unconfined = !docker_has_security_option(
			runner_ask(&job->runner, "/info%s", "", 0), "name=selinux");
	volumes->items = arena_array(&job->arena, names->count, sizeof(*volumes->items));
	for (uint32_t i = 0; i < names->count; i++) {
		struct job_volume *v = &volumes->items[i];

		/* Skip a name with a template, which depends on the node and which the leader
		 * cannot evaluate. */
		if (strstr(names->items[i], "{{"))
			continue;
		*v = find_one_volume(volumes, names->items[i]);
		switch (purpose) {
		case PURPOSE_READ:
			break;
		case PURPOSE_PREPARE:
			refuse_any_mount(job, v);
			break;
		case PURPOSE_REPLACE:
			note_hindrances(job, names->items[i], v);
			break;
		}
	}
}

const struct job_volume *job_volumes_get(struct job_volumes *volumes, const char *name)
{
	const struct strings *names = &volumes->job->order.what->volumes;
	uint32_t i = 0;

	while (i < names->count && strcmp(names->items[i], name) != 0)
		i++;
	assert(i < names->count);
	if (volumes->items[i].is_foreign && *name == '/')
		job_fail(ERR_UNSUPPORTED, "%s is a socket, a pipe or a device", name);
	if (volumes->items[i].is_foreign)
		job_fail(ERR_UNSUPPORTED, "volume %s has a device or a driver", name);
	return &volumes->items[i];
}
