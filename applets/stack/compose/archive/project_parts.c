/* Implements project_parts.h. */
#include "applets/stack/compose/archive/project_parts.h"
#include <string.h>
#include "applets/lib/engine/template.h"
#include "applets/lib/model/project.h"
#include "applets/stack/compose/archive/archive_writer.h"
#include "applets/stack/compose/project/project_paths.h"
#include "applets/stack/compose/project/project_volumes.h"

#define NO_SINGLE_HOST "each host has its own"

struct part_lister {
	const struct project *project;
	struct arena *arena;
	const struct labels *folders;
	struct list parts; /* struct project_part */
	const struct declared_service *service; /* the service whose `mount` is being listed */
	const struct mount *mount;
};

static void append_part(struct arena *a, struct list *all, const struct project_part *part)
{
	all->items = arena_grow(a, all->items, all->count, sizeof(*part));
	*LIST_AT(all, struct project_part, all->count++) = *part;
}

/* Adds a part. If several mounts use the same part, a writable mount wins. is_whole is true if the
 * mount covers the whole part. */
static void add_part(struct part_lister *l, struct project_part part, bool is_whole)
{
	part.service = l->service;
	part.known = project_volume_named(l->project, part.volume);
	if (is_whole) {
		part.saved.service = l->service->details->key;
		part.saved.target = l->mount->target;
	}
	for (uint32_t i = 0; i < l->parts.count; i++) {
		struct project_part *same = LIST_AT(&l->parts, struct project_part, i);

		if (strcmp(same->source, part.source) != 0)
			continue;
		if (part.is_needed > same->is_needed || part.saved.kind > same->saved.kind)
			*same = part;
		return;
	}
	append_part(l->arena, &l->parts, &part);
}

/* ---- volumes ---- */

/* Returns the name of the current mount's volume for replica number `slot`, with its template
 * expanded. Returns NULL if the name also depends on the node or on the task's id. */
static const char *name_slot_volume(const struct part_lister *l, uint64_t slot)
{
	const char *source = l->mount->source;
	const struct task task = { .slot = slot,
				   .service_name = l->service->spec->name,
				   .service_labels = l->service->spec->labels };
	const struct template_values values = { &task, "", .node = &(struct template_node){} };

	if (strstr(source, ".Node.") || strstr(source, ".Task.ID") || strstr(source, ".Task.Name"))
		return nullptr;
	return template_expand(l->arena, &values, source, &(struct errmsg){ "" });
}

static const char *find_volume_obstacle(const struct part_lister *l, const struct volume_answer *v)
{
	const struct volume_options *o = l->mount->volume_options;
	const struct holder_answer *home = volume_answer_home(v);

	if (home)
		return home->is_shared ? "it is on external storage" : nullptr;
	if (o && o->driver &&
	    (o->driver->options.count || !slice_is(slice_of(o->driver->name), "local")))
		return labels_get(&o->driver->options, "o") &&
				       strstr(labels_get(&o->driver->options, "o"), "bind") ?
			       nullptr :
			       "it is on external storage";
	return v && v->holders.count ? "no single host has its data" : nullptr;
}

static bool is_in_memory(const struct mount *m)
{
	const struct driver_config *driver =
		m->volume_options ? m->volume_options->driver : nullptr;

	return driver && slice_is(slice_of(labels_get(&driver->options, "type")), "tmpfs");
}

/* Returns the archive's name and path for the current mount's volume, without a replica's
 * number. */
static struct archive_part describe_volume(const struct part_lister *l)
{
	const struct mount *m = l->mount;
	const char *service = l->service->details->key;
	struct archive_part saved = { ARCHIVE_OF_VOLUME, .name = m->source };

	if (persistent_is_anonymous(m)) {
		char *flat = arena_printf(l->arena, "%s%s", service, m->target);

		for (char *slash = strchr(flat, '/'); slash; slash = strchr(slash, '/'))
			*slash = '.';
		saved.name = arena_printf(l->arena, "%s:%s", service, m->target);
		saved.path = arena_printf(l->arena, "anonymous/%s", flat);
		return saved;
	}
	if (m->volume_options && labels_get(&m->volume_options->labels, STACK_VOLUME_LABEL))
		saved.name = labels_get(&m->volume_options->labels, STACK_VOLUME_LABEL);
	saved.path = arena_printf(l->arena, "volumes/%s", saved.name);
	return saved;
}

