/* Gives the clients of a healthy task time to leave before the task is stopped. See lifecycle.h.
 *
 * Each report of an open connection postpones the stop, and so does a search that has not ended: a
 * busy host needs long for it. Neither keeps a task running for longer than stop_time.h says. */
#include "applets/worker/lifecycle/lifecycle.h"
#include "applets/lib/model/stop_time.h"

enum {
	/* All nodes learn at the same moment that a task will stop. Within this time they stop
	 * sending it connections. */
	DRAIN_MS = 500,
	DRAIN_CHECK_MS = DRAIN_MS / 2,
	DRAIN_LATE_MS = 50,	/* between two looks while the search is late */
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

int drain_must_wait(struct task_drain *drain, struct worker_task *t)
{
	const struct task *at = t->spec ? group_members_addressee(drain->tasks, t->spec) : NULL;

	if (drain->session->leaving || t->unhealthy || task_has_failed(t) || !at ||
	    !at->networks_attachments.count)
		return 0;
	if (t->restart.halt && !task_must_stop(t) &&
	    !(restartable_find_desired_state(t) &&
	      data_plane_has_other_open(drain->plane, at->service_id, at->meta.id)))
		return 0;
	if (!t->stop_ms) {
		/* Without another task, waiting would only make the service's outage longer. */
		if (data_plane_is_closed(drain->plane, at->service_id))
			return 0;
		t->stop_ms = drain->step->now_ms + DRAIN_MS;
		if (data_plane_has_open_task(drain->plane, at->service_id))
			t->drain_end_ms = drain->step->now_ms + STOP_TIME_DRAIN_MS +
					  stop_time_longer_drain_ms(t->spec);
	}
	/* The successor has ended, too, as at `down`. */
	if (t->drain_end_ms > drain->step->now_ms + STOP_TIME_DRAIN_MS &&
	    !data_plane_has_open_task(drain->plane, at->service_id))
		t->drain_end_ms = drain->step->now_ms + STOP_TIME_DRAIN_MS;
	if (drain->step->now_ms >= t->stop_ms &&
	    (!t->may_be_connected || drain->step->now_ms >= t->drain_end_ms))
		return 0;
	t->retry_ms = t->stop_ms;
	if (drain->step->now_ms >= t->stop_ms) {
		t->retry_ms = drain->step->now_ms + DRAIN_LATE_MS;
		drain->is_due = 1;
	} else if (t->stop_ms < t->drain_end_ms &&
		   drain->step->now_ms + DRAIN_CHECK_MS / 2 < t->stop_ms) {
		t->retry_ms = drain->step->now_ms + DRAIN_CHECK_MS;
		t->may_be_connected = drain->is_due = 1;
	}
	worker_retry_at(drain->step, t->retry_ms);
	return 1;
}

static int is_draining(const struct worker_task *t)
{
	return t->phase == PHASE_RUNNING && t->stop_ms < t->drain_end_ms;
}

void drain_run(struct task_drain *drain)
{
	uint32_t *addresses = NULL, count = 0;

	if (!drain->is_due)
		return;
	drain->is_due = 0;
	for (struct map_entry *e = map_first(&drain->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;
		const struct task *at =
			is_draining(t) ? group_members_addressee(drain->tasks, t->spec) : NULL;
		uint32_t networks = at ? at->networks_attachments.count : 0;

		for (uint32_t i = 0; i < networks; i++) {
			addresses = arena_grow(drain->step->arena, addresses, count,
					       sizeof(*addresses));
			addresses[count++] = address_in_network(at, i);
		}
	}
	effects_add(drain->step->fx, EFFECT_CONNECTIONS)->connections =
		(struct effect_connections){ addresses, count, CONNECTIONS_REPORT };
}

void drain_connected(struct task_drain *drain, const struct event_connected *ev)
{
	for (struct map_entry *e = map_first(&drain->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;
		const struct task *at =
			is_draining(t) ? group_members_addressee(drain->tasks, t->spec) : NULL;
		uint32_t networks = at ? at->networks_attachments.count : 0;

		for (uint32_t i = 0; i < networks; i++) {
			if (address_in_network(at, i) != ev->address)
				continue;
			t->may_be_connected = !ev->is_idle;
			if (!ev->is_idle)
				t->stop_ms = drain->step->now_ms + DRAIN_MS;
		}
	}
}
