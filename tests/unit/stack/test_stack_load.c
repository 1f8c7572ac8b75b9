/* Compose files: expected results, every error with its position, and limits. */
#include <stdio.h>
#include <string.h>

#include "applets/stack/load/load.h"
#include "base/mem.h"
#include "codec/yaml.h"
#include "stack_render.h"
#include "unit.h"

/* ---- golden pairs: tests/golden/stack/NAME.yml and NAME.out -------------------- */

static bool read_golden_stack(const char *name, const char *end, struct buf *out)
{
	char path[256], piece[4096];
	size_t n;
	FILE *f;

	snprintf(path, sizeof(path), "tests/golden/stack/%s.%s", name, end);
	f = fopen(path, "r");
	if (!f)
		return false;
	while ((n = fread(piece, 1, sizeof(piece), f)) > 0)
		buf_add(out, piece, n);
	fclose(f);
	return true;
}

static void check_golden(const char *name)
{
	struct buf file, expected, actual;
	bool found;

	buf_init(&file, 1 << 20);
	buf_init(&expected, 1 << 20);
	buf_init(&actual, 1 << 20);
	found = read_golden_stack(name, "yml", &file) && read_golden_stack(name, "out", &expected);
	if (found)
		stack_render_despite_refusals(buf_slice(&file), &actual);
	if (found && strcmp(buf_str(&actual), buf_str(&expected)) != 0)
		printf("%s:\n%s", name, buf_str(&actual));
	found = found && strcmp(buf_str(&actual), buf_str(&expected)) == 0;
	buf_done(&file);
	buf_done(&expected);
	buf_done(&actual);
	CHECK(found);
}

TEST(golden_first) { check_golden("first"); }
TEST(golden_poll) { check_golden("poll"); }
TEST(golden_full) { check_golden("full"); }
TEST(golden_ports) { check_golden("ports"); }
TEST(golden_volumes) { check_golden("volumes"); }
TEST(golden_networks) { check_golden("networks"); }
TEST(golden_ignored) { check_golden("ignored"); }
TEST(golden_compose) { check_golden("compose"); }
TEST(golden_variables) { check_golden("variables"); }
TEST(golden_anchors) { check_golden("anchors"); }
TEST(golden_lenient) { check_golden("lenient"); }
TEST(golden_order) { check_golden("order"); }

/* ---- errors -------------------------------------------------------------------- */

#define WEB "services:\n  web:\n    image: i\n"

