/* Implements release_store.h. */
#include "applets/daemon/transfer/release/release_store.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/transfer/release/release_paths.h"
#include "io/dir.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

enum { OPEN_FOLDER = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC };

struct open_store {
	struct job *job;
	const char *path, *bind; /* the store's path; the folder's path within the project */
	int fd, top_fd; /* the store and the project's folder, or -1 if missing */
};

/* Returns the path relative to the project's folder, or NULL if it is not below the tracked
 * folder. */
static const char *locate_tracked(const struct open_store *s, const char *path)
{
	if (!host_path_is_within(path, s->bind) || path[strlen(s->bind)] != '/')
		return NULL;
	const struct release_entry e = {
		.name = path, .path = arena_printf(&s->job->arena, PROJECTS_WRITTEN "%s", path + 1)
	};

	return release_entry_is_valid(&e) ? e.path : NULL;
}

static struct slice read_stored(const struct tracked *t, const char *name)
{
	const struct open_store *s = t->context;
	const int fd = release_paths_open(s->job, s->fd, release_paths_name(name));
	struct slice text = SLICE("");
	struct stat st;

	if (fd < 0)
		return text;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size <= JSON_TEXT_MAX) {
		char *bytes = arena_new(t->arena, (size_t)st.st_size + 1);

		text.data = bytes;
		text.len = (size_t)job_check(read(fd, bytes, (size_t)st.st_size), s->path);
	}
	close(fd);
	return text;
}

static void write_stored(const struct tracked *t, const char *name, struct slice text)
{
	const struct open_store *s = t->context;

	(void)unlinkat(s->fd, RELEASE_PATHS_PART, 0); /* left by a killed job */
	const int fd = job_check(
		openat(s->fd, RELEASE_PATHS_PART, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600),
		s->path);

	job_write(s->job, fd, text);
	job_check(syncfs(fd), s->path);
	close(fd);
	job_check(renameat(s->fd, RELEASE_PATHS_PART, s->fd, name), s->path);
	job_check(fsync(s->fd), s->path);
}

static void sweep_stored(const struct tracked *t, const struct map *needed)
{
	const struct open_store *s = t->context;

	for (struct dir d = dir_open(s->path); dir_next(&d);) {
		if (!map_find(needed, slice_of(d.name)))
			(void)unlinkat(s->fd, d.name, 0); /* a leftover only wastes space */
	}
}

static const char *look_at_tracked(const struct tracked *t, const char *path)
{
	const struct open_store *s = t->context;
	const char *below = locate_tracked(s, path);
	struct stat st;

	return below ? release_paths_look(s->job, s->top_fd, below, &st) : RELEASE_OF_OTHER;
}

/* Copies a file into the store. A task may write meanwhile, so the copy is kept only if its digest
 * matches. */
static void keep_tracked(const struct tracked *t, struct label file)
{
	const struct open_store *s = t->context;
	const char *below = locate_tracked(s, file.key);
	struct stat st;

	if (!below || !release_is_same(look_at_tracked(t, file.key), file.value))
		return;
	const int above =
		job_check(release_paths_open_above(s->job, s->top_fd, below, NULL), below);

	release_paths_copy_part(s->job, above, release_paths_name(below), s->fd);
	close(above);
	if (release_is_same(release_paths_look(s->job, s->fd, RELEASE_PATHS_PART, &st), file.value))
		job_check(renameat(s->fd, RELEASE_PATHS_PART, s->fd, tracked_name(t->arena, file)),
			  s->path);
}

/* Copies the file from the store into the folder `above` under a temporary name, ready to be
 * renamed into place. */
static void stage_tracked(const struct tracked *t, struct label file, int above)
{
	const struct open_store *s = t->context;
	const char *folder = arena_printf(t->arena, "/proc/self/fd/%d", above);

	release_paths_copy_part(s->job, s->fd, tracked_name(t->arena, file), above);
	selinux_copy(folder, arena_printf(t->arena, "%s/" RELEASE_PATHS_PART, folder));
	const int fd = release_paths_open(s->job, above, RELEASE_PATHS_PART);

	if (fd < 0) /* a symbolic link cannot be opened for a sync */
		return;
	job_check(fsync(fd), file.key);
	close(fd);
}

/* Removes the entry `name` from the folder `above`, and returns false if that has failed. present:
 * the entry's digest, or NULL if there is no such entry. */
static bool clear_name(int above, const char *name, const char *present, bool is_renamed_over)
{
	if (!present)
		return true;
	/* Remove a folder only if it is empty. */
	if (*present == RELEASE_FOLDER) {
		(void)unlinkat(above, name, AT_REMOVEDIR);
		return true;
	}
	/* A rename replaces a file in one step, so that no task finds it missing. */
	if (is_renamed_over)
		return true;
	return unlinkat(above, name, 0) == 0;
}

