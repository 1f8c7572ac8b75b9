/* Implements required_volumes.h. A volume that no node has is created as in Docker. */
#include "applets/manager/placement/required_volumes.h"
#include "applets/manager/state/mounted.h"

static bool is_remote_mount(const struct mount *m)
{
	const struct driver_config *driver = m->volume_options ? m->volume_options->driver : NULL;

	return driver && !volume_is_local(slice_of(driver->name),
					  slice_of(labels_get(&driver->options, "device")));
}

bool required_volumes_has_remote(const struct task_spec *spec)
{
	const struct container_spec *c = spec->container_spec;

	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		if (is_remote_mount(LIST_AT(&c->mounts, struct mount, i)))
			return true;
	}
	return false;
}

struct task_spec required_volumes_as_local(struct arena *a, const struct task_spec *spec)
{
	const struct list *mounts = &spec->container_spec->mounts;
	struct mount *all = arena_array(a, mounts->count, sizeof(*all));
	struct task_spec local = *spec;
	uint32_t count = 0;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);

		if (is_remote_mount(m))
			all[count++] = (struct mount){ .type = m->type, .source = m->source };
	}
	local.container_spec = arena_new(a, sizeof(*local.container_spec));
	*local.container_spec = *spec->container_spec;
	local.container_spec->mounts = (struct list){ all, count };
	return local;
}

/* Returns true if the host h has the volume on its local disk. An empty volume counts, because a
 * task may have written to it since the node's report. */
static bool is_on_disk(const struct volume_holder *h)
{
	return h->is_seen && !h->is_shared && h->standing < HOLDER_LEFT;
}

const struct volume_holder *required_volumes_stranded(const struct volume *v)
{
	for (uint32_t i = 0; v && i < v->holders.count; i++) {
		if (is_on_disk(LIST_AT(&v->holders, struct volume_holder, i)))
			return LIST_AT(&v->holders, struct volume_holder, i);
	}
	return NULL;
}

static void find_remote_users(struct pass *pass, struct remote_volume_users *users)
{
	users->is_known = 1;
	for (struct map_entry *e = state_first(pass->state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!required_volumes_has_remote(&s->spec.task_template))
			continue;
		users->items = arena_grow(pass->arena, users->items, users->count, sizeof(*s));
		users->items[users->count] = *s;
		users->items[users->count++].spec.task_template =
			required_volumes_as_local(pass->arena, &s->spec.task_template);
	}
}

bool required_volumes_strands(struct pass *pass, struct remote_volume_users *users,
			      const struct volume *v)
{
	if (!required_volumes_stranded(v))
		return false;
	if (!users->is_known)
		find_remote_users(pass, users);
	for (uint32_t i = 0; i < users->count; i++) {
		if (mounted_by_service(pass->arena, &users->items[i], v->name, NULL))
			return true;
	}
	return false;
}

static bool is_volume_required(const struct state *s, const struct task *t, const struct mounted *m,
			       const struct volume *v)
{
	const struct service *service = state_service(s, t->service_id);
	const struct volume_options *o = m->mount->volume_options;
	int is_external = volume_is_external(t->spec.container_spec, m->mount);

	if (!v || !service || m->is_of_group || (o && o->driver && o->driver->options.count))
		return false;
	return volume_is_shared(v) && !mounted_may_leave(s) &&
	       (is_external || !(service->spec.mode.global || service->spec.mode.global_job));
}

bool required_volumes_is_needed(struct arena *a, const struct state *s, const struct volume *v)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct list mounts = mounted_by_task(a, t);
		const struct mounted *m = mounted_find(&mounts, v->name);

		if (m && task_is_active(t) && is_volume_required(s, t, m, v))
			return true;
	}
	return false;
}

/* Returns a flag for each node that has the volume; NULL if no host has it. */
static const char *find_volume_nodes(const struct placing *p, const struct volume *v)
{
	char *has_volume = arena_new(p->turn->arena, p->node_count + 1);
	int exists = 0;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct candidate *c = placing_find(p, h->node_id);

		if (!h->is_seen || h->standing == HOLDER_DOOMED || !h->is_shared)
			continue;
		exists |= h->standing != HOLDER_LEFT;
		if (c)
			has_volume[c - p->nodes] = 1;
	}
	return exists ? has_volume : NULL;
}

/* Returns a flag for each node with local data that a remote mount would leave unused, or NULL if
 * there is no such data. Also returns NULL if a node has the remote volume, because tasks may have
 * written newer data to it. */
static const char *find_stranded(const struct placing *p, const struct volume *v)
{
	char *has_data = arena_new(p->turn->arena, p->node_count + 1);
	int exists = 0;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct candidate *c = placing_find(p, h->node_id);

		if (h->is_shared)
			return NULL;
		if (!is_on_disk(h) || volume_is_blank(h) || (volume_home(v) && h != volume_home(v)))
			continue;
		exists = 1;
		if (c)
			has_data[c - p->nodes] = 1;
	}
	return exists ? has_data : NULL;
}

/* Marks in `all` each node whose flag in has_volume is 0 as unfit, because it lacks v. Returns the
 * updated array. For `all`, has_volume and the result, NULL means that no node is unfit. */
static struct unfitness *bar_others(const struct placing *p, struct unfitness *all,
				    const struct volume *v, const char *has_volume)
{
	if (!has_volume)
		return all;
	const char *missing = arena_printf(p->turn->arena, "volume %.64s", v->name);

	all = all ? all : arena_array(p->turn->arena, p->node_count + 1, sizeof(*all));
	for (uint32_t n = 0; n < p->node_count; n++) {
		if (!has_volume[n])
			all[n].missing = missing;
		all[n].filter = all[n].missing ? FILTER_NEEDS : FILTER_NONE;
	}
	return all;
}

static struct unfitness *rate_stranded(const struct placing *p, const struct task *t, int of_slot)
{
	const struct state *s = p->turn->state;
	const struct service *service = state_service(s, t->service_id);
	struct unfitness *all = NULL;
	struct task local = *t;

	if (!service || mounted_may_leave(s))
		return NULL;
	local.spec = required_volumes_as_local(p->turn->arena, &t->spec);
	const struct list mounts = mounted_by_task(p->turn->arena, &local);

	for (uint32_t i = 0; i < mounts.count; i++) {
		const struct mounted *m = LIST_AT(&mounts, struct mounted, i);
		const struct volume *v = state_find(s, OBJECT_VOLUME, m->id);

		if (v && m->is_of_slot == of_slot && !m->is_of_group &&
		    mounted_is_pinned(s, &service->spec, m))
			all = bar_others(p, all, v, find_stranded(p, v));
	}
	return all;
}

const struct unfitness *required_volumes_rate(const struct placing *p, const struct task *t,
					      int of_slot)
{
	const struct state *s = p->turn->state;
	const struct list mounts = mounted_by_task(p->turn->arena, t);
	struct unfitness *all =
		required_volumes_has_remote(&t->spec) ? rate_stranded(p, t, of_slot) : NULL;

	for (uint32_t i = 0; i < mounts.count; i++) {
		const struct mounted *m = LIST_AT(&mounts, struct mounted, i);
		const struct volume *v = state_find(s, OBJECT_VOLUME, m->id);

		if (m->is_of_slot == of_slot && is_volume_required(s, t, m, v))
			all = bar_others(p, all, v, find_volume_nodes(p, v));
	}
	return all;
}
