/* wal.h - the log on disk: numbered records in encrypted, chained segments. I/O.
 *
 * Appended records wait in memory; wal_sync makes them durable with one write and one fdatasync
 * (crypt/walrecord.h has the format). Segment files are named wal-<sequence>, and each contains the
 * number of its first record. Every open begins a new segment with a new salt. It copies a short
 * old log into that segment, so restarts do not leave many small files: a segment replaces all
 * earlier ones that do not begin below its first record.
 *
 * A sync that changes a file's size takes several times as long as a sync that does not. So the log
 * overwrites existing bytes. The file of a deleted segment is reused for a later one (wal-spare).
 * Without such a file, the next one is filled with zeros while the log writes the segment before
 * it. A new log begins with 1 MiB, and each next segment has twice the size up to
 * WAL_SEGMENT_BYTES, so that a log takes little more than twice its own size on a small disk. Old
 * bytes in a reused file cannot be mistaken for records, because they are sealed with another key.
 *
 * A failed write or sync is never retried, because the kernel may have dropped the pages and marked
 * them clean: the wal then refuses everything until it is opened again.
 */
#ifndef SB_APPLETS_STORE_WAL_H
#define SB_APPLETS_STORE_WAL_H
#include <stdint.h>
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "crypt/walrecord.h"
#include "applets/daemon/store/folder.h"

enum {
	WAL_RECORD_MAX = WALRECORD_PAYLOAD_MAX,
	WAL_PENDING_MAX = 8 << 20,	/* two of the largest records between two syncs */
	WAL_SEGMENT_BYTES = 8 << 20,	/* a segment of this size is followed by a new one */
	/* More than the last write of a segment can add. */
	WAL_FILE_MAX = WAL_SEGMENT_BYTES + 2 * WAL_PENDING_MAX + (1 << 20),
	/* The first file has this part of a segment (1 MiB). A file also grows in such steps if the
	 * next file is not ready. */
	WAL_GROW_PART = 8,
	/* An old log up to this part of a segment (1 MiB) is copied at open. */
	WAL_TAKEOVER_PART = 8,
	WAL_SEGMENTS_MAX = 1024,	/* 8 GiB of log without a snapshot */
};

/* Receives one recovered record. body is valid during the call. A negative result ends wal_open
 * with that error; msg is wal_open's. */
typedef int (*wal_record_fn)(void *arg, uint64_t number, struct slice body, struct errmsg *msg);

struct wal_config {
	const struct folder *folder;	/* datadir's raft/; borrowed until wal_close */
	const struct seal_key *key;	/* borrowed until wal_close */
	wal_record_fn on_record;	/* NULL: records are only checked */
	void *arg;
	/* Drops everything from the first damage on, like a torn tail, instead of failing with
	 * ERR_CORRUPT; see cut_record. For a manager whose log other managers have, and which joins
	 * them again as a new member. */
	int cut_damage;
	/* Number of the first record needed (the snapshot's wal_keep; 1 without a snapshot; 0: not
	 * known). Segments with older records only are removed unread, and a log that ends before
	 * this number continues at it. A log that begins after it, or is missing although `keep` is
	 * above 1, is damaged. */
	uint64_t keep;
	/* Without room for a new segment, opens the log for reading instead of failing with
	 * ERR_FULL; see is_read_only. */
	int reads_if_full;
	uint32_t segment_bytes;		/* 0: WAL_SEGMENT_BYTES; tests use less */
};

struct wal_file {
	uint64_t sequence;
	uint64_t first;			/* number of its first record */
	uint32_t bytes;			/* size of header and records; only during wal_open */
	uint32_t size;			/* size of the file, including old bytes after the
					 * records */
	uint8_t previous[WALRECORD_CHAIN_LEN];	/* chain of the last record in the previous
						 * segment */
};

