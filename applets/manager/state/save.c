/*
 * Writes the state as bytes, which load.c reads. Implements state_save of state.h. First come lines
 * of JSON:
 *
 *	{"Format":2,"Applied":n,"Objects":m,"Pairs":p,"Graves":g,"Recent":r,"Forgotten":index}
 *	{"Kind":"task","Object":{...}}			m of these
 *
 * From level 4 on, the last of these m lines may be {"Audit":[...]}, one for each entry of the
 * audit log; "AuditForgotten" in the first line then counts the entries before them.
 *
 * Then, little endian and without separators:
 *
 *	length of key u16, length of value u32, create u64, modify u64, flags u64, key, value
 *							p of these, sorted by key
 *	length of key u16, index u64, key		g of these, sorted by key
 *	request id 16 bytes, status u16, length u16, body		r of these, oldest first
 *
 * Above level 1 the first line begins with {"Format":3,"Level":n, which binaries of level 1 refuse.
 */
#include <assert.h>
#include "applets/manager/state/object.h"
#include "applets/manager/state/saved.h"
#include "base/bytes.h"

struct writer {
	struct sink *sink;
	struct buf out;		/* bytes of the next piece */
	int err;
};

/* Passes the piece to the sink if it has at least `enough` bytes. */
static void give_piece(struct writer *w, size_t enough)
{
	assert(!w->out.failed);
	if (w->err == 0 && w->out.len >= enough && w->out.len > 0)
		w->err = w->sink->put(w->sink->context, buf_slice(&w->out));
	if (w->err || w->out.len >= enough)
		buf_reset(&w->out);
}

static void save_object(struct buf *out, enum object_kind kind, const void *object)
{
	struct json_writer w;

	json_begin(&w, out);
	json_open_object(&w);
	json_put_str(&w, "Kind", object_kind_names[kind]);
	json_write_key(&w, "Object");
	model_encode(&w, object_table(kind), MODEL_STORE, object);
	json_close_object(&w);
	buf_add_char(out, '\n');
}

static void save_objects(struct writer *w, const struct state *s)
{
	for (int k = 0; k < OBJECT_KINDS; k++) {
		enum object_kind kind = (enum object_kind)k;

		for (struct map_entry *e = state_first(s, kind); e && !w->err; e = map_next(e)) {
			save_object(&w->out, kind, state_entry(e));
			give_piece(w, SINK_PIECE);
		}
	}
}

static void save_audit_log(struct writer *w, const struct audit_log *log)
{
	for (uint64_t n = audit_log_first(log); n <= log->last && !w->err; n++) {
		const struct audit_entry entry = audit_log_at(log, n);
		struct json_writer json;

		json_begin(&json, &w->out);
		json_open_object(&json);
		json_write_key(&json, "Audit");
		audit_log_build(&json, &entry);
		json_close_object(&json);
		buf_add_char(&w->out, '\n');
		give_piece(w, SINK_PIECE);
	}
}

/* Passes a long value directly to the sink, without copying it. */
static void save_value(struct writer *w, struct slice value)
{
	if (value.len < SINK_PIECE) {
		buf_add_slice(&w->out, value);
		give_piece(w, SINK_PIECE);
		return;
	}
	give_piece(w, 0);
	if (w->err == 0)
		w->err = w->sink->put(w->sink->context, value);
}

static void save_pairs(struct writer *w, const struct pairs *m)
{
	const struct pair *p = pairs_from(m, (struct slice){ NULL, 0 });

	for (; p && !w->err; p = pair_next(p)) {
		char head[SAVED_PAIR];

		bytes_put(head, 2, pair_key(p).len);
		bytes_put(head + 2, 4, pair_value(p).len);
		bytes_put(head + 6, 8, p->create);
		bytes_put(head + 14, 8, p->modify);
		bytes_put(head + 22, 8, p->flags);
		buf_add(&w->out, head, SAVED_PAIR);
		buf_add_slice(&w->out, pair_key(p));
		save_value(w, pair_value(p));
	}
}

static void save_graves(struct writer *w, const struct pairs *m)
{
	const struct pair *p = pairs_from(m, (struct slice){ NULL, 0 });

	for (; p && !w->err; p = pair_next(p)) {
		char head[SAVED_GRAVE];

		bytes_put(head, 2, pair_key(p).len);
		bytes_put(head + 2, 8, p->modify);
		buf_add(&w->out, head, SAVED_GRAVE);
		buf_add_slice(&w->out, pair_key(p));
		give_piece(w, SINK_PIECE);
	}
}

static void save_recent(struct writer *w, const struct recent *r)
{
	for (uint32_t i = 0; i < r->count && !w->err; i++) {
		struct request_id id;
		const struct outcome *o = recent_at(r, i, &id);
		char head[SAVED_RECENT];

		bytes_put(head + REQUEST_ID_LEN, 2, (uint64_t)o->status);
		bytes_put(head + REQUEST_ID_LEN + 2, 2, o->body.len);
		buf_add(&w->out, id.bytes, REQUEST_ID_LEN);
		buf_add(&w->out, head + REQUEST_ID_LEN, SAVED_RECENT - REQUEST_ID_LEN);
		buf_add_slice(&w->out, o->body);
		give_piece(w, SINK_PIECE);
	}
}

static void save_head(struct buf *out, const struct state *s)
{
	struct json_writer w;
	uint64_t count = s->audit.count;

	for (int k = 0; k < OBJECT_KINDS; k++)
		count += s->objects[k].count;
	json_begin(&w, out);
	json_open_object(&w);
	json_put_u64(&w, "Format",
		     state_data_level(s) > LEVEL_FIRST ? SAVED_FORMAT_LEVEL : SAVED_FORMAT);
	if (state_data_level(s) > LEVEL_FIRST)
		json_put_u64(&w, "Level", state_data_level(s));
	json_put_u64(&w, "Applied", s->applied);
	json_put_u64(&w, "Objects", count);
	json_put_u64(&w, "Pairs", s->kv.pairs.count);
	json_put_u64(&w, "Graves", s->kv.graves.count);
	json_put_u64(&w, "Recent", s->recent.count);
	json_put_u64(&w, "Forgotten", s->kv.forgotten);
	if (s->audit.last > s->audit.count)
		json_put_u64(&w, "AuditForgotten", s->audit.last - s->audit.count);
	json_close_object(&w);
	buf_add_char(out, '\n');
}

int state_save(const struct state *s, struct sink *out)
{
	struct writer w = { .sink = out };

	buf_init(&w.out, SINK_PIECE + SAVED_LINE_MAX);
	save_head(&w.out, s);
	save_objects(&w, s);
	save_audit_log(&w, &s->audit);
	save_pairs(&w, &s->kv.pairs);
	save_graves(&w, &s->kv.graves);
	save_recent(&w, &s->recent);
	give_piece(&w, 0);
	buf_done(&w.out);
	return w.err;
}
