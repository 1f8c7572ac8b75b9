/* Keeps a failover copy of a set, the volumes that are copied together, on another node (the
 * "peer"). Implements the replication part of private.h.
 *
 * The problem. A new peer or a new volume in the set needs a new copy, which takes time and may
 * fail, and the node with the data (the "home") may be lost meanwhile. And a report about a copy
 * may arrive long after that copy was made.
 *
 * The design. Until the new copy is complete, each volume keeps the last complete copy as its
 * former copy, and a failover uses that. classify_report decides which reports are valid. */
#include "applets/manager/volumes/set/copy_peer.h"
#include "applets/manager/volumes/set/private.h"

/* ---- the folder, and copies that end ---- */

const char *replication_folder(const struct volume_set *set, const struct volume *v,
			       const struct volume_copy *copy)
{
	return copy == set->copy ? set->folder : v->former->folder;
}

/* Names the folder in which nodes store the volumes' copy, unless it has a name. The name differs
 * from all earlier ones, because no two folders of a volume are created at the same moment. */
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
		set->copy->is_final = false;
	for (uint32_t i = 0; i < set->count; i++) {
		if (set->members[i]->former)
			set->members[i]->former->copy.is_final = false;
	}
}

void replication_retire(struct set_step *x)
{
	const struct volume_set *set = x->set;

	for (uint32_t i = 0; set->copy && i < set->count; i++)
		set->members[i]->former = whole_copy_as_former(x->arena, x->state, set->members[i],
							       set->folder, set->names, set->copy);
}

void replication_begin_lineage(struct set_step *x, struct volume *v, uint64_t lineage)
{
	struct volume_copy *copy = x->set->copy;

	v->lineage = lineage;
	if (copy && copy->generation < lineage) {
		replication_retire(x);
		*copy = (struct volume_copy){ .peer = copy->peer };
	}
	if (v->former && v->former->copy.generation < lineage)
		v->former = nullptr;
}

void replication_drop(struct set_step *x, struct volume *v)
{
	operation_detach(x, v);
	/* v is now alone in x->set, so the volumes that were copied with it keep their copy. */
	SET_ASSERT(x, x->set->count == 1);
	x->set->copy = nullptr;
	v->former = nullptr;
}

/* Makes the volumes' next copy use a new folder, so that it does not replace the copy in the
 * current one. */
static void leave_folder(struct volume_set *set)
{
	if (set->folder)
		set->is_regrouped = true;
	set->folder = nullptr;
}

/* Returns true if a reachable host has data of v that includes everything in the copy. */
static bool is_copy_redundant(const struct state *s, const struct volume *v,
			      const struct volume_copy *copy)
{
	const struct volume_holder *all = v->holders.items;

	for (const struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (h->generation != copy->generation || h->step < copy->step)
			continue;
		if (!holder_is_lost(s, h) && !h->err)
			return true;
	}
	return false;
}

void replication_displace(struct set_step *x, struct volume *v)
{
	replication_retire(x);
	const struct volume_former *old = v->former;

	x->set->copy = nullptr;
	v->former = nullptr;
	/* The volumes that were copied with v keep the copy in the current folder as their previous
	 * copy, so their new copies need another folder. */
	if (x->set->count > 1)
		leave_folder(x->set);
	if (!old || !state_node(x->state, old->copy.peer))
		return;
	if (is_copy_redundant(x->state, v, &old->copy))
		return;
	v->displaced = arena_new(x->arena, sizeof(*v->displaced));
	*v->displaced = (struct volume_find){ old->copy.peer, old->folder,
					      .generation = old->copy.generation,
					      .copied_at = old->copy.copied_at };
	leave_folder(x->set);
}

/* ---- reports ---- */

enum report_kind {
	REPORT_IRRELEVANT,
	REPORT_FAILURE,
	REPORT_COPY, /* the node has a whole copy, but tasks may have written since */
	REPORT_FINAL_COPY, /* the node has a whole copy, and no task has run since */
};

/* Returns true if the report is not about a copy, but about the volume of the same name in the
 * node's own engine, such as its removal. */
static bool is_about_own_volume(const struct job_report *r, const struct volume *first)
{
	return strcmp(r->ticket, first->meta.id) == 0;
}

/* Classifies a report of a copy. is_move says that it comes from a move's target, and not from the
 * copy's node. */
static enum report_kind classify_report(const struct set_step *x, const struct job_report *r,
					bool is_move)
{
	const struct volume *first = x->set->members[0];
	/* A final copy is outdated if a task has been placed since it was made, which changes the
	 * ticket. */
	const bool is_overtaken =
		r->is_final && strcmp(r->ticket, job_reports_ticket(x->arena, first)) != 0;

	/* A move's target is ready only after the move's own first or final copy. Ignore a regular
	 * failover copy, so that the tasks do not stop too early. */
	if (is_move && !r->is_draft && !r->is_final)
		return REPORT_IRRELEVANT;
	if (r->causes)
		return is_overtaken ? REPORT_IRRELEVANT : REPORT_FAILURE;
	if (is_about_own_volume(r, first))
		return REPORT_IRRELEVANT;
	/* A final copy that a later task has outdated is still good for a failover, but a move
	 * needs a new one. */
	if (is_overtaken)
		return is_move ? REPORT_IRRELEVANT : REPORT_COPY;
	/* The copy is not final while a task may still write to the volumes, such as a task that is
	 * not pinned to them. */
	if (r->is_final)
		return members_writer(x) ? REPORT_COPY : REPORT_FINAL_COPY;
	return REPORT_COPY;
}

