/* What one file means to `compose up` and to `stack deploy`. */
#include <stdio.h>
#include <string.h>

#include "applets/stack/compose/images/dockerignore.h"
#include "applets/stack/load/dotenv.h"
#include "stack_render.h"
#include "unit.h"

#define WEB(keys)  "services: {db: {image: d}, web: {image: i, " keys "}}\n"
#define OVER(keys) "=\nservices: {web: {" keys "}}\n"

/* A text that begins with ! must be absent. A NULL text is not checked. */
static const struct {
	const char *files, *compose, *stack;
} meanings[] = {
	{ WEB(""), "\"Condition\":\"none\"", "!Condition" },
	{ WEB("restart: \"no\""), "!warning", "or use 'swarmbox compose up'" },
	{ WEB("deploy: {restart_policy: {condition: always}}"), "\"any\"", "error" },
	{ WEB("container_name: a.b"), "[\"web\",\"a.b\"]", "'swarmbox compose up' applies it" },
	{ WEB("hostname: h"), "[\"web\",\"S-web-1\",\"h\"]", "[\"web\"]" },
	{ WEB("links: [\"db:x\"]"), "[\"db\",\"S-db-1\",\"x\"]", "compose up' applies it" },
	{ WEB("links: [db]"), "S_web needs only the start of S_db", "!starts after" },
	{ WEB("depends_on: [db]"), "needs only the start", "!needs only the start" },
	{ WEB("depends_on: {db: {condition: service_started}}"), "only the start",
	  "only the start" },
	{ WEB("depends_on: {db: {condition: service_healthy}}"), "!only the", "!only the" },
	{ WEB("depends_on: [gone]"), "error F:1:57: services.web.depends_on: there is no",
	  "warning" },
	{ WEB("depends_on: [web]"), "web and web depend on each other", "warning" },
	{ WEB("network_mode: \"service:db\""), "\"swarmbox.share.network\":\"S_db\"", "!share." },
	{ WEB("network_mode: \"service:db\""), "![\"web\"", "with 'swarmbox compose up'" },
	{ WEB("pid: \"service:db\""), "S_web needs only the start of S_db", "!starts after" },
	{ WEB("ipc: \"container:S-db-1\""), "\"swarmbox.share.ipc\":\"S_db\"", "!share" },
	{ WEB("pid: \"service:db\", depends_on: {db: {condition: service_healthy}}"), "!only the",
	  NULL },
	{ "services: {a: {image: i, volumes_from: [\"container:x.y:ro\", \"b:rw\"]}, "
	  "b: {image: i}, c: {image: i, container_name: x.y}}",
	  "\"swarmbox.share.volumes\":\"S_c:ro,S_b\"", "'swarmbox compose up' applies it" },
	{ WEB("volumes_from: [], pid: \"\""), "!share", NULL },
	{ WEB("volumes_from: [\"db:z\"]"), "volumes_from: must be SERVICE or container:NAME",
	  NULL },
	{ WEB("volumes_from: db"), "volumes_from: must be a list", NULL },
	{ WEB("pid: \"service:\""), "pid: must be service:NAME", NULL },
	{ WEB("pid: \"service:gone\""), "services.web.pid: there is no service \"gone\"", NULL },
	{ WEB("pid: \"service:bd\""), "no service \"bd\" (did you mean db?)", NULL },
	{ WEB("depends_on: [bd]"), "no service \"bd\" (did you mean db?)", "warning" },
	{ WEB("depends_on: [gone]"), "!did you mean", NULL },
	{ WEB("extends: bd"), "no service \"bd\" (did you mean db?)", "(did you mean db?)" },
	{ WEB("extends: wbe"), "!did you mean", NULL },
	{ "{services: {a: {image: i, volumes: [\"dta:/d\"]}}, volumes: {data: {}}}",
	  "undefined volume \"dta\" (did you mean data?)", "(did you mean data?)" },
	{ "{services: {a: {image: i, secrets: [db-key]}}, secrets: {db_key: {external: true}}}",
	  "undefined secret \"db-key\" (did you mean db_key?)", "(did you mean db_key?)" },
	{ WEB("pid: \"service:web\""), "cannot share with itself", NULL },
	{ "services: {a: {image: i, pid: \"service:b\"}, b: {image: i, volumes_from: [a]}}",
	  "depend on each other", NULL },
	{ WEB("network_mode: \"service:db\", ports: [80]"), "cannot have published ports", NULL },
	{ WEB("network_mode: \"service:db\", networks: [default]"), "exclude each other", NULL },
	{ WEB("pid: \"service:db\", scale: 3"), "!\"Replicated\":{}", "\"Replicated\":{}" },
	{ WEB("pid: \"service:db\", deploy: {mode: global}"), "!Replicated", "Replicated" },
	{ WEB("pid: \"service:db\", scale: 0"), "\"Replicated\":{}", NULL },
	{ "services: {a: {image: i, scale: 2, pid: \"service:b\"}, b: {image: i, scale: 3}}",
	  "services.a: it runs together with b", NULL },
	{ "services: {a: {image: i, pid: \"service:b\"}, b: {image: i, scale: 0}}",
	  "b, which has no replicas", NULL },
	{ WEB("networks: [n]"), "network {\"Name\":\"S_n\"", "network {\"Name\":\"S_n\"" },
	{ WEB("networks: [n]"), NULL,
	  "F:1:55: services.web.networks: network \"n\" is not declared" },
	{ WEB(""), "\"Attachable\":true", "!Attachable" },
	{ WEB("") "networks: {default: {internal: true}}", "\"Attachable\":true", "!Attachable" },
	{ WEB("") "networks: {default: {attachable: false}}", "!Attachable", "!Attachable" },
	{ WEB("networks: [a.b]"), "network {\"Name\":\"S_a-b\"", NULL },
	{ "services: {a.b: {image: i}}", "\"Name\":\"S_a-b\"", "is not a service name" },
	{ "services: {a.b: {image: i}, a-b: {image: i}}", "S_a-b is also that of \"a.b\"", NULL },
	{ "services: {Web: {build: .}}", "\"Image\":\"s-web:latest\"", "an image is required" },
	{ WEB("user: \"${U:-$TAG}\""), "\"User\":\"1.2\"", "\"User\":\"$TAG\"" },
	{ WEB("user: \"${U:-$TAG}\""), "!warning", "warning F:1:44: services.web.user: a $ or {" },
	{ WEB("user: \"${TAG:-{a}}\""), "\"User\":\"1.2\"", "gives another value" },
	{ WEB("user: \"${U:-a}\""), "!warning", "!warning" },
	{ WEB("user: \"$(id) $\""), "\"$(id) $\"", "except for 'swarmbox compose up'" },
	{ WEB("env_file: web.env"), "\"FROM_FILE=one two\",\"QUOTED=as it is\"", "web.env:3: " },
	{ WEB("env_file: web.env"), "!warning", "web.env:7: " },
	{ WEB("env_file: [{path: web.env, format: raw}]"), "one two # not a", "!warning" },
	{ WEB("environment: [\"A={{b}}\"]"), "A={{\\\"{{\\\"}}b}}", "A={{b}}" },
	{ WEB("entrypoint: []"), "\"Command\":[\"\"]", "!Command" },
	{ WEB("volumes: [/a:/t, /b:/t/]"), "!/a", "/a" },
	{ WEB("ports: [\"80:80\", \"80:80/tcp\"]"), "!error", "error" },
	{ WEB("") "secrets: {unused: {file: gone}}", "!error", "error" },
	{ WEB("!!merge <<: {user: u}"), "\"User\":\"u\"", "\"User\":\"u\"" },
	{ WEB("user: u") OVER("user: null"), "\"User\":\"u\"", "error" },
	{ WEB("user: u") OVER("user: !reset null"), "!User", "!User" },
	{ WEB("user: !reset null"), "!error", NULL },
	{ WEB("environment: {A: b}") OVER("environment: [A]"), "[\"A\"]", "[\"A\"]" },
	{ WEB("dns: [a]") OVER("dns: [a, b]"), "[\"a\",\"b\"]", "[\"a\",\"a\",\"b\"]" },
	{ WEB("dns: [a]") OVER("dns: !override [b]"), "[\"b\"]", "[\"b\"]" },
	{ WEB("ports: [\"53:53\"]") OVER("ports: [\"53:53/udp\"]"), "\"tcp\"", "!\"tcp\"" },
	{ WEB("extra_hosts: {a: \"::1\"}") OVER("extra_hosts: [\"b=::2\"]"), "\"::1 a\",\"::2 b\"",
	  "!::1" },
	{ WEB("") "networks: {default: {internal: true}}\n=\nnetworks: {default: {name: n}}",
	  "\"Internal\":true", "!\"Internal\":true" },
	{ WEB("privileged: true"), "run.privileged\":\"true\"", "compose up' applies it" },
	{ WEB("privileged: true"), "!warning", "!swarmbox.run" },
	{ WEB("privileged: false, shm_size: 0, pid: null, tmpfs: [], runtime: ''"), "!swarmbox.run",
	  NULL },
	{ WEB("devices: [ttyS0]"), "F:1:54: services.web.devices: \"ttyS0\" is not /PATH",
	  "!error" },
	{ WEB("devices: [{source: /dev/a, permissions: r}]"), "device\":\"/dev/a:r\"", NULL },
	{ WEB("gpus: [{count: 1, device_ids: [a]}]"), "has both", NULL },
	{ WEB("deploy: {resources: {reservations: {devices: [{capabilities: [gpu]}]}}}"),
	  "gpus\":\"count=all,capability=gpu\"", "compose up' applies it" },
	{ WEB("security_opt: [seccomp=gone]"), "error F:1:59: services.web.security_opt", NULL },
	{ WEB("security_opt: [seccomp=web.env]"), "the seccomp profile", NULL },
	{ WEB("mem_limit: 8m, memswap_limit: 9m"), "\"SwapBytes\":1048576", "SwapBytes" },
	{ WEB("memswap_limit: 9m"), "it needs a \"mem_limit\"", "it needs a \"mem_limit\"" },
	{ WEB("volumes: [\"/a:/t:ro,Z\"]"), "relabel\":\"/t:Z\"", "\"Z\" is ignored; 'swarmbox" },
	{ WEB("network_mode: host, ports: [\"80:80\"]"), "[{\"Target\":\"host\"}]", "applies it" },
	{ WEB("network_mode: host, ports: [\"80:80\"]"), "!TargetPort", "TargetPort" },
	{ WEB("network_mode: none"), "[{\"Target\":\"none\"}]", "[{\"Target\":\"none\"}]" },
	{ WEB("network_mode: default"), "[{\"Target\":\"bridge\"}]", NULL },
	{ WEB("network_mode: \"\""), "!warning", NULL },
	{ WEB("network_mode: host, networks: [default]"), "exclude each other", "!error" },
	{ WEB("network_mode: bridge, links: [db]"), "\"links\" gives no names", NULL },
	{ WEB("networks: {default: {ipv4_address: 10.1.0.5}}"), "{\"swarmbox.ip\":\"10.1.0.5\"}",
	  "!swarmbox.ip" },
	{ WEB("networks: {default: {ipv4_address: \"\"}}"), "!swarmbox.ip", NULL },
	{ WEB("networks: {default: {ipv4_address: 10.1.0}}"),
	  "F:1:65: services.web.networks.default.ipv4_address: \"10.1.0\" is not", "!error" },
	{ "services: {a: &a {image: i, mac_address: \"02:00:00:00:00:01\"}, b: *a}",
	  "\"a\" has the address 02:00:00:00:00:01, too", "!error" },
	{ WEB("mac_address: \"02:00:00:00:00:01\", networks: {a: , b: {priority: 1}}"),
	  "00:01\"}},{\"Target\":\"S_a\"", "!swarmbox.mac" },
	{ WEB("networks: {default: {link_local_ips: [169.254.0.1, \"fe80::1\"]}}"),
	  "\"169.254.0.1,fe80::1\"", "applies it" },
	{ WEB("networks: {default: {interface_name: x0}}"), "ifname\":\"x0\"", "applies it" },
	{ WEB("") "networks: {default: {ipam: {config: [{ip_range: 10.1.0.0/25}]}}}",
	  "\"IPRange\":\"10.1.0.0/25\"", "!IPRange" },
	{ WEB("") "networks: {default: {driver: macvlan, driver_opts: {parent: eth0}}}",
	  "\"Scope\":\"swarm\"", "compose up' applies it" },
	{ WEB("") "networks: {default: {driver: ipvlan}}", "needs driver_opts.parent", "error" },
	{ WEB("") "networks: {default: {enable_ipv4: false}}", "restricts", "restricts" },
	{ "services:\n\tweb: {}", "not with a tab", "not with a tab" },
};

