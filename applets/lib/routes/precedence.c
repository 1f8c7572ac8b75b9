/* Implements precedence.h. */
#include "applets/lib/routes/precedence.h"
#include "applets/lib/routes/guest_route.h"

#define ANY_HOST "any.invalid" /* a pattern that matches this is meant for all hosts */

enum { HTTP_PORT = 80, HTTPS_PORT = 443 };

/* How a route's host or path relates to those of another route. */
enum fit { FIT_APART, FIT_WIDER, FIT_EQUAL, FIT_NARROWER };

/* The narrowest and the widest result of comparing each of a route's hosts or paths with another
 * route's. */
struct fits {
	enum fit best, worst;
};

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

/* Returns the route's host with this index. A route without hosts has one item, "". */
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

/* Returns the number of the route's paths. A route without paths counts as having one. */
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

/* Returns the precedence of a single path; the higher one wins. As in lb, the length decides, and
 * an exact path comes before a prefix of its length. */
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

static bool do_ports_meet(const struct lb_route *a, const struct lb_route *b)
{
	return guest_route_shares_port(a, b) || (has_usual_port(a) && has_usual_port(b));
}

static bool do_priorities_decide(const struct lb_settings *a, const struct lb_settings *b)
{
	return a->priority.given && b->priority.given && a->priority.value != b->priority.value;
}

/* Returns true if the wider route matches one of the narrower route's hosts. */
static bool takes_any_host_of(const struct lb_route *wider, const struct lb_route *narrower)
{
	const struct strings *hosts = &narrower->set.host;

	for (uint32_t i = 0; i < hosts->count; i++)
		if (strings_have(&wider->set.host, hosts->items[i]) ||
		    guest_route_takes_host(wider, hosts->items[i]))
			return true;
	return false;
}

static bool do_hosts_meet(const struct lb_route *route, const struct lb_route *other)
{
	if (!route->set.host.count && !other->set.host.count)
		return true;
	return takes_any_host_of(route, other) || takes_any_host_of(other, route);
}

bool precedence_takes_requests(const struct lb_route *route, const struct lb_route *other)
{
	const struct lb_settings *own = &route->set, *set = &other->set;

	if (own->mode.value != LB_HTTP || set->mode.value != LB_HTTP)
		return false;
	if (!do_ports_meet(route, other) || !do_hosts_meet(route, other))
		return false;
	const enum fit host = compare_hosts(own, set).best, path = compare_paths(own, set).best;

	if (path == FIT_APART)
		return false;
	if (do_priorities_decide(own, set))
		return own->priority.value > set->priority.value;
	if (host != FIT_EQUAL)
		return host == FIT_NARROWER;
	/* A route with TLS passthrough wins whatever its path is, because lb forwards the
	 * connection before it can read a path. */
	if (own->passthrough > 0)
		return true;
	if (path != FIT_EQUAL)
		return path == FIT_NARROWER;
	if (count_conditions(route))
		return count_conditions(route) > count_conditions(other);
	/* If all else is equal, lb prefers a route with protection, so either of two such routes
	 * may win. */
	return !count_conditions(other) && route->rules.protection && other->rules.protection;
}

bool precedence_reaches_paths(const struct lb_route *route, const struct lb_route *other,
			      bool is_other_first)
{
	const struct lb_settings *own = &route->set, *set = &other->set;

	/* Routes at different ports are unrelated, unless both name hosts and `other` is the
	 * service's first route. A route with its own port and no host is like a published port. */
	if (!do_ports_meet(route, other) && !(is_other_first && own->host.count && set->host.count))
		return false;
	const enum fit host = compare_hosts(own, set).best, path = compare_paths(own, set).best;

	if (host == FIT_APART || path == FIT_APART)
		return false;
	if (path == FIT_NARROWER || own->passthrough > 0)
		return true;
	if (do_priorities_decide(own, set))
		return own->priority.value > set->priority.value;
	if (host == FIT_NARROWER)
		return true;
	if (path == FIT_WIDER)
		return false;
	if (is_other_first)
		return true;
	return host == FIT_EQUAL && count_conditions(route) > count_conditions(other);
}

bool precedence_covers(const struct lb_route *outer, const struct lb_route *inner)
{
	enum fit least = FIT_EQUAL;

	if (count_conditions(outer) || outer->set.passthrough > 0)
		return false;
	/* Require a strictly narrower path if it has a "*": "/a*" has the rank of "/a", but matches
	 * more. */
	for (uint32_t i = 0; i < inner->set.path.count; i++)
		if (strchr(inner->set.path.items[i], '*'))
			least = FIT_NARROWER;
	return guest_route_shares_port(outer, inner) &&
	       compare_hosts(&inner->set, &outer->set).worst >= FIT_EQUAL &&
	       compare_paths(&inner->set, &outer->set).worst >= least;
}

bool precedence_has_same_host(const struct lb_route *route, const struct lb_route *other)
{
	return compare_hosts(&route->set, &other->set).best == FIT_EQUAL;
}

bool precedence_is_for_all_hosts(const struct lb_route *route)
{
	return guest_route_takes_host(route, ANY_HOST);
}
