/* Which of a service's routes inherit which access rules, as lb serves them. */
#include "applets/lb/routing/router.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/traefik/labels.h"
#include "base/rng.h"
#include "applets/lib/net/netmap.h"
#include "unit.h"

#define ANN    "ann:{SHA}rT1GyeNsTF3CAtcRRzWKuxT+DzY="
#define BOB    "bob:{SHA}rT1GyeNsTF3CAtcRRzWKuxT+DzY="
#define LOCKED "host=a.test basic-auth-users=" ANN " "
#define API    "api.host=a.test api.path=/api "

enum { SEEDS = 5000, HTTP_PORT = 80, HTTPS_PORT = 443 };

static struct {
	struct arena arena;
	struct lb_router router;
	struct service service;
	struct labelled routes;
	struct errmsg refusal;
} t;

static void end_inheritance_test(void)
{
	router_done(&t.router);
	arena_done(&t.arena);
}

static void begin_inheritance_test(void)
{
	arena_init(&t.arena);
	router_init(&t.router);
	unit_after_test(end_inheritance_test);
}

static void load_own_routes(int is_deployed)
{
	struct traefik_shared shared = { 0 };

	t.service.is_confined = t.service.inherits_guards = is_deployed;
	traefik_labels_share(&t.arena, &t.service.spec, &shared);
	labelled_served(&t.arena, &t.service, &shared, &t.routes);
	router_begin(&t.router);
	router_update(&t.router, &(struct netmap){ .id = "s",
						   .routes = t.routes.texts.items,
						   .route_count = t.routes.texts.count });
	router_settle(&t.router);
}

/* Deploys a service with these labels. They are separated by blanks, and lack the prefix
 * "swarmbox.http."; '~' stands for a blank. */
static void deploy_own_routes(const char *labels)
{
	static struct port_config port = { .target_port = 8 };
	static struct endpoint_spec endpoint = { .ports = { &port, 1 } };
	struct service_spec *spec = &t.service.spec;

	t.service = (struct service){ .has_traefik_routes = 1, .has_joined_labels = 1 };
	*spec = (struct service_spec){ .name = "s", .endpoint_spec = &endpoint };
	for (struct slice rest = slice_of(labels); rest.len;) {
		struct slice value = slice_cut(&rest, ' '), key = slice_cut(&value, '=');
		const char *prefix = slice_has_prefix(key, "traefik.") ? "" : "swarmbox.http.";
		char *text = arena_str(&t.arena, value);

		for (char *at = strchr(text, '~'); at; at = strchr(at, '~'))
			*at = ' ';
		spec->labels = labels_with(
			&t.arena, &spec->labels,
			arena_printf(&t.arena, "%s%.*s", prefix, SLICE_ARGS(key)), text);
	}
	t.refusal = (struct errmsg){ "" };
	/* sets t.refusal */
	(void)labelled_routes(&t.arena, spec, &(struct strings){ 0 }, &t.refusal);
	load_own_routes(1);
}

static const struct lb_pool *find_route_pool(const char *host, const char *path, uint16_t port)
{
	struct lb_question q = { .host = slice_of(host), .path = slice_of(path), .at.port = port };
	struct http_message request;

	q.at.kind = port == HTTPS_PORT ? LB_HTTPS : LB_HTTP;
	message_init(&request);
	message_set_part(&request, HTTP_METHOD, SLICE("GET"));
	message_set_part(&request, HTTP_TARGET, q.path);
	q.request = &request;
	const struct lb_pool *p = router_find(&t.router, &q);

	message_done(&request);
	return p;
}

/* Returns the text of the route that gets the request at port 80. */
static const char *find_route_text(const char *host, const char *path)
{
	const struct lb_pool *p = find_route_pool(host, path, HTTP_PORT);

	return p ? p->route->text : "";
}

/* Returns the text of the route of that name, or "". */
static const char *find_named_text(const char *name)
{
	for (uint32_t i = 0; i < t.routes.texts.count; i++)
		if (strstr(t.routes.texts.items[i], arena_printf(&t.arena, "name=%s\n", name)))
			return t.routes.texts.items[i];
	return "";
}

