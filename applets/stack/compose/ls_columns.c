/* Implements ls_columns.h. A project is only as safe as its least safe part, so the oldest copy
 * and the oldest backup stand for all. */
#include "applets/stack/compose/ls_columns.h"
#include <string.h>
#include "applets/stack/compose/project/project.h"
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/placement_notes.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/swarm/volume/volume_show.h"
#include "base/timefmt.h"
#include "applets/lib/model/persistent.h"

#define VOLUMES_PATH "/swarm/volumes"
#define BACKUPS_PATH "/swarm/offsite"

void ls_columns_announce(struct cli *cli)
{
	summary_announce_site(cli);
	prefetch_announce(cli, VOLUMES_PATH);
	prefetch_announce(cli, BACKUPS_PATH);
}

struct ls_columns_source ls_columns_read(struct cli *cli)
{
	struct ls_columns_source source = { .site = summary_read_site(cli) };
	struct errmsg ignored = { "" };

	/* After an error, the list is empty. */
	(void)volume_query_list(cli, cli->arena, VOLUMES_PATH, &source.volumes, &ignored);
	const struct json *backups = nullptr;

	if (cli_get(cli, cli->arena, BACKUPS_PATH, &backups, &ignored) == 0)
		(void)offsite_answers_read_status(cli->arena, backups, &source.backups, &ignored);
	return source;
}

static const char *find_home(const struct project *p)
{
	const struct objects *all = &p->state.services;
	const char *home = "";

	for (uint32_t i = 0; i < p->service_count && !*home; i++) {
		const struct json *s = objects_json(all, objects_find(all, p->services[i].meta.id));

		home = json_text(p->cli->arena, json_get(s, PLACEMENT_MEMBER), "Home");
	}
	return home;
}

static const char *format_moment(struct arena *a, int64_t at_ns)
{
	char text[TIME_TEXT_MAX] = "";

	if (at_ns)
		time_format(at_ns, text);
	return arena_str(a, slice_of(text));
}

/* Returns true if the volume has data, and a service of the project is pinned to it. */
static bool is_data_of(const struct project *p, const struct volume_answer *v)
{
	OBJECTS_EACH(user_answer, u, &v->users) {
		for (uint32_t i = 0; i < p->service_count; i++) {
			if (strcmp(u->service_id, p->services[i].meta.id) == 0)
				return u->is_pinned && !persistent_is_tie(v->stored.name);
		}
	}
	return false;
}

static void find_copy(const struct project *p, const struct list *volumes, struct ls_columns *facts)
{
	struct arena *a = p->cli->arena;
	int64_t oldest_ns = INT64_MAX;
	bool lacks_some = false, is_blocked = false;

	OBJECTS_EACH(volume_answer, v, volumes) {
		if (!is_data_of(p, v))
			continue;
		const struct volume *stored = &v->stored;
		const bool is_former = stored->former && !(stored->copy && stored->copy->copied_at);
		const struct volume_copy *copy = is_former ? &stored->former->copy : stored->copy;

		lacks_some |= !copy;
		if (*v->failover_obstacle && !is_blocked) {
			facts->failover_obstacle = v->failover_obstacle;
			is_blocked = !*v->failover_host;
		}
		if (!copy || copy->copied_at >= oldest_ns)
			continue;
		oldest_ns = copy->copied_at;
		facts->copy = volume_show_copy(p->cli, v);
		facts->copy_host = is_former ? v->former_copy_host : v->copy_host;
		facts->copied_at = format_moment(a, oldest_ns);
	}
	if (lacks_some && *facts->copy)
		facts->copy = arena_printf(a, "%s (in part)", facts->copy);
	if (*facts->failover_obstacle && *facts->copied_at)
		facts->copy = arena_printf(a, "%s (%s failover)", facts->copy,
					   is_blocked ? "no" : "partial");
}

static void find_backup(const struct project *p, const struct offsite_status *backups,
			struct ls_columns *facts)
{
	struct arena *a = p->cli->arena;
	const char *repository = arena_printf(a, "stack-%s", p->name);
	const struct offsite_part_status *oldest = NULL;
	int64_t oldest_ns = INT64_MAX;

	for (uint32_t i = 0; i < backups->parts.count; i++) {
		const struct offsite_part_status *e =
			LIST_AT(&backups->parts, struct offsite_part_status, i);
		const int64_t at_ns = offsite_answers_saved_ns(e);

		if (strcmp(e->repository, repository) != 0 || at_ns >= oldest_ns)
			continue;
		if (*e->omitted || e->is_empty)
			continue;
		oldest = e;
		oldest_ns = at_ns;
	}
	if (!oldest_ns && !backups->plan.is_on)
		oldest = NULL; /* backups are off */
	facts->backup = volume_show_backup(p->cli, oldest);
	facts->saved_at = format_moment(a, oldest ? oldest_ns : 0);
}

struct ls_columns ls_columns_find(const struct project *p, const struct ls_columns_source *source)
{
	struct arena *a = p->cli->arena;
	struct ls_columns facts = { find_home(p), .copy = "", .copy_host = "", .copied_at = "",
				    .failover_obstacle = "" };

	for (uint32_t i = 0; i < p->service_count; i++) {
		const struct strings own =
			summary_list_addresses(a, &source->site, &p->services[i]);

		for (uint32_t n = 0; n < own.count; n++) {
			if (!strings_have(&facts.addresses, own.items[n]))
				facts.addresses = strings_with(a, &facts.addresses, own.items[n]);
		}
	}
	find_copy(p, &source->volumes, &facts);
	find_backup(p, &source->backups, &facts);
	return facts;
}
