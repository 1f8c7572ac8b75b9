#include <string.h>

#include "applets/machine/swarm.h"
#include "machine_fake.h"
#include "unit.h"

#define CREATE(names) "create " names " -d generic --generic-ip-address 1.2.3.4 --swarm shop"

static struct machine_fake fake;

/* A host whose processor is x86_64, and that gives a join token. */
static const struct fake_answer hosts[] = {
	{ "RUN ssh", 0, "@processor x86_64\n@sum 0\n@token SWMTKN-1-a\n", 0, 0 },
	{ "GET https://1.2.3.4:2376/version", 200, "{\"Version\":\"27\"}", 0, 0 },
	{ NULL, 0, NULL, 0, 0 },
};

static void begin_swarm_test(const char *program)
{
	machine_fake_init(&fake, hosts);
	machine_fake_put(&fake, "/proc/self/exe", program);
}

static void expect_printed(const char *text)
{
	CHECK(strstr(buf_str(&fake.cli.out), text) != NULL);
}

/* Byte 18 tells the processor: '>' is 62, x86_64. */
#define PROGRAM "ELF---------------" ">" "-"

TEST(three_machines_become_three_managers)
{
	begin_swarm_test(PROGRAM);
	machine_fake_run(&fake, CREATE("a b c"));
	CHECK_STR(buf_str(&fake.cli.err), "");
	expect_printed("(a) Creating the swarm shop...\n");
	expect_printed("(b) Joining the swarm shop as a manager...\n");
	expect_printed("(c) Joining the swarm shop as a manager...\n");
	CHECK(strstr(buf_str(&fake.cli.log), "\nnode b join --advertise-addr '1.2.3.4' --token "
		"'SWMTKN-1-a' '1.2.3.4'\n") != NULL);
	machine_fake_run(&fake, CREATE("d"));
	expect_printed("(d) Joining the swarm shop as a worker...\n");
	machine_fake_run(&fake, CREATE("e") " --swarm-join manager");
	expect_printed("(e) Joining the swarm shop as a manager...\n");
	machine_fake_run(&fake, CREATE("f") " --swarm-init");
	CHECK_STR(buf_str(&fake.cli.err),
		"swarmbox: test create: the swarm \"shop\" exists: a is a manager\n");
	machine_fake_done(&fake);
}

TEST(two_machines_have_one_manager)
{
	begin_swarm_test(PROGRAM);
	machine_fake_run(&fake, CREATE("a b"));
	expect_printed("(b) Joining the swarm shop as a worker...\n");
	machine_fake_run(&fake, CREATE("a b") " --resume");
	CHECK(strstr(buf_str(&fake.cli.out), "the swarm") == NULL);
	machine_fake_done(&fake);
}

TEST(rm_lets_a_manager_remove_the_node_of_a_deleted_machine)
{
	static const struct fake_answer answers[] = {
		{ "RUN ssh", 0, "", 0, 0 }, { "DELETE https", 204, "", 0, 0 },
		{ "GET https", 200, "{}", 0, 0 }, { NULL, 0, NULL, 0, 0 },
	};
	static const char config[] = "{\"ConfigVersion\":3,\"DriverName\":\"digitalocean\","
		"\"Driver\":{\"IPAddress\":\"1.2.3.4\",\"AccessToken\":\"T\",\"DropletID\":7},"
		"\"HostOptions\":{\"SwarmOptions\":{\"Discovery\":\"swarmbox://shop\","
		"\"Node\":\"id%s\",\"Master\":%s}}}";
	const char *log;

	machine_fake_init(&fake, answers);
	machine_fake_put(&fake, "/s/machines/a/config.json",
		arena_printf(&fake.cli.arena, config, "a", "true"));
	machine_fake_put(&fake, "/s/machines/b/config.json",
		arena_printf(&fake.cli.arena, config, "b", "false"));
	machine_fake_run(&fake, "rm -y a");
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test rm: a: cannot remove it from the swarm "
		"shop: no other machine in this store is a manager. --force removes the machine "
		"nevertheless\n");
	CHECK(strstr(buf_str(&fake.cli.log), "DELETE") == NULL);
	machine_fake_run(&fake, "rm -y b");
	CHECK_STR(buf_str(&fake.cli.err), "");
	log = strstr(buf_str(&fake.cli.log), "\nrelease 'idb'\n");
	CHECK(log && strstr(log, "DELETE"));
	machine_fake_run(&fake, "rm -y a");
	CHECK_INT(fake.cli.status, 0);
	machine_fake_done(&fake);
}

TEST(another_processor_is_an_error)
{
	begin_swarm_test("ELF---------------" "(" "-");
	machine_fake_run(&fake, CREATE("a"));
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: a: Error creating machine: this "
		"program is for armv7l, and the host is x86_64: install swarmbox for x86_64 "
		"there, and run 'swarmbox join'\n");
	machine_fake_done(&fake);
}
