/* Gives a bound task the node of its data, or says why it waits and what the operator can do.
 * Implements pinning.h. */
#include "applets/manager/volumes/pinning.h"
#include "applets/manager/volumes/private.h"
#include <string.h>

#define FORGET "give up the data with 'swarmbox volume forget %s'"
#define MOVE   "run 'swarmbox volume move %s NODE'"

static const struct volume *volume_at(const struct state *s, const struct list *volumes, uint32_t i)
{
	return state_find(s, OBJECT_VOLUME, LIST_AT(volumes, struct mounted, i)->id);
}

static struct pinning keep_waiting(const char *why)
{
	return (struct pinning){ NULL, why, CAUSE_HOME_AWAITED };
}

static const char *advise_return(const struct pass *turn, const char *node_id)
{
	const struct node *n = state_node(turn->state, node_id);
	const int64_t ends_s = n ? n->description.cert_ends_s : 0;

	if (ends_s > 0 && ends_s < (turn->wall_ns - turn->ahead_ns) / SECOND_NS)
		return "run 'swarmbox join' there, as its certificate has expired";
	return "start it";
}

static const char *explain_lost(struct placing *all, const struct task *t, const struct volume *v,
				const struct volume_holder *h, int is_removed)
{
	struct pass *turn = all->turn;
	const struct settings set =
		settings_of_service(&state_service(turn->state, t->service_id)->spec);
	const char *more = NULL;
	char wait[TIME_TEXT_MAX];
	int64_t until_ns = 0;

	if (v->copy && h == volume_home(v)) {
		more = moves_forbid_failover(turn, v, &set, &until_ns);
		more = more || !v->err ? more : v->err;
	} else if (set.volume_wait_ns >= 0 || (mounted_may_leave(turn->state) && !is_removed)) {
		duration_format(set.volume_wait_ns >= 0 ? set.volume_wait_ns : HOME_WAIT_NS, wait);
		more = arena_printf(turn->arena, "has %s to return", wait);
	}
	if (bound_is_up(turn->state, h->node_id))
		return arena_printf(turn->arena, "that node %s%s%s; %s", h->err,
				    more ? ", and " : "", more ? more : "",
				    bound_ways_out(turn->arena, turn->state, v, h));
	return arena_printf(
		turn->arena, "that node %s%s%s; %s, or %s", is_removed ? "was removed" : "is down",
		more ? ", and " : "", more ? more : "",
		is_removed ? "let its host join again" : advise_return(turn, h->node_id),
		bound_last_resort(turn->arena, turn->state, v, h));
}

/* The holder's node cannot take the task. c: that node; NULL if it was removed. */
static struct pinning explain_holder(struct placing *all, const struct task *t,
				     const struct volume *v, const struct volume_holder *h,
				     const struct candidate *c)
{
	struct arena *a = all->turn->arena;
	const char *why;

	if (!c || c->node->status.state == NODE_DOWN || volume_is_missing(h))
		why = explain_lost(all, t, v, h, !c);
	else if (c->node->spec.availability != AVAILABILITY_ACTIVE)
		why = arena_printf(a, "that node is %s; activate it, or " MOVE,
				   c->node->spec.availability == AVAILABILITY_DRAIN ? "drained" :
										      "paused",
				   v->name);
	else if (c->node->status.state != NODE_READY)
		why = "that node's engine does not answer";
	else
		why = arena_printf(a, "%s; change that, or " MOVE, placing_explain(all, c, 1),
				   v->name);
	/* The swarm tries that move again by itself, so its failure is why the task still waits. */
	if (c && c->node->status.state != NODE_DOWN && !h->err && v->copy && v->err)
		why = arena_printf(a, "%s (%s)", why, v->err);
	return (struct pinning){ NULL,
				 arena_printf(a, MOUNTS_AWAITED "%s: %s",
					      bound_host(all->turn->state, h), why),
				 CAUSE_HOME_AWAITED | placing_causes(c, c ? 1 : 0) };
}

