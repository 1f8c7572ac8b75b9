/* Implements group.h. */
#include "applets/manager/state/group.h"
#include <string.h>

_Static_assert(SHARE_GROUP_MAX <= 64, "each member has a bit");

const struct group_member *group_find_member(const struct group *group, const char *name)
{
	for (uint32_t i = 0; name && i < group->count; i++) {
		if (slice_is_nocase(slice_of(group->members[i].service->spec.name), name))
			return &group->members[i];
	}
	return NULL;
}

static void add_group_member(struct arena *a, struct group *group, const struct service *s)
{
	if (!s || group_find_member(group, s->spec.name))
		return;
	group->is_cut = group->count == SHARE_GROUP_MAX;
	if (group->is_cut)
		return;
	group->members = arena_grow(a, group->members, group->count, sizeof(*group->members));
	group->members[group->count++] = (struct group_member){
		.service = s, .shares = share_list(a, s->spec.task_template.container_spec)
	};
}

static void link_group_members(struct group *group)
{
	struct group_member *all = group->members;

	for (struct group_member *m = all; m < all + group->count; m++) {
		for (uint32_t i = 0; i < m->shares.count; i++) {
			const struct share *share = LIST_AT(&m->shares, struct share, i);
			const struct group_member *owner = group_find_member(group, share->owner);

			if (!owner)
				continue;
			m->owners |= UINT64_C(1) << (owner - all);
			all[owner - all].is_owner = 1;
			all[owner - all].must_run |= share->kind != SHARE_VOLUMES;
		}
		m->needs = m->owners;
	}
	for (uint32_t through = 0; through < group->count; through++) {
		for (struct group_member *m = all; m < all + group->count; m++)
			m->needs |= m->needs >> through & 1 ? all[through].needs : 0;
	}
}

struct group group_find(struct arena *a, const struct state *s, const struct service *service)
{
	struct group group = { .members = NULL };
	struct state_guests it;

	if (!share_has_any(service->spec.task_template.container_spec) &&
	    !state_guests(s, service->spec.name, &it))
		return group;
	add_group_member(a, &group, service);
	for (uint32_t i = 0; i < group.count; i++) {
		const struct group_member m = group.members[i];

		for (uint32_t k = 0; k < m.shares.count; k++)
			add_group_member(
				a, &group,
				state_find_name(s, OBJECT_SERVICE,
						LIST_AT(&m.shares, struct share, k)->owner));
		for (const struct service *guest = state_guests(s, m.service->spec.name, &it);
		     guest; guest = state_guests_next(&it))
			add_group_member(a, &group, guest);
	}
	link_group_members(&group);
	return group;
}

uint64_t group_replicas(const struct service *s)
{
	const struct replicated_mode *mode = s->spec.mode.replicated;

	return mode && mode->replicas ? *mode->replicas : 1;
}

uint64_t group_followers(const struct group *group, uint64_t replicas, int wakes_all)
{
	uint64_t replicated = 0, running = 0, guests = 0, others = 0, follow;

	for (uint32_t i = 1; i < group->count; i++) {
		const struct group_member *m = &group->members[i];
		uint64_t bit = m->service->spec.mode.replicated ? UINT64_C(1) << i : 0;

		replicated |= bit;
		running |= group_replicas(m->service) ? bit : 0;
		guests |= m->needs & 1 ? bit : 0;
		others |= group_replicas(m->service) != replicas ? bit : 0;
	}
	if (!replicas)
		follow = guests;
	else if (!running && wakes_all)
		follow = replicated;
	else
		follow = running | (group->count ? group->members[0].needs : 0);
	return follow & others;
}

struct service *group_scaled(struct arena *a, const struct service *s, uint64_t replicas)
{
	struct service *copy = model_copy(a, &service_table, s);

	*copy->spec.mode.replicated->replicas = replicas;
	copy->added_wish = NULL;
	if (copy->previous_spec)
		copy->previous_spec->mode = copy->spec.mode;
	return copy;
}

bool group_has_volume(const struct list *mounts, const char *name)
{
	for (uint32_t i = 0; i < mounts->count; i++) {
		if (strcmp(LIST_AT(mounts, struct mount, i)->source, name) == 0)
			return true;
	}
	return false;
}
