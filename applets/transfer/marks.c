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
#include "base/bytes.h"
#include "io/file.h"

enum { MARK_BYTES = 8, ASIDE_TRIES = 100 };

static const char *path_beside(const char *place, const char *suffix)
{
	return arena_printf(&job_state.arena, "%s.%s", place, suffix);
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
	return open(arena_str(&job_state.arena, (struct slice){ place, (size_t)(slash - place) }),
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
	return has_name(path_beside(place, "old"));
}

/* Gives a folder its lasting name, or removes it if it is empty. kind: a part of that name. */
static void keep_aside(const char *place, const char *folder, const char *kind)
{
	const char *first =
		arena_printf(&job_state.arena, "%s.%s-%ju", place, kind, marks_read(place));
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
	const char *old = path_beside(place, "old");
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
		keep_aside(place, place, "undone");
		job_check(rename(old, place), place);
		job_state.note = arena_printf(&job_state.arena,
					      "%s has its earlier content again: replacing it was "
					      "interrupted",
					      place);
		sync_parent(place);
	} else if (has_name(old)) {
		keep_aside(place, old, "before");
	}
	(void)unlink(next); /* it seldom exists */
	job_remove_tree(path_beside(place, "new"));
	return 1;
}

const char *marks_fresh(const char *place)
{
	job_state.unfinished = path_beside(place, "new");
	return job_state.unfinished;
}

void marks_replace(const char *place)
{
	const char *old = path_beside(place, "old");
	const char *next = path_beside(place, "next");
	struct errmsg why;

	if (write_generation(next, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	if (rename(place, old) < 0 && errno != ENOENT)
		job_check(-1, place);
	job_check(rename(marks_fresh(place), place), place);
	sync_parent(place);
	job_check(rename(next, path_beside(place, "generation")), place);
	sync_parent(place);
	keep_aside(place, old, "before");
	sync_parent(place);
}
