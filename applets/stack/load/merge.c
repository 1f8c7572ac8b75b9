/* Merges several compose files before they are loaded: what a later file says wins.
 *
 * The rules are those of docker/cli cli/compose/loader/merge.go, by the key of a service: maps
 * merge, lists are appended, and some lists replace items with the same port, path or name. Only
 * healthcheck.test differs: docker appends the list, and the result is not a command.
 *
 * Compose's rules (compose-spec/compose-go, the package override) differ: a null changes nothing,
 * networks and volumes merge, a list gains no item that it has, and merge_finish leaves the last of
 * the items with one identity.
 */
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/stack/load/job_tree.h"
#include "applets/stack/load/private.h"

enum merging {
	MERGE_NORMAL, MERGE_REPLACE, MERGE_APPEND, MERGE_PAIRS, MERGE_ITEMS, MERGE_HOSTS,
	MERGE_BUILD, MERGE_DEPENDENCIES, MERGE_SUBNETS,
};

static const struct rule {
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
}, compose_rules[] = {
	{ "command", MERGE_REPLACE, NULL }, { "entrypoint", MERGE_REPLACE, NULL },
	{ "test", MERGE_REPLACE, NULL },
	{ "dns", MERGE_APPEND, NULL }, { "dns_search", MERGE_APPEND, NULL },
	{ "env_file", MERGE_APPEND, NULL }, { "label_file", MERGE_APPEND, NULL },
	{ "tmpfs", MERGE_APPEND, NULL }, { "extra_hosts", MERGE_HOSTS, NULL },
	{ "environment", MERGE_PAIRS, NULL }, { "labels", MERGE_PAIRS, NULL },
	{ "sysctls", MERGE_PAIRS, NULL }, { "annotations", MERGE_PAIRS, NULL },
	{ "args", MERGE_PAIRS, NULL }, { "additional_contexts", MERGE_PAIRS, NULL },
	{ "networks", MERGE_PAIRS, NULL }, { "depends_on", MERGE_DEPENDENCIES, NULL },
	{ "build", MERGE_BUILD, NULL }, { "config", MERGE_SUBNETS, "subnet" },
	{ "ssh", MERGE_PAIRS, NULL },
	{ NULL, MERGE_NORMAL, NULL },
};

/* Compose's lists whose items replace earlier ones: see put_identity. */
#define LISTS_WITH_IDENTITY "aliases cap_add cap_drop configs devices dns dns_opt dns_search " \
	"env_file expose extra_hosts link_local_ips links ports profiles secrets tags tmpfs volumes"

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

/* Turns `build: PATH` into its long form. */
static void make_build_map(struct loader *l, struct yaml *node)
{
	if (node->type != YAML_SCALAR || yaml_is_null(node))
		return;
	make_yaml_list(l, node);
	node->type = YAML_MAP;
	node->first->key = SLICE("context");
}

/* Turns a list of dependencies into the long form, whose values replace an earlier file's. */
static void make_dependency_map(struct loader *l, struct yaml *node)
{
	static const char *const usual[][2] = {
		{ "condition", "service_started" }, { "required", "true" },
	};

	if (node->type != YAML_LIST)
		return;
	make_yaml_map(node);
	for (struct yaml *item = node->first; item && node->type == YAML_MAP; item = item->next) {
		item->type = YAML_MAP;
		for (size_t i = 0; i < sizeof(usual) / sizeof(*usual); i++) {
			struct yaml *member = arena_new(l->arena, sizeof(*member));

			*member = (struct yaml){
				.key = slice_of(usual[i][0]), .text = slice_of(usual[i][1]),
				.plain = 1, .file = item->file, .line = item->line,
				.column = item->column,
			};
			append_node(item, member);
		}
	}
}

