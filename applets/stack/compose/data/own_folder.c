/* Implements own_folder.h. */
#include <assert.h>
#include <string.h>
#include "applets/stack/compose/data/own_folder.h"
#include "applets/stack/compose/data/missing_sources.h"
#include "applets/stack/compose/data/left_edits.h"
#include "applets/stack/compose/data/past_releases.h"
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/data/untracked_content.h"

/* What the project's record says about the paths inside or around a bind root, which is an
 * outermost bound path of the project. */
struct past {
	int is_own;
	/* the project's folder on the hosts has a writable folder with data for this path */
	int has_own_data;
	/* id of the node that has this path in the project's folder on the hosts, or NULL */
	const char *own_node;
	/* the volume with this path's data, if that data is in a checkout; or NULL */
	const struct volume_answer *data;
	/* the bound path in the checkout that has its data; NULL if the data is in several
	 * places */
	const char *in_checkout;
	int has_tie;
};

/* Returns the host path of the bound path `root`, derived from a recorded folder inside or around
 * it. That folder is `path` in the project, and `name` on the host. Returns NULL if the host path
 * cannot be derived. */
static const char *infer_root(struct arena *a, const struct bind_root *root, const char *path,
			      const char *name)
{
	if (project_path_is_within(root->path, path))
		return arena_printf(a, "%s%s", name, root->path + strlen(path));
	const char *below = path + strlen(root->path);
	const size_t len = strlen(name) - strlen(below);

	return strlen(name) > strlen(below) && strcmp(name + len, below) == 0 ?
		       arena_str(a, (struct slice){ name, len }) :
		       NULL;
}

static const char *find_own_node(const struct project *p, const char *source)
{
	struct arena *a = p->cli->arena;
	const struct volume_answer *v =
		project_volume_find(p, projects_version_of(source).len ?
					       projects_folder(a, p->name, "/" PROJECTS_RELEASES) :
					       source);

	return v ? v->node_id : NULL;
}

static struct past read_past(const struct release_plan *r, const struct bind_root *root)
{
	const struct project *p = r->project;
	struct past past = { .is_own = projects_is_own(release_plan_locate(r, root->path)) };

	for (const struct label *f = r->folders.items; f < r->folders.items + r->folders.count;
	     f++) {
		const char *path = project_path_of_key(f->key);

		if (!path || !(project_path_is_within(path, root->path) ||
			       project_path_is_within(root->path, path)))
			continue;
		if (projects_is_own(f->value)) {
			past.is_own |= project_path_is_within(path, root->path);
			past.has_own_data |= !projects_version_of(f->value).len;
			past.own_node = find_own_node(p, f->value);
		} else if (persistent_is_tie(f->value)) {
			past.has_tie = 1;
		} else {
			const char *inferred = infer_root(p->cli->arena, root, path, f->value);

			past.in_checkout = !past.data || slice_equal(slice_of(past.in_checkout),
								     slice_of(inferred)) ?
						   inferred :
						   NULL;
			past.data = project_volume_find(p, f->value);
		}
	}
	if (!past.data && !past.is_own && project_volume_find(p, root->local))
		past = (struct past){ .data = project_volume_find(p, root->local),
				      .in_checkout = root->local };
	return past;
}

static bool is_asked(const struct release_plan *r, enum folders_choice choice)
{
	return r->options->folders.given && r->options->folders.value == choice;
}

enum location { LOCATION_CHECKOUT, LOCATION_OWN_FOLDER };

