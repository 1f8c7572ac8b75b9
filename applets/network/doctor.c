/* `swarmbox network doctor`: every node checks its connections to the others. Says in words what
 * they have found, or what `swarmbox doctor` has, and what to do. */
#include "applets/network/network.h"
#include <string.h>
#include "base/map.h"

/* What the nodes report (applets/daemon/doctor.h). The rest of their line replaces the '*'; for a
 * node's id, its name. */
static const struct finding {
	const char *check, *problem, *advice;
} findings[] = {
	{ "engine", "its *", "Start the engine there" },
	{ "tcp", "it cannot connect to the manager at *",
	  "Open TCP port 2377 there and between the hosts (with ufw: ufw allow 2377/tcp)" },
	{ "udp", "it receives no packets of the swarm's networks from *",
	  "Open UDP port 4789, or init's --data-path-port, between the hosts: ufw allow 4789/udp" },
	{ "mtu", "it receives small packets from *, but no full ones",
	  "Give both hosts' interfaces the MTU of the path, and create the networks again" },
	{ "containers", "its containers cannot reach those on *",
	  "A firewall rule on one of both drops them: see 'nft list ruleset', 'iptables -vnL'" },
	{ "encrypted", "its containers in encrypted networks cannot reach those on *",
	  "Open UDP port 2377 on both and between the hosts (with ufw: ufw allow 2377/udp; "
	  "firewalld also needs 4790/udp)" },
	{ "names", "its containers get no answer from dns in the network *",
	  "A firewall rule drops their questions: allow port 53 from its interfaces sb-*" },
	{ "iptables", "its firewall cannot be opened for containers",
	  "Install iptables, or see 'swarmbox logs' there. Until then there are no virtual IPs" },
	{ "nftables", "its kernel refuses nftables: *",
	  "Run 'modprobe nf_tables' (OpenWrt: install kmod-nft-nat, kmod-nft-fib). Until then lb "
	  "relays published ports, and there are no virtual IPs or encrypted networks" },
	{ "vxlan", "its kernel refuses VXLAN: *",
	  "Run 'modprobe vxlan' (OpenWrt: install kmod-vxlan; Ubuntu: linux-modules-extra). Until "
	  "then published ports work, but networks connect only containers on the same node" },
	{ "bridge", "its kernel lacks br_netfilter",
	  "Run 'modprobe br_netfilter' (OpenWrt: install kmod-br-netfilter; RHEL 10: "
	  "kernel-modules-extra). Until then names resolve to tasks, not to virtual IPs" },
	{ "tun", "its kernel has neither WireGuard nor /dev/net/tun",
	  "Run 'modprobe wireguard' (OpenWrt: install kmod-wireguard). Only encrypted networks "
	  "need it" },
	{ "clock", "its clock is not set",
	  "Install chrony, or run 'date -s'. Until then it works as a node, but creates no swarm "
	  "and issues no certificate" },
	{ "socket", "no engine answers at *",
	  "Install and start Docker or Podman (podman.socket), or name its socket with --engine" },
	{ "swarm", "its engine is in Docker's swarm mode", "See 'swarmbox import-swarm --help'" },
	{ "folder", "it cannot write to *",
	  "Name other folders: --data-dir on a disk, --run-dir in a tmpfs. All else may be "
	  "read-only" },
	{ "full", "it has only *",
	  "Make room: 'docker system prune'. On a full disk containers keep running, but a manager "
	  "stores no changes" },
	{ "slow", "its disk needs * ms for a sync",
	  "Use it as a worker, or a faster disk: each change waits for most managers' disks" },
	{ "noexec", "it cannot run programs in *",
	  "Mount it without noexec. Only 'swarmbox upgrade' needs that" },
	{ "memory", "it has only * MB of memory",
	  "That is enough for swarmbox, but hardly for dockerd: add swap, or use Podman" },
	{ "failed", "it was not checked: *", "Try again" },
	{ "down", "it is *, and was not checked", "Start swarmbox there: swarmbox manager" },
};

static const struct column columns[] = {
	{ "NODE", "Node" }, { "PROBLEM", "Problem" }, { "WHAT TO DO", "Advice" },
};

struct checkup {
	struct cli *cli;
	const struct json *nodes;	/* NULL: only this host was checked */
	struct rows rows;
	struct map answered;		/* ids of nodes */
};

/* Returns the node with that id, or NULL. */
static const struct json *find_checked_node(const struct checkup *c, struct slice id)
{
	const struct json *node = json_first(c->nodes);

	while (node && !slice_equal(json_string(json_get(node, "ID")), id))
		node = json_next(node);
	return node;
}

