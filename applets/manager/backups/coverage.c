/* Implements coverage.h. */
#include "applets/manager/backups/coverage.h"
#include <stdlib.h>
#include <string.h>
#include "applets/lib/model/persistent.h"
#include "applets/manager/pass/current_task.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/manager/mounts/vanished.h"
#include "base/path.h"
#include "applets/lib/engine/own_tags.h"
#include "applets/manager/placement/node_query.h"

#define ACCEPT "; accept that with the label " BACKUP_EXCLUDE_LABEL

const char *const coverage_reasons[] = {
	[OMITS_DUMPED] = "a dump takes its place",
	[OMITS_EXCLUDED] = "a label excludes it",
	[OMITS_HOSTS_PATH] = "it belongs to the host",
	[OMITS_UNUSED] = "no service writes to it",
	[OMITS_UNCLAIMED] = "its service's labels are unknown: run that service once",
	[OMITS_UNFOLLOWED] = ("each node has its own" ACCEPT),
	[OMITS_ODD_PATH] = ("its path is too long, or has a template, '..' or '//'" ACCEPT),
	[OMITS_NAMELESS] = ("it is deleted with its task, unless its service has the "
			    "label " KEEP_LABEL),
	[OMITS_OF_TASK] = ("each task has its own" ACCEPT),
	[OMITS_REMOTE] = ("its data is on other storage" ACCEPT),
	[OMITS_SHARDS] = "each replica has its own volumes, which are saved instead",
	[OMITS_OF_IMAGE] = ("the image's VOLUME is deleted with its task: mount a volume at that "
			    "path"),
	[OMITS_HIDDEN] = ("the image's VOLUME is not part of the mount above it, and is deleted "
			  "with its task: copy its data out, and mount a volume at exactly that "
			  "path"),
	[OMITS_UNTIL_DEPLOY] = "its next 'up' or deploy adds it, unless a label excludes it",
	[OMITS_DESTINATION] = ("it contains the backups, so bind only the folders beside them, or "
			       "list it in the label " BACKUP_EXCLUDE_LABEL),
	[OMITS_OTHER_HOST] = "only that path of another host is saved: give each host its own path",
};

struct coverage_scan {
	struct arena *arena;
	const struct state *state;
	struct map found; /* of struct covered */
	const struct service *service; /* the service being scanned, to which the rest refers */
	struct settings set;
	const char *repository;
	struct strings dumped; /* its volumes that are not saved beside its dump */
	int omits_all; /* omit each volume that a dump can replace, instead of `dumped` */
};

/* ---- a repository's services ---- */

const char *coverage_repository(struct arena *a, const struct service *s)
{
	const char *stack = labels_get(&s->spec.labels, VOLUME_STACK_LABEL);

	return volume_name_is_valid(stack) ? arena_printf(a, "stack-%s", stack) :
					     arena_printf(a, "service-%s", s->spec.name);
}

struct list coverage_services(struct arena *a, const struct state *state, const char *repository)
{
	struct list all = { 0 };

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (s->spec.task_template.container_spec &&
		    strcmp(coverage_repository(a, s), repository) == 0 &&
		    !data_writers_settings(s).is_one_off)
			*(const struct service **)repository_append(
				a, &all, sizeof(const struct service *)) = s;
	}
	return all;
}

static bool has_run_on_node(const struct state *state, const struct task *t)
{
	return pinned_has_started(t) && state_node(state, t->node_id);
}

static bool is_well_on_node(const struct state *state, const struct task *t)
{
	return task_is_active(t) && in_place_is_well(t) && state_node(state, t->node_id);
}

const struct task *coverage_task(const struct state *state, const struct service *s, int must_run)
{
	if (!s)
		return NULL;
	return current_task_newest(state, s->meta.id, must_run ? is_well_on_node : has_run_on_node);
}

bool coverage_fits_one_host(const struct state *s, const struct task_spec *spec)
{
	uint32_t count = 0;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && count < 2; e = map_next(e))
		count += node_query_fits(s, spec, state_entry(e));
	return count < 2;
}

static bool is_of_project(const struct service *s)
{
	return labels_get(&s->spec.labels, PERSISTENT_COMPOSE_LABEL) != NULL;
}

/* Returns true if data of this service that is left out unasked fails the backup run, instead of
 * causing a warning. That begins with the service's first deploy after an upgrade. */
static bool needs_whole_backup(const struct service *s)
{
	return s->needs_whole_backup || (s->is_confined && is_of_project(s));
}

