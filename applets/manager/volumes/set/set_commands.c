/* Carries out the commands of operators and backups. Implements the set_commands part of private.h.
 *
 * A command only records a request or a choice; the leader acts on it when it next checks the
 * volume. This file refuses a command that would hide data or could not finish. The API adds its
 * own checks, such as for --force. */
#include "applets/manager/mounts/nested.h"
#include "applets/manager/mounts/vanished.h"
#include "applets/manager/volumes/set/private.h"

/* ---- moves ---- */

static const char *refuse_source(const struct set_step *x, const struct volume *v)
{
	struct arena *a = x->arena;
	const struct volume_holder *from = volume_source(v);
	const char *question = holder_question(a, x->state, v);

	if (volume_is_shared(v))
		return arena_printf(a,
				    "the data of %s is on no node's own disk, so its tasks may run "
				    "anywhere",
				    v->name);
	if (volume_fixed_kind(v))
		return arena_printf(
			a, "%s %s, so it cannot move: %s", v->name, volume_fixed_kind(v),
			volume_advise_move(a, x->set->members, x->set->count, v,
					   node_query_name(x->state, x->event->node_id)));
	if (question)
		return question;
	if (!from)
		return arena_printf(a,
				    "it is not known which host has the valid data of %s: choose "
				    "one with 'swarmbox volume forget %s --keep HOST'",
				    v->name, volume_argument(a, v->name));
	if (holder_is_lost(x->state, from))
		return wait_reason_explain_lost(x, v, from, nullptr);
	if (state_node(x->state, from->node_id)->status.state != NODE_READY)
		return arena_printf(a,
				    "volume %s is on %s, which is not ready: see 'swarmbox health'",
				    v->name, holder_hostname(x->state, from));
	if (v->arrival || v->import)
		return arena_printf(a, "%s is still being unpacked on %s: try again afterwards",
				    v->name, holder_hostname(x->state, from));
	return nullptr;
}

/* Returns why the target cannot take v, or nullptr. The move replaces what the target has under
 * that name. */
static const char *refuse_target(const struct set_step *x, const struct volume *v)
{
	const char *to = x->event->node_id, *host = node_query_name(x->state, to);
	const struct set_operation *op = &x->set->operation;
	const struct volume_holder *h = volume_holder(v, to);

	if (op->kind == OPERATION_MOVE && !op->move.is_automatic && strcmp(op->move.to, to) != 0)
		return arena_printf(x->arena,
				    "%s is already moving to %s: first run 'swarmbox volume "
				    "move --cancel %s'",
				    v->name, node_query_name(x->state, op->move.to),
				    volume_argument(x->arena, v->name));
	if (h && h->standing == HOLDER_DOOMED)
		return arena_printf(x->arena,
				    "%s is still deleting its old %s: try again afterwards", host,
				    v->name);
	if (nested_carrier(x->state, v, to))
		return arena_printf(x->arena,
				    "%s has come to %s within %s, and may have newer files there: "
				    "to use those, run 'swarmbox volume forget %s --keep %s'",
				    v->name, host, nested_carrier(x->state, v, to)->name,
				    volume_argument(x->arena, v->name), host);
	if (h == volume_source(v) || !holder_bars_move(h))
		return nullptr;
	return arena_printf(x->arena,
			    "%s has other data named %s, which may be newer: first give that "
			    "up with 'swarmbox volume forget %s --node %s'",
			    host, v->name, volume_argument(x->arena, v->name), host);
}

static const char *refuse_member(const struct set_step *x, const struct volume *v)
{
	const char *why = refuse_source(x, v);

	return why ? why : refuse_target(x, v);
}

static const char *refuse_move(const struct set_step *x, const struct volume *v)
{
	/* Check the volume that the operator has named first, so that the error is about it. */
	const char *why = refuse_member(x, v);

	for (uint32_t i = 0; i < x->set->count && !why; i++)
		why = refuse_member(x, x->set->members[i]);
	return why;
}

static const char *begin_move(struct set_step *x, struct volume *v)
{
	const char *why = refuse_move(x, v);

	if (why)
		return why;
	operation_end_move(x);
	operation_move(x, x->event->node_id, false);
	members_note_failure(x, nullptr);
	return nullptr;
}

