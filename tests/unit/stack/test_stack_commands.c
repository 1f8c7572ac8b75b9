/* The commands of `swarmbox stack`, with prepared answers of the API. */
#include <stdio.h>
#include <string.h>

#include "applets/lib/cli/progress.h"
#include "applets/lib/cli/registry_auth.h"
#include "applets/stack/deploy/externals.h"
#include "applets/stack/deploy/stack.h"
#include "cli_fake.h"
#include "unit.h"

#define LABELS "\"Labels\":{\"com.docker.stack.namespace\":\"s\"," \
	"\"com.docker.stack.image\":\"i\"}"
#define WEB "{\"ID\":\"id1\",\"Version\":{\"Index\":3},\"Spec\":{\"Name\":\"s_web\"," LABELS "," \
	"\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"i\"},\"ForceUpdate\":2}," \
	"\"Mode\":{\"Replicated\":{\"Replicas\":1}}}," \
	"\"ServiceStatus\":{\"RunningTasks\":1,\"DesiredTasks\":1}}"
#define NETWORK "{\"Name\":\"s_default\",\"Id\":\"n1\",\"Scope\":\"swarm\"," LABELS "}"

static const char file[] = "services:\n  web:\n    image: i\n    volumes: [\"./a:/a\"]\n";

static struct cli_fake fake;

static void run_stack(const struct fake_answer *answers, const char *content, const char *words)
{
	cli_fake_init(&fake, answers);
	fake.file = content;
	cli_fake_run(&fake, stack_commands, words);
}

/* Frees the result of run; returns a copy of one of its texts. */
static const char *take_run_text(struct buf *b)
{
	static char text[8192];
	size_t n = b->len < sizeof(text) ? b->len : sizeof(text) - 1;

	memcpy(text, buf_str(b), n);
	text[n] = '\0';
	return text;
}

TEST(deploy_creates)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /services", .status = 200, .body = "[]" },
		{ .request = "GET /networks", .status = 200, .body = "[]" },
		{ .request = "POST /swarm/batch", .status = 200, .body = "{}" },
		{ .request = NULL },
	};

	run_stack(answers, file, "deploy -d -c sub/x.yml s");
	CHECK_INT(fake.status, 0);
	CHECK_STR(take_run_text(&fake.out), "Creating network s_default\nCreating service s_web\n");
	CHECK_STR(take_run_text(&fake.err), "");
	CHECK(strstr(take_run_text(&fake.log), "{\"About\":\"network s_default\",\"Method\":"
		     "\"POST\",\"Path\":\"/networks/create\",\"Body\":{") != NULL);
	CHECK(strstr(take_run_text(&fake.log), "\"Source\":\"/here/sub/a\"") != NULL);
	cli_fake_done(&fake);
}

TEST(config_prints_a_file_that_loads_to_the_same)
{
	static const char text[] = "services:\n  web:\n    image: i\n"
		"    command: \"a $$b: ${N-1}\"\n"
		"    ports: [80, \"81:81\"]\n    environment:\n      A: 1\n      \"b c\":\n"
		"    deploy: {}\nnetworks:\n  x: {}\n";
	static const char printed[] = "services:\n  web:\n    image: i\n    command: \"a $$b: 1\"\n"
		"    ports:\n      - 80\n      - \"81:81\"\n    environment:\n      A: 1\n"
		"      \"b c\":\n    deploy: {}\nnetworks:\n  x: {}\n";
	static const struct fake_answer none[] = { { .request = NULL } };

	run_stack(none, text, "config -c a.yml");
	CHECK_STR(take_run_text(&fake.out), printed);
	CHECK_INT(fake.status, 0);
	cli_fake_done(&fake);
	run_stack(none, printed, "config -c a.yml -c -");
	CHECK_STR(take_run_text(&fake.out), printed);
	cli_fake_done(&fake);
}

/* The service of the file below, as the API has it after a deploy. */
#define DEPLOYED(image) "[{\"ID\":\"id1\",\"Version\":{\"Index\":3},\"Spec\":{" \
	"\"Name\":\"s_web\"," \
	LABELS ",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"" image "\",\"Labels\":{" \
	"\"com.docker.stack.namespace\":\"s\"},\"Isolation\":\"default\"},\"Networks\":[{" \
	"\"Target\":\"n1\",\"Aliases\":[\"web\"]}],\"ForceUpdate\":0,\"Runtime\":\"container\"}," \
	"\"Mode\":{\"Replicated\":{\"Replicas\":1}},\"EndpointSpec\":{\"Mode\":\"vip\"}}}]"

