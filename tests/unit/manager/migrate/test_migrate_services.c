/* The migrations of tasks' causes, nodes, Traefik's routers, last good versions and histories. */
#include "applets/manager/migrate/old_projects.h"
#include "applets/manager/state/claims.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/orchestrate/last_good.h"
#include "migrated.h"
#include "unit.h"

static struct state state;
static struct arena arena;

static void begin_old_swarm(const char *golden)
{
	arena_init(&arena);
	migrated_load(&state, golden);
}

static void end_old_swarm(void)
{
	state_done(&state);
	arena_done(&arena);
}

/* Stores an object. `text` is its stored JSON, with ' for ". */
static void put_old_object(enum object_kind kind, const char *text)
{
	void *object = arena_new(&arena, object_table(kind)->size);
	char *json = arena_str(&arena, slice_of(text));

	for (char *at = strchr(json, '\''); at; at = strchr(at, '\''))
		*at = '"';
	const struct table *table = object_table(kind);

	CHECK_INT(model_parse(&arena, table, MODEL_STORE, slice_of(json), object, NULL), 0);
	migrated_put(&state, kind, object);
}

TEST(the_texts_of_level_1_become_causes)
{
	static const struct task_status cases[] = {
		{ .message = "started" },
		{ .message = "stopping", .causes = CAUSE_STOPPING },
		{ .message = "fetching the image from other nodes", .causes = CAUSE_FETCHING },
		{ .err = "no such image" },
		{ .message = "stopping",
		  .err = "port 80/tcp is not served on this node: in use",
		  .causes = CAUSE_STOPPING | CAUSE_PORT_CLOSED },
		{ .err = "its volume cannot be restored: this node has lost its copy",
		  .causes = CAUSE_COPY_LOST },
		{ .err = "x: only the peer has the data: drain this node",
		  .causes = CAUSE_VOLUME_LOST },
		{ .err = "its volume is on a: (max replicas per node limit exceed)",
		  .causes = CAUSE_HOME_AWAITED | CAUSE_MAX_REPLICAS },
		{ .err = "no suitable node (host-mode port already in use on 1 node)",
		  .causes = CAUSE_HOST_PORT },
	};
	const size_t count = sizeof(cases) / sizeof(*cases);

	begin_old_swarm("44a9554/manager.state");
	for (size_t i = 0; i < count; i++) {
		struct task t = { .meta.id = arena_printf(&arena, "t%zu", i), .status = cases[i] };

		t.status.causes = 0;
		migrated_put(&state, OBJECT_TASK, &t);
	}
	migrated_put(&state, OBJECT_TASK,
		     &(struct task){ .meta.id = "coded",
				     .status = { .err = "port 1", .causes = CAUSE_OTHER } });
	CHECK(migrated_run(&state) > 0);
	for (size_t i = 0; i < count; i++)
		CHECK_INT(state_task(&state, arena_printf(&arena, "t%zu", i))->status.causes,
			  cases[i].causes);
	CHECK_INT(state_task(&state, "coded")->status.causes, CAUSE_OTHER);
	end_old_swarm();
}

static uint32_t count_manager_statuses(void)
{
	uint32_t count = 0;

	for (struct map_entry *e = state_first(&state, OBJECT_NODE); e; e = map_next(e))
		count += ((const struct node *)state_entry(e))->manager_status != NULL;
	return count;
}

TEST(a_node_loses_its_stored_status_as_a_manager)
{
	begin_old_swarm("44a9554/manager.state");
	put_old_object(OBJECT_NODE, "{'ID':'n9','ManagerStatus':{'Leader':true}}");
	CHECK(count_manager_statuses() > 0);
	CHECK(migrated_run(&state) > 0);
	CHECK_INT(count_manager_statuses(), 0);
	end_old_swarm();
}

#define ROUTER(name, rule) \
	"'traefik.enable':'true','traefik.http.routers." name ".rule':'" rule "'," \
	"'traefik.http.services.x.loadbalancer.server.port':'8'"
#define SPEC(labels) \
	"{'Name':'old','Labels':{" labels "},'TaskTemplate':{'ContainerSpec':{'Image':'i'}}}"

/* Returns the texts of the routes that the service "old" has with this spec. */
static const char *list_old_routes(const struct service_spec *spec)
{
	struct service s = *state_service(&state, "old");
	struct labelled routes;
	const char *all = "";

	s.spec = spec ? *spec : s.spec;
	labelled_served(&arena, &s, routing_shared(&arena, &state, NULL), &routes);
	for (uint32_t i = 0; i < routes.texts.count; i++)
		all = arena_printf(&arena, "%s%s;", all, routes.texts.items[i]);
	return all;
}

/* Returns the routes of a service of 0.2 with these labels, after the migrations. */
static const char *migrate_old_labels(const char *labels)
{
	begin_old_swarm("7f8de1ea/manager.state");
	put_old_object(OBJECT_SERVICE,
		       arena_printf(&arena, "{'ID':'old','Spec':" SPEC("%s") "}", labels));
	(void)migrated_run(&state); /* the routes show the result */
	return list_old_routes(NULL);
}

