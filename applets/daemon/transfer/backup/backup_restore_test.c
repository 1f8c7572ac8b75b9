/* Serves a restore test. Implements the backup_restore_test functions of backup_job.h.
 *
 * Easy to get wrong: a task may change a folder while root copies it. So each name is opened below
 * its open folder, and no link is followed. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/backup/backup_job.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/job/own_mount.h"
#include "docker/logmux.h"
#include "io/dir.h"
#include "io/file.h"

enum {
	COPY_BYTES_MAX = 1 << 30, /* a media library must not fill the node's disk each week */
	COPY_ENTRY_BYTES = 4096, /* the size charged for each entry, which limits their number */
	COPY_DEPTH_MAX = 64,
	/* enough for a log's last 10 lines, which engines split at 16 KiB */
	TAIL_BYTES_MAX = 1 << 20,
};

struct copier {
	struct job *job;
	const char *source; /* for messages */
	const char *to;
	int with_content;
	int is_dry; /* it only counts */
	int has_socket;
	uint64_t bytes;
	uint32_t depth;
	int to_fds[COPY_DEPTH_MAX]; /* the copies of the folders that the walk is in */
};

const char *backup_restore_test_folder(struct job *job, const struct transfer *x)
{
	static const char *const signs[] = { "claimed", "manifest" };
	struct arena *a = &job->arena;

	if (!x->slot || x->backup->parts.count != 1)
		job_fail(ERR_INVALID, "the order names nothing to copy");
	const char *slot = arena_printf(a, "%s/%s", job->folder, x->slot);
	const char *folder = arena_printf(a, "%s/%s", slot, x->task_id);

	job_enter_copies(job);
	(void)mkdir(slot, 0700); /* an earlier copy may have made it */
	/* Create these files so that the daemon keeps the staging folder exactly as long as an
	 * order from the managers refers to it. */
	for (size_t i = 0; i < sizeof(signs) / sizeof(*signs); i++)
		close(job_check(creat(arena_printf(a, "%s/%s", slot, signs[i]), 0600), slot));
	job_remove_tree(folder);
	job_check(mkdir(folder, 0700), folder);
	return folder;
}

/* Returns the new file or folder, open; -1 for a link. */
static int create_copy(struct copier *c, int in, const struct stat *st, int to_fd, const char *name)
{
	if (S_ISLNK(st->st_mode)) {
		char target[FILE_PATH_MAX] = "";

		job_check(readlinkat(in, "", target, sizeof(target) - 1), c->source);
		job_check(symlinkat(target, to_fd, name), c->source);
		return -1;
	}
	const int is_folder = S_ISDIR(st->st_mode);

	if (is_folder)
		job_check(mkdirat(to_fd, name, 0700), c->source);
	const int out = job_check(
		openat(to_fd, name, is_folder ? O_RDONLY : O_WRONLY | O_CREAT | O_EXCL, 0600),
		c->source);

	while (!is_folder && job_check(sendfile(out, in, NULL, 1 << 20), c->source))
		job_check_room(c->job, out);
	job_check(fchown(out, st->st_uid, st->st_gid), c->source);
	job_check(fchmod(out, st->st_mode & 07777), c->source);
	job_check(futimens(out, (struct timespec[]){ st->st_mtim, st->st_mtim }), c->source);
	return out;
}

static void close_copies(struct copier *c, uint32_t depth)
{
	while (c->depth > depth)
		close(c->to_fds[--c->depth]);
}

static void copy_entry(struct copier *c, const struct dir_entry *e)
{
	char again[32];

	close_copies(c, e->depth);
	/* the buffer is large enough */
	(void)snprintf(again, sizeof(again), "/proc/self/fd/%d", e->fd);
	const int in =
		job_check(S_ISREG(e->st.st_mode) ? open(again, O_RDONLY) : dup(e->fd), c->source);
	const int out = e->depth ? create_copy(c, in, &e->st, c->to_fds[e->depth - 1], e->name) :
				   create_copy(c, in, &e->st, AT_FDCWD, c->to);

	close(in);
	if (S_ISDIR(e->st.st_mode))
		c->to_fds[c->depth++] = out;
	else if (out >= 0)
		close(out);
}

