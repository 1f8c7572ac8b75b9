/*
 * Snapshots. Implements the snapshots part of private.h; see also step/step.h.
 *
 * A snapshot file contains Raft's metadata, then the state. The leader sends followers only the
 * state, because each follower has its own metadata. A follower loads the pieces into a second
 * state while it stores them, and switches to that state when all of it is durable.
 */
#include <assert.h>
#include "applets/manager/backups/recovery.h"
#include "applets/manager/backups/saved_stack.h"
#include "applets/manager/migrate/loaded_state.h"
#include "applets/manager/private.h"

enum {
	RETRY_MS = 60000,	/* after a failure: each try writes the whole state */
	WANTED_MS = 2000,	/* the same if a follower waits for a snapshot */
	/* Raft's metadata padded with zeros, so that the state begins at the same offset in each
	 * file. */
	META_LEN = 2048,
	/* The log must grow by a quarter of the last snapshot before the next one, so that a large
	 * state is not written again and again; but never by more than may stay in memory. */
	LOG_SHARE = 4,
	LOG_BYTES_MOST = 16 << 20,
};

void snapshots_init(struct manager *m)
{
	buf_init(&m->snapshots.head, META_LEN);
}

static void incoming_end(struct snapshots *in)
{
	if (in->meta.index == 0)
		return;
	if (in->loading)
		(void)state_load_end(&in->loader, NULL);	/* the loaded objects are not
								 * used */
	in->loading = 0;
	state_done(&in->state);
	in->meta = (struct raft_snapshot){ 0 };
}

void snapshots_done(struct manager *m)
{
	incoming_end(&m->snapshots);
	if (m->loading)
		(void)state_load_end(&m->loader, NULL);
	buf_done(&m->snapshots.head);
}

/* ---- recovery ------------------------------------------------------------------- */

static void meta_build(struct buf *out, const struct raft_snapshot *meta)
{
	static char zeros[META_LEN];	/* not const, which would put them into the binary */

	raft_snapshot_build(out, meta);
	assert(out->len <= META_LEN);
	buf_add(out, zeros, META_LEN - out->len);
}

int manager_recover_snapshot(struct manager *m, struct slice piece, struct errmsg *msg)
{
	struct snapshots *in = &m->snapshots;
	struct raft_snapshot meta;
	struct slice bytes;
	size_t n;

	in->saved_bytes += piece.len;
	if (m->loading)
		return state_load_feed(&m->loader, piece, msg);
	n = META_LEN - in->head.len < piece.len ? META_LEN - in->head.len : piece.len;
	buf_add(&in->head, piece.data, n);
	if (in->head.len < META_LEN)
		return 0;
	bytes = buf_slice(&in->head);
	if (raft_snapshot_parse(&bytes, &meta) < 0)
		return errmsg_set(msg, ERR_CORRUPT,
				  "snapshot: this version does not know its format");
	raft_load_snapshot(&m->raft, &meta);
	m->loading = 1;
	state_load_begin(&m->loader, &m->state);
	return state_load_feed(&m->loader, (struct slice){ piece.data + n, piece.len - n }, msg);
}

int manager_recovered(struct manager *m, struct errmsg *msg)
{
	int err;

	if (m->snapshots.head.len > 0 && !m->loading)
		return errmsg_set(msg, ERR_CORRUPT, "snapshot: too short");
	if (!m->loading)
		return 0;
	m->loading = 0;
	err = state_load_end(&m->loader, msg);
	if (err == 0 && m->state.applied != m->raft.snapshot_index)
		err = errmsg_set(msg, ERR_CORRUPT, "its state belongs to another log entry");
	if (err == 0)
		monitor_restart(m->api.monitor, &m->state);
	if (err == ERR_UNSUPPORTED)
		return err;
	return err < 0 ? errmsg_prefix(msg, ERR_CORRUPT, "snapshot") : 0;
}

int manager_begin_recovery(struct manager *m, const struct recovery_request *request,
			   struct errmsg *msg)
{
	const int err = loaded_state_migrate(&m->state, msg);

	return err < 0 ? err : recovery_begin(&m->state, request, msg);
}

int manager_read_saved_stack(struct manager *m, struct arena *a, const char *stack,
			     struct offsite_stack *out, struct errmsg *msg)
{
	const int err = loaded_state_migrate(&m->state, msg);

	if (err == 0)
		*out = saved_stack_read(a, &m->state, stack);
	return err;
}

/* ---- this manager's snapshots ------------------------------------------------------ */

/* Adds up to a quarter, depending on the raft id: managers with the same log should not all write a
 * snapshot at the same entry, as that would slow down every commit. */
static uint64_t spread_interval(const struct manager *m, uint64_t n)
{
	return n + n / 64 * (m->raft.id % 16);
}