struct strings coverage_dependencies(struct arena *a, const struct state *state,
				     const struct service *s)
{
	struct strings all = strings_with(a, &(struct strings){ 0 }, s->spec.name);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct service *next = state_find_name(state, OBJECT_SERVICE, all.items[i]);

		for (uint32_t n = 0; next && n < next->start_after.count; n++) {
			struct slice entry = slice_of(next->start_after.items[n]);
			const char *before = arena_str(a, slice_cut(&entry, ':'));

			if (!strings_have(&all, before))
				all = strings_with(a, &all, before);
		}
	}
	return all;
}

/* ---- one entry for each part ---- */

/* If several services have an entry for one part, the lowest rank wins. The order is: a writer
 * saves the part, a writer has a dump in its place, a reader saves it, it waits for a deploy. The
 * other omissions follow in the order of their enum, a writer's before a reader's. */
static int rank_of_covered(const struct covered *c)
{
	if (c->omission == OMITS_UNTIL_DEPLOY)
		return 3 * OMITS_DUMPED + 2;
	if (!c->omission && c->is_only_read)
		return 3 * OMITS_DUMPED + 1;
	return 3 * (int)c->omission + c->is_only_read;
}

/* Returns the id of the node that has the folder, or NULL. */
static const char *find_folder_node(const struct coverage_scan *scan, const struct covered *c)
{
	const struct volume_holder *home = volume_home(state_volume(scan->state, c->part.name));
	const struct task *t = c->is_loose ? coverage_task(scan->state, c->service, 0) : NULL;

	if (c->is_loose)
		return t ? t->node_id : NULL;
	return home ? home->node_id : NULL;
}

/* Handles two services that bind the same path on different hosts. The backups identify a folder by
 * its path alone, so only one host's folder can be saved. Returns 1 after it has recorded the other
 * folder as omitted. A folder to which tasks are pinned is never the omitted one. */
static int omit_second_host(struct coverage_scan *scan, struct covered *known, struct covered c)
{
	/* A folder to which tasks are pinned has only one host. */
	if (!known->is_loose && !c.is_loose)
		return 0;
	if (known->omission || c.omission || !c.service)
		return 0;
	const char *first = find_folder_node(scan, known), *second = find_folder_node(scan, &c);

	if (!first || !second || strcmp(first, second) == 0)
		return 0;
	struct covered *other = arena_new(scan->arena, sizeof(c));

	*other = c.is_loose ? c : *known;
	*known = c.is_loose ? *known : c;
	other->omission = OMITS_OTHER_HOST;
	map_set(&scan->found,
		slice_of(arena_printf(scan->arena, "%d%s\1%s", c.part.kind, c.part.name,
				      other->service->spec.name)),
		other);
	return 1;
}

/* Returns the key in scan->found. A volume belongs to one repository, but an image belongs to the
 * repository of each service that uses it, so an image's key includes the repository. */
static struct slice key_of_covered(const struct coverage_scan *scan, int kind, const char *name)
{
	return slice_of(arena_printf(scan->arena, "%d%s\1%s", kind, name,
				     kind == RESTIC_OWN_IMAGE ? scan->repository : ""));
}

static void add_covered(struct coverage_scan *scan, struct covered c)
{
	const struct slice key = key_of_covered(scan, c.part.kind, c.part.name);
	struct covered *known = map_get(&scan->found, key);

	c.service = scan->service;
	c.repository = scan->repository;
	if (!known || (known->earlier && !c.earlier)) {
		known = arena_new(scan->arena, sizeof(c));
		map_set(&scan->found, key, known);
		*known = c;
	}
	if (omit_second_host(scan, known, c))
		return;
	const int order = rank_of_covered(&c) - rank_of_covered(known);

	c.part.is_live = known->part.is_live |= c.part.is_live;
	/* Between equal ranks, the first repository by name gets the part. */
	if (c.service && (order ? order : strcmp(c.repository, known->repository)) < 0)
		*known = c;
}

/* ---- the data of a service ---- */

static bool is_in_label(const struct coverage_scan *scan, const char *list, const char *name,
			const char *source)
{
	return data_writers_is_listed(scan->arena, scan->service, list, name, source);
}

bool coverage_has_shards(const struct service *s)
{
	return mounted_data(&s->spec.task_template) == DATA_OF_SLOT && s->spec.mode.replicated &&
	       *s->spec.mode.replicated->replicas > 1;
}

/* Returns true if the service's dump can replace all of a volume or folder. For a folder, the
 * service must bind exactly the whole folder: anything else in it may be another program's, or have
 * a label. */
