/*
 * Runs the real log and snapshots (storage.c, recover.c) on a simulated disk, with its faults and
 * delays. Implements the store part of sim.h.
 */
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "applets/daemon/store/snapshot.h"
#include "scenario.h"
#include "versions.h"
#include "sim.h"

enum { SNAPSHOT_TEXT_MAX = 64 << 20, PROBE_US = 100 * MS, ID_BITS = 62 };

static uint64_t draw_sim_raft_id(struct host *host)
{
	/* Later ids are not larger than earlier ones: nothing may depend on their order. */
	return (rng_next(&host->sim->rng) >> (64 - ID_BITS)) | 1;
}

/* ---- faults of the disk ------------------------------------------------------------ */

static enum disk_fault draw_disk_fault(void *arg, int sync)
{
	struct host *host = arg;
	struct sim *sim = host->sim;

	if (host->store.disk_fails)
		return DISK_IO_ERROR;
	if (sim_fault(sim, OPT_DISK_DIES, 10000)) {
		sim->marks[MARK_MID_DISK]++;
		host->dying = 1;
		return DISK_DIES;
	}
	/* The bytes that distinguish a damaged last record from a torn one are lost if the next
	 * write is interrupted: no log can handle two faults of one disk at a time. */
	if (host->damaged == ROTTEN)
		return DISK_OK;
	if (sync && sim_fault(sim, OPT_SYNC_FAIL, 10000)) {
		sim->marks[MARK_SYNC_FAILED]++;
		return DISK_IO_ERROR;
	}
	if (!sync && sim_fault(sim, OPT_WRITE_FAIL, 10000)) {
		sim->marks[MARK_WRITE_FAILED]++;
		return rng_chance(&sim->rng, 1, 2) ? DISK_IO_ERROR : DISK_NO_SPACE;
	}
	return DISK_OK;
}

void store_init(struct host *host)
{
	struct store *s = &host->store;

	disk_init(&s->disk, rng_next(&host->sim->rng));
	s->disk.fault = draw_disk_fault;
	s->disk.arg = host;
	folder_open_with(&s->folder, &disk_ops, &s->disk, host->name);
	for (size_t i = 0; i < sizeof(s->key.bytes); i++)
		s->key.bytes[i] = (uint8_t)(host->number + 1);
	s->raft_id = draw_sim_raft_id(host);
	s->founder = host->number == 0;
	s->created = s->founder;
	buf_init(&s->saving, SNAPSHOT_TEXT_MAX);
}

/* The process has ended: closes its files. */
static void forget_open(struct host *host)
{
	struct store *s = &host->store;

	s->disk.dead = 1;	/* no more writes */
	if (s->open)
		wal_close(&s->storage.wal);
	storage_done(&s->storage);
	s->open = s->syncing = 0;
	s->unproven_at = 0;
	s->storage.failed = 0;
	s->storage.saving_index = 0;
	buf_done(&s->saving);
}

void store_done(struct host *host)
{
	forget_open(host);
	disk_discard(&host->store.disk);
	disk_image_done(&host->copy.disk);
}

void store_copy(struct host *host)
{
	const struct store *s = &host->store;
	const struct raft *r = host->manager ? manager_raft(host->manager) : NULL;
	struct copy *c = &host->copy;
	int voters = 0;

	c->raft_id = 0;
	for (uint32_t i = 0; r && i < r->config.count; i++)
		voters += r->config.members[i].votes;
	/* A disk from the time before others voted starts its own swarm until the others reach it.
	 * Random clients would rely on that swarm. */
	c->alone = voters == 1;
	if ((c->alone && !host->sim->scenario) || !voters ||
	    r->config_index > host->log.durable_entries)
		return;
	disk_copy(&s->disk, &c->disk);
	c->raft_id = s->raft_id;
	/* At most these: a sync may have ended, although the manager has not heard of it yet. */
	c->entries = host->log.base + host->log.entry_count;
	c->term = r->hard.term;
	c->lock_version = s->lock_version;
	c->level = s->level;
	c->contacts = s->contacts;
	memcpy(c->lock, s->lock, sizeof(c->lock));
}

void store_set_back(struct host *host)
{
	struct store *s = &host->store;
	const struct copy *c = &host->copy;

	disk_set_back(&s->disk, &c->disk);
	host->rival = c->alone;
	s->lock_version = c->lock_version;
	s->level = c->level;
	s->contacts = c->contacts;
	memcpy(s->lock, c->lock, sizeof(s->lock));
}

void store_set_contacts(struct host *host, const struct manager_address *managers, uint32_t count)
{
	struct contacts *c = &host->store.contacts;

	for (c->count = 0; c->count < count && c->count < RAFT_MEMBERS_MAX; c->count++) {
		snprintf(c->texts[c->count], sizeof(c->texts[0]), "%.*s",
			 SLICE_ARGS(managers[c->count].address));
		c->items[c->count] = c->texts[c->count];
	}
	host->config.contacts = (struct strings){ c->items, c->count };
}

