/* Chooses the swarm's own folder for a path of the project. Implements a part of release_plan.h.
 *
 * A path stays where the record has it. A new one goes to the own folder, unless `up` runs in a
 * checkout on a manager, where it has Compose's meaning. Only --folders moves data. */
#include <string.h>
#include "applets/lib/cli/node_volumes.h"
#include "applets/stack/compose/data/own_folder.h"
#include "applets/stack/compose/data/missing_sources.h"
#include "applets/stack/compose/data/past_releases.h"
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/data/release_plan.h"
#include "base/timefmt.h"

/* ---- choosing ---- */

/* What the record has in, or around, a place. */
struct past {
	int is_own;
	int has_own_data; /* in a writable folder */
	const char *own_node; /* the id of the node with the own folder's part, or NULL */
	const struct json *data; /* a volume in a checkout */
	const char *root; /* where that checkout has the place; NULL: its parts lie apart */
	int has_tie;
};

/* Returns where the place is by one of the record's folders, or NULL if that does not tell. */
static const char *infer_root(struct arena *a, const struct bind_root *x, const char *path,
			      const char *name)
{
	if (project_path_is_within(x->path, path))
		return arena_printf(a, "%s%s", name, x->path + strlen(path));
	const char *below = path + strlen(x->path);
	const size_t len = strlen(name) - strlen(below);

	return strlen(name) > strlen(below) && strcmp(name + len, below) == 0 ?
		       arena_str(a, (struct slice){ name, len }) :
		       NULL;
}

static const char *find_own_node(const struct project *p, const char *source)
{
	struct arena *a = p->cli->arena;
	const struct json *v =
		project_volume_find(p, "Name",
				    projects_version_of(source).len ?
					    projects_folder(a, p->name, "/" PROJECTS_RELEASES) :
					    source);

	return v ? json_text(a, v, "NodeID") : NULL;
}

static struct past read_past(const struct release_plan *r, const struct bind_root *x)
{
	const struct project *p = r->project;
	struct past past = { .is_own = projects_is_own(release_plan_locate(r, x->path)) };

	for (const struct label *f = r->folders.items; f < r->folders.items + r->folders.count;
	     f++) {
		const char *path = project_path_of_key(f->key);

		if (!path || !(project_path_is_within(path, x->path) ||
			       project_path_is_within(x->path, path)))
			continue;
		if (projects_is_own(f->value)) {
			past.is_own |= project_path_is_within(path, x->path);
			past.has_own_data |= !projects_version_of(f->value).len;
			past.own_node = find_own_node(p, f->value);
		} else if (persistent_is_tie(f->value)) {
			past.has_tie = 1;
		} else {
			const char *root = infer_root(p->cli->arena, x, path, f->value);

			past.root = !past.data || slice_equal(slice_of(past.root), slice_of(root)) ?
					    root :
					    NULL;
			past.data = project_volume_find(p, "Name", f->value);
		}
	}
	if (!past.data && !past.is_own && project_volume_find(p, "Name", x->local))
		past = (struct past){ .data = project_volume_find(p, "Name", x->local),
				      .root = x->local };
	return past;
}

static int is_asked(const struct release_plan *r, enum folders_choice choice)
{
	return r->options->folders.given && r->options->folders.value == choice;
}

static int wants_own_folder(const struct release_plan *r, const struct bind_root *x,
			    const struct past *past)
{
	if (is_asked(r, FOLDERS_CHECKOUT) || is_asked(r, FOLDERS_SWARM))
		return is_asked(r, FOLDERS_SWARM);
	if (past->is_own)
		return 1;
	if (past->data || x->is_tied)
		return 0;
	if (past->has_tie && !x->is_written) /* it has no data to lose */
		return !r->host->is_here && !r->is_one_off &&
		       release_files_find_change(r, x, x->path);
	return !r->host->is_here || r->stored.has_own_folder;
}

/* Returns 1 if a checkout has had the place's file, and now lacks it or has a folder there. */
static int is_file_gone(const struct bind_root *x, const struct past *past)
{
	return x->is_file && x->files.count &&
	       slice_is(json_string(json_get(past->data, "Name")), past->root) &&
	       (!json_get(past->data, "File") ||
		slice_is(json_string(json_get(past->data, "State")), "lost"));
}

