/* No field is silently dropped. Each field that a client can send changes the engine's request, is
 * refused, is named in a warning, or belongs to the managers and has a test of its effect. */
#include <stdio.h>
#include <string.h>
#include "api_fake.h"
#include "applets/lib/engine/bridge.h"
#include "applets/lib/engine/container.h"
#include "io/file.h"
#include "applets/lib/model/payload.h"
#include "quotes.h"
#include "unit.h"

#define SCENARIO(name) "tests/sim/scenario/" name ".scenario"
#define LAB(name)      "tests/lab/" name ".sh"
#define UNIT(name)     "tests/unit/" name ".c"
#define COMPARISON     "tests/lab/docker/commands"
#define COUNT(array)   (sizeof(array) / sizeof(*(array)))

enum { DEPTH_MAX = 8, SOURCE_MAX = 1 << 20 };

/* A row applies to the paths that end with its first text. The first matching row is used. */
typedef const char *const row[3];

/* Values that differ from the default, where the kind's usual sample is invalid. */
static row samples[] = {
	{ "Seccomp.Mode", "'unconfined'" },
	{ "Seccomp.Profile", "'e30='" },
	{ "AppArmor.Mode", "'disabled'" },
	{ "Mounts.Type", "'tmpfs'" },
	{ "Mounts.Target", "'/b'" },
	{ "TmpfsOptions.Options", "[['exec']]" },
	{ "Healthcheck.Test", "['NONE']" },
	{ "Hosts", "['192.0.2.1 a']" },
	{ "Constraints", "['node.id==a']" },
	{ "SpreadDescriptor", "'node.labels.a'" },
	{ "MemorySwappiness", "7" },
	{ "TaskTemplate.Networks.Target", "'host'" },
	{ "Networks.Target", "'n'" },
	{ "Port", "81" },
	{ "HostIP", "'192.0.2.1'" },
	{ "Replicas", "2" },
	{ "MaxConcurrent", "2" },
	{ "TotalCompletions", "2" },
	{ "NodeCertExpiry", "3600000000000" },
	{ "Subnet", "'10.8.0.0/24'" },
	{ "IPRange", "'10.9.0.0/25'" },
	{ "Gateway", "'10.9.0.9'" },
	{ "AuxiliaryAddresses", "{'a':'10.9.0.5'}" },
	{ "Role", "'manager'" },
	{ "Data", "'eQ=='" },
	{ "Templating.Name", "'golang'" },
};

/* The members that an object needs, in order to be valid. */
static row companions[] = {
	{ "service", "TaskTemplate", "{'ContainerSpec':{'Image':'a'}}" },
	{ "service", "Name", "'s'" },
	{ "TaskTemplate", "ContainerSpec", "{'Image':'a'}" },
	{ "ContainerSpec", "Image", "'a'" },
	{ "Mounts", "Target", "'/a'" },
	{ "Secrets", "SecretName", "'p'" },
	{ "Secrets", "File", "{'Name':'f'}" },
	{ "Configs", "ConfigName", "'p'" },
	{ "Configs", "File", "{'Name':'f'}" },
	{ "File", "Name", "'f'" },
	{ "Seccomp", "Mode", "'custom'" },
	{ "Resources", "Limits", "{'MemoryBytes':9000000}" },
	{ "DiscreteResourceSpec", "Kind", "'k'" },
	{ "Networks", "Target", "'n'" },
	{ "Ports", "TargetPort", "80" },
	{ "network", "Name", "'m'" },
	{ "network", "Driver", "'overlay'" },
	{ "IPAM.Config", "Subnet", "'10.9.0.0/24'" },
	{ "node", "Role", "'manager'" },
	{ "node", "Availability", "'active'" },
	{ "secret", "Name", "'q'" },
	{ "secret", "Data", "'eA=='" },
};

