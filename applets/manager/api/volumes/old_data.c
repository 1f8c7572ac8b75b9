/* Implements old_data.h. Easy to get wrong: a move's old data stops being safe when the present
 * data is set back later, as by a restore or a failover. */
#include "applets/manager/api/volumes/old_data.h"
#include <string.h>
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/backups/repository.h"
#include "applets/manager/mounts/nested.h"
#include "applets/lib/model/project.h"

/* One volume's data on one node. */
struct site {
	struct arena *arena;
	const struct state *state;
	const struct sizes *sizes;
	const struct volume *volume;
	const struct volume_holder *holder;
};

int old_data_is_needed(const struct state *s, const struct volume *v)
{
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		if (repository_find_request(state_entry(e), RESTIC_VOLUME, v->name))
			return 1;
	}
	return v->move || v->arrival || v->import;
}

/* Returns true if only whole moves lie between that generation and the present data. A folder has
 * the folders within it, too. */
static bool is_continued(const struct site *x, uint64_t generation)
{
	const struct volume *v = x->volume;

	if (!v->line || generation < v->line || generation < v->replaced || generation < v->since ||
	    generation >= v->generation)
		return false;
	for (struct map_entry *e = *v->name == '/' ? state_first(x->state, OBJECT_VOLUME) : NULL; e;
	     e = map_next(e)) {
		const struct volume *inner = state_entry(e);

		if (inner->replaced > generation && nested_is_within(inner, v))
			return false;
	}
	return true;
}

/* Returns true if `up` needs files in the folder. */
static bool has_checkout(const struct site *x)
{
	const struct volume *v = x->volume;

	if (*v->name != '/' || projects_is_own(v->name))
		return false;
	for (struct map_entry *e = state_first(x->state, OBJECT_PROJECT); e; e = map_next(e)) {
		const struct project_record *project = state_entry(e);

		if (project->checkout && host_path_is_within(project->checkout, v->name))
			return true;
	}
	return nested_has_release_files(x->arena, x->state, v->key);
}

/* Returns what speaks against deleting, whatever the content is. */
static enum old_data_verdict judge_moment(const struct site *x, bool is_own)
{
	const struct state *s = x->state;
	const struct volume *v = x->volume;
	const char *node_id = x->holder->node_id;
	const struct volume *around = nested_overlap(s, v, node_id);

	if (x->holder->standing == HOLDER_DOOMED)
		return OLD_DATA_DOOMED;
	if (state_node(s, node_id)->status.state != NODE_READY)
		return OLD_DATA_AWAY;
	if (old_data_is_needed(s, v) ||
	    (around && volume_is_missing(volume_holder(around, node_id))))
		return OLD_DATA_NEEDED;
	if (is_own && (around || pinned_writer(s, v, node_id)))
		return OLD_DATA_IN_USE;
	return OLD_DATA_SAFE;
}

/* The one decision. found: what the node has told of the content, or NULL. */
static enum old_data_verdict judge_content(const struct site *x, bool is_own,
					   const struct session_content *found)
{
	const struct volume_holder *h = x->holder, *home = volume_home(x->volume);
	const enum old_data_verdict moment = judge_moment(x, is_own);

	if (moment != OLD_DATA_SAFE)
		return moment;
	if (is_own && (h->standing != HOLDER_LEFT || !is_continued(x, h->generation)))
		return OLD_DATA_UNMERGED;
	if ((is_own && has_checkout(x)) || (found && found->state == CONTENT_CHECKOUT))
		return OLD_DATA_CHECKOUT;
	if (!found || found->state == CONTENT_UNKNOWN ||
	    (is_own && found->generation != h->generation) ||
	    node_level(state_node(x->state, h->node_id)) < SESSION_CONTENTS_LEVEL)
		return OLD_DATA_UNKNOWN;
	if (!is_continued(x, found->generation))
		return OLD_DATA_UNMERGED;
	if (found->state != CONTENT_UNCHANGED)
		return OLD_DATA_CHANGED;
	if (!home || holder_is_lost(x->state, home) || !home->is_seen ||
	    (home->is_empty && found->bytes))
		return OLD_DATA_LAST;
	return OLD_DATA_SAFE;
}

