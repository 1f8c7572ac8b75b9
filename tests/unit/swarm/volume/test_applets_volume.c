/* `swarmbox volume`, and what other commands say about volumes. */
#include "applets/lib/cli/moves.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/swarm/node/node.h"
#include "applets/swarm/service/service.h"
#include "applets/stack/deploy/send.h"
#include "applets/swarm/swarm/swarm.h"
#include "applets/swarm/volume/volume_show.h"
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
#define HOLDER(n, state, standing, more) \
	"{'NodeID':'n" #n "','Host':'h" #n "','NodeState':'" state "','Standing':'" standing \
	"'" more "}"
#define HOME(n) "'NodeID':'n" #n "','Host':'h" #n "','Holders':[" HOLDER(n, "ready", "home", "") "]"
#define OF_DB	"'Name':'data','Users':[{'ServiceID':'db','Name':'db','Slot':0,'Bound':true}],"
#define READ	"GET /swarm/volumes/data"

static struct cli_fake f;

static void prepare_answers(const struct fake_answer *answers)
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
}

static void run_fake(const struct command *commands, const char *words,
		     const struct fake_answer *answers)
{
	prepare_answers(answers);
	cli_fake_run(&f, commands, words);
}

/* Checks the command's status and output. `err` is a part of stderr, or "" if stderr must be
 * empty. */
static void expect_end(int status, const char *out, const char *err)
{
	if (!*err || !strstr(buf_str(&f.err), err))
		CHECK_STR(buf_str(&f.err), err);
	if (out)
		CHECK_STR(buf_str(&f.out), out);
	CHECK_INT(f.status, status);
	cli_fake_done(&f);
}

TEST(sizes_have_dockers_units)
{
	struct arena a;

	arena_init(&a);
	CHECK_STR(volume_show_size(&a, 999), "999B");
	CHECK_STR(volume_show_size(&a, 999999), "999.9kB");
	CHECK_STR(volume_show_size(&a, 1000000), "1.0MB");
	CHECK_STR(volume_show_size(&a, UINT64_MAX), "18.4EB");
	arena_done(&a);
}

#define OWN_1	  HOLDER(1, "ready", "own", ",'Bytes':1000")
#define OWN_2	  HOLDER(2, "ready", "own", ",'Bytes':500")
#define OWN_GONE  HOLDER(8, "removed", "own", "")
#define HOME_2	  HOLDER(2, "ready", "home", ",'Bytes':12345678")
#define HOME_GONE HOLDER(9, "removed", "home", "")
#define FOUND_1	  HOLDER(1, "ready", "unsorted", "")
#define LEFT_1	  HOLDER(1, "ready", "left", ",'Bytes':2000,'Empty':true,'Generation':5")
#define LEFT_GONE HOLDER(8, "removed", "left", "")

TEST(the_list_shows_where_the_data_is_and_what_was_left)
{
	static const char list[] =
		"[{'Name':'web','State':'unused','Holders':[" OWN_1 "," OWN_2 "," OWN_GONE "]},"
		"{'Name':'v.2','State':'waiting','Users':[{'Name':'etcd','Slot':2}],"
		"'Holders':[" HOME_GONE "," FOUND_1 "],'OldData':[{'NodeID':'n1'}]},"
		"{" OF_DB "'State':'moving','Move':{'To':'n3'},'MoveHost':'h3','CopyHost':'h3',"
		"'Copy':{'NodeID':'n3','CopiedAt':'2026-11-24T00:00:06Z'},"
		"'Holders':[" LEFT_1 "," HOME_2 "," LEFT_GONE "],"
		"'OldData':[{'NodeID':'n1','Bytes':2000}]}]";

	run_fake(volume_commands, "ls", ANSWERS(ALWAYS("GET /swarm/volumes", list)));
	expect_end(0,
		   "NAME      HOST           SIZE      USED BY   COPY                "
		   "STATE          OLD DATA\n"
		   "data      h2             12.3MB    db        h3, 4 seconds ago   "
		   "moving to h3   h1 (2.0kB)\n"
		   "v.2       h9 (removed)             etcd.2                        "
		   "waiting        h1 (may be newer)\n"
		   "web       h1, h2         1.5kB                                   "
		   "unused         \n",
		   "");
}

