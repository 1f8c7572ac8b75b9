/* How swarmbox's and Traefik's labels, on the service and on its container, combine into the routes
 * that lb serves. */
#include "applets/lb/routing/normal_path.h"
#include "applets/lb/routing/router.h"
#include "applets/lib/routes/redact.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/traefik/labels.h"
#include "base/rng.h"
#include "unit.h"

#define OWN	   "swarmbox.http."
#define R	   "traefik.http.routers."
#define M	   "traefik.http.middlewares."
#define RULE(rule) "traefik.enable=true\n" R "r.rule=" rule "\n"
#define OPEN	   RULE("Host(`a`)")
#define OFFICE	   M "m.ipallowlist.sourcerange=::1\n"
#define LOCK	   R "r.middlewares=m\n" OFFICE

enum { UPGRADED, DEPLOYED, SEEDS = 300 };

static struct {
	struct arena arena;
	struct lb_router router;
	struct labelled routes;
	const char *idle;
} t;

static void end_joined_test(void)
{
	router_done(&t.router);
	arena_done(&t.arena);
}

static void begin_joined_test(void)
{
	arena_init(&t.arena);
	router_init(&t.router);
	unit_after_test(end_joined_test);
}

/* Serves a service with one published port and these labels, one in each line. A leading '+' makes
 * a container label. */
static void serve_joined_labels(int when, const char *labels)
{
	struct port_config port = { .target_port = 8 };
	struct endpoint_spec endpoint = { .ports = { &port, 1 } };
	struct container_spec container = { 0 };
	struct service s = { .has_traefik_routes = 1, .has_joined_labels = when == DEPLOYED };
	struct traefik_shared shared = { 0 };
	struct arena *a = &t.arena;

	s.spec = (struct service_spec){ .name = "s", .endpoint_spec = &endpoint };
	s.spec.task_template.container_spec = &container;
	for (struct slice rest = slice_of(labels); rest.len;) {
		struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');
		struct labels *to = *key.data == '+' ? &container.labels : &s.spec.labels;

		*to = labels_with(a, to, arena_str(a, slice_skip(key, *key.data == '+')),
				  arena_str(a, value));
	}
	traefik_labels_share(a, &s.spec, &shared);
	traefik_labels_follow_chains(a, &shared);
	labelled_served(a, &s, &shared, &t.routes);
	t.idle = labelled_find_idle_guard(a, &s.spec, &shared, &t.routes);
	router_begin(&t.router);
	router_update(&t.router, &(struct netmap){ .id = "s",
						   .routes = t.routes.texts.items,
						   .route_count = t.routes.texts.count });
	router_settle(&t.router);
}

/* Returns the text of the route that serves the request, or "". */
static const char *find_joined_route(const char *host, const char *path)
{
	struct lb_question q = { .host = slice_of(host), .path = slice_of(path), .at.port = 80 };
	struct http_message request;

	message_init(&request);
	message_set_part(&request, HTTP_METHOD, SLICE("GET"));
	message_set_part(&request, HTTP_TARGET, q.path);
	q.request = &request;
	const struct lb_pool *p = router_find(&t.router, &q);

	message_done(&request);
	return p && !q.is_ambiguous ? (p->guard ? p->guard->route : p->route)->text : "";
}

static bool is_open_request(const char *host, const char *path)
{
	const char *text = find_joined_route(host, path);

	return *text && !strstr(text, "\nallow=::1\n");
}

/* Returns a random spelling of the path that has the same normal form. */
static const char *spell_path_randomly(struct rng *rng, const char *path)
{
	static const char *const slashes[] = { "/", "/", "//", "/./", "/%2e/", "/%2E//./" };
	const char *text = "";

	for (; *path; path++) {
		if (*path == '/')
			text = arena_printf(&t.arena, "%s%s", text, slashes[rng_below(rng, 6)]);
		else
			text = arena_printf(&t.arena, rng_chance(rng, 1, 4) ? "%s%%%02x" : "%s%c",
					    text, *path);
	}
	return text;
}

