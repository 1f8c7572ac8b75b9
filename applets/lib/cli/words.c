/* Implements words.h. */
#include <string.h>

#include "applets/lib/cli/words.h"
#include "base/ascii.h"

struct splitter {
	struct arena *arena;
	struct slice text;
	size_t at;
	char *word;	/* has room for the rest of the text */
	struct errmsg *msg;
};

static void skip_between_words(struct splitter *s)
{
	while (s->at < s->text.len) {
		char c = s->text.data[s->at];

		if (c == '#')
			while (s->at < s->text.len && s->text.data[s->at] != '\n')
				s->at++;
		else if (ascii_is_blank(c))
			s->at++;
		else
			return;
	}
}

/* Copies one word without its quotes to s->word. Returns its length in *len, or an error. */
static int take_word(struct splitter *s, size_t *len)
{
	char quote = 0;

	for (*len = 0; s->at < s->text.len; s->at++) {
		char c = s->text.data[s->at];

		if (quote ? c == quote : c == '"' || c == '\'') {
			quote = quote ? 0 : c;
		} else if (c == '\\' && quote != '\'') {
			if (++s->at == s->text.len)
				return errmsg_set(s->msg, ERR_INVALID,
					"nothing follows the last \\");
			s->word[(*len)++] = s->text.data[s->at];
		} else if (!quote && ascii_is_blank(c)) {
			break;
		} else {
			s->word[(*len)++] = c;
		}
	}
	return quote ? errmsg_set(s->msg, ERR_INVALID, "a %c is not closed", quote) : 0;
}

/* Walks over all words, to count them first and then to keep them. */
static int walk_words(struct splitter *s, struct strings *out, int keep)
{
	size_t len;
	int err;

	out->count = 0;
	s->at = 0;
	for (skip_between_words(s); s->at < s->text.len; skip_between_words(s)) {
		err = take_word(s, &len);
		if (err < 0)
			return err;
		if (out->count == MODEL_LIST_MAX)
			return errmsg_set(s->msg, ERR_LIMIT, "more than %d words", MODEL_LIST_MAX);
		if (keep)
			out->items[out->count] = arena_str(s->arena,
				(struct slice){ s->word, len });
		out->count++;
	}
	return 0;
}

int words_split(struct arena *a, struct slice text, struct strings *out, struct errmsg *msg)
{
	struct splitter s = { .arena = a, .text = text, .msg = msg };
	int err;

	*out = (struct strings){ NULL, 0 };
	s.word = arena_new(a, text.len + 1);
	err = walk_words(&s, out, 0);
	if (err < 0 || out->count == 0)
		return err;
	out->items = arena_array(a, out->count, sizeof(*out->items));
	return walk_words(&s, out, 1);
}

/* Finds the length of the first field in text, with its quotes but without the comma. ERR_INVALID
 * with msg. */
static int field_length(const char *text, size_t *len, struct errmsg *msg)
{
	size_t i = 1;

	if (*text != '"') {
		*len = strcspn(text, ",");
		return 0;
	}
	for (; text[i]; i++) {
		if (text[i] == '"' && text[i + 1] != '"')
			break;
		if (text[i] == '"')
			i++;
	}
	if (!text[i])
		return errmsg_set(msg, ERR_INVALID, "a \" is not closed");
	if (text[i + 1] && text[i + 1] != ',')
		return errmsg_set(msg, ERR_INVALID, "text follows a closing \"");
	*len = i + 1;
	return 0;
}

/* Returns a field without its quotes. */
static const char *field_text(struct arena *a, struct slice field)
{
	char *text = arena_str(a, field);
	size_t len = 0;

	if (field.len == 0 || *text != '"')
		return text;
	for (size_t i = 1; i + 1 < field.len; i++) {
		if (text[i] == '"')
			i++;
		text[len++] = text[i];
	}
	text[len] = '\0';
	return text;
}

int words_csv(struct arena *a, const char *text, struct strings *out, struct errmsg *msg)
{
	size_t fields = 1, len = 0;

	/* An upper limit: commas inside quotes are counted too. */
	for (const char *c = text; *c; c++)
		fields += *c == ',';
	if (fields > MODEL_LIST_MAX)
		return errmsg_set(msg, ERR_LIMIT, "more than %d fields", MODEL_LIST_MAX);
	*out = (struct strings){ arena_array(a, fields, sizeof(*out->items)), 0 };
	for (;; text += len + 1) {
		int err = field_length(text, &len, msg);

		if (err < 0)
			return err;
		out->items[out->count++] = field_text(a, (struct slice){ text, len });
		if (!text[len])
			return 0;
	}
}

const char *words_key(struct arena *a, const char *text, const char **value)
{
	size_t n = strcspn(text, "=");

	*value = text[n] ? text + n + 1 : text + n;
	return arena_str(a, (struct slice){ text, n });
}

void words_put_pairs(struct json_writer *w, const char *key, const struct strings *pairs)
{
	json_put_object(w, key);
	for (uint32_t i = 0; i < pairs->count; i++) {
		struct slice value = slice_of(pairs->items[i]);
		struct slice name = slice_cut(&value, '=');
		int again = 0;

		for (uint32_t k = i + 1; k < pairs->count; k++) {
			struct slice other = slice_of(pairs->items[k]);

			again |= slice_equal(slice_cut(&other, '='), name);
		}
		if (again)
			continue;
		json_write_key_slice(w, name);
		json_write_string(w, value);
	}
	json_close_object(w);
}

int words_have(const char *list, struct slice word)
{
	for (struct slice rest = slice_of(list); rest.len;)
		if (slice_equal(slice_cut(&rest, ' '), word))
			return 1;
	return 0;
}

const char *words_quote(struct arena *a, const char *text)
{
	struct buf out;
	const char *result;

	buf_init(&out, 4 * strlen(text) + 3);
	buf_add_char(&out, '\'');
	for (; *text; text++) {
		if (*text == '\'')
			buf_add_str(&out, "'\\''");
		else
			buf_add_char(&out, *text);
	}
	buf_add_char(&out, '\'');
	result = arena_str(a, buf_slice(&out));
	buf_done(&out);
	return result;
}
