/* How the commands handle a provider's server whose `create` was killed. */
#include <string.h>

#include "machine_fake.h"
#include "unit.h"

#define CONFIG "/s/machines/m/config.json"

static struct machine_fake fake;

static void expect_unfinished_error(const char *command, const char *part)
{
	machine_fake_run(&fake, command);
	CHECK_INT(fake.cli.status, 1);
	CHECK(strstr(buf_str(&fake.cli.err), part) != NULL);
}

TEST(without_its_secret_a_silent_server_is_not_called_already_stopped)
{
	static const char *const clouds[][3] = {
		{ "digitalocean", "\"DropletID\":9", "$DIGITALOCEAN_ACCESS_TOKEN" },
		{ "hetzner", "\"ServerID\":9", "$HETZNER_API_TOKEN" },
		{ "amazonec2", "\"InstanceId\":\"i-9\"", "$AWS_SECRET_ACCESS_KEY" },
	};
	static const char *const commands[] = { "stop m", "kill m", "provision m" };

	for (size_t i = 0; i < sizeof(clouds) / sizeof(clouds[0]); i++) {
		for (size_t k = 0; k < sizeof(commands) / sizeof(commands[0]); k++) {
			machine_fake_init(&fake, NULL);
			machine_fake_put(&fake, CONFIG,
					 arena_printf(fake.cli.cli.arena,
						      "{\"DriverName\":\"%s\",\"Driver\":{%s}}",
						      clouds[i][0], clouds[i][1]));
			fake.ended = 1;
			expect_unfinished_error(commands[k], clouds[i][2]);
			machine_fake_done(&fake);
		}
	}
}

/* The droplet has that status, and the store does not have its address yet. */
static void begin_unfinished_droplet(const char *status)
{
	static struct fake_answer answers[] = {
		{ "GET https://api.digitalocean.com/v2/droplets/9", 200, NULL, 0, 0 },
		{ "RUN ssh", 0, "", 0, 0 },
		{ "GET https://5.6.7.8:2376/version", 200, "{\"Version\":\"27\"}", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};

	machine_fake_init(&fake, answers);
	answers[0].body =
		arena_printf(fake.cli.cli.arena,
			     "{\"droplet\":{\"id\":9,\"status\":\"%s\",\"networks\":"
			     "{\"v4\":[{\"type\":\"public\",\"ip_address\":\"5.6.7.8\"}]}}}",
			     status);
	machine_fake_put(&fake, CONFIG,
			 "{\"DriverName\":\"digitalocean\",\"Driver\":{\"DropletID\":9,"
			 "\"AccessToken\":\"T\",\"SSHUser\":\"root\",\"SSHPort\":22}}");
}

TEST(provision_asks_the_provider_for_an_address_that_create_has_not_saved)
{
	begin_unfinished_droplet("active");
	expect_unfinished_error("env --shell sh m", " provision m'");
	machine_fake_run(&fake, "provision m");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
	CHECK(strstr(machine_fake_file(&fake, CONFIG), "\"5.6.7.8\"") != NULL);
	machine_fake_run(&fake, "env --shell sh m");
	CHECK_INT(fake.cli.status, 0);
	machine_fake_done(&fake);

	begin_unfinished_droplet("off");
	expect_unfinished_error("provision m", " start m'");
	machine_fake_done(&fake);
}

TEST(a_repeated_create_names_resume)
{
	begin_unfinished_droplet("active");
	expect_unfinished_error("create m -d digitalocean", "already exists. If its create");
	machine_fake_done(&fake);
}
