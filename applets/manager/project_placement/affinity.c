/* Chooses the node for a new task of a project, and finds what pins a service to it. Implements a
 * part of affinity.h. */
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/project_placement/private.h"
#include "applets/lib/engine/project_labels.h"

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

/* Requires node_id for the task, or explains why it waits. `other` is the service there beside
 * which it must run, or nullptr if the task itself depends on the host. */
static struct affinity_choice require_node(const struct placing *all,
					   const struct project_service *r, const char *node_id,
					   const struct project_service *other)
{
	const struct candidate *c = placing_find(all, node_id);
	const int is_closed = !c || c->filter == FILTER_CLOSED;

	if (c && c->filter == FILTER_NONE)
		return (struct affinity_choice){ .node = c };
	const char *what =
		is_closed ? describe_closed(c ? c->node : nullptr) : placing_explain(all, c, 1);

	return (struct affinity_choice){
		.why = other ? affinity_report_neighbour(all->turn, r, other, what) :
			       affinity_report_host(all->turn, r, node_id, what),
		.causes = is_closed ? CAUSE_HOME_AWAITED | CAUSE_HOST_NEEDED : placing_causes(c, 1),
	};
}

/* ---- a node that the task should have ---- */

/* Rates a node for the service r; a higher number is better. `wanted` is the id of the preferred
 * node, or nullptr. */
static uint64_t rate_candidate(struct pass *pass, struct project_service *r,
			       const struct candidate *c, const char *wanted)
{
	const char *id = c->node->meta.id;
	const struct cluster *cluster = state_cluster(pass->state);
	uint64_t rating = neighbours_count_fitting(pass, neighbours_find(pass, r), id);

	rating = 2 * rating + (uint64_t)placing_is_usable(c);
	rating = 2 * rating + (uint64_t)is_same_node(id, wanted);
	return 2 * rating + !node_is_autonomous(c->node, &cluster->spec);
}

/* Returns the wanted node, unless the task cannot run there, or another node fits more of the
 * services that must share a host with r. */
