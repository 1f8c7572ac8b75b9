/* The gate of the web page's port. */
#include "applets/web/gate.h"
#include "crypt/sha256.h"
#include "unit.h"

#define KEY "01234567890123456789012345678901"
#define OWN "Host: h1:2378\r\nOrigin: https://h1:2378\r\n"
#define SESSION(cookie) "Cookie: a=b; __Host-swarmbox=" cookie "\r\nX-Key: " KEY "\r\n"
#define OPERATOR OWN SESSION("ann")
#define VIEWER OWN SESSION("bob")
#define PROGRAM "Host: 192.0.2.1:2378\r\nAuthorization: Bearer token\r\n"
#define DEPLOYER "Host: h1:2378\r\nAuthorization: Bearer ci\r\n"

enum { PASSES };

static int verdict_at(int64_t now_ns, const char *line, const char *headers)
{
	static const char *const secrets[] = { "__Host-swarmbox=ann\n" KEY,
					       "__Host-swarmbox=bob\n" KEY, "token", "link", "ci" };
	char hashes[5][SHA256_HEX];
	struct web_login logins[] = {
		{ hashes[0], "ann", WEB_OPERATOR, 0, 100, .stack = NULL },
		{ hashes[1], "bob", WEB_VIEWER, 0, 100, .stack = NULL },
		{ hashes[2], "shop", WEB_PROGRAM, 0, 0, .stack = NULL },
		{ hashes[3], "cid", WEB_OPERATOR, 1, 50, .stack = NULL },
		{ hashes[4], "ci", WEB_DEPLOYER, 0, 100, .stack = "shop" },
	};
	const struct cluster cluster = { .logins = { logins, 5 } };
	struct gate_verdict v = { .reply.status = -1 };
	uint8_t hash[SHA256_LEN];
	struct http_head head;
	struct arena a;

	for (int i = 0; i < 5; i++) {
		sha256(slice_of(secrets[i]), hash);
		sha256_hex(hash, hashes[i]);
	}
	arena_init(&a);
	if (http_parse_request(slice_of(arena_printf(&a, "%s HTTP/1.1\r\n%s\r\n", line, headers)),
			       0, &head) > 0)
		gate_decide(&a, &(struct gate_request){ &cluster, "h1", &head,
							.clock.now_ns = now_ns }, &v);
	arena_done(&a);
	return v.reply.status;
}

#define VERDICT(line, headers) verdict_at(1, line, headers)

TEST(each_role_may_send_only_its_own_requests)
{
	static const struct {
		const char *line;
		int viewer, operator, program;
	} cases[] = {
		{ "GET /swarm/view?follow=1", 1, 1, 0 }, { "GET /services/web/logs", 1, 1, 0 },
		{ "GET /configs/site", 0, 1, 0 }, { "POST /swarm/act/web?do=restart", 0, 1, 0 },
		{ "POST /tasks/t/exec", 0, 1, 0 }, { "POST /swarm/exec/x", 0, 1, 0 },
		{ "GET /nodes/h2/metrics", 0, 0, 1 }, { "GET /v1/health/service/web", 0, 0, 1 },
		{ "GET /v1/kv/shop/color", 0, 0, 1 }, { "GET /swarm/volumes", 1, 1, 0 },
		{ "GET /swarm/offsite", 1, 1, 0 }, { "GET /swarm/offsite/key", 0, 0, 0 },
		{ "POST /swarm/offsite", 0, 0, 0 }, { "POST /swarm/offsite/get", 0, 0, 0 },
		{ "POST /swarm/offsite/verify", 0, 0, 0 },
		{ "GET /swarm/offsite/restore", 0, 0, 0 },
		{ "GET /swarm/usage/web", 1, 1, 0 }, { "GET /swarm/changes", 1, 1, 0 },
		{ "GET /swarm/stacks/shop/history", 1, 1, 0 },
		{ "POST /swarm/stacks/shop/rollback", 0, 1, 0 },
		{ "POST /swarm/nodes/h2/availability?do=drain", 0, 1, 0 },
		{ "POST /swarm/stacks/shop/images", 0, 0, 0 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_INT(VERDICT(cases[i].line, OWN), 401);
		CHECK_INT(VERDICT(cases[i].line, VIEWER), cases[i].viewer ? PASSES : 403);
		CHECK_INT(VERDICT(cases[i].line, OPERATOR), cases[i].operator ? PASSES : 403);
		CHECK_INT(VERDICT(cases[i].line, OWN "X-Consul-Token: token\r\n"),
			  cases[i].program ? PASSES : 403);
	}
}

TEST(no_login_opens_dockers_api)
{
	static const char *const lines[] = {
		"GET /swarm", "GET /containers/json", "POST /services/web/update", "GET /secrets/x",
		"POST /swarm/logins", "POST /configs/create", "DELETE /configs/site",
		"GET /configs/..%2fswarm", "GET /v1/health/../../swarm", "GET /configs/%2e",
		"POST /swarm/act/..%2Fleave", "GET /v1/kv/?recurse", "GET /v1/kv/shop2/x",
		"GET /v1/kv/shop?recurse", "PUT /v1/kv/shop/color", "GET http://h1/swarm",
		"OPTIONS /swarm/view",
	};

	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		CHECK(VERDICT(lines[i], OPERATOR) >= 403);
		CHECK(VERDICT(lines[i], PROGRAM) >= 403);
		CHECK(VERDICT(lines[i], DEPLOYER) >= 403);
	}
}

