/* Creates networks when a task first needs them, one engine call at a time. Removes them when the
 * manager orders it and no container on this node uses them. See bridges.h. */
#include "applets/worker/bridges/bridges.h"
#include <string.h>
#include "applets/worker/bridges/leftover_bridges.h"
#include "applets/worker/network/private.h"
#include "base/mem.h"
#include "applets/lib/engine/bridge.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/interface.h"

enum { NET_EARLIER_TRIES = 5, NET_RETRY_FIRST_MS = 250, NET_RETRY_MAX_MS = 10000 };
enum { NET_FORWARDING_TRIES = 5 };	/* the firewall's script may be running */
enum { NET_FORERUNNER_TRIES = 7 };	/* longer than the usual grace period of a stop */
enum { NET_KEPT_MS = 60000, NET_KEPT_LOOK_MS = 1000 };

static struct task_bridge *bridge_add(struct bridges *bridges, struct slice id, struct slice name)
{
	struct task_bridge *n = bridge_get(bridges, id);

	if (n)
		return n;
	if (bridges->all.count >= WORKER_NETWORKS_MAX || id.len > WORKER_ID_MAX)
		return NULL;
	n = mem_new(sizeof(*n));
	memcpy(n->id, id.data, id.len);
	memcpy(n->made_for, id.data, id.len);
	arena_init(&n->arena);
	n->name = arena_str(&n->arena, name);
	n->removed = bridges->session->leaving;
	map_set(&bridges->all, id, n);
	return n;
}

static void bridge_free(struct task_bridge *n)
{
	arena_done(&n->arena);
	mem_free(n);
}

void bridge_assign(struct bridges *bridges, const struct network *spec)
{
	struct arena *a = bridges->step->arena;
	struct task_bridge *n =
		bridge_add(bridges, slice_of(spec->meta.id), slice_of(bridge_name(a, spec)));

	if (!n) {
		effects_log(bridges->step->fx, LOG_ERROR,
			    "network %s: more than %d networks on this node", spec->meta.id,
			    WORKER_NETWORKS_MAX);
		return;
	}
	const struct slice name = arena_copy(a, slice_of(n->name));

	arena_reset(&n->arena);
	n->spec = model_copy(&n->arena, &network_table, spec);
	n->name = arena_str(&n->arena, name);
	n->layout = bridge_layout_of(&spec->spec);
	n->generation = bridges->session->generation;
	n->removed = bridges->session->leaving;
	if (!n->removed)
		leftover_bridges_clear_stuck(bridges, n);
	bridges->is_due = 1;
}

void bridge_remove(struct bridges *bridges, struct task_bridge *n)
{
	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->spec && t->spec->is_trial && bridge_has_task(n, t->spec))
			n->kept_ms = bridges->step->now_ms + NET_KEPT_MS;
	}
	n->removed = 1;
	bridges->is_due = 1;
}

/* In a move, the preflight tasks go when the old tasks stop, and the new tasks come only with the
 * data. Creating the network again would add to the outage. */
static bool is_kept_for_successor(const struct bridges *bridges, const struct task_bridge *n)
{
	return bridges->step->now_ms < n->kept_ms && !bridges->session->leaving &&
	       map_get(&bridges->plane->networks, slice_of(n->id));
}

static struct mtu_review review_mtu(const struct bridges *bridges, const struct task_bridge *n)
{
	if (n->presence != NET_PRESENT || !n->spec || n->is_early ||
	    interface_is_direct_driver(n->spec->spec.driver))
		return (struct mtu_review){ 0 };
	return data_plane_review_mtu(bridges->plane, n->id, network_mtu(&n->spec->spec),
				     encryption_made_for_tunnel(n->spec),
				     n->spec->spec.enable_ipv6);
}

void bridge_review_mtus(struct bridges *bridges)
{
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		const struct task_bridge *n = e->value;
		const struct mtu_review mtu = review_mtu(bridges, n);

		bridges->is_due |= mtu.is_outdated;
		if (mtu.fitting && mtu.present > mtu.fitting)
			problems_set(&bridges->step->problems, PROBLEM_NETWORK_MTU,
				     bridge_shown_name(n),
				     arena_printf(bridges->step->arena, "it is %u, and %u fits",
						  mtu.present, mtu.fitting));
		else
			problems_clear(&bridges->step->problems, PROBLEM_NETWORK_MTU,
				       bridge_shown_name(n));
	}
}

