/*
 * Keeps a copy of a slot's volumes on a second node, the peer, and decides when the slot moves
 * there. Implements the copies parts of service_pass.h and orchestrator.h.
 *
 * Easy to get wrong: a slot must never start with empty or outdated volumes while better data may
 * exist, because the next copy would overwrite that data.
 */
#include "applets/manager/orchestrate/placing.h"
#include <stdio.h>
#include "base/mem.h"
#include "model/session.h"

enum { HOMES_MAX = 500 };	/* in cluster.homes: 50 KB */

/* A peer's last report, until a pass has written it. */
struct copy_news {
	char peer[ID_LEN + 1];
	uint64_t generation;
	int64_t copied_at;
	int is_final;
	uint64_t causes;	/* of the error; 0: the copy is stored */
	char err[200];
};

int copies_check(struct arena *a, const struct service_spec *spec, struct errmsg *msg)
{
	const struct container_spec *c = spec->task_template.container_spec;
	struct strings volumes;

	if (!settings_of_service(spec).copy_every_ns)
		return 0;
	volumes = home_volumes(a, &spec->task_template);
	if (spec->mode.global || spec->mode.replicated_job || spec->mode.global_job ||
	    !volumes.count)
		return errmsg_set(msg, ERR_INVALID, "copies need a replicated service with a "
				  "volume for each slot (volume-slot; in a stack, slot: true). "
				  "That is a new volume, NAME.1: first copy existing data into it");
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		const struct volume_options *o = m->volume_options;

		if (m->source && strings_have(&volumes, m->source) &&
		    (strstr(m->source, ".Node.") ||
		     (o && o->driver && labels_get(&o->driver->options, "device"))))
			return errmsg_set(msg, ERR_INVALID, "a copied volume needs the same name "
					  "on each node, and no device");
	}
	return 0;
}

/* The fence: only the present peer's word counts, and only about the present generation. */
static int is_current_peer(const struct volume_copy *c, const char *node_id, uint64_t generation)
{
	return c && c->generation == generation && slice_is(slice_of(c->peer), node_id) &&
	       !c->restores;
}

void copies_report(struct orchestrator *c, const struct state *s, const char *node_id,
		   const struct session_copied *in, int64_t wall_ns)
{
	const struct task *t = in->task_id ? state_task(s, in->task_id) : NULL;
	struct copy_news *n;

	if (!t || !is_current_peer(t->copy, node_id, in->generation) || in->age_ms > INT32_MAX)
		return;
	n = mem_new(sizeof(*n));
	snprintf(n->peer, sizeof(n->peer), "%s", node_id);
	snprintf(n->err, sizeof(n->err), "%s", in->err ? in->err : "");
	n->generation = in->generation;
	n->copied_at = wall_ns - (int64_t)in->age_ms * MS_NS;
	n->is_final = in->is_final;
	n->causes = causes_of_copy(in);
	mem_free(map_set(&c->copied, slice_of(t->meta.id), n));
	orchestrator_due(c, t->service_id);
}

int copies_move_has_failed(const struct task *t)
{
	return t->copy && t->copy->restores && t->status.state == TASK_REJECTED && !t->running_at;
}

struct volume_copy *copies_inherit(const struct service_pass *sc, const struct slot *slot)
{
	const struct task *t = slot->count ? slot->tasks[0] : NULL;
	struct volume_copy c = { 0 };

	if (t && t->copy)
		c = *t->copy;
	else if (!t && slot->number - 1 < sc->service->copies.count)
		c = *LIST_AT(&sc->service->copies, struct volume_copy, slot->number - 1);
	if (t && t->running_at)
		c.is_only = 0;
	else if (t && (causes_of_status(&t->status) & CAUSE_VOLUME_LOST))
		c.is_only = 1;
	if (t && copies_move_has_failed(t)) {
		c.generation = c.restores;
		c.peer = t->node_id;
		c.restores = 0;
		if (causes_of_status(&t->status) & CAUSE_COPY_LOST)
			c.copied_at = 0;
	} else if (t && c.restores && (t->running_at || task_ended_by_itself(t))) {
		c = (struct volume_copy){ .generation = c.generation, .peer = c.peer };
	}
	if ((!c.restores && !sc->settings.copy_every_ns) || !home_of_slot(sc, slot))
		return NULL;
	if (!c.generation)
		c.generation = sc->turn->state->applied;
	return model_copy(sc->turn->arena, &volume_copy_table, &c);
}

