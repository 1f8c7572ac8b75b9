/* Implements placing.h. The work for a group grows with the number of nodes and of the service's
 * own tasks. Only host ports and generic resources need a look at the tasks of other services.
 * A placement then takes log(nodes) comparisons; with placement preferences, one for each node. */
#include "applets/manager/placement/placing.h"
#include <stdio.h>
#include <string.h>
#include "applets/manager/placement/requirements.h"
#include "applets/manager/placement/required_volumes.h"
#include "applets/lib/model/settings.h"

void placing_init(struct placing *p, struct pass *turn)
{
	const struct state *s = turn->state;
	const struct map_entry *load = map_first(&s->node_tasks);

	*p = (struct placing){ .turn = turn };
	map_init(&p->claims);
	p->nodes = arena_array(turn->arena, s->objects[OBJECT_NODE].count, sizeof(*p->nodes));
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		struct candidate *c = &p->nodes[p->node_count++];

		c->node = state_entry(e);
		__builtin_prefetch(&c->node->status.state);
		__builtin_prefetch(&c->node->spec.availability);
		while (load && slice_compare(load->key, e->key) < 0)
			load = map_next(load);
		if (load && slice_equal(load->key, e->key))
			c->load = ((const struct task_group *)load->value)->load;
	}
	p->winners = arena_array(turn->arena, 2 * p->node_count + 2, sizeof(*p->winners));
}

void placing_done(struct placing *p)
{
	map_done(&p->claims);
}

struct candidate *placing_find(const struct placing *p, const char *id)
{
	uint32_t low = 0, high = p->node_count;

	while (id && low < high) {
		uint32_t middle = low + (high - low) / 2;
		int order = strcmp(p->nodes[middle].node->meta.id, id);

		if (order == 0)
			return &p->nodes[middle];
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

/* ---- host ports, and generic resources such as GPUs ---- */

/* Returns how much the node's tasks use of something, and then adds `more`. */
static uint64_t add_claim(struct placing *p, const struct candidate *c, const char *kind,
			  const char *name, uint64_t more)
{
	char key[512];		/* longer names count as equal */
	uint64_t *amount;

	snprintf(key, sizeof(key), "%s/%s=%s", c->node->meta.id, kind ? kind : "",
		 name ? name : "");
	amount = map_get(&p->claims, slice_of(key));
	if (!amount && !more)
		return 0;
	if (!amount) {
		amount = arena_new(p->turn->arena, sizeof(*amount));
		map_set(&p->claims, slice_of(key), amount);
	}
	*amount += more;
	return *amount - more;
}

/* Returns 1 if a host port of t is in use on the node. more: 1 claims the ports. */
static int claim_ports(struct placing *p, const struct candidate *c, const struct task *t,
		       uint64_t more)
{
	int is_taken = 0;

	for (uint32_t i = 0; i < t->ports.count; i++) {
		const struct port_config *port = LIST_AT(&t->ports, struct port_config, i);
		char name[32];

		snprintf(name, sizeof(name), "%u/%d", (unsigned)port->published_port,
			 port->protocol);
		is_taken |= port->published_port && add_claim(p, c, NULL, name, more);
	}
	return is_taken;
}

/* sign: 1, or UINT64_MAX to take the claims back. */
static void claim_all(struct placing *p, const struct candidate *c, const struct task *t,
		      uint64_t sign)
{
	const struct list *reserved = &task_reservations(t)->generic_resources;
	const struct generic_resource *g = reserved->items;

	(void)claim_ports(p, c, t, sign);
	for (uint32_t i = 0; i < reserved->count; i++) {
		if (g[i].discrete)
			add_claim(p, c, g[i].discrete->kind, NULL,
				  sign * (uint64_t)g[i].discrete->value);
	}
	g = t->generic_resources.items;
	for (uint32_t i = 0; i < t->generic_resources.count; i++) {
		if (g[i].named)
			add_claim(p, c, g[i].named->kind, g[i].named->value, sign);
	}
}

static void read_claims(struct placing *p, struct candidate *c)
{
	struct state_tasks it;

	c->has_claims = 1;
	for (const struct task *t = state_node_tasks(p->turn->state, c->node->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_occupies_node(t))
			claim_all(p, c, t, 1);
	}
}

/* A named resource counts as one. */
static uint64_t amount_of_kind(const struct node *node, const char *kind)
{
	const struct list *all = &node->description.resources.generic_resources;
	uint64_t amount = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct generic_resource *g = LIST_AT(all, struct generic_resource, i);

		if (g->discrete && slice_equal(slice_of(g->discrete->kind), slice_of(kind)) &&
		    g->discrete->value > 0)
			amount += (uint64_t)g->discrete->value;
		else if (g->named && slice_equal(slice_of(g->named->kind), slice_of(kind)))
			amount++;
	}
	return amount;
}

static int has_generic_resources(struct placing *p, const struct candidate *c,
				 const struct list *wanted)
{
	for (uint32_t i = 0; i < wanted->count; i++) {
		const struct discrete_resource *d =
			LIST_AT(wanted, struct generic_resource, i)->discrete;

		/* As in Docker, no node fits a task that wants a resource by its name. */
		if (!d || add_claim(p, c, d->kind, NULL, 0) + (uint64_t)d->value >
		    amount_of_kind(c->node, d->kind))
			return 0;
	}
	return 1;
}

static void add_resource(struct placing *p, struct task *t, const struct generic_resource *g)
{
	struct list *l = &t->generic_resources;

	l->items = arena_grow(p->turn->arena, l->items, l->count, sizeof(*g));
	((struct generic_resource *)l->items)[l->count++] = *g;
}

/* Gives t the node's free named resources of the wanted kind, or else just the amount. */
static void give_resources(struct placing *p, const struct candidate *c, struct task *t,
			   const struct generic_resource *wanted)
{
	const struct list *all = &c->node->description.resources.generic_resources;
	int64_t given = 0;

	for (uint32_t i = 0; wanted->discrete && i < all->count; i++) {
		const struct generic_resource *g = LIST_AT(all, struct generic_resource, i);

		if (given == wanted->discrete->value || !g->named ||
		    !slice_equal(slice_of(g->named->kind), slice_of(wanted->discrete->kind)) ||
		    add_claim(p, c, g->named->kind, g->named->value, 1))
			continue;
		add_resource(p, t, g);
		given++;
	}
	if (!given)
		add_resource(p, t, wanted);
}

/* ---- ratings ---- */

static int is_too_much(int64_t wanted, uint64_t reserved, int64_t all)
{
	return wanted && (uint64_t)wanted + reserved > (uint64_t)all;
}

static enum filter run_filters(struct placing *p, struct candidate *c)
{
	const struct task *t = p->group;
	const struct placement *placement = t->spec.placement;
	const struct resource_limits *r = task_reservations(t);
	const struct node *n = c->node;

