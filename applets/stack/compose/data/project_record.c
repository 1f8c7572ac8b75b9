/* Implements project_record.h.
 *
 * Easy to get wrong: a rollback or `stack deploy` may give a service another folder without
 * updating the record. The folders that the services actually use take precedence. */
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/own_checkout.h"
#include "applets/stack/compose/data/past_releases.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/data/volume_owner.h"
#include <assert.h>
#include <string.h>
#include "codec/base64.h"
#include "crypt/sha256.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/model/settings.h"

/* ---- reading ---- */

static bool is_key_of_project(const struct project *p, const char *key)
{
	struct slice rest = slice_of(key);

	return slice_is(slice_cut(&rest, ':'), p->name) &&
	       (project_path_of_key(key) || slice_has_prefix(rest, "/"));
}

/* Returns key -> volume name for the folders that the services use. If services use several folders
 * for one key, the recorded folder wins. */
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
		    (projects_is_own(f->value) || project_volume_find(p, f->value)))
			r->folders = labels_with(a, &r->folders, f->key, f->value);
	}
}

static void describe_checkout(struct release_plan *r)
{
	const struct project *p = r->project;
	struct cli *cli = p->cli;

	r->here = own_checkout_describe(p, &r->checkout);
	r->next.images = (struct strings){ 0 };
	if (!p->edge->has_unpacked_files) {
		if (r->here.computer)
			r->next.computer = r->here.computer;
		r->next.checkout = p->folder;
		r->next.remote = r->checkout.remote ? r->checkout.remote : r->stored.remote;
		r->next.checkouts = own_checkout_add(cli->arena, &r->stored, &r->here);
	}
	struct slice files = slice_of(p->files);
	struct tar_entry e;

	if (p->edge->look(cli->arena, arena_str(cli->arena, slice_cut(&files, ',')), 1, &e, NULL) ==
	    0)
		r->file_mode = e.mode;
}

/* Clears `move`, which the managers write. A record with no other content is treated as absent,
 * since no `up` has stored it. */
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

/* Reads the project's record into *out, and the rest of the managers' answer, such as
 * HasOldContainers, into *plan. */
static int read_record(const struct project *p, struct project_record *out,
		       struct release_plan *plan, struct errmsg *msg)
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
	plan->has_old_containers = json_is_true(json_get(root, "HasOldContainers"));
	for (const struct json *e = json_first(json_get(root, "EnvFileNames")); e; e = json_next(e))
		plan->env_file_names =
			strings_with(a, &plan->env_file_names, arena_str(a, json_string(e)));
	if (model_decode(a, &project_record_table, MODEL_API, root, out, msg) < 0)
		return ERR_INVALID;
	drop_move(out);
	return 0;
}

int project_record_get(const struct project *p, struct project_record *out, struct errmsg *msg)
{
	return read_record(p, out, &(struct release_plan){}, msg);
}

bool project_record_has_other_origin(const struct release_plan *r, const char *name)
{
	const struct project other = { .cli = r->project->cli, .name = name };
	struct errmsg ignored = { "" }; /* after an error, the origin is unknown */
	struct project_record found;

	return project_record_get(&other, &found, &ignored) == 0 &&
	       own_checkout_judge(other.cli->arena, &found, &r->here) == CHECKOUT_OF_OTHER_ORIGIN;
}

/* Returns true for a volume that was created by hand, and was empty when its node last looked. */
static bool may_have_unseen_data(const struct volume_answer *v)
{
	if (*v->node_id || v->users.count)
		return false;
	OBJECTS_EACH(holder_answer, h, &v->holders) {
		if (h->is_empty && !h->is_shared)
			return true;
	}
	return false;
}

static bool is_mounted_by_files(const struct project *p, const struct volume_answer *v)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (project_mounts_volume(d->container, v->stored.name, 0))
			return true;
	}
	return volume_owner_lists_volume(&p->stack.volumes, v->stored.name);
}

/* Reads the project's volumes, and first makes the nodes check empty ones again. A node looks for a
 * volume's first file only once a minute, but that file decides where the project must run. */
