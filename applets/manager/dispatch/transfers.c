/* Derives from the state which node may fetch what from which other node. Implements the transfers
 * part of assignments.h. */
#include "applets/manager/dispatch/assignments.h"
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/pass/pass.h"
#include "applets/manager/state/mounted.h"
#include "applets/manager/transfers/doomed_images.h"
#include "applets/manager/transfers/pushed.h"
#include "applets/manager/volumes/orders.h"
#include "applets/lib/model/session.h"

enum {
	FETCHERS_MAX = 256,	/* nodes that fetch an image at once; further nodes' tasks retry */
};

static int wants_image(const struct task *t)
{
	return t->status.state == TASK_PREPARING && t->spec.container_spec &&
	       (t->status.causes & CAUSE_FETCHING);
}

static void note_transfer_task(struct transfer_plan *p, const char *id, const struct task *t)
{
	if (t && (t->replaces ? wants_image(t) :
		  (task_is_active(t) || (t->is_lost && t->may_restart_alone && t->running_at)) &&
		  (wants_image(t) || mounted_has_any(t))))
		map_set(&p->tasks, slice_of(id), p);
	else if (!map_remove(&p->tasks, slice_of(id)))
		return;
	p->is_due = 1;
}

void transfers_note(struct transfer_plan *p, const struct change *change)
{
	const struct task *t = change->kind != OBJECT_TASK ? NULL :
			       change->object ? change->object : change->old;

	if (t)
		note_transfer_task(p, change->id, change->object);
	image_needs_note(&p->needs, change);
	if (pushed_is_affected(p, change))
		p->is_due = p->has_images = 1;
	p->is_due |= change->kind == OBJECT_VOLUME || change->kind == OBJECT_REPOSITORY ||
		     (p->has_volumes && (t ? mounted_has_any(t) : 1));
	p->is_due |= p->tasks.count && (change->kind != OBJECT_TASK || !change->object ||
					task_is_dead(change->object));
}

/* A host that shuts down hears that its tasks are lost, but needs their checks after its boot. */
static int is_planned_for(const struct state *s, const struct task *t, uint32_t manager_count)
{
	const struct node *n = t->is_lost ? state_node(s, t->node_id) : NULL;

	return !t->is_lost ||
	       (n && node_stores_assignments(n, &state_cluster(s)->spec, manager_count));
}

static void plan_transfers(struct transfer_plan *p, const struct state *s,
			   const struct strings *managers)
{
	struct pass view = { s, .arena = &p->arena };
	struct map fetchers;

	for (struct map_entry *e = state_first(s, OBJECT_TASK); e && !p->has_read; e = map_next(e))
		note_transfer_task(p, e->key.data, state_entry(e));
	pushed_plan_copies(p, s, managers);
	doomed_images_plan(p, s);
	p->has_read = 1;
	map_init(&fetchers);
	for (struct map_entry *e = map_first(&p->tasks); e; e = map_next(e)) {
		const struct task *t = state_task(s, e->key.data);

		if (t && !is_planned_for(s, t, managers->count))
			continue;
		if (t && (t->awaits_check || t->running_at) && t->node_id)
			orders_of_task(p, &view, t);
		if (t && wants_image(t) && fetchers.count < FETCHERS_MAX &&
		    !map_set(&fetchers, slice_of(t->node_id), p))
			pushed_plan_fetch(p, s, t, managers);
	}
	map_done(&fetchers);
	orders_of_volumes(p, s);
	backup_jobs_plan(p, s);
	p->has_volumes = s->objects[OBJECT_VOLUME].count > 0;
}

void transfers_run(struct assignments *d, const struct state *s,
		   void (*changed)(struct assignments *d, struct slice node_id))
{
	struct transfer_plan *p = &d->transfers, old;

	if (!image_needs_read(&p->needs, s))
		return;
	old = *p;
	map_init(&p->nodes);
	arena_init(&p->arena);
	p->state = s;
	plan_transfers(p, s, &d->manager_ids);
	p->is_due = 0;
	for (struct map_entry *e = map_first(&p->nodes); e; e = map_next(e)) {
		const struct list *was = map_remove(&old.nodes, e->key);

		if (!was || !model_equal_lists(&transfer_message_table, was, e->value))
			changed(d, e->key);
	}
	for (struct map_entry *e = map_first(&old.nodes); e; e = map_next(e))
		changed(d, e->key);
	map_done(&old.nodes);
	arena_done(&old.arena);
}