	if (n->status.state != NODE_READY || n->spec.availability != AVAILABILITY_ACTIVE)
		return FILTER_CLOSED;
	if (is_too_much(r->nano_cpus, c->load.nano_cpus, n->description.resources.nano_cpus))
		return FILTER_CPU;
	if (is_too_much(r->memory_bytes, c->load.memory_bytes,
			n->description.resources.memory_bytes))
		return FILTER_MEMORY;
	if (!c->has_claims && (t->ports.count || r->generic_resources.count))
		read_claims(p, c);
	if (!has_generic_resources(p, c, &r->generic_resources))
		return FILTER_GENERIC;
	if (c->unfit != FILTER_NONE)
		return c->unfit;
	if (claim_ports(p, c, t, 0))
		return FILTER_HOST_PORT;
	if (placement && placement->max_replicas &&
	    c->of_service + c->leaving >= placement->max_replicas)
		return FILTER_MAX_REPLICAS;
	return FILTER_NONE;
}

int placing_is_usable(const struct candidate *c)
{
	return c && c->filter == FILTER_NONE && c->failures < FAILURES_MAX && !c->has_unfit_disk;
}

int placing_is_better(const struct placing *p, const struct candidate *a, const struct candidate *b)
{
	if (a->has_unfit_disk != b->has_unfit_disk)
		return b->has_unfit_disk;
	for (uint32_t i = 0; i < p->spread.levels; i++) {
		if (a->branches[i]->tasks != b->branches[i]->tasks)
			return a->branches[i]->tasks < b->branches[i]->tasks;
	}
	if ((a->failures >= FAILURES_MAX || b->failures >= FAILURES_MAX) &&
	    a->failures != b->failures)
		return a->failures < b->failures;
	if (a->of_service != b->of_service)
		return a->of_service < b->of_service;
	if ((a == p->source) != (b == p->source))
		return a == p->source;
	if (a->load.active != b->load.active)
		return a->load.active < b->load.active;
	return a < b;		/* by id */
}

static void rate_node(struct placing *p, uint32_t i)
{
	struct candidate *c = &p->nodes[i];

	c->filter = run_filters(p, c);
	p->winners[p->node_count + i] = c->filter == FILTER_NONE ? c : NULL;
	p->looks++;
}

static void play_match(struct placing *p, uint32_t i)
{
	struct candidate *a = p->winners[2 * i], *b = p->winners[2 * i + 1];

	p->winners[i] = !b || (a && placing_is_better(p, a, b)) ? a : b;
	p->looks++;
}

static void play_tournament(struct placing *p)
{
	for (uint32_t i = p->node_count; i > 1; i--)
		play_match(p, i - 1);
}

struct candidate *placing_best(const struct placing *p)
{
	return p->winners[1];
}

/* Counts one more active task of the service on this node. */
static void count_task(const struct placing *p, struct candidate *c)
{
	c->of_service++;
	for (uint32_t i = 0; i < p->spread.levels; i++)
		c->branches[i]->tasks++;
}

/* all: key -> struct branch, of the nodes so far. */
static void find_branches(struct placing *p, struct candidate *c, struct map *all)
{
	struct arena *a = p->turn->arena;

	c->branches = arena_array(a, p->spread.levels, sizeof(*c->branches));
	for (uint32_t level = 0; level < p->spread.levels; level++) {
		struct slice key = spread_branch(&p->spread, level, c->node, a);

		if (!map_find(all, key))
			map_set(all, key, arena_new(a, sizeof(struct branch)));
		c->branches[level] = map_get(all, key);
	}
}

static int is_recent_failure(const struct pass *turn, const struct task *o, uint64_t spec_version)
{
	return (o->status.state == TASK_FAILED || o->status.state == TASK_REJECTED) &&
	       o->spec_version == spec_version &&
	       o->status.timestamp > turn->wall_ns - FAILURES_WINDOW_NS;
}

struct list placing_pass_failures(struct pass *turn, const struct task *last, const struct task *t)
{
	const struct node_failures *old = last->failures.items;
	struct node_failures *all;
	uint32_t count = 1;

