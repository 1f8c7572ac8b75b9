/* Implements binds.h.
 *
 * Easy to get wrong: a bind's source changes while it is prepared, from the path in this checkout
 * to the path where the data is. */
#include "applets/stack/compose/data/binds.h"
#include "applets/stack/compose/data/bind_checks.h"
#include "applets/stack/compose/data/bind_origin.h"
#include "applets/stack/compose/data/checkout_choice.h"
#include "applets/stack/compose/data/checkout_labels.h"
#include "applets/stack/compose/data/missing_sources.h"
#include "applets/stack/compose/data/node_constraint.h"
#include "applets/stack/compose/data/own_folder.h"
#include <assert.h>
#include <string.h>
#include "applets/lib/model/settings.h"

/* ---- paths of each node ---- */

static bool is_global_service(const struct declared_service *d)
{
	return d->spec->mode.global || d->spec->mode.global_job;
}

/* Returns true if each node uses its own file or folder at the bind's path, so that the bind does
 * not restrict where the service runs. */
static bool is_of_each_node(const struct bind_walk *w, const struct declared_service *d,
			    const struct stack_bind *b)
{
	const struct project *p = w->project;
	const char *path = project_bind_mount(d, b)->source;
	struct tar_entry e;

	/* A path in the project, or with a leading . or ~, refers to the files of one host. */
	if (b->is_users)
		return false;
	if (host_path_is_of_system(path))
		return true;
	/* The label swarmbox.volume.keep=false says that binds must not keep the service on one
	 * host. */
	if (persistent_is_declined(d->container))
		return true;
	if (is_global_service(d))
		return true;
	/* If the compose file sets the placement, the bind refers to each chosen node's own path,
	 * unless a label asks to keep the data, or the project has had data there. */
	if (d->details->is_placed)
		return !settings_of_container(d->container).keeps_data &&
		       !project_volume_find_key(
			       p, arena_printf(p->cli->arena, "%s:%s", p->name, path));
	/* Any other path is each node's own only if it is a file in a folder that a reboot empties,
	 * other than /tmp. An example is a daemon's socket. */
	if (!host_path_is_volatile(path) || host_path_is_within(path, "/tmp"))
		return false;
	return p->edge->look(p->cli->arena, path, 1, &e, nullptr) == 0 && e.kind != TAR_FOLDER;
}

/* ---- persistent, or a tie ---- */

/* Returns true if tasks keep data in the bind. All binds inside such a bind are persistent. */
static bool holds_data(const struct bind_walk *w, const struct declared_service *d,
		       const struct stack_bind *b)
{
	const struct mount *bind = project_bind_mount(d, b);

	if (bind->read_only)
		return false;
	/* A bind of `run -v` exists for one command only, so it must not turn a path into one of
	 * the project's data folders. */
	if (b->is_passing)
		return false;
	if (is_of_each_node(w, d, b))
		return false;
	/* A boot may empty a path such as /run/shop. */
	return b->is_users || !host_path_is_volatile(bind->source);
}

/* Returns true if `path` is not really inside `folder` because of a symbolic link, either on this
 * computer or on the project's host. */
static bool lies_apart(const struct bind_walk *w, const char *path, const char *folder)
{
	const char *key = project_path_key(w->project, path),
		   *outer_key = project_path_key(w->project, folder);
	const char *inner = key ? labels_get(&w->release->folders, key) : NULL;
	const char *outer = outer_key ? labels_get(&w->release->folders, outer_key) : NULL;

	if (inner && outer && !persistent_is_tie(inner) && !persistent_is_tie(outer))
		return !host_path_is_within(inner, outer);
	return !host_path_is_within(bind_walk_resolve(w, path), bind_walk_resolve(w, folder));
}

/* Returns the outermost folder with data that contains the path, or NULL. */
static const char *find_outer_folder(const struct bind_walk *w, const char *path)
{
	const char *outer = project_volume_find(w->project, path) ? path : NULL;

	for (uint32_t i = 0; i < w->written.count; i++) {
		const char *inner = outer ? outer : path;

		if (host_path_is_within(inner, w->written.items[i]) &&
		    !lies_apart(w, inner, w->written.items[i]))
			outer = w->written.items[i];
	}
	return outer;
}

/* Returns the paths and the volume name under which the swarm tracks a bind. If the bind is inside
 * a folder that holds data, the volume is that folder. Otherwise it is a tie: a volume without
 * content, named PROJECT:PATH, that only keeps the service on the path's host. */
