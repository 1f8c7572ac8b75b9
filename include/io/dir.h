/* dir.h - lists folders, and walks and removes trees. I/O.
 *
 * No other file calls opendir, nftw or their kin; tools/tidy checks that. Names come in the file
 * system's order, without "." and "..". An open folder takes one descriptor and one buffer, however
 * many names it has.
 */
#ifndef SB_IO_DIR_H
#define SB_IO_DIR_H
#include <stdint.h>
#include <sys/stat.h>

struct arena;
struct errmsg;
struct strings;

/* A listing: for (struct dir d = dir_open(path); dir_next(&d);) ... Zeroed, it has no names. */
struct dir {
	int fd; /* read-only: for openat and similar calls; -1 once the folder is closed */
	int error; /* read-only: the errno that ended the listing, or 0 */
	const char *name; /* read-only: the current name, valid until the next call */
	uint64_t inode; /* read-only: the current name's inode number */
	/* read-only: the name is a folder; always 0 on file systems that list no types */
	int is_folder;
	uint32_t at, end; /* private */
	char *records; /* private */
};

/* Opens a folder, through links too. After a failure, the listing has an error and no names. */
struct dir dir_open(const char *path);
/* Works like dir_open, for a name in the folder `fd`, or "." for that folder itself. Refuses a
 * link. */
struct dir dir_open_at(int fd, const char *name);
/* Returns 1 with the next name. At the end or an error, closes the folder and returns 0. If a
 * missing name could do harm, check `error` or dir_close afterwards. */
int dir_next(struct dir *d);
/* Closes the folder if it is still open. Returns 0, or -1 with the listing's error in errno. */
[[nodiscard]] int dir_close(struct dir *d);
/* Returns all names, sorted, in a. 0, or an error of io/file.h. */
[[nodiscard]] int dir_list(struct arena *a, const char *path, struct strings *names,
			   struct errmsg *msg);

enum { DIR_DEPTH_MAX = 256 }; /* the folders that a walk has open; most processes may open 1024 */

enum dir_flag {
	DIR_FOLLOW_TOP = 1, /* the path itself may be a link to the tree */
	DIR_FOLDERS_LAST = 2, /* visits a folder after its content, with only the type in `st` */
	/* Opens each entry, so that no other file can take its place. Not with DIR_FOLDERS_LAST. */
	DIR_PINNED = 4,
};

/* A visitor's result: the walk goes on without the entry's content. Not with DIR_FOLDERS_LAST. */
enum { DIR_SKIP = INT16_MAX };

/* Valid during one visit. */
struct dir_entry {
	/* Check this errno first. If it is set, the walk misses the entry or a part of its content,
	 * and `st` is zeroed. ENOENT: the entry has vanished. ENAMETOOLONG: it lies too deep. */
	int error;
	const char *path; /* the walk's path, and "/NAME" for each level; may exceed PATH_MAX */
	const char *name; /* within folder_fd; the top has the walk's path and AT_FDCWD */
	int folder_fd;
	int fd; /* with DIR_PINNED and no error: an O_PATH descriptor that the visitor must close */
	uint32_t depth; /* 0 for the top */
	struct stat st;
};

/* Visits the path and all below it. Follows no link, even if one replaces a folder meanwhile. A
 * folder that cannot be listed to its end gets an additional visit with the error. Stops at the
 * first result other than 0 and DIR_SKIP, and returns it. flags: of enum dir_flag. */
[[nodiscard]] int dir_walk(const char *path, unsigned flags,
			   int (*visit)(void *context, const struct dir_entry *e), void *context);
/* Removes a file, a link, or as much of a tree as it can. Follows no link, and leaves other file
 * systems alone; a bind mount of the same one counts as a folder. Goes as deep as a path can.
 * Returns 0 if the path is gone or was missing, else -1 with errno. */
[[nodiscard]] int dir_remove(const char *path);
/* Returns when a folder or file was created, in Unix ns; 0 if it is missing, or its file system
 * does not say. A rename keeps that time, and a copy has its own. */
uint64_t dir_birth(const char *path);
/* Returns the id of the path's subvolume on btrfs or ZFS, else 0. A snapshot repeats the inodes and
 * their times, but has another id. Unlike a device's number, the id outlasts a boot. */
uint64_t dir_subvolume(const char *path);
#endif
