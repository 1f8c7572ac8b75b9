/* Loads networks: those of the top level, and the list of a service. */
#include <stdlib.h>
#include <string.h>

#include "applets/stack/load/private.h"
#include "applets/lib/model/interface.h"

#define KEY(name_, load_, member) \
	{ name_, load_, offsetof(struct draft, member), KEY_LOAD }

/* ---- external ------------------------------------------------------------------ */

static const struct key external_keys[] = {
	{ "name", value_text, offsetof(struct external, name), KEY_LOAD },
	{ NULL },
};

int external_load(struct loader *l, const struct yaml *value, void *to)
{
	struct external *e = to;

	if (value->type != YAML_MAP)
		return value_bool(l, value, &e->set);
	e->set = 1;
	return load_map(l, value, external_keys, e);
}

const char *external_name(struct loader *l, const struct yaml *node, const struct external *e,
			  const char *name)
{
	if (!e->set)
		return name && *name ? name : load_scoped(l, node->key);
	if (e->name && name) {
		load_fail(l, node, "\"external.name\" and \"name\" are both given");
		return NULL;
	}
	name = e->name ? e->name : name;
	return name && *name ? name : arena_str(l->arena, node->key);
}

/* ---- the top level ------------------------------------------------------------- */

struct draft {
	const char *name, *driver;
	struct labels labels, options;
	int internal, attachable, enable_ipv6;
	struct ipam ipam;
	struct external external;
};

static const struct key subnet_keys[] = {
	{ "subnet", value_text, offsetof(struct ipam_config, subnet), KEY_LOAD },
	{ "gateway", value_text, offsetof(struct ipam_config, gateway), KEY_LOAD },
	{ "ip_range", value_text, offsetof(struct ipam_config, ip_range), KEY_HARMLESS },
	{ "aux_addresses", value_options, offsetof(struct ipam_config, auxiliary_addresses),
	  KEY_HARMLESS },
	{ NULL },
};

static int load_subnets(struct loader *l, const struct yaml *value, void *to)
{
	int err = load_check_list(l, value);

	for (const struct yaml *item = value->first; item && err == 0; item = item->next)
		err = load_map(l, item, subnet_keys,
			load_item(l, to, sizeof(struct ipam_config)));
	return err;
}

static const struct key ipam_keys[] = {
	{ "driver", value_text, offsetof(struct ipam, driver), KEY_LOAD },
	{ "config", load_subnets, offsetof(struct ipam, config), KEY_LOAD },
	{ "options", value_options, offsetof(struct ipam, options), KEY_LOAD },
	{ NULL },
};

static int load_ipam(struct loader *l, const struct yaml *value, void *to)
{
	return load_map(l, value, ipam_keys, to);
}

static const struct key network_keys[] = {
	KEY("name", value_text, name),
	KEY("driver", value_text, driver),
	KEY("driver_opts", value_options, options),
	KEY("ipam", load_ipam, ipam),
	KEY("external", external_load, external),
	KEY("internal", value_bool, internal),
	KEY("attachable", value_bool, attachable),
	KEY("labels", value_labels, labels),
	KEY("enable_ipv6", value_bool, enable_ipv6),
	{ "enable_ipv4", NULL, 0, KEY_VOID(CLASS_RESTRICTS("true", "use a local network")) },
	{ NULL },
};

static struct labels applied_options(struct loader *l, const struct labels *all)
{
	struct labels applied = { NULL, 0 };

	for (uint32_t i = 0; i < all->count; i++)
		if (driver_opts_is_applied(OPTS_OF_OVERLAY, all->items[i].key))
			applied = labels_with(l->arena, &applied, all->items[i].key,
					      all->items[i].value);
	return applied;
}

/* Other drivers make networks of one host. Many compose files name the default of such hosts,
 * "bridge". To Compose's users it means what an overlay network does for a swarm, and the API names
 * the options that only a bridge has. */
static int check_network_driver(struct loader *l, const struct yaml *node, struct draft *d)
{
	const struct yaml *at = yaml_get(node, "driver");
	const int is_direct = interface_is_direct_driver(d->driver);
	int err = 0;

	if (d->external.set || !d->driver || !*d->driver || strcmp(d->driver, "overlay") == 0)
		return 0;
	load_enter(l, SLICE("driver"));
	if (strcmp(d->driver, "bridge") == 0 && !load_is_compose(l)) {
		load_warn(l, at, "\"bridge\" is ignored: a stack's networks are overlay networks");
		d->options = applied_options(l, &d->options);
	} else if (is_direct && load_is_compose(l)) {
		if (!slice_of(labels_get(&d->options, INTERFACE_PARENT_OPTION)).len)
			err = load_fail(l, at, "%s needs driver_opts.parent, the hosts' "
					"interface", d->driver);
	} else if (strcmp(d->driver, "bridge") != 0) {
		err = load_error(l, ERR_UNSUPPORTED, at, "\"%.*s\" is not supported: %s%s",
			SLICE_SHOWN(slice_of(d->driver)), load_is_compose(l) ? "create the network "
			"with docker, and declare it as external" : "a stack's networks are "
			"overlay networks", is_direct ? "; " LOAD_COMPOSE_UP " applies it" : "");
	}
	load_leave(l);
	return err;
}

