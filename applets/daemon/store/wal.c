/*
 * Implements wal.h; recovery is in wal_open.c. Easy to get wrong: the segment's offset includes
 * records that are not written yet, and the next write goes to `synced`. The mark written there
 * after each sync is overwritten by the next one. A segment is published only when the
 * segment before it is durable, because recovery considers a missing end there as damage.
 */
#include "applets/daemon/store/wal.h"
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "io/entropy.h"
#include "wal_private.h"

/* A larger buffer is freed after the sync. */
enum {
	PENDING_KEEP = 256 << 10,
	ZEROS = 64 << 10,	/* written at once */
	/* When less than this part of the file is left, the next file takes over, if it is
	 * ready. */
	END_PART = 16,
};

void wal_name(char out[WAL_NAME_MAX], uint64_t sequence)
{
	snprintf(out, WAL_NAME_MAX, "wal-%016llx", (unsigned long long)sequence);
}

static uint32_t grown_size(const struct wal *w, uint32_t bytes)
{
	uint32_t step = w->segment_bytes / WAL_GROW_PART;

	return (bytes + step - 1) / step * step;
}

static int zeros_write(const struct wal *w, int fd, uint32_t at, uint32_t end)
{
	static char zeros[ZEROS];	/* not const, which would put them into the binary */

	while (at < end) {
		uint32_t n = end - at < ZEROS ? end - at : ZEROS;

		if (folder_write_at(w->folder, fd, zeros, n, at) < 0)
			return -1;
		at += n;
	}
	return 0;
}

/* Writes zeros from `at` on, so that later syncs need not change the file's size. */
static int grow_segment(struct wal *w, int fd, uint32_t at)
{
	uint32_t size = grown_size(w, at + WALRECORD_OVERHEAD);

	if (zeros_write(w, fd, at, size) < 0)
		return -1;
	w->size = size;
	return 0;
}

/* ---- the file of the next segment --------------------------------------------------- */

static void next_close(struct wal *w)
{
	if (w->next_fd >= 0)
		folder_file_close(w->folder, w->next_fd);
	w->next_fd = -1;
	w->next_size = 0;
}

static void next_fail(struct wal *w)
{
	next_close(w);
	folder_abandon(w->folder, WAL_SPARE);
	w->next_failed = 1;
}

/* Fills the next file while the log writes the second half of the current one. The next file is at
 * most twice as large, so five bytes for each byte of log are enough. The kernel writes them to the
 * disk in the background. A failure does not affect the log, whose own file can still grow. */
static void next_prepare(struct wal *w)
{
	uint32_t whole = w->size < w->segment_bytes / 2 ? 2 * w->size : w->segment_bytes;
	uint32_t from = w->next_size, due;

	if (w->spare || w->next_failed || w->synced <= w->size / 2)
		return;
	due = (5 * (w->synced - w->size / 2) + ZEROS - 1) / ZEROS * ZEROS;
	if (due > whole)
		due = whole;
	if (w->next_fd < 0)
		w->next_fd = folder_create(w->folder, WAL_SPARE, NULL);
	if (w->next_fd < 0 || zeros_write(w, w->next_fd, from, due) < 0) {
		next_fail(w);
		return;
	}
	if (due > from) {
		folder_write_back(w->folder, w->next_fd, from, due - from);
		w->next_size = due;
	}
	if (due < whole)
		return;
	next_close(w);
	if (folder_rename(w->folder, WAL_SPARE ".new", WAL_SPARE, NULL) == 0)
		w->spare = whole;
	else
		next_fail(w);
}

/* ---- segments ----------------------------------------------------------------------- */

/* Opens the file of a new segment: the spare one, or an empty one. */
static int segment_file(struct wal *w, const char *name, struct errmsg *msg)
{
	int fd = w->spare ? folder_recycle(w->folder, WAL_SPARE, name, NULL) : -1;

	w->size = fd >= 0 ? w->spare : 0;
	w->spare = 0;
	w->next_failed = 0;
	return fd >= 0 ? fd : folder_create(w->folder, name, msg);
}

static int segment_write(struct wal *w, int fd, const struct buf *content)
{
	uint32_t end = (uint32_t)content->len;

	if (folder_write_at(w->folder, fd, content->data, content->len, 0) < 0)
		return -1;
	return end > w->size ? grow_segment(w, fd, end) : 0;
}

