/* Implements backup_run.h. */
#include "applets/manager/backups/backup_run.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/backups/capture_order.h"
#include "applets/manager/backups/dumps.h"
#include "applets/manager/backups/maintenance.h"
#include "applets/manager/backups/ownership.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/manager/backups/saved_settings.h"
#include "applets/manager/backups/swaps.h"
#include "applets/manager/mounts/holder.h"
#include "applets/lib/engine/own_tags.h"
#include "applets/lib/model/condition.h"

#define SETTLING_NS (10 * SECOND_NS) /* how long a run waits for a task to get its node */

enum { PROBE_MS = 120000, IMAGE_VOLUMES_BYTES_MAX = 2000 };

static struct offsite_part *need_part(struct backup_pass *backups, struct repository *r,
				      const struct restic_part *part)
{
	struct offsite_part *p = repository_part(r, part->kind, part->name);

	if (!p) {
		p = repository_append(backups->arena, &r->parts, sizeof(*p));
		*p = (struct offsite_part){ .kind = part->kind, .name = part->name };
	}
	return p;
}

static void close_part(struct backup_pass *backups, struct offsite_part *p, const char *err,
		       int is_needless)
{
	*p = (struct offsite_part){ p->kind,
				    p->name,
				    backups->plan->run_at,
				    err,
				    .is_needless = is_needless,
				    .replaces = p->replaces };
}

/* ---- sources ---- */

/* The node from which a volume, dump or image can be saved, or an error. If both are NULL, there is
 * nothing to save. */
struct part_source {
	const char *node_id, *err;
};

static struct part_source find_volume_source(const struct backup_pass *backups,
					     const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	if (v && holder_question(backups->arena, backups->state, v))
		return (struct part_source){ .err = "several hosts have data of that name" };
	if (!v || !home)
		return (struct part_source){ 0 };
	if (v->import || v->arrival)
		return (struct part_source){ .err = "it was receiving new content" };
	if (volume_is_missing(home))
		return (struct part_source){
			.err = arena_printf(backups->arena, "%s %s",
					    holder_hostname(backups->state, home), home->err)
		};
	return (struct part_source){ .node_id = home->is_seen || !v->is_released ? home->node_id :
										   NULL };
}

/* Returns the node from which to save an image. Prefers a manager to a worker, because a recovery
 * loads the image on a manager. t: the service's last task, or NULL. */
