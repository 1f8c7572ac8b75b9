/* Implements logmux.h. */
#include "docker/logmux.h"
#include <string.h>
#include "base/err.h"

enum { ERROR_STREAM = 3 };

void logmux_init(struct logmux *m, int raw)
{
	*m = (struct logmux){ .raw = raw };
}

/* Collects the 8 bytes of a frame's head. 1 when it is complete, else 0, or ERR_INVALID. */
static int take_frame_head(struct logmux *m, struct slice *input)
{
	size_t n = sizeof(m->head) - m->have;

	if (n > input->len)
		n = input->len;
	if (n)
		memcpy(m->head + m->have, input->data, n);
	m->have += n;
	input->data += n;
	input->len -= n;
	if (m->have < sizeof(m->head))
		return 0;
	if (m->head[0] > ERROR_STREAM || m->head[1] || m->head[2] || m->head[3])
		return ERR_INVALID;
	m->left = (uint32_t)m->head[4] << 24 | (uint32_t)m->head[5] << 16 |
		  (uint32_t)m->head[6] << 8 | m->head[7];
	return 1;
}

/* Keeps the message as one line. */
static void keep_sender_error(struct logmux *m, struct slice text)
{
	size_t n = strlen(m->error);

	for (size_t i = 0; i < text.len && n + 1 < sizeof(m->error); i++) {
		if ((unsigned char)text.data[i] >= ' ')
			m->error[n++] = text.data[i];
	}
}

const char *logmux_error(const struct logmux *m, const char *otherwise)
{
	return *m->error ? m->error : otherwise;
}

int logmux_next(struct logmux *m, struct slice *input, enum logmux_stream *stream,
		struct slice *piece)
{
	if (m->raw) {
		*stream = LOGMUX_STDOUT;
		*piece = *input;
		*input = (struct slice){ 0 };
		return piece->len > 0;
	}
	while (input->len) {
		if (m->left == 0) {
			int got = take_frame_head(m, input);

			if (got <= 0)
				return got;
			m->have = 0;
			continue;
		}
		*stream = m->head[0] == 2 ? LOGMUX_STDERR : LOGMUX_STDOUT;
		*piece = *input;
		if (piece->len > m->left)
			piece->len = m->left;
		m->left -= (uint32_t)piece->len;
		input->data += piece->len;
		input->len -= piece->len;
		if (m->head[0] != ERROR_STREAM)
			return 1;
		keep_sender_error(m, *piece);
		if (m->left == 0)
			return ERR_UNAVAILABLE;
	}
	return 0;
}

static void add_frame_head(struct buf *out, int kind, uint32_t size_bytes)
{
	char head[8] = { (char)kind };

	for (int i = 0; i < 4; i++)
		head[4 + i] = (char)(size_bytes >> (24 - 8 * i) & 0xff);
	buf_add(out, head, sizeof(head));
}

void logmux_add_head(struct buf *out, enum logmux_stream stream, uint32_t size_bytes)
{
	add_frame_head(out, stream == LOGMUX_STDERR ? 2 : 1, size_bytes);
}

void logmux_add_plain_head(struct buf *out, struct slice start, uint32_t size_bytes)
{
	if (slice_has_prefix(start, LOGMUX_ERROR_START))
		add_frame_head(out, ERROR_STREAM, size_bytes);
	else
		logmux_add_head(out, LOGMUX_STDOUT, size_bytes);
}

void logmux_add_error(struct buf *out, struct slice text)
{
	add_frame_head(out, ERROR_STREAM, (uint32_t)text.len);
	buf_add_slice(out, text);
}
