/* Implements inherited_guards.h. The comparison must find each case in which lb's match_route
 * prefers the heir. It does not read further conditions, so a route may inherit more than it
 * needs. */
#include "applets/lib/routes/inherited_guards.h"
#include "applets/lib/routes/guest_route.h"

enum { INHERITED_TEXT_MAX = 2 * LABELLED_TEXT_MAX, HTTP_PORT = 80, HTTPS_PORT = 443 };

/* How a route's host or path relates to those of another route. */
enum fit { FIT_APART, FIT_WIDER, FIT_EQUAL, FIT_NARROWER };

/* Of a route's list of hosts or paths. */
struct fits {
	enum fit best, worst;
};

struct own_route {
	uint32_t index; /* in the list of texts */
	struct lb_route *own;
	struct lb_route *route; /* with what it inherits; NULL: it is closed */
	bool is_first, is_settled;
	uint64_t owners; /* bits of their places in the family */
	uint64_t lineage; /* likewise the route itself, its owners, and theirs */
};

struct own_routes {
	const struct label_join *j;
	struct own_route items[LABELLED_ROUTES_MAX];
	uint32_t count;
};

_Static_assert(LABELLED_ROUTES_MAX <= 64, "a route has a bit in `owners`");

/* ---- two routes ---- */

static enum fit compare_ranks(size_t own, size_t other)
{
	if (own == other)
		return FIT_EQUAL;
	return own > other ? FIT_NARROWER : FIT_WIDER;
}

static void add_item_fit(struct fits *all, enum fit fit)
{
	all->best = fit > all->best ? fit : all->best;
	all->worst = fit < all->worst ? fit : all->worst;
}

/* Returns "" for the only item of a route without hosts. */
static const char *host_at_index(const struct lb_settings *s, uint32_t i)
{
	return s->host.count ? s->host.items[i] : "";
}

static size_t rank_of_host(const char *host)
{
	if (!*host)
		return 0;
	return *host == '*' ? 1 : 2;
}

static bool is_host_within(const char *inner, const char *outer)
{
	if (*outer == '*')
		return strcmp(inner + strcspn(inner, "."), outer + 1) == 0;
	return !*outer || strcmp(inner, outer) == 0;
}

static struct fits compare_hosts(const struct lb_settings *own, const struct lb_settings *other)
{
	struct fits all = { FIT_APART, FIT_NARROWER };

	for (uint32_t i = 0; i < own->host.count + !own->host.count; i++) {
		struct fits one = { FIT_APART, FIT_APART };

		for (uint32_t k = 0; k < other->host.count + !other->host.count; k++) {
			const char *a = host_at_index(own, i), *b = host_at_index(other, k);

			if (is_host_within(a, b) || is_host_within(b, a))
				add_item_fit(&one, compare_ranks(rank_of_host(a), rank_of_host(b)));
		}
		add_item_fit(&all, one.best);
	}
	return all;
}

/* A route without paths has one item, too. */
static uint32_t count_path_items(const struct lb_settings *s)
{
	const uint32_t count = s->path.count + s->exact_path.count;

	return count ? count : 1;
}

/* Returns settings with only that path. */
static struct lb_settings path_at_index(const struct lb_settings *s, uint32_t i)
{
	struct lb_settings one = { 0 };

	if (i < s->path.count)
		one.path = (struct strings){ &s->path.items[i], 1 };
	else if (s->exact_path.count)
		one.exact_path = (struct strings){ &s->exact_path.items[i - s->path.count], 1 };
	return one;
}

/* As in lb, the length decides, and an exact path comes before a prefix of its length. */
static size_t rank_of_path(const struct lb_settings *one)
{
	if (one->exact_path.count)
		return 2 * strlen(one->exact_path.items[0]) + 1;
	if (!one->path.count)
		return 0;
	const size_t len = strlen(one->path.items[0]);

	return 2 * (len - (strchr("*/", one->path.items[0][len - 1]) != NULL));
}

