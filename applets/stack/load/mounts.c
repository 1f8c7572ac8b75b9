/* Loads volumes: those of the top level, and the mounts of services (see lib/flags/mounts.h).
 *
 * Source: docker/cli cli/compose/convert/volume.go.
 */
#include <string.h>

#include "applets/lib/flags/mounts.h"
#include "applets/stack/load/private.h"
#include "applets/lib/model/persistent.h"

/* ---- the top level ------------------------------------------------------------- */

struct draft {
	const char *name, *driver;
	struct labels labels, options;
	struct external external;
};

#define KEY(name_, load_, member) \
	{ name_, load_, offsetof(struct draft, member), KEY_LOAD }

static const struct key volume_keys[] = {
	KEY("name", value_text, name),
	KEY("driver", value_text, driver),
	KEY("driver_opts", value_options, options),
	KEY("external", external_load, external),
	KEY("labels", value_labels, labels),
	{ "x-cluster-spec", NULL, 0, KEY_NOT_YET(CLASS_HARMLESS(NULL)) },
	{ NULL },
};

/* Nothing would be made of the other keys of an external volume. */
static int check_external(struct loader *l, const struct yaml *node, const struct external *e)
{
	for (const struct yaml *child = node->first; e->set && child; child = child->next)
		if (!slice_is(child->key, "external") && !slice_is(child->key, "name") &&
		    !slice_has_prefix(child->key, "x-"))
			return load_fail(l, child, "conflicting parameters \"external\" and "
				"\"%.*s\"", SLICE_SHOWN(child->key));
	return 0;
}

struct yaml *volumes_bound_folder(const struct yaml *volume)
{
	const struct yaml *options = yaml_get(volume, "driver_opts"), *o = yaml_get(options, "o");
	const struct yaml *driver = yaml_get(volume, "driver");

	return driver && slice_is(driver->text, "local") && o && slice_is(o->text, "bind") ?
		yaml_get(options, "device") : NULL;
}

/* Returns the source of an item of a service's `volumes`. */
static struct slice source_of_item(const struct yaml *item)
{
	const struct yaml *source = yaml_get(item, "source");
	struct slice rest = item->text;

	return source ? source->text : slice_cut(&rest, ':');
}

/* Adds the sources of the active services' mounts to a set. */
static void add_mount_sources(struct loader *l, struct map *set)
{
	const struct yaml *services = yaml_get(l->stack->tree, "services");

	for (const struct yaml *s = services ? services->first : NULL; s; s = s->next) {
		const struct yaml *mounts = yaml_get(s, "volumes");

		for (const struct yaml *m = mounts ? mounts->first : NULL; m; m = m->next)
			map_set(set, source_of_item(m), l);
	}
}

/* Adds the declared volumes that a service or a pre_start step mounts, except external ones. */
static void add_mounted_volumes(struct loader *l, const struct yaml *container, struct strings *to)
{
	const struct yaml *mounts = yaml_get(container, "volumes");

	for (const struct yaml *m = mounts ? mounts->first : NULL; m; m = m->next) {
		const struct volume_entry *entry = map_get(&l->volume_specs, source_of_item(m));

		if (entry && !entry->external)
			load_string(l, to, entry->name);
	}
}

static void sort_volumes_by_user(struct loader *l)
{
	for (const struct map_entry *e = map_first(&l->service_nodes); e; e = map_next(e)) {
		const struct yaml *steps = yaml_get(e->value, "pre_start");
		const bool is_named = strings_have(&l->source->named, arena_str(l->arena, e->key));
		struct strings *to =
			is_named ? &l->stack->volumes_of_named : &l->stack->volumes_of_others;

		add_mounted_volumes(l, e->value, to);
		for (const struct yaml *step = steps ? steps->first : NULL; step; step = step->next)
			add_mounted_volumes(l, step, to);
	}
}

