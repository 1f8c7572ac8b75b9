/* Implements typos.h. */
#include "base/typos.h"

enum { LETTERS_PER_TYPO = 3 };

unsigned typos_count(struct slice typed, struct slice name)
{
	unsigned row[TYPOS_BYTES_MAX + 1];

	if (typed.len > TYPOS_BYTES_MAX)
		return TYPOS_BYTES_MAX;
	for (unsigned i = 0; i <= typed.len; i++)
		row[i] = i;
	for (size_t k = 0; k < name.len; k++) {
		unsigned diagonal = row[0]++;

		for (size_t i = 1; i <= typed.len; i++) {
			const unsigned replaced =
				diagonal + !slice_same_nocase(&typed.data[i - 1], &name.data[k], 1);
			const unsigned added = (row[i] < row[i - 1] ? row[i] : row[i - 1]) + 1;

			diagonal = row[i];
			row[i] = replaced < added ? replaced : added;
		}
	}
	return row[typed.len];
}

static bool has_swapped_letters(struct slice a, struct slice b)
{
	size_t i = 0;

	if (a.len != b.len)
		return false;
	while (i < a.len && a.data[i] == b.data[i])
		i++;
	return i + 2 <= a.len && a.data[i] == b.data[i + 1] && a.data[i + 1] == b.data[i] &&
	       slice_equal(slice_skip(a, i + 2), slice_skip(b, i + 2));
}

void typos_offer(struct typos *t, struct slice name)
{
	const unsigned cost = has_swapped_letters(t->typed, name) ? 0 : typos_count(t->typed, name);

	if (cost > TYPOS_MAX || cost > t->typed.len / LETTERS_PER_TYPO ||
	    (t->nearest.len && cost >= t->cost))
		return;
	t->nearest = name;
	t->cost = cost;
}
