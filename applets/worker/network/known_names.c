/* Implements known_names.h. A record's text is the name of its stack, then a line for each name:
 * its kind, its network's id, a blank and the name. Parsing all records for each new container
 * would take too long. */
#include "applets/worker/network/known_names.h"
#include <string.h>
#include "applets/worker/network/private.h"
#include "base/mem.h"

enum {
	SERVICE_NAME = 's',
	/* an alias of a service with one replica; it may also be the container's host name */
	SINGLE_ALIAS = 'a',
	HOST_NAME = 'h',
	CONTAINER_ID_SHORT = 12,
	RECORD_NAMES_MAX = 1 << 20,
};

/* Appends a line for the name, unless it has an unusual character such as a colon: the names become
 * the container's links, and the engine would refuse such a link. */
static void add_known_name(struct buf *out, char kind, const char *network, const char *name)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_.";

	if (!name[strspn(name, allowed)])
		buf_printf(out, "%c%s %s\n", kind, network, name);
}

static void add_known_service(struct buf *out, const struct netmap_network *network,
			      const struct netmap_service *s)
{
	const int is_single = s->task_count && (s->tasks[0].flags & NETMAP_SINGLE);
	const char *last = "";

	if (!network->ingress)
		add_known_name(out, SERVICE_NAME, network->id, s->name);
	for (uint32_t i = 0; !network->ingress && i < s->alias_count; i++)
		add_known_name(out, SERVICE_NAME, network->id, s->aliases[i]);
	for (uint32_t i = 0; !network->ingress && is_single && i < s->alias_count; i++)
		add_known_name(out, SINGLE_ALIAS, network->id, s->aliases[i]);
	for (uint32_t i = 0; i < s->task_count; i++) {
		const char *name = s->tasks[i].name_count > 1 ? s->tasks[i].names[1] : last;
		size_t digits = strspn(name, "0123456789abcdef");

		/* A container's id is the usual host name, and hides no other name. */
		if (strcmp(name, last) != 0 && (digits != CONTAINER_ID_SHORT || name[digits]))
			add_known_name(out, HOST_NAME, network->id, name);
		last = name;
	}
}

char *known_names_of_record(const struct netmap *map)
{
	struct slice stack = slice_of(map->stack);
	struct buf text;
	char *copy;

	stack = slice_cut(&stack, '\n');
	buf_init(&text, RECORD_NAMES_MAX);
	buf_add_slice(&text, stack);
	buf_add_char(&text, '\n');
	for (uint32_t i = 0; i < map->network_count; i++) {
		for (uint32_t k = 0; k < map->networks[i].service_count; k++)
			add_known_service(&text, &map->networks[i], &map->networks[i].services[k]);
	}
	copy = mem_new(text.len + 1);
	memcpy(copy, buf_str(&text), text.len);
	buf_done(&text);
	return copy;
}

static bool has_network_id(const struct task *t, struct slice id)
{
	const struct network_attachment *n = t->networks_attachments.items;

	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		if (slice_is(id, n[i].network.id))
			return true;
	}
	return false;
}

/* Adds the names of this kind in the task's networks. If `stack` is not empty, adds only that
 * stack's names. */
static void collect_known_names(const struct data_plane *d, const struct task *t, char kind,
				struct slice stack, struct map *found)
{
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		struct slice rest = slice_of(((const struct plane_record *)e->value)->names);

		if (!slice_equal(slice_cut(&rest, '\n'), stack) && stack.len)
			continue;
		while (rest.len && found->count < KNOWN_NAMES_MAX) {
			struct slice name = slice_cut(&rest, '\n'), head = slice_cut(&name, ' ');

			if (name.len && head.len && *head.data == kind &&
			    has_network_id(t, (struct slice){ head.data + 1, head.len - 1 }))
				map_set(found, name, NULL);
		}
	}
}

struct strings known_names_to_hide(const struct data_plane *d, struct arena *a,
				   const struct task *t, int is_ingress)
{
	const struct plane_record *own = map_get(&d->records, slice_of(t->service_id));
	struct slice rest = slice_of(own ? own->names : NULL), stack = slice_cut(&rest, '\n');
	struct strings names = { 0 };
	struct map found;

	map_init(&found);
	if (stack.len)
		collect_known_names(d, t, SERVICE_NAME, stack, &found);
	if (is_ingress) {
		collect_known_names(d, t, SERVICE_NAME, SLICE(""), &found);
		collect_known_names(d, t, HOST_NAME, SLICE(""), &found);
	} else {
		collect_known_names(d, t, SINGLE_ALIAS, SLICE(""), &found);
	}
	names.items = (const char **)arena_array(a, found.count, sizeof(*names.items));
	for (struct map_entry *e = map_first(&found); e; e = map_next(e))
		names.items[names.count++] = arena_str(a, e->key);
	map_done(&found);
	return names;
}
