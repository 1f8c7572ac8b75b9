/* Implements worker_calls.h. A manager restarts when its address changes, so the first rounds of a
 * leadership are quick: the workers should be back before they count as down. */
#include "applets/manager/dispatch/worker_calls.h"
#include <stdio.h>
#include "applets/manager/dispatch/recipient.h"

enum { QUICK_MS = 2000, QUICK_ROUNDS = 10, SLOW_MS = 20000 };

static bool call_worker(const struct node *n, struct effects *fx)
{
	struct ip address;

	if (ip_parse(slice_of(n->status.addr), &address) < 0)
		return false;
	effects_add(fx, EFFECT_CALL_WORKER)->call_worker.address =
		slice_of(ip_format_port(address, (uint16_t)n->description.transfer_port,
					arena_new(&fx->arena, IP_TEXT_MAX)));
	return true;
}

void worker_calls_run(struct worker_calls *c, const struct assignments *d, const struct state *s,
		      uint64_t now_ms, struct effects *fx)
{
	if (d->nodes.count >= s->objects[OBJECT_NODE].count)
		c->due_ms = 0;
	else if (!c->due_ms)
		c->due_ms = now_ms + QUICK_MS;
	if (!c->due_ms || now_ms < c->due_ms)
		return;
	struct map_entry *e = map_from(&s->objects[OBJECT_NODE], slice_of(c->next));

	for (int calls = 0; e && calls < LEADER_CALLS_MAX; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (!assignments_session(d, n->meta.id).id &&
		    !strings_have(&d->manager_ids, n->meta.id) && recipient_follows(s))
			calls += call_worker(n, fx);
	}
	(void)snprintf(c->next, sizeof(c->next), "%s", e ? e->key.data : ""); /* it fits */
	c->rounds += !e;
	c->due_ms = now_ms + (e || c->rounds < QUICK_ROUNDS ? QUICK_MS : SLOW_MS);
}