static struct fits compare_paths(const struct lb_settings *own, const struct lb_settings *other)
{
	struct fits all = { FIT_APART, FIT_NARROWER };

	for (uint32_t i = 0; i < count_path_items(own); i++) {
		const struct lb_settings a = path_at_index(own, i);
		struct fits one = { FIT_APART, FIT_APART };

		for (uint32_t k = 0; k < count_path_items(other); k++) {
			const struct lb_settings b = path_at_index(other, k);

			if (guest_route_has_path_within(&a, &b) ||
			    guest_route_has_path_within(&b, &a))
				add_item_fit(&one,
					     compare_ranks(rank_of_path(&a), rank_of_path(&b)));
		}
		add_item_fit(&all, one.best);
	}
	return all;
}

static uint32_t count_conditions(const struct lb_route *route)
{
	return route->set.header.count + !!route->set.method.count + route->rules.condition_count;
}

static bool has_usual_port(const struct lb_route *route)
{
	for (uint32_t i = 0; i < route->listen_count; i++)
		if (route->listens[i].port == HTTP_PORT || route->listens[i].port == HTTPS_PORT)
			return true;
	return false;
}

/* A route with its own port and no host is like a published port. */
static bool do_ports_meet(const struct own_route *s, const struct own_route *owner)
{
	if (guest_route_shares_port(s->own, owner->own))
		return true;
	if (has_usual_port(s->own) && has_usual_port(owner->own))
		return true;
	return owner->is_first && s->own->set.host.count && owner->own->set.host.count;
}

static bool is_heir_of(const struct own_route *s, const struct own_route *owner)
{
	const struct lb_settings *own = &s->own->set, *other = &owner->own->set;
	const bool have_priorities = own->priority.given && other->priority.given;

	if (s == owner || !do_ports_meet(s, owner))
		return false;
	const enum fit host = compare_hosts(own, other).best, path = compare_paths(own, other).best;

	if (host == FIT_APART || path == FIT_APART)
		return false;
	if (path == FIT_NARROWER || own->passthrough > 0)
		return true;
	if (have_priorities && own->priority.value != other->priority.value)
		return own->priority.value > other->priority.value;
	if (host == FIT_NARROWER)
		return true;
	if (path == FIT_WIDER)
		return false;
	if (owner->is_first)
		return true;
	return host == FIT_EQUAL && count_conditions(s->own) > count_conditions(owner->own);
}

/* Returns true if `outer` would get all requests of `inner`. */
static bool covers_route(const struct lb_route *outer, const struct lb_route *inner)
{
	enum fit least = FIT_EQUAL;

	if (count_conditions(outer) || outer->set.passthrough > 0)
		return false;
	/* "/a*" has the rank of "/a", but takes more. */
	for (uint32_t i = 0; i < inner->set.path.count; i++)
		if (strchr(inner->set.path.items[i], '*'))
			least = FIT_NARROWER;
	return guest_route_shares_port(outer, inner) &&
	       compare_hosts(&inner->set, &outer->set).worst >= FIT_EQUAL &&
	       compare_paths(&inner->set, &outer->set).worst >= least;
}

/* ---- all routes ---- */

static bool has_owner_at(const struct own_route *s, uint32_t i)
{
	return s->owners >> i & 1;
}

static void family_init(struct own_routes *f, const struct label_join *j,
			const struct strings *texts)
{
	*f = (struct own_routes){ .j = j };
	for (uint32_t i = 0; i < texts->count && f->count < LABELLED_ROUTES_MAX; i++) {
		struct lb_route *route = NULL;

		if (!strstr(texts->items[i], "\nmode=http\n"))
			continue;
		if (route_parse(texts->items[i], &route, NULL) < 0)
			continue;
		f->items[f->count++] = (struct own_route){
			.index = i,
			.own = route,
			.route = route,
			.is_first = slice_is(slice_of(j->spec->name), route->set.name),
		};
	}
	for (struct own_route *s = f->items; s < f->items + f->count; s++)
		for (uint32_t i = 0; i < f->count; i++)
			s->owners |= (uint64_t)is_heir_of(s, &f->items[i]) << i;
	for (uint32_t i = 0; i < f->count; i++)
		f->items[i].lineage = f->items[i].owners | (uint64_t)1 << i;
	for (uint32_t i = 0; i < f->count; i++) /* Warshall's transitive closure */
		for (struct own_route *s = f->items; s < f->items + f->count; s++)
			s->lineage |= s->lineage >> i & 1 ? f->items[i].lineage : 0;
}

