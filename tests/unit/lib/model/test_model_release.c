/* Whether a release's file is written, kept or removed on its host, and the digests that decide
 * it. */
#include "applets/lib/model/project.h"
#include "applets/lib/model/release.h"
#include "unit.h"

static const char *const digests[] = { NULL, "f1", "x1", "f2", "f3", "l1", "d", "?" };

enum { DIGESTS = sizeof(digests) / sizeof(*digests) };

static enum release_step in_place(const char *last, const char *next, const char *host, int keeps)
{
	return release_decide(&(struct release_entry){ .last = last, .next = next }, host, NULL,
			      keeps);
}

static enum release_step in_new_version(const char *last, const char *next, const char *host,
					int keeps)
{
	return release_decide(&(struct release_entry){ .from = "old", .last = last, .next = next },
			      NULL, host, keeps);
}

TEST(a_file_follows_the_rules_of_dpkg)
{
	CHECK_INT(in_place(NULL, "f1", NULL, 0), RELEASE_WRITE);
	CHECK_INT(in_place("f1", "f2", "f1", 0), RELEASE_WRITE);
	CHECK_INT(in_place("f1", "f2", "x1", 0), RELEASE_WRITE);
	CHECK_INT(in_place("f1", "x1", "f1", 0), RELEASE_WRITE);
	CHECK_INT(in_place("f1", "f2", "f2", 0), RELEASE_LEAVE);
	CHECK_INT(in_place("f1", "f1", "f3", 0), RELEASE_LEAVE);
	CHECK_INT(in_place("f1", "f2", "f3", 0), RELEASE_CONFLICT);
	CHECK_INT(in_place("f1", "f2", "f3", 1), RELEASE_LEAVE);
	CHECK_INT(in_place(NULL, "f2", "f3", 0), RELEASE_CONFLICT);
	CHECK_INT(in_place("f1", NULL, "f1", 0), RELEASE_REMOVE);
	CHECK_INT(in_place("f1", NULL, "f3", 0), RELEASE_CONFLICT);
	CHECK_INT(in_place("f1", NULL, NULL, 0), RELEASE_LEAVE);
	CHECK_INT(in_place("d", "f1", "d", 0), RELEASE_CONFLICT);
}

TEST(a_new_version_takes_over_what_has_not_changed)
{
	CHECK_INT(in_new_version("f1", "f1", "f1", 0), RELEASE_CARRY);
	CHECK_INT(in_new_version("f1", "f1", "f3", 0), RELEASE_CARRY);
	CHECK_INT(in_new_version("f1", "f1", NULL, 0), RELEASE_WRITE);
	CHECK_INT(in_new_version("f1", "f2", "f1", 0), RELEASE_WRITE);
	CHECK_INT(in_new_version("f1", "x1", "f1", 0), RELEASE_WRITE);
	CHECK_INT(in_new_version("f1", "f2", "f3", 0), RELEASE_CONFLICT);
	CHECK_INT(in_new_version("f1", "f2", "f3", 1), RELEASE_CARRY);
}

TEST(after_a_restore_only_delivered_content_is_replaced_silently)
{
	struct release_entry e = { .next = "f3", .earlier = "f1 f2" };

	CHECK_INT(release_decide(&e, "f1", NULL, 0), RELEASE_WRITE);
	CHECK_INT(release_decide(&e, "x2", NULL, 0), RELEASE_WRITE);
	CHECK_INT(release_decide(&e, NULL, NULL, 0), RELEASE_WRITE);
	CHECK_INT(release_decide(&e, "f3", NULL, 0), RELEASE_LEAVE);
	CHECK_INT(release_decide(&e, "l1", NULL, 0), RELEASE_CONFLICT);
	CHECK_INT(release_decide(&e, "f12", NULL, 0), RELEASE_CONFLICT);
	CHECK_INT(release_overrule(&e, "f12", NULL), RELEASE_WRITE);
	e.next = NULL;
	CHECK_INT(release_decide(&e, "f2", NULL, 0), RELEASE_REMOVE);
	CHECK_INT(release_decide(&e, "f4", NULL, 0), RELEASE_LEAVE);
}

TEST(a_release_that_should_win_never_mounts_an_edit_that_was_set_aside)
{
	const struct release_entry e = { "./a",	       "releases/1/a", .from = "releases/2/a",
					 .last = "f2", .next = "f1",   .top = "releases/1/a" };

	CHECK_INT(release_decide(&e, "f1", "f2", 0), RELEASE_LEAVE);
	CHECK_INT(release_decide(&e, "f3", "f2", 0), RELEASE_OBSTACLE);
}

#define LFS "version https://git-lfs.github.com/spec/v1"

TEST(a_pointer_of_git_lfs_is_told_from_a_text_about_one)
{
	CHECK(release_is_pointer(SLICE(LFS "\noid sha256:4d7a\nsize 12345\n")));
	CHECK(release_is_pointer(SLICE(LFS "\r\noid sha256:4d7a\r\nsize 12345\r\n")));
	CHECK(release_is_pointer(SLICE(LFS "\next-0-foo sha256:00\noid sha256:4d7a\nsize 1\n")));
	CHECK(!release_is_pointer(SLICE("Example:\n" LFS "\noid sha256:4d7a\nsize 12345\n")));
	CHECK(!release_is_pointer(SLICE(LFS "\nsize 12345\n")));
	CHECK(!release_is_pointer(SLICE("")));
}

