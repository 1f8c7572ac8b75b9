/* What keeps clients from a protected route: routing, the queue of password checks, and
 * settings. */
#include "applets/lb/middleware/access.h"
#include "applets/lb/middleware/passwords.h"
#include "applets/lb/routing/match.h"
#include "unit.h"

#define LOCKED "allow=10.0.0.1\n"
#define ANN    "ann:$apr1$r31.....$HqJZimcKQFAMYayBlzkrA/" /* myPassword, from Apache's manual */

static struct {
	struct lb_router router;
	struct lb_passwords passwords;
	struct http_message request;
	struct arena arena;
	struct lb_pool *pool;
	struct errmsg why;
	struct lb_listen at;
} t;

static void end_protection_test(void)
{
	router_done(&t.router);
	passwords_done(&t.passwords);
	message_done(&t.request);
	arena_done(&t.arena);
}

static void wake_no_checker(void *context)
{
	(void)context;
}

/* Starts a test with the routes in `texts`, which are separated by '|' and named a, b and so on. */
static void begin_protection_test(const char *texts)
{
	char name = 'a';

	memset(&t, 0, sizeof(t));
	t.at.port = 80;
	router_init(&t.router);
	message_init(&t.request);
	t.passwords.wake = wake_no_checker;
	unit_after_test(end_protection_test);
	for (struct slice rest = slice_of(texts); rest.len; name++) {
		struct slice text = slice_cut(&rest, '|');
		struct lb_route *route;

		CHECK_INT(
			route_parse(arena_printf(&t.arena, "name=%c\n%.*s", name, SLICE_ARGS(text)),
				    &route, NULL),
			0);
		router_add(&t.router, "", route);
	}
	router_settle(&t.router);
}

/* Returns a letter for each target: its route's name, '?' if it is ambiguous, or '-'. */
static const char *route_targets(const char *host, const char *targets)
{
	char *names = arena_new(&t.arena, strlen(targets) + 1), *to = names;
	struct origin from;

	origin_set(&from, 0, ip_of_v4(0x0a000001), 1);
	for (struct slice rest = slice_of(targets); rest.len;) {
		struct lb_question q = {
			.request = &t.request, .host = slice_of(host), .at = t.at, .from = &from
		};

		message_set_part(&t.request, HTTP_TARGET, slice_word(&rest));
		q.path = rewrite_path(&t.request);
		t.pool = router_find(&t.router, &q);
		*to = *(t.pool ? t.pool->route->set.name : "-");
		if (q.is_ambiguous)
			*to = '?';
		to++;
	}
	return names;
}

#define SPELLINGS \
	"/A/B /%41/b /;x/a/b /a;x/b /.;/a/b /%2e/a/b /%2fa/b /a%5cb /a\\b /a/%2562 /a/b. /a/b%20 " \
	"/a/b%00x /a/b%3fx /;x%2fy/a/b /%3bx/a/b /x/%252e%252e/a/b /x/..%20/a/b " \
	"//x/a/b ///x/a/b /\\x/a/b //x\\a/b"

TEST(no_spelling_of_a_protected_path_reaches_the_open_route)
{
	static const char *const conditions[] = { "path=/a/b", "exact-path=/a/b", "path=/a/*",
						  "when=path ^/a/b$" };

	for (size_t i = 0; i < sizeof(conditions) / sizeof(*conditions); i++) {
		char text[80] = "port=1\n|" LOCKED;

		memcpy(text + strlen(text), conditions[i], strlen(conditions[i]));
		begin_protection_test(text);
		CHECK_STR(route_targets("h", "/a/b //a/./%62 /ab /x/a/b /X;y//%2e"), "bbaaa");
		CHECK(!strchr(route_targets("h", SPELLINGS), 'a'));
		end_protection_test();
	}
}

