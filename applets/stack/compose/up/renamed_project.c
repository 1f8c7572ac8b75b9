/* Implements renamed_project.h. A project that gets another name is a second project. `up` stops
 * none of the first project's containers, so the containers of both would write to the same data.
 * The name changes with `name:`, with .env, with the name of the project's folder, or with a link
 * to that folder.
 *
 * Easy to get wrong: a user may deploy one folder twice on purpose, as the projects "blue" and
 * "green". The user then gives the project's name in the command, and the managers only warn. */
#include <string.h>

#include "applets/stack/compose/up/renamed_project.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/deploy/renames.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/engine/writable.h"

/* A deployed service of another project, and this project's service with the same key in the
 * compose file. */
struct namesake {
	const struct release_plan *release;
	struct project *project;
	const struct host *host;
	const struct strings *created; /* the folders that this `up` makes */
	const struct declared_service *service;
	struct service_spec spec;
	const char *stack, *folder; /* name and checkout of the other project */
};

/* Returns true if the path is really missing, and not only hidden from the container that we run
 * in. */
static bool is_gone(const struct project *p, const struct host *host, const char *path)
{
	return host->is_here && project_is_missing(p, path) &&
	       !(p->cli->check_path && p->cli->check_path(path, NULL) == ERR_UNSUPPORTED);
}

static bool is_same_path(const struct project *p, const struct host *host, const char *one,
			 const char *other)
{
	struct arena *a = p->cli->arena;

	if (!host->is_here || *one != '/' || *other != '/')
		return strcmp(one, other) == 0;
	return strcmp(p->edge->resolve(a, one), p->edge->resolve(a, other)) == 0;
}

/* Returns the new path of one of the other project's folders, if it has moved with the checkout; or
 * NULL. */
static const char *find_moved_path(const struct namesake *n, const char *path)
{
	const struct project *p = n->project;
	const size_t len = strlen(n->folder);

	if (strncmp(path, n->folder, len) != 0 || (path[len] && path[len] != '/') ||
	    !is_gone(p, n->host, path))
		return NULL;
	const char *moved = arena_printf(p->cli->arena, "%s%s", p->folder, path + len);

	return strings_have(n->created, moved) ? NULL : moved;
}

/* Returns the service's name for that volume or folder, or NULL if it does not write there. */
static const char *find_wanted_path(const struct namesake *n, const char *path)
{
	const struct strings wanted = writable_of_service(n->project->cli->arena, n->service->spec);

	for (uint32_t i = 0; i < wanted.count; i++) {
		if (is_same_path(n->project, n->host, wanted.items[i], path))
			return wanted.items[i];
	}
	return writable_has(&wanted, path) ? path : NULL;
}

static int refuse_new_name(const struct namesake *n, const char *path, int may_run_both,
			   struct errmsg *msg)
{
	const struct project *p = n->project;
	struct arena *a = p->cli->arena;
	const char *both =
		arena_printf(a, "; only if two containers may share it, add -p %s", p->name);

	return errmsg_set(
		msg, ERR_IN_USE,
		"project %s seems to be %s under a new name, and both would write to "
		"%.200s, which destroys a database: keep the name with -p %s, or first run "
		"'swarmbox compose -p %s down'%s",
		p->name, n->stack, writable_describe(a, path), n->stack, n->stack,
		may_run_both ? both : "");
}

/* Returns true if this project's former checkout is gone, like the other project's. The current
 * folder is then this project's checkout after a move, and not the other project's. */
static bool has_moved_itself(const struct namesake *n)
{
	const struct declared_service *d = n->service;
	const char *own =
		d->stored ? labels_get(&d->stored->spec.labels, PROJECT_FOLDER_LABEL) : NULL;

	return own && is_gone(n->project, n->host, own);
}

static int check_namesake(const struct namesake *n, struct errmsg *msg)
{
	const struct project *p = n->project;
	const struct strings held = writable_of_service(p->cli->arena, &n->spec);
	const int is_renamed =
		!p->is_named_by_command &&
		(is_same_path(p, n->host, n->folder, p->folder) || is_gone(p, n->host, n->folder));

	for (uint32_t i = 0; i < held.count; i++) {
		const char *moved = find_moved_path(n, held.items[i]);
		const struct renames_pair pair = {
			.former = &n->spec,
			.next = n->service->spec,
			.former_data = held.items[i],
			.next_data = find_wanted_path(n, moved ? moved : held.items[i]),
			.node_id = moved ? n->host->node_id : NULL,
		};
		int collides = 0;

		if (!(moved || is_renamed) || !pair.next_data ||
		    (moved && (project_record_has_other_origin(n->release, n->stack) ||
			       has_moved_itself(n))))
			continue;
		if (renames_find_collision(p->cli, &pair, &collides, msg) < 0)
			return ERR_IO;
		if (collides)
			return refuse_new_name(n, pair.next_data, !moved, msg);
	}
	return 0;
}

int renamed_project_check(const struct release_plan *r, const struct strings *created,
			  struct errmsg *msg)
{
	struct project *p = r->project;
	int err = 0;

	OBJECTS_EACH(service, s, &p->state.services) {
		const struct labels *labels = &s->spec.labels;
		const struct slice key = slice_of(labels_get(labels, STACK_SERVICE_LABEL));
		struct namesake n = { r, p, r->host, created, .service = project_find_key(p, key) };

		if (!n.service || !n.service->is_chosen)
			continue;
		n.stack = objects_label(labels, STACK_LABEL);
		n.folder = objects_label(labels, PROJECT_FOLDER_LABEL);
		if (!*n.folder || strcmp(n.stack, p->name) == 0)
			continue;
		n.spec = s->spec;
		if (err == 0 && n.spec.task_template.container_spec)
			err = check_namesake(&n, msg);
	}
	return err;
}
