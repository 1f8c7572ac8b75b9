/* Implements check_affinity.h. It parses the needs label itself, so that it shares no bug with the
 * product's parser. A set of hosts is a bit mask. */
#include "check_affinity.h"
#include <string.h>
#include "check_tasks.h"
#include "check_volumes.h"
#include "contents.h"
#include "http/url.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"
#include "witness.h"

enum { STEADY_US = 2 * SECOND, REBALANCE_S = 15 };

/* A service with the needs label, which lists its settings that depend on the host. Its neighbours
 * are the services that must run on the same host. */
struct needy {
	struct needy *next;
	const char *id, *name, *project;
	const char *wishes; /* the spec values from which the next members were parsed */
	struct strings shared, data, constraints;
	/* another placement filter, such as a device, which may exclude every node */
	int has_other_filter;
	int is_wanted, needs_host, needs_network, asks_for_copies;
	/* the needs label has a line "host", which ties the service to its host if it has one
	 * replica */
	int has_host_key;
	/* the host that it needs, or NULL if it is not held to one, or has not run with its need */
	const struct host *needed;
	/* the host that it needed before it got replicas, or NULL */
	const struct host *needed_before;
	const struct host *target; /* the target of its project's current move, or NULL */
	/* when a user last changed or removed a neighbour, while one of them was tied to a host */
	uint64_t freed_us;
	uint64_t needed_us; /* when `needed` last changed */
	uint64_t template_us; /* when an update last had to replace its containers */
	int party; /* equal for services that share something, also through others */
	int is_parted, apart_s, split_s;
	int was_held; /* it or a neighbour has needed its host at some time */
	int rebalanced_s; /* after `service rebalance`, counts down while the service runs */
};

struct placed_task {
	struct placed_task *next;
	char id[ID_LEN + 1];
	uint64_t at_us;
};

struct requirements {
	struct needy *services;
	struct placed_task *tasks;
	/* each node's version in the last drain request that overrides the services' ties to that
	 * host */
	uint64_t lift_versions[HOSTS];
	unsigned lifted;
};

static struct needy *first_needy(const struct sim *sim)
{
	return sim->needs ? sim->needs->services : NULL;
}

static struct requirements *needs_of(struct sim *sim)
{
	if (!sim->needs)
		sim->needs = arena_new(&sim->data, sizeof(*sim->needs));
	return sim->needs;
}

static struct needy *find_needy(const struct sim *sim, const char *id)
{
	for (struct needy *n = first_needy(sim); n; n = n->next) {
		if (strcmp(n->id, id) == 0)
			return n;
	}
	return NULL;
}

/* ---- specs ---- */

static void add_wish(struct arena *a, struct needy *n, struct strings *list, struct slice text)
{
	*list = strings_with(a, list, arena_str(a, text));
	n->wishes = arena_printf(a, "%s %.*s", n->wishes, SLICE_ARGS(text));
}

static bool joins_nobody(const struct service_spec *spec, uint64_t replicas)
{
	const struct placement *p = spec->task_template.placement;
	const struct list *ports = spec->endpoint_spec ? &spec->endpoint_spec->ports : NULL;
	int has_host_port = 0;

	for (uint32_t i = 0; ports && i < ports->count; i++)
		has_host_port |=
			LIST_AT(ports, struct port_config, i)->publish_mode == PUBLISH_HOST;
	return !replicas ||
	       (replicas > 1 &&
		(has_host_port || (p && (p->max_replicas || p->preferences.count)))) ||
	       slice_is(slice_of(labels_get(&spec->task_template.container_spec->labels,
					    KEEP_LABEL)),
			"false");
}

static void read_filters(struct arena *a, struct needy *n, const struct task_spec *t)
{
	const struct container_spec *c = t->container_spec;

	for (uint32_t i = 0; t->placement && i < t->placement->constraints.count; i++)
		add_wish(a, n, &n->constraints, slice_of(t->placement->constraints.items[i]));
	n->has_other_filter = t->resources && t->resources->reservations;
	for (uint32_t i = 0; i < c->labels.count; i++)
		n->has_other_filter |= strstr(c->labels.items[i].key, "device") != NULL;
}

