/* Implements backup_save of backup_job.h. A part is one item of a backup: a volume, a database
 * dump, an image or the swarm's state. Each part is complete on this host's disk before restic
 * starts, because restic would save a broken pipe as if it had ended normally. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "applets/daemon/transfer/backup/backup_job.h"
#include "applets/daemon/transfer/backup/restic_client.h"
#include "applets/daemon/transfer/backup/staging.h"
#include "applets/daemon/transfer/blocks/stored_copies.h"
#include "applets/daemon/transfer/capture/freezer.h"
#include "applets/daemon/transfer/images/image_archive.h"
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/job/own_mount.h"
#include "applets/daemon/transfer/job/spill.h"
#include "applets/daemon/transfer/restore/single_file.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/volume_users.h"
#include "base/timefmt.h"
#include "applets/lib/engine/own_tags.h"
#include "docker/reference.h"
#include "io/clock.h"
#include "io/dir.h"
#include "io/file.h"
#include "io/spawn.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/offsite.h"
#include "applets/lib/model/backup_origin.h"
#include "applets/lib/model/sqlite_file.h"

enum { WRITEBACK_S = 60 }; /* writes through mmap change the ctime only once for each writeback */

/* ---- volumes ---- */

static void freeze_present_writers(struct capture *capture)
{
	capture_find_writers(capture);
	freezer_freeze(capture);
}

static void thaw_same_writers(struct capture *capture)
{
	struct job *job = capture->job;
	const struct effect_transfer frozen = job->order;

	freezer_release(capture);
	alarm(0);
	job->is_frozen = 0;
	capture_find_writers(capture);
	for (uint32_t i = 0; i < job->order.writer_count; i++) {
		if (!capture_is_writer(&frozen, job->order.writers[i].pid))
			job_fail(ERR_STALE,
				 "a container started while the snapshot was taken: try again");
	}
}

/* Returns true if the swarm places tasks where this volume's data is. The volume's mark, a file
 * with version counters, then shows whether the data is on this node. */
static bool is_followed(const struct transfer *x, const char *name)
{
	for (uint32_t i = 0; i < x->marks.count; i++) {
		const struct volume_mark *m = LIST_AT(&x->marks, struct volume_mark, i);

		if (m->generation && slice_is(slice_of(m->name), name))
			return true;
	}
	return false;
}

/* Returns the volume's folder, if it has the newest data. NULL: only the engine can mount it. */
static const char *find_saved_root(struct job_volumes *volumes, const struct transfer *x,
				   const struct restic_part *part)
{
	struct job *job = volumes->job;
	const char *name = part->name, *path = persistent_path(name);

	if (path) {
		job_refuse_unseen(job_check_path(job, path));
		if (!container_mounts_find(job, AT_FDCWD, path))
			job_check(access(path, F_OK), path);
	}
	if (path && !is_followed(x, name))
		return path;
	const struct json *about = path ? NULL : runner_ask(&job->runner, "/volumes/%s", name, 0);
	const struct job_volume v =
		path ? folders_find(volumes, name) : job_volumes_read(volumes, about);

	if (!v.exists)
		job_fail(ERR_NO_VOLUME, "the engine has lost the volume %s", name);
	const char *device = json_text(&job->arena, json_get(about, "Options"), "device");

	if (!part->is_live) /* skip the check for a live folder, which only the engine reads */
		job_refuse_unseen(v.place && *device == '/' ? job_check_path(job, device) :
							      v.unseen);
	if (v.place && marks_is_replacing(volumes, v.place))
		job_fail(ERR_IN_USE, "%s is getting new content: try again", name);
	if (v.place)
		marks_require(volumes, name, &v);
	if (path || v.root)
		return path ? path : v.root;
	return v.place ? device : NULL;
}

/* Returns true for a folder that does not exist, as below a disk that is not mounted. The job goes
 * on without it. */
