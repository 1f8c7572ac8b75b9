/* Implements persistent.h. Any client may write FOLDERS_LABEL, so a line in it without a valid
 * volume name is skipped. */
#include "applets/lib/model/persistent.h"
#include <string.h>
#include "crypt/sha256.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"

#define ANONYMOUS_PART ".anonymous."

/* ---- names ---- */

static struct slice without_end_slashes(const char *path)
{
	struct slice s = slice_of(path);

	while (s.len > 1 && s.data[s.len - 1] == '/')
		s.len--;
	return s;
}

/* Returns true if the path is in its canonical form, so that a folder has only one name. */
static bool is_canonical_path(struct slice path)
{
	if (path.len > VOLUME_NAME_MAX || !slice_has_prefix(path, "/") || strstr(path.data, "{{"))
		return false;
	for (size_t i = 0; i < path.len; i++) {
		if (slice_control(slice_skip(path, i)))
			return false;
	}
	for (struct slice rest = slice_skip(path, 1); rest.data;) {
		const struct slice part = slice_cut(&rest, '/');

		if (!part.len || slice_is(part, ".") || slice_is(part, ".."))
			return false;
	}
	return true;
}

const char *persistent_path(const char *name)
{
	const char *path = name ? strchr(name, '/') : NULL;

	if (!path || (path > name && path[-1] != ':') || strlen(name) > VOLUME_NAME_MAX)
		return NULL;
	return is_canonical_path(slice_of(path)) ? path : NULL;
}

bool persistent_is_tie(const char *name)
{
	return persistent_path(name) && *name != '/';
}

bool persistent_name_is_valid(const char *name)
{
	return volume_name_is_valid(name) || volume_name_is_anonymous(name) ||
	       persistent_path(name);
}

/* ---- folders ---- */

static bool is_path_bind(const struct mount *m)
{
	return slice_is(slice_of(m->type), "bind") && slice_has_prefix(slice_of(m->source), "/");
}

static bool is_data_bind(const struct mount *m)
{
	return is_path_bind(m) && !m->read_only &&
	       is_canonical_path(without_end_slashes(m->source)) &&
	       !host_path_is_of_system(m->source) &&
	       (!host_path_is_volatile(m->source) ||
		slice_has_prefix(slice_of(m->source), "/tmp/"));
}

const char *persistent_bind_name(struct arena *a, const struct mount *m)
{
	return is_data_bind(m) ? arena_str(a, without_end_slashes(m->source)) : NULL;
}

bool persistent_has_bind(const struct container_spec *c, const char *path)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (is_path_bind(m) && host_path_is_within(m->source, path))
			return true;
	}
	return false;
}

bool persistent_has_folders(const struct container_spec *c)
{
	if (!c || !persistent_has_bind(c, "/"))
		return false;
	const struct settings set = settings_of_container(c);

	for (uint32_t i = 0; i < c->mounts.count && set.keeps_data; i++) {
		if (is_data_bind(LIST_AT(&c->mounts, struct mount, i)))
			return true;
	}
	return set.folders_text != NULL;
}

/* Returns true if the folder moves as a part of another of the container's folders. */
static bool is_inner_folder(const struct container_spec *c, const char *name)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		const struct slice outer = without_end_slashes(m->source);

		if (outer.len && strncmp(name, outer.data, outer.len) == 0 &&
		    name[outer.len] == '/' && is_data_bind(m))
			return true;
	}
	return false;
}

struct labels persistent_folders(struct arena *a, const struct container_spec *c)
{
	struct labels all = { 0 };

	if (!persistent_has_folders(c))
		return all;
	const struct settings set = settings_of_container(c);

	for (uint32_t i = 0; i < c->mounts.count && !set.folders_text; i++) {
		const char *name = persistent_bind_name(a, LIST_AT(&c->mounts, struct mount, i));

		if (name && !is_inner_folder(c, name))
			all = labels_with(a, &all, name, "");
	}
	for (struct slice rest = slice_of(set.folders_text);
	     rest.len && all.count < c->mounts.count;) {
		struct slice key = slice_cut(&rest, '\n');
		const char *name = arena_str(a, slice_cut(&key, '\t'));

		if (persistent_path(name) && persistent_has_bind(c, persistent_path(name)))
			all = labels_with(a, &all, name, arena_str(a, key));
	}
	return all;
}

