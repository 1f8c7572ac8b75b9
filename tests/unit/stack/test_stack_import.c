/* import-swarm. tests/lab/docker/test_swarm_import.sh runs it against Docker. */
#include <stdio.h>
#include <string.h>

#include "applets/stack/import/unload.h"
#include "applets/stack/import/import.h"
#include "applets/stack/load/config.h"
#include "cli_fake.h"
#include "codec/yaml.h"
#include "io/file.h"
#include "quotes.h"
#include "stack_render.h"
#include "unit.h"

static const char *encode_loaded(struct arena *a, const struct stack *stack, uint32_t i)
{
	struct service_spec *spec = LIST_AT(&stack->services, struct service_spec, i);
	const struct list *mounts = &spec->task_template.container_spec->mounts;
	struct json_writer w;
	struct buf out;
	const char *text;

	/* The label has the image as the file spells it; isolation is for Windows. */
	spec->labels = labels_with(a, &spec->labels, STACK_IMAGE_LABEL, "");
	((struct container_spec *)spec->task_template.container_spec)->isolation = NULL;
	/* A volume that was external gets the stack's label. */
	for (uint32_t k = 0; k < mounts->count; k++)
		if (slice_is(LIST_AT(mounts, struct mount, k)->volume_options_text, "{}"))
			LIST_AT(mounts, struct mount, k)->volume_options_text =
				SLICE("{\"Labels\":{\"" STACK_LABEL "\":\"S\"}}");
	buf_init(&out, CLI_TEXT_MAX);
	json_begin(&w, &out);
	model_encode(&w, &service_spec_table, MODEL_API, spec);
	text = arena_str(a, buf_slice(&out));
	buf_done(&out);
	return text;
}

static void check_reimport(struct arena *a, const char *path, struct buf *text)
{
	struct tree *file = tree_new(a);
	struct errmsg msg = { "" };
	struct stack first, second;
	struct yaml *root;

	CHECK_INT(file_read(path, CLI_TEXT_MAX, text, &msg), 0);
	CHECK_INT(stack_load_despite_refusals(a, buf_slice(text), SLICE(""), &first, &msg), 0);
	for (uint32_t i = 0; i < first.services.count; i++) {
		struct tree *spec = tree_parse(a, slice_of(encode_loaded(a, &first, i)), &msg);

		unload_service(a, file, tree_text(spec, "Name") + strlen("S_"), spec);
		buf_reset(text);
		tree_write(spec, 0, text);
		CHECK_STR(buf_str(text), "{}");
	}
	buf_reset(text);
	tree_write(file, 0, text);
	CHECK_INT(yaml_parse(a, path, buf_slice(text), &root, &msg), 0);
	buf_reset(text);
	config_write(root, 0, text);
	(void)stack_load_despite_refusals(a, buf_slice(text), SLICE(""), &second, &msg);
	CHECK_STR(msg.text, "");
	for (uint32_t i = 0; i < first.services.count; i++) {
		const char *got = encode_loaded(a, &second, i);
		const char *wanted = encode_loaded(a, &first, i);

		while (*got && *got == *wanted)
			got++, wanted++;
		CHECK_STR(got, wanted);
	}
}

TEST(an_imported_service_deploys_as_the_same_service)
{
	static const char *const names[] = {
		"full", "networks", "ports", "anchors", "host", "example-voting-app", "volumes",
		"prometheus-grafana", "wordpress-mysql",
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct arena a;
		struct buf text;

		arena_init(&a);
		buf_init(&text, CLI_TEXT_MAX);
		check_reimport(&a, arena_printf(&a, "tests/golden/stack/%s.yml", names[i]),
				 &text);
		buf_done(&text);
		arena_done(&a);
	}
}

static char written[8192];

static int record_import_file(const char *folder, const char *path, struct slice content,
			      struct errmsg *msg)
{
	size_t n = strlen(written);

	(void)folder;
	(void)msg;
	snprintf(written + n, sizeof(written) - n, "== %s\n%.*s", path, SLICE_ARGS(content));
	return 0;
}

/* Imports from an engine whose other lists are empty. Returns the exit status. */
static int import_answer(const char *request, int status, const char *body)
{
	struct fake_answer answers[3] = {
		{ .request = request, .status = status },
		{ .request = "GET /", .status = 200, .body = "[]" },
	};
	struct import_edge edge = { record_import_file };
	struct cli_fake f;

	written[0] = '\0';
	cli_fake_init(&f, answers);
	answers[0].body = quotes(&f.arena, body);
	f.cli.edge = &edge;
	f.cli.command = import_commands;
	f.cli.path = "swarmbox import-swarm";
	f.cli.args = (char *[]){ "to" };
	status = import_commands->run(&f.cli);
	cli_fake_done(&f);
	return status;
}

TEST(a_workers_name_cannot_add_a_command_to_the_plan)
{
	CHECK_INT(import_answer("GET /nodes", 200, "[{'Spec':{'Role':'worker','Availability':"
		"'drain'},'Description':{'Hostname':'a\\u0027\\nreboot'}}]"), 0);
	CHECK(strstr(written, "a'?reboot as a worker\n"));
	CHECK(strstr(written, "\nswarmbox node update --availability 'drain' -- "
		     "'a'\\''\nreboot' "));
}

TEST(a_node_that_is_down_does_not_drain_its_successor)
{
	CHECK_INT(import_answer("GET /nodes", 200, "[{'Spec':{'Availability':'drain'},"
		"'Description':{'Hostname':'a'},'Status':{'State':'down'}}]"), 0);
	CHECK(strstr(written, "not a: it is down") && !strstr(written, "drain"));
}

TEST(the_plan_warns_of_a_bind_mount_also_without_tasks)
{
	CHECK_INT(import_answer("GET /services", 200, "[{'Spec':{'Name':'a','TaskTemplate':"
		"{'ContainerSpec':{'Mounts':[{'Type':'bind','Source':'/s'}]}}}}]"), 0);
	CHECK(strstr(written, "a: its host must join first"));
}

TEST(a_configs_name_cannot_leave_the_folder)
{
	CHECK_INT(import_answer("GET /configs", 200, "[{'Spec':{'Name':'../a','Data':'YQ=='}}]"),
		  CLI_FAILED);
	CHECK_STR(written, "");
}

TEST(a_failed_import_writes_no_plan)
{
	CHECK_INT(import_answer("GET /services", 500, "{'message':'no'}"), CLI_FAILED);
	CHECK_STR(written, "");
}

TEST(the_plan_names_lost_settings_and_files_that_would_be_refused)
{
	CHECK_INT(import_answer("GET /services", 200, "[{'Spec':{'Name':'a','TaskTemplate':"
		"{'ContainerSpec':{'Image':'x','Privileges':{'NoNewPrivileges':true,'X':null},"
		"'Mounts':[{'Type':'cluster','Source':'s','Target':'/t'}]}}}}]"), 0);
	CHECK(strstr(written, "a: not imported: {\"TaskTemplate\":{\"ContainerSpec\":"
		     "{\"Privileges\":{\"NoNewPrivileges\":true}}}}\n"));
	CHECK(strstr(written, "# - imported.yml:6:"));
}
