/* Implements dotenv.h. A line that cannot be read may be a part of a password, so messages give
 * its number and never its text. */
#include "applets/stack/load/dotenv.h"
#include <string.h>
#include "base/ascii.h"

#define UNUSED_NOTE " was not saved, as the project does not use it"

enum { INGREDIENTS_MAX = 64 }; /* more variables than a real value has */

struct reader {
	struct dotenv *file;
	struct slice rest;
	const char *counted; /* the byte up to which `line` has been counted */
	unsigned line;
	struct errmsg *msg;
	struct strings read; /* the variables that the present value has read */
};

/* Returns the length of a blank at the start of s, or 0. With is_any, LF and Unicode's spaces are
 * blanks, too. */
static size_t blank_length(struct slice s, int is_any)
{
	static const char *const wide[] = {
		"\xe1\x9a\x80", "\xe2\x80\xa8", "\xe2\x80\xa9",
		"\xe2\x80\xaf", "\xe2\x81\x9f", "\xe3\x80\x80",
	};

	if (s.len && s.data[0] && strchr(" \t\v\f\r\n", s.data[0]))
		return is_any || s.data[0] != '\n';
	if (slice_has_prefix(s, "\xc2\x85") || slice_has_prefix(s, "\xc2\xa0"))
		return 2;
	if (!is_any || s.len < 3 || (uint8_t)s.data[0] < 0xe1)
		return 0;
	for (size_t i = 0; i < sizeof(wide) / sizeof(*wide); i++)
		if (slice_has_prefix(s, wide[i]))
			return 3;
	return slice_has_prefix(s, "\xe2\x80") && (uint8_t)s.data[2] <= 0x8a ? 3 : 0;
}

static struct slice after_blanks(struct slice s, int is_any)
{
	for (size_t n = blank_length(s, is_any); n; n = blank_length(s, is_any))
		s = slice_skip(s, n);
	return s;
}

static struct slice before_blanks(struct slice s)
{
	size_t end = 0;

	for (size_t i = 0; i < s.len;) {
		size_t n = blank_length(slice_skip(s, i), 1);

		i += n ? n : 1;
		end = n ? end : i;
	}
	return (struct slice){ s.data, end };
}

static void count_lines_to(struct reader *r, const char *at)
{
	for (; r->counted < at; r->counted++)
		r->line += *r->counted == '\n';
}

static int refuse_entry(struct reader *r, const char *why)
{
	return errmsg_set(r->msg, ERR_INVALID, "%s:%u: %s", r->file->path, r->line, why);
}

static void warn_of_line(struct dotenv *d, unsigned number, const char *what)
{
	struct errmsg line;

	if (d->warnings.count == DOTENV_WARNINGS_MAX)
		return;
	errmsg_set(&line, 0, "%s:%u: %s", d->path, number, what);
	d->warnings =
		strings_with(d->arena, &d->warnings, arena_str(d->arena, slice_of(line.text)));
}

/* Skips blanks and comments. Returns true if an entry follows. */
static bool find_env_entry(struct reader *r)
{
	for (r->rest = after_blanks(r->rest, 1); r->rest.len; r->rest = after_blanks(r->rest, 1)) {
		count_lines_to(r, r->rest.data);
		if (r->rest.data[0] != '#')
			return true;
		(void)slice_cut(&r->rest, '\n'); /* a comment */
	}
	return false;
}

/* Reads a name and its separator. Returns 1 if a value follows, else 0 or an error. */
static int take_entry_name(struct reader *r, struct slice *name)
{
	struct slice s = r->rest;
	size_t n = 0;

	if (s.len > 6 && slice_has_prefix(s, "export") && ascii_is_blank(s.data[6]))
		s = after_blanks(slice_skip(s, 6), 0);
	for (; n < s.len && !strchr("=:\n", s.data[n]); n++)
		if (!ascii_is_alnum(s.data[n]) && (uint8_t)s.data[n] < 0x80 &&
		    !strchr("_.-[] \t\v\f\r", s.data[n]))
			return refuse_entry(r, "is not NAME=value: a name has letters, digits and "
					       "_ . - [ ]");
	*name = before_blanks((struct slice){ s.data, n });
	if (slice_find(*name, ' ') < name->len)
		return refuse_entry(r, "is not NAME=value: a name has no blank");
	r->rest = after_blanks(slice_skip(s, n + (n < s.len)), 0);
	if (n == s.len || s.data[n] == '\n')
		return 0;
	return name->len ? 1 : refuse_entry(r, "the variable has no name");
}

