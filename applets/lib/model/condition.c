/* Implements condition.h. Clients also evaluate the tasks of older managers, so an internal field
 * may only add to what the API's fields say. */
#include "applets/lib/model/condition.h"
#include <assert.h>
#include "base/timefmt.h"
#include "applets/lib/model/container_state.h"

bool condition_has_long_delay(const struct task *t)
{
	const struct restart_policy *p = t->spec.restart_policy;

	return p && p->delay && *p->delay / MS_NS > CONDITION_DELAY_MS;
}

/* Returns true if the task should run, or is being prepared as a replacement. Uses only fields that
 * the API shows, because clients and managers must agree. */
static bool is_meant_to_run(const struct task *t)
{
	return task_is_active(t) || (t->replaces && t->desired_state == TASK_READY);
}

static bool has_exited_well(const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (run && (!task_is_dead(t) || in_place_has_ended(t)))
		return run->started_at && !run->exit_code;
	return t->status.state == TASK_COMPLETE;
}

bool condition_end_is_meant(const struct task *t)
{
	return has_exited_well(t) && condition_has_long_delay(t);
}

static enum condition_kind condition_in_delay(const struct task *ended, const struct task *next)
{
	if (!condition_has_long_delay(next))
		return SLOT_RESTARTING;
	return has_exited_well(ended) ? SLOT_RESTING : SLOT_PUT_OFF;
}

/* Returns the condition of a task that has ended. The managers shut such a task down in the same
 * change that creates its replacement. */
static enum condition_kind condition_after_end(const struct task *t)
{
	const struct restart_policy *p = t->spec.restart_policy;

	if (task_has_succeeded(t) && has_exited_well(t))
		return SLOT_COMPLETED;
	if (!is_meant_to_run(t))
		return task_ended_by_itself(t) ? SLOT_FAILED : SLOT_VACANT;
	if (in_place_is_stopped(t) && !task_is_dead(t))
		return SLOT_STOPPED;
	if (!task_ended_by_itself(t))
		return SLOT_PREPARED;
	return in_place_has_ended(t) || (p && p->condition == RESTART_NONE) ? SLOT_FAILED :
									      SLOT_RESTARTING;
}

static enum condition_kind condition_of_container(const struct task *t)
{
	const struct task_run *run = t->status.run;

	switch ((enum activity)run->activity) {
	case ACTIVITY_UP:
		return run->health == HEALTH_STATUS_UNHEALTHY ? SLOT_UNHEALTHY : SLOT_STARTING;
	case ACTIVITY_PAUSED:
		return SLOT_PAUSED;
	case ACTIVITY_RESTARTING:
		return in_place_awaits_start(t) ? SLOT_STARTING : condition_in_delay(t, t);
	case ACTIVITY_HELD:
		return SLOT_PREPARED;
	case ACTIVITY_STOPPED:
	case ACTIVITY_ENDED:
		break;
	}
	return in_place_is_pending(t) ? SLOT_STARTING : SLOT_HALTED;
}

enum condition_kind condition_of_task(const struct task *t)
{
	const struct task_status *status = &t->status;

	if (!is_meant_to_run(t) || task_is_dead(t) || in_place_has_ended(t))
		return condition_after_end(t);
	if (status->causes & CAUSE_WRITER_AWAITED)
		return causes_await_timely_stop(status->causes) ? SLOT_PREPARED : SLOT_WAITING;
	if (in_place_is_well(t))
		return in_place_is_stopped(t) ? SLOT_STOPPED : SLOT_READY;
	/* A task that a user has stopped still gets a container. Report it as stopped once it has
	 * one, or if no node can take it. */
	if (in_place_is_stopped(t) &&
	    (status->run || (status->state == TASK_PENDING && status->err)))
		return SLOT_STOPPED;
	if (status->state < TASK_PREPARING || (status->causes & CAUSE_HOME_AWAITED))
		return SLOT_WAITING;
	if (status->state == TASK_READY && t->desired_state == TASK_READY)
		return SLOT_PREPARED;
	return status->run ? condition_of_container(t) : SLOT_STARTING;
}

