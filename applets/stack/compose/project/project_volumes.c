/* Implements project_volumes.h. */
#include "applets/stack/compose/project/project_volumes.h"
#include "applets/lib/cli/node_volumes.h"

const struct json *project_volume_find(const struct project *p, const char *field, const char *text)
{
	const struct json *best = NULL;

	for (const struct json *v = json_first(p->volumes); v; v = json_next(v)) {
		if (!slice_is(json_string(json_get(v, field)), text) || !json_get(v, "NodeID"))
			continue;
		if (json_count(json_get(v, "Users")))
			return v;
		if (!best || slice_compare(json_string(json_get(v, "CreatedAt")),
					   json_string(json_get(best, "CreatedAt"))) > 0)
			best = v;
	}
	return best;
}

const struct json *project_volume_named(const struct project *p, const char *name)
{
	const struct json *v = json_first(p->volumes);

	while (v && !(name && slice_is(json_string(json_get(v, "Name")), name)))
		v = json_next(v);
	return v;
}

const char *project_volume_find_node(const struct project *p)
{
	for (const struct json *v = json_first(p->volumes); v; v = json_next(v)) {
		struct slice key = json_string(json_get(v, "Key"));

		if (slice_is(slice_cut(&key, ':'), p->name) && json_get(v, "NodeID"))
			return json_text(p->cli->arena, v, "NodeID");
	}
	return NULL;
}

const char *project_volume_host(const struct project *p, const char *node_id)
{
	for (const struct json *v = json_first(p->volumes); v; v = json_next(v)) {
		const struct json *h = node_id ? node_volumes_holder(v, node_id) : NULL;

		if (h)
			return json_text(p->cli->arena, h, "Host");
	}
	return node_id;
}

int project_mounts_volume(const struct container_spec *c, const char *name, int writes)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (slice_is(slice_of(m->source), name) && !(writes && m->read_only))
			return 1;
	}
	return 0;
}
