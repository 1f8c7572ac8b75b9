/* Which stack receives a host's requests, and which service a port: what deploys and `health`
 * report, and how lb reads the records. */
#include "api_fake.h"
#include "applets/lb/routing/auth_servers.h"
#include "applets/lb/routing/lb.h"
#include "applets/lib/routes/defaults.h"
#include "unit.h"

#define OWN(key, value) ",'swarmbox.http." key "':'" value "'"
#define HOST(name)	OWN("port", "8") OWN("host", name)
#define RULE(rule)	",'traefik.enable':'true','traefik.http.routers.r.rule':'" rule "'"
#define USES(name)	",'traefik.http.routers.r.middlewares':'" name "'"
#define SHARE(stacks)	",'swarmbox.routes.share':'" stacks "'"
#define EXCLUSIVE	"'swarmbox.exclusive-hosts':'true'"
#define FOLLOW		"'swarmbox.traefik-labels':'follow'"
#define PORT(more)	"{'TargetPort':80,'PublishedPort':80" more "}"

static struct api_fake fake;
static struct lb lb;

static const char *with_double_quotes(char *json)
{
	for (char *at = strchr(json, '\''); at; at = strchr(at, '\''))
		*at = '"';
	return json;
}

#define JSON(...) with_double_quotes(arena_printf(&fake.arena, __VA_ARGS__))

static void set_claims_swarm(const char *labels)
{
	api_fake_put(&fake, OBJECT_NODE,
		     JSON("{'ID':'node1','Version':{'Index':%ju},'Description':{"
			  "'Hostname':'host1','SwarmboxVersion':'v','SwarmboxLevel':%d}}",
			  state_node(&fake.state, "node1")->meta.version, LEVEL_OWN));
	api_fake_put(&fake, OBJECT_CLUSTER,
		     JSON("{'ID':'cluster1','Version':{'Index':%ju},'SwarmboxLevel':%d,"
			  "'Spec':{'Name':'default','Labels':{" FOLLOW "%s%s}}}",
			  state_cluster(&fake.state)->meta.version, LEVEL_OWN, *labels ? "," : "",
			  labels));
}

static void end_claims_swarm(void)
{
	lb_done(&lb);
	api_fake_done(&fake);
}

static void begin_claims_swarm(const char *labels)
{
	api_fake_init(&fake);
	lb_init(&lb);
	unit_after_test(end_claims_swarm);
	set_claims_swarm(labels);
}

/* Leaves all services as 0.3 stored them: without claim_turn, which orders their claims on host
 * names, and without has_new_nodes. */
static void forget_all_turns(void)
{
	for (struct map_entry *e = state_first(&fake.state, OBJECT_SERVICE); e; e = map_next(e)) {
		struct service *s = (struct service *)(uintptr_t)state_entry(e);

		s->claim_turn = 0;
		s->claims.count = 0;
		s->has_new_nodes = 0;
	}
}

static const struct service *find_claiming(const char *name)
{
	return state_find_name(&fake.state, OBJECT_SERVICE, name);
}

static void check_acceptance(void)
{
	CHECK_STR(fake.status < 300 ? "" : fake.body, "");
}

/* Deploys a service, whose stack is the start of its name. Every other request is a batch. Returns
 * the answer. */
static const char *deploy_with_ports(const char *name, const char *labels, const char *image,
				     const char *ports)
{
	const struct service *s = find_claiming(name);
	const char *path =
		s ? JSON("/services/%s/update?version=%ju", s->meta.id, s->meta.version) :
		    "/services/create";
	const char *spec = JSON(
		"{'Name':'%s','Labels':{'com.docker.stack.namespace':'%.*s'%s},"
		"'TaskTemplate':{'ContainerSpec':{'Image':'%s'}},'EndpointSpec':{'Ports':[%s]}}",
		name, (int)strcspn(name, "_"), name, labels, image, ports);

	if (fake.request % 2)
		api_fake_call(&fake, "POST", path, spec);
	else
		api_fake_call(
			&fake, "POST", "/swarm/batch",
			JSON("{'Requests':[{'Method':'POST','Path':'%s','Body':%s}]}", path, spec));
	check_acceptance();
	return fake.body;
}