static void replace_parsed_route(struct own_route *s, struct lb_route *route)
{
	if (s->route != s->own)
		route_free(s->route);
	s->route = route;
}

static void family_done(struct own_routes *f)
{
	for (struct own_route *s = f->items; s < f->items + f->count; s++) {
		replace_parsed_route(s, NULL);
		route_free(s->own);
	}
}

/* ---- empty labels ---- */

static const char *family_of_drop(struct arena *a, const struct label *l)
{
	return guest_route_family_to_drop(a, strrchr(l->key, '.') + 1);
}

int inherited_guards_is_drop(struct arena *a, const struct label *l)
{
	return slice_has_prefix(slice_of(l->key), LABEL_JOIN_FIRST) &&
	       !slice_trim(slice_of(l->value)).len && family_of_drop(a, l);
}

static bool is_label_of(const struct label_join *j, const struct label *l,
			const struct own_route *s)
{
	const struct slice prefix = { l->key, (size_t)(strrchr(l->key, '.') + 1 - l->key) };
	const char *name = label_join_route_name(j->arena, j->spec, arena_str(j->arena, prefix));

	return slice_is(slice_of(name), s->own->set.name);
}

/* Returns true if one of the route's owners has these settings, or one of their owners. */
static bool may_inherit_family(const struct own_routes *f, const struct own_route *s,
			       const char *family)
{
	for (uint32_t i = 0; i < f->count; i++)
		if (s->lineage >> i & 1 && &f->items[i] != s &&
		    guest_route_can_lend(f->j->arena, f->items[i].own, family))
			return true;
	return false;
}

static bool has_guard_to_drop(const struct own_routes *f, const struct label *l)
{
	for (const struct own_route *s = f->items; s < f->items + f->count; s++)
		if (is_label_of(f->j, l, s))
			return may_inherit_family(f, s, family_of_drop(f->j->arena, l));
	return false;
}

int inherited_guards_check_drops(const struct label_join *j, const struct strings *texts,
				 struct errmsg *msg)
{
	struct own_routes f;
	int err = 0;

	if (!j->drops.count)
		return 0;
	family_init(&f, j, texts);
	for (uint32_t i = 0; i < j->drops.count && err == 0; i++)
		if (!has_guard_to_drop(&f, &j->drops.items[i]))
			err = errmsg_set(msg, ERR_INVALID,
					 "label %.120s is empty, but its route inherits no such "
					 "setting to drop: give it a value, or remove it",
					 j->drops.items[i].key);
	family_done(&f);
	return err;
}

/* ---- inheritance ---- */

/* Returns true if a nearer owner stands between the route and the owner at `place`. */
static bool is_owner_hidden(const struct own_routes *f, const struct own_route *s, uint32_t place)
{
	for (uint32_t i = 0; i < f->count; i++) {
		const struct own_route *nearer = &f->items[i];

		if (!has_owner_at(s, i) || !nearer->is_settled || !nearer->route)
			continue;
		if (!has_owner_at(nearer, place) || has_owner_at(&f->items[place], i))
			continue;
		if (covers_route(nearer->own, s->own))
			return true;
	}
	return false;
}

/* Returns the heir's route with the owner's settings, for route_free; NULL if that cannot be. */
static struct lb_route *parse_inherited(struct arena *a, struct inheriting_route *heir,
					const struct lb_route *owner)
{
	const char *text = guest_route_inherit(a, heir, owner);
	struct lb_route *route = NULL;

	if (!text || strlen(text) > INHERITED_TEXT_MAX || route_parse(text, &route, NULL) < 0)
		return NULL;
	return route;
}

