/* A zone's file becomes its last rule, with the periods that depart from that rule. */
#include "base/err.h"
#include "codec/tzif.h"
#include "unit.h"

enum { FILE_MAX = 1024, CHANGES = 4 };

static void add_big_endian(struct buf *out, uint64_t value, unsigned size)
{
	while (size-- > 0)
		buf_add_char(out, (char)(value >> 8 * size));
}

static void add_zone_header(struct buf *out, uint32_t changes, uint32_t types)
{
	buf_add_str(out, "TZif2");
	for (int i = 0; i < 15 + 3 * 4; i++)
		buf_add_char(out, 0);
	add_big_endian(out, changes, 4);
	add_big_endian(out, types, 4);
	add_big_endian(out, 0, 4);
}

/* The zone is an hour east of UTC, except for some weeks of 2020 and of 2027. */
static void make_zone_file(struct buf *out, const char *rule)
{
	static const uint64_t times[CHANGES] = { 1587261600, 1590890400, 1801965600, 1804989600 };

	buf_init(out, FILE_MAX);
	add_zone_header(out, 0, 0);
	add_zone_header(out, CHANGES, 2);
	for (int i = 0; i < CHANGES; i++)
		add_big_endian(out, times[i], 8);
	for (int i = 0; i < CHANGES; i++)
		buf_add_char(out, (char)(i % 2));
	add_big_endian(out, 0, 6);
	add_big_endian(out, 3600, 4);
	add_big_endian(out, 0, 2);
	buf_printf(out, "\n%s\n", rule);
}

TEST(a_zone_has_the_periods_since_2026_that_depart_from_its_rule)
{
	static const char *const cases[][2] = {
		{ "<+01>-1", "<+01>-1 1801965600-1804989600=0" },
		{ "GMT0", "GMT0 1767225600-1801965600=3600" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct buf file;
		struct buf zone;

		make_zone_file(&file, cases[i][0]);
		buf_init(&zone, FILE_MAX);
		CHECK(tzif_write_zone(buf_slice(&file), &zone) == 0);
		CHECK_STR(buf_str(&zone), cases[i][1]);
		buf_done(&zone);
		buf_done(&file);
	}
}

TEST(a_zone_file_that_ends_before_its_rule_is_refused)
{
	struct buf file;
	struct buf zone;

	make_zone_file(&file, "");
	buf_init(&zone, FILE_MAX);
	for (size_t len = 0; len <= file.len; len++)
		CHECK(tzif_write_zone((struct slice){ file.data, len }, &zone) == ERR_INVALID);
	buf_done(&zone);
	buf_done(&file);
}
