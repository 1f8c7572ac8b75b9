/* Implements affected.h. A problem of a host affects the tasks on that host. A problem of a port or
 * of lb affects a service wherever its tasks run, because clients may arrive at every node. */
#include "applets/manager/health/affected.h"
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/state/claims.h"
#include "applets/lib/routes/keyring.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/offsite.h"

/* Selects the tasks of a node that a problem affects. The last four values also compare the name of
 * a network, an image or a task. */
enum task_choice {
	TASKS_ALL,
	TASKS_WITH_NETWORK,
	TASKS_ENCRYPTED,
	TASKS_WITH_MEMORY_LIMIT,
	TASKS_IN_NETWORK,
	TASKS_OF_IMAGE,
	TASKS_LACKING_IMAGE,
	TASKS_NAMED,
};

/* The first letter of a key in affected.users. */
enum use_kind {
	USE_ADDRESS = 'a',
	USE_CERTIFICATE = 'c',
	USE_ANY_PORT = 'e',
	USE_HOST = 'h',
	USE_IMAGE = 'i',
	USE_PROJECT = 'j',
	USE_PORT = 'p',
	USE_ROUTE = 'r',
	USE_PROCESS = 'x',
};

struct service_use {
	const struct service *service;
	const struct service_use *next;
};

void affected_reset(struct affected *x)
{
	map_done(&x->names);
	map_init(&x->names);
}

void affected_done(struct affected *x)
{
	map_done(&x->names);
	map_done(&x->users);
}

/* s may be NULL. */
static void add_affected(struct affected *x, const struct service *s)
{
	if (s && scope_allows(&x->call->author.stacks, scope_stack_of(NULL, OBJECT_SERVICE, s)))
		map_set(&x->names, slice_of(s->spec.name), NULL);
}

/* v may be NULL. */
static void add_volume_users(struct affected *x, const struct volume *v)
{
	const struct state *state = x->call->turn->state;
	struct state_tasks it;

	for (const struct task *t = v ? state_volume_tasks(state, v->meta.id, &it) : NULL; t;
	     t = state_tasks_next(&it))
		add_affected(x, state_service(state, t->service_id));
}

void affected_add_object(struct affected *x, const char *id)
{
	const struct api_context *context = x->call->turn;
	const struct repository *r = state_find(context->state, OBJECT_REPOSITORY, id);

	add_affected(x, state_service(context->state, id));
	add_volume_users(x, state_find(context->state, OBJECT_VOLUME, id));
	if (!r)
		return;
	const struct list saved = coverage_services(context->arena, context->state, r->name);

	for (uint32_t i = 0; i < saved.count; i++)
		add_affected(x, ((const struct service *const *)saved.items)[i]);
}

/* ---- tasks on a node ---- */

static bool has_chosen_network(const struct state *state, const struct task *t,
			       enum task_choice choice, struct slice name)
{
	const struct network_attachment *all = t->networks_attachments.items;

	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		const struct network *n = state_network(state, all[i].network.id);

		if (!n)
			continue;
		if (choice == TASKS_ENCRYPTED && encryption_covers(state_cluster(state), n))
			return true;
		if (choice == TASKS_IN_NETWORK &&
		    (slice_is(name, n->meta.id) || slice_is(name, n->spec.name)))
			return true;
	}
	return false;
}

static bool is_chosen_task(const struct api_context *context, const struct task *t,
			   enum task_choice choice, struct slice name)
{
	const struct container_spec *container = t->spec.container_spec;
	const struct service *s = state_service(context->state, t->service_id);
	const bool is_active = task_is_active(t);

	if (!s || !container)
		return false;
	switch (choice) {
	case TASKS_ALL:
		return is_active;
	case TASKS_WITH_NETWORK:
		return is_active && t->networks_attachments.count;
	case TASKS_ENCRYPTED:
	case TASKS_IN_NETWORK:
		return is_active && has_chosen_network(context->state, t, choice, name);
	case TASKS_WITH_MEMORY_LIMIT:
		return is_active && t->spec.resources && t->spec.resources->limits &&
		       t->spec.resources->limits->memory_bytes;
	case TASKS_OF_IMAGE:
		return is_active && slice_is(name, container->image);
	case TASKS_LACKING_IMAGE:
		return !t->running_at && slice_is(name, container->image);
	case TASKS_NAMED:
		return slice_is(name, task_name(context->arena, t));
	}
	return false;
}

static void add_chosen_tasks(struct affected *x, const struct strings *nodes,
			     enum task_choice choice, const char *name)
{
	const struct api_context *context = x->call->turn;
	struct state_tasks it;

