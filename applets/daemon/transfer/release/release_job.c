/* Implements release_job.h. */
#include "applets/daemon/transfer/release/release_job.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/room.h"
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/transfer/release/release_paths.h"
#include "applets/daemon/transfer/release/release_store.h"
#include "applets/daemon/transfer/release/release_versions.h"
#include "io/sandbox.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

#define STAGING "staging"

enum { LINE_MAX_BYTES = 64 << 10, MB = 1000000, CONFLICT_NAMES_MAX = 200 };

struct item {
	struct release_entry e;
	enum release_step step;
	int has_own_content; /* the file at `from` is not the release's */
	int is_replacing; /* the release replaces conflicting content on the host */
	int sets_aside; /* the host's content at the entry's path is moved aside */
	struct stat former; /* the file that the entry replaces; st_mode is 0 without one */
};

struct release_job {
	struct job *job;
	const char *folder;
	int top_fd, staging_fd;
	int *source_fds; /* one for each path in the transfer's `sources` */
	struct release_head head;
	struct item *items;
	struct tracked *stores, *stores_end;
	int input_fd;
	struct slice unread;
	char input[RELEASE_BLOCK];
};

/* ---- the input ---- */

/* Returns at least one byte of the input, without consuming it. */
static struct slice peek_input(struct release_job *r)
{
	if (!r->unread.len) {
		const ssize_t n = read(r->input_fd, r->input, sizeof(r->input));

		if (n <= 0)
			job_fail(ERR_IO, "the files have not arrived whole");
		r->unread = (struct slice){ r->input, (size_t)n };
	}
	return r->unread;
}

static void read_line(struct release_job *r, const struct table *table, void *out)
{
	struct errmsg why = { "a line is too long" };
	struct buf line;

	buf_init(&line, table == &release_head_table ? JSON_TEXT_MAX : LINE_MAX_BYTES);
	do {
		r->unread = peek_input(r);
		buf_add_slice(&line, slice_cut(&r->unread, '\n'));
	} while (!r->unread.data && !line.failed);
	if (line.failed ||
	    model_parse(&r->job->arena, table, MODEL_STORE, buf_slice(&line), out, &why) < 0)
		job_fail(ERR_INVALID, "the list of files is invalid: %s", why.text);
	buf_done(&line);
}

static void read_list(struct release_job *r)
{
	read_line(r, &release_head_table, &r->head);
	if (r->head.count > RELEASE_ENTRIES_MAX)
		job_fail(ERR_LIMIT, "the list has more than %d files", RELEASE_ENTRIES_MAX);
	r->items = arena_array(&r->job->arena, (size_t)r->head.count, sizeof(*r->items));
	for (struct item *x = r->items; x < r->items + r->head.count; x++) {
		read_line(r, &release_entry_table, &x->e);
		if (!release_entry_is_valid(&x->e) || (x->e.root && r->head.writes))
			job_fail(ERR_INVALID, "entry %td of the list of files is invalid",
				 x - r->items + 1);
	}
}

static const char *staged_name(struct release_job *r, const struct item *x)
{
	return arena_printf(&r->job->arena, "%td", x - r->items);
}

static void stage_bytes(struct release_job *r, const struct item *x)
{
	static struct release_hash hash;
	const int fd = job_check(openat(r->staging_fd, staged_name(r, x),
					O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600),
				 x->e.name);

	for (uint64_t left = x->e.size; left;) {
		struct slice bytes = peek_input(r);

		bytes.len = bytes.len < left ? bytes.len : (size_t)left;
		job_write(r->job, fd, bytes);
		release_hash_add(&hash, bytes);
		r->unread = slice_skip(r->unread, bytes.len);
		left -= bytes.len;
	}
	job_check(close(fd), x->e.name);
	if (!release_is_same(release_hash_finish(&hash, &r->job->arena, RELEASE_FILE), x->e.next))
		job_fail(ERR_STALE, "%s has changed while it was sent: try again", x->e.name);
}

