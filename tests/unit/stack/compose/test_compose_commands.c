/* The order in which commands send the containers' desired states, and what the commands refuse. */
#include <string.h>

#include "applets/stack/compose/compose.h"
#include "cli_fake.h"
#include "applets/lib/engine/container.h"
#include "applets/lib/model/session.h"
#include "quotes.h"
#include "unit.h"

#define KEPT "{'ContainerSpec':{'Labels':{'swarmbox.restart':'in-place'}}}"
#define SERVICE(key, task, after) \
	"{'ID':'" key "','SwarmboxWish':{'Serial':5},'StartAfter':[" after "]," \
	"'Spec':{'Name':'p_" key "','Labels':{'com.docker.stack.namespace':'p'}," \
	"'TaskTemplate':" task "}}"
#define TASK(key, run) \
	"{'ID':'t" key "','ServiceID':'" key "','Slot':1,'NodeID':'n'," \
	"'DesiredState':'running','Spec':" KEPT ",'Status':{'State':'running'," \
	"'SwarmboxRun':{'StartedAt':'2026-01-01T00:00:00Z'," run "}}}"
#define DONE	       "'Fulfilled':5"
#define TASKS(db, web) "[" TASK("db", db) "," TASK("web", web) "]"
#define WEB	       SERVICE("web", KEPT, "'p_db'")
#define BOTH	       "[" SERVICE("db", KEPT, "") "," WEB "]"

struct verb_case {
	const char *words, *services, *tasks;
	int is_dry, status;
	const char *sent, *said;
};

static void check_verb_case(struct verb_case c)
{
	struct compose_edge edge = { .globals = { .name = "p", .is_dry = c.is_dry } };
	const char *sent = "";
	struct cli_fake f;

	cli_fake_init(&f, NULL);
	f.answers = (struct fake_answer[]){
		{ .request = "GET /services/", .status = 200, .body = quotes(&f.arena, WEB) },
		{ .request = "GET /services", .status = 200, .body = quotes(&f.arena, c.services) },
		{ .request = "GET /tasks", .status = 200, .body = quotes(&f.arena, c.tasks) },
		{ .request = "GET /networks", .status = 200, .body = "[]" },
		{ .request = "GET /nodes/n",
		  .status = 200,
		  .body = quotes(&f.arena, "{'ID':'n','Status':{'State':'ready'}}") },
		{ .request = "POST /services/", .status = 200, .body = "{}" },
		{ .request = NULL },
	};
	f.cli.edge = &edge;
	f.interrupt_at = 20;
	cli_fake_run(&f, compose_commands, c.words);
	for (struct slice rest = buf_slice(&f.log); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		if (!slice_has_prefix(line, "GET"))
			sent = arena_printf(&f.arena, "%s%.*s", sent,
					    SLICE_ARGS(slice_skip(line, strlen("POST /services"))));
	}
	CHECK_STR(sent, c.sent);
	CHECK_STR(strstr(buf_str(&f.err), c.said) ? c.said : buf_str(&f.err), c.said);
	CHECK(f.status == c.status);
	cli_fake_done(&f);
}

#define VERB(...) check_verb_case((struct verb_case){ __VA_ARGS__ })

TEST(compose_stops_dependents_first)
{
	VERB("stop -t 3", BOTH, TASKS(DONE, DONE), 0, 0, "/web/stop?t=3/db/stop?t=3",
	     " Container p-web-1 Stopped\n Container p-db-1 Stopping\n");
}

TEST(an_earlier_wish_does_not_count_as_the_stop)
{
	VERB("stop", BOTH, TASKS(DONE, "'Fulfilled':4"), 0, 1, "/web/stop", "interrupted");
}

TEST(a_stop_warns_of_a_former_container_that_its_node_still_stops)
{
	VERB("stop db", BOTH,
	     "[{'ID':'t','ServiceID':'db','Slot':1,'NodeID':'n','DesiredState':'shutdown',"
	     "'Spec':" KEPT ",'Status':{'State':'running',"
	     "'SwarmboxRun':{'StartedAt':'2026-01-01T00:00:00Z'}}}]",
	     0, 0, "/db/stop", "warning: p-db-1 may still run");
}

