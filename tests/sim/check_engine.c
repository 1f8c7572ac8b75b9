/* Invariants while an engine does not answer. Implements the check_engine part of sim.h.
 *
 * Only for swarms of a single node: otherwise the network and other leaders delay what the agent
 * reports. */
#include <string.h>
#include "applets/lib/net/netmap.h"
#include "container_steps.h"
#include "applets/lib/model/settings.h"
#include "sim.h"
#include "shares.h"
#include "witness.h"

enum {
	FENCE_CALL_US = 10 * SECOND,	/* from a fence to its stop's effect */
	HEARD_US = 5 * SECOND,		/* from the worker's knowledge to the manager's state */
	RETRY_US = ENGINE_RETRY_MAX_MS * MS,
};

/* Returns how long this process has known that the engine is silent. */
static uint64_t known_us(const struct host *host)
{
	const struct engine *e = &host->engine;
	uint64_t since = e->told_us > host->resumed_us ? e->told_us : host->resumed_us;

	if (!sim_is_one_node(host->sim) || !host_runs(host) || !e->away ||
	    e->told_life != host->life)
		return 0;
	return host->sim->now_us - since;
}

void check_engine_placed(struct sim *sim, const struct task *t)
{
	const struct host *host = &sim->hosts[0];

	if (known_us(host) > HEARD_US)
		sim_fail(sim, "task %s is placed on %s, whose engine has been silent for %llu ms",
			 t->meta.id, host->name, (unsigned long long)(known_us(host) / MS));
}

void check_engine_back(struct host *host)
{
	struct sim *sim = host->sim;

	if (known_us(host) < ENGINE_GRACE_MS * MS + RETRY_US + HEARD_US)
		return;
	sim->marks[MARK_SILENT]++;
	for (const struct container *c = host->engine.containers; c; c = c->next) {
		const struct task *t = state_task(&sim->checks.shadow, c->task);

		if (c->state == EXITED && sim->now_us > c->ended_us + RETRY_US + HEARD_US && t &&
		    !task_is_dead(t) && task_shown_desire(t) <= TASK_RUNNING &&
		    !in_place_is_set(&t->spec))
			sim_fail(sim, "task %s ended %llu ms ago, and waits for a silent engine",
				 t->meta.id, (unsigned long long)(sim->now_us - c->ended_us) / MS);
	}
}

static int is_open_in(const struct netmap_network *network, const char *task)
{
	for (uint32_t i = 0; i < network->service_count; i++) {
		const struct netmap_service *s = &network->services[i];

		for (uint32_t k = 0; k < s->task_count; k++) {
			if (!s->tasks[k].closed && strcmp(s->tasks[k].id, task) == 0)
				return 1;
		}
	}
	return 0;
}

/* Returns 1 if a published port, a name or a virtual IP of this record leads to the task. */
static int gets_connections(const char *text, const char *task)
{
	struct netmap map = { 0 };
	struct arena a;
	int open = 0;

	arena_init(&a);
	(void)netmap_parse(&a, slice_of(text), &map, NULL);	/* it is valid */
	for (uint32_t i = 0; i < map.port_count; i++) {
		for (uint32_t k = 0; k < map.ports[i].backend_count; k++)
			open |= strcmp(map.ports[i].backends[k].task, task) == 0;
	}
	for (uint32_t i = 0; i < map.network_count; i++)
		open |= is_open_in(&map.networks[i], task);
	arena_done(&a);
	return open;
}

/* A stop may take effect after a power cut has taken the stored fence. */
void check_engine_fences(struct host *host)
{
	for (struct container *c = host->engine.containers; c; c = c->next)
		c->was_fenced |= *c->task && strstr(host->fences, c->task);
}

void check_stop(struct host *host, const struct container *c)
{
	const struct task *t = state_task(&host->sim->checks.shadow, c->task);

	if (c->id[0] == TWIN_ID_MARK)
		return;		/* it only has the task's labels */
	if (t && c->health == UNHEALTHY && in_place_is_set(&t->spec) && task_is_active(t) &&
	    !in_place_is_pending(t) && !in_place_is_stopped(t) &&
	    !t->owners.count && !c->disowned && !host->sim->checks.restored_ns &&
	    !host->sim->clients.leaving && !host->to_leave && !host->removed_index &&
	    !labels_get(&t->spec.container_spec->labels, RESTART_HEALTH_LABEL))
		sim_fail(host->sim, "container %s is stopped for its health", c->name);
	if ((c->was_fenced || strstr(host->fences, c->task)) &&
	    witness_was_troubled(host, FENCE_CALL_US))
		return;
	/* The order may be that of a wish that a later one has replaced. */
	if (t && (in_place_is_pending(t) || in_place_is_stopped(t)))
		return;
	if (c->health == UNHEALTHY || c->disowned || host->sim->clients.leaving || host->to_leave ||
	    host->removed_index || host->program.exit_reason == EXIT_REASON_SHUTDOWN)
		return;
	if (shares_is_orphan(host, c))
		return;
	if (t && t->meta.created_at <= host->sim->checks.restored_ns)
		return;		/* the worker may have been told that it is unknown */
	if (t && !task_is_dead(t) && t->desired_state <= TASK_RUNNING)
		sim_fail(host->sim, "container %s is stopped and its task is to run", c->name);
	for (struct map_entry *e = map_first(&host->netmap); e; e = map_next(e))
		if (gets_connections(e->value, c->task))
			sim_fail(host->sim, "container %s is stopped while it is in the netmap",
				 c->name);
}

int check_has_user(const struct sim *sim, const struct task *t)
{
	const struct network_attachment *n = t->networks_attachments.items;

	for (int i = 0; i < HOSTS && t->networks_attachments.count; i++) {
		for (const struct container *c = sim->hosts[i].engine.containers; c; c = c->next) {
			if (!*c->task && c->network_count &&
			    slice_has_prefix(slice_of(n->addresses.items[0]),
					     c->networks[0].address))
				return 1;
		}
	}
	return 0;
}
