/* Reads and writes a project's record. Implements a part of release_plan.h.
 *
 * Easy to get wrong: a rollback or `stack deploy` may give a service another folder
 * without a word to the record. What the services use counts. */
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/past_releases.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/data/volume_owner.h"
#include <string.h>
#include "codec/base64.h"
#include "codec/yaml.h"
#include "crypt/sha256.h"
#include "docker/reference.h"
#include "applets/lib/model/settings.h"

/* ---- reading ---- */

static int is_key_of_project(const struct project *p, const char *key)
{
	struct slice rest = slice_of(key);

	return slice_is(slice_cut(&rest, ':'), p->name) &&
	       (project_path_of_key(key) || slice_has_prefix(rest, "/"));
}

/* Returns key -> name. A recorded folder that any service uses wins over other ones. */
static struct labels find_used_folders(const struct release_plan *r)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct labels used = { 0 };

	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		const struct labels own =
			persistent_folders(a, s->spec.task_template.container_spec);

		for (const struct label *f = own.items; f < own.items + own.count; f++) {
			const char *recorded = labels_get(&r->stored.folders, f->value);

			if (is_key_of_project(p, f->value) &&
			    !(recorded && persistent_is_tie(f->key)) &&
			    (!labels_get(&used, f->value) || slice_is(slice_of(recorded), f->key)))
				used = labels_with(a, &used, f->value, f->key);
		}
	}
	return used;
}

static void derive_folders(struct release_plan *r)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const struct labels used = find_used_folders(r);
	struct labels all = r->stored.folders;

	for (const struct label *f = used.items; f < used.items + used.count; f++)
		all = labels_with(a, &all, f->key, f->value);
	for (const struct label *f = all.items; f < all.items + all.count; f++) {
		if (persistent_path(f->value) &&
		    (projects_is_own(f->value) || project_volume_find(p, "Name", f->value)))
			r->folders = labels_with(a, &r->folders, f->key, f->value);
	}
}

/* Returns this computer's name, or NULL. */
static const char *read_computer_name(struct cli *cli)
{
	struct errmsg ignored = { "" };
	const char *text = NULL;
	struct buf name;

	buf_init(&name, ERRMSG_MAX);
	if (cli->read_file(cli, "/proc/sys/kernel/hostname", ERRMSG_MAX, &name, &ignored) == 0)
		text = arena_str(cli->arena, slice_trim(buf_slice(&name)));
	buf_done(&name);
	return text;
}

static void describe_checkout(struct release_plan *r)
{
	const struct project *p = r->project;
	const struct yaml *services = yaml_get(p->stack.tree, "services");
	struct cli *cli = p->cli;
	const char *computer = read_computer_name(cli);

	/* To start git takes a fifth of an unchanged `up`. */
	if (checkout_has_repository(cli, p->edge->resolve(cli->arena, p->folder)))
		checkout_read(cli, p->folder, &r->checkout);
	if (computer)
		r->next.computer = computer;
	r->next.checkout = p->folder;
	r->next.remote = r->checkout.remote ? r->checkout.remote : r->stored.remote;
	r->next.images = (struct strings){ 0 };
	for (const struct yaml *s = services ? services->first : NULL; s; s = s->next) {
		const struct yaml *image = yaml_get(s, "image");

		if (yaml_is_null(image) || !image->text.len)
			continue;
		const char *repository = arena_str(
			cli->arena, reference_repository(arena_str(cli->arena, image->text)));

		if (!strings_have(&r->next.images, repository))
			r->next.images = strings_with(cli->arena, &r->next.images, repository);
	}
	struct slice files = slice_of(p->files);
	struct tar_entry e;

	if (p->edge->look(cli->arena, arena_str(cli->arena, slice_cut(&files, ',')), 1, &e, NULL) ==
	    0)
		r->file_mode = e.mode;
}

static int shares_image(struct arena *a, const struct strings *one, const struct strings *other)
{
	for (uint32_t i = 0; i < one->count * other->count; i++) {
		if (reference_is_same_repository(a, one->items[i / other->count],
						 other->items[i % other->count]))
			return 1;
	}
	return 0;
}

