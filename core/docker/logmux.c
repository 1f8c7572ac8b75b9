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