static bool is_left_out(struct job *job, const struct restic_part *part)
{
	const char *path = part->kind == RESTIC_VOLUME ? persistent_path(part->name) : NULL;

	return path && !job_check_path(job, path) && access(path, F_OK) < 0 && errno == ENOENT;
}

/* Returns true if the volume's disk is not mounted, and the volume has no mark (a file with version
 * counters) that would reveal this. The disk is recorded for marked volumes too, because a volume
 * loses its mark along with its last service. */
static bool is_disk_absent(struct job_volumes *volumes, const struct transfer *x,
			   const struct restic_part *part)
{
	const char *root = find_saved_root(volumes, x, part);

	return root && folders_has_lost_disk(volumes, root) && !is_followed(x, part->name);
}

/* Returns the folder for the volume's staging copy. That is beside a named volume, because reflinks
 * need the same disk. Nothing is put beside a user's own folder. */
static const char *choose_staging_folder(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;
	struct arena *a = &job->arena;
	const char *kept = staging_keep(job, STORED_SHADOW, name);
	const char *root =
		persistent_path(name) ?
			NULL :
			job_volumes_read(volumes, runner_ask(&job->runner, "/volumes/%s", name, 0))
				.root;
	const char *folder = arena_printf(a, root ? "%s.backup" : "%s/own", root ? root : kept);

	if (root && symlink(folder, arena_printf(a, "%s/link", kept)) == 0)
		staging_keep(job, STORED_SHADOW, name);
	return folder;
}

/* Sets is_live for each folder that restic may read in place and that lacks the disk space for a
 * consistent copy, and returns their names. A separate upload step makes the same choice as the
 * earlier snapshot step, which has removed the copies of these folders. */
static struct strings choose_live_folders(struct job_volumes *volumes, const struct transfer *x)
{
	struct job *job = volumes->job;
	struct strings names = { 0 };
	uint64_t planned_bytes = 0;

	for (uint32_t i = 0; i < x->backup->parts.count; i++) {
		struct restic_part *part = LIST_AT(&x->backup->parts, struct restic_part, i);
		struct stat st;

		if (!part->may_be_live || *part->name != '/')
			continue;
		if (job_check_path(job, part->name) ||
		    container_mounts_find(job, AT_FDCWD, part->name))
			continue;
		if (stat(part->name, &st) < 0 || !S_ISDIR(st.st_mode))
			continue;
		const char *staging = choose_staging_folder(volumes, part->name);

		if (x->backup->is_captured)
			part->is_live = !staging_is_whole(job, staging);
		else
			part->is_live = !staging_has_room(job, staging, part->name, &planned_bytes);
		if (part->is_live)
			names = strings_with(&job->arena, &names, part->name);
	}
	return names;
}

/* Copies a volume that is a single file, separately from the other volumes. Its writers are frozen
 * only if the file has changed recently or during the copy. */
static void capture_single_file(struct capture *capture, struct transfer *x, const char *path,
				const char *to)
{
	const struct strings others = x->volumes;
	const time_t began = time(NULL);
	struct stat st;

	single_file_copy(capture->job, path, to);
	job_check(stat(path, &st), path);
	if (st.st_ctime < began - WRITEBACK_S)
		return;
	x->volumes = (struct strings){ &path, 1 };
	freeze_present_writers(capture);
	single_file_copy(capture->job, path, to);
	thaw_same_writers(capture);
	x->volumes = others;
}

/* Returns the path or volume that restic must mount. Unless the volume is read in place (is_live),
 * also adds it to the volumes of the snapshot. */
