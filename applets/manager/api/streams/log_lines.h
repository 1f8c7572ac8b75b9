/* log_lines.h - reads a task's log as the engine sends it, and writes whole lines for a client.
 * Pure.
 *
 * An engine sends a log as messages, each with its own timestamp in front, and a line may span
 * several: Docker cuts a line after 16 KiB, and Podman after 8 KiB or wherever the program pauses.
 * The chunks in which a node forwards these messages may end anywhere. Only this module parses that
 * format. It joins the messages of a line, and writes one frame of Docker's log stream for the
 * line, with the time of its first message. So the lines of several tasks can share a stream. A
 * reader (struct log_lines) handles one task's log; if the log is requested again, a new reader
 * continues.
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
	size_t held_bytes; /* private: the bytes of all unfinished lines */
	const struct log_lines *last; /* private: the reader that wrote the last frame */
};

/* A place in the stdout or stderr of a task. Podman's times may be whole seconds. */
struct log_mark {
	int64_t time_ns;
	uint64_t messages; /* the number of messages with exactly that time */
	/* The checksum of the last message, if its time is a whole second. It identifies that
	 * message, because a log requested with --tail may have begun within that second, so that
	 * `messages` is too low. */
	uint32_t checksum;
};

/* How much of a task's log the client has received. */
struct log_position {
	struct log_mark sent[LOGMUX_STREAMS];
	int64_t unsent_ns; /* the time of an unfinished line that was dropped, or 0 */
	bool has_begun; /* the log has had a reader; the first reader skips nothing */
};

/* Returns the Unix time from which an interrupted log must be requested again, to lose no line. */
int64_t log_lines_resume_s(const struct log_position *at);

/* Returns a reader for one task's log. It borrows `to` and `at`, and skips the messages that the
 * client already has according to `at`. at: NULL for text without timestamps. details: the text to
 * put before each line; copied. has_attributes: the engine sends details of its own. */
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
