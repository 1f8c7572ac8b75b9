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

/* A path may also be merely hidden from the node's container. */
static int is_gone(const struct project *p, const struct host *host, const char *path)
{
	struct tar_entry found;

	return host->is_here &&
	       p->edge->look(p->cli->arena, path, 1, &found, NULL) == ERR_NOT_FOUND &&
	       !(p->cli->check_path && p->cli->check_path(path, NULL) == ERR_UNSUPPORTED);
}

/* Returns where a folder of the namesake is now, if it has moved with the project's; or NULL. */
static const char *find_moved_place(const struct namesake *n, const struct host *host,
				    const char *place, const struct strings *created)
{
	const struct project *p = n->project;
	const size_t len = strlen(n->folder);

	if (strncmp(place, n->folder, len) != 0 || (place[len] && place[len] != '/') ||
	    !is_gone(p, host, place))
		return NULL;
	const char *moved = arena_printf(p->cli->arena, "%s%s", p->folder, place + len);

	return strings_have(created, moved) ? NULL : moved;
}

static int check_namesake(const struct namesake *n, const struct host *host,
			  const struct strings *created, struct errmsg *msg)
{
	const struct project *p = n->project;
	struct arena *a = p->cli->arena;
	const struct strings held = writable_of_service(a, &n->spec);
	const struct strings wanted = writable_of_service(a, n->member->spec);
	const int is_renamed = !p->is_named_by_command &&
			       (strcmp(n->folder, p->folder) == 0 || is_gone(p, host, n->folder));

	for (uint32_t i = 0; i < held.count; i++) {
		const char *moved = find_moved_place(n, host, held.items[i], created);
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
				"to %.200s: keep the name with -p %s, or first run 'swarmbox "
				"compose -p %s down'%s",
				p->name, n->stack, writable_describe(a, pair.next_place), n->stack,
				n->stack,
				moved ? "" : arena_printf(a, "; to run both, add -p %s", p->name));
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