struct wal {
	uint64_t last;			/* read: number of the last record appended or recovered */
	uint64_t durable;		/* read: number of the last durable one */
	int failed;			/* read: 0, or the error that every call returns from now
					 * on */
	struct errmsg why;		/* read: the same as text */
	int is_read_only;		/* read: it has failed since it was opened */
	uint64_t torn_offset;		/* read: a torn tail was cut at this offset when the log was
					 * opened; 0: none */
	char torn_name[32];		/* read: the file of that torn tail */
	uint64_t cut_record;		/* read: number of the first record lost to damage when the
					 * log was opened; 0: none */
	struct errmsg cut_why;		/* read: the damage, with file and offset */
	int fd;				/* read: the file that is being written */
	/* All fields below are private. */
	const struct seal_key *key;
	const struct folder *folder;
	struct walsegment segment;
	struct buf pending;
	uint32_t segment_bytes;
	uint32_t size;			/* size of the file; it ends with zeros or an old segment's
					 * bytes */
	uint32_t spare;			/* size of wal-spare; 0: no such file */
	int next_fd;			/* the file that will become wal-spare; -1: none */
	uint32_t next_size;		/* number of zeros written to it so far */
	int next_failed;		/* writing it failed: try again with the next segment */
	uint32_t synced;		/* everything before this offset is durable when the next
					 * records are written there */
	uint64_t written;		/* from wal_write to wal_synced: number of the last record
					 * written; else 0 */
	uint32_t written_end;		/* where the next record begins */
	int begun_fd;			/* from wal_write to wal_synced: the next segment, which
					 * wal_flush publishes; -1: none */
	uint64_t begun_sequence;
	struct wal_file files[WAL_SEGMENTS_MAX];	/* oldest first; the last one is being
							 * written */
	uint32_t file_count;
};

/*
 * Opens the log: delivers every record in order, and prepares to append. Cuts a torn tail: records
 * that were never reported as durable may be lost, or not.
 * ERR_CORRUPT (never with cut_damage): a durable record is damaged, or a segment is missing. msg
 * names file, offset and remedy, and nothing was changed. ERR_UNSUPPORTED: created by a newer
 * version. ERR_LIMIT: more than WAL_SEGMENTS_MAX. Other errors as in daemon/store/folder.h; with
 * cut_damage, an unreadable segment (ERR_IO) counts as damaged. On failure nothing stays open.
 */
int wal_open(struct wal *w, const struct wal_config *c, struct errmsg *msg);
/* Closes the log without a sync: records appended since the last one are lost. */
void wal_close(struct wal *w);

/*
 * Adds one record to the next sync; asserts that its number is last + 1. ERR_LIMIT: body is longer
 * than WAL_RECORD_MAX, or WAL_PENDING_MAX bytes wait already: call wal_sync and try again. Or
 * w->failed.
 */
int wal_append(struct wal *w, uint64_t number, struct slice body);
/* Makes all appended records durable; w->durable is then w->last. ERR_FULL, ERR_IO: see above, with
 * msg. */
int wal_sync(struct wal *w, struct errmsg *msg);
/*
 * The parts of wal_sync, so that another thread can wait for the disk. wal_write writes the
 * appended records, and begins the next segment if this one is full: 1, and the caller calls
 * wal_flush, which returns 0 or the errno, and wal_synced with that result; 0 if there were none.
 * Only wal_flush may run in another thread. Meanwhile only wal_append and wal_drop_before are
 * allowed; the appended records wait for the next sync. Errors as in wal_sync.
 */
int wal_write(struct wal *w, struct errmsg *msg);
int wal_flush(const struct wal *w);
int wal_synced(struct wal *w, int error, struct errmsg *msg);
/* Removes segments whose records are all below number (an effect's wal_keep). */
int wal_drop_before(struct wal *w, uint64_t number, struct errmsg *msg);

/* Removes a log that is not open, durably, the newest segment first. */
int wal_remove_all(const struct folder *f, struct errmsg *msg);
#endif