TEST(other_sites_and_other_names_are_refused)
{
	CHECK_INT(VERDICT("GET /", "Host: localhost:9000\r\n"), 200);
	CHECK_INT(VERDICT("GET /", "Host: evil.example\r\n"), 403);
	CHECK_INT(VERDICT("GET /", "Host: 127.0.0.1.evil.example\r\n"), 403);
	CHECK_INT(VERDICT("POST /swarm/act/web", "Host: h1:2378\r\n" SESSION("ann")), 403);
	CHECK_INT(VERDICT("GET /swarm/view",
			  "Host: h1:2378\r\nOrigin: https://h1:8443\r\n" SESSION("ann")), 403);
}

TEST(half_of_a_session_opens_nothing)
{
	CHECK_INT(VERDICT("GET /swarm/view", OWN "Cookie: __Host-swarmbox=ann\r\n"), 401);
	CHECK_INT(VERDICT("GET /swarm/view", OWN "X-Key: " KEY "\r\n"), 401);
}

TEST(a_link_only_opens_a_session_and_only_a_link_does)
{
	CHECK_INT(VERDICT("POST /login", OWN SESSION("new") "X-Link: link\r\n"), PASSES);
	CHECK_INT(VERDICT("POST /login", OWN SESSION("new") "X-Link: token\r\n"), 401);
	CHECK_INT(VERDICT("GET /swarm/view", OWN "Authorization: Bearer link\r\n"), 401);
}

TEST(links_and_sessions_expire_but_tokens_do_not)
{
	CHECK_INT(verdict_at(50, "POST /login", OWN SESSION("new") "X-Link: link\r\n"), 401);
	CHECK_INT(verdict_at(100, "GET /swarm/view", OPERATOR), 401);
	CHECK_INT(verdict_at(INT64_MAX, "GET /metrics", PROGRAM), PASSES);
}

TEST(a_deploy_token_reaches_only_its_stack_until_it_expires)
{
	CHECK_INT(verdict_at(99, "POST /swarm/stacks/shop/images", DEPLOYER), PASSES);
	CHECK_INT(verdict_at(100, "POST /swarm/stacks/shop/images", DEPLOYER), 401);
	CHECK_INT(VERDICT("POST /swarm/stacks/shop2/images", DEPLOYER), 403);
	CHECK_INT(VERDICT("POST /swarm/stacks/sho/images", DEPLOYER), 403);
	CHECK_INT(VERDICT("POST /swarm/stacks/shop%2F..%2Fblog/images", DEPLOYER), 403);
	CHECK_INT(VERDICT("POST /swarm/stacks/shop/images", DEPLOYER "Origin: null\r\n"), 403);
}

TEST(a_deploy_token_can_neither_read_nor_run_nor_scale_its_project)
{
	CHECK_INT(VERDICT("GET /services?near=shop", DEPLOYER), 403);
	CHECK_INT(VERDICT("GET /swarm/projects/shop", DEPLOYER), 403);
	CHECK_INT(VERDICT("POST /services/create", DEPLOYER), 403);
	CHECK_INT(VERDICT("POST /services/shop_web/update", DEPLOYER), 403);
}

TEST(a_session_needs_its_origin_even_beside_a_token)
{
#define BESIDE "Host: h1:2378\r\n" SESSION("ann") "Authorization: Bearer"
	CHECK_INT(VERDICT("POST /swarm/act/web", BESIDE "\r\n"), 403);
	CHECK_INT(VERDICT("POST /swarm/act/web", BESIDE " wrong\r\n"), 401);
}