enum refusal_stage condition_of_port(const struct task *t)
{
	if (!t->status.refusal || condition_of_task(t) != SLOT_READY)
		return REFUSAL_NONE;
	return (enum refusal_stage)t->status.refusal->stage;
}

/* Unlike condition_of_port, this also considers the refusal of a task that is about to stop. */
bool condition_is_serving(const struct task *t)
{
	const struct task_refusal *refusal = t->status.refusal;

	return in_place_is_well(t) && (!refusal || refusal->stage < REFUSAL_AWAITED);
}

bool condition_may_recover(const struct task *t)
{
	return in_place_is_set(&t->spec) &&
	       (condition_of_task(t) == SLOT_UNHEALTHY || condition_of_port(t) == REFUSAL_OVERDUE);
}

/* ---- slots ---- */

bool condition_shares_slot(const struct task *a, const struct task *b)
{
	return a->slot == b->slot &&
	       slice_equal(slice_of(a->service_id), slice_of(b->service_id)) &&
	       (a->slot || slice_equal(slice_of(a->node_id), slice_of(b->node_id)));
}

/* Returns true if t is the restart of `ended`. The API does not show a task's start time. But a
 * restart shuts its predecessor down in the change that creates it, whereas tasks that ended before
 * an update were shut down earlier. */
static bool is_restart_of(const struct task *t, const struct task *ended)
{
	return t->desired_state == TASK_READY && !task_is_active(ended) &&
	       task_ended_by_itself(ended) && ended->meta.updated_at >= t->meta.created_at;
}

const struct task *condition_find_ended(const struct task *tasks, size_t n, const struct task *t)
{
	if (t->status.run && t->status.run->activity == ACTIVITY_RESTARTING && is_meant_to_run(t) &&
	    !in_place_awaits_start(t))
		return t;
	for (const struct task *o = tasks; o < tasks + n; o++)
		if (is_restart_of(t, o) && condition_shares_slot(o, t))
			return o;
	return NULL;
}

void condition_init(struct conditions *all, struct arena *a, const struct service *s,
		    size_t tasks_max, int64_t since_ns)
{
	assert(tasks_max < UINT32_MAX / 2);
	*all = (struct conditions){
		.slots = arena_array(a, tasks_max + 1, sizeof(*all->slots)),
		.is_global = s->spec.mode.global || s->spec.mode.global_job,
		.since_ns = since_ns,
		.place_count = 2 * (uint32_t)tasks_max + 1,
	};
	all->places = arena_array(a, all->place_count, sizeof(*all->places));
}

/* Returns the condition of the task's replica, adding it if needed. It is found by a hash table,
 * because the managers evaluate all replicas after each change. The table holds indexes into
 * all->slots, plus 1. */
static struct condition *find_or_add_slot(struct conditions *all, const struct task *t)
{
	const struct slice node = slice_of(all->is_global ? t->node_id : NULL);
	uint64_t hash = t->slot;

	for (size_t i = 0; i < node.len; i++)
		hash = hash % all->place_count * 31 + (uint8_t)node.data[i];
	uint32_t at = (uint32_t)(hash % all->place_count);

	for (; all->places[at]; at = (at + 1) % all->place_count) {
		struct condition *c = &all->slots[all->places[at] - 1];

		if (c->task->slot == t->slot &&
		    (!all->is_global || slice_equal(node, slice_of(c->task->node_id))))
			return c;
	}
	assert(all->count < all->place_count / 2);
	all->places[at] = ++all->count;
	return &all->slots[all->count - 1];
}

static int rank_in_slot(const struct task *t)
{
	if (!is_meant_to_run(t))
		return 0;
	if (task_is_dead(t) || t->desired_state == TASK_READY)
		return 1;
	return condition_is_serving(t) ? 4 : in_place_is_well(t) ? 3 : 2;
}