/* The fields whose sample the API refuses. */
static row refusals[] = {
	{ "TaskTemplate.Runtime" },
	{ "PluginSpec" },
	{ "NetworkAttachmentSpec" },
	{ "Configs.Runtime" },
	{ "SecretID" },
	{ "SecretName" },
	{ "ConfigID" },
	{ "ConfigName" },
	{ "network.Driver" },
	{ "network.Scope" },
	{ "network.Ingress" },
	{ "IPAM.Driver" },
	{ "EnableIPv4" },
	{ "ConfigOnly" },
	{ "ConfigFrom.Network" },
	{ "swarm.Name" },
	{ "SigningCACert" },
	{ "SigningCAKey" },
	{ "ExternalCAs" },
	{ "secret.Driver.Name" },
};

/* The fields that appear in no request to the engine. Each row names a test of the field's effect,
 * and a word that this test must contain. */
static row tested_elsewhere[] = {
	{ "service.Labels", SCENARIO("misspelt"), "--label" },
	{ "File.UID", COMPARISON, "uid=" },
	{ "File.GID", COMPARISON, "gid=" },
	{ "Reservations.NanoCPUs", SCENARIO("placement_filters"), "--reserve-cpu" },
	{ "ResourceSpec.Kind", SCENARIO("placement_filters"), "--generic-resource" },
	{ "ResourceSpec.Value", SCENARIO("placement_filters"), "--generic-resource" },
	{ "RestartPolicy.Condition", SCENARIO("health"), "--restart-condition" },
	{ "RestartPolicy.Delay", SCENARIO("restart_policy"), "--restart-delay" },
	{ "RestartPolicy.MaxAttempts", SCENARIO("restart_policy"), "--restart-max-attempts" },
	{ "RestartPolicy.Window", SCENARIO("restart_policy"), "--restart-window" },
	{ "Constraints", SCENARIO("constraint"), "--constraint" },
	{ "SpreadDescriptor", SCENARIO("placement_preferences"), "--placement-pref" },
	{ "MaxReplicas", SCENARIO("placement_filters"), "--replicas-max-per-node" },
	{ "Platforms.Architecture", UNIT("manager/placement/test_orchestrate_placing"),
	  "Architecture" },
	{ "Platforms.OS", UNIT("manager/placement/test_orchestrate_placing"), "OS" },
	{ "Networks.Aliases", LAB("network/test_network"), "alias=" },
	{ "ForceUpdate", SCENARIO("rollback_settings"), "--force" },
	{ "Replicated.Replicas", SCENARIO("rollback_settings"), "--replicas" },
	{ "Mode.Global", SCENARIO("global_service"), "--mode global" },
	{ "Mode.GlobalJob", SCENARIO("job"), "global-job" },
	{ "MaxConcurrent", SCENARIO("job"), "--max-concurrent" },
	{ "TotalCompletions", SCENARIO("job"), "--replicas" },
	{ "UpdateConfig.Parallelism", SCENARIO("update_and_nodes"), "--update-parallelism" },
	{ "UpdateConfig.Delay", SCENARIO("rolling_update"), "--update-delay" },
	{ "UpdateConfig.FailureAction", SCENARIO("failed_update"), "--update-failure-action" },
	{ "UpdateConfig.Monitor", LAB("services/test_service_life"), "--update-monitor" },
	{ "UpdateConfig.MaxFailureRatio", LAB("services/test_updates"),
	  "--update-max-failure-ratio" },
	{ "UpdateConfig.Order", SCENARIO("update_without_room"), "--update-order" },
	{ "RollbackConfig.Parallelism", SCENARIO("rollback_settings"), "--rollback-parallelism" },
	{ "RollbackConfig.Delay", SCENARIO("rollback_settings"), "--rollback-delay" },
	{ "RollbackConfig.FailureAction", SCENARIO("rollback_settings"), "-failure-action" },
	{ "RollbackConfig.Monitor", SCENARIO("rollback_settings"), "--rollback-monitor" },
	{ "RollbackConfig.MaxFailureRatio", SCENARIO("rollback_settings"), "-failure-ratio" },
	{ "RollbackConfig.Order", SCENARIO("rollback_settings"), "--rollback-order" },
	{ "EndpointSpec.Mode", COMPARISON, "dnsrr" },
	{ "Ports.Name", UNIT("dns/test_dns_names"), "SRV" },
	{ "Ports.HostFamily", LAB("compose/test_restrictions"), "0.0.0.0:" },
	{ "Ports.HostIP", UNIT("manager/api/test_api_port_addresses"), "HostIP" },
	{ "Ports.Protocol", COMPARISON, "protocol=udp" },
	{ "Ports.TargetPort", COMPARISON, "target=" },
	{ "Ports.PublishedPort", COMPARISON, "published=" },
	{ "Ports.PublishMode", COMPARISON, "mode=host" },
	{ "Attachable", SCENARIO("attached_container"), "attachable" },
	{ "IPRange", LAB("docker/test_swarm_socket"), "--ip-range" },
	{ "AuxiliaryAddresses", LAB("docker/test_swarm_socket"), "--aux-address" },
	{ "swarm.Labels", LAB("upgrade/test_rolling_upgrade"), "hold-level" },
	{ "TaskHistoryRetentionLimit", SCENARIO("health"), "--task-history-limit" },
	{ "HeartbeatPeriod", SCENARIO("lost_node"), "--dispatcher-heartbeat" },
	{ "NodeCertExpiry", LAB("security/test_root_rotation"), "--cert-expiry" },
	{ "ForceRotate", LAB("security/test_root_rotation"), "ca --rotate" },
	{ "TaskDefaults.LogDriver.Name", COMPARISON, "TaskDefaults" },
	{ "TaskDefaults.LogDriver.Options", COMPARISON, "TaskDefaults" },
	{ "AutoLockManagers", SCENARIO("autolock"), "--autolock" },
	{ "node.Labels", SCENARIO("constraint"), "--label-add" },
	{ "node.Role", SCENARIO("levels"), "node promote" },
	{ "node.Availability", SCENARIO("drain"), "--availability" },
	{ "secret.Name", SCENARIO("secret"), "secret create" },
	{ "secret.Labels", UNIT("manager/api/test_api_payloads"), "Labels" },
	{ "secret.Data", SCENARIO("secret"), "secret create" },
	{ "Templating.Name", LAB("security/test_secrets"), "--template-driver" },
};