static int choose_data_to_adopt(const struct release_plan *r, struct bind_root *x,
				const struct past *past, struct errmsg *msg)
{
	struct arena *a = r->project->cli->arena;

	if (past->data && (!past->root || past->is_own))
		return errmsg_set(
			msg, ERR_UNSUPPORTED,
			"%s: the data of %s lies in several folders: bring it into one, or use "
			"'swarmbox volume export' and 'import'",
			x->bind->place, x->path);
	if (past->data) {
		x->adopted = is_file_gone(x, past) ? NULL : past->root;
		x->node_id = json_text(a, past->data, "NodeID");
	} else if (!past->is_own && r->host->is_here && release_files_find_data(r, x, 0)) {
		x->adopted = x->local;
		x->node_id = r->host->node_id;
	}
	return 0;
}

static int is_folder_empty(struct arena *a, const struct json *v)
{
	return json_is_true(json_get(node_volumes_holder(v, json_text(a, v, "NodeID")), "Empty"));
}

/* The checkout may lack a file of data, so the swarm knows best what a place is. */
static int choose_kind(const struct release_plan *r, struct bind_root *x, struct errmsg *msg)
{
	const struct project *p = r->project;
	const char *was = x->adopted ? x->adopted : labels_get(&r->folders, x->key);
	const char *digest = labels_get(&r->stored.files, x->path);
	const int was_file = projects_version_of(was).len ?
				     !digest || release_is_file(digest) :
				     was && json_get(project_volume_find(p, "Name", was), "File");
	struct tar_entry e;

	if (!(x->adopted || projects_is_own(was)) || !x->is_written || was_file == x->is_file)
		return 0;
	if (p->edge->look(p->cli->arena, x->local, 1, &e, NULL) < 0) {
		x->is_file = was_file;
		return 0;
	}
	if (!projects_version_of(was).len &&
	    (!project_volume_find(p, "Name", was) ||
	     (x->is_file && !x->adopted &&
	      is_folder_empty(p->cli->arena, project_volume_find(p, "Name", was)))))
		return 0;
	return errmsg_set(msg, ERR_EXISTS,
			  "%s: %s is a %s here, but a %s in the swarm, and tasks may have written "
			  "to that: give the new one another name",
			  x->bind->place, x->path, was_file ? "folder" : "file",
			  was_file ? "file" : "folder");
}

static void choose_source(const struct release_plan *r, struct bind_root *x,
			  const struct past *past)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const char *last = x->other_version ? x->other_version : labels_get(&r->folders, x->key);
	const int was_version = projects_version_of(last).len > 0;
	const int has_data = x->is_written || x->adopted || past->has_own_data;

	if (has_data && !x->is_file) {
		x->source = projects_folder(
			a, p->name, arena_printf(a, "/" PROJECTS_WRITTEN "%s", x->path + 1));
		x->volume = x->source;
		return;
	}
	x->volume = projects_folder(a, p->name, "/" PROJECTS_RELEASES);
	x->source = arena_printf(a, "%s/%s/%s", x->volume, release_version(a, x->path, &x->files),
				 x->path[1] ? strrchr(x->path, '/') + 1 : PROJECTS_WRITTEN);
	if (was_version && (r->is_one_off || (x->is_written && !x->files.count)))
		x->source = last; /* a file that git no longer tracks is data now */
}

static int check_place_pointers(const struct release_plan *r, const struct bind_root *x,
				struct errmsg *msg)
{
	for (uint32_t i = 0; i < x->pointers.count; i++) {
		const char *path = x->pointers.items[i];
		const char *had = labels_get(&r->stored.files, path);
		const int is_same = release_is_same(had, labels_get(&x->files, path));
		const enum pointer_past past = is_same ? POINTER_IS_SAME : POINTER_REPLACES;

		if (release_files_judge_pointer(r->project->cli, path, had ? past : POINTER_IS_NEW,
						strings_have(&x->bound, path), msg) < 0)
			return errmsg_prefix(msg, ERR_INVALID, "%s", x->bind->place);
	}
	return 0;
}

static int check_own_place(const struct release_plan *r, const struct bind_root *x,
			   struct errmsg *msg)
{
	const struct project *p = r->project;
	const struct json *v = project_volume_find(p, "Name", x->volume);
	struct tar_entry e;

