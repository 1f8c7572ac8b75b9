/*
 * Stores the volumes as they are at one moment. Implements capture.h.
 *
 * 1. While the containers run, passes read all that has changed (scan.h).
 * 2. While they are frozen, a pass looks only at the entries that have changed most recently.
 * 3. After the thaw, each other entry must still have its stamp: then it had it during the freeze.
 *    Otherwise the steps begin again, and in the end the frozen pass looks at everything.
 *
 * So a wrong guess in step 2 costs time, and loses no write. inotify could not replace step 3: it
 * reports no write through mmap or io_submit, and only CAP_SYS_PTRACE shows who may make one.
 */
#include "applets/daemon/transfer/capture/capture.h"
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/freezer.h"
#include "applets/daemon/transfer/capture/scan.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/volume_users.h"
#include "io/clock.h"
#include "applets/lib/model/sqlite_file.h"

enum {
	SMALL_WORK = 256,	/* after a pass with more, the next one would have much to read */
	RUNNING_PASSES_MAX = 4,
	SHORT_FREEZES_MAX = 2,
	FEW_DOUBTS = 8,		/* after more, another short freeze is unlikely to succeed */
};

struct passes {
	struct capture *capture;
	const struct capture_pause *pause;
	const char **roots;
	struct slice last;	/* the newest manifest: the old one, or `newest` */
	struct scan scan;	/* the pass that has made it */
	int is_same;		/* as the manifest before it */
};

static void outline_last(const struct passes *c, struct manifest_index *base)
{
	if (manifest_index_init(base, c->last) < 0)
		job_fail(ERR_CORRUPT, "invalid manifest");
}

static void capture_pass(struct passes *c, enum scan_kind kind, int freezes)
{
	struct manifest_index base;

	outline_last(c, &base);
	if (kind == SCAN_CHOSEN)
		manifest_index_choose(&base, clock_wall_ns(), c->pause->recent_max);
	c->scan = (struct scan){ .kind = kind, .roots = c->roots, .base = &base };
	scan_init(c->capture->blocks, &c->scan);
	if (freezes)
		c->pause->freeze(c->capture);
	c->capture->job->is_frozen = freezes;
	scan_run(c->capture, &c->scan);
	c->capture->job->is_frozen = 0;
	if (freezes)
		c->pause->thaw(c->capture);
	c->is_same = manifest_equal(c->last, buf_slice(&c->scan.out));
	manifest_index_done(&base);
	c->scan.base = NULL;
	buf_done(&c->capture->newest);
	c->capture->newest = c->scan.out;
	c->last = buf_slice(&c->capture->newest);
}

/* Returns 1 if the volumes' file systems hold more than that. */
static int may_exceed_room(const struct passes *c, uint64_t room_bytes)
{
	uint64_t used_bytes = 0;

	for (uint32_t i = 0; i < c->capture->job->order.what->volumes.count; i++) {
		if (!c->roots[i] || container_mounts_find(c->capture->job, AT_FDCWD, c->roots[i]))
			continue;
		int fd = open(c->roots[i], O_PATH | O_CLOEXEC);
		struct statvfs disk;

		if (fstatvfs(fd, &disk) == 0)
			used_bytes += (uint64_t)(disk.f_blocks - disk.f_bfree) * disk.f_frsize;
		close(fd);
	}
	return used_bytes > room_bytes;
}

/* Fails before the first write if the new blocks cannot fit. Equal blocks are stored once, so the
 * files' sizes alone are no reason to refuse. */
static void refuse_without_room(const struct passes *c)
{
	uint64_t room_bytes = blocks_room(c->capture->blocks);
	struct manifest_index base;

	if (!may_exceed_room(c, room_bytes))
		return;
	outline_last(c, &base);
	for (enum scan_kind kind = SCAN_MEASURE; kind <= SCAN_COUNT; kind++) {
		struct scan s = { kind, c->roots, &base, .room_bytes = room_bytes };

		scan_init(c->capture->blocks, &s);
		scan_run(c->capture, &s);
		buf_done(&s.out);
		if (s.needed_bytes <= room_bytes)
			break;
	}
	manifest_index_done(&base);
}

/* Reads while the containers run, until little is left. Returns 1 if no freeze is needed. */
static int catch_up(struct passes *c, enum scan_kind kind)
{
	uint64_t work_before = UINT64_MAX;

	for (int i = 0; i < RUNNING_PASSES_MAX; i++) {
		capture_pass(c, i ? SCAN_ALL : kind, 0);
		blocks_sync(c->capture->blocks);
		if (!c->pause->freeze || (c->is_same && !c->scan.is_unsettled))
			return 1;
		if (c->scan.work <= SMALL_WORK || c->scan.work > work_before / 2)
			break;
		work_before = c->scan.work;
	}
	return 0;
}

