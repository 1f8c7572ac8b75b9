/* Implements folder_origin.h. */
#include "applets/manager/mounts/folder_origin.h"
#include <string.h>
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"
#include "applets/lib/model/settings.h"

/* Returns the node of the service's last task that has used this volume or folder before the swarm
 * tracked it as persistent, or NULL. */
static const struct node *find_last_user(struct pass *pass, const struct service *s,
					 const char *name)
{
	const struct task *last = NULL;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct list persistent = mounted_by_task(pass->arena, t);

		if (pinned_has_started(t) && !mounted_find(&persistent, name) &&
		    (!persistent_path(name) ||
		     persistent_has_bind(t->spec.container_spec, persistent_path(name))) &&
		    (!last || t->meta.created_at > last->meta.created_at))
			last = t;
	}
	return last ? state_node(pass->state, last->node_id) : NULL;
}

static const struct node *find_origin(struct pass *pass, const struct service *s, const char *name)
{
	const struct node *n = find_last_user(pass, s, name);

	return n ? n : state_node(pass->state, settings_of_service(&s->spec).origin);
}

const char *folder_origin_first_home(struct pass *pass, const struct service *s,
				     const struct volume *v)
{
	bool is_undecided = false;

	if (holder_choose(pass->state, v, NULL, &is_undecided) || is_undecided)
		return NULL;
	const struct node *n = find_origin(pass, s, v->name);
	const struct volume_holder *h = n ? volume_holder(v, n->meta.id) : NULL;

	if (!n || (h && h->standing >= HOLDER_LEFT && (v->loss || !persistent_is_tie(v->name))) ||
	    (v->generation && v->loss && !node_query_is_open(n)))
		return NULL;
	return n->meta.id;
}

bool folder_origin_is_spent(const struct state *s, const struct volume *v)
{
	if (!persistent_is_tie(v->name))
		return false;
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *other = state_entry(e);

		if (*other->name == '/' && other->key && volume_home(other) &&
		    strncmp(other->key, v->name, strcspn(v->name, "/")) == 0)
			return false;
	}
	return true;
}

bool folder_origin_is_superseded(const struct state *s, const struct volume *v)
{
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *other = state_entry(e);

		if (slice_of(v->key).len && !other->is_released &&
		    slice_is(slice_of(other->key), v->key))
			return v->is_released;
	}
	return false;
}

bool folder_origin_is_mistaken(struct pass *pass, const struct volume *v, int cannot_move)
{
	struct state_tasks it;
	bool is_rejected = false;

	for (const struct task *t = state_volume_tasks(pass->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct service *s = state_service(pass->state, t->service_id);

		if ((pinned_has_started(t) && volume_holder(v, t->node_id) == volume_home(v)) ||
		    (s && find_origin(pass, s, v->name)))
			return false;
		is_rejected |= t->status.state == TASK_REJECTED || cannot_move;
	}
	return is_rejected;
}
