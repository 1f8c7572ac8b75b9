/* Implements pushed.h. A node cancels a transfer that the leader no longer lists for it, so each
 * choice of a source or a target below must stay the same while other nodes receive the image. */
#include "applets/manager/transfers/pushed.h"
#include <string.h>
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/pass/work_queue.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/transfers/transfer_plan.h"
#include "base/mem.h"
#include "applets/lib/engine/own_tags.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/session.h"

enum {
	/* the number of workers that are asked for a pushed image before the managers */
	SOURCE_WORKERS = 2,
	/* the most tasks that are searched for a worker which has the image, but has not reported
	 * yet */
	SOURCE_LOOKS = 64,
	/* the most nodes that try to get an image's second copy; another is added only after all
	 * earlier ones have failed */
	COPY_TARGETS_MAX = 3,
	/* the most keys for one node, because they are sent in one message */
	KEEP_MAX = 2 * SESSION_IMAGES_MAX,
};

struct holding {
	int state; /* enum image_state */
	const char *config;
	uint64_t arrival;
};

struct pushed_node {
	struct arena arena;
	struct map holdings; /* key -> struct holding */
	/* The keys (engine/own_tags.h) of the image names that the node's engine lacks, and of
	 * those whose image was built or loaded there. */
	struct map absent, local;
};

static void free_pushed_node(struct pushed_node *n)
{
	if (!n)
		return;
	map_done(&n->holdings);
	map_done(&n->absent);
	map_done(&n->local);
	arena_done(&n->arena);
	mem_free(n);
}

void pushed_done(struct pushed *p)
{
	for (struct map_entry *e = map_first(&p->nodes); e; e = map_next(e))
		free_pushed_node(e->value);
	map_done(&p->nodes);
}

static const struct holding *holding_of(const struct pushed_node *n, const char *key)
{
	return n && key ? map_get(&n->holdings, slice_of(key)) : NULL;
}

static const struct holding *held_image(const struct pushed_node *n, const char *key)
{
	const struct holding *h = holding_of(n, key);

	return h && h->state == IMAGE_HELD ? h : NULL;
}

bool pushed_is_held(const struct pushed *p, const char *node_id, const char *key)
{
	return p && held_image(map_get(&p->nodes, slice_of(node_id)), key);
}

bool pushed_is_absent(const struct pushed *p, const char *node_id, const char *key)
{
	const struct pushed_node *n = p ? map_get(&p->nodes, slice_of(node_id)) : NULL;

	return n && map_find(&n->absent, slice_of(key));
}

/* Returns the id of the spec's pushed image, or NULL. spec may be NULL. */
static const char *pushed_id_of(const struct service_spec *spec)
{
	return spec ? task_image_id_of(spec->task_template.container_spec) : NULL;
}

static bool has_pushed_image(const struct service *s)
{
	return pushed_id_of(&s->spec) || pushed_id_of(s->previous_spec) ||
	       pushed_id_of(s->good_spec) || pushed_id_of(s->reserve_spec);
}

static struct pushed_node *read_node_report(struct pushed *p, const struct pushed_node *old,
					    const struct list *items)
{
	struct pushed_node *n = mem_new(sizeof(*n));

	arena_init(&n->arena);
	for (uint32_t i = 0; i < items->count && i < KEEP_MAX; i++) {
		const struct session_image *image = LIST_AT(items, struct session_image, i);
		const struct holding *was = held_image(old, image->key);
		struct holding *h;

		if (own_tags_kind(slice_of(image->key)) == OWN_TAG_NONE)
			continue;
		if (image->is_absent || image->is_local) {
			map_set(image->is_absent ? &n->absent : &n->local, slice_of(image->key),
				NULL);
			continue;
		}
		h = arena_new(&n->arena, sizeof(*h));
		h->state = image->state;
		h->arrival = was ? was->arrival : ++p->arrivals;
		if (own_tags_of_id(&n->arena, OWN_TAG_CONFIG, image->config))
			h->config = arena_str(&n->arena, slice_of(image->config));
		map_set(&n->holdings, slice_of(image->key), h);
	}
	return n;
}

