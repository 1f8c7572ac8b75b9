/* Implements sole_writer.h.
 *
 * Easy to get wrong: a task's stored state is only its last report. A task that a silent node seems
 * not to have started may well be running. */
#include "applets/manager/pass/sole_writer.h"
#include <string.h>
#include "applets/manager/state/database_mount.h"
#include "applets/manager/state/mounted.h"
#include "applets/lib/engine/writable.h"
#include "applets/lib/model/settings.h"

/* ---- the services ---- */

/* Returns true for the file systems that the local driver mounts, but that no other host can
 * reach. */
static bool is_private_file_system(const struct driver_config *driver)
{
	const struct slice type = slice_of(labels_get(&driver->options, "type"));

	return slice_is(type, "tmpfs") || slice_is(type, "ramfs") || slice_is(type, "overlay");
}

/* Returns true if the mount is a network volume. `name` is the mount's source, with its template
 * evaluated. */
static bool is_network_volume(const struct state *s, const struct mount *m, const char *name)
{
	const struct driver_config *driver =
		m->volume_options ? m->volume_options->driver : nullptr;

	if (slice_of(m->type).len && !slice_is(slice_of(m->type), "volume"))
		return false;
	if (driver && !volume_is_local(slice_of(driver->name),
				       slice_of(labels_get(&driver->options, "device"))))
		return !is_private_file_system(driver);
	/* For a volume that the user has created, the mount does not show its kind, but the nodes
	 * report it. */
	return volume_is_shared(state_volume(s, name));
}

/* Returns true if no two tasks of the service are meant to write to that mount together. */
static bool is_exclusive_mount(const struct service_spec *spec, const struct mount *m)
{
	if (m->read_only || !slice_of(m->source).len)
		return false;
	if (!labels_get(&spec->labels, PERSISTENT_COMPOSE_LABEL))
		return spec->mode.replicated && mounted_runs_one_task(spec) &&
		       m == database_mount_find(spec);
	return mounted_runs_one_task(spec) ||
	       (spec->mode.replicated && strstr(m->source, SLOT_TEMPLATE));
}

static bool is_rule_turned_off(const struct state *s, const struct container_spec *c)
{
	/* A `compose run` is meant to run beside its service. */
	return persistent_is_declined(c) || mounted_may_leave(s) ||
	       settings_of_container(c).is_one_off;
}

/* Returns the task's mounts of network volumes that allow only one writer: struct mount, with their
 * sources evaluated. */
static struct list list_guarded_mounts(const struct pass *pass, const struct service_spec *spec,
				       const struct task *t)
{
	const struct container_spec *c = spec->task_template.container_spec;
	struct list guarded = {};

	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		struct mount named = *m;

		if (!is_exclusive_mount(spec, m))
			continue;
		named.source = mounted_expand(pass->arena, t, m->source);
		if (!named.source || !is_network_volume(pass->state, m, named.source))
			continue;
		guarded.items = arena_grow(pass->arena, guarded.items, guarded.count, sizeof(*m));
		*LIST_AT(&guarded, struct mount, guarded.count++) = named;
	}
	return guarded.count && !is_rule_turned_off(pass->state, c) ? guarded : (struct list){};
}

const char *sole_writer_volume(const struct pass *pass, const struct service_spec *spec,
			       const struct task *t)
{
	const struct list guarded = list_guarded_mounts(pass, spec, t);

	return guarded.count ? LIST_AT(&guarded, struct mount, 0)->source : nullptr;
}

const char *sole_writer_volume_of_service(const struct pass *pass, const struct service *s)
{
	const struct task first = mounted_slot_task(s, 1);

	return sole_writer_volume(pass, &s->spec, &first);
}

/* Returns the spec by which a task is judged: its own settings, and its service's mode. */
static struct service_spec spec_of_writer(const struct state *s, const struct task *t)
{
	static struct replicated_mode one_replica;
	const struct service *service = state_service(s, t->service_id);
	struct service_spec spec = { .labels = t->service_labels, .mode.replicated = &one_replica };

	if (service)
		spec = service->spec;
	spec.task_template = t->spec;
	return spec;
}

/* ---- the tasks ---- */

static bool may_have_container(const struct state *s, const struct task *t)
{
	/* A replacement that is only being prepared (t->replaces) has not started. */
	if (task_is_dead(t) || t->status.state < TASK_ASSIGNED || t->replaces)
		return false;
	return t->slot && t->spec.container_spec && state_node(s, t->node_id);
}

