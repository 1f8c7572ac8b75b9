/* DigitalOcean for provider.h, after its OpenAPI description. Names of droplets need not be unique,
 * and a droplet with a pending event refuses another with 422. Only ams3 sells GPUs, and
 * a droplet with one is listed only on request. */
#include <string.h>

#include "provider.h"

enum { MINUTE_LIMIT = 250, MINUTE_MS = 60000, HOUR_MS = 3600000, EVENT_MS = 8000 };

static const struct {
	const char *slug, *price;
	int memory;
} droplet_sizes[] = {
	{ "s-2vcpu-4gb", "24.0", 4096 },	  { "s-1vcpu-512mb-10gb", "4.0", 512 },
	{ "s-1vcpu-1gb", "6.0", 1024 },		  { "s-1vcpu-2gb", "12.0", 2048 },
	{ "gpu-h100x1-80gb", "2522.16", 245760 },
};

enum { SIZES = sizeof(droplet_sizes) / sizeof(*droplet_sizes) };

static void refuse_at_ocean(struct provider_call *c, int status, const char *text)
{
	provider_answer(c, status, "{\"id\":\"%s\",\"message\":\"%s\"}",
			status == 404 ? "not_found" : "refused", text);
}

static void miss_at_ocean(struct provider_call *c)
{
	refuse_at_ocean(c, 404, "The resource you were accessing could not be found.");
}

static void answer_ocean_page(struct provider *p, struct provider_call *c, const char *member,
			      struct strings list)
{
	int has_more;
	const char *items = provider_page(
		p, c, list, provider_number(provider_parameter(c, "page")), ",", &has_more);

	provider_answer(c, 200, "{\"%s\":[%s],\"links\":{%s},\"meta\":{\"total\":%u}}", member,
			items, has_more ? "\"pages\":{\"next\":\"https://elsewhere/\"}" : "",
			list.count);
}

static bool has_gpu(const char *size)
{
	return strncmp(size, "gpu-", 4) == 0;
}

static bool is_size_listed(const struct provider *p, const char *size, const char *region)
{
	if (has_gpu(size))
		return strcmp(region, "ams3") == 0;
	return !provider_is_sold_out(p, size, region) || p->weather.is_stock_hidden;
}

static void list_ocean_regions(struct provider *p, struct provider_call *c)
{
	static const char *const slugs[] = { "ams2", "ams3", "nyc3" };
	struct strings list = { NULL, 0 };

	for (size_t i = 0; i < sizeof(slugs) / sizeof(*slugs); i++) {
		const char *sizes = "";

		for (size_t k = 0; k < SIZES; k++)
			if (is_size_listed(p, droplet_sizes[k].slug, slugs[i]))
				sizes = arena_printf(c->arena, "%s%s\"%s\"", sizes,
						     *sizes ? "," : "", droplet_sizes[k].slug);
		provider_append(c, &list,
				arena_printf(c->arena,
					     "{\"slug\":\"%s\",\"available\":%s,\"sizes\":[%s]}",
					     slugs[i], i ? "true" : "false", sizes));
	}
	answer_ocean_page(p, c, "regions", list);
}

static void list_ocean_sizes(struct provider *p, struct provider_call *c)
{
	struct strings list = { NULL, 0 };

	for (size_t i = 0; i < SIZES; i++)
		provider_append(c, &list,
				arena_printf(c->arena,
					     "{\"slug\":\"%s\",\"memory\":%d,\"price_monthly\":%s,"
					     "\"available\":true}",
					     droplet_sizes[i].slug, droplet_sizes[i].memory,
					     droplet_sizes[i].price));
	answer_ocean_page(p, c, "sizes", list);
}

static struct strings write_ocean_images(struct provider *p, struct provider_call *c)
{
	struct strings list = { NULL, 0 };

	provider_append(c, &list, "{\"slug\":\"ubuntu-24-04-x64\",\"status\":\"available\"}");
	provider_append(c, &list, "{\"slug\":\"debian-9-x64\",\"status\":\"available\"}");
	for (int version = p->weather.newest_debian; version >= 13; version--)
		provider_append(
			c, &list,
			arena_printf(c->arena,
				     "{\"slug\":\"debian-%d-x64\",\"status\":\"available\"}",
				     version));
	provider_append(c, &list, "{\"slug\":null,\"status\":\"available\"}");
	return list;
}