static bool is_within_dump(const struct coverage_scan *scan, const struct covered *c)
{
	const struct list *mounts = &scan->service->spec.task_template.container_spec->mounts;
	const struct volume *v = state_volume(scan->state, c->part.name);
	bool is_bound_whole = *c->part.name != '/';

	if (!scan->set.backup_dump || coverage_has_shards(scan->service))
		return false;
	/* To load the dump, a restore must be able to empty the folder like a volume. */
	if (c->is_loose || c->is_only_read)
		return false;
	if (v && volume_is_file(v))
		return false;
	for (uint32_t i = 0; i < mounts->count && *c->part.name == '/'; i++) {
		const char *path =
			persistent_bind_name(scan->arena, LIST_AT(mounts, struct mount, i));

		if (path && strcmp(path, c->part.name) == 0)
			is_bound_whole = true;
		else if (path && host_path_is_within(path, c->part.name))
			return false;
	}
	return is_bound_whole;
}

/* Returns whether the service's labels omit a volume or folder. c->omission: the result without
 * labels. is_included: the service's include label lists the part. */
static enum omission judge_labels(const struct coverage_scan *scan, const struct covered *c,
				  const char *source, bool is_included)
{
	/* An exclusion wins over all else. */
	if (scan->set.backup_mode == BACKUP_OFF)
		return OMITS_EXCLUDED;
	if (is_in_label(scan, scan->set.backup_exclude, c->part.name, source))
		return OMITS_EXCLUDED;
	/* The include label makes the backup save any folder outside the project. It cannot add
	 * data that a backup is unable to reach. */
	if (is_included)
		return c->is_outside ? OMITS_NOTHING : c->omission;
	/* With keep=false, a mount that cannot be saved is treated as excluded. */
	if (c->omission > OMITS_UNUSED &&
	    persistent_is_declined(scan->service->spec.task_template.container_spec))
		return OMITS_EXCLUDED;
	/* A volume that binds one of the host's own folders needs the include label. */
	if (bind_volume_is_of_host(scan->arena, scan->state, c->part.name))
		return OMITS_HOSTS_PATH;
	if (c->omission || !is_within_dump(scan, c))
		return c->omission;
	/* A database's files are saved beside its dump, unless a label asks for the dump alone. */
	return scan->omits_all || strings_have(&scan->dumped, c->part.name) ? OMITS_DUMPED :
									      OMITS_NOTHING;
}

/* Adds a volume or folder. c.omission is the result without labels. */
static void add_labelled(struct coverage_scan *scan, struct covered c, const char *source)
{
	const bool is_included = is_in_label(scan, scan->set.backup_include, c.part.name, source);

	c.omission = judge_labels(scan, &c, source, is_included);
	c.is_only_read &= !is_included;
	c.part.is_live = data_writers_accepts_live(scan->arena, scan->service, c.part.name, source);
	add_covered(scan, c);
}

/* Returns the default omission for a folder outside the project. An upgrade alone must not add
 * terabytes to the backups, so the folder is saved only after a deploy. */
static enum omission judge_outside(const struct coverage_scan *scan, const char *path)
{
	if (data_writers_is_hosts_path(path))
		return OMITS_HOSTS_PATH;
	if (!data_writers_can_write(scan->arena, scan->service, path))
		return OMITS_UNUSED;
	return scan->service->is_confined ? OMITS_NOTHING : OMITS_UNTIL_DEPLOY;
}

static void scan_mounted(struct coverage_scan *scan, const struct mounted *m,
			 const struct labels *folders)
{
	const char *key = labels_get(folders, m->name);
	struct covered c = { .part.name = key ? persistent_path(m->name) : m->name,
			     .is_loose = persistent_is_tie(m->name),
			     .is_only_read = m->mount->read_only };

	if (volume_is_shared(state_volume(scan->state, m->name)))
		c.omission = OMITS_REMOTE;
	else if (!mounted_is_pinned(scan->state, &scan->service->spec, m) || strstr(m->name, "{{"))
		c.omission = OMITS_UNFOLLOWED;
	else
		c.is_outside = data_writers_is_outside(key);
	/* A host path that the tasks only need, without keeping data there, is saved only if it is
	 * inside the project. */
	if (c.is_loose && (c.omission || c.is_outside))
		return;
	if (c.is_outside)
		c.omission = judge_outside(scan, c.part.name);
	if (c.part.name)
		add_labelled(scan, c, key ? c.part.name : m->mount->source);
}

/* A bind inside a volume's folder is saved as part of that folder. It gets its own entry if only
 * the outer folder is omitted. */