TEST(a_further_route_has_the_password_only_after_a_deploy)
{
	begin_inheritance_test();
	deploy_own_routes(LOCKED API);
	CHECK(strstr(find_route_text("a.test", "/api/x"), "name=s.api\n"));
	CHECK(strstr(find_route_text("a.test", "/api/x"), ANN));
	CHECK_INT(t.routes.inherited.count, 1);
	CHECK_STR(t.routes.inherited.items[0], "route s.api inherits basic-auth from route s");
	load_own_routes(0);
	CHECK(strstr(find_route_text("a.test", "/api/x"), "name=s.api\n"));
	CHECK(!strstr(find_route_text("a.test", "/api/x"), ANN));
}

TEST(a_further_route_inherits_and_drops_each_kind_of_guard)
{
	static const char *const guards[][3] = {
		{ "allow", "192.0.2.1" },
		{ "basic-auth", "users" },
		{ "basic-auth-users", ANN },
		{ "forward-auth", "http://192.0.2.1/" },
		{ "client-rate", "5" },
		{ "rate-limit", "7" },
		{ "body-limit", "1k" },
		{ "hsts", "max-age=9" },
		{ "cors-origin", "https://b.test" },
		{ "redirect-scheme", "https" },
		{ "response-header", "X-Frame-Options:DENY" },
		{ "certificate", "acme" },
		{ "trust", "192.0.2.2" },
		{ "accept-proxy", "192.0.2.3" },
		{ "client-limit", "3" },
		{ "header-timeout", "4s" },
		{ "request-header", "X-User:ann", "X-User:" },
	};

	begin_inheritance_test();
	for (size_t i = 0; i < sizeof(guards) / sizeof(*guards); i++) {
		const char *key = guards[i][0], *value = guards[i][2] ? guards[i][2] : guards[i][1];
		const char *labels =
			arena_printf(&t.arena, API "host=a.test %s=%s", key, guards[i][1]);

		deploy_own_routes(labels);
		CHECK(strstr(find_named_text("s.api"),
			     arena_printf(&t.arena, "%s=%s\n", key, value)));
		deploy_own_routes(arena_printf(&t.arena, "%s api.%s=off", labels, key));
		CHECK_STR(t.refusal.text, "");
		CHECK_STR(find_named_text("s.api"),
			  "port=8\nname=s.api\nmode=http\nhost=a.test\npath=/api\n");
	}
}

TEST(a_route_keeps_its_own_guard_and_gets_the_others)
{
	begin_inheritance_test();
	deploy_own_routes(LOCKED API "basic-auth-realm=x allow=::1 body-limit=1k "
				     "response-header=A:1 api.response-header=A:2 "
				     "api.body-limit=9k api.basic-auth-users=" BOB);
	const char *text = find_named_text("s.api");

	CHECK(strstr(text, BOB) && !strstr(text, ANN) && !strstr(text, "realm"));
	CHECK(strstr(text, "allow=::1\n") && strstr(text, "=9k") && !strstr(text, "=1k"));
	CHECK(strstr(text, "A:1") && strstr(text, "A:1") < strstr(text, "A:2"));
}

TEST(a_route_inherits_whatever_the_names_hosts_and_ports_are)
{
	static const char *const cases[] = {
		"z.host=a.test z.allow=::1 api.host=a.test api.path=/api",
		"a.host=a.test a.allow=::1 api.host=a.test api.path=/api",
		"host=a.test,b.test allow=::1 api.host=b.test,c.test api.path=/api",
		"host=*.test allow=::1 api.host=a.test",
		"host=a.test allow=::1 api.host=*.test api.path=/api",
		"host=a.test allow=::1 api.path=/api",
		"host=a.test allow=::1 certificate=acme api.path=/api",
		"allow=::1 api.host=a.test api.path=/api",
		"allow=::1 api.exact-path=/api",
		"z.path=/api z.allow=::1 api.exact-path=/api",
		"z.path=/admin z.allow=::1 api.host=a.test",
		"z.host=a.test z.allow=::1 api.host=a.test api.method=PUT",
		"z.path=/admin z.priority=1 z.allow=::1 api.priority=2",
		"host=a.test allow=::1 api.host=a.test api.listen=:8080",
		"listen-tls=:443 certificate=site allow=::1 api.path=/api",
		"host=a allow=::1 m.host=a,b m.path=/m api.host=b api.path=/m/x",
	};

	begin_inheritance_test();
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		deploy_own_routes(cases[i]);
		CHECK_STR(strstr(find_named_text("s.api"), "allow=::1\n") ? "" : cases[i], "");
	}
	deploy_own_routes("host=a.test path=/api z.host=a.test z.allow=::1");
	CHECK(strstr(find_named_text("s"), "allow=::1\n"));
}

