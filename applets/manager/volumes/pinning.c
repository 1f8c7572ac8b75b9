/* Asks the state machine of a task's volumes (set/volume_set.h) where the task can start, and
 * chooses the node for new volumes. Implements pinning.h. */
#include "applets/manager/volumes/pinning.h"
#include <string.h>
#include "applets/manager/placement/placing.h"
#include "applets/manager/mounts/folder_origin.h"
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/volumes/private.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/placement/node_query.h"

static const struct volume *volume_at(const struct state *s, const struct list *volumes, uint32_t i)
{
	return state_find(s, OBJECT_VOLUME, LIST_AT(volumes, struct mounted, i)->id);
}

/* ---- a first home ---- */

/* The tasks that must run on one node with a new task, because their volumes connect them. A
 * service that was deployed at the same time may have no task yet. */
struct companions {
	/* the new task first, and then the tasks that must run with it */
	const struct task **tasks;
	uint32_t count;
	struct strings volumes;
	/* ids of the nodes that have one of `volumes`, or on which one will be created */
	struct strings anchors;
};

/* Adds t, unless it is only planned (it has no id) and another task of its service is listed. */
static void add_companion(struct arena *a, struct companions *p, const struct task *t)
{
	for (uint32_t i = 0; i < p->count; i++) {
		if (strcmp(p->tasks[i]->service_id, t->service_id) == 0 &&
		    (!*t->meta.id || strcmp(p->tasks[i]->meta.id, t->meta.id) == 0))
			return;
	}
	p->tasks = arena_grow(a, p->tasks, p->count, sizeof(struct task *));
	p->tasks[p->count++] = t;
}

static void add_shared_volume(struct pass *pass, struct companions *p, const struct task *t,
			      const struct mounted *m)
{
	const struct volume *v = state_find(pass->state, OBJECT_VOLUME, m->id);
	const struct list planned =
		m->is_of_slot ? (struct list){} : mount_users_tasks(pass, m->name);
	struct pinned_tasks it = {};
	const struct task *other;
	bool is_undecided = false;
	const struct volume_holder *h = holder_choose(pass->state, v, t, &is_undecided);
	const char *anchor = h ? h->node_id : nullptr;

	p->volumes = strings_with(pass->arena, &p->volumes, m->name);
	if (!h && (persistent_path(m->name) || volume_name_is_anonymous(m->name)))
		anchor = folder_origin_first_home(pass, state_service(pass->state, t->service_id),
						  v ? v : &(struct volume){ .name = m->name });
	if (anchor)
		p->anchors = strings_with(pass->arena, &p->anchors, anchor);
	while ((other = pinned_next(pass->arena, pass->state, m->id, &it)))
		add_companion(pass->arena, p, other);
	for (uint32_t i = 0; i < planned.count; i++)
		add_companion(pass->arena, p, *LIST_AT(&planned, const struct task *, i));
}

static struct companions find_companions(struct pass *pass, const struct task *t)
{
	struct companions p = { .count = 0 };

	add_companion(pass->arena, &p, t);
	for (uint32_t i = 0; i < p.count && p.volumes.count < SET_MEMBERS_MAX; i++) {
		const struct list all = pinned_volumes(pass->arena, pass->state, p.tasks[i]);

		for (uint32_t n = 0; n < all.count; n++) {
			if (!strings_have(&p.volumes, LIST_AT(&all, struct mounted, n)->name))
				add_shared_volume(pass, &p, p.tasks[i],
						  LIST_AT(&all, struct mounted, n));
		}
	}
	return p;
}

/* Rates how well a node suits volumes that have no data yet; a negative result rules it out. A
 * volume that was created by hand may have been filled since its node's last report. */
static int rate_for_volumes(const struct placing *all, const struct list *volumes,
			    const struct node *n)
{
	const struct state *s = all->turn->state;
	int rating = 1;

	for (uint32_t i = 0; i < volumes->count && !mounted_may_leave(s); i++) {
		const struct volume_holder *h = volume_holder(volume_at(s, volumes, i), n->meta.id);

		if (h && h->standing == HOLDER_DOOMED)
			return -1;
		if (h && h->standing == HOLDER_LEFT)
			rating = 0;
		else if (h && rating)
			rating = 2;
	}
	return rating;
}

/* Returns true if the task's folders should begin afresh on this node: its project lies there, and
 * they would displace no intact data. */
static bool is_beside_project(const struct state *s, const struct task *t,
			      const struct list *volumes, const struct node *n)
{
	if (!persistent_has_folders(t->spec.container_spec) ||
	    n != state_node(s, settings_of_service(&state_service(s, t->service_id)->spec).origin))
		return false;
	for (uint32_t i = 0; i < volumes->count; i++) {
		const struct volume_holder *h = volume_holder(volume_at(s, volumes, i), n->meta.id);

		if (h && h->is_seen && !h->is_empty && !h->err)
			return false;
	}
	return true;
}

