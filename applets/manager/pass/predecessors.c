/* Implements predecessors.h.
 *
 * Easy to get wrong: a lost node may return with the older task still running, and the replacement
 * may be placed there. So the wait's time limit counts from when the replacement has a node. */
#include "applets/manager/pass/predecessors.h"
#include <string.h>
#include "applets/manager/pass/sole_writer.h"
#include "applets/manager/state/group.h"
#include "applets/lib/engine/writable.h"
#include "applets/lib/model/stop_time.h"

/* The shortest time limit for the wait if both tasks are on the same node, where a slow predecessor
 * may still hold its replacement's ports and names. */
#define SAME_NODE_MIN_NS (60 * SECOND_NS)
#define USUAL_STOP_NS	 (STOP_GRACE_DEFAULT + STOP_TIME_DRAIN_MS * MS_NS)
/* polling is needed: the end of another service's task does not wake this service */
#define REMOVED_POLL_NS (200 * MS_NS)

static int64_t time_to_stop_ns(struct arena *a, const struct task_spec *spec)
{
	return (int64_t)stop_time_whole_ms(a, spec, stop_time_grace_ns(spec)) * MS_NS;
}

static bool is_yet_to_end(const struct pass *pass, const struct task *t)
{
	return !task_is_active(t) && !task_has_ended(pass, t);
}

static const struct template_node any = { "", "", "", "" };

/* Returns the volumes and paths to which the service's tasks write; nothing for a `compose run`. */
static struct strings places_of_service(struct arena *a, const struct service *s)
{
	if (!s || settings_of_container(s->spec.task_template.container_spec).is_one_off)
		return (struct strings){ 0 };
	return writable_of_service(a, &s->spec);
}

/* Returns a task that a scale down has removed, but that has not ended yet; or NULL. Always NULL
 * for a start-first service, whose tasks may overlap. */
static const struct task *find_scaled_away(const struct pass *pass, const struct service *s)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(pass->state, s->meta.id, &it);

	if (s->spec.update_config && s->spec.update_config->order == ORDER_START_FIRST)
		return NULL;
	while (t && (t->desired_state != TASK_REMOVE || task_has_ended(pass, t)))
		t = state_tasks_next(&it);
	return t;
}

const struct task *predecessors_find_removed(const struct pass *pass, const struct service *s)
{
	if (!s->spec.mode.replicated || group_replicas(s) != 1)
		return NULL;
	const struct task *slowest = find_scaled_away(pass, s);
	const struct strings wanted = places_of_service(pass->arena, s);

	for (struct map_entry *e = state_first(pass->state, OBJECT_TASK); e && wanted.count;
	     e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (!t->spec.container_spec || !t->spec.container_spec->mounts.count ||
		    task_is_dead(t))
			continue;
		const struct service *own = state_service(pass->state, t->service_id);

		if ((own && (own != s || t->desired_state != TASK_REMOVE)) ||
		    task_has_ended(pass, t))
			continue;
		const struct strings held = writable_of_task(pass->arena, t, &any);

		if (writable_find_common(&wanted, &held) &&
		    (!slowest || stop_time_grace_ns(&t->spec) > stop_time_grace_ns(&slowest->spec)))
			slowest = t;
	}
	return slowest;
}

/* Returns true if the service's last task that has run wrote to `place`, a volume or a path. */
static bool is_writing_at(const struct pass *pass, const struct service *s, const char *place)
{
	const struct task *last = NULL;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->running_at > (last ? last->running_at : 0))
			last = t;
	}
	const struct strings held =
		last ? writable_of_task(pass->arena, last, &any) : (struct strings){ 0 };

	return writable_has(&held, place);
}

/* Returns the service of a task that has mounts, and runs on with an earlier spec; else NULL. */
static const struct service *find_updated_owner(const struct state *state, const struct task *t)
{
	if (!t->spec.container_spec || !t->spec.container_spec->mounts.count || !task_is_active(t))
		return NULL;
	const struct service *own = state_service(state, t->service_id);

	return own && own->spec_version != t->spec_version ? own : NULL;
}

bool predecessors_may_hand_over(const struct state *state)
{
	for (struct map_entry *e = state_first(state, OBJECT_TASK); e; e = map_next(e)) {
		if (find_updated_owner(state, state_entry(e)))
			return true;
	}
	return false;
}

/* Returns the volume or path that t, an outdated task of another service, hands over to s; or
 * NULL. */
static const char *find_handed_place(const struct pass *pass, const struct service *s,
				     const struct strings *wanted, const struct task *t)
{
	const struct service *own = find_updated_owner(pass->state, t);
	struct arena *a = pass->arena;

	if (!own || own == s)
		return NULL;
	const struct strings held = writable_of_task(a, t, &any);
	const char *place = writable_find_common(wanted, &held);

	if (!place || is_writing_at(pass, s, place))
		return NULL;
	struct task next = *t;

	next.spec = own->spec.task_template;
	const struct strings still_written = writable_of_task(a, &next, &any);
	const int is_renamed = writable_is_same_program(a, &t->spec, &s->spec.task_template) &&
			       !writable_is_same_program(a, &t->spec, &next.spec);

	return is_renamed || !writable_has(&still_written, place) ? place : NULL;
}