static void add_volume(struct part_lister *l)
{
	const struct mount *m = l->mount;
	const bool is_of_slot = strstr(m->source, SLOT_TEMPLATE) != nullptr;
	const uint64_t replicas = project_replicas(l->service->spec);
	const bool is_own =
		m->volume_options && labels_get(&m->volume_options->labels, STACK_LABEL);

	for (uint64_t slot = 1; slot == 1 || (is_of_slot && slot <= replicas); slot++) {
		const char *name = name_slot_volume(l, slot);
		struct project_part part = { describe_volume(l), name ? name : m->source,
					     .is_needed = is_own || !m->read_only };

		part.volume = part.source;
		part.saved.slot = is_of_slot ? slot : 0;
		if (slot > 1)
			part.saved.path = arena_printf(l->arena, "%s.%ju", part.saved.path, slot);
		part.obstacle =
			name ? find_volume_obstacle(l, project_volume_named(l->project, name)) :
			       NO_SINGLE_HOST;
		add_part(l, part, true);
	}
}

/* ---- binds ---- */

/* Describes a bound path. `name` is a project path such as "./data", or an absolute path. */
static struct archive_part describe_path(struct arena *a, int kind, const char *name)
{
	const char *path = *name == '.' ? arena_printf(a, ARCHIVE_FILES "%s", name + 1) :
					  arena_printf(a, "host%s", name);

	return (struct archive_part){ kind, name, .path = path };
}

/* Returns the path in the project, such as ./app.conf, for the host path at which one version of
 * that file is stored. After a rollback the project's record lists another version, so then only
 * the last path component can be matched. */
static const char *name_version(const struct part_lister *l, const char *path)
{
	const char *last = strrchr(path, '/'), *found = nullptr;
	uint32_t namesakes = 0;

	for (uint32_t i = 0; i < l->folders->count; i++) {
		const struct label *f = &l->folders->items[i];

		if (!projects_version_of(f->value).len || !project_path_of_key(f->key))
			continue;
		if (strcmp(f->value, path) == 0)
			return project_path_of_key(f->key);
		if (strcmp(strrchr(f->value, '/'), last) == 0) {
			found = project_path_of_key(f->key);
			namesakes++;
		}
	}
	return namesakes == 1 ? found :
				arena_printf(l->arena, "./%s", projects_version_of(path).data);
}

static void add_version(struct part_lister *l, const char *releases)
{
	const char *source = l->mount->source, *name = strchr(source + strlen(releases) + 1, '/');

	if (!name)
		return;
	const size_t len = (size_t)(name + 1 - source) + strcspn(name + 1, "/");
	const char *path = arena_str(l->arena, (struct slice){ source, len });
	const int kind = l->mount->read_only ? ARCHIVE_OF_RELEASE : ARCHIVE_OF_FILE;

	add_part(l,
		 (struct project_part){ describe_path(l->arena, kind, name_version(l, path)), path,
					releases, .is_needed = true },
		 !source[len]);
}

/* Adds the part for a bound folder or file. folder->key is the name under which the swarm tracks it
 * as a volume, and folder->value is its key in the project's record. */
static void add_folder(struct part_lister *l, const struct label *folder)
{
	const char *path = persistent_path(folder->key), *own = project_path_of_key(folder->value);
	const struct volume_answer *v = project_volume_named(l->project, folder->key);
	int kind = v && v->is_file ? ARCHIVE_OF_FILE : ARCHIVE_OF_FOLDER;

	if (persistent_is_tie(folder->key)) {
		if (!own || !l->mount->read_only)
			return;
		kind = ARCHIVE_OF_RELEASE;
	}
	add_part(l,
		 (struct project_part){ describe_path(l->arena, kind, own ? own : path), path,
					folder->key, .is_needed = own || !l->mount->read_only },
		 strcmp(path, l->mount->source) == 0);
}

/* Adds the part for a bind that the swarm does not manage as a volume. */
static void add_loose_bind(struct part_lister *l)
{
	const char *path = persistent_bind_name(l->arena, l->mount);

	if (!path || l->mount->read_only || host_path_is_volatile(path))
		return;
	add_part(l,
		 (struct project_part){ describe_path(l->arena, ARCHIVE_OF_FOLDER, path), path,
					path, .obstacle = NO_SINGLE_HOST, .is_needed = true },
		 true);
}

static void add_bind(struct part_lister *l)
{
	const struct labels folders = persistent_folders(l->arena, l->service->container);
	bool is_kept = false;

	for (const struct label *f = folders.items; f < folders.items + folders.count; f++) {
		const char *path = persistent_path(f->key);

		if (!path || !host_path_is_within(l->mount->source, path))
			continue;
		is_kept = true;
		if (!projects_is_releases(path))
			add_folder(l, f);
		else if (projects_version_of(l->mount->source).len)
			add_version(l, path);
	}
	if (!is_kept && !persistent_is_declined(l->service->container))
		add_loose_bind(l);
}