/* Returns a folder with data that this command would get from the record, or NULL. */
static const char *find_inherited_folder(const struct release_plan *r)
{
	const struct project *p = r->project;

	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		for (uint32_t i = 0; i < m->details->binds.count; i++) {
			const struct mount *bind = project_bind_at(m, i);
			const char *key = project_path_key(p, bind->source);
			const char *there =
				key ? release_plan_locate(r, project_path_of_key(key)) : NULL;
			struct tar_entry found;

			if (!there || bind->read_only)
				continue;
			/* A project that has moved on its host has left nothing there. */
			if (!r->host->is_here || projects_is_own(there) ||
			    (!release_plan_is_live(r, project_path_of_key(key)) &&
			     p->edge->look(p->cli->arena, there, 1, &found, NULL) != ERR_NOT_FOUND))
				return there;
		}
	}
	return NULL;
}

/* One repository may have several host names, by an alias of SSH or as a mirror. */
static int may_be_one_remote(const char *one, const char *other)
{
	return !one || !other || slice_is_nocase(slice_of(strchr(one, '/')), strchr(other, '/'));
}

/* Returns one of these volumes that the project has had, as "volume shop_db"; or NULL. */
static const char *find_inherited_volume(const struct release_plan *r, const struct strings *names)
{
	const struct project *p = r->project;

	if (!r->stored.meta.id) /* nothing tells where the project came from */
		return NULL;
	for (const struct json *v = json_first(p->volumes); v; v = json_next(v)) {
		const char *name = json_text(p->cli->arena, v, "Name");

		if (volume_owner_lists_volume(names, name) && volume_owner_has_mounted(p, v))
			return arena_printf(p->cli->arena, "volume %s", name);
	}
	return NULL;
}

/* Returns the volumes that `up` would mount. The keys tell the anonymous ones. */
static struct strings list_wanted_volumes(const struct project *p)
{
	struct arena *a = p->cli->arena;
	struct strings names = { 0 };

	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		for (uint32_t i = 0; i < m->container->mounts.count; i++) {
			const struct mount *mount = LIST_AT(&m->container->mounts, struct mount, i);
			const char *key = persistent_anonymous_key(a, m->spec->name, mount->target);
			const struct json *v = persistent_is_nameless(mount) ?
						       project_volume_find(p, "Key", key) :
						       NULL;

			if (v)
				names = strings_with(a, &names, json_text(a, v, "Name"));
			else if (mount->source && volume_is_declared(mount))
				names = strings_with(a, &names, mount->source);
		}
	}
	return names;
}

enum application { APPLICATION_SAME, APPLICATION_IN_DOUBT, APPLICATION_OTHER };

/* Compares this checkout with that of the last `up`. */
static enum application compare_application(const struct release_plan *r)
{
	const struct project *p = r->project;
	const struct project_record first = r->stored;
	const char *remote = r->checkout.remote;
	const int has_remotes = first.remote && remote;
	const int has_images = first.images.count && r->next.images.count;
	const int shares_origin = has_remotes && strcmp(first.remote, remote) == 0;
	const int is_shared = shares_image(p->cli->arena, &first.images, &r->next.images);
	const int is_same_checkout =
		slice_is(slice_of(first.checkout), p->folder) &&
		(!first.computer || slice_is(slice_of(r->next.computer), first.computer));

	/* One repository may have several applications, and several may use one image. */
	if (has_remotes ? shares_origin && (is_shared || !has_images || is_same_checkout) :
			  is_shared || is_same_checkout)
		return APPLICATION_SAME;
	if (!is_shared && (has_remotes ? !may_be_one_remote(first.remote, remote) : has_images))
		return APPLICATION_OTHER;
	return APPLICATION_IN_DOUBT;
}

static const char *describe_origin(const struct release_plan *r)
{
	struct arena *a = r->project->cli->arena;
	const char *from = arena_printf(a, "%.100s",
					r->stored.checkout ? r->stored.checkout : "another folder");

	return r->stored.computer ? arena_printf(a, "%s on %.64s", from, r->stored.computer) : from;
}

