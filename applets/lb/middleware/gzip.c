/* Implements gzip.h. Level 6 would take three times as long, and the largest window six times the
 * memory, to shrink a text to 38 % in place of 46 %. */
#include "applets/lb/middleware/gzip.h"
#include <assert.h>
#include "base/mem.h"
#define ZLIB_CONST
#include <zlib.h>

enum { LEVEL = 1, WINDOW_BITS = 12, AS_GZIP = 16, MEMORY_LEVEL = 5, STEP_BYTES = 16 << 10 };

struct gzip {
	z_stream z;
};

static void *allocate_for_zlib(void *context, unsigned count, unsigned size)
{
	(void)context;
	return mem_new((size_t)count * size);
}

static void free_for_zlib(void *context, void *memory)
{
	(void)context;
	mem_free(memory);
}

struct gzip *gzip_new(void)
{
	struct gzip *g = mem_new(sizeof(*g));
	int result;

	g->z.zalloc = allocate_for_zlib;
	g->z.zfree = free_for_zlib;
	result = deflateInit2(&g->z, LEVEL, Z_DEFLATED, WINDOW_BITS + AS_GZIP, MEMORY_LEVEL,
			      Z_DEFAULT_STRATEGY);
	assert(result == Z_OK);
	(void)result;
	return g;
}

void gzip_free(struct gzip *g)
{
	if (g)
		(void)deflateEnd(&g->z); /* it only says whether the stream was complete */
	mem_free(g);
}

void gzip_feed(struct gzip *g, struct slice data, int is_last, struct buf *out)
{
	assert(data.len <= UINT32_MAX);
	g->z.next_in = (const Bytef *)data.data;
	g->z.avail_in = (uInt)data.len;
	for (int has_more = data.len || is_last; has_more; has_more = !g->z.avail_out) {
		g->z.next_out = (Bytef *)buf_reserve(out, STEP_BYTES);
		g->z.avail_out = STEP_BYTES;
		if (!g->z.next_out)
			return;
		(void)deflate(&g->z, is_last ? Z_FINISH : Z_SYNC_FLUSH); /* avail_out tells all */
		out->len += STEP_BYTES - g->z.avail_out;
	}
}