/* ---- the list ---- */

static bool lies_in_other_data(const struct list *all, const struct project_part *part)
{
	OBJECTS_EACH(project_part, outer, all) {
		if (outer == part || !outer->is_needed || outer->saved.kind != ARCHIVE_OF_FOLDER)
			continue;
		if (*part->source != '/' || !host_path_is_within(part->source, outer->source))
			continue;
		if (!part->known || !outer->known ||
		    slice_equal(slice_of(part->known->node_id), slice_of(outer->known->node_id)))
			return true;
	}
	return false;
}

struct list project_parts_list(const struct project *p, const struct labels *folders)
{
	struct part_lister l = { p, p->cli->arena, .folders = folders };
	struct list kept = {};

	for (l.service = p->declared; l.service < p->declared + p->count; l.service++) {
		OBJECTS_EACH(mount, m, &l.service->container->mounts) {
			l.mount = m;
			if (!slice_of(m->source).len || is_in_memory(m))
				continue;
			if (slice_is(slice_of(m->type), "volume"))
				add_volume(&l);
			else if (slice_is(slice_of(m->type), "bind"))
				add_bind(&l);
		}
	}
	OBJECTS_EACH(project_part, part, &l.parts) {
		if (part->is_needed && !lies_in_other_data(&l.parts, part))
			append_part(l.arena, &kept, part);
	}
	return kept;
}

const struct project_part *project_parts_find_source(const struct list *all, const char *source)
{
	OBJECTS_EACH(project_part, part, all) {
		if (*part->source == '/' && host_path_is_within(source, part->source))
			return part;
	}
	return nullptr;
}

/* ---- counterparts ---- */

static bool may_take_data(const struct project_part *part, const struct archive_part *saved)
{
	const bool is_new_path = !part->known && *part->saved.name == '/';

	if (!archive_index_is_data(&part->saved))
		return false;
	if ((part->saved.slot ? part->saved.slot : 1) != (saved->slot ? saved->slot : 1))
		return false;
	return is_new_path ||
	       (part->saved.kind == ARCHIVE_OF_FILE) == (saved->kind == ARCHIVE_OF_FILE);
}

static bool has_same_mount(const struct archive_part *a, const struct archive_part *b)
{
	return a->service && slice_is(slice_of(b->service), a->service) &&
	       slice_equal(slice_of(a->target), slice_of(b->target));
}

/* Returns the part for a path within a wider folder of the project, or NULL. */
static const struct project_part *match_inner_path(struct arena *a, const struct list *all,
						   const struct archive_part *saved)
{
	OBJECTS_EACH(project_part, outer, all) {
		if (outer->saved.kind != ARCHIVE_OF_FOLDER || *outer->saved.name != '.' ||
		    !archive_index_is_within(slice_of(saved->path), outer->saved.path) ||
		    strcmp(saved->path, outer->saved.path) == 0)
			continue;
		struct project_part *inner = arena_new(a, sizeof(*inner));

		*inner = *outer;
		inner->source = inner->volume = arena_printf(
			a, "%s%s", outer->source, saved->path + strlen(outer->saved.path));
		return inner;
	}
	return nullptr;
}

const struct project_part *project_parts_match(struct arena *a, const struct list *all,
					       const struct archive_part *saved)
{
	OBJECTS_EACH(project_part, part, all) {
		if (may_take_data(part, saved) && strcmp(part->saved.name, saved->name) == 0)
			return part;
	}
	OBJECTS_EACH(project_part, part, all) {
		if (may_take_data(part, saved) && has_same_mount(&part->saved, saved))
			return part;
	}
	return match_inner_path(a, all, saved);
}

/* ---- --exclude ---- */

bool project_parts_is_excluded(const struct strings *words, const struct archive_part *part)
{
	return strings_have(words, part->path) ||
	       (part->kind != ARCHIVE_OF_DUMP && strings_have(words, part->name));
}

int project_parts_check_excluded(const struct strings *words, const struct list *parts,
				 struct errmsg *msg)
{
	for (uint32_t i = 0; i < words->count; i++) {
		bool is_known = false;

		OBJECTS_EACH(archive_part, part, parts) {
			is_known |= project_parts_is_excluded(
				&(struct strings){ &words->items[i], 1 }, part);
		}
		if (!is_known)
			return errmsg_set(
				msg, ERR_NOT_FOUND,
				"--exclude: there is no part %.200s: --dry-run lists them",
				words->items[i]);
	}
	return 0;
}
