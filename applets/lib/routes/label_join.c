/* Implements label_join.h. A label never replaces or extends an access rule that a route already
 * has: more users or networks would weaken it. */
#include "applets/lib/routes/label_join.h"
#include <strings.h>
#include "applets/lib/routes/restrictions.h"
#include "applets/lib/routes/traefik/labels.h"
#include "applets/lib/routes/traefik/rule.h"
#include "http/parse.h"

#define CHOOSING  "host,path,exact-path,header,method,when,priority,listen,listen-tls,passthrough"
#define ADDING_UP "when,rate-limit,redirect-regex,request-header,response-header"

/* Returns the name of the protection that the setting belongs to, such as "basic-auth" for
 * "basic-auth-realm"; or else the key itself. */
static struct slice family_of_setting(struct slice key)
{
	const struct restriction *r = restrictions_find(key);

	return r && r->traits & RESTRICTION_PROTECTS ? slice_of(r->name) : key;
}

static bool is_guard_setting(struct slice key, struct slice value)
{
	if (restrictions_has_trait(key, RESTRICTION_GUARDS))
		return true;
	return slice_is(key, "when") &&
	       (slice_has_prefix(value, "!") || slice_has_prefix(value, "client"));
}

static bool is_guard_label(const struct label *l)
{
	return is_guard_setting(slice_of(strrchr(l->key, '.') + 1), slice_trim(slice_of(l->value)));
}

/* Returns the setting's name if the label's key is the prefix plus one word, else NULL. */
static const char *setting_in_group(const struct label *l, const char *prefix)
{
	size_t n = strlen(prefix);

	return strncmp(l->key, prefix, n) == 0 && !strchr(l->key + n, '.') ? l->key + n : NULL;
}

/* Counts the labels with this prefix that select requests, such as host and path. */
static uint32_t count_choosing_labels(const struct label_join *j, const char *prefix)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < j->all.count; i++) {
		const char *key = setting_in_group(&j->all.items[i], prefix);

		n += key && http_list_has(SLICE(CHOOSING), key) &&
		     !is_guard_label(&j->all.items[i]);
	}
	return n;
}

const char *label_join_route_name(struct arena *a, const struct service_spec *spec,
				  const char *prefix)
{
	struct slice rest = slice_of(prefix);

	rest = slice_after(rest, slice_has_prefix(rest, LABEL_JOIN_FIRST) ? LABEL_JOIN_FIRST :
									    "swarmbox.");
	return rest.len ? arena_printf(a, "%s.%.*s", spec->name, (int)rest.len - 1, rest.data) :
			  spec->name;
}

bool label_join_is_for_routers(const struct label_join *j, const char *prefix)
{
	return slice_has_prefix(slice_of(prefix), LABEL_JOIN_FIRST) &&
	       traefik_labels_need_ingress(j->spec) && !count_choosing_labels(j, prefix) &&
	       traefik_labels_has(j->spec, arena_printf(j->arena, "traefik.http.routers.%s",
							prefix + strlen(LABEL_JOIN_FIRST)));
}

/* ---- the texts of routes ---- */

/* Returns the first value in a route's text of a setting, or of another setting of the same
 * protection; (NULL, 0) without one. */
static struct slice find_text_setting(const char *text, const char *setting)
{
	for (struct slice rest = slice_of(text); rest.len;) {
		struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');

		if (slice_equal(family_of_setting(key), family_of_setting(slice_of(setting))))
			return value;
	}
	return (struct slice){ 0 };
}

/* Returns true if the setting turns requests away. In a router, that includes a redirect, and a
 * condition on anything but host and path. */
static bool is_router_guard(struct slice key, struct slice value)
{
	if (slice_is(key, "when"))
		return !slice_has_prefix(value, "host ") && !slice_has_prefix(value, "path ");
	return is_guard_setting(key, value) || slice_is(key, "redirect-regex");
}

static bool has_text_guard(const char *text)
{
	for (struct slice rest = slice_of(text); rest.len;) {
		struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');

		if (is_router_guard(key, value))
			return true;
	}
	return false;
}

static bool has_text_protection(const char *text)
{
	for (const struct restriction *r = restrictions_table; r->name; r++)
		if (r->traits & RESTRICTION_PROTECTS && find_text_setting(text, r->name).data)
			return true;
	return false;
}

static bool is_router_text(const char *text)
{
	return !find_text_setting(text, "mode").data;
}

/* Returns the route with only its hosts that are in the list, or only the others; NULL if none is
 * left. */
