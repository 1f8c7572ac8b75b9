/* Sends the kernel the settings for the swarm's networks and ports, which applets/worker/network
 * computes. Implements the kernel part of kernel.h. */
#include "applets/worker/network/kernel.h"
#include "applets/worker/network/private.h"
#include <string.h>
#include "applets/lib/net/firewall.h"
#include "applets/lib/net/tunnel_rules.h"
#include "applets/lib/net/nft.h"
#include "applets/worker/network/seal_rules.h"

enum {
	MESSAGES_MAX = 64 * 1024 * 1024,	/* for about 100,000 tasks */
	/* Nothing tells us that the cause of a refusal has ended, so the longest pause is how long
	 * a node then lacks its virtual IPs. */
	RETRY_FIRST_MS = 250, RETRY_MAX_MS = 10000,
	/* Some kernels never take the table for IPv6, and each attempt also renews that of IPv4. */
	IPV6_RETRY_FIRST_MS = 2000, IPV6_RETRY_MAX_MS = 3600 * 1000,
	/* The kernel refuses settings for an interface that the engine has just removed. Its news
	 * of the removal arrive within this time, and end the refusal. */
	LINK_NEWS_MS = 1000,
	/* The engine removes a network's bridge before it reports the network's end. */
	ENGINE_NEWS_MS = 2000,
};

void kernel_netmap(struct worker_kernel *kernel)
{
	kernel->plane_due = 1;
}

/* Returns 1 if the change may close the host's firewall for us, or changes what it allows. */
static int concerns_firewall(const struct nft_change *c)
{
	if (slice_is(c->table, "fw4"))
		return slice_is(c->chain, "forward") && (c->is_removal || !c->is_rule);
	if (slice_is(c->table, "netavark"))
		return slice_is(c->chain, FIREWALL_PODMAN_CHAIN);
	if (c->is_inet)
		return slice_is(c->table, "firewalld");
	if (slice_is(c->table, FIREWALL_DOCKER_TABLE))
		return slice_has_prefix(c->chain, FIREWALL_DOCKER_CHAIN);
	if (!slice_is(c->table, "filter"))
		return 0;
	if (slice_is(c->chain, "INPUT") || slice_is(c->chain, "FORWARD") ||
	    slice_is(c->chain, "DOCKER-USER"))
		return c->is_removal || !c->is_rule;	/* a chain has a new policy */
	return slice_is(c->chain, "ufw-user-input") || slice_has_prefix(c->chain, "IN_");
}

/* Notes what must be repaired after another program has changed rules, as a firewall's reload
 * does. */
static void note_changed_rules(struct worker_kernel *kernel, const struct nft_change *c)
{
	int is_any = !c->table.len, is_firewall = concerns_firewall(c);

	if (is_any || c->chain.len)	/* not for elements: block lists change all the time */
		kernel->plane->rules_change = ++kernel->plane->changes;
	if ((is_any || slice_is(c->table, DATA_PLANE_TABLE)) && kernel->plane->table == TABLE_MADE)
		data_plane_repeat(kernel->plane, NETLINK_RULES);
	if ((is_any || is_firewall) && data_plane_is_needed(kernel->plane))
		kernel_check_firewall(kernel);
	if ((is_any || slice_is(c->table, TUNNEL_TABLE)) && kernel->guard == GUARD_SENT)
		kernel->guard = GUARD_UNKNOWN;
}

void kernel_links(struct worker_kernel *kernel, struct slice messages)
{
	struct netlink_message m;
	struct nft_change change;

	data_plane_links(kernel->plane, messages);
	while (netlink_next(&messages, &m)) {
		if (nft_parse_change(&m, &change) == 0)
			note_changed_rules(kernel, &change);
	}
	if (kernel->plane->has_lost_bridge) {
		kernel->plane->has_lost_bridge = 0;
		kernel->rebuild_ms = kernel->step->now_ms + ENGINE_NEWS_MS;
		worker_retry_at(kernel->step, kernel->rebuild_ms);
	}
	kernel->plane_due = 1;
}

