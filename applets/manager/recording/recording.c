/*
 * Implements recording.h, which describes the format. One table lists the fields of each kind of
 * event, for writing and reading; another lists those of the effects, for the digest. If a field of
 * an event is missing in the table, the replay differs.
 */
#include "applets/manager/recording/recording.h"
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include "applets/lib/model/version.h"
#include "base/bytes.h"
#include "base/mem.h"

#define HEAD "swarmbox recording 2 "

enum part { PART_CONFIG = 1, PART_SNAPSHOT, PART_RECORD, PART_EVENT, PART_EFFECTS };

enum { PART_HEAD = 5 };

/* ---- fields --------------------------------------------------------------------------- */

struct member {
	uint16_t kind, offset;
	uint16_t size;		/* of a number; 0 = a slice */
};

#define NUMBER(type, kind, member) \
	{ kind, offsetof(struct type, member), sizeof(((struct type *)0)->member) }
#define TEXT(type, kind, member) { kind, offsetof(struct type, member), 0 }

static const struct member event_fields[] = {
	NUMBER(event, EVENT_START, start.record),
	NUMBER(event, EVENT_START, start.commit),
	NUMBER(event, EVENT_START, start.commit_term),
	NUMBER(event, EVENT_START, start.is_commit_exact),
	NUMBER(event, EVENT_WAL_DONE, wal_done.record),
	TEXT(event, EVENT_WAL_FAILED, wal_failed.why),
	NUMBER(event, EVENT_SNAPSHOT_SAVED, snapshot_saved.index),
	NUMBER(event, EVENT_SNAPSHOT_SAVED, snapshot_saved.length),
	NUMBER(event, EVENT_SNAPSHOT_FAILED, snapshot_failed.index),
	TEXT(event, EVENT_SNAPSHOT_FAILED, snapshot_failed.why),
	NUMBER(event, EVENT_SNAPSHOT_PIECE, snapshot_piece.peer),
	NUMBER(event, EVENT_SNAPSHOT_PIECE, snapshot_piece.index),
	NUMBER(event, EVENT_SNAPSHOT_PIECE, snapshot_piece.offset),
	TEXT(event, EVENT_SNAPSHOT_PIECE, snapshot_piece.body),
	NUMBER(event, EVENT_SNAPSHOT_PIECE, snapshot_piece.more),
	NUMBER(event, EVENT_SNAPSHOT_PIECE, snapshot_piece.err),
	NUMBER(event, EVENT_SNAPSHOT_STORED, snapshot_stored.index),
	NUMBER(event, EVENT_SNAPSHOT_STORED, snapshot_stored.end),
	NUMBER(event, EVENT_SNAPSHOT_STORED, snapshot_stored.more),
	NUMBER(event, EVENT_SNAPSHOT_STORED, snapshot_stored.err),
	TEXT(event, EVENT_SNAPSHOT_STORED, snapshot_stored.why),
	NUMBER(event, EVENT_PEER_UP, peer_up.id),
	TEXT(event, EVENT_PEER_UP, peer_up.node_id),
	NUMBER(event, EVENT_PEER_UP, peer_up.certified),
	NUMBER(event, EVENT_PEER_DOWN, peer_down.id),
	NUMBER(event, EVENT_PEER_DOWN, peer_down.is_silent),
	NUMBER(event, EVENT_PEER_MESSAGE, peer_message.id),
	TEXT(event, EVENT_PEER_MESSAGE, peer_message.body),
	NUMBER(event, EVENT_REMOVED, removed.certified),
	NUMBER(event, EVENT_REQUEST, request.id),
	TEXT(event, EVENT_REQUEST, request.method),
	TEXT(event, EVENT_REQUEST, request.target),
	TEXT(event, EVENT_REQUEST, request.type),
	TEXT(event, EVENT_REQUEST, request.body),
	NUMBER(event, EVENT_REQUEST_SENT, request_sent.id),
	NUMBER(event, EVENT_REQUEST_GONE, request_gone.id),
	NUMBER(event, EVENT_SESSION_UP, session_up.id),
	TEXT(event, EVENT_SESSION_UP, session_up.node_id),
	TEXT(event, EVENT_SESSION_UP, session_up.address),
	NUMBER(event, EVENT_SESSION_DOWN, session_down.id),
	NUMBER(event, EVENT_SESSION_DOWN, session_down.is_silent),
	NUMBER(event, EVENT_SESSION_MESSAGE, session_message.id),
	TEXT(event, EVENT_SESSION_MESSAGE, session_message.body),
	{ UINT16_MAX, 0, 0 },
};