struct walk {
	struct arena arena;
	const char *target; /* the request's target, without ?version= */
	enum object_kind kind;
	const struct field *fields[DEPTH_MAX];
	const char *paths[DEPTH_MAX + 1]; /* the path of the request, and of each field */
	uint32_t checked, silent;
};

struct result {
	int status;
	const char *warnings, *for_engine;
};

static bool path_ends_with(const char *path, const char *end)
{
	size_t n = strlen(path), k = strlen(end);

	return n >= k && strcmp(path + n - k, end) == 0;
}

static const char *const *find_path_row(row *rows, size_t count, const char *path)
{
	for (size_t i = 0; i < count; i++) {
		if (path_ends_with(path, rows[i][0]))
			return rows[i];
	}
	return NULL;
}

static const char *sample_value(struct arena *a, const struct field *f, const char *path)
{
	const char *const *special = find_path_row(samples, COUNT(samples), path);

	if (special)
		return special[1];
	switch ((int)f->kind) {
	case FIELD_STRING:
		return "'x'";
	case FIELD_BOOL:
		return "true";
	case FIELD_BOOL_OPT:
		return "false";
	case FIELD_NANO:
		return "0.5";
	case FIELD_ENUM:
		return arena_printf(a, "'%s'", f->names[1]);
	case FIELD_STRINGS:
		return "['x']";
	case FIELD_LABELS:
		return "{'x':'y'}";
	case FIELD_LIST:
		return "[{'x':1}]";
	case FIELD_POINTER:
	case FIELD_RAW:
		return f->flags & FIELD_IN_EXTRA ? "{'x':1}" : "{}";
	default:
		return "5000000";
	}
}

/* Returns a request that has this value for the field at `depth`. With a NULL value, the request
 * lacks that field. */
