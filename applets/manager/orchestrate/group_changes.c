/* Implements group_changes.h. */
#include "applets/manager/orchestrate/group_changes.h"
#include "applets/manager/state/group.h"

void group_changes_done(struct group_changes *c)
{
	map_done(&c->names);
}

/* Notes a service's name. is_left says that it may have lost its last sidecar, and so belong to no
 * group. */
static void note_member_name(struct group_changes *c, const char *name, int is_left)
{
	if (name && (is_left || !map_find(&c->names, slice_of(name))))
		map_set(&c->names, slice_of(name), is_left ? c : NULL);
}

static void note_owner_names(struct group_changes *c, const struct service *s)
{
	struct list shares;
	struct arena a;

	arena_init(&a);
	shares = share_list(&a, s->spec.task_template.container_spec);
	for (uint32_t i = 0; i < shares.count; i++)
		note_member_name(c, LIST_AT(&shares, struct share, i)->owner, 1);
	arena_done(&a);
}

void group_changes_note(struct group_changes *c, const struct change *change)
{
	const void *object = change->object ? change->object : change->old;

	if (change->kind == OBJECT_TASK && c->has_groups)
		note_member_name(c, ((const struct task *)object)->service_name, 0);
	if (change->kind != OBJECT_SERVICE)
		return;
	note_member_name(c, ((const struct service *)object)->spec.name, 0);
	if (change->old)
		note_owner_names(c, change->old);
}

void group_changes_flush(struct group_changes *c, struct work_queue *queue, struct pass *pass)
{
	const struct state *s = pass->state;
	struct state_guests it;

	for (struct map_entry *e = map_first(&c->names); e; e = map_next(e)) {
		const struct service *service = state_find_name(s, OBJECT_SERVICE, e->key.data);
		const struct group group = service ? group_find(pass->arena, s, service) :
						     (struct group){ .count = 0 };

		for (uint32_t i = 0; i < group.count; i++)
			work_queue_add(queue, group.members[i].service->meta.id);
		if (service && e->value)
			work_queue_add(queue, service->meta.id);
		for (const struct service *guest = state_guests(s, e->key.data, &it); guest;
		     guest = state_guests_next(&it))
			work_queue_add(queue, guest->meta.id);
	}
	map_done(&c->names);
	map_init(&c->names);
	c->has_groups = s->guests.count > 0;
}