bool sole_writer_may_be_running(const struct pass *pass, const struct task *t)
{
	if (!may_have_container(pass->state, t))
		return false;
	const struct service_spec spec = spec_of_writer(pass->state, t);

	return sole_writer_volume(pass, &spec, t) != nullptr;
}

/* Returns true if `older` belongs to t's service, or to a removed service that it replaces,
 * as after `down` and `up`, or after a rename. */
static bool is_of_same_service(const struct pass *pass, const struct task *t,
			       const struct task *older)
{
	if (strcmp(older->service_id, t->service_id) == 0)
		return true;
	if (state_service(pass->state, older->service_id) ||
	    settings_of_container(older->spec.container_spec).is_one_off)
		return false;
	return slice_is(slice_of(older->service_name), t->service_name) ||
	       writable_is_same_program(pass->arena, &older->spec, &t->spec);
}

/* Returns true if a task of t's replica has already run since `older` was created, because the
 * single-writer rule did not apply then. To wait for `older` now would only stop a service that has
 * been running. */
static bool is_superseded(const struct state *s, const struct task *t, const struct task *older)
{
	struct state_tasks it;

	for (const struct task *o = state_service_tasks(s, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		if (o->slot == t->slot && o->running_at &&
		    o->meta.created_at > older->meta.created_at)
			return true;
	}
	return false;
}

static struct strings list_written_places(struct arena *a, const struct task *t, struct list mounts)
{
	static const struct template_node any = { "", "", "", "" };
	struct container_spec container = *t->spec.container_spec;
	struct task narrowed = *t;

	container.mounts = mounts;
	narrowed.spec.container_spec = &container;
	return writable_of_task(a, &narrowed, &any);
}

/* Returns true if `older` must end before t starts. `guarded` lists the network volumes to which t
 * must be the only writer. */
static bool must_end_first(const struct pass *pass, const struct task *t,
			   const struct strings *guarded, const struct task *older)
{
	if (task_is_active(older) || !may_have_container(pass->state, older))
		return false;
	if (slice_is(slice_of(t->node_id), older->node_id) || !is_of_same_service(pass, t, older))
		return false;
	const struct strings written =
		list_written_places(pass->arena, older, older->spec.container_spec->mounts);

	return writable_find_common(guarded, &written) && !is_superseded(pass->state, t, older);
}

const struct task *sole_writer_find_predecessor(const struct pass *pass, const struct task *t)
{
	if (!t->slot || t->replaces)
		return nullptr;
	const struct service_spec spec = spec_of_writer(pass->state, t);
	const struct list mounts = list_guarded_mounts(pass, &spec, t);

	if (!mounts.count)
		return nullptr;
	const struct strings guarded = list_written_places(pass->arena, t, mounts);
	const struct task *found = nullptr;

	for (struct map_entry *e = state_first(pass->state, OBJECT_TASK); e; e = map_next(e)) {
		if (!must_end_first(pass, t, &guarded, state_entry(e)))
			continue;
		found = state_entry(e);
		if (sole_writer_is_out_of_reach(pass, found))
			break;
	}
	return found;
}

bool sole_writer_is_out_of_reach(const struct pass *pass, const struct task *predecessor)
{
	return state_node(pass->state, predecessor->node_id)->status.state == NODE_DOWN;
}

const char *sole_writer_explain(const struct pass *pass, const struct task *t,
				const struct task *predecessor)
{
	const struct service_spec spec = spec_of_writer(pass->state, t);
	const char *volume = sole_writer_volume(pass, &spec, t);
	const struct node *n = state_node(pass->state, predecessor->node_id);
	const char *host = n->description.hostname;

	/* A host that has joined again has two nodes of one name. */
	if (!host || state_node_named(pass->state, host) != n)
		host = n->meta.id;
	if (!sole_writer_is_out_of_reach(pass, predecessor))
		return arena_printf(pass->arena,
				    "its last container on %s has yet to stop writing to volume %s",
				    host, volume);
	return arena_printf(pass->arena,
			    "%s is down, but may still write to the network volume %s: bring that "
			    "host back, or switch it off and run 'swarmbox node rm %s'",
			    host, volume, host);
}
