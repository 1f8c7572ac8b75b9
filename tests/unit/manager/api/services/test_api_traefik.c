/* Routes from Traefik's labels in a swarm: the flags that a deploy sets, its warnings, and what the
 * nodes receive when another service or the swarm's setting changes. */
#include "api_fake.h"
#include "applets/manager/migrate/steps.h"
#include "applets/lib/routes/traefik/acme.h"
#include "codec/base64.h"
#include "tests/unit/manager/migrate/migrated.h"
#include "unit.h"

#define ROUTER(more) \
	"'traefik.enable':'true','traefik.http.routers.r.rule':'Host(`a`)'," \
	"'traefik.http.services.x.loadbalancer.server.port':'8'" more
#define GUARDED	       ROUTER(",'traefik.http.routers.r.middlewares':'guard@swarm'")
#define ALLOW(network) "'traefik.http.middlewares.guard.ipallowlist.sourcerange':'" network "'"
#define SPEC_WITH(name, labels, container, more) \
	"{'Name':'" name "','Labels':{" labels "},'TaskTemplate':{'ContainerSpec':{" container \
	"}}" more "}"
#define SPEC(name, labels) SPEC_WITH(name, labels, "'Image':'i'", "")
#define REPLICAS(n)	   ",'Mode':{'Replicated':{'Replicas':" #n "}}"
#define PORT_80		   ",'EndpointSpec':{'Ports':[{'TargetPort':80,'PublishedPort':80}]}"
#define FOLLOW		   "'swarmbox.traefik-labels':'follow'"
#define IGNORE		   "'swarmbox.traefik-labels':'ignore'"
#define CREATE(spec)	   "{'Method':'POST','Path':'/services/create','Body':" spec "}"

static struct api_fake fake;
static struct netmap_feed feed;

static const char *json_quoted(const char *text)
{
	char *json = arena_str(&fake.arena, slice_of(text));

	for (char *at = strchr(json, '\''); at; at = strchr(at, '\''))
		*at = '"';
	return json;
}

static const struct service *routed_service(const char *name)
{
	return state_find_name(&fake.state, OBJECT_SERVICE, name);
}

/* Tells the feed of this one object, as the manager does. */
static void feed_change(enum object_kind kind, const char *id)
{
	netmap_note(&feed, &(struct change){ .kind = kind, .id = id });
	netmap_run(&feed, &fake.state);
}

static void put_routing_swarm(uint32_t level, const char *labels)
{
	api_fake_put(&fake, OBJECT_CLUSTER,
		     json_quoted(arena_printf(
			     &fake.arena,
			     "{'ID':'cluster1','Version':{'Index':%ju},'SwarmboxLevel':%u,"
			     "'Spec':{'Name':'default','Labels':{%s}}}",
			     (uintmax_t)state_cluster(&fake.state)->meta.version, level, labels)));
	feed_change(OBJECT_CLUSTER, "cluster1");
}

static void set_routing_swarm(const char *labels)
{
	put_routing_swarm(LEVEL_OWN,
			  arena_printf(&fake.arena, FOLLOW "%s%s", *labels ? "," : "", labels));
}

static void begin_routing_swarm(void)
{
	api_fake_init(&fake);
	netmap_init(&feed);
	set_routing_swarm("");
}

static void end_routing_swarm(void)
{
	netmap_done(&feed);
	api_fake_done(&fake);
}

/* Creates or updates a service; without a spec, removes it. Returns the answer. */
static const char *deploy_labelled(const char *name, const char *spec)
{
	const struct service *s = routed_service(name);
	const char *id = s ? arena_str(&fake.arena, slice_of(s->meta.id)) : NULL;
	const char *path = "/services/create";

	if (s)
		path = arena_printf(&fake.arena, "/services/%s%s?version=%ju", name,
				    spec ? "/update" : "", (uintmax_t)s->meta.version);
	if (api_fake_call(&fake, spec ? "POST" : "DELETE", path, spec ? json_quoted(spec) : NULL) <
	    300)
		feed_change(OBJECT_SERVICE, id ? id : routed_service(name)->meta.id);
	return fake.body;
}

