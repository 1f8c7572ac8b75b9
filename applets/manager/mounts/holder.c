/* Implements holder.h. */
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/state/group.h"

/* ---- one holder ---- */

const char *holder_hostname(const struct state *s, const struct volume_holder *h)
{
	const struct node *n = state_node(s, h->node_id);

	if (n && slice_of(n->description.hostname).len)
		return n->description.hostname;
	return h->host ? h->host : h->node_id;
}

bool holder_is_lost(const struct state *s, const struct volume_holder *h)
{
	return h && (!node_query_is_up(s, h->node_id) || volume_is_missing(h));
}

bool holder_has_lost_writes(const struct state *s, const struct volume *v,
			    const struct volume_holder *h)
{
	if (!v->loss || h->standing != HOLDER_LEFT)
		return false;
	/* A host from which the data has vanished has the lost writes only once the data is back
	 * there. */
	if (v->loss->cause == LOSS_VANISHED && (!h->generation || h->err))
		return false;
	return slice_is(slice_of(v->loss->host), holder_hostname(s, h));
}

bool holder_has_unmerged_data(const struct state *s, const struct volume *v,
			      const struct volume_holder *h)
{
	if (!h || h->standing != HOLDER_LEFT || volume_is_blank(h) || persistent_is_tie(v->name))
		return false;
	return holder_has_lost_writes(s, v, h) || h->generation < v->replaced;
}

bool holder_is_back_on_lost_host(const struct state *s, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	if (!v->loss || !home || v->arrival || v->loss->cause == LOSS_VANISHED)
		return false;
	/* The generation counts the versions of v's data. The loss raised it to v->replaced, and
	 * each later move raised it again. So without a higher value, v has not moved since the
	 * loss. */
	if (!v->replaced || v->generation <= v->replaced)
		return false;
	return slice_is(slice_of(v->loss->host), holder_hostname(s, home));
}

bool holder_bars_move(const struct volume_holder *h)
{
	return h && !volume_is_blank(h) && h->standing < HOLDER_LEFT;
}

bool holder_removes_only_copy(const struct state *s, const struct volume_holder *h)
{
	return h->standing == HOLDER_DOOMED && !h->is_seen && !h->generation &&
	       state_node(s, h->node_id);
}

/* ---- the contenders ---- */

/* Returns true if the volume is empty on its home node, as far as the swarm knows. */
static bool is_home_empty(const struct state *s, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const struct node *n = state_node(s, home->node_id);

	if (v->arrival || volume_is_missing(home))
		return false;
	if (home->is_seen)
		return home->is_empty;
	/* The node has not listed the volume. That proves nothing until the node has sent its first
	 * list. */
	return v->is_released || (n && n->counted_era != ERA_UNLISTED);
}

static bool may_have_written(const struct volume *v, const struct task *t)
{
	/* A volume in group_volumes only decides where the task runs; the task does not mount
	 * it. */
	if (group_has_volume(&t->group_volumes, v->name))
		return false;
	return t->running_at || task_has_begun(t) || task_has_succeeded(t);
}

/* Returns true if the volume has no home node, or has never had data there. */
static bool is_unwritten(const struct state *s, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	struct state_tasks it;

	if (!home)
		return true;
	if (!is_home_empty(s, v))
		return false;
	/* The node's last list may be older than a task's writes. */
	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (slice_is(slice_of(t->node_id), home->node_id) && may_have_written(v, t))
			return false;
	}
	return true;
}

/* Returns true if the host h may have the volume's newest data. */
static bool is_contender(const struct state *s, const struct volume *v,
			 const struct volume_holder *h)
{
	if (h->standing == HOLDER_HOME)
		return true;
	/* Data whose age relative to the home node's data is unknown may be newer. */
	if (volume_may_be_newer(h))
		return true;
	if (h->standing != HOLDER_OWN)
		return false;
	if (h->is_empty || h->is_shared)
		return false;
	/* Data that replicas have written may be the newest, unless the volume has a home node with
	 * data. */
	return is_unwritten(s, v);
}

