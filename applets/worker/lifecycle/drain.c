/* Gives the clients of a healthy task time to leave before the task is stopped. See lifecycle.h.
 *
 * The managers close a task in the netmap before they order any stop, and all nodes get that record
 * at about the same moment. The task's node then searches the kernel's table until the task has no
 * open connection, but no longer than stop_time.h says.
 *
 * While another task serves, no client waits for this one, so all of its connections count. The
 * wait for a service's last task prolongs an outage, so only lb's connections count then: lb closes
 * its idle ones at once, whereas a pool keeps those to a database forever. */
#include "applets/worker/lifecycle/lifecycle.h"
#include "base/timefmt.h"
#include "applets/lib/model/stop_time.h"

enum {
	/* Within this time, all nodes stop sending new connections. */
	SPREAD_MS = 500,
	/* The same for the last task. lb holds a request that a later node cannot deliver. */
	LAST_SPREAD_MS = 100,
	/* The pause between two searches is a part of the drain so far, within these limits. */
	PAUSE_PARTS = 8,
	PAUSE_MIN_MS = 20,
	PAUSE_MAX_MS = 250,
};

/* Returns the task's address in its network number i, or 0. */
static uint32_t address_in_network(const struct task *t, uint32_t i)
{
	const struct network_attachment *n = t->networks_attachments.items;
	struct slice text = slice_of(n[i].addresses.count ? n[i].addresses.items[0] : NULL);
	uint32_t address = 0;

	(void)ipv4_parse(slice_cut(&text, '/'), &address);
	return address;
}

/* at: the task whose addresses t's clients use, or NULL. */
static enum drain_scope choose_scope(const struct task_drain *drain, const struct worker_task *t,
				     const struct task *at)
{
	if (!at || !at->networks_attachments.count)
		return DRAIN_NOTHING;
	/* The task cannot serve, or must not. */
	if (drain->session->leaving || t->unhealthy || task_has_failed(t) || t->restart.is_fenced)
		return DRAIN_NOTHING;
	/* No other node knows of a stop that this node has decided alone. */
	if (!task_must_stop(t) && !restartable_find_desired_state(t))
		return DRAIN_NOTHING;
	if (data_plane_has_other_open(drain->plane, at->service_id, at->meta.id))
		return DRAIN_ALL;
	if (data_plane_has_had_routes(drain->plane, at->service_id))
		return DRAIN_ROUTES;
	return DRAIN_NOTHING;
}

/* A user's timeout for the stop, as in `stop -t 0`, also limits the drain. */
static uint64_t find_limit_ms(const struct worker_task *t, enum drain_scope scope)
{
	const struct desired_container *desired = restartable_find_desired_state(t);

	if (desired && desired->timeout && *desired->timeout / MS_NS < STOP_TIME_DRAIN_MS)
		return (uint64_t)(*desired->timeout / MS_NS);
	return STOP_TIME_DRAIN_MS + (scope == DRAIN_ALL ? stop_time_longer_drain_ms(t->spec) : 0);
}

static void begin_drain(struct task_drain *drain, struct worker_task *t, const struct task *at)
{
	const enum drain_scope scope = choose_scope(drain, t, at);
	const uint64_t now_ms = drain->step->now_ms;

	if (scope == DRAIN_NOTHING)
		return;
	t->drain = (struct drain_state){
		.stage = DRAIN_PAUSES,
		.scope = scope,
		.began_ms = now_ms,
		.spread_ms = now_ms + (scope == DRAIN_ALL ? SPREAD_MS : LAST_SPREAD_MS),
		.search_ms = now_ms + (scope == DRAIN_ALL ? SPREAD_MS : 0),
		.end_ms = now_ms + find_limit_ms(t, scope),
	};
}

