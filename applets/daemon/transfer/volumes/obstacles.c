/* Implements obstacles.h. */
#include "applets/daemon/transfer/volumes/obstacles.h"
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/volumes/disks.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/replaceable.h"
#include "applets/daemon/transfer/volumes/user_path.h"
#include "applets/daemon/transfer/volumes/volume_users.h"
#include "applets/lib/io/host_root.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "docker/docker.h"
#include "applets/daemon/transfer/volumes/fixed_folder.h"

/* ---- any source ---- */

void obstacles_require_disk(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;
	struct job_volume v = job_volumes_describe(volumes, name);
	const char *folder = v.device ? v.device : v.root;

	job_refuse_unseen(v.device ? folders_check_target(volumes, v.device) : v.unseen);
	if (folder)
		job_volumes_refuse_container_mount(job, folder);
	const char *fixture = job_volumes_find_fixture(volumes, name);

	if (fixture)
		job_fail(ERR_UNSUPPORTED, "%s cannot get new content: %s", name, fixture);
	v.inner_mount = folder ? disks_find_inner_mount(job, folder) : nullptr;
	job_volumes_refuse_mount(&v);
}

void obstacles_require_place(struct job_volumes *volumes, const char *name)
{
	obstacles_require_disk(volumes, name);
	for (const struct json **c = volume_users_list(volumes->job, name, 0); *c; c++) {
		/* A task's container is no obstacle, because the managers stop the task before the
		 * content is replaced. */
		if (!json_get(json_get(*c, "Labels"), LABEL_TASK_ID))
			job_fail(ERR_IN_USE, "another container uses %s: stop %s", name,
				 volume_users_name(volumes->job, *c));
	}
}

bool obstacles_has_data(struct job_volumes *volumes, const char *name)
{
	const struct job_volume v = job_volumes_describe(volumes, name);
	const char *path = v.device ? v.device : v.root;
	struct stat st;

	job_refuse_unseen(v.device ? job_check_path(volumes->job, v.device) : v.unseen);
	if (!path || stat(path, &st) < 0)
		return false;
	if (!S_ISDIR(st.st_mode))
		return st.st_size > 0;
	return user_path_has_files(&volumes->job->arena, path, &(struct strings){});
}

void obstacles_require_bare(struct job_volumes *volumes, const char *name)
{
	const struct job_volume v = job_volumes_describe(volumes, name);
	const char *path = v.device ? v.device : v.root;

	if (path && obstacles_has_data(volumes, name) && fixed_folder_is(volumes->job, path))
		job_fail(ERR_UNSUPPORTED,
			 "PostgreSQL needs an empty folder, but %.80s keeps its old data inside: "
			 "set PGDATA to a subfolder, or use '--from volumes'",
			 path);
}

/* ---- a peer's data ---- */

/* What exists at the path at which a folder or a single file will arrive. */
enum occupant {
	OCCUPANT_NONE,
	OCCUPANT_WANTED, /* the content that the order brings */
	OCCUPANT_SWARMS, /* other content from the swarm, which the new content may replace */
	OCCUPANT_USERS_FILE,
	OCCUPANT_USERS_FOLDER,
};

static const char *find_tie_obstacle(struct job_volumes *volumes, const char *name)
{
	const char *path = persistent_path(name);
	const struct strings filled = transfer_filled(volumes->job->order.what);
	const int needs_files = strings_have(&filled, name);
	struct errmsg why;

	/* A volatile path need not exist yet, because programs fill it after each boot. Nothing
	 * fills /tmp. */
	if (host_path_is_volatile(path) && !host_path_is_within(path, "/tmp"))
		return NULL;
	const int err = host_root_find(path, &why);

	/* The folders that arrive within the path will create it. */
	if (err == ERR_NOT_FOUND && !needs_files && folders_list_inner(volumes, path).count)
		return NULL;
	if (err == ERR_NOT_FOUND)
		return arena_printf(&volumes->job->arena,
				    "its tasks use %s, which does not exist on the target: copy it "
				    "there",
				    path);
	if (err == 0 && needs_files && folders_find_files(volumes, name) >= TIE_BARE)
		return arena_printf(&volumes->job->arena,
				    "its tasks read %s, which has no files on the target: copy "
				    "them there, or mount their disk",
				    path);
	return err < 0 ? arena_str(&volumes->job->arena, slice_of(why.text)) : NULL;
}

/* Returns true if all files in the folder are inside subfolders that are copied with it, and that
 * the swarm has put there. */
static bool has_only_members(struct job_volumes *volumes, const char *path)
{
	const struct strings inner = folders_list_inner(volumes, path);
	struct strings ours = { 0 };

	for (uint32_t i = 0; i < inner.count; i++) {
		if (marks_covers_content(volumes, folders_place(volumes, inner.items[i])))
			ours = strings_with(&volumes->job->arena, &ours, inner.items[i]);
	}
	return inner.count && !user_path_has_files(&volumes->job->arena, path, &ours);
}

static enum occupant classify_occupant(struct job_volumes *volumes, const char *path)
{
	const struct transfer *x = volumes->job->order.what;
	const char *place = folders_place(volumes, path);
	struct stat st;