/* Returns 1 if the network should be removed and created again now, with another MTU. Nodes whose
 * MTUs differ lose full packets, and the engine cannot change that of a network. */
static int is_due_for_mtu(const struct bridges *bridges, const struct task_bridge *n)
{
	if (!bridges->session->settled || n->retry_ms > bridges->step->now_ms ||
	    !review_mtu(bridges, n).is_outdated)
		return 0;
	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;
		const int is_outside = (t->phase == PHASE_PREPARE && t->need <= NEED_NETWORKS &&
					!t->container[0]) ||
				       t->phase == PHASE_DEAD || t->phase == PHASE_REMOVE;

		if ((t->running || !is_outside) && t->spec && bridge_has_task(n, t->spec))
			return 0;
	}
	return 1;
}

/* Returns 1 if the network must be removed and created again. Docker with nftables starts without
 * the bridge of an IPv6 network, unless the host forwards that family already. It then lists the
 * network, but starts no container there. */
static int is_due_for_renewal(const struct bridges *bridges, const struct task_bridge *n)
{
	if (n->presence != NET_PRESENT || !n->spec)
		return 0;
	if (n->is_early)
		return 1;
	return (n->is_unrestored && n->spec->spec.enable_ipv6 &&
		!interface_is_direct_driver(n->spec->spec.driver)) ||
	       is_due_for_mtu(bridges, n);
}

int bridge_need(struct bridges *bridges, struct slice id)
{
	struct task_bridge *n = bridge_get(bridges, id);

	if (!n || (!n->spec && n->presence != NET_PRESENT))
		return ERR_NOT_FOUND;
	if (n->presence == NET_PRESENT && !is_due_for_renewal(bridges, n))
		return 1;
	n->wanted = 1;
	bridges->is_due = 1;
	return 0;
}

void bridge_doubt(struct bridges *bridges, const struct task *t)
{
	const struct list *nets = t ? &t->networks_attachments : NULL;

	for (uint32_t i = 0; nets && i < nets->count; i++) {
		struct network_attachment *a = LIST_AT(nets, struct network_attachment, i);
		struct task_bridge *n = bridge_get(bridges, slice_of(a->network.id));

		if (n && n->spec)
			n->presence = NET_UNKNOWN;
	}
}

void bridge_started(struct bridges *bridges, const struct task *t)
{
	const struct network_attachment *a = t->networks_attachments.items;

	host_networks_announce(bridges, t);
	for (uint32_t i = 0;
	     bridges->engine->versions.is_podman && i < t->networks_attachments.count; i++) {
		struct task_bridge *n = bridge_get(bridges, slice_of(a[i].network.id));

		if (!n || n->has_interface)
			continue;
		n->has_interface = 1;
		kernel_netmap(bridges->kernel);
		data_plane_repeat(bridges->plane, NETLINK_LINKS);
	}
}

/* Returns Podman's major version; 0: another engine. */
static int podman_version(const struct bridges *bridges)
{
	struct slice text = slice_of(bridges->engine->description.engine.engine_version);
	uint64_t major = 4;

	(void)slice_to_u64(slice_cut(&text, '.'), 1000, &major);
	return bridges->engine->versions.is_podman ? (int)major : 0;
}

void bridge_event(struct bridges *bridges, const struct docker_event *event)
{
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		struct task_bridge *n = e->value;

		if (!slice_is(event->action, "destroy") || !slice_is(event->network, n->name) ||
		    n->presence != NET_PRESENT)
			continue;
		n->presence = NET_UNKNOWN;
		bridges->is_due = 1;
	}
}

/* Returns 1 if a running container uses the network: then the engine would refuse its removal. */
static int is_bridge_in_use(struct bridges *bridges, const struct task_bridge *n)
{
	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->running && t->spec && bridge_has_task(n, t->spec))
			return 1;
	}
	return 0;
}

struct list bridge_expected(struct bridges *bridges)
{
	struct expected_bridge *all = NULL;
	uint32_t count = 0;

