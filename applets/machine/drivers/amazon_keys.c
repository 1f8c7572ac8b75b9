/* Implements amazon_keys.h. Each source returns ERR_NOT_FOUND to pass on to the next. */
#include "applets/machine/drivers/amazon_keys.h"

#include <string.h>

#include "applets/machine/driver.h"
#include "applets/machine/drivers/amazon_sts.h"
#include "base/ip.h"
#include "http/url.h"

enum {
	FILE_MAX = 1 << 20,
	METADATA_MS = 2000,
	METADATA_TRIES = 3,
	PROCESS_MS = 120000, /* the program may ask for a second factor */
};

#define FOUND "Found." /* the prefix under which m->secrets caches the credentials */

static const char *read_aws_variable(struct machine *m, const char *name)
{
	const char *value = m->world->env(m->world, name);

	return value ? value : "";
}

/* Copies the given id, secret and token into *keys. The secret and the token may be "@PATH". */
static int take_given_keys(struct machine *m, struct amazon_keys given, struct amazon_keys *keys,
			   struct errmsg *msg)
{
	if (!*given.secret)
		return ERR_NOT_FOUND;
	*keys = given;
	if (driver_read_secret(m, given.secret, &keys->secret, msg) < 0 ||
	    driver_read_secret(m, given.token, &keys->token, msg) < 0)
		return ERR_DENIED;
	if (!*given.id)
		return errmsg_set(msg, ERR_DENIED,
				  "the secret key needs its --amazonec2-access-key, or "
				  "$AWS_ACCESS_KEY_ID");
	return 0;
}

/* Reads the keys given for this machine from `from`, which is m->secrets or the config's "Driver".
 * The key's id is always in the config. */
static int take_own_keys(struct machine *m, const struct tree *from, struct amazon_keys *keys,
			 struct errmsg *msg)
{
	const struct amazon_keys given = {
		driver_text(m, "AccessKey"), tree_text(from, "SecretKey"),
		tree_text(from, "SessionToken"), "",
		from == m->secrets ? "--amazonec2-access-key and --amazonec2-secret-key, or their "
				     "variables" :
				     "the saved --amazonec2-access-key and --amazonec2-secret-key"
	};

	return take_given_keys(m, given, keys, msg);
}

/* Reads the keys from the environment. If it has a secret but no key id, the id in the machine's
 * config is used. */
static int take_environment_keys(struct machine *m, struct amazon_keys *keys, struct errmsg *msg)
{
	const char *id = read_aws_variable(m, "AWS_ACCESS_KEY_ID");
	const struct amazon_keys given = { *id ? id : driver_text(m, "AccessKey"),
					   read_aws_variable(m, "AWS_SECRET_ACCESS_KEY"),
					   read_aws_variable(m, "AWS_SESSION_TOKEN"), "",
					   "$AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY" };

	return take_given_keys(m, given, keys, msg);
}

/* The metadata services call the session token "Token". */
static int take_tree_keys(const struct tree *t, struct amazon_keys *keys, struct errmsg *msg)
{
	keys->id = tree_text(t, "AccessKeyId");
	keys->secret = tree_text(t, "SecretAccessKey");
	keys->token = tree_text(t, tree_find(t, "Token") ? "Token" : "SessionToken");
	if (*keys->id && *keys->secret)
		return 0;
	return errmsg_set(msg, ERR_DENIED, "%s gives no AccessKeyId and SecretAccessKey",
			  keys->source);
}

/* Reads the JSON of a program, or of a metadata service. */
static int take_json_keys(struct machine *m, struct slice text, struct amazon_keys *keys,
			  struct errmsg *msg)
{
	size_t end = text.len;

	/* A program may print warnings before or after the JSON. */
	while (end > 0 && text.data[end - 1] != '}')
		end--;
	text.len = end;
	const struct tree *t =
		end ? tree_parse(m->arena, slice_skip(text, slice_find(text, '{')), NULL) : NULL;

	return take_tree_keys(t, keys, msg);
}

/* ---- profiles ---------------------------------------------------------------------------- */

static struct slice cut_section_word(struct slice *rest)
{
	struct slice word = { rest->data, 0 };

