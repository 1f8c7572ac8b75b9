/* disk.h - a folder on a simulated disk that guarantees no more than real disks do. Pure.
 *
 * Writes go to a cache. They are durable after a sync. A power failure loses unsynced sectors or
 * keeps them, each independently. Names become durable when the folder is synced, in their order.
 * If only the process ends, nothing is lost. A failed sync marks the cache as clean but leaves the
 * disk unchanged: the new data can be read until the power fails.
 */
#ifndef SB_SIM_DISK_H
#define SB_SIM_DISK_H
#include "base/buf.h"
#include "base/rng.h"
#include "applets/daemon/store/folder.h"

enum {
	DISK_SECTOR = 512, DISK_PAGE = 4096, DISK_NAMES = 128, DISK_HANDLES = 12,
	DISK_NAME_MAX = 48, DISK_CHANGES = 32,
};

struct disk_inode;

struct disk_entry {
	char name[DISK_NAME_MAX];
	struct disk_inode *inode;	/* NULL = the name was removed */
};

struct disk_names {
	struct disk_entry entries[DISK_NAMES];
	int count;
};

enum disk_fault { DISK_OK, DISK_IO_ERROR, DISK_NO_SPACE, DISK_DIES };

/* A damaged place of a file, and its correct content. */
struct disk_scar {
	struct disk_inode *inode;
	uint64_t offset;
	size_t len;
	uint8_t bytes[DISK_SECTOR];
};

enum { DISK_SCARS = 2 };	/* a misdirected sector damages two places */

struct disk {
	struct rng rng;			/* chooses what a power failure leaves */
	struct disk_names now, durable;
	struct disk_entry changes[DISK_CHANGES];	/* changes of names that are not durable
							 * yet, in order */
	int change_count;
	struct disk_inode *inodes;	/* list of all inodes */
	struct disk_inode *handles[DISK_HANDLES];
	/* Called before each operation that changes something; chooses its fate. After DISK_DIES
	 * every operation fails until disk_reboot. */
	enum disk_fault (*fault)(void *arg, int sync);
	void *arg;
	int dead;
	struct disk_scar scars[DISK_SCARS];	/* places of the last damage */
	int scar_count;
	int rot_last;			/* the damage is in the last bytes written there */
	/* DISK_FULL: files cannot grow. DISK_FULLER: overwriting fails, too (copy-on-write). */
	enum disk_room { DISK_ROOM, DISK_FULL, DISK_FULLER } full;
	/* Counters: files that lost a part of their unsynced writes; sectors. */
	uint64_t torn, lost, kept, reordered;
};

extern const struct folder_ops disk_ops;	/* context: struct disk */

/* Everything that was durable at some moment. */
struct disk_image {
	struct {
		char name[DISK_NAME_MAX];
		struct buf bytes;
	} files[DISK_NAMES];
	int count;
};

void disk_init(struct disk *d, uint64_t seed);
void disk_discard(struct disk *d);
/* The process has ended, so its handles are closed. power: also loses everything that is not
 * durable. */
void disk_reboot(struct disk *d, int power);
/* Deletes everything. */
void disk_erase(struct disk *d);
/* Flips one durable bit in some file that is not empty. Returns the file's name, or NULL without
 * such a file. */
const char *disk_rot(struct disk *d, uint64_t *offset);
/* Simulates a misdirected write: a sector overwrites another place, maybe in another file, and its
 * own place keeps the old data. Never affects the last bytes of a file: a last write that is lost
 * together with everything that refers to it leaves no trace. Returns the name of the sector's
 * file, or NULL as above. */
const char *disk_misdirect(struct disk *d, uint64_t *offset);
/* Copies the durable data, like a snapshot of a virtual machine's disk. */
void disk_copy(const struct disk *d, struct disk_image *image);
/* Restores the disk from the copy. The process has ended. */
void disk_set_back(struct disk *d, const struct disk_image *image);
void disk_image_done(struct disk_image *image);
/* Writes back the cache of the files with the last damage. */
void disk_settle_damaged(struct disk *d);
/* Repairs the last damage, like restoring the folder from an earlier copy. */
void disk_heal(struct disk *d);
#endif
