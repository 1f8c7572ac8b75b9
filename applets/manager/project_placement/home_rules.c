/* Chooses a project's home: the node on which its one-replica services run. Implements the
 * home_rules part of private.h.
 *
 * The first of these rules that gives a node decides:
 *
 *	1. `--home`, which `up` refuses if the data is elsewhere
 *	2. the host of its data, or of something else that only one host has
 *	3. the host of another project that it must run beside
 *	4. the eligible node with the fewest tasks
 *
 * A project that already runs needs a home after an upgrade, or when it has left the old one. It
 * gets a host on which it runs, so that no task moves. */
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/project_placement/private.h"
#include "applets/lib/model/interface.h"

/* How long a new project's expected tasks count against its chosen node. An `up` may build images
 * between the choice and the deploy, or it may fail. */
#define AWAITED_MAX_NS (600 * SECOND_NS)

/* ---- where the project is ---- */

static bool has_side_data(struct pass *pass, const struct project_service *r)
{
	const struct volume *v = project_service_first_volume(pass->state, r);
	bool is_copied = false;

	if (project_data_is_placed(pass, r->service))
		return true;
	for (const struct project_service *o = r->first; o < r->end && v && !v->copy; o++)
		is_copied |= labels_get(&o->service->spec.labels, COPY_LABEL) != nullptr;
	const struct project_data *data = is_copied ? project_data_find(pass, r->project) : nullptr;

	return data && project_data_is_spared(data, project_data_part(data, v->name));
}

/* Returns the node on which the service r is kept for the given reason (its data, a host-dependent
 * setting, or its running task), or nullptr. */
static const char *find_tie(struct pass *pass, const struct project_service *r, enum tie tie)
{
	if (r->is_one_off)
		return nullptr;
	switch (tie) {
	case TIE_DATA:
	case TIE_SIDE_DATA:
		if (!state_node(pass->state, r->data_id))
			return nullptr;
		return has_side_data(pass, r) == (tie == TIE_SIDE_DATA) ? r->data_id : nullptr;
	case TIE_NEED:
		return project_service_pin(pass->state, r);
	case TIE_TASK:
		break;
	}
	return r->is_single ? r->site_id : nullptr;
}

const struct project_service *home_rules_find_tied(struct pass *pass, struct project_service *first,
						   enum tie tie, const char *node_id)
{
	for (const struct project_service *r = first; r < first->end; r++) {
		if (is_same_node(find_tie(pass, r, tie), node_id))
			return r;
	}
	return nullptr;
}

const char *home_rules_find_host(struct pass *pass, struct project_service *first, enum tie tie)
{
	const char *best = nullptr;
	uint64_t best_rating = 0;

	for (const struct project_service *r = first; r < first->end; r++) {
		const char *node_id = find_tie(pass, r, tie);
		uint64_t rating =
			node_query_is_open(state_node(pass->state, node_id)) ? 1ULL << 62 : 0;

		if (!node_id || is_same_node(node_id, best))
			continue;
		/* Among equal nodes, the one with more of the project's tasks wins. */
		for (const struct project_service *o = first; o < first->end; o++)
			rating += ((uint64_t)is_same_node(find_tie(pass, o, tie), node_id) << 32) +
				  is_same_node(o->site_id, node_id);
		if (rating > best_rating) {
			best = node_id;
			best_rating = rating;
		}
	}
	return best;
}

const char *home_rules_explain_tie(struct pass *pass, const struct project_service *r)
{
	const struct mounted *m = r->volumes.items;

	if (!r->data_id)
		return arena_printf(pass->arena, "%s needs that host for \"%.200s\"",
				    r->service->spec.name, r->host_need->text);
	return arena_printf(pass->arena, "%s has its %s there, in %s", r->service->spec.name,
			    persistent_path(m->name) ? "folder" : "data",
			    project_service_quote_volume(pass->arena, r));
}

/* ---- rule 2: what only one host has ---- */

