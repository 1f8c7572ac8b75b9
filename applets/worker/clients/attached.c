/* Follows a user's container in a network of the swarm, see private.h.
 *
 * The engine cannot change the DNS servers of an existing container. So a container that joins
 * later gets the network's gateway as the first line of its resolv.conf. dns refuses it every
 * name that the network lacks, and so the container asks its former servers next. */
#include "applets/worker/lifecycle/lifecycle.h"
#include <string.h>

/* ATTACHED_LEVEL is the level that stores volumes, too. */
int attached_is_known(const struct worker *w)
{
	return w->stores_volumes;
}

static void change_resolver(struct worker *w, const struct worker_task *t, enum resolver_change how)
{
	effects_add(w->fx, EFFECT_RESOLVER)->resolver = (struct effect_resolver){
		.path = arena_copy(&w->fx->arena, slice_of(t->resolv_path)),
		.text = arena_copy(&w->fx->arena, slice_of(t->gateway)),
		.how = how,
	};
}

static void note_resolver(struct worker *w, struct worker_task *t, const struct container *c)
{
	struct network_attachment *n = t->spec->networks_attachments.items;
	const struct task_bridge *bridge = bridge_get(w, slice_of(n->network.id));

	if (bridge)
		lifecycle_describe_network(t, n, bridge);
	if (t->resolv_path || !n->gateway || !c->first_dns || !slice_of(c->resolv_path).len ||
	    strcmp(c->first_dns, n->gateway) == 0 || !attached_is_known(w))
		return;
	t->resolv_path = arena_str(&t->seen, slice_of(c->resolv_path));
	t->gateway = arena_str(&t->seen, slice_of(n->gateway));
}

void attached_saw(struct worker *w, struct worker_task *t, const struct container *c,
		  uint32_t index)
{
	const struct network_attachment *n = t->spec->networks_attachments.items;
	uint64_t mac = t->mac;

	note_resolver(w, t, c);
	if (index == c->networks.count)
		return;
	/* Docker 28 gives a running container a random address. A stopped one may lack it. */
	if (*c->macs.items[index])
		mac = container_mac_parse(slice_of(c->macs.items[index]));
	if (!container_mac_is_free(mac, n->addresses.items[0]))
		mac = 0;
	if (mac != t->mac || t->has_other_dns != (t->resolv_path != NULL))
		task_changed(w, t);
	t->mac = mac;
	t->has_other_dns = t->resolv_path != NULL;
	if (t->resolv_path && c->state == CONTAINER_RUNNING)
		change_resolver(w, t, RESOLVER_ADD);
}

void attached_left(struct worker *w, struct worker_task *t)
{
	if (t->resolv_path)
		change_resolver(w, t, RESOLVER_REMOVE);
	t->resolv_path = NULL;
}