TEST(a_template_still_has_the_room_of_copies_and_old_data)
{
	static const char list[] = "[{'Name':'a','ExtraBytes':2500000},{'Name':'b'}]";

	run_fake(volume_commands, "ls --format {{.Name}}={{.Extra}}",
		 ANSWERS(ALWAYS("GET /swarm/volumes", list)));
	expect_end(0, "a=2.5MB\nb=\n", "");
}

TEST(the_list_sums_a_hosts_old_data_and_names_the_prune_only_on_a_terminal)
{
	static const struct fake_answer answers[] = {
		ALWAYS("GET /swarm/volumes",
		       "[{\"Name\":\"a\",\"OldData\":[{\"NodeID\":\"n1\",\"Bytes\":1000},"
		       "{\"NodeID\":\"n1\",\"Bytes\":500}],\"Holders\":"
		       "[{\"NodeID\":\"n1\",\"Host\":\"h1\",\"NodeState\":\"ready\","
		       "\"Standing\":\"left\"}]}]"),
		{ .request = NULL },
	};

	for (int is_tty = 0; is_tty <= 1; is_tty++) {
		cli_fake_init(&f, answers);
		f.cli.out_is_tty = is_tty;
		cli_fake_run(&f, volume_commands, "ls");
		CHECK(strstr(buf_str(&f.out), "h1 (1.5kB)"));
		CHECK_INT(strstr(buf_str(&f.err), "volume prune") != NULL, is_tty);
		cli_fake_done(&f);
	}
}

TEST(the_list_waits_for_sizes_but_not_for_long)
{
	run_fake(volume_commands, "ls --format {{.Size}}",
		 ANSWERS(ONCE("GET /swarm/volumes?measure=1", "[{'Measuring':true}]"),
			 ALWAYS("GET /swarm/volumes",
				"[{'Holders':[" HOLDER(1, "ready", "home", ",'Bytes':7") "]}]")));
	CHECK_INT(f.waits, 1);
	expect_end(0, "7B\n", "");
	run_fake(volume_commands, "ls --format {{.Name}}",
		 ANSWERS(ALWAYS("GET /swarm/volumes", "[{'Name':'a','Measuring':true}]")));
	CHECK(f.now_ms >= VOLUME_QUERY_MEASURE_MS && f.now_ms < VOLUME_QUERY_MEASURE_MS + 1000);
	expect_end(0, "a\n", "");
}

TEST(the_removal_of_an_unknown_volume_gives_the_managers_message)
{
	run_fake(volume_commands, "rm v",
		 ANSWERS(ALWAYS("GET /swarm/volumes?", "[]"),
			 { "DELETE", 404, "{'message':'no v'}", 0, 0 }));
	expect_end(CLI_FAILED, "", "no v");
}

#define MOVE_TO_H3 \
	ALWAYS("POST /swarm/volumes/data/move?node=h3", "{'NodeID':'n3','Host':'h3','From':'h2'}")
#define COPIED_ONCE "{'Move':{'To':'n3','Copy':{'CopiedAt':'2026-11-24T00:00:06Z'}}}"
#define COPYING	    "{" OF_DB HOME(2) ",'Move':{'To':'n3'}}"

TEST(a_move_shows_each_step_and_outlasts_an_election)
{
	run_fake(volume_commands, "move data h3",
		 ANSWERS(MOVE_TO_H3, ONCE(READ, COPYING), ONCE(READ, COPYING),
			 { READ, 503, "{'message':'no leader'}", 1, 0 }, ONCE(READ, COPIED_ONCE),
			 ONCE(READ, "{" HOME(3) ",'Arrival':{'From':'n2'}}"),
			 ALWAYS(READ, "{" HOME(3) "}")));
	expect_end(0, "data\n",
		   "data: copying to h3\ndata: stopping its tasks, and copying the last changes\n"
		   "data: unpacking on h3\ndata: is on h3. Old data remains on h2: "
		   "'swarmbox volume prune' deletes it\n");
}

