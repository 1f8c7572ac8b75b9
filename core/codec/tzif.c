/* Implements tzif.h. A file has its data twice: with times of 4 bytes, and then of 8. */
#include "codec/tzif.h"
#include "base/cron.h"
#include "base/timefmt.h"

enum { HEADER_BYTES = 44, COUNTS_AT = 20, TYPE_BYTES = 6, WEEK_S = 7 * 86400 };

/* Only the changes from 2026 to 2099 are listed. For other times, the zone's general rule is
 * used. */
static constexpr int64_t first_second = 1767225600;
static constexpr int64_t last_second = 4102444800;

struct tzif_block {
	uint64_t change_count, type_count;
	const char *times, *type_indexes, *types;
};

static uint64_t read_big_endian(const char *at, unsigned size)
{
	uint64_t value = 0;

	for (unsigned i = 0; i < size; i++)
		value = value << 8 | (uint8_t)at[i];
	return value;
}

/* Takes a header and its data from the front of the file (RFC 8536, 3.1 and 3.2). */
static int take_tzif_block(struct slice *file, unsigned time_bytes, struct tzif_block *out)
{
	enum { UT_FLAGS, STANDARD_FLAGS, LEAPS, CHANGES, TYPES, LETTERS, COUNTS };
	uint64_t count[COUNTS];

	if (file->len < HEADER_BYTES || !slice_has_prefix(*file, "TZif"))
		return ERR_INVALID;
	for (size_t i = 0; i < COUNTS; i++)
		count[i] = read_big_endian(file->data + COUNTS_AT + 4 * i, 4);
	const uint64_t size = HEADER_BYTES + count[CHANGES] * (time_bytes + 1) +
			      count[TYPES] * TYPE_BYTES + count[LETTERS] +
			      count[LEAPS] * (time_bytes + 4) + count[STANDARD_FLAGS] +
			      count[UT_FLAGS];

	if (size > file->len)
		return ERR_INVALID;
	out->change_count = count[CHANGES];
	out->type_count = count[TYPES];
	out->times = file->data + HEADER_BYTES;
	out->type_indexes = out->times + count[CHANGES] * time_bytes;
	out->types = out->type_indexes + count[CHANGES];
	*file = slice_skip(*file, (size_t)size);
	return 0;
}

static int64_t clamp_change_time(const struct tzif_block *block, uint64_t index)
{
	const int64_t second = (int64_t)read_big_endian(block->times + 8 * index, 8);

	if (second < first_second)
		return first_second;
	return second < last_second ? second : last_second;
}

/* Returns true if the zone's rule gives this offset for the whole time from `from` to `to`. One
 * sample for each week is enough, because no rule changes the clocks twice within a week. */
static bool follows_zone_rule(struct slice rule, int64_t from, int64_t to, int64_t offset)
{
	for (int64_t second = from; second < to; second += WEEK_S) {
		if (cron_zone_offset(rule, second * SECOND_NS) != offset)
			return false;
	}
	return cron_zone_offset(rule, (to - 1) * SECOND_NS) == offset;
}

int tzif_write_zone(struct slice file, struct buf *out)
{
	struct tzif_block block;

	if (take_tzif_block(&file, 4, &block) < 0 || take_tzif_block(&file, 8, &block) < 0)
		return ERR_INVALID;
	const struct slice rule = slice_trim(file);

	if (!rule.len)
		return ERR_INVALID;
	buf_add_slice(out, rule);
	for (uint64_t i = 0; i + 1 < block.change_count; i++) {
		const int64_t from = clamp_change_time(&block, i);
		const int64_t to = clamp_change_time(&block, i + 1);
		const size_t type = (uint8_t)block.type_indexes[i];

		if (type >= block.type_count || to < from)
			return ERR_INVALID;
		const int32_t offset = (int32_t)read_big_endian(block.types + type * TYPE_BYTES, 4);

		if (from < to && !follows_zone_rule(rule, from, to, offset))
			buf_printf(out, " %lld-%lld=%d", (long long)from, (long long)to, offset);
	}
	return 0;
}
