/* Implements saved_release.h. The compose file's relative paths begin in ARCHIVE_FILES. */
#include "applets/stack/compose/archive/saved_release.h"
#include <string.h>
#include "applets/lib/model/payload.h"
#include "applets/lib/model/projected.h"
#include "applets/stack/compose/archive/portable_keys.h"
#include "applets/stack/compose/archive/project_parts.h"
#include "applets/stack/compose/stored/as_compose_file.h"
#include "applets/stack/import/unload.h"
#include "applets/stack/load/config.h"
#include "applets/stack/load/job_tree.h"
#include "codec/base64.h"
#include "crypt/sha256.h"

enum { FOLDER_DIGITS = 12 }; /* length of the hash that names a read-only bind's folder */

struct release_maker {
	struct saved_release *release;
	struct arena *arena;
	struct tree *file;
	struct project_secrets secrets;
	struct strings folders; /* archive folders of the read-only binds so far */
};

static void add_file(struct release_maker *m, struct tar_entry e, struct slice content)
{
	struct list *all = &m->release->files;

	all->items = arena_grow(m->arena, all->items, all->count, sizeof(struct saved_file));
	*LIST_AT(all, struct saved_file, all->count++) = (struct saved_file){ e, content };
}

/* Returns true if the secret or config is empty. The swarm stores an empty file as a special
 * template. */
static bool is_empty_payload(const char *data)
{
	return slice_is(slice_of(data), STACK_EMPTY_TEMPLATE);
}

static struct slice decode_payload(struct arena *a, const char *data)
{
	struct buf bytes;

	buf_init(&bytes, CONFIG_DATA_MAX);
	if (!is_empty_payload(data))
		(void)base64_decode(slice_of(data), &bytes); /* the managers have checked it */
	const struct slice content = arena_copy(a, buf_slice(&bytes));

	buf_wipe(&bytes);
	return content;
}

static int read_secrets(struct release_maker *m, struct errmsg *msg)
{
	const struct project *p = m->release->project;
	const struct cli_request request = {
		.method = "POST",
		.path = cli_path(m->arena, "/swarm/projects/%s/secrets?values=%s", p->name,
				 m->release->has_secret_values ? "1" : "0"),
	};
	struct cli_answer answer;
	const int err = cli_call(p->cli, &request, m->arena, &answer, msg);

	return err < 0 ? err :
			 model_parse(m->arena, &project_secrets_table, MODEL_API, answer.body,
				     &m->secrets, msg);
}

/* ---- secrets and configs ---- */

static const char *find_payload_id(const struct project *p, bool is_secret, const char *name)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const struct list *all =
			is_secret ? &d->container->secrets : &d->container->configs;

		OBJECTS_EACH(payload_reference, r, all) {
			if (strcmp(r->name, name) == 0)
				return r->id;
		}
	}
	return "";
}

/* Reads a secret or config into *out. The data is NULL for a secret whose value is not saved. */
static int read_payload(const struct release_maker *m, bool is_secret, const char *name,
			struct payload_spec *out, struct errmsg *msg)
{
	const struct project *p = m->release->project;
	const char *id = find_payload_id(p, is_secret, name);
	const struct json *json = nullptr;
	struct payload config;

	if (is_secret) {
		const char *file = labels_get(&m->secrets.files, id);

		*out = (struct payload_spec){ .data = file ? file :
							     labels_get(&m->secrets.values, id) };
		if (strings_have(&m->secrets.templates, id))
			out->templating = arena_new(m->arena, sizeof(*out->templating));
		return 0;
	}
	if (cli_get(p->cli, m->arena, cli_path(m->arena, "/configs/%s", id), &json, msg) < 0 ||
	    model_decode(m->arena, &config_table, MODEL_API, json, &config, msg) < 0)
		return errmsg_prefix(msg, ERR_IO, "cannot read the config %s", name);
	*out = config.spec;
	return 0;
}

static int save_payloads(struct release_maker *m, const char *section, struct list *listed,
			 struct errmsg *msg)
{
	struct arena *a = m->arena;

