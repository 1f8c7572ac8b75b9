/* Implements yaml.h. */
#include "codec/yaml.h"
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <yaml.h>
#include "base/map.h"

/*
 * libyaml compares each %TAG line with all earlier ones, so their number is limited. User-defined
 * tags are refused anyway.
 */
enum { TAG_LINES_MAX = 16 };
enum { SHORT_MAP_MAX = 32 };	/* keys: comparing all pairs is faster than building an index */

/* A node that aliases can refer to. */
struct anchor {
	struct yaml *node;
	int open;	/* its end is not reached yet: an alias to it would be recursive */
};

/* A list or map whose end is not reached yet. */
struct frame {
	struct yaml *node;
	struct yaml *last;	/* its last child */
	struct yaml key;	/* in a map: the key whose value comes next, if has_key */
	int has_key;
	struct yaml *merge;	/* in a map: the value of its key <<, or NULL */
	struct anchor *anchor;	/* or NULL */
};

struct parse {
	struct arena *arena;
	const char *file;
	struct errmsg *msg;
	yaml_parser_t parser;
	yaml_mark_t mark;	/* start of the current event */
	struct frame frames[YAML_DEPTH_MAX];
	unsigned depth;
	size_t nodes;
	struct yaml *root;	/* of the current document */
	int reads_all;
	struct yaml *first, *last;	/* of the documents that are not empty */
	struct map anchors;	/* name -> struct anchor in the arena */
	struct map keys;	/* of the map that is being completed: key -> child */
};

/* ---- the tree ---- */

static int fail_parse(struct parse *p, int err, unsigned line, unsigned column, const char *what)
{
	return errmsg_set(p->msg, err, "%s:%u:%u: %s", p->file, line, column, what);
}

static int fail_mark(struct parse *p, int err, yaml_mark_t mark, const char *what)
{
	return fail_parse(p, err, (unsigned)mark.line + 1, (unsigned)mark.column + 1, what);
}

static int fail_here(struct parse *p, int err, const char *what)
{
	return fail_mark(p, err, p->mark, what);
}

static int check_nodes(struct parse *p)
{
	if (p->nodes <= YAML_NODES_MAX)
		return 0;
	return fail_here(p, ERR_LIMIT, "too many values, with all aliases expanded");
}

static int fail_depth(struct parse *p)
{
	return fail_here(p, ERR_LIMIT, "lists and maps nested too deep");
}

/* Reports a syntax error. libyaml's reader gives a byte offset, its other parts a line and
 * column. */
/* Names a character that looks like a space, in a line (from 0) or the line before it. */
static const char *name_odd_indent(struct slice text, size_t line)
{
	struct slice before = { NULL, 0 };

	for (size_t i = 0; i < line && text.len; i++)
		before = slice_cut(&text, '\n');
	while (slice_has_prefix(text, " "))
		text = slice_skip(text, 1);
	if (slice_has_prefix(text, "\t"))
		return ": indent with spaces, not with a tab";
	if (slice_has_prefix(text, "```"))
		return ": remove the lines with ```, which are Markdown's";
	text.len = slice_find(text, '\n');
	return (text.len && memmem(text.data, text.len, "\xc2\xa0", 2)) ||
	       (before.len && memmem(before.data, before.len, "\xc2\xa0", 2)) ?
		": this line or the one before has a no-break space (U+00A0)" : "";
}

static int fail_syntax(struct parse *p, struct slice text)
{
	const yaml_parser_t *y = &p->parser;
	yaml_mark_t mark = y->problem_mark;
	char what[ERRMSG_MAX];

	if (y->error == YAML_MEMORY_ERROR)
		return errmsg_set(p->msg, ERR_LIMIT, "%s: out of memory", p->file);
	if (y->error == YAML_READER_ERROR) {
		mark = (yaml_mark_t){ 0 };
		for (size_t i = 0; i < y->problem_offset && i < text.len; i++) {
			mark.line += text.data[i] == '\n';
			mark.column = text.data[i] == '\n' ? 0 : mark.column + 1;
		}
	}
	snprintf(what, sizeof(what), "%s%s%s%s%s", y->problem ? y->problem : "cannot be read",
		 y->context ? " (" : "", y->context ? y->context : "", y->context ? ")" : "",
		 name_odd_indent(text, mark.line));
	return fail_mark(p, ERR_INVALID, mark, what);
}

