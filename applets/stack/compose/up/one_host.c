/* Implements one_host.h. */
#include "applets/stack/compose/up/one_host.h"
#include "applets/lib/model/health_answer.h"
#include "applets/stack/compose/data/home_choice.h"
#include <string.h>
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/traefik/labels.h"
#include "applets/lib/flags/taken_ports.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/run.h"

/* ---- the engine's bridge ---- */

static bool asks_for_bridge(const struct declared_service *d)
{
	const struct list *networks = &d->spec->task_template.networks;

	return networks->count &&
	       strcmp(LIST_AT(networks, struct network_target, 0)->target, "bridge") == 0;
}

void one_host_warn_of_bridge(const struct project *p)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->is_chosen && labelled_joins_ingress(d->spec) && asks_for_bridge(d))
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s: with a port or a route, %s is in the ingress "
				   "network instead of \"bridge\", apart from other containers: "
				   "if it needs them, remove network_mode from all of them\n",
				   d->details->place, d->details->key);
	}
}

/* ---- routes ---- */

/* Makes the warning cover the project's own routes, too: a release that the managers monitor would
 * fail if it removed one of them. */
static void guard_own_routes(const struct project *p, struct taken_ports *ports)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->stored && labelled_has_routes(&d->stored->spec))
			taken_ports_guard(ports, d->is_chosen ? d->spec : &d->stored->spec);
}

int one_host_confirm_routes(const struct project *p, const struct up_options *o,
			    const struct declared_service *one_off, const char **routes,
			    struct errmsg *msg)
{
	const bool is_judged = o->wait > 0 || o->rolls_back > 0;
	struct taken_ports ports = { .cli = p->cli, .stack = p->name };
	struct taken_routes taken;

	for (uint32_t i = 0; i < p->service_count; i++)
		taken_ports_hold(&ports, &p->services[i].spec);
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->is_chosen)
			taken_ports_want(&ports, d->details->key, d->spec, d == one_off);
	if (is_judged)
		guard_own_routes(p, &ports);
	if (taken_ports_warn(&ports, &taken, msg) < 0)
		return ERR_IO;
	if (!p->is_dry && cli_require_consent(p->cli, taken.step, o->agrees > 0, msg) < 0)
		return ERR_DENIED;
	if (o->agrees > 0 || taken.has_guarded)
		*routes = "end";
	else
		*routes = is_judged ? "keep" : NULL;
	return 0;
}

/* ---- Traefik ---- */

/* Returns true if a Traefik's options give a router to each container without labels. */
static bool has_default_routers(const struct declared_service *d)
{
	const struct strings *args = &d->container->args;
	bool reads_containers = false;

	for (uint32_t i = 0; i < args->count; i++) {
		if (slice_is_nocase(slice_of(args->items[i]),
				    "--providers.docker.exposedbydefault=false"))
			return false;
		reads_containers |=
			slice_has_prefix(slice_of(args->items[i]), "--providers.docker");
	}
	return reads_containers;
}

/* Warns that a Traefik with default routers sees only its own host. `health` cannot warn of this,
 * because without labels it cannot tell which services are meant for visitors. */
static void warn_of_default_routers(const struct project *p, const struct host *host)
{
	const struct declared_service *traefik = NULL;
	int may_spread = 0;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		traefik = has_default_routers(d) ? d : traefik;
	for (const struct declared_service *d = p->declared; traefik && d < p->declared + p->count;
	     d++)
		may_spread |= d != traefik && d->is_chosen && !d->details->is_placed &&
			      !d->is_constrained &&
			      (project_replicas(d->spec) > 1 || traefik->details->is_placed);
	if (may_spread)
		cli_printf(p->cli, CLI_ERR,
			   "warning: Traefik (%s) sees only the containers of its own host: "
			   "give it and the services behind it deploy.placement.constraints: "
			   "[node.hostname==%s]\n",
			   traefik->spec->name, host->name);
}

void one_host_warn_of_traefik(const struct project *p, const struct host *host)
{
	struct arena *a = p->cli->arena;
	struct errmsg ignored = { "" };
	struct strings labelled = { 0 };
	const struct json *health;
	int has_traefik = 0;

	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		has_traefik |= labelled_runs_traefik(&s->spec);
		if (traefik_labels_has(&s->spec, "traefik."))
			labelled = strings_with(a, &labelled, s->meta.id);
	}
	if (!host->is_alone && !labelled.count)
		warn_of_default_routers(p, host);
	if (host->is_alone || !(has_traefik || labelled.count) ||
	    cli_get(p->cli, a, "/swarm/health", &health, &ignored) < 0)
		return;
	const struct list problems = health_answer_decode(a, health).problems;

	OBJECTS_EACH(problem_answer, e, &problems)
		if (strcmp(e->rule, "traefik_host") == 0 &&
		    (has_traefik || strings_have(&labelled, e->object)))
			cli_printf(p->cli, CLI_ERR, "warning: %s\n", e->text);
}

/* ---- reservations ---- */

/* The resources of a node that no task has reserved yet. */
struct node_room {
	const char *id;
	int64_t nano_cpus, memory_bytes;
};

static struct node_room measure_node_room(const struct node *n, const struct objects *tasks)
{
	struct node_room room = { n->meta.id, n->description.resources.nano_cpus,
				  n->description.resources.memory_bytes };

