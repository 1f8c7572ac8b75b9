/* Implements guest_route.h. */
#include "applets/lib/routes/guest_route.h"
#include "applets/lib/routes/restrictions.h"
#include "http/parse.h"

#define AUTHORITY "acme-url,acme-eab,acme-profile"
#define OWN_IN_POOL \
	"name,mode,host,port,weight,backup,backend-protocol,backend-ca,backend-name," \
	"backend-verify,request-header,request-header-secret," ROUTE_GUEST "," ROUTE_ASKER

static bool is_below_prefix(const char *path, struct slice prefix)
{
	char last = prefix.data[prefix.len - 1];

	prefix.len -= last == '*' || last == '/';
	return strncmp(path, prefix.data, prefix.len) == 0 &&
	       (last == '*' || strchr("/*", path[prefix.len]));
}

bool guest_route_has_path_within(const struct lb_settings *inner, const struct lb_settings *outer)
{
	uint32_t count = inner->path.count + inner->exact_path.count;
	bool has = !outer->path.count && !outer->exact_path.count;

	for (uint32_t i = 0; i < count + !count; i++) {
		const char *path = i < inner->path.count ? inner->path.items[i] : "/";

		if (count && i >= inner->path.count)
			path = inner->exact_path.items[i - inner->path.count];
		has |= strings_have(&outer->exact_path, path);
		for (uint32_t k = 0; k < outer->path.count; k++)
			has |= is_below_prefix(path, slice_of(outer->path.items[k]));
	}
	return has;
}

bool guest_route_shares_port(const struct lb_route *a, const struct lb_route *b)
{
	for (uint32_t i = 0; i < a->listen_count; i++)
		for (uint32_t k = 0; k < b->listen_count; k++)
			if (route_is_same_socket(a->listens[i], b->listens[k]))
				return true;
	return false;
}

bool guest_route_overlaps(const struct lb_route *a, const struct lb_route *b)
{
	return guest_route_shares_port(a, b) && (guest_route_has_path_within(&a->set, &b->set) ||
						 guest_route_has_path_within(&b->set, &a->set));
}

bool guest_route_may_win(const struct lb_route *guest, const struct lb_route *owner)
{
	struct option_number own = guest->set.priority, other = owner->set.priority;

	if (own.given && other.given && own.value != other.value)
		return own.value > other.value;
	return guest->set.passthrough > 0 || guest_route_has_path_within(&guest->set, &owner->set);
}

bool guest_route_takes_host(const struct lb_route *route, const char *host)
{
	const char *domain = host + strcspn(host, ".");
	bool takes = !route->set.host.count;

	for (uint32_t i = 0; i < route->set.host.count; i++)
		takes |= *route->set.host.items[i] == '*' &&
			 strcmp(route->set.host.items[i] + 1, domain) == 0;
	for (uint32_t i = 0; i < route->rules.condition_count; i++) {
		const struct lb_condition *c = &route->rules.conditions[i];

		if (c->part == WHEN_HOST)
			takes &= (pattern_matches(c->pattern, slice_of(host)) > 0) != c->is_negated;
	}
	return takes;
}

/* Returns the route's lines that have one of the keys if are_wanted, or else all other lines. keys:
 * a list of keys, or one whole line. */
static const char *select_route_lines(struct arena *a, const struct lb_route *route,
				      const char *keys, int are_wanted)
{
	char *text = arena_new(a, strlen(route->text) + 2), *to = text;

	for (struct slice rest = slice_of(route->text); rest.len;) {
		struct slice line = slice_cut(&rest, '\n'), value = line;
		const char *key = arena_str(a, slice_cut(&value, '='));

		if ((slice_is_nocase(line, keys) || http_list_has(slice_of(keys), key)) !=
		    are_wanted)
			continue;
		memcpy(to, line.data, line.len);
		to += line.len;
		*to++ = '\n';
	}
	return text;
}

const char *guest_route_without_host(struct arena *a, const struct lb_route *route,
				     const char *host)
{
	const char *text = select_route_lines(a, route, arena_printf(a, "host=%s", host), 0);

	return slice_has_prefix(slice_of(text), "host=") || strstr(text, "\nhost=") ? text : NULL;
}

