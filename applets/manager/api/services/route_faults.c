/* Implements route_faults.h. A release may rename a route's service, or change its conditions or
 * ports. So a route has several keys: its name, its conditions, and each of these with each port.
 * Revisions store the keys, so their form must stay. */
#include "applets/manager/api/services/route_faults.h"
#include "applets/manager/api/redaction.h"
#include "applets/manager/state/revisions.h"
#include "applets/lib/routes/keyring.h"
#include "applets/lib/model/payload.h"

enum { ROUTE_KEYS_MAX = 2000 }; /* some 300 routes: the keys must fit into a deploy's log entry */

/* The routes of one stack. */
struct route_scan {
	struct arena *arena;
	const struct state *state;
	const struct route_cache *cache; /* may be NULL */
	const struct service *service; /* the service whose routes are being added */
	/* a route's key -> why no route with that key works, or NULL if one does */
	struct map *faults;
};

struct labels route_faults_of_secrets(struct arena *a, const struct state *s,
				      struct lb_route *route, int trusts_orders)
{
	const struct strings certificates = route->set.certificate;
	struct labels faults = { 0 };
	struct buf names;

	if (trusts_orders && route->subjects.count)
		route->set.certificate.count = 0;
	buf_init(&names, KEYRING_MAX);
	keyring_names(route, &names);
	route->set.certificate = certificates;
	for (struct slice rest = buf_slice(&names); rest.len;) {
		const char *name = arena_str(a, slice_cut(&rest, '\n'));
		const struct payload *p = state_find_name(s, OBJECT_SECRET, name);
		const char *what =
			strings_have(&route->set.basic_auth, name) ? "users" : "certificate";

		if (p && strlen(p->spec.data) <= KEYRING_SECRET_MAX)
			continue;
		if (strings_have(&route->rules.header_secrets, name))
			what = "header";
		const char *why = p ? arena_printf(a, "has more than %d KiB",
						   KEYRING_SECRET_MAX / 4 * 3 >> 10) :
				      "does not exist";

		faults.items = arena_grow(a, faults.items, faults.count, sizeof(*faults.items));
		faults.items[faults.count++] =
			(struct label){ name,
					arena_printf(a, "no %s: secret %s %s", what, name, why) };
	}
	buf_done(&names);
	return faults;
}

static bool has_task_on_node(const struct state *state, const struct service *s,
			     const char *node_id)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it))
		if (claims_is_holding(t) && slice_is(slice_of(t->node_id), node_id))
			return true;
	return false;
}

/* Returns the service that publishes the port for the whole swarm, or else on that node; or NULL.
 * node_id may be NULL. */
static const struct service *find_port_publisher(const struct state *state, struct lb_listen at,
						 const char *node_id)
{
	const int protocol = at.kind == LB_UDP ? PROTOCOL_UDP : PROTOCOL_TCP;

	for (const struct map_entry *e = state_port_from(state, protocol, at.port);
	     state_port_of(e, protocol) == at.port; e = map_next(e)) {
		const struct service *s = state_entry(e);
		const struct port_config *p = s->endpoint.ports.items;

		for (uint32_t k = 0; k < s->endpoint.ports.count; k++)
			if (labelled_takes_port(&p[k], &at) &&
			    (p[k].publish_mode == PUBLISH_INGRESS ||
			     (node_id && has_task_on_node(state, s, node_id))))
				return s;
	}
	return NULL;
}

const char *route_faults_of_port(struct arena *a, const struct state *s, struct lb_listen at,
				 int counts_tasks)
{
	const struct service *by = find_port_publisher(s, at, NULL);

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && counts_tasks;
	     e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n->status.state == NODE_DOWN)
			continue;
		by = find_port_publisher(s, at, n->meta.id);
		if (!by)
			break;
	}
	return by ? arena_printf(a, "service %s publishes port %u", by->spec.name, at.port) : NULL;
}

/* Records whether the route with this identifying key works. why: its problem, or NULL if it works.
 * If several routes have the key, a working route takes precedence. */
static void note_route_key(struct route_scan *x, const char *key, const char *why)
{
	if (!why)
		map_set(x->faults, slice_of(key), NULL);
	else if (!map_find(x->faults, slice_of(key)))
		map_set(x->faults, slice_of(key),
			arena_printf(x->arena,
				     "a route of %s no longer works: %.300s (if this is intended, "
				     "add --yes)",
				     x->service->spec.name, why));
}

/* Records whether the route works at that port, both under its name and under the hash of its
 * conditions. port: 0 for the route as a whole. */
static void note_route_port(struct route_scan *x, const struct lb_route *r, unsigned port,
			    const char *why)
{
	note_route_key(x, arena_printf(x->arena, "%s %u", r->set.name, port), why);
	note_route_key(x, arena_printf(x->arena, "#%x %u", route_hash(slice_of(r->match)), port),
		       why);
}

