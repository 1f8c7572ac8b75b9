/* Implements window.h. */
#include "applets/lib/model/window.h"
#include <string.h>

enum {
	/* allowed queueing, plus a quarter of the round trip: far below an election timeout */
	QUEUE_MS = 40,
	PIECE_HEAD_BYTES = 512, /* room for the JSON members that precede a piece's data */
};

void window_adapt(struct window *w, uint32_t pieces, uint64_t took_ms)
{
	took_ms += !took_ms;
	/* The smallest window causes no queue, so a longer time then means that the path itself has
	 * become slower. */
	if (!w->shortest_ms || took_ms < w->shortest_ms || w->size == WINDOW_MIN)
		w->shortest_ms = took_ms;
	if (!pieces)
		return;
	const uint64_t allowed_ms = w->shortest_ms + w->shortest_ms / 4 + QUEUE_MS;
	const uint64_t fitting = (pieces * allowed_ms + took_ms / 2) / took_ms;
	const uint32_t most = 2 * w->size < WINDOW_MAX ? 2 * w->size : WINDOW_MAX;

	w->size = fitting < WINDOW_MIN ? WINDOW_MIN : fitting < most ? (uint32_t)fitting : most;
}

static bool has_member(struct slice message, const char *start)
{
	return memmem(message.data, PIECE_HEAD_BYTES, start, strlen(start)) != NULL;
}

bool window_is_piece(struct slice message)
{
	if (message.len <= PIECE_HEAD_BYTES)
		return false;
	const int is_command =
		has_member(message, "\"Output\":{") || has_member(message, "\"Exec\":{");

	/* raw bytes follow a NUL: see session_add_bytes */
	if (memchr(message.data, '\0', PIECE_HEAD_BYTES))
		return is_command || has_member(message, "\"Log\":{");
	if (!is_command)
		return false;
	const struct slice data = slice_skip(message, PIECE_HEAD_BYTES);

	return !memchr(data.data, ',', data.len) && !memchr(data.data, '\\', data.len);
}
