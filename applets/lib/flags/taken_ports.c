/* Implements taken_ports.h. The routes are read from the services' labels, so a route is included
 * even while lb refuses it, for example because a secret is missing. */
#include "applets/lib/flags/taken_ports.h"
#include <string.h>
#include "applets/lib/cli/objects.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/route.h"
#include "applets/lib/routes/traefik/labels.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/volume.h"

enum { PORT_HTTP = 80, PORT_HTTPS = 443 };

struct wanted_port {
	struct port_config port;
	const char *name; /* the name of the service that publishes the port */
};

/* One port of one route. */
struct route_port {
	const char *service, *host;
	struct lb_listen at;
	bool is_router; /* from Traefik's labels */
	bool is_guarded;
};

struct port_search {
	const struct taken_ports *deploy;
	bool serves_routers;
	/* the warnings already printed; several routes of a service may have the same host */
	struct strings warnings;
	struct taken_routes found;
};

static const struct list *ports_of_spec(const struct service_spec *spec)
{
	static const struct list none;

	return spec->endpoint_spec ? &spec->endpoint_spec->ports : &none;
}

static void *append_list_item(struct arena *a, struct list *list, size_t size)
{
	list->items = arena_grow(a, list->items, list->count, size);
	return (char *)list->items + size * list->count++;
}

void taken_ports_hold(struct taken_ports *t, const struct service_spec *stored)
{
	OBJECTS_EACH(port_config, port, ports_of_spec(stored)) {
		struct port_config *held = append_list_item(t->cli->arena, &t->held, sizeof(*held));

		*held = *port;
	}
}

void taken_ports_want(struct taken_ports *t, const char *name, const struct service_spec *spec,
		      bool in_host_mode)
{
	OBJECTS_EACH(port_config, port, ports_of_spec(spec)) {
		if (!port->published_port) /* the swarm chooses a free one */
			continue;
		struct wanted_port *w = append_list_item(t->cli->arena, &t->wanted, sizeof(*w));

		*w = (struct wanted_port){ *port, name };
		if (in_host_mode)
			w->port.publish_mode = PUBLISH_HOST;
	}
}

void taken_ports_guard(struct taken_ports *t, const struct service_spec *own)
{
	struct service_spec *guarded = append_list_item(t->cli->arena, &t->guarded, sizeof(*own));

	*guarded = *own;
}

/* Returns true if the port that the deploy publishes is open on no more nodes than the port that is
 * already published (`held`). */
static bool covers_nodes_of(const struct port_config *held, const struct port_config *wanted)
{
	return held->publish_mode == PUBLISH_INGRESS || wanted->publish_mode == PUBLISH_HOST;
}

static bool is_held_unchanged(const struct taken_ports *t, const struct port_config *wanted)
{
	OBJECTS_EACH(port_config, held, &t->held)
		if (held->published_port == wanted->published_port &&
		    held->protocol == wanted->protocol && covers_nodes_of(held, wanted) &&
		    slice_equal(slice_of(held->host_ip), slice_of(wanted->host_ip)))
			return true;
	return false;
}

static bool has_new_port(const struct taken_ports *t)
{
	OBJECTS_EACH(wanted_port, w, &t->wanted)
		if (!is_held_unchanged(t, &w->port))
			return true;
	return false;
}

static bool was_taken_before(const struct taken_ports *t, const struct port_config *wanted,
			     const struct lb_listen *at)
{
	OBJECTS_EACH(port_config, held, &t->held)
		if (labelled_takes_port(held, at) && covers_nodes_of(held, wanted))
			return true;
	return false;
}

static bool takes_route_port(const struct taken_ports *t, const struct wanted_port *w,
			     const struct route_port *route)
{
	if (!labelled_takes_port(&w->port, &route->at))
		return false;
	return !was_taken_before(t, &w->port, &route->at);
}

