/* Keeps what the nodes report beside the state: their load, problems and stopped containers.
 * Implements a part of monitor.h. */
#include "applets/manager/health/private.h"
#include "applets/manager/pass/pass.h"
#include "base/mem.h"

#define LOAD_BYTES_MAX (UINT64_C(1) << 56)	/* a hundred times as much fits into 64 bits */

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

void monitor_new_session(struct monitor *m, const struct state *state, const char *node_id)
{
	const struct node *n = state_node(state, node_id);
	const bool was_away =
		n && (n->status.state == NODE_DOWN || n->status.state == NODE_DISCONNECTED);

	/* A node's first session with a new leader is no return. */
	if (was_away || map_find(&m->loads, slice_of(node_id)))
		node_problems_note_return(&m->problems, node_id);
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
