/* Creates networks when a task first needs them, one engine call at a time. Removes them when the
 * manager orders it and no container on this node uses them. See private.h. */
#include "applets/worker/private.h"
#include <string.h>
#include "base/mem.h"
#include "docker/bridge.h"
#include "model/interface.h"

enum { NET_EARLIER_TRIES = 5, NET_RETRY_FIRST_MS = 250, NET_RETRY_MAX_MS = 10000 };

struct task_bridge *bridge_get(struct worker *w, struct slice id)
{
	return map_get(&w->networks, id);
}

struct task_bridge *bridge_add(struct worker *w, struct slice id, struct slice name)
{
	struct task_bridge *n = bridge_get(w, id);

	if (n)
		return n;
	if (w->networks.count >= WORKER_NETWORKS_MAX || id.len > WORKER_ID_MAX)
		return NULL;
	n = mem_new(sizeof(*n));
	memcpy(n->id, id.data, id.len);
	arena_init(&n->arena);
	n->name = arena_str(&n->arena, name);
	n->removed = w->leaving;
	map_set(&w->networks, id, n);
	return n;
}

void bridge_free(struct task_bridge *n)
{
	arena_done(&n->arena);
	mem_free(n);
}

void bridge_assign(struct worker *w, const struct network *spec)
{
	struct task_bridge *n = bridge_add(w, slice_of(spec->meta.id), slice_of(spec->spec.name));

	if (!n) {
		effects_log(w->fx, LOG_ERROR, "network %s: more than %d networks on this node",
			    spec->meta.id, WORKER_NETWORKS_MAX);
		return;
	}
	arena_reset(&n->arena);
	n->spec = model_copy(&n->arena, &network_table, spec);
	n->name = n->is_early ? n->spec->spec.name : bridge_name(&n->arena, n->spec);
	n->generation = w->generation;
	n->removed = w->leaving;
	w->net_check = 1;
}

void bridge_remove(struct worker *w, struct task_bridge *n)
{
	n->removed = 1;
	w->net_check = 1;
}

/* An early network that is no longer needed is removed like any other. */
static int is_being_replaced(const struct task_bridge *n)
{
	return n->is_early && n->spec && !n->removed;
}

static int task_attaches(const struct task *t, const struct task_bridge *n)
{
	const struct list *nets = &t->networks_attachments;

	for (uint32_t i = 0; i < nets->count; i++) {
		if (strcmp(LIST_AT(nets, struct network_attachment, i)->network.id, n->id) == 0)
			return 1;
	}
	return 0;
}

/* Returns 1 if the network should be removed and created again now, with another MTU. Nodes whose
 * MTUs differ lose full packets, and the engine cannot change that of a network. */
static int is_due_for_mtu(const struct worker *w, const struct task_bridge *n)
{
	if (n->presence != NET_PRESENT || !n->spec || n->is_early || !w->settled ||
	    n->retry_ms > w->now_ms ||
	    !data_plane_is_mtu_outdated(&w->plane, n->id, network_mtu(&n->spec->spec),
					network_is_encrypted(n->spec), n->spec->spec.enable_ipv6))
		return 0;
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		const struct worker_task *t = e->value;
		const int is_outside = (t->phase >= PHASE_IMAGE && t->phase <= PHASE_NETWORK) ||
				       t->phase == PHASE_DEAD || t->phase == PHASE_REMOVE;

		if ((t->running || !is_outside) && t->spec && task_attaches(t->spec, n))
			return 0;
	}
	return 1;
}

int bridge_need(struct worker *w, struct slice id)
{
	struct task_bridge *n = bridge_get(w, id);

	if (!n || (!n->spec && n->presence != NET_PRESENT))
		return ERR_NOT_FOUND;
	if (n->presence == NET_PRESENT && !is_being_replaced(n) && !is_due_for_mtu(w, n))
		return 1;
	n->wanted = 1;
	w->net_check = 1;
	return 0;
}

void bridge_doubt(struct worker *w, const struct task *t)
{
	const struct list *nets = t ? &t->networks_attachments : NULL;

	for (uint32_t i = 0; nets && i < nets->count; i++) {
		struct network_attachment *a = LIST_AT(nets, struct network_attachment, i);
		struct task_bridge *n = bridge_get(w, slice_of(a->network.id));

		if (n && n->spec)
			n->presence = NET_UNKNOWN;
	}
}