	OBJECTS_EACH(task, t, tasks) {
		if (!task_occupies_node(t) || strcmp(t->node_id, room.id) != 0)
			continue;
		room.nano_cpus -= task_reservations(t)->nano_cpus;
		room.memory_bytes -= task_reservations(t)->memory_bytes;
	}
	return room;
}

static int list_node_rooms(struct cli *cli, struct list *rooms, struct errmsg *msg)
{
	struct objects nodes, tasks;

	if (objects_list(cli, cli->arena, "/nodes", &node_table, &nodes, msg) < 0 ||
	    objects_list(cli, cli->arena, "/tasks", &task_table, &tasks, msg) < 0)
		return ERR_IO;
	rooms->items = arena_array(cli->arena, nodes.count + 1, sizeof(struct node_room));
	OBJECTS_EACH(node, n, &nodes)
		if (objects_is_usable(n))
			*LIST_AT(rooms, struct node_room, rooms->count++) =
				measure_node_room(n, &tasks);
	return 0;
}

/* Returns true if a node has room for one replica, and subtracts it. `only` limits the choice to
 * one node id, unless it is NULL. */
static bool take_node_room(const struct list *rooms, const struct resource_limits *wanted,
			   const char *only)
{
	for (uint32_t i = 0; i < rooms->count; i++) {
		struct node_room *room = LIST_AT(rooms, struct node_room, i);

		if ((only && strcmp(only, room->id) != 0) || wanted->nano_cpus > room->nano_cpus ||
		    wanted->memory_bytes > room->memory_bytes)
			continue;
		room->nano_cpus -= wanted->nano_cpus;
		room->memory_bytes -= wanted->memory_bytes;
		return true;
	}
	return false;
}

/* Returns true if the service's data is in a volume of Compose's, or in a folder of that host. */
static bool has_data_on_host(const struct declared_service *d)
{
	for (uint32_t i = 0; i < d->container->mounts.count; i++) {
		const struct mount *one = LIST_AT(&d->container->mounts, struct mount, i);
		const struct driver_config *driver =
			one->volume_options ? one->volume_options->driver : NULL;

		if (slice_is(slice_of(one->type), "volume") &&
		    (!driver || volume_is_local(slice_of(driver->name),
						slice_of(labels_get(&driver->options, "device")))))
			return true;
	}
	return persistent_has_folders(d->container);
}

static bool needs_composes_host(struct arena *a, const struct declared_service *d,
				const struct host *host)
{
	if (host->is_alone || d->is_constrained)
		return true;
	if (d->details->is_placed ||
	    (project_replicas(d->spec) > 1 && persistent_needs_spread(d->spec)))
		return false;
	return d->spec->mode.global || has_data_on_host(d) ||
	       (project_replicas(d->spec) <= 1 && home_choice_needs_host(a, d->spec));
}

/* Returns true if all replicas fit. With `keeps`, their reservations are subtracted from
 * `rooms`. */
static bool place_service_replicas(struct arena *a, const struct list *rooms,
				   const struct declared_service *d, const char *only, int keeps)
{
	const struct task task = { .spec = d->spec->task_template };
	struct list own = { arena_array(a, rooms->count + 1, sizeof(struct node_room)),
			    rooms->count };
	uint64_t left = project_replicas(d->spec);

	memcpy(own.items, rooms->items, rooms->count * sizeof(struct node_room));
	while (left && take_node_room(keeps ? rooms : &own, task_reservations(&task), only))
		left--;
	return !left;
}

/* Refuses only if the nodes certainly lack room. The services that must stay on the host where
 * Compose runs them are placed first. Each other service only has to fit by itself, because the
 * scheduler may pack them better than this code, and a finished job frees its room. The last round
 * places them all together, and only warns if that fails. */
int one_host_check_reservations(const struct project *p, const struct host *host,
				struct errmsg *msg)
{
	enum { ROUND_JOBS, ROUND_STAYING, ROUND_EACH, ROUND_SUM, ROUNDS };
	struct list rooms = { NULL, 0 };

	for (uint32_t i = 0; i < ROUNDS * p->count; i++) {
		const struct declared_service *d = &p->declared[i % p->count];
		const struct task task = { .spec = d->spec->task_template };
		const struct resource_limits *wanted = task_reservations(&task);
		const int round = (int)(i / p->count);
		const int stays = needs_composes_host(p->cli->arena, d, host);
		const int is_job = d->spec->mode.replicated_job || d->spec->mode.global_job;
		const int is_due = is_job ? round == ROUND_JOBS :
				   stays  ? round == ROUND_STAYING :
					    round >= ROUND_EACH;

		if (!d->is_chosen || d->stored || !is_due ||
		    (wanted->nano_cpus <= 0 && wanted->memory_bytes <= 0))
			continue;
		if (!rooms.items && list_node_rooms(p->cli, &rooms, msg) < 0)
			return ERR_IO;
		if (place_service_replicas(p->cli->arena, &rooms, d, stays ? host->node_id : NULL,
					   round == ROUND_STAYING || round == ROUND_SUM))
			continue;
		if (round != ROUND_SUM)
			return errmsg_set(msg, ERR_LIMIT,
					  "%s: %s would not start: with its reservations, the "
					  "services reserve more memory or CPUs than %s has; lower "
					  "them (Compose's containers stay as they are)",
					  d->details->place, d->details->key,
					  stays ? host->name : "any node");
		cli_printf(p->cli, CLI_ERR,
			   "warning: %s: %s may not start: the services' reservations may exceed "
			   "the nodes' memory or CPUs\n",
			   d->details->place, d->details->key);
	}
	return 0;
}
