/* Implements check_volumes.h. */
#include "check_volumes.h"
#include <string.h>
#include "applets/lib/model/volume.h"

struct host *check_volumes_host(struct sim *sim, const char *node_id)
{
	for (struct host *host = sim->hosts; node_id && host < sim->hosts + HOSTS; host++) {
		if (host->used && strcmp(host->node_id, node_id) == 0)
			return host;
	}
	return NULL;
}

bool check_volumes_is_alive(const struct sim *sim, const struct volume_holder *h)
{
	for (const struct host *host = sim->hosts; h && host < sim->hosts + HOSTS; host++) {
		if (!host->exited && strcmp(host->node_id, h->node_id) == 0)
			return true;
	}
	return false;
}

bool check_volumes_is_behind(struct sim *sim, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const struct content *c =
		home ? contents_find(check_volumes_host(sim, home->node_id), v->name) : NULL;

	return home && (!c || c->mark < home->generation || c->step < home->step ||
			(!c->mark && c->identity != home->identity));
}

/* ---- committed changes ---- */

const struct volume_copy *check_volumes_last_copy(const struct volume *v)
{
	return v->copy && !v->copy->copied_at && v->former ? &v->former->copy : v->copy;
}

static void check_copy_exists(struct sim *sim, const struct volume_copy *old,
			      const struct volume_copy *copy, const char *folder)
{
	const struct host *peer = copy ? check_volumes_host(sim, copy->peer) : NULL;

	if (!peer || !old || copy->copied_at <= old->copied_at || peer->exited)
		return;
	sim->marks[MARK_COPIED]++;
	if (!contents_copy(peer, folder) && !peer->restored)
		sim_fail(sim, "the swarm counts on a copy that %s lacks", peer->name);
}

static void trace_volume(struct sim *sim, const struct volume *v)
{
	const char *holders = "";

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct host *host = check_volumes_host(sim, h->node_id);

		holders = arena_printf(&sim->data, "%s %s:%s:%ju.%jx%s%s%s", holders,
				       host ? host->name : "?", holder_standing_names[h->standing],
				       h->generation % 1000000, h->step, h->err ? ":missing" : "",
				       h->is_seen ? "" : ":unseen", h->is_empty ? ":empty" : "");
	}
	if (v->copy && check_volumes_host(sim, v->copy->peer))
		holders = arena_printf(&sim->data, "%s peer %s", holders,
				       check_volumes_host(sim, v->copy->peer)->name);
	if (v->former && check_volumes_host(sim, v->former->copy.peer))
		holders = arena_printf(&sim->data, "%s former %s", holders,
				       check_volumes_host(sim, v->former->copy.peer)->name);
	sim_trace(sim, "volumes: %s, generation %ju, era %ju, group %u,%s%s%s%s%s%s %s", v->name,
		  v->generation % 1000000, v->era, v->set.count, holders,
		  !v->copy	     ? "" :
		  v->copy->is_final  ? " final" :
		  v->copy->copied_at ? " copied" :
				       " uncopied",
		  v->move ? " moves" : "", v->arrival ? " arrives" : "", v->loss ? " loss" : "",
		  v->is_released ? " released" : "",
		  v->err		  ? v->err :
		  v->copy && v->copy->err ? v->copy->err :
					    "");
}

static void note_volume_change(struct sim *sim, const struct volume *old, const struct volume *v)
{
	static const enum mark losses[] = {
		[LOSS_FAILOVER] = MARK_FAILOVER,
		[LOSS_WAITED] = MARK_WAITED_OUT,
		[LOSS_FORGOTTEN] = MARK_FORGOTTEN,
		[LOSS_VANISHED] = MARK_VANISHED,
	};

	if (sim->tracing)
		trace_volume(sim, v);
	if (!old)
		return;
	if (v->generation < old->generation)
		sim_fail(sim, "the generation of volume %s falls", v->name);
	check_copy_exists(sim, check_volumes_last_copy(old), v->copy, v->folder);
	if (v->loss && !old->loss)
		sim->marks[losses[v->loss->cause]]++;
	sim->marks[MARK_VOLUME_MOVED] += old->move && v->arrival && !old->arrival;
	sim->marks[MARK_IMPORTED] += old->import && old->arrival && !v->import && !v->err;
}

static void note_task_of_volume(struct sim *sim, const struct task *old, const struct task *t)
{
	if (t->node_id && !(old && old->node_id))
		sim_trace(sim, "volumes: task %s.%ju.%s is assigned to %s", t->service_name,
			  t->slot, t->meta.id, t->node_id);
}

void check_volumes_changed(struct sim *sim, const struct change *change)
{
	if (change->kind == OBJECT_VOLUME && change->object)
		note_volume_change(sim, change->old, change->object);
	if (change->kind == OBJECT_TASK && change->object)
		note_task_of_volume(sim, change->old, change->object);
}

/* ---- once the faults have ended ---- */

static bool knows_holdings(const struct host *host, char why[256])
{
	for (struct map_entry *e = map_first(&host->volumes); e; e = map_next(e)) {
		const struct content *volume = e->value;
		const struct volume *v = state_volume(&host->sim->checks.shadow, volume->name);
		const struct volume_holder *h = v ? volume_holder(v, host->node_id) : NULL;

		if (!h || !h->is_seen || h->generation < volume->mark ||
		    (h->generation > volume->mark && !volume_is_missing(h) && !v->is_released)) {
			check_explain(why, "the swarm does not know volume %s of %s", volume->name,
				      host->name);
			return false;
		}
	}
	return true;
}

static bool has_settled_volume(struct sim *sim, const struct volume *v, char why[256])
{
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct host *host = check_volumes_host(sim, h->node_id);

		check_explain(why, "the swarm is wrong about volume %s of node %s", v->name,
			      h->node_id);
		if (host && !host->exited &&
		    (h->standing == HOLDER_DOOMED || (h->is_seen && !contents_find(host, v->name))))
			return false;
	}
	check_explain(why, "volume %s is still on its way", v->name);
	return v->is_released || (!v->move && !v->arrival);
}

bool check_volumes_settled(struct sim *sim, char why[256])
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (host->used && !host->exited && !knows_holdings(host, why))
			return false;
	}
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_VOLUME); e;
	     e = map_next(e)) {
		if (!has_settled_volume(sim, state_entry(e), why))
			return false;
	}
	return true;
}