	/* An engine that starts creates them itself. */
	if (!kernel_is_rebuild_due(bridges->kernel) || bridges->engine->state != ENGINE_UP)
		return (struct list){ NULL, 0 };
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		const struct task_bridge *n = e->value;

		/* Podman has a bridge only while containers use it. */
		if (n->presence != NET_PRESENT || n->removed || n->is_early || !n->spec ||
		    interface_is_direct_driver(n->spec->spec.driver) ||
		    (bridges->engine->versions.is_podman && !is_bridge_in_use(bridges, n) &&
		     !(n->spec->spec.ingress && podman_version(bridges) >= PODMAN_METRICS)))
			continue;
		all = arena_grow(bridges->step->arena, all, count, sizeof(*all));
		all[count++] = (struct expected_bridge){ n->id, n->name };
	}
	return (struct list){ all, count };
}

/* Informs all tasks that wait for the network: it exists (err NULL), or cannot be created. */
static void tell_waiting(struct bridges *bridges, const struct task_bridge *n, const char *err)
{
	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!task_awaits(t, NEED_NETWORKS) || !bridge_has_task(n, t->spec))
			continue;
		if (err)
			task_deny(bridges->tasks, t, "network %s: %s", bridge_shown_name(n), err);
		else
			task_run(bridges->tasks, t);
	}
}

void bridge_arrived(struct bridges *bridges, struct task_bridge *n, const char *err)
{
	n->presence = err ? NET_UNKNOWN : NET_PRESENT;
	n->is_refused = err != NULL;
	n->wanted = n->replaces_early = 0;
	n->tries = 0;
	tell_waiting(bridges, n, err);
}

/* made_for: the id in the label of n's bridge from now on. */
static void set_made_for(struct bridges *bridges, struct task_bridge *n, const char *made_for)
{
	if (strcmp(n->made_for, made_for) == 0)
		return;
	memcpy(n->made_for, made_for, sizeof(n->made_for));
	data_plane_use_bridge(bridges->plane, n->id, made_for);
	kernel_netmap(bridges->kernel);
}

static void forget_bridge(struct bridges *bridges, struct task_bridge *n)
{
	leftover_bridges_clear_stuck(bridges, n);
	set_made_for(bridges, n, n->id);
	problems_clear(&bridges->step->problems, PROBLEM_NETWORK_MTU, bridge_shown_name(n));
	map_remove(&bridges->all, slice_of(n->id));
	bridge_free(n);
}

static void bridge_gone(struct bridges *bridges, struct task_bridge *n)
{
	shown_networks_gone(bridges, n);
	data_plane_note_mtu(bridges->plane, n->id, 0);
	forget_bridge(bridges, n);
	/* The kernel may not have reported the removal yet. */
	bridges->held_ms = bridges->step->now_ms + ENGINE_CHECK_MS;
}

/* Gives n the bridge of a leftover, and frees that. */
static void bridge_take_over(struct bridges *bridges, struct task_bridge *n,
			     struct task_bridge *leftover)
{
	n->name = arena_str(&n->arena, slice_of(leftover->name));
	n->retry_ms = 0;
	n->checking = 0;
	set_made_for(bridges, n, leftover->made_for);
	forget_bridge(bridges, leftover);
	bridge_arrived(bridges, n, NULL);
}

static int ask_for_bridge(struct bridges *bridges, struct task_bridge *n, enum net_call call,
			  struct docker_request request)
{
	bridges->busy = n;
	n->asked = call;
	call_start(bridges->engine, CALL_NETWORK, n, &request, 0);
	return 1;
}

/* Returns 1 if the network must be created: a task waits for it, or this node forwards clients
 * through it to tasks on other nodes: the ingress network, and those with IPv6. */
static int is_bridge_wanted(const struct task_bridge *n)
{
	return n->presence != NET_PRESENT &&
	       (n->wanted || (n->spec && (n->spec->spec.ingress || n->spec->spec.enable_ipv6)));
}

void bridge_try_later(struct bridges *bridges, struct task_bridge *n)
{
	n->retry_ms = bridges->step->now_ms + worker_backoff(bridges->step, n->tries++,
							     NET_RETRY_FIRST_MS, NET_RETRY_MAX_MS);
}

