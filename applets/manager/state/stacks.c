/* Implements stacks.h. A key's NUL ends the stack's name, so a key is that name as a C string. */
#include "applets/manager/state/stacks.h"
#include <string.h>
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/volume.h"

void stacks_done(struct stacks *x)
{
	map_done(&x->members);
	map_done(&x->sharers);
	map_done(&x->watchers);
}

const char *stacks_name_of(const struct service *s)
{
	const char *name = labels_get(&s->spec.labels, VOLUME_STACK_LABEL);

	return name ? name : s->meta.id;
}

static struct slice key_of_member(struct arena *a, const struct service *s)
{
	const char *name = stacks_name_of(s);
	const size_t name_bytes = strlen(name) + 1, id_bytes = strlen(s->meta.id);
	char *key = arena_new(a, name_bytes + id_bytes + 1);

	memcpy(key, name, name_bytes);
	memcpy(key + name_bytes, s->meta.id, id_bytes + 1);
	return (struct slice){ key, name_bytes + id_bytes };
}

void stacks_add(struct stacks *x, const struct service *s)
{
	struct arena a;

	arena_init(&a);
	const struct list needs = affinity_label_read(&a, &s->spec);

	map_set(&x->members, key_of_member(&a, s), (void *)(uintptr_t)s);
	if (affinity_label_find(&needs, AFFINITY_NEIGHBOURS))
		map_set(&x->sharers, slice_of(s->meta.id), (void *)(uintptr_t)s);
	if (affinity_label_find(&needs, AFFINITY_ENGINE))
		map_set(&x->watchers, slice_of(s->meta.id), (void *)(uintptr_t)s);
	arena_done(&a);
}

void stacks_remove(struct stacks *x, const struct service *s)
{
	struct arena a;

	arena_init(&a);
	map_remove(&x->members, key_of_member(&a, s));
	map_remove(&x->sharers, slice_of(s->meta.id));
	map_remove(&x->watchers, slice_of(s->meta.id));
	arena_done(&a);
}

static const struct service *visit_member(struct stacks_cursor *it, const struct map_entry *e,
					  const char *name)
{
	it->entry = e && strcmp(e->key.data, name) == 0 ? e : nullptr;
	return it->entry ? e->value : nullptr;
}

const struct service *stacks_first(const struct stacks *x, const char *name,
				   struct stacks_cursor *it)
{
	return visit_member(it, name ? map_from(&x->members, slice_of(name)) : nullptr, name);
}

const struct service *stacks_next(struct stacks_cursor *it)
{
	return visit_member(it, map_next(it->entry), it->entry->key.data);
}

const char *stacks_after(const struct stacks *x, const char *name)
{
	const struct map_entry *e = map_from(&x->members, slice_of(name));

	while (name && e && strcmp(e->key.data, name) == 0)
		e = map_next(e);
	return e ? e->key.data : nullptr;
}