	while (word.len < rest->len && rest->data[word.len] != ' ' && rest->data[word.len] != '\t')
		word.len++;
	*rest = slice_trim(slice_skip(*rest, word.len));
	if (word.len && word.data[0] == '"')
		word = slice_skip(word, 1);
	if (word.len && word.data[word.len - 1] == '"')
		word.len--;
	return word;
}

static bool is_section_named(struct slice line, struct slice name)
{
	line = slice_skip(line, 1);
	line = slice_trim(slice_cut(&line, ']'));
	while (line.len && name.len)
		if (!slice_equal(cut_section_word(&line), cut_section_word(&name)))
			return false;
	return !line.len && !name.len;
}

/* Returns a key or a region without the quotes, the comment or the no-break space that people write
 * or copy around it. Neither contains such characters. */
static struct slice clean_key_value(struct slice value)
{
	value = slice_trim(slice_cut(&value, '#'));
	value = slice_trim(slice_cut(&value, ';'));
	while (value.len && strchr("\"' \xc2\xa0", value.data[0]))
		value = slice_skip(value, 1);
	while (value.len && strchr("\"' \xc2\xa0", value.data[value.len - 1]))
		value.len--;
	return value;
}

/* Stores "name = value" or "name: value"; names have no case. */
static void take_profile_line(struct arena *a, struct tree *section, struct slice line)
{
	size_t equals = slice_find(line, '='), colon = slice_find(line, ':');
	char *name = arena_str(a, slice_trim(slice_cut(&line, equals < colon ? '=' : ':')));

	for (char *c = name; *c; c++)
		*c = *c >= 'A' && *c <= 'Z' ? (char)(*c - 'A' + 'a') : *c;
	if (strncmp(name, "aws_", 4) == 0 || strcmp(name, "region") == 0)
		line = clean_key_value(line);
	if (*name && !strchr(name, '.'))
		tree_set_text(a, section, name, arena_str(a, slice_trim(line)));
}

static struct slice cut_profile_line(struct slice *text)
{
	struct slice rest = *text, line = slice_cut(&rest, '\n');

	return slice_cut(text, slice_find(line, '\r') < line.len ? '\r' : '\n');
}

struct tree *amazon_keys_section(struct arena *a, struct slice text, const char *name)
{
	struct tree *section = NULL;
	size_t outer_indent = SIZE_MAX;
	int is_inside = 0;

	if (slice_has_prefix(text, "\xef\xbb\xbf"))
		text = slice_skip(text, 3);
	while (text.len) {
		struct slice whole = cut_profile_line(&text), line = slice_trim(whole);

		if (!line.len || line.data[0] == '#' || line.data[0] == ';')
			continue;
		size_t indent = (size_t)(line.data - whole.data);

		if (line.data[0] == '[') {
			is_inside = is_section_named(line, slice_of(name));
			section = is_inside && !section ? tree_new(a) : section;
			outer_indent = SIZE_MAX;
		} else if (is_inside && indent <= outer_indent) {
			/* Deeper lines belong to a setting without a value, such as "s3 =". */
			outer_indent = line.data[line.len - 1] == '=' ? indent : SIZE_MAX;
			take_profile_line(a, section, line);
		}
	}
	return section;
}

/* Reads a section of the file that the variable names, or else of ~/.aws/FILE. */
static int read_aws_section(struct machine *m, const char *const file[2], const char *name,
			    struct tree **section, struct errmsg *msg)
{
	const char *path = read_aws_variable(m, file[0]), *home = read_aws_variable(m, "HOME");
	struct buf text;

	if (!*path)
		path = arena_printf(m->arena, "~/.aws/%s", file[1]);
	if (slice_has_prefix(slice_of(path), "~/"))
		path = arena_printf(m->arena, "%s%s", home, path + 1);
	buf_init(&text, FILE_MAX);
	int err = m->world->read_file(m->world, path, FILE_MAX, &text, msg);

	*section = err == 0 ? amazon_keys_section(m->arena, buf_slice(&text), name) : NULL;
	buf_wipe(&text);
	return err < 0 && err != ERR_NOT_FOUND ? ERR_DENIED : 0;
}

/* Runs a program that prints credentials. Its output is not shown: it may contain them. */
static int run_keys_program(struct machine *m, const char *const *argv, struct amazon_keys *keys,
			    struct errmsg *msg)
{
	const struct world_program program = { .argv = argv, .timeout_ms = PROCESS_MS };
	struct buf out;
	int status = 0;

