/*
 * The driver `digitalocean`: droplets, with DigitalOcean's API version 2. The config has
 * docker-machine's members, and DropletPending: 1 while a request to create the droplet may have
 * arrived without an answer. Then, and only then, the droplet is found by its name.
 */
#include <string.h>

#include "applets/machine/call.h"
#include "applets/machine/driver.h"

enum { PAGE_SIZE = 200, PAGES_MAX = 50 };

static const struct setting settings[] = {
	{ "digitalocean-access-token", "DIGITALOCEAN_ACCESS_TOKEN", "AccessToken", SETTING_TEXT,
	  SETTING_SECRET, NULL, "Digital Ocean access token, or @FILE" },
	{ "digitalocean-api-url", "DIGITALOCEAN_API_URL", "APIURL", SETTING_TEXT, 0,
	  "https://api.digitalocean.com", "Address of the API" },
	{ "digitalocean-backups", "DIGITALOCEAN_BACKUPS", "Backups", SETTING_FLAG, 0, NULL,
	  "Enable backups for the droplet" },
	{ "digitalocean-image", "DIGITALOCEAN_IMAGE", "Image", SETTING_TEXT, 0, "debian-13-x64",
	  "Digital Ocean image" },
	{ "digitalocean-ipv6", "DIGITALOCEAN_IPV6", "IPv6", SETTING_FLAG, 0, NULL,
	  "Enable IPv6 for the droplet" },
	{ "digitalocean-monitoring", "DIGITALOCEAN_MONITORING", "Monitoring", SETTING_FLAG, 0, NULL,
	  "Enable monitoring for the droplet" },
	{ "digitalocean-private-networking", "DIGITALOCEAN_PRIVATE_NETWORKING", "PrivateNetworking",
	  SETTING_FLAG, 0, NULL, "Enable private networking for the droplet" },
	{ "digitalocean-region", "DIGITALOCEAN_REGION", "Region", SETTING_TEXT, 0, "nyc3",
	  "Digital Ocean region" },
	{ "digitalocean-size", "DIGITALOCEAN_SIZE", "Size", SETTING_TEXT, 0, "s-1vcpu-1gb",
	  "Digital Ocean size" },
	{ "digitalocean-ssh-key-fingerprint", "DIGITALOCEAN_SSH_KEY_FINGERPRINT",
	  "SSHKeyFingerprint", SETTING_TEXT, 0, NULL,
	  "Fingerprint of an SSH key in the account (default: a new key)" },
	{ "digitalocean-ssh-key-path", "DIGITALOCEAN_SSH_KEY_PATH", "SSHKey", SETTING_TEXT, 0, NULL,
	  "SSH private key for that fingerprint (default: your own keys)" },
	{ "digitalocean-ssh-port", "DIGITALOCEAN_SSH_PORT", MACHINE_SSH_PORT, SETTING_NUMBER, 0,
	  "22", "SSH port" },
	{ "digitalocean-ssh-user", "DIGITALOCEAN_SSH_USER", MACHINE_SSH_USER, SETTING_TEXT, 0,
	  "root", "SSH user" },
	{ "digitalocean-tags", "DIGITALOCEAN_TAGS", "Tags", SETTING_WORDS, 0, NULL,
	  "Tags of the droplet, separated by commas" },
	{ "digitalocean-userdata", "DIGITALOCEAN_USERDATA", "UserDataFile", SETTING_TEXT, 0, NULL,
	  "File with user data for cloud-init" },
	{ .flag = NULL },
};

/* ---- requests ---------------------------------------------------------------------------- */

/* Sends a request; target: "/v2/regions". */
static int ask_droplets(struct machine *m, const char *method, const char *target,
			const struct tree *body, struct tree **answer, struct errmsg *msg)
{
	struct call c = { .provider = "DigitalOcean", .method = method, .body = body };
	int err = driver_secret(m, "AccessToken", &c.token, msg);

	c.url = arena_printf(m->arena, "%s%s", driver_text_or_default(m, "APIURL"), target);
	return err < 0 ? err : call_provider(m, &c, answer, msg);
}

/* An element of a list: { "/v2/droplets", "droplets", "name", "shop" }. */
struct search {
	const char *target, *member, *key, *value;
};

