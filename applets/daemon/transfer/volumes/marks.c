/*
 * Keeps a volume's mark, and replaces its content. Implements marks.h.
 *
 * The files are beside the volume's folder, so the engine removes them with the volume:
 *
 *	_data.generation	the mark: generation and step, 8 bytes each; a step of 0 is omitted.
 *				A line may follow, with the generation for which it holds: release
 *				0.4 overwrites only the first two numbers
 *	_data.new		the next content, until it is whole
 *	_data.next		the next mark
 *	_data.old		the last content, during the exchange
 *	_data.before-NUMBER	the last content, after the exchange
 *	_data.mark.before-NUMBER	that content's generation, and the time of its last mark
 *	_data.edited-NUMBER	the host's files that a release has replaced (model/release.h)
 *	_data.return-NUMBER	which content a failed restore has returned to (restore/displaced.h)
 *
 * If _data is a symbolic link, it stays one: the three folders are then beside its target. That
 * place is the user's, so there the first two end in .swarmbox-new and .swarmbox-old. The same
 * holds for the folder that a volume binds. A user's single file is replaced in the same way, but
 * the exchange never vacates its path: an engine would create a folder there.
 *
 * A folder that cannot be renamed (fixed_folder.h) has them in FOLDER/.swarmbox-old-data, and two
 * more while its entries move. The names tell how far the exchange has come:
 *
 *	data.swarmbox-in	the next content, from the beginning of the exchange
 *	data.swarmbox-out	takes the last content's entries, and becomes .swarmbox-old when it
 *				has all. Only then do the next entries arrive
 *	_data.source		beside the mark: which folder the present entries have come from
 *
 * Easy to get wrong: a job may end at any step, and its order may never return. Renaming the next
 * mark decides the exchange: marks_settle undoes it before that, and finishes it afterwards.
 */
#include "applets/daemon/transfer/volumes/marks.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/transfer/job/manifest_file.h"
#include "applets/daemon/transfer/volumes/disks.h"
#include "applets/daemon/transfer/volumes/fixed_folder.h"
#include "base/bytes.h"
#include "base/timefmt.h"
#include "io/dir.h"
#include "io/file.h"
#include "applets/lib/model/release.h"
#include "applets/lib/model/volume.h"

enum { NUMBER_BYTES = 8, ASIDE_TRIES = 100, LINKS_MAX = 40 };
enum { LINE_AT = 2 * NUMBER_BYTES, LINE_FOR_AT = 3 * NUMBER_BYTES, MARK_BYTES = 4 * NUMBER_BYTES };

static const char *path_beside(struct job_volumes *volumes, const char *place, const char *suffix)
{
	return arena_printf(&volumes->job->arena, "%s.%s", place, suffix);
}

/* Follows the links one by one. realpath would fail if the target is missing, as it is after an
 * interrupted exchange of the volume's content. */
void marks_follow_link(struct job_volumes *volumes, const char *place)
{
	const char *path = place;
	char target[FILE_PATH_MAX];

	for (int i = 0; i < LINKS_MAX && *path == '/'; i++) {
		ssize_t n = readlink(path, target, sizeof(target));

		if (n <= 0)
			return;
		while (n > 1 && (target[n - 1] == '/' || memcmp(target + n - 2, "/.", 2) == 0))
			n--;
		int front = *target == '/' ? 0 : (int)(strrchr(path, '/') + 1 - path);

		path = arena_printf(&volumes->job->arena, "%.*s%.*s", front, path, (int)n, target);
		map_set(&volumes->link_targets, slice_of(place),
			arena_str(&volumes->job->arena, slice_of(path)));
	}
}

void marks_follow_device(struct job_volumes *volumes, const char *place, const char *device)
{
	marks_follow_link(volumes, device);
	const char *target = marks_link_target(volumes, device);

	map_set(&volumes->link_targets, slice_of(place),
		arena_str(&volumes->job->arena, slice_of(target ? target : device)));
}

const char *marks_link_target(struct job_volumes *volumes, const char *place)
{
	return map_get(&volumes->link_targets, slice_of(place));
}

static const char *content_folder(struct job_volumes *volumes, const char *place)
{
	return marks_link_target(volumes, place) ? marks_link_target(volumes, place) : place;
}

