/* Implements folders.h.
 *
 * Easy to get wrong: a folder is created only when it receives new content. A node in a container
 * may not see the host's folder. If it created an empty folder of its own, that would be mistaken
 * for the data. */
#include "applets/daemon/transfer/volumes/folders.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>
#include "applets/daemon/store/datadir.h"
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/transfer/release/release_paths.h"
#include "applets/daemon/transfer/volumes/disks.h"
#include "applets/daemon/transfer/volumes/fixed_folder.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/user_path.h"
#include "applets/daemon/transfer/volumes/volume_users.h"
#include "base/bytes.h"
#include "base/path.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "io/dir.h"
#include "io/file.h"
#include "applets/lib/io/host_root.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

enum { QUIET_MS = 3000 }; /* after so long without a change, a copy or a build counts as finished */
/* The time limits for checking whether a host path that tasks need has files. All task starts on
 * the node wait for the list of volumes, so its limit is short. Other checks allow for a disk that
 * has to spin up. */
enum { LIST_LOOK_MS = 1000, OTHER_LOOK_MS = 15000 };

static const char *path_in_record(struct job_volumes *volumes, const char *name, const char *file)
{
	char id[ID_LEN + 1];

	volume_id(name, id);
	return arena_printf(&volumes->job->arena, "%s/%s/%s", volumes->records, id, file);
}

const char *folders_place(struct job_volumes *volumes, const char *name)
{
	return path_in_record(volumes, name, "_data");
}

/* Creates the folder's record in DATA/folders. `_data` is created last, so a record that has it is
 * complete. Jobs take a lock, because they share file_write's temporary file. */
