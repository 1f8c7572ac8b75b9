/*
 * Implements fast.h. musl copies every length with string instructions, which need 100 cycles for
 * an id, and searches the start and the end of a text byte by byte.
 * The Makefile keeps the compiler from turning these loops into calls of themselves.
 */
#include <stdint.h>
#include <stddef.h>
#include "base/fast.h"

enum { STRING_MOVE_MIN = 1024 };	/* bytes: from here on the string instruction is faster */

/* Copies size to 2 * size bytes. Reads all of them first, so the areas may overlap. */
__attribute__((always_inline))
static inline void move_both_ends(char *to, const char *from, size_t n, size_t size)
{
	char head[16], tail[16];

	__builtin_memcpy(head, from, size);
	__builtin_memcpy(tail, from + n - size, size);
	__builtin_memcpy(to, head, size);
	__builtin_memcpy(to + n - size, tail, size);
}

void *fast_memmove(void *target, const void *source, size_t n)
{
	const char *from = source;
	char *to = target;

	if ((uintptr_t)to - (uintptr_t)from < n) {
		for (; n > 32; n -= 32)
			move_both_ends(to + n - 32, from + n - 32, 32, 16);
	}
#ifdef __x86_64__
	if (n >= STRING_MOVE_MIN && (uintptr_t)from - (uintptr_t)to >= STRING_MOVE_MIN) {
		size_t words = n / 8;

		__asm__ volatile("rep movsq" : "+D"(to), "+S"(from), "+c"(words) : : "memory");
		n %= 8;
	}
#endif
	for (; n > 32; n -= 32, to += 32, from += 32)
		move_both_ends(to, from, 32, 16);
	if (n >= 16)
		move_both_ends(to, from, n, 16);
	else if (n >= 8)
		move_both_ends(to, from, n, 8);
	else if (n >= 4)
		move_both_ends(to, from, n, 4);
	else if (n >= 2)
		move_both_ends(to, from, n, 2);
	else if (n)
		*to = *from;
	return target;
}

#ifdef __x86_64__
/* tidy: typedef: gcc needs it */
typedef char vector __attribute__((vector_size(16), may_alias));

void *fast_memset(void *target, int c, size_t n)
{
	const vector v = (vector){ 0 } + (char)c;
	char *to = target, *end = to + n;

	if (n >= STRING_MOVE_MIN) {
		__asm__ volatile("rep stosb" : "+D"(to), "+c"(n) : "a"(c) : "memory");
	} else if (n >= sizeof(v)) {
		for (end -= sizeof(v); to < end; to += sizeof(v))
			__builtin_memcpy(to, &v, sizeof(v));
		__builtin_memcpy(end, &v, sizeof(v));
	} else {
		while (to < end)
			*to++ = (char)c;
	}
	return target;
}

/* Returns the index of the first c; n or more without a c in n bytes, n > 0. Reads whole aligned
 * vectors, which never reach into another page. */
__attribute__((no_sanitize_address))
static inline size_t find_in_vectors(const void *bytes, char c, size_t n)
{
	size_t before = (uintptr_t)bytes % sizeof(vector), at = 0;
	const vector *v = (const vector *)((uintptr_t)bytes - before);
	unsigned hits = (unsigned)__builtin_ia32_pmovmskb128((vector)(*v == c)) >> before;

	while (!hits) {
		at = (uintptr_t)++v - (uintptr_t)bytes;
		if (at >= n)
			return n;
		hits = (unsigned)__builtin_ia32_pmovmskb128((vector)(*v == c));
	}
	return at + (size_t)__builtin_ctz(hits);
}

void *fast_memchr(const void *bytes, int c, size_t n)
{
	size_t at = n ? find_in_vectors(bytes, (char)c, n) : 0;

	return at < n ? (char *)(uintptr_t)bytes + at : NULL;
}

size_t fast_strlen(const char *text)
{
	return find_in_vectors(text, '\0', SIZE_MAX);
}
#endif

#if defined(__x86_64__) && !defined(__GLIBC__)
void *memcpy(void *, const void *, size_t) __attribute__((alias("fast_memmove")));
void *memchr(const void *, int, size_t) __attribute__((alias("fast_memchr")));
void *memset(void *, int, size_t) __attribute__((alias("fast_memset")));
size_t strlen(const char *) __attribute__((alias("fast_strlen")));
void *memmove(void *, const void *, size_t) __attribute__((alias("fast_memmove")));
#endif