/* Returns the image as JSON, or NULL. 555 is a snapshot in ams3. */
static const char *find_ocean_image(struct provider *p, struct provider_call *c, const char *slug)
{
	struct strings list = write_ocean_images(p, c);

	if (strcmp(slug, "555") == 0)
		return "{\"id\":555,\"public\":false,\"regions\":[\"ams3\"],"
		       "\"status\":\"available\"}";
	for (uint32_t i = 0; i < list.count; i++)
		if (strstr(list.items[i], arena_printf(c->arena, "\"%s\"", slug)))
			return list.items[i];
	return NULL;
}

static const char *write_ocean_object(struct provider *p, struct provider_call *c,
				      const struct provider_object *o)
{
	int is_new = !o->has_started && (o->busy_ms > p->now_ms || o->is_doomed);

	if (o->kind == PROVIDER_KEY)
		return arena_printf(c->arena, "{\"id\":%d,\"name\":\"%s\",\"public_key\":\"%s\"}",
				    o->id, o->name, o->text);
	return arena_printf(
		c->arena,
		"{\"id\":%d,\"name\":\"%s\",\"locked\":%s,\"status\":\"%s\",\"networks\":"
		"{\"v4\":[{\"type\":\"%s\",\"ip_address\":\"192.0.2.%d\"}]}}",
		o->id, o->name, o->busy_ms > p->now_ms ? "true" : "false",
		is_new	  ? "new" :
		o->is_off ? "off" :
			    "active",
		is_new ? "private" : "public", o->id);
}

static void list_ocean_objects(struct provider *p, struct provider_call *c, enum provider_kind kind)
{
	const char *name = provider_parameter(c, "name");
	int wants_gpus = strcmp(provider_parameter(c, "type"), "gpus") == 0;
	struct strings list = { NULL, 0 };

	for (const struct provider_object *o = p->objects; o < p->objects + p->object_count; o++)
		if (o->kind == kind && provider_is_listed(p, c, o) &&
		    has_gpu(o->text) == wants_gpus && (!*name || strcmp(name, o->name) == 0))
			provider_append(c, &list, write_ocean_object(p, c, o));
	answer_ocean_page(p, c, kind == PROVIDER_KEY ? "ssh_keys" : "droplets", list);
}

static void create_ocean_key(struct provider *p, struct provider_call *c, const struct tree *body)
{
	const char *text = tree_text(body, "public_key");

	for (const struct provider_object *o = p->objects; o < p->objects + p->object_count; o++)
		if (o->kind == PROVIDER_KEY && !o->is_deleted && strcmp(o->text, text) == 0) {
			refuse_at_ocean(c, 422, "SSH Key is already in use on your account");
			return;
		}
	provider_answer(
		c, 201, "{\"ssh_key\":%s}",
		write_ocean_object(p, c,
				   provider_add(p, PROVIDER_KEY, tree_text(body, "name"), text)));
}

static void create_ocean_droplet(struct provider *p, struct provider_call *c,
				 const struct tree *body)
{
	const struct tree *keys = tree_find(body, "ssh_keys");
	const struct provider_object *key =
		provider_find(p, c, PROVIDER_KEY, tree_number(keys ? keys->first : NULL, ""));

	p->order = arena_str(c->arena, c->request->body);
	if (!find_ocean_image(p, c, tree_text(body, "image"))) {
		refuse_at_ocean(c, 422, "You specified an invalid image for Droplet creation.");
	} else if (provider_is_sold_out(p, tree_text(body, "size"), tree_text(body, "region"))) {
		p->weather.is_stock_hidden = 0;
		refuse_at_ocean(c, 422, "Size is not available in this region.");
	} else if (!key || key->is_deleted) {
		refuse_at_ocean(c, 422, "invalid key identifiers for Droplet creation.");
	} else {
		struct provider_object *o = provider_add(
			p, PROVIDER_SERVER, tree_text(body, "name"), tree_text(body, "size"));

		provider_answer(c, 202, "{\"droplet\":%s}", write_ocean_object(p, c, o));
	}
}

