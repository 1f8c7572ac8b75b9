/* Why a task must wait for a volume, and what the operator can do. Implements the wait_reason part
 * of private.h. A text names only commands that work for that kind of volume. */
#include "applets/manager/mounts/project_data.h"
#include "applets/manager/volumes/last_backup.h"
#include "applets/manager/mounts/vanished.h"
#include "applets/manager/volumes/set/private.h"
#include "applets/lib/model/older.h"

#define FORGET "'swarmbox volume forget %s'"

const char *wait_reason_advise_return(const struct state *s, const char *node_id, int64_t clock_ns)
{
	const struct node *n = state_node(s, node_id);
	const int64_t ends_s = n ? n->description.cert_ends_s : 0;

	if (ends_s > 0 && ends_s < clock_ns / SECOND_NS)
		return "run 'swarmbox join' there, as its certificate has expired";
	return n ? "start it" : "let its host join again";
}

static uint32_t count_lost(const struct set_step *x)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < x->set->count; i++)
		count += members_is_lost(x, x->set->members[i]);
	return count;
}

/* Appends the names of the lost volumes that have a complete copy or, without with_copy, of those
 * that lack one. */
static const char *add_lost_names(const struct set_step *x, const char *names, bool with_copy)
{
	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *v = x->set->members[i];
		const bool has_copy = whole_copy_find(x->state, v, x->set->copy) != nullptr;

		if (members_is_lost(x, v) && has_copy == with_copy)
			names = arena_printf(x->arena, "%s%s%s", names, *names ? " " : "",
					     volume_argument(x->arena, v->name));
	}
	return names;
}

/* Returns the `volume forget` command to advise. It names all lost volumes that are used together:
 * tasks must not get some from the copy, and the others from a home node that returns in between.
 * With --node, a volume that has failed over meanwhile is not affected. */
static const char *advise_forget(const struct set_step *x, const struct volume *v,
				 const struct failover *f)
{
	struct arena *a = x->arena;

	if (!f->copy || (v->arrival && !volume_unpacks_import(v)))
		return arena_printf(a, "give up the data with " FORGET,
				    volume_argument(a, v->name));
	/* Volumes without a copy come last: once they are given up, the rest fails over by
	 * itself. */
	const char *names = add_lost_names(x, add_lost_names(x, "", true), false);

	if (count_lost(x) > 1)
		names = arena_printf(a, "%s --node %s", names,
				     holder_hostname(x->state, volume_home(v)));
	const char *peer = node_query_name(x->state, f->copy->peer);

	/* `volume forget` would meet the same obstacle as a failover, so advise fixing that
	 * first. */
	if (f->copy->obstacle)
		return arena_printf(
			a,
			"fix the error that prevents unpacking the copy on %s (%.300s), and then "
			"go back to the copy on %s with " FORGET,
			peer, f->copy->obstacle, peer, names);
	return arena_printf(a, "go back to the copy on %s with " FORGET, peer, names);
}

static bool is_backup_useful(const struct volume *v, const struct failover *f, int64_t run_at)
{
	if (!run_at || v->arrival)
		return false;
	/* A backup cannot be restored into a volume that mounts a device. */
	if (labels_get(&v->options, "device") && !volume_bind_device(&v->options))
		return false;
	if (!f->copy || f->lacking)
		return true;
	return f->copy->copied_at < run_at;
}

/* Appends to the options in `ways` the backup if it is newer than the copy, and old data that is
 * newer than the backup. */
static const char *add_backup_advice(const struct set_step *x, const struct volume *v,
				     const struct failover *f, const char *ways)
{
	const struct last_backup saved = last_backup_find(x->state, v);
	char time[TIME_TEXT_MAX];

	if (!is_backup_useful(v, f, saved.run_at))
		return ways;
	const struct volume_holder *newer = last_backup_find_newer(x->state, v, saved);

	if (newer)
		ways = arena_printf(x->arena,
				    "%s, use the old data that is newer than its backup with "
				    "'swarmbox volume forget %s --keep %s'",
				    ways, volume_argument(x->arena, v->name),
				    holder_hostname(x->state, newer));
	time_format(saved.run_at, time);
	return arena_printf(
		x->arena, "%s, bring back its backup of %.19sZ with 'swarmbox offsite restore %s'",
		ways, time, volume_argument(x->arena, saved.name));
}

