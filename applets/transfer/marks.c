/*
 * Keeps a volume's generation, and replaces its content. Implements the marks part of job.h.
 *
 * The files are beside the volume's folder, so the engine removes them with the volume:
 *
 *	_data.generation	the mark: 8 bytes
 *	_data.new		the next content, until it is whole
 *	_data.next		the next mark
 *	_data.old		the last content, during the exchange
 *	_data.before-NUMBER	the last content, after the exchange
 *
 * If _data is a symbolic link, it stays one: the three folders are then beside its target. That
 * place is the user's, so there the first two end in .swarmbox-new and .swarmbox-old.
 *
 * Easy to get wrong: a job may end at any step, and its duty may never return. Renaming the next
 * mark decides the exchange: marks_settle undoes it before that, and finishes it afterwards.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/transfer/job.h"
#include "applets/transfer/links.h"
#include "base/bytes.h"
#include "base/map.h"
#include "io/file.h"

enum { MARK_BYTES = 8, ASIDE_TRIES = 100, LINKS_MAX = 40 };

static const char *path_beside(const char *place, const char *suffix)
{
	return arena_printf(&job_state.arena, "%s.%s", place, suffix);
}

/* place -> the folder to which it is a link */
static struct map link_targets;

/* Not by realpath: after an interrupted exchange, the target is missing. */
void marks_follow_link(const char *place)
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

		path = arena_printf(&job_state.arena, "%.*s%.*s", front, path, (int)n, target);
		map_set(&link_targets, slice_of(place),
			arena_str(&job_state.arena, slice_of(path)));
	}
}

const char *marks_link_target(const char *place)
{
	return map_get(&link_targets, slice_of(place));
}

static const char *content_folder(const char *place)
{
	return marks_link_target(place) ? marks_link_target(place) : place;
}

/* age: "new" or "old". */
static const char *exchange_folder(const char *place, const char *age)
{
	return arena_printf(&job_state.arena, "%s.%s%s", content_folder(place),
			    marks_link_target(place) ? "swarmbox-" : "", age);
}

static int has_name(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0;
}

/* Returns the descriptor of the folder that has these files, or -1. */
static int open_parent(const char *place)
{
	const char *slash = strrchr(place, '/');

	if (!slash)
		return -1;
	return open(
		arena_str(&job_state.arena, (struct slice){ place, (size_t)(slash + 1 - place) }),
		O_RDONLY | O_DIRECTORY);
}

static void sync_parent(const char *place)
{
	int fd = job_check(open_parent(place), place);

	job_check(fsync(fd), place);
	close(fd);
}

uint64_t marks_read(const char *place)
{
	int fd = open(path_beside(place, "generation"), O_RDONLY);
	char bytes[MARK_BYTES] = "";

	if (fd < 0)
		return 0;
	job_check(read(fd, bytes, sizeof(bytes)), place);
	close(fd);
	return bytes_get_u64(bytes);
}

void marks_refuse_newer(const char *place)
{
	if (job_state.order.is_ordered && marks_read(place) > job_state.order.what->generation)
		job_fail(ERR_STALE, "this node has newer data than the managers know: %s", place);
}

static int write_generation(const char *path, struct errmsg *msg)
{
	char bytes[MARK_BYTES];

	bytes_put(bytes, MARK_BYTES, job_state.order.what->generation);
	return file_write(path, (struct slice){ bytes, MARK_BYTES }, 0600, FILE_DURABLE, msg);
}

int marks_write(const char *place, struct errmsg *msg)
{
	if (marks_read(place) == job_state.order.what->generation)
		return 0;
	return write_generation(path_beside(place, "generation"), msg);
}

int marks_is_replacing(const char *place)
{
	return has_name(exchange_folder(place, "old"));
}

/* Gives a folder its lasting name, or removes it if it is empty. kind: a part of that name. */
static void keep_aside(const char *place, const char *folder, const char *kind)
{
	const char *first = arena_printf(&job_state.arena, "%s.%s-%ju", content_folder(place), kind,
					 marks_read(place));
	const char *aside = first;

	if (rmdir(folder) == 0 || errno == ENOENT)
		return;
	for (int i = 2; i < ASIDE_TRIES && has_name(aside); i++)
		aside = arena_printf(&job_state.arena, "%s.%d", first, i);
	job_check(rename(folder, aside), aside);
	job_state.note =
		arena_printf(&job_state.arena, "the volume's earlier content is kept in %s", aside);
}

int marks_settle(const char *place)
{
	const char *content = content_folder(place);
	const char *old = exchange_folder(place, "old");
	const char *next = path_beside(place, "next");
	static int locked_fd = -1;

	if (locked_fd >= 0) /* with two locks, two jobs could wait for each other */
		close(locked_fd);
	locked_fd = open_parent(place);
	if (locked_fd < 0)
		return 0;
	(void)flock(locked_fd,
		    LOCK_EX); /* for a killed job that is still at work; NFS may refuse */
	if (has_name(old) && has_name(next)) {
		/* Another program's container may have written to the new content since. */
		keep_aside(place, content, "undone");
		job_check(rename(old, content), content);
		job_state.note = arena_printf(&job_state.arena,
					      "%s has its earlier content again: replacing it was "
					      "interrupted",
					      place);
		sync_parent(content);
	} else if (has_name(old)) {
		keep_aside(place, old, "before");
	}
	if (has_name(content)) /* else a disk with an unfinished exchange may be unmounted */
		(void)unlink(next); /* it seldom exists */
	job_remove_tree(exchange_folder(place, "new"));
	return 1;
}

const char *marks_fresh(const char *place)
{
	const char *content = content_folder(place);
	const char *fresh = exchange_folder(place, "new");

	if (marks_link_target(place) && links_is_at_top(&job_state.arena, content))
		job_fail(ERR_UNSUPPORTED,
			 "%s is in the root directory, where no folder is replaced: make the "
			 "volume's folder a link to a folder below it",
			 content);
	if (marks_link_target(place) && !has_name(content))
		job_fail(ERR_IO,
			 "the volume's folder is a link to %s, which is missing: mount its disk",
			 content);
	/* Renaming "." always fails; the error tells a mount point from a btrfs subvolume. */
	if (rename(arena_printf(&job_state.arena, "%s/.", content), fresh) < 0 && errno == EXDEV)
		job_fail(ERR_UNSUPPORTED,
			 "%s is a mount point, which cannot be replaced: make the "
			 "volume's folder a link to a folder on that disk",
			 content);
	job_state.unfinished = fresh;
	return fresh;
}

void marks_replace(const char *place)
{
	const char *content = content_folder(place);
	const char *old = exchange_folder(place, "old");
	const char *next = path_beside(place, "next");
	struct errmsg why;

	if (write_generation(next, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	if (rename(content, old) < 0 && errno != ENOENT)
		job_check(-1, content);
	job_check(rename(exchange_folder(place, "new"), content), content);
	sync_parent(content);
	job_check(rename(next, path_beside(place, "generation")), place);
	sync_parent(place);
	keep_aside(place, old, "before");
	sync_parent(content);
}