/* Searches all pages of the list. ERR_NOT_FOUND: only if the whole list lacks the element. */
static int search_pages(struct machine *m, const struct search *s, const struct tree **found,
		       struct errmsg *msg)
{
	for (int page = 1; page <= PAGES_MAX; page++) {
		struct tree *answer = NULL;
		const struct tree *items;
		int err = ask_droplets(m, "GET", arena_printf(m->arena, "%s?per_page=%d&page=%d",
			s->target, PAGE_SIZE, page), NULL, &answer, msg);

		if (err < 0)
			return err == ERR_NOT_FOUND ? ERR_INVALID : err;
		items = tree_find(answer, s->member);
		if (!items)
			return errmsg_set(msg, ERR_CORRUPT, "DigitalOcean: its answer has no %s",
				s->member);
		for (const struct tree *t = items->first; t; t = t->next)
			if (strcmp(tree_text(t, s->key), s->value) == 0) {
				*found = t;
				return 0;
			}
		/* The address there is not used: it could lead the token elsewhere. */
		if (!*tree_text(answer, "links.pages.next"))
			return errmsg_set(msg, ERR_NOT_FOUND, "DigitalOcean has no \"%s\" in %s",
				s->value, s->member);
	}
	return errmsg_set(msg, ERR_LIMIT, "DigitalOcean has more than %d %s: cannot search them",
		PAGES_MAX * PAGE_SIZE, s->member);
}

static int find_droplet(struct machine *m, const struct tree **found, struct errmsg *msg)
{
	const struct search s = { "/v2/droplets", "droplets", "name", m->name };

	return search_pages(m, &s, found, msg);
}

static int find_account_key(struct machine *m, const char *text, const struct tree **found,
			    struct errmsg *msg)
{
	const struct search s = { "/v2/account/keys", "ssh_keys", "public_key", text };

	return search_pages(m, &s, found, msg);
}

/* Stores the id of something that was created. */
static int store_new_id(struct machine *m, const char *key, const struct tree *object,
		   struct errmsg *msg)
{
	int64_t id = tree_number(object, "id");

	if (id <= 0)
		return errmsg_set(msg, ERR_CORRUPT, "DigitalOcean: its answer has no id for %s",
				  key);
	driver_set_number(m, key, id);
	return machine_save(m, msg);
}

/* ---- SSH key ----------------------------------------------------------------------------- */

static const char *fingerprint_target(struct machine *m)
{
	return arena_printf(m->arena, "/v2/account/keys/%s",
		call_encode(m, driver_text(m, "SSHKeyFingerprint")));
}

static int use_account_key(struct machine *m, struct errmsg *msg)
{
	struct tree *answer = NULL;
	int err = ask_droplets(m, "GET", fingerprint_target(m), NULL, &answer, msg);

	if (err == 0)
		err = store_new_id(m, "SSHKeyID", tree_find(answer, "ssh_key"), msg);
	return err < 0 ? err : machine_copy_key(m, driver_text(m, "SSHKey"), msg);
}

static int create_account_key(struct machine *m, struct errmsg *msg)
{
	struct tree *body = tree_new(m->arena), *answer = NULL;
	const struct tree *key = NULL;
	const char *text;
	int err = machine_make_key(m, &text, msg);

	if (err < 0 || driver_number(m, "SSHKeyID"))
		return err;
	tree_set_text(m->arena, body, "name", m->name);
	tree_set_text(m->arena, body, "public_key", text);
	err = ask_droplets(m, "POST", "/v2/account/keys", body, &answer, msg);
	if (err == 0)
		key = tree_find(answer, "ssh_key");
	else if (find_account_key(m, text, &key, NULL) == 0)
		err = 0;	/* an earlier request has created it */
	return err < 0 ? err : store_new_id(m, "SSHKeyID", key, msg);
}

/* ---- droplet ----------------------------------------------------------------------------- */

static void add_tags(struct machine *m, struct tree *body)
{
	struct slice rest = slice_of(driver_text(m, "Tags"));
	struct strings tags = { arena_array(m->arena, rest.len + 1, sizeof(*tags.items)), 0 };

	while (rest.len)
		tags.items[tags.count++] = arena_str(m->arena, slice_trim(slice_cut(&rest, ',')));
	if (tags.count)
		tree_set_list(m->arena, body, "tags", tags);
}