static int check_application(const struct release_plan *r, struct errmsg *msg)
{
	const struct project *p = r->project;
	const enum application application = compare_application(r);

	if (application == APPLICATION_SAME)
		return 0;
	if (r->options->folders.given && r->options->folders.value != FOLDERS_SWARM)
		return 0;
	const struct strings volumes = list_wanted_volumes(p);
	const char *folder = find_inherited_folder(r);
	const char *data = folder ? folder : find_inherited_volume(r, &volumes);

	if (!data)
		return 0;
	if (application == APPLICATION_OTHER)
		return errmsg_set(
			msg, ERR_EXISTS,
			"project %s came from %s, with which this folder shares neither a git "
			"origin nor an image, and its data is in %.100s: choose another name "
			"with -p; or run 'up --folders=keep' if it is the same application",
			p->name, describe_origin(r), data);
	cli_printf(p->cli, CLI_ERR,
		   "warning: project %s came from %s, and keeps its data in %s: if this is another "
		   "application, choose another name with -p\n",
		   p->name, describe_origin(r), data);
	return 0;
}

/* The managers write that member. A record that has nothing else tells of no earlier `up`. */
static void drop_move(struct project_record *record)
{
	const struct project_record blank = { record->meta, .name = record->name };
	const int has_move = record->move != NULL;

	record->move = NULL;
	if (has_move && model_equal(&project_record_table, record, &blank))
		*record = (struct project_record){ .meta.version = blank.meta.version };
}

static const char *path_of_record(const struct project *p)
{
	return cli_path(p->cli->arena, "/swarm/projects/%s", p->name);
}

static int read_record(const struct project *p, struct project_record *out, int *has_old_containers,
		       struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const struct json *root;
	struct errmsg why = { "" };
	const int err = cli_get(p->cli, a, path_of_record(p), &root, &why);

	*out = (struct project_record){ 0 };
	if (err == ERR_NOT_FOUND)
		return 0;
	if (err < 0)
		return errmsg_set(msg, err, "%s", why.text);
	*has_old_containers = json_is_true(json_get(root, "HasOldContainers"));
	if (model_decode(a, &project_record_table, MODEL_API, root, out, msg) < 0)
		return ERR_INVALID;
	drop_move(out);
	return 0;
}

static int get_record(const struct project *p, struct project_record *out, struct errmsg *msg)
{
	return read_record(p, out, &(int){ 0 }, msg);
}

int project_record_has_other_origin(const struct release_plan *r, const char *name)
{
	const struct project other = { .cli = r->project->cli, .name = name };
	struct errmsg ignored = { "" }; /* then the origin is unknown */
	struct project_record found;

	return get_record(&other, &found, &ignored) == 0 &&
	       !may_be_one_remote(found.remote, r->checkout.remote);
}

int project_record_has_other_computer(const struct project *p)
{
	struct errmsg ignored = { "" };
	struct project_record found;

	if (get_record(p, &found, &ignored) < 0)
		return 1;
	return found.computer && !slice_is(slice_of(read_computer_name(p->cli)), found.computer);
}

int project_record_read(struct release_plan *r, struct errmsg *msg)
{
	if (!r->host->is_here && r->options->folders.given &&
	    r->options->folders.value == FOLDERS_CHECKOUT)
		return errmsg_set(msg, ERR_INVALID,
				  "--folders=checkout needs a checkout on the manager: "
				  "run this command on %s",
				  r->host->name);
	if (project_read_volumes(r->project, &r->project->stack.volumes, msg) < 0 ||
	    read_record(r->project, &r->stored, &r->has_old_containers, msg) < 0)
		return ERR_IO;
	derive_folders(r);
	r->next = r->stored;
	r->next.folders = r->folders;
	describe_checkout(r);
	return check_application(r, msg);
}

/* A deletion cannot be undone, so a doubt refuses it, unless the user names the project. */
int project_record_check_deletion(struct project *p, const struct strings *volumes,
				  struct errmsg *msg)
{
	struct release_plan r = { .project = p };

	if (!p->has_files) /* the user has given only the name */
		return 0;
	if (project_read_volumes(p, volumes, msg) < 0 || get_record(p, &r.stored, msg) < 0)
		return ERR_IO;
	const char *data = find_inherited_volume(&r, volumes);

	if (!data)
		return 0;
	describe_checkout(&r);
	const enum application application = compare_application(&r);

