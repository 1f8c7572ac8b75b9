/* The repositories' jobs. Implements the errands parts of private.h and backup_loop.h. */
#include <assert.h>
#include "applets/manager/backups/private.h"
#include "applets/manager/transfers/transfer_plan.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/session.h"

const char *backup_jobs_obstacle(const struct backup_pass *k, const char *node_id)
{
	const struct node *n = state_node(k->state, node_id);

	if (!n)
		return "its node was removed";
	if (n->status.state == NODE_DOWN)
		return arena_printf(k->arena, "%s is down", n->description.hostname);
	if (node_is_older(n))
		return arena_printf(k->arena,
				    "the swarmbox of %s is too old: run 'swarmbox upgrade'",
				    n->description.hostname);
	return NULL;
}

/* A reported mark alone makes a home, too, while the managers know of none in their era. */
const char *backup_jobs_distrust(const struct backup_pass *k, const struct repository *r,
				 const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	struct state_tasks it;

	if (!v || !home || !node_query_is_up(k->state, home->node_id) || k->plan->recovery ||
	    state_node(k->state, home->node_id)->spec.role == ROLE_MANAGER)
		return NULL;
	const struct slice id = slice_of(home->node_id);
	const int was_assigned = v->turn && v->era == k->control->era;
	const int was_moved_or_filled = v->generation > v->since && (v->turn || !v->era);
	int is_trusted = was_assigned || was_moved_or_filled;

	for (const struct task *t = state_volume_tasks(k->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it))
		is_trusted |= slice_equal(id, slice_of(t->node_id));
	for (uint32_t i = 0; i < r->snapshots.count; i++)
		is_trusted |= slice_equal(
			id, slice_of(LIST_AT(&r->snapshots, struct offsite_snapshot, i)->node_id));
	if (is_trusted)
		return NULL;
	return arena_printf(k->arena,
			    "%s reports it, but has run no task on it: start its service%s",
			    holder_hostname(k->state, home),
			    volume_fixed_kind(v) ? "" : ", or use 'swarmbox volume move'");
}

void backup_jobs_count(struct backup_pass *k, const struct offsite_job *job)
{
	const struct restic_part *part = job->order.parts.items;
	const int verb = job->order.verb;

	map_set(&k->busy, slice_of(job->node_id), k);
	if (verb != RESTIC_LOAD && !(verb == RESTIC_CAPTURE && part->kind == RESTIC_DUMP))
		map_set(&k->crowded, slice_of(job->node_id), k);
}

void backup_jobs_begin_now(struct backup_pass *k, struct repository *r, const char *node_id,
			   struct restic_order order)
{
	char *id = arena_new(k->arena, ID_LEN + 1);

	assert(!r->job);
	id_new(k->turn->rng, id);
	if (!order.deadline_ms)
		order.deadline_ms = (uint64_t)(k->plan->settings.deadline_ns / MS_NS);
	r->job = arena_new(k->arena, sizeof(*r->job));
	*r->job = (struct offsite_job){ id, node_id, .began_at = k->turn->wall_ns };
	model_copy_to(k->arena, &restic_order_table, &order, &r->job->order);
	backup_jobs_count(k, r->job);
}

void backup_jobs_begin(struct backup_pass *k, struct repository *r, const char *node_id,
		       struct restic_order order)
{
	const struct map *taken = restic_is_restore(order.verb) ? &k->crowded : &k->busy;

	if (!r->job && !map_find(taken, slice_of(node_id)))
		backup_jobs_begin_now(k, r, node_id, order);
}

/* The node keeps the deadline itself; the leader's is for a node that says nothing. */
const struct restic_report *backup_jobs_result(const struct backup_pass *k,
					       const struct repository *r)
{
	const struct restic_report *in = backup_jobs_last_report(k->control, r);

	if (in && in->is_over)
		return in;
	struct restic_report *silent = arena_new(k->arena, sizeof(*silent));

	silent->err = backup_jobs_obstacle(k, r->job->node_id);
	if (k->turn->wall_ns >
	    r->job->began_at + (int64_t)r->job->order.deadline_ms * MS_NS + MINUTE_NS)
		silent->err = "its node has not answered within the deadline";
	return silent->err ? silent : NULL;
}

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

/* Returns the slot with the copies for the present trial, or NULL. */
static const char *name_trial_slot(struct arena *a, const struct state *s)
{
	const struct offsite_verification *v = repository_plan(s)->verification;

	return v && v->node_id ? arena_printf(a, ARCHIVE_FOLDER "%s", v->service_id) : NULL;
}

/* The order is only sent, so the node's level counts, and not the swarm's. */
static void add_device_options(struct arena *a, const struct state *s, const struct repository *r,
			       struct restic_order *order)
{
	const struct restic_part *stored = order->parts.items;
	const struct node *n = state_node(s, r->job->node_id);

	if (stored->kind != RESTIC_VOLUME || (stored->is_only_checked && !stored->is_dry_run))
		return;
	if (!n || node_level(n) < VOLUME_DEVICE_LEVEL)
		return;
	struct restic_part *part = model_copy(a, &restic_part_table, stored);

	part->options =
		bind_volume_options(a, s, repository_find(s, order->repository), part->target);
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
	backup_jobs_complete(&p->arena, s, &order);
	if (order.verb == RESTIC_FETCH)
		add_device_options(&p->arena, s, r, &order);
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
			x.slot = name_trial_slot(&p->arena, s);
		else if (order.verb == RESTIC_FETCH && part->kind <= RESTIC_DUMP)
			x.slot = arena_printf(&p->arena, ARCHIVE_FOLDER "%s", r->job->id);
		else if (part->kind == RESTIC_VOLUME)
			x.volumes = strings_with(&p->arena, &x.volumes, part->name);
	}
	transfer_plan_add(p, r->job->node_id, &x);
}

void backup_jobs_plan(struct transfer_plan *p, const struct state *s)
{
	if (!repository_plan(s) || repository_plan(s)->era != p->era)
		return;
	const struct offsite_verification *v = repository_plan(s)->verification;
	const char *slot = name_trial_slot(&p->arena, s);

	if (slot && v->copies.count)
		transfer_plan_add(p, v->node_id,
				  &(struct transfer){ .task_id = slot, .slot = slot });
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (r->job)
			plan_backup_job(p, s, r);
		for (uint32_t i = 0; i < r->requests.count; i++) {
			const struct restore_request *w =
				LIST_AT(&r->requests, struct restore_request, i);

			if ((w->stage == OFFSITE_STAGED || w->stage == OFFSITE_IMPORTING) &&
			    !w->is_emptied)
				transfer_plan_add(p, w->node_id,
						  &(struct transfer){ .task_id = w->folder,
								      .slot = w->folder });
		}
	}
}
