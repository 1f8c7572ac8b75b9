/* Implements old_data.h. Easy to get wrong: the old data of a move is no longer safe to delete once
 * the current data is set back to an earlier state, for example by a restore or a failover. */
#include "applets/manager/api/volumes/old_data.h"
#include <string.h>
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/backups/repository.h"
#include "applets/manager/mounts/nested.h"
#include "applets/manager/mounts/holder.h"
#include "applets/lib/model/project.h"

/* One volume's data on one node. */
struct site {
	struct arena *arena;
	const struct state *state;
	const struct sizes *sizes;
	const struct volume *volume;
	const struct volume_holder *holder;
};

bool old_data_is_needed(const struct state *s, const struct volume *v)
{
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		if (repository_find_request(state_entry(e), RESTIC_VOLUME, v->name))
			return true;
	}
	return v->move || v->arrival || v->import;
}

/* Returns true if the volume is a folder, and a folder inside it has been replaced since that
 * generation (version of the content). That changes the outer folder, too. */
static bool is_inner_folder_replaced(const struct site *x, uint64_t generation)
{
	if (*x->volume->name != '/')
		return false;
	for (struct map_entry *e = state_first(x->state, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *inner = state_entry(e);

		if (inner->replaced > generation && nested_is_within(inner, x->volume))
			return true;
	}
	return false;
}

/* Returns true if the volume's current data may not descend from that generation (version of its
 * content), because of an import, a data loss or a restore of the managers since then. */
static bool is_set_back_since(const struct volume *v, uint64_t generation)
{
	/* The current content began after that generation. */
	if (generation < v->lineage)
		return true;
	/* An import, a failover or the operator has replaced the content since. */
	if (generation < v->replaced)
		return true;
	/* After a restore of the managers, an older generation number may stand for different
	 * data. */
	return generation < v->since;
}

/* Returns true if the volume's current data descends from that generation (version of its content)
 * by complete moves only, and so includes all of its writes. */
static bool is_continued(const struct site *x, uint64_t generation)
{
	const struct volume *v = x->volume;

	/* v->lineage is the generation at which the current content began; 0 means that this is
	 * unknown. */
	if (!v->lineage)
		return false;
	/* Data of the current or a newer generation cannot be an ancestor of the current data. */
	if (generation >= v->generation)
		return false;
	if (is_set_back_since(v, generation))
		return false;
	return !is_inner_folder_replaced(x, generation);
}

/* Returns true if the folder contains a project's checkout or release files, which `up` needs. */
static bool has_checkout(const struct site *x)
{
	const struct volume *v = x->volume;

	if (*v->name != '/' || projects_owns_data(v->name))
		return false;
	for (struct map_entry *e = state_first(x->state, OBJECT_PROJECT); e; e = map_next(e)) {
		const struct project_record *project = state_entry(e);

		if (project->checkout && host_path_is_within(project->checkout, v->name))
			return true;
	}
	return nested_has_release_files(x->arena, x->state, v->key);
}

/* Returns what prevents deleting this old data right now, whatever it contains; or OLD_DATA_SAFE.
 * is_own: the data is the volume itself on that host, not a replaced content that was set aside. */
static enum old_data_safety judge_moment(const struct site *x, bool is_own)
{
	const struct state *s = x->state;
	const struct volume *v = x->volume;
	const char *node_id = x->holder->node_id;
	const struct volume *overlap = nested_overlap(s, v, node_id);

	if (x->holder->standing == HOLDER_DOOMED)
		return OLD_DATA_DOOMED;
	if (state_node(s, node_id)->status.state != NODE_READY)
		return OLD_DATA_AWAY;
	/* A move, an import or a restore that fails returns to the old data. */
	if (old_data_is_needed(s, v))
		return OLD_DATA_NEEDED;
	/* An inner or outer folder lacks its data on that node, and the old data may contain it. */
	if (overlap && volume_is_missing(volume_holder(overlap, node_id)))
		return OLD_DATA_NEEDED;
	/* No task can reach a content that was set aside. */
	if (!is_own)
		return OLD_DATA_SAFE;
	/* The files also belong to another folder, which still needs them. */
	if (overlap)
		return OLD_DATA_IN_USE;
	if (pinned_writer(s, v, node_id))
		return OLD_DATA_IN_USE;
	return OLD_DATA_SAFE;
}

/* Returns what prevents deleting the volume itself on that host, as far as the managers' state
 * shows; or OLD_DATA_SAFE. */
static enum old_data_safety judge_own_content(const struct site *x)
{
	/* Only data that stayed behind when the volume's home changed is known to be older than the
	 * current data. */
	if (x->holder->standing != HOLDER_LEFT)
		return OLD_DATA_UNMERGED;
	if (!is_continued(x, x->holder->generation))
		return OLD_DATA_UNMERGED;
	if (has_checkout(x))
		return OLD_DATA_CHECKOUT;
	return OLD_DATA_SAFE;
}

/* Returns what prevents deleting the old data according to its node's report, `found`; or
 * OLD_DATA_SAFE. */
static enum old_data_safety judge_report(const struct site *x, bool is_own,
					 const struct session_content *found)
{
	if (!found || found->state == CONTENT_UNKNOWN)
		return OLD_DATA_UNKNOWN;
	if (found->state == CONTENT_CHECKOUT)
		return OLD_DATA_CHECKOUT;
	/* The report is about another version of the data than the host has now. */
	if (is_own && found->generation != x->holder->generation)
		return OLD_DATA_UNKNOWN;
	if (!is_continued(x, found->generation))
		return OLD_DATA_UNMERGED;
	/* Someone has written there after the swarm's last copy. */
	if (found->state != CONTENT_UNCHANGED)
		return OLD_DATA_CHANGED;
	return OLD_DATA_SAFE;
}

/* Returns true if the old content may be all that is left of the volume. */
static bool may_be_last(const struct site *x, const struct session_content *found)
{
	const struct volume_holder *home = volume_home(x->volume);

	if (!home || !home->is_seen)
		return true;
	if (holder_is_lost(x->state, home))
		return true;
	/* The current data is empty, but the old data is not: something has emptied the volume. */
	return home->is_empty && found->bytes;
}

/* Returns OLD_DATA_SAFE if a prune may delete this old data, or else the first obstacle.
 *
 * is_own: the data is the volume itself on that host, not a replaced content that was set aside.
 * found: the node's report about the data, or nullptr. */
static enum old_data_safety judge_content(const struct site *x, bool is_own,
					  const struct session_content *found)
{
	enum old_data_safety safety = judge_moment(x, is_own);

	if (safety == OLD_DATA_SAFE && is_own)
		safety = judge_own_content(x);
	if (safety == OLD_DATA_SAFE)
		safety = judge_report(x, is_own, found);
	if (safety == OLD_DATA_SAFE && may_be_last(x, found))
		safety = OLD_DATA_LAST;
	return safety;
}

/* Returns true if services use the volume, and all of them are pinned to the volume's home node. */
static bool has_only_pinned_users(const struct site *x)
{
	const struct list users = volume_use_users(x->arena, x->state, x->volume->name);

	for (uint32_t i = 0; i < users.count; i++) {
		if (!LIST_AT(&users, struct volume_user, i)->is_pinned)
			return false;
	}
	return users.count > 0;
}

/* Returns true if no task will use the volume's data on x's host again. */
static bool is_own_content_old(const struct site *x)
{
	const struct volume_holder *h = x->holder;

	if (h->standing == HOLDER_DOOMED)
		return true;
	/* The host has no content: the volume's driver stores the data elsewhere, or the volume
	 * only stands for a host path in which tasks keep no data. */
	if (h->is_shared || persistent_is_tie(x->volume->name))
		return false;
	/* An empty volume is not old data. This uses volume_is_blank, because after a task has run
	 * there, the node's last report may be too old to call the volume empty. */
	if (volume_is_blank(h))
		return false;
	switch ((enum holder_standing)h->standing) {
	case HOLDER_HOME:
		return false;
	case HOLDER_UNSORTED:
		/* If the volume has no home, this data may yet be chosen as the current data. */
		return volume_home(x->volume) != nullptr;
	case HOLDER_OWN:
		/* Replicas that are not pinned use the volume on each node, and would use this data
		 * again. */
		return volume_home(x->volume) && has_only_pinned_users(x);
	case HOLDER_LEFT:
	case HOLDER_DOOMED:
		break;
	}
	return true;
}

/* Returns the end of a replaced content's path, such as ".before-12.2". */
static const char *find_ending(const char *path)
{
	const char *at = strrchr(path, '-');

	while (at && at > path && *at != '.')
		at--;
	return at ? at : path;
}

static void add_part(const struct site *x, const char *path, struct list *all)
{
	const char *node_id = x->holder->node_id, *name = x->volume->name;
	const struct session_content *found = sizes_find_content(
		x->arena, x->sizes, node_id, name, path ? find_ending(path) : nullptr);
	const int64_t own_bytes = path ? -1 : sizes_find(x->sizes, node_id, name);

	all->items = arena_grow(x->arena, all->items, all->count, sizeof(struct old_data));
	*LIST_AT(all, struct old_data, all->count++) =
		(struct old_data){ x->holder, path, found ? (int64_t)found->bytes : own_bytes,
				   judge_content(x, !path, found) };
}

static void add_holder(const struct site *x, struct list *all)
{
	if (is_own_content_old(x))
		add_part(x, nullptr, all);
	for (uint32_t i = 0; i < x->holder->displaced.count; i++)
		add_part(x, x->holder->displaced.items[i], all);
}

/* Returns true if the node keeps an ended container that mounts the volume. */
static bool has_retained_container(const struct site *x)
{
	struct state_tasks it;

	for (const struct task *t = state_node_tasks(x->state, x->holder->node_id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->retention != RETENTION_KEPT)
			continue;
		const struct list mounts = mounted_by_task(x->arena, t);

		if (mounted_find(&mounts, x->volume->name))
			return true;
	}
	return false;
}

bool old_data_may_remove(struct arena *a, const struct state *s, const struct sizes *sizes,
			 const struct volume *v, const struct volume_holder *h)
{
	const struct site x = { a, s, sizes, v, h };
	struct list all = {};

	if (!state_node(s, h->node_id) || h->standing != HOLDER_LEFT)
		return false;
	/* The volume is on shared storage, whose driver may delete the data for all hosts. */
	if (h->is_shared)
		return false;
	/* A node reports at most VOLUME_DISPLACED_MAX replaced contents, so it may have unknown
	 * ones. */
	if (h->displaced.count >= VOLUME_DISPLACED_MAX)
		return false;
	/* Removing the volume would remove the container, too. */
	if (has_retained_container(&x))
		return false;
	add_holder(&x, &all);
	for (uint32_t i = 0; i < all.count; i++) {
		if (LIST_AT(&all, struct old_data, i)->safety != OLD_DATA_SAFE)
			return false;
	}
	return true;
}

struct list old_data_list(struct arena *a, const struct state *s, const struct sizes *sizes,
			  const struct volume *v)
{
	struct list all = {};

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (state_node(s, h->node_id))
			add_holder(&(struct site){ a, s, sizes, v, h }, &all);
	}
	return all;
}

