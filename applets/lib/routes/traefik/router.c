/* Implements router.h. Labels do not say what Traefik's entry points did, such as TLS or a
 * redirect to it. Where that matters, this file assumes the configuration that protects more. */
#include "applets/lib/routes/traefik/router.h"
#include "applets/lib/routes/route.h"
#include "applets/lib/routes/traefik/certificate.h"
#include "applets/lib/routes/traefik/chain.h"
#include "applets/lib/routes/traefik/rule.h"
#include "http/parse.h"
#include "applets/lib/model/run.h"

#define WEB_POINTS    "web,http,web-insecure,webinsecure,insecure"
#define SECURE_POINTS "websecure,https,web-secure,web_secure,web-secured,websecured"
#define SET_DEFAULT   "'swarmbox swarm update --traefik-cert "
#define NO_BACKEND    "port=1\nweight=0\n" /* no task gets a request */
#define PRIORITY_MAX  (INT64_C(1) << 60) /* still fits the setting when multiplied by RANKS */
#define PRIORITY_MIN  INT64_C(-1000000)

/* Decides between routers of one priority. Every route with a certificate also has port 80, for
 * its redirect, and must leave that port to a router that names it. */
enum router_rank { RANK_ANY_PORT, RANK_TLS, RANK_PLAIN, RANKS };

struct router {
	const char *name;
	struct labels options;
	struct traefik_rule rule;
	struct traefik_chain chain;
	int64_t priority;
	enum router_rank rank;
	int needs_tls, has_resolver;
	bool needs_tls13;
	int needs_redirect; /* it must redirect to a protected router for the same host */
	const char *backend; /* the lines of the route's text that describe the backend */
};

struct router_reader {
	struct arena *arena;
	const struct service_spec *spec;
	const struct traefik_shared *shared;
	const struct labels *own;
	struct labels services; /* the labels below traefik.http.services */
	struct router *routers;
	uint32_t count;
	struct strings texts, notes;
	struct errmsg why;
};

static void note_router(struct router_reader *r, const struct router *router, const char *text)
{
	if (r->notes.count == TRAEFIK_NOTES_MAX)
		return;
	r->notes = strings_with(r->arena, &r->notes,
				arena_printf(r->arena, "router %s: %s", router->name, text));
}

static const char *router_option(const struct router *router, const char *key)
{
	const char *value = traefik_labels_get(&router->options, key);

	return value ? value : "";
}

/* Returns a setting in swarmbox's labels for this router, or for all routers; else NULL. */
static const char *find_own_default(const struct router_reader *r, const struct router *router,
				    const char *key)
{
	const char *value = traefik_labels_get(
		r->own, arena_printf(r->arena, "swarmbox.http.%s.%s", router->name, key));

	return value ? value :
		       traefik_labels_get(r->own, arena_printf(r->arena, "swarmbox.http.%s", key));
}

/* ---- the backend ---- */

static void widen_port_span(uint64_t first, uint64_t last, unsigned *lowest, unsigned *highest)
{
	if (first < *lowest)
		*lowest = (unsigned)first;
	if (last > *highest)
		*highest = (unsigned)last;
}

/* Returns the tasks' lowest port, which Traefik would use. Managers know only the ports in "ports"
 * and "expose", and not the image's. */