static void scan_inner_bind(struct coverage_scan *scan, const struct mount *m, const char *outer)
{
	const char *path = persistent_bind_name(scan->arena, m);
	struct covered c = { .part.name = path, .is_loose = 1 };

	if (!path || strcmp(path, outer) == 0)
		return;
	if (is_in_label(scan, scan->set.backup_exclude, outer, outer)) {
		add_labelled(scan, c, m->source);
	} else if (data_writers_is_hosts_path(outer) &&
		   !is_in_label(scan, scan->set.backup_include, outer, outer)) {
		c.is_outside = 1;
		c.omission = judge_outside(scan, path);
		add_labelled(scan, c, m->source);
	}
}

/* Returns true if all tasks of the service have the same folder at the path of a bind. */
static bool is_on_one_host(const struct coverage_scan *scan, const struct mount *m,
			   const struct labels *folders)
{
	const struct service_spec *spec = &scan->service->spec;
	const bool is_single = spec->mode.replicated_job || mounted_runs_one_task(spec);

	if (folders->count || coverage_fits_one_host(scan->state, &spec->task_template))
		return true;
	/* A single task is assumed to stay on its host if it is a project's, or a label includes
	 * the bind. */
	return is_single && (is_of_project(scan->service) ||
			     is_in_label(scan, scan->set.backup_include, m->source, m->source));
}

/* Returns whether the backups by default omit a bind to which the service's tasks are not pinned,
 * and why. */
static enum omission judge_loose(const struct coverage_scan *scan, const struct covered *c)
{
	if (data_writers_is_hosts_path(c->part.name) || host_path_is_volatile(c->part.name))
		return OMITS_HOSTS_PATH;
	if (persistent_is_declined(scan->service->spec.task_template.container_spec))
		return OMITS_EXCLUDED;
	if (!c->is_outside)
		return OMITS_UNFOLLOWED;
	return needs_whole_backup(scan->service) ? judge_outside(scan, c->part.name) :
						   OMITS_UNTIL_DEPLOY;
}

static bool is_in_memory(const struct driver_config *driver)
{
	return slice_is(slice_of(labels_get(&driver->options, "type")), "tmpfs");
}

/* Scans a bind that the swarm does not treat as a volume. */
static void scan_bind(struct coverage_scan *scan, const struct mount *m,
		      const struct labels *folders)
{
	const char *name = persistent_bind_name(scan->arena, m); /* without a slash at its end */
	struct covered c = { .part.name = name ? name : m->source,
			     .is_loose = 1,
			     .is_only_read = m->read_only };

	for (uint32_t i = 0; i < folders->count; i++) {
		if (*folders->items[i].key == '/' &&
		    host_path_is_within(m->source, folders->items[i].key)) {
			scan_inner_bind(scan, m, folders->items[i].key);
			return;
		}
	}
	/* A bind that could not be a volume gets an entry only if the include label lists it. */
	if (!name && !is_in_label(scan, scan->set.backup_include, m->source, m->source))
		return;
	c.is_outside = is_on_one_host(scan, m, folders);
	c.omission = judge_loose(scan, &c);
	add_labelled(scan, c, m->source);
}

enum mount_class {
	MOUNT_ANONYMOUS,
	MOUNT_OF_HOST_PATH,
	MOUNT_OF_ODD_PATH, /* a path that cannot be the name of a part */
	MOUNT_OF_TASK, /* its name contains the task's id or name */
	MOUNT_OF_DRIVER,
	MOUNT_WITHOUT_ENTRY, /* it is in memory, or scan_mounted handles it */
};

static enum mount_class classify_mount(struct arena *a, const struct mount *m)
{
	if (persistent_is_nameless(m))
		return MOUNT_ANONYMOUS;
	if (persistent_path(m->source) || persistent_bind_name(a, m))
		return MOUNT_OF_HOST_PATH;
	if (slice_has_prefix(slice_of(m->source), "/") && !m->read_only &&
	    !data_writers_is_hosts_path(m->source) && !host_path_is_volatile(m->source))
		return MOUNT_OF_ODD_PATH;
	const bool names_task =
		m->source && (strstr(m->source, ".Task.ID") || strstr(m->source, ".Task.Name"));

	if (names_task && !m->read_only)
		return MOUNT_OF_TASK;
	if (!volume_name_is_valid(m->source))
		return MOUNT_WITHOUT_ENTRY;
	if (!m->volume_options || !m->volume_options->driver)
		return MOUNT_WITHOUT_ENTRY;
	return is_in_memory(m->volume_options->driver) ? MOUNT_WITHOUT_ENTRY : MOUNT_OF_DRIVER;
}

