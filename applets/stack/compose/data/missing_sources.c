/* Implements missing_sources.h.
 *
 * Easy to get wrong: a source that is missing here may exist where the task runs, and a service
 * keeps running after its source is deleted. So only a new bind is refused, and only on its own
 * host. Also, whatever is added to a spec must stay there, or the next `up` would replace the tasks
 * needlessly. */
#include <string.h>

#include "applets/stack/compose/data/missing_sources.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/lib/flags/api_mounts.h"
#include "applets/lib/flags/mounts.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

/* Lists the targets of the binds whose source was an empty folder at first, one per line. */
#define PLACEHOLDERS_LABEL "com.docker.compose.bind.placeholders"

static const struct container_spec *stored_container(const struct declared_service *d)
{
	return d->stored ? d->stored->spec.task_template.container_spec : NULL;
}

const struct mount *missing_sources_find_stored(const struct declared_service *d,
						const struct mount *bind)
{
	const struct container_spec *had = stored_container(d);

	for (uint32_t i = 0; had && i < had->mounts.count; i++) {
		const struct mount *old = LIST_AT(&had->mounts, struct mount, i);

		if (old->read_only == bind->read_only &&
		    slice_is(slice_of(old->source), bind->source))
			return old;
	}
	return NULL;
}

/* Returns true if this command sees the path as that node's engine does. A NULL node_id means this
 * host. */
static bool can_see_source(const struct release_plan *r, const char *node_id, const char *path)
{
	const struct cli *cli = r->project->cli;

	return r->host->is_here && (!node_id || strcmp(node_id, r->host->node_id) == 0) &&
	       (!cli->check_path || cli->check_path(path, NULL) == 0);
}

/* Returns true if a task may create the path through a bind of a folder around it. */
static bool is_made_by_task(const struct project *p, const char *path)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; i < d->details->binds.count; i++) {
			const struct mount *bind = project_bind_at(d, i);

			if (!bind->read_only && host_path_is_within(path, bind->source) &&
			    strcmp(path, bind->source) != 0)
				return true;
		}
	}
	return false;
}

int missing_sources_check_socket(const struct release_plan *r, const struct declared_service *d,
				 const struct stack_bind *b, const char *node_id,
				 struct errmsg *msg)
{
	const struct mount *bind = project_bind_mount(d, b);

