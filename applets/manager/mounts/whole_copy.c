/* Implements whole_copy.h. */
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/placement/node_query.h"
#include "applets/lib/model/settings.h"
#include "base/mem.h"

void whole_copy_confirm(struct state *s, const struct volume *first, struct confirmed_copy c)
{
	struct confirmed_copy *known = map_get(&s->confirmed_copies, slice_of(first->name));

	if (!known) {
		known = mem_new(sizeof(*known));
		/* the result is unused, because the key is new */
		(void)map_set(&s->confirmed_copies, slice_of(first->name), known);
	}
	if (known->generation != c.generation || known->step != c.step || known->at_ns < c.at_ns)
		*known = c;
}

void whole_copy_forget(struct state *s, const struct volume *v)
{
	mem_free(map_remove(&s->confirmed_copies, slice_of(v->name)));
}

/* The confirmation's time is used even if it is earlier than the stored `copied_at`: after a gap in
 * the swarm's time, the stored time seems too recent. */
struct volume_copy *whole_copy_confirmed(struct arena *a, const struct state *s,
					 const struct volume *v)
{
	if (!v->copy || !v->copy->copied_at || v->copy->is_final || !v->set.count)
		return v->copy;
	const struct confirmed_copy *c = map_get(&s->confirmed_copies, slice_of(v->set.items[0]));

	if (!c || c->generation != v->copy->generation || c->step != v->copy->step)
		return v->copy;
	struct volume_copy *dated = arena_new(a, sizeof(*dated));

	*dated = *v->copy;
	dated->copied_at = c->at_ns;
	return dated;
}

/* Returns true if the copy is complete and its node is in the swarm. copy may be nullptr. */
static bool is_whole(const struct state *s, const struct volume_copy *copy)
{
	return copy && copy->copied_at && state_node(s, copy->peer);
}

static bool is_on_home(const struct volume *v, const struct volume_copy *copy)
{
	return volume_home(v) && volume_home(v) == volume_holder(v, copy->peer);
}

const struct volume_copy *whole_copy_find(const struct state *s, const struct volume *v,
					  const struct volume_copy *copy)
{
	const struct volume_copy *former =
		v->former && state_node(s, v->former->copy.peer) ? &v->former->copy : nullptr;

	if (!is_whole(s, copy))
		return former;
	/* A copy on the volume's own home node is the newest, but of no use while that node is
	 * down. */
	if (former && is_on_home(v, copy) && !node_query_is_up(s, copy->peer))
		return former;
	return copy;
}

struct volume_former *whole_copy_as_former(struct arena *a, const struct state *s,
					   const struct volume *v, const char *folder,
					   struct strings volumes, const struct volume_copy *copy)
{
	if (!folder || !is_whole(s, copy))
		return v->former;
	/* If `copy` is on the volume's home node, it would be lost with that node. So keep the
	 * older copy, which is elsewhere. */
	if (v->former && is_on_home(v, copy))
		return v->former;
	return model_copy(a, &volume_former_table,
			  &(struct volume_former){ folder, volumes, *copy });
}

/* The limit is two intervals plus COPY_GRACE_NS. After a failed copy, it is one interval plus
 * COPY_GRACE_NS. */
bool whole_copy_is_old(const struct volume_copy *copy, int64_t every_ns, int64_t at_ns)
{
	return (at_ns - COPY_GRACE_NS - copy->copied_at) / (copy->err ? 1 : 2) > every_ns;
}

uint64_t whole_copy_age_ns(const struct volume_copy *copy, int64_t now_ns)
{
	return now_ns > copy->copied_at ? (uint64_t)(now_ns - copy->copied_at) : 0;
}

int64_t whole_copy_wait_ns(const struct service *s)
{
	if (!labels_get(&s->spec.labels, COPY_LABEL) &&
	    !labels_get(&s->spec.labels, COPY_WAIT_LABEL))
		return 0;
	return settings_of_service(&s->spec).copy_wait_ns;
}
