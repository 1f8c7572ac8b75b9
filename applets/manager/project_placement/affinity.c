/* The node for a new task, and where a running task belongs. Implements a part of affinity.h. */
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/project_placement/private.h"
#include "applets/lib/engine/project_labels.h"

static struct project_service *resident_of(struct pass *turn, const struct task *t)
{
	return t->slot ? project_service_find(turn, state_service(turn->state, t->service_id)) :
			 NULL;
}

/* ---- a node that the task must have ---- */

static const char *describe_closed(const struct node *n)
{
	if (!n)
		return "that node was removed";
	if (n->spec.availability == AVAILABILITY_DRAIN)
		return "that node is drained, until you activate it";
	if (n->spec.availability != AVAILABILITY_ACTIVE)
		return "that node is paused, until you activate it";
	return n->status.state == NODE_DOWN ? "that node is down" : "that node is not ready";
}

/* other: the neighbour that is there; NULL: the task needs the host itself. */
static struct affinity_choice require_node(const struct placing *all,
					   const struct project_service *r, const char *node_id,
					   const struct project_service *other)
{
	const struct candidate *c = placing_find(all, node_id);
	const int is_closed = !c || c->filter == FILTER_CLOSED;

	if (c && c->filter == FILTER_NONE)
		return (struct affinity_choice){ .node = c };
	const char *what =
		is_closed ? describe_closed(c ? c->node : NULL) : placing_explain(all, c, 1);

	return (struct affinity_choice){
		.why = other ? affinity_report_neighbour(all->turn, r, other, what) :
			       affinity_report_host(all->turn, r, node_id, what),
		.causes = is_closed ? CAUSE_HOME_AWAITED | CAUSE_HOST_NEEDED : placing_causes(c, 1),
	};
}

/* ---- a node that the task should have ---- */

/* A project's data that is yet to be placed should not come to lie on another node. */
static uint32_t count_fitting_data(struct pass *turn, const struct project_service *r,
				   const char *node_id)
{
	uint32_t count = 0;

	for (const struct project_service *o = r->first; o < r->end; o++)
		count += o->volumes.count && !o->data_id && project_service_fits(turn, o, node_id);
	return count;
}

/* Returns a number that is higher for a better node. wanted may be NULL. */
static uint64_t rate_candidate(struct pass *turn, struct project_service *r,
			       const struct candidate *c, const char *wanted)
{
	const char *id = c->node->meta.id;
	const struct cluster *cluster = state_cluster(turn->state);
	uint64_t rating = neighbours_count_fitting(turn, neighbours_find(turn, r), id);

	rating = 2 * rating + (uint64_t)placing_is_usable(c);
	rating = 2 * rating + (uint64_t)is_same_node(id, wanted);
	rating = (rating << 20) + count_fitting_data(turn, r, id);
	return 2 * rating + !node_is_autonomous(c->node, &cluster->spec);
}

/* Returns the wanted node, unless another fits more neighbours or the task cannot run there. */
static const struct candidate *choose_best(const struct placing *all, struct project_service *r,
					   const char *wanted)
{
	const struct candidate *best = placing_find(all, wanted);
	uint64_t best_rating = 0;

	if (placing_is_usable(best) && neighbours_find(all->turn, r)->count == 1)
		return best;
	best = NULL;
	for (const struct candidate *c = all->nodes; c < all->nodes + all->node_count; c++) {
		if (c->filter != FILTER_NONE)
			continue;
		const uint64_t rating = rate_candidate(all->turn, r, c, wanted);

		if (!best || rating > best_rating ||
		    (rating == best_rating && placing_is_better(all, c, best))) {
			best = c;
			best_rating = rating;
		}
	}
	return best;
}

static int fits_party(struct pass *turn, struct project_service *r, const char *node_id)
{
	const struct neighbours *p = neighbours_find(turn, r);

	return neighbours_count_fitting(turn, p, node_id) == p->count;
}

/* Returns 1 if r's neighbours will come along by themselves when r goes to that node. */
static int would_follow(struct pass *turn, struct project_service *r, const char *node_id)
{
	const struct neighbours *p = neighbours_find(turn, r);

	for (uint32_t i = 0; i < p->count; i++) {
		const struct project_service *o = p->members[i];

		if (o != r && (o->group.count || project_service_pin(turn->state, o) ||
			       mounted_data(&o->service->spec.task_template) != DATA_NONE))
			return 0;
	}
	return fits_party(turn, r, node_id);
}