bool holder_is_awaited(struct arena *a, const struct state *s, const struct volume *v,
		       const struct volume_holder *h)
{
	return is_contender(s, v, h) && pinned_has_task(a, s, v);
}

bool holder_is_under_task(struct arena *a, const struct state *s, const struct task *t)
{
	const struct list all = t->node_id ? pinned_volumes(a, s, t) : (struct list){};

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = state_volume(s, LIST_AT(&all, struct mounted, i)->name);
		const struct volume_holder *h = volume_holder(v, t->node_id);

		if (h && (volume_home(v) ? h == volume_home(v) : is_contender(s, v, h)))
			return true;
	}
	return false;
}

/* ---- the choice ---- */

/* Returns true if the task's constraints allow the node of h. A removed node is always allowed,
 * because it may return with any labels. */
static bool may_run_at(const struct state *s, const struct task *t, const struct volume_holder *h)
{
	const struct node *n = state_node(s, h->node_id);

	return !t || !n || node_query_fits(s, &t->spec, n);
}

/* Returns true if the task has already waited its full time for the data on the host h. When the
 * leader gives up a lost home node, that node's data counts as written by replicas (HOLDER_OWN),
 * and the task must not wait for it again. */
static bool is_waited_out(const struct state *s, const struct volume *v, const struct task *t,
			  const struct volume_holder *h)
{
	if (h->standing != HOLDER_OWN)
		return false;
	if (!v->loss || v->loss->cause != LOSS_WAITED)
		return false;
	if (!pinned_minds_no_data(s, t))
		return false;
	/* Skip this host only if the task cannot start there now: its data is still better than an
	 * empty volume. */
	return !may_run_at(s, t, h) || !node_query_is_open(state_node(s, h->node_id));
}

struct contenders {
	uint32_t count;
	/* the host with the highest version counter (generation) */
	const struct volume_holder *newest;
	/* one of the hosts has data whose age relative to the others is unknown */
	bool has_unsorted;
	uint32_t fitting_count; /* the number of these hosts that meet the task's constraints */
	/* a host that meets the task's constraints, and if possible accepts tasks */
	const struct volume_holder *fitting;
};

static struct contenders find_contenders(const struct state *s, const struct volume *v,
					 const struct task *t)
{
	struct contenders found = {};

	for (uint32_t i = 0; v && i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (!is_contender(s, v, h) || is_waited_out(s, v, t, h))
			continue;
		found.count++;
		if (!found.newest || h->generation >= found.newest->generation)
			found.newest = h;
		if (volume_may_be_newer(h))
			found.has_unsorted = true;
		if (!may_run_at(s, t, h))
			continue;
		found.fitting_count++;
		if (!found.fitting || !node_query_is_open(state_node(s, found.fitting->node_id)))
			found.fitting = h;
	}
	return found;
}

/* Returns true if the data on the host that meets the task's constraints is outdated: the version
 * counters (generations) show that a task has since run on another host's data. The constraints
 * then do not justify choosing that host. */
static bool is_fitting_outdated(const struct volume *v, const struct contenders *c)
{
	if (volume_home(v) || !c->fitting)
		return false;
	if (c->newest->standing != HOLDER_UNSORTED)
		return false;
	return c->fitting->generation < c->newest->generation;
}

enum choice_kind {
	CHOICE_BEST_GUESS, /* the operator need not be asked */
	CHOICE_BY_CONSTRAINTS,
	CHOICE_UNDECIDED,
};

