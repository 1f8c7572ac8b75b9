/* Which tasks are bound to a volume, and what follows for users. Implements pinned.h. */
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/vanished.h"
#include <string.h>
#include "applets/manager/placement/constraint.h"
#include "applets/manager/state/group.h"
#include "applets/lib/model/settings.h"

/* The replicas of a new spec are no reason to leave a home that only the old spec mounts. */
static int is_dropped_mount(struct arena *a, const struct state *s, const struct service *service,
			    const struct mounted *m)
{
	const struct volume_holder *home = volume_home(state_find(s, OBJECT_VOLUME, m->id));

	return home && !home->is_shared && !mounted_by_service(a, service, m->name, NULL);
}

struct list pinned_volumes(struct arena *a, const struct state *s, const struct task *t)
{
	struct list all = mounted_by_task(a, t);
	const struct service *service = all.count ? state_service(s, t->service_id) : NULL;
	struct mounted *items = all.items;
	uint32_t count = 0;

	for (uint32_t i = 0; service && t->slot && i < all.count; i++) {
		if (mounted_is_bound(s, &service->spec, &items[i]) ||
		    (!t->node_id && is_dropped_mount(a, s, service, &items[i])))
			items[count++] = items[i];
	}
	return (struct list){ items, count };
}

struct volume_copy *pinned_copy(struct arena *a, const struct state *s, const struct task *t,
				int or_former)
{
	const struct list all = task_is_active(t) ? pinned_volumes(a, s, t) : (struct list){ 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);
		const struct volume *v = state_find(s, OBJECT_VOLUME, m->id);
		struct volume_copy *copy;

		if (!v || !v->copy)
			continue;
		copy = model_copy(a, &volume_copy_table, v->copy);
		if (or_former && v->former && !copy->copied_at) {
			copy->peer = v->former->copy.peer;
			copy->copied_at = v->former->copy.copied_at;
		}
		copy->generation = v->generation;
		copy->restores = v->arrival ? v->arrival->generation : 0;
		return copy;
	}
	return NULL;
}

int node_query_fits(const struct state *s, const struct task_spec *spec, const struct node *n)
{
	return n && constraints_match(s, spec->placement, n) && platforms_match(spec->placement, n);
}

const struct task_spec *pinned_spec(const struct state *s, const struct task *t)
{
	const struct service *service = state_service(s, t->service_id);
	const int state = service && service->update_status ? service->update_status->state : 0;

	if (state != UPDATE_NONE && state != UPDATE_COMPLETED && state != UPDATE_ROLLBACK_COMPLETED)
		return &t->spec;
	if (service && node_query_fits(s, &service->spec.task_template, state_node(s, t->node_id)))
		return &service->spec.task_template;
	return &t->spec;
}

int pinned_all_fit(const struct state *s, const struct task *const *tasks, uint32_t count,
		   const struct node *n)
{
	while (count && node_query_fits(s, pinned_spec(s, tasks[count - 1]), n))
		count--;
	return n && !count;
}

const char *node_query_name(const struct state *s, const char *node_id)
{
	return holder_hostname(s, &(struct volume_holder){ .node_id = node_id });
}

const char *holder_hostname(const struct state *s, const struct volume_holder *h)
{
	const struct node *n = state_node(s, h->node_id);

	if (n && slice_of(n->description.hostname).len)
		return n->description.hostname;
	return h->host ? h->host : h->node_id;
}

int holder_has_lost_writes(const struct state *s, const struct volume *v,
			   const struct volume_holder *h)
{
	return v->loss && h->standing == HOLDER_LEFT &&
	       (v->loss->cause != LOSS_VANISHED || (h->generation && !h->err)) &&
	       slice_is(slice_of(v->loss->host), holder_hostname(s, h));
}

int holder_bars_move(const struct state *s, const struct volume *v, const struct volume_holder *h)
{
	return h && h->standing != HOLDER_DOOMED && !volume_is_blank(h) &&
	       (h->standing != HOLDER_LEFT || holder_has_lost_writes(s, v, h));
}

int node_query_is_open(const struct node *n)
{
	return n && n->status.state == NODE_READY && n->spec.availability == AVAILABILITY_ACTIVE;
}

int node_query_is_up(const struct state *s, const char *node_id)
{
	const struct node *n = state_node(s, node_id);

	return n && n->status.state != NODE_DOWN;
}

uint32_t node_query_level(const struct state *s, const char *node_id)
{
	const struct node *n = state_node(s, node_id);

	if (!n || node_level(n) < LEVEL_OLDEST)
		return LEVEL_OLDEST;
	return node_level(n) < state_level(s) ? node_level(n) : state_level(s);
}