/* Reports the error. If no task waits for the network, tries again later. */
static void bridge_refused(struct bridges *bridges, struct task_bridge *n, const char *err)
{
	unsigned tries = n->tries;

	bridge_arrived(bridges, n, err);
	n->tries = tries;
	if (is_bridge_wanted(n))
		bridge_try_later(bridges, n);
}

/* Returns 1 if n waits no longer for the removal of a bridge with its name or subnet. An earlier
 * node's containers may be stopping, which this node cannot see. */
static int has_waited_enough(const struct task_bridge *n, const struct task_bridge *other)
{
	if (other->is_inherited)
		return n->tries >= NET_EARLIER_TRIES;
	return other->is_stuck || n->tries >= NET_FORERUNNER_TRIES;
}

/* Returns why the host has no room for n's subnets, or NULL. */
static const char *find_host_conflict(struct bridges *bridges, const struct task_bridge *n)
{
	const struct network_spec *spec = &n->spec->spec;

	if (n->replaces_early || interface_is_direct_driver(spec->driver))
		return NULL;
	for (uint32_t i = 0; i < spec->ipam.config.count; i++) {
		const char *subnet = LIST_AT(&spec->ipam.config, struct ipam_config, i)->subnet;
		const char *interface = data_plane_conflict(bridges->plane, slice_of(subnet));

		if (interface)
			return arena_printf(bridges->step->arena,
					    "the host's interface %s is in %s, too: "
					    "create the network with another --subnet",
					    interface, subnet);
	}
	return NULL;
}

/* Returns 1 if it has made the call. */
static int create_bridge(struct bridges *bridges, struct task_bridge *n)
{
	const struct network_spec *spec = &n->spec->spec;
	const struct task_bridge *leftover = leftover_bridges_find_overlap(bridges, n);
	const uint32_t mtu = data_plane_mtu(bridges->plane, network_mtu(spec),
					    encryption_made_for_tunnel(n->spec), spec->enable_ipv6);
	struct arena *a = bridges->step->arena;

	if (leftover && !has_waited_enough(n, leftover)) {
		bridge_try_later(bridges, n);
		worker_retry_at(bridges->step, n->retry_ms);
		return 0;
	}
	const char *why =
		leftover ? leftover_bridges_blame(a, leftover) : find_host_conflict(bridges, n);

	if (why) {
		bridge_refused(bridges, n, why);
		/* The failed tasks have to run. */
		worker_retry_at(bridges->step, bridges->step->now_ms);
		return 0;
	}
	set_made_for(bridges, n, n->id);
	data_plane_note_mtu(bridges->plane, n->id,
			    interface_is_direct_driver(spec->driver) ? 0 : mtu);
	return ask_for_bridge(bridges, n, NET_CREATE,
			      bridge_create_request(a, n->spec, n->name,
						    bridges->step->config.node_id, mtu,
						    podman_version(bridges)));
}

static int is_reusing(const struct task_bridge *n)
{
	return strcmp(n->made_for, n->id) != 0;
}

/* Ends the tasks with a container in an early bridge; the managers replace them. Returns 1 once
 * none of these containers runs. */
static int vacate_early_bridge(struct bridges *bridges, const struct task_bridge *n)
{
	int is_vacant = 1;

	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!t->container[0] || !t->spec || !bridge_has_task(n, t->spec))
			continue;
		if (t->running || t->call || t->phase == PHASE_INSPECT)
			is_vacant = 0;
		if (t->call || task_must_stop(t))
			continue;
		if (t->phase != PHASE_RUNNING && t->phase != PHASE_READY)
			continue;
		t->err_causes = CAUSE_INTERRUPTED | CAUSE_OTHER;
		task_fail(bridges->tasks, t, "network %s is of swarmbox 0.1, and gets a new bridge",
			  bridge_shown_name(n));
		if (t->running)
			task_to(bridges->tasks, t, PHASE_RUNNING); /* which stops the container */
	}
	return is_vacant;
}