/* Chooses the node for a task's new volumes. Prefers a node that fits all tasks which must run with
 * it, and then a host that has its other volumes. */
static struct candidate *choose_first_home(struct placing *all, const struct task *t,
					   const struct list *volumes)
{
	enum { BESIDE_PROJECT = 4, HAS_OTHERS = 8, FITS_OTHERS = 16 };
	const struct state *s = all->turn->state;
	const struct companions p = find_companions(all->turn, t);
	struct candidate *best = nullptr, *prepared = placing_find(all, t->move_to);
	int best_rating = 0, is_known = 0;

	for (uint32_t i = 0; i < volumes->count; i++)
		is_known |= volume_at(s, volumes, i) != nullptr;
	if (p.count == 1 && !is_known)
		return prepared && prepared->filter == FILTER_NONE ? prepared : placing_best(all);
	for (struct candidate *c = all->nodes; c < all->nodes + all->node_count; c++) {
		int rating =
			c->filter == FILTER_NONE ? rate_for_volumes(all, volumes, c->node) : -1;

		if (rating < 0)
			continue;
		rating += is_beside_project(s, t, volumes, c->node) ? BESIDE_PROJECT : 0;
		rating += strings_have(&p.anchors, c->node->meta.id) ? HAS_OTHERS : 0;
		rating += pinned_all_fit(s, p.tasks + 1, p.count - 1, c->node) ? FITS_OTHERS : 0;
		if (!best || rating > best_rating ||
		    (rating == best_rating && best != prepared &&
		     (c == prepared || placing_is_better(all, c, best)))) {
			best = c;
			best_rating = rating;
		}
	}
	all->looks += all->node_count;
	return best;
}

/* ---- placing a task ---- */

static struct set_result submit_for(struct set_store *store, struct set_event event,
				    const struct list *volumes, uint32_t i)
{
	event.volume = LIST_AT(volumes, struct mounted, i)->name;
	return set_store_submit(store, event);
}

/* Records in the task's volumes that it starts on the node `to`. Returns no node if a volume must
 * be emptied first, or after an internal error (set_faults.h). */
static struct pinning start_task(struct set_store *store, struct set_event event, struct task *t,
				 const struct list *volumes, struct candidate *to)
{
	const struct state *s = store->pass->state;
	const struct node *n = to->node;
	struct set_result last = {};
	int is_ready = 1;

	event.node_id = n->meta.id;
	event.kind = SET_FIRST_HOME;
	for (uint32_t i = 0; i < volumes->count && !last.fault; i++) {
		if (volume_home(volume_at(s, volumes, i)))
			continue;
		last = submit_for(store, event, volumes, i);
		is_ready &= !last.member->arrival;
	}
	event.kind = SET_START;
	for (uint32_t i = 0; i < volumes->count && is_ready && !last.fault; i++) {
		last = submit_for(store, event, volumes, i);
		if (n->description.transfer_port && persistent_name_is_valid(last.member->name) &&
		    !LIST_AT(volumes, struct mounted, i)->is_of_group)
			t->awaits_check = 1;
	}
	if (last.fault)
		return (struct pinning){ nullptr, last.fault, CAUSE_HOME_AWAITED };
	(void)set_store_write(store); /* with the task, in one transaction */
	return (struct pinning){ .node = is_ready ? to : nullptr };
}

/* Returns true if reconcile.c has checked the task's volumes, and those that move together with
 * them, since their last change; and if the transaction has room for them. */
static bool are_sets_checked(const struct volume_control *c, struct set_store *store,
			     struct set_event event, const struct list *volumes)
{
	for (uint32_t i = 0; i < volumes->count; i++) {
		event.volume = LIST_AT(volumes, struct mounted, i)->name;
		const struct volume_set *set = set_store_find(store, &event);

		for (uint32_t n = 0; set && n < set->count; n++) {
			if (map_find(&c->due, slice_of(set->members[n]->meta.id)))
				return false;
		}
		if (!set)
			return false;
	}
	return txn_has_room(store->pass->txn, (uint32_t)store->sets.count + 1);
}

static struct pinning keep_waiting(struct placing *all, const struct set_result *answer)
{
	const struct candidate *c =
		answer->target ? placing_find(all, answer->target->node_id) : nullptr;

	return (struct pinning){ nullptr, answer->wait,
				 CAUSE_HOME_AWAITED |
					 (answer->target ? placing_causes(c, c ? 1 : 0) : 0) };
}

/* Places a replacement task that only tests its node while the old task runs (a preflight). It does
 * not decide the node of its new folders, but the real replacement will. So the preflight must run
 * where these folders will be created, or the old task would stop in vain. `first` is the result
 * for a volume that already has a home node. */
