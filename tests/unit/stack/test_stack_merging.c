/* Projects of several files in Compose's dialect: `include`, `extends` and overrides. */
#include <stdio.h>
#include <string.h>

#include "applets/stack/load/load.h"
#include "applets/lib/model/service.h"
#include "unit.h"

#define W(keys)	     "services: {w: {image: i, " keys "}}\n"
#define OVER(keys)   "|over=services: {w: {" keys "}}\n"
#define INCLUDE	     "|main=include: [a/c]\n"
#define EXTENDS	     "|main=" W("extends: {file: a/c, service: w}")
#define BOUND	     "volumes: {vv: {driver: local, driver_opts: {o: bind, device: ./d}}}"
#define SUBNET(keys) "networks: {default: {ipam: {config: [{" keys "}]}}}\n"
#define CHAIN	     "services: {b: {extends: a, dns: [b]}, a: {image: i, dns: [a]}}"

/* `files` has each file as |PATH=TEXT, in /p. A result that begins with ! must be absent. A result
 * that begins with ? is a part of the error. */
struct project_case {
	const char *files, *result;
};

static struct slice text_of_file(const char *files, const char *name)
{
	for (struct slice rest = slice_of(files); rest.len;) {
		struct slice text = slice_cut(&rest, '|');

		if (slice_is(slice_cut(&text, '='), name))
			return text;
	}
	return (struct slice){ NULL, 0 };
}

static const char *get_case_variable(void *context, const char *name)
{
	const struct project_case *c = context;

	if (strcmp(name, "DOCKER_DEFAULT_PLATFORM") == 0 &&
	    slice_is(text_of_file(c->files, name), "linux/riscv64"))
		return "linux/riscv64";
	if (strcmp(name, "COMPOSE_PROFILES") == 0 && slice_is(text_of_file(c->files, name), "x"))
		return "x";
	return strcmp(name, "HOME") == 0 ? "/p/home" : NULL;
}

static int read_case_file(void *context, const char *path, struct buf *out, struct errmsg *msg)
{
	const struct project_case *c = context;
	struct slice text = text_of_file(c->files, path + strlen("/p/"));

	buf_add_slice(out, text);
	return text.len ? 0 : errmsg_set(msg, ERR_NOT_FOUND, "%s: no such file", path);
}

static void describe_object(const struct table *table, const void *object, struct buf *out)
{
	struct json_writer w;

	json_begin(&w, out);
	model_encode(&w, table, MODEL_API, object);
}

static void describe_details(const struct stack_service *d, struct buf *out)
{
	for (uint32_t i = 0; i < d->started.count; i++)
		buf_printf(out, " started %s;", d->started.items[i]);
	for (uint32_t i = 0; i < d->binds.count; i++)
		if (LIST_AT(&d->binds, struct stack_bind, i)->may_create)
			buf_add_str(out, " creates a folder;");
	if (d->restarts_always)
		buf_add_str(out, " returns;");
	if (d->pull == PULL_ALWAYS)
		buf_add_str(out, " pulls;");
	buf_printf(out, " %u hooks;", (unsigned)d->hooks.at[HOOK_POST_START].count);
	if (!d->build)
		return;
	buf_printf(out, " context %s;", d->build->context);
	if (d->build->refusal)
		buf_printf(out, " cannot build: %s;", d->build->refusal);
	if (d->build->platform)
		buf_printf(out, " for %s;", d->build->platform);
	for (uint32_t i = 0; i < d->build->contexts.count; i++)
		buf_printf(out, " %s;", d->build->contexts.items[i]);
	for (uint32_t i = 0; i < d->build->ssh.count; i++)
		buf_printf(out, " %s;", d->build->ssh.items[i]);
}