/* Scans a mount that is not a volume of the swarm. */
static void scan_other_mount(struct coverage_scan *scan, const struct mount *m,
			     const struct labels *folders)
{
	struct covered c = { .part.name = m->source, .is_only_read = m->read_only };

	switch (classify_mount(scan->arena, m)) {
	case MOUNT_OF_ODD_PATH:
		c.omission = OMITS_ODD_PATH;
		break;
	case MOUNT_ANONYMOUS:
		c.part.name =
			persistent_anonymous_key(scan->arena, scan->service->spec.name, m->target);
		c.omission = is_in_label(scan, scan->set.backup_exclude, m->target, c.part.name) ?
				     OMITS_EXCLUDED :
				     OMITS_NAMELESS;
		break;
	case MOUNT_OF_HOST_PATH:
		scan_bind(scan, m, folders);
		return;
	case MOUNT_OF_TASK:
		c.omission = OMITS_OF_TASK;
		break;
	case MOUNT_OF_DRIVER:
		c.omission = OMITS_REMOTE;
		break;
	case MOUNT_WITHOUT_ENTRY:
		return;
	}
	add_labelled(scan, c, c.part.name);
}

static void scan_image_volume(struct coverage_scan *scan, const char *path)
{
	const struct container_spec *spec = scan->service->spec.task_template.container_spec;
	struct covered c = { .part.name = persistent_anonymous_key(scan->arena,
								   scan->service->spec.name, path),
			     .omission = OMITS_OF_IMAGE };

	for (uint32_t i = 0; i < spec->mounts.count; i++) {
		const struct mount *m = LIST_AT(&spec->mounts, struct mount, i);

		if (slice_of(m->source).len && !m->read_only &&
		    host_path_is_within(path, path_clean(scan->arena, "/", slice_of(m->target))))
			c.omission = OMITS_HIDDEN;
	}
	if (persistent_is_declined(spec) ||
	    is_in_label(scan, scan->set.backup_exclude, path, c.part.name))
		c.omission = OMITS_EXCLUDED;
	add_labelled(scan, c, c.part.name);
}

struct database coverage_database(struct arena *a, const struct state *state,
				  const struct service *s)
{
	const struct repository *r = repository_find(state, coverage_repository(a, s));

	return database_find(a, state, s, r ? labels_get(&r->image_volumes, s->spec.name) : NULL);
}

struct strings coverage_plain_data(struct arena *a, const struct state *state,
				   const struct service *s)
{
	const struct strings all = coverage_database(a, state, s).volumes;
	struct strings plain = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		if (!database_has_release_files(a, state, s, all.items[i]))
			plain = strings_with(a, &plain, all.items[i]);
	}
	return plain;
}

/* Adds the service's current image, and the images of earlier specs that a rollback may need. An
 * earlier image is saved only if it was pushed to the nodes by id: a tag may have changed since. */
static void scan_images(struct coverage_scan *scan)
{
	struct list specs = { 0 };

	retained_specs_add(scan->arena, scan->service, &specs);
	for (uint32_t i = 0; i < specs.count; i++) {
		const struct container_spec *c = LIST_AT(&specs, struct retained_spec, i)
							 ->spec->task_template.container_spec;
		struct covered image = { .part = { RESTIC_OWN_IMAGE,
						   .name = own_tags_of_spec(scan->arena, c) } };

		if (!image.part.name || (i > 0 && !task_image_id_of(c)))
			continue;
		image.part.target = task_image_id_of(c) ? NULL : c->image;
		image.earlier = i > 0 ? c->image : NULL;
		add_covered(scan, image);
	}
}

static void scan_service(struct coverage_scan *scan, const struct service *s)
{
	struct arena *a = scan->arena;
	const struct container_spec *c = s->spec.task_template.container_spec;
	const struct labels folders = persistent_folders(a, c);
	struct list all = mounted_by_slot(a, s, 1);
	const struct strings undeclared = database_undeclared(a, scan->state, s);
	uint64_t slot = 0;

	scan->dumped = scan->set.backup_dump && scan->set.is_dump_only ?
			       coverage_plain_data(a, scan->state, s) :
			       (struct strings){ 0 };
	for (uint32_t i = 0; i < undeclared.count; i++)
		scan_image_volume(scan, undeclared.items[i]);
	for (uint32_t i = 0; i < all.count; i++)
		scan_mounted(scan, LIST_AT(&all, struct mounted, i), &folders);
	for (struct map_entry *e = state_first(scan->state, OBJECT_VOLUME);
	     e && mounted_data(&s->spec.task_template) == DATA_OF_SLOT; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (mounted_by_service(a, s, v->name, &slot) && slot > 1) {
			all = mounted_by_slot(a, s, slot);
			scan_mounted(scan, mounted_find(&all, v->name), &folders);
		}
	}
	for (uint32_t i = 0; i < c->mounts.count; i++)
		scan_other_mount(scan, LIST_AT(&c->mounts, struct mount, i), &folders);
	if (scan->set.backup_mode == BACKUP_OFF)
		return;
	if (scan->set.backup_dump)
		add_covered(scan,
			    (struct covered){ .part = { RESTIC_DUMP, s->spec.name,
							.command = scan->set.backup_dump },
					      .omission = coverage_has_shards(s) ? OMITS_SHARDS :
										   OMITS_NOTHING });
	if (!is_in_label(scan, scan->set.backup_exclude, "image", "image"))
		scan_images(scan);
}