static const struct candidate *choose_best(const struct placing *all, struct project_service *r,
					   const char *wanted)
{
	const struct candidate *best = placing_find(all, wanted);
	uint64_t best_rating = 0;

	if (placing_is_usable(best) && neighbours_find(all->turn, r)->count == 1)
		return best;
	best = nullptr;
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

/* Returns until when a one-replica service waits for its project's home, which is down; or 0 if it
 * does not wait. */
static int64_t find_end_of_wait(struct pass *pass, const struct project_service *r)
{
	const struct project_home *home = project_home_find(pass, r);
	const struct node *n = state_node(pass->state, home->node_id);

	if (!r->is_single || r->is_one_off || !home->has_data || !home->gathers)
		return 0;
	if (!n || n->status.state != NODE_DOWN || n->spec.availability == AVAILABILITY_DRAIN)
		return 0;
	const int64_t wait_ns = project_data_wait_ns(project_data_find(pass, r->project));

	return time_after(n->meta.updated_at, wait_ns ? wait_ns : HOME_WAIT_NS);
}

bool affinity_has_waited(struct service_pass *sc)
{
	const struct task *t =
		sc->settings.needs && sc->slot_count ? slot_active(sc->slots) : nullptr;
	const struct project_service *r =
		t && !t->node_id ? project_service_find(sc->turn, sc->service) : nullptr;
	const int64_t end_ns = r ? find_end_of_wait(sc->turn, r) : 0;

	if (sc->turn->wall_ns < end_ns)
		service_pass_wake(sc, end_ns);
	return end_ns && sc->turn->wall_ns >= end_ns;
}

static struct affinity_choice await_home(struct pass *pass, const struct project_service *r)
{
	const struct node *n = state_node(pass->state, project_home_find(pass, r)->node_id);
	char wait[TIME_TEXT_MAX];

	duration_format(find_end_of_wait(pass, r) - n->meta.updated_at, wait);
	return (struct affinity_choice){
		.why = arena_printf(pass->arena,
				    "its project's data is on %s: that node is down, and has %s to "
				    "return",
				    node_query_name(pass->state, n->meta.id), wait),
		.causes = CAUSE_HOME_AWAITED | CAUSE_HOST_NEEDED,
	};
}

/* Chooses the node for a task that is not pinned to any node yet. */
static struct affinity_choice choose_freely(const struct placing *all, struct project_service *r,
					    const struct task *t, const struct candidate *usual)
{
	struct pass *pass = all->turn;
	const struct project_home *home = project_home_find(pass, r);
	const bool is_alone = neighbours_find(pass, r)->count == 1;
	const bool has_new_need = r->host_need && !r->needed_id && !t->home;
	const bool returns_home = home->gathers && r->is_single &&
				  placing_is_usable(placing_find(all, home->node_id));

	/* The task stays on its last node. */
	if (usual && !returns_home)
		return (struct affinity_choice){ .node = nullptr };
	/* The home with the project's data may only be rebooting. */
	if (pass->wall_ns < find_end_of_wait(pass, r))
		return await_home(pass, r);
	/* A service that depends on its host prefers the one to which it was deployed. A constraint
	 * only narrows the choice. */
	if (has_new_need && !home->refuge_id)
		return (struct affinity_choice){
			.node = choose_best(all, r, settings_of_service(&r->service->spec).origin)
		};
	/* Replicas without data or host-dependent settings spread over the nodes, as in Docker. */
	if (is_alone && !r->is_single && !r->host_need && !r->volumes.count)
		return (struct affinity_choice){ .node = nullptr };
	return (struct affinity_choice){ .node = choose_best(all, r, home->refuge_id) };
}

/* Returns true if rebalance.c has sent the task to its move_to. */
static bool is_rebalanced_away(struct pass *pass, const struct project_service *r,
			       const struct task *t)
{
	const char *home_id = project_home_find(pass, r)->node_id;

	if (t->replaces && t->move_to && r->service->rebalancing_since)
		return true;
	return is_same_node(t->move_to, home_id) && !project_service_is_fixed(pass->state, r);
}

/* Requires the target of a live migration: all of the project's replacements are tried on that
 * node. */
static struct affinity_choice require_target(const struct placing *all,
					     const struct live_migration *migration)
{
	const struct candidate *c = placing_find(all, migration->to);

	if (c && c->filter == FILTER_NONE)
		return (struct affinity_choice){ .node = c };
	return (struct affinity_choice){ .why = placing_explain(all, c, c ? 1 : 0),
					 .causes = placing_causes(c, c ? 1 : 0) };
}

/* What decides a new task's node. The first rule that applies wins. */
enum deciding_rule {
	BY_LIVE_MIGRATION, /* it is prepared on the host to which its project moves */
	BY_VOLUMES, /* ../volumes/pinning.c decides */
	BY_NOTHING_POSSIBLE, /* the task depends on one host, but must run beside data on another */
	BY_REBALANCING,
	BY_NEEDED_HOST,
	BY_NEEDED_HOME,
	BY_NEIGHBOUR,
	BY_OTHER_REPLICAS,
	BY_PREFERENCE, /* see choose_freely */
};

/* Returns true if the service cannot follow the data of a service that it must run beside, because
 * it depends on another host. `pin` is that host, or nullptr; `followed` is the node with the
 * data. */
static bool is_left_behind(const struct state *s, const struct project_service *r, const char *pin,
			   const char *followed)
{
	if (!pin || is_same_node(pin, followed))
		return false;
	/* The operator has asked the service to follow the data. */
	if (r->service->rebalancing_since)
		return false;
	/* The service may follow the data once the operator has released it from its host
	 * (lifts_needs): `--move-volumes` moves the data first, and drains the node afterwards. */
	return !state_node(s, pin)->lifts_needs;
}

/* Returns true if the task may go where rebalancing has sent it. `beside` is a service that must
 * run with it and already has a node, or nullptr. */
static bool may_follow_rebalancing(const struct placing *all, const struct project_service *r,
				   const struct task *t, const struct project_service *beside)
{
	const struct state *s = all->turn->state;

	if (!is_rebalanced_away(all->turn, r, t))
		return false;
	if (!placing_is_usable(placing_find(all, t->move_to)))
		return false;
	/* The task stays if a service that must share its host cannot come along, unless the task
	 * itself depends on a host. */
	return project_service_pin(s, r) || !beside || !project_service_is_fixed(s, beside);
}

/* Returns true if the task is its service's first with a host-dependent setting, and so must run on
 * its project's home node. */
static bool needs_home(const struct placing *all, struct project_service *r, const struct task *t,
		       const struct project_service *beside)
{
	const char *home_id = project_home_find(all->turn, r)->node_id;
	const struct candidate *home = placing_find(all, home_id);

	if (!project_service_needs_host(r) || r->needed_id || !home || home->unfit != FILTER_NONE ||
	    project_service_is_lifted(all->turn->state, home_id))
		return false;
	/* Clients reach a service with `network_mode: host` at the address of the project's home
	 * node. So such a service runs on the home node, even if a constraint keeps another service
	 * away that should run beside it. */
	if (!neighbours_all_fit(all->turn, r, home_id))
		return r->host_need->kind == AFFINITY_NETWORK && node_query_is_open(home->node);
	return !t->home && (!beside || neighbours_would_follow(all->turn, r, home_id));
}

static bool must_join(const struct state *s, const struct task *t,
		      const struct project_service *beside)
{
	if (node_query_is_open(state_node(s, project_service_place(s, beside))))
		return true;
	/* The node of a service that must run beside the task is unavailable. The task waits for
	 * it, unless an operator has given up the task's data so that it can run again. */
	return !t->home;
}

/* Returns the rule that decides the task's node. `volumes` are those to which the task is
 * pinned. */
static enum deciding_rule classify_task(const struct placing *all, struct project_service *r,
					const struct task *t, const struct list *volumes)
{
	struct pass *pass = all->turn;
	const struct state *s = pass->state;
	const struct live_migration *migration = live_migration_of_service(pass, r->service);

	if (t->replaces && live_migration_takes(migration, state_task(s, t->replaces)))
		return BY_LIVE_MIGRATION;
	/* The task's own data outweighs any other dependence on a host. */
	if (project_service_locate(s, volumes, 0))
		return BY_VOLUMES;
	const char *pin = project_service_pin(s, r);
	const char *followed = project_service_locate(s, volumes, 1);
	const struct project_service *beside = neighbours_beside(pass, r);

	if (followed) {
		if (is_left_behind(s, r, pin, followed))
			return BY_NOTHING_POSSIBLE;
		/* The task follows the data, unless it depends on the unavailable host that has the
		 * data. In a drain, the volumes' rules would prepare the task where the data is
		 * about to go. */
		if (!is_same_node(pin, followed) || node_query_is_open(state_node(s, pin)))
			return BY_VOLUMES;
	}
	if (may_follow_rebalancing(all, r, t, beside))
		return BY_REBALANCING;
	if (pin)
		return BY_NEEDED_HOST;
	if (needs_home(all, r, t, beside))
		return BY_NEEDED_HOME;
	if (beside && must_join(s, t, beside))
		return BY_NEIGHBOUR;
	/* If the service must share a host with other services, all its replicas stay on one
	 * node. */
	if (r->has_replicas && r->site_id && neighbours_find(pass, r)->count > 1)
		return BY_OTHER_REPLICAS;
	return BY_PREFERENCE;
}

struct affinity_choice affinity_choose(const struct placing *all, const struct task *t,
				       const struct candidate *usual)
{
	struct pass *pass = all->turn;
	const struct state *s = pass->state;
	struct project_service *r = project_service_of_task(pass, t);

	if (!r)
		return (struct affinity_choice){ .node = nullptr };
	const struct list volumes = pinned_volumes(pass->arena, s, t);

	switch (classify_task(all, r, t, &volumes)) {
	case BY_LIVE_MIGRATION:
		return require_target(all, live_migration_of_service(pass, r->service));
	case BY_NOTHING_POSSIBLE:
		return (struct affinity_choice){
			.why = affinity_report_left_behind(pass, r, &volumes),
			.causes = CAUSE_HOME_AWAITED | CAUSE_HOST_NEEDED,
		};
	case BY_REBALANCING:
		return (struct affinity_choice){ .node = placing_find(all, t->move_to) };
	case BY_NEEDED_HOST:
		return require_node(all, r, project_service_pin(s, r), nullptr);
	case BY_NEEDED_HOME:
		return require_node(all, r, project_home_find(pass, r)->node_id, nullptr);
	case BY_NEIGHBOUR: {
		const struct project_service *beside = neighbours_beside(pass, r);

		return require_node(all, r, project_service_place(s, beside), beside);
	}
	case BY_OTHER_REPLICAS:
		return (struct affinity_choice){ .node = choose_best(all, r, r->site_id) };
	case BY_PREFERENCE:
		return choose_freely(all, r, t, usual);
	case BY_VOLUMES:
		break;
	}
	return (struct affinity_choice){ .node = nullptr };
}

/* ---- the task's marks ---- */

/* Returns true if the task should remember the host on which its service depended while it had one
 * replica. Several replicas spread out, and the last one keeps these fields until it has returned
 * there. */
static bool remembers_host(struct pass *pass, struct project_service *r, const struct task *t)
{
	if (r->host_need && (!t->follows_home || is_same_node(t->node_id, r->needed_id)))
		return false;
	return project_service_may_be_pinned(pass->state, r) &&
	       neighbours_would_follow(pass, r, r->needed_id);
}

static void mark_at_node(struct pass *pass, struct project_service *r, struct task *t)
{
	if (remembers_host(pass, r, t)) {
		t->needed_host = r->needed_id;
		t->follows_home = 1;
		return;
	}
	t->needed_host = r->host_need ? t->node_id : nullptr;
	t->follows_home = !project_service_needs_host(r);
}

void affinity_note_assigned(struct pass *pass, struct task *t)
{
	struct project_service *r = project_service_of_task(pass, t);

	if (!r)
		return;
	mark_at_node(pass, r, t);
	r->needed_id = t->needed_host;
	r->site_id = t->node_id;
	r->lead_rating = 0;
	if (r->volumes.count && !r->data_id && !t->replaces)
		r->data_id = t->node_id;
	project_home_note_assigned(r);
}

/* Returns the id of the host on which r depends, or NULL. A `compose run` needs the host of the
 * service that it is made from. */
static const char *find_needed_host(struct pass *pass, const struct project_service *r)
{
	const char *key = labels_get(&r->service->spec.labels, PROJECT_SERVICE_LABEL);

	for (struct project_service *o = r->first; r->is_one_off && key && o < r->end; o++) {
		if (slice_is(slice_of(labels_get(&o->service->spec.labels, PROJECT_SERVICE_LABEL)),
			     key) &&
		    !project_service_study(pass, o)->is_one_off)
			return project_service_pin(pass->state, o);
	}
	return r->needed_id;
}

static bool is_neighbour_rebalanced(struct pass *pass, struct project_service *r)
{
	const struct neighbours *neighbours = neighbours_find(pass, r);
	uint32_t i = 0;

	while (i < neighbours->count && !neighbours->members[i]->service->rebalancing_since)
		i++;
	return neighbours->count > 1 && i < neighbours->count;
}

/* A task that began before its service had host-dependent settings follows its project's home node
 * only once it has run there, or once an operator rebalances a service that must share its host. */
void affinity_mark(struct pass *pass, struct task *t)
{
	struct project_service *r = project_service_of_task(pass, t);

	if (!r)
		return;
	if (t->status.state < TASK_ASSIGNED) {
		t->needed_host = t->needed_host ? t->needed_host : find_needed_host(pass, r);
		return;
	}
	const int is_rebalanced = is_neighbour_rebalanced(pass, r);
	const int stays_apart =
		!t->follows_home && !is_rebalanced && neighbours_apart(pass, r, t->node_id);
	const int has_come_home = !t->follows_home && !stays_apart &&
				  is_same_node(t->node_id, project_home_find(pass, r)->node_id);

	if (r->host_need || t->needed_host || is_rebalanced || has_come_home)
		mark_at_node(pass, r, t);
	if (stays_apart)
		t->follows_home = 0;
}

/* ---- running tasks ---- */

const char *affinity_held_on(struct pass *pass, const struct service *s)
{
	const struct project_service *r = project_service_find(pass, s);

	return r ? project_service_pin(pass->state, r) : nullptr;
}

bool affinity_is_in_place(struct pass *pass, const struct service *s)
{
	const char *pin = affinity_held_on(pass, s);
	struct state_tasks it;

	if (!pin)
		return false;
	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && t->node_id && !is_same_node(t->node_id, pin))
			return false;
	}
	return !neighbours_apart(pass, project_service_find(pass, s), pin);
}

