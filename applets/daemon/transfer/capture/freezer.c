/*
 * Freezes containers through their cgroups (cgroups(7)). Implements freezer.h.
 *
 * The engine's own pause is slower, and Docker calls a paused container unhealthy.
 *
 * Easy to get wrong: a copy and an export may want the same container, and one must not thaw it
 * while the other reads. So each locks the control files, all in the same order.
 */
#include "applets/daemon/transfer/capture/freezer.h"
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/capture.h"
#include "io/file.h"

enum { FROZEN_MAX_S = 20 };	/* then the task matters more than its copy */
enum { FIRST_LOOKS = 50 };	/* most freezes need one or two */

static const struct freezer {
	const char *line;	/* in /proc/PID/cgroup, before the path */
	const char *root, *control, *order;
	const char *status, *frozen;
} freezers[] = {
	{ "0::", "", "cgroup.freeze", "1", "cgroup.events", "frozen 1" },
	{ "0::", "/unified", "cgroup.freeze", "1", "cgroup.events", "frozen 1" },
	{ ":freezer:", "/freezer", "freezer.state", "FROZEN", "freezer.state", "FROZEN" },
};

struct frozen {
	const struct freezer *kind;
	const char *control, *status;
	int locked_fd;
	int may_mount;
};

static long write_control(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	long n = fd < 0 ? -1 : write(fd, text, strlen(text));

	if (fd >= 0)
		close(fd);
	return n;
}

/* Returns the link for container number i, until the next call: LINK, LINK.1, LINK.2 ... */
static const char *numbered_link(const char *link, uint32_t i)
{
	static char name[2 * FILE_PATH_MAX];

	snprintf(name, sizeof(name), "%s.%u", link, i);
	return i ? name : link;
}

/* The last one first: if this process is killed, the remaining numbers have no gap. */
void freezer_thaw(const char *link)
{
	struct stat st;
	uint32_t count = 1;

	while (lstat(numbered_link(link, count), &st) == 0)
		count++;
	while (count--) {
		const char *name = numbered_link(link, count);

		if (write_control(name, "0") < 0)
			(void)write_control(name, "THAWED");	/* the container may be gone */
		(void)unlink(name);
	}
}

void freezer_release(struct capture *capture)
{
	freezer_thaw(capture->job->frozen_link);
	while (capture->locked_count)
		close(capture->frozen[--capture->locked_count].locked_fd);
}

static const char *late_advice;	/* for on_freeze_end */

static void on_freeze_end(int signal)
{
	(void)signal;
	job_fail(ERR_TIMEOUT, "the changed files cannot be read within %d s%s", FROZEN_MAX_S,
		 late_advice);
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
static const char *find_cgroup(struct arena *a, const struct freezer *f,
			       const struct volume_writer *w)
{
	char *id, *path = find_in_file(arena_printf(a, "/proc/%jd/cgroup", w->pid), f->line);

	if (!path)
		return NULL;
	path[strcspn(path, "\n")] = '\0';
	id = strstr(path, w->container);
	if (!id)
		return NULL;
	id[strcspn(id, "/")] = '\0';
	return arena_printf(a, "/sys/fs/cgroup%s%s", f->root, path + strlen(f->line));
}

/* Returns 1 if the container may have CAP_SYS_ADMIN: bit 21 of 16 hexadecimal digits. */
static int may_writer_mount(struct arena *a, const struct volume_writer *w)
{
	const char *line = find_in_file(arena_printf(a, "/proc/%jd/status", w->pid), "CapBnd:\t");

	return line && strchr("2367abef", line[strlen("CapBnd:\t") + 10]);
}

static struct frozen find_freezer(struct capture *capture, const struct volume_writer *w)
{
	struct arena *a = &capture->job->arena;

	for (const struct freezer *f = freezers; f < freezers + 3; f++) {
		const char *cgroup = find_cgroup(a, f, w);
		const char *control = cgroup ? arena_printf(a, "%s/%s", cgroup, f->control) : "";

		if (access(control, W_OK) == 0)
			return (struct frozen){ f, control,
						arena_printf(a, "%s/%s", cgroup, f->status), -1,
						may_writer_mount(a, w) };
	}
	if (access(arena_printf(a, "/proc/%jd", w->pid), F_OK) < 0)
		job_fail(ERR_IO, "container %.12s has ended before it was frozen", w->container);
	job_fail(ERR_UNSUPPORTED, "the container's cgroup cannot be frozen");
}

/* A process that waits for a FUSE server cannot be frozen, so such servers come last. */
static int compare_controls(const void *a, const void *b)
{
	const struct frozen *x = a, *y = b;

	return x->may_mount != y->may_mount ? x->may_mount - y->may_mount :
					      strcmp(x->control, y->control);
}

static void lock_controls(struct capture *capture, uint32_t count)
{
	capture->frozen = arena_array(&capture->job->arena, count, sizeof(*capture->frozen));
	for (uint32_t i = 0; i < count; i++)
		capture->frozen[i] = find_freezer(capture, &capture->job->order.writers[i]);
	qsort(capture->frozen, count, sizeof(*capture->frozen), compare_controls);
	for (struct frozen *f = capture->frozen; f < capture->frozen + count;
	     f++, capture->locked_count++) {
		f->locked_fd = job_check(open(f->control, O_RDONLY | O_CLOEXEC), f->control);
		job_check(flock(f->locked_fd, LOCK_EX), f->control);
		if (find_in_file(f->status, f->kind->frozen))
			job_fail(ERR_IO, "the container is paused");
	}
}

/* Returns 0 if a container still runs after so many looks, which are a millisecond apart. */
static int freeze_within(struct capture *capture, uint32_t count, uint32_t looks)
{
	const char *link = capture->job->frozen_link;

	for (uint32_t i = 0; i < count; i++) {
		const struct frozen *f = &capture->frozen[i];
		uint32_t n = 0;

		job_check(symlink(f->control, numbered_link(link, i)), link);
		do {		/* version 1 may need the order again */
			if (n++ == looks)
				return 0;
			job_check(write_control(f->control, f->kind->order), f->control);
		} while (!find_in_file(f->status, f->kind->frozen) && poll(NULL, 0, 1) == 0);
	}
	return 1;
}

void freezer_freeze(struct capture *capture)
{
	struct job *job = capture->job;
	uint32_t count = job->order.writer_count;

	late_advice = job->order.what->backup ? ": use the label swarmbox.backup.dump" : "";
	signal(SIGALRM, on_freeze_end);
	(void)prctl(PR_SET_PDEATHSIG, SIGALRM);
	alarm(2 * FROZEN_MAX_S);	/* another job holds a lock only while it freezes */
	lock_controls(capture, count);
	alarm(FROZEN_MAX_S);
	job->is_frozen = 1;
	/* A FUSE server may be frozen while a process waits for it, such as its health check. */
	uint32_t looks = container_mounts_list(job).count ? FIRST_LOOKS : UINT32_MAX;

	for (; !freeze_within(capture, count, looks); looks += FIRST_LOOKS) {
		freezer_thaw(job->frozen_link);
		(void)poll(NULL, 0, FIRST_LOOKS); /* a pause, in which the server answers */
	}
}
