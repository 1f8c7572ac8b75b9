/* Implements staging_pool.h. */
#include "applets/daemon/transfer/capture/staging_pool.h"
#include <fcntl.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/capture/freezer.h"
#include "applets/daemon/transfer/job/room.h"
#include "base/bytes.h"
#include "io/clock.h"

enum { MEGABYTE = 1000000, XATTR_NAMES_MAX = 64 << 10 };

int staging_pool(struct capture *capture, struct slice volume)
{
	for (uint32_t i = 0; i < capture->staging_count; i++) {
		if (slice_is(volume, capture->job->order.what->volumes.items[i]))
			return capture->stagings[i].pool;
	}
	return -1;
}

static const char *name_in_pool(const struct manifest_entry *e)
{
	static char name[sizeof("18446744073709551615")];

	(void)snprintf(name, sizeof(name), "%ju", e->numbers[ENTRY_INODE]);
	return name;
}

static void require_staging_room(struct capture *capture, int fd)
{
	if (room_left(capture->job, fd))
		return;
	freezer_release(capture);
	alarm(0);
	for (uint32_t i = 0; i < capture->staging_count; i++)
		job_remove_tree(capture->stagings[i].folder);
	job_fail(ERR_FULL, "the node's disk is too full for a consistent snapshot: make room, or "
			   "give the service the label swarmbox.backup=live");
}

/* Writes only the blocks that differ: the task may be frozen. */
static void update_pool_file(struct capture *capture, int fd, struct volume_reader *r,
			     uint64_t had_bytes)
{
	static char present[MANIFEST_BLOCK];
	static uint64_t read_bytes;
	struct errmsg progress;

	for (struct slice b = volume_reader_next(r); b.len; b = volume_reader_next(r)) {
		off_t at = (off_t)(r->done - b.len);

		read_bytes += b.len;
		errmsg_set(&progress, 0, "%ju MB captured", read_bytes / MEGABYTE);
		job_progress(capture->job, progress.text);
		if ((uint64_t)at >= had_bytes ? b.data == volume_reader_zeros().data :
						pread(fd, present, b.len, at) == (ssize_t)b.len &&
							slice_same(present, b.data, b.len))
			continue;
		if (at)
			require_staging_room(capture, fd);
		for (int n; b.len; b = slice_skip(b, (size_t)n), at += n)
			n = job_check(pwrite(fd, b.data, b.len, at), "write");
	}
	if ((uint64_t)lseek(fd, 0, SEEK_END) != r->done)
		job_check(ftruncate(fd, (off_t)r->done), "write");
}

void staging_pool_file(struct capture *capture, int pool, struct volume_reader *r,
		       const struct manifest_entry *e, struct buf *data)
{
	static char names[XATTR_NAMES_MAX];
	const struct volume_file *f = r->file;
	char version[SHA256_LEN] = "";

	require_staging_room(capture, pool);
	const int fd = job_check(openat(pool, name_in_pool(e), O_RDWR | O_CREAT, 0600), f->name);
	const ssize_t length =
		flistxattr(fd, NULL, 0) > 0 ? flistxattr(fd, names, sizeof(names)) : 0;

	for (const char *name = names; name - names < length; name += strlen(name) + 1) {
		if (capture_keeps(name))
			job_check(fremovexattr(fd, name), f->name);
	}
	if (lseek(fd, 0, SEEK_END) > f->st.st_size) /* a reflink would not shorten the old file */
		job_check(ftruncate(fd, f->st.st_size), f->name);
	if (ioctl(fd, STAGING_POOL_REFLINK, r->fd) == 0)
		close(r->fd);
	else
		update_pool_file(capture, fd, r, (uint64_t)lseek(fd, 0, SEEK_END));
	r->done = (uint64_t)lseek(fd, 0, SEEK_END);
	job_check(close(fd), f->name);
	bytes_put(version, sizeof(uint64_t), (uint64_t)clock_wall_ns());
	for (uint64_t at = 0; at < r->done && !data->failed; at += MANIFEST_BLOCK)
		manifest_append(data, (struct slice){ version, sizeof(version) });
}

void staging_pool_link(int pool, const struct manifest_entry *e, const char *path)
{
	job_check(linkat(pool, name_in_pool(e), AT_FDCWD, path, 0), path);
}
