/* Hetzner Cloud for provider.h, after its OpenAPI description and its client, hcloud-go. Names are
 * unique, a server is locked while an action runs, and an action can fail. A server has one action
 * at a time, which has the server's id. */
#include <string.h>

#include "provider.h"

enum { REQUESTS_MAX = 3600, REFILL_MS = 1000, ACTION_MS = 5000 };

static const struct {
	const char *name, *processor;
	int memory, disk, cents;
	const char *deprecation; /* its deprecation in each location; or NULL */
} server_types[] = {
	{ "cpx22", "x86", 4, 80, 799, nullptr },
	{ "cx23", "x86", 4, 40, 349, nullptr },
	{ "cax11", "arm", 4, 40, 399, nullptr },
	{ "cpx12", "x86", 2, 40, 599, nullptr },
	{ "ccx23", "x86", 16, 160, 3149, nullptr },
	{ "cx22", "x86", 4, 40, 329,
	  "{\"announced\":\"2026-10-01T00:00:00Z\","
	  "\"unavailable_after\":\"2027-01-01T00:00:00Z\"}" },
	{ "cx21", "x86", 4, 40, 299,
	  "{\"announced\":\"2024-06-06T00:00:00Z\","
	  "\"unavailable_after\":\"2024-09-06T00:00:00Z\"}" },
};

/* Servers in the last location cost twice as much. */
static const char *const locations[] = { "fsn1", "nbg1", "sin" };

enum { LOCATIONS = sizeof(locations) / sizeof(*locations) };

static void refuse_with_reason(struct provider_call *c, int status, const char *code,
			       const char *reason)
{
	provider_answer(c, status, "{\"error\":{\"code\":\"%s\",\"message\":\"%s\"}}", code,
			reason);
}

static void refuse_at_hetzner(struct provider_call *c, int status, const char *code)
{
	refuse_with_reason(c, status, code, code);
}

static void answer_hetzner_page(struct provider *p, struct provider_call *c, const char *member,
				struct strings list)
{
	int64_t page = provider_number(provider_parameter(c, "page"));
	int has_more;
	const char *items = provider_page(p, c, list, page, ",", &has_more);

	provider_answer(c, 200, "{\"%s\":[%s],\"meta\":{\"pagination\":{\"next_page\":%s}}}",
			member, items,
			has_more ? arena_printf(c->arena, "%d", (int)page + 1) : "null");
}

static void list_server_types(struct provider *p, struct provider_call *c)
{
	struct strings list = { NULL, 0 };

	for (size_t i = 0; i < sizeof(server_types) / sizeof(*server_types); i++) {
		const char *places = "", *prices = "", *deprecation = server_types[i].deprecation;

		for (int k = 0; k < LOCATIONS; k++) {
			int cents = server_types[i].cents * (k == LOCATIONS - 1 ? 2 : 1);
			int is_out = provider_is_sold_out(p, server_types[i].name, locations[k]) &&
				     !p->weather.is_stock_hidden;

			places = arena_printf(c->arena,
					      "%s%s{\"id\":%d,\"name\":\"%s\",\"available\":%s,"
					      "\"recommended\":false,\"deprecation\":%s}",
					      places, k ? "," : "", k + 1, locations[k],
					      is_out ? "false" : "true",
					      deprecation ? deprecation : "null");
			prices = arena_printf(c->arena,
					      "%s%s{\"location\":\"%s\",\"price_monthly\":{\"net\":"
					      "\"%d.%02d00000000\"}}",
					      prices, k ? "," : "", locations[k], cents / 100,
					      cents % 100);
		}
		provider_append(
			c, &list,
			arena_printf(c->arena,
				     "{\"name\":\"%s\",\"architecture\":\"%s\",\"memory\":%d.0,"
				     "\"disk\":%d,\"locations\":[%s],\"prices\":[%s]}",
				     server_types[i].name, server_types[i].processor,
				     server_types[i].memory, server_types[i].disk, places, prices));
	}
	/* A type that exists only overseas, and is cheaper than some at home. */
	provider_append(c, &list,
			"{\"name\":\"cpx11\",\"architecture\":\"x86\",\"memory\":2.0,\"disk\":40,"
			"\"locations\":[{\"id\":4,\"name\":\"ash\",\"available\":false,"
			"\"recommended\":false,\"deprecation\":null}],\"prices\":[{\"location\":"
			"\"ash\",\"price_monthly\":{\"net\":\"6.9900000000\"}}]}");
	answer_hetzner_page(p, c, "server_types", list);
}

