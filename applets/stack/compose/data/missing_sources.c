/* What becomes of a bind's source that is missing. Implements that part of release_plan.h.
 *
 * Easy to get wrong: a source that is missing here may exist where the task runs, and a running
 * service outlives its source. So only a new bind is refused, and only on its own host. And what
 * goes into a spec must stay there, or the next `up` would replace the tasks for nothing. */
#include <string.h>

#include "applets/stack/compose/data/missing_sources.h"
#include "applets/stack/compose/data/data_nodes.h"
#include "applets/stack/compose/data/home_choice.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/lib/flags/api_mounts.h"
#include "applets/lib/flags/mounts.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

/* The targets of the binds whose source was an empty folder at first, each before a line end. */
#define PLACEHOLDERS_LABEL "com.docker.compose.bind.placeholders"

static const struct container_spec *stored_container(const struct declared_service *m)
{
	return m->stored ? m->stored->spec.task_template.container_spec : NULL;
}

const struct mount *missing_sources_find_stored(const struct declared_service *m,
						const struct mount *bind)
{
	const struct container_spec *had = stored_container(m);

	for (uint32_t i = 0; had && i < had->mounts.count; i++) {
		const struct mount *old = LIST_AT(&had->mounts, struct mount, i);

		if (old->read_only == bind->read_only &&
		    slice_is(slice_of(old->source), bind->source))
			return old;
	}
	return NULL;
}

/* Returns 1 if this command sees the path as that node's engine does. node_id NULL: this host. */
static int can_see_source(const struct release_plan *r, const char *node_id, const char *path)
{
	const struct cli *cli = r->project->cli;

	return r->host->is_here && (!node_id || strcmp(node_id, r->host->node_id) == 0) &&
	       (!cli->check_path || cli->check_path(path, NULL) == 0);
}

/* Returns 1 if a task may create the path through a bind of a folder around it. */
static int is_made_by_task(const struct project *p, const char *path)
{
	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		for (uint32_t i = 0; i < m->details->binds.count; i++) {
			const struct mount *bind = project_bind_at(m, i);

			if (!bind->read_only && host_path_is_within(path, bind->source) &&
			    strcmp(path, bind->source) != 0)
				return 1;
		}
	}
	return 0;
}

int missing_sources_check_socket(const struct release_plan *r, const struct declared_service *m,
				 const struct stack_bind *b, const char *node_id,
				 struct errmsg *msg)
{
	const struct mount *bind = project_bind_mount(m, b);

	if (!can_see_source(r, node_id, bind->source) ||
	    !project_is_missing(r->project, bind->source) || missing_sources_find_stored(m, bind) ||
	    is_made_by_task(r->project, bind->source))
		return 0;
	return errmsg_set(msg, ERR_NOT_FOUND,
			  "%s: the socket %s does not exist, and a folder there would keep its "
			  "program from starting: start that program first, or correct the path",
			  b->place, bind->source);
}

int missing_sources_refuse(const struct stack_bind *b, const char *source, struct errmsg *msg)
{
	return errmsg_set(msg, ERR_NOT_FOUND,
			  "%s: %s does not exist: create it, or set bind.create_host_path",
			  b->place, source);
}

static int has_one_replica(const struct service_spec *spec)
{
	return !spec->mode.global && !spec->mode.global_job && project_replicas(spec) <= 1;
}

/* Returns the id of the node that the member's tasks will use; "" if that is not known. */
static const char *find_likely_home(const struct release_plan *r, const char *data_node)
{
	const char *home = data_node ? data_node : home_choice_find(r->project, r->host);

	if (home)
		return home;
	return r->host->is_alone || data_nodes_takes_tasks(r->host, r->host->node_id) ?
		       r->host->node_id :
		       "";
}

/* Returns 1 below the folders in which programs have paths of their own. */
static int is_programs_path(const char *path)
{
	return slice_has_prefix(slice_of(path), "/var/log/") ||
	       slice_has_prefix(slice_of(path), "/dev/shm/");
}

int missing_sources_needs_tie(const struct release_plan *r, const struct declared_service *m,
			      const struct stack_bind *b, const char **home)
{
	const struct mount *bind = project_bind_mount(m, b);
	struct arena *a = r->project->cli->arena;
	const char *name = arena_printf(a, "%s:%s", r->project->name, bind->source);
	const struct labels had = persistent_folders(a, stored_container(m));

	if (!host_path_is_of_system(bind->source) || !b->may_create ||
	    host_path_is_socket(bind->source) || !persistent_path(name) || m->details->is_placed ||
	    persistent_is_declined(m->container) ||
	    (!has_one_replica(m->spec) && persistent_needs_spread(m->spec)))
		return 0;
	if (missing_sources_find_stored(m, bind))
		return labels_get(&had, name) != NULL;
	if (project_volume_find(r->project, "Name", name))
		return 1;
	if (!is_programs_path(bind->source) &&
	    !(r->host->is_here && project_is_missing(r->project, bind->source)))
		return 0;
	const char *node_id = find_likely_home(r, *home);

	if (can_see_source(r, node_id, bind->source) ?
		    !project_is_missing(r->project, bind->source) :
		    !is_programs_path(bind->source) || !has_one_replica(m->spec))
		return 0;
	*home = *node_id ? node_id : *home;
	return 1;
}

