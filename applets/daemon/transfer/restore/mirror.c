/* Implements mirror.h. An entry is kept if it still has its path, inode, kind and attributes. Only
 * the first name of a hard-linked file can be kept, so a changed block never affects another
 * file. */
#include "applets/daemon/transfer/restore/mirror.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/capture/staging_pool.h"
#include "applets/daemon/transfer/manifest/append_map.h"
#include "applets/daemon/transfer/manifest/manifest_index.h"
#include "base/mem_spill.h"

/* The current entry, or a folder above it. */
struct tree_level {
	struct manifest_entry entry, old;
	uint32_t kept; /* the number of `old`, or HASH_INDEX_NONE */
	size_t path_length;
};

struct mirror {
	struct blocks *blocks;
	/* the folder's previous manifest; is_chosen marks the entries that are kept */
	struct manifest_index old;
	uint32_t volume;
	int pool; /* see staging_pool */
	struct tree_level levels[MANIFEST_DEPTH_MAX + 1];
	char path[PATH_MAX];
	struct append_map links; /* manifest_link_key -> the file's first path */
	const char *zeros_hash; /* of the last block of zeros, or NULL */
	const char *warning;
};

/* Makes the entry the current one. */
static struct tree_level *enter_tree_level(struct mirror *mirror, const struct manifest_entry *e)
{
	struct tree_level *l = &mirror->levels[e->numbers[ENTRY_DEPTH]];

	l->entry = *e;
	if (l > mirror->levels) {
		l->path_length = l[-1].path_length + 1 + e->name.len;
		if (l->path_length >= sizeof(mirror->path))
			job_fail(ERR_LIMIT, "a path is too long");
		mirror->path[l[-1].path_length] = '/';
		memcpy(mirror->path + l[-1].path_length + 1, e->name.data, e->name.len);
	}
	mirror->path[l->path_length] = '\0';
	return l;
}

/* ---- what stays ---- */

/* Returns true if `old`, which is entry number n and has the inode of l's entry, also has its
 * path. */
static bool has_same_path(const struct mirror *mirror, const struct tree_level *l,
			  const struct manifest_entry *old, uint32_t n)
{
	if (old->numbers[ENTRY_DEPTH] != l->entry.numbers[ENTRY_DEPTH])
		return false;
	if (!slice_equal(old->name, l->entry.name))
		return false;
	if (l == mirror->levels)
		return true;
	/* The entry must be inside the kept parent folder. If no parent was kept, `kept` is
	 * HASH_INDEX_NONE, which no number exceeds. */
	return n > l[-1].kept && n < mirror->old.nodes[l[-1].kept].end;
}

/* Returns true if writing blocks and metadata can turn one entry into the other. */
static bool may_update_in_place(const struct manifest_entry *old, const struct manifest_entry *e)
{
	if ((old->numbers[ENTRY_MODE] ^ e->numbers[ENTRY_MODE]) & S_IFMT)
		return false;
	/* set_metadata cannot remove an extended attribute, so the attributes must be equal. */
	if (!slice_equal(old->attributes, e->attributes))
		return false;
	/* A symbolic link cannot get another target. */
	return !S_ISLNK(e->numbers[ENTRY_MODE]) || slice_equal(old->data, e->data);
}

static void find_kept_entry(const struct mirror *mirror, struct tree_level *l)
{
	struct manifest_entry old;
	const uint32_t n = manifest_index_find(&mirror->old, mirror->volume,
					       l->entry.numbers[ENTRY_INODE], &old);
	const bool stays = n != HASH_INDEX_NONE && has_same_path(mirror, l, &old, n) &&
			   may_update_in_place(&old, &l->entry);

	l->kept = stays ? n : HASH_INDEX_NONE;
	l->old = stays ? old : (struct manifest_entry){};
}

