/* Implements labelled.h. */
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/label_join.h"
#include "applets/lib/routes/route.h"
#include "applets/lib/routes/inherited_guards.h"
#include "applets/lib/routes/traefik/router.h"
#include "applets/lib/routes/traefik/rule.h"
#include "base/map.h"
#include "http/parse.h"
#include "applets/lib/model/settings.h"

#define ROUTERS "traefik.http.routers."

/* The route of one group of labels while its text is written. */
struct conversion {
	struct arena *arena;
	const struct service_spec *spec;
	const struct labels *labels;
	struct buf text;
	struct errmsg why; /* the first error */
};

int labelled_is_route_key(const char *key)
{
	const struct label_setting *s = settings_find(key, SETTING_OF_SERVICE);

	return s && s->type == SETTING_ROUTES;
}

int64_t labelled_http_port(const struct service_spec *spec)
{
	struct slice text = slice_of(labels_get(&spec->labels, "swarmbox.http.port"));
	uint64_t port;

	return slice_to_u64(text, UINT16_MAX, &port) < 0 ? -1 : (int64_t)port;
}

static int has_own_route_label(const struct labels *labels)
{
	for (uint32_t i = 0; i < labels->count; i++)
		if (labelled_is_route_key(labels->items[i].key))
			return 1;
	return 0;
}

const struct labels *labelled_first_place(const struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;

	return c && has_own_route_label(&c->labels) && !has_own_route_label(&spec->labels) ?
		&c->labels : &spec->labels;
}

int labelled_needs_joining(const struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;

	return has_own_route_label(&spec->labels) + (c && has_own_route_label(&c->labels)) +
	       traefik_labels_need_ingress(spec) > 1;
}

/* Returns labelled_first_place, with the container's further labels for routes if is_joined.
 * shared: has the servers of forward-auth; may be NULL. */
static struct labels gather_route_labels(struct arena *a, const struct service_spec *spec,
					 const struct traefik_shared *shared, int is_joined)
{
	const struct labels *first = labelled_first_place(spec);
	struct labels all = { 0 };
	struct map sorted;

	if (!has_own_route_label(first))
		return *first;
	map_init(&sorted);
	for (uint32_t i = 0; is_joined && service_labels_at(spec, i); i++) {
		const struct label *l = service_labels_at(spec, i);

		if (labelled_is_route_key(l->key))
			map_set(&sorted, slice_of(l->key), (void *)l);
	}
	for (uint32_t i = 0; i < first->count; i++)
		map_set(&sorted, slice_of(first->items[i].key), &first->items[i]);
	all.items = arena_array(a, sorted.count, sizeof(*all.items));
	for (struct map_entry *e = map_first(&sorted); e; e = map_next(e)) {
		const struct label *l = e->value;
		const char *server = NULL;

		if (shared && labelled_key_ends(l->key, ".forward-auth"))
			server = labels_get(&shared->servers,
					    arena_printf(a, "%s %s", spec->name, l->value));
		all.items[all.count++] = (struct label){ l->key, server ? server : l->value };
	}
	map_done(&sorted);
	return all;
}

/* Returns the labels that drop a guard, or else all others. */
static struct labels select_drops(struct arena *a, struct labels all, bool knows_off,
				  bool are_wanted)
{
	struct labels chosen = { arena_array(a, all.count + 1, sizeof(*all.items)), 0 };

	for (uint32_t i = 0; i < all.count; i++)
		if (inherited_guards_is_drop(&all.items[i], knows_off) == are_wanted)
			chosen.items[chosen.count++] = all.items[i];
	return chosen;
}

static struct label_join begin_joining(struct arena *a, const struct service_spec *spec,
				    const struct traefik_shared *shared, int is_joined,
				    bool knows_off)
{
	const struct labels all = gather_route_labels(a, spec, shared, 1);
	const struct labels read = gather_route_labels(a, spec, shared, is_joined);

	return (struct label_join){ .arena = a, .spec = spec, .is_joined = is_joined,
				 .all = select_drops(a, all, knows_off, false),
				 .read = select_drops(a, read, knows_off, false),
				 .drops = select_drops(a, read, knows_off, true) };
}

/* Returns what all labels of this label's route begin with, with the last dot; else nothing. */
static struct slice route_prefix_of(const char *key)
{
	if (labelled_is_route_key(key))
		return (struct slice){ key, (size_t)(strrchr(key, '.') + 1 - key) };
	return SLICE("");
}

