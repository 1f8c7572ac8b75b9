/* The logins of `podman login` and `docker login`: their files, their keys, and the warning
 * without one. */
#include <string.h>

#include "applets/lib/cli/registry_auth.h"
#include "applets/swarm/service/service.h"
#include "cli_fake.h"
#include "codec/base64.h"
#include "unit.h"

#define RUNTIME	  "/run/user/1000/containers/auth.json"
#define SYSTEM	  "/run/containers/1000/auth.json"
#define CONFIG	  "/home/u/.config/containers/auth.json"
#define DOCKER	  "/home/u/.docker/config.json"
#define FORBIDDEN "forbidden" /* the content of a file that the user may not read */

static struct cli_fake fake;
static struct labels files, variables;
static const char *helper_input;

static int read_laid_file(struct cli *cli, const char *path, size_t max, struct buf *out,
			  struct errmsg *msg)
{
	const char *text = labels_get(&files, path);

	(void)cli;
	(void)max;
	if (!text)
		return errmsg_set(msg, ERR_NOT_FOUND, "no such file");
	if (strcmp(text, FORBIDDEN) == 0)
		return errmsg_set(msg, ERR_DENIED, "permission denied");
	buf_add_str(out, text);
	return 0;
}

static const char *read_laid_variable(struct cli *cli, const char *name)
{
	(void)cli;
	return labels_get(&variables, name);
}

static int answer_as_helper(struct cli *cli, const char *const *argv, struct slice input,
			    struct buf *out, struct errmsg *msg)
{
	(void)msg;
	helper_input = arena_str(cli->arena, input);
	buf_printf(out, "{\"Username\":\"%s\",\"Secret\":\"s\"}", argv[0]);
	return 0;
}

static void lay_file(const char *path, const char *text)
{
	files = labels_with(&fake.arena, &files, path, text);
}

static void lay_variable(const char *name, const char *value)
{
	variables = labels_with(&fake.arena, &variables, name, value);
}

/* Writes a file with a login for each of the blank-separated keys. Each login's user is `user`, or
 * else its key without colons. */
static void lay_logins(const char *path, const char *keys, const char *user)
{
	struct buf text;

	buf_init(&text, CLI_FILE_MAX);
	buf_add_str(&text, "{\"auths\":{");
	for (struct slice rest = slice_of(keys); rest.len;) {
		const char *key = arena_str(&fake.arena, slice_word(&rest));
		const char *name = user ? user : key;

		buf_printf(&text, "\"%s\":{\"auth\":\"", key);
		base64_encode(slice_of(arena_printf(&fake.arena, "%.*s:pw", (int)strcspn(name, ":"),
						    name)),
			      &text);
		buf_add_str(&text, rest.len ? "\"}," : "\"}}}");
	}
	lay_file(path, arena_str(&fake.arena, buf_slice(&text)));
	buf_done(&text);
}

static void begin_as_user(void)
{
	static const struct fake_answer answers[] = {
		{ .request = "POST /services/", .status = 201, .body = "{\"ID\":\"s\"}" },
		{ .request = "GET /services/s",
		  .status = 200,
		  .body = "{\"ID\":\"s\",\"Spec\":{\"Name\":\"s\",\"TaskTemplate\":{"
			  "\"ContainerSpec\":{\"Image\":\"a.io/x:1\"}}}}" },
		{ .request = nullptr },
	};

	cli_fake_init(&fake, answers);
	fake.cli.uid = 1000;
	fake.cli.read_file = read_laid_file;
	fake.cli.env = read_laid_variable;
	fake.cli.ask_program = answer_as_helper;
	files = variables = (struct labels){};
	lay_variable("HOME", "/home/u");
}

/* Returns a member of the image's login, "" without a login, or the error. */
static const char *login_member(const char *image, const char *member)
{
	const struct json *login = nullptr;
	struct errmsg msg = {};
	const char *query;
	struct buf json;

	if (registry_auth_query(&fake.cli, image, &query, &msg) < 0)
		return arena_str(&fake.arena, slice_of(msg.text));
	if (!*query)
		return "";
	char *text = arena_str(&fake.arena, slice_after(slice_of(query), "registryAuth="));

	for (char *c = text; *c; c++)
		if (*c == '-' || *c == '_')
			*c = *c == '-' ? '+' : '/';
	buf_init(&json, CLI_FILE_MAX);
	const bool is_valid = base64_decode(slice_of(text), &json) == 0 &&
			      json_parse(&fake.arena, buf_slice(&json), &login, nullptr) == 0;

	buf_done(&json);
	return is_valid ? json_text(&fake.arena, login, member) : "not valid";
}

