/* /services and /tasks: what is stored, what is shown, what is refused. */
#include <string.h>
#include "api_fake.h"
#include "unit.h"

static struct api_fake fake;

#define WEB "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"busybox\"}}}"

static const struct service *service_of_name(const char *name)
{
	return state_find_name(&fake.state, OBJECT_SERVICE, name);
}

static const char *insert_text(const char *format, const char *a)
{
	char *out = arena_new(&fake.arena, strlen(format) + strlen(a) + 1);
	const char *at = strchr(format, '@');

	memcpy(out, format, (size_t)(at - format));
	memcpy(out + (at - format), a, strlen(a));
	memcpy(out + (at - format) + strlen(a), at + 1, strlen(at + 1));
	return out;
}

/* "/services/web/update?version=<the stored one>" and more. */
static const char *update_target(const char *name, const char *more)
{
	return arena_printf(&fake.arena, "/services/%s/update?version=%llu%s", name,
			    (unsigned long long)service_of_name(name)->meta.version, more);
}

static void create_from(const char *body)
{
	CHECK_INT(api_fake_call(&fake, "POST", "/v1.41/services/create", body), 201);
}

TEST(create_fills_in)
{
	const struct service *s;

	api_fake_init(&fake);
	create_from(WEB);
	s = service_of_name("web");
	CHECK(s);
	CHECK_STR(fake.body, arena_printf(&fake.arena, "{\"ID\":\"%s\"}\n", s->meta.id));
	CHECK_INT(strlen(s->meta.id), ID_LEN);
	CHECK_INT(*s->spec.mode.replicated->replicas, 1);
	CHECK_STR(s->spec.task_template.runtime, "container");
	CHECK_STR(s->spec.task_template.container_spec->isolation, "default");
	CHECK_INT(s->spec_version, s->meta.version);
	CHECK(!s->spec.endpoint_spec);
	CHECK(!s->update_status && !s->previous_spec);
	api_fake_done(&fake);
}

TEST(create_without_a_name)
{
	const struct service *s;

	api_fake_init(&fake);
	create_from("{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"busybox\"}}}");
	s = state_entry(state_first(&fake.state, OBJECT_SERVICE));
	CHECK(strchr(s->spec.name, '_') && name_is_valid(slice_of(s->spec.name)));
	api_fake_done(&fake);
}

TEST(create_ports)
{
	const struct service *s;
	const struct port_config *port;

	api_fake_init(&fake);
	create_from("{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"}},"
		    "\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80},"
		    "{\"TargetPort\":81,\"PublishedPort\":8081}]}}");
	s = service_of_name("web");
	CHECK_INT(s->endpoint.ports.count, 2);
	port = LIST_AT(&s->endpoint.ports, struct port_config, 0);
	CHECK_INT(port->published_port, 30000);
	CHECK_INT(LIST_AT(&s->endpoint.ports, struct port_config, 1)->published_port, 8081);
	CHECK_INT(LIST_AT(&s->spec.endpoint_spec->ports, struct port_config, 0)->published_port, 0);
	CHECK_INT(s->endpoint.spec.ports.count, 2);
	api_fake_done(&fake);
}

TEST(port_in_use)
{
	const char *body = "{\"Name\":\"@\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"}},"
		"\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,\"PublishedPort\":8080}]}}";
	const char *message;

	api_fake_init(&fake);
	create_from(insert_text(body, "p"));
	message = api_fake_error(&fake, "POST", "/services/create", insert_text(body, "q"));
	CHECK_STR(message, arena_printf(&fake.arena, "rpc error: code = InvalidArgument desc = "
					"port '8080' is already in use by service 'p' (%s) as an "
					"ingress port", service_of_name("p")->meta.id));
	CHECK_INT(fake.status, 400);
	api_fake_done(&fake);
}

/* An operator may have removed the ingress network to create another one: without this check the
 * service would wait silently. */
