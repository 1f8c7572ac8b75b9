/*
 * The driver `hetzner`: servers, with the API of Hetzner Cloud, version 1. The config has the
 * members of docker-machine-driver-hetzner. Names of servers and of SSH keys are unique in a
 * project. After a request without an answer (cloud.h), the object with the machine's name is ours
 * if it has the machine's public key, or the label with the config's RequestID.
 */
#include <string.h>

#include "applets/machine/drivers/hetzner_choice.h"
#include "applets/machine/rest.h"
#include "base/ip.h"

enum { ACTION_MS = 600000, ACTION_PAUSE_MS = 2000 };

#define LABEL "swarmbox-request"

static const struct setting settings[] = {
	{ "hetzner-api-token", "HETZNER_API_TOKEN", "AccessToken", SETTING_TEXT, SETTING_SECRET,
	  NULL, "Project-specific Hetzner API token, or @FILE" },
	{ "hetzner-api-url", "HETZNER_API_URL", "APIURL", SETTING_TEXT, 0,
	  "https://api.hetzner.cloud", "Address of the API" },
	{ "hetzner-disable-public-ipv4", "HETZNER_DISABLE_PUBLIC_IPV4", "DisablePublic4",
	  SETTING_FLAG, 0, NULL, "Give the server only an IPv6 address" },
	{ "hetzner-existing-key-id", "HETZNER_EXISTING_KEY_ID", "KeyID", SETTING_NUMBER, 0, NULL,
	  "Id of an SSH key in the project (default: a new key)" },
	{ "hetzner-existing-key-path", "HETZNER_EXISTING_KEY_PATH", "SSHKey", SETTING_TEXT, 0,
	  NULL, "SSH private key for that id (default: your own keys)" },
	{ "hetzner-image", "HETZNER_IMAGE", "Image", SETTING_TEXT, 0, NULL,
	  "Image (default: the newest Debian)" },
	{ "hetzner-server-location", "HETZNER_LOCATION", "Location", SETTING_TEXT, 0, NULL,
	  "Location (default: the swarm's, or where the type is cheapest)" },
	{ "hetzner-server-type", "HETZNER_TYPE", "Type", SETTING_TEXT, 0, NULL,
	  "Server type (default: the cheapest x86 type on sale)" },
	{ "hetzner-ssh-port", "HETZNER_SSH_PORT", MACHINE_SSH_PORT, SETTING_NUMBER, 0, "22",
	  "SSH port" },
	{ "hetzner-ssh-user", "HETZNER_SSH_USER", MACHINE_SSH_USER, SETTING_TEXT, 0, "root",
	  "SSH user" },
	{ "hetzner-user-data-file", "HETZNER_USER_DATA_FILE", "UserDataFile", SETTING_TEXT, 0, NULL,
	  "File with user data for cloud-init" },
	{ .flag = NULL },
};

static int find_hetzner_key(struct machine *m, struct errmsg *msg)
{
	const char *key = driver_number(m, "KeyID") ? "KeyID" : "OwnKeyID";

	return !driver_number(m, key) ? ERR_NOT_FOUND :
		rest_get(m, rest_target(m, "/ssh_keys", key), NULL, msg);
}

static int choose_hetzner(struct machine *m, struct errmsg *msg)
{
	int err = driver_check_files(m, "SSHKey", msg);

	if (err == 0)
		err = hetzner_choice_check(m, msg);
	if (err < 0 || !driver_number(m, "KeyID"))
		return err;
	err = find_hetzner_key(m, msg);
	return err != ERR_NOT_FOUND ? err :
		driver_refuse(m, "KeyID", msg, "the project has no such SSH key");
}

/* ---- key and server ------------------------------------------------------------------------ */

/* Finds the server or key with the machine's name; list: "servers" or "ssh_keys". *found = NULL:
 * there is no such object. */
static int find_named_object(struct machine *m, const char *list, const struct tree **found,
			     struct errmsg *msg)
{
	const struct tree *first = NULL;
	int err = rest_list(m, arena_printf(m->arena, "/%s?name=%s", list, call_encode(m, m->name)),
		list, &first, msg);

