/* log_lines.h - reads a task's log as the engine sends it, and writes whole lines for a client.
 * Pure.
 *
 * An engine sends messages, each with its own time in front: Docker cuts a line after 16 KiB, and
 * Podman after 8 KiB or wherever the program pauses. The nodes' pieces end anywhere. This is the
 * only reader of that form. It joins the messages of a line, and writes one frame for the line,
 * with the time of its first message. So the lines of several tasks can share a stream.
 *
 * docs/reference/api.md describes what a client gets.
 */
#ifndef SB_APPLETS_MANAGER_API_STREAMS_LOG_LINES_H
#define SB_APPLETS_MANAGER_API_STREAMS_LOG_LINES_H
#include <stdbool.h>
#include "docker/logmux.h"

/* The most bytes buffered for one client's unfinished lines. Beyond that, lines are split into
 * frames. */
enum { LOG_HELD_MAX = 1 << 20 };

/* What all logs of one client share. */
struct log_output {
	struct buf *out;
	bool timestamps, details;
	bool is_raw; /* no frames, as for a terminal */
	bool is_brief; /* the parameter `lines`: repeated details are empty, and each line ends */
	bool has_written; /* read-only: a frame has been written */
	size_t held_bytes; /* private, as is the next */
	const struct log_lines *last; /* the reader of the last frame */
};

/* A place in the stdout or stderr of a task. Podman's times may be whole seconds. */
struct log_mark {
	int64_t time_ns;
	uint64_t messages; /* the number of messages with exactly that time */
	/* The checksum of the last message, if its time is a whole second. A reader with a tail may
	 * have begun within that second, and then has not counted all of that second's messages. */
	uint32_t checksum;
};

/* How much of a task's log the client has received. */
struct log_position {
	struct log_mark sent[LOGMUX_STREAMS];
	int64_t unsent_ns; /* the time of an unfinished line that was dropped, or 0 */
	bool has_begun; /* the log has had a reader; the first reader skips nothing */
};

/* Returns the Unix time from which a further reader must ask for the log. */
int64_t log_lines_resume_s(const struct log_position *at);

/* Returns a reader, which borrows `to` and `at`, and skips what `at` counts as sent. at: NULL for
 * text without times. details: copied. has_attributes: the engine sends details of its own. */
struct log_lines *log_lines_new(struct log_output *to, struct log_position *at, const char *details,
				bool has_attributes);
/* Frees the reader and drops its unfinished lines, which the next reader receives again. */
void log_lines_free(struct log_lines *r);
/* Takes note that the engine's frames have no details, although it was asked for them. */
void log_lines_lack_attributes(struct log_lines *r);
/* Reads the next bytes of the engine's frames. Returns 0, or ERR_INVALID. */
[[nodiscard]] int log_lines_feed(struct log_lines *r, struct slice frames);
/* Takes the next bytes of a text without frames. Its lines do not mix with those of the frames. */
void log_lines_feed_text(struct log_lines *r, enum logmux_stream stream, struct slice text);
/* Writes the unfinished lines, at the end of the log. */
void log_lines_finish(struct log_lines *r);
#endif