int missing_sources_check_own(const struct release_plan *r, const struct declared_service *m,
			      const struct stack_bind *b, const char *home, struct errmsg *msg)
{
	const struct mount *bind = project_bind_mount(m, b);
	const int runs_on_home =
		!m->details->is_placed &&
		(has_one_replica(m->spec) || m->spec->mode.global || m->spec->mode.global_job);

	if (!r->host->is_here || !(runs_on_home || r->host->is_alone) ||
	    api_mounts_is_redirected(m->container, bind) ||
	    !project_is_missing(r->project, bind->source) ||
	    !can_see_source(r, find_likely_home(r, home), bind->source))
		return 0;
	if (host_path_is_socket(bind->source))
		return missing_sources_check_socket(r, m, b, NULL, msg);
	if (missing_sources_find_stored(m, bind)) {
		cli_printf(r->project->cli, CLI_ERR,
			   "warning: %s: %s is missing, and may have had content: bring it back, "
			   "or create it empty\n",
			   b->place, bind->source);
		return 0;
	}
	if (b->may_create)
		return 1;
	return is_made_by_task(r->project, bind->source) ?
		       0 :
		       missing_sources_refuse(b, bind->source, msg);
}

static int is_made_by_engine(struct arena *a, const struct declared_service *m,
			     const struct mount *bind)
{
	return bind->bind_options ? bind->bind_options->create_mountpoint :
				    persistent_creates_source(a, &m->container->labels, bind);
}

/* Gives a bind options where persistent_creates_source would decide otherwise than the file. Options that
 * say nothing forbid the creation. A stored bind without such options gets none. */
static void tell_engine(const struct release_plan *r, const struct declared_service *m,
			const struct stack_bind *b)
{
	struct arena *a = r->project->cli->arena;
	struct mount *bind = project_bind_mount(m, b);
	const char *path = bind->source;
	const struct mount *old = missing_sources_find_stored(m, bind) ?
					  persistent_find_mount(stored_container(m), bind->target) :
					  NULL;
	struct bind_options o =
		bind->bind_options ? *bind->bind_options : (struct bind_options){ 0 };

	o.create_mountpoint = b->may_create && !host_path_is_socket(path);
	if ((b->is_users && !host_path_is_socket(path)) || projects_version_of(path).len ||
	    o.create_mountpoint == is_made_by_engine(a, m, bind))
		return;
	if (old ? old->bind_options &&
			    (!bind->bind_options || old->bind_options->create_mountpoint) :
		  !o.create_mountpoint || host_path_is_of_system(path) ||
			    !can_see_source(r, m->origin, path) ||
			    project_is_missing(r->project, path))
		mounts_set_bind_options(a, bind, &o);
}

/* Returns 1 if the container gets, or has got, a folder that a file may replace. */
static int is_placeholder_bind(const struct release_plan *r, const struct declared_service *m,
			       const struct mount *bind, const char *line)
{
	const struct container_spec *had = stored_container(m);
	const char *before = had ? labels_get(&had->labels, PLACEHOLDERS_LABEL) : NULL;
	const struct compose_edge *edge = r->project->edge;
	struct arena *a = r->project->cli->arena;
	const int sees = can_see_source(r, m->origin, bind->source);
	struct strings names = { 0 };
	struct tar_entry e;

	if (missing_sources_find_stored(m, bind))
		return before && strstr(arena_printf(a, "\n%s", before), line) &&
		       !(sees && edge->look(a, bind->source, 1, &e, NULL) == 0 &&
			 e.kind != TAR_FOLDER);
	return sees && (project_is_missing(r->project, bind->source) ||
			(edge->list(a, bind->source, &names, NULL) == 0 && !names.count));
}

void missing_sources_finish(const struct release_plan *r, const struct declared_service *m)
{
	struct arena *a = r->project->cli->arena;
	const struct labels kept = persistent_folders(a, m->container);
	const char *all = "";

	for (uint32_t i = 0; i < m->details->binds.count; i++) {
		const struct stack_bind *b = LIST_AT(&m->details->binds, struct stack_bind, i);
		const struct mount *bind = project_bind_mount(m, b);
		const char *line = arena_printf(a, "\n%s\n", bind->target);
		int is_kept = 0;

		for (uint32_t n = 0; n < kept.count; n++)
			is_kept |= host_path_is_within(bind->source,
						       persistent_path(kept.items[n].key));
		if (is_kept)
			tell_engine(r, m, b);
		if (!projects_is_own(bind->source) && !host_path_is_socket(bind->source) &&
		    is_placeholder_bind(r, m, bind, line))
			all = arena_printf(a, "%s%s", all, line + 1);
	}
	if (*all)
		m->container->labels =
			labels_with(a, &m->container->labels, PLACEHOLDERS_LABEL, all);
}

int missing_sources_is_engines(const struct project *p, const char *path)
{
	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		for (uint32_t i = 0; m->is_chosen && i < m->details->binds.count; i++) {
			if (strcmp(project_bind_at(m, i)->source, path) == 0 &&
			    is_made_by_engine(p->cli->arena, m, project_bind_at(m, i)))
				return 1;
		}
	}
	return 0;
}
