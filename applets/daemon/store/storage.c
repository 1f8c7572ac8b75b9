/* Implements storage.h. Easy to get wrong: a part of the log is removed only when the name of the
 * snapshot that covers it is durable (snapshot_finish). */
#include "applets/daemon/store/storage.h"

/* ---- the log -------------------------------------------------------------------- */

void storage_failed(struct storage *s, const struct errmsg *msg)
{
	struct event ev = { .kind = EVENT_WAL_FAILED, .wal_failed = { slice_of(msg->text) } };

	if (s->failed)
		return;
	s->failed = 1;
	s->deliver(s->context, &ev);
}

void storage_append(struct storage *s, const struct effect_wal_append *x)
{
	struct errmsg msg = { { 0 } };
	int err;

	if (s->failed)
		return;
	err = wal_append(&s->wal, x->record, x->body);
	if (err == ERR_LIMIT && s->wal.written)
		s->await_syncs(s->context);
	if (err == ERR_LIMIT && !s->failed && wal_sync(&s->wal, &msg) == 0)	/* makes room */
		err = wal_append(&s->wal, x->record, x->body);
	if (err < 0) {
		if (!msg.text[0])
			errmsg_set(&msg, err, "%s", s->wal.failed ? s->wal.why.text :
				   err_text(err));
		storage_failed(s, &msg);
	}
}

int storage_sync_begin(struct storage *s)
{
	struct errmsg msg = { { 0 } };
	int due;

	if (!s->failed && s->wal.is_read_only) {
		storage_failed(s, &s->wal.why);
		return s->wal.failed;
	}
	if (s->failed || s->wal.written || s->wal.last == s->wal.durable)
		return 0;
	due = wal_write(&s->wal, &msg);
	if (due < 0)
		storage_failed(s, &msg);
	return due;
}

void storage_sync_end(struct storage *s, int error)
{
	struct event ev = { .kind = EVENT_WAL_DONE };
	struct errmsg msg = { { 0 } };

	if (wal_synced(&s->wal, error, &msg) < 0) {
		storage_failed(s, &msg);
		return;
	}
	if (s->failed)
		return;		/* the disk failed elsewhere meanwhile, and the manager knows */
	ev.wal_done.record = s->wal.durable;
	s->deliver(s->context, &ev);
}

/* ---- writing our own snapshot --------------------------------------------------------- */

/* Removes the part of the log that the snapshot covers. If that fails, the next snapshot removes
 * it. */
static void drop_log(struct storage *s, uint64_t wal_keep)
{
	struct errmsg msg = { { 0 } };

	if (wal_drop_before(&s->wal, wal_keep, &msg) < 0) {
		(void)errmsg_prefix(&msg, ERR_IO, "an old part of the log could not be removed");
		s->log(s->context, LOG_WARNING, msg.text);
	}
}

void storage_save(struct storage *s, const struct effect_snapshot_save *x)
{
	s->saving_index = x->index;
	s->saving_keep = x->wal_keep;
}

int storage_write(const struct storage *s, int (*fill)(void *context, struct sink *sink),
		  void *context, uint64_t *length, struct errmsg *msg)
{
	static struct snapshot_writer w;	/* too large for a small stack */
	int err = snapshot_begin(&w, s->folder, s->key, s->saving_index, msg);

	if (err < 0)
		return err;
	(void)fill(context, &w.file.sink);	/* the writer keeps the error for snapshot_finish */
	err = snapshot_finish(&w, msg);
	if (err == 0)
		*length = w.file.length;
	return err;
}

void storage_saved(struct storage *s, uint64_t length, const struct errmsg *msg)
{
	struct event ev = { .kind = EVENT_SNAPSHOT_SAVED,
			    .snapshot_saved = { s->saving_index, length } };

	if (msg) {
		ev.kind = EVENT_SNAPSHOT_FAILED;
		ev.snapshot_failed = (struct event_snapshot_failed){ s->saving_index,
								     slice_of(msg->text) };
	} else {
		drop_log(s, s->saving_keep);
	}
	s->saving_index = 0;
	s->deliver(s->context, &ev);
}

/* ---- reading our snapshot for other managers ------------------------------------------- */

static void reading_end(struct reading *r)
{
	if (r->peer)
		snapshot_close(&r->reader);
	r->peer = 0;
}

/* Returns the open snapshot for that peer, and opens it if needed; NULL with msg. */
static struct reading *reading_for(struct storage *s, uint64_t peer, uint64_t index,
				   struct errmsg *msg)
{
	struct reading *r = NULL;

