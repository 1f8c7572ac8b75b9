/* Implements the values and functions of template_private.h. */
#include "codec/indent.h"
#include "template_private.h"
#include <string.h>
#include "json_private.h"

enum { TEXT_MAX = 1 << 20 };	/* bytes that one call gives */

/* ---- values -------------------------------------------------------------------- */

struct value value_of_text(struct slice text)
{
	return (struct value){ .kind = VALUE_TEXT, .text = text };
}

struct value value_of_bool(int truth)
{
	return (struct value){ .kind = VALUE_BOOL, .text = truth ? SLICE("true") : SLICE("false"),
			       .number = truth };
}

struct value value_of_number(struct arena *a, int64_t number)
{
	return (struct value){ .kind = VALUE_NUMBER, .number = number,
			       .text = slice_of(arena_printf(a, "%lld", (long long)number)) };
}

struct value value_of_node(const struct json *node)
{
	struct value v = { .kind = VALUE_NODE, .node = node };

	if (!node)
		return (struct value){ .kind = VALUE_NOTHING };
	switch (json_type(node)) {
	case JSON_NULL:
		v.kind = VALUE_NOTHING;
		break;
	case JSON_BOOL:
		return value_of_bool(json_is_true(node));
	case JSON_NUMBER:
		v.kind = VALUE_NUMBER;
		v.text = json_number(node);
		if (json_to_i64(node, &v.number) < 0)
			v.number = 1;
		break;
	case JSON_STRING:
		return value_of_text(json_string(node));
	case JSON_ARRAY:
	case JSON_OBJECT:
		break;
	}
	return v;
}

int value_is_true(const struct value *v)
{
	switch (v->kind) {
	case VALUE_NOTHING: return 0;
	case VALUE_BOOL: case VALUE_NUMBER: return v->number != 0;
	case VALUE_TEXT: return v->text.len > 0;
	case VALUE_NODE: return json_first(v->node) != NULL;
	case VALUE_FUNCTION: return 1;
	}
	return 0;
}

static void print_scalar(struct buf *out, const struct value *v)
{
	if (v->kind != VALUE_NOTHING)
		buf_add_slice(out, v->text);
}

/* With a stack of its own: json.h bounds the depth. */
static void print_tree(struct buf *out, const struct json *node)
{
	const struct json *parents[JSON_DEPTH_MAX + 1];
	unsigned depth = 0;

	for (;;) {
		struct value v = value_of_node(node);

		if (depth && json_key(node).data)
			buf_printf(out, "%.*s:", SLICE_ARGS(json_key(node)));
		if (v.kind == VALUE_NODE)
			buf_add_str(out, json_type(node) == JSON_OBJECT ? "map[" : "[");
		else
			print_scalar(out, &v);
		if (json_first(node)) {
			parents[depth++] = node;
			node = json_first(node);
			continue;
		}
		if (v.kind == VALUE_NODE)
			buf_add_char(out, ']');
		while (depth && !json_next(node)) {
			node = parents[--depth];
			buf_add_char(out, ']');
		}
		if (depth == 0)
			return;
		buf_add_char(out, ' ');
		node = json_next(node);
	}
}

void value_print(struct buf *out, const struct value *v)
{
	if (v->kind == VALUE_NODE)
		print_tree(out, v->node);
	else
		print_scalar(out, v);
}

/* ---- functions ----------------------------------------------------------------- */

struct call {
	struct arena *arena;
	struct slice name;
	const struct value *args;
	unsigned count;
	struct buf text;	/* what becomes the value, unless the function sets another one */
	struct value *out;
	struct errmsg *msg;
};

static int fail_call(struct call *c, const char *why)
{
	return errmsg_set(c->msg, ERR_INVALID, "template: %.*s %s", SLICE_SHOWN(c->name), why);
}

