/* Implements externals.h. A script may create a volume just before its deploy, so the check leaves
 * the node some time to report that. */
#include "applets/stack/deploy/externals.h"
#include <string.h>
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/waiting.h"
#include "applets/lib/flags/engine_limits.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/same_path.h"
#include "applets/lib/model/volume.h"

#define SLOT_ENDING "{{" SLOT_TEMPLATE "}}"

enum { REPORT_WAIT_MS = 2000, REPORT_POLL_MS = 100 };

/* Adds the names of the container's external volumes. For a per-slot volume, it adds the first
 * slot's name. Other templates are skipped, because only a task can expand them. */
static void add_external_names(struct arena *a, const struct container_spec *c,
			       struct strings *names)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		const char *name = m->source;

		if (!volume_is_external(c, m))
			continue;
		const char *braces = strstr(name, "{{");

		if (braces && strcmp(braces, SLOT_ENDING) != 0)
			continue;
		if (braces)
			name = arena_printf(a, "%.*s1", (int)(braces - name), name);
		if (!strings_have(names, name))
			*names = strings_with(a, names, name);
	}
}

struct external {
	struct cli *cli;
	const char *name;
	uint64_t end_ms; /* until then, a node may yet report the volume */
};

/* Returns 1 if a node has the volume or a copy. Otherwise it returns 0 until x->end_ms, and then
 * ERR_NOT_FOUND. Other errors are those of cli_get. */
static int look_at_external(void *context, struct arena *a, struct errmsg *msg)
{
	const struct external *x = context;
	struct volume_answer v;
	const int err =
		volume_query_get(x->cli, a, cli_path(a, "/swarm/volumes/%s", x->name), &v, msg);

	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	if (*v.copy_host || v.stored.arrival)
		return 1;
	OBJECTS_EACH(holder_answer, h, &v.holders)
		if (h->is_seen && h->standing != HOLDER_DOOMED)
			return 1;
	return x->cli->now_ms(x->cli) < x->end_ms ? 0 : ERR_NOT_FOUND;
}

/* Waits for a node to report the volume, and then asks the manager's engine, which also knows
 * volumes that no node lists. */
static int find_external(struct cli *cli, const char *name, uint64_t end_ms, struct errmsg *msg)
{
	struct external x = { cli, name, end_ms };
	const struct waiting_loop loop = { cli, look_at_external, &x, .pause_ms = REPORT_POLL_MS };
	const int err = waiting_run(&loop, msg);
	const struct json *v;

	if (err >= 0)
		return err ? 0 : errmsg_set(msg, ERR_IO, "interrupted");
	if (err != ERR_NOT_FOUND)
		return err;
	return cli_get(cli, cli->arena, cli_path(cli->arena, "/volumes/%s", name), &v, msg) == 0 ?
		       0 :
		       err;
}

static int check_engines(struct cli *cli, const struct stack *stack, struct errmsg *msg)
{
	for (uint32_t i = 0; i < stack->services.count; i++) {
		const struct service_spec *s = LIST_AT(&stack->services, struct service_spec, i);
		const int err = engine_limits_check(cli, &s->task_template, NULL, msg);

		if (err < 0)
			return errmsg_prefix(
				msg, err, "%s",
				LIST_AT(&stack->details, struct stack_service, i)->place);
	}
	return 0;
}

int externals_check(struct cli *cli, const struct stack *stack, struct errmsg *msg)
{
	const struct service_spec *specs = stack->services.items;
	struct strings names = { NULL, 0 };
	const uint64_t end_ms = cli->now_ms(cli) + REPORT_WAIT_MS;

	for (uint32_t i = 0; i < stack->services.count; i++)
		add_external_names(cli->arena, specs[i].task_template.container_spec, &names);
	for (uint32_t i = 0; i < names.count; i++) {
		struct slice name = slice_of(names.items[i]);
		int err = find_external(cli, names.items[i], end_ms, msg);

		if (err == ERR_NOT_FOUND)
			return errmsg_set(
				msg, err,
				"external volume \"%.*s\" not found on any node: correct its "
				"name, or create it with 'docker volume create'",
				SLICE_SHOWN(name));
		if (err < 0)
			return err;
	}
	return check_engines(cli, stack, msg);
}

/* Returns the path that the engine mounts, or NULL. */
static const char *host_path_of_mount(const struct mount *m)
{
	const struct driver_config *driver = m->volume_options ? m->volume_options->driver : NULL;

	if (slice_is(slice_of(m->type), "bind"))
		return m->source;
	return driver ? labels_get(&driver->options, "device") : NULL;
}

/* Returns true if this container must see the path as the host does. Any other path refers to each
 * node's own files. */
static bool is_project_path(const char *path, const char *folder)
{
	return path && *path == '/' &&
	       ((folder[1] && host_path_is_within(path, folder)) ||
		(host_path_is_within(folder, SAME_PATH_HOST) &&
		 host_path_is_within(path, SAME_PATH_HOST)));
}

int externals_check_paths(struct cli *cli, const struct stack *stack, const char *folder,
			  struct errmsg *msg)
{
	for (uint32_t i = 0; i < stack->services.count && cli->check_path; i++) {
		const struct service_spec *s = LIST_AT(&stack->services, struct service_spec, i);
		const struct list *mounts = &s->task_template.container_spec->mounts;

		for (uint32_t k = 0; k < mounts->count; k++) {
			const char *path = host_path_of_mount(LIST_AT(mounts, struct mount, k));

			if (is_project_path(path, folder) &&
			    cli->check_path(path, NULL) == ERR_UNSUPPORTED)
				return errmsg_prefix(msg, cli->check_path(path, msg), "%s",
						     s->name);
		}
	}
	return 0;
}
