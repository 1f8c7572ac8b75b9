/* disk.h - the manager's log and snapshots, its recording and its backups. I/O. */
#ifndef SB_APPLETS_DAEMON_MANAGING_DISK_H
#define SB_APPLETS_DAEMON_MANAGING_DISK_H
#include "applets/daemon/store/storage.h"
#include "codec/metrics.h"
#include "io/background.h"

/* A snapshot that a forked copy of this process is writing. */
struct saving {
	struct loop_child child;
	int result_fd; /* the forked process writes the result here */
};

/* ---- recorder.c ---- */

/* A recording of the manager's input. */
struct recorder {
	struct daemon_config *config;
	struct daemon_process *process;
	int fd; /* -1: nothing is recorded */
	uint64_t written;
	struct seal_key key;
	struct buf out, snapshot, records;
};

/* Begins the recording at config->record, if that is set. 0, or ERR_IO with msg. */
[[nodiscard]] int recorder_open(struct recorder *r, struct errmsg *msg);
/* These record what the recovery reads (recover.h), and the end of the recovery. */
void recorder_recovers(struct recorder *r);
void recorder_piece(struct recorder *r, struct slice piece);
void recorder_record(struct recorder *r, uint64_t number, struct slice body);
void recorder_recovered(struct recorder *r, uint64_t seed);
/* Record a step of the manager: call them before and after it. */
void recorder_event(struct recorder *r, const struct event *ev);
void recorder_effects(struct recorder *r, const struct effects *fx);

/* ---- disk.c ---- */

struct manager_disk {
	struct loop *loop;
	struct daemon_config *config;
	struct event_queue *queue;
	struct daemon_process *process;
	struct own_node *node;
	struct managing *managing;
	struct recorder *recorder;
	struct storage storage;
	struct background log_syncer;
	struct background store_syncer; /* publishes the leader's snapshot */
	struct saving saving; /* valid while storage.saving_index is set */
	struct loop_timer probe_timer; /* after a disk failure: tests whether the disk is writable
					 * again */
	struct metrics_histogram syncs; /* the durations of the log's syncs */
	uint64_t sync_us; /* the duration of the last sync; written by the syncing thread */
};

/* Syncs the log in a thread; the loop reports the result. Returns 1 if the manager has already
 * received the result, because no thread is available or the log cannot be written. */
[[nodiscard]] int disk_sync_log(struct manager_disk *d);
/* Carry out EFFECT_SNAPSHOT_STORE, EFFECT_SNAPSHOT_SAVE and EFFECT_LEVEL; storage.h
 * has the other effects on the disk. */
void disk_mark(struct manager_disk *d, const struct effect_level *x);
void disk_store(struct manager_disk *d, const struct effect_snapshot_store *x);
void disk_save(struct manager_disk *d, const struct effect_snapshot_save *x);
/* Creates the manager from the disk's content (recover.h). */
[[nodiscard]] int disk_recover(struct manager_disk *d, struct errmsg *msg);
/* Carries out EFFECT_RESTART. Returns 1 if the node has a new raft id: the caller restarts it. */
int disk_restart(struct manager_disk *d, const struct effect_restart *x);
/* Removes the node's files from the data folder. */
void disk_wipe(struct manager_disk *d);
void disk_done(struct manager_disk *d);

/* ---- backup_sender.c ---- */

/* A backup that a forked copy of this process sends to the client. */
struct backup_sender {
	struct loop *loop;
	struct daemon_config *config;
	struct api_server *server;
	struct own_node *node;
	struct managing *managing;
	struct loop_child child;
	int is_running;
};

/* Returns 0 if the request for a backup is allowed. Otherwise refuses it and returns ERR_DENIED. */
[[nodiscard]] int backup_admit(struct backup_sender *b, uint64_t id);
/* Answers a request that was just admitted. */
void backup_request(struct backup_sender *b, uint64_t id);
void backup_done(struct backup_sender *b);
#endif