static const char *cancel_move(struct set_step *x, const struct volume *v)
{
	const struct set_operation *op = &x->set->operation;

	if (v->arrival)
		return arena_printf(x->arena,
				    "it is too late: %s is being unpacked on its new host. "
				    "Move it back afterwards",
				    v->name);
	if (op->kind != OPERATION_MOVE)
		return arena_printf(x->arena, "%s is not moving", v->name);
	if (op->move.is_automatic)
		return arena_printf(x->arena,
				    "%s moves because its host is drained or fails a "
				    "constraint: undo that to end the move",
				    v->name);
	operation_end_move(x);
	return nullptr;
}

/* ---- new content ---- */

static const char *want_copy(struct set_step *x, struct volume *v)
{
	if (!x->set->copy || !node_query_is_up(x->state, x->set->copy->peer))
		return "no node is available for its copy";
	if (members_are_lost(x) || x->set->operation.kind != OPERATION_NONE)
		return "it is lost, moving or getting new content";
	if (members_writer(x) && !members_runner(x))
		return "its tasks are starting or stopping";
	replication_outdate(x->set);
	v->copy_wanted_at = x->wall_ns;
	return nullptr;
}

static const char *begin_import(struct set_step *x, struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const char *node_id = x->event->node_id;

	if (home && strcmp(home->node_id, node_id) != 0 && !holder_is_lost(x->state, home))
		return arena_printf(x->arena,
				    "volume %s is on %s: omit --node, or first use 'swarmbox "
				    "volume forget'",
				    v->name, holder_hostname(x->state, home));
	if (x->set->operation.kind == OPERATION_MOVE || v->import || v->arrival)
		return arena_printf(x->arena,
				    "volume %s is moving or getting new content, as from an import "
				    "or another 'up': try again afterwards",
				    v->name);
	if (!home)
		members_holder(x, v, node_id)->standing = HOLDER_HOME;
	else if (strcmp(home->node_id, node_id) != 0)
		v->import_node = node_id;
	/* If the import creates the volume, a service is going to use it, so do not mark it as
	 * unused (released). */
	if (!v->meta.version) {
		v->is_released = false;
		v->restored_from = x->event->restored_from;
	}
	v->err = nullptr;
	v->failed_at = 0;
	operation_import(x, v, x->event->folder);
	return nullptr;
}

/* Undoes an import by making the event's node, which has the earlier data, the home again. The
 * current home and its copies have only what the import has brought. */
static const char *return_to_holder(struct set_step *x, struct volume *v)
{
	SET_ASSERT(x, volume_holder(v, x->event->node_id));
	if (x->set->operation.kind != OPERATION_NONE)
		return arena_printf(x->arena, "volume %s is moving or getting new content",
				    v->name);
	replication_drop(x, v);
	members_set_home(x, v, x->event->node_id);
	members_begin_generation(x, v);
	v->lineage = v->generation;
	v->loss = nullptr;
	return nullptr;
}

/* Forgets all hosts with v's data, and all copies. Only the home's name remains, for the restore
 * that follows. */
static void lose_all_hosts(struct set_step *x, struct volume *v)
{
	struct volume_holder *home = volume_home(v);

	replication_drop(x, v);
	operation_abandon(x, v);
	v->holders = (struct list){ home, home != nullptr };
	if (home)
		home->node_id = x->event->node_id;
	v->displaced = nullptr;
	v->import_node = nullptr;
	v->finds.count = 0;
}

static void inherit_volume(struct set_step *x, struct volume *v)
{
	operation_abandon(x, v);
	v->holders.count = 0;
	v->generation = 0;
	members_set_home(x, v, x->event->node_id);
}

/* ---- giving data up ---- */

/* Gives up v's data on the host h. That host keeps it as old data. */
static void give_up_holder(struct set_step *x, struct volume *v, struct volume_holder *h)
{
	/* This data may have made a move to its host fail. Forget that failure, so that the move
	 * may begin again. */
	if (volume_may_be_newer(h))
		members_note_failure(x, nullptr);
	if (h->standing == HOLDER_HOME) {
		operation_detach(x, v);
		v->needs_files = false;
		members_note_left_data(x, v, LOSS_FORGOTTEN, h);
	}
	if (h->standing != HOLDER_DOOMED)
		h->standing = HOLDER_LEFT;
}

