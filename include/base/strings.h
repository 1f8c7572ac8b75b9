/* strings.h - a list of texts that an arena owns. Pure. */
#ifndef SB_BASE_STRINGS_H
#define SB_BASE_STRINGS_H
#include <stdint.h>
#include "base/arena.h"

struct strings {
	const char **items;
	uint32_t count;
};

int strings_have(const struct strings *s, const char *text);
void strings_sort(struct strings *s);	/* by bytes */
/* Returns a copy of s in a, with text appended. */
struct strings strings_with(struct arena *a, const struct strings *s, const char *text);
/* Returns 1 if both lists have the same texts in the same order. */
int strings_equal(const struct strings *a, const struct strings *b);
#endif