static int read_present_volumes(const struct release_plan *r, struct errmsg *msg)
{
	struct project *p = r->project;
	struct arena *a = p->cli->arena;
	bool has_asked = false;

	if (project_read_volumes(p, &p->stack.volumes, msg) < 0)
		return ERR_IO;
	OBJECTS_EACH(volume_answer, v, &p->volumes) {
		if (r->host->is_alone || !may_have_unseen_data(v) || !is_mounted_by_files(p, v))
			continue;
		const char *path = cli_path(a, VOLUME_QUERY_ALL "/%s", v->stored.name);
		const int err = volume_query_measure(p->cli, path, VOLUME_QUERY_MEASURE_MS, msg);

		/* The node may report that the volume has been removed. */
		if (err < 0 && err != ERR_NOT_FOUND)
			return ERR_IO;
		has_asked = true;
	}
	return has_asked ? project_read_volumes(p, &p->stack.volumes, msg) : 0;
}

int project_record_read(struct release_plan *r, struct errmsg *msg)
{
	if (!r->host->is_here && r->options->folders.given &&
	    r->options->folders.value == FOLDERS_CHECKOUT)
		return errmsg_set(msg, ERR_INVALID,
				  "--folders=checkout needs a checkout on the manager: "
				  "run this command on %s",
				  r->host->name);
	if (read_present_volumes(r, msg) < 0 || read_record(r->project, &r->stored, r, msg) < 0)
		return ERR_IO;
	derive_folders(r);
	r->next = r->stored;
	r->next.folders = r->folders;
	describe_checkout(r);
	return 0;
}

int project_record_confirm_checkout(struct release_plan *r, struct errmsg *msg)
{
	const struct project *p = r->project;
	const struct up_options *o = r->options;
	const struct checkout_question q = {
		.step = arena_printf(p->cli->arena, "%s project %s",
				     r->is_one_off ? "running a command in" : "deploying", p->name),
		/* With --folders=keep or checkout, the user has said whose data is meant. */
		.has_yes = o->agrees > 0 || (o->folders.given && o->folders.value != FOLDERS_SWARM),
	};

	/* Do not ask if the project's data folders have moved here: this is its checkout under a
	 * new path. */
	if (r->moved.count)
		return 0;
	/* A preview prints nothing. */
	if (p->is_dry && p->is_quiet)
		return 0;
	const int answer = own_checkout_ask(p, &r->stored, &r->here, q, msg);

	r->is_checkout_confirmed = answer > 0;
	return answer < 0 ? answer : 0;
}

/* ---- writing ---- */

/* Removes from *all the paths inside `path`. With `adds`, it then adds `path`. */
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

/* Replaces the files that the project's record lists inside the bound path with root->noted. */
static void note_files(struct arena *a, const struct bind_root *root, struct project_record *to)
{
	const struct labels old = to->files;
	const struct label *added = root->noted.items, *end = added + root->noted.count;

	to->files =
		(struct labels){ arena_array(a, old.count + root->noted.count, sizeof(*added)), 0 };
	for (const struct label *f = old.items; f < old.items + old.count; f++) {
		while (added < end && strcmp(added->key, f->key) < 0)
			to->files.items[to->files.count++] = *added++;
		if (!project_path_is_within(f->key, root->path))
			to->files.items[to->files.count++] = *f;
	}
	while (added < end)
		to->files.items[to->files.count++] = *added++;
	replace_paths(a, &to->listed, root->path, !root->why_unlisted);
	if (root->source || root->why_unlisted || root->is_confirmed)
		replace_paths(a, &to->unsure, root->path, 0);
	else if (root->is_unsure)
		replace_paths(a, &to->unsure, root->path, 1);
}

/* Drops the files of paths that are no longer bound, if the record has too many files. */
static void drop_unbound_files(const struct release_plan *r, struct project_record *to)
{
	struct arena *a = r->project->cli->arena;
	const struct strings listed = to->listed;

	for (uint32_t i = 0; i < listed.count && to->files.count > RELEASE_FILES_MAX; i++) {
		const struct bind_root *root =
			release_plan_find_root(r, project_path_local(r->project, listed.items[i]));

		if (!root || !root->is_used)
			note_files(a, &(struct bind_root){ listed.items[i], .why_unlisted = "" },
				   to);
	}
}

static bool has_sources_excluded(const struct project *p)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const char *const lists[] = { labels_get(&d->spec->labels, BACKUP_EXCLUDE_LABEL),
					      labels_get(&d->container->labels,
							 BACKUP_EXCLUDE_LABEL) };

		for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++) {
			for (struct slice rest = slice_of(lists[i]); rest.len;) {
				if (slice_is(slice_trim(slice_cut(&rest, ',')), "compose"))
					return true;
			}
		}
	}
	return false;
}

/* Returns the name under which the project's record, and so a backup, stores the compose or env
 * file at `path`. */