/* Returns what happens to the volume that a task must wait for, or NULL. */
static const char *explain_change(const struct pass *turn, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const struct node *n = home ? state_node(turn->state, home->node_id) : NULL;
	const char *err = v && v->move ? v->move->copy.err : v ? v->err : NULL, *what;

	if (!v || !n || n->status.state == NODE_DOWN)
		return NULL;
	if (v->move)
		what = arena_printf(
			turn->arena, "copied to %s",
			bound_host(turn->state, &(struct volume_holder){ .node_id = v->move->to }));
	else if (v->import)
		what = "imported";
	else if (v->arrival && node_level(n) >= VOLUMES_LEVEL)
		what = arena_printf(turn->arena, "%s on %s",
				    v->arrival->folder ? "restored" : "emptied",
				    bound_host(turn->state, home));
	else
		return NULL;
	/* Nothing can undo this arrival, so the swarm tries it again without end. */
	if (err && v->arrival && v->arrival->folder && !v->arrival->from && !v->import)
		err = arena_printf(turn->arena, "%s; wait, or " FORGET, err, v->name);
	return arena_printf(turn->arena, "its volume is being %s%s%s", what, err ? ": " : "",
			    err ? err : "");
}

static const char *explain_inventory(const struct pass *turn, const struct node *n)
{
	const char *host =
		bound_host(turn->state, &(struct volume_holder){ .node_id = n->meta.id });

	if (n->status.state != NODE_DOWN)
		return arena_printf(turn->arena, "%s has yet to say which volumes it holds", host);
	return arena_printf(
		turn->arena,
		"the managers were restored, and %s, which is down, may have newer data "
		"of its volume: start it, or run 'swarmbox node rm %s'",
		host, n->meta.id);
}

/* Returns how well a node suits volumes that have no data yet; less than 0: not at all. A volume
 * that was created by hand may have filled since its node's last report. */
static int rate_for_volumes(const struct placing *all, const struct list *volumes,
			    const struct node *n)
{
	const struct state *s = all->turn->state;
	int rating = 1;

	for (uint32_t i = 0; i < volumes->count && !mounted_may_leave(s); i++) {
		const struct volume_holder *h = volume_holder(volume_at(s, volumes, i), n->meta.id);

		if (h && (h->standing == HOLDER_DOOMED ||
			  (h->standing == HOLDER_LEFT && node_level(n) < VOLUMES_LEVEL)))
			return -1;
		if (h && h->standing == HOLDER_LEFT)
			rating = 0;
		else if (h && rating)
			rating = 2;
	}
	return rating;
}

/* Returns the specs of those who share the volumes with t: const struct task_spec *. A service that
 * was deployed together with t's may have no task yet. */
static struct list find_other_specs(struct pass *turn, const struct task *t,
				    const struct list *volumes)
{
	const struct state *s = turn->state;
	const struct task_spec **all = NULL;
	uint32_t count = 0;

	for (uint32_t i = 0; i < volumes->count; i++) {
		const struct mounted *m = LIST_AT(volumes, struct mounted, i);
		struct bound_tasks it = { 0 };
		const struct task *o;

		while ((o = bound_next(turn->arena, s, m->id, &it))) {
			all = arena_grow(turn->arena, all, count, sizeof(*all));
			all[count] = origins_spec(turn, &o->spec);
			count += strcmp(o->meta.id, t->meta.id) != 0;
		}
		for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e && !m->is_of_slot;
		     e = map_next(e)) {
			const struct service *other = state_entry(e);
			const struct task_spec *spec =
				origins_spec(turn, &other->spec.task_template);
			const struct placement *p = spec->placement;

			if (!p || !p->constraints.count ||
			    strcmp(other->meta.id, t->service_id) == 0 ||
			    !mounted_by_service(turn->arena, other, m->name, NULL) ||
			    !mounted_is_bound(s, &other->spec, m))
				continue;
			all = arena_grow(turn->arena, all, count, sizeof(*all));
			all[count++] = spec;
		}
	}
	return (struct list){ all, count };
}

struct place {
	const struct volume *volume;
	const struct volume_holder *holder;
};

/* Why the command would refuse to move a set. */
struct hindrance {
	const char *question; /* the operator must first choose a member's data */
	const struct volume *barred; /* the target has other data of this member's name */
	int is_unfit; /* the target fails the constraints of a user */
};