/* Serves GET, DELETE and an action for one object. */
static void serve_ocean_object(struct provider *p, struct provider_call *c, enum provider_kind kind,
			       const char *word, const struct tree *body)
{
	struct provider_object *o =
		provider_find(p, c, kind, strcmp(word, "41:d9") == 0 ? 7 : provider_number(word));

	if (!o || o->is_deleted) {
		miss_at_ocean(c);
	} else if (*c->request->method == 'G') {
		provider_answer(c, 200, "{\"%s\":%s}", kind == PROVIDER_KEY ? "ssh_key" : "droplet",
				write_ocean_object(p, c, o));
	} else if (kind == PROVIDER_SERVER && o->busy_ms > p->now_ms) {
		refuse_at_ocean(c, 422, "Droplet already has a pending event.");
	} else if (*c->request->method == 'D') {
		o->is_deleted = 1;
		provider_answer(c, 204, "%s", "");
	} else {
		o->is_off = strcmp(tree_text(body, "type"), "shutdown") == 0 ||
			    strcmp(tree_text(body, "type"), "power_off") == 0;
		o->has_started = 1;
		o->busy_ms = p->now_ms + EVENT_MS;
		provider_answer(c, 201, "{\"action\":{\"id\":1,\"status\":\"in-progress\"}}");
	}
}

/* Lists the SSH keys. This request has a rate limit of its own. */
static void list_ocean_keys(struct provider *p, struct provider_call *c)
{
	uint64_t *oldest_ms = &p->key_lists_ms[p->key_lists % PROVIDER_KEY_LISTS];

	if (p->key_lists >= PROVIDER_KEY_LISTS && *oldest_ms + MINUTE_MS > p->now_ms) {
		p->throttled++;
		refuse_at_ocean(c, 429, "Too many requests");
		return;
	}
	*oldest_ms = p->now_ms;
	p->key_lists++;
	list_ocean_objects(p, c, PROVIDER_KEY);
}

static void route_ocean_request(struct provider *p, struct provider_call *c)
{
	const struct tree *body = tree_parse(c->arena, c->request->body, NULL);
	const char *word;

	if (provider_is(c, "GET", "/v2/regions", &word))
		list_ocean_regions(p, c);
	else if (provider_is(c, "GET", "/v2/sizes", &word))
		list_ocean_sizes(p, c);
	else if (provider_is(c, "GET", "/v2/images", &word))
		answer_ocean_page(p, c, "images", write_ocean_images(p, c));
	else if (provider_is(c, "GET", "/v2/images/{}", &word) && find_ocean_image(p, c, word))
		provider_answer(c, 200, "{\"image\":%s}", find_ocean_image(p, c, word));
	else if (provider_is(c, "GET", "/v2/account/keys", &word))
		list_ocean_keys(p, c);
	else if (provider_is(c, "GET", "/v2/droplets", &word))
		list_ocean_objects(p, c, PROVIDER_SERVER);
	else if (provider_is(c, "POST", "/v2/account/keys", &word))
		create_ocean_key(p, c, body);
	else if (provider_is(c, "POST", "/v2/droplets", &word))
		create_ocean_droplet(p, c, body);
	else if (provider_is(c, c->request->method, "/v2/account/keys/{}", &word))
		serve_ocean_object(p, c, PROVIDER_KEY, word, body);
	else if (provider_is(c, c->request->method, "/v2/droplets/{}", &word) ||
		 provider_is(c, "POST", "/v2/droplets/{}/actions", &word))
		serve_ocean_object(p, c, PROVIDER_SERVER, word, body);
	else
		miss_at_ocean(c);
}

/* Returns true if `limit` requests were accepted within the last window_ms. */
static bool is_window_full(const struct provider *p, uint32_t limit, uint64_t window_ms)
{
	return p->accepted >= limit &&
	       p->recent_ms[(p->accepted - limit) % PROVIDER_RECENT_MAX] + window_ms > p->now_ms;
}

void provider_digitalocean(struct provider *p, struct provider_call *c, int trouble)
{
	const char *header = c->request->headers;
	int is_over = is_window_full(p, MINUTE_LIMIT, MINUTE_MS) ||
		      is_window_full(p, PROVIDER_RECENT_MAX, HOUR_MS);

	p->throttled += (uint32_t)is_over;
	c->is_other_account = strcmp(header, "Authorization: Bearer other\r\n") == 0;
	if (trouble == 500) {
		refuse_at_ocean(c, 500, "Server Error");
	} else if (trouble || is_over) {
		refuse_at_ocean(c, 429, "Too many requests");
		c->answer->retry_after_s = 1 + (uint32_t)rng_below(&p->rng, 60);
	} else if (!c->is_other_account &&
		   strcmp(header,
			  arena_printf(c->arena, "Authorization: Bearer %s\r\n", p->secret))) {
		refuse_at_ocean(c, 401, "Unable to authenticate you");
	} else {
		p->recent_ms[p->accepted++ % PROVIDER_RECENT_MAX] = p->now_ms;
		route_ocean_request(p, c);
	}
}
