/* What follows when the home is down, removed, or lacks the newest data. Implements the failover
 * part of private.h. The copies stay as they are meanwhile: they may be all that remains. */
#include "applets/manager/volumes/set/failover.h"
#include "applets/manager/state/group.h"
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/volumes/set/private.h"

static int is_in_copy(const struct set_step *x, const struct volume *v, const struct failover *f)
{
	const struct volume_copy *own = whole_copy_find(x->state, v, x->set->copy);

	return own && strcmp(own->peer, f->copy->peer) == 0 &&
	       strcmp(replication_folder(x->set, v, own),
		      replication_folder(x->set, f->covered, f->copy)) == 0;
}

/* The home's last list may be older than a task's first write, so each task there counts. */
static int may_have_data(const struct set_step *x, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	return members_had_task(x, v) || !volume_is_blank(home) || home->err;
}

static const char *find_peer_obstacle(const struct set_step *x, const struct node *peer)
{
	/* The home can always unpack its own copy. A move follows if the tasks cannot run there. */
	const int is_home = peer == members_home(x) && peer->status.state == NODE_READY;

	if (!is_home && !node_query_is_open(peer))
		return "takes no tasks";
	if (!is_home && !members_fit(x, peer))
		return "fails the constraints";
	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *v = x->set->members[i];

		if (holder_is_lost(x->state, volume_home(v)) &&
		    pinned_writer(x->state, v, peer->meta.id))
			return "still runs a task on a volume of that name";
	}
	return NULL;
}

const char *failover_judge_age(const struct set_policy *policy, const struct volume_copy *copy,
			       int64_t lost_at)
{
	if (copy->is_final)
		return NULL;
	if (policy->age_max_ns)
		return lost_at - copy->copied_at > policy->age_max_ns ?
			       "the copy is older than " COPY_AGE_LABEL :
			       NULL;
	return policy->every_ns && whole_copy_is_old(copy, policy->every_ns, lost_at) ?
		       "the copy was already old by then" :
		       NULL;
}

static const char *find_obstacle(const struct set_step *x, struct failover *f)
{
	const struct set_policy *policy = &x->set->policy;
	const struct node *home = members_home(x), *peer = state_node(x->state, f->copy->peer);
	const char *host = node_query_name(x->state, f->copy->peer);
	int64_t lost_at = x->set->lost_at;
	char wait[TIME_TEXT_MAX];

	if (!lost_at)
		lost_at = home ? home->meta.updated_at : x->wall_ns;
	if (f->lacking)
		return arena_printf(x->arena, "the copy on %s lacks volume %s", host,
				    f->lacking->name);
	if (failover_judge_age(policy, f->copy, lost_at))
		return failover_judge_age(policy, f->copy, lost_at);
	if (home && !f->copy->is_final && x->wall_ns < time_after(lost_at, policy->wait_ns)) {
		f->until_ns = time_after(lost_at, policy->wait_ns);
		duration_format(f->until_ns - lost_at, wait);
		return arena_printf(x->arena, "has %s to return", wait);
	}
	const char *why = find_peer_obstacle(x, peer);

	return why ? arena_printf(x->arena, "%s, which has the copy, %s", host, why) : NULL;
}

struct failover failover_plan(const struct set_step *x)
{
	const struct volume_set *set = x->set;
	struct failover f = { .obstacle = "no copy exists" };

	for (uint32_t i = 0; i < set->count && !f.copy; i++) {
		if (holder_is_lost(x->state, volume_home(set->members[i])))
			f.copy = whole_copy_find(x->state, set->members[i], set->copy);
		f.covered = f.copy ? set->members[i] : NULL;
	}
	if (!f.copy)
		return f;
	for (uint32_t i = 0; i < set->count && !f.lacking; i++) {
		const struct volume *v = set->members[i];

		if (holder_is_lost(x->state, volume_home(v)) && !is_in_copy(x, v, &f) &&
		    may_have_data(x, v))
			f.lacking = v;
	}
	f.obstacle = find_obstacle(x, &f);
	return f;
}

/* If the home still has some members, the peer unpacks the others, which then move back. */
static void fail_over(struct set_step *x, const struct failover *f)
{
	struct volume_set *set = x->set;
	const struct volume_set all = *set;
	const struct node *home = members_home(x);
	int has_intact = 0;

	SET_ASSERT(x, !f->obstacle && !f->lacking);
	for (uint32_t i = 0; i < all.count; i++) {
		struct volume *v = all.members[i];
		const int is_intact = !holder_is_lost(x->state, volume_home(v));

		if (!is_intact && is_in_copy(x, v, f))
			continue;
		operation_detach(x, v);
		x->set = set;
		has_intact |= is_intact;
		if (!is_intact) /* it was empty, and begins again beside the others */
			volume_home(v)->standing = HOLDER_LEFT;
	}
	arrivals_hand_over(x, replication_folder(set, f->covered, f->copy), *f->copy);
	if (has_intact && home && home->spec.availability != AVAILABILITY_DRAIN)
		operation_move(x, x->old_home, 0);
}