	if (t->node_id || !last->node_id || !is_recent_failure(turn, last, t->spec_version) ||
	    turn->wall_ns - last->meta.created_at > FAILURES_WINDOW_NS / FAILURES_MAX)
		return (struct list){ NULL, 0 };
	all = arena_array(turn->arena, FAILED_NODES_MAX, sizeof(*all));
	all[0] = (struct node_failures){ last->node_id, 1 };
	for (uint32_t i = 0; i < last->failures.count; i++) {
		if (slice_is(slice_of(old[i].node_id), last->node_id))
			all[0].count += old[i].count;
		else if (count < FAILED_NODES_MAX)
			all[count++] = old[i];
	}
	return (struct list){ all, count };
}

/* The history may be too short to show these failures. */
static void recall_failures(struct placing *p, const struct task *t)
{
	for (uint32_t i = 0; i < t->failures.count; i++) {
		const struct node_failures *f = LIST_AT(&t->failures, struct node_failures, i);
		struct candidate *c = placing_find(p, f->node_id);

		if (c && c->failures < f->count)
			c->failures = (uint32_t)f->count;
	}
}

/* Counts the tasks and failures of t's service on each node. A task whose successor exists does
 * not count, or an update would leave the service uneven. */
static void count_service(struct placing *p, const struct task *t)
{
	const struct state *s = p->turn->state;
	enum { RENEWED = 1, STAGED = 2 };
	char successors[REPLICAS_MAX + 1] = { 0 };	/* by slot */
	struct state_tasks it;

	for (const struct task *o = state_service_tasks(s, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		if (!o->slot || o->slot > REPLICAS_MAX)
			continue;
		if (o->spec_version == t->spec_version && task_is_active(o))
			successors[o->slot] |= RENEWED;
		if (o->replaces && !task_is_dead(o))
			successors[o->slot] |= STAGED;
	}
	for (const struct task *o = state_service_tasks(s, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		struct candidate *c = placing_find(p, o->node_id);

		if (!c || o->status.state < TASK_ASSIGNED)
			continue;
		if ((task_is_active(o) || o->replaces) && !task_is_dead(o)) {
			const int next =
				o->slot <= REPLICAS_MAX && !o->replaces ? successors[o->slot] : 0;

			if ((next & STAGED) || (next && o->spec_version < t->spec_version))
				c->leaving++;
			else
				count_task(p, c);
		}
		if (is_recent_failure(p->turn, o, t->spec_version))
			c->failures++;
	}
}

/* Only there does a task see the changes of a read-only bind (model/projected.h). */
static const struct candidate *find_source_host(const struct placing *p, const struct task *t)
{
	const struct service *s = state_service(p->turn->state, t->service_id);
	struct slice lines = slice_of(s ? settings_of_service(&s->spec).sources_text : NULL);

	return placing_find(p, arena_str(p->turn->arena, slice_cut(&lines, '\n')));
}

void placing_group(struct placing *p, const struct task *t)
{
	const struct placement *placement = t->spec.placement;
	const struct state *s = p->turn->state;
	struct arena *a = p->turn->arena;
	const struct requirements needs = requirements_read(a, &t->spec);
	const struct unfitness *required = required_volumes_rate(p, t, 0);
	struct strings volumes;
	struct map branches;
	const char *log;

	p->group = t;
	p->source = find_source_host(p, t);
	drivers_read(a, &t->spec, &volumes, &log);
	spread_read(placement, &p->spread);
	map_init(&branches);
	for (struct candidate *c = p->nodes; c < p->nodes + p->node_count; c++) {
		c->of_service = c->leaving = c->failures = 0;
		c->has_unfit_disk = c->node->description.has_unfit_disk;
		c->missing = requirements_missing(&needs, c->node);
		if (!c->missing)
			c->missing = requirements_missing_network(a, s, &t->spec, c->node);
		if (!c->missing && required)
			c->missing = required[c - p->nodes].missing;
		c->unfit = !drivers_match(&volumes, log, c->node) ? FILTER_PLUGIN :
			   !constraints_match(s, placement, c->node) ? FILTER_CONSTRAINT :
			   !platforms_match(placement, c->node) ? FILTER_PLATFORM :
			   !platforms_match(&needs.platform, c->node) ? FILTER_PLATFORM :
			   t->level > node_level(c->node) ? FILTER_LEVEL :
			   c->missing ? FILTER_NEEDS : FILTER_NONE;
		if (p->spread.levels)
			find_branches(p, c, &branches);
	}
	map_done(&branches);
	count_service(p, t);
	recall_failures(p, t);
	for (uint32_t i = 0; i < p->node_count; i++)
		rate_node(p, i);
	play_tournament(p);
}

void placing_narrow(struct placing *p, const struct task *whole, const struct unfitness *unfit,
		    const struct candidate *only)
{
	const struct task *own = p->group;

	for (uint32_t i = 0; i < p->node_count; i++) {
		struct candidate *c = &p->nodes[i];

		rate_node(p, i);
		if (c->filter != FILTER_NONE)
			continue;
		if (only && c != only) {
			c->filter = FILTER_CONSTRAINT;
		} else if (unfit && unfit[i].filter != FILTER_NONE) {
			c->filter = unfit[i].filter;
			c->missing = unfit[i].missing;
		} else if (whole) {
			p->group = whole;
			c->filter = run_filters(p, c);
			p->group = own;
		}
		if (c->filter != FILTER_NONE)
			p->winners[p->node_count + i] = NULL;
	}
	play_tournament(p);
}

static void rate_node_again(struct placing *p, const struct candidate *c)
{
	uint32_t index = (uint32_t)(c - p->nodes);

	rate_node(p, index);
	for (uint32_t i = (p->node_count + index) / 2; i > 0; i /= 2)
		play_match(p, i);
}

void placing_count_as_free(struct placing *p, const struct task *old, int is_free)
{
	struct candidate *c = (task_is_active(old) || old->replaces) && task_occupies_node(old) ?
		placing_find(p, old->node_id) : NULL;
	const uint64_t sign = is_free ? UINT64_MAX : 1;

	if (!c)
		return;
	if (!c->has_claims)
		read_claims(p, c);
	claim_all(p, c, old, sign);
	c->load.active += old->replaces ? 0 : (uint32_t)sign;
	c->load.nano_cpus += sign * (uint64_t)task_reservations(old)->nano_cpus;
	c->load.memory_bytes += sign * (uint64_t)task_reservations(old)->memory_bytes;
	c->leaving += (uint32_t)sign;
	rate_node_again(p, c);
}

void placing_assign(struct placing *p, struct candidate *c, struct task *t)
{
	const struct resource_limits *r = task_reservations(t);

	t->node_id = c->node->meta.id;
	t->generic_resources = (struct list){ 0 };
	for (uint32_t i = 0; i < r->generic_resources.count; i++)
		give_resources(p, c, t, LIST_AT(&r->generic_resources, struct generic_resource, i));
	claim_all(p, c, t, 1);
	c->load.active++;
	c->load.nano_cpus += (uint64_t)r->nano_cpus;
	c->load.memory_bytes += (uint64_t)r->memory_bytes;
	count_task(p, c);
	rate_node_again(p, c);
	if (p->spread.levels)
		play_tournament(p);	/* all nodes of the branch have changed their rank */
}

/* ---- reasons ---- */

static const char *explain_one(struct arena *a, int filter, uint32_t n)
{
	static const char *const texts[FILTER_NONE] = {
		[FILTER_CPU] = "CPU",
		[FILTER_MEMORY] = "memory",
		[FILTER_GENERIC] = "generic resources",
		[FILTER_PLUGIN] = "missing plugin",
		[FILTER_CONSTRAINT] = "scheduling constraints not satisfied",
		[FILTER_PLATFORM] = "unsupported platform",
		[FILTER_LEVEL] = "swarmbox is too old for the service's settings",
		[FILTER_HOST_PORT] = PLACING_HOST_PORT,
	};
	const char *nodes = n == 1 ? "node" : "nodes";

	if (filter == FILTER_CLOSED)
		return arena_printf(a, "%u %s not available for new tasks", n, nodes);
	if (filter <= FILTER_GENERIC)
		return arena_printf(a, "%u %s insufficient %s", n, n == 1 ? "has" : "have",
				    texts[filter]);
	if (filter == FILTER_MAX_REPLICAS)
		return PLACING_MAX_REPLICAS;
	return arena_printf(a, "%s on %u %s", texts[filter], n, nodes);
}

/* Names the first few things that the nodes lack. */
static const char *explain_needs(struct arena *a, const struct candidate *nodes, uint32_t count,
				 uint32_t n)
{
	struct strings named = { NULL, 0 };
	const char *text = "missing";

	for (const struct candidate *c = nodes; c < nodes + count && named.count < 3; c++) {
		if (c->filter != FILTER_NEEDS || strings_have(&named, c->missing))
			continue;
		text = arena_printf(a, "%s %s%s", text, named.count ? "or " : "", c->missing);
		named = strings_with(a, &named, c->missing);
	}
	return arena_printf(a, "%s on %u %s", text, n, n == 1 ? "node" : "nodes");
}

const char *placing_explain(const struct placing *p, const struct candidate *nodes, uint32_t count)
{
	struct arena *a = p->turn->arena;
	uint32_t left[FILTER_NONE + 1] = { 0 };
	const char *text = NULL;

	for (uint32_t i = 0; i < count; i++)
		left[nodes[i].filter]++;
	for (;;) {
		int most = 0;
		const char *one;

		for (int i = 1; i < FILTER_NONE; i++) {
			if (left[i] > left[most])
				most = i;
		}
		if (left[most] == 0)
			break;
		one = most == FILTER_NEEDS ? explain_needs(a, nodes, count, left[most]) :
					     explain_one(a, most, left[most]);
		text = text ? arena_printf(a, "%s; %s", text, one) : one;
		left[most] = 0;
	}
	return text ? arena_printf(a, "no suitable node (%s)", text) : "no suitable node";
}

uint64_t placing_causes(const struct candidate *nodes, uint32_t count)
{
	uint64_t causes = 0;

	for (uint32_t i = 0; i < count; i++)
		causes |= nodes[i].filter == FILTER_MAX_REPLICAS ? CAUSE_MAX_REPLICAS :
			  nodes[i].filter == FILTER_HOST_PORT ? CAUSE_HOST_PORT : 0;
	return causes;
}