static struct bound_folder name_folder(const struct bind_walk *w, const struct stack_bind *b,
				       const char *source)
{
	const struct project *p = w->project;
	struct arena *a = p->cli->arena;
	const char *outer = find_outer_folder(w, source);
	struct bound_folder f = { .local = outer ? outer : source };

	f.path = f.local;
	/* A new folder in the project, or with a leading . or ~, is named by its path with all
	 * links resolved. */
	if (outer && b->is_users && !project_volume_find(p, outer))
		f.path = bind_walk_resolve(w, outer);
	f.name = outer ? f.path : arena_printf(a, "%s:%s", p->name, source);
	/* A path without data that only `run -v` mounts is not recorded for the project. */
	if (outer || !b->is_passing)
		f.key = project_path_key(p, f.local);
	/* A path outside the project is recorded only if it holds data. */
	if (!f.key)
		f.key = strings_have(&w->written, f.local) ?
				arena_printf(a, "%s:%s", p->name, f.local) :
				"";
	return f;
}

/* ---- the folder's volume ---- */

/* Returns true if the volume v belongs to another project, which has a folder with the same path on
 * another host. The service's folder is then a different one. */
static bool is_other_projects_folder(const struct bind_walk *w, const struct declared_service *d,
				     const struct volume_answer *v)
{
	if (!v)
		return false;
	struct arena *a = w->project->cli->arena;
	const struct labels had = persistent_folders(
		a, d->stored ? d->stored->spec.task_template.container_spec : nullptr);
	struct slice key = slice_of(v->stored.key);
	const char *name = v->stored.name;
	const char *our_node = w->constrained_to ? w->constrained_to : w->host->node_id;

	/* The volume is ours if its name is PROJECT:PATH instead of a plain path, or if the service
	 * already uses it. */
	if (*name != '/' || labels_get(&had, name))
		return false;
	if (!key.len || slice_is(slice_cut(&key, ':'), w->project->name))
		return false;
	return strcmp(v->node_id, our_node) != 0;
}

/* Returns true if the managers cannot keep the folder as a volume. v may be NULL. */
static bool needs_constraint(struct bind_walk *w, const struct declared_service *d,
			     const struct stack_bind *b, const struct bound_folder *f,
			     const struct volume_answer *v)
{
	/* A global service cannot follow a volume's home. */
	if (is_global_service(d))
		return true;
	/* The path is too long for a volume's name, or has special characters. */
	if (!persistent_path(f->name))
		return true;
	/* A volume name has only one home, and another project uses this name on another host. */
	return is_other_projects_folder(w, d, v) && !bind_origin_joins(w, d, b, v);
}

/* Returns true if it is unclear which host has the folder's data. This host has files at the path,
 * while another host only reports a version counter for it, which it may have brought from another
 * swarm. */
static bool is_folder_in_doubt(struct bind_walk *w, const struct bound_folder *f,
			       const struct volume_answer *v)
{
	/* There is no doubt if the project's record lists the folder, or if the path has no key in
	 * the record, since it then holds no data. */
	if (!*f->key || labels_get(&w->release->stored.folders, f->key))
		return false;
	/* A service of this swarm uses the folder, or has used it. */
	if (slice_of(v->stored.key).len || v->users.count)
		return false;
	/* If this host has a version counter, too, the newer version wins. */
	if (volume_answer_holder(v, w->host->node_id))
		return false;
	return w->host->is_here && bind_walk_look(w, f->path) == PATH_FILLED;
}

enum folder_state {
	FOLDER_CONSTRAINED, /* it cannot be a volume, so a constraint keeps the service with it */
	FOLDER_KNOWN, /* the swarm has its volume, perhaps in another checkout or on another host */
	FOLDER_IN_DOUBT, /* this host and another one both have files there */
	FOLDER_NEW, /* the deploy makes it a volume */
	FOLDER_SPLIT, /* it is new, but the bind's source within it is a volume on another host */
};

/* v is the folder's volume, and `inner` is the volume of the bind's source. Both may be NULL. */
static enum folder_state classify_volume(struct bind_walk *w, const struct bound_folder *f,
					 const struct volume_answer *v,
					 const struct volume_answer *inner)
{
	if (v)
		return is_folder_in_doubt(w, f, v) ? FOLDER_IN_DOUBT : FOLDER_KNOWN;
	if (inner && !bind_walk_is_here(w, inner->node_id))
		return FOLDER_SPLIT;
	return FOLDER_NEW;
}