static enum location choose_location(const struct release_plan *r, const struct bind_root *root,
				     const struct past *past)
{
	if (is_asked(r, FOLDERS_CHECKOUT))
		return LOCATION_CHECKOUT;
	if (is_asked(r, FOLDERS_SWARM))
		return LOCATION_OWN_FOLDER;
	/* Without the option, data stays where it is. */
	if (past->is_own)
		return LOCATION_OWN_FOLDER;
	if (past->data)
		return LOCATION_CHECKOUT;
	if (root->needs_checkout)
		return LOCATION_CHECKOUT;
	/* A path that tasks only read has no data to lose. It moves to the project's folder on the
	 * hosts with the first change from another computer, because `up` never writes into a
	 * checkout. */
	if (past->has_tie && !root->is_written) {
		if (r->host->is_here || r->is_one_off)
			return LOCATION_CHECKOUT;
		return release_files_find_change(r, root, root->path) ? LOCATION_OWN_FOLDER :
									LOCATION_CHECKOUT;
	}
	/* The path is new. No node can mount a checkout on another computer. */
	if (!r->host->is_here)
		return LOCATION_OWN_FOLDER;
	/* On a manager, use the checkout as Compose does, unless the project has switched to its
	 * folder under /var/lib/swarmbox-projects. */
	return r->stored.has_own_folder ? LOCATION_OWN_FOLDER : LOCATION_CHECKOUT;
}

/* Returns true if the bound path is a single file, and the checkout that used to have it now lacks
 * it or has a folder there. */
static bool is_file_gone(const struct bind_root *root, const struct past *past)
{
	if (!root->is_file || !root->files.count)
		return false;
	if (!slice_is(slice_of(past->data->stored.name), past->in_checkout))
		return false;
	return !past->data->is_file || past->data->state == VOLUME_STATE_LOST;
}

/* For --folders=swarm: finds the data to copy into the project's folder on the hosts. This is the
 * data of the folder in the project's record, or else this checkout's. */
static int choose_data_to_adopt(const struct release_plan *r, struct bind_root *root,
				const struct past *past, struct errmsg *msg)
{
	if (past->data && (!past->in_checkout || past->is_own))
		return errmsg_set(
			msg, ERR_UNSUPPORTED,
			"%s: the data of %s is in several folders: move it into one, or use "
			"'swarmbox volume export' and 'import'",
			root->bind->place, root->path);
	if (past->data) {
		root->adopted = is_file_gone(root, past) ? NULL : past->in_checkout;
		root->node_id = past->data->node_id;
		return left_edits_check_adoption(r, root, msg);
	}
	if (!past->is_own && r->host->is_here && release_files_find_data(r, root, 0)) {
		root->adopted = root->local;
		root->node_id = r->host->node_id;
	}
	return 0;
}

static bool is_folder_empty(const struct volume_answer *v)
{
	const struct holder_answer *home = volume_answer_holder(v, v->node_id);

	return home && home->is_empty;
}

/* Returns true if tasks may have written to the swarm's data at `was`, the host path at which the
 * bind was stored so far. */
static bool may_have_writes(const struct project *p, const struct bind_root *root, const char *was)
{
	const struct volume_answer *v = project_volume_find(p, was);

	/* The nodes do not report writes to one stored version of a file, so assume that there were
	 * some. */
	if (projects_version_of(was).len)
		return true;
	if (!v)
		return false;
	/* A file may replace the empty folder that `up` has made for its missing source. */
	return !(root->is_file && !root->adopted && is_folder_empty(v));
}

/* Decides whether a writable bound path is a file or a folder, if the checkout and the swarm
 * disagree. */
static int choose_kind(const struct release_plan *r, struct bind_root *root, struct errmsg *msg)
{
	const struct project *p = r->project;
	const char *was = root->adopted ? root->adopted : labels_get(&r->folders, root->key);
	const char *digest = labels_get(&r->stored.files, root->path);
	struct tar_entry e;

	if (!root->is_written)
		return 0;
	/* There is no conflict if the path starts without existing data. */
	if (!root->adopted && !projects_is_own(was))
		return 0;
	const struct volume_answer *v = project_volume_find(p, was);
	const bool was_file =
		projects_version_of(was).len ? !digest || release_is_file(digest) : v && v->is_file;

	if (was_file == root->is_file)
		return 0;
	/* A checkout may lack a data file, so the swarm's information decides. */
	if (p->edge->look(p->cli->arena, root->local, 1, &e, nullptr) < 0) {
		root->is_file = was_file;
		return 0;
	}
	if (!may_have_writes(p, root, was))
		return 0;
	return errmsg_set(msg, ERR_EXISTS,
			  "%s: %s is a %s here, but a %s in the swarm, and tasks may have written "
			  "to that: give the new one another name",
			  root->bind->place, root->path, was_file ? "folder" : "file",
			  was_file ? "file" : "folder");
}