/* Returns the name of the setting's family: the group of settings that belong together. */
static struct slice family_of_key(struct slice key)
{
	const struct restriction *r = restrictions_find(key);

	if (r)
		return slice_of(r->name);
	return slice_has_prefix(key, "acme") ? SLICE("acme") : key;
}

static bool is_family_of(const char *family, unsigned traits)
{
	return restrictions_has_trait(slice_of(family), traits);
}

/* Returns true for a restriction that applies to each request of a route, at any port. */
static bool is_for_each_request(const char *family)
{
	return is_family_of(family, RESTRICTION_GUARDS | RESTRICTION_FOR_BROWSERS) &&
	       !is_family_of(family, RESTRICTION_OF_PORT);
}

/* Returns a route's lines "KEY=VALUE", each with the name of its group of related settings as the
 * key. */
static struct labels list_route_lines(struct arena *a, const struct lb_route *route)
{
	struct labels lines = { 0 };

	for (struct slice rest = slice_of(route->text); rest.len;) {
		struct slice line = slice_cut(&rest, '\n'), value = line,
			     key = family_of_key(slice_cut(&value, '='));

		lines.items = arena_grow(a, lines.items, lines.count, sizeof(*lines.items));
		lines.items[lines.count++] =
			(struct label){ arena_str(a, key), arena_str(a, line) };
	}
	return lines;
}

/* Returns true if the route's lines include `text`, which is a whole line or the name of a group of
 * related settings. */
static bool has_route_line(const struct labels *lines, const char *text)
{
	for (uint32_t i = 0; i < lines->count; i++)
		if (strcmp(lines->items[i].key, text) == 0 ||
		    strcmp(lines->items[i].value, text) == 0)
			return true;
	return false;
}

bool guest_route_lacks_guards(struct arena *a, const struct lb_route *guest,
			      const struct lb_route *owner)
{
	struct labels own = list_route_lines(a, guest), owners = list_route_lines(a, owner);
	/* The same forward-auth address may mean another server in another service, so the guest
	 * counts as lacking it, unless both routes are Traefik's routers. */
	int lacks = owner->set.forward_auth && !(owner->is_router && guest->is_router);

	if (slice_has_prefix(slice_of(guest->set.redirect_scheme), "https") &&
	    !guest->set.listen_tls.count)
		return false;
	for (const struct label *l = owners.items; l < owners.items + owners.count; l++)
		lacks |= is_for_each_request(l->key) && !has_route_line(&own, l->value);
	return lacks || (owner->rules.protection &&
			 (!slice_is(slice_of(guest->rules.protection), owner->rules.protection) ||
			  !strings_equal(&guest->set.trust, &owner->set.trust)));
}

const char *guest_route_adapt_orders(struct arena *a, const struct lb_route *guest,
				     const struct lb_route *owner)
{
	const char *keys = owner->set.acme_dns ? AUTHORITY ",acme-dns" : AUTHORITY;
	const char *owners = select_route_lines(a, owner, keys, 1);

	/* If only the owner has a DNS provider, the owner orders the certificate. */
	if ((owner->set.acme_dns && !guest->set.acme_dns) ||
	    strcmp(owners, select_route_lines(a, guest, keys, 1)) == 0)
		return NULL;
	return arena_printf(a, "%s%s", select_route_lines(a, guest, keys, 0), owners);
}

/* Appends lines that make a route remove the request headers which the host name's first route (the
 * owner) sets or removes, so that clients cannot supply them. lb handles X-Forwarded-* itself. */
static void remove_owners_headers(const struct strings *lines, struct buf *out)
{
	for (uint32_t i = 0; i < lines->count; i++) {
		struct slice value = slice_of(lines->items[i]), name = slice_cut(&value, ':');

		if (!slice_is_nocase(name, "host") &&
		    strncasecmp(name.data, "x-forwarded-", strlen("x-forwarded-")) != 0)
			buf_printf(out, "request-header=%.*s:\n", SLICE_ARGS(name));
	}
}

