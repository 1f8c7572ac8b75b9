/* Implements backup_jobs.h. */
#include "applets/manager/backups/backup_jobs.h"
#include <string.h>
#include <assert.h>
#include "applets/manager/backups/present_data.h"
#include "applets/manager/backups/private.h"
#include "applets/manager/transfers/transfer_plan.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/placement/node_query.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/session.h"
#include "base/mem.h"
#include "applets/manager/backups/dumps.h"

/* ---- reports ---- */

struct job_report {
	struct arena arena;
	struct restic_report report;
};

static void free_job_report(struct job_report *n)
{
	if (n)
		arena_done(&n->arena);
	mem_free(n);
}

void backup_jobs_drop_report(struct backup_loop *c, const char *repository_id)
{
	free_job_report(map_remove(&c->reports, slice_of(repository_id)));
}

void backup_jobs_drop_reports(struct backup_loop *c)
{
	for (struct map_entry *e = map_first(&c->reports); e; e = map_next(e))
		free_job_report(e->value);
	map_done(&c->reports);
}

bool backup_jobs_keep_report(struct backup_loop *c, const struct state *s, const char *node_id,
			     const struct restic_report *in)
{
	bool is_kept = false;

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (!r->job || !slice_is(slice_of(in->id), r->job->id))
			continue;
		/* Only the job's own node can report on it. */
		if (strcmp(r->job->node_id, node_id) != 0)
			continue;
		struct job_report *n = mem_new(sizeof(*n));

		arena_init(&n->arena);
		model_copy_to(&n->arena, &restic_report_table, in, &n->report);
		if (in->err)
			n->report.err = arena_printf(
				&n->arena, "%s: %.300s",
				holder_hostname(s, &(struct volume_holder){ .node_id = node_id }),
				in->err);
		free_job_report(map_set(&c->reports, e->key, n));
		is_kept = true;
	}
	return is_kept;
}

const struct restic_report *backup_jobs_last_report(const struct backup_loop *c,
						    const struct repository *r)
{
	const struct job_report *n =
		c && r->job ? map_get(&c->reports, slice_of(r->meta.id)) : nullptr;

	return n && strcmp(n->report.id, r->job->id) == 0 ? &n->report : nullptr;
}

/* ---- jobs ---- */

const char *backup_jobs_obstacle(const struct backup_pass *backups, const char *node_id)
{
	const struct node *n = state_node(backups->state, node_id);

	if (!n)
		return "its node was removed";
	if (n->status.state == NODE_DOWN)
		return arena_printf(backups->arena, "%s is down", n->description.hostname);
	if (node_is_older(n))
		return arena_printf(backups->arena,
				    "the swarmbox of %s is too old: run 'swarmbox upgrade'",
				    n->description.hostname);
	return NULL;
}

/* Returns true if the managers have given the volume's data, or a task that mounts it, to that
 * node. Being the volume's home is not enough: after a restore of the managers, they may know of no
 * home, and then a node becomes the home just by reporting that it has the volume. */
static bool was_given_volume(const struct backup_pass *backups, const struct repository *r,
			     const struct volume *v, struct slice node_id)
{
	struct state_tasks it;

	/* The managers have assigned a task to the volume since they were last restored. */
	if (v->turn && v->era == backups->control->era)
		return true;
	/* The managers have moved the volume, or imported into it. */
	if (v->generation > v->since && (v->turn || !v->era))
		return true;
	for (const struct task *t = state_volume_tasks(backups->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (slice_equal(node_id, slice_of(t->node_id)))
			return true;
	}
	/* A node that has made one of the snapshots knows the password already. */
	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		if (slice_equal(
			    node_id,
			    slice_of(LIST_AT(&r->snapshots, struct offsite_snapshot, i)->node_id)))
			return true;
	}
	return false;
}

