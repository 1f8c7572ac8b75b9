/*
 * Reads the volumes twice: first while the container runs, then while it is frozen. The second pass
 * reads only files that may have changed, and stores only blocks that differ. It never waits for
 * the network or for a sync. Implements the capture part of job.h.
 *
 * Easy to get wrong: the container may replace any name by a link or a device at any time. So each
 * name is opened once, with O_PATH, and everything else goes through that descriptor.
 */
#include "applets/transfer/job.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "base/map.h"
#include "base/timefmt.h"
#include "io/clock.h"

/* Two changes within this time may have the same ctime. */
#define SETTLED_NS (2 * SECOND_NS)
enum { INNER_PATH_MAX = 3500 };	/* unpack.c uses whole paths, and Linux allows 4096 bytes */

struct capture {
	struct slice old;	/* the previous manifest */
	struct map files;	/* inode -> the start of its entry there */
	struct buf out, attributes, data;
	int is_unsettled;	/* some entry has no stamp */
	char bytes[MANIFEST_BLOCK];
};

int capture_keeps(const char *attribute)
{
	return strncmp(attribute, "user.", 5) == 0 || strncmp(attribute, "system.posix", 12) == 0;
}

static void capture_attributes(struct capture *c, const char *path)
{
	char *value = c->bytes + MANIFEST_BLOCK / 2;	/* Linux allows 64 KiB for either */
	ssize_t size = listxattr(path, c->bytes, MANIFEST_BLOCK / 2);

	for (const char *name = c->bytes; name - c->bytes < size; name += strlen(name) + 1) {
		ssize_t n = getxattr(path, name, value, MANIFEST_BLOCK / 2);

		if (n < 0 || !capture_keeps(name))
			continue;
		manifest_add_string(&c->attributes, slice_of(name));
		manifest_add_string(&c->attributes, (struct slice){ value, (size_t)n });
	}
}

/* Puts the file's hashes into c->data. */
static void capture_file(struct capture *c, const char *path, struct manifest_entry *e)
{
	const char *at = map_get(&c->files, map_id_key(&e->numbers[ENTRY_INODE]));
	uint64_t *stamp = &e->numbers[ENTRY_STAMP], *size = &e->numbers[ENTRY_SIZE], done = 0;
	struct manifest_entry old = { 0 };
	int fd;

	if (at)
		blocks_next(&(struct manifest_reader){
			slice_skip(c->old, (size_t)(at - c->old.data)), MANIFEST_DEPTH_MAX }, &old);
	if (*stamp && *stamp == old.numbers[ENTRY_STAMP] && *size == old.numbers[ENTRY_SIZE] &&
	    (job_state.is_frozen || blocks_have(old.data))) {
		buf_add_slice(&c->data, old.data);
		return;
	}
	fd = job_check(open(path, O_RDONLY | O_NONBLOCK), e->name.data);
	/* A write through mmap changes the ctime only if the page was clean. */
	if (job_state.is_frozen || (*stamp && fdatasync(fd) < 0))
		*stamp = 0;
	while (done < *size && done % MANIFEST_BLOCK == 0 && !c->data.failed) {
		struct slice block = { c->bytes, (size_t)job_check(
			read(fd, c->bytes, MANIFEST_BLOCK), e->name.data) };

		if (!block.len)
			break;
		done += block.len;
		if (c->data.len < old.data.len &&
		    slice_equal(block, blocks_peek(old.data.data + c->data.len)))
			buf_add(&c->data, old.data.data + c->data.len, SHA256_LEN);
		else
			buf_add_slice(&c->data, blocks_add(block));
	}
	if (done != *size && job_state.is_frozen)
		job_fail(ERR_IO, "%s: changes outside the task, or cannot be read", e->name.data);
	*size = done;
	close(fd);
}

