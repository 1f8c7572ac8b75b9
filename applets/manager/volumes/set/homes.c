/* Decides which host is a volume's home: the one whose data is valid. Implements the homes part of
 * private.h.
 *
 * The problem. Several hosts ("holders") may have data under one name, and the managers may have
 * been restored from a backup that names the wrong host. A wrong home hides the newest data behind
 * older data.
 *
 * The design. A home stays until one of these replaces it: data with a higher version counter
 * ("mark") after a restore of the managers (follow_marks), the operator (replace_forgotten), or
 * content that another node unpacks (arrivals.c). A volume without a home takes the node of a
 * running task, or else the only holder that can be meant (mounts/holder.h). If several can, it
 * stays without a home, and the operator is asked. */
#include "applets/manager/mounts/folder_origin.h"
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/volumes/after_forget.h"
#include "applets/manager/volumes/set/private.h"

/* ---- marks that are newer than the state ---- */

/* Returns the host whose data has a higher version counter (generation) than v and all other hosts;
 * or nullptr.
 *
 * A node other than the home is considered only while the state may be outdated. A node could
 * otherwise draw tasks away from their data by a false report. */
static const struct volume_holder *find_newer_mark(const struct volume *v, bool is_behind)
{
	const struct volume_holder *all = v->holders.items, *home = volume_home(v);
	const struct volume_holder *newest = nullptr;

	for (const struct volume_holder *h = all; h < all + v->holders.count; h++) {
		const bool counts = h == home || (is_behind && h->standing == HOLDER_UNSORTED);

		if (counts && h->generation > (newest ? newest->generation : v->generation))
			newest = h;
	}
	return newest;
}

/* Classifies the hosts' data with a lower version counter than `generation` as old. Data without a
 * counter stays unclassified, because nothing shows its age. */
static void leave_older_marks(struct volume *v, uint64_t generation)
{
	struct volume_holder *all = v->holders.items;

	for (struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (h->standing != HOLDER_UNSORTED)
			continue;
		if (h->generation && h->generation < generation)
			h->standing = HOLDER_LEFT;
	}
}

static void follow_marks(struct set_step *x, struct volume *v)
{
	/* The managers were restored, or have never known the volume. */
	const bool is_behind = v->era != x->event->era || !v->generation;
	const struct volume_holder *newest = find_newer_mark(v, is_behind);

	if (!newest)
		return;
	if (is_behind)
		leave_older_marks(v, newest->generation);
	/* Do not decide yet: the task that runs may make another node the home. */
	if (!v->generation && pinned_is_in_use(x->state, v))
		return;
	if (newest != volume_home(v) && v->generation)
		effects_log(x->event->pass->fx, LOG_WARNING,
			    "volume %s: %s has newer data than the managers knew of, and is its "
			    "home now",
			    v->name, newest->host);
	SET_ASSERT(x, newest->generation > v->generation);
	v->generation = v->since = newest->generation;
	/* If the node reports no lineage (the first generation of its content), assume that an
	 * import has begun the reported generation. */
	v->lineage = newest->lineage ? newest->lineage : newest->generation;
	replication_drop(x, v);
	operation_abandon(x, v);
	members_set_home(x, v, newest->node_id);
}

/* ---- tasks that have a volume on each node ---- */

/* Returns true if the task's use turns the data on the host h into per-node data of its service's
 * replicas. */
static bool claims_as_own(const struct set_step *x, const struct volume *v, const struct task *t,
			  const struct volume_holder *h)
{
	const bool runs = task_is_active(t) && task_occupies_node(t);

	if (h->standing != HOLDER_UNSORTED && h->standing != HOLDER_LEFT)
		return false;
	/* Only a task that runs brings old data back into use. */
	if (h->standing == HOLDER_LEFT && !runs)
		return false;
	if (!state_service(x->state, t->service_id))
		return false;
	return !pinned_to(x->arena, x->state, t, v->meta.id);
}

static void note_own_data(struct set_step *x, struct volume *v)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(x->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		struct volume_holder *h = volume_holder(v, t->node_id);

		if (!h || !claims_as_own(x, v, t, h))
			continue;
		members_accept(h);
		h->standing = HOLDER_OWN;
	}
}

/* ---- a new home ---- */

