/* Implements volume_reader.h, and capture_keeps of capture.h. */
#include "applets/daemon/transfer/capture/volume_reader.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/job/measure.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "io/dir.h"
#include "applets/lib/model/tracked.h"

/* Two changes within this time may have the same ctime. */
#define SETTLED_NS (2 * SECOND_NS)

enum {
	/* every this many files, sync the whole file system, which is faster than syncing each
	 * file */
	SINGLE_SYNCS = 64,
	/* Linux's limit for an extended attribute's value, and for the list of names */
	ATTRIBUTE_MAX = 64 << 10,
};

/* ---- entries ---- */

int capture_keeps(const char *attribute)
{
	return strncmp(attribute, "user.", 5) == 0 || strncmp(attribute, "system.posix", 12) == 0 ||
	       strcmp(attribute, CAPTURE_CAPABILITY) == 0;
}

const char *volume_reader_find_store(struct job *job, const char *volume)
{
	const struct transfer *x = job->order.what;
	const char *store = tracked_object_store(&job->arena, volume);
	struct stat st;

	if (!store || x->action != TRANSFER_SEND ||
	    lstat(arena_printf(&job->arena, "%s/" TRACKED_IN_COPY, volume), &st) == 0 ||
	    lstat(arena_printf(&job->arena, "%s/" TRACKED_INDEX, store), &st) < 0)
		return NULL;
	return lstat(store, &st) == 0 && S_ISDIR(st.st_mode) ? store : NULL;
}

void volume_reader_check_top(const char *volume, const struct stat *st)
{
	if (!S_ISDIR(st->st_mode) && !(S_ISREG(st->st_mode) && *volume == '/'))
		job_fail(ERR_IO, "%s: %s", volume, strerror(ENOTDIR));
}

bool volume_reader_is_in_memory(int fd)
{
	struct statfs disk;

	job_check(fstatfs(fd, &disk), "statfs");
	return (uint32_t)disk.f_type == TMPFS_MAGIC || (uint32_t)disk.f_type == RAMFS_MAGIC;
}

int64_t volume_reader_ctime_ns(const struct stat *st)
{
	return st->st_ctim.tv_sec * SECOND_NS + st->st_ctim.tv_nsec;
}

struct manifest_entry volume_reader_describe(struct job *job, const struct volume_file *f)
{
	const struct stat *st = &f->st;
	const struct owners *owners = &job->owners;
	int is_settled = imaxabs(clock_wall_ns() - volume_reader_ctime_ns(st)) > SETTLED_NS;

	return (struct manifest_entry){
		.name = slice_of(f->name),
		.numbers = { f->depth, st->st_mode,
			     owners_map(owners, OWNERS_FROM_HOST, OWNERS_USER, st->st_uid),
			     owners_map(owners, OWNERS_FROM_HOST, OWNERS_GROUP, st->st_gid),
			     (uint64_t)st->st_mtim.tv_sec, (uint64_t)st->st_mtim.tv_nsec,
			     (uint64_t)st->st_size, st->st_nlink,
			     manifest_inode(f->volume_device, st->st_dev, st->st_ino),
			     is_settled ? (uint64_t)volume_reader_ctime_ns(st) : 0 },
	};
}

static const char *path_of_source(const struct volume_file *f)
{
	static char path[32];

	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", f->fd);
	return path;
}

void volume_reader_complete(struct job *job, const struct volume_file *f, struct manifest_entry *e)
{
	static char names[ATTRIBUTE_MAX], value[ATTRIBUTE_MAX];
	static struct buf attributes;

	if (S_ISLNK(f->st.st_mode)) {
		int n = job_check(readlinkat(f->fd, "", value, sizeof(value)), f->name);

		e->data = (struct slice){ value, (size_t)n };
		return;
	}
	const char *path = path_of_source(f);
	/* Ask for the list's size first. The kernel allocates as much as the buffer's size for each
	 * call, and most files have no attributes. */
	ssize_t size = listxattr(path, NULL, 0) > 0 ? listxattr(path, names, sizeof(names)) : 0;

	buf_done(&attributes);
	buf_init(&attributes, MANIFEST_MAX);
	for (const char *name = names; name - names < size; name += strlen(name) + 1) {
		ssize_t n = capture_keeps(name) ? getxattr(path, name, value, sizeof(value)) : -1;

		if (n < 0)
			continue;
		owners_map_attribute(&job->owners, OWNERS_FROM_HOST, name, value, (size_t)n);
		manifest_add_string(&attributes, slice_of(name));
		manifest_add_string(&attributes, (struct slice){ value, (size_t)n });
	}
	e->attributes = buf_slice(&attributes);
}

/* ---- a file's content ---- */

/*
 * Returns true if each write that the next read misses will alter the file's ctime.
 *
 * A write through mmap alters it only if the page was clean, so the pages are written back first.
 * A write(2) alters it at its beginning, and may last long; SEEK_DATA waits for the inode's lock.
 */
static bool earn_stamp(struct job *job, int fd, const struct volume_file *f)
{
	static int64_t synced_ns; /* when the last sync of that file system began; 0: never */
	static dev_t synced_device;
	static uint32_t sync_count;

	if (job->is_frozen || f->is_in_memory)
		return false;
	if (!f->st.st_size)
		return true;
	/* Called only to wait for the inode's lock; the resulting position does not matter. */
	(void)lseek(fd, 0, SEEK_DATA);
	if (synced_ns && synced_device == f->st.st_dev &&
	    volume_reader_ctime_ns(&f->st) < synced_ns - SETTLED_NS)
		return true;
	if (++sync_count % SINGLE_SYNCS == 0) {
		int64_t began_ns = clock_wall_ns();

		synced_ns = syncfs(fd) == 0 ? began_ns : 0;
		synced_device = f->st.st_dev;
	}
	return fdatasync(fd) == 0;
}

