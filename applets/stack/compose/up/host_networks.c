/* Fits a project to the networks of hosts: the host's own, the engines' local networks, and direct
 * networks (model/interface.h). Only the swarm knows what kind an external network is. */
#include <string.h>

#include "applets/stack/compose/up/host_networks.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/up/port_limits.h"
#include "applets/lib/flags/driver_opts.h"
#include "applets/lib/flags/needs.h"
#include "applets/stack/deploy/stack_reading.h"
#include "applets/stack/deploy/send.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

struct lans {
	struct project *project;
	struct objects nodes;
	const struct json *engines; /* the networks of the manager's engine */
	/* network name -> driver, for the project's networks, also local ones */
	struct labels drivers;
};

static const struct json *find_in_list(const struct json *networks, const char *name)
{
	for (const struct json *e = json_first(networks); e; e = json_next(e))
		if (slice_is(json_string(json_get(e, "Name")), name))
			return e;
	return NULL;
}

static const char *driver_in_list(struct arena *a, const struct json *networks, const char *name)
{
	const struct json *found = find_in_list(networks, name);

	return found ? json_text(a, found, "Driver") : NULL;
}

/* Returns a local network's driver, or NULL. The manager's engine is asked first, because it knows
 * a new network before its node has reported it. */
static const char *driver_of_local(const struct lans *l, const char *name)
{
	struct arena *a = l->project->cli->arena;
	const char *driver = driver_in_list(a, l->engines, name);

	OBJECTS_EACH(node, n, &l->nodes)
		driver = driver ? driver : labels_get(&n->description.networks, name);
	return driver;
}

static void mark_local_network(struct lans *l, const char *name)
{
	const struct project *p = l->project;

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const struct list *targets = &d->spec->task_template.networks;

		for (uint32_t i = 0; i < targets->count; i++) {
			struct network_target *t = LIST_AT(targets, struct network_target, i);

			if (strcmp(t->target, name) == 0)
				t->driver_opts = labels_with(p->cli->arena, &t->driver_opts,
							     LOCAL_OPTION, "true");
		}
	}
}

/* Finds the drivers of the project's networks. An external network that exists nowhere stays in the
 * list, and the plan refuses it. */
static void find_network_drivers(struct lans *l)
{
	struct stack *stack = &l->project->stack;
	struct arena *a = l->project->cli->arena;
	struct strings rest = { NULL, 0 };

	for (uint32_t i = 0; i < stack->networks.count; i++) {
		const struct network_spec *n = LIST_AT(&stack->networks, struct network_spec, i);

		l->drivers = labels_with(a, &l->drivers, n->name, n->driver);
	}
	for (uint32_t i = 0; i < stack->externals.count; i++) {
		const char *name = stack->externals.items[i];
		const char *driver = driver_in_list(a, l->project->state.networks, name);
		const char *local = driver ? NULL : driver_of_local(l, name);

		if (local)
			mark_local_network(l, name);
		else
			rest = strings_with(a, &rest, name);
		if (driver || local)
			l->drivers = labels_with(a, &l->drivers, name, local ? local : driver);
	}
	stack->externals = rest;
}

/* Returns true if both services are in a macvlan or ipvlan network, and in no other network
 * together. */
static bool share_only_a_lan(const struct lans *l, const struct declared_service *a,
			     const struct declared_service *b)
{
	const struct list *own = &a->spec->task_template.networks;
	const struct list *theirs = &b->spec->task_template.networks;
	bool has_lan = false;

	for (uint32_t i = 0; i < own->count; i++) {
		const char *name = LIST_AT(own, struct network_target, i)->target;

		for (uint32_t k = 0; k < theirs->count; k++) {
			if (strcmp(name, LIST_AT(theirs, struct network_target, k)->target) != 0)
				continue;
			if (!interface_is_direct_driver(labels_get(&l->drivers, name)))
				return false;
			has_lan = true;
		}
	}
	return has_lan;
}

static void warn_of_lan_names(const struct lans *l, const struct declared_service *d)
{
	for (const struct declared_service *o = l->project->declared; o < d && l->nodes.count > 1;
	     o++) {
		if (!share_only_a_lan(l, d, o))
			continue;
		cli_printf(l->project->cli, CLI_ERR,
			   "warning: %s: it finds %s by name only while both run on one node: put "
			   "both into the network \"default\", too\n",
			   d->details->place, o->details->key);
		return;
	}
}

static bool is_direct_network(const struct lans *l, const char *name)
{
	return interface_is_direct_driver(labels_get(&l->drivers, name));
}

/* Notes whether the service depends on a local bridge network of its host. A deployed service keeps
 * its stored answer, because another manager's engine may have other networks. */
static void note_local_bridges(const struct lans *l, struct declared_service *d)
{
	const struct list *targets = &d->spec->task_template.networks;
	const struct service_spec *had = d->stored ? &d->stored->spec : NULL;
	struct arena *a = l->project->cli->arena;

	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *t = LIST_AT(targets, struct network_target, i);

		if (!interface_is_local(t) || is_direct_network(l, t->target))
			continue;
		int is_needed = driver_in_list(a, l->engines, t->target) != NULL;

		if (had && affinity_label_is_set(had) && project_has_network(had, t->target)) {
			const struct list stored = affinity_label_read(a, had);

			is_needed = affinity_label_find(&stored, AFFINITY_NETWORK) != NULL;
		}
		if (is_needed)
			needs_add_bridge(a, &d->lan_needs, t->target);
	}
}