/* Makes that node the volume's home, and whatever it has the volume's new content. */
static void begin_lineage_at(struct set_step *x, struct volume *v, const char *node_id)
{
	const bool had_home = v->generation != 0;

	members_set_home(x, v, node_id);
	members_begin_generation(x, v);
	v->lineage = v->generation;
	if (had_home)
		members_note_replaced(v);
}

static void elect_home(struct set_step *x, struct volume *v, const char *node_id)
{
	SET_ASSERT(x, !volume_home(v));
	replication_displace(x, v);
	begin_lineage_at(x, v, node_id);
	if (v->arrival)
		operation_end(x, v);
}

/* ---- what a pinned task's node means ---- */

enum task_place {
	TASK_PLACE_SETTLED, /* the task has no node, or the data there is already classified */
	TASK_PLACE_LAST_NODE, /* it waits for data that its replica had before the swarm knew v */
	TASK_PLACE_BESIDE_HOME, /* it is on another node than the home */
	/* the task's node has lost the data before the task started, and another node has data */
	TASK_PLACE_EMPTIED,
	TASK_PLACE_NEW_HOME, /* it is on a node, and v has no home */
};

/* Returns true if a waiting task needs the data on the node where its replica last ran. */
static bool needs_last_node(const struct state *s, const struct volume *v, const struct task *t)
{
	const struct volume_holder *h = volume_holder(v, t->home);
	const struct node *n = state_node(s, t->home);

	/* Once the volume has had a home node, its stored list of hosts with data is more reliable
	 * than the task's last node. */
	if (v->generation || volume_home(v))
		return false;
	if (t->node_id || !t->home)
		return false;
	if (h)
		return h->standing < HOLDER_LEFT;
	/* The node is not known to have the volume, so wait only if it has never listed its
	 * volumes. If it has, it has no such data: the service has gained the mount after the
	 * replica ran there. */
	if (n)
		return !n->counted_era;
	return (t->status.causes & CAUSE_HOME_AWAITED) != 0;
}

/* Returns true if the host of the node n has joined again, and is the home under its new id. */
static bool has_rejoined_as_home(const struct state *s, const struct node *n,
				 const struct volume_holder *home)
{
	if (node_query_is_up(s, n->meta.id))
		return false;
	if (!node_query_has_rejoined(n, state_node(s, home->node_id)))
		return false;
	return slice_is(slice_of(n->description.hostname), holder_hostname(s, home));
}

static enum task_place classify_task_place(const struct state *s, const struct volume *v,
					   const struct task *t)
{
	const struct volume_holder *h = volume_holder(v, t->node_id), *home = volume_home(v);
	const struct node *n = state_node(s, t->node_id);
	bool is_undecided = false;

	if (needs_last_node(s, v, t))
		return TASK_PLACE_LAST_NODE;
	if (!task_occupies_node(t) || !n)
		return TASK_PLACE_SETTLED;
	/* The node's data is already classified. If the node is the home, nothing needs to change.
	 * If it has old data, mounts/eviction.h stops the task. */
	if (h && h->standing != HOLDER_UNSORTED && h->standing != HOLDER_OWN)
		return TASK_PLACE_SETTLED;
	if (home && !h && has_rejoined_as_home(s, n, home))
		return TASK_PLACE_SETTLED;
	if (home)
		return TASK_PLACE_BESIDE_HOME;
	if (h)
		return TASK_PLACE_NEW_HOME;
	/* The node lists no data. If the task may have started already, it is too late to act on
	 * that. */
	if (!t->awaits_check || t->status.state >= TASK_STARTING)
		return TASK_PLACE_NEW_HOME;
	return holder_choose(s, v, t, &is_undecided) ? TASK_PLACE_EMPTIED : TASK_PLACE_NEW_HOME;
}

static bool is_forgotten(const struct volume *v)
{
	return v->loss && v->loss->cause == LOSS_FORGOTTEN;
}

/* Returns true if the operator has chosen the data of the former home again. h may be nullptr. */
static bool is_chosen_again(const struct state *s, const struct volume *v,
			    const struct volume_holder *h)
{
	if (!h || h->standing != HOLDER_UNSORTED)
		return false;
	return is_forgotten(v) && slice_is(slice_of(v->loss->host), holder_hostname(s, h));
}

