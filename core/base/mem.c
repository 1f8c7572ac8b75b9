/* Implements mem.h and mem_spill.h. */
#include "base/mem.h"
#include <stdlib.h>
#include <string.h>
#include "base/mem_spill.h"

static const struct mem_spill *large;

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

	p = p ? p : calloc(1, n ? n : 1);
	if (!p)
		abort();
	return p;
}

void *mem_resize(void *p, size_t n)
{
	void *q = large ? large->resize(p, n) : NULL;

	q = q ? q : realloc(p, n ? n : 1);
	if (!q)
		abort();
	return q;
}

void mem_free(void *p)
{
	if (!large || !large->release(p))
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
