/* Implements eviction.h. */
#include "applets/manager/mounts/eviction.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/vanished.h"
#include "applets/manager/placement/node_query.h"

/* Returns true if the task keeps its container until its data returns: its node will not start
 * it. */
static bool waits_in_place(const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (!in_place_is_set(&t->spec) || !run)
		return false;
	return run->activity != ACTIVITY_UP && run->activity != ACTIVITY_PAUSED;
}

/* Returns true if the task stays although its node lacks the data. */
static bool outlasts_loss(const struct state *s, const struct volume *v, const struct task *t)
{
	/* If the volume has a copy on another node, stop the task: a replacement could start
	 * there. */
	if (v->copy || v->former)
		return false;
	/* Also stop the task if a label or the swarm's setting lets a replacement start without the
	 * data. */
	if (pinned_minds_no_data(s, t))
		return false;
	return waits_in_place(t) || vanished_is_task(v, t);
}

/* Returns true if a task has a node but has not started, and it has since become unclear which
 * host's data of v is valid. */
static bool is_start_undecided(const struct state *s, const struct volume *v, const struct task *t)
{
	bool is_undecided = false;

	if (t->awaits_check && t->status.state < TASK_STARTING)
		(void)holder_choose(s, v, t, &is_undecided); /* only is_undecided is needed */
	return is_undecided;
}

/* Returns true if t, which runs on the node that has v's data, must stop now for v's move. */
static bool must_stop_for_move(const struct volume *v, const struct task *t)
{
	/* No task starts during a move. */
	if (t->status.state != TASK_RUNNING)
		return true;
	/* The target has a first copy, so the task stops for the final copy. A task that is leaving
	 * its node stops when its turn comes. */
	if (v->move->copy.copied_at && !t->leaves_at)
		return true;
	/* The copy has failed, and the volume has never been seen on its home node. Stop the task,
	 * because the leader can give up that home only once no task runs there. */
	return v->move->copy.err && !volume_home(v)->is_seen;
}

/* Returns true if t must stop because of the volume v, which may be nullptr. */
static bool must_stop_for(const struct state *s, const struct volume *v, const struct task *t)
{
	const struct volume_holder *h = volume_holder(v, t->node_id);

	if (!h)
		return false;
	/* The node's data is old, or is being deleted. */
	if (h->standing >= HOLDER_LEFT)
		return true;
	if (volume_is_missing(h) && !outlasts_loss(s, v, t))
		return true;
	if (h->standing != HOLDER_HOME)
		return false;
	if (is_start_undecided(s, v, t))
		return true;
	/* The content is being replaced. */
	if (v->import || v->arrival)
		return true;
	return v->move && must_stop_for_move(v, t);
}

bool eviction_is_required(struct arena *a, const struct state *s, const struct task *t)
{
	if (t->status.state < TASK_ASSIGNED)
		return false;
	const struct list all = pinned_volumes(a, s, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);

		if (must_stop_for(s, state_find(s, OBJECT_VOLUME, m->id), t))
			return true;
	}
	return false;
}

bool eviction_is_requested(struct arena *a, const struct state *s, const struct task *t)
{
	const struct list all = pinned_volumes(a, s, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = state_volume(s, LIST_AT(&all, struct mounted, i)->name);

		if (v && (v->import || (v->move && !v->move->is_automatic)))
			return true;
	}
	return false;
}

static bool is_target_preparing(const struct state *s, const struct volume *v)
{
	if (v->move)
		return !v->move->copy.copied_at;
	/* No move has begun yet, but one is about to if the copy's node accepts tasks. */
	return v->copy && node_query_is_open(state_node(s, v->copy->peer));
}

bool eviction_awaits_target(struct arena *a, const struct state *s, const struct task *t)
{
	const struct node *n = state_node(s, t->node_id);

	if (!n || n->spec.availability != AVAILABILITY_DRAIN)
		return false;
	if (n->status.state != NODE_READY || t->status.state != TASK_RUNNING)
		return false;
	const struct list all = pinned_volumes(a, s, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = state_volume(s, LIST_AT(&all, struct mounted, i)->name);

		if (!volume_home(v) || volume_home(v) != volume_holder(v, t->node_id))
			continue;
		if (is_target_preparing(s, v))
			return true;
	}
	return false;
}
