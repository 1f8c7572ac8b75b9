/*
 * Converts JSON into structs, see table.h.
 *
 * The functions call each other along the static tables, which contain no cycle: so the recursion
 * depth depends on the types, not on the input. Member names match in any case, exact matches
 * first, because Docker's own decoder (Go) does so; the texts of enums too, as its daemon does for
 * most of them.
 */
#include "applets/lib/model/table.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include "base/timefmt.h"
#include "applets/lib/model/answer.h"
#include "model_private.h"

/* Bytes of a wrong value in a message; more would leave no room for the allowed values. */
enum { SHOWN_MAX = 64 };

struct decoder {
	struct arena *arena;
	enum model_form form;
	struct errmsg *msg;
	struct errmsg path;	/* path of the wrong member; each caller adds its part in front */
	const struct table *request;	/* the table of a client's request; else NULL */
	const void *stored;	/* what that request replaces, or NULL */
	unsigned within;	/* the flags of the lenient field around the value, or 0 */
	int forgives;		/* a wrong value counts as absent */
	int is_answer;		/* its lists may have any length */
};

static int decode_struct(struct decoder *d, const struct table *table, const struct json *node,
			 void *out);

static int refuse_value(struct decoder *d, const char *what)
{
	return errmsg_set(d->msg, ERR_INVALID, "must be %s", what);
}

/* Puts a member's name in front of the path of an error. Returns err. */
static int at_member(struct decoder *d, int err, const char *name)
{
	struct errmsg rest = d->path;

	return errmsg_set(&d->path, err, "%s%s%s", name,
			  *rest.text && *rest.text != '[' ? "." : "", rest.text);
}

static int at_element(struct decoder *d, int err, uint32_t i)
{
	struct errmsg rest = d->path;

	return errmsg_set(&d->path, err, "[%u]%s%s", (unsigned)i,
			  *rest.text && *rest.text != '[' ? "." : "", rest.text);
}

static int decode_i64(struct decoder *d, const struct json *node, int64_t *out)
{
	return json_to_i64(node, out) < 0 ? refuse_value(d, "an integer") : 0;
}

static int decode_u64(struct decoder *d, const struct json *node, uint64_t *out)
{
	return json_to_u64(node, out) < 0 ? refuse_value(d, "an integer, not negative") : 0;
}

static int decode_u32(struct decoder *d, const struct json *node, uint64_t *out)
{
	uint64_t value;

	if (json_to_u64(node, &value) < 0 || value > UINT32_MAX)
		return refuse_value(d, "an integer from 0 to 4294967295");
	*out = value;
	return 0;
}

static int decode_bool(struct decoder *d, const struct json *node, int *out)
{
	if (json_type(node) != JSON_BOOL)
		return refuse_value(d, "true or false");
	*out = json_is_true(node) != 0;
	return 0;
}

static int decode_string(struct decoder *d, const struct json *node, const char **out)
{
	if (json_type(node) != JSON_STRING)
		return refuse_value(d, "a string");
	*out = arena_str(d->arena, json_string(node));
	return 0;
}

static int unknown_text(struct decoder *d, const struct field *f, struct slice text)
{
	struct errmsg allowed = { { 0 } };

	for (int i = 0; f->names[i]; i++) {
		struct errmsg before = allowed;

		errmsg_set(&allowed, 0, "%s%s%s", before.text, *before.text ? ", " : "",
			   f->names[i]);
	}
	if (text.len > SHOWN_MAX)
		text.len = SHOWN_MAX;
	return errmsg_set(d->msg, ERR_INVALID, "invalid value \"%.*s\": must be one of %s",
			  SLICE_ARGS(text), allowed.text);
}

static int decode_enum(struct decoder *d, const struct field *f, const struct json *node, int *out)
{
	struct slice text = json_string(node);

	if (json_type(node) != JSON_STRING)
		return refuse_value(d, "a string");
	*out = 0;
	if (text.len == 0)
		return 0;
	for (int i = 0; f->names[i]; i++) {
		if (slice_is_nocase(text, f->names[i])) {
			*out = i;
			return 0;
		}
	}
	return unknown_text(d, f, text);
}

static int decode_time(struct decoder *d, const struct json *node, int64_t *out)
{
	if (json_type(node) != JSON_STRING || time_parse(json_string(node), out) < 0)
		return refuse_value(d, "a time in RFC 3339 form");
	return 0;
}

/* Go's decoder takes null for an empty element. */
static int is_kept_null(const struct decoder *d, const struct json *element)
{
	return d->within && json_type(element) == JSON_NULL;
}

