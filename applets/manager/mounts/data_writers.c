/* Implements data_writers.h. A service that writes to a volume is stored under its name in the
 * Compose file, so that each `compose run` replaces the backup setting of the previous run. */
#include "applets/manager/mounts/data_writers.h"
#include <string.h>
#include "applets/manager/state/mounted.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/offsite.h"
#include "applets/lib/model/project.h"

static const char *const claim_names[CLAIM_NONE] = { "live", "saved", "excluded", "outside" };

struct settings data_writers_settings(const struct service *s)
{
	const struct settings inner = settings_of_container(s->spec.task_template.container_spec);
	struct settings set = settings_of_service(&s->spec);

	set.backup_mode = set.backup_mode ? set.backup_mode : inner.backup_mode;
	set.backup_exclude = set.backup_exclude ? set.backup_exclude : inner.backup_exclude;
	set.backup_include = set.backup_include ? set.backup_include : inner.backup_include;
	set.backup_live = set.backup_live ? set.backup_live : inner.backup_live;
	set.backup_dump = set.backup_dump ? set.backup_dump : inner.backup_dump;
	set.backup_load = set.backup_load ? set.backup_load : inner.backup_load;
	if (!labels_get(&s->spec.labels, BACKUP_DUMP_ONLY_LABEL))
		set.is_dump_only = inner.is_dump_only;
	set.is_one_off = inner.is_one_off;
	return set;
}

bool data_writers_is_listed(struct arena *a, const struct service *s, const char *list,
			    const char *name, const char *source)
{
	for (struct slice rest = slice_of(list); rest.len;) {
		const char *word = arena_str(a, slice_trim(slice_cut(&rest, ',')));
		const struct mount *m =
			persistent_find_mount(s->spec.task_template.container_spec, word);

		if (slice_is(slice_of(name), word) || (m && slice_is(slice_of(m->source), source)))
			return true;
	}
	return false;
}

bool data_writers_accepts_live(struct arena *a, const struct service *s, const char *name,
			       const char *source)
{
	const struct settings set = data_writers_settings(s);

	return set.backup_mode == BACKUP_LIVE ||
	       data_writers_is_listed(a, s, set.backup_live, name, source);
}

bool data_writers_is_outside(const char *key)
{
	return key && !strstr(key, ":.");
}

bool data_writers_lies_outside(struct arena *a, const struct state *state, const char *project,
			       const char *name)
{
	const struct project_record *record =
		project && *name == '/' ? state_project(state, project) : NULL;

	if (!record || !labels_get(&record->folders, arena_printf(a, "%s:%s", project, name)))
		return false;
	/* The project's record keeps a folder's key even after the Compose file has moved to a
	 * parent folder. */
	return !record->checkout || !record->checkout[0] || !record->checkout[1] ||
	       !host_path_is_within(name, record->checkout);
}

/* The list has the operating system's paths, which a recovery must not write over the files of a
 * new host. */
bool data_writers_is_hosts_path(const char *path)
{
	static const char *const parts[] = {
		"/bin",		 "/boot",	 "/etc/fstab",	  "/etc/group",
		"/etc/hostname", "/etc/hosts",	 "/etc/passwd",	  "/etc/resolv.conf",
		"/etc/shadow",	 "/etc/gshadow", "/etc/crypttab", "/lib",
		"/lib64",	 "/sbin",	 "/usr/bin",	  "/usr/lib",
		"/usr/lib64",	 "/usr/libexec", "/usr/sbin",	  "/var/lib/swarmbox",
	};

	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++) {
		if (host_path_is_within(path, parts[i]) || host_path_is_within(parts[i], path))
			return true;
	}
	return host_path_is_of_system(path) || host_path_is_socket(path);
}

/* Returns the volume or folder that a writable mount writes to, or NULL. `persistent` is a list of
 * struct mounted. */