/* Returns the host that the service was first deployed to, if that can take it; else nullptr. */
static const char *find_origin(struct pass *pass, const struct project_service *r)
{
	const char *origin = settings_of_service(&r->service->spec).origin;

	if (!node_query_is_open(state_node(pass->state, origin)))
		return nullptr;
	return project_service_fits(pass, r, origin) ? origin : nullptr;
}

static bool has_fixed_address(const struct project_service *r)
{
	return r->is_single && interface_is_fixed(&r->service->spec.task_template);
}

/* A service prefers a host in two cases. Programs on the host of the first deploy may use its fixed
 * address, and can reach it only there. Its tasks see changes to a read-only bind only on the host
 * with the original files (model/projected.h). */
const char *home_rules_find_preferred(struct pass *pass, const struct project_service *r)
{
	struct slice lines = slice_of(settings_of_service(&r->service->spec).sources_text);
	const char *source_id = arena_str(pass->arena, slice_cut(&lines, '\n'));

	if (has_fixed_address(r))
		return find_origin(pass, r);
	return node_query_is_open(state_node(pass->state, source_id)) ? source_id : nullptr;
}

static struct stored_home choose_by_origin(struct pass *pass, const struct project_service *first)
{
	struct stored_home home = {};

	for (const struct project_service *r = first; r < first->end; r++) {
		const char *name = r->service->spec.name;

		if (r->is_one_off)
			continue;
		if (project_service_needs_host(r) && find_origin(pass, r))
			return (struct stored_home){
				find_origin(pass, r),
				.reason = arena_printf(pass->arena,
						       "you have deployed to it, and %s needs "
						       "its host for \"%.200s\"",
						       name, r->host_need->text)
			};
		if (home.node_id)
			continue;
		home.node_id = home_rules_find_preferred(pass, r);
		home.reason =
			arena_printf(pass->arena,
				     has_fixed_address(r) ?
					     "you have deployed to it, and %s has a fixed address" :
					     "it has the originals of the read-only files of %s",
				     name);
	}
	return home;
}

/* ---- rule 3: beside another project ---- */

/* Returns the oldest service that has the engine's socket and shares a network with r. It must be
 * older than every service with that socket in r's own project, so that no two projects follow each
 * other. */
const struct project_service *home_rules_find_watcher(struct pass *pass,
						      const struct project_service *r)
{
	const struct list *watchers = project_service_watchers(pass);
	const struct project_service *found = nullptr;
	int64_t oldest_ns = INT64_MAX;

	for (uint32_t i = 0; i < watchers->count; i++) {
		const struct project_service *w = *LIST_AT(watchers, struct project_service *, i);

		if (!strcmp(w->project, r->project) && w->service->meta.created_at < oldest_ns)
			oldest_ns = w->service->meta.created_at;
	}
	for (uint32_t i = 0; i < watchers->count && !r->is_one_off; i++) {
		struct project_service *w = *LIST_AT(watchers, struct project_service *, i);

		if (w->service->meta.created_at >= oldest_ns ||
		    !service_shares_network(r->service, w->service) ||
		    !project_service_place(pass->state, project_service_study(pass, w)))
			continue;
		found = w;
		oldest_ns = w->service->meta.created_at;
	}
	return found;
}

const struct project_service *home_rules_find_owner(struct pass *pass,
						    const struct project_service *r)
{
	for (uint32_t i = 1; i < r->group.count; i++) {
		const struct group_member *member = &r->group.members[i];
		const struct project_service *o = project_service_find(pass, member->service);

		if (o && !member->shares.count && strcmp(o->project, r->project) != 0)
			return o;
	}
	return nullptr;
}

/* Returns a service of another project whose host r should join, or nullptr. The two must share a
 * host, and the other service either cannot move to r's host, or was placed first. */
