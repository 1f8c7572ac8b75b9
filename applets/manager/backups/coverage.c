/* Implements coverage.h. */
#include "applets/manager/backups/coverage.h"
#include <stdlib.h>
#include <string.h>
#include "applets/manager/backups/runs.h"
#include "applets/manager/pass/current_task.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/manager/backups/swaps.h"
#include "applets/manager/mounts/vanished.h"
#include "base/path.h"
#include "applets/lib/engine/own_tags.h"
#include "applets/lib/model/project.h"

struct coverage_scan {
	struct arena *arena;
	const struct state *state;
	struct map found; /* of struct covered */
	const struct service *service; /* the present one, with: */
	struct settings set;
	const char *repository;
	struct strings dumped; /* its volumes that are not saved beside its dump */
	int omits_all; /* instead: each volume that a dump can stand for */
};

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

static int has_run_on_node(const struct state *state, const struct task *t)
{
	return pinned_has_started(t) && state_node(state, t->node_id);
}

static int is_well_on_node(const struct state *state, const struct task *t)
{
	return task_is_active(t) && in_place_is_well(t) && state_node(state, t->node_id);
}

const struct task *coverage_task(const struct state *state, const struct service *s, int must_run)
{
	if (!s)
		return NULL;
	return current_task_newest(state, s->meta.id, must_run ? is_well_on_node : has_run_on_node);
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

/* The lowest counts. A volume belongs to its writer, also if other services read it. */
static int rank_of_covered(const struct covered *c)
{
	if (c->omission == OMITS_UNTIL_DEPLOY)
		return 3 * OMITS_DUMPED + 2;
	return 3 * (int)(!c->omission && c->is_only_read ? OMITS_DUMPED : c->omission) +
	       c->is_only_read;
}

/* Returns the id of the node with a folder, or NULL. */
static const char *find_folder_node(const struct coverage_scan *y, const struct covered *c)
{
	const struct volume_holder *home = volume_home(state_volume(y->state, c->part.name));
	const struct task *t = c->is_loose ? coverage_task(y->state, c->service, 0) : NULL;

	if (c->is_loose)
		return t ? t->node_id : NULL;
	return home ? home->node_id : NULL;
}

/* A part is known by its path alone. Returns 1 after it has noted a second host's folder as
 * omitted; that is never one which tasks follow. */
static int omit_second_host(struct coverage_scan *y, struct covered *known, struct covered c)
{
	if (!(known->is_loose || c.is_loose) || known->omission || c.omission || !c.service)
		return 0;
	const char *first = find_folder_node(y, known), *second = find_folder_node(y, &c);

	if (!first || !second || strcmp(first, second) == 0)
		return 0;
	struct covered *other = arena_new(y->arena, sizeof(c));

	*other = c.is_loose ? c : *known;
	*known = c.is_loose ? *known : c;
	other->omission = OMITS_OTHER_HOST;
	map_set(&y->found,
		slice_of(arena_printf(y->arena, "%d%s\1%s", c.part.kind, c.part.name,
				      other->service->spec.name)),
		other);
	return 1;
}

/* A volume belongs to one repository, an image to that of each user. */
static struct slice key_of_covered(const struct coverage_scan *y, int kind, const char *name)
{
	return slice_of(arena_printf(y->arena, "%d%s\1%s", kind, name,
				     kind == RESTIC_OWN_IMAGE ? y->repository : ""));
}

static void add_covered(struct coverage_scan *y, struct covered c)
{
	const struct slice key = key_of_covered(y, c.part.kind, c.part.name);
	struct covered *known = map_get(&y->found, key);

	c.service = y->service;
	c.repository = y->repository;
	if (!known || (known->earlier && !c.earlier)) {
		known = arena_new(y->arena, sizeof(c));
		map_set(&y->found, key, known);
		*known = c;
	}
	if (omit_second_host(y, known, c))
		return;
	const int order = rank_of_covered(&c) - rank_of_covered(known);

	c.part.is_live = known->part.is_live |= c.part.is_live;
	if (c.service && (order ? order : strcmp(c.repository, known->repository)) < 0)
		*known = c;
}

static int is_in_label(const struct coverage_scan *y, const char *list, const char *name,
		       const char *source)
{
	return data_writers_is_listed(y->arena, y->service, list, name, source);
}

/* Returns 1 if one task's dump cannot stand for the data of the others. */
static int has_several_shards(const struct service *s)
{
	return mounted_data(&s->spec.task_template) == DATA_OF_SLOT && s->spec.mode.replicated &&
	       *s->spec.mode.replicated->replicas > 1;
}

/* Returns 1 if the service's dump can stand for all of a volume or folder. Of a folder, the service
 * must bind exactly the whole: anything else in it may be another program's, or have a label. */
static int is_within_dump(const struct coverage_scan *y, const struct covered *c)
{
	const struct list *mounts = &y->service->spec.task_template.container_spec->mounts;
	const struct volume *v = state_volume(y->state, c->part.name);
	int is_bound_whole = *c->part.name != '/';

	if (!y->set.backup_dump || has_several_shards(y->service) || c->is_loose ||
	    c->is_only_read || (v && volume_is_file(v)))
		return 0;
	for (uint32_t i = 0; i < mounts->count && *c->part.name == '/'; i++) {
		const char *path = persistent_bind_name(y->arena, LIST_AT(mounts, struct mount, i));

		if (path && strcmp(path, c->part.name) == 0)
			is_bound_whole = 1;
		else if (path && host_path_is_within(path, c->part.name))
			return 0;
	}
	return is_bound_whole;
}

/* Adds a volume or folder; c.omission is what holds without labels. */
static void add_labelled(struct coverage_scan *y, struct covered c, const char *source)
{
	int is_included = is_in_label(y, y->set.backup_include, c.part.name, source);

	if (y->set.backup_mode == BACKUP_OFF ||
	    is_in_label(y, y->set.backup_exclude, c.part.name, source))
		c.omission = OMITS_EXCLUDED;
	else if (is_included && c.is_outside)
		c.omission = OMITS_NOTHING;
	else if (!is_included && bind_volume_is_of_host(y->arena, y->state, c.part.name))
		c.omission = OMITS_HOSTS_PATH;
	else if (!is_included && !c.omission && is_within_dump(y, &c) &&
		 (y->omits_all || strings_have(&y->dumped, c.part.name)))
		c.omission = OMITS_DUMPED;
	c.is_only_read &= !is_included;
	c.part.is_live = data_writers_accepts_live(y->arena, y->service, c.part.name, source);
	add_covered(y, c);
}

/* Returns what holds without labels for a folder outside the project. An upgrade alone must not add
 * terabytes to the backups, so only a deploy does. */
static enum omission judge_outside(const struct coverage_scan *y, const char *path)
{
	if (data_writers_is_hosts_path(path))
		return OMITS_HOSTS_PATH;
	if (!data_writers_can_write(y->arena, y->service, path))
		return OMITS_UNUSED;
	return y->service->is_confined ? OMITS_NOTHING : OMITS_UNTIL_DEPLOY;
}

static void scan_mounted(struct coverage_scan *y, const struct mounted *m,
			 const struct labels *folders)
{
	const char *key = labels_get(folders, m->name);
	struct covered c = { .part.name = key ? persistent_path(m->name) : m->name,
			     .is_loose = persistent_is_tie(m->name),
			     .is_only_read = m->mount->read_only };

	if (volume_is_shared(state_volume(y->state, m->name)))
		c.omission = OMITS_REMOTE;
	else if (!mounted_is_bound(y->state, &y->service->spec, m) || strstr(m->name, "{{"))
		c.omission = OMITS_UNFOLLOWED;
	else
		c.is_outside = data_writers_is_outside(key);
	if (c.is_outside)
		c.omission = c.is_loose ? OMITS_FOLDER : judge_outside(y, c.part.name);
	if (c.part.name && !(c.is_loose && c.omission))
		add_labelled(y, c, key ? c.part.name : m->mount->source);
}

/* A bind within a kept folder is saved with that, unless only the outer folder is omitted. */
static void scan_inner_bind(struct coverage_scan *y, const struct mount *m, const char *outer)
{
	const char *path = persistent_bind_name(y->arena, m);
	struct covered c = { .part.name = path, .is_loose = 1 };

	if (!path || strcmp(path, outer) == 0)
		return;
	if (is_in_label(y, y->set.backup_exclude, outer, outer)) {
		add_labelled(y, c, m->source);
	} else if (data_writers_is_hosts_path(outer) &&
		   !is_in_label(y, y->set.backup_include, outer, outer)) {
		c.is_outside = 1;
		c.omission = judge_outside(y, path);
		add_labelled(y, c, m->source);
	}
}

static int is_of_project(const struct service *s)
{
	return labels_get(&s->spec.labels, PERSISTENT_COMPOSE_LABEL) != NULL;
}

/* Returns what holds without labels for a bind that tasks do not follow. is_on_one_host: all tasks
 * of the service have the same folder there. */
static enum omission judge_loose(const struct coverage_scan *y, const char *path,
				 int is_on_one_host)
{
	if (!is_on_one_host)
		return data_writers_is_hosts_path(path) ? OMITS_HOSTS_PATH : OMITS_UNFOLLOWED;
	if (data_writers_is_hosts_path(path) || host_path_is_volatile(path))
		return OMITS_HOSTS_PATH;
	if (!is_of_project(y->service) ||
	    persistent_is_declined(y->service->spec.task_template.container_spec))
		return OMITS_FOLDER;
	return judge_outside(y, path);
}

static int is_in_memory(const struct driver_config *driver)
{
	return slice_is(slice_of(labels_get(&driver->options, "type")), "tmpfs");
}

/* For a mount that the swarm does not keep. */
static void scan_other_mount(struct coverage_scan *y, const struct mount *m,
			     const struct labels *folders)
{
	const struct service_mode *mode = &y->service->spec.mode;
	int is_single =
		mode->replicated_job || (mode->replicated && *mode->replicated->replicas <= 1);
	struct covered c = { .part.name = m->source,
			     .omission = OMITS_REMOTE,
			     .is_only_read = m->read_only };

	if (persistent_is_nameless(m)) {
		c.part.name = persistent_anonymous_key(y->arena, y->service->spec.name, m->target);
		c.omission = is_in_label(y, y->set.backup_exclude, m->target, c.part.name) ?
				     OMITS_EXCLUDED :
				     OMITS_NAMELESS;
	} else if (persistent_path(m->source)) {
		for (uint32_t i = 0; i < folders->count; i++) {
			if (*folders->items[i].key == '/' &&
			    host_path_is_within(m->source, folders->items[i].key)) {
				scan_inner_bind(y, m, folders->items[i].key);
				return;
			}
		}
		if (!persistent_bind_name(y->arena, m) &&
		    !is_in_label(y, y->set.backup_include, m->source, m->source))
			return;
		c.is_outside = is_single || folders->count;
		c.omission = judge_loose(y, m->source, c.is_outside);
		c.is_loose = 1;
	} else if (m->source && !m->read_only &&
		   (strstr(m->source, ".Task.ID") || strstr(m->source, ".Task.Name"))) {
		c.omission = OMITS_OF_TASK;
	} else if (!volume_name_is_valid(m->source) || !m->volume_options ||
		   !m->volume_options->driver || is_in_memory(m->volume_options->driver)) {
		return;
	}
	add_labelled(y, c, c.part.name);
}

static void scan_image_volume(struct coverage_scan *y, const char *path)
{
	const struct container_spec *spec = y->service->spec.task_template.container_spec;
	struct covered c = { .part.name = persistent_anonymous_key(y->arena, y->service->spec.name,
								   path),
			     .omission = OMITS_OF_IMAGE };

	for (uint32_t i = 0; i < spec->mounts.count; i++) {
		const struct mount *m = LIST_AT(&spec->mounts, struct mount, i);

		if (slice_of(m->source).len && !m->read_only &&
		    host_path_is_within(path, path_clean(y->arena, "/", slice_of(m->target))))
			c.omission = OMITS_HIDDEN;
	}
	if (persistent_is_declined(spec) ||
	    is_in_label(y, y->set.backup_exclude, path, c.part.name))
		c.omission = OMITS_EXCLUDED;
	add_labelled(y, c, c.part.name);
}

struct database coverage_database(struct arena *a, const struct state *state,
				  const struct service *s)
{
	const struct repository *r = repository_find(state, coverage_repository(a, s));

	return database_find(a, state, s, r ? labels_get(&r->image_volumes, s->spec.name) : NULL);
}

/* Returns the volumes that have nothing but the database's data. */
static struct strings list_plain_data(struct arena *a, const struct state *state,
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

/* An earlier spec counts only with a pushed image: a tag may have moved since. */
static void scan_images(struct coverage_scan *y)
{
	struct list specs = { 0 };

	retained_specs_add(y->arena, y->service, &specs);
	for (uint32_t i = 0; i < specs.count; i++) {
		const struct container_spec *c = LIST_AT(&specs, struct retained_spec, i)
							 ->spec->task_template.container_spec;
		struct covered image = { .part = { RESTIC_OWN_IMAGE,
						   .name = own_tags_of_spec(y->arena, c) } };

		if (!image.part.name || (i > 0 && !task_image_id_of(c)))
			continue;
		image.part.target = task_image_id_of(c) ? NULL : c->image;
		image.earlier = i > 0 ? c->image : NULL;
		add_covered(y, image);
	}
}

static void scan_service(struct coverage_scan *y, const struct service *s)
{
	struct arena *a = y->arena;
	const struct container_spec *c = s->spec.task_template.container_spec;
	const struct labels folders = persistent_folders(a, c);
	struct list all = mounted_by_slot(a, s, 1);
	const struct strings undeclared = database_undeclared(a, y->state, s);
	uint64_t slot = 0;

	y->dumped = y->set.backup_dump && y->set.is_dump_only ? list_plain_data(a, y->state, s) :
								(struct strings){ 0 };
	for (uint32_t i = 0; i < undeclared.count; i++)
		scan_image_volume(y, undeclared.items[i]);
	for (uint32_t i = 0; i < all.count; i++)
		scan_mounted(y, LIST_AT(&all, struct mounted, i), &folders);
	for (struct map_entry *e = state_first(y->state, OBJECT_VOLUME);
	     e && mounted_data(&s->spec.task_template) == DATA_OF_SLOT; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (mounted_by_service(a, s, v->name, &slot) && slot > 1) {
			all = mounted_by_slot(a, s, slot);
			scan_mounted(y, mounted_find(&all, v->name), &folders);
		}
	}
	for (uint32_t i = 0; i < c->mounts.count; i++)
		scan_other_mount(y, LIST_AT(&c->mounts, struct mount, i), &folders);
	if (y->set.backup_mode == BACKUP_OFF)
		return;
	if (y->set.backup_dump)
		add_covered(y,
			    (struct covered){ .part = { RESTIC_DUMP, s->spec.name,
							.command = y->set.backup_dump },
					      .omission = has_several_shards(s) ? OMITS_SHARDS :
										  OMITS_NOTHING });
	if (!is_in_label(y, y->set.backup_exclude, "image", "image"))
		scan_images(y);
}

static int is_outside_folder(const struct volume *v)
{
	return *v->name == '/' && data_writers_is_outside(v->key ? v->key : "");
}

/* Returns 1 if the repository is that of a project, and `up` has run under the present rules. */
static int is_confined_project(struct arena *a, const struct state *state, const char *repository)
{
	const struct list all = coverage_services(a, state, repository);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct service *s = *LIST_AT(&all, const struct service *, i);

		if (s->is_confined && is_of_project(s))
			return 1;
	}
	return 0;
}

/* A volume stays covered after its last service, until it is replaced or its node is removed. */
static int is_still_kept(const struct coverage_scan *y, const struct volume *v)
{
	return state_node(y->state, volume_home(v)->node_id) &&
	       !data_writers_have_replaced(y->arena, y->state, v);
}

/* Adds the volumes without a service that the repository has saved so far. */
static void scan_unused(struct coverage_scan *y, const struct repository *r)
{
	y->repository = r->name;
	for (uint32_t i = 0; i < r->parts.count; i++) {
		const struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);
		const struct volume *v =
			p->kind == RESTIC_VOLUME ? state_volume(y->state, p->name) : NULL;

		if (!v || !volume_home(v) ||
		    map_find(&y->found, key_of_covered(y, p->kind, p->name)))
			continue;
		if (bind_volume_is_of_host(y->arena, y->state, p->name))
			continue;
		if (repository_find_request(r, p->kind, p->name) ||
		    (is_still_kept(y, v) && data_writers_claim(v) != CLAIM_EXCLUDED))
			add_covered(y, (struct covered){ .part.name = p->name,
							 .is_outside = is_outside_folder(v),
							 .part.is_live = data_writers_claim(v) ==
									 CLAIM_LIVE });
	}
}

