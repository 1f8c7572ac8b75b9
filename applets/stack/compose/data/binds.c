/* Binds of a project. Under Compose they all lie on one host; a swarm's task may run on another.
 * So the managers keep each bind that does not travel (data/projection.c), see model/persistent.h. Where
 * they cannot, as for a global service, a constraint does. The project's
 * record says which folder a path stands for. */
#include <string.h>

#include "applets/lib/cli/node_volumes.h"
#include "applets/stack/compose/data/binds.h"
#include "applets/stack/compose/data/checkout_labels.h"
#include "applets/stack/compose/data/data_nodes.h"
#include "applets/stack/compose/data/missing_sources.h"
#include "applets/stack/compose/data/moved_checkout.h"
#include "applets/stack/compose/data/own_folder.h"
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/data/release_plan.h"
#include "base/path.h"
#include "base/timefmt.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/settings.h"

struct keeping {
	struct release_plan *record;
	struct project *project;
	const struct host *host;
	struct strings written; /* sources of the project's binds with data */
	struct strings *missing;
	struct errmsg *msg;
	struct errmsg unseen; /* about the first path that is not the host's; it ends the command */
	/* For the present member, each perhaps NULL: the node of its constraint so far, and of its
	 * data; a new path that only this host has, and a new folder that any host can make. */
	const char *tied_to, *home;
	const char *local_path, *empty_path;
};

/* Returns the id of the node to which an earlier `up` has tied the member, or NULL. A node that was
 * removed does not count, nor this host's former node. */
static const char *find_tied_node(const struct declared_service *m, const struct host *host)
{
	const char *tie = m->stored ? persistent_find_constraint(&m->stored->spec, m->spec) : NULL;
	const char *id = tie ? tie + strlen(PERSISTENT_CONSTRAINT) : NULL;
	const struct node *n = objects_find(&host->nodes, id);

	if (!id || strcmp(id, host->node_id) == 0)
		return id;
	if (!n ||
	    (strcmp(n->description.hostname, host->name) == 0 && n->status.state == NODE_DOWN))
		return NULL;
	return id;
}

/* Keeps a member on the host of its earlier tie, or else on this host. */
static void tie_member(struct cli *cli, struct declared_service *m, const struct host *host)
{
	struct strings *constraints = &m->spec->task_template.placement->constraints;
	const char *id = find_tied_node(m, host);
	const char *tie =
		arena_printf(cli->arena, PERSISTENT_CONSTRAINT "%s", id ? id : host->node_id);

	m->is_tied = 1;
	if (!strings_have(constraints, tie))
		*constraints = strings_with(cli->arena, constraints, tie);
}

enum presence { PATH_MISSING, PATH_EMPTY, PATH_FILLED };

static enum presence look_at_source(struct keeping *t, const char *path)
{
	const struct cli *cli = t->project->cli;
	struct arena *a = cli->arena;
	struct strings names = { 0 };

	if (*t->unseen.text ||
	    (t->host->is_here && cli->check_path && cli->check_path(path, &t->unseen) < 0))
		return PATH_EMPTY; /* for which nothing is printed or created */
	if (project_is_missing(t->project, path))
		return PATH_MISSING;
	if (t->project->edge->list(a, path, &names, NULL) < 0)
		return PATH_FILLED;
	for (uint32_t i = 0; i < names.count; i++) {
		if (!host_path_is_placeholder(names.items[i]))
			return PATH_FILLED;
	}
	return PATH_EMPTY;
}

static int is_this_host(const struct keeping *t, const char *node_id)
{
	return t->host->is_here && (!node_id || strcmp(node_id, t->host->node_id) == 0);
}

/* Returns 1 for a path that any host can make for the project, and that holds no data. */
static int is_hosts_path(const char *path)
{
	return host_path_is_volatile(path) || host_path_is_of_system(path);
}

/* Notes a missing source, which becomes a folder. */
static int check_bind_source(struct keeping *t, const struct declared_service *m,
			     const struct stack_bind *b)
{
	const struct mount *bind = project_bind_mount(m, b);
	const char *source = bind->source;
	/* The engine creates such a folder, as after each boot. */
	const int is_engines =
		b->may_create && !b->is_users && !bind->bind_options && is_hosts_path(source);

	if (host_path_is_socket(source))
		return missing_sources_check_socket(t->record, m, b, t->home, t->msg);
	if (is_engines || look_at_source(t, source) != PATH_MISSING)
		return 0;
	if (!b->may_create)
		return missing_sources_refuse(b, source, t->msg);
	*t->missing = strings_with(t->project->cli->arena, t->missing, source);
	return 0;
}

