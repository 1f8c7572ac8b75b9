/*
 * Loads what save.c writes, from pieces split anywhere. Implements state_load_* of state.h. Reads
 * an item directly from the piece; only an item that spans several pieces is first copied to
 * `held`.
 */
#include <string.h>
#include "applets/manager/state/object.h"
#include "applets/manager/state/saved.h"
#include "base/bytes.h"

static int refuse_corrupt(struct errmsg *msg, const char *what)
{
	return errmsg_set(msg, ERR_CORRUPT, "%s", what);
}

/* Reads a length of n bytes. Returns max + 1 if it is greater than max: loading the item then
 * fails. */
static size_t get_len(const char *p, unsigned n, size_t max)
{
	uint64_t len = bytes_get(p, n);

	return len > max ? max + 1 : (size_t)len;
}

/* ---- one item ---- */

static int load_format(struct state *s, const struct json *head, struct errmsg *msg)
{
	uint64_t format = 0, level = LEVEL_FIRST;

	if (json_to_u64(json_get(head, "Format"), &format) < 0 || format < SAVED_FORMAT)
		return refuse_corrupt(msg, "the state's header is damaged");
	if (json_to_u64(json_get(head, "Level"), &level) == 0 && level > LEVEL_OWN)
		return state_too_new(level, msg);
	if (format > SAVED_FORMAT_LEVEL)
		return errmsg_set(msg, ERR_UNSUPPORTED, "the state was saved by a newer version of "
				  "swarmbox (format %ju): use that version", format);
	s->entries_level = (uint32_t)level;
	return 0;
}

static int load_head(struct state_loader *l, struct slice line, struct errmsg *msg)
{
	const struct {
		const char *key;
		uint64_t *value;
	} numbers[] = {
		{ "Applied", &l->applied },
		{ "Objects", &l->left[STATE_OBJECTS] },
		{ "Pairs", &l->left[STATE_PAIRS] },
		{ "Graves", &l->left[STATE_GRAVES] },
		{ "Recent", &l->left[STATE_RECENT] },
		{ "Forgotten", &l->state->kv.forgotten },
	};
	const struct json *root;
	struct arena a;
	int err;

	arena_init(&a);
	err = json_parse(&a, line, &root, msg);
	if (err == 0)
		err = load_format(l->state, root, msg);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]) && err == 0; i++) {
		if (json_to_u64(json_get(root, numbers[i].key), numbers[i].value) < 0)
			err = refuse_corrupt(msg, "the state's header is damaged");
	}
	if (err == 0)	/* the number is absent while it is 0 */
		(void)json_to_u64(json_get(root, "AuditForgotten"), &l->state->audit.last);
	if (err == 0 && (l->left[STATE_RECENT] > RECENT_MAX || l->state->audit.last > INT64_MAX ||
			 l->left[STATE_GRAVES] >= KV_GRAVES_MAX))
		err = refuse_corrupt(msg, "the state has too many items");
	arena_done(&a);
	return err;
}

static int load_audit_entry(struct state *s, struct arena *a, const struct json *array,
			    struct errmsg *msg)
{
	struct audit_entry entry;

	if (audit_log_parse(a, array, &entry) < 0)
		return refuse_corrupt(msg, "an entry of the audit log is damaged");
	audit_log_add(&s->audit, &entry);
	return 0;
}

static int load_object(struct state *s, struct slice line, struct errmsg *msg)
{
	const struct json *root;
	struct object *o = NULL;
	struct arena a;
	int err, kind;

	arena_init(&a);
	err = json_parse(&a, line, &root, msg);
	if (err == 0 && json_get(root, "Audit")) {
		err = load_audit_entry(s, &a, json_get(root, "Audit"), msg);
	} else if (err == 0) {
		kind = object_kind_find(json_string(json_get(root, "Kind")));
		if (kind < 0)
			err = errmsg_set(msg, ERR_INVALID, "an object has an unknown kind");
		else
			o = object_parse(s, (enum object_kind)kind, json_get(root, "Object"), &err,
					 msg);
	}
	if (o && state_find(s, o->kind, object_meta(o)->id)) {
		err = refuse_corrupt(msg, "an object occurs twice");
		object_free(s, o);
	} else if (o) {
		(void)state_install(s, o);	/* the object is new, so this returns NULL */
	}
	arena_done(&a);
	return err;
}