TEST(a_start_waits_for_a_healthy_dependency)
{
	VERB("start web", BOTH, TASKS(DONE, DONE), 0, 0, "/db/start/web/start", "p-db-1 Healthy");
	VERB("start web", BOTH, TASKS(DONE ",'Health':'starting'", DONE), 0, 1, "/db/start",
	     "interrupted");
	VERB("start web", BOTH, TASKS(DONE ",'Health':'unhealthy'", DONE), 0, 1, "/db/start",
	     "dependency failed to start: container p-db-1 is unhealthy");
}

TEST(services_that_wait_for_each_other_stop)
{
	VERB("stop", "[" SERVICE("db", KEPT, "'p_web'") "," WEB "]", TASKS(DONE, DONE), 0, 0,
	     "/web/stop/db/stop", "p-db-1 Stopped");
}

TEST(one_wrong_service_stops_no_other)
{
	VERB("stop web nosuch", BOTH, "[]", 0, 1, "", "no such service: nosuch");
	VERB("stop", "[" WEB "," SERVICE("db", "{'ContainerSpec':{}}", "") "]", "[]", 0, 1, "",
	     "db does not keep its containers yet");
}

TEST(a_dry_run_sends_no_change)
{
	VERB("restart", BOTH, TASKS(DONE, DONE), 1, 0, "",
	     "DRY-RUN MODE - Container p-web-1 Started");
	VERB("down", BOTH, TASKS(DONE, DONE), 1, 0, "", "DRY-RUN MODE - Container p-db-1 Removed");
}

#define SAMPLE(seconds, own_ns, host_ns) \
	"{'read':'2026-01-01T08:00:0" seconds "+08:00','cpu_stats':{'online_cpus':4," \
	"'cpu_usage':{'total_usage':" own_ns "},'system_cpu_usage':" host_ns "}," MEMORY "}"
/* In cgroup v1, only the total includes the container's own subgroups. */
#define MEMORY \
	"'memory_stats':{'usage':9000000,'limit':10000000," \
	"'stats':{'inactive_file':1000000,'total_inactive_file':4000000}}"

static void check_stats_of(const char *first, const char *second)
{
	struct compose_edge edge = { .globals.name = "p" };
	struct cli_fake f;

	cli_fake_init(&f, nullptr);
	const char *tasks = "[{'ID':'t','ServiceID':'db','Slot':1,'DesiredState':'running',"
			    "'Spec':" KEPT ","
			    "'Status':{'State':'running','ContainerStatus':{'ContainerID':'c'}}}]";

	f.answers = (struct fake_answer[]){
		{ "GET /services", 200, .body = quotes(&f.arena, BOTH) },
		{ "GET /tasks", 200, .body = quotes(&f.arena, tasks) },
		{ "GET /networks", 200, .body = "[]" },
		{ "GET /containers/c/stats", 200, quotes(&f.arena, first), .once = 1 },
		{ "GET /containers/c/stats", 200, .body = quotes(&f.arena, second) },
		{},
	};
	f.cli.edge = &edge;
	cli_fake_run(&f, compose_commands,
		     "stats --no-stream --format "
		     "{{.Container}},{{.CPUPerc}},{{.MemPerc}},{{.MemUsage}}");
	CHECK_STR(buf_str(&f.err), "");
	CHECK_STR(buf_str(&f.out), "c,10.00%,50.00%,4.768MiB / 9.537MiB\n");
	cli_fake_done(&f);
}

TEST(stats_shows_the_same_usage_on_docker_and_on_podman)
{
	check_stats_of(SAMPLE("1", "0", "1"), SAMPLE("1.5", "50000000", "2000000001"));
	/* Podman's system_cpu_usage lacks the idle time. */
	check_stats_of(SAMPLE("1", "0", "1"), SAMPLE("1.5", "50000000", "60000001"));
}

TEST(a_tasks_memory_lacks_the_cache_of_its_subgroups_as_in_stats)
{
	struct session_usage usage = {};
	struct arena a;

	arena_init(&a);
	CHECK_INT(container_usage_read(&a, slice_of(quotes(&a, SAMPLE("1", "0", "1"))), &usage), 0);
	CHECK_INT(usage.memory_bytes, 5000000);
	arena_done(&a);
}