static int call_logic(struct call *c)
{
	int wanted = slice_is(c->name, "or");

	/* The first that decides, else the last. */
	*c->out = c->args[c->count - 1];
	for (unsigned i = 0; i < c->count; i++)
		if (value_is_true(&c->args[i]) == wanted) {
			*c->out = c->args[i];
			break;
		}
	return 0;
}

static int call_not(struct call *c)
{
	*c->out = value_of_bool(!value_is_true(&c->args[0]));
	return 0;
}

static int compare_values(const struct value *a, const struct value *b)
{
	if (a->kind == VALUE_NUMBER && b->kind == VALUE_NUMBER && a->number != b->number)
		return a->number < b->number ? -1 : 1;
	return slice_compare(a->text, b->text);
}

static int call_compare(struct call *c)
{
	int order = 1, truth;

	/* eq compares the first with each of the others. */
	for (unsigned i = 1; i < c->count && order; i++)
		order = compare_values(&c->args[0], &c->args[i]);
	for (unsigned i = 0; i < c->count; i++)
		if (c->args[i].kind == VALUE_NODE)
			return fail_call(c, "does not compare lists or objects");
	switch (c->name.data[0]) {
	case 'e': truth = order == 0; break;
	case 'n': truth = order != 0; break;
	case 'l': truth = order < 0 || (c->name.data[1] == 'e' && order == 0); break;
	default: truth = order > 0 || (c->name.data[1] == 'e' && order == 0); break;
	}
	*c->out = value_of_bool(truth);
	return 0;
}

/* One step into a list by number, or into an object by key; a key that is not there gives "". */
static int index_once(struct call *c, const struct value *by)
{
	const struct json *node = c->out->node;
	int64_t n = by->number;

	if (c->out->kind == VALUE_NOTHING)
		return 0;
	if (c->out->kind != VALUE_NODE)
		return fail_call(c, "needs a list or an object");
	if (json_type(node) == JSON_OBJECT) {
		node = json_get(node, arena_str(c->arena, by->text));
		*c->out = node ? value_of_node(node) : value_of_text(SLICE(""));
		return 0;
	}
	for (node = json_first(node); node && n > 0; node = json_next(node))
		n--;
	if (by->kind != VALUE_NUMBER || n < 0 || !node)
		return fail_call(c, "is beyond the list's end");
	*c->out = value_of_node(node);
	return 0;
}

static int call_index(struct call *c)
{
	int err = 0;

	*c->out = c->args[0];
	for (unsigned i = 1; i < c->count && err == 0; i++)
		err = index_once(c, &c->args[i]);
	return err;
}

static int call_len(struct call *c)
{
	const struct value *v = &c->args[0];

	*c->out = value_of_number(c->arena, v->kind == VALUE_NODE ?
		(int64_t)json_count(v->node) : (int64_t)v->text.len);
	return 0;
}

static int call_print(struct call *c)
{
	int line = slice_is(c->name, "println");

	for (unsigned i = 0; i < c->count; i++) {
		if (i && line)
			buf_add_char(&c->text, ' ');
		value_print(&c->text, &c->args[i]);
	}
	if (line)
		buf_add_char(&c->text, '\n');
	return 0;
}

static void add_json(struct buf *out, const struct value *v)
{
	struct json_writer w;

	json_begin(&w, out);
	if (v->kind == VALUE_NODE)
		json_write_node(&w, v->node);
	else if (v->kind == VALUE_TEXT)
		json_write_string(&w, v->text);
	else
		json_write_raw(&w, v->kind == VALUE_NOTHING ? SLICE("null") : v->text);
}

static int call_json(struct call *c)
{
	add_json(&c->text, &c->args[0]);
	return 0;
}

static int call_prettyjson(struct call *c)
{
	struct buf line;

	buf_init(&line, TEXT_MAX);
	add_json(&line, &c->args[0]);
	indent_json(&c->text, buf_slice(&line), 0);
	c->text.failed = line.failed ? line.failed : c->text.failed;
	buf_done(&line);
	return 0;
}