void kernel_ports(struct worker_kernel *kernel, struct slice status, int whole)
{
	data_plane_ports(kernel->plane, status, whole);
	kernel->plane_due = 1;
}

/* Tells dns whether virtual IPs work. */
static void update_vips(struct worker_kernel *kernel)
{
	int no_vips =
		kernel->plane->is_blocked || kernel->refused[NETLINK_RULES].is_lasting ||
		(kernel->refused[NETLINK_LINKS].is_lasting && !data_plane_is_needed(kernel->plane));

	if (no_vips == kernel->plane->no_vips)
		return;
	data_plane_without_vips(kernel->plane, no_vips);
	port_errors_publish(kernel->ports);
	kernel->plane_due = 1;
}

/* Tells dns which of our tables the kernel has. */
static void update_dns_rules(struct worker_kernel *kernel, int tables)
{
	if (tables == kernel->plane->accepted_tables)
		return;
	data_plane_accepted(kernel->plane, tables);
	port_errors_publish(kernel->ports);
	kernel->plane_due = 1;
}

/* Lets the tasks that await the rules of a drill's seal, or its end, check again. */
static void wake_sealed_tasks(struct worker_kernel *kernel)
{
	if (!seal_rules_are_settled(kernel->plane))
		return;
	for (struct map_entry *e = map_first(&kernel->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->phase == PHASE_READY && t->spec && t->spec->is_sealed)
			task_run(kernel->tasks, t);
	}
}

static void log_kernel_refusal(struct worker_kernel *kernel, const struct event_network_done *ev)
{
	effects_log(kernel->step->fx, LOG_WARNING, "%s: %.*s",
		    ev->family == NETLINK_RULES ? "the kernel refused rules, so lb serves the "
						  "published ports" :
						  "the kernel refused a setting, so a network may "
						  "not reach other nodes",
		    SLICE_ARGS(ev->why));
}

/* The pause grows with the age of the refusal, not with the number of attempts: each change of an
 * interface or of the netmap causes an attempt. */
static void plan_next_attempt(struct worker_kernel *kernel, uint64_t age_ms)
{
	uint64_t pause_ms =
		worker_backoff(kernel->step, 0, RETRY_FIRST_MS + age_ms / 2, RETRY_MAX_MS);
	uint64_t at_ms = kernel->step->now_ms + pause_ms;

	if (!kernel->plane_retry_ms || at_ms < kernel->plane_retry_ms)
		kernel->plane_retry_ms = at_ms;
	worker_retry_at(kernel->step, kernel->plane_retry_ms);
}

/* The kernel has accepted rules. If they lack IPv6, that family gets another attempt. */
static void plan_ipv6_attempt(struct worker_kernel *kernel)
{
	if (!kernel->plane->lacks_ipv6_rules) {
		kernel->ipv6_retry_ms = kernel->ipv6_pause_ms = 0;
	} else if (!kernel->ipv6_retry_ms) {
		kernel->ipv6_pause_ms =
			kernel->ipv6_pause_ms ? 2 * kernel->ipv6_pause_ms : IPV6_RETRY_FIRST_MS;
		if (kernel->ipv6_pause_ms > IPV6_RETRY_MAX_MS)
			kernel->ipv6_pause_ms = IPV6_RETRY_MAX_MS;
		kernel->ipv6_retry_ms = kernel->step->now_ms + kernel->ipv6_pause_ms;
		worker_retry_at(kernel->step, kernel->ipv6_retry_ms);
	}
}

static enum problem_kind problem_of_family(int family)
{
	return family == NETLINK_RULES ? PROBLEM_NFTABLES : PROBLEM_VXLAN;
}

