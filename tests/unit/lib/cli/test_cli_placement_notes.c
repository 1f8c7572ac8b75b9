/* What commands say about the placement of a project's services. */
#include "applets/lib/cli/moves.h"
#include "applets/swarm/node/node.h"
#include "applets/swarm/service/service.h"
#include "applets/swarm/volume/volume.h"
#include "cli_fake.h"
#include "quotes.h"
#include "unit.h"

#define ANSWERS(...) \
	(const struct fake_answer[]) \
	{ \
		__VA_ARGS__, \
		{ \
			.request = NULL \
		} \
	}
#define ALWAYS(request, body) { request, 200, body, 0, 0 }
#define ONCE(request, body)   { request, 200, body, 1, 0 }
#define SERVICE(project, key, placement) \
	"{'ID':'" key "','Spec':{'Name':'" project "_" key \
	"','Labels':{'swarmbox.needs':'nothing'," \
	"'com.docker.stack.namespace':'" project "'}},'SwarmboxPlacement':{" placement "}}"
#define HOME_H2	    "'HomeID':'n2','Home':'h2','HomeReason':'it has the data','IsSingle':true,"
#define HELD	    "'Hold':'it stays for x','WayOut':'lift x'"
#define NEEDS(node) HOME_H2 HELD ",'HostNeed':'key: a\\nb','NeededNodeID':'" node "'"
#define APP(node)   SERVICE("shop", "app", NEEDS(node))
#define OTHER	    SERVICE("blog", "other", NEEDS("n1"))
#define LIST	    "GET /services?placement=1"
#define LIFTED \
	"warning: service shop_app has \"key: a?b\", which depends on the host: check that it " \
	"works on its next host\n"
#define NODE_H2 \
	ALWAYS("GET /nodes/n2/", "[]"), \
		ALWAYS("GET /nodes/n2", "{'ID':'n2','Status':{'State':'ready'}}"), \
		ALWAYS("POST /nodes/n2/update", "")
#define STOPPED \
	"{'ID':'t1','ServiceID':'app','Slot':1,'NodeID':'n2'," \
	"'DesiredState':'shutdown','Status':{'State':'shutdown'}}"
#define NEXT(more) \
	"[{'ID':'t2','CreatedAt':'2026-11-24T00:00:06Z','ServiceID':'app','Slot':1," \
	"'DesiredState':'running'," more "}]"
#define CAUSE	      "'SwarmboxCauses':16448"
#define WAITING	      NEXT("'Status':{'State':'pending','Err':'it stays for x'," CAUSE "}")
#define RUNS_ON(node) NEXT("'NodeID':'" node "','Status':{'State':'running'}")
#define TASKS_OF_NODE ALWAYS("GET /tasks?filters=%7B%22node", "[" STOPPED "]")
#define DRAIN	      "update --availability drain "

static struct cli_fake f;

static void run_fake(const struct command *commands, const char *words,
		     const struct fake_answer *answers)
{
	struct fake_answer *all = NULL;
	size_t n = 0;

	cli_fake_init(&f, NULL);
	for (; answers[n].request; n++) {
		all = arena_grow(&f.arena, all, n, sizeof(*all));
		all[n] = answers[n];
		all[n].body = quotes(&f.arena, answers[n].body);
	}
	all = arena_grow(&f.arena, all, n, sizeof(*all));
	all[n].request = NULL;
	f.answers = all;
	cli_fake_run(&f, commands, words);
}

/* Checks the command's status and output. If `out` is NULL, any standard output is accepted. */
static void expect_end(int status, const char *out, const char *err)
{
	CHECK_STR(buf_str(&f.err), err);
	if (out)
		CHECK_STR(buf_str(&f.out), out);
	CHECK_INT(f.status, status);
	cli_fake_done(&f);
}

TEST(a_drain_names_a_service_that_needs_the_node_even_if_the_swarm_leaves_data)
{
	const struct fake_answer *answers =
		ANSWERS(NODE_H2, ALWAYS("GET /swarm/volumes", "[]"), TASKS_OF_NODE,
			ALWAYS("GET /tasks", WAITING), ALWAYS(LIST, "[" APP("n2") "," OTHER "]"),
			ALWAYS("GET /swarm", "{'Spec':{'Labels':{'swarmbox.volumes':'leave'}}}"));

	run_fake(node_commands, DRAIN "--wait n2", answers);
	CHECK(f.now_ms < 2000);
	CHECK(!strstr(buf_str(&f.log), "liftNeeds"));
	expect_end(MOVES_DATA_STAYS, "n2\n",
		   "service shop_app waits: it stays for x; lift x\n"
		   "swarmbox: test update: the node is drained, but services need it: their tasks "
		   "wait until it is active again\n");
	run_fake(node_commands, DRAIN "n2", answers);
	expect_end(0, "n2\n", "");
}