static const char *user_for(const char *image)
{
	return login_member(image, "username");
}

TEST(the_first_file_with_a_login_for_the_registry_counts)
{
	static const char *const order[] = { DOCKER, RUNTIME, SYSTEM, CONFIG };
	constexpr size_t count = sizeof(order) / sizeof(*order);

	for (size_t first = 0; first < count; first++) {
		begin_as_user();
		for (size_t i = 0; i < count; i++)
			lay_logins(order[i], i < first ? "b.io" : "a.io", order[i]);
		CHECK_STR(user_for("a.io/x"), order[first]);
		cli_fake_done(&fake);
	}
}

TEST(a_variable_replaces_the_default_files)
{
	/* Each row: the variable, its value, the file that it selects, and a file that is then
	 * ignored. */
	static const char *const cases[][4] = {
		{ "REGISTRY_AUTH_FILE", "/f", "/f", RUNTIME },
		{ "REGISTRY_AUTH_FILE", "/f", "/f", SYSTEM },
		{ "REGISTRY_AUTH_FILE", "/f", "/f", CONFIG },
		{ "XDG_RUNTIME_DIR", "/r", "/r/containers/auth.json", RUNTIME },
		{ "XDG_CONFIG_HOME", "/c", "/c/containers/auth.json", CONFIG },
		{ "DOCKER_CONFIG", "/d", "/d/config.json", RUNTIME },
		{ "DOCKER_CONFIG", "/d", "/d/config.json", CONFIG },
		{ "REGISTRY_AUTH_FILE", "", RUNTIME, "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_as_user();
		lay_variable(cases[i][0], cases[i][1]);
		lay_logins(cases[i][2], "a.io", "named");
		lay_logins(cases[i][3], "a.io b.io", "default");
		CHECK_STR(user_for("a.io/x"), "named");
		CHECK_STR(user_for("b.io/x"), "");
		cli_fake_done(&fake);
	}
}

TEST(the_longest_key_counts_and_serves_no_other_namespace)
{
	/* The keys, the image, and the key that serves it, up to its colon. */
	static const char *const cases[][3] = {
		{ "a.io a.io/t/x a.io/t", "a.io/t/x:1", "a.io/t/x" },
		{ "a.io a.io/t/x a.io/t", "a.io/t/xy", "a.io/t" },
		{ "a.io a.io/t/x a.io/t", "a.io/team/x", "a.io" },
		{ "a.io/t", "a.io/u/x", "" },
		{ "a.io", "a.io:5000/x", "" },
		{ "a.io:5000/t", "a.io:5000/t/x:1", "a.io" },
		{ "a.io", "a.io.example/x", "" },
		{ "https://a.io/v2/", "a.io/t/x", "https" },
		{ "https://a.io/v2/ a.io", "a.io/t/x", "a.io" },
		{ "docker.io", "me/x", "docker.io" },
		{ "docker.io", "index.docker.io/me/x", "docker.io" },
		{ "docker.io", "registry-1.docker.io/me/x", "docker.io" },
		{ "index.docker.io", "nginx", "index.docker.io" },
		{ "registry-1.docker.io", "docker.io/nginx", "registry-1.docker.io" },
		{ "docker.io https://index.docker.io/v1/", "nginx", "https" },
		{ "docker.io docker.io/me", "me/x:1", "docker.io/me" },
		{ "docker.io/library docker.io/nginx", "nginx:1", "docker.io/library" },
		{ "docker.io", "localhost/x", "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_as_user();
		lay_logins(RUNTIME, cases[i][0], nullptr);
		CHECK_STR(user_for(cases[i][1]), cases[i][2]);
		cli_fake_done(&fake);
	}
}

TEST(two_namespaces_of_a_registry_keep_their_logins_within_a_command)
{
	begin_as_user();
	lay_logins(RUNTIME, "docker.io/t docker.io/u", nullptr);
	CHECK_STR(user_for("t/x"), "docker.io/t");
	lay_file(RUNTIME, ""); /* empty, as a pipe would be after the first read */
	CHECK_STR(user_for("u/x"), "docker.io/u");
	CHECK_STR(login_member("u/x", "serveraddress"), "https://index.docker.io/v1/");
	cli_fake_done(&fake);
}

TEST(podmans_credential_helper_gets_podmans_name_of_docker_hub)
{
	begin_as_user();
	lay_file(CONFIG, "{\"auths\":{},\"credHelpers\":{\"docker.io\":\"pass\"}}");
	CHECK_STR(user_for("me/x"), "docker-credential-pass");
	CHECK_STR(helper_input, "docker.io");
	cli_fake_done(&fake);
}

TEST(a_file_without_a_login_passes_on_and_a_damaged_one_is_named)
{
	static const char *const cases[][2] = {
		{ "", "next" },
		{ "{\n\t\"auths\": {}\n}", "next" },
		{ "{\"auths\":{\"a.io\":{}}}", "next" },
		{ FORBIDDEN, "next" },
		{ "\xef\xbb\xbf{\"auths\":{\"a.io\":{\"auth\":\"bWU6cHc=\"}}}\r\n", "me" },
		{ "{\"auths\":{\"a.io\":{\"username\":\"me\",\"password\":\"pw\"}}}", "me" },
		{ "{\"auths\":{\"a.io\":{\"auth\":\"!\"}}}",
		  RUNTIME ": the entry of a.io is not valid: log in again" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_as_user();
		lay_file(RUNTIME, cases[i][0]);
		lay_logins(CONFIG, "a.io", "next");
		CHECK_STR(user_for("a.io/x"), cases[i][1]);
		cli_fake_done(&fake);
	}
}

TEST(a_named_file_that_the_user_may_not_read_is_an_error)
{
	begin_as_user();
	lay_variable("REGISTRY_AUTH_FILE", "/f");
	lay_file("/f", FORBIDDEN);
	CHECK_STR(user_for("a.io/x"), "/f: permission denied");
	cli_fake_done(&fake);
}

TEST(with_registry_auth_sends_podmans_login_or_says_that_there_is_none)
{
	static const char *const commands[] = {
		"create -d --no-resolve-image --with-registry-auth a.io/x:1",
		"update -d --with-registry-auth s",
	};

	for (size_t i = 0; i < 2 * sizeof(commands) / sizeof(*commands); i++) {
		const bool has_login = i % 2;

		begin_as_user();
		lay_logins(RUNTIME, has_login ? "a.io" : "b.io", "me");
		cli_fake_run(&fake, service_commands, commands[i / 2]);
		CHECK_STR(buf_str(&fake.err),
			  has_login ? "" :
				      "warning: --with-registry-auth has found no login for "
				      "a.io/x: if that image is private, run 'docker login a.io' "
				      "or 'podman login a.io' as this user, and deploy again\n");
		CHECK_INT(fake.status, 0);
		CHECK_INT(strstr(buf_str(&fake.log), "registryAuth=") != nullptr, has_login);
		cli_fake_done(&fake);
	}
}

TEST(a_named_file_comes_before_dockers_and_a_passed_over_login_is_named_once)
{
	static const char *images[] = { "a.io/x", "a.io/y" };

	begin_as_user();
	lay_logins(DOCKER, "a.io", "fresh");
	lay_logins(RUNTIME, "a.io", "stale");
	registry_auth_warn(&fake.cli, (struct strings){ images, 2 });
	CHECK_STR(buf_str(&fake.err),
		  "warning: --with-registry-auth sends Docker's login for a.io, but Podman has "
		  "a different one: to send Podman's, run 'docker logout a.io', and deploy "
		  "again\n");
	lay_variable("REGISTRY_AUTH_FILE", RUNTIME);
	CHECK_STR(user_for("a.io/x"), "stale");
	cli_fake_done(&fake);
}

TEST(each_registry_gets_one_warning_and_an_official_image_only_without_any_login)
{
	static const char *images[] = { "nginx", "a.io/x", "b.io/x", "b.io/y" };

	for (int has_login = 0; has_login < 2; has_login++) {
		begin_as_user();
		lay_logins(RUNTIME, has_login ? "a.io" : "c.io", "me");
		registry_auth_warn(&fake.cli, (struct strings){ images, 4 });
		CHECK_INT(strstr(buf_str(&fake.err), "for nginx: ") == nullptr, has_login);
		CHECK_INT(strstr(buf_str(&fake.err), "for a.io/x: ") == nullptr, has_login);
		CHECK(strstr(buf_str(&fake.err), "for b.io/x: "));
		CHECK(!strstr(buf_str(&fake.err), "b.io/y"));
		cli_fake_done(&fake);
	}
}
