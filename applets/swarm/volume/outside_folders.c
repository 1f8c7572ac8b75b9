/* Implements outside_folders.h. A node measures a folder only once it has a task for it. */
#include "applets/swarm/volume/outside_folders.h"
#include <string.h>
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/volume/volume_show.h"
#include "applets/lib/model/settings.h"

enum { MEASURE_MS = 15000 };

struct outside_folder {
	const char *path;
	int is_awaited; /* its node may still report its size */
	const char *size; /* the size and the host as text, or NULL if unknown */
};

struct outside_folders {
	struct cli *cli;
	struct outside_folder *items;
	uint32_t count;
};

static struct outside_folders fetch_saved_folders(struct cli *cli, const char *stack)
{
	struct arena *a = cli->arena;
	const char *repository = stack ? arena_printf(a, "stack-%s", stack) : NULL;
	struct outside_folders all = { .cli = cli };
	struct errmsg ignored = { "" };
	const struct json *json = NULL;
	struct offsite_status status;

	if (cli_get(cli, a, "/swarm/offsite", &json, &ignored) < 0)
		return all;
	if (offsite_answers_read_status(a, json, &status, &ignored) < 0 || !status.plan.is_on)
		return all;
	for (uint32_t i = 0; i < status.parts.count; i++) {
		const struct offsite_part_status *p =
			LIST_AT(&status.parts, struct offsite_part_status, i);

		if (!*p->outside || *p->omitted)
			continue;
		if (repository && strcmp(p->repository, repository) != 0)
			continue;
		all.items = arena_grow(a, all.items, all.count, sizeof(*all.items));
		all.items[all.count++] =
			(struct outside_folder){ .path = p->outside, .is_awaited = !p->is_loose };
	}
	return all;
}

struct strings outside_folders_list(struct cli *cli, const char *stack)
{
	const struct outside_folders all = fetch_saved_folders(cli, stack);
	struct strings paths = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		paths = strings_with(cli->arena, &paths, all.items[i].path);
	return paths;
}

static void ask_for_size(struct cli *cli, struct arena *a, struct outside_folder *folder)
{
	const char *path =
		cli_path(a, "/swarm/volumes/%s?measure=1", volume_ref_of(cli, a, folder->path));
	struct errmsg ignored = { "" };
	struct volume_answer v;

	if (volume_query_get(cli, a, path, &v, &ignored) < 0)
		return;
	const struct holder_answer *home = volume_answer_home(&v);

	if (home && home->bytes)
		folder->size = arena_printf(cli->arena, "%s on %s",
					    volume_show_size(a, *home->bytes), v.host);
	else if (v.is_file)
		folder->size = arena_printf(cli->arena, "a file on %s", v.host);
	folder->is_awaited = !folder->size;
}

static int look_at_sizes(void *context, struct arena *a, struct errmsg *msg)
{
	const struct outside_folders *all = context;
	int is_waiting = 0;

	(void)msg;
	for (uint32_t i = 0; i < all->count; i++) {
		if (all->items[i].is_awaited)
			ask_for_size(all->cli, a, &all->items[i]);
		is_waiting |= all->items[i].is_awaited;
	}
	return !is_waiting;
}

void outside_folders_tell(struct cli *cli, const char *stack, const struct strings *known)
{
	const struct outside_folders all = fetch_saved_folders(cli, stack);
	struct outside_folders added = { cli, .items = all.items };
	const struct waiting_loop loop = { cli, look_at_sizes, &added, .limit_ms = MEASURE_MS };

	for (uint32_t i = 0; i < all.count; i++) {
		if (!strings_have(known, all.items[i].path))
			added.items[added.count++] = all.items[i];
	}
	(void)waiting_run(&loop, &(struct errmsg){ "" }); /* a size may stay unknown */
	for (uint32_t i = 0; i < added.count; i++) {
		const struct outside_folder *folder = &added.items[i];

		cli_printf(cli, CLI_ERR,
			   "Backups include %s (%s), unless the label " BACKUP_EXCLUDE_LABEL
			   " names it.\n",
			   folder->path, folder->size ? folder->size : "not measured");
	}
}
