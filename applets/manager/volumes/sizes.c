/* Implements sizes.h. An answer comes in parts, and replaces the last one only when it is whole. */
#include "applets/manager/volumes/sizes.h"
#include "base/mem.h"
#include "applets/lib/model/persistent.h"

enum { ENDING_MAX = 64 }; /* a word, a generation and a counter take less */

struct volume_size {
	int64_t bytes, stored_bytes;
	uint64_t former_bytes;
};

struct node_sizes {
	struct map known, coming; /* name -> struct volume_size */
	/* key_of_content -> struct session_content, for replaced contents */
	struct map contents, coming_contents;
	struct map logs, coming_logs; /* a stack's name -> struct volume_size, in stored_bytes */
	int is_asked;
	uint64_t asked_ms, rests_until_ms;
};

static void empty_sizes(struct map *sizes)
{
	map_done_with_values(sizes);
	map_init(sizes);
}

void sizes_init(struct sizes *s)
{
	map_init(&s->nodes);
}

void sizes_forget(struct sizes *s, const char *node_id)
{
	struct node_sizes *n = map_remove(&s->nodes, slice_of(node_id));

	if (!n)
		return;
	empty_sizes(&n->known);
	empty_sizes(&n->coming);
	empty_sizes(&n->contents);
	empty_sizes(&n->coming_contents);
	empty_sizes(&n->logs);
	empty_sizes(&n->coming_logs);
	mem_free(n);
}

void sizes_reset(struct sizes *s)
{
	while (s->nodes.count)
		sizes_forget(s, map_first(&s->nodes)->key.data);
}

bool sizes_is_awaited(const struct sizes *s, const char *node_id, uint64_t now_ms)
{
	const struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));

	return n && n->is_asked && now_ms < n->asked_ms + SIZES_PATIENCE_MS;
}

bool sizes_is_recent(const struct sizes *s, const char *node_id, uint64_t now_ms)
{
	const struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));

	return n && now_ms < n->asked_ms + SIZES_RECENT_MS;
}

bool sizes_ask(struct sizes *s, const char *node_id, uint64_t now_ms)
{
	struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));

	if (!n) {
		n = mem_new(sizeof(*n));
		map_init(&n->known);
		map_init(&n->coming);
		map_init(&n->contents);
		map_init(&n->coming_contents);
		map_init(&n->logs);
		map_init(&n->coming_logs);
		(void)map_set(&s->nodes, slice_of(node_id), n); /* there was no old value */
	}
	if (sizes_is_awaited(s, node_id, now_ms) || now_ms < n->rests_until_ms)
		return false;
	empty_sizes(&n->coming);
	empty_sizes(&n->coming_contents);
	empty_sizes(&n->coming_logs);
	n->is_asked = 1;
	n->asked_ms = now_ms;
	return true;
}

static void add_sizes(struct map *sizes, const struct list *items, int are_stored)
{
	for (uint32_t i = 0; i < items->count && sizes->count < VOLUMES_OF_NODE_MAX; i++) {
		const struct session_holding *h = LIST_AT(items, struct session_holding, i);
		struct volume_size *size = map_get(sizes, slice_of(h->name));

		if (!h->bytes || *h->bytes > INT64_MAX || !persistent_name_is_valid(h->name))
			continue;
		if (!size) {
			size = mem_new(sizeof(*size));
			size->bytes = -1;
			(void)map_set(sizes, slice_of(h->name), size); /* there was no old value */
		}
		if (h->former_bytes && h->former_bytes <= *h->bytes)
			size->former_bytes = h->former_bytes;
		if (!are_stored)
			size->bytes = (int64_t)*h->bytes;
		else if ((int64_t)*h->bytes <= INT64_MAX - size->stored_bytes)
			size->stored_bytes += (int64_t)*h->bytes;
	}
}

/* Joins name and ending with a line break, which no name contains. */
static struct slice key_of_content(struct arena *a, const char *name, const char *ending)
{
	return slice_of(arena_printf(a, "%s\n%.*s", name, ENDING_MAX, ending ? ending : ""));
}

static void add_contents(struct map *contents, const struct list *items)
{
	struct arena a;

	arena_init(&a);
	for (uint32_t i = 0; i < items->count && contents->count < VOLUMES_OF_NODE_MAX; i++) {
		const struct session_content *in = LIST_AT(items, struct session_content, i);

		if (in->bytes > INT64_MAX || !persistent_name_is_valid(in->name))
			continue;
		struct session_content *saved = mem_new(sizeof(*saved));

		*saved = *in;
		saved->name = saved->ending = NULL; /* the key has them */
		mem_free(map_set(contents, key_of_content(&a, in->name, in->ending), saved));
	}
	arena_done(&a);
}

void sizes_report(struct sizes *s, const char *node_id, const struct session_holdings *in,
		  uint64_t now_ms)
{
	struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));

	if (!n || !n->is_asked || !in->is_measured)
		return;
	add_sizes(&n->coming, &in->items, 0);
	add_sizes(&n->coming, &in->stored, 1);
	add_contents(&n->coming_contents, &in->contents);
	add_sizes(&n->coming_logs, &in->logs, 1);
	if (in->more)
		return;
	empty_sizes(&n->logs);
	n->logs = n->coming_logs;
	map_init(&n->coming_logs);
	empty_sizes(&n->contents);
	n->contents = n->coming_contents;
	map_init(&n->coming_contents);
	empty_sizes(&n->known);
	n->known = n->coming;
	map_init(&n->coming);
	n->is_asked = 0;
	n->rests_until_ms = now_ms + SIZES_REST_FACTOR * (now_ms - n->asked_ms);
}

static struct volume_size find_size(const struct sizes *s, const char *node_id, const char *name)
{
	const struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));
	const struct volume_size *size = n ? map_get(&n->known, slice_of(name)) : NULL;

	return size ? *size : (struct volume_size){ .bytes = -1 };
}

int64_t sizes_find(const struct sizes *s, const char *node_id, const char *name)
{
	return find_size(s, node_id, name).bytes;
}

int64_t sizes_find_stored(const struct sizes *s, const char *node_id, const char *name)
{
	return find_size(s, node_id, name).stored_bytes;
}

uint64_t sizes_find_former(const struct sizes *s, const char *node_id, const char *name)
{
	return find_size(s, node_id, name).former_bytes;
}

int64_t sizes_find_logs(const struct sizes *s, const char *node_id, const char *stack)
{
	const struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));
	const struct volume_size *size = n ? map_get(&n->logs, slice_of(stack)) : NULL;

	return size ? size->stored_bytes : -1;
}

const struct session_content *sizes_find_content(struct arena *a, const struct sizes *s,
						 const char *node_id, const char *name,
						 const char *ending)
{
	const struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));

	return n ? map_get(&n->contents, key_of_content(a, name, ending)) : NULL;
}