int labelled_is_rule(const struct labels *labels, const char *key)
{
	const char *dot = strrchr(key, '.');

	return slice_has_prefix(slice_of(key), ROUTERS) && dot > key + strlen(ROUTERS) &&
	       strcmp(dot, ".rule") == 0 &&
	       slice_is(slice_of(labels_get(labels, "traefik.enable")), "true");
}

static int has_first_rule(const struct service_spec *spec)
{
	const struct labels *labels = labelled_first_place(spec);

	for (uint32_t i = 0; i < labels->count; i++)
		if (labelled_is_rule(labels, labels->items[i].key))
			return 1;
	return 0;
}

static int has_first_routes(const struct service_spec *spec)
{
	return has_own_route_label(labelled_first_place(spec)) || has_first_rule(spec);
}

int labelled_has_routes(const struct service_spec *spec)
{
	return has_first_routes(spec) || traefik_labels_need_ingress(spec);
}

int labelled_is_server(const struct service_spec *spec)
{
	if (spec->mode.replicated_job || spec->mode.global_job)
		return 0;
	return (spec->endpoint_spec && spec->endpoint_spec->ports.count) ||
	       labelled_has_routes(spec);
}

int labelled_joins_ingress(const struct service_spec *spec)
{
	const struct list *ports = spec->endpoint_spec ? &spec->endpoint_spec->ports : NULL;

	for (uint32_t i = 0; ports && i < ports->count; i++)
		if (LIST_AT(ports, struct port_config, i)->publish_mode == PUBLISH_INGRESS)
			return 1;
	return labelled_has_routes(spec);
}

int labelled_affects_routes(const struct service_spec *spec)
{
	return labelled_has_routes(spec) || traefik_labels_has(spec, "traefik.");
}

int labelled_needs_ingress(const struct service *service)
{
	return service->has_traefik_routes ? labelled_has_routes(&service->spec) :
		has_first_routes(&service->spec);
}

/* Traefik in an image of another name still needs its providers. */
static int has_traefik_option(const struct strings *words)
{
	for (uint32_t i = 0; i < words->count; i++)
		if (slice_has_prefix(slice_of(words->items[i]), "--providers."))
			return 1;
	return 0;
}

int labelled_runs_traefik(const struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;
	const char *slash = c && c->image ? strrchr(c->image, '/') : NULL;
	const char *name = slash ? slash + 1 : c && c->image ? c->image : "";

	if (c && (has_traefik_option(&c->command) || has_traefik_option(&c->args)))
		return 1;
	return slice_is((struct slice){ name, strcspn(name, ":@") }, "traefik");
}

static void convert_own_labels(struct conversion *c, const char *prefix)
{
	struct slice name = slice_after(slice_of(prefix), "swarmbox."),
		     mode = slice_cut(&name, '.');
	const char *whole = label_join_route_name(c->arena, c->spec, prefix);

	if (route_add(&c->text, SLICE("name"), slice_of(whole), &c->why) == 0)
		(void)route_add(&c->text, SLICE("mode"), mode, &c->why);	/* sets `why` */
	for (uint32_t i = 0; i < c->labels->count && !c->why.text[0]; i++) {
		const struct label *l = &c->labels->items[i];
		const char *key;

		if (!slice_is(route_prefix_of(l->key), prefix))
			continue;
		key = l->key + strlen(prefix);
		if (http_list_has(SLICE("backend,name,mode"), key))
			errmsg_set(&c->why, 0, "%s: cannot be set, because it comes from the "
				"service", key);
		else
			(void)route_add(&c->text, slice_of(key), slice_of(l->value), &c->why);
	}
}

/* Writes and checks the text of one route. */
static void convert_route(struct conversion *c, const char *prefix)
{
	const struct endpoint_spec *e = c->spec->endpoint_spec;
	struct lb_route *route = NULL;

	if (e && e->ports.count == 1)	/* a later line overrides this one */
		buf_printf(&c->text, "port=%u\n",
			   (unsigned)LIST_AT(&e->ports, struct port_config, 0)->target_port);
	convert_own_labels(c, prefix);
	if (!c->why.text[0] && route_parse(buf_str(&c->text), &route, &c->why) == 0 &&
	    !route->set.port.given)
		errmsg_set(&c->why, 0, "port: is needed: the port at which the tasks listen");
	for (uint32_t i = 0; route && i < route->listen_count; i++) {
		uint16_t port = route->listens[i].port;

		/* lb would take the port while its owner restarts. */
		if (port == 22 || port == 4789 || (port >= 2376 && port <= 2378))
			errmsg_set(&c->why, 0, "listen: the nodes need port %u themselves", port);
	}
	route_free(route);
}