static void warn_of_route_port(struct port_search *x, const struct route_port *route)
{
	struct cli *cli = x->deploy->cli;

	if (route->is_router && !x->serves_routers)
		return;
	OBJECTS_EACH(wanted_port, w, &x->deploy->wanted) {
		if (!takes_route_port(x->deploy, w, route))
			continue;
		const char *warning = arena_printf(
			cli->arena,
			"warning: %s takes port %u from the route of %s (%s): to keep that route, "
			"publish another port, or give %s a route of its own\n",
			w->name, route->at.port, route->service, route->host, w->name);

		if (!strings_have(&x->warnings, warning)) {
			cli_printf(cli, CLI_ERR, "%s", warning);
			x->warnings = strings_with(cli->arena, &x->warnings, warning);
		}
		/* Ask for no confirmation: other nodes may keep the route, and the managers check
		 * that. */
		if (route->is_guarded && w->port.publish_mode == PUBLISH_HOST)
			continue;
		x->found.has_guarded |= route->is_guarded;
		if (!x->found.step)
			x->found.step =
				arena_printf(cli->arena, "taking port %u from the route of %s",
					     route->at.port, route->service);
		return;
	}
}

static void warn_of_route_text(struct port_search *x, struct route_port route, const char *text)
{
	struct lb_route *r;

	if (route_parse(text, &r, NULL) < 0)
		return;
	route.host = r->set.host.count ? r->set.host.items[0] : "all hosts";
	route.is_router = strstr(r->set.name, LABELLED_TRAEFIK) != NULL;
	for (uint32_t i = 0; i < r->listen_count; i++) {
		route.at = r->listens[i];
		warn_of_route_port(x, &route);
	}
	route_free(r);
}

static void warn_of_service_routes(struct port_search *x, const struct service_spec *spec,
				   bool is_guarded)
{
	const struct labelled routes = labelled_expected(x->deploy->cli->arena, spec);
	struct route_port route = { .service = spec->name, .is_guarded = is_guarded };

	for (uint32_t i = 0; i < routes.texts.count; i++)
		warn_of_route_text(x, route, routes.texts.items[i]);
	if (!routes.refusal.text[0] || !traefik_labels_need_ingress(spec))
		return;
	/* The labels give no complete route here, but they may only lack a middleware or a
	 * certificate that the swarm defines. So assume that the router uses ports 80 and 443. */
	route.host = "a Traefik router";
	route.is_router = true;
	route.at = (struct lb_listen){ .port = PORT_HTTP, .kind = LB_HTTP };
	warn_of_route_port(x, &route);
	route.at = (struct lb_listen){ .port = PORT_HTTPS, .kind = LB_HTTPS };
	warn_of_route_port(x, &route);
}

static bool is_own_service(const struct taken_ports *t, const struct service_spec *spec)
{
	if (t->service && strcmp(spec->name, t->service) == 0)
		return true;
	return t->stack &&
	       slice_is(slice_of(labels_get(&spec->labels, VOLUME_STACK_LABEL)), t->stack);
}

static bool has_any_router(const struct objects *services)
{
	OBJECTS_EACH(service, s, services)
		if (traefik_labels_need_ingress(&s->spec))
			return true;
	return false;
}

int taken_ports_warn(const struct taken_ports *t, struct taken_routes *found, struct errmsg *msg)
{
	struct port_search x = { .deploy = t };
	struct objects services = { 0 };
	struct cli *cli = t->cli;
	int err = 0;

	if (has_new_port(t))
		err = objects_list(cli, cli->arena, "/services", &service_table, &services, msg);
	if (err < 0)
		return err;
	if (has_any_router(&services)) {
		struct cluster swarm;

		err = objects_get(cli, cli->arena, CLI_SWARM, &cluster_table, &swarm, msg);
		if (err < 0)
			return err;
		x.serves_routers =
			settings_of_swarm(&swarm.spec).traefik_labels == TRAEFIK_LABELS_FOLLOW;
	}
	OBJECTS_EACH(service_spec, own, &t->guarded)
		warn_of_service_routes(&x, own, true);
	OBJECTS_EACH(service, s, &services)
		if (!is_own_service(t, &s->spec))
			warn_of_service_routes(&x, &s->spec, false);
	*found = x.found;
	return 0;
}
