/* Implements auth_server.h. The name in an address is also sent as the Host header, and must match
 * the server's certificate. So an address that only one route uses is left unchanged as long as lb
 * resolves it to the right service. */
#include "applets/manager/state/auth_server.h"
#include <strings.h>
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/route.h"

/* Why a name resolves to a service. Later values take precedence. */
enum nearness { NOT_NAMED, FAR_ALIAS, FAR_NAME, FAR_IN_STACK, NEAR, NEAR_IN_STACK };

struct named_services {
	const struct service_spec *best;
	enum nearness nearness;
	int is_tied; /* another service is as near */
	int has_far_alias; /* the name is an alias of a service that lb can reach */
	uint32_t count; /* the number of services to which lb could resolve the name */
	/* if `count` is 1, the service to which lb resolves the name; else NULL */
	const struct service_spec *for_lb;
};

static const char *stack_of_spec(const struct service_spec *spec)
{
	return spec ? labels_get(&spec->labels, "com.docker.stack.namespace") : NULL;
}

static bool is_in_network(const struct service_spec *spec, const char *id)
{
	for (uint32_t i = 0; spec && i < spec->task_template.networks.count; i++)
		if (strcmp(LIST_AT(&spec->task_template.networks, struct network_target, i)->target,
			   id) == 0)
			return true;
	return false;
}

/* Returns true if the host is FIRST, the separator, and SECOND. */
static bool is_joined_name(const char *host, const char *first, char separator, const char *second)
{
	size_t n = strlen(first);

	return strncasecmp(host, first, n) == 0 && host[n] == separator &&
	       strcasecmp(host + n + 1, second) == 0;
}

/* the forms NAME and NAME.NETWORK; lb resolves only the first */
enum { BY_NAME = 1, WITH_NETWORK = 2 };

/* Returns the forms (BY_NAME, WITH_NETWORK) in which `host` matches the service's name or one of
 * its aliases in the network `in`. */
static unsigned match_network_names(const struct state *s, const struct service_spec *spec,
				    const struct network_target *in, const char *host)
{
	const struct network *network = strchr(host, '.') ? state_network(s, in->target) : NULL;
	unsigned forms = 0;

	for (uint32_t i = 0; i <= in->aliases.count; i++) {
		const char *name = i ? in->aliases.items[i - 1] : spec->name;

		if (strcasecmp(host, name) == 0)
			forms |= BY_NAME;
		if (network && is_joined_name(host, name, '.', network->spec.name))
			forms |= WITH_NETWORK;
	}
	return forms;
}

static void weigh_named_service(const struct state *s, const struct service_spec *asker,
				const struct service_spec *spec, const char *host,
				struct named_services *found)
{
	const struct list *targets = &spec->task_template.networks;
	const char *stack = stack_of_spec(asker);
	int has_name = strcasecmp(host, spec->name) == 0;
	int has_short_name = stack && is_joined_name(spec->name, stack, '_', host);
	enum nearness nearness = has_name ? FAR_NAME : FAR_ALIAS;
	unsigned anywhere = 0, near = 0;

	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *in = LIST_AT(targets, struct network_target, i);
		unsigned forms = match_network_names(s, spec, in, host);

		anywhere |= forms;
		near |= forms && is_in_network(asker, in->target) ? forms : 0;
	}
	if (!has_name && !has_short_name && !anywhere)
		return;
	if (has_short_name || (stack && slice_is(slice_of(stack_of_spec(spec)), stack)))
		nearness = near ? NEAR_IN_STACK : FAR_IN_STACK;
	else if (near)
		nearness = NEAR;
	if (has_name || (near & BY_NAME))
		found->for_lb = found->count++ ? NULL : spec;
	if (nearness == FAR_ALIAS)
		found->has_far_alias |= labelled_has_routes(spec) ||
					(spec->endpoint_spec && spec->endpoint_spec->ports.count);
	if (nearness < found->nearness)
		return;
	found->is_tied = nearness == found->nearness;
	found->nearness = nearness;
	found->best = spec;
}