static bool is_removed_for_good(const struct set_step *x, const struct volume_holder *chosen,
				bool is_answer)
{
	if (state_node(x->state, chosen->node_id))
		return false;
	/* A removed node that is the volume's home may be chosen. It stays the home, and tasks wait
	 * until its host joins again. */
	if (chosen->standing == HOLDER_HOME)
		return false;
	/* If the operator had to choose among several hosts (is_answer), the choice may be a
	 * removed node, whose host is then awaited. That is refused if the volume's home node is
	 * still in the swarm. */
	return !is_answer || members_home(x);
}

/* Returns why `volume forget --keep` cannot use the chosen host's data, or nullptr. is_answer says
 * that the operator had to choose among several hosts, and that the chosen data is not old data. */
static const char *refuse_keeping(const struct set_step *x, const struct volume *v,
				  const struct volume_holder *chosen, bool is_answer)
{
	const char *host = holder_hostname(x->state, chosen);

	if (chosen->standing == HOLDER_DOOMED)
		return arena_printf(x->arena, "%s is deleting that data: choose another host",
				    host);
	if (is_removed_for_good(x, chosen, is_answer))
		return arena_printf(x->arena, "%s was removed: choose another host", host);
	/* Refuse a host whose data is missing, unless the operator had to choose among several
	 * hosts (is_answer). In that case the choice stands, and the tasks wait for the data. */
	if (chosen->err && !chosen->is_seen && !is_answer)
		return arena_printf(x->arena,
				    "%s has no volume %s now: mount its disk, or omit --keep", host,
				    v->name);
	const struct task *t = chosen == volume_home(v) ? vanished_find_task(x->state, v) : nullptr;

	if (t)
		return arena_printf(x->arena,
				    "service %s still runs on the former %s: stop it first",
				    t->service_name, v->name);
	return nullptr;
}

/* Makes the chosen host's data the only valid data of v. The leader's next check of the volume
 * makes that host the volume's home. */
static const char *keep_holder(struct set_step *x, struct volume *v, struct volume_holder *chosen)
{
	const bool is_answer =
		chosen->standing < HOLDER_LEFT && holder_question(x->arena, x->state, v);
	const char *why = refuse_keeping(x, v, chosen, is_answer);

	if (why)
		return why;
	const bool needs_file = volume_is_file(v) && !chosen->is_seen;
	const bool is_special = needs_file && volume_fixed_kind(v);
	/* The chosen node lacks the expected data, so the operator accepts whatever it has now
	 * instead. */
	const bool accepts_loss = chosen->err && !is_answer;
	struct volume_holder *all = v->holders.items;

	for (struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (h != chosen || accepts_loss)
			give_up_holder(x, v, h);
	}
	v->needs_files = false;
	if (accepts_loss)
		members_accept(chosen);
	if (chosen->standing != HOLDER_HOME)
		chosen->standing = HOLDER_UNSORTED;
	/* Make tasks wait until the node reports the file, because an engine would create a folder
	 * at a missing path. */
	if (needs_file) {
		chosen->identity = LINEAGE_NO_FOLDER;
		chosen->is_special = is_special;
		chosen->err = MISSING_FILE;
	}
	SET_ASSERT(x, !volume_home(v) || volume_home(v) == chosen);
	return nullptr;
}

/* Lists a node that has only a copy among the hosts with v's data, until it has deleted that
 * copy. */
static void add_copy_holder(struct set_step *x, struct volume *v, const char *node_id)
{
	if (node_query_is_up(x->state, node_id))
		/* the caller's removal later marks this entry for deletion */
		(void)members_holder(x, v, node_id);
}

static bool are_all_released(const struct volume_set *set)
{
	for (uint32_t i = 0; i < set->count; i++) {
		if (!set->members[i]->is_released)
			return false;
	}
	return true;
}

static void remove_copies(struct set_step *x, struct volume *v)
{
	for (uint32_t i = 0; i < x->event->copy_nodes.count; i++)
		/* the removal later marks this node's entry for deletion */
		(void)members_holder(x, v, x->event->copy_nodes.items[i]);
	if (x->set->copy)
		add_copy_holder(x, v, x->set->copy->peer);
	if (v->former)
		add_copy_holder(x, v, v->former->copy.peer);
	if (v->displaced)
		add_copy_holder(x, v, v->displaced->node_id);
	/* The copy that v shares with other volumes contains v's data. So delete it, unless one of
	 * those volumes may still need it. */
	if (are_all_released(x->set) && !members_are_lost(x))
		x->set->copy = nullptr;
	replication_drop(x, v);
	v->finds.count = 0;
	v->displaced = nullptr;
	v->loss = nullptr;
}