static struct hindrance find_hindrance(struct pass *turn, const struct task *t,
				       const struct volume *v, const struct volume_holder *to)
{
	const struct state *s = turn->state;
	const struct node *n = state_node(s, to->node_id);
	struct hindrance found = { .is_unfit = !bound_fits(s, &t->spec, n) };

	for (uint32_t i = 0; i <= v->set.count; i++) {
		const struct volume *one = i ? state_volume(s, v->set.items[i - 1]) : v;
		const struct volume_holder *h = volume_holder(one, to->node_id);
		struct mounted m = { .name = one ? one->name : NULL };
		struct list specs;

		if (!one || (i && one == v))
			continue;
		found.question =
			found.question ? found.question : bound_question(turn->arena, s, one);
		if (!found.question && volume_is_missing(volume_home(one)))
			found.question =
				bound_explain_missing(turn->arena, s, one, volume_home(one));
		if (!found.barred && h != volume_home(one) && bound_bars_move(s, one, h))
			found.barred = one;
		volume_id(one->name, m.id);
		specs = find_other_specs(turn, t, &(struct list){ &m, 1 });
		for (uint32_t o = 0; o < specs.count; o++)
			found.is_unfit |=
				!bound_fits(s, *LIST_AT(&specs, const struct task_spec *, o), n);
	}
	return found;
}

/* Two volumes of a task are on different hosts. Names the move that is easier to make, and what
 * must come before it. */
static const char *explain_apart(struct pass *turn, const struct task *t, struct place stays,
				 struct place moves)
{
	const struct state *s = turn->state;
	const struct hindrance there = find_hindrance(turn, t, moves.volume, stays.holder);
	const struct hindrance back = find_hindrance(turn, t, stays.volume, moves.holder);
	const char *host = bound_host(s, stays.holder), *first = "";

	if (there.is_unfit != back.is_unfit ? there.is_unfit : there.barred && !back.barred)
		return explain_apart(turn, t, moves, stays);
	if (there.question)
		return there.question;
	if (there.barred)
		first = arena_printf(turn->arena,
				     "give up the other data on %s with 'swarmbox volume forget %s "
				     "--node %s', then ",
				     host, there.barred->name, host);
	return arena_printf(turn->arena, MOUNTS_AWAITED "%s, but its volume %s is on %s: %s" MOVE,
			    host, moves.volume->name, bound_host(s, moves.holder), first,
			    moves.volume->name);
}

/* Returns 1 if the task's folders should begin afresh on this node: its project lies there, and
 * they would displace no intact data. */
static int is_beside_project(const struct state *s, const struct task *t,
			     const struct list *volumes, const struct node *n)
{
	if (!kept_has_folders(t->spec.container_spec) ||
	    n != state_node(s, settings_of_service(&state_service(s, t->service_id)->spec).origin))
		return 0;
	for (uint32_t i = 0; i < volumes->count; i++) {
		const struct volume_holder *h = volume_holder(volume_at(s, volumes, i), n->meta.id);

		if (h && h->is_seen && !h->is_empty && !h->err)
			return 0;
	}
	return 1;
}

/* Prefers a node that fits the other users of these volumes, too. */
static struct candidate *choose_first_home(struct placing *all, const struct task *t,
					   const struct list *volumes)
{
	enum { BESIDE_PROJECT = 4, FITS_OTHERS = 8 };
	const struct state *s = all->turn->state;
	const struct list specs = find_other_specs(all->turn, t, volumes);
	const struct task_spec *const *others = specs.items;
	const uint32_t count = specs.count;
	struct candidate *best = NULL;
	int best_rating = 0, is_known = 0;

	for (uint32_t i = 0; i < volumes->count; i++)
		is_known |= volume_at(s, volumes, i) != NULL;
	if (!count && !is_known)
		return placing_best(all);
	for (struct candidate *c = all->nodes; c < all->nodes + all->node_count; c++) {
		int rating =
			c->filter == FILTER_NONE ? rate_for_volumes(all, volumes, c->node) : -1;
		uint32_t fit = 0;

		while (rating >= 0 && fit < count && bound_fits(s, others[fit], c->node))
			fit++;
		if (rating >= 0 && is_beside_project(s, t, volumes, c->node))
			rating += BESIDE_PROJECT;
		rating += rating >= 0 && fit == count ? FITS_OTHERS : 0;
		if (rating >= 0 && (!best || rating > best_rating ||
				    (rating == best_rating && placing_is_better(all, c, best)))) {
			best = c;
			best_rating = rating;
		}
	}
	all->looks += all->node_count;
	return best;
}

