/* A set's copy on a peer. Implements the copies part of private.h.
 *
 * A new peer or a new member needs a new copy, which takes time and may fail. Until it is whole,
 * each member keeps the last whole copy as its former copy, and a failover uses that. */
#include "applets/manager/volumes/set/copy_peer.h"
#include "applets/manager/volumes/set/private.h"

const char *replication_folder(const struct volume_set *set, const struct volume *v,
			       const struct volume_copy *copy)
{
	return copy == set->copy ? set->folder : v->former->folder;
}

/* The name differs from all earlier ones: no two folders of a volume begin at one moment. */
void replication_need_folder(struct set_step *x)
{
	if (x->set->folder)
		return;
	char *id = arena_new(x->arena, ID_LEN + 1);

	volume_id(arena_printf(x->arena, "%s %jd %ju", x->set->members[0]->name, x->wall_ns,
			       x->state->applied),
		  id);
	x->set->folder = id;
}

void replication_outdate(struct volume_set *set)
{
	if (set->copy)
		set->copy->is_final = 0;
	for (uint32_t i = 0; i < set->count; i++) {
		if (set->members[i]->former)
			set->members[i]->former->copy.is_final = 0;
	}
}

void replication_retire(struct set_step *x)
{
	const struct volume_set *set = x->set;

	for (uint32_t i = 0; set->copy && i < set->count; i++)
		set->members[i]->former = whole_copy_as_former(x->arena, x->state, set->members[i],
							       set->folder, set->names, set->copy);
}

void replication_begin_line(struct set_step *x, struct volume *v, uint64_t line)
{
	struct volume_copy *copy = x->set->copy;

	v->line = line;
	if (copy && copy->generation < line) {
		replication_retire(x);
		*copy = (struct volume_copy){ .peer = copy->peer };
	}
	if (v->former && v->former->copy.generation < line)
		v->former = NULL;
}

void replication_drop(struct set_step *x, struct volume *v)
{
	operation_detach(x, v);
	x->set->copy = NULL;
	v->former = NULL;
}

/* No new copy may replace the copy in the set's folder. */
static void leave_folder(struct volume_set *set)
{
	set->is_regrouped |= set->folder != NULL;
	set->folder = NULL;
}

void replication_displace(struct set_step *x, struct volume *v)
{
	const struct volume_holder *all = v->holders.items;

	replication_retire(x);
	const struct volume_former *old = v->former;

	x->set->copy = NULL;
	v->former = NULL;
	if (x->set->count > 1)
		leave_folder(x->set);
	if (!old || !state_node(x->state, old->copy.peer))
		return;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].generation == old->copy.generation && all[i].step >= old->copy.step &&
		    !holder_is_lost(x->state, &all[i]) && !all[i].err)
			return;
	}
	v->displaced = arena_new(x->arena, sizeof(*v->displaced));
	*v->displaced = (struct volume_find){ old->copy.peer, old->folder,
					      .generation = old->copy.generation,
					      .copied_at = old->copy.copied_at };
	leave_folder(x->set);
}

/* A copy's step shows that the home has had that mark. r may be NULL. */
static void learn_mark(struct volume_set *set, const struct job_report *r)
{
	for (uint32_t i = 0; r && r->step && i < set->count; i++)
		members_raise_mark(set->members[i], r->generation, r->step);
}

void replication_take_reports(struct set_step *x, struct volume_copy *copy)
{
	const struct volume *first = x->set->members[0];
	const char *home = members_home_id(x->set);
	const struct job_report *r = job_reports_find(x->event->reports, first, copy->peer);

	learn_mark(x->set, r);
	learn_mark(x->set, job_reports_find(x->event->reports, first, home));
	if (!r)
		return;
	/* A task has been placed since that last copy, which is still good for a failover. */
	const int is_overtaken =
		r->is_final && strcmp(r->ticket, job_reports_ticket(x->arena, first)) != 0;

	if (is_overtaken && (r->causes || copy != x->set->copy))
		return;
	if (!r->causes && strcmp(r->ticket, first->meta.id) == 0)
		return; /* the peer has removed its own volume of that name */
	/* A draft is no copy, and after a copy the target is not ready for the tasks' stop. */
	if (!r->causes && !r->is_final && r->is_draft != (copy != x->set->copy))
		return;
	if (!r->causes && !copy->is_final)
		copy->generation = r->generation;
	job_reports_apply(x->arena, r, r->is_final && !is_overtaken && !members_writer(x), copy);
}