/* Sets a slot's home. If the list is full, a slot of another service loses its home. */
static void bequeath_home(struct arena *a, struct labels *homes, const char *service,
			  uint64_t slot, const char *home)
{
	const char *prefix = arena_printf(a, "%s.", service);

	if (slot > HOMES_MAX || !home || !*home)
		return;
	*homes = labels_with(a, homes, arena_printf(a, "%s%ju", prefix, slot), home);
	if (homes->count <= HOMES_MAX)
		return;
	homes->items += !slice_has_prefix(slice_of(homes->items[0].key), prefix);
	homes->count--;
}

void copies_bequeath(const struct state *s, const struct service *service, struct arena *a,
		     struct txn *txn)
{
	struct cluster c = *state_cluster(s);
	int64_t newest[HOMES_MAX + 1] = { 0 };	/* when each slot's last task was created */
	struct state_tasks it;

	/* A service without copies must still correct the homes of an earlier service. */
	if (!settings_of_service(&service->spec).copy_every_ns &&
	    !labels_get(&c.homes, arena_printf(a, "%s.1", service->spec.name)))
		return;
	for (uint32_t i = 0; i < service->homes.count; i++)
		bequeath_home(a, &c.homes, service->spec.name, i + 1, service->homes.items[i]);
	for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->desired_state == TASK_REMOVE || t->slot > HOMES_MAX ||
		    t->meta.created_at < newest[t->slot])
			continue;
		newest[t->slot] = t->meta.created_at;
		bequeath_home(a, &c.homes, service->spec.name, t->slot, t->running_at ? t->node_id :
			      t->copy && t->copy->restores ? t->copy->peer : t->home);
	}
	if (c.homes.items != state_cluster(s)->homes.items)
		txn_put(txn, OBJECT_CLUSTER, &c);
}

/* A peer reads the data, and may have to run the task. */
static int may_be_peer(const struct candidate *c)
{
	return c && c->unfit == FILTER_NONE && c->node->description.transfer_port;
}

/* Returns 1 if the peer is drained, or has been down for too long. */
static int has_peer_left(struct service_pass *sc, const struct node *n)
{
	int64_t until = time_after(n->meta.updated_at, sc->settings.copy_wait_ns);

	if (n->status.state != NODE_DOWN)
		return n->spec.availability == AVAILABILITY_DRAIN;
	if (sc->turn->wall_ns < until)
		service_pass_wake(sc, until);
	return sc->turn->wall_ns >= until;
}

/* Also notes when the home was lost: its object changes with each drain or label, too. Changes the
 * peer only while the home can send a new copy. */
static void choose_peer(struct service_pass *sc, struct placing *all, const char *home_id,
			struct volume_copy *copy)
{
	struct candidate *home = placing_find(all, home_id), *old = placing_find(all, copy->peer);
	struct candidate *best = NULL;

	if (!home || home->node->status.state != NODE_DOWN)
		copy->lost_at = 0;
	else if (!copy->lost_at)
		copy->lost_at = home->node->meta.updated_at;
	if (!home || home->node->status.state != NODE_READY || copy->restores ||
	    (copy->is_only && copy->copied_at && old) ||
	    (may_be_peer(old) && !has_peer_left(sc, old->node)))
		return;
	for (struct candidate *c = all->nodes; c < all->nodes + all->node_count; c++) {
		if (c != home && may_be_peer(c) && c->filter != FILTER_CLOSED &&
		    (!best || c->filter > best->filter ||
		     (c->filter == best->filter && placing_is_better(all, c, best))))
			best = c;
	}
	if (!best && may_be_peer(old))
		return;
	*copy = (struct volume_copy){ .generation = copy->generation };
	if (!home->node->description.transfer_port) {
		copy->err = "its node needs a newer swarmbox";
	} else if (!best) {
		copy->err = "no other node can run the task";
	} else {
		copy->peer = best->node->meta.id;
		best->of_service++;
	}
}

static void take_copy_news(struct arena *a, const struct copy_news *n, struct task *t)
{
	if (!n || !is_current_peer(t->copy, n->peer, n->generation))
		return;
	t->copy->err = *n->err ? arena_str(a, slice_of(n->err)) : NULL;
	if (n->causes & CAUSE_COPY_LOST)
		t->copy->copied_at = 0;
	if (n->causes || t->copy->is_final)
		return;
	t->copy->copied_at = n->copied_at;
	t->copy->is_final = n->is_final && !t->node_id;
}