static bool is_loaded_as(const char *files, enum dialect dialect, const char *wanted)
{
	const char *cut = strstr(files, "\n=\n");
	struct slice first = { files, cut ? (size_t)(cut - files) : strlen(files) };
	struct buf out;
	bool has;

	if (!wanted)
		return true;
	buf_init(&out, 1 << 20);
	stack_render_as(dialect, first, slice_of(cut ? cut + 3 : NULL), &out);
	has = *wanted == '!' ? !strstr(buf_str(&out), wanted + 1) : !!strstr(buf_str(&out), wanted);
	if (!has)
		printf("%s\nwanted: %s\ngot: %s\n", files, wanted, buf_str(&out));
	buf_done(&out);
	return has;
}

TEST(each_dialect_gives_a_file_its_own_meaning)
{
	int good = 1;

	for (size_t i = 0; i < sizeof(meanings) / sizeof(*meanings); i++) {
		good &= is_loaded_as(meanings[i].files, DIALECT_COMPOSE, meanings[i].compose);
		good &= is_loaded_as(meanings[i].files, DIALECT_STACK, meanings[i].stack);
	}
	CHECK(good);
}

static const char *get_no_variable(void *context, const char *name)
{
	(void)context;
	(void)name;
	return NULL;
}

/* Returns the value of V, or the error; in a static buffer. */
static const char *dotenv_result(struct slice text)
{
	static char result[ERRMSG_MAX];
	struct errmsg msg = { "" };
	struct map values;
	struct arena a;
	struct dotenv file = {
		.arena = &a,
		.path = "f",
		.outside = { NULL, get_no_variable, DIALECT_COMPOSE },
		.values = &values,
	};
	const char *value;

	arena_init(&a);
	map_init(&values);
	value = dotenv_read(&file, text, &msg) < 0 ? msg.text : map_get(&values, SLICE("V"));
	snprintf(result, sizeof(result), "%s", value ? value : "unset");
	map_done(&values);
	arena_done(&a);
	return result;
}

