/* Implements one_host.h. */
#include "applets/compose/steps/one_host.h"
#include <string.h>
#include "applets/compose/record/homes.h"
#include "applets/routes/labelled.h"
#include "applets/routes/route.h"
#include "applets/routes/traefik/labels.h"
#include "model/affinity.h"
#include "model/kept.h"
#include "model/run.h"

/* ---- eth0 ---- */

static int may_configure_network(struct arena *a, const struct container_spec *c)
{
	const struct strings privileged = run_get(a, &c->labels, RUN_PRIVILEGED);

	return strings_have(&privileged, "true") ||
	       strings_have(&c->capability_add, "CAP_NET_ADMIN") ||
	       strings_have(&c->capability_add, "ALL");
}

/* Its remedy eth+ does not show, so the warning comes once. */
static int was_told_of_eth0(struct arena *a, const struct service *s)
{
	return s && labels_get(&s->spec.labels, PROJECT_PORTS_LABEL) &&
	       labelled_joins_ingress(&s->spec) &&
	       may_configure_network(a, s->spec.task_template.container_spec);
}

static int asks_for_bridge(const struct member *m)
{
	const struct list *networks = &m->spec->task_template.networks;

	return networks->count &&
	       strcmp(LIST_AT(networks, struct network_target, 0)->target, "bridge") == 0;
}

void one_host_warn_of_eth0(const struct project *p)
{
	for (const struct member *m = p->members; m < p->members + p->count; m++) {
		const int has_routes = labelled_has_routes(m->spec);

		if (!m->is_chosen || !labelled_joins_ingress(m->spec))
			continue;
		if (asks_for_bridge(m))
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s: with a port or a route, %s is in the ingress "
				   "network instead of \"bridge\", apart from other containers: "
				   "if it needs them, remove network_mode from all of them\n",
				   m->details->place, m->details->key);
		else if (may_configure_network(p->cli->arena, m->container) &&
			 !was_told_of_eth0(p->cli->arena, m->stored))
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s: eth0 is the swarm's ingress network, and not the "
				   "project's: if %s names eth0, %swrite eth+ in its firewall "
				   "rules\n",
				   m->details->place, m->details->key,
				   has_routes ? "" :
						"constrain it to the host that clients "
						"use and give its ports \"mode: host\", or ");
	}
}

/* ---- routes ---- */

static int takes_route_port(const struct service_spec *spec, struct lb_listen route)
{
	for (uint32_t i = 0; spec->endpoint_spec && i < spec->endpoint_spec->ports.count; i++)
		if (labelled_takes_port(LIST_AT(&spec->endpoint_spec->ports, struct port_config, i),
					&route))
			return 1;
	return 0;
}

/* Returns the chosen member that takes this port, unless the project has it already; or NULL. */
static const struct member *find_port_taker(const struct project *p, struct lb_listen at)
{
	for (uint32_t i = 0; i < p->service_count; i++)
		if (takes_route_port(&p->services[i].spec, at))
			return NULL;
	for (const struct member *m = p->members; m < p->members + p->count; m++)
		if (m->is_chosen && takes_route_port(m->spec, at))
			return m;
	return NULL;
}

static int warn_of_displaced_route(const struct project *p, const char *service, const char *text)
{
	struct lb_route *r;
	int is_displaced = 0;

	if (route_parse(text, &r, NULL) < 0)
		return 0;
	for (uint32_t i = 0; i < r->listen_count && !strstr(r->set.name, LABELLED_TRAEFIK); i++) {
		const struct member *m = find_port_taker(p, r->listens[i]);

		if (!m)
			continue;
		is_displaced = 1;
		cli_printf(
			p->cli, CLI_ERR,
			"warning: %s takes port %u from the route of %s (%s): to keep that route, "
			"publish another port, or give %s a route of its own\n",
			m->details->key, r->listens[i].port, service,
			r->set.host.count ? r->set.host.items[0] : "all hosts", m->details->key);
	}
	route_free(r);
	return is_displaced;
}