static const char *keep_text_hosts(struct arena *a, const char *text, const char *hosts,
				   int are_listed)
{
	char *kept = arena_new(a, strlen(text) + 2), *to = kept;

	for (struct slice rest = slice_of(text); rest.len;) {
		struct slice line = slice_cut(&rest, '\n'), value = line;

		if (slice_is(slice_cut(&value, '='), "host") &&
		    http_list_has(slice_of(hosts), arena_str(a, value)) != are_listed)
			continue;
		memcpy(to, line.data, line.len);
		to += line.len;
		*to++ = '\n';
	}
	return find_text_setting(kept, "host").data ? kept : NULL;
}

/* Returns true if the route may compete with routers for requests. A route with its own port and no
 * host does not: it is like a published port. */
static bool may_meet_routers(const struct lb_route *route)
{
	int may = route->set.host.count > 0;

	for (uint32_t i = 0; i < route->listen_count; i++)
		may |= route->listens[i].port == 80 || route->listens[i].port == 443;
	return may && route->set.mode.value == LB_HTTP;
}

/* ---- groups ---- */

static void add_joined_note(const struct label_join *j, const char *text)
{
	if (j->out->own_notes.count < LABELLED_ROUTES_MAX)
		j->out->own_notes = strings_with(j->arena, &j->out->own_notes, text);
}

static void name_unapplied_label(const struct label_join *j, const struct label *l, const char *why)
{
	const char *text = arena_printf(j->arena, "label %.120s %s", l->key, why);

	if (is_guard_label(l) && !j->out->unguarded)
		j->out->unguarded = text;
	else
		add_joined_note(j, text);
}

/* Adds labels with this prefix to a route's text: the access rules if of_guards, or else the other
 * settings. */
static void lend_group(const struct label_join *j, const char *prefix, int of_guards,
		       const char **text)
{
	const char *failure = arena_printf(j->arena, "does not apply to route %s",
					   arena_str(j->arena, find_text_setting(*text, "name")));
	const struct label *last = NULL;
	struct errmsg why = { "" };
	struct lb_route *route = NULL;
	struct buf lent;

	buf_init(&lent, 2 * (size_t)LABELLED_TEXT_MAX);
	buf_add_str(&lent, *text);
	for (uint32_t i = 0; i < j->all.count; i++) {
		const struct label *l = &j->all.items[i];
		const char *key = setting_in_group(l, prefix);

		if (!key || is_guard_label(l) != of_guards ||
		    http_list_has(SLICE("acme-dns,acme-domain"), key) || /* see traefik/router.c */
		    (!is_router_text(*text) && labels_get(&j->read, l->key)))
			continue;
		struct slice own = find_text_setting(*text, key);

		if (own.data && !http_list_has(SLICE(ADDING_UP), key)) {
			/* traefik/router.c writes each certificate on its own line. */
			bool is_listed =
				strcmp(key, "certificate") == 0 &&
				http_list_has(slice_of(l->value), arena_str(j->arena, own));

			if (!slice_is(own, l->value) && !is_listed)
				name_unapplied_label(j, l,
						     arena_printf(j->arena,
								  "%s, which has its own: keep one",
								  failure));
		} else if (strcmp(key, "certificate") != 0) { /* traefik/router.c decides on TLS */
			(void)route_add(&lent, slice_of(key), slice_of(l->value),
					&why); /* an error is recorded in `why` */
			last = l;
		}
	}
	if (last && !why.text[0] && route_parse(buf_str(&lent), &route, &why) == 0)
		*text = arena_str(j->arena, buf_slice(&lent));
	else if (last)
		name_unapplied_label(j, last, arena_printf(j->arena, "%s: %s", failure, why.text));
	route_free(route);
	buf_done(&lent);
}

/* Applies the access rules in the labels with this prefix to a Traefik router, at the hosts that
 * these labels name. A router that also has other hosts becomes two routes. Returns true if the
 * router has one of the named hosts. */
static bool lend_at_hosts(const struct label_join *j, const char *prefix, uint32_t router)
{
	const char *hosts = labels_get(&j->all, arena_printf(j->arena, "%shost", prefix));
	struct strings *texts = &j->out->texts;
	const char *common = keep_text_hosts(j->arena, texts->items[router], hosts, 1);
	const char *others = keep_text_hosts(j->arena, texts->items[router], hosts, 0);
	const char *guarded = common;

	if (!common)
		return false;
	lend_group(j, prefix, 1, &guarded);
	if (guarded == common)
		return true;
	texts->items[router] = others ? others : guarded;
	if (!others)
		return true;
	struct slice name = find_text_setting(guarded, "name");
	const char *end = name.data + name.len - strlen(LABELLED_TRAEFIK);

	*texts = strings_with(j->arena, texts,
			      arena_printf(j->arena, "%.*s.hosts%u%s", (int)(end - guarded),
					   guarded, texts->count, end));
	return true;
}