TEST(a_route_that_takes_no_guarded_request_inherits_nothing)
{
	static const char *const cases[] = {
		"host=b.test allow=::1 " API,
		"host=*.a.test allow=::1 " API,
		"host=a.test path=/apiary allow=::1 " API,
		"host=a.test path=/admin allow=::1 api.host=a.test",
		"z.host=a.test z.allow=::1 api.port=9",
		"host=a.test allow=::1 api.listen=:9100",
		"z.host=a.test z.listen=:8443 z.allow=::1 " API,
	};

	begin_inheritance_test();
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		deploy_own_routes(cases[i]);
		CHECK(*find_named_text("s.api"));
		CHECK_STR(t.routes.inherited.count ? cases[i] : "", "");
	}
}

TEST(the_nearest_of_nested_routes_lends_its_guards)
{
#define INNER "a.host=a.test a.path=/api/x "
	begin_inheritance_test();
	deploy_own_routes(LOCKED API INNER "allow=::1 api.basic-auth-users=" BOB);
	CHECK(strstr(find_named_text("s.a"), BOB) && !strstr(find_named_text("s.a"), ANN));
	CHECK(strstr(find_named_text("s.a"), "allow=::1\n"));
	deploy_own_routes(LOCKED API INNER "api.basic-auth=off");
	CHECK(!strstr(find_named_text("s.a"), ANN));
	deploy_own_routes(LOCKED API INNER "api.basic-auth=off api.method=GET");
	CHECK(strstr(find_named_text("s.a"), ANN));
}

TEST(a_route_with_two_different_passwords_to_inherit_is_closed)
{
#define TWO LOCKED "b.host=b.test b.basic-auth-users=" BOB " api.host=a.test,b.test api.path=/api "
	begin_inheritance_test();
	deploy_own_routes(TWO "api.allow=::/0");
	CHECK(strstr(t.routes.unguarded, "route s.api is closed"));
	const struct lb_route *closed = find_route_pool("b.test", "/api", HTTP_PORT)->route;

	CHECK_STR(closed->set.name, "s.api");
	CHECK(closed->allow.count == 1 && !route_network(&closed->allow, IP_LOOPBACK_V6));
	deploy_own_routes(TWO "api.basic-auth=users");
	CHECK(!t.routes.unguarded && !strstr(find_named_text("s.api"), "allow"));
}

TEST(a_route_gets_the_lowest_limit_of_its_owners)
{
	begin_inheritance_test();
	deploy_own_routes("host=a.test body-limit=2k client-rate=1 b.host=b.test b.body-limit=1k "
			  "b.client-rate=2 api.host=a.test,b.test api.path=/api");
	const struct lb_settings *set = &find_route_pool("a.test", "/api", HTTP_PORT)->route->set;

	CHECK(set->body_limit.value == 1024 && set->client_rate.value == 1);
}

TEST(an_inherited_password_travels_with_the_owners_tls)
{
	begin_inheritance_test();
	deploy_own_routes(LOCKED API "certificate=site listen-tls=:443");
	CHECK_STR(find_route_pool("a.test", "/api", HTTPS_PORT)->route->set.name, "s.api");
	CHECK(!find_route_pool("a.test", "/api", HTTP_PORT));
	deploy_own_routes(LOCKED API "certificate=site redirect=false api.certificate=own");
	CHECK(!strstr(find_named_text("s.api"), "site"));
	CHECK(!strstr(find_named_text("s.api"), "redirect"));
}

