/* A route that takes over another route's requests must keep that route's restrictions, whichever
 * services or stacks own the two routes. Each test goes through the product's table of
 * restrictions, deploys through the API, and asks lb's router which settings apply to a request. */
#include "api_fake.h"
#include "applets/lb/routing/lb.h"
#include "applets/lib/routes/restrictions.h"
#include "unit.h"

/* Labels are written as "KEY=VALUE;KEY=VALUE". A key without "swarmbox." or "traefik." at its start
 * gets "swarmbox.http.". */
#define SITE  "port=8;host=a.test;swarmbox.routes.share=*;"
#define API   "api.port=8;api.host=a.test;api.path=/api;"
#define OWNER "shop_web"

enum { PLAIN_PORT = 80 };

static struct {
	struct api_fake api;
	struct lb lb;
	bool is_open;
} heirs;

#define TEXT(...) arena_printf(&heirs.api.arena, __VA_ARGS__)

static void set_heirs_level(uint32_t level)
{
	api_fake_put(&heirs.api, OBJECT_CLUSTER,
		     TEXT("{\"ID\":\"cluster1\",\"Version\":{\"Index\":%ju},\"SwarmboxLevel\":%u,"
			  "\"Spec\":{\"Name\":\"default\",\"Labels\":{"
			  "\"swarmbox.exclusive-hosts\":\"true\","
			  "\"swarmbox.traefik-labels\":\"follow\"}}}",
			  state_cluster(&heirs.api.state)->meta.version, level));
}

static void end_heirs_swarm(void)
{
	if (!heirs.is_open)
		return;
	lb_done(&heirs.lb);
	api_fake_done(&heirs.api);
	heirs.is_open = false;
}

static void renew_heirs_swarm(void)
{
	end_heirs_swarm();
	api_fake_init(&heirs.api);
	lb_init(&heirs.lb);
	heirs.is_open = true;
	set_heirs_level(LEVEL_OWN);
	/* require-tls13 needs a node of this level, with OpenSSL. */
	api_fake_put(&heirs.api, OBJECT_NODE,
		     TEXT("{\"ID\":\"node1\",\"Version\":{\"Index\":%ju},\"Spec\":{\"Role\":"
			  "\"manager\"},\"Status\":{\"State\":\"ready\"},\"Description\":{"
			  "\"Hostname\":\"host1\",\"SwarmboxLevel\":%u,\"SwarmboxOpenSSL\":true}}",
			  state_node(&heirs.api.state, "node1")->meta.version, LEVEL_OWN));
}

static void begin_heirs_swarm(void)
{
	unit_after_test(end_heirs_swarm);
	renew_heirs_swarm();
}

static const struct service *find_heirs_service(const char *name)
{
	return state_find_name(&heirs.api.state, OBJECT_SERVICE, name);
}

/* Returns a service's spec as JSON. The part of the name before '_' is its stack; a name without
 * '_' is outside stacks. */
static const char *write_heirs_spec(const char *name, const char *labels, const char *more)
{
	const char *json = strchr(name, '_') ? TEXT("\"com.docker.stack.namespace\":\"%.*s\"",
						    (int)strcspn(name, "_"), name) :
					       "\"plain\":\"yes\"";

	for (struct slice rest = slice_of(labels); rest.len;) {
		struct slice value = slice_cut(&rest, ';'), key = slice_cut(&value, '=');
		const bool is_whole =
			slice_has_prefix(key, "swarmbox.") || slice_has_prefix(key, "traefik.");

		json = TEXT("%s,\"%s%.*s\":\"%.*s\"", json, is_whole ? "" : "swarmbox.http.",
			    SLICE_ARGS(key), SLICE_ARGS(value));
	}
	return TEXT("{\"Name\":\"%s\",\"Labels\":{%s},"
		    "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"i\"}}%s}",
		    name, json, more);
}

/* Creates or updates the service, and returns the answer. Every other request is a batch, as from
 * `up` or `stack deploy`. */