/* Applies the labels with this prefix to the Traefik routers that they are meant for. Labels that
 * select only hosts also protect the routers for these hosts. Returns 1 if they apply to any
 * router. */
static int lend_to_routers(const struct label_join *j, const char *prefix)
{
	const char *start =
		arena_printf(j->arena, "%s.", label_join_route_name(j->arena, j->spec, prefix));
	int is_for_routers = label_join_is_for_routers(j, prefix), is_taken = 0;

	if (!is_for_routers && count_choosing_labels(j, prefix) != 1)
		return 0;
	for (uint32_t i = 0, count = j->out->texts.count; i < count; i++) {
		const char **text = &j->out->texts.items[i];

		if (!is_router_text(*text))
			continue;
		if (!is_for_routers) {
			is_taken |= lend_at_hosts(j, prefix, i);
			continue;
		}
		if (strncasecmp(find_text_setting(*text, "name").data, start, strlen(start)) != 0)
			continue;
		lend_group(j, prefix, 1, text);
		if (j->is_joined)
			lend_group(j, prefix, 0, text);
		is_taken = 1;
	}
	return is_taken;
}

/* Returns true if the route may match a host of a router that lb refuses. lb does not know the
 * access rules of such a router. */
static bool may_replace_closed_router(const struct label_join *j, const char *text)
{
	struct lb_route *route = NULL;
	bool may = false;

	if (route_parse(text, &route, NULL) < 0)
		return true;
	struct traefik_rule own = { &(struct traefik_match){ .hosts = route->set.host }, 1 }, rule;

	for (uint32_t i = 0; may_meet_routers(route) && service_labels_at(j->spec, i); i++) {
		const struct label *l = service_labels_at(j->spec, i);
		struct errmsg why = { "" };

		if (labelled_key_ends(l->key, ".rule"))
			may |= traefik_rule_parse(j->arena, l->value, 0, &rule, &why) < 0 ||
			       traefik_rule_may_overlap(&own, &rule);
	}
	route_free(route);
	return may;
}

/* Returns true if the route that the labels with this prefix define is served. A route for every
 * host and path is not served beside protected Traefik routers, because it would bypass them. */
static bool judge_own_route(const struct label_join *j, const char *prefix, const char *text,
			    int has_guarded_router)
{
	if (label_join_is_for_routers(j, prefix))
		return !j->is_joined && !has_guarded_router;
	struct slice name = find_text_setting(text, "name"), path = find_text_setting(text, "path");

	if (j->has_closed_routers && may_replace_closed_router(j, text)) {
		add_joined_note(j, arena_printf(j->arena,
						"route %.*s is closed, because lb refuses "
						"Traefik's routers",
						SLICE_ARGS(name)));
		return false;
	}
	if (!has_guarded_router || has_text_protection(text))
		return true;
	if (find_text_setting(text, "host").data || strstr(text, "\nlisten") ||
	    strstr(text, "\npassthrough") || strstr(text, "\nexact-path=") ||
	    strstr(text, "\nwhen=") || (path.len > 1 && !slice_is(path, "/*"))) {
		add_joined_note(j, arena_printf(j->arena,
						"route %.*s has the access rules of Traefik's "
						"routers only at their hosts and paths",
						SLICE_ARGS(name)));
		return true;
	}
	errmsg_set(&j->out->refusal, 0,
		   "route %.*s would bypass the access rules of Traefik's routers: give it a host, "
		   "or an access rule of its own",
		   SLICE_ARGS(name));
	return false;
}

/* Returns true if a router leads to that port of the tasks, without any access rule. */
static bool has_open_router_to(const struct label_join *j, const char *port)
{
	for (uint32_t i = 0; i < j->out->texts.count; i++) {
		const char *text = j->out->texts.items[i];

		if (is_router_text(text) && !has_text_guard(text) &&
		    slice_is(find_text_setting(text, "port"), port))
			return true;
	}
	return false;
}

/* How the swarmbox labels with one prefix (a group) are used. */
enum group_use {
	GROUP_IS_UNUSED,
	GROUP_IS_LENT, /* its settings apply only to Traefik's routers */
	GROUP_HAS_ROUTE,
	GROUP_IS_MISNAMED, /* it has a route for all hosts, but seems meant for another route */
};