static const struct project_service *find_neighbour(struct pass *pass, struct project_service *r)
{
	const struct project_service *owner = home_rules_find_owner(pass, r);
	const struct neighbours *neighbours = neighbours_find(pass, r);

	if (owner && project_service_place(pass->state, owner))
		return owner;
	for (uint32_t i = 0; i < neighbours->count && project_service_is_with_home(pass, r); i++) {
		const struct project_service *o = neighbours->members[i];

		if (strcmp(o->project, r->project) == 0 ||
		    !project_service_fits(pass, r, project_service_place(pass->state, o)))
			continue;
		if (project_service_is_fixed(pass->state, o) ||
		    (!r->was_placed && !project_service_needs_host(r)))
			return o;
	}
	return nullptr;
}

static struct stored_home choose_by_leader(struct pass *pass, struct project_service *first)
{
	for (struct project_service *r = first; r < first->end; r++) {
		const struct project_service *watcher = home_rules_find_watcher(pass, r);
		const struct project_service *o = watcher ? watcher : find_neighbour(pass, r);

		if (o)
			return (struct stored_home){
				project_service_place(pass->state, o),
				arena_printf(pass->arena,
					     watcher ? "%s has the engine's socket there, "
						       "and shares a network with %s" :
						       "%s is there, and must run on the same host "
						       "as %s",
					     o->service->spec.name, r->service->spec.name),
				.follows = 1,
			};
	}
	return (struct stored_home){};
}

const char *home_rules_find_leader(struct pass *pass, struct project_service *first)
{
	return choose_by_leader(pass, first).node_id;
}

/* ---- rule 4: the fewest tasks ---- */

static bool has_data(const struct project_service *r)
{
	return !r->is_one_off && (r->volumes.count || r->has_new_data);
}

static bool belongs_on_home(struct pass *pass, const struct project_service *r)
{
	return has_data(r) || project_service_is_with_home(pass, r);
}

uint32_t home_rules_count_awaited(struct pass *pass, struct project_service *first)
{
	uint32_t count = 0;

	for (struct project_service *r = first; r < first->end; r++)
		count += belongs_on_home(pass, project_service_study(pass, r)) && !r->was_placed;
	return count;
}

bool home_rules_is_awaiting(const struct pass *pass, const struct stored_home *home)
{
	return home && home->awaited_tasks && pass->wall_ns < time_after(home->at, AWAITED_MAX_NS);
}

static void add_awaited(struct placing *all, const char *project, const struct stored_home *home)
{
	struct candidate *c = placing_find(all, home->node_id);
	struct project_service *first = project_service_first(all->turn, project);

	if (c)
		c->load.active += first ? home_rules_count_awaited(all->turn, first) :
					  (uint32_t)home->awaited_tasks;
}

/* Adds the expected tasks of other new projects, so that projects deployed at the same time do not
 * all find the same node empty. */
static void add_other_projects(struct placing *all, const char *own)
{
	const struct project_services *x = project_service_of_pass(all->turn);

	for (uint32_t i = 0; i < x->count; i++) {
		const struct project_service *o = x->projects[i];

		if (o->home && o->home->is_new && o->home->stored.awaited_tasks)
			add_awaited(all, o->project, &o->home->stored);
	}
	for (struct map_entry *e = state_first(all->turn->state, OBJECT_PROJECT); e;
	     e = map_next(e)) {
		const struct project_record *r = state_entry(e);

		if (home_rules_is_awaiting(all->turn, r->home) && strcmp(r->name, own) != 0)
			add_awaited(all, r->name, r->home);
	}
}

/* Returns a score for each node: the number of the project's services that fit on it. Services with
 * data weigh most, because they cannot return from another host by themselves. */
static uint64_t *rate_fitness(struct placing *all, const struct project_service *first)
{
	struct pass *pass = all->turn;
	uint64_t *fitness = arena_array(pass->arena, all->node_count + 1, sizeof(*fitness));

	for (const struct project_service *r = first; r < first->end; r++) {
		if (!belongs_on_home(pass, r))
			continue;
		const struct task model = service_pass_task(
			&(struct service_pass){ .turn = pass, .service = r->service });

		placing_group(all, &model);
		for (uint32_t i = 0; i < all->node_count; i++) {
			if (all->nodes[i].filter == FILTER_NONE)
				fitness[i] += has_data(r) ? TXN_CHANGES_MAX : 1;
		}
	}
	return fitness;
}