TEST(a_drain_that_moves_volumes_lifts_the_needs_of_its_node_and_outlasts_their_old_cause)
{
	run_fake(node_commands, DRAIN "--move-volumes n2",
		 ANSWERS(NODE_H2, ALWAYS("GET /nodes/n3", "{'Description':{'Hostname':'h3'}}"),
			 ALWAYS("GET /swarm/volumes", "[]"), TASKS_OF_NODE,
			 ONCE("GET /tasks", WAITING), ALWAYS("GET /tasks", RUNS_ON("n3")),
			 ONCE(LIST, "[" APP("n2") "," OTHER "]"),
			 ALWAYS("GET /services/app", APP("n3")), ALWAYS("GET /services", "[]")));
	CHECK(strstr(buf_str(&f.log), "POST /nodes/n2/update?version=0&liftNeeds=1\n"));
	expect_end(0, "n2\n", LIFTED "shop_app.1 runs on h3\n");
}

#define MOVE_OF(kind, name) \
	ALWAYS("GET /nodes/n2/moves", "[{'Kind':'" kind "','Name':'" name "','NodeID':'n3'}]")
#define NOTHING_ELSE \
	ALWAYS("GET /swarm/volumes", "[]"), ALWAYS("GET /tasks", "[]"), \
		ALWAYS("GET /services", "[]")

TEST(a_drain_follows_a_volumes_move_through_an_election)
{
	run_fake(node_commands, DRAIN "--move-volumes n2",
		 ANSWERS(MOVE_OF("volume", "data"), NODE_H2,
			 ALWAYS("POST /swarm/volumes/data/move", "{}"),
			 { "GET /swarm/volumes/data", 503, "{}", 1, 0 },
			 ALWAYS("GET /swarm/volumes/data", "{'NodeID':'n3','Host':'h3'}"),
			 NOTHING_ELSE));
	expect_end(0, "n2\n", "data: moving\ndata: is on h3\n");
}

TEST(a_drain_follows_a_projects_move_through_an_election)
{
	run_fake(node_commands, DRAIN "--move-volumes n2",
		 ANSWERS(MOVE_OF("project", "shop"), NODE_H2,
			 ALWAYS("POST /swarm/projects/shop/move?node=n3",
				"{'NodeID':'n3','Host':'h3'}"),
			 { "GET /swarm/projects/shop/move", 503, "{}", 1, 0 },
			 ALWAYS("GET /swarm/projects/shop/move", "{'State':'moved','NodeID':'n3'}"),
			 NOTHING_ELSE));
	expect_end(0, "n2\n", "shop: is on h3\n");
}

TEST(a_drain_ends_if_another_command_has_moved_its_project_elsewhere)
{
	run_fake(node_commands, DRAIN "--move-volumes n2",
		 ANSWERS(MOVE_OF("project", "shop"), NODE_H2,
			 ALWAYS("POST /swarm/projects/shop/move", "{'NodeID':'n3','Host':'h3'}"),
			 ALWAYS("GET /swarm/projects/shop/move",
				"{'State':'moved','NodeID':'n4','Host':'h4'}"),
			 NOTHING_ELSE));
	CHECK(!strstr(buf_str(&f.log), "POST /nodes/"));
	expect_end(CLI_FAILED, "",
		   "swarmbox: test update: another command has sent project shop to h4\n");
}

TEST(a_drain_that_fails_names_only_the_needs_that_moves_have_left_behind)
{
	const char *const later[] = { "[" APP("n2") "," OTHER "]", "[" APP("n3") "," OTHER "]" };

	for (int has_left = 0; has_left <= 1; has_left++) {
		run_fake(node_commands, DRAIN "--move-volumes n2",
			 ANSWERS({ "POST", 500, "{'message':'no'}", 0, 0 }, NODE_H2,
				 ALWAYS("GET /nodes", "[]"), ALWAYS("GET /swarm/volumes", "[]"),
				 ONCE(LIST, later[0]), ALWAYS(LIST, later[has_left]),
				 ALWAYS("GET /services", "[]")));
		expect_end(CLI_FAILED, "",
			   has_left ? LIFTED "swarmbox: test update: no\n" :
				      "swarmbox: test update: no\n");
	}
}