TEST(diff_says_what_a_deploy_would_change)
{
	static const struct fake_answer same[] = {
		{ .request = "GET /services", .status = 200, .body = DEPLOYED("i:latest") },
		{ .request = "GET /networks", .status = 200, .body = "[" NETWORK "]" },
		{ .request = NULL },
	};
	static const struct fake_answer gone[] = {
		{ .request = "GET /services", .status = 200, .body = DEPLOYED("i:latest") },
		{ .request = "GET /networks", .status = 200, .body = "[]" },
		{ .request = NULL },
	};

	run_stack(same, "services: {web: {image: i}}", "diff -c a s");
	CHECK_STR(take_run_text(&fake.out), "");
	CHECK_INT(fake.status, 0);
	cli_fake_done(&fake);
	run_stack(same, "services: {web: {image: j, user: me}}", "diff -c a s");
	CHECK_STR(take_run_text(&fake.out), "Updating service s_web (id: id1)\n"
		"  - Labels.com.docker.stack.image: i\n"
		"  - TaskTemplate.ContainerSpec.Image: i:latest\n"
		"  + Labels.com.docker.stack.image: j\n"
		"  + TaskTemplate.ContainerSpec.Image: j:latest\n"
		"  + TaskTemplate.ContainerSpec.User: me\n");
	CHECK_INT(fake.status, 2);
	CHECK(!strstr(take_run_text(&fake.log), "POST"));
	cli_fake_done(&fake);
	run_stack(same, "{services: {web: {image: i}}, networks: {default: {attachable: true}}}",
		  "diff -c a s");
	CHECK(strstr(take_run_text(&fake.err), "s_default keeps its old settings") != NULL);
	cli_fake_done(&fake);
	run_stack(same, "services: {db: {image: i}, web: {image: i, depends_on: [db], scale: 0}}",
		  "diff -c a s");
	CHECK_STR(take_run_text(&fake.out), "Creating service s_db\n"
		"Updating service s_web (id: id1)\n"
		"  + Mode.Replicated.Replicas: 0\n"
		"  + StartAfter: s_db\n");
	cli_fake_done(&fake);
	run_stack(gone, "services: {new: {image: i}}", "diff --prune -c a s");
	CHECK_STR(take_run_text(&fake.out), "Removing service s_web\n"
		"Creating network s_default\nCreating service s_new\n");
	cli_fake_done(&fake);
}

#define DIGEST "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static int count_requests(const char *request)
{
	int n = 0;

	for (const char *at = buf_str(&fake.log); (at = strstr(at, request)) != NULL; at++)
		n++;
	return n;
}

TEST(images_get_the_digests_that_the_registry_has)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /distribution/i:latest/json", .status = 200, .body =
		  "{\"Descriptor\":{\"digest\":\"" DIGEST "\"},\"Platforms\":[{\"architecture\":"
		  "\"amd64\",\"os\":\"linux\"},{\"architecture\":\"arm\",\"os\":\"linux\"}]}" },
		{ .request = "GET /distribution/", .status = 500, .body = "{\"message\":\"no\"}" },
		{ .request = "GET /services", .status = 200, .body = DEPLOYED("i:latest@old") },
		{ .request = "GET /networks", .status = 200, .body = "[" NETWORK "]" },
		{ .request = "POST /swarm/batch", .status = 200, .body = "{}" },
		{ .request = NULL },
	};
	static const char text[] = "services: {web: {image: i}, more: {image: i}, j: {image: j}, "
		"k: {image: k}}";

	run_stack(answers, text, "deploy -d -c a s");
	CHECK_INT(fake.status, 0);
	CHECK_INT(count_requests("GET /distribution/"), 3);
	CHECK_INT(count_requests("\"Image\":\"i:latest@" DIGEST "\""), 2);
	CHECK_INT(count_requests("\"Platforms\":[{\"Architecture\":\"amd64\",\"OS\":\"linux\"},"
				 "{\"OS\":\"linux\"}]"), 2);
	CHECK_STR(fake.cli.warning, "no registry gave the digest of j:latest, k:latest: each node "
		  "uses the version that it finds, or that of the last 'swarmbox image push' (no)");
	cli_fake_done(&fake);
	run_stack(answers, text, "deploy -d --resolve-image changed -c a s");
	CHECK_INT(count_requests("GET /distribution/"), 3);
	CHECK_INT(count_requests("\"Image\":\"i:latest@old\""), 1);
	cli_fake_done(&fake);
	run_stack(answers, text, "deploy -d --resolve-image never -c a s");
	CHECK_INT(count_requests("GET /distribution/"), 0);
	CHECK_INT(count_requests("\"Image\":\"i:latest@old\""), 1);
	cli_fake_done(&fake);
	/* Without an answer the digest from before stays, and so do the tasks. */
	run_stack(answers + 1, text, "deploy -d -c a s");
	CHECK_INT(count_requests("\"Image\":\"i:latest@old\""), 1);
	cli_fake_done(&fake);
}

