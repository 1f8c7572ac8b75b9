/* Implements check_restarts.h. The checks derive from the specs whether a task may restart. They do
 * not trust the managers' permission to restart, which may itself be wrong. */
#include "check_restarts.h"
#include <string.h>
#include "applets/manager/state/group.h"
#include "applets/manager/state/mounted.h"
#include "check_affinity.h"
#include "applets/lib/model/settings.h"

/* Docker's back-off allows ten restarts in a minute. Each logs an exit, a start and a health
 * status. */
enum { ENTRIES_PER_MINUTE_MAX = 30 };

void check_restarts_entry(struct sim *sim, const struct change *change,
			  struct restart_entries *seen)
{
	const struct task *old = change->old, *t = change->object;

	seen->was_tied_by_group |= old && old->group_volumes.count;
	if (!old || !old->status.run || !t->status.run || in_place_is_pending(old) ||
	    model_equal(&task_run_table, old->status.run, t->status.run))
		return;
	if (sim->now_us > seen->since_us + UINT64_C(60) * SECOND)
		*seen = (struct restart_entries){ sim->now_us, 0, seen->was_tied_by_group };
	if (++seen->count > ENTRIES_PER_MINUTE_MAX)
		sim_fail(sim, "the restarts of task %s flood the log", t->meta.id);
}

/* Returns true if the constraint demands a site that only the task's autonomous node has. */
static bool is_label_of_one_node(const struct state *state, const char *constraint,
				 const struct task *t)
{
	const char *const prefix = "node.labels.site==";

	if (!slice_has_prefix(slice_of(constraint), prefix))
		return false;
	const char *value = constraint + strlen(prefix);

	for (struct map_entry *e = state_first(state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (slice_is(slice_of(labels_get(&n->spec.labels, "site")), value) !=
		    (slice_is(e->key, t->node_id) &&
		     node_is_autonomous(n, &state_cluster(state)->spec)))
			return false;
	}
	return true;
}

/* Returns true if the managers have always been free to replace the task elsewhere. After a user's
 * change, its node may not have heard of that. */
static bool has_been_movable(struct sim *sim, const struct task *t)
{
	const struct state *state = &sim->checks.shadow;
	const struct service *s = state_service(state, t->service_id);
	const struct placement *p = t->spec.placement;

	if (!s || !t->slot || s->spec_version != t->spec_version ||
	    group_find(&sim->data, state, s).count || check_affinity_was_held(sim, t->service_id))
		return false;
	for (uint32_t i = 0; p && i < p->constraints.count; i++) {
		if (strstr(p->constraints.items[i], "node.hostname==") ||
		    strstr(p->constraints.items[i], "node.id==") ||
		    is_label_of_one_node(state, p->constraints.items[i], t))
			return false;
	}
	return !mounted_has_any(t) || labels_get(&s->spec.labels, COPY_LABEL) ||
	       labels_get(&s->spec.labels, VOLUME_WAIT_LABEL) ||
	       (mounted_may_leave(state) &&
		state_cluster(state)->meta.updated_at < t->meta.created_at);
}

/* Marks as disowned each running container that this daemon has started but does not list in
 * `known`. The worker has given up waiting for the engine, and so for the answer to the start. */
static void disown_unanswered(struct host *host, struct slice known)
{
	const char *lines = arena_str(&host->sim->data, known);

	for (struct container *c = host->engine.containers; c; c = c->next)
		c->disowned |=
			c->state == RUNNING && c->life == host->life && !strstr(lines, c->id);
}

static bool has_engine_failed(const struct event *ev)
{
	return ev->kind == EVENT_ENGINE_REPLY &&
	       (ev->engine_reply.status == 0 || ev->engine_reply.status >= 500);
}

void check_restarts_effects(struct host *host, const struct event *ev, const struct effects *fx)
{
	struct sim *sim = host->sim;

	if (ev->kind == EVENT_SESSION_UP)
		host->worker_session = ev->session_up.id;
	if (ev->kind == EVENT_START ||
	    (ev->kind == EVENT_SESSION_DOWN && ev->session_down.id == host->worker_session))
		host->worker_session = 0;
	for (uint32_t i = 0; i < fx->count; i++) {
		if (fx->items[i].kind == EFFECT_PROCESSES && has_engine_failed(ev))
			disown_unanswered(host, fx->items[i].processes.lines);
		if (fx->items[i].kind != EFFECT_ENGINE_CALL)
			continue;
		struct slice rest = fx->items[i].engine_call.target;

		while (rest.len && !slice_is(slice_cut(&rest, '/'), "containers"))
			;
		const struct slice id = slice_cut(&rest, '/');
		struct container *c = slice_is(rest, "start") ? engine_find(host, id) : NULL;
		const struct task *t =
			c && c->state == EXITED ? state_task(&sim->checks.shadow, c->task) : NULL;

		if (t)
			c->is_restarted_alone =
				!host->worker_session || worker_is_recalled(host->worker);
		if (t && c->is_restarted_alone &&
		    (t->job_iteration ||
		     (!check_was_tied_by_group(sim, t) && has_been_movable(sim, t))))
			sim_fail(sim, "%s restarts %s without a manager", host->name, c->name);
	}
}