/* Prints which folder the service uses. `own` is the volume name of this checkout's path if that
 * path has files, and NULL otherwise. */
static void tell_of_other_folder(const struct bind_walk *w, const struct declared_service *d,
				 const struct mount *bind, const struct volume_answer *v,
				 const char *own)
{
	struct cli *cli = w->project->cli;
	const char *known = v->stored.name;
	const char *unused = w->host->is_here && own && strcmp(own, known) != 0 ?
				     ", and not the files here: --folders=checkout takes these" :
				     ", and not the files here: see 'swarmbox volume ls'";

	if (own || !missing_sources_find_stored(d, bind) || !project_has_deployed(w->project, d))
		cli_printf(cli, CLI_ERR, "%s uses %s on %s%s\n", d->details->key, bind->source,
			   v->host, own ? unused : "");
}

/* Points the bind to the path of volume v. `name` is the folder's volume name on this host. */
static int follow_known_folder(struct bind_walk *w, struct declared_service *d,
			       const struct stack_bind *b, const char *name,
			       const struct volume_answer *v)
{
	struct arena *a = w->project->cli->arena;
	struct mount *bind = project_bind_mount(d, b);
	const char *there = persistent_path(v->stored.name), *here = persistent_path(name);

	w->home = v->node_id;
	bind->source = arena_printf(a, "%s%s", there, bind->source + strlen(here));
	if (!bind_walk_is_here(w, w->home) ||
	    strcmp(bind_walk_resolve(w, there), bind_walk_resolve(w, here)) != 0) {
		const bool has_files = b->is_users && bind_walk_look(w, here) == PATH_FILLED;

		tell_of_other_folder(w, d, bind, v, has_files ? name : nullptr);
		return 0;
	}
	/* Do not create an empty folder in place of data that is in use, or expected to return. */
	if (v->users.count || bind_walk_is_lost(v))
		return 0;
	return bind_checks_source(w, d, b);
}

/* If a path of the project is a link to a folder outside the project, also records that folder
 * under the key PROJECT:/PATH. The managers could not otherwise tell the link's target from the
 * folder of an earlier checkout. */
static void note_link_target(const struct bind_walk *w, const char *local, const char *name)
{
	const struct project *p = w->project;

	if (!project_path_key(p, local) || projects_is_own(name) ||
	    strcmp(bind_walk_resolve(w, local), name))
		return;
	if (!host_path_is_within(name, bind_walk_resolve(w, p->folder)))
		release_plan_note(w->release, arena_printf(p->cli->arena, "%s:%s", p->name, name),
				  name);
}

/* Stores the folder's volume name in the service's labels, for the managers, and in the project's
 * next record. */
static void note_volume(const struct bind_walk *w, struct declared_service *d,
			const struct bound_folder *f, const char *name)
{
	persistent_add_folder(w->project->cli->arena, d->container, name, f->key);
	if (*f->key)
		release_plan_note(w->release, f->key, name);
	note_link_target(w, f->local, name);
}

/* Keeps the service on the host that has the bind's source. Sets *is_constrained if that needs a
 * placement constraint. */
static int attach_bind(struct bind_walk *w, struct declared_service *d, const struct stack_bind *b,
		       bool *is_constrained)
{
	struct arena *a = w->project->cli->arena;
	struct mount *bind = project_bind_mount(d, b);
	const struct bound_folder f = name_folder(w, b, bind->source);
	const char *source = arena_printf(a, "%s%s", f.path, bind->source + strlen(f.local));
	const struct volume_answer *inner = project_volume_find(w->project, source);
	const struct volume_answer *v;
	int err = 0;

	if (checkout_choice_find(w, &f, &v) < 0)
		return errmsg_prefix(w->msg, ERR_EXISTS, "%s", b->place);
	if (*w->unseen.text)
		return ERR_UNSUPPORTED;
	const enum folder_state state = needs_constraint(w, d, b, &f, v) ?
						FOLDER_CONSTRAINED :
						classify_volume(w, &f, v, inner);

	switch (state) {
	case FOLDER_CONSTRAINED:
		*is_constrained = true;
		return bind_checks_new(w, d, b);
	case FOLDER_KNOWN:
		bind->source = source;
		err = follow_known_folder(w, d, b, f.name, v);
		note_volume(w, d, &f, v->stored.name);
		break;
	case FOLDER_NEW:
		bind->source = source;
		bind_origin_note_new_path(w, d, b, f.name);
		err = bind_checks_new(w, d, b);
		note_volume(w, d, &f, f.name);
		break;
	case FOLDER_IN_DOUBT:
		return errmsg_set(w->msg, ERR_EXISTS,
				  "%s: %s has files here, but %s has used that path before: to use "
				  "the files here, run 'swarmbox volume forget %s --node %s'; to "
				  "use that host's files, move the files here away",
				  b->place, f.path, v->host, volume_argument(a, f.name), v->host);
	case FOLDER_SPLIT:
		return errmsg_set(w->msg, ERR_EXISTS, "%s: %s is on %s, but %s is here: first %s",
				  b->place, source, inner->host, f.name,
				  *inner->move_by_hand ? inner->move_by_hand :
							 "use 'swarmbox volume move'");
	}
	return err;
}

