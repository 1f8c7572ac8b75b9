/* A pre_start step is a full container. Each key of the loader's table reaches the engine in the
 * same way, whether a service sets it, a step inherits it, or a step sets it. */
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/lib/engine/container.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/pre_start.h"
#include "applets/lib/model/settings.h"
#include "applets/stack/load/private.h"
#include "unit.h"

/* A value for each key that a step may have, and that changes the request to the engine. */
static const char *const samples[] = {
	"annotations: {a: b}",
	"blkio_config: {weight: 10}",
	"cap_add: [NET_RAW]",
	"cap_drop: [ALL]",
	"cgroup: host",
	"cgroup_parent: p",
	"command: [a]",
	"cpu_count: 1",
	"cpu_percent: 1",
	"cpu_period: 1000",
	"cpu_quota: 1000",
	"cpu_rt_period: 1",
	"cpu_rt_runtime: 1",
	"cpu_shares: 2",
	"cpus: 1",
	"cpuset: \"0\"",
	"device_cgroup_rules: [\"c 1:1 r\"]",
	"devices: [/dev/a]",
	"dns: 192.0.2.1",
	"dns_opt: [a]",
	"dns_search: a",
	"domainname: a",
	"entrypoint: []",
	"env_file: a",
	"environment: [A=b]",
	"extra_hosts: [\"a:192.0.2.1\"]",
	"gpus: all",
	"group_add: [a]",
	"hostname: a",
	"image: \"b:1\"",
	"init: true",
	"ipc: none",
	"label_file: a",
	"labels: {a: b}",
	"logging: {driver: none}",
	"mem_limit: 8m",
	"mem_reservation: 8m",
	"mem_swappiness: 1",
	"memswap_limit: 9m, mem_limit: 8m",
	"network_mode: none",
	"oom_kill_disable: true",
	"oom_score_adj: 1",
	"pid: host",
	"pids_limit: 1",
	"privileged: true",
	"read_only: true",
	"runtime: a",
	"security_opt: [no-new-privileges]",
	"shm_size: 1m",
	"stop_grace_period: 1s",
	"stop_signal: INT",
	"storage_opt: {a: b}",
	"sysctls: {a: b}",
	"tmpfs: /a",
	"ulimits: {a: 1}",
	"umask: 0",
	"user: a",
	"userns_mode: host",
	"uts: host",
	"working_dir: /a",
};
/* These keys are applied through the task or its container, or do not appear in the request. The
 * lab compose_hooks and the scenario pre_start_steps test them. */
#define ELSEWHERE \
	"configs isolation mac_address networks platform pull_policy secrets volumes volumes_from"

static const char *find_no_variable(void *, const char *)
{
	return nullptr;
}

static int read_one_pair(void *, const char *, struct buf *out, struct errmsg *)
{
	buf_add_str(out, "FROM=file\n");
	return 0;
}

/* Returns the only service's spec as the API gets it from `compose up`, with its hooks' label. */
static struct service_spec *load_with_keys(struct arena *a, const char *keys)
{
	const struct stack_source source = {
		.file = "F",
		.text = slice_of(arena_printf(
			a, "services: {s: {%s%s}}", keys,
			strncmp(keys, "image", strlen("image")) ? ", image: \"a:1\"" : "")),
		.dir = "/p",
		.dialect = DIALECT_COMPOSE,
		.env = find_no_variable,
		.read = read_one_pair,
	};
	struct errmsg msg = { "" };
	struct json_writer w;
	struct stack stack;
	struct buf text;

	if (stack_load(a, "p", &source, &stack, &msg) < 0)
		return nullptr;
	struct service_spec *spec = LIST_AT(&stack.services, struct service_spec, 0);
	struct labels *labels = &spec->task_template.container_spec->labels;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &hooks_table, MODEL_API,
		     &LIST_AT(&stack.details, struct stack_service, 0)->hooks);
	*labels = labels_with(a, labels, HOOKS_LABEL, arena_str(a, buf_slice(&text)));
	buf_reset(&text);
	json_begin(&w, &text);
	model_encode(&w, &service_spec_table, MODEL_API, spec);
	const int err = model_parse(a, &service_spec_table, MODEL_API,
				    arena_copy(a, buf_slice(&text)), spec, &msg);

	buf_done(&text);
	return err < 0 ? nullptr : spec;
}

/* Returns the engine's request for the last step, or without steps for the service. */
static const char *request_of_keys(struct arena *a, const char *keys)
{
	static const struct template_node node = { "id", "host", "linux", "x86_64" };
	const struct service_spec *spec = load_with_keys(a, keys);
	struct docker_request request;
	struct errmsg msg = { "" };

	if (!spec)
		return arena_printf(a, "refused: %s", keys);
	const struct list all = pre_start_all_specs(a, &spec->task_template);
	const struct task t = { .meta.id = "t",
				.spec = *LIST_AT(&all, struct task_spec, all.count - 1) };

	if (container_create_request(a, &t, &node, (struct container_files){}, &request, &msg) < 0)
		return arena_printf(a, "no request: %s", keys);
	return arena_str(a, request.body);
}

static bool has_sample(struct slice key)
{
	for (size_t i = 0; i < sizeof(samples) / sizeof(*samples); i++) {
		if (slice_equal(key, (struct slice){ samples[i], strcspn(samples[i], ":") }))
			return true;
	}
	return false;
}