/* Returns true if a record that the nodes get contains the text. */
static bool do_nodes_get(const char *text)
{
	uint64_t version = 0;

	for (const struct netmap_record *r = netmap_after(&feed, 0); r;
	     r = netmap_next(r, &version))
		if (strstr(netmap_text(r, "node1", &fake.arena), text))
			return true;
	return false;
}

TEST(traefik_routes_follow_the_middleware_of_another_service)
{
	begin_routing_swarm();
	CHECK(strstr(deploy_labelled("web", SPEC("web", GUARDED)), "guard is not defined"));
	CHECK(!do_nodes_get("web.r.traefik"));
	deploy_labelled("one", SPEC("one", ALLOW("10.1.0.0/16")));
	CHECK(do_nodes_get("allow=10.1.0.0/16"));
	deploy_labelled("one", SPEC("one", ALLOW("10.2.0.0/16")));
	CHECK(do_nodes_get("allow=10.2.0.0/16") && !do_nodes_get("allow=10.1"));
	CHECK(!strstr(deploy_labelled("two", SPEC("two", ALLOW("10.2.0.0/16"))), "Warnings"));
	CHECK(do_nodes_get("allow=10.2.0.0/16"));
	CHECK(strstr(deploy_labelled("two", SPEC("two", ALLOW("0.0.0.0/0"))),
		     "service web loses its routes: router r: middleware guard: service "));
	CHECK(!do_nodes_get("web.r.traefik"));
	deploy_labelled("two", NULL);
	CHECK(do_nodes_get("allow=10.2.0.0/16"));
	deploy_labelled("one", NULL);
	CHECK(!do_nodes_get("web.r.traefik"));
	api_fake_call(&fake, "GET", "/swarm/health", NULL);
	CHECK(strstr(fake.body, "web does not work: router r: middleware guard is not defined"));
	end_routing_swarm();
}

/* Leaves the service as an upgrade does: without the flags that a deploy by this version sets. */
static void remove_deploy_marks(const char *name)
{
	struct service s = *routed_service(name);

	s.has_traefik_routes = s.has_joined_labels = s.has_new_nodes = s.is_confined = 0;
	migrated_put(&fake.state, OBJECT_SERVICE, &s);
	(void)migrated_run(&fake.state); /* callers check the result through the routes */
	feed_change(OBJECT_SERVICE, routed_service(name)->meta.id);
}

TEST(only_a_deploy_gives_a_service_more_of_its_traefik_routes)
{
#define INSIDE(n) SPEC_WITH("in", "", "'Image':'i','Labels':{" ROUTER("") "}", REPLICAS(n))
	begin_routing_swarm();
#define OLD(n) SPEC_WITH("old", ROUTER(""), "'Image':'i'", REPLICAS(n))
	deploy_labelled("in", INSIDE(1));
	deploy_labelled("old", OLD(1));
	deploy_labelled("web", SPEC("web", GUARDED "," ALLOW("::1")));
	remove_deploy_marks("in");
	remove_deploy_marks("old");
	remove_deploy_marks("web");
	set_routing_swarm("'swarmbox.traefik-cert':'site'");
	deploy_labelled("in", INSIDE(2));
	deploy_labelled("old", OLD(2));
	CHECK(do_nodes_get("\"name=old.r.traefik\\nhost=a\\nport=8\\n\""));
	CHECK(!do_nodes_get("in.r.traefik") && !do_nodes_get("web.r.traefik"));
	deploy_labelled("in", INSIDE(2));
	deploy_labelled("web", SPEC("web", GUARDED "," ALLOW("::1")));
	CHECK(do_nodes_get("in.r.traefik") && do_nodes_get("allow=::1\\ncertificate=site"));
	CHECK(!routed_service("web")->previous_spec);
	deploy_labelled("old", OLD(2));
	CHECK(do_nodes_get("old.r.traefik") && !do_nodes_get("host=a\\nport=8\\n\""));
	end_routing_swarm();
}

