/* Implements one_off.h. The task is never deleted before its service, as it is the only record that
 * the program may have run. On a node that is drained or down, it may finish. */
#include "applets/manager/pass/one_off.h"
#include "applets/lib/model/payload.h"

/* Marks the service's own secrets or configs as replaced, so that they are removed with the
 * service. */
static void unname_own_payloads(struct service_pass *sc, enum object_kind kind,
				const struct list *all)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const char *id = LIST_AT(all, struct payload_reference, i)->id;
		const struct payload *p = state_find(sc->turn->state, kind, id);
		struct payload unnamed;

		if (!p || p->replaced || txn_touches(sc->turn->txn, kind, id) ||
		    !slice_is(slice_of(labels_get(&p->spec.labels, ONE_OFF_LABEL)),
			      sc->service->spec.name) ||
		    !service_pass_room(sc, 1))
			continue;
		unnamed = *p;
		unnamed.replaced = 1;
		txn_put(sc->turn->txn, kind, &unnamed);
	}
}

static bool is_one_off_over(struct service_pass *sc, const struct task *t)
{
	const enum node_fitness fitness =
		t->node_id ? node_fitness(sc->turn, t->node_id) : NODE_FITS;
	/* A one-off whose `compose run` client has died is left stopped, which counts as
	 * finished. */
	const int rests = task_is_dead(t) || in_place_has_ended(t) ||
			  (in_place_is_stopped(t) && !in_place_is_pending(t));

	if (fitness == NODE_GONE)
		return true;
	if (fitness == NODE_LOST)
		service_pass_wake_when_gone(sc, t->node_id);
	if (!rests || sc->settings.one_off_remove_ns < 0)
		return false;
	const int64_t end_ns = time_after(t->meta.updated_at, sc->settings.one_off_remove_ns);

	if (sc->turn->wall_ns < end_ns)
		service_pass_wake(sc, end_ns);
	return sc->turn->wall_ns >= end_ns;
}

bool one_off_run(struct service_pass *sc)
{
	const struct service *s = sc->service;
	const struct container_spec *c = s->spec.task_template.container_spec;

	if (!c || !labels_get(&c->labels, ONE_OFF_LABEL) || !settings_of_container(c).is_one_off)
		return false;
	unname_own_payloads(sc, OBJECT_SECRET, &c->secrets);
	unname_own_payloads(sc, OBJECT_CONFIG, &c->configs);
	if (!sc->slot_count || !sc->slots[0].count)
		return false;
	const struct task *t = sc->slots[0].tasks[0];

	/* Shut the ended task down, to free its ports and volumes. The container stays, as that of
	 * any ended task. */
	if (task_is_active(t) && (in_place_has_ended(t) || task_is_dead(t)) && !sc->slots[0].busy &&
	    service_pass_room(sc, 1))
		slot_desire(sc, &sc->slots[0], t, TASK_SHUTDOWN);
	if (is_one_off_over(sc, t) && !txn_touches(sc->turn->txn, OBJECT_SERVICE, s->meta.id) &&
	    service_pass_room(sc, 1))
		txn_remove(sc->turn->txn, OBJECT_SERVICE, s->meta.id, s->meta.version);
	return true;
}
