/* Implements rollback_mounts.h. */
#include "applets/manager/history/rollback_mounts.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/api/warnings.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/former_spec.h"
#include "applets/manager/mounts/moved_folders.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/tracked.h"

struct mounts_rollback {
	struct call *call;
	struct arena *arena;
	uint64_t revision;
	const struct service_spec *now;
	struct service_spec *wanted;
};

/* ---- data ---- */

/* Returns the labels with the present settings for copies and backups of volumes. */
static struct labels with_present_care(struct arena *a, struct labels labels,
				       const struct labels *now)
{
	const struct labels both[] = { labels, *now };

	for (int is_now = 0; is_now < 2; is_now++) {
		for (uint32_t i = 0; i < both[is_now].count; i++) {
			const struct label *l = &both[is_now].items[i];

			if (strcmp(l->key, TOGETHER_LABEL) == 0)
				continue; /* former_spec_adapt sets this label */
			if (slice_has_prefix(slice_of(l->key), COPY_LABEL) ||
			    slice_has_prefix(slice_of(l->key), "swarmbox.volume.") ||
			    slice_has_prefix(slice_of(l->key), "swarmbox.backup"))
				labels = is_now ? labels_with(a, &labels, l->key, l->value) :
						  labels_without(a, &labels, l->key);
		}
	}
	return labels;
}

/* Warns that a rollback may leave behind a task's latest change of a mounted file, unless the
 * node's report is recent. A node reports such a change within a minute, or at once for a client
 * that has asked for sizes. */
static void warn_of_late_change(const struct mounts_rollback *x, const struct mount *has)
{
	const struct state *s = x->call->turn->state;
	const struct volume_holder *home = former_spec_home(x->arena, s, has);

	if (!home || !sizes_is_recent(&x->call->api->sizes, home->node_id, x->call->turn->now_ms))
		warnings_add(x->call,
			     "%s gets its former %s: if a task has just changed the present one, "
			     "that remains in %s",
			     x->wanted->name, has->target, has->source);
}

/* `has` is a current mount. Returns the revision's mount of a single file inside that folder, or
 * its mount of a folder that contains that file; or NULL. The two mounts do not share their data,
 * because a single file is stored separately. */
static const struct mount *find_other_shape(const struct mounts_rollback *x,
					    const struct mount *has)
{
	const struct list *all = &x->wanted->task_template.container_spec->mounts;

	for (uint32_t i = 0; i < all->count && projects_is_own(has->source); i++) {
		const struct mount *m = LIST_AT(all, struct mount, i);
		const struct mount *file = projects_version_of(m->source).len ? m : has;
		const struct mount *folder = file == m ? has : m;

		if (!m->read_only && projects_is_own(m->source) &&
		    !persistent_find_mount(x->now->task_template.container_spec, m->target) &&
		    projects_version_of(file->source).len &&
		    host_path_is_within(file->target, folder->target))
			return m;
	}
	return NULL;
}

/* Returns true if the revision's bind `former` and the current bind `present` are different folders
 * of the project, and not one folder that has moved. */
static bool is_other_folder(const struct mounts_rollback *x, const char *former,
			    const char *present)
{
	const struct state *s = x->call->turn->state;
	const struct volume *v = state_volume(s, former);
	const struct labels keys =
		persistent_folders(x->arena, x->now->task_template.container_spec);
	const struct slice key = slice_of(labels_get(&keys, present));

	if (!v || !v->key || !key.len || slice_is(key, v->key))
		return false;
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *other = state_entry(e);

		if (other != v && slice_is(slice_of(other->key), v->key))
			return false;
	}
	return true;
}

/* How a present mount relates to the revision's mounts. */
enum mount_relation {
	DATA_IS_SAFE,
	DATA_IS_ANONYMOUS, /* both are anonymous volumes, so the present volume stays */
	DATA_HAS_OTHER_SHAPE, /* a single file has become a folder, or the other way round */
	DATA_HAS_MOVED, /* moved between a checkout and the project's folder on the hosts */
	DATA_HAS_OTHER_VERSION, /* two versions of one writable file */
};

