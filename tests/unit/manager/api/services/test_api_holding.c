/* What lb learns from the managers about stopped services, the time to hold, and error pages. */
#include <assert.h>
#include <stdlib.h>
#include "api_fake.h"
#include "codec/json.h"
#include "applets/lb/routing/lb.h"
#include "applets/lib/routes/keyring.h"
#include "applets/lib/routes/legacy.h"
#include "applets/lib/model/session.h"
#include "unit.h"

#define OWN_ROUTE "\"swarmbox.http.host\":\"a.test\",\"swarmbox.http.port\":\"80\""
#define ROUTER \
	"\"traefik.enable\":\"true\",\"traefik.http.routers.a.rule\":\"Host(`a.test`)\"," \
	"\"traefik.http.services.a.loadbalancer.server.port\":\"80\""
#define WITH_PAGE ",\"swarmbox.http.error-page\":\"oops\""

static struct {
	struct api_fake api;
	struct lb lb;
	const char *record; /* the netmap record of the service web */
	const char *keyring; /* the keyring of a worker without the keys */
} told;

#define TEXT(...) arena_printf(&told.api.arena, __VA_ARGS__)

static void end_told_swarm(void)
{
	lb_done(&told.lb);
	api_fake_done(&told.api);
}

static void begin_told_swarm(void)
{
	api_fake_init(&told.api);
	lb_init(&told.lb);
	unit_after_test(end_told_swarm);
	api_fake_put(&told.api, OBJECT_CLUSTER,
		     TEXT("{\"ID\":\"cluster1\",\"Version\":{\"Index\":%ju},\"SwarmboxLevel\":%d,"
			  "\"Spec\":{\"Name\":\"default\",\"Labels\":{"
			  "\"swarmbox.traefik-labels\":\"follow\"}}}",
			  state_cluster(&told.api.state)->meta.version, LEVEL_OWN));
}

static const struct service *find_told_service(void)
{
	return state_find_name(&told.api.state, OBJECT_SERVICE, "web");
}

static int deploy_told_service(const char *labels, int replicas)
{
	const struct service *s = find_told_service();

	return api_fake_call(
		&told.api, "POST",
		s ? TEXT("/services/web/update?version=%ju", s->meta.version) : "/services/create",
		TEXT("{\"Name\":\"web\",\"Labels\":{%s},"
		     "\"Mode\":{\"Replicated\":{\"Replicas\":%d}},"
		     "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"i\",\"Labels\":{"
		     "\"" RESTART_LABEL "\":\"in-place\"}}}}",
		     labels, replicas));
}

static int set_route_defaults(const char *list)
{
	return api_fake_call(
		&told.api, "POST",
		TEXT("/swarm/update?version=%ju", state_cluster(&told.api.state)->meta.version),
		TEXT("{\"Labels\":{\"" ROUTE_DEFAULTS_LABEL "\":\"%s\"}}", list));
}

static void create_told_page(const char *name, const char *base64)
{
	CHECK_INT(api_fake_call(&told.api, "POST", "/configs/create",
				TEXT("{\"Name\":\"%s\",\"Data\":\"%s\"}", name, base64)),
		  201);
}

/* Returns the only pool that lb has after the managers' netmap. */
static const struct lb_pool *load_told_pool(void)
{
	struct arena *a = &told.api.arena;
	struct netmap_feed feed;
	uint64_t version = 0;
	struct netmap map;

	netmap_init(&feed);
	netmap_run(&feed, &told.api.state);
	lb_begin(&told.lb);
	for (const struct netmap_record *r = netmap_after(&feed, 0); r;
	     r = netmap_next(r, &version)) {
		const char *text = TEXT("%s", netmap_text(r, "node1", a));

		if (netmap_parse(a, slice_of(text), &map, nullptr) < 0)
			abort();
		told.record = map.route_count ? text : told.record;
		lb_update(&told.lb, &map);
	}
	lb_settle(&told.lb, nullptr);
	const struct session_keyring *keyring = netmap_keyring(
		&feed, &told.api.state, &(struct node){ .spec.role = ROLE_WORKER }, a);

	told.keyring = keyring ? keyring->data : "";
	netmap_done(&feed);
	assert(told.lb.router.pools.count == 1);
	return map_first(&told.lb.router.pools)->value;
}