static const struct member effect_fields[] = {
	NUMBER(effect, EFFECT_TIMER, timer.deadline_ms),
	NUMBER(effect, EFFECT_EXIT, exit.status),
	NUMBER(effect, EFFECT_WAL_APPEND, wal_append.record),
	TEXT(effect, EFFECT_WAL_APPEND, wal_append.body),
	NUMBER(effect, EFFECT_SNAPSHOT_SAVE, snapshot_save.index),
	NUMBER(effect, EFFECT_SNAPSHOT_SAVE, snapshot_save.wal_keep),
	NUMBER(effect, EFFECT_SNAPSHOT_READ, snapshot_read.peer),
	NUMBER(effect, EFFECT_SNAPSHOT_READ, snapshot_read.index),
	NUMBER(effect, EFFECT_SNAPSHOT_READ, snapshot_read.offset),
	NUMBER(effect, EFFECT_SNAPSHOT_STORE, snapshot_store.index),
	NUMBER(effect, EFFECT_SNAPSHOT_STORE, snapshot_store.offset),
	TEXT(effect, EFFECT_SNAPSHOT_STORE, snapshot_store.body),
	NUMBER(effect, EFFECT_REPLY, reply.to.id),
	NUMBER(effect, EFFECT_REPLY, reply.status),
	TEXT(effect, EFFECT_REPLY, reply.body),
	TEXT(effect, EFFECT_REPLY, reply.headers),
	NUMBER(effect, EFFECT_REPLY, reply.more),
	NUMBER(effect, EFFECT_REPLY_CHUNK, reply_chunk.to.id),
	TEXT(effect, EFFECT_REPLY_CHUNK, reply_chunk.body),
	NUMBER(effect, EFFECT_REPLY_CHUNK, reply_chunk.more),
	NUMBER(effect, EFFECT_SESSION_SEND, session_send.to.id),
	TEXT(effect, EFFECT_SESSION_SEND, session_send.body),
	NUMBER(effect, EFFECT_SESSION_DROP, session_drop.to.id),
	NUMBER(effect, EFFECT_SESSION_DROP, session_drop.end),
	NUMBER(effect, EFFECT_PEERS, peers.count),
	TEXT(effect, EFFECT_PEER_DIAL, peer_dial.address),
	NUMBER(effect, EFFECT_PEER_DROP, peer_drop.id),
	NUMBER(effect, EFFECT_PEER_SEND, peer_send.id),
	TEXT(effect, EFFECT_PEER_SEND, peer_send.body),
	TEXT(effect, EFFECT_ASK_REMOVED, ask_removed.address),
	TEXT(effect, EFFECT_CALL_WORKER, call_worker.address),
	TEXT(effect, EFFECT_LOCK, lock.unlock_key),
	NUMBER(effect, EFFECT_LEVEL, level.level),
	TEXT(effect, EFFECT_RESTART, restart.why),
	NUMBER(effect, EFFECT_RESTART, restart.outdated),
	NUMBER(effect, EFFECT_RESTART, restart.is_other),
	NUMBER(effect, EFFECT_NODE, node.role),
	NUMBER(effect, EFFECT_NODE, node.renew),
	TEXT(effect, EFFECT_NODE, node.trust),
	{ UINT16_MAX, 0, 0 },
};

static const struct member *seek_field(const struct member *f, uint16_t kind)
{
	while (f->kind != UINT16_MAX && f->kind != kind)
		f++;
	return f->kind == kind ? f : NULL;
}

/* Reads a number of 4 or 8 bytes. */
static uint64_t get_number(const void *of, const struct member *f)
{
	const char *at = (const char *)of + f->offset;
	uint32_t small;
	uint64_t large;

	if (f->size == sizeof(large)) {
		memcpy(&large, at, sizeof(large));
		return large;
	}
	memcpy(&small, at, sizeof(small));
	return small;
}

