/* Commands against a newer manager, whose answers have unknown members and values. */
#include <string.h>
#include "applets/lib/cli/objects.h"
#include "applets/swarm/node/node.h"
#include "applets/secret/secret.h"
#include "applets/swarm/service/service.h"
#include "applets/stack/deploy/stack.h"
#include "cli_fake.h"
#include "quotes.h"
#include "unit.h"

/* A service with unknown values. Privileges is decoded leniently, and the names come after the
 * unknown values. */
#define STRANGE \
	"{'Spec':{'TaskTemplate':{'ContainerSpec':{'Privileges':{}}," \
	"'RestartPolicy':{'Condition':'at-noon'}},'Name':'new_web'," \
	"'Labels':{'com.docker.stack.namespace':'new'}},'ID':'s1'}"
#define EXTENDED "{'ID':'s2','Spec':{'Name':'more','Colour':'red','Mode':{'Replicated':{}}}}"
#define NODE \
	"{'Spec':{'Role':'witness','Availability':'standby'},'Status':{'State':'ready'}," \
	"'ID':'n1','Description':{'Hostname':'h1'}}"

static const char *const newer_api[][2] = {
	{ "GET /services/new_web", STRANGE },
	{ "GET /services/more", EXTENDED },
	{ "GET /services", "[" STRANGE "," EXTENDED "]" },
	{ "GET /nodes/n1", NODE },
	{ "GET /nodes", "[" NODE "]" },
	{ "GET /tasks?near=", "[{'ID':'t2','ServiceID':'s2','Status':{'State':'frozen'}}]" },
	{ "GET /tasks?", "[{'ID':'t1','ServiceID':'s1','Slot':1,'NodeID':'n1'}]" },
	{ "GET /tasks", "[{'ID':'t2','ServiceID':'s2','Status':{'State':'frozen'}}]" },
	{ "GET /secrets/key", "{'ID':'k','Spec':{'Name':'key','Templating':{'Colour':'red'}}}" },
	{ "GET /", "[]" },
	{ "", "{}" },
};
enum { ANSWERS = sizeof(newer_api) / sizeof(*newer_api) };

static struct cli_fake f;

static void run_against_newer(const struct command *commands, const char *words)
{
	static struct fake_answer answers[ANSWERS + 1];

	cli_fake_init(&f, answers);
	for (size_t i = 0; i < ANSWERS; i++)
		answers[i] = (struct fake_answer){ newer_api[i][0], 200,
						   .body = quotes(&f.arena, newer_api[i][1]) };
	f.file = "services: {web: {image: nginx}}\n";
	cli_fake_run(&f, commands, words);
}

static void expect_text(int status, struct buf *where, const char *text)
{
	if (!strstr(buf_str(where), text))
		CHECK_STR(buf_str(where), text);
	CHECK_INT(f.status, status);
	cli_fake_done(&f);
}

TEST(an_unknown_value_ends_no_command_that_needs_only_names)
{
	run_against_newer(stack_commands, "ls");
	expect_text(0, &f.out, "new ");
	run_against_newer(stack_commands, "ps --format {{.Name}}@{{.Node}} new");
	expect_text(0, &f.out, "new_web.1@h1\n");
	run_against_newer(stack_commands, "rm new");
	expect_text(0, &f.log, "/services/s1");
	run_against_newer(service_commands, "logs new_web");
	CHECK(strstr(buf_str(&f.log), "GET /swarm/logs?services=s1&"));
	cli_fake_done(&f);
}

TEST(a_spec_with_an_unknown_value_is_not_sent_back)
{
	run_against_newer(service_commands, "update -d --label-add a=b new_web");
	CHECK(!strstr(buf_str(&f.log), "POST"));
	expect_text(CLI_FAILED, &f.err, "at-noon");
	run_against_newer(node_commands, "update --label-add a=b n1");
	CHECK(!strstr(buf_str(&f.log), "POST"));
	expect_text(CLI_FAILED, &f.err, "witness");
}

TEST(an_unknown_value_stops_only_the_plan_of_its_own_stack)
{
	run_against_newer(stack_commands, "diff --resolve-image never -c f.yml new");
	expect_text(CLI_FAILED, &f.err, "at-noon");
	run_against_newer(stack_commands, "diff --resolve-image never -c f.yml old");
	expect_text(2, &f.out, "Creating service old_web"); /* 2: there are differences */
}

TEST(unknown_members_go_back_with_their_spec)
{
	run_against_newer(service_commands, "scale -d more=2");
	expect_text(0, &f.log, "\"Colour\":\"red\"");
	run_against_newer(secret_commands, "rotate key file");
	expect_text(0, &f.log, "\"Templating\":{\"Colour\":\"red\"}");
}

static struct objects decode_nodes(struct arena *a, const char *text)
{
	const struct json *array = NULL;

	(void)json_parse(a, slice_of(quotes(a, text)), &array, NULL); /* an error gives no nodes */
	return objects_of(a, &node_table, array);
}

TEST(only_an_unknown_availability_makes_a_ready_node_unusable)
{
	struct arena a;

	arena_init(&a);
	const struct objects nodes =
		decode_nodes(&a, "[" NODE ",{'ID':'n2','Status':{'State':'ready'},"
				 "'Spec':{'Role':'witness','Availability':'active'}}]");

	CHECK(!objects_is_usable(objects_find_named(&nodes, "h1")));
	CHECK(objects_is_usable(objects_find(&nodes, "n2")));
	arena_done(&a);
}

TEST(ids_and_names_are_never_null)
{
	struct arena a;

	arena_init(&a);
	const struct objects nodes = decode_nodes(&a, "[{},null,7,{'ID':7,'Description':[]}]");

	CHECK_INT(nodes.count, 4);
	OBJECTS_EACH(node, n, &nodes) {
		CHECK_STR(n->meta.id, "");
		CHECK_STR(n->description.hostname, "");
	}
	arena_done(&a);
}
