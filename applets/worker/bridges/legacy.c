/*
 * Replaces the networks that the early version (release 0.1) left in the engine, while their
 * containers keep running. See bridges.h.
 *
 * Such a network has an interface, an MTU and a name that our data plane cannot use, and the engine
 * allows no second network in its subnet. So its containers are disconnected, it is removed, and
 * bridges.c creates ours. Each task then connects its container again, with the same address.
 *
 * Every step follows from an inspection, so another process can continue after a crash: the
 * containers of that version are those that lack our DNS server.
 */
#include <string.h>
#include "applets/worker/bridges/bridges.h"
#include "docker/bridge.h"

enum { REJOIN_SPARE_TRIES = 3, REJOIN_PAUSE_MS = 500 };

/* ---- networks ---- */

static struct worker_task *find_container_task(struct bridges *bridges, const char *container)
{
	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (strcmp(t->container, container) == 0)
			return t;
	}
	return NULL;
}

/* Sets n->early_step from the network's inspection. Returns why it cannot be replaced now, or
 * NULL. */
static const char *early_bridge_plan(struct bridges *bridges, struct task_bridge *n,
				     const struct bridge *b)
{
	n->early_step = NET_REMOVE;
	for (uint32_t i = 0; i < b->containers.count; i++) {
		struct worker_task *t = find_container_task(bridges, b->containers.items[i]);

		if (!t) {
			n->early_step = NET_INSPECT;
			return arena_printf(
				bridges->step->arena,
				"an older swarmbox created it, so it must be replaced, "
				"but container %.12s is in it: remove or disconnect that",
				b->containers.items[i]);
		}
		t->may_lack_network = 1;
		n->early_step = NET_DISCONNECT;
		memcpy(n->early_container, t->container, sizeof(n->early_container));
	}
	return NULL;
}

struct docker_request legacy_bridge_request(struct arena *a, const struct task_bridge *n)
{
	if (n->early_step == NET_DISCONNECT)
		return container_disconnect_request(a, n->early_container, n->name);
	return n->early_step == NET_REMOVE ? bridge_remove_request(a, n->name) :
					     bridge_inspect_request(a, n->name);
}

/* The engine no longer has the early network: ours is wanted, and its tasks are inspected. */
static void early_bridge_gone(struct bridges *bridges, struct task_bridge *n)
{
	n->is_early = 0;
	n->replaces_early = n->wanted = 1;
	n->presence = NET_ABSENT;
	n->tries = 0;
	n->name = bridge_name(&n->arena, n->spec);
	effects_log(bridges->step->fx, LOG_INFO,
		    "network %s: replacing the bridge of an older swarmbox", n->spec->spec.name);
	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!t->may_lack_network)
			continue;
		if (t->call)
			t->again = t->phase == PHASE_INSPECT;
		else if (t->phase == PHASE_RUNNING || t->phase == PHASE_REJOIN)
			task_to(bridges->tasks, t, PHASE_INSPECT);
	}
}

/* Fails the tasks that wait for the network; its containers stay in it. */
static void postpone_replacement(struct bridges *bridges, struct task_bridge *n, const char *why)
{
	unsigned tries = n->tries;

	if (!tries)
		effects_log(bridges->step->fx, LOG_WARNING, "network %s: %s", n->name, why);
	bridge_arrived(bridges, n, why);
	n->tries = tries;
	bridge_try_later(bridges, n);
}

void legacy_bridge_reply(struct bridges *bridges, struct task_bridge *n,
			 const struct event_engine_reply *ev)
{
	int is_done = ev->status == 200 || ev->status == 204;
	const char *why = NULL;
	struct bridge b;

	n->early_step = NET_INSPECT;
	if (n->asked != NET_DISCONNECT &&
	    (ev->status == 404 || (is_done && n->asked == NET_REMOVE))) {
		early_bridge_gone(bridges, n);
		return;
	}
	if (!is_done ||
	    (n->asked == NET_INSPECT && bridge_parse(bridges->step->arena, ev->body, &b, NULL) < 0))
		bridge_try_later(bridges, n);
	else if (n->asked == NET_INSPECT &&
		 (!b.is_early || !slice_is(slice_of(b.network_id), n->id)))
		early_bridge_gone(bridges, n); /* another network has its name */
	else if (n->asked == NET_INSPECT)
		why = early_bridge_plan(bridges, n, &b);
	if (why)
		postpone_replacement(bridges, n, why);
}

/* ---- tasks ---- */

static struct network_attachment *attachment_at(const struct worker_task *t, uint32_t i)
{
	return LIST_AT(&t->spec->networks_attachments, struct network_attachment, i);
}