static bool has_data_moved(const struct mounts_rollback *x, const char *former, const char *present)
{
	/* Only paths move; a named volume is found on any host. */
	if (!persistent_path(former) || !persistent_path(present))
		return false;
	if (projects_is_own(former) == projects_is_own(present))
		return false;
	return !is_other_folder(x, former, present);
}

/* Returns what a rollback would do to the data of `has`, a current mount. former: the revision's
 * mount with the same target, or NULL. */
static enum mount_relation classify_mount(const struct mounts_rollback *x, const struct mount *has,
					  const struct mount *former)
{
	const char *source = former ? former->source : nullptr;

	if (former && persistent_is_anonymous(has) &&
	    (persistent_is_anonymous(former) || persistent_is_nameless(former)))
		return DATA_IS_ANONYMOUS;
	/* The tasks have written nothing there that could be lost. */
	if (has->read_only || !slice_of(has->source).len)
		return DATA_IS_SAFE;
	/* The revision has the same data. */
	if (slice_is(slice_of(source), has->source))
		return DATA_IS_SAFE;
	if (!former && find_other_shape(x, has))
		return DATA_HAS_OTHER_SHAPE;
	if (has_data_moved(x, source, has->source))
		return DATA_HAS_MOVED;
	return former_spec_has_other_version(has, former) ? DATA_HAS_OTHER_VERSION : DATA_IS_SAFE;
}

/* Refuses the rollback, because the revision's tasks would start on outdated data, or on none.
 * Returns -1. */
static int refuse_former_source(const struct mounts_rollback *x, const struct mount *has,
				const struct mount *former)
{
	assert(former);
	fail(x->call, 409,
	     "revision %ju has the data of %s in %s, but it is in %s now: run 'swarmbox "
	     "compose up' with that revision's files",
	     x->revision, x->wanted->name, former->source, has->source);
	return -1;
}

/* Makes sure that the rollback keeps the data of `has`, one of the current mounts. Returns 0, or -1
 * after replying with an error. */
static int keep_mounted_data(const struct mounts_rollback *x, const struct mount *has)
{
	struct mount *former =
		persistent_find_mount(x->wanted->task_template.container_spec, has->target);

	switch (classify_mount(x, has, former)) {
	case DATA_IS_SAFE:
		break;
	case DATA_IS_ANONYMOUS:
		assert(former);
		former->source = has->source;
		break;
	case DATA_HAS_OTHER_SHAPE:
		return refuse_former_source(x, has, find_other_shape(x, has));
	case DATA_HAS_MOVED:
		return refuse_former_source(x, has, former);
	case DATA_HAS_OTHER_VERSION:
		warn_of_late_change(x, has);
		break;
	}
	return 0;
}

/* ---- a release's files ---- */

static bool has_files_entry(struct slice label, struct slice entry)
{
	while (label.len) {
		if (slice_equal(slice_cut(&label, ','), entry))
			return true;
	}
	return false;
}

/* Returns true if the bind's node can roll its files back (model/tracked.h). */
static bool has_store(const struct mounts_rollback *x, const char *bind)
{
	const struct labels folders =
		persistent_folders(x->arena, x->wanted->task_template.container_spec);

	for (uint32_t i = 0; i < folders.count; i++) {
		const char *name = folders.items[i].key, *path = tracked_path(x->arena, name);
		const struct volume_holder *home =
			volume_home(state_volume(x->call->turn->state, name));

		if (path && host_path_is_within(bind, path) && home && home->tracked.count)
			return true;
	}
	return false;
}

/* Warns of each bind that cannot be rolled back, and whose entry in PROJECTS_FILES_LABEL
 * differs. */
