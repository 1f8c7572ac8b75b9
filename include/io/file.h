/* file.h - reads files, replaces them atomically, and watches them for changes. I/O.
 *
 * msg names the path. Every function can return ERR_NOT_FOUND, ERR_DENIED, ERR_FULL (no space,
 * quota) and ERR_IO.
 */
#ifndef SB_IO_FILE_H
#define SB_IO_FILE_H
#include <sys/types.h>
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "io/loop.h"

struct arena;

enum { FILE_PATH_MAX = 4096 };	/* with the final NUL; Linux's PATH_MAX */

/* Returns the error code for an errno of a file operation: those above, or ERR_LIMIT for a name
 * that is too long. */
int file_code(int error);
/* Returns the absolute path without links, in a; after any error, the path itself. */
const char *file_resolve(struct arena *a, const char *path);
/* Appends the file's content to out. ERR_LIMIT: larger than max bytes or out's maximum. */
int file_read(const char *path, size_t max, struct buf *out, struct errmsg *msg);

enum file_durable { FILE_VOLATILE, FILE_DURABLE };
/* Writes all of it to a blocking descriptor. 0, or -1 with errno. */
int file_write_all(int fd, struct slice content);

/*
 * Replaces path by a file with this content and mode: a reader sees either the old or the new
 * content. With FILE_DURABLE, the file and its name are on disk when the function returns; use
 * FILE_VOLATILE for the runtime folder. Writes path.tmp first, so only one process may write a
 * path. Delays the signals that would leave that file behind.
 */
int file_write(const char *path, struct slice content, mode_t mode, enum file_durable durable,
	struct errmsg *msg);

/* Appends whole lines to an existing file. After an error, the file may have a part of them:
 * replace it. */
int file_append(const char *path, struct slice lines, struct errmsg *msg);

/* A reader of a file of lines that its writer appends to, or replaces by a new file. Zeroed at
 * first. */
struct file_tail {
	int is_open;		/* private, as are the following */
	int fd;			/* as long as it is open, no other file can get its number */
	off_t bytes;		/* already read */
};

/* Appends the lines that were added since the last call to out, at most max bytes. Returns 1 if
 * more lines may follow: call it again. *whole: 1 if the file is a new one, so the earlier lines
 * are void. Leaves an incomplete last line for the next call, unless it is the file's only line.
 * ERR_LIMIT: a line has more than max bytes. */
int file_tail_read(struct file_tail *t, const char *path, size_t max, struct buf *out, int *whole,
	struct errmsg *msg);
void file_tail_close(struct file_tail *t);

/* Creates the folder and missing folders above it, with this mode. Leaves an existing folder as it
 * is. ERR_EXISTS: something else has that name. */
int file_mkdirs(const char *path, mode_t mode, struct errmsg *msg);

/* Marks this process as alive: takes a read lock (fcntl) on the file, which it creates if needed.
 * The lock lasts until the process ends, or closes any descriptor of that file. It stays through an
 * exec, and does not pass to children. Several processes may hold one file. */
int file_hold(const char *path, struct errmsg *msg);
/* Returns a process that holds the file, or 0; also 0 for one in another pid namespace. A holder
 * must not call it, which would release its lock. */
pid_t file_find_holder(const char *path);

/* Watches one path: calls `call` whenever a file there was replaced, written and closed, or
 * removed. Lives in the caller's memory. The folder must exist, and stay. */
struct file_watch {
	void (*call)(struct file_watch *w);
	void *context;		/* the caller's */
	struct loop *loop;		/* private */
	struct loop_watch watch;	/* private */
	char name[256];			/* private: the last part of the path */
};

/* Starts watching; set call and context first. 0 or an error. Reports every change from now on, but
 * not the present content. */
int file_watch_start(struct file_watch *w, struct loop *l, const char *path, struct errmsg *msg);
void file_watch_stop(struct file_watch *w);
#endif