int wal_segment_begin(struct wal *w, uint64_t sequence, struct buf *content, struct errmsg *msg)
{
	char name[WAL_NAME_MAX];
	int fd, err;

	if (w->file_count == WAL_SEGMENTS_MAX)
		return errmsg_set(msg, ERR_LIMIT, "%s: %d log segments and no snapshot that covers "
				  "them", w->folder->path, WAL_SEGMENTS_MAX);
	wal_name(name, sequence);
	fd = segment_file(w, name, msg);
	if (fd < 0)
		return fd;
	walrecord_mark(&w->segment, content);
	assert(!content->failed);
	if (segment_write(w, fd, content) < 0) {
		err = folder_error(w->folder, name, msg);
		folder_abandon(w->folder, name);
		folder_file_close(w->folder, fd);
		return err;
	}
	w->begun_fd = fd;
	w->begun_sequence = sequence;
	w->synced = w->written_end = w->segment.offset;
	return 0;
}

int wal_segment_publish(const struct wal *w, struct errmsg *msg)
{
	char name[WAL_NAME_MAX];

	wal_name(name, w->begun_sequence);
	return folder_publish(w->folder, w->begun_fd, name, msg);
}

void wal_segment_enter(struct wal *w)
{
	if (w->fd >= 0)
		folder_file_close(w->folder, w->fd);
	w->fd = w->begun_fd;
	w->begun_fd = -1;
	w->files[w->file_count++] = (struct wal_file){ .sequence = w->begun_sequence,
						       .first = w->segment.first };
}

/* Begins the next segment with the next record. */
static int begin_next_segment(struct wal *w, struct errmsg *msg)
{
	uint64_t sequence = w->files[w->file_count - 1].sequence + 1;
	uint8_t salt[SEAL_SALT_LEN];
	struct buf content;
	int err;

	w->files[w->file_count - 1].size = w->size;
	memcpy(w->segment.previous, w->segment.chain, WALRECORD_CHAIN_LEN);
	w->segment.first = w->last + 1;
	w->segment.sequence = (uint32_t)sequence;
	entropy_fill(salt, sizeof(salt));
	buf_init(&content, WALSEGMENT_HEADER + WALRECORD_OVERHEAD);
	walsegment_begin(&w->segment, w->key, salt, &content);
	err = wal_segment_begin(w, sequence, &content, msg);
	buf_done(&content);
	return err;
}

static int fail_log(struct wal *w, int err)
{
	assert(err < 0);
	w->failed = err;
	buf_done(&w->pending);
	return err;
}

int wal_append(struct wal *w, uint64_t number, struct slice body)
{
	if (w->failed)
		return w->failed;
	assert(number == w->last + 1);
	if (body.len > WAL_RECORD_MAX)
		return ERR_LIMIT;
	if (w->pending.len > 0 && w->pending.len + WALRECORD_OVERHEAD + body.len > WAL_PENDING_MAX)
		return ERR_LIMIT;
	walrecord_build(&w->segment, w->synced, body, &w->pending);
	assert(!w->pending.failed);
	w->last = number;
	return 0;
}

/* Writes a mark after the synced records, without syncing it: so if the last record is damaged
 * while the log is idle, recovery does not mistake it for a torn one. */
static int mark_synced(struct wal *w)
{
	walrecord_mark(&w->segment, &w->pending);
	if (folder_write_at(w->folder, w->fd, w->pending.data, w->pending.len, w->synced) < 0)
		return -1;
	buf_reset(&w->pending);
	return 0;
}

static int write_pending(struct wal *w)
{
	uint32_t need = w->segment.offset + WALRECORD_OVERHEAD;

	if (folder_write_at(w->folder, w->fd, w->pending.data, w->pending.len, w->synced) < 0)
		return -1;
	return need > w->size ? grow_segment(w, w->fd, w->segment.offset) : 0;
}

static int is_full(const struct wal *w)
{
	return w->written_end >= w->segment_bytes ||
	       (w->spare > w->size && w->written_end + w->size / END_PART > w->size);
}

/* errno tells why the file could not be written or synced. */
static int fail_file(struct wal *w, struct errmsg *msg)
{
	char name[WAL_NAME_MAX];

	wal_name(name, w->files[w->file_count - 1].sequence);
	fail_log(w, folder_error(w->folder, name, &w->why));
	return errmsg_set(msg, w->failed, "%s", w->why.text);
}