static struct pinning place_staged_task(struct placing *all, const struct task *t,
					const struct list *volumes, const struct set_result *first,
					struct candidate *to)
{
	const struct state *s = all->turn->state;
	struct arena *a = all->turn->arena;

	for (uint32_t i = 0; i < volumes->count; i++) {
		const struct volume unknown = { .name = LIST_AT(volumes, struct mounted, i)->name };
		const struct volume *v =
			volume_at(s, volumes, i) ? volume_at(s, volumes, i) : &unknown;
		const char *origin =
			persistent_path(v->name) ?
				folder_origin_first_home(all->turn, state_service(s, t->service_id),
							 v) :
				nullptr;
		struct candidate *there = placing_find(all, origin);

		if (!there || there == to)
			continue;
		if (!first->target && there->filter == FILTER_NONE)
			return (struct pinning){ .node = there };
		const char *host = node_query_name(s, origin);
		const char *why = placing_explain(all, there, 1);

		if (first->target)
			why = arena_printf(a, "its volume %s is on %s; %s", first->member->name,
					   holder_hostname(s, first->target),
					   volume_advise_move(a, first->next->members,
							      first->next->count, first->member,
							      host));
		why = arena_printf(a, "it needs %s of %s: %s", persistent_path(v->name), host, why);
		return (struct pinning){ nullptr, why, CAUSE_HOME_AWAITED };
	}
	return (struct pinning){ .node = to };
}

static struct pinning place_task(struct set_store *store, struct set_event event,
				 struct placing *all, struct task *t, const struct list *volumes)
{
	struct set_result first = { .target = nullptr };

	for (uint32_t i = 0; i < volumes->count; i++) {
		const struct set_result answer = submit_for(store, event, volumes, i);

		if (answer.wait)
			return keep_waiting(all, &answer);
		first = first.target ? first : answer;
		event.beside = first.target ? &first : nullptr;
	}
	struct candidate *to = first.target ? placing_find(all, first.target->node_id) :
					      choose_first_home(all, t, volumes);

	if (to && to->filter == FILTER_NONE && t->replaces)
		return place_staged_task(all, t, volumes, &first, to);
	if (to && to->filter == FILTER_NONE)
		return start_task(store, event, t, volumes, to);
	if (!first.target)
		return (struct pinning){ nullptr, placing_explain(all, all->nodes, all->node_count),
					 placing_causes(all->nodes, all->node_count) };
	event.volume = first.member->name;
	event.unfit = placing_explain(all, to, 1);
	first = set_store_submit(store, event);
	return keep_waiting(all, &first);
}

/* Returns true if the volume's other services could run on that node, after their own updates. */
static bool suits_other_users(struct pass *pass, const struct volume *v, const struct task *t,
			      const struct node *n)
{
	struct pinned_tasks it = {};
	const struct task *other;

	while ((other = pinned_next(pass->arena, pass->state, v->meta.id, &it))) {
		const struct service *s = state_service(pass->state, other->service_id);
		const int state = s->update_status ? s->update_status->state : UPDATE_NONE;
		const int is_paused = state == UPDATE_PAUSED || state == UPDATE_ROLLBACK_PAUSED;

		if (strcmp(other->service_id, t->service_id) != 0 &&
		    !node_query_fits(pass->state, is_paused ? &other->spec : &s->spec.task_template,
				     n))
			return false;
	}
	return true;
}

static struct candidate *find_common_node(struct placing *all, const struct volume *v,
					  const struct task *t)
{
	struct candidate *best = nullptr;

	for (struct candidate *c = all->nodes; c < all->nodes + all->node_count; c++) {
		if (c->filter == FILTER_NONE && (!best || placing_is_better(all, c, best)) &&
		    suits_other_users(all->turn, v, t, c->node))
			best = c;
	}
	all->looks += all->node_count;
	return best;
}

/* Returns true if a move from `from` to `to` leaves none of these volumes on a third node. */
static bool unites_volumes(struct placing *all, const struct list *volumes,
			   const struct candidate *from, const struct candidate *to)
{
	for (uint32_t i = 0; i < volumes->count; i++) {
		const struct volume_holder *h =
			volume_home(volume_at(all->turn->state, volumes, i));

		if (h && placing_find(all, h->node_id) != from &&
		    placing_find(all, h->node_id) != to)
			return false;
	}
	return true;
}

/* Returns the node to which v would move by itself, or nullptr. */
static struct candidate *find_automatic_target(const struct placing *all, const struct volume *v)
{
	if (v->move && v->move->is_automatic)
		return placing_find(all, v->move->to);
	return v->copy ? placing_find(all, v->copy->peer) : nullptr;
}

