/* `machine join`: existing machines become nodes. */
#include <string.h>
#include "applets/machine/swarm.h"
#include "machine_fake.h"
#include "unit.h"

#define BLANK "@processor x86_64\n@token T\n"

static struct machine_fake fake;
static struct fake_answer answers[] = {
	{ "RUN ssh", 0, BLANK, 0, 0 },
	{ "GET https://1.2.3.", 200, "{\"Version\":\"27\"}", 0, 0 },
	{ NULL, 0, NULL, 0, 0 },
};

/* Creates the machines a to d, in no swarm. */
static void begin_join_test(void)
{
	answers[0].body = BLANK;
	answers[1].status = 200;
	machine_fake_init(&fake, answers);
	machine_fake_put(&fake, "/proc/self/exe", "ELF--------------->-"); /* for x86_64 */
	machine_fake_run(&fake, "create a b c d -d generic --generic-ip-address "
				"1.2.3.1,1.2.3.2,1.2.3.3,1.2.3.4");
	CHECK_INT(fake.cli.status, 0);
}

/* Runs the command. Every script on a host prints `said`. */
static void run_with_hosts(const char *words, const char *said)
{
	answers[0].body = said;
	buf_reset(&fake.cli.log);
	machine_fake_run(&fake, words);
}

static void expect_membership(const char *name, const char *swarm, int is_manager)
{
	struct machine m;

	CHECK_INT(machine_load(&fake.world, &fake.cli.arena, "/s", name, &m, NULL), 0);
	CHECK_STR(swarm_name(&m), swarm);
	CHECK_INT(swarm_is_manager(&m), is_manager);
}

static void expect_join_refusal(const char *text)
{
	const char *said = buf_str(&fake.cli.err);

	CHECK_STR(strstr(said, text) ? text : said, text);
	CHECK(fake.cli.status != 0);
	CHECK(strstr(buf_str(&fake.cli.log), " --advertise-addr ") == NULL);
}

TEST(machine_join_gives_the_roles_of_create_and_leaves_the_engines_alone)
{
	begin_join_test();
	run_with_hosts("join --swarm shop a b c d", BLANK);
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK(strstr(buf_str(&fake.cli.log), "\nnode a init ") != NULL);
	CHECK(strstr(buf_str(&fake.cli.log), "\nprovision <") == NULL);
	expect_membership("a", "shop", 1);
	expect_membership("c", "shop", 1);
	expect_membership("d", "shop", 0);
	machine_fake_done(&fake);
}

TEST(machine_join_counts_no_member_as_a_further_manager)
{
	begin_join_test();
	run_with_hosts("join --swarm shop a", BLANK);
	run_with_hosts("join --swarm shop b a", BLANK);
	expect_membership("b", "shop", 0);
	run_with_hosts("join --swarm shop --role manager c", BLANK);
	expect_membership("c", "shop", 1);
	machine_fake_done(&fake);
}

TEST(machine_join_records_the_role_that_a_node_has)
{
	begin_join_test();
	run_with_hosts("join --swarm shop a b", BLANK);
	run_with_hosts("join --swarm shop --role worker b", BLANK "@node 1\n@role manager\n");
	CHECK(strstr(buf_str(&fake.cli.out), "already is a manager of the swarm shop") != NULL);
	expect_membership("b", "shop", 1);
	machine_fake_done(&fake);
}

TEST(machine_join_and_resume_refuse_a_member_of_another_swarm_until_it_has_left)
{
	begin_join_test();
	run_with_hosts("join --swarm shop a", BLANK);
	run_with_hosts("join --swarm other b a", BLANK);
	expect_join_refusal("a: it is a node of the swarm shop: first run 'swarmbox machine ssh a "
			    "swarmbox leave'");
	run_with_hosts("create -d generic --resume --swarm other a", BLANK);
	expect_join_refusal("it is a node of the swarm shop");
	expect_membership("a", "shop", 1);
	run_with_hosts("join --swarm other a", BLANK "@outside yes\n");
	expect_membership("a", "other", 1);
	machine_fake_done(&fake);
}

TEST(machine_join_refuses_a_node_of_a_swarm_that_the_store_lacks)
{
	begin_join_test();
	run_with_hosts("join --swarm shop a", BLANK "@node 1\n@role worker\n");
	expect_join_refusal("a: it is a worker of another swarm");
	run_with_hosts("join --swarm shop a", BLANK);
	run_with_hosts("join --swarm shop b", BLANK "@node 1\n@role manager\n@stranger yes\n");
	expect_join_refusal("b: it is a node of another swarm");
	expect_membership("b", "", 0);
	machine_fake_done(&fake);
}

TEST(machine_join_needs_a_running_machine_with_its_engine)
{
	begin_join_test();
	fake.ended = 1;
	run_with_hosts("join --swarm shop a b", BLANK);
	expect_join_refusal("a: its host does not answer: switch it on");
	answers[1].status = ERR_UNAVAILABLE;
	run_with_hosts("join --swarm shop a", BLANK);
	expect_join_refusal("First run 'swarmbox machine provision a'");
	machine_fake_done(&fake);
}

TEST(machine_join_refuses_wrong_words)
{
	static const char *const cases[][2] = {
		{ "join a", "--swarm NAME is needed" },
		{ "join --swarm a/b a", "such a name is not allowed" },
		{ "join --swarm shop a a", "the name a is given twice" },
		{ "join --swarm shop a x", "does not exist" },
		{ "join --swarm shop a n", "n cannot be a node: this driver has no access" },
		{ "join --swarm shop --role worker a", "omit --role to create it" },
	};

	begin_join_test();
	machine_fake_run(&fake, "create n -d none --url tcp://1.2.3.9:2376");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		run_with_hosts(cases[i][0], BLANK);
		expect_join_refusal(cases[i][1]);
	}
	machine_fake_done(&fake);
}

TEST(create_and_env_name_machine_join)
{
	begin_join_test();
	run_with_hosts("create -d generic --swarm shop a", BLANK);
	expect_join_refusal("To make it a node, run 'swarmbox machine join --swarm shop a'");
	run_with_hosts("env --shell sh --swarm a", BLANK);
	expect_join_refusal("a is in no swarm: 'swarmbox machine join --swarm NAME a'");
	machine_fake_done(&fake);
}