const char *predecessors_explain_handover(const struct pass *pass, const struct service *s)
{
	const struct strings wanted = places_of_service(pass->arena, s);

	for (struct map_entry *e = state_first(pass->state, OBJECT_TASK); e && wanted.count;
	     e = map_next(e)) {
		const struct task *t = state_entry(e);
		const char *place = find_handed_place(pass, s, &wanted, t);

		if (place)
			return arena_printf(pass->arena,
					    "service %s writes to %s until its update is done",
					    t->service_name, writable_describe(pass->arena, place));
	}
	return NULL;
}

static bool has_prepared_replacement(const struct state *s, const struct task *old)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(s, old->service_id, &it);

	while (t && !(slice_is(slice_of(t->replaces), old->meta.id) && task_is_prepared(t)))
		t = state_tasks_next(&it);
	return t != NULL;
}

bool predecessors_may_keep_volume(const struct pass *pass, const struct service *s)
{
	const struct strings wanted = places_of_service(pass->arena, s);

	for (struct map_entry *e = state_first(pass->state, OBJECT_TASK); e && wanted.count;
	     e = map_next(e)) {
		if (find_handed_place(pass, s, &wanted, state_entry(e)) &&
		    !has_prepared_replacement(pass->state, state_entry(e)))
			return true;
	}
	return false;
}

static int64_t time_for_older_task_ns(const struct service_pass *sc, const struct task *t,
				      const struct task *older)
{
	struct arena *a = sc->turn->arena;
	const struct group group = group_find(a, sc->turn->state, sc->service);
	int64_t ns = time_to_stop_ns(a, &older->spec) +
		     (int64_t)stop_time_longer_drain_ms(older) * MS_NS;

	for (uint32_t i = 1; i < group.count; i++) {
		/* Bit 0 marks a sidecar of the service. Sidecars stop first, so their time adds
		 * up. */
		if (group.members[i].needs & 1)
			ns += time_to_stop_ns(a, &group.members[i].service->spec.task_template);
	}
	if (ns < SAME_NODE_MIN_NS && slice_is(slice_of(t->node_id), older->node_id))
		return SAME_NODE_MIN_NS;
	return ns;
}

static int64_t waiting_since(const struct task *t)
{
	return t->meta.updated_at > t->start_after ? t->meta.updated_at : t->start_after;
}

static bool has_slot_begun(const struct slot *slot)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		if (slot->tasks[i]->running_at || task_ended_by_itself(slot->tasks[i]))
			return true;
	}
	return false;
}

int64_t predecessors_await(struct service_pass *sc, const struct slot *slot, const struct task *t)
{
	const struct task *writer = sole_writer_find_predecessor(sc->turn, t);

	if (writer) {
		if (strcmp(writer->service_id, t->service_id) != 0)
			service_pass_wake(sc, sc->turn->wall_ns + REMOVED_POLL_NS);
		return INT64_MAX;
	}
	const struct task *removed =
		has_slot_begun(slot) ? NULL : predecessors_find_removed(sc->turn, sc->service);
	int64_t longest_ns = removed ? time_to_stop_ns(sc->turn->arena, &removed->spec) : 0;

	for (uint32_t i = 0; i < slot->count; i++) {
		if (!is_yet_to_end(sc->turn, slot->tasks[i]))
			continue;
		const int64_t ns = time_for_older_task_ns(sc, t, slot->tasks[i]);

		longest_ns = ns > longest_ns ? ns : longest_ns;
	}
	const int64_t end_ns = longest_ns ? time_after(waiting_since(t), longest_ns) : 0;

	if (sc->turn->wall_ns < end_ns)
		service_pass_wake(sc, removed ? sc->turn->wall_ns + REMOVED_POLL_NS : end_ns);
	return end_ns;
}

const char *predecessors_explain(const struct pass *pass, const struct task *t)
{
	struct state_tasks it;

	if (t->desired_state != TASK_READY || t->status.state != TASK_READY || t->status.err ||
	    pass->wall_ns - waiting_since(t) < USUAL_STOP_NS)
		return NULL;
	const struct service *s = state_service(pass->state, t->service_id);
	const struct task *older = state_service_tasks(pass->state, t->service_id, &it);

	while (older && !(older->slot == t->slot && is_yet_to_end(pass, older) &&
			  (t->slot || slice_is(slice_of(t->node_id), older->node_id))))
		older = state_tasks_next(&it);
	if (!older && s)
		older = predecessors_find_removed(pass, s);
	const struct task *writer = sole_writer_find_predecessor(pass, t);

	if (writer && (!older || sole_writer_is_out_of_reach(pass, writer)))
		return sole_writer_explain(pass, t, writer);
	if (!older)
		return NULL;
	const char *host = state_node(pass->state, older->node_id)->description.hostname;

	return arena_printf(pass->arena, "container %s on %s has yet to stop",
			    task_name(pass->arena, older), host ? host : older->node_id);
}