/* Returns true if `guest` must use the certificate of `owner`, the route that had the host name
 * first. A port serves the best of its certificates for a name, so the guest's could also reach the
 * owner's clients. */
static bool needs_owners_certificate(const struct lb_settings *guest,
				     const struct lb_settings *owner)
{
	for (uint32_t i = 0; i < guest->host.count && guest->certificate.count; i++)
		if (!strings_have(&owner->host, guest->host.items[i]))
			return false;
	return owner->certificate.count > 0;
}

static int is_owners_setting(const char *family, const struct labels *owners, int with_tls)
{
	if (is_family_of(family, RESTRICTION_OF_PORT))
		return 1;
	if (http_list_has(SLICE("certificate,acme"), family))
		return with_tls;
	if (strcmp(family, "redirect") == 0)
		return has_route_line(owners, "certificate");
	if (is_family_of(family, RESTRICTION_ADDS_UP))
		return 0;
	return (is_for_each_request(family) || strcmp(family, "redirect-scheme") == 0) &&
	       has_route_line(owners, family);
}

/* The state while a later route (the guest) is adapted to the route that had its host name first
 * (the owner). */
struct adaptation {
	const struct lb_route *guest, *owner;
	struct labels own, owners; /* their lines */
	bool is_pooled; /* both have the same conditions, so the guest only adds backends */
	bool with_tls; /* the guest gets the owner's certificate */
};

/* Returns true if the host name's first route imposes this group of settings on the later route. */
static bool is_imposed(const struct adaptation *adaptation, const char *family)
{
	if (!is_owners_setting(family, &adaptation->owners, adaptation->with_tls))
		return false;
	/* The later route keeps its own limit if that is stricter. */
	return !restrictions_is_lower(slice_of(family), &adaptation->guest->set,
				      &adaptation->owner->set);
}

enum guest_line {
	GUEST_LINE_APPLIES,
	GUEST_LINE_IS_IDLE, /* it stays in the text without effect, as the owner's settings apply */
	GUEST_LINE_YIELDS, /* the owner's lines replace it */
};

static enum guest_line classify_guest_line(const struct adaptation *adaptation,
					   const struct label *l)
{
	if (is_imposed(adaptation, l->key))
		return GUEST_LINE_YIELDS;
	/* Settings of this kind add up, so drop the later route's line if the first route has the
	 * same one: it must not count twice. */
	if (is_family_of(l->key, RESTRICTION_ADDS_UP) &&
	    has_route_line(&adaptation->owners, l->value))
		return GUEST_LINE_YIELDS;
	if (adaptation->is_pooled && !http_list_has(SLICE(OWN_IN_POOL), l->key))
		return GUEST_LINE_IS_IDLE;
	return GUEST_LINE_APPLIES;
}

/* Appends the settings that the later route (the guest) keeps, and adds the names of those without
 * an effect to *lost. Returns false if that route would lose its protection. */
static bool write_guests_lines(struct arena *a, const struct adaptation *adaptation,
			       struct buf *text, struct strings *lost)
{
	bool is_protected = true;

	for (const struct label *l = adaptation->own.items;
	     l < adaptation->own.items + adaptation->own.count; l++) {
		const enum guest_line fate = classify_guest_line(adaptation, l);

		if (fate != GUEST_LINE_YIELDS)
			buf_printf(text, "%s\n", l->value);
		/* A line that the owner has, too, is not lost. */
		if (fate == GUEST_LINE_APPLIES || has_route_line(&adaptation->owners, l->value))
			continue;
		if (is_family_of(l->key, RESTRICTION_PROTECTS))
			is_protected = false;
		if (!strings_have(lost, l->key))
			*lost = strings_with(a, lost, l->key);
	}
	return is_protected;
}

static bool is_lent_to_guest(const struct adaptation *adaptation, const char *family)
{
	if (is_imposed(adaptation, family) || is_family_of(family, RESTRICTION_ADDS_UP))
		return true;
	/* The owner's certificate comes with its port, unless the guest names one. */
	return adaptation->with_tls && strcmp(family, "listen-tls") == 0 &&
	       !has_route_line(&adaptation->own, family);
}