void copies_run(struct service_pass *sc, struct map *news)
{
	struct placing all = { 0 };
	struct task group;

	for (struct slot *slot = sc->slots; slot < sc->slots + sc->slot_count; slot++) {
		const struct task *stored = slot->tasks[0];
		struct task t;

		if ((sc->data != DATA_OF_SLOT && !stored->copy) || slot->busy ||
		    !task_is_active(stored) || (stored->node_id && !stored->running_at))
			continue;
		t = *stored;
		t.copy = copies_inherit(sc, slot);
		if (t.copy && !all.turn) {
			group = service_pass_task(sc);
			placing_init(&all, sc->turn);
			placing_group(&all, &group);
		}
		if (t.copy) {
			take_copy_news(sc->turn->arena, map_get(news, slice_of(t.meta.id)), &t);
			choose_peer(sc, &all, home_of_slot(sc, slot), t.copy);
		}
		if (t.copy == stored->copy || model_equal(&task_table, &t, stored)) {
			mem_free(map_remove(news, slice_of(t.meta.id)));
		} else if (service_pass_room(sc, 1)) {
			txn_put(sc->turn->txn, OBJECT_TASK, &t);
			slot->busy = 1;
		}
	}
	if (all.turn)
		placing_done(&all);
}

/* Returns why the task of a lost home may not start from its copy yet, or NULL. */
static const char *forbid_failover(const struct pass *turn, const struct task *t,
				   const struct node *home, int64_t *wake_ns)
{
	const struct service *s = state_service(turn->state, t->service_id);
	int64_t lost_at = t->copy->lost_at ? t->copy->lost_at : home->meta.updated_at;
	const struct settings set = settings_of_service(s ? &s->spec : &(struct service_spec){ 0 });
	int64_t age_max = set.copy_age_max_ns;
	int64_t until = time_after(lost_at, set.copy_wait_ns);
	char wait[TIME_TEXT_MAX];

	if (!t->copy->copied_at || t->copy->restores || !state_node(turn->state, t->copy->peer))
		return "no copy exists";
	if (age_max && lost_at - t->copy->copied_at > age_max)
		return "the copy is older than " COPY_AGE_LABEL;
	if (turn->wall_ns >= until)
		return NULL;
	if (!*wake_ns || until < *wake_ns)
		*wake_ns = until;
	duration_format(until - lost_at, wait);
	return arena_printf(turn->arena, "has %s to return", wait);
}

static const char *name_of_candidate(const struct candidate *c)
{
	return c->node->description.hostname ? c->node->description.hostname : c->node->meta.id;
}

struct candidate *copies_place(const struct placing *all, const struct task *t, const char **why,
			       uint64_t *causes, int64_t *wake_ns)
{
	struct candidate *home = placing_find(all, t->home);
	struct candidate *peer = placing_find(all, t->copy->peer);
	struct arena *a = all->turn->arena;

	if (!home || (peer && t->copy->is_final && home->node->status.state == NODE_DOWN))
		return peer;
	if (home->node->status.state == NODE_DOWN) {
		const char *reason = forbid_failover(all->turn, t, home->node, wake_ns);

		if (!reason)
			return peer;
		*why = arena_printf(a, MOUNTS_AWAITED "%s: that node is down, and %s",
				    name_of_candidate(home), reason);
		*causes = CAUSE_HOME_AWAITED;
		return peer;
	}
	if (!peer || peer->filter != FILTER_NONE || t->copy->restores ||
	    (home->unfit == FILTER_NONE && home->node->spec.availability != AVAILABILITY_DRAIN))
		return home;
	if (!t->copy->is_final)
		*why = arena_printf(a, "its volume is being copied to %s%s%s",
				    name_of_candidate(peer), t->copy->err ? ": " : "",
				    t->copy->err ? t->copy->err : "");
	return peer;
}

void copies_assign(struct pass *turn, struct task *t)
{
	const struct volume_copy *old = t->copy;
	char time[TIME_TEXT_MAX];

	t->copy = arena_new(turn->arena, sizeof(*old));
	if (slice_is(slice_of(t->home), t->node_id)) {
		*t->copy = *old;
		t->copy->is_final = 0;
		t->copy->lost_at = 0;
		return;
	}
	t->copy->generation = turn->state->applied;
	t->copy->peer = t->home;
	t->home = t->node_id;
	if (!old->copied_at || old->restores || !slice_is(slice_of(old->peer), t->node_id))
		return;
	t->copy->restores = old->generation;
	t->copy->copied_at = old->copied_at;
	t->copy->lost_at = old->lost_at;
	t->copy->is_only = old->is_only;
	time_format(old->copied_at, time);
	effects_log(turn->fx, LOG_WARNING, "%s.%ju starts from its copy of %.19sZ: %s",
		    t->service_name, t->slot, time,
		    old->is_final ? "the last that its node could send" :
		    "later writes stay on the old node");
}