int holder_is_lost(const struct state *s, const struct volume_holder *h)
{
	return h && (!node_query_is_up(s, h->node_id) || volume_is_missing(h));
}

static int is_on_home(const struct volume *v, const struct volume_copy *copy)
{
	return volume_home(v) && volume_home(v) == volume_holder(v, copy->peer);
}

/* The home's own copy is the newest, but of no use while that node is down. */
const struct volume_copy *whole_copy_find(const struct state *s, const struct volume *v,
					  const struct volume_copy *copy)
{
	const int has_former = v->former && state_node(s, v->former->copy.peer);

	if (copy && copy->copied_at && state_node(s, copy->peer) &&
	    !(has_former && is_on_home(v, copy) && !node_query_is_up(s, copy->peer)))
		return copy;
	return has_former ? &v->former->copy : NULL;
}

struct volume_former *whole_copy_as_former(struct arena *a, const struct state *s,
					   const struct volume *v, const char *folder,
					   struct strings volumes, const struct volume_copy *copy)
{
	if (!folder || !copy->copied_at || !state_node(s, copy->peer) ||
	    (v->former && is_on_home(v, copy)))
		return v->former;
	return model_copy(a, &volume_former_table,
			  &(struct volume_former){ folder, volumes, *copy });
}

/* A copy may be late by one interval; after an error, only by the grace period. */
int whole_copy_is_old(const struct volume_copy *copy, int64_t every_ns, int64_t at_ns)
{
	return (at_ns - COPY_GRACE_NS - copy->copied_at) / (copy->err ? 1 : 2) > every_ns;
}

int64_t whole_copy_wait_ns(const struct service *s)
{
	if (!labels_get(&s->spec.labels, COPY_LABEL) &&
	    !labels_get(&s->spec.labels, COPY_WAIT_LABEL))
		return 0;
	return settings_of_service(&s->spec).copy_wait_ns;
}

int holder_removes_only_copy(const struct state *s, const struct volume_holder *h)
{
	return h->standing == HOLDER_DOOMED && !h->is_seen && !h->generation &&
	       state_node(s, h->node_id);
}

int node_query_has_rejoined(const struct node *was, const struct node *is)
{
	return is && was->meta.created_at < is->meta.created_at &&
	       slice_equal(slice_of(was->status.addr), slice_of(is->status.addr));
}

static int has_volume(const struct list *all, const char *id)
{
	for (uint32_t i = 0; i < all->count; i++) {
		if (strcmp(LIST_AT(all, struct mounted, i)->id, id) == 0)
			return 1;
	}
	return 0;
}

int pinned_to(struct arena *a, const struct state *s, const struct task *t, const char *id)
{
	const struct list all = pinned_volumes(a, s, t);

	return has_volume(&all, id);
}

static void drop_followed(struct list *volumes)
{
	struct mounted *all = volumes->items;
	uint32_t count = 0;

	for (uint32_t i = 0; i < volumes->count; i++) {
		if (!all[i].is_followed)
			all[count++] = all[i];
	}
	volumes->count = count;
}

const struct task *pinned_next(struct arena *a, const struct state *s, const char *volume_id,
			       struct pinned_tasks *it)
{
	const struct task *t = it->has_begun ? state_tasks_next(&it->all) :
					       state_volume_tasks(s, volume_id, &it->all);

	for (it->has_begun = 1; t; t = state_tasks_next(&it->all)) {
		it->volumes = task_is_active(t) ? pinned_volumes(a, s, t) : (struct list){ 0 };
		if (!it->with_followers)
			drop_followed(&it->volumes);
		if (has_volume(&it->volumes, volume_id))
			break;
	}
	return t;
}

int pinned_has_task(struct arena *a, const struct state *s, const struct volume *v)
{
	return pinned_next(a, s, v->meta.id, &(struct pinned_tasks){ 0 }) != NULL;
}

int pinned_has_started(const struct task *t)
{
	return t->running_at || t->status.state == TASK_STARTING ||
	       t->status.state == TASK_COMPLETE || t->status.state == TASK_FAILED;
}

const struct task *pinned_writer(const struct state *s, const struct volume *v, const char *node_id)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && !(task_occupies_node(t) && (!node_id || strcmp(t->node_id, node_id) == 0)))
		t = state_tasks_next(&it);
	return t;
}

int pinned_is_in_use(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && !(task_is_active(t) && task_occupies_node(t)))
		t = state_tasks_next(&it);
	return t != NULL;
}

/* Returns 1 if the home has no data as far as the swarm knows. */
static int is_home_empty(const struct state *s, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const struct node *n = state_node(s, home->node_id);

	if (v->arrival || volume_is_missing(home))
		return 0;
	if (home->is_seen)
		return home->is_empty;
	return v->is_released || (n && n->counted_era != ERA_UNLISTED);
}