/* Returns 1 after a warning about the routes of the project itself, or else about all others. */
static int warn_of_displaced_routes(const struct project *p, const struct objects *services,
				    int are_own)
{
	struct arena *a = p->cli->arena;
	int is_displaced = 0;

	OBJECTS_EACH(service, s, services) {
		const int is_own =
			strcmp(objects_label(&s->spec.labels, STACK_LABEL), p->name) == 0;
		const struct member *m = is_own ? project_find(p, s->spec.name) : NULL;

		if (is_own != are_own || (is_own && !m))
			continue;
		const struct strings texts =
			labelled_expected(a, m && m->is_chosen ? m->spec : &s->spec);

		for (uint32_t i = 0; i < texts.count; i++)
			is_displaced |= warn_of_displaced_route(p, s->spec.name, texts.items[i]);
	}
	return is_displaced;
}

static bool has_stored_port(const struct project *p, const struct port_config *wanted)
{
	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		if (!s->spec.endpoint_spec)
			continue;
		OBJECTS_EACH(port_config, port, &s->spec.endpoint_spec->ports)
			if (model_equal(&port_config_table, port, wanted))
				return true;
	}
	return false;
}

static bool publishes_new_port(const struct project *p)
{
	for (const struct member *m = p->members; m < p->members + p->count; m++) {
		if (!m->is_chosen || !m->spec->endpoint_spec)
			continue;
		OBJECTS_EACH(port_config, port, &m->spec->endpoint_spec->ports)
			if (!has_stored_port(p, port))
				return true;
	}
	return false;
}

int one_host_confirm_routes(const struct project *p, const struct up_options *o,
			    const char **routes, struct errmsg *msg)
{
	struct objects all = { 0 };

	if (publishes_new_port(p) &&
	    objects_list(p->cli, p->cli->arena, "/services", &service_table, &all, msg) < 0)
		return ERR_IO;
	const int is_judged = o->wait > 0 || o->rolls_back > 0;
	const int takes_own = is_judged && warn_of_displaced_routes(p, &all, 1);
	const int takes_any = warn_of_displaced_routes(p, &all, 0) || takes_own;
	int answer = CLI_UNANSWERED;

	if (takes_any && o->agrees <= 0 && !p->is_dry && p->cli->may_continue)
		answer = p->cli->may_continue(p->cli);
	if (o->agrees > 0 || (takes_own && answer == CLI_AGREED))
		*routes = "end";
	else
		*routes = is_judged ? "keep" : NULL;
	if (answer == CLI_DECLINED)
		return errmsg_set(msg, ERR_DENIED, "cancelled: nothing has changed");
	return 0;
}

/* ---- Traefik ---- */

/* Returns 1 if a Traefik's options give a router to each container without labels. */
static int has_default_routers(const struct member *m)
{
	const struct strings *args = &m->container->args;
	int reads_containers = 0;

	for (uint32_t i = 0; i < args->count; i++) {
		if (slice_is_nocase(slice_of(args->items[i]),
				    "--providers.docker.exposedbydefault=false"))
			return 0;
		reads_containers |=
			slice_has_prefix(slice_of(args->items[i]), "--providers.docker");
	}
	return reads_containers;
}

/* Without any labels, `health` cannot tell which services are meant for visitors. */
static void warn_of_default_routers(const struct project *p, const struct host *host)
{
	const struct member *traefik = NULL;
	int may_spread = 0;

	for (const struct member *m = p->members; m < p->members + p->count; m++)
		traefik = has_default_routers(m) ? m : traefik;
	for (const struct member *m = p->members; traefik && m < p->members + p->count; m++)
		may_spread |= m != traefik && m->is_chosen && !m->details->is_placed &&
			      !m->is_tied &&
			      (project_replicas(m->spec) > 1 || traefik->details->is_placed);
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
	for (const struct json *e = json_first(json_get(health, "problems")); e; e = json_next(e))
		if (strcmp(json_text(a, e, "rule"), "traefik_host") == 0 &&
		    (has_traefik || strings_have(&labelled, json_text(a, e, "object"))))
			cli_printf(p->cli, CLI_ERR, "warning: %s\n", json_text(a, e, "text"));
}

/* ---- reservations ---- */

/* What a node has not promised yet. */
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

