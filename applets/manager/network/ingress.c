/* The ingress network, and the services that need it. Implements a part of allocate.h. */
#include "applets/manager/network/allocate.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/model/share.h"

int service_has_ingress(const struct service *service)
{
	const struct list *all = &service->endpoint.ports;

	for (uint32_t i = 0; i < all->count; i++) {
		if (LIST_AT(all, struct port_config, i)->publish_mode == PUBLISH_INGRESS)
			return 1;
	}
	return labelled_needs_ingress(service) &&
	       !share_network_owner(service->spec.task_template.container_spec);
}

const struct network *ingress_network(const struct state *s)
{
	for (struct map_entry *e = state_first(s, OBJECT_NETWORK); e; e = map_next(e)) {
		const struct network *n = state_entry(e);

		if (n->spec.ingress && !n->pending_delete)
			return n;
	}
	return NULL;
}

int ingress_is_needed(const struct endpoint *endpoint)
{
	for (uint32_t i = 0; i < endpoint->ports.count; i++) {
		if (LIST_AT(&endpoint->ports, struct port_config, i)->publish_mode ==
		    PUBLISH_INGRESS)
			return 1;
	}
	return 0;
}