void bridge_started(struct worker *w, const struct task *t)
{
	const struct network_attachment *a = t->networks_attachments.items;

	for (uint32_t i = 0; w->versions.is_podman && i < t->networks_attachments.count; i++) {
		struct task_bridge *n = bridge_get(w, slice_of(a[i].network.id));

		if (!n || n->has_interface)
			continue;
		n->has_interface = w->plane_due = 1;
		data_plane_repeat(&w->plane, NETLINK_LINKS);
	}
}

/* Returns Podman's major version; 0: another engine. */
static int podman_version(const struct worker *w)
{
	struct slice text = slice_of(w->description.engine.engine_version);
	uint64_t major = 4;

	(void)slice_to_u64(slice_cut(&text, '.'), 1000, &major);
	return w->versions.is_podman ? (int)major : 0;
}

void bridge_event(struct worker *w, const struct docker_event *event)
{
	for (struct map_entry *e = map_first(&w->networks); e; e = map_next(e)) {
		struct task_bridge *n = e->value;

		if (!slice_is(event->action, "destroy") || !slice_is(event->network, n->name) ||
		    n->presence != NET_PRESENT)
			continue;
		n->presence = NET_UNKNOWN;
		w->net_check = 1;
	}
}

/* Returns 1 if a running container uses the network: then the engine would refuse its removal. */
static int is_bridge_in_use(struct worker *w, const struct task_bridge *n)
{
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->running && t->spec && task_attaches(t->spec, n))
			return 1;
	}
	return 0;
}

void bridge_rebuild(struct worker *w, struct buf *messages)
{
	for (struct map_entry *e = map_first(&w->networks); e; e = map_next(e)) {
		const struct task_bridge *n = e->value;

		/* Podman has a bridge only while containers use it. */
		if (n->presence != NET_PRESENT || n->removed || n->is_early || !n->spec ||
		    interface_is_direct_driver(n->spec->spec.driver) ||
		    (w->versions.is_podman && !is_bridge_in_use(w, n) &&
		     !(n->spec->spec.ingress && podman_version(w) >= PODMAN_METRICS)))
			continue;
		if (data_plane_rebuild(&w->plane, n->id, messages))
			effects_log(w->fx, LOG_WARNING, "network %s: its bridge was removed, and "
				    "is created again", n->name);
	}
}

/* Informs all tasks that wait for the network: it exists (err NULL), or cannot be created. */
static void tell_waiting(struct worker *w, const struct task_bridge *n, const char *err)
{
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->phase == PHASE_REJOIN ? !early_task_waits_for(t, n) :
		    t->phase != PHASE_NETWORK || !task_attaches(t->spec, n))
			continue;
		if (err && t->phase == PHASE_REJOIN)
			early_task_fail(w, t, err);
		else if (err)
			task_fail(w, t, "network %s: %s", n->name, err);
		else
			task_run(w, t);
	}
}

static void bridge_arrived(struct worker *w, struct task_bridge *n, const char *err)
{
	n->presence = err ? NET_UNKNOWN : NET_PRESENT;
	n->wanted = n->replaces_early = 0;
	n->tries = 0;
	tell_waiting(w, n, err);
}

static void bridge_gone(struct worker *w, struct task_bridge *n)
{
	shown_networks_gone(w, n);
	data_plane_note_mtu(&w->plane, n->id, 0);
	map_remove(&w->networks, slice_of(n->id));
	bridge_free(n);
}

static int ask_for_bridge(struct worker *w, struct task_bridge *n, enum net_call call,
			  struct docker_request request)
{
	w->net_busy = n;
	w->net_is_early = is_being_replaced(n);
	n->asked = call;
	call_start(w, CALL_NETWORK, n, &request, 0);
	return 1;
}

/* Returns 1 if the network must be created: a task waits for it, or this node forwards clients
 * through it to tasks on other nodes: the ingress network, and those with IPv6. */
static int is_bridge_wanted(const struct task_bridge *n)
{
	return n->presence != NET_PRESENT &&
	       (n->wanted || (n->spec && (n->spec->spec.ingress || n->spec->spec.enable_ipv6)));
}

static void try_later(struct worker *w, struct task_bridge *n)
{
	n->retry_ms = w->now_ms + worker_backoff(w, n->tries++, NET_RETRY_FIRST_MS,
						 NET_RETRY_MAX_MS);
}

