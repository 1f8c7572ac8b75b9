/* Implements inheritance.h. A swarm may have thousands of routes, so an index of hosts finds the
 * owners in other services, and only the services that have such owners are rewritten. */
#include "applets/lib/routes/inheritance.h"
#include "applets/lib/routes/guest_route.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/precedence.h"
#include "applets/lib/routes/restrictions.h"
#include "base/map.h"
#include "http/parse.h"

enum { INHERITED_TEXT_MAX = 2 * LABELLED_TEXT_MAX };

struct kin_list {
	struct kin **items;
	uint32_t count;
};

/* A route's working state while inheritance is computed for one scope. Its owners are the routes
 * whose requests it takes, and its mates are the stack's routes with the same conditions. */
struct kin {
	struct inheritance_route *of;
	const struct lb_route *own; /* without what it inherits in this scope */
	/* with what it inherits; NULL if it must refuse all requests */
	const struct lb_route *route;
	const char *dropped; /* the restrictions that it or its mates drop */
	struct kin_list owners, mates;
	uint32_t lineage; /* the number of its owners, of theirs, and so on */
	uint32_t visit; /* the number of the last search that visited it */
	bool is_settled;
};

struct kinship {
	struct arena *arena;
	enum inheritance_scope scope;
	struct kin *all;
	uint32_t count;
	uint32_t visit; /* counts the searches */
	uint32_t gains; /* counts the times that a route has inherited something */
	struct map hosts; /* a host, a wildcard or "" -> struct kin_list */
	struct lb_route **parsed; /* to be freed */
	uint32_t parsed_count;
};

static void add_kin(struct arena *a, struct kin_list *list, struct kin *k)
{
	list->items =
		(struct kin **)arena_grow(a, (void *)list->items, list->count, sizeof(void *));
	list->items[list->count++] = k;
}

/* Returns a route that lasts until the scope is settled; NULL if the text is NULL or invalid. */
static const struct lb_route *parse_kin_text(struct kinship *x, const char *text)
{
	struct lb_route *route = nullptr;

	if (!text || strlen(text) > INHERITED_TEXT_MAX || route_parse(text, &route, nullptr) < 0)
		return nullptr;
	x->parsed = (struct lb_route **)arena_grow(x->arena, (void *)x->parsed, x->parsed_count,
						   sizeof(void *));
	x->parsed[x->parsed_count++] = route;
	return route;
}

/* ---- who inherits from whom ---- */

static bool is_same_service(const struct kin *a, const struct kin *b)
{
	return strcmp(a->of->service, b->of->service) == 0;
}

static bool is_same_stack(const struct kin *a, const struct kin *b)
{
	return strcmp(a->of->stack, b->of->stack) == 0;
}

static bool is_own_http_route(const struct kin *k)
{
	return !k->own->is_router && k->own->set.mode.value == LB_HTTP;
}

static bool takes_requests_of(const struct kin *k, const struct kin *other)
{
	if (k == other)
		return false;
	if (is_same_service(k, other) && is_own_http_route(k) && is_own_http_route(other))
		return precedence_reaches_paths(k->own, other->own, other->of->is_first);
	return precedence_takes_requests(k->of->present, other->of->present);
}

/* Adds another service's route to k->owners if k takes its requests, or to k->mates if both are in
 * one stack and have the same conditions. */
static void relate_to_other(struct kinship *x, struct kin *k, struct kin *other)
{
	const bool is_in_stack = x->scope == INHERITANCE_IN_STACK;
	const struct lb_route *route = k->of->present, *others = other->of->present;

	if (other->visit == x->visit || is_same_service(k, other))
		return;
	other->visit = x->visit;
	if (is_same_stack(k, other) != is_in_stack)
		return;
	/* Routes with the same conditions in one stack share a pool. If they are in different
	 * stacks, neither inherits here: claims.c adapts the later route instead. */
	if (strcmp(route->match, others->match) == 0) {
		if (is_in_stack)
			add_kin(x->arena, &k->mates, other);
		return;
	}
	/* A host belongs to the stack that names it. A route for all hosts gets only the remaining
	 * hosts. */
	if (!is_in_stack && route->set.host.count && precedence_is_for_all_hosts(others))
		return;
	if (takes_requests_of(k, other))
		add_kin(x->arena, &k->owners, other);
}

static void relate_at_host(struct kinship *x, struct kin *k, const char *host)
{
	const struct kin_list *list = map_get(&x->hosts, slice_of(host));

	for (uint32_t i = 0; list && i < list->count; i++)
		relate_to_other(x, k, list->items[i]);
}