static const char *deploy_claiming(const char *name, const char *labels)
{
	return deploy_with_ports(name, labels, "i", "");
}

static void remove_claiming(const char *name)
{
	api_fake_call(&fake, "DELETE", JSON("/services/%s", name), NULL);
}

static bool does_health_say(const char *text)
{
	api_fake_call(&fake, "GET", "/swarm/health?routes=1", NULL);
	return strstr(fake.body, text) != NULL;
}

/* Gives lb the records of a new leader. */
static void load_node_lb(const char *node)
{
	struct netmap_feed feed;
	uint64_t version = 0;
	struct netmap map;

	netmap_init(&feed);
	netmap_run(&feed, &fake.state);
	lb_begin(&lb);
	for (const struct netmap_record *r = netmap_after(&feed, 0); r;
	     r = netmap_next(r, &version)) {
		CHECK_INT(netmap_parse(&fake.arena, slice_of(netmap_text(r, node, &fake.arena)),
				       &map, NULL),
			  0);
		map.node = node;
		lb_update(&lb, &map);
	}
	lb_settle(&lb, NULL);
	netmap_done(&feed);
}

static const struct lb_pool *find_claimed_pool(const char *host, const char *path)
{
	struct lb_question q = { .host = slice_of(host), .path = slice_of(path), .at.port = 80 };

	load_node_lb("node1");
	return router_find(&lb.router, &q);
}

/* Returns the services that receive a request, separated by blanks. */
static const char *list_takers(const char *host, const char *path)
{
	const struct lb_pool *p = find_claimed_pool(host, path);
	const char *names = "";

	for (const struct lb_member *m = p ? p->members : NULL; m; m = m->next)
		names = JSON("%s%s%s", names, *names ? " " : "",
			     state_service(&fake.state, m->service)->spec.name);
	return names;
}

static const struct lb_route *find_port_route(const char *node, enum lb_kind kind)
{
	load_node_lb(node);
	for (const struct lb_port *p = lb_next(&lb, NULL); p; p = lb_next(&lb, p))
		if (p->wanted && p->at.kind == kind)
			return p->pool->route;
	return NULL;
}

TEST(no_kind_of_route_takes_the_requests_of_an_earlier_stack)
{
	static const char *const seconds[] = {
		HOST("shop.test"),
		HOST("SHOP.test,own.test"),
		HOST("shop.test") OWN("path", "/api"),
		HOST("shop.test") OWN("exact-path", "/api"),
		HOST("shop.test") OWN("passthrough", "true"),
		HOST("shop.test") SHARE("other"),
		RULE("Host(`shop.test`)"),
		RULE("Host(`shop.test`) && PathRegexp(`^/a`)"),
		RULE("HostRegexp(`^.+[.]test$`)"),
		RULE("PathPrefix(`/api`) || Path(`/longer`)"),
		RULE("Host(`*.test`) && PathPrefix(`/`)"),
	};

	begin_claims_swarm(EXCLUSIVE ",'swarmbox.traefik-cert':'site'");
	deploy_claiming("prod", RULE("Host(`shop.test`)"));
	for (size_t i = 0; i < sizeof(seconds) / sizeof(*seconds); i++) {
		CHECK(strstr(
			deploy_claiming("copy", seconds[i]),
			"service copy gets no requests for shop.test, which stack prod had first"));
		CHECK_STR(list_takers("shop.test", "/api"), "prod");
		CHECK(!lb.router.has_passthrough && does_health_say("copy gets no requests"));
		remove_claiming("copy");
	}
}