	for (uint32_t i = 0; i < nodes->count; i++) {
		for (const struct task *t = state_node_tasks(context->state, nodes->items[i], &it);
		     t; t = state_tasks_next(&it)) {
			if (is_chosen_task(context, t, choice, slice_of(name)))
				add_affected(x, state_service(context->state, t->service_id));
		}
	}
}

void affected_add_node(struct affected *x, const char *node_id)
{
	add_chosen_tasks(x, &(struct strings){ &node_id, 1 }, TASKS_ALL, NULL);
}

/* ---- services anywhere ---- */

static struct slice make_use_key(const struct affected *x, enum use_kind kind, const char *name)
{
	return slice_of(arena_printf(x->call->turn->arena, "%c%.*s", kind, PROBLEM_SUBJECT_MAX,
				     name ? name : ""));
}

static void note_service_use(struct affected *x, const struct service *s, enum use_kind kind,
			     const char *name)
{
	struct service_use *use = arena_new(x->call->turn->arena, sizeof(*use));

	use->service = s;
	use->next = map_set(&x->users, make_use_key(x, kind, name), use);
}

static const char *name_used_port(const struct affected *x, struct problem_port port)
{
	return arena_printf(x->call->turn->arena, "%u %d", port.number, port.is_udp);
}

static void note_port_use(struct affected *x, const struct service *s, struct ip address,
			  struct problem_port port)
{
	char text[IP_TEXT_MAX];

	note_service_use(x, s, USE_ANY_PORT, NULL);
	note_service_use(x, s, USE_PORT, name_used_port(x, port));
	if (!ip_is_set(address))
		return;
	ip_format(address, text);
	note_service_use(x, s, USE_ADDRESS, text);
}

static void note_host_uses(struct affected *x, const struct service *s, struct lb_route *route,
			   const struct strings *hosts)
{
	for (uint32_t i = 0; i < hosts->count; i++) {
		note_service_use(x, s, USE_HOST, hosts->items[i]);
		if (route->subjects.count)
			note_service_use(x, s, USE_CERTIFICATE,
					 keyring_acme_name(&route->arena, hosts->items[i]));
	}
}

static void note_route_uses(struct affected *x, const struct service *s, struct lb_route *route)
{
	note_service_use(x, s, USE_PROCESS, "lb");
	if (route->subjects.count)
		note_service_use(x, s, USE_PROCESS, "acme");
	note_service_use(x, s, USE_ROUTE, route->set.name);
	note_host_uses(x, s, route, &route->set.host);
	note_host_uses(x, s, route, &route->subjects);
	for (uint32_t i = 0; i < route->set.certificate.count; i++)
		note_service_use(x, s, USE_CERTIFICATE, route->set.certificate.items[i]);
	for (uint32_t i = 0; i < route->listen_count; i++) {
		const struct lb_listen *at = &route->listens[i];

		note_port_use(x, s, at->address,
			      (struct problem_port){ at->port, at->kind == LB_UDP });
	}
}

static void note_all_uses(struct affected *x, const struct service *s)
{
	const struct claimant *by = claims_find(deploy_routes_claims(x->call), s->meta.id);
	const struct container_spec *container = s->spec.task_template.container_spec;
	const char *project = labels_get(&s->spec.labels, PROJECT_NAME_LABEL);
	struct lb_route *route;

	if (project)
		note_service_use(x, s, USE_PROJECT, project);
	if (container)
		note_service_use(x, s, USE_IMAGE, container->image);
	for (uint32_t i = 0; i < s->endpoint.ports.count; i++) {
		const struct port_config *p = LIST_AT(&s->endpoint.ports, struct port_config, i);
		const struct problem_port port = { (uint16_t)p->published_port,
						   p->protocol == PROTOCOL_UDP };
		struct ip address = IP_ANY_V4;

		(void)ip_parse(slice_of(p->host_ip), &address); /* most ports have no host IP */
		if (p->publish_mode == PUBLISH_INGRESS)
			note_port_use(x, s, address, port);
	}
	for (uint32_t i = 0; i < by->served.count; i++) {
		if (claims_parse_route(by, by->served.items[i], &route) < 0)
			continue;
		note_route_uses(x, s, route);
		route_free(route);
	}
}

/* Adds the services that use the named port, host, certificate or other resource. The first call
 * indexes all services' uses, because hundreds of certificates may have a problem at once. */