bool condition_is_newer(const struct task *t, const struct task *other)
{
	return !other || t->meta.created_at > other->meta.created_at;
}

/* How well a task qualifies as its replica's current task, weakest first. A task's observed state
 * stays RUNNING through pauses, stops and restarts in place. */
enum claim { CLAIM_STAGED, CLAIM_GIVEN_UP, CLAIM_WANTED, CLAIM_ESTABLISHED };

static enum claim claim_of_task(const struct task *t)
{
	if (!task_is_active(t))
		return t->replaces ? CLAIM_STAGED : CLAIM_GIVEN_UP;
	return t->status.state == TASK_RUNNING ? CLAIM_ESTABLISHED : CLAIM_WANTED;
}

static bool keeps_its_slot(const struct task *older, const struct task *newer)
{
	const enum claim claim = claim_of_task(older);

	if (claim != claim_of_task(newer))
		return claim > claim_of_task(newer);
	/* Of two tasks that were both shut down, the older one stays current only if it is lost or
	 * stopped, and was updated last: it may have outlived a release that was rolled back. For
	 * any other task, the time of its end proves nothing, because a node that was down reports
	 * it late. */
	if (claim == CLAIM_GIVEN_UP)
		return (!task_is_dead(older) || in_place_is_at_rest(older)) &&
		       older->meta.updated_at >= newer->meta.updated_at;
	return claim == CLAIM_ESTABLISHED;
}

/* Returns true if t should replace `holder` as the replica's current task. holder may be NULL. */
static bool takes_slot_from(const struct task *t, const struct task *holder)
{
	if (!condition_is_newer(t, holder))
		return keeps_its_slot(t, holder);
	return !holder || !keeps_its_slot(holder, t);
}

static bool has_task_container(const struct task *t)
{
	return t->status.container_status && slice_of(t->status.container_status->container_id).len;
}

/* Returns true if another task of the replica serves while c->incumbent does not. This can last:
 * while a third release fails, the second may serve and the first be down. The newest task is
 * excluded, because without a health check it seems to serve between crashes. */
static bool is_incumbent_relieved(const struct condition *c)
{
	return c->task != c->wanted && task_is_active(c->task) && condition_is_serving(c->task) &&
	       !condition_is_serving(c->incumbent) &&
	       condition_of_task(c->incumbent) != SLOT_PAUSED;
}

/* Updates the replica's current task and its replacement, after t was added. */
static void choose_current_task(struct condition *c, const struct task *t)
{
	if (is_meant_to_run(t) && condition_is_newer(t, c->wanted))
		c->wanted = t;
	if (takes_slot_from(t, c->incumbent))
		c->incumbent = t;
	c->current = is_incumbent_relieved(c) ? c->task : c->incumbent;
	if (has_task_container(c->current))
		c->with_container = c->current;
	else if (has_task_container(t) && takes_slot_from(t, c->with_container))
		c->with_container = t;
	c->replacement = c->wanted != c->current ? c->wanted : NULL;
}

static void count_slot_failures(struct condition *c, const struct task *t, int64_t since_ns)
{
	const struct task_run *run = t->status.run;
	const int64_t at_ns = run && run->ended_at ? run->ended_at : t->status.timestamp;
	const uint64_t own = (run ? run->restarts : 0) + (task_ended_badly(t) != 0);

	if (!own || at_ns < since_ns || condition_end_is_meant(t))
		return;
	c->failures += own;
	if (!c->failed || at_ns >= c->failed_ns) {
		c->failed = t;
		c->failed_ns = at_ns;
	}
}

void condition_add(struct conditions *all, const struct task *t)
{
	if (t->desired_state != TASK_REMOVE)
		condition_add_to_slot(find_or_add_slot(all, t), t, all->since_ns);
}

