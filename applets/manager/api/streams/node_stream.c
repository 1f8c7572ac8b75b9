/* Implements node_stream.h. */
#include "applets/manager/api/streams/node_stream.h"
#include "base/mem.h"

struct asker node_stream_asker(const char *text)
{
	struct slice rest = slice_of(text);
	uint64_t group, process;

	if (slice_to_u64(slice_cut(&rest, '.'), UINT32_MAX, &group) < 0 ||
	    slice_to_u64(rest, UINT32_MAX, &process) < 0)
		return (struct asker){ 0, 0 };
	return (struct asker){ (uint32_t)group, (uint32_t)process };
}

void *node_stream_open(struct map *table, const struct node_stream *stream, size_t size_bytes)
{
	struct node_stream *s = mem_new(size_bytes);

	*s = *stream;
	map_set(table, slice_of(s->id), s);
	return s;
}

void *node_stream_find(const struct map *table, const char *id, struct address session)
{
	struct node_stream *s = map_get(table, slice_of(id));

	return s && address_equal(&s->session, &session) ? s : NULL;
}

void node_stream_close(struct map *table, struct node_stream *s)
{
	mem_free(map_remove(table, slice_of(s->id)));
}

void node_stream_close_all(struct map *table)
{
	while (table->count)
		node_stream_close(table, map_first(table)->value);
}

void *node_stream_next(struct node_stream_walk *w)
{
	while (w->next) {
		struct node_stream *s = w->next->value;

		w->next = map_next(w->next);
		if ((!w->client || address_equal(&s->client, w->client)) &&
		    (!w->session || address_equal(&s->session, w->session)))
			return s;
	}
	return NULL;
}
