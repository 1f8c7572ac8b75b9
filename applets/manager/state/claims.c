/* Implements claims.h. A "name" is a host, a host pattern, or a port and path; a "turn" is the
 * number of the deploy that got it. Routes first lose the names that other stacks own, and only
 * then are adapted as guest routes, because the loss of a host may give a route the same conditions
 * as another. */
#include "applets/manager/state/claims.h"
#include <stdlib.h>
#include "applets/manager/state/claims_inheritance.h"
#include "applets/lib/routes/guest_route.h"
#include "applets/lib/routes/precedence.h"
#include "applets/lib/routes/traefik/labels.h"
#include "applets/lib/routes/traefik/rule.h"
#include "http/parse.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/volume.h"

/* stored instead of a deploy's number while a lost name waits for a deploy */
#define WAITING UINT64_MAX
#define NO_HOST "port " /* begins the claimed name of a route without a host */
/* begins the claimed name of a route that has a pattern instead of a host */
#define PATTERN "host "

/* One route's claim to one name: a host, a host pattern, or a port and path. */
struct claim {
	const char *name;
	uint64_t turn;
	struct claimant *by;
	struct lb_route **route; /* *route is NULL once the route is withdrawn */
	const struct claim *first; /* the first claim to this name */
	int is_lost, is_left; /* is_left: lb leaves the route to Traefik */
	int is_reserved; /* the claim has no route, because of a mistake in the labels */
};

struct settling {
	struct arena *arena;
	const struct traefik_shared *shared;
	const struct route_cache *cache;
	const struct claims_deploy *deploy;
	uint64_t turn; /* the number of the current deploy */
	const char *stack; /* the stack whose names are in `had`; NULL at first */
	struct map had; /* route's name -> the number of the earlier deploy that got it */
	struct map ordering; /* subject of a certificate -> its earliest claim */
	int is_exclusive, is_left;
	struct claim *claims; /* by name, then the earliest first */
	uint32_t count;
};

/* ---- names and turns ---- */

uint64_t claims_next_turn(const struct state *s)
{
	uint64_t last = 0;

	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);

		last = service->claim_turn > last ? service->claim_turn : last;
	}
	return last + 1;
}

static const char *stack_or_else(const struct service *s, const char *otherwise)
{
	const char *stack = labels_get(&s->spec.labels, VOLUME_STACK_LABEL);

	return stack ? stack : otherwise;
}

/* Returns the number of the deploy ("turn") in which the service got this host or port. A name that
 * came without a deploy, through a rollback or a middleware, has the number of the last deploy. */
static uint64_t find_stored_turn(const struct service *s, const char *name)
{
	uint64_t turn;

	return slice_to_u64(slice_of(labels_get(&s->claims, name)), WAITING, &turn) < 0 ?
		       s->claim_turn :
		       turn;
}

static struct strings list_route_names(struct arena *a, const struct lb_route *route)
{
	const struct lb_settings *s = &route->set;
	const struct strings *paths = s->path.count ? &s->path : &s->exact_path;
	struct strings names = { 0 };
	const char *patterns = "";

	if (s->host.count)
		return s->host;
	for (uint32_t i = 0; i < s->when.count; i++)
		if (slice_has_prefix(slice_of(s->when.items[i]), PATTERN) &&
		    !precedence_is_for_all_hosts(route))
			return strings_with(a, &names, s->when.items[i]);
	for (uint32_t i = 0; i < s->when.count; i++)
		if (slice_has_prefix(slice_of(s->when.items[i]), PATTERN) ||
		    slice_has_prefix(slice_of(s->when.items[i]), "path "))
			patterns = arena_printf(a, "%.500s %.500s", patterns, s->when.items[i]);
	for (uint32_t i = 0; i < paths->count + !paths->count; i++) {
		struct slice path = slice_of(paths->count ? paths->items[i] : "");

		while (path.len && strchr("/*", path.data[path.len - 1]))
			path.len--;
		for (const struct lb_listen *l = route->listens;
		     l < route->listens + route->listen_count; l++) {
			names.items = arena_grow(a, (void *)names.items, names.count,
						 sizeof(*names.items));
			names.items[names.count++] = arena_printf(a, NO_HOST "%u%s%.*s%s", l->port,
								  l->kind == LB_UDP ? "/udp" : "",
								  SLICE_ARGS(path), patterns);
		}
	}
	return names;
}