static void note_refusal(struct worker_kernel *kernel, const struct event_network_done *ev)
{
	struct kernel_refusal *r = &kernel->refused[ev->family];

	if (!r->is_open)
		*r = (struct kernel_refusal){ .is_open = 1, .since_ms = kernel->step->now_ms };
	if (!r->is_lasting &&
	    (ev->family == NETLINK_RULES || kernel->step->now_ms - r->since_ms >= LINK_NEWS_MS)) {
		r->is_lasting = 1;
		log_kernel_refusal(kernel, ev);
	}
	if (r->is_lasting &&
	    !problems_find(&kernel->step->problems, problem_of_family(ev->family), NULL))
		problems_set(&kernel->step->problems, problem_of_family(ev->family),
			     arena_str(kernel->step->arena, ev->why), NULL);
	update_vips(kernel);
	data_plane_repeat(kernel->plane, (enum netlink_family)ev->family);
	plan_next_attempt(kernel, kernel->step->now_ms - r->since_ms);
}

/* Only a kernel without nftables refuses the removal, and has nothing to remove. */
static void note_guard_answer(struct worker_kernel *kernel, const struct event_network_done *ev)
{
	if (kernel->guard == GUARD_REMOVED)
		return;
	data_plane_guarded(kernel->plane, !ev->why.len);
	if (ev->why.len) {
		kernel->guard = GUARD_UNKNOWN;
		note_refusal(kernel, ev);
	} else {
		kernel->plane_due = 1;
	}
}

void kernel_answered(struct worker_kernel *kernel, const struct event_network_done *ev)
{
	struct kernel_refusal *r = &kernel->refused[ev->family];

	if (ev->is_guard) {
		note_guard_answer(kernel, ev);
		return;
	}
	if (ev->family == NETLINK_RULES && ev->why.len &&
	    data_plane_retry_without_ipv6(kernel->plane)) {
		kernel->plane_due = 1;
		return;
	}
	if (ev->family == NETLINK_RULES)
		update_dns_rules(kernel, ev->why.len || kernel->plane->table != TABLE_MADE ? 0 :
				 kernel->plane->tables);
	if (ev->why.len) {
		note_refusal(kernel, ev);
		return;
	}
	wake_sealed_tasks(kernel);
	if (r->is_lasting)
		effects_log(kernel->step->fx, LOG_INFO, "the kernel accepts our %s again",
			    ev->family == NETLINK_RULES ? "rules" : "settings");
	*r = (struct kernel_refusal){ 0 };
	if (ev->family == NETLINK_RULES)
		plan_ipv6_attempt(kernel);
	problems_clear(&kernel->step->problems, problem_of_family(ev->family), NULL);
	update_vips(kernel);
}

void kernel_retry(struct worker_kernel *kernel)
{
	if (kernel_is_rebuild_due(kernel))
		kernel->plane_due = 1;
	else if (kernel->rebuild_ms)
		worker_retry_at(kernel->step, kernel->rebuild_ms);
	if (kernel->firewall_retry_ms && kernel->step->now_ms >= kernel->firewall_retry_ms)
		kernel_check_firewall(kernel);
	else if (kernel->firewall_retry_ms)
		worker_retry_at(kernel->step, kernel->firewall_retry_ms);
	if (kernel->plane_retry_ms && kernel->step->now_ms >= kernel->plane_retry_ms)
		kernel->plane_due = 1;
	else if (kernel->plane_retry_ms)
		worker_retry_at(kernel->step, kernel->plane_retry_ms);
	if (kernel->ipv6_retry_ms && kernel->step->now_ms >= kernel->ipv6_retry_ms) {
		kernel->ipv6_retry_ms = 0;
		kernel->plane->lacks_ipv6_rules = 0;
		kernel->plane_due = 1;
	} else if (kernel->ipv6_retry_ms) {
		worker_retry_at(kernel->step, kernel->ipv6_retry_ms);
	}
}