/* Checks a bind that the managers do not know. */
static int check_new_bind(struct keeping *t, const struct declared_service *m,
			  const struct stack_bind *b)
{
	const struct mount *bind = project_bind_mount(m, b);

	if (b->is_users && !t->host->is_here)
		return errmsg_set(t->msg, ERR_UNSUPPORTED,
				  "%s: %s is on this computer, and cannot go to the nodes: %s; "
				  "%suse a named volume, or copy the project to %s and run this "
				  "command there",
				  b->place, bind->source, b->why_kept,
				  bind->read_only ? "" : "add :ro to send its files, ",
				  t->host->name);
	if (b->is_users && !is_this_host(t, t->tied_to))
		return errmsg_set(
			t->msg, ERR_EXISTS,
			"%s: the service has its folders on node %s: run this command "
			"there, or copy them here and run 'swarmbox compose down %s' first",
			b->place, t->tied_to, m->details->key);
	if (!t->tied_to && m->stored && persistent_find_constraint(&m->stored->spec, m->spec) &&
	    (!t->host->is_here || look_at_source(t, bind->source) == PATH_MISSING))
		return errmsg_set(t->msg, ERR_NOT_FOUND,
				  "%s: the node that had %s has left: run this command on a host "
				  "that has it, or run 'swarmbox compose down %s' to start afresh",
				  b->place, bind->source, m->details->key);
	const int err = is_this_host(t, t->tied_to) ? check_bind_source(t, m, b) : 0;

	if (b->is_users && bind->read_only && !*t->unseen.text &&
	    !missing_sources_find_stored(m, bind))
		cli_printf(t->project->cli, CLI_ERR,
			   "%s runs on %s, because %s does not travel: %s\n", m->details->key,
			   t->host->name, bind->source, b->why_kept);
	return err;
}

/* Returns the path without links, as far as it exists on this host. */
static const char *resolve_path(const struct keeping *t, const char *path)
{
	const struct project *p = t->project;
	const char *above = path;
	struct tar_entry found;

	if (!t->host->is_here)
		return path;
	while (above[1] && p->edge->look(p->cli->arena, above, 1, &found, NULL) < 0)
		above = path_clean(p->cli->arena, above, SLICE(".."));
	return above[1] ?
		       arena_printf(p->cli->arena, "%s%s", p->edge->resolve(p->cli->arena, above),
				    path + strlen(above)) :
		       path;
}

/* Returns 1 if a link leads from the folder to the path: here, or where the project lies. */
static int lies_apart(const struct keeping *t, const char *path, const char *folder)
{
	const char *key = project_path_key(t->project, path),
		   *outer_key = project_path_key(t->project, folder);
	const char *inner = key ? labels_get(&t->record->folders, key) : NULL;
	const char *outer = outer_key ? labels_get(&t->record->folders, outer_key) : NULL;

	if (inner && outer && !persistent_is_tie(inner) && !persistent_is_tie(outer))
		return !host_path_is_within(inner, outer);
	return !host_path_is_within(resolve_path(t, path), resolve_path(t, folder));
}

/* Returns the outermost folder with data that contains the path, or NULL. */
static const char *find_outer_folder(const struct keeping *t, const char *path)
{
	const char *outer = project_volume_find(t->project, "Name", path) ? path : NULL;

	for (uint32_t i = 0; i < t->written.count; i++) {
		const char *inner = outer ? outer : path;

		if (host_path_is_within(inner, t->written.items[i]) &&
		    !lies_apart(t, inner, t->written.items[i]))
			outer = t->written.items[i];
	}
	return outer;
}

/* Returns 1 if the managers wait for the folder's data to return. */
static int is_folder_missed(const struct json *v)
{
	return slice_is(json_string(json_get(v, "State")), "lost");
}

/* Returns the first file for that key that has changed since the last `up`, or NULL. After a
 * rollback to another folder, all count. */