static struct yaml node_here(const struct parse *p, enum yaml_type type)
{
	return (struct yaml){
		.type = type, .file = p->file,
		.line = (unsigned)p->mark.line + 1, .column = (unsigned)p->mark.column + 1,
	};
}

/* Copies one node without its children. The texts are shared, because both nodes live in the
 * arena. */
static struct yaml *copy_node(struct parse *p, const struct yaml *from)
{
	struct yaml *node = arena_new(p->arena, sizeof(*node));

	*node = *from;
	node->first = NULL;
	node->next = NULL;
	p->nodes++;
	return node;
}

/* Copies a tree without recursion. */
static int copy_tree(struct parse *p, const struct yaml *from, struct yaml **copy)
{
	const struct yaml *sources[YAML_DEPTH_MAX];
	struct yaml *copies[YAML_DEPTH_MAX], *to = copy_node(p, from);
	unsigned depth = 0;

	*copy = to;
	for (;;) {
		if (check_nodes(p) < 0)
			return ERR_LIMIT;
		if (from->type != YAML_SCALAR && p->depth + depth >= YAML_DEPTH_MAX)
			return fail_depth(p);
		if (from->first) {
			sources[depth] = from;
			copies[depth++] = to;
			from = from->first;
			to->first = copy_node(p, from);
			to = to->first;
			continue;
		}
		while (depth && !from->next) {
			from = sources[--depth];
			to = copies[depth];
		}
		if (depth == 0)
			return 0;
		from = from->next;
		to->next = copy_node(p, from);
		to = to->next;
	}
}

static void append_child(struct frame *f, struct yaml *child)
{
	if (f->last)
		f->last->next = child;
	else
		f->node->first = child;
	f->last = child;
	f->node->count++;
}

/* Adds a map's value to its key, or keeps it for merging at the end of the map. */
static int place_value(struct parse *p, struct frame *f, struct yaml *node)
{
	const struct yaml *key = &f->key;

	f->has_key = 0;
	if (key->plain && slice_is(key->text, "<<")) {
		if (f->merge)
			return fail_parse(p, ERR_INVALID, key->line, key->column,
					  "the key << occurs twice");
		f->merge = node;
		return 0;
	}
	node->key = key->text;
	node->line = key->line;
	node->column = key->column;
	append_child(f, node);
	return 0;
}

/* Adds a complete scalar or copy, or the start of a list or map, at the current place. */
static int place_node(struct parse *p, struct yaml *node)
{
	struct frame *f = p->depth ? &p->frames[p->depth - 1] : NULL;

	if (check_nodes(p) < 0)
		return ERR_LIMIT;
	if (!f) {
		p->root = node;
		return 0;
	}
	if (f->node->type == YAML_LIST) {
		append_child(f, node);
		return 0;
	}
	if (f->has_key)
		return place_value(p, f, node);
	if (node->type != YAML_SCALAR)
		return fail_here(p, ERR_INVALID, "a key that is a list or a map");
	f->key = *node;
	f->has_key = 1;
	return 0;
}

static struct anchor *anchor_new(struct parse *p, const yaml_char_t *name, struct yaml *node)
{
	struct anchor *anchor;

	if (!name)
		return NULL;
	anchor = arena_new(p->arena, sizeof(*anchor));
	anchor->node = node;
	map_set(&p->anchors, slice_of((const char *)name), anchor);
	return anchor;
}

static uint8_t merge_of(const yaml_char_t *tag)
{
	struct slice name = slice_of((const char *)tag);

	return slice_is(name, "!reset") ? YAML_RESET :
	       slice_is(name, "!override") ? YAML_OVERRIDE : YAML_MERGE;
}