	if (!can_see_source(r, node_id, bind->source) ||
	    !project_is_missing(r->project, bind->source) || missing_sources_find_stored(d, bind) ||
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

static bool has_one_replica(const struct service_spec *spec)
{
	return !spec->mode.global && !spec->mode.global_job && project_replicas(spec) <= 1;
}

/* Returns true for a path under /var/log or /dev/shm, where programs create their own folders. */
static bool is_programs_path(const char *path)
{
	return slice_has_prefix(slice_of(path), "/var/log/") ||
	       slice_has_prefix(slice_of(path), "/dev/shm/");
}

/* Returns true if the bind of a system path may become a tie with this name: a volume without
 * content that keeps the service on the path's host (binds.h). */
static bool may_be_tie(const struct declared_service *d, const struct stack_bind *b,
		       const char *name)
{
	const char *source = project_bind_mount(d, b)->source;

	/* The project must be able to create the path as a folder. */
	if (!host_path_is_of_system(source) || !b->may_create || host_path_is_socket(source))
		return false;
	if (!persistent_path(name))
		return false;
	/* The compose file places the service itself, or says that binds must not pin it. */
	if (d->details->is_placed || persistent_is_declined(d->container))
		return false;
	/* Refuse if the replicas must spread, since they would all be kept on the path's host. */
	return has_one_replica(d->spec) || !persistent_needs_spread(d->spec);
}

bool missing_sources_needs_tie(const struct release_plan *r, const struct declared_service *d,
			       const struct stack_bind *b, const char *home)
{
	const struct mount *bind = project_bind_mount(d, b);
	struct arena *a = r->project->cli->arena;
	const char *name = arena_printf(a, "%s:%s", r->project->name, bind->source);
	const struct labels had = persistent_folders(a, stored_container(d));

	if (!may_be_tie(d, b, name))
		return false;
	/* A deployed bind keeps its volume, or its lack of one; a change would replace the tasks
	 * needlessly. */
	if (missing_sources_find_stored(d, bind))
		return labels_get(&had, name) != NULL;
	if (project_volume_find(r->project, name))
		return true;
	const bool is_missing_here =
		r->host->is_here && project_is_missing(r->project, bind->source);

	if (!is_programs_path(bind->source) && !is_missing_here)
		return false;
	/* A path that already exists on the project's home node belongs to the system, not to the
	 * project. */
	if (can_see_source(r, home, bind->source))
		return is_missing_here;
	/* We cannot see the home node's disk. So treat the path as the project's only if it is like
	 * /var/log/shop, and the service has one replica. */
	return is_programs_path(bind->source) && has_one_replica(d->spec);
}

int missing_sources_check_own(const struct release_plan *r, const struct declared_service *d,
			      const struct stack_bind *b, const char *home, struct errmsg *msg)
{
	const struct mount *bind = project_bind_mount(d, b);
	const int runs_on_home =
		!d->details->is_placed &&
		(has_one_replica(d->spec) || d->spec->mode.global || d->spec->mode.global_job);

	/* This host's disk is relevant only for tasks that run here. */
	if (!r->host->is_here || !(runs_on_home || r->host->is_alone))
		return 0;
	if (api_mounts_is_redirected(d->container, bind))
		return 0;
	if (!project_is_missing(r->project, bind->source))
		return 0;
	if (!can_see_source(r, home, bind->source))
		return 0;
	if (host_path_is_socket(bind->source))
		return missing_sources_check_socket(r, d, b, NULL, msg);
	if (missing_sources_find_stored(d, bind)) {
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

static int is_made_by_engine(struct arena *a, const struct declared_service *d,
			     const struct mount *bind)
{
	return bind->bind_options ? bind->bind_options->create_mountpoint :
				    persistent_creates_source(a, &d->container->labels, bind);
}

/* Returns true if a bind needs options, for the engine to create its source or not, as `creates`
 * says. Without them, the engine would do the opposite. */
static bool needs_bind_options(const struct release_plan *r, const struct declared_service *d,
			       const struct mount *bind, bool creates)
{
	const struct mount *old = missing_sources_find_stored(d, bind) ?
					  persistent_find_mount(stored_container(d), bind->target) :
					  nullptr;

	/* A deployed bind keeps its form, or the tasks would be replaced for nothing. */
	if (old)
		return old->bind_options &&
		       (!bind->bind_options || old->bind_options->create_mountpoint);
	/* Empty options forbid the engine to create the source. */
	if (!creates)
		return true;
	if (host_path_is_of_system(bind->source))
		return true;
	/* A source that is known to exist needs no creation. */
	return !can_see_source(r, d->origin, bind->source) ||
	       project_is_missing(r->project, bind->source);
}

/* Sets a bind's options if, without them, the engine would create a missing source against the
 * compose file's wish, or fail to create it (persistent_creates_source). */
static void tell_engine(const struct release_plan *r, const struct declared_service *d,
			const struct stack_bind *b)
{
	struct arena *a = r->project->cli->arena;
	struct mount *bind = project_bind_mount(d, b);
	const bool is_socket = host_path_is_socket(bind->source);
	struct bind_options o = bind->bind_options ? *bind->bind_options : (struct bind_options){};

	o.create_mountpoint = b->may_create && !is_socket;
	/* No options are needed for the user's folders or for stored release files, because `up`
	 * itself creates them. */
	if ((b->is_users && !is_socket) || projects_version_of(bind->source).len)
		return;
	if (o.create_mountpoint == is_made_by_engine(a, d, bind))
		return;
	if (needs_bind_options(r, d, bind, o.create_mountpoint))
		mounts_set_bind_options(a, bind, &o);
}

/* Returns true if the bind's source is, or was, an empty folder that a file may replace later. */
static bool is_placeholder_bind(const struct release_plan *r, const struct declared_service *d,
				const struct mount *bind, const char *line)
{
	const struct container_spec *had = stored_container(d);
	const char *before = had ? labels_get(&had->labels, PLACEHOLDERS_LABEL) : NULL;
	const struct compose_edge *edge = r->project->edge;
	struct arena *a = r->project->cli->arena;
	const int sees = can_see_source(r, d->origin, bind->source);
	struct strings names = { 0 };
	struct tar_entry e;

	if (missing_sources_find_stored(d, bind))
		return before && strstr(arena_printf(a, "\n%s", before), line) &&
		       !(sees && edge->look(a, bind->source, 1, &e, NULL) == 0 &&
			 e.kind != TAR_FOLDER);
	return sees && (project_is_missing(r->project, bind->source) ||
			(edge->list(a, bind->source, &names, NULL) == 0 && !names.count));
}

void missing_sources_finish(const struct release_plan *r, const struct declared_service *d)
{
	struct arena *a = r->project->cli->arena;
	const struct labels folders = persistent_folders(a, d->container);
	const char *all = "";

	for (uint32_t i = 0; i < d->details->binds.count; i++) {
		const struct stack_bind *b = LIST_AT(&d->details->binds, struct stack_bind, i);
		const struct mount *bind = project_bind_mount(d, b);
		const char *line = arena_printf(a, "\n%s\n", bind->target);
		int is_persistent = 0;

		for (uint32_t n = 0; n < folders.count; n++)
			is_persistent |= host_path_is_within(bind->source,
							     persistent_path(folders.items[n].key));
		if (is_persistent)
			tell_engine(r, d, b);
		if (!projects_is_own(bind->source) && !host_path_is_socket(bind->source) &&
		    is_placeholder_bind(r, d, bind, line))
			all = arena_printf(a, "%s%s", all, line + 1);
	}
	if (*all)
		d->container->labels =
			labels_with(a, &d->container->labels, PLACEHOLDERS_LABEL, all);
}

bool missing_sources_is_engines(const struct project *p, const char *path)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; d->is_chosen && i < d->details->binds.count; i++) {
			if (strcmp(project_bind_at(d, i)->source, path) == 0 &&
			    is_made_by_engine(p->cli->arena, d, project_bind_at(d, i)))
				return true;
		}
	}
	return false;
}