static const char *const errors[][2] = {
	/* the file */
	{ "", "F:1:1: a compose file is a mapping with \"services\"" },
	{ "- a", "F:1:1: a compose file is a mapping with \"services\"" },
	{ "version: \"3\"\n", "F:1:1: there are no services" },
	{ "services:\n", "F:1:1: there are no services" },
	{ "services: {}\n", "F:1:1: services: there are no services" },
	{ "services: [a]\n", "F:1:1: services: must be a mapping" },
	{ "nam: x\n" WEB, "F:1:1: unknown key \"nam\" (did you mean name?)" },
	{ WEB "secrets:\n  a:\n", "F:5:3: secrets.a: a secret needs one of "
	  "\"file\", \"environment\" and \"external\"" },
	{ WEB "secrets:\n  a: {content: x}\n",
	  "F:5:3: secrets.a: a secret has no \"content\": use \"environment\" or \"file\"" },
	{ WEB "configs:\n  a: {content: x, environment: HOME}\n",
	  "F:5:3: configs.a: a config needs one of \"file\", \"environment\", \"content\" and "
	  "\"external\"" },
	{ WEB "secrets:\n  a: {environment: GONE}\n",
	  "F:5:3: secrets.a: the environment has no variable GONE" },
	{ WEB "configs:\n  a: {driver: x}\n", "F:5:7: configs.a.driver: the "
	  "swarm stores its secrets itself" },
	/* services */
	{ "services:\n  web:\n", "F:2:3: services.web: must be a mapping" },
	{ "services:\n  web: text\n", "F:2:3: services.web: must be a mapping" },
	{ "services:\n  web: {}\n",
	  "F:2:3: services.web: an image is required: stacks do not build images" },
	{ "services:\n  web:\n    build: .\n",
	  "F:2:3: services.web: an image is required: stacks do not build images" },
	{ "services:\n  web:\n    image:\n", "F:3:5: services.web.image: must be a text" },
	{ "services:\n  web:\n    image: [a]\n", "F:3:5: services.web.image: must be a text" },
	{ "services:\n  web:\n    image: \"a b\"\n",
	  "F:3:5: services.web: image \"a b\" is not a valid name" },
	{ "services:\n  a/b:\n    image: i\n",
	  "F:2:3: services.a/b: \"a/b\" is not a name: letters, digits, '.', '_' and '-'" },
	{ "services:\n  a.b:\n    image: i\n",
	  "F:2:3: services.a.b: \"a.b\" is not a service name: letters and digits, with - and "
	    "_ between them" },
	{ "services:\n  a123456789b123456789c123456789d123456789e123456789f123456789gh:\n    "
	    "image: i\n",
	  "F:2:3: services.a123456789b123456789c123456789d123456789e123456789f123456789gh: the "
	    "service would be called "
	    "\"S_a123456789b123456789c123456789d123456789e123456789f123456789gh\": names "
	    "have at most 63 characters" },
	{ WEB "    foo: 1\n", "F:4:5: services.web: unknown key \"foo\"" },
	{ WEB "    extends: gone\n", "F:4:5: there is no service \"gone\"" },
	{ WEB "include: [gone.yml]\n", "F:4:11: /dir/gone.yml: no such file" },
	{ WEB "include: {a: b}\n", "F:4:1: must be a list" },
	{ WEB "    secrets: [a]\n", "F:4:15: services.web.secrets: undefined secret \"a\"" },
	{ WEB "    command: \"a 'b\"\n", "F:4:5: services.web.command: a ' is not closed" },
	{ WEB "    command: a \\\n", "F:4:5: services.web.command: nothing follows the last \\" },
	{ WEB "    command: {a: b}\n", "F:4:5: services.web.command: must be a text" },
	{ WEB "    command: [a, [b]]\n", "F:4:18: services.web.command: must be a text" },
	{ WEB "    tty: perhaps\n", "F:4:5: services.web.tty: \"perhaps\" is not true or false" },
	{ WEB "    stop_grace_period: 10\n",
	  "F:4:5: services.web.stop_grace_period: \"10\" is not a duration such as 1m30s" },
	{ WEB "    restart: sometimes\n",
	  "F:4:5: services.web.restart: \"sometimes\" is not no, always, unless-stopped, "
	    "on-failure or on-failure:N" },
	{ WEB "    restart: on-failure:x\n",
	  "F:4:5: services.web.restart: \"x\" is not a number of attempts" },
	{ WEB "    labels: 1\n",
	  "F:4:5: services.web.labels: must be a mapping, or a list of key=value" },
	{ WEB "    labels: [[a]]\n",
	  "F:4:14: services.web.labels: must be a list of texts key=value, or a mapping" },
	{ WEB "    labels: [\"=a\"]\n", "F:4:14: services.web.labels: has an empty name" },
	{ WEB "    labels:\n      a: [b]\n",
	  "F:5:7: services.web.labels: \"a\" must be a text, a number or nothing" },
	{ WEB "    env_file: nowhere.env\n",
	  "F:4:5: services.web.env_file: /dir/nowhere.env: no such file" },
	{ WEB "    env_file: [{path: nowhere.env}]\n",
	  "F:4:16: services.web.env_file: /dir/nowhere.env: no such file" },
	{ WEB "    env_file: [{required: false}]\n",
	  "F:4:16: services.web.env_file: needs a \"path\"" },
	{ WEB "    extra_hosts: [a]\n",
	  "F:4:19: services.web.extra_hosts: must be NAME:ADDRESS" },
	{ WEB "    ulimits:\n      nofile: many\n",
	  "F:5:7: services.web.ulimits.nofile: \"many\" is not a number" },
	{ WEB "    ulimits:\n      nofile: {soft: 1}\n",
	  "F:5:7: services.web.ulimits.nofile: needs \"soft\" and \"hard\"" },
	{ WEB "    healthcheck:\n      test: a\n      disable: true\n",
	  "F:4:5: services.web.healthcheck: test and disable can't be set at the same time" },
	{ WEB "    healthcheck:\n      retries: -1\n",
	  "F:5:7: services.web.healthcheck.retries: \"-1\" is not a number, 0 or more" },
	{ WEB "    logging:\n      foo: 1\n",
	  "F:5:7: services.web.logging: unknown key \"foo\"" },
	/* ports */
	{ WEB "    ports: 80\n", "F:4:5: services.web.ports: must be a list" },
	{ WEB "    ports: [\"80:65536\"]\n",
	  "F:4:13: services.web.ports: \"65536\" is not a port or a range of ports (1 to 65535)" },
	{ WEB "    ports: [\"70000:80\"]\n",
	  "F:4:13: services.web.ports: \"70000\" is not a port or a range of ports (1 to 65535)" },
	{ WEB "    ports: [\"80:0\"]\n",
	  "F:4:13: services.web.ports: \"0\" is not a port or a range of ports (1 to 65535)" },
	{ WEB "    ports: [\"80:\"]\n",
	  "F:4:13: services.web.ports: \"\" is not a port or a range of ports (1 to 65535)" },
	{ WEB "    ports: [\"8-7:80\"]\n",
	  "F:4:13: services.web.ports: \"8-7\" is not a port or a range of ports (1 to 65535)" },
	{ WEB "    ports: [\"80-82:80-81\"]\n",
	  "F:4:13: services.web.ports: \"80-82:80-81\": the two ranges differ in length" },
	{ WEB "    ports: [\"80:80-81\"]\n",
	  "F:4:13: services.web.ports: \"80:80-81\": a range of target ports needs an equally long "
	    "range of published ports" },
	{ WEB "    ports: [\"80/icmp\"]\n",
	  "F:4:13: services.web.ports: \"icmp\" is not a protocol: tcp, udp or sctp" },
	{ WEB "    ports: [\"80/sctp\"]\n",
	  "F:4:13: services.web.ports: sctp ports can only be published in host mode" },
	{ WEB "    ports: [\"host:80:80\"]\n",
	  "F:4:13: services.web.ports: \"host\" is not an IP address" },
	{ WEB "    ports: [[80]]\n",
	  "F:4:13: services.web.ports: must be a text such as \"8080:80\", or a mapping" },
	{ WEB "    ports:\n      - published: 80\n",
	  "F:5:9: services.web.ports: a port needs \"target\"" },
	{ WEB "    ports:\n      - target: 65536\n",
	  "F:5:9: services.web.ports.target: \"65536\" is not a port (1 to 65535)" },
	{ WEB "    ports:\n      - target: 1\n        mode: open\n",
	  "F:6:9: services.web.ports.mode: \"open\" is not ingress or host" },
	{ WEB "    ports: [\"80:80\", \"80:81\"]\n",
	  "F:4:22: services.web.ports: port 80/tcp is already published by service \"web\"" },
	{ WEB "    ports: [\"80:80\"]\n  b:\n    image: i\n    ports: [\"80:80\"]\n",
	  "F:7:13: services.b.ports: port 80/tcp is already published by service \"web\"" },
	{ WEB "    ports: [80]\n    deploy: {endpoint_mode: dnsrr}\n",
	  "F:2:3: services.web: port published with ingress mode can't be used with dnsrr mode: "
	  "give each port \"mode: host\", or remove \"endpoint_mode\"" },
	{ WEB "    ports: [\"1-20000:1\"]\n",
	  "F:4:13: services.web.ports: more than 10000 ports" },
	/* networks */
	{ WEB "    networks: [a/b]\n",
	  "F:4:16: services.web.networks: undefined network \"a/b\"" },
	{ WEB "    networks: gone\n",
	  "F:4:5: services.web.networks: must be a list or a mapping of networks" },
	{ WEB "    networks: [a, a]\nnetworks: {a: {}}\n",
	  "F:4:5: services.web.networks: network \"S_a\" is named twice" },
	{ WEB "    networks:\n      a: {foo: 1}\nnetworks: {a: {}}\n",
	  "F:5:11: services.web.networks.a: unknown key \"foo\"" },
	{ WEB "volumes:\n  a:\n    external: true\n    driver: local\n",
	  "F:7:5: volumes.a: conflicting parameters \"external\" and \"driver\"" },
	{ WEB "networks:\n  a:\n    external: {name: b}\n    name: c\n",
	  "F:5:3: networks.a: \"external.name\" and \"name\" are both given" },
	{ WEB "networks:\n  a:\n    enable_ipv7: true\n",
	  "F:6:5: networks.a: unknown key \"enable_ipv7\" (did you mean enable_ipv6?)" },
	{ WEB "networks:\n  a:\n    driver: macvlan\n",
	  "F:6:5: networks.a.driver: \"macvlan\" is not supported: a stack's networks are "
	    "overlay networks; 'swarmbox compose up' applies it" },
	{ WEB "networks: [a]\n", "F:4:1: networks: must be a mapping" },
	/* volumes */
	{ WEB "    volumes: [\"gone:/x\"]\n",
	  "F:4:15: services.web.volumes: undefined volume \"gone\"" },
	{ WEB "    volumes: [\"\"]\n",
	  "F:4:15: services.web.volumes: invalid volume \"\": empty section between colons" },
	{ WEB "    volumes: [\"a:\"]\n",
	  "F:4:15: services.web.volumes: invalid volume \"a:\": empty section between colons" },
	{ WEB "    volumes: [\"/a:/b:ro:x\"]\n",
	  "F:4:15: services.web.volumes: invalid volume \"/a:/b:ro:x\": too many colons" },
	{ WEB "    volumes: [\"~you:/b\"]\n",
	  "F:4:15: services.web.volumes: \"~you\": the user's home folder is not known" },
	{ WEB "    volumes:\n      - target: /a\n",
	  "F:5:9: services.web.volumes: a volume needs \"type\"" },
	{ WEB "    volumes:\n      - type: npipe\n",
	  "F:5:9: services.web.volumes.type: \"npipe\" is not volume, bind or tmpfs" },
	{ WEB "    volumes:\n      - type: bind\n        target: /a\n",
	  "F:5:9: services.web.volumes: a bind mount needs a source" },
	{ WEB "    volumes:\n      - type: tmpfs\n        source: /a\n        target: /a\n",
	  "F:5:9: services.web.volumes: a tmpfs has no source" },
	{ WEB "    volumes:\n      - type: volume\n        target: /a\n        tmpfs: {size: 1}\n",
	  "F:7:9: services.web.volumes: tmpfs options are incompatible with type volume" },
	{ WEB "    volumes:\n      - type: volume\n",
	  "F:5:9: services.web.volumes: a mount needs a target" },
	/* deploy */
	{ WEB "    deploy: many\n", "F:4:5: services.web.deploy: must be a mapping" },
	{ WEB "    deploy:\n      replicas: many\n",
	  "F:5:7: services.web.deploy.replicas: \"many\" is not a number, 0 or more" },
	{ WEB "    deploy:\n      replicas: -1\n",
	  "F:5:7: services.web.deploy.replicas: \"-1\" is not a number, 0 or more" },
	{ WEB "    deploy:\n      mode: some\n",
	  "F:5:7: services.web.deploy.mode: \"some\" is not replicated, global, replicated-job "
	    "or global-job" },
	{ WEB "    deploy:\n      mode: global-job\n      replicas: 1\n",
	  "F:5:7: services.web.deploy.mode: replicas can only be used with replicated or "
	  "replicated-job mode" },
	{ WEB "    deploy:\n      resources:\n        limits:\n          cpus: lots\n",
	  "F:7:11: services.web.deploy.resources.limits.cpus: \"lots\" is not a number such as "
	    "0.5, with at most 9 digits after the point" },
	{ WEB "    deploy:\n      resources:\n        limits:\n          memory: lots\n",
	  "F:7:11: services.web.deploy.resources.limits.memory: \"lots\" is not a size such as "
	    "64M" },
	{ WEB "    deploy:\n      resources:\n        limits:\n          disk: 1\n",
	  "F:7:11: services.web.deploy.resources.limits: unknown key \"disk\"" },
	{ WEB "    deploy:\n      restart_policy:\n        condition: maybe\n",
	  "F:6:9: services.web.deploy.restart_policy.condition: \"maybe\" is not any, "
	    "on-failure or none" },
	{ WEB "    deploy:\n      restart_policy:\n        delay: soon\n",
	  "F:6:9: services.web.deploy.restart_policy.delay: \"soon\" is not a duration such as "
	    "1m30s" },
	{ WEB "    deploy:\n      update_config:\n        max_failure_ratio: 1.5\n",
	  "F:6:9: services.web.deploy.update_config.max_failure_ratio: \"1.5\" is not between "
	    "0 and 1" },
	{ WEB "    deploy:\n      update_config:\n        order: any\n",
	  "F:6:9: services.web.deploy.update_config.order: \"any\" is not stop-first or "
	    "start-first" },
	{ WEB "    deploy:\n      placement:\n        preferences: [{}]\n",
	  "F:6:23: services.web.deploy.placement.preferences: a preference needs \"spread\"" },
	{ WEB "    deploy: {resources: {limits: {cpus: 0.0001}}}\n",
	  "F:4:35: services.web.deploy.resources.limits.cpus: 0.0001 is too small: the minimum is "
	    "0.001" },
	{ WEB "    deploy: {resources: {limits: {memory: 4000}}}\n",
	  "F:4:35: services.web.deploy.resources.limits.memory: 4000 is too small: the minimum is "
	    "4M" },
	{ WEB "    deploy:\n      endpoint_mode: any\n",
	  "F:5:7: services.web.deploy.endpoint_mode: \"any\" is not vip or dnsrr" },
	/* variables */
	{ WEB "    hostname: ${A\n",
	  "F:4:5: services.web.hostname: invalid variable at \"${A\": a plain $ is written $$" },
	{ WEB "    hostname: ${GONE:?no host}\n",
	  "F:4:5: services.web.hostname: required variable GONE is missing a value: no host" },
	{ WEB "    deploy:\n      replicas: ${TAG}\n",
	  "F:5:7: services.web.deploy.replicas: \"1.2\" is not a number, 0 or more" },
	/* yaml.h tests the syntax; this checks only that the position is passed on */
	{ "services:\n  web: [\n",
	  "F:3:1: did not find expected node content (while parsing a flow node)" },
};