void condition_add_to_slot(struct condition *c, const struct task *t, int64_t since_ns)
{
	if (t->desired_state == TASK_REMOVE)
		return;
	const int lead = c->task ? rank_in_slot(t) - rank_in_slot(c->task) : 1;

	if (lead > 0 || (lead == 0 && condition_is_newer(t, c->task)))
		c->task = t;
	if (condition_is_newer(t, c->newest))
		c->newest = t;
	if (task_ended_by_itself(t) && condition_is_newer(t, c->ended))
		c->ended = t;
	choose_current_task(c, t);
	count_slot_failures(c, t, since_ns);
	c->is = condition_of_task(c->task);
	if (c->is != SLOT_STOPPED && c->ended && is_restart_of(c->task, c->ended) &&
	    (c->is == SLOT_PREPARED || condition_has_long_delay(c->task)))
		c->is = condition_in_delay(c->ended, c->task);
}

/* ---- reasons and verdicts ---- */

static const char *describe_refusal(struct arena *a, const struct task_refusal *r)
{
	return arena_printf(a,
			    "port %s of its route refuses connections: the program listens at %s",
			    r->ports ? r->ports : "",
			    slice_of(r->listeners).len ? r->listeners : "no TCP port");
}

const char *condition_reason_of_task(struct arena *a, const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (condition_of_port(t) != REFUSAL_NONE)
		return describe_refusal(a, t->status.refusal);
	if (slice_of(t->status.err).len)
		return t->status.err;
	if (container_state_awaited(t))
		return container_state_awaited(t);
	if (container_state_is_up(t) && slice_of(run->health_output).len)
		return arena_printf(a, "the health check says: %s", run->health_output);
	if (condition_of_task(t) == SLOT_HALTED)
		return "a container was stopped at its engine";
	if (run && run->exit_code && (run->restarts || run->activity == ACTIVITY_ENDED))
		return arena_printf(a, "task: non-zero exit (%jd)", run->exit_code);
	return NULL;
}

const char *condition_reason(struct arena *a, const struct condition *c)
{
	const char *own = condition_reason_of_task(a, c->task);
	const char *failure = c->failed ? condition_reason_of_task(a, c->failed) : NULL;

	if (failure &&
	    own == container_state_awaited(c->task)) /* prefer the failure to an ordinary wait */
		return failure;
	return own ? own : failure;
}

/* The task history may be too short to hold all failures, so this also counts the quick failures
 * that the scheduler has recorded. */
bool condition_has_failed(const struct condition *c)
{
	const struct list *earlier = c->failed ? &c->failed->failures : &(struct list){ 0 };
	uint64_t in_a_row = 1;

	for (uint32_t i = 0; i < earlier->count; i++)
		in_a_row += LIST_AT(earlier, struct node_failures, i)->count;
	return c->is == SLOT_UNHEALTHY || (c->is == SLOT_FAILED && c->failed) ||
	       c->failures >= CONDITION_FAILURES || in_a_row >= CONDITION_FAILURES;
}

bool condition_has_broken_down(const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (task_ended_by_itself(t) || (run && run->health == HEALTH_STATUS_UNHEALTHY) ||
	    condition_of_port(t) == REFUSAL_OVERDUE)
		return true;
	if (!run || !run->restarts)
		return false;
	if (!t->running_at)
		return run->restarts >= CONDITION_FAILURES;
	return run->health != HEALTH_STATUS_HEALTHY || run->ended_at >= t->running_at;
}

int64_t condition_ready_since(const struct task *t)
{
	const struct task_run *run = t->status.run;

	/* After a restart, use the time of the last report. `ended_at` is checked too, because a
	 * user's start and a boot reset the count of restarts. */
	return run && (run->restarts || run->ended_at) ? t->status.timestamp : t->running_at;
}

int64_t condition_serving_since(const struct task *t)
{
	const int64_t ready_ns = condition_ready_since(t);

	return t->refused_until > ready_ns ? t->refused_until : ready_ns;
}