const struct old_data *old_data_find(const struct list *all, const struct volume_holder *h,
				     const char *path)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct old_data *old = LIST_AT(all, struct old_data, i);

		if (old->holder == h && slice_equal(slice_of(old->path), slice_of(path)))
			return old;
	}
	return nullptr;
}

const char *old_data_explain(const struct old_data *old)
{
	static const char *const reasons[] = {
		[OLD_DATA_SAFE] = nullptr,
		[OLD_DATA_DOOMED] = "it is being deleted already",
		[OLD_DATA_AWAY] = "its host is not ready",
		[OLD_DATA_NEEDED] = "a move or a restore may still need it",
		[OLD_DATA_IN_USE] = "a task uses it",
		[OLD_DATA_LAST] = "the present data is out of reach or empty",
		[OLD_DATA_UNMERGED] = "it may have writes that the present data lacks",
		[OLD_DATA_CHANGED] = "it has changed since its move",
		[OLD_DATA_CHECKOUT] = "it has files of a checkout",
		[OLD_DATA_UNKNOWN] = "its host cannot tell whether the present data has all of it",
	};

	return reasons[old->safety];
}

const char *old_data_advise(struct arena *a, const struct state *s, const struct volume *v,
			    const struct old_data *old)
{
	const struct volume_holder *h = old->holder;
	const char *name = volume_argument(a, v->name), *host = holder_hostname(s, h);

	if (old->safety < OLD_DATA_LAST)
		return nullptr;
	if (old->path)
		return arena_printf(a, "'swarmbox volume rm %s --node %s --old-data'", name, host);
	if (h->standing != HOLDER_LEFT)
		return arena_printf(a, "'swarmbox volume forget %s --node %s', and then %s", name,
				    host, volume_use_advise_removal(a, v, host));
	return volume_use_advise_removal(a, v, host);
}