/* Compose's networks have any name. Without IPv6, the engine skips their IPv6 subnets. */
static void adapt_to_compose(struct loader *l, struct slice key, struct network_entry *entry)
{
	struct labels *labels = &entry->spec.labels;
	struct ipam_config *subnets = entry->spec.ipam.config.items;
	uint32_t kept = 0;

	if (!load_is_compose(l) || entry->external)
		return;
	entry->spec.name = stack_fit_name(l->arena, entry->spec.name);
	*labels = labels_with(l->arena, labels, PROJECT_NAME_LABEL, l->stack->name);
	*labels = labels_with(l->arena, labels, PROJECT_NETWORK_LABEL, arena_str(l->arena, key));
	*labels = labels_with(l->arena, labels, PROJECT_VERSION_LABEL, PROJECT_VERSION);
	for (uint32_t i = 0; i < entry->spec.ipam.config.count; i++)
		if (entry->spec.enable_ipv6 || !subnets[i].subnet ||
		    !strchr(subnets[i].subnet, ':'))
			subnets[kept++] = subnets[i];
	entry->spec.ipam.config.count = kept;
}

/* The refusals wait in l->network, so none of these calls fails. */
static void note_dropped_settings(struct loader *l, const struct yaml *node, const struct draft *d)
{
	const enum driver_opts_place place = d->external.set ? OPTS_OF_EXTERNAL :
		driver_opts_place_of(d->driver, load_is_compose(l));

	if (d->external.set && d->internal)
		(void)restricting_refuse(l, yaml_get(node, "internal"), "\"internal\" restricts, "
			"but an external network keeps its own settings: create that network "
			"with --internal, and remove the key");
	(void)restricting_check_options(l, place, yaml_get(node, "driver_opts"));
	load_enter(l, SLICE("ipam"));
	(void)restricting_check_options(l, OPTS_OF_IPAM,
					yaml_get(yaml_get(node, "ipam"), "options"));
	load_leave(l);
}

static int load_network(struct loader *l, const struct yaml *node)
{
	struct network_entry *entry = arena_new(l->arena, sizeof(*entry));
	struct draft d = { .attachable = load_is_compose(l) };
	int err;

	l->network = entry;
	err = load_map(l, node, network_keys, &d);
	if (err == 0)
		note_dropped_settings(l, node, &d);
	l->network = NULL;
	if (err == 0)
		err = check_network_driver(l, node, &d);
	if (err < 0)
		return err;
	entry->external = d.external.set;
	entry->is_open = load_is_compose(l) && d.attachable &&
			 !yaml_is_null(yaml_get(node, "attachable"));
	entry->spec = (struct network_spec){
		.name = external_name(l, node, &d.external, d.name),
		.driver = "overlay",
		.labels = load_stack_labels(l, &d.labels), .options = d.options,
		.internal = d.internal, .attachable = d.attachable, .ipam = d.ipam,
		.enable_ipv6 = d.enable_ipv6,
	};
	if (!entry->spec.name)
		return ERR_INVALID;
	if (interface_is_direct_driver(d.driver)) {
		entry->spec.driver = d.driver;
		entry->spec.extra = SLICE("\"Scope\":\"swarm\"");
	}
	adapt_to_compose(l, node->key, entry);
	map_set(&l->network_specs, node->key, entry);
	if (l->source->skip_services && !entry->external)
		load_string(l, &l->stack->joined, entry->spec.name);
	return load_is_compose(l) && !entry->external ?
		api_names_claim(l, node, "network", entry->spec.name) : 0;
}

int networks_load(struct loader *l, const struct yaml *node)
{
	int err = 0;

	if (yaml_is_null(node))
		return 0;
	if (node->type != YAML_MAP)
		return load_fail(l, node, "must be a mapping");
	for (const struct yaml *child = node->first; child && err == 0; child = child->next) {
		err = load_check_key(l, child);
		load_enter(l, child->key);
		if (err == 0)
			err = load_network(l, child);
		load_leave(l);
	}
	return err;
}

/* Adds a network that the file does not declare. */
static struct network_entry *add_plain_network(struct loader *l, struct slice key)
{
	struct network_entry *entry = arena_new(l->arena, sizeof(*entry));
	struct labels none = { NULL, 0 };

	entry->spec = (struct network_spec){
		.name = load_scoped(l, key), .driver = "overlay",
		.labels = load_stack_labels(l, &none), .attachable = load_is_compose(l),
	};
	adapt_to_compose(l, key, entry);
	map_set(&l->network_specs, key, entry);
	return entry;
}