static struct part_source find_image_source(const struct backup_pass *backups, const struct task *t,
					    const struct offsite_part *p, int is_earlier)
{
	const struct node *best = NULL;
	int best_rank = 0;

	for (struct map_entry *e = state_first(backups->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		int rank = 2 * (n->spec.role == ROLE_MANAGER) + (t && slice_is(e->key, t->node_id));

		if (rank > best_rank && !strings_have(&p->asked, n->meta.id) &&
		    !backup_jobs_obstacle(backups, n->meta.id)) {
			best = n;
			best_rank = rank;
		}
	}
	if (best)
		return (struct part_source){ .node_id = best->meta.id };
	/* It is no error if an image that only a rollback needs is gone. */
	if (is_earlier)
		return (struct part_source){ 0 };
	/* A missing image is also no error if the swarm has not pushed it to the nodes, and either
	 * no task has run it or a registry had it. */
	if (own_tags_kind(slice_of(p->name)) != OWN_TAG_PUSHED && (!t || p->is_needless))
		return (struct part_source){ 0 };
	return (struct part_source){ .err = "neither a manager nor its task's node has it" };
}

static struct part_source find_part_source(const struct backup_pass *backups,
					   const struct covered *c, const struct offsite_part *p)
{
	const struct task *t = coverage_task(backups->state, c->service, p->kind == RESTIC_DUMP);

	if (p->kind == RESTIC_STATE)
		return (struct part_source){ .node_id = backups->control->node_id };
	if (p->kind == RESTIC_OWN_IMAGE)
		return find_image_source(backups, t, p, c->earlier != NULL);
	if (p->kind == RESTIC_VOLUME && !c->is_loose)
		return find_volume_source(backups, state_volume(backups->state, p->name));
	return (struct part_source){ t ? t->node_id : NULL,
				     t ? NULL : "its service has no running task" };
}

/* Returns true if the part is a pushed image, which never changes, and has a sound snapshot. */
static bool is_saved_already(const struct backup_pass *backups, const struct repository *r,
			     const struct covered *c, const struct offsite_part *p)
{
	if (p->kind != RESTIC_OWN_IMAGE || c->part.target)
		return false;
	const struct offsite_snapshot *last = repository_newest(r, p->kind, p->name, INT64_MAX);

	/* Save the image again if its snapshot is older than plan->since, because that snapshot may
	 * be at a former backup destination. */
	if (!last || last->run_at < backups->plan->since)
		return false;
	/* After a failure, the snapshot may be damaged. */
	if (r->err || p->err)
		return false;
	/* A snapshot without a serial number was saved without checking the image's layers. */
	return last->serial != 0;
}

static struct part_source check_part_source(const struct backup_pass *backups,
					    const struct repository *r, const struct covered *c,
					    const struct offsite_part *p)
{
	struct part_source from = p->captured_on ?
					  (struct part_source){ .node_id = p->captured_on } :
					  find_part_source(backups, c, p);

	if (!from.node_id)
		return from;
	if (backups->plan->outage)
		from.err = backups->plan->outage;
	else if (!maintenance_has_room(r))
		from.err = "its repository has too many backups: choose a shorter --keep";
	else
		from.err = backup_jobs_obstacle(backups, from.node_id);
	if (from.err || p->captured_on)
		return from;
	/* Check that the node may learn the repository's password. Only a volume's node needs this
	 * check, because it may merely have reported the volume; the managers have chosen the nodes
	 * of dumps and images. */
	if (p->kind == RESTIC_VOLUME && !c->is_loose)
		from.err = backup_jobs_distrust(backups, r, state_volume(backups->state, p->name));
	return from;
}

/* ---- saves ---- */

static bool is_to_be_saved(const struct repository *r, const struct covered *c)
{
	return !c->omission && strcmp(c->repository, r->name) == 0;
}

/* Returns the service whose dump can bring the volume's data back, or NULL. c may be NULL. */
static const char *find_dump_beside(const struct backup_pass *backups, const struct covered *c)
{
	if (!c || c->part.kind != RESTIC_VOLUME)
		return NULL;
	if (!c->service || !data_writers_settings(c->service).backup_dump)
		return NULL;
	const struct strings emptied = dumps_emptied(backups->arena, backups->state, c->service);

	return strings_have(&emptied, c->part.name) ? c->service->spec.name : NULL;
}

/* After a failed save, a database's volumes and each folder outside the project are saved by
 * separate jobs. Returns the name that identifies c's separate job: its database's name, or the
 * folder's. Returns NULL for any other data. c may be NULL. */
static const char *name_group(const struct backup_pass *backups, const struct covered *c)
{
	const char *db = find_dump_beside(backups, c);

	if (db)
		return db;
	return c && c->is_outside ? c->part.name : NULL;
}

static int64_t time_of_last_save(const struct repository *r, int kind, const char *name)
{
	const struct offsite_snapshot *snapshot = repository_newest(r, kind, name, INT64_MAX);

	return snapshot ? snapshot->run_at : 0;
}

static struct offsite_run_part note_volume(struct backup_pass *backups, const struct repository *r,
					   const struct covered *c, struct offsite_part *p)
{
	const struct volume *v = state_volume(backups->state, p->name);
	const char *dump = find_dump_beside(backups, c);

	/* A volume that could not be saved does not fail the backup if this run has a dump of its
	 * data. */
	if (p->err && dump && time_of_last_save(r, RESTIC_DUMP, dump) == p->run_at) {
		p->excused = p->err;
		p->err = NULL;
	}
	struct offsite_run_part part = { p->kind, p->name, v ? v->key : NULL, dump,
					 .is_empty = p->is_empty };

	part.options = bind_volume_options(backups->arena, backups->state, NULL, p->name);
	return part;
}

/* Returns true if the run has the volume's files as they were at one moment. */
static bool is_captured_whole(const struct backup_pass *backups, const struct repository *r,
			      const struct offsite_run *run, const char *name)
{
	const struct offsite_run_part *saved = runs_find_part(run, RESTIC_VOLUME, name);
	const struct offsite_snapshot *snapshot = saved ? runs_snapshot(r, run, saved) : nullptr;

	/* A snapshot without captured_at may have been read while the files changed. */
	if (!snapshot || !snapshot->captured_at)
		return false;
	if (repository_part(r, RESTIC_VOLUME, name)->err)
		return false;
	return !coverage_find(&backups->covered, RESTIC_VOLUME, name)->part.is_live;
}

/* Returns the backup run's record of a database dump. `run` already has the records of its volumes.
 * If the database's volumes have no files, its data is stored elsewhere. */
static struct offsite_run_part note_dump(struct backup_pass *backups, const struct repository *r,
					 const struct covered *c, const struct offsite_run *run)
{
	struct offsite_part *p = repository_part(r, RESTIC_DUMP, c->part.name);
	const struct strings emptied = dumps_emptied(backups->arena, backups->state, c->service);
	const struct database db = coverage_database(backups->arena, backups->state, c->service);
	const struct strings substitutes =
		dumps_substitutes(backups->arena, backups->state, c->service);
	int is_whole = !db.unkept, has_files = 0;

	p->replaces = (struct strings){ 0 };
	for (uint32_t i = 0; i < emptied.count; i++) {
		if (time_of_last_save(r, RESTIC_DUMP, p->name) >
		    time_of_last_save(r, RESTIC_VOLUME, emptied.items[i]))
			p->replaces = strings_with(backups->arena, &p->replaces, emptied.items[i]);
	}
	for (uint32_t i = 0; i < db.needed.count && is_whole; i++) {
		const char *name = db.needed.items[i];
		const struct offsite_run_part *saved = runs_find_part(run, RESTIC_VOLUME, name);

		is_whole = is_captured_whole(backups, r, run, name);
		has_files |= saved && !saved->is_empty && strings_have(&substitutes, name);
	}
	return (struct offsite_run_part){ p->kind, p->name, .has_volumes = is_whole && has_files,
					  .pgdata = is_whole ? db.pgdata : NULL };
}

/* Keeps the record of the present run up to date. */
static void note_run(struct backup_pass *backups, struct repository *r)
{
	struct offsite_run run = { backups->plan->serial, backups->plan->run_at,
				   .has_services = map_find(&backups->deployed,
							    slice_of(r->name)) != NULL };
	const int is_first =
		!r->runs.count ||
		LIST_AT(&r->runs, struct offsite_run, r->runs.count - 1)->run_at != run.run_at;

	for (uint32_t i = 0; i < backups->covered.count; i++) {
		const struct covered *c = LIST_AT(&backups->covered, struct covered, i);

		if (!is_to_be_saved(r, c) || c->part.kind > RESTIC_DUMP)
			continue;
		struct offsite_part *p = need_part(backups, r, &c->part);
		const struct offsite_run_part part = p->kind == RESTIC_DUMP ?
							     note_dump(backups, r, c, &run) :
							     note_volume(backups, r, c, p);

		if (is_first) { /* reset the fields that a cancelled run may have left set */
			p->captured_on = NULL;
			p->asked.count = 0;
		}
		/* Omit data that had nothing to save, or whose failure a dump makes up for: the run
		 * is complete without it. */
		if (p->run_at != run.run_at || !(p->is_needless || p->excused))
			*(struct offsite_run_part *)repository_append(backups->arena, &run.parts,
								      sizeof(part)) = part;
	}
	if (run.parts.count && repository_stack(r->name))
		run.mounts =
			swaps_mounts(backups->arena, backups->state, repository_stack(r->name));
	if (is_first) {
		saved_settings_record(backups->arena, backups->state, r, &run);
	} else {
		const struct offsite_run *begun =
			LIST_AT(&r->runs, struct offsite_run, r->runs.count - 1);

		run.secrets = begun->secrets;
		run.variables = begun->variables;
	}
	r->runs.count -= !is_first;
	if (run.parts.count || (run.has_services && repository_stack(r->name)))
		*(struct offsite_run *)repository_append(backups->arena, &r->runs, sizeof(run)) =
			run;
}

/* Returns why a restore keeps the run from reading the stack's data, or NULL. */
static const char *find_restore_obstacle(const struct backup_pass *backups,
					 const struct repository *r)
{
	if (!r->requests.count)
		return NULL;
	if (r->restore_err)
		return "its data has not been restored yet: see 'swarmbox offsite status'";
	for (uint32_t i = 0; i < r->parts.count; i++) {
		const struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);

		if (p->kind <= RESTIC_DUMP &&
		    (p->captured_on || p->run_at == backups->plan->run_at))
			return "a restore began during its backup";
	}
	return NULL;
}