static const char *plan_saved_volume(struct capture *capture, struct transfer *x,
				     const struct restic_part *part, const char **stagings,
				     const char *file)
{
	struct job *job = capture->job;
	const char *root = find_saved_root(capture->volumes, x, part),
		   *staging = choose_staging_folder(capture->volumes, part->name);
	struct stat st = { 0 };

	if (root && container_mounts_find(job, AT_FDCWD, root))
		st.st_mode = S_IFDIR;
	else if (root && !part->is_live)
		job_check(stat(root, &st), root);
	if (S_ISREG(st.st_mode)) {
		if (!x->backup->is_captured)
			capture_single_file(capture, x, root, file);
		return own_mount_path(job, file);
	}
	if (!S_ISDIR(st.st_mode)) {
		/* Remove the manifest first, so that a half-deleted folder never looks like a
		 * copy. */
		(void)unlink(arena_printf(&job->arena, "%s/" STORED_COPY, staging));
		job_remove_tree(staging);
		return persistent_path(part->name) ? persistent_path(part->name) : part->name;
	}
	stagings[x->volumes.count] = staging;
	capture->volumes->items[x->volumes.count].root = root;
	x->volumes = strings_with(&job->arena, &x->volumes, part->name);
	return own_mount_path(job, arena_printf(&job->arena, "%s/tree", staging));
}

static int stop_at_file(void *context, const struct dir_entry *e)
{
	(void)context;
	return e->error || !S_ISDIR(e->st.st_mode);
}

/* Returns the backed-up volumes that contain no files, only folders such as another volume's mount
 * point. */
static struct strings list_empty_volumes(struct capture *capture, const struct transfer *x,
					 const char *const *stagings, const struct labels *mounts)
{
	struct arena *a = &capture->job->arena;
	struct strings empty = { 0 };

	for (uint32_t i = 0, n = 0; i < x->backup->parts.count; i++) {
		const struct restic_part *part = LIST_AT(&x->backup->parts, struct restic_part, i);

		if (part->kind != RESTIC_VOLUME || !labels_get(mounts, restic_path(a, part)))
			continue;
		const char *root = strings_have(&x->volumes, part->name) ?
					   arena_printf(a, "%s/tree", stagings[n++]) :
					   find_saved_root(capture->volumes, x, part);

		if (*part->name == '/' && container_mounts_find(capture->job, AT_FDCWD, part->name))
			/* a container's mount covers the folder, which a notice or a failed backup
			 * reports */
			continue;
		if (root && dir_walk(root, 0, stop_at_file, NULL) == 0)
			empty = strings_with(a, &empty, part->name);
	}
	return empty;
}

/* ---- the other parts ---- */

static const char *beside_path(struct job *job, const char *path, const char *name)
{
	return arena_printf(&job->arena, "%.*s%s", (int)(strrchr(path, '/') + 1 - path), path,
			    name);
}

static void save_swarm_state(struct job *job, const char *key, int to_fd)
{
	const int key_fd = job_check(memfd_create("key", MFD_CLOEXEC), "memfd");
	const int error_fd = job_check(memfd_create("error", MFD_CLOEXEC), "memfd");
	const char *host = arena_printf(&job->arena, "SWARMBOX_HOST=unix://%s",
					beside_path(job, job->frozen_link, "docker.sock"));
	const struct spawn_program command = {
		.path = SPAWN_SELF,
		.argv = (const char *[]){ "swarmbox", "backup", "--quiet",
					  "--key-file=/proc/self/fd/0", "--data-dir",
					  beside_path(job, job->folder, "."), "-", NULL },
		.environment = (const char *[]){ host, "SWARMBOX_USER=offsite", NULL },
		.streams = (const int[]){ key_fd, to_fd, error_fd },
		.death_signal = SIGKILL,
	};
	struct errmsg why = { "" };
	int status;

	job_check_room(job, to_fd);
	job_write(job, key_fd, slice_of(key));
	const pid_t pid = spawn_start(&command, &why);

	if (pid > 0 && waitpid(pid, &status, 0) == pid && status == 0)
		return;
	(void)!pread(error_fd, why.text, sizeof(why.text) - 1, 0);
	job_fail(ERR_IO, "the state cannot be read: %.*s",
		 SLICE_ARGS(slice_trim(slice_of(why.text))));
}

/* Writes the swarm's state, a database dump or an image to `path`. Returns false if there is
 * nothing to save; the report then says why. */
