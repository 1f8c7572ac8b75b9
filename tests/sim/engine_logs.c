/* Implements engine_logs.h. */
#include "engine_logs.h"
#include <stdio.h>
#include <string.h>
#include "docker/logmux.h"

static void add_message(struct buf *out, enum logmux_stream stream, const char *text)
{
	const struct slice stamp = SLICE("2026-01-01T00:00:00.000000000Z ");

	logmux_add_head(out, stream, (uint32_t)(stamp.len + strlen(text)));
	buf_add_slice(out, stamp);
	buf_add_str(out, text);
}

void engine_logs_add(const struct container *c, struct buf *out)
{
	char line[128];

	if (strstr(c->name, "talker.")) {
		add_message(out, LOGMUX_STDOUT, "a line ");
		add_message(out, LOGMUX_STDOUT, "in three ");
		add_message(out, LOGMUX_STDOUT, "messages\n");
		add_message(out, LOGMUX_STDOUT, "no line ");
		add_message(out, LOGMUX_STDERR, "an error\n");
		add_message(out, LOGMUX_STDOUT, "break");
	} else if (strstr(c->name, "flood.")) {
		for (int i = 0; i < ENGINE_LOGS_FLOOD; i++) {
			snprintf(line, sizeof(line), "%079d\n", i);
			add_message(out, LOGMUX_STDOUT, line);
		}
	} else {
		snprintf(line, sizeof(line), "from %s\n", c->task);
		add_message(out, LOGMUX_STDOUT, line);
		add_message(out, LOGMUX_STDERR, line);
	}
}
