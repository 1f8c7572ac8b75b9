/* Implements mem.h. */
#include "base/mem.h"
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/*
 * The allocator maps each large block again, and the kernel zeroes its pages one fault at a time:
 * that took half of the CPU time of a snapshot's way from manager to manager. So each thread keeps
 * some large blocks for the next allocations.
 *
 * The allocator also unmaps a page with its last small block. A loop that needs one such block in
 * each round would make two system calls and a fault each time. So each thread keeps the last small
 * block of each size, too. Sanitizers must see every free.
 */
enum {
	SPARE_MIN = 100 << 10,
	SPARE_MAX = 600 << 10,
#ifdef __SANITIZE_ADDRESS__
	SPARES = 0,
	SMALL_MAX = 0,
#else
	SPARES = 6,
	SMALL_MAX = 9 << 10,
#endif
	SMALL_SPARES = 61,	/* a prime, as most sizes are multiples of 8 */
};

static _Thread_local void *spares[SPARES + 1];
static _Thread_local struct small_spare {
	void *block;
	size_t size;	/* 0: no block */
} small_spares[SMALL_SPARES];

static int is_spare_size(size_t n)
{
	return n >= SPARE_MIN && n <= SPARE_MAX;
}

/* Returns a spare block of n to `most` bytes, NULL without a spare of that size. */
static void *take_spare(size_t n, size_t most)
{
	for (int i = 0; is_spare_size(n) && i < SPARES; i++) {
		void *p = spares[i];

		if (p && malloc_usable_size(p) >= n && malloc_usable_size(p) <= most) {
			spares[i] = NULL;
			return p;
		}
	}
	return NULL;
}

/* Keeps the block p for later. Returns the block to free: p, another spare, or NULL. */
static void *keep_spare(void *p)
{
	size_t size = malloc_usable_size(p);

	if (size && size <= SMALL_MAX) {
		struct small_spare *s = &small_spares[size % SMALL_SPARES];
		void *older = s->block;

		if (older == p)
			abort();	/* freed twice */
		*s = (struct small_spare){ p, size };
		return older;
	}
	for (int i = 0; is_spare_size(size) && i < SPARES; i++) {
		if (malloc_usable_size(spares[i]) < size) {
			void *smaller = spares[i];

			spares[i] = p;
			return smaller;
		}
	}
	return p;
}

void *mem_new(size_t n)
{
	void *p = take_spare(n, 2 * n);	/* such a block may live long */

	/* Below its own mappings, musl's calloc reads new pages first: two faults for each. */
	if (!p && n < SPARE_MIN)
		p = mem_resize(NULL, n);
	if (p) {
		mem_wipe(p, n ? n : 1);	/* gcc would make calloc of a memset */
		return p;
	}
	p = calloc(1, n ? n : 1);
	if (!p)
		abort();
	return p;
}

void *mem_resize(void *p, size_t n)
{
	size_t old = is_spare_size(n) ? malloc_usable_size(p) : 0;
	void *q = old < n ? take_spare(n, SPARE_MAX) : NULL;
	struct small_spare *s = &small_spares[n % SMALL_SPARES];

	if (n && s->size == n && malloc_usable_size(p) <= n) {
		q = s->block;
		old = malloc_usable_size(p);
		*s = (struct small_spare){ 0 };
	}
	if (old >= n && is_spare_size(old))
		return p;	/* a buffer grows within a spare block */
	if (q && p) {
		memcpy(q, p, old);
		mem_free(p);
	}
	if (q)
		return q;
	q = realloc(p, n ? n : 1);
	if (!q)
		abort();
	return q;
}

void mem_free(void *p)
{
	if (p)
		free(keep_spare(p));
}

void mem_wipe(void *p, size_t n)
{
	if (n)
		explicit_bzero(p, n);
}

int mem_equal_secret(const void *a, const void *b, size_t n)
{
	const volatile unsigned char *x = a, *y = b;
	unsigned char differ = 0;

	for (size_t i = 0; i < n; i++)
		differ = (unsigned char)(differ | (x[i] ^ y[i]));
	return differ == 0;
}