TEST(deploy_updates_and_tries_again)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /services", .status = 200, .body = "[" WEB "]" },
		{ .request = "GET /networks", .status = 200, .body = "[" NETWORK "]" },
		{ .request = "POST /swarm/batch", .status = 500, .once = 1, .body =
		  "{\"message\":\"rpc error: code = Unknown desc = service s_web: update out of "
		  "sequence\"}" },
		{ .request = "POST /swarm/batch", .status = 200, .body = "{}" },
		{ .request = NULL },
	};

	run_stack(answers, file, "up -d -c - s");
	CHECK_INT(fake.status, 0);
	CHECK_STR(take_run_text(&fake.out), "Updating service s_web (id: id1)\n");
	CHECK(strstr(take_run_text(&fake.log), "\"Source\":\"/here/a\"") != NULL);
	CHECK(strstr(take_run_text(&fake.log), "/services/id1/update?version=3") != NULL);
	CHECK(strstr(take_run_text(&fake.log), "\"ForceUpdate\":2") != NULL);
	cli_fake_done(&fake);
}

#define OWN_PAYLOAD(name) "[{\"ID\":\"p1\",\"Spec\":{\"Name\":\"" name "\"," LABELS "}}]"

/* The list is empty before the deploy is refused, and afterwards has this content. */
static void check_refused_deploy(const char *list, const char *content, const char *error)
{
	const struct fake_answer answers[] = {
		{ .request = list, .status = 200, .body = "[]", .once = 1 },
		{ .request = list, .status = 200, .body = content },
		{ .request = "GET /services", .status = 200, .body = "[]" },
		{ .request = "GET /networks", .status = 200, .body = "[]" },
		{ .request = "POST /swarm/batch", .status = 409,
		  .body = "{\"message\":\"in use\"}" },
		{ .request = NULL },
	};

	run_stack(answers, "services: {web: {image: i, secrets: [pw], configs: [conf]}}\n"
		  "secrets: {pw: {file: ./pw}}\nconfigs: {conf: {file: ./conf}}\n",
		  "deploy -d -c a.yml s");
	CHECK_INT(fake.status, CLI_FAILED);
	if (!strstr(take_run_text(&fake.err), error))
		CHECK_STR(take_run_text(&fake.err), error);
	cli_fake_done(&fake);
}

TEST(the_slower_of_two_deploys_names_the_other_at_each_kind_of_object)
{
	check_refused_deploy("GET /secrets", OWN_PAYLOAD("s_pw"), "another deploy of s runs at the "
			     "same time, and has created secret s_pw first: let that one end");
	check_refused_deploy("GET /configs", OWN_PAYLOAD("s_conf"), "created config s_conf first");
	check_refused_deploy("GET /networks", "[" NETWORK "]", "created network s_default first");
	check_refused_deploy("GET /services", "[" WEB "]", "created service s_web first");
}

TEST(a_conflict_without_another_deploy_keeps_the_managers_words)
{
	check_refused_deploy("GET /services", "[]", ": in use\n");
}

TEST(a_deploy_that_is_outdated_at_each_attempt_says_why)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /services", .status = 200, .body = "[" WEB "]" },
		{ .request = "GET /networks", .status = 200, .body = "[" NETWORK "]" },
		{ .request = "POST /swarm/batch", .status = 500,
		  .body = "{\"message\":\"service s_web: update out of sequence\"}" },
		{ .request = NULL },
	};

	run_stack(answers, file, "deploy -d -c a.yml s");
	CHECK_INT(fake.status, CLI_FAILED);
	CHECK(strstr(take_run_text(&fake.err), "probably by another deploy: let that one end"));
	cli_fake_done(&fake);
}

TEST(a_deploy_asks_only_for_the_objects_that_concern_its_stack)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /services", .status = 200, .body = "[]" },
		{ .request = "GET /networks", .status = 200, .body = "[]" },
		{ .request = NULL },
	};

	run_stack(answers, "services: {web: {image: i, networks: [a, b, c], configs: [x]}}\n"
		  "networks: {a: {}, b: {name: back}, c: {external: true}}\n"
		  "configs: {x: {file: ./x, name: shared}}\n", "diff -c a.yml s");
	CHECK(strstr(take_run_text(&fake.log), "GET /configs?near=s&names=shared\n"));
	cli_fake_done(&fake);
	run_stack(answers, "services: {web: {image: i, networks: [a, b], configs: [x]}}\n"
		  "networks: {a: {}, b: {name: back}}\n"
		  "configs: {x: {file: ./x, name: shared}}\n", "deploy -d -c a.yml s");
	CHECK(strstr(take_run_text(&fake.log), "GET /services?near=s&networks=back\n"));
	CHECK(strstr(take_run_text(&fake.log), "&near=s&names=back\n"));
	CHECK(strstr(take_run_text(&fake.log), "GET /secrets?near=s\n"));
	CHECK(strstr(take_run_text(&fake.log), "GET /configs?near=s&names=shared&omit-data=1\n"));
	cli_fake_done(&fake);
}