static void read_wishes(struct arena *a, struct needy *n, const struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;
	const uint64_t replicas = spec->mode.replicated ? *spec->mode.replicated->replicas :
							  spec->mode.replicated_job != NULL;

	n->wishes = "";
	n->shared = n->data = n->constraints = (struct strings){ 0 };
	n->has_host_key = n->needs_network = 0;
	n->asks_for_copies = labels_get(&spec->labels, COPY_LABEL) != NULL;
	n->is_wanted = spec->mode.replicated && replicas;
	for (struct slice rest = slice_of(labels_get(&spec->labels, NEEDS_LABEL)); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');
		const struct slice kind = slice_cut(&line, '\t');

		n->has_host_key |= slice_is(kind, "host");
		n->needs_network |= slice_is(kind, "network") && replicas;
		if (slice_is(kind, "neighbours") && !joins_nobody(spec, replicas))
			add_wish(a, n, &n->shared, slice_cut(&line, '\t'));
	}
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *source = LIST_AT(&c->mounts, struct mount, i)->source;

		if (source && (*source != '/' || labels_get(&c->labels, FOLDERS_LABEL)))
			add_wish(a, n, &n->data, slice_of(source));
	}
	read_filters(a, n, &spec->task_template);
	n->needs_network &= !n->constraints.count;
	n->needs_host =
		n->needs_network || (n->has_host_key && replicas == 1 && !n->constraints.count);
	n->wishes = arena_printf(a, "%s %d %d", n->wishes, n->needs_host, n->needs_network);
}

static bool lies_within(const char *path, const char *folder)
{
	const size_t n = strlen(folder);

	return strncmp(path, folder, n) == 0 && (!path[n] || (*path == '/' && path[n] == '/'));
}

static bool have_in_common(const struct strings *a, const struct strings *b)
{
	for (uint32_t i = 0; i < a->count; i++) {
		for (uint32_t k = 0; k < b->count; k++) {
			if (lies_within(a->items[i], b->items[k]) ||
			    lies_within(b->items[k], a->items[i]))
				return true;
		}
	}
	return false;
}

static void merge_needy_parties(struct sim *sim, int from, int to)
{
	for (struct needy *n = first_needy(sim); n; n = n->next)
		n->party = n->party == from ? to : n->party;
}

static void form_needy_parties(struct sim *sim)
{
	int count = 0;

	for (struct needy *n = first_needy(sim); n; n = n->next)
		n->party = ++count;
	for (struct needy *a = first_needy(sim); a; a = a->next) {
		for (struct needy *b = first_needy(sim); b; b = b->next) {
			if (have_in_common(&a->shared, &b->shared) ||
			    have_in_common(&a->data, &b->data))
				merge_needy_parties(sim, b->party, a->party);
		}
	}
}

/* ---- hosts ---- */

static unsigned bit_of(const struct host *host)
{
	return host ? 1U << host->number : 0;
}

static bool is_one_host(unsigned hosts)
{
	return hosts && !(hosts & (hosts - 1));
}

static unsigned find_container_hosts(const struct sim *sim, const char *service_id, int with_paused)
{
	unsigned hosts = 0;

	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		for (const struct container *c = host->engine.containers; c && !host->exited;
		     c = c->next) {
			if (c->state == RUNNING && !c->told_us && !strcmp(c->service, service_id) &&
			    (with_paused || !c->is_paused))
				hosts |= bit_of(host);
		}
	}
	return hosts;
}

unsigned check_affinity_hosts(const struct sim *sim, const char *service_id)
{
	return find_container_hosts(sim, service_id, 1);
}

unsigned check_affinity_neighbour_hosts(const struct sim *sim, const char *service_id)
{
	const struct needy *own = find_needy(sim, service_id);
	unsigned hosts = 0;

	for (struct needy *n = first_needy(sim); n; n = n->next) {
		if (own && n != own && n->party == own->party)
			hosts |= check_affinity_hosts(sim, n->id);
	}
	return hosts;
}

static unsigned find_steady_hosts(const struct sim *sim)
{
	unsigned hosts = 0;

	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (state_node(&sim->checks.shadow, host->node_id) &&
		    !witness_was_troubled(host, STEADY_US))
			hosts |= bit_of(host);
	}
	return hosts;
}