static void set_number(void *of, const struct member *f, uint64_t value)
{
	char *at = (char *)of + f->offset;
	uint32_t small = (uint32_t)value;

	if (f->size == sizeof(value))
		memcpy(at, &value, sizeof(value));
	else
		memcpy(at, &small, sizeof(small));
}

static struct slice *slice_at(const void *of, const struct member *f)
{
	return (struct slice *)(uintptr_t)((const char *)of + f->offset);
}

/* ---- writing -------------------------------------------------------------------------- */

static void put_number(struct buf *out, uint64_t value)
{
	uint8_t bytes[8];

	bytes_put(bytes, sizeof(bytes), value);
	buf_add(out, bytes, sizeof(bytes));
}

static void put_text(struct buf *out, struct slice text, const struct seal_key *key)
{
	put_number(out, text.len);
	buf_add_slice(out, text);
	if (!out->failed && text.len)
		recording_mask(out->data + out->len - text.len, text.len, key);
}

/* Returns where the part begins: end_record_part writes its length there. */
static size_t begin_record_part(struct buf *out, enum part part)
{
	static const char length[4];

	buf_add_char(out, (char)part);
	buf_add(out, length, sizeof(length));
	return out->len;
}

static void end_record_part(struct buf *out, size_t start)
{
	if (!out->failed)
		bytes_put(out->data + start - 4, 4, out->len - start);
}

/* The strings of a configuration, in order; NULL is written as length UINT32_MAX. The contacts
 * follow them. */
enum { CONFIG_TEXTS = 14 };

static void list_texts(struct manager_config *c, const char **texts[CONFIG_TEXTS])
{
	const char **all[CONFIG_TEXTS] = {
		&c->node_id, &c->hostname, &c->listen_addr, &c->advertise_addr,
		&c->wishes, &c->swarm_id, &c->root_cert, &c->root_key, &c->unlock_key,
		&c->error, &c->engine_socket, &c->data_dir, &c->data_path_addr, &c->default_pool,
	};

	memcpy(texts, all, sizeof(all));
}

void recording_begin(struct buf *out, const struct manager_config *config, uint64_t seed,
		     const struct seal_key *key)
{
	struct manager_config c = *config;
	const char **texts[CONFIG_TEXTS];
	size_t start;

	buf_printf(out, HEAD "%s\n", version_text);
	start = begin_record_part(out, PART_CONFIG);
	put_number(out, seed);
	put_number(out, c.raft_id);
	put_number(out, (uint64_t)c.begin);
	put_number(out, (uint64_t)c.advertise_fixed);
	put_number(out, (uint64_t)c.availability);
	put_number(out, c.snapshot_entries);
	put_number(out, c.list_piece_bytes);
	put_number(out, (uint64_t)c.is_safe_mode);
	list_texts(&c, texts);
	for (int i = 0; i < CONFIG_TEXTS; i++) {
		if (*texts[i])
			put_text(out, slice_of(*texts[i]), key);
		else
			put_number(out, UINT32_MAX);
	}
	for (uint32_t i = 0; i < c.contacts.count; i++)
		put_text(out, slice_of(c.contacts.items[i]), key);
	end_record_part(out, start);
}

void recording_add_snapshot(struct buf *out, struct slice snapshot, const struct seal_key *key)
{
	size_t start = begin_record_part(out, PART_SNAPSHOT);

	put_text(out, snapshot, key);
	end_record_part(out, start);
}

void recording_add_record(struct buf *out, uint64_t number, struct slice record,
			  const struct seal_key *key)
{
	size_t start = begin_record_part(out, PART_RECORD);

	put_number(out, number);
	put_text(out, record, key);
	end_record_part(out, start);
}

void recording_add_event(struct buf *out, const struct event *ev, const struct seal_key *key)
{
	size_t start = begin_record_part(out, PART_EVENT);

	put_number(out, (uint64_t)ev->kind);
	put_number(out, ev->now_ms);
	put_number(out, (uint64_t)ev->wall_ns);
	for (const struct member *f = event_fields; (f = seek_field(f, (uint16_t)ev->kind)); f++) {
		if (f->size)
			put_number(out, get_number(ev, f));
		else
			put_text(out, *slice_at(ev, f), key);
	}
	end_record_part(out, start);
}

/* ---- the digest ------------------------------------------------------------------------ */

