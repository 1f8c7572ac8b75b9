/* `compose port`: the address at which a container's port is published. */
#include "applets/lib/flags/ports.h"
#include "applets/stack/compose/project_containers.h"

int compose_port_run(struct cli *cli)
{
	static const char *const protocols[] = { "tcp", "udp", "sctp" };
	const struct containers_options *o = cli->options;
	const char *protocol = o->protocol ? o->protocol : "tcp", *others = "";
	struct containers c;
	uint64_t wanted;

	if (slice_to_u64(slice_of(cli->args[1]), UINT16_MAX, &wanted) < 0)
		return cli_fail(cli, "\"%s\" is no port: give a number up to 65535", cli->args[1]);
	if (project_containers_of_service(cli, cli->args[0], WITH_ONE_OFFS, &c) < 0)
		return cli_failed(cli, &c.msg);
	const struct list *lists[] = { [PUBLISH_INGRESS] = &c.items->service->endpoint.ports,
				       [PUBLISH_HOST] = &c.items->task->status.port_status.ports };

	for (int mode = 0; mode < 2; mode++) {
		for (uint32_t i = 0; i < lists[mode]->count; i++) {
			const struct port_config *p = LIST_AT(lists[mode], struct port_config, i);

			if (p->publish_mode != mode)
				continue;
			if (p->target_port == wanted &&
			    slice_is_nocase(slice_of(protocol), protocols[p->protocol])) {
				cli_printf(cli, CLI_OUT, "%s:%ju\n",
					   ports_limit(p) ? ports_limit(p) : "0.0.0.0",
					   p->published_port);
				return 0;
			}
			others = arena_printf(cli->arena, "%.200s%s%ju/%s", others,
					      *others ? ", " : "", p->target_port,
					      protocols[p->protocol]);
		}
	}
	return cli_fail(cli, "no port %ju/%s for container %s: %s", wanted, protocol, c.items->name,
			*others ? others : "it publishes none");
}
