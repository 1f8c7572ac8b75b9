/* Logins from credential helpers, and what a command says about a local image. */
#include "applets/cli/registry_auth.h"
#include "applets/service/service.h"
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
		  "/root/.docker/config.json: docker-credential-x: its answer is no login" },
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