/* ---- volumes without a service ---- */

static bool is_outside_folder(const struct volume *v)
{
	return *v->name == '/' && data_writers_is_outside(v->key ? v->key : "");
}

/* Returns true if needs_whole_backup holds for a service of the repository. */
static bool has_present_rule(struct arena *a, const struct state *state, const char *repository)
{
	const struct list all = coverage_services(a, state, repository);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct service *s = *LIST_AT(&all, const struct service *, i);

		if (needs_whole_backup(s))
			return true;
	}
	return false;
}

/* A volume is still saved after its last service is gone, until it is replaced or its node is
 * removed. */
static bool still_exists(const struct coverage_scan *scan, const struct volume *v)
{
	return state_node(scan->state, volume_home(v)->node_id) &&
	       !data_writers_have_replaced(scan->arena, scan->state, v);
}

static bool stays_saved(const struct coverage_scan *scan, const struct repository *r,
			const struct volume *v)
{
	if (bind_volume_is_of_host(scan->arena, scan->state, v->name))
		return false;
	/* Keep a volume whose data is being restored. */
	if (repository_find_request(r, RESTIC_VOLUME, v->name))
		return true;
	return still_exists(scan, v) && data_writers_claim(v) != CLAIM_EXCLUDED;
}

/* Adds the volumes without a service that the repository has saved so far. */
static void scan_unused(struct coverage_scan *scan, const struct repository *r)
{
	scan->repository = r->name;
	for (uint32_t i = 0; i < r->parts.count; i++) {
		const struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);
		const struct volume *v =
			p->kind == RESTIC_VOLUME ? state_volume(scan->state, p->name) : nullptr;

		if (!v || !volume_home(v))
			continue;
		if (map_find(&scan->found, key_of_covered(scan, p->kind, p->name)))
			continue;
		if (stays_saved(scan, r, v))
			add_covered(scan, (struct covered){ .part.name = p->name,
							    .is_outside = is_outside_folder(v),
							    .part.is_live = data_writers_claim(v) ==
									    CLAIM_LIVE });
	}
}

/* Returns true if the backup labels of services that once wrote to the volume take precedence over
 * `known`, the entry of a current service that would omit the volume. */
static bool may_overrule(const struct volume *v, const struct covered *known)
{
	if (known->omission == OMITS_UNUSED)
		return v->writers.count > 0;
	return known->omission == OMITS_EXCLUDED && !data_writers_include(v, known->service);
}

/* Returns true if the volume needs no backup, whatever the labels of the services that wrote to it
 * say. project: the volume's project, or NULL. scan->repository is that project's repository. */
static bool is_given_up(const struct coverage_scan *scan, const struct volume *v,
			const char *project)
{
	const struct repository *r = repository_find(scan->state, scan->repository);

	if (!project || !still_exists(scan, v))
		return true;
	/* The volume's home node does not have the data, so there is nothing to save. */
	if (volume_is_shared(v) || vanished_is_holder(volume_home(v)))
		return true;
	/* No task has used the volume since `offsite forget`. */
	return r && v->turn < r->forgotten;
}

/* Returns whether the backups omit the volume, according to the labels of the services that once
 * wrote to it. */
static enum omission judge_claim(const struct coverage_scan *scan, const struct volume *v)
{
	const enum writer_claim claim = data_writers_claim(v);
	const bool has_no_label = claim == CLAIM_OUTSIDE || claim == CLAIM_NONE;

	if (!is_outside_folder(v) && bind_volume_is_of_host(scan->arena, scan->state, v->name))
		return OMITS_HOSTS_PATH;
	/* A folder outside the project that belongs to the host's system is saved only if a label
	 * includes it. */
	if (is_outside_folder(v) && has_no_label && data_writers_is_hosts_path(v->name))
		return OMITS_HOSTS_PATH;
	switch (claim) {
	case CLAIM_LIVE:
	case CLAIM_SAVED:
		break;
	case CLAIM_EXCLUDED:
		return OMITS_EXCLUDED;
	case CLAIM_OUTSIDE:
		return has_present_rule(scan->arena, scan->state, scan->repository) ?
			       OMITS_NOTHING :
			       OMITS_UNTIL_DEPLOY;
	case CLAIM_NONE:
		return OMITS_UNCLAIMED;
	}
	return OMITS_NOTHING;
}