TEST(stored_routers_end_with_their_labels_and_come_from_no_client)
{
	begin_routing_swarm();
	put_routing_swarm(LEVEL_OWN, IGNORE);
	deploy_labelled("old", OLD(1));
	remove_deploy_marks("old");
	CHECK_INT(routed_service("old")->spec.stored_routers.count, 1);
	deploy_labelled("old", SPEC_WITH("old", GUARDED, "'Image':'i'",
					 ",'SwarmboxStoredRouters':['name=x\\nport=1\\n']"));
	set_routing_swarm("");
	CHECK(!do_nodes_get("old.r.traefik") && !do_nodes_get("name=x"));
	api_fake_call(&fake, "GET", "/swarm/health", NULL);
	CHECK(strstr(fake.body, "has not read its labels for Traefik: deploy the service again"));
	end_routing_swarm();
}

TEST(traefik_routes_follow_the_default_certificate_and_keep_its_secret)
{
	begin_routing_swarm();
	CHECK(strstr(deploy_labelled("web", SPEC("web", ROUTER(""))), "router r: gets no TLS"));
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create",
				json_quoted("{'Name':'site','Data':'eA=='}")),
		  201);
	set_routing_swarm("'swarmbox.traefik-cert':'site'");
	CHECK(do_nodes_get("certificate=site"));
	CHECK(strstr(api_fake_error(&fake, "DELETE", "/secrets/site", NULL), "web"));
	set_routing_swarm("");
	CHECK(do_nodes_get("web.r.traefik") && !do_nodes_get("certificate="));
	end_routing_swarm();
}

TEST(automatic_certificates_of_traefik_routes_follow_the_swarms_authority)
{
#define AUTHORITY "'swarmbox.traefik-acme':'url=https://ca/d?a=b, email=a@b,eab=key,profile=short'"
	begin_routing_swarm();
	deploy_labelled("web", SPEC("web", ROUTER("")));
	set_routing_swarm("'swarmbox.traefik-cert':'acme'");
	CHECK(do_nodes_get("certificate=acme") && !do_nodes_get("acme-url"));
	set_routing_swarm("'swarmbox.traefik-cert':'acme'," AUTHORITY);
	CHECK(do_nodes_get("acme-url=https://ca/d?a=b\\nacme-email=a@b\\nacme-eab=key\\n"
			   "acme-profile=short\\ncertificate=acme"));
	set_routing_swarm("'swarmbox.traefik-cert':'site'," AUTHORITY);
	CHECK(do_nodes_get("certificate=site") && !do_nodes_get("acme-url"));
	end_routing_swarm();
}

#define TLS(option, value) ",'traefik.http.routers.r.tls." option "':'" value "'"
#define ANY_HOST(more) \
	"'traefik.enable':'true','traefik.http.routers.r.rule':'Path(`/`)'" TLS("certresolver", \
										"x") more

TEST(tls_domains_count_with_a_dns_provider_and_are_named_without_one)
{
	begin_routing_swarm();
	CHECK(strstr(deploy_labelled("web", SPEC("web", ROUTER(TLS("certresolver", "x") TLS(
								"Domains[0].sans", "b, *.b")))),
		     "tls.domains: *.b needs"));
	CHECK(!do_nodes_get("acme-domain"));
	set_routing_swarm("'swarmbox.traefik-acme':'dns=p:s'");
	CHECK(do_nodes_get("acme-dns=p:s\\nacme-domain=b\\nacme-domain=*.b\\ncertificate=acme"));
	CHECK(strstr(deploy_labelled("web", SPEC("web", ANY_HOST(""))), "not served"));
	set_routing_swarm("'swarmbox.traefik-acme':'dns=p:s,domain=*.c'");
	CHECK(do_nodes_get("acme-domain=*.c\\ncertificate=acme"));
	end_routing_swarm();
}

