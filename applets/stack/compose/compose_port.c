/* `compose port`: the addresses at which a container's ports are published. */
#include "applets/lib/flags/ports.h"
#include "applets/stack/compose/project_containers.h"

static const char *const protocols[] = { "tcp", "udp", "sctp" };

/* Returns the container's struct port_config: first the ingress ports, then those of its host. */
static struct list published_ports(struct arena *a, const struct chosen_container *x)
{
	const struct list *lists[] = { [PUBLISH_INGRESS] = &x->service->endpoint.ports,
				       [PUBLISH_HOST] = &x->task->status.port_status.ports };
	struct port_config *all =
		arena_array(a, lists[0]->count + lists[1]->count + 1, sizeof(*all));
	uint32_t count = 0;

	for (int mode = 0; mode < 2; mode++) {
		OBJECTS_EACH(port_config, p, lists[mode]) {
			if (p->publish_mode == mode)
				all[count++] = *p;
		}
	}
	return (struct list){ all, count };
}

static bool has_protocol(const struct port_config *p, const char *protocol)
{
	return slice_is_nocase(slice_of(protocol), protocols[p->protocol]);
}

static const char *published_address(struct arena *a, const struct port_config *p)
{
	const char *ip = ports_limit(p) ? ports_limit(p) : "0.0.0.0";

	return arena_printf(a, strchr(ip, ':') ? "[%s]:%ju" : "%s:%ju", ip, p->published_port);
}

/* Prints all ports with this protocol, or with any if `protocol` is NULL. */
static void print_all_ports(struct cli *cli, const struct list *ports, const char *protocol)
{
	OBJECTS_EACH(port_config, p, ports) {
		if (!protocol || has_protocol(p, protocol))
			cli_printf(cli, CLI_OUT, "%ju/%s -> %s\n", p->target_port,
				   protocols[p->protocol], published_address(cli->arena, p));
	}
}

int compose_port_run(struct cli *cli)
{
	const struct containers_options *o = cli->options;
	const char *protocol = o->protocol ? o->protocol : "tcp", *others = "";
	const bool lists_all = cli->arg_count == 1;
	struct containers c;
	uint64_t wanted = 0;

	if (!lists_all && slice_to_u64(slice_of(cli->args[1]), UINT16_MAX, &wanted) < 0)
		return cli_fail(cli,
				"\"%s\" is not a port: give a number up to "
				"65535",
				cli->args[1]);
	if (project_containers_of_service(cli, cli->args[0], WITH_ONE_OFFS, &c) < 0)
		return cli_failed(cli, &c.msg);
	const struct list ports = published_ports(cli->arena, c.items);

	if (lists_all) {
		print_all_ports(cli, &ports, o->protocol);
		return 0;
	}
	OBJECTS_EACH(port_config, p, &ports) {
		if (p->target_port == wanted && has_protocol(p, protocol)) {
			cli_printf(cli, CLI_OUT, "%s\n", published_address(cli->arena, p));
			return 0;
		}
		others = arena_printf(cli->arena, "%.200s%s%ju/%s", others, *others ? ", " : "",
				      p->target_port, protocols[p->protocol]);
	}
	return cli_fail(cli, "no port %ju/%s for container %s: %s", wanted, protocol, c.items->name,
			*others ? others : "it publishes none");
}
