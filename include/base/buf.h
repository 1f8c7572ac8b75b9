/* buf.h - a growing byte buffer with a maximum size. Pure. */
#ifndef SB_BASE_BUF_H
#define SB_BASE_BUF_H
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include "base/slice.h"

/*
 * data[0..len) is the content. A write that would exceed max fails: the content stays, `failed` is
 * set, and later writes do nothing. So a caller can write many parts and check `failed` once.
 */
struct buf {
	char *data;
	size_t len;
	size_t capacity;	/* private */
	size_t max;		/* private */
	int failed;		/* read: ERR_LIMIT after a write would have exceeded max, else 0 */
};

void buf_init(struct buf *b, size_t max);
/* Frees the memory. The buffer can be used again, with the same max. */
void buf_done(struct buf *b);
/* Overwrites the memory, then frees it: for keys and secrets. */
void buf_wipe(struct buf *b);
/* Empties the buffer and clears `failed`; keeps the memory. */
void buf_reset(struct buf *b);
void buf_add(struct buf *b, const void *data, size_t n);
void buf_add_slice(struct buf *b, struct slice s);
void buf_add_str(struct buf *b, const char *text);
void buf_add_char(struct buf *b, char c);
void buf_add_u64(struct buf *b, uint64_t value);	/* in decimal */
void buf_add_i64(struct buf *b, int64_t value);		/* in decimal */
void buf_add_uint(struct buf *b, unsigned n, uint64_t value);	/* n <= 8 bytes, little endian */
/* Appends text (printf rules). */
void buf_printf(struct buf *b, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void buf_vprintf(struct buf *b, const char *format, va_list args)
	__attribute__((format(printf, 2, 0)));
/* Makes room for n more bytes and returns data + len, or NULL if max forbids it (`failed` is
 * set). The caller writes there and then increases len. */
char *buf_reserve(struct buf *b, size_t n);
/* Removes the first n bytes (n <= len) and moves the rest to the front. */
void buf_consume(struct buf *b, size_t n);
struct slice buf_slice(const struct buf *b);
/* Returns the content as a C string, valid until the next write. len does not count the NUL. */
const char *buf_str(struct buf *b);
#endif
