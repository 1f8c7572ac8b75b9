/* Implements redaction.h. A stack may be called "port" or "data". Hiding each such word would spoil
 * the text and reveal the name, so a plain word is hidden only where the text uses it as a name. */
#include "applets/manager/api/redaction.h"
#include <string.h>
#include "applets/manager/api/scope.h"
#include "base/ascii.h"

#define HIDDEN_NAME "(hidden)"

enum { HIDDEN_TEXT_MAX = 16 << 10 }; /* several times the longest problem or warning */

/* Adds the host names that the service's routes have reserved (its claims) to `names`. A claim is a
 * host, "host PATTERN", or a port. Ports are not names, and are skipped. */
static void note_claimed_hosts(struct map *names, const struct service *s)
{
	for (uint32_t i = 0; i < s->claims.count; i++) {
		const char *claim = s->claims.items[i].key, *blank = strrchr(claim, ' ');

		if (!blank || slice_has_prefix(slice_of(claim), "host "))
			map_set(names, slice_of(blank ? blank + 1 : claim), NULL);
	}
}

void redaction_init(struct redaction *redaction, const struct state *s,
		    const struct strings *stacks)
{
	static const enum object_kind kinds[] = { OBJECT_SERVICE, OBJECT_NETWORK, OBJECT_SECRET,
						  OBJECT_CONFIG, OBJECT_VOLUME };

	map_init(&redaction->own);
	map_init(&redaction->others);
	for (size_t i = 0; stacks->count && i < sizeof(kinds) / sizeof(*kinds); i++) {
		for (struct map_entry *e = state_first(s, kinds[i]); e; e = map_next(e)) {
			const char *stack = scope_stack_of(s, kinds[i], state_entry(e));
			struct map *names =
				scope_allows(stacks, stack) ? &redaction->own : &redaction->others;

			if (stack)
				map_set(names, slice_of(stack), NULL);
			/* A network or secret without a stack is visible to all stacks, so its name
			 * is not collected. */
			if (stack || kinds[i] == OBJECT_SERVICE)
				map_set(names, slice_of(scope_name_of(kinds[i], state_entry(e))),
					NULL);
			if (kinds[i] == OBJECT_SERVICE)
				note_claimed_hosts(names, state_entry(e));
		}
	}
}

void redaction_done(struct redaction *redaction)
{
	map_done(&redaction->own);
	map_done(&redaction->others);
}

static bool is_within_name(char c)
{
	return ascii_is_alnum(c) || c == '-' || c == '_';
}

/* Returns the length of the longest of the names at the text's start, or 0. A stack's name also
 * matches before "_", which covers objects of the stack that no longer exist. */
static size_t measure_known_name(const struct map *names, const char *text)
{
	size_t len = strcspn(text, " ");

	while (len && ((is_within_name(text[len]) && text[len] != '_') ||
		       !map_find(names, (struct slice){ text, len })))
		len--;
	return len;
}

/* Returns the end of the word, including the dotted suffix that the name of a task or route
 * adds. */
static const char *skip_dotted_name(const char *at)
{
	while (is_within_name(*at) || (*at == '.' && is_within_name(at[1])))
		at++;
	return at;
}

static bool is_used_as_name(struct slice before, struct slice word)
{
	static const char nouns[][13] = { "service ",	  "stack ",  "project ", "network ",
					  "route ",	  "volume ", "secret ",	 "config ",
					  "certificate ", "=" };

	for (size_t i = 0; i < sizeof(nouns) / sizeof(*nouns); i++) {
		const size_t len = strlen(nouns[i]);

		if (before.len >= len && memcmp(word.data - len, nouns[i], len) == 0)
			return true;
	}
	return strcspn(word.data, "_./") < word.len;
}

const char *redaction_hide(const struct redaction *redaction, struct arena *a, const char *text)
{
	struct buf out;

	if (!redaction->others.count)
		return arena_str(a, slice_of(text));
	buf_init(&out, HIDDEN_TEXT_MAX);
	for (const char *at = text; *at;) {
		const size_t own = measure_known_name(&redaction->own, at);
		const size_t other = measure_known_name(&redaction->others, at);
		const char *end = skip_dotted_name(at + (own > other ? own : other));
		const struct slice before = { text, (size_t)(at - text) };
		const struct slice word = { at, end > at ? (size_t)(end - at) : 1 };

		if (other > own && is_used_as_name(before, word))
			buf_add_str(&out, HIDDEN_NAME);
		else
			buf_add_slice(&out, word);
		at += word.len;
	}
	text = arena_str(a, buf_slice(&out));
	buf_done(&out);
	return text;
}

const char *redaction_hide_name(const struct redaction *redaction, struct arena *a,
				const char *text)
{
	if (map_find(&redaction->others, slice_of(text)) &&
	    !map_find(&redaction->own, slice_of(text)))
		return HIDDEN_NAME;
	return redaction_hide(redaction, a, text);
}
