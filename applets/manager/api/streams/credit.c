/* Implements credit.h. */
#include "applets/manager/api/streams/credit.h"

bool credit_count(struct credit *c, size_t size_bytes)
{
	c->round_pieces += size_bytes >= WINDOW_PIECE_FULL;
	return ++c->pieces <= c->limit;
}

static void end_timed_round(struct credit *c, uint64_t now_ms)
{
	window_adapt(&c->window, c->round_pieces, now_ms - c->round_ms);
	if (c->window.size > c->window_max)
		c->window.size = c->window_max;
	c->round_end = 0;
}

bool credit_renew(struct credit *c, uint64_t passed, uint64_t now_ms)
{
	passed = passed < c->pieces ? passed : c->pieces;
	if (c->round_end && passed >= c->round_end)
		end_timed_round(c, now_ms);
	/* Add one, because a node that runs a command holds one piece of credit in reserve: a
	 * single read may yield bytes of both stdout and stderr. */
	const uint64_t limit = passed + c->window.size + 1;

	if (limit <= c->limit + c->window.size / 4)
		return false;
	c->limit = limit;
	if (c->window_max && !c->round_end) {
		c->round_end = limit - 1;
		c->round_ms = now_ms;
		c->round_pieces = 0;
	}
	return true;
}