/* Notes beside the volume's folder that its content is of the order's generation. Fails if it is
 * newer. An export leaves the mark as it is. */
static void mark_captured_root(struct capture *capture, const char *root)
{
	struct errmsg why;

	if (marks_is_replacing(capture->volumes, root))
		(void)marks_settle(capture->volumes, root);
	if (capture->job->order.what->action == TRANSFER_EXPORT)
		return;
	if (marks_write(capture->volumes, root, 0, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}

const char **capture_roots(struct capture *capture)
{
	const struct strings *names = &capture->job->order.what->volumes;
	const char **roots = arena_array(&capture->job->arena, names->count, sizeof(*roots));
	int has_any = 0;

	for (uint32_t i = 0; i < names->count; i++) {
		job_refuse_unseen(job_volumes_get(capture->volumes, names->items[i])->unseen);
		roots[i] = job_volumes_get(capture->volumes, names->items[i])->root;
		has_any |= roots[i] != NULL;
		if (roots[i])
			mark_captured_root(capture, roots[i]);
	}
	if (!has_any)	/* the last copy is better than that */
		job_fail(ERR_IO, "the volume does not exist");
	return roots;
}

struct slice capture_with(struct capture *capture, struct slice old_manifest,
			  const struct capture_pause *pause)
{
	struct passes c = { .capture = capture,
			    .pause = pause,
			    .roots = capture_roots(capture),
			    .last = old_manifest };
	uint32_t doubts = 0;

	refuse_without_room(&c);
	for (int i = 0; !catch_up(&c, i ? SCAN_ALL : SCAN_FIRST); i++) {
		int is_short = i < SHORT_FREEZES_MAX && doubts <= FEW_DOUBTS;

		capture_pass(&c, is_short ? SCAN_CHOSEN : SCAN_ALL, 1);
		doubts = scan_doubts(capture->job, &c.scan);
		blocks_sync(capture->blocks);
		if (!doubts)
			break;
	}
	return c.last;
}

static void thaw_containers(struct capture *capture)
{
	freezer_release(capture);
	alarm(0);
}

bool capture_lacks_wal(const char *path)
{
	char head[SQLITE_FILE_HEAD_BYTES];
	struct stat st;

	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return false;
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0)
		return false; /* the capture reports that error */
	const ssize_t n = read(fd, head, sizeof(head));

	close(fd);
	return n > 0 && sqlite_file_has_wal((struct slice){ head, (size_t)n });
}

/* A program that ends moves its WAL into the database, so only a running one matters. A move's
 * draft is followed by a final copy. */
static void refuse_missing_wal(const struct capture *capture)
{
	const struct transfer *x = capture->job->order.what;

	if (!capture->job->order.writer_count ||
	    (x->action == TRANSFER_SEND && transfer_as_copy(x)->is_move))
		return;
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		const struct job_volume *v = &capture->volumes->items[i];

		if (v->is_file && v->root && capture_lacks_wal(v->root))
			job_fail(ERR_UNSUPPORTED, "%s " SQLITE_FILE_HAS_WAL, x->volumes.items[i]);
	}
}

struct slice capture_volumes(struct capture *capture, struct slice old_manifest)
{
	refuse_missing_wal(capture);
	return capture_with(capture, old_manifest, &(struct capture_pause){
		capture->job->order.writer_count ? freezer_freeze : NULL, thaw_containers,
		CAPTURE_RECENT_MAX });
}

int capture_is_writer(const struct effect_transfer *order, int64_t pid)
{
	for (uint32_t i = 0; i < order->writer_count; i++) {
		if (order->writers[i].pid == pid)
			return 1;
	}
	return 0;
}

int capture_find_writers(struct capture *capture)
{
	struct job *job = capture->job;
	struct effect_transfer *order = &job->order;
	const struct strings *names = &order->what->volumes;
	struct arena *a = &job->arena;
	struct volume_writer *all = NULL;
	int is_used = 0;

	order->writer_count = 0;
	for (uint32_t i = 0; i < names->count; i++) {
		for (const struct json **c =
			     volume_users_list(capture->volumes->job, names->items[i], 0);
		     *c; c++) {
			struct volume_writer w = { .container = json_text(a, *c, "Id") };
			const struct json *state = json_get(
				runner_ask(&job->runner, "/containers/%s/json", w.container, 0),
				"State");

			is_used = 1;
			if (json_to_i64(json_get(state, "Pid"), &w.pid) < 0 || w.pid <= 0 ||
			    json_is_true(json_get(state, "Paused")) ||
			    capture_is_writer(order, w.pid))
				continue;
			all = arena_grow(a, all, order->writer_count, sizeof(*all));
			all[order->writer_count++] = w;
			order->writers = all;
		}
	}
	return is_used;
}