bool affinity_holds(struct pass *pass, const struct service *s, const struct node *n)
{
	struct project_service *r = project_service_find(pass, s);

	if (!r || r->volumes.count)
		return false;
	const struct project_service *held =
		project_service_pin(pass->state, r) ? r : neighbours_lead(pass, r);

	return held && is_same_node(project_service_pin(pass->state, held), n->meta.id);
}

bool affinity_may_hold(struct arena *a, const struct service_spec *spec)
{
	const struct list needs = affinity_label_read(a, spec);

	return affinity_label_find(&needs, AFFINITY_HOST) ||
	       affinity_label_find(&needs, AFFINITY_NETWORK) ||
	       affinity_label_find(&needs, AFFINITY_NEIGHBOURS);
}

bool affinity_has_neighbours(struct pass *pass, const struct service *s)
{
	struct project_service *r = project_service_find(pass, s);

	return r && neighbours_find(pass, r)->count > 1;
}

bool affinity_is_confined(struct pass *pass, const struct service *s)
{
	struct project_service *r = project_service_find(pass, s);

	return r && (project_service_needs_host(r) || neighbours_find(pass, r)->count > 1);
}

/* ---- changes ---- */

static const char *home_of_volume(const struct volume *v)
{
	return volume_home(v) ? volume_home(v)->node_id : "";
}

