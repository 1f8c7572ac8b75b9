/* How traffic, `health` and the metrics handle containers that restart in place. */
#include "api_fake.h"
#include "applets/manager/dispatch/netmap.h"
#include "applets/manager/health/crashes.h"
#include "applets/manager/health/private.h"
#include "applets/manager/router/router.h"
#include "codec/metrics.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/engine/hostname.h"
#include "quotes.h"
#include "unit.h"

#define TEMPLATE  "{'ContainerSpec':{'Image':'a','Labels':{'swarmbox.restart':'in-place'}}}"
#define HEALTHY	  "'Health':'healthy'"
#define UNHEALTHY "'Health':'unhealthy','HealthOutput':'no answer'"
#define STARTING  "'Health':'starting'"

static struct api_fake f;

static void begin_replicas(int count)
{
	api_fake_init(&f);
	api_fake_put(&f, OBJECT_SERVICE,
		     quotes(&f.arena,
			    arena_printf(&f.arena,
					 "{'ID':'s','Spec':{'Name':'web','TaskTemplate':" TEMPLATE
					 ",'Mode':{'Replicated':{'Replicas':%d}}}}",
					 count)));
}

static const struct task *put_replica(int slot, const char *state, const char *run)
{
	const char *task = arena_printf(
		&f.arena,
		"{'ID':'t%d','ServiceID':'s','ServiceName':'web','Slot':%d,'NodeID':'node1',"
		"'Spec':" TEMPLATE ",'DesiredState':'running','NetworksAttachments':[{"
		"'Network':{'ID':'ingress1'},'Addresses':['10.0.0.1%d/24']}],"
		"'Status':{'State':'%s','SwarmboxRun':{'StartedAt':'1970-01-01T00:00:01Z',%s}}}",
		slot, slot, slot, state, run);

	api_fake_put(&f, OBJECT_TASK, quotes(&f.arena, task));
	return state_task(&f.state, arena_printf(&f.arena, "t%d", slot));
}

/* Returns the ids of the tasks that get new connections. */
static const char *open_replicas(void)
{
	struct netmap_feed feed;
	const char *ids = "";
	uint64_t version;
	struct netmap map;

	netmap_init(&feed);
	netmap_run(&feed, &f.state);
	for (const struct netmap_record *r = netmap_after(&feed, 0); r;
	     r = netmap_next(r, &version)) {
		if (netmap_parse(&f.arena, slice_of(netmap_text(r, "node1", &f.arena)), &map,
				 NULL) < 0 ||
		    !map.network_count)
			continue;
		const struct netmap_service *s = map.networks->services;

		for (uint32_t i = 0; i < s->task_count; i++)
			ids = arena_printf(&f.arena, "%s%s", ids,
					   s->tasks[i].closed ? "" : s->tasks[i].id);
	}
	netmap_done(&feed);
	return ids;
}

static const char *service_problems(void)
{
	const char *text = "";

	api_fake_call(&f, "GET", "/swarm/health", NULL);
	for (const struct json *p = json_first(json_get(api_fake_json(&f), "problems")); p;
	     p = json_next(p)) {
		if (strcmp(json_text(&f.arena, p, "object"), "s") == 0)
			text = arena_printf(&f.arena, "%s%s: %s\n", text,
					    json_text(&f.arena, p, "severity"),
					    json_text(&f.arena, p, "text"));
	}
	return text;
}

TEST(traffic_goes_to_the_fittest_containers_that_are_up)
{
	begin_replicas(7);
	put_replica(1, "running", "'Activity':'stopped'");
	put_replica(2, "running", "'Activity':'restarting'");
	put_replica(3, "running", "'Activity':'ended'");
	CHECK_STR(open_replicas(), "");
	put_replica(4, "running", "'Activity':'paused'");
	CHECK_STR(open_replicas(), "t4");
	put_replica(5, "starting", STARTING);
	put_replica(6, "starting", UNHEALTHY);
	CHECK_STR(open_replicas(), "t5t6");
	put_replica(7, "running", HEALTHY);
	CHECK_STR(open_replicas(), "t7");
	api_fake_done(&f);
}

