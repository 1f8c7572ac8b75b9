/* Implements release_versions.h. The content that is about to replace the volume (`next`) may come
 * from a user's archive, so no symbolic link in it is followed. */
#include "applets/daemon/transfer/release/release_versions.h"
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include "applets/daemon/transfer/release/release_paths.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "io/dir.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/volume.h"

enum { FRESH_S = 120 }; /* how long a version may wait for the deploy that uses it */

struct version {
	const char *name, *path;
	struct stat folder;
	const char *file; /* "VERSION/NAME" if it is a single file, else NULL */
	struct stat of_file;
};

struct carrier {
	struct job *job;
	const struct version *version;
	int next_fd;
	int has_added;
};

static int64_t written_ns(const struct stat *st)
{
	return st->st_mtim.tv_sec * SECOND_NS + st->st_mtim.tv_nsec;
}

static void find_single_file(struct arena *a, struct version *v)
{
	struct dir d = dir_open(v->path);

	if (job_next_name(&d, v->path) &&
	    fstatat(d.fd, d.name, &v->of_file, AT_SYMLINK_NOFOLLOW) == 0 &&
	    S_ISREG(v->of_file.st_mode))
		v->file = arena_printf(a, "%s/%s", v->name, d.name);
	(void)dir_close(&d); /* only the folder's first entry is checked */
}

/* Returns struct version. */
static struct list list_versions(struct arena *a, const char *releases)
{
	struct list all = { 0 };

	for (struct dir d = dir_open(releases); job_next_name(&d, releases);) {
		struct version v = { .name = arena_str(a, slice_of(d.name)),
				     .path = arena_printf(a, "%s/%s", releases, d.name) };

		if (strlen(d.name) != PROJECTS_VERSION_LEN || lstat(v.path, &v.folder) < 0 ||
		    !S_ISDIR(v.folder.st_mode))
			continue;
		find_single_file(a, &v);
		all.items = arena_grow(a, all.items, all.count, sizeof(v));
		*LIST_AT(&all, struct version, all.count++) = v;
	}
	return all;
}

static bool is_edited_file(const struct version *v)
{
	return v->file && written_ns(&v->of_file) > written_ns(&v->folder);
}

void release_versions_seal(struct job *job, int top_fd, const char *path, int is_edited)
{
	static const struct timespec long_ago[2] = { { 1, 0 }, { 1, 0 } };
	struct slice rest = slice_of(path);

	if (!slice_is(slice_cut(&rest, '/'), PROJECTS_RELEASES))
		return;
	const char *version = arena_str(&job->arena, slice_cut(&rest, '/'));

	/* On failure, the version is merely never pruned. */
	(void)utimensat(top_fd, arena_printf(&job->arena, PROJECTS_RELEASES "/%s", version),
			is_edited ? long_ago : NULL, AT_SYMLINK_NOFOLLOW);
}

struct strings release_versions_edited(struct job *job, const char *releases)
{
	const struct list all = list_versions(&job->arena, releases);
	struct strings edited = { 0 };

	for (uint32_t i = 0; i < all.count && edited.count < VOLUME_EDITED_MAX; i++) {
		const struct version *v = LIST_AT(&all, struct version, i);

		if (is_edited_file(v))
			edited = strings_with(&job->arena, &edited, v->name);
	}
	strings_sort(&edited);
	return edited;
}

static int has_changed(void *folder, const struct dir_entry *e)
{
	return e->error || (!S_ISDIR(e->st.st_mode) && written_ns(&e->st) > written_ns(folder));
}

static bool may_prune_version(struct version *v, const struct strings *kept)
{
	if (strings_have(kept, v->name))
		return false;
	/* Keep a recent version, because another client may have written it for a deploy that is
	 * still to come. */
	if (written_ns(&v->folder) + FRESH_S * SECOND_NS >= clock_wall_ns())
		return false;
	/* Keep the version if a task has changed one of its files, or if a file cannot be read. */
	return dir_walk(v->path, 0, has_changed, &v->folder) == 0;
}

void release_versions_prune(struct job *job, const char *releases, const struct strings *kept)
{
	const struct list all = list_versions(&job->arena, releases);

	for (uint32_t i = 0; i < all.count; i++) {
		struct version *v = LIST_AT(&all, struct version, i);

		if (may_prune_version(v, kept))
			job_remove_tree(v->path);
	}
}

/* ---- into the next content ---- */

static int carry_entry(void *context, const struct dir_entry *e)
{
	struct carrier *c = context;
	const struct stat *st = &e->st;
	const char *path = e->path;
	const char *below = path + strlen(c->version->path) - PROJECTS_VERSION_LEN;
	const char *name = e->depth ? e->name : below;

	job_check_entry(e);
	const int above =
		job_check(release_paths_open_above(c->job, c->next_fd, below, NULL), below);
	const int err = S_ISDIR(st->st_mode) ? mkdirat(above, name, 0700) :
					       linkat(e->folder_fd, e->name, above, name, 0);

	if (err < 0 && errno != EEXIST)
		job_check(err, path);
	if (err == 0 && S_ISDIR(st->st_mode)) {
		job_check(fchownat(above, name, st->st_uid, st->st_gid, 0), path);
		job_check(fchmodat(above, name, st->st_mode & 07777, 0), path);
	}
	c->has_added |= err == 0;
	close(above);
	return 0;
}

/* Replaces v's single file in the volume's new content (next_fd) by a hard link to the restored
 * file. A file that tasks have changed is data, and all release versions that have it share one
 * inode. So if the new content has its own state of this file under another version, v gets that
 * state too. */
static void share_restored_file(struct job *job, int next_fd, const struct list *all,
				const struct version *v)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct version *sharer = LIST_AT(all, struct version, i);
		struct stat st;

		if (!sharer->file || sharer->of_file.st_ino != v->of_file.st_ino ||
		    !release_is_file(release_paths_look(job, next_fd, sharer->file, &st)) ||
		    st.st_ino == v->of_file.st_ino)
			continue;
		job_check(unlinkat(next_fd, v->file, 0), v->file);
		job_check(linkat(next_fd, sharer->file, next_fd, v->file, 0), v->file);
		return;
	}
}

void release_versions_carry(struct job *job, const char *releases, const char *next)
{
	const struct list all = list_versions(&job->arena, releases);
	const int next_fd = job_check(open(next, O_RDONLY | O_DIRECTORY | O_CLOEXEC), next);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct version *v = LIST_AT(&all, struct version, i);
		const struct timespec sealed[2] = { v->folder.st_mtim, v->folder.st_mtim };
		struct carrier c = { job, v, next_fd, .has_added = 0 };

		(void)dir_walk(v->path, 0, carry_entry, &c); /* an error ends the job */
		if (!c.has_added)
			continue;
		if (is_edited_file(v))
			share_restored_file(job, next_fd, &all, v);
		job_check(utimensat(next_fd, v->name, sealed, AT_SYMLINK_NOFOLLOW), v->path);
	}
	job_check(syncfs(next_fd), next);
	close(next_fd);
}
