/* Ends a volume's warnings of a loss or a failure when their time is over. Implements the expiry
 * part of private.h. */
#include "applets/manager/volumes/set/private.h"

static bool has_run_since_loss(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && t->running_at < v->loss->at)
		t = state_tasks_next(&it);
	return t != nullptr;
}

/* Returns true if the host with the lost writes is away, or has only just returned. */
static bool are_lost_writes_unseen(const struct set_step *x, const struct volume *v)
{
	const struct volume_holder *all = v->holders.items;

	for (const struct volume_holder *h = all; h < all + v->holders.count; h++) {
		const struct node *n = state_node(x->state, h->node_id);

		if (!n || !holder_has_lost_writes(x->state, v, h))
			continue;
		if (n->status.state == NODE_DOWN)
			return true;
		if (x->wall_ns < time_after(n->meta.updated_at, VOLUME_LOSS_NS / 2))
			return true;
	}
	return false;
}

static bool may_end_loss(const struct set_step *x, const struct volume *v)
{
	/* No service uses the volume, so the warning may end. */
	if (v->is_released)
		return true;
	/* The warning of lost data lasts until a task has run without that data, however late it
	 * starts. */
	if (!has_run_since_loss(x->state, v))
		return false;
	/* The operator must have had the time to look at the newest writes. */
	return !are_lost_writes_unseen(x, v);
}

void expiry_check(struct set_step *x, struct volume *v)
{
	if (v->loss && x->wall_ns >= time_after(v->loss->at, VOLUME_LOSS_NS)) {
		if (may_end_loss(x, v))
			v->loss = nullptr;
		else
			v->loss->at = x->wall_ns;
	}
	if (v->loss)
		set_step_wake(x, time_after(v->loss->at, VOLUME_LOSS_NS));
	if (v->err && set_step_is_due(x, time_after(v->failed_at, VOLUME_LOSS_NS)))
		v->err = nullptr;
}
