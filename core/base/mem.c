/* Implements mem.h and mem_spill.h. */
#include "base/mem.h"
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include "base/mem_spill.h"

enum { RECYCLED_MAX = 16, RECYCLED_BYTES_MIN = 32 << 10, RECYCLED_BYTES_MAX = 576 << 10 };

static const struct mem_spill *large;
static _Thread_local struct {
	int is_allowed, is_wanted;	/* the second: such a block was taken since mem_recycle */
	unsigned count;
	void *blocks[RECYCLED_MAX];
} recycled;

void mem_recycle(void)
{
#ifndef __SANITIZE_ADDRESS__
	recycled.is_allowed = 1;
#endif
	recycled.is_wanted = 0;
	while (recycled.count)
		free(recycled.blocks[--recycled.count]);
}

static int is_recycled_size(size_t n)
{
	return n >= RECYCLED_BYTES_MIN && n <= RECYCLED_BYTES_MAX && recycled.is_allowed;
}

/* Returns a block of at least n bytes, or NULL. */
static void *take_recycled(size_t n)
{
	recycled.is_wanted = 1;
	for (unsigned i = recycled.count; i--;) {
		void *p = recycled.blocks[i];

		if (malloc_usable_size(p) >= n && malloc_usable_size(p) < 2 * n) {
			recycled.blocks[i] = recycled.blocks[--recycled.count];
			return p;
		}
	}
	return NULL;
}

static void *resize_recycled(void *p, size_t n)
{
	size_t size = malloc_usable_size(p);
	void *q = size < n ? take_recycled(n) : size < 2 * n ? p : NULL;

	if (q && p && q != p) {
		memcpy(q, p, size);
		mem_free(p);
	}
	return q;
}

void mem_spill_to(const struct mem_spill *spill)
{
	large = spill;
}

void mem_passed(size_t n)
{
	if (large)
		large->passed(n);
}

void *mem_new(size_t n)
{
	void *p = large ? large->create(n) : NULL;

	if (!p && is_recycled_size(n)) {
		p = take_recycled(n);
		if (p)
			memset(p, 0, n);
	}
	p = p ? p : calloc(1, n ? n : 1);
	if (!p)
		abort();
	return p;
}

void *mem_resize(void *p, size_t n)
{
	void *q = large ? large->resize(p, n) : NULL;

	if (!q && is_recycled_size(n))
		q = resize_recycled(p, n);
	q = q ? q : realloc(p, n ? n : 1);
	if (!q)
		abort();
	return q;
}

void mem_free(void *p)
{
	if (large && large->release(p))
		return;
	if (recycled.is_wanted && recycled.count < RECYCLED_MAX &&
	    is_recycled_size(malloc_usable_size(p)))
		recycled.blocks[recycled.count++] = p;
	else
		free(p);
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