static unsigned guess_task_port(struct router_reader *r, const struct router *router)
{
	const struct endpoint_spec *e = r->spec->endpoint_spec;
	const struct container_spec *c = r->spec->task_template.container_spec;
	struct strings exposed = { 0 };
	unsigned lowest = UINT16_MAX + 1, highest = 0;

	for (uint32_t i = 0; e && i < e->ports.count; i++) {
		const struct port_config *p = LIST_AT(&e->ports, struct port_config, i);

		if (p->protocol == PROTOCOL_TCP)
			widen_port_span(p->target_port, p->target_port, &lowest, &highest);
	}
	if (c)
		exposed = run_get(r->arena, &c->labels, RUN_EXPOSE);
	for (uint32_t i = 0; i < exposed.count; i++) {
		struct run_ports span;

		if (run_parse_ports(slice_of(exposed.items[i]), &span) == 0 &&
		    slice_is(span.protocol, "tcp"))
			widen_port_span(span.first, span.last, &lowest, &highest);
	}
	if (!highest)
		lowest = 80;
	if (lowest != highest)
		note_router(r, router,
			    arena_printf(r->arena,
					 "lb assumes that the tasks listen at port %u; to "
					 "change that, set traefik.http.services.%s.loadbalancer."
					 "server.port",
					 lowest, router->name));
	return lowest;
}

static int write_backend_scheme(struct router_reader *r, const struct router *router,
				const char *scheme, struct buf *text)
{
	if (slice_is_nocase(slice_of(scheme), "https")) {
		buf_add_str(text, "backend-protocol=https\nbackend-verify=false\n");
		note_router(r, router, "lb does not check the certificates of the tasks");
	} else if (slice_is_nocase(slice_of(scheme), "h2c")) {
		buf_add_str(text, "backend-protocol=h2c\n");
	} else if (!slice_is_nocase(slice_of(scheme), "http")) {
		return errmsg_set(&r->why, ERR_INVALID, "server.scheme must be http, https or h2c");
	}
	return 0;
}

/* Returns true if the check has only options that lb supports. If lb ignored the others, the check
 * could fail for healthy tasks. */
static bool is_plain_health_check(struct arena *a, const struct labels *balancer)
{
	struct labels check = traefik_labels_under(a, balancer, "healthcheck");

	for (uint32_t i = 0; i < check.count; i++)
		if (!http_list_has(SLICE("path,interval,timeout"), check.items[i].key))
			return false;
	return true;
}

/* Accepts a transport whose options protect nothing: lb has its own connections and timeouts. */
static int check_servers_transport(struct router_reader *r, const struct router *router,
				   const char *name)
{
	const struct traefik_definition *d = NULL;

	if (strcmp(name, "default@internal") == 0)
		return 0;
	if (traefik_labels_find(r->shared, TRAEFIK_TRANSPORT, name, &d, &r->why) < 0)
		return ERR_UNSUPPORTED;
	for (uint32_t i = 0; i < d->options.count; i++) {
		const char *key = d->options.items[i].key;
		struct slice rest = slice_of(key);

		if (!*key || slice_is_nocase(rest, "insecureskipverify"))
			/* accepted; write_backend_scheme notes that lb checks no certificate */
			continue;
		if (!http_list_has(SLICE("forwardingtimeouts,maxidleconnsperhost,disablehttp2"),
				   arena_str(r->arena, slice_cut(&rest, '.'))))
			return errmsg_set(&r->why, ERR_UNSUPPORTED,
					  "serversTransport %.80s: %.80s is not supported", name,
					  key);
		note_router(
			r, router,
			arena_printf(r->arena, "serversTransport %s: %s has no effect", name, key));
	}
	return 0;
}