	if (tree_items(m->file, section))
		add_file(m, (struct tar_entry){ TAR_FOLDER, slice_of(section), .mode = 0700 },
			 SLICE(""));
	for (struct tree *t = tree_items(m->file, section); t; t = t->next) {
		const char *name = tree_text(t, "name");
		const char *path = arena_printf(a, "%s/%s", section, t->key);
		struct payload_spec spec = {};

		if (read_payload(m, listed == &m->release->index->secrets, name, &spec, msg) < 0)
			return ERR_IO;
		t->first = nullptr;
		tree_set_text(a, t, "file", arena_printf(a, "../%s", path));
		if (spec.data && spec.templating && !is_empty_payload(spec.data))
			tree_set_text(a, t, "template_driver", "golang");
		if (spec.data)
			add_file(m, (struct tar_entry){ TAR_FILE, slice_of(path), .mode = 0644 },
				 decode_payload(a, spec.data));
		listed->items =
			arena_grow(a, listed->items, listed->count, sizeof(struct archive_payload));
		*LIST_AT(listed, struct archive_payload, listed->count++) =
			(struct archive_payload){ t->key, name, spec.data != nullptr };
	}
	return 0;
}

/* ---- mounts ---- */

static struct tree *add_mount(struct arena *a, struct tree *service, const char *type,
			      const char *target)
{
	struct tree *all = unload_member(a, service, "volumes");
	struct tree *mount = unload_member(a, all, nullptr);

	all->type = JSON_ARRAY;
	tree_set_text(a, mount, "type", type);
	tree_set_text(a, mount, "target", target);
	return mount;
}

static const struct payload_reference *find_file_secret(const struct container_spec *c,
							const struct projected_entry *e)
{
	return LIST_AT(&c->secrets, struct payload_reference, e->number);
}

static bool lies_in_bind(const struct projected_entry *e, const struct projected_entry *bind)
{
	return e->kind != PROJECTED_BIND && archive_index_is_within(slice_of(e->path), bind->path);
}

/* Returns the archive's folder for a read-only bind. Binds of the same files share a folder, so
 * that the loaded project stays within the size limits. */
static const char *name_projected(struct arena *a, const struct container_spec *c,
				  const struct list *entries, const struct projected_entry *bind)
{
	const char *all = "";
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	OBJECTS_EACH(projected_entry, e, entries) {
		if (lies_in_bind(e, bind) && e->kind == PROJECTED_FILE)
			all = arena_printf(a, "%s%s\n%s\n", all, e->path + strlen(bind->path),
					   find_file_secret(c, e)->name);
	}
	sha256(slice_of(all), hash);
	sha256_hex(hash, hex);
	return arena_printf(a, "release/%.*s", FOLDER_DIGITS, hex);
}

static uint32_t read_owner(const char *text)
{
	uint64_t id = 0;

	(void)slice_to_u64(slice_of(text), UINT32_MAX, &id); /* the default is root */
	return (uint32_t)id;
}

static int save_projected_entry(struct release_maker *m, const struct container_spec *c,
				const struct projected_entry *e, const char *path,
				struct errmsg *msg)
{
	if (e->kind == PROJECTED_FOLDER) {
		add_file(m,
			 (struct tar_entry){ TAR_FOLDER, slice_of(path), .mode = e->mode,
					     .uid = e->uid, .gid = e->gid },
			 SLICE(""));
		return 0;
	}
	const struct payload_reference *r = find_file_secret(c, e);
	const char *data = labels_get(&m->secrets.files, r->id);

	if (!data)
		return errmsg_set(msg, ERR_STALE, "the project has changed meanwhile: try again");
	add_file(m,
		 (struct tar_entry){ TAR_FILE, slice_of(path), .mode = (uint32_t)r->file->mode,
				     .uid = read_owner(r->file->uid),
				     .gid = read_owner(r->file->gid) },
		 decode_payload(m->arena, data));
	return 0;
}

static int save_projected(struct release_maker *m, const struct container_spec *c,
			  struct tree *service, struct errmsg *msg)
{
	struct arena *a = m->arena;
	const struct list entries = projected_list(a, c);