	/* Compare the name, in case the server ignores the query. */
	*found = rest_find(first, "name", m->name);
	return err;
}

/* Waits for the end of the action in an answer. ERR_FULL: it has failed for lack of capacity;
 * ERR_INVALID: for another reason. */
static int wait_for_action(struct machine *m, const struct tree *answer, struct errmsg *msg)
{
	uint64_t until_ms = m->world->now_ms(m->world) + ACTION_MS;
	const char *target = arena_printf(m->arena, "/actions/%lld",
		(long long)tree_number(answer, "action.id"));

	while (strcmp(tree_text(answer, "action.status"), "running") == 0) {
		struct tree *next = NULL;
		int err;

		if (m->world->now_ms(m->world) >= until_ms)
			return errmsg_set(msg, ERR_TIMEOUT, "Hetzner has not finished %s after %d "
				"minutes", tree_text(answer, "action.command"), ACTION_MS / 60000);
		if (m->world->wait(m->world, ACTION_PAUSE_MS))
			return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
		err = rest_get(m, target, &next, msg);
		if (err < 0 && err != ERR_NOT_FOUND)	/* a new action may be unknown, too */
			return err;
		answer = tree_find(next, "action") ? next : answer;
	}
	if (strcmp(tree_text(answer, "action.status"), "error") != 0)
		return 0;
	const char *code = tree_text(answer, "action.error.code");
	const char *text = tree_text(answer, "action.error.message");

	return errmsg_set(msg, call_is_sold_out(code, text) ? ERR_FULL : ERR_INVALID,
		"Hetzner: %s has failed: %s (%s)", tree_text(answer, "action.command"), text, code);
}

static int request_hetzner_key(struct machine *m, struct errmsg *msg)
{
	return rest_request_key(m, "/ssh_keys", "OwnKeyID", "OwnKeyIDPending", msg);
}

static int search_hetzner_key(struct machine *m, struct errmsg *msg)
{
	const struct tree *found;
	const char *text;
	int err = cloud_public_key(m, &text, msg);

	if (err == 0)
		err = find_named_object(m, "ssh_keys", &found, msg);
	if (err < 0)
		return err;
	if (cloud_is_same_key(tree_text(found, "public_key"), text))
		rest_take_id(m, "OwnKeyID", found);
	return driver_number(m, "OwnKeyID") ? 0 : ERR_NOT_FOUND;
}

static int delete_hetzner_key(struct machine *m, struct errmsg *msg)
{
	return rest_send(m, (struct call){ .method = "DELETE",
		.url = rest_target(m, "/ssh_keys", "OwnKeyID") }, NULL, msg);
}

static int write_hetzner_server(struct machine *m, struct tree *body, struct errmsg *msg)
{
	const char *data;
	int err = driver_user_data(m, &data, msg);

	if (err < 0)
		return err;
	tree_set_text(m->arena, body, "name", m->name);
	tree_set_text(m->arena, body, "server_type", driver_text(m, HETZNER_CHOSEN_TYPE));
	tree_set_text(m->arena, body, "image", driver_text(m, "Image"));
	tree_set_text(m->arena, body, "location", driver_text(m, HETZNER_CHOSEN_LOCATION));
	tree_set_only(m->arena, body, "ssh_keys", tree_find(m->config, driver_number(m, "KeyID") ?
		"Driver.KeyID" : "Driver.OwnKeyID"));
	if (driver_flag(m, "DisablePublic4")) {
		tree_set_bool(m->arena, body, "public_net.enable_ipv4", 0);
		tree_set_bool(m->arena, body, "public_net.enable_ipv6", 1);
	}
	tree_set_text(m->arena, body, "user_data", data);
	tree_set_text(m->arena, body, "labels." LABEL, cloud_request_token(m, "RequestID"));
	return 0;
}