/* Raises the known version counter of the home node's data to that of the reported copy, which the
 * home must have had. r may be nullptr. */
static void learn_mark(struct set_step *x, const struct job_report *r)
{
	for (uint32_t i = 0; r && r->step && i < x->set->count; i++)
		members_raise_mark(x, x->set->members[i], r->generation, r->step);
}

/* Applies the report to `copy`, unless it is irrelevant. r may be nullptr. */
static void take_report(struct set_step *x, const struct job_report *r, struct volume_copy *copy)
{
	if (!r)
		return;
	const enum report_kind kind = classify_report(x, r, copy != x->set->copy);

	switch (kind) {
	case REPORT_IRRELEVANT:
		break;
	case REPORT_FAILURE:
		job_reports_apply(x->arena, r, false, copy);
		break;
	case REPORT_COPY:
	case REPORT_FINAL_COPY:
		if (!copy->is_final)
			copy->generation = r->generation;
		job_reports_apply(x->arena, r, kind == REPORT_FINAL_COPY, copy);
		break;
	}
}

void replication_take_reports(struct set_step *x, struct volume_copy *copy)
{
	const struct volume *first = x->set->members[0];
	const struct job_reports *all = x->event->reports;
	const struct job_report *r = job_reports_find(all, first, copy->peer);

	learn_mark(x, r);
	learn_mark(x, job_reports_find(all, first, members_home_id(x->set)));
	/* Only a move takes the report of a draft, the first copy to the move's target. A draft
	 * cannot be used for a failover. */
	if (copy != x->set->copy)
		take_report(x, job_reports_find_draft(all, first, copy->peer), copy);
	take_report(x, r, copy);
}

/* Returns true if a copy with that version counter (generation) is of the present content of all
 * these volumes. */
static bool continues_members(const struct volume_set *set, uint64_t generation)
{
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume *v = set->members[i];

		if (generation < v->lineage)
			return false;
		/* The volume is arriving on another home node, so the copy is not of its present
		 * content. */
		if (v->arrival && !volume_unpacks_import(v))
			return false;
	}
	return true;
}

/* Accepts the report of a first copy that arrives after an import has begun a new generation. */
static void take_late_report(struct set_step *x)
{
	const struct volume *first = x->set->members[0];
	struct volume_copy *copy = x->set->copy;

	if (!copy || copy->copied_at)
		return;
	/* If no import has begun a new generation, the normal handling of reports applies. */
	if (copy->generation == first->generation)
		return;
	const struct job_report *r =
		job_reports_get(x->event->reports, first->meta.id, copy->generation, copy->peer);

	if (!r || r->causes)
		return;
	if (is_about_own_volume(r, first))
		return;
	if (!continues_members(x->set, r->generation))
		return;
	learn_mark(x, r);
	job_reports_apply(x->arena, r, false, copy);
}

/* Returns true if the request of `volume copy` for v is met, or cannot be. copy may be nullptr. */
static bool is_request_over(const struct volume *v, const struct volume_copy *copy)
{
	if (!copy || copy->err)
		return true;
	return copy->is_final || copy->copied_at >= v->copy_wanted_at;
}

void replication_follow(struct set_step *x)
{
	take_late_report(x);
	if (x->set->operation.kind == OPERATION_UNPACK)
		return;
	/* Any task on the home outdates the copy, even if it is not pinned to the volume. */
	if (members_writer(x))
		replication_outdate(x->set);
	if (x->set->copy)
		replication_take_reports(x, x->set->copy);
	for (uint32_t i = 0; i < x->set->count; i++) {
		if (is_request_over(x->set->members[i], x->set->copy))
			x->set->members[i]->copy_wanted_at = 0;
	}
}

/* ---- the peer ---- */

static enum peer_room find_room(const struct set_step *x, const char *node_id)
{
	return job_reports_room(x->event->reports, x->set->members[0], node_id);
}

/* Returns true if the copy may stay on its node. `next` is a task that uses the copied volumes.
 * *wake_ns is set as by copy_peer_must_change. */
static bool may_keep_peer(const struct set_step *x, const struct task *next, int64_t *wake_ns)
{
	const struct volume_set *set = x->set;
	const char *peer = set->copy->peer;

	if (copy_peer_must_change(x->event->pass, &next->spec, set->policy.wait_ns, set->copy,
				  wake_ns))
		return false;
	/* A copy on the home would be lost with it. */
	if (strcmp(peer, members_home_id(set)) == 0)
		return false;
	if (find_room(x, peer) != ROOM_ENOUGH)
		return false;
	/* The copy's node can read the data, and may have to run the tasks, so it must meet their
	 * constraints. */
	return pinned_all_fit(x->state, set->tasks, set->policy.copier_count,
			      state_node(x->state, peer));
}

