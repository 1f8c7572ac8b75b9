/* Implements output.h. The filter passes only whole characters and sequences, so the two streams
 * cannot form a sequence together. */
#include "io/output.h"
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "base/err.h"
#include "codec/escapes.h"

static struct {
	bool is_terminal, is_discarded;
	int error; /* the errno of a failed write, or 0 */
	struct escapes filter;
} streams[OUTPUT_ERR + 1];

static int write_to_stream(int to, struct slice bytes)
{
	if (streams[to].is_discarded)
		return 0;
	while (bytes.len) {
		const ssize_t n = write(to, bytes.data, bytes.len);

		/* Another program may have made the shared descriptor non-blocking. */
		if (n < 0 && errno == EAGAIN) {
			(void)poll(&(struct pollfd){ .fd = to, .events = POLLOUT }, 1, -1);
		} else if (n < 0 && errno != EINTR) {
			streams[to].error = errno;
			return ERR_IO;
		}
		bytes = slice_skip(bytes, n > 0 ? (size_t)n : 0);
	}
	return 0;
}

static int write_filtered(int to, struct slice text, bool is_end)
{
	struct buf shown;

	assert(to == OUTPUT_OUT || to == OUTPUT_ERR);
	if (!streams[to].is_terminal)
		return write_to_stream(to, text);
	buf_init(&shown, SIZE_MAX / 2);
	escapes_feed(&streams[to].filter, text, &shown);
	if (is_end)
		escapes_end(&streams[to].filter, &shown);
	const int err = write_to_stream(to, buf_slice(&shown));

	buf_wipe(&shown); /* some commands print keys */
	return err;
}

static bool is_reading_end(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && S_ISFIFO(st.st_mode) &&
	       (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY;
}

void output_init(void)
{
	for (int to = OUTPUT_OUT; to <= OUTPUT_ERR; to++) {
		streams[to].is_terminal = isatty(to);
		streams[to].is_discarded = is_reading_end(to);
	}
}

int output_done(void)
{
	for (int to = OUTPUT_OUT; to <= OUTPUT_ERR; to++)
		(void)write_filtered(to, SLICE(""), true); /* the terminal may be gone */
	if (fflush(stdout) != 0)
		streams[OUTPUT_OUT].error = errno;
	/* A reader that has left, such as `head`, wants no more. */
	return streams[OUTPUT_OUT].error == EPIPE ? 0 : streams[OUTPUT_OUT].error;
}

int output_write(int to, struct slice text)
{
	return write_filtered(to, text, false);
}

int output_printf(int to, const char *format, ...)
{
	struct buf text;
	va_list args;
	int err = 0;

	buf_init(&text, SIZE_MAX / 2);
	va_start(args, format);
	buf_vprintf(&text, format, args);
	va_end(args);
	/* Buffer the output for pipes. Otherwise a reader such as `grep -q` could kill `init` by
	 * SIGPIPE between two lines. */
	if (to != OUTPUT_OUT || streams[to].is_terminal || streams[to].is_discarded) {
		err = output_write(to, buf_slice(&text));
	} else if (fputs(buf_str(&text), stdout) < 0) {
		streams[to].error = errno;
		err = ERR_IO;
	}
	buf_wipe(&text);
	return err;
}

int output_write_raw(int to, struct slice bytes)
{
	const int err = write_filtered(to, SLICE(""), true);

	return err < 0 ? err : write_to_stream(to, bytes);
}