static unsigned find_open_hosts(const struct sim *sim)
{
	unsigned hosts = 0;

	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		const struct node *n = state_node(&sim->checks.shadow, host->node_id);

		if (n && n->status.state == NODE_READY &&
		    n->spec.availability == AVAILABILITY_ACTIVE)
			hosts |= bit_of(host);
	}
	return hosts;
}

/* Returns a bit for each host that the service's constraints surely admit. A constraint on anything
 * but a hostname may exclude any host. */
static unsigned find_admitted_hosts(const struct sim *sim, const struct needy *n)
{
	unsigned hosts = n->has_other_filter ? 0 : ~0U;

	for (uint32_t i = 0; i < n->constraints.count; i++) {
		const char *text = n->constraints.items[i];
		unsigned named = 0;

		if (!slice_has_prefix(slice_of(text), "node.hostname"))
			return 0;
		for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++)
			named |= strcmp(strrchr(text, '=') + 1, host->name) ? 0 : bit_of(host);
		hosts &= strchr(text, '!') ? ~named : named;
	}
	return hosts;
}

/* Returns the hosts that have a task of the service. waiting: the bits to add for a task without a
 * node. */
static unsigned find_task_hosts(struct sim *sim, const struct needy *n, unsigned waiting)
{
	unsigned hosts = check_affinity_hosts(sim, n->id);
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(&sim->checks.shadow, n->id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t))
			hosts |= t->node_id ? bit_of(check_volumes_host(sim, t->node_id)) : waiting;
	}
	return hosts;
}

/* Returns a bit for each host on which the service has a task or its data, or to which a setting
 * ties it. */
static unsigned find_roots(struct sim *sim, const struct needy *n)
{
	const struct state *state = &sim->checks.shadow;
	const struct service *s = state_service(state, n->id);
	unsigned hosts = bit_of(n->needed) | find_task_hosts(sim, n, 0);

	for (uint32_t i = 0; i < n->data.count; i++) {
		for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++)
			hosts |= contents_find(host, n->data.items[i]) ? bit_of(host) : 0;
	}
	if (s && !hosts && (n->needs_host || (n->data.count && *n->data.items[0] == '/')))
		hosts = bit_of(check_volumes_host(sim, labels_get(&s->spec.labels, ORIGIN_LABEL)));
	return hosts;
}

/* ---- the host that a service needs ---- */

static void set_needed(struct sim *sim, struct needy *n, const struct host *host)
{
	if (host != n->needed)
		sim_trace(sim, "needs: %s needs %s", n->name, host ? host->name : "no host");
	n->needed = host;
	n->needed_us = sim->now_us;
}

static bool may_hold(const struct sim *sim, const struct needy *n, const struct host *host)
{
	return n->needs_host && !n->data.count && !check_affinity_is_lifted(host) &&
	       state_node(&sim->checks.shadow, host->node_id);
}

bool check_affinity_is_lifted(const struct host *host)
{
	return host->sim->needs && (host->sim->needs->lifted & bit_of(host));
}

static void release_needs(struct sim *sim)
{
	for (struct needy *n = first_needy(sim); n; n = n->next) {
		if (n->needed && !n->needs_host && n->has_host_key && !n->needed_before)
			n->needed_before = n->needed;
		if (n->needed_before && check_affinity_is_lifted(n->needed_before))
			n->needed_before = NULL;
		if (n->needed && !may_hold(sim, n, n->needed))
			set_needed(sim, n, NULL);
	}
}

static uint64_t placed_us_of(const struct sim *sim, const char *task_id)
{
	const struct placed_task *t = sim->needs->tasks;

	while (t && strcmp(t->id, task_id) != 0)
		t = t->next;
	return t ? t->at_us : 0;
}

static bool runs_older_template(const struct sim *sim, const struct needy *n,
				const struct host *host)
{
	const struct container *c = host->engine.containers;

	while (c && (c->state != RUNNING || strcmp(c->service, n->id) != 0 ||
		     placed_us_of(sim, c->task) >= n->template_us))
		c = c->next;
	return c != NULL;
}

/* Ties a running service to its present host, if it has just received a setting that depends on the
 * host, or has stayed there through a drain that overrode such settings. */
