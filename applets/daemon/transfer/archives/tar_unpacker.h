/* tar_unpacker.h - writes a tar archive to the disk as it arrives. I/O; an error ends the job.
 *
 * tar_tree.h checks each name first. Each file is then created exclusively, below a new folder that
 * no container sees.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_UNPACKER_H
#define SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_UNPACKER_H
#include <limits.h>
#include "applets/daemon/transfer/archives/tar_tree.h"

struct job;

/* The caller sets the first three members, and zeroes the others. */
struct tar_unpacker {
	struct job *job;
	const char *top; /* the folder to create */
	bool is_bare_file; /* the archive has only one file, which becomes `top` itself */
	struct tar_tree tree; /* callers may read this field and the next two */
	uint64_t taken_bytes; /* the approximate disk space used */
	const char *warning; /* the first warning from setting a file's metadata, or nullptr */
	int disk_fd, file_fd; /* private, as are the following */
	uint64_t position;
	char path[PATH_MAX], target[PATH_MAX];
};

/* Prepares the unpacker. It uses only `volume`, `strip`, `kind`, the owner and the mode of the
 * config. */
void tar_unpacker_init(struct tar_unpacker *u, struct tar_tree_config config);
/* Takes the archive's next bytes. */
void tar_unpacker_feed(struct tar_unpacker *u, struct slice bytes);
/* Fails unless the archive is whole, and completes the files. */
void tar_unpacker_finish(struct tar_unpacker *u);
/* Frees the memory, and makes the files durable. */
void tar_unpacker_sync(struct tar_unpacker *u);
#endif