	if (application == APPLICATION_OTHER)
		return errmsg_set(
			msg, ERR_EXISTS,
			"project %s came from %s, with which this folder shares neither a git "
			"origin nor an image, so nothing was removed: to delete its %.100s, run "
			"this command there; or omit -v, and then use 'swarmbox volume rm'",
			p->name, describe_origin(&r), data);
	if (application == APPLICATION_IN_DOUBT && !p->is_named_by_command)
		return errmsg_set(msg, ERR_EXISTS,
				  "project %s came from %s, and this folder may have another "
				  "application, so nothing was removed: to delete its %.100s, add "
				  "-p %s -f FILE",
				  p->name, describe_origin(&r), data, p->name);
	return 0;
}

/* ---- writing ---- */

/* Removes the paths within that one; with `adds`, it takes their place. */
static void replace_paths(struct arena *a, struct strings *all, const char *path, int adds)
{
	struct strings rest = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		if (!project_path_is_within(all->items[i], path))
			rest = strings_with(a, &rest, all->items[i]);
	}
	*all = adds ? strings_with(a, &rest, path) : rest;
	strings_sort(all);
}

/* Replaces what the record has within the place. */
static void note_files(struct arena *a, const struct bind_root *x, struct project_record *to)
{
	const struct labels old = to->files;
	const struct label *added = x->noted.items, *end = added + x->noted.count;

	to->files =
		(struct labels){ arena_array(a, old.count + x->noted.count, sizeof(*added)), 0 };
	for (const struct label *f = old.items; f < old.items + old.count; f++) {
		while (added < end && strcmp(added->key, f->key) < 0)
			to->files.items[to->files.count++] = *added++;
		if (!project_path_is_within(f->key, x->path))
			to->files.items[to->files.count++] = *f;
	}
	while (added < end)
		to->files.items[to->files.count++] = *added++;
	replace_paths(a, &to->listed, x->path, !x->why_unlisted);
	if (x->source || x->why_unlisted || x->is_confirmed)
		replace_paths(a, &to->unsure, x->path, 0);
	else if (x->is_unsure)
		replace_paths(a, &to->unsure, x->path, 1);
}

/* Paths that the project has dropped would fill the record. */
static void drop_unbound_files(const struct release_plan *r, struct project_record *to)
{
	struct arena *a = r->project->cli->arena;
	const struct strings listed = to->listed;

	for (uint32_t i = 0; i < listed.count && to->files.count > RELEASE_FILES_MAX; i++) {
		const struct bind_root *x =
			release_plan_find_root(r, project_path_local(r->project, listed.items[i]));

		if (!x || !x->is_used)
			note_files(a, &(struct bind_root){ listed.items[i], .why_unlisted = "" },
				   to);
	}
}

static int has_sources_excluded(const struct project *p)
{
	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		const char *const lists[] = { labels_get(&m->spec->labels, BACKUP_EXCLUDE_LABEL),
					      labels_get(&m->container->labels,
							 BACKUP_EXCLUDE_LABEL) };

		for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++) {
			for (struct slice rest = slice_of(lists[i]); rest.len;) {
				if (slice_is(slice_trim(slice_cut(&rest, ',')), "compose"))
					return 1;
			}
		}
	}
	return 0;
}

/* Returns the name under which a backup has that file. */
static const char *name_of_source(const struct project *p, const char *path)
{
	if (strcmp(path, "/dev/stdin") == 0)
		return "stdin.yaml";
	if (p->folder[1] && host_path_is_within(path, p->folder))
		return path + strlen(p->folder) + 1;
	return arena_printf(p->cli->arena, "outside%s", path);
}

/* The files travel only if they have changed. */
static void note_sources(const struct release_plan *r, struct project_record *to)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	char digest[SHA256_HEX];
	uint8_t hash[SHA256_LEN];
	struct buf json, text;
	struct json_writer w;

	to->sources_digest = NULL;
	if (has_sources_excluded(p) || !p->sources.count)
		return;
	buf_init(&json, PROJECTS_SOURCES_MAX);
	buf_init(&text, 2 * (size_t)PROJECTS_SOURCES_MAX);
	json_begin(&w, &json);
	json_open_object(&w);
	for (uint32_t i = 0; i < p->sources.count; i++)
		json_put_str(&w, name_of_source(p, p->sources.items[i].key),
			     p->sources.items[i].value);
	json_close_object(&w);
	base64_encode(buf_slice(&json), &text);
	sha256(buf_slice(&text), hash);
	sha256_hex(hash, digest);
	if (json.failed)
		cli_printf(
			p->cli, CLI_ERR,
			"warning: the compose and env files are too large for backups: save them "
			"yourself, and add the label " BACKUP_EXCLUDE_LABEL "=compose\n");
	else
		to->sources_digest = arena_str(a, slice_of(digest));
	if (!json.failed && !slice_is(slice_of(r->stored.sources_digest), digest))
		to->sources = arena_str(a, buf_slice(&text));
	buf_wipe(&json);
	buf_wipe(&text);
}