/* Finishes the volume, dump or image c for this backup run if it needs no job, because it is saved
 * already or cannot be saved. Otherwise adds it to `unsaved`. */
static void sort_part(struct backup_pass *backups, struct repository *r, const struct covered *c,
		      struct list *unsaved)
{
	struct offsite_part *p = need_part(backups, r, &c->part);
	const struct part_source from = check_part_source(backups, r, c, p);
	/* The upload of a huge folder must not delay the other parts, or make them miss their
	 * deadline. */
	const int is_apart = p->asked.count || (c->is_outside && p->captured_on);

	if (is_saved_already(backups, r, c, p))
		close_part(backups, p, NULL, p->is_needless);
	else if (from.err || !from.node_id)
		close_part(backups, p, from.err, !from.err);
	else
		*(struct unsaved_part *)repository_append(backups->arena, unsaved,
							  sizeof(struct unsaved_part)) =
			(struct unsaved_part){ c, from.node_id, p->captured_on != NULL,
					       is_apart ? name_group(backups, c) : NULL };
}

static void begin_single_save(struct backup_pass *backups, struct repository *r,
			      const struct unsaved_part *next)
{
	struct restic_order order = capture_order_new(backups, RESTIC_SAVE);
	struct restic_part part = next->covered->part;
	const struct strings own = r->plan ? ownership_sign(backups, r) : (struct strings){ 0 };

	for (uint32_t i = 0; i < own.count; i++)
		order.tags = strings_with(backups->arena, &order.tags, own.items[i]);
	order.parts = (struct list){ &part, 1 };
	backup_jobs_begin(backups, r, next->node_id, order);
}