/* Returns 1 if the volume's former writers count for more than the service that omits it. */
static int may_overrule(const struct volume *v, const struct covered *known)
{
	if (known->omission == OMITS_UNUSED)
		return v->writers.count > 0;
	return known->omission == OMITS_EXCLUDED && !data_writers_include(v, known->service);
}

/* Adds any other volume, as its former writers have asked. A service that only reads a volume
 * cannot exclude it against them. */
static void scan_written(struct coverage_scan *y, const struct volume *v)
{
	static const enum omission omissions[] = {
		[CLAIM_EXCLUDED] = OMITS_EXCLUDED,
		[CLAIM_OUTSIDE] = OMITS_UNTIL_DEPLOY,
		[CLAIM_NONE] = OMITS_UNCLAIMED,
	};
	struct covered *known = map_get(&y->found, key_of_covered(y, RESTIC_VOLUME, v->name));

	if (known && !may_overrule(v, known))
		return;
	const enum writer_claim claim = data_writers_claim(v);
	const char *project = data_writers_project(y->arena, v);
	struct covered c = { .part = { .name = v->name, .is_live = claim == CLAIM_LIVE },
			     .is_outside = is_outside_folder(v),
			     .omission = omissions[claim] };

	y->repository = project ? arena_printf(y->arena, "stack-%s", project) : "";
	const struct repository *r = repository_find(y->state, y->repository);

	if (c.is_outside ? c.omission > OMITS_UNUSED && data_writers_is_hosts_path(v->name) :
			   bind_volume_is_of_host(y->arena, y->state, v->name))
		c.omission = OMITS_HOSTS_PATH;
	else if (claim == CLAIM_OUTSIDE && is_confined_project(y->arena, y->state, y->repository))
		c.omission = OMITS_NOTHING;
	if (!project || !is_still_kept(y, v) || volume_is_shared(v) ||
	    vanished_is_holder(volume_home(v)) || (r && v->turn < r->forgotten)) {
		c.omission = OMITS_UNUSED;
		y->repository = "";
	}
	if (known && !c.omission && strcmp(known->repository, y->repository) == 0)
		known->omission = OMITS_NOTHING;
	add_covered(y, c);
}