static void list_hetzner_images(struct provider *p, struct provider_call *c)
{
	struct strings list = { NULL, 0 };

	provider_append(c, &list, "{\"name\":\"ubuntu-24.04\",\"deprecated\":null}");
	for (int version = 13; version <= p->weather.newest_debian; version++)
		provider_append(c, &list,
				arena_printf(c->arena,
					     "{\"name\":\"debian-%d\",\"deprecated\":null}",
					     version));
	if (strcmp(provider_parameter(c, "include_deprecated"), "true") == 0)
		provider_append(c, &list,
				"{\"name\":\"debian-9\",\"deprecated\":\"2022-06-30T00:00:00Z\"}");
	if (strcmp(provider_parameter(c, "include_deprecated"), "true") == 0)
		provider_append(c, &list,
				"{\"name\":\"debian-99\",\"deprecation\":"
				"{\"announced\":\"2026-09-08T00:00:00Z\"}}");
	answer_hetzner_page(p, c, "images", list);
}

static const char *write_hetzner_object(struct provider *p, struct provider_call *c,
					const struct provider_object *o)
{
	const char *status = o->is_off || o->is_doomed ? "off" : "running";

	if (o->busy_ms > p->now_ms && !o->has_started)
		status = "initializing";
	if (o->kind == PROVIDER_KEY)
		return arena_printf(c->arena, "{\"id\":%d,\"name\":\"%s\",\"public_key\":\"%s\"}",
				    o->id, o->name, o->text);
	return arena_printf(c->arena,
			    "{\"id\":%d,\"name\":\"%s\",\"status\":\"%s\",\"labels\":{%s},"
			    "\"location\":{\"name\":\"%s\"},"
			    "\"public_net\":{\"ipv4\":{\"ip\":\"192.0.2.%d\"}}}",
			    o->id, o->name, status, o->is_foreign ? "" : o->text, o->place, o->id);
}

static const char *write_hetzner_action(struct provider *p, struct provider_call *c,
					const struct provider_object *o)
{
	const char *status = o->busy_ms > p->now_ms ? "running" : "success", *error = "null";

	if (o->is_doomed && !o->has_started && o->busy_ms <= p->now_ms) {
		status = "error";
		error = "{\"code\":\"action_failed\",\"message\":\"no disk\"}";
		if (o->lacks_capacity)
			error = "{\"code\":\"resource_unavailable\","
				"\"message\":\"error during placement\"}";
	}
	return arena_printf(c->arena,
			    "{\"id\":%d,\"command\":\"%s\",\"status\":\"%s\",\"error\":%s}", o->id,
			    o->has_started ? "change_server" : "create_server", status, error);
}

static void list_hetzner_objects(struct provider *p, struct provider_call *c,
				 enum provider_kind kind)
{
	const char *name = provider_parameter(c, "name");
	struct strings list = { NULL, 0 };

	for (const struct provider_object *o = p->objects; o < p->objects + p->object_count; o++)
		if (o->kind == kind && provider_is_listed(p, c, o) &&
		    (!*name || strcmp(name, o->name) == 0))
			provider_append(c, &list, write_hetzner_object(p, c, o));
	answer_hetzner_page(p, c, kind == PROVIDER_KEY ? "ssh_keys" : "servers", list);
}

static void place_hetzner_server(struct provider *p, struct provider_call *c,
				 const struct tree *body)
{
	const char *type = tree_text(body, "server_type"), *place = tree_text(body, "location");
	const struct tree *label = tree_items(body, "labels");
	const bool is_sold_out = provider_is_sold_out(p, type, place) && !p->weather.is_list_stale;

	if (!*place)
		p->complaint = "an order leaves the location to Hetzner";
	if (strcmp(place, "fsn1") == 0 && p->weather.fsn1_refusals) {
		p->weather.fsn1_refusals--;
		refuse_with_reason(c, 412, "resource_unavailable", "server location disabled");
	} else if (is_sold_out && p->weather.shortage == PROVIDER_PLACEMENT_FAILS) {
		refuse_with_reason(c, 412, "resource_unavailable", "error during placement");
	} else if (is_sold_out && p->weather.shortage == PROVIDER_PLACE_UNSUPPORTED) {
		refuse_with_reason(c, 422, "invalid_input", "unsupported location for server type");
	} else {
		struct provider_object *o =
			provider_add(p, PROVIDER_SERVER, tree_text(body, "name"), "");

		if (label)
			o->text = arena_printf(c->arena, "\"%s\":\"%s\"", label->key, label->text);
		o->place = place;
		o->type = type;
		o->lacks_capacity = is_sold_out;
		o->is_doomed |= is_sold_out;
		provider_answer(c, 201, "{\"server\":%s,\"action\":%s}",
				write_hetzner_object(p, c, o), write_hetzner_action(p, c, o));
	}
}

static void create_hetzner_object(struct provider *p, struct provider_call *c,
				  enum provider_kind kind)
{
	const struct tree *body = tree_parse(c->arena, c->request->body, NULL);
	const struct tree *keys = tree_find(body, "ssh_keys");
	const char *name = tree_text(body, "name");