	if (access(path, F_OK) < 0 || measure_is_empty(path))
		return OCCUPANT_NONE;
	marks_follow_link(volumes, place);
	/* Only the swarm puts files into a project's own folder. */
	if (projects_owns_data(path))
		return OCCUPANT_SWARMS;
	/* An earlier job has passed this check, and has begun to replace the folder's content. */
	if (marks_is_replacing(volumes, place))
		return OCCUPANT_SWARMS;
	/* The volume already has the version (generation) that the managers ask for: they repeat a
	 * restore until the node reports it. */
	if (x->action == TRANSFER_RESTORE && marks_read(volumes, place) == x->generation)
		return OCCUPANT_WANTED;
	/* A single file may be replaced if the swarm has its content elsewhere. */
	if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
		return replaceable_is_in_the_way(volumes, place, path) ? OCCUPANT_USERS_FILE :
									 OCCUPANT_SWARMS;
	/* The swarm left this same folder here when the volume was last on this host. */
	if (marks_covers_content(volumes, place))
		return OCCUPANT_SWARMS;
	/* The folder contains only subfolders that this job also brings, and that the swarm has put
	 * there. */
	if (has_only_members(volumes, path))
		return OCCUPANT_SWARMS;
	return OCCUPANT_USERS_FOLDER;
}

/* Returns true if the folder is inside another folder of this job, and so arrives, or has arrived,
 * as a part of that outer folder. */
static bool comes_with_outer(struct job_volumes *volumes, const char *name)
{
	if (!folders_find_outer(volumes, name))
		return false;
	/* A restore handles one folder at a time, the outer one first. So check that the restored
	 * outer folder really contains this one. */
	if (transfer_changes_volume(volumes->job->order.what))
		return folders_is_carried(volumes, name);
	return true;
}

/* Returns an error text if the node runs in a container that cannot see the host paths which the
 * job needs to replace `path`; else NULL. */
static const char *find_unseen_target(struct job_volumes *volumes, const char *path)
{
	const struct transfer *x = volumes->job->order.what;
	const bool may_be_start = x->action == TRANSFER_RESTORE && !transfer_is_move(x);

	/* A restore outside a move may only have to confirm that the data is here. For that, seeing
	 * the path is enough, without its parent folder. */
	if (may_be_start && !folders_is_hidden(path))
		return NULL;
	return folders_check_target(volumes, path);
}

/* Returns why the volume `name` prevents its tasks from coming to this node, or NULL. `name` stands
 * for a folder, a single file, or a host path that the tasks need but keep no data in. */
static const char *find_obstacle(struct job_volumes *volumes, const char *name)
{
	struct arena *a = &volumes->job->arena;

	if (comes_with_outer(volumes, name))
		return NULL;
	if (persistent_is_tie(name))
		return find_tie_obstacle(volumes, name);
	const char *unseen = find_unseen_target(volumes, name);

	if (unseen)
		return unseen;
	switch (classify_occupant(volumes, name)) {
	case OCCUPANT_NONE:
	case OCCUPANT_WANTED:
	case OCCUPANT_SWARMS:
		break;
	case OCCUPANT_USERS_FILE:
		return arena_printf(
			a, "%s has other content on the target: rename or remove it there", name);
	case OCCUPANT_USERS_FOLDER:
		return arena_printf(a, "%s has files on the target: rename or remove it there",
				    name);
	}
	return NULL;
}

/* Fails if an inner folder is reached through a link, because the outer folder would bring only the
 * link. */
static void refuse_linked_members(struct job_volumes *volumes)
{
	const struct strings *names = &volumes->job->order.what->volumes;

	for (uint32_t i = 0; i < names->count; i++) {
		const char *name = names->items[i], *outer = folders_find_outer(volumes, name);

		if (outer && *name == '/' && access(name, F_OK) == 0 &&
		    !folders_is_carried(volumes, name))
			job_fail(ERR_UNSUPPORTED,
				 "a link leads from %s to %s, so they cannot move together: let "
				 "the service mount the link's target",
				 outer, name);
	}
}

/* Returns true if the job brings another node's data. */
static bool brings_copy(const struct transfer *x)
{
	if (x->action == TRANSFER_RESTORE)
		return !transfer_has_archive(x);
	return x->action == TRANSFER_FETCH;
}

void obstacles_check(struct job_volumes *volumes)
{
	const struct transfer *x = volumes->job->order.what;

	if (x->action == TRANSFER_SEND && transfer_is_move(x))
		refuse_linked_members(volumes);
	if (!brings_copy(x))
		return;
	for (uint32_t i = 0; i < x->volumes.count && !volumes->obstacle; i++) {
		if (persistent_path(x->volumes.items[i]))
			volumes->obstacle = find_obstacle(volumes, x->volumes.items[i]);
	}
	if (volumes->obstacle && (x->action == TRANSFER_RESTORE || transfer_is_move(x)))
		job_fail(ERR_EXISTS, "%s", volumes->obstacle);
	if (x->action != TRANSFER_FETCH || !transfer_is_move(x))
		return;
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		const char *name = x->volumes.items[i];

		if (!persistent_is_tie(name) && !folders_find_outer(volumes, name))
			obstacles_require_place(volumes, name);
	}
}