static uint64_t log_bytes_max(const struct manager *m)
{
	uint64_t share = m->snapshots.saved_bytes / LOG_SHARE;

	if (share < MANAGER_LOG_BYTES_MAX)
		share = MANAGER_LOG_BYTES_MAX;
	return spread_interval(m, share < LOG_BYTES_MOST ? share : LOG_BYTES_MOST);
}

/* The limit grows with the last snapshot: a large state is not written for a few small entries. */
static uint64_t log_entries_max(const struct manager *m)
{
	uint64_t share = m->snapshots.saved_bytes / 512;

	if (m->config->snapshot_entries)
		return m->config->snapshot_entries;
	return spread_interval(m, share < MANAGER_LOG_ENTRIES_MAX ? MANAGER_LOG_ENTRIES_MAX :
			       share);
}

void snapshots_save(struct step *s)
{
	struct manager *m = s->m;
	struct snapshots *in = &m->snapshots;
	struct raft_snapshot meta;
	struct effect_snapshot_save *x;

	if (s->ev->now_ms < in->retry_ms || in->saving_index || in->meta.index)
		return;
	if (m->disk_error || m->raft.commit <= m->raft.snapshot_index)
		return;
	if (!in->unreadable && !levels_need_snapshot(m) && m->raft.tail_bytes < log_bytes_max(m) &&
	    raft_tail_count(&m->raft) < log_entries_max(m))
		return;
	in->unreadable = 0;
	assert(m->state.applied == m->raft.commit);
	raft_snapshot_meta(&m->raft, &meta);
	in->saving_index = meta.index;
	x = &effects_add(s->fx, EFFECT_SNAPSHOT_SAVE)->snapshot_save;
	x->index = meta.index;
	x->wal_keep = meta.wal_keep;
}

static int write_snapshot(const struct manager *m, const struct raft_snapshot *meta,
			  struct sink *sink)
{
	struct buf head;
	int err;

	buf_init(&head, META_LEN);
	meta_build(&head, meta);
	err = sink->put(sink->context, buf_slice(&head));
	buf_done(&head);
	return err < 0 ? err : state_save(&m->state, sink);
}

int manager_snapshot(const struct manager *m, struct sink *sink)
{
	struct raft_snapshot meta;

	raft_snapshot_meta(&m->raft, &meta);
	return write_snapshot(m, &meta, sink);
}

static void ignore_change(void *context, const struct change *change)
{
	(void)context;
	(void)change;
}

int manager_snapshot_all(struct manager *m, struct sink *sink)
{
	struct raft_snapshot meta;
	uint32_t count;
	const struct raft_entry *e = raft_commit_all(&m->raft, &count);

	if (m->raft.commit == 0)
		return ERR_NOT_FOUND;
	if (m->levels.is_stopped)
		return ERR_UNSUPPORTED;
	/* An entry that is refused otherwise has no effect. */
	for (uint32_t i = 0; i < count; i++) {
		if (e[i].kind != RAFT_COMMAND)
			m->state.applied = e[i].index;
		else if (state_apply(&m->state, e[i].index, e[i].data, ignore_change, NULL, NULL) ==
			 ERR_UNSUPPORTED)
			return ERR_UNSUPPORTED;
	}
	raft_snapshot_meta(&m->raft, &meta);
	meta.wal_keep = 1;	/* the first record number of a new log */
	meta.hard.vote = 0;
	return write_snapshot(m, &meta, sink);
}

void snapshots_saved(struct step *s)
{
	struct snapshots *in = &s->m->snapshots;

	if (in->saving_index != s->ev->snapshot_saved.index)
		return;
	raft_compact(&s->m->raft, in->saving_index);
	in->saving_index = 0;
	in->saved_bytes = s->ev->snapshot_saved.length;
}

void snapshots_failed(struct step *s)
{
	struct snapshots *in = &s->m->snapshots;

	in->saving_index = 0;
	in->retry_ms = s->ev->now_ms + RETRY_MS;
	effects_log(s->fx, LOG_ERROR, "cannot save a snapshot: %.*s",
		    SLICE_ARGS(s->ev->snapshot_failed.why));
}

/* ---- for followers --------------------------------------------------------------- */

void snapshots_want(struct step *s, const struct raft_want *want)
{
	struct effect_snapshot_read *x = &effects_add(s->fx, EFFECT_SNAPSHOT_READ)->snapshot_read;

	x->peer = want->peer;
	x->index = want->index;
	x->offset = want->offset + META_LEN;
}