static int request_hetzner_server(struct machine *m, struct errmsg *msg)
{
	struct tree *body = tree_new(m->arena), *answer = NULL;
	int err = write_hetzner_server(m, body, msg);

	if (err < 0)
		return err;
	err = rest_send(m, (struct call){ .method = "POST", .url = "/servers", .body = body,
					  .pending = "ServerIDPending" }, &answer, msg);
	rest_take_id(m, "ServerID", tree_find(answer, "server"));
	if (tree_number(answer, "action.id") > 0)
		driver_set_number(m, "ActionID", tree_number(answer, "action.id"));
	return driver_name_settings(m, (const char *const[]){ "Image", "Type", "Location", NULL },
		err, msg);
}

static int search_hetzner_server(struct machine *m, struct errmsg *msg)
{
	const struct tree *found;
	int err = find_named_object(m, "servers", &found, msg);

	if (err < 0)
		return err;
	/* The first release has neither a RequestID nor the label. */
	if (strcmp(tree_text(found, "labels." LABEL), driver_text(m, "RequestID")) == 0)
		rest_take_id(m, "ServerID", found);
	return driver_number(m, "ServerID") ? 0 : ERR_NOT_FOUND;
}

static int delete_hetzner_server(struct machine *m, struct errmsg *msg)
{
	struct tree *answer = NULL;
	int err = rest_send(m, (struct call){ .method = "DELETE",
		.url = rest_target(m, "/servers", "ServerID") }, &answer, msg);

	return err < 0 ? err : wait_for_action(m, answer, msg);
}

/* ---- the driver -------------------------------------------------------------------------- */

static int check_hetzner(struct machine *m, struct errmsg *msg)
{
	const struct cloud *cloud = m->driver->cloud;
	const struct tree *found = NULL;
	const char *list = "servers";
	int err = cloud_may_exist(m, &cloud->server) ? 0 : find_named_object(m, list, &found, msg);

	if (err == 0 && !found && !driver_number(m, "KeyID") && !cloud_may_exist(m, &cloud->key)) {
		list = "ssh_keys";
		err = find_named_object(m, list, &found, msg);
	}
	return err < 0 || !found ? err :
		errmsg_set(msg, ERR_EXISTS, "Hetzner already has \"%s\" in its %s", m->name, list);
}

/* Waits for the action that creates the server: only that tells why a server does not start. */
static int wait_for_creation(struct machine *m, struct errmsg *msg)
{
	struct tree *known = tree_new(m->arena);
	int err;

	if (!driver_number(m, "ActionID"))
		return 0;
	tree_set_number(m->arena, known, "action.id", driver_number(m, "ActionID"));
	tree_set_text(m->arena, known, "action.status", "running");
	tree_set_text(m->arena, known, "action.command", "create_server");
	err = wait_for_action(m, known, msg);
	tree_remove(m->config, "Driver.ActionID");
	return driver_name_settings(m, (const char *const[]){ "Image", "Type", "Location", NULL },
		err, msg);
}

/* Orders the best offer that is not refused, unless an earlier command's order has made a server.
 * ERR_FULL: Hetzner refuses that offer, too. */
static int order_best_offer(struct machine *m, const struct hetzner_refusals *refusals,
			    struct errmsg *msg)
{
	const struct cloud_object *server = &m->driver->cloud->server;
	int err = cloud_settle(m, server, msg);

	if (err == 0 && !cloud_has_id(m, server))
		err = hetzner_choice_next(m, refusals, msg);
	if (err == 0)
		err = cloud_create(m, server, msg);
	if (err < 0)
		return err;
	machine_say(m, "Server %lld is starting...", (long long)driver_number(m, "ServerID"));
	return wait_for_creation(m, msg);
}

/* hetzner_choice_next ends the loop when nothing is left, or the refusals are full. */
static int order_until_accepted(struct machine *m, struct errmsg *msg)
{
	struct hetzner_refusals refusals = {};

	for (;;) {
		int err = order_best_offer(m, &refusals, msg);

		if (err != ERR_FULL || refusals.count == HETZNER_REFUSALS_MAX)
			return err;
		machine_say(m, "%s", msg->text);
		refusals.items[refusals.count++] = (struct hetzner_refusal){
			.type = driver_text(m, HETZNER_CHOSEN_TYPE),
			.location = driver_text(m, HETZNER_CHOSEN_LOCATION),
			.reason = arena_str(m->arena, slice_of(msg->text)),
		};
		/* An action that fails may leave a server, which has the name. */
		err = cloud_delete(m, &m->driver->cloud->server, msg);
		if (err < 0)
			return err;
	}
}

