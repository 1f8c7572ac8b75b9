/*
 * The driver `digitalocean`: droplets, with DigitalOcean's API version 2. The config has
 * docker-machine's members. After a request without an answer (cloud.h), the droplet is found by
 * its name, which no other droplet had before, and the key by its text.
 */
#include <string.h>

#include "applets/machine/rest.h"
#include "base/ip.h"

enum { UNLOCK_TRIES = 100, UNLOCK_PAUSE_MS = 3000 };

static const struct setting settings[] = {
	{ "digitalocean-access-token", "DIGITALOCEAN_ACCESS_TOKEN", "AccessToken", SETTING_TEXT,
	  SETTING_SECRET, NULL, "Digital Ocean access token, or @FILE" },
	{ "digitalocean-api-url", "DIGITALOCEAN_API_URL", "APIURL", SETTING_TEXT, 0,
	  "https://api.digitalocean.com", "Address of the API" },
	{ "digitalocean-backups", "DIGITALOCEAN_BACKUPS", "Backups", SETTING_FLAG, 0, NULL,
	  "Enable backups for the droplet" },
	{ "digitalocean-image", "DIGITALOCEAN_IMAGE", "Image", SETTING_TEXT, 0, NULL,
	  "Digital Ocean image (default: the newest Debian)" },
	{ "digitalocean-ipv6", "DIGITALOCEAN_IPV6", "IPv6", SETTING_FLAG, 0, NULL,
	  "Enable IPv6 for the droplet" },
	{ "digitalocean-monitoring", "DIGITALOCEAN_MONITORING", "Monitoring", SETTING_FLAG, 0, NULL,
	  "Enable monitoring for the droplet" },
	{ "digitalocean-private-networking", "DIGITALOCEAN_PRIVATE_NETWORKING", "PrivateNetworking",
	  SETTING_FLAG, 0, NULL, "No effect: each droplet is in its region's default VPC" },
	{ "digitalocean-region", "DIGITALOCEAN_REGION", "Region", SETTING_TEXT, 0, "nyc3",
	  "Digital Ocean region" },
	{ "digitalocean-size", "DIGITALOCEAN_SIZE", "Size", SETTING_TEXT, 0, "s-1vcpu-1gb",
	  "Digital Ocean size" },
	{ "digitalocean-ssh-key-fingerprint", "DIGITALOCEAN_SSH_KEY_FINGERPRINT",
	  "SSHKeyFingerprint", SETTING_TEXT, SETTING_FIXED, NULL,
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

/* ---- region, size and image ---------------------------------------------------------------- */

/* Refuses the size, and names those that the region sells with at least as much memory. */
static int refuse_droplet_size(struct machine *m, const struct tree *region, struct errmsg *msg)
{
	const struct tree *sizes, *wanted;
	struct rest_offers offers = { .count = 0 };
	int err = rest_list(m, "/sizes", "sizes", &sizes, msg);

	if (err < 0)
		return err;
	wanted = rest_find(sizes, "slug", driver_text(m, "Size"));
	for (const struct tree *t = sizes; t; t = t->next)
		if (tree_is_true(t, "available") &&
		    rest_find(tree_items(region, "sizes"), "", tree_text(t, "slug")) &&
		    tree_number(t, "memory") >= tree_number(wanted, "memory"))
			rest_offer(&offers, tree_text(t, "slug"),
				rest_hundredths(t, "price_monthly"));
	return driver_refuse(m, "Size", msg, "%s. On sale in %s, in dollars: %s",
		wanted ? "DigitalOcean does not sell it there now" :
			 "DigitalOcean has no such size",
		driver_text(m, "Region"), rest_offers_text(m, &offers));
}

static int check_region_and_size(struct machine *m, struct errmsg *msg)
{
	const struct tree *regions, *region;
	const char *open = "";
	int err = rest_list(m, "/regions", "regions", &regions, msg);

	if (err < 0)
		return err;
	region = rest_find(regions, "slug", driver_text(m, "Region"));
	if (tree_is_true(region, "available"))
		return rest_find(tree_items(region, "sizes"), "", driver_text(m, "Size")) ? 0 :
			refuse_droplet_size(m, region, msg);
	for (const struct tree *t = regions; t && strlen(open) < ERRMSG_MAX; t = t->next)
		if (tree_is_true(t, "available"))
			open = arena_printf(m->arena, "%s %s", open, tree_text(t, "slug"));
	return driver_refuse(m, "Region", msg, "%s. Its regions are:%s", region ?
		"DigitalOcean creates no droplets there now" : "DigitalOcean has no such region",
		open);
}

/* Finds the newest Debian that is not retired; *slug = "" if there is no Debian. */
static int find_droplet_debian(struct machine *m, const char **slug, struct errmsg *msg)
{
	const struct tree *images = NULL;
	int err = rest_list(m, "/images?type=distribution", "images", &images, msg);

	*slug = "";
	for (const struct tree *t = images; t; t = t->next)
		if (strcmp(tree_text(t, "status"), "available") == 0 &&
		    rest_debian_version(tree_text(t, "slug"), "-x64") >
		    rest_debian_version(*slug, "-x64"))
			*slug = tree_text(t, "slug");
	return err;
}

static int check_droplet_image(struct machine *m, struct errmsg *msg)
{
	struct tree *answer = NULL;
	const char *status, *debian;
	int err = rest_get(m, arena_printf(m->arena, "/images/%s",
		call_encode(m, driver_text(m, "Image"))), &answer, msg);

	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	status = tree_text(answer, "image.status");
	if (err < 0 || strcmp(status, "retired") == 0 || strcmp(status, "deleted") == 0) {
		(void)find_droplet_debian(m, &debian, NULL);	/* it only adds advice */
		return driver_refuse(m, "Image", msg, "DigitalOcean %s%s%s", err < 0 ?
			"has no such image" : "has retired that image",
			*debian ? ". Its newest Debian is " : "", debian);
	}
	if (!tree_is_true(answer, "image.public") && tree_items(answer, "image.regions") &&
	    !rest_find(tree_items(answer, "image.regions"), "", driver_text(m, "Region")))
		return driver_refuse(m, "Image", msg, "it is not in %s: transfer it there, or "
			"change --digitalocean-region", driver_text(m, "Region"));
	return 0;
}

static int choose_droplet_image(struct machine *m, struct errmsg *msg)
{
	const char *debian;
	int err;

	if (*driver_text(m, "Image"))
		return check_droplet_image(m, msg);
	err = find_droplet_debian(m, &debian, msg);
	driver_set_text(m, "Image", debian);
	return err < 0 || *debian ? err : errmsg_set(msg, ERR_INVALID, "DigitalOcean lists no "
		"Debian: name an image with --digitalocean-image");
}

/* ---- SSH key ----------------------------------------------------------------------------- */

static int has_fingerprint(const struct machine *m)
{
	return *driver_text(m, "SSHKeyFingerprint") != 0;
}

static int find_borrowed_key(struct machine *m, struct errmsg *msg)
{
	struct tree *answer = NULL;
	int err = rest_get(m, arena_printf(m->arena, "/account/keys/%s",
		call_encode(m, driver_text(m, "SSHKeyFingerprint"))), &answer, msg);

	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	rest_take_id(m, "SSHKeyID", tree_find(answer, "ssh_key"));
	return err == 0 && driver_number(m, "SSHKeyID") ? 0 :
		driver_refuse(m, "SSHKeyFingerprint", msg, "the account has no such SSH key");
}

static int request_account_key(struct machine *m, struct errmsg *msg)
{
	return rest_request_key(m, "/account/keys", "SSHKeyID", "SSHKeyPending", msg);
}

static int search_account_key(struct machine *m, struct errmsg *msg)
{
	/* DigitalOcean answers 10 requests for this list in a minute. */
	static const struct rate_limit limit = { "digitalocean-keys", 3, 10000 };
	const struct tree *keys;
	const char *text;
	int err = cloud_public_key(m, &text, msg);

	if (err == 0)
		err = rest_list_paced(m, "/account/keys", "ssh_keys", &limit, &keys, msg);
	if (err < 0)
		return err;
	for (; keys; keys = keys->next)
		if (cloud_is_same_key(tree_text(keys, "public_key"), text))
			rest_take_id(m, "SSHKeyID", keys);
	return driver_number(m, "SSHKeyID") ? 0 : ERR_NOT_FOUND;
}

static int find_droplet_key(struct machine *m, struct errmsg *msg)
{
	return !driver_number(m, "SSHKeyID") ? ERR_NOT_FOUND :
		rest_get(m, rest_target(m, "/account/keys", "SSHKeyID"), NULL, msg);
}

static int delete_account_key(struct machine *m, struct errmsg *msg)
{
	return rest_send(m, (struct call){ .method = "DELETE",
		.url = rest_target(m, "/account/keys", "SSHKeyID") }, NULL, msg);
}

/* ---- droplet ----------------------------------------------------------------------------- */

static const char *droplet_target(struct machine *m)
{
	return rest_target(m, "/droplets", "DropletID");
}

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

static int request_droplet(struct machine *m, struct errmsg *msg)
{
	struct tree *body = tree_new(m->arena), *answer = NULL;
	struct errmsg now = { { 0 } };
	int err = write_droplet(m, body, msg);

	if (err < 0)
		return err;
	/* For the search: `create --resume` may change Size. */
	driver_set_text(m, "OrderedSize", driver_text(m, "Size"));
	err = rest_send(m, (struct call){ .method = "POST", .url = "/droplets", .body = body,
					  .pending = "DropletPending" }, &answer, msg);
	rest_take_id(m, "DropletID", tree_find(answer, "droplet"));
	/* The size may have sold out since the check. */
	if (err == ERR_INVALID && check_region_and_size(m, &now) == ERR_INVALID)
		return errmsg_set(msg, err, "%s", now.text);
	return driver_name_settings(m, (const char *const[]){ "Image", "Size", "Region", NULL },
		err, msg);
}

/* Finds the droplet with the machine's name; *found = NULL if there is no such droplet. Droplets
 * with a GPU have a list of their own, which the size selects. */
static int find_named_droplet(struct machine *m, const char *size, const struct tree **found,
			      struct errmsg *msg)
{
	const char *type = slice_has_prefix(slice_of(size), "gpu-") ? "&type=gpus" : "";
	const struct tree *droplets = NULL;
	int err = rest_list(m, arena_printf(m->arena, "/droplets?name=%s%s",
		call_encode(m, m->name), type), "droplets", &droplets, msg);

	*found = rest_find(droplets, "name", m->name);
	return err;
}

static int search_droplet(struct machine *m, struct errmsg *msg)
{
	/* The first release has no OrderedSize. */
	const char *size = driver_text(m, *driver_text(m, "OrderedSize") ? "OrderedSize" : "Size");
	const struct tree *found;
	int err = find_named_droplet(m, size, &found, msg);

	if (err < 0 || !found)
		return err < 0 ? err : ERR_NOT_FOUND;
	if (rest_find(found->next, "name", m->name))
		return errmsg_set(msg, ERR_AMBIGUOUS, "DigitalOcean has several droplets \"%s\": "
			"rename those that belong to others", m->name);
	rest_take_id(m, "DropletID", found);
	return driver_number(m, "DropletID") ? 0 :
		errmsg_set(msg, ERR_CORRUPT, "DigitalOcean: its list has a droplet without an id");
}

/* While an event is pending, such as its creation, a droplet answers 422. */
static int delete_droplet(struct machine *m, struct errmsg *msg)
{
	return rest_send(m, (struct call){ .method = "DELETE", .url = droplet_target(m),
					   .busy_status = 422 }, NULL, msg);
}

/* ---- the driver -------------------------------------------------------------------------- */

static int choose_droplet(struct machine *m, struct errmsg *msg)
{
	int err;

	if (!has_fingerprint(m) && *driver_text(m, "SSHKey"))
		return errmsg_set(msg, ERR_INVALID, "--digitalocean-ssh-key-path needs "
			"--digitalocean-ssh-key-fingerprint");
	err = driver_check_files(m, "SSHKey", msg);
	if (err == 0)
		err = check_region_and_size(m, msg);
	if (err == 0)
		err = choose_droplet_image(m, msg);
	return err < 0 || !has_fingerprint(m) ? err : find_borrowed_key(m, msg);
}

static int check_digitalocean(struct machine *m, struct errmsg *msg)
{
	const struct tree *found;
	int err;

	if (cloud_may_exist(m, &m->driver->cloud->server))
		return 0;
	err = find_named_droplet(m, driver_text(m, "Size"), &found, msg);
	return err < 0 || !found ? err : errmsg_set(msg, ERR_EXISTS, "DigitalOcean already has a "
		"droplet \"%s\"", m->name);
}

static int create_digitalocean(struct machine *m, struct errmsg *msg)
{
	const struct cloud *cloud = m->driver->cloud;
	int err = has_fingerprint(m) ? machine_copy_key(m, driver_text(m, "SSHKey"), msg) :
		cloud_create(m, &cloud->key, msg);

	/* A droplet with a key that is not known everywhere yet would be refused. */
	if (err == 0 && !has_fingerprint(m) && !cloud_has_id(m, &cloud->server))
		err = cloud_insist(m, find_droplet_key, msg);
	if (err == 0)
		err = cloud_create(m, &cloud->server, msg);
	if (err < 0)
		return err;
	machine_say(m, "Droplet %lld is starting...", (long long)driver_number(m, "DropletID"));
	return cloud_wait(m, m->driver->state, msg);
}

/* A droplet is locked while an event is pending, and then refuses another. */
static int wait_until_unlocked(struct machine *m, struct errmsg *msg)
{
	for (int i = 0; i < UNLOCK_TRIES; i++) {
		struct tree *answer = NULL;
		int err = rest_get(m, droplet_target(m), &answer, msg);

		if (err < 0 || !tree_is_true(answer, "droplet.locked"))
			return err;
		if (m->world->wait(m->world, UNLOCK_PAUSE_MS))
			return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
	}
	return errmsg_set(msg, ERR_LOCKED, "DigitalOcean keeps the droplet locked");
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
	int err = wait_until_unlocked(m, msg);

	tree_set_text(m->arena, body, "type", types[act]);
	return err < 0 ? err : rest_send(m, (struct call){ .method = "POST", .body = body,
		.url = arena_printf(m->arena, "%s/actions", droplet_target(m)) }, NULL, msg);
}

/* An answer has vpc_uuid only if the token may read VPCs. A droplet never changes its VPC, so a
 * known id stays. */
static void take_private_network(struct machine *m, const struct tree *droplet)
{
	const struct tree *network = rest_find(tree_items(droplet, "networks.v4"), "type",
		"private");
	const char *address = tree_text(network, "ip_address");

	if (ip_parse(slice_of(address), &(struct ip){ 0 }) == 0)
		driver_set_text(m, DRIVER_PRIVATE_ADDRESS, address);
	if (*tree_text(droplet, "vpc_uuid"))
		driver_set_text(m, DRIVER_PRIVATE_NETWORK, tree_text(droplet, "vpc_uuid"));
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

	/* `ls` and `ip` work without the token, which may not be saved. */
	if (driver_lacks_secret(m, "AccessToken"))
		return driver_dial(m, state);
	err = rest_get(m, droplet_target(m), &answer, msg);
	if (err < 0)
		return err;
	*state = MACHINE_ERROR;
	status = tree_text(answer, "droplet.status");
	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++)
		if (strcmp(states[i].status, status) == 0)
			*state = states[i].state;
	take_private_network(m, tree_find(answer, "droplet"));
	return take_droplet_address(m, tree_find(answer, "droplet"), msg);
}

static const struct cloud digitalocean = {
	.name = "DigitalOcean",
	.server = { "droplet", "DropletID", "DropletPending", request_droplet, search_droplet,
		    delete_droplet, NULL, NULL },
	.key = { "SSH key", "SSHKeyID", "SSHKeyPending", request_account_key, search_account_key,
		 delete_account_key, has_fingerprint, MACHINE_SSH_KEY },
	.choose = choose_droplet, .find_key = find_droplet_key, .secret = rest_secret,
	/* The limits are 250 requests in a minute, and 5,000 in an hour. */
	.rate_limit = { "digitalocean", 140, 750 },
	.prefix = "/v2", .next_page = "links.pages.next", .page_size = 200,
};

const struct driver driver_digitalocean = {
	.name = "digitalocean", .settings = settings, .check = check_digitalocean,
	.create = create_digitalocean, .remove = cloud_remove, .act = act_on_droplet,
	.state = get_droplet_state, .cloud = &digitalocean,
};