/* Adds a volume that no current service saves, according to the labels of the services that once
 * wrote to it. A service that only reads the volume cannot override those labels. */
static void scan_written(struct coverage_scan *scan, const struct volume *v)
{
	struct covered *known = map_get(&scan->found, key_of_covered(scan, RESTIC_VOLUME, v->name));

	if (known && !may_overrule(v, known))
		return;
	const char *project = data_writers_project(scan->arena, v);
	struct covered c = { .part = { .name = v->name,
				       .is_live = data_writers_claim(v) == CLAIM_LIVE },
			     .is_outside = is_outside_folder(v) };

	scan->repository = project ? arena_printf(scan->arena, "stack-%s", project) : "";
	c.omission = judge_claim(scan, v);
	if (is_given_up(scan, v, project)) {
		c.omission = OMITS_UNUSED;
		scan->repository = "";
	}
	if (known && !c.omission && strcmp(known->repository, scan->repository) == 0)
		known->omission = OMITS_NOTHING;
	add_covered(scan, c);
}

/* ---- all parts ---- */

/* Returns a copy of the part with is_outside and omission adjusted for its folder's location. */
static struct covered place_folder(struct arena *a, const struct state *s, const struct covered *c)
{
	const struct offsite_plan *plan = repository_plan(s);
	const char *destination = plan ? plan->settings.destination : nullptr;
	struct covered placed = *c;

	if (c->part.kind != RESTIC_VOLUME || *c->part.name != '/')
		return placed;
	placed.is_outside |=
		data_writers_lies_outside(a, s, repository_stack(c->repository), c->part.name);
	if (!placed.is_outside || c->omission)
		return placed;
	/* A folder that contains the destination is never saved. */
	if (destination && host_path_is_within(destination, c->part.name))
		placed.omission = c->service ? OMITS_DESTINATION : OMITS_UNUSED;
	return placed;
}

struct list coverage_all(struct arena *a, const struct state *s)
{
	struct coverage_scan scan = { a, s, .repository = OFFSITE_STATE };
	struct list all = { 0 };

	add_covered(&scan, (struct covered){ .part = { RESTIC_STATE, .name = OFFSITE_SWARM } });
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		scan.service = state_entry(e);
		if (!scan.service->spec.task_template.container_spec)
			continue;
		scan.set = data_writers_settings(scan.service);
		scan.repository = coverage_repository(a, scan.service);
		if (!scan.set.is_one_off && !offsite_is_restore_test(scan.service->spec.name))
			scan_service(&scan, scan.service);
	}
	scan.service = NULL;
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e))
		scan_unused(&scan, state_entry(e));
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (volume_home(v) && !persistent_is_tie(v->name) &&
		    !offsite_is_restore_test(v->name))
			scan_written(&scan, v);
	}
	all.items = arena_array(a, scan.found.count, sizeof(struct covered));
	for (struct map_entry *e = map_first(&scan.found); e; e = map_next(e))
		*LIST_AT(&all, struct covered, all.count++) = place_folder(a, s, e->value);
	map_done(&scan.found);
	return all;
}

struct strings coverage_replaceable(struct arena *a, const struct state *state,
				    const struct service *s)
{
	const struct task *t = coverage_task(state, s, 0);
	const struct list all = mounted_by_slot(a, s, t && t->slot ? t->slot : 1);
	const struct labels folders = persistent_folders(a, s->spec.task_template.container_spec);
	struct coverage_scan scan = { a,
				      state,
				      .service = s,
				      .set = data_writers_settings(s),
				      .repository = "",
				      .omits_all = 1 };
	struct strings names = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		scan_mounted(&scan, LIST_AT(&all, struct mounted, i), &folders);
	for (struct map_entry *e = map_first(&scan.found); e; e = map_next(e)) {
		const struct covered *c = e->value;
		const struct volume *v = state_volume(state, c->part.name);

		if (c->omission != OMITS_DUMPED || (v && volume_fixed_kind(v)))
			continue;
		/* Skip a volume that another service writes to, because this service's dump does
		 * not contain that data. */
		if (!data_writers_has_other(a, state, s, c->part.name))
			names = strings_with(a, &names, c->part.name);
	}
	map_done(&scan.found);
	return names;
}