static int load_volume(struct loader *l, const struct yaml *node, int is_used)
{
	const struct yaml *folder = load_is_compose(l) ? volumes_bound_folder(node) : NULL;
	struct volume_entry *entry = arena_new(l->arena, sizeof(*entry));
	struct draft d = { .name = NULL };
	int err = load_map(l, node, volume_keys, &d);

	if (err == 0)
		err = check_external(l, node, &d.external);
	if (err < 0)
		return err;
	if (folder && folder->text.len && folder->text.data[0] != '/')
		d.options = labels_with(l->arena, &d.options, "device",
					files_path(l, l->source->dir, folder->text));
	*entry = (struct volume_entry){
		.name = external_name(l, node, &d.external, d.name),
		.external = d.external.set, .driver = d.driver,
		.labels = load_stack_labels(l, &d.labels), .options = d.options,
	};
	if (!entry->name)
		return ERR_INVALID;
	if (!entry->external && is_used)
		load_string(l, &l->stack->volumes, entry->name);
	if (volume_is_local(slice_of(d.driver), SLICE("")) &&
	    !volume_is_local(SLICE(""), slice_of(labels_get(&d.options, "device"))))
		load_string(l, &l->stack->mounting_volumes, entry->name);
	if (load_is_compose(l)) {
		entry->labels = labels_with(l->arena, &entry->labels, STACK_PROJECT_LABEL,
					    l->stack->name);
		entry->labels = labels_with(l->arena, &entry->labels, STACK_VOLUME_LABEL,
					    arena_str(l->arena, node->key));
	}
	map_set(&l->volume_specs, node->key, entry);
	return 0;
}

int volumes_load(struct loader *l, const struct yaml *node)
{
	struct map used;
	int err = 0;

	if (yaml_is_null(node))
		return 0;
	if (node->type != YAML_MAP)
		return load_fail(l, node, "must be a mapping");
	map_init(&used);
	add_mount_sources(l, &used);
	for (const struct yaml *child = node->first; child && err == 0; child = child->next) {
		err = load_check_key(l, child);
		load_enter(l, child->key);
		if (err == 0)
			err = load_volume(l, child, map_get(&used, child->key) != NULL);
		load_leave(l);
	}
	map_done(&used);
	if (err == 0 && l->source->named.count)
		sort_volumes_by_user(l);
	return err;
}

/* ---- in a service ------------------------------------------------------------------ */

/* The mapping of a mount; mounts_finish takes the draft. */
struct long_form {
	struct mount_draft mount;
	const struct yaml *bind_at, *volume_at, *tmpfs_at;
};

#define MOUNT(name_, load_, member) \
	{ name_, load_, offsetof(struct mount_draft, member), KEY_LOAD }

/* Only checks the value: note_bind reads it. */
static int check_create_path(struct loader *l, const struct yaml *value, void *to)
{
	return value_bool(l, value, &(int){ to != NULL });
}

static int load_recursive(struct loader *l, const struct yaml *value, void *to)
{
	static const char *const names[] = { "enabled", "disabled", "writable", "readonly", NULL };
	struct mount_draft *d = to;
	int choice = 0, err = value_choice(l, value, names, &choice);

	d->non_recursive = choice == 1;
	d->read_only_top = choice == 2;
	d->read_only_all = choice == 3;
	return err;
}

static const struct key bind_keys[] = {
	MOUNT("propagation", value_text, propagation),
	{ "recursive", load_recursive, 0, KEY_LOAD },
	/* A stack creates no source, and SELinux denies a source that is not relabelled. */
	{ "create_host_path", check_create_path, 0, KEY_HARMLESS },
	{ "selinux", value_text, offsetof(struct mount_draft, relabel), KEY_HARMLESS },
	{ NULL },
};

static const struct key volume_option_keys[] = {
	MOUNT("nocopy", value_bool, no_copy),
	MOUNT("slot", value_bool, of_slot),
	MOUNT("subpath", value_text, subpath),
	{ "labels", value_labels, offsetof(struct mount_draft, labels), KEY_HARMLESS },
	{ NULL },
};

static const struct key tmpfs_keys[] = {
	MOUNT("size", value_size, tmpfs_size),
	MOUNT("mode", value_mode, tmpfs_mode),
	{ NULL },
};

static int load_type(struct loader *l, const struct yaml *value, void *to)
{
	return value_choice(l, value, mounts_types, to);
}

static int refuse_image(struct loader *l, const struct yaml *value, void *to)
{
	(void)to;
	return load_error(l, ERR_UNSUPPORTED, value, "image mounts are not supported: copy those "
			  "files in a build");
}

#define LONG(name_, load_, member) \
	{ name_, load_, offsetof(struct long_form, member), KEY_LOAD }

static const struct key mount_keys[] = {
	LONG("type", load_type, mount.type),
	LONG("source", value_text, mount.source),
	LONG("target", value_text, mount.target),
	LONG("read_only", value_bool, mount.read_only),
	LONG("bind", value_node, bind_at),
	LONG("volume", value_node, volume_at),
	LONG("tmpfs", value_node, tmpfs_at),
	LONG("consistency", value_text, mount.consistency),
	{ "image", refuse_image, 0, KEY_LOAD },
	{ NULL },
};

