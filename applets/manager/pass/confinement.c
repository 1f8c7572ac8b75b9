/* Implements confinement.h. */
#include "applets/manager/pass/confinement.h"
#include "docker/project_labels.h"

bool confinement_is_internal(const struct state *s, const struct service *service,
			     const struct task_spec *spec)
{
	const struct network_target *targets = spec->networks.items;

	if (!service->is_confined)
		return false;
	for (uint32_t i = 0; i < spec->networks.count; i++) {
		const struct network *n = state_network(s, targets[i].target);

		if (!n || !n->spec.internal)
			return false;
	}
	return spec->networks.count && labels_get(&service->spec.labels, PROJECT_NAME_LABEL);
}

struct strings confinement_sparing_hosts(const struct state *s, struct arena *a)
{
	struct strings names = { NULL, 0 };

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		const char *name = n->description.hostname;

		if (n->description.spares_firewall)
			names = strings_with(a, &names, name ? name : n->meta.id);
	}
	return names;
}