/* Returns what keeps the swarm from continuing by itself, or nullptr. */
static const char *explain_delay(const struct set_step *x, const struct volume *v,
				 const struct volume_holder *h, const struct failover *f)
{
	const int64_t patience_ns = x->set->policy.patience_ns;
	char wait[TIME_TEXT_MAX];

	if (x->set->operation.kind == OPERATION_UNPACK && !node_query_is_up(x->state, h->node_id))
		return "was unpacking new content";
	if (h == volume_home(v) && (x->set->copy || f->copy))
		return f->state == FAILOVER_READY ? v->err : failover_explain(x, f);
	/* The tasks wait without a time limit (empty_start.c), so there is no delay to report. */
	if (patience_ns < 0 && !(mounted_may_leave(x->state) && state_node(x->state, h->node_id)))
		return nullptr;
	duration_format(patience_ns >= 0 ? patience_ns : HOME_WAIT_NS, wait);
	return arena_printf(x->arena, "has %s to return", wait);
}

const char *wait_reason_explain_lost(const struct set_step *x, const struct volume *v,
				     const struct volume_holder *h, const struct task *t)
{
	struct arena *a = x->arena;
	const bool is_home = h == volume_home(v), is_up = node_query_is_up(x->state, h->node_id);
	const struct failover f = is_home ? failover_plan(x) : (struct failover){};
	const char *host = holder_hostname(x->state, h),
		   *delay = t ? explain_delay(x, v, h, &f) : nullptr;
	const char *what = is_up			    ? h->err :
			   state_node(x->state, h->node_id) ? "is down" :
							      "was removed";
	const char *first =
		is_up ? "mount its disk" :
			wait_reason_advise_return(x->state, h->node_id,
						  x->wall_ns - x->event->pass->ahead_ns);
	const char *last = advise_forget(x, v, &f);

	if (is_up && vanished_is_holder(h))
		first = "put it back";
	if (is_up && holders_lacks_file(h)) {
		first = arena_printf(a, "copy %s there", v->name);
		last = arena_printf(
			a, "name the host that has it with 'swarmbox volume forget %s --keep HOST'",
			volume_argument(a, v->name));
	}
	if (is_up && !volume_fixed_kind(v))
		first = arena_printf(a, "%s, run 'swarmbox volume import %s'", first,
				     volume_argument(a, v->name));
	if (is_home)
		first = add_backup_advice(x, f.lacking ? f.lacking : v, &f, first);
	if (is_up && h->is_seen && !(f.copy && count_lost(x) > 1))
		last = arena_printf(a, "%s (--keep %s uses what is there)", last, host);
	if (!t)
		return arena_printf(a, "volume %s: %s %s: %s, or %s", v->name, host, what, first,
				    last);
	return arena_printf(a, MOUNTS_AWAITED "%s: that node %s%s%s; %s, or %s", host, what,
			    delay ? ", and " : "", delay ? delay : "", first, last);
}

/* Explains a folder that has vanished under a running task. The task still has it open, so only
 * --force gives it up. */
static const char *explain_vanished(const struct set_step *x, const struct volume *v,
				    const struct task *survivor)
{
	return arena_printf(x->arena,
			    "%s was deleted or moved on %s: %s still runs, but could not start "
			    "again, and may lose what it writes there. Put it back, deploy from a "
			    "checkout that has it, or give it up with 'swarmbox volume forget "
			    "--force %s'",
			    v->name, holder_hostname(x->state, volume_home(v)),
			    survivor->service_name, volume_argument(x->arena, v->name));
}

/* Explains why the host h, which has the data and is up, cannot take the task. */
static const char *explain_unfit(const struct set_step *x, const struct volume_set *set,
				 const struct volume *v, const struct volume_holder *h)
{
	struct arena *a = x->arena;
	const struct node *n = state_node(x->state, h->node_id);
	const char *move =
		project_data_advise_move(x->event->pass, set->members, set->count, v, "NODE");
	const char *why;

	if (n->spec.availability != AVAILABILITY_ACTIVE)
		why = arena_printf(
			a, "that node is %s; activate it, or %s",
			n->spec.availability == AVAILABILITY_DRAIN ? "drained" : "paused", move);
	else if (node_is_refused(n))
		why = "that node's swarmbox is too old; install the managers' version there";
	else if (n->status.state != NODE_READY)
		why = "that node's engine does not answer";
	else
		why = arena_printf(a, "%s; change that, or %s", x->event->unfit, move);
	/* The swarm tries that move again by itself, so its failure is why the task still waits. */
	if (set->copy && v->err)
		why = arena_printf(a, "%s (%s)", why, v->err);
	return arena_printf(a, MOUNTS_AWAITED "%s: %s", holder_hostname(x->state, h), why);
}