/* Updates which hosts have v's data, and which is its home, from the node of the task t. A running
 * task stays where it is. */
static void follow_task(struct set_step *x, struct volume *v, const struct task *t)
{
	switch (classify_task_place(x->state, v, t)) {
	case TASK_PLACE_SETTLED:
		break;
	case TASK_PLACE_LAST_NODE:
		SET_ASSERT(x, !volume_home(v));
		members_set_home(x, v, t->home);
		members_begin_generation(x, v);
		break;
	case TASK_PLACE_BESIDE_HOME:
		/* Both nodes may have writes now, so the operator must choose. */
		members_holder(x, v, t->node_id)->standing = HOLDER_UNSORTED;
		SET_ASSERT(x, volume_home(v));
		break;
	case TASK_PLACE_EMPTIED:
		/* HOLDER_LEFT stops the task, and its replacement goes to the data. */
		members_holder(x, v, t->node_id)->standing = HOLDER_LEFT;
		break;
	case TASK_PLACE_NEW_HOME:
		/* If the operator has chosen the former home's data again, the task has only waited
		 * on that node, so no data was lost. */
		if (is_chosen_again(x->state, v, volume_holder(v, t->node_id)))
			v->loss = nullptr;
		elect_home(x, v, t->node_id);
		break;
	}
}

/* Calls follow_task for the tasks that occupy a node if on_nodes is set, or else for the others. */
static void follow_tasks(struct set_step *x, struct volume *v, bool on_nodes)
{
	struct pinned_tasks it = {};
	const struct task *t;

	while ((t = pinned_next(x->arena, x->state, v->meta.id, &it))) {
		if (task_occupies_node(t) == on_nodes)
			follow_task(x, v, t);
	}
}

/* ---- a volume without a home ---- */

/* Returns true if v has had a home, and something must take its place. */
static bool has_given_up_home(const struct set_step *x, const struct volume *v)
{
	if (volume_home(v))
		return false;
	/* A copy, or content that is being unpacked, shows that the volume had a home node. */
	if (x->set->copy || v->former || v->arrival)
		return true;
	/* If the operator has begun a move after `volume forget`, the move chooses the data to
	 * continue with, so nothing is needed here. */
	return is_forgotten(v) && x->set->operation.kind != OPERATION_MOVE;
}

static void continue_from_copy(struct set_step *x, struct volume *v, const struct volume_copy *copy)
{
	const char *folder = replication_folder(x->set, v, copy);

	SET_ASSERT(x, !volume_home(v));
	members_note_loss(x, v, LOSS_FORGOTTEN, copy->copied_at);
	members_set_home(x, v, copy->peer);
	members_begin_generation(x, v);
	operation_unpack(x, v,
			 (struct volume_arrival){ folder, copy->generation, .step = copy->step });
}

/* Chooses the data to continue with, after the operator has given the home up and perhaps chosen
 * other data. */
static void replace_forgotten(struct set_step *x, struct volume *v)
{
	const struct after_forget next = after_forget_find(x->state, v, x->set->copy);

	switch (next.kind) {
	case AFTER_FORGET_FORMER_HOME:
		members_return_home(x, v);
		replication_displace(x, v);
		members_begin_generation(x, v);
		v->loss = nullptr;
		operation_abandon(x, v);
		replication_drop(x, v);
		break;
	case AFTER_FORGET_CHOSEN_HOLDER:
		operation_abandon(x, v);
		elect_home(x, v, next.holder->node_id);
		v->loss = nullptr;
		break;
	case AFTER_FORGET_COPY:
		operation_abandon(x, v);
		continue_from_copy(x, v, next.copy);
		break;
	case AFTER_FORGET_UNDECIDED:
		operation_abandon(x, v);
		replication_displace(x, v);
		break;
	case AFTER_FORGET_REPLICAS_DATA:
	case AFTER_FORGET_EMPTY:
		operation_abandon(x, v);
		replication_drop(x, v);
		break;
	}
}

/* Makes the data that a waiting task will use the home at once, before the task is assigned,
 * because only a home can be lost, moved or given up. */
