/* Implements pod.h. */
#include "applets/manager/state/group.h"
#include <string.h>

_Static_assert(SHARE_GROUP_MAX <= 64, "each member has a bit");

const struct pod_member *pod_member(const struct pod *pod, const char *name)
{
	for (uint32_t i = 0; name && i < pod->count; i++) {
		if (slice_is_nocase(slice_of(pod->members[i].service->spec.name), name))
			return &pod->members[i];
	}
	return NULL;
}

static void add_pod_member(struct arena *a, struct pod *pod, const struct service *s)
{
	if (!s || pod_member(pod, s->spec.name))
		return;
	pod->is_cut = pod->count == SHARE_GROUP_MAX;
	if (pod->is_cut)
		return;
	pod->members = arena_grow(a, pod->members, pod->count, sizeof(*pod->members));
	pod->members[pod->count++] = (struct pod_member){
		.service = s, .shares = share_list(a, s->spec.task_template.container_spec)
	};
}

static void link_pod_members(struct pod *pod)
{
	struct pod_member *all = pod->members;

	for (struct pod_member *m = all; m < all + pod->count; m++) {
		for (uint32_t i = 0; i < m->shares.count; i++) {
			const struct share *share = LIST_AT(&m->shares, struct share, i);
			const struct pod_member *owner = pod_member(pod, share->owner);

			if (!owner)
				continue;
			m->owners |= UINT64_C(1) << (owner - all);
			all[owner - all].is_owner = 1;
			all[owner - all].must_run |= share->kind != SHARE_VOLUMES;
		}
		m->needs = m->owners;
	}
	for (uint32_t through = 0; through < pod->count; through++) {
		for (struct pod_member *m = all; m < all + pod->count; m++)
			m->needs |= m->needs >> through & 1 ? all[through].needs : 0;
	}
}

struct pod pod_find(struct arena *a, const struct state *s, const struct service *service)
{
	struct pod pod = { .members = NULL };
	struct state_guests it;

	if (!share_has_any(service->spec.task_template.container_spec) &&
	    !state_guests(s, service->spec.name, &it))
		return pod;
	add_pod_member(a, &pod, service);
	for (uint32_t i = 0; i < pod.count; i++) {
		const struct pod_member m = pod.members[i];

		for (uint32_t k = 0; k < m.shares.count; k++)
			add_pod_member(a, &pod,
				       state_find_name(s, OBJECT_SERVICE,
						       LIST_AT(&m.shares, struct share, k)->owner));
		for (const struct service *guest = state_guests(s, m.service->spec.name, &it);
		     guest; guest = state_guests_next(&it))
			add_pod_member(a, &pod, guest);
	}
	link_pod_members(&pod);
	return pod;
}

uint64_t pod_replicas(const struct service *s)
{
	const struct replicated_mode *mode = s->spec.mode.replicated;

	return mode && mode->replicas ? *mode->replicas : 1;
}

uint64_t pod_followers(const struct pod *pod, uint64_t replicas, int wakes_all)
{
	uint64_t replicated = 0, running = 0, guests = 0, others = 0, follow;

	for (uint32_t i = 1; i < pod->count; i++) {
		const struct pod_member *m = &pod->members[i];
		uint64_t bit = m->service->spec.mode.replicated ? UINT64_C(1) << i : 0;

		replicated |= bit;
		running |= pod_replicas(m->service) ? bit : 0;
		guests |= m->needs & 1 ? bit : 0;
		others |= pod_replicas(m->service) != replicas ? bit : 0;
	}
	if (!replicas)
		follow = guests;
	else if (!running && wakes_all)
		follow = replicated;
	else
		follow = running | (pod->count ? pod->members[0].needs : 0);
	return follow & others;
}

struct service *pod_scaled(struct arena *a, const struct service *s, uint64_t replicas)
{
	struct service *copy = model_copy(a, &service_table, s);

	*copy->spec.mode.replicated->replicas = replicas;
	if (copy->previous_spec)
		copy->previous_spec->mode = copy->spec.mode;
	return copy;
}
