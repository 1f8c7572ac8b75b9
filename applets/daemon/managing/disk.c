/*
 * Recovers the manager, syncs the log, and starts the process that writes a snapshot; storage.c
 * does the rest. See disk.h and step/step.h.
 *
 * Threads sync the log and the leader's snapshot (io/background.h). The loop still waits for the
 * syncs of the small files in the data folder, which seldom change.
 *
 * A forked copy of the process writes the snapshot: it has the state at the time of the effect,
 * while the daemon continues.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/managing/disk.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/managing/recover.h"
#include "io/clock.h"
#include "io/log.h"
#include "io/spawn.h"

enum { PROBE_MS = 1000 };

/* ---- the log, and the leader's snapshot --------------------------------------------- */

static int flush_log(void *context)
{
	struct manager_disk *d = context;
	uint64_t from_us = clock_now_us();
	int error = wal_flush(&d->storage.wal);

	d->sync_us = clock_now_us() - from_us;
	return error;
}

static void on_log_synced(void *context, int error)
{
	struct manager_disk *d = context;

	metrics_observe(&d->syncs, d->sync_us);
	storage_sync_end(&d->storage, error);
}

static int publish_snapshot(void *context)
{
	struct manager_disk *d = context;

	return storage_publish(&d->storage);
}

static void on_snapshot_published(void *context, int err)
{
	struct manager_disk *d = context;

	storage_stored(&d->storage, err);
}

static void await_syncs(void *context)
{
	struct manager_disk *d = context;

	background_wait(&d->log_syncer);
	background_wait(&d->store_syncer);
}

static void end_syncs(struct manager_disk *d)
{
	background_end(&d->log_syncer);
	background_end(&d->store_syncer);
}

int disk_sync_log(struct manager_disk *d)
{
	int due = storage_sync_begin(&d->storage);

	if (due <= 0)
		return due < 0;
	if (background_begin(&d->log_syncer) == 0)
		return 0;
	on_log_synced(d, flush_log(d));		/* the system gives no thread */
	return 1;
}

void disk_mark(struct manager_disk *d, const struct effect_level *x)
{
	struct errmsg msg = { { 0 } };

	if (!d->storage.failed && datadir_mark(&d->node->dir, x->level, &msg) < 0)
		storage_failed(&d->storage, &msg);
}

void disk_store(struct manager_disk *d, const struct effect_snapshot_store *x)
{
	if (storage_store(&d->storage, x) && background_begin(&d->store_syncer) < 0)
		on_snapshot_published(d, publish_snapshot(d));
}

/* ---- recovery ------------------------------------------------------------------- */

static int save_node(void *context, struct errmsg *msg)
{
	struct manager_disk *d = context;

	return own_node_save(d->node, msg);
}

static void deliver_to_manager(void *context, struct event *ev)
{
	struct manager_disk *d = context;

	daemon_deliver(d->queue, MANAGER, ev);
}

static void log_text(void *context, enum log_level level, const char *text)
{
	(void)context;
	log_printf(level, "%s", text);
}

static void on_recovery_begins(void *context)
{
	struct manager_disk *d = context;

	recorder_recovers(d->recorder);
}

static void on_recovered_piece(void *context, struct slice piece)
{
	struct manager_disk *d = context;

	recorder_piece(d->recorder, piece);
}

static void on_recovered_record(void *context, uint64_t number, struct slice body)
{
	struct manager_disk *d = context;

	recorder_record(d->recorder, number, body);
}

int disk_recover(struct manager_disk *d, struct errmsg *msg)
{
	struct recovery r = {
		.folder = &d->node->dir.raft, .key = &d->node->dir.key, .config = &d->config->node,
		.create = d->config->create, .wal = &d->storage.wal, .context = d,
		.save = save_node, .log = log_text,
	};
	int err;

	d->storage = (struct storage){
		.folder = &d->node->dir.raft, .key = &d->node->dir.key,
		.piece_bytes = RAFT_PIECE_MAX, .context = d, .deliver = deliver_to_manager,
		.log = log_text, .await_syncs = await_syncs,
	};
	background_init(&d->log_syncer, d->loop, flush_log, on_log_synced, d);
	background_init(&d->store_syncer, d->loop, publish_snapshot, on_snapshot_published, d);
	if (!d->node->is_manager) {
		d->managing->local = local_node_new(&d->config->node);
		d->storage.failed = 1;	/* a worker has no log */
		return d->config->node.is_clone ? 0 : datadir_wipe_log(&d->node->dir, msg);
	}
	err = recorder_open(d->recorder, msg);
	if (err < 0)
		return err;
	if (d->recorder->fd >= 0) {
		r.begin = on_recovery_begins;
		r.piece = on_recovered_piece;
		r.record = on_recovered_record;
	}
	err = recover_manager(&r, msg);
	d->managing->manager = r.manager;
	if (err == 0)
		recorder_recovered(d->recorder, r.seed);
	return err;
}

/* ---- snapshots ------------------------------------------------------------------ */

static int fill_snapshot(void *context, struct sink *sink)
{
	return manager_snapshot(context, sink);
}