TEST(errors_have_places)
{
	for (size_t i = 0; i < sizeof(errors) / sizeof(*errors); i++)
		CHECK_STR(stack_error(errors[i][0]), errors[i][1]);
}

/* Returns whether loading a service with that variable causes a warning. */
static bool warns_of_variable(const char *value)
{
	struct buf out;
	bool warns;
	char text[128];

	snprintf(text, sizeof(text), WEB "    environment:\n      A: %s\n", value);
	buf_init(&out, 1 << 16);
	stack_render(slice_of(text), &out);
	warns = strstr(buf_str(&out), "docker's client would change the number") != NULL;
	buf_done(&out);
	return warns;
}

TEST(numbers_that_dockers_client_changes_are_named)
{
	static const char *const changed[] = {
		"022", "08", "1.10", "1.0", "0x1F", "0o17", "0b11", "1_000", "1e3", "+5", ".5",
		"5.", "1.50e2", "2001-01-02", "2001-1-2", "2001-12-14T21:59:43Z", "0X1f", "-0",
		"1234567.5", "0.00001", "18446744073709551616",
	};
	static const char *const kept[] = {
		"0", "10", "-3", "1.5", "\"022\"", "1.2.3", "10-20", "0xyz", "1:30", "3f2a", "e3",
		"-", "1e", "v1.10", "0.25", "12345678901", "x", "+", ".",
	};

	for (size_t i = 0; i < sizeof(changed) / sizeof(*changed); i++)
		CHECK_STR(warns_of_variable(changed[i]) ? "" : changed[i], "");
	for (size_t i = 0; i < sizeof(kept) / sizeof(*kept); i++)
		CHECK_STR(warns_of_variable(kept[i]) ? kept[i] : "", "");
}

