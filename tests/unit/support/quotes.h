/* quotes.h - JSON in C sources without backslashes: 'a' stands for "a". Pure. */
#ifndef SB_UNIT_QUOTES_H
#define SB_UNIT_QUOTES_H
#include "base/arena.h"

/* Returns text with every ' replaced by ", in a. */
static inline char *quotes(struct arena *a, const char *text)
{
	char *out = arena_str(a, slice_of(text));

	for (char *p = out; *p; p++) {
		if (*p == '\'')
			*p = '"';
	}
	return out;
}
#endif
