/* Implements tree.h. An object is a list, because the objects in a config.json have only some
 * twenty members. */
#include "applets/lib/cli/tree.h"
#include <string.h>

static struct tree *copy_json_node(struct arena *a, const struct json *node, unsigned depth)
{
	struct tree *t = arena_new(a, sizeof(*t)), **end = &t->first;
	struct buf number;

	t->type = json_type(node);
	t->truth = json_is_true(node);
	if (t->type == JSON_STRING)
		t->text = arena_str(a, json_string(node));
	if (t->type == JSON_NUMBER) {
		struct json_writer w;

		buf_init(&number, ERRMSG_MAX);
		json_begin(&w, &number);
		json_write_node(&w, node);
		t->text = arena_str(a, buf_slice(&number));
		buf_done(&number);
	}
	/* json_parse has limited the depth. */
	for (const struct json *n = json_first(node); n && depth; n = json_next(n)) {
		*end = copy_json_node(a, n, depth - 1);
		if (t->type == JSON_OBJECT)
			(*end)->key = arena_str(a, json_key(n));
		end = &(*end)->next;
	}
	return t;
}

struct tree *tree_parse(struct arena *a, struct slice text, struct errmsg *msg)
{
	const struct json *root;

	return json_parse(a, text, &root, msg) < 0 ? NULL : copy_json_node(a, root, JSON_DEPTH_MAX);
}

struct tree *tree_new(struct arena *a)
{
	struct tree *t = arena_new(a, sizeof(*t));

	t->type = JSON_OBJECT;
	return t;
}

static struct tree *find_tree_member(const struct tree *t, struct slice key)
{
	if (!t || t->type != JSON_OBJECT)
		return NULL;
	for (struct tree *n = t->first; n; n = n->next)
		if (slice_is(key, n->key))
			return n;
	return NULL;
}

const struct tree *tree_find(const struct tree *t, const char *path)
{
	struct slice rest = slice_of(path);

	while (t && rest.len)
		t = find_tree_member(t, slice_cut(&rest, '.'));
	return t;
}

struct tree *tree_items(const struct tree *t, const char *path)
{
	t = tree_find(t, path);
	return t ? t->first : NULL;
}

const char *tree_text(const struct tree *t, const char *path)
{
	const struct tree *n = tree_find(t, path);

	return n && n->type == JSON_STRING ? n->text : "";
}

int64_t tree_number(const struct tree *t, const char *path)
{
	const struct tree *n = tree_find(t, path);
	int64_t value = 0;

	/* For anything but an integer, the value stays 0. */
	if (n && n->type == JSON_NUMBER)
		(void)slice_to_i64(slice_of(n->text), &value);
	return value;
}

int tree_is_true(const struct tree *t, const char *path)
{
	const struct tree *n = tree_find(t, path);

	return n && n->type == JSON_BOOL && n->truth;
}

struct strings tree_list(struct arena *a, const struct tree *t, const char *path)
{
	const struct tree *n = tree_find(t, path);
	struct strings list = { NULL, 0 };
	uint32_t count = 0;

	if (!n || n->type != JSON_ARRAY)
		return list;
	for (const struct tree *e = n->first; e; e = e->next)
		count += e->type == JSON_STRING;
	list.items = arena_array(a, count, sizeof(*list.items));
	for (const struct tree *e = n->first; e; e = e->next)
		if (e->type == JSON_STRING)
			list.items[list.count++] = e->text;
	return list;
}

/* Returns the member at path, and creates missing ones with the value null. */
static struct tree *make_member(struct arena *a, struct tree *t, const char *path)
{
	struct slice rest = slice_of(path);

	while (rest.len) {
		struct slice key = slice_cut(&rest, '.');
		struct tree *n = find_tree_member(t, key), **end = &t->first;

		if (t->type != JSON_OBJECT) {
			t->type = JSON_OBJECT;
			t->first = NULL;
		}
		if (!n) {
			while (*end)
				end = &(*end)->next;
			n = *end = arena_new(a, sizeof(*n));
			n->key = arena_str(a, key);
		}
		t = n;
	}
	return t;
}

static struct tree *fresh_value(struct arena *a, struct tree *t, const char *path,
				enum json_type type)
{
	struct tree *n = make_member(a, t, path);

	n->type = type;
	n->first = NULL;
	n->text = NULL;
	n->truth = 0;
	return n;
}

void tree_set_text(struct arena *a, struct tree *t, const char *path, const char *text)
{
	const char *copy = arena_str(a, slice_of(text));

	fresh_value(a, t, path, JSON_STRING)->text = copy;
}

void tree_set_number(struct arena *a, struct tree *t, const char *path, int64_t value)
{
	fresh_value(a, t, path, JSON_NUMBER)->text = arena_printf(a, "%lld", (long long)value);
}

