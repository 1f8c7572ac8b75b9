/* Checks the sidecar group of a new or changed service; see private.h. A request must not add a
 * problem, but an existing problem blocks no update. */
#include "applets/manager/api/private.h"
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/state/mounted.h"
#include "applets/manager/volumes/volume_control.h"
#include "applets/lib/routes/labelled.h"

static bool is_on_each_node(const struct service *s)
{
	return s->spec.mode.global || s->spec.mode.global_job;
}

static const char *find_group_fault(struct arena *a, const struct group *group)
{
	const char *scaler = NULL;

	if (group->is_cut)
		return arena_printf(a, "at most %d services can run together", SHARE_GROUP_MAX);
	for (uint32_t i = 0; i < group->count; i++) {
		const struct group_member *m = &group->members[i];
		const struct service_spec *spec = &m->service->spec;
		const struct settings set = settings_of_service(spec);

		if (m->needs >> i & 1)
			return arena_printf(a,
					    "service %s would wait for itself: it is a sidecar of "
					    "a service that must start after it",
					    spec->name);
		if (m->is_owner && (spec->mode.replicated_job || spec->mode.global_job))
			return arena_printf(a, "no service can share the containers of the job %s",
					    spec->name);
		if (is_on_each_node(m->service) != is_on_each_node(group->members->service))
			return arena_printf(a,
					    "services %s and %s run together, so both or neither "
					    "must be global",
					    group->members->service->spec.name, spec->name);
		if (set.moves_per_minute)
			return arena_printf(a, GROUP_NOT_REBALANCED, spec->name);
		if (set.autoscale.max && scaler)
			return arena_printf(
				a,
				"services %s and %s scale together, so only one of them "
				"can have the label " AUTOSCALE_LABEL,
				scaler, spec->name);
		scaler = set.autoscale.max ? spec->name : scaler;
	}
	return NULL;
}

static bool is_start_first(const struct update_config *config)
{
	return config && config->order == ORDER_START_FIRST;
}

static void warn_of_member(struct call *c, const struct group *group, const struct group_member *m)
{
	const struct service_spec *spec = &m->service->spec;
	const struct placement *placement = spec->task_template.placement;
	const char *network = share_network_owner(spec->task_template.container_spec);

	for (uint32_t i = 0; i < m->shares.count; i++) {
		const char *owner = LIST_AT(&m->shares, struct share, i)->owner;

		if (!group_find_member(group, owner))
			warnings_add(c, "service %s does not exist: the tasks of %s wait for it",
				     owner, spec->name);
	}
	if (group_tasks_stop_first(m) &&
	    (is_start_first(spec->update_config) || is_start_first(spec->rollback_config)))
		warnings_add(c,
			     "start-first has no effect: service %s is a sidecar or has one, so "
			     "each old task stops first",
			     spec->name);
	if (m->shares.count && placement && placement->preferences.count)
		warnings_add(c,
			     "the placement preferences of service %s have no effect: its tasks "
			     "follow those of %s",
			     spec->name, LIST_AT(&m->shares, struct share, 0)->owner);
	if (network && labelled_has_routes(spec))
		warnings_add(c,
			     "the routes of service %s have no effect: give their labels to %s, "
			     "which has its address",
			     spec->name, network);
}

/* A service and its sidecars (a group) have the same number of replicas. So this gives s the number
 * of the group's other services, unless one of them already has as many replicas as s. */
static void take_group_replicas(struct call *c, const struct group *group, struct service *s)
{
	const struct service *first = NULL;

	for (uint32_t i = 1; i < group->count && group_replicas(s); i++) {
		const struct service *other = group->members[i].service;

		if (!other->spec.mode.replicated || !group_replicas(other))
			continue;
		if (group_replicas(other) == group_replicas(s))
			return;
		first = first ? first : other;
	}
	if (!first)
		return;
	s->spec.mode = group_scaled(c->turn->arena, s, group_replicas(first))->spec.mode;
	warnings_add(c, "service %s has %ju replicas, like %s: they run together", s->spec.name,
		     group_replicas(s), first->spec.name);
}