	buf_init(&out, FILE_MAX);
	int err = m->world->run(m->world, &program, &status, &out, msg);

	if (err == 0 && status == 0)
		err = take_json_keys(m, buf_slice(&out), keys, msg);
	else if (err == 0)
		err = errmsg_set(msg, ERR_DENIED, "it ends with status %d: run it to see why",
				 status);
	buf_wipe(&out);
	return err < 0 ? ERR_DENIED : 0;
}

static int use_aws_profile(struct machine *m, const struct tree *own, const struct tree *config,
			   struct amazon_keys *keys, struct errmsg *msg)
{
	const struct tree *fixed =
		tree_find(own, "aws_access_key_id") || tree_find(own, "aws_secret_access_key") ?
			own :
			config;
	const char *process = tree_text(tree_find(own, "credential_process") ? own : config,
					"credential_process");
	const char *const shell[] = { "sh", "-c", process, NULL };
	const char *const aws[] = { "aws",	 "configure",	"export-credentials",
				    "--profile", keys->profile, "--format",
				    "process",	 NULL };

	if (tree_find(own, "role_arn") || tree_find(config, "role_arn") ||
	    tree_find(config, "sso_account_id") || tree_find(config, "login_session"))
		return run_keys_program(m, aws, keys, msg) == 0 ?
			       0 :
			       errmsg_prefix(msg, ERR_DENIED,
					     "%s has a role or a login, which needs 'aws configure "
					     "export-credentials --profile %s'",
					     keys->source, keys->profile);
	if (*process && (fixed != own || !own))
		return run_keys_program(m, shell, keys, msg) == 0 ?
			       0 :
			       errmsg_prefix(msg, ERR_DENIED, "the credential_process of %s",
					     keys->source);
	keys->id = tree_text(fixed, "aws_access_key_id");
	keys->secret = tree_text(fixed, "aws_secret_access_key");
	keys->token = tree_text(fixed, "aws_session_token");
	if (!*keys->id != !*keys->secret)
		return errmsg_set(msg, ERR_DENIED,
				  "%s needs both aws_access_key_id and aws_secret_access_key",
				  keys->source);
	return *keys->id ? 0 : ERR_NOT_FOUND;
}

/* A profile's sections in ~/.aws/credentials and ~/.aws/config; either may be NULL. */
struct profile {
	struct tree *own, *config;
};

/* Reads the AWS profile `name`. An empty name means the default profile, which need not exist. */
static int read_aws_profile(struct machine *m, const char *name, struct profile *p,
			    struct errmsg *msg)
{
	static const char *const credentials[] = { "AWS_SHARED_CREDENTIALS_FILE", "credentials" };
	static const char *const configs[] = { "AWS_CONFIG_FILE", "config" };
	const char *section = *name ? name : "default";
	int err = read_aws_section(m, credentials, section, &p->own, msg);

	if (err == 0)
		err = read_aws_section(m, configs, arena_printf(m->arena, "profile %s", section),
				       &p->config, msg);
	if (err == 0 && !p->config && strcmp(section, "default") == 0)
		err = read_aws_section(m, configs, section, &p->config, msg);
	if (err < 0 || !*name || p->own || p->config)
		return err;
	return errmsg_set(msg, ERR_DENIED,
			  "neither ~/.aws/credentials nor ~/.aws/config has the profile \"%s\"",
			  name);
}

/* Reads the profile $AWS_PROFILE, or the default one. */
static int read_current_profile(struct machine *m, struct profile *p, struct errmsg *msg)
{
	const char *name = read_aws_variable(m, "AWS_PROFILE");
	const int err = read_aws_profile(m, name, p, msg);

	return err < 0 && *name ? errmsg_prefix(msg, err, "$AWS_PROFILE") : err;
}

static const char *profile_setting(const struct profile *p, const char *name)
{
	return tree_text(tree_find(p->own, name) ? p->own : p->config, name);
}

int amazon_keys_profile_setting(struct machine *m, const char *name, const char **value,
				struct errmsg *msg)
{
	struct profile p = {};
	const int err = read_current_profile(m, &p, msg);

