/* Logins from credential helpers, and what a command says about a local image. */
#include "applets/lib/cli/registry_auth.h"
#include "applets/lib/cli/resolve.h"
#include "applets/swarm/service/service.h"
#include "cli_fake.h"
#include "codec/base64.h"
#include "unit.h"

static struct cli_fake fake;
static const char *helper_answer, *helper_asked;
static int helper_status, helper_runs;
static struct errmsg helper_error;

static int ask_fake_helper(struct cli *cli, const char *const *argv, struct slice input,
			   struct buf *out, struct errmsg *msg)
{
	(void)msg;
	helper_runs++;
	helper_asked = arena_printf(cli->arena, "%s %s <%.*s", argv[0], argv[1], SLICE_ARGS(input));
	buf_add_str(out, helper_answer);
	return helper_status;
}

static void begin_with_helper(const char *config, int status, const char *answer)
{
	static const struct fake_answer none[] = { { .request = NULL } };

	cli_fake_init(&fake, none);
	fake.file = config;
	fake.cli.ask_program = ask_fake_helper;
	helper_answer = answer;
	helper_status = status;
	helper_runs = 0;
}

/* Returns the login's JSON, "" for none, or the error. */
static const char *login_for_image(const char *image)
{
	const char *query, *text;
	struct buf json;

	if (registry_auth_query(&fake.cli, image, &query, &helper_error) < 0)
		return helper_error.text;
	buf_init(&json, 1000);
	if (*query && base64_decode(slice_after(slice_of(query), "registryAuth="), &json) < 0)
		buf_add_str(&json, "no base64");
	text = arena_str(&fake.arena, buf_slice(&json));
	buf_done(&json);
	return text;
}

TEST(a_credential_helper_is_asked_once_for_each_registry)
{
	begin_with_helper("{\"credsStore\":\"all\","
			  "\"credHelpers\":{\"a.io\":\"own\",\"b.io\":\"\"},"
			  "\"auths\":{\"b.io\":{\"auth\":\"bWU6cHc=\"}}}",
			  0, "{\"Username\":\"u\",\"Secret\":\"s\"}\n");
	CHECK_STR(login_for_image("a.io/x"),
		  "{\"username\":\"u\",\"password\":\"s\",\"serveraddress\":\"a.io\"}");
	CHECK_STR(helper_asked, "docker-credential-own get <a.io");
	CHECK(strstr(login_for_image("a.io/y"), "\"u\""));
	CHECK(strstr(login_for_image("b.io/x"), "\"me\""));
	CHECK_INT(helper_runs, 1);
	CHECK(strstr(login_for_image("nginx"), "\"u\""));
	CHECK_STR(helper_asked, "docker-credential-all get <https://index.docker.io/v1/");
	cli_fake_done(&fake);
}