TEST(removing_a_node_names_the_needs_that_it_met)
{
	run_fake(node_commands, "rm n2",
		 ANSWERS(NODE_H2, ALWAYS("DELETE /nodes/", ""),
			 ONCE(LIST, "[" APP("n2") "," OTHER ",{'ID':'old'}]")));
	expect_end(0, "n2\n", LIFTED);
}

#define OF_APP \
	"{'Name':'data','NodeID':'n3','Users':[{'Name':'shop_app'}],'Holders':[" \
	"{'NodeID':'n3','Standing':'home'}]}"
#define LATER "[" APP("n3") "]"

TEST(a_move_names_the_needs_of_its_services)
{
	const struct fake_answer *answers =
		ANSWERS(ALWAYS("POST", "{'NodeID':'n3','Host':'h3','From':'h2'}"),
			ALWAYS("GET /swarm/volumes/data", OF_APP),
			ONCE(LIST, "[" APP("n2") "," OTHER "]"), ALWAYS(LIST, LATER));

	run_fake(volume_commands, "move data h3", answers);
	expect_end(0, "data\n",
		   LIFTED "data: is on h3. Old data remains on h2: 'swarmbox volume prune' "
			  "deletes it\n");
	run_fake(volume_commands, "move -q data h3", answers);
	expect_end(0, "data\n", LIFTED);
	run_fake(volume_commands, "move -d data h3", answers);
	expect_end(0, "data\n", LIFTED);
}

TEST(a_move_names_the_need_of_a_neighbour_that_has_come_along)
{
	run_fake(volume_commands, "move -q data h3",
		 ANSWERS(ALWAYS("POST", "{'NodeID':'n3','Host':'h3','From':'h2'}"),
			 ALWAYS("GET /swarm/volumes/data",
				"{'Holders':[{'NodeID':'n3','Standing':'home'}]}"),
			 ONCE(LIST, "[" APP("n2") "," OTHER "]"),
			 ALWAYS(LIST, "[" APP("n3") "," OTHER "]")));
	expect_end(0, "data\n", LIFTED);
}

static void rebalance_app(const char *words, const char *before, const char *after)
{
	run_fake(service_commands, words,
		 ANSWERS(ALWAYS("POST", ""), ONCE("GET /tasks", before),
			 ALWAYS("GET /tasks", after), ALWAYS("GET /services/app", APP("n1"))));
}

TEST(rebalancing_says_where_a_single_service_is_and_why)
{
	rebalance_app("rebalance app", "[" STOPPED "]", RUNS_ON("n2"));
	expect_end(
		0, "app: 1 task moved\n",
		"shop_app.1 runs on n2\napp is now on h2, its project's home: it has the data\n");
	rebalance_app("rebalance app", RUNS_ON("n2"), RUNS_ON("n2"));
	expect_end(0, "app: 0 tasks moved\n",
		   "app is already on h2, its project's home: it has the data\n");
	rebalance_app("rebalance app", RUNS_ON("n1"), RUNS_ON("n1"));
	expect_end(0, "app: 0 tasks moved\n", "app does not move: it stays for x; lift x\n");
	rebalance_app("rebalance -q app", RUNS_ON("n1"), RUNS_ON("n1"));
	expect_end(0, "app: 0 tasks moved\n", "");
}

TEST(a_summary_has_the_home_and_what_holds_the_service)
{
	run_fake(service_commands, "inspect --pretty app",
		 ANSWERS(ALWAYS("GET /services/app",
				SERVICE("shop", "app", NEEDS("n2") ",'Apart':'a\\nName: b'"))));
	CHECK(strstr(buf_str(&f.out), "Placement:\n Project home:\th2 (it has the data)\n"
				      " Affinity:\tit stays for x\n Way out:\tlift x\n"
				      " Apart:\t\ta?Name: b\nResources:"));
	CHECK(!strstr(buf_str(&f.out), "swarmbox.needs"));
	expect_end(0, NULL, "");
	run_fake(service_commands, "inspect --pretty app",
		 ANSWERS(ALWAYS("GET /services/app", "{'ID':'app'}")));
	CHECK(strstr(buf_str(&f.out), "Placement:\nResources:"));
	expect_end(0, NULL, "");
}

TEST(the_list_of_tasks_has_the_whole_reason_why_one_waits_for_its_host)
{
	run_fake(service_commands, "ps app",
		 ANSWERS(ALWAYS("GET /services/app", APP("n2")), ALWAYS("GET /tasks", WAITING),
			 ALWAYS("GET /services", "[" APP("n2") "]"), ALWAYS("GET /nodes", "[]")));
	expect_end(0, NULL, "shop_app.1 waits: it stays for x\n");
}
