#include <stdio.h>
#include <string.h>

#include "applets/machine/swarm.h"
#include "codec/base64.h"
#include "machine_fake.h"
#include "applets/lib/model/version.h"
#include "unit.h"

#define AT(addresses, names) \
	"create " names " -d generic --swarm shop --generic-ip-address " addresses
#define CREATE(name) AT("1.2.3.4", name)

static struct machine_fake fake;

/* A host whose processor is x86_64, and that gives a join token. */
static const struct fake_answer hosts[] = {
	{ "RUN ssh", 0, "@processor x86_64\n@sum 0\n@token SWMTKN-1-a\n", 0, 0 },
	{ "GET https://1.2.3.", 200, "{\"Version\":\"27\"}", 0, 0 },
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
	machine_fake_run(&fake, AT("1.2.3.4,1.2.3.5 --generic-ip-address 1.2.3.6", "a b c"));
	CHECK_STR(buf_str(&fake.cli.err), "");
	expect_printed("(a) Creating the swarm shop...\n");
	expect_printed("(b) Joining the swarm shop as a manager...\n");
	expect_printed("(c) Joining the swarm shop as a manager...\n");
	CHECK(strstr(buf_str(&fake.cli.log), "\nnode b join --advertise-addr '1.2.3.5' --token "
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

TEST(a_machine_with_only_ipv6_joins_at_the_managers_ipv6_address)
{
	static const struct fake_answer with_second[] = {
		{ "RUN ssh", 0, "@processor x86_64\n@token T\n@second 2001:db8::1\n", 0, 0 },
		{ "GET https://", 200, "{\"Version\":\"27\"}", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	static const struct fake_answer without[] = {
		{ "RUN ssh", 0, "@processor x86_64\n@token T\n", 0, 0 },
		{ "GET https://", 200, "{\"Version\":\"27\"}", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};

	machine_fake_init(&fake, with_second);
	machine_fake_put(&fake, "/proc/self/exe", PROGRAM);
	machine_fake_run(&fake, AT("1.2.3.4,2001:db8::2", "a b"));
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK(strstr(buf_str(&fake.cli.log),
		     "\nnode b join --advertise-addr '2001:db8::2' --token 'T' '2001:db8::1'\n"));
	machine_fake_done(&fake);
	machine_fake_init(&fake, without);
	machine_fake_put(&fake, "/proc/self/exe", PROGRAM);
	machine_fake_run(&fake, AT("1.2.3.4,2001:db8::2", "a b"));
	CHECK(strstr(buf_str(&fake.cli.err), "a: it has no IPv6 address, at which b could join"));
	machine_fake_done(&fake);
}

TEST(two_machines_have_one_manager)
{
	begin_swarm_test(PROGRAM);
	machine_fake_run(&fake, AT("1.2.3.4,1.2.3.5", "a b"));
	expect_printed("(b) Joining the swarm shop as a worker...\n(a) To connect docker to it: ");
	expect_printed("--swarm a)\n");
	CHECK(strstr(buf_str(&fake.cli.out), "--swarm b)") == NULL);
	machine_fake_run(&fake, AT("1.2.3.4,1.2.3.5", "a b") " --resume");
	CHECK(strstr(buf_str(&fake.cli.out), "the swarm") == NULL);
	machine_fake_done(&fake);
}

static void expect_login(const char *name, const char *login)
{
	struct machine m;

	CHECK_INT(machine_load(&fake.world, &fake.cli.arena, "/s", name, &m, NULL), 0);
	CHECK_STR(arena_printf(m.arena, "%s@%s:%d", driver_text(&m, MACHINE_SSH_USER),
		driver_text(&m, MACHINE_ADDRESS), (int)driver_number(&m, MACHINE_SSH_PORT)), login);
}

TEST(each_name_gets_its_own_address_user_and_port)
{
	static const char *const env[] = { "GENERIC_IP_ADDRESS=1.2.3.8, 1.2.3.9", NULL };

	begin_swarm_test(PROGRAM);
	machine_fake_run(&fake, AT("1.2.3.4,1.2.3.5", "a b") " --generic-ssh-user pi,admin "
		"--generic-ssh-port 2222");
	expect_login("a", "pi@1.2.3.4:2222");
	expect_login("b", "admin@1.2.3.5:2222");
	machine_fake_run(&fake, AT("1.2.3.6", "c d") " --generic-ssh-port 1 --generic-ssh-port 2");
	expect_login("c", "root@1.2.3.6:1");
	expect_login("d", "root@1.2.3.6:2");
	machine_fake_run(&fake, AT("1.2.3.7", "e") " --generic-ssh-user x --generic-ssh-user y");
	expect_login("e", "y@1.2.3.7:22");
	fake.env = env;
	machine_fake_run(&fake, "create f g -d generic");
	expect_login("g", "root@1.2.3.9:22");
	machine_fake_done(&fake);
}

TEST(names_that_do_not_pair_with_hosts_are_refused_before_any_host_is_touched)
{
	static const char *const cases[][2] = {
		{ AT("1.2.3.4", "a b"), "a and b would both be the host 1.2.3.4: give one "
		  "--generic-ip-address for each name" },
		{ AT("x,y,X", "a b c"), "a and c would both be the host x" },
		{ AT("x,y", "a b c"), "--generic-ip-address has 2 values for 3 names" },
		{ AT("x,y", "a"), "--generic-ip-address has 2 values for 1 name:" },
		{ AT("x,", "a b"), "--generic-ip-address: the value for b is empty" },
		{ AT("x,y", "a a"), "the name a is given twice" },
		{ AT("x,y", "a b") " --generic-ssh-user p,q,r", "-user has 3 values for 2 names" },
		{ AT("x,y", "a b") " --generic-ssh-port 22,65536", "\"65536\" is not a port" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *said;

		begin_swarm_test(PROGRAM);
		machine_fake_run(&fake, cases[i][0]);
		said = buf_str(&fake.cli.err);
		CHECK_STR(strstr(said, cases[i][1]) ? cases[i][1] : said, cases[i][1]);
		CHECK_INT(fake.cli.status, CLI_USAGE);
		CHECK_STR(buf_str(&fake.cli.log), "");
		machine_fake_done(&fake);
	}
}

TEST(env_directs_swarmbox_to_the_swarm_and_later_away_from_it)
{
	static const char *const set[] = {
		"SWARMBOX_HOST=tcp://h:3376", "DOCKER_HOST=tcp://h:3376", "DOCKER_MACHINE_NAME=a",
		NULL,
	};
	static const char *const own[] = { "SWARMBOX_HOST=ssh://h", "DOCKER_MACHINE_NAME=a", NULL };

	begin_swarm_test(PROGRAM);
	machine_fake_run(&fake, CREATE("a"));
	machine_fake_run(&fake, "env --shell sh --swarm a");
	expect_printed("\nexport SWARMBOX_HOST=\"tcp://1.2.3.4:3376\"\n"
		"export SWARMBOX_CERT_PATH=\"/s/machines/a\"\n");
	fake.env = set;
	machine_fake_run(&fake, "env --shell sh a");
	expect_printed("\nexport SWARMBOX_HOST=\"\"\nexport SWARMBOX_CERT_PATH=\"\"\n");
	machine_fake_run(&fake, "env --shell sh -u");
	expect_printed("\nunset SWARMBOX_HOST\nunset SWARMBOX_CERT_PATH\n");
	fake.env = own;
	machine_fake_run(&fake, "env --shell sh a");
	expect_printed("DOCKER_MACHINE_NAME=\"a\"\n# Run");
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

/* Writes a swarmbox of this version for the processor with that number in ELF, and returns the
 * line that sends it to a host. */
static const char *put_binary(const char *path, char processor, const char *version, size_t size)
{
	char *bytes = arena_new(&fake.cli.arena, size);
	struct version v = version_own;
	const char *line;
	struct buf text;

	memset(v.text, 0, sizeof(v.text));
	memcpy(v.text, version, strlen(version));
	memcpy(bytes, "\177ELF", 4);
	bytes[18] = processor;
	memcpy(bytes + 32, &v, sizeof(v));
	if (strstr(path, "-openssl"))
		memcpy(bytes + 128, "ECDHE+AES128+AESGCM", 19);
	fake.world.write_file(&fake.world, path, (struct slice){ bytes, size }, 0755, NULL);
	buf_init(&text, 1024);
	base64_encode((struct slice){ bytes, 96 }, &text);
	line = arena_str(&fake.cli.arena, buf_slice(&text));
	buf_done(&text);
	return line;
}

static int was_sent(const char *line)
{
	return strstr(buf_str(&fake.cli.log), line) != NULL;
}

static void expect_error(const char *text)
{
	CHECK_STR(strstr(buf_str(&fake.cli.err), text) ? text : buf_str(&fake.cli.err), text);
	CHECK_INT(fake.cli.status, 1);
}

#define FOR_ARM "ELF---------------" "(" "-"

TEST(a_host_with_another_processor_gets_the_release_file_beside_the_program)
{
	const char *line;

	begin_swarm_test(FOR_ARM);
	fake.world.program_folder = "/bin";
	machine_fake_run(&fake, CREATE("a"));
	expect_error("a: Error creating machine: the host's processor is x86_64: put "
		"swarmbox-linux-amd64 of the release ");
	line = put_binary("/bin/swarmbox-linux-amd64", '>', "v0", 256);
	machine_fake_run(&fake, CREATE("a"));
	expect_error("/bin/swarmbox-linux-amd64 has the version v0, and this program ");
	CHECK(!was_sent(line));
	put_binary("/bin/swarmbox-linux-amd64", '(', version_text, 256);
	machine_fake_run(&fake, CREATE("a"));
	expect_error("/bin/swarmbox-linux-amd64 is not a swarmbox for x86_64");
	line = put_binary("/bin/swarmbox-linux-amd64", '>', version_text, 256);
	machine_fake_put(&fake, "/bin/SHA256SUMS", "1  install.sh\n2  swarmbox-linux-amd64\n");
	machine_fake_run(&fake, CREATE("a"));
	expect_error("/bin/swarmbox-linux-amd64 differs from SHA256SUMS");
	machine_fake_put(&fake, "/bin/SHA256SUMS", "1  swarmbox-linux-amd64.deb\n");
	machine_fake_run(&fake, CREATE("a"));
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK(was_sent(line));
	machine_fake_done(&fake);
}

TEST(create_and_upgrade_take_binaries_as_files_or_folders)
{
	const char *arm, *own, *next;

	begin_swarm_test(FOR_ARM);
	arm = put_binary("/r/swarmbox-linux-armv7", '(', "v1", 256);
	own = put_binary("/r/swarmbox-linux-amd64", '>', "v1", 256);
	next = put_binary("/n/any", '>', "v2", 256);
	machine_fake_put(&fake, "/n/text", "text");
	machine_fake_run(&fake, CREATE("a") " --swarm-binary /r --swarm-binary /n/text");
	expect_error("--swarm-binary: /n/text is not a binary of swarmbox");
	machine_fake_run(&fake, CREATE("a") " --swarm-binary /missing");
	expect_error("--swarm-binary: /missing: no such file");
	CHECK_STR(buf_str(&fake.cli.log), "");
	machine_fake_run(&fake, CREATE("a") " --swarm-binary /r");
	CHECK(was_sent(own) && !was_sent(next));
	machine_fake_run(&fake, "upgrade a --swarm-binary /r/swarmbox-linux-armv7 "
		"--swarm-binary /n/any");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK(was_sent(next) && !was_sent(arm));
	machine_fake_done(&fake);
}

TEST(a_host_keeps_its_build_with_openssl)
{
	static struct fake_answer answers[3] = {
		{ "RUN ssh", 0, "@processor x86_64\n@sum 0\n@version v0\n@openssl yes\n", 0, 0 },
	};
	const char *usual, *with_openssl;

	answers[1] = hosts[1];
	machine_fake_init(&fake, answers);
	machine_fake_put(&fake, "/proc/self/exe", PROGRAM);
	usual = put_binary("/r/swarmbox-linux-amd64", '>', "v1", 256);
	machine_fake_run(&fake, CREATE("a") " --swarm-binary /r/swarmbox-linux-amd64");
	expect_error("its swarmbox has OpenSSL: put swarmbox-linux-amd64-openssl of the release");
	with_openssl = put_binary("/r/swarmbox-linux-amd64-openssl", '>', "v2", 256);
	machine_fake_run(&fake, CREATE("a") " --swarm-binary /r");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK(was_sent(with_openssl) && !was_sent(usual));
	machine_fake_done(&fake);
}

/* Creates a machine whose `identify` says that, from a program that has both builds beside it.
 * Returns the build that is sent. */
static const char *find_sent_build(const char *said, const char *options)
{
	static struct fake_answer answers[3];

	answers[0] = (struct fake_answer){ "RUN ssh", 0, said, 0, 0 };
	answers[1] = hosts[1];
	machine_fake_init(&fake, answers);
	machine_fake_put(&fake, "/proc/self/exe", FOR_ARM);
	fake.world.program_folder = "/bin";
	put_binary("/bin/swarmbox-linux-amd64", '>', version_text, 256);
	put_binary("/bin/swarmbox-linux-amd64-openssl", '>', version_text, 256);
	machine_fake_run(&fake, arena_printf(&fake.cli.arena, CREATE("a") "%s", options));
	/* put_binary's mark of OpenSSL begins with "CDHE+A" in base64. */
	const char *build = !was_sent("base64 -d") ? "none" : was_sent("Q0RIRStB") ? "openssl" :
										     "small";

	machine_fake_done(&fake);
	return build;
}

TEST(a_new_host_gets_openssl_and_a_host_with_the_small_build_keeps_it)
{
	CHECK_STR(find_sent_build("@processor x86_64\n", ""), "openssl");
	CHECK_STR(find_sent_build("@processor x86_64\n", " --swarm-binary /bin"), "openssl");
	CHECK_STR(find_sent_build("@processor x86_64\n",
				  " --swarm-binary /bin/swarmbox-linux-amd64"), "small");
	CHECK_STR(find_sent_build("@processor x86_64\n@sum 0\n@version v0\n", ""), "small");
}

TEST(a_host_keeps_its_own_swarmbox_of_this_version_if_there_is_no_other)
{
	static struct fake_answer answers[3];
	static char said[128];

	snprintf(said, sizeof(said), "@processor aarch64\n@sum 0\n@version %s\n", version_text);
	answers[0] = (struct fake_answer){ "RUN ssh", 0, said, 0, 0 };
	answers[1] = hosts[1];
	machine_fake_init(&fake, answers);
	machine_fake_put(&fake, "/proc/self/exe", PROGRAM);
	machine_fake_run(&fake, CREATE("a"));
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK(!was_sent("base64 -d") && was_sent("\nnode a init"));
	snprintf(said, sizeof(said), "@processor armv6l\n");
	machine_fake_run(&fake, AT("1.2.3.5,1.2.3.6", "b c"));
	expect_error("processor is armv6l, for which there is no release");
	expect_error("none of these machines has joined the swarm yet");
	machine_fake_done(&fake);
}
