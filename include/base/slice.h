/* slice.h - a borrowed sequence of bytes. Pure.
 *
 * (NULL, 0) is the empty slice. A slice has no terminating NUL and is valid as long as the memory
 * that it points to. Pass it by value.
 */
#ifndef SB_BASE_SLICE_H
#define SB_BASE_SLICE_H
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct slice {
	const char *data;
	size_t len;
};

/* printf("%.*s", SLICE_ARGS(s)) */
#define SLICE_ARGS(s) (int)(s).len, (s).data ? (s).data : ""
/* The same, at most 80 bytes: text from outside in a message. */
#define SLICE_SHOWN(s) (int)((s).len < 80 ? (s).len : 80), (s).data ? (s).data : ""
/* The slice of a string literal. */
#define SLICE(literal) ((struct slice){ (literal), sizeof(literal) - 1 })

/* Compare n bytes of each: 1 if they are equal. The second one ignores the case of ASCII
 * letters. */
int slice_same(const char *a, const char *b, size_t n);
int slice_same_nocase(const char *a, const char *b, size_t n);

/* These are inline because most comparisons end at the length: they compare a text with
 * literals. */

/* Returns the slice of a C string; the empty slice for NULL. */
static inline struct slice slice_of(const char *text)
{
	return (struct slice){ text, text ? strlen(text) : 0 };
}

static inline int slice_equal(struct slice a, struct slice b)
{
	return a.len == b.len && slice_same(a.data, b.data, a.len);
}

static inline int slice_is(struct slice s, const char *text)
{
	return slice_equal(s, slice_of(text));
}

/* Returns s without its first n bytes; s must have at least n. */
static inline struct slice slice_skip(struct slice s, size_t n)
{
	return (struct slice){ n ? s.data + n : s.data, s.len - n };	/* s.data may be NULL */
}

/* Returns the rest of s after prefix; s must begin with prefix. */
static inline struct slice slice_after(struct slice s, const char *prefix)
{
	return slice_skip(s, strlen(prefix));
}

/* Compares, ignoring the case of ASCII letters. */
static inline int slice_is_nocase(struct slice s, const char *text)
{
	struct slice b = slice_of(text);

	return s.len == b.len && slice_same_nocase(s.data, b.data, s.len);
}

static inline int slice_has_prefix(struct slice s, const char *prefix)
{
	struct slice b = slice_of(prefix);

	return s.len >= b.len && slice_same(s.data, b.data, b.len);
}

/* Compares as memcmp does; a prefix sorts before the longer slice. Returns < 0, 0 or > 0. */
int slice_compare(struct slice a, struct slice b);
/* Returns the index of the first c, or s.len. */
size_t slice_find(struct slice s, char c);
/*
 * Returns the length in bytes of a control character at the start of s, or 0. Text from outside
 * must not move a terminal's cursor, end a line or reverse the text's direction, so print a '?' in
 * place of each. Control characters are C0, DEL, C1, U+2028 to U+202E, U+2066 to U+2069.
 */
size_t slice_control(struct slice s);
/* Returns at most the first `max` bytes, without a part of a character of UTF-8 at the end. */
struct slice slice_head_utf8(struct slice s, size_t max);
/* Removes the first character of text, which must not be empty, and returns what to print for
 * it: the byte itself, or '?' for a control character as above. */
char slice_cut_shown(struct slice *text);
/* Removes leading and trailing blanks (space, tab, CR, LF). */
struct slice slice_trim(struct slice s);
/* Also removes what editors and web pages add unseen: byte order marks, no-break and zero-width
 * spaces, in UTF-8. */
struct slice slice_trim_pasted(struct slice s);
/*
 * Returns what precedes the first c in *rest, and sets *rest to what follows it. Without a c,
 * returns all of *rest and sets it to {NULL, 0}.
 */
struct slice slice_cut(struct slice *rest, char c);
/* Returns the first word of *rest, between blanks, and sets *rest to what follows it. Without a
 * word, returns an empty slice. */
struct slice slice_word(struct slice *rest);
/* Parses decimal digits, and nothing else. 0, or ERR_INVALID (empty, another character, > max). */
int slice_to_u64(struct slice s, uint64_t max, uint64_t *value);
/* Parses like slice_to_u64, with an optional '-' in front; range of int64_t. */
int slice_to_i64(struct slice s, int64_t *value);
/*
 * Parses a decimal fraction such as "0.5" or "2" in units of 10^-places: ("0.1", 9) gives
 * 100000000. 0, or ERR_INVALID (syntax, more than `places` digits, range of int64_t).
 */
int slice_to_fixed(struct slice s, unsigned places, int64_t *value);
#endif