static bool has_volume_moved(const struct volume *old, const struct volume *v)
{
	return strcmp(home_of_volume(old), home_of_volume(v)) != 0 ||
	       (old && v && old->arrival && !v->arrival);
}

static const char *home_of_record(const struct project_record *r)
{
	if (r && r->move && r->move->state == PROJECT_MOVING)
		return "moving";
	return r && r->home ? r->home->node_id : "";
}

static bool is_settled_task(const struct task *t)
{
	return t && (t->follows_home || t->needed_host) && task_is_active(t) &&
	       task_occupies_node(t);
}

bool affinity_is_affected(const struct change *change)
{
	const struct service *old = change->old, *s = change->object;

	if (change->kind == OBJECT_PROJECT)
		return !is_same_node(home_of_record(change->old), home_of_record(change->object));
	if (change->kind == OBJECT_VOLUME)
		return has_volume_moved(change->old, change->object);
	if (change->kind == OBJECT_TASK)
		return is_settled_task(change->old) != is_settled_task(change->object);
	return change->kind == OBJECT_SERVICE &&
	       ((old && affinity_label_is_set(&old->spec)) ||
		(s && affinity_label_is_set(&s->spec))) &&
	       (!old || !s || old->spec_version != s->spec_version);
}

static bool is_away_from_home(struct pass *pass, const struct project_service *r)
{
	const struct project_home *home = project_home_find(pass, r);

	return r->is_single && r->site_id && home->gathers &&
	       !is_same_node(r->site_id, home->node_id);
}

uint32_t affinity_wake(struct pass *pass, const char *project, struct work_queue *queue)
{
	struct project_service *first = project_service_first(pass, project);

	if (!first)
		return 0;
	for (struct project_service *r = first; r < first->end; r++) {
		if (project_service_study(pass, r)->has_group_volumes ||
		    neighbours_find(pass, r)->count > 1 || is_away_from_home(pass, r))
			work_queue_add(queue, r->service->meta.id);
	}
	return (uint32_t)(first->end - first);
}
