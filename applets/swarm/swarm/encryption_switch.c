/* Implements encryption_switch.h. */
#include "applets/swarm/swarm/encryption_switch.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/swarm/private.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/problem.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/link.h"

enum {
	/* Time for the tunnels to start and exchange keys. A lost handshake is repeated after 5
	 * s. */
	PROOF_MS = 15000,
	PAIRS_SHOWN = 4,
};

struct proof {
	struct cli *cli;
	bool is_of_tunnel;
	bool has_switched; /* the nodes must have left the other path */
	unsigned port;
	struct objects nodes;
	struct errmsg fault; /* the last check's problem, or "" if all paths work */
};

/* A line of /swarm/check: "NODE-ID KIND SUBJECT\tDETAIL" (daemon/doctor/doctor.h). */
struct finding {
	struct slice node, kind, subject, detail;
};

static struct finding next_finding(struct slice *lines)
{
	struct finding f = { .detail = slice_cut(lines, '\n') };

	f.node = slice_cut(&f.detail, ' ');
	f.kind = slice_cut(&f.detail, ' ');
	f.subject = slice_cut(&f.detail, '\t');
	return f;
}

static bool is_kind(const struct finding *f, enum problem_kind kind)
{
	return slice_is(f->kind, problem_kinds[kind].name);
}

static const char *name_checked_node(const struct proof *p, struct arena *a, struct slice id)
{
	const struct node *n = objects_find(&p->nodes, arena_str(a, id));

	return n ? n->description.hostname : arena_str(a, id);
}

/* Returns true if `name` names the wanted path or, with is_wanted false, the other path. */
static bool names_path(const struct proof *p, struct slice name, bool is_wanted)
{
	return slice_is(name, p->is_of_tunnel == is_wanted ? PATH_TUNNEL : PATH_PLAIN);
}

/* Returns the first node that has not checked the wanted path (tunnel or plain VXLAN), or still
 * uses the other one after the switch; or NULL. Such a node has not received the swarm's setting
 * yet. */
static const struct node *find_late_node(const struct proof *p, struct slice lines)
{
	const struct node *late = NULL;
	struct map wanted, other;

	map_init(&wanted);
	map_init(&other);
	while (lines.len) {
		const struct finding f = next_finding(&lines);

		if (slice_is(f.kind, "checked") && f.subject.len)
			(void)map_set(names_path(p, f.subject, true) ? &wanted : &other, f.node,
				      NULL);
	}
	OBJECTS_EACH(node, n, &p->nodes) {
		const struct slice id = slice_of(n->meta.id);

		if (!late && (!map_find(&wanted, id) || (p->has_switched && map_find(&other, id))))
			late = n;
	}
	map_done(&wanted);
	map_done(&other);
	return late;
}

/* Returns "from h1 to h2, from h3 to h2" for the findings of a kind and a path, or NULL. */
static const char *list_broken_paths(const struct proof *p, struct arena *a, struct slice lines,
				     enum problem_kind kind, bool is_wanted)
{
	const char *list = NULL;
	unsigned count = 0;

	while (lines.len) {
		const struct finding f = next_finding(&lines);

		if (!is_kind(&f, kind) || !names_path(p, f.detail, is_wanted))
			continue;
		if (++count > PAIRS_SHOWN)
			continue;
		list = arena_printf(a, "%s%sfrom %s to %s", list ? list : "", list ? ", " : "",
				    name_checked_node(p, a, f.subject),
				    name_checked_node(p, a, f.node));
	}
	if (count <= PAIRS_SHOWN)
		return list;
	return arena_printf(a, "%s and on %u further paths", list, count - PAIRS_SHOWN);
}

/* Sets p->fault if a node lacks what the path needs. */
static void find_unfit_node(struct proof *p, struct arena *a, struct slice lines)
{
	while (lines.len && !*p->fault.text) {
		const struct finding f = next_finding(&lines);
		const bool lacks_tunnel = is_kind(&f, PROBLEM_TUN) || is_kind(&f, PROBLEM_TUNNEL) ||
					  is_kind(&f, PROBLEM_TUNNEL_RIGHTS) ||
					  is_kind(&f, PROBLEM_VXLAN) ||
					  is_kind(&f, PROBLEM_NFTABLES);

		if (!p->is_of_tunnel || !lacks_tunnel)
			continue;
		const struct problem_words *words = problem_words(arena_str(a, f.kind));
		const char *subject = arena_str(a, f.subject), *detail = arena_str(a, f.detail);

		errmsg_set(&p->fault, 0, "node %s: %s. %s", name_checked_node(p, a, f.node),
			   problem_fill(a, words->cause, subject, detail),
			   problem_fill(a, words->remedy, subject, detail));
	}
}

