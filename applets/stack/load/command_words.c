/* Implements command_words.h. */
#include "applets/stack/load/command_words.h"
#include <string.h>

struct word_reader {
	struct slice rest;
	char *word; /* has room for the whole text */
	size_t word_len;
	bool is_quoted; /* the word has quotes or a backslash, so it is kept even if it is empty */
	char closer; /* the character that ends the open quote or substitution; else 0 */
};

static bool is_one_of(char c, const char *all)
{
	return c && strchr(all, c);
}

static char take_character(struct word_reader *r)
{
	const char c = r->rest.data[0];

	r->rest = slice_skip(r->rest, 1);
	return c;
}

/* Reads the character behind a backslash. */
static void take_escaped(struct word_reader *r)
{
	char c = take_character(r);

	if (is_one_of(r->closer, "`)"))
		r->word[r->word_len++] = '\\';
	else if (c == 'n')
		c = '\n';
	else if (c == 't')
		c = '\t';
	r->word[r->word_len++] = c;
	r->is_quoted = true;
}

static void take_unescaped(struct word_reader *r, char c)
{
	const bool is_quote = is_one_of(c, "'\"") && (!r->closer || r->closer == c);

	if (r->closer) {
		if (r->closer == c)
			r->closer = 0;
	} else if (is_quote || c == '`') {
		r->closer = c;
	} else if (c == '$' && slice_has_prefix(r->rest, "(")) {
		r->closer = ')';
	}
	if (is_quote)
		r->is_quoted = true;
	else
		r->word[r->word_len++] = c;
}

/* Reads up to the next blank or operator outside quotes. */
static int take_command_word(struct word_reader *r, struct errmsg *msg)
{
	r->word_len = 0;
	r->is_quoted = false;
	while (r->rest.len && (r->closer || !is_one_of(r->rest.data[0], " \t\r\n;&|<>"))) {
		const char c = take_character(r);

		if (c != '\\' || r->closer == '\'')
			take_unescaped(r, c);
		else if (r->rest.len)
			take_escaped(r);
		else
			return errmsg_set(msg, ERR_INVALID, "nothing follows the last \\");
	}
	if (r->closer)
		return errmsg_set(msg, ERR_INVALID, "a %c is not closed",
				  r->closer == ')' ? '(' : r->closer);
	return 0;
}

/* Returns true for the 2 of 2>file. */
static bool is_descriptor_word(const struct word_reader *r, const char *word)
{
	return !r->is_quoted && r->rest.len && is_one_of(r->rest.data[0], "<>") &&
	       !word[strspn(word, "0123456789")];
}

int command_words_split(struct arena *a, struct slice text, struct command_words *out,
			struct errmsg *msg)
{
	struct word_reader r = { .rest = text, .word = arena_new(a, text.len + 1) };
	struct strings all = {};

	while (r.rest.len && !is_one_of(r.rest.data[0], ";&|<>")) {
		if (is_one_of(r.rest.data[0], " \t\r\n")) {
			r.rest = slice_skip(r.rest, 1);
			continue;
		}
		if (take_command_word(&r, msg) < 0)
			return ERR_INVALID;
		const char *word = arena_str(a, (struct slice){ r.word, r.word_len });

		if (is_descriptor_word(&r, word))
			break;
		if (all.count == MODEL_LIST_MAX)
			return errmsg_set(msg, ERR_LIMIT, "more than %d words", MODEL_LIST_MAX);
		all.items =
			(const char **)arena_grow(a, (void *)all.items, all.count, sizeof(char *));
		all.items[all.count++] = word;
	}
	*out = (struct command_words){ all, r.rest };
	return 0;
}
