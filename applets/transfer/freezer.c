/*
 * Freezes a container through its cgroup (cgroups(7)). Implements the freezer part of job.h.
 *
 * The engine's own pause is slower, and Docker calls a paused container unhealthy.
 */
#include "applets/transfer/job.h"
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>
#include "io/file.h"

enum { FROZEN_MAX_S = 20 };	/* then the task matters more than its copy */

static const struct freezer {
	const char *line;	/* in /proc/PID/cgroup, before the path */
	const char *root, *control, *order;
	const char *status, *frozen;
} freezers[] = {
	{ "0::", "", "cgroup.freeze", "1", "cgroup.events", "frozen 1" },
	{ "0::", "/unified", "cgroup.freeze", "1", "cgroup.events", "frozen 1" },
	{ ":freezer:", "/freezer", "freezer.state", "FROZEN", "freezer.state", "FROZEN" },
};

static long write_control(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	long n = fd < 0 ? -1 : write(fd, text, strlen(text));

	if (fd >= 0)
		close(fd);
	return n;
}

void freezer_thaw(const char *link)
{
	if (write_control(link, "0") < 0)
		(void)write_control(link, "THAWED");	/* the container may be gone */
	(void)unlink(link);
}

static void on_freeze_end(int signal)
{
	(void)signal;
	job_fail(ERR_TIMEOUT, "the changed files cannot be read within %d s", FROZEN_MAX_S);
}

/* Returns where a file has this text, or NULL. Valid until the next call. */
static char *find_in_file(const char *path, const char *text)
{
	static struct buf content;

	buf_done(&content);
	buf_init(&content, 64 << 10);
	return file_read(path, content.max, &content, NULL) < 0 ? NULL :
	       strstr(buf_str(&content), text);
}

/* Returns the container's cgroup, or NULL. The process may be in a cgroup below that. */
static const char *find_cgroup(struct arena *a, const struct freezer *f)
{
	char *id, *path = find_in_file(arena_printf(a, "/proc/%jd/cgroup", job_state.order.pid),
				       f->line);

	if (!path)
		return NULL;
	path[strcspn(path, "\n")] = '\0';
	id = strstr(path, job_state.order.container);
	if (!id)
		return NULL;
	id[strcspn(id, "/")] = '\0';
	return arena_printf(a, "/sys/fs/cgroup%s%s", f->root, path + strlen(f->line));
}

void freezer_freeze(void)
{
	struct arena *a = &job_state.arena;

	for (const struct freezer *f = freezers; f < freezers + 3; f++) {
		const char *cgroup = find_cgroup(a, f), *control, *status;

		control = cgroup ? arena_printf(a, "%s/%s", cgroup, f->control) : "";
		if (access(control, W_OK) < 0)
			continue;
		status = arena_printf(a, "%s/%s", cgroup, f->status);
		if (find_in_file(status, f->frozen))
			job_fail(ERR_IO, "the container is paused");
		signal(SIGALRM, on_freeze_end);
		(void)prctl(PR_SET_PDEATHSIG, SIGALRM);
		alarm(FROZEN_MAX_S);
		job_check(symlink(control, job_state.frozen_link), job_state.frozen_link);
		job_state.is_frozen = 1;
		do		/* version 1 may need the order again */
			job_check(write_control(control, f->order), control);
		while (!find_in_file(status, f->frozen) && poll(NULL, 0, 1) == 0);
		return;
	}
	job_fail(ERR_UNSUPPORTED, "the container's cgroup cannot be frozen");
}
