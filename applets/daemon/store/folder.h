/* folder.h - an open folder, and writing files in it atomically. I/O.
 *
 * System errors become ERR_FULL (no space, quota, file size limit), ERR_DENIED, ERR_NOT_FOUND, or
 * ERR_IO for all others, with a message that names the file.
 */
#ifndef SB_APPLETS_STORE_FOLDER_H
#define SB_APPLETS_STORE_FOLDER_H
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include "base/buf.h"
#include "base/err.h"
#include "io/file.h"

/*
 * The file system calls that the log and the snapshots need. The simulator provides its own, with a
 * disk that tears writes and loses bits. On failure they return a negative number and set errno.
 */
struct folder_ops {
	/* Creates an empty file for reading and writing, or empties an existing one. Returns a
	 * handle. */
	int (*create)(void *context, const char *name);
	/* Opens an existing file for reading and writing. */
	int (*open)(void *context, const char *name);
	/* Like pread and pwrite: may transfer fewer than n bytes. */
	ssize_t (*read)(void *context, int fd, void *bytes, size_t n, uint64_t offset);
	ssize_t (*write)(void *context, int fd, const void *bytes, size_t n, uint64_t offset);
	/* Starts writing these bytes to the disk without waiting, so that a later sync has less to
	 * do. NULL: not supported. */
	void (*write_back)(void *context, int fd, uint64_t offset, uint64_t n);
	/* Makes the file's bytes and size durable (fdatasync). */
	int (*sync)(void *context, int fd);
	void (*close)(void *context, int fd);
	int (*rename)(void *context, const char *from, const char *to);
	int (*remove)(void *context, const char *name);
	/* Makes names and removals durable (fsync of the folder). */
	int (*sync_names)(void *context);
	/* Calls `each` for every name, in any order. Stops at a negative result and returns it. */
	int (*each)(void *context, int (*each)(void *arg, const char *name), void *arg);
};

/* The calls of folder_open_to_read, as a base for others that discard all writes. */
extern const struct folder_ops folder_discarding_ops;

enum { FOLDER_PROBE_BYTES = 2 << 20 };	/* space that opening a short log may need (wal.h) */

struct folder {
	int fd;				/* read; -1 when not open */
	const struct folder_ops *ops;	/* private: the system's after folder_open */
	void *context;			/* private: for ops */
	char path[FILE_PATH_MAX];	/* read */
};

/* Opens the folder. Creates it (mode 0700) and missing folders above it, and syncs them.
 * ERR_INVALID: not a folder, or the path is too long. */
int folder_open(struct folder *f, const char *path, struct errmsg *msg);
/* Opens a folder for reading: discards everything written through f. ERR_NOT_FOUND: no such
 * folder. */
int folder_open_to_read(struct folder *f, const char *path, struct errmsg *msg);
/* Opens a folder with the caller's own calls. path is for messages (cut to fit). ops and context
 * are borrowed until folder_close. */
void folder_open_with(struct folder *f, const struct folder_ops *ops, void *context,
		      const char *path);
/* Closes the folder. Does nothing if it is not open. */
void folder_close(struct folder *f);
/* Makes new names and removals durable. */
int folder_sync(const struct folder *f, struct errmsg *msg);
/* Removes a file; a missing one is not an error. */
int folder_remove(const struct folder *f, const char *name, struct errmsg *msg);
/* Calls `each` with the name of every file. Stops at a negative result and returns it. */
int folder_each(const struct folder *f, int (*each)(void *arg, const char *name), void *arg,
		struct errmsg *msg);
/* Appends the file's content to out. ERR_LIMIT: it exceeds out's maximum. After an error, out
 * contains the part read before. */
int folder_read(const struct folder *f, const char *name, struct buf *out, struct errmsg *msg);

/* Creates the file name.new (mode 0600), to be written and then published or abandoned. Replaces
 * a file that a crash left behind. Returns the handle. */
int folder_create(const struct folder *f, const char *name, struct errmsg *msg);
/* Reuses the file `old` instead of creating one: renames it to name.new; it keeps its content. */
int folder_recycle(const struct folder *f, const char *old, const char *name, struct errmsg *msg);
/* Syncs fd, renames name.new to `name`, replacing an older file, and syncs the folder. On failure
 * name.new is removed, and the older file remains, unless only the sync of the folder failed; errno
 * says why. fd stays open. */
int folder_publish(const struct folder *f, int fd, const char *name, struct errmsg *msg);
/* Renames a file, replacing an existing one; durable after folder_sync. */
int folder_rename(const struct folder *f, const char *from, const char *to, struct errmsg *msg);
/* Removes name.new; the caller still closes the handle. Keeps errno. */
void folder_abandon(const struct folder *f, const char *name);

/* These work on handles of the folder's files. On failure they return a negative number and set
 * errno (folder_error). */
int folder_file_open(const struct folder *f, const char *name);
void folder_file_close(const struct folder *f, int fd);
int folder_file_sync(const struct folder *f, int fd);
/* Writes all n bytes at offset. Returns 0 or -1. */
int folder_write_at(const struct folder *f, int fd, const void *bytes, size_t n, uint64_t offset);
/* Starts writing these bytes to the disk; folder_file_sync is still needed. */
void folder_write_back(const struct folder *f, int fd, uint64_t offset, uint64_t n);
/* Reads up to n bytes from offset. Returns their number, less than n only at the end of the file,
 * or -1. */
ssize_t folder_read_at(const struct folder *f, int fd, void *bytes, size_t n, uint64_t offset);

/*
 * Tests whether the disk can be written again: writes, syncs and removes wal-probe.new with
 * FOLDER_PROBE_BYTES. 0, ERR_FULL, or another error as above. Call it from time to time after a
 * disk failure.
 */
int folder_probe(const struct folder *f, struct errmsg *msg);

/* Returns the code for errno, with the message "path/name: reason". */
int folder_error(const struct folder *f, const char *name, struct errmsg *msg);
/* Returns 1, with *number, if a file's name is the prefix and 16 lowercase hex digits; else 0. */
int folder_name_number(const char *name, const char *prefix, uint64_t *number);
#endif