bool marks_is_fixed(struct job_volumes *volumes, const char *place)
{
	return fixed_folder_is(volumes->job, content_folder(volumes, place));
}

static const char *path_of_inner_store(struct job_volumes *volumes, const char *place)
{
	return arena_printf(&volumes->job->arena, "%s/" OLD_DATA_FOLDER,
			    content_folder(volumes, place));
}

/* Returns the path prefix of the folders with the volume's new and replaced content. */
static const char *stem_of_contents(struct job_volumes *volumes, const char *place)
{
	if (!marks_is_fixed(volumes, place))
		return content_folder(volumes, place);
	return arena_printf(&volumes->job->arena, "%s/data", path_of_inner_store(volumes, place));
}

/* Returns false if a container has replaced the volume's subfolder OLD_DATA_FOLDER by a link or a
 * file. */
static bool is_store_sound(struct job_volumes *volumes, const char *place)
{
	struct stat st;

	return !marks_is_fixed(volumes, place) ||
	       lstat(path_of_inner_store(volumes, place), &st) < 0 || S_ISDIR(st.st_mode);
}

const char *marks_name_beside(struct job_volumes *volumes, const char *place, const char *purpose)
{
	const bool is_users = marks_link_target(volumes, place) || marks_is_fixed(volumes, place);

	return arena_printf(&volumes->job->arena, "%s.%s%s", stem_of_contents(volumes, place),
			    is_users ? "swarmbox-" : "", purpose);
}

void marks_make_store(struct job_volumes *volumes, const char *place)
{
	const char *store = path_of_inner_store(volumes, place);

	if (!marks_is_fixed(volumes, place))
		return;
	if (!is_store_sound(volumes, place))
		job_fail(ERR_EXISTS, "%s is in the way: remove it", store);
	if (mkdir(store, 0700) < 0 && errno != EEXIST)
		job_check(-1, store);
}

void marks_drop_empty_store(struct job_volumes *volumes, const char *place)
{
	/* rmdir fails, as intended, if the subfolder still has old data. */
	if (marks_is_fixed(volumes, place))
		(void)rmdir(path_of_inner_store(volumes, place));
}

static bool has_name(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0;
}

/* Opens the parent folder of `place`, which has the volume's version counters. Returns its
 * descriptor, or -1. */
static int open_parent(struct job_volumes *volumes, const char *place)
{
	const char *slash = strrchr(place, '/');

	if (!slash)
		return -1;
	return open(arena_str(&volumes->job->arena,
			      (struct slice){ place, (size_t)(slash + 1 - place) }),
		    O_RDONLY | O_DIRECTORY);
}

/* Locks the volume until the next call. Returns false if its folders cannot be opened. */
static bool lock_place(struct job_volumes *volumes, const char *place)
{
	if (volumes->locked_fd >= 0) /* with two locks, two jobs could wait for each other */
		close(volumes->locked_fd);
	volumes->locked_fd = open_parent(volumes, place);
	if (volumes->locked_fd < 0)
		return false;
	/* go on without the lock if it is refused, as it may be on NFS */
	(void)flock(volumes->locked_fd, LOCK_EX);
	return true;
}

static void sync_parent(struct job_volumes *volumes, const char *place)
{
	int fd = job_check(open_parent(volumes, place), place);

	job_check(fsync(fd), place);
	close(fd);
}

struct volume_mark marks_load(struct job_volumes *volumes, const char *path)
{
	/* When listing volumes, open without blocking: all task starts wait for the list, so one
	 * odd file such as a FIFO must not hold it up. */
	int is_list = volumes->job->order.what->action == TRANSFER_LIST;
	int fd = open(path, is_list ? O_RDONLY | O_NONBLOCK : O_RDONLY);
	char bytes[MARK_BYTES] = "";

	if (fd >= 0) {
		job_check(read(fd, bytes, sizeof(bytes)), path);
		close(fd);
	}
	const int has_line = bytes_get_u64(bytes + LINE_FOR_AT) == bytes_get_u64(bytes);

	return (struct volume_mark){ .generation = bytes_get_u64(bytes),
				     .step = bytes_get_u64(bytes + NUMBER_BYTES),
				     .lineage = has_line ? bytes_get_u64(bytes + LINE_AT) : 0 };
}

