/* Compares the word-wise searches and copies with the C library, for every length and alignment. */
#include "base/slice.h"
#include "base/word.h"
#include "unit.h"

enum { LONGEST_COPY = WORD_COPY_MAX + 40 };

TEST(a_copy_by_words_writes_exactly_its_bytes)
{
	char from[LONGEST_COPY], to[LONGEST_COPY + 2];

	for (size_t i = 0; i < sizeof(from); i++)
		from[i] = (char)(1 + i % 251);
	for (size_t n = 0; n <= sizeof(from); n++) {
		memset(to, 0, sizeof(to));
		word_copy(to + 1, unit_guard(from, n), n);
		CHECK(memcmp(to + 1, from, n) == 0 && to[0] == 0 && to[n + 1] == 0);
	}
	word_copy(NULL, NULL, 0);
}

TEST(the_first_mark_is_right_for_all_neighbours)
{
	for (unsigned pair = 0; pair < 1 << 16; pair++) {
		const size_t at = pair % 7;
		uint8_t bytes[WORD_BYTES];
		size_t first = 0;
		uint64_t marks;

		memset(bytes, 'a', sizeof(bytes));
		bytes_put(bytes + at, 2, pair);
		while (first < WORD_BYTES && bytes[first] >= ' ' && bytes[first] != 0x7f)
			first++;
		marks = word_mark_below(bytes_get_u64(bytes), ' ') |
			word_mark_equal(bytes_get_u64(bytes), 0x7f);
		CHECK_INT(marks ? word_first(marks) : WORD_BYTES, first);
	}
}

TEST(a_search_finds_the_first_byte_at_any_place)
{
	char text[4 * WORD_BYTES];

	for (int byte = 0; byte < 256; byte += 85) {
		for (size_t at = 0; at < sizeof(text); at++) {
			memset(text, byte ^ 1, at);
			memset(text + at, byte, sizeof(text) - at);
			for (size_t n = 0; n <= sizeof(text); n++)
				CHECK_INT(slice_find((struct slice){ unit_guard(text, n), n },
						     (char)byte),
					  at < n ? at : n);
		}
	}
}