static void copy_main(struct manager_disk *d, int fd)
{
	struct errmsg msg = { { 0 } };
	uint64_t length = 0;
	int err;

	err = storage_write(&d->storage, fill_snapshot, d->managing->manager, &length, &msg);
	if (err < 0)
		(void)!write(fd, msg.text, strlen(msg.text));
	else
		(void)!write(fd, &length, sizeof(length));
	_exit(err < 0);
}

/* Ends the snapshot. msg: why it failed; NULL: it is written. */
static void end_saving(struct manager_disk *d, uint64_t length, const struct errmsg *msg)
{
	loop_copied(d->loop, 0);
	storage_saved(&d->storage, length, msg);
}

static void on_copy_ended(struct loop_child *child, int status)
{
	struct manager_disk *d = child->context;
	int ok = WIFEXITED(status) && WEXITSTATUS(status) == 0;
	struct errmsg msg = { { 0 } };
	uint64_t length = 0;
	ssize_t n = 0;

	if (ok)
		ok = read(d->saving.result_fd, &length, sizeof(length)) == sizeof(length);
	else
		n = read(d->saving.result_fd, msg.text, sizeof(msg.text) - 1);
	close(d->saving.result_fd);
	msg.text[n > 0 ? n : 0] = '\0';
	if (!ok)
		(void)snapshot_clean(&d->node->dir.raft, NULL);	/* if this fails, the next snapshot
								 * replaces the file */
	if (!ok && !msg.text[0])
		errmsg_set(&msg, ERR_IO, "the process that wrote it was ended (status %d)", status);
	end_saving(d, length, ok ? NULL : &msg);
}

void disk_save(struct manager_disk *d, const struct effect_snapshot_save *x)
{
	struct errmsg msg = { { 0 } };
	int fds[2];
	pid_t pid;

	storage_save(&d->storage, x);
	loop_copied(d->loop, 1);
	if (pipe2(fds, O_CLOEXEC) < 0) {
		errmsg_set(&msg, ERR_IO, "%s", strerror(errno));
		end_saving(d, 0, &msg);
		return;
	}
	pid = spawn_fork(&(struct spawn_copy){ .closes_others = true,
					       .kept = { fds[1], d->node->dir.raft.fd },
					       .death_signal = SIGKILL }, &msg);
	if (pid == 0)
		copy_main(d, fds[1]);
	close(fds[1]);
	if (pid < 0) {
		close(fds[0]);
		end_saving(d, 0, &msg);
		return;
	}
	d->saving.result_fd = fds[0];
	d->saving.child.call = on_copy_ended;
	d->saving.child.context = d;
	loop_child(d->loop, &d->saving.child, pid);
}

static void saving_end(struct manager_disk *d)
{
	if (!d->storage.saving_index)
		return;
	loop_child_forget(d->loop, &d->saving.child);
	(void)kill(d->saving.child.pid, SIGKILL);
	(void)waitpid(d->saving.child.pid, NULL, 0);
	loop_copied(d->loop, 0);
	close(d->saving.result_fd);
	d->storage.saving_index = 0;
}

/* ---- after a disk failure ---------------------------------------------------------------- */

static void on_probe(struct loop_timer *t)
{
	struct manager_disk *d = t->context;
	struct errmsg msg = { { 0 } };

	if (folder_probe(&d->node->dir.raft, &msg) < 0) {
		loop_timer_set(d->loop, t, loop_now_ms(d->loop) + PROBE_MS);
		return;
	}
	log_printf(LOG_WARNING, "the data folder is writable again: restarting");
	d->process->restart = 1;
	event_queue_end(d->queue);
}

/* Ends all writing, and removes the log and the snapshots. */
static void remove_log(struct manager_disk *d)
{
	const struct folder *folder = d->storage.folder;
	struct errmsg msg = { { 0 } };

	d->storage.failed = 1;
	d->node->founder = 0;
	saving_end(d);
	end_syncs(d);
	wal_close(&d->storage.wal);
	if (snapshot_remove_all(folder, &msg) < 0 || wal_remove_all(folder, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
}

int disk_restart(struct manager_disk *d, const struct effect_restart *x)
{
	struct errmsg msg = { { 0 } };

	/* The manager has already logged the reason. */
	if (x->is_other)
		remove_log(d);
	if (x->outdated && recover_as_another(&d->config->node, save_node, d, &msg) == 0)
		return 1;
	if (x->outdated)
		log_printf(LOG_ERROR, "%s", msg.text);
	d->probe_timer.call = on_probe;
	d->probe_timer.context = d;
	loop_timer_set(d->loop, &d->probe_timer, loop_now_ms(d->loop) + PROBE_MS);
	return 0;
}

/* ---- end ----------------------------------------------------------------------------- */

void disk_wipe(struct manager_disk *d)
{
	struct errmsg msg = { { 0 } };

	d->storage.failed = 1;	/* the log is removed below */
	saving_end(d);
	end_syncs(d);
	if (d->node->is_manager)
		wal_close(&d->storage.wal);
	if (datadir_wipe(&d->node->dir, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
}

void disk_done(struct manager_disk *d)
{
	saving_end(d);
	end_syncs(d);
	storage_done(&d->storage);
}
