/* Implements registry_auth.h. The format is docker's AuthConfig (X-Registry-Auth). */
#include "applets/lib/cli/registry_auth.h"
#include <string.h>
#include "applets/lib/cli/auth_file.h"
#include "applets/lib/cli/docker_context.h"
#include "base/mem.h"
#include "codec/base64.h"
#include "docker/reference.h"
#include "applets/lib/model/service.h"

/* The protocol of docker-credential-helpers has no codes, but these two texts. */
#define HELPER_HAS_NONE "credentials not found in native keychain"
#define HELPER_TOKEN_USER "<token>"

struct registry_login {
	struct slice auth;		/* "USER:PASSWORD" in base64, */
	struct slice user, password;	/* or its parts */
	struct slice token;
};

/* "USER:PASSWORD" in base64 -> its parts. */
static int put_login(struct json_writer *w, struct slice auth)
{
	struct slice password, user;
	struct buf text;
	int err;

	buf_init(&text, CLI_FILE_MAX);
	err = base64_decode(auth, &text);
	password = buf_slice(&text);
	user = slice_cut(&password, ':');
	if (err == 0 && password.data) {
		json_write_key(w, "username");
		json_write_string(w, user);
		json_write_key(w, "password");
		json_write_string(w, password);
	}
	if (text.len)
		mem_wipe(text.data, text.len);
	buf_done(&text);
	return err;
}

/* Returns the parameter; NULL: the login's format is unknown. */
static const char *encode_login(struct arena *a, const struct registry_login *login,
				const char *registry)
{
	struct json_writer w;
	struct buf json, out;
	char *query;
	int err;

	buf_init(&json, CLI_FILE_MAX);
	buf_init(&out, CLI_FILE_MAX);
	json_begin(&w, &json);
	json_open_object(&w);
	err = put_login(&w, login->auth);
	if (login->user.len) {
		json_write_key(&w, "username");
		json_write_string(&w, login->user);
		json_write_key(&w, "password");
		json_write_string(&w, login->password);
	}
	if (login->token.len) {
		json_write_key(&w, "identitytoken");
		json_write_string(&w, login->token);
	}
	json_put_str(&w, "serveraddress", registry);
	json_close_object(&w);
	buf_add_str(&out, "registryAuth=");
	base64_encode(buf_slice(&json), &out);
	mem_wipe(json.data, json.len);
	query = arena_str(a, buf_slice(&out));
	for (char *at = query; *at; at++)	/* the alphabet for URLs */
		*at = *at == '+' ? '-' : *at == '/' ? '_' : *at;
	buf_done(&json);
	buf_done(&out);
	return err < 0 ? NULL : query;
}

/* Reads the answer to `get`. Leaves *login empty without a stored login. */
static int read_helper_answer(struct arena *a, int status, struct slice text,
			      struct registry_login *login, struct errmsg *msg)
{
	const struct json *root;

	if (status && slice_is(text, HELPER_HAS_NONE))
		return 0;
	if (status)
		return errmsg_set(msg, ERR_IO, "%.200s", text.len && text.data[0] != '{' ?
				  arena_str(a, slice_cut(&text, '\n')) : "it has failed");
	if (json_parse(a, text, &root, NULL) < 0 || !json_get(root, "Secret"))
		return errmsg_set(msg, ERR_INVALID, "its answer contains no login");
	login->user = json_string(json_get(root, "Username"));
	login->password = json_string(json_get(root, "Secret"));
	if (slice_is(login->user, HELPER_TOKEN_USER))
		*login = (struct registry_login){ .token = login->password };
	return 0;
}

static int ask_credential_helper(struct cli *cli, const char *helper, const char *registry,
				 struct registry_login *login, struct errmsg *msg)
{
	const char *argv[] = { arena_printf(cli->arena, "docker-credential-%s", helper), "get",
			       NULL };
	struct buf out;
	int status, err;

	if (strchr(helper, '/'))
		return errmsg_set(msg, ERR_INVALID, "\"%s\" is not the name of a credential helper",
				  helper);
	buf_init(&out, CLI_FILE_MAX);
	status = cli->ask_program(cli, argv, slice_of(registry), &out, msg);
	err = status < 0 ? status :
	      read_helper_answer(cli->arena, status, slice_trim(buf_slice(&out)), login, msg);
	buf_wipe(&out);
	if (err == ERR_NOT_FOUND)
		return errmsg_set(msg, err, "%s is not in $PATH: install it, or remove it from "
				  "that file and run 'docker login'", argv[0]);
	return err < 0 && status >= 0 ? errmsg_prefix(msg, err, "%s", argv[0]) : err;
}