/* Returns until when the single services wait for a home that is down; 0: they do not. */
static int64_t find_end_of_wait(struct pass *turn, const struct project_service *r)
{
	const struct project_home *home = project_home_find(turn, r);
	const struct node *n = state_node(turn->state, home->node_id);

	if (!r->is_single || r->is_one_off || !home->has_data || !home->gathers)
		return 0;
	if (!n || n->status.state != NODE_DOWN || n->spec.availability == AVAILABILITY_DRAIN)
		return 0;
	const int64_t wait_ns = project_data_wait_ns(project_data_find(turn, r->project));

	return time_after(n->meta.updated_at, wait_ns ? wait_ns : HOME_WAIT_NS);
}

int affinity_has_waited(struct service_pass *sc)
{
	const struct task *t = sc->settings.needs && sc->slot_count ? slot_active(sc->slots) : NULL;
	const struct project_service *r =
		t && !t->node_id ? project_service_find(sc->turn, sc->service) : NULL;
	const int64_t end_ns = r ? find_end_of_wait(sc->turn, r) : 0;

	if (sc->turn->wall_ns < end_ns)
		service_pass_wake(sc, end_ns);
	return end_ns && sc->turn->wall_ns >= end_ns;
}

static struct affinity_choice await_home(struct pass *turn, const struct project_service *r)
{
	const struct node *n = state_node(turn->state, project_home_find(turn, r)->node_id);
	char wait[TIME_TEXT_MAX];

	duration_format(find_end_of_wait(turn, r) - n->meta.updated_at, wait);
	return (struct affinity_choice){
		.why = arena_printf(turn->arena,
				    "its project's data is on %s: that node is down, and has %s to "
				    "return",
				    node_query_name(turn->state, n->meta.id), wait),
		.causes = CAUSE_HOME_AWAITED | CAUSE_HOST_NEEDED,
	};
}

/* For a task that nothing holds so far. */
static struct affinity_choice choose_freely(const struct placing *all, struct project_service *r,
					    const struct task *t, const struct candidate *kept)
{
	struct pass *turn = all->turn;
	const struct project_home *home = project_home_find(turn, r);
	const struct candidate *at_home = placing_find(all, home->node_id);
	const int is_alone = neighbours_find(turn, r)->count == 1;
	const int has_new_need = r->host_need && !r->needed_id && !t->home;

	if (has_new_need && project_service_needs_host(r) && at_home &&
	    at_home->unfit == FILTER_NONE &&
	    !project_service_is_lifted(turn->state, home->node_id) &&
	    fits_party(turn, r, home->node_id))
		return require_node(all, r, home->node_id, NULL);
	if (kept && !(home->gathers && r->is_single && placing_is_usable(at_home)))
		return (struct affinity_choice){ .node = NULL };
	if (turn->wall_ns < find_end_of_wait(turn, r))
		return await_home(turn, r);
	if (has_new_need && !home->refuge_id) /* a constraint only narrows its nodes */
		return (struct affinity_choice){
			.node = choose_best(all, r, settings_of_service(&r->service->spec).origin)
		};
	if (is_alone && !r->is_single && !r->host_need && !r->volumes.count)
		return (struct affinity_choice){ .node = NULL };
	return (struct affinity_choice){ .node = choose_best(all, r, home->refuge_id) };
}

/* Clients reach a service in the host's network at that host's address. So it begins on the home,
 * even if a constraint keeps a neighbour away from there. */
static int is_bound_for_home(struct pass *turn, struct project_service *r)
{
	const char *home_id = project_home_find(turn, r)->node_id;

	if (!project_service_needs_host(r) || r->host_need->kind != AFFINITY_NETWORK ||
	    r->needed_id)
		return 0;
	return node_query_is_open(state_node(turn->state, home_id)) &&
	       project_service_fits(turn, r, home_id) && !fits_party(turn, r, home_id);
}

/* Returns 1 if rebalance.c has sent the task to its move_to. */
static int is_sent(struct pass *turn, const struct project_service *r, const struct task *t)
{
	const char *home_id = project_home_find(turn, r)->node_id;

	if (t->replaces && t->move_to && r->service->rebalancing_since)
		return 1;
	return is_same_node(t->move_to, home_id) && !project_service_is_fixed(turn->state, r);
}

/* The project's successors are all tried on one node. */
static struct affinity_choice require_target(const struct placing *all,
					     const struct live_migration *d)
{
	const struct candidate *c = placing_find(all, d->to);

	if (c && c->filter == FILTER_NONE)
		return (struct affinity_choice){ .node = c };
	return (struct affinity_choice){ .why = placing_explain(all, c, c ? 1 : 0),
					 .causes = placing_causes(c, c ? 1 : 0) };
}

