/* Implements format.h. */
#include <string.h>

#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/format.h"
#include "applets/lib/cli/rows.h"
#include "codec/template.h"

int format_is_template(const char *text)
{
	return strstr(text, "{{") != NULL;
}

/* Returns text with \t and \n replaced by the characters. */
static struct slice unescape_format(struct arena *a, struct slice text)
{
	char *out = arena_str(a, text);
	size_t n = 0;

	for (size_t i = 0; i < text.len; i++) {
		char next = i + 1 < text.len ? text.data[i + 1] : 0;

		out[n] = text.data[i];
		if (text.data[i] == '\\' && (next == 't' || next == 'n')) {
			out[n] = next == 't' ? '\t' : '\n';
			i++;
		}
		n++;
	}
	return (struct slice){ out, n };
}

/* Appends one row to out. */
static int format_row(struct arena *a, struct slice text, struct slice line, struct buf *out,
		      struct errmsg *msg)
{
	struct template_data data = { .missing = TEMPLATE_MISSING_FAILS };
	int err = cli_parse_shown(a, line, &data.dot, msg);

	return err < 0 ? err : template_run(a, text, &data, out, msg);
}

static unsigned count_tabs(struct slice s)
{
	unsigned n = 0;

	for (size_t i = 0; i < s.len; i++)
		n += s.data[i] == '\t';
	return n;
}

/* Aligns rows whose cells are separated by tabs; the first one has the headings. */
static void align_rows(struct arena *a, struct slice lines, struct buf *out)
{
	struct slice line = slice_cut(&lines, '\n');
	unsigned width = count_tabs(line) + 1;
	struct column *columns = arena_array(a, width, sizeof(*columns));
	struct rows rows;

	for (unsigned i = 0; i < width; i++)
		columns[i].title = arena_str(a, slice_cut(&line, '\t'));
	rows_init(&rows, a, columns, width);
	while (lines.len) {
		const char **row = rows_add(&rows);

		line = slice_cut(&lines, '\n');
		for (unsigned i = 0; i < width && line.data; i++)
			row[i] = arena_str(a, slice_cut(&line, '\t'));
	}
	rows_write(&rows, ROWS_TABLE, out);
}

int format_rows(struct arena *a, const char *format, struct buf *lines, struct errmsg *msg)
{
	struct slice rest = arena_copy(a, buf_slice(lines)), text = slice_of(format);
	int is_table = slice_has_prefix(text, "table"), err = 0;

	if (is_table)
		text = slice_trim((struct slice){ text.data + 5, text.len - 5 });
	else
		slice_cut(&rest, '\n');		/* the headings */
	text = unescape_format(a, text);
	buf_reset(lines);
	while (rest.len && err == 0) {
		err = format_row(a, text, slice_cut(&rest, '\n'), lines, msg);
		buf_add_char(lines, '\n');
	}
	if (err < 0) {
		buf_reset(lines);
		return errmsg_prefix(msg, err, "--format");
	}
	if (is_table) {
		rest = arena_copy(a, buf_slice(lines));
		buf_reset(lines);
		align_rows(a, rest, lines);
	}
	return 0;
}

int format_object(struct arena *a, const char *format, const struct json *object, struct buf *out,
		  struct errmsg *msg)
{
	struct template_data data = { .dot = object, .missing = TEMPLATE_MISSING_EMPTY };
	int err = template_run(a, slice_of(format), &data, out, msg);

	if (err < 0)
		return errmsg_prefix(msg, err, "--format");
	buf_add_char(out, '\n');
	return 0;
}
