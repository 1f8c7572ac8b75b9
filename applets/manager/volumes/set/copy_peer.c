/* Implements copy_peer.h. */
#include "applets/manager/volumes/set/copy_peer.h"
#include <string.h>
#include "applets/manager/state/revisions.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/mounts/project_data.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/settings.h"

/* The project's other copied volumes on the same home node: their tasks, and their copies'
 * nodes. */
struct kin {
	const struct task **tasks;
	uint32_t count;
	struct strings peers; /* the ids of the nodes with their copies */
	/* one of these volumes has changed in this pass, so the state may lack its copy's newly
	 * chosen node */
	int has_changed;
};

/* Returns the name of the service's project, or nullptr for a service that is placed as in
 * Docker. */
static const char *project_of(const struct service *s)
{
	return s && affinity_label_is_set(&s->spec) ? revisions_stack_of(s) : nullptr;
}

static bool is_of_kin(const struct state *s, const struct service *other,
		      const struct task *const *tasks, uint32_t count)
{
	bool is_kin = false;

	for (uint32_t i = 0; i < count; i++) {
		const char *project = project_of(state_service(s, tasks[i]->service_id));

		if (strcmp(tasks[i]->service_id, other->meta.id) == 0)
			return false;
		is_kin |= project && slice_is(slice_of(project_of(other)), project);
	}
	return is_kin;
}

static void add_to_kin(struct pass *pass, struct kin *k, const struct task *t,
		       const struct node *home)
{
	const struct list all = pinned_volumes(pass->arena, pass->state, t);
	const struct volume *v =
		all.count ? state_volume(pass->state, LIST_AT(&all, struct mounted, 0)->name) :
			    nullptr;

	if (!v || !volume_home(v) || volume_home(v) != volume_holder(v, home->meta.id))
		return;
	k->tasks = arena_grow(pass->arena, k->tasks, k->count, sizeof(struct task *));
	k->tasks[k->count++] = t;
	k->has_changed |= pass->txn && txn_touches(pass->txn, OBJECT_VOLUME, v->meta.id);
	if (v->copy && v->copy->peer)
		k->peers = strings_with(pass->arena, &k->peers, v->copy->peer);
}

static bool is_copied_service(struct pass *pass, const struct service *s)
{
	const struct project_data *data = project_data_of_service(pass, s);

	return settings_of_service(&s->spec).copy_every_ns ||
	       (data && data->is_copied && !project_data_is_placed(pass, s));
}

static struct kin find_kin(struct pass *pass, const struct node *home,
			   const struct task *const *tasks, uint32_t count)
{
	const struct state *s = pass->state;
	struct kin k = { .count = 0 };
	struct state_tasks it;
	int has_project = 0;

	for (uint32_t i = 0; i < count; i++)
		has_project |= project_of(state_service(s, tasks[i]->service_id)) != nullptr;
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e && has_project;
	     e = map_next(e)) {
		const struct service *other = state_entry(e);

		if (!is_of_kin(s, other, tasks, count) || !is_copied_service(pass, other))
			continue;
		for (const struct task *t = state_service_tasks(s, other->meta.id, &it); t;
		     t = state_tasks_next(&it)) {
			if (task_is_active(t))
				add_to_kin(pass, &k, t, home);
		}
	}
	return k;
}

bool copy_peer_must_wait(struct pass *pass, const struct node *home,
			 const struct task *const *tasks, uint32_t count)
{
	return find_kin(pass, home, tasks, count).has_changed;
}

bool copy_peer_must_change(const struct pass *pass, const struct task_spec *spec, int64_t wait_ns,
			   const struct volume_copy *copy, int64_t *wake_ns)
{
	const struct node *n = state_node(pass->state, copy->peer);

	if (!n)
		return true;
	const int64_t until = time_after(n->meta.updated_at, wait_ns);

	if (!node_query_fits(pass->state, spec, n) || !n->description.transfer_port)
		return true;
	if (n->status.state != NODE_DOWN)
		return n->spec.availability == AVAILABILITY_DRAIN;
	if (pass->wall_ns < until)
		*wake_ns = until;
	return pass->wall_ns >= until;
}

/* Returns true if the node may keep the copy. It can read the data, and may have to run the tasks,
 * so it must meet their constraints. */
static bool may_be_peer(const struct placing *all, const struct candidate *c,
			const struct task *const *tasks, uint32_t count)
{
	return c && c->unfit == FILTER_NONE && c->node->description.transfer_port &&
	       pinned_all_fit(all->turn->state, tasks, count, c->node);
}

/* Rates a node for the copy. Room for the task matters most, and then that the whole project could
 * fail over there. */
static int rate_peer(const struct placing *all, const struct candidate *c, const struct kin *k)
{
	enum { FITS_KIN = 1, HAS_KIN = 2, PER_FILTER = 4 };

	return (int)c->filter * PER_FILTER +
	       (strings_have(&k->peers, c->node->meta.id) ? HAS_KIN : 0) +
	       (pinned_all_fit(all->turn->state, k->tasks, k->count, c->node) ? FITS_KIN : 0);
}

void copy_peer_choose(struct placing *all, const struct node *home, const struct task *const *tasks,
		      uint32_t count, struct volume_copy *copy)
{
	struct candidate *old = placing_find(all, copy->peer), *best = nullptr;
	const struct kin k = find_kin(all->turn, home, tasks, count);
	int best_rating = 0;

	for (struct candidate *c = all->nodes; c < all->nodes + all->node_count; c++) {
		if (c->node == home || !may_be_peer(all, c, tasks, count) ||
		    c->filter == FILTER_CLOSED)
			continue;
		const int rating = rate_peer(all, c, &k);

		if (!best || rating > best_rating ||
		    (rating == best_rating && placing_is_better(all, c, best))) {
			best = c;
			best_rating = rating;
		}
	}
	if (!best && may_be_peer(all, old, tasks, count) && old->node != home)
		return;
	*copy = (struct volume_copy){ .generation = copy->generation };
	if (!home->description.transfer_port) {
		copy->err = "its node needs a newer swarmbox";
	} else if (!best) {
		copy->err = "no other node can run the task";
	} else {
		copy->peer = best->node->meta.id;
		best->of_service++;
	}
}
