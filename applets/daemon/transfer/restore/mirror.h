/* mirror.h - makes a folder equal to one volume of a manifest. I/O; an error ends the job (job.h).
 *
 * A forged manifest cannot write outside the folder. Only jobs have written to the folder, and each
 * entry is created exclusively: either now, or by the earlier job that wrote the folder.
 */
#ifndef SB_APPLETS_TRANSFER_MIRROR_H
#define SB_APPLETS_TRANSFER_MIRROR_H
#include "applets/daemon/transfer/manifest/manifest.h"

struct blocks;
struct job;

/* After so many bytes of a file, writeback is started. Otherwise the final sync would do it all. */
enum { MIRROR_WRITE_BEHIND_BYTES = 32 * MANIFEST_BLOCK };

/* Writes the volume durably, but only what differs from `old`, the manifest from which the folder
 * was last written. If `old` lacks the volume, the folder must not exist. `from` is positioned at
 * the volume's top entry. `pool` is the result of staging_pool. Returns a warning, or NULL. */
const char *mirror_write(struct blocks *blocks, const char *root, struct manifest_reader from,
			 struct slice old, int pool);
/* Creates the entry's folder, symbolic link or FIFO, without its metadata. */
void mirror_create_node(const char *path, const struct manifest_entry *e);
/* Removes the ACLs that a new file may have inherited. */
void mirror_drop_acls(const char *path);
/* Gives a file the entry's owner, attributes, mode and time. Returns a warning, or NULL. */
const char *mirror_set_metadata(struct job *job, const char *path, const struct manifest_entry *e);
/* Gives a file the owner that has these ids in a manifest (owners.h). */
void mirror_set_owner(struct job *job, const char *path, uint32_t uid, uint32_t gid);
#endif