TEST(an_exception_from_protection_must_be_spelt_plainly)
{
	begin_protection_test(LOCKED "|path=/pub|when=path \\.css$|exact-path=/ping");
	CHECK_STR(route_targets("h", "/pub /pub/A;%2f /x.css /ping /ping/ /PUB"), "bbcdaa");
	CHECK_STR(route_targets("h", "/pub;x //pub /%70ub /pub%2fx /pub/%252e%252e/x /x;.css"),
		  "??????");
}

TEST(a_prefix_that_is_stripped_leaves_an_encoded_slash_after_it)
{
	const struct strings prefixes = { (const char *[]){ "/api" }, 1 };

	CHECK_INT(match_prefixes(&prefixes, SLICE("/api%2F%2Fx")), 4);
	CHECK_INT(match_prefixes(&prefixes, SLICE("/api%2Dx")), -1);
}

TEST(a_negated_path_protects_all_other_spellings)
{
	begin_protection_test("port=1|when=!path ^/pub/\n" LOCKED);
	CHECK_STR(route_targets("h", "/pub/x /x /PUB/x //pub/x /pub/%252e%252e/x"), "abb??");
}

TEST(spellings_do_not_matter_without_protection_or_with_the_same)
{
	begin_protection_test("port=1|path=/a/b|host=x\n" LOCKED "|host=x\npath=/a/b\n" LOCKED);
	CHECK(!strchr(route_targets("h", SPELLINGS), '?'));
	CHECK(!strchr(route_targets("x", SPELLINGS), '?'));
}

TEST(a_protected_route_without_a_certificate_takes_its_paths_by_https_too)
{
	begin_protection_test("certificate=c|path=/a\n" LOCKED "|path=/a/open");
	t.at = (struct lb_listen){ .port = 443, .kind = LB_HTTPS };
	CHECK_STR(route_targets("h", "/x /a /a/x /A /a/open"), "abb??");
}

TEST(another_port_of_an_open_route_passes_no_protection)
{
	begin_protection_test("listen=:80\nlisten=:81\ncertificate=c|path=/a\n" LOCKED
			      "|path=/b\nlisten-tls=:443\ncertificate=c\n" LOCKED
			      "|path=/c\nlisten-tls=:443\ncertificate=c\nredirect=false\n" LOCKED
			      "|listen=:82");
	t.at.port = 81;
	CHECK_STR(route_targets("h", "/x /a /b /c"), "a?c?");
	t.at.port = 82; /* This route shares no port with the protected ones, so it stays open. */
	CHECK_STR(route_targets("h", "/x /a /b /c"), "eeee");
}

TEST(an_exact_path_beats_its_prefix_and_takes_nothing_below)
{
	begin_protection_test("path=/a|exact-path=/a\nexact-path=/d/|path=/r*|exact-path=/");
	CHECK_STR(route_targets("h", "/a /%61?x /a/ /a/x /d/ /d /r /rx / /x"), "bbaab-ccd-");
}

TEST(a_priority_counts_only_against_another_priority)
{
	begin_protection_test("priority=9|host=h\npath=/a\npriority=1|host=h\npath=/b|path=/c");
	CHECK_STR(route_targets("h", "/a /b /c"), "acd");
}

TEST(conditions_look_at_host_query_header_and_client)
{
	begin_protection_test("when=host ^A\\d$\nwhen=query:k ^v w$|when=client 10.0.0.0/8,::1\n"
			      "when=header:X ^1$|when=!client 10.0.0.0/8");
	CHECK_STR(route_targets("a1", "/?%zz&k=x&%6b=v+w /?k=v /?x=v+w"), "a--");
	message_add(&t.request, SLICE("x"), SLICE("0"));
	message_add(&t.request, SLICE("x"), SLICE("1"));
	CHECK_STR(route_targets("a", "/?k=v+w"), "b");
}