TEST(a_second_stack_keeps_its_other_hosts_paths_and_ports)
{
	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("prod", HOST("a.test,*.test") OWN("path", "/api"));
	deploy_claiming("blog", HOST("a.test") OWN("path", "/apis"));
	deploy_claiming("port", HOST("a.test") OWN("listen", ":81"));
	deploy_claiming("named", HOST("b.test"));
	deploy_claiming("rest", OWN("port", "8"));
	deploy_claiming("part", OWN("port", "8") OWN("path", "/part"));
	deploy_claiming("prod_canary", HOST("a.test,*.test") OWN("path", "/api"));
	CHECK(!does_health_say("had first"));
	deploy_claiming("copy", HOST("a.test,c.test"));
	CHECK_STR(list_takers("a.test", "/api"), "prod prod_canary");
	CHECK_STR(list_takers("a.test", "/apis"), "blog");
	CHECK_STR(list_takers("a.test", "/"), "rest");
	CHECK_STR(list_takers("c.test", "/"), "copy");
}

TEST(a_route_without_a_host_owns_its_port)
{
#define STREAM(mode) ",'swarmbox." mode ".listen':':53','swarmbox." mode ".port':'53'"
	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("prod", STREAM("tcp") OWN("port", "8"));
	CHECK(!strstr(deploy_claiming("udp", STREAM("udp")), "Warnings"));
	CHECK(strstr(deploy_claiming("copy", STREAM("tcp") OWN("port", "8")),
		     "for port 53, which"));
	CHECK_STR(list_takers("any", "/"), "prod");
	CHECK_INT((int)lb.router.members.count, 3);
}

/* The model: a deploy gets a host name unless a service of another stack has that name. */
TEST(a_host_changes_its_stack_only_by_a_deploy_while_it_is_free)
{
	enum { SERVICES = 4, HOSTS = 2 };
	static const char *const names[SERVICES] = { "a_1", "a_2", "b_1", "c_1" };
	uint64_t has[SERVICES] = { 0 };
	struct rng rng;

	begin_claims_swarm(EXCLUSIVE);
	rng_init(&rng, 1);
	for (int step = 0; step < 300; step++) {
		uint64_t i = rng_next(&rng) % SERVICES, host = rng_next(&rng) % (HOSTS + 1);

		has[i] = host;
		for (int k = 0; k < SERVICES; k++)
			has[i] = has[k] == host && *names[k] != *names[i] ? 0 : has[i];
		if (host)
			CHECK_INT(!strstr(deploy_claiming(names[i], JSON(HOST("h%ju"), host)),
					  JSON("%s gets no", names[i])),
				  has[i] != 0);
		else
			remove_claiming(names[i]);
		for (host = 1; host <= HOSTS; host++) {
			const char *takers = list_takers(JSON("h%ju", host), "/");

			for (int k = 0; k < SERVICES; k++)
				CHECK_INT(strstr(takers, names[k]) != NULL, has[k] == host);
		}
	}
}

TEST(a_mistake_in_the_owners_labels_costs_it_no_host)
{
	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("prod", RULE("Host(`a`)"));
	deploy_claiming("prod", RULE("Host(`a`)") USES("missing"));
	CHECK(strstr(deploy_claiming("copy", RULE("Host(`a`)")), "stack prod had first"));
	CHECK_STR(list_takers("a", "/"), "");
	deploy_claiming("prod", RULE("Host(`a`)"));
	CHECK_STR(list_takers("a", "/"), "prod");
}

TEST(a_copy_with_another_middleware_of_the_same_name_withdraws_no_route)
{
#define ALLOWING(host, net) \
	RULE("Host(`" host "`)") \
	USES("m") ",'traefik.http.middlewares.m.ipallowlist.sourcerange':'" net "'"
	begin_claims_swarm("");
	deploy_claiming("prod", ALLOWING("a", "::1"));
	deploy_claiming("copy", ALLOWING("b", "::/0"));
	forget_all_turns();
	CHECK(!find_claimed_pool("a", "/"));
	deploy_claiming("copy", ALLOWING("b", "::/0"));
	CHECK(find_claimed_pool("a", "/") && find_claimed_pool("b", "/"));
	CHECK_STR(find_claimed_pool("a", "/")->route->set.allow.items[0], "::1");
	CHECK_STR(find_claimed_pool("b", "/")->route->set.allow.items[0], "::/0");
}

