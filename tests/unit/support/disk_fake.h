/* disk_fake.h - a folder in memory that loses, tears and fails writes like a disk. Pure.
 *
 * After a crash, unsynced changes may have survived or not: each sector of a file, its size, and
 * each created, renamed or removed name independently of the others.
 */
#ifndef SB_UNIT_DISK_FAKE_H
#define SB_UNIT_DISK_FAKE_H
#include "applets/daemon/store/folder.h"

enum { DISK_SECTOR = 512, DISK_INODES = 128, DISK_NAMES = 128, DISK_NAME = 64 };

/* The fate of unsynced changes: lost, kept, or random. DISK_KILL: only the process ended, so they
 * all exist but are still unsynced. */
enum disk_crash { DISK_LOSE, DISK_KEEP, DISK_MIX, DISK_KILL };

struct disk_content {
	char *bytes;
	size_t size, capacity;
};

struct disk_inode {
	int used;
	struct disk_content now, safe;	/* now: as the process sees it; safe: the synced content */
};

struct disk_names {
	char name[DISK_NAMES][DISK_NAME];
	int inode[DISK_NAMES];
	int count;
};

struct disk_change {
	char from[DISK_NAME], to[DISK_NAME];	/* from empty: created; to empty: removed */
	int inode;
};

struct disk {
	struct folder folder;		/* read: for the tested code */
	int calls;			/* read: number of operations so far, without reads */
	int syncs;			/* read: the number of syncs among them */
	int fail_at;			/* the number of the operation that fails; -1 = none */
	int fail_errno;			/* with this error */
	int dead;			/* and all operations after it */
	int full;			/* files cannot be created or grow */
	struct disk_inode inodes[DISK_INODES];
	struct disk_names now, safe;
	struct disk_change changes[DISK_NAMES];	/* unsynced changes of names */
	int change_count;
	uint32_t random;
	const struct disk_content *bad;	/* reading this file fails from bad_offset on */
	uint64_t bad_offset;
};

void disk_fake_init(struct disk *d);
void disk_fake_done(struct disk *d);
/* Cuts the power and restores it: closes all handles, ends simulated failures, and counts calls
 * from 0. */
void disk_fake_crash(struct disk *d, enum disk_crash how, uint32_t seed);
/* Returns a file as the process sees it; NULL if it does not exist. */
struct disk_content *disk_fake_file(struct disk *d, const char *name);
/* Returns the number of names with this prefix; the first one in `name`, if that is not NULL. */
int disk_fake_count(const struct disk *d, const char *prefix, char name[DISK_NAME]);
/* Copies the whole disk. to: zeroed, or initialised. */
void disk_fake_copy(struct disk *to, const struct disk *from);
#endif