static const char *find_changed_file(const struct keeping *t, const char *key, const char *local)
{
	const struct release_plan *r = t->record;
	const struct bind_root *x =
		project_path_of_key(key) ? release_plan_find_root(r, local) : NULL;
	const char *recorded = labels_get(&r->stored.folders, key);

	if (!x)
		return NULL;
	const struct labels files =
		release_files_within(t->project->cli->arena, &x->files, project_path_of_key(key));

	if (files.count && recorded && !slice_is(slice_of(labels_get(&r->folders, key)), recorded))
		return files.items[0].key;
	return release_files_find_change(r, x, project_path_of_key(key));
}

enum left_file { LEFT_UNKNOWN, LEFT_UNCHANGED, LEFT_EDITED };

/* Says what has become of this host's single file since its content has gone to another host. */
static enum left_file look_at_left_file(const struct keeping *t, const struct json *v,
					const char *name, const char *key)
{
	const struct project *p = t->project;
	const struct json *own = node_volumes_holder(v, t->host->node_id);
	int64_t replaceable_at = 0;
	struct tar_entry e;

	if (!t->host->is_here || !slice_is(json_string(json_get(v, "Name")), name) ||
	    time_parse(json_string(json_get(own, "SpareAt")), &replaceable_at) < 0 ||
	    p->edge->look(p->cli->arena, name, 1, &e, NULL) < 0)
		return LEFT_UNKNOWN;
	if (e.mtime_s == replaceable_at / SECOND_NS)
		return LEFT_UNCHANGED;
	/* Each new checkout writes a release's file again, so only its content tells. */
	return project_path_of_key(key) &&
			       labels_get(&t->record->stored.files, project_path_of_key(key)) ?
		       LEFT_UNKNOWN :
		       LEFT_EDITED;
}

/* Returns 1 if this checkout's path takes the place of the known one, on the same host. By the
 * record, that one must have no data: a release has brought it, or it was removed after `down`. */
static int may_exchange(struct keeping *t, const struct json *v, const char *name, const char *key,
			const char *change)
{
	const struct release_plan *r = t->record;
	const char *known = json_text(t->project->cli->arena, v, "Name");
	const int is_gone = look_at_source(t, persistent_path(known)) == PATH_MISSING;
	const int has_files = look_at_source(t, persistent_path(name)) == PATH_FILLED;

	if (persistent_is_tie(known))
		return is_gone || has_files;
	if (is_gone && !is_folder_missed(v) && !json_count(json_get(v, "Users")))
		return 1;
	return has_files && !r->is_one_off && project_path_of_key(key) &&
	       release_is_file(labels_get(&r->stored.files, project_path_of_key(key))) &&
	       (is_gone ||
		(change && release_files_are_pristine(r, known, project_path_of_key(key))));
}

/* Returns 1 if the user has moved the known folder to this checkout's path, and says so once. */
static int follow_moved_folder(struct keeping *t, const char *key, const char *known,
			       const char *name)
{
	struct release_plan *r = t->record;
	struct cli *cli = t->project->cli;

	if (strings_have(&r->moved, known))
		return 1;
	if (r->options->folders.given || *t->unseen.text || !moved_checkout_is_here(r, key))
		return 0;
	r->moved = strings_with(cli->arena, &r->moved, known);
	const struct bind_root *x =
		release_plan_find_root(r, project_path_local(t->project, project_path_of_key(key)));

	if (release_files_has_own_data(r, x, project_path_of_key(key)))
		cli_printf(cli, CLI_ERR, "%s has moved to %s\n", known, name);
	else
		cli_printf(cli, CLI_ERR,
			   "warning: %s is gone, so the project uses %s, which has no data\n",
			   known, name);
	return 1;
}

/* Refuses to go on with the recorded folder if the data may have come to this checkout. */
static int check_recorded_folder(struct keeping *t, const struct json *v, const char *local)
{
	const char *known = json_text(t->project->cli->arena, v, "Name");
	const struct release_plan *r = t->record;
	const struct bind_root *x = release_plan_find_root(r, local);
	const enum presence there = look_at_source(t, persistent_path(known));

	if (!x || r->options->folders.given || r->is_one_off || there == PATH_FILLED ||
	    ((there == PATH_EMPTY || is_folder_missed(v)) && !release_files_find_data(r, x, 0)))
		return 0;
	return errmsg_set(t->msg, ERR_EXISTS,
			  "the project has %.100s in %.150s, which is %s: if the data is in this "
			  "checkout now, add --folders=checkout; or else --folders=keep",
			  x->path, persistent_path(known),
			  there == PATH_EMPTY ? "empty" : "missing");
}

/* Gives the volume for a folder, or NULL for a new one. name: in this checkout; local: the same,
 * as the file has it. */