uint64_t marks_read(struct job_volumes *volumes, const char *place)
{
	return marks_load(volumes, path_beside(volumes, place, "generation")).generation;
}

uint64_t marks_step_of_copy(struct job_volumes *volumes, const char *folder, uint64_t generation)
{
	const struct volume_mark mark =
		marks_load(volumes, arena_printf(&volumes->job->arena, "%s/" STORED_STEP, folder));

	return mark.generation == generation ? mark.step : 0;
}

uint64_t marks_identify(struct job_volumes *volumes, const char *folder)
{
	if (marks_link_target(volumes, folder) && !marks_is_fixed(volumes, folder) &&
	    marks_is_replacing(volumes, folder) &&
	    has_name(path_beside(volumes, folder,
				 "next"))) /* marks_settle will bring that folder back */
		return disks_identify_folder(volumes->job,
					     marks_name_beside(volumes, folder, "old"));
	return disks_identify_folder(volumes->job, content_folder(volumes, folder));
}

struct volume_mark marks_of_volume(struct job_volumes *volumes, const struct job_volume *v)
{
	if (!v->place)
		return (struct volume_mark){ 0 };
	struct volume_mark mark = marks_load(volumes, path_beside(volumes, v->place, "generation"));

	if (!mark.generation || v->is_foreign || marks_link_target(volumes, v->place))
		mark.identity = v->identity;
	return mark;
}

bool marks_is_torn(struct job_volumes *volumes, const struct job_volume *v, struct volume_mark mark)
{
	return (v->root || v->device) && marks_link_target(volumes, v->place) &&
	       mark.generation != v->generation;
}

void marks_require(struct job_volumes *volumes, const char *name, const struct job_volume *v)
{
	struct volume_mark found = marks_of_volume(volumes, v);

	found.name = name;
	if (lineage_allows(volumes->job->order.what, found))
		return;
	job_refuse_unseen(v->unseen);
	job_fail(ERR_NO_VOLUME, "the engine has lost the %svolume %s",
		 found.generation ? "newest data of the " : "", name);
}

/* Returns true if `end`, the suffix after a volume's folder name, is that of replaced content. All
 * three kinds of suffix have the same length before the number. */
static bool is_displaced_ending(struct slice end)
{
	const size_t kind_length = strlen(".before-");
	const bool has_kind = slice_has_prefix(end, ".before-") ||
			      slice_has_prefix(end, ".undone-") ||
			      slice_has_prefix(end, RELEASE_ASIDE);

	if (!has_kind)
		return false;
	/* Require a number after the dash, so that a user's folder such as data.before-upgrade does
	 * not match. */
	return strspn(end.data + kind_length, "0123456789.") == end.len - kind_length;
}

struct strings marks_displaced(struct job_volumes *volumes, const char *place, uint32_t max)
{
	struct strings all = { 0 };
	const char *content = stem_of_contents(volumes, place), *name = strrchr(content, '/');

	if (!name || !is_store_sound(volumes, place))
		return all;
	struct dir d = dir_open(
		arena_printf(&volumes->job->arena, "%.*s/", (int)(name - content), content));

	while (all.count < max && dir_next(&d)) {
		if (!slice_has_prefix(slice_of(d.name), name + 1))
			continue;
		const struct slice end = slice_of(d.name + strlen(name + 1));

		if (is_displaced_ending(end))
			all = strings_with(&volumes->job->arena, &all,
					   path_beside(volumes, content, end.data + 1));
	}
	/* ignore a read error: a folder that is not listed merely stays on the disk */
	(void)dir_close(&d);
	strings_sort(&all);
	return all;
}

/* Omits folders that the user may have named. Our suffix is a generation, which is a time in ms, so
 * a user's data.before-20240131 has another number of digits. */
struct strings marks_surely_displaced(struct job_volumes *volumes, const char *place, uint32_t max)
{
	const struct strings all = marks_displaced(volumes, place, max);
	struct strings ours = { all.items, 0 };

	/* If the place is not a link, it is the folder of an engine's volume. Users put nothing
	 * beside such a folder, so all that were found are ours. */
	if (!all.count || !marks_link_target(volumes, place))
		return all;
	const char *mark = arena_printf(&volumes->job->arena, "%ju", marks_read(volumes, place));