static int write_balancer_option(struct router_reader *r, const struct router *router,
				 const struct label *l, int has_check, struct buf *text)
{
	static const char *const copied[][2] = { { "server.port", "port" },
						 { "server.weight", "weight" },
						 { "sticky.cookie.name", "sticky" },
						 { "healthcheck.path", "check" },
						 { "healthcheck.interval", "check-interval" } };
	struct slice key = slice_of(l->key), rest = key, value = slice_trim(slice_of(l->value));
	const char *group = arena_str(r->arena, slice_cut(&rest, '.'));
	uint64_t seconds;

	if (!value.len || slice_is_nocase(slice_of(group), "responseforwarding"))
		return 0; /* lb forwards each part of a response at once */
	if (slice_is_nocase(key, "healthcheck.interval") &&
	    slice_to_u64(value, UINT32_MAX, &seconds) == 0)
		value = slice_of(arena_printf(r->arena, "%jus", (uintmax_t)seconds));
	for (size_t i = 0; i < sizeof(copied) / sizeof(*copied); i++)
		if (slice_is_nocase(key, copied[i][0]) && (has_check || *copied[i][0] != 'h'))
			return route_add(text, slice_of(copied[i][1]), value, &r->why);
	if (slice_is_nocase(key, "serverstransport"))
		return check_servers_transport(r, router, arena_str(r->arena, value));
	if (slice_is_nocase(key, "server.scheme"))
		return write_backend_scheme(r, router, arena_str(r->arena, value), text);
	if (http_list_has(SLICE("sticky,sticky.cookie"), l->key) ||
	    (slice_is_nocase(key, "passhostheader") && traefik_labels_bool(l->value) == 1))
		return 0;
	if (!http_list_has(SLICE("sticky,healthcheck,passivehealthcheck,strategy"), group))
		return errmsg_set(&r->why, ERR_UNSUPPORTED, "loadbalancer.%.80s is not supported",
				  l->key);
	note_router(r, router, arena_printf(r->arena, "loadbalancer.%s has no effect", l->key));
	return 0;
}

/* Finds the labels below "loadbalancer" of the router's service. */
static int find_router_balancer(struct router_reader *r, const char *name, struct labels *balancer)
{
	struct strings names = traefik_labels_names(r->arena, &r->services);

	if (!*name && names.count > 1)
		return errmsg_set(&r->why, ERR_AMBIGUOUS,
				  "needs the label \"service\", as the "
				  "labels define several services");
	if (!*name && !names.count)
		return 0;
	name = *name ? name : names.items[0];
	struct labels service = traefik_labels_under(r->arena, &r->services, name);

	*balancer = traefik_labels_under(r->arena, &service, "loadbalancer");
	if (!service.count)
		return errmsg_set(&r->why, ERR_NOT_FOUND,
				  "service %.80s: lb forwards only to this "
				  "service's tasks: name a service that its labels define",
				  name);
	if (balancer->count != service.count)
		return errmsg_set(&r->why, ERR_UNSUPPORTED,
				  "service %.80s: only a loadbalancer is "
				  "supported",
				  name);
	return 0;
}

static int read_router_backend(struct router_reader *r, struct router *router)
{
	const char *name =
		traefik_labels_local_name(r->arena, slice_of(router_option(router, "service")));
	struct labels balancer = { 0 };
	struct buf text;

	if (strcmp(name, "noop@internal") == 0) {
		router->backend = NO_BACKEND;
		return 0;
	}
	int err = find_router_balancer(r, name, &balancer);
	int has_check = is_plain_health_check(r->arena, &balancer);
	struct labels sticky = traefik_labels_under(r->arena, &balancer, "sticky");
	const char *port = traefik_labels_get(&balancer, "server.port");

	buf_init(&text, LABELLED_TEXT_MAX);
	if (err == 0 && !slice_trim(slice_of(port)).len) {
		port = find_own_default(r, router, "port");
		if (port)
			err = route_add(&text, SLICE("port"), slice_of(port), &r->why);
		else
			buf_printf(&text, "port=%u\n", guess_task_port(r, router));
	}
	if (sticky.count && !traefik_labels_get(&sticky, "cookie.name") &&
	    (traefik_labels_bool(sticky.items[0].value) != 0 || strchr(sticky.items[0].key, '.')))
		buf_printf(&text, "sticky=%s\n", r->spec->name);
	for (uint32_t i = 0; i < balancer.count && err == 0; i++)
		err = write_balancer_option(r, router, &balancer.items[i], has_check, &text);
	router->backend = arena_str(r->arena, buf_slice(&text));
	buf_done(&text);
	return err;
}

/* ---- one router ---- */