static void judge_findings(struct proof *p, struct arena *a, struct slice lines)
{
	const enum problem_kind silence = p->is_of_tunnel ? PROBLEM_HANDSHAKE : PROBLEM_UDP;
	const struct node *late = find_late_node(p, lines);
	const char *closed = list_broken_paths(p, a, lines, silence, true);
	const char *narrow = list_broken_paths(p, a, lines, PROBLEM_MTU, true);
	/* If the other path also drops full-size packets, the networks use their own MTU, so this
	 * is not a new problem. */
	const bool was_narrow =
		p->has_switched || list_broken_paths(p, a, lines, PROBLEM_MTU, false);

	p->fault = (struct errmsg){ "" };
	find_unfit_node(p, a, lines);
	if (*p->fault.text)
		return;
	if (late)
		errmsg_set(&p->fault, 0, "node %s does not answer: see 'swarmbox health'",
			   late->description.hostname);
	else if (closed)
		errmsg_set(&p->fault, 0, "no packets arrive %s: open UDP port %u between all nodes",
			   closed, p->port);
	else if (narrow && !was_narrow)
		errmsg_set(&p->fault, 0,
			   "only small packets arrive %s at UDP port %u: let the firewalls between "
			   "the hosts pass IP fragments",
			   narrow, p->port);
}

static int check_paths_once(void *context, struct arena *a, struct errmsg *msg)
{
	const struct cli_request check = { .path = "/swarm/check" };
	struct proof *p = context;
	struct cli_answer answer;
	const int err = cli_call(p->cli, &check, a, &answer, msg);

	if (err < 0)
		return err;
	judge_findings(p, a, answer.body);
	return !*p->fault.text;
}

/* 0 as soon as one check finds all paths working, or an error with msg. */
static int prove_paths(struct proof *p, struct errmsg *msg)
{
	const struct waiting_loop w = {
		.cli = p->cli, .look = check_paths_once, .context = p, .limit_ms = PROOF_MS
	};
	const int result = waiting_run(&w, msg);

	/* Ctrl-C may have come during a check that has succeeded. */
	if (p->cli->wait(p->cli, 0))
		return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
	if (result != 0)
		return result < 0 ? result : 0;
	return errmsg_set(msg, ERR_UNAVAILABLE, "%s", p->fault.text);
}

/* Fills in p and the cluster. Errors as cli_get. */
static int begin_proof(struct proof *p, struct cluster *cluster, struct errmsg *msg)
{
	struct cli *cli = p->cli;
	const struct json *swarm;
	const int err = cli_get(cli, cli->arena, CLI_SWARM, &swarm, msg);

	if (err < 0)
		return err;
	objects_decode(cli->arena, &cluster_table, swarm, cluster);
	p->port = cluster->data_path_port ? (unsigned)cluster->data_path_port : VXLAN_PORT;
	if (p->is_of_tunnel)
		p->port = TUNNEL_PORT;
	return objects_list(cli, cli->arena, "/nodes", &node_table, &p->nodes, msg);
}

static int set_check_label(struct cli *cli, const char *value, struct errmsg *msg)
{
	const struct swarm_edit edits[] = {
		{ "Labels", ENCRYPTION_CHECK_LABEL, EDIT_TEXT, 0, value },
		{ .section = NULL },
	};

	return swarm_change(cli, edits, ROTATE_NONE, NULL, msg);
}

void encryption_switch_cancel(struct cli *cli)
{
	struct errmsg ignored = { "" };

	/* If the label remains, it only keeps the tunnels running until the command is repeated. */
	(void)set_check_label(cli, "", &ignored);
}

int encryption_switch_prepare(struct cli *cli, bool turns_on, struct errmsg *msg)
{
	struct proof p = { .cli = cli, .is_of_tunnel = turns_on };
	struct cluster cluster;
	int err = begin_proof(&p, &cluster, msg);

	if (err < 0)
		return err;
	if (encryption_is_on(&cluster) == turns_on || p.nodes.count == 1)
		return 0;
	/* After the first call of wait, Ctrl-C no longer kills the program, so that it can report
	 * the swarm's state. */
	if (cli->wait(cli, 0))
		return errmsg_set(msg, ERR_UNAVAILABLE, "nothing has changed: interrupted");
	err = set_check_label(cli, "true", msg);
	if (err < 0)
		return errmsg_prefix(msg, err, "nothing has changed");
	cli_printf(cli, CLI_ERR, "Checking UDP port %u between %u nodes...\n", p.port,
		   p.nodes.count);
	err = prove_paths(&p, msg);
	if (err == 0)
		return 1;
	encryption_switch_cancel(cli);
	return errmsg_prefix(msg, err, "nothing has changed");
}

int encryption_switch_verify(struct cli *cli, bool turns_on, struct errmsg *msg)
{
	struct proof p = { .cli = cli, .is_of_tunnel = turns_on, .has_switched = true };
	struct cluster cluster;
	int err = begin_proof(&p, &cluster, msg);

	cli_printf(cli, CLI_ERR, "Switching the nodes...\n");
	if (err == 0)
		err = prove_paths(&p, msg);
	if (err < 0)
		return errmsg_prefix(msg, err, "encryption is %s, but the last check has failed",
				     turns_on ? "on" : "off");
	return 0;
}
