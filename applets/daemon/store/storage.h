/* storage.h - carries out a manager's effects on its log and snapshots. I/O.
 *
 * The daemon (disk.c) and tests/sim share this code, so that the simulator's power cuts test the
 * order in which files are written, synced and removed. The caller does the rest: recovery
 * (recover.h), choosing the thread that syncs the log and the process that writes our own snapshot,
 * and delivering events to the manager.
 */
#ifndef SB_APPLETS_STORE_STORAGE_H
#define SB_APPLETS_STORE_STORAGE_H
#include "base/sink.h"
#include "applets/lib/step/step.h"
#include "applets/daemon/store/snapshot.h"
#include "applets/daemon/store/wal.h"

enum { READINGS_MAX = 4 };

/* Our snapshot, being read for another manager. */
struct reading {
	uint64_t peer;			/* 0: not in use */
	struct snapshot_reader reader;
};

struct storage {
	const struct folder *folder;	/* folder and key: borrowed until storage_done */
	const struct seal_key *key;
	struct wal wal;			/* opened by recovery */
	int failed;			/* read: the log cannot be written, and the manager knows */
	uint64_t saving_index;		/* read: index of our own snapshot while it is being
					 * written; 0: none */
	uint64_t saving_keep;		/* private: wal_keep of that effect */
	struct snapshot_writer storing;	/* private: the snapshot that the leader is sending */
	uint64_t storing_index;		/* read: its index; 0: none */
	/* Its last piece, from storage_store to storage_stored; index 0: none. */
	struct effect_snapshot_store ending;
	struct errmsg store_why;	/* private: why it could not be published */
	struct reading readings[READINGS_MAX];	/* private */
	size_t piece_bytes;		/* limit for the bytes of a snapshot in one event; at most
					 * RAFT_PIECE_MAX */
	void *context;			/* for the callbacks */
	/* Delivers an event to the manager; its bytes are valid during the call. */
	void (*deliver)(void *context, struct event *ev);
	void (*log)(void *context, enum log_level level, const char *text);
	/* Waits for the other threads, and calls storage_sync_end and storage_stored if they are
	 * due. NULL: there are no other threads. */
	void (*await_syncs)(void *context);
};

/* Carries out EFFECT_WAL_APPEND. */
void storage_append(struct storage *s, const struct effect_wal_append *x);
/* Writes the appended records: 1, and the caller calls wal_flush, maybe in another thread, and then
 * storage_sync_end with its result. 0: nothing to sync, or a sync runs. Negative: EVENT_WAL_FAILED
 * is sent. */
int storage_sync_begin(struct storage *s);
/* Sends EVENT_WAL_DONE or EVENT_WAL_FAILED. */
void storage_sync_end(struct storage *s, int error);
/* Sends EVENT_WAL_FAILED, once. Call it when the disk failed elsewhere. */
void storage_failed(struct storage *s, const struct errmsg *msg);
/* Carries out EFFECT_SNAPSHOT_SAVE: notes which snapshot is being written. */
void storage_save(struct storage *s, const struct effect_snapshot_save *x);
/* Writes that snapshot: fill puts its bytes into the sink. Does not change s, so that a forked copy
 * of the process can do it. 0 and the length of the file's content, or an error with msg. */
int storage_write(const struct storage *s, int (*fill)(void *context, struct sink *sink),
		  void *context, uint64_t *length, struct errmsg *msg);
/* Notes that the snapshot is durable, or failed (msg not NULL): sends EVENT_SNAPSHOT_SAVED or
 * _FAILED. */
void storage_saved(struct storage *s, uint64_t length, const struct errmsg *msg);
/* Carries out EFFECT_SNAPSHOT_READ. */
void storage_read(struct storage *s, const struct effect_snapshot_read *x);
/* Carries out EFFECT_SNAPSHOT_STORE. 1 after the last piece: the caller calls storage_publish,
 * maybe in another thread, and then storage_stored with its result. 0: the manager has the answer.
 */
int storage_store(struct storage *s, const struct effect_snapshot_store *x);
int storage_publish(struct storage *s);
/* Sends EVENT_SNAPSHOT_STORED. */
void storage_stored(struct storage *s, int err);
/* Closes everything except the wal. */
void storage_done(struct storage *s);
#endif