static const char *join_setting_names(struct arena *a, const struct strings *names)
{
	const char *all = "";

	for (uint32_t i = 0; i < names->count; i++)
		all = arena_printf(a, "%s%s%s", all, i ? ", " : "", names->items[i]);
	return all;
}

static void inherit_from_owner(const struct label_join *j, struct own_route *s,
			       const struct own_route *owner, struct strings dropped)
{
	struct inheriting_route heir = { .own = s->own, .route = s->route, .dropped = dropped };
	struct lb_route *route = parse_inherited(j->arena, &heir, owner->route);
	const char *name = s->own->set.name, *lender = owner->own->set.name;

	/* An automatic certificate may not fit a route for all hosts, or for a wildcard. */
	if (!route) {
		heir.dropped = strings_with(j->arena, &dropped, "certificate");
		heir.inherited = (struct strings){ 0 };
		route = parse_inherited(j->arena, &heir, owner->route);
	}
	replace_parsed_route(s, route);
	if (!route)
		j->out->unguarded = arena_printf(
			j->arena,
			"route %s is closed, as it cannot inherit the protection of route %s: "
			"give it that setting itself, or set the label empty",
			name, lender);
	else if (heir.inherited.count)
		j->out->inherited = strings_with(
			j->arena, &j->out->inherited,
			arena_printf(j->arena, "route %s inherits %s from route %s", name,
				     join_setting_names(j->arena, &heir.inherited), lender));
}

static void settle_route(const struct own_routes *f, struct own_route *s)
{
	const struct label_join *j = f->j;
	struct strings dropped = { 0 };

	for (const struct label *l = j->drops.items; l < j->drops.items + j->drops.count; l++)
		if (is_label_of(j, l, s))
			dropped = strings_with(j->arena, &dropped, family_of_drop(j->arena, l));
	for (uint32_t i = 0; i < f->count && s->route; i++) {
		struct own_route owner = f->items[i];

		if (!has_owner_at(s, i) || is_owner_hidden(f, s, i))
			continue;
		/* The heir must not open the requests of a closed route. */
		owner.route = owner.route ? owner.route : owner.own;
		inherit_from_owner(j, s, &owner, dropped);
	}
	s->is_settled = true;
}

/* Owners come first, as their lineages are shorter. */
static void settle_all_routes(struct own_routes *f)
{
	for (uint32_t length = 1; length <= f->count; length++)
		for (struct own_route *s = f->items; s < f->items + f->count; s++)
			if ((uint32_t)__builtin_popcountll(s->lineage) == length)
				settle_route(f, s);
}

/* A closed route keeps its requests, which a wider route would serve without its guards. Returns
 * NULL for a route that passes TLS through, and so has no requests. */
static const char *finish_route(struct arena *a, const struct own_route *s)
{
	if (s->route)
		return arena_str(a, slice_of(s->route->text));
	return s->own->set.passthrough > 0 ? NULL : guest_route_close(a, s->own);
}

void inherited_guards_apply(const struct label_join *j)
{
	struct strings *texts = &j->out->texts;
	uint32_t kept = 0;
	struct own_routes f;

	if (texts->count < 2)
		return;
	family_init(&f, j, texts);
	/* Among routes that own each other, a guard may need several rounds. */
	for (uint32_t round = 0; round < f.count; round++) {
		const uint32_t known = j->out->inherited.count;

		settle_all_routes(&f);
		if (j->out->inherited.count == known)
			break;
	}
	for (const struct own_route *s = f.items; s < f.items + f.count; s++)
		texts->items[s->index] = finish_route(j->arena, s);
	family_done(&f);
	for (uint32_t i = 0; i < texts->count; i++)
		if (texts->items[i])
			texts->items[kept++] = texts->items[i];
	texts->count = kept;
}