const char *backup_jobs_distrust(const struct backup_pass *backups, const struct repository *r,
				 const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	/* If the volume has no home, or its home is down, no node receives the job or the
	 * password. */
	if (!v || !home || !node_query_is_up(backups->state, home->node_id))
		return nullptr;
	/* During a recovery, the home is trusted, because the managers have chosen it. */
	if (backups->plan->recovery)
		return nullptr;
	/* A manager has the recovery key. */
	if (state_node(backups->state, home->node_id)->spec.role == ROLE_MANAGER)
		return nullptr;
	if (was_given_volume(backups, r, v, slice_of(home->node_id)))
		return nullptr;
	return arena_printf(backups->arena,
			    "%s reports it, but has run no task on it: start its service%s",
			    holder_hostname(backups->state, home),
			    volume_fixed_kind(v) ? "" : ", or use 'swarmbox volume move'");
}

void backup_jobs_count(struct backup_pass *backups, const struct offsite_job *job)
{
	const struct restic_part *part = job->order.parts.items;
	const int verb = job->order.verb;

	map_set(&backups->busy, slice_of(job->node_id), backups);
	if (verb != RESTIC_LOAD && !(verb == RESTIC_CAPTURE && part->kind == RESTIC_DUMP))
		map_set(&backups->crowded, slice_of(job->node_id), backups);
}

void backup_jobs_begin_now(struct backup_pass *backups, struct repository *r, const char *node_id,
			   struct restic_order order)
{
	char *id = arena_new(backups->arena, ID_LEN + 1);

	assert(!r->job);
	id_new(backups->pass->rng, id);
	if (!order.deadline_ms)
		order.deadline_ms = (uint64_t)(backups->plan->settings.deadline_ns / MS_NS);
	r->job = arena_new(backups->arena, sizeof(*r->job));
	*r->job = (struct offsite_job){ id, node_id, .began_at = backups->pass->wall_ns };
	model_copy_to(backups->arena, &restic_order_table, &order, &r->job->order);
	backup_jobs_count(backups, r->job);
}

void backup_jobs_begin(struct backup_pass *backups, struct repository *r, const char *node_id,
		       struct restic_order order)
{
	const struct map *taken =
		restic_is_restore(order.verb) ? &backups->crowded : &backups->busy;

	if (!r->job && !map_find(taken, slice_of(node_id)))
		backup_jobs_begin_now(backups, r, node_id, order);
}

/* The node enforces the deadline itself. The leader's later deadline covers a node that stays
 * silent. */
const struct restic_report *backup_jobs_result(const struct backup_pass *backups,
					       const struct repository *r)
{
	const struct restic_report *in = backup_jobs_last_report(backups->control, r);

	if (in && in->is_over)
		return in;
	struct restic_report *silent = arena_new(backups->arena, sizeof(*silent));

	silent->err = backup_jobs_obstacle(backups, r->job->node_id);
	if (backups->pass->wall_ns >
	    r->job->began_at + (int64_t)r->job->order.deadline_ms * MS_NS + MINUTE_NS)
		silent->err = "its node has not answered within the deadline";
	return silent->err ? silent : NULL;
}

/* ---- the nodes' transfers ---- */

void backup_jobs_complete(struct arena *a, const struct state *s, struct restic_order *order)
{
	const struct offsite_plan *plan = repository_plan(s);
	const struct offsite_settings *set =
		order->verb == RESTIC_INIT && plan->pending ? plan->pending : &plan->settings;

	order->image = set->image;
	order->destination = set->destination;
	order->credentials = repository_credentials(s, set);
	order->password =
		offsite_password(a, set->new_key ? set->new_key : plan->key, order->repository);
	order->upload_rate = set->upload_rate ? *set->upload_rate : 0;
}

static void add_snapshot_ids(struct arena *a, const struct list *snapshots, struct strings *ids)
{
	for (uint32_t i = 0; i < snapshots->count; i++) {
		ids->items = (const char **)arena_grow(a, (void *)ids->items, ids->count,
						       sizeof(*ids->items));
		ids->items[ids->count++] = LIST_AT(snapshots, struct offsite_snapshot, i)->id;
	}
}

/* Returns the staging folder with the data for the current restore test, or NULL. */
static const char *name_test_slot(struct arena *a, const struct state *s)
{
	const struct offsite_verification *v = repository_plan(s)->verification;

	return v && v->node_id ? arena_printf(a, ARCHIVE_FOLDER "%s", v->service_id) : NULL;
}