static bool write_saved_file(struct job *job, const struct restic_part *part, const char *path,
			     struct restic_report *report)
{
	struct arena *a = &job->arena;
	const int fd = job_check(open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600), path);

	if (part->kind == RESTIC_STATE) {
		save_swarm_state(job, job->order.what->backup->password, fd);
	} else if (part->kind == RESTIC_DUMP) {
		job_progress(job, "the dump runs");
		tool_exec(&job->runner, part->task_id, part->command, -1, fd);
	} else {
		const char *image = part->target ? reference_familiar(a, part->target) :
						   own_tags_reference(a, part->name);

		report->is_absent = !runner_ask(&job->runner, "/images/%s/json", image, 0);
		report->err = report->is_absent ? "the engine lacks the image" : NULL;
		if (report->is_absent || (part->target && tool_is_in_registry(&job->runner, image)))
			return false;
		image_archive_save(job, image, fd);
	}
	if (lseek(fd, 0, SEEK_END) <= 0)
		job_fail(ERR_IO, "the %s is empty: it must go to standard output",
			 restic_kind_names[part->kind]);
	job_check(close(fd), path);
	return true;
}

/* ---- captures and uploads ---- */

/* Returns the folder in which one item of a backup waits between its snapshot and its upload. The
 * folder contains `run.TIME`, which identifies the backup run, and `file` for a dump or a single
 * file. */
static const char *folder_of_capture(struct job *job, const struct restic_part *part)
{
	return arena_printf(&job->arena, "%s/own",
			    staging_keep(job, "capture", restic_path(&job->arena, part)));
}

static const char *stamp_of_capture(struct job *job, const struct restic_part *part)
{
	return arena_printf(&job->arena, "%s/run.%jd", folder_of_capture(job, part),
			    job->order.what->backup->run_at);
}

/* Returns a mount made by a container that may hold some of the folder's data, or NULL. The only
 * folder that is expected below such a mount is the bind folder of the container that made it. */
static const struct container_mount *find_guest_with_data(struct job_volumes *volumes,
							  const char *folder)
{
	struct job *job = volumes->job;
	const struct container_mount *cover = container_mounts_find(job, AT_FDCWD, folder);
	const struct list all = container_mounts_list(job);
	const char *real = all.count ? file_resolve(&job->arena, folder) : folder;

	if (cover && (cover->may_be_disk || strcmp(cover->bind, real) != 0))
		return cover;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct container_mount *m = LIST_AT(&all, struct container_mount, i);

		if (host_path_is_within(m->path, real) &&
		    volume_users_write_to_mount(volumes->job, m))
			return m;
	}
	return NULL;
}

/* Adds the volume to the report if its backup must fail because some of its files cannot be read:
 * its disk is not mounted, a container's mount hides data, or an SQLite file would lack its WAL. */
static void note_unread_volume(struct job_volumes *volumes, const struct transfer *x,
			       const struct restic_part *part, struct restic_report *report)
{
	struct arena *a = &volumes->job->arena;
	const struct container_mount *m =
		*part->name == '/' ? find_guest_with_data(volumes, part->name) : NULL;

	if (!m && *part->name == '/' && capture_lacks_wal(part->name)) {
		report->unmounted = strings_with(a, &report->unmounted, part->name);
		report->doubts =
			labels_with(a, &report->doubts, part->name, "it " SQLITE_FILE_HAS_WAL);
		return;
	}
	if (m || is_disk_absent(volumes, x, part))
		report->unmounted = strings_with(a, &report->unmounted, part->name);
	if (m)
		report->doubts =
			labels_with(a, &report->doubts, part->name,
				    arena_printf(a,
						 "its data may be in %s, which is treated as a "
						 "container's mount: see 'swarmbox health'",
						 m->path));
}

/* Prepares the backup's items (volumes, dumps, images, state) on disk, unless an earlier snapshot
 * step has done so. Returns restic's mounts, which are empty if there is nothing to save. `folder`
 * is for files that are uploaded at once; it is NULL if the snapshot and the upload are separate
 * steps. */