static const char *send_heirs_spec(const char *name, const char *query, const char *spec)
{
	const struct service *s = find_heirs_service(name);
	const char *path =
		s ? TEXT("/services/%s/update?version=%ju%s", s->meta.id, s->meta.version, query) :
		    "/services/create";

	if (heirs.api.request % 2)
		api_fake_call(&heirs.api, "POST", path, spec);
	else
		api_fake_call(
			&heirs.api, "POST", "/swarm/batch",
			TEXT("{\"Requests\":[{\"Method\":\"POST\",\"Path\":\"%s\",\"Body\":%s}]}",
			     path, spec));
	return TEXT("%s", heirs.api.body);
}

static void check_heirs_text(const char *text)
{
	CHECK_STR(text, "");
}

static const char *deploy_heir(const char *name, const char *labels)
{
	const char *answer = send_heirs_spec(name, "", write_heirs_spec(name, labels, ""));

	check_heirs_text(heirs.api.status < 300 ? "" : answer);
	return answer;
}

/* Returns the refusal of a single request and of a batch; "" if one of them is accepted. */
static const char *refuse_heir(const char *name, const char *labels)
{
	const char *answer = "";

	for (int i = 0; i < 2; i++) {
		answer = send_heirs_spec(name, "", write_heirs_spec(name, labels, ""));
		if (heirs.api.status != 400)
			return "";
	}
	return answer;
}

TEST(a_route_that_requires_tls13_is_refused_while_a_node_cannot_enforce_that)
{
	begin_heirs_swarm();
	set_heirs_level(LEVEL_OLDEST);
	CHECK(strstr(refuse_heir(OWNER, SITE "require-tls13=true"), "level 8"));
	set_heirs_level(LEVEL_OWN);
	api_fake_put(&heirs.api, OBJECT_NODE,
		     "{\"ID\":\"n2\",\"Description\":{\"Hostname\":\"old\",\"SwarmboxLevel\":7}}");
	CHECK(strstr(refuse_heir(OWNER, SITE "require-tls13=true"), "node old is too old"));
	deploy_heir(OWNER, SITE "require-tls13=false");
}

static const char *ask_heirs_health(void)
{
	api_fake_call(&heirs.api, "GET", "/swarm/health", nullptr);
	return TEXT("%s", heirs.api.body);
}

static void load_heirs_lb(void)
{
	struct netmap_feed feed;
	uint64_t version = 0;
	struct netmap map;

	netmap_init(&feed);
	netmap_run(&feed, &heirs.api.state);
	lb_begin(&heirs.lb);
	for (const struct netmap_record *r = netmap_after(&feed, 0); r;
	     r = netmap_next(r, &version)) {
		const char *text = netmap_text(r, "node1", &heirs.api.arena);

		CHECK_INT(netmap_parse(&heirs.api.arena, slice_of(text), &map, nullptr), 0);
		map.node = "node1";
		lb_update(&heirs.lb, &map);
	}
	lb_settle(&heirs.lb, nullptr);
	netmap_done(&feed);
}

/* Returns the pool of the request PUT PATH at port 80. */
static const struct lb_pool *find_heirs_pool(const char *host, const char *path)
{
	struct lb_question q = { .host = slice_of(host),
				 .path = slice_of(path),
				 .at.port = PLAIN_PORT };
	struct http_message request;

	load_heirs_lb();
	message_init(&request);
	message_set_part(&request, HTTP_METHOD, SLICE("PUT"));
	message_set_part(&request, HTTP_TARGET, q.path);
	q.request = &request;
	const struct lb_pool *p = router_find(&heirs.lb.router, &q);

	message_done(&request);
	return p;
}

/* Returns true if lb applies the restriction to a pool, as its middlewares read it. */
static bool does_pool_apply(const struct lb_pool *p, const char *name)
{
	const struct restriction *r = restrictions_find(slice_of(name));

	check_heirs_text(p && !p->rival ? "" : "no pool serves the request");
	if (!p)
		return false;
	if (r->traits & RESTRICTION_PROTECTS)
		return p->guard && restrictions_is_set(r, &p->guard->route->set);
	return restrictions_is_set(r, &p->route->set);
}