/* Turns a map of names to one or more addresses into a list of "name=address". */
static void make_hosts_list(struct loader *l, struct yaml *node)
{
	struct yaml *host = node->first, **end = &node->first;

	if (node->type != YAML_MAP)
		return;
	node->type = YAML_LIST;
	node->first = NULL;
	for (node->count = 0; host; host = host->next) {
		make_yaml_list(l, host);
		for (struct yaml *item = host->first; item; item = item->next) {
			*end = arena_new(l->arena, sizeof(**end));
			**end = (struct yaml){
				.file = item->file, .line = item->line, .column = item->column,
				.note = item->note,
				.text = slice_of(arena_printf(l->arena, "%.*s=%.*s",
					SLICE_ARGS(host->key), SLICE_ARGS(item->text))),
			};
			end = &(*end)->next;
			node->count++;
		}
	}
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

/* Returns the last child with this key, since that counts in a list of pairs; or NULL. */
static struct yaml *find_last_member(const struct yaml *map, struct slice key)
{
	struct yaml *last = NULL;

	for (struct yaml *child = map->first; child; child = child->next)
		if (slice_equal(child->key, key))
			last = child;
	return last;
}

/* Compares two nodes without their children. */
static bool is_same_node(const struct yaml *a, const struct yaml *b)
{
	if (!b || a->type != b->type)
		return false;
	if (a->type != YAML_SCALAR)
		return a->count == b->count;
	return yaml_is_null(a) == yaml_is_null(b) && slice_equal(a->text, b->text);
}

/* The order of a mapping's keys does not matter. */
static bool is_same_tree(const struct yaml *a, const struct yaml *b)
{
	struct {
		const struct yaml *next;	/* the next child in a */
		const struct yaml *other;	/* its parent's counterpart in b */
		const struct yaml *item;	/* in a list: its own counterpart */
	} levels[YAML_DEPTH_MAX + 2];
	unsigned depth = 0;

	while (is_same_node(a, b)) {
		levels[depth].next = a->first;
		levels[depth].other = b;
		levels[depth++].item = b->first;
		while (depth && !levels[depth - 1].next)
			depth--;
		if (!depth)
			return true;
		auto level = &levels[depth - 1];

		a = level->next;
		b = level->other->type == YAML_MAP ? find_last_member(level->other, a->key) :
						     level->item;
		level->next = a->next;
		level->item = level->item ? level->item->next : NULL;
	}
	return false;
}

/* Appends the items that the list lacks. So a file that arrives twice adds nothing. */
static void merge_new_items(struct yaml *to, struct yaml *from)
{
	for (struct yaml *item = from->first, *next; item; item = next) {
		const struct yaml *same = to->first;

		next = item->next;
		while (same && !is_same_tree(same, item))
			same = same->next;
		if (!same)
			append_node(to, item);
	}
}

/* The later file's items replace the list, and inherit the keys of an item with their subnet. */
static void merge_subnets(struct yaml *to, const struct yaml *from, const char *member)
{
	for (struct yaml *item = from->first; item; item = item->next) {
		struct yaml *same = item->type == YAML_MAP ? to->first : NULL, *next;
		struct slice id = item_identity(item, member);

		while (same &&
		       (same->type != YAML_MAP || !slice_equal(item_identity(same, member), id)))
			same = same->next;
		if (!same)
			continue;
		merge_remove(to, same);
		for (struct yaml *old = same->first; old; old = next) {
			next = old->next;
			if (!find_last_member(item, old->key))
				append_node(item, old);
		}
	}
	to->first = from->first;
	to->count = from->count;
}

static int has_other_driver(const struct yaml *a, const struct yaml *b)
{
	const struct yaml *x = yaml_get(a, "driver"), *y = yaml_get(b, "driver");

	return x && y && !slice_equal(x->text, y->text);
}

/* Merges two values of one key. Returns 1 if both are maps whose members must be merged next. */
static int merge_value(struct loader *l, struct yaml *to, struct yaml *from, int has_rules)
{
	const struct rule *rule = load_is_compose(l) ? compose_rules : rules;

	while (rule->key && !(has_rules && slice_is(from->key, rule->key)))
		rule++;
	if (rule->merging == MERGE_APPEND) {
		make_yaml_list(l, to);
		make_yaml_list(l, from);
	} else if (rule->merging == MERGE_PAIRS) {
		make_yaml_map(to);
		make_yaml_map(from);
	} else if (rule->merging == MERGE_HOSTS) {
		make_hosts_list(l, to);
		make_hosts_list(l, from);
	} else if (rule->merging == MERGE_BUILD) {
		make_build_map(l, to);
		make_build_map(l, from);
	} else if (rule->merging == MERGE_DEPENDENCIES) {
		make_dependency_map(l, to);
		make_dependency_map(l, from);
	}
	if (load_is_compose(l) && yaml_is_null(from) && rule->merging != MERGE_REPLACE)
		return 0;
	if (to->type != from->type || to->type == YAML_SCALAR ||
	    rule->merging == MERGE_REPLACE ||
	    (has_other_driver(to, from) && (!load_is_compose(l) || slice_is(to->key, "logging"))))
		replace_node(to, from);
	else if (to->type == YAML_MAP)
		return 1;
	else if (rule->merging == MERGE_SUBNETS)
		merge_subnets(to, from, rule->member);
	else if (load_is_compose(l) && !words_have(LISTS_WITH_IDENTITY, from->key))
		merge_new_items(to, from);
	else
		merge_items(to, from, rule->member ? rule->member : "");
	return 0;
}

/* Returns 1 if the keys of a map at this depth are the specification's, not the user's. */
static int has_known_keys(const struct loader *l, const struct yaml *map, unsigned depth)
{
	return depth == 3 || (depth == 4 && (slice_is(map->key, "deploy") ||
		slice_is(map->key, "healthcheck") || (load_is_compose(l) &&
		(slice_is(map->key, "build") || slice_is(map->key, "ipam")))));
}

/* Returns 1 if a later file's member replaces the earlier one as a whole. */
static int is_replaced_whole(const struct loader *l, const struct yaml *map, unsigned depth)
{
	static const char *pairs[] = { "environment", "labels", "args" };

	if (!load_is_compose(l))	/* a network, volume, secret or config */
		return depth == 2 && !slice_is(map->key, "services") && !slice_is(map->key, "jobs");
	return depth > 3 &&
		strings_have(&(struct strings){ pairs, 3 }, arena_str(l->arena, map->key));
}

/* Merges a value with `!reset`, or a value over such a one. Compose keeps the tags for what is
 * merged below later: a further service of `extends`, or an earlier file. */
static void merge_reset(struct yaml *have, struct yaml *node)
{
	if (node->merge != YAML_RESET)
		node->merge = YAML_OVERRIDE;
	replace_node(have, node);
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
		have = find_last_member(level->to, node->key);
		if (node->merge == YAML_RESET && !load_is_compose(l))
			merge_remove(level->to, have);
		else if (!have)
			append_node(level->to, node);
		else if (load_is_compose(l) &&
			 (node->merge == YAML_RESET || have->merge == YAML_RESET))
			merge_reset(have, node);
		else if (node->merge == YAML_OVERRIDE)
			replace_node(have, node);
		else if (is_replaced_whole(l, level->to, depth))
			replace_node(have, node);
		else if (merge_value(l, have, node, has_known_keys(l, level->to, depth)))
			levels[depth++] = (struct level){ have, node->first };
	}
}

