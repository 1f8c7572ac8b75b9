/* Implements new_project.h.
 *
 * Easy to get wrong: the temporary folder may contain secrets, so a child process (the guard)
 * removes it if this process dies. */
#include "applets/stack/compose/archive/new_project.h"
#include "applets/stack/compose/deployed/deployed.h"
#include "applets/stack/compose/up/anonymous_volumes.h"
#include "applets/stack/compose/up/one_host.h"
#include "applets/stack/deploy/send.h"
#include "codec/yaml.h"

#define OVERRIDE_FILE "override.yaml" /* settings that depend on the new project and its swarm */

/* ---- the files ---- */

static void add_quoted(struct buf *out, const char *before, const char *text, const char *after)
{
	struct json_writer w;

	buf_add_str(out, before);
	json_begin(&w, out);
	json_write_str(&w, text);
	buf_add_str(out, after);
}

/* Writes the new image names for a section. `file` is the archive's compose file. */
static void override_images(const struct new_project *x, const struct yaml *file,
			    const char *section, struct buf *out)
{
	const struct archive_index *index = &x->reader->index;

	buf_printf(out, "%s: {\n", section);
	OBJECTS_EACH(archive_part, part, &index->parts) {
		for (uint32_t i = 0; part->kind == ARCHIVE_OF_IMAGE && i < part->users.count; i++) {
			if (!yaml_get(yaml_get(file, section), part->users.items[i]))
				continue;
			add_quoted(out, "  ", part->users.items[i], ": ");
			add_quoted(out, "{image: ", labels_get(&x->image_names, part->path),
				   "},\n");
		}
	}
	buf_add_str(out, "  }\n");
}

/* Renames per-replica volumes: the archive stores their full names, which begin with the name of
 * the saved project. */
static void override_slot_volumes(const struct new_project *x, const struct yaml *file,
				  struct buf *out)
{
	struct arena *a = x->named->cli->arena;
	const struct yaml *volumes = yaml_get(file, "volumes");

	buf_add_str(out, "volumes: {\n");
	for (const struct yaml *v = volumes ? volumes->first : nullptr; v; v = v->next) {
		const struct yaml *name = yaml_get(v, "name");
		const char *key = arena_str(a, v->key);
		const char *ending = arena_printf(a, "_%s.{{" SLOT_TEMPLATE "}}", key);
		const char *usual =
			arena_printf(a, "%s%s", x->reader->index.origin.project, ending);

		if (!name || yaml_get(v, "external") || !slice_is(name->text, usual))
			continue;
		add_quoted(out, "  ", key, ": ");
		add_quoted(out, "{name: ", arena_printf(a, "%s%s", x->named->name, ending), "},\n");
	}
	buf_add_str(out, "  }\n");
}

/* Moves a secret's digest in the archive's index from the saved name `was` to the secret's new
 * name, because the managers look it up by that name. */
static void rename_digest(const struct new_project *x, const char *was, const char *name)
{
	struct arena *a = x->named->cli->arena;
	struct labels *digests = &x->reader->index.origin.secrets;
	const char *digest = labels_get(digests, was);

	*digests = labels_without(a, digests, was);
	if (digest)
		*digests = labels_with(a, digests, name, digest);
}

/* Writes the override for one secret or config. If it belongs to the project, it takes the
 * archive's value where there is one. Any other keeps its name and its value in this swarm. */
static int override_payload(struct new_project *x, const char *section,
			    const struct archive_payload *saved, struct buf *out)
{
	struct cli *cli = x->named->cli;
	struct arena *a = cli->arena;
	const char *usual = arena_printf(a, "%s_%s", x->reader->index.origin.project, saved->key);
	const bool is_own = slice_is(slice_of(saved->name), usual);
	const char *name =
		is_own ? arena_printf(a, "%s_%s", x->named->name, saved->key) : saved->name;
	const struct json *found = nullptr;

	if (slice_is(slice_of(section), "secrets"))
		rename_digest(x, saved->name, name);
	if (is_own && saved->has_value)
		return 0;
	const int err = cli_get(cli, a, cli_path(a, "/%s/%s", section, name), &found, &x->up.msg);

	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	if (err < 0 && !saved->has_value)
		return errmsg_set(&x->up.msg, ERR_NOT_FOUND,
				  "the secret %s is missing, and the archive lacks its value: run "
				  "'swarmbox secret create %s FILE', or save with --with-secrets",
				  name, name);
	add_quoted(out, "  ", saved->key, ": ");
	add_quoted(out, err < 0 ? "{name: " : "!override {external: true, name: ", name, "},\n");
	return 0;
}