static bool is_api_under(const char *name)
{
	return does_pool_apply(find_heirs_pool("a.test", "/api/x"), name);
}

static const char *write_restriction(const struct restriction *r)
{
	return TEXT("%s=%s;", r->settings[0].name, r->example);
}

/* The services that own the more specific route, one in each run. */
static const char *const takers[] = { OWNER, "shop_api", "other_api", "plain" };

/* Deploys a site and a further route, in either order. */
static void deploy_site_and_taker(const char *site, const char *taker, const char *route,
				  bool is_site_first)
{
	renew_heirs_swarm();
	if (strcmp(taker, OWNER) == 0) {
		deploy_heir(OWNER, TEXT("%s%s", site, route));
		return;
	}
	if (is_site_first)
		deploy_heir(OWNER, site);
	deploy_heir(taker, route);
	if (!is_site_first)
		deploy_heir(OWNER, site);
}

static void check_taken_request(const struct restriction *r, const char *site, const char *route)
{
	for (size_t i = 0; i < 2 * sizeof(takers) / sizeof(*takers); i++) {
		const char *taker = takers[i / 2];

		deploy_site_and_taker(site, taker, route, i % 2);
		const struct lb_pool *p = find_heirs_pool("a.test", "/api/x");
		const char *what = TEXT("%s in %s after %s, order %zu", route, taker, site, i % 2);

		CHECK_STR(p ? p->route->set.name : what, TEXT("%s.api", taker));
		CHECK_STR(does_pool_apply(p, r->name) ? "" : what, "");
	}
}

TEST(no_more_specific_route_of_any_service_or_stack_passes_a_restriction)
{
	static const char *const cases[][2] = {
		{ SITE, API },
		{ SITE, "api.port=8;api.host=a.test;api.exact-path=/api/x;" },
		{ SITE, "api.port=8;api.host=a.test;api.method=PUT;" },
		{ SITE, "api.port=8;api.host=c.test,a.test;api.path=/api*;" },
		{ SITE "priority=1;", API "api.priority=2;" },
		{ "port=8;host=*.test;", "api.port=8;api.host=a.test;" },
	};
	char site[200];

	begin_heirs_swarm();
	for (const struct restriction *r = restrictions_table; r->name; r++)
		for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
			/* A port's limit holds for all its routes, whichever one sets it. */
			if (!(r->traits & RESTRICTION_GUARDS) || r->traits & RESTRICTION_OF_PORT)
				continue;
			/* Copy the text, because each new swarm of the test has its own arena. */
			const char *text = TEXT("%s%s", cases[i][0], write_restriction(r));

			memcpy(site, text, strlen(text) + 1);
			check_taken_request(r, site, cases[i][1]);
		}
}

TEST(off_drops_each_setting_of_the_own_stack_and_none_of_another)
{
	char site[200], route[200];

	begin_heirs_swarm();
	for (const struct restriction *r = restrictions_table; r->name; r++)
		for (size_t i = 0; r->example && i < sizeof(takers) / sizeof(*takers); i++) {
			const bool is_own = slice_has_prefix(slice_of(takers[i]), "shop_");
			const char *a = TEXT(SITE "%s", write_restriction(r));
			const char *b = TEXT(API "api.%s=off;", r->settings[0].name);

			memcpy(site, a, strlen(a) + 1);
			memcpy(route, b, strlen(b) + 1);
			deploy_site_and_taker(site, takers[i], API, true);
			CHECK_STR(is_api_under(r->name) ? "" : site, "");
			deploy_site_and_taker(site, takers[i], route, true);
			CHECK_INT(strstr(heirs.api.body, "drops only") != nullptr, !is_own);
			CHECK_STR(is_api_under(r->name) == !is_own ? "" : route, "");
		}
}

