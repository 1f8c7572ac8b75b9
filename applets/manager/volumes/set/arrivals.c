/* The operation UNPACK: the home gets its content before a task starts. Implements the arrivals
 * part of private.h. All members end together, so that all can return to their former home. */
#include "applets/manager/volumes/set/private.h"

void arrivals_hand_over(struct set_step *x, const char *folder, struct volume_copy copy)
{
	const char *from = members_home_id(x->set);
	const int cause = node_query_is_up(x->state, from) ? LOSS_VANISHED : LOSS_FAILOVER;

	SET_ASSERT(x, copy.peer && (copy.is_final || members_are_lost(x)));
	for (uint32_t i = 0; i < x->set->count; i++) {
		struct volume *v = x->set->members[i];

		operation_unpack(x, v,
				 (struct volume_arrival){ folder, copy.generation, copy.step, from,
							  v->loss });
		if (!copy.is_final)
			members_note_loss(x, v, cause, copy.copied_at);
		members_set_home(x, v, copy.peer);
	}
	members_begin_generation(x, NULL);
	members_note_failure(x, NULL);
	effects_log(x->event->turn->fx, LOG_INFO, "volume %s moves to %s", x->set->members[0]->name,
		    node_query_name(x->state, copy.peer));
}

/* Returns 1 if v's arrival lacks the last writes, as in a failover. */
static int is_loss_of_arrival(const struct volume *v)
{
	return v->loss && !(v->arrival->loss && v->arrival->loss->at == v->loss->at);
}

int arrivals_is_failover(const struct volume *v)
{
	return v->arrival->from && is_loss_of_arrival(v);
}

static void finish_arrival(struct set_step *x, struct volume *v)
{
	if (volume_unpacks_import(v) || is_loss_of_arrival(v))
		members_note_replaced(v);
	if (volume_unpacks_import(v)) /* no failover may undo it */
		replication_begin_line(x, v, v->generation);
	else if (is_loss_of_arrival(v) && !v->former) /* a copy that still counts is older */
		v->line = v->generation; /* earlier copies may have the lost writes */
	operation_end(x, v);
}

void arrivals_end_past(struct set_step *x, struct volume *v)
{
	if (v->arrival && volume_home(v)->generation >= v->generation)
		finish_arrival(x, v);
}

/* What a node has made of an arrival. */
struct progress {
	int is_done;
	const char *err;
	uint64_t causes;
};

static struct progress progress_of(const struct set_step *x, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const struct job_report *r = job_reports_find(x->event->reports, v, home->node_id);
	struct progress p = { .is_done = !v->arrival || home->generation >= v->generation };

	if (r && r->causes && strcmp(r->ticket, v->meta.id) == 0) {
		p.err = arena_str(x->arena, slice_of(r->err));
		p.causes = r->causes;
	}
	return p;
}

/* Returns the holder with writes that only a lost home has had, unless the operator may have looked
 * at them before the import; or NULL. */
static const struct volume_holder *find_lost_writes(const struct set_step *x,
						    const struct volume *v)
{
	const struct volume_holder *all = v->holders.items;

	for (const struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (h->standing != HOLDER_LEFT || h->err || !state_node(x->state, h->node_id))
			continue;
		if (slice_is(slice_of(v->arrival->from), h->node_id) ||
		    (holder_has_lost_writes(x->state, v, h) &&
		     !node_query_is_up(x->state, h->node_id)))
			return h;
	}
	return NULL;
}

/* A lost home's copy may be newer than the archive. */
static void end_import(struct set_step *x, struct volume *v)
{
	struct volume_set *set = x->set;

	if (set->lost_at || v->arrival->from)
		replication_displace(x, v);
	v->is_released &= !set->task_count;
	const struct volume_holder *lost = find_lost_writes(x, v);

	v->loss = lost ? arena_new(x->arena, sizeof(*v->loss)) : NULL;
	if (lost) /* an import is a failover without a copy: see volume_use_loss */
		*v->loss = (struct volume_loss){ LOSS_FAILOVER, x->wall_ns,
						 holder_hostname(x->state, lost), 0 };
}

/* Returns 1 for a failover to a copy from before the former home's generation. That node may have
 * received a newer copy in the same folder, which the next copy must not replace. */
static int is_behind_last_move(const struct volume *v)
{
	const struct volume_holder *from = volume_holder(v, v->arrival->from);

	return from && is_loss_of_arrival(v) && v->arrival->generation < from->generation;
}

static void end_arrivals(struct set_step *x)
{
	struct volume_set *set = x->set;
	const char *home = members_home_id(set);

	for (uint32_t i = 0; i < set->count; i++) {
		struct volume *v = set->members[i];

		if (!v->arrival)
			continue;
		if (volume_unpacks_import(v))
			end_import(x, v);
		else if (set->copy && slice_is(slice_of(set->copy->peer), home))
			*set->copy = (struct volume_copy){ .peer = v->arrival->from };
		if (set->copy && !set->copy->copied_at && is_behind_last_move(v))
			set->folder = NULL;
		if (v->former && strcmp(v->former->copy.peer, home) == 0)
			v->former = NULL;
		finish_arrival(x, v);
	}
	set->lost_at = 0;
	replication_outdate(set);
	members_note_failure(x, NULL);
}

