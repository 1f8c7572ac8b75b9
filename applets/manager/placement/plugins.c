/*
 * Finds the drivers that a task needs, and checks whether a node's engine has them, by the rules of
 * swarmkit's plugin filter. Implements the plugins part of constraint.h.
 *
 * Does not check network drivers: swarmbox creates every network of the swarm itself.
 */
#include "applets/manager/placement/constraint.h"
#include <string.h>

/* Returns 1 if the engine lists this driver; *of_type = 1 if it lists any driver of that type. */
static int has_driver(const struct list *plugins, const char *type, const char *name, int *of_type)
{
	*of_type = 0;
	for (uint32_t i = 0; i < plugins->count; i++) {
		const struct engine_plugin *p = LIST_AT(plugins, struct engine_plugin, i);
		struct slice have = slice_of(p->name);

		if (!slice_is(slice_of(p->type), type))
			continue;
		*of_type = 1;
		/* "vieux/sshfs" is installed as "vieux/sshfs:latest". */
		if (slice_is(have, name) ||
		    (slice_has_prefix(have, name) && slice_is(slice_after(have, name), ":latest")))
			return 1;
	}
	return 0;
}

void drivers_read(struct arena *a, const struct task_spec *spec, struct strings *volumes,
		  const char **log)
{
	const struct container_spec *c = spec->container_spec;

	*volumes = (struct strings){ 0 };
	*log = spec->log_driver ? spec->log_driver->name : NULL;
	/* Every engine has these two; Podman lists the second under another name. */
	if (*log && (!**log || strcmp(*log, "none") == 0 || strcmp(*log, "json-file") == 0))
		*log = NULL;
	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		const struct volume_options *o = m->volume_options;
		const char *name = o && o->driver ? o->driver->name : NULL;

		if (slice_is(slice_of(m->type), "volume") && name && *name &&
		    strcmp(name, "local") != 0)
			*volumes = strings_with(a, volumes, name);
	}
}

int drivers_match(const struct strings *volumes, const char *log, const struct node *node)
{
	const struct list *plugins = &node->description.engine.plugins;
	int of_type;

	for (uint32_t i = 0; i < volumes->count; i++) {
		if (!has_driver(plugins, "Volume", volumes->items[i], &of_type))
			return 0;
	}
	/* Old engines do not list their log drivers. */
	return !log || has_driver(plugins, "Log", log, &of_type) || !of_type;
}
