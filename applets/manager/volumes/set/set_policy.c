/* Combines the labels of all services that use a set: the volumes that are copied and moved
 * together. Implements set_policy_find of volume_set.h. */
#include "applets/manager/volumes/set/private.h"

/* Returns the shorter of two limits, where 0 means no limit. */
static int64_t shorter_limit(int64_t a_ns, int64_t b_ns)
{
	return a_ns && (!b_ns || a_ns < b_ns) ? a_ns : b_ns;
}

static bool is_copied(const struct volume_set *set)
{
	uint32_t i = 0;

	while (i < set->count && !set->members[i]->copy && !set->members[i]->former)
		i++;
	return i < set->count;
}

static void add_limits(struct set_policy *p, const struct service *service)
{
	if (whole_copy_wait_ns(service) > p->wait_ns)
		p->wait_ns = whole_copy_wait_ns(service);
	p->age_max_ns =
		shorter_limit(p->age_max_ns, settings_of_service(&service->spec).copy_age_max_ns);
}

static void add_interval(struct set_policy *p, const struct service *service)
{
	const struct settings own = settings_of_service(&service->spec);

	p->every_ns = shorter_limit(p->every_ns, own.copy_every_ns);
	p->fence_ns = shorter_limit(p->fence_ns, own.is_fenced ? own.copy_wait_ns : 0);
	p->may_reverse |= service->may_reverse_copies;
}

/* Returns the longer of two waits, where a negative wait has no end. */
static int64_t longer_wait(int64_t a_ns, int64_t b_ns)
{
	if (b_ns < 0)
		return b_ns;
	return a_ns >= 0 && b_ns > a_ns ? b_ns : a_ns;
}

/* Returns true if the copy intervals of the stopped services apply. p already has those of all
 * other services. */
static bool may_stopped_services_copy(const struct volume_set *set, const struct set_policy *p)
{
	if (!set->task_count)
		return true;
	/* A running service sets a copy interval, which takes precedence. */
	if (p->every_ns)
		return false;
	/* The running services want no copies. Then a stopped service's interval only keeps an
	 * existing copy up to date. A new copy would let the running services fail over, which they
	 * have not asked for. */
	return is_copied(set);
}

struct set_policy set_policy_find(const struct state *s, const struct volume_set *set)
{
	struct set_policy p = { .copier_count = set->task_count };

	for (uint32_t i = 0; i < set->labelled.count; i++) {
		add_limits(&p, *LIST_AT(&set->labelled, const struct service *, i));
		add_interval(&p, *LIST_AT(&set->labelled, const struct service *, i));
	}
	for (uint32_t i = 0; i < set->user_count; i++) {
		const struct service *service = state_service(s, set->tasks[i]->service_id);

		/* A stopped service's limits guard its data, too. */
		add_limits(&p, service);
		p.patience_ns = longer_wait(p.patience_ns,
					    settings_of_service(&service->spec).volume_wait_ns);
		if (i == set->task_count && may_stopped_services_copy(set, &p))
			p.copier_count = set->user_count;
		if (i < p.copier_count && set->copying != COPYING_NEVER)
			add_interval(&p, service);
	}
	if (!p.wait_ns)
		p.wait_ns = HOME_WAIT_NS;
	/* A task must have stopped before a failover starts its replacement. */
	if (p.fence_ns > p.wait_ns)
		p.fence_ns = p.wait_ns;
	return p;
}
