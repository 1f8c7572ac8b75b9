/* `node inspect`, with --pretty as in docker. */
#include <string.h>

#include "applets/lib/cli/inspect.h"
#include "applets/swarm/node/node.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/node.h"

const struct option node_inspect_options[] = { INSPECT_FORMAT, INSPECT_PRETTY, { .name = NULL } };

static const char *or_empty(const char *text)
{
	return text ? text : "";
}

static const char *const availabilities[] = { "Active", "Pause", "Drain" };
static const char *const states[] = { "Unknown", "Down", "Ready", "Disconnected" };

static void print_node_labels(struct buf *out, const struct labels *l)
{
	if (l->count)
		buf_add_str(out, "Labels:\n");
	for (uint32_t i = 0; i < l->count; i++)
		buf_printf(out, " - %s=%s\n", l->items[i].key, l->items[i].value);
}

static void put_tls(struct buf *out, const struct tls_info *tls)
{
	struct slice root = slice_trim(slice_of(tls->trust_root));
	struct slice subject = slice_of(tls->cert_issuer_subject);
	struct slice key = slice_of(tls->cert_issuer_public_key);

	if (!root.len && !subject.len && !key.len)
		return;
	buf_add_str(out, "TLS Info:\n TrustRoot:\n");
	/* cli_parse_shown replaced the line breaks by '?', which does not occur in PEM. */
	for (size_t i = 0; i < root.len; i++) {
		if (root.data[i] != '?' || i + 1 < root.len)
			buf_add_char(out, root.data[i] == '?' ? '\n' : root.data[i]);
	}
	buf_add_char(out, '\n');
	buf_printf(out, " Issuer Subject:\t%.*s\n Issuer Public Key:\t%.*s\n",
		SLICE_ARGS(subject), SLICE_ARGS(key));
}

static int print_node(struct cli *cli, const struct json *object, struct buf *out,
		      struct errmsg *msg)
{
	const struct node_description *d;
	struct node n;
	int err = model_decode(cli->arena, &node_table, MODEL_API, object, &n, msg);

	if (err < 0)
		return err;
	d = &n.description;
	buf_printf(out, "ID:\t\t\t%s\n", or_empty(n.meta.id));
	print_node_labels(out, &n.spec.labels);
	buf_printf(out, "Hostname:\t\t%s\nStatus:\n State:\t\t\t%s\n", or_empty(d->hostname),
		states[n.status.state]);
	if (n.status.message && *n.status.message)
		buf_printf(out, " Message:\t\t%s\n", n.status.message);
	buf_printf(out, " Availability:\t\t%s\n Address:\t\t%s\n",
		availabilities[n.spec.availability], or_empty(n.status.addr));
	if (n.manager_status)
		buf_printf(out, "Manager Status:\n Address:\t\t%s\n Raft Status:\t\t%s\n"
			" Leader:\t\t%s\n", or_empty(n.manager_status->addr),
			or_empty(n.manager_status->reachability),
			n.manager_status->leader ? "Yes" : "No");
	buf_printf(out, "Platform:\n Operating System:\t%s\n Architecture:\t\t%s\n",
		or_empty(d->platform.os), or_empty(d->platform.architecture));
	buf_printf(out, "Resources:\n CPUs:\t\t\t%lld\n Memory:\t\t%lldMiB\n",
		(long long)(d->resources.nano_cpus / 1000000000),
		(long long)(d->resources.memory_bytes >> 20));
	buf_printf(out, "Engine Version:\t\t%s\n", or_empty(d->engine.engine_version));
	if (d->swarmbox_version)
		buf_printf(out, "Swarmbox Version:\t%s\n", d->swarmbox_version);
	if (d->level)
		buf_printf(out, "Swarmbox Level:\t\t%u\n", level_of_number(d->level));
	put_tls(out, &d->tls_info);
	return 0;
}

static const char *inspect_path_of_node(struct cli *cli, const char *name)
{
	struct errmsg ignored = { "" };

	/* If this fails, the request for "self" will fail too, with a reason. */
	if (strcmp(name, "self") == 0)
		cli_self(cli, &name, &ignored);
	return cli_path(cli->arena, "/nodes/%s", name);
}

int node_inspect_run(struct cli *cli)
{
	return inspect_run(cli, inspect_path_of_node, print_node);
}