/* Takes a quoted text. Only an escaped quote loses its backslash. */
static int take_quoted(struct reader *r, struct buf *out)
{
	struct slice s = r->rest;

	for (size_t i = 1; i < s.len; i++) {
		if (s.data[i] == s.data[0]) {
			r->rest = slice_skip(s, i + 1);
			return 0;
		}
		if (s.data[i] == '\\' && i + 1 < s.len) {
			i++;
			if (s.data[i] != s.data[0])
				buf_add_char(out, '\\');
		}
		buf_add_char(out, s.data[i]);
	}
	return refuse_entry(r, "the value's quote is not closed");
}

/* Appends what \0 and up to three digits mean, and returns the rest. s: the text after \0. */
static struct slice put_octal_escape(struct slice s, struct buf *out)
{
	unsigned code = 0;
	size_t n = 0;

	while (n < 3 && n < s.len && s.data[n] >= '0' && s.data[n] <= '7')
		code = code * 8 + (unsigned)(s.data[n++] - '0');
	if (n < 3 || code > 0xff) {
		buf_add_char(out, '\\');
		return s;
	}
	if (code >= 0x80)
		buf_add_char(out, (char)(0xc0 | code >> 6));
	buf_add_char(out, (char)(code >= 0x80 ? 0x80 | (code & 0x3f) : code));
	return slice_skip(s, n);
}

static void put_unescaped(struct slice s, struct buf *out)
{
	static const char letters[] = "abfnrtv\"\\", meanings[] = "\a\b\f\n\r\t\v\"\\";

	while (s.len) {
		char next = s.len > 1 && s.data[0] == '\\' ? s.data[1] : '\0';
		const char *letter = next ? strchr(letters, next) : NULL;

		if (next == '0') {
			s = put_octal_escape(slice_skip(s, 2), out);
		} else if (next == '$') {
			buf_add_str(out, "$$");
			s = slice_skip(s, 2);
		} else {
			buf_add_char(out, letter ? meanings[letter - letters] : s.data[0]);
			s = slice_skip(s, letter ? 2 : 1);
		}
	}
}

static const char *find_dotenv_variable(void *context, const char *name)
{
	struct reader *r = context;
	const struct dotenv *d = r->file;
	const char *value = d->outside.get(d->outside.context, name);

	if (d->ingredients && r->read.count < INGREDIENTS_MAX && !strings_have(&r->read, name))
		r->read = strings_with(d->arena, &r->read, arena_str(d->arena, slice_of(name)));
	return value ? value : map_get(d->values, slice_of(name));
}

static int put_expanded(struct reader *r, struct slice name, struct slice text, struct buf *out)
{
	const struct variables all = { r, find_dotenv_variable, DIALECT_COMPOSE };
	struct slice unset;

	if (interpolate(&all, text, out, &unset, r->msg) < 0)
		return errmsg_prefix(r->msg, ERR_INVALID, "%s:%u", r->file->path, r->line);
	if (unset.len)
		warn_of_line(r->file, r->line,
			     arena_printf(r->file->arena,
					  "%.*s uses a variable that is not set: taken as "
					  "empty; a plain $ needs single quotes",
					  SLICE_SHOWN(name)));
	return 0;
}