bool pushed_report(struct pushed *p, struct work_queue *queue, const struct state *s,
		   const char *node_id, const struct session_images *in)
{
	struct pushed_node *old = map_remove(&p->nodes, slice_of(node_id));
	const struct node *n = state_node(s, node_id);
	int has_images = in && in->items.count;

	/* Store the report even for an unknown node: the first manager may report before its node
	 * is stored, and repeats no report. */
	if (in)
		map_set(&p->nodes, slice_of(node_id), read_node_report(p, old, &in->items));
	free_pushed_node(old);
	if (!has_images || !n || n->spec.role != ROLE_MANAGER)
		return has_images || p->arrivals;
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		if (has_pushed_image(state_entry(e)))
			work_queue_add(queue, e->key.data);
	}
	return true;
}

bool pushed_is_lost(const struct pushed *p, const struct state *s, const char *service_id,
		    const struct container_spec *spec)
{
	return pushed_is_lost_with(p, s, service_id, spec, "");
}

bool pushed_is_lost_with(const struct pushed *p, const struct state *s, const char *service_id,
			 const struct container_spec *spec, const char *node_id)
{
	const char *id = task_image_id_of(spec);
	struct state_tasks it;
	struct arena a;

	if (!id)
		return false;
	arena_init(&a);
	const char *key = own_tags_of_id(&a, OWN_TAG_PUSHED, id);
	bool is_lost = key != NULL;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && is_lost; e = map_next(e)) {
		const struct pushed_node *n = map_get(&p->nodes, e->key);

		if (slice_is(e->key, node_id))
			continue;
		is_lost = n ? !held_image(n, key) :
			      ((const struct node *)state_entry(e))->status.state == NODE_DOWN;
	}
	arena_done(&a);
	/* An image that a running task uses is not lost, even if no node reports it: the engine's
	 * prune removes our tag even from an image that is in use. */
	for (const struct task *t = state_service_tasks(s, service_id, &it); t && is_lost;
	     t = state_tasks_next(&it))
		is_lost = !(task_is_active(t) && container_state_is_up(t) &&
			    !slice_is(slice_of(t->node_id), node_id) &&
			    slice_is(slice_of(task_image_id(t)), id));
	return is_lost;
}

/* Returns true if a manager besides that node is known to have an image of that name to send. */
static bool has_other_manager_image(const struct pushed *p, const struct state *s, const char *key,
				    const char *node_id)
{
	for (struct map_entry *e = map_first(&p->nodes); e; e = map_next(e)) {
		const struct pushed_node *report = e->value;
		const struct node *n = state_node(s, e->key.data);

		if (!n || n->spec.role != ROLE_MANAGER || slice_is(e->key, node_id))
			continue;
		if (held_image(report, key) || map_find(&report->local, slice_of(key)))
			return true;
	}
	return false;
}

bool pushed_is_local_to(const struct pushed *p, const struct state *s,
			const struct container_spec *spec, const char *home_id, const char *peer_id)
{
	const struct pushed_node *home = map_get(&p->nodes, slice_of(home_id));
	const struct pushed_node *peer = map_get(&p->nodes, slice_of(peer_id));
	struct arena a;

	if (!home || !peer || !peer->absent.count)
		return false;
	arena_init(&a);
	const char *key = own_tags_of_spec(&a, spec);
	const bool is_local = key && map_find(&home->local, slice_of(key)) &&
			      map_find(&peer->absent, slice_of(key)) &&
			      !has_other_manager_image(p, s, key, home_id);

	arena_done(&a);
	return is_local;
}

static void add_kept_image(struct arena *a, struct strings *keys, const char *key)
{
	keys->items = arena_grow(a, keys->items, keys->count, sizeof(*keys->items));
	keys->items[keys->count++] = key;
}

struct strings pushed_needed_keys(struct arena *a, const struct state *s)
{
	const struct list all = retained_specs_all(a, s);
	struct strings keys = { 0 };
	struct map seen; /* ids and names */

	map_init(&seen);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct service_spec *spec = LIST_AT(&all, struct retained_spec, i)->spec;
		const struct container_spec *c = spec->task_template.container_spec;
		const char *id = pushed_id_of(spec);

		if (c && c->image && !map_set(&seen, slice_of(id ? id : c->image), &seen))
			add_kept_image(a, &keys, own_tags_of_need(a, c));
	}
	map_done(&seen);
	return keys;
}

/* ---- the digests of configurations ---- */

static const char *reported_config(const struct pushed *p, const struct state *s, const char *key)
{
	for (struct map_entry *e = map_first(&p->nodes); e; e = map_next(e)) {
		const struct holding *h = held_image(e->value, key);
		const struct node *n = h && h->config ? state_node(s, e->key.data) : NULL;

		if (n && n->spec.role == ROLE_MANAGER)
			return h->config;
	}
	return NULL;
}