static int write_folder_record(struct job_volumes *volumes, const char *name, const char *place)
{
	const char *record = path_in_record(volumes, name, ".");
	struct errmsg ignored;
	const int fd = file_mkdirs(record, 0700, &ignored) < 0 ?
			       -1 :
			       open(volumes->records, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return -1;
	(void)flock(fd, LOCK_EX); /* the error is ignored, because NFS may refuse locks */
	int err = file_write(path_in_record(volumes, name, "name"), slice_of(name), 0600,
			     FILE_DURABLE, &ignored);

	if (err == 0)
		err = persistent_is_tie(name) ? mkdir(place, 0700) : symlink(name, place);
	close(fd);
	return err;
}

bool folders_is_hidden(const char *path)
{
	return host_root_check(path, NULL) == ERR_UNSUPPORTED;
}

/* Describes a folder that the node's container cannot see, because the managers would treat the
 * folder as lost if the node stopped reporting it. The description uses the folder's stored version
 * counters. If it has none, it uses the identity of the folder as seen through the host's root. */
static struct job_volume find_hidden_folder(struct job_volumes *volumes, const char *name,
					    struct job_volume v)
{
	const char *of_host = arena_printf(&volumes->job->arena, "%s%s", host_root_path(), name);

	v.root = NULL;
	v.generation = marks_read(volumes, v.place);
	v.identity = v.generation ? 0 : disks_identify_folder(volumes->job, of_host);
	if (lstat(v.place, &(struct stat){ 0 }) < 0 || host_root_find(name, NULL) == ERR_NOT_FOUND)
		return (struct job_volume){ .unseen = v.unseen };
	marks_follow_link(volumes, v.place);
	return v;
}

/* Returns the path of the link that stands for a user's folder. A project's export also reads paths
 * that are not volumes, such as a release's files. A record in DATA/folders would turn them into
 * volumes, so their links are put in the job's own folder, and are removed with it. */
static const char *choose_place(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;
	const struct transfer *x = job->order.what;
	const char *place = folders_place(volumes, name);
	char id[ID_LEN + 1];

	if (!x || x->action != TRANSFER_EXPORT || x->backup || !x->slot || *name != '/' ||
	    lstat(place, &(struct stat){ 0 }) == 0)
		return place;
	volume_id(name, id);
	const char *folder = arena_printf(&job->arena, "%s/%s/%s", job->folder, x->slot, id);

	place = arena_printf(&job->arena, "%s/_data", folder);
	if (file_mkdirs(folder, 0700, NULL) < 0 || (symlink(name, place) < 0 && errno != EEXIST))
		job_fail(ERR_IO, "cannot write to %s: %s", job->folder, strerror(errno));
	return place;
}

struct job_volume folders_find(struct job_volumes *volumes, const char *name)
{
	const char *place = choose_place(volumes, name);
	struct job_volume v = { .place = place, .root = place, .exists = 1 };
	const int is_expected = strings_have(&volumes->expected_files, name);
	struct stat st;

	v.unseen = persistent_is_tie(name) ? NULL : job_check_path(volumes->job, name);
	if (v.unseen)
		return find_hidden_folder(volumes, name, v);
	if (lstat(place, &st) < 0 &&
	    (persistent_is_tie(name) || is_expected || stat(name, &st) == 0))
		/* may fail if another job is writing the same record */
		(void)write_folder_record(volumes, name, place);
	marks_follow_link(volumes, place);
	v.generation = marks_read(volumes, place);
	const struct container_mount *cover = container_mounts_find(volumes->job, AT_FDCWD, place);

	if (cover) {
		v.is_covered = 1;
		if (strcmp(cover->path, file_resolve(&volumes->job->arena, name)) == 0)
			v.identity = cover->identity;
		return v;
	}
	v.identity = persistent_is_tie(name) ? 0 : marks_identify(volumes, place);
	if (stat(place, &st) < 0) {
		v.is_file = is_expected;
		return is_expected || marks_is_replacing(volumes, place) ? v :
									   (struct job_volume){ 0 };
	}
	v.is_file = S_ISREG(st.st_mode);
	v.is_foreign = !S_ISDIR(st.st_mode) && !v.is_file;
	v.root = v.is_foreign ? NULL : place;
	return v;
}

struct strings folders_names(struct job_volumes *volumes)
{
	struct arena *a = &volumes->job->arena;
	const struct list *marks = &volumes->job->order.what->marks;
	struct strings all = { 0 };
	struct errmsg ignored;

	for (uint32_t i = 0; i < marks->count; i++) {
		if (persistent_path(LIST_AT(marks, struct volume_mark, i)->name))
			all = strings_with(a, &all, LIST_AT(marks, struct volume_mark, i)->name);
	}
	for (struct dir d = dir_open(volumes->records); job_next_name(&d, volumes->records);) {
		struct buf name;

		buf_init(&name, FILE_PATH_MAX);
		if (file_read(arena_printf(a, "%s/%s/name", volumes->records, d.name),
			      FILE_PATH_MAX - 1, &name, &ignored) == 0 &&
		    persistent_path(buf_str(&name)) && !strings_have(&all, buf_str(&name)))
			all = strings_with(a, &all, arena_str(a, buf_slice(&name)));
		buf_done(&name);
	}
	return all;
}

/* Returns the identity of the disk that folders_note_disk has recorded for the folder, or 0 without
 * a record. */
static uint64_t read_noted_disk(struct job_volumes *volumes, const char *name)
{
	return marks_load(volumes, path_in_record(volumes, name, "disk")).generation;
}

static bool is_folder_covered(struct job_volumes *volumes, const char *name)
{
	return *name == '/' && container_mounts_find(volumes->job, AT_FDCWD, name);
}

void folders_note_disk(struct job_volumes *volumes, const char *name)
{
	if (is_folder_covered(volumes, name))
		return;
	const uint64_t disk = disks_identify(volumes->job, persistent_path(name));
	char bytes[sizeof(disk)];

	bytes_put(bytes, sizeof(bytes), disk);
	/* A full disk must not prevent the start. */
	if (disk != read_noted_disk(volumes, name) && !folders_is_hidden(persistent_path(name)))
		(void)file_write(path_in_record(volumes, name, "disk"),
				 (struct slice){ bytes, sizeof(bytes) }, 0600, FILE_DURABLE, NULL);
}

bool folders_is_off_disk(struct job_volumes *volumes, const char *name)
{
	if (persistent_is_tie(name) || !read_noted_disk(volumes, name) ||
	    is_folder_covered(volumes, name))
		return false;
	if (folders_is_hidden(name))
		return host_root_find(name, NULL) == ERR_NOT_FOUND;
	return read_noted_disk(volumes, name) != disks_identify(volumes->job, name);
}

struct tie_look {
	struct job_volumes *volumes;
	const char *name;
};

/* Checks whether a host path that tasks need has files, and returns an enum tie_files. The result
 * may be TIE_UNKNOWN in a container that sees the path only through the host's root, where not
 * every link can be followed. */
static int look_at_tie(const void *context)
{
	const struct tie_look *look = context;
	struct job_volumes *volumes = look->volumes;
	struct arena *a = &volumes->job->arena;
	const char *path = persistent_path(look->name);
	const int is_hidden = folders_is_hidden(path);
	const char *root = is_hidden ? host_root_path() : "";
	const char *seen = arena_printf(a, "%s%s", root, path);
	const struct strings known = folders_names(volumes);
	struct strings ours = { 0 };

	if (is_hidden && (!*root || access(seen, F_OK) < 0))
		return host_root_find(path, NULL) == ERR_NOT_FOUND ? TIE_BARE : TIE_UNKNOWN;
	for (uint32_t i = 0; i < known.count; i++) {
		if (*known.items[i] == '/')
			ours = strings_with(a, &ours,
					    arena_printf(a, "%s%s", root, known.items[i]));
	}
	if (user_path_has_files(a, seen, &ours)) {
		folders_note_disk(volumes, look->name);
		return TIE_FILLED;
	}
	const uint64_t disk = is_hidden ? 0 : read_noted_disk(volumes, look->name);

	return disk && disk != disks_identify(volumes->job, path) ? TIE_UNMOUNTED : TIE_BARE;
}

int folders_find_files(struct job_volumes *volumes, const char *name)
{
	const int is_list = volumes->job->order.what->action == TRANSFER_LIST;

	if (!persistent_is_tie(name) || host_path_is_volatile(persistent_path(name)))
		return TIE_UNKNOWN;
	return user_path_look_within(is_list ? LIST_LOOK_MS : OTHER_LOOK_MS, look_at_tie,
				     &(struct tie_look){ volumes, name });
}

/* Stores the path's disk in a record under ":PATH", like a needed host path without a project. That
 * record has no file `name`, so the node does not report it. */
bool folders_has_lost_disk(struct job_volumes *volumes, const char *path)
{
	const char *name = arena_printf(&volumes->job->arena, ":%s", path);

	return !is_folder_covered(volumes, path) &&
	       file_mkdirs(path_in_record(volumes, name, "."), 0700, NULL) == 0 &&
	       folders_find_files(volumes, name) == TIE_UNMOUNTED;
}

/* A missing path on tmpfs is accepted, because each boot empties that file system, and nothing can
 * bring the files back. */
void folders_require_path(struct job_volumes *volumes, const char *name)
{
	const char *path = persistent_path(name), *above = path;
	struct statfs disk;

	if (!read_noted_disk(volumes, name) || host_root_find(path, NULL) != ERR_NOT_FOUND)
		return;
	while (statfs(above, &disk) < 0 && above[1])
		above = path_clean(&volumes->job->arena, above, SLICE(".."));
	if ((uint32_t)disk.f_type != TMPFS_MAGIC ||
	    read_noted_disk(volumes, name) != disks_identify(volumes->job, path))
		job_fail(ERR_NOT_FOUND,
			 "%s had files, but is now missing: restore it, or create it empty", path);
}

/* Returns the order's volumes, and those that arrive with them. */
static struct strings list_companions(struct job_volumes *volumes)
{
	const struct transfer *x = volumes->job->order.what;
	struct strings all = x->volumes;

	if (x->action != TRANSFER_RESTORE && x->action != TRANSFER_CLEAR)
		return all;
	const struct transfer_restore *restore = transfer_as_restore(x);

	for (uint32_t i = 0; i < restore->members.count && !restore->is_precopy; i++)
		all = strings_with(&volumes->job->arena, &all,
				   LIST_AT(&restore->members, struct transfer_member, i)->name);
	return all;
}

const char *folders_find_outer(struct job_volumes *volumes, const char *name)
{
	const struct strings all = list_companions(volumes);

	for (uint32_t i = 0; i < all.count && persistent_path(name); i++) {
		if (*all.items[i] == '/' && strcmp(all.items[i], name) != 0 &&
		    host_path_is_within(persistent_path(name), all.items[i]))
			return all.items[i];
	}
	return NULL;
}

struct strings folders_list_inner(struct job_volumes *volumes, const char *path)
{
	const struct strings all = list_companions(volumes);
	struct strings inner = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		if (host_path_is_within(all.items[i], path) && strcmp(all.items[i], path) != 0)
			inner = strings_with(&volumes->job->arena, &inner, all.items[i]);
	}
	return inner;
}

