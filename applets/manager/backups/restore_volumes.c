/* Implements restore_volumes.h. */
#include "applets/manager/backups/restore_volumes.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/manager/volumes/set_store.h"
#include "applets/manager/placement/node_query.h"
#include "applets/lib/model/session.h"

enum { ORIGIN_LEVEL = 8 }; /* the first level at which a volume stores `restored_from` */

#define REVERT_PAUSE_NS (10 * SECOND_NS) /* after an attempt that has failed */

static struct set_event import_of_request(const struct restore_request *request)
{
	return (struct set_event){ SET_IMPORT, .volume = request->part.target, request->node_id,
				   .folder = request->folder };
}

/* Returns the project's name if the request restores one of its volumes under another name, or else
 * nullptr. */
static const char *find_origin_of_copy(const struct backup_pass *backups,
				       const struct repository *r,
				       const struct restore_request *request)
{
	if (state_level(backups->state) < ORIGIN_LEVEL || persistent_path(request->part.target) ||
	    slice_is(slice_of(request->part.name), request->part.target))
		return nullptr;
	return repository_stack(r->name);
}

static bool is_volume_at(const struct restore_request *request, int stage)
{
	return request->part.kind == RESTIC_VOLUME && !request->part.is_only_checked &&
	       request->stage == stage;
}

/* Returns true if the import that began after request->generation has given the volume new
 * content. */
static bool has_new_content(const struct backup_pass *backups,
			    const struct restore_request *request)
{
	const struct volume *v = state_volume(backups->state, request->part.target);
	const struct volume_holder *home = volume_home(v);

	if (!v || !home || strcmp(home->node_id, request->node_id) != 0)
		return false;
	return v->lineage ? v->lineage > request->generation :
			    !v->err && home->generation > request->generation;
}

/* ---- new content ---- */

/* Returns true if the request has also replaced the data of v, because v is on the same node and at
 * or below `around`, the path of the request's target. */
static bool is_carried_by(const struct backup_pass *backups, const struct restore_request *request,
			  const char *around, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	if (!home || strcmp(home->node_id, request->node_id) != 0 ||
	    strcmp(v->name, request->part.target) == 0)
		return false;
	const char *path = bind_volume_path(backups->arena, backups->state, NULL, v->name);

	return path && host_path_is_within(path, around);
}

/* The import has also replaced other projects' folders within its target. Records that, because
 * their tasks would otherwise mistake the change for a missing disk. Returns false if this must be
 * repeated in a later transaction. */
static bool accept_inner_folders(struct backup_pass *backups, const struct repository *r,
				 const struct restore_request *request)
{
	const char *around =
		bind_volume_path(backups->arena, backups->state, r, request->part.target);
	struct set_store sets = { .pass = backups->pass };
	bool is_done = true;

	for (struct map_entry *e = state_first(backups->state, OBJECT_VOLUME);
	     e && around && is_done; e = map_next(e)) {
		const struct volume *v = state_entry(e);
		const struct set_event event = { SET_CARRIED, .volume = v->name, request->node_id };

		if (is_carried_by(backups, request, around, v))
			is_done = txn_has_room(backups->pass->txn,
					       (uint32_t)sets.sets.count + SET_MEMBERS_MAX + 1) &&
				  set_store_submit(&sets, event).next;
	}
	(void)set_store_write(&sets); /* the volumes may be unchanged */
	return is_done;
}

/* Updates the restore requests whose imports have ended, and returns the first failure. A failed
 * import has changed nothing, so its request returns to OFFSITE_WANTED. */
static struct import_outcome follow_imports(struct backup_pass *backups, struct repository *r)
{
	struct import_outcome failed = { 0 };

	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct restore_request *request = LIST_AT(&r->requests, struct restore_request, i);
		const struct volume *v =
			is_volume_at(request, OFFSITE_IMPORTING) ?
				state_volume(backups->state, request->part.target) :
				NULL;

		if (!is_volume_at(request, OFFSITE_IMPORTING) || (v && v->import))
			continue;
		if (has_new_content(backups, request) && !accept_inner_folders(backups, r, request))
			continue;
		r->restore_at = backups->pass->wall_ns;
		request->stage =
			has_new_content(backups, request) ? OFFSITE_RESTORED : OFFSITE_WANTED;
		if (request->stage == OFFSITE_WANTED && !failed.request)
			failed = (struct import_outcome){
				request, v && v->err ? v->err : "its import was cancelled", 0
			};
	}
	return failed;
}

/* Returns true if another request restores a folder that contains this request's target, and has
 * not reached the stage `done`. The outer import must come first, because it would replace the
 * inner folder. A volume that binds a folder is treated as being inside that folder. */
static bool awaits_outer_folder(const struct backup_pass *backups, const struct repository *r,
				const struct restore_request *request, int done)
{
	const char *path =
		bind_volume_path(backups->arena, backups->state, r, request->part.target);

	for (uint32_t i = 0; i < r->requests.count && path; i++) {
		const struct restore_request *outer =
			LIST_AT(&r->requests, struct restore_request, i);

		if (outer == request || outer->part.kind != RESTIC_VOLUME || outer->stage == done)
			continue;
		const char *around =
			bind_volume_path(backups->arena, backups->state, r, outer->part.target);

		if (!around || !host_path_is_within(path, around))
			continue;
		if (strcmp(path, around) != 0 ||
		    strcmp(outer->part.target, request->part.target) < 0)
			return true;
	}
	return false;
}

