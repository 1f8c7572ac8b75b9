/* Implements summary.h. Only the managers know which routes are served, as another stack may own a
 * host. The labels add a route's port and path. */
#include "applets/stack/compose/up/summary.h"
#include "applets/lib/model/health_answer.h"
#include "applets/stack/compose/project/project.h"
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/route.h"
#include "applets/swarm/volume/outside_folders.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

#define ROUTES_PATH "/swarm/health?routes=1"
#define NODE_PATH   "/info?scope=swarm"

enum { ADDRESSES_MAX = 8, HTTP_PORT = 80, HTTPS_PORT = 443 }; /* ADDRESSES_MAX is per service */

/* Returns the answer to a GET of this API path, or NULL after an error. */
static const struct json *get_if_told(struct cli *cli, const char *path)
{
	struct errmsg ignored = { "" };
	const struct json *answer;

	return cli_get(cli, cli->arena, path, &answer, &ignored) < 0 ? NULL : answer;
}

static const char *bracket_host(struct arena *a, const char *host)
{
	return strchr(host, ':') ? arena_printf(a, "[%s]", host) : host;
}

static const char *format_route_address(struct arena *a, const struct lb_route *r, const char *host)
{
	const struct strings *paths = r->set.path.count ? &r->set.path : &r->set.exact_path;
	const struct lb_listen *at = r->listens;

	for (uint32_t i = 0; i < r->listen_count; i++)
		if (r->listens[i].kind == LB_HTTPS)
			at = &r->listens[i];
	const int is_secure = at->kind == LB_HTTPS;

	if (at->kind == LB_TCP || at->kind == LB_UDP)
		return arena_printf(a, "%s:%u%s", host, at->port, at->kind == LB_UDP ? "/udp" : "");
	if (at->port != (is_secure ? HTTPS_PORT : HTTP_PORT))
		host = arena_printf(a, "%s:%u", host, at->port);
	return arena_printf(a, "http%s://%s%s", is_secure ? "s" : "", host,
			    paths->count ? paths->items[0] : "");
}

/* Returns the URL of a route from the managers' list. Traefik's routers use the default ports. */
static const char *address_of_route(struct arena *a, const struct service *s,
				    const struct route_answer *served, const char *node)
{
	const char *host = strcmp(served->host, "*") == 0 ? node : served->host;
	const char *address =
		arena_printf(a, "http%s://%s", served->certificates.count ? "s" : "", host);
	struct strings texts = { NULL, 0 };
	struct errmsg ignored = { "" };
	struct lb_route *r;

	/* cannot fail: the managers have accepted these labels */
	(void)labelled_routes(a, &s->spec, &texts, &ignored);
	for (uint32_t i = 0; i < texts.count; i++) {
		if (route_parse(texts.items[i], &r, &ignored) < 0)
			continue;
		if (r->listen_count && !strstr(r->set.name, LABELLED_TRAEFIK) &&
		    strcmp(served->route, r->set.name) == 0)
			address = format_route_address(a, r, host);
		route_free(r);
	}
	return address;
}

static const char *address_of_port(struct arena *a, const struct port_config *port,
				   const char *node)
{
	const char *protocol = port->protocol == PROTOCOL_TCP ? "" :
			       port->protocol == PROTOCOL_UDP ? "/udp" :
								"/sctp";
	struct ip ip;

	if (port->publish_mode == PUBLISH_HOST)
		return arena_printf(a, "port %ju%s of its host", port->published_port, protocol);
	if (ip_parse(slice_of(port->host_ip), &ip) == 0 && ip_is_set(ip))
		node = bracket_host(a, port->host_ip);
	return arena_printf(a, "%s:%ju%s", node, port->published_port, protocol);
}

void summary_announce_site(struct cli *cli)
{
	prefetch_announce(cli, ROUTES_PATH);
	prefetch_announce(cli, NODE_PATH);
}

static struct summary_site read_site(struct cli *cli, const char *routes_path)
{
	const struct list routes =
		health_answer_decode(cli->arena, get_if_told(cli, routes_path)).routes;
	const struct json *swarm = json_get(get_if_told(cli, NODE_PATH), "Swarm");

	return (struct summary_site){ routes, bracket_host(cli->arena, json_text(cli->arena, swarm,
										 "NodeAddr")) };
}

struct summary_site summary_read_site(struct cli *cli)
{
	return read_site(cli, ROUTES_PATH);
}

struct strings summary_list_addresses(struct arena *a, const struct summary_site *site,
				      const struct service *s)
{
	const struct port_config *ports = s->endpoint.ports.items;
	struct strings all = { NULL, 0 };

	OBJECTS_EACH(route_answer, r, &site->routes) {
		if (strcmp(r->service, s->spec.name) != 0)
			continue;
		const char *address = address_of_route(a, s, r, site->node);

		if (!strings_have(&all, address))
			all = strings_with(a, &all, address);
	}
	for (uint32_t i = 0; i < s->endpoint.ports.count; i++)
		if (ports[i].published_port)
			all = strings_with(a, &all, address_of_port(a, &ports[i], site->node));
	return all;
}

static void print_service_addresses(const struct project *p, const struct service *s,
				    const struct summary_site *site)
{
	const struct strings all = summary_list_addresses(p->cli->arena, site, s);

	for (uint32_t i = 0; i < all.count && i <= ADDRESSES_MAX; i++)
		cli_printf(p->cli, CLI_ERR, " %s: %s\n", project_key_of(p, s),
			   i < ADDRESSES_MAX ? all.items[i] : "...");
}

/* Returns true if a service binds a path outside the project. Most do not, which saves requests. */
static bool has_outside_bind(const struct project *p)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; i < d->container->mounts.count; i++) {
			const char *path = persistent_bind_name(
				p->cli->arena, LIST_AT(&d->container->mounts, struct mount, i));

			if (path && !host_path_is_within(path, p->folder) && !projects_is_own(path))
				return true;
		}
	}
	return false;
}

struct strings summary_list_saved(const struct project *p)
{
	if (p->is_dry || !has_outside_bind(p))
		return (struct strings){ 0 };
	return outside_folders_list(p->cli, p->name);
}

void summary_tell_saved(const struct project *p, const struct strings *before)
{
	if (!p->is_dry && has_outside_bind(p))
		outside_folders_tell(p->cli, p->name, before);
}

void summary_print(struct project *p)
{
	struct cli *cli = p->cli;
	const char *history = cli_path(cli->arena, "/swarm/stacks/%s/history", p->name);
	const char *routes = cli_path(cli->arena, ROUTES_PATH "&routes-of=%s", p->name);
	struct errmsg ignored = { "" };
	uint64_t revision = 0;

	prefetch_announce(cli, history);
	prefetch_announce(cli, routes);
	prefetch_announce(cli, NODE_PATH);
	/* read again, since the managers have assigned all ports by now */
	if (project_read_swarm(p, &ignored) < 0)
		return;
	for (const struct json *r = json_first(get_if_told(cli, history)); r; r = json_next(r))
		/* each revision has a number; the last one stays */
		(void)json_to_u64(json_get(r, "Revision"), &revision);
	if (revision)
		cli_printf(cli, CLI_ERR, "%s is at revision %ju\n", p->name, revision);
	const struct summary_site site = read_site(cli, routes);

	for (uint32_t i = 0; i < p->service_count; i++)
		print_service_addresses(p, &p->services[i], &site);
}