bool folders_is_carried(struct job_volumes *volumes, const char *name)
{
	const char *outer = *name == '/' ? folders_find_outer(volumes, name) : NULL;
	char real[FILE_PATH_MAX], real_outer[FILE_PATH_MAX];

	return outer && realpath(name, real) && realpath(outer, real_outer) &&
	       host_path_is_within(real, real_outer);
}

static int is_users_file(void *context, const struct dir_entry *e)
{
	(void)context;
	if (e->error)
		return -1;
	if (strcmp(e->name, OLD_DATA_FOLDER) == 0)
		return DIR_SKIP;
	return !S_ISDIR(e->st.st_mode) && !S_ISLNK(e->st.st_mode) &&
	       !host_path_is_placeholder(e->name);
}

static int has_just_changed(void *quiet_ns, const struct dir_entry *e)
{
	return e->error ||
	       e->st.st_ctim.tv_sec * SECOND_NS + e->st.st_ctim.tv_nsec > *(int64_t *)quiet_ns;
}

/* Returns true if the folder differs from what the managers know under this name, although it is
 * on the same disk. Only the user can then have replaced it. */
static bool is_replaced_folder(struct job_volumes *volumes, const char *name,
			       const struct job_volume *v)
{
	struct job *job = volumes->job;
	struct volume_mark found = marks_of_volume(volumes, v);

	found.name = name;
	if (!v->exists || v->unseen || v->is_covered || lineage_allows(job->order.what, found))
		return false;
	found.identity = 0;
	return lineage_allows(job->order.what, found) &&
	       read_noted_disk(volumes, name) == disks_identify(job, name);
}