	if (err == 0)
		*value = profile_setting(&p, name);
	return err;
}

static int take_profile_keys(struct machine *m, const char *name, const struct profile *p,
			     struct amazon_keys *keys, struct errmsg *msg)
{
	keys->profile = name;
	keys->source = arena_printf(m->arena, "the profile \"%s\"", name);
	return use_aws_profile(m, p->own, p->config, keys, msg);
}

/* ---- roles ------------------------------------------------------------------------------- */

/* Returns the body of an answer with 200, or NULL. */
static const char *ask_metadata(struct machine *m, const char *method, const char *url,
				const char *headers)
{
	const struct remote_request r = { .method = method,
					  .url = url,
					  .headers = headers,
					  .timeout_ms = METADATA_MS,
					  .is_direct = 1 };

	for (int i = 0; i < METADATA_TRIES && !(i && m->world->wait(m->world, METADATA_MS)); i++) {
		struct remote_answer answer = { .status = 0 };

		if (m->world->exchange(m->world, &r, m->arena, &answer, NULL) < 0)
			return NULL;
		if (answer.status == 200)
			return arena_str(m->arena, slice_trim(answer.body));
		if (answer.status != 429 && answer.status < 500)
			return NULL;
	}
	return NULL;
}

/* Returns true on an EC2 host. Elsewhere the metadata address belongs to another cloud's service,
 * or the request would time out. */
static bool is_host_of_ec2(struct machine *m)
{
	static const char *const signs[][2] = {
		{ "/sys/devices/virtual/dmi/id/sys_vendor", "Amazon EC2" },
		{ "/sys/hypervisor/uuid", "ec2" },
	};
	bool found = false;

	for (size_t i = 0; i < sizeof(signs) / sizeof(*signs) && !found; i++) {
		struct buf text;

		buf_init(&text, FILE_MAX);
		found = m->world->read_file(m->world, signs[i][0], FILE_MAX, &text, NULL) == 0 &&
			slice_has_prefix(buf_slice(&text), signs[i][1]);
		buf_done(&text);
	}
	return found;
}

static bool is_plain_word(const char *text)
{
	for (const char *c = text; c && *c; c++)
		if (*c <= ' ' || *c > '~')
			return false;
	return text && *text;
}

/* Asks version 2 of the instance metadata service. */
static const char *ask_instance_role(struct machine *m)
{
	struct slice base = slice_of(read_aws_variable(m, "AWS_EC2_METADATA_SERVICE_ENDPOINT"));

	if (slice_is_nocase(slice_of(read_aws_variable(m, "AWS_EC2_METADATA_DISABLED")), "true") ||
	    (!base.len && !is_host_of_ec2(m)))
		return NULL;
	base = base.len ? base : SLICE("http://169.254.169.254");
	base.len -= base.data[base.len - 1] == '/';
	const char *url = arena_printf(m->arena, "%.*s/latest/api/token", SLICE_ARGS(base));
	const char *token =
		ask_metadata(m, "PUT", url, "X-aws-ec2-metadata-token-ttl-seconds: 60\r\n");

	if (!is_plain_word(token))
		return NULL;
	const char *header = arena_printf(m->arena, "X-aws-ec2-metadata-token: %s\r\n", token);

	url = arena_printf(m->arena, "%.*s/latest/meta-data/iam/security-credentials/",
			   SLICE_ARGS(base));
	const char *role = ask_metadata(m, "GET", url, header);

	if (!is_plain_word(role))
		return NULL;
	return ask_metadata(m, "GET", arena_printf(m->arena, "%s%s", url, role), header);
}

static int take_instance_keys(struct machine *m, struct amazon_keys *keys, struct errmsg *msg)
{
	const char *text = ask_instance_role(m);

	keys->profile = "";
	keys->source = "this instance's role";
	return text ? take_json_keys(m, slice_of(text), keys, msg) : ERR_NOT_FOUND;
}

/* Reads the token in the file that a variable names. Its issuer replaces it from time to time. */
static int read_token_file(struct machine *m, const char *variable, const char **token,
			   struct errmsg *msg)
{
	const char *file = arena_printf(m->arena, "@%s", read_aws_variable(m, variable));

	if (driver_read_secret(m, file, token, msg) < 0)
		return errmsg_prefix(msg, ERR_DENIED, "$%s", variable);
	return 0;
}