	p->order = kind == PROVIDER_SERVER ? arena_str(c->arena, c->request->body) : p->order;
	if (provider_named(p, kind, name)) {
		refuse_at_hetzner(c, 409, "uniqueness_error");
	} else if (kind == PROVIDER_KEY) {
		struct provider_object *o =
			provider_add(p, kind, name, tree_text(body, "public_key"));

		provider_answer(c, 201, "{\"ssh_key\":%s}", write_hetzner_object(p, c, o));
	} else if (!keys || !provider_find(p, c, PROVIDER_KEY, tree_number(keys->first, ""))) {
		refuse_at_hetzner(c, 422, "invalid_input");
	} else {
		place_hetzner_server(p, c, body);
	}
}

/* Serves GET, DELETE and an action for one object. */
static void serve_hetzner_object(struct provider *p, struct provider_call *c,
				 enum provider_kind kind, const char *word)
{
	struct provider_object *o = provider_find(p, c, kind, provider_number(word));
	const char *action = strrchr(c->request->url, '/');

	if (!o || o->is_deleted) {
		refuse_at_hetzner(c, 404, "not_found");
	} else if (*c->request->method == 'G') {
		provider_answer(c, 200, "{\"%s\":%s}", kind == PROVIDER_KEY ? "ssh_key" : "server",
				write_hetzner_object(p, c, o));
	} else if (kind == PROVIDER_KEY) {
		o->is_deleted = 1;
		provider_answer(c, 204, "%s", "");
	} else if (o->busy_ms > p->now_ms) {
		refuse_at_hetzner(c, 423, "locked");
	} else {
		o->is_deleted = *c->request->method == 'D';
		o->is_off = strcmp(action, "/shutdown") == 0 || strcmp(action, "/poweroff") == 0;
		o->has_started = 1;
		o->busy_ms = p->now_ms + ACTION_MS;
		provider_answer(c, o->is_deleted ? 200 : 201, "{\"action\":%s}",
				write_hetzner_action(p, c, o));
	}
}

static void route_hetzner_request(struct provider *p, struct provider_call *c)
{
	const char *word, *method = c->request->method;

	if (provider_is(c, "GET", "/v1/server_types", &word))
		list_server_types(p, c);
	else if (provider_is(c, "GET", "/v1/images", &word))
		list_hetzner_images(p, c);
	else if (provider_is(c, "GET", "/v1/images/555", &word))
		provider_answer(
			c, 200,
			"{\"image\":{\"id\":555,\"architecture\":\"x86\",\"disk_size\":80}}");
	else if (provider_is(c, "GET", "/v1/images/557", &word))
		provider_answer(
			c, 200,
			"{\"image\":{\"id\":557,\"architecture\":\"arm\",\"disk_size\":40}}");
	else if (provider_is(c, "GET", "/v1/ssh_keys", &word))
		list_hetzner_objects(p, c, PROVIDER_KEY);
	else if (provider_is(c, "GET", "/v1/servers", &word))
		list_hetzner_objects(p, c, PROVIDER_SERVER);
	else if (provider_is(c, "POST", "/v1/ssh_keys", &word))
		create_hetzner_object(p, c, PROVIDER_KEY);
	else if (provider_is(c, "POST", "/v1/servers", &word))
		create_hetzner_object(p, c, PROVIDER_SERVER);
	else if (provider_is(c, method, "/v1/ssh_keys/{}", &word))
		serve_hetzner_object(p, c, PROVIDER_KEY, word);
	else if (provider_is(c, method, "/v1/servers/{}", &word) ||
		 provider_is(c, "POST", "/v1/servers/{}/actions/{}", &word))
		serve_hetzner_object(p, c, PROVIDER_SERVER, word);
	else if (provider_is(c, "GET", "/v1/actions/{}", &word) &&
		 provider_find(p, c, PROVIDER_SERVER, provider_number(word)))
		provider_answer(
			c, 200, "{\"action\":%s}",
			write_hetzner_action(
				p, c, provider_find(p, c, PROVIDER_SERVER, provider_number(word))));
	else
		refuse_at_hetzner(c, 404, "not_found");
}

void provider_hetzner(struct provider *p, struct provider_call *c, int trouble)
{
	const char *header = c->request->headers;

	c->is_other_account = strcmp(header, "Authorization: Bearer other\r\n") == 0;
	if (trouble == 500)
		refuse_at_hetzner(c, 500, "server_error");
	else if (trouble && *c->request->method != 'G')
		refuse_at_hetzner(c, 409, "conflict");
	else if (trouble || !provider_take(p, &p->buckets[0], REQUESTS_MAX, REFILL_MS))
		refuse_at_hetzner(c, 429, "rate_limit_exceeded");
	else if (!c->is_other_account &&
		 strcmp(header, arena_printf(c->arena, "Authorization: Bearer %s\r\n", p->secret)))
		refuse_at_hetzner(c, 401, "unauthorized");
	else
		route_hetzner_request(p, c);
}