/* Accepts only tags that match what the text means anyway. Sets *is_text for !!str. */
static int check_tag(struct parse *p, const yaml_char_t *tag, int *is_text)
{
	static const char *const known[] = {
		"str", "int", "float", "bool", "null", "map", "seq", "merge",
	};
	static const char prefix[] = "tag:yaml.org,2002:";
	struct slice name = slice_of((const char *)tag);

	*is_text = slice_is(name, "!");
	if (*is_text || merge_of(tag) != YAML_MERGE)
		return 0;
	if (slice_has_prefix(name, prefix)) {
		name.data += sizeof(prefix) - 1;
		name.len -= sizeof(prefix) - 1;
		*is_text = slice_is(name, "str");
		for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
			if (slice_is(name, known[i]))
				return 0;
		}
	}
	return fail_here(p, ERR_INVALID, arena_printf(p->arena, "the tag %s is not supported",
						      (const char *)tag));
}

static int on_scalar(struct parse *p, const yaml_event_t *event)
{
	struct slice text = { (const char *)event->data.scalar.value, event->data.scalar.length };
	const struct frame *f = p->depth ? &p->frames[p->depth - 1] : NULL;
	struct yaml scalar = node_here(p, YAML_SCALAR), *node = &scalar;
	const yaml_char_t *tag = event->data.scalar.tag;
	int is_text = 0, err = tag ? check_tag(p, tag, &is_text) : 0;

	if (err < 0)
		return err;
	if (slice_find(text, '\0') < text.len)
		return fail_here(p, ERR_INVALID, "a NUL in a text");
	node->plain = event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE && !is_text;
	node->text = arena_copy(p->arena, text);
	node->merge = tag ? merge_of(tag) : YAML_MERGE;
	/* A key becomes a part of its value's node. */
	if (!f || f->node->type != YAML_MAP || f->has_key || event->data.scalar.anchor)
		node = copy_node(p, node);
	anchor_new(p, event->data.scalar.anchor, node);
	return place_node(p, node);
}

static int on_alias(struct parse *p, const yaml_event_t *event)
{
	struct anchor *anchor = map_get(&p->anchors,
					slice_of((const char *)event->data.alias.anchor));
	struct yaml *node;
	int err;

	if (!anchor)
		return fail_here(p, ERR_INVALID, "an alias without an anchor above it");
	if (anchor->open)
		return fail_here(p, ERR_INVALID, "a recursive alias");
	err = copy_tree(p, anchor->node, &node);
	if (err < 0)
		return err;
	node->key = (struct slice){ NULL, 0 };
	node->line = (unsigned)p->mark.line + 1;
	node->column = (unsigned)p->mark.column + 1;
	return place_node(p, node);
}

static int open_collection(struct parse *p, enum yaml_type type, const yaml_char_t *name,
			   const yaml_char_t *tag)
{
	struct yaml empty = node_here(p, type), *node;
	struct frame *f;
	int is_text, err = tag ? check_tag(p, tag, &is_text) : 0;

	if (err < 0)
		return err;
	if (p->depth == YAML_DEPTH_MAX)
		return fail_depth(p);
	node = copy_node(p, &empty);
	node->merge = merge_of(tag);
	err = place_node(p, node);
	if (err < 0)
		return err;
	f = &p->frames[p->depth++];
	*f = (struct frame){ .node = node, .anchor = anchor_new(p, name, node) };
	if (f->anchor)
		f->anchor->open = 1;
	return 0;
}

/* Returns 1 if a child before this one has the same key. *seen: one bit for each of their keys. */
static int has_twin(const struct yaml *map, const struct yaml *child, uint64_t *seen)
{
	const struct yaml *other = map->first;
	struct slice key = child->key;
	/* Keys such as DB_HOST and DB_PORT differ at their ends. */
	size_t end = key.len < 2 ? 0 : (size_t)(key.data[key.len - 2] * 11 + key.data[key.len - 1]);
	uint64_t bit = UINT64_C(1) << (end + key.len) % 64;

	if (!(*seen & bit)) {
		*seen |= bit;
		return 0;
	}
	while (!slice_equal(other->key, key))
		other = other->next;
	return other != child;
}