static void send_to_kernel(struct worker_kernel *kernel, enum netlink_family family,
			   const struct buf *messages)
{
	if (messages->len)
		effects_add(kernel->step->fx, EFFECT_NETWORK)->network = (struct effect_network){
			(int)family, arena_copy(kernel->step->arena, buf_slice(messages)), 0 };
}

void kernel_add_ingress(struct worker_kernel *kernel, const char *network_id)
{
	struct buf messages;

	buf_init(&messages, MESSAGES_MAX);
	data_plane_add_ingress(kernel->plane, network_id, &messages);
	send_to_kernel(kernel, NETLINK_LINKS, &messages);
	buf_done(&messages);
}

void kernel_drop_bridge(struct worker_kernel *kernel, const char *network_id)
{
	struct buf messages;

	buf_init(&messages, MESSAGES_MAX);
	data_plane_drop_bridge(kernel->plane, network_id, &messages);
	send_to_kernel(kernel, NETLINK_LINKS, &messages);
	buf_done(&messages);
}

void kernel_check_firewall(struct worker_kernel *kernel)
{
	kernel->firewall = FIREWALL_UNKNOWN;
	kernel->firewall_retry_ms = 0;
	kernel->firewall_again = kernel->firewall_asked != FIREWALL_UNKNOWN;
	kernel->plane_due = 1;
}

void kernel_firewall(struct worker_kernel *kernel, const struct event_firewall *ev)
{
	const int is_opening = kernel->firewall_asked == FIREWALL_OPEN ||
			       kernel->firewall_asked == FIREWALL_OPEN_IPV6;
	struct slice why = ev->why;

	if (ev->is_about_engine) {
		data_plane_spared(kernel->plane, ev->spared, ev->forwards_ipv6);
		kernel->plane_due = 1;
		return;
	}
	if (ev->has_changed) {
		kernel->plane->rules_change = ++kernel->plane->changes;
		if (data_plane_is_needed(kernel->plane))
			kernel_check_firewall(kernel);
		return;
	}
	buf_done(&kernel->firewall_rules);
	buf_add_slice(&kernel->firewall_rules, ev->rules);
	kernel->plane->ports_due = 1;
	if (why.len && is_opening && !kernel->firewall_tries)
		effects_log(kernel->step->fx, LOG_WARNING,
			    "cannot open the host's firewall for the swarm's "
			    "networks: %.*s",
			    SLICE_ARGS(why));
	data_plane_blocked(kernel->plane, is_opening && why.len);
	if (kernel->plane->is_blocked) {
		kernel->firewall_retry_ms = kernel->step->now_ms +
					    worker_backoff(kernel->step, kernel->firewall_tries++,
							   RETRY_FIRST_MS, RETRY_MAX_MS);
		worker_retry_at(kernel->step, kernel->firewall_retry_ms);
	} else {
		kernel->firewall_tries = 0;
	}
	kernel->firewall = kernel->firewall_again ? FIREWALL_UNKNOWN : kernel->firewall_asked;
	kernel->firewall_asked = FIREWALL_UNKNOWN;
	kernel->firewall_again = 0;
	update_vips(kernel);
	kernel->plane_due = 1;
}

/* A node without networks of the swarm leaves the firewall alone. */
static void run_firewall(struct worker_kernel *kernel)
{
	enum firewall wanted = data_plane_is_needed(kernel->plane) ? FIREWALL_OPEN : FIREWALL_SHUT;

	if (kernel->engine_needs_forwarding ?
		    data_plane_has_ipv6_network(kernel->plane, 0) :
		    wanted == FIREWALL_OPEN && data_plane_has_ipv6_network(kernel->plane, 1))
		wanted = FIREWALL_OPEN_IPV6;
	if (kernel->firewall_asked != FIREWALL_UNKNOWN || kernel->firewall == wanted ||
	    (wanted == FIREWALL_SHUT && kernel->firewall == FIREWALL_UNKNOWN &&
	     !kernel->session->leaving))
		return;
	kernel->firewall_asked = wanted;
	effects_add(kernel->step->fx, EFFECT_FIREWALL)->firewall.families =
		wanted == FIREWALL_SHUT ? 0 : wanted == FIREWALL_OPEN ? 1 : IP_FAMILIES;
}