TEST(a_file_that_the_host_has_deleted_stays_away)
{
	struct release_entry e = { .last = "f1", .next = "f1", .was_there = 1 };

	CHECK_INT(release_decide(&e, NULL, NULL, 0), RELEASE_LEAVE);
	e.next = "f2";
	CHECK_INT(release_decide(&e, NULL, NULL, 0), RELEASE_CONFLICT);
	CHECK_INT(release_decide(&e, NULL, NULL, 1), RELEASE_LEAVE);
}

TEST(an_earlier_version_does_not_hide_the_file_in_use)
{
	struct release_entry e = { "./a", "releases/1/a", .from = "releases/2/a", .last = "f2",
				   .next = "f1" };

	CHECK_INT(release_decide(&e, "f1", "f2", 0), RELEASE_LEAVE);
	CHECK_INT(release_decide(&e, "f1", "f3", 0), RELEASE_CONFLICT);
	CHECK_INT(release_decide(&e, "f1", "f3", 1), RELEASE_CARRY);
	CHECK_INT(release_decide(&e, "f3", "f3", 1), RELEASE_LEAVE);
	CHECK_INT(release_decide(&e, "f4", "f3", 1), RELEASE_OBSTACLE);
	e.path = "project/a";
	CHECK_INT(release_decide(&e, "f4", "f2", 0), RELEASE_OBSTACLE);
}

TEST(a_version_tells_whether_its_single_file_has_changed)
{
	struct release_entry e = { "./a", "releases/1/a", .next = "f2" };
	struct label file = { "./a", "f1" };
	struct arena a;

	arena_init(&a);
	e.from = arena_printf(&a, "releases/%s/a",
			      release_version(&a, "./a", &(struct labels){ &file, 1 }));
	CHECK_INT(release_decide(&e, NULL, "f1", 0), RELEASE_WRITE);
	CHECK_INT(release_decide(&e, NULL, "f3", 0), RELEASE_CONFLICT);
	CHECK_INT(release_decide(&e, NULL, release_digest(&a, RELEASE_FILE, SLICE("")), 0),
		  RELEASE_WRITE);
	arena_done(&a);
}

TEST(no_step_loses_what_only_the_host_has)
{
	for (int i = 0; i < DIGESTS * DIGESTS * DIGESTS * 2; i++) {
		const char *last = digests[i % DIGESTS], *next = digests[i / DIGESTS % DIGESTS];
		const char *host = digests[i / DIGESTS / DIGESTS % DIGESTS];
		const int keeps = i / DIGESTS / DIGESTS / DIGESTS;
		const enum release_step step = in_place(last, next, host, keeps);

		CHECK(!keeps || step != RELEASE_CONFLICT);
		if (!host || release_is_same(host, last) || release_is_same(host, next))
			continue;
		CHECK(step == RELEASE_LEAVE || step == RELEASE_CONFLICT);
		if (next && release_is_file(host))
			CHECK(in_new_version(last, next, host, keeps) != RELEASE_WRITE);
	}
}

TEST(no_entry_leaves_the_folder)
{
	static const char *const wrong[] = { "",     "/etc/passwd", "../x", "a/../../x",
					     "a//b", "a/",	    "." };
	struct release_entry e = { "./a", "project/a", .next = "f1" };

	CHECK(release_entry_is_valid(&e));
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		e.path = wrong[i];
		CHECK(!release_entry_is_valid(&e));
	}
	CHECK(!release_entry_is_valid(
		&(struct release_entry){ "./a", "a", .from = "../b", .next = "f1" }));
	CHECK(!release_entry_is_valid(&(struct release_entry){ "./a", "a", .next = "l1" }));
	CHECK(!release_entry_is_valid(&(struct release_entry){ "./a", "a", .next = "?" }));
}

TEST(a_digest_does_not_depend_on_the_pieces)
{
	static char bytes[3 * RELEASE_BLOCK];
	static struct release_hash hash;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (char)(i % 251);
	const char *whole =
		release_digest(&a, RELEASE_FILE, (struct slice){ bytes, sizeof(bytes) });

	for (size_t piece = 1; piece < sizeof(bytes); piece = 7 * piece + 1) {
		for (size_t at = 0; at < sizeof(bytes); at += piece)
			release_hash_add(&hash,
					 (struct slice){ bytes + at, at + piece < sizeof(bytes) ?
									     piece :
									     sizeof(bytes) - at });
		CHECK_STR(release_hash_finish(&hash, &a, RELEASE_FILE), whole);
	}
	bytes[0]++;
	CHECK(!release_is_same(
		whole, release_digest(&a, RELEASE_FILE, (struct slice){ bytes, sizeof(bytes) })));
	arena_done(&a);
}

TEST(only_the_releases_of_an_own_folder_have_versions)
{
	CHECK(slice_is(projects_version_of(PROJECTS_FOLDER "/shop/releases/12ab/site/a"), "12ab"));
	CHECK(!projects_version_of(PROJECTS_FOLDER "/shop/releases").len);
	CHECK(!projects_version_of(PROJECTS_FOLDER "/releases/project/releases/12ab").len);
	CHECK(!projects_version_of("/srv/shop/releases/12ab").len);
	CHECK(!projects_version_of(NULL).len);
}