/* What stands between a % and its letter: "-10.3". */
struct verb {
	int left, zeros;
	uint64_t width, precision;	/* precision: UINT64_MAX without one */
	char letter;
};

static uint64_t cut_width(struct slice *rest)
{
	uint64_t n = 0;

	for (; rest->len && *rest->data >= '0' && *rest->data <= '9'; rest->data++, rest->len--)
		if (n < 1000)
			n = n * 10 + (uint64_t)(*rest->data - '0');
	return n;
}

static struct verb cut_verb(struct slice *rest)
{
	struct verb v = { .precision = UINT64_MAX };

	for (; rest->len && (*rest->data == '-' || *rest->data == '0'); rest->data++, rest->len--) {
		v.left |= *rest->data == '-';
		v.zeros |= *rest->data == '0';
	}
	v.width = cut_width(rest);
	if (rest->len && *rest->data == '.') {
		*rest = (struct slice){ rest->data + 1, rest->len - 1 };
		v.precision = cut_width(rest);
	}
	if (rest->len) {
		v.letter = *rest->data;
		*rest = (struct slice){ rest->data + 1, rest->len - 1 };
	}
	return v;
}

static int put_verb(struct call *c, const struct verb *v, const struct value *arg)
{
	struct slice text;
	struct buf one;

	buf_init(&one, TEXT_MAX);
	if (v->letter == 'q')
		add_json(&one, arg);
	else if (v->letter == 'x' && arg->kind == VALUE_NUMBER)
		buf_printf(&one, "%llx", (unsigned long long)arg->number);
	else
		value_print(&one, arg);
	text = buf_slice(&one);
	if (v->letter == 's' && text.len > v->precision)
		text.len = (size_t)v->precision;
	for (size_t n = text.len; !v->left && n < v->width; n++)
		buf_add_char(&c->text, v->zeros ? '0' : ' ');
	buf_add_slice(&c->text, text);
	for (size_t n = text.len; v->left && n < v->width; n++)
		buf_add_char(&c->text, ' ');
	if (one.failed)
		c->text.failed = one.failed;
	buf_done(&one);
	return 0;
}

static int call_printf(struct call *c)
{
	struct slice rest = c->args[0].text;
	unsigned next = 1;
	int err = 0;

	while (rest.len && err == 0) {
		size_t plain = slice_find(rest, '%');
		struct verb v;

		buf_add(&c->text, rest.data, plain);
		if (plain == rest.len)
			break;
		rest = (struct slice){ rest.data + plain + 1, rest.len - plain - 1 };
		v = cut_verb(&rest);
		if (v.letter == '%')
			buf_add_char(&c->text, '%');
		else if (!v.letter || !strchr("sdvqtx", v.letter))
			err = fail_call(c, "knows %s, %d, %v, %q, %t, %x and %%");
		else if (next == c->count)
			err = fail_call(c, "has more verbs than values");
		else
			err = put_verb(c, &v, &c->args[next++]);
	}
	if (err == 0 && next < c->count)
		err = fail_call(c, "has more values than verbs");
	return err;
}

static int call_case(struct call *c)
{
	int upper = slice_is(c->name, "upper"), title = slice_is(c->name, "title"), first = 1;

	for (size_t i = 0; i < c->args[0].text.len; i++) {
		char letter = c->args[0].text.data[i];

		if (letter >= 'a' && letter <= 'z' && (upper || (title && first)))
			letter = (char)(letter - 'a' + 'A');
		else if (letter >= 'A' && letter <= 'Z' && !upper && !title)
			letter = (char)(letter - 'A' + 'a');
		first = letter == ' ';
		buf_add_char(&c->text, letter);
	}
	return 0;
}

static int call_join(struct call *c)
{
	const struct json *node = c->args[0].node;

	if (c->args[0].kind == VALUE_NOTHING)
		return 0;
	if (c->args[0].kind != VALUE_NODE)
		return fail_call(c, "needs a list");
	for (node = json_first(node); node; node = json_next(node)) {
		struct value v = value_of_node(node);

		value_print(&c->text, &v);
		if (json_next(node))
			buf_add_slice(&c->text, c->args[1].text);
	}
	return 0;
}