/* FNV-1a, but over eight bytes at a time where possible. */
static uint64_t add_bytes(uint64_t hash, const char *bytes, size_t n)
{
	const uint64_t prime = 0x100000001b3;

	for (; n >= 8; bytes += 8, n -= 8)
		hash = (hash ^ bytes_get_u64(bytes)) * prime ^ hash >> 32;
	for (; n; bytes++, n--)
		hash = (hash ^ (uint8_t)*bytes) * prime;
	return hash;
}

/* Secrets differ in a replay, and so does everything signed with them or derived from them. So the
 * digest skips texts that contain a certificate, and masks all secrets alike in the others. */
static uint64_t add_text(uint64_t hash, struct slice text)
{
	struct buf copy;

	if (text.len == 0 || memmem(text.data, text.len, "-----BEGIN ", 11))
		return hash;
	buf_init(&copy, text.len);
	buf_add_slice(&copy, text);
	recording_mask(copy.data, copy.len, NULL);
	hash = add_bytes(hash, copy.data, copy.len);
	mem_wipe(copy.data, copy.len);
	buf_done(&copy);
	return hash;
}

static uint64_t digest_effects(const struct effects *fx)
{
	uint64_t hash = 0xcbf29ce484222325;

	for (uint32_t i = 0; i < fx->count; i++) {
		const struct effect *x = &fx->items[i];
		uint64_t number = (uint64_t)x->kind;

		if (x->kind == EFFECT_LOG)
			continue;
		hash = add_bytes(hash, (char *)&number, sizeof(number));
		for (const struct member *f = effect_fields;
		     (f = seek_field(f, (uint16_t)x->kind)); f++) {
			number = f->size ? get_number(x, f) : 0;
			hash = f->size ? add_bytes(hash, (char *)&number, sizeof(number)) :
					 add_text(hash, *slice_at(x, f));
		}
	}
	return hash;
}

void recording_add_effects(struct buf *out, const struct effects *fx)
{
	size_t start = begin_record_part(out, PART_EFFECTS);

	put_number(out, digest_effects(fx));
	end_record_part(out, start);
}

/* ---- reading --------------------------------------------------------------------------- */

static int cut_number(struct slice *from, uint64_t *value)
{
	if (from->len < 8)
		return ERR_CORRUPT;
	*value = bytes_get_u64(from->data);
	from->data += 8;
	from->len -= 8;
	return 0;
}

static int cut_text(struct slice *from, struct slice *text)
{
	uint64_t n;

	if (cut_number(from, &n) < 0 || n > from->len)
		return ERR_CORRUPT;
	*text = (struct slice){ from->data, (size_t)n };
	from->data += n;
	from->len -= (size_t)n;
	return 0;
}

static int take_config(struct slice from, struct arena *a, struct manager_config *c, uint64_t *seed)
{
	uint64_t numbers[8] = { 0 };
	const char **texts[CONFIG_TEXTS];
	int err = 0;

	for (int i = 0; i < 8; i++)
		err |= cut_number(&from, &numbers[i]);
	*seed = numbers[0];
	*c = (struct manager_config){
		.raft_id = numbers[1], .begin = (enum raft_begin)numbers[2],
		.advertise_fixed = (int)numbers[3], .availability = (int)numbers[4],
		.snapshot_entries = (uint32_t)numbers[5], .list_piece_bytes = (uint32_t)numbers[6],
		.is_safe_mode = (int)numbers[7],
	};
	list_texts(c, texts);
	for (int i = 0; err == 0 && i < CONFIG_TEXTS; i++) {
		struct slice text;

		if (from.len >= 8 && bytes_get_u64(from.data) == UINT32_MAX)
			err = cut_number(&from, &numbers[0]);
		else if ((err = cut_text(&from, &text)) == 0)
			*texts[i] = arena_str(a, text);
	}
	while (err == 0 && from.len) {
		struct slice text;

		err = cut_text(&from, &text);
		if (err == 0)
			c->contacts = strings_with(a, &c->contacts, arena_str(a, text));
	}
	return err || c->raft_id == 0 || c->begin > RAFT_FORCE || !c->node_id ? ERR_CORRUPT : 0;
}