/* Returns true if other projects are meant to use the network, too. */
static bool is_common_network(const struct project *p, const char *name)
{
	return strings_have(&p->stack.externals, name) ||
	       needs_is_common_name(p->cli->arena, p->name, name);
}

static struct needs_project describe_networks(const struct lans *l)
{
	const struct project *p = l->project;
	struct service_spec *specs = arena_array(p->cli->arena, p->count, sizeof(*specs));
	struct needs_project all = { p->name, .specs = { specs, p->count },
				     .externals = p->stack.externals, .drivers = l->drivers };

	for (uint32_t i = 0; i < p->count; i++)
		specs[i] = *p->declared[i].spec;
	return all;
}

static void fit_service_to_lans(const struct lans *l, struct declared_service *d)
{
	const struct list *targets = &d->spec->task_template.networks;
	struct list *ports = &d->spec->endpoint_spec->ports;
	uint32_t direct = 0;

	for (uint32_t i = 0; i < targets->count; i++)
		if (is_direct_network(l, LIST_AT(targets, struct network_target, i)->target))
			direct++;
	if (!direct)
		return;
	warn_of_lan_names(l, d);
	/* Drop the ports of a service that has only macvlan or ipvlan networks: the ingress network
	 * would take the default route away from the LAN. */
	if (direct < targets->count || !ports->count)
		return;
	cli_printf(l->project->cli, CLI_ERR,
		   "warning: %s: \"ports\" has no effect in macvlan and ipvlan networks, as in "
		   "Compose: the task's own address has all ports\n",
		   d->details->place);
	*ports = (struct list){ NULL, 0 };
}

/* Returns true if a declared network is not the swarm's yet, and its name may be a local
 * network's. */
static bool may_be_local(const struct project *p, const char *name)
{
	return is_common_network(p, name) && !find_in_list(p->state.networks, name);
}

static bool is_used_by_service(const struct project *p, const char *network)
{
	OBJECTS_EACH(service, s, &p->state.services)
		if (project_has_network(&s->spec, network))
			return true;
	return false;
}

/* Treats a declared network as external if a user or Docker's Compose has created it on the
 * manager, since a swarm network would need the same name there. The project's own former network
 * is taken over instead, unless another project has joined it first. */
static int join_local_networks(const struct lans *l, struct errmsg *msg)
{
	struct project *p = l->project;
	struct network_spec *all = p->stack.networks.items;

	for (uint32_t i = p->stack.networks.count; i-- > 0;) {
		const char *name = all[i].name;
		const struct json *have = find_in_list(l->engines, name);
		const struct json *maker = json_get(json_get(have, "Labels"), PROJECT_NAME_LABEL);
		struct plan plan;

		if (!have || !may_be_local(p, name) ||
		    (slice_is(json_string(maker), p->name) && !is_used_by_service(p, name)) ||
		    slice_is(json_string(json_get(have, "Scope")), "swarm"))
			continue;
		if (plan_join_local(p->cli->arena, &p->stack, &p->state, have, &plan, msg) < 0)
			return ERR_EXISTS;
		send_print_plan_warnings(p->cli, &plan);
		p->stack.externals = strings_with(p->cli->arena, &p->stack.externals, name);
		memmove(&all[i], &all[i + 1], (--p->stack.networks.count - i) * sizeof(*all));
	}
	return 0;
}

static bool needs_nodes_networks(const struct project *p)
{
	OBJECTS_EACH(network_spec, n, &p->stack.networks)
		if (interface_is_direct_driver(n->driver) || may_be_local(p, n->name))
			return true;
	return p->stack.externals.count > 0;
}

/* Checks the driver options for the swarm's external networks. The loader has checked those for
 * declared networks, and a local network accepts all options. */
static int check_external_options(const struct lans *l, const struct declared_service *d,
				  struct errmsg *msg)
{
	OBJECTS_EACH(network_target, n, &d->spec->task_template.networks) {
		if (!strings_have(&l->project->stack.externals, n->target))
			continue;
		if (driver_opts_check_all(OPTS_OF_INTERFACE, &n->driver_opts, msg) < 0)
			return errmsg_prefix(msg, ERR_UNSUPPORTED, "%s: network %s",
					     d->details->place, n->target);
	}
	return 0;
}

int host_networks_prepare(struct project *p, const struct host *host, struct errmsg *msg)
{
	const struct stack_reading reading = { p->name, .wanted = &p->stack };
	struct arena *a = p->cli->arena;
	const char *networks =
		arena_printf(a, "/networks?%s", stack_reading_of_networks(a, &reading));
	struct lans l = { .project = p };

	if (needs_nodes_networks(p) &&
	    (objects_list(p->cli, p->cli->arena, "/nodes", &node_table, &l.nodes, msg) < 0 ||
	     cli_get(p->cli, a, networks, &l.engines, msg) < 0))
		return ERR_IO;
	if (join_local_networks(&l, msg) < 0)
		return ERR_EXISTS;
	find_network_drivers(&l);
	const struct needs_project project = describe_networks(&l);

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->is_chosen && check_external_options(&l, d, msg) < 0)
			return ERR_UNSUPPORTED;
		note_local_bridges(&l, d);
		needs_add_of_addresses(a, &d->lan_needs, &project, d->spec);
		if (d->is_chosen)
			fit_service_to_lans(&l, d);
	}
	return port_limits_apply(p, host, l.engines, msg);
}
