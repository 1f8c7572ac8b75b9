/* Implements dir.h. It asks the kernel directly, because the C libraries differ: musl's nftw takes
 * an error for a folder's end, and silently leaves out what lies too deep. Containers may replace
 * any name by a link, so a walk opens each name within its folder's descriptor, never by a path. */
#include "io/dir.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/statfs.h>
#include <unistd.h>
#include "base/timefmt.h"
#include "base/mem.h"
#include "io/file.h"
#include "base/strings.h"

enum {
	RECORDS_BYTES = 8192,
	OPEN_TO_LIST = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
	IS_REMOVAL = 1 << 8, /* an internal flag, in addition to enum dir_flag */
	REMOVE_DEPTH_MAX = FILE_PATH_MAX / 2, /* the deepest level that a path can name */
	REMOVE_PASSES = 3, /* network file systems may skip names while others are removed */
};

/* struct linux_dirent64 of getdents(2) */
struct kernel_entry {
	uint64_t inode, offset;
	uint16_t size;
	uint8_t type;
	char name[];
};

static struct dir begin_listing(int fd)
{
	if (fd < 0)
		return (struct dir){ .fd = -1, .error = errno };
	return (struct dir){ .fd = fd, .records = mem_resize(NULL, RECORDS_BYTES) };
}

struct dir dir_open(const char *path)
{
	return begin_listing(open(path, OPEN_TO_LIST));
}

struct dir dir_open_at(int fd, const char *name)
{
	return begin_listing(openat(fd, name, OPEN_TO_LIST | O_NOFOLLOW));
}

static int read_records(struct dir *d)
{
	const long n = syscall(SYS_getdents64, d->fd, d->records, RECORDS_BYTES);

	if (n < 0 && errno != ENOENT) /* a removed folder is empty */
		d->error = errno;
	d->at = 0;
	d->end = n < 0 ? 0 : (uint32_t)n;
	return n > 0;
}

int dir_next(struct dir *d)
{
	while (d->records && (d->at < d->end || read_records(d))) {
		const struct kernel_entry *r = (const void *)(d->records + d->at);

		d->at += r->size;
		d->name = r->name;
		d->inode = r->inode;
		d->is_folder = r->type == DT_DIR;
		if (strcmp(r->name, ".") != 0 && strcmp(r->name, "..") != 0)
			return 1;
	}
	(void)dir_close(d); /* d->error keeps the error for the caller */
	return 0;
}

int dir_close(struct dir *d)
{
	if (d->records)
		close(d->fd);
	mem_free(d->records);
	*d = (struct dir){ .fd = -1, .error = d->error };
	if (d->error)
		errno = d->error;
	return d->error ? -1 : 0;
}

int dir_list(struct arena *a, const char *path, struct strings *names, struct errmsg *msg)
{
	struct dir d = dir_open(path);

	*names = (struct strings){ 0 };
	while (dir_next(&d)) {
		names->items = arena_grow(a, names->items, names->count, sizeof(*names->items));
		names->items[names->count++] = arena_str(a, slice_of(d.name));
	}
	strings_sort(names);
	return d.error ? errmsg_set(msg, file_code(d.error), "%s: %s", path, strerror(d.error)) : 0;
}

/* ---- trees ---- */

struct tree_walk {
	unsigned flags;
	int (*visit)(void *context, const struct dir_entry *e);
	void *context;
	dev_t device;
	struct buf path;
	uint32_t depth, level_count;
	struct tree_level {
		struct dir names;
		size_t path_length;
	} *levels; /* levels[0] holds only the name of the top entry */
};

/* Returns the entry for the current name of the innermost folder. */
static struct dir_entry current_entry(struct tree_walk *w)
{
	const struct dir *d = &w->levels[w->depth].names;

	w->path.len = w->levels[w->depth].path_length;
	if (w->depth)
		buf_add(&w->path, "/", 1);
	buf_add(&w->path, d->name, strlen(d->name));
	return (struct dir_entry){ 0, buf_str(&w->path), d->name, d->fd, -1, .depth = w->depth };
}

/* Returns 0 or an errno. */
static int stat_entry(struct dir_entry *e, unsigned flags, int follows)
{
	const int how = follows ? 0 : AT_SYMLINK_NOFOLLOW;

	if (!(flags & DIR_PINNED))
		return fstatat(e->folder_fd, e->name, &e->st, how) < 0 ? errno : 0;
	e->fd = openat(e->folder_fd, e->name, O_PATH | O_CLOEXEC | (follows ? 0 : O_NOFOLLOW));
	const int error = e->fd < 0 || fstat(e->fd, &e->st) < 0 ? errno : 0;

	if (error && e->fd >= 0)
		close(e->fd);
	return error;
}