/* ---- limits ------------------------------------------------------------------- */

static void check_one_line(struct buf *text)
{
	const char *error = stack_error(buf_str(text));

	CHECK(strncmp(error, "F:", 2) == 0);
	CHECK(strchr(error, '\n') == NULL);
}

TEST(ten_thousand_deep)
{
	struct buf text;

	buf_init(&text, 1 << 20);
	buf_add_str(&text, "services: ");
	for (int i = 0; i < 10000; i++)
		buf_add_char(&text, '[');
	check_one_line(&text);
	buf_done(&text);
}

TEST(alias_bomb)
{
	struct buf text;

	buf_init(&text, 1 << 20);
	buf_add_str(&text, "x-0: &a0 [lol, lol]\n");
	for (int i = 1; i < 30; i++)
		buf_printf(&text, "x-%d: &a%d [*a%d, *a%d]\n", i, i, i - 1, i - 1);
	buf_add_str(&text, WEB "    command: *a29\n");
	check_one_line(&text);
	buf_done(&text);
}

/* Few nodes, but each is a long text. */
TEST(alias_bomb_of_texts)
{
	struct buf text;

	buf_init(&text, 4 << 20);
	buf_add_str(&text, "x-a: &a \"");
	for (int i = 0; i < 1 << 20; i++)
		buf_add_char(&text, 'a');
	buf_add_str(&text, "\"\n" WEB "    labels:\n");
	for (int i = 0; i < 9000; i++)
		buf_printf(&text, "      l%d: *a\n", i);
	check_one_line(&text);
	buf_done(&text);
}

