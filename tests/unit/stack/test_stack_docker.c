/* Compose files and flags give the specs that docker's own client makes of them: a stack that both
 * deploy keeps its tasks. tools/docker-specs records docker's side. */
#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/stack/load/private.h"
#include "applets/swarm/service/service.h"
#include "cli_fake.h"
#include "stack_render.h"
#include "unit.h"

struct comparison {
	const char *file;
	struct arena *arena;
	struct stack *stack;
	struct slice over;	/* a second file, or empty */
	struct slice recorded;	/* what docker's client sent */
	uint32_t networks, services, externals;
	int differs;
};

static struct slice read_recorded(struct arena *a, const char *path)
{
	struct slice text = { NULL, 0 };
	char piece[4096];
	struct buf out;
	size_t n;
	FILE *f = fopen(path, "r");

	if (!f)
		return text;
	buf_init(&out, 1 << 20);
	while ((n = fread(piece, 1, sizeof(piece), f)) > 0)
		buf_add(&out, piece, n);
	fclose(f);
	text = arena_copy(a, buf_slice(&out));
	buf_done(&out);
	return text;
}

static void print_object(const char *who, const struct table *table, const void *object)
{
	struct json_writer w;
	struct buf out;

	buf_init(&out, 1 << 20);
	json_begin(&w, &out);
	model_encode(&w, table, MODEL_API, object);
	printf("%s %s\n", who, buf_str(&out));
	buf_done(&out);
}

static void forget_ids(const struct list *references)
{
	for (uint32_t i = 0; i < references->count; i++)
		LIST_AT(references, struct payload_reference, i)->id = NULL;
}

/* Returns 1 if a part of a spec, as JSON, contains the text. */
static int json_has(struct slice json, const char *text)
{
	return json.len && memmem(json.data, json.len, text, strlen(text));
}

/* What differs on purpose: docker's client (28.2) reads oom_score_adj and forgets it, writes
 * numbers in extra_hosts as "%!s(int=3)", and sends an empty DNSConfig and DriverConfig; a
 * credential_spec is for Windows; the manager adds the ids of secrets and configs. */
static void forgive_differences(struct service_spec *spec, const struct service_spec *our_spec)
{
	struct container_spec *docker = spec->task_template.container_spec;
	const struct container_spec *ours = our_spec->task_template.container_spec;

	docker->oom_score_adj = ours->oom_score_adj;
	if (json_has(docker->privileges_text, "\"CredentialSpec\":{")) {
		docker->privileges_text = ours->privileges_text;
		docker->configs = ours->configs;
	}
	for (uint32_t i = 0; i < docker->mounts.count && i < ours->mounts.count; i++) {
		struct mount *m = LIST_AT(&docker->mounts, struct mount, i);

		if (json_has(m->volume_options_text, "\"DriverConfig\":{}"))
			m->volume_options_text =
				LIST_AT(&ours->mounts, struct mount, i)->volume_options_text;
	}
	if (docker->hosts.count && strstr(docker->hosts.items[0], "%!s"))
		docker->hosts = ours->hosts;
	if (docker->dns_config && !docker->dns_config->nameservers.count &&
	    !docker->dns_config->search.count)
		docker->dns_config = NULL;
	/* It also drops the addresses of ports. */
	for (uint32_t i = 0; spec->endpoint_spec && i < spec->endpoint_spec->ports.count &&
			     i < our_spec->endpoint_spec->ports.count; i++)
		LIST_AT(&spec->endpoint_spec->ports, struct port_config, i)->host_ip =
			LIST_AT(&our_spec->endpoint_spec->ports, struct port_config, i)->host_ip;
	forget_ids(&docker->secrets);
	forget_ids(&docker->configs);
}

/* Both tables' structs begin with the name. */
static void compare_object(struct comparison *c, const struct table *table, struct slice recorded,
			   const struct list *ours)
{
	void *docker = arena_new(c->arena, table->size);
	struct errmsg msg = { { 0 } };
	const char *name;

	CHECK_INT(model_parse(c->arena, table, MODEL_API, recorded, docker, &msg), 0);
	/* "ConfigOnly":false and "Scope":"" say nothing. */
	if (table == &network_spec_table)
		((struct network_spec *)docker)->extra = (struct slice){ NULL, 0 };
	name = *(const char **)docker;
	for (uint32_t i = 0; i < ours->count; i++) {
		const void *object = (const char *)ours->items + i * table->size;

		if (strcmp(*(const char *const *)object, name) != 0)
			continue;
		if (table == &service_spec_table)
			forgive_differences(docker, object);
		if (model_equal(table, object, docker))
			return;
		print_object("ours  ", table, object);
		print_object("docker", table, docker);
		break;
	}
	c->differs = 1;
	printf("%s: %s differs or is missing\n", c->file, name);
}

