/* Implements log_order.h. */
#include "applets/lib/cli/log_order.h"
#include <stdlib.h>

enum { WRITE_BYTES = 64 << 10 };

struct held_line {
	int64_t time_ns;
	uint32_t offset, len; /* the line's position in log_order's `text` */
	int to;
};

void log_order_init(struct log_order *o, struct cli *cli)
{
	*o = (struct log_order){ .tail = SIZE_MAX, .cli = cli };
	buf_init(&o->text, 4 * (size_t)LOG_ORDER_BYTES_MAX);
	buf_init(&o->due, 4 * (size_t)LOG_ORDER_BYTES_MAX);
	buf_init(&o->lines, 2 * (size_t)LOG_ORDER_BYTES_MAX);
}

static int compare_held_lines(const void *left, const void *right)
{
	const struct held_line *a = left, *b = right;

	if (a->time_ns != b->time_ns)
		return a->time_ns < b->time_ns ? -1 : 1;
	return (a->offset > b->offset) - (a->offset < b->offset);
}

static void write_due_text(struct log_order *o)
{
	if (o->due.len)
		o->cli->write(o->cli, o->due_to, buf_slice(&o->due));
	buf_reset(&o->due);
}

/* Collects text for one large write. A write for each line would take most of a command's time. */
static void add_due_text(struct log_order *o, int to, struct slice text)
{
	if (to != o->due_to || o->due.len >= WRITE_BYTES)
		write_due_text(o);
	o->due_to = to;
	buf_add_slice(&o->due, text);
}

static void print_held_lines(struct log_order *o)
{
	struct held_line *all = (void *)o->lines.data;
	const size_t count = o->lines.len / sizeof(*all);
	size_t sorted = 1;

	while (sorted < count && all[sorted - 1].time_ns <= all[sorted].time_ns)
		sorted++;
	if (sorted < count)
		qsort(all, count, sizeof(*all), compare_held_lines);
	for (size_t i = 0; i < count; i++) {
		if (count - i <= o->tail || all[i].to != CLI_OUT)
			add_due_text(o, all[i].to,
				     (struct slice){ o->text.data + all[i].offset, all[i].len });
	}
	write_due_text(o);
	buf_done(&o->text);
	buf_done(&o->lines);
}

void log_order_add(struct log_order *o, int64_t time_ns, int to, struct slice prefix,
		   struct slice text)
{
	const struct held_line line = { time_ns, (uint32_t)o->text.len,
					(uint32_t)(prefix.len + text.len), to };

	if (o->is_live) {
		add_due_text(o, to, prefix);
		add_due_text(o, to, text);
		return;
	}
	buf_add_slice(&o->text, prefix);
	buf_add_slice(&o->text, text);
	buf_add(&o->lines, &line, sizeof(line));
	if (o->text.len + o->lines.len >= LOG_ORDER_BYTES_MAX)
		print_held_lines(o);
}

void log_order_follow(struct log_order *o)
{
	const uint64_t now_ms = o->cli->now_ms(o->cli);

	write_due_text(o);
	if (!o->lines.len)
		return;
	if (!o->seen_bytes)
		o->first_ms = now_ms;
	if (o->seen_bytes != o->lines.len)
		o->last_ms = now_ms;
	o->seen_bytes = o->lines.len;
	if (now_ms - o->last_ms >= LOG_ORDER_IDLE_MS || now_ms - o->first_ms >= LOG_ORDER_WAIT_MS) {
		print_held_lines(o);
		o->is_live = 1;
	}
}

void log_order_done(struct log_order *o)
{
	print_held_lines(o);
	buf_done(&o->due);
}