void kernel_silent(struct worker_kernel *kernel, struct slice peers)
{
	if (peers.len)
		effects_log(kernel->step->fx, LOG_WARNING,
			    "a node does not answer in the swarm's networks: it is down, or a UDP "
			    "port is closed between the hosts; 'swarmbox health' names both");
	data_plane_silent(kernel->plane, peers);
	kernel->plane_due = 1;
}

static void run_probes(struct worker_kernel *kernel)
{
	const struct probe_peer *peers;
	struct effect_probe *x;
	uint32_t count;

	if (!data_plane_peers(kernel->plane, &peers, &count))
		return;
	x = &effects_add(kernel->step->fx, EFFECT_PROBE)->probe;
	x->count = count;
	if (count)
		x->peers = memcpy(arena_array(kernel->step->arena, count, sizeof(*peers)), peers,
				  count * sizeof(*peers));
}

/* An earlier daemon may have left the process, so the first netmap decides in either case. */
static void run_tunnel(struct worker_kernel *kernel)
{
	enum tunnel_state wanted = data_plane_needs_tunnel(kernel->plane) ? TUNNEL_RUNS :
									TUNNEL_STOPPED;

	if (!kernel->plane->known || kernel->tunnel == wanted)
		return;
	kernel->tunnel = wanted;
	effects_add(kernel->step->fx, EFFECT_TUNNEL)->tunnel.is_needed = wanted == TUNNEL_RUNS;
}

static int lacks_guard(const struct worker_kernel *kernel)
{
	return !kernel->plane->is_guarded && data_plane_has_encrypted(kernel->plane);
}

/* Call it after the settings of interfaces: the rules outlast the devices that they guard. */
static void run_guard(struct worker_kernel *kernel)
{
	const enum guard_state wanted =
		data_plane_has_encrypted(kernel->plane) ? GUARD_SENT : GUARD_REMOVED;
	struct buf rules;

	if (!kernel->plane->known || kernel->guard == wanted)
		return;
	kernel->guard = wanted;
	buf_init(&rules, MESSAGES_MAX);
	if (wanted == GUARD_SENT) {
		tunnel_rules_build(&rules);
	} else {
		tunnel_rules_remove(&rules);
		data_plane_guarded(kernel->plane, 0);
	}
	effects_add(kernel->step->fx, EFFECT_NETWORK)->network = (struct effect_network){
		NETLINK_RULES, arena_copy(kernel->step->arena, buf_slice(&rules)), 1 };
	buf_done(&rules);
}

static void forget_connections(struct worker_kernel *kernel, const struct buf *addresses,
			       enum connections_action action)
{
	struct effect_connections *x;
	uint32_t *copy;

	if (!addresses->len)
		return;
	x = &effects_add(kernel->step->fx, EFFECT_CONNECTIONS)->connections;
	x->action = action;
	x->count = (uint32_t)(addresses->len / sizeof(*copy));
	copy = arena_array(kernel->step->arena, x->count, sizeof(*copy));
	x->addresses = memcpy(copy, addresses->data, addresses->len);
}

/* Reports what this host's routes and firewalls mean for the swarm. */
static void review_host(struct worker_kernel *kernel)
{
	if (kernel->plane->routes_due) {
		arena_done(&kernel->routes_arena);
		kernel->routes = data_plane_routes(kernel->plane, &kernel->routes_arena,
						   &kernel->step->problems);
		kernel->interfaces = data_plane_interfaces(kernel->plane, &kernel->routes_arena);
	}
	if (kernel->plane->paths_due)
		kernel->second_address = data_plane_paths(kernel->plane, &kernel->step->problems);
	if (kernel->plane->ports_due)
		data_plane_closed_ports(kernel->plane, buf_slice(&kernel->firewall_rules),
					&kernel->step->problems);
}