TEST(an_empty_value_of_any_setting_is_refused)
{
	begin_heirs_swarm();
	for (const struct option *o = route_options + ROUTE_PROCESS_OPTIONS; o->name; o++) {
		const struct restriction *r = restrictions_find_droppable(slice_of(o->name));
		const char *site = TEXT(SITE "%s", r ? write_restriction(r) : "");
		const char *key = TEXT("api.%s", o->name);

		if (strstr(API, TEXT("%s=", key)))
			continue;
		const char *word = r ? TEXT("%s is empty", key) : "label swarmbox.http.api.";

		CHECK(strstr(refuse_heir(OWNER, TEXT("%s" API "%s=", site, key)), word));
		CHECK(strstr(refuse_heir("plain", TEXT(API "%s= ", key)), word));
		CHECK(*refuse_heir("plain", TEXT("swarmbox.tcp.listen=:53;swarmbox.tcp.port=8;"
						 "swarmbox.tcp.weight=1;swarmbox.tcp.%s=",
						 o->name)));
	}
	CHECK(strstr(refuse_heir(OWNER, SITE "allow=::1;" API "api.allow="),
		     "api.allow is empty, as from a variable that is not set"));
}

TEST(routes_with_the_same_conditions_keep_each_others_restrictions)
{
#define MANY "weight=2;check=tcp;slow-start=1s;access-log=json;balance=source;"
#define TCP  "swarmbox.tcp.listen=:53;swarmbox.tcp.port=8;"
	begin_heirs_swarm();
	for (const struct restriction *r = restrictions_table; r->name; r++) {
		if (!(r->traits & RESTRICTION_GUARDS))
			continue;
		deploy_heir(OWNER, TEXT(SITE "%s", write_restriction(r)));
		deploy_heir("shop_canary", SITE MANY);
		CHECK_STR(is_api_under(r->name) ? "" : r->name, "");
	}
	deploy_heir(OWNER, TCP "swarmbox.tcp.client-rate=1");
	deploy_heir("shop_canary", TCP "swarmbox.tcp.check=tcp;swarmbox.tcp.balance=source");
	load_heirs_lb();
	CHECK(does_pool_apply(map_first(&heirs.lb.router.pools)->value, "client-rate"));
}

TEST(a_canary_below_a_site_gets_the_protection_of_its_own_pool)
{
	begin_heirs_swarm();
	deploy_heir(OWNER, SITE "basic-auth=users");
	deploy_heir("shop_api", API "api.allow=::1");
	deploy_heir("shop_canary", API);
	CHECK(is_api_under("allow") && is_api_under("basic-auth"));
	deploy_heir("shop_api", API "api.allow=::1;api.basic-auth=off");
	CHECK(is_api_under("allow") && !is_api_under("basic-auth"));
}

TEST(the_nearest_route_lends_also_from_between_two_routes_of_one_service)
{
	begin_heirs_swarm();
	deploy_heir(OWNER, SITE "allow=::/0;x.port=8;x.host=a.test;x.path=/api/x");
	deploy_heir("shop_api", API "api.allow=::1");
	const struct lb_settings *set = &find_heirs_pool("a.test", "/api/x")->route->set;

	CHECK_STR(set->name, "shop_web.x");
	CHECK(set->allow.count == 1 && strings_have(&set->allow, "::1"));
	deploy_heir("shop_api", API "api.allow=off");
	CHECK(!is_api_under("allow"));
}

TEST(off_does_not_drop_what_the_own_stack_has_from_another)
{
	begin_heirs_swarm();
	deploy_heir("all_web", "port=8;host=*.test;allow=::1");
	deploy_heir(OWNER, SITE);
	deploy_heir("shop_api", API "api.allow=off");
	CHECK(is_api_under("allow"));
	deploy_heir("all_web", "port=8;host=*.test;allow=::1;when=!host ^a[.]");
	CHECK(!is_api_under("allow"));
}

TEST(a_route_that_takes_no_request_of_another_service_inherits_nothing)
{
	static const char *const sites[][2] = {
		{ "shop_web", "port=8;host=b.test;" },
		{ "shop_web", SITE "path=/admin;" },
		{ "shop_web", SITE "path=/api/admin;" },
		{ "shop_web", SITE "listen=:8080;" },
		{ "other_web", "port=8;" },
	};

	begin_heirs_swarm();
	for (size_t i = 0; i < sizeof(sites) / sizeof(*sites); i++) {
		renew_heirs_swarm();
		deploy_heir(sites[i][0], TEXT("%sallow=::1", sites[i][1]));
		CHECK(!strstr(deploy_heir("shop_api", API), "inherits"));
		CHECK(!is_api_under("allow"));
	}
}