static struct import_outcome check_import(struct backup_pass *backups,
					  struct restore_request *request)
{
	const char *refusal = set_store_ask(backups->pass, import_of_request(request)).refusal;

	if (backup_jobs_obstacle(backups, request->node_id))
		return (struct import_outcome){ request,
						backup_jobs_obstacle(backups, request->node_id),
						0 };
	return (struct import_outcome){ refusal ? request : NULL, refusal, 1 };
}

static void note_former_content(const struct backup_pass *backups, const struct repository *r,
				struct restore_request *request)
{
	const struct volume_holder *home =
		volume_home(state_volume(backups->state, request->part.target));
	const struct covered *c =
		coverage_find(&backups->covered, RESTIC_VOLUME, request->part.target);

	/* A recovery has no former content to put back. When a database falls back to its dump, the
	 * former content stays as its first import has recorded it. */
	if (repository_is_recovering(backups->plan, r) || request->is_fallback)
		return;
	if (home && strcmp(home->node_id, request->node_id) != 0)
		request->lost_home = home->node_id;
	/* a restore of uploaded archives cannot be retried, so each volume must be undone on
	 * failure */
	else if (r->restore.is_staged)
		request->had_data = 1;
	else
		request->had_data = home ? !volume_is_missing(home) : c && c->is_loose;
}

/* All imports begin in one transaction, so that no task starts on only some of the new volumes. */
static struct import_outcome begin_imports(struct backup_pass *backups, struct repository *r)
{
	struct restore_request *all = r->requests.items;
	struct set_store sets = { .pass = backups->pass };
	struct import_outcome result = { 0 };
	int is_ready = 1;

	for (uint32_t i = 0; i < r->requests.count && is_ready; i++) {
		if (!is_volume_at(&all[i], OFFSITE_STAGED))
			continue;
		const struct set_event event = import_of_request(&all[i]);

		result = check_import(backups, &all[i]);
		is_ready = !result.request && set_store_find(&sets, &event);
	}
	for (uint32_t i = 0;
	     i < r->requests.count && is_ready &&
	     txn_has_room(backups->pass->txn, (uint32_t)sets.sets.count + SET_MEMBERS_MAX + 1);
	     i++) {
		struct restore_request *request = &all[i];

		if (!is_volume_at(request, OFFSITE_STAGED) ||
		    awaits_outer_folder(backups, r, request, OFFSITE_RESTORED))
			continue;
		struct set_event event = import_of_request(request);

		event.restored_from = find_origin_of_copy(backups, r, request);
		note_former_content(backups, r, request);
		request->generation = set_store_submit(&sets, event).member->generation;
		request->stage = OFFSITE_IMPORTING;
	}
	(void)set_store_write(&sets); /* follow_imports reads the outcome */
	return result;
}

static bool has_volume_at(const struct repository *r, int stage)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		if (is_volume_at(LIST_AT(&r->requests, struct restore_request, i), stage))
			return true;
	}
	return false;
}

struct import_outcome restore_volumes_import(struct backup_pass *backups, struct repository *r)
{
	assert(r->restore.phase == RESTORE_SWITCHING);
	const struct import_outcome failed = follow_imports(backups, r);

	if (failed.request || has_volume_at(r, OFFSITE_IMPORTING))
		return failed;
	return begin_imports(backups, r);
}

/* ---- the way back ---- */

/* Returns true if a failed restore must undo this volume. Restored files may stay if there was no
 * former content, but a half-loaded database must be undone. */
static bool must_revert(const struct restore_request *request)
{
	return is_volume_at(request, OFFSITE_RESTORED) &&
	       (request->is_emptied || request->had_data || request->lost_home);
}

/* Applies the event to its volume, if the transaction has room. Returns true if it was accepted. */
static bool submit_if_free(struct backup_pass *backups, struct set_event event)
{
	if (!txn_has_room(backups->pass->txn, SET_MEMBERS_MAX + 1))
		return false;
	const struct set_result result = set_store_command(backups->pass, event);

	return result.next && !result.refusal;
}

/* How a volume gets its former content again. */
enum revert_way {
	REVERT_IMPOSSIBLE, /* no node has that content */
	REVERT_BY_HOME, /* the node with the former content becomes the volume's home again */
	REVERT_IS_DONE,
	REVERT_WAITS,
	REVERT_BY_IMPORT, /* import the folder that the restore's import has set aside */
};

static bool has_tried_revert(const struct restore_request *request)
{
	return slice_has_prefix(slice_of(request->folder), ARCHIVE_FORMER);
}

/* Decides how the volume v, which may be NULL, gets back its content from before the restore.
 * former: the id of the node that has this content. */