TEST(unhealthy_containers_are_named_once_with_the_output_of_a_check)
{
	begin_replicas(2);
	put_replica(1, "starting", UNHEALTHY);
	put_replica(2, "running", UNHEALTHY);
	CHECK_STR(service_problems(),
		  "critical: web.1 on host1 (and 1 more) is unhealthy: no answer. "
		  "See 'swarmbox service logs web'\n");
	put_replica(3, "running", HEALTHY);
	CHECK_STR(service_problems(),
		  "warning: web.1 on host1 (and 1 more) is unhealthy: no answer. "
		  "See 'swarmbox service logs web'\n");
	api_fake_done(&f);
}

TEST(a_container_before_its_first_check_is_no_missing_replica)
{
	begin_replicas(1);
	put_replica(1, "starting", STARTING);
	CHECK_STR(service_problems(), "notice: web.1 on host1 waits for its health check. "
				      "See 'swarmbox service logs web'\n");
	api_fake_done(&f);
}

/* Programs have stored their data under these host names, so the names must stay. */
TEST(the_default_host_name_of_a_slot_never_changes)
{
	begin_replicas(2);
	CHECK_STR(hostname_of_task(&f.arena, put_replica(1, "running", HEALTHY)), "f2059589cb87");
	CHECK_STR(hostname_of_task(&f.arena, put_replica(2, "running", HEALTHY)), "7515d04d4735");
	api_fake_done(&f);
}

/* Returns true if a program is considered to be in a crash loop later_s after its last start. It
 * has exited `ends` times, each time after life_s. */
static bool is_loop_after(int ends, int64_t life_s, int64_t later_s)
{
	struct task_run run = { .started_at = SECOND_NS }, was;
	struct task t = { .meta.id = "t", .service_id = "s", .status.run = &run };
	struct task old = { .status.run = &was };
	struct map all;
	bool is_loop;

	map_init(&all);
	for (int i = 0; i < ends; i++) {
		was = run;
		run.restarts++;
		run.ended_at = was.started_at + life_s * SECOND_NS;
		t.meta.updated_at = run.started_at = run.ended_at + MS_NS;
		crashes_note(&all, &(struct change){ .id = "t", .old = &old, .object = &t });
	}
	is_loop = crashes_find_loop(&all, &t, run.started_at + later_s * SECOND_NS) != LOOP_NONE;
	map_done_with_values(&all);
	return is_loop;
}

TEST(three_close_ends_are_a_loop_until_the_program_outlives_them)
{
	CHECK(!is_loop_after(2, 1, 0));
	CHECK(is_loop_after(3, 1, 12));
	CHECK(!is_loop_after(3, 1, 13));
	CHECK(is_loop_after(3, 70, 69));
	CHECK(!is_loop_after(30, 86400, 0));
}

/* A node that may restart a task alone reports the container's end, and then the task's. */
TEST(one_crash_counts_as_one_restart)
{
	struct task steps[3];
	struct buf text;
	struct metrics out = { .out = &text };
	struct change change = {
		.kind = OBJECT_TASK, .action = CHANGE_UPDATE, .id = "t1", .service_id = "s"
	};

	begin_replicas(1);
	steps[0] = steps[1] = steps[2] = *put_replica(1, "running", HEALTHY);
	steps[1].status.run = &(struct task_run){ .activity = ACTIVITY_RESTARTING, .restarts = 1 };
	steps[2].status = (struct task_status){ .state = TASK_FAILED };
	for (int i = 0; i < 2; i++) {
		change.old = &steps[i];
		change.object = &steps[i + 1];
		monitor_note(&f.api, &f.state, &change, 1);
	}
	buf_init(&text, 1 << 20);
	monitor_metrics(f.api.monitor, &f.state, 0, &out);
	CHECK(strstr(buf_str(&text), "swarm_task_restarts_total{service=\"web\",stack=\"\"} 1\n"));
	buf_done(&text);
	api_fake_done(&f);
}