/* Returns 1 if there is no home, or if the home has never had data. */
static int is_unwritten(const struct state *s, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	struct state_tasks it;

	if (!home || !is_home_empty(s, v))
		return !home;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && !((t->running_at || task_has_begun(t) || task_has_succeeded(t)) &&
		      !group_has_volume(&t->group_volumes, v->name) &&
		      slice_is(slice_of(t->node_id), home->node_id)))
		t = state_tasks_next(&it);
	return !t; /* the node's last list may be older than a task's writes */
}

/* Returns 1 if the holder may have the newest data. */
static int is_contender(const struct state *s, const struct volume *v,
			const struct volume_holder *h)
{
	return h->standing == HOLDER_HOME || volume_may_be_newer(h) ||
	       (h->standing == HOLDER_OWN && !h->is_empty && !h->is_shared && is_unwritten(s, v));
}

int holder_is_awaited(struct arena *a, const struct state *s, const struct volume *v,
		      const struct volume_holder *h)
{
	return is_contender(s, v, h) && pinned_has_task(a, s, v);
}

/* A node that was removed may return with any labels. */
static int may_run_at(const struct state *s, const struct task *t, const struct volume_holder *h)
{
	const struct node *n = state_node(s, h->node_id);

	return !t || !n || node_query_fits(s, &t->spec, n);
}

int pinned_minds_no_data(const struct state *s, const struct task *t)
{
	const struct service *service = t ? state_service(s, t->service_id) : NULL;

	return service &&
	       (mounted_may_leave(s) || settings_of_service(&service->spec).volume_wait_ns >= 0);
}

int pinned_has_other_service(const struct state *s, const struct volume *v, const struct task *t)
{
	struct state_tasks it;
	const struct task *o = state_volume_tasks(s, v->meta.id, &it);

	while (o && !(task_is_active(o) && strcmp(o->service_id, t->service_id) != 0))
		o = state_tasks_next(&it);
	return o != NULL;
}

int pinned_is_used_on_each_node(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	struct arena a;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	arena_init(&a);
	while (t && !(task_is_active(t) && state_service(s, t->service_id) &&
		      !pinned_to(&a, s, t, v->meta.id)))
		t = state_tasks_next(&it);
	arena_done(&a);
	return t != NULL;
}

/* Replicas claim a home's data as soon as it is left. The task must not wait for it again. */
static int is_waited_out(const struct state *s, const struct volume *v, const struct task *t,
			 const struct volume_holder *h)
{
	return h->standing == HOLDER_OWN && v->loss && v->loss->cause == LOSS_WAITED &&
	       pinned_minds_no_data(s, t) &&
	       !(may_run_at(s, t, h) && node_query_is_open(state_node(s, h->node_id)));
}

const struct volume_holder *holder_choose(const struct state *s, const struct volume *v,
					  const struct task *t, int *is_open)
{
	const struct volume_holder *home = volume_home(v), *any = NULL, *fitting = NULL;
	uint32_t count = 0, fit = 0, rivals = 0;

	for (uint32_t i = 0; v && i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (!is_contender(s, v, h) || is_waited_out(s, v, t, h))
			continue;
		if (!any || h->generation >= any->generation)
			any = h;
		rivals += volume_may_be_newer(h) != 0;
		count++;
		if (may_run_at(s, t, h)) {
			if (!fitting || !node_query_is_open(state_node(s, fitting->node_id)))
				fitting = h;
			fit++;
		}
	}
	*is_open = 0;
	if (!home && fitting && any->standing == HOLDER_UNSORTED &&
	    fitting->generation < any->generation) { /* a task has run on that since */
		fitting = NULL;
		fit = 0;
	}
	if (count <= 1 || pinned_minds_no_data(s, t) ||
	    (t && !(home && rivals) &&
	     pinned_is_used_on_each_node(s, v))) /* no choice would last */
		return home ? home : fitting ? fitting : any;
	/* Constraints that admit only one contender answer the question. But they are no reason to
	 * start empty while another host has data, or beside the home: no mark guards that data. */
	if (fit == 1 && (!home || (fitting == home && !is_home_empty(s, v))))
		return fitting;
	*is_open = 1;
	return NULL;
}

/* Returns the way out if t's service and another seem to mean two volumes by one name; else "". */
static const char *advise_parting(struct arena *a, const struct state *s, const struct volume *v,
				  const struct task *t)
{
	if (!volume_home(v) || may_run_at(s, t, volume_home(v)) ||
	    !pinned_has_other_service(s, v, t) || persistent_path(v->name))
		return "";
	return arena_printf(a,
			    ". To keep both, run 'swarmbox volume export %s --node HOST', import "
			    "that under a new name, and mount it in service %s",
			    volume_argument(a, v->name), t->service_name);
}

