#include <string.h>

#include "machine_fake.h"
#include "unit.h"

#define API "https://api.digitalocean.com/v2/"
#define CREATE "create m -d digitalocean --digitalocean-access-token T"
#define DROPLET(status, address) "{\"droplet\":{\"id\":9,\"status\":\"" status "\"," \
	"\"vpc_uuid\":\"760e\",\"networks\":" \
	"{\"v4\":[{\"type\":\"private\",\"ip_address\":\"10.0.0.2\"}," \
	"{\"type\":\"public\",\"ip_address\":\"" address "\"}]}}}"

#define REGIONS { "GET " API "regions", 200, "{\"regions\":[{\"slug\":\"nyc3\"," \
	"\"available\":true,\"sizes\":[\"s-1vcpu-1gb\"]}]}", 0, 0 }, { "GET " API "images", 200, \
	"{\"images\":[{\"slug\":\"debian-13-x64\",\"status\":\"available\"}]}", 0, 0 }
#define NO_DROPLETS { "GET " API "droplets?", 200, "{\"droplets\":[]}", 1, 0 }
#define ONE_DROPLET { "GET " API "droplets?", 200, \
	"{\"droplets\":[{\"id\":9,\"name\":\"m\"}]}", 0, 0 }
#define KEYGEN { "RUN ssh-keygen", 0, "ssh-ed25519 AAAA m\n", 0, 0 }
#define KEY_MADE { "POST " API "account/keys", 201, "{\"ssh_key\":{\"id\":5}}", 0, 0 }, \
	{ "GET " API "account/keys/5", 200, "{}", 0, 0 }
/* The answers up to the request that creates the droplet. */
#define BEGIN REGIONS, NO_DROPLETS, KEYGEN, KEY_MADE
#define DELETED { "DELETE " API, 204, "", 0, 0 }
#define HOST { "RUN ssh", 0, "", 0, 0 }, \
	{ "GET https://5.6.7.8:2376/version", 200, "{\"Version\":\"27\"}", 0, 0 }
#define LAST { NULL, 0, NULL, 0, 0 }

static struct machine_fake fake;

static void run_create(const struct fake_answer *answers, const char *words)
{
	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, words);
}

static void expect_log(const char *part)
{
	CHECK(strstr(buf_str(&fake.cli.log), part) != NULL);
}

static void expect_nothing_left(void)
{
	CHECK_INT(fake.cli.status, 1);
	CHECK(machine_fake_file(&fake, "/s/machines/m/config.json") == NULL);
	expect_log("DELETE " API "account/keys/5\n");
	machine_fake_done(&fake);
}

TEST(a_droplet_is_created_with_a_key_of_the_account)
{
	static const struct fake_answer answers[] = {
		REGIONS, NO_DROPLETS, { "GET " API "account/keys/41%3Ad9", 200,
		"{\"ssh_key\":{\"id\":5}}", 0, 0 },
		{ "POST " API "droplets", 202, "{\"droplet\":{\"id\":9}}", 0, 0 },
		{ "GET " API "droplets/9", 200, "{\"droplet\":{\"status\":\"new\"}}", 1, 0 },
		{ "GET " API "droplets/9", 200, DROPLET("active", "5.6.7.8"), 0, 0 }, HOST, LAST,
	};

	run_create(answers, CREATE " --digitalocean-ssh-key-fingerprint 41:d9 "
		"--digitalocean-tags a,b --digitalocean-backups");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
	expect_log("POST " API "droplets\n{\"name\":\"m\",\"region\":\"nyc3\","
		"\"size\":\"s-1vcpu-1gb\",\"image\":\"debian-13-x64\",\"backups\":true,"
		"\"ipv6\":false,\"monitoring\":false,"
		"\"ssh_keys\":[5],\"tags\":[\"a\",\"b\"],\"user_data\":\"#!/bin/sh");
	/* The token is not saved. */
	CHECK(strstr(machine_fake_file(&fake, "/s/machines/m/config.json"),
		"\"AccessToken\": \"\"") != NULL);
	machine_fake_run(&fake, "ip m");
	CHECK_STR(buf_str(&fake.cli.out), "5.6.7.8\n");
	machine_fake_run(&fake, "inspect -f {{.Driver.PrivateIPAddress}},{{.Driver.VpcId}} m");
	CHECK_STR(buf_str(&fake.cli.out), "10.0.0.2,760e\n");
	machine_fake_done(&fake);
}

