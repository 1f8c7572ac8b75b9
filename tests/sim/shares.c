/* Implements shares.h. For each kind of namespace, a sidecar's container stores its main
 * container's serial number in `owners`, and in `owner_pids` the process id that the main container
 * had when the sidecar started. */
#include "shares.h"
#include <string.h>
#include "applets/lib/model/share.h"

enum {
	RESTART_PIDS = 1000000, /* above all serial numbers */
	KILLED_EXIT = 137,
};

static const char *const mode_keys[SHARE_VOLUMES] = { "NetworkMode", "PidMode", "IpcMode" };

static struct container *container_with_serial(const struct host *host, uint64_t serial)
{
	struct container *c = host->engine.containers;

	while (c && c->serial != serial)
		c = c->next;
	return c;
}

bool shares_create(struct host *host, struct container *c, const struct json *config)
{
	for (int kind = 0; kind < SHARE_VOLUMES; kind++) {
		struct slice mode = json_string(json_get(config, mode_keys[kind]));
		const struct container *owner;

		if (!slice_is(slice_cut(&mode, ':'), "container"))
			continue;
		owner = engine_find(host, mode);
		if (!owner)
			return false;
		c->owners[kind] = owner->serial;
	}
	for (const struct json *e = json_first(json_get(config, "VolumesFrom")); e;
	     e = json_next(e)) {
		struct slice mode = json_string(e);
		const struct container *owner = engine_find(host, slice_cut(&mode, ':'));

		if (!owner)
			return false;
		for (int i = 0; i < owner->volume_count && c->volume_count < CONTAINER_VOLUMES &&
				!slice_is(mode, "ro");
		     i++) {
			c->is_read_only[c->volume_count] = owner->is_read_only[i];
			memcpy(c->targets[c->volume_count], owner->targets[i], TEXT);
			memcpy(c->volumes[c->volume_count++], owner->volumes[i], TEXT);
		}
	}
	return true;
}

/* Returns true if `owner` is the main container that the sidecar's task asks for. A restored backup
 * may be from before the task was assigned; then only the main service is known. */
static bool is_right_owner(struct sim *sim, const struct task *t, const struct share *s,
			   const struct container *owner)
{
	if (t->node_id || !sim->checks.restored_ns)
		return strings_have(&t->owners, owner->task);
	return slice_has_prefix(slice_of(owner->name), arena_printf(&sim->data, "%s.", s->owner));
}

bool shares_start(struct host *host, struct container *c)
{
	struct sim *sim = host->sim;
	const struct task *t = state_task(&sim->checks.shadow, c->task);
	const struct list wanted = share_list(&sim->data, t ? t->spec.container_spec : NULL);

	for (int kind = 0; kind < SHARE_VOLUMES; kind++) {
		const struct container *owner = container_with_serial(host, c->owners[kind]);

		if (c->owners[kind] && (!owner || owner->state != RUNNING))
			return false;
		c->owner_pids[kind] = owner ? shares_pid(owner) : 0;
	}
	for (uint32_t i = 0; t && i < wanted.count; i++) {
		const struct share *s = LIST_AT(&wanted, struct share, i);
		const struct container *owner =
			s->kind == SHARE_VOLUMES ? NULL :
						   container_with_serial(host, c->owners[s->kind]);

		if (s->kind != SHARE_VOLUMES && !(owner && is_right_owner(sim, t, s, owner)))
			sim_fail(sim, "container %s starts outside the namespace of %s", c->name,
				 s->owner);
		sim->marks[MARK_GUEST]++;
	}
	return true;
}

static bool is_guest_of(const struct container *c, const struct container *owner)
{
	for (int kind = 0; kind < SHARE_VOLUMES; kind++) {
		if (c->owners[kind] == owner->serial)
			return true;
	}
	return false;
}

void shares_inspected(struct host *host, const struct container *owner)
{
	const struct task *t = state_task(&host->sim->checks.shadow, owner->task);

	if (!t || !t->status.container_status ||
	    (uint64_t)t->status.container_status->pid == shares_pid(owner))
		return;
	for (struct container *c = host->engine.containers; c; c = c->next) {
		c->is_in_doubt |= is_guest_of(c, owner) &&
				  (c->starts ? c->life != host->life : owner->restarts != 0);
	}
}

void shares_restart(struct host *host, struct container *c)
{
	/* The kernel kills the processes of a namespace before its first process ends. */
	for (struct container *o = host->engine.containers; o; o = o->next) {
		if (o->state == RUNNING && o->owners[SHARE_PID] == c->serial)
			engine_ended(host, o, KILLED_EXIT);
	}
	c->restarts++;
	c->started_ns = (uint64_t)host_wall_ns(host);
	engine_event(host, c, "die");
	engine_event(host, c, "start");
}

uint64_t shares_pid(const struct container *c)
{
	return CONTAINER_PID + c->serial + c->restarts * RESTART_PIDS;
}

static bool has_dead_namespace(const struct host *host, const struct container *c)
{
	for (int kind = 0; kind < SHARE_VOLUMES; kind++) {
		const struct container *owner = container_with_serial(host, c->owners[kind]);

		if (c->owners[kind] &&
		    (!owner || owner->state != RUNNING || shares_pid(owner) != c->owner_pids[kind]))
			return true;
	}
	return false;
}

/* NOLINTNEXTLINE(misc-no-recursion): an owner is older than its guest */
bool shares_is_orphan(struct host *host, const struct container *c)
{
	for (int kind = 0; kind < SHARE_VOLUMES; kind++) {
		const struct container *owner = container_with_serial(host, c->owners[kind]);
		const struct task *t =
			owner ? state_task(&host->sim->checks.shadow, owner->task) : NULL;

		if (owner && (!t || !task_is_active(t) || owner->health == UNHEALTHY || t->wish ||
			      owner->disowned || shares_is_orphan(host, owner)))
			return true;
	}
	return c->is_in_doubt || has_dead_namespace(host, c);
}

void shares_check_placed(struct sim *sim, const struct task *t)
{
	const struct list wanted = share_list(&sim->data, t->spec.container_spec);

	for (uint32_t i = 0; i < wanted.count; i++) {
		const struct share *s = LIST_AT(&wanted, struct share, i);
		int is_beside = 0;

		for (uint32_t k = 0; k < t->owners.count; k++) {
			const struct task *o = state_task(&sim->checks.shadow, t->owners.items[k]);

			is_beside |= o && share_is_of(s, o->service_name) &&
				     slice_is(slice_of(o->node_id), t->node_id) &&
				     (o->slot == t->slot || t->job_iteration);
		}
		if (!is_beside)
			sim_fail(sim, "task %s is placed apart from %s", t->meta.id, s->owner);
	}
}

bool shares_have_settled(struct sim *sim, char why[256])
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		for (const struct container *c = host->exited ? NULL : host->engine.containers; c;
		     c = c->next) {
			if (c->state != RUNNING || !has_dead_namespace(host, c))
				continue;
			check_explain(why, "container %s runs in a dead namespace", c->name);
			return false;
		}
	}
	return true;
}