/* Reports the error. If no task waits for the network, tries again later. */
static void bridge_refused(struct worker *w, struct task_bridge *n, const char *err)
{
	unsigned tries = n->tries;

	bridge_arrived(w, n, err);
	n->tries = tries;
	if (is_bridge_wanted(n))
		try_later(w, n);
}

/* Returns 1 if it has made the call. */
static int create_bridge(struct worker *w, struct task_bridge *n)
{
	const struct network_spec *spec = &n->spec->spec;
	const struct ipam_config *config = spec->ipam.config.items;
	const int is_direct = interface_is_direct_driver(spec->driver);
	const char *subnet = NULL, *interface = NULL;
	uint32_t mtu = data_plane_mtu(&w->plane, network_mtu(spec), network_is_encrypted(n->spec),
				      spec->enable_ipv6);

	for (uint32_t i = 0; i < spec->ipam.config.count && !interface; i++) {
		subnet = config[i].subnet;
		interface = data_plane_conflict(&w->plane, slice_of(subnet));
	}
	if (!interface || n->replaces_early || is_direct) {
		data_plane_note_mtu(&w->plane, n->id, is_direct ? 0 : mtu);
		return ask_for_bridge(w, n, NET_CREATE, bridge_create_request(
			&w->fx->arena, n->spec, w->config.node_id, mtu, podman_version(w)));
	}
	bridge_refused(w, n, arena_printf(&w->fx->arena, "the host's interface %s is in %s, too: "
		"create the network with another --subnet", interface, subnet));
	worker_retry_at(w, w->now_ms);	/* the failed tasks have to run */
	return 0;
}

/* Makes the next call for a network. Returns 1 if one was made. May free n. */
static int next_bridge_call(struct worker *w, struct task_bridge *n)
{
	struct arena *a = &w->fx->arena;

	if (n->retry_ms > w->now_ms) {
		worker_retry_at(w, n->retry_ms);
		return 0;
	}
	/* Its containers can only return when their tasks are known. */
	if (is_being_replaced(n))
		return w->settled &&
		       ask_for_bridge(w, n, n->early_step, early_bridge_request(a, n));
	if (n->removed && n->presence == NET_ABSENT) {
		bridge_gone(w, n);
		return 0;
	}
	/* The network may belong to another program: inspect it before removing it. */
	if (n->checking || (n->removed && n->presence == NET_UNKNOWN))
		return ask_for_bridge(w, n, NET_INSPECT, bridge_inspect_request(a, n->name));
	if (n->removed && is_bridge_in_use(w, n))
		return 0;
	if (n->removed || is_due_for_mtu(w, n)) {
		n->presence = NET_UNKNOWN;	/* a task that needs it now must wait until it is
						 * removed */
		return ask_for_bridge(w, n, NET_REMOVE, bridge_remove_request(a, n->name));
	}
	if (podman_version(w) >= PODMAN_METRICS && n->presence == NET_PRESENT && n->spec &&
	    n->spec->spec.ingress && w->plane.own && !n->has_interface) {
		n->has_interface = 1;
		kernel_add_ingress(w, n->id);
	}
	if (n->wanted && n->presence == NET_PRESENT)	/* its MTU no longer has to change */
		bridge_arrived(w, n, NULL);
	/* The MTU depends on our address, which is known before a task arrives. */
	if (is_bridge_wanted(n) && (n->wanted || w->plane.own || !w->plane.known))
		return create_bridge(w, n);
	return 0;
}

void bridge_pump(struct worker *w)
{
	struct map_entry *e, *after;

	if (!w->net_check || w->net_busy || w->engine != ENGINE_UP)
		return;
	for (e = map_first(&w->networks); e; e = after) {
		after = map_next(e);
		if (next_bridge_call(w, e->value))
			return;
	}
	w->net_check = 0;
}

/* Removes a network that has the name of one of ours. An earlier node of this host created it for a
 * swarm's network that is gone. Returns 0 if another program did. */
static int remove_earlier(struct worker *w, const struct bridge *b)
{
	struct task_bridge *old = b->network_id ? bridge_add(w, slice_of(b->network_id),
							     slice_of(b->name)) : NULL;

	if (!old)
		return 0;
	old->presence = NET_PRESENT;
	old->removed = 1;
	w->net_check = 1;
	return 1;
}

