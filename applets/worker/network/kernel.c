/* Sends the kernel the settings for the swarm's networks and ports, which applets/worker/network
 * computes. Implements the kernel part of private.h. */
#include "applets/worker/private.h"
#include <string.h>
#include "net/firewall.h"
#include "net/tunnel_rules.h"
#include "net/nft.h"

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

void kernel_netmap(struct worker *w)
{
	w->plane_due = 1;
}

/* Returns 1 if the change may close the host's firewall for us, or changes what it allows. */
static int concerns_firewall(const struct nft_change *c)
{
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
static void note_changed_rules(struct worker *w, const struct nft_change *c)
{
	int is_any = !c->table.len, is_firewall = concerns_firewall(c);

	if ((is_any || slice_is(c->table, DATA_PLANE_TABLE)) && w->plane.table == TABLE_MADE)
		data_plane_repeat(&w->plane, NETLINK_RULES);
	if ((is_any || is_firewall) && data_plane_is_needed(&w->plane))
		kernel_check_firewall(w);
	w->tunnel_rules_due |= is_any || slice_is(c->table, TUNNEL_TABLE);
}

void kernel_links(struct worker *w, struct slice messages)
{
	struct netlink_message m;
	struct nft_change change;

	data_plane_links(&w->plane, messages);
	while (netlink_next(&messages, &m)) {
		if (nft_parse_change(&m, &change) == 0)
			note_changed_rules(w, &change);
	}
	if (w->plane.has_lost_bridge) {
		w->plane.has_lost_bridge = 0;
		w->rebuild_ms = w->now_ms + ENGINE_NEWS_MS;
		worker_retry_at(w, w->rebuild_ms);
	}
	w->plane_due = 1;
}

void kernel_ports(struct worker *w, struct slice status, int whole)
{
	data_plane_ports(&w->plane, status, whole);
	w->plane_due = 1;
}

/* Tells dns whether virtual IPs work. */
static void update_vips(struct worker *w)
{
	int no_vips = w->plane.is_blocked || w->refused[NETLINK_RULES].is_lasting ||
		      (w->refused[NETLINK_LINKS].is_lasting && !data_plane_is_needed(&w->plane));

	if (no_vips == w->plane.no_vips)
		return;
	data_plane_without_vips(&w->plane, no_vips);
	port_errors_publish(w);
	w->plane_due = 1;
}

/* Tells dns which of our tables the kernel has. */
static void update_dns_rules(struct worker *w, int tables)
{
	if (tables == w->plane.accepted_tables)
		return;
	data_plane_accepted(&w->plane, tables);
	port_errors_publish(w);
	w->plane_due = 1;
}

static void log_kernel_refusal(struct worker *w, const struct event_network_done *ev)
{
	effects_log(w->fx, LOG_WARNING, "%s: %.*s",
		    ev->family == NETLINK_RULES ? "the kernel refused rules, so lb serves the "
						  "published ports"
						: "the kernel refused a setting, so a network may "
						  "not reach other nodes",
		    SLICE_ARGS(ev->why));
}

/* The pause grows with the age of the refusal, not with the number of attempts: each change of an
 * interface or of the netmap causes an attempt. */
static void plan_next_attempt(struct worker *w, uint64_t age_ms)
{
	uint64_t pause_ms = worker_backoff(w, 0, RETRY_FIRST_MS + age_ms / 2, RETRY_MAX_MS);
	uint64_t at_ms = w->now_ms + pause_ms;

	if (!w->plane_retry_ms || at_ms < w->plane_retry_ms)
		w->plane_retry_ms = at_ms;
	worker_retry_at(w, w->plane_retry_ms);
}

/* The kernel has accepted rules. If they lack IPv6, that family gets another attempt. */
static void plan_ipv6_attempt(struct worker *w)
{
	if (!w->plane.lacks_ipv6_rules) {
		w->ipv6_retry_ms = w->ipv6_pause_ms = 0;
	} else if (!w->ipv6_retry_ms) {
		w->ipv6_pause_ms = w->ipv6_pause_ms ? 2 * w->ipv6_pause_ms : IPV6_RETRY_FIRST_MS;
		if (w->ipv6_pause_ms > IPV6_RETRY_MAX_MS)
			w->ipv6_pause_ms = IPV6_RETRY_MAX_MS;
		w->ipv6_retry_ms = w->now_ms + w->ipv6_pause_ms;
		worker_retry_at(w, w->ipv6_retry_ms);
	}
}

static enum problem_kind problem_of_family(int family)
{
	return family == NETLINK_RULES ? PROBLEM_NFTABLES : PROBLEM_VXLAN;
}

void kernel_answered(struct worker *w, const struct event_network_done *ev)
{
	struct kernel_refusal *r = &w->refused[ev->family];

	if (ev->family == NETLINK_RULES && ev->why.len &&
	    data_plane_retry_without_ipv6(&w->plane)) {
		w->plane_due = 1;
		return;
	}
	if (ev->family == NETLINK_RULES)
		update_dns_rules(w, ev->why.len || w->plane.table != TABLE_MADE ? 0 :
				 w->plane.tables);
	if (!ev->why.len) {
		if (r->is_lasting)
			effects_log(w->fx, LOG_INFO, "the kernel accepts our %s again",
				    ev->family == NETLINK_RULES ? "rules" : "settings");
		*r = (struct kernel_refusal){ 0 };
		if (ev->family == NETLINK_RULES)
			plan_ipv6_attempt(w);
		problems_clear(&w->problems, problem_of_family(ev->family), NULL);
		update_vips(w);
		return;
	}
	if (!r->is_open)
		*r = (struct kernel_refusal){ .is_open = 1, .since_ms = w->now_ms };
	if (!r->is_lasting &&
	    (ev->family == NETLINK_RULES || w->now_ms - r->since_ms >= LINK_NEWS_MS)) {
		r->is_lasting = 1;
		log_kernel_refusal(w, ev);
	}
	if (r->is_lasting && !problems_find(&w->problems, problem_of_family(ev->family), NULL))
		problems_set(&w->problems, problem_of_family(ev->family),
			     arena_str(&w->fx->arena, ev->why), NULL);
	update_vips(w);
	data_plane_repeat(&w->plane, (enum netlink_family)ev->family);
	plan_next_attempt(w, w->now_ms - r->since_ms);
}

void kernel_retry(struct worker *w)
{
	if (w->rebuild_ms && w->now_ms >= w->rebuild_ms)
		w->plane_due = 1;
	else if (w->rebuild_ms)
		worker_retry_at(w, w->rebuild_ms);
	if (w->firewall_retry_ms && w->now_ms >= w->firewall_retry_ms)
		kernel_check_firewall(w);
	else if (w->firewall_retry_ms)
		worker_retry_at(w, w->firewall_retry_ms);
	if (w->plane_retry_ms && w->now_ms >= w->plane_retry_ms)
		w->plane_due = 1;
	else if (w->plane_retry_ms)
		worker_retry_at(w, w->plane_retry_ms);
	if (w->ipv6_retry_ms && w->now_ms >= w->ipv6_retry_ms) {
		w->ipv6_retry_ms = 0;
		w->plane.lacks_ipv6_rules = 0;
		w->plane_due = 1;
	} else if (w->ipv6_retry_ms) {
		worker_retry_at(w, w->ipv6_retry_ms);
	}
}

static void send_to_kernel(struct worker *w, enum netlink_family family, const struct buf *messages)
{
	if (messages->len)
		effects_add(w->fx, EFFECT_NETWORK)->network = (struct effect_network){
			(int)family, arena_copy(&w->fx->arena, buf_slice(messages)) };
}

void kernel_add_ingress(struct worker *w, const char *network_id)
{
	struct buf messages;

	buf_init(&messages, MESSAGES_MAX);
	data_plane_add_ingress(&w->plane, network_id, &messages);
	send_to_kernel(w, NETLINK_LINKS, &messages);
	buf_done(&messages);
}

void kernel_drop_bridge(struct worker *w, const char *network_id)
{
	struct buf messages;

	buf_init(&messages, MESSAGES_MAX);
	data_plane_drop_bridge(&w->plane, network_id, &messages);
	send_to_kernel(w, NETLINK_LINKS, &messages);
	buf_done(&messages);
}

void kernel_check_firewall(struct worker *w)
{
	w->firewall = FIREWALL_UNKNOWN;
	w->firewall_retry_ms = 0;
	w->firewall_again = w->firewall_asked != FIREWALL_UNKNOWN;
	w->plane_due = 1;
}

void kernel_firewall(struct worker *w, const struct event_firewall *ev)
{
	const int is_opening = w->firewall_asked == FIREWALL_OPEN ||
			       w->firewall_asked == FIREWALL_OPEN_IPV6;
	struct slice why = ev->why;

	if (ev->has_changed) {
		if (data_plane_is_needed(&w->plane))
			kernel_check_firewall(w);
		return;
	}
	buf_done(&w->firewall_rules);
	buf_add_slice(&w->firewall_rules, ev->rules);
	w->plane.ports_due = 1;
	if (why.len && is_opening && !w->firewall_tries)
		effects_log(w->fx, LOG_WARNING, "cannot open the host's firewall for the swarm's "
			    "networks: %.*s", SLICE_ARGS(why));
	data_plane_blocked(&w->plane, is_opening && why.len);
	if (w->plane.is_blocked) {
		w->firewall_retry_ms = w->now_ms + worker_backoff(w, w->firewall_tries++,
								  RETRY_FIRST_MS, RETRY_MAX_MS);
		worker_retry_at(w, w->firewall_retry_ms);
	} else {
		w->firewall_tries = 0;
	}
	w->firewall = w->firewall_again ? FIREWALL_UNKNOWN : w->firewall_asked;
	w->firewall_asked = FIREWALL_UNKNOWN;
	w->firewall_again = 0;
	update_vips(w);
	w->plane_due = 1;
}

/* A node without networks of the swarm leaves the firewall alone. */
static void run_firewall(struct worker *w)
{
	enum firewall wanted = data_plane_is_needed(&w->plane) ? FIREWALL_OPEN : FIREWALL_SHUT;

	if (wanted == FIREWALL_OPEN && data_plane_has_ipv6_network(&w->plane, 1))
		wanted = FIREWALL_OPEN_IPV6;
	if (w->firewall_asked != FIREWALL_UNKNOWN || w->firewall == wanted ||
	    (wanted == FIREWALL_SHUT && w->firewall == FIREWALL_UNKNOWN && !w->leaving))
		return;
	w->firewall_asked = wanted;
	effects_add(w->fx, EFFECT_FIREWALL)->firewall.families =
		wanted == FIREWALL_SHUT ? 0 : wanted == FIREWALL_OPEN ? 1 : IP_FAMILIES;
}

void kernel_silent(struct worker *w, struct slice peers)
{
	if (peers.len)
		effects_log(w->fx, LOG_WARNING, "a node does not answer in the swarm's networks: "
			    "it is down, or UDP port %u (of encrypted networks: 2377) is closed "
			    "between the hosts; 'swarmbox health' names it",
			    data_plane_port(&w->plane));
	data_plane_silent(&w->plane, peers);
	w->plane_due = 1;
}

static void run_probes(struct worker *w)
{
	const struct probe_peer *peers;
	struct effect_probe *x;
	uint32_t count;

	if (!data_plane_peers(&w->plane, &peers, &count))
		return;
	x = &effects_add(w->fx, EFFECT_PROBE)->probe;
	x->count = count;
	if (count)
		x->peers = memcpy(arena_array(&w->fx->arena, count, sizeof(*peers)), peers,
				  count * sizeof(*peers));
}

/* An earlier daemon may have left the process, so the first netmap decides in either case. */
static void run_tunnel(struct worker *w)
{
	enum tunnel_state wanted = data_plane_needs_tunnel(&w->plane) ? TUNNEL_RUNS :
									TUNNEL_STOPPED;

	if (!w->plane.known || w->tunnel == wanted)
		return;
	w->tunnel = wanted;
	effects_add(w->fx, EFFECT_TUNNEL)->tunnel.is_needed = wanted == TUNNEL_RUNS;
}

/* The tunnel's process has no right to write its rules again. */
static void repair_tunnel_rules(struct worker *w)
{
	struct buf rules;

	buf_init(&rules, MESSAGES_MAX);
	if (w->tunnel_rules_due && w->tunnel == TUNNEL_RUNS)
		tunnel_rules_build(&rules);
	w->tunnel_rules_due = 0;
	send_to_kernel(w, NETLINK_RULES, &rules);
	buf_done(&rules);
}

static void forget_connections(struct worker *w, const struct buf *addresses,
			       enum connections_action action)
{
	struct effect_connections *x;
	uint32_t *copy;

	if (!addresses->len)
		return;
	x = &effects_add(w->fx, EFFECT_CONNECTIONS)->connections;
	x->action = action;
	x->count = (uint32_t)(addresses->len / sizeof(*copy));
	copy = arena_array(&w->fx->arena, x->count, sizeof(*copy));
	x->addresses = memcpy(copy, addresses->data, addresses->len);
}

/* Reports what this host's routes and firewalls mean for the swarm. */
static void review_host(struct worker *w)
{
	if (w->plane.routes_due) {
		arena_done(&w->routes_arena);
		w->routes = data_plane_routes(&w->plane, &w->routes_arena, &w->problems);
		w->interfaces = data_plane_interfaces(&w->plane, &w->routes_arena);
	}
	if (w->plane.paths_due)
		w->second_address = data_plane_paths(&w->plane, &w->problems);
	if (w->plane.ports_due)
		data_plane_closed_ports(&w->plane, buf_slice(&w->firewall_rules), &w->problems);
}

int kernel_is_clean(const struct worker *w)
{
	return w->firewall == FIREWALL_SHUT && w->firewall_asked == FIREWALL_UNKNOWN;
}

void kernel_run(struct worker *w)
{
	struct plane_changes c;

	if (!w->plane_due)
		return;
	w->plane_due = 0;
	w->plane_retry_ms = 0;
	buf_init(&c.links, MESSAGES_MAX);
	buf_init(&c.rules, MESSAGES_MAX);
	buf_init(&c.ended, MESSAGES_MAX);
	buf_init(&c.silent, MESSAGES_MAX);
	repair_tunnel_rules(w);
	data_plane_run(&w->plane, &c);
	review_host(w);
	if (w->rebuild_ms && w->now_ms >= w->rebuild_ms) {
		w->rebuild_ms = 0;
		if (w->engine == ENGINE_UP)	/* an engine that starts creates them itself */
			bridge_rebuild(w, &c.links);
	}
	if (!c.links.len && !w->refused[NETLINK_LINKS].is_lasting)
		w->refused[NETLINK_LINKS].is_open = 0;	/* the refused setting is needless now */
	/* Each run repeats what was refused, as long as it is needed. */
	if (!c.links.len)
		problems_clear(&w->problems, PROBLEM_VXLAN, NULL);
	if (!c.rules.len)
		problems_clear(&w->problems, PROBLEM_NFTABLES, NULL);
	send_to_kernel(w, NETLINK_LINKS, &c.links);
	send_to_kernel(w, NETLINK_RULES, &c.rules);
	run_firewall(w);
	run_probes(w);
	run_tunnel(w);
	/* The kernel keeps a connection with its task even if the task is gone. If only the node is
	 * silent, it may come back, so connections that it has answered stay. */
	forget_connections(w, &c.ended, CONNECTIONS_REMOVE);
	forget_connections(w, &c.silent, CONNECTIONS_REMOVE_UNANSWERED);
	buf_done(&c.links);
	buf_done(&c.rules);
	buf_done(&c.ended);
	buf_done(&c.silent);
}
