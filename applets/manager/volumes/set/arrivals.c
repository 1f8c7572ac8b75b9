/* The operation UNPACK: a volume's new home node unpacks its content (an "arrival") before a task
 * starts. Implements the arrivals part of private.h.
 *
 * The problem. The new home may fail to unpack, or fail altogether, after the swarm has chosen it.
 *
 * The design. An arrival names the former home, which keeps its data meanwhile. No task starts
 * until all volumes that move together are unpacked, so all can return there without a loss.
 * classify_failure decides what follows a failure. */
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
	members_begin_generation(x, nullptr);
	members_note_failure(x, nullptr);
	effects_log(x->event->pass->fx, LOG_INFO, "volume %s moves to %s", x->set->members[0]->name,
		    node_query_name(x->state, copy.peer));
}

/* Returns true if the content that v's new home is unpacking lacks the last writes, as in a
 * failover. */
static bool is_loss_of_arrival(const struct volume *v)
{
	const struct volume_loss *before = v->arrival->loss;

	if (!v->loss)
		return false;
	return !before || before->at != v->loss->at;
}

bool arrivals_is_failover(const struct volume *v)
{
	return v->arrival->from && is_loss_of_arrival(v);
}

/* A node stores the new version counter (generation) with a volume when it has unpacked all of
 * it. */
bool arrivals_is_unpacked(const struct volume *v)
{
	return !v->arrival || volume_home(v)->generation >= v->generation;
}

/* ---- success ---- */

static void finish_arrival(struct set_step *x, struct volume *v)
{
	SET_ASSERT(x, v->arrival && arrivals_is_unpacked(v));
	if (volume_unpacks_import(v)) {
		members_note_replaced(v);
		/* Start a new history of the content, so that no failover to an earlier copy undoes
		 * the import. */
		replication_begin_lineage(x, v, v->generation);
	} else if (is_loss_of_arrival(v)) {
		members_note_replaced(v);
		/* Start a new history of the content, because earlier copies may have the lost
		 * writes, and must not be used. The exception is v->former: that copy is older than
		 * the loss, and stays valid. */
		if (!v->former)
			v->lineage = v->generation;
	}
	operation_end(x, v);
}

void arrivals_end_past(struct set_step *x, struct volume *v)
{
	if (v->arrival && arrivals_is_unpacked(v))
		finish_arrival(x, v);
}

/* Returns a lost home node that has writes which exist nowhere else, or nullptr. Ignores writes
 * that the operator could have looked at before the import. */
static const struct volume_holder *find_lost_writes(const struct set_step *x,
						    const struct volume *v)
{
	const struct volume_holder *all = v->holders.items;

	for (const struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (h->standing != HOLDER_LEFT)
			continue;
		/* Skip a node that has lost the data, or has been removed from the swarm. */
		if (h->err || !state_node(x->state, h->node_id))
			continue;
		/* The current import has replaced h's node as the volume's home. */
		if (slice_is(slice_of(v->arrival->from), h->node_id))
			return h;
		/* An earlier data loss has replaced h's node as the home, and that node is still
		 * down. */
		if (holder_has_lost_writes(x->state, v, h) &&
		    !node_query_is_up(x->state, h->node_id))
			return h;
	}
	return nullptr;
}

static void end_import(struct set_step *x, struct volume *v)
{
	/* The copy of a lost home node may be newer than the imported archive, so keep it as old
	 * data. */
	if (x->set->lost_at || v->arrival->from)
		replication_displace(x, v);
	if (x->set->task_count)
		v->is_released = false;
	const struct volume_holder *lost = find_lost_writes(x, v);

	v->loss = nullptr;
	/* Record the import as a failover without a copy: see volume_use_loss. */
	if (lost)
		members_note_left_data(x, v, LOSS_FAILOVER, lost);
}

/* Returns true for a failover to a copy that was made before the volume came to the home node that
 * was just lost. */
static bool is_behind_last_move(const struct volume *v)
{
	const struct volume_holder *from = volume_holder(v, v->arrival->from);

	return from && is_loss_of_arrival(v) && v->arrival->generation < from->generation;
}

