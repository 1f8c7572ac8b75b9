/* Implements legacy.h. */
#include "applets/worker/streams/legacy.h"

static void send_front(struct legacy_log *log, size_t size_bytes)
{
	if (!size_bytes)
		return;
	status_log_text(log->session, log->id, log->stream,
			(struct slice){ log->text.data, size_bytes });
	buf_consume(&log->text, size_bytes);
}

void legacy_log_send(struct legacy_log *log, int is_end)
{
	size_t n = log->text.len;

	while (!is_end && n > 0 && log->text.data[n - 1] != '\n')
		n--;
	send_front(log, n);
}

void legacy_log_add(struct legacy_log *log, enum logmux_stream stream, struct slice text)
{
	if (stream != log->stream)
		legacy_log_send(log, 1);
	log->stream = stream;
	while (text.len) {
		if (log->text.len == LOG_TEXT_MAX)
			legacy_log_send(log, 0);
		if (log->text.len == LOG_TEXT_MAX) /* one long line */
			legacy_log_send(log, 1);
		const size_t room = LOG_TEXT_MAX - log->text.len;
		const size_t n = text.len < room ? text.len : room;

		buf_add(&log->text, text.data, n);
		text = slice_skip(text, n);
	}
}