TEST(a_published_port_needs_the_ingress_network)
{
	static const char refusal[] = "rpc error: code = FailedPrecondition desc = service needs "
		"ingress network, but no ingress network is present";
	static const char ports[] = "{\"Name\":\"@\",\"TaskTemplate\":{\"ContainerSpec\":{"
		"\"Image\":\"b\"}},\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80}]}}";
	const char *update;

	api_fake_init(&fake);
	create_from("{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"}}}");
	CHECK_INT(api_fake_call(&fake, "DELETE", "/networks/ingress", NULL), 204);
	CHECK_STR(api_fake_error(&fake, "POST", "/services/create", insert_text(ports, "p")),
		  refusal);
	CHECK_INT(fake.status, 400);
	update = arena_printf(&fake.arena, "/services/web/update?version=%llu",
			      (unsigned long long)service_of_name("web")->meta.version);
	CHECK_STR(api_fake_error(&fake, "POST", update, insert_text(ports, "web")), refusal);
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create",
				"{\"Name\":\"mine\",\"Driver\":\"overlay\","
				"\"Ingress\":true}"), 201);
	create_from(insert_text(ports, "p"));
	CHECK_INT(api_fake_call(&fake, "POST", update, insert_text(ports, "web")), 200);
	api_fake_done(&fake);
}

TEST(create_networks)
{
	const struct service *s;
	const struct network *n;
	const struct list *targets;

	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create",
				"{\"Name\":\"back\",\"Driver\":\"overlay\"}"), 201);
	n = state_find_name(&fake.state, OBJECT_NETWORK, "back");
	create_from("{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"}},"
		    "\"Networks\":[{\"Target\":\"back\",\"Aliases\":[\"w\"]}]}");
	s = service_of_name("web");
	targets = &s->spec.task_template.networks;
	api_fake_call(&fake, "GET", "/v1.43/services/web", NULL);
	CHECK(json_get(json_get(api_fake_json(&fake), "Spec"), "Networks"));
	api_fake_call(&fake, "GET", "/v1.44/services/web", NULL);
	CHECK(!json_get(json_get(api_fake_json(&fake), "Spec"), "Networks"));
	CHECK_INT(targets->count, 1);
	CHECK_STR(LIST_AT(targets, struct network_target, 0)->target, n->meta.id);
	CHECK_STR(LIST_AT(targets, struct network_target, 0)->aliases.items[0], "w");
	api_fake_done(&fake);
}

TEST(name_taken)
{
	api_fake_init(&fake);
	create_from(WEB);
	CHECK_STR(api_fake_error(&fake, "POST", "/services/create",
				 "{\"Name\":\"WEB\",\"TaskTemplate\":{\"ContainerSpec\":{"
				 "\"Image\":\"busybox\"}}}"),
		  "rpc error: code = AlreadyExists desc = name conflicts with an existing object: "
		  "service WEB already exists");
	CHECK_INT(fake.status, 409);
	api_fake_done(&fake);
}

TEST(inspect)
{
	const char *id;
	const struct json *spec;

	api_fake_init(&fake);
	create_from(WEB);
	id = arena_str(&fake.arena, slice_of(service_of_name("web")->meta.id));
	CHECK_INT(api_fake_call(&fake, "GET", "/v1.41/services/web", NULL), 200);
	spec = json_get(api_fake_json(&fake), "Spec");
	CHECK(slice_is(json_string(json_get(api_fake_json(&fake), "ID")), id));
	CHECK(slice_is(json_string(json_get(spec, "Name")), "web"));
	CHECK(json_get(spec, "Labels"));
	CHECK(!json_get(spec, "UpdateConfig"));
	CHECK(!strstr(fake.body, "SpecVersion"));
	CHECK_INT(fake.body[strlen(fake.body) - 1], '\n');
	CHECK_INT(api_fake_call(&fake, "GET", arena_printf(&fake.arena, "/services/%.5s", id),
				NULL), 200);
	api_fake_done(&fake);
}