/* Counts a first copy whose report the generation of an import has overtaken. */
static void take_late_report(struct set_step *x)
{
	const struct volume *first = x->set->members[0];
	struct volume_copy *copy = x->set->copy;

	if (!copy || copy->copied_at || copy->generation == first->generation)
		return;
	const struct job_report *r =
		job_reports_get(x->event->reports, first->meta.id, copy->generation, copy->peer);

	if (!r || r->causes || r->is_draft || strcmp(r->ticket, first->meta.id) == 0)
		return;
	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *v = x->set->members[i];

		if (r->generation < v->line || (v->arrival && !volume_unpacks_import(v)))
			return;
	}
	learn_mark(x->set, r);
	job_reports_apply(x->arena, r, 0, copy);
}

void replication_follow(struct set_step *x)
{
	take_late_report(x);
	if (x->set->operation.kind == OPERATION_UNPACK)
		return;
	if (members_writer(x)) /* also a task that does not follow the volume */
		replication_outdate(x->set);
	if (x->set->copy)
		replication_take_reports(x, x->set->copy);
	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume_copy *copy = x->set->copy;
		struct volume *v = x->set->members[i];

		if (!copy || copy->err || copy->is_final || copy->copied_at >= v->copy_wanted_at)
			v->copy_wanted_at = 0;
	}
}

/* A peer reads the data, and may have to run the first `count` tasks. */
static void keep_peer(struct set_step *x, const struct node *home, uint32_t count)
{
	struct volume_set *set = x->set;
	const struct volume *first = set->members[0];
	const char *peer = set->copy->peer;
	struct task next = *set->tasks[0];
	int64_t wake_ns = 0;
	struct placing all;

	next.spec = *pinned_spec(x->state, &next);
	if (!copy_peer_must_change(x->event->turn, &next.spec, set->policy.wait_ns, set->copy,
				   &wake_ns) &&
	    strcmp(peer, home->meta.id) != 0 &&
	    !job_reports_is_full(x->event->reports, first, peer) &&
	    pinned_all_fit(x->state, set->tasks, count, state_node(x->state, peer))) {
		(void)members_is_due(x, wake_ns); /* only for the next check */
		return;
	}
	if (copy_peer_must_wait(x->event->turn, home, set->tasks, count)) {
		x->result.wake_ns = x->wall_ns;
		return;
	}
	replication_retire(x);
	placing_init(&all, x->event->turn);
	placing_group(&all, &next);
	for (struct candidate *c = all.nodes; c < all.nodes + all.node_count; c++) {
		if (job_reports_is_full(x->event->reports, first, c->node->meta.id) ||
		    members_too_new(x, c->node->meta.id))
			c->filter = FILTER_CLOSED;
	}
	copy_peer_choose(&all, home, set->tasks, count, set->copy);
	if (!set->copy->peer) { /* a full node may get room, and an old one its upgrade */
		placing_group(&all, &next);
		copy_peer_choose(&all, home, set->tasks, count, set->copy);
	}
	placing_done(&all);
}

static int has_data(const struct volume_set *set)
{
	uint32_t seen = 0, filled = 0;

	for (uint32_t i = 0; i < set->count; i++) {
		seen += volume_home(set->members[i])->is_seen != 0;
		filled += !volume_home(set->members[i])->is_empty;
	}
	return seen == set->count && filled;
}

/* A stopped set needs a peer only for the copy of its last writes. */
static int wants_peer(const struct set_step *x)
{
	const struct volume_set *set = x->set;

	if (!set->policy.every_ns || set->task_count)
		return set->policy.every_ns != 0;
	if (!whole_copy_find(x->state, set->members[0], set->copy))
		return set->copy || (has_data(set) && !members_writer(x));
	return !(set->copy && set->copy->is_final);
}

static int is_in_use(const struct set_step *x)
{
	for (uint32_t i = 0; i < x->set->count && !x->set->task_count; i++) {
		if (members_own_user(x, x->set->members[i], members_home_id(x->set)))
			return 1;
	}
	return x->set->task_count != 0;
}

void replication_keep(struct set_step *x)
{
	struct volume_set *set = x->set;
	const struct node *home = members_home(x);
	const int is_ready = home->status.state == NODE_READY;
	const int is_unwanted = is_ready && !set->policy.every_ns && is_in_use(x);

	set->lost_at = 0;
	if (is_unwanted ||
	    (set->copy && !set->policy.every_ns && !state_node(x->state, set->copy->peer)))
		set->copy = NULL;
	else if (!set->copy && wants_peer(x))
		set->copy = arena_new(x->arena, sizeof(*set->copy));
	if (set->copy) {
		replication_need_folder(x);
		if (is_ready && wants_peer(x))
			keep_peer(x, home, set->policy.copier_count);
	}
	for (uint32_t i = 0; i < set->count; i++) {
		struct volume *v = set->members[i];

		if (is_unwanted || (v->former && !state_node(x->state, v->former->copy.peer)) ||
		    (set->copy && set->copy->copied_at &&
		     !slice_is(slice_of(set->copy->peer), home->meta.id)))
			v->former = NULL;
	}
}
