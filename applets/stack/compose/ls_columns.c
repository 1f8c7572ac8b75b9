/* Implements ls_columns.h. A project is only as safe as its least safe part, so the oldest copy
 * and the oldest backup stand for all. */
#include "applets/stack/compose/ls_columns.h"
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/placement_notes.h"
#include "applets/stack/compose/private.h"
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
	struct ls_columns_source source = { summary_read_site(cli), NULL, NULL };
	struct errmsg ignored = { "" };

	if (cli_get(cli, cli->arena, VOLUMES_PATH, &source.volumes, &ignored) < 0)
		source.volumes = NULL;
	if (cli_get(cli, cli->arena, BACKUPS_PATH, &source.backups, &ignored) < 0)
		source.backups = NULL;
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

/* Returns true if the volume has data that the project's tasks follow. */
static bool is_data_of(const struct project *p, const struct json *volume)
{
	for (const struct json *u = json_first(json_get(volume, "Users")); u; u = json_next(u)) {
		const struct slice id = json_string(json_get(u, "ServiceID"));

		for (uint32_t i = 0; i < p->service_count; i++) {
			if (slice_is(id, p->services[i].meta.id))
				return json_is_true(json_get(u, "Bound")) &&
				       !persistent_is_tie(json_text(p->cli->arena, volume, "Name"));
		}
	}
	return false;
}

static void find_copy(const struct project *p, const struct json *volumes, struct ls_columns *facts)
{
	struct arena *a = p->cli->arena;
	int64_t oldest_ns = INT64_MAX;
	bool lacks_some = false;

	for (const struct json *e = json_first(volumes); e; e = json_next(e)) {
		struct shown_volume s = { .json = e };

		if (!is_data_of(p, e))
			continue;
		objects_decode(a, &volume_table, e, &s.v);
		const bool is_former = s.v.former && !(s.v.copy && s.v.copy->copied_at);
		const struct volume_copy *copy = is_former ? &s.v.former->copy : s.v.copy;

		lacks_some |= !copy;
		if (!copy || copy->copied_at >= oldest_ns)
			continue;
		oldest_ns = copy->copied_at;
		facts->copy = volume_show_copy(p->cli, &s);
		facts->copy_host = json_text(a, e, is_former ? "FormerCopyHost" : "CopyHost");
		facts->copied_at = format_moment(a, oldest_ns);
	}
	if (lacks_some && *facts->copy)
		facts->copy = arena_printf(a, "%s (in part)", facts->copy);
}

static void find_backup(const struct project *p, const struct json *backups,
			struct ls_columns *facts)
{
	struct arena *a = p->cli->arena;
	const char *repository = arena_printf(a, "stack-%s", p->name);
	const struct json *oldest = NULL;
	int64_t oldest_ns = INT64_MAX;

	for (const struct json *e = json_first(json_get(backups, "Parts")); e; e = json_next(e)) {
		int64_t at_ns = 0;

		(void)time_parse(json_string(json_get(e, "SavedAt")), &at_ns); /* "": none */
		if (!slice_is(json_string(json_get(e, "Repository")), repository) ||
		    json_string(json_get(e, "Omitted")).len || at_ns >= oldest_ns ||
		    json_is_true(json_get(e, "Empty")))
			continue;
		oldest = e;
		oldest_ns = at_ns;
	}
	if (!oldest_ns && !json_is_true(json_get(json_get(backups, "Plan"), "On")))
		oldest = NULL; /* none will come */
	facts->backup = volume_show_backup(p->cli, oldest);
	facts->saved_at = format_moment(a, oldest ? oldest_ns : 0);
}

struct ls_columns ls_columns_find(const struct project *p, const struct ls_columns_source *source)
{
	struct arena *a = p->cli->arena;
	struct ls_columns facts = { find_home(p), .copy = "", .copy_host = "", .copied_at = "" };

	for (uint32_t i = 0; i < p->service_count; i++) {
		const struct strings own =
			summary_list_addresses(a, &source->site, &p->services[i]);

		for (uint32_t n = 0; n < own.count; n++) {
			if (!strings_have(&facts.addresses, own.items[n]))
				facts.addresses = strings_with(a, &facts.addresses, own.items[n]);
		}
	}
	find_copy(p, source->volumes, &facts);
	find_backup(p, source->backups, &facts);
	return facts;
}