TEST(inspect_with_defaults)
{
	const struct json *spec, *task;
	int64_t n;

	api_fake_init(&fake);
	create_from(WEB);
	api_fake_call(&fake, "GET", "/services/web?insertDefaults=true", NULL);
	spec = json_get(api_fake_json(&fake), "Spec");
	task = json_get(spec, "TaskTemplate");
	CHECK(json_to_i64(json_get(json_get(spec, "UpdateConfig"), "Parallelism"), &n) == 0);
	CHECK_INT(n, 1);
	CHECK(json_to_i64(json_get(json_get(spec, "RollbackConfig"), "Monitor"), &n) == 0);
	CHECK_INT(n, 5000000000);
	CHECK(json_to_i64(json_get(json_get(task, "RestartPolicy"), "Delay"), &n) == 0);
	CHECK_INT(n, 5000000000);
	CHECK(json_to_i64(json_get(json_get(task, "ContainerSpec"), "StopGracePeriod"), &n) == 0);
	CHECK_INT(n, 10000000000);
	CHECK(json_get(task, "Resources") && json_get(task, "Placement"));
	CHECK(!service_of_name("web")->spec.update_config);
	api_fake_done(&fake);
}

/* A host was installed again, and its old node is still in the list. */
TEST(an_ambiguous_hostname_lists_its_nodes)
{
	api_fake_init(&fake);
	for (int i = 7; i < 9; i++)
		api_fake_put(&fake, OBJECT_NODE, arena_printf(&fake.arena,
			"{\"ID\":\"n%d\",\"Description\":{\"Hostname\":\"h3\"},"
			"\"Status\":{\"State\":\"%s\"}}", i, i == 7 ? "down" : "ready"));
	CHECK_STR(api_fake_error(&fake, "GET", "/nodes/h3", NULL), "node h3 is ambiguous (2 "
		  "matches found): use one of the ids n7 (down), n8 (ready)");
	api_fake_done(&fake);
}

TEST(not_found_and_ambiguous)
{
	api_fake_init(&fake);
	CHECK_STR(api_fake_error(&fake, "GET", "/services/nope", NULL), "service nope not found");
	CHECK_INT(fake.status, 404);
	CHECK_STR(api_fake_error(&fake, "GET", "/tasks/nope", NULL), "task nope not found");
	api_fake_put(&fake, OBJECT_TASK, "{\"ID\":\"ta1\",\"ServiceID\":\"s\"}");
	api_fake_put(&fake, OBJECT_TASK, "{\"ID\":\"ta2\",\"ServiceID\":\"s\"}");
	CHECK_STR(api_fake_error(&fake, "GET", "/tasks/ta", NULL),
		  "task ta is ambiguous (2 matches found)");
	CHECK_INT(fake.status, 400);
	CHECK_INT(api_fake_call(&fake, "GET", "/tasks/ta2", NULL), 200);
	api_fake_done(&fake);
}

