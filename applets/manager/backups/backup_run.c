/* A run's saves in one repository. Implements the saving part of private.h.
 *
 * Easy to get wrong: the node of a job learns the repository's password. So it is a manager, or the
 * managers have given it the stack's data or task. */
#include <string.h>
#include "applets/manager/backups/private.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/manager/backups/saved_secrets.h"
#include "applets/manager/backups/swaps.h"
#include "applets/lib/engine/own_tags.h"
#include "applets/lib/model/condition.h"

#define SETTLING_NS (10 * SECOND_NS) /* for a task that has waited to get its node */

enum { PROBE_MS = 120000, IMAGE_VOLUMES_BYTES_MAX = 2000 };

static struct offsite_part *need_part(struct backup_pass *k, struct repository *r,
				      const struct restic_part *part)
{
	struct offsite_part *p = repository_part(r, part->kind, part->name);

	if (!p) {
		p = repository_append(k->arena, &r->parts, sizeof(*p));
		*p = (struct offsite_part){ .kind = part->kind, .name = part->name };
	}
	return p;
}

static void close_part(struct backup_pass *k, struct offsite_part *p, const char *err,
		       int is_needless)
{
	*p = (struct offsite_part){ p->kind,
				    p->name,
				    k->plan->run_at,
				    err,
				    .is_needless = is_needless,
				    .replaces = p->replaces };
}

/* ---- sources ---- */

/* Where a part can be saved. Neither: there is nothing to save. */
struct source {
	const char *node_id, *err;
};

static struct source find_volume_source(const struct backup_pass *k, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	if (v && holder_question(k->arena, k->state, v))
		return (struct source){ .err = "several hosts have data of that name" };
	if (!v || !home)
		return (struct source){ 0 };
	if (v->import || v->arrival)
		return (struct source){ .err = "it was getting new content" };
	if (volume_is_missing(home))
		return (struct source){ .err = arena_printf(k->arena, "%s %s",
							    holder_hostname(k->state, home),
							    home->err) };
	return (struct source){ .node_id =
					home->is_seen || !v->is_released ? home->node_id : NULL };
}