static int take_web_identity_keys(struct machine *m, struct amazon_keys *keys, struct errmsg *msg)
{
	struct amazon_web_identity identity = {
		.role = read_aws_variable(m, "AWS_ROLE_ARN"),
		.session = read_aws_variable(m, "AWS_ROLE_SESSION_NAME"),
		.endpoint = read_aws_variable(m, "AWS_ENDPOINT_URL_STS"),
	};
	const struct tree *credentials = nullptr;

	if (!*identity.role)
		return errmsg_set(msg, ERR_DENIED,
				  "$AWS_WEB_IDENTITY_TOKEN_FILE needs $AWS_ROLE_ARN");
	if (!*identity.session)
		identity.session = "swarmbox";
	if (read_token_file(m, "AWS_WEB_IDENTITY_TOKEN_FILE", &identity.token, msg) < 0)
		return ERR_DENIED;
	keys->profile = "";
	keys->source = "the role in $AWS_ROLE_ARN";
	if (amazon_sts_assume_role(m, &identity, &credentials, msg) < 0)
		return errmsg_prefix(msg, ERR_DENIED, "$AWS_WEB_IDENTITY_TOKEN_FILE");
	return take_tree_keys(credentials, keys, msg);
}

/* Without TLS, keys and tokens may travel only within this host, or to the agents of ECS and EKS.
 * The list is botocore's. */
static bool is_safe_container_url(const char *url)
{
	static const char *const agents[] = { "localhost", "169.254.170.2", "169.254.170.23",
					      "fd00:ec2::23" };
	struct http_address address;
	struct ip ip;

	if (slice_has_prefix(slice_of(url), "https://"))
		return true;
	if (!slice_has_prefix(slice_of(url), "http://"))
		return false;
	const struct slice origin = { url,
				      strlen("http://") + strcspn(url + strlen("http://"), "/") };

	if (http_address_parse(origin, &address, nullptr) < 0)
		return false;
	for (size_t i = 0; i < sizeof(agents) / sizeof(*agents); i++)
		if (slice_is_nocase(address.host, agents[i]))
			return true;
	return ip_parse(address.host, &ip) == 0 && ip_is_loopback(ip);
}