static const char *name_of_source(const struct project *p, const char *path)
{
	if (strcmp(path, "/dev/stdin") == 0)
		return "stdin.yaml";
	if (p->folder[1] && host_path_is_within(path, p->folder))
		return path + strlen(p->folder) + 1;
	return arena_printf(p->cli->arena, "outside%s", path);
}

/* Adds the compose and env files to the record. They are sent only if they have changed. */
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

/* Encodes the record as it is stored. Unlike the API's form, this includes the source files. */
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

/* Returns 1, and adopts the record's new version number, if only `compose move` has changed the
 * stored record. */
static int follow_move(struct release_plan *r)
{
	struct project_record now;

	if (project_record_get(r->project, &now, &(struct errmsg){ "" }) < 0)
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

/* Returns the record to store, without this command's files yet. */
static struct project_record begin_next_record(const struct release_plan *r,
					       enum record_moment moment)
{
	/* A project's first record says where it came from, whichever command stores it. */
	struct project_record next = r->stored.meta.id ? r->stored : r->next;

	switch (moment) {
	case RECORD_AFTER_SYNC: /* the services still have their old folders */
		next.folders = r->stored.folders;
		next.has_own_folder = r->stored.has_own_folder;
		break;
	case RECORD_AFTER_RUN:
		next.folders = r->next.folders;
		next.identities = r->next.identities;
		break;
	case RECORD_AFTER_UP:
		next = r->next;
		break;
	}
	if (r->is_checkout_confirmed)
		next.checkouts = r->next.checkouts;
	next.meta = r->stored.meta;
	return next;
}

/* Returns true if, at this moment of the command, tasks already see the release's files in that
 * bound path. */
static bool has_root_arrived(const struct release_plan *r, const struct bind_root *root,
			     enum record_moment moment)
{
	if (!root->is_used || release_plan_is_frozen(r, root->key))
		return false;
	if (moment != RECORD_AFTER_SYNC)
		return true;
	/* Tasks see a path whose name depends on its content, or a folder copied from a checkout,
	 * only after the deploy. */
	if (projects_version_of(root->source).len || root->adopted)
		return false;
	return root->is_synced;
}

static struct project_record make_next_record(const struct release_plan *r,
					      enum record_moment moment)
{
	struct project_record next = begin_next_record(r, moment);

	RELEASE_EACH_ROOT(r, root)
	{
		if (!has_root_arrived(r, root, moment))
			continue;
		past_releases_note_files(r, root, &next);
		note_files(r->project->cli->arena, root, &next);
		if (moment != RECORD_AFTER_SYNC)
			past_releases_note_sync(r, root, &next);
	}
	drop_unbound_files(r, &next);
	if (moment == RECORD_AFTER_UP)
		note_sources(r, &next);
	return next;
}

int project_record_save(struct release_plan *r, enum record_moment moment, struct errmsg *msg)
{
	const struct project *p = r->project;

	assert(moment == RECORD_AFTER_SYNC || r->is_one_off == (moment == RECORD_AFTER_RUN));
	const struct project_record next = make_next_record(r, moment);
	/* Other hosts keep the project's old containers until an `up` has stored the record. */
	const bool frees_containers = moment == RECORD_AFTER_UP && r->has_old_containers;

	if (model_equal(&project_record_table, &next, &r->stored) && !frees_containers)
		return 0;
	const int err = send_record(r, &next, frees_containers ? "&up=1" : "", msg);

	/* If the project binds none of its own paths, the record only says where `up` came from. So
	 * it is no error that another `up` has stored it first. */
	if (err == ERR_STALE && !r->roots.count)
		return 0;
	if (err == ERR_STALE)
		return errmsg_set(msg, err,
				  "another 'up' has changed project %s meanwhile: run this "
				  "one again",
				  p->name);
	if (err < 0)
		return err;
	/* Read the record again: this command writes it once more, and must then send its new
	 * version number. */
	return moment == RECORD_AFTER_SYNC ? project_record_get(p, &r->stored, msg) : 0;
}

void project_record_drop(struct project *p)
{
	struct release_plan r = { .project = p };
	struct errmsg ignored = { "" }; /* after an error, the record is just kept */

	if (project_record_get(p, &r.stored, &ignored) < 0 || !r.stored.meta.id ||
	    project_read_volumes(p, &p->stack.volumes, &ignored) < 0)
		return;
	p->service_count = 0;
	derive_folders(&r);
	if (!r.folders.count)
		(void)cli_send(p->cli, "DELETE", path_of_record(p), SLICE(""), &ignored);
}
