/* Keeps the nodes' load and the services' restarts, and writes the swarm's metrics. Implements
 * monitor.h. */
#include <stdio.h>
#include "applets/manager/health/crashes.h"
#include "applets/manager/health/private.h"
#include "applets/manager/health/backup_status.h"
#include "applets/manager/health/degraded.h"
#include "applets/manager/pass/pass.h"
#include "applets/manager/mounts/pinned.h"
#include "base/mem.h"
#include "codec/metrics.h"
#include "applets/lib/model/container_state.h"

#define LOAD_BYTES_MAX (UINT64_C(1) << 56)	/* a hundred times as much fits into 64 bits */

void monitor_init(struct monitor *m)
{
	map_init(&m->loads);
	map_init(&m->restarts);
	map_init(&m->crashes);
	map_init(&m->shortfalls);
	map_init(&m->absences);
	map_init(&m->stopped);
	map_init(&m->usages);
	map_init(&m->viewers);
	view_health_init(&m->health);
}

void monitor_reset(struct monitor *m)
{
	while (m->loads.count)
		mem_free(map_remove(&m->loads, map_first(&m->loads)->key));
	while (m->usages.count)
		mem_free(map_remove(&m->usages, map_first(&m->usages)->key));
	while (m->absences.count)
		mem_free(map_remove(&m->absences, map_first(&m->absences)->key));
	node_problems_done(&m->problems);
	failing_routes_done(&m->failing);
	m->catalog_index = 0;
	view_lose_all(m);
}

void monitor_restart(struct monitor *m, const struct state *state)
{
	monitor_reset(m);
	map_done_with_values(&m->crashes);
	map_init(&m->crashes);
	degraded_restart(&m->shortfalls, state);
}

void monitor_done(struct monitor *m)
{
	monitor_reset(m);
	view_free_all(m);
	map_done(&m->restarts);
	map_done(&m->stopped);
	map_done_with_values(&m->crashes);
	map_done_with_values(&m->shortfalls);
	view_health_done(&m->health);
}

void monitor_stopped(struct monitor *m, const struct state *state,
		     const struct session_report *report)
{
	map_done(&m->stopped);
	map_init(&m->stopped);
	for (uint32_t i = 0; i < report->stopped.count; i++) {
		const struct task *t = state_task(state, report->stopped.items[i]);

		if (t && !strings_have(&report->served, t->service_id))
			map_set(&m->stopped, slice_of(t->meta.id), NULL);
	}
}

static uintptr_t restarts_of(const struct monitor *m, const char *service_id)
{
	return (uintptr_t)map_get(&m->restarts, slice_of(service_id));
}

/* The tasks of a removed node are given up later, and have been missing since it fell silent. */
static void forget_absence(struct monitor *m, const struct state *state, const char *node_id)
{
	struct state_tasks it;

	if (node_id && !state_node(state, node_id) && !state_node_tasks(state, node_id, &it))
		monitor_absent(m, node_id, 0);
}

void monitor_note(struct api *api, const struct state *state, const struct change *change,
		  int is_live)
{
	struct monitor *m = api->monitor;
	const char *service_id = change->service_id;
	const uint64_t ends = service_id ? crashes_note(&m->crashes, change) : 0;

	degraded_note(&m->shortfalls, state, change,
			map_get(&m->absences, slice_of(change->node_id)));
	view_note(m, change->kind, change->id);
	if (service_id)
		view_note(m, OBJECT_SERVICE, service_id);
	if (ends && is_live && state_service(state, service_id))
		map_set(&m->restarts, slice_of(service_id),
			(void *)(restarts_of(m, service_id) + (uintptr_t)ends));
	if (change->action == CHANGE_REMOVE && change->kind == OBJECT_TASK)
		mem_free(map_remove(&m->usages, slice_of(change->id)));
	if (change->action == CHANGE_REMOVE)
		forget_absence(m, state, service_id ? change->node_id : change->id);
	if (change->action == CHANGE_REMOVE && !service_id) {
		sizes_forget(&api->sizes, change->id);
		node_problems_forget(&m->problems, change->id);
		map_remove(&m->restarts, slice_of(change->id));
		mem_free(map_remove(&m->loads, slice_of(change->id)));
	}
	if (change->kind == OBJECT_SERVICE)
		service_id = change->id;
	if (service_id || change->kind == OBJECT_NODE) {
		m->catalog_index = state->applied;
		catalog_changed(api, service_id);
	}
}

void monitor_absent(struct monitor *m, const char *node_id, int64_t since_ns)
{
	mem_free(map_remove(&m->absences, slice_of(node_id)));
	if (since_ns)
		map_set(&m->absences, slice_of(node_id),
			memcpy(mem_new(sizeof(since_ns)), &since_ns, sizeof(since_ns)));
}

/* ---- load ---- */

static uint8_t percent_of(uint64_t part, uint64_t whole)
{
	return (uint8_t)(whole ? part * 100 / whole : 0);
}