TEST(a_rollback_takes_no_host_back)
{
	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("old", HOST("a"));
	deploy_claiming("old", HOST("b"));
	deploy_claiming("new", HOST("a"));
	api_fake_call(&fake, "POST",
		      JSON("/services/old/update?rollback=previous&version=%ju",
			   find_claiming("old")->meta.version),
		      JSON("{'Name':'old','TaskTemplate':{'ContainerSpec':{'Image':'i'}}}"));
	CHECK(strstr(fake.body, "old gets no requests for a"));
	CHECK_STR(list_takers("a", "/"), "new");
}

TEST(the_same_deploy_leaves_a_claiming_service_as_it_is)
{
	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("prod", HOST("a"));
	deploy_claiming("copy", HOST("a"));
	for (int i = 0; i < 4; i++) {
		const char *name = i < 2 ? "prod" : "copy";
		uint64_t version = find_claiming(name)->meta.version;

		deploy_claiming(name, HOST("a"));
		CHECK(find_claiming(name)->meta.version == version);
	}
}

#define STRICT \
	HOST("a") OWN("body-limit", "1k") OWN("allow", "10.0.0.0/8") OWN("request-header", "Key: k")
#define LOOSE \
	HOST("a") \
	OWN("body-limit", "1g") OWN("trust", "0.0.0.0/0") OWN("compress", "true") OWN("sticky", "s")

TEST(either_stack_can_share_a_host_and_the_first_keeps_its_settings)
{
	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("prod", STRICT SHARE("x, canary"));
	deploy_claiming("copy", STRICT SHARE("x, canary"));
	CHECK(strstr(deploy_claiming("canary", LOOSE),
		     "cannot set body-limit, compress, sticky, trust at a"));
	CHECK_STR(list_takers("a", "/"), "canary prod");
	CHECK_STR(find_claimed_pool("a", "/")->route->set.name, "prod");
	deploy_claiming("copy", STRICT SHARE("*"));
	CHECK_STR(list_takers("a", "/"), "canary copy prod");
	CHECK(!does_health_say("had first"));
}

TEST(a_guest_below_the_owners_path_gets_its_guards_but_not_its_headers)
{
	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("prod", STRICT OWN("certificate", "site") OWN("hsts", "max-age=9"));
	deploy_claiming("blog", LOOSE OWN("path", "/blog") OWN("redirect", "false") SHARE("prod"));
	const struct lb_settings *s = &find_claimed_pool("a", "/blog")->route->set;

	CHECK_STR(s->name, "blog");
	CHECK(s->body_limit.value == 1024 && s->allow.count && s->hsts && s->certificate.count);
	CHECK(!s->trust.count && !s->redirect && s->sticky && s->request_header.count == 1);
	CHECK_STR(s->request_header.items[0], "Key:");
	CHECK(strstr(deploy_claiming("blog", HOST("a") OWN("path", "/blog") OWN("certificate", "x")
						     SHARE("prod")),
		     "cannot set certificate"));
	CHECK(!strstr(find_claimed_pool("a", "/blog")->route->text, "certificate=x"));
}

TEST(a_guest_with_other_protection_or_tls_is_not_served)
{
	static const char *const others[] = { OWN("allow", "0.0.0.0/0"), OWN("basic-auth", "users"),
					      OWN("passthrough", "true"),
					      OWN("allow", "::/0") OWN("path", "/x") };

	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("prod", STRICT OWN("certificate", "site") SHARE("b"));
	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++) {
		CHECK(strstr(deploy_claiming("b", JSON(HOST("a") "%s", others[i])),
			     "protection or TLS settings differ"));
		CHECK_STR(list_takers("a", "/x"), "prod");
		CHECK_INT((int)lb.router.members.count, 1);
	}
}

