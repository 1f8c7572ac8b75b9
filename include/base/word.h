/* word.h - searches and copies short texts, eight bytes at a time. Pure.
 *
 * musl's memchr and memcpy first step to an aligned address, byte by byte. For the names and values
 * in an HTTP head, that takes longer than the work itself.
 */
#ifndef SB_BASE_WORD_H
#define SB_BASE_WORD_H
#include "base/bytes.h"

enum { WORD_BYTES = 8, WORD_COPY_MAX = 256 /* memcpy is faster for more */ };

static inline uint64_t word_repeat(uint8_t byte)
{
	return UINT64_C(0x0101010101010101) * byte;
}

/* These two mark the bytes of a word (bytes_get_u64) that are below `limit`, or equal to `byte`.
 * They return 0 if no byte matches, else marks for word_first, which may be joined with |. `limit`
 * is at most 128. */
static inline uint64_t word_mark_below(uint64_t word, uint8_t limit)
{
	return (word - word_repeat(limit)) & ~word & word_repeat(0x80);
}

static inline uint64_t word_mark_equal(uint64_t word, uint8_t byte)
{
	return word_mark_below(word ^ word_repeat(byte), 1);
}

/* Returns the index of the first marked byte; marks must not be 0. Later marks may be wrong. */
static inline size_t word_first(uint64_t marks)
{
	return (size_t)__builtin_ctzll(marks) / WORD_BYTES;
}

/* Copies like memcpy; with n = 0 the pointers may be NULL. The last piece overlaps the others. */
static inline void word_copy(char *to, const char *from, size_t n)
{
	enum { PAIR = 2 * WORD_BYTES, HALF = WORD_BYTES / 2 };

	if (n > WORD_COPY_MAX) {
		memcpy(to, from, n);
	} else if (n > PAIR) {
		for (size_t i = 0; i < n - PAIR; i += PAIR)
			memcpy(to + i, from + i, PAIR);
		memcpy(to + n - PAIR, from + n - PAIR, PAIR);
	} else if (n >= WORD_BYTES) {
		memcpy(to, from, WORD_BYTES);
		memcpy(to + n - WORD_BYTES, from + n - WORD_BYTES, WORD_BYTES);
	} else if (n >= HALF) {
		memcpy(to, from, HALF);
		memcpy(to + n - HALF, from + n - HALF, HALF);
	} else if (n) {
		to[0] = from[0];
		to[n / 2] = from[n / 2];
		to[n - 1] = from[n - 1];
	}
}
#endif