static void undo_arrivals(struct set_step *x, const char *from, const char *why)
{
	const char *target = members_home_id(x->set);
	int is_failover = 0;

	operation_end_move(x);
	for (uint32_t i = 0; i < x->set->count; i++) {
		struct volume *v = x->set->members[i];

		if (!v->arrival || !slice_is(slice_of(v->arrival->from), from))
			continue; /* it has joined the set since, and its data is on the target */
		is_failover |= is_loss_of_arrival(v);
		if (v->loss && strcmp(from, target) != 0) /* else the copy may be unpacked */
			v->loss = v->arrival->loss;
		members_return_home(x, v);
	}
	members_begin_generation(x, NULL);
	members_note_failure(x, arena_printf(x->arena, "the move to %s is undone: %s",
					     node_query_name(x->state, target), why));
	/* The node's own warning tells of that, and ends when it returns. */
	if (is_failover && state_node(x->state, target) && !node_query_is_up(x->state, target))
		members_note_failure(x, NULL);
}

/* The home no longer has the copy in that folder. */
static void forget_home_copy(struct volume_set *set, const char *folder)
{
	const char *home = members_home_id(set);

	if (set->copy && slice_is(slice_of(set->copy->peer), home) &&
	    slice_equal(slice_of(set->folder), slice_of(folder)))
		set->copy->copied_at = set->copy->is_final = 0;
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume_former *old = set->members[i]->former;

		if (old && strcmp(old->copy.peer, home) == 0 &&
		    slice_is(slice_of(folder), old->folder))
			set->members[i]->former = NULL;
	}
}

static void fail_arrival(struct set_step *x, struct volume *v, const struct progress *p)
{
	const char *from = v->arrival->from;
	const int is_hopeless = !members_home(x) || (p->causes & CAUSE_COPY_LOST);

	if (is_hopeless)
		forget_home_copy(x->set, v->arrival->folder);
	if (volume_unpacks_import(v)) {
		if (from)
			members_return_home(x, v);
		else
			operation_end(x, v);
		members_note_failure(x,
				     arena_printf(x->arena, "the import has failed: %s", p->err));
	} else if (from && (is_hopeless || state_node(x->state, from))) {
		undo_arrivals(x, from, p->err);
	} else if (is_hopeless) {
		members_raise_mark(v, v->generation, 0);
		volume_home(v)->err = MISSING_GONE;
		v->loss = NULL;
		operation_end(x, v);
	} else if (!v->err) {
		members_note_failure(x, p->err);
		(void)members_must_rest(x); /* only for the next check */
	} else if (!members_must_rest(x)) {
		members_note_failure(x, p->err);
		members_begin_generation(x, NULL); /* the node takes that for a new job */
	}
}

/* Returns why the home will not finish v's arrival, although it has reported no error; or NULL. */
static const char *find_hindrance(const struct set_step *x, const struct volume *v)
{
	const struct node *home = members_home(x);

	if (!home)
		return "that node was removed";
	const int is_down = home->status.state == NODE_DOWN;
	const char *user = members_own_user(x, v, home->meta.id);

	if (is_down && state_node(x->state, v->arrival->from))
		return "that node is down";
	if (user)
		return arena_printf(x->arena, "%s, and its task there must end first", user);
	return volume_unpacks_import(v) || v->arrival->from || is_down ? NULL : v->err;
}

/* Returns 1 if v's tasks no longer follow it, and have started before the node has emptied it.
 * To empty it after their end would displace their writes. */
static int is_emptying_too_late(const struct set_step *x, const struct volume *v)
{
	return !v->arrival->folder && !pinned_has_task(x->arena, x->state, v) &&
	       members_own_user(x, v, members_home_id(x->set));
}

void arrivals_run(struct set_step *x)
{
	const struct volume_set *set = x->set;
	uint32_t done = 0;

	while (done < set->count && progress_of(x, set->members[done]).is_done)
		done++;
	if (done == set->count) {
		end_arrivals(x);
		return;
	}
	for (uint32_t i = 0; i < set->count; i++) {
		struct volume *v = set->members[i];

		if (v->arrival && is_emptying_too_late(x, v))
			operation_end(x, v);
	}
	for (uint32_t i = done; i < set->count; i++) {
		struct volume *v = set->members[i];
		struct progress p = progress_of(x, v);

		if (p.is_done)
			continue;
		p.err = p.err ? p.err : find_hindrance(x, v);
		if (p.err) {
			fail_arrival(x, v, &p);
			return;
		}
	}
}