/* Exchanges the entries that have the same name in both sections. earlier may be NULL. */
static void swap_namesakes(const struct yaml *earlier, const struct yaml *later)
{
	if (!earlier || later->type != YAML_MAP)
		return;
	for (struct yaml *entry = later->first; entry; entry = entry->next) {
		struct yaml *namesake = find_last_member(earlier, entry->key);
		const struct yaml own = *entry;

		if (!namesake)
			continue;
		replace_node(entry, namesake);
		replace_node(namesake, &own);
	}
}

void merge_below(struct loader *l, struct yaml *to, struct yaml *from)
{
	for (const struct yaml *section = from->first; section; section = section->next)
		swap_namesakes(find_last_member(to, section->key), section);
	merge_files(l, to, from);
}

/* ---- Compose's last step ------------------------------------------------------- */

void merge_remove_tags(struct yaml *root)
{
	enum { STEP_DEPTH = 4 }; /* services, its name, pre_start, the list's item */
	struct yaml *parents[YAML_DEPTH_MAX + 2] = { root };
	struct yaml **links[YAML_DEPTH_MAX + 2] = { &root->first };
	unsigned depth = 1;

	while (depth) {
		struct yaml *node = *links[depth - 1];

		if (!node) {
			depth--;
		} else if (node->merge == YAML_RESET) {
			*links[depth - 1] = node->next;
			parents[depth - 1]->count--;
		} else {
			node->merge = YAML_MERGE;
			links[depth - 1] = &node->next;
			if (depth == STEP_DEPTH && slice_is(parents[depth - 1]->key, "pre_start"))
				continue;
			parents[depth] = node;
			links[depth++] = &node->first;
		}
	}
}