static struct labels read_parts(struct capture *capture, struct transfer *x, const char *folder,
				struct restic_report *report)
{
	struct job *job = capture->job;
	const struct list *parts = &x->backup->parts;
	struct arena *a = &job->arena;
	const char **stagings = (const char **)arena_array(a, parts->count, sizeof(*stagings));
	const int is_captured = x->backup->is_captured;
	struct labels mounts = { 0 };

	capture->volumes->items = arena_array(a, parts->count, sizeof(*capture->volumes->items));
	report->uncaptured = choose_live_folders(capture->volumes, x);
	for (uint32_t i = 0; i < parts->count; i++) {
		const struct restic_part *part = LIST_AT(parts, struct restic_part, i);
		const char *file = folder ?
					   arena_printf(a, "%s/%u", folder, i) :
					   arena_printf(a, "%s/file", folder_of_capture(job, part));

		if (is_left_out(job, part)) {
			report->unmounted = strings_with(a, &report->unmounted, part->name);
			continue;
		}
		if (is_captured && access(stamp_of_capture(job, part), F_OK) < 0)
			job_fail(ERR_STALE, "the snapshot of %s is gone: try again", part->name);
		if (part->kind == RESTIC_VOLUME)
			note_unread_volume(capture->volumes, x, part, report);
		if (part->kind != RESTIC_VOLUME && !is_captured &&
		    !write_saved_file(job, part, file, report))
			return (struct labels){ 0 };
		mounts = labels_with(a, &mounts, restic_path(a, part),
				     part->kind == RESTIC_VOLUME ?
					     plan_saved_volume(capture, x, part, stagings, file) :
					     own_mount_path(job, file));
	}
	if (x->volumes.count && !is_captured)
		staging_volumes(capture, stagings,
				&(struct capture_pause){ freeze_present_writers, thaw_same_writers,
							 CAPTURE_RECENT_MAX });
	report->empty = list_empty_volumes(capture, x, stagings, &mounts);
	return mounts;
}

static void remove_captures(struct job *job, const struct list *parts)
{
	for (uint32_t i = 0; i < parts->count; i++)
		job_remove_tree(folder_of_capture(job, LIST_AT(parts, struct restic_part, i)));
}

/* Returns the VOLUME paths of the task's image, which Podman's description of a container lacks. */
static struct strings read_image_volumes(struct job *job, const char *task_id)
{
	struct arena *a = &job->arena;
	const char *id = json_text(a, backup_load_inspect(job, task_id), "Image");
	const struct json *image = *id ? runner_ask(&job->runner, "/images/%s/json", id, 0) : NULL;
	const struct json *all = json_get(json_get(image, "Config"), "Volumes");
	struct strings paths = { 0 };

	for (const struct json *e = json_first(all); e; e = json_next(e))
		paths = strings_with(a, &paths, arena_str(a, json_key(e)));
	return paths;
}

struct restic_report backup_save_capture(struct capture *capture, struct transfer *x)
{
	struct job *job = capture->job;
	const struct list *parts = &x->backup->parts;
	const struct restic_part *first = parts->items;
	struct restic_report report = { 0 };

	if (first->kind == RESTIC_DUMP)
		report.image_volumes = read_image_volumes(job, first->task_id);
	remove_captures(job, parts);
	job->unfinished = folder_of_capture(job, parts->items);
	job_check(chdir(job->unfinished), job->unfinished);
	spill_init(job);
	const struct labels captured = read_parts(capture, x, NULL, &(struct restic_report){ 0 });