/* Returns true if the database is starting, e.g. after a deploy or a restore, and can soon be
 * dumped. */
static bool awaits_database(const struct backup_pass *backups, const struct covered *c)
{
	struct state_tasks it;

	if (c->part.kind != RESTIC_DUMP ||
	    backups->pass->wall_ns > backups->plan->run_at + PATIENCE_NS ||
	    coverage_task(backups->state, c->service, 1))
		return false;
	for (const struct task *t = state_service_tasks(backups->state, c->service->meta.id, &it);
	     t; t = state_tasks_next(&it)) {
		const enum condition_kind is = condition_of_task(t);

		if (is == SLOT_PREPARED || is == SLOT_STARTING)
			return true;
		/* A task that has only just begun to wait may get its node at once. */
		if (is == SLOT_WAITING && backups->pass->wall_ns < t->meta.updated_at + SETTLING_NS)
			return true;
	}
	return false;
}

/* What happens next with a volume, dump or image that the backup run has yet to save. */
enum part_step {
	PART_LATER,
	PART_FAILS_FOR_RESTORE,
	PART_AWAITS_DATABASE, /* all other parts wait, too */
	PART_IS_DUE,
};

/* Decides what happens next with c, which this backup run has yet to save. restore: why a restore
 * is in the way, or NULL. has_due_data: an earlier volume or dump needs a job. */