TEST(a_pool_has_the_protection_of_any_of_its_routes)
{
	begin_protection_test("sticky=s\ncheck=tcp\nweight=2|" LOCKED "|host=x\n" LOCKED
			      "|host=x\nallow=10.0.0.2"
			      "|host=y\nhost=z|host=y\n" LOCKED);
	CHECK_STR(route_targets("h", "/"), "a");
	CHECK_STR(t.pool->guard->route->set.name, "b");
	CHECK_INT(access_check(t.pool, &t.passwords, NULL), 0);
	(void)route_targets("x", "/");
	CHECK_INT(access_check(t.pool, &t.passwords, NULL), ERR_INVALID);
	CHECK_STR(route_targets("y", "/"), "f");
}

/* Gives lb a service with the alias "auth" and one task, whose address is `number`. */
static void update_test_service(const char *name, uint32_t number, const char *network,
				const char *route)
{
	const char *alias = "auth";
	struct netmap_task task = { .id = name, .address = number };
	struct netmap_service s = { .name = name, .tasks = &task, .task_count = 1 }, inner = s;
	struct netmap_network networks[] = {
		{ .id = "ingress", .ingress = 1, .services = &s, .service_count = 1 },
		{ .id = network, .services = &inner, .service_count = 1 },
	};

	inner.aliases = &alias;
	inner.alias_count = route == NULL;
	router_update(&t.router, &(struct netmap){ .id = name,
						   .networks = networks,
						   .network_count = network ? 2 : 0,
						   .routes = &route,
						   .route_count = route != NULL });
	router_settle(&t.router);
}

/* Returns the address that forward-auth asks for the host h, or 0. */
static uint32_t find_asked_address(void)
{
	const struct lb_pool *gate;

	(void)route_targets("h", "/");
	gate = router_find_gate(&t.router, t.pool->guard, &t.request);
	if (access_check(t.pool, &t.passwords, NULL) < 0 || !gate || gate->backend_count != 1)
		return 0;
	return gate->backends[0]->port == 80 ? ip_v4(gate->backends[0]->address) : 0;
}

TEST(forward_auth_finds_an_alias_only_in_a_common_network)
{
	begin_protection_test("");
	update_test_service("app", 1, "n", "host=h\nforward-auth=http://Auth/v");
	update_test_service("far", 2, "other", NULL);
	CHECK_INT(find_asked_address(), 0);
	update_test_service("near", 3, "n", NULL);
	CHECK_INT(find_asked_address(), 3);
	update_test_service("near", 4, "n", NULL);
	CHECK_INT(find_asked_address(), 4);
	update_test_service("twin", 5, "n", NULL);
	CHECK_INT(find_asked_address(), 0);
	update_test_service("app", 1, "n", "host=h\nforward-auth=http://tasks.far");
	CHECK_INT(find_asked_address(), 2);
	update_test_service("far", 2, NULL, NULL);
	CHECK_INT(find_asked_address(), 0);
}

TEST(forward_auth_in_a_swarm_asks_a_route_but_no_wildcard_and_not_the_node)
{
	begin_protection_test("");
	update_test_service("app", 1, "n", "host=h\nforward-auth=http://sso.test/v");
	update_test_service("any", 2, "n", "host=*.test\nport=80");
	CHECK_INT(find_asked_address(), 0);
	update_test_service("sso", 3, "n", "host=sso.test\nport=80");
	CHECK_INT(find_asked_address(), 3);
	update_test_service("app", 1, "n", "host=h\nforward-auth=http://localhost");
	CHECK_INT(find_asked_address(), 0);
	update_test_service("app", 1, "n", "host=h\nforward-auth=http://10.0.0.9");
	CHECK_INT(find_asked_address(), 0x0a000009);
}