TEST(a_wildcards_tls_and_headers_come_only_with_its_protection)
{
#define WILD "port=8;host=*.test;certificate=site;hsts=max-age=9;trust=::2;body-limit=1k;"
	begin_heirs_swarm();
	deploy_heir("all_web", WILD);
	deploy_heir("shop_api", API);
	CHECK(is_api_under("body-limit") && !is_api_under("certificate") && !is_api_under("hsts"));
	CHECK(strstr(deploy_heir("all_web", WILD "basic-auth=users"), "shop_api.api inherits"));
	CHECK(is_api_under("basic-auth") && is_api_under("certificate") && is_api_under("trust"));
}

TEST(an_heir_asks_the_server_that_its_owner_has_named)
{
	begin_heirs_swarm();
	deploy_heir(OWNER, SITE "forward-auth=http://auth/v");
	deploy_heir("shop_api", API "x.port=8;x.host=a.test;x.path=/api/x");
	CHECK_STR(find_heirs_pool("a.test", "/api")->route->asker,
		  find_heirs_service(OWNER)->meta.id);
	CHECK_STR(find_heirs_pool("a.test", "/api/x")->route->asker,
		  find_heirs_service(OWNER)->meta.id);
}

TEST(a_route_that_cannot_inherit_from_other_services_is_closed)
{
	begin_heirs_swarm();
	deploy_heir(OWNER, SITE "basic-auth=first");
	deploy_heir("shop_b", "port=8;host=b.test;basic-auth=second");
	CHECK(strstr(deploy_heir("shop_api", "port=8;host=a.test,b.test;path=/api"), "is closed"));
	CHECK(is_api_under("allow") && strstr(ask_heirs_health(), "route shop_api is closed"));
	CHECK(strstr(deploy_heir("shop_tls", "port=8;host=a.test;passthrough=true"), "is closed"));
	load_heirs_lb();
	CHECK(!heirs.lb.router.has_passthrough);
}

TEST(a_router_lends_to_swarmboxs_labels_and_inherits_nothing)
{
#define ROUTER(rule) "traefik.enable=true;traefik.http.routers.r.rule=" rule ";"
	begin_heirs_swarm();
	deploy_heir(OWNER, ROUTER("Host(`a.test`)") "traefik.http.routers.r.middlewares=m;"
						    "traefik.http.middlewares.m.ipallowlist."
						    "sourcerange=::1");
	deploy_heir("shop_api", API);
	CHECK(is_api_under("allow"));
	deploy_heir(OWNER, SITE "allow=::1");
	deploy_heir("shop_api", ROUTER("Host(`a.test`) && PathPrefix(`/api`)"));
	CHECK(!is_api_under("allow"));
	CHECK(*refuse_heir("shop_api", ROUTER("Host(`a.test`)") "r.allow=off"));
}

/* ---- services of 0.8 ---- */

static struct service *edit_heirs_service(const char *name)
{
	return (struct service *)(uintptr_t)find_heirs_service(name);
}

static void store_as_0_8(const char *name, const char *key, const char *value)
{
	struct service *s = edit_heirs_service(name);

	s->inherits_guards = 0;
	if (key)
		s->spec.labels = labels_with(&heirs.api.arena, &s->spec.labels, key, value);
}

TEST(a_stored_route_stays_open_until_its_next_deploy_which_says_so)
{
	begin_heirs_swarm();
	deploy_heir(OWNER, SITE "allow=::1");
	deploy_heir("shop_api", API);
	for (int i = 0; i < 2; i++) { /* once alone, and once in a batch */
		store_as_0_8("shop_api", nullptr, nullptr);
		CHECK(!is_api_under("allow"));
		CHECK(strstr(ask_heirs_health(),
			     "takes requests of route shop_web without its allow"));
		deploy_heir(OWNER, SITE "allow=::2");
		CHECK(!is_api_under("allow"));
		CHECK(strstr(deploy_heir("shop_api", API), "inherits allow from route shop_web"));
		CHECK(is_api_under("allow"));
	}
	CHECK(!strstr(deploy_heir("shop_api", API), "inherits"));
	CHECK(!strstr(ask_heirs_health(), "takes requests"));
}