static void notice_needed_host(struct sim *sim, struct needy *n)
{
	const unsigned hosts = check_affinity_hosts(sim, n->id);

	if (n->needed || !is_one_host(find_task_hosts(sim, n, ~0U)) ||
	    !(hosts & find_steady_hosts(sim) & find_open_hosts(sim)))
		return;
	const struct host *host = &sim->hosts[__builtin_ctz(hosts)];

	if (may_hold(sim, n, host) && !runs_older_template(sim, n, host))
		set_needed(sim, n, host);
}

/* Returns the hosts to which a rebalance may move a service that is tied to another host: those of
 * the services that must share a host with it. */
static unsigned find_gathering_hosts(struct sim *sim, const struct needy *n)
{
	unsigned hosts = 0;

	for (struct needy *other = first_needy(sim); other; other = other->next)
		hosts |= other != n && other->party == n->party ? find_roots(sim, other) : 0;
	return n->rebalanced_s ? hosts : 0;
}

void check_affinity_start(struct host *host, const struct container *c)
{
	struct sim *sim = host->sim;
	struct needy *n = find_needy(sim, c->service);

	if (n && host == n->needed_before && may_hold(sim, n, host)) {
		n->needed_before = NULL;
		set_needed(sim, n, host);
	}
	if (!n || host == n->needed || !state_node(&sim->checks.shadow, host->node_id))
		return;
	if (placed_us_of(sim, c->task) <= n->needed_us || (n->needed && host == n->target) ||
	    (n->needed && (find_gathering_hosts(sim, n) & bit_of(host)))) {
		set_needed(sim, n, NULL);
	} else if (n->needed) {
		check_tasks_trace(sim);
		sim_fail(sim, "%s starts on %s, although it needs %s", n->name, host->name,
			 n->needed->name);
	} else if (may_hold(sim, n, host) && !(check_affinity_hosts(sim, n->id) & ~bit_of(host))) {
		set_needed(sim, n, host);
	}
}

/* ---- neighbours ---- */

static void set_parted(struct sim *sim, int party, int is_parted)
{
	for (struct needy *n = first_needy(sim); n; n = n->next) {
		if (n->party != party || n->is_parted == is_parted)
			continue;
		n->is_parted = is_parted;
		sim_trace(sim, "needs: %s %s run apart", n->name, is_parted ? "may" : "must not");
	}
}

bool check_affinity_is_parted(const struct sim *sim, const char *service_id)
{
	const struct needy *n = find_needy(sim, service_id);

	return n && n->is_parted;
}

const char *check_affinity_whole(const struct sim *sim, const char *service_id)
{
	const struct needy *n = find_needy(sim, service_id);

	return n ? n->project : NULL;
}

bool check_affinity_has_neighbours(const struct sim *sim, const char *service_id)
{
	const struct needy *own = find_needy(sim, service_id), *n = first_needy(sim);

	while (own && n && (n->party != own->party || n == own))
		n = n->next;
	return own && n;
}

int *check_affinity_split_s(struct sim *sim, const char *service_id)
{
	struct needy *n = find_needy(sim, service_id);

	return n ? &n->split_s : NULL;
}

bool check_affinity_was_held(const struct sim *sim, const char *service_id)
{
	const struct needy *n = find_needy(sim, service_id);

	return n && n->was_held;
}

bool check_affinity_was_freed(const struct sim *sim, const struct task *t)
{
	const struct needy *n = find_needy(sim, t->service_id);

	return n && n->freed_us > placed_us_of(sim, t->meta.id);
}

static bool has_copied_data(const struct sim *sim, const struct needy *n)
{
	int is_copied = n->asks_for_copies;

	for (const struct needy *o = first_needy(sim); o && !n->constraints.count; o = o->next)
		is_copied |= o->asks_for_copies && strcmp(o->project, n->project) == 0;
	return n->data.count && is_copied;
}

static bool has_several_copies(const struct sim *sim, int party)
{
	int copies = 0, has_constraint = 0;

	for (const struct needy *n = first_needy(sim); n; n = n->next) {
		if (n->party != party || !has_copied_data(sim, n))
			continue;
		copies++;
		has_constraint |= n->constraints.count > 0;
	}
	return copies > 1 && has_constraint;
}