/* Unlike the API's form, this one has the sources. */
static struct slice encode_record(struct arena *a, const struct project_record *record)
{
	struct json_writer w;
	struct buf out;

	buf_init(&out, JSON_TEXT_MAX);
	json_begin(&w, &out);
	model_encode(&w, &project_record_table, MODEL_STORE, record);
	const struct slice text = arena_copy(a, buf_slice(&out));

	buf_wipe(&out);
	return text;
}

/* Returns 1, and takes the new version, if only a move has changed the stored record. */
static int follow_move(struct release_plan *r)
{
	struct project_record now;

	if (get_record(r->project, &now, &(struct errmsg){ "" }) < 0)
		return 0;
	const struct meta meta = now.meta;

	now.meta = r->stored.meta;
	if (!model_equal(&project_record_table, &now, &r->stored))
		return 0;
	r->stored.meta = meta;
	return 1;
}

static int send_record(struct release_plan *r, const struct project_record *next, const char *query,
		       struct errmsg *msg)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	int err = ERR_STALE;

	for (int i = 0; i < CLI_STALE_TRIES && err == ERR_STALE && (!i || follow_move(r)); i++)
		err = cli_send(p->cli, "POST",
			       arena_printf(a, "%s?version=%ju%s", path_of_record(p),
					    r->stored.meta.version, query),
			       encode_record(a, next), msg);
	return err;
}

int project_record_save(struct release_plan *r, int is_deployed, struct errmsg *msg)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct project_record next = is_deployed || !r->stored.meta.id ? r->next : r->stored;

	if (!is_deployed) {
		next.folders = r->stored.folders;
		next.has_own_folder = r->stored.has_own_folder;
	} else if (r->is_one_off && r->stored.meta.id) {
		next = r->stored;
		next.folders = r->next.folders;
	}
	RELEASE_EACH_ROOT(r, x)
	{
		const int is_in_place = x->is_delivered && !projects_version_of(x->source).len;

		if (!x->is_used || !(is_deployed || (is_in_place && !x->adopted)) ||
		    (r->is_one_off && labels_get(&r->folders, x->key)))
			continue;
		past_releases_note_files(r, x, &next);
		note_files(a, x, &next);
		if (is_deployed)
			past_releases_note_sync(r, x, &next);
	}
	drop_unbound_files(r, &next);
	if (is_deployed && !r->is_one_off)
		note_sources(r, &next);
	next.meta = r->stored.meta;
	const int frees_containers = is_deployed && !r->is_one_off && r->has_old_containers;

	if (model_equal(&project_record_table, &next, &r->stored) && !frees_containers)
		return 0;
	const int err = send_record(r, &next, frees_containers ? "&up=1" : "", msg);

	if (err == ERR_STALE && !r->places.count) /* the other command's origin will do */
		return 0;
	if (err == ERR_STALE)
		return errmsg_set(msg, err,
				  "another 'up' has changed project %s meanwhile: run this "
				  "one again",
				  p->name);
	return err < 0 || is_deployed ? err : get_record(p, &r->stored, msg);
}

void project_record_drop(struct project *p)
{
	struct release_plan r = { .project = p };
	struct errmsg ignored = { "" }; /* the record merely stays */

	if (get_record(p, &r.stored, &ignored) < 0 || !r.stored.meta.id ||
	    project_read_volumes(p, &p->stack.volumes, &ignored) < 0)
		return;
	p->service_count = 0;
	derive_folders(&r);
	if (!r.folders.count)
		(void)cli_send(p->cli, "DELETE", path_of_record(p), SLICE(""), &ignored);
}