/* Sets root->source and root->volume: where the bound path is stored in the project's folder on the
 * hosts. */
static void choose_source(const struct release_plan *r, struct bind_root *root,
			  const struct past *past)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const char *last =
		root->other_version ? root->other_version : labels_get(&r->folders, root->key);
	const int was_version = projects_version_of(last).len > 0;
	const int has_data = root->is_written || root->adopted || past->has_own_data;

	/* A folder with data keeps one path permanently. */
	if (has_data && !root->is_file) {
		root->source = projects_folder(
			a, p->name, arena_printf(a, "/" PROJECTS_WRITTEN "%s", root->path + 1));
		root->volume = root->source;
		return;
	}
	/* Anything else is stored as a version, whose path is derived from its content. */
	root->volume = projects_folder(a, p->name, "/" PROJECTS_RELEASES);
	root->source = arena_printf(
		a, "%s/%s/%s", root->volume, release_version(a, root->path, &root->files),
		root->path[1] ? strrchr(root->path, '/') + 1 : PROJECTS_WRITTEN);
	if (!was_version)
		return;
	/* `run` uses the files of the last `up`. */
	if (r->is_one_off)
		root->source = last;
	/* A file that git no longer tracks is data now, so it keeps its stored path. */
	if (root->is_written && !root->files.count)
		root->source = last;
}

static int check_root_pointers(const struct release_plan *r, const struct bind_root *root,
			       struct errmsg *msg)
{
	for (uint32_t i = 0; i < root->pointers.count; i++) {
		const char *path = root->pointers.items[i];
		const char *had = labels_get(&r->stored.files, path);
		const int is_same = release_is_same(had, labels_get(&root->files, path));
		const enum pointer_past past = is_same ? POINTER_IS_SAME : POINTER_REPLACES;

		if (release_files_judge_pointer(r->project->cli, path, had ? past : POINTER_IS_NEW,
						strings_have(&root->bound, path), msg) < 0)
			return errmsg_prefix(msg, ERR_INVALID, "%s", root->bind->place);
	}
	return 0;
}

static int check_own_root(const struct release_plan *r, const struct bind_root *root,
			  struct errmsg *msg)
{
	const struct project *p = r->project;
	const struct volume_answer *v = project_volume_find(p, root->volume);
	struct tar_entry e;

	if (root->why_unsent)
		return errmsg_set(msg, ERR_INVALID, "%s: %s", root->bind->place, root->why_unsent);
	if (check_root_pointers(r, root, msg) < 0)
		return ERR_INVALID;
	if (root->missing && !release_plan_is_frozen(r, root->key))
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "%s: %s does not exist, and tasks would %s: create it",
				  root->bind->place, root->missing,
				  root->is_written ? "lose its files" : "get an empty folder");
	if (root->needs_checkout)
		return errmsg_set(
			msg, ERR_UNSUPPORTED,
			"%s: a service that is global, or that is not pinned to its data, cannot "
			"use the swarm's folder for %s: use a named volume, or --folders=checkout "
			"on its host",
			root->bind->place, root->path);
	if (!persistent_path(root->source))
		return errmsg_set(msg, ERR_LIMIT,
				  "%s: the path is too long for the swarm's folder, or "
				  "has special characters: rename it",
				  root->bind->place);
	if (!v && !root->bind->may_create &&
	    p->edge->look(p->cli->arena, root->local, 1, &e, NULL) < 0)
		return missing_sources_refuse(root->bind, root->local, msg);
	return 0;
}

static void warn_of_unreleased_change(const struct release_plan *r, const struct bind_root *root)
{
	struct cli *cli = r->project->cli;
	const char *change = r->is_one_off ? release_files_find_change(r, root, root->path) : NULL;

	if (change)
		cli_printf(cli, CLI_ERR,
			   "warning: %s has changed, but 'run' uses the files of the last 'up'\n",
			   change);
}