TEST(four_mebibytes_of_services)
{
	struct buf text;

	buf_init(&text, YAML_TEXT_MAX);
	buf_add_str(&text, "services:\n");
	for (int i = 0; text.len < YAML_TEXT_MAX - 100; i++)
		buf_printf(&text, "  s%d: {image: i}\n", i);
	check_one_line(&text);
	buf_done(&text);
}

TEST(ports_of_many_services)
{
	struct buf text;

	buf_init(&text, 1 << 20);
	buf_add_str(&text, "services:\n");
	for (int i = 0; i < 100; i++)
		buf_printf(&text, "  s%d: {image: i, ports: [1-9999]}\n", i);
	CHECK_STR(stack_error(buf_str(&text)),
		"F:4:26: services.s2.ports: the file has more than 20000 ports");
	buf_done(&text);
}

TEST(warnings_have_an_end)
{
	struct buf text, out;
	size_t lines = 0;

	buf_init(&text, 1 << 20);
	buf_init(&out, 4 << 20);
	buf_add_str(&text, "services:\n");
	for (int i = 0; i < 2000; i++)
		buf_printf(&text, "  s%d: {image: i, build: .}\n", i);
	stack_render(buf_slice(&text), &out);
	for (const char *at = buf_str(&out); (at = strstr(at, "warning ")) != NULL; at++)
		lines++;
	buf_done(&text);
	buf_done(&out);
	CHECK_INT(lines, STACK_WARNINGS_MAX + 1);
}