static void note_former_name(struct settling *x, const struct service *s, const char *name)
{
	const uint64_t *known = map_get(&x->had, slice_of(name));
	uint64_t *turn = arena_new(x->arena, sizeof(*turn));

	*turn = find_stored_turn(s, name);
	if (*turn < (known ? *known : WAITING))
		map_set(&x->had, slice_of(name), turn);
}

static void note_former_names(struct settling *x, const struct service *s)
{
	const struct labelled routes = route_cache_served(x->cache, x->arena, s, x->deploy->shared);
	struct lb_route *route;

	for (uint32_t i = 0; routes.refusal.text[0] && i < s->claims.count; i++)
		note_former_name(x, s, s->claims.items[i].key);
	for (uint32_t i = 0; i < routes.texts.count; i++) {
		if (route_cache_parse(x->cache, s->meta.id, routes.texts.items[i], &route) < 0)
			break;
		struct strings names = list_route_names(x->arena, route);

		for (uint32_t k = 0; k < names.count; k++)
			note_former_name(x, s, names.items[k]);
		route_free(route);
	}
}

/* Notes the hosts and ports that the stack's routes claimed before the deploy. The stack "" means
 * the services outside stacks, which the index lists one by one. */
static void note_stack_names(struct settling *x, const char *stack)
{
	const struct state *before = x->deploy->before;
	struct stacks_cursor it;

	for (const struct service *s = *stack ? stacks_first(&before->stacks, stack, &it) : NULL; s;
	     s = stacks_next(&it))
		if (stack_or_else(s, NULL))
			note_former_names(x, s);
	for (struct map_entry *e = *stack ? NULL : state_first_routed(before); e; e = map_next(e))
		if (!*stack_or_else(state_entry(e), ""))
			note_former_names(x, state_entry(e));
}

/* Returns the number of the deploy from which a deployed service's claim to this host or port
 * dates. It inherits the claims of its whole stack, because a host may move between the stack's
 * services. */
static uint64_t find_deployed_turn(struct settling *x, const struct service *s, const char *name)
{
	const char *stack = stack_or_else(s, "");

	if (!x->stack || strcmp(x->stack, stack) != 0) {
		x->stack = stack;
		map_done(&x->had);
		note_stack_names(x, stack);
	}
	const uint64_t *turn = map_get(&x->had, slice_of(name));

	return turn && find_stored_turn(s, name) != WAITING ? *turn : x->turn;
}

static bool is_from_traefik(const struct lb_route *route)
{
	return strstr(route->set.name, LABELLED_TRAEFIK) != NULL;
}

int claims_parse_route(const struct claimant *by, const char *text, struct lb_route **route)
{
	return route_cache_parse(by->cache, by->id, text, route);
}

static void add_one_claim(struct settling *x, struct claim c)
{
	x->claims = arena_grow(x->arena, x->claims, x->count, sizeof(c));
	x->claims[x->count++] = c;
}

static void add_service_claims(struct settling *x, struct claimant *by)
{
	const struct service *s = by->service;
	uint32_t first = x->count;

	by->is_deployed = x->deploy && s->claim_turn == x->turn;
	by->cache = x->cache;
	by->routes = route_cache_served(x->cache, x->arena, s, x->shared);
	by->parsed = arena_array(x->arena, by->routes.texts.count + 1, sizeof(void *));
	for (uint32_t i = 0; i < by->routes.texts.count; i++) {
		if (claims_parse_route(by, by->routes.texts.items[i], &by->parsed[i]) < 0)
			continue;
		struct strings names = list_route_names(x->arena, by->parsed[i]);

		for (uint32_t k = 0; k < names.count; k++) {
			struct claim c = { .name = arena_str(x->arena, slice_of(names.items[k])),
					   .by = by,
					   .route = &by->parsed[i] };

			c.turn = by->is_deployed ? find_deployed_turn(x, s, c.name) :
						   find_stored_turn(s, c.name);
			c.is_left = x->is_left && is_from_traefik(*c.route);
			add_one_claim(x, c);
		}
	}
	for (uint32_t i = 0; by->routes.refusal.text[0] && i < s->claims.count; i++) {
		struct claim c = { .name = s->claims.items[i].key,
				   .by = by,
				   .is_left = x->is_left };

		c.turn = find_stored_turn(s, c.name);
		c.route = &by->parsed[by->routes.texts.count];
		c.is_reserved = 1;
		for (uint32_t k = first; k < x->count; k++)
			c.is_reserved &= strcmp(x->claims[k].name, c.name) != 0;
		if (c.is_reserved)
			add_one_claim(x, c);
	}
}