static void stage_all_bytes(struct release_job *r)
{
	const uint64_t left = room_left(r->job, r->staging_fd);
	uint64_t needed = 0;

	for (const struct item *x = r->items; x < r->items + r->head.count; x++) {
		const int is_stored =
			r->head.folders.count && host_path_is_within(x->e.path, PROJECTS_WRITTEN);

		if (x->e.has_bytes)
			needed += is_stored ? 2 * x->e.size : x->e.size;
	}
	if (needed > left)
		job_fail(ERR_FULL,
			 "the disk is almost full: the files need %ju MB, but only %ju MB are "
			 "available: make room on the disk of %s",
			 (needed + MB - 1) / MB, left / MB, r->folder);
	for (const struct item *x = r->items; x < r->items + r->head.count; x++) {
		if (x->e.has_bytes)
			stage_bytes(r, x);
	}
}

/* ---- the decisions ---- */

static int find_source_fd(const struct release_job *r, const char *path)
{
	const struct strings *sources = &transfer_as_release(r->job->order.what)->sources;

	for (uint32_t i = 0; i < sources->count; i++) {
		if (strcmp(sources->items[i], path) == 0)
			return r->source_fds[i];
	}
	job_fail(ERR_INVALID, "the request has not named %s", path);
}

static void decide_item(struct release_job *r, struct item *x)
{
	const char *from = x->e.from, *at_from = NULL;
	const int top_fd = x->e.root ? find_source_fd(r, x->e.root) : r->top_fd;
	const char *at_path = release_paths_look(r->job, top_fd, x->e.path, &x->former);

	if (from && *from == '/')
		at_from = release_paths_hash(r->job, find_source_fd(r, from), &x->former);
	else if (from)
		at_from = release_paths_look(r->job, r->top_fd, from, &x->former);
	x->has_own_content = !release_is_same(at_from, x->e.next);
	for (struct tracked *t = r->stores; t < r->stores_end; t++)
		tracked_note(t, &x->e, at_path);
	x->step = release_decide(&x->e, at_path, at_from, r->head.keeps);
	if (x->step != RELEASE_CONFLICT || !x->e.top)
		return;
	x->step = release_overrule(&x->e, at_path, at_from);
	x->sets_aside = at_path && !release_is_file(at_from);
	x->is_replacing = x->sets_aside || release_is_file(at_from);
}

/* Fails with the names of as many conflicting files as fit, because --keep-host-files would drop
 * the checkout's change of each of them. */
static _Noreturn void refuse_conflicts(struct release_job *r)
{
	struct arena *a = &r->job->arena;
	const char *names = NULL;
	uint32_t more = 0;

	for (const struct item *x = r->items; x < r->items + r->head.count; x++) {
		if (x->step != RELEASE_CONFLICT)
			continue;
		if (!names)
			names = arena_printf(a, "%.*s", CONFLICT_NAMES_MAX, x->e.name);
		else if (strlen(names) + strlen(x->e.name) < CONFLICT_NAMES_MAX)
			names = arena_printf(a, "%s, %s", names, x->e.name);
		else
			more++;
	}
	job_fail(ERR_EXISTS,
		 "conflict: %s%s changed both in the checkout and on this host: use "
		 "--keep-host-files to keep the host's version, or --replace-host-files to move it "
		 "aside",
		 names, more ? arena_printf(a, " and %u more", more) : "");
}

static void open_stores(struct release_job *r)
{
	struct arena *a = &r->job->arena;
	const struct list all =
		tracked_list(a, &r->head, &transfer_as_release(r->job->order.what)->tracked);
	const enum release_store_use use =
		r->head.writes ? RELEASE_STORE_CHANGE : RELEASE_STORE_READ;

	r->stores = arena_array(a, all.count + 1, sizeof(*r->stores));
	r->stores_end = r->stores + all.count;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct tracked_folder *f = LIST_AT(&all, struct tracked_folder, i);
		const int is_listed = r->head.writes && i < r->head.folders.count;

		if (!host_path_is_within(f->volume, r->folder))
			job_fail(ERR_INVALID, "%s is no folder of the project", f->volume);
		r->stores[i] =
			release_store_open(r->job, f, is_listed ? RELEASE_STORE_CREATE : use);
		tracked_open(&r->stores[i], is_listed);
	}
}

static void decide_items(struct release_job *r)
{
	int has_conflict = 0;

	open_stores(r);
	for (struct item *x = r->items; x < r->items + r->head.count; x++) {
		decide_item(r, x);
		has_conflict |= x->step == RELEASE_CONFLICT;
		if (x->step == RELEASE_OBSTACLE)
			job_fail(ERR_EXISTS,
				 "conflict: an earlier copy of %.150s has other content: "
				 "move %s/%.150s away on this host",
				 x->e.name, r->folder, x->e.path);
	}
	if (has_conflict)
		refuse_conflicts(r);
}

