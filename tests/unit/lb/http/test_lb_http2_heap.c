/* Tests of applets/lb/http/http2_heap.h. */
#include <string.h>
#include "applets/lb/http/http2_heap.h"
#include "base/rng.h"
#include "unit.h"

enum { BLOCKS = 100 };

static bool is_filled(const char *p, size_t len, size_t byte)
{
	for (size_t i = 0; i < len; i++)
		if (p[i] != (char)byte)
			return false;
	return true;
}

TEST(blocks_for_nghttp2_keep_their_bytes)
{
	struct http2_heap heap = { 0 };
	char *blocks[BLOCKS] = { 0 };
	size_t lens[BLOCKS] = { 0 };
	struct rng rng;

	rng_init(&rng, 1);
	for (int step = 0; step < 3000; step++) {
		size_t i = (size_t)rng_below(&rng, BLOCKS), n = (size_t)rng_below(&rng, 2200);

		if (rng_chance(&rng, 1, 2)) {
			blocks[i] = http2_heap_realloc(blocks[i], n, &heap);
			CHECK(is_filled(blocks[i], n < lens[i] ? n : lens[i], i));
		} else {
			http2_heap_free(blocks[i], &heap);
			blocks[i] = http2_heap_calloc(n, 1, &heap);
			CHECK(is_filled(blocks[i], n, 0));
		}
		lens[i] = n;
		memset(blocks[i], (int)i, n);
	}
	for (size_t i = 0; i < BLOCKS; i++)
		http2_heap_free(blocks[i], &heap);
	http2_heap_done(&heap);
}

TEST(only_so_many_blocks_for_nghttp2_are_kept)
{
	struct http2_heap heap = { 0 };
	void *blocks[BLOCKS];

	for (size_t i = 0; i < BLOCKS; i++)
		blocks[i] = http2_heap_malloc(1000, &heap);
	for (size_t i = 0; i < BLOCKS; i++)
		http2_heap_free(blocks[i], &heap);
	void *again = http2_heap_malloc(1010, &heap);

	CHECK(again == blocks[HTTP2_HEAP_KEPT_MAX / 1024 - 1]);
	http2_heap_free(again, &heap);
	http2_heap_done(&heap);
}