static const char *explain_work(const struct set_step *x, const char *what, const char *err)
{
	return arena_printf(x->arena, "its volume is being %s%s%s", what, err ? ": " : "",
			    err ? err : "");
}

static const char *describe_copying(const struct set_step *x, const char *to)
{
	return arena_printf(x->arena, "copied to %s", node_query_name(x->state, to));
}

static const char *explain_move(const struct set_step *x, const struct volume *v)
{
	const struct volume_move *move = &x->set->operation.move;
	const char *what = describe_copying(x, move->to);

	/* The task has ended before the first copy of the operator's move is complete. That copy
	 * may take long, so mention how to cancel the move. */
	if (!move->is_automatic && !move->copy.copied_at && !v->loss)
		what = arena_printf(x->arena, "%s ('swarmbox volume move --cancel %s' ends that)",
				    what, volume_argument(x->arena, v->name));
	return explain_work(x, what, move->copy.err);
}

/* Explains what a task waits for while v's home node unpacks a copy or empties v. */
static const char *explain_arrival(const struct set_step *x, const struct volume *v)
{
	const char *what =
		arena_printf(x->arena, "%s on %s", v->arrival->folder ? "restored" : "emptied",
			     node_query_name(x->state, members_home_id(x->set)));
	const char *err = v->err;

	/* There is no former home node to return to, so the swarm retries the unpacking without
	 * end. */
	if (err && v->arrival->folder && !v->arrival->from)
		err = arena_printf(x->arena, "%s; wait, or give up the data with " FORGET, err,
				   volume_argument(x->arena, v->name));
	return explain_work(x, what, err);
}

/* Returns the operation that a task must wait for, or nullptr. */
static const char *explain_operation(const struct set_step *x, const struct volume *v)
{
	const struct set_operation *op = &x->set->operation;

	/* If the home is lost, that is the better reason to report. */
	if (!node_query_is_up(x->state, members_home_id(x->set)))
		return nullptr;
	switch (op->kind) {
	case OPERATION_NONE:
		break;
	case OPERATION_MOVE:
		return explain_move(x, v);
	case OPERATION_IMPORT:
	case OPERATION_UNPACK:
		if (v->import)
			return explain_work(x, "imported", v->err);
		if (v->arrival)
			return explain_arrival(x, v);
		/* Another volume is being unpacked, and then all volumes of the set move. */
		if (op->kind == OPERATION_UNPACK && op->move_to)
			return explain_work(x, describe_copying(x, op->move_to), v->err);
		break;
	}
	return nullptr;
}

static const char *explain_inventory(const struct set_step *x, const struct node *n)
{
	const char *host = node_query_name(x->state, n->meta.id);

	if (n->counted_era == ERA_UNLISTED)
		return arena_printf(x->arena,
				    "%s may have data of its volume, but has not reported it yet: "
				    "start this version of swarmbox there, or run 'swarmbox node "
				    "rm %s'",
				    host, n->meta.id);
	if (n->status.state != NODE_DOWN)
		return arena_printf(x->arena, "%s has not reported its volumes yet", host);
	return arena_printf(x->arena,
			    "the managers were restored, and %s, which is down, may have newer "
			    "data of its volume: start it, or run 'swarmbox node rm %s'",
			    host, n->meta.id);
}

enum { BARRED = 1, CLOSED = 2, FIXED = 4, UNFIT = 8 };

/* What speaks against moving a set of volumes to a node. */
struct hindrance {
	int weight; /* a sum of BARRED, CLOSED, FIXED and UNFIT */
	/* a message about a volume that the operator must deal with first, or nullptr */
	const char *first;
	/* a volume under whose name the node has other data, or nullptr */
	const struct volume *barred;
};

static struct hindrance find_hindrance(const struct set_step *x, const struct volume_set *set,
				       const char *to)
{
	struct volume_set asked = *set;
	struct set_step other = *x;
	struct hindrance found = {};

	other.set = &asked;
	if (!node_query_is_open(state_node(x->state, to)))
		found.weight = CLOSED;
	if (!pinned_all_fit(x->state, set->tasks, set->user_count, state_node(x->state, to)))
		found.weight |= UNFIT;
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume *v = set->members[i];
		const struct volume_holder *h = volume_holder(v, to);

		found.first = found.first ? found.first : holder_question(x->arena, x->state, v);
		if (!found.first && volume_is_missing(volume_home(v)))
			found.first = wait_reason_explain_lost(&other, v, volume_home(v), nullptr);
		if (!found.barred && h != volume_home(v) && holder_bars_move(h))
			found.barred = v;
		/* That move would work, but it sets aside data with newer writes. */
		if (h && holder_has_lost_writes(x->state, v, h))
			found.weight |= BARRED;
		found.weight |= (found.barred ? BARRED : 0) | (volume_fixed_kind(v) ? FIXED : 0);
	}
	return found;
}