static bool needs_bytes(const struct item *x)
{
	return x->step == RELEASE_WRITE && release_is_file(x->e.next);
}

/* ---- the changes ---- */

/* Stages a file that is carried over from an existing path. Versions share their files by hard
 * links, but a folder that tasks write to gets a copy. A file that tasks have changed is always
 * linked, because they keep writing to it until the deploy replaces them. */
static void stage_carried_file(struct release_job *r, const struct item *x, const char *name)
{
	const char *from = x->e.from;

	if (*from == '/') {
		release_paths_copy(r->job, find_source_fd(r, from), r->staging_fd, name);
		return;
	}
	const int above = job_check(release_paths_open_above(r->job, r->top_fd, from, NULL), from);
	const int shares =
		x->has_own_content || slice_has_prefix(slice_of(x->e.path), PROJECTS_RELEASES "/");

	if (!shares || linkat(above, release_paths_name(from), r->staging_fd, name, 0) < 0) {
		const int fd = job_check(
			release_paths_open(r->job, above, release_paths_name(from)), from);

		release_paths_copy(r->job, fd, r->staging_fd, name);
		close(fd);
	}
	close(above);
}

/* Sets the owner and mode. It keeps those of the replaced file, because a container may have
 * changed the owner to its own user. */
static void set_staged_owner(struct release_job *r, const struct item *x, const char *name)
{
	const struct stat *former = S_ISREG(x->former.st_mode) ? &x->former : NULL;
	const mode_t mode = (former ? former->st_mode : (mode_t)x->e.mode) & 0666;
	const mode_t runs = *x->e.next == RELEASE_PROGRAM ? S_IXUSR | (mode & 0444) >> 2 : 0;

	if (former)
		job_check(fchownat(r->staging_fd, name, former->st_uid, former->st_gid, 0), name);
	else
		release_paths_give(r->job, r->staging_fd, name, &x->e);
	job_check(fchmodat(r->staging_fd, name, mode | runs, 0), x->e.name);
}

static void finish_staged(struct release_job *r, const struct item *x)
{
	const char *name = staged_name(r, x);

	if (needs_bytes(x) && !x->e.has_bytes)
		job_fail(ERR_STALE, "%s has just changed on this host: try again", x->e.name);
	if (needs_bytes(x)) {
		set_staged_owner(r, x, name);
	} else if (x->step == RELEASE_CARRY) {
		/* Remove any bytes that the client has sent for this file, as the host's file is
		 * used instead. */
		(void)unlinkat(r->staging_fd, name, 0);
		stage_carried_file(r, x, name);
	} else if (x->step == RELEASE_WRITE && *x->e.next == RELEASE_LINK) {
		job_check(symlinkat(x->e.target, r->staging_fd, name), x->e.name);
	}
}

static void rename_staged(struct release_job *r, const struct item *x, int above)
{
	const char *staged = staged_name(r, x), *name = release_paths_name(x->e.path);

	/* Do not relabel a file that is carried over from an existing path: it is a hard link to
	 * the file that running tasks read. */
	if (x->step != RELEASE_CARRY)
		selinux_copy(arena_printf(&r->job->arena, "/proc/self/fd/%d", above),
			     arena_printf(&r->job->arena, "%s/" STAGING "/%s", r->folder, staged));
	if (renameat(r->staging_fd, staged, above, name) == 0)
		return;
	/* EXDEV means that the operator has mounted a disk at the target, so copy the file
	 * below. */
	if (errno != EXDEV)
		job_check(-1, x->e.name);
	release_paths_copy_part(r->job, r->staging_fd, staged, above);
	job_check(syncfs(above), x->e.name);
	job_check(renameat(above, RELEASE_PATHS_PART, above, name), x->e.name);
}

/* Syncs a folder that is on another disk than the project's folder. The store's own syncs cover
 * only that one disk, and its index must not be durable before the files. */