static const char *request_with(struct walk *w, int depth, const char *value)
{
	for (int at = depth; at >= 0; at--) {
		const char *name = w->fields[at]->name;
		const char *members = value ? arena_printf(&w->arena, ",'%s':%s", name, value) : "";

		for (size_t i = 0; i < COUNT(companions); i++) {
			if (path_ends_with(w->paths[at], companions[i][0]) &&
			    (!value || strcmp(companions[i][1], name) != 0))
				members = arena_printf(&w->arena, "%s,'%s':%s", members,
						       companions[i][1], companions[i][2]);
		}
		value = arena_printf(
			&w->arena, at && w->fields[at - 1]->kind == FIELD_LIST ? "[{%s}]" : "{%s}",
			members + (*members != '\0'));
	}
	return quotes(&w->arena, value);
}

static const char *container_of_service(struct arena *a, const struct service *s)
{
	static const struct template_node node = { "n1", "host", "linux", "x86_64" };
	static const struct container_files files = { .dir = "/run" };
	const struct network_target *target = s->spec.task_template.networks.items;
	struct task t = { .meta.id = "t", .service_name = s->spec.name, .slot = 1 };
	struct network_attachment attachment = { .network.spec.name = "n" };
	struct docker_request r;

	t.spec = s->spec.task_template;
	if (t.spec.networks.count && !network_is_engines(target->target)) {
		attachment.driver_opts = task_driver_opts(&t, target->target);
		t.networks_attachments = (struct list){ &attachment, 1 };
	}
	return container_create_request(a, &t, &node, files, &r, NULL) < 0 ? "" :
									     arena_str(a, r.body);
}

static const char *request_for_engine(struct arena *a, const struct state *s, enum object_kind kind)
{
	for (struct map_entry *e = state_first(s, kind); e; e = map_next(e)) {
		const struct network *n = state_entry(e);

		if (kind == OBJECT_SERVICE)
			return container_of_service(a, state_entry(e));
		if (kind == OBJECT_NETWORK && !n->spec.ingress && strcmp(n->spec.name, "n") != 0)
			return arena_str(
				a,
				bridge_create_request(a, n, bridge_name(a, n), "n1", 1450, 0).body);
	}
	return "";
}

/* A swarm of the newest level, whose only node is new, too. */
static void begin_new_swarm(struct api_fake *f)
{
	struct node *node;

	api_fake_init(f);
	((struct cluster *)(uintptr_t)state_cluster(&f->state))->level = LEVEL_OWN;
	node = (struct node *)(uintptr_t)state_node(&f->state, "node1");
	node->description.level = LEVEL_OWN;
	node->description.engine.engine_version = "29.0.0";
	api_fake_put(f, OBJECT_SECRET,
		     "{\"ID\":\"p1\",\"Spec\":{\"Name\":\"p\",\"Data\":\"eA==\"}}");
	api_fake_put(f, OBJECT_CONFIG,
		     "{\"ID\":\"p2\",\"Spec\":{\"Name\":\"p\",\"Data\":\"eA==\"}}");
	CHECK_INT(api_fake_call(f, "POST", "/networks/create",
				"{\"Name\":\"n\",\"Driver\":\"overlay\"}"),
		  201);
}

static struct result send_sample(struct walk *w, const char *body)
{
	struct api_fake f;
	struct result r;

	begin_new_swarm(&f);
	const struct meta *first = state_entry(
		state_first(&f.state, w->kind == OBJECT_NODE ? OBJECT_NODE : OBJECT_CLUSTER));

	r.status = api_fake_call(
		&f, "POST",
		arena_printf(&w->arena, "%s?version=%d", w->target, (int)first->version), body);
	r.warnings = arena_str(&w->arena, slice_of(strstr(f.body, "\"Warning")));
	r.for_engine = request_for_engine(&w->arena, &f.state, w->kind);
	api_fake_done(&f);
	return r;
}

static bool has_test_of_effect(const char *path)
{
	const char *const *test = find_path_row(tested_elsewhere, COUNT(tested_elsewhere), path);
	struct buf text;

	buf_init(&text, SOURCE_MAX);
	bool has = test && file_read(test[1], SOURCE_MAX, &text, NULL) == 0 &&
		   strstr(buf_str(&text), test[2]);

	buf_done(&text);
	return has;
}