	for (uint32_t i = 0; i < parts->count; i++) {
		const struct restic_part *part = LIST_AT(parts, struct restic_part, i);

		if (!labels_get(&captured, restic_path(&job->arena, part)))
			continue;
		const char *stamp = stamp_of_capture(job, part);
		const char *file = beside_path(job, stamp, "file");
		const int fd = open(file, O_RDONLY | O_CLOEXEC);

		/* sync first, so that a power cut cannot leave the file `run.TIME` beside half a
		 * dump */
		if (fd >= 0)
			job_check(fsync(fd) | close(fd), file);
		job_check(close(job_check(open(stamp, O_WRONLY | O_CREAT, 0600), stamp)), stamp);
	}
	return report;
}

/* Excludes the mounts that containers have made inside a folder that restic reads in place. In
 * restic's patterns, a backslash escapes any character. */
static void exclude_guests(struct job *job, const struct restic_part *part, struct strings *words)
{
	const struct list all = container_mounts_list(job);
	struct arena *a = &job->arena;

	for (uint32_t i = 0; i < all.count && part->is_live && persistent_path(part->name); i++) {
		const char *folder = file_resolve(a, persistent_path(part->name));
		const char *path = LIST_AT(&all, struct container_mount, i)->path,
			   *word = "--exclude=";

		if (!host_path_is_within(path, folder) || !path[strlen(folder)])
			continue;
		path = arena_printf(a, "%s%s", restic_path(a, part), path + strlen(folder));
		for (; *path; path++)
			word = arena_printf(a, strchr("*?[\\", *path) ? "%s\\%c" : "%s%c", word,
					    *path);
		*words = strings_with(a, words, word);
	}
}

struct restic_report backup_save(struct capture *capture, struct restic_client *repository,
				 struct transfer *x, const char *folder)
{
	struct job *job = capture->job;
	const struct restic_order *order = x->backup;
	struct arena *a = &job->arena;
	struct restic_report report = { 0 };
	const struct labels mounts =
		read_parts(capture, x, order->is_captured ? NULL : folder, &report);
	const struct restic_report read = report;
	const uint64_t read_ms = clock_now_ms();
	struct strings words = { 0 };
	char began[TIME_TEXT_MAX];

	if (!mounts.count)
		return report;
	for (uint32_t i = 0; i < mounts.count; i++)
		words = strings_with(a, &words, mounts.items[i].key);
	for (uint32_t i = 0; i < order->tags.count; i++)
		words = strings_with(a, &words, arena_printf(a, "--tag=%s", order->tags.items[i]));
	words = strings_with(a, &words, "--exclude=" OLD_DATA_FOLDER); /* for a live folder */
	for (uint32_t i = 0; i < order->parts.count; i++)
		exclude_guests(job, LIST_AT(&order->parts, struct restic_part, i), &words);
	if (order->upload_rate)
		words = strings_with(
			a, &words, arena_printf(a, "--limit-upload=%ju", order->upload_rate >> 10));
	time_format(order->run_at, began);
	report = restic_client_run(
		repository,
		arena_printf(a, "backup --json --tag " BACKUP_ORIGIN_RUN_TAG "%s", began), words,
		mounts);
	if (report.snapshots.count != 1)
		job_fail(ERR_IO, "restic did not report a snapshot: use version 0.18 or later");
	if (order->is_captured)
		remove_captures(job, &order->parts);
	report.empty = read.empty;
	report.unmounted = read.unmounted;
	report.doubts = read.doubts;
	report.uncaptured = read.uncaptured;
	report.upload_ms = clock_now_ms() - read_ms;
	for (uint32_t i = 0; i < order->parts.count; i++) {
		const struct restic_part *part = LIST_AT(&order->parts, struct restic_part, i);
		const char *mount = labels_get(&mounts, restic_path(a, part));

		if (!mount)
			continue;
		const char *why = part->kind == RESTIC_VOLUME ?
					  job_volumes_find_fixture(capture->volumes, part->name) :
					  NULL;

		if (why && !strings_have(&read.unmounted, part->name))
			report.doubts = labels_with(a, &report.doubts, part->name, why);
		if (part->is_live || *mount != '/')
			report.upload_ms = 0; /* restic has read the volume itself */
	}
	return report;
}
