/* credit.h - flow control: how many pieces (chunks) the sender of a stream may send in total. Pure.
 *
 * The limit stays one window (model/window.h) ahead of the pieces that have reached their reader.
 * So a slow reader or link stops the sender, and little data is buffered in between.
 */
#ifndef SB_APPLETS_MANAGER_API_STREAMS_CREDIT_H
#define SB_APPLETS_MANAGER_API_STREAMS_CREDIT_H
#include <stdbool.h>
#include "applets/lib/model/window.h"

struct credit {
	/* the pieces that may be in transit; the caller sets its first size */
	struct window window;
	/* the largest size to which the window adapts, or 0 for a fixed window */
	uint32_t window_max;
	uint64_t pieces; /* read-only: the pieces counted so far */
	/* the total number of pieces that may be sent; the caller may set only its first value */
	uint64_t limit;
	/* Private. The round trip being timed: its last piece (or 0), its start time, and its
	 * number of full pieces. */
	uint64_t round_end, round_ms;
	uint32_t round_pieces;
};

/* Counts one sent piece of the stream. Returns false if the sender has exceeded its limit. */
[[nodiscard]] bool credit_count(struct credit *c, size_t size_bytes);
/* Records that `passed` pieces have reached the reader; UINT64_MAX means all. Returns true if the
 * limit has risen. The limit rises in steps, not with each piece. */
bool credit_renew(struct credit *c, uint64_t passed, uint64_t now_ms);
#endif