static int check_router_options(struct router_reader *r, const struct router *router)
{
	for (uint32_t i = 0; i < router->options.count; i++) {
		const struct label *l = &router->options.items[i];
		struct slice key = slice_of(l->key);
		const char *group = arena_str(r->arena, slice_cut(&key, '['));

		key = slice_of(l->key);
		if (!http_list_has(SLICE("rule,rulesyntax,entrypoints,middlewares,service,priority,"
					 "tls,tls.certresolver,tls.options"),
				   l->key) &&
		    !slice_is_nocase(slice_of(group), "tls.domains") &&
		    !slice_is_nocase(slice_cut(&key, '.'), "observability"))
			return errmsg_set(&r->why, ERR_UNSUPPORTED,
					  "the label \"%.80s\" is not "
					  "supported",
					  l->key);
	}
	return 0;
}

/* Returns true if lb's handshake can be as strict as this TLS option asks. */
static bool is_tls_option_met(const struct label *l)
{
	if (slice_is_nocase(slice_of(l->key), "minversion"))
		return http_list_has(SLICE("VersionTLS10,VersionTLS11,VersionTLS12,VersionTLS13"),
				     l->value);
	if (slice_is_nocase(slice_of(l->key), "clientauth.clientauthtype"))
		return strcmp(l->value, "NoClientCert") == 0;
	return !*l->key && !*l->value;
}

/* Reads the router's TLS options. The options "default" apply to every router that names no others,
 * and need no definition. */
static int read_tls_options(struct router_reader *r, struct router *router)
{
	const char *name = router_option(router, "tls.options"), *noted = "";
	int is_default = !*name || http_list_has(SLICE("default,default@file"), name);
	const struct traefik_definition *d = NULL;
	struct errmsg why = { "" };

	name = is_default ? "default@file" : name;
	int err = traefik_labels_find(r->shared, TRAEFIK_TLS_OPTIONS, name, &d, &why);

	if (is_default && (err == ERR_NOT_FOUND || router->rank == RANK_PLAIN))
		return 0;
	if (err < 0)
		return errmsg_set(&r->why, err, "%s", why.text);
	for (const struct label *l = d->options.items; l < d->options.items + d->options.count;
	     l++) {
		if (http_list_has(
			    SLICE("ciphersuites,curvepreferences,snistrict,alpnprotocols,"
				  "maxversion,preferserverciphersuites,disablesessiontickets"),
			    l->key))
			noted = arena_printf(r->arena, "%s%s%s", noted, *noted ? ", " : "", l->key);
		else if (!is_tls_option_met(l))
			return errmsg_set(&r->why, ERR_UNSUPPORTED,
					  "tls.options %.80s: %.80s is not supported, as lb has "
					  "TLS 1.2 and 1.3, and checks no client certificates",
					  name, l->key);
		else if (slice_is_nocase(slice_of(l->value), "VersionTLS13"))
			router->needs_tls13 = true;
	}
	if (*noted)
		note_router(r, router,
			    arena_printf(r->arena, "tls.options %s: no effect: %s", name, noted));
	return 0;
}

/* Reads the entry points and the labels "tls". */
static int read_router_ports(struct router_reader *r, struct router *router)
{
	struct labels tls = traefik_labels_under(r->arena, &router->options, "tls");
	struct slice rest = slice_of(router_option(router, "entrypoints"));
	int has_tls = tls.count && traefik_labels_bool(traefik_labels_get(&tls, "")) != 0;
	int has_web = 0, has_secure = 0;
	const char *other = NULL;

	while (rest.len) {
		const char *name = arena_str(r->arena, slice_trim(slice_cut(&rest, ',')));

		if (*name && http_list_has(SLICE(WEB_POINTS), name))
			has_web = 1;
		else if (*name && http_list_has(SLICE(SECURE_POINTS), name))
			has_secure = 1;
		else if (*name)
			other = name;
	}
	if (other && !has_web && !has_secure)
		return errmsg_set(&r->why, ERR_UNSUPPORTED,
				  "the entry point %.80s may be private, "
				  "and lb serves ports 80 and 443 to everyone: if that is right, "
				  "name web or websecure",
				  other);
	if (other)
		note_router(r, router,
			    arena_printf(r->arena, "the entry point %s has no effect", other));
	router->needs_tls = has_tls || (has_secure && !has_web);
	router->has_resolver = has_tls && *router_option(router, "tls.certresolver");
	if (router->needs_tls)
		router->rank = RANK_TLS;
	else if (has_web && !has_secure)
		router->rank = RANK_PLAIN;
	return 0;
}