/* Refuses duplicate keys. Fills p->keys with the map's own children if the map merges others. */
static int check_map_keys(struct parse *p, const struct frame *f)
{
	int is_short = f->node->count <= SHORT_MAP_MAX && !f->merge;
	uint64_t seen = 0;

	for (struct yaml *child = f->node->first; child; child = child->next) {
		if (is_short ? !has_twin(f->node, child, &seen) :
			       !map_set(&p->keys, child->key, child))
			continue;
		return fail_parse(p, ERR_INVALID, child->line, child->column, arena_printf(p->arena,
			"the key \"%.*s\" occurs twice in a map", SLICE_SHOWN(child->key)));
	}
	return 0;
}

/* Copies the children of source whose keys are not in the map yet. */
static int merge_map(struct parse *p, struct frame *f, const struct yaml *source)
{
	if (source->type != YAML_MAP)
		return fail_parse(p, ERR_INVALID, f->merge->line, f->merge->column,
				  "<< takes a map or a list of maps");
	for (const struct yaml *child = source->first; child; child = child->next) {
		struct yaml *copy;
		int err;

		if (map_find(&p->keys, child->key))
			continue;
		err = copy_tree(p, child, &copy);
		if (err < 0)
			return err;
		map_set(&p->keys, copy->key, copy);
		append_child(f, copy);
	}
	return 0;
}

static int merge_sources(struct parse *p, struct frame *f)
{
	if (f->merge->type != YAML_LIST)
		return merge_map(p, f, f->merge);
	for (const struct yaml *source = f->merge->first; source; source = source->next) {
		int err = merge_map(p, f, source);

		if (err < 0)
			return err;
	}
	return 0;
}

static int on_close(struct parse *p)
{
	struct frame *f = &p->frames[p->depth - 1];
	int err = 0;

	assert(p->depth > 0 && !f->has_key);
	if (f->node->type == YAML_MAP) {
		err = check_map_keys(p, f);
		if (err == 0 && f->merge)
			err = merge_sources(p, f);
		map_done(&p->keys);
	}
	if (f->anchor)
		f->anchor->open = 0;
	p->depth--;
	return err;
}

static void keep_document(struct parse *p)
{
	if (yaml_is_null(p->root))
		return;
	if (p->last)
		p->last->next = p->root;
	else
		p->first = p->root;
	p->last = p->root;
}

static int on_event(struct parse *p, const yaml_event_t *event)
{
	switch (event->type) {
	case YAML_SCALAR_EVENT:
		return on_scalar(p, event);
	case YAML_ALIAS_EVENT:
		return on_alias(p, event);
	case YAML_SEQUENCE_START_EVENT:
		return open_collection(p, YAML_LIST, event->data.sequence_start.anchor,
				       event->data.sequence_start.tag);
	case YAML_MAPPING_START_EVENT:
		return open_collection(p, YAML_MAP, event->data.mapping_start.anchor,
				       event->data.mapping_start.tag);
	case YAML_SEQUENCE_END_EVENT:
	case YAML_MAPPING_END_EVENT:
		return on_close(p);
	case YAML_DOCUMENT_END_EVENT:
		keep_document(p);
		return 0;
	case YAML_NO_EVENT:
	case YAML_DOCUMENT_START_EVENT:
	case YAML_STREAM_START_EVENT:
	case YAML_STREAM_END_EVENT:
		return 0;
	}
	return 0;
}

/* The line where a second document begins, or 0. */
static int read_events(struct parse *p, struct slice text)
{
	yaml_event_t event;

	for (int last = 0; !last;) {
		int err;

		if (!yaml_parser_parse(&p->parser, &event))
			return fail_syntax(p, text);
		p->mark = event.start_mark;
		last = event.type == YAML_STREAM_END_EVENT;
		err = p->root && !p->reads_all && event.type == YAML_DOCUMENT_START_EVENT ?
			(int)p->mark.line + 1 : on_event(p, &event);
		yaml_event_delete(&event);
		if (err != 0)
			return err;
	}
	return 0;
}