void pushed_run(struct service_pass *sc, const struct pushed *p)
{
	const struct pass *pass = sc->turn;
	struct service changed = *sc->service;
	struct list specs = { NULL, 0 };
	int is_new = 0;

	retained_specs_add(pass->arena, sc->service, &specs);
	changed.image_configs = (struct labels){ 0 };
	for (uint32_t i = 0; i < specs.count; i++) {
		const char *id = pushed_id_of(LIST_AT(&specs, struct retained_spec, i)->spec);
		const char *config = id ? labels_get(&sc->service->image_configs, id) : NULL;

		if (id && !config) {
			config = reported_config(p, pass->state,
						 own_tags_of_id(pass->arena, OWN_TAG_PUSHED, id));
			config = config && strcmp(config, id) != 0 ? config : NULL;
			is_new |= config != NULL;
		}
		if (config)
			changed.image_configs =
				labels_with(pass->arena, &changed.image_configs, id, config);
	}
	if (is_new && !txn_touches(pass->txn, OBJECT_SERVICE, changed.meta.id) &&
	    service_pass_room(sc, 1))
		txn_put(pass->txn, OBJECT_SERVICE, &changed);
}

/* ---- sources ---- */

static const struct pushed_node *report_of_node(const struct transfer_plan *p, const char *id)
{
	return p->pushed && id ? map_get(&p->pushed->nodes, slice_of(id)) : NULL;
}

/* Returns the next node that received the image after *arrival, and advances *arrival; or NULL. */
static const struct node *next_holder(const struct transfer_plan *p, const struct state *s,
				      const char *key, uint64_t *arrival)
{
	const struct node *next = NULL;
	uint64_t best = UINT64_MAX;

	for (struct map_entry *e = p->pushed ? map_first(&p->pushed->nodes) : NULL; e;
	     e = map_next(e)) {
		const struct holding *h = held_image(e->value, key);
		const struct node *n = h && h->arrival > *arrival && h->arrival < best ?
					       state_node(s, e->key.data) :
					       NULL;

		if (n && n->status.state == NODE_READY) {
			next = n;
			best = h->arrival;
		}
	}
	*arrival = best;
	return next;
}

static struct transfer transfer_of_image(const struct service *service,
					 const struct task_spec *task)
{
	const struct container_spec *spec = task->container_spec;
	struct transfer_image image = { .name = spec->image, .id = task_image_id_of(spec) };

	if (service && image.id)
		image.config = labels_get(&service->image_configs, image.id);
	return (struct transfer){ .is_image = true, .as.image = image };
}

/* Adds workers as sources of a pushed image. A worker that has not yet reported to this leader is
 * assumed to have the image of each task that it has run. */
static void add_worker_sources(struct transfer_plan *p, const struct state *s, const struct task *t,
			       const struct transfer *x, const struct strings *managers)
{
	const char *key = own_tags_of_id(&p->arena, OWN_TAG_PUSHED, transfer_as_image(x)->id);
	struct state_tasks it;
	const struct task *o = state_service_tasks(s, t->service_id, &it);
	uint64_t arrival = 0;
	int count = 0;

	for (const struct node *n = next_holder(p, s, key, &arrival); n && count < SOURCE_WORKERS;
	     n = next_holder(p, s, key, &arrival)) {
		if (!strings_have(managers, n->meta.id))
			count += transfer_plan_add_both(p, *x, n, t->node_id);
	}
	for (int i = 0; o && i < SOURCE_LOOKS && count < SOURCE_WORKERS; i++) {
		if (o->running_at && o->running_at <= t->meta.created_at &&
		    slice_is(slice_of(task_image_id(o)), transfer_as_image(x)->id) &&
		    !strings_have(managers, o->node_id) && !report_of_node(p, o->node_id))
			count += transfer_plan_add_both(p, *x, state_node(s, o->node_id),
							t->node_id);
		o = state_tasks_next(&it);
	}
}

/* Adds as sources the workers that have run the service with an image from its registry. */
static void add_lenders(struct transfer_plan *p, const struct state *s, const struct task *t,
			const struct transfer *x, const struct strings *managers)
{
	struct strings asked = *managers;
	struct state_tasks it;
	int count = 0;

	for (const struct task *o = state_service_tasks(s, t->service_id, &it);
	     o && count < SOURCE_WORKERS; o = state_tasks_next(&it)) {
		const struct node *n = o->running_at ? state_node(s, o->node_id) : NULL;

		if (!n || strings_have(&asked, o->node_id) ||
		    strcmp(o->spec.container_spec->image, transfer_as_image(x)->name) != 0)
			continue;
		asked = strings_with(&p->arena, &asked, o->node_id);
		count += transfer_plan_add_both(p, *x, n, t->node_id);
	}
}