static enum choice_kind classify_choice(const struct state *s, const struct volume *v,
					const struct task *t, const struct contenders *c)
{
	const struct volume_holder *home = volume_home(v);
	const bool is_home_contested = home && c->has_unsorted;

	if (c->count <= 1)
		return CHOICE_BEST_GUESS;
	/* A label or the swarm's setting says that any data will do. */
	if (pinned_minds_no_data(s, t))
		return CHOICE_BEST_GUESS;
	/* If replicas keep writing to the volume on each node, an operator's choice would soon be
	 * outdated, so do not ask. */
	if (t && !is_home_contested && pinned_is_used_on_each_node(s, v))
		return CHOICE_BEST_GUESS;
	/* The task's constraints decide only if they admit exactly one of the hosts that may have
	 * the newest data. */
	if (c->fitting_count != 1)
		return CHOICE_UNDECIDED;
	if (!home)
		return CHOICE_BY_CONSTRAINTS;
	/* Constraints do not justify a start on another host than the home: no version counter
	 * (generation) protects that host's data. */
	if (c->fitting != home)
		return CHOICE_UNDECIDED;
	/* Constraints do not justify a start with an empty volume while another host has data. */
	if (is_home_empty(s, v))
		return CHOICE_UNDECIDED;
	return CHOICE_BY_CONSTRAINTS;
}

const struct volume_holder *holder_choose(const struct state *s, const struct volume *v,
					  const struct task *t, bool *is_undecided)
{
	struct contenders c = find_contenders(s, v, t);

	if (is_fitting_outdated(v, &c)) {
		c.fitting = nullptr;
		c.fitting_count = 0;
	}
	*is_undecided = false;
	switch (classify_choice(s, v, t, &c)) {
	case CHOICE_BEST_GUESS:
		if (volume_home(v))
			return volume_home(v);
		return c.fitting ? c.fitting : c.newest;
	case CHOICE_BY_CONSTRAINTS:
		return c.fitting;
	case CHOICE_UNDECIDED:
		*is_undecided = true;
		break;
	}
	return nullptr;
}

/* ---- the question ---- */

/* Returns advice if t's service and another service seem to use one name for two different volumes,
 * or else "". */
static const char *advise_parting(struct arena *a, const struct state *s, const struct volume *v,
				  const struct task *t)
{
	if (!volume_home(v) || may_run_at(s, t, volume_home(v)))
		return "";
	if (!pinned_has_other_service(s, v, t) || persistent_path(v->name))
		return "";
	return arena_printf(a,
			    ". To keep both, run 'swarmbox volume export %s --node HOST', import "
			    "that under a new name, and mount it in service %s",
			    volume_argument(a, v->name), t->service_name);
}

static const char *describe_contender(struct arena *a, const struct state *s,
				      const struct volume_holder *h, bool is_home)
{
	if (is_home)
		return arena_printf(a, "%s (last used)", holder_hostname(s, h));
	if (!state_node(s, h->node_id))
		return arena_printf(a, "%s (removed)", holder_hostname(s, h));
	return holder_hostname(s, h);
}

static const char *name_contenders(struct arena *a, const struct state *s, const struct volume *v)
{
	enum { NAMED_MAX = 8 };
	const char *hosts = nullptr;
	uint32_t named = 0;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (!is_contender(s, v, h))
			continue;
		if (named++ == NAMED_MAX)
			return arena_printf(a, "%s and others", hosts);
		const char *host = describe_contender(a, s, h, h == volume_home(v));

		hosts = hosts ? arena_printf(a, "%s and %s", hosts, host) : host;
	}
	return hosts;
}

const char *holder_question(struct arena *a, const struct state *s, const struct volume *v)
{
	struct pinned_tasks it = {};
	const struct task *t = nullptr;
	bool is_undecided = false;

	while (!is_undecided && (t = pinned_next(a, s, v->meta.id, &it)))
		(void)holder_choose(s, v, t, &is_undecided); /* only is_undecided is needed */
	if (!is_undecided)
		return nullptr;
	return arena_printf(a,
			    "volume %s has data on %s, and it is not known which is newer: choose "
			    "with 'swarmbox volume forget %s --keep HOST'%s",
			    v->name, name_contenders(a, s, v), volume_argument(a, v->name),
			    advise_parting(a, s, v, t));
}