static void end_arrival(struct set_step *x, struct volume *v)
{
	struct volume_set *set = x->set;
	const char *home = members_home_id(set);

	if (volume_unpacks_import(v))
		end_import(x, v);
	else if (set->copy && slice_is(slice_of(set->copy->peer), home))
		/* The home and the copy's node swap roles. */
		*set->copy = (struct volume_copy){ .peer = v->arrival->from };
	/* The former home node may have a newer copy in this folder. Use a new folder, so that no
	 * later copy replaces it. */
	if (set->copy && !set->copy->copied_at && is_behind_last_move(v))
		set->folder = nullptr;
	/* Drop an earlier copy that is on the new home node, because it would be lost together with
	 * the data. */
	if (v->former && strcmp(v->former->copy.peer, home) == 0)
		v->former = nullptr;
	finish_arrival(x, v);
}

static void end_arrivals(struct set_step *x)
{
	struct volume_set *set = x->set;

	for (uint32_t i = 0; i < set->count; i++) {
		if (set->members[i]->arrival)
			end_arrival(x, set->members[i]);
	}
	SET_ASSERT(x, set->operation.kind != OPERATION_UNPACK);
	set->lost_at = 0;
	replication_outdate(set);
	members_note_failure(x, nullptr);
}

/* ---- failure ---- */

struct unpack_error {
	const char *text; /* may be nullptr */
	bool is_hopeless; /* the home was removed, or has lost the copy */
};

/* Returns why v's new home node will not finish unpacking, although it has reported no error; or
 * nullptr. */
static const char *find_hindrance(const struct set_step *x, const struct volume *v)
{
	const struct node *home = members_home(x);

	if (!home)
		return "that node was removed";
	const bool is_down = home->status.state == NODE_DOWN;
	const char *user = members_own_user(x, v, home->meta.id);

	/* A node that is down fails the unpacking only if there is a former home node to return to.
	 * Otherwise the volumes wait for it. */
	if (is_down && state_node(x->state, v->arrival->from))
		return "that node is down";
	if (user)
		return arena_printf(x->arena, "%s, and its task there must end first", user);
	if (is_down)
		return nullptr;
	/* An import or a move ends with its first failure. */
	if (volume_unpacks_import(v) || v->arrival->from)
		return nullptr;
	/* Any other unpacking is retried, and its last error is reported until the retry. */
	return v->err;
}

static struct unpack_error find_error(const struct set_step *x, const struct volume *v)
{
	const struct job_report *r =
		job_reports_find(x->event->reports, v, volume_home(v)->node_id);
	const bool is_removed = !members_home(x);

	if (r && r->causes && strcmp(r->ticket, v->meta.id) == 0)
		return (struct unpack_error){ arena_str(x->arena, slice_of(r->err)),
					      is_removed || (r->causes & CAUSE_COPY_LOST) };
	return (struct unpack_error){ find_hindrance(x, v), is_removed };
}

enum failure_kind {
	FAILURE_OF_IMPORT, /* the content from before the import is valid again */
	FAILURE_OF_MOVE, /* also of a failover: the volumes return to their former home node */
	FAILURE_FOR_GOOD, /* there is no former home to return to, and nothing left to unpack */
	FAILURE_FIRST, /* there is no former home to return to, so the home will try again */
	FAILURE_REPEATED,
};

static enum failure_kind classify_failure(const struct set_step *x, const struct volume *v,
					  bool is_hopeless)
{
	const char *from = v->arrival->from;

	if (volume_unpacks_import(v))
		return FAILURE_OF_IMPORT;
	if (from && state_node(x->state, from))
		return FAILURE_OF_MOVE;
	/* A removed former home is the last resort: its host may join again. */
	if (is_hopeless)
		return from ? FAILURE_OF_MOVE : FAILURE_FOR_GOOD;
	return v->err ? FAILURE_REPEATED : FAILURE_FIRST;
}

