/*
 * Implements recover.h. Easy to get wrong: a disk error is not damage as long as everything can be
 * read. A manager that considers itself damaged gives up its vote, and if several do so at once,
 * the swarm is lost.
 */
#include "applets/daemon/managing/recover.h"
#include "applets/daemon/store/datadir.h"
#include "io/entropy.h"
#include "applets/daemon/store/snapshot.h"

enum { READ_PIECE = 16 << 10 };

static int on_record(void *arg, uint64_t number, struct slice body, struct errmsg *msg)
{
	struct recovery *r = arg;

	if (r->record)
		r->record(r->context, number, body);
	return manager_recover_record(r->manager, number, body, msg);
}

static int recover_snapshot(struct recovery *r, struct errmsg *msg)
{
	static struct snapshot_reader reader;	/* too large for a small stack */
	struct slice piece;
	int err = snapshot_open(&reader, r->folder, r->key, 0, msg);

	if (err == ERR_NOT_FOUND)
		return manager_recovered(r->manager, msg);
	if (err < 0)
		return err;
	do {
		err = snapshot_next(&reader, &piece, msg);
		if (err == 0 && piece.len && r->piece)
			r->piece(r->context, piece);
		if (err == 0 && piece.len)
			err = manager_recover_snapshot(r->manager, piece, msg);
	} while (err == 0 && piece.len);
	snapshot_close(&reader);
	return err < 0 ? err : manager_recovered(r->manager, msg);
}

static void new_manager(struct recovery *r)
{
	if (r->manager)
		manager_free(r->manager);
	entropy_fill(&r->seed, sizeof(r->seed));
	r->manager = manager_new(r->config, r->seed);
	if (r->begin)
		r->begin(r->context);
}

static int recover_once(struct recovery *r, int cut_damage, struct errmsg *msg)
{
	struct wal_config wal = {
		.folder = r->folder, .key = r->key, .on_record = on_record, .arg = r,
		.cut_damage = cut_damage, .segment_bytes = r->segment_bytes,
		.reads_if_full = !cut_damage && !r->create && r->config->begin == RAFT_JOIN,
	};
	struct errmsg text = { { 0 } };
	int err;

	new_manager(r);
	err = recover_snapshot(r, msg);
	wal.keep = manager_raft(r->manager)->wal_keep;
	if (err == 0)
		err = wal_open(r->wal, &wal, msg);
	if (err == 0 && r->wal->torn_offset) {
		errmsg_set(&text, 0, "%s: cut at byte %llu: the rest was not synced, or the disk "
			   "lost it", r->wal->torn_name,
			   (unsigned long long)r->wal->torn_offset);
		r->log(r->context, LOG_WARNING, text.text);
	}
	return err;
}

void recover_draw_raft_id(struct manager_config *config)
{
	entropy_fill(&config->raft_id, sizeof(config->raft_id));
	config->raft_id |= 1;	/* 0 means none */
}

int recover_as_another(struct manager_config *config, int (*save)(void *context,
		       struct errmsg *msg), void *context, struct errmsg *msg)
{
	recover_draw_raft_id(config);
	return save(context, msg);
}

static int take_new_raft_id(struct recovery *r, struct errmsg *msg)
{
	return recover_as_another(r->config, r->save, r->context, msg);
}

/* ---- damage ---------------------------------------------------------------------- */

static int read_all(void *arg, const char *name)
{
	const struct folder *f = arg;
	int fd = folder_file_open(f, name);
	char piece[READ_PIECE];
	ssize_t n = fd < 0 ? -1 : READ_PIECE;

	for (uint64_t at = 0; n == READ_PIECE; at += READ_PIECE)
		n = folder_read_at(f, fd, piece, sizeof(piece), at);
	if (fd >= 0)
		folder_file_close(f, fd);
	return n < 0 ? ERR_IO : 0;
}

static int is_folder_damaged(const struct recovery *r, int err)
{
	if (err == ERR_CORRUPT)
		return 1;
	return err == ERR_IO &&
	       folder_each(r->folder, read_all, (void *)(uintptr_t)r->folder, NULL) < 0;
}

static int recover_damaged(struct recovery *r, struct errmsg *msg)
{
	int err = take_new_raft_id(r, msg);

	if (err < 0)
		return err;
	err = recover_once(r, 1, msg);
	if (err == 0 || !is_folder_damaged(r, err))
		return err;
	r->log(r->context, LOG_WARNING, msg->text);
	err = wal_remove_all(r->folder, msg);
	if (err == 0)
		err = snapshot_remove_all(r->folder, msg);
	return err < 0 ? err : recover_once(r, 0, msg);
}

/* Handles a missing log. */
static int recover_lost(struct recovery *r, struct errmsg *msg)
{
	int err;

	if (!r->config->contacts.count)
		err = errmsg_set(msg, ERR_CORRUPT, "%s: the log is gone; " DATADIR_REMEDY,
				 r->folder->path);
	else
		err = take_new_raft_id(r, msg);
	if (err < 0) {
		wal_close(r->wal);
		return err;
	}
	new_manager(r);
	return manager_recovered(r->manager, msg);
}

int recover_manager(struct recovery *r, struct errmsg *msg)
{
	struct manager_config *c = r->config;
	int err = snapshot_clean(r->folder, msg);

	if (err == 0)
		err = recover_once(r, 0, msg);
	if (c->contacts.count && c->begin == RAFT_JOIN && is_folder_damaged(r, err)) {
		r->log(r->context, LOG_ERROR, msg->text);
		r->log(r->context, LOG_WARNING, "the other managers have the log: the damaged part "
		       "will be copied from them");
		return recover_damaged(r, msg);
	}
	if (err < 0)
		return err;
	if (r->wal->last > 0 || manager_raft(r->manager)->snapshot_index > 0) {
		if (c->begin == RAFT_FOUND)
			c->begin = RAFT_JOIN;
		return 0;
	}
	if (c->begin == RAFT_JOIN && !r->create)
		return recover_lost(r, msg);
	if (c->begin != RAFT_FORCE)
		return 0;
	wal_close(r->wal);
	return errmsg_set(msg, ERR_NOT_FOUND, "%s: no log to recover a swarm from",
					      r->folder->path);
}