TEST(a_service_can_give_its_routers_another_dns_provider)
{
	begin_routing_swarm();
	set_routing_swarm("'swarmbox.traefik-acme':'dns=p:s'");
	CHECK(!strstr(
		deploy_labelled("web", SPEC("web", ROUTER(",'swarmbox.http.acme-dns':'q:t',"
							  "'swarmbox.http.certificate':'acme'"))),
		"label"));
	CHECK(do_nodes_get("acme-dns=q:t\\ncertificate=acme"));
	end_routing_swarm();
}

TEST(a_wrong_authority_for_traefik_routes_is_refused)
{
	static const char *const wrong[] = {
		"https://ca/d", "url=http://ca",    "url=",
		"url",		"email=a b",	    "dir=/etc",
		"eab=a,,eab=b", "url=https://a\nb", "backend=1.1.1.1:1"
	};
	struct errmsg msg;

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		CHECK_INT(traefik_acme_check(wrong[i], &msg), ERR_INVALID);
		CHECK(slice_has_prefix(slice_of(msg.text), "--traefik-acme: "));
	}
	CHECK_INT(traefik_acme_check(NULL, &msg), 0);
	CHECK_INT(traefik_acme_check("email=a@b,", &msg), 0);
	CHECK_INT(traefik_acme_check("dns=acme-dns:a,domain=*.a", &msg), 0);
}

TEST(a_batch_warns_of_traefik_routes_after_its_last_part)
{
	begin_routing_swarm();
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/batch",
				json_quoted("{'Requests':[" CREATE(SPEC("web", GUARDED)) "," CREATE(
					SPEC("one", ALLOW("::1"))) "]}")),
		  200);
	CHECK(strstr(fake.body, "service web: router r: gets no TLS"));
	CHECK(!strstr(fake.body, "not served"));
	end_routing_swarm();
}

#define PROXY_WITH(more) SPEC_WITH("proxy", ALLOW("::1"), "'Image':'traefik:v3'", more)
#define ADVICE		 "swarm update --traefik-labels follow"

TEST(a_batch_names_the_setting_once_and_not_beside_its_own_traefik)
{
#define TWO_SITES CREATE(SPEC("a", ROUTER(""))) "," CREATE(SPEC("b", ROUTER("")))
	static const char *const batches[] = {
		"{'Requests':[" TWO_SITES "]}",
		"{'Requests':[" TWO_SITES "," CREATE(PROXY_WITH("")) "]}",
	};

	for (int has_traefik = 0; has_traefik < 2; has_traefik++) {
		begin_routing_swarm();
		put_routing_swarm(LEVEL_OWN, "");
		CHECK_INT(api_fake_call(&fake, "POST", "/swarm/batch",
					json_quoted(batches[has_traefik])),
			  200);
		const char *advice = strstr(fake.body, ADVICE);

		CHECK(has_traefik ? !advice : advice && !strstr(advice + 1, ADVICE));
		end_routing_swarm();
	}
}

static const char *find_traefik_choice(void)
{
	const struct labels *labels = &state_cluster(&fake.state)->spec.labels;
	const char *value = labels_get(labels, "swarmbox.traefik-labels");

	return value ? value : "";
}