/* Appends the settings that the later route (the guest) gets from the host name's first route.
 * Returns false if the guest has its own protection of the same kind, which these settings would
 * widen. */
static bool write_owners_lines(const struct adaptation *adaptation, struct buf *text)
{
	bool is_protected = true;

	for (const struct label *l = adaptation->owners.items;
	     l < adaptation->owners.items + adaptation->owners.count; l++) {
		if (is_family_of(l->key, RESTRICTION_PROTECTS) &&
		    has_route_line(&adaptation->own, l->key) &&
		    !has_route_line(&adaptation->own, l->value))
			is_protected = false;
		if (is_lent_to_guest(adaptation, l->key))
			buf_printf(text, "%s\n", l->value);
	}
	return is_protected;
}

const char *guest_route_adapt(struct arena *a, const struct lb_route *guest,
			      const struct lb_route *owner, struct strings *lost)
{
	struct adaptation adaptation = { .guest = guest, .owner = owner };
	bool fits = (guest->set.passthrough > 0) == (owner->set.passthrough > 0) &&
		    guest->set.mode.value == owner->set.mode.value;
	struct buf text;

	adaptation.own = list_route_lines(a, guest);
	adaptation.owners = list_route_lines(a, owner);
	adaptation.is_pooled = strcmp(guest->match, owner->match) == 0;
	adaptation.with_tls =
		!adaptation.is_pooled && needs_owners_certificate(&guest->set, &owner->set);
	buf_init(&text, ROUTE_TEXT_MAX);
	remove_owners_headers(&owner->set.request_header, &text);
	remove_owners_headers(&owner->set.request_header_secret, &text);
	fits &= write_guests_lines(a, &adaptation, &text, lost);
	fits &= write_owners_lines(&adaptation, &text);
	const char *result = fits && !text.failed ? arena_str(a, buf_slice(&text)) : NULL;

	buf_done(&text);
	return result;
}

/* ---- heirs ---- */

/* The state while a route (the heir) inherits settings from a route whose requests it takes (the
 * owner). */
struct inheritance {
	struct arena *arena;
	struct inheriting_route *heir;
	const struct lb_route *owner;
	struct labels own, has, owners; /* the lines of heir->own, heir->route and owner */
	int with_tls;
	struct buf before, after; /* lines to put around the heir's text; a later line overrides */
};

static bool is_wanted_family(const struct inheritance *inheritance, const char *family)
{
	if (inheritance->heir->only && !is_family_of(family, inheritance->heir->only))
		return false;
	return !http_list_has(slice_of(inheritance->heir->dropped), family);
}

static bool takes_owners_tls(const struct inheritance *inheritance)
{
	const struct lb_route *route = inheritance->heir->route;

	if (!inheritance->owner->set.certificate.count || route->set.certificate.count)
		return false;
	if (!is_wanted_family(inheritance, "certificate"))
		return false;
	return guest_route_shares_port(route, inheritance->owner) ||
	       !has_route_line(&inheritance->own, "listen");
}

static int is_inherited_family(const struct inheritance *inheritance, const char *family)
{
	if (!is_wanted_family(inheritance, family))
		return 0;
	/* A passthrough route can apply no restriction. Only protection is inherited, because only
	 * its lack must stop the route. */
	if (inheritance->heir->own->set.passthrough > 0)
		return is_family_of(family, RESTRICTION_PROTECTS);
	if (strcmp(family, "response-header") == 0)
		return 1;
	if (has_route_line(&inheritance->own, family))
		return 0;
	if (http_list_has(SLICE("certificate,acme,listen-tls,redirect"), family))
		return inheritance->with_tls;
	if (is_family_of(family, RESTRICTION_OF_PORT) || strcmp(family, "redirect-scheme") == 0)
		return inheritance->with_tls ||
		       guest_route_shares_port(inheritance->heir->route, inheritance->owner);
	return is_for_each_request(family);
}