/* Returns true if a warning names the field, or an object around it. */
static bool is_named_in(const struct walk *w, int depth, const char *warnings)
{
	for (int at = depth; at >= 0 && (at || !depth); at--) {
		const char *path = strchr(w->paths[at + 1], '.') + 1;
		const char *found = strstr(warnings, path);

		if (found && (found[strlen(path)] == ' ' || found[strlen(path)] == ':'))
			return true;
	}
	return false;
}

static void check_field_effect(struct walk *w, int depth)
{
	const char *path = w->paths[depth + 1];
	const char *body = request_with(w, depth, sample_value(&w->arena, w->fields[depth], path));
	const struct result with = send_sample(w, body);
	const struct result without = send_sample(w, request_with(w, depth, NULL));

	w->checked++;
	if (with.status >= 400 || with.status < 200) {
		if (find_path_row(refusals, COUNT(refusals), path) ||
		    path_ends_with(path, "ForceRotate")) /* no root certificate to rotate here */
			return;
		printf("%s: status %d for %s\n", path, with.status, body);
	} else if (is_named_in(w, depth, with.warnings) || has_test_of_effect(path) ||
		   (without.status < 300 && strcmp(with.for_engine, without.for_engine) != 0)) {
		return;
	} else {
		printf("%s has no effect and no warning: %s\n", path, body);
	}
	w->silent++;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tables */
static void walk_fields(struct walk *w, const struct table *table, int depth)
{
	CHECK(depth < DEPTH_MAX);
	for (const struct field *f = table->fields; f->name; f++) {
		const struct table *inner = f->kind == FIELD_ENUM ? NULL : f->table;

		if (f->flags & FIELD_INTERNAL)
			continue;
		w->fields[depth] = f;
		w->paths[depth + 1] = arena_printf(&w->arena, "%s.%s", w->paths[depth], f->name);
		/* The deprecated field Networks is copied to TaskTemplate.Networks, so check it
		 * under that path. */
		if (strcmp(w->paths[depth + 1], "service.Networks") == 0)
			w->paths[depth + 1] = "service.TaskTemplate.Networks";
		if (inner && inner->fields->name && *inner->fields->name)
			walk_fields(w, inner, depth + 1);
		else
			check_field_effect(w, depth);
	}
}

static void check_request_table(enum object_kind kind, const char *noun, const char *target,
				const struct table *table)
{
	struct walk w = { .target = target, .kind = kind, .paths = { noun } };

	arena_init(&w.arena);
	walk_fields(&w, table, 0);
	arena_done(&w.arena);
	CHECK(w.checked > 3);
	CHECK_INT(w.silent, 0);
}

TEST(each_field_of_a_service_has_an_effect_or_a_warning)
{
	check_request_table(OBJECT_SERVICE, "service", "/services/create", &service_spec_table);
}

TEST(each_field_of_a_network_has_an_effect_or_a_warning)
{
	check_request_table(OBJECT_NETWORK, "network", "/networks/create", &network_spec_table);
}

TEST(each_field_of_the_swarm_has_an_effect_or_a_warning)
{
	check_request_table(OBJECT_CLUSTER, "swarm", "/swarm/update", &cluster_spec_table);
}

TEST(each_field_of_a_node_has_an_effect_or_a_warning)
{
	check_request_table(OBJECT_NODE, "node", "/nodes/node1/update", &node_spec_table);
}

TEST(each_field_of_a_secret_has_an_effect_or_a_warning)
{
	check_request_table(OBJECT_SECRET, "secret", "/secrets/create", &secret_spec_table);
}

/* ---- values ---- */

#define IN_TASK(more)	   "'TaskTemplate':{'ContainerSpec':{'Image':'a'}," more "}"
#define IN_CONTAINER(more) "'TaskTemplate':{'ContainerSpec':{'Image':'a'," more "}}"
#define SECCOMP(more)	   IN_CONTAINER("'Privileges':{'Seccomp':{" more "}}")
#define SWAP(more)	   IN_TASK("'Resources':{'Limits':{'MemoryBytes':9000000}," more "}")

static int create_service_with(struct api_fake *f, struct arena *a, const char *members)
{
	return api_fake_call(f, "POST", "/services/create",
			     quotes(a, arena_printf(a, "{'Name':'s',%s}", members)));
}

TEST(a_value_reaches_the_engine_or_is_named)
{
	/* The request, a part of its warnings, and a part of the container. */
	static row cases[] = {
		{ SECCOMP("'Mode':'custom','Profile':'eyJhIjoxfQ=='"), NULL,
		  "'SecurityOpt':['seccomp={\\'a\\':1}']" },
		{ SECCOMP("'Mode':'custom','Profile':'dW5jb25maW5lZA=='"), "Seccomp.Profile has no",
		  "'SecurityOpt':[]" },
		{ SECCOMP("'Mode':'default','Profile':'e30='"), "Seccomp.Profile",
		  "'SecurityOpt':[]" },
		{ SECCOMP("'Mode':'Custom'"), "Seccomp.Mode has no", "'SecurityOpt':[]" },
		{ SECCOMP("'mode':'unconfined'"), "Seccomp.mode has no", "'SecurityOpt':[]" },
		{ SWAP("'SwapBytes':0,'MemorySwappiness':0"), NULL,
		  "'MemorySwap':9000000,'MemorySwappiness':0" },
		{ SWAP("'SwapBytes':-1,'MemorySwappiness':-1"), NULL, "'MemorySwap':-1,'Read" },
		{ SWAP("'SwapBytes':9223372036854775807"), NULL, "'MemorySwap':-1" },
		{ SWAP("'SwapBytes':-2"), "SwapBytes has no", "9000000,'Read" },
		{ SWAP("'SwapBytes':'1g'"), "SwapBytes has no", "9000000,'Read" },
		{ SWAP("'MemorySwappiness':101"), "Swappiness has no", "9000000,'Read" },
		{ IN_TASK("'Resources':{'SwapBytes':1}"), "needs a memory limit", "'no'},'Read" },
		{ IN_TASK("'LogDriver':{'Options':{'max-size':'1m'}}"), NULL,
		  "{'Type':'','Config':{'max-size':'1m'}}" },
		{ IN_CONTAINER("'Hosts':['192.0.2.1\\ta']"), NULL, "['a:192.0.2.1']" },
		{ "'EndpointSpec':{'Ports':[{'TargetPort':1}]}," IN_CONTAINER(
			  "'DNSConfig':{'Nameservers':['192.0.2.1','192.0.2.2','192.0.2.3']}"),
		  "only the first 2 are asked", "" },
		{ IN_CONTAINER("'Hosts':['a:192.0.2.1']"), "Hosts: ", "'ExtraHosts':[]" },
		{ IN_CONTAINER("'Colour':false,'Shape':{'a':[0,'',null]}"), NULL, "" },
		{ IN_CONTAINER("'Mounts':[{'Target':'/a'},{'Target':'/b','Colour':1}]"),
		  "ContainerSpec.Mounts[1].Colour has no", "" },
		{ IN_TASK("'Networks':[{'Target':'n','Address':'10.0.1.9'}]"), "[0].Address has",
		  "" },
		{ IN_TASK("'Networks':[{'Target':'n','Aliases':['a..b']}]"), "not a DNS name", "" },
		{ IN_TASK("'Networks':[{'Target':'n'},{'Target':'n','Aliases':['a']}]"), "second",
		  "" },
		{ IN_TASK("'Networks':[{'Target':'n'},{'Target':'bridge'}]"), "bridge has no", "" },
		{ IN_TASK("'Networks':[{'Target':'host','Aliases':['a']}]"), "alias or option",
		  "" },
		{ "'Networks':[{'Target':'n'}]," IN_TASK("'Networks':[{'Target':'n'}]"), "beside",
		  "" },
		{ IN_TASK("'Placement':{'Preferences':[{'Spread':{'SpreadDescriptor':'rack'}}]}"),
		  "must begin with node.labels.", "" },
		{ "'RollbackConfig':{'FailureAction':'rollback'}," IN_CONTAINER("'TTY':true"),
		  "RollbackConfig.FailureAction has no", "" },
		{ "'Mode':{'Replicated':{'Replicas':4097}},"
		  "'EndpointSpec':{'Ports':[{'TargetPort':1}]}," IN_CONTAINER("'TTY':true"),
		  "reaches only 4096 tasks", "" },
		{ IN_CONTAINER("'Labels':{'swarmbox.https.allow':'::1'}"),
		  "did you mean swarmbox.http.allow", "" },
	};
	struct api_fake f;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < COUNT(cases); i++) {
		begin_new_swarm(&f);
		CHECK_INT(create_service_with(&f, &a, cases[i][0]), 201);
		if (cases[i][1] ? !strstr(f.body, cases[i][1]) : !!strstr(f.body, "Warnings"))
			CHECK_STR(f.body, cases[i][0]);
		const char *container = request_for_engine(&a, &f.state, OBJECT_SERVICE);

		if (!strstr(container, quotes(&a, cases[i][2])))
			CHECK_STR(container, cases[i][2]);
		api_fake_done(&f);
	}
	arena_done(&a);
}