static int read_router(struct router_reader *r, struct router *router)
{
	const char *rule = router_option(router, "rule");
	struct slice priority = slice_trim(slice_of(router_option(router, "priority")));
	int is_v2 = strcmp(router_option(router, "rulesyntax"), "v2") == 0;

	if (check_router_options(r, router) < 0 || read_router_ports(r, router) < 0 ||
	    read_tls_options(r, router) < 0)
		return ERR_UNSUPPORTED;
	if (!*rule)
		return errmsg_set(&r->why, ERR_INVALID, "needs a rule, as lb has no default rule");
	if (traefik_rule_parse(r->arena, rule, is_v2, &router->rule, &r->why) < 0)
		return errmsg_prefix(&r->why, ERR_INVALID, "rule");
	if (priority.len &&
	    (slice_to_i64(priority, &router->priority) < 0 || router->priority < PRIORITY_MIN))
		return errmsg_set(&r->why, ERR_INVALID,
				  "priority must be a whole number, -1000000 "
				  "or more");
	if (!router->priority)
		router->priority = (int64_t)strlen(rule);
	/* Reduce a huge priority, but keep the order among values near INT64_MAX. */
	if (router->priority > PRIORITY_MAX)
		router->priority = INT64_MAX - router->priority < PRIORITY_MAX / 2 ?
					   2 * PRIORITY_MAX - (INT64_MAX - router->priority) :
					   PRIORITY_MAX;
	if (traefik_chain_convert(r->arena, r->shared, router_option(router, "middlewares"),
				  &router->chain, &r->why) < 0)
		return ERR_UNSUPPORTED;
	for (uint32_t i = 0; i < router->chain.notes.count; i++)
		note_router(r, router, router->chain.notes.items[i]);
	return read_router_backend(r, router);
}

/* Returns true if Traefik knows one of this service's backends by the name. Without labels for
 * them, Traefik uses the service's name, with hyphens in place of other punctuation. */
static bool is_own_backend(const struct router_reader *r, const char *name)
{
	char *usual = arena_str(r->arena, slice_of(r->spec->name));

	for (char *at = strpbrk(usual, "_."); at; at = strpbrk(at, "_."))
		*at = '-';
	return r->services.count ? traefik_labels_under(r->arena, &r->services, name).count > 0 :
				   slice_is_nocase(slice_of(name), usual);
}

/* Refuses a router that would get the requests of a protected foreign router. That is a router in a
 * file or in another service which forwards to this service; lb does not serve it. */
static int check_foreign_router(struct router_reader *r, const struct router *router,
				const struct traefik_definition *d)
{
	const struct router other = { .options = d->options };
	struct slice service = slice_of(router_option(&other, "service"));
	struct traefik_chain chain;
	struct traefik_rule rule;
	struct errmsg why = { "" };

	if (!is_own_backend(r, traefik_labels_local_name(r->arena, service)) ||
	    (traefik_rule_parse(r->arena, router_option(&other, "rule"), 0, &rule, &why) == 0 &&
	     !traefik_rule_may_overlap(&rule, &router->rule)))
		return 0;
	if (!*router_option(&other, "tls.options") &&
	    traefik_chain_convert(r->arena, r->shared, router_option(&other, "middlewares"), &chain,
				  &why) == 0 &&
	    !chain.is_protected)
		return 0;
	return errmsg_set(&r->why, ERR_UNSUPPORTED,
			  "would get the requests of the protected router %.80s in %s, which lb "
			  "cannot serve there: move it into this service's labels",
			  d->name, d->origin);
}

