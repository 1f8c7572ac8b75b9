/* Implements sizes.h. An answer comes in parts, and replaces the last one only when it is whole. */
#include "applets/manager/volumes/sizes.h"
#include "base/mem.h"
#include "model/volume.h"

struct node_sizes {
	struct map known, coming; /* name -> int64_t */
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
	mem_free(n);
}

void sizes_reset(struct sizes *s)
{
	while (s->nodes.count)
		sizes_forget(s, map_first(&s->nodes)->key.data);
}

int sizes_is_awaited(const struct sizes *s, const char *node_id, uint64_t now_ms)
{
	const struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));

	return n && n->is_asked && now_ms < n->asked_ms + SIZES_PATIENCE_MS;
}

int sizes_ask(struct sizes *s, const char *node_id, uint64_t now_ms)
{
	struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));

	if (!n) {
		n = mem_new(sizeof(*n));
		map_init(&n->known);
		map_init(&n->coming);
		(void)map_set(&s->nodes, slice_of(node_id), n); /* it had none */
	}
	if (sizes_is_awaited(s, node_id, now_ms) || now_ms < n->rests_until_ms)
		return 0;
	empty_sizes(&n->coming);
	n->is_asked = 1;
	n->asked_ms = now_ms;
	return 1;
}

void sizes_report(struct sizes *s, const char *node_id, const struct session_holdings *in,
		  uint64_t now_ms)
{
	struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));

	if (!n || !n->is_asked || !in->is_measured)
		return;
	for (uint32_t i = 0; i < in->items.count && n->coming.count < VOLUMES_OF_NODE_MAX; i++) {
		const struct session_holding *h = LIST_AT(&in->items, struct session_holding, i);
		int64_t *bytes;

		if (!h->bytes || *h->bytes > INT64_MAX || !volume_name_is_valid(h->name))
			continue;
		bytes = mem_new(sizeof(*bytes));
		*bytes = (int64_t)*h->bytes;
		mem_free(map_set(&n->coming, slice_of(h->name), bytes));
	}
	if (in->more)
		return;
	empty_sizes(&n->known);
	n->known = n->coming;
	map_init(&n->coming);
	n->is_asked = 0;
	n->rests_until_ms = now_ms + SIZES_REST_FACTOR * (now_ms - n->asked_ms);
}

int64_t sizes_find(const struct sizes *s, const char *node_id, const char *name)
{
	const struct node_sizes *n = map_get(&s->nodes, slice_of(node_id));
	const int64_t *bytes = n ? map_get(&n->known, slice_of(name)) : NULL;

	return bytes ? *bytes : -1;
}