TEST(a_move_that_does_not_arrive_fails)
{
	run_fake(volume_commands, "move -q data h3",
		 ANSWERS(MOVE_TO_H3, ONCE(READ, COPYING),
			 ALWAYS(READ, "{" HOME(2) ",'Err':'disk full'}")));
	expect_end(CLI_FAILED, "", "data stays on h2: disk full\n");
	run_fake(volume_commands, "move data h3",
		 ANSWERS(MOVE_TO_H3, ALWAYS(READ, "{" HOME(2) "}")));
	expect_end(CLI_FAILED, "", "the move was cancelled");
	run_fake(volume_commands, "move data h3",
		 ANSWERS(MOVE_TO_H3, ALWAYS(READ, "{'Name':'data'}")));
	expect_end(CLI_FAILED, "", "data has not moved");
	prepare_answers(ANSWERS(MOVE_TO_H3, ALWAYS(READ, COPYING)));
	f.interrupt_at = 1000;
	cli_fake_run(&f, volume_commands, "move data h3");
	CHECK(strstr(buf_str(&f.err), "copying to h3 (3m0s so far)"));
	expect_end(CLI_FAILED, "", "interrupted");
}

TEST(a_move_can_be_detached_or_cancelled)
{
	run_fake(volume_commands, "move -d data h3", ANSWERS(MOVE_TO_H3));
	expect_end(0, "data\n", "");
	run_fake(volume_commands, "move --cancel data",
		 ANSWERS(ALWAYS("POST /swarm/volumes/data/move?cancel=1", "")));
	expect_end(0, "data\n", "");
	run_fake(volume_commands, "move data", ANSWERS(MOVE_TO_H3));
	expect_end(CLI_USAGE, "", "the node is missing");
}

TEST(forget_sends_one_choice_and_prints_what_follows)
{
	run_fake(volume_commands, "forget data --keep h3",
		 ANSWERS(ALWAYS("POST /swarm/volumes/data/forget?force=0&keep=h3",
				"{'Text':'a\\nb'}")));
	expect_end(0, "a\nb\n", "");
	run_fake(volume_commands, "forget data --keep h3 --node h2", ANSWERS(MOVE_TO_H3));
	expect_end(CLI_USAGE, "", "cannot be combined");
}

#define HOLDERS(list) "{'Holders':[" list "]}"

TEST(rm_waits_for_the_nodes_and_tells_what_remains)
{
	run_fake(volume_commands, "rm data",
		 ANSWERS(ALWAYS("DELETE /swarm/volumes/data?force=0", ""),
			 ONCE(READ, HOLDERS(HOLDER(2, "ready", "doomed", "")))));
	CHECK_INT(f.waits, 1);
	expect_end(0, "data\n", "");
	run_fake(volume_commands, "rm data --node h2",
		 ANSWERS(ALWAYS("DELETE /swarm/volumes/data?force=0&node=h2", ""),
			 ALWAYS(READ,
				HOLDERS(HOLDER(2, "ready", "left", ",'Err':'in use'") "," HOLDER(
					3, "ready", "doomed", "")))));
	expect_end(CLI_FAILED, "", "data remains on h2: in use\n");
	run_fake(volume_commands, "rm -f data",
		 ANSWERS(ALWAYS("DELETE /swarm/volumes/data?force=1", ""),
			 ALWAYS(READ, HOLDERS(HOLDER(2, "down", "doomed", "")))));
	expect_end(0, "data\n", "data: remains on h2 until the host returns\n");
}