TEST(an_update_without_the_label_keeps_the_choice)
{
	static const char *const cases[][2] = {
		{ FOLLOW, "follow" },
		{ IGNORE, "ignore" },
		{ "", "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_routing_swarm();
		put_routing_swarm(LEVEL_OWN, cases[i][0]);
		const char *path = arena_printf(&fake.arena, "/swarm/update?version=%ju",
						state_cluster(&fake.state)->meta.version);

		CHECK_INT(api_fake_call(&fake, "POST", path, "{\"Labels\":{}}"), 200);
		CHECK_STR(find_traefik_choice(), cases[i][1]);
		end_routing_swarm();
	}
}

TEST(an_upgraded_swarm_follows_only_if_lb_has_served_routers_and_no_traefik_exists)
{
#define OTHER(image, more) SPEC_WITH("proxy", "", "'Image':" image, more)
#define LOOPBACK \
	",'EndpointSpec':{'Ports':[{'TargetPort':80,'PublishedPort':8000,'HostIP':'127.0.0.1'}]}"
	static const struct {
		const char *stored, *site, *other;
		bool is_other_of_0_3;
		const char *wanted;
	} cases[] = {
		{ "", ROUTER(""), NULL, false, "follow" },
		{ "", "", NULL, false, "" },
		{ "", "", PROXY_WITH(PORT_80), false, "" },
		{ "", GUARDED, NULL, false, "ignore" }, /* lb has refused the router */
		{ "", ROUTER(""), PROXY_WITH(PORT_80), false, "ignore" },
		{ "", ROUTER(""), PROXY_WITH(LOOPBACK), false, "ignore" },
		{ "", ROUTER(""), OTHER("'own','Args':['--providers.swarm']", ""), false,
		  "ignore" },
		{ "", GUARDED, PROXY_WITH(REPLICAS(0)), false, "follow" },
		{ "", ROUTER(""), OTHER("'nginx'", PORT_80), false, "follow" },
		{ "", ROUTER(""), OTHER("'nginx'", PORT_80), true, "ignore" },
		{ IGNORE, ROUTER(""), NULL, false, "ignore" },
		{ FOLLOW, "", NULL, false, "follow" },
		{ FOLLOW, ROUTER(""), PROXY_WITH(LOOPBACK), false, "follow" },
		{ FOLLOW, ROUTER(""), OTHER("'traefik'", ""), false, "follow" },
		{ FOLLOW, ROUTER(""), PROXY_WITH(PORT_80), false,
		  "ignore" }, /* a 0.7 manager has led again */
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_routing_swarm();
		put_routing_swarm(LEVEL_OWN, FOLLOW);
		deploy_labelled("web", arena_printf(&fake.arena, SPEC("web", "%s"), cases[i].site));
		if (cases[i].other)
			CHECK(strstr(deploy_labelled("proxy", cases[i].other), "\"ID\""));
		if (cases[i].other)
			((struct service *)(uintptr_t)routed_service("proxy"))->has_new_nodes =
				!cases[i].is_other_of_0_3;
		put_routing_swarm(LEVEL_OF_0_7, cases[i].stored);
		(void)migrated_run(&fake.state); /* the setting shows the result */
		CHECK_STR(arena_printf(&fake.arena, "%zu %s", i, find_traefik_choice()),
			  arena_printf(&fake.arena, "%zu %s", i, cases[i].wanted));
		end_routing_swarm();
	}
}

TEST(no_migration_chooses_for_a_swarm_of_0_8_or_later)
{
	for (uint32_t level = LEVEL_OF_0_7 + 1; level <= LEVEL_OWN; level++) {
		begin_routing_swarm();
		put_routing_swarm(level, "");
		deploy_labelled("web", SPEC("web", ROUTER("")));
		CHECK_INT(migrated_run(&fake.state), 0);
		CHECK(!do_nodes_get("web.r.traefik"));
		end_routing_swarm();
	}
}

TEST(a_swarm_of_0_8_keeps_following_beside_a_traefik)
{
	begin_routing_swarm();
	put_routing_swarm(LEVEL_OF_0_7 + 1, FOLLOW);
	deploy_labelled("web", SPEC("web", ROUTER("")));
	CHECK(strstr(deploy_labelled("proxy", PROXY_WITH(PORT_80)), "\"ID\""));
	CHECK_INT(migrated_run(&fake.state), 0);
	CHECK_STR(find_traefik_choice(), "follow");
	end_routing_swarm();
}

TEST(traefik_forward_auth_finds_a_service_by_its_name_in_the_stack)
{
	begin_routing_swarm();
	deploy_labelled("web", SPEC("web", GUARDED));
	deploy_labelled("sso_ui", SPEC("sso_ui", "'com.docker.stack.namespace':'sso','traefik.http."
						 "middlewares.guard.forwardauth.address':"
						 "'http://tasks.auth:9/v'"));
	deploy_labelled("auth", SPEC("auth", ""));
	CHECK(do_nodes_get("forward-auth=http://auth:9/v"));
	deploy_labelled("sso_auth", SPEC("sso_auth", ""));
	CHECK(do_nodes_get("forward-auth=http://sso_auth:9/v"));
	end_routing_swarm();
}

TEST(traefik_labels_do_not_move_a_service_out_of_the_hosts_network)
{
	begin_routing_swarm();
	CHECK(strstr(deploy_labelled(
			     "web",
			     "{'Name':'web','TaskTemplate':{'Networks':[{'Target':"
			     "'host'}],'ContainerSpec':{'Image':'i','Labels':{" ROUTER("") "}}}}"),
		     "cannot join the ingress network"));
	CHECK(!routed_service("web")->has_traefik_routes && !do_nodes_get("web.r.traefik"));
	end_routing_swarm();
}

TEST(a_protected_router_in_another_service_leaves_no_open_route_to_this_one)
{
	begin_routing_swarm();
	deploy_labelled("web", SPEC("web", ROUTER("")));
	CHECK(strstr(
		deploy_labelled("gate",
				SPEC("gate", "'traefik.enable':'true',"
					     "'traefik.http.routers.g.rule':'Path(`/admin`)',"
					     "'traefik.http.routers.g.middlewares':'guard',"
					     "'traefik.http.routers.g.service':'x'," ALLOW("::1"))),
		"service web loses its routes: router r: would get the requests"));
	CHECK(!do_nodes_get("web.r.traefik"));
	deploy_labelled("gate", NULL);
	CHECK(do_nodes_get("web.r.traefik"));
	end_routing_swarm();
}

/* Creates or rotates the config "dynamic". Returns the answer. */
static const char *store_dynamic_file(const char *yaml)
{
	const struct meta *old = state_find_name(&fake.state, OBJECT_CONFIG, "dynamic");
	const char *path = "/configs/create";
	struct buf data;

	buf_init(&data, 1 << 16);
	base64_encode(slice_of(yaml), &data);
	if (old)
		path = arena_printf(&fake.arena, "/configs/dynamic/update?rotate=1&version=%ju",
				    (uintmax_t)old->version);
	api_fake_call(&fake, "POST", path,
		      arena_printf(&fake.arena, "{\"Name\":\"dynamic\",\"Data\":\"%s\"}",
				   buf_str(&data)));
	buf_done(&data);
	netmap_note(&feed, &(struct change){ .kind = OBJECT_CONFIG, .id = "any" });
	if (netmap_is_due(&feed))
		netmap_run(&feed, &fake.state);
	return fake.body;
}

static const char *name_dynamic_files(const char *names)
{
	const char *path = arena_printf(&fake.arena, "/swarm/update?version=%ju",
					(uintmax_t)state_cluster(&fake.state)->meta.version);

	api_fake_call(&fake, "POST", path,
		      arena_printf(&fake.arena,
				   "{\"Name\":\"default\",\"Labels\":{\"swarmbox.traefik-config\":"
				   "\"%s\"}}",
				   names));
	feed_change(OBJECT_CLUSTER, "cluster1");
	return fake.body;
}

TEST(traefik_routes_follow_the_file_in_a_config)
{
#define ASKS(host) "http: {middlewares: {sso: {forwardAuth: {address: 'http://" host "'}}}}"
	begin_routing_swarm();
	deploy_labelled("auth", SPEC("auth", ""));
	deploy_labelled("web", SPEC("web", ROUTER(",'traefik.http.routers.r.middlewares':"
						  "'sso@file'")));
	CHECK(strstr(name_dynamic_files("dynamic"), "config dynamic does not exist"));
	store_dynamic_file(ASKS("tasks.auth") "\ntls: {certificates: [{certFile: a}]}");
	CHECK(!do_nodes_get("web.r.traefik"));
	CHECK(strstr(name_dynamic_files("dynamic"), "lb does not apply tls.certificates"));
	CHECK(do_nodes_get("forward-auth=http://auth"));
	store_dynamic_file(ASKS("192.0.2.1"));
	CHECK(do_nodes_get("forward-auth=http://192.0.2.1"));
	CHECK(strstr(store_dynamic_file("http: ["), "--traefik-config: dynamic:"));
	CHECK(strstr(api_fake_error(&fake, "DELETE", "/configs/dynamic", NULL), "in use"));
	CHECK(do_nodes_get("forward-auth=http://192.0.2.1"));
	CHECK(strstr(store_dynamic_file("http: {}"), "service web loses its routes"));
	CHECK(!do_nodes_get("web.r.traefik"));
	name_dynamic_files("");
	CHECK_INT(api_fake_call(&fake, "DELETE", "/configs/dynamic", NULL), 204);
	end_routing_swarm();
}

TEST(no_traefik_route_is_served_while_a_named_config_is_missing)
{
	begin_routing_swarm();
	deploy_labelled("web", SPEC("web", ROUTER("")));
	/* as `init` may set it, before the config exists */
	set_routing_swarm("'swarmbox.traefik-config':'dynamic'");
	CHECK(!do_nodes_get("web.r.traefik"));
	api_fake_call(&fake, "GET", "/swarm/health", NULL);
	CHECK(strstr(fake.body, "--traefik-config: config dynamic does not exist"));
	store_dynamic_file("http: {}");
	CHECK(do_nodes_get("web.r.traefik"));
	end_routing_swarm();
}

/* Deploys a service in the network of that name, with an alias there. `stack` is "" for a service
 * outside stacks. */
static void deploy_in_network(const char *name, const char *stack, const char *network,
			      const char *alias, const char *labels)
{
	if (!state_find_name(&fake.state, OBJECT_NETWORK, network))
		CHECK_INT(api_fake_call(&fake, "POST", "/networks/create",
					json_quoted(arena_printf(&fake.arena,
								 "{'Name':'%s','Driver':'overlay'}",
								 network))),
			  201);
	deploy_labelled(name, arena_printf(&fake.arena,
					   "{'Name':'%s','Labels':{'%s':'%s'%s},'TaskTemplate':{"
					   "'ContainerSpec':{'Image':'i'},"
					   "'Networks':[{'Target':'%s','Aliases':['%s']}]}}",
					   name, *stack ? "com.docker.stack.namespace" : "x", stack,
					   labels, network, alias));
	CHECK(routed_service(name));
}

#define OWN_ASKS(host) ",'swarmbox.http.port':'8','swarmbox.http.forward-auth':'http://" host "/v'"

TEST(no_stranger_replaces_the_server_of_forward_auth)
{
	static const char *const kinds[] = {
		OWN_ASKS("auth"),
		"," GUARDED ",'traefik.http.middlewares.guard.forwardauth.address':"
		"'http://auth/v'"
	};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
		begin_routing_swarm();
		deploy_in_network("s_app", "s", "n", "app", kinds[i]);
		deploy_in_network("s_login", "s", "n", "auth", "");
		CHECK(do_nodes_get(i ? "http://s_login/v" : "http://auth/v"));
		deploy_in_network("auth", "", "far", "x", "");
		CHECK(do_nodes_get("http://s_login/v"));
		deploy_in_network("t_auth", "t", "n", "auth", "");
		CHECK(do_nodes_get("http://s_login/v"));
		deploy_labelled("t_auth", NULL);
		deploy_labelled("s_login", NULL);
		CHECK(do_nodes_get("http://auth.invalid/v"));
		end_routing_swarm();
	}
}