static void review_party(struct sim *sim, const struct needy *first)
{
	unsigned admitted = ~0U, held = 0, hosts = 0;
	int is_parted = 0, is_whole = 1;

	for (struct needy *n = first_needy(sim); n; n = n->next) {
		if (n->party != first->party)
			continue;
		const unsigned own = check_affinity_hosts(sim, n->id);

		admitted &= find_admitted_hosts(sim, n);
		held |= n->needs_host || n->data.count ? own | bit_of(n->needed) : 0;
		hosts |= own ? find_task_hosts(sim, n, 0) : find_roots(sim, n);
		is_parted |= n->is_parted;
		is_whole &= own || !n->is_wanted;
	}
	if (has_several_copies(sim, first->party) ||
	    (admitted != ~0U && (!(admitted & find_open_hosts(sim)) || (held & ~admitted))))
		is_parted = 1;
	else if (is_whole && is_one_host(hosts) && (hosts & admitted & find_steady_hosts(sim)))
		is_parted = 0;
	set_parted(sim, first->party, is_parted);
}

static void check_together(struct sim *sim, struct needy *n)
{
	const unsigned steady = find_steady_hosts(sim);
	const unsigned own = find_container_hosts(sim, n->id, 0) & steady;
	const struct needy *apart = NULL;

	for (struct needy *other = first_needy(sim); other; other = other->next) {
		const unsigned hosts = find_container_hosts(sim, other->id, 0) & steady;

		if (own && hosts && !is_one_host(own | hosts) &&
		    (other == n ? n->needs_network : have_in_common(&n->shared, &other->shared)))
			apart = other;
	}
	n->apart_s = apart && !n->is_parted ? n->apart_s + 1 : 0;
	if (!apart || n->apart_s <= APART_MAX_S)
		return;
	check_tasks_trace(sim);
	sim_fail(sim, "%s runs apart from %s", n->name, apart == n ? "its replicas" : apart->name);
}

void check_affinity_look(struct sim *sim)
{
	for (struct needy *n = first_needy(sim); n; n = n->next) {
		if (n->rebalanced_s && (check_affinity_hosts(sim, n->id) & find_steady_hosts(sim)))
			n->rebalanced_s--;
		notice_needed_host(sim, n);
		review_party(sim, n);
		check_together(sim, n);
	}
}

/* ---- the operator ---- */

void check_affinity_asked(struct sim *sim, struct slice target)
{
	const struct slice path = slice_cut(&target, '?');
	struct slice lift = { 0 }, version = { 0 };

	for (struct needy *n = first_needy(sim); n; n = n->next) {
		if (slice_is(path, arena_printf(&sim->data, "/services/%s/rebalance", n->name)))
			n->rebalanced_s = REBALANCE_S;
	}
	if (!slice_has_prefix(path, "/nodes/"))
		return;
	(void)http_query_find(target, "liftNeeds", &sim->data, &lift); /* else they stay empty */
	(void)http_query_find(target, "version", &sim->data, &version);
	for (const struct host *host = sim->hosts; lift.len && host < sim->hosts + HOSTS; host++) {
		if (slice_is(path, arena_printf(&sim->data, "/nodes/%s/update", host->node_id)))
			(void)slice_to_u64(version, UINT64_MAX,
					   &needs_of(sim)->lift_versions[host->number]);
	}
}

static void note_needed_node(struct sim *sim, const struct change *change)
{
	const struct host *host = check_volumes_host(sim, change->id);
	const struct node *old = change->old, *n = change->object;

	if (!host || !old)
		return;
	if (n && sim->needs->lift_versions[host->number] == old->meta.version)
		sim->needs->lifted |= bit_of(host);
	else if (!n || n->spec.availability != AVAILABILITY_DRAIN)
		sim->needs->lifted &= ~bit_of(host);
}

static void forget_needy(struct sim *sim, const struct needy *n)
{
	struct needy **link = &sim->needs->services;

	while (*link != n)
		link = &(*link)->next;
	*link = n->next;
}

static void note_changed_neighbour(struct sim *sim, const struct needy *n)
{
	for (struct needy *other = first_needy(sim); other; other = other->next) {
		if (other != n && other->party == n->party && other->was_held)
			other->freed_us = sim->now_us;
	}
}