static void order_told_service(const char *order)
{
	CHECK_INT(api_fake_call(&told.api, "POST", TEXT("/services/web/%s", order), nullptr), 200);
}

TEST(only_an_operators_lasting_stop_ends_the_holding)
{
	static const char *const kinds[] = { OWN_ROUTE, ROUTER };

	begin_told_swarm();
	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
		CHECK(deploy_told_service(kinds[i], 1) < 300);
		CHECK_INT(load_told_pool()->hold_ms, ROUTE_HOLD_MS);
		order_told_service("stop");
		CHECK(load_told_pool()->is_stopped && !load_told_pool()->hold_ms);
		order_told_service("restart");
		CHECK_INT(load_told_pool()->hold_ms, ROUTE_HOLD_MS);
		order_told_service("stop?temporary=1");
		CHECK_INT(load_told_pool()->hold_ms, ROUTE_HOLD_MS);
		order_told_service("start");
		CHECK_INT(deploy_told_service(kinds[i], 0), 200);
		CHECK(load_told_pool()->is_stopped);
	}
}

/* Stores a replica's task. `run` is "crashed" or "stopped by hand". */
static void put_told_replica(int slot, const char *run)
{
	struct arena *a = &told.api.arena;
	struct task t = { .meta.id = TEXT("task%d", slot),
			  .service_id = find_told_service()->meta.id,
			  .slot = (uint64_t)slot,
			  .desired_state = TASK_RUNNING,
			  .status.run = arena_new(a, sizeof(struct task_run)) };
	const struct task *old = state_task(&told.api.state, t.meta.id);
	struct json_writer w;
	struct buf json;

	t.meta.version = old ? old->meta.version : 0;
	t.status.run->activity = strcmp(run, "crashed") == 0 ? ACTIVITY_ENDED : ACTIVITY_STOPPED;
	t.status.run->stays_stopped = strcmp(run, "stopped by hand") == 0;
	buf_init(&json, 1 << 16);
	json_begin(&w, &json);
	model_encode(&w, &task_table, MODEL_STORE, &t);
	api_fake_put(&told.api, OBJECT_TASK, buf_str(&json));
	buf_done(&json);
}

TEST(a_service_is_stopped_if_docker_has_stopped_each_container_by_hand)
{
	begin_told_swarm();
	CHECK_INT(deploy_told_service(OWN_ROUTE, 2), 201);
	order_told_service("start"); /* an earlier order, which the replicas have carried out */
	put_told_replica(1, "stopped by hand");
	put_told_replica(2, "crashed");
	CHECK(!load_told_pool()->is_stopped);
	put_told_replica(2, "stopped by hand");
	CHECK(load_told_pool()->is_stopped);
	order_told_service("start");
	CHECK(!load_told_pool()->is_stopped);
}

TEST(the_new_settings_travel_in_lines_that_0_8_skips)
{
	begin_told_swarm();
	create_told_page("oops", "b29wcw==");
	CHECK_INT(set_route_defaults("trust=10.0.0.0/8,error-page=oops"), 200);
	CHECK_INT(deploy_told_service(OWN_ROUTE ",\"swarmbox.http.hold\":\"5s\"", 1), 201);
	CHECK_INT(load_told_pool()->hold_ms, 5000);
	CHECK_STR(load_told_pool()->route->error_page, "oops");
	CHECK(strstr(told.record, "\\n@level=8 hold=5s\\n"));
	CHECK(strstr(told.record, "\"trust=10.0.0.0/8\\n@level=8 error-page=oops\\n\""));
}

/* Returns the weight that lb reads in the netmap's form of a route with these further lines. */
static int64_t read_told_weight(const char *lines, bool is_0_8)
{
	const char *sent = legacy_route_text(
		&told.api.arena, TEXT("host=a.test\nport=80\ncertificate=own\n%s", lines));
	const char *seen = "";
	struct lb_route *route;

	for (struct slice rest = slice_of(sent); rest.len;) {
		const struct slice line = slice_cut(&rest, '\n');

		if (!is_0_8 || !slice_has_prefix(line, ROUTE_LEVEL "="))
			seen = TEXT("%s%.*s\n", seen, SLICE_ARGS(line));
	}
	if (route_parse(seen, &route, nullptr) < 0)
		return -1;
	const int64_t weight = route->set.weight.value;

	route_free(route);
	return weight;
}