TEST(a_new_restriction_is_refused_while_a_stored_route_would_pass_it)
{
	begin_heirs_swarm();
	deploy_heir(OWNER, SITE);
	deploy_heir("shop_api", API);
	store_as_0_8("shop_api", nullptr, nullptr);
	CHECK(strstr(refuse_heir(OWNER, SITE "allow=::1"), "swarmbox service update shop_api"));
	deploy_heir("shop_api", API);
	CHECK(strstr(deploy_heir(OWNER, SITE "allow=::1"), "shop_api.api inherits allow"));
}

TEST(a_stored_empty_value_keeps_its_meaning_until_a_deploy_and_after_a_rollback)
{
#define EMPTY SITE "allow=::1;" API "api.allow="
	begin_heirs_swarm();
	deploy_heir(OWNER, SITE "allow=::1;" API);
	store_as_0_8(OWNER, "swarmbox.http.api.allow", "");
	CHECK(!is_api_under("allow") && strstr(ask_heirs_health(), "api.allow is empty"));
	CHECK(strstr(refuse_heir(OWNER, EMPTY), "api.allow is empty"));
	send_heirs_spec(
		OWNER, "",
		write_heirs_spec(OWNER, EMPTY, ",\"Mode\":{\"Replicated\":{\"Replicas\":2}}"));
	CHECK_INT(heirs.api.status, 200);
	deploy_heir(OWNER, SITE "allow=::1;" API);
	CHECK(is_api_under("allow"));
	CHECK(strstr(send_heirs_spec(OWNER, "&rollback=previous", write_heirs_spec(OWNER, "", "")),
		     "api.allow is empty"));
	CHECK(heirs.api.status == 200 && !is_api_under("allow"));
}

TEST(a_stored_secret_with_the_name_off_stays_a_secret)
{
	begin_heirs_swarm();
	deploy_heir(OWNER, SITE);
	store_as_0_8(OWNER, "swarmbox.http.basic-auth", "off");
	CHECK(is_api_under("basic-auth"));
}

TEST(a_rollback_to_a_stored_route_opens_nothing)
{
	begin_heirs_swarm();
	deploy_heir("shop_api", API);
	deploy_heir("shop_api", "port=8;host=b.test");
	deploy_heir(OWNER, SITE "allow=::1");
	store_as_0_8("shop_api", nullptr, nullptr);
	CHECK(strstr(send_heirs_spec("shop_api", "&rollback=previous",
				     write_heirs_spec("shop_api", "", "")),
		     "inherits allow"));
	CHECK(is_api_under("allow"));
}

TEST(a_swarm_of_level_7_deploys_nothing_that_0_8_would_leave_open)
{
	begin_heirs_swarm();
	set_heirs_level(7);
	deploy_heir(OWNER, SITE "allow=::1");
	CHECK(strstr(refuse_heir("shop_api", API), "needs level 8"));
	CHECK(strstr(refuse_heir("shop_api", API "api.allow=off"), "needs level 8"));
	CHECK(strstr(refuse_heir(OWNER, EMPTY), "is empty"));
	deploy_heir("shop_api", API "api.allow=::1");
	CHECK(!find_heirs_service("shop_api")->inherits_guards);
	/* A service that already runs can be deployed again. */
	store_as_0_8(OWNER, "swarmbox.http.basic-auth", "users");
	deploy_heir("shop_api", API "api.allow=::2");
	deploy_heir("plain", "port=8;host=b.test;allow=::1;x.port=8;x.host=b.test;x.path=/x");
	store_as_0_8("plain", "swarmbox.http.x.allow", "");
	deploy_heir("plain",
		    "port=9;host=b.test;allow=::1;x.port=8;x.host=b.test;x.path=/x;x.allow=");
}