static void remove_outdated(struct mirror *mirror, struct manifest_reader r)
{
	struct manifest_entry e;
	struct stat st;

	for (int n = 0; blocks_next(&r, &e) && (e.numbers[ENTRY_DEPTH] || !n); n = 1) {
		struct tree_level *l = enter_tree_level(mirror, &e);

		find_kept_entry(mirror, l);
		if (l->kept != HASH_INDEX_NONE && mirror->old.nodes[l->kept].is_chosen++)
			job_fail(ERR_CORRUPT, "invalid manifest");
	}
	for (uint32_t i = mirror->volume; i < mirror->old.nodes[mirror->volume].end;) {
		const struct manifest_index_node *node = &mirror->old.nodes[i];

		e = manifest_index_entry(&mirror->old, i);
		enter_tree_level(mirror, &e);
		i = node->is_chosen ? i + 1 : node->end;
		if (node->is_chosen || unlink(mirror->path) == 0)
			continue;
		job_remove_tree(mirror->path);
		if (lstat(mirror->path, &st) == 0)
			job_fail(ERR_IO, "%s cannot be removed", mirror->path);
	}
}

/* ---- content ---- */

/* Writes the blocks of the current file that differ from its old content. New blocks of zeros are
 * left as holes. */
static void write_tree_file(struct mirror *mirror, const struct tree_level *l)
{
	const struct slice hashes = l->entry.data, old = l->old.data;
	const int flags = l->kept == HASH_INDEX_NONE ? O_CREAT | O_EXCL : O_NOFOLLOW;
	const int fd = job_check(open(mirror->path, O_WRONLY | flags, 0600), mirror->path);
	off_t position = 0;

	for (size_t at = 0; at < hashes.len; at += SHA256_LEN) {
		const char *present = at < old.len ? old.data + at : mirror->zeros_hash;
		const off_t offset = (off_t)(at / SHA256_LEN) * MANIFEST_BLOCK;

		mem_passed(SHA256_LEN);
		if (present && memcmp(present, hashes.data + at, SHA256_LEN) == 0)
			continue;
		const struct slice block = blocks_read(mirror->blocks, hashes.data + at);

		if (at >= old.len && block.len && !*block.data &&
		    memcmp(block.data, block.data + 1, block.len - 1) == 0) {
			mirror->zeros_hash = hashes.data + at;
			continue;
		}
		if (position != offset && lseek(fd, offset, SEEK_SET) < 0)
			job_check(-1, mirror->path);
		job_write(mirror->blocks->job, fd, block);
		position = offset + (off_t)block.len;
		if (position % MIRROR_WRITE_BEHIND_BYTES == 0)
			(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	}
	if (old.len || (uint64_t)position != l->entry.numbers[ENTRY_SIZE])
		job_check(ftruncate(fd, (off_t)l->entry.numbers[ENTRY_SIZE]), mirror->path);
	close(fd);
}

/* If the entry is another name of a file that was written earlier, makes it a hard link and returns
 * true. */
static bool link_tree_file(struct mirror *mirror, const struct tree_level *l)
{
	uint8_t key[SHA256_LEN];
	const struct slice file = manifest_link_key(&l->entry, key);

	if (!file.len || mirror->pool >= 0)
		return false;
	struct append_map_entry *first = append_map_add(&mirror->links, file);

	if (!first->value) {
		first->value = append_map_copy(&mirror->links, slice_of(mirror->path));
		return false;
	}
	if (l->kept != HASH_INDEX_NONE)
		job_check(unlink(mirror->path), mirror->path);
	job_check(link(first->value, mirror->path), mirror->path);
	return true;
}

void mirror_create_node(const char *path, const struct manifest_entry *e)
{
	/* One byte too long for the kernel, so that a truncated target is refused. */
	char target[PATH_MAX + 1];

	if (S_ISDIR(e->numbers[ENTRY_MODE])) {
		job_check(mkdir(path, 0700), path);
	} else if (S_ISLNK(e->numbers[ENTRY_MODE])) {
		(void)snprintf(target, sizeof(target), "%.*s",
			       e->data.len < PATH_MAX ? (int)e->data.len : PATH_MAX, e->data.data);
		job_check(symlink(target, path), path);
	} else {
		job_check(mkfifo(path, 0600), path);
	}
}

void mirror_drop_acls(const char *path)
{
	(void)lremovexattr(path, "system.posix_acl_access"); /* most files have neither */
	(void)lremovexattr(path, "system.posix_acl_default");
}

static void create_tree_entry(struct mirror *mirror, const struct tree_level *l)
{
	if (!S_ISREG(l->entry.numbers[ENTRY_MODE]))
		mirror_create_node(mirror->path, &l->entry);
	else if (mirror->pool >= 0)
		staging_pool_link(mirror->pool, &l->entry, mirror->path);
	else
		write_tree_file(mirror, l);
	if (l == mirror->levels || l[-1].old.attributes.len)
		mirror_drop_acls(mirror->path);
}

/* ---- metadata ---- */

/* Sets a file's capabilities. A failure only returns a warning, because the data matters more, and
 * because an older swarmbox.service (commit 7f8de1ea) does not grant CAP_SETFCAP. */
static const char *set_capability(struct job *job, const char *path, struct slice value)
{
	static const char *warning; /* only the first, or the arena would grow with each file */

	if (lsetxattr(path, CAPTURE_CAPABILITY, value.data, value.len, 0) == 0)
		return NULL;
	if (!warning)
		warning = arena_printf(
			&job->arena,
			"files such as %.64s have lost their capabilities: %s; set them with "
			"setcap",
			strrchr(path, '/') ? strrchr(path, '/') + 1 : path,
			errno == EPERM ? "swarmbox lacks CAP_SETFCAP, which this version's "
					 "swarmbox.service grants" :
					 strerror(errno));
	return warning;
}

void mirror_set_owner(struct job *job, const char *path, uint32_t uid, uint32_t gid)
{
	uid = owners_map(&job->owners, OWNERS_TO_HOST, OWNERS_USER, uid);
	gid = owners_map(&job->owners, OWNERS_TO_HOST, OWNERS_GROUP, gid);
	job_check(lchown(path, uid, gid), path);
}

/* Sets the file's owner, extended attributes, mode and time. The attributes are set after the
 * owner, because chown removes capabilities. */
static const char *apply_metadata(struct job *job, const char *path, const struct manifest_entry *e,
				  bool maps_ids)
{
	static char mapped[64 << 10]; /* the kernel refuses a longer value */
	const uint64_t *n = e->numbers;
	const struct timespec time = { .tv_sec = (time_t)n[ENTRY_MTIME_S],
				       .tv_nsec = (long)n[ENTRY_MTIME_NS] };
	struct slice rest = e->attributes, name, value;
	const char *warning = NULL;

	if (maps_ids)
		mirror_set_owner(job, path, (uint32_t)n[ENTRY_UID], (uint32_t)n[ENTRY_GID]);
	else
		job_check(lchown(path, (uid_t)n[ENTRY_UID], (gid_t)n[ENTRY_GID]), path);
	while (manifest_cut_string(&rest, &name) && manifest_cut_string(&rest, &value)) {
		/* One byte too long for the kernel, so that a truncated name is refused. */
		char text[NAME_MAX + 2] = "";

		memcpy(text, name.data, name.len <= NAME_MAX ? name.len : NAME_MAX + 1);
		if (maps_ids && value.len && value.len <= sizeof(mapped)) {
			value.data = memcpy(mapped, value.data, value.len);
			owners_map_attribute(&job->owners, OWNERS_TO_HOST, text, mapped, value.len);
		}
		if (strcmp(text, CAPTURE_CAPABILITY) == 0)
			warning = set_capability(job, path, value);
		else if (capture_keeps(text))
			job_check(lsetxattr(path, text, value.data, value.len, 0), path);
	}
	if (!S_ISLNK(n[ENTRY_MODE]))
		job_check(chmod(path, n[ENTRY_MODE] & 07777), path);
	job_check(utimensat(AT_FDCWD, path, (struct timespec[]){ time, time }, AT_SYMLINK_NOFOLLOW),
		  path);
	return warning;
}

const char *mirror_set_metadata(struct job *job, const char *path, const struct manifest_entry *e)
{
	return apply_metadata(job, path, e, true);
}

/* Sets the current entry's metadata. In a backup's staging copy (pool >= 0), the owner keeps the
 * ids from the manifest; elsewhere the ids are mapped for this host. */
static void set_metadata(struct mirror *mirror, const struct tree_level *l)
{
	const char *warning =
		apply_metadata(mirror->blocks->job, mirror->path, &l->entry, mirror->pool < 0);

	mirror->warning = mirror->warning ? mirror->warning : warning;
}

/* Returns true if the entry needs no writing. An entry with extended attributes is always written
 * again, so that the last job reports any warning about them. In a backup's staging copy, that
 * would make restic read the file again. So there the entry's stamp (its recorded ctime) decides:
 * only a stamp proves that staging_pool_file has not touched the file. */
static bool is_entry_unchanged(const struct mirror *mirror, const struct tree_level *l)
{
	const uint64_t stamp = l->entry.numbers[ENTRY_STAMP];

	return memcmp(l->entry.numbers, l->old.numbers, ENTRY_LINKS * sizeof(uint64_t)) == 0 &&
	       manifest_equal(l->entry.data, l->old.data) &&
	       (mirror->pool < 0 ? !l->entry.attributes.len :
				   stamp && stamp == l->old.numbers[ENTRY_STAMP]);
}

static void finish_tree_folder(struct mirror *mirror, const struct tree_level *l)
{
	struct stat st;

	mirror->path[l->path_length] = '\0';
	if (mirror->pool < 0 || !is_entry_unchanged(mirror, l) || lstat(mirror->path, &st) < 0 ||
	    (uint64_t)st.st_mtim.tv_sec != l->entry.numbers[ENTRY_MTIME_S])
		set_metadata(mirror, l);
}

/* Writes all entries of one volume. A folder's metadata is set after its content, because creating
 * the content would change the folder's time, and the content would inherit its ACLs. */
static void write_tree_entries(struct mirror *mirror, struct manifest_reader r)
{
	struct manifest_entry e;
	uint64_t open_count = 0;
	int fd = -1;

	for (int n = 0; blocks_next(&r, &e) && (e.numbers[ENTRY_DEPTH] || !n); n = 1) {
		while (open_count > e.numbers[ENTRY_DEPTH])
			finish_tree_folder(mirror, &mirror->levels[--open_count]);
		struct tree_level *l = enter_tree_level(mirror, &e);
		const int is_folder = S_ISDIR(e.numbers[ENTRY_MODE]);

		find_kept_entry(mirror, l);
		if (!is_folder && (link_tree_file(mirror, l) || is_entry_unchanged(mirror, l)))
			continue;
		if (l->kept == HASH_INDEX_NONE)
			create_tree_entry(mirror, l);
		else if (S_ISREG(e.numbers[ENTRY_MODE]) && mirror->pool < 0)
			write_tree_file(mirror, l);
		if (fd < 0)
			fd = job_check(open(mirror->path, O_RDONLY), mirror->path);
		job_check_room(mirror->blocks->job, fd); /* an empty file takes an inode */
		if (is_folder)
			open_count++;
		else
			set_metadata(mirror, l);
	}
	while (open_count)
		finish_tree_folder(mirror, &mirror->levels[--open_count]);
	/* Free the index first, or syncfs would also write its file-backed memory to the disk. */
	manifest_index_done(&mirror->old);
	append_map_done(&mirror->links);
	if (fd < 0) /* the volume is a single file, and has not changed */
		fd = job_check(open(mirror->path, O_RDONLY), mirror->path);
	job_check(syncfs(fd), mirror->path);
	close(fd);
}

const char *mirror_write(struct blocks *blocks, const char *root, struct manifest_reader from,
			 struct slice old, int pool)
{
	struct mirror mirror = { .blocks = blocks,
				 .pool = pool,
				 .levels[0].path_length = strlen(root) };
	struct manifest_reader first = from;
	struct manifest_entry volume;

	if (snprintf(mirror.path, sizeof(mirror.path), "%s", root) >= PATH_MAX)
		job_fail(ERR_LIMIT, "a path is too long");
	if (!blocks_next(&first, &volume) || manifest_index_init(&mirror.old, old) < 0)
		job_fail(ERR_CORRUPT, "invalid manifest");
	mirror.volume =
		manifest_index_volume(&mirror.old, arena_str(&blocks->job->arena, volume.name));
	if (mirror.volume != HASH_INDEX_NONE)
		remove_outdated(&mirror, from);
	write_tree_entries(&mirror, from);
	return mirror.warning;
}
