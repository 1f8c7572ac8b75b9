/* Implements former_spec.h. */
#include "applets/manager/mounts/former_spec.h"
#include <string.h>
#include "applets/manager/mounts/moved_folders.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/projected.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/tracked.h"

bool former_spec_has_other_version(const struct mount *now, const struct mount *former)
{
	return former && !now->read_only && projects_version_of(former->source).len &&
	       projects_version_of(now->source).len && strcmp(former->source, now->source) != 0 &&
	       strcmp(strrchr(former->source, '/'), strrchr(now->source, '/')) == 0;
}

const struct volume_holder *former_spec_home(struct arena *a, const struct state *s,
					     const struct mount *now)
{
	const struct slice version = projects_version_of(now->source);
	const struct slice volume = { now->source, (size_t)(version.data - now->source) - 1 };

	return volume_home(state_volume(s, arena_str(a, volume)));
}

static bool is_edited_file(struct arena *a, const struct state *s, const struct mount *now)
{
	const struct volume_holder *home = former_spec_home(a, s, now);

	return home && strings_have(&home->edited, arena_str(a, projects_version_of(now->source)));
}

bool former_spec_has_same_files(const struct service_spec *now, const struct service_spec *former)
{
	const struct container_spec *a = former->task_template.container_spec;
	const struct container_spec *b = now->task_template.container_spec;
	const struct payload_reference *ours = a->secrets.items, *others = b->secrets.items;

	if (a->secrets.count != b->secrets.count)
		return false;
	for (uint32_t i = 0; i < a->secrets.count; i++) {
		if (projected_path_of(a, &ours[i]) && strcmp(ours[i].id, others[i].id) != 0)
			return false;
	}
	return true;
}

/* Returns true if a volume in this comma-separated list has data or tasks on several nodes. */
static bool has_split_volume(struct arena *a, const struct state *s, struct slice names)
{
	struct strings nodes = { 0 };
	struct state_tasks it;

	while (names.len) {
		const struct volume *v = state_volume(s, arena_str(a, slice_cut(&names, ',')));

		for (uint32_t i = 0; v && i < v->holders.count; i++) {
			const struct volume_holder *h =
				LIST_AT(&v->holders, struct volume_holder, i);

			if (h->standing < HOLDER_LEFT && !strings_have(&nodes, h->node_id))
				nodes = strings_with(a, &nodes, h->node_id);
		}
		for (const struct task *t = v ? state_volume_tasks(s, v->meta.id, &it) : NULL; t;
		     t = state_tasks_next(&it)) {
			if (task_is_active(t) && t->node_id && !strings_have(&nodes, t->node_id))
				nodes = strings_with(a, &nodes, t->node_id);
		}
	}
	return nodes.count > 1;
}

/* Sets the label, or removes it if value is NULL. */
static void set_service_label(struct arena *a, struct service_spec *spec, const char *key,
			      const char *value)
{
	if (value)
		spec->labels = labels_with(a, &spec->labels, key, value);
	else if (labels_get(&spec->labels, key))
		spec->labels = labels_without(a, &spec->labels, key);
}

/* Records in labels which files the checkout has and which the former spec wants, because a
 * rollback does not change a checkout's files. A job gets no additional label, because each update
 * would run it. */
static void label_checkout(struct arena *a, const struct service_spec *now,
			   struct service_spec *former)
{
	const char *present = labels_get(&now->labels, PROJECTS_FILES_LABEL);
	const char *wanted = labels_get(&former->labels, PROJECTS_WANTED_LABEL);

	if (!wanted)
		wanted = labels_get(&former->labels, PROJECTS_FILES_LABEL);
	if (!present || slice_is(slice_of(wanted), present) ||
	    !(former->mode.replicated || former->mode.global))
		wanted = NULL;
	set_service_label(a, former, PROJECTS_FILES_LABEL, present);
	set_service_label(a, former, PROJECTS_WANTED_LABEL, wanted);
}

struct strings former_spec_adapt(struct arena *a, const struct state *s,
				 const struct service_spec *now, struct service_spec *former)
{
	const struct container_spec *present = now->task_template.container_spec;
	const char *together = labels_get(&now->labels, TOGETHER_LABEL);
	struct strings edited = { 0 };

	*former = *(struct service_spec *)model_copy(a, &service_spec_table, former);
	moved_folders_follow(a, s, now, former);
	label_checkout(a, now, former);
	const struct container_spec *wanted = former->task_template.container_spec;

	if (slice_of(together).len && !persistent_needs_spread(now))
		set_service_label(a, former, TOGETHER_LABEL, together);
	else if (has_split_volume(a, s, slice_of(labels_get(&former->labels, TOGETHER_LABEL))))
		set_service_label(a, former, TOGETHER_LABEL,
				  ""); /* moving the replicas together would hide data */
	set_service_label(a, former, SOURCES_LABEL,
			  former_spec_has_same_files(now, former) ?
				  labels_get(&now->labels, SOURCES_LABEL) :
				  NULL);
	for (uint32_t i = 0; i < present->mounts.count; i++) {
		const struct mount *has = LIST_AT(&present->mounts, struct mount, i);
		struct mount *m = persistent_find_mount(wanted, has->target);

		if (former_spec_has_other_version(has, m) && is_edited_file(a, s, has)) {
			m->source = has->source;
			edited = strings_with(a, &edited, has->target);
		}
	}
	return edited;
}