/* Returns 1 if a node has room for one replica, and takes that. only: the node's id, or NULL. */
static int take_node_room(const struct list *rooms, const struct resource_limits *wanted,
			  const char *only)
{
	for (uint32_t i = 0; i < rooms->count; i++) {
		struct node_room *room = LIST_AT(rooms, struct node_room, i);

		if ((only && strcmp(only, room->id) != 0) || wanted->nano_cpus > room->nano_cpus ||
		    wanted->memory_bytes > room->memory_bytes)
			continue;
		room->nano_cpus -= wanted->nano_cpus;
		room->memory_bytes -= wanted->memory_bytes;
		return 1;
	}
	return 0;
}

/* Returns 1 if the member's data is in a volume of Compose's, or in a folder of that host. */
static int has_data_on_host(const struct member *m)
{
	for (uint32_t i = 0; i < m->container->mounts.count; i++) {
		const struct mount *one = LIST_AT(&m->container->mounts, struct mount, i);
		const struct driver_config *d =
			one->volume_options ? one->volume_options->driver : NULL;

		if (slice_is(slice_of(one->type), "volume") &&
		    (!d || volume_is_local(slice_of(d->name),
					   slice_of(labels_get(&d->options, "device")))))
			return 1;
	}
	return kept_has_folders(m->container);
}

static int needs_composes_host(struct arena *a, const struct member *m, const struct host *host)
{
	if (host->is_alone || m->is_tied)
		return 1;
	if (m->details->is_placed || (project_replicas(m->spec) > 1 && kept_needs_spread(m->spec)))
		return 0;
	return m->spec->mode.global || has_data_on_host(m) ||
	       (project_replicas(m->spec) <= 1 && homes_needs_host(a, m->spec));
}

/* Returns 1 if all replicas have got room. keeps: they take it from `rooms`. */
static int place_member_replicas(struct arena *a, const struct list *rooms, const struct member *m,
				 const char *only, int keeps)
{
	const struct task task = { .spec = m->spec->task_template };
	struct list own = { arena_array(a, rooms->count + 1, sizeof(struct node_room)),
			    rooms->count };
	uint64_t left = project_replicas(m->spec);

	memcpy(own.items, rooms->items, rooms->count * sizeof(struct node_room));
	while (left && take_node_room(keeps ? rooms : &own, task_reservations(&task), only))
		left--;
	return !left;
}

/* A refusal must be certain. The members that need Compose's host come first. The scheduler may
 * pack the others better than this code, and a job gives its room back, so each of those must only
 * fit by itself. The last round sums them, for a warning. */
int one_host_check_reservations(const struct project *p, const struct host *host,
				struct errmsg *msg)
{
	enum { ROUND_JOBS, ROUND_STAYING, ROUND_EACH, ROUND_SUM, ROUNDS };
	struct list rooms = { NULL, 0 };

	for (uint32_t i = 0; i < ROUNDS * p->count; i++) {
		const struct member *m = &p->members[i % p->count];
		const struct task task = { .spec = m->spec->task_template };
		const struct resource_limits *wanted = task_reservations(&task);
		const int round = (int)(i / p->count);
		const int stays = needs_composes_host(p->cli->arena, m, host);
		const int is_job = m->spec->mode.replicated_job || m->spec->mode.global_job;
		const int is_due = is_job ? round == ROUND_JOBS :
				   stays  ? round == ROUND_STAYING :
					    round >= ROUND_EACH;

		if (!m->is_chosen || m->stored || !is_due ||
		    (wanted->nano_cpus <= 0 && wanted->memory_bytes <= 0))
			continue;
		if (!rooms.items && list_node_rooms(p->cli, &rooms, msg) < 0)
			return ERR_IO;
		if (place_member_replicas(p->cli->arena, &rooms, m, stays ? host->node_id : NULL,
					  round == ROUND_STAYING || round == ROUND_SUM))
			continue;
		if (round != ROUND_SUM)
			return errmsg_set(msg, ERR_LIMIT,
					  "%s: %s would not start: with its reservations, the "
					  "services reserve more memory or CPUs than %s has; lower "
					  "them (Compose's containers stay as they are)",
					  m->details->place, m->details->key,
					  stays ? host->name : "any node");
		cli_printf(p->cli, CLI_ERR,
			   "warning: %s: %s may not start: the services' reservations may exceed "
			   "the nodes' memory or CPUs\n",
			   m->details->place, m->details->key);
	}
	return 0;
}