static void add_users_of(struct affected *x, enum use_kind kind, const char *name)
{
	for (struct map_entry *e = state_first(x->call->turn->state, OBJECT_SERVICE);
	     e && !x->has_users; e = map_next(e))
		note_all_uses(x, state_entry(e));
	x->has_users = true;
	for (const struct service_use *use = map_get(&x->users, make_use_key(x, kind, name)); use;
	     use = use->next)
		add_affected(x, use->service);
}

/* ---- what nodes report ---- */

/* Adds the service that a node's report refers to. `name` is the service's id or its name. */
static void add_named_service(struct affected *x, const char *name)
{
	const struct state *state = x->call->turn->state;
	const struct service *s = state_service(state, name);

	add_affected(x, s ? s : state_find_name(state, OBJECT_SERVICE, name));
}

static void add_process_users(struct affected *x, const struct strings *nodes, const char *process)
{
	if (strcmp(process, "dns") == 0)
		add_chosen_tasks(x, nodes, TASKS_WITH_NETWORK, NULL);
	else if (strcmp(process, "tunnel") == 0)
		add_chosen_tasks(x, nodes, TASKS_ENCRYPTED, NULL);
	else
		add_users_of(x, USE_PROCESS, process);
}

/* Adds the tasks on both nodes of a failing connection. The problem's subject is the other node. */
static void add_tasks_at_ends(struct affected *x, const struct problem *p,
			      const struct strings *nodes, enum task_choice choice)
{
	const char *peer = p->subject;

	add_chosen_tasks(x, nodes, choice, p->detail);
	if (state_node(x->call->turn->state, peer))
		add_chosen_tasks(x, &(struct strings){ &peer, 1 }, choice, p->detail);
}

void affected_add_problem(struct affected *x, const struct problem *p, const struct strings *nodes)
{
	switch (problem_words(p->kind)->hits) {
	case HITS_NOTHING:
		break;
	case HITS_SERVICE:
		add_named_service(x, p->subject);
		break;
	case HITS_TASKS:
		add_chosen_tasks(x, nodes, TASKS_ALL, NULL);
		break;
	case HITS_TRAFFIC:
		add_chosen_tasks(x, nodes, TASKS_WITH_NETWORK, NULL);
		add_users_of(x, USE_ANY_PORT, NULL);
		break;
	case HITS_NETWORKS:
		add_tasks_at_ends(x, p, nodes, TASKS_WITH_NETWORK);
		break;
	case HITS_ENCRYPTED:
		add_tasks_at_ends(x, p, nodes, TASKS_ENCRYPTED);
		break;
	case HITS_PEER_NETWORK:
		add_tasks_at_ends(x, p, nodes, TASKS_IN_NETWORK);
		break;
	case HITS_PEER:
		add_tasks_at_ends(x, p, &(struct strings){ 0 }, TASKS_WITH_NETWORK);
		break;
	case HITS_NETWORK:
		add_chosen_tasks(x, nodes, TASKS_IN_NETWORK, p->subject);
		break;
	case HITS_MEMORY_LIMITS:
		add_chosen_tasks(x, nodes, TASKS_WITH_MEMORY_LIMIT, NULL);
		break;
	case HITS_CONTAINER:
		add_chosen_tasks(x, nodes, TASKS_NAMED, p->subject);
		break;
	case HITS_PROJECT:
		add_users_of(x, USE_PROJECT, p->detail);
		break;
	case HITS_IMAGE_WAITERS:
		add_chosen_tasks(x, nodes, TASKS_LACKING_IMAGE, p->subject);
		break;
	case HITS_IMAGE_TASKS:
		add_chosen_tasks(x, nodes, TASKS_OF_IMAGE, p->subject);
		break;
	case HITS_IMAGE:
		add_users_of(x, USE_IMAGE, p->subject);
		break;
	case HITS_FOLDER:
		add_volume_users(x, state_volume(x->call->turn->state, p->subject));
		break;
	case HITS_PROCESS:
		add_process_users(x, nodes, p->subject);
		break;
	case HITS_PORT:
		add_users_of(x, USE_PORT, name_used_port(x, problem_port(p)));
		break;
	case HITS_ADDRESS:
		add_users_of(x, USE_ADDRESS, p->subject);
		break;
	case HITS_ROUTE:
		add_users_of(x, USE_ROUTE, p->subject);
		break;
	case HITS_CERTIFICATE:
		add_users_of(x, USE_CERTIFICATE, p->subject);
		break;
	case HITS_HOST:
		add_users_of(x, USE_HOST, p->subject);
		break;
	case HITS_LACKING_HOST:
		add_users_of(x, USE_HOST, p->detail);
		break;
	}
}