/* Makes the next call for a network. Returns 1 if one was made. May free n. */
static int next_bridge_call(struct bridges *bridges, struct task_bridge *n)
{
	struct arena *a = bridges->step->arena;

	if (n->retry_ms > bridges->step->now_ms) {
		worker_retry_at(bridges->step, n->retry_ms);
		return 0;
	}
	if (n->is_early && !n->removed && is_due_for_renewal(bridges, n) &&
	    !(bridges->session->settled && vacate_early_bridge(bridges, n))) {
		n->retry_ms = bridges->step->now_ms + NET_RETRY_FIRST_MS;
		worker_retry_at(bridges->step, n->retry_ms);
		return 0;
	}
	if (n->removed && n->presence == NET_ABSENT) {
		bridge_gone(bridges, n);
		return 0;
	}
	/* The network may belong to another program: inspect it before removing it. */
	if (n->checking || (n->presence == NET_UNKNOWN && (n->removed || is_reusing(n))))
		return ask_for_bridge(bridges, n, NET_INSPECT, bridge_inspect_request(a, n->name));
	if (n->removed && is_bridge_in_use(bridges, n))
		return 0;
	if (n->removed && is_kept_for_successor(bridges, n)) {
		worker_retry_at(bridges->step, bridges->step->now_ms + NET_KEPT_LOOK_MS);
		return 0;
	}
	if (n->removed || is_due_for_renewal(bridges, n)) {
		n->is_unrestored = 0;
		n->was_vacant = leftover_bridges_is_vacant(bridges, n);
		n->presence = NET_UNKNOWN;	/* a task that needs it now must wait until it is
						 * removed */
		return ask_for_bridge(bridges, n, NET_REMOVE, bridge_remove_request(a, n->name));
	}
	if (podman_version(bridges) >= PODMAN_METRICS && n->presence == NET_PRESENT && n->spec &&
	    n->spec->spec.ingress && bridges->plane->own && !n->has_interface) {
		n->has_interface = 1;
		kernel_add_ingress(bridges->kernel, n->id);
	}
	if (n->wanted && n->presence == NET_PRESENT)	/* its MTU no longer has to change */
		bridge_arrived(bridges, n, NULL);
	/* The MTU depends on our address, which is known before a task arrives. */
	if (is_bridge_wanted(n) && (n->wanted || bridges->plane->own || !bridges->plane->known))
		return create_bridge(bridges, n);
	return 0;
}

/* No call may be in progress. */
static void reuse_leftovers(struct bridges *bridges)
{
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		struct task_bridge *n = e->value;
		struct task_bridge *leftover = leftover_bridges_find_reusable(bridges, n);

		if (!leftover)
			continue;
		effects_log(bridges->step->fx, LOG_INFO,
			    "network %s reuses the bridge of its predecessor", n->spec->spec.name);
		bridge_take_over(bridges, n, leftover);
	}
}

void bridge_pump(struct bridges *bridges)
{
	struct map_entry *e, *after;

	if (bridges->busy || bridges->engine->state != ENGINE_UP)
		return;
	if (bridges->step->now_ms >= bridges->held_ms)
		leftover_bridges_review(bridges);
	if (!bridges->is_due)
		return;
	reuse_leftovers(bridges);
	for (e = map_first(&bridges->all); e; e = after) {
		after = map_next(e);
		if (next_bridge_call(bridges, e->value))
			return;
	}
	bridges->is_due = 0;
}

/* Returns the entry of a labelled bridge, or NULL if there is no room. An unknown one is removed:
 * an earlier node of this host created it for a swarm's network that is gone. */
static struct task_bridge *find_or_inherit(struct bridges *bridges, const struct bridge *b)
{
	struct task_bridge *old = bridge_find_labelled(bridges, b->network_id);

	if (old)
		return old;
	old = bridge_add(bridges, slice_of(b->network_id), slice_of(b->name));
	if (!old)
		return NULL;
	old->presence = NET_PRESENT;
	old->layout = b->layout;
	old->removed = old->is_inherited = 1;
	return old;
}

/* The engine has the bridge b under n's name. */
static void saw_namesake(struct bridges *bridges, struct task_bridge *n, const struct bridge *b)
{
	const struct task_bridge *other = b->network_id ? find_or_inherit(bridges, b) : NULL;

	if (!other)
		bridge_refused(bridges, n,
			       "a network of this name exists on the node, but does not "
			       "belong to the swarm");
	else if (!bridge_is_assigned(n) || !has_waited_enough(n, other))
		bridge_try_later(bridges, n);
	else if (other->is_inherited && b->has_containers)	/* they may do the tasks' work */
		bridge_refused(bridges, n, leftover_bridges_blame(bridges->step->arena, other));
	else
		n->name = bridge_spare_name(&n->arena, bridge_name(&n->arena, n->spec), n->id);
	n->presence = NET_ABSENT;
}