TEST(an_lb_of_0_8_gives_no_backend_to_a_route_that_requires_tls13)
{
	begin_told_swarm();
	CHECK_INT(read_told_weight("require-tls13=true\n", true), 0);
	CHECK_INT(read_told_weight("require-tls13=true\n", false), 1);
	CHECK_INT(read_told_weight("require-tls13=1\nweight=7\n", true), 0);
	CHECK_INT(read_told_weight("require-tls13=1\nweight=7\n", false), 7);
	CHECK_INT(read_told_weight("require-tls13=false\n", true), 1);
	CHECK_INT(read_told_weight("hold=5s\n", true), 1);
}

static uint32_t level_of_told(enum object_kind kind)
{
	const void *object = state_entry(state_first(&told.api.state, kind));

	if (kind == OBJECT_CLUSTER)
		return level_needed(&cluster_spec_table, &((const struct cluster *)object)->spec)
			.level;
	return level_needed(&service_spec_table, &((const struct service *)object)->spec).level;
}

TEST(the_new_settings_need_level_8)
{
	begin_told_swarm();
	CHECK_INT(deploy_told_service(OWN_ROUTE, 1), 201);
	CHECK_INT(level_of_told(OBJECT_SERVICE), 7);
	CHECK_INT(deploy_told_service(OWN_ROUTE ",\"swarmbox.http.hold\":\"5s\"", 1), 200);
	CHECK_INT(level_of_told(OBJECT_SERVICE), 8);
	CHECK_INT(deploy_told_service(OWN_ROUTE WITH_PAGE, 1), 200);
	CHECK_INT(level_of_told(OBJECT_SERVICE), 8);
	CHECK_INT(set_route_defaults("access-log=json"), 200);
	CHECK_INT(level_of_told(OBJECT_CLUSTER), 7);
	CHECK_INT(set_route_defaults("access-log=json, hold=5s"), 200);
	CHECK_INT(level_of_told(OBJECT_CLUSTER), 8);
}

TEST(a_routers_service_may_have_the_new_settings)
{
	begin_told_swarm();
	CHECK_INT(deploy_told_service(ROUTER WITH_PAGE ",\"swarmbox.http.hold\":\"0\"", 1), 201);
	CHECK_INT(load_told_pool()->hold_ms, 0);
	CHECK_STR(load_told_pool()->route->error_page, "oops");
}

TEST(every_node_gets_the_pages_that_routes_name_and_no_other_config)
{
	begin_told_swarm();
	create_told_page("oops", "b29wcw==");
	create_told_page("all", "YWxs");
	create_told_page("private", "cHJpdmF0ZQ==");
	CHECK_INT(set_route_defaults("error-page=all"), 200);
	CHECK_INT(deploy_told_service(OWN_ROUTE WITH_PAGE, 1), 201);
	CHECK_STR(load_told_pool()->route->error_page, "oops");
	CHECK_STR(told.keyring, "page:all YWxs\npage:oops b29wcw==\n");
	CHECK_INT(api_fake_call(&told.api, "DELETE", "/configs/oops", nullptr), 400);
	CHECK_INT(api_fake_call(&told.api, "DELETE", "/configs/all", nullptr), 400);
	CHECK_INT(api_fake_call(&told.api, "DELETE", "/configs/private", nullptr), 204);
}

static bool does_health_say(const char *text)
{
	api_fake_call(&told.api, "GET", "/swarm/health", nullptr);
	return strstr(told.api.body, text) != nullptr;
}

TEST(a_page_that_is_missing_or_too_large_is_named)
{
	begin_told_swarm();
	CHECK_INT(deploy_told_service(OWN_ROUTE WITH_PAGE, 1), 201);
	CHECK(strstr(told.api.body, "the error page oops is not a config"));
	CHECK(does_health_say("the error page oops is not a config"));
	CHECK_INT(set_route_defaults("error-page=oops"), 400);
	constexpr size_t digits = (ROUTE_PAGE_MAX / 3 + 1) * 4;

	const char *large = memset(arena_new(&told.api.arena, digits + 1), 'A', digits);
	create_told_page("oops", large);
	CHECK(does_health_say("the error page oops has more than 64 KiB"));
	CHECK(load_told_pool() && !*told.keyring);
}
