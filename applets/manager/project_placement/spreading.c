/* Implements spreading.h. */
#include "applets/manager/project_placement/spreading.h"
#include "applets/manager/project_placement/private.h"

/* How easily a project can move. Projects are moved in this order. */
enum mobility {
	MOBILITY_FREE,
	MOBILITY_PREFERS_HOME, /* for example, because the originals of its files are there */
	MOBILITY_HELD,
	MOBILITY_NONE,
};

struct spread_node {
	const struct node *node;
	uint32_t projects, tasks;
};

struct spread_project {
	const char *name, *hold;
	const struct project_data *data; /* NULL if the project is not treated as a unit yet */
	struct spread_node *home;
	enum mobility mobility;
	uint32_t tasks;
};

struct spreading {
	struct pass *pass;
	struct spread_node *nodes; /* the nodes that accept tasks */
	struct spread_project *projects;
	uint32_t node_count, project_count;
};

static void list_open_nodes(struct spreading *x)
{
	const struct state *s = x->pass->state;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (!node_query_is_open(n))
			continue;
		x->nodes = arena_grow(x->pass->arena, x->nodes, x->node_count, sizeof(*x->nodes));
		x->nodes[x->node_count++] = (struct spread_node){
			n, .tasks = state_tasks_of(s, OBJECT_NODE, n->meta.id)->load.active
		};
	}
}

static bool has_foreign_neighbour(struct pass *pass, const struct project_data *data,
				  struct project_service *r)
{
	const struct neighbours *neighbours = neighbours_find(pass, r);
	uint32_t i = 0;

	while (i < neighbours->count && strings_have(&data->names, neighbours->members[i]->project))
		i++;
	return i < neighbours->count;
}

/* Returns the target of the project's last successful move, or NULL. */
static const char *find_reached_target(const struct project_move *move)
{
	return move->state == PROJECT_MOVED ? move->to : move->earlier_to;
}

static enum mobility judge_mobility(struct pass *pass, const struct project_data *data,
				    struct project_service *r, const char *home_id)
{
	if (!data || data->move || project_service_is_watcher(r) ||
	    home_rules_find_watcher(pass, r) || has_foreign_neighbour(pass, data, r))
		return MOBILITY_NONE;
	if (r->volumes.count || r->has_loose_data || project_service_pin(pass->state, r))
		return MOBILITY_HELD;
	if (is_same_node(home_rules_find_preferred(pass, r), home_id) ||
	    (r->move && is_same_node(find_reached_target(r->move), home_id)))
		return MOBILITY_PREFERS_HOME;
	return MOBILITY_FREE;
}

static uint32_t count_tasks_on(const struct state *s, const struct project_service *r,
			       const char *node_id)
{
	struct state_tasks it;
	uint32_t count = 0;

	for (const struct task *t = state_service_tasks(s, r->service->meta.id, &it); t;
	     t = state_tasks_next(&it))
		count += task_is_active(t) && !in_place_is_at_rest(t) &&
			 is_same_node(t->node_id, node_id);
	return count;
}

/* Adds a project to those that may be moved. Projects that share data move as one, under the name
 * of the first. */
static void add_project(struct spreading *x, struct project_service *first)
{
	struct pass *pass = x->pass;
	const char *home_id = project_home_find(pass, first)->node_id;
	struct spread_project p = { first->project, .data = project_data_find(pass, first->project),
				    x->nodes };

	while (p.home < x->nodes + x->node_count && !is_same_node(p.home->node->meta.id, home_id))
		p.home++;
	if (p.home == x->nodes + x->node_count)
		return;
	for (struct project_service *r = first; r < first->end; r++) {
		if (r->is_one_off || (!r->volumes.count && !project_service_is_with_home(pass, r)))
			continue;
		const enum mobility own = judge_mobility(pass, p.data, r, home_id);

		if (own == MOBILITY_HELD && !p.hold)
			p.hold = affinity_report_hold(pass, r);
		p.mobility = own > p.mobility ? own : p.mobility;
		p.tasks += count_tasks_on(pass->state, r, home_id);
	}
	for (uint32_t i = 0; i < x->project_count; i++) {
		if (p.data && x->projects[i].data == p.data)
			return;
	}
	if (!p.tasks)
		return;
	p.home->projects++;
	x->projects = arena_grow(pass->arena, x->projects, x->project_count, sizeof(p));
	x->projects[x->project_count++] = p;
}

static bool is_emptier(const struct spread_node *a, const struct spread_node *b)
{
	return a->projects != b->projects ? a->projects < b->projects : a->tasks < b->tasks;
}

/* Returns the best node that evens the spread, or NULL. */
static struct spread_node *choose_node(const struct spreading *x, const struct spread_project *p)
{
	const struct cluster_spec *swarm = &state_cluster(x->pass->state)->spec;
	struct spread_node *best = NULL;

	for (struct spread_node *n = x->nodes; n < x->nodes + x->node_count; n++) {
		if (n->projects + 2 > p->home->projects || (best && !is_emptier(n, best)) ||
		    node_is_autonomous(n->node, swarm))
			continue;
		if (!move_check_find_obstacle(x->pass, p->data, n->node->meta.id, NULL))
			best = n;
	}
	return best;
}

/* Plans the move of a project from the fullest node. Returns false if no project can move. */
static bool plan_move(struct spreading *x, enum mobility limit, struct spreading_move *out)
{
	struct spread_project *best = NULL;
	struct spread_node *to = NULL;

	for (struct spread_project *p = x->projects; p < x->projects + x->project_count; p++) {
		if (p->mobility > limit)
			continue;
		if (best && (p->home == best->home ? p->mobility >= best->mobility :
						     !is_emptier(best->home, p->home)))
			continue;
		struct spread_node *n = choose_node(x, p);

		best = n ? p : best;
		to = n ? n : to;
	}
	if (!best)
		return false;
	*out = (struct spreading_move){ best->name, best->home->node->meta.id, to->node->meta.id,
					best->hold };
	best->home->projects--;
	best->home->tasks -= best->tasks;
	to->projects++;
	to->tasks += best->tasks;
	best->mobility = MOBILITY_NONE;
	return true;
}

struct list spreading_plan(struct pass *pass)
{
	struct spreading x = { .pass = pass };
	struct list moves = { 0 };

	list_open_nodes(&x);
	for (struct project_service *first = project_service_next_project(pass, NULL);
	     first && x.node_count; first = project_service_next_project(pass, first))
		add_project(&x, first);
	moves.items = arena_array(pass->arena, x.project_count + 1, sizeof(struct spreading_move));
	for (enum mobility limit = MOBILITY_PREFERS_HOME; limit <= MOBILITY_HELD; limit++) {
		while (plan_move(&x, limit, LIST_AT(&moves, struct spreading_move, moves.count)))
			moves.count++; /* each project moves at most once */
	}
	return moves;
}