TEST(a_service_of_level_1_keeps_exactly_its_routers)
{
	static const char *const cases[][2] = {
		{ ROUTER("r", "Host(`a`) && PathPrefix(`/b`)"),
		  "name=old.r.traefik\nhost=a\npath=/b\nport=8\n;" },
		{ ROUTER("r", "Host(`a`)") ",'traefik.http.routers.r.tls.certresolver':'x'",
		  "name=old.r.traefik\nhost=a\ncertificate=acme\nport=8\n;" },
		/* Today's reading of the labels would open a port for this router. */
		{ ROUTER("r", "Host(`a`)") ",'traefik.tcp.routers.t.rule':'HostSNI(`*`)'",
		  "name=old.r.traefik\nhost=a\nport=8\n;" },
		{ ROUTER("r", "Host(`a`)") ",'swarmbox.http.allow':'::1','swarmbox.http.port':'8'",
		  "name=old\nmode=http\nallow=::1\nport=8\n;"
		  "name=old.r.traefik\nhost=a\nport=8\nallow=::1\n;" },
		/* The open router must not get the requests of the protected one. */
		{ ROUTER("r", "Host(`a`)") ",'traefik.http.routers.s.rule':'PathPrefix(`/s`)',"
					   "'traefik.http.routers.s.middlewares':'guard'",
		  "" },
		{ ROUTER("r", "Host(`a`)") ",'traefik.http.routers.r.tls':'true'", "" },
		{ ROUTER("r", "(Host(`a`) || Host(`b`)) && Header(`c`, `d`)"),
		  "name=old.r.traefik\nhost=a\nhost=b\nheader=c: d\nport=8\n;" },
		{ ROUTER("r", "Host(`a`) || PathPrefix(`/b`)"), "" },
		{ ROUTER("r", "Host(`a`) && !Method(`PUT`)"), "" },
		{ ROUTER("r", "Host(`a`) || Host(`b`) && PathPrefix(`/c`)"), "" },
		{ ROUTER("r", "ClientIP(`10.0.0.1`)"), "" },
		{ ROUTER("r", "Host(`a`)") ",'traefik.http.routers.r.entrypoints':'websecure'",
		  "" },
		{ ROUTER("r", "Host(`a`)") ",'traefik.http.routers.r.entrypoints':'internal'", "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		CHECK_STR(migrate_old_labels(cases[i][0]), cases[i][1]);
		end_old_swarm();
	}
}

TEST(the_previous_spec_gets_its_own_routers_and_no_task_is_outdated)
{
	begin_old_swarm("7f8de1ea/manager.state");
	put_old_object(OBJECT_SERVICE,
		       "{'ID':'old','Spec':" SPEC(ROUTER("r", "Host(`a`)")) ",'PreviousSpec':" SPEC(
			       ROUTER("r", "Host(`b`)")) "}");
	const uint64_t version = state_service(&state, "old")->spec_version;

	CHECK(migrated_run(&state) > 0);
	CHECK_STR(list_old_routes(state_service(&state, "old")->previous_spec),
		  "name=old.r.traefik\nhost=b\nport=8\n;");
	CHECK_INT(state_service(&state, "old")->spec_version, version);
	end_old_swarm();
}

TEST(routers_that_a_later_change_of_labels_has_outdated_are_replaced)
{
	CHECK(*migrate_old_labels(ROUTER("r", "Host(`a`)")));
	struct service s = *state_service(&state, "old");

	s.spec.labels =
		labels_with(&arena, &s.spec.labels, "traefik.http.routers.r.middlewares", "guard");
	migrated_put(&state, OBJECT_SERVICE, &s);
	CHECK_INT(migrated_run(&state), 1);
	CHECK_STR(list_old_routes(NULL), "");
	end_old_swarm();
}

/* Returns the last working version that a service has after its next update, if its present update
 * is in that state. */
static uint64_t find_good_version(int update, int64_t running_at)
{
	struct container_spec old = { .image = "a" }, new = { .image = "b" };
	struct service_spec previous = { .name = "old", .task_template.container_spec = &old };
	uint64_t version;

	begin_old_swarm("47c62312/manager.state");
	migrated_put(
		&state, OBJECT_SERVICE,
		&(struct service){ .meta.id = "old",
				   .spec = { .name = "old", .task_template.container_spec = &new },
				   .previous_spec = &previous,
				   .update_status = &(struct update_status){ .state = update } });
	migrated_put(&state, OBJECT_TASK,
		     &(struct task){ .meta.id = "t1",
				     .service_id = "old",
				     .slot = 1,
				     .spec = previous.task_template,
				     .spec_version = 7,
				     .running_at = running_at,
				     .desired_state = TASK_RUNNING,
				     .status.state = running_at ? TASK_RUNNING : TASK_PENDING });
	(void)migrated_run(&state); /* the version shows the result */
	const struct service *before = state_service(&state, "old");
	struct service after = *before;

	last_good_pass_on(&(struct pass){ .state = &state, .arena = &arena }, before, &after);
	version = after.good_version;
	end_old_swarm();
	return version;
}

TEST(an_open_update_of_level_2_gets_the_version_that_ran_as_its_way_back)
{
	CHECK_INT(find_good_version(UPDATE_PAUSED, 1), 7);
	CHECK_INT(find_good_version(UPDATE_UPDATING, 1), 7);
	CHECK_INT(find_good_version(UPDATE_PAUSED, 0), 0);
	CHECK_INT(find_good_version(UPDATE_COMPLETED, 1), 0);
}

TEST(each_stack_of_level_2_gets_a_first_revision_with_its_services)
{
	uint32_t members = 0;

	begin_old_swarm("47c62312/manager.state");
	CHECK(!state_first(&state, OBJECT_REVISION));
	CHECK(migrated_run(&state) > 0);
	for (struct map_entry *e = state_first(&state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!revisions_stack_of(s))
			continue;
		const struct revision *r = revisions_newest(&state, revisions_stack_of(s));

		CHECK(r && r->number == 1);
		const struct service_spec *kept = &revisions_service(r, s->spec.name)->spec;

		/* A later step converts the services of projects. */
		CHECK(model_equal(&service_spec_table, kept, &s->spec) ||
		      old_projects_is_same_release(kept, &s->spec));
		members++;
	}
	CHECK(members > 0);
	end_old_swarm();
}
