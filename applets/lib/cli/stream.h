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
	/* path "-": standard input or output. A new file has the mode 0600, and gets its name only
	 * in `close`. *size: of a plain file for reading, else 0. ERR_EXISTS for CLI_STREAM_CREATE,
	 * ERR_INVALID for a terminal, ERR_IO. */
	int (*open)(const char *path, enum cli_stream_mode mode, uint64_t *size,
		    struct errmsg *msg);
	/* Returns the next bytes, valid until the next call; empty at the end. 0 or ERR_IO. */
	int (*read)(size_t max, struct slice *bytes, struct errmsg *msg);
	int (*write)(struct slice bytes, struct errmsg *msg); /* 0 or ERR_IO */
	/* Makes a new file durable and names it if is_whole, else removes it. Errors as `open`. */
	int (*close)(int is_whole, struct errmsg *msg);
};
#endif
