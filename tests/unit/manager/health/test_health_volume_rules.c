/* What `health` and the metrics say about volumes. */
#include "applets/manager/health/private.h"
#include "applets/manager/router/router.h"
#include "codec/metrics.h"
#include "unit.h"
#include "volume_fake.h"

#define HOME(n)		FAKE_HOLDER(n, "home")
#define COPIED_EVERY_10 ",'Labels':{'swarmbox.copy':'10s'}"
#define COPY(more)	",'Copy':{'NodeID':'node3','CopiedAt':'1970-01-01T00:00:01Z'" more "}"

static struct api_fake f;

/* Returns a line "severity rule: text" for each problem at that second, except those of nodes and
 * of the fixture's old swarm. */
static const char *problems_at(int64_t seconds)
{
	struct api_context context = api_fake_turn(&f);
	const struct event_request request = { .id = 1,
					       .method = SLICE("GET"),
					       .target = SLICE("/swarm/health") };
	const struct json *root = NULL;
	const char *text = "";

	context.wall_ns = seconds * SECOND_NS;
	if (api_request(&f.api, &context, &request) != API_REPLIED ||
	    json_parse(&f.arena, f.fx.items[0].reply.body, &root, NULL) < 0)
		return "no answer";
	for (const struct json *p = json_first(json_get(root, "problems")); p; p = json_next(p)) {
		const char *rule = json_text(&f.arena, p, "rule");

		if (strcmp(rule, "node") != 0 && strcmp(rule, "level") != 0 &&
		    strcmp(rule, "defaults") != 0)
			text = arena_printf(&f.arena, "%s%s %s: %s\n", text,
					    json_text(&f.arena, p, "severity"), rule,
					    json_text(&f.arena, p, "text"));
	}
	return text;
}

static void begin_service(const char *holders, const char *volume, const char *service, int node)
{
	volume_fake_init(&f);
	volume_fake_volume(&f, "data", holders, volume);
	volume_fake_service(&f, "db", node >= 0, FAKE_MOUNT("data"), service);
	if (node >= 0)
		volume_fake_task(&f, "db", node);
}

TEST(a_task_that_waits_for_its_volume_is_critical_at_once_and_named_once)
{
	begin_service(HOME(4), "", "", 0);
	CHECK_STR(problems_at(1),
		  "critical volume: db.1 waits: its volume is on host4: ways out\n");
	CHECK_STR(problems_at(9999), problems_at(1));
	api_fake_done(&f);
}

TEST(a_task_may_wait_a_moment_for_a_move)
{
	begin_service(HOME(2), ",'Move':{'To':'node3'}", "", 0);
	CHECK(slice_has_prefix(slice_of(problems_at(1)), "notice volume: "));
	CHECK(slice_has_prefix(slice_of(problems_at(9999)), "critical volume: "));
	api_fake_done(&f);
}

TEST(data_that_a_move_has_left_is_no_problem)
{
	begin_service(HOME(2) "," FAKE_HOLDER(3, "left"), "", "", 2);
	CHECK_STR(problems_at(1), "");
	api_fake_done(&f);
}

TEST(a_loss_says_who_continues_from_what_and_where_the_rest_is)
{
	begin_service(
		HOME(2) "," FAKE_HOLDER(4, "left"),
		",'Loss':{'Cause':'failover','Host':'host4','CopiedAt':'2026-11-24T00:00:00.5Z'}",
		"", 2);
	CHECK_STR(problems_at(1),
		  "warning volume-loss: volume data: host4 was lost, so db continues on host2 "
		  "from the copy of 2026-11-24T00:00:00Z. The old data on host4 may have "
		  "newer writes: "
		  "return to it with 'swarmbox volume forget data --keep host4 --force', or "
		  "delete it with 'swarmbox volume rm data --node host4'\n");
	volume_fake_volume(&f, "data", HOME(2), ",'Loss':{'Cause':'vanished','Host':'host2'}");
	CHECK_STR(
		problems_at(1),
		"warning volume-loss: volume data: host2 no longer has the volume, so db continues "
		"on host2 with an empty volume. "
		"'swarmbox volume forget data --warnings' ends this warning\n");
	api_fake_done(&f);
}

TEST(a_failed_move_is_a_warning_for_an_hour)
{
	begin_service(HOME(2), ",'Err':'the move is undone','FailedAt':'1970-01-01T00:00:01Z'", "",
		      2);
	CHECK(strstr(problems_at(3600), "warning volume-move: volume data: the move is undone."));
	CHECK_STR(problems_at(3601), "");
	api_fake_done(&f);
}

#define SEE_LISTS ". See 'swarmbox volume ls' and 'swarmbox node ls'\n"
#define SEE_LOGS  ". See 'swarmbox logs' on both hosts\n"

TEST(an_old_or_failing_copy_is_a_problem)
{
	begin_service(HOME(2), COPY(""), COPIED_EVERY_10, 2);
	CHECK_STR(problems_at(80), "");
	CHECK_STR(problems_at(82), "warning copy: the volume of db.1 has no recent copy" SEE_LISTS);
	volume_fake_volume(&f, "data", HOME(2), COPY(",'Err':'full'"));
	CHECK_STR(problems_at(70),
		  "notice copy: the volume of db.1 could not be copied to host3: full" SEE_LOGS);
	CHECK_STR(problems_at(72),
		  "warning copy: the volume of db.1 has no recent copy on host3: full" SEE_LOGS);
	api_fake_done(&f);
}

TEST(a_stopped_volume_needs_its_last_copy)
{
	begin_service(HOME(2), COPY(""), COPIED_EVERY_10, -1);
	CHECK_STR(problems_at(59), "");
	CHECK_STR(problems_at(61),
		  "warning copy: the stopped volume data has no copy of its last writes" SEE_LISTS);
	volume_fake_volume(&f, "data", HOME(2), COPY(",'Final':true"));
	CHECK_STR(problems_at(9999), "");
	api_fake_done(&f);
}

TEST(the_metric_of_copies_comes_from_the_volume)
{
	struct buf text;
	struct metrics out = { .out = &text };

	begin_service(HOME(2), COPY(""), COPIED_EVERY_10, 2);
	buf_init(&text, 1 << 20);
	monitor_metrics(f.api.monitor, &f.state, 0, &out);
	CHECK(strstr(buf_str(&text),
		     "swarm_volume_copy_timestamp_seconds{service=\"db\",slot=\"1\"} 1"));
	buf_done(&text);
	api_fake_done(&f);
}
