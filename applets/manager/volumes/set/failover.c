/* Decides whether tasks may continue from a copy when their home is lost. Implements the failover
 * part of private.h.
 *
 * The problem. The home is down, was removed, or lacks the newest data. A start on the copy ends
 * the outage, but gives up all writes since that copy, and the home may only be rebooting.
 *
 * The design. classify_failover has the conditions under which the swarm uses a copy automatically;
 * mounts/whole_copy.h says which copy is complete. failover_run then acts if a task needs the data,
 * and pauses after a failed attempt. Until then, the tasks wait, and the copies stay as they are:
 * they may be all that remains. The operator can always choose the copy, with `volume forget`
 * (../after_forget.h).
 *
 * A forecast (../failover_forecast.h) applies the same rules, as if the home were down. */
#include "applets/manager/volumes/set/private.h"

/* ---- the copy ---- */

static bool is_forecast(const struct set_step *x)
{
	return x->event->kind == SET_FORESEE;
}

static const struct volume_copy *find_whole_copy(const struct set_step *x, const struct volume *v)
{
	const struct volume_copy *copy = whole_copy_find(x->state, v, x->set->copy);

	if (!is_forecast(x))
		return copy;
	/* A copy on the home would be lost with it. */
	if (copy && members_has_home_at(v, copy->peer))
		copy = whole_copy_find(x->state, v, nullptr);
	return copy && members_has_home_at(v, copy->peer) ? nullptr : copy;
}

/* Returns true if v's complete copy is the copy that the failover f would use. */
static bool is_in_copy(const struct set_step *x, const struct volume *v, const struct failover *f)
{
	const struct volume_copy *own = find_whole_copy(x, v);

	if (!own || strcmp(own->peer, f->copy->peer) != 0)
		return false;
	return strcmp(replication_folder(x->set, v, own),
		      replication_folder(x->set, f->covered, f->copy)) == 0;
}

/* Returns true if v may have data on its home. The home's last list may be older than a task's
 * first write, so any task there counts as data. */
static bool may_have_data(const struct set_step *x, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	return members_had_task(x, v) || !volume_is_blank(home) || home->err;
}

/* Returns a lost volume that may have data, and that the copy of the failover f lacks; or
 * nullptr. */
static const struct volume *find_lacking(const struct set_step *x, const struct failover *f)
{
	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *v = x->set->members[i];

		if (!members_is_lost(x, v))
			continue;
		if (!is_in_copy(x, v, f) && may_have_data(x, v))
			return v;
	}
	return nullptr;
}

/* Returns why a complete copy is too old for an automatic failover, or nullptr. lost_at is when the
 * home was lost, in Unix ns. */
static const char *judge_age_at(const struct set_policy *policy, const struct volume_copy *copy,
				int64_t lost_at)
{
	/* No task has run since a final copy, so it lacks nothing at any age. */
	if (copy->is_final)
		return nullptr;
	/* If the user has set a limit, only that limit applies. */
	if (policy->age_max_ns) {
		if (lost_at - copy->copied_at > policy->age_max_ns)
			return "the copy is older than " COPY_AGE_LABEL;
		return nullptr;
	}
	/* Without a user's limit, the limit is the age at which `health` warns. */
	if (policy->every_ns && whole_copy_is_old(copy, policy->every_ns, lost_at))
		return "the copy was already old by then";
	return nullptr;
}

/* ---- the decision ---- */

/* Returns when the volumes' home was lost. It also works before failover_run has stored that
 * time. */
static int64_t find_lost_at(const struct set_step *x)
{
	const struct node *home = members_home(x);

	if (x->set->lost_at)
		return x->set->lost_at;
	return home ? home->meta.updated_at : x->wall_ns;
}

/* Returns why the copy is too old, or nullptr. A forecast for a home that is still up assumes the
 * worst moment between two copies. */
static const char *judge_copy_age(const struct set_step *x, const struct volume_copy *copy)
{
	const struct set_policy *policy = &x->set->policy;

	if (!is_forecast(x) || !node_query_is_up(x->state, members_home_id(x->set)))
		return judge_age_at(policy, copy, find_lost_at(x));
	struct volume_copy worst = *copy;

	worst.err = "its home is lost"; /* assume that the copy after the loss has failed */
	if (worst.copied_at > x->wall_ns - policy->every_ns)
		worst.copied_at = x->wall_ns - policy->every_ns;
	if (!judge_age_at(policy, &worst, time_after(x->wall_ns, x->event->notice_ns)))
		return nullptr;
	return policy->age_max_ns ?
		       "the copy could be older than " COPY_AGE_LABEL " when the managers find the "
		       "host down: check that copies succeed, or raise that limit" :
		       "the copy could be too old when the managers find the host down: check that "
		       "copies succeed, or set " COPY_AGE_LABEL;
}