/* Adds the file at fd, and closes fd. Returns the open folder if it is one, else NULL. */
static DIR *capture_entry(struct capture *c, int fd, const char *name, uint64_t depth)
{
	struct manifest_entry e;
	DIR *folder = NULL;
	struct stat st;
	char path[32];
	int64_t ctime_ns;

	job_check(fstat(job_check(fd, name), &st), name);
	ctime_ns = st.st_ctim.tv_sec * SECOND_NS + st.st_ctim.tv_nsec;
	e = (struct manifest_entry){ .name = slice_of(name), .numbers = {
		depth, st.st_mode, st.st_uid, st.st_gid, (uint64_t)st.st_mtim.tv_sec,
		(uint64_t)st.st_mtim.tv_nsec, (uint64_t)st.st_size, st.st_nlink, st.st_ino,
		imaxabs(clock_wall_ns() - ctime_ns) > SETTLED_NS ? (uint64_t)ctime_ns : 0 } };
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	buf_reset(&c->data);
	buf_reset(&c->attributes);
	if (S_ISLNK(st.st_mode))
		buf_add(&c->data, c->bytes,
			(size_t)job_check(readlinkat(fd, "", c->bytes, MANIFEST_BLOCK), name));
	else
		capture_attributes(c, path);
	if (S_ISREG(st.st_mode))
		capture_file(c, path, &e);
	if (S_ISDIR(st.st_mode)) {
		folder = opendir(path);
		job_check(folder ? 0 : -1, name);
	}
	close(fd);
	e.attributes = buf_slice(&c->attributes);
	e.data = buf_slice(&c->data);
	c->is_unsettled |= !e.numbers[ENTRY_STAMP];
	if (!S_ISSOCK(st.st_mode) && !S_ISCHR(st.st_mode) && !S_ISBLK(st.st_mode))
		manifest_add(&c->out, &e);
	if (c->out.failed || c->data.failed || (folder && depth == MANIFEST_DEPTH_MAX))
		job_fail(ERR_LIMIT, "the volume is too large, or its folders are too deep");
	return folder;
}

static void capture_tree(struct capture *c, const char *name, const char *path)
{
	DIR *folders[MANIFEST_DEPTH_MAX + 1];
	size_t lengths[MANIFEST_DEPTH_MAX + 1] = { 0 };
	unsigned depth = 1;

	folders[0] = capture_entry(c, job_check(open(path, O_PATH | O_DIRECTORY), path), name, 0);
	while (depth) {
		const struct dirent *e;
		int fd;

		errno = 0;
		e = readdir(folders[depth - 1]);
		job_check(-errno, path);
		if (!e)
			closedir(folders[--depth]);
		if (!e || strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0)
			continue;
		lengths[depth] = lengths[depth - 1] + 1 + strlen(e->d_name);
		if (lengths[depth] > INNER_PATH_MAX)
			job_fail(ERR_LIMIT, "a path is too long");
		fd = openat(dirfd(folders[depth - 1]), e->d_name, O_PATH | O_NOFOLLOW);
		if (fd < 0 && errno == ENOENT)
			continue;
		folders[depth] = capture_entry(c, fd, e->d_name, depth);
		depth += folders[depth] != NULL;
	}
}

static struct slice capture_pass(struct capture *c, struct slice old, const char **paths,
				 int freezes)
{
	const struct transfer *x = job_state.order.what;
	struct manifest_reader r = blocks_reader(old);
	struct manifest_entry e;

	c->old = old;
	map_init(&c->files);
	for (const char *at = r.rest.data; blocks_next(&r, &e); at = r.rest.data) {
		if (S_ISREG(e.numbers[ENTRY_MODE]))
			map_set(&c->files, map_id_key(&e.numbers[ENTRY_INODE]),
				(void *)(uintptr_t)at);
	}
	buf_init(&c->out, MANIFEST_MAX);
	buf_add_uint(&c->out, MANIFEST_HEAD, x->generation);
	if (freezes)
		freezer_freeze();
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		if (paths[i])
			capture_tree(c, x->volumes.items[i], paths[i]);
	}
	freezer_thaw(job_state.frozen_link);
	alarm(0);
	job_state.is_frozen = 0;
	map_done(&c->files);
	blocks_sync();
	return buf_slice(&c->out);
}

struct slice capture_volumes(struct slice old_manifest)
{
	const struct strings *names = &job_state.order.what->volumes;
	const char **paths = arena_array(&job_state.arena, names->count, sizeof(*paths));
	struct capture *c = arena_new(&job_state.arena, sizeof(*c));
	struct slice first;

	for (uint32_t i = 0; i < names->count; i++) {
		paths[i] = job_volume(names->items[i])->root;
		if (paths[i])
			unpack_mark(paths[i]);
	}
	buf_init(&c->attributes, MANIFEST_MAX);
	buf_init(&c->data, MANIFEST_MAX);
	first = capture_pass(c, old_manifest, paths, 0);
	if (first.len == MANIFEST_HEAD)		/* the last copy is better than an empty copy */
		job_fail(ERR_IO, "the volume does not exist");
	if (!job_state.order.container || (!c->is_unsettled && slice_equal(first, old_manifest)))
		return first;
	return capture_pass(c, first, paths, 1);
}
