/* Implements http2_heap.h. */
#include "applets/lb/http/http2_heap.h"
#include <string.h>
#include "base/mem.h"

/* The sanitizer must see each use of a kept block, or of more than was asked for. */
#if __has_include(<sanitizer/asan_interface.h>)
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(p, n)
#define ASAN_UNPOISON_MEMORY_REGION(p, n)
#endif

struct http2_block {
	struct http2_block *next; /* the next kept block of this size */
	size_t len;
	max_align_t bytes[];
};

static struct http2_block *h2_block_of(void *p)
{
	return (void *)((char *)p - offsetof(struct http2_block, bytes));
}

void *http2_heap_malloc(size_t n, void *heap)
{
	struct http2_heap *h = heap;
	size_t steps = n / HTTP2_HEAP_STEP + 1, room = steps * HTTP2_HEAP_STEP;
	struct http2_block *b = steps < HTTP2_HEAP_SIZES ? h->kept[steps] : NULL;

	if (b) {
		h->kept[steps] = b->next;
		h->kept_bytes[steps] -= room;
	} else {
		b = mem_resize(NULL, sizeof(*b) + room);
		ASAN_POISON_MEMORY_REGION(b->bytes, room);
	}
	ASAN_UNPOISON_MEMORY_REGION(b->bytes, n);
	b->len = n;
	return b->bytes;
}

void http2_heap_free(void *p, void *heap)
{
	if (!p)
		return;
	struct http2_heap *h = heap;
	struct http2_block *b = h2_block_of(p);
	size_t steps = b->len / HTTP2_HEAP_STEP + 1, room = steps * HTTP2_HEAP_STEP;

	if (steps >= HTTP2_HEAP_SIZES || h->kept_bytes[steps] + room > HTTP2_HEAP_KEPT_MAX) {
		mem_free(b);
		return;
	}
	b->next = h->kept[steps];
	h->kept[steps] = b;
	h->kept_bytes[steps] += room;
	ASAN_POISON_MEMORY_REGION(b->bytes, room);
}

void *http2_heap_calloc(size_t count, size_t n, void *heap)
{
	return memset(http2_heap_malloc(count * n, heap), 0, count * n);
}

void *http2_heap_realloc(void *p, size_t n, void *heap)
{
	if (p && n <= h2_block_of(p)->len)
		return p;
	void *larger = http2_heap_malloc(n, heap);

	if (p)
		memcpy(larger, p, h2_block_of(p)->len);
	http2_heap_free(p, heap);
	return larger;
}

void http2_heap_done(struct http2_heap *heap)
{
	for (size_t i = 0; i < HTTP2_HEAP_SIZES; i++) {
		for (struct http2_block *b = heap->kept[i], *next; b; b = next) {
			next = b->next;
			mem_free(b);
		}
	}
	memset(heap, 0, sizeof(*heap));
}
