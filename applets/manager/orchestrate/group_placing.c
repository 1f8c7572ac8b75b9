/* Implements group_placing.h.
 *
 * Easy to get wrong: a request to move the group stops running tasks. So there must be a node to
 * which the main containers will really go, and on which the requesting task will fit. Otherwise
 * the group would move forever. */
#include "applets/manager/orchestrate/group_placing.h"
#include <string.h>
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"

/* ---- what all members need ---- */

static int64_t add_amount(int64_t sum, int64_t more)
{
	return more <= 0 ? sum : sum > INT64_MAX - more ? INT64_MAX : sum + more;
}

static void add_generic_need(struct arena *a, struct list *sum, const struct generic_resource *g)
{
	struct generic_resource *all = sum->items, more = *g;

	for (uint32_t i = 0; g->discrete && i < sum->count; i++) {
		if (all[i].discrete &&
		    slice_equal(slice_of(all[i].discrete->kind), slice_of(g->discrete->kind))) {
			all[i].discrete->value =
				add_amount(all[i].discrete->value, g->discrete->value);
			return;
		}
	}
	if (g->discrete) {
		more.discrete = arena_new(a, sizeof(*more.discrete));
		*more.discrete = *g->discrete;
	}
	sum->items = arena_grow(a, sum->items, sum->count, sizeof(more));
	*LIST_AT(sum, struct generic_resource, sum->count++) = more;
}

/* Adds t's reservations and host ports to `whole`. Returns false if another member uses one of
 * these ports. */
static bool add_member_needs(struct arena *a, struct task *whole, const struct task *t)
{
	const struct resource_limits *r = task_reservations(t);
	struct resource_limits *sum = whole->spec.resources->reservations;
	uint64_t *most = &whole->spec.placement->max_replicas;
	uint32_t before = whole->ports.count;
	bool fits = true;

	sum->nano_cpus = add_amount(sum->nano_cpus, r->nano_cpus);
	sum->memory_bytes = add_amount(sum->memory_bytes, r->memory_bytes);
	for (uint32_t i = 0; i < r->generic_resources.count; i++)
		add_generic_need(a, &sum->generic_resources,
				 LIST_AT(&r->generic_resources, struct generic_resource, i));
	if (t->spec.placement && t->spec.placement->max_replicas && !t->job_iteration &&
	    (!*most || t->spec.placement->max_replicas < *most))
		*most = t->spec.placement->max_replicas;
	for (uint32_t i = 0; i < t->ports.count; i++) {
		const struct port_config *p = LIST_AT(&t->ports, struct port_config, i);

		for (uint32_t k = 0; k < before && p->published_port; k++) {
			const struct port_config *q = LIST_AT(&whole->ports, struct port_config, k);

			fits &= q->published_port != p->published_port ||
				q->protocol != p->protocol;
		}
		whole->ports.items =
			arena_grow(a, whole->ports.items, whole->ports.count, sizeof(*p));
		*LIST_AT(&whole->ports, struct port_config, whole->ports.count++) = *p;
	}
	return fits;
}

/* If a service of the sidecar group depends on its host, bars all other nodes for the whole
 * group. */
static void confine_group(const struct placing *all, const struct group_needs *n)
{
	for (uint32_t i = 0; i < n->view->group.count; i++) {
		const char *host = affinity_held_on(all->turn, n->view->group.members[i].service);

		for (uint32_t k = 0; host && k < all->node_count; k++) {
			if (strcmp(all->nodes[k].node->meta.id, host) != 0)
				n->unfit[k].filter = FILTER_CONSTRAINT;
		}
	}
}

struct group_needs group_placing_begin(struct placing *all, const struct task *t)
{
	struct pass *pass = all->turn;
	struct group_needs n = { .view = group_tasks_view(
					 pass, state_service(pass->state, t->service_id)) };
	struct arena *a = pass->arena;

	if (!n.view || !t->slot)
		return n;
	n.whole.spec.placement = arena_new(a, sizeof(struct placement));
	n.whole.spec.resources = arena_new(a, sizeof(struct resources));
	n.whole.spec.resources->reservations = arena_new(a, sizeof(struct resource_limits));
	(void)add_member_needs(a, &n.whole, t); /* the first member cannot conflict */
	n.unfit = arena_array(a, all->node_count, sizeof(*n.unfit));
	for (uint32_t k = 0; k < all->node_count; k++)
		n.unfit[k].filter = FILTER_NONE;
	if (!t->group_volumes.count)
		confine_group(all, &n);
	for (uint32_t i = 1; i < n.view->group.count; i++) {
		const struct group_member *m = &n.view->group.members[i];
		const struct service_pass sc = { .turn = pass, .service = m->service };
		struct task *model;
		int has_ports;

		if (!group_tasks_is_counted(m))
			continue;
		model = arena_new(a, sizeof(*model));
		*model = service_pass_task(&sc);
		has_ports = add_member_needs(a, &n.whole, model);
		placing_group(all, model);
		for (uint32_t k = 0; k < all->node_count; k++) {
			const struct candidate *c = &all->nodes[k];

			if (n.unfit[k].filter == FILTER_NONE)
				n.unfit[k] =
					(struct unfitness){ has_ports ? c->unfit : FILTER_HOST_PORT,
							    c->missing };
		}
	}
	return n;
}