TEST(forward_auth_takes_an_ipv6_address_in_brackets_but_not_the_nodes_own)
{
	static const char *const cases[][2] = {
		{ "[FD00::1]:9000/auth", "[fd00::1]:9000" },
		{ "[2001:db8::1]?a=b", "[2001:db8::1]:80" },
		{ "[::ffff:10.0.0.9]", "10.0.0.9:80" },
		{ "[::1]", "" },
		{ "[::]", "" },
		{ "[fe80::1]", "" },
		{ "[::ffff:127.0.0.1]", "" },
		{ "[64:ff9b::127.0.0.1]", "" },
		{ "[fd00:ec2:1::1]", "" },
		{ "127.0.0.2", "" },
	};
	char text[IP_TEXT_MAX];

	begin_protection_test("");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct lb_pool *gate;

		update_test_service(
			"app", 1, "n",
			arena_printf(&t.arena, "host=h\nforward-auth=http://%s", cases[i][0]));
		(void)route_targets("h", "/");
		CHECK(t.pool);
		gate = router_find_gate(&t.router, t.pool->guard, &t.request);
		text[0] = '\0';
		if (gate)
			ip_format_port(gate->backends[0]->address, gate->backends[0]->port, text);
		CHECK_STR(text, cases[i][1]);
	}
}

static int queue_test_login(struct lb_login *login, uint32_t source, const char *credentials)
{
	passwords_prepare(&t.passwords, &t.pool->route->set, slice_of(credentials), login);
	login->source = source;
	login->wake = wake_no_checker;
	return login->state == LOGIN_NEW ? passwords_add(&t.passwords, login) : 1;
}

/* Runs the next waiting password check. Returns its client, or 0 if none was waiting. */
static uint32_t check_test_login(void)
{
	struct lb_login copy;

	if (!passwords_next(&t.passwords, &copy))
		return 0;
	passwords_finish(&t.passwords, &copy, password_matches(copy.password, copy.hash));
	return copy.source;
}

TEST(clients_take_turns_with_their_passwords)
{
	struct lb_login *logins;

	begin_protection_test("basic-auth-users=" ANN);
	(void)route_targets("h", "/");
	logins = arena_array(&t.arena, PASSWORDS_WAITING_MAX + 1, sizeof(*logins));
	for (int i = 0; i <= PASSWORDS_OF_CLIENT_MAX; i++)
		CHECK_INT(queue_test_login(&logins[i], 1, arena_printf(&t.arena, "ann:%d", i)),
			  i < PASSWORDS_OF_CLIENT_MAX ? 0 : ERR_DENIED);
	for (int i = PASSWORDS_OF_CLIENT_MAX; i <= PASSWORDS_WAITING_MAX; i++)
		CHECK_INT(queue_test_login(&logins[i], (uint32_t)i, "ann:myPassword"),
			  i < PASSWORDS_WAITING_MAX ? 0 : ERR_LIMIT);
	CHECK_INT(check_test_login(), 1);
	CHECK_INT(check_test_login(), PASSWORDS_OF_CLIENT_MAX);
	CHECK(logins[0].state == LOGIN_WRONG &&
	      logins[PASSWORDS_WAITING_MAX - 1].state == LOGIN_RIGHT);
	for (int i = 1; i < PASSWORDS_OF_CLIENT_MAX; i++)
		passwords_cancel(&t.passwords, &logins[i]);
	CHECK_INT(check_test_login(), 0);
}

TEST(a_hundred_addresses_cannot_fill_the_queue_of_passwords)
{
	struct lb_login *logins;
	int n = 0;

	begin_protection_test("basic-auth-users=" ANN);
	(void)route_targets("h", "/");
	logins = arena_array(&t.arena, PASSWORDS_WAITING_MAX + 1, sizeof(*logins));
	for (uint32_t source = 1; source <= 100; source++)
		while (queue_test_login(&logins[n], source, "ann:wrong") == 0)
			n++;
	CHECK_INT(queue_test_login(&logins[n], 101, "ann:myPassword"), 0);
}