static int take_entry_value(struct reader *r, struct slice name, struct buf *out)
{
	struct buf quoted, plain;
	struct slice text;
	int err;

	if (slice_has_prefix(r->rest, "'"))
		return take_quoted(r, out);
	if (!slice_has_prefix(r->rest, "\"")) {
		const char *comment;

		text = slice_cut(&r->rest, '\n');
		comment = text.len ? memmem(text.data, text.len, " #", 2) : NULL;
		text.len = comment ? (size_t)(comment - text.data) : text.len;
		return put_expanded(r, name, before_blanks(text), out);
	}
	buf_init(&quoted, r->rest.len);
	buf_init(&plain, r->rest.len);
	err = take_quoted(r, &quoted);
	put_unescaped(buf_slice(&quoted), &plain);
	if (err == 0)
		err = put_expanded(r, name, buf_slice(&plain), out);
	buf_wipe(&quoted);
	buf_wipe(&plain);
	return err;
}

static int store_entry(struct reader *r, struct slice name, const struct buf *value)
{
	struct dotenv *d = r->file;

	if (value->failed)
		return errmsg_set(r->msg, ERR_LIMIT,
				  "%s:%u: the values add up to more than %d bytes", d->path,
				  r->line, DOTENV_BYTES_MAX);
	if (slice_find(buf_slice(value), '\0') < value->len)
		return refuse_entry(r, "the value contains a NUL");
	d->bytes += value->len;
	map_set(d->values, name, arena_str(d->arena, buf_slice(value)));
	if (d->ingredients && !d->outside.get(d->outside.context, arena_str(d->arena, name))) {
		struct strings *read = arena_new(d->arena, sizeof(*read));

		*read = r->read;
		map_set(d->ingredients, name, read);
	}
	r->read = (struct strings){};
	if (d->lines) {
		unsigned *line = arena_new(d->arena, sizeof(*line));

		*line = r->line;
		map_set(d->lines, name, line);
	}
	return 0;
}

static int read_entry(struct reader *r)
{
	struct dotenv *d = r->file;
	const char *given = "";
	struct slice name = { NULL, 0 };
	struct buf value;
	int err = take_entry_name(r, &name);

	buf_init(&value, DOTENV_BYTES_MAX - d->bytes);
	if (err == 0) {
		given = d->outside.get(d->outside.context, arena_str(d->arena, name));
		buf_add_slice(&value, slice_of(given));
	} else if (err > 0) {
		err = take_entry_value(r, name, &value);
	}
	if (err == 0 && given)
		err = store_entry(r, name, &value);
	buf_wipe(&value);
	return err;
}

unsigned dotenv_find_cr(struct slice text)
{
	for (unsigned number = 1; text.len; number++) {
		struct slice line = slice_trim(slice_cut(&text, '\n'));

		if (slice_find(line, '\r') < line.len)
			return number;
	}
	return 0;
}

int dotenv_read(struct dotenv *d, struct slice text, struct errmsg *msg)
{
	struct reader r = { .file = d, .rest = text, .counted = text.data, .line = 1, .msg = msg };
	size_t nul = slice_find(text, '\0');
	int err = 0;

	if (nul < text.len) {
		count_lines_to(&r, text.data + nul);
		return refuse_entry(&r, "contains a NUL byte: save the file as UTF-8");
	}
	if (dotenv_find_cr(text))
		warn_of_line(d, dotenv_find_cr(text), DOTENV_CR);
	if (slice_has_prefix(text, "\xef\xbb\xbf"))
		r.rest = slice_skip(text, 3);
	while (err == 0 && find_env_entry(&r))
		err = read_entry(&r);
	return err;
}

/* ---- unused entries ---- */

struct env_entry {
	struct slice name, text; /* the text is the whole entry */
	int is_used;
};

/* Returns a struct env_entry for each variable that the env file's text defines. */
static struct list list_env_entries(struct arena *a, struct slice text)
{
	const int has_mark = slice_has_prefix(text, "\xef\xbb\xbf");
	struct errmsg ignored = { "" };
	struct reader r = { .file = &(struct dotenv){ .arena = a, .path = "" },
			    .rest = slice_skip(text, has_mark ? 3 : 0),
			    .counted = text.data,
			    .msg = &ignored };
	struct list all = { 0 };
	struct buf value;

