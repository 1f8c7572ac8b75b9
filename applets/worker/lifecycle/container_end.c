/* Finds out why a container has ended, and ends its task. See lifecycle.h.
 *
 * Easy to get wrong: an engine that shuts down stops containers as `docker stop` does, and many
 * programs then exit with 0. But it closes its socket first, so we see that end only later. */
#include "applets/worker/lifecycle/lifecycle.h"

enum {
	KILLED_EXIT = 137,
	TERMINATED_EXIT = 143,
	LOST_EXIT = 255, /* Docker sets this if a container's process is gone when Docker starts */
};

void container_end_as_asked(struct lifecycle *life, struct worker_task *t)
{
	group_members_explain_end(t);
	task_observe(life->tasks, t, TASK_SHUTDOWN);
	/* If this was the last running stop, report it at once, because the next step of a
	 * project's move, release or `down` waits for it. */
	if (t->restart.is_in_place && t->ran && task_desired(t) >= TASK_SHUTDOWN &&
	    !life->engine->slow)
		life->tasks->is_awaited = 1;
	task_to(life->tasks, t, PHASE_DEAD);
}

void container_end_blameless(struct lifecycle *life, struct worker_task *t, const char *why)
{
	if (!task_has_failed(t))
		t->err_causes = CAUSE_INTERRUPTED | CAUSE_OTHER;
	task_fail(life->tasks, t, "%s", why);
}

void container_end_without_container(struct lifecycle *life, struct worker_task *t)
{
	twins_await(life->tasks, t);
	t->restart.run.stays_stopped |= t->restart.run.activity == ACTIVITY_STOPPED;
	if (task_desired(t) >= TASK_SHUTDOWN || task_has_lost_owner(t) || restartable_is_at_rest(t))
		container_end_as_asked(life, t);
	else
		task_fail(life->tasks, t, "No such container: %s",
			  t->spec ? task_name(life->step->arena, t->spec) : t->id);
}

/* Returns true if the container has ended with its engine or its host. */
static bool was_interrupted(const struct lifecycle *life, const struct worker_task *t,
			    const struct container *c)
{
	const bool is_killed = c->exit_code == KILLED_EXIT || c->exit_code == TERMINATED_EXIT;
	const bool has_got_signal = t->is_evicted || t->restart.is_signalled || is_killed;
	const int64_t since = life->engine->since_ns;

	/* While the host shuts down, any signal is assumed to come from the shutdown. */
	if (step_context_exit_reason(life->step) == EXIT_REASON_SHUTDOWN && has_got_signal)
		return true;
	/* The engine has sent events throughout the run, so it has not stopped. */
	if (t->restart.is_watched)
		return false;
	if (c->out_of_memory)
		return false;
	/* The node runs from its stored tasks, without a leader. A host without a clock battery
	 * boots with its clock set back, and may find no time server. The times below are then
	 * unreliable, so a kill, or an end in the future, counts as an interruption. */
	if (life->session->is_recalled && (is_killed || c->finished_at > life->step->wall_ns))
		return true;
	if (c->exit_code == LOST_EXIT)
		return true;
	/* Podman notes no end for a container that ran when the power failed. */
	if (c->state == CONTAINER_CREATED)
		return true;
	/* The container was started after the engine's last start. */
	if (!c->started_at || c->started_at >= since)
		return false;
	/* The container ended before the engine started, or the engine's start killed it. */
	return c->finished_at <= since || is_killed;
}

static enum end_kind judge_end(const struct lifecycle *life, const struct worker_task *t,
			       const struct container *c)
{
	/* If the node stopped an unhealthy container, that is the cause even if the engine also
	 * stopped. */
	if (t->unhealthy || t->restart.halt == END_UNHEALTHY)
		return END_UNHEALTHY;
	if (was_interrupted(life, t, c))
		return END_INTERRUPTED;
	/* The node itself stopped the container. */
	if (t->restart.halt)
		return t->restart.halt;
	/* A task that does not restart in place treats `docker stop` like the program's own exit,
	 * as Docker's swarm does. */
	if (!t->restart.is_in_place)
		return END_OWN;
	return t->restart.is_signalled || c->is_stopped_by_user ? END_BY_HAND : END_OWN;
}

void container_end_note(const struct lifecycle *life, struct worker_task *t,
			const struct container *c)
{
	t->restart.end = judge_end(life, t, c);
	if (t->restart.end == END_OWN && c->exit_code == KILLED_EXIT && !t->restart.is_signalled)
		t->sigkill_ms = life->step->now_ms;
}

const char *container_end_describe(struct lifecycle *life, const struct container *c)
{
	const char *more = !c->error && c->out_of_memory ? "out of memory" : c->error;

	return arena_printf(life->step->arena, "task: non-zero exit (%lld)%s%s",
			    (long long)c->exit_code, more ? ": " : "", more ? more : "");
}

void container_end_finish(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	/* Check whether the managers asked for this end. The container may instead have ended, and
	 * begun to wait for its restart, before their order to stop arrived. */
	int is_asked = task_desired(t) >= TASK_SHUTDOWN &&
		       (t->restart.is_in_place || !restartable_is_waiting(t));

	if (!task_has_failed(t) && !t->restart.is_in_place && t->restart.end == END_ORDERED)
		t->err_causes = CAUSE_OWNER_ENDED;
	if (t->is_evicted)
		container_end_blameless(life, t,
					life->session->leaving ? LEAVING_TEXT : HOST_SHUTDOWN_TEXT);
	else if (t->restart.end == END_UNHEALTHY && !t->restart.is_in_place)
		task_fail(life->tasks, t, /* as in Docker's own swarm */
			  "task: non-zero exit (%d): dockerexec: unhealthy container", KILLED_EXIT);
	else if (is_asked || task_has_lost_owner(t))
		container_end_as_asked(life, t);
	else if (t->restart.end == END_INTERRUPTED)
		container_end_blameless(life, t, "its engine or host has stopped");
	else if (c->exit_code)
		task_fail(life->tasks, t, "%s", container_end_describe(life, c));
	else
		task_observe(life->tasks, t, TASK_COMPLETE);
	task_to(life->tasks, t, PHASE_DEAD);
}