static int compare_seniority(const void *left, const void *right)
{
	const struct claim *a = left, *b = right;
	int64_t first = a->by->service->meta.created_at, second = b->by->service->meta.created_at;

	if (a->turn != b->turn)
		return a->turn < b->turn ? -1 : 1;
	if (first != second)
		return first < second ? -1 : 1;
	return a->by == b->by ? (int)(a->route - b->route) : strcmp(a->by->id, b->by->id);
}

static int compare_claims(const void *left, const void *right)
{
	const struct claim *a = left, *b = right;
	int order = strcmp(a->name, b->name);

	return order ? order : compare_seniority(a, b);
}

/* ---- two stacks ---- */

static bool is_named_for_sharing(const struct service *s, const struct service *other)
{
	const struct container_spec *c = s->spec.task_template.container_spec;
	struct slice list = slice_of(settings_of_service(&s->spec).sharing_stacks);

	if (!list.len && c)
		list = slice_of(settings_of_container(c).sharing_stacks);
	return http_list_has(list, "*") ||
	       http_list_has(list, stack_or_else(other, other->spec.name));
}

static bool are_sharing(const struct claim *a, const struct claim *b)
{
	return is_named_for_sharing(a->by->service, b->by->service) ||
	       is_named_for_sharing(b->by->service, a->by->service);
}

static bool are_of_one_stack(const struct claim *a, const struct claim *b)
{
	return strcmp(stack_or_else(a->by->service, ""), stack_or_else(b->by->service, "")) == 0;
}

static bool are_competing(const struct claim *a, const struct claim *b)
{
	return *a->route && *b->route && !a->is_lost && !b->is_lost && !a->is_left && !b->is_left &&
	       !are_of_one_stack(a, b) && guest_route_overlaps(*a->route, *b->route);
}

/* Returns true if c is blocked by the earlier claim `owner`, whose route is missing because of a
 * mistake in its labels. The paths of a missing route are unknown, so it blocks only claims that
 * ask for the host now. */
static bool is_reserved_against(const struct settling *x, const struct claim *c,
				const struct claim *owner)
{
	return owner->is_reserved && owner->turn != WAITING && !owner->is_left && *c->route &&
	       (c->turn == WAITING || (c->by->is_deployed && c->turn == x->turn)) &&
	       !are_of_one_stack(c, owner);
}

static void add_claim_finding(struct settling *x, const struct claim *c, const struct claim *owner,
			      enum claims_weight weight, const char *text)
{
	struct claims_finding **at = &c->by->findings;

	text = arena_printf(x->arena, "service %s %s", c->by->service->spec.name, text);
	for (; *at; at = &(*at)->next)
		if (strcmp((*at)->text, text) == 0)
			return;
	*at = arena_new(x->arena, sizeof(**at));
	**at = (struct claims_finding){ weight, text, c->by->is_deployed || owner->by->is_deployed,
					NULL };
}

static const char *describe_owner(struct settling *x, const struct claim *owner)
{
	const struct service *s = owner->by->service;

	return arena_printf(x->arena, "%.253s, which %s %.80s had first", owner->name,
			    stack_or_else(s, NULL) ? "stack" : "service",
			    stack_or_else(s, s->spec.name));
}

/* Reports that c claims a host which belongs to the earlier claim `owner` and is not shared.
 * Returns true if c's route gets no requests for it. */