/* Appends what makes two items of a service's list the same. */
static void put_identity(const struct yaml *list, const struct yaml *item, struct buf *out)
{
	const struct yaml *target = yaml_get(item, "target"), *source = yaml_get(item, "source");
	struct slice text = target ? target->text : source ? source->text : item->text;
	const char *folder = slice_is(list->key, "secrets") ? "/run/secrets/" :
			     slice_is(list->key, "configs") ? "/" : "";

	if (slice_is(list->key, "volumes") || slice_is(list->key, "devices"))
		text = item_identity(item, "target");
	if (slice_is(list->key, "dns_opt"))
		text.len = slice_find(text, '=');
	if (slice_is(list->key, "tmpfs"))
		text.len = slice_find(text, ':');
	if (slice_is(list->key, "env_file"))
		text = item->type == YAML_MAP ? item_identity(item, "path") : item->text;
	if (slice_has_prefix(text, folder))
		text = slice_skip(text, strlen(folder));
	if (slice_is(list->key, "ports") && item->type == YAML_MAP)
		return;		/* ports.c compares the ports that an item stands for */
	while (text.len > 1 && text.data[text.len - 1] == '/')
		text.len--;
	buf_add_slice(out, text);
}

/* Leaves one item of each identity: the last, at the place of the first. */
static void remove_repeats(struct yaml *list)
{
	struct yaml **link = list && list->type == YAML_LIST ? &list->first : NULL;
	struct map seen;
	struct buf id;

	map_init(&seen);
	buf_init(&id, YAML_TEXT_MAX);
	while (link && *link) {
		struct yaml *item = *link, *first;

		buf_reset(&id);
		put_identity(list, item, &id);
		first = id.len ? map_get(&seen, buf_slice(&id)) : NULL;
		if (first) {
			*link = item->next;
			list->count--;
			replace_node(first, item);
		} else {
			map_set(&seen, buf_slice(&id), item);
			link = &item->next;
		}
	}
	buf_done(&id);
	map_done(&seen);
}

/* map may be NULL. */
static void remove_all_repeats(const struct yaml *map)
{
	for (struct yaml *child = map ? map->first : NULL; child; child = child->next)
		if (words_have(LISTS_WITH_IDENTITY, child->key))
			remove_repeats(child);
}

void merge_finish(struct yaml *root)
{
	merge_remove_tags(root);
	for (struct yaml *s = NULL; job_tree_next(root, &s);) {
		const struct yaml *networks = yaml_get(s, "networks");

		remove_all_repeats(s);
		remove_all_repeats(yaml_get(s, "build"));
		for (const struct yaml *n = networks ? networks->first : NULL; n; n = n->next)
			remove_all_repeats(n);
	}
}