static int take_event(struct slice from, struct event *ev)
{
	uint64_t kind, now_ms, wall_ns, number = 0;

	if (cut_number(&from, &kind) < 0 || cut_number(&from, &now_ms) < 0 ||
	    cut_number(&from, &wall_ns) < 0 || kind > EVENT_SESSION_MESSAGE)
		return ERR_CORRUPT;
	*ev = (struct event){ .kind = (enum event_kind)kind, .now_ms = now_ms,
			      .wall_ns = (int64_t)wall_ns };
	for (const struct member *f = event_fields; (f = seek_field(f, (uint16_t)kind)); f++) {
		if (f->size ? cut_number(&from, &number) < 0 :
			      cut_text(&from, slice_at(ev, f)) < 0)
			return ERR_CORRUPT;
		if (f->size)
			set_number(ev, f, number);
	}
	return from.len ? ERR_CORRUPT : 0;
}

/* ---- the replay ------------------------------------------------------------------------- */

struct player {
	struct replay *replay;
	struct arena *arena;
	struct manager_config config;
	struct manager *manager;	/* NULL until the configuration was read */
	struct effects fx;
	int recovered;
};

/* To be called after the snapshot, or where it would be. */
static int end_snapshot(struct player *p, struct errmsg *msg)
{
	if (p->recovered)
		return 0;
	p->recovered = 1;
	return manager_recovered(p->manager, msg);
}

static int play_event(struct player *p, struct slice bytes, struct errmsg *msg)
{
	struct replay *r = p->replay;
	struct event ev;
	int err = end_snapshot(p, msg);

	if (err == 0)
		err = take_event(bytes, &ev);
	if (err < 0)
		return err;
	r->events++;
	if (r->before)
		r->before(r->context, r->events, &ev);
	effects_reset(&p->fx);
	manager_step(p->manager, &ev, &p->fx);
	if (r->after)
		r->after(r->context, r->events, &p->fx);
	return 0;
}

static int play_part(struct player *p, enum part part, struct slice bytes, struct errmsg *msg)
{
	struct slice text;
	uint64_t number;
	int err;

	if (part == PART_CONFIG && !p->manager) {
		err = take_config(bytes, p->arena, &p->config, &number);
		if (err == 0)
			p->manager = manager_new(&p->config, number);
		return err;
	}
	if (!p->manager)
		return ERR_CORRUPT;
	switch (part) {
	case PART_SNAPSHOT:
		err = cut_text(&bytes, &text);
		return err < 0 ? err : manager_recover_snapshot(p->manager, text, msg);
	case PART_RECORD:
		if (cut_number(&bytes, &number) < 0 || cut_text(&bytes, &text) < 0)
			return ERR_CORRUPT;
		err = end_snapshot(p, msg);
		return err < 0 ? err : manager_recover_record(p->manager, number, text, msg);
	case PART_EVENT:
		return play_event(p, bytes, msg);
	case PART_EFFECTS:
		if (cut_number(&bytes, &number) < 0)
			return ERR_CORRUPT;
		if (number != digest_effects(&p->fx) && !p->replay->differs)
			p->replay->differs = p->replay->events;
		return 0;
	case PART_CONFIG:
		break;
	}
	return ERR_CORRUPT;
}

int recording_replay(struct slice file, struct replay *r, struct arena *a, struct errmsg *msg)
{
	struct player p = { .replay = r, .arena = a };
	struct slice rest = file, head = slice_cut(&rest, '\n');
	int err = 0;

	r->events = r->differs = 0;
	if (!slice_has_prefix(head, HEAD))
		return errmsg_set(msg, ERR_CORRUPT, "this is not a recording");
	r->version = arena_str(a, (struct slice){ head.data + strlen(HEAD),
						  head.len - strlen(HEAD) });
	effects_init(&p.fx);
	while (err == 0 && rest.len >= PART_HEAD) {
		uint32_t n = bytes_get_u32(rest.data + 1);

		if (n > rest.len - PART_HEAD)
			break;		/* the process was killed while writing */
		err = play_part(&p, (enum part)rest.data[0],
				(struct slice){ rest.data + PART_HEAD, n }, msg);
		rest.data += PART_HEAD + n;
		rest.len -= PART_HEAD + n;
	}
	effects_done(&p.fx);
	if (p.manager)
		manager_free(p.manager);
	if (err < 0 && !msg->text[0])
		errmsg_set(msg, err, "the recording is damaged at byte %zu",
			   file.len - rest.len);
	return err;
}