static struct slice host_of_address(const char *address)
{
	const char *start = strstr(address, "://");

	start = start ? start + strlen("://") : "";
	return (struct slice){ start, strcspn(start, ":/?") };
}

static struct named_services find_named_services(struct arena *a, const struct state *s,
						 const struct service_spec *asker,
						 struct slice host)
{
	const char *name =
		arena_str(a, slice_has_prefix(host, "tasks.") ? slice_after(host, "tasks.") : host);
	struct named_services found = { 0 };

	if (asker && *name) /* the state may lack the service `asker`, or have its former spec */
		weigh_named_service(s, asker, asker, name, &found);
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e && *name; e = map_next(e)) {
		const struct service *other = state_entry(e);

		if (!asker || strcmp(other->spec.name, asker->name) != 0)
			weigh_named_service(s, asker, &other->spec, name, &found);
	}
	return found;
}

/* Returns true if the name resolves to an unrelated service outside the asker's networks. The full
 * name of a stack's service is safe, because it is no other service's short name. */
static bool is_stranger(const struct named_services *found)
{
	return found->nearness == FAR_ALIAS ||
	       (found->nearness == FAR_NAME && !stack_of_spec(found->best));
}

const char *auth_server_complete(struct arena *a, const struct state *s,
				 const struct service *asker, const char *address, int is_shared)
{
	struct slice host = host_of_address(address);
	struct named_services found = find_named_services(a, s, asker ? &asker->spec : NULL, host);
	int is_barred = found.is_tied || (asker && asker->has_near_auth && is_stranger(&found));

	/* In a shared middleware, refuse a name that is one service's name and another's alias:
	 * only Traefik's own networks would tell which of the two is meant. */
	is_barred |= is_shared && found.nearness == FAR_NAME && is_stranger(&found) &&
		     found.has_far_alias;
	/* Leave the address unchanged if it names no service. A name with a dot may also be the
	 * host of a route, so it is not made invalid just because it matches the alias of a service
	 * outside the asker's networks. */
	if (!found.best || (found.nearness == FAR_ALIAS &&
			    (!is_shared || (is_barred && memchr(host.data, '.', host.len)))))
		return address;
	if (!is_barred && !is_shared && found.for_lb == found.best)
		return address;
	return arena_printf(a, "%.*s%s%s", (int)(host.data + (is_barred ? host.len : 0) - address),
			    address, is_barred ? ROUTE_NO_SERVER : found.best->name,
			    host.data + host.len);
}

struct strings auth_server_addresses(struct arena *a, const struct service_spec *spec)
{
	struct strings addresses = { 0 };

	for (uint32_t i = 0;
	     service_labels_at(spec, i) && addresses.count < 2 * LABELLED_ROUTES_MAX; i++) {
		const struct label *l = service_labels_at(spec, i);

		if (labelled_key_ends(l->key, ".forward-auth") ||
		    labelled_key_ends(l->key, ".forwardauth.address"))
			addresses = strings_with(a, &addresses, l->value);
	}
	return addresses;
}

const char *auth_server_find_stranger(struct arena *a, const struct state *s,
				      const struct service_spec *spec)
{
	struct strings addresses = auth_server_addresses(a, spec);

	for (uint32_t i = 0; spec->task_template.networks.count && i < addresses.count; i++) {
		struct named_services found =
			find_named_services(a, s, spec, host_of_address(addresses.items[i]));

		if (found.best && is_stranger(&found))
			return found.best->name;
	}
	return NULL;
}

bool auth_server_is_near(struct arena *a, const struct state *s, const struct service_spec *spec)
{
	return spec->task_template.networks.count && auth_server_addresses(a, spec).count &&
	       !auth_server_find_stranger(a, s, spec);
}