/* Describes the networks, the volumes and the service w. */
static void describe_project(const struct stack *s, struct buf *out)
{
	for (uint32_t i = 0; i < s->networks.count; i++)
		describe_object(&network_spec_table, LIST_AT(&s->networks, struct network_spec, i),
				out);
	for (uint32_t i = 0; i < s->volumes.count; i++)
		buf_printf(out, " owns %s;", s->volumes.items[i]);
	for (uint32_t i = 0; i < s->warnings.count; i++)
		buf_printf(out, " warns %s;", s->warnings.items[i]);
	for (uint32_t i = 0; i < s->services.count; i++) {
		const struct stack_service *d = LIST_AT(&s->details, struct stack_service, i);

		if (strcmp(d->key, "w") != 0)
			continue;
		describe_object(&service_spec_table, LIST_AT(&s->services, struct service_spec, i),
				out);
		describe_details(d, out);
	}
}

static bool has_wanted_result(struct project_case c)
{
	const struct stack_source over = { .file = "over", .text = text_of_file(c.files, "over") };
	const struct stack_source source = {
		.file = "main",
		.text = text_of_file(c.files, "main"),
		.over = over.text.len ? &over : NULL,
		.dir = "/p",
		.dialect = DIALECT_COMPOSE,
		.context = &c,
		.env = get_case_variable,
		.read = read_case_file,
	};
	int is_absent = *c.result == '!', is_good;
	struct errmsg msg = { "" };
	struct stack stack;
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 1 << 20);
	is_good = stack_load(&a, "S", &source, &stack, &msg) == 0;
	if (is_good)
		describe_project(&stack, &out);
	if (*c.result == '?')
		is_good = !is_good && strstr(msg.text, c.result + 1);
	else
		is_good = is_good &&
			  (strstr(buf_str(&out), c.result + is_absent) == NULL) == is_absent;
	if (!is_good)
		printf("%s\nwanted: %s\ngot: %s%s\n", c.files, c.result, msg.text, buf_str(&out));
	buf_done(&out);
	arena_done(&a);
	return is_good;
}

static int count_wrong_results(const struct project_case *c)
{
	int wrong = 0;

	for (; c->files; c++)
		wrong += !has_wanted_result(*c);
	return wrong;
}

