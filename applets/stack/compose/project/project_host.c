/* Describes the manager that the command talks to. Implements a part of project.h. */
#include "applets/stack/compose/project/project.h"

static int64_t find_second_join(const struct objects *nodes)
{
	int64_t first_ns = INT64_MAX, second_ns = INT64_MAX;

	OBJECTS_EACH(node, n, nodes) {
		const int64_t ns = n->meta.created_at;

		if (!ns || ns >= second_ns)
			continue;
		second_ns = ns > first_ns ? ns : first_ns;
		first_ns = ns < first_ns ? ns : first_ns;
	}
	return second_ns;
}

/* The command runs on the manager only if both the address and the host name say so: a socket may
 * be forwarded from elsewhere, and two computers may have the same name. */
int project_find_host(struct cli *cli, struct host *host, struct errmsg *msg)
{
	struct slice address = slice_of(cli->host);
	const struct json *info;
	struct objects *nodes = &host->nodes;
	struct buf name;

	if (cli_get(cli, cli->arena, "/info", &info, msg) < 0 ||
	    objects_list(cli, cli->arena, "/nodes", &node_table, nodes, msg) < 0)
		return ERR_IO;
	host->is_alone = nodes->count == 1;
	host->grown_ns = find_second_join(nodes);
	host->node_id = json_text(cli->arena, json_get(info, "Swarm"), "NodeID");
	host->name = json_text(cli->arena, info, "Name");
	host->time = json_text(cli->arena, info, "SystemTime");
	const struct json *ours = json_get(info, "Swarmbox");
	const struct json *cluster = json_get(json_get(info, "Swarm"), "Cluster");

	/* stays unchanged if the answer lacks it */
	(void)json_to_u64(json_get(cluster, "SubnetSize"), &host->subnet_bits);
	host->network_binding = json_text(cli->arena, ours, "NetworkBinding");
	host->bridge_binding = json_text(cli->arena, ours, "BridgeBinding");
	buf_init(&name, ERRMSG_MAX);
	host->is_here =
		(slice_has_prefix(address, "unix:") || slice_has_prefix(address, "tcp://127.")) &&
		cli->read_file(cli, "/proc/sys/kernel/hostname", ERRMSG_MAX, &name, msg) == 0 &&
		slice_is(slice_trim(buf_slice(&name)), host->name);
	buf_done(&name);
	return 0;
}