TEST(list_filters)
{
	static const struct {
		const char *query;
		int web, api;
	} cases[] = {
		{ "", 1, 1 },
		{ "?filters={%22name%22:{%22we%22:true}}", 1, 0 },
		{ "?filters={%22name%22:[%22api%22]}", 0, 1 },
		{ "?filters={%22label%22:{%22tier=front%22:true}}", 1, 0 },
		{ "?filters={%22label%22:{%22tier%22:true}}", 1, 1 },
		{ "?filters={%22label%22:{%22tier%22:true,%22tier=back%22:true}}", 0, 1 },
		{ "?filters={%22mode%22:{%22global%22:true}}", 0, 1 },
		{ "?filters={%22id%22:{%22zzzz%22:true}}", 0, 0 },
	};

	api_fake_init(&fake);
	create_from("{\"Name\":\"web\",\"Labels\":{\"tier\":\"front\"},"
		    "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"}}}");
	create_from("{\"Name\":\"api\",\"Labels\":{\"tier\":\"back\"},\"Mode\":{\"Global\":{}},"
		    "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"}}}");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_INT(api_fake_call(&fake, "GET", arena_printf(&fake.arena, "/services%s",
								   cases[i].query), NULL), 200);
		CHECK_INT(strstr(fake.body, "\"Name\":\"web\"") != NULL, cases[i].web);
		CHECK_INT(strstr(fake.body, "\"Name\":\"api\"") != NULL, cases[i].api);
	}
	CHECK_STR(api_fake_error(&fake, "GET", "/services?filters={%22foo%22:[%22x%22]}", NULL),
		  "invalid filter 'foo'");
	CHECK_INT(fake.status, 400);
	CHECK_INT(api_fake_call(&fake, "GET", "/services?filters=zzz", NULL), 400);
	CHECK_INT(api_fake_call(&fake, "GET", "/services?filters={%22name%22:3}", NULL), 400);
	CHECK_INT(api_fake_call(&fake, "GET", "/services?filters={%22name%22:[3]}", NULL), 400);
	CHECK_INT(api_fake_call(&fake, "GET", "/services?filters=[]", NULL), 400);
	api_fake_done(&fake);
}

static void put_web_task(const char *id, const char *desired, const char *state, const char *image)
{
	const struct service *s = service_of_name("web");

	api_fake_put(&fake, OBJECT_TASK, arena_printf(&fake.arena,
		"{\"ID\":\"%s\",\"ServiceID\":\"%s\",\"Slot\":1,\"NodeID\":\"node1\","
		"\"ServiceName\":\"web\",\"DesiredState\":\"%s\",\"Status\":{\"State\":\"%s\"},"
		"\"Spec\":{\"ContainerSpec\":{\"Image\":\"%s\",\"Isolation\":\"default\"},"
		"\"Runtime\":\"container\"}}", id, s->meta.id, desired, state, image));
}

TEST(service_status)
{
	api_fake_init(&fake);
	create_from("{\"Name\":\"web\",\"Mode\":{\"Replicated\":{\"Replicas\":3}},"
		    "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"busybox\"}}}");
	put_web_task("t1", "running", "running", "busybox");
	put_web_task("t2", "running", "starting", "busybox");
	put_web_task("t3", "shutdown", "running", "busybox");
	api_fake_call(&fake, "GET", "/services?status=true", NULL);
	CHECK(strstr(fake.body, "\"ServiceStatus\":{\"RunningTasks\":1,\"DesiredTasks\":3,"
				"\"CompletedTasks\":0}}]\n"));
	api_fake_call(&fake, "GET", "/services", NULL);
	CHECK(!strstr(fake.body, "ServiceStatus"));
	api_fake_done(&fake);
}

TEST(global_status)
{
	api_fake_init(&fake);
	create_from("{\"Name\":\"web\",\"Mode\":{\"Global\":{}},"
		    "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"busybox\"}}}");
	put_web_task("t1", "running", "running", "busybox");
	put_web_task("t2", "running", "starting", "busybox");
	put_web_task("t3", "shutdown", "shutdown", "busybox");
	api_fake_call(&fake, "GET", "/services?status=1", NULL);
	CHECK(strstr(fake.body, "{\"RunningTasks\":1,\"DesiredTasks\":2,"));
	api_fake_done(&fake);
}