void store_crash(struct host *host, int power)
{
	struct store *s = &host->store;
	struct sim *sim = host->sim;
	struct disk *d = &s->disk;

	sim->marks[MARK_SNAPSHOT_LOST] += s->storage.saving_index != 0;
	sim->marks[MARK_INSTALL_BROKEN] += s->storage.storing_index || s->storage.ending.index;
	forget_open(host);
	disk_reboot(d, power);
	sim->marks[MARK_LOST_SECTOR] += d->lost;
	sim->marks[MARK_KEPT_SECTOR] += d->kept;
	sim->marks[MARK_REORDERED] += d->reordered;
	sim->marks[MARK_TORN] += d->torn;
	d->lost = d->kept = d->reordered = d->torn = 0;
}

/* ---- events for the manager, and their delays ---------------------------------------- */

/* The disk has written the log. Events may have come since store_sync: records were appended, and
 * snapshots were saved. */
static void end_sim_sync(struct host *host)
{
	struct storage *s = &host->store.storage;

	host->store.unproven_at = s->wal.pending.len ? s->wal.synced : 0;
	storage_sync_end(s, wal_flush(&s->wal));
	/* As for damage after a sync: without that sync's mark, it would equal a torn write. */
	if (host->damaged == ROTTEN)
		disk_settle_damaged(&host->store.disk);
	if (!host_died(host) && host->busy)
		host_idle(host);
}

static void await_sim_syncs(void *context)
{
	struct host *host = context;
	struct storage *s = &host->store.storage;

	if (s->wal.written)
		storage_sync_end(s, wal_flush(&s->wal));
	if (s->ending.index)
		storage_stored(s, storage_publish(s));
}

static void sync_due(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;

	(void)sim;
	if (host->store.disk_hangs)
		sim_at_host(host, 0, MS, sync_due, NULL);
	else if (host->store.storage.wal.written)	/* otherwise a full log waited for it */
		end_sim_sync(host);
}

static uint64_t sync_time(struct sim *sim)
{
	uint64_t most = sim->faults ? sim->options[OPT_DISK_MS] * MS + 200 : 500;

	if (sim_fault(sim, OPT_DISK_SLOW, 10000)) {
		sim->marks[MARK_DISK_SLOW]++;
		return sim_between(sim, 100 * MS, 3 * SECOND);
	}
	return sim_between(sim, 80, rng_chance(&sim->rng, 1, 4) ? most : 200);
}

static void publish_due(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	struct storage *s = &host->store.storage;

	(void)sim;
	if (host->store.disk_hangs) {
		sim_at_host(host, 0, MS, publish_due, NULL);
	} else if (s->ending.index) {		/* otherwise the next snapshot waited */
		storage_stored(s, storage_publish(s));
		(void)host_died(host);
	}
}

/* From storage.c: notes what is on the disk now, even if the process ends with this call. */
static void deliver_storage_event(void *context, struct event *ev)
{
	struct host *host = context;
	struct sim *sim = host->sim;
	uint64_t most = 0;

	if (ev->kind == EVENT_WAL_DONE)
		seen_durable(host, ev->wal_done.record);
	if (ev->kind == EVENT_SNAPSHOT_SAVED)
		seen_snapshot(host, ev->snapshot_saved.index, 0);
	if (ev->kind == EVENT_SNAPSHOT_STORED && ev->snapshot_stored.err == 0 &&
	    !ev->snapshot_stored.more)
		seen_snapshot(host, ev->snapshot_stored.index, 1);
	if (ev->kind == EVENT_SNAPSHOT_STORED && !ev->snapshot_stored.more)
		scenario_event(sim, "%s has the leader's snapshot", host->name);
	if (host->dying)
		return;
	sim->marks[MARK_SNAPSHOT] += ev->kind == EVENT_SNAPSHOT_SAVED;
	sim->marks[MARK_SNAPSHOT_FAILED] += ev->kind == EVENT_SNAPSHOT_FAILED;
	if (ev->kind == EVENT_WAL_FAILED)
		sim_trace(sim, "%s: %.*s", host->name, SLICE_ARGS(ev->wal_failed.why));
	if (ev->kind == EVENT_SNAPSHOT_PIECE || ev->kind == EVENT_SNAPSHOT_STORED)
		most = 3 * MS;
	host_deliver(host, sim_between(sim, 0, most), MANAGER, ev);
}

/* ---- recovery -------------------------------------------------------------------- */

static int save_id(void *context, struct errmsg *msg)
{
	struct host *host = context;

	if (host->dying)	/* the process has ended: ignore the result */
		return errmsg_set(msg, ERR_IO, "dead");
	host->store.raft_id = host->config.raft_id;
	return 0;
}