TEST(all_spellings_of_a_path_have_one_normal_form_and_one_route)
{
	static const char *const paths[] = { "/", "/admin", "/admin/x", "/a.b/", "/.git/x", "/x" };
	struct rng rng;

	begin_joined_test();
	serve_joined_labels(DEPLOYED,
			    RULE("!PathPrefix(`/admin`)") R "q.rule=Host(`a`) && Path(`/a.b/`)\n" R
							    "p.rule=Host(`a`) && PathPrefix(`/.`)");
	CHECK(strstr(find_joined_route("a", "/x"), "name=s.r."));
	CHECK(strstr(find_joined_route("a", "/.git"), "name=s.p."));
	for (int seed = 0; seed < SEEDS; seed++) {
		rng_init(&rng, (uint64_t)seed);
		const char *path = paths[seed % 6], *spelt = spell_path_randomly(&rng, path);

		for (enum normal_form form = NORMAL_DECODED; form <= NORMAL_ENCODED; form++)
			CHECK_STR(arena_str(&t.arena, normal_path(&t.arena, slice_of(spelt), form)),
				  path);
		CHECK_STR(find_joined_route("a", spelt), find_joined_route("a", path));
	}
}

TEST(a_router_takes_no_path_that_traefik_reads_as_another)
{
	begin_joined_test();
	serve_joined_labels(DEPLOYED, RULE("PathPrefix(`/pub/`)"));
	CHECK(is_open_request("a", "/pub/a%2Fb%25"));
	CHECK(!is_open_request("a", "/pub%2Fa") && !is_open_request("a", "/%2fpub/"));
	CHECK(!is_open_request("a", "/pub/.") && !is_open_request("a", "/pub/%"));
}

TEST(no_place_of_a_label_and_no_further_setting_opens_a_guarded_path)
{
	static const char *const guarded[] = {
		OPEN LOCK,
		OPEN OWN "allow=::1\n",
		OPEN OWN "r.allow=::1\n",
		OPEN OWN "host=a\n" OWN "allow=::1\n",
		OPEN LOCK OWN "path=/\n",
		OPEN R "r.middlewares=missing\n",
		OPEN OWN "when=!path ^/admin\n",
		OWN "host=a\n" OWN "allow=::1\n",
		RULE("Host(`a`) && !PathPrefix(`/admin`)"),
		RULE("PathPrefix(`/admin`)") LOCK OWN "host=a\n",
	};
	static const char *const further[] = { "port=8", "access-log=json", "body-limit=1m" };
	struct rng rng;

	begin_joined_test();
	for (size_t seed = 0; seed < SEEDS; seed++) {
		rng_init(&rng, seed);
		const char *base = guarded[seed % (sizeof(guarded) / sizeof(*guarded))];
		const char *all =
			arena_printf(&t.arena, "%s" OWN "%s", base, further[rng_below(&rng, 3)]);
		const char *placed = "", *path = spell_path_randomly(&rng, "/admin/");

		for (struct slice rest = slice_of(all); rest.len;)
			placed = arena_printf(&t.arena, "%s%s%s\n", placed,
					      rng_chance(&rng, 1, 2) ? "+" : "",
					      arena_str(&t.arena, slice_cut(&rest, '\n')));
		for (int when = UPGRADED; when <= DEPLOYED; when++) {
			serve_joined_labels(when, placed);
			CHECK_STR(is_open_request("a", path) || is_open_request("b", path) ?
					  placed :
					  "",
				  "");
		}
	}
}

TEST(an_upgrade_gives_routers_only_the_guards_and_a_deploy_all_settings)
{
	static const char labels[] =
		OPEN OWN "port=9\n" OWN "certificate=c\n" OWN "allow=::1\n" OWN "trust=::2";

	begin_joined_test();
	serve_joined_labels(UPGRADED, labels);
	CHECK_STR(strstr(find_joined_route("a", "/"), "port="), "port=8\nallow=::1\n");
	CHECK(*find_joined_route("b", "/") && !t.idle);
	serve_joined_labels(DEPLOYED, labels);
	CHECK_STR(strstr(find_joined_route("a", "/"), "port="),
		  "port=9\ncertificate=c\nallow=::1\ntrust=::2\n");
	CHECK(t.routes.texts.count == 1 && !t.idle && !t.routes.own_notes.count);
}

