/* Tracks a container that belongs to no service but has joined a network of the swarm. See
 * clients.h.
 *
 * The engine cannot change the DNS servers of an existing container. So a container that joins
 * later gets the network's gateway as the first line of its resolv.conf. Our dns refuses every name
 * that the network lacks, and so the container asks its former servers next. Before Docker 26, a
 * container in an internal network gets that line, too, because the engine's DNS server then asks
 * no other server. */
#include "applets/worker/clients/clients.h"
#include <string.h>

enum { API_FORWARDS_INTERNAL = 145 }; /* the API version of Docker 26 */

static void change_resolver(struct bridges *bridges, const struct worker_task *t,
			    enum resolver_change how)
{
	effects_add(bridges->step->fx, EFFECT_RESOLVER)->resolver = (struct effect_resolver){
		.path = arena_copy(bridges->step->arena, slice_of(t->resolv_path)),
		.text = arena_copy(bridges->step->arena, slice_of(t->gateway)),
		.how = how,
	};
}

static bool is_denied_forwarding(struct bridges *bridges, const struct network_attachment *n)
{
	const struct docker_versions *engine = &bridges->engine->versions;
	const struct task_bridge *b = bridge_get(bridges, slice_of(n->network.id));

	if (engine->is_podman || engine->highest >= API_FORWARDS_INTERNAL)
		return false;
	return b && b->spec && b->spec->spec.internal;
}

static void note_resolver(struct bridges *bridges, struct worker_task *t, const struct container *c)
{
	const struct network_attachment *n = t->spec->networks_attachments.items;

	if (t->resolv_path || !n->gateway || !c->first_dns || !slice_of(c->resolv_path).len)
		return;
	if (strcmp(c->first_dns, n->gateway) == 0 && !is_denied_forwarding(bridges, n))
		return;
	t->resolv_path = arena_str(&t->seen, slice_of(c->resolv_path));
	t->gateway = arena_str(&t->seen, slice_of(n->gateway));
}

/* Notes what the managers must know about the container: its MAC address, and whether it asks other
 * DNS servers, too. index: the position of the task's network among c's networks, or their count if
 * c is not in it. */
static void attached_saw(struct bridges *bridges, struct worker_task *t, const struct container *c,
			 uint32_t index)
{
	const struct network_attachment *n = t->spec->networks_attachments.items;
	uint64_t mac = t->mac;

	note_resolver(bridges, t, c);
	if (index == c->networks.count)
		return;
	/* Docker 28 gives a running container a random MAC address. A stopped container may show
	 * none; then keep the known address. */
	if (*c->macs.items[index])
		mac = container_mac_parse(slice_of(c->macs.items[index]));
	if (!container_mac_is_free(mac, n->addresses.items[0]))
		mac = 0;
	if (mac != t->mac || t->has_other_dns != (t->resolv_path != NULL))
		task_changed(bridges->tasks, t);
	t->mac = mac;
	t->has_other_dns = t->resolv_path != NULL;
	if (t->resolv_path && c->state == CONTAINER_RUNNING)
		change_resolver(bridges, t, RESOLVER_ADD);
}

/* Takes dns out of the resolv.conf of a container that has left the network. */
static void attached_left(struct bridges *bridges, struct worker_task *t)
{
	if (t->resolv_path)
		change_resolver(bridges, t, RESOLVER_REMOVE);
	t->resolv_path = NULL;
}

void attach_end(struct bridges *bridges, struct worker_task *t)
{
	attached_left(bridges, t);
	t->container[0] = '\0';
	t->running = 0;
	bridge_recheck(bridges);
	task_observe(bridges->tasks, t, TASK_COMPLETE);
	task_to(bridges->tasks, t, PHASE_DEAD);
}

void attached_inspected(struct bridges *bridges, struct worker_task *t, const struct container *c)
{
	struct network_attachment *n = t->spec->networks_attachments.items;
	const struct task_bridge *bridge = bridge_get(bridges, slice_of(n->network.id));
	struct slice rest = slice_of(n->addresses.items[0]), address = slice_cut(&rest, '/');
	uint32_t i = 0;

	if (bridge)
		bridge_describe(t, n, bridge);
	while (i < c->networks.count && strcmp(c->networks.items[i], n->network.spec.name) != 0)
		i++;
	attached_saw(bridges, t, c, i);
	if (i == c->networks.count ||
	    (*c->addresses.items[i] && !slice_is(address, c->addresses.items[i]))) {
		attach_end(bridges, t);
		return;
	}
	t->running = c->state == CONTAINER_RUNNING;
	task_observe(bridges->tasks, t, t->running ? TASK_RUNNING : TASK_READY);
	task_to(bridges->tasks, t, PHASE_ATTACHED);
}