TEST(rm_waits_for_tasks_that_are_stopping)
{
	run_fake(volume_commands, "rm data",
		 ANSWERS({ "DELETE", 423, "{}", 1, 0 }, ALWAYS("DELETE", "")));
	expect_end(0, "data\n", "data: waiting for its tasks to end\n");
	run_fake(volume_commands, "rm data",
		 ANSWERS({ "DELETE", 423, "{'message':'stopping'}", 0, 0 }));
	expect_end(CLI_FAILED, "", "stopping");
}

/* ---- other commands ---- */

#define DRAIN "update --availability drain --wait n2"
#define NODE_H2 \
	ALWAYS("GET /nodes/n2", "{'ID':'n2','Status':{'State':'ready'}}"), \
		ALWAYS("POST /nodes/n2/update", "")
#define VOLUMES "GET /swarm/volumes?filters="
#define STOPPED \
	"{'ID':'t1','ServiceID':'db','Slot':1,'NodeID':'n2'," \
	"'DesiredState':'shutdown','Status':{'State':'shutdown'}}"
#define NEXT(status) \
	"{'ID':'t2','CreatedAt':'2026-11-24T00:00:06Z','ServiceID':'db','Slot':1," \
	"'DesiredState':'running','Status':" status "}"
#define WAITING \
	NEXT("{'State':'pending','SwarmboxCauses':64," \
	     "'Err':'its volume is on h2: that node is drained; activate it'}")
#define TASKS_OF_NODE ALWAYS("GET /tasks?filters=%7B%22node", "[" STOPPED "]")

TEST(a_drain_names_the_volumes_that_stay_unless_the_swarm_leaves_data)
{
	run_fake(node_commands, DRAIN,
		 ANSWERS(NODE_H2,
			 ALWAYS(VOLUMES, "[{" OF_DB HOME(2) "},{'Name':'unused'," HOME(2) "}]"),
			 ALWAYS("GET /tasks", "[]")));
	CHECK(!strstr(buf_str(&f.err), "unused"));
	expect_end(MOVES_DATA_STAYS, "n2\n",
		   "volume data of db stays on h2: 'swarmbox volume move data NODE' moves it\n");
	run_fake(node_commands, DRAIN,
		 ANSWERS(NODE_H2, ALWAYS(VOLUMES, "[{" OF_DB HOME(2) "}]"),
			 ALWAYS("GET /tasks", "[]"),
			 ALWAYS("GET /swarm", "{'Spec':{'Labels':{'swarmbox.volumes':'leave'}}}")));
	expect_end(0, "n2\n", "");
}

TEST(a_drain_waits_for_a_copied_volume_and_then_for_its_task)
{
	run_fake(node_commands, DRAIN,
		 ANSWERS(NODE_H2, ONCE(VOLUMES, "[{" OF_DB HOME(2) ",'Copy':{}}]"),
			 ONCE(VOLUMES, "[" COPYING "]"),
			 ONCE(VOLUMES, "[{" OF_DB HOME(3) ",'Arrival':{'From':'n2'}}]"),
			 ALWAYS(VOLUMES, "[{" OF_DB HOME(3) "}]"), TASKS_OF_NODE,
			 ONCE("GET /tasks", "[" WAITING "]"), ONCE("GET /tasks", "[" WAITING "]"),
			 ONCE("GET /tasks", "[" WAITING "]"), ONCE("GET /tasks", "[" WAITING "]"),
			 ALWAYS("GET /tasks", "[" NEXT("{'State':'running'}") "]")));
	CHECK_INT(f.waits, 4);
	expect_end(0, "n2\n", "db.1 runs on");
}

TEST(a_drain_ends_when_a_move_keeps_failing)
{
	run_fake(node_commands, DRAIN,
		 ANSWERS(NODE_H2,
			 ALWAYS(VOLUMES,
				"[{" OF_DB HOME(
					2) ",'Move':{'To':'n3','Copy':{'Err':'disk full'}}}]"),
			 ALWAYS("GET /tasks", "[]")));
	expect_end(MOVES_DATA_STAYS, "n2\n", "stays on h2 (disk full)");
}