static enum revert_way classify_revert(const struct backup_pass *backups,
				       const struct repository *r,
				       const struct restore_request *request,
				       const struct volume *v, const char *former)
{
	const struct volume_holder *home = volume_home(v);

	if (!v || !home || !volume_holder(v, former))
		return REVERT_IMPOSSIBLE;
	/* A removed node cannot import the former content. If the volume's home was already lost
	 * before the restore (lost_home), no import is needed. */
	if (!request->lost_home && !state_node(backups->state, former))
		return REVERT_IMPOSSIBLE;
	/* The restore has chosen another node, or a failover has since. */
	if (strcmp(home->node_id, former) != 0)
		return REVERT_BY_HOME;
	/* The volume's former home was lost, so the restore has never touched its data. */
	if (request->lost_home)
		return REVERT_IS_DONE;
	if (!node_query_is_up(backups->state, former))
		return REVERT_WAITS;
	if (has_tried_revert(request) && backups->pass->wall_ns < r->restore_at + REVERT_PAUSE_NS)
		return REVERT_WAITS;
	return REVERT_BY_IMPORT;
}

static void import_former_content(struct backup_pass *backups, struct restore_request *request,
				  const struct volume *v)
{
	struct restore_request next = *request;

	/* A fallback to the dump has imported twice, so use the content from before the first
	 * import. */
	if (!has_tried_revert(request))
		next.folder = arena_printf(backups->arena, ARCHIVE_FORMER "%ju",
					   request->is_fallback ? request->first_generation :
								  request->generation);
	next.generation = v->generation;
	next.stage = OFFSITE_REVERTING;
	if (submit_if_free(backups, import_of_request(&next)))
		*request = next;
}

static void begin_revert(struct backup_pass *backups, struct repository *r,
			 struct restore_request *request)
{
	const struct volume *v = state_volume(backups->state, request->part.target);
	const char *former = request->lost_home ? request->lost_home : request->node_id;

	assert(must_revert(request));
	switch (classify_revert(backups, r, request, v, former)) {
	case REVERT_IMPOSSIBLE:
		request->stage = OFFSITE_REVERTED;
		request->had_data = 0; /* this keeps the volume's services stopped */
		request->lost_home = nullptr;
		break;
	case REVERT_BY_HOME:
		/* Make the former node the volume's home again. If the restore has replaced the
		 * data there, a later step must still import the former content. */
		if (submit_if_free(backups,
				   (struct set_event){ SET_RETURN, .volume = v->name, former }) &&
		    request->lost_home)
			request->stage = OFFSITE_REVERTED;
		break;
	case REVERT_IS_DONE:
		request->stage = OFFSITE_REVERTED;
		break;
	case REVERT_WAITS:
		break;
	case REVERT_BY_IMPORT:
		import_former_content(backups, request, v);
		break;
	}
}

/* Returns true if undoing an outer folder also undoes this request, because the outer folder's
 * former content includes the inner one's. */
static bool is_reverted_with_outer(const struct backup_pass *backups, const struct repository *r,
				   const struct restore_request *request)
{
	return awaits_outer_folder(backups, r, request, -1);
}

/* Takes the next step of undoing the request. */
static void step_revert(struct backup_pass *backups, struct repository *r,
			struct restore_request *request)
{
	const struct volume *v = request->part.kind == RESTIC_VOLUME ?
					 state_volume(backups->state, request->part.target) :
					 nullptr;
	const bool is_importing = v && v->import;

	/* A fallback to the dump has not emptied the volume yet, so the volume still has the
	 * restored files, which must be undone. */
	if (v && request->is_fallback && request->stage <= OFFSITE_STAGED)
		request->stage = OFFSITE_RESTORED;
	/* The import of the former content has ended. If it has failed, it is repeated. */
	if (is_volume_at(request, OFFSITE_REVERTING) && !is_importing) {
		if (!has_new_content(backups, request))
			request->stage = OFFSITE_RESTORED;
		else if (accept_inner_folders(backups, r, request))
			request->stage = OFFSITE_REVERTED;
		r->restore_at = backups->pass->wall_ns;
		return;
	}
	if (!must_revert(request))
		return;
	if (is_reverted_with_outer(backups, r, request))
		request->stage = OFFSITE_REVERTED;
	else
		begin_revert(backups, r, request);
}

bool restore_volumes_revert(struct backup_pass *backups, struct repository *r)
{
	bool is_done = true;

	assert(r->restore.phase == RESTORE_REVERTING);
	(void)follow_imports(backups, r); /* the restore has its error already */
	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct restore_request *request = LIST_AT(&r->requests, struct restore_request, i);

		step_revert(backups, r, request);
		is_done &= !must_revert(request) && !is_volume_at(request, OFFSITE_IMPORTING) &&
			   !is_volume_at(request, OFFSITE_REVERTING);
	}
	return is_done;
}

bool restore_volumes_is_blocked(const struct state *s, const struct repository *r)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&r->requests, struct restore_request, i);

		if (must_revert(request) && !request->lost_home &&
		    !node_query_is_up(s, request->node_id))
			return true;
	}
	return false;
}