static void bridge_checked(struct worker *w, struct task_bridge *n,
			   const struct event_engine_reply *ev)
{
	struct bridge b;

	n->checking = 0;
	if (ev->status == 404) {	/* it is created again if a task waits for it */
		n->presence = NET_ABSENT;
	} else if (ev->status != 200 || bridge_parse(&w->fx->arena, ev->body, &b, NULL) < 0) {
		bridge_arrived(w, n, docker_error(&w->fx->arena, ev->status, ev->body));
		try_later(w, n);
	} else if (b.network_id && strcmp(b.network_id, n->id) != 0 &&
		   (bridge_get(w, slice_of(b.network_id)) || remove_earlier(w, &b))) {
		/* An old network with the same name is being removed. */
		if (n->tries >= NET_EARLIER_TRIES && !bridge_get(w, slice_of(b.network_id))->spec)
			bridge_refused(w, n, "containers of this host's earlier node still use a "
				       "network of this name: stop them there");
		else
			try_later(w, n);
		n->presence = NET_ABSENT;
	} else if (!b.network_id || strcmp(b.network_id, n->id) != 0) {
		bridge_refused(w, n, "a network of this name exists on the node, but does not "
			       "belong to the swarm");
		n->presence = NET_ABSENT;
	} else {
		data_plane_note_mtu(&w->plane, n->id, b.mtu);
		bridge_arrived(w, n, NULL);
	}
}

static void bridge_removed(struct worker *w, struct task_bridge *n,
			   const struct event_engine_reply *ev)
{
	int is_gone = ev->status == 200 || ev->status == 204 || ev->status == 404;
	const unsigned tries = n->tries;

	n->presence = is_gone ? NET_ABSENT : NET_PRESENT;
	if (is_gone) {
		kernel_drop_bridge(w, n->id);
		n->has_interface = 0;
		if (n->removed)
			bridge_gone(w, n);
		return;
	}
	if (n->removed || is_due_for_mtu(w, n))
		try_later(w, n);
	if (!n->removed) {	/* the manager has assigned it again, or it keeps its MTU for now */
		bridge_arrived(w, n, NULL);
		n->tries = n->retry_ms > w->now_ms ? tries + 1 : 0;
	}
}

/* Fails the tasks that wait for the network; its containers stay in it. */
static void postpone_replacement(struct worker *w, struct task_bridge *n, const char *why)
{
	unsigned tries = n->tries;

	if (!tries)
		effects_log(w->fx, LOG_WARNING, "network %s: %s", n->name, why);
	bridge_arrived(w, n, why);
	n->tries = tries;
	try_later(w, n);
}

static void early_bridge_reply(struct worker *w, struct task_bridge *n,
			       const struct event_engine_reply *ev)
{
	int is_done = ev->status == 200 || ev->status == 204;
	const char *why = NULL;
	struct bridge b;

	n->early_step = NET_INSPECT;
	if (n->asked != NET_DISCONNECT &&
	    (ev->status == 404 || (is_done && n->asked == NET_REMOVE)))
		early_bridge_gone(w, n);
	else if (!is_done || (n->asked == NET_INSPECT &&
			      bridge_parse(&w->fx->arena, ev->body, &b, NULL) < 0))
		try_later(w, n);
	else if (n->asked == NET_INSPECT &&
		 (!b.is_early || !slice_is(slice_of(b.network_id), n->id)))
		early_bridge_gone(w, n);	/* another network has its name */
	else if (n->asked == NET_INSPECT)
		why = early_bridge_plan(w, n, &b);
	if (why)
		postpone_replacement(w, n, why);
}

void bridge_reply(struct worker *w, struct task_bridge *n, const struct event_engine_reply *ev)
{
	w->net_busy = NULL;
	w->net_check = 1;
	if (w->net_is_early)
		early_bridge_reply(w, n, ev);
	else if (n->asked == NET_INSPECT)
		bridge_checked(w, n, ev);
	else if (n->asked == NET_REMOVE)
		bridge_removed(w, n, ev);
	else if (ev->status == 201 || ev->status == 200)
		bridge_arrived(w, n, NULL);
	else if (ev->status == 409)
		n->checking = 1;
	else
		bridge_refused(w, n, docker_error(&w->fx->arena, ev->status, ev->body));
}