/* Sets *header to the line with the container's token, or to NULL without one. */
static int find_container_header(struct machine *m, const char **header, struct errmsg *msg)
{
	const char *token = read_aws_variable(m, "AWS_CONTAINER_AUTHORIZATION_TOKEN");

	if (*read_aws_variable(m, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE") &&
	    read_token_file(m, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", &token, msg) < 0)
		return ERR_DENIED;
	if (strpbrk(token, "\r\n"))
		return errmsg_set(msg, ERR_DENIED,
				  "$AWS_CONTAINER_AUTHORIZATION_TOKEN, or its file, has more than "
				  "one line");
	*header = *token ? arena_printf(m->arena, "Authorization: %s\r\n", token) : nullptr;
	return 0;
}

/* A container with a role never falls back to its instance's role, which may have more rights. */
static int take_container_keys(struct machine *m, struct amazon_keys *keys, struct errmsg *msg)
{
	const char *path = read_aws_variable(m, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
	const char *url = read_aws_variable(m, "AWS_CONTAINER_CREDENTIALS_FULL_URI");
	const char *header = nullptr;

	if (*path == '/')
		url = arena_printf(m->arena, "http://169.254.170.2%s", path);
	if (!*url)
		return ERR_NOT_FOUND;
	if (!is_safe_container_url(url))
		return errmsg_set(msg, ERR_DENIED,
				  "$AWS_CONTAINER_CREDENTIALS_FULL_URI needs https://, a loopback "
				  "address, or the address of the agent of ECS or EKS");
	if (find_container_header(m, &header, msg) < 0)
		return ERR_DENIED;
	const char *text = ask_metadata(m, "GET", url, header);

	keys->profile = "";
	keys->source = "this container's role";
	if (!text)
		return errmsg_set(msg, ERR_DENIED,
				  "$AWS_CONTAINER_CREDENTIALS_%s_URI gives no credentials: check "
				  "that address, and the container's authorization token",
				  *path == '/' ? "RELATIVE" : "FULL");
	return take_json_keys(m, slice_of(text), keys, msg);
}

/* ---- the search -------------------------------------------------------------------------- */

static int take_saved_keys(struct machine *m, struct amazon_keys *keys, struct errmsg *msg)
{
	const char *name = driver_text(m, "Profile");
	struct profile p = {};
	int err = take_own_keys(m, tree_find(m->config, "Driver"), keys, msg);

	if (err != ERR_NOT_FOUND || !*name)
		return err;
	err = read_aws_profile(m, name, &p, msg);
	return err < 0 ? err : take_profile_keys(m, name, &p, keys, msg);
}

/* As in Amazon's own tools, a web identity comes after a profile's role, and before its keys. */
static int take_profile_or_identity(struct machine *m, struct amazon_keys *keys, struct errmsg *msg)
{
	const char *name = read_aws_variable(m, "AWS_PROFILE");
	struct profile p = {};
	const int err = read_current_profile(m, &p, msg);

	if (err < 0)
		return err;
	if (*read_aws_variable(m, "AWS_WEB_IDENTITY_TOKEN_FILE") &&
	    !*profile_setting(&p, "role_arn"))
		return take_web_identity_keys(m, keys, msg);
	return take_profile_keys(m, *name ? name : "default", &p, keys, msg);
}

static int search_keys(struct machine *m, struct amazon_keys *keys, struct errmsg *msg)
{
	int err = take_own_keys(m, m->secrets, keys, msg);

	if (err == ERR_NOT_FOUND && !m->is_saved_secret_refused &&
	    take_saved_keys(m, keys, NULL) == 0)
		return 0;
	if (err == ERR_NOT_FOUND)
		err = take_environment_keys(m, keys, msg);
	if (err == ERR_NOT_FOUND)
		err = take_profile_or_identity(m, keys, msg);
	if (err == ERR_NOT_FOUND)
		err = take_container_keys(m, keys, msg);
	if (err == ERR_NOT_FOUND)
		err = take_instance_keys(m, keys, msg);
	/* If no other source has keys, try the saved source again, for its error or its new
	 * keys. */
	return err == ERR_NOT_FOUND ? take_saved_keys(m, keys, msg) : err;
}

int amazon_keys_find(struct machine *m, struct amazon_keys *keys, struct errmsg *msg)
{
	static const char *const names[] = { FOUND "Id", FOUND "Secret", FOUND "Token",
					     FOUND "Profile", FOUND "Source" };
	const char **const texts[] = { &keys->id, &keys->secret, &keys->token, &keys->profile,
				       &keys->source };
	int is_known = *tree_text(m->secrets, names[0]) != 0;
	int err = is_known ? 0 : search_keys(m, keys, msg);

	if (err == ERR_NOT_FOUND)
		return errmsg_set(msg, err,
				  "amazonec2 driver requires credentials: $AWS_ACCESS_KEY_ID and "
				  "$AWS_SECRET_ACCESS_KEY, --amazonec2-access-key and "
				  "--amazonec2-secret-key of 'create', a profile in ~/.aws, or an "
				  "instance's role");
	if (err < 0)
		return err;
	if (!is_known &&
	    (!is_plain_word(keys->id) || (*keys->token && !is_plain_word(keys->token))))
		return errmsg_set(msg, ERR_DENIED, "%s: a key has blanks or more than one line",
				  keys->source);
	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (is_known)
			*texts[i] = tree_text(m->secrets, names[i]);
		else
			tree_set_text(m->arena, m->secrets, names[i], *texts[i]);
	return 0;
}

static bool has_other_keys(struct machine *m, const struct amazon_keys *refused)
{
	struct amazon_keys keys;

	tree_remove(m->secrets, FOUND "Id");
	return amazon_keys_find(m, &keys, NULL) == 0 &&
	       (strcmp(keys.secret, refused->secret) != 0 ||
		strcmp(keys.token, refused->token) != 0 || strcmp(keys.id, refused->id) != 0);
}

bool amazon_keys_renew(struct machine *m, const struct amazon_keys *refused)
{
	if (has_other_keys(m, refused))
		return true;
	if (m->is_saved_secret_refused)
		return false;
	m->is_saved_secret_refused = 1;
	return has_other_keys(m, refused);
}