	for (uint32_t i = 0; i < all.count && *mark != '0'; i++) {
		struct slice rest = slice_of(strrchr(all.items[i], '-') + 1);
		const struct slice number = slice_cut(&rest, '.');

		if (number.len == strlen(mark) || slice_is(number, "0"))
			ours.items[ours.count++] = all.items[i];
	}
	return ours;
}

int64_t marks_written_at(struct job_volumes *volumes, const char *place)
{
	struct stat mark;

	if (stat(path_beside(volumes, place, "generation"), &mark) < 0)
		return 0;
	return mark.st_mtim.tv_sec * SECOND_NS + mark.st_mtim.tv_nsec;
}

bool marks_covers_content(struct job_volumes *volumes, const char *place)
{
	const int64_t marked_at = marks_written_at(volumes, place);

	/* The swarm has never used this place. */
	if (!marked_at)
		return false;
	/* The folder or file was created after the version counters were written, so the user has
	 * replaced it. */
	if (dir_birth(place) > (uint64_t)marked_at)
		return false;
	/* People edit files in a git checkout, so require that nothing in it is newer than the
	 * version counters. */
	if (has_name(arena_printf(&volumes->job->arena, "%s/.git", place)))
		return !measure_is_newer(place, marked_at);
	return true;
}

void marks_refuse_newer(struct job_volumes *volumes, const char *place)
{
	if (marks_read(volumes, place) > volumes->job->order.what->generation)
		job_fail(ERR_STALE, "this node has newer data than the managers know: %s", place);
}

static int store_mark(const char *path, struct volume_mark mark, struct errmsg *msg)
{
	const size_t size = mark.lineage ? MARK_BYTES : mark.step ? LINE_AT : NUMBER_BYTES;
	char bytes[MARK_BYTES];
	int fd = mark.step ? open(path, O_WRONLY) : -1;

	bytes_put(bytes, NUMBER_BYTES, mark.generation);
	bytes_put(bytes + NUMBER_BYTES, NUMBER_BYTES, mark.step);
	bytes_put(bytes + LINE_AT, NUMBER_BYTES, mark.lineage);
	bytes_put(bytes + LINE_FOR_AT, NUMBER_BYTES, mark.generation);
	if (fd >= 0) { /* a write within one sector is atomic, and needs no room */
		int is_written = write(fd, bytes, size) == (ssize_t)size && fsync(fd) == 0;

		close(fd);
		if (is_written)
			return 0;
	}
	return file_write(path, (struct slice){ bytes, size }, 0600, FILE_DURABLE, msg);
}

int marks_store(struct job_volumes *volumes, const char *path, uint64_t step, struct errmsg *msg)
{
	const struct volume_mark mark = { .generation = volumes->job->order.what->generation,
					  .step = step };

	return store_mark(path, mark, msg);
}

/* Returns the name of the order's volume that has this place, or "". */
static const char *name_of_place(const struct job_volumes *volumes, const char *place)
{
	const struct strings *names = &volumes->job->order.what->volumes;

	for (uint32_t i = 0; volumes->items && i < names->count; i++) {
		if (slice_is(slice_of(volumes->items[i].place), place))
			return names->items[i];
	}
	return "";
}

int marks_write(struct job_volumes *volumes, const char *place, uint64_t least_step,
		struct errmsg *msg)
{
	const char *path = path_beside(volumes, place, "generation");
	int lock_fd = open(path, O_RDONLY);

	/* lock the mark, because the jobs for a task's start and for a copy may both raise its step
	 * counter */
	if (lock_fd >= 0)
		(void)flock(lock_fd, LOCK_EX);
	const struct transfer *x = volumes->job->order.what;
	struct volume_mark old = marks_load(volumes, path);
	int err = 0;

	old.name = name_of_place(volumes, place);
	const struct volume_mark next = { .generation = x->generation,
					  .step = old.step > least_step ? old.step : least_step,
					  .lineage = lineage_next(x, old) };

	marks_refuse_newer(volumes, place);
	if (next.generation != old.generation || next.step != old.step ||
	    next.lineage != old.lineage)
		err = store_mark(path, next, msg);
	if (lock_fd >= 0)
		close(lock_fd);
	return err;
}