TEST(tls_does_not_pass_through_a_password_unless_the_route_drops_it)
{
#define PASSING LOCKED "hsts=max-age=9 api.host=a.test api.passthrough=true "
	begin_inheritance_test();
	deploy_own_routes(PASSING);
	CHECK(!*find_named_text("s.api") && strstr(t.routes.unguarded, "route s.api is closed"));
	deploy_own_routes(PASSING "api.basic-auth=off");
	CHECK(*find_named_text("s.api") && !t.routes.unguarded);
}

TEST(an_empty_guard_with_nothing_to_drop_is_refused)
{
	static const char *const cases[] = {
		"host=a.test basic-auth-users=",
		"host=a.test " API "api.basic-auth-users=",
		LOCKED API "api.allow=",
		LOCKED "ghost.basic-auth-users=",
		"traefik.enable=true traefik.http.routers.r.rule=Host(`a`) allow=::1 r.allow=",
	};

	begin_inheritance_test();
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		deploy_own_routes(cases[i]);
		CHECK_STR(strstr(t.refusal.text, "is empty") ? "" : cases[i], "");
	}
	deploy_own_routes(LOCKED API "api.basic-auth-realm=");
	CHECK(*t.refusal.text);
}

TEST(a_router_inherits_nothing_from_another_router)
{
#define R "traefik.http.routers."
	begin_inheritance_test();
	deploy_own_routes("traefik.enable=true " R "all.rule=Host(`a`) " R "all.middlewares=m " R
			  "open.rule=Host(`a`)~&&~Path(`/ping`) "
			  "traefik.http.middlewares.m.ipallowlist.sourcerange=::1");
	CHECK(strstr(find_route_text("a", "/"), "allow=::1"));
	CHECK(strstr(find_route_text("a", "/ping"), "name=s.open"));
	CHECK(!strstr(find_route_text("a", "/ping"), "allow"));
}

static const char *draw_route_labels(struct rng *rng, const char *name)
{
	static const char *const choices[][8] = {
		{ "port=8", "host=a.test", "host=*.test", "host=a.test,b.test", "host=b.test",
		  "port=8", "host=a.test", "host=*.test,other" },
		{ "port=8", "path=/a", "path=/a*", "path=/a/b,/c", "exact-path=/a", "path=/",
		  "path=/a/", "path=/a/*" },
		{ "port=8", "port=8", "method=GET", "priority=1", "priority=2", "port=8",
		  "when=path~b", "when=!host~^b" },
	};
	const char *labels = "";

	for (size_t i = 0; i < sizeof(choices) / sizeof(*choices); i++)
		labels = arena_printf(&t.arena, "%s%s%s ", labels, name,
				      choices[i][rng_below(rng, 8)]);
	return labels;
}

TEST(no_further_route_opens_a_request_that_a_guarded_route_would_take)
{
	static const char *const names[] = { "", "a.", "z." };
	static const char *const hosts[] = { "a.test", "b.test", "c.test", "other" };
	static const char *const paths[] = { "/", "/a", "/ab", "/a/b", "/a/b/c", "/c", "/a/" };
	enum { HOSTS = 4, REQUESTS = HOSTS * 7 };
	uint32_t guarded = 0;
	struct rng rng;

	begin_inheritance_test();
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		bool is_guarded[REQUESTS];

		rng_init(&rng, seed);
		const char *labels =
			arena_printf(&t.arena, "%s%sallow=::1 ",
				     draw_route_labels(&rng, names[seed % 3]), names[seed % 3]);

		deploy_own_routes(labels);
		for (int i = 0; i < REQUESTS; i++)
			is_guarded[i] =
				find_route_pool(hosts[i % HOSTS], paths[i / HOSTS], HTTP_PORT);
		labels = arena_printf(&t.arena, "%s%s%s", labels,
				      draw_route_labels(&rng, names[(seed + 1) % 3]),
				      draw_route_labels(&rng, names[(seed + 2) % 3]));
		deploy_own_routes(labels);
		for (int i = 0; i < REQUESTS; i++) {
			const struct lb_pool *p =
				find_route_pool(hosts[i % HOSTS], paths[i / HOSTS], HTTP_PORT);

			guarded += is_guarded[i];
			CHECK_STR(is_guarded[i] && !p->guard ? labels : "", "");
		}
	}
	CHECK(guarded > SEEDS);
}