/* Adapts a router without TLS to a router with TLS for the same host. */
static void adapt_to_tls_router(struct router *router, const struct router *secure)
{
	if (router->rank == RANK_ANY_PORT && router->chain.redirects_to_https)
		/* Limit a redirecting router to HTTP. With HTTPS it would not redirect, and so
		 * would let requests pass. */
		router->rank = RANK_PLAIN;
	/* The router also serves HTTPS, or else `secure` would get its HTTPS requests. */
	if (router->rank == RANK_ANY_PORT) {
		router->needs_tls = 1;
		router->has_resolver |= secure->has_resolver;
	}
	router->needs_redirect |= router->rank == RANK_PLAIN && secure->chain.is_protected &&
				  !router->chain.is_protected && !router->chain.redirects_to_https;
}

/* ---- routes ---- */

static int write_route_tls(struct router_reader *r, const struct router *router,
			   const struct strings *hosts, struct buf *text)
{
	const char *remedy = hosts->count && *hosts->items[0] != '*' ?
				     "run " SET_DEFAULT "acme', or name a secret there" :
				     "ACME needs a host's name, so run " SET_DEFAULT "SECRET'";
	struct traefik_certificate c = {
		.shared = r->shared,
		.options = &router->options,
		.hosts = hosts,
		.has_resolver = router->has_resolver,
		.own = find_own_default(r, router, "certificate"),
		.own_dns = find_own_default(r, router, "acme-dns"),
		.own_domain = find_own_default(r, router, "acme-domain"),
	};
	const int written = router->rank == RANK_PLAIN ?
				    0 :
				    traefik_certificate_write(r->arena, &c, text, &r->why);

	if (c.note)
		note_router(r, router, c.note);
	if (written > 0 && router->needs_tls13)
		buf_add_str(text, "require-tls13=true\n");
	if (written)
		return written < 0 ? written : 0;
	if (router->needs_tls)
		return errmsg_set(&r->why, ERR_NOT_FOUND, "needs TLS, and has no certificate: %s",
				  remedy);
	if (router->needs_redirect) {
		buf_add_str(text, "redirect-scheme=https\n");
		note_router(r, router, "redirects to HTTPS, where its host is protected");
	} else if (router->rank != RANK_PLAIN) {
		note_router(r, router,
			    arena_printf(r->arena, "gets no TLS; for HTTPS, %s", remedy));
	} else if (!router->chain.redirects_to_https) {
		note_router(r, router, "gets no TLS; for HTTPS, add the entry point websecure");
	}
	return 0;
}

static int write_route_conditions(struct router_reader *r, const struct traefik_match *m,
				  struct buf *text)
{
	int err = 0;

	for (uint32_t i = 0; i < m->hosts.count && err == 0; i++)
		err = route_add(text, SLICE("host"), slice_of(m->hosts.items[i]), &r->why);
	for (uint32_t i = 0; i < m->paths.count; i++)
		buf_printf(text, "%s\n", m->paths.items[i]);
	if (*m->path && !m->paths.count)
		buf_printf(text, "when=path %s\n", m->path);
	for (uint32_t i = 0; i < m->others.count && err == 0; i++)
		err = route_add(text, SLICE("when"), slice_of(m->others.items[i]), &r->why);
	return err;
}

/* Adds one route of a router. refused: 0 for the normal route; else the number, from 1, of the
 * entry in chain.hosts whose non-matching hosts this route refuses. Without such a route, their
 * requests would go to the next router, which may lack the protection. */
