/* Implements shared_network.h. */
#include "applets/lib/engine/shared_network.h"
#include <string.h>
#include "applets/lib/engine/project_labels.h"

#define MARK_PREFIX PROJECT_LABELS "networks."

static const char *project_of_spec(const struct service_spec *spec)
{
	return labels_get(&spec->labels, PROJECT_NAME_LABEL);
}

void shared_network_mark(struct arena *a, struct service_spec *spec, const char *name,
			 const char *value)
{
	if (project_of_spec(spec))
		spec->labels = labels_with(a, &spec->labels,
					   arena_printf(a, MARK_PREFIX "%s", name), value);
}

/* Returns the value of the service's label for the named network, or an empty slice. */
static struct slice find_network_mark(const struct service_spec *spec, const char *name)
{
	for (uint32_t i = 0; i < spec->labels.count; i++) {
		const struct slice key = slice_of(spec->labels.items[i].key);

		if (slice_has_prefix(key, MARK_PREFIX) &&
		    slice_is(slice_after(key, MARK_PREFIX), name))
			return slice_of(spec->labels.items[i].value);
	}
	return SLICE("");
}

bool shared_network_is_joined(const struct service_spec *spec, const char *name)
{
	return slice_is(find_network_mark(spec, name), SHARED_NETWORK_JOINED);
}

void shared_network_list(struct arena *a, const struct service_spec *spec, struct strings *names)
{
	for (uint32_t i = 0; i < spec->labels.count; i++) {
		const struct label *l = &spec->labels.items[i];

		if (slice_has_prefix(slice_of(l->key), MARK_PREFIX) &&
		    slice_is(slice_of(l->value), SHARED_NETWORK_JOINED))
			*names = strings_with(a, names, l->key + strlen(MARK_PREFIX));
	}
}

const struct network_target *shared_network_find(const struct service_spec *spec,
						 const struct shared_network *n)
{
	const struct network_target *all = spec->task_template.networks.items;

	for (uint32_t i = 0; i < spec->task_template.networks.count; i++)
		if (slice_is(slice_of(all[i].target), n->id) ||
		    slice_is(slice_of(all[i].target), n->name))
			return &all[i];
	return NULL;
}

/* Returns the service's attachment to the network if its project declares the network; else
 * NULL. */
static const struct network_target *find_declared_place(const struct service_spec *spec,
							const struct shared_network *n)
{
	const struct slice mark = find_network_mark(spec, n->name);
	const char *project = project_of_spec(spec);

	if (!project ||
	    !(mark.len ? slice_is(mark, SHARED_NETWORK_JOINED) : strcmp(project, n->owner) == 0))
		return NULL;
	return shared_network_find(spec, n);
}

/* Returns the alias with this index, or the service's own name after the last alias. */
static const char *name_in_network(const struct service_spec *spec, const struct network_target *t,
				   uint32_t index)
{
	return index < t->aliases.count ? t->aliases.items[index] : spec->name;
}

const char *shared_network_clash(struct arena *a, const struct shared_network *n,
				 const struct service_spec *own, const struct service_spec *other)
{
	const struct network_target *ours = find_declared_place(own, n);
	const struct network_target *theirs = ours ? find_declared_place(other, n) : NULL;

	if (!theirs || strcmp(project_of_spec(own), project_of_spec(other)) == 0)
		return NULL;
	for (uint32_t i = 0; i <= ours->aliases.count; i++) {
		const char *name = name_in_network(own, ours, i);

		for (uint32_t k = 0; k <= theirs->aliases.count; k++)
			if (slice_is_nocase(slice_of(name), name_in_network(other, theirs, k)))
				return arena_printf(
					a,
					"service %s and service %s would both be \"%s\" in network "
					"%s: rename one, give the network another name, or set "
					"`external: true` for it if both are meant to be there",
					own->name, other->name, name, n->name);
	}
	return NULL;
}
