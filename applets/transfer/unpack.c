/*
 * Writes the last whole copy into the volumes. Implements unpack_volumes of job.h.
 *
 * A forged manifest cannot write outside the volume: each entry is created exclusively, in a folder
 * that this job has created. That folder replaces the volume's folder only when it is whole.
 */
#include "applets/transfer/job.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/transfer/steps.h"
#include "base/bytes.h"
#include "base/map.h"

/* Leaves holes for blocks of zeros. */
static void unpack_file(const struct manifest_entry *e, const char *path)
{
	int fd = job_check(open(path, O_WRONLY | O_CREAT | O_EXCL, 0600), path);

	for (size_t at = 0; at < e->data.len; at += SHA256_LEN) {
		struct slice block = blocks_read(e->data.data + at);

		if (!block.len || *block.data || memcmp(block.data, block.data + 1, block.len - 1))
			job_write(fd, block);
		else
			(void)lseek(fd, (off_t)block.len, SEEK_CUR);
	}
	job_check(ftruncate(fd, (off_t)e->numbers[ENTRY_SIZE]), path);
	close(fd);
}

/* links: manifest_link_key -> the file's first path. */
static void create_entry(const struct manifest_entry *e, const char *path, struct map *links)
{
	uint8_t key[SHA256_LEN];
	struct slice file = manifest_link_key(e, key);
	uint64_t mode = e->numbers[ENTRY_MODE];

	if (S_ISDIR(mode)) {
		job_check(mkdir(path, 0700), path);
	} else if (S_ISLNK(mode)) {
		job_check(symlink(arena_str(&job_state.arena, e->data), path), path);
	} else if (S_ISFIFO(mode)) {
		job_check(mkfifo(path, 0600), path);
	} else if (map_get(links, file)) {
		job_check(link(map_get(links, file), path), path);
	} else {
		unpack_file(e, path);
		if (file.len)
			map_set(links, file, arena_str(&job_state.arena, slice_of(path)));
	}
}

/* The first file that has lost its capabilities, and why; else NULL. */
static const char *lost_capability;

/* Data matters more than these. A unit of 7f8de1ea withholds the right to set them. */
static void set_capability(const struct manifest_entry *e, const char *path, struct slice value)
{
	if (lsetxattr(path, CAPTURE_CAPABILITY, value.data, value.len, 0) == 0 || lost_capability)
		return;
	lost_capability = arena_printf(&job_state.arena,
		"files such as %.*s have lost their capabilities: %s; set them with setcap",
		e->name.len < 64 ? (int)e->name.len : 64, e->name.data,
		errno == EPERM ? "swarmbox lacks CAP_SETFCAP, which this version's "
				 "swarmbox.service grants" : strerror(errno));
}

/* Attributes follow the owner, because chown removes capabilities. */
static void set_metadata(const struct manifest_entry *e, const char *path)
{
	const uint64_t *n = e->numbers;
	const struct timespec time = { .tv_sec = (time_t)n[ENTRY_MTIME_S],
				       .tv_nsec = (long)n[ENTRY_MTIME_NS] };
	struct slice rest = e->attributes, name, value;

	job_check(lchown(path, (uid_t)n[ENTRY_UID], (gid_t)n[ENTRY_GID]), path);
	while (manifest_cut_string(&rest, &name) && manifest_cut_string(&rest, &value)) {
		const char *text = arena_str(&job_state.arena, name);

		if (strcmp(text, CAPTURE_CAPABILITY) == 0)
			set_capability(e, path, value);
		else if (capture_keeps(text))
			job_check(lsetxattr(path, text, value.data, value.len, 0), path);
	}
	if (!S_ISLNK(n[ENTRY_MODE]))
		job_check(chmod(path, n[ENTRY_MODE] & 07777), path);
	job_check(utimensat(AT_FDCWD, path, (struct timespec[]){ time, time }, AT_SYMLINK_NOFOLLOW),
		  path);
}

