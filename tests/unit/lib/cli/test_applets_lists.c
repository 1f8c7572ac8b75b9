/* Lists, and waiting for a service, with prepared answers. */
#include <string.h>

#include "applets/swarm/network/network.h"
#include "applets/swarm/node/node.h"
#include "applets/lib/cli/progress.h"
#include "applets/lib/cli/rows.h"
#include "applets/swarm/service/service.h"
#include "applets/swarm/swarm/swarm.h"
#include "cli_fake.h"
#include "quotes.h"
#include "unit.h"

enum { ROWS = 12 };

/* Prepares a command that gets these answers, whose bodies contain ' instead of ". */
static void begin_words(struct cli_fake *f, const struct fake_answer *answers)
{
	static struct fake_answer rows[ROWS];

	cli_fake_init(f, rows);
	memset(rows, 0, sizeof(rows));
	for (size_t i = 0; i + 1 < ROWS && answers[i].request; i++) {
		rows[i] = answers[i];
		rows[i].body = quotes(&f->arena, answers[i].body);
	}
}

static void run_words(struct cli_fake *f, const struct command *commands, const char *words,
		      const struct fake_answer *answers)
{
	begin_words(f, answers);
	cli_fake_run(f, commands, words);
}

#define SERVICE_OF(id, name, rest) "{'ID':'" id "','Version':{'Index':1}," \
	"'UpdatedAt':'2026-11-24T00:00:00Z','Spec':{'Name':'" name "','TaskTemplate':{" \
	"'ContainerSpec':{'Image':'busybox:1@sha256:1'}}," rest
#define TASK_OF(id, created, state, rest) "{'ID':'" id "','CreatedAt':'2026-11-24T00:00:0" created \
	"Z','ServiceID':'s1','Slot':1,'NodeID':'n1','DesiredState':'running','Spec':{" \
	"'ContainerSpec':{'Image':'busybox:1@sha256:1'}},'Status':{'State':'" state "'," \
	"'Timestamp':'2026-11-24T00:00:05Z'" rest "}}"

static const struct fake_answer services[] = {
	{ "GET /services?status=true", 200,
	  "[" SERVICE_OF("s10", "web10", "'Mode':{'Global':{}}},'ServiceStatus':{"
		"'RunningTasks':1,'DesiredTasks':3}},")
	  SERVICE_OF("abcdefghijklmnop", "web9", "'Mode':{'Replicated':{'Replicas':2}}},"
		"'ServiceStatus':{'RunningTasks':2,'DesiredTasks':2},'Endpoint':{'Ports':["
		"{'Protocol':'tcp','TargetPort':80,'PublishedPort':8080,'PublishMode':'ingress'},"
		"{'Protocol':'udp','TargetPort':9,'PublishedPort':8081,'PublishMode':'ingress'},"
		"{'Protocol':'tcp','TargetPort':82,'PublishedPort':8082,'PublishMode':'ingress'},"
		"{'Protocol':'tcp','TargetPort':81,'PublishedPort':8081,'PublishMode':'ingress'},"
		"{'Protocol':'tcp','TargetPort':80,'PublishedPort':8083,'PublishMode':'ingress'},"
		"{'Protocol':'tcp','TargetPort':80,'PublishedPort':8084,'PublishMode':'ingress'},"
		"{'Protocol':'udp','TargetPort':53,'PublishedPort':53,'PublishMode':'host'}]}}]"),
	  0, 0 },
	{ NULL, 0, NULL, 0, 0 },
};

TEST(services_are_listed_as_docker_lists_them)
{
	struct cli_fake f;

	run_words(&f, service_commands, "ls", services);
	CHECK_STR(buf_str(&f.out),
		"ID             NAME      MODE         REPLICAS   IMAGE       PORTS\n"
		"abcdefghijkl   web9      replicated   2/2        busybox:1   "
		"*:8080-8082->80-82/tcp, *:8083-8084->80/tcp, *:8081->9/udp\n"
		"s10            web10     global       1/3        busybox:1   \n");
	cli_fake_done(&f);
	run_words(&f, service_commands, "ls -q", services);
	CHECK_STR(buf_str(&f.out), "abcdefghijkl\ns10\n");
	cli_fake_done(&f);
	run_words(&f, service_commands, "ls --no-trunc --format json", services);
	CHECK(strstr(buf_str(&f.out), "{\"ID\":\"abcdefghijklmnop\",\"Image\":\"busybox:1@sha256:1"
		"\",\"LastResult\":\"\",\"LastRun\":\"\",\"LastRunAt\":\"\",\"Mode\":\"replicated\""
		",\"Name\":\"web9\",\"NextRun\":\"\",\"NextRunAt\":\"\",\"Ports\":\""
		"*:8080-8082->80-82/tcp, *:8083-8084->80/tcp, *:8081->9/udp\","
		"\"Replicas\":\"2/2\"}\n"));
	cli_fake_done(&f);
	run_words(&f, service_commands, "ls --format {{.Name}}:{{.Replicas}}", services);
	CHECK_STR(buf_str(&f.out), "web9:2/2\nweb10:1/3\n");
	cli_fake_done(&f);
	run_words(&f, service_commands, "ls --format table{{.Name}}\\t{{.Mode}}", services);
	CHECK_STR(buf_str(&f.out), "NAME      MODE\nweb9      replicated\nweb10     global\n");
	cli_fake_done(&f);
	run_words(&f, service_commands, "ls --format {{.Nmae}}", services);
	CHECK_STR(buf_str(&f.err),
		"swarmbox: test ls: --format: template: \".Nmae\" is not there\n");
	cli_fake_done(&f);
	run_words(&f, service_commands, "ls --format yaml", services);
	CHECK_INT(f.status, CLI_USAGE);
	cli_fake_done(&f);
}