static bool has_whole_family(const struct labels *lines, const struct labels *of,
			     const char *family)
{
	for (const struct label *l = of->items; l < of->items + of->count; l++)
		if (strcmp(l->key, family) == 0 && !has_route_line(lines, l->value))
			return false;
	return true;
}

static void note_inherited_family(const struct inheritance *inheritance, const char *family)
{
	if (!strings_have(&inheritance->heir->inherited, family))
		inheritance->heir->inherited =
			strings_with(inheritance->arena, &inheritance->heir->inherited, family);
}

/* Adds one inherited setting to the inheriting route. Returns false if it has already inherited
 * different protection of that kind from another route. */
static bool inherit_line(struct inheritance *inheritance, const struct label *l)
{
	const int has_family = has_route_line(&inheritance->has, l->key);

	if (has_family && is_family_of(l->key, RESTRICTION_PROTECTS))
		return has_whole_family(&inheritance->has, &inheritance->owners, l->key) &&
		       has_whole_family(&inheritance->owners, &inheritance->has, l->key);
	if (has_route_line(&inheritance->has, l->value))
		return true;
	if (restrictions_is_lower(slice_of(l->key), &inheritance->owner->set,
				  &inheritance->heir->route->set))
		buf_printf(&inheritance->after, "%s\n", l->value);
	else if (!has_family || is_family_of(l->key, RESTRICTION_ADDS_UP))
		buf_printf(&inheritance->before, "%s\n", l->value);
	else
		return true;
	note_inherited_family(inheritance, l->key);
	return true;
}

static bool has_header_line(const struct strings *lines, const char *line)
{
	const size_t len = strcspn(line, ":");

	for (uint32_t i = 0; i < lines->count; i++)
		if (strncasecmp(lines->items[i], line, len) == 0 && lines->items[i][len] == ':')
			return true;
	return false;
}

static void inherit_header_removals(struct inheritance *inheritance, const struct strings *lines)
{
	const struct lb_settings *set = &inheritance->heir->route->set;
	const size_t len = inheritance->before.len;

	if (set->passthrough > 0 || !is_wanted_family(inheritance, "request-header"))
		return;
	for (uint32_t i = 0; i < lines->count; i++)
		if (!has_header_line(&set->request_header, lines->items[i]) &&
		    !has_header_line(&set->request_header_secret, lines->items[i]))
			remove_owners_headers(&(struct strings){ &lines->items[i], 1 },
					      &inheritance->before);
	if (inheritance->before.len > len)
		note_inherited_family(inheritance, "request-header");
}

const char *guest_route_inherit(struct arena *a, struct inheriting_route *heir,
				const struct lb_route *owner)
{
	struct inheritance inheritance = { .arena = a, .heir = heir, .owner = owner };
	const char *text = NULL;
	int fits = 1;

	inheritance.own = list_route_lines(a, heir->own);
	inheritance.has = list_route_lines(a, heir->route);
	inheritance.owners = list_route_lines(a, owner);
	inheritance.with_tls = takes_owners_tls(&inheritance);
	buf_init(&inheritance.before, ROUTE_TEXT_MAX);
	buf_init(&inheritance.after, ROUTE_TEXT_MAX);
	for (const struct label *l = inheritance.owners.items;
	     l < inheritance.owners.items + inheritance.owners.count; l++)
		if (is_inherited_family(&inheritance, l->key))
			fits &= inherit_line(&inheritance, l);
	inherit_header_removals(&inheritance, &owner->set.request_header);
	inherit_header_removals(&inheritance, &owner->set.request_header_secret);
	if (fits && !inheritance.before.failed && !inheritance.after.failed)
		text = arena_printf(a, "%s%s%s", buf_str(&inheritance.before), heir->route->text,
				    buf_str(&inheritance.after));
	buf_done(&inheritance.before);
	buf_done(&inheritance.after);
	return text;
}

const char *guest_route_close(struct arena *a, const struct lb_route *route)
{
	/* Allow only an address that no client has. */
	return arena_printf(a, "%sallow=255.255.255.255\n",
			    select_route_lines(a, route, "allow", 0));
}