TEST(a_droplet_without_an_answer_is_found_by_its_name)
{
	static const struct fake_answer answers[] = {
		BEGIN,
		{ "POST " API "droplets", ERR_IO, "broken", 0, 0 },
		ONE_DROPLET,
		{ "GET " API "droplets/9", 200, DROPLET("active", "5.6.7.8"), 0, 0 },
		HOST,
		LAST,
	};

	run_create(answers, CREATE);
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
	machine_fake_done(&fake);
}

TEST(a_refused_droplet_leaves_no_key_behind)
{
	static const struct fake_answer answers[] = {
		BEGIN,
		{ "POST " API "droplets", 422, "{\"message\":\"bad size\"}", 0, 0 }, DELETED, LAST,
	};

	run_create(answers, CREATE);
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error creating machine: "
		"DigitalOcean: bad size (HTTP status 422). The request had --digitalocean-image "
		"debian-13-x64 --digitalocean-size s-1vcpu-1gb --digitalocean-region nyc3\n");
	CHECK(strstr(buf_str(&fake.cli.log), "DELETE " API "droplets") == NULL);
	expect_nothing_left();
}

TEST(a_failed_resume_deletes_nothing)
{
	static const struct fake_answer answers[] = {
		REGIONS,
		NO_DROPLETS,
		KEYGEN,
		KEY_MADE,
		{ "POST " API "droplets", 202, "{\"droplet\":{\"id\":9}}", 0, 0 },
		{ "GET " API "droplets/9", 200, DROPLET("active", "5.6.7.8"), 0, 0 },
		{ "RUN ssh", 0, "", 1, 0 },
		{ "RUN ssh", 1, "disk full", 0, 0 },
		{ "GET https://5.6.7.8:2376/version", 200, "{\"Version\":\"27\"}", 0, 0 },
		DELETED,
		LAST,
	};

	run_create(answers, CREATE);
	CHECK_INT(fake.cli.status, 0);
	machine_fake_run(&fake, CREATE " --resume");
	CHECK_INT(fake.cli.status, 1);
	CHECK(strstr(buf_str(&fake.cli.log), "DELETE") == NULL);
	CHECK(machine_fake_file(&fake, "/s/machines/m/config.json") != NULL);
	machine_fake_run(&fake, "create m -d generic --generic-ip-address 1.2.3.4 --resume");
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: its driver is "
		"\"digitalocean\": name it with --driver\n");
	machine_fake_done(&fake);
}

TEST(an_interrupted_create_leaves_nothing_behind)
{
	static const struct fake_answer answers[] = {
		BEGIN,
		{ "POST " API "droplets", 202, "{\"droplet\":{\"id\":9}}", 0, 0 },
		{ "GET " API "droplets/9", 200, "{\"droplet\":{\"status\":\"new\"}}", 0, 0 },
		DELETED,
		LAST,
	};

	machine_fake_init(&fake, answers);
	fake.cli.interrupt_at = 4;
	machine_fake_run(&fake, CREATE);
	expect_log("DELETE " API "droplets/9\n");
	expect_nothing_left();
}

TEST(a_droplet_that_never_becomes_active_is_deleted)
{
	static const struct fake_answer answers[] = {
		BEGIN,
		{ "POST " API "droplets", 202, "{\"droplet\":{\"id\":9}}", 0, 0 },
		{ "GET " API "droplets/9", 200, "{\"droplet\":{\"status\":\"new\"}}", 0, 0 },
		DELETED,
		LAST,
	};

	run_create(answers, CREATE);
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error creating machine: after "
		"10 minutes it is still Starting\n");
	expect_log("DELETE " API "droplets/9\n");
	expect_nothing_left();
}

