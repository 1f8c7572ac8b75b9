/* Implements pinned.h. */
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/whole_copy.h"
#include <string.h>
#include "applets/manager/placement/node_query.h"
#include "applets/lib/model/settings.h"

/* Returns true if only the old spec mounts this volume, and it has a home. A task of the old spec
 * stays pinned there, even if the new spec has several replicas. */
static bool is_dropped_mount(struct arena *a, const struct state *s, const struct service *service,
			     const struct mounted *m)
{
	const struct volume_holder *home = volume_home(state_find(s, OBJECT_VOLUME, m->id));

	return home && !home->is_shared && !mounted_by_service(a, service, m->name, nullptr);
}

static bool is_pinned_mount(struct arena *a, const struct state *s, const struct task *t,
			    const struct service *service, const struct mounted *m)
{
	return mounted_is_pinned(s, &service->spec, m) ||
	       (!t->node_id && is_dropped_mount(a, s, service, m));
}

struct list pinned_volumes(struct arena *a, const struct state *s, const struct task *t)
{
	const struct list all = t->slot ? state_mounted(a, s, t) : (struct list){};
	const struct service *service = all.count ? state_service(s, t->service_id) : nullptr;

	if (!service)
		return (struct list){};
	struct list pinned = { arena_array(a, all.count, sizeof(struct mounted)), 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);

		if (is_pinned_mount(a, s, t, service, m))
			*LIST_AT(&pinned, struct mounted, pinned.count++) = *m;
	}
	return pinned;
}

struct volume_copy *pinned_copy(struct arena *a, const struct state *s, const struct task *t,
				bool or_former)
{
	const struct list all = task_is_active(t) ? pinned_volumes(a, s, t) : (struct list){};

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);
		const struct volume *v = state_find(s, OBJECT_VOLUME, m->id);
		struct volume_copy *copy;

		if (!v || !v->copy)
			continue;
		copy = model_copy(a, &volume_copy_table, whole_copy_confirmed(a, s, v));
		if (or_former && v->former && !copy->copied_at) {
			copy->peer = v->former->copy.peer;
			copy->copied_at = v->former->copy.copied_at;
		}
		copy->generation = v->generation;
		copy->restores = v->arrival ? v->arrival->generation : 0;
		return copy;
	}
	return nullptr;
}

const struct task_spec *pinned_spec(const struct state *s, const struct task *t)
{
	const struct service *service = state_service(s, t->service_id);
	const int state = service && service->update_status ? service->update_status->state : 0;

	if (state != UPDATE_NONE && state != UPDATE_COMPLETED && state != UPDATE_ROLLBACK_COMPLETED)
		return &t->spec;
	if (service && node_query_fits(s, &service->spec.task_template, state_node(s, t->node_id)))
		return &service->spec.task_template;
	return &t->spec;
}

bool pinned_all_fit(const struct state *s, const struct task *const *tasks, uint32_t count,
		    const struct node *n)
{
	while (count && node_query_fits(s, pinned_spec(s, tasks[count - 1]), n))
		count--;
	return n && !count;
}

/* Returns the task's mount of that volume if the task is pinned to it, else nullptr. */
static const struct mounted *find_pinned_mount(struct arena *a, const struct state *s,
					       const struct task *t, const char *id)
{
	const struct service *service = t->slot ? state_service(s, t->service_id) : nullptr;
	const struct list all = service ? state_mounted(a, s, t) : (struct list){};

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);

		if (strcmp(m->id, id) == 0)
			return is_pinned_mount(a, s, t, service, m) ? m : nullptr;
	}
	return nullptr;
}

bool pinned_to(struct arena *a, const struct state *s, const struct task *t, const char *id)
{
	return find_pinned_mount(a, s, t, id) != nullptr;
}

const struct task *pinned_next(struct arena *a, const struct state *s, const char *volume_id,
			       struct pinned_tasks *it)
{
	const struct task *t = it->has_begun ? state_tasks_next(&it->all) :
					       state_volume_tasks(s, volume_id, &it->all);

	for (it->has_begun = true; t; t = state_tasks_next(&it->all)) {
		it->mount = task_is_active(t) ? find_pinned_mount(a, s, t, volume_id) : nullptr;
		if (it->mount && (it->with_followers || !it->mount->is_followed))
			break;
	}
	return t;
}

bool pinned_has_task(struct arena *a, const struct state *s, const struct volume *v)
{
	return pinned_next(a, s, v->meta.id, &(struct pinned_tasks){}) != nullptr;
}

bool pinned_has_started(const struct task *t)
{
	return t->running_at || t->status.state == TASK_STARTING ||
	       t->status.state == TASK_COMPLETE || t->status.state == TASK_FAILED;
}

const struct task *pinned_writer(const struct state *s, const struct volume *v, const char *node_id)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && !(task_occupies_node(t) && (!node_id || strcmp(t->node_id, node_id) == 0)))
		t = state_tasks_next(&it);
	return t;
}

bool pinned_is_in_use(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && !(task_is_active(t) && task_occupies_node(t)))
		t = state_tasks_next(&it);
	return t != nullptr;
}

bool pinned_minds_no_data(const struct state *s, const struct task *t)
{
	const struct service *service = t ? state_service(s, t->service_id) : nullptr;

	return service &&
	       (mounted_may_leave(s) || settings_of_service(&service->spec).volume_wait_ns >= 0);
}

bool pinned_has_other_service(const struct state *s, const struct volume *v, const struct task *t)
{
	struct state_tasks it;
	const struct task *o = state_volume_tasks(s, v->meta.id, &it);

	while (o && !(task_is_active(o) && strcmp(o->service_id, t->service_id) != 0))
		o = state_tasks_next(&it);
	return o != nullptr;
}

bool pinned_is_used_on_each_node(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	struct arena a;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	arena_init(&a);
	while (t && !(task_is_active(t) && state_service(s, t->service_id) &&
		      !pinned_to(&a, s, t, v->meta.id)))
		t = state_tasks_next(&it);
	arena_done(&a);
	return t != nullptr;
}

bool pinned_is_moving(struct arena *a, const struct state *s, const struct task *t)
{
	const struct list all = pinned_volumes(a, s, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = state_volume(s, LIST_AT(&all, struct mounted, i)->name);

		if (v && v->move && volume_home(v) &&
		    volume_home(v) == volume_holder(v, t->node_id))
			return true;
	}
	return false;
}