static void elect_for_waiting_task(struct set_step *x, struct volume *v)
{
	struct pinned_tasks it = {};
	const struct task *t;
	bool is_undecided = false;

	/* A node that has yet to report may have newer data. */
	if (x->event->awaited)
		return;
	while ((t = pinned_next(x->arena, x->state, v->meta.id, &it))) {
		if (t->node_id)
			continue;
		const struct volume_holder *only = holder_choose(x->state, v, t, &is_undecided);

		if (only) {
			elect_home(x, v, only->node_id);
			return;
		}
	}
}

/* Chooses a home for a move or an import, which needs one even if no task does. */
static void elect_for_operation(struct set_step *x, struct volume *v)
{
	const struct volume_holder *all = v->holders.items;
	bool is_undecided = false;
	const struct volume_holder *only = holder_choose(x->state, v, nullptr, &is_undecided);

	/* If only one host has the volume, use it even if the volume is empty there. */
	if (!only && v->holders.count == 1 && all[0].standing < HOLDER_LEFT)
		only = &all[0];
	if (only) {
		elect_home(x, v, only->node_id);
		return;
	}
	operation_abandon(x, v);
	v->err = is_undecided ? "several hosts have data of that name" : "no host has its data";
	v->failed_at = x->wall_ns;
}

static void settle_home(struct set_step *x, struct volume *v)
{
	/* The tasks that have a node come first: they may be writing. */
	follow_tasks(x, v, true);
	follow_tasks(x, v, false);
	/* A command has chosen this home node, so it has no version counter (generation) yet. */
	if (volume_home(v) && !v->generation)
		members_begin_generation(x, v);
	if (has_given_up_home(x, v))
		replace_forgotten(x, v);
	if (!volume_home(v))
		elect_for_waiting_task(x, v);
	if (!volume_home(v) && x->set->operation.kind != OPERATION_NONE)
		elect_for_operation(x, v);
}

/* Returns true if the replicas of the task's service share one host for v's sake. */
static bool keeps_replicas_together(const struct state *s, const struct volume *v,
				    const struct task *t)
{
	return persistent_has_folders(t->spec.container_spec) ||
	       persistent_stays_together(&state_service(s, t->service_id)->spec, v->name);
}

/* Returns true while a service that was scaled down still has several replicas on one volume. The
 * replica that remains decides the volume's home node. */
static bool is_scaling_down(const struct set_step *x, const struct volume *v)
{
	struct pinned_tasks it = {};
	const struct task *t;
	struct map slots;
	bool is_shared = false;

	map_init(&slots);
	while (!is_shared && (t = pinned_next(x->arena, x->state, v->meta.id, &it))) {
		const uint64_t *other = map_get(&slots, slice_of(t->service_id));

		if (other && *other != t->slot)
			is_shared = !keeps_replicas_together(x->state, v, t);
		map_set(&slots, slice_of(t->service_id), (void *)&t->slot);
	}
	map_done(&slots);
	return is_shared;
}

/* ---- folders, ties and anonymous volumes, which no node lists unasked ---- */

static void remove_spent_tie(struct set_step *x, struct volume *v)
{
	struct volume_holder *all = v->holders.items;

	/* v is a host path without data (a tie), so nothing of the user's is deleted. */
	SET_ASSERT(x, persistent_is_tie(v->name));
	for (struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (!h->err && !pinned_writer(x->state, v, h->node_id))
			h->standing = HOLDER_DOOMED;
	}
}

static void follow_origin(struct set_step *x, struct volume *v)
{
	struct pass *pass = x->event->pass;
	const struct service *user = mount_users_find(pass, v->name);

	if (!user) {
		if (folder_origin_is_spent(x->state, v))
			remove_spent_tie(x, v);
		return;
	}
	if (volume_home(v))
		return;
	/* A node that has yet to report may have newer data. */
	if (x->event->awaited)
		return;
	const char *node_id = folder_origin_first_home(pass, user, v);

	if (node_id)
		elect_home(x, v, node_id);
}

/* ---- one member's check ---- */

/* Imports onto another node than the lost home. That home's data is kept until the archive is
 * unpacked, because a failed import returns to it. */
static void import_elsewhere(struct set_step *x, struct volume *v)
{
	const char *from = volume_home(v)->node_id;

	operation_detach(x, v);
	members_set_home(x, v, v->import_node);
	members_begin_generation(x, v);
	operation_unpack(x, v,
			 (struct volume_arrival){ v->import, ARCHIVE_GENERATION, .from = from });
}