static int override_payloads(struct new_project *x, const char *section, const struct list *all,
			     struct buf *out)
{
	buf_printf(out, "%s: {\n", section);
	OBJECTS_EACH(archive_payload, saved, all) {
		if (override_payload(x, section, saved, out) < 0)
			return ERR_NOT_FOUND;
	}
	buf_add_str(out, "  }\n");
	return 0;
}

static int extract_files(struct new_project *x)
{
	const struct extractor *to = x->named->edge->extract;
	struct errmsg *msg = &x->up.msg;

	if (to->open(x->folder, msg) < 0)
		return ERR_IO;
	const bool is_whole = archive_reader_extract(x->reader, to, msg) == 0;

	return to->close(is_whole, msg) < 0 || !is_whole ? ERR_IO : 0;
}

/* Adds the overrides that depend on the extracted compose file, such as whether an image belongs to
 * a service or to a job. */
static int override_names(struct new_project *x, struct buf *out)
{
	struct cli *cli = x->named->cli;
	const char *path = arena_printf(cli->arena, "%s/" ARCHIVE_COMPOSE_FILE, x->folder);
	struct yaml *file = nullptr;
	struct buf text;

	buf_init(&text, YAML_TEXT_MAX);
	int err = cli->read_file(cli, path, YAML_TEXT_MAX, &text, &x->up.msg);

	if (err == 0)
		err = yaml_parse(cli->arena, ARCHIVE_COMPOSE_FILE, buf_slice(&text), &file,
				 &x->up.msg);
	buf_wipe(&text);
	if (err < 0)
		return err;
	override_images(x, file, "services", out);
	override_images(x, file, "jobs", out);
	override_slot_volumes(x, file, out);
	return 0;
}

static int write_override(struct new_project *x, struct slice override)
{
	const struct extractor *to = x->named->edge->extract;
	const struct tar_entry e = { TAR_FILE, SLICE(OVERRIDE_FILE), .mode = 0600,
				     .size = override.len };
	struct errmsg *msg = &x->up.msg;

	if (to->open(x->folder, msg) < 0)
		return ERR_IO;
	const bool is_whole = to->add(&e, msg) == 0 && to->write(override, 0, msg) == 0;

	return to->close(is_whole, msg) < 0 || !is_whole ? ERR_IO : 0;
}

/* Removes the temporary folder after the command has died. Runs in the guard, a child process. */
static void remove_folder(void *context, int signal)
{
	const struct new_project *x = context;

	if (!signal)
		x->named->edge->remove_scratch(x->folder);
}

static int make_folder(struct new_project *x)
{
	const struct compose_edge *edge = x->named->edge;

	x->folder = edge->make_scratch(x->named->cli->arena, &x->up.msg);
	if (!x->folder)
		return ERR_IO;
	if (edge->guard(remove_folder, x, &x->up.msg) == 0)
		return 0;
	edge->remove_scratch(x->folder);
	x->folder = nullptr;
	return ERR_IO;
}

static int unpack_files(struct new_project *x)
{
	const struct archive_index *index = &x->reader->index;
	struct buf text;

	buf_init(&text, YAML_TEXT_MAX);
	const bool is_unpacked = override_payloads(x, "secrets", &index->secrets, &text) == 0 &&
				 override_payloads(x, "configs", &index->configs, &text) == 0 &&
				 make_folder(x) == 0 && extract_files(x) == 0 &&
				 override_names(x, &text) == 0 &&
				 write_override(x, buf_slice(&text)) == 0;

	buf_done(&text);
	return is_unpacked ? 0 : ERR_IO;
}

/* Makes later calls of project_load read the files that were unpacked from the archive. */
static void choose_files(const struct new_project *x)
{
	struct compose_edge *edge = x->named->cli->edge;
	struct compose_globals *globals = &edge->globals;
	struct arena *a = x->named->cli->arena;

	edge->has_unpacked_files = true;
	globals->name = x->named->name;
	globals->folder = arena_printf(a, "%s/" ARCHIVE_FILES, x->folder);
	globals->env_files = globals->files = (struct strings){};
	globals->files = strings_with(a, &globals->files,
				      arena_printf(a, "%s/" ARCHIVE_COMPOSE_FILE, x->folder));
	globals->files =
		strings_with(a, &globals->files, arena_printf(a, "%s/" OVERRIDE_FILE, x->folder));
}

/* ---- the steps of `up` ---- */