/* Docker's client looks for slots 0 to n-1 while it waits for a job. */
TEST(a_client_that_waits_for_a_job_gets_its_slots_from_0)
{
	api_fake_init(&fake);
	create_from("{\"Name\":\"web\",\"Mode\":{\"ReplicatedJob\":{\"TotalCompletions\":2}},"
		    "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"busybox\"}}}");
	api_fake_put(&fake, OBJECT_TASK, arena_printf(&fake.arena,
		"{\"ID\":\"t2\",\"ServiceID\":\"%s\",\"Slot\":2,\"JobIteration\":{},"
		"\"Status\":{\"State\":\"complete\"},\"Spec\":{\"ContainerSpec\":{"
		"\"Image\":\"busybox\",\"Isolation\":\"default\"},\"Runtime\":\"container\"}}",
		service_of_name("web")->meta.id));
	api_fake_call(&fake, "GET", "/tasks", NULL);
	CHECK(strstr(fake.body, "\"Slot\":2"));
	api_fake_call(&fake, "GET", "/tasks?filters={%22_up-to-date%22:[%22true%22]}", NULL);
	CHECK(strstr(fake.body, "\"Slot\":1"));
	api_fake_done(&fake);
}

TEST(task_filters)
{
	static const struct {
		const char *query;
		const char *ids;	/* ids of the expected tasks among t1, t2, t3 */
	} cases[] = {
		{ "", "123" },
		{ "?filters={%22service%22:[%22web%22]}", "123" },
		{ "?filters={%22node%22:[%22host1%22]}", "123" },
		{ "?filters={%22desired-state%22:[%22running%22]}", "12" },
		{ "?filters={%22id%22:[%22t2%22]}", "2" },
		{ "?filters={%22name%22:[%22web.1.t3%22]}", "3" },
		{ "?filters={%22label%22:[%22tier%22]}", "123" },
		{ "?filters={%22label%22:[%22none%22]}", "" },
		{ "?filters={%22_up-to-date%22:[%22true%22]}", "13" },
	};

	api_fake_init(&fake);
	create_from("{\"Name\":\"web\",\"Labels\":{\"tier\":\"x\"},"
		    "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"busybox\"}}}");
	put_web_task("t1", "running", "running", "busybox");
	put_web_task("t2", "running", "running", "busybox:old");
	put_web_task("t3", "shutdown", "running", "busybox");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_INT(api_fake_call(&fake, "GET", arena_printf(&fake.arena, "/tasks%s",
								   cases[i].query), NULL), 200);
		CHECK_INT(strstr(fake.body, "\"ID\":\"t1\"") != NULL,
			  strchr(cases[i].ids, '1') != NULL);
		CHECK_INT(strstr(fake.body, "\"ID\":\"t2\"") != NULL,
			  strchr(cases[i].ids, '2') != NULL);
		CHECK_INT(strstr(fake.body, "\"ID\":\"t3\"") != NULL,
			  strchr(cases[i].ids, '3') != NULL);
	}
	CHECK_STR(api_fake_error(&fake, "GET", "/tasks?filters={%22service%22:[%22x%22]}", NULL),
		  "service x not found");
	CHECK_INT(fake.status, 404);
	CHECK_STR(api_fake_error(&fake, "GET", "/tasks?filters={%22desired-state%22:[%22zzz%22]}",
				 NULL), "Invalid desired-state filter: 'zzz'");
	CHECK_INT(fake.status, 500);
	api_fake_done(&fake);
}

TEST(a_task_is_outdated_if_its_node_does_not_meet_a_new_constraint)
{
	for (int is_met = 0; is_met < 2; is_met++) {
		api_fake_init(&fake);
		create_from(arena_printf(&fake.arena, "{\"Name\":\"web\",\"TaskTemplate\":{"
			"\"ContainerSpec\":{\"Image\":\"busybox\"},\"Placement\":{\"Constraints\":"
			"[\"node.hostname==%s\"]}}}", is_met ? "host1" : "other"));
		put_web_task("t1", "running", "running", "busybox");
		CHECK_INT(api_fake_call(&fake, "GET",
			"/tasks?filters={%22_up-to-date%22:[%22true%22]}", NULL), 200);
		CHECK_INT(strstr(fake.body, "\"ID\":\"t1\"") != NULL, is_met);
		api_fake_done(&fake);
	}
}

