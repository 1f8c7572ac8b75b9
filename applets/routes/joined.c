/* Implements joined.h. A label never replaces or extends a guard that a route has already: more
 * users or networks would weaken it. */
#include "applets/routes/joined.h"
#include <strings.h>
#include "applets/routes/route.h"
#include "applets/routes/traefik/labels.h"
#include "http/parse.h"

#define CHOOSING  "host,path,exact-path,header,method,when,priority,listen,listen-tls,passthrough"
#define ADDING_UP "when,rate-limit,redirect-regex,request-header,response-header"

/* Returns the setting that this one belongs to. */
static struct slice family_of_setting(struct slice key)
{
	if (slice_has_prefix(key, "basic-auth"))
		return SLICE("basic-auth");
	return slice_has_prefix(key, "forward-auth") ? SLICE("forward-auth") : key;
}

static int is_guard_setting(struct slice key, struct slice value)
{
	static const char *const guards[] = { "allow",	    "basic-auth",  "forward-auth",
					      "rate-limit", "client-rate", "body-limit" };

	for (size_t i = 0; i < sizeof(guards) / sizeof(*guards); i++)
		if (slice_is(family_of_setting(key), guards[i]))
			return 1;
	return slice_is(key, "when") &&
	       (slice_has_prefix(value, "!") || slice_has_prefix(value, "client"));
}

static int is_guard_label(const struct label *l)
{
	return is_guard_setting(slice_of(strrchr(l->key, '.') + 1), slice_trim(slice_of(l->value)));
}

/* Returns the label's setting if the label belongs to the group, else NULL. */
static const char *setting_in_group(const struct label *l, const char *prefix)
{
	size_t n = strlen(prefix);

	return strncmp(l->key, prefix, n) == 0 && !strchr(l->key + n, '.') ? l->key + n : NULL;
}

/* Counts the group's labels that choose requests. */
static uint32_t count_choosing_labels(const struct joining *j, const char *prefix)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < j->all.count; i++) {
		const char *key = setting_in_group(&j->all.items[i], prefix);

		n += key && http_list_has(SLICE(CHOOSING), key) &&
		     !is_guard_label(&j->all.items[i]);
	}
	return n;
}

const char *joined_route_name(struct arena *a, const struct service_spec *spec, const char *prefix)
{
	struct slice rest = slice_of(prefix);

	rest = slice_after(rest, slice_has_prefix(rest, JOINED_FIRST) ? JOINED_FIRST : "swarmbox.");
	return rest.len ? arena_printf(a, "%s.%.*s", spec->name, (int)rest.len - 1, rest.data) :
			  spec->name;
}

int joined_is_for_routers(const struct joining *j, const char *prefix)
{
	return slice_has_prefix(slice_of(prefix), JOINED_FIRST) &&
	       traefik_labels_need_ingress(j->spec) && !count_choosing_labels(j, prefix) &&
	       traefik_labels_has(j->spec, arena_printf(j->arena, "traefik.http.routers.%s",
							prefix + strlen(JOINED_FIRST)));
}

/* ---- the texts of routes ---- */

/* Returns the first value of a setting, or of its family; (NULL, 0) without one. */
static struct slice find_text_setting(const char *text, const char *setting)
{
	for (struct slice rest = slice_of(text); rest.len;) {
		struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');

		if (slice_equal(family_of_setting(key), family_of_setting(slice_of(setting))))
			return value;
	}
	return (struct slice){ 0 };
}

static int has_text_guard(const char *text)
{
	for (struct slice rest = slice_of(text); rest.len;) {
		struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');

		if (is_guard_setting(key, value))
			return 1;
	}
	return 0;
}

static int has_text_protection(const char *text)
{
	return find_text_setting(text, "allow").data ||
	       find_text_setting(text, "basic-auth").data ||
	       find_text_setting(text, "forward-auth").data;
}

static int is_router_text(const char *text)
{
	return !find_text_setting(text, "mode").data;
}

static int have_common_host(struct arena *a, const char *text, const char *hosts)
{
	for (struct slice rest = slice_of(text); rest.len;) {
		struct slice value = slice_cut(&rest, '\n');

		if (slice_is(slice_cut(&value, '='), "host") &&
		    http_list_has(slice_of(hosts), arena_str(a, value)))
			return 1;
	}
	return 0;
}

/* ---- groups ---- */

static void add_joined_note(const struct joining *j, const char *text)
{
	if (j->out->own_notes.count < LABELLED_ROUTES_MAX)
		j->out->own_notes = strings_with(j->arena, &j->out->own_notes, text);
}

static void name_unapplied_label(const struct joining *j, const struct label *l, const char *why)
{
	const char *text = arena_printf(j->arena, "label %.120s %s", l->key, why);

	if (is_guard_label(l) && !j->out->unguarded)
		j->out->unguarded = text;
	else
		add_joined_note(j, text);
}