void group_placing_reserve(const struct group_needs *needs, const struct task *t,
			   struct candidate *c)
{
	const struct resource_limits *sum = task_reservations(&needs->whole);

	if (!needs->unfit)
		return;
	c->load.nano_cpus += (uint64_t)(sum->nano_cpus - task_reservations(t)->nano_cpus);
	c->load.memory_bytes += (uint64_t)(sum->memory_bytes - task_reservations(t)->memory_bytes);
}

/* ---- one task ---- */

struct joining {
	struct placing *all;
	const struct group_needs *needs;
	struct task *task;
	struct group_place at;
	const struct task *beside; /* the task beside which this task must run, or NULL */
	int is_apart; /* the tasks that it shares with are on several nodes */
	/* a task that it shares with is about to get its node, so no reason for waiting is
	 * stored */
	int is_early;
};

/* Returns the task's name, such as "vpn.1", or "vpn" for a global service. */
static const char *name_in_place(struct arena *a, const struct task *t)
{
	return t->slot ? arena_printf(a, "%s.%ju", t->service_name, t->slot) : t->service_name;
}

static const char *explain_owner(struct arena *a, const struct share *share,
				 const struct group_member *m, const struct task *t)
{
	static const char *const parts[SHARE_KINDS] = { "network", "processes", "IPC", "volumes" };
	const char *start = arena_printf(a, "it shares the %s of", parts[share->kind]);

	if (!m)
		return arena_printf(a, "%s service %s, which does not exist", start, share->owner);
	if (!t)
		return arena_printf(a, "%s service %s, which has no task for it", start,
				    share->owner);
	if (!task_is_active(t) || task_is_dead(t))
		return arena_printf(a, "%s %s, which has ended", start, name_in_place(a, t));
	return arena_printf(a, "%s %s, which waits%s%.300s", start, name_in_place(a, t),
			    t->status.err ? ": " : " for a node",
			    t->status.err ? t->status.err : "");
}

/* Returns true if the sidecar waits for its main container's health. Such a `depends_on` applies to
 * each task of the main service, not only to its first. */
static bool must_be_healthy(const struct service *guest, const char *owner)
{
	return strings_have(&guest->start_after, owner) && !strings_have(&guest->start_only, owner);
}

/* Sets the sidecar task's `owners`: the tasks whose namespaces or volumes it shares. Returns why it
 * must wait, or NULL. */
static const char *find_owner_tasks(struct joining *j, const struct list *shares)
{
	const struct group *group = &j->needs->view->group;
	struct arena *a = j->all->turn->arena;
	struct task *t = j->task;

	for (uint32_t i = 0; i < shares->count; i++) {
		const struct share *share = LIST_AT(shares, struct share, i);
		const struct group_member *m = group_find_member(group, share->owner);
		const struct task *o = m ? group_tasks_find(j->at, m) : NULL;

		if (!o || !group_tasks_can_lend(o, share_needs_running(shares, share->owner))) {
			j->is_early = o && task_is_active(o) && !o->status.err && !t->status.err;
			return explain_owner(a, share, m, o);
		}
		if (!strings_have(&t->owners, o->meta.id))
			t->owners = strings_with(a, &t->owners, o->meta.id);
		t->awaits_health |= must_be_healthy(group->members->service, o->service_name);
		j->is_apart |= j->beside && strcmp(j->beside->node_id, o->node_id) != 0;
		j->beside = j->beside ? j->beside : o;
	}
	return NULL;
}

/* Returns a task that has its node and stays there, and whose service is another main service of
 * the group (a service that is no sidecar itself); or NULL. */
static const struct task *find_other_root(const struct joining *j)
{
	const struct group_view *v = j->needs->view;

	for (const struct group_member *m = v->group.members + 1;
	     m < v->group.members + v->group.count; m++) {
		const struct task *t = m->shares.count ? NULL : group_tasks_find(j->at, m);

		if (t && group_tasks_can_lend(t, m->must_run) &&
		    (task_is_dead(t) || (node_fitness(v->pass, t->node_id) == NODE_FITS &&
					 !group_tasks_must_stop(v->pass, v, t))))
			return t;
	}
	return NULL;
}