TEST(a_password_is_remembered_only_for_its_user_and_its_hash)
{
	struct lb_login login;

	begin_protection_test("basic-auth=f");
	(void)route_targets("h", "/");
	CHECK_INT(access_check(t.pool, &t.passwords, NULL), ERR_NOT_FOUND);
	CHECK_INT(passwords_add_file(&t.passwords, "f", SLICE(ANN ":Ann A.\nann:rqXexS6ZhobKA"),
				     NULL),
		  0);
	CHECK(queue_test_login(&login, 1, "ann:myPassword") == 0 && check_test_login());
	CHECK(queue_test_login(&login, 1, "ann:myPassword") == 1 && login.state == LOGIN_RIGHT);
	CHECK(queue_test_login(&login, 1, "bob:myPassword") == 0 && check_test_login());
	CHECK_INT(login.state, LOGIN_WRONG);
	CHECK_INT(passwords_add_file(&t.passwords, "f", SLICE("ann:rqXexS6ZhobKB"), NULL), 0);
	CHECK(queue_test_login(&login, 1, "ann:myPassword") == 0 && check_test_login());
	CHECK_INT(login.state, LOGIN_WRONG);
	CHECK_INT(passwords_add_file(&t.passwords, "f", SLICE("# empty\n"), NULL), ERR_INVALID);
	CHECK_INT(access_check(t.pool, &t.passwords, NULL), ERR_NOT_FOUND);
}

TEST(a_wrong_middleware_is_named_and_shows_no_password)
{
	static const char *const cases[][2] = {
		{ "allow: []", "allow: \"\" is not a network" },
		{ "allow: ", "allow: \"\" is not a network" },
		{ "allow: 'fd00::/129'", "not a network" },
		{ "basic-auth: ''", "basic-auth: \"\" is not a name" },
		{ "basic-auth-users: 'ann:secret'", "entry 1 is not USER:HASH" },
		{ "basic-auth-users: 'ann:$$apr1$$r31.....$$HqJZimcKQFAMYayBlzkrA/'", "entry 1" },
		{ "basic-auth-realm: x", "needs basic-auth or basic-auth-users" },
		{ "forward-auth: 'auth:80'", "not an address" },
		{ "forward-auth: 'http://u:p@auth'", "not an address" },
		{ "forward-auth: 'http://fd00::1/v'", "not an address" },
		{ "forward-auth: 'http://[fd00::1/v'", "not an address" },
		{ "forward-auth: 'http://[auth]:80'", "not an address" },
		{ "forward-auth: 'http://[fd00::1]:0'", "not an address" },
		{ "forward-auth: 'http://a', forward-auth-ca: x", "needs an address with https" },
		{ "request-header: [X-A: b]", "in YAML, put it in quotes" },
		{ "request-header: 'Content-Length: 1'", "not allowed" },
		{ "response-header: \"X: a\\rb\"", "a character that is not allowed" },
		{ "rate-limit: 0", "not a limit" },
		{ "rate-limit: 1/744h burst=999999999", "lower the burst" },
		{ "replace-path: /a?b", "without a query" },
		{ "redirect-regex: ( x", "parentheses do not pair" },
		{ "cors-origin: 'https://a/'", "an origin such as" },
		{ "when: cookie x", "PART REGEX" },
		{ "body-limit: 0", "at least 1" },
		{ "mode: tcp, listen: ':1', allow: 10.0.0.1", "allow: needs the mode http" },
		{ "passthrough: true, allow: 10.0.0.1", "cannot apply with passthrough" },
	};
	struct strings texts;

	begin_protection_test("");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *yaml = arena_printf(&t.arena, "a: { %s }", cases[i][0]);

		CHECK_INT(route_read_file(&t.arena, "f", slice_of(yaml), &texts, &t.why),
			  ERR_INVALID);
		CHECK_STR(strstr(t.why.text, cases[i][1]) ? cases[i][1] : t.why.text, cases[i][1]);
		CHECK(!strstr(t.why.text, "secret"));
	}
}

TEST(a_route_of_an_old_netmap_keeps_its_protection)
{
	struct lb_route *route;

	begin_protection_test("");
	CHECK_INT(route_parse("@level=2\n" LOCKED, &route, NULL), 0);
	CHECK(route->rules.protection);
	route_free(route);
}