/* How a volume will leave a node that cannot take the replacement task, once the old task has
 * stopped. */
enum next_home {
	NEXT_HOME_NONE,
	NEXT_HOME_OF_PROJECT, /* the volume moves with its whole project */
	/* the volume goes to the node with its copy, or to the target of an automatic move that has
	 * begun */
	NEXT_HOME_OF_COPY,
	NEXT_HOME_COMMON, /* the volume moves to a node that fits all its services */
};

static bool may_follow_copy(struct placing *all, const struct task *t, const struct list *volumes,
			    const struct volume *v, const struct candidate *home)
{
	const struct candidate *to = find_automatic_target(all, v);

	/* The volume stays unless its home node is being drained, or is unfit for the task. */
	if (home->node->spec.availability != AVAILABILITY_DRAIN && home->unfit == FILTER_NONE)
		return false;
	if (!to || to->filter != FILTER_NONE)
		return false;
	return suits_other_users(all->turn, v, t, to->node) &&
	       unites_volumes(all, volumes, home, to);
}

static enum next_home classify_next_home(struct placing *all, const struct task *t,
					 const struct list *volumes, const struct volume *v,
					 const struct candidate *home)
{
	const struct state *s = all->turn->state;

	if (v->move && t->move_to && slice_is(slice_of(v->move->to), t->move_to))
		return NEXT_HOME_OF_PROJECT;
	if (may_follow_copy(all, t, volumes, v, home))
		return NEXT_HOME_OF_COPY;
	/* Only a constraint or a platform sends a volume to any other node. */
	if (home->unfit != FILTER_CONSTRAINT && home->unfit != FILTER_PLATFORM)
		return NEXT_HOME_NONE;
	/* A volume without a copy or a second service does not move by itself: the operator must
	 * move it. */
	if (!v->copy && !pinned_has_other_service(s, v, t))
		return NEXT_HOME_NONE;
	/* The task will leave its data behind. */
	if (pinned_minds_no_data(s, t))
		return NEXT_HOME_NONE;
	return NEXT_HOME_COMMON;
}

/* A replacement task cannot run on the node that has its volumes. Returns another node for it if
 * the volumes will follow the task or stay behind once the old task has stopped; else nullptr. */
static struct candidate *foresee_next_home(struct placing *all, const struct task *t,
					   const struct list *volumes)
{
	const struct state *s = all->turn->state;

	for (uint32_t i = 0; i < volumes->count; i++) {
		const struct volume *v = volume_at(s, volumes, i);
		const struct candidate *home =
			volume_home(v) ? placing_find(all, volume_home(v)->node_id) : nullptr;

		if (!home)
			continue;
		switch (classify_next_home(all, t, volumes, v, home)) {
		case NEXT_HOME_NONE:
			break;
		case NEXT_HOME_OF_PROJECT:
			return placing_find(all, t->move_to);
		case NEXT_HOME_OF_COPY:
			return find_automatic_target(all, v);
		case NEXT_HOME_COMMON: {
			struct candidate *c = find_common_node(all, v, t);

			return c && unites_volumes(all, volumes, home, c) ? c : nullptr;
		}
		}
	}
	return pinned_minds_no_data(s, t) ? placing_best(all) : nullptr;
}

struct pinning pinning_place(struct volume_control *c, struct placing *all, struct task *t,
			     const struct list *volumes)
{
	struct set_event event = inventory_event(c, all->turn, SET_WAIT, nullptr);
	struct set_store store = { .pass = all->turn };
	struct pinning result = { .node = nullptr };

	event.task = t;
	if (are_sets_checked(c, &store, event, volumes))
		result = place_task(&store, event, all, t, volumes);
	set_store_done(&store);
	if (t->replaces && result.why)
		result.node = foresee_next_home(all, t, volumes);
	return result;
}

const char *pinning_find_slot_home(const struct service_pass *sc, const struct slot *slot)
{
	if (sc->data == DATA_NONE || slot->number == 0)
		return nullptr;
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *t = slot->tasks[i];

		if (t->running_at || t->status.state == TASK_COMPLETE)
			return t->node_id;
		if (t->home)
			return t->home;
		if (task_is_active(t) && task_occupies_node(t))
			return t->node_id; /* the task may start on this node at any moment */
	}
	return nullptr;
}

bool pinning_is_home_being_freed(const struct state *s, const struct task *t)
{
	struct state_tasks it;

	for (const struct task *o = state_node_tasks(s, t->home, &it); o;
	     o = state_tasks_next(&it)) {
		if (o->slot == t->slot && !task_is_active(o) && !o->replaces &&
		    task_occupies_node(o) && strcmp(o->service_id, t->service_id) == 0)
			return true;
	}
	return false;
}