/* Writes the settings that a group for routers may leave to these, or to the swarm. */
static void stand_in_for_routers(struct conversion *c, const char *prefix)
{
	buf_add_str(&c->text, "host=invalid\nport=1\n");
	if (!labels_get(c->labels, arena_printf(c->arena, "%sacme-dns", prefix)) &&
	    !labels_get(c->labels, arena_printf(c->arena, "%sacme-domain", prefix)))
		return;
	buf_add_str(&c->text, "acme-dns=invalid:invalid\n");
	if (!labels_get(c->labels, arena_printf(c->arena, "%scertificate", prefix)))
		buf_add_str(&c->text, "certificate=" ROUTE_ACME "\n");
}

static int list_spec_routes(const struct label_join *j, struct strings *texts, struct errmsg *msg)
{
	const struct labels *labels = &j->read;
	struct arena *a = j->arena;
	struct strings seen = { 0 }, own = { 0 };
	int err = 0;

	*texts = seen;
	for (uint32_t i = 0; i < labels->count && seen.count <= LABELLED_ROUTES_MAX; i++) {
		const char *prefix = arena_str(a, route_prefix_of(labels->items[i].key));
		struct conversion c = { .arena = a, .spec = j->spec, .labels = labels };

		if (!*prefix || strings_have(&seen, prefix))
			continue;
		seen = strings_with(a, &seen, prefix);
		buf_init(&c.text, LABELLED_TEXT_MAX);
		/* Such a group is only checked here: label_join_apply removes its route. */
		const int is_for_routers = j->is_joined && label_join_is_for_routers(j, prefix);

		if (is_for_routers)
			stand_in_for_routers(&c, prefix);
		convert_route(&c, prefix);
		if (seen.count > LABELLED_ROUTES_MAX)
			errmsg_set(&c.why, 0, "*: more than %d routes", LABELLED_ROUTES_MAX);
		if (!c.why.text[0])
			*texts = strings_with(a, texts, arena_str(a, buf_slice(&c.text)));
		else if (err == 0)
			err = errmsg_set(msg, ERR_INVALID, "label %s%s", prefix, c.why.text);
		if (!c.why.text[0] && !is_for_routers)
			own = strings_with(a, &own, texts->items[texts->count - 1]);
		buf_done(&c.text);
	}
	return err < 0 ? err : inherited_guards_check_drops(j, &own, msg);
}

int labelled_routes(struct arena *a, const struct service_spec *spec, struct strings *texts,
		    struct errmsg *msg)
{
	struct label_join j = begin_joining(a, spec, NULL, 1, true);

	return list_spec_routes(&j, texts, msg);
}

static struct strings list_label_groups(const struct label_join *j)
{
	struct strings groups = { 0 };

	for (uint32_t i = 0; i < j->all.count && groups.count < 2 * LABELLED_ROUTES_MAX; i++) {
		if (!labelled_is_route_key(j->all.items[i].key))
			continue;
		const char *prefix = arena_str(j->arena, route_prefix_of(j->all.items[i].key));

		if (!strings_have(&groups, prefix))
			groups = strings_with(j->arena, &groups, prefix);
	}
	return groups;
}

/* Returns 1 for middlewares, and for a rule with more than hosts and paths. */
static int may_guard_router(struct arena *a, const struct label *l)
{
	struct traefik_rule rule = { 0 };
	struct errmsg why = { "" };

	if (!labelled_key_ends(l->key, ".rule"))
		return labelled_key_ends(l->key, ".middlewares");
	int may = traefik_rule_parse(a, l->value, 0, &rule, &why) < 0;

	for (uint32_t i = 0; i < rule.count; i++)
		may |= rule.items[i].others.count > 0;
	return may;
}

