/* Implements told_payloads.h. */
#include "applets/manager/dispatch/told_payloads.h"
#include <string.h>
#include "applets/lib/model/payload.h"

static uint32_t count_references(const struct task *t)
{
	const struct container_spec *c = t->spec.container_spec;

	return c && !task_is_dead(t) ? c->secrets.count + c->configs.count : 0;
}

/* Returns the secret or config with that index, counting secrets first. Returns NULL if it was
 * removed; the task then fails on its node. */
static const struct payload *find_referenced(const struct state *state, const struct task *t,
					     uint32_t index)
{
	const struct container_spec *c = t->spec.container_spec;
	const struct payload_reference *secrets = c->secrets.items, *configs = c->configs.items;

	if (index < c->secrets.count)
		return state_find(state, OBJECT_SECRET, secrets[index].id);
	return state_find(state, OBJECT_CONFIG, configs[index - c->secrets.count].id);
}

static uintptr_t count_uses(const struct recipient *session, const char *id)
{
	return (uintptr_t)map_get(&session->payloads, slice_of(id));
}

static void set_uses(struct recipient *session, const char *id, uintptr_t uses)
{
	if (uses)
		map_set(&session->payloads, slice_of(id), (void *)uses);
	else
		map_remove(&session->payloads, slice_of(id));
}

static void send_payload_data(const struct recipient *session, const struct payload *p,
			      struct effects *fx)
{
	const struct driver_config *templating = p->spec.templating;
	struct session_payload payload = { p->meta.id, p->spec.data,
					   templating && slice_of(templating->name).len };

	recipient_send(session, &(struct session_order){ .payload = &payload }, fx);
}

size_t told_payloads_send(struct told_payloads *told, struct arena *a, struct recipient *session,
			  const struct state *state, const struct task *t, struct effects *fx)
{
	struct told_payloads former = *told;
	size_t bytes = 0;

	told->ids = (struct strings){ NULL, 0 };
	for (uint32_t i = 0; i < count_references(t); i++) {
		const struct payload *p = find_referenced(state, t, i);

		if (!p)
			continue;
		const uintptr_t uses = count_uses(session, p->meta.id);

		if (!uses) {
			send_payload_data(session, p, fx);
			bytes += strlen(p->spec.data);
		}
		set_uses(session, p->meta.id, uses + 1);
		told->ids = strings_with(a, &told->ids, arena_str(a, slice_of(p->meta.id)));
	}
	told_payloads_drop(&former, session);
	return bytes;
}

bool told_payloads_are_outdated(const struct told_payloads *told, const struct state *state,
				const struct task *t)
{
	for (uint32_t i = 0; i < count_references(t); i++) {
		const struct payload *p = find_referenced(state, t, i);

		if (!p)
			continue;
		/* Usually each id has its reference's index, which saves the search. */
		if (i < told->ids.count && strcmp(told->ids.items[i], p->meta.id) == 0)
			continue;
		if (!strings_have(&told->ids, p->meta.id))
			return true;
	}
	return false;
}

void told_payloads_drop(struct told_payloads *told, struct recipient *session)
{
	for (uint32_t i = 0; i < told->ids.count; i++) {
		const uintptr_t uses = count_uses(session, told->ids.items[i]);

		set_uses(session, told->ids.items[i], uses ? uses - 1 : 0);
	}
	told->ids.count = 0;
}
