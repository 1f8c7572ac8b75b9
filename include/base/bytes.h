/* bytes.h - integers as little-endian bytes, with a fixed width or as varints. Pure. */
#ifndef SB_BASE_BYTES_H
#define SB_BASE_BYTES_H
#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Reads n bytes; the caller has checked that p has as many. */
static inline __attribute__((always_inline)) uint64_t bytes_get(const void *p, unsigned n)
{
	uint64_t v = 0;

	memcpy(&v, p, n);
	return le64toh(v);
}

static inline uint32_t bytes_get_u32(const void *p) { return (uint32_t)bytes_get(p, 4); }
static inline uint64_t bytes_get_u64(const void *p) { return bytes_get(p, 8); }

/* Writes the low n bytes of v. */
static inline __attribute__((always_inline)) void bytes_put(void *p, unsigned n, uint64_t v)
{
	v = htole64(v);
	memcpy(p, &v, n);
}

/* Varints are LEB128 (DWARF 5, 7.6): seven bits in each byte, low bits first. The top bit is set
 * in all bytes but the last. */
enum { BYTES_VARINT_MAX = 10 };

/* Writes at most BYTES_VARINT_MAX bytes and returns how many. */
static inline size_t bytes_put_varint(void *p, uint64_t v)
{
	uint8_t *to = p;
	size_t n = 0;

	for (; v >= 0x80; v >>= 7)
		to[n++] = (uint8_t)(v | 0x80);
	to[n++] = (uint8_t)v;
	return n;
}

/* Reads a varint from the len bytes at p into *v and returns its length. Returns 0 and leaves *v
 * alone if the varint is incomplete, has more than 64 bits, or is longer than necessary: each
 * number has only one valid encoding. */
static inline size_t bytes_get_varint(const void *p, size_t len, uint64_t *v)
{
	const uint8_t *from = p;
	uint64_t value = 0;

	for (size_t n = 0; n < len && n < BYTES_VARINT_MAX; n++) {
		value |= (uint64_t)(from[n] & 0x7f) << 7 * n;
		if (from[n] & 0x80)
			continue;
		if ((n > 0 && from[n] == 0) || (n + 1 == BYTES_VARINT_MAX && from[n] > 1))
			return 0;
		*v = value;
		return n + 1;
	}
	return 0;
}
#endif
