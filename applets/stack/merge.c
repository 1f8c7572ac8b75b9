/* Merges several compose files before they are loaded: what a later file says wins.
 *
 * The rules are those of docker/cli cli/compose/loader/merge.go, by the key of a service: maps
 * merge, lists are appended, and some lists replace items with the same port, path or name. Only
 * healthcheck.test differs: docker appends the list, and the result is not a command.
 */
#include <string.h>

#include "applets/stack/private.h"

enum merging { MERGE_NORMAL, MERGE_REPLACE, MERGE_APPEND, MERGE_PAIRS, MERGE_ITEMS };

static const struct {
	const char *key;
	enum merging merging;
	const char *member;	/* MERGE_ITEMS: what makes two items the same, in their long form */
} rules[] = {
	{ "command", MERGE_REPLACE, NULL }, { "entrypoint", MERGE_REPLACE, NULL },
	{ "test", MERGE_REPLACE, NULL },
	{ "dns", MERGE_APPEND, NULL }, { "dns_search", MERGE_APPEND, NULL },
	{ "env_file", MERGE_APPEND, NULL }, { "tmpfs", MERGE_APPEND, NULL },
	{ "environment", MERGE_PAIRS, NULL }, { "labels", MERGE_PAIRS, NULL },
	{ "sysctls", MERGE_PAIRS, NULL }, { "networks", MERGE_PAIRS, NULL },
	{ "depends_on", MERGE_PAIRS, NULL }, { "label_file", MERGE_APPEND, NULL },
	{ "ports", MERGE_ITEMS, "published" }, { "volumes", MERGE_ITEMS, "target" },
	{ "secrets", MERGE_ITEMS, "source" }, { "configs", MERGE_ITEMS, "source" },
	{ NULL, MERGE_NORMAL, NULL },
};

/* A map of the first file, and what a later file has for it. */
struct level {
	struct yaml *to, *next;
};

static void append_node(struct yaml *to, struct yaml *node)
{
	struct yaml **end = &to->first;

	while (*end)
		end = &(*end)->next;
	node->next = NULL;
	*end = node;
	to->count++;
}

static void replace_node(struct yaml *old, const struct yaml *node)
{
	struct yaml *next = old->next;

	*old = *node;
	old->next = next;
}

void merge_remove(struct yaml *from, const struct yaml *node)
{
	struct yaml **link = &from->first;

	while (*link && *link != node)
		link = &(*link)->next;
	if (!*link)
		return;
	*link = node->next;
	from->count--;
}

/* Turns a text into a list of one. */
static void make_yaml_list(struct loader *l, struct yaml *node)
{
	struct yaml *item;

	if (node->type != YAML_SCALAR || yaml_is_null(node))
		return;
	item = arena_new(l->arena, sizeof(*item));
	*item = *node;
	item->next = NULL;
	item->key = (struct slice){ NULL, 0 };
	node->type = YAML_LIST;
	node->first = item;
	node->count = 1;
}

/* Turns a list of "key=value" into a map; a name alone gets no value. */
static void make_yaml_map(struct yaml *node)
{
	if (node->type != YAML_LIST)
		return;
	for (struct yaml *item = node->first; item; item = item->next) {
		struct slice value = item->text;

		if (item->type != YAML_SCALAR)
			return;		/* the loader refuses it */
		item->key = slice_cut(&value, '=');
		item->plain = value.data == NULL;
		item->text = value;
	}
	node->type = YAML_MAP;
}

/* Cuts off what follows the last c; all of it without a c. */
static struct slice last_part(struct slice *rest, char c)
{
	const char *at = rest->len ? memrchr(rest->data, c, rest->len) : NULL;
	struct slice part = *rest;

	if (!at) {
		rest->len = 0;
		return part;
	}
	part = (struct slice){ at + 1, rest->len - (size_t)(at + 1 - rest->data) };
	rest->len = (size_t)(at - rest->data);
	return part;
}

/* Returns an item's published port, target or source; empty: it equals no other item. */
static struct slice item_identity(const struct yaml *item, const char *member)
{
	const struct yaml *value = yaml_get(item, member);
	struct slice rest = item->text, part;

	if (!*member)
		return (struct slice){ NULL, 0 };
	if (item->type != YAML_SCALAR)
		return value ? value->text : (struct slice){ NULL, 0 };
	if (strcmp(member, "source") == 0)
		return rest;
	if (strcmp(member, "target") == 0) {
		part = slice_cut(&rest, ':');
		return rest.data ? slice_cut(&rest, ':') : part;
	}
	(void)last_part(&rest, ':');	/* the container's port */
	part = last_part(&rest, ':');
	return part.len ? part : item->text;
}

static void merge_items(struct yaml *to, struct yaml *from, const char *member)
{
	struct yaml *next;

	for (struct yaml *item = from->first; item; item = next) {
		struct slice id = item_identity(item, member);
		struct yaml *same = id.len ? to->first : NULL;

		next = item->next;
		while (same && !slice_equal(item_identity(same, member), id))
			same = same->next;
		if (same)
			replace_node(same, item);
		else
			append_node(to, item);
	}
}

static int has_other_driver(const struct yaml *a, const struct yaml *b)
{
	const struct yaml *x = yaml_get(a, "driver"), *y = yaml_get(b, "driver");

	return x && y && !slice_equal(x->text, y->text);
}

/* Merges two values of one key. Returns 1 if both are maps whose members must be merged next. */
static int merge_value(struct loader *l, struct yaml *to, struct yaml *from, int has_rules)
{
	size_t i = 0;

	while (rules[i].key && !(has_rules && slice_is(from->key, rules[i].key)))
		i++;
	if (rules[i].merging == MERGE_APPEND) {
		make_yaml_list(l, to);
		make_yaml_list(l, from);
	} else if (rules[i].merging == MERGE_PAIRS) {
		make_yaml_map(to);
		make_yaml_map(from);
	}
	if (to->type != from->type || to->type == YAML_SCALAR ||
	    rules[i].merging == MERGE_REPLACE || has_other_driver(to, from))
		replace_node(to, from);
	else if (to->type == YAML_MAP)
		return 1;
	else
		merge_items(to, from, rules[i].member ? rules[i].member : "");
	return 0;
}

void merge_files(struct loader *l, struct yaml *to, struct yaml *from)
{
	struct level levels[YAML_DEPTH_MAX + 1] = { { to, from->first } };
	unsigned depth = 1;

	while (depth) {
		struct level *level = &levels[depth - 1];
		struct yaml *node = level->next, *have;

		if (!node) {
			depth--;
			continue;
		}
		level->next = node->next;
		have = level->to->first;
		while (have && !slice_equal(have->key, node->key))
			have = have->next;
		if (node->merge == YAML_RESET)
			merge_remove(level->to, have);
		else if (!have)
			append_node(level->to, node);
		else if (node->merge == YAML_OVERRIDE)
			replace_node(have, node);
		else if (depth == 2 && !slice_is(level->to->key, "services"))
			replace_node(have, node);	/* a network, volume, secret or config */
		else if (merge_value(l, have, node, depth == 3 || (depth == 4 &&
				(slice_is(level->to->key, "deploy") ||
				 slice_is(level->to->key, "healthcheck")))))
			levels[depth++] = (struct level){ have, node->first };
	}
}