/* In an answer or a lenient field, only the limits of the JSON text apply. */
static int list_size(struct decoder *d, const struct json *node, uint32_t *count)
{
	if (json_count(node) > MODEL_LIST_MAX && !d->within && !d->is_answer)
		return errmsg_set(d->msg, ERR_LIMIT, "more than %d elements", MODEL_LIST_MAX);
	*count = (uint32_t)json_count(node);
	return 0;
}

static int decode_strings(struct decoder *d, const struct json *node, struct strings *out)
{
	uint32_t i = 0;
	int err;

	if (json_type(node) != JSON_ARRAY)
		return refuse_value(d, "a list of strings");
	err = list_size(d, node, &out->count);
	if (err < 0)
		return err;
	out->items = arena_array(d->arena, out->count, sizeof(*out->items));
	for (const struct json *c = json_first(node); c; c = json_next(c), i++) {
		err = decode_string(d, c, &out->items[i]);
		if (err < 0 && !d->forgives && !is_kept_null(d, c))
			return at_element(d, err, i);
		if (err < 0)
			out->items[i] = "";
	}
	return 0;
}

static int label_order(const void *a, const void *b)
{
	return strcmp(((const struct label *)a)->key, ((const struct label *)b)->key);
}

static int decode_labels(struct decoder *d, const struct json *node, struct labels *out)
{
	uint32_t i = 0;
	int err;

	if (json_type(node) != JSON_OBJECT)
		return refuse_value(d, "an object of strings");
	err = list_size(d, node, &out->count);
	if (err < 0)
		return err;
	out->items = arena_array(d->arena, out->count, sizeof(*out->items));
	for (const struct json *c = json_first(node); c; c = json_next(c), i++) {
		out->items[i].key = arena_str(d->arena, json_key(c));
		out->items[i].value = "";
		if (json_type(c) == JSON_NULL)
			continue;
		err = decode_string(d, c, &out->items[i].value);
		if (err < 0 && !d->forgives)
			return at_member(d, err, out->items[i].key);
	}
	if (out->count)
		qsort(out->items, out->count, sizeof(*out->items), label_order);
	return 0;
}

static int decode_list(struct decoder *d, const struct field *f, const struct json *node,
		       struct list *out)
{
	uint32_t i = 0;
	int err;

	if (json_type(node) != JSON_ARRAY)
		return refuse_value(d, "a list");
	err = list_size(d, node, &out->count);
	if (err < 0)
		return err;
	out->items = arena_array(d->arena, out->count, f->table->size);
	IF_TYPES_CHECKED(list_type_declare(out, f->table));
	for (const struct json *c = json_first(node); c; c = json_next(c), i++) {
		err = decode_struct(d, f->table, c, (char *)out->items + i * f->table->size);
		if (err < 0 && !d->forgives && !is_kept_null(d, c))
			return at_element(d, err, i);
	}
	return 0;
}

/* Returns the depth of the brackets in a JSON text. */
static unsigned text_depth(struct slice text)
{
	unsigned depth = 0, deepest = 0;
	int quoted = 0;

	for (size_t i = 0; i < text.len; i++) {
		char c = text.data[i];

		if (c == '"')
			quoted = !quoted;
		else if (quoted)
			i += c == '\\';
		else if (c == '{' || c == '[')
			deepest = ++depth > deepest ? depth : deepest;
		else if (c == '}' || c == ']')
			depth--;
	}
	return deepest;
}

/* Keeps the written text, without its first and last `cut` bytes. */
static int keep_text(struct decoder *d, const struct buf *written, size_t cut, struct slice *out)
{
	struct slice text = buf_slice(written);

	if (written->failed)
		return errmsg_set(d->msg, ERR_LIMIT, "must not be longer than %d bytes",
				  JSON_TEXT_MAX);
	text.data += cut;
	text.len -= 2 * cut;
	if (text_depth(text) > MODEL_RAW_DEPTH_MAX)
		return errmsg_set(d->msg, ERR_LIMIT, "must not nest deeper than %d levels",
				  MODEL_RAW_DEPTH_MAX);
	if (text.len)
		*out = arena_copy(d->arena, text);
	return 0;
}

static int decode_raw(struct decoder *d, const struct json *node, struct slice *out)
{
	struct json_writer w;
	struct buf b;
	int err;

	buf_init(&b, JSON_TEXT_MAX);
	json_begin(&w, &b);
	json_write_node(&w, node);
	err = keep_text(d, &b, 0, out);
	buf_done(&b);
	return err;
}

