/* json_private.h - what the three files of json.h share. Pure. */
#ifndef SB_CODEC_JSON_PRIVATE_H
#define SB_CODEC_JSON_PRIVATE_H
#include <stddef.h>
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "codec/json.h"
#include "codec/json_plain.h"

/*
 * cJSON converts numbers to doubles and accepts more than RFC 8259 allows. So json_scan checks the
 * text first, and passes every number to cJSON as a string of its digits. The first byte of each
 * string value marks its original type.
 */
enum { JSON_MARK_NUMBER = 'n', JSON_MARK_STRING = 's', JSON_MARK_BULK = 'b' };

/* cJSON passes twice over each byte of a string. So it gets only the mark of the first value that
 * has at least so many bytes, all plain, like a piece of an archive. */
enum { JSON_BULK_MIN = 4096 };

/* Marking adds one byte to a string value of three bytes, and three to a number of one digit. */
enum { JSON_MARKED_MAX = 4 * JSON_TEXT_MAX };

/*
 * Checks text against RFC 8259 and the limits of json.h, and appends it to out with marked
 * values. rest: as in json_parse_first; NULL: no text may follow. *bulk: empty at first.
 * 0, ERR_INVALID or ERR_LIMIT with msg.
 */
int json_scan(struct slice text, struct buf *out, struct slice *rest, struct slice *bulk,
	      struct errmsg *msg);

/* Returns the digits of a number as in the text; the empty slice for other nodes. */
struct slice json_number(const struct json *node);

/* Returns the length of the valid UTF-8 sequence at the start of s (RFC 3629), or 0; s is not
 * empty. */
size_t json_utf8_length(struct slice s);
#endif
