/*
 * The driver `hetzner`: servers, with the API of Hetzner Cloud, version 1. Names of servers and of
 * SSH keys are unique in a project, so what a request without an answer may have created is found
 * by the machine's name. ServerIDPending and OwnKeyIDPending are 1 until such an answer is known.
 * The other members of the config are those of docker-machine-driver-hetzner.
 */
#include <string.h>

#include "applets/machine/call.h"
#include "applets/machine/driver.h"

static const struct setting settings[] = {
	{ "hetzner-api-token", "HETZNER_API_TOKEN", "AccessToken", SETTING_TEXT, SETTING_SECRET,
	  NULL, "Project-specific Hetzner API token, or @FILE" },
	{ "hetzner-api-url", "HETZNER_API_URL", "APIURL", SETTING_TEXT, 0,
	  "https://api.hetzner.cloud", "Address of the API" },
	{ "hetzner-existing-key-id", "HETZNER_EXISTING_KEY_ID", "KeyID", SETTING_NUMBER, 0, NULL,
	  "Id of an SSH key in the project (default: a new key)" },
	{ "hetzner-existing-key-path", "HETZNER_EXISTING_KEY_PATH", "SSHKey", SETTING_TEXT, 0,
	  NULL, "SSH private key for that id (default: your own keys)" },
	{ "hetzner-image", "HETZNER_IMAGE", "Image", SETTING_TEXT, 0, "debian-13", "Image" },
	{ "hetzner-server-location", "HETZNER_LOCATION", "Location", SETTING_TEXT, 0, NULL,
	  "Location (default: chosen by Hetzner)" },
	{ "hetzner-server-type", "HETZNER_TYPE", "Type", SETTING_TEXT, 0, "cx23", "Server type" },
	{ "hetzner-ssh-port", "HETZNER_SSH_PORT", MACHINE_SSH_PORT, SETTING_NUMBER, 0, "22",
	  "SSH port" },
	{ "hetzner-ssh-user", "HETZNER_SSH_USER", MACHINE_SSH_USER, SETTING_TEXT, 0, "root",
	  "SSH user" },
	{ "hetzner-user-data-file", "HETZNER_USER_DATA_FILE", "UserDataFile", SETTING_TEXT, 0, NULL,
	  "File with user data for cloud-init" },
	{ .flag = NULL },
};

/* Sends a request; target: "/servers". */
static int ask_hetzner(struct machine *m, const char *method, const char *target,
		       const struct tree *body, struct tree **answer, struct errmsg *msg)
{
	struct call c = { .provider = "Hetzner", .method = method, .body = body };
	int err = driver_secret(m, "AccessToken", &c.token, msg);

	c.url = arena_printf(m->arena, "%s/v1%s", driver_text_or_default(m, "APIURL"), target);
	return err < 0 ? err : call_provider(m, &c, answer, msg);
}

/* Finds the id of the server or key with the machine's name; list: "servers" or "ssh_keys".
 * *id = 0: there is no such object. */
static int find_named_id(struct machine *m, const char *list, int64_t *id, struct errmsg *msg)
{
	struct tree *answer = NULL;
	const struct tree *found;
	int err = ask_hetzner(m, "GET", arena_printf(m->arena, "/%s?name=%s", list,
		call_encode(m, m->name)), NULL, &answer, msg);

	found = err == 0 ? tree_find(answer, list) : NULL;
	if (err == 0 && !found)
		err = errmsg_set(msg, ERR_CORRUPT, "Hetzner: its answer has no %s", list);
	found = found ? found->first : NULL;
	/* Compare the name, in case the server ignores the query. */
	while (found && strcmp(tree_text(found, "name"), m->name) != 0)
		found = found->next;
	*id = tree_number(found, "id");
	return err;
}

static void set_pending(struct machine *m, const char *key, int pending)
{
	driver_set_number(m, arena_printf(m->arena, "%sPending", key), pending);
}

static int is_pending(struct machine *m, const char *key)
{
	return driver_number(m, arena_printf(m->arena, "%sPending", key)) != 0;
}

/* Sends a POST that creates an object, and stores its id under `key`. If the answer is lost, finds
 * the object by its name. */
static int create_object(struct machine *m, const char *list, const struct tree *body,
			 const char *key, struct errmsg *msg)
{
	const char *member = strcmp(list, "servers") == 0 ? "server.id" : "ssh_key.id";
	struct tree *answer = NULL;
	int64_t id = 0;
	int err = find_named_id(m, list, &id, msg);

	if (err < 0)
		return err;
	if (id && !is_pending(m, key))
		return errmsg_set(msg, ERR_EXISTS, "Hetzner already has \"%s\" in its %s", m->name,
				  list);
	set_pending(m, key, 1);
	err = machine_save(m, msg);
	if (err == 0 && !id) {
		err = ask_hetzner(m, "POST", arena_printf(m->arena, "/%s", list), body, &answer,
				  msg);
		id = tree_number(answer, member);
		if (strcmp(list, "servers") == 0)
			err = driver_name_settings(m, (const char *const[]){ "Image", "Type",
				"Location", NULL }, err, msg);
	}
	if (id <= 0 && err == 0)
		return errmsg_set(msg, ERR_CORRUPT, "Hetzner: its answer has no %s", member);
	if (call_may_have_arrived(err))
		(void)find_named_id(m, list, &id, NULL);	/* the first error counts */
	driver_set_number(m, key, id > 0 ? id : 0);
	set_pending(m, key, id <= 0 && call_may_have_arrived(err));
	if (id > 0)
		return machine_save(m, msg);
	(void)machine_save(m, NULL);	/* the first error counts */
	return err;
}