/* Completes a job that fetches data from a backup with what the node must know about the volume or
 * database that receives the data. */
static void complete_fetch(struct arena *a, const struct state *s, const struct repository *r,
			   struct restic_order *order)
{
	struct restic_part *part = model_copy(a, &restic_part_table, order->parts.items);
	const struct node *n = state_node(s, r->job->node_id);

	if (part->kind == RESTIC_VOLUME && (!part->is_only_checked || part->is_dry_run))
		part->options = bind_volume_options(a, s, repository_find(s, order->repository),
						    part->target);
	if (n && node_level(n) >= RESTIC_VACANT_LEVEL) {
		const bool is_loaded = part->kind == RESTIC_DUMP && !part->is_only_checked;
		const struct service *db =
			is_loaded ? state_find_name(s, OBJECT_SERVICE,
						    part->target ? part->target : part->name) :
				    NULL;

		part->vacant = present_data_list_guarded(a, s, r, part);
		if (db)
			part->bare = dumps_bare(a, s, db);
	}
	order->parts = (struct list){ part, 1 };
}

static void plan_backup_job(struct transfer_plan *p, const struct state *s,
			    const struct repository *r)
{
	struct restic_order order = r->job->order;
	struct transfer x = { TRANSFER_BACKUP, r->job->id, .backup = &order,
			      .level = node_query_level(s, r->job->node_id) };

	order.repository =
		restic_is_restore(order.verb) && r->restore.source ? r->restore.source : r->name;
	/* A dump that a client has uploaded is loaded without access to the backups. */
	if (!r->restore.is_staged || order.verb != RESTIC_LOAD)
		backup_jobs_complete(&p->arena, s, &order);
	if (order.verb == RESTIC_FETCH)
		complete_fetch(&p->arena, s, r, &order);
	if (order.verb == RESTIC_CHECK) {
		add_snapshot_ids(&p->arena, &r->snapshots, &order.snapshots);
		add_snapshot_ids(&p->arena, &r->elsewhere, &order.snapshots);
	}
	for (uint32_t i = 0; i < order.parts.count; i++) {
		const struct restic_part *part = LIST_AT(&order.parts, struct restic_part, i);
		const struct restore_request *dump =
			order.verb == RESTIC_LOAD ?
				repository_find_request(r, part->kind, part->target) :
				NULL;

		if (dump)
			x.slot = dump->folder;
		else if (order.verb == RESTIC_COPY)
			x.slot = name_test_slot(&p->arena, s);
		else if (order.verb == RESTIC_FETCH && part->kind <= RESTIC_DUMP)
			x.slot = arena_printf(&p->arena, ARCHIVE_FOLDER "%s", r->job->id);
		else if (part->kind == RESTIC_VOLUME)
			x.volumes = strings_with(&p->arena, &x.volumes, part->name);
	}
	transfer_plan_add(p, r->job->node_id, &x);
}

void backup_jobs_plan(struct transfer_plan *p, const struct state *s)
{
	const struct offsite_plan *plan = repository_plan(s);

	if (plan && plan->era != p->era)
		return;
	const struct offsite_verification *v = plan ? plan->verification : nullptr;
	const char *slot = v ? name_test_slot(&p->arena, s) : nullptr;

	if (slot && v->copies.count)
		transfer_plan_add(p, v->node_id,
				  &(struct transfer){ .task_id = slot, .slot = slot });
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (r->job)
			plan_backup_job(p, s, r);
		for (uint32_t i = 0; i < r->requests.count; i++) {
			const struct restore_request *request =
				LIST_AT(&r->requests, struct restore_request, i);

			if ((request->stage == OFFSITE_STAGED ||
			     request->stage == OFFSITE_IMPORTING) &&
			    !request->is_emptied)
				transfer_plan_add(p, request->node_id,
						  &(struct transfer){ .task_id = request->folder,
								      .slot = request->folder });
		}
	}
}