int drain_must_wait(struct task_drain *drain, struct worker_task *t)
{
	const struct task *at = t->spec ? group_members_addressee(drain->tasks, t->spec) : NULL;
	const uint64_t now_ms = drain->step->now_ms;
	struct drain_state *d = &t->drain;

	if (d->stage == DRAIN_NOT_BEGUN)
		begin_drain(drain, t, at);
	if (d->stage == DRAIN_NOT_BEGUN || d->stage == DRAIN_OVER)
		return 0;
	/* The successor has ended, too, as at `down`. */
	if (d->end_ms > now_ms + STOP_TIME_DRAIN_MS &&
	    !data_plane_has_other_open(drain->plane, at->service_id, at->meta.id))
		d->end_ms = now_ms + STOP_TIME_DRAIN_MS;
	if (now_ms >= d->end_ms || t->restart.is_fenced) {
		d->stage = DRAIN_OVER;
		return 0;
	}
	if (d->stage == DRAIN_PAUSES && now_ms >= d->search_ms) {
		d->stage = DRAIN_ASKS;
		drain->is_due = 1;
	}
	t->retry_ms = d->stage == DRAIN_PAUSES ? d->search_ms : now_ms + PAUSE_MAX_MS;
	if (t->retry_ms > d->end_ms)
		t->retry_ms = d->end_ms;
	worker_retry_at(drain->step, t->retry_ms);
	return 1;
}

static void search_for_scope(struct task_drain *drain, enum drain_scope scope)
{
	struct effect_connections x = { .action = CONNECTIONS_REPORT };
	struct arena *a = drain->step->arena;
	uint32_t *addresses = NULL;

	for (struct map_entry *e = map_first(&drain->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->drain.stage != DRAIN_ASKS || t->drain.scope != scope)
			continue;
		const struct task *at = group_members_addressee(drain->tasks, t->spec);

		t->drain.stage = DRAIN_AWAITS_ANSWER;
		t->drain.search_ms = drain->step->now_ms;
		for (uint32_t i = 0; i < at->networks_attachments.count; i++) {
			addresses = arena_grow(a, addresses, x.count, sizeof(*addresses));
			addresses[x.count++] = address_in_network(at, i);
		}
	}
	if (!x.count)
		return;
	x.addresses = addresses;
	if (scope == DRAIN_ROUTES) {
		x.action = CONNECTIONS_REPORT_NODES;
		x.gateways = data_plane_gateways(drain->plane, a, &x.gateway_count);
	}
	effects_add(drain->step->fx, EFFECT_CONNECTIONS)->connections = x;
}

void drain_run(struct task_drain *drain)
{
	if (!drain->is_due)
		return;
	drain->is_due = 0;
	search_for_scope(drain, DRAIN_ALL);
	search_for_scope(drain, DRAIN_ROUTES);
}

/* Takes the first answer for one of the task's addresses, which is that of its busiest. */
static void take_search_answer(struct drain_state *d, enum connection_use use, uint64_t now_ms)
{
	const uint64_t pause_ms = PAUSE_MIN_MS + (now_ms - d->began_ms) / PAUSE_PARTS;

	d->stage = DRAIN_PAUSES;
	if (use == CONNECTION_OPEN)
		d->search_ms = now_ms + (pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS);
	else if (use == CONNECTION_CLOSED && d->search_ms < d->spread_ms)
		d->search_ms = d->spread_ms; /* more of its recent clients may be on their way */
	else
		d->stage = DRAIN_OVER;
}

void drain_connected(struct task_drain *drain, const struct event_connected *ev)
{
	for (struct map_entry *e = map_first(&drain->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->drain.stage != DRAIN_AWAITS_ANSWER)
			continue;
		const struct task *at = group_members_addressee(drain->tasks, t->spec);
		const uint32_t networks = at->networks_attachments.count;
		uint32_t i = 0;

		while (i < networks && address_in_network(at, i) != ev->address)
			i++;
		if (i == networks)
			continue;
		take_search_answer(&t->drain, ev->use, drain->step->now_ms);
		if (t->phase == PHASE_RUNNING)
			t->retry_ms = 0;
		task_run(drain->tasks, t);
	}
}