TEST(a_route_with_its_own_host_or_path_stays_beside_routers)
{
	begin_joined_test();
	for (int when = UPGRADED; when <= DEPLOYED; when++) {
		serve_joined_labels(when, OPEN OWN "host=b\n" OWN "allow=::1");
		CHECK(is_open_request("a", "/") && !is_open_request("b", "/"));
		serve_joined_labels(when, OPEN OWN "path=/admin\n" OWN "allow=::1");
		CHECK(is_open_request("a", "/") && !is_open_request("a", "/admin"));
		serve_joined_labels(when, OPEN LOCK OWN "host=b\n" OWN "path=/hook");
		CHECK(is_open_request("b", "/hook") && !is_open_request("a", "/"));
		CHECK(t.routes.own_notes.count && strstr(t.routes.own_notes.items[0], "only at"));
	}
}

#define USES(option) R "r.middlewares=m\n" M "m." option "\n"
#define LOGIN	     USES("basicauth.usersfile=/run/secrets/u")

TEST(no_own_route_opens_what_a_router_denies_on_its_host)
{
	/* Each row: the labels, and the setting that a route must have to serve /admin/x, or NULL
	 * if no route may serve it. */
	static const char *const routers[][2] = {
		{ OPEN LOGIN, "\nbasic-auth=u\n" },
		{ OPEN LOCK, "\nallow=::1\n" },
		{ RULE("PathRegexp(`^/ad`)") LOGIN, "\nbasic-auth=u\n" },
		{ RULE("HostRegexp(`^a`)") USES("ratelimit.average=1"), "\nrate-limit=1/" },
		{ OPEN USES("redirectregex.regex=admin") M "m.redirectregex.replacement=x\n",
		  "\nredirect-regex=" },
		{ OPEN R "r.middlewares=missing\n", NULL },
		{ RULE("Host(`a`) && !PathPrefix(`/admin`)"), NULL },
		{ RULE("Host(`a`) && ClientIP(`::1`)"), NULL },
		{ RULE("Host(`a`) && Header(`K`, `s`)"), NULL },
		{ RULE("Host(`a`) && Query(`k`, `s`)"), NULL },
		{ RULE("Host(`a`) && ClientIP(`::1`)") R "r.tls=true\n", NULL },
		{ RULE("Host(`a`) && Method(`PUT`)"), NULL },
	};
	static const char *const own[] = { "host=a",	     "host=a,b",
					   "path=/admin",    "exact-path=/admin/x",
					   "allow=::2",	     "basic-auth=v",
					   "rate-limit=9/s", "priority=99999999",
					   "method=GET",     "listen=80" };
	struct rng rng;

	begin_joined_test();
	for (size_t seed = 0; seed < (size_t)5 * SEEDS; seed++) {
		const char *const *router = routers[seed % (sizeof(routers) / sizeof(*routers))];
		const char *labels = router[0];

		rng_init(&rng, seed);
		for (size_t i = 0; i < sizeof(own) / sizeof(*own); i++)
			if (rng_chance(&rng, 1, 3))
				labels = arena_printf(&t.arena, "%s" OWN "%s\n", labels, own[i]);
		serve_joined_labels((int)rng_below(&rng, 2), labels);
		const char *text = find_joined_route(
			"a", rng_chance(&rng, 1, 2) ? "/admin/x" :
						      spell_path_randomly(&rng, "/admin/x"));

		CHECK_STR(*text && !(router[1] && strstr(text, router[1])) ? labels : "", "");
	}
}

TEST(an_own_route_within_a_router_serves_with_the_guards_of_both)
{
	begin_joined_test();
	serve_joined_labels(UPGRADED, OPEN LOGIN OWN "host=a\n" OWN "path=/x\n" OWN "allow=::1");
	const char *text = find_joined_route("a", "/x");

	CHECK(strstr(text, "name=s\n") && strstr(text, "allow=::1") && strstr(text, "auth=u"));
	CHECK(!t.idle);
	serve_joined_labels(UPGRADED, RULE("Host(`a`) && PathPrefix(`/x`)") LOCK OWN "host=a");
	CHECK(is_open_request("a", "/") && !is_open_request("a", "/x"));
	serve_joined_labels(UPGRADED, RULE("Host(`a`) && Query(`k`, `s`)") OWN "port=8");
	CHECK(!is_open_request("b", "/"));
	serve_joined_labels(UPGRADED, OPEN LOCK OWN "host=a\n" OWN "passthrough=true");
	CHECK(!t.router.has_passthrough && t.idle);
}