/* A recovery loads the image on a manager, so a worker's comes last. t may be NULL. */
static struct source find_image_source(const struct backup_pass *k, const struct task *t,
				       const struct offsite_part *p, int is_earlier)
{
	const struct node *best = NULL;
	int best_rank = 0;

	for (struct map_entry *e = state_first(k->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		int rank = 2 * (n->spec.role == ROLE_MANAGER) + (t && slice_is(e->key, t->node_id));

		if (rank > best_rank && !strings_have(&p->asked, n->meta.id) &&
		    !backup_jobs_obstacle(k, n->meta.id)) {
			best = n;
			best_rank = rank;
		}
	}
	if (best)
		return (struct source){ .node_id = best->meta.id };
	if (is_earlier ||
	    (own_tags_kind(slice_of(p->name)) != OWN_TAG_PUSHED && (!t || p->is_needless)))
		return (struct source){ 0 };
	return (struct source){ .err = "neither a manager nor its task's node has it" };
}

static struct source find_part_source(const struct backup_pass *k, const struct covered *c,
				      const struct offsite_part *p)
{
	const struct task *t = coverage_task(k->state, c->service, p->kind == RESTIC_DUMP);

	if (p->kind == RESTIC_STATE)
		return (struct source){ .node_id = k->control->node_id };
	if (p->kind == RESTIC_OWN_IMAGE)
		return find_image_source(k, t, p, c->earlier != NULL);
	if (p->kind == RESTIC_VOLUME && !c->is_loose)
		return find_volume_source(k, state_volume(k->state, p->name));
	return (struct source){ t ? t->node_id : NULL,
				t ? NULL : "its service has no task that runs" };
}

/* Returns 1 if the part is a pushed image, which never changes, and has a snapshot. One without a
 * serial number was saved without a look at its layers. */
static int is_saved_already(const struct backup_pass *k, const struct repository *r,
			    const struct covered *c, const struct offsite_part *p)
{
	const struct offsite_snapshot *last = repository_newest(r, p->kind, p->name, INT64_MAX);

	return p->kind == RESTIC_OWN_IMAGE && !c->part.target && last &&
	       last->run_at >= k->plan->since && !r->err && !p->err && last->serial;
}

static struct source check_part_source(const struct backup_pass *k, const struct repository *r,
				       const struct covered *c, const struct offsite_part *p)
{
	struct source from = p->captured_on ? (struct source){ .node_id = p->captured_on } :
					      find_part_source(k, c, p);

	if (!from.node_id)
		return from;
	if (k->plan->outage)
		from.err = k->plan->outage;
	else if (!maintenance_has_room(r))
		from.err = "its repository has too many backups: choose a shorter --keep";
	else
		from.err = backup_jobs_obstacle(k, from.node_id);
	if (!from.err && p->kind == RESTIC_VOLUME && !c->is_loose && !p->captured_on)
		from.err = backup_jobs_distrust(k, r, state_volume(k->state, p->name));
	return from;
}

/* ---- saves ---- */

static int is_to_be_saved(const struct repository *r, const struct covered *c)
{
	return !c->omission && strcmp(c->repository, r->name) == 0;
}

/* Returns the service whose dump can bring the volume's data back, or NULL. c may be NULL. */
static const char *find_dump_beside(const struct backup_pass *k, const struct covered *c)
{
	if (!c || !c->service || c->part.kind != RESTIC_VOLUME ||
	    !data_writers_settings(c->service).backup_dump)
		return NULL;
	const struct strings emptied = coverage_emptied(k->arena, k->state, c->service);

	return strings_have(&emptied, c->part.name) ? c->service->spec.name : NULL;
}

/* Returns the name under which the part gets a job of its own after a failure, or NULL: that of its
 * database, or its own as a folder outside the project. c may be NULL. */
static const char *name_group(const struct backup_pass *k, const struct covered *c)
{
	const char *db = find_dump_beside(k, c);

	if (db)
		return db;
	return c && c->is_outside ? c->part.name : NULL;
}

static int64_t time_of_last_save(const struct repository *r, int kind, const char *name)
{
	const struct offsite_snapshot *n = repository_newest(r, kind, name, INT64_MAX);

	return n ? n->run_at : 0;
}

static struct offsite_run_part note_volume(struct backup_pass *k, const struct repository *r,
					   const struct covered *c, struct offsite_part *p)
{
	const struct volume *v = state_volume(k->state, p->name);
	const char *dump = find_dump_beside(k, c);

	if (p->err && dump && time_of_last_save(r, RESTIC_DUMP, dump) == p->run_at) {
		p->excused = p->err;
		p->err = NULL;
	}
	struct offsite_run_part part = { p->kind, p->name, v ? v->key : NULL, dump,
					 .is_empty = p->is_empty };

	if (state_level(k->state) >= VOLUME_DEVICE_LEVEL)
		part.options = bind_volume_options(k->arena, k->state, NULL, p->name);
	return part;
}

/* run: has its volumes already. Those without files show that the data lies elsewhere. A snapshot
 * without captured_at does not tell. */
static struct offsite_run_part note_dump(struct backup_pass *k, const struct repository *r,
					 const struct covered *c, const struct offsite_run *run)
{
	struct offsite_part *p = repository_part(r, RESTIC_DUMP, c->part.name);
	const struct strings emptied = coverage_emptied(k->arena, k->state, c->service);
	const struct database db = coverage_database(k->arena, k->state, c->service);
	const struct strings substitutes =
		coverage_dump_substitutes(k->arena, k->state, c->service);
	int is_whole = !db.unkept, has_files = 0;

	p->replaces = (struct strings){ 0 };
	for (uint32_t i = 0; i < emptied.count; i++) {
		if (time_of_last_save(r, RESTIC_DUMP, p->name) >
		    time_of_last_save(r, RESTIC_VOLUME, emptied.items[i]))
			p->replaces = strings_with(k->arena, &p->replaces, emptied.items[i]);
	}
	for (uint32_t i = 0; i < db.needed.count && is_whole; i++) {
		const char *name = db.needed.items[i];
		const struct offsite_run_part *saved = runs_find_part(run, RESTIC_VOLUME, name);
		const struct offsite_snapshot *n = saved ? runs_snapshot(r, run, saved) : NULL;

		is_whole = n && n->captured_at && !repository_part(r, RESTIC_VOLUME, name)->err &&
			   !coverage_find(&k->covered, RESTIC_VOLUME, name)->part.is_live;
		has_files |= saved && !saved->is_empty && strings_have(&substitutes, name);
	}
	return (struct offsite_run_part){ p->kind, p->name, .has_volumes = is_whole && has_files,
					  .pgdata = is_whole ? db.pgdata : NULL };
}

/* Keeps the record of the present run up to date. */
static void note_run(struct backup_pass *k, struct repository *r)
{
	struct offsite_run run = { k->plan->serial, k->plan->run_at,
				   .has_services =
					   map_find(&k->deployed, slice_of(r->name)) != NULL };
	const int is_first =
		!r->runs.count ||
		LIST_AT(&r->runs, struct offsite_run, r->runs.count - 1)->run_at != run.run_at;

	for (uint32_t i = 0; i < k->covered.count; i++) {
		const struct covered *c = LIST_AT(&k->covered, struct covered, i);

		if (!is_to_be_saved(r, c) || c->part.kind > RESTIC_DUMP)
			continue;
		struct offsite_part *p = need_part(k, r, &c->part);
		const struct offsite_run_part part =
			p->kind == RESTIC_DUMP ? note_dump(k, r, c, &run) : note_volume(k, r, c, p);

		if (is_first) { /* a run that was cancelled may have left these */
			p->captured_on = NULL;
			p->asked.count = 0;
		}
		if (p->run_at != run.run_at || !(p->is_needless || p->excused))
			*(struct offsite_run_part *)repository_append(k->arena, &run.parts,
								      sizeof(part)) = part;
	}
	if (run.parts.count && repository_stack(r->name))
		run.mounts = swaps_mounts(k->arena, k->state, repository_stack(r->name));
	if (is_first) {
		const struct list services = coverage_services(k->arena, k->state, r->name);

		run.secrets = saved_secrets_record(k->arena, k->state, &services, run.run_at);
	} else {
		run.secrets = LIST_AT(&r->runs, struct offsite_run, r->runs.count - 1)->secrets;
	}
	r->runs.count -= !is_first;
	if (run.parts.count || (run.has_services && repository_stack(r->name)))
		*(struct offsite_run *)repository_append(k->arena, &r->runs, sizeof(run)) = run;
}

/* Returns why a restore keeps the run from reading the stack's data, or NULL. */
static const char *find_restore_obstacle(const struct backup_pass *k, const struct repository *r)
{
	if (!r->requests.count)
		return NULL;
	if (r->restore_err)
		return "its data has yet to return: see 'swarmbox offsite status'";
	for (uint32_t i = 0; i < r->parts.count; i++) {
		const struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);

		if (p->kind <= RESTIC_DUMP && (p->captured_on || p->run_at == k->plan->run_at))
			return "a restore began while its stack was being saved";
	}
	return NULL;
}