/* Records for each of the routes in `texts` whether it works. refusal: why the load balancer does
 * not get these routes, or NULL. */
static void scan_route_texts(struct route_scan *x, const struct strings *texts, const char *refusal)
{
	struct lb_route *r;

	for (uint32_t i = 0; i < texts->count; i++) {
		if (route_cache_parse(x->cache, x->service->meta.id, texts->items[i], &r) < 0)
			break;
		const struct labels lacking = route_faults_of_secrets(x->arena, x->state, r, 1);
		const char *fault = lacking.count ? lacking.items[0].value : refusal;
		const int redirects = route_port(r, LB_HTTPS) && r->set.redirect != OPTION_NO;

		for (const struct lb_listen *at = r->listens; at < r->listens + r->listen_count;
		     at++) {
			const char *why =
				fault ? fault : route_faults_of_port(x->arena, x->state, *at, 1);

			note_route_port(x, r, at->port, why);
			if (at->kind != LB_HTTP || !redirects)
				note_route_port(x, r, 0, why);
		}
		/* A Traefik router that is refused yields no route text to identify it by. So the
		 * service's name serves as one key for all of its routers. */
		if (r->is_router && !fault)
			note_route_key(x, x->service->spec.name, NULL);
		route_free(r);
	}
}

static bool has_service_run(const struct state *state, const struct service *s)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(state, s->meta.id, &it);

	while (t && !t->running_at)
		t = state_tasks_next(&it);
	return t != NULL;
}

/* Fills a new map of problems. Omits services that have never run, and the routers that lb leaves
 * to Traefik. */
static void scan_stack_routes(struct arena *a, const struct state *s,
			      const struct route_records *known, const char *stack,
			      struct map *faults)
{
	const struct traefik_shared *shared = route_records_shared(known, a, s);
	const struct claims *all = route_records_claims(known, a, s);
	struct route_scan x = { .arena = a, .state = s, .faults = faults };
	struct stacks_cursor it;

	x.cache = known ? &known->cache : NULL;
	map_init(faults);
	for (x.service = stacks_first(&s->stacks, stack, &it); x.service;
	     x.service = stacks_next(&it)) {
		const struct claimant *by = claims_find(all, x.service->meta.id);

		if (!by->id || !slice_is(slice_of(revisions_stack_of(x.service)), stack) ||
		    !has_service_run(s, x.service))
			continue;
		scan_route_texts(&x, &by->served, NULL);
		struct labelled wanted = route_cache_served(x.cache, a, x.service, shared);

		for (const struct claims_finding *f = by->findings; f; f = f->next)
			if (f->weight == CLAIMS_WARNING)
				scan_route_texts(&x, &wanted.texts, f->text);
		if (!wanted.refusal.text[0] || !routing_follows_traefik(s))
			continue;
		note_route_key(&x, x.service->spec.name, wanted.refusal.text);
		/* A refused access rule also closes the routes of swarmbox's own labels. */
		(void)labelled_routes(a, &x.service->spec, &wanted.texts, NULL);
		scan_route_texts(&x, &wanted.texts, wanted.refusal.text);
	}
}

struct strings route_faults_add_working(struct arena *a, const struct state *s,
					const struct route_records *known, const char *stack,
					struct strings keys)
{
	struct strings all = { 0 };
	struct map faults;

	scan_stack_routes(a, s, known, stack, &faults);
	for (uint32_t i = 0; i < keys.count; i++)
		map_set(&faults, slice_of(keys.items[i]), NULL);
	all.items = arena_array(a, faults.count + 1, sizeof(*all.items));
	for (struct map_entry *e = map_first(&faults); e && all.count < ROUTE_KEYS_MAX;
	     e = map_next(e))
		if (!e->value)
			all.items[all.count++] = arena_str(a, e->key);
	map_done(&faults);
	return all;
}

const char *route_faults_find_ended(struct arena *a, const struct state *s,
				    const struct route_records *known, const char *stack,
				    const struct strings *keys)
{
	const char *fault = NULL;
	struct redaction foreign;
	struct map faults;

	if (!keys->count)
		return NULL;
	scan_stack_routes(a, s, known, stack, &faults);
	for (uint32_t i = 0; i < keys->count && !fault; i++)
		fault = map_get(&faults, slice_of(keys->items[i]));
	map_done(&faults);
	if (!fault)
		return NULL;
	/* Hide other stacks' names: a login limited to this stack may read the text in its
	 * history. */
	redaction_init(&foreign, s, &(struct strings){ &stack, 1 });
	fault = redaction_hide(&foreign, a, fault);
	redaction_done(&foreign);
	return fault;
}