static void add_traefik_routes(struct label_join *j, const struct strings *groups,
			       const struct traefik_shared *shared)
{
	static const char *const keys[] = { "port", "certificate", "acme-dns", "acme-domain" };
	uint32_t own_count = j->out->texts.count;
	struct labels defaults = { 0 };

	for (uint32_t i = 0; j->is_joined && i < groups->count; i++)
		for (size_t k = 0; k < sizeof(keys) / sizeof(*keys); k++) {
			const char *key = arena_printf(j->arena, "%s%s", groups->items[i], keys[k]);
			const char *value = labels_get(&j->all, key);

			if (value && label_join_is_for_routers(j, groups->items[i]))
				defaults = labels_with(j->arena, &defaults, key, value);
		}
	traefik_router_convert(j->arena, j->spec, shared, &defaults, j->out);
	if (j->out->texts.count > own_count || !traefik_labels_need_ingress(j->spec))
		return;
	for (uint32_t i = 0; j->out->refusal.text[0] && service_labels_at(j->spec, i); i++)
		if (may_guard_router(j->arena, service_labels_at(j->spec, i)))
			j->has_closed_routers = 1;
}

/* Without has_traefik_routes, lb does not read the routers' labels. */
static void add_stored_routers(const struct label_join *j)
{
	const struct strings *stored = &j->spec->stored_routers;
	struct strings *texts = &j->out->texts;

	if (!has_first_rule(j->spec))
		return;
	if (!stored->count || texts->count + stored->count > LABELLED_ROUTES_MAX) {
		errmsg_set(&j->out->refusal, 0,
			   "lb has not read its labels for Traefik: deploy the service again");
		return;
	}
	for (uint32_t i = 0; i < stored->count; i++)
		*texts = strings_with(j->arena, texts,
				      arena_str(j->arena, slice_of(stored->items[i])));
}

int labelled_takes_port(const struct port_config *published, const struct lb_listen *route)
{
	struct lb_listen at = { .port = (uint16_t)published->published_port,
				.kind = published->protocol == PROTOCOL_UDP ? LB_UDP : LB_TCP };

	(void)ip_parse(slice_of(published->host_ip), &at.address); /* or all addresses */
	return published->protocol != PROTOCOL_SCTP && route_is_same_socket(*route, at);
}

void labelled_served(struct arena *a, const struct service *service,
		     const struct traefik_shared *shared, struct labelled *out)
{
	/* A stored service may have wrong labels in the second place. */
	int is_joined = service->has_joined_labels &&
			labelled_routes(a, &service->spec, &(struct strings){ 0 }, NULL) == 0;
	struct label_join j =
		begin_joining(a, &service->spec, shared, is_joined, service->inherits_guards);
	struct strings groups = list_label_groups(&j);
	struct traefik_shared for_service = *shared;

	*out = (struct labelled){ 0 };
	j.out = out;
	int err = list_spec_routes(&j, &out->texts, &out->refusal);

	for_service.user = traefik_labels_party(a, service);
	if (service->has_traefik_routes)
		add_traefik_routes(&j, &groups, &for_service);
	else if (err == 0)
		add_stored_routers(&j);
	label_join_apply(&j, &groups);
	if (service->is_confined || service->inherits_guards)
		inherited_guards_apply(&j);
}

struct labelled labelled_expected(struct arena *a, const struct service_spec *spec)
{
	const struct service deployed = { .spec = *spec, .has_traefik_routes = 1,
					  .has_joined_labels = 1, .inherits_guards = 1 };
	struct labelled routes;

	labelled_served(a, &deployed, &(struct traefik_shared){ 0 }, &routes);
	return routes;
}

const char *labelled_find_idle_guard(struct arena *a, const struct service_spec *spec,
				     const struct traefik_shared *shared,
				     const struct labelled *routes)
{
	/* Traefik's entry points may use a middleware, too. */
	const char *unused = shared ? traefik_labels_find_unused(a, spec, shared) : NULL;

	if (routes->unguarded)
		return routes->unguarded;
	if (routes->shadowed)
		return routes->shadowed;
	if (!shared && routes->router_guard)
		return arena_printf(a, "label %.120s applies to no route, as lb leaves the routers "
				    "to Traefik: use a middleware", routes->router_guard);
	return unused ? arena_printf(a, "middleware %.80s applies to no route: name it in a "
				     "router's \"middlewares\", or remove it", unused) : NULL;
}