	for (int i = 0; i < READINGS_MAX; i++) {
		if (s->readings[i].peer == peer)
			r = &s->readings[i];
	}
	if (r && r->reader.index == index)
		return r;
	for (int i = 0; i < READINGS_MAX && !r; i++) {
		if (!s->readings[i].peer)
			r = &s->readings[i];
	}
	if (!r)
		r = &s->readings[peer % READINGS_MAX];
	reading_end(r);
	if (snapshot_open(&r->reader, s->folder, s->key, index, msg) < 0)
		return NULL;
	r->peer = peer;
	return r;
}

void storage_read(struct storage *s, const struct effect_snapshot_read *x)
{
	struct event ev = { .kind = EVENT_SNAPSHOT_PIECE,
			    .snapshot_piece = {
				    .peer = x->peer, .index = x->index, .offset = x->offset } };
	struct errmsg msg = { { 0 } };
	struct reading *r = reading_for(s, x->peer, x->index, &msg);
	struct buf piece;

	buf_init(&piece, s->piece_bytes);
	(void)buf_reserve(&piece, s->piece_bytes);	/* avoids moving it while it grows */
	ev.snapshot_piece.err =
		r ? snapshot_read_at(&r->reader, x->offset, s->piece_bytes, &piece, &msg)
		  : ERR_NOT_FOUND;
	if (ev.snapshot_piece.err < 0) {
		(void)errmsg_prefix(&msg, ev.snapshot_piece.err,
				    "reading the snapshot for another manager");
		s->log(s->context, LOG_WARNING, msg.text);
	} else {
		ev.snapshot_piece.body = buf_slice(&piece);
		ev.snapshot_piece.more = x->offset + piece.len < r->reader.file.length;
	}
	if (r && (ev.snapshot_piece.err < 0 || !ev.snapshot_piece.more))
		reading_end(r);
	s->deliver(s->context, &ev);
	buf_done(&piece);
}

/* ---- storing the leader's snapshot ------------------------------------------------------ */

/* Writes the piece. 1: it was the last one. */
static int store_piece_part(struct storage *s, const struct effect_snapshot_store *x,
			    struct errmsg *msg)
{
	int err = 0;

	if (s->failed)	/* the folder may lack the mark of the snapshot's level */
		return errmsg_set(msg, ERR_IO, "the disk has failed");
	if (x->offset == 0 && s->storing_index)
		snapshot_abandon(&s->storing);
	if (x->offset == 0)
		err = snapshot_begin(&s->storing, s->folder, s->key, x->index, msg);
	else if (s->storing_index != x->index)
		return errmsg_set(msg, ERR_INVALID, "a piece of another snapshot");
	s->storing_index = err < 0 ? 0 : x->index;
	if (err < 0)
		return err;
	err = snapshot_put(&s->storing, x->body);
	if (err == 0 && x->more)
		return 0;
	s->storing_index = 0;
	err = snapshot_end(&s->storing, msg);	/* or an earlier error of snapshot_put */
	return err < 0 ? err : 1;
}

static void answer_store(struct storage *s, const struct effect_snapshot_store *x, int err,
			 const struct errmsg *msg)
{
	struct event ev = { .kind = EVENT_SNAPSHOT_STORED,
			    .snapshot_stored = {
				    .index = x->index, .end = x->end, .more = x->more,
				    .err = err, .why = slice_of(msg->text) } };

	s->deliver(s->context, &ev);
}

int storage_store(struct storage *s, const struct effect_snapshot_store *x)
{
	struct errmsg msg = { { 0 } };
	int err;

	if (s->ending.index)	/* a new leader sends another one */
		s->await_syncs(s->context);
	err = store_piece_part(s, x, &msg);
	if (err > 0)
		s->ending = *x;
	else
		answer_store(s, x, err, &msg);
	return err > 0;
}

int storage_publish(struct storage *s)
{
	s->store_why = (struct errmsg){ { 0 } };
	return snapshot_publish(&s->storing, &s->store_why);
}

void storage_stored(struct storage *s, int err)
{
	struct effect_snapshot_store x = s->ending;

	s->ending.index = 0;
	if (err == 0)
		drop_log(s, x.wal_keep);
	answer_store(s, &x, err, &s->store_why);
}

void storage_done(struct storage *s)
{
	for (int i = 0; i < READINGS_MAX; i++)
		reading_end(&s->readings[i]);
	if (s->storing_index || s->ending.index)
		snapshot_abandon(&s->storing);
	s->storing_index = s->ending.index = 0;
}