struct affinity_choice affinity_choose(const struct placing *all, const struct task *t,
				       const struct candidate *kept)
{
	struct pass *turn = all->turn;
	const struct state *s = turn->state;
	struct project_service *r = resident_of(turn, t);
	const struct list volumes = r ? pinned_volumes(turn->arena, s, t) : (struct list){ 0 };
	const struct live_migration *d = r ? live_migration_of_service(turn, r->service) : NULL;

	if (d && t->replaces && live_migration_takes(d, state_task(s, t->replaces)))
		return require_target(all, d);
	if (!r || project_service_locate(s, &volumes, 0))
		return (struct affinity_choice){ .node = NULL };
	const char *pin = project_service_pin(s, r),
		   *followed = project_service_locate(s, &volumes, 1);
	const struct project_service *other = neighbours_beside(turn, r);
	const int is_held = other && project_service_is_fixed(s, other);

	/* `--move-volumes` moves the data first, and drains the node afterwards. */
	if (pin && followed && !is_same_node(pin, followed) && !r->service->rebalancing_since &&
	    !state_node(s, pin)->lifts_needs)
		return (struct affinity_choice){ .why = affinity_report_left_behind(turn, r,
										    &volumes),
						 .causes = CAUSE_HOME_AWAITED | CAUSE_HOST_NEEDED };
	/* In a drain, the volumes' rules would prepare it where the data is about to go. */
	if (followed && (!is_same_node(pin, followed) || node_query_is_open(state_node(s, pin))))
		return (struct affinity_choice){ .node = NULL };
	if (is_sent(turn, r, t) && placing_is_usable(placing_find(all, t->move_to)) &&
	    (pin || !is_held))
		return (struct affinity_choice){ .node = placing_find(all, t->move_to) };
	if (pin)
		return require_node(all, r, pin, NULL);
	if (is_bound_for_home(turn, r))
		return require_node(all, r, project_home_find(turn, r)->node_id, NULL);
	if (other && project_service_needs_host(r) && !r->needed_id &&
	    would_follow(turn, r, project_home_find(turn, r)->node_id))
		return choose_freely(all, r, t, kept);
	/* An operator has given this service's data up, so that it runs again. */
	if (other &&
	    !(t->home && !node_query_is_open(state_node(s, project_service_place(s, other)))))
		return require_node(all, r, project_service_place(s, other), other);
	if (r->has_replicas && r->site_id && neighbours_find(turn, r)->count > 1)
		return (struct affinity_choice){ .node = choose_best(all, r, r->site_id) };
	return choose_freely(all, r, t, kept);
}

/* ---- the task's marks ---- */

/* Replicas spread, but remember the host that their service has needed as a single. The last one
 * keeps those marks until it has returned there. */
static int remembers_host(struct pass *turn, struct project_service *r, const struct task *t)
{
	if (r->host_need && (!t->follows_home || is_same_node(t->node_id, r->needed_id)))
		return 0;
	return project_service_may_be_pinned(turn->state, r) && would_follow(turn, r, r->needed_id);
}

static void mark_at_node(struct pass *turn, struct project_service *r, struct task *t)
{
	if (remembers_host(turn, r, t)) {
		t->needed_host = r->needed_id;
		t->follows_home = 1;
		return;
	}
	t->needed_host = r->host_need ? t->node_id : NULL;
	t->follows_home = !project_service_needs_host(r);
}

void affinity_note_assigned(struct pass *turn, struct task *t)
{
	struct project_service *r = resident_of(turn, t);

	if (!r)
		return;
	mark_at_node(turn, r, t);
	r->needed_id = t->needed_host;
	r->site_id = t->node_id;
	r->lead_rating = 0;
	if (r->volumes.count && !r->data_id && !t->replaces)
		r->data_id = t->node_id;
	project_home_forget(r);
}

/* A `compose run` needs the host of the service that it is made from. */
static const char *find_needed_host(struct pass *turn, const struct project_service *r)
{
	const char *key = labels_get(&r->service->spec.labels, PROJECT_SERVICE_LABEL);

	for (struct project_service *o = r->first; r->is_one_off && key && o < r->end; o++) {
		if (slice_is(slice_of(labels_get(&o->service->spec.labels, PROJECT_SERVICE_LABEL)),
			     key) &&
		    !project_service_study(turn, o)->is_one_off)
			return project_service_pin(turn->state, o);
	}
	return r->needed_id;
}

static int is_party_rebalanced(struct pass *turn, struct project_service *r)
{
	const struct neighbours *p = neighbours_find(turn, r);
	uint32_t i = 0;

	while (i < p->count && !p->members[i]->service->rebalancing_since)
		i++;
	return p->count > 1 && i < p->count;
}

/* A task that began before its service had needs follows its home only once it has been there, or
 * once an operator rebalances a neighbour. */