static int add_router_route(struct router_reader *r, const struct router *router, uint32_t index,
			    uint32_t refused)
{
	const struct traefik_match *m = &router->rule.items[index];
	const char *name =
		arena_printf(r->arena, "%s.%s%s%s" LABELLED_TRAEFIK, r->spec->name, router->name,
			     index ? arena_printf(r->arena, ".%u", index + 1) : "",
			     refused ? arena_printf(r->arena, ".refused%u", refused) : "");
	struct lb_route *route = NULL;
	struct buf text;

	buf_init(&text, LABELLED_TEXT_MAX);
	int err = route_add(&text, SLICE("name"), slice_of(name), &r->why);

	if (err == 0)
		err = write_route_conditions(r, m, &text);
	buf_printf(&text, "priority=%jd\n",
		   (intmax_t)((router->priority - PRIORITY_MIN) * RANKS + router->rank));
	if (refused)
		buf_printf(&text, "when=!host %s\n" NO_BACKEND,
			   router->chain.hosts.items[refused - 1]);
	else
		buf_printf(&text, "%s%s", router->backend, router->chain.text);
	if (err == 0)
		err = write_route_tls(r, router, &m->hosts, &text);
	if (err == 0 && text.failed)
		err = errmsg_set(&r->why, ERR_LIMIT, "its settings are longer than %d bytes",
				 LABELLED_TEXT_MAX);
	if (err == 0)
		err = route_parse(buf_str(&text), &route, &r->why);
	if (err == 0 && r->texts.count >= LABELLED_ROUTES_MAX)
		err = errmsg_set(&r->why, ERR_LIMIT, "the service needs more than %d routes",
				 LABELLED_ROUTES_MAX);
	r->texts = strings_with(r->arena, &r->texts, arena_str(r->arena, buf_slice(&text)));
	route_free(route);
	buf_done(&text);
	return err;
}

/* Returns true if the rule names only hosts that are among the allowed ones. */
static bool are_hosts_allowed(struct arena *a, const struct strings *hosts, const char *allowed)
{
	/* "^(?:a|b)$" becomes "|a|b|" */
	const char *list = arena_printf(a, "|%.*s|", (int)strlen(allowed) - 6, allowed + 4);

	for (uint32_t i = 0; i < hosts->count; i++) {
		const char *host = traefik_rule_quote(a, slice_of(hosts->items[i]));

		if (*hosts->items[i] == '*' || !strstr(list, arena_printf(a, "|%s|", host)))
			return false;
	}
	return hosts->count > 0;
}

static int add_router_routes(struct router_reader *r, const struct router *router)
{
	const struct strings *allowed = &router->chain.hosts;
	int err = 0;

	for (uint32_t i = 0; i < r->shared->count && err == 0; i++)
		if (r->shared->definitions[i].kind == TRAEFIK_FOREIGN_ROUTER)
			err = check_foreign_router(r, router, &r->shared->definitions[i]);
	for (uint32_t i = 0; i < router->rule.count; i++)
		for (uint32_t k = 0; k <= allowed->count && err == 0; k++)
			if (!k || !are_hosts_allowed(r->arena, &router->rule.items[i].hosts,
						     allowed->items[k - 1]))
				err = add_router_route(r, router, i, k);
	return err;
}

static int read_all_routers(struct router_reader *r, const struct labels *routers)
{
	struct strings names = traefik_labels_names(r->arena, routers);

	if (names.count > LABELLED_ROUTES_MAX)
		return errmsg_set(&r->why, ERR_LIMIT, "the service has more than %d routers",
				  LABELLED_ROUTES_MAX);
	r->routers = arena_array(r->arena, names.count, sizeof(*r->routers));
	for (uint32_t i = 0; i < names.count; i++) {
		struct router *router = &r->routers[r->count];

		router->name = names.items[i];
		router->options = traefik_labels_under(r->arena, routers, router->name);
		const char *service = router_option(router, "service");

		if (strstr(service, "@internal") && !strstr(service, "noop@"))
			note_router(r, router,
				    arena_printf(r->arena,
						 "is left out, as %s is a part of Traefik",
						 service));
		else if (read_router(r, &r->routers[r->count++]) < 0)
			return errmsg_prefix(&r->why, ERR_INVALID, "router %.80s", router->name);
	}
	return 0;
}

