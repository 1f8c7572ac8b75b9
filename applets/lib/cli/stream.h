/* stream.h - a file or pipe that a command reads or writes in pieces. Pure.
 *
 * A command has one stream at a time. The msg of each error names the file.
 */
#ifndef SB_APPLETS_CLI_STREAM_H
#define SB_APPLETS_CLI_STREAM_H
#include "base/err.h"
#include "base/slice.h"

enum cli_stream_mode { CLI_STREAM_READ, CLI_STREAM_CREATE, CLI_STREAM_REPLACE };

struct cli_stream {
	/* Opens the stream. The path "-" means standard input or output. A new file has the mode
	 * 0600, and gets its final name only in `close`. *size is the size of a regular file that
	 * is read, else 0. Returns 0, ERR_EXISTS if CLI_STREAM_CREATE finds a file, ERR_INVALID for
	 * a terminal, or ERR_IO. */
	int (*open)(const char *path, enum cli_stream_mode mode, uint64_t *size,
		    struct errmsg *msg);
	/* Returns the next bytes, valid until the next call; empty at the end. 0 or ERR_IO. */
	int (*read)(size_t max, struct slice *bytes, struct errmsg *msg);
	int (*write)(struct slice bytes, struct errmsg *msg); /* 0 or ERR_IO */
	/* Closes the stream. If is_whole, a new file is synced and gets its final name; otherwise
	 * it is removed. Errors as `open`. */
	int (*close)(int is_whole, struct errmsg *msg);
};
#endif
