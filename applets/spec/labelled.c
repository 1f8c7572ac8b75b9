/* Implements labelled.h. Traefik's labels: doc.traefik.io/traefik/routing/providers/swarm/ */
#include "applets/spec/labelled.h"
#include <strings.h>
#include "applets/spec/route.h"
#include "base/map.h"
#include "http/parse.h"
#include "model/settings.h"

#define ROUTERS "traefik.http.routers."

/* One route while its text is written. */
struct conversion {
	struct arena *arena;
	const struct service_spec *spec;
	const struct labels *labels;
	struct buf text;
	struct errmsg why;	/* the first error */
};

int labelled_is_route_key(const char *key)
{
	const struct setting *s = settings_find(key, SETTING_OF_SERVICE);

	return s && s->type == SETTING_ROUTES;
}

int64_t labelled_http_port(const struct service_spec *spec)
{
	struct slice text = slice_of(labels_get(&spec->labels, "swarmbox.http.port"));
	uint64_t port;

	return slice_to_u64(text, UINT16_MAX, &port) < 0 ? -1 : (int64_t)port;
}

static int has_own_route_label(const struct labels *labels)
{
	for (uint32_t i = 0; i < labels->count; i++)
		if (labelled_is_route_key(labels->items[i].key))
			return 1;
	return 0;
}

/* Compose files have two keys "labels", and people use both. */
static const struct labels *route_labels_of(const struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;

	return c && has_own_route_label(&c->labels) && !has_own_route_label(&spec->labels) ?
		&c->labels : &spec->labels;
}

/* Returns what all labels of this label's route begin with, with the last dot; else nothing. */
static struct slice route_prefix_of(const struct labels *labels, const char *key)
{
	const char *dot = strrchr(key, '.');

	if (labelled_is_route_key(key) ||
	    (slice_has_prefix(slice_of(key), ROUTERS) && dot > key + strlen(ROUTERS) &&
	     strcmp(dot, ".rule") == 0 &&
	     slice_is(slice_of(labels_get(labels, "traefik.enable")), "true")))
		return (struct slice){ key, (size_t)(dot + 1 - key) };
	return SLICE("");
}

int labelled_has_routes(const struct service_spec *spec)
{
	const struct labels *labels = route_labels_of(spec);

	for (uint32_t i = 0; i < labels->count; i++)
		if (route_prefix_of(labels, labels->items[i].key).len)
			return 1;
	return 0;
}

int labelled_is_traefik(const struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;
	const char *slash = c && c->image ? strrchr(c->image, '/') : NULL;
	const char *name = slash ? slash + 1 : c && c->image ? c->image : "";

	for (uint32_t i = 0; spec->endpoint_spec && i < spec->endpoint_spec->ports.count; i++)
		if (LIST_AT(&spec->endpoint_spec->ports, struct port_config, i)->published_port ==
		    80)
			return 1;
	return slice_is((struct slice){ name, strcspn(name, ":@") }, "traefik");
}

static void convert_setting(struct conversion *c, const char *key, struct slice value)
{
	if (!c->why.text[0])
		(void)route_add(&c->text, slice_of(key), value, &c->why);	/* sets `why` */
}

static void refuse_label(struct conversion *c, const char *key)
{
	errmsg_set(&c->why, 0, "%s: not supported by swarmbox's lb", key);
}

static void convert_own_labels(struct conversion *c, const char *prefix)
{
	struct slice name = slice_after(slice_of(prefix), "swarmbox."),
		     mode = slice_cut(&name, '.');
	const char *whole = arena_printf(c->arena, "%s.%s", c->spec->name,
					 slice_is(mode, "http") ? name.data : mode.data);

	convert_setting(c, "name", (struct slice){ whole, strlen(whole) - 1 });
	convert_setting(c, "mode", mode);
	for (uint32_t i = 0; i < c->labels->count; i++) {
		const struct label *l = &c->labels->items[i];
		const char *key;

		if (!slice_is(route_prefix_of(c->labels, l->key), prefix))
			continue;
		key = l->key + strlen(prefix);
		if (http_list_has(SLICE("backend,name,mode"), key))
			errmsg_set(&c->why, 0, "%s: the service itself determines that", key);
		convert_setting(c, key, slice_of(l->value));
	}
}

