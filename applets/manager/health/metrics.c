/* Writes the swarm's metrics, and the targets for Prometheus. Implements parts of monitor.h and
 * private.h. */
#include <stdio.h>
#include "applets/manager/health/private.h"
#include "applets/manager/health/backup_rules.h"
#include "applets/manager/mounts/pinned.h"
#include "base/mem.h"
#include "codec/metrics.h"
#include "applets/lib/model/container_state.h"

/* Writes the number of nodes or tasks in each state, as `kind` says. */
static void write_states(const struct state *state, enum object_kind kind, const char *const *names,
			 struct metrics *out)
{
	int64_t counts[TASK_ORPHANED + 1] = { 0 };

	for (struct map_entry *e = state_first(state, kind); e; e = map_next(e)) {
		const struct task *t = state_entry(e);
		const struct node *n = state_entry(e);

		counts[kind == OBJECT_TASK ? t->status.state : n->status.state]++;
	}
	for (int i = 0; names[i]; i++)
		metrics_sample(out, counts[i], "state", names[i]);
}

enum { FAMILY_DESIRED, FAMILY_RUNNING, FAMILY_COMPLETED, FAMILY_RESTARTS, FAMILY_UPDATE, FAMILIES };

/* The metric values of one service. They are collected first, because the output is sorted by
 * metric family, and each service should be read only once. */
struct service_samples {
	const char *name, *stack, *update;
	uint64_t values[FAMILIES];
	bool may_complete;
};

static struct service_samples read_service_samples(const struct monitor *m,
						   const struct state *state,
						   const struct service *s)
{
	const struct replicated_mode *replicated = s->spec.mode.replicated;
	const int update = s->update_status ? s->update_status->state : UPDATE_NONE;
	const struct service_counts n = service_count(state, s);

	return (struct service_samples){
		s->spec.name,
		monitor_stack(&s->spec.labels),
		update ? update_state_names[update] : "none",
		/* Unlike in Docker's status, a job that has ended counts 0 desired tasks. */
		{ [FAMILY_DESIRED] = replicated ? *replicated->replicas : n.active,
		  [FAMILY_RUNNING] = n.running,
		  [FAMILY_COMPLETED] = s->job_status ? n.completed : n.succeeded,
		  [FAMILY_RESTARTS] = restarts_of(m, s->meta.id),
		  [FAMILY_UPDATE] = 1 },
		task_may_succeed(s),
	};
}

static void write_service_metrics(const struct monitor *m, const struct state *state,
				  struct metrics *out)
{
	static const char *const families[FAMILIES] = {
		"swarm_service_replicas_desired gauge Tasks that should run.",
		"swarm_service_replicas_running gauge Tasks that run and are healthy.",
		"swarm_service_replicas_completed gauge Tasks of the last run that have succeeded.",
		"swarm_task_restarts_total counter Tasks that ended without being told to.",
		"swarm_service_update_state gauge State of the last rollout.",
	};
	struct service_samples *all = mem_new(state->objects[OBJECT_SERVICE].count * sizeof(*all));
	struct service_samples *end = all;

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e))
		*end++ = read_service_samples(m, state, state_entry(e));
	for (int i = 0; i < FAMILIES; i++) {
		metrics_family(out, families[i]);
		for (const struct service_samples *x = all; x < end; x++) {
			if (i == FAMILY_COMPLETED && !x->may_complete)
				continue;
			metrics_sample(out, (int64_t)x->values[i],
				       i == FAMILY_UPDATE ? "service stack state" : "service stack",
				       x->name, x->stack, x->update);
		}
	}
	mem_free(all);
}

static void write_exit_metrics(const struct state *state, struct metrics *out)
{
	int count = 0;

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);
		const struct task *last = NULL;
		struct state_tasks it;

		for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
		     t = state_tasks_next(&it)) {
			if (t->status.run && task_is_active(t) &&
			    t->status.run->ended_at > (last ? last->status.run->ended_at : 0))
				last = t;
		}
		if (!last)
			continue;
		if (!count++)
			metrics_family(out, "swarm_service_last_exit_code gauge Last exit code of "
					    "a container that is restarted in place.");
		metrics_sample(out, container_state_last_exit(last), "service stack", s->spec.name,
			       monitor_stack(&s->spec.labels));
	}
}