/* The services get the label, because another label on a network would replace its containers. */
static void label_users_of_open(struct loader *l, const char *network)
{
	for (uint32_t i = 0; i < l->stack->services.count; i++) {
		struct service_spec *s = LIST_AT(&l->stack->services, struct service_spec, i);
		const struct list *targets = &s->task_template.networks;
		const char *all = labels_get(&s->labels, PROJECT_ATTACHABLE_LABEL);

		all = all ? arena_printf(l->arena, "%s,%s", all, network) : network;
		for (uint32_t k = 0; k < targets->count; k++) {
			const struct network_target *t = LIST_AT(targets, struct network_target, k);

			if (strcmp(t->target, network) == 0)
				s->labels = labels_with(l->arena, &s->labels,
							PROJECT_ATTACHABLE_LABEL, all);
		}
	}
}

int networks_finish(struct loader *l)
{
	for (struct map_entry *e = map_first(&l->network_specs); e; e = map_next(e)) {
		struct network_entry *entry = e->value;
		struct network_spec *spec;

		if (!entry->used && (entry->external || !l->source->keeps_unused))
			continue;
		if (entry->external) {
			if (!network_is_engines(entry->spec.name))
				load_string(l, &l->stack->externals, entry->spec.name);
			continue;
		}
		if (!entry->used && entry->refusal)
			return errmsg_set(l->msg, ERR_UNSUPPORTED, "%s", entry->refusal);
		spec = load_item(l, &l->stack->networks, sizeof(*spec));
		*spec = entry->spec;
		if (entry->is_open)
			label_users_of_open(l, spec->name);
	}
	return 0;
}

/* ---- in a service ------------------------------------------------------------------ */

static int attach_service(struct loader *l, const struct yaml *at, struct slice key,
			  struct slice service, struct list *targets)
{
	struct network_target *target = load_item(l, targets, sizeof(*target));
	struct network_entry *entry = map_get(&l->network_specs, key);
	int uses_service_name = 1, err;

	if (!entry && load_check_key(l, &(struct yaml){ .key = key }) < 0)
		return load_fail(l, at, "undefined network \"%.*s\"", SLICE_SHOWN(key));
	if (!entry) {
		entry = add_plain_network(l, key);
		if (!slice_is(key, "default"))
			load_warn(l, at, "network \"%.*s\" is not declared: it is created as %s",
				SLICE_SHOWN(key), entry->spec.name);
	}
	entry->used = 1;
	err = restricting_check_network(l, entry);
	if (err == 0 && at && at->type == YAML_MAP) {
		load_enter(l, key);
		err = interface_keys_load(l, at, target, &uses_service_name);
		/* A project's external network may be a local one: up/host_networks.c finds out. */
		if (err == 0 && !(entry->external && load_is_compose(l)))
			err = restricting_check_options(l, OPTS_OF_INTERFACE,
							yaml_get(at, "driver_opts"));
		load_leave(l);
	}
	target->target = entry->spec.name;
	if (uses_service_name && !network_is_engines(target->target))
		target->aliases = strings_with(l->arena, &target->aliases,
			arena_str(l->arena, service));
	return err;
}

static int attach_child(struct loader *l, const struct yaml *node, const struct yaml *child,
			struct slice service, struct list *targets)
{
	if (node->type == YAML_LIST && child->type != YAML_SCALAR)
		return load_fail(l, child, "must be a network's name");
	if (node->type == YAML_MAP && child->type != YAML_MAP && !yaml_is_null(child))
		return load_fail(l, child, "must be a mapping");
	return attach_service(l, child, node->type == YAML_LIST ? child->text : child->key, service,
		targets);
}

static int by_target(const void *a, const void *b)
{
	const struct network_target *x = a, *y = b;

	return strcmp(x->target, y->target);
}

int networks_attach(struct loader *l, const struct yaml *node, struct slice service,
		    struct list *targets)
{
	struct network_target *items;
	int err = 0;

	if (!node || yaml_is_null(node) || (node->type != YAML_SCALAR && node->count == 0))
		return attach_service(l, NULL, SLICE("default"), service, targets);
	if (node->type == YAML_SCALAR)
		return load_fail(l, node, "must be a list or a mapping of networks");
	if (node->count > MODEL_LIST_MAX)
		return load_error(l, ERR_LIMIT, node, "has more than %d elements", MODEL_LIST_MAX);
	for (const struct yaml *child = node->first; child && err == 0; child = child->next)
		err = attach_child(l, node, child, service, targets);
	if (err < 0)
		return err;
	items = targets->items;
	qsort(items, targets->count, sizeof(*items), by_target);
	for (uint32_t i = 1; i < targets->count; i++)
		if (strcmp(items[i - 1].target, items[i].target) == 0)
			return load_fail(l, node, "network \"%s\" is named twice", items[i].target);
	return 0;
}