bool marks_is_replacing(struct job_volumes *volumes, const char *place)
{
	return has_name(marks_name_beside(volumes, place, "old")) ||
	       (marks_is_fixed(volumes, place) &&
		has_name(marks_name_beside(volumes, place, "out")));
}

/* Renames the content. A single file is hard-linked instead, so that its path exists until the next
 * file replaces it. */
static int vacate_name(const char *content, const char *other)
{
	return link(content, other) == 0 ? 0 : rename(content, other);
}

/* Returns true if the path is missing afterwards. */
static bool remove_if_empty(const char *path)
{
	struct stat st;

	if (rmdir(path) == 0 || errno == ENOENT)
		return true;
	return lstat(path, &st) == 0 && S_ISREG(st.st_mode) && !st.st_size && unlink(path) == 0;
}

static bool is_same_file(const char *a, const char *b)
{
	struct stat first, second;

	return lstat(a, &first) == 0 && lstat(b, &second) == 0 && first.st_dev == second.st_dev &&
	       first.st_ino == second.st_ino;
}

/* Renames a folder to its permanent name, which includes `kind`, and returns that name. If the
 * folder is empty, removes it and returns NULL. */
static const char *keep_aside(struct job_volumes *volumes, const char *place, const char *folder,
			      const char *kind)
{
	struct job *job = volumes->job;
	const char *first = arena_printf(&job->arena, "%s.%s-%ju", stem_of_contents(volumes, place),
					 kind, marks_read(volumes, place));
	const char *aside = first;

	if (remove_if_empty(folder))
		return NULL;
	for (int i = 2; i < ASIDE_TRIES && has_name(aside); i++)
		aside = arena_printf(&job->arena, "%s.%d", first, i);
	job_check(rename(folder, aside), aside);
	job->note = arena_printf(&job->arena, "the volume's earlier content is kept in %s", aside);
	return aside;
}

const char *marks_ending(struct job_volumes *volumes, const char *place, const char *displaced)
{
	return displaced + strlen(stem_of_contents(volumes, place));
}

static const char *path_of_history(struct job_volumes *volumes, const char *place,
				   const char *displaced)
{
	return arena_printf(&volumes->job->arena, "%s.mark%s", place,
			    marks_ending(volumes, place, displaced));
}

/* For the present content, also checks the ctime of the volume's folder, which reveals a removed
 * file, or another folder in its place. Replaced content is not checked, because moving a folder
 * aside changes its ctime. */
struct marks_history marks_history(struct job_volumes *volumes, const char *place,
				   const char *displaced)
{
	struct stat top;

	if (displaced) {
		const struct volume_mark noted =
			marks_load(volumes, path_of_history(volumes, place, displaced));

		return (struct marks_history){ noted.generation, (int64_t)noted.step };
	}
	const int64_t marked_at = marks_written_at(volumes, place);
	const int is_touched = stat(place, &top) < 0 ||
			       top.st_ctim.tv_sec * SECOND_NS + top.st_ctim.tv_nsec > marked_at;

	return (struct marks_history){ marks_read(volumes, place), is_touched ? 0 : marked_at };
}

void marks_forget_history(struct job_volumes *volumes, const char *place, const char *displaced)
{
	(void)unlink(path_of_history(volumes, place, displaced)); /* it may have none */
}

/* Moves the entries of a folder that cannot be renamed into a new folder inside its
 * OLD_DATA_FOLDER, and returns the new folder. */
static const char *move_entries_out(struct job_volumes *volumes, const char *place)
{
	const char *content = content_folder(volumes, place);
	const char *out = marks_name_beside(volumes, place, "out");

	marks_make_store(volumes, place);
	job_check(mkdir(out, 0700), out);
	fixed_folder_copy_metadata(content, out);
	sync_parent(volumes, out);
	sync_parent(volumes, path_of_inner_store(volumes, place));
	fixed_folder_move_entries(content, out);
	return out;
}

void marks_retire(struct job_volumes *volumes, const char *place)
{
	keep_aside(volumes, place,
		   marks_is_fixed(volumes, place) ? move_entries_out(volumes, place) :
						    content_folder(volumes, place),
		   "before");
	sync_parent(volumes, stem_of_contents(volumes, place));
}

