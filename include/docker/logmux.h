/* logmux.h - splits a container's log stream into stdout and stderr. Pure.
 *
 * Without a TTY the engine sends frames (ContainerAttach, "Stream format"): 1 byte stream (1
 * stdout, 2 stderr), 3 zero bytes, big-endian length, payload. With a TTY it sends the plain bytes.
 * A frame of stream 3 is the sender's error message, and ends the log.
 */
#ifndef SB_DOCKER_LOGMUX_H
#define SB_DOCKER_LOGMUX_H
#include <stddef.h>
#include <stdint.h>
#include "base/buf.h"
#include "base/slice.h"

/* Docker begins the error of a log with these words. */
#define LOGMUX_ERROR_START "Error grabbing logs: "

enum logmux_stream { LOGMUX_STDOUT, LOGMUX_STDERR, LOGMUX_STREAMS };

struct logmux {
	int raw;			/* 1: the container has a TTY */
	unsigned char head[8];		/* private */
	size_t have;			/* private: number of bytes in head */
	uint32_t left;			/* read: bytes left of the payload */
	char error[256];		/* private: the start of the sender's error message */
};

void logmux_init(struct logmux *m, int raw);
/*
 * Removes the next bytes of one stream from *input. 1 with *stream and *piece (borrowed from
 * input), 0 when input is used up, ERR_INVALID: not a log stream, ERR_UNAVAILABLE: the
 * sender has reported an error.
 */
int logmux_next(struct logmux *m, struct slice *input, enum logmux_stream *stream,
		struct slice *piece);
/* After an error of logmux_next: returns the sender's message, or `otherwise` without any. */
const char *logmux_error(const struct logmux *m, const char *otherwise);

/* Appends the head of a frame whose payload has so many bytes. */
void logmux_add_head(struct buf *out, enum logmux_stream stream, uint32_t size_bytes);
/* The same for a message of a log with timestamps that the engine has sent without a frame. start:
 * its first bytes. */
void logmux_add_plain_head(struct buf *out, struct slice start, uint32_t size_bytes);
/* Appends a whole frame with an error message. */
void logmux_add_error(struct buf *out, struct slice text);
#endif