static void sync_other_disk(const struct release_job *r, int fd, const char *name)
{
	struct stat top, other;

	if (fstat(r->top_fd, &top) < 0 || fstat(fd, &other) < 0 || top.st_dev != other.st_dev)
		job_check(fsync(fd), name);
}

static void change_path(struct release_job *r, const struct item *x)
{
	const int removes = x->step == RELEASE_REMOVE;
	const char *name = release_paths_name(x->e.path);
	const int above = job_check(
		release_paths_open_above(r->job, r->top_fd, x->e.path, removes ? NULL : &x->e),
		x->e.name);

	if (removes && S_ISDIR(x->former.st_mode))
		/* this fails, as it should, for a folder that is not empty */
		(void)unlinkat(above, name, AT_REMOVEDIR);
	else if (removes)
		job_check(unlinkat(above, name, 0), x->e.name);
	else if (x->step == RELEASE_WRITE && *x->e.next == RELEASE_FOLDER)
		release_paths_make_folder(r->job, above, name, &x->e);
	else
		rename_staged(r, x, above);
	sync_other_disk(r, above, x->e.name);
	close(above);
}

/* Returns the entry's path, or a file or link that has taken the place of a folder above it. */
static const char *find_path_in_way(struct release_job *r, const struct item *x)
{
	char *path = arena_str(&r->job->arena, slice_of(x->e.path));

	for (;;) {
		const int above = release_paths_open_above(r->job, r->top_fd, path, NULL);
		char *slash = strrchr(path, '/');

		if (above >= 0)
			close(above);
		if (above >= 0 || !slash)
			return path;
		*slash = '\0';
	}
}

/* Moves the host's file or folder that is in the entry's way to a folder next to the bind's source,
 * where no task sees it. */
static void set_aside(struct release_job *r, const struct item *x)
{
	const char *path = find_path_in_way(r, x), *name = release_paths_name(path);
	const struct release_entry root = { .name = x->e.name };

	if (strcmp(path, x->e.path) != 0 && strlen(path) <= strlen(x->e.top))
		job_fail(ERR_EXISTS, "%s/%s is not a folder: move it away on this host", r->folder,
			 path);
	const char *aside = arena_printf(&r->job->arena, "%s" RELEASE_ASIDE "%ju%s", x->e.top,
					 r->head.stamp, path + strlen(x->e.top));
	const int from = job_check(release_paths_open_above(r->job, r->top_fd, path, NULL), path);
	const int to = job_check(release_paths_open_above(r->job, r->top_fd, aside, &root), aside);
	const int err = renameat(from, name, to, release_paths_name(aside));

	/* the folder is on another disk, so copy the file */
	if (err < 0 && errno == EXDEV && S_ISREG(x->former.st_mode)) {
		const int fd = job_check(release_paths_open(r->job, from, name), path);

		release_paths_copy(r->job, fd, to, release_paths_name(aside));
		close(fd);
		job_check(syncfs(to), aside);
		job_check(unlinkat(from, name, 0), path);
		/* ENOENT is no error: the path may have been moved aside for an earlier entry. */
	} else if (err < 0 && errno != ENOENT) {
		job_check(err, path);
	}
	close(from);
	close(to);
	for (struct item *other = r->items; other < r->items + r->head.count; other++) {
		if (other->step == RELEASE_REMOVE && host_path_is_within(other->e.path, path))
			other->step = RELEASE_LEAVE; /* the move above has already taken it away */
	}
}

/* Returns true if the entry brings a single file whose content is in no release: a task's edit, or
 * an untracked file of the checkout. Such a file's version name is the hash of an empty list of
 * files. */
static bool brings_data(struct release_job *r, const struct item *x)
{
	struct arena *a = &r->job->arena;

	if (x->step == RELEASE_CARRY)
		return x->has_own_content;
	return x->e.size &&
	       slice_is(projects_version_of(arena_printf(a, "%s/%s", r->folder, x->e.path)),
			release_version(a, x->e.name, &(struct labels){ 0 }));
}

