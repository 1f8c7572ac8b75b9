/* log_order.h - prints the past lines of several tasks in order of time. Pure.
 *
 * The nodes send their tasks' logs side by side. So the lines are held until the stream ends, or
 * until a followed stream has caught up. From then on, lines are printed as they come.
 */
#ifndef SB_APPLETS_CLI_LOG_ORDER_H
#define SB_APPLETS_CLI_LOG_ORDER_H
#include "applets/lib/cli/cli.h"

enum {
	LOG_ORDER_BYTES_MAX = 64 << 20, /* a longer log is sorted in parts of this size */
	/* a followed stream has caught up after this time without a line */
	LOG_ORDER_IDLE_MS = 300,
	/* a followed stream also counts as caught up this long after its first line */
	LOG_ORDER_WAIT_MS = 2000,
};

struct log_order {
	size_t tail; /* optional: print only this many of the last held lines of CLI_OUT */
	struct cli *cli; /* private, as are the following */
	struct buf text, lines; /* the text and the index of the held lines */
	struct buf due; /* the text collected for the next write */
	int due_to;
	uint64_t first_ms, last_ms;
	size_t seen_bytes; /* the size of `lines` at last_ms */
	int is_live;
};

/* Borrows cli, which prints the lines. */
void log_order_init(struct log_order *o, struct cli *cli);
/* Copies a line for CLI_OUT or CLI_ERR. Lines with the same time keep their order. */
void log_order_add(struct log_order *o, int64_t time_ns, int to, struct slice prefix,
		   struct slice text);
/* Prints the added lines if the stream has caught up. Call it after each piece of a followed
 * stream, and whenever the stream is idle. */
void log_order_follow(struct log_order *o);
/* Prints the held lines, and frees the memory. */
void log_order_done(struct log_order *o);
#endif