static int compare_covered(const void *left, const void *right)
{
	const struct restic_part *a = left, *b = right;

	return a->kind != b->kind ? a->kind - b->kind : strcmp(a->name, b->name);
}

const struct covered *coverage_find(const struct list *all, int kind, const char *name)
{
	const struct restic_part part = { .kind = kind, .name = name };
	const struct covered *c =
		bsearch(&part, all->items, all->count, sizeof(*c), compare_covered);

	while (c && c != all->items && compare_covered(c - 1, &part) == 0)
		c--;
	return c;
}

bool coverage_is_saved(const struct list *all, const struct restic_part *part)
{
	const struct covered *c = coverage_find(all, part->kind, part->name);

	return c && !c->omission;
}

/* ---- what users are told ---- */

enum offsite_gap coverage_gap(struct arena *a, const struct state *s, const struct covered *c)
{
	switch (c->omission) {
	case OMITS_NOTHING:
	case OMITS_DUMPED:
	case OMITS_EXCLUDED:
	case OMITS_HOSTS_PATH:
	case OMITS_UNUSED:
	case OMITS_SHARDS:
	case OMITS_OF_IMAGE:
		break;
	case OMITS_UNCLAIMED:
	case OMITS_UNFOLLOWED:
	case OMITS_REMOTE:
	case OMITS_NAMELESS:
	case OMITS_OF_TASK:
	case OMITS_ODD_PATH:
		if (c->is_only_read)
			break;
		if (has_present_rule(a, s, c->repository))
			return GAP_FAILING;
		/* If the project has no service, the volume may belong to Docker's Compose. */
		return coverage_services(a, s, c->repository).count ? GAP_NAMED : GAP_NONE;
	case OMITS_UNTIL_DEPLOY:
		if (c->service && !is_of_project(c->service))
			return GAP_NAMED;
		[[fallthrough]];
	case OMITS_OTHER_HOST:
	case OMITS_HIDDEN:
	case OMITS_DESTINATION:
		return coverage_services(a, s, c->repository).count ? GAP_FAILING : GAP_NAMED;
	}
	return GAP_NONE;
}

const char *coverage_title(struct arena *a, const struct restic_part *part, const struct covered *c)
{
	if (part->kind == RESTIC_STATE)
		return "the swarm's state";
	if (c && c->earlier)
		return arena_printf(a, "earlier image %.*s", VOLUME_NAME_MAX, c->earlier);
	if (part->kind == RESTIC_OWN_IMAGE)
		return arena_printf(a, "image %.*s", VOLUME_NAME_MAX,
				    c ? c->service->spec.task_template.container_spec->image :
				    part->alias ? part->alias :
						  part->name);
	return arena_printf(a, "%s %s",
			    *part->name == '/' ? "folder" : restic_kind_names[part->kind],
			    part->name);
}

/* Returns when p was last saved; `last` is its newest snapshot. A pushed image never changes, so
 * later backup runs reuse its snapshot. Such a run counts as a save only if it has reached the
 * destination, which its snapshot of the swarm's state proves. p may be NULL. */
static int64_t find_saved_time(const struct state *s, const struct offsite_part *p,
			       const struct offsite_snapshot *last)
{
	if (!p || p->kind != RESTIC_OWN_IMAGE || p->err)
		return last->run_at;
	const struct offsite_snapshot *run = repository_newest(
		repository_find(s, OFFSITE_STATE), RESTIC_STATE, OFFSITE_SWARM, p->run_at);

	return run && run->run_at > last->run_at ? run->run_at : last->run_at;
}

struct backup_standing coverage_standing(const struct state *s, const struct covered *c)
{
	const struct repository *r = c->omission ? NULL : repository_find(s, c->repository);
	const struct offsite_part *p = repository_part(r, c->part.kind, c->part.name);
	const struct offsite_snapshot *last =
		repository_newest(r, c->part.kind, c->part.name, INT64_MAX);
	struct backup_standing is = { .doubt = r ? r->err : NULL };

	if (p) {
		is.err = p->err;
		is.obstacle = p->doubt;
		is.is_needless = p->is_needless;
		is.is_empty = p->is_empty;
		is.had_files = p->had_files;
		is.excused = p->excused;
	}
	is.is_dumped = c->omission == OMITS_DUMPED ||
		       (c->part.kind == RESTIC_VOLUME && repository_dump_for(r, c->part.name));
	if (is.err && repository_plan(s)->outage)
		is.err = repository_plan(s)->outage;
	if (last) {
		is.saved_at = find_saved_time(s, p, last);
		is.bytes = last->bytes;
	}
	return is;
}