static enum part_step classify_open_part(const struct backup_pass *backups,
					 const struct repository *r, const struct covered *c,
					 const char *restore, bool has_due_data)
{
	const struct offsite_part *p = repository_part(r, c->part.kind, c->part.name);
	const bool is_data = p->kind <= RESTIC_DUMP;

	/* Wait for the repository's current job, which may be saving c. But do not wait for the
	 * retries of a failed restore. */
	if (r->job && !r->restore_err)
		return PART_LATER;
	/* While a failed restore is being retried, the stack still waits for its data, so there is
	 * nothing to save. */
	if (restore && r->restore_err)
		return PART_FAILS_FOR_RESTORE;
	/* Data from after a restore would be inconsistent with the parts that were read before
	 * it. */
	if (restore && is_data && !p->captured_on)
		return PART_FAILS_FOR_RESTORE;
	if (!p->captured_on && awaits_database(backups, c))
		return PART_AWAITS_DATABASE;
	/* A restore goes first. */
	if (r->requests.count || r->job)
		return PART_LATER;
	/* Images come after the data. */
	return is_data || !has_due_data ? PART_IS_DUE : PART_LATER;
}

/* Returns true if the run has yet to save a part of the repository. */
static bool save_repository(struct backup_pass *backups, struct repository *r)
{
	const char *restore = find_restore_obstacle(backups, r);
	struct list data = {}, rest = {};
	bool is_open = false, must_wait = false;

	for (uint32_t i = 0; i < backups->covered.count; i++) {
		const struct covered *c = LIST_AT(&backups->covered, struct covered, i);

		if (!is_to_be_saved(r, c))
			continue;
		struct offsite_part *p = need_part(backups, r, &c->part);

		if (p->run_at == backups->plan->run_at)
			continue;
		is_open = true;
		switch (classify_open_part(backups, r, c, restore, data.count > 0)) {
		case PART_LATER:
			break;
		case PART_FAILS_FOR_RESTORE:
			close_part(backups, p, restore, 0);
			break;
		case PART_AWAITS_DATABASE:
			must_wait = true;
			break;
		case PART_IS_DUE:
			sort_part(backups, r, c, p->kind <= RESTIC_DUMP ? &data : &rest);
			break;
		}
	}
	if (must_wait)
		return true;
	if (data.count)
		capture_order_begin_next(backups, r, &data);
	else if (rest.count)
		begin_single_save(backups, r, rest.items);
	return is_open;
}

/* ---- results ---- */

/* Returns a time by which the job had finished reading live data. */
static int64_t find_capture_time(const struct backup_pass *backups, const struct repository *r,
				 const struct restic_report *in)
{
	const struct restic_part *parts = r->job->order.parts.items;
	const int64_t now = backups->pass->wall_ns;
	int64_t last = 0;

	for (uint32_t i = 0; i < r->job->order.parts.count; i++) {
		const struct offsite_part *p = repository_part(r, parts[i].kind, parts[i].name);
		int64_t at = now;

		if (r->job->order.is_captured && p && p->captured_at && in->upload_ms)
			at = p->captured_at;
		else if (in->upload_ms <= (uint64_t)((now - r->job->began_at) / MS_NS))
			at = now - (int64_t)in->upload_ms * MS_NS;
		last = at > last ? at : last;
	}
	return last;
}

/* Splits a failed save into smaller jobs. A large or busy database must not keep the job's other
 * volumes from being saved, and an error of those volumes must not be blamed on the database. The
 * same holds for a folder outside the project. So this adds the job's node to the list `asked` of
 * each database's volume and each outside folder, which gives them separate jobs. Returns true if
 * the failed job mixed them with other data. */