static void warn_of_left_files(const struct mounts_rollback *x, const struct labels *now,
			       const struct labels *wanted, const char *why)
{
	const struct slice then = slice_of(labels_get(wanted, PROJECTS_FILES_LABEL));
	const struct slice files = slice_of(labels_get(now, PROJECTS_FILES_LABEL));
	struct slice rest =
		slice_of(arena_printf(x->arena, "%.*s,%.*s", SLICE_ARGS(then), SLICE_ARGS(files)));

	for (struct strings named = { 0 }; rest.len;) {
		const struct slice entry = slice_cut(&rest, ',');
		const char *path =
			arena_str(x->arena, (struct slice){ entry.data, slice_find(entry, '=') });

		if (!entry.len || strings_have(&named, path) || has_store(x, path) ||
		    (has_files_entry(files, entry) && has_files_entry(then, entry)))
			continue;
		named = strings_with(x->arena, &named, path);
		warnings_add(x->call,
			     "%s keeps the present files in %s, because %s: for those of revision "
			     "%ju, run 'swarmbox compose up' with that revision's files",
			     x->wanted->name, path, why, x->revision);
	}
}

static bool has_wanted_files(const struct mounts_rollback *x, const struct task_spec *spec)
{
	const struct labels *wanted = &x->wanted->task_template.container_spec->labels;

	return slice_equal(
		slice_of(labels_get(&spec->container_spec->labels, PROJECTS_FILES_LABEL)),
		slice_of(labels_get(wanted, PROJECTS_FILES_LABEL)));
}

/* Returns true if a task of the revision may have started on a later release's tracked files. */
static bool has_read_later_files(const struct mounts_rollback *x, const struct service *now)
{
	const struct state *s = x->call->turn->state;
	const char *stack = revisions_stack_of(now);
	const struct revision *later = stack ? revisions_next(s, stack, x->revision) : NULL;
	struct state_tasks it;

	if (!later || has_wanted_files(x, &now->spec.task_template))
		return false;
	for (const struct task *t = state_service_tasks(s, now->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const int64_t started_at =
			t->status.run ? t->status.run->started_at : t->running_at;

		if (task_is_active(t) && started_at > later->meta.created_at &&
		    has_wanted_files(x, &t->spec))
			return true;
	}
	return false;
}

/* Adapts the spec's release files for the rollback, and forces a restart where needed: a task of
 * the old revision may have outlived a failed update, and have seen that update's files. */
static void adapt_files(const struct mounts_rollback *x, const struct service *now)
{
	const int had_originals = labels_get(&x->wanted->labels, SOURCES_LABEL) != NULL;
	const struct strings edited =
		former_spec_adapt(x->arena, x->call->turn->state, x->now, x->wanted);

	if ((had_originals && !former_spec_has_same_files(x->now, x->wanted)) ||
	    has_read_later_files(x, now))
		x->wanted->task_template.force_update = x->now->task_template.force_update + 1;
	for (uint32_t i = 0; i < edited.count; i++)
		warnings_add(x->call, FORMER_SPEC_EDITED, x->wanted->name, edited.items[i]);
}

int rollback_mounts_adapt(struct call *c, uint64_t revision, const struct service *now,
			  struct service_spec *spec)
{
	const struct mounts_rollback x = { c, c->turn->arena, revision, now ? &now->spec : NULL,
					   spec };

	if (!now) {
		*spec = *(struct service_spec *)model_copy(x.arena, &service_spec_table, spec);
		spec->labels = labels_without(x.arena, &spec->labels, SOURCES_LABEL);
		moved_folders_follow(x.arena, c->turn->state, NULL, spec);
		return 0;
	}
	const struct labels of_revision = spec->labels;

	adapt_files(&x, now);
	const struct container_spec *present = now->spec.task_template.container_spec;
	struct container_spec *wanted = spec->task_template.container_spec;

	for (uint32_t i = 0; i < present->mounts.count; i++) {
		if (keep_mounted_data(&x, LIST_AT(&present->mounts, struct mount, i)) < 0)
			return -1;
	}
	warn_of_left_files(&x, &present->labels, &wanted->labels, "tasks write there");
	warn_of_left_files(&x, &now->spec.labels, &of_revision, "they are in a checkout");
	if (wanted->mounts.count && present->mounts.count) {
		spec->labels = with_present_care(x.arena, spec->labels, &now->spec.labels);
		wanted->labels = with_present_care(x.arena, wanted->labels, &present->labels);
	}
	return 0;
}