TEST(a_guard_for_one_host_leaves_the_other_hosts_of_a_router_open)
{
	begin_joined_test();
	serve_joined_labels(UPGRADED, RULE("(Host(`a`) || Host(`b`)) && PathPrefix(`/x`)") OWN
			    "host=b\n" OWN "allow=::1");
	CHECK(is_open_request("a", "/x") && !t.idle);
	CHECK(strstr(find_joined_route("b", "/x"), "\nallow=::1\n"));
}

TEST(an_upgrade_gives_routers_the_limit_of_connections)
{
	begin_joined_test();
	serve_joined_labels(UPGRADED, OPEN OWN "client-limit=2");
	CHECK(strstr(find_joined_route("a", "/"), "\nclient-limit=2\n"));
}

TEST(a_guard_that_does_not_apply_is_named)
{
	static const char *const cases[][2] = {
		{ OPEN OFFICE, "middleware m applies to no route" },
		{ OPEN OFFICE M "c.chain.middlewares=m", "middleware m applies to no route" },
		{ OPEN LOCK OWN "allow=::2", "route s.r.traefik, which has its own" },
		{ RULE("Host(`a`) && !Path(`/x`)") OWN "host=a", "route s gets no request that" },
		{ OPEN OWN "typo.allow=::1", "typo.allow applies to no route" },
		{ OPEN OWN "typo.port=8\n" OWN "typo.allow=::1", "typo.allow applies to no route" },
		{ OWN "api.host=a\n" OWN "allow=::1", "http.allow applies to no route" },
		{ OWN "allow=::1\n+" OWN "allow=::2", "of the container has no effect" },
		{ OWN "host=a\n+" OWN "allow=office", "is not a network" },
		{ OWN "passthrough=true\n+" OWN "allow=::1", "cannot apply with passthrough" },
	};

	begin_joined_test();
	for (size_t i = 0; i < 2 * sizeof(cases) / sizeof(*cases); i++) {
		serve_joined_labels((int)(i % 2), cases[i / 2][0]);
		CHECK_STR(t.idle && strstr(t.idle, cases[i / 2][1]) ? "" : cases[i / 2][0], "");
		CHECK(!strstr(find_joined_route("a", "/"), "::2"));
	}
	serve_joined_labels(DEPLOYED,
			    OPEN OFFICE M "c.chain.middlewares=M@swarm\n" R "r.middlewares=c");
	CHECK(!t.idle);
}

TEST(only_labels_with_credentials_are_hidden)
{
	static const char *const cases[] = {
		"+" OWN "a.basic-auth-users=a:b",
		"+" OWN "header=X-Key: k",
		"+" OWN "when=!header:X k",
		"+" M "m.digestAuth.Users=a:b:c",
		"+" M "m.headers.customRequestHeaders.X-Key=k",
		"+" R "r.rule=Host(`h`) && HEADER (`a`, `k`)",
		"+" OWN "check=/health?token=k",
		"+" OWN "forward-auth=http://auth?k",
		"+traefik.http.services.s.loadbalancer.healthcheck.path=/h?key=k",
		"+traefik.http.services.s.loadbalancer.server.url=http://u:k@h",
		"+traefik.frontend.headers.customRequestHeaders=X-Key:k",
		"+any.label=postgres://u:k@h/db",
		"-" OWN "check=/@health",
		"-" M "m.redirectregex.regex=http://a/b?",
		"-" R "r.rule=Host(`header.test`)",
		"-" R "users.middlewares=basicauth",
		"-" R "plugin.middlewares=m",
		"-" M "basicauth.basicauth.realm=x",
		"-" M "m.headers.customRequestHeaders.X-Key=",
		"-" OWN "basic-auth-header=X-User",
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct slice value = slice_of(cases[i] + 1), key = slice_cut(&value, '=');

		CHECK_STR(redact_is_due(key, value) == (*cases[i] == '+') ? "" : cases[i], "");
	}
}