static const char *host_of_id(const struct checkup *c, struct slice id)
{
	const struct json *node = find_checked_node(c, id);

	return node ? json_text(c->cli->arena, json_get(node, "Description"), "Hostname") :
		      arena_str(c->cli->arena, id);
}

static void add_finding(struct checkup *c, const char *host, struct slice check,
			struct slice detail)
{
	for (size_t i = 0; i < sizeof(findings) / sizeof(findings[0]); i++) {
		const struct finding *f = &findings[i];
		struct slice after = slice_of(f->problem), before = slice_cut(&after, '*');
		const char **row;

		if (!slice_is(check, f->check))
			continue;
		row = rows_add(&c->rows);
		row[0] = host;
		row[1] = arena_printf(c->cli->arena, "%.*s%s%.*s", SLICE_ARGS(before), after.data ?
				      host_of_id(c, detail) : "", SLICE_ARGS(after));
		row[2] = f->advice;
	}
}

/* Reads the lines "NODE-ID CHECK DETAIL". A node that is down sends no packets, so the others'
 * findings about it say nothing new. */
static void read_findings(struct checkup *c, struct slice lines)
{
	struct slice rest = lines;

	while (rest.len) {
		struct slice line = slice_cut(&rest, '\n');

		if (line.len)
			map_set(&c->answered, slice_cut(&line, ' '), c);
	}
	while (lines.len) {
		struct slice detail = slice_cut(&lines, '\n'), id = slice_cut(&detail, ' ');
		struct slice check = slice_cut(&detail, ' ');

		if (!find_checked_node(c, detail) || map_find(&c->answered, detail))
			add_finding(c, host_of_id(c, id), check, detail);
	}
	for (const struct json *node = json_first(c->nodes); node; node = json_next(node)) {
		struct slice id = json_string(json_get(node, "ID"));

		if (!map_find(&c->answered, id))
			add_finding(c, host_of_id(c, id), SLICE("down"),
				    json_string(json_get(json_get(node, "Status"), "State")));
	}
}

static void read_own_findings(struct checkup *c, struct slice lines)
{
	while (lines.len) {
		struct slice detail = slice_cut(&lines, '\n'), check = slice_cut(&detail, ' ');

		add_finding(c, "this host", check, detail);
	}
}

static void write_findings(const struct checkup *c, struct buf *out)
{
	for (uint32_t i = 0; i < c->rows.count; i++) {
		const char **row = &c->rows.cells[i * 3];

		rows_add_text(out, row[0]);
		buf_add_str(out, ": ");
		rows_add_text(out, row[1]);
		buf_add_str(out, "\n    ");
		for (const char *at = row[2]; *at; at++) {
			buf_add_char(out, *at);
			if (at[0] == '.' && at[1] == ' ')
				buf_add_str(out, "\n   ");	/* a line for each sentence */
		}
		buf_add_char(out, '\n');
	}
	if (c->nodes)
		buf_printf(out, "%zu nodes", c->answered.count);
	else
		buf_add_str(out, "Engine, folders, disk, memory, clock and kernel");
	buf_printf(out, " checked, %u problem%s found\n", c->rows.count,
		   c->rows.count == 1 ? "" : "s");
}

/* Prints what the lines say, and returns the exit status. */
static int print_checkup(struct checkup *c, struct slice lines)
{
	struct cli *cli = c->cli;
	struct errmsg msg = { "" };
	enum rows_form form;
	struct buf out;
	int err;

	if (rows_form(cli->options, &form, &msg) < 0)
		return cli_failed(cli, &msg);
	rows_init(&c->rows, cli->arena, columns, sizeof(columns) / sizeof(columns[0]));
	map_init(&c->answered);
	(c->nodes ? read_findings : read_own_findings)(c, lines);
	buf_init(&out, CLI_TEXT_MAX);
	if (form == ROWS_TABLE)
		write_findings(c, &out);
	else
		rows_write(&c->rows, form, &out);
	err = rows_finish(cli->options, cli->arena, &out, &msg);
	if (err == 0)
		cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	map_done(&c->answered);
	return err < 0 ? cli_failed(cli, &msg) : c->rows.count ? NETWORK_UNHEALTHY : 0;
}

int network_doctor_host(struct cli *cli, struct slice lines)
{
	return print_checkup(&(struct checkup){ .cli = cli }, lines);
}

int network_doctor(struct cli *cli)
{
	struct cli_request check = { .path = "/swarm/check" };
	struct checkup c = { .cli = cli };
	struct errmsg msg = { "" };
	struct cli_answer answer;

	if (cli_get(cli, cli->arena, "/nodes", &c.nodes, &msg) < 0 ||
	    cli_call(cli, &check, cli->arena, &answer, &msg) < 0)
		return cli_failed(cli, &msg);
	return print_checkup(&c, answer.body);
}
