/* What must hold for volumes once the faults have ended. Implements a part of check_volumes.h. */
#include <string.h>
#include "applets/manager/placement/constraint.h"
#include "applets/manager/state/mounted.h"
#include "check_volumes.h"
#include "model/settings.h"

static int knows_holdings(const struct host *host, char why[256])
{
	for (struct map_entry *e = map_first(&host->volumes); e; e = map_next(e)) {
		const struct content *volume = e->value;
		const struct volume *v = state_volume(&host->sim->checks.shadow, volume->name);
		const struct volume_holder *h = v ? volume_holder(v, host->node_id) : NULL;

		if (!h || !h->is_seen || h->generation < volume->mark ||
		    (h->generation > volume->mark && !volume_is_missing(h) && !v->is_released)) {
			check_explain(why, "the swarm does not know volume %s of %s", volume->name,
				      host->name);
			return 0;
		}
	}
	return 1;
}

static int has_settled_volume(struct sim *sim, const struct volume *v, char why[256])
{
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct host *host = check_volumes_host(sim, h->node_id);

		check_explain(why, "the swarm is wrong about volume %s of node %s", v->name,
			      h->node_id);
		if (host && !host->exited &&
		    (h->standing == HOLDER_DOOMED || (h->is_seen && !contents_find(host, v->name))))
			return 0;
	}
	check_explain(why, "volume %s is still on its way", v->name);
	return v->is_released || (!v->move && !v->arrival);
}

static int has_other_member(const struct sim *sim, const struct task *t)
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (host->used && !host->exited && strcmp(host->node_id, t->node_id) != 0)
			return 1;
	}
	return 0;
}

static int admits_node(const struct state *state, const struct task *t, const struct node *n)
{
	const struct service *s = state_service(state, t->service_id);

	return !s || constraints_match(state, s->spec.task_template.placement, n);
}

/* Returns 1 if a node other than t's meets the constraints of all tasks of v's set. In a
 * group, these include the members that mount nothing. */
static int has_possible_peer(struct sim *sim, const struct task *t, const struct volume *v)
{
	const struct state *state = &sim->checks.shadow;
	struct state_tasks it;

	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		const struct node *n = state_node(state, host->node_id);
		const struct task *o = NULL;

		if (!n || host->exited || strcmp(host->node_id, t->node_id) == 0)
			continue;
		for (uint32_t i = 0; i < v->set.count && !o; i++) {
			char id[ID_LEN + 1];

			volume_id(v->set.items[i], id);
			o = state_volume_tasks(state, id, &it);
			while (o && (!task_is_active(o) || admits_node(state, o, n)))
				o = state_tasks_next(&it);
		}
		if (!o)
			return 1;
	}
	return 0;
}

/* Returns 1 if the peer has each bound volume of the running task, from the present run. */
static int has_fresh_copies(struct sim *sim, const struct task *t, char why[256])
{
	const struct list mounts = mounted_by_task(&sim->data, t);
	const struct service *s = state_service(&sim->checks.shadow, t->service_id);

	for (uint32_t i = 0; s && labels_get(&s->spec.labels, COPY_LABEL) && i < mounts.count;
	     i++) {
		const char *name = LIST_AT(&mounts, struct mounted, i)->name;
		const struct volume *v = state_volume(&sim->checks.shadow, name);
		const struct content *volume =
			contents_find(check_volumes_host(sim, t->node_id), name);
		const struct write *copied = check_volumes_copied(sim, v);

		if (volume_home(v) && strcmp(volume_home(v)->node_id, t->node_id) != 0)
			continue; /* it has run there since before the volume had a home */
		if (v && !has_possible_peer(sim, t, v))
			continue;
		check_explain(why, "volume %s has no fresh copy", name);
		if (!check_volumes_is_free(sim, name) && volume && volume->last &&
		    (!copied || copied->runs != volume->last->runs))
			return 0;
	}
	return 1;
}

static int are_copies_fresh(struct sim *sim, char why[256])
{
	const struct state *state = &sim->checks.shadow;

	for (struct map_entry *e = state_first(state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (t->status.state == TASK_RUNNING && task_is_active(t) &&
		    has_other_member(sim, t) && !has_fresh_copies(sim, t, why))
			return 0;
	}
	return 1;
}

int check_volumes_settled(struct sim *sim, char why[256])
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (host->used && !host->exited && !knows_holdings(host, why))
			return 0;
	}
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_VOLUME); e;
	     e = map_next(e)) {
		if (!has_settled_volume(sim, state_entry(e), why))
			return 0;
	}
	return are_copies_fresh(sim, why);
}