TEST(a_credential_helpers_answer_is_a_token_nothing_or_an_error)
{
	static const struct {
		int status;
		const char *answer, *result;
	} cases[] = {
		{ 0, "{\"Username\":\"<token>\",\"Secret\":\"t\"}",
		  "{\"identitytoken\":\"t\",\"serveraddress\":\"a.io\"}" },
		{ 1, "credentials not found in native keychain\n", "" },
		{ 0, "{\"Username\":\"\",\"Secret\":\"\"}", "" },
		{ 1, "locked\nmore\n", "/root/.docker/config.json: docker-credential-x: locked" },
		{ 1, "{\"Secret\":\"s\"}",
		  "/root/.docker/config.json: docker-credential-x: it has failed" },
		{ 0, "s3cret",
		  "/root/.docker/config.json: docker-credential-x: its answer contains no login" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		begin_with_helper("{\"credsStore\":\"x\"}", cases[i].status, cases[i].answer);
		CHECK_STR(login_for_image("a.io/x"), cases[i].result);
		cli_fake_done(&fake);
	}
}

TEST(an_empty_creds_store_or_a_path_runs_no_program)
{
	begin_with_helper("{\"credsStore\":\"\",\"credHelpers\":{\"a.io\":\"../x\"}}", 0, "");
	CHECK_STR(login_for_image("nginx"), "");
	CHECK(strstr(login_for_image("a.io/x"), "is not the name of a credential helper"));
	CHECK_INT(helper_runs, 0);
	cli_fake_done(&fake);
}

static const char *warning_of_create(const char *words)
{
	static const struct fake_answer answers[] = {
		{ .request = "GET /distribution/",
		  .status = 403,
		  .body = "{\"message\":\"denied\"}" },
		{ .request = "GET /images/built", .status = 200, .body = "{\"Id\":\"sha256:1\"}" },
		{ .request = "POST /services/create", .status = 201, .body = "{\"ID\":\"s\"}" },
		{ .request = NULL },
	};
	static struct errmsg warning;

	cli_fake_init(&fake, answers);
	cli_fake_run(&fake, service_commands, words);
	errmsg_set(&warning, 0, "%s%s", buf_str(&fake.err),
		   fake.cli.warning ? fake.cli.warning : "");
	cli_fake_done(&fake);
	return warning.text;
}

TEST(a_local_image_gets_a_short_warning_and_none_if_quiet)
{
	CHECK_STR(warning_of_create("create -d built"),
		  "no registry gave the digest of built:latest: using the local image");
	CHECK_STR(warning_of_create("create -d -q built"), "");
	CHECK(strstr(warning_of_create("create -d -q missing"), "(denied)"));
}

TEST(no_registry_is_asked_about_an_invalid_image)
{
	CHECK_STR(warning_of_create("create -d a?b"), "");
	CHECK_STR(warning_of_create("create -d ../../swarm"), "");
}

static const char *auth_variable;

static const char *environment_with_login(struct cli *cli, const char *name)
{
	(void)cli;
	return strcmp(name, "DOCKER_AUTH_CONFIG") == 0 ? auth_variable : NULL;
}

TEST(a_login_in_the_environment_comes_first_if_it_is_valid)
{
	static const struct {
		const char *value, *user;
		int is_ignored;
	} cases[] = {
		{ "{\"auths\":{\"a.io\":{\"auth\":\"bWU6cHc=\"}}}", "\"me\"", 0 },
		{ "{\"auths\":{\"b.io\":{\"auth\":\"bWU6cHc=\"}}}", "\"u\"", 0 },
		{ "", "\"u\"", 0 },
		{ "{\"auths\":{\"a.io\":{\"auth\":\"!\"}}}", "\"u\"", 1 },
		{ "{\"auths\":{\"a.io\":{}}}", "\"u\"", 1 },
		{ "{", "\"u\"", 1 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		begin_with_helper("{\"credsStore\":\"x\"}", 0,
				  "{\"Username\":\"u\",\"Secret\":\"s\"}");
		fake.cli.env = environment_with_login;
		auth_variable = cases[i].value;
		CHECK(strstr(login_for_image("a.io/x"), cases[i].user));
		CHECK_INT(fake.cli.warning != NULL, cases[i].is_ignored);
		cli_fake_done(&fake);
	}
}

static const char *engines_image;
static uint64_t registry_limit_ms;

static int note_registry_limit(struct cli *cli, const struct cli_request *r, struct arena *a,
			       struct cli_answer *answer, struct errmsg *msg)
{
	(void)cli;
	(void)a;
	(void)msg;
	*answer = (struct cli_answer){ .status = 200, .body = slice_of(engines_image) };
	if (slice_has_prefix(slice_of(r->path), "/distribution/"))
		registry_limit_ms = r->timeout_ms;
	return 0;
}

TEST(only_an_image_from_no_registry_has_the_short_time_limit)
{
	static const struct {
		const char *image, *about;
		int limit_ms;
	} cases[] = {
		{ "a:1", "{\"Id\":\"sha256:1\"}", 5000 },
		{ "a:1", "{\"Id\":\"sha256:1\",\"RepoDigests\":[\"a@sha256:2\"]}", 15000 },
		{ "a:1", "{\"Id\":\"sha256:1\",\"RepoDigests\":[\"a@sha256:1\"]}", 15000 },
		{ "a@sha256:2", "{\"Id\":\"sha256:1\"}", 15000 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct container_spec spec = { .image = cases[i].image };
		struct task_spec task = { .container_spec = &spec }, *all = &task;

		begin_with_helper("{}", 0, "");
		fake.cli.exchange = note_registry_limit;
		engines_image = cases[i].about;
		CHECK_INT(resolve_images(&fake.cli, &all, NULL, 1, 0, &helper_error), 0);
		CHECK_INT(registry_limit_ms, cases[i].limit_ms);
		cli_fake_done(&fake);
	}
}