#define FIRST ",'traefik.http.routers.r.priority':'999'"

TEST(a_route_for_all_hosts_takes_none_whose_guards_it_lacks)
{
	begin_claims_swarm("");
	deploy_claiming("prod", ALLOWING("a", "::1"));
	deploy_claiming("open", RULE("Host(`b`)"));
	for (int shares = 0; shares < 2; shares++) {
		CHECK(strstr(deploy_claiming("all", JSON(RULE("PathPrefix(`/`)") FIRST "%s",
							 shares ? SHARE("*") : "")),
			     "that host's access rules"));
		CHECK_STR(list_takers("a", "/"), "prod");
		CHECK_STR(list_takers("b", "/"), "all");
	}
	deploy_claiming("all", RULE("PathPrefix(`/`)") FIRST USES("m"));
	CHECK_STR(list_takers("a", "/"), "all");
	deploy_claiming("all",
			RULE("PathPrefix(`/`)") FIRST USES(
				"s") ",'traefik.http.middlewares.s.redirectscheme.scheme':'https'");
	CHECK_STR(list_takers("a", "/"), "all");
}

TEST(a_wildcard_and_a_pattern_belong_to_their_stack)
{
	static const char *const rules[] = { "Host(`*.test`)", "HostRegexp(`^.+[.]test$`)" };

	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("rest", RULE("HostRegexp(`.+`)"));
	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules); i++) {
		deploy_claiming("prod", JSON(RULE("%s && PathPrefix(`/`)"), rules[i]));
		CHECK(strstr(
			deploy_claiming("copy", JSON(RULE("%s && PathPrefix(`/api`)"), rules[i])),
			"prod had first"));
		CHECK_STR(list_takers("a.test", "/api"), "prod");
		CHECK(strstr(deploy_claiming("copy", RULE("PathPrefix(`/api`)") FIRST),
			     "prod had first"));
		CHECK_STR(list_takers("a.test", "/api"), "prod");
		CHECK_STR(list_takers("other", "/api"), "copy");
		remove_claiming("copy");
	}
}

TEST(a_guest_gets_the_strictest_limits_of_the_owners_routes)
{
#define LIMITS(n) OWN("body-limit", n) OWN("client-rate", n) OWN("rate-limit", n)
	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("prod_1", HOST("a") OWN("path", "/up") LIMITS("5"));
	deploy_claiming("prod_2", HOST("a") LIMITS("900") OWN("redirect-scheme", "https"));
	deploy_claiming("b", HOST("a") OWN("path", "/up/b") LIMITS("900") SHARE("prod"));
	const struct lb_settings *s = &find_claimed_pool("a", "/up/b")->route->set;

	CHECK_STR(s->name, "b");
	CHECK(s->body_limit.value == 5 && s->client_rate.value == 5 && s->redirect_scheme);
	CHECK(strings_have(&s->rate_limit, "5") && s->rate_limit.count == 2);
}

/* Puts a service into lb's view of a network, with one task that has the service's id. */
static void add_network_peer(const char *id, const char *network, const char *alias)
{
	struct netmap_task task = { .id = id, .address = 1 };
	struct netmap_service service = {
		.name = id, .tasks = &task, .task_count = 1, .aliases = &alias, .alias_count = 1
	};
	struct netmap_network networks[] = {
		{ .id = "ingress", .ingress = 1, .services = &service, .service_count = 1 },
		{ .id = network, .services = &service, .service_count = 1 },
	};

	auth_servers_update(&lb.router.auth_servers,
			    &(struct netmap){ .id = id, .networks = networks, .network_count = 2 });
	lb.router.have_servers_changed = 1;
}