static int load_options(struct loader *l, const struct yaml *at, const struct key *keys,
			struct mount_draft *d, int type)
{
	int err;

	if (!at)
		return 0;
	/* Compose's `config` writes a volume's ":z" as an option of binds. */
	if (d->type != type && !(load_is_compose(l) && d->type == MOUNT_VOLUME &&
				 at->count == 1 && yaml_get(at, "selinux")))
		return load_fail(l, at, "%s options are incompatible with type %s",
			mounts_types[type], mounts_types[d->type]);
	load_enter(l, at->key);
	err = load_map(l, at, keys, d);
	load_leave(l);
	return err;
}

static int load_long_mount(struct loader *l, const struct yaml *item, struct mount_draft *d)
{
	struct long_form form = { .bind_at = NULL };
	int err = load_map(l, item, mount_keys, &form);

	*d = form.mount;
	if (err == 0 && !yaml_get(item, "type"))
		err = load_fail(l, item, "a volume needs \"type\"");
	if (err == 0)
		err = load_options(l, form.bind_at, bind_keys, d, MOUNT_BIND);
	if (err == 0)
		err = load_options(l, form.volume_at, volume_option_keys, d, MOUNT_VOLUME);
	if (err == 0)
		err = load_options(l, form.tmpfs_at, tmpfs_keys, d, MOUNT_TMPFS);
	return err;
}

/* Docker drops every option that it does not know, such as noexec or a mistyped ro. */
static const struct key_class other_short_option =
	CLASS_RESTRICTS("cached consistent delegated dev exec suid U", NULL);

static int drop_short_option(struct loader *l, const struct yaml *item, const char *option)
{
	if (key_class_restricts(&other_short_option, slice_of(option)))
		return restricting_refuse(l, item, arena_printf(l->arena, "the option \"%.64s\" "
			"is unknown and may restrict, but would be dropped: use ro, or remove it",
			option));
	load_warn(l, item, "the option \"%s\" is ignored", option);
	return 0;
}

static int load_short_mount(struct loader *l, const struct yaml *item, struct mount_draft *d)
{
	struct strings ignored;
	int err = mounts_parse(l->arena, item->text, d, &ignored, l->msg);

	if (err < 0)
		return load_placed(l, err, item);
	if (d->relabel && !load_is_compose(l))
		load_warn(l, item, "the option \"%s\" is ignored; " LOAD_COMPOSE_UP " applies it",
			  d->relabel);
	for (uint32_t i = 0; i < ignored.count && err == 0; i++)
		err = drop_short_option(l, item, ignored.items[i]);
	return err < 0 ? err : load_spend(l, item, item->text.len);
}

/* ---- paths --------------------------------------------------------------------- */

enum { PATH_MAX_LEN = 4000 };	/* Linux' PATH_MAX, minus what arena_printf adds at once */

static const char *bind_source(struct loader *l, const struct yaml *item, const char *source)
{
	const char *home;

	if (strlen(source) > PATH_MAX_LEN / 2) {
		load_fail(l, item, "the path of the source is too long");
		return NULL;
	}
	if (source[0] == '/')
		return source;
	if (source[0] != '~')
		return files_path(l, l->source->dir, slice_of(source));
	home = l->source->env(l->source->context, "HOME");
	if (!home || home[0] != '/' || strlen(home) > PATH_MAX_LEN / 2 ||
	    (source[1] && source[1] != '/')) {
		load_fail(l, item, "\"%.*s\": the user's home folder is not known",
			SLICE_SHOWN(slice_of(source)));
		return NULL;
	}
	return files_path(l, home, slice_of(source + 1 + strspn(source + 1, "/")));
}

/* ---- conversion for the API -------------------------------------------------------- */

static int use_volume(struct loader *l, const struct yaml *item, struct mount_draft *d)
{
	const struct volume_entry *entry = map_get(&l->volume_specs, slice_of(d->source));
	struct labels own;

	if (!entry && slice_is(slice_of(item->file), LOAD_TYPED))
		return 0;
	if (!entry)
		return load_fail_undefined(l, item, "undefined volume", slice_of(d->source),
			&l->volume_specs);
	d->source = entry->name;
	d->has_volume_options = 1;
	if (entry->external)
		return 0;
	own = d->labels;
	d->labels = entry->labels;
	for (uint32_t i = 0; i < own.count; i++)
		d->labels = labels_with(l->arena, &d->labels, own.items[i].key, own.items[i].value);
	d->driver = entry->driver;
	d->driver_options = entry->options;
	return 0;
}