/* The text ends directly before an unreadable page; every shorter file causes a one-line error or
 * loads. */
TEST(every_cut_is_an_error_or_a_stack)
{
	struct buf file, out;
	bool good = true;

	buf_init(&file, 1 << 20);
	buf_init(&out, 1 << 20);
	CHECK(read_golden_stack("full", "yml", &file));
	for (size_t n = 0; n <= file.len; n++) {
		const char *copy = unit_guard(file.data, n);

		buf_reset(&out);
		stack_render((struct slice){ copy, n }, &out);
		good = good && out.len > 0;
	}
	buf_done(&file);
	buf_done(&out);
	CHECK(good);
}

TEST(names_of_stacks)
{
	struct errmsg msg = { { 0 } };

	CHECK_INT(stack_check_name("my-stack_1", &msg), 0);
	CHECK_INT(stack_check_name("", &msg), ERR_INVALID);
	CHECK_INT(stack_check_name("-a", &msg), ERR_INVALID);
	CHECK_INT(stack_check_name("a b", &msg), ERR_INVALID);
	CHECK_STR(msg.text, "invalid stack name \"a b\": letters and digits, with - and _ between "
		"them, at most 63");
}

/* ---- the Compose Specification --------------------------------------------------- */

static const struct service_spec *loaded_service(const struct stack *stack, uint32_t i)
{
	return LIST_AT(&stack->services, struct service_spec, i);
}