/* Returns true if this pass has changed a task on which the choice of node depends. */
static bool is_place_changing(const struct joining *j)
{
	for (const struct group_task *p = j->at.first; p != j->at.end; p++) {
		if ((!p->member->shares.count ||
		     strings_have(&j->task->owners, p->task->meta.id)) &&
		    txn_touches(j->all->turn->txn, OBJECT_TASK, p->task->meta.id))
			return true;
	}
	return false;
}

/* Returns true if room on the node may soon be free, because one of the sidecar group's tasks with
 * this replica number is ending there, was changed in this pass, or is replaced by the waiting
 * task. */
static bool is_being_vacated(const struct joining *j, const char *node_id)
{
	const struct group_view *v = j->needs->view;

	for (const struct group_task *p = j->at.first; p != j->at.end; p++) {
		const struct task *t = p->task;

		if (txn_touches(v->pass->txn, OBJECT_TASK, t->meta.id) ||
		    (task_occupies_node(t) && strcmp(t->node_id, node_id) == 0 &&
		     (!task_is_active(t) || p->member == v->group.members ||
		      group_tasks_must_stop(v->pass, v, t))))
			return true;
	}
	return false;
}

/* Returns the node with the task's data, or NULL if any node will do. Sets *is_clear to 0 if the
 * data is in conflict or moving, which pinning.c handles. */
static const char *find_data_node(const struct joining *j, int *is_clear)
{
	const struct state *s = j->all->turn->state;
	const struct list volumes = pinned_volumes(j->all->turn->arena, s, j->task);
	const char *node_id = NULL;

	*is_clear = 1;
	for (uint32_t i = 0; i < volumes.count; i++) {
		const struct volume *v =
			state_find(s, OBJECT_VOLUME, LIST_AT(&volumes, struct mounted, i)->id);
		bool is_undecided = false;
		const struct volume_holder *h = holder_choose(s, v, j->task, &is_undecided);

		if (is_undecided || (v && v->move) ||
		    (h && node_id && strcmp(node_id, h->node_id) != 0))
			*is_clear = 0;
		node_id = h ? h->node_id : node_id;
	}
	return node_id;
}

/* Returns true if the task has its service's current spec. The group's main services choose their
 * node by the current specs, so another spec may not fit there. */
static bool has_current_spec(const struct joining *j)
{
	const struct service_pass sc = { .turn = j->all->turn,
					 .service = j->needs->view->group.members->service };

	return !task_is_dirty(&sc, j->task);
}

/* Returns true if a main container is a one-off. It gets no second task, so its sidecars could ask
 * for a move forever. */
static bool has_one_off_owner(const struct group *group)
{
	for (const struct group_member *m = group->members; m < group->members + group->count;
	     m++) {
		if (m->is_owner &&
		    settings_of_container(m->service->spec.task_template.container_spec).is_one_off)
			return true;
	}
	return false;
}

/* Returns true if these tasks of the group should move to another node. Narrows the candidates to
 * the nodes where all members fit. */
static bool has_better_node(const struct joining *j, const struct candidate *anchor,
			    const char *data_node)
{
	struct placing *all = j->all;

	placing_narrow(all, &j->needs->whole, j->needs->unfit, NULL);
	if (has_one_off_owner(&j->needs->view->group))
		return false;
	if (!has_current_spec(j) || (anchor && anchor->node->status.state != NODE_DOWN &&
				     (anchor->node->status.state != NODE_READY ||
				      is_being_vacated(j, anchor->node->meta.id))))
		return false;
	for (const struct candidate *c = all->nodes; c < all->nodes + all->node_count; c++) {
		if (c->filter == FILTER_NONE && (c != anchor || j->is_apart) &&
		    (!data_node || strcmp(data_node, c->node->meta.id) == 0))
			return true;
	}
	return false;
}

static struct group_choice join_other_task(const struct joining *j)
{
	struct placing *all = j->all;
	struct arena *a = all->turn->arena;
	struct candidate *anchor = placing_find(all, j->beside->node_id), *home;
	const char *host = holder_hostname(
		all->turn->state, &(struct volume_holder){ .node_id = j->beside->node_id });
	const char *where =
		arena_printf(a, "it must run beside %s on %s", name_in_place(a, j->beside), host);
	int is_clear, is_elsewhere;
	const char *data_node = find_data_node(j, &is_clear);