TEST(filters_go_to_the_api_in_dockers_form)
{
	struct cli_fake f;

	run_words(&f, service_commands, "ls -f name=a -f label=x=1 --filter name=b -f name=a",
		  services);
	CHECK_STR(buf_str(&f.log), "GET /services?status=true&filters=%7B%22name%22%3A%7B%22a%22%3A"
		"true%2C%22b%22%3Atrue%7D%2C%22label%22%3A%7B%22x%3D1%22%3Atrue%7D%7D\n");
	cli_fake_done(&f);
	run_words(&f, service_commands, "ls -f colour=red", services);
	CHECK_STR(buf_str(&f.log), "");
	CHECK(strstr(buf_str(&f.err), "--filter: there is no filter \"colour\""));
	cli_fake_done(&f);
	run_words(&f, service_commands, "ls -f name", services);
	CHECK(strstr(buf_str(&f.err), "--filter: \"name\" is not key=value"));
	cli_fake_done(&f);
}

static const struct fake_answer tasks[] = {
	{ "GET /services/web", 200, SERVICE_OF("s1", "web", "'Mode':{}}}"), 0, 0 },
	{ "GET /tasks?filters=%7B%22service%22%3A%7B%22s1%22%3Atrue%7D%7D", 200,
	  "[" TASK_OF("old", "1", "failed", ",'Err':'task: non-zero exit (1) and a long story'") ","
	  TASK_OF("new", "2", "running", ",'PortStatus':{'Ports':[{'Protocol':'tcp',"
		"'TargetPort':80,'PublishedPort':32768,'PublishMode':'host'}]}") "]", 0, 0 },
	{ "GET /services", 200, "[{'ID':'s1','Spec':{'Name':'web'}}]", 0, 0 },
	{ "GET /nodes", 200, "[{'ID':'n1','Description':{'Hostname':'box'}}]", 0, 0 },
	{ NULL, 0, NULL, 0, 0 },
};

