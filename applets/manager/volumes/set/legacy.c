/* What older levels knew, and what their nodes tell. Implements the legacy part of private.h. */
#include "applets/manager/volumes/set/private.h"

void legacy_ask_tasks(const struct set_step *x, const struct volume *v, struct progress *p)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(x->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!t->copy || t->copy->generation != v->generation || !t->node_id)
			continue;
		if (bound_failed_to_unpack(t)) {
			p->err = t->status.err ? t->status.err : "its task was rejected";
			p->causes = causes_of_status(&t->status);
		}
		p->is_done |=
			t->running_at || (task_ended_by_itself(t) && !bound_failed_to_unpack(t));
		p->may_have_started |= task_occupies_node(t);
	}
}

void legacy_begin_line(const struct set_step *x, struct volume *v)
{
	if (v->line || state_level(x->state) < FORMER_LEVEL || !volume_home(v) ||
	    v->era != x->event->era || x->set->operation.kind != OPERATION_NONE || v->err)
		return;
	const struct volume_copy *copy = bound_whole_copy(x->state, v, x->set->copy);

	v->line = copy ? copy->generation : volume_home(v)->generation;
}

const char *legacy_find_home(const struct state *s, const struct volume *v, const struct task *t)
{
	const struct volume_holder *h = volume_holder(v, t->home);
	const struct node *n = state_node(s, t->home);

	if (t->copy)
		return t->node_id ? t->node_id : t->home;
	if (t->node_id)
		return NULL;
	/* The slot's last node says nothing about a volume that the service has gained since. */
	if (h)
		return h->standing < HOLDER_LEFT ? t->home : NULL;
	if (n)
		return n->counted_era ? NULL : t->home;
	return causes_of_status(&t->status) & CAUSE_HOME_AWAITED ? t->home : NULL;
}

void legacy_adopt(struct set_step *x, struct volume *v, const struct task *t, const char *home)
{
	const struct list all = mounted_by_task(x->arena, t);
	const struct volume_copy *copy = t->copy;
	struct volume_set *set = x->set;
	struct strings names = { 0 };

	SET_ASSERT(x, !volume_home(v) && !v->generation);
	members_set_home(x, v, home);
	for (uint32_t i = 0; copy && copy->generation && i < all.count; i++) {
		if (LIST_AT(&all, struct mounted, i)->is_of_slot)
			names = strings_with(x->arena, &names,
					     LIST_AT(&all, struct mounted, i)->name);
	}
	strings_sort(&names);
	if (!copy || !strings_have(&names, v->name)) {
		members_begin_generation(x, v);
		return;
	}
	v->generation = copy->generation;
	v->since = 1;
	set->names = names;
	set->folder = arena_printf(x->arena, "%s.%ju", t->service_id, t->slot);
	set->copy = model_copy(x->arena, &volume_copy_table, copy);
	set->lost_at = copy->restores ? 0 : copy->lost_at;
	if (!copy->restores)
		return;
	if (copy->peer && strcmp(copy->peer, home) != 0)
		members_holder(x, v, copy->peer)->standing = HOLDER_LEFT;
	operation_unpack(
		x, v, (struct volume_arrival){ set->folder, copy->restores, .from = copy->peer });
	*set->copy = (struct volume_copy){ copy->restores, home, .copied_at = copy->copied_at };
}
