#include <string.h>

#include "applets/machine/call.h"
#include "io/file.h"
#include "machine_fake.h"
#include "unit.h"

static struct machine_fake fake;
static struct errmsg msg;

static void begin_store_test(const struct fake_answer *answers)
{
	machine_fake_init(&fake, answers);
	msg.text[0] = '\0';
}

TEST(a_config_keeps_what_we_do_not_know)
{
	struct machine m;

	begin_store_test(NULL);
	machine_fake_put(&fake, "/s/machines/m/config.json",
		"{\"ConfigVersion\":3,\"New\":[1.5,null,\"<a>\"],\"Driver\":{\"Odd\":{\"x\":-7},"
		"\"StorePath\":\"/s\",\"IPAddress\":\"\"},\"DriverName\":\"none\"}");
	CHECK_INT(machine_load(&fake.world, &fake.cli.arena, "/s", "m", &m, &msg), 0);
	driver_set_text(&m, MACHINE_ADDRESS, "10.0.0.1");
	CHECK_INT(machine_save(&m, &msg), 0);
	CHECK_STR(machine_fake_file(&fake, "/s/machines/m/config.json"),
		"{\n    \"ConfigVersion\": 3,\n    \"New\": [\n        1.5,\n        null,\n"
		"        \"\\u003ca\\u003e\"\n    ],\n    \"Driver\": {\n        \"Odd\": {\n"
		"            \"x\": -7\n        },\n        \"StorePath\": \"/s\",\n"
		"        \"IPAddress\": \"10.0.0.1\"\n    },\n    \"DriverName\": \"none\"\n}");
	machine_fake_done(&fake);
}

/* docker-machine has written this file. */
TEST(a_config_of_docker_machine_is_saved_unchanged)
{
	struct machine m;
	struct buf text;

	begin_store_test(NULL);
	buf_init(&text, MACHINE_CONFIG_MAX);
	CHECK_INT(file_read("tests/golden/machine/config.json", MACHINE_CONFIG_MAX, &text, &msg),
		0);
	machine_fake_put(&fake, "/s/machines/g1/config.json", buf_str(&text));
	CHECK_INT(machine_load(&fake.world, &fake.cli.arena, "/s", "g1", &m, &msg), 0);
	CHECK_STR(driver_text(&m, MACHINE_ADDRESS), "10.77.0.12");
	CHECK_INT(machine_save(&m, &msg), 0);
	CHECK_STR(machine_fake_file(&fake, "/s/machines/g1/config.json"), buf_str(&text));
	buf_done(&text);
	machine_fake_done(&fake);
}

TEST(a_store_that_was_moved_has_its_paths_moved)
{
	struct machine m;

	begin_store_test(NULL);
	machine_fake_put(&fake, "/s/machines/m/config.json",
		"{\"ConfigVersion\":3,\"Driver\":{\"StorePath\":\"/old\",\"SSHKeyPath\":"
		"\"/old/machines/m/id_rsa\",\"Other\":\"/older/x\"},\"DriverName\":\"none\"}");
	CHECK_INT(machine_load(&fake.world, &fake.cli.arena, "/s", "m", &m, &msg), 0);
	CHECK_STR(driver_text(&m, MACHINE_SSH_KEY), "/s/machines/m/id_rsa");
	CHECK_STR(driver_text(&m, "Other"), "/older/x");
	machine_fake_done(&fake);
}

TEST(an_old_config_is_migrated_and_kept_beside)
{
	static const char old[] =
		"{\"ConfigVersion\":1,\"Driver\":{},\"HostOptions\":{\"Memory\":7,\"AuthOptions\":"
		"{\"PrivateKeyPath\":\"/s/certs/ca-key.pem\"},\"SwarmOptions\":null},"
		"\"DriverName\":\"none\"}";
	struct machine m;

	begin_store_test(NULL);
	machine_fake_put(&fake, "/s/machines/m/config.json", old);
	CHECK_INT(machine_load(&fake.world, &fake.cli.arena, "/s", "m", &m, &msg), 0);
	CHECK_STR(machine_fake_file(&fake, "/s/machines/m/config.json.bak"), old);
	CHECK_STR(tree_text(m.config, "HostOptions.AuthOptions.CaPrivateKeyPath"),
		"/s/certs/ca-key.pem");
	CHECK_INT(tree_number(m.config, "ConfigVersion"), 3);
	CHECK_INT(tree_number(m.config, "HostOptions.Memory"), 7);
	CHECK_STR(tree_text(m.config, "HostOptions.SwarmOptions.Strategy"), "spread");
	CHECK(tree_is_true(m.config, "HostOptions.EngineOptions.TlsVerify"));
	CHECK_STR(driver_text(&m, "StorePath"), "/s");
	machine_fake_done(&fake);
}