void snapshots_read(struct step *s)
{
	const struct event_snapshot_piece *piece = &s->ev->snapshot_piece;
	struct raft_want want = { .peer = piece->peer, .index = piece->index,
				  .offset = piece->offset - META_LEN };
	struct slice nothing = { 0 };
	int failed = piece->err < 0;

	assert(piece->offset >= META_LEN);
	if (failed && piece->index == s->m->raft.snapshot_index && !s->m->snapshots.unreadable) {
		s->m->snapshots.unreadable = 1;
		if (s->m->snapshots.retry_ms > s->ev->now_ms + WANTED_MS)
			s->m->snapshots.retry_ms = s->ev->now_ms + WANTED_MS;
	}
	raft_piece(&s->m->raft, &want, failed ? nothing : piece->body, failed || piece->more,
		   step_update(s));
	step_take(s);
}

/* ---- from the leader ------------------------------------------------------------- */

void snapshots_drop(struct step *s)
{
	incoming_end(&s->m->snapshots);
}

static void store_snapshot_piece(struct step *s, const struct raft_message *piece,
				 struct slice body)
{
	struct snapshots *in = &s->m->snapshots;
	struct effect_snapshot_store *x =
		&effects_add(s->fx, EFFECT_SNAPSHOT_STORE)->snapshot_store;

	x->index = in->meta.index;
	x->offset = piece->offset ? piece->offset + META_LEN : 0;
	x->more = piece->more;
	x->wal_keep = in->meta.wal_keep;
	x->body = arena_copy(&s->fx->arena, body);
	x->end = piece->offset + piece->data.len;
}

static void begin_incoming(struct step *s, const struct raft_message *piece, struct buf *head)
{
	struct snapshots *in = &s->m->snapshots;

	incoming_end(in);
	raft_install_meta(&s->m->raft, piece, &in->meta);
	meta_build(head, &in->meta);
	state_init(&in->state);
	in->loading = 1;
	state_load_begin(&in->loader, &in->state);
}

void snapshots_piece(struct step *s, const struct raft_message *piece)
{
	struct snapshots *in = &s->m->snapshots;
	struct errmsg msg = { { 0 } };
	struct slice body = piece->data;
	struct buf bytes;
	int err;

	buf_init(&bytes, META_LEN + RAFT_PIECE_MAX);
	if (piece->offset == 0)
		begin_incoming(s, piece, &bytes);
	if (in->meta.index != piece->index || !in->loading) {
		raft_not_stored(&s->m->raft);
		buf_done(&bytes);
		return;
	}
	if (bytes.len > 0) {	/* the first piece: metadata, then its bytes */
		buf_add_slice(&bytes, piece->data);
		body = buf_slice(&bytes);
	}
	err = state_load_feed(&in->loader, piece->data, &msg);
	if (err == 0 && !piece->more) {
		in->loading = 0;
		err = state_load_end(&in->loader, &msg);
	}
	if (err == 0 && !piece->more && in->state.applied != piece->index)
		err = errmsg_set(&msg, ERR_CORRUPT, "its state belongs to another log entry");
	if (err == ERR_UNSUPPORTED) {
		incoming_end(in);
		levels_stop(s, &msg);
	} else if (err < 0) {
		effects_log(s->fx, LOG_ERROR, "the leader's snapshot is invalid: %s", msg.text);
		raft_not_stored(&s->m->raft);
		incoming_end(in);
	} else {
		if (!piece->more)
			levels_note_snapshot(s, &in->state);
		store_snapshot_piece(s, piece, body);
	}
	buf_done(&bytes);
}

/* Switches to the state that was received. */
static void install_incoming(struct step *s)
{
	struct manager *m = s->m;
	struct snapshots *in = &m->snapshots;
	struct raft_snapshot meta = in->meta;

	state_done(&m->state);
	m->state = in->state;
	api_watch(&m->api, &m->state);
	m->members.purge_due = 1;	/* it may have removed a node that is connected */
	in->meta = (struct raft_snapshot){ 0 };
	in->saved_bytes = s->ev->snapshot_stored.end;
	assert(m->state.applied == meta.index);
	effects_log(s->fx, LOG_INFO, "installed the leader's snapshot at entry %llu",
		    (unsigned long long)meta.index);
	raft_installed(&m->raft, &meta, step_update(s));
	step_take(s);
}

void snapshots_stored(struct step *s)
{
	const struct event_snapshot_stored *stored = &s->ev->snapshot_stored;
	struct snapshots *in = &s->m->snapshots;

	/* A newer transfer, maybe of the same snapshot, has replaced it. */
	if (in->meta.index != stored->index || (in->loading && !stored->more))
		return;
	if (stored->err < 0) {
		effects_log(s->fx, LOG_ERROR, "the leader's snapshot cannot be stored: %.*s",
			    SLICE_ARGS(stored->why));
		raft_not_stored(&s->m->raft);
		incoming_end(in);
	} else if (!stored->more) {
		install_incoming(s);
	} else {
		raft_stored(&s->m->raft, in->meta.index, stored->end, step_update(s));
		step_take(s);
	}
}