TEST(deploy_says_what_is_wrong)
{
	static const struct fake_answer none[] = { { .request = NULL } };
	static const struct fake_answer away[] = {
		{ .request = "GET", .status = ERR_UNAVAILABLE, .body = "nobody listens" },
		{ .request = NULL },
	};

	run_stack(none, "services:\n  web:\n    imag: i\n", "deploy -c a.yml s");
	CHECK_INT(fake.status, CLI_FAILED);
	CHECK_STR(take_run_text(&fake.err), "swarmbox: test deploy: a.yml:3:5: services.web: "
		  "unknown key \"imag\" (did you mean image?)\n");
	CHECK_STR(take_run_text(&fake.log), "");
	cli_fake_done(&fake);
	run_stack(none, NULL, "deploy -c a.yml s");
	CHECK_STR(take_run_text(&fake.err), "swarmbox: test deploy: a.yml: no such file\n");
	cli_fake_done(&fake);
	run_stack(none, file, "deploy s");
	CHECK_INT(fake.status, CLI_USAGE);
	cli_fake_done(&fake);
	run_stack(none, file, "deploy -c a a/b");
	CHECK_INT(fake.status, CLI_FAILED);
	cli_fake_done(&fake);
	run_stack(away, file, "deploy -c a s");
	CHECK_INT(fake.status, CLI_FAILED);
	CHECK(strstr(take_run_text(&fake.err), "cannot reach the manager at") != NULL);
	cli_fake_done(&fake);
}

TEST(deploy_warns_and_stops_at_a_refusal)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /services", .status = 200, .body = "[]" },
		{ .request = "GET /networks", .status = 200, .body = "[" NETWORK "]" },
		{ .request = "POST /swarm/batch", .status = 400, .body =
		  "{\"message\":\"rpc error: code = InvalidArgument desc = service s_web: no\"}" },
		{ .request = NULL },
	};

	run_stack(answers, "services:\n  web:\n    image: i\n    build: .\n",
		  "deploy -d -c a.yml s");
	CHECK_INT(fake.status, CLI_FAILED);
	CHECK_STR(take_run_text(&fake.out), "");
	CHECK_STR(take_run_text(&fake.err), "warning: a.yml:4:5: services.web: \"build\" is "
		  "ignored: stacks do not support it; 'swarmbox compose up' applies it\n"
		  "swarmbox: test deploy: service s_web: no\n");
	cli_fake_done(&fake);
}

TEST(large_configs_are_staged_for_the_change_that_uses_them)
{
	static const struct fake_answer answers[] = {
		{ "POST /configs/create?stage=1", 201, "{\"ID\":\"c1\"}", 0, 0 },
		{ .request = "GET /services", .status = 200, .body = "[]" },
		{ .request = "GET /networks", .status = 200, .body = "[]" },
		{ .request = "POST /swarm/batch", .status = 200, .body = "{}" },
		{ .request = NULL },
	};
	static const char head[] = "services: {web: {image: i}}\nconfigs: {a: {file: f}, "
		"b: {file: f}}\n#";
	static char content[1000000];

	memset(content, 'x', sizeof(content) - 1);
	memcpy(content, head, sizeof(head) - 1);
	run_stack(answers, content, "deploy -d -c a.yml s");
	CHECK_INT(fake.status, 0);
	CHECK_INT(count_requests("POST /swarm/batch"), 1);
	CHECK_INT(count_requests("/configs/create?staged=c1"), 1);
	CHECK_INT(count_requests("\"Data\""), 2);
	cli_fake_done(&fake);
}

#define TASK_ON_N3 "[{\"ID\":\"t\",\"ServiceID\":\"id1\",\"NodeID\":\"n3\"}]"
#define READY_N3 "[{\"ID\":\"n3\",\"Description\":{\"Hostname\":\"h3\"}," \
	"\"Status\":{\"State\":\"ready\"}}]"
#define CONTAINER_OF(task) "[{\"Labels\":{\"com.docker.swarm.task.id\":\"" task "\"}}]"