/* Returns 1 if the container's first DNS server is not the gateway of one of its networks. */
static int lacks_our_dns(const struct worker_task *t, const struct container *c)
{
	int has_gateway = 0;

	for (uint32_t i = 0; c->first_dns && i < t->spec->networks_attachments.count; i++) {
		const char *gateway = attachment_at(t, i)->gateway;

		if (gateway && strcmp(gateway, c->first_dns) == 0)
			return 0;
		has_gateway |= gateway && *gateway;
	}
	return has_gateway;
}

/* Returns 1 unless the engine shows another MAC address than other nodes derive. */
static int has_derived_mac(const struct network_attachment *n, const char *mac)
{
	char text[CONTAINER_MAC_TEXT];

	return !*mac || !n->addresses.count || n->mac || n->is_outside ||
	       container_mac_text(n->addresses.items[0], text) < 0 || strcmp(text, mac) == 0;
}

int legacy_task_waits_for(const struct worker_task *t, const struct task_bridge *n)
{
	return !t->call && strcmp(attachment_at(t, t->attached)->network.id, n->id) == 0;
}

void legacy_task_fail(struct bridges *bridges, struct worker_task *t, const char *why)
{
	task_fail(bridges->tasks, t, "network %s: %s",
		  attachment_at(t, t->attached)->network.spec.name, why);
	task_to(bridges->tasks, t, PHASE_RUNNING); /* which stops the container */
}

/* Returns 0 if one of the task's networks is no longer assigned. */
static int describe_all_networks(struct bridges *bridges, struct worker_task *t)
{
	for (uint32_t i = 0; i < t->spec->networks_attachments.count; i++) {
		struct network_attachment *n = attachment_at(t, i);
		const struct task_bridge *bridge = bridge_get(bridges, slice_of(n->network.id));

		if (!bridge || !bridge->spec)
			return 0;
		bridge_describe(t, n, bridge);
	}
	return 1;
}

int legacy_task_check(struct bridges *bridges, struct worker_task *t, const struct container *c)
{
	int is_done = 1;

	if (!t->spec || task_must_stop(t) || bridges->engine->versions.is_podman ||
	    !describe_all_networks(bridges, t))
		return 0;
	t->may_lack_network |= lacks_our_dns(t, c);
	for (uint32_t i = 0; t->may_lack_network && i < t->spec->networks_attachments.count; i++) {
		const struct network_attachment *n = attachment_at(t, i);
		uint32_t k = 0;

		while (k < c->networks.count &&
		       strcmp(c->networks.items[k], n->network.spec.name) != 0)
			k++;
		t->attached = i;
		if (k == c->networks.count) {
			task_to(bridges->tasks, t, PHASE_REJOIN);
			return 1;
		}
		if (bridge_get(bridges, slice_of(n->network.id))->is_early) {
			is_done = 0;
		} else if (!has_derived_mac(n, c->macs.items[k])) {
			legacy_task_fail(bridges, t,
					 "the engine cannot give a running container the MAC "
					 "address that other nodes expect");
			return 1;
		}
	}
	if (t->may_lack_network)
		/* Its ports may have been missing in the last report. */
		task_changed(bridges->tasks, t);
	if (is_done && lacks_our_dns(t, c))
		resolver_replace(bridges, t);
	return 0;
}

void legacy_rejoin_go(struct bridges *bridges, struct worker_task *t)
{
	const struct network_attachment *n;
	struct docker_request request;

	if (task_must_stop(t) || !describe_all_networks(bridges, t)) {
		task_to(bridges->tasks, t, PHASE_RUNNING);
		return;
	}
	n = attachment_at(t, t->attached);
	if (bridge_need(bridges, slice_of(n->network.id)) == 0)
		return;
	request = container_reconnect_request(bridges->step->arena, t->container, n);
	t->call = call_start_task(bridges->engine, t, &request, task_is_slow(t));
}

/* Only the next inspection shows whether the container is connected. */
void legacy_rejoin_reply(struct bridges *bridges, struct worker_task *t,
			 const struct event_engine_reply *ev)
{
	if (++t->rejoins > t->spec->networks_attachments.count + REJOIN_SPARE_TRIES) {
		legacy_task_fail(bridges, t,
				 docker_error(bridges->step->arena, ev->status, ev->body));
		return;
	}
	if (ev->status != 200) {
		bridge_doubt(bridges, t->spec);
		t->retry_ms = bridges->step->now_ms + REJOIN_PAUSE_MS;
	}
	task_to(bridges->tasks, t, PHASE_INSPECT);
}
