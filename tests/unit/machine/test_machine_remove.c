/* `machine rm` at the three clouds: a server is considered gone only if the provider says so. */
#include <string.h>

#include "machine_fake.h"
#include "unit.h"

#define CONFIG "/s/machines/m/config.json"

static const struct cloud {
	const char *driver, *settings, *pending, *variable, *named;
	const char *key; /* the request for the machine's SSH key, or NULL if there is no key */
	int gone_status;
	const char *gone;
} clouds[] = {
	{ "digitalocean", "\"DropletID\":9,\"SSHKeyID\":5", "\"DropletPending\":1",
	  "DIGITALOCEAN_ACCESS_TOKEN", "droplet 9 at 1.2.3.4",
	  "GET https://api.digitalocean.com/v2/account/keys/5", 404,
	  "{\"id\":\"not_found\",\"message\":\"The resource could not be found.\"}" },
	{ "hetzner", "\"ServerID\":9,\"OwnKeyID\":5", "\"ServerIDPending\":1", "HETZNER_API_TOKEN",
	  "server 9 at 1.2.3.4", "GET https://api.hetzner.cloud/v1/ssh_keys/5", 404,
	  "{\"error\":{\"code\":\"not_found\",\"message\":\"server not found\"}}" },
	{ "amazonec2", "\"InstanceId\":\"i-9\",\"Region\":\"r\",\"AccessKey\":\"A\"",
	  "\"ClientToken\":\"c\",\"Region\":\"r\",\"AccessKey\":\"A\"", "AWS_SECRET_ACCESS_KEY",
	  "instance i-9 at 1.2.3.4", NULL, 400,
	  "<Response><Errors><Error><Code>InvalidInstanceID.NotFound</Code></Error></Errors>"
	  "</Response>" },
};

enum { CLOUDS = sizeof(clouds) / sizeof(clouds[0]) };

static struct machine_fake fake;

/* The provider answers every request with status and body; with has_key, except for the SSH key. */
struct removal {
	const char *token; /* NULL: none */
	int status;
	const char *body;
	int has_key, is_pending;
};

static void begin_cloud_rm(const struct cloud *c, const struct removal *r)
{
	static struct fake_answer answers[5];
	static const char *env[2];

	answers[0] =
		(struct fake_answer){ r->has_key && c->key ? c->key : "NONE", 200, "{}", 0, 0 };
	answers[1] = (struct fake_answer){ "GET ", r->status, r->body, 0, 0 };
	answers[2] = (struct fake_answer){ "POST ", r->status, r->body, 0, 0 };
	answers[3] = (struct fake_answer){ "DELETE ", r->status, r->body, 0, 0 };
	machine_fake_init(&fake, answers);
	struct arena *a = fake.cli.cli.arena;

	env[0] = r->token ? arena_printf(a, "%s=%s", c->variable, r->token) : NULL;
	fake.env = env;
	machine_fake_put(&fake, CONFIG,
			 arena_printf(a, "{\"DriverName\":\"%s\",\"Driver\":{%s%s}}", c->driver,
				      r->is_pending ? "" : "\"IPAddress\":\"1.2.3.4\",",
				      r->is_pending ? c->pending : c->settings));
}

static void expect_kept_then_named(const char *named)
{
	machine_fake_run(&fake, "rm -y m");
	CHECK_INT(fake.cli.status, 1);
	CHECK(machine_fake_file(&fake, CONFIG) != NULL);
	machine_fake_run(&fake, "rm -f m");
	CHECK_INT(fake.cli.status, 1);
	CHECK(machine_fake_file(&fake, CONFIG) == NULL);
	CHECK(strstr(buf_str(&fake.cli.out), "Successfully") == NULL);
	CHECK(strstr(buf_str(&fake.cli.err), named) != NULL);
	machine_fake_done(&fake);
}

static void expect_removed_by(const char *command)
{
	machine_fake_run(&fake, command);
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
	CHECK(strstr(buf_str(&fake.cli.out), "Successfully removed m\n") != NULL);
	CHECK(machine_fake_file(&fake, CONFIG) == NULL);
	machine_fake_done(&fake);
}

TEST(a_server_without_its_providers_word_is_kept_or_named)
{
	static const struct removal failures[] = {
		{ .status = 200, .body = "{}" },
		{ .token = "@/missing", .status = 200, .body = "{}" },
		{ .token = "T", .status = ERR_NOT_FOUND, .body = "the name does not exist" },
		{ .token = "T", .status = ERR_UNAVAILABLE, .body = "refused" },
		{ .token = "T", .status = 404, .body = "<html>Not Found</html>" },
		{ .token = "T", .status = 401, .body = "{\"message\":\"no\"}" },
		{ .token = "T", .status = 500, .body = "" },
	};

	for (size_t i = 0; i < CLOUDS; i++) {
		for (size_t k = 0; k < sizeof(failures) / sizeof(failures[0]); k++) {
			struct removal pending = failures[k];

			begin_cloud_rm(&clouds[i], &failures[k]);
			expect_kept_then_named(clouds[i].named);
			pending.is_pending = 1;
			begin_cloud_rm(&clouds[i], &pending);
			expect_kept_then_named(" m may still run");
		}
	}
}

TEST(a_server_that_its_provider_calls_gone_is_removed)
{
	for (size_t i = 0; i < CLOUDS; i++) {
		struct removal r = { "T", clouds[i].gone_status, clouds[i].gone, 1, 0 };

		begin_cloud_rm(&clouds[i], &r);
		expect_removed_by("rm -y m");
		begin_cloud_rm(&clouds[i], &r);
		expect_removed_by("rm -f m");
		r.has_key = 0; /* its key is deleted, too, and its address is silent */
		begin_cloud_rm(&clouds[i], &r);
		fake.ended = 1;
		expect_removed_by("rm -y m");
	}
}

TEST(another_accounts_token_does_not_make_a_running_server_gone)
{
	for (size_t i = 0; i < CLOUDS; i++) {
		if (!clouds[i].key)
			continue;
		begin_cloud_rm(&clouds[i], &(struct removal){ "T", 404, clouds[i].gone, 0, 0 });
		expect_kept_then_named(clouds[i].named);
	}
}

TEST(a_missing_list_does_not_prove_that_no_server_was_created)
{
	for (size_t i = 0; i < CLOUDS; i++) {
		const struct cloud *c = &clouds[i];

		begin_cloud_rm(c, &(struct removal){ "T", c->gone_status, c->gone, 0, 1 });
		expect_kept_then_named(" m may still run");
	}
}
