/* Implements terminal_stream.h. A new file is written beside its final name, as NAME.part-XXXXXX,
 * and removed also when a signal ends the process. A pipe or device is written directly. */
#include "applets/lib/cli/terminal_stream.h"
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "io/temporary.h"

enum { READ_BYTES_MAX = 256 << 10, WRITE_BEHIND_BYTES = 4 << 20, PIPE_BYTES = 1 << 20 };

static struct open_stream {
	int fd;
	const char *name; /* for messages */
	enum cli_stream_mode mode;
	size_t unstarted; /* bytes that the disk was not yet asked to write */
	/* `partial` is "" if there is no temporary file */
	char final[PATH_MAX], partial[PATH_MAX + 16];
	struct temporary temporary; /* tracks `partial` for cleanup */
	char piece[READ_BYTES_MAX];
	/* `stream` is the second one only during a call of terminal_stream_second */
} streams[2], *stream = streams;

static int stream_error(struct errmsg *msg)
{
	return errmsg_set(msg, ERR_IO, "%s: %s", stream->name, strerror(errno));
}

static int refuse_existing(struct errmsg *msg)
{
	return errmsg_set(msg, ERR_EXISTS,
			  "%s: already exists: choose another file, or replace it with --force",
			  stream->name);
}

static int create_partial_file(void)
{
	struct temporary_hold hold;
	int fd;

	(void)snprintf(stream->partial, sizeof(stream->partial), "%s.part-XXXXXX", stream->final);
	stream->temporary = (struct temporary){ .parent_fd = AT_FDCWD, .name = stream->partial };
	temporary_hold(&hold);
	fd = mkostemp(stream->partial, O_CLOEXEC);
	if (fd >= 0)
		temporary_track(&stream->temporary);
	else
		stream->partial[0] = '\0';
	temporary_release(&hold);
	return fd;
}

static int open_for_writing(const char *path, struct errmsg *msg)
{
	struct stat st;
	int exists = stat(path, &st) == 0;

	if (exists && !S_ISREG(st.st_mode)) {
		stream->fd = open(path, O_WRONLY | O_CLOEXEC);
		return 0;
	}
	if (exists && stream->mode == CLI_STREAM_CREATE)
		return refuse_existing(msg);
	/* A symbolic link stays, and its target is replaced. */
	if (!realpath(path, stream->final))
		(void)snprintf(stream->final, sizeof(stream->final), "%s", path);
	stream->fd = create_partial_file();
	return 0;
}

static int open_cli_stream(const char *path, enum cli_stream_mode mode, uint64_t *size,
			   struct errmsg *msg)
{
	int reads = mode == CLI_STREAM_READ;
	struct stat st;

	stream->mode = mode;
	stream->name = path;
	if (strcmp(path, "-") == 0) {
		stream->name = reads ? "standard input" : "standard output";
		stream->fd = dup(reads ? STDIN_FILENO : STDOUT_FILENO);
	} else if (reads) {
		stream->fd = open(path, O_RDONLY | O_CLOEXEC);
	} else if (open_for_writing(path, msg) < 0) {
		return ERR_EXISTS;
	}
	if (stream->fd < 0 || fstat(stream->fd, &st) < 0)
		return stream_error(msg);
	if (isatty(stream->fd) || S_ISDIR(st.st_mode)) {
		close(stream->fd);
		return errmsg_set(msg, ERR_INVALID, "%s is a %s: give a file, or use a pipe",
				  stream->name, S_ISDIR(st.st_mode) ? "folder" : "terminal");
	}
	if (S_ISFIFO(st.st_mode)) /* a larger pipe needs fewer context switches; this may fail */
		(void)fcntl(stream->fd, F_SETPIPE_SZ, PIPE_BYTES);
	*size = reads && S_ISREG(st.st_mode) ? (uint64_t)st.st_size : 0;
	return 0;
}

/* Returns true if a call that has failed is worth another try. Another program may have made the
 * descriptor non-blocking. */
static bool may_try_again(short events)
{
	return errno == EINTR ||
	       (errno == EAGAIN && poll(&(struct pollfd){ stream->fd, events, 0 }, 1, -1) > 0);
}

static int read_cli_stream(size_t max, struct slice *bytes, struct errmsg *msg)
{
	char *piece = stream->piece;
	size_t room = max < READ_BYTES_MAX ? max : READ_BYTES_MAX, len = 0;
	ssize_t n;

	/* Keep reading while more input is ready: a pipe gives little at a time, and each returned
	 * piece costs an API request. */
	do {
		n = read(stream->fd, piece + len, room - len);
		if (n < 0 && !may_try_again(POLLIN))
			return stream_error(msg);
		len += n > 0 ? (size_t)n : 0;
	} while (n != 0 && len < room &&
		 (!len || poll(&(struct pollfd){ stream->fd, POLLIN, 0 }, 1, 1) > 0));
	*bytes = (struct slice){ piece, len };
	return 0;
}

static int write_cli_stream(struct slice bytes, struct errmsg *msg)
{
	stream->unstarted += bytes.len;
	if (stream->partial[0] && stream->unstarted >= WRITE_BEHIND_BYTES) {
		stream->unstarted = 0;
		(void)sync_file_range(stream->fd, 0, 0, SYNC_FILE_RANGE_WRITE); /* fsync follows */
	}
	while (bytes.len) {
		ssize_t n = write(stream->fd, bytes.data, bytes.len);

		if (n < 0 && !may_try_again(POLLOUT))
			return stream_error(msg);
		bytes = slice_skip(bytes, n > 0 ? (size_t)n : 0);
	}
	return 0;
}

static int name_partial_file(struct errmsg *msg)
{
	int folder;

	if (fsync(stream->fd) < 0)
		return stream_error(msg);
	if (stream->mode == CLI_STREAM_CREATE && access(stream->final, F_OK) == 0)
		return refuse_existing(msg);
	if (rename(stream->partial, stream->final) < 0)
		return stream_error(msg);
	folder = open(dirname(stream->final), O_RDONLY | O_CLOEXEC);
	if (folder >= 0) {
		(void)fsync(folder); /* some file systems cannot sync a folder */
		close(folder);
	}
	return 0;
}

static int close_cli_stream(int is_whole, struct errmsg *msg)
{
	int err = is_whole && stream->partial[0] ? name_partial_file(msg) : 0;

	if (stream->partial[0])
		(void)unlink(stream->partial); /* after a success, this name is already gone */
	temporary_forget(&stream->temporary);
	stream->partial[0] = '\0';
	if (close(stream->fd) < 0 && is_whole && err == 0)
		err = stream_error(msg);
	return err;
}

const struct cli_stream terminal_stream = { open_cli_stream, read_cli_stream, write_cli_stream,
					    close_cli_stream };

/* ---- the second stream ---- */

static int leave_second(int result)
{
	stream = &streams[0];
	return result;
}

static int open_second(const char *path, enum cli_stream_mode mode, uint64_t *size,
		       struct errmsg *msg)
{
	stream = &streams[1];
	return leave_second(open_cli_stream(path, mode, size, msg));
}

static int read_second(size_t max, struct slice *bytes, struct errmsg *msg)
{
	stream = &streams[1];
	return leave_second(read_cli_stream(max, bytes, msg));
}

static int write_second(struct slice bytes, struct errmsg *msg)
{
	stream = &streams[1];
	return leave_second(write_cli_stream(bytes, msg));
}

static int close_second(int is_whole, struct errmsg *msg)
{
	stream = &streams[1];
	return leave_second(close_cli_stream(is_whole, msg));
}

const struct cli_stream terminal_stream_second = { open_second, read_second, write_second,
						   close_second };
