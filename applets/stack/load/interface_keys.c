/* Loads what Compose says about a service's interfaces: the keys of one of its networks, and
 * `mac_address`. The values become options (model/interface.h). */
#include <string.h>

#include "applets/stack/load/private.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

struct interface_draft {
	struct network_target target;
	const struct yaml *ip, *ip6, *mac, *link_local, *gw_priority, *name, *priority;
	int *uses_service_name;
};

#define COMPOSE(name_, member) \
	{ name_, value_node, offsetof(struct interface_draft, member), KEY_HARMLESS }

static const struct key target_keys[] = {
	{ "aliases", value_strings, offsetof(struct interface_draft, target.aliases), KEY_LOAD },
	{ "driver_opts", value_options, offsetof(struct interface_draft, target.driver_opts),
	  KEY_LOAD },
	{ "use_service_name_alias", value_bool_opt,
	  offsetof(struct interface_draft, uses_service_name), KEY_LOAD },
	COMPOSE("ipv4_address", ip),
	COMPOSE("ipv6_address", ip6),
	COMPOSE("mac_address", mac),
	COMPOSE("link_local_ips", link_local),
	COMPOSE("gw_priority", gw_priority),
	COMPOSE("interface_name", name),
	COMPOSE("priority", priority),
	{ .name = NULL },
};

/* A list becomes one text with commas. */
static int load_option_text(struct loader *l, const struct yaml *value, int is_list,
			    const char **text)
{
	struct strings all = { NULL, 0 };
	int err = is_list ? value_strings(l, value, &all) : value_text(l, value, (void *)text);

	for (uint32_t i = 0; i < all.count && err == 0; i++) {
		*text = arena_printf(l->arena, "%s%s%s", *text, i ? "," : "", all.items[i]);
		err = load_spend(l, value, strlen(*text));
	}
	return err;
}

/* Sets an interface option from `value`, which may be NULL. An empty value, for example from a
 * variable, sets nothing. */
static int set_interface_option(struct loader *l, const struct yaml *value, const char *key,
				struct network_target *target)
{
	const char *text = "";
	int err;

	if (yaml_is_null(value))
		return 0;
	load_enter(l, value->key);
	err = load_option_text(l, value, strcmp(key, LINK_LOCAL_OPTION) == 0, &text);
	if (err == 0 && *text && interface_check_option(key, text, l->msg) < 0)
		err = load_placed(l, ERR_INVALID, value);
	load_leave(l);
	if (err == 0 && *text)
		target->driver_opts = labels_with(l->arena, &target->driver_opts, key, text);
	return err;
}

int interface_keys_load(struct loader *l, const struct yaml *node, struct network_target *target,
			int *uses_service_name)
{
	struct interface_draft d = { .ip = NULL };
	int err = load_map(l, node, target_keys, &d);
	const struct {
		const struct yaml *value;
		const char *key;
	} options[] = {
		{ d.ip, IP_OPTION },
		{ d.ip6, IP6_OPTION },
		{ d.mac, MAC_OPTION },
		{ d.link_local, LINK_LOCAL_OPTION },
		{ d.gw_priority, GW_PRIORITY_OPTION },
		{ d.name, INTERFACE_NAME_OPTION },
	};

	for (size_t i = 0; i < sizeof(options) / sizeof(*options) && err == 0; i++)
		err = set_interface_option(l, options[i].value, options[i].key, &d.target);
	*target = d.target;
	*uses_service_name = !d.uses_service_name || *d.uses_service_name;
	return err;
}

/* Moves the network with the highest `priority` to the front. */
static int choose_first_network(struct loader *l, const struct yaml *networks, struct list *targets)
{
	struct network_target *all = targets->items;
	const char *best = NULL;
	int64_t highest = 0;

	for (const struct yaml *n = networks && networks->type == YAML_MAP ? networks->first : NULL;
	     n; n = n->next) {
		const struct yaml *value = n->type == YAML_MAP ? yaml_get(n, "priority") : NULL;
		const struct network_entry *entry = map_get(&l->network_specs, n->key);
		int64_t priority = 0;

		if (!yaml_is_null(value) && value_integer(l, value, &priority) < 0)
			return ERR_INVALID;
		if (!best || priority > highest ||
		    (priority == highest && strcmp(entry->spec.name, best) < 0)) {
			best = entry->spec.name;
			highest = priority;
		}
	}
	for (uint32_t i = 1; best && i < targets->count; i++) {
		const struct network_target first = all[i];

		if (strcmp(first.target, best) != 0)
			continue;
		memmove(all + 1, all, i * sizeof(*all));
		all[0] = first;
	}
	return 0;
}

static int claim_fixed_addresses(struct loader *l, const struct yaml *service,
				 const struct list *targets)
{
	static const char *const keys[] = { IP_OPTION, IP6_OPTION, MAC_OPTION };

	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *t = LIST_AT(targets, struct network_target, i);

		for (size_t k = 0; k < sizeof(keys) / sizeof(*keys); k++) {
			const char *address = labels_get(&t->driver_opts, keys[k]);
			const char *other =
				address ? map_set(&l->names,
						  slice_of(arena_printf(l->arena, "address %s %s",
									t->target, address)),
						  arena_str(l->arena, service->key)) :
					  NULL;

			if (other)
				return load_fail(l, service, "\"%s\" has the address %s, too",
						 other, address);
		}
	}
	return 0;
}

int interface_keys_finish(struct loader *l, const struct yaml *service, struct service_spec *spec)
{
	const struct yaml *mac = yaml_get(service, "mac_address");
	struct list *targets = &spec->task_template.networks;
	struct network_target *first;
	int err = choose_first_network(l, yaml_get(service, "networks"), targets);

	first = targets->items;
	if (err == 0 && network_is_engines(first->target) && !yaml_is_null(mac))
		load_warn(l, mac, "\"mac_address\" is ignored in the engine's network %s",
			  first->target);
	else if (err == 0 && !labels_get(&first->driver_opts, MAC_OPTION))
		err = set_interface_option(l, mac, MAC_OPTION, first);
	return err == 0 ? claim_fixed_addresses(l, service, targets) : err;
}
