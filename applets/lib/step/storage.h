/* storage.h - events and effects of a manager's log, snapshots and data folder. Pure. */
#ifndef SB_STEP_STORAGE_H
#define SB_STEP_STORAGE_H
#include "base/slice.h"

struct event_wal_done {
	uint64_t record;	/* number of the last durable record */
};

struct event_wal_failed {	/* no record after the last WAL_DONE is durable */
	struct slice why;
};

struct event_snapshot_saved {
	uint64_t index;		/* as in the effect */
	uint64_t length;	/* of the file's content, in bytes */
};

struct event_snapshot_failed {	/* the log is kept */
	uint64_t index;		/* as in the effect */
	struct slice why;
};

/* The answer to EFFECT_SNAPSHOT_READ. */
struct event_snapshot_piece {
	uint64_t peer, index, offset;	/* as in the effect */
	struct slice body;
	int more;		/* more pieces follow */
	int err;		/* < 0: the snapshot could not be read */
};

/* The answer to EFFECT_SNAPSHOT_STORE. After the last piece the whole snapshot is durable. */
struct event_snapshot_stored {
	uint64_t index, end;	/* as in the effect */
	int more;		/* as in the effect */
	int err;		/* < 0: the piece could not be stored */
	struct slice why;
};

struct effect_wal_append {
	uint64_t record;	/* its number: the previous one + 1 */
	struct slice body;
};

/* The driver calls manager_snapshot for the bytes before the next step, or in a copy of the
 * process. */
struct effect_snapshot_save {
	uint64_t index;		/* last entry in the snapshot */
	uint64_t wal_keep;	/* number of the first WAL record that the snapshot does not
				 * replace: once the snapshot is saved, older records may be
				 * deleted */
};

struct effect_snapshot_read {	/* read a piece of our own snapshot, for another manager */
	uint64_t peer, index, offset;
};

/* Store the next piece of a snapshot from the leader. Offset 0 begins a new file; the last piece
 * makes it this manager's current snapshot. */
struct effect_snapshot_store {
	uint64_t index;		/* last entry in the snapshot */
	uint64_t offset;
	struct slice body;
	uint64_t end;		/* offset of the piece's end, for the event. The leader counts
				 * offsets in its own file. */
	int more;		/* more pieces follow */
	uint64_t wal_keep;	/* as in struct effect_snapshot_save */
};

struct effect_lock {		/* encrypt the data folder's key; sent only when the unlock key
				 * changed */
	struct slice unlock_key;	/* as text; empty: the swarm has no unlock key */
};

/* Mark the data folder with the log's level (model/level.h), durably, before the next effect. If
 * that fails, write no more: answer with EVENT_WAL_FAILED. */
struct effect_level {
	uint32_t level;
};

/* Wait until the disk is writable, stop as after EVENT_STOP, and start again from the disk's
 * content. */
struct effect_restart {
	struct slice why;
	int outdated;		/* the disk works, but its log is outdated: start again at once,
				 * with a new raft id */
	int is_other;		/* this log has committed entries that the swarm's does not have:
				 * remove it first */
};
#endif
