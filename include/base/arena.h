/* arena.h - memory that is freed all at once. Pure.
 *
 * Use one arena for each object, request, step or parse. Single allocations are never freed.
 */
#ifndef SB_BASE_ARENA_H
#define SB_BASE_ARENA_H
#include <stddef.h>
#include "base/slice.h"

struct arena_block;	/* private */

struct arena {
	struct arena_block *blocks;	/* private */
	size_t used;			/* read: bytes allocated since init or reset */
};

void arena_init(struct arena *a);
/* Begins an arena whose first block has exactly n bytes: for content of a known size (`used`). */
void arena_init_sized(struct arena *a, size_t n);
void arena_done(struct arena *a);
/* Frees everything but one small block, which the next allocations use. */
void arena_reset(struct arena *a);
/* Returns n zeroed bytes, aligned for pointers and 64-bit numbers; never NULL (see mem.h). */
void *arena_new(struct arena *a, size_t n);
/* Returns count zeroed elements of size bytes. Asserts that the product does not overflow. */
void *arena_array(struct arena *a, size_t count, size_t size);
/* Makes room for one more element after the first count ones: doubles a list that this function has
 * filled. Returns the list. */
void *arena_grow(struct arena *a, void *list, size_t count, size_t size);
/* Returns a NUL-terminated copy. */
char *arena_str(struct arena *a, struct slice s);
char *arena_printf(struct arena *a, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
struct slice arena_copy(struct arena *a, struct slice s);
#endif
