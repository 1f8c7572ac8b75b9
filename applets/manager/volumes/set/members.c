/* Small queries and changes that all files of this folder share. Implements the members part of
 * private.h. */
#include "applets/manager/volumes/set/private.h"

#define RETRY_NS (10 * SECOND_NS) /* the pause after a failure, before the swarm retries */

const char *members_home_id(const struct volume_set *set)
{
	const struct volume_holder *home = volume_home(set->members[0]);

	return home ? home->node_id : nullptr;
}

const struct node *members_home(const struct set_step *x)
{
	return state_node(x->state, members_home_id(x->set));
}

bool members_has_home_at(const struct volume *v, const char *node_id)
{
	return volume_home(v) && volume_home(v) == volume_holder(v, node_id);
}

bool members_is_lost(const struct set_step *x, const struct volume *v)
{
	return x->event->kind == SET_FORESEE || holder_is_lost(x->state, volume_home(v));
}

bool members_are_lost(const struct set_step *x)
{
	for (uint32_t i = 0; i < x->set->count; i++) {
		if (members_is_lost(x, x->set->members[i]))
			return true;
	}
	return false;
}

bool members_fit(const struct set_step *x, const struct node *n)
{
	return pinned_all_fit(x->state, x->set->tasks, x->set->task_count, n);
}

const struct task *members_writer(const struct set_step *x)
{
	const struct task *t = nullptr;

	for (uint32_t i = 0; i < x->set->count && !t; i++)
		t = pinned_writer(x->state, x->set->members[i], members_home_id(x->set));
	return t;
}

static bool runs_on_home(const struct volume_set *set, const struct task *t)
{
	return t->status.state == TASK_RUNNING && strcmp(t->node_id, members_home_id(set)) == 0;
}

const struct task *members_runner(const struct set_step *x)
{
	const struct volume_set *set = x->set;

	for (uint32_t i = 0; i < set->task_count; i++) {
		if (runs_on_home(set, set->tasks[i]))
			return set->tasks[i];
	}
	/* Also look for a task that only runs beside a volume (is_followed). Such a task prevents a
	 * final copy, and a move stops it only after a first copy. */
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume *v = set->members[i];
		struct pinned_tasks it = { .with_followers = true };
		const struct task *t;

		while ((t = pinned_next(x->arena, x->state, v->meta.id, &it))) {
			if (mounted_is_followed(t, v->name) && runs_on_home(set, t))
				return t;
		}
	}
	return nullptr;
}

bool members_had_task(const struct set_step *x, const struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(x->state, v->meta.id, &it);

	while (t && !slice_is(slice_of(t->node_id), volume_home(v)->node_id))
		t = state_tasks_next(&it);
	return t != nullptr;
}

static bool is_task_of_set(const struct volume_set *set, const struct task *t)
{
	for (uint32_t i = 0; i < set->task_count; i++) {
		if (set->tasks[i] == t)
			return true;
	}
	return false;
}

const char *members_own_user(const struct set_step *x, const struct volume *v, const char *node_id)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(x->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		/* Skip the tasks that are pinned to these volumes or run beside them: they stop
		 * when the data must change. */
		if (is_task_of_set(x->set, t) || mounted_is_followed(t, v->name))
			continue;
		/* The task will end by itself. */
		if (!task_is_active(t) || !state_service(x->state, t->service_id))
			continue;
		if (task_occupies_node(t) && strcmp(t->node_id, node_id) == 0)
			return arena_printf(x->arena, "service %s uses it on each node",
					    t->service_name);
	}
	return nullptr;
}

struct volume_holder *members_holder(struct set_step *x, struct volume *v, const char *node_id)
{
	if (volume_holder(v, node_id))
		return volume_holder(v, node_id);
	struct volume_holder *all = arena_array(x->arena, v->holders.count + 1, sizeof(*all));

	if (v->holders.count)
		memcpy(all, v->holders.items, v->holders.count * sizeof(*all));
	v->holders.items = all;
	all[v->holders.count].node_id = node_id;
	all[v->holders.count].host = node_query_name(x->state, node_id);
	return &all[v->holders.count++];
}

void members_drop_holder(struct set_step *x, struct volume *v, struct volume_holder *h)
{
	struct volume_holder *all = v->holders.items;

	SET_ASSERT(x, h >= all && h < all + v->holders.count);
	*h = all[--v->holders.count];
}

