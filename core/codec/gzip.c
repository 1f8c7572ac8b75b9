/* Implements gzip.h. For a quick stream, level 6 would take three times as long, and the largest
 * window six times the memory, to shrink a text to 38 % in place of 46 %. */
#include "codec/gzip.h"
#include <assert.h>
#include "base/err.h"
#include "base/mem.h"
#define ZLIB_CONST
#include <zlib.h>

enum { AS_GZIP = 16, STEP_BYTES = 16 << 10 };

static const struct {
	int level, window_bits, memory_level;
} efforts[] = {
	[GZIP_QUICK] = { 1, 12, 5 },
	[GZIP_THOROUGH] = { 4, 15, 8 },
};

struct gzip {
	z_stream z;
	int level;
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

uint32_t gzip_crc32(uint32_t crc, struct slice bytes)
{
	return bytes.len ? (uint32_t)crc32_z(crc, (const Bytef *)bytes.data, bytes.len) : crc;
}

struct gzip *gzip_new(enum gzip_effort effort)
{
	struct gzip *g = mem_new(sizeof(*g));
	int result;

	g->z.zalloc = allocate_for_zlib;
	g->z.zfree = free_for_zlib;
	g->level = efforts[effort].level;
	result = deflateInit2(&g->z, g->level, Z_DEFLATED, efforts[effort].window_bits + AS_GZIP,
			      efforts[effort].memory_level, Z_DEFAULT_STRATEGY);
	assert(result == Z_OK);
	(void)result;
	return g;
}

void gzip_free(struct gzip *g)
{
	if (g)
		(void)deflateEnd(&g->z); /* the result only says whether the stream was complete */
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
		/* avail_out shows the whole outcome */
		(void)deflate(&g->z, is_last ? Z_FINISH : Z_SYNC_FLUSH);
		out->len += STEP_BYTES - g->z.avail_out;
	}
}

void gzip_pause(struct gzip *g, int is_paused, struct buf *out)
{
	g->z.next_out = (Bytef *)buf_reserve(out, STEP_BYTES);
	g->z.avail_out = STEP_BYTES;
	if (!g->z.next_out)
		return;
	/* on failure, the level stays unchanged */
	(void)deflateParams(&g->z, is_paused ? 0 : g->level, Z_DEFAULT_STRATEGY);
	out->len += STEP_BYTES - g->z.avail_out;
}

struct gzip_reader {
	z_stream z;
	int is_whole;
};

struct gzip_reader *gzip_reader_new(void)
{
	struct gzip_reader *r = mem_new(sizeof(*r));

	r->z.zalloc = allocate_for_zlib;
	r->z.zfree = free_for_zlib;
	const int result = inflateInit2(&r->z, MAX_WBITS + AS_GZIP);

	assert(result == Z_OK);
	(void)result;
	return r;
}

void gzip_reader_free(struct gzip_reader *r)
{
	(void)inflateEnd(&r->z); /* it fails only for an invalid z_stream */
	mem_free(r);
}

int gzip_reader_next(struct gzip_reader *r, struct slice *in, char *out, uint32_t size)
{
	assert(in->len <= UINT32_MAX && size <= INT32_MAX);
	if (r->is_whole && !in->len)
		return 0;
	if (r->is_whole)
		(void)inflateReset(&r->z); /* it fails only for an invalid z_stream */
	r->z.next_in = (const Bytef *)in->data;
	r->z.avail_in = (uInt)in->len;
	r->z.next_out = (Bytef *)out;
	r->z.avail_out = size;
	const int result = inflate(&r->z, Z_NO_FLUSH);

	*in = slice_skip(*in, in->len - r->z.avail_in);
	r->is_whole = result == Z_STREAM_END;
	if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
		return ERR_CORRUPT;
	return (int)(size - r->z.avail_out);
}

bool gzip_reader_is_whole(const struct gzip_reader *r)
{
	return r->is_whole;
}
