/* Implements project_paths.h. */
#include "applets/stack/compose/project/project_paths.h"
#include <string.h>

const char *project_path_key(const struct project *p, const char *path)
{
	if (!p->folder[1] || !host_path_is_within(path, p->folder))
		return NULL;
	return arena_printf(p->cli->arena, "%s:.%s", p->name, path + strlen(p->folder));
}

const char *project_path_of_key(const char *key)
{
	const char *colon = strchr(key, ':');

	return colon && colon[1] == '.' && (!colon[2] || colon[2] == '/') ? colon + 1 : NULL;
}

bool project_path_is_within(const char *path, const char *outer)
{
	const size_t n = strlen(outer);

	return strncmp(path, outer, n) == 0 && (!path[n] || path[n] == '/');
}

bool project_path_is_within_any(const char *path, const struct strings *outer)
{
	for (uint32_t i = 0; i < outer->count; i++) {
		if (project_path_is_within(path, outer->items[i]))
			return true;
	}
	return false;
}

const char *project_path_local(const struct project *p, const char *path)
{
	return arena_printf(p->cli->arena, "%s%s", p->folder, path + 1);
}

struct mount *project_bind_mount(const struct declared_service *d, const struct stack_bind *b)
{
	return LIST_AT(&d->container->mounts, struct mount, b->mount);
}

struct mount *project_bind_at(const struct declared_service *d, uint32_t index)
{
	return project_bind_mount(d, LIST_AT(&d->details->binds, struct stack_bind, index));
}
