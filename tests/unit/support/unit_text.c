/* Implements unit_text.h. */
#include "unit_text.h"
#include <stdio.h>
#include "unit.h"

struct slice unit_guard_text(const char *text)
{
	return (struct slice){ unit_guard(text, strlen(text)), strlen(text) };
}

int unit_count(const char *text, const char *word)
{
	int n = 0;

	for (; (text = strstr(text, word)) != NULL; text += strlen(word))
		n++;
	return n;
}

const char *unit_json_value(const char *text, const char *key, char out[64])
{
	char pattern[64];
	size_t n;

	out[0] = '\0';
	snprintf(pattern, sizeof(pattern), "\"%s\":\"", key);
	text = strstr(text, pattern);
	if (!text)
		return out;
	text += strlen(pattern);
	n = strcspn(text, "\"");
	if (n < 64)
		snprintf(out, 64, "%.*s", (int)n, text);
	return out;
}

const char *unit_hex(struct arena *a, struct slice bytes)
{
	char *text = arena_new(a, 2 * bytes.len + 1);

	for (size_t i = 0; i < bytes.len; i++)
		snprintf(text + 2 * i, 3, "%02x", (unsigned char)bytes.data[i]);
	return text;
}