/* Refuses a widened or narrowed bind whose data is in another checkout. binds.c finds a folder by
 * its key, which changes with the bind, so the service would get this checkout's folder instead. */
static int check_changed_bind(const struct release_plan *r, const struct bind_root *root,
			      const struct past *past, struct errmsg *msg)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct tar_entry e;

	/* Nothing to refuse if the project's record has no data for this path in a checkout, or has
	 * it under exactly this bind's key. */
	if (!past->in_checkout || labels_get(&r->folders, root->key))
		return 0;
	/* From another computer, no checkout is used anyway. */
	if (!r->host->is_here)
		return 0;
	if (is_asked(r, FOLDERS_CHECKOUT))
		return 0;
	if (strcmp(past->in_checkout, root->local) == 0)
		return 0;
	/* The other checkout is gone, or is this one under another name. */
	if (!past->data || p->edge->look(a, past->data->stored.name, 1, &e, nullptr) < 0)
		return 0;
	if (strcmp(p->edge->resolve(a, past->in_checkout), p->edge->resolve(a, root->local)) == 0)
		return 0;
	return errmsg_set(
		msg, ERR_EXISTS,
		"%s: the project has the data of %s in %.150s: run 'up' in that checkout, "
		"or add --folders=swarm or --folders=checkout",
		root->bind->place, root->path, past->in_checkout);
}

/* Sets root->tracked to the versions of the release's files that the node reports for the bound
 * folder. Sets root->is_off_record if they differ from the project's record. v is the folder's
 * volume, or NULL. */
static void read_tracked(const struct release_plan *r, struct bind_root *root,
			 const struct volume_answer *v)
{
	struct arena *a = r->project->cli->arena;
	const struct holder_answer *h = volume_answer_holder(v, root->node_id);

	if (r->is_one_off || !h || h->node_state != HOLDER_NODE_READY)
		return;
	root->is_off_record = h->has_changed_files && *h->has_changed_files;
	for (uint32_t i = 0; i < h->tracked.count; i++) {
		const char *version = h->tracked.items[i];

		root->tracked = strings_with(a, &root->tracked, version);
		root->is_off_record |= strcmp(version, tracked_version(a, tracked_bind(a, version),
								       &r->stored.files)) != 0;
	}
}

/* Sets the node that stores a bound path in the project's folder on the hosts, if existing data
 * determines one. v is the path's volume, or NULL. */
static int choose_node(const struct release_plan *r, struct bind_root *root,
		       const struct past *past, const struct volume_answer *v, struct errmsg *msg)
{
	/* A newly bound writable path takes over the data of the overlapping paths that were bound
	 * before, so it goes to their node. */
	if (!root->adopted && root->is_written && !labels_get(&r->folders, root->key))
		root->node_id = past->own_node;
	if (!v)
		return 0;
	if (root->node_id && strcmp(root->node_id, v->node_id) != 0)
		return errmsg_set(msg, ERR_EXISTS,
				  "%s: the data of %s is on another host than %s: first bring "
				  "the folder that has it now to %s, with 'swarmbox volume move'",
				  root->bind->place, root->path, root->volume, v->host);
	root->node_id = v->node_id;
	return 0;
}

static int put_in_own_folder(struct release_plan *r, struct bind_root *root,
			     const struct past *past, struct errmsg *msg)
{
	assert(root->is_used && !root->source);
	if (is_asked(r, FOLDERS_SWARM) && choose_data_to_adopt(r, root, past, msg) < 0)
		return ERR_INVALID;
	if (choose_kind(r, root, msg) < 0)
		return ERR_INVALID;
	choose_source(r, root, past);
	assert(root->source && root->volume);
	if (check_own_root(r, root, msg) < 0)
		return ERR_INVALID;
	const struct volume_answer *v = project_volume_find(r->project, root->volume);

	root->is_new = !v;
	if (choose_node(r, root, past, v, msg) < 0)
		return ERR_EXISTS;
	read_tracked(r, root, v);
	warn_of_unreleased_change(r, root);
	root->untracked = untracked_content_find(r, root);
	release_plan_note(r, root->key, root->source);
	return 0;
}