TEST(update)
{
	uint64_t spec_version, version;

	api_fake_init(&fake);
	create_from(WEB);
	spec_version = service_of_name("web")->spec_version;
	CHECK_INT(api_fake_call(&fake, "POST", update_target("web", ""), WEB), 200);
	CHECK_STR(fake.body, "{\"Warnings\":null}\n");
	CHECK_INT(service_of_name("web")->spec_version, spec_version);
	version = service_of_name("web")->meta.version;
	CHECK_INT(api_fake_call(&fake, "POST", update_target("web", "&registryAuthFrom=spec"),
				"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
				"\"Image\":\"busybox:2\"}}}"), 200);
	CHECK(service_of_name("web")->meta.version > version);
	CHECK_INT(service_of_name("web")->spec_version, service_of_name("web")->meta.version);
	CHECK_STR(service_of_name("web")->spec.task_template.container_spec->image, "busybox:2");
	CHECK_STR(service_of_name("web")->previous_spec->task_template.container_spec->image,
		  "busybox");
	CHECK(!service_of_name("web")->update_status);
	api_fake_done(&fake);
}

/* docker-py scales a service with the spec that it got with insertDefaults. */
TEST(an_update_that_only_names_the_defaults_replaces_no_task)
{
	const struct service *web;

	api_fake_init(&fake);
	create_from(WEB);
	CHECK_INT(api_fake_call(&fake, "POST", update_target("web", ""),
				"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
				"\"Image\":\"busybox\",\"StopGracePeriod\":10000000000,"
				"\"DNSConfig\":{}},\"Resources\":{},\"Placement\":{},"
				"\"RestartPolicy\":{\"Delay\":5000000000}},"
				"\"Mode\":{\"Replicated\":{\"Replicas\":3}}}"), 200);
	web = service_of_name("web");
	CHECK_INT(*web->spec.mode.replicated->replicas, 3);
	CHECK(!web->spec.task_template.container_spec->stop_grace_period);
	CHECK(!web->spec.task_template.restart_policy);
	api_fake_done(&fake);
}

TEST(rollback)
{
	const char *refused = NULL;

	api_fake_init(&fake);
	create_from(WEB);
	refused = api_fake_error(&fake, "POST", update_target("web", "&rollback=previous"), WEB);
	CHECK_STR(refused, arena_printf(&fake.arena, "rpc error: code = FailedPrecondition desc = "
					"service %s does not have a previous spec",
					service_of_name("web")->meta.id));
	CHECK_INT(fake.status, 400);
	api_fake_call(&fake, "POST", update_target("web", ""),
		      "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b2\"}}}");
	CHECK_INT(api_fake_call(&fake, "POST", update_target("web", "&rollback=previous"), WEB),
		  200);
	CHECK_STR(service_of_name("web")->spec.task_template.container_spec->image, "busybox");
	CHECK_STR(service_of_name("web")->previous_spec->task_template.container_spec->image, "b2");
	CHECK_INT(service_of_name("web")->update_status->state, UPDATE_ROLLBACK_STARTED);
	CHECK_INT(service_of_name("web")->spec_version, service_of_name("web")->meta.version);
	api_fake_done(&fake);
}

/* docker's client sends rollback=none from version 29 on. */
TEST(an_update_takes_every_option_that_docker_takes)
{
	static const char *const queries[] = {
		"&rollback=none", "&rollback=", "&registryAuthFrom=spec&rollback=none",
		"&registryAuthFrom=", "&registryAuthFrom=previous-spec",
		"&registryAuthFrom=foo&registryAuth=e30=",
	};

	api_fake_init(&fake);
	create_from(WEB);
	for (size_t i = 0; i < sizeof(queries) / sizeof(queries[0]); i++) {
		const char *image = arena_printf(&fake.arena, "b%zu", i);
		const char *body = arena_printf(&fake.arena, "{\"Name\":\"web\",\"TaskTemplate\":{"
						"\"ContainerSpec\":{\"Image\":\"%s\"}}}", image);

		CHECK_INT(api_fake_call(&fake, "POST", update_target("web", queries[i]), body),
			  200);
		CHECK_STR(service_of_name("web")->spec.task_template.container_spec->image,
			  arena_printf(&fake.arena, "b%zu", i));
		CHECK(!service_of_name("web")->update_status);
	}
	api_fake_done(&fake);
}