static bool judge_intruder(struct settling *x, const struct claim *c, const struct claim *owner)
{
	const struct service *s = owner->by->service;
	bool is_refused = x->is_exclusive && c->turn;

	add_claim_finding(
		x, c, owner, c->turn ? CLAIMS_WARNING : CLAIMS_NOTICE,
		arena_printf(
			x->arena,
			"%s requests for %s: change its route, or add the label " ROUTES_SHARE_LABEL
			"=%.80s",
			is_refused ? "gets no" : "also claims", describe_owner(x, owner),
			stack_or_else(s, s->spec.name)));
	return is_refused;
}

/* Replaces the route by parsing `text`. A NULL or invalid text withdraws the route. */
static void replace_route(struct lb_route **route, const char *text)
{
	route_free(*route);
	if (!text || route_parse(text, route, NULL) < 0)
		*route = NULL;
}

/* What becomes of one service's claims to one host or port. */
enum claims_outcome {
	NAME_KEPT, /* the service keeps the name, alone or shared with another stack */
	NAME_TAKEN_OVER, /* this deploy gets the name, which another stack has stopped using */
	NAME_LOST_TO_OWNER,
	NAME_LOST_UNTIL_DEPLOY, /* the owning stack has stopped using the name, but may come back */
};

/* Classifies a claim with which no earlier claim competes. */
static enum claims_outcome classify_free_name(const struct settling *x, const struct claim *c)
{
	/* Only with the swarm's setting for exclusive hosts does a route wait for another
	 * deploy. */
	if (!x->is_exclusive)
		return NAME_KEPT;
	if (!*c->route)
		return NAME_KEPT;
	/* The stack that had the host may be down only for a moment, and its requests must not go
	 * to another stack. */
	if (c->turn == WAITING)
		return NAME_LOST_UNTIL_DEPLOY;
	/* Traefik decides about its own routes. */
	if (c->is_left)
		return NAME_KEPT;
	/* Only a deploy can take over a host for which the service has been waiting. */
	if (!c->by->is_deployed)
		return NAME_KEPT;
	return find_stored_turn(c->by->service, c->name) == WAITING ? NAME_TAKEN_OVER : NAME_KEPT;
}

/* Decides whether one service's claims to a host (begin to end) succeed. Reports each earlier stack
 * that has the host and does not share it, until one of them refuses the claim. */
static enum claims_outcome classify_service_claims(struct settling *x, const struct claim *begin,
						   const struct claim *end)
{
	bool has_owner = false;

	for (const struct claim *c = begin; c < end; c++)
		for (const struct claim *owner = c->first; owner < begin; owner++) {
			if (!are_competing(c, owner) && !is_reserved_against(x, c, owner))
				continue;
			has_owner = true;
			if (are_sharing(c, owner))
				continue;
			if (judge_intruder(x, c, owner))
				return NAME_LOST_TO_OWNER;
		}
	return has_owner ? NAME_KEPT : classify_free_name(x, begin);
}

/* Stores in the service the number of the deploy from which its claim dates, if the service is
 * being deployed. */
static void store_turn(struct settling *x, const struct claim *c, uint64_t turn)
{
	if (c->by->is_deployed)
		c->by->claims = labels_with(x->arena, &c->by->claims, c->name,
					    arena_printf(x->arena, "%ju", turn));
}

/* Stores that the service keeps this host or port. A route that was withdrawn because of another
 * host gives up its seniority at this one. */
static void keep_name(struct settling *x, const struct claim *c)
{
	const bool is_withdrawn = !*c->route && !c->is_reserved;

	store_turn(x, c, is_withdrawn ? WAITING : c->turn);
}

static void lose_name(struct settling *x, struct claim *begin, const struct claim *end)
{
	store_turn(x, begin, WAITING);
	for (struct claim *c = begin; c < end; c++) {
		c->is_lost = 1;
		if (*c->route)
			replace_route(c->route,
				      guest_route_without_host(x->arena, *c->route, c->name));
	}
}

/* Judges the claims of one service to one host or port. The service keeps all or none: an open
 * route must not get the requests of a protected one. */
