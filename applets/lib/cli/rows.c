#include <string.h>

#include "applets/lib/cli/format.h"
#include "applets/lib/cli/rows.h"
#include "base/ascii.h"
#include "base/timefmt.h"
#include "codec/json.h"

enum {
	CELL_MIN = 10,		/* with its padding, as in docker's tables */
	CELL_GAP = 3,
	ID_SHOWN = 12,
};

void rows_init(struct rows *r, struct arena *a, const struct column *columns, unsigned width)
{
	*r = (struct rows){ .arena = a, .columns = columns, .width = width };
}

const char **rows_add(struct rows *r)
{
	const char **row;

	if (r->count == r->capacity) {
		uint32_t capacity = r->capacity ? r->capacity * 2 : 16;
		const char **cells = arena_array(r->arena, (size_t)capacity * r->width,
			sizeof(*cells));

		if (r->count)
			memcpy(cells, r->cells, (size_t)r->count * r->width * sizeof(*cells));
		r->cells = cells;
		r->capacity = capacity;
	}
	row = r->cells + (size_t)r->count++ * r->width;
	for (unsigned i = 0; i < r->width; i++)
		row[i] = "";
	return row;
}

/* Counts the characters of a UTF-8 text. */
static size_t count_characters(const char *text)
{
	size_t n = 0;

	for (; *text; text++)
		n += ((unsigned char)*text & 0xc0) != 0x80;
	return n;
}

static size_t column_width(const struct rows *r, unsigned column)
{
	size_t width = count_characters(r->columns[column].title);

	for (uint32_t i = 0; i < r->count; i++) {
		size_t n = count_characters(r->cells[(size_t)i * r->width + column]);

		if (n > width)
			width = n;
	}
	width += CELL_GAP;
	return width < CELL_MIN ? CELL_MIN : width;
}

void rows_add_text(struct buf *out, const char *text)
{
	struct slice rest = slice_of(text);

	while (rest.len)
		buf_add_char(out, slice_cut_shown(&rest));
}

static void add_cell(const struct rows *r, unsigned column, const char *text, size_t width,
		     struct buf *out)
{
	rows_add_text(out, text);
	if (column + 1 == r->width) {
		buf_add_char(out, '\n');
		return;
	}
	for (size_t n = count_characters(text); n < width; n++)
		buf_add_char(out, ' ');
}

static void write_table(const struct rows *r, struct buf *out)
{
	size_t *widths = arena_array(r->arena, r->width, sizeof(*widths));

	for (unsigned k = 0; k < r->width; k++)
		widths[k] = column_width(r, k);
	for (unsigned k = 0; k < r->width; k++)
		add_cell(r, k, r->columns[k].title, widths[k], out);
	for (uint32_t i = 0; i < r->count; i++)
		for (unsigned k = 0; k < r->width; k++)
			add_cell(r, k, r->cells[(size_t)i * r->width + k], widths[k], out);
}

/* Returns the column with the next field name after `last` in alphabetical order, or width. */
static unsigned next_field(const struct rows *r, const char *last)
{
	unsigned best = r->width;

	for (unsigned k = 0; k < r->width; k++) {
		const char *field = r->columns[k].field;

		if (last && strcmp(field, last) <= 0)
			continue;
		if (best == r->width || strcmp(field, r->columns[best].field) < 0)
			best = k;
	}
	return best;
}

/* Writes JSON with sorted members, like docker, whose JSON comes from a Go map. */
static void write_json_row(const struct rows *r, const char *const *cells, struct buf *out)
{
	const char *last = NULL;
	struct json_writer w;

	json_begin(&w, out);
	json_open_object(&w);
	for (unsigned k = next_field(r, last); k < r->width; k = next_field(r, last)) {
		last = r->columns[k].field;
		json_write_key(&w, last);
		if (cells && (r->json_columns >> k & 1))
			json_write_raw(&w, slice_of(cells[k]));
		else
			json_write_str(&w, cells ? cells[k] : r->columns[k].title);
	}
	json_close_object(&w);
	buf_add_char(out, '\n');
}