static void find_other_owners(struct kinship *x, struct kin *k)
{
	const struct lb_settings *set = &k->of->present->set;

	x->visit++;
	for (uint32_t i = 0; i < set->host.count; i++) {
		const char *host = set->host.items[i];

		relate_at_host(x, k, host);
		relate_at_host(x, k, arena_printf(x->arena, "*%s", host + strcspn(host, ".")));
	}
	relate_at_host(x, k, "");
	/* A route with a priority may also take the requests of routes with a narrower host, so
	 * compare it with all routes that have a priority. */
	for (uint32_t i = 0; set->priority.given && i < x->count; i++)
		if (x->all[i].own->set.priority.given)
			relate_to_other(x, k, &x->all[i]);
}

static void index_by_hosts(struct kinship *x, struct kin *k)
{
	const struct strings *hosts = &k->of->present->set.host;

	for (uint32_t i = 0; i < hosts->count + !hosts->count; i++) {
		const struct slice host = slice_of(hosts->count ? hosts->items[i] : "");
		struct kin_list *list = map_get(&x->hosts, host);

		if (!list) {
			list = arena_new(x->arena, sizeof(*list));
			map_set(&x->hosts, host, list);
		}
		add_kin(x->arena, list, k);
	}
}

static void relate_services(struct kinship *x)
{
	map_init(&x->hosts);
	for (struct kin *k = x->all; k < x->all + x->count; k++)
		index_by_hosts(x, k);
	for (struct kin *k = x->all; k < x->all + x->count; k++)
		if (!k->own->is_router)
			find_other_owners(x, k);
	map_done(&x->hosts);
}

/* Resets a service's routes to what their labels define, because another service's route may be
 * nested between two of them. */
static void open_service(struct kinship *x, struct kin *begin, const struct kin *end)
{
	for (struct kin *k = begin; k < end; k++) {
		const struct lb_route *written = parse_kin_text(x, k->of->written);

		if (k->own->is_router)
			continue;
		k->own = k->route = written ? written : k->own;
		k->is_settled = false;
		k->of->is_rewritten = true;
	}
	for (struct kin *k = begin; k < end && x->scope != INHERITANCE_BETWEEN_STACKS; k++)
		for (struct kin *other = begin; other < end && is_own_http_route(k); other++)
			if (is_own_http_route(other) && takes_requests_of(k, other))
				add_kin(x->arena, &k->owners, other);
}

static void open_related_services(struct kinship *x)
{
	struct kin *const last = x->all + x->count;

	for (struct kin *begin = x->all, *end; begin < last; begin = end) {
		bool is_related = x->scope == INHERITANCE_IN_SERVICE;

		for (end = begin; end < last && is_same_service(begin, end); end++)
			is_related |= end->owners.count || end->mates.count;
		if (is_related && begin->of->may_inherit)
			open_service(x, begin, end);
	}
}

static uint32_t count_lineage(struct kinship *x, struct kin *k, struct kin **queue)
{
	uint32_t count = 0;

	k->visit = ++x->visit;
	queue[count++] = k;
	for (uint32_t next = 0; next < count; next++)
		for (uint32_t i = 0; i < queue[next]->owners.count; i++) {
			struct kin *owner = queue[next]->owners.items[i];

			if (owner->visit != x->visit)
				queue[count++] = owner;
			owner->visit = x->visit;
		}
	return count - 1;
}

/* Returns true if k inherits from `owner` only indirectly, because a narrower route that also
 * covers k takes owner's requests. */
static bool is_owner_hidden(const struct kin *k, const struct kin *owner)
{
	for (uint32_t i = 0; i < k->owners.count; i++) {
		const struct kin *nearer = k->owners.items[i];

		if (!nearer->is_settled || !nearer->route)
			continue;
		if (!takes_requests_of(nearer, owner) || takes_requests_of(owner, nearer))
			continue;
		if (precedence_covers(nearer->own, k->own))
			return true;
	}
	return false;
}

/* ---- what is inherited ---- */

static bool gains_protection(const struct kin *k, const struct lb_route *lender)
{
	for (const struct restriction *r = restrictions_table; r->name; r++)
		if (r->traits & RESTRICTION_PROTECTS && restrictions_is_set(r, &lender->set) &&
		    !restrictions_is_set(r, &k->own->set) &&
		    !http_list_has(slice_of(k->dropped), r->name))
			return true;
	return false;
}

/* Returns which of the lender's settings k inherits, as the value for inheriting_route.only (0:
 * all). TLS and header settings are inherited only by a route of the same service, or of the same
 * stack and host. The exception is a route that inherits protection, because a password needs the
 * TLS settings, and `allow` needs the trusted proxies. */