TEST(forward_auth_reaches_another_network_by_a_name_that_the_deploy_has_meant)
{
	begin_routing_swarm();
	deploy_in_network("auth", "", "far", "x", "");
	deploy_in_network("s_app", "s", "n", "app", OWN_ASKS("auth"));
	CHECK(strstr(fake.body, "they share no network") && do_nodes_get("http://auth/v"));
	deploy_in_network("s_app", "s", "n", "app", OWN_ASKS("t_sso"));
	deploy_in_network("t_sso", "t", "far", "sso", "");
	CHECK(do_nodes_get("http://t_sso/v"));
	deploy_in_network("s_app", "s", "far", "app", OWN_ASKS("tasks.SSO.far"));
	CHECK(do_nodes_get("http://t_sso/v"));
	end_routing_swarm();
}

TEST(a_name_in_traefiks_file_that_two_services_have_leads_to_neither)
{
	begin_routing_swarm();
	deploy_in_network("s_auth", "s", "n", "auth", ",'swarmbox.http.port':'8'");
	deploy_labelled("web",
			SPEC("web", ROUTER(",'traefik.http.routers.r.middlewares':'sso@file'")));
	store_dynamic_file(ASKS("auth"));
	name_dynamic_files("dynamic");
	CHECK(do_nodes_get("http://s_auth"));
	deploy_labelled("auth", SPEC("auth", ""));
	CHECK(do_nodes_get("http://auth.invalid"));
	end_routing_swarm();
}

