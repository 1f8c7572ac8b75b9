/* credit.h - how many pieces the sender of a stream may send, in all. Pure.
 *
 * The limit stays one window (model/window.h) ahead of the pieces that have reached their reader.
 * So a slow reader or link stops the sender, and little waits in between.
 */
#ifndef SB_APPLETS_MANAGER_API_STREAMS_CREDIT_H
#define SB_APPLETS_MANAGER_API_STREAMS_CREDIT_H
#include <stdbool.h>
#include "applets/lib/model/window.h"

struct credit {
	struct window window; /* the owner sets its first size */
	uint32_t window_max; /* the window adapts to the path, up to this size; 0: it stays */
	uint64_t pieces; /* read: counted so far */
	uint64_t limit; /* read; the owner may set the first */
	/* Private. Of the round being timed: its last piece or 0, its start, its full pieces. */
	uint64_t round_end, round_ms;
	uint32_t round_pieces;
};

/* Counts a piece. Returns false if that exceeds the limit. */
[[nodiscard]] bool credit_count(struct credit *c, size_t size_bytes);
/* Takes note that so many pieces have reached the reader; UINT64_MAX: all. Returns true if that has
 * raised the limit, which it does in steps. */
bool credit_renew(struct credit *c, uint64_t passed, uint64_t now_ms);
#endif
