/* Implements bind_origin.h. */
#include "applets/stack/compose/data/bind_origin.h"
#include "applets/stack/compose/data/home_choice.h"
#include "applets/stack/compose/data/node_constraint.h"
#include <string.h>
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/settings.h"

void bind_origin_begin(struct bind_walk *w, const struct declared_service *d)
{
	w->constrained_to = node_constraint_find(d, w->host);
	w->home = d->data_node || d->is_unfit_for_home ? d->data_node : w->release->home;
	w->local_path = w->empty_path = nullptr;
}

bool bind_origin_joins(struct bind_walk *w, const struct declared_service *d,
		       const struct stack_bind *b, const struct volume_answer *v)
{
	const struct mount *bind = project_bind_mount(d, b);
	const char *name = v->stored.name, *path = persistent_path(name);
	const char *node = v->node_id;

	/* The bind can refer to the volume's files only if the volume is a host path, and is on a
	 * known node. */
	if (!path || !*node)
		return false;
	/* For a path in the checkout, checkout_choice.h decides instead, using the project's stored
	 * record. */
	if (b->is_users)
		return false;
	const bool lies_within = host_path_is_within(bind->source, path);

	if (!lies_within && !host_path_is_within(path, bind->source))
		return false;
	/* If the service's node is already fixed, the bind refers to the path on that node. */
	if (w->constrained_to || d->details->is_placed)
		return false;
	if (d->data_node && strcmp(d->data_node, node) != 0)
		return false;
	/* Ignore a tie (a path that tasks need but keep no data in) that no service uses: nothing
	 * on its node matters to this bind. */
	if (persistent_is_tie(name) && !v->users.count)
		return false;
	if (strcmp(node, w->host->node_id) == 0)
		return true;
	/* The files have moved from this host to the volume's node, so the bind follows them. */
	if (lies_within && volume_answer_holder(v, w->host->node_id))
		return true;
	/* A writable bind of the same path on another host is separate data: each host may have its
	 * own /srv/db. */
	if (!bind->read_only && strcmp(name, bind->source) == 0)
		return false;
	/* The bind refers to the volume's files on the other node, unless this host is seen to have
	 * its own files at the path. */
	return !w->host->is_here || bind_walk_look(w, bind->source) != PATH_FILLED;
}

/* Returns the id of a node with a folder that the bind joins, preferring this host; or NULL. */
static const char *find_overlapping_home(struct bind_walk *w, const struct declared_service *d,
					 const struct stack_bind *b)
{
	const char *node = NULL;

	OBJECTS_EACH(volume_answer, v, &w->project->volumes)
		if (!slice_is(slice_of(node), w->host->node_id) && bind_origin_joins(w, d, b, v))
			node = v->node_id;
	return node;
}

enum new_path {
	NEW_PATH_ELSEWHERE, /* it overlaps a folder on another node, and belongs there */
	/* a path of the host's system: any host can create it, and it holds no data */
	NEW_PATH_OF_SYSTEM,
	NEW_PATH_LOCAL, /* it refers to the files of this host */
	NEW_PATH_EMPTY, /* it can be created on any host */
};

/* `beside` is the id of the node with a folder that overlaps the path, or NULL. */
static enum new_path classify_new_path(struct bind_walk *w, const struct stack_bind *b,
				       const struct mount *bind, const char *name,
				       const char *beside)
{
	if (beside && strcmp(beside, w->host->node_id) != 0)
		return NEW_PATH_ELSEWHERE;
	/* This host has files at a path that a reboot empties. Keep the service here, since another
	 * host would give it an empty folder. */
	if (w->host->is_here && host_path_is_volatile(bind->source) &&
	    !host_path_is_of_system(bind->source) && bind_walk_look(w, bind->source) == PATH_FILLED)
		return NEW_PATH_LOCAL;
	if (!b->is_users && bind_walk_is_hosts_path(bind->source))
		return NEW_PATH_OF_SYSTEM;
	if (beside)
		return NEW_PATH_LOCAL;
	/* From another computer, the command cannot see whether the path is empty, so assume that
	 * it has files. */
	if (!w->host->is_here)
		return NEW_PATH_LOCAL;
	/* A read-only path refers to this host's files, even if they do not exist yet. */
	if (persistent_is_tie(name))
		return NEW_PATH_LOCAL;
	/* If the bind has options, another host's engine may not create the folder, so keep it on
	 * this host. */
	if (bind->bind_options)
		return NEW_PATH_LOCAL;
	if (w->release->options->folders.value == FOLDERS_CHECKOUT)
		return NEW_PATH_LOCAL;
	return bind_walk_look(w, bind->source) == PATH_FILLED ? NEW_PATH_LOCAL : NEW_PATH_EMPTY;
}

void bind_origin_note_new_path(struct bind_walk *w, const struct declared_service *d,
			       const struct stack_bind *b, const char *name)
{
	const struct mount *bind = project_bind_mount(d, b);
	const char *beside = find_overlapping_home(w, d, b);

	switch (classify_new_path(w, b, bind, name, beside)) {
	case NEW_PATH_ELSEWHERE:
		w->home = beside;
		w->empty_path = bind->source;
		break;
	case NEW_PATH_OF_SYSTEM:
		if (beside)
			w->home = beside;
		break;
	case NEW_PATH_LOCAL:
		w->local_path = bind->source;
		break;
	case NEW_PATH_EMPTY:
		w->empty_path = bind->source;
		break;
	}
}

int bind_origin_choose(const struct bind_walk *w, struct declared_service *d)
{
	const struct project *p = w->project;

	if (w->constrained_to)
		d->origin = w->constrained_to;
	else if (w->home && !w->local_path)
		d->origin = w->home;
	else
		d->origin = w->host->node_id;
	const char *needed = w->local_path || w->empty_path ? d->origin : nullptr;

	if (!w->constrained_to &&
	    home_choice_check_service(w->release, d, needed, w->local_path, w->msg) < 0)
		return ERR_EXISTS;
	if (w->empty_path && strcmp(d->origin, w->host->node_id) != 0)
		cli_printf(p->cli, CLI_ERR, "%s gets %s on %s, beside the other data\n",
			   d->details->key, w->empty_path, project_volume_host(p, d->origin));
	return 0;
}

/* Returns the value for ORIGIN_LABEL. The label affects only new folders, so it keeps its value
 * when the existing folders have moved: a new value would create a revision without any change. */
static const char *name_origin(const struct bind_walk *w, const struct declared_service *d)
{
	if (!d->stored || d->origin != w->home)
		return d->origin;
	const struct service_spec *had = &d->stored->spec;
	const char *folders = labels_get(&had->task_template.container_spec->labels, FOLDERS_LABEL);
	const char *origin = labels_get(&had->labels, ORIGIN_LABEL);

	return origin && slice_is(slice_of(folders),
				  labels_get(&d->container->labels, FOLDERS_LABEL)) ?
		       origin :
		       d->origin;
}

void bind_origin_label(const struct bind_walk *w, struct declared_service *d)
{
	if (persistent_has_folders(d->container))
		d->spec->labels = labels_with(w->project->cli->arena, &d->spec->labels,
					      ORIGIN_LABEL, name_origin(w, d));
}