/* Returns how the labels with this prefix are used. is_lent: they apply to a Traefik router. */
static enum group_use classify_group(const struct label_join *j, const char *prefix, int has_route,
				     int is_lent)
{
	const char *port = labels_get(&j->all, arena_printf(j->arena, "%sport", prefix));

	if (!has_route)
		return is_lent ? GROUP_IS_LENT : GROUP_IS_UNUSED;
	/* The route is intended if its labels also protect a router, or if there is no other route
	 * that they could be meant for. */
	if (is_lent || j->out->texts.count <= 1)
		return GROUP_HAS_ROUTE;
	/* The route is intended if its labels select requests, for example by host or path. */
	if (count_choosing_labels(j, prefix))
		return GROUP_HAS_ROUTE;
	/* A `port` label also shows that the route is intended, unless an unprotected Traefik
	 * router already leads to that port. */
	return !port || has_open_router_to(j, port) ? GROUP_IS_MISNAMED : GROUP_HAS_ROUTE;
}

static bool differs_in_container(const struct label_join *j, const char *key)
{
	const struct container_spec *c = j->spec->task_template.container_spec;
	const char *outer = labels_get(&j->spec->labels, key);
	const char *inner = c ? labels_get(&c->labels, key) : NULL;

	return outer && inner && strcmp(outer, inner) != 0;
}

/* Returns why a label has no effect, or not the expected one; NULL if it applies. */
static const char *explain_idle_label(const struct label_join *j, const struct label *l,
				      enum group_use use)
{
	if (differs_in_container(j, l->key))
		return "of the container has no effect, as the service has another value: keep one";
	if (use == GROUP_IS_UNUSED)
		return j->is_joined ? "applies to no route" : "applies to no route: deploy again";
	if (use == GROUP_IS_MISNAMED && is_guard_label(l))
		return "applies to no route but a new one for all hosts: "
		       "give it the name of a route or router";
	/* Access rules apply at once, and the other labels after a deploy. */
	if (is_guard_label(l) || j->is_joined)
		return NULL;
	/* Before the service is deployed again, only the labels from which the route was built
	 * apply. */
	if (use != GROUP_IS_LENT && labels_get(&j->read, l->key))
		return NULL;
	return "has no effect: deploy again";
}

static void name_idle_labels(const struct label_join *j, const char *prefix, enum group_use use)
{
	for (uint32_t i = 0; i < j->all.count; i++) {
		const struct label *l = &j->all.items[i];

		if (!setting_in_group(l, prefix))
			continue;
		const char *why = explain_idle_label(j, l, use);

		if (why)
			name_unapplied_label(j, l, why);
		else if (use == GROUP_IS_LENT && is_guard_label(l))
			j->out->router_guard = l->key;
	}
}

static void apply_label_group(const struct label_join *j, const char *prefix,
			      int has_guarded_router)
{
	const char *name = label_join_route_name(j->arena, j->spec, prefix);
	struct strings *texts = &j->out->texts;
	uint32_t kept = 0;
	int has_route = 0;

	for (uint32_t i = 0; i < texts->count; i++) {
		const char *text = texts->items[i];

		if (!is_router_text(text) && slice_is(find_text_setting(text, "name"), name)) {
			lend_group(j, prefix, 1, &text);
			has_route = judge_own_route(j, prefix, text, has_guarded_router);
			if (!has_route)
				continue;
		}
		texts->items[kept++] = text;
	}
	texts->count = kept;
	const int is_lent = lend_to_routers(j, prefix);

	name_idle_labels(j, prefix, classify_group(j, prefix, has_route, is_lent));
}

/* ---- the guards of routers, for own routes ---- */

enum overlap { OVERLAP_NONE, OVERLAP_PART, OVERLAP_ALL };

/* Returns whether a Traefik router's list of hosts or paths covers none, some or all of a route's.
 * An item that ends with '*' is a prefix. */
static enum overlap find_list_overlap(const struct strings *own, const struct strings *router)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < own->count; i++) {
		int is_within = 0;

		for (uint32_t k = 0; k < router->count; k++) {
			const char *item = router->items[k];
			size_t len = strlen(item);

			is_within |= strncmp(own->items[i], item,
					     item[len - 1] == '*' ? len - 1 : len + 1) == 0;
		}
		n += (uint32_t)is_within;
	}
	if (!router->count || strings_have(router, "/*") || (n && n == own->count))
		return OVERLAP_ALL;
	return n || !own->count ? OVERLAP_PART : OVERLAP_NONE;
}

/* Returns whether a Traefik router matches none, some or all of a route's requests, judging by
 * their hosts and paths. */
