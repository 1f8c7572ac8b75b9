/* Implements key_class.h. */
#include "applets/lib/flags/key_class.h"
#include "base/timefmt.h"

static bool is_size_from(struct slice value, struct slice least)
{
	int64_t bytes = 0;
	int64_t bytes_min = 0;

	if (size_parse(value, &bytes) < 0 || size_parse(least, &bytes_min) < 0)
		return false;
	return bytes >= bytes_min;
}

static bool matches_lax_word(struct slice value, struct slice word)
{
	if (slice_has_prefix(word, ">="))
		return is_size_from(value, slice_skip(word, 2));
	if (word.data[word.len - 1] == '*') {
		word.len--;
		value.len = value.len < word.len ? value.len : word.len;
	}
	return value.len == word.len && slice_same_nocase(value.data, word.data, word.len);
}

bool key_class_restricts(const struct key_class *class, struct slice value)
{
	if (class->effect == EFFECT_HARMLESS)
		return false;
	for (struct slice rest = slice_of(class->lax); rest.len;) {
		if (matches_lax_word(value, slice_cut(&rest, ' ')))
			return false;
	}
	return true;
}