TEST(update_refused)
{
	static const struct {
		const char *query, *body;
		int status;
		const char *message;
	} cases[] = {
		{ "", WEB, 400, "invalid service version '': strconv.ParseUint: parsing \"\": "
		  "invalid syntax" },
		{ "?version=x", WEB, 400, "invalid service version 'x': strconv.ParseUint: parsing "
		  "\"x\": invalid syntax" },
		{ "?version=1", WEB, 500, "rpc error: code = Unknown desc = update out of "
		  "sequence" },
		{ "?version=4&rollback=foo", WEB, 500, "unrecognized rollback option foo" },
		{ "?version=4&rollback=None", WEB, 500, "unrecognized rollback option None" },
		{ "?version=4&registryAuthFrom=previous-spec", WEB, 500, "service does not have a "
		  "previous spec" },
		{ "?version=4&registryAuthFrom=foo", WEB, 500, "unsupported registryAuthFrom "
		  "value" },
		{ "?version=4", "{\"Name\":\"new\",\"TaskTemplate\":{\"ContainerSpec\":{"
		  "\"Image\":\"b\"}}}", 501,
		  "rpc error: code = Unimplemented desc = renaming services is not supported" },
		{ "?version=4", "{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"}}}", 400,
		  "rpc error: code = InvalidArgument desc = meta: name must be provided" },
		{ "?version=4", "{\"Name\":\"web\",\"Mode\":{\"Global\":{}},\"TaskTemplate\":{"
		  "\"ContainerSpec\":{\"Image\":\"b\"}}}", 501,
		  "rpc error: code = Unimplemented desc = service mode change is not allowed" },
	};

	api_fake_init(&fake);
	create_from(WEB);
	CHECK_INT(service_of_name("web")->meta.version, 4);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *target = arena_printf(&fake.arena, "/services/web/update%s",
						  cases[i].query);

		CHECK_STR(api_fake_error(&fake, "POST", target, cases[i].body), cases[i].message);
		CHECK_INT(fake.status, cases[i].status);
	}
	CHECK_INT(service_of_name("web")->meta.version, 4);
	api_fake_done(&fake);
}

TEST(remove)
{
	api_fake_init(&fake);
	create_from(WEB);
	CHECK_INT(api_fake_call(&fake, "DELETE", "/v1.24/services/web", NULL), 200);
	CHECK_STR(fake.body, "");
	CHECK(!service_of_name("web"));
	CHECK_INT(api_fake_call(&fake, "DELETE", "/services/web", NULL), 404);
	api_fake_done(&fake);
}

TEST(refused_when_applied)
{
	struct errmsg msg = { "name conflicts with an existing object" };

	api_fake_init(&fake);
	api_refused(&fake.fx, address_here(1), ERR_STALE, &msg);
	CHECK_INT(fake.fx.items[0].reply.status, 500);
	CHECK_MEM(fake.fx.items[0].reply.body.data, fake.fx.items[0].reply.body.len,
		  "{\"message\":\"rpc error: code = Unknown desc = update out of sequence\"}\n");
	api_refused(&fake.fx, address_here(1), ERR_EXISTS, &msg);
	CHECK_INT(fake.fx.items[1].reply.status, 409);
	CHECK_MEM(fake.fx.items[1].reply.body.data, fake.fx.items[1].reply.body.len,
		  "{\"message\":\"rpc error: code = AlreadyExists desc = name conflicts with an "
		  "existing object\"}\n");
	api_refused(&fake.fx, address_here(1), ERR_INVALID, &(struct errmsg){ "why" });
	CHECK_MEM(fake.fx.items[2].reply.body.data, fake.fx.items[2].reply.body.len,
		  "{\"message\":\"rpc error: code = Unknown desc = why\"}\n");
	api_fake_done(&fake);
}

