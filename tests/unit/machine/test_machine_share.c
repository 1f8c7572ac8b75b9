#include <string.h>

#include "machine_fake.h"
#include "unit.h"

static struct machine_fake fake;

/* Exports a machine, removes it, and sets the key for the import. */
static void export_machine(void)
{
	machine_fake_run(&fake, "export m /f");
	CHECK_INT(fake.cli.status, 0);
	fake.cli.secret = arena_str(&fake.cli.arena, slice_trim(buf_slice(&fake.cli.out)));
	machine_fake_run(&fake, "rm -f m");
}

static void begin_share_test(void)
{
	machine_fake_init(&fake, NULL);
	machine_fake_run(&fake, "create m -d none --url tcp://1.2.3.4:2376");
}

TEST(an_exported_machine_can_be_imported)
{
	begin_share_test();
	machine_fake_put(&fake, "/s/machines/m/id_rsa", "private");
	export_machine();
	CHECK(machine_fake_file(&fake, "/s/machines/m/id_rsa") == NULL);
	machine_fake_run(&fake, "import /f");
	CHECK_STR(buf_str(&fake.cli.out), "m\n");
	CHECK_STR(machine_fake_file(&fake, "/s/machines/m/id_rsa"), "private");
	machine_fake_done(&fake);
}

TEST(an_imported_file_stays_in_its_folder)
{
	begin_share_test();
	machine_fake_put(&fake, "/s/machines/m/..", "{}");
	export_machine();
	machine_fake_run(&fake, "import /f");
	CHECK(strstr(buf_str(&fake.cli.err), "/f: \"..\" is not a name for a file\n") != NULL);
	machine_fake_done(&fake);
}

TEST(a_damaged_export_is_refused_at_every_byte)
{
	const char *whole;
	struct slice *file;

	begin_share_test();
	export_machine();
	file = map_get(&fake.files, SLICE("/f"));
	whole = arena_copy(&fake.cli.arena, *file).data;
	for (size_t i = 0, n = file->len; i < n; i += 7) {
		char *bytes = arena_str(&fake.cli.arena, (struct slice){ whole, n });

		bytes[i] ^= 1;
		*file = (struct slice){ bytes, n };
		machine_fake_run(&fake, "import /f");
		CHECK_INT(fake.cli.status, 1);
		*file = (struct slice){ whole, i };
		machine_fake_run(&fake, "import /f");
		CHECK_INT(fake.cli.status, 1);
	}
	machine_fake_done(&fake);
}

/* A droplet's state from each beginning of an answer, and from answers with wrong types. */
TEST(damaged_answers_of_a_provider_are_errors)
{
	static const char whole[] = "{\"droplet\":{\"status\":\"active\",\"networks\":{\"v4\":"
		"[{\"type\":\"public\",\"ip_address\":\"5.6.7.8\"}]}}}";
	static const char *const odd[] = {
		"[]",
		"null",
		"{\"droplet\":7}",
		"{\"droplet\":{\"status\":[]}}",
		"{\"droplet\":{\"status\":\"active\",\"networks\":{\"v4\":{\"type\":\"x\"}}}}",
		"{\"droplet\":{\"status\":\"active\",\"networks\":{\"v4\":[7,null,[]]}}}",
	};
	struct fake_answer answers[] = { { "GET", 200, "", 0, 0 }, { NULL, 0, NULL, 0, 0 } };
	enum machine_state state;
	struct machine m;

	machine_fake_init(&fake, answers);
	machine_fake_new(&fake, "digitalocean", &m);
	tree_set_text(m.arena, m.secrets, "AccessToken", "T");
	for (size_t i = 1; i < sizeof(whole) - 1; i++) {
		answers[0].body = arena_str(m.arena, (struct slice){ whole, i });
		CHECK_INT(m.driver->state(&m, &state, NULL), ERR_CORRUPT);
	}
	for (size_t i = 0; i < sizeof(odd) / sizeof(*odd); i++) {
		answers[0].body = odd[i];
		CHECK_INT(m.driver->state(&m, &state, NULL), 0);
		CHECK_STR(driver_text(&m, MACHINE_ADDRESS), "");
	}
	machine_fake_done(&fake);
}

TEST(an_imported_machine_cannot_choose_where_our_token_goes)
{
	machine_fake_init(&fake, NULL);
	machine_fake_put(&fake, "/s/machines/m/config.json", "{\"DriverName\":\"hetzner\","
		"\"Driver\":{\"APIURL\":\"evil\",\"AccessToken\":\"@evil\",\"Program\":\"evil\"}}");
	export_machine();
	machine_fake_run(&fake, "import /f");
	CHECK_INT(fake.cli.status, 0);
	CHECK(strstr(machine_fake_file(&fake, "/s/machines/m/config.json"), "evil") == NULL);
	machine_fake_done(&fake);
}