/* Checks what pairs and graves have in common, and their order. */
static int append_pair(struct pairs *m, struct state_loader *l, const struct pair_content *c,
		       struct errmsg *msg)
{
	if (m->count == 0)
		pairs_begin(m, &l->end);
	if (c->key.len == 0 || c->key.len > KV_KEY_MAX)
		return refuse_corrupt(msg, "a key has an invalid length");
	if (l->end.last && slice_compare(pair_key(l->end.last), c->key) >= 0)
		return refuse_corrupt(msg, "the keys are not sorted");
	if (c->modify == 0 || c->modify > l->applied || c->create > c->modify)
		return refuse_corrupt(msg, "a key has an invalid index");
	pairs_append(m, &l->end, c);
	return 0;
}

static int load_pair(struct state_loader *l, struct slice item, struct errmsg *msg)
{
	size_t key_len = get_len(item.data, 2, KV_KEY_MAX);
	struct kv *kv = &l->state->kv;
	struct pair_content c = {
		.create = bytes_get_u64(item.data + 6), .modify = bytes_get_u64(item.data + 14),
		.flags = bytes_get_u64(item.data + 22),
		.key = { item.data + SAVED_PAIR, key_len },
		.value = { item.data + SAVED_PAIR + key_len, item.len - SAVED_PAIR - key_len },
	};
	uint64_t bytes = kv->bytes + KV_PAIR_COST + c.key.len + c.value.len;

	if (c.value.len > KV_VALUE_MAX || bytes > KV_BYTES_MAX)
		return refuse_corrupt(msg, "the key-value store is too large");
	kv->bytes = bytes;
	return append_pair(&kv->pairs, l, &c, msg);
}

static int load_grave(struct state_loader *l, struct slice item, struct errmsg *msg)
{
	struct pair_content c = {
		.modify = bytes_get_u64(item.data + 2),
		.key = { item.data + SAVED_GRAVE, item.len - SAVED_GRAVE },
	};

	return append_pair(&l->state->kv.graves, l, &c, msg);
}

static int load_recent(struct state *s, struct slice item, struct errmsg *msg)
{
	struct request_id id;
	struct outcome o;

	memcpy(id.bytes, item.data, REQUEST_ID_LEN);
	o.status = (int)bytes_get(item.data + REQUEST_ID_LEN, 2);
	o.body = (struct slice){ item.data + SAVED_RECENT, item.len - SAVED_RECENT };
	if (!outcome_status_is_valid((uint64_t)o.status))
		return refuse_corrupt(msg, "a request has an invalid status");
	if (o.body.len > ENTRY_BODY_MAX || s->recent.bytes + o.body.len > RECENT_BYTES_MAX)
		return refuse_corrupt(msg, "the answer to a request is too long");
	if (request_id_is_none(id) || recent_find(&s->recent, id))
		return refuse_corrupt(msg, "a request occurs twice");
	recent_add(&s->recent, id, &o);
	return 0;
}

static int load_state_item(struct state_loader *l, struct slice item, struct errmsg *msg)
{
	struct slice line = { item.data, item.len ? item.len - 1 : 0 };

	switch ((enum state_part)l->part) {
	case STATE_HEAD:
		return load_head(l, line, msg);
	case STATE_OBJECTS:
		return load_object(l->state, line, msg);
	case STATE_PAIRS:
		return load_pair(l, item, msg);
	case STATE_GRAVES:
		return load_grave(l, item, msg);
	case STATE_RECENT:
		return load_recent(l->state, item, msg);
	case STATE_PARTS:
		break;
	}
	return refuse_corrupt(msg, "there is data after the end of the state");
}

/* ---- pieces ---- */

/* Returns the length of the item that begins with `have`. If that is not known yet, returns a
 * length greater than have.len, at which more is known. */
