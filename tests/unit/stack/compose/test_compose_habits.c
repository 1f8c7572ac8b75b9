/* Small things that users of Docker's Compose rely on. */
#include <string.h>

#include "applets/stack/compose/compose.h"
#include "cli_fake.h"
#include "applets/lib/engine/project_labels.h"
#include "quotes.h"
#include "unit.h"

#define SERVICE(key, image, labels) \
	"{'ID':'" key "','Spec':{'Name':'p_" key "','Labels':{'com.docker.stack.namespace':'p'," \
	"'com.docker.compose.project':'p','com.docker.compose.service':'" key "'," \
	"'com.docker.stack.image':'" image "'" labels "}," \
	"'TaskTemplate':{'ContainerSpec':{'Image':'" image "'}}}}"
#define TASK \
	"{'ID':'t','ServiceID':'web','Slot':1,'DesiredState':'running'," \
	"'Spec':{'ContainerSpec':{'Image':'i'}},'Status':{'State':'running'}}"
#define BUILT "{\"Id\":\"sha256:01\"}"
#define LINE  "2026-01-01T00:00:00Z com.docker.swarm.service.id=web,com.docker.swarm.task.id=t hi\n"

static struct cli_fake fake;
static int is_failing, has_steps; /* of the fake docker program, which cannot make an SBOM */

static int look_at_case_path(struct arena *a, const char *path, int follows, struct tar_entry *out,
			     struct errmsg *msg)
{
	(void)a, (void)follows, (void)msg;
	*out = (struct tar_entry){ .kind = strcmp(path, "/here") == 0 ? TAR_FOLDER : TAR_FILE };
	return strstr(path, ".env") ? ERR_NOT_FOUND : 0;
}

static int start_fake_docker(struct arena *a, const struct compose_program *p, struct errmsg *msg)
{
	(void)a, (void)msg;
	is_failing = 0;
	has_steps = p->is_shown;
	for (const char *const *word = p->argv; *word; word++) {
		buf_printf(&fake.log, "%s ", *word);
		is_failing |= strcmp(*word, "--sbom=true") == 0;
	}
	return 0;
}

static int read_fake_docker(struct buf *out)
{
	if (has_steps) {
		buf_add_str(out, "#1 RUN make\n\nWARNING: old\n");
		has_steps = 0;
		return 1;
	}
	if (strstr(buf_str(&fake.log), "docker image inspect "))
		buf_add_str(out, "[" BUILT "]");
	return 0;
}

static int finish_fake_docker(struct cli *cli)
{
	(void)cli;
	return !is_failing;
}

static void run_in_project(const char *file, const char *services, const char *words)
{
	struct compose_edge edge = {
		.globals = { .name = "p", .files = { (const char *[]){ "compose.yml" }, 1 } },
		.look = look_at_case_path,
		.start = start_fake_docker,
		.read = read_fake_docker,
		.finish = finish_fake_docker,
	};
	char frame[] = "\1\0\0\0\0\0\0\0" LINE;

	frame[7] = sizeof(LINE) - 1;
	cli_fake_init(&fake, NULL);
	const char *tasks = slice_has_prefix(slice_of(words), "down") ? "[]" : "[" TASK "]";

	fake.answers = (struct fake_answer[]){
		{ .request = "GET /services",
		  .status = 200,
		  .body = quotes(&fake.arena, services) },
		{ .request = "GET /tasks/t", .status = 200, .body = quotes(&fake.arena, TASK) },
		{ .request = "GET /tasks", .status = 200, .body = quotes(&fake.arena, tasks) },
		{ "GET /swarm/logs", 200, frame, .size = sizeof(frame) - 1 },
		{ .request = "GET /version",
		  .status = 200,
		  .body = "{\"ApiVersion\":\"1.45\",\"Arch\":\"amd64\"}" },
		{ .request = "GET /images/p-web", .status = 200, .body = BUILT },
		{ .request = "GET /info", .status = 200, .body = "{}" },
		{ .request = "GET /n", .status = 200, .body = "[]" },
		{ .request = "POST /", .status = 200, .body = "{}" },
		{ .request = "DELETE /images/", .status = 200, .body = "[]" },
		{ .request = NULL },
	};
	fake.cli.edge = &edge;
	fake.file = file;
	cli_fake_run(&fake, compose_commands, words);
}

