/* Implements present_data.h. Easy to get wrong: after a failure, a restore undoes each volume with
 * is_emptied, which would delete existing data that the recovery has kept. So such a volume never
 * has that flag. */
#include "applets/manager/backups/present_data.h"
#include <string.h>
#include "applets/manager/backups/drill_seal.h"
#include "applets/manager/backups/dumps.h"
#include "applets/manager/backups/private.h"
#include "applets/manager/backups/restore_planner.h"
#include "applets/manager/mounts/database.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/state/sealed.h"

/* Returns the volumes that the service's dump would empty, or be loaded into. */
static struct strings list_database(struct arena *a, const struct state *s,
				    const struct repository *r, const char *service)
{
	const struct service *db = state_find_name(s, OBJECT_SERVICE, service);

	if (!db)
		return (struct strings){};
	return database_find(a, s, db, labels_get(&r->image_volumes, service)).volumes;
}

static struct strings list_guarded_by_dump(struct arena *a, const struct state *s,
					   const struct repository *r, const char *service)
{
	const struct restore_request *dump = repository_find_request(r, RESTIC_DUMP, service);
	const struct strings all = list_database(a, s, r, service);
	struct strings guarded = {};

	for (uint32_t i = 0; dump && !dump->is_fallback && i < all.count; i++) {
		const struct restore_request *request =
			repository_find_request(r, RESTIC_VOLUME, all.items[i]);

		/* Do not guard a volume that an earlier attempt has restored: its files come from
		 * the backup. */
		if (!request || request->stage != OFFSITE_RESTORED)
			guarded = strings_with(a, &guarded, all.items[i]);
	}
	return guarded;
}

struct strings present_data_list_guarded(struct arena *a, const struct state *s,
					 const struct repository *r, const struct restic_part *part)
{
	const bool is_recovering = repository_is_recovering(repository_plan(s), r);
	const char *target = part->target ? part->target : part->name;

	if (part->is_only_checked)
		return (struct strings){};
	if (part->kind == RESTIC_DUMP && is_recovering)
		return list_guarded_by_dump(a, s, r, target);
	const bool is_unknown_folder =
		*target == '/' && strcmp(target, part->name) != 0 && !state_volume(s, target);

	if (part->kind != RESTIC_VOLUME || !(is_recovering || is_unknown_folder))
		return (struct strings){};
	return strings_with(a, &(struct strings){}, target);
}

static void warn_of_kept(struct backup_pass *backups, struct repository *r,
			 const struct restore_request *fetched, const char *name)
{
	struct arena *a = backups->arena;
	const char *run = "";

	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		const struct offsite_snapshot *snapshot =
			LIST_AT(&r->snapshots, struct offsite_snapshot, i);

		if (strcmp(snapshot->id, fetched->snapshot) == 0)
			run = arena_printf(a, " --at %s",
					   restore_planner_time_as_text(a, snapshot->run_at));
	}
	const char *text = arena_printf(
		a,
		"%s already has data on %s, and keeps it. %s set it back to the backup: swarmbox "
		"offsite restore%s %s%s",
		coverage_title(a, &(struct restic_part){ RESTIC_VOLUME, .name = name }, nullptr),
		node_query_name(backups->state, fetched->node_id),
		sealed_is_swarm(backups->state) ? "Only if that is not the original's storage," :
						  "To",
		run, fetched->part.kind == RESTIC_DUMP ? "dump:" : "",
		volume_argument(a, fetched->part.name));

	if (!strings_have(&r->restore_warnings, text))
		r->restore_warnings = strings_with(a, &r->restore_warnings, text);
}

/* Returns the name of a database whose fallback dump would replace the volume, or NULL. That dump
 * is loaded only if the database does not start on its restored volumes. */
static const char *find_spare_dump(struct backup_pass *backups, const struct repository *r,
				   const char *name)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&r->requests, struct restore_request, i);

		if (!request->is_spare)
			continue;
		const struct strings own =
			list_database(backups->arena, backups->state, r, offsite_target(request));

		if (strings_have(&own, name))
			return offsite_target(request);
	}
	return nullptr;
}

/* Replaces the request to load a dump by restore requests for the volumes that the load would have
 * emptied. These volumes need a home node, so the requests use the dump's node and staging
 * folder. */
static void replace_dump(struct backup_pass *backups, struct repository *r,
			 const struct restore_request *dump)
{
	const struct service *db =
		state_find_name(backups->state, OBJECT_SERVICE, offsite_target(dump));
	const struct strings names =
		db ? dumps_emptied(backups->arena, backups->state, db) : (struct strings){};

	repository_drop_request(r, RESTIC_DUMP, offsite_target(dump));
	for (uint32_t i = 0; i < names.count; i++) {
		struct restore_request *request = repository_request(
			backups->arena, r,
			&(struct restic_part){ RESTIC_VOLUME, .name = names.items[i] },
			&(struct offsite_snapshot){ dump->snapshot, .node_id = dump->node_id });

		request->stage = OFFSITE_STAGED;
		request->folder = dump->folder;
	}
}

void present_data_keep(struct backup_pass *backups, struct repository *r,
		       struct restore_request fetched, const struct strings *occupied)
{
	const struct strings guarded =
		present_data_list_guarded(backups->arena, backups->state, r, &fetched.part);

	for (uint32_t i = 0; i < guarded.count; i++) {
		const char *name = guarded.items[i];

		if (!strings_have(occupied, name))
			continue;
		warn_of_kept(backups, r, &fetched, name);
		drill_seal_note_kept(backups->arena, backups->state, r, name);
		for (const char *db = find_spare_dump(backups, r, name); db;
		     db = find_spare_dump(backups, r, name))
			repository_drop_request(r, RESTIC_DUMP, db);
	}
	if (fetched.part.kind == RESTIC_DUMP)
		replace_dump(backups, r, &fetched);
}