static void judge_service_claims(struct settling *x, struct claim *begin, const struct claim *end)
{
	switch (classify_service_claims(x, begin, end)) {
	case NAME_KEPT:
		keep_name(x, begin);
		break;
	case NAME_TAKEN_OVER:
		add_claim_finding(x, begin, begin, CLAIMS_NOTE,
				  arena_printf(x->arena,
					       "takes over %.253s from another stack, "
					       "which cannot take it back by a deploy",
					       begin->name));
		keep_name(x, begin);
		break;
	case NAME_LOST_TO_OWNER:
		lose_name(x, begin, end);
		break;
	case NAME_LOST_UNTIL_DEPLOY:
		add_claim_finding(x, begin, begin, CLAIMS_WARNING,
				  arena_printf(x->arena,
					       "gets no requests for %.253s, which another "
					       "stack had: to take them over, deploy it again",
					       begin->name));
		lose_name(x, begin, end);
		break;
	}
}

static bool is_guest_claim(const struct claim *c, const struct claim *owner)
{
	return are_competing(c, owner) && (c->turn || are_sharing(c, owner));
}

/* Returns a condition that matches the host `name` of an earlier stack, if c's route would take
 * that host's requests without naming it; else NULL. */
static const char *describe_taken_hosts(struct arena *a, const struct claim *c, const char *name)
{
	int is_wildcard = *name == '*';

	if (slice_has_prefix(slice_of(name), NO_HOST) || strings_have(&(*c->route)->set.host, name))
		return NULL;
	if (slice_has_prefix(slice_of(name), PATTERN))
		return precedence_is_for_all_hosts(*c->route) ? name : NULL;
	if (!guest_route_takes_host(*c->route,
				    is_wildcard ? arena_printf(a, "any%s", name + 1) : name))
		return NULL;
	return arena_printf(a, PATTERN "^%s%s$", is_wildcard ? "[^.]*" : "",
			    traefik_rule_quote(a, slice_of(name + is_wildcard)));
}

/* Excludes from a route for many hosts those hosts that it would take from earlier stacks by its
 * priority. Unlike a guest route, it cannot inherit one host's access rules. */
static void spare_named_hosts(struct settling *x, const struct claim *c)
{
	for (const struct claim *owner = x->claims; owner < x->claims + x->count; owner++) {
		if (compare_seniority(owner, c) >= 0 || !are_competing(c, owner) ||
		    !(*owner->route)->set.priority.given ||
		    (*c->route)->set.priority.value <= (*owner->route)->set.priority.value)
			continue;
		const char *hosts = describe_taken_hosts(x->arena, c, owner->name);
		int is_weaker = hosts && is_guest_claim(c, owner) &&
				guest_route_lacks_guards(x->arena, *c->route, *owner->route);

		if (is_weaker)
			add_claim_finding(
				x, c, owner, CLAIMS_WARNING,
				arena_printf(x->arena,
					     "gets no requests for %s: to inherit that host's "
					     "access rules, name it in the route, and share it",
					     describe_owner(x, owner)));
		if (is_weaker || (hosts && !are_sharing(c, owner) && judge_intruder(x, c, owner)))
			replace_route(c->route, arena_printf(x->arena, "%swhen=!%s\n",
							     (*c->route)->text, hosts));
	}
}

/* Notes that a route at another stack's host inherits that stack's access rules, so that the deploy
 * can report it. */
static void note_lent_guards(struct settling *x, const struct claim *c, const struct claim *owner)
{
	const char *text = arena_printf(
		x->arena, "service %s: route %s inherits the protection of %s",
		c->by->service->spec.name, (*c->route)->set.name, describe_owner(x, owner));

	if (!strings_have(&c->by->inherited, text))
		c->by->inherited = strings_with(x->arena, &c->by->inherited, text);
}