	if (x->why_unsent)
		return errmsg_set(msg, ERR_INVALID, "%s: %s", x->bind->place, x->why_unsent);
	if (check_place_pointers(r, x, msg) < 0)
		return ERR_INVALID;
	if (x->missing && !(r->is_one_off && labels_get(&r->folders, x->key)))
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "%s: %s does not exist, and tasks would %s: create it",
				  x->bind->place, x->missing,
				  x->is_written ? "lose its files" : "get an empty folder");
	if (x->is_tied)
		return errmsg_set(
			msg, ERR_UNSUPPORTED,
			"%s: a service that is global, or not kept with its data, cannot use the "
			"swarm's folder for %s: use a named volume, or --folders=checkout on "
			"its host",
			x->bind->place, x->path);
	if (!persistent_path(x->source))
		return errmsg_set(msg, ERR_LIMIT,
				  "%s: the path is too long for the swarm's folder, or "
				  "has special characters: rename it",
				  x->bind->place);
	if (!v && !x->bind->may_create && p->edge->look(p->cli->arena, x->local, 1, &e, NULL) < 0)
		return missing_sources_refuse(x->bind, x->local, msg);
	return 0;
}

static void tell_of_place(const struct release_plan *r, const struct bind_root *x)
{
	struct cli *cli = r->project->cli;
	const char *change = r->is_one_off ? release_files_find_change(r, x, x->path) : NULL;
	const int is_told = labels_get(&r->folders, x->key) &&
			    slice_is(slice_of(r->stored.checkout), r->next.checkout);
	/* Beside a release's files, the user may have forgotten to add a new one. */
	const int64_t since_s = is_told ? r->stored.meta.updated_at / SECOND_NS + 1 : 0;
	const char *data = x->adopted || (is_told && !x->files.count) ?
				   NULL :
				   release_files_find_data(r, x, since_s);

	if (change)
		cli_printf(cli, CLI_ERR,
			   "warning: %s has changed, but 'run' uses the files of the last 'up'\n",
			   change);
	if (data && x->is_file)
		cli_printf(cli, CLI_ERR,
			   "%s is data, so it is not sent, and begins empty: add it to git or "
			   "mount it :ro\n",
			   data);
	else if (data)
		cli_printf(cli, CLI_ERR,
			   "%s is data, like all in %s that git does not track, so it is not sent: "
			   "add it to git, or use 'swarmbox volume import'\n",
			   data, x->path);
}

/* binds.c knows a folder by its key. A wider or narrower bind has another one, and would get this
 * checkout's folder. */
static int check_changed_bind(const struct release_plan *r, const struct bind_root *x,
			      const struct past *past, struct errmsg *msg)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct tar_entry e;

	if (!past->root || labels_get(&r->folders, x->key) || !r->host->is_here ||
	    is_asked(r, FOLDERS_CHECKOUT) || strcmp(past->root, x->local) == 0 ||
	    p->edge->look(a, json_text(a, past->data, "Name"), 1, &e, NULL) < 0 ||
	    strcmp(p->edge->resolve(a, past->root), p->edge->resolve(a, x->local)) == 0)
		return 0;
	return errmsg_set(
		msg, ERR_EXISTS,
		"%s: the project has the data of %s in %.150s: run 'up' in that checkout, "
		"or add --folders=swarm or --folders=checkout",
		x->bind->place, x->path, past->root);
}

/* v: its volume, or NULL. */
static void read_tracked(const struct release_plan *r, struct bind_root *x, const struct json *v)
{
	struct arena *a = r->project->cli->arena;
	const struct json *h = node_volumes_holder(v, x->node_id);

	if (r->is_one_off || !slice_is(json_string(json_get(h, "NodeState")), "ready"))
		return;
	x->is_off_record = json_is_true(json_get(h, "HasChangedFiles"));
	for (const struct json *e = json_first(json_get(h, "Tracked")); e; e = json_next(e)) {
		const char *version = arena_str(a, json_string(e));

		x->tracked = strings_with(a, &x->tracked, version);
		x->is_off_record |= strcmp(version, tracked_version(a, tracked_bind(a, version),
								    &r->stored.files)) != 0;
	}
}

