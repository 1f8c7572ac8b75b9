/* `swarmbox info`: shows this node's role, engine and swarm. */
#include <string.h>

#include "applets/lib/cli/format.h"
#include "applets/lib/cli/objects.h"
#include "applets/swarm/commands.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/settings.h"

struct info_options {
	const char *format;
};

static struct slice member_text(const struct json *object, const char *key)
{
	return json_string(json_get(object, key));
}

static long long member_number(const struct json *object, const char *key)
{
	int64_t value = 0;

	return json_to_i64(json_get(object, key), &value) < 0 ? 0 : (long long)value;
}

static void print_managers(struct buf *out, const struct json *list)
{
	if (json_count(list))
		buf_add_str(out, "  Manager Addresses:\n");
	for (const struct json *e = json_first(list); e; e = json_next(e))
		buf_printf(out, "   %.*s\n", SLICE_ARGS(member_text(e, "Addr")));
}

/* An update replaces such a list as a whole, so its user needs the present one. */
static void print_list_setting(struct buf *out, const struct cluster *c, const char *title,
			       const char *key)
{
	const char *list = objects_label(&c->spec.labels, key);

	if (*list)
		buf_printf(out, "  %s: %s\n", title, list);
}

static void put_swarm(struct arena *a, struct buf *out, const struct json *swarm)
{
	int is_manager = json_is_true(json_get(swarm, "ControlAvailable"));
	struct cluster c;

	objects_decode(a, &cluster_table, json_get(swarm, "Cluster"), &c);
	buf_printf(out, "Swarm: %.*s\n", SLICE_ARGS(member_text(swarm, "LocalNodeState")));
	if (slice_is(member_text(swarm, "LocalNodeState"), "locked"))
		buf_add_str(out, "  Error: the node's data is encrypted: 'swarmbox swarm unlock' "
			    "reads the unlock key and starts the node\n");
	else if (member_text(swarm, "Error").len)
		buf_printf(out, "  Error: %.*s\n", SLICE_ARGS(member_text(swarm, "Error")));
	if (!member_text(swarm, "NodeID").len)
		return;
	buf_printf(out, "  NodeID: %.*s\n  Is Manager: %s\n",
		   SLICE_ARGS(member_text(swarm, "NodeID")),
		is_manager ? "true" : "false");
	if (is_manager)
		buf_printf(out, "  ClusterID: %s\n  Managers: %lld\n  Nodes: %lld\n", c.meta.id,
			member_number(swarm, "Managers"), member_number(swarm, "Nodes"));
	if (is_manager && json_type(json_get(swarm, "Cluster")) == JSON_OBJECT)
		buf_printf(out, "  Level: %u%s\n  Encryption: %s\n", level_of_number(c.level),
			   cluster_holds_level(&c.spec) ? " (held)" : "",
			   encryption_is_on(&c) ? "on" : "off");
	print_list_setting(out, &c, "Route Defaults", ROUTE_DEFAULTS_LABEL);
	print_list_setting(out, &c, "Traefik Labels", TRAEFIK_LABELS_LABEL);
	print_list_setting(out, &c, "Traefik Configs", TRAEFIK_CONFIG_LABEL);
	print_list_setting(out, &c, "Traefik ACME", TRAEFIK_ACME_LABEL);
	buf_printf(out, "  Node Address: %.*s\n", SLICE_ARGS(member_text(swarm, "NodeAddr")));
	print_managers(out, json_get(swarm, "RemoteManagers"));
}

static void put_info(struct arena *a, struct buf *out, const struct json *info)
{
	const struct json *ours = json_get(info, "Swarmbox");

	buf_printf(out, "Name: %.*s\nVersion: %.*s\nData Folder: %.*s\n",
		SLICE_ARGS(member_text(info, "Name")), SLICE_ARGS(member_text(ours, "Version")),
		SLICE_ARGS(member_text(ours, "DataDir")));
	buf_printf(out, "Engine: %.*s at %.*s\n", SLICE_ARGS(member_text(info, "ServerVersion")),
		SLICE_ARGS(member_text(ours, "Engine")));
	/* A locked node does not know it yet. */
	if (member_number(info, "NCPU"))
		buf_printf(out, "Host: %lld CPUs, %lld MiB, %.*s\n", member_number(info, "NCPU"),
			   member_number(info, "MemTotal") >> 20,
			   SLICE_ARGS(member_text(info, "Architecture")));
	put_swarm(a, out, json_get(info, "Swarm"));
	for (const struct json *e = json_first(json_get(info, "Warnings")); e; e = json_next(e))
		buf_printf(out, "%.*s\n", SLICE_ARGS(json_string(e)));
}

/* Adds the log's level and place. Omits them if the daemon does not tell them. */
static void put_log(struct cli *cli, struct buf *out)
{
	struct errmsg msg = { "" };
	const struct json *root;

	if (cli_get(cli, cli->arena, "/v1/log/level", &root, &msg) < 0)
		return;
	buf_printf(out, "Log: %.*s (swarmbox logs), level %.*s (swarmbox log-level)\n",
		   SLICE_ARGS(member_text(root, "Place")), SLICE_ARGS(member_text(root, "Level")));
}

static int print_info(struct cli *cli)
{
	const struct info_options *o = cli->options;
	/* For people only the swarm's part, which comes at once even if the engine hangs. */
	struct cli_request r = { .path = o->format ? "/info" : "/info?scope=swarm" };
	struct errmsg msg = { "" };
	struct cli_answer answer;
	const struct json *root;
	struct json_writer w;
	struct buf out;
	int is_json = o->format && strcmp(o->format, "json") == 0, err = 0;

	if (o->format && !is_json && !format_is_template(o->format))
		return cli_usage(cli, "--format: \"%s\" is not json or a template such as "
			"{{.Name}}", o->format);
	if (cli_call(cli, &r, cli->arena, &answer, &msg) < 0 ||
	    (is_json ? json_parse : cli_parse_shown)(cli->arena, answer.body, &root, &msg) < 0)
		return cli_failed(cli, &msg);
	buf_init(&out, CLI_TEXT_MAX);
	if (o->format && !is_json) {
		err = format_object(cli->arena, o->format, root, &out, &msg);
	} else if (is_json) {
		json_begin(&w, &out);
		json_write_node(&w, root);
		buf_add_char(&out, '\n');
	} else {
		put_info(cli->arena, &out, root);
		put_log(cli, &out);
	}
	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

static const struct option info_options[] = {
	{ "format", 'f', OPTION_STRING, NULL, NULL, "Output format: json, or a Go template",
	  offsetof(struct info_options, format), NULL },
	{ .name = NULL },
};

const struct command swarm_info_commands[] = {
	{ .name = "", .summary = "Show this node's role, engine and swarm", .arguments = "",
	  .options = info_options, .size = sizeof(struct info_options), .run = print_info },
	{ .name = NULL },
};
