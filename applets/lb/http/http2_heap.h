/* http2_heap.h - memory for nghttp2, which takes and frees several small blocks a request. Pure.
 *
 * Freed blocks are kept for the next requests. Otherwise musl unmaps their pages at the end of each
 * burst, and maps them again for the next one.
 */
#ifndef SB_APPLETS_LB_HTTP_HTTP2_HEAP_H
#define SB_APPLETS_LB_HTTP_HTTP2_HEAP_H
#include <stddef.h>

enum {
	HTTP2_HEAP_STEP = 64, /* the sizes of small blocks are multiples of this */
	HTTP2_HEAP_SIZES = 32, /* larger blocks are not kept */
	HTTP2_HEAP_KEPT_MAX = 64 << 10, /* bytes kept of each size */
};

/* The freed blocks that are kept for reuse, by size. Zero the struct before use; its fields are
 * private. */
struct http2_heap {
	struct http2_block *kept[HTTP2_HEAP_SIZES];
	size_t kept_bytes[HTTP2_HEAP_SIZES];
};

/* The four functions of nghttp2_mem, with a struct http2_heap as their context. They never fail. */
void *http2_heap_malloc(size_t n, void *heap);
void http2_heap_free(void *p, void *heap);
void *http2_heap_calloc(size_t count, size_t n, void *heap);
void *http2_heap_realloc(void *p, size_t n, void *heap);
/* Frees the kept blocks. */
void http2_heap_done(struct http2_heap *heap);
#endif
