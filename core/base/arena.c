/* Implements arena.h. */
#include "base/arena.h"
#include <assert.h>
#include <stdalign.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include "base/array_type.h"
#include "base/mem.h"

/* Most model objects are smaller than 1 KiB and fit into the first block. Later blocks grow with
 * the arena, so that big parses need few of them. */
enum { ARENA_FIRST = 1024, ARENA_BLOCK_MAX = 64 * 1024, ARENA_PRINTF_MAX = 1024 };

/* Only in large arenas. mem.h keeps blocks of this size for the next large step. */
enum { ARENA_BLOCK_LARGE = 512 * 1024 };

struct arena_block {
	struct arena_block *next;
	size_t size, used;
#ifdef SB_CHECK_TYPES
	struct array_note *notes;
#endif
	alignas(uint64_t) char data[];
};

void arena_init(struct arena *a)
{
	*a = (struct arena){ 0 };
}

static struct arena_block *add_arena_block(struct arena *a, size_t size)
{
	struct arena_block *b = mem_new(sizeof(*b) + size);

	b->size = size;
	b->next = a->blocks;
	a->blocks = b;
	return b;
}

void arena_init_sized(struct arena *a, size_t n)
{
	arena_init(a);
	add_arena_block(a, n);
}

void arena_done(struct arena *a)
{
	while (a->blocks) {
		struct arena_block *next = a->blocks->next;

		IF_TYPES_CHECKED(array_type_forget(&a->blocks->notes));
		mem_free(a->blocks);
		a->blocks = next;
	}
	a->used = 0;
}

void arena_reset(struct arena *a)
{
	struct arena_block *keep = NULL;

	while (a->blocks) {
		struct arena_block *b = a->blocks;

		a->blocks = b->next;
		IF_TYPES_CHECKED(array_type_forget(&b->notes));
		if (!keep && b->size <= ARENA_BLOCK_MAX)
			keep = b;
		else
			mem_free(b);
	}
	if (keep) {
		memset(keep->data, 0, keep->used);
		keep->used = 0;
		keep->next = NULL;
	}
	a->blocks = keep;
	a->used = 0;
}

void *arena_new(struct arena *a, size_t n)
{
	struct arena_block *b = a->blocks;
	size_t align = alignof(uint64_t);
	void *p;

	assert(n <= SIZE_MAX / 2);
	n = (n + align - 1) / align * align;
	if (!b || b->size - b->used < n) {
		size_t size = b ? b->size * 2 : ARENA_FIRST;

		if (size > ARENA_BLOCK_MAX)
			size = a->used < 3 * ARENA_BLOCK_MAX ? ARENA_BLOCK_MAX : ARENA_BLOCK_LARGE;
		if (size < n)
			size = n;
		b = add_arena_block(a, size);
	}
	p = b->data + b->used;
	b->used += n;
	a->used += n;
	return p;
}

void *arena_array(struct arena *a, size_t count, size_t size)
{
	void *items;

	assert(size == 0 || count <= SIZE_MAX / 2 / size);
	items = arena_new(a, count * size);
	if (count && size)
		IF_TYPES_CHECKED(array_type_note(&a->blocks->notes, items, size));
	return items;
}

void *arena_grow(struct arena *a, void *list, size_t count, size_t size)
{
	void *larger;

	if (count & (count - 1))	/* neither 0 nor a power of two */
		return list;
	larger = arena_array(a, count ? count * 2 : 1, size);
	if (count) {
		memcpy(larger, list, count * size);
		IF_TYPES_CHECKED(array_type_inherit(larger, list));
	}
	return larger;
}

char *arena_str(struct arena *a, struct slice s)
{
	char *p = arena_new(a, s.len + 1);

	if (s.len)
		memcpy(p, s.data, s.len);
	return p;
}

struct slice arena_copy(struct arena *a, struct slice s)
{
	return (struct slice){ arena_str(a, s), s.len };
}

char *arena_printf(struct arena *a, const char *format, ...)
{
	char text[ARENA_PRINTF_MAX], *all;
	va_list args;
	int n;

	va_start(args, format);
	n = vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (n < ARENA_PRINTF_MAX)
		return arena_str(a, slice_of(text));
	all = arena_new(a, (size_t)n + 1);
	va_start(args, format);
	vsnprintf(all, (size_t)n + 1, format, args);
	va_end(args);
	return all;
}
