/* A project that gets another name is a second project: `up` ends none of the first one's
 * containers, so their node lets both write. The name changes with `name:`, with .env, or with the
 * name of the project's folder.
 *
 * Easy to get wrong: one folder may run twice on purpose, as "blue" and "green". The command then
 * names the project, and the managers only warn. */
#include <string.h>

#include "applets/compose/steps/steps.h"
#include "applets/stack/renames.h"
#include "docker/project_labels.h"
#include "docker/writable.h"

/* A stored service of another project, and the member that has its key. */
struct namesake {
	struct project *project;
	const struct member *member;
	struct service_spec spec;
	const char *stack, *folder; /* of its project */
};

static int is_named_by_command(const struct project *p)
{
	const struct compose_globals *given = &p->edge->globals;

	return slice_of(given->name).len || given->env_files.count ||
	       slice_of(p->cli->env(p->cli, "COMPOSE_PROJECT_NAME")).len;
}

/* Returns where the namesake's folder is now, if it has moved along with the project's; or NULL. */
static const char *find_moved_place(const struct namesake *n, const char *place,
				    const struct strings *created)
{
	const struct project *p = n->project;
	const size_t len = strlen(n->folder);
	struct arena *a = p->cli->arena;
	struct tar_entry found;

	if (strncmp(place, n->folder, len) != 0 || (place[len] && place[len] != '/') ||
	    p->edge->look(a, place, 1, &found, NULL) != ERR_NOT_FOUND)
		return NULL;
	if (p->cli->check_path && p->cli->check_path(place, NULL) == ERR_UNSUPPORTED)
		return NULL; /* it is only hidden from the node's container */
	const char *moved = arena_printf(a, "%s%s", p->folder, place + len);

	return strings_have(created, moved) ? NULL : moved;
}

static int check_namesake(const struct namesake *n, const struct host *host,
			  const struct strings *created, struct errmsg *msg)
{
	const struct project *p = n->project;
	struct arena *a = p->cli->arena;
	const struct strings held = writable_of_service(a, &n->spec);
	const struct strings wanted = writable_of_service(a, n->member->spec);
	const int is_renamed = !is_named_by_command(p) &&
			       slice_is(slice_of(labels_get(&n->spec.labels, PROJECT_FILES_LABEL)),
					p->files);

	for (uint32_t i = 0; i < held.count; i++) {
		const char *moved =
			host->is_here ? find_moved_place(n, held.items[i], created) : NULL;
		const struct renames_pair pair = { .former = &n->spec,
						   .next = n->member->spec,
						   .former_place = held.items[i],
						   .next_place = moved ? moved : held.items[i],
						   .node_id = moved ? host->node_id : NULL };
		int collides = 0;

		if (!(moved || is_renamed) || !writable_has(&wanted, pair.next_place))
			continue;
		if (renames_find_collision(p->cli, &pair, &collides, msg) < 0)
			return ERR_IO;
		if (collides)
			return errmsg_set(
				msg, ERR_IN_USE,
				"project %s seems to be %s under a new name, and both would write "
				"to %.200s: first run 'swarmbox compose -p %s down', or keep the "
				"name with -p %s",
				p->name, n->stack, writable_describe(a, pair.next_place), n->stack,
				n->stack);
	}
	return 0;
}

int former_name_check(struct project *p, const struct host *host, const struct strings *created,
		      struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	int err = 0;

	for (const struct json *e = json_first(p->state.services); e && !err; e = json_next(e)) {
		const struct json *spec = json_get(e, "Spec"), *labels = json_get(spec, "Labels");
		const struct slice key = json_string(json_get(labels, STACK_SERVICE_LABEL));
		struct namesake n = { .project = p, .member = project_member(p, key) };

		if (!n.member || !n.member->is_chosen)
			continue;
		n.stack = json_text(a, labels, STACK_LABEL);
		n.folder = json_text(a, labels, PROJECT_FOLDER_LABEL);
		if (!*n.folder || strcmp(n.stack, p->name) == 0)
			continue;
		err = model_decode(a, &service_spec_table, MODEL_API, spec, &n.spec, msg);
		if (err == 0)
			err = check_namesake(&n, host, created, msg);
	}
	return err;
}