TEST(a_warning_names_what_an_older_engine_ignores)
{
	static row cases[] = {
		{ IN_CONTAINER("'Mounts':[{'Target':'/a','VolumeOptions':{'Subpath':'b'}}]"),
		  "Subpath may have no effect on host1: it needs Docker 26 or later" },
	};
	struct api_fake f;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < COUNT(cases); i++) {
		api_fake_init(&f);
		CHECK_INT(create_service_with(&f, &a, cases[i][0]), 201);
		if (!strstr(f.body, cases[i][1]))
			CHECK_STR(f.body, cases[i][1]);
		api_fake_done(&f);
	}
	arena_done(&a);
}

TEST(a_warning_names_what_podman_does_not_get)
{
	static row cases[] = {
		{ SWAP("'MemorySwappiness':7"),
		  "MemorySwappiness may have no effect on host1: it needs Docker, not Podman" },
		{ SECCOMP("'Mode':'custom','Profile':'e30='"),
		  "Profile may have no effect on host1: it needs Docker, not Podman" },
		{ IN_CONTAINER("'Mounts':[{'Type':'volume','Source':'v1','Target':'/a:b',"
			       "'VolumeOptions':{'NoCopy':true}}]"),
		  "NoCopy may have no effect on host1: it needs Docker, not Podman" },
	};
	struct api_fake f;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < COUNT(cases); i++) {
		begin_new_swarm(&f);
		struct node *node = (struct node *)(uintptr_t)state_node(&f.state, "node1");

		node->description.engine.engine_version = "5.4.2";
		CHECK_INT(create_service_with(&f, &a, cases[i][0]), 201);
		if (!strstr(f.body, cases[i][1]))
			CHECK_STR(f.body, cases[i][1]);
		api_fake_done(&f);
	}
	arena_done(&a);
}