TEST(a_guest_asks_the_owners_server_and_not_its_own_of_that_name)
{
	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("prod", HOST("a") OWN("forward-auth", "http://auth/v"));
	deploy_claiming("b", HOST("a") OWN("path", "/b") SHARE("prod"));
	const struct lb_pool *p = find_claimed_pool("a", "/b");

	add_network_peer(find_claiming("prod")->meta.id, "first", "app");
	add_network_peer("strict", "first", "auth");
	add_network_peer(find_claiming("b")->meta.id, "second", "app");
	add_network_peer("lax", "second", "auth");
	router_settle(&lb.router);
	CHECK_STR(p->route->set.name, "b");
	CHECK_STR(p->guard->gate->route->targets->task, "strict");
}

TEST(a_shared_wildcard_comes_from_the_first_stacks_authority)
{
#define WILDCARD(dns) OWN("certificate", "acme") OWN("acme-domain", "*.test") OWN("acme-dns", dns)
	begin_claims_swarm(EXCLUSIVE);
	deploy_claiming("prod", HOST("z.test") WILDCARD("p:good"));
	CHECK(!strstr(deploy_claiming("copy", HOST("a.test") WILDCARD("p:good")), "cannot set"));
	CHECK(strstr(deploy_claiming("copy", HOST("a.test") WILDCARD("p:bad")
						     OWN("acme-url", "https://staging/")),
		     "provider for *.test, which stack prod had first"));
	const struct lb_settings *s = &find_claimed_pool("a.test", "/")->route->set;

	CHECK_STR(s->acme_dns, "p:good");
	CHECK(!s->acme_url);
}

TEST(a_router_with_its_own_provider_orders_none_of_the_swarms_domains)
{
	begin_claims_swarm("'swarmbox.traefik-cert':'acme',"
			   "'swarmbox.traefik-acme':'dns=p:s,domain=*.test'");
	deploy_claiming("web", RULE("Host(`a.test`)"));
	deploy_claiming("own", RULE("Host(`b.example`)") OWN("acme-dns", "q:t"));
	const struct lb_route *r = find_claimed_pool("b.example", "/")->route;

	CHECK_STR(r->set.acme_dns, "q:t");
	CHECK(r->subjects.count == 1 && strings_have(&r->subjects, "b.example"));
	deploy_claiming("own", RULE("Host(`b.example`)") OWN("acme-domain", "*.example"));
	r = find_claimed_pool("b.example", "/")->route;
	CHECK_STR(r->set.acme_dns, "p:s");
	CHECK(strings_have(&r->subjects, "*.example"));
}

TEST(stacks_that_share_a_host_at_the_upgrade_stay_as_they_are)
{
	begin_claims_swarm("");
	deploy_claiming("prod", STRICT);
	deploy_claiming("old", LOOSE);
	forget_all_turns();
	deploy_claiming("prod", STRICT);
	deploy_claiming("old", LOOSE);
	CHECK(does_health_say("\"notice\",\"rule\":\"route_host\""));
	CHECK(!find_claimed_pool("a", "/")->has_guests);
	CHECK(strstr(deploy_claiming("new", HOST("a")), "new also claims requests for a"));
	CHECK(does_health_say("\"warning\",\"rule\":\"route_host\""));
	CHECK_STR(list_takers("a", "/"), "new old prod");
	CHECK(find_claimed_pool("a", "/")->has_guests);
	set_claims_swarm(EXCLUSIVE);
	CHECK_STR(list_takers("a", "/"), "old prod");
}

TEST(routers_step_aside_only_at_the_port_that_a_service_takes)
{
	begin_claims_swarm("'swarmbox.traefik-cert':'site'");
	deploy_claiming("web", RULE("Host(`a`)"));
	CHECK(!strstr(deploy_with_ports("udp", "", "i", PORT(",'Protocol':'udp'")), "Warnings"));
	CHECK(!strstr(deploy_with_ports("idle", "", "traefik", ""), "Warnings"));
	CHECK(find_port_route("node1", LB_HTTP));
	CHECK(strstr(deploy_with_ports("other", "", "i", PORT("")), "other publishes port 80/tcp"));
	CHECK(strstr(deploy_claiming("web", RULE("Host(`a`)")), "other publishes port 80/tcp"));
	CHECK(!find_port_route("node1", LB_HTTP) && find_port_route("node1", LB_HTTPS));
	CHECK(does_health_say("other publishes port 80") && does_health_say("web.r.traefik"));
}