TEST(remove_waits_until_all_is_gone)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /services", .status = 200, .body = "[" WEB "]" },
		{ .request = "GET /networks", .status = 200, .body = "[" NETWORK "]" },
		{ .request = "POST /swarm/batch", .status = 404, .once = 1,
		  .body = "{\"message\":\"network s_default: gone\"}" },
		{ .request = "POST /swarm/batch", .status = 200, .body = "{}" },
		{ .request = "GET /tasks", .status = 200, .once = 1, .body = TASK_ON_N3 },
		{ .request = "GET /tasks", .status = 200, .once = 1, .body = TASK_ON_N3 },
		{ .request = "GET /tasks", .status = 200, .body =
		  "[{\"ID\":\"u\",\"ServiceID\":\"another\"}]" },
		{ .request = "GET /nodes/n3/containers/json?stack=s", .status = 200, .once = 1,
		  .body = CONTAINER_OF("t") },
		{ .request = "GET /nodes/n3/containers/json?stack=s", .status = 200,
		  .body = CONTAINER_OF("u") },
		{ .request = "GET /nodes", .status = 200, .body = READY_N3 },
		{ .request = NULL },
	};

	run_stack(answers, NULL, "rm s");
	CHECK_INT(fake.status, 0);
	CHECK_STR(take_run_text(&fake.out), "Removing service s_web\nRemoving network s_default\n");
	CHECK_INT(fake.waits, 2);
	cli_fake_done(&fake);
	run_stack(answers, NULL, "down --detach s");
	CHECK_INT(fake.status, 0);
	CHECK_INT(fake.waits, 0);
	cli_fake_done(&fake);
}

/* The stack is removed, but a task remains on a host with this state. */
#define TASK_REMAINS(state) \
	{ .request = "GET /services", .status = 200, .body = "[" WEB "]" }, \
	{ .request = "GET /networks", .status = 200, .body = "[]" }, \
	{ .request = "POST /swarm/batch", .status = 200, .body = "{}" }, \
	{ .request = "GET /tasks", .status = 200, \
	  .body = "[{\"ID\":\"t\",\"ServiceID\":\"id1\",\"NodeID\":\"n3\"}]" }, \
	{ .request = "GET /nodes", .status = 200, .body = "[{\"ID\":\"n3\"," \
	  "\"Description\":{\"Hostname\":\"h3\"},\"Status\":{\"State\":\"" state "\"}}]" }, \
	{ .request = NULL }

TEST(remove_does_not_wait_for_a_host_that_is_down)
{
	static const struct fake_answer answers[] = {
		TASK_REMAINS("down"),
	};

	run_stack(answers, NULL, "rm s");
	CHECK_INT(fake.status, 0);
	CHECK_INT(fake.waits, 0);
	CHECK_STR(take_run_text(&fake.err), "Tasks remain on h3 (down): they end when the host "
		  "returns, or after 'swarmbox node rm'\n");
	cli_fake_done(&fake);
}

/* The managers have forgotten the task at once, and answer so for its node's containers. */
#define TASK_IS_FORGOTTEN(answer) \
	{ .request = "GET /services", .status = 200, .body = "[" WEB "]" }, \
	{ .request = "GET /networks", .status = 200, .body = "[]" }, \
	{ .request = "POST /swarm/batch", .status = 200, .body = "{}" }, \
	{ .request = "GET /tasks", .status = 200, .body = TASK_ON_N3, .once = 1 }, \
	{ .request = "GET /tasks", .status = 200, .body = "[]" }, \
	{ .request = "GET /nodes/n3/containers", .status = (answer), .body = "{}" }, \
	{ .request = "GET /nodes", .status = 200, .body = READY_N3 }

TEST(remove_names_a_host_that_does_not_answer)
{
	static const struct fake_answer answers[] = {
		TASK_IS_FORGOTTEN(503),
		{ .request = NULL },
	};

	run_stack(answers, NULL, "rm s");
	CHECK_INT(fake.status, 0);
	CHECK_INT(fake.waits, 0);
	CHECK_STR(take_run_text(&fake.err), "Stopped containers may remain on h3: the host removes "
		  "them when it answers again\n");
	cli_fake_done(&fake);
}

#define LABELLED_CONTAINER(id) \
	"[{\"Id\":\"" id "\",\"Labels\":{\"com.docker.swarm.task.id\":\"t\"}}]"

TEST(remove_waits_for_a_tasks_container_but_not_for_another_with_its_labels)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /tasks", .status = 200, .once = 1,
		  .body = "[{\"ID\":\"t\",\"ServiceID\":\"id1\",\"NodeID\":\"n3\","
			  "\"Status\":{\"ContainerStatus\":{\"ContainerID\":\"own\"}}}]" },
		{ .request = "GET /tasks", .status = 200, .body = "[]" },
		{ .request = "GET /nodes/n3/containers", .status = 200, .once = 1,
		  .body = LABELLED_CONTAINER("own") },
		{ .request = "GET /nodes/n3/containers", .status = 200,
		  .body = LABELLED_CONTAINER("users") },
		TASK_IS_FORGOTTEN(200),
		{ .request = NULL },
	};

	run_stack(answers, NULL, "rm s");
	CHECK_INT(fake.status, 0);
	CHECK_INT(fake.waits, 1);
	cli_fake_done(&fake);
}

TEST(remove_waits_through_an_election)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /tasks", .status = 200, .body = TASK_ON_N3, .once = 1 },
		{ .request = "GET /tasks", .status = 503, .body = "{}", .once = 1 },
		TASK_REMAINS("down"),
	};

	run_stack(answers, NULL, "rm s");
	CHECK_INT(fake.status, 0);
	CHECK_INT(fake.waits, 1);
	cli_fake_done(&fake);
}

