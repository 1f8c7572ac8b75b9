/* volume_reader.h - reads the files of a volume that may be in use. I/O; an error ends the job
 * (job.h).
 *
 * A container may replace any name by a link or a device at any time. So a name is opened once,
 * with O_PATH, and everything else goes through that descriptor.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_CAPTURE_VOLUME_READER_H
#define SB_APPLETS_DAEMON_TRANSFER_CAPTURE_VOLUME_READER_H
#include <limits.h>
#include <sys/stat.h>
#include "applets/daemon/transfer/manifest/manifest.h"

struct job;

enum { VOLUME_READER_PATH_MAX = 3500 }; /* mirror.c uses whole paths, and Linux allows 4096 bytes */

struct volume_file {
	int fd; /* O_PATH */
	struct stat st;
	uint64_t depth;
	dev_t volume_device;
	/* the file is on tmpfs, which does not update the ctime for a write through mmap */
	int is_in_memory;
	char name[NAME_MAX + 1];
};

/* Visits all that a copy keeps, each folder before its content, in constant memory. `visit` must
 * close the file's descriptor. Omits what containers have mounted. */
void volume_reader_walk(struct job *job, const char *volume, const char *root,
			void (*visit)(void *context, const struct volume_file *f), void *context);
/* Works like volume_reader_walk, but faster. It opens no file, so `visit` can only call
 * volume_reader_describe. */
void volume_reader_list(struct job *job, const char *volume, const char *root,
			void (*visit)(void *context, const struct volume_file *f), void *context);
/* Fails unless a file of this type can be the top of a volume in a manifest. */
void volume_reader_check_top(const char *volume, const struct stat *st);
/* Adds the file's size to *total_bytes, and fails if that exceeds MANIFEST_DATA_MAX. */
void volume_reader_check_size(const struct volume_file *f, uint64_t *total_bytes);
/* Returns true if the folder or file is in tmpfs or ramfs. */
bool volume_reader_is_in_memory(int fd);
int64_t volume_reader_ctime_ns(const struct stat *st);
/* Returns a manifest entry with the file's name and metadata. Its stamp, the ctime that later
 * proves it unchanged, is 0 if the file has changed very recently. */
struct manifest_entry volume_reader_describe(struct job *job, const struct volume_file *f);
/* Adds the attributes, or a symbolic link's target; valid until the next call. */
void volume_reader_complete(struct job *job, const struct volume_file *f, struct manifest_entry *e);

struct volume_reader {
	uint64_t done; /* the bytes read so far; callers may read it */
	const struct volume_file *file; /* callers may read `file` and `fd` */
	int fd;
	uint64_t hole_end; /* private, like is_after_zeros */
	int is_after_zeros;
};

/* Opens a regular file. Clears *stamp if a write could escape the reader without changing the
 * ctime. */
struct volume_reader volume_reader_open(struct job *job, const struct volume_file *f,
					uint64_t *stamp);
/* Returns the next block, valid until the next call; a whole block of zeros is volume_reader_zeros.
 * At the end it returns nothing, and closes the file. */
struct slice volume_reader_next(struct volume_reader *r);
struct slice volume_reader_zeros(void);
/* Returns the path of the folder that records which of the volume's files came from releases
 * (model/tracked.h), if the job sends it with this volume as TRACKED_IN_COPY. Otherwise returns
 * NULL. */
const char *volume_reader_find_store(struct job *job, const char *volume);
#endif
