/* Compares a task with its service's current spec. Implements task_is_dirty of loops.h. */
#include "applets/manager/network/allocate.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/placement/constraint.h"
#include "applets/lib/engine/images/image_version.h"
#include <string.h>

static int is_attached(const struct task *t, const char *network_id)
{
	const struct list *has = &t->networks_attachments;

	for (uint32_t i = 0; i < has->count; i++) {
		if (strcmp(LIST_AT(has, struct network_attachment, i)->network.id, network_id) == 0)
			return 1;
	}
	return 0;
}

static int targets_network(const struct task_spec *spec, const char *network_id)
{
	const struct list *targets = &spec->networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		if (strcmp(LIST_AT(targets, struct network_target, i)->target, network_id) == 0)
			return 1;
	}
	return 0;
}

/* Checks the task's networks. It needs the ingress network if its service publishes ports there;
 * and it must not use a network that only an earlier spec named, because then users could not
 * remove that network. */
static int networks_fit(const struct service_pass *sc, const struct task *t)
{
	const struct network *ingress = service_has_ingress(sc->service) ?
		ingress_network(sc->turn->state) : NULL;
	const struct list *has = &t->networks_attachments;

	for (uint32_t i = 0; i < has->count; i++) {
		const char *id = LIST_AT(has, struct network_attachment, i)->network.id;

		if (!targets_network(&t->spec, id) &&
		    !(ingress && strcmp(ingress->meta.id, id) == 0))
			return 0;
	}
	return !ingress || is_attached(t, ingress->meta.id) || t->status.state == TASK_NEW ||
	       t->status.state == TASK_PENDING;
}

int task_ports_fit(const struct service_pass *sc, const struct task *t)
{
	struct list ports = service_host_ports(sc->turn->arena, sc->service);

	return model_equal_lists(&port_config_table, &ports, &t->ports) && networks_fit(sc, t);
}

int task_is_dirty(const struct service_pass *sc, const struct task *t)
{
	struct task_spec wanted, has;
	const struct node *n;

	if (t->spec_version == sc->service->spec_version)
		return 0;
	wanted = image_version_uncorrected(sc->turn->arena, &sc->service->spec.task_template);
	has = image_version_uncorrected(sc->turn->arena, &t->spec);
	wanted.placement = t->spec.placement;
	if (!model_equal(&task_spec_table, &wanted, &has) || !task_ports_fit(sc, t))
		return 1;
	if (model_equal(&task_spec_table, &sc->service->spec.task_template, &t->spec))
		return 0;
	/* Only the placement differs: keeps a task whose node matches the new one. */
	n = state_node(sc->turn->state, t->node_id);
	return !n || t->status.state < TASK_ASSIGNED ||
	       !constraints_match(sc->turn->state, sc->service->spec.task_template.placement,
				  n);
}