TEST(remove_does_not_wait_forever)
{
	static const struct fake_answer answers[] = {
		TASK_REMAINS("ready"),
	};

	run_stack(answers, NULL, "rm s");
	CHECK_INT(fake.status, CLI_FAILED);
	CHECK(fake.now_ms >= STACK_GONE_MS && fake.now_ms < STACK_GONE_MS + WAITING_PAUSE_MAX_MS);
	CHECK_STR(take_run_text(&fake.err), "waiting for tasks to end on h3\n"
		  "swarmbox: test rm: s: its tasks have not ended after 60 s on h3\n");
	cli_fake_done(&fake);
	cli_fake_init(&fake, answers);
	fake.interrupt_at = 3;
	cli_fake_run(&fake, stack_commands, "rm s");
	CHECK_INT(fake.status, 0);
	CHECK_INT(fake.waits, 3);
	cli_fake_done(&fake);
}

TEST(remove_of_nothing)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /services", .status = 200, .body = "[" WEB "]" },
		{ .request = "GET /networks", .status = 200, .body = "[]" },
		{ .request = NULL },
	};

	run_stack(answers, NULL, "rm other");
	CHECK_INT(fake.status, 0);
	CHECK_STR(take_run_text(&fake.err), "Nothing found in stack: other\n");
	cli_fake_done(&fake);
}

TEST(lists)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /services", .status = 200, .body = "[" WEB "," WEB "]" },
		{ .request = "GET /tasks", .status = 200, .body = "[]" },
		{ .request = "GET /nodes", .status = 200, .body = "[]" },
		{ .request = NULL },
	};

	run_stack(answers, NULL, "ls");
	CHECK_STR(take_run_text(&fake.out), "NAME      SERVICES\ns         2\n");
	cli_fake_done(&fake);
	run_stack(answers, NULL, "ls --format json");
	CHECK_STR(take_run_text(&fake.out), "{\"Name\":\"s\",\"Services\":\"2\"}\n");
	CHECK_STR(take_run_text(&fake.log),
		  "GET /services?filters=%7B%22label%22%3A%7B%22com.docker."
		"stack.namespace%22%3Atrue%7D%7D\n");
	cli_fake_done(&fake);
	run_stack(answers, NULL, "services -f name=s_web s");
	CHECK_INT(fake.status, 0);
	CHECK(strstr(take_run_text(&fake.out), "s_web") != NULL);
	CHECK(strstr(take_run_text(&fake.log), "com.docker.stack.namespace%3Ds") != NULL);
	cli_fake_done(&fake);
	run_stack(answers, NULL, "ps s");
	CHECK_INT(fake.status, 0);
	CHECK_STR(take_run_text(&fake.err), "Nothing found in stack: s\n");
	cli_fake_done(&fake);
	run_stack(answers, NULL, "ps -f color=red s");
	CHECK_INT(fake.status, CLI_USAGE);
	cli_fake_done(&fake);
}

TEST(a_login_is_read_from_dockers_config)
{
	static const char login[] =
		"{\"auths\":{\"https://r.example:5000/v1/\":{\"auth\":\"bWU6cHc=\"}}}";
	static const struct fake_answer none[] = { { .request = NULL } };
	struct errmsg msg = { { 0 } };
	const char *query;

	cli_fake_init(&fake, none);
	fake.file = login;
	CHECK_INT(registry_auth_query(&fake.cli, "r.example:5000/a/b:1", &query, &msg), 0);
	CHECK_STR(query, "registryAuth=eyJ1c2VybmFtZSI6Im1lIiwicGFzc3dvcmQiOiJwdyIsInNlcnZlcmFkZHJl"
		  "c3MiOiJyLmV4YW1wbGU6NTAwMCJ9");
	CHECK_INT(registry_auth_query(&fake.cli, "nginx", &query, &msg), 0);
	CHECK_STR(query, "");
	fake.file = NULL;
	CHECK_INT(registry_auth_query(&fake.cli, "other.example/a", &query, &msg), 0);
	cli_fake_done(&fake);
}

#define ONE_OF(name, policy) "{\"ID\":\"" name "\",\"Spec\":{\"Name\":\"" name "\"," \
	"\"TaskTemplate\":{\"RestartPolicy\":{\"Condition\":\"" policy "\"}}," \
	"\"Mode\":{\"Replicated\":{\"Replicas\":1}}}}"
#define TASK_OF(service, state, desired) "{\"ID\":\"t\",\"ServiceID\":\"" service "\",\"Slot\":1," \
	"\"DesiredState\":\"" desired "\",\"Status\":{\"State\":\"" state "\"}," \
	"\"Spec\":{\"RestartPolicy\":{\"Condition\":\"on-failure\"}}}"
