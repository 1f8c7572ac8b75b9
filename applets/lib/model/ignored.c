/* Finds the members of a request that have no field, see table.h. The walk follows the static
 * tables, as in decode.c; the parser limits the depth of an unknown value. */
#include "model_private.h"

enum { NAME_SHOWN_MAX = 64 };

struct ignored {
	struct arena *arena;
	struct strings paths;
};

/* A value, and how the walk has reached it. */
struct place {
	const struct place *parent; /* NULL for the request */
	const struct json *node;
	int64_t index; /* in a list; -1 for a member */
	int is_exact; /* below a field with FIELD_EXACT */
};

/* NOLINTNEXTLINE(misc-no-recursion): at most JSON_DEPTH_MAX deep */
static bool asks_for_nothing(const struct json *node)
{
	int64_t number = 0;

	if (json_type(node) == JSON_NUMBER)
		return json_to_i64(node, &number) == 0 && number == 0;
	for (const struct json *inner = json_first(node); inner; inner = json_next(inner)) {
		if (!asks_for_nothing(inner))
			return false;
	}
	return !json_is_true(node) && !json_string(node).len;
}

static const char *path_of_place(struct arena *a, const struct place *at)
{
	const char *path = "";

	for (; at->parent; at = at->parent) {
		const char *dot = *path && *path != '[' ? "." : "";
		struct slice name = json_key(at->node);

		if (name.len > NAME_SHOWN_MAX)
			name.len = NAME_SHOWN_MAX;
		path = at->index < 0 ?
			       arena_printf(a, "%.*s%s%s", SLICE_ARGS(name), dot, path) :
			       arena_printf(a, "[%lld]%s%s", (long long)at->index, dot, path);
	}
	return path;
}

static bool has_meaning(const struct field *f, const struct place *member)
{
	if (!f || (f->flags & FIELD_INTERNAL))
		return false;
	if (f->flags & FIELD_TOLERANT)
		return json_to_i64(member->node, &(int64_t){ 0 }) == 0;
	return !member->is_exact || slice_is(json_key(member->node), f->name);
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tables */
static void find_ignored(struct ignored *all, const struct table *table, const struct place *at)
{
	if (json_type(at->node) != JSON_OBJECT || model_is_bare(table))
		return;
	for (const struct json *m = json_first(at->node); m; m = json_next(m)) {
		const struct field *f = model_find_field(table, m, &(size_t){ 0 });
		struct place member = { at, m, -1, at->is_exact };

		if (!has_meaning(f, &member)) {
			if (all->paths.count < MODEL_IGNORED_MAX && !asks_for_nothing(m))
				all->paths = strings_with(all->arena, &all->paths,
							  path_of_place(all->arena, &member));
			continue;
		}
		member.is_exact |= (f->flags & FIELD_EXACT) != 0;
		if (f->kind == FIELD_STRUCT || f->kind == FIELD_POINTER)
			find_ignored(all, f->table, &member);
		for (struct place e = { &member, json_first(m), 0, member.is_exact };
		     f->kind == FIELD_LIST && e.node; e.node = json_next(e.node), e.index++)
			find_ignored(all, f->table, &e);
	}
}

struct strings model_ignored(struct arena *a, const struct table *table, const struct json *node)
{
	struct ignored all = { .arena = a };

	if (node)
		find_ignored(&all, table, &(struct place){ .node = node, .index = -1 });
	return all.paths;
}