static int decode_field(struct decoder *d, const struct field *f, const struct json *node,
			void *at)
{
	void **pointer = at;

	switch (f->kind) {
	case FIELD_STRING: return decode_string(d, node, at);
	case FIELD_BOOL: return decode_bool(d, node, at);
	case FIELD_I64: return decode_i64(d, node, at);
	case FIELD_U64:
		return f->flags & FIELD_32_BITS ? decode_u32(d, node, at) : decode_u64(d, node, at);
	case FIELD_TIME: return decode_time(d, node, at);
	case FIELD_ENUM: return decode_enum(d, f, node, at);
	case FIELD_STRINGS: return decode_strings(d, node, at);
	case FIELD_LABELS: return decode_labels(d, node, at);
	case FIELD_LIST: return decode_list(d, f, node, at);
	case FIELD_STRUCT: return decode_struct(d, f->table, node, at);
	case FIELD_NANO:
		return json_to_nano(node, at) < 0 ? refuse_value(d, "a number") : 0;
	case FIELD_BOOL_OPT:
		*pointer = arena_new(d->arena, sizeof(int));
		return decode_bool(d, node, *pointer);
	case FIELD_I64_OPT:
		*pointer = arena_new(d->arena, sizeof(int64_t));
		return decode_i64(d, node, *pointer);
	case FIELD_U64_OPT:
		*pointer = arena_new(d->arena, sizeof(uint64_t));
		return decode_u64(d, node, *pointer);
	case FIELD_POINTER:
		*pointer = arena_new(d->arena, f->table->size);
		return decode_struct(d, f->table, node, *pointer);
	case FIELD_RAW: return decode_raw(d, node, at);
	case FIELD_FLAT:
		break;
	}
	assert(0);	/* unreachable: find_member returns the members of a flat struct, not the
			 * struct */
	return ERR_INVALID;
}

/* Returns 1 if the struct keeps this text for the field, at any depth. */
static int has_kept_text(const struct table *table, const char *in, const struct field *wanted,
			 struct slice text)
{
	for (const struct field *f = table->fields; in && (f->name || f->table); f++) {
		const void *at = in + f->offset;
		const struct list *l = at;

		if (f == wanted && (f->flags & FIELD_KEPT))
			return slice_equal(text, model_kept_text(f, at));
		if (f == wanted)
			return slice_equal(*(const struct slice *)(const void *)(in + table->extra),
					   text);
		if ((f->kind == FIELD_STRUCT && has_kept_text(f->table, at, wanted, text)) ||
		    (f->kind == FIELD_POINTER &&
		     has_kept_text(f->table, *(const char *const *)at, wanted, text)))
			return 1;
		for (uint32_t i = 0; f->kind == FIELD_LIST && i < l->count; i++) {
			if (has_kept_text(f->table, (const char *)l->items + i * f->table->size,
					  wanted, text))
				return 1;
		}
	}
	return 0;
}

/* Decodes a lenient field. text: the JSON that keeps it, or empty. */
static int decode_lenient(struct decoder *d, const struct field *f, const struct json *node,
			  struct slice text, void *at)
{
	struct errmsg *msg = d->msg;
	const int forgives = d->forgives;
	int err = 0;

	assert(!d->within);
	d->within = f->flags;
	if (d->request)
		err = decode_field(d, f, node, at);
	if (!d->request ||
	    (err < 0 && text.len && has_kept_text(d->request, d->stored, f, text))) {
		d->msg = NULL;
		d->forgives = 1;
		(void)decode_field(d, f, node, at);	/* a wrong value counts as absent */
		d->msg = msg;
		d->forgives = forgives;
		err = d->path.text[0] = 0;
	}
	d->within = 0;
	return err;
}

/* Decodes a member of an object into the field that has its name. */
static int decode_member(struct decoder *d, const struct field *f, const struct json *node,
			 void *at)
{
	struct slice text = { NULL, 0 };
	int err;

	if ((d->within & FIELD_EXACT) && !slice_is(json_key(node), f->name))
		at = arena_new(d->arena, sizeof(struct list));	/* only to check its type */
	if ((f->flags & FIELD_TOLERANT) && json_to_i64(node, &(int64_t){ 0 }) < 0)
		return 0;
	if (!(f->flags & FIELD_LENIENT))
		return decode_field(d, f, node, at);
	if (f->flags & FIELD_KEPT) {
		err = decode_raw(d, node, &text);
		if (err < 0)
			return err;
		((struct slice *)at)[-1] = text;
	}
	return decode_lenient(d, f, node, text, at);
}

/* Finds the field with that name, also inside flat structs; *offset: its offset in the struct.
 * A NUL follows name. */
static const struct field *find_member(const struct table *table, struct slice name, int exact,
				       size_t *offset)
{
	for (const struct field *f = table->fields; f->name || f->table; f++) {
		const struct field *found;
		size_t inner;

		if (f->kind == FIELD_FLAT) {
			found = find_member(f->table, name, exact, &inner);
			if (found) {
				*offset = f->offset + inner;
				return found;
			}
		} else if (exact ? name.len && name.data[0] == f->name[0] &&
				   name.data[1] == f->name[1] && slice_is(name, f->name) :
				   slice_is_nocase(name, f->name)) {
			*offset = f->offset;
			return f;
		}
	}
	return NULL;
}