struct list coverage_all(struct arena *a, const struct state *s)
{
	struct coverage_scan y = { a, s, .repository = OFFSITE_STATE };
	struct list all = { 0 };

	add_covered(&y, (struct covered){ .part = { RESTIC_STATE, .name = OFFSITE_SWARM } });
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		y.service = state_entry(e);
		if (!y.service->spec.task_template.container_spec)
			continue;
		y.set = data_writers_settings(y.service);
		y.repository = coverage_repository(a, y.service);
		if (!y.set.is_one_off && !offsite_is_restore_test(y.service->spec.name))
			scan_service(&y, y.service);
	}
	y.service = NULL;
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e))
		scan_unused(&y, state_entry(e));
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (volume_home(v) && !persistent_is_tie(v->name) &&
		    !offsite_is_restore_test(v->name))
			scan_written(&y, v);
	}
	all.items = arena_array(a, y.found.count, sizeof(struct covered));
	for (struct map_entry *e = map_first(&y.found); e; e = map_next(e))
		*LIST_AT(&all, struct covered, all.count++) = coverage_place(a, s, e->value);
	map_done(&y.found);
	return all;
}

/* Returns the volumes that a load may empty, as far as labels and other services are concerned. */
static struct strings list_replaceable(struct arena *a, const struct state *state,
				       const struct service *s)
{
	const struct task *t = coverage_task(state, s, 0);
	const struct list all = mounted_by_slot(a, s, t && t->slot ? t->slot : 1);
	const struct labels folders = persistent_folders(a, s->spec.task_template.container_spec);
	struct coverage_scan y = { a,
				   state,
				   .service = s,
				   .set = data_writers_settings(s),
				   .repository = "",
				   .omits_all = 1 };
	struct strings names = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		scan_mounted(&y, LIST_AT(&all, struct mounted, i), &folders);
	for (struct map_entry *e = map_first(&y.found); e; e = map_next(e)) {
		const struct covered *c = e->value;
		const struct volume *v = state_volume(state, c->part.name);

		if (c->omission == OMITS_DUMPED && !(v && volume_fixed_kind(v)) &&
		    !data_writers_has_other(a, state, s, c->part.name))
			names = strings_with(a, &names, c->part.name);
	}
	map_done(&y.found);
	return names;
}

