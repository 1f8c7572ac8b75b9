/* `network connect`, `disconnect` and `prune`. */

#include "applets/lib/cli/words.h"
#include "applets/swarm/network/network.h"

#define ROW(letter_, name_, kind_, member, help_) \
	{ name_, letter_, kind_, NULL, NULL, help_, offsetof(struct network_flags, member), NULL }

const struct option network_connect_options[] = {
	ROW(0, "alias", OPTION_LIST, aliases, "A further name of the container"),
	ROW(0, "driver-opt", OPTION_LIST, options, "An option of the driver (key=value)"),
	ROW(0, "gw-priority", OPTION_INT, priority, "The highest priority gives the default route"),
	ROW(0, "ip", OPTION_STRING, ipv4, "IPv4 address"),
	ROW(0, "ip6", OPTION_STRING, ipv6, "IPv6 address"),
	ROW(0, "link", OPTION_LIST, links, "A name for another container (CONTAINER:NAME)"),
	ROW(0, "link-local-ip", OPTION_LIST, link_local, "A link-local address"),
	{ .name = NULL },
};

const struct option network_force_options[] = {
	ROW('f', "force", OPTION_FLAG, force, "Succeed even if it does not exist"),
	{ .name = NULL },
};

const struct option network_prune_options[] = {
	ROW(0, "filter", OPTION_LIST, filters, "until=24h, label=KEY[=VALUE] or label!=KEY"),
	ROW('f', "force", OPTION_FLAG, force, "Do not ask for confirmation"),
	{ .name = NULL },
};

/* Each of the two requests ignores the other's members. */
int network_connect_run(struct cli *cli)
{
	const struct network_flags *f = cli->options;
	const char *path = cli_path(cli->arena, "/networks/%s/%s", cli->args[0],
				    cli->command->name);
	struct errmsg msg = { "" };
	struct json_writer w;
	struct buf body;
	int err;

	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	json_open_object(&w);
	json_put_str(&w, "Container", cli->args[1]);
	json_put_bool(&w, "Force", f->force > 0);
	json_put_object(&w, "EndpointConfig");
	json_put_strings(&w, "Aliases", f->aliases.items, f->aliases.count);
	json_put_strings(&w, "Links", f->links.items, f->links.count);
	words_put_pairs(&w, "DriverOpts", &f->options);
	json_put_i64(&w, "GwPriority", f->priority.value);
	json_put_object(&w, "IPAMConfig");
	json_put_str(&w, "IPv4Address", f->ipv4);
	json_put_str(&w, "IPv6Address", f->ipv6);
	json_put_strings(&w, "LinkLocalIPs", f->link_local.items, f->link_local.count);
	json_close_object(&w);
	json_close_object(&w);
	json_close_object(&w);
	err = cli_send(cli, "POST", path, buf_slice(&body), &msg);
	buf_done(&body);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

int network_prune_run(struct cli *cli)
{
	const struct network_flags *f = cli->options;
	struct cli_request r = { .method = "POST" };
	struct errmsg msg = { "" };
	struct cli_answer answer;
	const struct json *root;
	struct buf text;
	int err = 0;

	buf_init(&text, CLI_TEXT_MAX);
	if (f->force <= 0 && !cli->ask(cli, "Remove all unused networks?", CLI_ANY_INPUT))
		err = errmsg_set(&msg, ERR_DENIED, "not confirmed: answer y, or use --force");
	buf_add_str(&text, "/networks/prune");
	if (err == 0)
		err = cli_filters(&text, &f->filters, NULL, &msg);
	r.path = buf_str(&text);
	if (err == 0)
		err = cli_call(cli, &r, cli->arena, &answer, &msg);
	buf_done(&text);
	if (err < 0 || cli_parse_shown(cli->arena, answer.body, &root, &msg) < 0)
		return cli_failed(cli, &msg);
	for (root = json_first(json_get(root, "NetworksDeleted")); root; root = json_next(root))
		cli_printf(cli, CLI_OUT, "%.*s\n", SLICE_ARGS(json_string(root)));
	return 0;
}