static int check_hetzner(struct machine *m, struct errmsg *msg)
{
	const char *type = driver_text(m, "Type");
	struct tree *answer = NULL;
	int err = ask_hetzner(m, "GET", arena_printf(m->arena, "/server_types?name=%s",
		call_encode(m, type)), NULL, &answer, msg);

	if (err < 0)
		return err;
	if (!tree_find(answer, "server_types") || !tree_find(answer, "server_types")->first)
		return errmsg_set(msg, ERR_NOT_FOUND, "Hetzner has no server type \"%s\"", type);
	return 0;
}

static int create_hetzner_key(struct machine *m, struct errmsg *msg)
{
	struct tree *body = tree_new(m->arena);
	const char *text;
	int err;

	if (driver_number(m, "KeyID"))
		return machine_copy_key(m, driver_text(m, "SSHKey"), msg);
	err = machine_make_key(m, &text, msg);
	if (err < 0 || driver_number(m, "OwnKeyID"))
		return err;
	tree_set_text(m->arena, body, "name", m->name);
	tree_set_text(m->arena, body, "public_key", text);
	return create_object(m, "ssh_keys", body, "OwnKeyID", msg);
}

static int create_hetzner(struct machine *m, struct errmsg *msg)
{
	struct tree *body = tree_new(m->arena);
	const char *location = driver_text(m, "Location"), *data;
	int err = create_hetzner_key(m, msg);

	if (err == 0)
		err = driver_user_data(m, &data, msg);
	if (err < 0)
		return err;
	tree_set_text(m->arena, body, "name", m->name);
	tree_set_text(m->arena, body, "server_type", driver_text(m, "Type"));
	tree_set_text(m->arena, body, "image", driver_text(m, "Image"));
	if (*location)
		tree_set_text(m->arena, body, "location", location);
	tree_set_only(m->arena, body, "ssh_keys", tree_find(m->config, driver_number(m, "KeyID") ?
		"Driver.KeyID" : "Driver.OwnKeyID"));
	tree_set_text(m->arena, body, "user_data", data);
	if (!driver_number(m, "ServerID"))
		err = create_object(m, "servers", body, "ServerID", msg);
	if (err < 0)
		return err;
	machine_say(m, "Server %lld is starting...", (long long)driver_number(m, "ServerID"));
	return driver_wait(m, MACHINE_RUNNING, msg);
}

static int delete_object(struct machine *m, const char *list, const char *key, struct errmsg *msg)
{
	int64_t id = driver_number(m, key);
	int err = !id && is_pending(m, key) ? find_named_id(m, list, &id, msg) : 0;

	if (err < 0 || !id)
		return err;
	err = ask_hetzner(m, "DELETE", arena_printf(m->arena, "/%s/%lld", list, (long long)id),
			  NULL, NULL, msg);
	return err == ERR_NOT_FOUND ? 0 : err;
}

static int find_hetzner_key(struct machine *m, struct errmsg *msg)
{
	int64_t id = driver_number(m, driver_number(m, "KeyID") ? "KeyID" : "OwnKeyID");

	return !id ? ERR_NOT_FOUND : ask_hetzner(m, "GET", arena_printf(m->arena, "/ssh_keys/%lld",
		(long long)id), NULL, NULL, msg);
}

static int remove_hetzner(struct machine *m, struct errmsg *msg)
{
	int err = delete_object(m, "servers", "ServerID", msg);

	return err < 0 ? err : delete_object(m, "ssh_keys", "OwnKeyID", msg);
}

static int act_on_hetzner(struct machine *m, enum driver_act act, struct errmsg *msg)
{
	static const char *const names[] = {
		[DRIVER_START] = "poweron", [DRIVER_STOP] = "shutdown", [DRIVER_KILL] = "poweroff",
		[DRIVER_RESTART] = "reboot",
	};

	return ask_hetzner(m, "POST", arena_printf(m->arena, "/servers/%lld/actions/%s",
		(long long)driver_number(m, "ServerID"), names[act]), NULL, NULL, msg);
}

static int get_hetzner_state(struct machine *m, enum machine_state *state, struct errmsg *msg)
{
	static const struct {
		const char *status;
		enum machine_state state;
	} states[] = {
		{ "initializing", MACHINE_STARTING }, { "starting", MACHINE_STARTING },
		{ "running", MACHINE_RUNNING }, { "stopping", MACHINE_STOPPING },
		{ "off", MACHINE_STOPPED }, { "rebuilding", MACHINE_STARTING },
		{ "migrating", MACHINE_STARTING },
	};
	struct tree *answer = NULL;
	const char *status, *address;
	int err;

	/* `ls` and `ip` work without the token, which is not saved. */
	if (driver_lacks_secret(m, "AccessToken"))
		return driver_dial(m, state);
	err = ask_hetzner(m, "GET", arena_printf(m->arena, "/servers/%lld",
		(long long)driver_number(m, "ServerID")), NULL, &answer, msg);
	if (err < 0)
		return err;
	*state = MACHINE_ERROR;
	status = tree_text(answer, "server.status");
	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++)
		if (strcmp(states[i].status, status) == 0)
			*state = states[i].state;
	address = tree_text(answer, "server.public_net.ipv4.ip");
	return *address ? driver_take_address(m, address, "Hetzner's public_net.ipv4.ip", msg) : 0;
}

const struct driver driver_hetzner = {
	.name = "hetzner", .settings = settings, .check = check_hetzner,
	.create = create_hetzner, .remove = remove_hetzner, .act = act_on_hetzner,
	.state = get_hetzner_state, .find_key = find_hetzner_key, .noun = "server",
	.id_key = "ServerID",
};