TEST(removing_a_home_says_what_waits)
{
	static const char list[] = "[{" OF_DB "'Holders':[" HOME_GONE "]}]";
	const struct fake_answer *answers = ANSWERS(
		ALWAYS("GET /nodes/h9", "{'ID':'n9'}"), ALWAYS("GET /nodes/h3", "{'ID':'n3'}"),
		ALWAYS("DELETE /nodes/", ""), ALWAYS("GET /swarm/volumes", list));

	run_fake(node_commands, "rm h9", answers);
	expect_end(0, "h9\n",
		   "warning: volume data is on h9: db waits until that host joins again, or until "
		   "'swarmbox volume forget data' gives the data up\n");
	run_fake(node_commands, "rm h3", answers);
	expect_end(0, "h3\n", "");
}

TEST(the_list_of_tasks_has_the_whole_reason_why_one_waits_for_its_volume)
{
	run_fake(service_commands, "ps db",
		 ANSWERS(ALWAYS("GET /services/db", "{'ID':'db'}"),
			 ALWAYS("GET /tasks", "[" WAITING "]"),
			 ALWAYS("GET /services", "[{'ID':'db','Spec':{'Name':'db'}}]"),
			 ALWAYS("GET /nodes", "[]")));
	expect_end(0, NULL, "db.1 waits: its volume is on h2: that node is drained; activate it\n");
}

TEST(a_deploy_prints_the_warnings_of_its_batch)
{
	const struct plan_step step = {
		.method = "POST", .path = "/services/create", .line = "Creating", .about = "web"
	};

	prepare_answers(ANSWERS(
		ALWAYS("POST /swarm/batch", "{'Unchanged':[false],'Warnings':['own volume']}")));
	f.status = send_steps(&f.cli, &step, 1, &(struct errmsg){ "" });
	expect_end(0, "Creating\n", "warning: own volume\n");
}

TEST(only_the_setting_leave_needs_a_label)
{
	const struct fake_answer *answers = ANSWERS(
		ALWAYS("POST /swarm/update", ""),
		ALWAYS("GET /swarm",
		       "{'Version':{'Index':1},'Spec':{'Labels':{'swarmbox.volumes':'old'}}}"));

	run_fake(swarm_commands, "update --volumes leave", answers);
	CHECK(strstr(buf_str(&f.log), "{\"Labels\":{\"swarmbox.volumes\":\"leave\"}}"));
	expect_end(0, "Swarm updated.\n", "");
	run_fake(swarm_commands, "update --volumes wait", answers);
	CHECK(strstr(buf_str(&f.log), "{\"Labels\":{}}"));
	expect_end(0, "Swarm updated.\n", "");
}

static const char *give_shop_folder(struct cli *cli)
{
	(void)cli;
	return "/srv/shop";
}

TEST(each_spelling_of_a_path_names_the_same_folder)
{
	static const char *const spellings[] = { "./data",	     "data/",
						 "../shop/data",     "./x/../data/.",
						 "/srv//shop/data/", "../../../srv/shop/data" };

	cli_fake_init(&f, NULL);
	f.cli.folder = give_shop_folder;
	for (size_t i = 0; i < sizeof(spellings) / sizeof(*spellings); i++) {
		f.answers = (struct fake_answer[]){
			{ .request = "GET /swarm/projects", .status = 200, .body = "[]" },
			{ .request = NULL },
		};
		CHECK_STR(volume_ref_of(&f.cli, &f.arena, spellings[i]),
			  cli_path(&f.arena, "%s", "/srv/shop/data"));
	}
	CHECK_STR(volume_ref_of(&f.cli, &f.arena, "data"), "data");
	CHECK_STR(volume_ref_of(&f.cli, &f.arena, "shop:/run/x"),
		  cli_path(&f.arena, "%s", "shop:/run/x"));
	cli_fake_done(&f);
}
