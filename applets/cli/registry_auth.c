/* Implements registry_auth.h. The format is docker's AuthConfig (X-Registry-Auth). */
#include "applets/cli/registry_auth.h"
#include <string.h>
#include "base/mem.h"
#include "codec/base64.h"

/* Returns the registry's name in config.json. */
static const char *registry_of(struct arena *a, const char *image)
{
	struct slice rest = slice_of(image), first = slice_cut(&rest, '/');

	if (!rest.data || slice_is(first, "docker.io") ||
	    !(slice_is(first, "localhost") || memchr(first.data, '.', first.len) ||
	      memchr(first.data, ':', first.len)))
		return "https://index.docker.io/v1/";
	return arena_str(a, first);
}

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

/* Returns the parameter for an entry of "auths"; NULL: its format is unknown. */
static const char *encode_login(struct arena *a, const struct json *login, const char *registry)
{
	struct slice token = json_string(json_get(login, "identitytoken"));
	struct json_writer w;
	struct buf json, out;
	char *query;
	int err;

	buf_init(&json, CLI_FILE_MAX);
	buf_init(&out, CLI_FILE_MAX);
	json_begin(&w, &json);
	json_open_object(&w);
	err = put_login(&w, json_string(json_get(login, "auth")));
	if (token.len) {
		json_write_key(&w, "identitytoken");
		json_write_string(&w, token);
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

int registry_auth_query(struct cli *cli, const char *image, const char **query,
			struct errmsg *msg)
{
	const char *folder = cli->env(cli, "DOCKER_CONFIG"), *home = cli->env(cli, "HOME");
	const char *registry = registry_of(cli->arena, image), *path;
	const struct json *root = NULL, *login;
	struct buf text;
	int err;

	*query = "";
	path = folder && *folder ? arena_printf(cli->arena, "%s/config.json", folder) :
		arena_printf(cli->arena, "%s/.docker/config.json", home ? home : "");
	buf_init(&text, CLI_FILE_MAX);
	err = cli->read_file(cli, path, CLI_FILE_MAX, &text, msg);
	if (err == 0)
		err = json_parse(cli->arena, buf_slice(&text), &root, msg);
	buf_done(&text);
	if (err == ERR_NOT_FOUND)
		return 0;
	if (err < 0)
		return errmsg_prefix(msg, err, "%s", path);
	login = json_get(json_get(root, "auths"), registry);
	/* Older clients write a URL. */
	for (const struct json *e = json_first(json_get(root, "auths")); e && !login;
	     e = json_next(e)) {
		struct slice rest = slice_of(strstr(json_key(e).data, "//"));

		rest = rest.len ? slice_skip(rest, 2) : rest;
		login = slice_is(slice_cut(&rest, '/'), registry) ? e : NULL;
	}
	if (json_get(root, "credsStore") || json_get(json_get(root, "credHelpers"), registry))
		return errmsg_set(msg, ERR_UNSUPPORTED, "%s: the credentials are in another "
			"program, which swarmbox does not ask: use 'docker --config FOLDER login' "
			"and DOCKER_CONFIG=FOLDER without a credsStore", path);
	if (!login)
		return 0;
	*query = encode_login(cli->arena, login, registry);
	return *query ? 0 : errmsg_set(msg, ERR_INVALID, "%s: the entry of %s is not valid", path,
				       registry);
}