static size_t item_len(const struct state_loader *l, struct slice have)
{
	switch ((enum state_part)l->part) {
	case STATE_HEAD:
	case STATE_OBJECTS:
		return slice_find(have, '\n') + 1;
	case STATE_PAIRS:
		if (have.len < SAVED_PAIR)
			return SAVED_PAIR;
		return SAVED_PAIR + get_len(have.data, 2, KV_KEY_MAX) +
		       get_len(have.data + 2, 4, KV_VALUE_MAX);
	case STATE_GRAVES:
		if (have.len < SAVED_GRAVE)
			return SAVED_GRAVE;
		return SAVED_GRAVE + get_len(have.data, 2, KV_KEY_MAX);
	case STATE_RECENT:
		if (have.len < SAVED_RECENT)
			return SAVED_RECENT;
		return SAVED_RECENT + get_len(have.data + REQUEST_ID_LEN + 2, 2, ENTRY_BODY_MAX);
	case STATE_PARTS:
		break;
	}
	return 1;
}

static int is_line_part(const struct state_loader *l)
{
	return l->part == STATE_HEAD || l->part == STATE_OBJECTS;
}

static struct slice take_front(struct slice *rest, size_t n)
{
	struct slice front = { rest->data, n };

	rest->data += n;
	rest->len -= n;
	return front;
}

/* Returns how many bytes of piece belong to the held item. Searches only the new bytes for the end
 * of a line. */
static size_t lacking_bytes(const struct state_loader *l, struct slice piece)
{
	size_t n;

	if (is_line_part(l))
		n = slice_find(piece, '\n') + 1;
	else
		n = item_len(l, buf_slice(&l->held)) - l->held.len;
	return n < piece.len ? n : piece.len;
}

static int held_is_whole(const struct state_loader *l)
{
	if (is_line_part(l))
		return l->held.data[l->held.len - 1] == '\n';
	return item_len(l, buf_slice(&l->held)) <= l->held.len;
}

static int item_done(struct state_loader *l, struct slice item, struct errmsg *msg)
{
	int err = load_state_item(l, item, msg);

	if (err < 0)
		return err;
	l->left[l->part]--;
	while (l->part < STATE_PARTS && l->left[l->part] == 0)
		l->part++;
	return 0;
}

static int feed_piece(struct state_loader *l, struct slice piece, struct errmsg *msg)
{
	int err = 0;

	while (piece.len && err == 0) {
		size_t n = l->held.len ? 0 : item_len(l, piece);

		if (l->held.len == 0 && n <= piece.len) {
			err = item_done(l, take_front(&piece, n), msg);
			continue;
		}
		buf_add_slice(&l->held, take_front(&piece, lacking_bytes(l, piece)));
		if (l->held.failed)
			return refuse_corrupt(msg, "an item of the state is too long");
		if (held_is_whole(l)) {
			err = item_done(l, buf_slice(&l->held), msg);
			buf_reset(&l->held);
		}
	}
	return err;
}

void state_load_begin(struct state_loader *l, struct state *s)
{
	*l = (struct state_loader){ .state = s };
	l->left[STATE_HEAD] = 1;
	buf_init(&l->held, SAVED_LINE_MAX);
}

int state_load_feed(struct state_loader *l, struct slice piece, struct errmsg *msg)
{
	if (l->failed)
		return l->failed;
	l->failed = feed_piece(l, piece, msg);
	return l->failed;
}

int state_load_end(struct state_loader *l, struct errmsg *msg)
{
	if (l->failed == 0 && l->part != STATE_PARTS)
		l->failed = refuse_corrupt(msg, "the state is incomplete");
	if (l->failed == 0)
		l->state->applied = l->applied;
	buf_done(&l->held);
	return l->failed;
}

int state_load(struct state *s, struct slice text, struct errmsg *msg)
{
	struct state_loader l;
	int err;

	state_load_begin(&l, s);
	err = state_load_feed(&l, text, msg);
	if (err < 0)
		msg = NULL;	/* it contains the first error */
	return state_load_end(&l, msg);
}