TEST(a_refresh_without_a_period_pulls_only_a_missing_image)
{
	static const struct project_case all[] = {
		{ "|main=" W("pull_policy: refresh"), "! pulls;" },
		{ "|main=" W("pull_policy: daily"), " pulls;" },
		{ NULL, NULL },
	};

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(an_included_project_has_its_variables_in_all_its_files)
{
	static const struct project_case all[] = {
		{ INCLUDE "|a/.env=V=a|a/c=include: [b/c]|a/b/c=" W("user: $V"), "\"User\":\"a\"" },
		{ INCLUDE "|a/.env=V=a|a/c=include: [b/c]|a/b/.env=V=b|a/b/c=" W("user: $V"),
		  "\"User\":\"a\"" },
		{ INCLUDE
		  "|a/.env=V=a|a/c=" W("extends: {file: b, service: w}") "|a/b=" W("user: $V"),
		  "\"User\":\"a\"" },
		{ INCLUDE "|a/.env=V=a|a/c=" W("environment: [V]"), "[\"V=a\"]" },
		{ "|main=include: [a/c, b/c]|a/.env=V=a|a/c=services: {}|b/c=" W("user: x$V"),
		  "\"User\":\"x\"" },
		{ NULL, NULL },
	};

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(each_file_is_complete_before_the_next_is_merged)
{
	static const struct project_case all[] = {
		{ "|main=" W("user: a") "|over=include: [b]|b=" W("user: b"), "\"User\":\"b\"" },
		{ INCLUDE "services: {w: {extends: b}}|over=services: {b: {user: o}}"
			  "|a/c=services: {b: {image: i, user: a}}",
		  "\"User\":\"a\"" },
		{ "|main=include: [a, b]|a=include: [c]|c=services: {c: {image: i, user: c}}"
		  "|b=include: [c, b]\n" W("extends: c"),
		  "\"User\":\"c\"" },
		{ NULL, NULL },
	};

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(a_path_begins_in_the_folder_of_its_file)
{
	static const struct project_case all[] = {
		{ INCLUDE "|a/c=" W("build: {target: t}"), "context /p/a;" },
		{ EXTENDS "|a/c=" W("build: {target: t}"), "context /p;" },
		{ EXTENDS "|a/c=services: {b: {build: src}, w: {extends: b, build: {target: t}}}",
		  "context /p/a/src;" },
		{ "|main=include: [{path: [a/c, a/o]}]|a/c=" W("build: src") "|a/o=" W(
			  "build: {target: t}"),
		  "context /p/a/src;" },
		{ INCLUDE "|a/c=" W("build: {additional_contexts: {x: x, y: \"oci://y\"}}"),
		  "x=/p/a/x; y=oci://y;" },
		{ EXTENDS "|a/c=" W("build: {ssh: [default, k=key]}"), " default; k=/p/a/key;" },
		{ INCLUDE "|a/c=" W("volumes: [{type: bind, source: d, target: /d}]"),
		  "\"/p/a/d\"" },
		{ "|main=" W("volumes: [\"vv:/d\"]") BOUND, "\"device\":\"/p/d\"" },
		{ INCLUDE "|a/c=" W("volumes: [\"vv:/d\"]") BOUND, "\"device\":\"/p/a/d\"" },
		{ "|main=" W("env_file: \"~/e\"") "|home/e=A=1", "[\"A=1\"]" },
		{ INCLUDE "|a/c=" W("build: \"~/x\""), "context /p/home/x;" },
		{ NULL, NULL },
	};

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(a_reset_removes_all_that_lies_below_it)
{
	static const struct project_case all[] = {
		{ "|main=" W("extends: {file: c, service: b}, dns: !reset []") "|c=" CHAIN,
		  "!Nameservers" },
		{ "|main=" W("dns: [a]") "|over=services: {b: {image: i, dns: [b]}, "
					 "w: {extends: b, dns: !reset []}}",
		  "!Nameservers" },
		{ "|main=" W("dns: !reset [a]") OVER("dns: [b]"), "\"Nameservers\":[\"b\"]" },
		{ "|main=services: {w: {extends: b, dns: [w]}, b: {extends: a, dns: !reset []}, "
		  "a: {image: i, dns: [a]}}",
		  "\"Nameservers\":[\"w\"]" },
		{ "|main=" W("dns: [a]") "|over=include: [b]|b=" W("dns: !reset []"), "[\"a\"]" },
		{ "|main=" W(
			  "user: u") "|over=services: {b: {image: i}, w: !override {extends: b}}",
		  "!User" },
		{ NULL, NULL },
	};

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(an_override_replaces_the_same_item_in_any_form)
{
	static const struct project_case all[] = {
		{ "|main=" W("environment: [A=1, A=2]") OVER("environment: [A=3]"), "[\"A=3\"]" },
		{ "|main=" W("env_file: [a, b]") OVER("env_file: [a]") "|a=V=a|b=V=b", "V=b" },
		{ "|main=" W("healthcheck: {test: x}") OVER("healthcheck: {disable: true}"),
		  "[\"NONE\"]" },
		{ "|main=" W("ports: [\"80:80\"]")
			  OVER("ports: [{target: 80, published: 80, mode: host}]"),
		  "!ingress" },
		{ "|main=" W("ports: [\"80-82:80-82\"]") OVER("ports: [\"0.0.0.0:81:81\"]"),
		  "\"PublishedPort\":81" },
		{ "|main=" W("secrets: [s]") "secrets: {s: {file: main}, t: {file: main}}" OVER(
			  "secrets: [{source: t, target: /run/secrets/s}]"),
		  "!\"S_s\"" },
		{ "|main=services: {d: {image: i}, w: {image: i, depends_on: {d: {condition: "
		  "service_healthy}}}}" OVER("depends_on: [d]"),
		  "started S_d;" },
		{ "|main=" W("")
			  SUBNET("subnet: 10.1.0.0/24") "|over=" SUBNET("subnet: 10.2.0.0/24"),
		  "!10.1.0.0" },
		{ "|main=" W("") SUBNET("subnet: 10.1.0.0/24, gateway: 10.1.0.9") "|over=" SUBNET(
			  "subnet: 10.1.0.0/24, ip_range: 10.1.0.128/25"),
		  "10.1.0.9" },
		{ NULL, NULL },
	};

	CHECK_INT(count_wrong_results(all), 0);
}

/* `down -v` deletes these volumes. */
TEST(a_project_owns_only_the_volumes_of_its_active_services)
{
	static const char files[] =
		"|main=services: {w: {image: i, volumes: [\"short:/a\", \"far:/b\", "
		"{type: volume, source: long, target: /c}]}, "
		"t: {image: i, profiles: [t], volumes: [\"tool:/d\"]}}\n"
		"volumes: {short: , unused: , tool: , far: {external: true}, long: {name: n}}";

	CHECK(has_wanted_result((struct project_case){ files, "} owns S_short; owns n;{" }));
}

TEST(the_default_platform_serves_where_a_service_names_none)
{
#define DEFAULT "|DOCKER_DEFAULT_PLATFORM=linux/riscv64"
	static const struct project_case cases[] = {
		{ DEFAULT "|main=" W("build: ."), "for linux/riscv64;" },
		{ DEFAULT "|main=" W("build: ., platform: linux/arm64"), "for linux/arm64;" },
		{ NULL, NULL },
	};
#undef DEFAULT

	CHECK_INT(count_wrong_results(cases), 0);
}

TEST(an_image_is_built_for_the_platform_of_its_service)
{
	static const char files[] = "|main=" W("build: ., platform: linux/arm64");

	CHECK(has_wanted_result((struct project_case){ files, "for linux/arm64;" }));
}

TEST(a_bind_creates_its_folder_unless_it_says_otherwise)
{
	static const struct project_case all[] = {
		{ "|main=" W("volumes: [{type: bind, source: d, target: /d}]"),
		  "creates a folder" },
		{ "|main=" W("volumes: [{type: bind, source: d, target: /d,"
			     " bind: {create_host_path: false}}]"),
		  "!creates a folder" },
		{ NULL, NULL },
	};

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(a_service_may_extend_an_empty_one)
{
	CHECK(has_wanted_result(
		(struct project_case){ EXTENDS "|a/c=services: {w: }", "\"Image\":\"i" }));
}

TEST(the_empty_profile_is_active_until_another_is_chosen)
{
	static const struct project_case all[] = {
		{ "|main=" W("profiles: ['', full]"), "\"S_w\"" },
		{ "|main=" W("profiles: ['${P:-}']"), "\"S_w\"" },
		{ "|COMPOSE_PROFILES=x|main=" W("profiles: ['', full]"), "!\"S_w\"" },
		{ "|main=" W("profiles: [full]"), "!\"S_w\"" },
		{ NULL, NULL },
	};

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(only_a_build_needs_the_variable_of_its_secret)
{
#define BUILT W("build: {secrets: [k]}") "secrets: {k: {environment: T}}"
	static const struct project_case all[] = {
		{ "|main=" BUILT, "cannot build: the secret k needs the variable T" },
		{ INCLUDE "|a/.env=T=t|a/c=" BUILT, "!cannot build" },
		{ "|main=" W("build: {secrets: [k]}"), "?\"k\" is not a secret" },
		{ NULL, NULL },
	};
#undef BUILT

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(of_two_included_files_the_first_wins)
{
#define TWO "|main=include: [a, b]\n"
	static const struct project_case all[] = {
		{ TWO "|a=" W("user: a") "|b=" W("user: b, hostname: h"), "\"User\":\"a\"" },
		{ TWO "|a=" W("user: a") "|b=" W("user: b, hostname: h"), "\"Hostname\":\"h\"" },
		{ TWO "|a=" W("dns: [a]") "|b=" W("dns: [b]"), "[\"b\",\"a\"]" },
		{ TWO W("volumes: ['vv:/d']") "|a=volumes: {vv: {name: x}}"
					      "|b=volumes: {vv: {name: y}}",
		  "owns x;" },
		{ TWO W("user: m") "|a=" W("user: a") "|b=" W("user: b"), "\"User\":\"m\"" },
		{ NULL, NULL },
	};
#undef TWO

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(a_merged_list_gains_no_item_that_it_has)
{
#define DIAMOND "|main=include: [a, b]|a=include: [c]|b=include: [c]|c="
#define HOOK	"|main=" W("post_start: [{command: [a], user: u}]")
	static const struct project_case all[] = {
		{ DIAMOND W("post_start: [{command: a}]"), " 1 hooks;" },
		{ DIAMOND W("post_start: [{command: a}, {command: a}]"), " 2 hooks;" },
		{ DIAMOND W("group_add: [g]"), "\"Groups\":[\"g\"]" },
		{ HOOK OVER("post_start: [{user: u, command: [a]}]"), " 1 hooks;" },
		{ HOOK OVER("post_start: [{user: v, command: [a]}]"), " 2 hooks;" },
		{ HOOK OVER("post_start: [{user: u, command: [a, b]}]"), " 2 hooks;" },
		{ "|main=" W("volumes: ['/a:/d']") "---\n" W("volumes: ['/b:/d']")
			  OVER("volumes: ['/a:/d']"),
		  "\"/a\"" },
		{ "|main=" W("networks: {default: {aliases: [x, x]}}"), "!\"x\",\"x\"" },
		{ "|main=" W("dns_opt: [o=1]") OVER("dns_opt: [o=2]"), "[\"o=2\"]" },
		{ "|main=" W("tmpfs: ['/t:size=1m']") OVER("tmpfs: ['/t:size=2m']"), "!size=1m" },
		{ "|main=" W("build: {ssh: [default]}") OVER("build: {ssh: {k: key}}"),
		  " default; k=/p/key;" },
		{ NULL, NULL },
	};
#undef DIAMOND
#undef HOOK

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(an_optional_value_may_come_out_empty)
{
	static const struct project_case all[] = {
		{ "|main=" W("ports: [{target: 80, published: '${P:-}', protocol: '', mode: ''}]"),
		  "\"TargetPort\":80" },
		{ "|main=" W("volumes: [{type: volume, source: '${V:-}', target: /d}]"),
		  "!\"Source\"" },
		{ "|main=" W("labels: ['${T:+tls=true}', a=b]"), "\"a\":\"b\"" },
		{ "|main=" W("labels: ['${T:+tls=true}']") OVER("labels: {a: b}"), "\"a\":\"b\"" },
		{ "|main=" W("environment: ['', A=], sysctls: [''], build: {args: ['']}"),
		  "[\"A=\"]" },
		{ "|main=" W("environment: {mode: ''}, dns: '', deploy: {endpoint_mode: ''}"),
		  "[\"mode=\"]" },
		{ "|main=" W("secrets: [{source: k, target: ''}]") "secrets: {k: {file: main}}",
		  "\"Name\":\"k\"" },
		{ "|main=" W("build: {ssh: {default: '${K:-}'}}"), " default;" },
		{ "|main=" W("mem_limit: '${M:-}'"), "?is not a size" },
		{ "|main=" W("security_opt: ['${S:-}']"), "?is not an option" },
		{ "|main=" W("ports: [{target: 80, host_ip: '${A:-}'}]"), "?host_ip" },
		{ "|main=" W("volumes: [{type: bind, source: '', target: /d}]"),
		  "?needs a source" },
		{ NULL, NULL },
	};

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(a_command_is_split_as_by_compose)
{
#define COMMAND(text) "|main=services:\n w:\n  image: i\n  command: >-\n   " text "\n"
	static const struct project_case all[] = {
		{ COMMAND("a #b c"), "\"Args\":[\"a\",\"#b\",\"c\"]" },
		{ COMMAND("a\\tb \"c\\n\\\"\" 'd\\n' \"\""),
		  "[\"a\\tb\",\"c\\n\\\"\",\"d\\\\n\",\"\"]" },
		{ COMMAND("`a b` $$(c 'd;') \"e'&\""), "[\"`a b`\",\"$(c 'd;')\",\"e'&\"]" },
		{ COMMAND("a b&& c"), "\"Args\":[\"a\",\"b\"]" },
		{ COMMAND("a 2>b"), "\"Args\":[\"a\"]" },
		{ COMMAND("a; b"), "the command ends before its first ;" },
		{ COMMAND("a \\; b"), "!warns" },
		{ COMMAND("a 'b"), "?a ' is not closed" },
		{ COMMAND("a \\"), "?nothing follows" },
		{ NULL, NULL },
	};
#undef COMMAND

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(a_value_may_have_each_spelling_of_compose)
{
	static const struct project_case all[] = {
		{ "|main=" W("tty: y"), "\"TTY\":true" },
		{ "|main=" W("read_only: 'tRue', init: N"), "\"Init\":false" },
		{ "|main=" W("environment: {A: True, B: 'True', C: yes}"),
		  "[\"A=true\",\"B=True\",\"C=yes\"]" },
		{ "|main=" W("mem_limit: 2.5e7"), "\"MemoryBytes\":25000000" },
		{ "|main=" W("mem_limit: 0x1000000"), "\"MemoryBytes\":16777216" },
		{ "|main=" W("shm_size: 2.5e3"), "shm-size\":\"2500\"" },
		{ "|main=" W("shm_size: 64m"), "shm-size\":\"64m\"" },
		{ "|main=" W("secrets: [{source: k, mode: '099'}]") "secrets: {k: {file: main}}",
		  "?is not a mode" },
		{ "|main=" W("mem_limit: 1e99"), "?is not a size" },
		{ "|main=" W("cpus: '0.33333333333333'"), "\"NanoCPUs\":333333333" },
		{ "|main=" W("cpus: 25e-2"), "\"NanoCPUs\":250000000" },
		{ "|main=" W("scale: 2.0"), "\"Replicas\":2" },
		{ "|main=" W("scale: 2.5"), "?is not a number" },
		{ "|main=" W("stop_grace_period: 1w1.5d1s"),
		  "\"StopGracePeriod\":734401000000000" },
		{ "|main=" W("stop_grace_period: 99999w"), "?is not a duration" },
		{ "|main=" W("secrets: [{source: k, mode: '440'}]") "secrets: {k: {file: main}}",
		  "\"Mode\":288" },
		{ "|main=" W("ports: [{target: 53, protocol: UDP}]"), "\"udp\"" },
		{ "|main=" W("extra_hosts: ['h=192.0.2.1,[::1]']"), "[\"192.0.2.1 h\",\"::1 h\"]" },
		{ NULL, NULL },
	};

	CHECK_INT(count_wrong_results(all), 0);
}

TEST(restart_gives_what_the_restart_policy_omits)
{
#define POLICY(keys) "deploy: {restart_policy: {" keys "}}"
	static const struct project_case all[] = {
		{ "|main=" W("restart: on-failure, " POLICY("max_attempts: 3")), "\"on-failure\"" },
		{ "|main=" W("restart: 'on-failure:4', " POLICY("condition: on-failure")),
		  "\"MaxAttempts\":4" },
		{ "|main=" W("restart: 'no', " POLICY("delay: 1s")), "\"Condition\":\"none\"" },
		{ "|main=" W("restart: 'no', " POLICY("condition: any")), "\"Condition\":\"any\"" },
		{ "|main=" W(POLICY("condition: always")), " returns;" },
		{ "|main=" W("restart: always, " POLICY("condition: unless-stopped")),
		  "! returns;" },
		{ "|main=" W("restart: any"), "\"Condition\":\"any\"" },
		{ "|main=" W("restart: none"), "\"Condition\":\"none\"" },
		{ NULL, NULL },
	};
#undef POLICY

	CHECK_INT(count_wrong_results(all), 0);
}