int coverage_can_load(const struct service *s)
{
	const struct replicated_mode *mode = s ? s->spec.mode.replicated : NULL;

	return s && data_writers_settings(s).backup_load && !(mode && !*mode->replicas) &&
	       !has_several_shards(s);
}

static struct strings list_common(struct arena *a, struct strings all, struct strings others)
{
	struct strings names = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		if (strings_have(&others, all.items[i]))
			names = strings_with(a, &names, all.items[i]);
	}
	return names;
}

struct strings coverage_emptied(struct arena *a, const struct state *state, const struct service *s)
{
	const struct strings all = list_replaceable(a, state, s);

	return all.count ? list_common(a, all, list_plain_data(a, state, s)) : all;
}

struct strings coverage_lost_for_dump(struct arena *a, const struct state *state,
				      const struct service *s)
{
	const struct strings all = list_replaceable(a, state, s);
	struct strings names = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_holder *home = volume_home(state_volume(state, all.items[i]));

		if (home && !state_node(state, home->node_id))
			names = strings_with(a, &names, all.items[i]);
	}
	return names;
}

struct strings coverage_dump_substitutes(struct arena *a, const struct state *state,
					 const struct service *s)
{
	return list_common(a, list_replaceable(a, state, s), coverage_database(a, state, s).needed);
}