/* If v does not record the generation at which its content began (its lineage), sets it to that of
 * the oldest valid data. It may be missing if the home node was derived from a task's last node, a
 * found copy or a reported version. */
static void assume_lineage(const struct set_step *x, struct volume *v)
{
	if (v->lineage || !volume_home(v))
		return;
	/* Wait if the managers were restored from a backup: a node's report may still tell them the
	 * real lineage. */
	if (v->era != x->event->era)
		return;
	/* Wait while an operation such as a move runs, or after one has failed: it is not yet known
	 * which data is valid. */
	if (x->set->operation.kind != OPERATION_NONE || v->err)
		return;
	const struct volume_copy *copy = whole_copy_find(x->state, v, x->set->copy);

	v->lineage = copy ? copy->generation : volume_home(v)->generation;
}

void homes_check(struct set_step *x, struct volume *v)
{
	holders_check(x, v);
	/* All members of a set have one home. */
	if (!members_has_home_at(v, x->old_home))
		operation_detach(x, v);
	follow_marks(x, v);
	note_own_data(x, v);
	found_copies_judge(x, v);
	if (v->import && v->import_node && volume_home(v))
		import_elsewhere(x, v);
	v->import_node = nullptr;
	if (!is_scaling_down(x, v))
		settle_home(x, v);
	if (persistent_path(v->name) || volume_name_is_anonymous(v->name))
		follow_origin(x, v);
	if (persistent_is_tie(v->name))
		ties_check(x, v);
	in_use_check(x, v);
	expiry_check(x, v);
	assume_lineage(x, v);
}

/* ---- the scheduler's choices ---- */

/* Returns true if v is a single file that the node may lack. Its engine would then create a folder
 * in its place. */
static bool may_lack_file(const struct volume *v, const char *node_id)
{
	const struct volume_holder *h = volume_holder(v, node_id);

	if (!volume_is_file(v))
		return false;
	/* Leave sockets and pipes out, because the swarm cannot create them on the node. */
	if (volume_fixed_kind(v))
		return false;
	return !h || !h->is_seen;
}

/* Returns true if the node has old data that a task must not start on. Under `--volumes leave`, a
 * task uses whatever its node has, as in Docker. */
static bool must_set_old_data_aside(const struct set_step *x, const struct volume_holder *h)
{
	return h && h->standing >= HOLDER_LEFT && !mounted_may_leave(x->state);
}

void homes_choose_first(struct set_step *x, struct volume *v)
{
	const char *node_id = state_node(x->state, x->event->node_id)->meta.id;

	SET_ASSERT(x, !volume_home(v));
	/* Make the node create an empty volume or file first, if it may lack the file or has old
	 * data. An unpack operation without a source folder does that. */
	if (may_lack_file(v, node_id) || must_set_old_data_aside(x, volume_holder(v, node_id)))
		operation_unpack(x, v, (struct volume_arrival){ .folder = nullptr });
	begin_lineage_at(x, v, node_id);
	v->era = x->event->era;
}

/* Records a loss if the task starts on an empty home although other data was found. A label may
 * allow that without asking the operator. */
static void note_ignored_data(struct set_step *x, struct volume *v)
{
	const struct volume_holder *home = volume_home(v), *all = v->holders.items;
	const bool has_data = home->is_seen ? !home->is_empty : home->generation != 0;

	if (has_data || v->loss)
		return;
	for (const struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (volume_may_be_newer(h)) {
			members_note_left_data(x, v, LOSS_WAITED, h);
			return;
		}
	}
}

void homes_start(struct set_step *x, struct volume *v)
{
	const struct node *n = members_home(x);

	SET_ASSERT(x, n == state_node(x->state, x->event->node_id));
	SET_ASSERT(x, !volume_is_missing(volume_home(v)) && !v->arrival);
	for (uint32_t i = 0; i < x->set->count; i++)
		x->set->members[i]->turn = x->state->applied;
	/* No task has run since a final copy, so it has all writes until now, however old it is.
	 * Advance its time before the new task makes it outdated. */
	if (x->set->copy && x->set->copy->is_final)
		x->set->copy->copied_at = x->wall_ns;
	replication_outdate(x->set);
	if (pinned_minds_no_data(x->state, x->event->task))
		note_ignored_data(x, v);
}