void persistent_add_folder(struct arena *a, struct container_spec *c, const char *name,
			   const char *key)
{
	const char *before = settings_of_container(c).folders_text;
	const struct labels all = persistent_folders(a, c);

	if (before && labels_get(&all, name))
		return;
	const char *line = arena_printf(a, "%s%s%s", name, *key ? "\t" : "", key);

	c->labels = labels_with(a, &c->labels, FOLDERS_LABEL,
				before ? arena_printf(a, "%s\n%s", before, line) : line);
}

static bool asks_only_creation(const struct bind_options *o)
{
	return o->create_mountpoint && !slice_of(o->propagation).len && !o->non_recursive &&
	       !o->read_only_non_recursive && !o->read_only_force_recursive;
}

bool persistent_creates_source(struct arena *a, const struct labels *labels, const struct mount *m)
{
	struct mount only = *m;
	const struct container_spec c = { .labels = *labels, .mounts = { &only, 1 } };

	/* Never create a missing folder of release files, for example after a restore: the empty
	 * folder would be mistaken for the release. */
	if (projects_version_of(m->source).len)
		return false;
	if (!is_path_bind(m) || strchr(m->source, ':') || !m->target || strchr(m->target, ':') ||
	    !settings_of_container(&c).folders_text)
		return false;
	if (m->bind_options) /* so that engines before Docker 23 create the source, too */
		return asks_only_creation(m->bind_options);
	const struct labels all = persistent_folders(a, &c);

	return all.count &&
	       (!persistent_is_tie(all.items[0].key) || host_path_is_volatile(m->source));
}

/* ---- anonymous volumes ---- */

static bool is_volume_type(const struct mount *m)
{
	return !slice_of(m->type).len || strcmp(m->type, "volume") == 0;
}

bool persistent_is_nameless(const struct mount *m)
{
	const struct volume_options *o = m->volume_options;

	return is_volume_type(m) && !slice_of(m->source).len && !(o && o->driver);
}

bool persistent_is_of_image(const struct mount *m)
{
	return m->volume_options && labels_get(&m->volume_options->labels, PERSISTENT_IMAGE_LABEL);
}

#define OTHER_SLOTS "{{if ne " SLOT_TEMPLATE " \""

bool persistent_is_anonymous(const struct mount *m)
{
	const struct volume_options *o = m->volume_options;

	if (!is_volume_type(m) || !m->source)
		return false;
	/* Exclude external volumes, which have options but with no member set. */
	return strstr(m->source, OTHER_SLOTS) ||
	       ((volume_name_is_anonymous(m->source) || strstr(m->source, ANONYMOUS_PART)) &&
		(!o || o->no_copy || persistent_is_of_image(m)));
}

bool persistent_looks_anonymous(const char *name)
{
	enum { ENGINE_NAME_LEN = 64 };

	if (strchr(name, '/'))
		return false;
	return strstr(name, ANONYMOUS_PART) ||
	       (strcspn(name, ".") == ENGINE_NAME_LEN &&
		strspn(name, "0123456789abcdef") == ENGINE_NAME_LEN);
}

struct mount *persistent_find_mount(const struct container_spec *c, const char *target)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (slice_equal(without_end_slashes(m->target), without_end_slashes(target)))
			return m;
	}
	return NULL;
}

void persistent_add_mount(struct arena *a, struct container_spec *c, const struct mount *m)
{
	struct mount *all = arena_array(a, c->mounts.count + 1, sizeof(*all));

	for (uint32_t i = 0; i < c->mounts.count; i++)
		all[i] = *LIST_AT(&c->mounts, struct mount, i);
	all[c->mounts.count++] = *m;
	c->mounts.items = all;
}

const char *persistent_anonymous_key(struct arena *a, const char *service, const char *target)
{
	return arena_printf(a, "%s:%.*s", service, SLICE_ARGS(without_end_slashes(target)));
}

const char *persistent_alias(struct arena *a, const char *key, const char *name)
{
	const char *part = strstr(name, ANONYMOUS_PART);
	const char *slot = strchr(part ? part + strlen(ANONYMOUS_PART) : name, '.');
	const int service_len = (int)strcspn(key, ":");

	return arena_printf(a, "%.*s%s%s", service_len, key, slot ? slot : "", key + service_len);
}

const char *persistent_lasting_alias(struct arena *a, const char *alias, const char *name)
{
	char id[ID_LEN + 1];

	volume_id(name, id);
	return arena_printf(a, "%s~%.6s", alias, id);
}