/* Makes the node the home of the volumes that have none. Returns 1 if one must be emptied first. */
static int settle_volumes(struct volume_control *c, struct edits *e, const struct list *volumes,
			  const struct node *n)
{
	uint64_t next = 0;
	int must_wait = 0;

	for (uint32_t i = 0; i < volumes->count; i++)
		next = edits_next_generation(
			e->turn, edits_volume(e, LIST_AT(volumes, struct mounted, i)->name), next);
	for (uint32_t i = 0; i < volumes->count; i++) {
		struct volume *v = edits_volume(e, LIST_AT(volumes, struct mounted, i)->name);
		const struct volume_holder *h = volume_holder(v, n->meta.id);

		if (volume_home(v))
			continue;
		if (h && h->standing >= HOLDER_LEFT && node_level(n) >= VOLUMES_LEVEL &&
		    !mounted_may_leave(e->turn->state)) {
			edits_arrive(e->turn, v, NULL, 0);
			must_wait = 1;
		}
		edits_set_home(e->turn, v, n->meta.id);
		edits_begin(v, next);
		v->era = c->era;
	}
	return must_wait;
}

/* A task whose label spares the question may begin on an empty home beside data that was found. */
static void note_ignored_data(struct pass *turn, struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	if (home->is_seen ? !home->is_empty : home->generation != 0)
		return;
	for (uint32_t i = 0; i < v->holders.count && !v->loss; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (!volume_is_rival(h))
			continue;
		v->loss = arena_new(turn->arena, sizeof(*v->loss));
		*v->loss = (struct volume_loss){ LOSS_WAITED, turn->wall_ns,
						 bound_host(turn->state, h), 0 };
	}
}

/* A node of level 1 unpacks an arrival only for a task with a copy. v may have lost its copy since,
 * with the label or in a new set. Such a task also waits until no other uses the volume. */
static struct volume_copy *copy_for_first_level(struct pass *turn, const struct task *t,
						const struct volume *v)
{
	struct volume_copy *copy = t->copy ? t->copy : bound_copy(turn->arena, turn->state, t);

	if (!v->arrival || !v->arrival->folder)
		return bound_is_in_use(turn->state, v) ? t->copy : copy;
	copy = copy ? copy : arena_new(turn->arena, sizeof(*copy));
	copy->generation = v->generation;
	copy->restores = v->arrival->generation;
	return copy;
}

static struct pinning assign_volumes(struct volume_control *c, struct placing *all, struct task *t,
				     const struct list *volumes, struct candidate *to)
{
	const struct node *n = to->node;
	struct pass *turn = all->turn;
	struct edits e;
	int must_wait;

	edits_init(&e, turn);
	must_wait = settle_volumes(c, &e, volumes, n);
	t->copy = NULL;
	for (uint32_t i = 0; i < volumes->count && !must_wait; i++) {
		struct volume *v = edits_volume(&e, LIST_AT(volumes, struct mounted, i)->name);

		if (strcmp(volume_home(v)->node_id, n->meta.id) != 0)
			continue;
		v->turn = turn->state->applied;
		if (node_level(n) >= VOLUMES_LEVEL && bound_minds_no_data(turn->state, t))
			note_ignored_data(turn, v);
		if (v->copy)
			v->copy->is_final = 0;
		if (node_level(n) < VOLUMES_LEVEL)
			t->copy = copy_for_first_level(turn, t, v);
		else if (n->description.transfer_port &&
			 bound_is_listed(turn->state, v->name, n->meta.id) &&
			 !LIST_AT(volumes, struct mounted, i)->is_of_group)
			t->awaits_check = 1;
	}
	edits_write(&e);
	return (struct pinning){ .node = must_wait ? NULL : to };
}