const char *holder_question(struct arena *a, const struct state *s, const struct volume *v)
{
	enum { NAMED_MAX = 8 };
	struct pinned_tasks it = { 0 };
	const char *hosts = NULL;
	const struct task *t = NULL;
	int is_open = 0, named = 0;

	while (!is_open && (t = pinned_next(a, s, v->meta.id, &it)))
		(void)holder_choose(s, v, t, &is_open);
	for (uint32_t i = 0; is_open && i < v->holders.count && named <= NAMED_MAX; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const char *host = named == NAMED_MAX ? "others" : holder_hostname(s, h);

		if (!is_contender(s, v, h))
			continue;
		if (h == volume_home(v) && named < NAMED_MAX)
			host = arena_printf(a, "%s (last used)", host);
		else if (!state_node(s, h->node_id) && named < NAMED_MAX)
			host = arena_printf(a, "%s (removed)", host);
		hosts = named++ ? arena_printf(a, "%s and %s", hosts, host) : host;
	}
	if (!is_open)
		return NULL;
	return arena_printf(a,
			    "volume %s has data on %s, and it is not known which is newer: choose "
			    "with 'swarmbox volume forget %s --keep HOST'%s",
			    v->name, hosts, volume_argument(a, v->name),
			    advise_parting(a, s, v, t));
}

static int is_disputed(const struct state *s, const struct volume *v, const struct task *t)
{
	int is_open;

	(void)holder_choose(s, v, t, &is_open); /* only the question matters */
	return is_open;
}

/* Returns 1 if the task keeps its container until its data returns: its node will not start it. */
static int waits_in_place(const struct task *t)
{
	const struct task_run *run = t->status.run;

	return in_place_is_set(&t->spec) && run && run->activity != ACTIVITY_UP &&
	       run->activity != ACTIVITY_PAUSED;
}

/* Returns 1 if the task stays although its node lacks the data. A copy or a setting would let its
 * successor start. */
static int outlasts_loss(const struct state *s, const struct volume *v, const struct task *t)
{
	return (waits_in_place(t) || vanished_is_task(v, t)) && !v->copy && !v->former &&
	       !pinned_minds_no_data(s, t);
}

int eviction_is_required(struct arena *a, const struct state *s, const struct task *t)
{
	struct list all = { 0 };

	if (t->status.state >= TASK_ASSIGNED)
		all = pinned_volumes(a, s, t);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v =
			state_find(s, OBJECT_VOLUME, LIST_AT(&all, struct mounted, i)->id);
		const struct volume_holder *h = volume_holder(v, t->node_id);

		if (h && (h->standing >= HOLDER_LEFT ||
			  (volume_is_missing(h) && !outlasts_loss(s, v, t))))
			return 1;
		if (!h || h->standing != HOLDER_HOME)
			continue;
		if (t->awaits_check && t->status.state < TASK_STARTING && is_disputed(s, v, t))
			return 1;
		if (v->import || v->arrival ||
		    (v->move &&
		     ((v->move->copy.copied_at && !t->leaves_at) ||
		      t->status.state != TASK_RUNNING || (v->move->copy.err && !h->is_seen))))
			return 1;
	}
	return 0;
}

int eviction_awaits_target(struct arena *a, const struct state *s, const struct task *t)
{
	const struct node *n = state_node(s, t->node_id);

	if (!n || n->spec.availability != AVAILABILITY_DRAIN || n->status.state != NODE_READY ||
	    t->status.state != TASK_RUNNING)
		return 0;
	const struct list all = pinned_volumes(a, s, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = state_volume(s, LIST_AT(&all, struct mounted, i)->name);

		if (!volume_home(v) || volume_home(v) != volume_holder(v, t->node_id))
			continue;
		if (v->move ? !v->move->copy.copied_at :
			      v->copy && node_query_is_open(state_node(s, v->copy->peer)))
			return 1;
	}
	return 0;
}

int pinned_is_moving(struct arena *a, const struct state *s, const struct task *t)
{
	const struct list all = pinned_volumes(a, s, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = state_volume(s, LIST_AT(&all, struct mounted, i)->name);

		if (v && v->move && volume_home(v) &&
		    volume_home(v) == volume_holder(v, t->node_id))
			return 1;
	}
	return 0;
}

int holder_is_under_task(struct arena *a, const struct state *s, const struct task *t)
{
	const struct list all = t->node_id ? pinned_volumes(a, s, t) : (struct list){ 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = state_volume(s, LIST_AT(&all, struct mounted, i)->name);
		const struct volume_holder *h = volume_holder(v, t->node_id);

		if (h && (volume_home(v) ? h == volume_home(v) : is_contender(s, v, h)))
			return 1;
	}
	return 0;
}