	tree_remove(service, "x-release-files");
	OBJECTS_EACH(projected_entry, bind, &entries) {
		if (bind->kind != PROJECTED_BIND)
			continue;
		const char *top = name_projected(a, c, &entries, bind);
		struct tree *mount = add_mount(a, service, "bind", projected_target(bind));

		tree_set_text(a, mount, "source", arena_printf(a, "../%s", top));
		tree_set_bool(a, mount, "read_only", 1);
		if (strings_have(&m->folders, top))
			continue;
		m->folders = strings_with(a, &m->folders, top);
		OBJECTS_EACH(projected_entry, e, &entries) {
			if (lies_in_bind(e, bind) &&
			    save_projected_entry(
				    m, c, e,
				    arena_printf(a, "%s%s", top, e->path + strlen(bind->path)),
				    msg) < 0)
				return ERR_STALE;
		}
	}
	return 0;
}

/* Adds the volumes that the image declares, and replaces the host paths of binds by their paths in
 * the project. */
static void complete_mounts(const struct release_maker *m, const struct container_spec *c,
			    struct tree *service)
{
	struct arena *a = m->arena;

	for (struct tree *t = tree_items(service, "volumes"); t; t = t->next) {
		const char *source = tree_text(t, "source");
		const struct project_part *part =
			project_parts_find_source(m->release->parts, source);

		if (part)
			tree_set_text(a, t, "source",
				      arena_printf(a, "%s%s", part->saved.name,
						   source + strlen(part->source)));
	}
	OBJECTS_EACH(mount, v, &c->mounts) {
		if (persistent_is_of_image(v))
			/* the mount needs no further keys */
			(void)add_mount(a, service, "volume", v->target);
	}
}

/* ---- the compose file ---- */

static void name_saved_image(const struct release_maker *m, struct tree *service)
{
	OBJECTS_EACH(archive_part, part, &m->release->index->parts) {
		if (strings_have(&part->users, service->key))
			tree_set_text(m->arena, service, "image", part->name);
	}
}

static void note_spec(const struct release_maker *m, const struct tree *service)
{
	struct labels *all = &m->release->index->specs;
	struct buf text;

	if (!tree_find(service, "x-service-spec"))
		return;
	buf_init(&text, ARCHIVE_INDEX_MAX);
	tree_write(tree_find(service, "x-service-spec"), 0, &text);
	*all = labels_with(m->arena, all, service->key, arena_str(m->arena, buf_slice(&text)));
	buf_done(&text);
}

static int complete_service(struct release_maker *m, struct tree *service, struct errmsg *msg)
{
	const struct declared_service *d =
		project_find_key(m->release->project, slice_of(service->key));

	if (d->details->env.count)
		tree_set_list(m->arena, service, "environment", d->details->env);
	name_saved_image(m, service);
	note_spec(m, service);
	complete_mounts(m, d->container, service);
	return save_projected(m, d->container, service, msg);
}

static int save_compose_file(struct release_maker *m, struct errmsg *msg)
{
	struct yaml *root = nullptr;
	struct buf text;

	buf_init(&text, YAML_TEXT_MAX);
	tree_write(m->file, 0, &text); /* JSON is YAML */
	int err = yaml_parse(m->arena, ARCHIVE_COMPOSE_FILE, buf_slice(&text), &root, msg);

	buf_reset(&text);
	buf_printf(&text, "name: \"%s\"\n", m->release->project->name);
	if (err >= 0) {
		job_tree_separate(m->arena, root);
		config_write(root, 0, &text);
	}
	if (text.failed)
		err = errmsg_set(msg, ERR_LIMIT, "the project's settings are too long");
	add_file(m, (struct tar_entry){ TAR_FILE, SLICE(ARCHIVE_COMPOSE_FILE), .mode = 0600 },
		 arena_copy(m->arena, buf_slice(&text)));
	buf_wipe(&text);
	return err < 0 ? err : 0;
}

int saved_release_make(struct saved_release *r, struct errmsg *msg)
{
	struct release_maker m = { r, r->project->cli->arena,
				   .file = as_compose_file_describe(r->project, msg) };

	if (!m.file || read_secrets(&m, msg) < 0)
		return ERR_IO;
	portable_keys_apply(r->project, m.file);
	for (struct tree *service = tree_items(m.file, "services"); service;
	     service = service->next) {
		if (complete_service(&m, service, msg) < 0)
			return ERR_STALE;
	}
	if (save_payloads(&m, "secrets", &r->index->secrets, msg) < 0 ||
	    save_payloads(&m, "configs", &r->index->configs, msg) < 0)
		return ERR_IO;
	return save_compose_file(&m, msg);
}