static int choose_folder(struct keeping *t, const char *name, const char *local, const char *key,
			 const struct json **v)
{
	struct cli *cli = t->project->cli;
	const struct up_options *o = t->record->options;
	const char *known = labels_get(&t->record->folders, key);
	const struct json *had = known ? project_volume_find(t->project, "Name", known) : NULL;
	const int is_here = had && is_this_host(t, json_text(cli->arena, had, "NodeID"));

	*v = project_volume_find(t->project, "Name", name);
	if (!had || !persistent_path(name) ||
	    (persistent_is_tie(known) && !persistent_is_tie(name)))
		return 0;
	if (is_here && strcmp(resolve_path(t, persistent_path(known)),
			      resolve_path(t, persistent_path(name))) == 0) {
		(void)look_at_source(t, persistent_path(known)); /* only to refuse an unseen path */
		*v = had;
		return 0;
	}
	const enum left_file left = look_at_left_file(t, had, name, key);
	const char *change = left == LEFT_UNCHANGED ? NULL : find_changed_file(t, key, local);
	const char *host = json_text(cli->arena, had, "Host");
	/* A path has one home, so this host's cannot take the place of the same path elsewhere. */
	const int takes_checkout = o->folders.value == FOLDERS_CHECKOUT && strcmp(known, name) != 0;

	if (takes_checkout && !persistent_is_tie(known))
		cli_printf(cli, CLI_ERR,
			   "warning: %s takes the place of %s on %s, whose data stays there\n",
			   name, known, host);
	if (takes_checkout || (is_here && (may_exchange(t, had, name, key, change) ||
					   follow_moved_folder(t, key, known, name))))
		return 0;
	*v = had;
	if (is_here && check_recorded_folder(t, had, local) < 0)
		return ERR_EXISTS;
	if ((!change && left != LEFT_EDITED) || o->keeps_host_files > 0 || t->record->is_one_off)
		return 0;
	if (!change)
		return errmsg_set(t->msg, ERR_EXISTS,
				  "%.150s has changed here since its move to %s, where 'up' does "
				  "not write: make that change there, and add --keep-host-files",
				  name, host);
	return errmsg_set(
		t->msg, ERR_EXISTS,
		"%.150s has changed, but the project has it in %.150s on %s, which 'up' does not "
		"write to: add --folders=swarm to give the project a folder of its own, with its "
		"data; or --keep-host-files",
		change, persistent_path(known), host);
}

/* own: the name of this checkout's path if that has files, else NULL. */
static void tell_of_other_folder(const struct keeping *t, const struct declared_service *m,
				 const struct mount *bind, const struct json *v, const char *own)
{
	struct cli *cli = t->project->cli;
	const char *known = json_text(cli->arena, v, "Name");
	const char *unused = t->host->is_here && own && strcmp(own, known) != 0 ?
				     ", and not the files here: --folders=checkout takes these" :
				     ", and not the files here: see 'swarmbox volume ls'";

	if (own || !missing_sources_find_stored(m, bind) || !project_has_deployed(t->project, m))
		cli_printf(cli, CLI_ERR, "%s uses %s on %s%s\n", m->details->key, bind->source,
			   json_text(cli->arena, v, "Host"), own ? unused : "");
}

/* name: the folder's on this host. */
static int follow_known_folder(struct keeping *t, struct declared_service *m,
			       const struct stack_bind *b, const char *name, const struct json *v)
{
	struct cli *cli = t->project->cli;
	struct mount *bind = project_bind_mount(m, b);
	const char *known = json_text(cli->arena, v, "Name");

	t->home = json_text(cli->arena, v, "NodeID");
	bind->source = arena_printf(cli->arena, "%s%s", persistent_path(known),
				    bind->source + strlen(persistent_path(name)));
	if (!is_this_host(t, t->home) || strcmp(resolve_path(t, persistent_path(known)),
						resolve_path(t, persistent_path(name))) != 0)
		tell_of_other_folder(t, m, bind, v,
				     b->is_users && look_at_source(t, persistent_path(name)) ==
							     PATH_FILLED ?
					     name :
					     NULL);
	else if (!json_count(json_get(v, "Users")) && !is_folder_missed(v))
		return check_bind_source(t, m, b);
	return 0;
}

/* Returns 1 if a new bind means the files of a folder or tie, on whichever host these are: they
 * have moved away from here, or this host has none. Two writers of one path stay apart, though:
 * each host may have its own /srv/db. */