static unsigned choose_inherited_traits(const struct kin *k, const struct kin *owner,
					const struct lb_route *lender)
{
	if (is_same_service(k, owner) || gains_protection(k, lender))
		return 0;
	if (is_same_stack(k, owner) && precedence_has_same_host(k->own, lender))
		return 0;
	return RESTRICTION_GUARDS;
}

/* Returns the inheriting route with the settings that it gets from `lender`, or NULL if they
 * conflict. */
static const struct lb_route *borrow_settings(struct kinship *x, struct inheriting_route *heir,
					      const struct lb_route *lender, const char *asker)
{
	const char *text = guest_route_inherit(x->arena, heir, lender);

	if (text && !heir->inherited.count)
		return heir->route;
	/* Record the service that has configured forward-auth, because the server's name must be
	 * resolved as for that service. */
	if (text && asker && strings_have(&heir->inherited, "forward-auth"))
		text = arena_printf(x->arena, "%s" ROUTE_ASKER "=%s\n", text, asker);
	return parse_kin_text(x, text);
}

static const char *find_asker(const struct kin *k, const struct kin *owner,
			      const struct lb_route *lender)
{
	if (lender->asker)
		return lender->asker;
	return is_same_service(k, owner) ? nullptr : owner->of->service;
}

static const char *join_setting_names(struct arena *a, const struct strings *names)
{
	const char *all = "";

	for (uint32_t i = 0; i < names->count; i++)
		all = arena_printf(a, "%s%s%s", all, i ? ", " : "", names->items[i]);
	return all;
}

static const char *join_dropped_names(struct arena *a, const char *first, const char *second)
{
	if (!first || !second)
		return first ? first : second;
	return arena_printf(a, "%s,%s", first, second);
}

static void inherit_from_owner(struct kinship *x, struct kin *k, const struct kin *owner)
{
	/* If `owner` refuses all requests, inherit its own settings, so that k does not expose
	 * those requests. */
	const struct lb_route *lender = owner->route ? owner->route : owner->own;
	const char *name = k->own->set.name, *asker = find_asker(k, owner, lender);
	struct inheriting_route heir = { .own = k->own,
					 .route = k->route,
					 .dropped = k->dropped,
					 .only = choose_inherited_traits(k, owner, lender) };

	k->route = borrow_settings(x, &heir, lender, asker);
	/* Try again without the certificate: an automatic one may not fit a route for all hosts, or
	 * for a wildcard. */
	if (!k->route) {
		heir.dropped = join_dropped_names(x->arena, k->dropped, "certificate");
		heir.inherited = (struct strings){};
		k->route = borrow_settings(x, &heir, lender, asker);
	}
	if (!k->route) {
		k->of->closed = arena_printf(
			x->arena,
			"route %s is closed, as it cannot inherit the protection of route %s: "
			"give it that setting itself%s",
			name, lender->set.name,
			is_same_stack(k, owner) ? ", or set the label to \"off\"" : "");
		return;
	}
	x->gains += heir.inherited.count > 0;
	if (heir.inherited.count &&
	    is_same_service(k, owner) == (x->scope == INHERITANCE_IN_SERVICE))
		k->of->inherited = strings_with(
			x->arena, &k->of->inherited,
			arena_printf(x->arena, "route %s inherits %s from route %s", name,
				     join_setting_names(x->arena, &heir.inherited),
				     lender->set.name));
}

/* Gives a route the restrictions of the stack's routes with the same conditions (k->mates), which
 * share its pool of backends. lb gives a pool the protection of any of its routes, but refuses two
 * that differ. So the route needs their protection only if it will also inherit some. */
static void adopt_from_mates(struct kinship *x, struct kin *k)
{
	for (uint32_t i = 0; i < k->mates.count; i++) {
		const struct kin *mate = k->mates.items[i];
		struct inheriting_route heir = { .own = k->own, .route = k->own };

		heir.only = k->owners.count ? RESTRICTION_GUARDS : RESTRICTION_LIMITS;
		const struct lb_route *both =
			borrow_settings(x, &heir, mate->own, find_asker(k, mate, mate->own));

		k->own = k->route = both ? both : k->own;
		k->dropped = join_dropped_names(x->arena, k->dropped, mate->of->dropped);
	}
}

static void settle_kin(struct kinship *x, struct kin *k)
{
	for (uint32_t i = 0; i < k->owners.count && k->route; i++)
		if (!is_owner_hidden(k, k->owners.items[i]))
			inherit_from_owner(x, k, k->owners.items[i]);
	k->is_settled = true;
}

