/* Implements escapes.h. The output must not form a sequence from bytes that a dropped sequence has
 * separated, so only whole characters pass. */
#include "applets/cli/escapes.h"
#include "applets/cli/cli.h"

#define COLOURS_OFF "\033[0m"

/* Returns the length of the control sequence at the start (ECMA-48, 5.4), or 0. */
static size_t measure_sequence(struct slice text, int *is_colour)
{
	size_t n = 2;

	if (!slice_has_prefix(text, "\033["))
		return 0;
	while (n < text.len && text.data[n] >= '0' && text.data[n] <= ';')
		n++;
	*is_colour = n < text.len && text.data[n] == 'm';
	while (n < text.len && text.data[n] >= ' ' && text.data[n] <= '?')
		n++;
	return n < text.len && text.data[n] >= '@' && text.data[n] <= '~' ? n + 1 : 0;
}

/* Returns the length of the character at the start; 0 if it is not UTF-8: such a byte may be
 * a C1 control. */
static size_t measure_character(struct slice text)
{
	uint8_t first = (uint8_t)text.data[0];
	size_t n = first < 0xc2 || first > 0xf4 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;

	for (size_t i = 1; i < n; i++) {
		if (i == text.len || ((uint8_t)text.data[i] & 0xc0) != 0x80)
			return 0;
	}
	return first >= 0x80 && n == 1 ? 0 : n;
}

static int is_layout(struct slice text)
{
	return text.data[0] == '\n' || text.data[0] == '\t' || slice_has_prefix(text, "\r\n");
}

void escapes_filter(struct slice text, struct buf *out)
{
	int is_coloured = 0;

	while (text.len) {
		int is_colour = 0;
		size_t n = measure_sequence(text, &is_colour);

		if (is_coloured && (slice_is(text, "\n") || slice_is(text, "\r\n"))) {
			buf_add_str(out, COLOURS_OFF);
			is_coloured = 0;
		}
		if (n && is_colour) {
			buf_add(out, text.data, n);
			is_coloured = n > 3 && !slice_has_prefix(text, COLOURS_OFF);
		} else if (!n && !is_layout(text) &&
			   (slice_control(text) || !measure_character(text))) {
			n = measure_character(text) ? measure_character(text) : 1;
			buf_add_char(out, '?');
		} else if (!n) {
			n = measure_character(text);
			buf_add(out, text.data, n);
		}
		text = slice_skip(text, n);
	}
	if (is_coloured)
		buf_add_str(out, COLOURS_OFF);
}

void escapes_write(struct cli *cli, int to, struct slice text)
{
	struct buf shown;

	if (!(to == CLI_OUT ? cli->out_is_tty : cli->err_is_tty)) {
		cli->write(cli, to, text);
		return;
	}
	buf_init(&shown, text.len + 2 * sizeof(COLOURS_OFF));
	escapes_filter(text, &shown);
	cli->write(cli, to, buf_slice(&shown));
	buf_done(&shown);
}