static void undo_arrivals(struct set_step *x, const char *from, const char *why)
{
	const char *target = members_home_id(x->set);
	const bool is_target_down =
		state_node(x->state, target) && !node_query_is_up(x->state, target);
	bool is_failover = false;

	operation_end_move(x);
	for (uint32_t i = 0; i < x->set->count; i++) {
		struct volume *v = x->set->members[i];

		/* Skip a volume that was not part of this move: it has joined the others since, and
		 * its data is on the target. */
		if (!v->arrival || !slice_is(slice_of(v->arrival->from), from))
			continue;
		if (is_loss_of_arrival(v))
			is_failover = true;
		/* Also undo the record of lost writes, unless the home node was unpacking its own
		 * copy, and may have done so already. */
		if (v->loss && strcmp(from, target) != 0)
			v->loss = v->arrival->loss;
		members_return_home(x, v);
	}
	members_begin_generation(x, nullptr);
	members_note_failure(x, arena_printf(x->arena, "the move to %s is undone: %s",
					     node_query_name(x->state, target), why));
	/* Store no error for a failover whose target is down: the node's own warning reports that,
	 * and ends when it returns. */
	if (is_failover && is_target_down)
		members_note_failure(x, nullptr);
}

/* Notes that the home no longer has the copy in that folder. */
static void forget_home_copy(struct volume_set *set, const char *folder)
{
	const char *home = members_home_id(set);

	if (set->copy && slice_is(slice_of(set->copy->peer), home) &&
	    slice_equal(slice_of(set->folder), slice_of(folder)))
		set->copy->copied_at = set->copy->is_final = 0;
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume_former *old = set->members[i]->former;

		if (!old || strcmp(old->copy.peer, home) != 0)
			continue;
		if (slice_is(slice_of(folder), old->folder))
			set->members[i]->former = nullptr;
	}
}

static void fail_arrival(struct set_step *x, struct volume *v, struct unpack_error error)
{
	SET_ASSERT(x, v->arrival && error.text);
	if (error.is_hopeless)
		forget_home_copy(x->set, v->arrival->folder);
	switch (classify_failure(x, v, error.is_hopeless)) {
	case FAILURE_OF_IMPORT:
		if (v->arrival->from)
			members_return_home(x, v);
		else
			operation_end(x, v);
		members_note_failure(
			x, arena_printf(x->arena, "the import has failed: %s", error.text));
		SET_ASSERT(x, !v->arrival && !v->import);
		break;
	case FAILURE_OF_MOVE:
		undo_arrivals(x, v->arrival->from, error.text);
		SET_ASSERT(x, !v->arrival);
		break;
	case FAILURE_FOR_GOOD:
		/* Expect a version (generation) that no host has, so the tasks wait until the
		 * operator decides. */
		members_raise_mark(x, v, v->generation, 0);
		volume_home(v)->err = MISSING_GONE;
		v->loss = nullptr;
		operation_end(x, v);
		SET_ASSERT(x, members_is_lost(x, v));
		break;
	case FAILURE_FIRST:
		members_note_failure(x, error.text);
		(void)members_must_rest(x); /* called only to schedule the next check */
		break;
	case FAILURE_REPEATED:
		if (members_must_rest(x))
			break;
		members_note_failure(x, error.text);
		/* a new version number makes the node unpack again */
		members_begin_generation(x, nullptr);
		break;
	}
}

/* Returns true if v's tasks are no longer pinned to it, and have started before the node has
 * emptied it. Emptying it after they end would displace their writes. */
static bool is_emptying_too_late(const struct set_step *x, const struct volume *v)
{
	if (!v->arrival || v->arrival->folder)
		return false;
	if (pinned_has_task(x->arena, x->state, v))
		return false;
	return members_own_user(x, v, members_home_id(x->set)) != nullptr;
}

static bool are_all_unpacked(const struct volume_set *set)
{
	for (uint32_t i = 0; i < set->count; i++) {
		if (!arrivals_is_unpacked(set->members[i]))
			return false;
	}
	return true;
}

void arrivals_run(struct set_step *x)
{
	const struct volume_set *set = x->set;

	if (are_all_unpacked(set)) {
		end_arrivals(x);
		return;
	}
	for (uint32_t i = 0; i < set->count; i++) {
		if (is_emptying_too_late(x, set->members[i]))
			operation_end(x, set->members[i]);
	}
	for (uint32_t i = 0; i < set->count; i++) {
		struct volume *v = set->members[i];

		if (arrivals_is_unpacked(v))
			continue;
		const struct unpack_error error = find_error(x, v);

		if (error.text) {
			fail_arrival(x, v, error);
			return;
		}
	}
}
