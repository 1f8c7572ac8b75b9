/* Gives a service its networks: by `networks`, or by `network_mode`. */
#include <string.h>
#include "applets/stack/load/private.h"
#include "applets/lib/model/interface.h"

#define MODE_EXCLUDES(key) "\"network_mode\" and \"" key "\" exclude each other"

static void drop_published_ports(struct loader *l, const struct yaml *service,
				 struct service_spec *spec, const char *mode)
{
	struct list *ports = &spec->endpoint_spec->ports;

	if (ports->count)
		load_warn(l, yaml_get(service, "ports"),
			  "\"ports\" has no effect with network_mode %s, as in Compose", mode);
	*ports = (struct list){ NULL, 0 };
}

/* A mode that the Compose Specification does not define is the name of an existing network. */
static int attach_by_mode(struct loader *l, const struct yaml *service, const char *mode,
			  struct service_spec *spec)
{
	const struct yaml *networks = yaml_get(service, "networks");
	struct network_target *target;

	if (!yaml_is_null(networks) && networks->count)
		return load_fail(l, networks, MODE_EXCLUDES("networks"));
	target = load_item(l, &spec->task_template.networks, sizeof(*target));
	target->target = strcmp(mode, "default") == 0 ? "bridge" : mode;
	if (!network_is_engines(target->target) && !strings_have(&l->stack->externals, mode))
		load_string(l, &l->stack->externals, mode);
	if (strcmp(mode, "host") == 0 || strcmp(mode, "none") == 0)
		drop_published_ports(l, service, spec, mode);
	else if (network_is_engines(target->target) && yaml_get(service, "links"))
		load_warn(l, yaml_get(service, "links"),
			  "\"links\" gives no names with network_mode %s: use a network", mode);
	return 0;
}

static int check_shared_network(struct loader *l, const struct yaml *service)
{
	const struct yaml *networks = yaml_get(service, "networks");
	const struct yaml *mac = yaml_get(service, "mac_address");

	if (!yaml_is_null(networks) && networks->count)
		return load_fail(l, networks, MODE_EXCLUDES("networks"));
	return yaml_is_null(mac) || !mac->text.len ?
		       0 :
		       load_fail(l, mac, MODE_EXCLUDES("mac_address"));
}

/* Returns the network_mode to apply, or NULL. A stack ignores "host", which reduces isolation. */
static const struct yaml *find_applied_mode(const struct loader *l, const struct yaml *service)
{
	const struct yaml *node = yaml_get(service, "network_mode");

	return node && !load_is_compose(l) && slice_is_nocase(node->text, "host") ? NULL : node;
}

int network_mode_attach(struct loader *l, const struct yaml *service, struct service_spec *spec)
{
	const struct yaml *node = find_applied_mode(l, service);
	const char *mode = "";
	int err = yaml_is_null(node) ? 0 : value_text(l, node, (void *)&mode);

	if (shares_is_reference(node) && !load_is_compose(l))
		return restricting_refuse(l, node,
					  "\"network_mode\" restricts, but a stack's services "
					  "share no network: deploy with " LOAD_COMPOSE_UP);
	if (shares_is_reference(node))
		/* shares.c applies a reference to another service */
		return check_shared_network(l, service);
	if (err == 0 && *mode) {
		err = attach_by_mode(l, service, mode, spec);
	} else if (err == 0) {
		load_enter(l, SLICE("networks"));
		err = networks_attach(l, yaml_get(service, "networks"), service->key,
				      &spec->task_template.networks);
		load_leave(l);
	}
	return err == 0 && load_is_compose(l) ? interface_keys_finish(l, service, spec) : err;
}
