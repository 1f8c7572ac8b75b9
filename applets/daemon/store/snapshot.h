/* snapshot.h - stores the state at one log index as a sealed file. I/O.
 *
 * The file is snapshot-<index>: sealed.h with the index as number and the magic "SWBXSNP\n".
 * The body begins with the term and the configuration (raft/record.h); this module does not
 * interpret it.
 */
#ifndef SB_APPLETS_STORE_SNAPSHOT_H
#define SB_APPLETS_STORE_SNAPSHOT_H
#include <stdint.h>
#include "applets/daemon/store/sealed.h"

enum {
	SNAPSHOT_VERSION = 1,
	SNAPSHOT_BODY_MAX = 1 << 30,	/* ten times the size of 100,000 objects of 1 KB */
};

/* Writes a snapshot piece by piece. Lives in the caller's memory; must not be moved. */
struct snapshot_writer {
	struct sealed_writer file;	/* read: sink (which calls snapshot_put), length */
	/* All fields below are private. */
	const struct folder *folder;
	uint64_t index;
	int fd;				/* -1 when not open */
};

/*
 * Begins a snapshot at that index. folder and key are borrowed until snapshot_finish or
 * snapshot_abandon, one of which must follow a success. Only one writer may work on an index.
 * Readers do not see the snapshot before it is finished; a killed writer leaves the file
 * snapshot-<index>.new.
 */
int snapshot_begin(struct snapshot_writer *w, const struct folder *folder,
		   const struct seal_key *key, uint64_t index, struct errmsg *msg);
/* Appends to the body. 0, or an error, which snapshot_finish will return with its reason.
 * ERR_LIMIT: more than SNAPSHOT_BODY_MAX. */
int snapshot_put(struct snapshot_writer *w, struct slice bytes);
/* Syncs and publishes the snapshot, then removes older ones. After success, the part of the log
 * that it covers may be deleted. On failure the snapshot is abandoned, and the previous one
 * remains. */
int snapshot_finish(struct snapshot_writer *w, struct errmsg *msg);
/* The parts of snapshot_finish, so that another thread can wait for the disk: snapshot_end writes
 * the rest of the file. After its success, snapshot_publish does all that has to wait. Errors as
 * above. */
int snapshot_end(struct snapshot_writer *w, struct errmsg *msg);
int snapshot_publish(struct snapshot_writer *w, struct errmsg *msg);
/* Removes the unfinished file. Does nothing after snapshot_finish. */
void snapshot_abandon(struct snapshot_writer *w);

/* Reads a snapshot. It stays readable when a newer one replaces it. */
struct snapshot_reader {
	uint64_t index;			/* read */
	struct sealed_reader file;	/* read: length of the body */
	/* All fields below are private. */
	const struct folder *folder;
	int fd;				/* -1 when not open */
};

/*
 * Opens the snapshot at that index; 0: the newest. (The name of the newest one may not be durable
 * yet if its writer was killed; wal_open on this folder makes it so.) folder is borrowed until
 * snapshot_close; key is copied. ERR_NOT_FOUND: no such snapshot. ERR_CORRUPT: damaged; msg names
 * file, offset and remedy. ERR_UNSUPPORTED: created by a newer version. On failure nothing stays
 * open.
 */
int snapshot_open(struct snapshot_reader *r, const struct folder *folder,
		  const struct seal_key *key, uint64_t index, struct errmsg *msg);
/* Returns the next piece of the body, authenticated and valid until the next call; empty at the
 * end. ERR_CORRUPT as above. */
int snapshot_next(struct snapshot_reader *r, struct slice *piece, struct errmsg *msg);
/* Appends up to n bytes of the body from offset to out, fewer only at its end. Pieces may have any
 * size and order. Does not affect snapshot_next. ERR_LIMIT: out's maximum. */
int snapshot_read_at(struct snapshot_reader *r, uint64_t offset, size_t n, struct buf *out,
		     struct errmsg *msg);
/* Closes the snapshot. Does nothing if it is not open. */
void snapshot_close(struct snapshot_reader *r);

/* Removes the files of killed writers. Do not call it while a snapshot is being written. */
int snapshot_clean(const struct folder *folder, struct errmsg *msg);
/* Removes all snapshots, durably. */
int snapshot_remove_all(const struct folder *folder, struct errmsg *msg);
#endif
