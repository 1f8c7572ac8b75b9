/* Implements simple_routers.h. */
#include "applets/manager/migrate/simple_routers.h"
#include <stdbool.h>
#include <strings.h>
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/route.h"
#include "http/parse.h"

#define ROUTERS "traefik.http.routers."

/* One route while its text is written. */
struct conversion {
	struct arena *arena;
	const struct service_spec *spec;
	const struct labels *labels;
	struct buf text;
	bool is_refused;
};

static void convert_setting(struct conversion *c, const char *key, struct slice value)
{
	if (route_add(&c->text, slice_of(key), value, NULL) < 0)
		c->is_refused = true;
}

/* Converts the arguments of one matcher, such as "`a`, `b`". */
static void convert_matcher(struct conversion *c, const char *key, struct slice arguments)
{
	char *text = arena_new(c->arena, arguments.len + 1), *to = text, *comma;

	for (size_t i = 0; i < arguments.len; i++)
		if (!strchr("`\"", arguments.data[i]))
			*to++ = arguments.data[i];
	comma = strchr(text, ',');
	if (comma && strcmp(key, "header") == 0)
		*comma = ':';
	convert_setting(c, key, slice_of(text));
}

/* Converts matchers of different kinds joined by &&; || may join matchers of one kind, alone or in
 * parentheses. Returns 0 for any other rule. */
static int convert_rule(struct conversion *c, const char *at)
{
	static const char kinds[][2][11] = { { "Host", "host" }, { "PathPrefix", "path" },
		{ "Method", "method" }, { "Header", "header" }, { "Headers", "header" } };
	enum { HEADER = 3, KINDS = 5 };
	int seen = 0, last = -1, depth = 0, is_or = 0, or_depth = 2, and_depth = -1;

	for (; *at; at++) {
		const char *open = strchr(at, '('), *close = open ? strchr(open, ')') : NULL;
		int k = 0;

		depth += (*at == '(') - (*at == ')');
		is_or = *at == '|' || (is_or && *at != '&');
		or_depth = *at == '|' && depth < or_depth ? depth : or_depth;
		and_depth = *at == '&' && depth > and_depth ? depth : and_depth;
		if (strchr(" ()|&", *at))
			continue;
		while (close && k < KINDS &&
		       !slice_is((struct slice){ at, (size_t)(open - at) }, kinds[k][0]))
			k++;
		if (!close || k == KINDS ||
		    (is_or ? k != last || k >= HEADER : k < HEADER && seen >> k & 1))
			return 0;
		convert_matcher(c, kinds[k][1],
				(struct slice){ open + 1, (size_t)(close - open - 1) });
		seen |= 1 << k;
		last = k;
		at = close;
	}
	return seen && depth == 0 && and_depth < or_depth;
}

static int has_only_web_ports(struct slice entry_points, struct arena *a)
{
	while (entry_points.len)
		if (!http_list_has(SLICE("web,websecure,http,https"),
				   arena_str(a, slice_trim(slice_cut(&entry_points, ',')))))
			return 0;
	return 1;
}

static void convert_router_label(struct conversion *c, const char *key, const char *value)
{
	int is_known = http_list_has(SLICE("service,priority,tls"), key) && !strchr(value, '@');

	if (strcasecmp(key, "rule") == 0)
		is_known = convert_rule(c, value);
	if (strcmp(key, "entrypoints") == 0)
		is_known = has_only_web_ports(slice_of(value), c->arena);
	if (strcasecmp(key, "tls.certresolver") == 0)
		convert_setting(c, "certificate", SLICE(ROUTE_ACME));
	else if (!is_known)
		c->is_refused = true;
}

static void convert_balancer_label(struct conversion *c, const char *key, const char *value)
{
	static const char keys[][2][21] = { { "server.port", "port" },
					    { "server.weight", "weight" },
					    { "sticky.cookie.name", "sticky" },
					    { "healthcheck.path", "check" },
					    { "healthcheck.interval", "check-interval" } };

	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
		if (strcasecmp(key, keys[i][0]) == 0)
			convert_setting(c, keys[i][1], slice_of(value));
	if (http_list_has(SLICE("sticky,sticky.cookie"), key) && strcmp(value, "true") == 0)
		convert_setting(c, "sticky", slice_of(c->spec->name));
	if (http_list_has(SLICE("server.scheme,passhostheader,healthcheck.port"), key) &&
	    !http_list_has(SLICE("http,true"), value))
		c->is_refused = true;
}

/* prefix: of the router's labels, with the last dot. */
static void convert_simple_router(struct conversion *c, const char *prefix)
{
	const struct labels *all = c->labels;
	const char *service = labels_get(all, arena_printf(c->arena, "%sservice", prefix));
	const char *tls = labels_get(all, arena_printf(c->arena, "%stls", prefix));
	struct slice ports =
		slice_of(labels_get(all, arena_printf(c->arena, "%sentrypoints", prefix)));
	int needs_tls = slice_is(slice_of(tls), "true") ||
		(ports.len && !http_list_has(ports, "web") && !http_list_has(ports, "http"));

	convert_setting(c, "name", slice_of(arena_printf(c->arena, "%s.%s%s", c->spec->name,
		prefix + strlen(ROUTERS), &LABELLED_TRAEFIK[1])));
	for (uint32_t i = 0; i < all->count; i++) {
		const char *value = all->items[i].value ? all->items[i].value : "";
		struct slice key = slice_of(all->items[i].key), name;

		if (slice_has_prefix(key, prefix))
			convert_router_label(c, slice_after(key, prefix).data, value);
		if (!slice_has_prefix(key, "traefik.http.services."))
			continue;
		key = slice_after(key, "traefik.http.services.");
		name = slice_cut(&key, '.');
		if ((!service || slice_is(name, service)) &&
		    slice_is_nocase(slice_cut(&key, '.'), "loadbalancer") && key.len)
			convert_balancer_label(c, key.data, value);
	}
	if (needs_tls && !strstr(buf_str(&c->text), "\ncertificate="))
		c->is_refused = true;
}

/* Returns the text of the router's route, or NULL. */
static const char *write_simple_route(struct arena *a, const struct service_spec *spec,
				      const char *prefix)
{
	struct conversion c = { .arena = a, .spec = spec, .labels = labelled_first_place(spec) };
	const struct endpoint_spec *e = spec->endpoint_spec;
	struct lb_route *route = NULL;
	const char *text = NULL;

	buf_init(&c.text, LABELLED_TEXT_MAX);
	if (e && e->ports.count == 1) /* a later line overrides this one */
		buf_printf(&c.text, "port=%u\n",
			   (unsigned)LIST_AT(&e->ports, struct port_config, 0)->target_port);
	convert_simple_router(&c, prefix);
	if (!c.is_refused && route_parse(buf_str(&c.text), &route, NULL) == 0 &&
	    route->set.port.given)
		text = arena_str(a, buf_slice(&c.text));
	route_free(route);
	buf_done(&c.text);
	return text;
}

struct strings simple_routers_convert(struct arena *a, const struct service_spec *spec)
{
	const struct labels *labels = labelled_first_place(spec);
	struct strings texts = { 0 };

	for (uint32_t i = 0; i < labels->count; i++) {
		const char *key = labels->items[i].key;

		if (!labelled_is_rule(labels, key))
			continue;
		const struct slice prefix = { key, strlen(key) - strlen("rule") };
		const char *text = write_simple_route(a, spec, arena_str(a, prefix));

		if (!text || texts.count == LABELLED_ROUTES_MAX)
			return (struct strings){ 0 };
		texts = strings_with(a, &texts, text);
	}
	return texts;
}
