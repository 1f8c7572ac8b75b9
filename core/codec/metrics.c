/* Implements metrics.h. One invalid byte in a label would make Prometheus refuse all metrics. */
#include "codec/metrics.h"
#include <stdarg.h>

enum { FIRST_BUCKET_US = 250, MILLION = 1000000 };

void metrics_family(struct metrics *m, const char *about)
{
	struct slice help = slice_of(about), name = slice_cut(&help, ' ');
	struct slice type = slice_cut(&help, ' ');

	m->name = name;
	m->is_micro = memmem(name.data, name.len, "_seconds", 8) ||
		      memmem(name.data, name.len, "_load", 5);
	buf_printf(m->out, "# HELP %.*s %s\n# TYPE %.*s %.*s\n", (int)name.len, about, help.data,
		   (int)name.len, about, (int)type.len, type.data);
}

static void add_millionths(struct buf *out, int64_t value)
{
	buf_printf(out, "%jd.%06jd", value / MILLION, value % MILLION);
}

static void add_label_value(struct buf *out, const char *text)
{
	for (int i = 0; text && text[i] && i < METRICS_LABEL_MAX; i++) {
		if (text[i] == '"' || text[i] == '\\')
			buf_add_char(out, '\\');
		buf_add_char(out, text[i] < ' ' || text[i] > '~' ? '?' : text[i]);
	}
}

void metrics_sample(struct metrics *m, int64_t value, const char *labels, ...)
{
	struct slice names = slice_of(labels);
	va_list values;

	buf_add_slice(m->out, m->name);
	va_start(values, labels);
	for (char before = '{'; names.len; before = ',') {
		buf_add_char(m->out, before);
		buf_add_slice(m->out, slice_cut(&names, ' '));
		buf_add_str(m->out, "=\"");
		add_label_value(m->out, va_arg(values, const char *));
		buf_add_char(m->out, '"');
	}
	va_end(values);
	buf_add_str(m->out, *labels ? "} " : " ");
	(m->is_micro ? add_millionths : buf_add_i64)(m->out, value);
	buf_add_char(m->out, '\n');
}

void metrics_single(struct metrics *m, const char *about, int64_t value)
{
	metrics_family(m, about);
	metrics_sample(m, value, "");
}

void metrics_observe(struct metrics_histogram *h, uint64_t us)
{
	int i = 0;

	while (i < METRICS_BUCKETS - 1 && us > (uint64_t)FIRST_BUCKET_US << 2 * i)
		i++;
	h->counts[i]++;
	h->sum_us += (int64_t)us;
}

void metrics_histogram(struct metrics *m, const char *about, const struct metrics_histogram *h)
{
	int64_t count = 0;

	metrics_family(m, about);
	for (int i = 0; i < METRICS_BUCKETS; i++) {
		count += h->counts[i];
		buf_printf(m->out, "%.*s_bucket{le=\"", (int)m->name.len, about);
		if (i < METRICS_BUCKETS - 1)
			add_millionths(m->out, FIRST_BUCKET_US << 2 * i);
		else
			buf_add_str(m->out, "+Inf");
		buf_printf(m->out, "\"} %jd\n", count);
	}
	buf_printf(m->out, "%.*s_sum ", (int)m->name.len, about);
	add_millionths(m->out, h->sum_us);
	buf_printf(m->out, "\n%.*s_count %jd\n", (int)m->name.len, about, count);
}
