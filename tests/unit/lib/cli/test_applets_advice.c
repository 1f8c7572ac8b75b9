/* The advice of a command that finds no swarm fits the computer on which it is read. */
#include <string.h>
#include "applets/lib/cli/advice.h"
#include "cli_fake.h"
#include "unit.h"

#define PORT   "tcp://192.0.2.7:3376"
#define ENGINE "tcp://192.0.2.7:2376"
#define NO_SWARM \
	"{\"message\":\"This node is not a swarm manager. Use \\\"docker swarm init\\\" to " \
	"connect.\"}"

enum { UNAVAILABLE = 503 };

struct reader {
	const char *host;
	const char *docker_host, *machine; /* the shell's variables, or NULL */
	int has_engine;
};

static struct reader reader;

static const char *find_readers_variable(struct cli *cli, const char *name)
{
	(void)cli;
	if (strcmp(name, "DOCKER_HOST") == 0)
		return reader.docker_host;
	return strcmp(name, "DOCKER_MACHINE_NAME") == 0 ? reader.machine : NULL;
}

/* Checks the advice. `status` is the API's status, or a connection error. `wanted` is the end of
 * the message. */
static void expect_advice(struct reader who, int status, const char *wanted)
{
	const struct fake_answer answers[] = {
		{ "GET ", status, status < 0 ? "failed" : NO_SWARM, 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	const struct command command = { .name = "ls" };
	struct errmsg msg = { "" };
	const struct json *root = NULL;
	struct cli_fake f;

	reader = who;
	cli_fake_init(&f, answers);
	f.cli.command = &command;
	f.cli.host = who.host;
	f.cli.env = find_readers_variable;
	f.file = who.has_engine ? "" : NULL;
	CHECK_INT(cli_get(&f.cli, &f.arena, "/nodes", &root, &msg), ERR_UNAVAILABLE);
	cli_fake_done(&f);
	CHECK(strlen(msg.text) >= strlen(wanted));
	CHECK_STR(msg.text + strlen(msg.text) - strlen(wanted), wanted);
}

TEST(the_advice_at_a_host_with_an_engine_is_init)
{
	const struct reader node = { CLI_HOST_DEFAULT, "unix:///run/docker.sock", NULL, 1 };

	expect_advice(node, ERR_NOT_FOUND, ": start it with 'swarmbox init' or 'swarmbox manager'");
	expect_advice(node, UNAVAILABLE, "manager. Use \"swarmbox init\" to connect.");
}

TEST(the_advice_without_an_engine_is_to_name_a_manager)
{
	expect_advice((struct reader){ CLI_HOST_DEFAULT, NULL, NULL, 0 }, ERR_NOT_FOUND,
		      "failed: name a manager with -H ssh://USER@HOST. To be a node, this computer "
		      "needs a running Docker or Podman, and then 'swarmbox init' or "
		      "'swarmbox manager'");
}

TEST(the_advice_after_machine_env_is_env_swarm_also_beside_an_idle_daemon)
{
	static const int outcomes[] = { ERR_NOT_FOUND, ERR_UNAVAILABLE, ERR_DENIED, UNAVAILABLE };

	for (size_t i = 0; i < sizeof(outcomes) / sizeof(*outcomes); i++)
		expect_advice((struct reader){ CLI_HOST_DEFAULT, ENGINE, "m", 1 }, outcomes[i],
			      ": only docker uses the machine m: for its swarm, run "
			      "'eval $(swarmbox machine env --swarm m)'");
}

TEST(the_advice_says_that_only_docker_follows_its_variable)
{
	expect_advice((struct reader){ CLI_HOST_DEFAULT, "ssh://h", NULL, 1 }, ERR_NOT_FOUND,
		      ": swarmbox does not use $DOCKER_HOST: give the manager's address "
		      "with -H or $SWARMBOX_HOST");
}

TEST(the_advice_for_a_silent_port_is_about_its_host)
{
#define REST " is up, that its service swarmbox runs, and that no firewall blocks the port"
	expect_advice((struct reader){ PORT, PORT, "m", 1 }, ERR_UNAVAILABLE,
		      "failed: check that the machine m" REST);
	expect_advice((struct reader){ "tcp://192.0.2.8:3376", PORT, "m", 1 }, ERR_TIMEOUT,
		      "failed: check that the host" REST);
	expect_advice((struct reader){ PORT, NULL, NULL, 1 }, ERR_CORRUPT, ": failed");
}

TEST(the_advice_for_a_refused_certificate_is_not_to_become_root)
{
	expect_advice((struct reader){ PORT, NULL, NULL, 1 }, ERR_DENIED,
		      "failed: check the certificates in $SWARMBOX_CERT_PATH");
}

TEST(the_advice_for_another_host_without_a_swarm_says_where_to_act)
{
	expect_advice((struct reader){ "ssh://h", NULL, NULL, 1 }, UNAVAILABLE,
		      "This node is not a swarm manager: name a manager instead of ssh://h, or run "
		      "'swarmbox init' or 'swarmbox join' on that host");
	expect_advice((struct reader){ PORT, PORT, "m", 1 }, UNAVAILABLE,
		      "manager: run 'swarmbox machine join --swarm NAME m' if that machine is in "
		      "no swarm, and 'eval $(swarmbox machine env --swarm m)'");
}