/* Asks a helper once for each registry. name: the registry as the helper knows it. */
static int login_from_helper(struct cli *cli, const char *helper, const char *name,
			     const struct auth_subject *s, const char **query, struct errmsg *msg)
{
	const char *key = arena_printf(cli->arena, "helper %s %s", helper, s->address);
	struct registry_login login = { .auth = SLICE("") };

	if (!labels_get(&cli->logins, key)) {
		const int err = ask_credential_helper(cli, helper, name, &login, msg);

		if (err < 0)
			return err;
		cli->logins = labels_with(cli->arena, &cli->logins, key,
			login.user.len || login.token.len ?
			encode_login(cli->arena, &login, s->address) : "");
	}
	*query = labels_get(&cli->logins, key);
	return 0;
}

/* An entry without credentials is no login: docker writes such entries for a helper's logins. */
static int login_from_entry(struct arena *a, const struct json *entry,
			    const struct auth_subject *s, const char **query, struct errmsg *msg)
{
	struct registry_login login = {
		.auth = json_string(json_get(entry, "auth")),
		.token = json_string(json_get(entry, "identitytoken")),
	};

	if (!login.auth.len) {
		login.user = json_string(json_get(entry, "username"));
		login.password = json_string(json_get(entry, "password"));
	}
	if (!login.auth.len && !login.user.len && !login.token.len)
		return 0;
	const char *encoded = encode_login(a, &login, s->address);

	if (!encoded)
		return errmsg_set(msg, ERR_INVALID, "the entry of %.*s is not valid: log in again",
				  SLICE_ARGS(json_key(entry)));
	*query = encoded;
	return 0;
}

/* store: the helper for all other registries, or "". As in docker, an empty entry of credHelpers
 * chooses the file instead. */
static int read_registry_login(struct cli *cli, const struct json *root, const char *store,
			       const struct auth_subject *s, const char **query, struct errmsg *msg)
{
	const struct json *own = auth_file_find_entry(json_get(root, "credHelpers"), s);
	const char *helper = own ? arena_str(cli->arena, json_string(own)) : store;

	if (*helper)
		return login_from_helper(cli, helper,
			own ? arena_str(cli->arena, json_key(own)) : s->address, s, query, msg);
	return login_from_entry(cli->arena, auth_file_find_entry(json_get(root, "auths"), s), s,
				query, msg);
}

/* Returns the parameter, or NULL. Like docker, goes on without a value that is not valid. */
static const char *login_from_environment(struct cli *cli, const struct auth_subject *s)
{
	struct slice text = slice_of(cli->env(cli, "DOCKER_AUTH_CONFIG"));
	struct registry_login login = { .auth = SLICE("") };
	const struct json *root, *stored;
	const char *query = NULL;

	if (!text.len)
		return NULL;
	if (json_parse(cli->arena, text, &root, NULL) == 0 && json_type(root) == JSON_OBJECT) {
		stored = auth_file_find_entry(json_get(root, "auths"), s);
		if (!stored)
			return NULL;
		login.auth = json_string(json_get(stored, "auth"));
		query = login.auth.len ? encode_login(cli->arena, &login, s->address) : NULL;
	}
	if (!query)
		cli->warning = "$DOCKER_AUTH_CONFIG is ignored: it must be "
			       "{\"auths\":{\"REGISTRY\":{\"auth\":\"base64 of USER:PASSWORD\"}}}";
	return query;
}

/* Reads the file once, because it may be a pipe. A blank file has no settings. */
static int read_auth_file(struct cli *cli, const char *path, const struct json **root,
			  struct errmsg *msg)
{
	const char *key = arena_printf(cli->arena, "file %s", path);

	if (!labels_get(&cli->logins, key)) {
		struct buf file;

		buf_init(&file, CLI_FILE_MAX);
		const int err = cli->read_file(cli, path, CLI_FILE_MAX, &file, msg);
		const struct slice text = slice_trim_pasted(buf_slice(&file));

		if (err == 0)
			cli->logins = labels_with(cli->arena, &cli->logins, key,
						  text.len ? arena_str(cli->arena, text) : "{}");
		buf_wipe(&file);
		if (err < 0)
			return err;
	}
	return json_parse(cli->arena, slice_of(labels_get(&cli->logins, key)), root, msg);
}

int docker_config_read(struct cli *cli, const struct json **root, const char **path,
		       struct errmsg *msg)
{
	*path = arena_printf(cli->arena, "%s/config.json",
			     docker_context_config(cli->arena, cli->env(cli, "DOCKER_CONFIG"),
						   cli->env(cli, "HOME")));
	return read_auth_file(cli, *path, root, msg);
}

static int login_from_podman_file(struct cli *cli, const char *path, const struct auth_subject *s,
				  const char **query, struct errmsg *msg)
{
	const bool is_named = slice_is(slice_of(cli->env(cli, "REGISTRY_AUTH_FILE")), path);
	const struct json *root = NULL;
	int err = read_auth_file(cli, path, &root, msg);

	/* Only root may look into /run/containers, and `su` keeps another user's variables. */
	if (err == ERR_NOT_FOUND || (err == ERR_DENIED && !is_named))
		return 0;
	if (err == 0)
		err = read_registry_login(cli, root, "", s, query, msg);
	return err < 0 ? errmsg_prefix(msg, err, "%s", path) : 0;
}