void rows_write(const struct rows *r, enum rows_form form, struct buf *out)
{
	switch (form) {
	case ROWS_TABLE:
		write_table(r, out);
		break;
	case ROWS_TEMPLATE:
		write_json_row(r, NULL, out);
		/* fall through */
	case ROWS_JSON:
		for (uint32_t i = 0; i < r->count; i++)
			write_json_row(r, r->cells + (size_t)i * r->width, out);
		break;
	case ROWS_QUIET:
		for (uint32_t i = 0; i < r->count; i++) {
			rows_add_text(out, r->cells[(size_t)i * r->width]);
			buf_add_char(out, '\n');
		}
		break;
	}
}

int rows_form(const struct rows_options *o, enum rows_form *form, struct errmsg *msg)
{
	if (o->quiet > 0)
		*form = ROWS_QUIET;
	else if (!o->format || strcmp(o->format, "table") == 0)
		*form = ROWS_TABLE;
	else if (strcmp(o->format, "json") == 0)
		*form = ROWS_JSON;
	else if (format_is_template(o->format))
		*form = ROWS_TEMPLATE;
	else
		return errmsg_set(msg, ERR_INVALID, "--format: \"%s\" is not table, json or a "
			"template such as {{.Name}}", o->format);
	return 0;
}

int rows_finish(const struct rows_options *o, struct arena *a, struct buf *out,
		struct errmsg *msg)
{
	enum rows_form form;

	return rows_form(o, &form, msg) == 0 && form == ROWS_TEMPLATE ?
		format_rows(a, o->format, out, msg) : 0;
}

const char *rows_ago(struct arena *a, int64_t then_ns, int64_t now_ns)
{
	char words[TIME_TEXT_MAX];

	duration_words(now_ns > then_ns ? now_ns - then_ns : 0, words);
	*words = ascii_lower(*words);
	return arena_printf(a, "%s ago", words);
}

const char *rows_id(struct arena *a, const char *id, int no_trunc)
{
	struct slice s = slice_of(id);

	if (!id)
		return "";
	if (no_trunc > 0 || s.len <= ID_SHOWN)
		return id;
	return arena_str(a, (struct slice){ s.data, ID_SHOWN });
}

/* Compares the numbers at both places and skips them. */
static int compare_numbers(const char **a, const char **b)
{
	size_t na, nb;
	int order;

	for (; **a == '0' && ascii_is_digit((*a)[1]);)
		(*a)++;
	for (; **b == '0' && ascii_is_digit((*b)[1]);)
		(*b)++;
	for (na = 0; ascii_is_digit((*a)[na]);)
		na++;
	for (nb = 0; ascii_is_digit((*b)[nb]);)
		nb++;
	order = na != nb ? (na < nb ? -1 : 1) : memcmp(*a, *b, na);
	*a += na;
	*b += nb;
	return order;
}

int rows_compare_names(const char *a, const char *b)
{
	const char *whole_a = a, *whole_b = b;

	while (*a && *b) {
		if (ascii_is_digit(*a) && ascii_is_digit(*b)) {
			int order = compare_numbers(&a, &b);

			if (order)
				return order;
		} else if (*a != *b) {
			return (unsigned char)*a < (unsigned char)*b ? -1 : 1;
		} else {
			a++;
			b++;
		}
	}
	if (*a || *b)
		return *a ? 1 : -1;
	return strcmp(whole_a, whole_b);
}

const char *rows_labels(struct arena *a, const struct json *object)
{
	const char *text = "";

	for (const struct json *m = json_first(json_get(object, "Labels")); m; m = json_next(m))
		text = arena_printf(a, "%s%s%.*s=%.*s", text, *text ? "," : "",
				    SLICE_ARGS(json_key(m)), SLICE_ARGS(json_string(m)));
	return text;
}