static int choose_place(struct release_plan *r, struct bind_root *x, struct errmsg *msg)
{
	const struct project *p = r->project;
	const struct past past = read_past(r, x);

	if (!wants_own_folder(r, x, &past))
		return check_changed_bind(r, x, &past, msg);
	if (is_asked(r, FOLDERS_SWARM) && choose_data_to_adopt(r, x, &past, msg) < 0)
		return ERR_INVALID;
	if (choose_kind(r, x, msg) < 0)
		return ERR_INVALID;
	choose_source(r, x, &past);
	if (check_own_place(r, x, msg) < 0)
		return ERR_INVALID;
	const struct json *v = project_volume_find(p, "Name", x->volume);

	x->is_new = !v;
	if (!x->adopted && x->is_written && !labels_get(&r->folders, x->key))
		x->node_id = past.own_node; /* it takes data over from there */
	if (v && x->node_id && strcmp(x->node_id, json_text(p->cli->arena, v, "NodeID")) != 0)
		return errmsg_set(msg, ERR_EXISTS,
				  "%s: the data of %s is on another host than %s: first bring "
				  "the folder that has it now to %s, with 'swarmbox volume move'",
				  x->bind->place, x->path, x->volume,
				  json_text(p->cli->arena, v, "Host"));
	if (v)
		x->node_id = json_text(p->cli->arena, v, "NodeID");
	read_tracked(r, x, v);
	tell_of_place(r, x);
	release_plan_note(r, x->key, x->source);
	return 0;
}

int own_folder_choose(struct release_plan *r, struct errmsg *msg)
{
	int has_checkout = 0, has_own = 0;

	release_plan_list_roots(r);
	release_files_list(r);
	RELEASE_EACH_ROOT(r, x)
	{
		if (x->is_used && choose_place(r, x, msg) < 0)
			return ERR_INVALID;
		x->is_replaced = x->is_used && past_releases_is_replaced(r, x);
		has_own |= x->source != NULL;
		has_checkout |= x->is_used && !x->source;
	}
	r->next.has_own_folder |= is_asked(r, FOLDERS_SWARM) || (has_own && !has_checkout);
	r->next.has_own_folder &= !is_asked(r, FOLDERS_CHECKOUT);
	return 0;
}

const char *own_folder_list_versions(const struct release_plan *r)
{
	enum {
		LINES_MAX = 3000
	}; /* fits a query; for further folders, the services' labels tell */
	struct arena *a = r->project->cli->arena;
	const char *lines = "";

	if (r->is_one_off)
		return NULL;
	RELEASE_EACH_ROOT(r, x)
	{
		if (tracked_path(a, x->source) && (x->files.count || x->tracked.count) &&
		    strlen(lines) + strlen(x->path) < LINES_MAX)
			lines = arena_printf(a, "%s%s\n", lines,
					     tracked_version(a, x->path, &x->files));
	}
	return *lines ? lines : NULL;
}

/* ---- in a member ---- */

/* A changed file replaces the tasks, as it does in a read-only bind. */
static void label_files(const struct release_plan *r, const struct bind_root *x,
			struct declared_service *m, const char *path)
{
	struct arena *a = r->project->cli->arena;
	const int is_recorded = r->is_one_off && labels_get(&r->folders, x->key);
	const struct labels files =
		release_files_within(a, is_recorded ? &r->stored.files : &x->files, path);
	const char *before = labels_get(&m->container->labels, PROJECTS_FILES_LABEL);
	const char *entry = tracked_version(a, path, &files);
	const char *had = m->stored ?
				  labels_get(&m->stored->spec.task_template.container_spec->labels,
					     PROJECTS_FILES_LABEL) :
				  NULL;

	if (!files.count)
		return;
	m->container->labels =
		labels_with(a, &m->container->labels, PROJECTS_FILES_LABEL,
			    before ? arena_printf(a, "%s,%s", before, entry) : entry);
	/* A rollback has restored the label, but not the files; or a restore the reverse. */
	if (!r->is_one_off && had && strstr(had, entry) &&
	    ((release_files_find_change(r, x, path) && !strings_have(&x->tracked, entry)) ||
	     (x->is_replaced && x->is_outdated)))
		m->spec->task_template.force_update = 1;
}

void own_folder_mount(const struct release_plan *r, const struct bind_root *x,
		      struct declared_service *m, struct mount *bind)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const int is_version = projects_version_of(x->source).len > 0;

	if (!is_version)
		label_files(r, x, m, project_path_of_key(project_path_key(p, bind->source)));
	bind->source = arena_printf(a, "%s%s", x->source, bind->source + strlen(x->local));
	persistent_add_folder(a, m->container, x->volume,
			      is_version ? arena_printf(a, "%s:." PROJECTS_RELEASES, p->name) :
					   x->key);
}