static void note_needy_service(struct sim *sim, const struct change *change)
{
	const struct service *old = change->old, *s = change->object;
	struct needy *n = find_needy(sim, change->id);
	const char *had = n ? n->wishes : "";
	unsigned roots = 0;
	int is_held = 0;

	if (!s || !labels_get(&s->spec.labels, NEEDS_LABEL) ||
	    !s->spec.task_template.container_spec) {
		if (n) {
			note_changed_neighbour(sim, n);
			forget_needy(sim, n);
		}
		form_needy_parties(sim);
		return;
	}
	if (!n) {
		n = arena_new(&sim->data, sizeof(*n));
		*n = (struct needy){ .next = needs_of(sim)->services,
				     .id = arena_str(&sim->data, slice_of(change->id)),
				     .name = arena_str(&sim->data, slice_of(s->spec.name)) };
		n->project = arena_str(&sim->data,
				       slice_of(labels_get(&s->spec.labels, VOLUME_STACK_LABEL)));
		sim->needs->services = n;
	}
	if (old && !model_equal(&task_spec_table, &old->spec.task_template, &s->spec.task_template))
		n->template_us = sim->now_us;
	read_wishes(&sim->data, n, &s->spec);
	if (strcmp(had, n->wishes) == 0)
		return;
	note_changed_neighbour(sim, n);
	if (!n->needed)
		set_needed(sim, n, NULL);
	release_needs(sim);
	form_needy_parties(sim);
	for (struct needy *other = first_needy(sim); other; other = other->next) {
		roots |= other->party == n->party ? find_roots(sim, other) : 0;
		is_held |= other->party == n->party && other->needs_host;
	}
	for (struct needy *other = first_needy(sim); other; other = other->next)
		other->was_held |= other->party == n->party && is_held;
	if (roots && !is_one_host(roots))
		set_parted(sim, n->party, 1);
}

static bool needs_host_with_stranger(const struct sim *sim, const struct needy *n)
{
	const struct needy *o = first_needy(sim);

	while (o && !(o->party == n->party && o->needed && strcmp(o->project, n->project) != 0))
		o = o->next;
	return o != NULL;
}

/* Follows a project's move, whose target and result `compose move` shows. A move ties the project's
 * host-dependent services to the target. */
static void note_project_move(struct sim *sim, const struct project_record *old,
			      const struct project_record *r)
{
	const struct project_move *before = old ? old->move : NULL;

	if (!r || !r->move ||
	    (before && before->at == r->move->at && before->state == r->move->state))
		return;
	const struct host *to = check_volumes_host(sim, r->move->to);

	for (struct needy *n = first_needy(sim); n; n = n->next) {
		if (strcmp(n->project, r->name) != 0)
			continue;
		if (n->needed && needs_host_with_stranger(sim, n))
			set_parted(sim, n->party, 1);
		n->target = r->move->state == PROJECT_MOVING ? to : NULL;
		if (r->move->state == PROJECT_MOVED && n->needed_before)
			n->needed_before = to;
		if (r->move->state != PROJECT_MOVING && n->needed)
			set_needed(sim, n, r->move->state == PROJECT_MOVED ? to : n->needed);
	}
}

void check_affinity_changed(struct sim *sim, const struct change *change)
{
	if (change->kind == OBJECT_SERVICE)
		note_needy_service(sim, change);
	if (!sim->needs)
		return;
	if (change->kind == OBJECT_PROJECT)
		note_project_move(sim, change->old, change->object);
	if (change->kind == OBJECT_NODE) {
		note_needed_node(sim, change);
		release_needs(sim);
	}
	const struct task *t = change->kind == OBJECT_TASK ? change->object : NULL;

	if (t && t->status.state >= TASK_ASSIGNED &&
	    !(change->old && ((const struct task *)change->old)->status.state >= TASK_ASSIGNED)) {
		struct placed_task *placed = arena_new(&sim->data, sizeof(*placed));

		*placed = (struct placed_task){ .next = sim->needs->tasks, .at_us = sim->now_us };
		memcpy(placed->id, t->meta.id, ID_LEN);
		sim->needs->tasks = placed;
		/* Forget the service's needed host: if the move is undone, the managers cannot know
		 * whether this task has run on the target. */
		struct needy *n = t->replaces ? NULL : find_needy(sim, t->service_id);

		if (n && n->target && n->target == check_volumes_host(sim, t->node_id))
			set_needed(sim, n, NULL);
	}
}