static const char *name_written_data(struct arena *a, const struct list *persistent,
				     const struct mount *m)
{
	if (m->read_only || !slice_of(m->source).len)
		return NULL;
	for (uint32_t i = 0; i < persistent->count; i++) {
		const struct mounted *one = LIST_AT(persistent, struct mounted, i);

		if (strcmp(m->source, one->mount->source) == 0 ||
		    (*m->source == '/' && host_path_is_within(m->source, one->mount->source)))
			return one->name;
	}
	return *m->source == '/' ? persistent_bind_name(a, m) : m->source;
}

struct labels data_writers_mounts(struct arena *a, const struct service *s, uint64_t slot)
{
	const struct container_spec *c = s->spec.task_template.container_spec;
	const struct list persistent = mounted_by_slot(a, s, slot);
	struct labels all = { 0 };

	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		const char *name = name_written_data(a, &persistent, m);

		if (name)
			all = labels_with(a, &all,
					  persistent_anonymous_key(a, s->spec.name, m->target),
					  name);
	}
	return all;
}

bool data_writers_can_write(struct arena *a, const struct service *s, const char *folder)
{
	const struct list *mounts = &s->spec.task_template.container_spec->mounts;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const char *path = persistent_bind_name(a, LIST_AT(mounts, struct mount, i));

		if (path && host_path_is_within(path, folder))
			return true;
	}
	return false;
}

bool data_writers_has_other(struct arena *a, const struct state *state, const struct service *s,
			    const char *name)
{
	struct state_guests guests;

	for (const struct service *g = state_guests(state, s->spec.name, &guests); g;
	     g = state_guests_next(&guests)) {
		if (labels_get(&g->spec.task_template.container_spec->labels, SHARE_VOLUMES_LABEL))
			return true;
	}
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *other = state_entry(e);
		uint64_t slot = 0;

		if (other == s || !other->spec.task_template.container_spec ||
		    data_writers_settings(other).is_one_off ||
		    !mounted_by_service(a, other, name, &slot))
			continue;
		const struct list all = mounted_by_slot(a, other, slot ? slot : 1);
		const struct mounted *m = mounted_find(&all, name);

		if (!m || !m->mount->read_only)
			return true;
	}
	return false;
}

/* ---- what a volume remembers ---- */

/* Returns how the service's labels want this data backed up. `source` is the source as written in
 * the mount. */
static enum writer_claim read_claim(struct arena *a, const struct service *s, const char *name,
				    const char *source)
{
	const struct settings set = data_writers_settings(s);
	const struct container_spec *c = s->spec.task_template.container_spec;
	const struct labels folders =
		persistent_path(name) ? persistent_folders(a, c) : (struct labels){};
	const char *key = labels_get(&folders, name);
	const int is_included = data_writers_is_listed(a, s, set.backup_include, name, source);

	if (set.backup_mode == BACKUP_OFF ||
	    data_writers_is_listed(a, s, set.backup_exclude, name, source))
		return CLAIM_EXCLUDED;
	if (!is_included && data_writers_is_outside(key) &&
	    (!s->is_confined || data_writers_is_hosts_path(persistent_path(name))))
		return CLAIM_OUTSIDE;
	return data_writers_accepts_live(a, s, name, source) ? CLAIM_LIVE : CLAIM_SAVED;
}

/* Returns true if the last run of backups has covered the volume. */
static bool is_in_backups(const struct state *state, const struct volume *v)
{
	for (struct map_entry *e = state_first(state, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		for (uint32_t i = 0; i < r->parts.count; i++) {
			const struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);

			if (p->kind == RESTIC_VOLUME && strcmp(p->name, v->name) == 0)
				return true;
		}
	}
	return false;
}

static void drop_absent_writers(struct arena *a, const struct state *state, struct volume *v)
{
	const struct labels all = v->writers;

	for (uint32_t i = 0; i < all.count; i++) {
		if (!state_find_name(state, OBJECT_SERVICE,
				     arena_printf(a, "%s_%s", v->project, all.items[i].key)))
			v->writers = labels_without(a, &v->writers, all.items[i].key);
	}
}

