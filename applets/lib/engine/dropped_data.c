/* Implements dropped_data.h. */
#include "applets/lib/engine/dropped_data.h"
#include <string.h>
#include "applets/lib/engine/template.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

enum { SLOTS_NAMED = 20 }; /* the most replicas to report; `volume ls` shows the other volumes */

void dropped_data_add(struct arena *a, struct list *side, const struct service_spec *spec)
{
	if (!spec->task_template.container_spec)
		return;
	side->items = arena_grow(a, side->items, side->count, sizeof(*spec));
	*LIST_AT(side, struct service_spec, side->count++) = *spec;
}

static const struct service_spec *find_on_side(const struct list *side, const char *name)
{
	for (uint32_t i = 0; i < side->count; i++) {
		if (strcmp(LIST_AT(side, struct service_spec, i)->name, name) == 0)
			return LIST_AT(side, struct service_spec, i);
	}
	return NULL;
}

static bool may_have_data(const struct mount *m)
{
	return m && !m->read_only && slice_of(m->source).len && !projects_version_of(m->source).len;
}

/* Returns true if the service mounts the source, or a folder that contains it. */
static bool mounts_source(const struct service_spec *s, const char *source)
{
	const struct list *mounts = &s->task_template.container_spec->mounts;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const char *own = LIST_AT(mounts, struct mount, i)->source;

		if (slice_is(slice_of(own), source) ||
		    (persistent_path(own) && own[1] && *source == '/' &&
		     host_path_is_within(source, own)))
			return true;
	}
	return false;
}

static bool is_mounted_on_side(const struct list *side, const char *source)
{
	for (uint32_t i = 0; i < side->count; i++) {
		if (mounts_source(LIST_AT(side, struct service_spec, i), source))
			return true;
	}
	return false;
}

/* Returns the service's mount at that target if its data is new to the stack, else NULL: an import
 * must not replace data that is in use. */
static const struct mount *find_new_mount(const struct dropped_change *change,
					  const struct service_spec *s, const char *target)
{
	const struct mount *m = persistent_find_mount(s->task_template.container_spec, target);

	return may_have_data(m) && !is_mounted_on_side(&change->before, m->source) ? m : NULL;
}

/* Returns the added service that mounts new data at that target, or NULL unless there is exactly
 * one. */
static const struct service_spec *find_renamed(const struct dropped_change *change,
					       const char *target)
{
	const struct service_spec *found = NULL;

	for (uint32_t i = 0; i < change->after.count; i++) {
		const struct service_spec *s = LIST_AT(&change->after, struct service_spec, i);

		if (find_on_side(&change->before, s->name) || !find_new_mount(change, s, target))
			continue;
		if (found)
			return NULL;
		found = s;
	}
	return found;
}

/* Returns the name of the mount's volume or folder for the replica with the number `slot`. Returns
 * NULL if the service has no such replica, or if all replicas share one name and this is not the
 * first. */
static const char *name_in_slot(struct arena *a, const struct service_spec *s,
				const struct mount *m, uint64_t slot)
{
	static const struct template_node any = { "NODE", "HOST", "OS", "ARCH" };
	const struct replicated_mode *mode = s->mode.replicated;
	const struct task t = { .meta.id = "",
				.service_id = "",
				.service_name = s->name,
				.service_labels = s->labels,
				.slot = slot };

	if (slot > 1 && (!strstr(m->source, SLOT_TEMPLATE) || !mode || !mode->replicas ||
			 slot > *mode->replicas))
		return NULL;
	return template_expand(a, &(struct template_values){ .task = &t, .node = &any }, m->source,
			       NULL);
}

const char *dropped_data_advise(struct arena *a, const char *name)
{
	return arena_printf(a, "Mount it again, or save it: swarmbox volume export %s FILE",
			    volume_argument(a, name));
}

/* Returns true if the user has asked for a new anonymous volume, with `up -V`. */
static bool is_mount_renewed(const struct service_spec *s, const struct mount *had)
{
	const struct mount *m = persistent_find_mount(s->task_template.container_spec, had->target);

	return m && persistent_is_anonymous(had) && persistent_is_anonymous(m);
}

/* Returns the alias of an anonymous volume, or else the name, which may be NULL. */
static const char *find_title(struct arena *a, const struct service_spec *s, const struct mount *m,
			      const char *name)
{
	if (!name || !persistent_is_anonymous(m))
		return name;
	return persistent_alias(a, persistent_anonymous_key(a, s->name, m->target), name);
}

static void add_if_dropped(struct arena *a, const struct dropped_change *change,
			   const struct service_spec *former, const struct mount *had,
			   struct list *all)
{
	const struct service_spec *same = find_on_side(&change->after, former->name);

	if (same ? mounts_source(same, had->source) || is_mount_renewed(same, had) :
		   is_mounted_on_side(&change->after, had->source))
		return;
	const struct service_spec *next = same ? same : find_renamed(change, had->target);
	const struct mount *heir = next ? find_new_mount(change, next, had->target) : NULL;

	for (uint64_t slot = 1; slot <= SLOTS_NAMED && name_in_slot(a, former, had, slot); slot++) {
		struct dropped d = { .name = name_in_slot(a, former, had, slot),
				     .heir = heir ? name_in_slot(a, next, heir, slot) : NULL,
				     .user = next };

		d.title = find_title(a, former, had, d.name);
		d.heir_title = find_title(a, next, heir, d.heir);
		/* After the change, the anonymous volume's usual alias refers to the new volume, so
		 * show the old one by an alias that stays valid. */
		if (d.title != d.name && same)
			d.title = persistent_lasting_alias(a, d.title, d.name);
		d.fact = arena_printf(
			a, "%s %s %s at %s: that data remains", (next ? next : former)->name,
			next == same ? "no longer has" : "starts without", d.title, had->target);
		all->items = arena_grow(a, all->items, all->count, sizeof(d));
		*LIST_AT(all, struct dropped, all->count++) = d;
	}
}

struct list dropped_data_find(struct arena *a, const struct dropped_change *change,
			      const struct service_spec *former)
{
	const struct list *mounts = &former->task_template.container_spec->mounts;
	struct list all = { 0 };

	for (uint32_t i = 0; i < mounts->count; i++) {
		if (may_have_data(LIST_AT(mounts, struct mount, i)))
			add_if_dropped(a, change, former, LIST_AT(mounts, struct mount, i), &all);
	}
	return all;
}
