/* source.h - reads the files of a volume that may be in use. I/O; an error ends the job (job.h).
 *
 * A container may replace any name by a link or a device at any time. So a name is opened once,
 * with O_PATH, and everything else goes through that descriptor.
 */
#ifndef SB_APPLETS_TRANSFER_SOURCE_H
#define SB_APPLETS_TRANSFER_SOURCE_H
#include <limits.h>
#include <sys/stat.h>
#include "applets/daemon/transfer/format/manifest.h"

struct job;

enum { SOURCE_PATH_MAX = 3500 }; /* mirror.c uses whole paths, and Linux allows 4096 bytes */

struct source_file {
	int fd; /* O_PATH */
	struct stat st;
	uint64_t depth;
	dev_t volume_device;
	int is_in_memory; /* tmpfs does not note a write through mmap in the ctime */
	char name[NAME_MAX + 1];
};

/* Visits all that a copy keeps, each folder before its content, in constant memory. `visit` must
 * close the file's descriptor. Omits what containers have mounted. */
void source_walk(struct job *job, const char *volume, const char *root,
		 void (*visit)(void *context, const struct source_file *f), void *context);
/* Fails unless a manifest can have that as the volume itself. */
void source_check_top(const char *volume, const struct stat *st);
/* Returns 1 if the folder or file is in tmpfs or ramfs. */
int source_is_in_memory(int fd);
int64_t source_ctime_ns(const struct stat *st);
/* Returns the file's name and numbers. It has no stamp if it has changed very recently. */
struct manifest_entry source_describe(struct job *job, const struct source_file *f);
/* Adds the attributes, or a symbolic link's target; valid until the next call. */
void source_complete(struct job *job, const struct source_file *f, struct manifest_entry *e);

struct source_reader {
	uint64_t done; /* read: bytes so far */
	const struct source_file *file; /* read, as is the next */
	int fd;
	uint64_t hole_end; /* private, as is the next */
	int is_after_zeros;
};

/* Opens a regular file. Clears *stamp unless each write that the reader misses alters the ctime. */
struct source_reader source_open(struct job *job, const struct source_file *f, uint64_t *stamp);
/* Returns the next block, valid until the next call; a whole block of zeros is source_zeros. At the
 * end it returns nothing, and closes the file. */
struct slice source_next(struct source_reader *r);
struct slice source_zeros(void);
/* Returns the path of the store that the job sends with this volume, as TRACKED_IN_COPY
 * (model/tracked.h); or NULL. */
const char *source_find_store(struct job *job, const char *volume);
#endif