/* Ends the part if it needs no job. Else adds it to `pending`. */
static void sort_part(struct backup_pass *k, struct repository *r, const struct covered *c,
		      struct list *pending)
{
	struct offsite_part *p = need_part(k, r, &c->part);
	const struct source from = check_part_source(k, r, c, p);
	/* The upload of a huge folder must not hold up the others, nor pass their deadline. */
	const int is_apart = p->asked.count || (c->is_outside && p->captured_on);

	if (is_saved_already(k, r, c, p))
		close_part(k, p, NULL, p->is_needless);
	else if (from.err || !from.node_id)
		close_part(k, p, from.err, !from.err);
	else
		*(struct pending *)repository_append(k->arena, pending, sizeof(struct pending)) =
			(struct pending){ c, from.node_id, p->captured_on != NULL,
					  is_apart ? name_group(k, c) : NULL };
}

static void begin_single_save(struct backup_pass *k, struct repository *r,
			      const struct pending *next)
{
	struct restic_order order = capture_order_new(k, RESTIC_SAVE);
	struct restic_part part = next->covered->part;
	const struct strings own = r->plan ? ownership_sign(k, r) : (struct strings){ 0 };

	for (uint32_t i = 0; i < own.count; i++)
		order.tags = strings_with(k->arena, &order.tags, own.items[i]);
	order.parts = (struct list){ &part, 1 };
	backup_jobs_begin(k, r, next->node_id, order);
}