static int create_hetzner(struct machine *m, struct errmsg *msg)
{
	const struct cloud *cloud = m->driver->cloud;
	int err = driver_number(m, "KeyID") ? machine_copy_key(m, driver_text(m, "SSHKey"), msg) :
		cloud_create(m, &cloud->key, msg);

	/* A server with a key that is not known everywhere yet would be refused. */
	if (err == 0 && !driver_number(m, "KeyID") && !cloud_has_id(m, &cloud->server))
		err = cloud_insist(m, find_hetzner_key, msg);
	if (err == 0)
		err = order_until_accepted(m, msg);
	if (err < 0)
		return err;
	/* Scripts read the server's type with `inspect`. */
	if (*driver_text(m, HETZNER_CHOSEN_TYPE))
		driver_set_text(m, "Type", driver_text(m, HETZNER_CHOSEN_TYPE));
	return cloud_wait(m, m->driver->state, msg);
}

static int act_on_hetzner(struct machine *m, enum driver_act act, struct errmsg *msg)
{
	static const char *const names[] = {
		[DRIVER_START] = "poweron", [DRIVER_STOP] = "shutdown", [DRIVER_KILL] = "poweroff",
		[DRIVER_RESTART] = "reboot",
	};
	struct tree *answer = NULL;
	int err = rest_send(m, (struct call){ .method = "POST", .url = arena_printf(m->arena,
		"%s/actions/%s", rest_target(m, "/servers", "ServerID"), names[act]) }, &answer,
		msg);

	return err < 0 ? err : wait_for_action(m, answer, msg);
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
		{ "migrating", MACHINE_STARTING }, { "deleting", MACHINE_STOPPING },
	};
	struct tree *answer = NULL;
	const char *status, *address;
	struct ip_subnet own;
	int err;

	/* `ls` and `ip` work without the token, which may not be saved. */
	if (driver_lacks_secret(m, "AccessToken"))
		return driver_dial(m, state);
	err = rest_get(m, rest_target(m, "/servers", "ServerID"), &answer, msg);
	if (err < 0)
		return err;
	*state = MACHINE_ERROR;
	status = tree_text(answer, "server.status");
	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++)
		if (strcmp(states[i].status, status) == 0)
			*state = states[i].state;
	address = tree_text(answer, "server.public_net.ipv4.ip");
	if (*address)
		return driver_take_address(m, address, "Hetzner's public_net.ipv4.ip", msg);
	/* A server gets a /64, and has the first address in it. */
	if (ipv6_parse_subnet(slice_of(tree_text(answer, "server.public_net.ipv6.ip")), &own) == 0)
		driver_set_text(m, MACHINE_ADDRESS,
				ip_format(ip_in_network(&own, 1),
					  arena_new(m->arena, IP_TEXT_MAX)));
	return 0;
}

static const struct cloud hetzner = {
	.name = "Hetzner",
	.server = { "server", "ServerID", "ServerIDPending", request_hetzner_server,
		    search_hetzner_server, delete_hetzner_server, NULL, NULL },
	.key = { "SSH key", "OwnKeyID", "OwnKeyIDPending", request_hetzner_key, search_hetzner_key,
		 delete_hetzner_key, NULL, NULL },
	.choose = choose_hetzner, .find_key = find_hetzner_key, .secret = rest_secret,
	/* A project has 3,600 requests, and regains one each second. Others may need some. */
	.rate_limit = { "hetzner", 600, 1000 }, .is_placed_by_order = true,
	.prefix = "/v1", .next_page = "meta.pagination.next_page", .page_size = 50,
};

const struct driver driver_hetzner = {
	.name = "hetzner", .settings = settings, .check = check_hetzner,
	.create = create_hetzner, .remove = cloud_remove, .act = act_on_hetzner,
	.state = get_hetzner_state, .cloud = &hetzner,
};