TEST(what_docker_stacks_never_learned)
{
	static const char text[] = "name: x\nservices:\n  web:\n    image: i\n"
		"    configs: [c]\n    secrets: [s]\n  debug: {image: d, profiles: [debug]}\n"
		"configs: {c: {content: \"home ${HOME}\"}}\nsecrets: {s: {environment: TAG}}\n";
	struct errmsg msg = { { 0 } };
	struct stack stack;
	struct arena a;

	arena_init(&a);
	CHECK_INT(stack_load_test(&a, slice_of(text), SLICE(""), &stack, &msg), 0);
	CHECK_STR(msg.text, "");
	CHECK_INT(stack.services.count, 1);
	CHECK_STR(LIST_AT(&stack.payloads[PAYLOAD_CONFIG], struct stack_payload, 0)->spec.data,
		  "aG9tZSAvaG9tZS9tZQ==");
	CHECK_STR(LIST_AT(&stack.payloads[PAYLOAD_SECRET], struct stack_payload, 0)->spec.data,
		  "MS4y");
	arena_done(&a);
}

TEST(a_later_file_resets_and_overrides)
{
	static const char text[] = "services:\n  web:\n    extends: b\n    user: me\n"
		"  b: {image: i, ports: [\"80:80\"], cap_add: [A]}\n";
	static const char over[] = "services:\n  web:\n    user: !reset null\n"
		"    ports: !override [\"81:81\"]\n    cap_add: !reset []\n    dns: !reset []\n";
	struct errmsg msg = { { 0 } };
	const struct service_spec *s;
	struct stack stack;
	struct arena a;

	arena_init(&a);
	CHECK_INT(stack_load_test(&a, slice_of(text), slice_of(over), &stack, &msg), 0);
	CHECK_STR(msg.text, "");
	s = loaded_service(&stack, 0);
	CHECK(!s->task_template.container_spec->user);
	CHECK_INT(s->task_template.container_spec->capability_add.count, 0);
	CHECK_INT(s->endpoint_spec->ports.count, 1);
	CHECK_INT(LIST_AT(&s->endpoint_spec->ports, struct port_config, 0)->published_port, 81);
	arena_done(&a);
}

TEST(files_and_services_build_on_others)
{
	static const char text[] = "include:\n  - path: [nest.yml, nest.yml]\nservices:\n"
		"  web:\n    extends: {service: base, file: other.yml}\n    user: me\n"
		"    ports: [\"81:80\"]\n";
	const struct container_spec *web;
	struct errmsg msg = { { 0 } };
	struct stack stack;
	struct arena a;

	arena_init(&a);
	(void)stack_load_test(&a, slice_of(text), SLICE(""), &stack, &msg);
	CHECK_STR(msg.text, "");
	CHECK_INT(stack.services.count, 3);
	for (uint32_t i = 0; i < stack.services.count; i++) {
		if (strcmp(loaded_service(&stack, i)->name, "S_web") != 0)
			continue;
		web = loaded_service(&stack, i)->task_template.container_spec;
		CHECK_STR(web->user, "me");
		CHECK_STR(web->hostname, "h");
		CHECK(web->tty);
		CHECK_INT(loaded_service(&stack, i)->endpoint_spec->ports.count, 2);
	}
	arena_done(&a);
}

/* A former bug: the tag removed the service from the file while it was extended, and the loader
 * crashed. */
TEST(a_service_that_extends_another_may_have_a_tag)
{
	static const char text[] = "services:\n  web: !reset {extends: base, image: a}\n"
		"  base: {image: b, user: me}\n";
	struct errmsg msg = { { 0 } };
	struct stack stack;
	struct arena a;

	arena_init(&a);
	CHECK_INT(stack_load_test(&a, slice_of(text), SLICE(""), &stack, &msg), 0);
	CHECK_INT(stack.services.count, 2);
	CHECK_STR(loaded_service(&stack, 0)->task_template.container_spec->image, "a:latest");
	CHECK_STR(loaded_service(&stack, 0)->task_template.container_spec->user, "me");
	arena_done(&a);
}