/* Chooses the copy's node among the nodes with at least that much room. If none fits, the copy
 * stays on its node if it can. */
static void choose_with_room(struct set_step *x, struct placing *all, const struct task *next,
			     enum peer_room least)
{
	struct volume_set *set = x->set;

	placing_group(all, next);
	for (struct candidate *c = all->nodes; c < all->nodes + all->node_count; c++) {
		if (find_room(x, c->node->meta.id) > least)
			c->filter = FILTER_CLOSED;
	}
	copy_peer_choose(all, members_home(x), set->tasks, set->policy.copier_count, set->copy);
}

static void choose_peer(struct set_step *x, const struct task *next)
{
	struct volume_set *set = x->set;
	const struct node *home = members_home(x);
	struct placing all;

	replication_retire(x);
	placing_init(&all, x->event->pass);
	choose_with_room(x, &all, next, ROOM_ENOUGH);
	/* A recent copy is worth having, even if the operator must make room for its failover. */
	if (!set->copy->peer || find_room(x, set->copy->peer) == ROOM_NONE)
		choose_with_room(x, &all, next, ROOM_FOR_COPY);
	/* No other node fits, so also accept a full node, which may get room later. */
	if (!set->copy->peer) {
		placing_group(&all, next);
		copy_peer_choose(&all, home, set->tasks, set->policy.copier_count, set->copy);
	}
	placing_done(&all);
}

static void keep_peer(struct set_step *x)
{
	const struct volume_set *set = x->set;
	struct task next = *set->tasks[0];
	int64_t wake_ns = 0;

	next.spec = *pinned_spec(x->state, &next);
	if (may_keep_peer(x, &next, &wake_ns))
		set_step_wake(x, wake_ns);
	else if (copy_peer_must_wait(x->event->pass, members_home(x), set->tasks,
				     set->policy.copier_count))
		x->result.wake_ns = x->wall_ns;
	else
		choose_peer(x, &next);
}

/* ---- the policy ---- */

/* Returns true if the home node has listed all of these volumes, and one of them is not empty. */
static bool has_data(const struct volume_set *set)
{
	bool is_filled = false;

	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume_holder *home = volume_home(set->members[i]);

		if (!home->is_seen)
			return false;
		if (!home->is_empty)
			is_filled = true;
	}
	return is_filled;
}

static bool wants_peer(const struct set_step *x)
{
	const struct volume_set *set = x->set;

	/* No service asks for copies. */
	if (!set->policy.every_ns)
		return false;
	if (set->task_count)
		return true;
	/* Volumes without a task need a node for their copy only until it has their last writes. */
	if (whole_copy_find(x->state, set->members[0], set->copy))
		return !set->copy || !set->copy->is_final;
	/* The volumes' first copy has begun, so let it finish. */
	if (set->copy)
		return true;
	return has_data(set) && !members_writer(x);
}

static bool is_in_use(const struct set_step *x)
{
	if (x->set->task_count)
		return true;
	for (uint32_t i = 0; i < x->set->count; i++) {
		if (members_own_user(x, x->set->members[i], members_home_id(x->set)))
			return true;
	}
	return false;
}

/* Returns true if the user has switched the copies off, so that all of them end. */
static bool are_copies_unwanted(const struct set_step *x)
{
	if (x->set->policy.every_ns)
		return false;
	/* Keep the copies while the home node does not answer, because it may be about to fail. */
	if (members_home(x)->status.state != NODE_READY)
		return false;
	/* A volume that no service uses keeps its last copy, because no service's label could ask
	 * for copies. */
	return is_in_use(x);
}

static bool is_former_copy_spent(const struct set_step *x, const struct volume_former *former)
{
	const struct volume_copy *copy = x->set->copy;

	if (!state_node(x->state, former->copy.peer))
		return true;
	/* Only a complete copy on another host than the home replaces the former copy. */
	if (!copy || !copy->copied_at)
		return false;
	return !slice_is(slice_of(copy->peer), members_home_id(x->set));
}

void replication_keep(struct set_step *x)
{
	struct volume_set *set = x->set;

	SET_ASSERT(x, members_home(x));
	set->lost_at = 0;
	if (are_copies_unwanted(x)) {
		set->copy = nullptr;
		for (uint32_t i = 0; i < set->count; i++)
			set->members[i]->former = nullptr;
		return;
	}
	/* The node with the last copy was removed, and no service asks for another copy. */
	if (set->copy && !set->policy.every_ns && !state_node(x->state, set->copy->peer))
		set->copy = nullptr;
	if (!set->copy && wants_peer(x))
		set->copy = arena_new(x->arena, sizeof(*set->copy));
	if (set->copy) {
		replication_need_folder(x);
		if (members_home(x)->status.state == NODE_READY && wants_peer(x))
			keep_peer(x);
	}
	for (uint32_t i = 0; i < set->count; i++) {
		struct volume *v = set->members[i];

		if (v->former && is_former_copy_spent(x, v->former))
			v->former = nullptr;
	}
}
