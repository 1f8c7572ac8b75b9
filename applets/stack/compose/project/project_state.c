/* Implements project_state.h. */
#include "applets/stack/compose/project/project_state.h"
#include <string.h>
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/start_outcome.h"

bool project_depends_on(const struct service *s, const struct service *other)
{
	for (uint32_t i = 0; i < s->start_after.count; i++) {
		struct slice how = slice_of(s->start_after.items[i]);

		if (slice_is(slice_cut(&how, ':'), other->spec.name))
			return true;
	}
	return false;
}

bool project_restarts_with(const struct service *s, const struct service *other)
{
	for (struct slice rest = slice_of(labels_get(&s->spec.labels, PROJECT_RESTARTS_LABEL));
	     rest.len;)
		if (slice_is(slice_cut(&rest, ','), other->spec.name))
			return true;
	return false;
}

bool project_is_stopped(const struct service *s)
{
	return s && s->wish && s->wish->kind == DESIRED_STOP;
}

bool project_is_settled(const struct project *p, const struct service *s)
{
	const struct objects *all = &p->state.services;
	const struct service *listed = objects_find(all, s->meta.id);

	return listed && json_is_true(json_get(objects_json(all, listed), "Settled"));
}

bool project_pass_over_settled(const struct project *p, const struct service *s,
			       const struct strings *keys)
{
	const char *key = project_key_of(p, s);

	if (!project_is_settled(p, s) || strings_have(keys, key))
		return false;
	cli_printf(p->cli, CLI_ERR, "warning: %s does not run again: its release was rolled back\n",
		   key);
	return true;
}

bool project_is_resting(const struct task *t)
{
	return task_is_dead(t) || !task_is_active(t) || in_place_has_ended(t) ||
	       (t->status.run ?
			t->status.run->activity == ACTIVITY_STOPPED && !in_place_is_pending(t) :
			in_place_is_stopped(t));
}

bool project_all_rest(const struct service *s, const struct list *tasks)
{
	for (const struct task *t = NULL; project_next_task(tasks, s, &t);)
		if (!project_is_resting(t))
			return false;
	return true;
}

bool project_may_still_run(const struct task *t)
{
	return !task_is_active(t) && container_state_is_up(t);
}

bool project_awaits_start(const struct task *t, const struct list *tasks)
{
	if (task_is_active(t))
		return !task_is_dead(t) && (project_is_resting(t) || start_outcome_is_refused(t));
	const struct task *current = project_slot(tasks, t).current;

	return t->slot && in_place_is_at_rest(t) && current &&
	       strcmp(current->meta.id, t->meta.id) == 0;
}

int project_exit_code(const struct task *t)
{
	const struct container_status *c = t->status.container_status;

	if (t->status.run && t->status.run->ended_at && (!task_is_dead(t) || in_place_has_ended(t)))
		return (uint8_t)t->status.run->exit_code;
	if (c && c->exit_code)
		return (uint8_t)c->exit_code;
	return t->status.state != TASK_COMPLETE;
}

int project_scale(struct cli *cli, const struct service *s, uint64_t replicas, bool adds_stopped,
		  struct errmsg *msg)
{
	const char *path = cli_path(cli->arena, "/services/%s", s->meta.id);
	int err = ERR_STALE;

	for (int i = 0; i < CLI_STALE_TRIES && err == ERR_STALE; i++) {
		struct service now;

		if (objects_get_exact(cli, cli->arena, path, &service_table, &now, msg) < 0)
			return ERR_IO;
		now.spec.mode.replicated = &(struct replicated_mode){ &replicas };
		err = cli_send(cli, "POST",
			       arena_printf(cli->arena, "%s/update?version=%ju%s", path,
					    now.meta.version, adds_stopped ? "&stopped=1" : ""),
			       plan_encode(cli->arena, &service_spec_table, &now.spec), msg);
	}
	return err;
}

int project_check_hooks(const struct project *p, const struct service *s, const struct task *t,
			struct errmsg *msg)
{
	if (!task_is_active(t) || !t->status.run || !t->status.run->hook_error)
		return 0;
	return errmsg_set(msg, ERR_IO, "%s %s", project_key_of(p, s), t->status.run->hook_error);
}