TEST(only_a_deploy_serves_the_routes_of_the_second_place)
{
#define PLACES(n) \
	SPEC_WITH("web", "'swarmbox.http.port':'8'", \
		  "'Image':'i','Labels':{'swarmbox.http.allow':'::1'," \
		  "'swarmbox.http.b.host':'b','swarmbox.http.b.port':'9'}", \
		  REPLICAS(n))
	begin_routing_swarm();
	deploy_labelled("web", PLACES(1));
	remove_deploy_marks("web");
	deploy_labelled("web", PLACES(2));
	CHECK(do_nodes_get("allow=::1") && !do_nodes_get("web.b"));
	CHECK(strstr(deploy_labelled("web", PLACES(2)), "now serves the route web.b (b)"));
	CHECK(do_nodes_get("web.b"));
	CHECK(!strstr(deploy_labelled("web", PLACES(2)), "serves"));
	end_routing_swarm();
}

TEST(a_guard_for_routers_is_named_while_traefik_serves_them)
{
	begin_routing_swarm();
	put_routing_swarm(LEVEL_OWN, "");
	deploy_labelled("proxy", PROXY_WITH(REPLICAS(1) PORT_80));
	CHECK(strstr(deploy_labelled("web", SPEC("web", ROUTER(",'swarmbox.http.allow':'::1'"))),
		     "allow applies to no route"));
	api_fake_call(&fake, "GET", "/swarm/health", NULL);
	CHECK(strstr(fake.body, "allow applies to no route") &&
	      !strstr(fake.body, "middleware guard"));
	end_routing_swarm();
}

TEST(health_shows_no_credential_of_a_wrong_label)
{
	static const char *const specs[] = {
		SPEC("web", GUARDED ",'traefik.http.middlewares.guard.basicauth.users':'a:k3y'"),
		SPEC("web", GUARDED ",'traefik.http.middlewares.guard.headers."
				    "customRequestHeaders.Connection':'k3y'"),
		SPEC("web", ROUTER(",'traefik.http.routers.q.rule':'Header (`a` `k3y`)'")),
	};

	begin_routing_swarm();
	for (size_t i = 0; i < sizeof(specs) / sizeof(*specs); i++) {
		deploy_labelled("web", specs[i]);
		api_fake_call(&fake, "GET", "/swarm/health", NULL);
		CHECK(strstr(fake.body, "does not work") && !strstr(fake.body, "k3y"));
	}
	end_routing_swarm();
}