static int put_tracked(const struct tracked *t, struct label file, const char *present)
{
	const struct open_store *s = t->context;
	const char *below = locate_tracked(s, file.key);
	const int is_stored = file.value && *file.value != RELEASE_FOLDER;
	struct stat st;

	if (!below || stat(t->folder->volume, &st) < 0)
		return 0;
	/* New folders get the owner and mode of the top folder. */
	const struct release_entry owner = {
		.name = file.key,
		.uid = owners_map(&s->job->owners, OWNERS_FROM_HOST, OWNERS_USER, st.st_uid),
		.gid = owners_map(&s->job->owners, OWNERS_FROM_HOST, OWNERS_GROUP, st.st_gid),
		.mode = st.st_mode,
	};

	if (is_stored &&
	    !release_is_same(release_paths_look(s->job, s->fd, tracked_name(t->arena, file), &st),
			     file.value))
		return 0;
	const char *name = release_paths_name(below);
	const int above =
		release_paths_open_above(s->job, s->top_fd, below, file.value ? &owner : NULL);

	if (above < 0)
		return 0;
	if (is_stored)
		stage_tracked(t, file, above);
	/* Keep the present file if a task has changed it since its digest `present` was taken. */
	bool is_done = slice_equal(slice_of(look_at_tracked(t, file.key)), slice_of(present));

	if (is_done)
		is_done = clear_name(above, name, present, is_stored);
	if (is_done && is_stored)
		is_done = renameat(above, RELEASE_PATHS_PART, above, name) == 0;
	else if (is_done && file.value)
		release_paths_make_folder(s->job, above, name, &owner);
	/* Remove the temporary file, which remains only after a failure. */
	(void)unlinkat(above, RELEASE_PATHS_PART, 0);
	/* Sync the parent folder too: it may be on another disk than the store, which the store's
	 * syncs do not cover. */
	job_check(fsync(above), file.key);
	close(above);
	return is_done;
}

struct tracked release_store_open(struct job *job, const struct tracked_folder *folder,
				  enum release_store_use use)
{
	static const struct tracked_disk disk = { read_stored,	   write_stored, sweep_stored,
						  look_at_tracked, keep_tracked, put_tracked };
	struct open_store *s = arena_new(&job->arena, sizeof(*s));

	s->job = job;
	s->path = tracked_object_store(&job->arena, folder->volume);
	s->bind = tracked_path(&job->arena, folder->volume);
	if (!s->path)
		job_fail(ERR_INVALID, "the list of folders is invalid");
	if (use == RELEASE_STORE_CREATE && mkdir(s->path, 0700) < 0 && errno != EEXIST)
		job_check(-1, s->path);
	s->fd = open(s->path, OPEN_FOLDER);
	s->top_fd = s->fd < 0 ? -1 : openat(s->fd, "..", OPEN_FOLDER);
	if (s->fd >= 0 && use != RELEASE_STORE_READ)
		job_check(flock(s->fd, LOCK_EX), s->path);
	return (struct tracked){ &disk, s, &job->arena, .folder = folder };
}

static void close_store(const struct tracked *t)
{
	const struct open_store *s = t->context;

	close(s->fd);
	close(s->top_fd);
}

void release_store_fit(struct job *job)
{
	const struct list all = transfer_tracked(job->order.what);

	/* use even the disk's reserved space, because the services may be down until the files are
	 * back */
	job->may_use_reserve = 1;
	for (uint32_t i = 0; i < all.count; i++) {
		struct tracked t = release_store_open(job, LIST_AT(&all, struct tracked_folder, i),
						      RELEASE_STORE_CHANGE);

		if (access(t.folder->volume, F_OK) == 0)
			tracked_fit(&t);
		close_store(&t);
	}
}

void release_store_report(struct job *job, struct session_holding *h)
{
	const struct tracked_folder folder = { .volume = h->name };

	if (!tracked_object_store(&job->arena, h->name))
		return;
	struct tracked t = release_store_open(job, &folder, RELEASE_STORE_READ);

	tracked_read(&t);
	h->tracked = t.state.versions;
	h->edited = t.state.left;
	close_store(&t);
}

void release_store_arrive(struct job *job, const char *volume, const char *next)
{
	const char *store = tracked_object_store(&job->arena, volume);
	const char *carried = arena_printf(&job->arena, "%s/" TRACKED_IN_COPY, next);
	struct stat st;

	if (!store)
		return;
	if (transfer_has_archive(job->order.what)) {
		const struct tracked_folder folder = { .volume = volume };
		struct tracked t = release_store_open(job, &folder, RELEASE_STORE_CHANGE);

		tracked_doubt(&t);
		close_store(&t);
		return;
	}
	job_remove_tree(store); /* left from the volume's earlier time on this host */
	if (lstat(carried, &st) < 0 || !S_ISDIR(st.st_mode) ||
	    lstat(arena_printf(&job->arena, "%s/" TRACKED_INDEX, carried), &st) < 0)
		/* Without an index it is no store, but a folder that a task has given the same
		 * name. */
		return;
	/* The rename fails across disks. Drop the store then; rollbacks can restore only later
	 * releases. */
	if (rename(carried, store) < 0)
		job_remove_tree(carried);
}