static void adapt_to_owner(struct settling *x, const struct claim *c, const struct claim *owner)
{
	const bool lacks_guards = guest_route_lacks_guards(x->arena, *c->route, *owner->route);
	struct strings lost = { 0 };
	const char *text = guest_route_adapt(x->arena, *c->route, *owner->route, &lost),
		   *names = "";
	uint64_t rank = c->turn + (c->turn != WAITING);

	if (text && (*owner->route)->set.forward_auth)
		text = arena_printf(x->arena, "%s" ROUTE_ASKER "=%s\n", text,
				    (*owner->route)->asker ? (*owner->route)->asker :
							     owner->by->id);
	replace_route(c->route,
		      text ? arena_printf(x->arena, "%s" ROUTE_GUEST "=%ju\n", text, rank) : NULL);
	if (!*c->route) {
		for (uint32_t i = 0; i < c->by->routes.texts.count; i++)
			replace_route(&c->by->parsed[i], NULL);
		add_claim_finding(x, c, owner, CLAIMS_WARNING,
				  arena_printf(x->arena,
					       "gets no requests, because its protection or TLS "
					       "settings differ at %s: give both routes the same "
					       "settings",
					       describe_owner(x, owner)));
		return;
	}
	if (lacks_guards)
		note_lent_guards(x, c, owner);
	for (uint32_t i = 0; i < lost.count; i++)
		names = arena_printf(x->arena, "%s%s%s", names, i ? ", " : "", lost.items[i]);
	if (lost.count)
		add_claim_finding(x, c, owner, are_sharing(c, owner) ? CLAIMS_NOTE : CLAIMS_NOTICE,
				  arena_printf(x->arena, "cannot set %s at %s", names,
					       describe_owner(x, owner)));
}

static void adapt_guest_claim(struct settling *x, const struct claim *c)
{
	for (const struct claim *owner = c->first; owner < c; owner++)
		if (is_guest_claim(c, owner) &&
		    strcmp((*c->route)->match, (*owner->route)->match) == 0) {
			adapt_to_owner(x, c, owner);
			return;
		}
	for (const struct claim *owner = c->first; owner < c; owner++)
		if (is_guest_claim(c, owner) && guest_route_may_win(*c->route, *owner->route))
			adapt_to_owner(x, c, owner);
}

/* Makes a later stack's route use the earlier claim's settings for ordering a certificate. Routes
 * with different hosts may share a certificate, such as a wildcard. */
static void adapt_claims_orders(struct settling *x, struct claim *c)
{
	for (uint32_t i = 0; !c->is_left && *c->route && i < (*c->route)->subjects.count; i++) {
		const char *subject = (*c->route)->subjects.items[i], *text = NULL;
		const struct claim *first = map_get(&x->ordering, slice_of(subject));

		if (!first)
			map_set(&x->ordering, slice_of(subject), c);
		else if (c->turn && *first->route && !are_of_one_stack(c, first))
			text = guest_route_adapt_orders(x->arena, *c->route, *first->route);
		if (!text)
			continue;
		const struct claim owner = { .name = subject, .by = first->by };

		add_claim_finding(x, c, first, CLAIMS_NOTICE,
				  arena_printf(x->arena, "cannot set authority or provider for %s",
					       describe_owner(x, &owner)));
		replace_route(c->route, text);
	}
}

static void judge_all_claims(struct settling *x)
{
	struct claim *end = x->claims + x->count, *begin = x->claims;

	qsort(x->claims, x->count, sizeof(*end), compare_claims);
	for (struct claim *c = x->claims; c < end; c++)
		c->first = c > x->claims && strcmp(c->name, c[-1].name) == 0 ? c[-1].first : c;
	for (struct claim *c = begin + 1; c <= end; c++)
		if (c == end || c->first != begin->first || c->by != begin->by) {
			judge_service_claims(x, begin, c);
			begin = c;
		}
	for (const struct claim *c = x->claims; c < end; c++)
		if ((*c->name == '*' || strchr(c->name, ' ')) && *c->route &&
		    (*c->route)->set.priority.given)
			spare_named_hosts(x, c);
	for (const struct claim *c = x->claims; c < end; c++)
		adapt_guest_claim(x, c);
	qsort(x->claims, x->count, sizeof(*end), compare_seniority);
	map_init(&x->ordering);
	for (struct claim *c = x->claims; c < end; c++)
		adapt_claims_orders(x, c);
	map_done(&x->ordering);
}

/* ---- the result ---- */

static void add_claimed_port(struct arena *a, struct claims_ports *ports, struct lb_listen at)
{
	for (uint32_t i = 0; i < ports->count; i++)
		if (route_is_same_socket(ports->items[i], at) &&
		    ip_equal(ports->items[i].address, at.address))
			return;
	ports->items = arena_grow(a, ports->items, ports->count, sizeof(at));
	ports->items[ports->count++] = at;
}

