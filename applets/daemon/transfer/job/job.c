/* Implements job.h. */
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/job/selinux.h"
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "io/clock.h"
#include "io/dir.h"
#include "applets/lib/io/host_root.h"

enum { PROGRESS_MS = 2000 };

void job_write(struct job *job, int fd, struct slice bytes)
{
	job_check_room(job, fd);
	while (bytes.len)
		bytes = slice_skip(bytes, (size_t)job_check(write(fd, bytes.data, bytes.len),
							    "write"));
}

int job_next_name(struct dir *d, const char *path)
{
	return d->fd >= 0 && (dir_next(d) || job_check(dir_close(d), path));
}

void job_check_entry(const struct dir_entry *e)
{
	if (e->error)
		job_fail(ERR_IO, "%s: %s", e->path, strerror(e->error));
}

void job_remove_tree(const char *path)
{
	(void)dir_remove(path); /* a caller that depends on it looks at the path */
}

const char *job_check_path(struct job *job, const char *path)
{
	struct errmsg why;

	if (host_root_check(path, &why) != ERR_UNSUPPORTED)
		return NULL;
	return arena_str(&job->arena, slice_of(why.text));
}

void job_refuse_unseen(const char *refusal)
{
	if (refusal)
		job_fail(ERR_UNSUPPORTED, "%s", refusal);
}

void job_enter_copies(struct job *job)
{
	(void)mkdir(job->folder, 0700);	/* it may exist */
	selinux_open_to_engine(job->folder);	/* restic and trials mount what jobs put there */
	job_check(chdir(job->folder), job->folder);
}

void job_progress(struct job *job, const char *text)
{
	static uint64_t due_ms;

	if (clock_now_ms() < due_ms)
		return;
	due_ms = clock_now_ms() + PROGRESS_MS;
	(void)dprintf(job->progress_fd, "%s\n", text); /* it may have no reader */
}
