/* Implements a part of allocate.h. A task with a fixed address starts only after all earlier tasks
 * of its service have ended: the managers do not know the addresses in local networks, and an
 * engine does not know other nodes. */
#include "applets/manager/network/allocate.h"
#include "applets/manager/pass/pass.h"
#include "applets/lib/model/interface.h"

const char *fixed_address_must_wait(const struct pass *pass, const struct task *t)
{
	struct state_tasks it;

	if (!interface_is_fixed(&t->spec))
		return NULL;
	for (const struct task *o = state_service_tasks(pass->state, t->service_id, &it); o;
	     o = state_tasks_next(&it))
		if (!task_has_ended(pass, o))
			return "its fixed address is in use until the previous task has ended";
	return NULL;
}

bool fixed_address_is_succeeded(const struct state *s, const struct task *t)
{
	struct state_tasks it;

	if (task_is_active(t) || !interface_is_fixed(&t->spec))
		return false;
	for (const struct task *o = state_service_tasks(s, t->service_id, &it); o;
	     o = state_tasks_next(&it))
		if (task_occupies_node(o) && !o->replaces &&
		    (task_is_active(o) || o->meta.created_at > t->meta.created_at) &&
		    interface_is_fixed(&o->spec))
			return true;
	return false;
}