static int64_t find_end_of_wait(const struct set_step *x)
{
	return time_after(find_lost_at(x), x->set->policy.wait_ns);
}

static bool is_worth_waiting(const struct set_step *x, const struct volume_copy *copy)
{
	/* The operator has removed the home node, so it will not return. */
	if (!members_home(x))
		return false;
	/* The home has nothing that a final copy lacks. */
	if (copy->is_final)
		return false;
	return x->wall_ns < find_end_of_wait(x);
}

static bool has_writer_on(const struct set_step *x, const struct node *n)
{
	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *v = x->set->members[i];

		if (members_is_lost(x, v) && pinned_writer(x->state, v, n->meta.id))
			return true;
	}
	return false;
}

/* Decides whether the tasks may fail over to the copy. f->copy and f->lacking must be set. */
static enum failover_state classify_failover(const struct set_step *x, const struct failover *f)
{
	/* A whole copy must exist, on a node of the swarm (mounts/whole_copy.h). */
	if (!f->copy)
		return FAILOVER_NO_COPY;
	/* The copy must have each lost volume that may have data: they are useful only together. */
	if (f->lacking)
		return FAILOVER_COPY_INCOMPLETE;
	/* The copy must have been recent when the home was lost. */
	if (judge_copy_age(x, f->copy))
		return FAILOVER_COPY_TOO_OLD;
	/* The home has the time of swarmbox.copy.wait to return with the last writes. */
	if (!is_forecast(x) && is_worth_waiting(x, f->copy))
		return FAILOVER_HOME_MAY_RETURN;
	const struct node *peer = state_node(x->state, f->copy->peer);
	/* The home can always unpack its own copy. A move follows if the tasks cannot run there. */
	const bool is_own_copy = peer == members_home(x) && peer->status.state == NODE_READY;

	/* Unless it is the home, the copy's node must be ready and active. */
	if (!is_own_copy && !node_query_is_open(peer))
		return FAILOVER_PEER_CLOSED;
	/* The node must also meet the constraints of all tasks. */
	if (!is_own_copy && !members_fit(x, peer))
		return FAILOVER_PEER_UNFIT;
	/* The copy replaces the node's volume of that name, so no task may be using that. */
	if (has_writer_on(x, peer))
		return FAILOVER_PEER_BUSY;
	return FAILOVER_READY;
}

struct failover failover_plan(const struct set_step *x)
{
	struct failover f = {};

	for (uint32_t i = 0; i < x->set->count && !f.copy; i++) {
		const struct volume *v = x->set->members[i];

		if (members_is_lost(x, v))
			f.copy = find_whole_copy(x, v);
		if (f.copy)
			f.covered = v;
	}
	if (f.copy)
		f.lacking = find_lacking(x, &f);
	f.state = classify_failover(x, &f);
	return f;
}

static const char *explain_peer(const struct set_step *x, const struct failover *f, const char *why)
{
	if (is_forecast(x)) /* the forecast's text already names the node */
		return arena_printf(x->arena, "that node %s", why);
	return arena_printf(x->arena, "%s, which has the copy, %s",
			    node_query_name(x->state, f->copy->peer), why);
}

const char *failover_explain(const struct set_step *x, const struct failover *f)
{
	char wait[TIME_TEXT_MAX];

	switch (f->state) {
	case FAILOVER_NO_COPY:
		return "no copy exists";
	case FAILOVER_COPY_INCOMPLETE:
		return arena_printf(x->arena, "the copy on %s lacks volume %s",
				    node_query_name(x->state, f->copy->peer), f->lacking->name);
	case FAILOVER_COPY_TOO_OLD:
		return judge_copy_age(x, f->copy);
	case FAILOVER_HOME_MAY_RETURN:
		duration_format(find_end_of_wait(x) - find_lost_at(x), wait);
		return arena_printf(x->arena, "has %s to return", wait);
	case FAILOVER_PEER_CLOSED:
		return explain_peer(x, f,
				    is_forecast(x) ? "takes no tasks: make it ready and active" :
						     "takes no tasks");
	case FAILOVER_PEER_UNFIT:
		return explain_peer(x, f, "fails the constraints");
	case FAILOVER_PEER_BUSY:
		return explain_peer(x, f, "still runs a task on a volume of that name");
	case FAILOVER_READY:
		break;
	}
	return nullptr;
}