/* A database that is starting, as after a deploy or a restore, can give its dump soon. */
static int awaits_database(const struct backup_pass *k, const struct covered *c)
{
	struct state_tasks it;

	if (c->part.kind != RESTIC_DUMP || k->turn->wall_ns > k->plan->run_at + PATIENCE_NS ||
	    coverage_task(k->state, c->service, 1))
		return 0;
	for (const struct task *t = state_service_tasks(k->state, c->service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const enum condition_kind is = condition_of_task(t);

		if (is == SLOT_PREPARED || is == SLOT_STARTING ||
		    (is == SLOT_WAITING && k->turn->wall_ns < t->meta.updated_at + SETTLING_NS))
			return 1;
	}
	return 0;
}

/* Returns 1 if the run has yet to save a part of the repository. Images come after the data. */
static int save_repository(struct backup_pass *k, struct repository *r)
{
	const char *restore = find_restore_obstacle(k, r);
	struct list data = { 0 }, rest = { 0 };
	int is_open = 0, must_wait = 0;

	for (uint32_t i = 0; i < k->covered.count; i++) {
		const struct covered *c = LIST_AT(&k->covered, struct covered, i);
		struct offsite_part *p = is_to_be_saved(r, c) ? need_part(k, r, &c->part) : NULL;

		if (!p || p->run_at == k->plan->run_at)
			continue;
		is_open = 1;
		if (r->job && !r->restore_err)
			continue;
		if (restore && (r->restore_err || (p->kind <= RESTIC_DUMP && !p->captured_on)))
			close_part(k, p, restore, 0);
		else if (!p->captured_on && awaits_database(k, c))
			must_wait = 1;
		else if (!r->requests.count && !r->job && (p->kind <= RESTIC_DUMP || !data.count))
			sort_part(k, r, c, p->kind <= RESTIC_DUMP ? &data : &rest);
	}
	if (must_wait)
		return 1;
	if (data.count)
		capture_order_begin_next(k, r, &data);
	else if (rest.count)
		begin_single_save(k, r, rest.items);
	return is_open;
}

/* Returns a time after the job's last look at live data. */
static int64_t find_capture_time(const struct backup_pass *k, const struct repository *r,
				 const struct restic_report *in)
{
	const struct restic_part *parts = r->job->order.parts.items;
	const int64_t now = k->turn->wall_ns;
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

/* A large or busy database must not keep the other volumes of its job from being saved, nor be
 * excused for their error. The same holds for a folder outside the project. Returns 1 if the failed
 * job had such parts and others. They then have the node in `asked`, and get their own jobs. */
static int set_groups_apart(struct backup_pass *k, struct repository *r)
{
	const struct restic_part *parts = r->job->order.parts.items;
	const char *first = NULL;
	int is_shared = 0;

	for (uint32_t i = 0; i < r->job->order.parts.count; i++) {
		const char *group =
			name_group(k, coverage_find(&k->covered, parts[i].kind, parts[i].name));
		struct offsite_part *p = need_part(k, r, &parts[i]);

		first = i == 0 ? group : first;
		is_shared |= !slice_equal(slice_of(group), slice_of(first));
		if (group)
			p->asked = strings_with(k->arena, &p->asked, r->job->node_id);
	}
	return is_shared;
}

/* Returns 1 if the volume's last snapshot has files. One without captured_at does not tell. */
static int was_saved_with_files(const struct repository *r, const char *name)
{
	const struct offsite_snapshot *last = repository_newest(r, RESTIC_VOLUME, name, INT64_MAX);

	for (uint32_t i = 0; last && last->captured_at && i < r->runs.count; i++) {
		const struct offsite_run *run = LIST_AT(&r->runs, struct offsite_run, i);
		const struct offsite_run_part *p = runs_find_part(run, RESTIC_VOLUME, name);

		if (p && run->run_at == last->run_at)
			return !p->is_empty;
	}
	return 0;
}

/* The snapshot of such a folder can be restored, but its run is not complete. */
static const char *explain_uncaptured(struct backup_pass *k, const struct offsite_part *p)
{
	return arena_printf(k->arena,
			    "it was read live, as its node has no room to capture it: make room, "
			    "or accept that with the label " BACKUP_LIVE_LABEL "=%s",
			    p->name);
}

/* A folder without its disk fails alone. The snapshot does not count for that folder, so its last
 * backup stays the newest. */
static void take_save(struct backup_pass *k, struct repository *r, const struct restic_report *in)
{
	const struct restic_part *parts = r->job->order.parts.items;
	const char *id = in->snapshots.count ? in->snapshots.items[0] : NULL, *err = in->err;
	struct offsite_snapshot made = { id,
					 parts->kind,
					 .run_at = k->plan->run_at,
					 .node_id = r->job->node_id,
					 .bytes = in->bytes,
					 .added_bytes = in->added_bytes,
					 .is_partial = r->plan && k->is_partial,
					 .serial = k->plan->serial };
	int is_image = parts->kind == RESTIC_OWN_IMAGE;

	if (parts->kind <= RESTIC_DUMP)
		made.captured_at = find_capture_time(k, r, in);
	if (!err &&
	    (id ? strspn(id, "0123456789abcdef") != RESTIC_ID_LEN || id[RESTIC_ID_LEN] : !is_image))
		err = "its node has named no snapshot";
	for (uint32_t i = 0; i < r->job->order.parts.count; i++) {
		struct offsite_part *p = need_part(k, r, &parts[i]);
		const char *doubt = labels_get(&in->doubts, p->name);

		if (strings_have(&in->unmounted, p->name)) {
			close_part(k, p,
				   doubt ? arena_printf(k->arena, "%.300s", doubt) :
					   "it or its disk is absent: mount the disk, or put a "
					   "file into the folder to do without",
				   0);
			continue;
		}
		made.names = strings_with(k->arena, &made.names, p->name);
		if (is_image && in->is_absent)
			p->asked = strings_with(k->arena, &p->asked, r->job->node_id);
		else if (!err && strings_have(&in->uncaptured, p->name))
			close_part(k, p, explain_uncaptured(k, p), 0);
		else
			close_part(k, p, err, !err && !id);
		p->doubt = doubt ? arena_printf(k->arena, "%.300s", doubt) : NULL;
		p->is_empty = strings_have(&in->empty, p->name);
		p->had_files = p->is_empty && was_saved_with_files(r, p->name);
	}
	if (id && !err && !made.names.count)
		r->expired = strings_with(k->arena, &r->expired, id);
	else if (id && !err)
		*(struct offsite_snapshot *)repository_append(k->arena, &r->snapshots,
							      sizeof(made)) = made;
}

static void take_capture(struct backup_pass *k, struct repository *r,
			 const struct restic_report *in)
{
	const struct restic_part *parts = r->job->order.parts.items;
	const char *lines = "";

	for (uint32_t i = 0; i < r->job->order.parts.count; i++) {
		struct offsite_part *p = need_part(k, r, &parts[i]);

		p->captured_on = r->job->node_id;
		p->captured_at = k->turn->wall_ns;
	}
	for (uint32_t i = 0; i < in->image_volumes.count && strlen(lines) < IMAGE_VOLUMES_BYTES_MAX;
	     i++)
		lines = arena_printf(k->arena, "%s%.255s\n", lines, in->image_volumes.items[i]);
	if (parts->kind == RESTIC_DUMP)
		r->image_volumes = labels_with(k->arena, &r->image_volumes, parts->name, lines);
}

void backup_run_take_result(struct backup_pass *k, struct repository *r,
			    const struct restic_report *in)
{
	if (r->job->order.verb == RESTIC_PROBE)
		r->plan->outage = in->err;
	else if (r->job->order.verb == RESTIC_CAPTURE && !in->err)
		take_capture(k, r, in);
	else if (!in->err || !set_groups_apart(k, r))
		take_save(k, r, in);
}

/* If the destination itself fails, each further part would only wait for the same error. */
static void probe_destination(struct backup_pass *k, struct repository *r)
{
	const uint64_t deadline_ms = (uint64_t)(k->plan->settings.deadline_ns / MS_NS);

	r->plan->is_probed = 1;
	backup_jobs_begin_now(
		k, r, k->control->node_id,
		(struct restic_order){ RESTIC_PROBE, .deadline_ms = deadline_ms < PROBE_MS ?
									    deadline_ms :
									    PROBE_MS });
}

void backup_run_step(struct backup_pass *k, struct repository *r)
{
	const struct repository *state = r->plan ? r : repository_find(k->state, OFFSITE_STATE);
	const struct offsite_part *last = repository_part(state, RESTIC_STATE, OFFSITE_SWARM);
	int has_state = last && last->run_at == k->plan->run_at;
	int may_save = !has_state && (r->plan ? !k->is_saving : !state->job);

	if (may_save && !r->plan)
		note_run(k, r);
	if (may_save)
		k->is_saving |= save_repository(k, r);
	k->is_saving |= r->job && r->job->order.verb == RESTIC_SAVE;
	k->is_partial |= repository_has_failure(r, k->plan->run_at);
	if (r->plan && k->is_partial && !has_state && !r->plan->is_probed && !r->job)
		probe_destination(k, r);
	if (r->pruned_at == k->plan->run_at || (!r->meta.version && !r->parts.count))
		return;
	k->is_running = 1;
	if (has_state && r->requests.count)
		r->pruned_at = k->plan->run_at; /* the next run checks it */
	else if (has_state && !r->job && (r->plan || state->pruned_at == k->plan->run_at))
		maintenance_step(k, r, state);
}
