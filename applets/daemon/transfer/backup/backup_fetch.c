/*
 * Implements the fetch of backup_job.h. restic writes only to the job's own folder, and nothing is
 * used before all of it is there.
 *
 * Easy to get wrong: restic succeeds if a pattern matches nothing. And another node has written the
 * snapshot, so any of its names may be a symbolic link.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/backup/backup_job.h"
#include "applets/daemon/transfer/backup/restic_client.h"
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/capture/scan.h"
#include "applets/daemon/transfer/copies/failover_room.h"
#include "applets/daemon/transfer/images/image_archive.h"
#include "applets/daemon/transfer/job/own_mount.h"
#include "applets/daemon/transfer/restore/direct_restore.h"
#include "applets/daemon/transfer/restore/bind_device.h"
#include "applets/daemon/transfer/restore/single_file.h"
#include "applets/daemon/transfer/restore/unpack.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/obstacles.h"
#include "applets/lib/engine/images/image.h"
#include "applets/lib/engine/own_tags.h"
#include "docker/reference.h"
#include "io/file.h"
#include "applets/lib/model/persistent.h"

static const char *pattern_of_path(struct job *job, const char *path)
{
	const char *pattern = "--include=";

	for (; *path; path++)
		pattern = arena_printf(&job->arena, "%s%s%c", pattern,
				       strchr("\\*?[", *path) ? "\\" : "", *path);
	return pattern;
}

/* Returns true if the path exists, and no link leads to it. */
static bool is_without_links(const char *path)
{
	char real[FILE_PATH_MAX];

	return realpath(path, real) && strcmp(real, path) == 0;
}

/* Returns the path on this host of one fetched item of a backup: a regular file, or a volume's
 * folder. Fails if the backup lacks it. */
static const char *find_fetched_part(struct job *job, const char *folder,
				     const struct restic_part *part, struct stat *st)
{
	const char *inside = restic_path(&job->arena, part);
	const char *path =
		arena_printf(&job->arena, "%s%s", file_resolve(&job->arena, folder), inside);

	if (!is_without_links(path) || stat(path, st) < 0 ||
	    !(S_ISREG(st->st_mode) || (S_ISDIR(st->st_mode) && part->kind == RESTIC_VOLUME)))
		job_fail(ERR_NOT_FOUND, "that backup lacks %s: choose another one", inside);
	return path;
}

/* Stores the fetched files as blocks and a manifest in the transfer's staging folder. `fetched` is
 * restic's folder. It is removed, and then the free space for replacing the volumes is checked.
 * NULL skips both steps. */
static void stage_fetched_volumes(struct capture *capture, const char *const *roots,
				  const char *fetched)
{
	const struct slice no_manifest = manifest_file_read(capture->job, "").manifest;
	struct manifest_index base;
	struct scan s = { .kind = SCAN_FIRST, .roots = roots, .base = &base };

	job_progress(capture->job, "the files are being stored");
	if (manifest_index_init(&base, no_manifest) < 0)
		job_fail(ERR_CORRUPT, "invalid manifest");
	/* translate no owners: a backup already has the ids that containers see */
	capture->job->owners = (struct owners){ 0 };
	scan_init(capture->blocks, &s);
	scan_run(capture, &s);
	manifest_index_done(&base);
	if (fetched) {
		job_remove_tree(fetched);
		failover_room_require(failover_room_measure(capture->volumes), capture->blocks,
				      buf_slice(&s.out));
	}
	blocks_commit(capture->blocks, buf_slice(&s.out));
	buf_done(&s.out);
}

/* Loads a fetched image, and restores its original name. A pushed image was saved under our own tag
 * only, so `compose up` would otherwise build it again. */
static void load_fetched_image(struct job *job, const struct restic_part *part, const char *path)
{
	struct arena *a = &job->arena;
	const int fd = job_check(open(path, O_RDONLY), path);

	if (part->is_only_checked) {
		image_archive_require_whole(job, fd);
		return;
	}
	image_archive_load(job, fd);
	if (!part->alias || part->target || strchr(part->alias, '@') ||
	    runner_ask(&job->runner, "/images/%s/json", reference_familiar(a, part->alias), 0))
		return;
	const struct docker_request tag =
		image_tag_request(a, own_tags_reference(a, part->name), part->alias);

	runner_tell(&job->runner, "POST", tag.target, SLICE(""));
}

