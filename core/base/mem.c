/* Implements mem.h. */
#include "base/mem.h"
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/*
 * The allocator maps each large block again, and the kernel zeroes its pages one fault at a time:
 * that took half of the CPU time of a snapshot's way from manager to manager. So each thread keeps
 * some large blocks for the next allocations. Sanitizers must see every free.
 */
enum {
	SPARE_MIN = 100 << 10,
	SPARE_MAX = 600 << 10,
#ifdef __SANITIZE_ADDRESS__
	SPARES = 0,
#else
	SPARES = 6,
#endif
};

static _Thread_local void *spares[SPARES + 1];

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

/* Keeps the block p for later. Returns the block to free: p, a smaller spare one, or NULL. */
static void *keep_spare(void *p)
{
	size_t size = malloc_usable_size(p);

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