/* Lets all routes in `heirs` inherit, wider routes first. A route's `lineage` is the number of
 * routes from which it inherits, directly or not. */
static void settle_heirs(struct kinship *x, const struct kin_list *heirs)
{
	struct kin **queue = (struct kin **)arena_array(x->arena, x->count, sizeof(void *));
	uint32_t longest = 0;

	for (uint32_t i = 0; i < heirs->count; i++) {
		struct kin *k = heirs->items[i];

		adopt_from_mates(x, k);
		k->lineage = count_lineage(x, k, queue);
		longest = k->lineage > longest ? k->lineage : longest;
	}
	/* If routes inherit from each other, a restriction may need several rounds to reach them
	 * all. */
	for (uint32_t round = 0; round <= longest; round++) {
		const uint32_t known = x->gains;

		for (uint32_t length = 0; length <= longest; length++)
			for (uint32_t i = 0; i < heirs->count; i++)
				if (heirs->items[i]->lineage == length)
					settle_kin(x, heirs->items[i]);
		if (x->gains == known)
			break;
	}
}

/* ---- the results ---- */

static bool has_in_pool(const struct kin *k, const struct restriction *r)
{
	for (uint32_t i = 0; r->traits & RESTRICTION_PROTECTS && i < k->mates.count; i++)
		if (k->mates.items[i]->route &&
		    restrictions_is_set(r, &k->mates.items[i]->route->set))
			return true;
	return restrictions_is_set(r, &k->route->set);
}

static bool lacks_restriction(const struct kin *k, const struct lb_route *lender,
			      const struct restriction *r)
{
	const unsigned traits =
		k->own->set.passthrough > 0 ? RESTRICTION_PROTECTS : RESTRICTION_GUARDS;

	if (!(r->traits & traits) || r->traits & RESTRICTION_OF_PORT)
		return false;
	return restrictions_is_set(r, &lender->set) && !has_in_pool(k, r) &&
	       !http_list_has(slice_of(k->dropped), r->name);
}

static void name_lacking_guards(const struct kinship *x, const struct kin *k)
{
	for (uint32_t i = 0; i < k->owners.count; i++) {
		const struct kin *owner = k->owners.items[i];
		const struct lb_route *lender = owner->route ? owner->route : owner->own;

		if (is_owner_hidden(k, owner))
			continue;
		for (const struct restriction *r = restrictions_table; r->name; r++)
			if (lacks_restriction(k, lender, r))
				k->of->lacking = strings_with(
					x->arena, &k->of->lacking,
					arena_printf(x->arena,
						     "route %s takes requests of route %s without "
						     "its %s",
						     k->own->set.name, lender->set.name, r->name));
	}
}

/* Returns the route's final text. A route that could not inherit its protection answers 403 but
 * still matches its requests, because a wider route would serve them without its access rules.
 * Returns NULL if such a route passes TLS through, and so sees no requests. */
static const char *write_final_text(struct arena *a, const struct kin *k)
{
	if (k->route)
		return arena_str(a, slice_of(k->route->text));
	return k->own->set.passthrough > 0 ? nullptr : guest_route_close(a, k->own);
}

static bool has_anything_to_lend(const struct inheritance_route *routes, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		if (restrictions_has_any(&routes[i].present->set, RESTRICTION_ANY))
			return true;
	return false;
}

void inheritance_settle(struct arena *a, enum inheritance_scope scope,
			struct inheritance_route *routes, uint32_t count)
{
	struct kinship x = { .arena = a, .scope = scope, .count = count };
	struct kin_list heirs = {};

	if (count < 2 || !has_anything_to_lend(routes, count))
		return;
	x.all = arena_array(a, count, sizeof(*x.all));
	for (uint32_t i = 0; i < count; i++)
		x.all[i] = (struct kin){
			.of = &routes[i],
			.own = routes[i].present,
			.route = routes[i].present,
			.dropped =
				scope == INHERITANCE_BETWEEN_STACKS ? nullptr : routes[i].dropped,
			.is_settled = true,
		};
	if (scope != INHERITANCE_IN_SERVICE)
		relate_services(&x);
	open_related_services(&x);
	for (struct kin *k = x.all; k < x.all + count; k++)
		if (k->of->is_rewritten)
			add_kin(a, &heirs, k);
	settle_heirs(&x, &heirs);
	for (const struct kin *k = x.all; k < x.all + count; k++)
		if (k->of->is_rewritten)
			k->of->text = write_final_text(a, k);
		else
			name_lacking_guards(&x, k);
	for (uint32_t i = 0; i < x.parsed_count; i++)
		route_free(x.parsed[i]);
}