const char *persistent_anonymous_name(struct arena *a, const char *service, const char *target,
				      int64_t salt)
{
	char hex[SHA256_HEX];
	uint8_t hash[SHA256_LEN];

	sha256(slice_of(arena_printf(a, "%jd %s", salt,
				     persistent_anonymous_key(a, service, target))),
	       hash);
	sha256_hex(hash, hex);
	return arena_printf(a, "%s" ANONYMOUS_PART "%.12s", service, hex);
}

const char *persistent_anonymous_owner(struct arena *a, const struct volume *v)
{
	const char *part = strstr(v->name, ANONYMOUS_PART);

	if (persistent_path(v->name) || (!part && !v->key))
		return NULL;
	if (v->key)
		return arena_str(a, (struct slice){ v->key, strcspn(v->key, ":") });
	return arena_str(a, (struct slice){ v->name, (size_t)(part - v->name) });
}

const char *persistent_for_slots(struct arena *a, const char *name, uint64_t slot)
{
	if (strchr(name, '{'))
		return name;
	return arena_printf(a, "%s" OTHER_SLOTS "%ju\"}}.{{" SLOT_TEMPLATE "}}{{end}}", name, slot);
}

const char *persistent_key(struct arena *a, const struct task *t, const char *name)
{
	const struct container_spec *c = t->spec.container_spec;
	const struct labels folders =
		persistent_path(name) ? persistent_folders(a, c) : (struct labels){};

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		struct slice source = slice_of(m->source);

		if (persistent_is_anonymous(m) && slice_is(slice_cut(&source, '{'), name))
			return persistent_anonymous_key(a, t->service_name, m->target);
	}
	return slice_of(labels_get(&folders, name)).len ? labels_get(&folders, name) : NULL;
}

bool persistent_wants_warning(const struct service_spec *spec)
{
	const struct service_mode *mode = &spec->mode;

	return !mode->global && !mode->global_job && !mode->replicated_job &&
	       !settings_of_container(spec->task_template.container_spec).is_one_off &&
	       (!mode->replicated || !mode->replicated->replicas ||
		*mode->replicated->replicas == 1) &&
	       !labels_get(&spec->task_template.container_spec->labels, KEEP_LABEL);
}

bool persistent_has_slot_volume(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (m->source && strstr(m->source, SLOT_TEMPLATE) && !persistent_is_anonymous(m))
			return true;
	}
	return false;
}

/* ---- replicas ---- */

static bool has_ports_of_host(const struct service_spec *spec)
{
	const struct list *networks = &spec->task_template.networks;

	for (uint32_t i = 0; spec->endpoint_spec && i < spec->endpoint_spec->ports.count; i++) {
		if (LIST_AT(&spec->endpoint_spec->ports, struct port_config, i)->publish_mode ==
		    PUBLISH_HOST)
			return true;
	}
	for (uint32_t i = 0; i < networks->count; i++) {
		if (slice_is(slice_of(LIST_AT(networks, struct network_target, i)->target), "host"))
			return true;
	}
	return false;
}

bool persistent_needs_spread(const struct service_spec *spec)
{
	const struct placement *p = spec->task_template.placement;
	const struct container_spec *c = spec->task_template.container_spec;

	return spec->mode.global || spec->mode.global_job || has_ports_of_host(spec) ||
	       (p && (p->max_replicas || p->preferences.count)) || persistent_has_slot_volume(c) ||
	       persistent_is_declined(c);
}

bool persistent_is_data_volume(const struct mount *m)
{
	const struct driver_config *d = m->volume_options ? m->volume_options->driver : NULL;

	return volume_name_is_valid(m->source) &&
	       (!d ||
		volume_is_local(slice_of(d->name), slice_of(labels_get(&d->options, "device"))));
}

bool persistent_stays_together(const struct service_spec *spec, const char *name)
{
	for (struct slice rest = slice_of(labels_get(&spec->labels, TOGETHER_LABEL)); rest.len;) {
		if (slice_is(slice_cut(&rest, ','), name) && !persistent_needs_spread(spec))
			return true;
	}
	return persistent_has_folders(spec->task_template.container_spec);
}

/* ---- from one spec to the next ---- */

const char *persistent_find_constraint(const struct service_spec *had,
				       const struct service_spec *spec)
{
	const struct placement *old = had->task_template.placement;
	const struct placement *now = spec->task_template.placement;

	for (uint32_t i = 0; old && i < old->constraints.count; i++) {
		if (slice_has_prefix(slice_of(old->constraints.items[i]), PERSISTENT_CONSTRAINT) &&
		    !(now && strings_have(&now->constraints, old->constraints.items[i])))
			return old->constraints.items[i];
	}
	return NULL;
}

