/* Implements project_volumes.h. */
#include "applets/stack/compose/project/project_volumes.h"

const struct volume_answer *project_volume_named(const struct project *p, const char *name)
{
	OBJECTS_EACH(volume_answer, v, &p->volumes)
		if (name && strcmp(v->stored.name, name) == 0)
			return v;
	return nullptr;
}

const struct volume_answer *project_volume_find(const struct project *p, const char *name)
{
	const struct volume_answer *v = project_volume_named(p, name);

	return v && *v->node_id ? v : nullptr;
}

const struct volume_answer *project_volume_find_key(const struct project *p, const char *key)
{
	const struct volume_answer *best = nullptr;

	OBJECTS_EACH(volume_answer, v, &p->volumes) {
		if (!slice_is(slice_of(v->stored.key), key) || !*v->node_id)
			continue;
		if (v->users.count)
			return v;
		if (!best || v->stored.meta.created_at > best->stored.meta.created_at)
			best = v;
	}
	return best;
}

const char *project_volume_host(const struct project *p, const char *node_id)
{
	OBJECTS_EACH(volume_answer, v, &p->volumes) {
		const struct holder_answer *h = volume_answer_holder(v, node_id);

		if (h)
			return h->host;
	}
	return node_id;
}

bool project_mounts_volume(const struct container_spec *c, const char *name, int writes)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (slice_is(slice_of(m->source), name) && !(writes && m->read_only))
			return true;
	}
	return false;
}