/* Keeps only the first error. */
static void note_text(void *context, enum log_level level, const char *text)
{
	struct host *host = context;
	struct sim *sim = host->sim;

	sim_trace(sim, "%s: %s", host->name, text);
	if (level != LOG_ERROR || host->dying)
		return;
	if (!host->damaged)
		sim_fail(sim, "%s: its disk is whole, and it says: %s", host->name, text);
	sim->marks[strstr(text, "snapshot-") ? MARK_ROT_SNAPSHOT : MARK_ROT_LOG]++;
	sim->marks[MARK_ROT_LAST] += host->store.disk.rot_last != 0;
	sim->marks[MARK_MISDIRECTED_FOUND] += host->store.disk.scar_count == DISK_SCARS;
	host->store.cut = 1;
}

static void begin_recovery(void *context)
{
	seen_recovery(context);
}

static void observe_record(void *context, uint64_t number, struct slice body)
{
	struct host *host = context;

	seen_loaded(host, manager_raft(host->store.recovery.manager), number, body);
}

static int recover_store(struct host *host, struct errmsg *msg)
{
	struct store *s = &host->store;
	struct recovery *r = &s->recovery;
	int err;

	*r = (struct recovery){
		.folder = &s->folder, .key = &s->key, .config = &host->config,
		.create = !s->created, .segment_bytes = host->sim->plan.segment_bytes,
		.wal = &s->storage.wal, .context = host, .save = save_id, .log = note_text,
		.begin = begin_recovery, .record = observe_record,
	};
	s->storage = (struct storage){
		.folder = &s->folder, .key = &s->key, .piece_bytes = host->sim->plan.piece_bytes,
		.context = host, .deliver = deliver_storage_event, .log = note_text,
		.await_syncs = await_sim_syncs,
	};
	host->config.raft_id = s->raft_id;
	host->config.unlock_key = s->lock[0] ? s->lock : NULL;
	host->config.contacts = (struct strings){ s->contacts.items, s->contacts.count };
	host->config.begin = s->forced ? RAFT_FORCE : s->founder ? RAFT_FOUND : RAFT_JOIN;
	if (host->damaged && !s->committed.content.is_commit_exact)
		s->committed.shown_id = 0;	/* neither log nor file tells what was applied */
	/* The log lost everything, or the process ended after cutting off the damaged part. */
	s->cut = host->damaged == LOST || ((host->damaged == ROTTEN || host->damaged == SET_BACK) &&
					   s->raft_id != host->damaged_id);
	versions_enter(host);
	err = recover_manager(r, msg);
	versions_leave(host);
	host->manager = r->manager;
	s->open = err == 0;
	return err;
}

static void store_recovered(struct host *host)
{
	struct store *s = &host->store;
	uint64_t snapshot = manager_raft(host->manager)->snapshot_index;

	s->created = 1;
	host->sim->marks[MARK_TAIL_CUT] += s->storage.wal.torn_offset != 0;
	host->sim->marks[MARK_SNAPSHOT_LOADED] += snapshot != 0;
	host->log.snapshot_index = snapshot;
	seen_recovered(host, s->cut || host->damaged == SET_BACK);
	/* If the flipped bit is not missed, it was in an unused place. */
	if (s->cut)
		host->damaged = REBUILDING;
	else if (host->damaged == ROTTEN || (host->damaged == SET_BACK && s->forced))
		host->damaged = WHOLE;
}

int store_recover(struct host *host)
{
	struct errmsg msg = { { 0 } };
	struct sim *sim = host->sim;
	int err = recover_store(host, &msg);

	if (err == 0 && !sim->failed)
		store_recovered(host);
	if (sim->failed || err == 0)
		return err;
	if (host->dying || err == ERR_IO || err == ERR_FULL)
		return err;	/* the process restarts */
	sim_trace(sim, "%s: %s", host->name, msg.text);
	if (err == ERR_CORRUPT && host->damaged) {
		/* No other manager has the data: the user restores a copy. */
		sim->marks[MARK_ROT_REFUSED]++;
		disk_heal(&host->store.disk);
		host->damaged = WHOLE;
		return err;
	}
	sim_fail(sim, "%s does not recover: %s", host->name, msg.text);
	return err;
}

void store_wipe(struct host *host)
{
	struct store *s = &host->store;

	seen_retire(host);
	disk_erase(&s->disk);
	s->raft_id = host->config.raft_id = draw_sim_raft_id(host);
	s->created = 1;
	s->founder = s->forced = 0;
	s->level = 0;
}

/* ---- the log --------------------------------------------------------------------- */

