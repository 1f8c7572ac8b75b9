/* escapes.h - makes a stream of text safe for a terminal, and keeps its colours. Pure.
 *
 * Tabs, line ends and SGR, the sequence for colours (ECMA-48, 8.3.117), pass. Colours end with
 * their line, so that no text can hide the next one. All other sequences that begin with ESC [ are
 * dropped, as is an SGR that conceals text. Any other control character (slice_control in
 * base/slice.h), and each byte that is not UTF-8, becomes '?'. The result does not depend on how
 * the stream is split.
 */
#ifndef SB_CODEC_ESCAPES_H
#define SB_CODEC_ESCAPES_H
#include <stdbool.h>
#include "base/buf.h"

/* A longer sequence counts as text. Three colours of 24 bits take 53 bytes. */
enum { ESCAPES_SEQUENCE_MAX = 128 };

/* The filter's state for one stream. Zero it before use. All fields are private. */
struct escapes {
	char held[ESCAPES_SEQUENCE_MAX]; /* an unfinished sequence, character or line end */
	size_t held_len;
	bool is_coloured;
};

/* Appends the next text to out, except for an unfinished end. */
void escapes_feed(struct escapes *e, struct slice text, struct buf *out);
/* Appends what is unfinished, and ends the colours. A new stream may follow. */
void escapes_end(struct escapes *e, struct buf *out);
#endif