static void bridge_checked(struct bridges *bridges, struct task_bridge *n,
			   const struct event_engine_reply *ev)
{
	struct bridge b;

	n->checking = 0;
	if (ev->status == 404) {	/* it is created again if a task waits for it */
		n->presence = NET_ABSENT;
	} else if (ev->status != 200 ||
		   bridge_parse(bridges->step->arena, ev->body, &b, NULL) < 0) {
		bridge_arrived(bridges, n,
			       docker_error(bridges->step->arena, ev->status, ev->body));
		bridge_try_later(bridges, n);
	} else if (!slice_is(slice_of(b.network_id), n->made_for)) {
		saw_namesake(bridges, n, &b);
	} else {
		data_plane_note_mtu(bridges->plane, n->id, b.mtu);
		bridge_arrived(bridges, n, NULL);
	}
}

/* A stopped container names its networks by their ids. Before API 1.54, Docker drops the MAC
 * address when it connects a container: bridge_check_macs then fails the task. */
static void note_stale_containers(struct bridges *bridges, const struct task_bridge *n)
{
	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->container[0] && t->spec && bridge_has_task(n, t->spec))
			t->has_stale_network = t->may_lack_mac = 1;
	}
}

/* Returns 1 unless the engine shows another MAC address than other nodes derive. */
static int has_derived_mac(const struct network_attachment *n, const char *mac)
{
	char text[CONTAINER_MAC_TEXT];

	return !*mac || !n->addresses.count || n->mac || n->is_outside ||
	       container_mac_text(n->addresses.items[0], text) < 0 || strcmp(text, mac) == 0;
}

void bridge_check_macs(struct bridges *bridges, struct worker_task *t, const struct container *c)
{
	if (!t->may_lack_mac || task_must_stop(t) || bridges->engine->versions.is_podman)
		return;
	for (uint32_t i = 0; t->spec && i < t->spec->networks_attachments.count; i++) {
		struct network_attachment *n =
			LIST_AT(&t->spec->networks_attachments, struct network_attachment, i);
		const struct task_bridge *bridge = bridge_get(bridges, slice_of(n->network.id));

		if (!bridge || !bridge->spec)
			continue;
		bridge_describe(t, n, bridge);
		for (uint32_t k = 0; k < c->networks.count; k++)
			if (strcmp(c->networks.items[k], n->network.spec.name) == 0 &&
			    !has_derived_mac(n, c->macs.items[k]))
				task_fail(bridges->tasks, t,
					  "network %s: the engine cannot give a running container "
					  "the MAC address that other nodes expect",
					  n->network.spec.name);
	}
}

/* The tasks fail, because they would have no way to other nodes in that bridge. */
static void refuse_early_bridge(struct bridges *bridges, struct task_bridge *n, const char *why)
{
	bridge_try_later(bridges, n);
	if (n->tries < NET_EARLIER_TRIES)
		return;
	tell_waiting(bridges, n,
		     arena_printf(bridges->step->arena,
				  "its bridge of swarmbox 0.1 must go: disconnect other containers "
				  "from %s (%s)", n->name, why));
}

static void bridge_removed(struct bridges *bridges, struct task_bridge *n,
			   const struct event_engine_reply *ev)
{
	int is_gone = ev->status == 200 || ev->status == 204 || ev->status == 404;
	const unsigned tries = n->tries;

	n->presence = is_gone ? NET_ABSENT : NET_PRESENT;
	if (is_gone) {
		kernel_drop_bridge(bridges->kernel, n->id);
		n->has_interface = 0;
		if (n->is_early && !n->removed) {
			n->is_early = 0;
			n->replaces_early = 1;
			n->tries = 0;
			n->name = bridge_name(&n->arena, n->spec);
		}
		if (n->removed)
			bridge_gone(bridges, n);
		else
			note_stale_containers(bridges, n);
		return;
	}
	if (n->is_early && !n->removed) {
		refuse_early_bridge(bridges, n,
				    docker_error(bridges->step->arena, ev->status, ev->body));
		return;
	}
	if (n->removed && n->was_vacant)
		leftover_bridges_note_stuck(bridges, n,
				     docker_error(bridges->step->arena, ev->status, ev->body));
	if (n->removed || is_due_for_mtu(bridges, n))
		bridge_try_later(bridges, n);
	if (!n->removed) {	/* the manager has assigned it again, or it keeps its MTU for now */
		bridge_arrived(bridges, n, NULL);
		n->tries = n->retry_ms > bridges->step->now_ms ? tries + 1 : 0;
	}
}