static int write_droplet(struct machine *m, struct tree *body, struct errmsg *msg)
{
	static const char *const texts[][2] = {
		{ "region", "Region" }, { "size", "Size" }, { "image", "Image" },
	};
	static const char *const flags[][2] = {
		{ "backups", "Backups" }, { "ipv6", "IPv6" }, { "monitoring", "Monitoring" },
		{ "private_networking", "PrivateNetworking" },
	};
	const char *data;
	int err = driver_user_data(m, &data, msg);

	tree_set_text(m->arena, body, "name", m->name);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		tree_set_text(m->arena, body, texts[i][0], driver_text(m, texts[i][1]));
	for (size_t i = 0; i < sizeof(flags) / sizeof(*flags); i++)
		tree_set_bool(m->arena, body, flags[i][0], driver_flag(m, flags[i][1]));
	tree_set_only(m->arena, body, "ssh_keys", tree_find(m->config, "Driver.SSHKeyID"));
	add_tags(m, body);
	if (err == 0)
		tree_set_text(m->arena, body, "user_data", data);
	return err;
}

static int create_droplet(struct machine *m, struct errmsg *msg)
{
	struct tree *body = tree_new(m->arena), *answer = NULL;
	const struct tree *droplet = NULL;
	int err = write_droplet(m, body, msg);

	if (err < 0 || driver_number(m, "DropletID"))
		return err;
	err = driver_number(m, "DropletPending") ? find_droplet(m, &droplet, msg) : ERR_NOT_FOUND;
	if (err != ERR_NOT_FOUND)
		return err < 0 ? err : store_new_id(m, "DropletID", droplet, msg);
	driver_set_number(m, "DropletPending", 1);
	err = machine_save(m, msg);
	if (err < 0)
		return err;
	err = ask_droplets(m, "POST", "/v2/droplets", body, &answer, msg);
	err = driver_name_settings(m, (const char *const[]){ "Image", "Size", "Region", NULL }, err,
		msg);
	if (err == 0)
		droplet = tree_find(answer, "droplet");
	else if (call_may_have_arrived(err) && find_droplet(m, &droplet, NULL) == 0)
		err = 0;
	if (err == 0)
		err = store_new_id(m, "DropletID", droplet, msg);
	if (call_may_have_arrived(err))
		return err;
	driver_set_number(m, "DropletPending", 0);
	if (err == 0)
		return machine_save(m, msg);
	/* The first error counts. */
	(void)machine_save(m, NULL);
	return err;
}

/* ---- the driver -------------------------------------------------------------------------- */

static int check_digitalocean(struct machine *m, struct errmsg *msg)
{
	const struct search region = { "/v2/regions", "regions", "slug", driver_text(m, "Region") };
	int has_key = *driver_text(m, "SSHKeyFingerprint") != 0, err;
	const struct tree *found;

	if (!has_key && *driver_text(m, "SSHKey"))
		return errmsg_set(msg, ERR_INVALID, "--digitalocean-ssh-key-path needs "
			"--digitalocean-ssh-key-fingerprint");
	err = search_pages(m, &region, &found, msg);
	if (err == 0 && has_key) {
		err = ask_droplets(m, "GET", fingerprint_target(m), NULL, NULL, msg);
		if (err == ERR_NOT_FOUND)
			errmsg_set(msg, err, "DigitalOcean has no SSH key with fingerprint %s",
				driver_text(m, "SSHKeyFingerprint"));
	}
	if (err < 0 || driver_number(m, "DropletID") || driver_number(m, "DropletPending"))
		return err;
	err = find_droplet(m, &found, msg);
	return err == 0 ? errmsg_set(msg, ERR_EXISTS, "DigitalOcean already has a droplet \"%s\"",
		m->name) : err == ERR_NOT_FOUND ? 0 : err;
}

static int create_digitalocean(struct machine *m, struct errmsg *msg)
{
	int err = *driver_text(m, "SSHKeyFingerprint") ? use_account_key(m, msg) :
		create_account_key(m, msg);

	if (err == 0)
		err = create_droplet(m, msg);
	if (err < 0)
		return err;
	machine_say(m, "Droplet %lld is starting...", (long long)driver_number(m, "DropletID"));
	return driver_wait(m, MACHINE_RUNNING, msg);
}

/* Deletes "/v2/droplets/ID". What is already gone is no error. */
static int delete_by_id(struct machine *m, const char *folder, int64_t id, struct errmsg *msg)
{
	int err = ask_droplets(m, "DELETE", arena_printf(m->arena, "%s/%lld", folder,
		(long long)id), NULL, NULL, msg);

	return err == ERR_NOT_FOUND ? 0 : err;
}