void tree_set_bool(struct arena *a, struct tree *t, const char *path, int value)
{
	fresh_value(a, t, path, JSON_BOOL)->truth = value != 0;
}

void tree_set_list(struct arena *a, struct tree *t, const char *path, struct strings list)
{
	struct tree **end = &fresh_value(a, t, path, JSON_ARRAY)->first;

	for (uint32_t i = 0; i < list.count; i++, end = &(*end)->next) {
		*end = arena_new(a, sizeof(**end));
		(*end)->type = JSON_STRING;
		(*end)->text = arena_str(a, slice_of(list.items[i]));
	}
}

void tree_set(struct arena *a, struct tree *t, const char *path, const struct tree *value)
{
	struct tree *n = make_member(a, t, path);
	struct tree *next = n->next;
	const char *key = n->key;

	*n = *value;
	n->next = next;
	n->key = key;
}

void tree_set_only(struct arena *a, struct tree *t, const char *path, const struct tree *value)
{
	struct tree *element = arena_new(a, sizeof(*element));

	*element = *value;
	element->next = NULL;
	element->key = NULL;
	fresh_value(a, t, path, JSON_ARRAY)->first = element;
}

void tree_remove(struct tree *t, const char *path)
{
	const char *dot = strrchr(path, '.');
	struct slice above = { path, dot ? (size_t)(dot - path) : 0 };

	while (t && above.len)
		t = find_tree_member(t, slice_cut(&above, '.'));
	if (!t || t->type != JSON_OBJECT)
		return;
	for (struct tree **n = &t->first; *n; n = &(*n)->next)
		if (strcmp((*n)->key, dot ? dot + 1 : path) == 0) {
			*n = (*n)->next;
			return;
		}
}

/* The recursion is as deep as `from`. */
void tree_add_missing(struct tree *t, struct tree *from)
{
	struct tree **end = &t->first;

	while (*end)
		end = &(*end)->next;
	for (struct tree *n = from->first, *next; n; n = next) {
		struct tree *same = find_tree_member(t, slice_of(n->key));

		next = n->next;
		if (!same) {
			n->next = NULL;
			*end = n;
			end = &n->next;
		} else if (same->type == JSON_NULL) {
			n->next = same->next;
			*same = *n;
		} else if (same->type == JSON_OBJECT && n->type == JSON_OBJECT) {
			tree_add_missing(same, n);
		}
	}
}

/* ---- writing ----------------------------------------------------------------------- */

static void write_string(const char *text, struct buf *out)
{
	buf_add_char(out, '"');
	for (const char *c = text; *c; c++) {
		if (*c == '"' || *c == '\\')
			buf_printf(out, "\\%c", *c);
		else if (*c == '\n' || *c == '\r' || *c == '\t')
			buf_add_str(out, *c == '\n' ? "\\n" : *c == '\r' ? "\\r" : "\\t");
		else if ((unsigned char)*c < ' ' || *c == '<' || *c == '>' || *c == '&')
			buf_printf(out, "\\u%04x", (unsigned char)*c);
		else if (strncmp(c, "\xe2\x80\xa8", 3) == 0 || strncmp(c, "\xe2\x80\xa9", 3) == 0)
			buf_printf(out, "\\u202%x", (unsigned char)*(c += 2) & 0xf);
		else
			buf_add_char(out, *c);
	}
	buf_add_char(out, '"');
}

static void break_tree_line(unsigned indent, unsigned depth, struct buf *out)
{
	if (indent)
		buf_printf(out, "\n%*s", (int)(indent * depth), "");
}

static void write_value(const struct tree *t, unsigned indent, unsigned depth, struct buf *out)
{
	int is_object = t->type == JSON_OBJECT;

	switch (t->type) {
	case JSON_NULL:
		buf_add_str(out, "null");
		return;
	case JSON_BOOL:
		buf_add_str(out, t->truth ? "true" : "false");
		return;
	case JSON_NUMBER:
		buf_add_str(out, t->text);
		return;
	case JSON_STRING:
		write_string(t->text, out);
		return;
	case JSON_ARRAY:
	case JSON_OBJECT:
		break;
	}
	buf_add_char(out, is_object ? '{' : '[');
	for (const struct tree *n = t->first; n; n = n->next) {
		break_tree_line(indent, depth + 1, out);
		if (is_object) {
			write_string(n->key, out);
			buf_add_str(out, indent ? ": " : ":");
		}
		write_value(n, indent, depth + 1, out);
		if (n->next)
			buf_add_char(out, ',');
	}
	if (t->first)
		break_tree_line(indent, depth, out);
	buf_add_char(out, is_object ? '}' : ']');
}

void tree_write(const struct tree *t, unsigned indent, struct buf *out)
{
	write_value(t, indent, 0, out);
}
