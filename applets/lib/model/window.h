/* window.h - how many pieces of a command's input or output may be in flight. Pure.
 *
 * The pieces share their connections with heartbeats. So the window holds what the path delivers in
 * its shortest round trip, and a little more. That fills the link and keeps its queue short,
 * whatever its speed (compare RFC 6817).
 */
#ifndef SB_MODEL_WINDOW_H
#define SB_MODEL_WINDOW_H
#include <stdint.h>
#include "base/slice.h"

enum {
	WINDOW_PIECE_MAX = 64 << 10, /* bytes, before base64 */
	WINDOW_REQUEST_MAX = WINDOW_PIECE_MAX / 3 * 4 + 1024,
	WINDOW_PIECE_FULL = 8 << 10, /* a smaller piece says nothing about the link's speed */
	WINDOW_MIN = 2,
	WINDOW_FIRST = 4,
	WINDOW_MAX = 96, /* 6 MB, which a manager or node must buffer if the reader stalls */
	/* the most unconfirmed pieces of input; confirmations lag by one window */
	WINDOW_INPUTS_MAX = 2 * (WINDOW_MAX + 1),
};

struct window {
	uint32_t size; /* pieces; begins as WINDOW_FIRST */
	uint64_t shortest_ms; /* private; begins as 0 */
};

/* Adapts the window, given that this many full pieces took took_ms. */
void window_adapt(struct window *w, uint32_t pieces, uint64_t took_ms);
/* Returns true for a session's message that is little more than the data of one piece. */
bool window_is_piece(struct slice message);
#endif