	placing_narrow(all, NULL, NULL, anchor);
	is_elsewhere = is_clear && data_node && strcmp(data_node, j->beside->node_id) != 0;
	if (anchor && !j->is_apart &&
	    (!is_clear || (anchor->filter == FILTER_NONE && !is_elsewhere)))
		return (struct group_choice){ 1, where, 0, anchor };
	if (is_clear && has_better_node(j, anchor, data_node))
		return (struct group_choice){ 0,
					      arena_printf(a,
							   "its sidecar group is moving away "
							   "from %s",
							   host),
					      CAUSE_GROUP_MOVES, NULL };
	home = placing_find(all, data_node);
	if ((j->is_apart && !is_clear) || (is_elsewhere && (!home || home->filter != FILTER_NONE)))
		return (struct group_choice){ 1, where, 0, NULL }; /* pinning.c says why it waits */
	if (j->is_apart)
		where = "the tasks that it shares with are on several nodes, and cannot move";
	if (!anchor || j->is_apart || is_elsewhere)
		return (struct group_choice){ 0, where, 0, NULL };
	placing_narrow(all, NULL, NULL, anchor);
	return (struct group_choice){ 1, where, 0, anchor };
}

static const char *name_other_members(struct arena *a, const struct group *group)
{
	const char *names = NULL;

	for (uint32_t i = 1; i < group->count; i++) {
		const char *name = group->members[i].service->spec.name;

		if (group_tasks_is_counted(&group->members[i]))
			names = names ? arena_printf(a, "%s, %s", names, name) : name;
	}
	return names ? arena_printf(a, "it needs a node together with %.200s", names) : NULL;
}

/* Narrows the nodes for the first task of one replica of a sidecar group. If the replica's last
 * node is too full only because the old sidecars are still stopping, the task waits for it: with a
 * volume on each node, that node has the replica's data. */
static struct group_choice begin_place(const struct joining *j)
{
	struct placing *all = j->all;
	const struct candidate *last = placing_find(all, j->task->home);

	placing_narrow(all, &j->needs->whole, j->needs->unfit, NULL);
	if (last && last->filter != FILTER_NONE && last->filter != FILTER_CLOSED &&
	    last->unfit == FILTER_NONE &&
	    j->needs->unfit[last - all->nodes].filter == FILTER_NONE &&
	    is_being_vacated(j, j->task->home))
		return (struct group_choice){ 0,
					      "the old tasks of its sidecar group are "
					      "stopping",
					      0, NULL };
	return (struct group_choice){ 1,
				      name_other_members(all->turn->arena, &j->needs->view->group),
				      0, NULL };
}

struct group_choice group_placing_narrow(struct placing *all, const struct group_needs *needs,
					 struct task *t)
{
	struct arena *a = all->turn->arena;
	const struct list shares = share_list(a, t->spec.container_spec);
	struct joining j = { .all = all, .needs = needs, .task = t };
	const struct list volumes =
		group_tasks_volumes(all->turn, needs->view, t, &t->group_volumes);
	const char *why;

	if (!model_equal_lists(&mount_table, &volumes, &t->group_volumes))
		/* wait until group_slots_reconcile has updated group_volumes */
		return (struct group_choice){ .why = NULL };
	j.at = group_tasks_place(needs->view, t->slot, t->node_id);
	why = find_owner_tasks(&j, &shares);
	if (why || is_place_changing(&j))
		return (struct group_choice){ .why = j.is_early ? NULL : why };
	if (!t->slot)
		return (struct group_choice){ .may_place = 1 };
	if (!shares.count)
		j.beside = find_other_root(&j);
	return j.beside ? join_other_task(&j) : begin_place(&j);
}

struct group_choice group_placing_foresee(struct placing *all, const struct group_needs *needs,
					  const struct task *t)
{
	const struct task *old = state_task(all->turn->state, t->replaces);
	struct candidate *anchor = placing_find(all, old ? old->node_id : NULL);

	placing_narrow(all, NULL, NULL, NULL);
	if (!t->slot || pinned_volumes(all->turn->arena, all->turn->state, t).count)
		return (struct group_choice){ .may_place = 1 };
	for (uint32_t i = 1; i < needs->view->group.count; i++) {
		const struct task *other = group_tasks_staged(needs->view, i, t->slot);

		if (other && txn_touches(all->turn->txn, OBJECT_TASK, other->meta.id))
			return (struct group_choice){ .why = NULL };
		if (other && task_occupies_node(other) &&
		    !(anchor && anchor->filter == FILTER_NONE))
			anchor = placing_find(all, other->node_id);
	}
	if (anchor && anchor->filter == FILTER_NONE)
		return (struct group_choice){ .may_place = 1, .anchor = anchor };
	placing_narrow(all, &needs->whole, needs->unfit, NULL);
	return (struct group_choice){ 1, name_other_members(all->turn->arena, &needs->view->group),
				      0, NULL };
}