static void write_release(struct release_job *r)
{
	struct item *end = r->items + r->head.count;
	const char *staging = arena_printf(&r->job->arena, "%s/" STAGING, r->folder);

	job_check(flock(r->top_fd, LOCK_EX), r->folder);
	job_remove_tree(staging);
	job_check(mkdir(staging, 0700), staging);
	r->job->unfinished = staging;
	r->staging_fd = job_check(release_paths_open(r->job, r->top_fd, STAGING), staging);
	stage_all_bytes(r);
	decide_items(r);
	for (const struct item *x = r->items; x < end; x++)
		finish_staged(r, x);
	job_check(syncfs(r->staging_fd), staging);
	for (struct tracked *t = r->stores; t < r->stores_end; t++)
		tracked_begin(t, &r->head);
	for (const struct item *x = r->items; x < end; x++) {
		if (x->sets_aside)
			set_aside(r, x);
		if (x->step == RELEASE_WRITE || x->step == RELEASE_CARRY)
			change_path(r, x);
	}
	for (const struct item *x = end; x-- > r->items;) { /* a folder after its files */
		if (x->step == RELEASE_REMOVE)
			change_path(r, x);
		else if (x->step != RELEASE_LEAVE)
			release_versions_seal(r->job, r->top_fd, x->e.path, brings_data(r, x));
	}
	for (struct tracked *t = r->stores; t < r->stores_end; t++)
		tracked_finish(t, &transfer_as_release(r->job->order.what)->kept_versions);
	job_remove_tree(staging);
	job_check(syncfs(r->top_fd), r->folder);
}

/* Removes old versions of the project's bind-mounted files from `releases`. The versions in this
 * release's list are kept too, because an earlier job may have written them before any manager knew
 * them. */
static void prune_versions(struct release_job *r)
{
	struct arena *a = &r->job->arena;
	struct strings kept = transfer_as_release(r->job->order.what)->kept_versions;

	for (const struct item *x = r->items; x < r->items + r->head.count; x++) {
		const char *path = arena_printf(a, "%s/%s", r->folder, x->e.path);
		const char *version = arena_str(a, projects_version_of(path));

		if (*version && !strings_have(&kept, version))
			kept = strings_with(a, &kept, version);
	}
	release_versions_prune(r->job, arena_printf(a, "%s/" PROJECTS_RELEASES, r->folder), &kept);
}

static void print_news(const struct release_job *r, struct buf *out)
{
	for (uint64_t i = 0; i < r->head.count; i++) {
		const struct item *x = &r->items[i];

		if (r->head.writes && x->is_replacing)
			buf_printf(out, "%c%ju\n", RELEASE_HAS_REPLACED, i);
		else if (!r->head.writes && needs_bytes(x))
			buf_printf(out, "%ju\n", i);
		else if (!r->head.writes && x->e.top && x->step != RELEASE_LEAVE)
			buf_printf(out, "%c%ju\n", RELEASE_WOULD_CHANGE, i);
	}
}

/* ---- the beginning ---- */

static void open_own_folder(struct release_job *r)
{
	struct job *job = r->job;

	job_refuse_unseen(job_check_path(job, PROJECTS_FOLDER));
	umask(0);
	release_paths_make_top(job, r->folder);
	r->top_fd = job_check(open(r->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC), r->folder);
	job->folder = r->folder; /* the messages about free disk space name this folder */
}

void release_job_run(struct job *job, int input_fd, struct buf *out)
{
	const struct strings *sources = &transfer_as_release(job->order.what)->sources;
	struct release_job *r = arena_new(&job->arena, sizeof(*r));
	struct sandbox_folder *folders =
		arena_array(&job->arena, sources->count + 1, sizeof(*folders));

	r->job = job;
	r->folder = job->order.what->volumes.items[0];
	r->input_fd = input_fd;
	folders[sources->count] = (struct sandbox_folder){ r->folder, SANDBOX_ALL };
	r->source_fds = arena_array(&job->arena, sources->count, sizeof(int));
	for (uint32_t i = 0; i < sources->count; i++) {
		const char *path = sources->items[i];

		job_refuse_unseen(job_check_path(job, path));
		r->source_fds[i] = job_check(open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC), path);
		folders[i] = (struct sandbox_folder){ path, SANDBOX_READ };
	}
	open_own_folder(r);
	sandbox_limit_files(folders, sources->count + 1);
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_CAPTURE | SANDBOX_RESTORE);
	read_list(r);
	if (r->head.takes_back) {
		release_store_fit(job);
	} else if (r->head.writes) {
		write_release(r);
		prune_versions(r);
	} else {
		decide_items(r);
	}
	print_news(r, out);
}
