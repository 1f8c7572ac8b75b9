/* Applies the manager's assignments, and runs the queued tasks' phases. See lifecycle.h. */
#include "applets/worker/lifecycle/lifecycle.h"
#include "applets/worker/lifecycle/wait_reason.h"

static void pump_queue(struct lifecycle *life, struct run_queue *q, const unsigned *busy,
		       unsigned max)
{
	while (q->first && *busy < max) {
		struct worker_task *t = q->first;

		if (effects_room(life->step->fx) < EFFECTS_MAX / 4) {
			worker_retry_at(life->step, life->step->now_ms);
			return;
		}
		q->first = t->next_run;
		if (!q->first)
			q->last = NULL;
		t->queued = 0;
		t->next_run = NULL;
		if (t->call || t->presence != PRESENCE_KNOWN)
			continue;
		if (task_queue_of(life->tasks, t) != q) /* its phase changed while it was queued */
			task_run(life->tasks, t);
		else if (t->retry_ms > life->step->now_ms)
			worker_retry_at(life->step, t->retry_ms);
		else
			lifecycle_table[t->phase].go(life, t);
	}
}

static void pump_both_queues(struct lifecycle *life)
{
	/* Repeat, because work in one queue may add work to the other: a slow stop is followed by a
	 * quick call to the engine, and a quick call may lead to a stop. */
	do {
		pump_queue(life, &life->tasks->slow_run, &life->engine->slow, WORKER_SLOW_MAX);
		pump_queue(life, &life->tasks->quick_run, &life->engine->quick, WORKER_CALLS_MAX);
	} while (life->tasks->slow_run.first && life->engine->slow < WORKER_SLOW_MAX &&
		 effects_room(life->step->fx) >= EFFECTS_MAX / 4);
}

/* Checks the waiting tasks again. Any event may end their waits: the timer, a new session, a user's
 * stop or start, or the start of a sidecar's main container. */
static void review_waiting_tasks(struct lifecycle *life)
{
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->phase == PHASE_RESTARTABLE && !restartable_is_at_rest(t))
			task_run(life->tasks, t);
		else if (t->phase == PHASE_HOOK && effects_room(life->step->fx) > EFFECTS_MAX / 2)
			hook_calls_review(life, t);
	}
}

void task_runner_pump(struct lifecycle *life)
{
	if (life->engine->state != ENGINE_UP)
		return;
	pump_both_queues(life);
	group_members_run(life->tasks);
	review_waiting_tasks(life);
	pump_both_queues(life);
	one_writer_run(life->tasks);
	pump_both_queues(life);
	hidden_containers_ask_processes(life);
	wait_reason_review(life);
}

void task_runner_take_processes(struct lifecycle *life, struct slice living)
{
	const enum process_question question = life->question;

	life->question = QUESTION_NONE;
	if (question == QUESTION_HIDDEN)
		hidden_containers_take_processes(life, living);
	else if (question == QUESTION_SILENT_ENGINE)
		engine_sync_processes(life, living);
}

void task_runner_reply(struct lifecycle *life, struct worker_task *t,
		       const struct event_engine_reply *ev)
{
	t->call = 0;
	lifecycle_table[t->phase].reply(life, t, ev);
}

/* Sets the engine's names for the task's networks, and the options of its interfaces. */
static void name_networks(struct lifecycle *life, struct worker_task *t)
{
	const struct list *nets = &t->spec->networks_attachments;

	t->given_networks = *nets;
	host_networks_attach(t);
	for (uint32_t i = 0; i < nets->count; i++) {
		struct network_attachment *in = LIST_AT(nets, struct network_attachment, i);
		struct attached_network *n = &in->network;
		const struct task_bridge *bridge = bridge_get(life->bridges, slice_of(n->id));

		host_networks_describe(life->bridges, in);
		if (bridge)
			n->spec.name = arena_str(&t->arena, slice_of(bridge->name));
	}
}

/* Returns true if the task had already got its image under an earlier daemon. */
static bool has_had_image(const struct task *t)
{
	const struct container_status *c = t->status.container_status;

	return t->spec.container_spec && t->spec.container_spec->image &&
	       (t->running_at || (c && slice_of(c->container_id).len));
}