static void stage_fetched_dump(const char *path)
{
	const int fd = job_check(open(path, O_RDONLY), path);

	job_check(fsync(fd) | close(fd), path);
	job_check(rename(path, BACKUP_STAGED_DUMP), path);
}

static void use_fetched_file(struct job *job, const struct restic_part *part, const char *path)
{
	const char *name = part->target ? part->target : part->name;

	if (part->kind == RESTIC_OWN_IMAGE)
		load_fetched_image(job, part, path);
	else if (part->is_only_checked)
		return;
	else if (part->kind == RESTIC_DUMP)
		stage_fetched_dump(path);
	else if (*name != '/')
		job_fail(ERR_INVALID, "%s is a single file: restore it to a path", part->name);
	else
		single_file_copy(job, path,
				 part->kind == RESTIC_VOLUME ? single_file_name(job, name) : name);
}

/* If the engine lacks the volume and the part has options, returns the folder that the volume will
 * bind. Otherwise returns `name`. */
static const char *find_target_path(struct job *job, const struct restic_part *part,
				    const char *name)
{
	if (!part->options.count || runner_ask(&job->runner, "/volumes/%s", name, 0))
		return name;
	return bind_device_of_options(job, &part->options);
}

static void check_fetch_target(struct job_volumes *volumes, const struct restic_part *part)
{
	const char *name = part->target ? part->target : part->name;

	for (uint32_t i = 0; i < part->bare.count; i++)
		obstacles_require_bare(volumes, part->bare.items[i]);
	if (part->kind == RESTIC_STATE)
		job_refuse_unseen(folders_check_target(volumes, name));
	else if (part->kind == RESTIC_VOLUME && part->is_dry_run)
		obstacles_require_disk(volumes, find_target_path(volumes->job, part, name));
	else if (part->kind == RESTIC_VOLUME && !part->is_only_checked)
		obstacles_require_place(volumes, find_target_path(volumes->job, part, name));
}

/* Creates and returns a folder for restic's files inside the transfer's staging folder `slot`,
 * which the daemon removes, also after a power cut. */
static const char *enter_fetch_slot(struct capture *capture, const char *slot)
{
	struct job *job = capture->job;
	const char *folder = arena_printf(&job->arena, "%s/%s/files", job->folder, slot);

	job_enter_copies(job);
	job_remove_tree(slot);
	blocks_enter(capture->blocks);
	(void)blocks_open(capture->blocks); /* a new folder has no manifest to return */
	job_check(mkdir(folder, 0700), folder);
	return folder;
}

/* Restores these paths of the order's snapshot into the folder. */
static void fetch_paths(struct restic_client *repository, const struct strings *paths,
			const char *folder)
{
	struct job *job = repository->job;
	struct strings words = job->order.what->backup->snapshots;
	const char *on_host = repository->beside ? folder : own_mount_path(job, folder);

	for (uint32_t i = 0; i < paths->count; i++)
		words = strings_with(&job->arena, &words, pattern_of_path(job, paths->items[i]));
	restic_client_run(
		repository,
		"restore --json --no-lock --sparse --target=/fetched --include-xattr=user.* "
		"--include-xattr=system.posix* --include-xattr=" CAPTURE_CAPABILITY,
		words, (struct labels){ &(struct label){ "/fetched", on_host }, 1 });
}

/* Returns the folder for restic's files. */
static const char *choose_fetch_folder(struct capture *capture, struct restic_client *repository,
				       const struct transfer *x)
{
	const struct restic_part *part = x->backup->parts.items;
	const char *in_slot = enter_fetch_slot(capture, x->slot);

	if (part->may_be_live && persistent_path(part->target) && x->backup->parts.count == 1)
		repository->beside = direct_restore_begin(capture->volumes, part->target);
	if (!repository->beside)
		return in_slot;
	repository->beside_fd =
		job_check(open(repository->beside, O_RDONLY | O_CLOEXEC), repository->beside);
	return repository->beside;
}

struct strings backup_fetch_keep_data(struct capture *capture, struct transfer *x)
{
	struct job *job = capture->job;
	const struct restic_part *part = x->backup->parts.items;
	struct strings occupied = {};