static int enter_entry(struct tree_walk *w)
{
	const int follows = !w->depth && (w->flags & DIR_FOLLOW_TOP);
	struct dir_entry e = current_entry(w);

	e.error = stat_entry(&e, w->flags, follows);
	/* Only a folder's device counts: on an overlay file system, the files have another. */
	if (!S_ISDIR(e.st.st_mode)) {
		const int result = w->visit(w->context, &e);

		return result == DIR_SKIP ? 0 : result;
	}
	if (!w->depth)
		w->device = e.st.st_dev;
	if ((w->flags & IS_REMOVAL) && e.st.st_dev != w->device)
		return 0;
	if (w->depth + 1 == w->level_count)
		w->levels = mem_resize(w->levels, ++w->level_count * sizeof(*w->levels));
	struct dir *names = &w->levels[w->depth + 1].names;

	if (w->depth == (w->flags & IS_REMOVAL ? REMOVE_DEPTH_MAX : DIR_DEPTH_MAX))
		*names = (struct dir){ .fd = -1, .error = ENAMETOOLONG };
	else if (w->flags & DIR_PINNED)
		*names = dir_open_at(e.fd, ".");
	else
		*names = follows ? dir_open(e.name) : dir_open_at(e.folder_fd, e.name);
	w->levels[++w->depth].path_length = w->path.len;
	const int result = w->flags & DIR_FOLDERS_LAST ? 0 : w->visit(w->context, &e);

	if (result != DIR_SKIP)
		return result;
	(void)dir_close(&w->levels[w->depth--].names); /* the visitor skips this folder's content */
	return 0;
}

static int leave_level(struct tree_walk *w)
{
	const int error = w->levels[w->depth--].names.error;
	struct dir_entry e = current_entry(w);

	e.error = error;
	const int result = error ? w->visit(w->context, &e) : 0;

	if (result || !(w->flags & DIR_FOLDERS_LAST))
		return result;
	e.error = 0;
	e.st.st_mode = S_IFDIR;
	return w->visit(w->context, &e);
}

int dir_walk(const char *path, unsigned flags,
	     int (*visit)(void *context, const struct dir_entry *e), void *context)
{
	struct tree_walk w = {
		.flags = flags, .visit = visit, .context = context, .level_count = 1
	};

	w.levels = mem_new(sizeof(*w.levels));
	w.levels[0].names = (struct dir){ .fd = AT_FDCWD, .name = path };
	/* large enough for any path */
	buf_init(&w.path, strlen(path) + (size_t)REMOVE_DEPTH_MAX * RECORDS_BYTES);
	int result = enter_entry(&w);

	while (w.depth && !result)
		result = dir_next(&w.levels[w.depth].names) ? enter_entry(&w) : leave_level(&w);
	while (w.depth)
		(void)dir_close(&w.levels[w.depth--].names); /* the visitor needs no more names */
	buf_done(&w.path);
	mem_free(w.levels);
	return result;
}

/* Removes one entry of the tree, and records the first cause of a failure. Returns 1 once the
 * tree's top folder is gone. */
static int remove_entry(void *context, const struct dir_entry *e)
{
	const int how = S_ISDIR(e->st.st_mode) ? AT_REMOVEDIR : 0;
	int *cause = context;

	if (e->error == ENOENT || unlinkat(e->folder_fd, e->name, how) == 0 || errno == ENOENT)
		return !e->depth;
	if (!*cause)
		*cause = e->error ? e->error : errno;
	return 0;
}

int dir_remove(const char *path)
{
	int cause = 0;

	for (int i = 0; i < REMOVE_PASSES; i++) {
		if (dir_walk(path, IS_REMOVAL | DIR_FOLDERS_LAST, remove_entry, &cause))
			return 0;
	}
	errno = cause;
	return -1;
}

uint64_t dir_birth(const char *path)
{
	struct statx st = { 0 };

	if (statx(AT_FDCWD, path, 0, STATX_BTIME, &st) < 0 || !(st.stx_mask & STATX_BTIME))
		return 0;
	return (uint64_t)st.stx_btime.tv_sec * SECOND_NS + st.stx_btime.tv_nsec;
}

uint64_t dir_subvolume(const char *path)
{
	constexpr uint32_t btrfs_type = 0x9123683e; /* statfs(2) */
	constexpr uint32_t zfs_type = 0x2fc12fc1;
	struct statfs disk;
	uint64_t id = 0;

	static_assert(sizeof(disk.f_fsid) == sizeof(id));
	if (statfs(path, &disk) == 0 &&
	    ((uint32_t)disk.f_type == btrfs_type || (uint32_t)disk.f_type == zfs_type))
		memcpy(&id, &disk.f_fsid, sizeof(id));
	return id;
}