/* Only an image that comes from a manager is tagged with its name on the receiving node. If that
 * node already has a copy under the name, only managers with the original image are offered as
 * sources, because another manager's copy may be older than the node's. */
void pushed_plan_fetch(struct transfer_plan *p, const struct state *s, const struct task *t,
		       const struct strings *managers)
{
	struct transfer x = transfer_of_image(state_service(s, t->service_id), &t->spec);
	struct transfer_image *image = &x.as.image;
	const char *name = image->id ? NULL : own_tags_of_spec(&p->arena, t->spec.container_spec);
	const struct holding *copy = held_image(report_of_node(p, t->node_id), name);

	x.task_id = t->meta.id;
	transfer_plan_add(p, t->node_id, &x);
	if (image->id)
		add_worker_sources(p, s, t, &x, managers);
	else if (!copy)
		image->lent_key = own_tags_of_loan(&p->arena, t->service_id, &t->spec);
	if (image->lent_key && own_tags_trusts_workers(&t->spec))
		add_lenders(p, s, t, &x, managers);
	if (name)
		image->lent_key = NULL;
	if (copy)
		image->config = copy->config;
	image->is_trusted = true;
	/* A manager that cannot send now is left out; the others are still offered. */
	for (uint32_t i = 0; i < managers->count; i++) {
		if (!copy || !held_image(report_of_node(p, managers->items[i]), name))
			(void)transfer_plan_add_both(p, x, state_node(s, managers->items[i]),
						     t->node_id);
	}
}

/* ---- second copies ---- */

/* Rates the node as a target for the image's second copy. Returns 2 if the node needs the image for
 * a task anyway, 1 if it runs another task of the service and may therefore see the service's
 * images, and otherwise 0. */
static int closeness_to_image(const struct state *s, const struct node *n,
			      const struct retained_spec *need)
{
	struct state_tasks it;
	int closeness = 0;

	for (const struct task *t = state_node_tasks(s, n->meta.id, &it); t && closeness < 2;
	     t = state_tasks_next(&it)) {
		if (strcmp(t->service_id, need->service->meta.id) != 0 || !task_is_active(t))
			continue;
		closeness = 1 + slice_equal(slice_of(task_image_id(t)),
					    slice_of(pushed_id_of(need->spec)));
	}
	return closeness;
}

/* Ranks a node as the target for an image's second copy. A node that has begun the transfer ranks
 * highest. Managers are trusted with all images. */
static int rank_copy_target(const struct state *s, const struct node *n, const struct holding *h,
			    const struct retained_spec *need)
{
	int closeness = closeness_to_image(s, n, need);

	if (h)
		return 6;
	if (closeness == 2)
		return 5;
	if (n->spec.role == ROLE_MANAGER)
		return 4;
	return closeness ? 3 : 1 + (n->spec.availability != AVAILABILITY_DRAIN);
}

static bool can_hold_copy(const struct node *n, const struct node *source)
{
	return n && n != source && n->status.state == NODE_READY &&
	       slice_equal(slice_of(n->description.platform.architecture),
			   slice_of(source->description.platform.architecture));
}

/* Returns the node that alone holds the image, if another one could; else NULL. */
static const struct node *find_sole_holder(const struct transfer_plan *p, const struct state *s,
					   const char *key)
{
	uint64_t arrival = 0;
	const struct node *source = next_holder(p, s, key, &arrival);

	if (!source || next_holder(p, s, key, &arrival))
		return NULL;
	for (struct map_entry *e = map_first(&p->pushed->nodes); e; e = map_next(e)) {
		if (can_hold_copy(state_node(s, e->key.data), source))
			return source;
	}
	return NULL;
}

/* Maps the id of each pushed image to a struct retained_spec that uses it. Prefers a spec whose
 * service has stored the digest of the image's configuration. */
static void find_pushed_specs(struct arena *a, const struct state *s, struct map *specs)
{
	const struct list all = retained_specs_all(a, s);

	for (uint32_t i = 0; i < all.count; i++) {
		struct retained_spec *need = LIST_AT(&all, struct retained_spec, i);
		const char *id = pushed_id_of(need->spec);

		if (id && (!map_find(specs, slice_of(id)) ||
			   labels_get(&need->service->image_configs, id)))
			map_set(specs, slice_of(id), need);
	}
}

