/* Implements loose_replicas.h. */
#include "applets/manager/api/volumes/loose_replicas.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/settings.h"

#define FOR_A_CACHE "for a cache, add the container label " KEEP_LABEL "=false"

/* Returns true for a running replica, unless its service's labels say that it needs no data. */
static bool is_careful_replica(const struct state *s, const struct task *t)
{
	const struct service *service = state_service(s, t->service_id);

	return service && service->spec.mode.replicated && task_is_active(t) &&
	       t->status.state == TASK_RUNNING && !pinned_minds_no_data(s, t) &&
	       !persistent_is_declined(service->spec.task_template.container_spec);
}

static bool writes_volume(struct arena *a, const struct task *t, const struct volume *v)
{
	const struct list all = mounted_by_task(a, t);
	const struct mounted *m = mounted_find(&all, v->name);

	return m && !m->mount->read_only;
}

static bool is_of_project(const struct state *s, const struct task *t)
{
	return labels_get(&state_service(s, t->service_id)->spec.labels, PROJECT_NAME_LABEL) !=
	       NULL;
}

static const char *advise_one_volume(struct arena *a, const struct state *s, const struct volume *v,
				     const struct task *t)
{
	if (persistent_needs_spread(&state_service(s, t->service_id)->spec))
		return "its settings spread the replicas, so use a volume on NFS, or a constraint";
	return arena_printf(a,
			    "to get one volume, run 'swarmbox service scale %s=0', 'swarmbox "
			    "volume forget %s --keep HOST' and 'swarmbox compose up -d', and get "
			    "the other files with 'swarmbox volume export %s --node OTHER'",
			    t->service_name, v->name, v->name);
}

/* Only Compose projects get this warning: under Compose all containers see the same data, and the
 * project's author relies on that. */
const char *loose_replicas_split(struct arena *a, const struct state *s, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const char *first = home && pinned_writer(s, v, home->node_id) ? home->node_id : NULL;
	const struct task *apart = NULL;
	int is_written = home != NULL;
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		is_written |= writes_volume(a, t, v);
		if (!is_careful_replica(s, t) || !is_of_project(s, t) ||
		    pinned_to(a, s, t, v->meta.id))
			continue;
		first = first ? first : t->node_id;
		if (!apart && !slice_is(slice_of(first), t->node_id))
			apart = t;
	}
	if (!apart || !is_written)
		return NULL;
	return arena_printf(a,
			    "volume %s has separate data on %s and %s, as service %s has several "
			    "replicas: %s; " FOR_A_CACHE,
			    v->name, node_query_name(s, first), node_query_name(s, apart->node_id),
			    apart->service_name, advise_one_volume(a, s, v, apart));
}

/* Returns a replica that writes to the volume. Returns NULL if there is none, or if a task that
 * uses the volume may still be placed on any node. */
static const struct task *find_settled_writer(struct arena *a, const struct state *s,
					      const struct volume *v)
{
	const struct task *found = NULL;
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && (!t->slot || (!t->node_id && !t->status.err)))
			return NULL;
		if (!found && is_careful_replica(s, t) && writes_volume(a, t, v))
			found = t;
	}
	return found;
}

const char *loose_replicas_left(struct arena *a, const struct state *s, const struct volume *v)
{
	const struct volume_holder *all = v->holders.items;

	for (const struct volume_holder *h = all; h < all + v->holders.count; h++) {
		const int is_of_replicas =
			h->standing == HOLDER_OWN ||
			(h->standing == HOLDER_HOME && !pinned_has_task(a, s, v));

		if (!is_of_replicas || !h->is_seen || h->is_empty || h->is_shared ||
		    !state_node(s, h->node_id) || pinned_writer(s, v, h->node_id))
			continue;
		const struct task *t = find_settled_writer(a, s, v);
		const char *host = holder_hostname(s, h);

		if (!t)
			return NULL;
		return arena_printf(
			a,
			"volume %s has old data on %s that the replicas of %s lack: get it "
			"with 'swarmbox volume export %s --node %s', then give it up with "
			"'swarmbox volume forget %s --node %s'; " FOR_A_CACHE,
			v->name, host, t->service_name, v->name, host, v->name, host);
	}
	return NULL;
}

/* The node's last report may be older than the first write, so an empty volume gets the warning,
 * too. */
const char *loose_replicas_drained(struct arena *a, const struct state *s, const struct volume *v,
				   const char *node_id)
{
	struct state_tasks it;

	if (!volume_holder(v, node_id) || volume_is_shared(v))
		return NULL;
	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (slice_is(slice_of(t->node_id), node_id) && is_careful_replica(s, t) &&
		    writes_volume(a, t, v) && !pinned_to(a, s, t, v->meta.id))
			return arena_printf(a,
					    "the replicas of %s leave their data in volume %s "
					    "behind on %s: see 'swarmbox health'",
					    t->service_name, v->name, node_query_name(s, node_id));
	}
	return NULL;
}
