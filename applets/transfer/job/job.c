/* Implements job.h. */
#include "applets/transfer/job/job.h"
#include <dirent.h>
#include <ftw.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/transfer/format/manifest.h"
#include "io/clock.h"
#include "io/host_root.h"

enum { PROGRESS_MS = 2000 };

void job_write(struct job *job, int fd, struct slice bytes)
{
	job_check_room(job, fd);
	while (bytes.len)
		bytes = slice_skip(bytes, (size_t)job_check(write(fd, bytes.data, bytes.len),
							    "write"));
}

/* On an overlay file system, files have another device than their folder, so FTW_MOUNT passes over
 * them. Each folder is therefore emptied here; unlink leaves what is really mounted. */
static int remove_visited(const char *path, const struct stat *st, int kind, struct FTW *at)
{
	DIR *names = kind == FTW_DP ? opendir(path) : NULL;

	(void)st, (void)at;
	if (names) {
		for (const struct dirent *e = readdir(names); e; e = readdir(names))
			(void)unlinkat(dirfd(names), e->d_name, 0);
		closedir(names);
	}
	(void)remove(path);
	return 0;
}

void job_remove_tree(const char *path)
{
	(void)nftw(path, remove_visited, MANIFEST_DEPTH_MAX + 1, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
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