/* Returns true if the volume has users, and none has a volume on each node. */
static bool has_only_bound_users(const struct site *x)
{
	const struct list users = volume_use_users(x->arena, x->state, x->volume->name);

	for (uint32_t i = 0; i < users.count; i++) {
		if (!LIST_AT(&users, struct volume_user, i)->is_bound)
			return false;
	}
	return users.count > 0;
}

/* After a task has run there, the last report may be too old to call the volume empty. */
static bool is_own_content_old(const struct site *x)
{
	const struct volume_holder *h = x->holder;

	if (h->standing == HOLDER_DOOMED)
		return true;
	if (h->standing == HOLDER_HOME || h->is_shared || persistent_is_tie(x->volume->name) ||
	    (h->is_empty && !h->generation))
		return false;
	if (h->standing == HOLDER_LEFT)
		return true;
	return volume_home(x->volume) && (h->standing != HOLDER_OWN || has_only_bound_users(x));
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
	const struct session_content *found = sizes_find_content(x->arena, x->sizes, node_id, name,
								 path ? find_ending(path) : NULL);
	const int64_t own_bytes = path ? -1 : sizes_find(x->sizes, node_id, name);

	all->items = arena_grow(x->arena, all->items, all->count, sizeof(struct old_data));
	*LIST_AT(all, struct old_data, all->count++) =
		(struct old_data){ x->holder, path, found ? (int64_t)found->bytes : own_bytes,
				   judge_content(x, !path, found) };
}

static void add_holder(const struct site *x, struct list *all)
{
	if (is_own_content_old(x))
		add_part(x, NULL, all);
	for (uint32_t i = 0; i < x->holder->displaced.count; i++)
		add_part(x, x->holder->displaced.items[i], all);
}

int old_data_may_remove(struct arena *a, const struct state *s, const struct sizes *sizes,
			const struct volume *v, const struct volume_holder *h)
{
	struct list all = { 0 };
	struct state_tasks it;

	if (!state_node(s, h->node_id) || h->standing != HOLDER_LEFT || h->is_shared ||
	    h->displaced.count >= VOLUME_DISPLACED_MAX) /* the node names no more */
		return 0;
	for (const struct task *t = state_node_tasks(s, h->node_id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct list mounts =
			t->retention == RETENTION_KEPT ? mounted_by_task(a, t) : (struct list){ 0 };

		if (mounted_find(&mounts, v->name))
			return 0;
	}
	add_holder(&(struct site){ a, s, sizes, v, h }, &all);
	for (uint32_t i = 0; i < all.count; i++) {
		if (LIST_AT(&all, struct old_data, i)->verdict != OLD_DATA_SAFE)
			return 0;
	}
	return 1;
}

struct list old_data_list(struct arena *a, const struct state *s, const struct sizes *sizes,
			  const struct volume *v)
{
	struct list all = { 0 };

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
	return NULL;
}

const char *old_data_explain(const struct old_data *old)
{
	static const char *const reasons[] = {
		[OLD_DATA_SAFE] = NULL,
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

	return reasons[old->verdict];
}

const char *old_data_advise(struct arena *a, const struct state *s, const struct volume *v,
			    const struct old_data *old)
{
	const struct volume_holder *h = old->holder;
	const char *name = volume_argument(a, v->name), *host = holder_hostname(s, h);

	if (old->verdict < OLD_DATA_LAST)
		return NULL;
	if (old->path)
		return arena_printf(a, "'swarmbox volume rm %s --node %s --old-data'", name, host);
	if (h->standing != HOLDER_LEFT)
		return arena_printf(a, "'swarmbox volume forget %s --node %s', and then %s", name,
				    host, volume_use_advise_removal(a, v, host));
	return volume_use_advise_removal(a, v, host);
}