struct volume_reader volume_reader_open(struct job *job, const struct volume_file *f,
					uint64_t *stamp)
{
	int fd = job_check(open(path_of_source(f), O_RDONLY | O_NONBLOCK | O_CLOEXEC), f->name);

	if (*stamp && !earn_stamp(job, fd, f))
		*stamp = 0;
	return (struct volume_reader){ .file = f, .fd = fd };
}

void volume_reader_check_size(const struct volume_file *f, uint64_t *total_bytes)
{
	const uint64_t size = S_ISREG(f->st.st_mode) ? (uint64_t)f->st.st_size : 0;

	/* Divide a hard-linked file's size by its number of names, because the walk visits it once
	 * for each name. */
	*total_bytes += f->st.st_nlink > 1 ? size / f->st.st_nlink : size;
	if (size > MANIFEST_DATA_MAX || *total_bytes > MANIFEST_DATA_MAX)
		job_fail(ERR_LIMIT,
			 "%s: with this file of %ju GB, the data exceeds the limit of %ju GB for a "
			 "copy or a move; the holes of a sparse file count, too",
			 f->name, size >> 30, (uintmax_t)(MANIFEST_DATA_MAX >> 30));
}

struct slice volume_reader_zeros(void)
{
	static char zeros[MANIFEST_BLOCK]; /* as a constant, it would take room in the binary */

	return (struct slice){ zeros, MANIFEST_BLOCK };
}

static bool is_in_hole(struct volume_reader *r)
{
	if (r->is_after_zeros && r->hole_end <= r->done) {
		off_t data = lseek(r->fd, (off_t)r->done, SEEK_DATA);

		if (data < 0 && errno == ENXIO)
			data = r->file->st.st_size;
		r->hole_end = data < 0 ? 0 : (uint64_t)data;
	}
	return r->done + MANIFEST_BLOCK <= r->hole_end;
}

struct slice volume_reader_next(struct volume_reader *r)
{
	static char bytes[MANIFEST_BLOCK];
	struct slice block = { bytes, 0 };
	int has_more = r->done < (uint64_t)r->file->st.st_size && r->done % MANIFEST_BLOCK == 0;

	if (has_more && is_in_hole(r)) {
		block = volume_reader_zeros();
	} else if (has_more) {
		block.len = (size_t)job_check(pread(r->fd, bytes, sizeof(bytes), (off_t)r->done),
					      r->file->name);
		r->is_after_zeros = slice_equal(block, volume_reader_zeros());
		block = r->is_after_zeros ? volume_reader_zeros() : block;
	}
	if (!block.len)
		close(r->fd);
	r->done += block.len;
	return block;
}

/* ---- the walk ---- */

struct source_visitor {
	struct job *job;
	const char *volume;
	size_t root_length;
	void (*visit)(void *context, const struct volume_file *f);
	void *context;
	struct volume_file file;
	int is_in_memory[MANIFEST_DEPTH_MAX + 1]; /* for each depth: its entries are on tmpfs */
};

static int visit_source(void *context, const struct dir_entry *e)
{
	struct source_visitor *v = context;
	struct volume_file *f = &v->file;

	if (e->error == ENOENT && e->depth)
		return 0;
	const struct container_mount *m = container_mounts_find(v->job, e->folder_fd, e->name);

	if (m && !e->depth)
		job_fail(ERR_UNSUPPORTED, "a container's mount hides %s: unmount it first",
			 m->path);
	const bool is_skipped = m || strcmp(e->name, OLD_DATA_FOLDER) == 0;

	if (is_skipped && !e->error && e->fd >= 0)
		close(e->fd);
	if (is_skipped)
		return DIR_SKIP;
	job_check_entry(e);
	if (strlen(e->path + v->root_length) > VOLUME_READER_PATH_MAX)
		job_fail(ERR_LIMIT, "a path is too long");
	if (S_ISDIR(e->st.st_mode)) {
		if (e->depth == MANIFEST_DEPTH_MAX)
			job_fail(ERR_LIMIT, "%s: the folders are too deep", e->name);
		v->is_in_memory[e->depth + 1] = e->fd >= 0 && volume_reader_is_in_memory(e->fd);
	} else if (!e->depth) {
		volume_reader_check_top(v->volume, &e->st);
		v->is_in_memory[0] = e->fd >= 0 && volume_reader_is_in_memory(e->fd);
	}
	if (!e->depth)
		f->volume_device = e->st.st_dev;
	f->fd = e->fd;
	f->st = e->st;
	f->depth = e->depth;
	f->is_in_memory = v->is_in_memory[e->depth];
	(void)snprintf(f->name, sizeof(f->name), "%s", e->depth ? e->name : v->volume);
	if (manifest_keeps(f->st.st_mode))
		v->visit(v->context, f);
	else if (f->fd >= 0)
		close(f->fd);
	return 0;
}

void volume_reader_walk(struct job *job, const char *volume, const char *root,
			void (*visit)(void *context, const struct volume_file *f), void *context)
{
	struct source_visitor v = { job, volume, strlen(root), visit, .context = context };

	/* an error fails the job */
	(void)dir_walk(root, DIR_FOLLOW_TOP | DIR_PINNED, visit_source, &v);
}

void volume_reader_list(struct job *job, const char *volume, const char *root,
			void (*visit)(void *context, const struct volume_file *f), void *context)
{
	struct source_visitor v = { job, volume, strlen(root), visit, .context = context };

	(void)dir_walk(root, DIR_FOLLOW_TOP, visit_source, &v); /* an error fails the job */
}
