/* Implements mount_users.h. */
#include "applets/manager/mounts/mount_users.h"
#include <stdlib.h>
#include <string.h>
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/placement/required_volumes.h"
#include "applets/manager/mounts/pinned.h"

struct use {
	const struct mounted *volume;
	const struct service *service;
	uint64_t slot;
	/* the task that this replica would get, shared by all its mounts; zeroed until needed */
	struct task *task;
};

struct volume_users {
	/* the mounts of each service's first replica, sorted by the volume's name */
	struct use *uses;
	uint32_t count;
	/* const struct service *: the services with separate volumes for each replica */
	struct list slotted;
	struct remote_volume_users remote;
};

/* A remote volume counts, too, because a node may still have local data under its name. */
bool mount_users_have_data(const struct service *s)
{
	return s && (mounted_data(&s->spec.task_template) != DATA_NONE ||
		     required_volumes_has_remote(&s->spec.task_template));
}

static int compare_uses(const void *left, const void *right)
{
	const struct use *a = left, *b = right;
	const int order = strcmp(a->volume->name, b->volume->name);

	return order ? order : strcmp(b->service->meta.id, a->service->meta.id);
}

static struct volume_users *index_users(struct pass *pass)
{
	if (pass->volume_users)
		return pass->volume_users;
	struct volume_users *u = pass->volume_users = arena_new(pass->arena, sizeof(*u));

	for (struct map_entry *e = state_first(pass->state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);
		const enum local_data data = mounted_data(&s->spec.task_template);
		const struct list all =
			data != DATA_NONE ? mounted_by_slot(pass->arena, s, 1) : (struct list){ 0 };
		struct task *task = all.count ? arena_new(pass->arena, sizeof(*task)) : nullptr;

		for (uint32_t i = 0; i < all.count; i++) {
			u->uses = arena_grow(pass->arena, u->uses, u->count, sizeof(*u->uses));
			u->uses[u->count++] =
				(struct use){ LIST_AT(&all, struct mounted, i), s, 1, task };
		}
		if (data != DATA_OF_SLOT)
			continue;
		u->slotted.items =
			arena_grow(pass->arena, u->slotted.items, u->slotted.count, sizeof(void *));
		*LIST_AT(&u->slotted, const struct service *, u->slotted.count++) = s;
	}
	if (u->count)
		qsort(u->uses, u->count, sizeof(*u->uses), compare_uses);
	return u;
}

/* Returns the mounts (struct use) of the named volume by replicas other than the first. */
static struct list find_later_uses(struct pass *pass, const struct list *slotted, const char *name)
{
	struct list found = { 0 };
	uint64_t slot = 0;

	for (uint32_t i = 0; i < slotted->count && strpbrk(name, "123456789"); i++) {
		const struct service *s = *LIST_AT(slotted, const struct service *, i);

		if (!mounted_by_service(pass->arena, s, name, &slot))
			continue;
		const struct list all = mounted_by_slot(pass->arena, s, slot);

		found.items = arena_grow(pass->arena, found.items, found.count, sizeof(struct use));
		*LIST_AT(&found, struct use, found.count++) =
			(struct use){ mounted_find(&all, name), s, slot,
				      arena_new(pass->arena, sizeof(struct task)) };
	}
	return found;
}

/* Returns the services' mounts of the named volume, as a list of struct use. */
static struct list find_uses(struct pass *pass, const char *name)
{
	const struct volume_users *u = index_users(pass);
	uint32_t first = 0, end = u->count;

	while (first < end) {
		const uint32_t middle = first + (end - first) / 2;

		if (strcmp(u->uses[middle].volume->name, name) < 0)
			first = middle + 1;
		else
			end = middle;
	}
	while (end < u->count && strcmp(u->uses[end].volume->name, name) == 0)
		end++;
	return end > first ? (struct list){ &u->uses[first], end - first } :
			     find_later_uses(pass, &u->slotted, name);
}

const struct service *mount_users_find(struct pass *pass, const char *name)
{
	const struct list uses = find_uses(pass, name);

	return uses.count ? LIST_AT(&uses, struct use, 0)->service : NULL;
}

struct list mount_users_tasks(struct pass *pass, const char *name)
{
	const struct list uses = find_uses(pass, name);
	struct list all = { arena_array(pass->arena, uses.count + 1, sizeof(struct task *)), 0 };

	for (uint32_t i = 0; i < uses.count; i++) {
		const struct use *use = LIST_AT(&uses, struct use, i);

		if (!mounted_is_pinned(pass->state, &use->service->spec, use->volume))
			continue;
		if (!use->task->slot) {
			*use->task = service_pass_task(
				&(struct service_pass){ .turn = pass, .service = use->service });
			use->task->meta.id = "";
			use->task->slot = use->slot;
		}
		*LIST_AT(&all, const struct task *, all.count++) = use->task;
	}
	return all;
}

bool mount_users_strand(struct pass *pass, const struct volume *v)
{
	return required_volumes_strands(pass, &index_users(pass)->remote, v);
}

bool mount_users_do_without(struct arena *a, const struct state *s, const struct strings *set,
			    const struct volume *tie)
{
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume *v = state_volume(s, set->items[i]);
		struct pinned_tasks it = { 0 };
		const struct task *t;

		while (v && (t = pinned_next(a, s, v->meta.id, &it))) {
			const struct list all = pinned_volumes(a, s, t);
			const struct mounted *m = mounted_find(&all, tie->name);

			if (!m || m->is_of_group)
				return true;
		}
	}
	return false;
}