#define TASK_IN(state, desired) TASK_OF("s_once", state, desired)
#define TASKS_FOR(name) "GET /tasks?filters=%7B%22service%22%3A%7B%22" name

/* Deploys web, which needs a migration that is seen running first, and in the given state later. */
static void deploy_after_migration(const char *service, const char *later)
{
	static const char text[] = "services:\n  once: {image: i}\n  web:\n    image: i\n"
		"    depends_on: {once: {condition: service_completed_successfully}}\n";
	static char services[1024], both[1024], one[512];

	snprintf(services, sizeof(services), "[%s," ONE_OF("s_web", "any") "]", service);
	snprintf(both, sizeof(both), "[%s," TASK_OF("s_web", "running", "running") "]", later);
	snprintf(one, sizeof(one), "[%s]", later);
	const struct fake_answer answers[] = {
		{ "GET /services?near=s", 200, "[]", 1, 0 },
		{ "GET /services?near=s", 200, services, 0, 0 },
		{ "GET /services/s_once", 200, service, 0, 0 },
		{ TASKS_FOR("s_once"), 200, one, 0, 0 },
		{ "GET /tasks?", 200, "[" TASK_IN("running", "running") ","
		  TASK_OF("s_web", "pending", "running") "]", 1, 0 },
		{ "GET /tasks?", 200, both, 0, 0 },
		{ "GET /", 200, "[]", 0, 0 },
		{ "POST /swarm/batch", 200, "{}", 0, 0 },
		{ .request = NULL },
	};

	cli_fake_init(&fake, answers);
	fake.file = text;
	fake.interrupt_at = 10 * WAITING_STALL_MS / WAITING_PAUSE_MAX_MS;
	cli_fake_run(&fake, stack_commands, "deploy --detach=false -c x.yml s");
}

TEST(deploy_waits_for_the_end_of_a_service_that_must_complete)
{
	deploy_after_migration(ONE_OF("s_once", "none"), TASK_IN("failed", "shutdown"));
	CHECK(strstr(take_run_text(&fake.err), "s_once: a task failed") != NULL);
	CHECK_INT(fake.status, CLI_FAILED);
	CHECK_INT(fake.waits, 1);
	cli_fake_done(&fake);

	deploy_after_migration(ONE_OF("s_once", "none"), TASK_IN("complete", "shutdown"));
	CHECK_INT(fake.status, 0);
	CHECK_INT(fake.waits, 1);
	cli_fake_done(&fake);

	/* A long migration is no standstill. */
	deploy_after_migration(ONE_OF("s_once", "on-failure"), TASK_IN("running", "running"));
	CHECK_INT(fake.status, 0);
	CHECK_INT(fake.waits, fake.interrupt_at);
	cli_fake_done(&fake);

	/* A task that is always restarted may never be seen completed. */
	deploy_after_migration(ONE_OF("s_once", "any"), TASK_IN("running", "running"));
	CHECK_INT(fake.waits, 1);
	cli_fake_done(&fake);
}

/* The swarm first answers `first` about the volume, then `later` with that body. */
static void deploy_with_external(int first, int later, const char *body, const char *error)
{
	const struct fake_answer answers[] = {
		{ .request = "GET /swarm/volumes/nas", .status = first, .body = "{}", .once = 1 },
		{ .request = "GET /swarm/volumes/nas", .status = later, .body = body },
		{ .request = "GET /volumes/nas", .status = 404, .body = "{}" },
		{ .request = "GET /services", .status = 200, .body = "[]" },
		{ .request = "GET /networks", .status = 200, .body = "[]" },
		{ .request = "POST /swarm/batch", .status = 200, .body = "{}" },
		{ .request = NULL },
	};

	run_stack(answers, "services: {web: {image: i, volumes: ['v:/v', 'own:/o']}}\n"
		  "volumes: {v: {external: true, name: nas}, own: {}, idle: {external: true}}\n",
		  "deploy -d -c x.yml s");
	CHECK_INT(fake.status, *error ? CLI_FAILED : 0);
	CHECK_STR(take_run_text(&fake.err), error);
	cli_fake_done(&fake);
}

TEST(deploy_refuses_an_external_volume_that_no_node_reports)
{
	static const char missing[] = "swarmbox: test deploy: external volume \"nas\" not found on "
		"any node: correct its name, or create it with 'docker volume create'\n";

	deploy_with_external(404, 404, "{}", missing);
	deploy_with_external(404, 200, "{\"Holders\":[{\"Seen\":false}]}", missing);
	deploy_with_external(404, 200, "{\"Holders\":[{\"Seen\":true}]}", "");
}