void affinity_mark(struct pass *turn, struct task *t)
{
	struct project_service *r = resident_of(turn, t);

	if (!r)
		return;
	if (t->status.state < TASK_ASSIGNED) {
		t->needed_host = t->needed_host ? t->needed_host : find_needed_host(turn, r);
		return;
	}
	const int is_rebalanced = is_party_rebalanced(turn, r);
	const int stays_apart =
		!t->follows_home && !is_rebalanced && neighbours_apart(turn, r, t->node_id);
	const int has_come_home = !t->follows_home && !stays_apart &&
				  is_same_node(t->node_id, project_home_find(turn, r)->node_id);

	if (r->host_need || t->needed_host || is_rebalanced || has_come_home)
		mark_at_node(turn, r, t);
	if (stays_apart)
		t->follows_home = 0;
}

/* ---- running tasks ---- */

const char *affinity_held_on(struct pass *turn, const struct service *s)
{
	const struct project_service *r = project_service_find(turn, s);

	return r ? project_service_pin(turn->state, r) : NULL;
}

int affinity_is_in_place(struct pass *turn, const struct service *s)
{
	const char *pin = affinity_held_on(turn, s);
	struct state_tasks it;

	if (!pin)
		return 0;
	for (const struct task *t = state_service_tasks(turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && t->node_id && !is_same_node(t->node_id, pin))
			return 0;
	}
	return !neighbours_apart(turn, project_service_find(turn, s), pin);
}

int affinity_holds(struct pass *turn, const struct service *s, const struct node *n)
{
	struct project_service *r = project_service_find(turn, s);

	if (!r || r->volumes.count)
		return 0;
	const struct project_service *held =
		project_service_pin(turn->state, r) ? r : neighbours_lead(turn, r);

	return held && is_same_node(project_service_pin(turn->state, held), n->meta.id);
}

int affinity_may_hold(struct arena *a, const struct service_spec *spec)
{
	const struct list needs = affinity_label_read(a, spec);

	return affinity_label_find(&needs, AFFINITY_HOST) ||
	       affinity_label_find(&needs, AFFINITY_NETWORK) ||
	       affinity_label_find(&needs, AFFINITY_NEIGHBOURS);
}

int affinity_has_neighbours(struct pass *turn, const struct service *s)
{
	struct project_service *r = project_service_find(turn, s);

	return r && neighbours_find(turn, r)->count > 1;
}

int affinity_is_confined(struct pass *turn, const struct service *s)
{
	struct project_service *r = project_service_find(turn, s);

	return r && (project_service_needs_host(r) || neighbours_find(turn, r)->count > 1);
}

static const char *find_destination(struct pass *turn, struct project_service *r,
				    const struct task *t, int is_asked)
{
	const struct state *s = turn->state;
	const struct project_service *apart = neighbours_apart(turn, r, t->node_id);
	const struct project_service *beside = neighbours_beside(turn, r);
	const char *pin = project_service_pin(s, r);

	if (apart)
		return project_service_place(s, apart);
	if (pin && !is_same_node(pin, t->node_id)) /* its successor is prepared there */
		return pin;
	if (pin || !r->is_single || (beside && project_service_is_fixed(s, beside)))
		return NULL;
	const struct project_home *home = project_home_find(turn, r);

	if (!is_same_node(home->node_id, neighbours_home(turn, r->neighbours)->node_id))
		return NULL;
	return (is_asked || home->gathers) && would_follow(turn, r, home->node_id) ? home->node_id :
										     NULL;
}

/* The neighbour's place is its target by now, although it may serve here for long. */
static int is_neighbour_preparing(struct pass *turn, struct project_service *r)
{
	const struct neighbours *p = neighbours_find(turn, r);

	for (uint32_t i = 0; i < p->count; i++) {
		const struct live_migration *d =
			live_migration_of_service(turn, p->members[i]->service);

		if (d && d->phase <= LIVE_MIGRATION_PREPARING)
			return 1;
	}
	return 0;
}

static bool has_other_open_node(const struct state *s, const char *node_id)
{
	const struct map_entry *e = state_first(s, OBJECT_NODE);

	while (e && (!node_query_is_open(state_entry(e)) || is_same_node(e->key.data, node_id)))
		e = map_next(e);
	return e != NULL;
}

const char *affinity_destination(struct pass *turn, const struct task *t, int is_asked)
{
	if (!(t->follows_home || is_asked) || !has_other_open_node(turn->state, t->node_id))
		return NULL;
	struct project_service *r = resident_of(turn, t);

	if (!r || !t->node_id || !r->service->spec.mode.replicated || r->is_one_off ||
	    r->group.count || mounted_has_any(t) || live_migration_of_service(turn, r->service))
		return NULL;
	if (is_neighbour_preparing(turn, r))
		return NULL;
	const char *to = find_destination(turn, r, t, is_asked);

	return node_query_is_open(state_node(turn->state, to)) && !is_same_node(to, t->node_id) ?
		       to :
		       NULL;
}