TEST(an_unknown_member_of_a_spec_stays_only_if_it_is_stored)
{
	struct api_fake f;
	struct arena a;

	arena_init(&a);
	api_fake_init(&f);
	api_fake_put(&f, OBJECT_SERVICE,
		     quotes(&a, "{'ID':'s1','Spec':{'Name':'s','Old':1,'Mode':{'Replicated':{"
				"'Replicas':1}}," IN_CONTAINER("'TTY':true") "}}"));
	CHECK_INT(api_fake_call(&f, "POST",
				arena_printf(&a, "/services/s/update?version=%d",
					     (int)state_service(&f.state, "s1")->meta.version),
				quotes(&a, "{'Name':'s','New':3,'Old':2," IN_CONTAINER(
						   "'TTY':true") "}")),
		  200);
	CHECK(strstr(f.body, "New has no effect"));
	CHECK_STR(arena_str(&a, state_service(&f.state, "s1")->spec.extra), "\"Old\":2");
	api_fake_done(&f);
	arena_done(&a);
}

TEST(a_batch_names_the_part_of_each_warning_and_says_if_some_do_not_fit)
{
	const char *members = "";
	struct api_fake f;
	struct arena a;

	arena_init(&a);
	api_fake_init(&f);
	for (int i = 0; i < 200; i++)
		members = arena_printf(&a, "%s,'Odd%d':1", members, i);
	const char *batch =
		arena_printf(&a,
			     "{'Requests':[{'About':'network m','Method':'POST','Path':"
			     "'/networks/create','Body':{'Name':'m','Driver':'overlay'%s}}]}",
			     members);

	CHECK_INT(api_fake_call(&f, "POST", "/swarm/batch", quotes(&a, batch)), 200);
	CHECK(strstr(f.body, "[\"network m: Odd0 has no effect"));
	CHECK(strstr(f.body, "further warnings do not fit into this answer\"]"));
	api_fake_done(&f);
	arena_done(&a);
}