TEST(compose_ps_knows_the_field_names)
{
	run_in_project("", "[" SERVICE("web", "i", "") "]", "ps --format {{.Names}}");
	CHECK_STR(buf_str(&fake.out), "p-web-1\n");
	cli_fake_done(&fake);
}

TEST(compose_logs_begin_with_the_container_name)
{
	run_in_project("", "[" SERVICE("web", "i", "") "]", "logs");
	CHECK_STR(buf_str(&fake.out), "web-1  | hi\n");
	cli_fake_done(&fake);
	run_in_project("", "[" SERVICE("web", "i", ",'" PROJECT_CONTAINER_LABEL "':'www'") "]",
		       "logs");
	CHECK_STR(buf_str(&fake.out), "www  | hi\n");
	cli_fake_done(&fake);
}

TEST(compose_down_keeps_the_image_that_an_orphan_has_pulled)
{
	run_in_project("services: {web: {image: own}}",
		       "[" SERVICE("old", "pulled", "") "," SERVICE("made", "p-made", "") "]",
		       "down --remove-orphans --rmi all");
	CHECK_INT(fake.status, 0);
	CHECK(strstr(buf_str(&fake.log), "DELETE /images/own\n"));
	CHECK(strstr(buf_str(&fake.log), "DELETE /images/p-made\n"));
	CHECK(!strstr(buf_str(&fake.log), "DELETE /images/pulled"));
	cli_fake_done(&fake);
}

TEST(compose_down_needs_a_file_with_content_but_no_service)
{
	run_in_project("volumes: {data: {}}", "[]", "down");
	CHECK_INT(fake.status, 0);
	cli_fake_done(&fake);
	run_in_project("", "[" SERVICE("web", "i", "") "]", "down --remove-orphans");
	CHECK_INT(fake.status, CLI_FAILED);
	CHECK(strstr(buf_str(&fake.err), "there are no services"));
	cli_fake_done(&fake);
}

TEST(compose_build_says_what_it_has_built_and_passes_a_label_without_a_value)
{
	run_in_project("services: {web: {build: {context: ., labels: [bare, TAG]}}}", "[]",
		       "build --builder docker");
	CHECK_INT(fake.status, 0);
	CHECK(strstr(buf_str(&fake.log), " --label=TAG= --label=bare= "));
	CHECK(strstr(buf_str(&fake.err), " Image p-web Built\n"));
	cli_fake_done(&fake);
}

TEST(compose_build_prints_only_the_steps_on_standard_output)
{
	run_in_project("services: {web: {build: .}}", "[]", "build --builder docker");
	CHECK_STR(buf_str(&fake.out), "#1 RUN make\n\n");
	CHECK(strstr(buf_str(&fake.err), "WARNING: old\n"));
	cli_fake_done(&fake);
}

TEST(compose_build_begins_with_a_base_of_any_profile_and_builds_it_once)
{
	run_in_project("services: {web: {build: {additional_contexts: [a=service:web0, "
		       "b=service:web0]}}, web0: {build: ., profiles: [x]}}",
		       "[]", "build --builder docker");
	CHECK_INT(fake.status, 0);
	CHECK_STR(buf_str(&fake.out), "#1 RUN make\n\n#1 RUN make\n\n");
	CHECK(strstr(buf_str(&fake.err), "p-web0 Built\nBuilding p-web:"));
	CHECK(strstr(buf_str(&fake.log), " --build-context=a=docker-image://p-web0 "));
	cli_fake_done(&fake);
}

TEST(compose_build_fails_if_the_builder_fails_at_a_key)
{
	run_in_project("services: {web: {build: {sbom: true, ulimits: {nproc: 5}}}}", "[]",
		       "build --builder docker");
	CHECK_INT(fake.status, 1);
	CHECK(!strstr(buf_str(&fake.err), "p-web Built"));
	CHECK(strstr(buf_str(&fake.log), " --sbom=true "));
	CHECK(strstr(buf_str(&fake.log), " --ulimit=nproc=5:5 "));
	cli_fake_done(&fake);
}

TEST(compose_build_grants_only_what_both_file_and_command_name)
{
	run_in_project("services: {web: {build: {privileged: true, entitlements: [device]}}}", "[]",
		       "build --builder docker --allow device --allow network.host");
	CHECK(strstr(buf_str(&fake.log), " --tag=p-web:latest --allow=device -- "));
	CHECK(strstr(buf_str(&fake.err), "without security.insecure: grant it with --allow"));
	cli_fake_done(&fake);
}