/* Returns 1 if reconcile.c has yet to look at one of the volumes, or the pass has changed it. */
static int is_unsettled(const struct volume_control *c, const struct pass *turn,
			const struct list *volumes)
{
	for (uint32_t i = 0; i < volumes->count; i++) {
		const char *id = LIST_AT(volumes, struct mounted, i)->id;

		if (map_find(&c->due, slice_of(id)) || txn_touches(turn->txn, OBJECT_VOLUME, id))
			return 1;
	}
	return 0;
}

struct pinning pinning_place(struct volume_control *c, struct placing *all, struct task *t,
			     const struct list *volumes)
{
	struct pass *turn = all->turn;
	const struct volume_holder *target = NULL;
	const struct volume *of_target = NULL;
	const struct volume_arrival *arrival = NULL; /* at a node of level 1 */
	struct candidate *to;

	if (is_unsettled(c, turn, volumes) || !txn_has_room(turn->txn, volumes->count + 1))
		return (struct pinning){ .node = NULL };
	for (uint32_t i = 0; i < volumes->count; i++) {
		const struct volume *v = volume_at(turn->state, volumes, i);
		const char *why = explain_change(turn, v);
		int is_open;
		const struct volume_holder *h = bound_target(turn->state, v, t, &is_open);

		if ((!volume_home(v) || v->era != c->era) && inventory_awaited(c, turn))
			return keep_waiting(explain_inventory(turn, inventory_awaited(c, turn)));
		if (why || is_open)
			return keep_waiting(why ? why :
						  bound_question(turn->arena, turn->state, v));
		if (h && (!bound_is_up(turn->state, h->node_id) || volume_is_missing(h)))
			return explain_holder(all, t, v, h, placing_find(all, h->node_id));
		if (h && target && strcmp(h->node_id, target->node_id) != 0)
			return keep_waiting(explain_apart(turn, t,
							  (struct place){ of_target, target },
							  (struct place){ v, h }));
		if (h && v->arrival && arrival &&
		    !slice_equal(slice_of(v->arrival->folder), slice_of(arrival->folder)))
			return keep_waiting("its node needs a newer swarmbox to unpack two copies");
		arrival = h && v->arrival ? v->arrival : arrival;
		if (h && !target) {
			target = h;
			of_target = v;
		}
	}
	to = target ? placing_find(all, target->node_id) : choose_first_home(all, t, volumes);
	if (to && to->filter == FILTER_NONE)
		return assign_volumes(c, all, t, volumes, to);
	if (target)
		return explain_holder(all, t, of_target, target, to);
	return (struct pinning){ NULL, placing_explain(all, all->nodes, all->node_count),
				 placing_causes(all->nodes, all->node_count) };
}

const char *home_of_slot(const struct service_pass *sc, const struct slot *slot)
{
	const struct strings *homes = &sc->service->homes;

	if (sc->data == DATA_NONE || slot->number == 0)
		return NULL;
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *t = slot->tasks[i];

		if (t->running_at || t->status.state == TASK_COMPLETE)
			return t->node_id;
		if (copies_move_has_failed(t))
			return t->copy->peer;
		if (t->home)
			return t->home;
		if (task_is_active(t) && task_occupies_node(t))
			return t->node_id; /* it may start at any moment */
	}
	if (slot->number <= homes->count && *homes->items[slot->number - 1])
		return homes->items[slot->number - 1];
	return labels_get(
		&state_cluster(sc->turn->state)->homes,
		arena_printf(sc->turn->arena, "%s.%ju", sc->service->spec.name, slot->number));
}

int home_is_being_freed(const struct state *s, const struct task *t)
{
	struct state_tasks it;

	for (const struct task *o = state_node_tasks(s, t->home, &it); o;
	     o = state_tasks_next(&it)) {
		if (o->slot == t->slot && !task_is_active(o) && task_occupies_node(o) &&
		    strcmp(o->service_id, t->service_id) == 0)
			return 1;
	}
	return 0;
}