static bool set_groups_apart(struct backup_pass *backups, struct repository *r)
{
	const struct restic_part *parts = r->job->order.parts.items;
	const char *first = NULL;
	bool is_shared = false;

	for (uint32_t i = 0; i < r->job->order.parts.count; i++) {
		const char *group = name_group(
			backups, coverage_find(&backups->covered, parts[i].kind, parts[i].name));
		struct offsite_part *p = need_part(backups, r, &parts[i]);

		first = i == 0 ? group : first;
		is_shared |= !slice_equal(slice_of(group), slice_of(first));
		if (group)
			p->asked = strings_with(backups->arena, &p->asked, r->job->node_id);
	}
	return is_shared;
}

/* Returns true if the volume's last snapshot is known to have files. That is unknown for a snapshot
 * without captured_at. */
static bool was_saved_with_files(const struct repository *r, const char *name)
{
	const struct offsite_snapshot *last = repository_newest(r, RESTIC_VOLUME, name, INT64_MAX);

	for (uint32_t i = 0; last && last->captured_at && i < r->runs.count; i++) {
		const struct offsite_run *run = LIST_AT(&r->runs, struct offsite_run, i);
		const struct offsite_run_part *p = runs_find_part(run, RESTIC_VOLUME, name);

		if (p && run->run_at == last->run_at)
			return !p->is_empty;
	}
	return false;
}

/* Returns the error for a folder that was read live. Its snapshot can be restored, but the run is
 * not complete. */
static const char *explain_uncaptured(struct backup_pass *backups, const struct offsite_part *p)
{
	return arena_printf(backups->arena,
			    "it was read live, as its node has no room for a snapshot: make room, "
			    "or accept that with the label " BACKUP_LIVE_LABEL "=%s",
			    p->name);
}

/* Returns why the save has failed, or NULL. */
static const char *find_save_error(const struct restic_report *in, int kind)
{
	static const char unnamed[] = "its node has reported no snapshot";

	if (in->err)
		return in->err;
	/* Only an image needs no snapshot: a registry may have it. */
	if (!in->snapshots.count)
		return kind == RESTIC_OWN_IMAGE ? nullptr : unnamed;
	const char *id = in->snapshots.items[0];

	return strspn(id, "0123456789abcdef") == RESTIC_ID_LEN && !id[RESTIC_ID_LEN] ? nullptr :
										       unnamed;
}

/* The outcome of a save for one of its parts. */
enum save_result {
	SAVE_UNMOUNTED, /* the folder or its disk is absent; only this part fails */
	SAVE_NOT_ON_NODE, /* another node is asked for the image */
	SAVE_FAILED,
	SAVE_READ_LIVE, /* the part is saved, but was read while in use, and no label allows that */
	SAVE_NEEDLESS, /* a registry has the image */
	SAVE_DONE,
};

/* Returns the outcome of a save job for the volume, dump or image `name`. err: the job's error,
 * from find_save_error. */
static enum save_result classify_save(const struct restic_report *in, const char *err, int kind,
				      const char *name)
{
	if (strings_have(&in->unmounted, name))
		return SAVE_UNMOUNTED;
	if (kind == RESTIC_OWN_IMAGE && in->is_absent)
		return SAVE_NOT_ON_NODE;
	if (err)
		return SAVE_FAILED;
	if (strings_have(&in->uncaptured, name))
		return SAVE_READ_LIVE;
	return in->snapshots.count ? SAVE_DONE : SAVE_NEEDLESS;
}

/* Records a save job's outcome for p, one of its volumes, dumps or images. Returns false if the new
 * snapshot is not valid for p, whose previous backup then stays the newest. */
static bool take_saved_part(struct backup_pass *backups, const struct repository *r,
			    struct offsite_part *p, const struct restic_report *in, const char *err)
{
	const struct restic_part *first = r->job->order.parts.items;
	const char *reported = labels_get(&in->doubts, p->name);
	const char *doubt = reported ? arena_printf(backups->arena, "%.300s", reported) : nullptr;