TEST(a_config_from_the_future_or_damaged_is_refused)
{
	struct machine m;

	begin_store_test(NULL);
	machine_fake_put(&fake, "/s/machines/m/config.json", "{\"ConfigVersion\":4,\"Driver\":{}}");
	CHECK_INT(machine_load(&fake.world, &fake.cli.arena, "/s", "m", &m, &msg), ERR_UNSUPPORTED);
	machine_fake_put(&fake, "/s/machines/m/config.json", "{\"ConfigVersion\":3,\"Driver\":{");
	CHECK(machine_load(&fake.world, &fake.cli.arena, "/s", "m", &m, &msg) < 0);
	CHECK_INT(machine_load(&fake.world, &fake.cli.arena, "/s", "../m", &m, &msg),
		ERR_NOT_FOUND);
	machine_fake_done(&fake);
}

TEST(a_provider_is_asked_again_where_that_can_help)
{
	static const struct fake_answer answers[] = {
		{ "GET https://a/x", 500, "", 1, 0 }, { "GET https://a/x", ERR_IO, "broken", 1, 0 },
		{ "GET https://a/x", 200, "{\"a\":\"b\"}", 0, 0 },
		{ "POST https://a/x", 500, "{\"message\":\"no\"}", 0, 0 },
		{ "POST https://a/y", 429, "{\"error\":{\"message\":\"slow\"}}", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct call get = { .provider = "A", .url = "https://a/x" };
	struct call post = { .provider = "A", .method = "POST", .url = "https://a/x" };
	struct call limited = { .provider = "A", .method = "POST", .url = "https://a/y" };
	struct tree *answer;
	struct machine m;

	begin_store_test(answers);
	machine_fake_new(&fake, "none", &m);
	CHECK_INT(call_provider(&m, &get, &answer, &msg), 0);
	CHECK_STR(tree_text(answer, "a"), "b");
	CHECK_INT(fake.cli.waits, 2);
	CHECK_INT(call_provider(&m, &post, &answer, &msg), ERR_IO);
	CHECK_INT(fake.cli.waits, 2);
	CHECK_STR(msg.text, "A: no (HTTP status 500)");
	CHECK_INT(call_provider(&m, &limited, &answer, &msg), ERR_LIMIT);
	CHECK_INT(fake.cli.waits, 2 + 2 * CALL_TRIES - 1);
	CHECK_STR(msg.text, "A: slow (HTTP status 429)");
	machine_fake_done(&fake);
}

TEST(the_driver_none_uses_an_engines_url)
{
	begin_store_test(NULL);
	machine_fake_run(&fake, "create m -d none");
	CHECK_INT(fake.cli.status, 3);
	machine_fake_run(&fake, "create m -d none --url tcp://1.2.3.4:2376");
	CHECK_INT(fake.cli.status, 0);
	machine_fake_run(&fake, "create m -d none --url tcp://1.2.3.4:2376");
	CHECK_INT(fake.cli.status, 1);
	CHECK_STR(buf_str(&fake.cli.err),
		"swarmbox: test create: Docker machine \"m\" already exists\n");
	machine_fake_run(&fake, "url m");
	CHECK_STR(buf_str(&fake.cli.out), "tcp://1.2.3.4:2376\n");
	machine_fake_run(&fake, "rm -y m");
	CHECK(machine_fake_file(&fake, "/s/machines/m/config.json") == NULL);
	machine_fake_done(&fake);
}