void monitor_load(struct monitor *m, const char *node_id, const struct session_load *load)
{
	struct load_history *l = map_get(&m->loads, slice_of(node_id));
	uint8_t *percents;

	if (load->cpu_percent > 100 || load->memory_used > load->memory_bytes ||
	    load->disk_used > load->disk_bytes ||
	    (load->memory_bytes | load->disk_bytes) > LOAD_BYTES_MAX ||
	    load->cert_left_s > INT32_MAX)
		return;
	if (!l) {
		l = mem_new(sizeof(*l));
		map_set(&m->loads, slice_of(node_id), l);
	}
	l->last = *load;
	percents = l->percents[l->count++ % LOAD_HISTORY];
	percents[LOAD_CPU] = (uint8_t)load->cpu_percent;
	percents[LOAD_MEMORY] = percent_of(load->memory_used, load->memory_bytes);
	percents[LOAD_DISK] = percent_of(load->disk_used, load->disk_bytes);
}

void monitor_new_session(struct monitor *m, const char *node_id)
{
	node_problems_forget(&m->problems, node_id);
	failing_routes_forget_node(&m->failing, node_id);
	monitor_absent(m, node_id, 0);
}

/* A load comes with each heartbeat, so the problems and the error streaks age with it. */
void monitor_condition(struct monitor *m, const struct pass *turn, const char *node_id,
		       const struct session_report *report)
{
	if (report->load)
		monitor_load(m, node_id, report->load);
	else if (report->problems)
		node_problems_take(&m->problems, node_id, report->problems);
	node_problems_age(&m->problems, turn->state, node_id, turn->wall_ns);
	failing_routes_take(&m->failing, turn, node_id, &report->answers);
}

const struct load_history *monitor_load_of(const struct monitor *m, const struct node *n)
{
	return n->status.state == NODE_DOWN ? NULL : map_get(&m->loads, slice_of(n->meta.id));
}

/* ---- metrics ---- */

/* kind: nodes or tasks. */
static void write_states(const struct state *state, enum object_kind kind,
			 const char *const *names, struct metrics *out)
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

static void write_service_metrics(const struct monitor *m, const struct state *state,
				  struct metrics *out)
{
	enum { DESIRED, RUNNING, COMPLETED, RESTARTS, UPDATE, FAMILIES };
	static const char *const families[FAMILIES] = {
		"swarm_service_replicas_desired gauge Tasks that should run.",
		"swarm_service_replicas_running gauge Tasks that run and are healthy.",
		"swarm_service_replicas_completed gauge Tasks of the last run that have succeeded.",
		"swarm_task_restarts_total counter Tasks that ended without an order.",
		"swarm_service_update_state gauge State of the last roll-out.",
	};

	for (int i = 0; i < FAMILIES; i++) {
		metrics_family(out, families[i]);
		for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
			const struct service *s = state_entry(e);
			int update = s->update_status ? s->update_status->state : UPDATE_NONE;
			uint64_t value = i == RESTARTS ? restarts_of(m, s->meta.id) : 1;

			/* Unlike in Docker's status, a job that has ended wants no tasks. */
			if (i == DESIRED)
				value = s->spec.mode.replicated ?
					*s->spec.mode.replicated->replicas :
					service_count(state, s).active;
			if (i == RUNNING)
				value = service_count(state, s).running;
			if (i == COMPLETED && !task_may_succeed(s))
				continue;
			if (i == COMPLETED)
				value = s->job_status ? service_count(state, s).completed :
							service_count(state, s).succeeded;
			metrics_sample(out, (int64_t)value,
				       i == UPDATE ? "service stack state" : "service stack",
				       s->spec.name, monitor_stack(&s->spec.labels),
				       update ? update_state_names[update] : "none");
		}
	}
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
			metrics_family(out, "swarm_service_last_exit_code gauge Of the last end of "
				       "a kept container.");
		metrics_sample(out, container_state_last_exit(last), "service stack", s->spec.name,
			       monitor_stack(&s->spec.labels));
	}
}

static void write_copy_metrics(const struct state *state, struct metrics *out)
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
			metrics_family(out, "swarm_volume_copy_timestamp_seconds gauge Of the last "
				       "whole copy; 0: none.");
		snprintf(slot, sizeof(slot), "%ju", t->slot);
		metrics_sample(out, copy->copied_at > 0 ? copy->copied_at / 1000 : 0,
			       "service slot", t->service_name, slot);
	}
	arena_done(&scratch);
}

/* Docker's gauges end in _total, which the conventions allow only without a type. */
void monitor_metrics(const struct monitor *m, const struct state *state, struct metrics *out)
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
	write_copy_metrics(state, out);
	backup_status_metrics(state, out);
	node_problems_metrics(&m->problems, state, out);
}

/* Each node is in the shard of one manager. The leader has the sessions, so it takes all nodes that
 * cannot answer themselves. */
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

/* This manager's own metrics need no leader. Prometheus keeps the last targets of a lost manager,
 * and the label `via` keeps their `up` apart from that of their successors. */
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
			    strcmp(n->meta.id, c->api->config->node_id) == 0 ? "/metrics" :
			    arena_printf(c->turn->arena, "/nodes/%s/metrics", n->meta.id));
		if (is_shard)
			json_put_str(&b.w, "via", c->api->config->hostname);
		json_close_object(&b.w);
		json_close_object(&b.w);
	}
	json_close_array(&b.w);
	return body_send(c, 200, &b);
}