static void compare_payload(struct comparison *c, enum payload_kind kind, struct slice recorded)
{
	const struct list *all = &c->stack->payloads[kind];
	struct list specs = { arena_array(c->arena, all->count + 1, sizeof(struct payload_spec)),
			      0 };

	for (uint32_t i = 0; i < all->count; i++)
		LIST_AT(&specs, struct payload_spec, specs.count++)[0] =
			LIST_AT(all, struct stack_payload, i)->spec;
	compare_object(c, kind == PAYLOAD_SECRET ? &secret_spec_table : &config_spec_table,
		       recorded, &specs);
}

static void compare_line(struct comparison *c, struct slice line)
{
	struct slice rest = line, kind = slice_cut(&rest, ' ');

	if (slice_is(kind, "secret") || slice_is(kind, "config")) {
		compare_payload(c, slice_is(kind, "secret") ? PAYLOAD_SECRET : PAYLOAD_CONFIG,
				rest);
		return;
	}
	if (slice_is(kind, "network")) {
		c->networks++;
		compare_object(c, &network_spec_table, rest, &c->stack->networks);
	} else if (slice_is(kind, "service")) {
		c->services++;
		compare_object(c, &service_spec_table, rest, &c->stack->services);
	} else {
		c->externals++;
		CHECK(strings_have(&c->stack->externals, arena_str(c->arena, rest)));
	}
}

/* Errors of files that docker's client accepts, although no manager accepts what it sends. */
static int is_refused_later(const char *error)
{
	static const char *const all[] = {
		"needs \"discrete_resource_spec\" with \"kind\"", "a preference needs \"spread\"",
		"must be NAME:ADDRESS", "a port needs \"target\"", "a config needs one of",
		"the swarm stores its secrets itself",
	};
	int refused = 0;

	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++)
		refused |= strstr(error, all[i]) != NULL;
	return refused;
}

/* A file that docker refuses has no specs; whether we take it is in test_stack_load.c. */
static void compare_file(struct comparison *c, struct slice text)
{
	struct slice rest = c->recorded;
	struct errmsg msg = { { 0 } };

	CHECK(rest.len > 0);
	if (slice_has_prefix(rest, "refused: "))
		return;
	if (stack_load_despite_refusals(c->arena, text, c->over, c->stack, &msg) < 0 &&
	    is_refused_later(msg.text))
		return;
	if (slice_is(slice_of(c->file), "tests/golden/stack/documents.yml")) {
		CHECK(strstr(msg.text, "F:6:1: a further document may restrict"));
		return;
	}
	CHECK_STR(msg.text, "");
	while (rest.len)
		compare_line(c, slice_cut(&rest, '\n'));
	CHECK(!c->differs);
	CHECK_INT(c->networks, c->stack->networks.count);
	CHECK_INT(c->services, c->stack->services.count);
	CHECK_INT(c->externals, c->stack->externals.count);
}

