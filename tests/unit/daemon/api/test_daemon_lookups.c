/* Tests how an update is matched with a client's failed lookup of a digest. */
#include "applets/daemon/api/lookups.h"
#include "unit.h"

#define UPDATE(image) SLICE("{\"Image\":\"" image "\"}")

TEST(only_the_question_about_a_tag_is_a_lookup)
{
	struct arena a;

	arena_init(&a);
	CHECK_STR(lookups_image(&a, SLICE("GET"), SLICE("/v1.41/distribution/r:5000/a/b:1/json")),
		  "r:5000/a/b:1");
	CHECK(!lookups_image(&a, SLICE("POST"), SLICE("/distribution/a:1/json")));
	CHECK(!lookups_image(&a, SLICE("GET"), SLICE("/distribution/json")));
	CHECK(!lookups_image(&a, SLICE("GET"), SLICE("/distribution/a:1@sha256:00/json")));
	CHECK(!lookups_image(&a, SLICE("GET"), SLICE("/images/distribution/a:1/json")));
	arena_done(&a);
}

TEST(a_failed_lookup_counts_for_one_update_of_that_tag_and_not_for_long)
{
	static struct lookups l;

	lookups_begin(&l, "a:1", 5);
	lookups_begin(&l, "a:1", 5);
	CHECK(!lookups_take(&l, UPDATE("a:10"), 6));
	CHECK_STR(lookups_take(&l, UPDATE("a:1"), 6), "a:1");
	CHECK_STR(lookups_take(&l, UPDATE("a:1"), 6), "a:1");
	CHECK(!lookups_take(&l, UPDATE("a:1"), 6));
	lookups_begin(&l, "a:1", 5);
	CHECK(!lookups_take(&l, UPDATE("a:1@sha256:00"), 6));
	CHECK(!lookups_take(&l, UPDATE("a:1"), 6));
	lookups_begin(&l, "a:1", 5);
	CHECK(!lookups_take(&l, UPDATE("a:1"), 5 + LOOKUPS_KEPT_MS));
}

TEST(the_oldest_failed_lookup_makes_room)
{
	static struct lookups l;

	lookups_begin(&l, "a:1", 5);
	for (int i = 0; i < LOOKUPS_MAX; i++)
		lookups_begin(&l, "b:1", 5);
	CHECK(!lookups_take(&l, UPDATE("a:1"), 6));
	CHECK_STR(lookups_take(&l, UPDATE("b:1"), 6), "b:1");
}

TEST(a_lookup_has_failed_only_if_the_registry_has_not_answered)
{
	static const int statuses[] = { 200, 401, 403, 404, 0, 429, 500, 503 };
	static struct lookups l;

	for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
		lookups_begin(&l, "a:1", 5);
		lookups_end(&l, "a:1", statuses[i], 6);
		CHECK_INT(lookups_take(&l, UPDATE("a:1"), 7) != NULL, i >= 4);
		CHECK(!lookups_take(&l, UPDATE("a:1"), 7));
	}
}