static bool is_removed_from(const struct set_event *event, const char *node_id)
{
	return event->node_id ? strcmp(node_id, event->node_id) == 0 :
				!strings_have(&event->spared, node_id);
}

/* Forgets which project and services have used v. The volume remains only on the nodes in
 * event->spared, whose data has never belonged to these users. */
static void forget_users(struct volume *v)
{
	v->project = nullptr;
	v->mounts = v->writers = v->labels = v->options = (struct labels){};
	v->stacks = (struct strings){};
}

static bool deletes_files_of(const struct set_step *x, const struct volume_holder *h)
{
	/* A second command to remove the volume does not withdraw the first one's request to delete
	 * the files. */
	if (h->standing == HOLDER_DOOMED && h->deletes_files)
		return true;
	return x->event->deletes_files &&
	       node_query_level(x->state, h->node_id) >= FOLDER_DELETION_LEVEL;
}

static void remove_data(struct set_step *x, struct volume *v)
{
	uint32_t count = 0;

	if (!x->event->node_id)
		remove_copies(x, v);
	if (x->event->spared.count)
		forget_users(v);
	struct volume_holder *all = v->holders.items;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (is_removed_from(x->event, all[i].node_id)) {
			if (!state_node(x->state, all[i].node_id))
				/* the node was removed from the swarm, so only forget its data */
				continue;
			all[i].deletes_files = deletes_files_of(x, &all[i]);
			all[i].standing = HOLDER_DOOMED;
			all[i].err = nullptr;
		}
		all[count++] = all[i];
	}
	v->holders.count = count;
}

/* Makes the managers accept whichever folder the node h next reports for the volume. If it reports
 * no folder, the data counts as missing. */
static void expect_other_folder(struct volume_holder *h)
{
	if (!h || !h->is_seen)
		return;
	h->identity = 0;
	h->err = nullptr;
}

/* ---- the commands ---- */

static void end_warnings(struct volume *v)
{
	v->loss = nullptr;
	v->err = nullptr;
	v->failed_at = 0;
}

/* Ends the warning of lost writes if they are on the host h, about whose data the operator has just
 * decided. h may be nullptr. */
static void settle_loss(const struct set_step *x, struct volume *v, const struct volume_holder *h)
{
	if (h && holder_has_lost_writes(x->state, v, h))
		v->loss = nullptr;
}

/* Returns true if the node may have data of v that it does not report: files that the operator has
 * copied by hand, or that have arrived inside another folder. */
static bool may_have_unlisted_data(const struct set_step *x, const struct volume *v)
{
	return volume_fixed_kind(v) || nested_carrier(x->state, v, x->event->node_id);
}

const char *set_commands_run(struct set_step *x, struct volume *v)
{
	static const char no_holder[] =
		"that node has no volume of this name: see 'swarmbox volume ls'";
	struct volume_holder *h = volume_holder(v, x->event->node_id);

	switch (x->event->kind) {
	case SET_MOVE:
		return begin_move(x, v);
	case SET_CANCEL:
		return cancel_move(x, v);
	case SET_COPY:
		return want_copy(x, v);
	case SET_IMPORT:
		return begin_import(x, v);
	case SET_RETURN:
		return h ? return_to_holder(x, v) : no_holder;
	case SET_FORGET:
		if (!h)
			return no_holder;
		settle_loss(x, v, h);
		give_up_holder(x, v, h);
		return nullptr;
	case SET_KEEP:
		if (!h && !may_have_unlisted_data(x, v))
			return no_holder;
		settle_loss(x, v, h);
		return keep_holder(x, v, members_holder(x, v, x->event->node_id));
	case SET_END_WARNINGS:
		end_warnings(v);
		return nullptr;
	case SET_REMOVE:
		settle_loss(x, v, h);
		remove_data(x, v);
		return nullptr;
	case SET_RECOVER:
		lose_all_hosts(x, v);
		return nullptr;
	case SET_INHERIT:
		inherit_volume(x, v);
		return nullptr;
	case SET_CARRIED:
		expect_other_folder(h);
		return nullptr;
	case SET_ORDERS:
	case SET_WAIT:
	case SET_FORESEE:
	case SET_CHECK:
	case SET_HOLDING:
	case SET_FOUND:
	case SET_FIRST_HOME:
	case SET_START:
		break;
	}
	set_assert_fail(x, __FILE__, __LINE__); /* the remaining kinds of events are not commands */
}