static int remove_droplet(struct machine *m, struct errmsg *msg)
{
	int64_t id = driver_number(m, "DropletID");
	const struct tree *droplet = NULL;
	int err = 0;

	if (!id && driver_number(m, "DropletPending"))
		err = find_droplet(m, &droplet, msg);
	if (err < 0)
		return err == ERR_NOT_FOUND ? 0 : err;
	id = id ? id : tree_number(droplet, "id");
	return id ? delete_by_id(m, "/v2/droplets", id, msg) : 0;
}

static int remove_account_key(struct machine *m, struct errmsg *msg)
{
	int64_t id = driver_number(m, "SSHKeyID");
	const struct tree *key = NULL;
	const char *text;

	if (*driver_text(m, "SSHKeyFingerprint"))
		return 0;
	/* The request that created the key may have had no answer. */
	if (!id && *driver_text(m, MACHINE_SSH_KEY) && machine_make_key(m, &text, NULL) == 0 &&
	    find_account_key(m, text, &key, NULL) == 0)
		id = tree_number(key, "id");
	return id ? delete_by_id(m, "/v2/account/keys", id, msg) : 0;
}

static int find_droplet_key(struct machine *m, struct errmsg *msg)
{
	int64_t id = driver_number(m, "SSHKeyID");

	return !id ? ERR_NOT_FOUND : ask_droplets(m, "GET", arena_printf(m->arena,
		"/v2/account/keys/%lld", (long long)id), NULL, NULL, msg);
}

static int remove_digitalocean(struct machine *m, struct errmsg *msg)
{
	int err = remove_droplet(m, msg);

	return err < 0 ? err : remove_account_key(m, msg);
}

static int act_on_droplet(struct machine *m, enum driver_act act, struct errmsg *msg)
{
	static const char *const types[] = {
		[DRIVER_START] = "power_on",
		[DRIVER_STOP] = "shutdown",
		[DRIVER_KILL] = "power_off",
		[DRIVER_RESTART] = "reboot",
	};
	struct tree *body = tree_new(m->arena);

	tree_set_text(m->arena, body, "type", types[act]);
	return ask_droplets(m, "POST", arena_printf(m->arena, "/v2/droplets/%lld/actions",
		(long long)driver_number(m, "DropletID")), body, NULL, msg);
}

/* Finds the public address in networks.v4. Until there is one, the machine has no address. */
static int take_droplet_address(struct machine *m, const struct tree *droplet, struct errmsg *msg)
{
	const struct tree *v4 = tree_find(droplet, "networks.v4");

	for (const struct tree *n = v4 ? v4->first : NULL; n; n = n->next)
		if (strcmp(tree_text(n, "type"), "public") == 0)
			return driver_take_address(m, tree_text(n, "ip_address"),
				"DigitalOcean's networks.v4", msg);
	return 0;
}

static int get_droplet_state(struct machine *m, enum machine_state *state, struct errmsg *msg)
{
	static const struct {
		const char *status;
		enum machine_state state;
	} states[] = {
		{ "new", MACHINE_STARTING },
		{ "active", MACHINE_RUNNING },
		{ "off", MACHINE_STOPPED },
		{ "archive", MACHINE_STOPPED },
	};
	struct tree *answer = NULL;
	const char *status;
	int err;

	/* `ls` and `ip` work without the token, which is not saved. */
	if (driver_lacks_secret(m, "AccessToken"))
		return driver_dial(m, state);
	err = ask_droplets(m, "GET", arena_printf(m->arena, "/v2/droplets/%lld",
		(long long)driver_number(m, "DropletID")), NULL, &answer, msg);
	if (err < 0)
		return err;
	*state = MACHINE_ERROR;
	status = tree_text(answer, "droplet.status");
	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++)
		if (strcmp(states[i].status, status) == 0)
			*state = states[i].state;
	return take_droplet_address(m, tree_find(answer, "droplet"), msg);
}

const struct driver driver_digitalocean = {
	.name = "digitalocean", .settings = settings, .check = check_digitalocean,
	.create = create_digitalocean, .remove = remove_digitalocean, .act = act_on_droplet,
	.state = get_droplet_state, .find_key = find_droplet_key, .noun = "droplet",
	.id_key = "DropletID",
};