static int convert_all_routers(struct router_reader *r, const struct labels *http)
{
	struct labels routers = traefik_labels_under(r->arena, http, "routers");
	const char *twice = traefik_labels_find_double(http);

	r->services = traefik_labels_under(r->arena, http, "services");
	if (r->shared->fault.text[0])
		return errmsg_set(&r->why, ERR_INVALID, "%s", r->shared->fault.text);
	if (twice)
		return errmsg_set(&r->why, ERR_INVALID,
				  "the label traefik.http.%.80s has two "
				  "values: keep one",
				  twice);
	if (read_all_routers(r, &routers) < 0)
		return ERR_INVALID;
	for (struct router *router = r->routers; router < r->routers + r->count; router++) {
		for (const struct router *other = r->routers; other < r->routers + r->count;
		     other++)
			if (router->rank != RANK_TLS && other->rank == RANK_TLS &&
			    traefik_rule_may_overlap(&router->rule, &other->rule))
				adapt_to_tls_router(router, other);
		if (add_router_routes(r, router) < 0)
			return errmsg_prefix(&r->why, ERR_INVALID, "router %.80s", router->name);
	}
	return 0;
}

/* Refuses labels below traefik.http. with an unknown section, as Traefik does. Such a label may be
 * a misspelt "middlewares". */
static int check_traefik_sections(struct router_reader *r, const struct labels *http)
{
	struct strings sections = traefik_labels_names(r->arena, http);

	for (uint32_t i = 0; i < sections.count; i++)
		if (!http_list_has(SLICE("routers,services,middlewares"), sections.items[i]))
			return errmsg_set(&r->why, ERR_UNSUPPORTED,
					  "the labels traefik.http.%.80s "
					  "are not supported",
					  sections.items[i]);
	return 0;
}

void traefik_router_convert(struct arena *a, const struct service_spec *spec,
			    const struct traefik_shared *shared, const struct labels *own,
			    struct labelled *out)
{
	struct router_reader r = {
		.arena = a, .spec = spec, .shared = shared, .own = own, .texts = out->texts
	};
	struct labels all = traefik_labels_of(a, spec),
		      http = traefik_labels_under(a, &all, "http");
	struct labels enable = traefik_labels_under(a, &all, "enable");
	int has_routers = traefik_labels_has(spec, "traefik.http.routers.");
	int has_streams = traefik_labels_has(spec, "traefik.tcp.routers.") ||
			  traefik_labels_has(spec, "traefik.udp.routers.");

	for (uint32_t i = 0; i < enable.count; i++)
		if (traefik_labels_bool(enable.items[i].value) == 0)
			return;
	if (has_routers && !traefik_labels_need_ingress(spec)) {
		errmsg_set(&out->refusal, 0, "the routers need the label traefik.enable=true");
	} else if (has_routers &&
		   (check_traefik_sections(&r, &http) < 0 || convert_all_routers(&r, &http) < 0)) {
		errmsg_set(&out->refusal, 0, "%s", r.why.text);
	} else {
		out->texts = r.texts;
		out->notes = r.notes;
	}
	if (out->refusal.text[0])
		return;
	if (has_streams)
		errmsg_set(&out->refusal, 0,
			   "lb does not read Traefik's routers for TCP and UDP: "
			   "publish the port, or use the labels swarmbox.tcp.* or swarmbox.udp.*");
	else if (!has_routers && enable.count && !traefik_labels_has(spec, TRAEFIK_MIDDLEWARES))
		out->notes = strings_with(a, &out->notes,
					  "gets no route, as lb has no default rule: add the label "
					  "traefik.http.routers.NAME.rule");
}
