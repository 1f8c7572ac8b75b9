/* Implements bind_walk.h. */
#include "applets/stack/compose/data/bind_walk.h"
#include <string.h>
#include "base/path.h"

enum path_content bind_walk_look(struct bind_walk *w, const char *path)
{
	const struct cli *cli = w->project->cli;
	struct strings names = {};

	if (*w->unseen.text)
		return PATH_EMPTY;
	if (w->host->is_here && cli->check_path && cli->check_path(path, &w->unseen) < 0)
		return PATH_EMPTY;
	if (project_is_missing(w->project, path))
		return PATH_MISSING;
	if (w->project->edge->list(cli->arena, path, &names, nullptr) < 0)
		return PATH_FILLED;
	for (uint32_t i = 0; i < names.count; i++) {
		if (!host_path_is_placeholder(names.items[i]))
			return PATH_FILLED;
	}
	return PATH_EMPTY;
}

bool bind_walk_is_here(const struct bind_walk *w, const char *node_id)
{
	return w->host->is_here && (!node_id || strcmp(node_id, w->host->node_id) == 0);
}

const char *bind_walk_resolve(const struct bind_walk *w, const char *path)
{
	const struct project *p = w->project;
	const char *above = path;
	struct tar_entry found;

	if (!w->host->is_here)
		return path;
	while (above[1] && p->edge->look(p->cli->arena, above, 1, &found, NULL) < 0)
		above = path_clean(p->cli->arena, above, SLICE(".."));
	return above[1] ?
		       arena_printf(p->cli->arena, "%s%s", p->edge->resolve(p->cli->arena, above),
				    path + strlen(above)) :
		       path;
}

bool bind_walk_is_hosts_path(const char *path)
{
	return host_path_is_volatile(path) || host_path_is_of_system(path);
}

bool bind_walk_is_lost(const struct volume_answer *volume)
{
	return volume && volume->state == VOLUME_STATE_LOST;
}