/* ---- Traefik ---- */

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
		refuse_label(c, key);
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
		refuse_label(c, key);
}

static void convert_traefik_labels(struct conversion *c, const char *prefix)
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
		refuse_label(c, "tls without a certresolver");
}

/* Writes and checks the text of one route. */
static void convert_route(struct conversion *c, const char *prefix)
{
	const struct endpoint_spec *e = c->spec->endpoint_spec;
	struct lb_route *route = NULL;

	if (e && e->ports.count == 1)	/* a later line overrides this one */
		buf_printf(&c->text, "port=%u\n",
			   (unsigned)LIST_AT(&e->ports, struct port_config, 0)->target_port);
	if (labelled_is_route_key(prefix))
		convert_own_labels(c, prefix);
	else
		convert_traefik_labels(c, prefix);
	if (!c->why.text[0] && route_parse(buf_str(&c->text), &route, &c->why) == 0 &&
	    !route->set.port.given)
		errmsg_set(&c->why, 0, "port: is needed: the port at which the tasks listen");
	for (uint32_t i = 0; route && i < route->listen_count; i++) {
		uint16_t port = route->listens[i].port;

		/* lb would take the port while its owner restarts. */
		if (port == 22 || port == 4789 || (port >= 2376 && port <= 2378))
			errmsg_set(&c->why, 0, "listen: the nodes need port %u themselves", port);
	}
	route_free(route);
}

int labelled_routes(struct arena *a, const struct service_spec *spec, struct strings *texts,
		    struct errmsg *msg)
{
	const struct labels *labels = route_labels_of(spec);
	struct strings seen = { 0 };
	uint32_t own = 0;	/* swarmbox's labels sort before Traefik's */
	int err = 0, is_whole = 1;

	*texts = seen;
	for (uint32_t i = 0; i < labels->count && seen.count <= LABELLED_ROUTES_MAX; i++) {
		const char *prefix = arena_str(a, route_prefix_of(labels, labels->items[i].key));
		struct conversion c = { .arena = a, .spec = spec, .labels = labels };

		if (!*prefix || strings_have(&seen, prefix))
			continue;
		seen = strings_with(a, &seen, prefix);
		buf_init(&c.text, LABELLED_TEXT_MAX);
		convert_route(&c, prefix);
		if (seen.count > LABELLED_ROUTES_MAX)
			errmsg_set(&c.why, 0, "*: more than %d routes", LABELLED_ROUTES_MAX);
		if (!c.why.text[0])
			*texts = strings_with(a, texts, arena_str(a, buf_slice(&c.text)));
		else if (err == 0)
			err = errmsg_set(msg,
					 labelled_is_route_key(prefix) ? ERR_INVALID : 0,
					 "label %s%s", prefix, c.why.text);
		buf_done(&c.text);
		own = labelled_is_route_key(prefix) ? texts->count : own;
		is_whole &= !c.why.text[0];
	}
	if (!is_whole)		/* another router could take the requests of the missing one */
		texts->count = own;
	return err;
}

unsigned labelled_level(struct arena *a, const struct service_spec *spec)
{
	struct lb_route *route;
	struct strings texts;
	unsigned level = 0;

	(void)labelled_routes(a, spec, &texts, NULL);	/* no node gets a wrong route */
	for (uint32_t i = 0; i < texts.count && route_parse(texts.items[i], &route, NULL) == 0;
	     i++) {
		for (size_t k = 0; route_options[k].name; k++) {
			if (route_levels[k] > level &&
			    route_is_given(&route->set, &route_options[k]))
				level = route_levels[k];
		}
		route_free(route);
	}
	return level;
}
