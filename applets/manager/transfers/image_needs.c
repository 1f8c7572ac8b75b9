/* Implements image_needs.h. */
#include "applets/manager/transfers/image_needs.h"
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include "applets/manager/state/retained_specs.h"
#include "applets/lib/engine/own_tags.h"

void image_needs_done(struct image_needs *x)
{
	map_done(&x->pushed);
	map_done(&x->others);
}

/* Adds `step`, which is 1 or -1, to the key's count. key may be NULL. */
static void count_key(struct map *counts, const char *key, int step)
{
	if (!key)
		return;
	const intptr_t count = (intptr_t)map_get(counts, slice_of(key)) + step;

	assert(count >= 0);
	if (count)
		map_set(counts, slice_of(key), (void *)count);
	else
		map_remove(counts, slice_of(key));
}

/* Adds `step` to the counts of the spec's image keys. need may be NULL. */
static void count_need(struct image_needs *x, struct arena *a, const struct retained_spec *need,
		       int step)
{
	const struct container_spec *c = need ? need->spec->task_template.container_spec : nullptr;

	if (!c)
		return;
	count_key(task_image_id_of(c) ? &x->pushed : &x->others, own_tags_of_spec(a, c), step);
	if (!c->image)
		return;
	count_key(&x->others, own_tags_of_pull(a, c->image), step);
	if (need->service->meta.id)
		count_key(&x->others,
			  own_tags_of_loan(a, need->service->meta.id, &need->spec->task_template),
			  step);
}

static bool is_same_text(const char *a, const char *b)
{
	return a && b ? slice_is(slice_of(a), b) : a == b;
}

/* Returns true if both specs have the same image keys. Compares what count_need reads, which is
 * cheaper than hashing. Both may be NULL. */
static bool has_same_keys(const struct retained_spec *a, const struct retained_spec *b)
{
	if (!a || !b)
		return false;
	const struct task_spec *first = &a->spec->task_template, *second = &b->spec->task_template;

	return first->container_spec && second->container_spec &&
	       is_same_text(a->service->meta.id, b->service->meta.id) &&
	       is_same_text(first->container_spec->image, second->container_spec->image) &&
	       is_same_text(task_image_id_of(first->container_spec),
			    task_image_id_of(second->container_spec)) &&
	       own_tags_trusts_workers(first) == own_tags_trusts_workers(second);
}

static const struct retained_spec *need_at(const struct list *needs, uint32_t i)
{
	return i < needs->count ? LIST_AT(needs, struct retained_spec, i) : nullptr;
}

static void replace_needs(struct image_needs *x, struct list before, struct list after)
{
	struct arena a;

	arena_init(&a);
	for (uint32_t i = 0; i < before.count || i < after.count; i++) {
		if (has_same_keys(need_at(&before, i), need_at(&after, i)))
			continue;
		count_need(x, &a, need_at(&after, i), 1);
		count_need(x, &a, need_at(&before, i), -1);
		arena_reset(&a);
	}
	arena_done(&a);
}

bool image_needs_read(struct image_needs *x, const struct state *s)
{
	enum { SPECS_PER_CALL = 250 }; /* at about 5 us each; but an object is counted as a whole */
	struct list specs = {};
	struct arena a;

	arena_init(&a);
	while (x->kind < OBJECT_KINDS && specs.count < SPECS_PER_CALL) {
		const struct map_entry *e = map_from(&s->objects[x->kind], slice_of(x->next));

		for (; e && specs.count < SPECS_PER_CALL; e = map_next(e))
			retained_specs_add_object(&a, x->kind, state_entry(e), &specs);
		(void)snprintf(x->next, sizeof(x->next), "%s", e ? e->key.data : "");
		if (!e)
			x->kind++;
	}
	replace_needs(x, (struct list){}, specs);
	arena_done(&a);
	return x->kind == OBJECT_KINDS;
}

static bool is_counted_object(const struct image_needs *x, const struct change *change)
{
	return change->kind == x->kind ? strcmp(change->id, x->next) < 0 : change->kind < x->kind;
}

void image_needs_note(struct image_needs *x, const struct change *change)
{
	struct list before = {}, after = {};
	struct arena a;

	if (!is_counted_object(x, change))
		return;
	arena_init(&a);
	retained_specs_add_object(&a, change->kind, change->old, &before);
	retained_specs_add_object(&a, change->kind, change->object, &after);
	replace_needs(x, before, after);
	arena_done(&a);
}

bool image_needs_has(const struct image_needs *x, struct slice key)
{
	return map_find(&x->pushed, key) || map_find(&x->others, key);
}