static int choose_root(struct release_plan *r, struct bind_root *root, struct errmsg *msg)
{
	const struct past past = read_past(r, root);

	if (choose_location(r, root, &past) == LOCATION_OWN_FOLDER)
		return put_in_own_folder(r, root, &past, msg);
	return check_changed_bind(r, root, &past, msg);
}

int own_folder_choose(struct release_plan *r, struct errmsg *msg)
{
	int has_checkout = 0, has_own = 0;

	release_plan_list_roots(r);
	release_files_list(r);
	RELEASE_EACH_ROOT(r, root)
	{
		if (root->is_used && choose_root(r, root, msg) < 0)
			return ERR_INVALID;
		root->is_replaced = root->is_used && past_releases_is_replaced(r, root);
		has_own |= root->source != NULL;
		has_checkout |= root->is_used && !root->source;
	}
	/* Record whether new bound paths go to the project's folder on the hosts, or stay in the
	 * checkout. A project that has paths in both places keeps its earlier choice. */
	r->next.has_own_folder |= is_asked(r, FOLDERS_SWARM) || (has_own && !has_checkout);
	r->next.has_own_folder &= !is_asked(r, FOLDERS_CHECKOUT);
	return 0;
}

const char *own_folder_list_versions(const struct release_plan *r)
{
	enum {
		LINES_MAX = 3000
	}; /* fits into a query string; further folders rely on the services' labels */
	struct arena *a = r->project->cli->arena;
	const char *lines = "";

	if (r->is_one_off)
		return NULL;
	RELEASE_EACH_ROOT(r, root)
	{
		if (tracked_path(a, root->source) && (root->files.count || root->tracked.count) &&
		    strlen(lines) + strlen(root->path) < LINES_MAX)
			lines = arena_printf(a, "%s%s\n", lines,
					     tracked_version(a, root->path, &root->files));
	}
	return *lines ? lines : NULL;
}

/* ---- in a service ---- */

/* Labels the container with the version of the bind's files, so that a changed file replaces the
 * tasks, as it does in a read-only bind. */
static void label_files(const struct release_plan *r, const struct bind_root *root,
			struct declared_service *d, const char *path)
{
	struct arena *a = r->project->cli->arena;
	const bool is_recorded = release_plan_is_frozen(r, root->key);
	const struct labels files =
		release_files_within(a, is_recorded ? &r->stored.files : &root->files, path);
	const char *before = labels_get(&d->container->labels, PROJECTS_FILES_LABEL);
	const char *entry = tracked_version(a, path, &files);
	const char *had = d->stored ?
				  labels_get(&d->stored->spec.task_template.container_spec->labels,
					     PROJECTS_FILES_LABEL) :
				  NULL;

	if (!files.count)
		return;
	d->container->labels =
		labels_with(a, &d->container->labels, PROJECTS_FILES_LABEL,
			    before ? arena_printf(a, "%s,%s", before, entry) : entry);
	/* A changed label replaces the tasks anyway; an unchanged one may need force_update. */
	if (r->is_one_off || !had || !strstr(had, entry))
		return;
	/* Force an update if a rollback has restored the label, but not the files. */
	if (release_files_find_change(r, root, path) && !strings_have(&root->tracked, entry))
		d->spec->task_template.force_update = 1;
	/* Force an update if a restore has brought back older files, but not the older label. */
	if (root->is_replaced && root->is_outdated)
		d->spec->task_template.force_update = 1;
}

void own_folder_mount(const struct release_plan *r, const struct bind_root *root,
		      struct declared_service *d, struct mount *bind)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const int is_version = projects_version_of(root->source).len > 0;

	if (!is_version)
		label_files(r, root, d, project_path_of_key(project_path_key(p, bind->source)));
	bind->source = arena_printf(a, "%s%s", root->source, bind->source + strlen(root->local));
	persistent_add_folder(a, d->container, root->volume,
			      is_version ? arena_printf(a, "%s:." PROJECTS_RELEASES, p->name) :
					   root->key);
}
