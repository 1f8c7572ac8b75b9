/* json.h - reads and writes JSON (RFC 8259), within limits. Pure.
 *
 * cJSON parses, hidden behind this header; every node lives in the caller's arena. Integers of up
 * to 64 bits are exact, although cJSON stores doubles. Writing goes straight into a buf. Escapes
 * only what must be escaped: '<' stays '<'.
 */
#ifndef SB_CODEC_JSON_H
#define SB_CODEC_JSON_H
#include <stdint.h>
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

enum {
	JSON_DEPTH_MAX = 64,			/* specs nest about ten deep */
	JSON_TEXT_MAX = 16 * 1024 * 1024,	/* enough for an engine's list of some thousand
						 * containers */
	JSON_NODES_MAX = 1000000,		/* limits the arena: about 64 bytes for each node */
};

enum json_type { JSON_NULL, JSON_BOOL, JSON_NUMBER, JSON_STRING, JSON_ARRAY, JSON_OBJECT };

struct json;	/* a node; borrowed from the arena it was parsed into */

/*
 * Parses exactly one JSON value, with optional blanks around it.
 * Returns 0 and *root; ERR_INVALID (msg: what, at which byte; also for invalid UTF-8, a NUL in a
 * string, or a duplicate key in one object), ERR_LIMIT (depth, size, nodes).
 */
int json_parse(struct arena *a, struct slice text, const struct json **root, struct errmsg *msg);
/* Parses the value at the start of text in the same way. *rest: what follows it and its blanks. */
int json_parse_first(struct arena *a, struct slice text, const struct json **root,
		     struct slice *rest, struct errmsg *msg);
/* Returns a copy of a JSON text with '?' in place of each control character (slice_control,
 * base/slice.h) in its strings. keep_lines: line breaks stay. */
struct slice json_shown(struct arena *a, struct slice text, int keep_lines);

enum json_type json_type(const struct json *node);
/* Returns an object's member, or NULL (also if node is NULL or not an object). The case must
 * match. */
const struct json *json_get(const struct json *node, const char *key);
/* Returns the first element or member; NULL if node is empty, a scalar, or NULL. */
const struct json *json_first(const struct json *node);
const struct json *json_next(const struct json *node);
/* Returns a member's key; the empty slice for elements. */
struct slice json_key(const struct json *node);
size_t json_count(const struct json *node);
/* Returns a string's bytes; the empty slice if node is NULL or not a string. */
struct slice json_string(const struct json *node);
/* Returns a copy in a of the object's string `key`; "" if there is no such string. */
const char *json_text(struct arena *a, const struct json *object, const char *key);
/* Returns non-zero if node is true; 0 for everything else, NULL included. */
int json_is_true(const struct json *node);
/* 0, or ERR_INVALID: node is NULL, not an integer, or out of range. */
int json_to_i64(const struct json *node, int64_t *value);
int json_to_u64(const struct json *node, uint64_t *value);
/* Reads a number in units of 10^-9, for the API's few fractions (MaxFailureRatio): 0 or
 * ERR_INVALID. */
int json_to_nano(const struct json *node, int64_t *value);

/*
 * Writes JSON, with commas and quotes where they belong. Asserts the order of the calls (in an
 * object, a key before each value). The buf reports errors.
 */
struct json_writer {
	struct buf *out;	/* private */
	uint64_t filled;	/* private: one bit for each level: not empty */
	uint64_t objects;	/* private: one bit for each level: an object */
	unsigned depth;		/* private */
	int have_key;		/* private */
};

void json_begin(struct json_writer *w, struct buf *out);
void json_open_object(struct json_writer *w);
void json_close_object(struct json_writer *w);
void json_open_array(struct json_writer *w);
void json_close_array(struct json_writer *w);
void json_write_key(struct json_writer *w, const char *key);
void json_write_key_slice(struct json_writer *w, struct slice key);
/* The same, faster, for a key of our own that needs no escapes. */
void json_write_plain_key(struct json_writer *w, const char *key);
/* Replaces invalid UTF-8 by U+FFFD. */
void json_write_string(struct json_writer *w, struct slice s);
void json_write_str(struct json_writer *w, const char *s);	/* NULL writes "" */
/* Writes an array of strings. */
void json_write_strings(struct json_writer *w, const char *const *items, size_t count);
void json_write_i64(struct json_writer *w, int64_t value);
void json_write_u64(struct json_writer *w, uint64_t value);
void json_write_nano(struct json_writer *w, int64_t value);	/* 500000000 -> 0.5 */
void json_write_bool(struct json_writer *w, int value);
void json_write_null(struct json_writer *w);
/* Writes a parsed value. The buf fails (ERR_LIMIT) if the value would exceed JSON_DEPTH_MAX. */
void json_write_node(struct json_writer *w, const struct json *node);
/* Writes text that is already JSON. */
void json_write_raw(struct json_writer *w, struct slice text);
/* Writes members of the open object that are already JSON, joined by commas; may be empty. */
void json_write_members(struct json_writer *w, struct slice members);
/* Writes a value, or members of the open object. format is JSON with ' in place of ". Only these
 * conversions exist: %s writes a whole string like json_write_str; %d, %jd and %ju a number. */
void json_printf(struct json_writer *w, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Write a key and its value. */
void json_put_str(struct json_writer *w, const char *key, const char *s);
void json_put_slice(struct json_writer *w, const char *key, struct slice s);
void json_put_i64(struct json_writer *w, const char *key, int64_t value);
void json_put_u64(struct json_writer *w, const char *key, uint64_t value);
void json_put_bool(struct json_writer *w, const char *key, int value);
void json_put_strings(struct json_writer *w, const char *key, const char *const *items,
		      size_t count);
/* Write a key and open its value, which the caller fills and closes. */
void json_put_array(struct json_writer *w, const char *key);
void json_put_object(struct json_writer *w, const char *key);
/* Writes a member of a parsed object, with its key. */
void json_put_member(struct json_writer *w, const struct json *member);
#endif