	for (uint32_t i = 0; x->slot && x->backup->parts.count && i < part->vacant.count; i++) {
		const char *name = part->vacant.items[i];

		if (obstacles_has_data(capture->volumes, find_target_path(job, part, name)))
			occupied = strings_with(&job->arena, &occupied, name);
	}
	if (!occupied.count)
		return occupied;
	job_remove_tree(enter_fetch_slot(capture, x->slot));
	if (part->options.count)
		bind_device_stage_options(job, part->target, &part->options);
	unpack_stage_keeping();
	x->generation = ARCHIVE_GENERATION;
	stage_fetched_volumes(capture, nullptr, nullptr);
	return occupied;
}

void backup_fetch(struct capture *capture, struct restic_client *repository, struct transfer *x,
		  const char *folder)
{
	struct job *job = capture->job;
	const struct list *parts = &x->backup->parts;
	struct arena *a = &job->arena;
	const char **roots = (const char **)arena_array(a, parts->count, sizeof(*roots));
	struct strings paths = { 0 };
	int is_kept = 0;
	struct stat st;

	for (uint32_t i = 0; i < parts->count; i++) {
		const struct restic_part *part = LIST_AT(parts, struct restic_part, i);

		check_fetch_target(capture->volumes, part);
		if (part->is_dry_run)
			return; /* a dry run has only one item, so nothing is left to check */
		paths = strings_with(a, &paths, restic_path(a, part));
		is_kept |= !part->is_only_checked;
	}
	if (x->slot)
		folder = choose_fetch_folder(capture, repository, x);
	fetch_paths(repository, &paths, folder);
	for (uint32_t i = 0; i < parts->count; i++) {
		const struct restic_part *part = LIST_AT(parts, struct restic_part, i);

		if (part->options.count)
			bind_device_stage_options(job, part->target, &part->options);
		roots[x->volumes.count] = find_fetched_part(job, folder, part, &st);
		if (S_ISDIR(st.st_mode) && repository->beside)
			direct_restore_stage(capture->volumes, part->target,
					     roots[x->volumes.count]);
		else if (S_ISDIR(st.st_mode))
			x->volumes = strings_with(a, &x->volumes,
						  part->target ? part->target : part->name);
		else
			use_fetched_file(job, part, roots[x->volumes.count]);
	}
	x->generation = ARCHIVE_GENERATION;
	/* Skip the check of free space for a volume that binds a folder, where it is unknown. */
	if (x->slot && is_kept)
		stage_fetched_volumes(
			capture, roots,
			LIST_AT(parts, struct restic_part, 0)->options.count ? nullptr : folder);
	job_remove_tree(folder);
}

struct restic_report backup_fetch_copy(struct restic_client *repository, const struct transfer *x)
{
	struct job *job = repository->job;
	struct arena *a = &job->arena;
	const char *folder = backup_restore_test_folder(job, x);
	const char *wanted = arena_printf(a, "%s%s", restic_path(a, x->backup->parts.items),
					  x->backup->inside ? x->backup->inside : "");
	const char *copy = arena_printf(a, "%s/copy", folder);
	struct stat st;

	fetch_paths(repository, &(struct strings){ &wanted, 1 }, folder);
	const char *path = arena_printf(a, "%s%s", file_resolve(a, folder), wanted);

	/* Treat a path with a symbolic link as absent, because the engine would follow the link,
	 * perhaps to live data. */
	if (!is_without_links(path) || stat(path, &st) < 0 ||
	    !(S_ISREG(st.st_mode) || S_ISDIR(st.st_mode)))
		return (struct restic_report){ .is_absent = 1 };
	job_check(rename(path, copy), path);
	return (struct restic_report){ .path = own_mount_path(job, copy) };
}

const char *backup_fetch_inside(struct capture *capture, struct restic_client *repository,
				const struct transfer *x)
{
	struct job *job = capture->job;
	struct arena *a = &job->arena;
	const struct restic_part *part = x->backup->parts.items;
	const char *inside = x->backup->inside ? x->backup->inside : "";
	const char *wanted = arena_printf(a, "%s%s", restic_path(a, part), inside);
	const char *folder = enter_fetch_slot(capture, x->slot);
	struct stat st;

	fetch_paths(repository, &(struct strings){ &wanted, 1 }, folder);
	const char *path = arena_printf(a, "%s%s", file_resolve(a, folder), wanted);
	const char *above = arena_printf(a, "%.*s", (int)(strrchr(path, '/') - path), path);

	if (!is_without_links(above) || lstat(path, &st) < 0)
		job_fail(ERR_NOT_FOUND, "that backup of %s has no %s: check the path, or add --at",
			 part->name, *inside ? inside : "content");
	capture->job->owners = (struct owners){ 0 };
	return above;
}