void folders_judge_replacement(struct job_volumes *volumes, const struct job_volume *v,
			       struct session_holding *h)
{
	struct arena *a = &volumes->job->arena;
	const char *top = v->root && !v->is_file ? arena_printf(a, "%s/.", h->name) :
						   file_resolve(a, h->name);

	if (!is_replaced_folder(volumes, h->name, v))
		return;
	const int has_files = dir_walk(top, 0, is_users_file, NULL);
	int64_t quiet_ns = clock_wall_ns() - QUIET_MS * MS_NS;

	h->is_empty = has_files == 0;
	h->is_refilled = has_files == 1 && !*volume_users_list(volumes->job, h->name, 0) &&
			 dir_walk(top, 0, has_just_changed, &quiet_ns) == 0;
}

bool folders_is_known_file(struct job_volumes *volumes, const char *name)
{
	const struct list *marks = &volumes->job->order.what->marks;

	for (uint32_t i = 0; i < marks->count && *name == '/'; i++) {
		const struct volume_mark *known = LIST_AT(marks, struct volume_mark, i);

		if (slice_is(slice_of(known->name), name))
			return known->identity == LINEAGE_NO_FOLDER;
	}
	return false;
}

void folders_expect_file(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;
	struct errmsg why;

	job_refuse_unseen(job_check_path(job, name));
	release_paths_make_top(job, name);
	if (file_mkdirs(path_clean(&job->arena, name, SLICE("..")), 0755, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	volumes->expected_files = strings_with(&job->arena, &volumes->expected_files, name);
}

void folders_create(struct job_volumes *volumes, const char *name)
{
	const struct job_volume v = folders_find(volumes, name);
	struct errmsg why;

	job_refuse_unseen(v.unseen);
	release_paths_make_top(volumes->job, name);
	if (v.exists || access(persistent_path(name), F_OK) == 0)
		return;
	if (file_mkdirs(persistent_path(name), 0755, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	/* If the engine does not use SELinux, label only the projects' folders: the containers'
	 * label would close a folder such as /var/www to the host's own services. */
	if (!volumes->is_unconfined || slice_has_prefix(slice_of(name), PROJECTS_FOLDER "/"))
		/* on failure, `doctor` reports the mount */
		(void)selinux_share(persistent_path(name));
}

void folders_forget(struct job_volumes *volumes, const char *name)
{
	const char *place = folders_place(volumes, name);

	marks_refuse_newer(volumes, place);
	if (!persistent_is_tie(name))
		container_mounts_forget(volumes->job, name);
	if (!persistent_is_tie(name) && unlink(place) < 0 && errno != ENOENT)
		job_check(-1, place);
	job_remove_tree(path_in_record(volumes, name, ""));
}

/* Also checks the parent folder, because new content is built beside the folder. So the parent must
 * be the host's own folder, too. */
const char *folders_check_target(struct job_volumes *volumes, const char *path)
{
	struct job *job = volumes->job;
	const char *above = path_clean(&job->arena, path, SLICE(".."));
	const char *unseen = job_check_path(job, path);

	return unseen || !above[1] ? unseen : job_check_path(job, above);
}

const char *folders_find_fixture(struct job_volumes *volumes, const char *path)
{
	struct arena *a = &volumes->job->arena;
	const char *own = file_resolve(a, path);
	struct stat st;
	/* Find the folder in which a replacement for this content would be built. */
	const char *above =
		fixed_folder_is(volumes->job, own) ? own : path_clean(a, own, SLICE(".."));

	while (access(above, F_OK) < 0 && above[1])
		above = path_clean(a, above, SLICE(".."));
	if (access(above, W_OK) < 0 && errno == EROFS)
		return arena_printf(a,
				    "%s is read-only for swarmbox: under systemd, add "
				    "ReadWritePaths=%s with 'systemctl edit swarmbox'",
				    above, above);
	if (stat(own, &st) == 0 && S_ISREG(st.st_mode) &&
	    (fixed_folder_is_at_top(volumes->job, own) || disks_is_mount_point(volumes->job, own)))
		return "it is a single file that is a mount point or directly in /: bind a folder "
		       "instead";
	return NULL;
}

void folders_begin(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const char *copies = job->folder, *slash = strrchr(copies, '/');
	char here[FILE_PATH_MAX];

	volumes->records = arena_printf(&job->arena, "%.*s" DATADIR_FOLDERS,
					slash ? (int)(slash + 1 - copies) : 0, copies);
	if (*volumes->records != '/' && getcwd(here, sizeof(here)))
		volumes->records = arena_printf(&job->arena, "%s/%s", here, volumes->records);
}
