/* Implements failure_line.h. */
#include "applets/lib/model/failure_line.h"
#include <string.h>

enum { LINE_BYTES_MAX = 160 }; /* short enough that two such lines fit into a struct errmsg */

/* Ignores indented lines, because those are the frames of a stack trace. */
bool failure_line_is_error(const char *line)
{
	static const char *const words[] = {
		"rror", "ERROR", "Exception", "atal", "FATAL", "panic"
	};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words) && !strchr(" \t", *line); i++) {
		if (strstr(line, words[i]))
			return true;
	}
	return false;
}

/* Returns false for a line with only punctuation, such as a brace, or a caret below the previous
 * line. */
static bool has_words(const char *line)
{
	return line[strspn(line, " \t\r^~-=*{}[]();,.")] != '\0';
}

/* Returns the last line that passes the test, or nullptr. */
static const char *find_last_line(const struct strings *lines, bool (*passes)(const char *))
{
	for (uint32_t i = lines->count; i > 0; i--) {
		if (passes(lines->items[i - 1]))
			return lines->items[i - 1];
	}
	return nullptr;
}

static const char *shorten_line(struct arena *a, const char *line)
{
	struct slice text = slice_trim(slice_of(line));

	if (text.len > LINE_BYTES_MAX)
		text.len = LINE_BYTES_MAX;
	char *copy = arena_str(a, text);

	for (char *at = strpbrk(copy, "\t\r"); at; at = strpbrk(at, "\t\r"))
		*at = ' ';
	return copy;
}

const char *failure_line_summarize(struct arena *a, const struct strings *lines)
{
	const char *error = find_last_line(lines, failure_line_is_error);
	const char *last = find_last_line(lines, has_words);

	if (!last)
		return "";
	if (!error || error == last)
		return shorten_line(a, last);
	return arena_printf(a, "%s ... %s", shorten_line(a, error), shorten_line(a, last));
}