static const char *const env_lines[][2] = {
	{ "H=db\nV=pg://${H}/x", "pg://db/x" },
	{ "V=a$$b", "a$b" },
	{ "V=\"a\\\"b\"", "a\"b" },
	{ "V=\"a\\nb\\0101\\c\"", "a\nbA\\c" },
	{ "V='a\n$b' # c", "a\n$b" },
	{ "\xef\xbb\xbf export V =  a#b  # c\r\n", "a#b" },
	{ "V: a \xc2\xa0", "a" },
	{ "V=1\rW=2\r", "1\rW=2" },
	{ "V\n", "unset" },
	{ "\nV=\"secret", "f:2: the value's quote is not closed" },
	{ "A='\n'\nse/cret", "f:3: is not NAME=value: a name has letters, digits and _ . - [ ]" },
	{ "V=${U:?set it}", "f:1: required variable U is missing a value: set it" },
};

#define UNUSED " was not saved, as the project does not use it\n"

TEST(an_env_file_keeps_only_the_entries_that_its_project_uses)
{
	static const char *const files[][2] = {
		{ "# c\nV=1 # d\r\n\nCOMPOSE_FILE=a", "# c\nV=1 # d\r\n\nCOMPOSE_FILE=a" },
		{ "V2=s\nexport AV=s\nV=1\n", "# V2" UNUSED "# AV" UNUSED "V=1\n" },
		{ "A=1\nB=$A\nC=2\nV=${B}\nD=$C", "A=1\nB=$A\n# C" UNUSED "V=${B}\n# D" UNUSED },
		{ "K='s\nV=s'\nV=\"a\nb\"\n", "# K" UNUSED "V=\"a\nb\"\n" },
		{ "DOCKER_DEFAULT_PLATFORM=p\nDOCKER_TOKEN=s\n",
		  "DOCKER_DEFAULT_PLATFORM=p\n# DOCKER_TOKEN" UNUSED },
		{ "K=\"s\" V=1", "# K" UNUSED " V=1" },
		{ "\xef\xbb\xbfK\nV=1", "\xef\xbb\xbf# K" UNUSED "V=1" },
		{ "#K=s\nV=1\n # export V=s\n# see a?b=c\n# ==\n",
		  "# K" UNUSED "V=1\n# V" UNUSED "# see a?b=c\n# ==\n" },
		{ "", "" },
	};
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		struct strings users = strings_with(&a, &(struct strings){ 0 }, "image: ${V:-x}");

		CHECK_STR(arena_str(&a, dotenv_omit_unused(&a, slice_of(files[i][0]), &users)),
			  files[i][1]);
	}
	arena_done(&a);
}

