#include <string.h>

#include "machine_fake.h"
#include "unit.h"

#define API "https://api.hetzner.cloud/v1/"
#define CREATE "create m -d hetzner --hetzner-api-token T"
#define SERVER(status, ip) { "GET " API "servers/9", 200, "{\"server\":{\"status\":\"" status \
	"\",\"public_net\":{\"ipv4\":{\"ip\":\"" ip "\"}}}}", 0, 0 }
#define BEGIN \
	{ "GET " API "server_types?", 200, "{\"server_types\":[{\"name\":\"cx23\"," \
	  "\"architecture\":\"x86\",\"locations\":[{\"name\":\"fsn1\",\"available\":true}]," \
	  "\"prices\":[{\"location\":\"fsn1\",\"price_monthly\":{\"net\":\"3.49\"}}]}]}", 0, 0 }, \
		{ "GET " API "images?", 200, "{\"images\":[{\"name\":\"debian-13\"}]}", 0, 0 }, \
		{ "GET " API "ssh_keys/5", 200, "{}", 0, 0 }, \
		{ "GET " API "servers?name=m", 200, "{\"servers\":[]}", 1, 0 }, \
		{ "GET " API "ssh_keys?name=m", 200, "{\"ssh_keys\":[]}", 0, 0 }, \
		{ "RUN ssh-keygen", 0, "ssh-ed25519 AAAA m\n", 0, 0 }, \
	{ \
		"POST " API "ssh_keys", 201, "{\"ssh_key\":{\"id\":5}}", 0, 0 \
	}
/* Its label has the fake's random bytes. */
#define OUR_SERVER { "GET " API "servers?name=m", 200, "{\"servers\":[{\"name\":\"m\",\"id\":9," \
	"\"labels\":{\"swarmbox-request\":\"0b30557a9fc4e90e33587da2c7ec1136\"}}]}", 0, 0 }
#define HOST { "RUN ssh", 0, "", 0, 0 }, \
	{ "GET https://5.6.7.8:2376/version", 200, "{\"Version\":\"27\"}", 0, 0 }
#define LAST { NULL, 0, NULL, 0, 0 }

static struct machine_fake fake;

static void expect_request(const char *text)
{
	CHECK(strstr(buf_str(&fake.cli.log), text) != NULL);
}

TEST(a_hetzner_server_is_created_stopped_and_removed)
{
	static const struct fake_answer answers[] = {
		BEGIN, { "POST " API "servers/9/actions", 201, "{}", 0, 0 },
		{ "POST " API "servers", 201, "{\"server\":{\"id\":9}}", 0, 0 },
		SERVER("running", "5.6.7.8"), HOST, { "DELETE " API, 200, "{}", 0, 0 }, LAST,
	};
	static const char *const env[] = { "HETZNER_API_TOKEN=T", NULL };

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE " --hetzner-server-location fsn1");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
	expect_request("POST " API "servers\n{\"name\":\"m\",\"server_type\":\"cx23\","
		"\"image\":\"debian-13\",\"location\":\"fsn1\",\"ssh_keys\":[5],"
		"\"user_data\":\"#!/bin/sh");
	fake.env = env;
	machine_fake_run(&fake, "restart m");
	CHECK_INT(fake.cli.status, 0);
	expect_request("POST " API "servers/9/actions/reboot\n");
	machine_fake_run(&fake, "rm -y m");
	CHECK_INT(fake.cli.status, 0);
	expect_request("DELETE " API "servers/9\nDELETE " API "ssh_keys/5\n");
	machine_fake_done(&fake);
}

TEST(a_hetzner_server_without_ipv4_is_reached_at_the_first_address_of_its_subnet)
{
	static const struct fake_answer answers[] = {
		BEGIN, { "POST " API "servers", 201, "{\"server\":{\"id\":9}}", 0, 0 },
		{ "GET " API "servers/9", 200, "{\"server\":{\"status\":\"running\",\"public_net\":"
		  "{\"ipv4\":null,\"ipv6\":{\"ip\":\"2001:db8:1:2::/64\"}}}}", 0, 0 },
		{ "RUN ssh", 0, "", 0, 0 },
		{ "GET https://[2001:db8:1:2::1]:2376/version", 200, "{\"Version\":\"27\"}", 0, 0 },
		LAST,
	};

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE " --hetzner-disable-public-ipv4");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
	expect_request("\"public_net\":{\"enable_ipv4\":false,\"enable_ipv6\":true}");
	expect_request(" 2001:db8:1:2::1 ");
	machine_fake_done(&fake);
}

TEST(a_hetzner_server_without_an_answer_is_found_by_its_name)
{
	static const struct fake_answer answers[] = {
		BEGIN,
		{ "POST " API "servers", ERR_IO, "broken", 0, 0 },
		OUR_SERVER,
		SERVER("running", "5.6.7.8"),
		HOST,
		LAST,
	};

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE);
	CHECK_INT(fake.cli.status, 0);
	machine_fake_done(&fake);
}

TEST(a_hetzner_server_that_appears_late_is_deleted)
{
	static const struct fake_answer answers[] = {
		BEGIN,
		{ "POST " API "servers", ERR_IO, "broken", 0, 0 },
		{ "GET " API "servers?name=m", 401, "", 1, 0 },
		OUR_SERVER,
		{ "DELETE " API, 200, "{}", 0, 0 },
		LAST,
	};

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE);
	CHECK_INT(fake.cli.status, 1);
	expect_request("DELETE " API "servers/9\nDELETE " API "ssh_keys/5\n");
	machine_fake_done(&fake);
}

TEST(a_failed_hetzner_create_deletes_server_and_key)
{
	static const struct fake_answer answers[] = {
		BEGIN, { "POST " API "servers", 201, "{\"server\":{\"id\":9}}", 0, 0 },
		SERVER("running", "`reboot`"), { "DELETE " API, 200, "{}", 0, 0 }, LAST,
	};

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE);
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error creating machine: "
		"\"`reboot`\" in Hetzner's public_net.ipv4.ip is not an address\n");
	expect_request("DELETE " API "servers/9\nDELETE " API "ssh_keys/5\n");
	machine_fake_done(&fake);
}

TEST(the_key_and_the_server_of_another_owner_stay)
{
	static const struct fake_answer answers[] = {
		{ "GET " API "ssh_keys?", 200, "{\"ssh_keys\":[{\"name\":\"m\",\"id\":7}]}", 1, 0 },
		{ "GET " API "servers?", 200, "{\"servers\":[]}", 1, 0 },
		BEGIN, { "POST " API "servers", 409, "{}", 0, 0 },
		{ "GET " API "servers?", 200, "{\"servers\":[{\"name\":\"m\",\"id\":7}]}", 0, 0 },
		LAST,
	};

	machine_fake_init(&fake, answers);
	for (int i = 0; i < 2; i++) {
		machine_fake_run(&fake, CREATE);
		CHECK(strstr(buf_str(&fake.cli.err), i ? "409" : "in its ssh_keys") != NULL);
		CHECK(strstr(buf_str(&fake.cli.log), "/7\n") == NULL);
	}
	machine_fake_done(&fake);
}