TEST(an_interrupted_release_is_no_success)
{
	static const struct fake_answer answers[] = {
		{ .request = "POST /swarm/stacks/s/", .status = 200, .body = "{\"Revision\":2}" },
		{ .request = "GET /swarm/stacks/s/history", .status = 200,
		  .body = "[{\"Revision\":2,\"Outcome\":\"deploying\"}]" },
		{ .request = NULL },
	};

	cli_fake_init(&fake, answers);
	fake.interrupt_at = 1;
	cli_fake_run(&fake, stack_commands, "set-image s i:2");
	CHECK_INT(fake.status, CLI_FAILED);
	CHECK(strstr(buf_str(&fake.err), "the managers continue"));
	cli_fake_done(&fake);
}

#define SECOND(outcome) \
	"{\"Revision\":2,\"Outcome\":\"" outcome "\",\"Changes\":{\"s_web\":\"image\"}}"
#define THIRD(service) "{\"Revision\":3,\"Changes\":{\"" service "\":\"image\"}}"

/* The command makes revision 2, whose only task is in that state. said: NULL for a success. */
static void check_release(const char *words, const char *state, const char *history,
			  const char *said)
{
	char tasks[200];
	const struct fake_answer answers[] = {
		{ .request = "POST /swarm/", .status = 200, .body = "{\"Revision\":2}" },
		{ .request = "GET /swarm/stacks/s/history", .status = 200, .body = history },
		{ .request = "GET /services/s_web", .status = 200,
		  .body = "{\"Spec\":{\"Mode\":{\"Replicated\":{}}}}" },
		{ .request = "GET /tasks/t/logs", .status = 200, .body = "\1\0\0\0\0\0\0\5oops\n",
		  .size = 13 },
		{ .request = "GET /tasks", .status = 200, .body = tasks },
		{ .request = "GET /", .status = 200, .body = "[]" },
		{ .request = NULL },
	};

	snprintf(tasks, sizeof(tasks), "[{\"ID\":\"t\",\"DesiredState\":\"running\",\"Status\":"
		 "{\"State\":\"%s\",\"ContainerStatus\":{\"ContainerID\":\"c\"}}}]", state);
	run_stack(answers, "services: {web: {image: i}}", words);
	CHECK_INT(fake.status, said ? CLI_FAILED : 0);
	CHECK(!said || strstr(buf_str(&fake.err), said));
	cli_fake_done(&fake);
}

TEST(a_deploy_is_no_success_if_the_tasks_of_a_later_one_run)
{
	static const char words[] = "deploy --resolve-image never -c x.yml s";

	check_release(words, "running", "[" SECOND("superseded") "," THIRD("s_web") "]",
		      "revision 2 was superseded");
	check_release(words, "running", "[" SECOND("superseded") "," THIRD("s_db") "]", NULL);
	check_release(words, "running", "[" SECOND("succeeded") "," THIRD("s_web") "]", NULL);
}

TEST(a_failed_release_shows_its_last_lines_and_the_way_back)
{
	static const char history[] =
		"[{\"Revision\":1,\"Outcome\":\"succeeded\"}," SECOND("failed") "]";

	check_release("set-image s i:2", "failed", history, "s_web | oops\n");
	check_release("rollback s", "failed", history, "s_web | oops\n");
	check_release("deploy --resolve-image never -c x.yml s", "failed", history,
		      "swarmbox stack rollback s\n");
}

static int refuse_any_path(const char *path, struct errmsg *msg)
{
	return errmsg_set(msg, ERR_UNSUPPORTED, "%s is hidden", path);
}

static struct mount bind_of_source(const char *source)
{
	return (struct mount){ .type = "bind", .source = source };
}

static void check_mounted_path(const char *folder, struct mount m, const char *refusal)
{
	struct container_spec c = { .mounts = { &m, 1 } };
	struct service_spec spec = { .name = "s_web", .task_template.container_spec = &c };
	struct cli cli = { .check_path = refuse_any_path };
	struct errmsg msg = { "" };

	CHECK_INT(externals_check_paths(&cli, &(struct stack){ .services = { &spec, 1 } }, folder,
					&msg), *refusal ? ERR_UNSUPPORTED : 0);
	CHECK_STR(msg.text, refusal);
}

TEST(a_container_must_see_the_paths_of_its_project_but_not_those_of_the_nodes)
{
	struct driver_config driver = { .options = { &(struct label){ "device", "/w/d" }, 1 } };
	const struct volume_options options = { .driver = &driver };

	check_mounted_path("/w", bind_of_source("/w/a"), "s_web: /w/a is hidden");
	check_mounted_path("/w", (struct mount){ "volume", "v", .volume_options = &options },
			   "s_web: /w/d is hidden");
	check_mounted_path("/host/w", bind_of_source("/host/a"),
			   "s_web: /host/a is hidden");
	check_mounted_path("/w", bind_of_source("/srv/a"), "");
	check_mounted_path("/", bind_of_source("/srv/a"), "");
}