	buf_init(&value, text.len);
	while (find_env_entry(&r)) {
		struct env_entry e = { .text = r.rest };
		const int has_value = take_entry_name(&r, &e.name);
		const int is_quoted =
			slice_has_prefix(r.rest, "'") || slice_has_prefix(r.rest, "\"");

		if (has_value < 0 || (has_value && is_quoted && take_quoted(&r, &value) < 0))
			break;
		if (has_value && !is_quoted)
			r.rest = slice_skip(r.rest, slice_find(r.rest, '\n'));
		e.text.len -= r.rest.len;
		all.items = arena_grow(a, all.items, all.count, sizeof(e));
		*LIST_AT(&all, struct env_entry, all.count++) = e;
	}
	buf_wipe(&value);
	return all;
}

static bool is_name_byte(char c)
{
	return ascii_is_alnum(c) || c == '_';
}

static bool has_word(const struct strings *texts, const char *word)
{
	for (uint32_t i = 0; *word && i < texts->count; i++) {
		const char *text = texts->items[i];

		for (const char *at = strstr(text, word); at; at = strstr(at + 1, word)) {
			if ((at == text || !is_name_byte(at[-1])) &&
			    !is_name_byte(at[strlen(word)]))
				return true;
		}
	}
	return false;
}

/* Returns the name of the entry that a line has commented out, as in "# KEY=old"; or no name. */
static struct slice find_disabled_name(struct slice line)
{
	struct slice name = { line.data, slice_find(line, '=') };
	size_t start = name.len;

	if (name.len == line.len)
		return SLICE("");
	while (start && is_name_byte(name.data[start - 1]))
		start--;
	const struct slice before = slice_trim((struct slice){ line.data, start });
	const struct slice words = slice_trim(slice_skip(before, before.len ? 1 : 0));

	if (!slice_has_prefix(before, "#") || (words.len && !slice_is(words, "export")))
		return SLICE("");
	return slice_skip(name, start);
}

/* Adds the blanks and comments between two entries, without the values of disabled entries. */
static void add_env_comments(struct buf *out, struct slice rest)
{
	while (rest.len) {
		const struct slice line = { rest.data, slice_find(rest, '\n') };
		const struct slice name = find_disabled_name(line);

		if (name.len)
			buf_printf(out, "# %.*s" UNUSED_NOTE, SLICE_ARGS(name));
		else
			buf_add_slice(out, line);
		if (line.len < rest.len)
			buf_add_char(out, '\n');
		rest = slice_skip(rest, line.len + (line.len < rest.len));
	}
}

struct slice dotenv_omit_unused(struct arena *a, struct slice text, struct strings *users)
{
	const struct list entries = list_env_entries(a, text);
	struct env_entry *all = entries.items;
	struct buf out;

	for (uint32_t i = entries.count; i-- > 0;) {
		all[i].is_used = slice_has_prefix(all[i].name, "COMPOSE_") ||
				 slice_is(all[i].name, "DOCKER_DEFAULT_PLATFORM") ||
				 has_word(users, arena_str(a, all[i].name));
		if (all[i].is_used)
			*users = strings_with(a, users, arena_str(a, all[i].text));
	}
	/* In the worst case, each byte of the text is a variable that is replaced by a note. */
	buf_init(&out, (text.len + 1) * sizeof(UNUSED_NOTE "# \n"));
	for (uint32_t i = 0; i < entries.count; i++) {
		const size_t before = (size_t)(all[i].text.data - text.data);

		add_env_comments(&out, (struct slice){ text.data, before });
		text = slice_skip(text, before + all[i].text.len);
		if (all[i].is_used)
			buf_add_slice(&out, all[i].text);
		else
			buf_printf(&out, "# %.*s" UNUSED_NOTE "%s", SLICE_ARGS(all[i].name),
				   slice_has_prefix(text, "\n") ? "" : "\n");
	}
	add_env_comments(&out, text);
	text = arena_copy(a, buf_slice(&out));
	buf_wipe(&out);
	return text;
}