static int scale_followers(struct call *c, const struct group *group, struct txn *txn,
			   int wakes_all)
{
	uint64_t replicas = group_replicas(group->members->service);
	uint64_t followers = group_followers(group, replicas, wakes_all);
	struct service *scaled[SHARE_GROUP_MAX];
	struct errmsg why = { "" };
	uint32_t count = 0;

	for (uint32_t i = 1; i < group->count; i++) {
		const struct service *other = group->members[i].service;

		if (!(followers >> i & 1))
			continue;
		scaled[count] = group_scaled(c->turn->arena, other, replicas);
		if (autoscale_limit(&other->spec, replicas) != replicas)
			errmsg_set(&why, 0, "its label " AUTOSCALE_LABEL " forbids %ju replicas",
				   replicas);
		if (why.text[0] || copies_check(c->turn->arena, &scaled[count++]->spec, &why) < 0) {
			fail(c, 400, INVALID_ARGUMENT "service %s scales with %s, but %s",
			     other->spec.name, group->members->service->spec.name, why.text);
			return -1;
		}
	}
	for (uint32_t i = 0; i < count; i++) {
		txn_put(txn, OBJECT_SERVICE, scaled[i]);
		warnings_add(c, "service %s is scaled to %ju, too: it runs together with %s",
			     scaled[i]->spec.name, replicas, group->members->service->spec.name);
	}
	return 0;
}

/* Returns the slot (replica number) of an active task that is higher than the service's replica
 * count, or 0. Scaling down can leave such a task, for example slot 3 of 2 replicas. */
static uint64_t find_high_slot(const struct state *state, const struct service *s)
{
	uint64_t high = 0, low_count = 0;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && t->slot > group_replicas(s))
			high = t->slot;
		else
			low_count += task_is_active(t) != 0;
	}
	return s->spec.mode.replicated && low_count < group_replicas(s) ? high : 0;
}

/* A service and its sidecars use the same slots (replica numbers). Refuses the group's first
 * service if it would therefore start on a new per-replica volume instead of its existing data.
 * Returns 0, or -1 after replying with an error. */
static int check_slot_volumes(struct call *c, const struct group *group)
{
	const struct state *state = c->turn->state;
	const struct service *s = group->members->service;

	for (uint32_t i = 1; i < group->count; i++) {
		const struct service *other = group->members[i].service;
		const uint64_t slot = find_high_slot(state, other);
		const struct list all = mounted_by_slot(c->turn->arena, s, slot);

		for (uint32_t n = 0; slot && n < all.count; n++) {
			const struct mounted *m = LIST_AT(&all, struct mounted, n);

			if (!m->is_of_slot || state_volume(state, m->name))
				continue;
			fail(c, 400,
			     INVALID_ARGUMENT "service %s would start on a new volume %s, because "
					      "scaling has left %s in slot %ju: first scale that "
					      "service to 0 and back",
			     s->spec.name, m->name, other->spec.name, slot);
			return -1;
		}
	}
	return 0;
}

int group_rules_apply(struct call *c, const struct state *after, struct txn *txn, struct service *s)
{
	const struct state *before = c->turn->state;
	const struct service *old = state_service(before, s->meta.id);
	struct arena *a = c->turn->arena;
	const struct group group = group_find(a, after, s);
	const struct group was = old ? group_find(a, before, old) : (struct group){ .count = 0 };
	const char *fault = find_group_fault(a, &group);
	int is_scaled = group.count && old && deploy_routes_is_only_scaled(&old->spec, &s->spec);

	if (fault && !find_group_fault(a, &was)) {
		fail(c, 400, INVALID_ARGUMENT "%s", fault);
		return -1;
	}
	for (uint32_t i = 0; i < group.count && !is_scaled; i++) {
		const struct service *other = group.members[i].service;

		if (i == 0 || !group_find(a, before, other).count)
			warn_of_member(c, &group, &group.members[i]);
	}
	if (!group.count || !s->spec.mode.replicated)
		return 0;
	if (!was.count && check_slot_volumes(c, &group) < 0)
		return -1;
	/* If no service of the group runs, a single request starts them all. A batch does not,
	 * because it specifies by itself which services run. */
	if (old && group_replicas(old) != group_replicas(s))
		return scale_followers(c, &group, txn, after == before);
	take_group_replicas(c, &group, s);
	/* The service may join two sidecar groups that have different numbers of replicas. If so,
	 * scale them all to the same number. */
	return group_replicas(s) && group.count != was.count ? scale_followers(c, &group, txn, 0) :
							       0;
}