TEST(an_env_file_has_composes_values)
{
	for (size_t i = 0; i < sizeof(env_lines) / sizeof(*env_lines); i++)
		CHECK_STR(dotenv_result(slice_of(env_lines[i][0])), env_lines[i][1]);
}

TEST(an_env_file_may_end_anywhere)
{
	for (size_t i = 0; i < sizeof(env_lines) / sizeof(*env_lines); i++) {
		for (size_t n = 0; n < strlen(env_lines[i][0]); n++) {
			struct slice part = { unit_guard(env_lines[i][0], n), n };

			CHECK(!strstr(dotenv_result(part), "secret"));
		}
	}
}

TEST(values_that_repeat_each_other_reach_a_limit)
{
	struct buf text;
	const char *result;

	buf_init(&text, 1 << 20);
	buf_add_str(&text, "V=x\n");
	for (int i = 0; i < 40; i++)
		buf_add_str(&text, "V=$V$V\n");
	result = dotenv_result(buf_slice(&text));
	buf_done(&text);
	CHECK_STR(result, "f:24: the values add up to more than 8388608 bytes");
}

TEST(a_dockerignore_matches_as_dockers)
{
	static const struct {
		const char *rules, *path;
		int is_ignored;
	} cases[] = {
		{ "a", "a/b", 1 },	  { "a", "ab", 0 },	  { "a", "b/a", 0 },
		{ "/./a/\r\n", "a", 1 },  { "# a", "# a", 0 },	  { "*.c", "a.c", 1 },
		{ "*.c", "d/a.c", 0 },	  { "**/*.c", "a.c", 1 }, { "**/*.c", "d/e/a.c", 1 },
		{ "**.c", "d/a.c", 1 },	  { "a/**/z", "a/z", 1 }, { "a/**/z", "a/bz", 0 },
		{ "a/**", "a", 0 },	  { "a?b", "a/b", 0 },	  { "[a-c]x", "bx", 1 },
		{ "[^a-c]x", "bx", 0 },	  { "\\*", "a", 0 },	  { "*\n!a/b", "a/b/c", 0 },
		{ "*\n!a/b", "a/c", 1 },  { "!a\na", "a", 1 },	  { "?.txt", "é.txt", 1 },
		{ "??.txt", "é.txt", 0 }, { "*??x", "éx", 0 },	  { "[à-ü]x", "éx", 1 },
		{ "[^é]", "è", 1 },	  { "[é]", "è", 0 },	  { "\\é", "é", 1 },
	};
	struct arena a;
	int good = 1;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct dockerignore rules = dockerignore_parse(&a, slice_of(cases[i].rules));

		if (dockerignore_has(&rules, slice_of(cases[i].path)) == cases[i].is_ignored)
			continue;
		printf("%s: %s\n", cases[i].rules, cases[i].path);
		good = 0;
	}
	arena_done(&a);
	CHECK(good);
}
