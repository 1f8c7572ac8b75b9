/* Implements nested.h. */
#include "applets/manager/mounts/nested.h"
#include <string.h>
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

const struct volume *nested_overlap(const struct state *s, const struct volume *v,
				    const char *node_id)
{
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e && *v->name == '/';
	     e = map_next(e)) {
		const struct volume *other = state_entry(e);
		const struct volume_holder *h = volume_holder(other, node_id);
		const char *path = persistent_path(other->name);

		if (h && h->standing < HOLDER_LEFT && path && strcmp(other->name, v->name) != 0 &&
		    (host_path_is_within(path, v->name) ||
		     host_path_is_within(v->name, other->name)))
			return other;
	}
	return NULL;
}

bool nested_is_within(const struct volume *inner, const struct volume *outer)
{
	return *outer->name == '/' && host_path_is_within(inner->name, outer->name) &&
	       strcmp(inner->name, outer->name) != 0;
}

const struct volume *nested_left_behind(const struct state *s, const struct volume *tie,
					const struct strings *moving)
{
	const struct volume_holder *home = volume_home(tie);

	if (!persistent_is_tie(tie->name) || home->files != TIE_BARE)
		return NULL;
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *other = state_entry(e);
		const struct volume_holder *h = volume_holder(other, home->node_id);

		if (h && h == volume_home(other) && !h->is_empty && !h->err &&
		    host_path_is_within(other->name, persistent_path(tie->name)) &&
		    !strings_have(moving, other->name))
			return other;
	}
	return NULL;
}

/* Returns true if one folder lies within the other, and their valid data is on different nodes. */
static bool are_apart(const struct volume *inner, const struct volume *outer)
{
	return nested_is_within(inner, outer) && volume_home(inner) && volume_home(outer) &&
	       strcmp(volume_home(inner)->node_id, volume_home(outer)->node_id) != 0;
}

static bool are_of_one_project(const struct volume *a, const struct volume *b)
{
	return a->key && b->key && strncmp(a->key, b->key, strcspn(a->key, ":") + 1) == 0;
}

/* Returns true if the outer folder has moved away from the inner folder's home, and has taken the
 * inner folder's data along. */
static bool is_carried_off(const struct volume *inner, const struct volume *outer)
{
	return are_of_one_project(inner, outer) && outer->generation > inner->generation &&
	       volume_holder(outer, volume_home(inner)->node_id);
}

const struct volume *nested_tenant(const struct state *s, const struct volume *v,
				   const char *node_id)
{
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e && *v->name == '/';
	     e = map_next(e)) {
		const struct volume *other = state_entry(e);

		if (are_apart(other, v) && strcmp(volume_home(other)->node_id, node_id) == 0 &&
		    !is_carried_off(other, v))
			return other;
	}
	return NULL;
}

const struct volume *nested_carrier(const struct state *s, const struct volume *v,
				    const char *node_id)
{
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e && *v->name == '/';
	     e = map_next(e)) {
		const struct volume *other = state_entry(e);

		if (are_apart(v, other) && strcmp(volume_home(other)->node_id, node_id) == 0 &&
		    volume_holder(other, volume_home(v)->node_id) && !volume_home(v)->is_empty)
			return other;
	}
	return NULL;
}

const struct volume *nested_newer(const struct state *s, const struct volume *v)
{
	if (!v || *v->name != '/')
		return NULL;
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *other = state_entry(e);

		if (are_apart(other, v) && are_of_one_project(other, v) &&
		    !is_carried_off(other, v))
			return other;
		if (are_apart(v, other) && is_carried_off(v, other))
			return other;
	}
	return NULL;
}

bool nested_has_release_files(struct arena *a, const struct state *s, const char *key)
{
	struct slice path = slice_of(key);
	const char *name = arena_str(a, slice_cut(&path, ':'));
	const struct project_record *project = path.len ? state_project(s, name) : NULL;

	for (uint32_t i = 0; project && i < project->files.count; i++) {
		if (host_path_is_within(project->files.items[i].key, path.data))
			return true;
	}
	return false;
}