/* Adds the settings that no key of the file can express. */
static int complete_spec(struct new_project *x, struct declared_service *d, const char *json)
{
	struct arena *a = x->named->cli->arena;
	struct errmsg *msg = &x->up.msg;
	struct tree *spec = tree_parse(a, plan_encode(a, &service_spec_table, d->spec), msg);
	struct tree *more = tree_parse(a, slice_of(json), msg);
	struct buf text;

	if (!spec || !more || more->type != JSON_OBJECT)
		return errmsg_set(msg, ERR_CORRUPT, "the archive has invalid settings");
	tree_add_missing(spec, more);
	buf_init(&text, CLI_TEXT_MAX);
	tree_write(spec, 0, &text);
	const int err = model_parse(a, &service_spec_table, MODEL_API,
				    arena_copy(a, buf_slice(&text)), d->spec, msg);

	buf_done(&text);
	d->container = d->spec->task_template.container_spec;
	return err;
}

static int load_files(struct new_project *x, const char *home)
{
	struct project *p = &x->up.project;

	x->up = (struct up){ .o = { .detach = OPTION_YES,
				    .no_start = OPTION_YES,
				    .agrees = x->has_yes,
				    .home = home,
				    .message = "loaded from an archive",
				    .untracked = { .given = 1, .value = UNTRACKED_SKIP } } };
	if (project_load(x->named->cli, PROJECT_WHOLE, &(struct strings){}, p, &x->up.msg) < 0)
		return ERR_INVALID;
	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const char *more = labels_get(&x->reader->index.specs, d->details->key);

		if (more && complete_spec(x, d, more) < 0)
			return ERR_CORRUPT;
	}
	return 0;
}

int new_project_check(struct new_project *x)
{
	struct up *u = &x->up;
	struct project *p = &u->project;

	if (unpack_files(x) < 0)
		return ERR_IO;
	choose_files(x);
	if (load_files(x, nullptr) < 0)
		return ERR_INVALID;
	p->is_dry = 1;
	if (up_check(u, &(struct strings){}) < 0)
		return ERR_INVALID;
	anonymous_volumes_name(p, &u->host, u->containers, 0);
	/* bypasses --dry-run: the managers only check the deploy, and change nothing */
	struct cli plain = p->edge->plain;
	const struct stack stack = project_chosen_stack(p);
	struct plan plan;

	if (plan_deploy(plain.arena, &stack, 0, &p->state, &plan, &u->msg) < 0)
		return ERR_INVALID;
	const int err = send_strict_rehearsal(&plain, &plan, &u->msg);

	if (err == ERR_EXISTS || err == ERR_INVALID)
		return errmsg_prefix(&u->msg, err,
				     "%s cannot be created as it was saved, so deploy it with 'up' "
				     "first",
				     p->name);
	return err;
}

/* Copies the digests of the single files that the saved project's last `up` delivered from the
 * archive's index into the release plan. With them, the next `up` can tell whether its checkout has
 * changed a writable file. */
static void note_released_files(struct new_project *x)
{
	struct release_plan *r = &x->up.release;

	RELEASE_EACH_ROOT(r, root)
	{
		const char *digest = labels_get(&x->reader->index.released, root->path);

		if (root->is_file && release_is_file(digest))
			root->noted = labels_with(x->named->cli->arena, &(struct labels){},
						  root->path, digest);
	}
}

int new_project_create(struct new_project *x, const char *home)
{
	struct up *u = &x->up;
	struct cli *cli = x->named->cli;

	if (load_files(x, home) < 0 || up_check(u, &(struct strings){}) < 0)
		return cli_failed(cli, &u->msg);
	if (u->project.service_count)
		return cli_fail(cli, "another command has created %s meanwhile", x->named->name);
	if (one_host_confirm_routes(&u->project, &u->o, nullptr, &u->routes, &u->msg) < 0)
		return cli_failed(cli, &u->msg);
	u->is_first = 1;
	note_released_files(x);
	return up_deploy(u);
}

int new_project_start(struct new_project *x)
{
	struct cli *cli = x->named->cli;
	struct up u = { .o = { .detach = OPTION_YES, .keeps_deployed = true } };
	struct strings keys = {};

	if (deployed_load(cli, &keys, &u.project, &u.msg) < 0)
		return cli_failed(cli, &u.msg);
	for (uint32_t i = 0; i < u.project.count; i++)
		keys = strings_with(cli->arena, &keys, u.project.declared[i].details->key);
	return deployed_start(&u, &keys);
}

void new_project_done(struct new_project *x)
{
	if (x->folder)
		x->named->edge->remove_scratch(x->folder);
}