void failover_foresee(struct set_step *x)
{
	const struct volume_set *set = x->set;
	const struct failover f = failover_plan(x);
	struct set_outlook *outlook = &x->result.outlook;

	*outlook = (struct set_outlook){ .copy = f.copy, .obstacle = failover_explain(x, &f) };
	/* While new content is imported or unpacked, no earlier copy can be used for a failover. */
	if (set->operation.kind == OPERATION_IMPORT || set->operation.kind == OPERATION_UNPACK) {
		outlook->obstacle = "its data is being replaced";
		outlook->awaits_copy = true;
	} else if (outlook->obstacle) {
		outlook->awaits_copy = !set->copy || !set->copy->copied_at;
	}
}

/* ---- the failover ---- */

/* Fails over to the copy. If the home node still has some of the volumes, the copy's node unpacks
 * only the lost ones, which then move back. */
static void fail_over(struct set_step *x, const struct failover *f)
{
	struct volume_set *set = x->set;
	const struct volume_set all = *set;
	const struct node *home = members_home(x);
	bool has_intact = false;

	SET_ASSERT(x, f->state == FAILOVER_READY && !f->lacking);
	for (uint32_t i = 0; i < all.count; i++) {
		struct volume *v = all.members[i];
		const bool is_intact = !members_is_lost(x, v);

		if (!is_intact && is_in_copy(x, v, f))
			continue;
		operation_detach(x, v);
		x->set = set;
		if (is_intact)
			has_intact = true;
		else /* a lost volume without data starts empty on the copy's node */
			volume_home(v)->standing = HOLDER_LEFT;
	}
	arrivals_hand_over(x, replication_folder(set, f->covered, f->copy), *f->copy);
	if (has_intact && home && home->spec.availability != AVAILABILITY_DRAIN)
		operation_move(x, x->old_home, false);
}

/* Returns true if the home node had lost some of these volumes while it was up, and still had
 * others. */
static bool was_partly_lost(const struct volume_set *set)
{
	uint32_t missing = 0;

	for (uint32_t i = 0; i < set->count; i++)
		missing += volume_is_missing(volume_home(set->members[i])) != 0;
	return missing && missing < set->count;
}

static void note_lost_at(struct set_step *x)
{
	struct volume_set *set = x->set;
	const struct node *home = members_home(x);

	/* If the home is not down, it lacks the data or was removed. Nothing records since when, so
	 * use the current time. */
	if (!home || home->status.state != NODE_DOWN) {
		if (!set->lost_at)
			set->lost_at = x->wall_ns;
		return;
	}
	if (!set->lost_at)
		set->lost_at = home->meta.updated_at;
	/* The home node had lost only some volumes, and is now down. So the wait before a failover
	 * starts again. */
	if (set->lost_at < home->meta.updated_at && was_partly_lost(set))
		set->lost_at = home->meta.updated_at;
}

/* If the copy's node was removed and the home is up, uses the copy on the home instead. The home
 * has one, because a node keeps the last copy that it has sent. */
static void fall_back_to_own_copy(struct set_step *x)
{
	struct volume_copy *copy = x->set->copy;

	if (!copy || !copy->copied_at)
		return;
	if (state_node(x->state, copy->peer))
		return;
	if (node_query_is_up(x->state, members_home_id(x->set)))
		copy->peer = members_home(x)->meta.id;
}

void failover_run(struct set_step *x)
{
	note_lost_at(x);
	fall_back_to_own_copy(x);
	/* No writes are given up while no task needs the data. */
	if (!x->set->task_count)
		return;
	const struct failover f = failover_plan(x);

	switch (f.state) {
	case FAILOVER_READY:
		if (!members_must_rest(x))
			fail_over(x, &f);
		break;
	case FAILOVER_HOME_MAY_RETURN:
		set_step_wake(x, find_end_of_wait(x));
		break;
	case FAILOVER_NO_COPY:
	case FAILOVER_COPY_INCOMPLETE:
	case FAILOVER_COPY_TOO_OLD:
	case FAILOVER_PEER_CLOSED:
	case FAILOVER_PEER_UNFIT:
	case FAILOVER_PEER_BUSY:
		break; /* set no timer: only a change of the state ends these conditions */
	}
}