void data_writers_note(struct arena *a, const struct state *state, const struct task *t,
		       struct volume *v)
{
	const struct service *s = state_service(state, t->service_id);
	const struct container_spec *c = s->spec.task_template.container_spec;
	const char *project = labels_get(&s->spec.labels, VOLUME_STACK_LABEL);
	const char *writer = c ? labels_get(&s->spec.labels, PROJECT_SERVICE_LABEL) : NULL;

	if (!writer || !volume_name_is_valid(project) ||
	    (v->writers.count >= WRITERS_MAX && !data_writers_include(v, s)))
		return;
	const struct list persistent = mounted_by_slot(a, s, t->slot);
	const struct mounted *own = mounted_find(&persistent, v->name);

	for (uint32_t i = 0; own && i < c->mounts.count; i++) {
		const char *name =
			name_written_data(a, &persistent, LIST_AT(&c->mounts, struct mount, i));

		if (!slice_is(slice_of(name), v->name))
			continue;
		const enum writer_claim claim = read_claim(a, s, v->name, own->mount->source);
		const int is_one_off = data_writers_settings(s).is_one_off;
		const int is_new_exclusion =
			claim == CLAIM_EXCLUDED &&
			!slice_is(slice_of(labels_get(&v->writers, writer)), claim_names[claim]);

		/* A one-off container cannot exclude a volume from the backups if it is already
		 * saved and has no recorded writers. */
		if (is_new_exclusion && is_one_off && !v->writers.count && is_in_backups(state, v))
			return;
		v->project = project;
		/* A deployed service overrules writers that no longer exist, such as itself under a
		 * former name. */
		if (is_new_exclusion && !is_one_off)
			drop_absent_writers(a, state, v);
		v->writers = labels_with(a, &v->writers, writer, claim_names[claim]);
	}
}

bool data_writers_include(const struct volume *v, const struct service *s)
{
	const char *writer = labels_get(&s->spec.labels, PROJECT_SERVICE_LABEL);

	return writer && labels_get(&v->writers, writer);
}

enum writer_claim data_writers_claim(const struct volume *v)
{
	for (enum writer_claim claim = 0; claim < CLAIM_NONE; claim++) {
		for (uint32_t i = 0; i < v->writers.count; i++) {
			if (strcmp(v->writers.items[i].value, claim_names[claim]) == 0)
				return claim;
		}
	}
	return CLAIM_NONE;
}

const char *data_writers_project(struct arena *a, const struct volume *v)
{
	struct slice key = slice_of(v->key);

	if (v->project)
		return v->project;
	if (*v->name == '/' && key.len && !projects_is_releases(v->name))
		return arena_str(a, slice_cut(&key, ':'));
	return labels_get(&v->labels, PROJECT_NAME_LABEL);
}

bool data_writers_has_project(const struct state *state, const char *project)
{
	for (struct map_entry *e = state_first(state, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (v->project && slice_is(slice_of(project), v->project))
			return true;
	}
	return false;
}

bool data_writers_have_replaced(struct arena *a, const struct state *state, const struct volume *v)
{
	if (!v->key)
		return false;
	struct slice key = slice_of(v->key);
	const struct service *s =
		state_find_name(state, OBJECT_SERVICE, arena_str(a, slice_cut(&key, ':')));
	const struct labels mounts = s ? data_writers_mounts(a, s, 1) : (struct labels){ 0 };
	const char *present = labels_get(&mounts, v->key);

	if (present)
		return strcmp(present, v->name) != 0;
	for (struct map_entry *e = state_first(state, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *other = state_entry(e);

		if (other != v && !persistent_is_tie(other->name) &&
		    slice_is(slice_of(other->key), v->key) &&
		    (!other->is_released || other->turn > v->turn))
			return true;
	}
	return false;
}