int kernel_is_clean(const struct worker_kernel *kernel)
{
	return kernel->firewall == FIREWALL_SHUT && kernel->firewall_asked == FIREWALL_UNKNOWN &&
	       !kernel->plane->has_seal;
}

static void rebuild_bridges(struct worker_kernel *kernel, struct list bridges, struct buf *messages)
{
	kernel->rebuild_ms = 0;
	for (uint32_t i = 0; i < bridges.count; i++) {
		const struct expected_bridge *n = LIST_AT(&bridges, struct expected_bridge, i);

		if (data_plane_rebuild(kernel->plane, n->id, messages))
			effects_log(kernel->step->fx, LOG_WARNING,
				    "network %s: its bridge was removed, and "
				    "is created again",
				    n->name);
	}
}

void kernel_run(struct worker_kernel *kernel, struct list bridges)
{
	struct plane_changes c;

	/* Connections would break in a gap after an earlier daemon's rules for named ports. */
	if (listeners_ask(kernel) && !kernel->has_run)
		return;
	if (kernel->plane->leaving && kernel->plane->has_seal && !kernel->tasks->all.count) {
		kernel->plane->is_vacated = true;
		kernel->plane_due = 1;
	}
	if (!kernel->plane_due)
		return;
	if (!kernel->has_run)
		wake_sealed_tasks(kernel);
	kernel->has_run = kernel->plane->known;
	kernel->plane_due = 0;
	kernel->plane_retry_ms = 0;
	buf_init(&c.links, MESSAGES_MAX);
	buf_init(&c.rules, MESSAGES_MAX);
	buf_init(&c.ended, MESSAGES_MAX);
	buf_init(&c.silent, MESSAGES_MAX);
	data_plane_run(kernel->plane, &c);
	review_host(kernel);
	if (kernel_is_rebuild_due(kernel))
		rebuild_bridges(kernel, bridges, &c.links);
	if (!c.links.len && !kernel->refused[NETLINK_LINKS].is_lasting)
		/* The refused setting is needless now. */
		kernel->refused[NETLINK_LINKS].is_open = 0;
	/* Each run repeats what was refused, as long as it is needed. */
	if (!c.links.len)
		problems_clear(&kernel->step->problems, PROBLEM_VXLAN, NULL);
	if (!c.rules.len && !lacks_guard(kernel))
		problems_clear(&kernel->step->problems, PROBLEM_NFTABLES, NULL);
	send_to_kernel(kernel, NETLINK_LINKS, &c.links);
	send_to_kernel(kernel, NETLINK_RULES, &c.rules);
	run_guard(kernel);
	run_firewall(kernel);
	run_probes(kernel);
	run_tunnel(kernel);
	/* The kernel keeps a connection with its task even if the task is gone. If only the node is
	 * silent, it may come back, so connections that it has answered stay. */
	forget_connections(kernel, &c.ended, CONNECTIONS_REMOVE);
	forget_connections(kernel, &c.silent, CONNECTIONS_REMOVE_UNANSWERED);
	buf_done(&c.links);
	buf_done(&c.rules);
	buf_done(&c.ended);
	buf_done(&c.silent);
}

int kernel_is_rebuild_due(const struct worker_kernel *kernel)
{
	return kernel->rebuild_ms && kernel->step->now_ms >= kernel->rebuild_ms;
}

struct labels kernel_records(const struct worker_kernel *kernel, struct arena *a)
{
	const struct data_plane *d = kernel->plane;
	struct labels all = { arena_array(a, d->records.count + 1, sizeof(struct label)), 0 };

	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		const struct plane_record *r = e->value;

		if (*r->text)
			all.items[all.count++] = (struct label){ r->id, r->text };
	}
	return all;
}

void kernel_done(struct worker_kernel *kernel)
{
	arena_done(&kernel->routes_arena);
	buf_done(&kernel->firewall_rules);
}