static void write_copy_metrics(const struct state *state, int64_t ahead_ns, struct metrics *out)
{
	struct arena scratch;
	int count = 0;

	arena_init(&scratch);
	for (struct map_entry *e = state_first(state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);
		const struct volume_copy *copy;
		char slot[24];

		arena_reset(&scratch);
		copy = task_is_active(t) ? pinned_copy(&scratch, state, t, 1) : NULL;
		if (!copy)
			continue;
		if (!count++)
			metrics_family(out, "swarm_volume_copy_timestamp_seconds gauge Time of the "
					    "last complete copy, or 0.");
		snprintf(slot, sizeof(slot), "%ju", t->slot);
		metrics_sample(out,
			       copy->copied_at > 0 && copy->copied_at > ahead_ns ?
				       (copy->copied_at - ahead_ns) / 1000 :
				       0,
			       "service slot", t->service_name, slot);
	}
	arena_done(&scratch);
}

/* The names of Docker's gauges end in _total. Prometheus's conventions reserve that ending for
 * counters, so these metrics are declared as untyped. */
void monitor_metrics(const struct monitor *m, const struct state *state, int64_t ahead_ns,
		     struct metrics *out)
{
	static const char *const totals[OBJECT_KINDS] = {
		[OBJECT_SERVICE] = "swarm_manager_services_total untyped Services.",
		[OBJECT_NETWORK] = "swarm_manager_networks_total untyped Networks.",
		[OBJECT_SECRET] = "swarm_manager_secrets_total untyped Secrets.",
		[OBJECT_CONFIG] = "swarm_manager_configs_total untyped Configs.",
	};

	for (int kind = 0; kind < OBJECT_KINDS; kind++) {
		if (totals[kind])
			metrics_single(out, totals[kind], (int64_t)state->objects[kind].count);
	}
	metrics_family(out, "swarm_manager_nodes gauge Nodes in each state.");
	write_states(state, OBJECT_NODE, node_state_names, out);
	metrics_family(out, "swarm_manager_tasks_total untyped Tasks in each state.");
	write_states(state, OBJECT_TASK, task_state_names, out);
	write_service_metrics(m, state, out);
	write_exit_metrics(state, out);
	write_copy_metrics(state, ahead_ns, out);
	backup_rules_metrics(state, out);
	node_problems_metrics(&m->problems, state, out);
}

/* Returns true if Prometheus should scrape the node through this manager. Each manager serves its
 * own metrics. The leader, which has the nodes' sessions, also serves the workers and the
 * unreachable managers. */
static bool is_in_own_shard(const struct call *c, const struct node *n)
{
	const char *own_id = c->api->config->node_id;
	const struct api_manager *leader = monitor_leader(c->turn);
	const struct api_manager *manager = api_manager_find(c->turn, n->meta.id);

	if (strcmp(n->meta.id, own_id) == 0)
		return true;
	if (!leader || !slice_is(slice_of(leader->node_id), own_id))
		return false;
	return !manager || !manager->reachable;
}

/* Lists the targets that Prometheus scrapes, which needs no leader. Prometheus keeps the last
 * targets of a lost manager. The label `via` names the manager, so their metric `up` does not
 * collide with that of the targets that replace them. */
enum api_outcome monitor_targets(struct call *c)
{
	const char *address = query_text(c, "address");
	const bool is_shard = *query_text(c, "shard") != '\0';
	struct body b;

	body_begin(&b);
	json_open_array(&b.w);
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (is_shard && !is_in_own_shard(c, n))
			continue;
		json_open_object(&b.w);
		json_printf(&b.w, "'targets':[%s]", address);
		json_put_object(&b.w, "labels");
		json_printf(&b.w, "'instance':%s,'__metrics_path__':%s", monitor_node_name(n),
			    strcmp(n->meta.id, c->api->config->node_id) == 0 ?
				    "/metrics" :
				    arena_printf(c->turn->arena, "/nodes/%s/metrics", n->meta.id));
		if (is_shard)
			json_put_str(&b.w, "via", c->api->config->hostname);
		json_close_object(&b.w);
		json_close_object(&b.w);
	}
	json_close_array(&b.w);
	return body_send(c, 200, &b);
}
