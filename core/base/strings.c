/* Implements strings.h. */
#include "base/strings.h"
#include <stdlib.h>
#include <string.h>

int strings_have(const struct strings *s, const char *text)
{
	for (uint32_t i = 0; i < s->count; i++) {
		if (strcmp(s->items[i], text) == 0)
			return 1;
	}
	return 0;
}

static int compare_texts(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void strings_sort(struct strings *s)
{
	if (s->count)
		qsort(s->items, s->count, sizeof(*s->items), compare_texts);
}

struct strings strings_with(struct arena *a, const struct strings *s, const char *text)
{
	struct strings out = { arena_array(a, (size_t)s->count + 1, sizeof(*s->items)), s->count };

	if (s->count)
		memcpy(out.items, s->items, s->count * sizeof(*s->items));
	out.items[out.count++] = arena_str(a, slice_of(text));
	return out;
}

int strings_equal(const struct strings *a, const struct strings *b)
{
	uint32_t i = 0;

	while (i < a->count && i < b->count && strcmp(a->items[i], b->items[i]) == 0)
		i++;
	return a->count == b->count && i == a->count;
}