TEST(each_key_that_a_pre_start_step_may_have_has_a_sample)
{
	struct arena a;

	arena_init(&a);
	for (const struct key *row = service_keys; row->name; row++) {
		for (struct slice rest = slice_of(row->name); rest.len && row->load;) {
			const struct slice key = slice_cut(&rest, ' ');

			if (pre_start_steps_allows(key) && !words_have(ELSEWHERE, key))
				CHECK_STR(has_sample(key) ? "" : arena_str(&a, key), "");
		}
	}
	arena_done(&a);
}

TEST(a_pre_start_step_inherits_each_key_and_may_have_it)
{
	struct arena a;

	arena_init(&a);
	const char *plain = request_of_keys(&a, "x-no: key");

	for (size_t i = 0; i < sizeof(samples) / sizeof(*samples); i++) {
		const char *wanted = request_of_keys(&a, samples[i]);

		CHECK_STR(*wanted == '{' && strcmp(wanted, plain) != 0 ? "" : samples[i], "");
		CHECK_STR(request_of_keys(&a, arena_printf(&a, "%s, pre_start: [{}]", samples[i])),
			  wanted);
		CHECK_STR(request_of_keys(&a, arena_printf(&a, "pre_start: [{%s}]", samples[i])),
			  wanted);
	}
	arena_done(&a);
}

TEST(a_pre_start_step_is_merged_over_its_service_like_a_later_file)
{
	struct arena a;

	arena_init(&a);
	CHECK_STR(request_of_keys(&a, "read_only: true, privileged: true, cap_drop: [KILL], "
				      "command: [a], environment: {A: a, B: a}, sysctls: [a=a], "
				      "deploy: {resources: {limits: {memory: 8m, pids: 9}}}, "
				      "pre_start: [{read_only: false, privileged: false, "
				      "cap_drop: [CHOWN], command: [], environment: [B=b], "
				      "sysctls: {b: b}, mem_limit: 1g}]"),
		  request_of_keys(&a, "cap_drop: [KILL, CHOWN], environment: {A: a, B: b}, "
				      "sysctls: {a: a, b: b}, mem_limit: 1g, pids_limit: 9"));
	arena_done(&a);
}

TEST(a_tag_in_a_pre_start_step_takes_away_what_it_would_inherit)
{
	static const char *const cases[][3] = {
		{ "cap_add: [SYS_ADMIN]", "cap_add: !reset []", "x-no: key" },
		{ "cap_add: [SYS_ADMIN]", "cap_add: !override [CHOWN]", "cap_add: [CHOWN]" },
		{ "user: a, command: a", "user: !reset b, command: !reset null", "x-no: key" },
		{ "privileged: true", "privileged: !reset null", "x-no: key" },
		{ "environment: [A=a]", "environment: !reset {}", "x-no: key" },
		{ "environment: [A=a]", "environment: !override [B=b]", "environment: [B=b]" },
		{ "environment: [A=a, B=b]", "environment: {A: !reset a}", "environment: [B=b]" },
		{ "cap_add: [KILL], environment: [A=a]",
		  "cap_add: [CHOWN], x-not-inherited: [cap_add, environment]", "cap_add: [CHOWN]" },
		{ "network_mode: host", "network_mode: !override none", "network_mode: none" },
	};
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		CHECK_STR(request_of_keys(&a, arena_printf(&a, "%s, pre_start: [{%s}]", cases[i][0],
							   cases[i][1])),
			  request_of_keys(&a, cases[i][2]));
	arena_done(&a);
}

/* The hooks' label must keep its text, because a changed label would replace the service's
 * containers. */
TEST(a_pre_start_step_that_only_inherits_keeps_the_label_of_the_oldest_level)
{
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(samples) / sizeof(*samples); i++) {
		const struct service_spec *spec = load_with_keys(
			&a, arena_printf(&a,
					 "%s, restart: \"no\", expose: [1], tty: true, "
					 "volumes: [\"/a:/b:z\"], pre_start: [{command: b, "
					 "user: root, environment: [Z=z]}]",
					 samples[i]));

		CHECK(spec);
		CHECK_STR(labels_get(&spec->task_template.container_spec->labels, HOOKS_LABEL),
			  "{\"PreStart\":[{\"Cmd\":[\"b\"],\"Env\":[\"Z=z\"],\"User\":\"root\"}]}");
	}
	arena_done(&a);
}

TEST(a_umask_and_a_pre_start_steps_overrides_need_level_8)
{
	static const char *const newer[] = { "umask: 0", "pre_start: [{read_only: true}]",
					     "pre_start: [{volumes: [/a]}]",
					     "pre_start: [{network_mode: none}]" };
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(newer) / sizeof(*newer); i++)
		CHECK_INT(level_needed(&service_spec_table, load_with_keys(&a, newer[i])).level, 8);
	CHECK_INT(level_needed(&service_spec_table, load_with_keys(&a, "pre_start: [{}]")).level,
		  LEVEL_OLDEST);
	arena_done(&a);
}

TEST(a_umask_is_a_number_of_yaml_also_in_quotes)
{
	static const char *const forms[] = { "027", "\"027\"", "0o27", "23" };
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(forms) / sizeof(*forms); i++)
		CHECK(strstr(request_of_keys(&a, arena_printf(&a, "umask: %s", forms[i])),
			     "\"Umask\":23,"));
	CHECK(!strstr(request_of_keys(&a, "umask: null"), "Umask"));
	CHECK_STR(request_of_keys(&a, "umask: -1"), "refused: umask: -1");
	arena_done(&a);
}