/* Two volumes of a task are on different hosts. Names the move that is easier to make, and what
 * must come before it. */
static const char *explain_apart(const struct set_step *x, const struct set_result *a,
				 const struct set_result *b)
{
	const struct hindrance there = find_hindrance(x, b->next, a->target->node_id);
	const struct hindrance back = find_hindrance(x, a->next, b->target->node_id);
	const bool is_reversed = there.weight > back.weight;
	const struct hindrance found = is_reversed ? back : there;
	const struct set_result *stays = is_reversed ? b : a, *moves = is_reversed ? a : b;
	const char *host = holder_hostname(x->state, stays->target), *first = "";

	if (found.first)
		return found.first;
	if (!node_query_is_open(state_node(x->state, stays->target->node_id)))
		return explain_unfit(x, stays->next, stays->member, stays->target);
	if (found.barred)
		first = arena_printf(x->arena,
				     "give up the other data on %s with 'swarmbox volume forget "
				     "%s --node %s', then ",
				     host, volume_argument(x->arena, found.barred->name), host);
	return arena_printf(x->arena, MOUNTS_AWAITED "%s, but its volume %s is on %s: %s%s", host,
			    moves->member->name, holder_hostname(x->state, moves->target), first,
			    project_data_advise_move(x->event->pass, moves->next->members,
						     moves->next->count, moves->member,
						     found.weight & UNFIT ? "NODE" : host));
}

/* Returns true if a node that has yet to report may have newer data of v. */
static bool must_await_inventory(const struct set_event *e, const struct volume *v)
{
	if (!e->awaited)
		return false;
	return !volume_home(v) || v->era != e->era;
}

/* Returns why the event's task cannot start on v's data on the host h, or nullptr. */
static const char *explain_holder(const struct set_step *x, const struct volume *v,
				  const struct volume_holder *h)
{
	const struct set_event *e = x->event;

	if (holder_is_lost(x->state, h))
		return wait_reason_explain_lost(x, v, h, e->task);
	if (e->unfit)
		return explain_unfit(x, x->set, v, h);
	if (e->beside && strcmp(e->beside->target->node_id, h->node_id) != 0)
		return explain_apart(x, e->beside, &(struct set_result){ x->set, v, .target = h });
	return ties_explain(x, v);
}

/* Sets the result's `wait` if the event's task must wait. Returns the host whose data of v the task
 * needs, or nullptr. */
static const struct volume_holder *find_target_of_task(struct set_step *x, const struct volume *v)
{
	bool is_undecided = false;
	const struct volume_holder *h = holder_choose(x->state, v, x->event->task, &is_undecided);

	x->result.wait = explain_operation(x, v);
	if (!x->result.wait && is_undecided)
		x->result.wait = holder_question(x->arena, x->state, v);
	return h;
}

/* Works like find_target_of_task without a task, to report what is wrong with the volume. */
static const struct volume_holder *find_target_of_volume(struct set_step *x, const struct volume *v)
{
	const struct task *survivor = vanished_find_task(x->state, v);

	x->result.wait = holder_question(x->arena, x->state, v);
	if (!x->result.wait && survivor)
		x->result.wait = explain_vanished(x, v, survivor);
	return v->arrival ? nullptr : volume_home(v);
}

void wait_reason_explain(struct set_step *x, const struct volume *v)
{
	if (must_await_inventory(x->event, v)) {
		x->result.wait = explain_inventory(x, x->event->awaited);
		return;
	}
	const struct volume_holder *h =
		x->event->task ? find_target_of_task(x, v) : find_target_of_volume(x, v);

	if (x->result.wait || !h)
		return;
	if (!x->event->task && holder_is_lost(x->state, h)) {
		const struct failover f = failover_plan(x);

		x->result.lost = (struct lost_home){ explain_delay(x, v, h, &f),
						     f.state == FAILOVER_READY && !v->err };
	}
	x->result.wait = explain_holder(x, v, h);
	x->result.target = h;
}
