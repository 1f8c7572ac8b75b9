/* legacy.h - sends a log to a leader of level 6, which gives no credit. Pure.
 *
 * Such a leader takes base64 of one stream's lines, and treats the end of a piece as the end of a
 * line. Calls only session/. */
#ifndef SB_APPLETS_WORKER_STREAMS_LEGACY_H
#define SB_APPLETS_WORKER_STREAMS_LEGACY_H
#include "applets/worker/session/session.h"

struct legacy_log {
	const struct worker_session *session;
	uint64_t id;
	enum logmux_stream stream; /* of `text` */
	struct buf text; /* not sent yet; at most LOG_TEXT_MAX bytes */
};

void legacy_log_add(struct legacy_log *log, enum logmux_stream stream, struct slice text);
/* Sends the complete lines; with is_end, all text. */
void legacy_log_send(struct legacy_log *log, int is_end);
#endif