const struct field *model_find_field(const struct table *table, const struct json *member,
				     size_t *offset)
{
	struct slice name = json_key(member);
	const struct field *f = find_member(table, name, 1, offset);

	return f ? f : find_member(table, name, 0, offset);
}

/* Keeps the members that are not in the table, as JSON text without the object's braces. */
static int decode_extra(struct decoder *d, const struct table *table, const struct json *node,
			struct slice *out)
{
	struct json_writer w;
	struct buf b;
	size_t offset;
	int err;

	buf_init(&b, JSON_TEXT_MAX);
	json_begin(&w, &b);
	json_open_object(&w);
	for (const struct json *c = json_first(node); c; c = json_next(c)) {
		const struct field *f = model_find_field(table, c, &offset);

		if (json_type(c) == JSON_NULL || (f && !(f->flags & FIELD_IN_EXTRA)))
			continue;
		json_put_member(&w, c);
	}
	json_close_object(&w);
	err = keep_text(d, &b, 1, out);
	buf_done(&b);
	return err;
}

/* Keeps the extras, and decodes the fields among them. */
static int decode_others(struct decoder *d, const struct table *table, const struct json *node,
			 char *out)
{
	struct slice *extra = (void *)(out + table->extra);
	int err = decode_extra(d, table, node, extra);

	for (const struct json *c = json_first(node); c && err == 0; c = json_next(c)) {
		size_t offset = 0;
		const struct field *f = model_find_field(table, c, &offset);

		if (!f || !(f->flags & FIELD_IN_EXTRA) || json_type(c) == JSON_NULL)
			continue;
		err = decode_lenient(d, f, c, *extra, out + offset);
		if (err < 0)
			return at_member(d, err, f->name);
	}
	return err;
}

static int decode_struct(struct decoder *d, const struct table *table, const struct json *node,
			 void *out)
{
	int unknown = 0;

	if (model_is_bare(table))
		return decode_field(d, table->fields, node, (char *)out + table->fields->offset);
	if (json_type(node) != JSON_OBJECT)
		return refuse_value(d, "an object");
	for (const struct json *c = json_first(node); c; c = json_next(c)) {
		size_t offset = 0;
		const struct field *f = model_find_field(table, c, &offset);
		int err;

		if (f && (f->flags & FIELD_IN_EXTRA))
			f = NULL;
		if (!f)
			unknown = 1;
		if (!f || json_type(c) == JSON_NULL ||
		    (d->form == MODEL_API && (f->flags & FIELD_INTERNAL)))
			continue;
		err = decode_member(d, f, c, (char *)out + offset);
		if (err < 0 && !d->forgives)
			return at_member(d, err, f->name);
	}
	if (!unknown || table->extra == TABLE_NO_EXTRA)
		return 0;
	return decode_others(d, table, node, out);
}

static int decode_root(struct decoder *d, const struct table *table, const struct json *node,
		       void *out)
{
	int err;

	memset(out, 0, table->size);
	if (!node)
		return errmsg_set(d->msg, ERR_INVALID, "%s: missing", table->name);
	err = decode_struct(d, table, node, out);
	if (err < 0)
		errmsg_prefix(d->msg, err, "%s", *d->path.text ? d->path.text : table->name);
	return err;
}

int model_decode(struct arena *a, const struct table *table, enum model_form form,
		 const struct json *node, void *out, struct errmsg *msg)
{
	struct decoder d = { .arena = a, .form = form, .msg = msg };

	return decode_root(&d, table, node, out);
}

int model_decode_answer(struct arena *a, const struct table *table, const struct json *node,
			void *out, struct errmsg *msg)
{
	struct decoder d = { .arena = a, .form = MODEL_API, .msg = msg, .is_answer = 1 };
	const int err = decode_root(&d, table, node, out);

	if (err < 0) {
		d.msg = NULL;
		d.forgives = 1;
		(void)decode_root(&d, table, node, out);	/* the first error counts */
	}
	return err;
}

int model_decode_request(struct arena *a, const struct table *table, const struct json *node,
			 const void *stored, void *out, struct errmsg *msg)
{
	struct decoder d = {
		.arena = a, .form = MODEL_API, .msg = msg, .request = table, .stored = stored,
	};

	return decode_root(&d, table, node, out);
}

int model_parse(struct arena *a, const struct table *table, enum model_form form,
		struct slice text, void *out, struct errmsg *msg)
{
	const struct json *root;
	struct arena scratch;
	int err;

	memset(out, 0, table->size);
	arena_init(&scratch);
	err = json_parse(&scratch, text, &root, msg);
	if (err == 0)
		err = model_decode(a, table, form, root, out, msg);
	arena_done(&scratch);
	return err;
}