/* Gives a route the group's guards, or else its other settings. */
static void lend_group(const struct joining *j, const char *prefix, int of_guards,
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
		    (!is_router_text(*text) && labels_get(&j->read, l->key)))
			continue;
		struct slice own = find_text_setting(*text, key);

		if (own.data && !http_list_has(SLICE(ADDING_UP), key)) {
			if (!slice_is(own, l->value))
				name_unapplied_label(j, l,
						     arena_printf(j->arena,
								  "%s, which has its own: keep one",
								  failure));
		} else if (strcmp(key, "certificate") != 0) { /* traefik/router.c decides on TLS */
			(void)route_add(&lent, slice_of(key), slice_of(l->value),
					&why); /* sets it */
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

/* A group that chooses only hosts guards the routers for these hosts, too. Returns 1 if a router
 * has taken the group. */
static int lend_to_routers(const struct joining *j, const char *prefix)
{
	const char *hosts = labels_get(&j->all, arena_printf(j->arena, "%shost", prefix));
	const char *start =
		arena_printf(j->arena, "%s.", joined_route_name(j->arena, j->spec, prefix));
	int is_for_routers = joined_is_for_routers(j, prefix), is_taken = 0;

	if (!is_for_routers && count_choosing_labels(j, prefix) != 1)
		return 0;
	for (uint32_t i = 0; i < j->out->texts.count; i++) {
		const char **text = &j->out->texts.items[i];
		int is_meant = is_for_routers ? strncasecmp(find_text_setting(*text, "name").data,
							    start, strlen(start)) == 0 :
						have_common_host(j->arena, *text, hosts);

		if (!is_meant || !is_router_text(*text))
			continue;
		lend_group(j, prefix, 1, text);
		if (is_for_routers && j->is_joined)
			lend_group(j, prefix, 0, text);
		is_taken = 1;
	}
	return is_taken;
}

/* Returns 1 if the group's own route is served. Beside guarded routers, a route for every host and
 * path would be a way around them. */
static int judge_own_route(const struct joining *j, const char *prefix, const char *text,
			   int has_guarded_router)
{
	if (joined_is_for_routers(j, prefix))
		return !j->is_joined && !has_guarded_router;
	if (!has_guarded_router || has_text_protection(text))
		return 1;
	struct slice name = find_text_setting(text, "name"), path = find_text_setting(text, "path");

	if (find_text_setting(text, "host").data || strstr(text, "\nlisten") ||
	    strstr(text, "\npassthrough") || strstr(text, "\nexact-path=") ||
	    strstr(text, "\nwhen=") || (path.len > 1 && !slice_is(path, "/*"))) {
		add_joined_note(j, arena_printf(j->arena,
						"route %.*s lacks the guards of Traefik's routers",
						SLICE_ARGS(name)));
		return 1;
	}
	errmsg_set(&j->out->refusal, 0,
		   "route %.*s would bypass the guards of Traefik's routers: "
		   "give it a host, or protection",
		   SLICE_ARGS(name));
	return 0;
}

/* Names the group's labels that have no effect, or another than their writer expects. */
static void name_idle_labels(const struct joining *j, const char *prefix, int has_route,
			     int is_lent)
{
	const struct container_spec *c = j->spec->task_template.container_spec;
	int is_stray = has_route && !is_lent && j->out->texts.count > 1 &&
		       !count_choosing_labels(j, prefix) &&
		       !labels_get(&j->all, arena_printf(j->arena, "%sport", prefix));

	for (uint32_t i = 0; i < j->all.count; i++) {
		const struct label *l = &j->all.items[i];

		if (!setting_in_group(l, prefix))
			continue;
		const char *outer = labels_get(&j->spec->labels, l->key);
		const char *inner = c ? labels_get(&c->labels, l->key) : NULL;

		if (outer && inner && strcmp(outer, inner) != 0)
			name_unapplied_label(j, l,
					     "of the container has no effect, as the "
					     "service has another value: keep one");
		else if (!has_route && !is_lent)
			name_unapplied_label(j, l,
					     j->is_joined ? "applies to no route" :
							    "applies to no route: "
							    "at level 3, deploy the service again");
		else if (is_stray && is_guard_label(l))
			name_unapplied_label(j, l,
					     "applies to no route but a new one for all hosts: "
					     "put it among a route's labels");
		else if (!j->is_joined && !is_guard_label(l) &&
			 !(has_route && labels_get(&j->read, l->key)))
			name_unapplied_label(j, l,
					     "has no effect: at level 3, deploy the service again");
		else if (!has_route && is_guard_label(l))
			j->out->router_guard = l->key;
	}
}

static void apply_label_group(const struct joining *j, const char *prefix, int has_guarded_router)
{
	const char *name = joined_route_name(j->arena, j->spec, prefix);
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
	name_idle_labels(j, prefix, has_route, lend_to_routers(j, prefix));
}

void joined_apply(struct joining *j, const struct strings *prefixes)
{
	int has_guarded_router = j->has_closed_routers;

	for (uint32_t i = 0; prefixes->count && i < j->out->texts.count; i++) {
		const char *text = j->out->texts.items[i];

		has_guarded_router |= is_router_text(text) &&
				      (has_text_guard(text) || strstr(text, "\nwhen=header:"));
	}
	/* A router's own group comes before the group for all routers. */
	for (uint32_t i = 0; i < prefixes->count; i++)
		if (strcmp(prefixes->items[i], JOINED_FIRST) != 0)
			apply_label_group(j, prefixes->items[i], has_guarded_router);
	if (strings_have(prefixes, JOINED_FIRST))
		apply_label_group(j, JOINED_FIRST, has_guarded_router || j->out->router_guard);
}