static int means_folder(struct keeping *t, const struct declared_service *m,
			const struct stack_bind *b, const struct json *v)
{
	struct arena *a = t->project->cli->arena;
	const struct mount *bind = project_bind_mount(m, b);
	const char *name = json_text(a, v, "Name"), *path = persistent_path(name);
	const char *node = json_text(a, v, "NodeID");

	if (!path || !*node || b->is_users ||
	    !(host_path_is_within(bind->source, path) || host_path_is_within(path, bind->source)) ||
	    t->tied_to || m->details->is_placed || (m->near_node && strcmp(m->near_node, node)))
		return 0;
	if (persistent_is_tie(name) && !json_count(json_get(v, "Users")))
		return 0; /* it has neither data nor a service to be with */
	if (strcmp(node, t->host->node_id) == 0 ||
	    (node_volumes_holder(v, t->host->node_id) && host_path_is_within(bind->source, path)))
		return 1;
	return (bind->read_only || strcmp(name, bind->source) != 0) &&
	       (!t->host->is_here || look_at_source(t, bind->source) != PATH_FILLED);
}

/* Returns the id of the node with such a folder, if possible this host; or NULL. */
static const char *find_overlapping_home(struct keeping *t, const struct declared_service *m,
					 const struct stack_bind *b)
{
	const char *node = NULL;

	for (const struct json *v = json_first(t->project->volumes); v; v = json_next(v))
		if (!slice_is(slice_of(node), t->host->node_id) && means_folder(t, m, b, v))
			node = json_text(t->project->cli->arena, v, "NodeID");
	return node;
}

/* Returns 1 if another project has that path on another host: these are two folders. */
static int is_other_folder(const struct keeping *t, const struct declared_service *m,
			   const struct json *v)
{
	struct arena *a = t->project->cli->arena;
	const struct labels had = persistent_folders(
		a, m->stored ? m->stored->spec.task_template.container_spec : NULL);
	struct slice key = json_string(json_get(v, "Key"));
	const char *name = json_text(a, v, "Name");

	return *name == '/' && !labels_get(&had, name) && key.len &&
	       !slice_is(slice_cut(&key, ':'), t->project->name) &&
	       strcmp(json_text(a, v, "NodeID"), t->tied_to ? t->tied_to : t->host->node_id) != 0;
}

/* Returns 1 if only the mark of another host speaks for its folder, against the files here. That
 * host may have brought it from another swarm. If this host has a mark, too, the newer one wins. */
static int is_folder_in_doubt(struct keeping *t, const struct json *v, const char *path)
{
	if (!v || json_string(json_get(v, "Key")).len || json_count(json_get(v, "Users")))
		return 0;
	return !node_volumes_holder(v, t->host->node_id) && t->host->is_here &&
	       look_at_source(t, path) == PATH_FILLED;
}

/* A path that is only read means this host's files, even if they have yet to come. */
static void note_new_path(struct keeping *t, const struct declared_service *m,
			  const struct stack_bind *b, const char *name)
{
	const struct mount *bind = project_bind_mount(m, b);
	const char *beside = find_overlapping_home(t, m, b);

	if (beside && strcmp(beside, t->host->node_id) != 0) {
		t->home = beside;
		t->empty_path = bind->source;
	} else if (!b->is_users && is_hosts_path(bind->source)) {
		t->home = beside ? beside : t->home;
	} else if (beside || !t->host->is_here || persistent_is_tie(name) || bind->bind_options ||
		   t->record->options->folders.value == FOLDERS_CHECKOUT ||
		   look_at_source(t, bind->source) == PATH_FILLED) {
		t->local_path = bind->source;
	} else {
		t->empty_path = bind->source;
	}
}

/* The managers cannot tell a link's target from the folder of an earlier checkout. So the record
 * also knows such a target by the key of a folder outside the project. */
static void note_link_target(const struct keeping *t, const char *local, const char *name)
{
	const struct project *p = t->project;

	if (!project_path_key(p, local) || projects_is_own(name) ||
	    strcmp(resolve_path(t, local), name))
		return;
	if (!host_path_is_within(name, resolve_path(t, p->folder)))
		release_plan_note(t->record, arena_printf(p->cli->arena, "%s:%s", p->name, name),
				  name);
}