static int login_from_podman(struct cli *cli, const struct auth_subject *s, const char **query,
			     struct errmsg *msg)
{
	const struct strings paths = auth_file_podman_paths(cli);
	int err = 0;

	for (uint32_t i = 0; i < paths.count && err == 0 && !**query; i++)
		err = login_from_podman_file(cli, paths.items[i], s, query, msg);
	return err;
}

static int login_from_docker(struct cli *cli, const struct auth_subject *s, const char **query,
			     struct errmsg *msg)
{
	const struct json *root = NULL;
	const char *path;
	int err = docker_config_read(cli, &root, &path, msg);

	if (err == ERR_NOT_FOUND)
		return 0;
	if (err == 0)
		err = read_registry_login(cli, root, json_text(cli->arena, root, "credsStore"), s,
					  query, msg);
	return err < 0 ? errmsg_prefix(msg, err, "%s", path) : 0;
}

int registry_auth_query(struct cli *cli, const char *image, const char **query,
			struct errmsg *msg)
{
	const struct auth_subject s = auth_file_subject(cli->arena, image);
	/* Tools such as skopeo leave logins in Podman's default files, so Docker's come first. */
	const bool prefers_podman = slice_of(cli->env(cli, "REGISTRY_AUTH_FILE")).len > 0;

	*query = login_from_environment(cli, &s);
	if (*query)
		return 0;
	*query = "";
	const int err = prefers_podman ? login_from_podman(cli, &s, query, msg) :
					 login_from_docker(cli, &s, query, msg);

	if (err < 0 || **query)
		return err;
	return prefers_podman ? login_from_docker(cli, &s, query, msg) :
				login_from_podman(cli, &s, query, msg);
}

/* ---- the warning ---- */

static void warn_of_missing_login(struct cli *cli, const char *image)
{
	const char *host = auth_file_subject(cli->arena, image).host;

	cli_printf(cli, CLI_ERR, "warning: --with-registry-auth has found no login for %.*s: if "
		   "that image is private, run 'docker login %s' or 'podman login %s' as this "
		   "user, and deploy again\n", SLICE_ARGS(reference_repository(image)), host, host);
}

/* Returns true if Podman has a login for the image, and another one is sent. */
static bool passes_over_podman(struct cli *cli, const struct auth_subject *s, const char *sent)
{
	struct errmsg ignored = { "" };
	const char *podmans = "";

	if (login_from_environment(cli, s))
		return false;
	if (login_from_podman(cli, s, &podmans, &ignored) < 0)
		return false;
	return *podmans && strcmp(podmans, sent) != 0;
}

void registry_auth_warn(struct cli *cli, struct strings images)
{
	struct strings lacking = { NULL, 0 }, hosts = { NULL, 0 }, doubled = { NULL, 0 };
	bool has_any_login = false;

	for (uint32_t i = 0; i < images.count; i++) {
		struct errmsg msg = { "" };
		const char *query;

		if (registry_auth_query(cli, images.items[i], &query, &msg) < 0) {
			cli_printf(cli, CLI_ERR, "warning: --with-registry-auth: %s\n", msg.text);
			return;
		}
		if (*query)
			has_any_login = true;
		else
			lacking = strings_with(cli->arena, &lacking, images.items[i]);
		const struct auth_subject s = auth_file_subject(cli->arena, images.items[i]);

		if (strings_have(&doubled, s.host) || !passes_over_podman(cli, &s, query))
			continue;
		doubled = strings_with(cli->arena, &doubled, s.host);
		cli_printf(cli, CLI_ERR, "warning: --with-registry-auth sends Docker's login for "
			   "%s, but Podman has a different one: to send Podman's, run "
			   "'docker logout %s', and deploy again\n", s.host, s.host);
	}
	for (uint32_t i = 0; i < lacking.count; i++) {
		const struct auth_subject s = auth_file_subject(cli->arena, lacking.items[i]);
		const bool is_official = strcmp(s.host, REFERENCE_HUB) == 0 &&
					 slice_has_prefix(slice_of(s.path), "library/");

		if ((is_official && has_any_login) || strings_have(&hosts, s.host))
			continue;
		hosts = strings_with(cli->arena, &hosts, s.host);
		warn_of_missing_login(cli, lacking.items[i]);
	}
}

void registry_auth_warn_of_services(struct cli *cli, const struct list *specs)
{
	struct strings images = { NULL, 0 };

	for (uint32_t i = 0; i < specs->count; i++) {
		const struct service_spec *s = LIST_AT(specs, struct service_spec, i);

		images = strings_with(cli->arena, &images, s->task_template.container_spec->image);
	}
	registry_auth_warn(cli, images);
}
