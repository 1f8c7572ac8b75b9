/* Implements volume_uses.h. */
#include "volume_uses.h"
#include "applets/manager/state/state.h"
#include "model/kept.h"
#include "model/settings.h"

int volume_uses_may_leave(const struct state *state)
{
	const struct cluster *c = state_cluster(state);

	return c && slice_is(slice_of(labels_get(&c->spec.labels, VOLUMES_LABEL)), "leave");
}

struct volume_uses volume_uses_find(const struct state *state, const char *name)
{
	struct volume_uses uses = { 0 };
	struct state_tasks it;
	char id[ID_LEN + 1];
	struct arena a;

	arena_init(&a);
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);
		int is_copied = labels_get(&s->spec.labels, COPY_LABEL) != NULL;
		uint64_t slot = 0;

		if (!mounted_by_service(&a, s, name, &slot))
			continue;
		uses.count++;
		uses.is_copied |= is_copied;
		uses.is_fenced |= labels_get(&s->spec.labels, COPY_FENCE_LABEL) != NULL;
		uses.may_wait |= labels_get(&s->spec.labels, VOLUME_WAIT_LABEL) != NULL;
		uses.is_free |= !s->spec.mode.replicated ||
				(!slot && !kept_has_folders(s->spec.task_template.container_spec) &&
				 (*s->spec.mode.replicated->replicas > 1 ||
				  (volume_uses_may_leave(state) && !is_copied)));
	}
	/* An update may have added the label, and removed the mount. */
	volume_id(name, id);
	for (const struct task *t = state_volume_tasks(state, id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct service *s = state_service(state, t->service_id);

		uses.may_wait |=
			s && task_is_active(t) && labels_get(&s->spec.labels, VOLUME_WAIT_LABEL);
	}
	arena_done(&a);
	return uses;
}
