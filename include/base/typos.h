/* typos.h - finds the known name that a mistyped one may mean. Pure. */
#ifndef SB_BASE_TYPOS_H
#define SB_BASE_TYPOS_H
#include "base/slice.h"

enum {
	TYPOS_MAX = 2, /* the most typos between a wrong name and its suggestion */
	TYPOS_BYTES_MAX = 64, /* a longer text resembles no name */
};

/* A search for the known name that is nearest to a mistyped one. The caller sets `typed`, and
 * zeroes the rest. */
struct typos {
	struct slice typed;
	struct slice nearest; /* one of the offered names; empty if none is near */
	unsigned cost; /* the cost of the typos in `nearest` */
};

/* Returns how many letters must be added, removed or replaced to turn the typed text into the name,
 * ignoring case (Levenshtein distance). Returns TYPOS_BYTES_MAX for a text longer than that. */
unsigned typos_count(struct slice typed, struct slice name);
/* Offers a known name, which must outlive the search. Two swapped letters are the likeliest
 * mistake, and of equally near names the first wins. A short text may have only one typo. */
void typos_offer(struct typos *t, struct slice name);
#endif