TEST(an_address_for_a_shell_is_refused)
{
	static const struct fake_answer answers[] = {
		BEGIN,
		{ "POST " API "droplets", 202, "{\"droplet\":{\"id\":9}}", 0, 0 },
		{ "GET " API "droplets/9", 200, DROPLET("active", "$(reboot)"), 0, 0 },
		DELETED,
		LAST,
	};

	run_create(answers, CREATE);
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error creating machine: "
		"\"$(reboot)\" in DigitalOcean's networks.v4 is not an address\n");
	expect_nothing_left();
}

TEST(answers_with_the_wrong_types_name_what_is_missing)
{
	static const struct fake_answer answers[] = {
		BEGIN,
		{ "POST " API "droplets", 202, "{\"droplet\":{\"id\":\"9\"}}", 0, 0 },
		{ "GET " API "droplets?", 200, "{\"droplets\":[]}", 0, 0 },
		DELETED,
		LAST,
	};

	run_create(answers, CREATE);
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error creating machine: "
		"DigitalOcean: its answer has no id for the droplet\n");
	expect_nothing_left();
}

TEST(nothing_is_created_if_the_check_fails)
{
	static const struct fake_answer denied[] = {
		{ "GET " API "regions", 401, "{\"message\":\"Unable to authenticate you\"}", 0, 0 },
		LAST,
	};
	static const struct fake_answer taken[] = { REGIONS, ONE_DROPLET, LAST };

	run_create(denied, CREATE);
	CHECK_INT(fake.cli.status, 3);
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error with pre-create check: "
		"the token of --digitalocean-access-token or $DIGITALOCEAN_ACCESS_TOKEN is "
		"refused: DigitalOcean: Unable to authenticate you (HTTP status 401)\n");
	machine_fake_done(&fake);
	run_create(taken, CREATE);
	CHECK_INT(fake.cli.status, 3);
	CHECK(strstr(buf_str(&fake.cli.log), "POST") == NULL);
	machine_fake_done(&fake);
	run_create(taken, "create m -d digitalocean");
	CHECK_INT(fake.cli.status, 3);
	CHECK(strstr(buf_str(&fake.cli.err), "$DIGITALOCEAN_ACCESS_TOKEN") != NULL);
	machine_fake_done(&fake);
}

TEST(resume_finds_the_droplet_whose_answer_was_lost)
{
	static const struct fake_answer answers[] = {
		BEGIN, { "POST " API "droplets", 503, "", 0, 0 },
		{ "GET " API "droplets?", 401, "", 1, 0 }, ONE_DROPLET,
		{ "GET " API "droplets/9", 200, DROPLET("active", "5.6.7.8"), 0, 0 }, HOST, LAST,
	};

	run_create(answers, CREATE " --keep");
	CHECK_INT(fake.cli.status, 1);
	machine_fake_run(&fake, CREATE " --resume");
	CHECK_INT(fake.cli.status, 0);
	CHECK(strstr(strstr(buf_str(&fake.cli.log), "POST " API "droplets") + 1, "POST") == NULL);
	machine_fake_done(&fake);
}

/* The config is docker-machine's: it lacks the API's address. */
TEST(rm_keeps_a_droplet_that_this_account_does_not_have)
{
	machine_fake_init(&fake, NULL);
	machine_fake_put(&fake, "/s/machines/m/config.json", "{\"DriverName\":\"digitalocean\","
		"\"Driver\":{\"IPAddress\":\"1.2.3.4\",\"AccessToken\":\"T\",\"DropletID\":9}}");
	machine_fake_run(&fake, "rm -y m");
	CHECK_INT(fake.cli.status, 1);
	CHECK_STR(buf_str(&fake.cli.log), "GET " API "droplets/9\nDIAL 1.2.3.4:22\n");
	machine_fake_done(&fake);
}