/* Other engines turn forwarding on themselves, and only then does Docker close FORWARD. So this
 * must not precede the first attempt. */
static void retry_with_forwarding(struct bridges *bridges, struct task_bridge *n)
{
	bridges->kernel->engine_needs_forwarding = 1;
	kernel_netmap(bridges->kernel);
	bridge_try_later(bridges, n);
}

/* A prune leaves the interface of Podman's network, which then blocks its own subnet. */
static void retry_without_interface(struct bridges *bridges, struct task_bridge *n)
{
	kernel_drop_bridge(bridges->kernel, n->id);
	n->has_interface = 0;
	bridge_try_later(bridges, n);
}

void bridge_reply(struct bridges *bridges, struct task_bridge *n,
		  const struct event_engine_reply *ev)
{
	bridges->busy = NULL;
	bridges->is_due = 1;
	if (n->asked == NET_INSPECT)
		bridge_checked(bridges, n, ev);
	else if (n->asked == NET_REMOVE)
		bridge_removed(bridges, n, ev);
	else if (ev->status == 201 || ev->status == 200)
		bridge_arrived(bridges, n, NULL);
	else if (ev->status == 409)
		n->checking = 1;
	else if (bridges->engine->versions.is_podman && !n->tries && !is_bridge_in_use(bridges, n))
		retry_without_interface(bridges, n);
	else if (n->spec->spec.enable_ipv6 && n->tries < NET_FORWARDING_TRIES)
		retry_with_forwarding(bridges, n);
	else
		bridge_refused(bridges, n,
			       docker_error(bridges->step->arena, ev->status, ev->body));
}

void bridge_lost(struct bridges *bridges)
{
	bridges->busy = NULL;
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		struct task_bridge *n = e->value;

		n->checking = 0;
		n->retry_ms = 0;
	}
}

void bridge_adopt(struct bridges *bridges, const struct list *found)
{
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e))
		((struct task_bridge *)e->value)->presence = NET_ABSENT;
	for (uint32_t i = 0; i < found->count; i++) {
		const struct bridge *b = LIST_AT(found, struct bridge, i);
		int is_ours = b->network_id &&
			      slice_is(slice_of(b->node_id), bridges->step->config.node_id);
		struct task_bridge *n =
			is_ours ? bridge_find_labelled(bridges, b->network_id) : NULL;

		if (is_ours && !n)
			n = bridge_add(bridges, slice_of(b->network_id), slice_of(b->name));
		if (!n)
			continue;
		if (strcmp(n->name, b->name) != 0)
			n->name = arena_str(&n->arena, slice_of(b->name));
		if (!n->spec)
			n->layout = b->layout;
		n->presence = NET_PRESENT;
		n->is_refused = 0;
		n->is_unrestored = !bridges->engine->versions.is_podman && !b->is_early &&
				   data_plane_lacks_bridge(bridges->plane, n->id);
		data_plane_note_mtu(bridges->plane, n->id, b->mtu);
		n->is_early = b->is_early && !bridges->engine->versions.is_podman;
		if (bridges->session->settled && n->generation != bridges->session->generation)
			n->removed = 1;
	}
	host_networks_set(bridges, found);
	bridges->is_due = 1;
}

void bridge_recheck(struct bridges *bridges)
{
	bridges->is_due = 1;
}

void bridge_free_all(struct bridges *bridges)
{
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e))
		bridge_free(e->value);
	map_done(&bridges->all);
	arena_done(&bridges->host.arena);
	arena_done(&bridges->held_arena);
}