TEST(nodes_are_removed_one_by_one)
{
	static const struct fake_answer answers[] = {
		{ "DELETE /nodes/b?force=1", 200, "", 0, 0 },
		{ "DELETE /nodes/b", 400, "{'message':'rpc error: code = FailedPrecondition "
		  "desc = node b is not down and can\\u0027t be removed'}", 0, 0 },
		{ "DELETE /nodes/a", 200, "", 0, 0 }, { NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_words(&f, node_commands, "rm b a", answers);
	CHECK_STR(buf_str(&f.out), "a\n");
	CHECK_STR(buf_str(&f.err), "swarmbox: test rm: node b is not down and can't be removed\n");
	CHECK_INT(f.status, 1);
	cli_fake_done(&f);
	run_words(&f, node_commands, "rm --force b", answers);
	CHECK_STR(buf_str(&f.out), "b\n");
	CHECK_INT(f.status, 0);
	cli_fake_done(&f);
}

TEST(tasks_are_listed_newest_first_with_their_past_below)
{
	struct cli_fake f;

	run_words(&f, service_commands, "ps web", tasks);
	CHECK_STR(buf_str(&f.out),
		"ID        NAME        IMAGE       NODE      DESIRED STATE   "
		"CURRENT STATE           ERROR                                        PORTS\n"
		"new       web.1       busybox:1   box       Running         "
		"Running 5 seconds ago                                                "
		"*:32768->80/tcp\n"
		"old        \\_ web.1   busybox:1   box       Running         "
		"Failed 5 seconds ago    \"task: non-zero exit (1) and a long story\"   \n");
	cli_fake_done(&f);
	run_words(&f, service_commands, "ps --format json --no-trunc web", tasks);
	CHECK(strstr(buf_str(&f.out), "{\"CurrentState\":\"Running 5 seconds ago\","
		"\"DesiredState\":\"Running\",\"Error\":\"\",\"ID\":\"new\","
		"\"Image\":\"busybox:1@sha256:1\",\"Name\":\"web.1\",\"Node\":\"box\","
		"\"Ports\":\"*:32768->80/tcp\"}\n"));
	cli_fake_done(&f);
	run_words(&f, service_commands, "ps -q web", tasks);
	CHECK_STR(buf_str(&f.out), "new\nold\n");
	cli_fake_done(&f);
}

static const struct fake_answer nodes[] = {
	{ "GET /nodes/n1", 200, "{'ID':'n1','Version':{'Index':4},'Spec':{'Labels':{'a':'1'},"
	  "'Role':'manager','Availability':'active'}}", 0, 0 },
	{ "POST /nodes/n1/update?version=4", 200, "", 0, 0 },
	{ "GET /nodes", 200, "[{'ID':'n2','Spec':{'Role':'worker','Availability':'drain'},"
	  "'Description':{'Hostname':'b'},'Status':{'State':'down','Message':'no engine'}},"
	  "{'ID':'n1','Spec':{'Role':'manager','Availability':'active'},'Description':{"
	  "'Hostname':'a','Engine':{'EngineVersion':'28.2.2'}},'Status':{'State':'ready'},"
	  "'ManagerStatus':{'Leader':true,"
	  "'Reachability':'reachable'}}]", 0, 0 },
	{ "GET /info", 200, "{'Name':'a','Swarm':{'NodeID':'n1','LocalNodeState':'active',"
	  "'ControlAvailable':true,'Managers':1,'Nodes':2}}", 0, 0 },
	{ NULL, 0, NULL, 0, 0 },
};

TEST(nodes_are_listed_with_a_star_at_the_one_that_answers)
{
	struct cli_fake f;

	run_words(&f, node_commands, "ls", nodes);
	CHECK_STR(buf_str(&f.out),
		"ID        HOSTNAME   STATUS             AVAILABILITY   MANAGER STATUS   "
		"ENGINE VERSION\n"
		"n1 *      a          Ready              Active         Leader           28.2.2\n"
		"n2        b          Down (no engine)   Drain                           \n");
	cli_fake_done(&f);
	run_words(&f, node_commands, "ls --format json", nodes);
	CHECK(strstr(buf_str(&f.out), "{\"Availability\":\"Active\",\"EngineVersion\":\"28.2.2\","
		"\"Hostname\":\"a\",\"ID\":\"n1\",\"ManagerStatus\":\"Leader\","
		"\"Status\":\"Ready\",\"SwarmboxVersion\":\"\"}\n"));
	cli_fake_done(&f);
	run_words(&f, node_commands, "update --availability drain --label-add b=2 --label-rm a "
		  "self",
		  nodes);
	CHECK(strstr(buf_str(&f.log), "POST /nodes/n1/update?version=4\n{\"Labels\":{\"b\":\"2\"},"
		"\"Role\":\"manager\",\"Availability\":\"drain\"}\n"));
	CHECK_STR(buf_str(&f.out), "self\n");
	cli_fake_done(&f);
	run_words(&f, node_commands, "inspect --pretty self", nodes);
	CHECK(strstr(buf_str(&f.out), "ID:\t\t\tn1\nLabels:\n - a=1\n"));
	cli_fake_done(&f);
}

static const struct fake_answer networks[] = {
	{ "POST /networks/create", 201, "{'Id':'net1','Warning':''}", 0, 0 },
	{ "GET /networks", 200, "[{'Id':'x2','Name':'b','Driver':'overlay','Scope':'swarm'},"
	  "{'Id':'x1','Name':'a','Driver':'bridge','Scope':'local'}]", 0, 0 },
	{ "POST /swarm/leave", 503, "{'message':'last manager. Use `--force`'}", 1, 0 },
	{ "POST /swarm/leave?force=1", 200, "", 0, 0 },
	{ NULL, 0, NULL, 0, 0 },
};

TEST(networks_are_made_and_listed)
{
	struct cli_fake f;

	run_words(&f, network_commands, "create --ingress --subnet 10.5.0.0/24 --label a=1 "
		"-o x-k=v -o x-k=w n", networks);
	CHECK_STR(buf_str(&f.log), quotes(&f.arena, "POST /networks/create\n{'Name':'n',"
		"'Driver':'overlay','Internal':false,'Attachable':false,"
		"'Ingress':true,'EnableIPv6':false,"
		"'IPAM':{'Driver':'default','Config':[{'Subnet':'10.5.0.0/24'}]},"
		"'Options':{'x-k':'w'},'Labels':{'a':'1'}}\n"));
	CHECK_STR(buf_str(&f.out), "net1\n");
	cli_fake_done(&f);
	run_words(&f, network_commands, "ls", networks);
	CHECK_STR(buf_str(&f.out), "NETWORK ID   NAME      DRIVER    SCOPE\n"
		"x1           a         bridge    local\nx2           b         overlay   swarm\n");
	cli_fake_done(&f);
}

TEST(each_subnet_gets_the_options_of_its_family)
{
	struct cli_fake f;

	run_words(&f, network_commands, "create --ipv6 --subnet fd00::/64 --subnet 10.5.0.0/24 "
		"--gateway 10.5.0.9 --gateway fd00::9 --ip-range 10.5.0.0/25 "
		"--aux-address a:b=10.5.0.7 n", networks);
	CHECK(strstr(buf_str(&f.log), quotes(&f.arena, "[{'Subnet':'fd00::/64','Gateway':"
		"'fd00::9'},{'Subnet':'10.5.0.0/24','IPRange':'10.5.0.0/25','Gateway':'10.5.0.9',"
		"'AuxiliaryAddresses':{'a:b':'10.5.0.7'}}]")));
	cli_fake_done(&f);
}

static const struct fake_answer checked_nodes[] = {
	{ "GET /nodes", 200,
	  "[{'ID':'n1','Description':{'Hostname':'h1'},'Status':{'State':'ready'}},"
	  "{'ID':'n2','Description':{'Hostname':'h2'},'Status':{'State':'ready'}},"
	  "{'ID':'n3','Description':{'Hostname':'h3'},'Status':{'State':'down'}}]", 0, 0 },
	{ "GET /swarm/check", 200, "\nn2 checked\n\nn2 udp n1\nn2 udp n3\n"
	  "n2 tcp 192.0.2.1:2377: no answer\33\nn2 odd x\nn1 checked\n", 0, 0 },
	{ NULL, 0, NULL, 0, 0 },
};

TEST(the_doctor_says_what_is_wrong_and_what_to_do)
{
	struct cli_fake f;

	run_words(&f, network_commands, "doctor", checked_nodes);
	CHECK_STR(buf_str(&f.out),
		"h2: it receives no packets of the swarm's networks from h1\n"
		"    Open UDP port 4789, or init's --data-path-port, between the hosts, in both "
		"directions: ufw allow 4789/udp.\n"
		"    On VMware, run 'ethtool -K DEVICE tx-checksum-ip-generic off' on each host\n"
		"h2: it cannot connect to the manager at 192.0.2.1:2377: no answer?\n"
		"    Open TCP port 2377 there and between the hosts (with ufw: ufw allow "
		"2377/tcp)\n"
		"h2: its newer swarmbox reports a problem: x \n"
		"    Run 'swarmbox doctor' there\n"
		"h3: it is down, and was not checked\n"
		"    If swarmbox does not run there, start it: swarmbox manager.\n"
		"    Otherwise TCP port 2377 of the managers may be closed to it, or the path may "
		"drop large packets.\n"
		"    To test that, run 'ping -M do -s 1472 MANAGER' there; if only a smaller size "
		"arrives, give both hosts' interfaces the MTU of the path\n"
		"2 nodes checked, 4 problems found\n");
	CHECK_INT(f.status, NETWORK_UNHEALTHY);
	cli_fake_done(&f);
	run_words(&f, network_commands, "doctor --format {{.Node}}", checked_nodes);
	CHECK_STR(buf_str(&f.out), "h2\nh2\nh2\nh3\n");
	cli_fake_done(&f);
}

TEST(the_doctor_does_not_tell_to_start_a_node_that_runs)
{
	const struct fake_answer answers[] = {
		checked_nodes[0],
		{ "GET /swarm/check", 200, "n1 checked\nn1 mtu n2\n", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_words(&f, network_commands, "doctor --format {{.Problem}}", answers);
	CHECK_STR(buf_str(&f.out), "it receives small packets from h2, but no full ones\n"
				   "it is ready, but has not answered the check in time\n"
				   "it is down, and was not checked\n");
	cli_fake_done(&f);
}

TEST(leave_passes_the_refusal_on)
{
	struct cli_fake f;

	run_words(&f, swarm_commands, "leave", networks);
	CHECK_STR(buf_str(&f.err), "swarmbox: test leave: last manager. Use `--force`\n");
	CHECK_INT(f.status, CLI_FAILED);
	cli_fake_done(&f);
}

static const struct fake_answer no_services[] = {
	{ "GET ", ERR_NOT_FOUND, "no such file", 0, 0 }, { NULL, 0, NULL, 0, 0 },
};

TEST(no_manager_is_said_with_what_to_do)
{
	struct cli_fake f;

	run_words(&f, service_commands, "ls", no_services);
	CHECK_STR(buf_str(&f.err), "swarmbox: test ls: cannot reach the manager at unix:///x.sock: "
		"no such file: start it with 'swarmbox init' or 'swarmbox manager'\n");
	CHECK_INT(f.status, CLI_FAILED);
	cli_fake_done(&f);
}

TEST(error_bodies_lose_their_wrapping)
{
	struct arena a;

	arena_init(&a);
	CHECK_STR(cli_error_text(&a, 400, slice_of("{\"message\":\"rpc error: code = "
		"InvalidArgument desc = no \\nmore\"}")), "no ");
	CHECK_STR(cli_error_text(&a, 500, slice_of("{\"message\":\"\"}")),
		"the API answered 500 (Internal Server Error)");
	CHECK_STR(cli_error_text(&a, 400, slice_of("plain text\n")), "plain text");
	CHECK_STR(cli_path(&a, "/x/%s?y=%s", "a/b c", "1&2"), "/x/a%2Fb%20c?y=1%262");
	arena_done(&a);
}

/* ---- progress -------------------------------------------------------------------- */

#define CREATED { "POST /services/create", 201, "{'ID':'s1'}", 0, 0 }
#define WEB(rest) SERVICE_OF("s1", "web", "'Mode':{'Replicated':{'Replicas':1}}}" rest "}")

static void run_service_words(struct cli_fake *f, const char *words,
			      const struct fake_answer *answers)
{
	run_words(f, service_commands, words, answers);
}

TEST(create_ends_as_soon_as_all_tasks_run)
{
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, WEB(""), 0, 0 },
		{ "GET /tasks", 200, "[]", 1, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("a", "1", "preparing", "") "]", 1, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("a", "1", "running", "") "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "create x", answers);
	CHECK_STR(buf_str(&f.out), "s1\n");
	CHECK_STR(buf_str(&f.err), "overall progress: 0 out of 1 tasks\n"
		"overall progress: 1 out of 1 tasks\n");
	CHECK_INT(f.status, 0);
	CHECK_INT(f.waits, 2);
	CHECK_INT(f.now_ms, 30);
	CHECK(strstr(buf_str(&f.log), "_up-to-date"));
	cli_fake_done(&f);
	run_service_words(&f, "create -q x", answers);
	CHECK_STR(buf_str(&f.err), "");
	cli_fake_done(&f);
}

TEST(the_same_error_three_times_ends_the_waiting)
{
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, WEB(""), 0, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("a", "1", "failed", ",'Err':'boom 9'") ","
		  TASK_OF("b", "2", "failed", ",'Err':'boom 9'") "]", 1, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("a", "1", "failed", ",'Err':'boom 1'") ","
		  TASK_OF("b", "2", "failed", ",'Err':'boom 234'") ","
		  TASK_OF("c", "3", "rejected", ",'Err':'boom 5'") "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	/* It has named the error before. */
	run_service_words(&f, "create x", answers);
	CHECK(strstr(buf_str(&f.err), "a task failed: boom 9\n"));
	CHECK(strstr(buf_str(&f.err), "swarmbox: test create: tasks keep failing (the service "
		"remains, and the manager keeps trying)\n"));
	CHECK_INT(f.status, CLI_FAILED);
	cli_fake_done(&f);
}

/* With "swarm update --task-history-limit 1" the manager removes the earlier ones. */
TEST(errors_of_removed_tasks_count)
{
#define BOOM(second) { "GET /tasks", 200, "[{'ID':'a','ServiceID':'s1','Slot':1,'Status':{" \
	"'State':'failed','Err':'boom','Timestamp':'2026-11-24T00:00:0" second "Z'}}]", 1, 0 }
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, WEB(""), 0, 0 },
		BOOM("1"), BOOM("1"), BOOM("2"), BOOM("3"), { NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "create x", answers);
	CHECK(strstr(buf_str(&f.err), "tasks keep failing"));
	CHECK_INT(f.waits, 3);
	cli_fake_done(&f);
}

TEST(a_service_that_stands_still_is_waited_for_a_minute)
{
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, WEB(""), 0, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("a", "1", "pending",
			",'Err':'no suitable node'") "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "create x", answers);
	CHECK(slice_has_prefix(buf_slice(&f.err), "overall progress: 0 out of 1 tasks\n"
		"waiting: no suitable node\nswarmbox: "));
	CHECK(strstr(buf_str(&f.err), "nothing has changed for a minute: no suitable node (the "));
	CHECK_INT(f.status, CLI_FAILED);
	CHECK(f.now_ms >= WAITING_STALL_MS && f.now_ms < WAITING_STALL_MS + 1000);
	cli_fake_done(&f);
}

TEST(a_paused_update_is_an_error)
{
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, WEB(",'UpdateStatus':{'State':'paused',"
			"'Message':'update paused due to failure'}"), 0, 0 },
		{ "GET /tasks", 200, "[]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "create x", answers);
	CHECK(strstr(buf_str(&f.err), "the update is paused: update paused due to failure (until "
		"the next 'swarmbox service update' or 'swarmbox service rollback')\n"));
	CHECK_INT(f.status, CLI_FAILED);
	cli_fake_done(&f);
}

TEST(a_paused_update_names_the_error_of_its_tasks)
{
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, WEB(",'UpdateStatus':{'State':'paused',"
			"'Message':'update paused due to failure of task a'}"), 0, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("a", "1", "rejected", ",'Err':'No such image'")
		  "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "create x", answers);
	CHECK(strstr(buf_str(&f.err), "the update is paused: No such image (until the next "));
	cli_fake_done(&f);
}

TEST(an_update_that_was_rolled_back_is_an_error)
{
	static const struct fake_answer answers[] = {
		CREATED,
		{ "GET /services/s1", 200, WEB(",'UpdateStatus':{'State':'updating'}"), 1, 0 },
		{ "GET /services/s1", 200, WEB(",'UpdateStatus':{'State':'rollback_completed'}"),
		  0, 0 },
		{ "GET /tasks?filters=%7B%22service%22%3A%7B%22s1%22%3Atrue%7D%2C", 200, "["
		  TASK_OF("b", "1", "running", "") "]", 0, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("a", "1", "rejected", ",'Err':'No such image'")
		  "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	/* The task failed between two looks. */
	run_service_words(&f, "create x", answers);
	CHECK(strstr(buf_str(&f.err), "the update failed and was rolled back: No such image ("
		"'swarmbox service ps --no-trunc' shows the failed tasks)\n"));
	CHECK_INT(f.status, CLI_FAILED);
	cli_fake_done(&f);
}

TEST(a_running_update_is_waited_for)
{
	static const struct fake_answer answers[] = {
		CREATED,
		{ "GET /services/s1", 200, WEB(",'UpdateStatus':{'State':'updating'}"), 1, 0 },
		{ "GET /services/s1", 200, WEB(",'UpdateStatus':{'State':'completed'}"), 0, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("a", "1", "running", "") "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "create x", answers);
	CHECK_STR(buf_str(&f.err), "overall progress: 1 out of 1 tasks\n"
		"waiting: the manager checks that the new tasks keep running before it "
		"continues\n");
	CHECK_INT(f.waits, 1);
	CHECK_INT(f.status, 0);
	cli_fake_done(&f);
}

#define ONCE "{'ID':'s1','Version':{'Index':1},'UpdatedAt':'2026-11-24T00:00:00Z','Spec':{" \
	"'Name':'job','TaskTemplate':{'ContainerSpec':{'Image':'x'},'RestartPolicy':{" \
	"'Condition':'none'}},'Mode':{'Replicated':{'Replicas':1}}}}"
#define ENDED(state, rest) "{'ID':'a','ServiceID':'s1','Slot':1,'NodeID':'n1','DesiredState':" \
	"'shutdown','Spec':{'ContainerSpec':{'Image':'x'},'RestartPolicy':{'Condition':'none'}}," \
	"'Status':{'State':'" state "','Timestamp':'2026-11-24T00:00:05Z'" rest "}}"

TEST(a_task_that_runs_once_is_done_when_it_has_completed)
{
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, ONCE, 0, 0 },
		{ "GET /tasks", 200, "[" ENDED("complete", "") "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "create x", answers);
	CHECK_STR(buf_str(&f.err), "overall progress: 1 out of 1 tasks\n");
	CHECK_INT(f.status, 0);
	cli_fake_done(&f);
}

TEST(a_task_that_runs_once_and_fails_ends_the_waiting)
{
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, ONCE, 0, 0 },
		{ "GET /tasks", 200, "[" ENDED("failed", ",'Err':'task: non-zero exit (3)'") "]",
		  0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "create x", answers);
	CHECK(strstr(buf_str(&f.err), "a task failed, and its restart condition is \"none\": task: "
		"non-zero exit (3) (to start it again: 'swarmbox service update --force')\n"));
	CHECK_INT(f.waits, 0);
	CHECK_INT(f.status, CLI_FAILED);
	cli_fake_done(&f);
}

#define POLICY(rest) "'RestartPolicy':{'Condition':'on-failure'," rest "}"
#define RETRIED(rest) "{'ID':'s1','UpdatedAt':'2026-11-24T00:00:00Z','Spec':{'Name':'a'," \
	"'TaskTemplate':{" POLICY(rest) "},'Mode':{'Replicated':{'Replicas':1}}}}"
#define FAILED_AT_5 "{'ID':'a','ServiceID':'s1','Slot':1,'UpdatedAt':'2026-11-24T00:00:05Z'," \
	"'DesiredState':'shutdown','Status':{'State':'failed','Err':'no user'," \
	"'Timestamp':'2026-11-24T00:00:05Z'}}"
#define READY_AT(second, rest) "{'ID':'b','ServiceID':'s1','Slot':1,'DesiredState':'ready'," \
	"'CreatedAt':'2026-11-24T00:00:0" second "Z','Spec':{" POLICY(rest) "}," \
	"'Status':{'State':'ready'}}"
#define TEN_MINUTES "'Delay':600000000000"

/* The first look finds these tasks, and later looks find a running task. */
static void check_waiting(const char *service, const char *first, int status, const char *said)
{
	const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, service, 0, 0 },
		{ "GET /tasks", 200, first, 1, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("b", "5", "running", "") "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "create x", answers);
	CHECK(strstr(buf_str(&f.err), said));
	CHECK_INT(f.status, status);
	cli_fake_done(&f);
}

TEST(the_last_restart_attempt_ends_the_waiting)
{
	check_waiting(RETRIED("'MaxAttempts':1"), "[" FAILED_AT_5 "]", CLI_FAILED,
		"a task failed, and its restart attempts are used up: no user (to start");
	check_waiting(RETRIED("'MaxAttempts':1"), "[" FAILED_AT_5 "," READY_AT("5",
		"'MaxAttempts':1") "]", 0, "\na task failed: no user\n");
}

TEST(a_long_restart_delay_is_named_but_not_for_the_task_of_an_update)
{
	check_waiting(RETRIED(TEN_MINUTES), "[" FAILED_AT_5 "," READY_AT("5", TEN_MINUTES) "]", 0,
		"\na task failed, and its restart delay is 10m0s: no user\n");
	check_waiting(RETRIED(TEN_MINUTES), "[" FAILED_AT_5 "," READY_AT("6", TEN_MINUTES) "]", 0,
		"\na task failed: no user\n");
}

/* A job of 3 runs, whose last change was at 00:00:00. */
#define SCHEDULED(status) "{'ID':'s1','Version':{'Index':1},'UpdatedAt':'2026-11-24T00:00:00Z'," \
	"'Spec':{'Name':'job','Labels':{'swarmbox.schedule':'30 3 * * *'},'TaskTemplate':{" \
	"'ContainerSpec':{'Image':'x'}},'Mode':{'ReplicatedJob':{'TotalCompletions':3}}}," \
	"'JobStatus':{" status "}}"

TEST(only_a_run_that_has_begun_is_waited_for)
{
	static const struct { const char *service; int done; } cases[] = {
		{ SCHEDULED("'JobIteration':{},'LastExecution':'2026-11-24T00:00:00Z'"), 1 },
		{ SCHEDULED("'JobIteration':{'Index':4},'LastExecution':'2026-11-23T03:30:00Z'"),
		  1 },
		{ SCHEDULED("'JobIteration':{'Index':5},'LastExecution':'2026-11-24T00:00:00Z'"),
		  0 },
	};

	for (size_t i = 0; i < 3; i++) {
		const struct fake_answer answers[] = {
			CREATED, { "GET /services/s1", 200, cases[i].service, 0, 0 },
			{ "GET /tasks", 200, "[]", 0, 0 }, { NULL, 0, NULL, 0, 0 },
		};
		struct cli_fake f;

		run_service_words(&f, "create x", answers);
		CHECK_INT(f.waits == 0, cases[i].done);
		CHECK_INT(f.status, cases[i].done ? 0 : CLI_FAILED);
		CHECK_INT(f.err.len == 0, cases[i].done);
		cli_fake_done(&f);
	}
}

TEST(a_global_service_waits_for_its_first_tasks)
{
	struct progress p = { .running = 0 };
	struct progress_look look = { 0 };
	const struct json *service;
	struct errmsg msg = { { 0 } };
	struct arena a;

	arena_init(&a);
	CHECK_INT(json_parse(&a, slice_of(quotes(&a,
		SERVICE_OF("s", "g", "'Mode':{'Global':{}}}}"))), &service, &msg), 0);
	objects_decode(&a, &service_table, service, &look.service);
	progress_sum(&a, &look, 0, &p);
	CHECK_INT(p.desired, 1);
	CHECK(!progress_is_done(&p));
	arena_done(&a);
}

TEST(ctrl_c_leaves_the_service_running)
{
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, WEB(""), 0, 0 },
		{ "GET /tasks", 200, "[]", 0, 0 }, { NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	begin_words(&f, answers);
	f.interrupt_at = 3;
	f.cli.err_is_tty = 1;
	cli_fake_run(&f, service_commands, "create x");
	CHECK_STR(buf_str(&f.err), "\033[?7loverall progress: 0 out of 1 tasks\033[?7h\n"
		"The service continues in the background: see 'swarmbox service ps s1'\n");
	CHECK_INT(f.status, 0);
	cli_fake_done(&f);
}

#define WEB_OF(id) SERVICE_OF(id, id, "'Mode':{'Replicated':{'Replicas':1}}}}")
#define TASKS_OF(id) "GET /tasks?filters=%7B%22service%22%3A%7B%22" id

TEST(services_are_waited_for_together)
{
	static const struct fake_answer answers[] = {
		{ "POST /services/", 200, "{}", 0, 0 },
		{ "GET /services/a", 200, WEB_OF("a"), 0, 0 },
		{ "GET /services/b", 200, WEB_OF("b"), 0, 0 },
		{ TASKS_OF("a"), 200, "[]", 1, 0 },
		{ TASKS_OF("a"), 200, "[" TASK_OF("t", "1", "running", "") "]", 0, 0 },
		{ TASKS_OF("b"), 200, "[]", 1, 0 },
		{ TASKS_OF("b"), 200, "[]", 1, 0 },
		{ TASKS_OF("b"), 200, "[" TASK_OF("u", "1", "running", "") "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "scale a=1 b=1", answers);
	CHECK_STR(buf_str(&f.err), "a: 0 out of 1 tasks\nb: 0 out of 1 tasks\n"
		"a: 1 out of 1 tasks\nb: 1 out of 1 tasks\n");
	CHECK_INT(f.waits, 2);
	CHECK_INT(f.status, 0);
	cli_fake_done(&f);
	begin_words(&f, answers);
	f.cli.err_is_tty = 1;
	cli_fake_run(&f, service_commands, "scale a=1 b=1");
	CHECK_STR(buf_str(&f.err), "\033[?7la: 0 out of 1 tasks\nb: 0 out of 1 tasks\033[?7h"
		"\033[1A\r\033[Ja: 1 out of 1 tasks\n"
		"\033[?7lb: 0 out of 1 tasks\033[?7h"
		"\r\033[Jb: 1 out of 1 tasks\n");
	cli_fake_done(&f);
}

/* A large image needs more than the minute in which something must change. */
TEST(a_task_that_starts_is_waited_for)
{
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, WEB(""), 0, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("a", "1", "preparing", "") "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	begin_words(&f, answers);
	f.interrupt_at = 10 * WAITING_STALL_MS / WAITING_PAUSE_MAX_MS;
	cli_fake_run(&f, service_commands, "create x");
	CHECK_INT(f.waits, f.interrupt_at);
	CHECK_INT(f.status, 0);
	cli_fake_done(&f);
}

TEST(a_cell_moves_no_cursor)
{
	static const struct column columns[] = { { "A", "A" }, { "B", "B" } };
	struct arena a;
	struct rows r;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 1000);
	rows_init(&r, &a, columns, 2);
	rows_add(&r)[0] = "\33[2Jx\n\302\233y\302\240\177";
	rows_write(&r, ROWS_TABLE, &out);
	CHECK_STR(buf_str(&out), "A            B\n?[2Jx??y\302\240?   \n");
	buf_done(&out);
	arena_done(&a);
}

/* A worker reports its own hostname, which must not move the cursor or forge a line. */
TEST(a_view_moves_no_cursor)
{
	static const struct fake_answer answers[] = {
		{ "GET /nodes/w", 200, "{'ID':'w','Spec':{'Role':'worker','Availability':"
		  "'active'},'Description':{'Hostname':"
		  "'a\\u001b[2J\\nState: \\\\u009b\177\302\233\\u202eb'},"
		  "'Status':{'State':'ready'}}", 0, 0 },
		{ .request = NULL },
	};
	struct cli_fake f;

	run_words(&f, node_commands, "inspect --pretty w", answers);
	CHECK(strstr(buf_str(&f.out), "Hostname:\t\ta?[2J?State: \\u009b???b\n"));
	cli_fake_done(&f);
}

TEST(names_are_sorted_as_people_count)
{
	CHECK(rows_compare_names("web9", "web10") < 0);
	CHECK(rows_compare_names("web010", "web10") != 0);
	CHECK(rows_compare_names("a", "ab") < 0);
	CHECK(rows_compare_names("b1", "a2") > 0);
	CHECK_INT(rows_compare_names("x", "x"), 0);
}

TEST(without_a_leader_a_list_shows_what_the_manager_knows)
{
	static const struct fake_answer answers[] = {
		{ "GET /services/web?stale", 200, SERVICE_OF("s1", "web", "'Mode':{}}}"), 0, 0 },
		{ "GET /services?filters", 200, "[" SERVICE_OF("s1", "web", "'Mode':{}}}]"), 0, 0 },
		{ "GET /tasks?filters=%7B%22service%22%3A%7B%22s1%22%3Atrue%7D%7D&stale", 200,
		  "[" TASK_OF("t1", "1", "running", "") "]", 0, 0 },
		{ "GET /nodes?stale", 200, "[]", 0, 0 },
		{ "GET /", 503, "{'message':'The swarm does not have a leader. A is off'}", 0, 0 },
		{ "POST /", 503, "{'message':'The swarm does not have a leader. A is off'}", 0, 0 },
		{ .request = NULL },
	};
	struct cli_fake f;

	run_words(&f, service_commands, "ps web", answers);
	CHECK_STR(buf_str(&f.err), "WARNING: The swarm does not have a leader. A is off\n"
		"The following comes from this manager alone, and may be out of date:\n");
	CHECK(strstr(buf_str(&f.out), "web.1"));
	CHECK_INT(f.status, 0);
	cli_fake_done(&f);
	/* A change needs a leader. */
	run_words(&f, service_commands, "scale web=2", answers);
	CHECK_STR(buf_str(&f.err), "swarmbox: test scale: The swarm does not have a leader. A is "
		"off\n");
	CHECK_INT(f.status, CLI_FAILED);
	cli_fake_done(&f);
}

/* As long as a container runs between two failures, it must not count as started. */
TEST(after_a_failure_the_tasks_must_run_for_a_while)
{
	static const struct fake_answer answers[] = {
		CREATED, { "GET /services/s1", 200, WEB(""), 0, 0 },
		{ "GET /tasks", 200, "[" TASK_OF("a", "1", "failed", ",'Err':'boom'") ","
		  TASK_OF("b", "2", "running", "") "]", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	run_service_words(&f, "create x", answers);
	CHECK_INT(f.status, 0);
	CHECK(f.now_ms >= PROGRESS_STABLE_MS);
	cli_fake_done(&f);
}

TEST(a_long_text_is_printed_whole)
{
	static struct cli_fake f;

	cli_fake_init(&f, NULL);
	cli_printf(&f.cli, CLI_OUT, "%s", "");
	cli_printf(&f.cli, CLI_OUT, "%*s\n", 9000, "x");
	CHECK_INT(f.out.len, 9001);
	cli_fake_done(&f);
}