/* Notes the bind that has just been added to mounts. written: its source in the file. */
static void note_bind(struct loader *l, const struct yaml *item, const char *written,
		      const struct list *mounts)
{
	struct stack_bind *b = load_item(l, &l->service->binds, sizeof(*b));
	struct mount *m = LIST_AT(mounts, struct mount, mounts->count - 1);
	const struct yaml *create = yaml_get(yaml_get(item, "bind"), "create_host_path");

	m->source = files_path(l, "/", slice_of(m->source));
	b->mount = mounts->count - 1;
	b->place = load_place(l, item);
	b->is_users = *written != '/' ||
		(l->source->dir[1] && host_path_is_within(m->source, l->source->dir));
	b->is_passing = slice_is(slice_of(item->file), LOAD_TYPED) &&
		(b->is_users || host_path_is_within(l->source->dir, m->source));
	b->may_create = 1;
	if (create)
		(void)value_bool(l, create, &b->may_create);	/* it is checked */
}

static int finish_mount(struct loader *l, const struct yaml *item, struct mount_draft *d,
			struct mount *m)
{
	int err = 0;

	if (d->type == MOUNT_VOLUME && d->source)
		err = use_volume(l, item, d);
	if (d->type == MOUNT_BIND && d->source && *d->source) {
		d->source = bind_source(l, item, d->source);
		err = d->source ? 0 : ERR_INVALID;
	}
	if (err < 0)
		return err;
	err = mounts_finish(l->arena, d, m, l->msg);
	/* A volume's labels come again with each mount. */
	return err < 0 ? load_placed(l, err, item) :
	       load_spend(l, item, m->volume_options_text.len);
}

int mounts_add_folder(struct loader *l, const struct yaml *at, const char *source,
		      const char *target, struct list *to)
{
	struct mount_draft d = {
		.type = MOUNT_BIND, .source = source, .target = target, .read_only = 1,
	};
	int err = finish_mount(l, at, &d, load_item(l, to, sizeof(struct mount)));

	if (err == 0)
		note_bind(l, at, ".", to);
	return err;
}

/* A tool that mounts the whole project says nothing about where data lies. */
void mounts_note_inactive(struct loader *l, const struct yaml *service)
{
	const struct yaml *mounts = yaml_get(service, "volumes");

	for (const struct yaml *m = mounts ? mounts->first : NULL; m; m = m->next) {
		const struct yaml *source = yaml_get(m, "source");
		const struct yaml *read_only = yaml_get(m, "read_only");
		struct mount_draft d = { .type = MOUNT_VOLUME };
		struct errmsg why;
		struct strings ignored;

		if (source)
			d.source = arena_str(l->arena, source->text);
		else if (m->type != YAML_SCALAR ||
			 mounts_parse(l->arena, m->text, &d, &ignored, &why) < 0)
			continue;
		if (!d.source || !strspn(d.source, "./") || strlen(d.source) > PATH_MAX_LEN / 2 ||
		    d.read_only || (read_only && slice_is_nocase(read_only->text, "true")))
			continue;
		const char *path = files_path(l, l->source->dir, slice_of(d.source));

		if (host_path_is_within(path, l->source->dir) && strcmp(path, l->source->dir) != 0)
			load_string(l, &l->stack->inactive_binds, path);
	}
}

int mounts_load(struct loader *l, const struct yaml *value, void *to)
{
	int err = load_check_list(l, value);

	for (const struct yaml *item = value->first; item && err == 0; item = item->next) {
		struct mount_draft d = { .type = MOUNT_VOLUME };
		const char *written;

		if (item->type == YAML_MAP)
			err = load_long_mount(l, item, &d);
		else if (item->type == YAML_SCALAR && !yaml_is_null(item))
			err = load_short_mount(l, item, &d);
		else
			err = load_fail(l, item,
				"must be a text such as \"data:/data\", or a mapping");
		written = d.source;
		if (err == 0)
			err = finish_mount(l, item, &d, load_item(l, to, sizeof(struct mount)));
		if (err == 0 && d.type == MOUNT_BIND && written && load_is_compose(l))
			note_bind(l, item, written, to);
		/* The engine always relabels a volume. */
		if (err == 0 && d.type == MOUNT_BIND && d.relabel && load_is_compose(l))
			err = run_keys_add(l, item, RUN_RELABEL,
				      arena_printf(l->arena, "%s:%s", d.target, d.relabel));
	}
	return err;
}