/* ---- an update that changes nothing ---- */

static void deploy_image(struct api_fake *f, struct arena *a, const char *image, int in_batch)
{
	const struct service *s = state_find_name(&f->state, OBJECT_SERVICE, "s");
	const char *path =
		arena_printf(a, "/services/%s/update?version=%d", s->meta.id, (int)s->meta.version);
	const char *body =
		arena_printf(a,
			     "{'Name':'s','EndpointSpec':{'Ports':[{'TargetPort':80}]},"
			     "'TaskTemplate':{'Networks':[{'Target':'n'}],'ContainerSpec':{"
			     "'Image':'%s'}}}",
			     image);

	if (in_batch)
		body = arena_printf(a, "{'Requests':[{'Method':'POST','Path':'%s','Body':%s}]}",
				    path, body);
	CHECK_INT(api_fake_call(f, "POST", in_batch ? "/swarm/batch" : path, quotes(a, body)), 200);
}

TEST(an_unchanged_deploy_keeps_the_way_back_and_the_time_of_the_last_change)
{
	struct api_fake f;
	struct arena a;

	arena_init(&a);
	for (int in_batch = 0; in_batch < 2; in_batch++) {
		begin_new_swarm(&f);
		CHECK_INT(create_service_with(&f, &a, IN_CONTAINER("'TTY':false")), 201);
		deploy_image(&f, &a, "b", in_batch);
		const struct service *before = model_copy(
			&a, &service_table, state_find_name(&f.state, OBJECT_SERVICE, "s"));

		deploy_image(&f, &a, "b", in_batch);
		const struct service *s = state_service(&f.state, before->meta.id);

		CHECK_STR(s->previous_spec->task_template.container_spec->image, "a");
		CHECK(model_equal(&service_table, s, before));
		api_fake_done(&f);
	}
	arena_done(&a);
}

TEST(publishing_a_port_of_the_swarm_gives_a_warning)
{
	static const struct {
		const char *port;
		int warns;
	} cases[] = {
		{ "2377", 1 },
		{ "2377,'PublishMode':'host'", 1 },
		{ "2377,'Protocol':'udp'", 1 },
		{ "4789,'Protocol':'udp'", 1 },
		{ "4790,'Protocol':'udp'", 1 },
		{ "2377,'HostIP':'127.0.0.1'", 0 },
		{ "4789", 0 },
		{ "2378", 0 },
	};
	struct api_fake f;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < COUNT(cases); i++) {
		const char *spec = arena_printf(
			&a,
			"{'Name':'s','TaskTemplate':{'ContainerSpec':{'Image':'a'}},"
			"'EndpointSpec':{'Ports':[{'TargetPort':80,'PublishedPort':%s}]}}",
			cases[i].port);

		begin_new_swarm(&f);
		CHECK_INT(api_fake_call(&f, "POST", "/services/create", quotes(&a, spec)), 201);
		CHECK_INT(strstr(f.body, "to reach each other") != NULL, cases[i].warns);
		api_fake_done(&f);
	}
	arena_done(&a);
}