void marks_remove(struct job_volumes *volumes, const char *place)
{
	job_check(unlink(path_beside(volumes, place, "generation")), place);
	sync_parent(volumes, place);
}

/* How far an interrupted exchange_content has come. */
enum exchange_state {
	EXCHANGE_NONE,
	EXCHANGE_LINKED, /* a single file has its second name, and nothing else has happened */
	/* the old content was moved away, but the version counters are still the old ones */
	EXCHANGE_UNDECIDED,
	/* the new version counters are in place, but the old content has no permanent name */
	EXCHANGE_DECIDED,
};

static enum exchange_state classify_exchange(const char *content, const char *old, const char *next)
{
	if (is_same_file(old, content))
		return EXCHANGE_LINKED;
	if (!has_name(old))
		return EXCHANGE_NONE;
	return has_name(next) ? EXCHANGE_UNDECIDED : EXCHANGE_DECIDED;
}

/* For a folder that cannot be renamed: moves the old entries back after an interrupted exchange,
 * and keeps the new content aside. */
static void settle_entries(struct job_volumes *volumes, const char *place)
{
	const char *out = marks_name_beside(volumes, place, "out");
	const char *in = marks_name_beside(volumes, place, "in");

	if (has_name(out)) {
		fixed_folder_move_entries(out, content_folder(volumes, place));
		keep_aside(volumes, place, out, "undone"); /* entries whose names were taken */
	}
	if (has_name(in))
		keep_aside(volumes, place, in, "undone");
}

/* Moves the new content's entries out of a folder that cannot be renamed; settle_entries then
 * brings the old ones back. */
static void undo_entries(struct job_volumes *volumes, const char *place, const char *old)
{
	const char *content = content_folder(volumes, place);

	(void)unlink(path_beside(volumes, place, "source")); /* it may not exist yet */
	sync_parent(volumes, place);
	fixed_folder_move_entries(content, marks_name_beside(volumes, place, "in"));
	fixed_folder_copy_metadata(old, content);
	job_check(rename(old, marks_name_beside(volumes, place, "out")), old);
	sync_parent(volumes, old);
}

static void undo_exchange(struct job_volumes *volumes, const char *place, const char *old)
{
	const char *content = content_folder(volumes, place);

	/* Keep the new content instead of deleting it, because another program's container may have
	 * written to it since. */
	if (marks_is_fixed(volumes, place)) {
		undo_entries(volumes, place, old);
	} else {
		keep_aside(volumes, place, content, "undone");
		job_check(rename(old, content), content);
	}
	volumes->job->note = arena_printf(
		&volumes->job->arena,
		"%s has its earlier content again: replacing it was interrupted", place);
	sync_parent(volumes, content);
}

bool marks_settle(struct job_volumes *volumes, const char *place)
{
	const char *content = content_folder(volumes, place);
	const char *old = marks_name_beside(volumes, place, "old");
	const char *next = path_beside(volumes, place, "next");

	if (!lock_place(volumes, place))
		return false;
	/* If the subfolder for exchanges is not a real folder, no exchange has begun in it. */
	if (!is_store_sound(volumes, place))
		return true;
	switch (classify_exchange(content, old, next)) {
	case EXCHANGE_NONE:
		break;
	case EXCHANGE_LINKED:
		job_check(unlink(old), old);
		break;
	case EXCHANGE_UNDECIDED:
		undo_exchange(volumes, place, old);
		break;
	case EXCHANGE_DECIDED:
		keep_aside(volumes, place, old, "before");
		break;
	}
	if (marks_is_fixed(volumes, place))
		settle_entries(volumes, place);
	/* Keep the next mark if the content is missing: the content may be on an unmounted disk,
	 * with an exchange that is not finished. */
	if (has_name(content))
		(void)unlink(next); /* it seldom exists */
	job_remove_tree(marks_name_beside(volumes, place, "new"));
	marks_drop_empty_store(volumes, place);
	return true;
}

