/* Which node exports or imports a volume, and when the API refuses. */
#include "unit.h"
#include "volume_fake.h"

#define STAGED "abcdefghijklmnopqrstuvwxy"

static struct api_fake f;
static struct recipient *agents[3];

static void end_archive_test(void)
{
	for (int i = 0; i < 3; i++) {
		if (agents[i])
			assignments_down(&f.dispatch, agents[i]);
		agents[i] = NULL;
	}
	api_fake_done(&f);
}

/* Starts a test in which node4 is not connected. If `holders` is NULL, the swarm has no record of
 * the volume. */
static void begin_with_holders(const char *holders, const char *more)
{
	volume_fake_init(&f);
	unit_after_test(end_archive_test);
	for (uint64_t n = 1; n <= 3; n++)
		agents[n - 1] = assignments_up(&f.dispatch, address_here(n),
					       arena_printf(&f.arena, "node%ju", n));
	if (holders)
		volume_fake_volume(&f, "v", holders, more);
}

static void expect_archive(const char *request, int status, const char *part)
{
	int got = api_fake_call(&f, "POST", arena_printf(&f.arena, "/swarm/volumes/%s", request),
				NULL);

	if (got != status || !strstr(f.body, part))
		CHECK_STR(f.body, part);
	CHECK_INT(got, status);
}

TEST(an_export_reads_the_home_unless_another_holder_is_named)
{
	begin_with_holders(FAKE_HOLDER(2, "home") "," FAKE_HOLDER(3, "left"), "");
	expect_archive("v/export", 200, "\"Host\":\"host2\"");
	expect_archive("v/export?node=host3", 200, "\"NodeID\":\"node3\"");
	expect_archive("v/export?node=host1", 404, "has no volume v");
	expect_archive("v/export?node=host9", 404, "host9");
	expect_archive("w/export", 404, "volume w not found");
}

TEST(without_a_home_only_a_single_holder_with_data_is_chosen)
{
	begin_with_holders(FAKE_HOLDER(2, "own") ",{'NodeID':'node3','Empty':true}", "");
	expect_archive("v/export", 200, "host2");
	volume_fake_volume(&f, "v", FAKE_HOLDER(2, "own") "," FAKE_HOLDER(3, "own"), "");
	expect_archive("v/export", 400, "--node");
	expect_archive("v/stage", 400, "--node");
}

TEST(a_host_that_is_away_removed_or_too_old_gets_no_job)
{
	begin_with_holders(FAKE_HOLDER(4, "home"), "");
	expect_archive("v/export", 409, "host4, the host for volume v, is not connected");
	expect_archive("v/stage", 409, "choose another one with --node HOST");
	volume_fake_volume(&f, "v", FAKE_HOLDER(7, "home"), "");
	expect_archive("v/export", 409, "host7");
	volume_fake_volume(&f, "v", "{'NodeID':'node3','Shared':true}", "");
	expect_archive("v/export", 400, "a device or a driver");
}

TEST(an_import_creates_the_volume_with_its_home)
{
	const struct volume *v;

	begin_with_holders(NULL, "");
	expect_archive("v/stage?node=host3", 200, "host3");
	CHECK(!state_volume(&f.state, "v"));
	expect_archive("v/import?node=node3&staged=" STAGED, 202, "");
	v = state_volume(&f.state, "v");
	CHECK(v && volume_home(v));
	CHECK_STR(volume_home(v)->node_id, "node3");
	CHECK_STR(v->import, "archive." STAGED);
	expect_archive("v/import?node=node3&staged=" STAGED, 409, "try again afterwards");
}

TEST(an_import_goes_only_to_the_home_and_clears_the_last_error)
{
	begin_with_holders(FAKE_HOLDER(2, "home"), ",'Err':'earlier'");
	expect_archive("v/import?node=node3&staged=" STAGED, 409, "is on host2");
	expect_archive("v/import?staged=../../../../../../../etc/", 400, "staged");
	expect_archive("..v/stage?node=host2", 400, "not a valid volume name");
	expect_archive("v/stage?strip=65", 400, "0 to 64");
	CHECK(!state_volume(&f.state, "v")->import);
	expect_archive("v/import?staged=" STAGED, 202, "");
	CHECK(!state_volume(&f.state, "v")->err);
}

TEST(an_import_is_refused_for_tasks_that_would_not_stop)
{
	begin_with_holders(FAKE_HOLDER(2, "own"), "");
	volume_fake_service(&f, "web", 3, FAKE_MOUNT("v"), "");
	expect_archive("v/stage", 409, "service web");
	volume_fake_service(&f, "web", 1, FAKE_MOUNT("v"), "");
	expect_archive("v/stage", 200, "host2");
}