const char *coverage_why_dump(struct arena *a, const struct state *state, const struct service *s,
			      const struct offsite_run_part *dump, const struct offsite_run *saved,
			      enum offsite_from from)
{
	const struct database db = coverage_database(a, state, s);
	const struct strings emptied = coverage_emptied(a, state, s);
	const int is_asked = from == OFFSITE_FROM_VOLUMES;
	const struct strings *needed = is_asked && emptied.count ? &emptied : &db.needed;

	if (db.unkept)
		return arena_printf(a, "no volume keeps its %s", db.unkept);
	for (uint32_t i = 0; i < needed->count; i++) {
		const struct restic_part part = { RESTIC_VOLUME, .name = needed->items[i] };

		if (!runs_find_part(saved, RESTIC_VOLUME, part.name))
			return arena_printf(a, "that backup lacks %s",
					    coverage_title(a, &part, NULL));
	}
	if (is_asked && needed->count)
		return NULL;
	if (!coverage_dump_substitutes(a, state, s).count)
		return "it has no volume that is only for the dump's data";
	if (!dump->has_volumes)
		return "its saved volumes are empty, live or incomplete";
	for (uint32_t i = 0; i < saved->parts.count; i++) {
		const struct offsite_run_part *p =
			LIST_AT(&saved->parts, struct offsite_run_part, i);

		if (slice_is(slice_of(p->dump), dump->name) && !p->is_empty &&
		    !strings_have(&db.volumes, p->name))
			return arena_printf(a, "it no longer has its data in %s", p->name);
	}
	return slice_equal(slice_of(db.pgdata), slice_of(dump->pgdata)) ? NULL :
									  "its PGDATA has changed";
}