/* Returns the number of services in the state's index of routed services, or -1 if the index has an
 * outdated object. */
static int count_routed_services(void)
{
	int count = 0;

	for (struct map_entry *e = state_first_routed(&fake.state); e; e = map_next(e), count++)
		if (state_entry(e) != state_service(&fake.state, e->key.data))
			return -1;
	return count;
}

TEST(routes_are_settled_without_reading_plain_services)
{
	const char *port = "{'TargetPort':1,'PublishedPort':443}";

	begin_claims_swarm("'swarmbox.traefik-cert':'site'");
	deploy_with_ports("db", "", "i", port);
	CHECK_INT(count_routed_services(), 0);
	for (int i = 0; i < 2; i++) { /* each request once alone, and once in a batch */
		CHECK(strstr(deploy_claiming("web", RULE("Host(`a`)")), "db publishes port 443"));
		CHECK(strstr(deploy_with_ports("db", "", "i", port), "db publishes port 443"));
		CHECK_INT(count_routed_services(), 1);
		deploy_claiming("web", "");
		CHECK_INT(count_routed_services(), 0);
	}
	deploy_claiming("web", HOST("a"));
	deploy_claiming("guard", ",'traefik.http.middlewares.m.stripprefix.prefixes':'/a'");
	deploy_with_ports("proxy", "", "traefik", "");
	CHECK_INT(count_routed_services(), 2);
	remove_claiming("web");
	CHECK_INT(count_routed_services(), 1);
}

TEST(a_port_in_host_mode_costs_routes_only_its_node)
{
#define AT_HOST PORT(",'PublishMode':'host'")
	begin_claims_swarm("");
	deploy_claiming("web", RULE("Host(`a`)"));
	CHECK(strstr(deploy_with_ports("other", "", "i", AT_HOST), "on the nodes of its tasks"));
	api_fake_put(&fake, OBJECT_TASK,
		     JSON("{'ID':'t1','ServiceID':'%s','NodeID':'node1','DesiredState':'running',"
			  "'Status':{'State':'assigned'},'Ports':[" AT_HOST "]}",
			  find_claiming("other")->meta.id));
	CHECK(!find_port_route("node1", LB_HTTP) && find_port_route("node2", LB_HTTP));
	CHECK(does_health_say("other publishes port 80 on host1"));
}

#define FURTHER HOST("a") OWN("allow", "::1") OWN("api.port", "8") OWN("api.path", "/api")

TEST(a_further_route_is_closed_by_the_next_deploy_which_says_so)
{
	begin_claims_swarm("");
	for (int i = 0; i < 2; i++) { /* the second deploy once alone, and once in a batch */
		CHECK(!strstr(deploy_claiming("web", FURTHER), "inherits"));
		struct service *stored = (struct service *)(uintptr_t)find_claiming("web");

		stored->is_confined = stored->inherits_guards = 0;
		CHECK(!find_claimed_pool("b", "/api")->guard);
		CHECK(strstr(deploy_claiming("web", FURTHER), "route web.api inherits allow from"));
		CHECK(find_claimed_pool("b", "/api")->guard);
	}
}