/* Returns true if the managers believe that a container runs which this node does not have. */
static bool is_end_unreported(const struct lifecycle *life, const struct worker_task *t)
{
	/* While the engine is not up, the node cannot know that a container is missing. */
	if (life->engine->state != ENGINE_UP)
		return false;
	if (!t->spec->spec.container_spec)
		return false;
	if (t->container[0] && t->presence != PRESENCE_MISSED)
		return false;
	return t->spec->status.state == TASK_RUNNING && task_is_active(t->spec);
}

/* Reports the task's end again. A leaving node forgets a task together with its container, and the
 * first report may have been lost with a session. */
static void repeat_end(struct lifecycle *life, const struct worker_task *t)
{
	struct session_status end = {
		.task_id = t->id,
		.status = { .timestamp = life->step->wall_ns,
			    .state = TASK_FAILED,
			    .err = LEAVING_TEXT,
			    .causes = CAUSE_INTERRUPTED | CAUSE_OTHER },
	};

	if (is_end_unreported(life, t))
		status_usage(life->session, &(struct session_report){ .statuses = { &end, 1 } });
}

/* How an assigned spec relates to what this node knows of the task. */
enum assignment_news {
	ASSIGNED_FIRST, /* this process sees the task for the first time */
	ASSIGNED_ORPHANED, /* the managers have ended it, as they do with a dead node's tasks */
	ASSIGNED_AGAIN,
};

static enum assignment_news classify_assignment(const struct worker_task *t,
						const struct task *spec)
{
	if (!t->spec)
		return ASSIGNED_FIRST;
	return task_is_dead(spec) && !task_has_failed(t) ? ASSIGNED_ORPHANED : ASSIGNED_AGAIN;
}

/* Returns true if the node has begun to stop the container for good. */
static bool is_final_stop_under_way(const struct worker_task *t)
{
	if (!task_must_stop(t))
		return false;
	return t->phase == PHASE_STOP || (t->running && t->restart.is_signalled);
}

/* Returns true if the managers have stored the task's end, with all that the node knows of it. */
static bool is_end_stored(const struct worker_task *t)
{
	if (!task_is_dead(t->spec))
		return false;
	/* A container that another program recreated appears after the end, and the managers need
	 * that cause too. */
	return !(t->err_causes & CAUSE_TWIN) || (t->spec->status.causes & CAUSE_TWIN);
}

static void replace_spec(struct lifecycle *life, struct worker_task *t, const struct task *spec)
{
	t->generation = life->session->generation;
	t->removed = life->session->leaving;
	t->restart.is_fenced = 0;
	group_members_reassign(life->tasks, t, spec);
	payloads_reassign(t, spec);
	arena_reset(&t->arena);
	t->spec = model_copy(&t->arena, &task_table, spec);
	t->restart.is_in_place = in_place_is_set(&spec->spec) && !spec->job_iteration;
	name_networks(life, t);
}

void task_runner_assign(struct lifecycle *life, struct worker_task *t, const struct task *spec)
{
	const enum assignment_news news = classify_assignment(t, spec);
	/* Managers that were restored from a backup may want an ended task again. */
	const bool is_forgotten = (t->end_known || t->removed) && !task_is_dead(spec);
	const bool was_ending = is_final_stop_under_way(t);

	replace_spec(life, t, spec);
	switch (news) {
	case ASSIGNED_FIRST:
		task_take_over_status(life->tasks, t, &t->spec->status);
		if (has_had_image(t->spec))
			pulls_served(life->pulls, t);
		if (life->session->leaving)
			repeat_end(life, t);
		break;
	case ASSIGNED_ORPHANED:
		t->state = t->spec->status.state;
		break;
	case ASSIGNED_AGAIN:
		break;
	}
	t->end_known = is_end_stored(t);
	if (t->phase == PHASE_DEAD && !task_has_failed(t))
		t->phase = PHASE_HELD; /* until now, its container was considered to have no task */
	/* Managers that were restored from a backup want the task again while the node is stopping
	 * it. That stop must not be mistaken for a user's `docker stop`. */
	if (was_ending && t->restart.is_in_place && !task_must_stop(t))
		restartable_halt(life->tasks, t, END_ORDERED);
	task_observe(life->tasks, t, TASK_ACCEPTED);
	/* Report the task's status again, because the managers' copy may be outdated. For example,
	 * it may show an error of an engine that works again. */
	if (news == ASSIGNED_FIRST || is_forgotten)
		task_changed(life->tasks, t);
	if (!t->spec->spec.container_spec && !task_has_failed(t) && !task_is_attachment(spec))
		task_fail(life->tasks, t, "the task has no container specification");
	task_reconsider(life->tasks, t);
}