/* Returns 1 if only a constraint can keep the member with this bind, else 0 or an error. */
static int keep_bind(struct keeping *t, struct declared_service *m, const struct stack_bind *b)
{
	const struct project *p = t->project;
	struct arena *a = p->cli->arena;
	struct mount *bind = project_bind_mount(m, b);
	const char *outer = find_outer_folder(t, bind->source);
	const char *local = outer ? outer : bind->source, *path = local,
		   *key = project_path_key(p, local);
	const struct json *v;

	if (!key || (b->is_passing && !outer))
		key = strings_have(&t->written, local) ? arena_printf(a, "%s:%s", p->name, local) :
							 "";
	if (outer && b->is_users && !project_volume_find(p, "Name", outer))
		path = resolve_path(t, outer);
	const char *source = arena_printf(a, "%s%s", path, bind->source + strlen(local));
	const char *name = outer ? path : arena_printf(a, "%s:%s", p->name, source);
	const struct json *inner = project_volume_find(p, "Name", source);

	if (choose_folder(t, name, local, key, &v) < 0)
		return errmsg_prefix(t->msg, ERR_EXISTS, "%s", b->place);
	if (*t->unseen.text)
		return ERR_UNSUPPORTED;
	if (m->spec->mode.global || m->spec->mode.global_job || !persistent_path(name) ||
	    (is_other_folder(t, m, v) && !means_folder(t, m, b, v)))
		return check_new_bind(t, m, b) < 0 ? ERR_INVALID : 1;
	bind->source = source;
	if (*key && !labels_get(&t->record->stored.folders, key) && is_folder_in_doubt(t, v, path))
		return errmsg_set(t->msg, ERR_EXISTS,
				  "%s: %s has files here, but %s has used that path before: to use "
				  "these files, run 'swarmbox volume forget %s --node %s'; to use "
				  "those, move these away",
				  b->place, path, json_text(a, v, "Host"), volume_argument(a, name),
				  json_text(a, v, "Host"));
	if (!v && inner && !is_this_host(t, json_text(a, inner, "NodeID")))
		return errmsg_set(t->msg, ERR_EXISTS, "%s: %s is on %s, but %s is here: first %s",
				  b->place, source, json_text(a, inner, "Host"), name,
				  json_get(inner, "MoveByHand") ?
					  json_text(a, inner, "MoveByHand") :
					  "use 'swarmbox volume move'");
	if (!v)
		note_new_path(t, m, b, name);
	int err = v ? follow_known_folder(t, m, b, name, v) : check_new_bind(t, m, b);

	name = v ? json_text(a, v, "Name") : name;
	persistent_add_folder(a, m->container, name, key);
	if (*key)
		release_plan_note(t->record, key, name);
	note_link_target(t, local, name);
	return err;
}

/* Returns 1 if each node uses its own path. A file that places the service itself means the paths
 * of those nodes, unless the project has kept data there. */
static int is_of_each_node(const struct keeping *t, const struct declared_service *m,
			   const struct stack_bind *b)
{
	const struct project *p = t->project;
	const char *path = project_bind_mount(m, b)->source;
	struct tar_entry e;

	if (b->is_users)
		return 0;
	if (host_path_is_of_system(path) || persistent_is_declined(m->container) ||
	    m->spec->mode.global || m->spec->mode.global_job)
		return 1;
	if (m->details->is_placed)
		return !settings_of_container(m->container).keeps_data &&
		       !project_volume_find(p, "Key",
					    arena_printf(p->cli->arena, "%s:%s", p->name, path));
	return host_path_is_volatile(path) && !host_path_is_within(path, "/tmp") &&
	       p->edge->look(p->cli->arena, path, 1, &e, NULL) == 0 && e.kind != TAR_FOLDER;
}

/* Returns the member's ORIGIN_LABEL. That counts only for new folders, so it stays when the old
 * ones have moved: a new value would make a revision without a release. */
static const char *name_origin(const struct keeping *t, const struct declared_service *m)
{
	if (!m->stored || m->origin != t->home)
		return m->origin;
	const struct service_spec *had = &m->stored->spec;
	const char *folders = labels_get(&had->task_template.container_spec->labels, FOLDERS_LABEL);
	const char *origin = labels_get(&had->labels, ORIGIN_LABEL);

	return origin && slice_is(slice_of(folders),
				  labels_get(&m->container->labels, FOLDERS_LABEL)) ?
		       origin :
		       m->origin;
}