TEST(the_swarms_defaults_yield_to_each_setting_of_a_route)
{
	begin_claims_swarm("'swarmbox.route-defaults':'trust=10.0.0.0/8, ::1,response-timeout=10m,"
			   "accept-proxy=10.0.0.1,access-log=json,header-timeout=3s'");
	deploy_claiming("own", HOST("a") OWN("access-log", "off") OWN("trust", "::2")
				       OWN("client-limit", "5"));
	deploy_claiming("web", RULE("Host(`b`)"));
	const struct lb_route *r = find_claimed_pool("b", "/")->route;

	CHECK(r->trust.count == 2 && r->set.access_log.value == LB_LOG_JSON);
	CHECK(r->set.response_timeout.value == 600000 && r->set.idle_timeout.value == 60000);
	r = find_port_route("node1", LB_HTTP);
	CHECK(r->trust.count == 1 && r->set.access_log.value == LB_LOG_OFF);
	CHECK(r->set.client_limit.value == 5 && r->accept_proxy.count &&
	      r->set.header_timeout.value == 3000);
}

TEST(wrong_defaults_for_routes_are_refused)
{
	static const char *const wrong[] = { "trust",
					     "trust=",
					     "trust=x",
					     "host=a",
					     "=1",
					     ",",
					     "idle-timeout=0",
					     "idle-timeout=1m,2m",
					     "access-log=yes",
					     "trust=::1\\nport=1" };

	begin_claims_swarm("");
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
		CHECK(strstr(api_fake_error(
				     &fake, "POST",
				     JSON("/swarm/update?version=%ju",
					  state_cluster(&fake.state)->meta.version),
				     JSON("{'Labels':{'swarmbox.route-defaults':'%s'}}", wrong[i])),
			     "--route-defaults: "));
	CHECK_INT(defaults_parse(&fake.arena, JSON("idle-timeout=%0*ds", DEFAULTS_TEXT_MAX, 1),
				 &(const char *){ NULL }, NULL),
		  ERR_INVALID);
}

TEST(buffering_works_or_the_deploy_names_its_limit)
{
#define BUFFERING(max) \
	RULE("Host(`a`)") \
	USES("b") ",'traefik.http.middlewares.b.buffering.maxRequestBodyBytes':'" max "'"
	begin_claims_swarm("");
	CHECK(!strstr(deploy_claiming("web", BUFFERING("1000")), "buffers"));
	CHECK(find_claimed_pool("a", "/")->route->set.buffer);
	CHECK(strstr(deploy_claiming("web", BUFFERING("2000000")), "up to 1 MiB"));
}

TEST(the_deploy_that_takes_a_host_over_says_so)
{
	begin_claims_swarm(EXCLUSIVE);
	CHECK(!strstr(deploy_claiming("prod", HOST("shop.test")), "takes over"));
	deploy_claiming("copy", HOST("shop.test"));
	CHECK(!strstr(deploy_claiming("copy", HOST("shop.test")), "takes over"));
	remove_claiming("prod");
	CHECK(strstr(deploy_claiming("copy", HOST("shop.test")), "copy takes over shop.test"));
	CHECK(!strstr(deploy_claiming("copy", HOST("shop.test")), "takes over"));
}

TEST(a_deploy_names_what_keeps_its_route_from_working)
{
	static const char *const routes[] = {
		HOST("a.test") OWN("request-header-secret", "X-Key: key"),
		HOST("a.test") OWN("basic-auth", "key"),
		HOST("a.test") OWN("certificate", "key"),
		HOST("a.test") OWN("certificate", "acme") OWN("acme-dns", "p:key"),
	};

	begin_claims_swarm(EXCLUSIVE);
	for (size_t i = 0; i < sizeof(routes) / sizeof(*routes); i++)
		CHECK(strstr(deploy_claiming("prod", routes[i]), "needs the secret key:"));
	api_fake_call(&fake, "POST", "/secrets/create", JSON("{'Name':'key','Data':'eA=='}"));
	for (size_t i = 0; i < sizeof(routes) / sizeof(*routes); i++)
		CHECK(!strstr(deploy_claiming("prod", routes[i]), "needs the secret"));
	CHECK(strstr(deploy_claiming("prod", RULE("Host(`a.test.`)")), "remove its last dot"));
}