static int call_split(struct call *c)
{
	struct slice rest = c->args[0].text, by = c->args[1].text;
	const struct json *list;
	struct json_writer w;
	int err;

	json_begin(&w, &c->text);
	json_open_array(&w);
	for (;;) {
		const char *at = by.len && rest.len ?
			memmem(rest.data, rest.len, by.data, by.len) : NULL;
		size_t n = at ? (size_t)(at - rest.data) : rest.len;

		json_write_string(&w, (struct slice){ rest.data, n });
		if (!at)
			break;
		rest = (struct slice){ at + by.len, rest.len - n - by.len };
	}
	json_close_array(&w);
	err = c->text.failed ? c->text.failed :
		json_parse(c->arena, buf_slice(&c->text), &list, c->msg);
	if (err == 0)
		*c->out = value_of_node(list);
	return err;
}

static int call_truncate(struct call *c)
{
	struct slice text = c->args[0].text;

	if (c->args[1].kind != VALUE_NUMBER || c->args[1].number < 0)
		return fail_call(c, "needs a length");
	if (text.len > (uint64_t)c->args[1].number)
		text.len = (size_t)c->args[1].number;
	buf_add_slice(&c->text, text);
	return 0;
}

static const struct function {
	const char *name;
	unsigned least, most;	/* arguments */
	int (*run)(struct call *c);
	int gives_value;	/* in *out; else text */
} functions[] = {
	{ "and", 1, ARGS_MAX, call_logic, 1 }, { "or", 1, ARGS_MAX, call_logic, 1 },
	{ "not", 1, 1, call_not, 1 }, { "eq", 2, ARGS_MAX, call_compare, 1 },
	{ "ne", 2, 2, call_compare, 1 }, { "lt", 2, 2, call_compare, 1 },
	{ "le", 2, 2, call_compare, 1 }, { "gt", 2, 2, call_compare, 1 },
	{ "ge", 2, 2, call_compare, 1 }, { "index", 1, ARGS_MAX, call_index, 1 },
	{ "len", 1, 1, call_len, 1 }, { "print", 0, ARGS_MAX, call_print, 0 },
	{ "println", 0, ARGS_MAX, call_print, 0 }, { "printf", 1, ARGS_MAX, call_printf, 0 },
	{ "join", 2, 2, call_join, 0 }, { "json", 1, 1, call_json, 0 },
	{ "lower", 1, 1, call_case, 0 }, { "upper", 1, 1, call_case, 0 },
	{ "title", 1, 1, call_case, 0 }, { "split", 2, 2, call_split, 1 },
	{ "truncate", 2, 2, call_truncate, 0 }, { "prettyjson", 1, 1, call_prettyjson, 0 },
};

static const struct function *find_function(struct slice name)
{
	for (size_t i = 0; i < sizeof(functions) / sizeof(*functions); i++)
		if (slice_is(name, functions[i].name))
			return &functions[i];
	return NULL;
}

int function_exists(struct slice name)
{
	return find_function(name) != NULL;
}

int function_call(struct arena *a, struct slice name, const struct value *args, unsigned count,
		  struct value *out, struct errmsg *msg)
{
	struct call c = { .arena = a, .name = name, .args = args, .count = count, .out = out,
			  .msg = msg };
	const struct function *f = find_function(name);
	int err;

	if (count < f->least || count > f->most)
		return fail_call(&c, "has too few or too many values");
	buf_init(&c.text, TEXT_MAX);
	err = f->run(&c);
	if (err == 0 && c.text.failed)
		err = errmsg_set(msg, ERR_LIMIT, "template: %s gives over %d bytes", f->name,
			TEXT_MAX);
	if (err == 0 && !f->gives_value)
		*out = value_of_text(arena_copy(a, buf_slice(&c.text)));
	buf_done(&c.text);
	return err;
}