/* ---- a service ---- */

enum bind_scope { BIND_IN_OWN_FOLDER, BIND_OF_ONE_HOST, BIND_OF_EACH_NODE };

/* Decides whether a bind is in the project's folder on the hosts, needs one particular host, or
 * uses each node's own path. `root` is the outermost bound path of the project that contains the
 * bind (release_plan.h), or NULL. */
static enum bind_scope classify_bind(struct bind_walk *w, const struct declared_service *d,
				     const struct stack_bind *b, const struct bind_root *root)
{
	if (root && root->source)
		return BIND_IN_OWN_FOLDER;
	if (!is_of_each_node(w, d, b))
		return BIND_OF_ONE_HOST;
	/* A path of the system that the project itself creates, such as /var/log/shop. */
	if (missing_sources_needs_tie(w->release, d, b, w->home))
		return BIND_OF_ONE_HOST;
	return BIND_OF_EACH_NODE;
}

static int prepare_bind(struct bind_walk *w, struct declared_service *d, const struct stack_bind *b,
			bool *is_constrained)
{
	struct mount *bind = project_bind_mount(d, b);
	const struct bind_root *root = release_plan_find_root(w->release, bind->source);
	int err = 0;

	bind_checks_warn_of_wal(w, d, b);
	switch (classify_bind(w, d, b, root)) {
	case BIND_IN_OWN_FOLDER:
		own_folder_mount(w->release, root, d, bind);
		w->home = root->node_id;
		break;
	case BIND_OF_ONE_HOST:
		if (root)
			checkout_labels_note(w->release, root, d, bind->source);
		err = attach_bind(w, d, b, is_constrained);
		break;
	case BIND_OF_EACH_NODE:
		err = bind_checks_each_node(w, d, b);
		break;
	}
	if (*w->unseen.text)
		return errmsg_set(w->msg, ERR_INVALID, "%s: %s", b->place, w->unseen.text);
	return err;
}

static int prepare_service(struct bind_walk *w, struct declared_service *d)
{
	const uint32_t missing_before = w->missing->count;
	bool is_constrained = false;

	assert(d->is_chosen);
	bind_origin_begin(w, d);
	OBJECTS_EACH(stack_bind, b, &d->details->binds) {
		if (prepare_bind(w, d, b, &is_constrained) < 0)
			return ERR_INVALID;
	}
	if (is_constrained)
		node_constraint_add(w->project->cli->arena, d, w->host);
	if (bind_origin_choose(w, d) < 0)
		return ERR_EXISTS;
	/* If the new folders belong on another host, its engine creates them, so drop them from the
	 * list. If they were created here, too, they would be mistaken for separate data. */
	if (!is_constrained && !bind_walk_is_here(w, d->origin))
		w->missing->count = missing_before;
	missing_sources_finish(w->release, d);
	bind_origin_label(w, d);
	return 0;
}

int binds_prepare(struct release_plan *r, struct strings *missing, struct errmsg *msg)
{
	struct project *p = r->project;
	struct bind_walk w = { r, p, r->host, .missing = missing, .msg = msg };
	int err = 0;

	/* Include the services that this command does not deploy, since they go on writing. */
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		OBJECTS_EACH(stack_bind, b, &d->details->binds) {
			if (holds_data(&w, d, b))
				w.written = strings_with(p->cli->arena, &w.written,
							 project_bind_mount(d, b)->source);
		}
	}
	for (struct declared_service *d = p->declared; d < p->declared + p->count && err == 0; d++)
		err = d->is_chosen ? prepare_service(&w, d) : 0;
	return err;
}