TEST(the_specs_of_all_files_are_those_of_dockers_client)
{
	glob_t files;

	CHECK_INT(glob("tests/golden/stack/*.yml", 0, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		struct arena a;
		struct stack stack = { .name = NULL };
		struct comparison c = { .file = files.gl_pathv[i], .arena = &a, .stack = &stack };
		struct slice stem = { c.file, strlen(c.file) - strlen(".yml") };

		arena_init(&a);
		c.recorded = read_recorded(&a, arena_printf(&a, "%.*s.docker", SLICE_ARGS(stem)));
		c.over = read_recorded(&a, arena_printf(&a, "%.*s.over", SLICE_ARGS(stem)));
		compare_file(&c, read_recorded(&a, c.file));
		arena_done(&a);
	}
	globfree(&files);
}

/* Cuts off the lines before the next "$ ". */
static struct slice cut_answer(struct slice *rest)
{
	const char *next = memmem(rest->data, rest->len, "\n$ ", 3);
	struct slice answer = { rest->data, next ? (size_t)(next + 1 - rest->data) : rest->len };

	*rest = (struct slice){ rest->data + answer.len, rest->len - answer.len };
	return answer;
}

/* Docker drops such a value, and we apply it: test_stack_classes.c has those specs. */
static bool has_applied_restriction(struct arena *a, struct slice text)
{
	struct errmsg msg = { "" };
	struct yaml *root = NULL;

	if (yaml_parse(a, "F", text, &root, &msg) < 0)
		return false;
	const struct yaml *service = yaml_get(yaml_get(root, "services"), "s");

	for (const struct yaml *e = service ? service->first : NULL; e; e = e->next)
		for (const struct key *row = service_keys; row->name; row++)
			if (row->use.support == SUPPORT_IF_RESTRICTING &&
			    words_have(row->name, e->key))
				return restricting_is_value(&row->use.class, e);
	return false;
}

TEST(the_specs_of_all_variants_are_those_of_dockers_client)
{
	struct slice rest, first = { NULL, 0 };
	struct arena all;

	arena_init(&all);
	rest = read_recorded(&all, "tests/golden/variants.docker");
	CHECK(rest.len > 0);
	while (rest.len) {
		struct arena a;
		struct stack stack = { .name = NULL };
		struct slice file = slice_cut(&rest, '\n');
		struct comparison c = { .arena = &a, .stack = &stack,
					.file = arena_str(&all, file) };

		c.recorded = cut_answer(&rest);
		if (!first.len)
			first = c.recorded;
		if (slice_is(c.recorded, "as the first\n"))
			c.recorded = first;
		arena_init(&a);
		if (!has_applied_restriction(&a, slice_of(c.file + strlen("$ "))))
			compare_file(&c, slice_of(c.file + strlen("$ ")));
		arena_done(&a);
	}
	arena_done(&all);
}

/* ---- service create ------------------------------------------------------------ */

static void compare_create(const char *flags, struct slice recorded)
{
	static const struct fake_answer created[] = {
		{ "POST /services/create", 201, "{\"ID\":\"abc\"}", 0, 0 }, { NULL, 0, NULL, 0, 0 },
	};
	struct service_spec ours, docker;
	struct errmsg msg = { { 0 } };
	struct cli_fake f;
	struct slice body;

	cli_fake_init(&f, created);
	f.file = stack_env_file;
	cli_fake_run(&f, service_commands,
		     arena_printf(&f.arena, "create -d --no-resolve-image %s", flags));
	body = buf_slice(&f.log);
	while (slice_has_prefix(body, "GET "))	/* for the routes' ports, and the image's VOLUME */
		slice_cut(&body, '\n');
	slice_cut(&body, '\n');
	if (json_has(recorded, "hostip is not supported")) {
		CHECK(json_has(body, "\"HostIP\":\"127.0.0.1\""));
	} else if (slice_has_prefix(recorded, "refused: ")) {
		CHECK_INT(f.status, CLI_USAGE);
	} else {
		slice_cut(&recorded, ' ');
		CHECK_STR(buf_str(&f.err), "");
		CHECK_INT(model_parse(&f.arena, &service_spec_table, MODEL_API, body, &ours,
			&msg), 0);
		CHECK_INT(model_parse(&f.arena, &service_spec_table, MODEL_API, recorded, &docker,
			&msg), 0);
		if (!model_equal(&service_spec_table, &ours, &docker)) {
			print_object("ours  ", &service_spec_table, &ours);
			print_object("docker", &service_spec_table, &docker);
		}
		CHECK(model_equal(&service_spec_table, &ours, &docker));
	}
	cli_fake_done(&f);
}

TEST(the_specs_of_flags_are_those_of_dockers_client)
{
	struct slice rest, line;
	struct arena a;

	arena_init(&a);
	rest = read_recorded(&a, "tests/golden/service.docker");
	CHECK(rest.len > 0);
	while (rest.len) {
		line = slice_cut(&rest, '\n');
		compare_create(arena_str(&a, line) + strlen("$ "), slice_cut(&rest, '\n'));
		if (unit_failed())
			printf("with %.*s\n", SLICE_ARGS(line));
	}
	arena_done(&a);
}
