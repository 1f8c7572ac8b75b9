/* folder_copy.h - reads a backup of format 1, which the commit 44a9554 wrote. I/O.
 *
 * Its text is a copy of a data folder's files, followed by their table. Little endian:
 *
 *	table	for each file: length of its name u8, name, size u64
 *	end	number of files u32, length of the table u32
 *
 * The files are node.json, identity and key; the log's segments, oldest first; and the newest
 * snapshot, if there is one. With autolock, everything but node.json needs the unlock key, too.
 */
#ifndef SB_APPLETS_BACKUP_FOLDER_COPY_H
#define SB_APPLETS_BACKUP_FOLDER_COPY_H
#include "base/arena.h"
#include "applets/daemon/store/datadir.h"
#include "applets/daemon/store/sealed.h"

extern const struct sealed_kind folder_copy_kind;

enum copied_part { COPIED_NODE, COPIED_IDENTITY, COPIED_KEY, COPIED_PARTS };

struct copied_file {
	char name[32]; /* "snapshot-" and 16 digits fit */
	uint64_t offset, size; /* the file's position in the decrypted backup */
};

struct folder_copy {
	struct sealed_reader *text;
	struct copied_file *files;
	uint32_t count;
};

/* Reads the backup's table of files into arena a. c borrows `text`, the decrypted backup. Returns
 * ERR_INVALID, without msg, if the table does not list a data folder's files. Other errors are
 * those of sealed_read. */
[[nodiscard]] int folder_copy_open(struct folder_copy *c, struct sealed_reader *text,
				   struct arena *a, struct errmsg *msg);
/* Appends a whole file to out; if it is too large for that, out->failed is set. The caller wipes
 * out. Errors as sealed_read. */
[[nodiscard]] int folder_copy_read(const struct folder_copy *c, enum copied_part part,
				   struct buf *out, struct errmsg *msg);
/* Presents the backup's Raft log and snapshot as a folder that discards all writes. The view
 * borrows c. */
void folder_copy_view(struct folder_copy *c, const char *path, struct folder *view);
/* Writes the log, the snapshot and the identity into dir, durably. Errors as sealed_read and
 * daemon/store/folder.h. */
[[nodiscard]] int folder_copy_write(const struct folder_copy *c, const struct datadir *dir,
				    struct errmsg *msg);
#endif