/* Orders a second copy of a pushed image that only one node has. Nodes that have failed keep
 * trying, and their problem stays open, until two nodes hold the image. specs: empty, or from
 * find_pushed_specs. */
static void plan_second_copy(struct transfer_plan *p, const struct state *s, const char *key,
			     struct map *specs, const struct strings *managers)
{
	const struct node *source = find_sole_holder(p, s, key), *best = NULL;
	int failed = 0, best_rank = 0;

	if (!source)
		return;
	if (!specs->count)
		find_pushed_specs(&p->arena, s, specs);
	const struct retained_spec *need = map_get(specs, slice_of(own_tags_id(&p->arena, key)));
	struct transfer x = transfer_of_image(need->service, &need->spec->task_template);

	x.task_id = key;
	x.as.image.is_second_copy = true;
	x.as.image.is_trusted = strings_have(managers, source->meta.id);
	for (struct map_entry *e = map_first(&p->pushed->nodes); e; e = map_next(e)) {
		const struct node *n = state_node(s, e->key.data);
		const struct holding *h = holding_of(e->value, key);
		int rank;

		if (!can_hold_copy(n, source))
			continue;
		if (h && h->state == IMAGE_FAILED) {
			failed += failed < COPY_TARGETS_MAX &&
				  transfer_plan_add_both(p, x, source, n->meta.id);
			continue;
		}
		rank = rank_copy_target(s, n, h, need);
		best = rank > best_rank ? n : best;
		best_rank = rank > best_rank ? rank : best_rank;
	}
	/* If the source cannot send now, a later plan orders the copy. */
	if (best && failed < COPY_TARGETS_MAX)
		(void)transfer_plan_add_both(p, x, source, best->meta.id);
}

/* Tells the node which images to keep. A manager's list also includes the needed pushed images that
 * it has not reported, because its engine may have them under their ids alone. */
static void plan_kept_images(struct transfer_plan *p, const struct map_entry *node, int is_manager)
{
	const struct pushed_node *n = node->value;
	struct transfer x = { .action = TRANSFER_KEEP, .task_id = "images" };
	struct strings *images = &x.as.keep.images;

	for (struct map_entry *e = map_first(&n->holdings); e; e = map_next(e)) {
		if (image_needs_has(&p->needs, e->key))
			add_kept_image(&p->arena, images, arena_str(&p->arena, e->key));
	}
	for (struct map_entry *e = map_first(&p->needs.pushed); e && is_manager; e = map_next(e)) {
		if (!map_find(&n->holdings, e->key) && images->count < KEEP_MAX)
			add_kept_image(&p->arena, images, arena_str(&p->arena, e->key));
	}
	strings_sort(images);
	if (images->count)
		transfer_plan_add(p, node->key.data, &x);
}

static bool has_named_holding(const struct pushed *p)
{
	for (struct map_entry *e = map_first(&p->nodes); e; e = map_next(e)) {
		const struct map_entry *first =
			map_first(&((const struct pushed_node *)e->value)->holdings);

		/* pushed images sort last */
		if (first && own_tags_kind(first->key) != OWN_TAG_PUSHED)
			return true;
	}
	return false;
}

void pushed_plan_copies(struct transfer_plan *p, const struct state *s,
			const struct strings *managers)
{
	struct map specs = { 0 };

	if (!p->pushed)
		return;
	p->has_images = has_named_holding(p->pushed) || p->needs.pushed.count;
	for (struct map_entry *e = map_first(&p->needs.pushed); e; e = map_next(e))
		plan_second_copy(p, s, e->key.data, &specs, managers);
	map_done(&specs);
	for (struct map_entry *e = map_first(&p->pushed->nodes); e && p->has_images;
	     e = map_next(e))
		plan_kept_images(p, e, strings_have(managers, e->key.data));
}

bool pushed_is_affected(const struct transfer_plan *p, const struct change *change)
{
	if (change->kind == OBJECT_SERVICE)
		return p->has_images || (change->object && has_pushed_image(change->object));
	if (change->kind == OBJECT_CLUSTER && change->object &&
	    ((const struct cluster *)change->object)->doomed_images.count)
		return true;
	return p->has_images && (change->kind == OBJECT_NODE || change->kind == OBJECT_CLUSTER ||
				 change->kind == OBJECT_REVISION);
}