/* A socket, pipe or device leads to something live, so it is left out. */
static int visit_original(void *context, const struct dir_entry *e)
{
	struct copier *c = context;
	const mode_t mode = e->st.st_mode;

	if (e->error == ENOENT && e->depth)
		return 0;
	job_check_entry(e);
	c->bytes += (uint64_t)e->st.st_size + COPY_ENTRY_BYTES;
	if (c->bytes > COPY_BYTES_MAX || e->depth == COPY_DEPTH_MAX)
		job_fail(ERR_LIMIT, "%s is too large to copy for a test start", c->source);
	c->has_socket |= S_ISSOCK(mode);
	if (!c->is_dry && (S_ISREG(mode) || S_ISDIR(mode) || S_ISLNK(mode)))
		copy_entry(c, e);
	close(e->fd);
	return !c->with_content;
}

struct restic_report backup_restore_test_copy(struct job *job, const struct transfer *x)
{
	const char *to = arena_printf(&job->arena, "%s/copy", backup_restore_test_folder(job, x));
	const struct restic_part *part = x->backup->parts.items;
	struct stat st;

	job_refuse_unseen(job_check_path(job, part->name));
	job_check(stat(part->name, &st), part->name);
	if (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode))
		job_fail(ERR_UNSUPPORTED, "%s is neither a file nor a folder", part->name);
	struct copier counted = { job, part->name, to, part->is_live, .is_dry = 1 };
	struct copier c = { job, part->name, to, part->is_live, .is_dry = 0 };

	/* An error ends the job. */
	(void)dir_walk(part->name, DIR_FOLLOW_TOP | DIR_PINNED, visit_original, &counted);
	(void)dir_walk(part->name, DIR_FOLLOW_TOP | DIR_PINNED, visit_original, &c);
	close_copies(&c, 0);
	return (struct restic_report){ .path = own_mount_path(job, to),
				       .err = counted.has_socket ? "a socket cannot be copied" :
								   NULL,
				       .is_absent = S_ISDIR(st.st_mode) && !part->is_live };
}

/* ---- the last lines ---- */

/* Keeps only the last lines that a report may have. */
static void add_last_lines(struct arena *a, struct strings *all, const char *prefix,
			   struct slice text)
{
	while (text.len) {
		struct slice line = slice_head_utf8(slice_cut(&text, '\n'), RESTIC_LINE_MAX);

		line.len -= line.len && line.data[line.len - 1] == '\r';
		if (all->count == RESTIC_LINES_MAX)
			*all = (struct strings){ all->items + 1, all->count - 1 };
		char *shown = arena_printf(a, "%s%.*s", prefix, SLICE_ARGS(line));

		for (char *c = shown; *c; c++) {
			if (*c == '\t')
				*c = ' '; /* a client would print a tab as "?" */
		}
		*all = strings_with(a, all, shown);
	}
}

static void append_output(void *context, int fd, struct slice bytes)
{
	(void)fd;
	buf_add(context, bytes.data, bytes.len);
}

struct restic_report backup_restore_test_tail(struct job *job, const struct transfer *x)
{
	const struct restic_part *part = x->backup->parts.items;
	const struct json *container = backup_load_inspect(job, part->task_id);
	const struct json *check =
		json_first(json_get(json_get(json_get(container, "State"), "Health"), "Log"));
	struct arena *a = &job->arena;
	struct restic_report report = { 0 };
	struct buf log;
	const struct runner reader = { a, job->runner.engine_path, 1, append_output, &log };
	enum logmux_stream stream;
	struct logmux mux;
	uint64_t code = 0;

	if (!container)
		return report;
	buf_init(&log, TAIL_BYTES_MAX);
	runner_ask(&reader, "/containers/%s/logs?stdout=1&stderr=1&tail=10",
		   json_text(a, container, "Id"), -1);
	logmux_init(&mux, json_is_true(json_get(json_get(container, "Config"), "Tty")));
	for (struct slice rest = buf_slice(&log), piece;
	     logmux_next(&mux, &rest, &stream, &piece) > 0;)
		add_last_lines(a, &report.lines, "", piece);
	buf_done(&log);
	while (check && json_next(check))
		check = json_next(check);
	if (json_to_u64(json_get(check, "ExitCode"), &code) < 0 || code)
		add_last_lines(a, &report.lines,
			       "health check: ", json_string(json_get(check, "Output")));
	return report;
}
