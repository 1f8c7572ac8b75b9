/* Implements tar_unpacker.h, as the sink of tar_tree.h. */
#include "applets/daemon/transfer/archives/tar_unpacker.h"
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/restore/mirror.h"

enum { DISK_UNIT_BYTES = 4096 }; /* the allocation unit of most file systems */

static const char *locate_unpacked(const struct tar_unpacker *u, struct slice path, char *out)
{
	const size_t front = strlen(u->top), rest = u->is_bare_file ? 0 : path.len;

	if (front + rest >= PATH_MAX)
		job_fail(ERR_LIMIT, "a path is too long");
	memcpy(out, u->top, front);
	if (rest)
		memcpy(out + front, path.data, rest);
	out[front + rest] = '\0';
	return out;
}

static void create_unpacked(void *context, struct slice name, const struct manifest_entry *e)
{
	struct tar_unpacker *u = context;
	const char *path = locate_unpacked(u, name, u->path);

	if (u->is_bare_file && S_ISDIR(e->numbers[ENTRY_MODE]))
		return;
	u->position = 0;
	u->taken_bytes += S_ISDIR(e->numbers[ENTRY_MODE]) ? DISK_UNIT_BYTES : 0;
	if (S_ISREG(e->numbers[ENTRY_MODE]))
		u->file_fd = job_check(open(path, O_WRONLY | O_CREAT | O_EXCL, 0600), path);
	else
		mirror_create_node(path, e);
	if (u->disk_fd < 0) {
		mirror_drop_acls(path);
		u->disk_fd = job_check(open(path, O_RDONLY | O_NOFOLLOW), path);
	}
	job_check_room(u->job, u->disk_fd); /* an empty file takes an inode */
}

static void write_unpacked(void *context, struct slice bytes, uint64_t offset)
{
	struct tar_unpacker *u = context;

	if (u->position != offset && lseek(u->file_fd, (off_t)offset, SEEK_SET) < 0)
		job_check(-1, u->path);
	job_write(u->job, u->file_fd, bytes);
	u->position = offset + bytes.len;
	u->taken_bytes += (bytes.len + DISK_UNIT_BYTES - 1) / DISK_UNIT_BYTES * DISK_UNIT_BYTES;
	if (u->position % MIRROR_WRITE_BEHIND_BYTES == 0) /* the final sync reports any error */
		(void)sync_file_range(u->file_fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}

static void finish_unpacked(void *context, struct slice name, const struct manifest_entry *e)
{
	struct tar_unpacker *u = context;
	const char *path = locate_unpacked(u, name, u->path);
	const bool is_file = S_ISREG(e->numbers[ENTRY_MODE]);

	if (is_file && u->position != e->numbers[ENTRY_SIZE]) /* it ends with a hole */
		job_check(ftruncate(u->file_fd, (off_t)e->numbers[ENTRY_SIZE]), path);
	if (is_file)
		job_check(close(u->file_fd), path);
	const char *warning = mirror_set_metadata(u->job, path, e);

	u->warning = u->warning ? u->warning : warning;
}

static void link_unpacked(void *context, struct slice name, struct slice target)
{
	struct tar_unpacker *u = context;
	const char *path = locate_unpacked(u, name, u->path);

	job_check(linkat(AT_FDCWD, locate_unpacked(u, target, u->target), AT_FDCWD, path, 0), path);
}

static void remove_unpacked(void *context, struct slice name)
{
	struct tar_unpacker *u = context;

	job_check(unlink(locate_unpacked(u, name, u->path)), u->path);
}

void tar_unpacker_init(struct tar_unpacker *u, struct tar_tree_config config)
{
	static const struct tar_tree_sink sink = { create_unpacked, write_unpacked, finish_unpacked,
						   link_unpacked, remove_unpacked };

	config.manifest_max = MANIFEST_MAX;
	config.keeps = capture_keeps;
	config.sink = &sink;
	config.context = u;
	u->disk_fd = -1;
	tar_tree_init(&u->tree, &config);
}

void tar_unpacker_feed(struct tar_unpacker *u, struct slice bytes)
{
	struct errmsg why = { "" };
	const int err = tar_tree_feed(&u->tree, bytes, &why);

	if (err < 0)
		job_fail(err, "%s", why.text);
}

void tar_unpacker_finish(struct tar_unpacker *u)
{
	struct errmsg why = { "" };
	const int err = tar_tree_finish(&u->tree, &why);

	if (err < 0)
		job_fail(err, "%s", why.text);
}

void tar_unpacker_sync(struct tar_unpacker *u)
{
	tar_tree_done(&u->tree); /* first, or the sync would also write the tree's memory to disk */
	job_check(syncfs(u->disk_fd), u->top);
	close(u->disk_fd);
}