#define SPEC_O(image) "{\"Name\":\"o\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"" image \
	"\"}}}"

TEST(a_service_may_start_after_others)
{
	const struct service *s;

	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create?after=a b",
				SPEC_O("b")),
		  400);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create?after=db,job:completed&started=db",
				SPEC_O("b")),
		  201);
	s = state_find_name(&fake.state, OBJECT_SERVICE, "o");
	CHECK_INT(s->start_only.count, 1);
	CHECK_INT(s->start_after.count, 2);
	CHECK_STR(s->start_after.items[1], "job:completed");
	CHECK_INT(api_fake_call(&fake, "POST", arena_printf(&fake.arena,
		"/services/o/update?version=%llu", (unsigned long long)s->meta.version),
		SPEC_O("c")), 200);
	s = state_find_name(&fake.state, OBJECT_SERVICE, "o");
	CHECK_INT(s->start_after.count, 2);
	CHECK_INT(api_fake_call(&fake, "POST", arena_printf(&fake.arena,
		"/services/o/update?version=%llu&after=", (unsigned long long)s->meta.version),
		SPEC_O("c")), 200);
	s = state_find_name(&fake.state, OBJECT_SERVICE, "o");
	CHECK_INT(s->start_after.count, 0);
	api_fake_done(&fake);
}

TEST(a_login_for_the_registry_goes_to_the_tasks_alone)
{
	const struct service *s;

	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create?registryAuth=a%0Db", SPEC_O("b")),
		  400);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create?registryAuth=e30=", SPEC_O("b")),
		  201);
	s = state_find_name(&fake.state, OBJECT_SERVICE, "o");
	CHECK_STR(s->registry_auth, "e30=");
	CHECK_INT(api_fake_call(&fake, "POST", update_target("o", ""), SPEC_O("c")), 200);
	s = state_find_name(&fake.state, OBJECT_SERVICE, "o");
	CHECK_STR(s->registry_auth, "e30=");
	/* A new login alone replaces no task. */
	CHECK_INT(api_fake_call(&fake, "POST", update_target("o", "&registryAuth=eA=="),
				SPEC_O("c")), 200);
	s = state_find_name(&fake.state, OBJECT_SERVICE, "o");
	CHECK_STR(s->registry_auth, "eA==");
	CHECK(s->spec_version < fake.state.applied);
	CHECK_INT(api_fake_call(&fake, "GET", "/services/o", NULL), 200);
	CHECK(!strstr(fake.body, "eA=="));
	api_fake_done(&fake);
}

TEST(a_service_keeps_a_misspelt_label_and_constraint_of_an_earlier_version)
{
	static const char spec[] = "{\"Name\":\"old\",\"Labels\":{\"swarmbox.x\":\"\"},"
		"\"Mode\":{\"Replicated\":{\"Replicas\":1}},\"TaskTemplate\":{\"ContainerSpec\":"
		"{\"Image\":\"a\"},\"Placement\":{\"Constraints\":[\"node.x==y\"]}}}";
	struct api_fake api;
	struct arena a;

	arena_init(&a);
	api_fake_init(&api);
	CHECK_INT(api_fake_call(&api, "POST", "/services/create", spec), 400);
	api_fake_put(&api, OBJECT_SERVICE, arena_printf(&a, "{\"ID\":\"s1\",\"Spec\":%s}", spec));
	CHECK_INT(api_fake_call(&api, "POST", arena_printf(&a, "/services/old/update?version=%ju",
							   api.state.applied), spec), 200);
	api_fake_done(&api);
	arena_done(&a);
}