bool persistent_is_declined(const struct container_spec *c)
{
	return labels_get(&c->labels, KEEP_LABEL) && !settings_of_container(c).keeps_data;
}

static bool may_inherit(const struct service_spec *spec)
{
	return !labels_get(&spec->labels, PERSISTENT_COMPOSE_LABEL) &&
	       !persistent_is_declined(spec->task_template.container_spec);
}

/* Returns true if the path matches a key such as "shop:./data", whose "." is the folder `checkout`.
 * If checkout is NULL, any folder matches. */
static bool is_same_in_project(const char *path, const char *key, const char *checkout)
{
	const char *own = key ? strstr(key, ":./") : NULL;

	if (!own || strlen(own + 2) > strlen(path))
		return false;
	const struct slice front = { path, strlen(path) - strlen(own + 2) };

	return strcmp(path + front.len, own + 2) == 0 && (!checkout || slice_is(front, checkout));
}

const struct mount *persistent_follow_project(struct arena *a, const struct service_spec *stored,
					      struct service_spec *spec, const char *checkout)
{
	const struct container_spec *had = stored->task_template.container_spec;
	const struct container_spec *c = spec->task_template.container_spec;
	const struct labels folders = persistent_folders(a, had);
	const struct mount *changed = NULL;

	/* Change nothing if the spec has FOLDERS_LABEL, because it is then an edit of the stored
	 * spec. */
	if (!folders.count || !may_inherit(spec) || settings_of_container(c).folders_text)
		return NULL;
	for (uint32_t i = 0; i < had->mounts.count; i++) {
		const struct mount *old = LIST_AT(&had->mounts, struct mount, i);
		struct mount *m = persistent_find_mount(c, old->target);

		if (m && is_path_bind(m) && is_path_bind(old) &&
		    strcmp(m->source, old->source) != 0 &&
		    is_same_in_project(m->source, labels_get(&folders, old->source), checkout)) {
			m->source = old->source;
			changed = m;
		}
	}
	return changed;
}

void persistent_inherit(struct arena *a, const struct service_spec *stored,
			struct service_spec *spec)
{
	const struct container_spec *had = stored->task_template.container_spec;
	struct container_spec *c = spec->task_template.container_spec;
	const struct labels folders = persistent_folders(a, had);
	const char *together = labels_get(&stored->labels, TOGETHER_LABEL);

	if (together && !labels_get(&spec->labels, TOGETHER_LABEL))
		spec->labels = labels_with(a, &spec->labels, TOGETHER_LABEL, together);
	if (!had || !may_inherit(spec))
		return;
	for (uint32_t i = 0; i < had->mounts.count; i++) {
		const struct mount *old = LIST_AT(&had->mounts, struct mount, i);
		struct mount *m = persistent_find_mount(c, old->target);

		if (!m && persistent_is_anonymous(old) && persistent_is_of_image(old))
			persistent_add_mount(a, c, old);
		if (m && persistent_is_nameless(m) && persistent_is_anonymous(old))
			m->source = old->source;
	}
	if (settings_of_container(had).keeps_data)
		c->labels = labels_with(a, &c->labels, KEEP_LABEL, "true");
	for (uint32_t i = 0; i < folders.count && !settings_of_container(c).keeps_data; i++) {
		if (persistent_has_bind(c, persistent_path(folders.items[i].key)))
			persistent_add_folder(a, c, folders.items[i].key, folders.items[i].value);
	}
}

void persistent_complete(struct arena *a, const struct service_spec *stored,
			 struct service_spec *spec)
{
	struct container_spec *c = spec->task_template.container_spec;

	if (stored)
		persistent_inherit(a, stored, spec);
	if (stored && labels_get(&stored->labels, PERSISTENT_COMPOSE_LABEL) && may_inherit(spec) &&
	    persistent_find_constraint(stored, spec)) /* it kept the tasks with their folders */
		c->labels = labels_with(a, &c->labels, KEEP_LABEL, "true");
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (persistent_is_nameless(m) && settings_of_container(c).keeps_data)
			m->source = persistent_for_slots(
				a, persistent_anonymous_name(a, spec->name, m->target, 0), 1);
	}
}