bool claims_has_port(const struct claims_ports *ports, const struct port_config *published)
{
	for (uint32_t i = 0; i < ports->count; i++)
		if (labelled_takes_port(published, &ports->items[i]))
			return true;
	return false;
}

bool claims_is_holding(const struct task *t)
{
	return task_occupies_node(t) || (t->node_id && task_is_active(t));
}

static void finish_claimant(const struct settling *x, struct claims *all, struct claimant *by)
{
	struct strings texts = { 0 };

	for (uint32_t i = 0; i < by->routes.texts.count; i++) {
		struct lb_route *route = by->parsed[i];

		if (!route)
			continue;
		const char *text = arena_str(x->arena, slice_of(route->text));
		int is_served = !x->is_left || !is_from_traefik(route);

		texts = strings_with(x->arena, &texts, text);
		if (is_served)
			by->served = strings_with(x->arena, &by->served, text);
		for (uint32_t k = 0; is_served && k < route->listen_count; k++) {
			add_claimed_port(x->arena, &by->ports, route->listens[k]);
			add_claimed_port(x->arena, &all->ports, route->listens[k]);
			if (by->is_deployed)
				add_claimed_port(x->arena, &all->deployed_ports, route->listens[k]);
		}
		route_free(route);
	}
	by->asked = by->routes.texts;
	by->routes.texts = texts;
	/* copy it, because it points to a label's key in the state, which the result outlives */
	if (by->routes.router_guard)
		by->routes.router_guard = arena_str(x->arena, slice_of(by->routes.router_guard));
}

static void add_claimant(struct arena *a, struct claims *all, const struct service *s)
{
	all->items[all->count++] =
		(struct claimant){ .id = arena_str(a, slice_of(s->meta.id)), .service = s };
}

static int compare_claimants(const void *a, const void *b)
{
	return strcmp(((const struct claimant *)a)->id, ((const struct claimant *)b)->id);
}

const struct claims *claims_settle(struct arena *a, const struct state *s,
				   const struct traefik_shared *shared,
				   const struct route_cache *cache,
				   const struct claims_deploy *deploy)
{
	const struct service *changed = deploy ? deploy->changed : NULL;
	struct settling x = { .arena = a, .shared = shared, .cache = cache, .deploy = deploy };
	struct claims *all = arena_new(a, sizeof(*all));

	all->items = arena_array(a, s->routed.count + 1, sizeof(*all->items));
	for (struct map_entry *e = state_first_routed(s); e; e = map_next(e))
		if (!changed || !slice_is(e->key, changed->meta.id))
			add_claimant(a, all, state_entry(e));
	if (changed && labelled_affects_routes(&changed->spec))
		add_claimant(a, all, changed);
	if (!all->count)
		return all;
	if (changed)
		qsort(all->items, all->count, sizeof(*all->items), compare_claimants);
	x.turn = deploy ? claims_next_turn(deploy->before) : 0;
	x.is_exclusive =
		state_cluster(s) && settings_of_swarm(&state_cluster(s)->spec).has_exclusive_hosts;
	x.is_left = !routing_follows_traefik(s);
	map_init(&x.had);
	for (uint32_t i = 0; i < all->count; i++)
		add_service_claims(&x, &all->items[i]);
	map_done(&x.had);
	claims_inheritance_apply(a, all, INHERITANCE_IN_STACK, x.is_left);
	if (x.count)
		judge_all_claims(&x);
	claims_inheritance_apply(a, all, INHERITANCE_BETWEEN_STACKS, x.is_left);
	for (uint32_t i = 0; i < all->count; i++)
		finish_claimant(&x, all, &all->items[i]);
	return all;
}

const struct claimant *claims_find(const struct claims *all, const char *id)
{
	static const struct claimant none;
	const struct claimant *found = NULL;

	if (all->count)
		found = bsearch(&(struct claimant){ .id = id }, all->items, all->count,
				sizeof(none), compare_claimants);
	return found ? found : &none;
}