/* Returns 1 if the home had lost some members while it was up, and still had others. */
static int was_partly_lost(const struct volume_set *set)
{
	uint32_t missing = 0;

	for (uint32_t i = 0; i < set->count; i++)
		missing += volume_is_missing(volume_home(set->members[i])) != 0;
	return missing && missing < set->count;
}

void failover_run(struct set_step *x)
{
	struct volume_set *set = x->set;
	const struct node *home = members_home(x);
	const int is_up = node_query_is_up(x->state, members_home_id(set));

	if (!set->lost_at)
		set->lost_at = is_up || !home ? x->wall_ns : home->meta.updated_at;
	/* Now the other members are lost, too, and the home has its whole time to return. */
	if (home && !is_up && set->lost_at < home->meta.updated_at && was_partly_lost(set))
		set->lost_at = home->meta.updated_at;
	if (home && is_up && set->copy && set->copy->copied_at &&
	    !state_node(x->state, set->copy->peer))
		set->copy->peer = home->meta.id; /* a sender keeps what it has sent */
	if (!set->task_count)
		return;
	const struct failover f = failover_plan(x);

	if (f.obstacle)
		(void)members_is_due(x, f.until_ns); /* only for the next check */
	else if (!members_must_rest(x))
		fail_over(x, &f);
}

/* ---- starting without the data ---- */

/* Returns when the waiting task may start without its data, if the set's policy allows that at all;
 * 0: never. home NULL: it cannot help. */
static int64_t end_of_patience(const struct state *s, const struct task *t, const struct node *home)
{
	const int64_t wait_ns =
		settings_of_service(&state_service(s, t->service_id)->spec).volume_wait_ns;
	const int fits = home && node_query_fits(s, &t->spec, home);

	if (t->status.state >= TASK_ASSIGNED || (fits && node_query_is_open(home)))
		return 0;
	if (wait_ns >= 0)
		return time_after(t->meta.created_at, wait_ns);
	if (persistent_has_folders(t->spec.container_spec))
		return 0;
	if (!fits)
		return t->meta.created_at;
	if (home->status.state != NODE_DOWN || home->spec.availability == AVAILABILITY_DRAIN)
		return 0;
	return time_after(home->meta.updated_at, HOME_WAIT_NS);
}

/* Returns 0 for the volume of a removed service, which the rest of its group has yet to drop. */
static int is_mounted(const struct set_step *x, const struct volume *v)
{
	struct pinned_tasks it = { 0 };
	const struct task *t;

	while ((t = pinned_next(x->arena, x->state, v->meta.id, &it))) {
		if (!group_has_volume(&t->group_volumes, v->name))
			return 1;
	}
	return mount_users_find(x->event->turn, v->name) != NULL;
}

/* A copy is better than an empty volume. Without one, the swarm's setting alone gives up copied
 * data only when it is gone. */
void failover_end_waiting(struct set_step *x)
{
	struct volume_set *set = x->set;
	const struct volume_set all = *set;
	const int is_lost = members_are_lost(x);
	const int is_missing = is_lost && node_query_is_up(x->state, members_home_id(set));
	const struct node *home = is_missing ? NULL : members_home(x);
	int64_t last = 0, since = INT64_MAX;

	if (!set->task_count || set->operation.kind != OPERATION_NONE ||
	    (set->copy && (set->copy->copied_at || (home && set->policy.patience_ns < 0))))
		return;
	for (uint32_t i = 0; i < all.count; i++) {
		if (all.members[i]->former && !is_lost)
			return;
	}
	for (uint32_t i = 0; i < set->task_count; i++) {
		const int64_t end = end_of_patience(x->state, set->tasks[i], home);

		if (!end)
			return;
		last = end > last ? end : last;
		since = set->tasks[i]->meta.created_at < since ? set->tasks[i]->meta.created_at :
								 since;
	}
	/* A stopped service may need the data for longer. */
	if (set->policy.patience_ns < 0 ?
		    !mounted_may_leave(x->state) :
		    !members_is_due(x, time_after(since, set->policy.patience_ns)))
		return;
	if (!members_is_due(x, last) || (!is_missing && !moves_find_node(x)))
		return;
	for (uint32_t i = 0; i < all.count; i++) {
		struct volume *v = all.members[i];

		if ((is_missing && !volume_is_missing(volume_home(v))) ||
		    whole_copy_find(x->state, v, NULL) || !is_mounted(x, v))
			continue;
		members_note_loss(x, v, LOSS_WAITED, 0);
		v->needs_files = 0;
		replication_drop(x, v);
		x->set = set;
		volume_home(v)->standing = HOLDER_LEFT;
	}
}
