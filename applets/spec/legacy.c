/* Implements legacy.h. */
#include "applets/spec/legacy.h"
#include "applets/cli/objects.h"
#include "model/run.h"

int legacy_check_spec(struct cli *cli, const struct service_spec *spec, struct errmsg *msg)
{
	const struct endpoint_spec *e = spec->endpoint_spec;
	const struct container_spec *c = spec->task_template.container_spec;
	const struct port_config *bound = NULL;
	struct cluster swarm;
	int err;

	for (uint32_t i = 0; e && !bound && i < e->ports.count; i++) {
		if (LIST_AT(&e->ports, struct port_config, i)->host_ip)
			bound = LIST_AT(&e->ports, struct port_config, i);
	}
	if (!bound && !(c && run_is_used(&c->labels)))
		return 0;
	err = objects_get(cli, cli->arena, CLI_SWARM, &cluster_table, &swarm, msg);
	if (err < 0 || swarm.level)
		return err;
	return errmsg_set(msg, ERR_UNSUPPORTED,
			  "%s%s needs level 2, but the swarm has level 1: "
			  "upgrade all managers, or see 'swarmbox health'",
			  bound ? "a port at the address " : "an option of the container",
			  bound ? bound->host_ip : "");
}
