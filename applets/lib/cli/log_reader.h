/* log_reader.h - prints a stream of the tasks' logs, for `service logs` and `compose logs`. Pure.
 *
 * The leader sends whole lines (docs/reference/api.md, `lines=1`). This module requests them, sorts
 * them by time, and prints their text unchanged. A command only decides which lines it shows, and
 * their prefix. It is an error if lines are missing from the stream.
 */
#ifndef SB_APPLETS_CLI_LOG_READER_H
#define SB_APPLETS_CLI_LOG_READER_H
#include <stdbool.h>
#include "applets/lib/cli/cli.h"
#include "base/map.h"
#include "docker/logmux.h"

/* A task with lines in the stream. It lives in the command's arena. */
struct log_task {
	const char *id, *service_id, *node_id;
	void *own; /* free for the command's use; initially NULL */
	int64_t order_ns; /* private, as is `rest`: the latest time of the task's lines */
	struct log_rest {
		struct buf text; /* an unfinished line, with its prefix */
		int to; /* CLI_OUT or CLI_ERR, or 0 if the line is omitted */
		bool is_open;
	} rest[LOGMUX_STREAMS];
};

struct log_line {
	struct log_task *task;
	enum logmux_stream stream;
	int64_t time_ns;
	struct slice stamp; /* time_ns as the engine wrote it */
	struct slice attributes; /* "a=b,c=d" from log options such as `labels`; may be empty */
	struct slice text; /* the line's text, or the first part of a long line */
};

struct log_reader {
	struct cli *cli;
	void *context;
	/* Appends the line's prefix. Returns CLI_OUT or CLI_ERR, or 0 to omit the line. */
	int (*begin_line)(void *context, const struct log_line *line, struct buf *out);
	/* Returns true to end a followed stream. Called at least every LOG_READER_IDLE_MS; may be
	 * NULL. */
	bool (*is_over)(void *context);
	bool replaces_text; /* begin_line appends the whole line, not only a prefix */
	size_t tail; /* print only this many past lines, over all tasks; 0 prints all */
	struct map tasks; /* private; at first zeroed */
};

enum { LOG_READER_IDLE_MS = 200 };

/* Prints one stream; a reader may print several. path: a route for logs, with a query that selects
 * the lines. Errors as cli_call, or ERR_IO with msg if the stream lacks lines. */
[[nodiscard]] int log_reader_print(struct log_reader *r, const char *path, bool follows,
				   struct errmsg *msg);
void log_reader_done(struct log_reader *r);
/* Checks the value of --tail, which may be NULL. 0, or ERR_INVALID with msg. */
[[nodiscard]] int log_reader_check_tail(const char *tail, struct errmsg *msg);
/* Converts the value of --until, a time or a duration before now. 0, or ERR_INVALID with msg. */
[[nodiscard]] int log_reader_parse_until(struct cli *cli, const char *text, int64_t *ns,
					 struct errmsg *msg);
#endif