static struct stored_home choose_by_load(struct pass *pass, const struct project_service *first)
{
	const struct cluster_spec *swarm = &state_cluster(pass->state)->spec;
	struct stored_home home = { .reason = "no host that fits had fewer tasks" };
	uint64_t best_rating = 0;
	struct placing all;

	placing_init(&all, pass);
	add_other_projects(&all, first->project);
	const uint64_t *fitness = rate_fitness(&all, first);

	for (uint32_t i = 0; i < all.node_count; i++) {
		const struct candidate *c = &all.nodes[i];
		uint64_t rating = 2 * fitness[i] + !c->has_unfit_disk;

		rating = 2 * rating + !node_is_autonomous(c->node, swarm);
		rating = (rating << 32) + (UINT32_MAX - c->load.active);
		const bool wins_tie = home.node_id && rating == best_rating &&
				      strcmp(node_query_name(pass->state, c->node->meta.id),
					     node_query_name(pass->state, home.node_id)) < 0;

		if (fitness[i] && (rating > best_rating || wins_tie)) {
			home.node_id = c->node->meta.id;
			best_rating = rating;
		}
	}
	placing_done(&all);
	for (const struct project_service *r = first; r < first->end; r++) {
		if (has_data(r) && project_data_is_placed(pass, r->service) &&
		    project_service_fits(pass, r, home.node_id))
			home.reason = arena_printf(pass->arena,
						   "it meets the constraints of %s, which has data",
						   r->service->spec.name);
	}
	return home;
}

/* ---- the choice ---- */

static struct stored_home choose_by_tie(struct pass *pass, struct project_service *first,
					enum tie tie)
{
	const char *node_id = home_rules_find_host(pass, first, tie);
	const struct project_service *r = home_rules_find_tied(pass, first, tie, node_id);

	return (struct stored_home){ node_id,
				     .reason = r ? home_rules_explain_tie(pass, r) : nullptr };
}

/* Returns true if making node_id the project's home would move no task: the project runs there, or
 * nowhere. */
static bool is_in_reach(struct pass *pass, struct project_service *first, const char *node_id)
{
	if (!node_query_is_open(state_node(pass->state, node_id)))
		return false;
	return home_rules_find_tied(pass, first, TIE_TASK, node_id) ||
	       !home_rules_find_host(pass, first, TIE_TASK);
}

static struct stored_home apply_rules(struct pass *pass, struct project_service *first)
{
	const struct project_move *move = first->move;
	const bool is_chosen =
		move && move->state == PROJECT_MOVED && is_in_reach(pass, first, move->to);
	const char *running_id = home_rules_find_host(pass, first, TIE_TASK);
	struct stored_home home = choose_by_tie(pass, first, TIE_DATA);

	if (!home.node_id && !is_chosen)
		home = choose_by_tie(pass, first, TIE_SIDE_DATA);
	if (!home.node_id)
		home = choose_by_tie(pass, first, TIE_NEED);
	if (home.node_id)
		return home;
	if (is_chosen)
		return (struct stored_home){ move->to, .reason = PROJECT_HOME_CHOSEN };
	home = choose_by_origin(pass, first);
	if (home.node_id && !running_id)
		return home;
	home = choose_by_leader(pass, first);
	if (is_in_reach(pass, first, home.node_id))
		return home;
	if (running_id)
		return (struct stored_home){ running_id,
					     "the project runs there, and does not depend on a "
					     "host",
					     .follows = home.follows };
	return choose_by_load(pass, first);
}

struct stored_home home_rules_choose(struct pass *pass, struct project_service *first)
{
	struct stored_home home = apply_rules(pass, first);

	home.at = pass->wall_ns;
	home.awaited_tasks = home_rules_count_awaited(pass, first);
	return home.node_id ? home : (struct stored_home){};
}