/* Sets m->origin: new folders begin beside the member's other data. */
static int choose_origin(const struct keeping *t, struct declared_service *m)
{
	const struct project *p = t->project;

	m->origin = t->home && !t->local_path ? t->home : t->host->node_id;
	if (t->tied_to)
		m->origin = t->tied_to;
	if (t->local_path && m->stored && m->data_node && strcmp(m->data_node, m->origin) != 0)
		return errmsg_set(
			t->msg, ERR_EXISTS,
			"%s: %s has its data on %s, but would need %.150s of %s: first "
			"bring the data there with 'swarmbox volume move'%s",
			m->details->place, m->details->key, project_volume_host(p, m->data_node),
			t->local_path, t->host->name,
			project_path_key(p, t->local_path) ? ", or add --folders=swarm" : "");
	if (t->empty_path && strcmp(m->origin, t->host->node_id) != 0)
		cli_printf(p->cli, CLI_ERR, "%s gets %s on %s, beside the other data\n",
			   m->details->key, t->empty_path, project_volume_host(p, m->origin));
	return 0;
}

static int check_nodes_source(struct keeping *t, const struct declared_service *m,
			      const struct stack_bind *b)
{
	const int result = missing_sources_check_own(t->record, m, b, t->home, t->msg);

	if (result > 0)
		*t->missing = strings_with(t->project->cli->arena, t->missing,
					   project_bind_mount(m, b)->source);
	return result < 0 ? result : 0;
}

static int prepare_member_binds(struct keeping *t, struct declared_service *m)
{
	struct cli *cli = t->project->cli;
	const uint32_t missing_before = t->missing->count;
	int needs_tie = 0;

	t->tied_to = find_tied_node(m, t->host);
	t->home = m->near_node ? m->near_node : project_volume_find_node(t->project);
	if (!t->home && !m->details->is_placed)
		t->home = data_nodes_find_home(t->record);
	t->local_path = t->empty_path = NULL;
	for (uint32_t i = 0; i < m->details->binds.count; i++) {
		const struct stack_bind *b = LIST_AT(&m->details->binds, struct stack_bind, i);
		const struct bind_root *x =
			release_plan_find_root(t->record, project_bind_at(m, i)->source);
		int result = 0;

		if (x && x->source) {
			own_folder_mount(t->record, x, m, project_bind_at(m, i));
			t->home = x->node_id;
		} else if (!is_of_each_node(t, m, b) ||
			   missing_sources_needs_tie(t->record, m, b, &t->home)) {
			if (x)
				checkout_labels_note(t->record, x, m,
						     project_bind_at(m, i)->source);
			result = keep_bind(t, m, b);
		} else {
			result = check_nodes_source(t, m, b);
		}
		if (*t->unseen.text)
			return errmsg_set(t->msg, ERR_INVALID, "%s: %s", b->place, t->unseen.text);
		if (result < 0)
			return ERR_INVALID;
		needs_tie |= result;
	}
	if (needs_tie)
		tie_member(cli, m, t->host);
	if (choose_origin(t, m) < 0)
		return ERR_EXISTS;
	/* That host's engine makes the new folders. Here they would pass for other data. */
	if (!needs_tie && !is_this_host(t, m->origin))
		t->missing->count = missing_before;
	missing_sources_finish(t->record, m);
	if (persistent_has_folders(m->container))
		m->spec->labels =
			labels_with(cli->arena, &m->spec->labels, ORIGIN_LABEL, name_origin(t, m));
	return 0;
}

int binds_prepare(struct release_plan *r, struct strings *missing, struct errmsg *msg)
{
	struct project *p = r->project;
	struct keeping t = { r, p, r->host, .missing = missing, .msg = msg };
	struct arena *a = p->cli->arena;
	int err = 0;

	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		for (uint32_t i = 0; i < m->details->binds.count; i++) {
			const struct stack_bind *b =
				LIST_AT(&m->details->binds, struct stack_bind, i);
			const struct mount *bind = project_bind_mount(m, b);

			if (!bind->read_only && !b->is_passing && !is_of_each_node(&t, m, b) &&
			    (b->is_users || !host_path_is_volatile(bind->source)))
				t.written = strings_with(a, &t.written, bind->source);
		}
	}
	for (struct declared_service *m = p->declared; m < p->declared + p->count && err == 0; m++)
		err = m->is_chosen ? prepare_member_binds(&t, m) : 0;
	return err;
}