void members_accept(struct volume_holder *h)
{
	if (!h->err)
		return;
	h->generation = h->step = h->identity = h->lineage = 0;
	h->is_empty = false;
	h->err = nullptr;
}

void members_set_home(struct set_step *x, struct volume *v, const char *node_id)
{
	struct volume_holder *h = members_holder(x, v, node_id), *old = volume_home(v);

	if (h->standing >= HOLDER_LEFT)
		members_accept(h);
	if (old)
		old->standing = HOLDER_LEFT;
	h->standing = HOLDER_HOME;
	SET_ASSERT(x, members_has_home_at(v, node_id));
}

void members_return_home(struct set_step *x, struct volume *v)
{
	SET_ASSERT(x, v->arrival && v->arrival->from);
	const bool is_gone = !volume_holder(v, v->arrival->from);
	struct volume_holder *h = members_holder(x, v, v->arrival->from);

	/* The former home node must still have the data that it had. Mark it as unsorted, so that
	 * members_set_home does not accept a loss. */
	h->standing = HOLDER_UNSORTED;
	if (is_gone) {
		h->generation = v->arrival->generation;
		h->err = MISSING_GONE;
	}
	members_set_home(x, v, h->node_id);
	operation_end(x, v);
}

void members_raise_mark(struct set_step *x, struct volume *v, uint64_t generation, uint64_t step)
{
	struct volume_holder *home = volume_home(v);

	SET_ASSERT(x, home);
	if (lineage_descends(volume_mark(v, home),
			     (struct volume_mark){ .generation = generation, .step = step }))
		return;
	if (home->generation != generation)
		home->lineage = 0;
	home->generation = generation;
	home->step = step;
}

static uint64_t generation_after(const struct volume *v, uint64_t least)
{
	const struct volume_holder *all = v->holders.items;
	uint64_t next = least > v->generation ? least : v->generation + 1;

	for (uint32_t i = 0; i < v->holders.count; i++)
		next = next > all[i].generation ? next : all[i].generation + 1;
	return next;
}

void members_begin_generation(struct set_step *x, struct volume *v)
{
	struct volume *const *all = v ? &v : x->set->members;
	const uint32_t count = v ? 1 : x->set->count;
	uint64_t next = (uint64_t)(x->wall_ns / MS_NS);

	for (uint32_t i = 0; i < count; i++)
		next = generation_after(all[i], next);
	for (uint32_t i = 0; i < count; i++) {
		SET_ASSERT(x, next > all[i]->generation);
		all[i]->generation = next;
		if (!all[i]->since)
			all[i]->since = next;
	}
}

void members_note_replaced(struct volume *v)
{
	v->replaced = v->generation;
}

void members_note_loss(struct set_step *x, struct volume *v, int cause, int64_t copied_at)
{
	const struct volume_holder *home = volume_home(v);
	const char *host = v->loss ? v->loss->host : nullptr, *start = "empty";
	char time[TIME_TEXT_MAX];

	if (home)
		host = holder_hostname(x->state, home);
	v->loss = arena_new(x->arena, sizeof(*v->loss));
	*v->loss = (struct volume_loss){ cause, x->wall_ns, host, copied_at };
	time_format(copied_at, time);
	if (copied_at)
		start = arena_printf(x->arena, "from its copy of %.19sZ", time);
	effects_log(x->event->pass->fx, LOG_WARNING,
		    "volume %s continues without its data on %s: it starts %s", v->name,
		    host ? host : "its node", start);
}

void members_note_left_data(struct set_step *x, struct volume *v, int cause,
			    const struct volume_holder *h)
{
	v->loss = arena_new(x->arena, sizeof(*v->loss));
	*v->loss = (struct volume_loss){ cause, x->wall_ns, holder_hostname(x->state, h), 0 };
}

void members_note_failure(struct set_step *x, const char *err)
{
	for (uint32_t i = 0; i < x->set->count; i++) {
		x->set->members[i]->err = err;
		x->set->members[i]->failed_at = err ? x->wall_ns : 0;
	}
	if (err)
		effects_log(x->event->pass->fx, LOG_WARNING, "volume %s: %s",
			    x->set->members[0]->name, err);
}

bool members_must_rest(struct set_step *x)
{
	bool must_rest = false;

	/* Each volume's time of failure may schedule the next check, so the loop does not end
	 * early. */
	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *v = x->set->members[i];

		if (v->err && !set_step_is_due(x, time_after(v->failed_at, RETRY_NS)))
			must_rest = true;
	}
	return must_rest;
}