void unpack_mark(const char *root)
{
	struct errmsg why;

	if (marks_is_replacing(root))
		(void)marks_settle(root);
	if (job_state.order.what->action == TRANSFER_EXPORT)
		return;
	if (marks_write(root, 0, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}

/* from: at the volume's own entry. Metadata comes last, because new files change their folder. */
static void unpack_tree(struct manifest_reader from, const char *root)
{
	size_t ends[MANIFEST_DEPTH_MAX + 1];	/* length of the path at each depth */
	struct manifest_entry e;
	struct map links;
	struct buf path;
	int fd = -1;

	map_init(&links);
	buf_init(&path, MANIFEST_MAX);
	for (int is_created = 0; is_created <= 1; is_created++) {
		struct manifest_reader r = from;

		for (int n = 0; blocks_next(&r, &e) && (e.numbers[ENTRY_DEPTH] || !n); n++) {
			path.len = n ? ends[e.numbers[ENTRY_DEPTH] - 1] : 0;
			if (n)
				buf_printf(&path, "/%.*s", SLICE_ARGS(e.name));
			else
				buf_add_str(&path, root);
			ends[e.numbers[ENTRY_DEPTH]] = path.len;
			if (is_created)
				set_metadata(&e, buf_str(&path));
			else
				create_entry(&e, buf_str(&path), &links);
			fd = fd < 0 ? open(root, O_RDONLY) : fd;
			job_check_room(fd);	/* an empty file takes an inode */
		}
	}
	job_check(syncfs(fd), root);
}

/* Returns the volume's name if the entry is the root of one of the order's volumes, else NULL. */
static const char *volume_of_entry(const struct manifest_entry *e)
{
	const char *name = e->numbers[ENTRY_DEPTH] ? NULL : arena_str(&job_state.arena, e->name);

	return name && strings_have(&job_state.order.what->volumes, name) ? name : NULL;
}

static int is_marked(const char *volume)
{
	const char *root = job_volume(volume)->root;

	return root && marks_read(root);
}

int unpack_is_needed(struct slice manifest)
{
	const struct transfer *x = job_state.order.what;
	struct manifest_reader r = blocks_reader(manifest);
	struct manifest_entry e;

	if (bytes_get_u64(manifest.data) != x->generation) {
		for (uint32_t i = 0; i < x->volumes.count; i++) {
			if (!is_marked(x->volumes.items[i]))
				return x->is_copied;
		}
		return 0;
	}
	while (blocks_next(&r, &e)) {
		const char *name = volume_of_entry(&e);

		if (name && !is_marked(name))
			return 1;
	}
	return 0;
}

static void restore_volume(struct manifest_reader from, const char *name, const char *root)
{
	unpack_tree(from, marks_fresh(root));
	job_state.note = arena_printf(&job_state.arena, "volume %s is restored", name);
	marks_replace(root);
	if (lost_capability)
		job_state.note = arena_printf(&job_state.arena, "%s; %s", job_state.note,
					      lost_capability);
}

/* Returns 1 if the order can use this copy. */
static int is_wanted_copy(struct slice manifest)
{
	const struct transfer *x = job_state.order.what;
	uint64_t generation = bytes_get_u64(manifest.data);

	if (job_state.order.is_ordered && generation > x->generation)
		job_fail(ERR_STALE, "this node has a newer copy than the managers know");
	steps_require();
	if (x->restores ? generation >= x->restores : generation == x->generation)
		return 1;
	if (x->restores || session_is_volume_duty(x))
		job_fail(ERR_NO_COPY, SESSION_COPY_LOST);
	return 0;
}

void unpack_volumes(void)
{
	const struct transfer *x = job_state.order.what;
	int is_alone = session_is_volume_duty(x), is_in_copy = 0;
	struct manifest_reader r;
	struct manifest_entry e;
	struct slice manifest;

	blocks_enter();
	manifest = blocks_open();
	if (is_alone && is_wanted_copy(manifest))
		chores_create();
	job_find_volumes();
	rights_restore();
	r = blocks_reader(manifest);
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		if (job_state.volumes[i].root && marks_settle(job_state.volumes[i].root))
			marks_refuse_newer(job_state.volumes[i].root);
	}
	if (!is_wanted_copy(manifest)) {
		if (unpack_is_needed(manifest))
			job_fail(ERR_NO_VOLUME, SESSION_VOLUME_LOST);
		return;
	}
	for (struct manifest_reader at = r; blocks_next(&r, &e); at = r) {
		const char *name = volume_of_entry(&e), *root;

		if (!name || (!x->restores && !is_alone && is_marked(name)))
			continue;
		is_in_copy = 1;
		root = chores_outdated(name);
		if (root)
			restore_volume(at, name, root);
	}
	if (!is_in_copy && x->step)
		job_fail(ERR_NO_COPY, SESSION_COPY_LOST);
	/* The volume has joined its group after this copy, or its last home never created it. */
	if (is_alone && !is_in_copy && chores_outdated(x->volumes.items[0]))
		chores_empty(x->volumes.items[0], job_state.volumes[0].root);
}