/* Returns 1 if a service of the stack can write to anything in that folder. */
static int is_written_by_stack(struct arena *a, const struct state *state, const char *repository,
			       const char *folder)
{
	const struct list services = coverage_services(a, state, repository);

	for (uint32_t i = 0; i < services.count; i++) {
		const struct service *s = *LIST_AT(&services, const struct service *, i);
		const struct list *mounts = &s->spec.task_template.container_spec->mounts;

		for (uint32_t n = 0; n < mounts->count; n++) {
			const struct mount *m = LIST_AT(mounts, struct mount, n);
			const char *path = m->read_only ? NULL : persistent_bind_name(a, m);

			if (path && (host_path_is_within(path, folder) ||
				     host_path_is_within(folder, path)))
				return 1;
		}
	}
	return 0;
}

int coverage_is_release_folder(struct arena *a, const struct state *state, const char *stack,
			       const struct covered *c)
{
	const char *name = c->part.name;

	if (!c->service || *name != '/' || projects_is_own(name) ||
	    is_written_by_stack(a, state, c->repository, name))
		return 0;
	/* After a recovery, it is a kept folder without a tie. */
	return state_volume(state, arena_printf(a, "%s:%s", stack, name)) ||
	       database_has_release_files(a, state, c->service, name);
}

int coverage_is_unused_root(struct arena *a, const struct state *s, const char *repository,
			    const struct offsite_run *run, const struct offsite_run_part *part,
			    const struct covered *c)
{
	const char *path = part->key ? strstr(part->key, ":.") : NULL;

	if (!path || path[strspn(path, ":./")])
		return 0;
	const struct volume *v = state_volume(s, part->name);

	if (coverage_services(a, s, repository).count)
		return !c || !c->service;
	const int knows_users = run->mounts.count || (v && v->writers.count);

	return knows_users && !swaps_has_volume(&run->mounts, part->name);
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

int coverage_is_saved(const struct list *all, const struct restic_part *part)
{
	const struct covered *c = coverage_find(all, part->kind, part->name);

	return c && !c->omission;
}

enum coverage_gap coverage_gap(struct arena *a, const struct state *s, const struct covered *c)
{
	if (c->omission >= OMITS_UNTIL_DEPLOY)
		return coverage_services(a, s, c->repository).count ? GAP_FAILING : GAP_NAMED;
	if (c->omission <= OMITS_UNUSED || c->omission >= OMITS_NAMELESS || c->is_only_read)
		return GAP_NONE;
	if (is_confined_project(a, s, c->repository))
		return GAP_FAILING;
	/* Without a service, the volume may be of Docker's Compose. */
	return coverage_services(a, s, c->repository).count ? GAP_NAMED : GAP_NONE;
}

const char *coverage_replacement(const struct list *all, const struct state *state,
				 const char *repository, const struct offsite_run_part *part)
{
	const struct covered *own = coverage_find(all, part->kind, part->name);

	for (uint32_t i = 0; i < all->count && part->key && !(own && own->service); i++) {
		const struct covered *c = LIST_AT(all, struct covered, i);
		const struct volume *v = state_volume(state, c->part.name);

		if (c->part.kind == RESTIC_VOLUME && c->service && v &&
		    strcmp(c->repository, repository) == 0 && slice_is(slice_of(v->key), part->key))
			return c->part.name;
	}
	return part->name;
}

/* Returns a name or key of the stack as the other stack would have it; NULL if it is not the
 * stack's own. text may be NULL. */
static const char *rename_for_target(struct arena *a, const char *stack, const char *as,
				     const char *text)
{
	const size_t n = strlen(stack);

	if (!text || strncmp(text, stack, n) != 0 || (text[n] != '_' && text[n] != ':'))
		return NULL;
	return arena_printf(a, "%s%s", as, text + n);
}

const char *coverage_counterpart(struct arena *a, const struct list *all, const struct state *state,
				 const char *stack, const char *as,
				 const struct offsite_run_part *part)
{
	const char *repository = arena_printf(a, "stack-%s", as);
	const char *name = rename_for_target(a, stack, as, part->name);
	const char *key = rename_for_target(a, stack, as, part->key);

	if (part->kind == RESTIC_DUMP)
		return name;
	for (uint32_t i = 0; i < all->count; i++) {
		const struct covered *c = LIST_AT(all, struct covered, i);
		const struct volume *v = state_volume(state, c->part.name);

		if (c->part.kind == RESTIC_VOLUME && c->service &&
		    strcmp(c->repository, repository) == 0 &&
		    strcmp(c->part.name, part->name) != 0 &&
		    ((name && strcmp(name, c->part.name) == 0) ||
		     (key && v && slice_is(slice_of(v->key), key))))
			return c->part.name;
	}
	return NULL;
}