void store_append(struct host *host, const struct effect_wal_append *x)
{
	struct storage *s = &host->store.storage;

	versions_written(host, x->body);
	if (!s->failed && x->record != s->wal.last + 1)
		sim_fail(host->sim, "%s: record %llu does not follow record %llu", host->name,
			 (unsigned long long)x->record, (unsigned long long)s->wal.last);
	else
		storage_append(s, x);
}

int store_due(const struct host *host)
{
	const struct store *s = &host->store;

	return s->open && !s->storage.failed && !s->syncing &&
	       s->storage.wal.last != s->storage.wal.durable;
}

void store_sync(struct host *host)
{
	struct store *s = &host->store;

	if (!store_due(host))
		return;
	if (storage_sync_begin(&s->storage) <= 0)
		return;
	s->syncing = 1;
	sim_at_host(host, 0, sync_time(host->sim), sync_due, NULL);
	host->busy = host->sim->plan.blocking;
	host->busy_us = host->sim->now_us;
}

/* ---- the key file ---------------------------------------------------------------- */

void store_lock(struct host *host, struct slice key)
{
	struct store *s = &host->store;
	const struct cluster *c = state_cluster(manager_state(host->manager));

	if (s->storage.failed || host->dying)
		return;
	if (!c || c->meta.version < s->lock_version)
		sim_fail(host->sim, "%s: its folder is sealed by an older change than before",
			 host->name);
	else
		s->lock_version = c->meta.version;
	host->sim->marks[MARK_LOCKED] += key.len > 0;
	host->sim->marks[MARK_OPENED] += key.len == 0;
	snprintf(s->lock, sizeof(s->lock), "%.*s", SLICE_ARGS(key));
	scenario_sealed(host);
}

/* ---- snapshots ------------------------------------------------------------------- */

static int fill_sim_snapshot(void *context, struct sink *sink)
{
	return sink->put(sink->context, buf_slice(context));
}

/* In the daemon, a copy of the process writes the snapshot, with the state at the time of the
 * effect. */
static void save_due(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	struct store *s = &host->store;
	struct errmsg msg = { { 0 } };
	uint64_t length = 0;
	int err = storage_write(&s->storage, fill_sim_snapshot, &s->saving, &length, &msg);

	(void)sim;
	if (err == 0 || !host->dying)
		storage_saved(&s->storage, length, err < 0 ? &msg : NULL);
	(void)host_died(host);
}

static int to_buf(void *context, struct slice piece)
{
	buf_add_slice(context, piece);
	return 0;
}

void store_save(struct host *host, const struct effect_snapshot_save *x)
{
	struct store *s = &host->store;
	struct sink sink = { to_buf, &s->saving };

	if (s->storage.saving_index) {
		sim_fail(host->sim, "%s: a second snapshot while one is being saved", host->name);
		return;
	}
	buf_reset(&s->saving);
	(void)manager_snapshot(host->manager, &sink);	/* this sink accepts everything */
	seen_snapshot_meta(host, buf_slice(&s->saving), 1);
	storage_save(&s->storage, x);
	sim_at_host(host, 0, sim_between(host->sim, 1 * MS, 200 * MS), save_due, NULL);
}

void store_piece(struct host *host, const struct effect_snapshot_store *x)
{
	if (x->offset == 0)
		seen_snapshot_meta(host, x->body, 0);
	if (storage_store(&host->store.storage, x))
		sim_at_host(host, 0, sync_time(host->sim), publish_due, NULL);
}

/* ---- after a disk failure ----------------------------------------------------------- */

static void probe_due(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	struct errmsg msg = { { 0 } };

	if (host->store.disk.full || folder_probe(&host->store.folder, &msg) < 0) {
		if (!host_died(host))
			sim_at_host(host, 0, PROBE_US, probe_due, NULL);
		return;
	}
	sim->marks[MARK_DISK_BACK]++;
	host_restart(host);
}

void store_restart(struct host *host, const struct effect_restart *x)
{
	struct store *s = &host->store;
	struct errmsg msg = { { 0 } };

	scenario_event(host->sim, "%s is to restart: %.*s", host->name, SLICE_ARGS(x->why));
	if (x->outdated) {
		if (host->damaged != SET_BACK)
			sim_fail(host->sim, "%s: its disk is whole, and it says: %.*s", host->name,
				 SLICE_ARGS(x->why));
		host->sim->marks[MARK_OUTDATED]++;
		if (x->is_other) {
			host->rival = 0;
			s->storage.failed = 1;
			wal_close(&s->storage.wal);
			if (snapshot_remove_all(&s->folder, &msg) < 0 ||
			    wal_remove_all(&s->folder, &msg) < 0)
				sim_fail(host->sim, "%s: %s", host->name, msg.text);
		}
		(void)recover_as_another(&host->config, save_id, host, &msg);
		host_restart(host);
		return;
	}
	sim_at_host(host, 0, sim_between(host->sim, 1 * MS, PROBE_US), probe_due, NULL);
}