static enum overlap find_route_overlap(const char *own_text, const char *router_text)
{
	struct lb_route *own = NULL, *router = NULL;
	enum overlap overlap = OVERLAP_NONE;

	if (route_parse(own_text, &own, NULL) == 0 &&
	    route_parse(router_text, &router, NULL) == 0 && may_meet_routers(own)) {
		enum overlap paths = find_list_overlap(own->set.path.count ? &own->set.path :
									     &own->set.exact_path,
						       &router->set.path);

		overlap = find_list_overlap(&own->set.host, &router->set.host);
		overlap = paths < overlap ? paths : overlap;
		if (overlap && (router->rules.condition_count || router->set.exact_path.count))
			overlap = OVERLAP_PART;
	}
	route_free(own);
	route_free(router);
	return overlap;
}

/* Adds a router's access rules to a route. Returns false if they conflict with the route's. */
static bool borrow_router_guards(struct arena *a, const char **text, const char *router)
{
	struct lb_route *route = NULL;
	struct buf both;
	bool fits = true;

	buf_init(&both, 2 * (size_t)LABELLED_TEXT_MAX);
	buf_add_str(&both, *text);
	for (struct slice rest = slice_of(router); rest.len;) {
		struct slice value = slice_cut(&rest, '\n');
		const char *line = arena_printf(a, "\n%.*s\n", SLICE_ARGS(value));
		const char *key = arena_str(a, slice_cut(&value, '='));

		if (!is_router_guard(slice_of(key), value) || strstr(*text, line))
			continue;
		fits &= http_list_has(SLICE(ADDING_UP), key) || !find_text_setting(*text, key).data;
		buf_add_str(&both, line + 1);
	}
	fits = fits && !both.failed && route_parse(buf_str(&both), &route, NULL) == 0;
	if (fits)
		*text = arena_str(a, buf_slice(&both));
	route_free(route);
	buf_done(&both);
	return fits;
}

static bool is_passthrough_for_host(const char *text)
{
	struct lb_route *route = NULL;
	bool is_so = route_parse(text, &route, NULL) == 0 && route->set.passthrough > 0 &&
		     route->set.host.count;

	route_free(route);
	return is_so;
}

/* Adds to a route the access rules of the Traefik routers whose hosts and paths include it. If a
 * router only overlaps the route, lb keeps their common requests away from the route. Returns false
 * if lb cannot enforce that, because the route passes TLS through. */
static bool guard_own_route(const struct label_join *j, const char **text)
{
	for (uint32_t i = 0; i < j->out->texts.count; i++) {
		const char *router = j->out->texts.items[i];

		if (!is_router_text(router) || !has_text_guard(router))
			continue;
		enum overlap overlap = find_route_overlap(*text, router);
		struct slice name = find_text_setting(*text, "name");
		struct slice other = find_text_setting(router, "name");
		const char *both = *text;

		if (!overlap)
			continue;
		if (borrow_router_guards(j->arena, &both, router) &&
		    (overlap == OVERLAP_ALL || strcmp(both, *text) == 0)) {
			*text = both;
			continue;
		}
		if (!j->out->shadowed && find_text_setting(*text, "host").data)
			j->out->shadowed = arena_printf(
				j->arena,
				"route %.*s gets no request that the access rules of %.*s may "
				"deny: use only one kind of labels for their host",
				SLICE_ARGS(name), SLICE_ARGS(other));
		if (is_passthrough_for_host(*text))
			return false;
	}
	return true;
}

void label_join_apply(struct label_join *j, const struct strings *prefixes)
{
	int has_guarded_router = j->has_closed_routers;

	for (uint32_t i = 0; prefixes->count && i < j->out->texts.count; i++) {
		const char *text = j->out->texts.items[i];

		has_guarded_router |= is_router_text(text) && has_text_guard(text);
	}
	/* Apply the labels for named routers before the labels for all routers. */
	for (uint32_t i = 0; i < prefixes->count; i++)
		if (strcmp(prefixes->items[i], LABEL_JOIN_FIRST) != 0)
			apply_label_group(j, prefixes->items[i], has_guarded_router);
	if (strings_have(prefixes, LABEL_JOIN_FIRST))
		apply_label_group(j, LABEL_JOIN_FIRST, has_guarded_router || j->out->router_guard);
	struct strings kept = { 0 };

	for (uint32_t i = 0; i < j->out->texts.count; i++) {
		const char *text = j->out->texts.items[i];

		if (is_router_text(text) || guard_own_route(j, &text))
			kept = strings_with(j->arena, &kept, text);
	}
	j->out->texts = kept;
}
