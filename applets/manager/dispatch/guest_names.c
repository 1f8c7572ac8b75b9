/* Implements guest_names.h. */
#include "applets/manager/dispatch/guest_names.h"
#include "applets/manager/state/group.h"

#define COMPOSE_SERVICE_LABEL "com.docker.compose.service"

static const char *network_owner_name(const struct service *s)
{
	return s ? share_network_owner(s->spec.task_template.container_spec) : NULL;
}

/* Returns the service whose network addresses `service` uses, or NULL if it does not exist. */
static const struct service *find_addressee(const struct state *s, const struct service *service)
{
	for (int depth = 0; depth < SHARE_GROUP_MAX && network_owner_name(service); depth++)
		service = state_find_name(s, OBJECT_SERVICE, network_owner_name(service));
	return service;
}

static void count_running_guests(struct guest_names *g, const struct state *s,
				 const struct service *guest)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(s, guest->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct task *at = t;
		uintptr_t n;

		if (!in_place_is_well(t) || !task_is_active(t) ||
		    (t->status.causes & CAUSE_STOPPING))
			continue;
		/* The task whose network is shared comes first in `owners`. */
		for (int depth = 0; depth < SHARE_GROUP_MAX && at && at->owners.count &&
				    share_network_owner(at->spec.container_spec);
		     depth++)
			at = state_task(s, at->owners.items[0]);
		if (!at || !task_is_active(at))
			continue;
		n = (uintptr_t)map_get(&g->running, slice_of(at->meta.id)) + 1;
		/* NOLINTNEXTLINE(performance-no-int-to-ptr): the value is a count */
		map_set(&g->running, slice_of(at->meta.id), (void *)n);
		g->most = n > g->most ? n : g->most;
	}
}

void guest_names_init(struct guest_names *g, struct arena *a, const struct state *s,
		      const struct service *owner)
{
	const struct group group = owner ? group_find(a, s, owner) : (struct group){ .count = 0 };

	*g = (struct guest_names){ .most = 0 };
	map_init(&g->running);
	for (uint32_t i = 1; i < group.count; i++) {
		const struct service *guest = group.members[i].service;
		const char *key = labels_get(&guest->spec.labels, COMPOSE_SERVICE_LABEL);

		if (find_addressee(s, guest) != owner)
			continue;
		g->names = strings_with(a, &g->names, guest->spec.name);
		if (key && *key && !strings_have(&g->names, key))
			g->names = strings_with(a, &g->names, key);
		if (!guest->job_status)
			count_running_guests(g, s, guest);
	}
}

void guest_names_done(struct guest_names *g)
{
	map_done(&g->running);
}

bool guest_names_all_run(const struct guest_names *g, const struct task *t)
{
	return !g->most || (uintptr_t)map_get(&g->running, slice_of(t->meta.id)) == g->most;
}

bool guest_names_has_left(const struct service *old, const struct service *now)
{
	const char *name = network_owner_name(old);

	return name && !slice_is(slice_of(network_owner_name(now)), name);
}

const struct service *guest_names_find_owner(const struct state *s, const struct service *guest)
{
	return network_owner_name(guest) ? find_addressee(s, guest) : nullptr;
}