/* Line breaks in YAML end with a byte below ' ' or above '~'. */
static int is_printable(char c)
{
	return c >= ' ' && c <= '~';
}

static int check_size(struct parse *p, struct slice text)
{
	unsigned tag_lines = 0;

	if (text.len > YAML_TEXT_MAX)
		return errmsg_set(p->msg, ERR_LIMIT, "%s: longer than %d bytes", p->file,
				  YAML_TEXT_MAX);
	for (size_t i = slice_find(text, '%'); i < text.len;
	     i += 1 + slice_find(slice_skip(text, i + 1), '%')) {
		struct slice rest = slice_skip(text, i);

		if (i > 0 && is_printable(text.data[i - 1]))
			continue;
		/* The same also in UTF-16, which some programs on Windows write. */
		tag_lines += slice_has_prefix(rest, "%TAG") ||
			(rest.len > 2 && memcmp(rest.data, "%\0T", 3) == 0);
		if (tag_lines > TAG_LINES_MAX)
			return errmsg_set(p->msg, ERR_LIMIT, "%s: more than %d %%TAG lines",
					  p->file, TAG_LINES_MAX);
	}
	return 0;
}

static struct parse *new_parse(struct arena *a, const char *file, struct errmsg *msg)
{
	struct parse *p = arena_new(a, sizeof(*p));

	p->arena = a;
	p->file = file;
	p->msg = msg;
	return p;
}

static int parse_documents(struct parse *p, struct slice text, struct yaml **root)
{
	int err = check_size(p, text);

	if (err < 0)
		return err;
	if (!yaml_parser_initialize(&p->parser))
		return errmsg_set(p->msg, ERR_LIMIT, "%s: out of memory", p->file);
	map_init(&p->anchors);
	map_init(&p->keys);
	yaml_parser_set_input_string(&p->parser,
				     (const yaml_char_t *)(text.data ? text.data : ""), text.len);
	err = read_events(p, text);
	yaml_parser_delete(&p->parser);
	map_done(&p->keys);
	map_done(&p->anchors);
	if (err >= 0)
		*root = p->first;
	return err;
}

int yaml_parse(struct arena *a, const char *file, struct slice text, struct yaml **root,
	       struct errmsg *msg)
{
	return parse_documents(new_parse(a, file, msg), text, root);
}

int yaml_parse_all(struct arena *a, const char *file, struct slice text, struct yaml **first,
		   struct errmsg *msg)
{
	struct parse *p = new_parse(a, file, msg);

	p->reads_all = 1;
	return parse_documents(p, text, first);
}

struct yaml *yaml_take_document(struct yaml **chain)
{
	struct yaml *document = *chain;

	*chain = document->next;
	document->next = NULL;
	return document;
}

struct yaml *yaml_get(const struct yaml *map, const char *key)
{
	struct slice wanted = slice_of(key);

	if (!map || map->type != YAML_MAP)
		return NULL;
	for (struct yaml *child = map->first; child; child = child->next) {
		if (slice_equal(child->key, wanted))
			return child;
	}
	return NULL;
}

static int is_word(struct slice text, const char *const *words, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (slice_is(text, words[i]))
			return 1;
	}
	return 0;
}

int yaml_is_null(const struct yaml *node)
{
	static const char *const words[] = { "", "~", "null", "Null", "NULL" };

	if (!node)
		return 1;
	return node->type == YAML_SCALAR && node->plain && node->text.len <= 4 &&
	       is_word(node->text, words, sizeof(words) / sizeof(words[0]));
}

int yaml_to_bool(const struct yaml *node, int *value)
{
	static const char *const yes[] = {
		"true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON",
	};
	static const char *const no[] = {
		"false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF",
	};

	if (!node || node->type != YAML_SCALAR || !node->plain)
		return ERR_INVALID;
	if (is_word(node->text, yes, sizeof(yes) / sizeof(yes[0])))
		*value = 1;
	else if (is_word(node->text, no, sizeof(no) / sizeof(no[0])))
		*value = 0;
	else
		return ERR_INVALID;
	return 0;
}