	switch (classify_save(in, err, first->kind, p->name)) {
	case SAVE_UNMOUNTED:
		close_part(backups, p,
			   doubt ? doubt :
				   "it or its disk is absent: mount the disk, or put a file into "
				   "the folder to back it up as it is",
			   0);
		return false;
	case SAVE_NOT_ON_NODE:
		p->asked = strings_with(backups->arena, &p->asked, r->job->node_id);
		break;
	case SAVE_FAILED:
		close_part(backups, p, err, 0);
		break;
	case SAVE_READ_LIVE:
		close_part(backups, p, explain_uncaptured(backups, p), 0);
		break;
	case SAVE_NEEDLESS:
		close_part(backups, p, nullptr, 1);
		break;
	case SAVE_DONE:
		close_part(backups, p, nullptr, 0);
		break;
	}
	p->doubt = doubt;
	p->is_empty = strings_have(&in->empty, p->name);
	p->had_files = p->is_empty && was_saved_with_files(r, p->name);
	return true;
}

static void take_save(struct backup_pass *backups, struct repository *r,
		      const struct restic_report *in)
{
	const struct restic_part *parts = r->job->order.parts.items;
	const char *err = find_save_error(in, parts->kind);
	struct offsite_snapshot made = { .id = in->snapshots.count ? in->snapshots.items[0] :
								     nullptr,
					 .kind = parts->kind,
					 .run_at = backups->plan->run_at,
					 .node_id = r->job->node_id,
					 .bytes = in->bytes,
					 .added_bytes = in->added_bytes,
					 .is_partial = r->plan && backups->is_partial,
					 .serial = backups->plan->serial,
					 .only = r->plan ? backups->plan->only : nullptr };

	if (parts->kind <= RESTIC_DUMP)
		made.captured_at = find_capture_time(backups, r, in);
	for (uint32_t i = 0; i < r->job->order.parts.count; i++) {
		struct offsite_part *p = need_part(backups, r, &parts[i]);

		if (take_saved_part(backups, r, p, in, err))
			made.names = strings_with(backups->arena, &made.names, p->name);
	}
	if (err || !made.id)
		return;
	/* A snapshot that is valid for no part only wastes space. */
	if (!made.names.count)
		r->expired = strings_with(backups->arena, &r->expired, made.id);
	else
		*(struct offsite_snapshot *)repository_append(backups->arena, &r->snapshots,
							      sizeof(made)) = made;
}

static void take_capture(struct backup_pass *backups, struct repository *r,
			 const struct restic_report *in)
{
	const struct restic_part *parts = r->job->order.parts.items;
	const char *lines = "";

	for (uint32_t i = 0; i < r->job->order.parts.count; i++) {
		struct offsite_part *p = need_part(backups, r, &parts[i]);

		p->captured_on = r->job->node_id;
		p->captured_at = backups->pass->wall_ns;
	}
	for (uint32_t i = 0; i < in->image_volumes.count && strlen(lines) < IMAGE_VOLUMES_BYTES_MAX;
	     i++)
		lines = arena_printf(backups->arena, "%s%.255s\n", lines,
				     in->image_volumes.items[i]);
	if (parts->kind == RESTIC_DUMP)
		r->image_volumes =
			labels_with(backups->arena, &r->image_volumes, parts->name, lines);
}

void backup_run_take_result(struct backup_pass *backups, struct repository *r,
			    const struct restic_report *in)
{
	const int verb = r->job->order.verb;

	assert(verb == RESTIC_PROBE || verb == RESTIC_CAPTURE || verb == RESTIC_SAVE);
	if (verb == RESTIC_PROBE) {
		r->plan->outage = in->err;
		return;
	}
	if (verb == RESTIC_CAPTURE && !in->err) {
		take_capture(backups, r, in);
		return;
	}
	/* The parts of a failed job stay open if they can be tried in smaller jobs. */
	if (in->err && set_groups_apart(backups, r))
		return;
	take_save(backups, r, in);
}

/* ---- the steps of a run ---- */

/* Starts a job that tests whether the backup destination works. If it does not, each further save
 * would only wait for the same error. */
