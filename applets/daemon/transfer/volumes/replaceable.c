/* Implements replaceable.h. The note that a file is replaceable is the file _data.spare. It has the
 * format of marks.h, with the file's modification time in the field `step`.
 *
 * Easy to get wrong: a link or a rename changes a file's ctime, so the note has the mtime. */
#include "applets/daemon/transfer/volumes/replaceable.h"
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/manifest_file.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "base/path.h"
#include "base/timefmt.h"
#include "io/file.h"

static const char *path_of_note(struct job_volumes *volumes, const char *place)
{
	return arena_printf(&volumes->job->arena, "%s.spare", place);
}

/* Returns 0 unless the path is a regular file. */
static int64_t read_file_time(const char *path)
{
	struct stat st;

	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return 0;
	return st.st_mtim.tv_sec * SECOND_NS + st.st_mtim.tv_nsec;
}

void replaceable_note(struct job_volumes *volumes, const char *place, const char *path)
{
	const int64_t changed_at = read_file_time(path);

	if (changed_at !=
	    replaceable_read(volumes, place)) /* ignore errors: a full disk must not block a move */
		(void)marks_store(volumes, path_of_note(volumes, place), (uint64_t)changed_at,
				  NULL);
}

void replaceable_forget(struct job_volumes *volumes, const char *place)
{
	(void)unlink(path_of_note(volumes, place)); /* it seldom exists */
}

int64_t replaceable_read(struct job_volumes *volumes, const char *place)
{
	return (int64_t)marks_load(volumes, path_of_note(volumes, place)).step;
}

bool replaceable_is_unchanged(struct job_volumes *volumes, const char *place, const char *path)
{
	const int64_t noted = replaceable_read(volumes, place);

	return noted && noted == read_file_time(path);
}

bool replaceable_equals(struct job *job, const char *path, const struct manifest_entry *e)
{
	struct stat st;

	if (!S_ISREG(e->numbers[ENTRY_MODE]) || stat(path, &st) < 0 || !S_ISREG(st.st_mode) ||
	    (uint64_t)st.st_size != e->numbers[ENTRY_SIZE])
		return false;
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	char *block = arena_new(&job->arena, MANIFEST_BLOCK);
	bool is_equal = fd >= 0;

	for (size_t at = 0; is_equal && at < e->data.len; at += SHA256_LEN) {
		const ssize_t n = read(fd, block, MANIFEST_BLOCK);

		is_equal = n > 0 &&
			   manifest_match((struct slice){ block, (size_t)n }, e->data.data + at);
	}
	if (fd >= 0)
		close(fd);
	return is_equal;
}

enum likeness { NOT_STORED, DIFFERENT, EQUAL };

/* Compares the host's file `name` with its entry in a stored manifest. `file` is the manifest's
 * name in the job's folder in DATA/copies. */
static enum likeness compare_with_stored(struct job *job, const char *name, const char *file)
{
	struct manifest_file copy =
		manifest_file_read(job, arena_printf(&job->arena, "%s/%s/%s", job->folder,
						     job->order.what->slot, file));
	enum likeness found = NOT_STORED;
	struct manifest_entry e;

	if (manifest_find_volume(copy.manifest, name, &e))
		found = replaceable_equals(job, name, &e) ? EQUAL : DIFFERENT;
	manifest_file_done(&copy);
	return found;
}

/* Returns true if the single file `name` was left on this host by the swarm, and no user is known
 * to have edited it since. */
static bool is_left_by_swarm(struct job_volumes *volumes, const char *place, const char *name)
{
	if (replaceable_read(volumes, place))
		return replaceable_is_unchanged(volumes, place, name);
	/* Without a note of the file's time, accept later changes: tasks may have written to the
	 * file, for example on a node that was then lost. */
	return marks_covers_content(volumes, place);
}

/* Compares the host's file `name` with its content in the copy that is about to replace it. */
static enum likeness compare_with_coming(struct job *job, const char *name)
{
	struct stat st;

	/* With an empty file, nothing is lost. */
	if (stat(name, &st) == 0 && !st.st_size)
		return EQUAL;
	return compare_with_stored(job, name,
				   transfer_is_move(job->order.what) ? STORED_DRAFT : STORED_COPY);
}

bool replaceable_is_in_the_way(struct job_volumes *volumes, const char *place, const char *name)
{
	struct job *job = volumes->job;
	const struct transfer *x = job->order.what;

	if (is_left_by_swarm(volumes, place, name))
		return false;
	/* For a move, leave the decision to the job that unpacks the first transfer, which also
	 * runs before the tasks stop. */
	if (x->action == TRANSFER_FETCH && transfer_is_move(x))
		return false;
	switch (compare_with_coming(job, name)) {
	case EQUAL:
		if (file_mkdirs(path_clean(&job->arena, place, SLICE("..")), 0700, NULL) == 0)
			replaceable_note(volumes, place, name);
		return false;
	case NOT_STORED:
		return x->action != TRANSFER_FETCH; /* the copy to compare is yet to come */
	case DIFFERENT:
		break;
	}
	return true;
}