const char *marks_fresh(struct job_volumes *volumes, const char *place)
{
	const char *content = content_folder(volumes, place);
	const char *fresh = marks_name_beside(volumes, place, "new");
	const bool is_file = strings_have(&volumes->expected_files, name_of_place(volumes, place));

	if (marks_link_target(volumes, place) && !has_name(content) && !is_file)
		job_fail(ERR_IO,
			 "the volume's folder is a link to %s, which is missing: mount its disk",
			 content);
	marks_make_store(volumes, place);
	volumes->job->unfinished = fresh;
	return fresh;
}

/* Uses the inode, which a rename keeps. For a fixed folder, the birth time is added: the source
 * folder is deleted after its entries have moved, so another folder may reuse its inode. */
uint64_t marks_identify_content(struct job_volumes *volumes, const char *place, const char *folder)
{
	struct stat st;

	if (stat(folder, &st) < 0)
		return 0;
	return st.st_ino + (marks_is_fixed(volumes, place) ? dir_birth(folder) : 0);
}

uint64_t marks_identify_present(struct job_volumes *volumes, const char *place)
{
	if (marks_is_fixed(volumes, place))
		return marks_load(volumes, path_beside(volumes, place, "source")).step;
	return marks_identify_content(volumes, place, content_folder(volumes, place));
}

/* Replaces the entries of a folder that cannot be renamed by those of `from`. For any other folder,
 * two renames do this. */
static void exchange_entries(struct job_volumes *volumes, const char *place, const char *from)
{
	const char *content = content_folder(volumes, place);
	const char *in = marks_name_beside(volumes, place, "in");
	const uint64_t source = marks_identify_content(volumes, place, from);
	struct errmsg why;

	job_check(rename(from, in), from);
	job_check(
		rename(move_entries_out(volumes, place), marks_name_beside(volumes, place, "old")),
		content);
	sync_parent(volumes, in);
	if (marks_store(volumes, path_beside(volumes, place, "source"), source, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	/* Drop the new content's lost+found if it is empty. The disk's own lost+found has stayed in
	 * the folder, unless it had files. */
	(void)rmdir(arena_printf(&volumes->job->arena, "%s/lost+found", in));
	fixed_folder_copy_metadata(in, content);
	fixed_folder_move_entries(in, content);
}

/* Makes `from` the volume's content, and returns the folder that now has the previous content. */
static const char *exchange_content(struct job_volumes *volumes, const char *place,
				    const char *from)
{
	const char *content = content_folder(volumes, place);
	const char *old = marks_name_beside(volumes, place, "old");
	const char *next = path_beside(volumes, place, "next");
	struct errmsg why;

	selinux_relabel(content, from);
	if (marks_store(volumes, next, 0, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	if (marks_is_fixed(volumes, place)) {
		exchange_entries(volumes, place, from);
	} else {
		if (vacate_name(content, old) < 0 && errno != ENOENT)
			job_check(-1, content);
		job_check(rename(from, content), content);
		sync_parent(volumes, content);
	}
	job_check(rename(next, path_beside(volumes, place, "generation")), place);
	sync_parent(volumes, place);
	if (marks_is_fixed(volumes, place))
		settle_entries(volumes, place);
	return old;
}

void marks_replace(struct job_volumes *volumes, const char *place)
{
	const struct marks_history past = marks_history(volumes, place, NULL);
	const char *old =
		exchange_content(volumes, place, marks_name_beside(volumes, place, "new"));
	const char *aside = keep_aside(volumes, place, old, "before");
	char bytes[LINE_AT];
	/* if the history file cannot be written, a prune merely keeps the replaced content */
	struct errmsg ignored;

	sync_parent(volumes, stem_of_contents(volumes, place));
	marks_drop_empty_store(volumes, place);
	bytes_put(bytes, NUMBER_BYTES, past.generation);
	bytes_put(bytes + NUMBER_BYTES, NUMBER_BYTES, (uint64_t)past.marked_at);
	if (aside)
		(void)file_write(path_of_history(volumes, place, aside),
				 (struct slice){ bytes, sizeof(bytes) }, 0600, FILE_VOLATILE,
				 &ignored);
}

void marks_replace_and_delete(struct job_volumes *volumes, const char *place, const char *displaced)
{
	job_remove_tree(exchange_content(volumes, place, displaced));
	sync_parent(volumes, stem_of_contents(volumes, place));
	marks_drop_empty_store(volumes, place);
}