static void probe_destination(struct backup_pass *backups, struct repository *r)
{
	const uint64_t deadline_ms = (uint64_t)(backups->plan->settings.deadline_ns / MS_NS);

	r->plan->is_probed = 1;
	backup_jobs_begin_now(
		backups, r, backups->control->node_id,
		(struct restic_order){ RESTIC_PROBE, .deadline_ms = deadline_ms < PROBE_MS ?
									    deadline_ms :
									    PROBE_MS });
}

/* Where a repository stands in the run. */
enum run_stage {
	RUN_IS_OVER,
	RUN_WAITS, /* for a job, or for the state's repository */
	RUN_SKIPS_MAINTENANCE, /* the next run checks the repository */
	RUN_MAINTAINS,
};

/* Returns true once the run has saved the state, or has failed to. */
static bool is_state_closed(const struct backup_pass *backups, const struct repository *state)
{
	const struct offsite_part *last = repository_part(state, RESTIC_STATE, OFFSITE_SWARM);

	return last && last->run_at == backups->plan->run_at;
}

/* Returns true if r may save now. The snapshot of the swarm's state lists the snapshots of all
 * other repositories. So the state's repository waits for them, and they save nothing while the
 * state is being saved. */
static bool is_turn_to_save(const struct backup_pass *backups, const struct repository *r,
			    const struct repository *state)
{
	return r->plan ? !backups->is_saving : !state->job;
}

/* Returns what the backup run does next with r. has_state: before this step, the run had saved the
 * swarm's state, or failed to. */
static enum run_stage classify_run_stage(const struct backup_pass *backups,
					 const struct repository *r, const struct repository *state,
					 bool has_state)
{
	if (r->pruned_at == backups->plan->run_at)
		return RUN_IS_OVER;
	/* A repository that is not stored, and has nothing to save, needs no maintenance. */
	if (!r->meta.version && !r->parts.count)
		return RUN_IS_OVER;
	if (!has_state)
		return RUN_WAITS;
	/* Only a run of the whole swarm checks and prunes. */
	if (backups->plan->only)
		return RUN_SKIPS_MAINTENANCE;
	/* A restore reads the snapshots, and may last long. */
	if (r->requests.count)
		return RUN_SKIPS_MAINTENANCE;
	if (r->job)
		return RUN_WAITS;
	/* The state is pruned first: its remaining snapshots decide which other snapshots are
	 * needed. */
	if (!r->plan && state->pruned_at != backups->plan->run_at)
		return RUN_WAITS;
	return RUN_MAINTAINS;
}

static void take_saving_step(struct backup_pass *backups, struct repository *r,
			     const struct repository *state, bool has_state)
{
	if (!has_state && is_turn_to_save(backups, r, state)) {
		if (!r->plan)
			note_run(backups, r);
		backups->is_saving |= save_repository(backups, r);
	}
	backups->is_saving |= r->job && r->job->order.verb == RESTIC_SAVE;
	backups->is_partial |= repository_has_failure(r, backups->plan->run_at);
	if (has_state || !r->plan || r->job)
		return;
	/* After the run's first failure, the state's repository tests the destination. */
	if (backups->is_partial && !r->plan->is_probed)
		probe_destination(backups, r);
}

void backup_run_step(struct backup_pass *backups, struct repository *r)
{
	const struct repository *state =
		r->plan ? r : repository_find(backups->state, OFFSITE_STATE);
	const bool has_state = is_state_closed(backups, state);

	assert(!backups->plan->ended_at);
	if (backups->plan->only && !r->plan && strcmp(backups->plan->only, r->name) != 0)
		return;
	take_saving_step(backups, r, state, has_state);
	switch (classify_run_stage(backups, r, state, has_state)) {
	case RUN_IS_OVER:
		return;
	case RUN_WAITS:
		break;
	case RUN_SKIPS_MAINTENANCE:
		r->pruned_at = backups->plan->run_at;
		break;
	case RUN_MAINTAINS:
		maintenance_step(backups, r, state);
		break;
	}
	backups->is_running = 1;
}