int wal_write(struct wal *w, struct errmsg *msg)
{
	int err;

	assert(!w->written);
	if (w->failed)
		return errmsg_set(msg, w->failed, "%s", w->why.text);
	if (w->pending.len == 0)
		return 0;
	if (write_pending(w) < 0)
		return fail_file(w, msg);
	assert(w->segment.offset == w->synced + w->pending.len);
	w->written = w->last;
	w->written_end = w->segment.offset;
	if (w->pending.len > PENDING_KEEP)
		buf_done(&w->pending);
	buf_reset(&w->pending);
	err = is_full(w) ? begin_next_segment(w, &w->why) : 0;
	if (err < 0) {
		w->written = 0;
		return errmsg_set(msg, fail_log(w, err), "%s", w->why.text);
	}
	return 1;
}

int wal_flush(const struct wal *w)
{
	if (folder_file_sync(w->folder, w->fd) < 0)
		return errno;
	return w->begun_fd >= 0 && wal_segment_publish(w, NULL) < 0 ? errno : 0;
}

int wal_synced(struct wal *w, int error, struct errmsg *msg)
{
	assert(w->written);
	w->synced = w->written_end;
	if (!error)
		w->durable = w->written;
	w->written = 0;
	if (w->failed)
		return errmsg_set(msg, w->failed, "%s", w->why.text);
	errno = error;
	if (error)
		return fail_file(w, msg);
	if (w->begun_fd >= 0)
		wal_segment_enter(w);
	else if (w->pending.len == 0 && mark_synced(w) < 0)
		(void)fail_file(w, NULL);	/* only concerns later records: these are durable */
	if (!w->failed)
		next_prepare(w);
	return 0;
}

int wal_sync(struct wal *w, struct errmsg *msg)
{
	int due = wal_write(w, msg);

	if (due <= 0)
		return due;
	return wal_synced(w, wal_flush(w), msg);
}

/* Removes a segment. Keeps a full one as spare file. */
static int segment_drop(struct wal *w, const struct wal_file *file, struct errmsg *msg)
{
	char name[WAL_NAME_MAX];
	int err;

	wal_name(name, file->sequence);
	if (w->spare || file->size < w->segment_bytes)
		return folder_remove(w->folder, name, msg);
	err = folder_rename(w->folder, name, WAL_SPARE, msg);
	if (err == 0)
		w->spare = file->size;
	if (w->next_fd >= 0) {
		next_close(w);
		folder_abandon(w->folder, WAL_SPARE);
	}
	return err;
}

int wal_drop_before(struct wal *w, uint64_t number, struct errmsg *msg)
{
	uint32_t n = 0;
	int err = 0;

	/* Oldest first, although a crash may undo any of the removals (wal_config.keep). So they
	 * need no sync, for which the event loop would have to wait. */
	while (err == 0 && n + 1 < w->file_count && w->files[n + 1].first <= number) {
		err = segment_drop(w, &w->files[n], msg);
		if (err == 0)
			n++;
	}
	w->file_count -= n;
	memmove(w->files, w->files + n, w->file_count * sizeof(w->files[0]));
	return err;
}

void wal_close(struct wal *w)
{
	if (w->fd >= 0)
		folder_file_close(w->folder, w->fd);
	if (w->begun_fd >= 0)
		folder_file_close(w->folder, w->begun_fd);
	w->fd = w->begun_fd = -1;
	next_close(w);
	buf_done(&w->pending);
	walsegment_done(&w->segment);
}

/* ---- removal ------------------------------------------------------------------------ */

int wal_sequence(const char *name, uint64_t *sequence)
{
	return folder_name_number(name, "wal-", sequence);
}

/* The file to remove next: any that is not a segment, then the newest segment. */
struct goner {
	char name[256];
	uint64_t sequence;
	int segment;
};

static int goner_note(void *arg, const char *name)
{
	struct goner *g = arg;
	uint64_t sequence = 0;
	int segment = wal_sequence(name, &sequence);

	if (strncmp(name, "wal-", 4) != 0)
		return 0;
	if (g->name[0] && segment && (!g->segment || sequence < g->sequence))
		return 0;
	snprintf(g->name, sizeof(g->name), "%s", name);
	g->sequence = sequence;
	g->segment = segment;
	return 0;
}

int wal_remove_all(const struct folder *f, struct errmsg *msg)
{
	int err = 0;

	/* After a crash, the remaining files are the beginning of the log, without a gap. */
	for (;;) {
		struct goner g = { .segment = 0 };

		err = folder_each(f, goner_note, &g, msg);
		if (err < 0 || !g.name[0])
			break;
		err = folder_remove(f, g.name, msg);
		if (err < 0)
			break;
	}
	return err < 0 ? err : folder_sync(f, msg);
}
