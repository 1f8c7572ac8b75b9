/* Implements log_order.h. */
#include "applets/cli/log_order.h"
#include <stdlib.h>

struct held_line {
	int64_t time_ns;
	uint32_t offset, len; /* in the text */
	int to;
};

void log_order_init(struct log_order *o, struct cli *cli)
{
	*o = (struct log_order){ .cli = cli };
	buf_init(&o->text, 2 * (size_t)LOG_ORDER_BYTES_MAX);
	buf_init(&o->lines, 2 * (size_t)LOG_ORDER_BYTES_MAX);
}

static int compare_held_lines(const void *left, const void *right)
{
	const struct held_line *a = left, *b = right;

	if (a->time_ns != b->time_ns)
		return a->time_ns < b->time_ns ? -1 : 1;
	return (a->offset > b->offset) - (a->offset < b->offset);
}

static void print_held_lines(struct log_order *o)
{
	struct held_line *all = (void *)o->lines.data;
	const size_t count = o->lines.len / sizeof(*all);

	if (count)
		qsort(all, count, sizeof(*all), compare_held_lines);
	for (size_t i = 0; i < count; i++)
		o->cli->write(o->cli, all[i].to,
			      (struct slice){ o->text.data + all[i].offset, all[i].len });
	buf_done(&o->text);
	buf_done(&o->lines);
}

void log_order_add(struct log_order *o, int64_t time_ns, int to, struct slice text)
{
	const struct held_line line = { time_ns, (uint32_t)o->text.len, (uint32_t)text.len, to };

	if (o->is_live || !text.len) {
		o->cli->write(o->cli, to, text);
		return;
	}
	o->last_ms = o->cli->now_ms(o->cli);
	if (!o->lines.len)
		o->first_ms = o->last_ms;
	buf_add_slice(&o->text, text);
	buf_add(&o->lines, &line, sizeof(line));
	if (o->text.len + o->lines.len >= LOG_ORDER_BYTES_MAX)
		print_held_lines(o);
}

void log_order_follow(struct log_order *o)
{
	const uint64_t now_ms = o->cli->now_ms(o->cli);

	if (o->lines.len &&
	    (now_ms - o->last_ms >= LOG_ORDER_IDLE_MS || now_ms - o->first_ms >= LOG_ORDER_WAIT_MS))
		log_order_done(o);
}

void log_order_done(struct log_order *o)
{
	print_held_lines(o);
	o->is_live = 1;
}
