#include <stdlib.h>
#include <string.h>

#include "applets/lib/cli/inspect.h"
#include "applets/swarm/network/network.h"
#include "applets/lib/cli/rows.h"
#include "applets/lib/cli/words.h"
#include "applets/lib/flags/driver_opts.h"

static const struct column columns[] = {
	{ "NETWORK ID", "ID" }, { "NAME", "Name" }, { "DRIVER", "Driver" }, { "SCOPE", "Scope" },
	{ "LABELS", "Labels" }, { "INTERNAL", "Internal" }, { "IPV6", "IPv6" },
	{ "CREATED AT", "CreatedAt" },
};
enum { COLUMNS = sizeof(columns) / sizeof(*columns), TABLE_COLUMNS = 4 };

/* ---- ls -------------------------------------------------------------------------- */

static int compare_rows(const void *a, const void *b)
{
	const char *const *x = a, *const *y = b;

	return rows_compare_names(x[1], y[1]);
}

static int write_network_list(struct cli *cli, const struct json *array, enum rows_form form,
			      struct buf *out, struct errmsg *msg)
{
	const struct rows_options *o = cli->options;
	struct arena *a = cli->arena;
	unsigned width = form == ROWS_TABLE ? TABLE_COLUMNS : COLUMNS;
	struct rows rows;

	rows_init(&rows, a, columns, width);
	for (const struct json *e = json_first(array); e; e = json_next(e)) {
		const char **row = rows_add(&rows);

		row[0] = rows_id(a, json_text(a, e, "Id"), o->no_trunc);
		row[1] = json_text(a, e, "Name");
		row[2] = json_text(a, e, "Driver");
		row[3] = json_text(a, e, "Scope");
		if (form == ROWS_TABLE)
			continue;
		row[4] = rows_labels(a, e);
		row[5] = json_is_true(json_get(e, "Internal")) ? "true" : "false";
		row[6] = json_is_true(json_get(e, "EnableIPv6")) ? "true" : "false";
		row[7] = json_text(a, e, "Created");
	}
	if (rows.count)
		qsort(rows.cells, rows.count, width * sizeof(*rows.cells), compare_rows);
	rows_write(&rows, form, out);
	(void)msg;	/* nothing here can fail */
	return 0;
}

static int list_network_rows(struct cli *cli)
{
	static const char *const keys[] = {
		"dangling", "driver", "id", "label", "name", "scope", "type", NULL,
	};

	return cli_list(cli, "/networks", keys, write_network_list);
}

/* ---- create, rm, inspect ------------------------------------------------------------ */

struct create_options {
	const char *driver, *ipam_driver, *scope, *config_from;
	int attachable, ingress, internal, ipv4, ipv6, config_only;
	struct strings label, opt, subnet, gateway, ip_range, ipam_opt, aux_address;
};

static void put_if_given(struct json_writer *w, const char *key, const char *value)
{
	if (value)
		json_put_str(w, key, value);
}

/* Returns the index of the first subnet in the family of the value, which may be NAME=ADDRESS.
 * Without such a subnet it is 0, and the manager names the mismatch. */
static uint32_t subnet_of_value(const struct create_options *o, const char *value)
{
	const char *sign = strchr(value, '=');
	const int is_ipv6 = strchr(sign ? sign : value, ':') != NULL;

	for (uint32_t i = 0; i < o->subnet.count; i++) {
		if (is_ipv6 == (strchr(o->subnet.items[i], ':') != NULL))
			return i;
	}
	return 0;
}

static struct strings values_of_subnet(struct arena *a, const struct create_options *o,
				       const struct strings *values, uint32_t subnet)
{
	struct strings own = { 0 };

	for (uint32_t i = 0; i < values->count; i++) {
		if (subnet_of_value(o, values->items[i]) == subnet)
			own = strings_with(a, &own, values->items[i]);
	}
	return own;
}

static void write_subnet_config(struct json_writer *w, struct arena *a,
				const struct create_options *o, uint32_t subnet)
{
	const struct strings range = values_of_subnet(a, o, &o->ip_range, subnet);
	const struct strings gateway = values_of_subnet(a, o, &o->gateway, subnet);
	const struct strings reserved = values_of_subnet(a, o, &o->aux_address, subnet);

	json_open_object(w);
	json_put_str(w, "Subnet", o->subnet.items[subnet]);
	put_if_given(w, "IPRange", range.count ? range.items[range.count - 1] : NULL);
	put_if_given(w, "Gateway", gateway.count ? gateway.items[gateway.count - 1] : NULL);
	if (reserved.count)
		words_put_pairs(w, "AuxiliaryAddresses", &reserved);
	json_close_object(w);
}

static void write_create_request(struct buf *out, struct arena *a, const char *name,
				 const struct create_options *o)
{
	struct json_writer w;

	json_begin(&w, out);
	json_open_object(&w);
	json_put_str(&w, "Name", name);
	json_put_str(&w, "Driver", o->driver ? o->driver : o->config_only > 0 ? "" : "overlay");
	put_if_given(&w, "Scope", o->scope);
	if (o->config_only > 0)
		json_put_bool(&w, "ConfigOnly", 1);
	if (o->config_from) {
		json_put_object(&w, "ConfigFrom");
		json_put_str(&w, "Network", o->config_from);
		json_close_object(&w);
	}
	if (o->ipv4)
		json_put_bool(&w, "EnableIPv4", o->ipv4 > 0);
	json_put_bool(&w, "Internal", o->internal > 0);
	json_put_bool(&w, "Attachable", o->attachable > 0);
	json_put_bool(&w, "Ingress", o->ingress > 0);
	json_put_bool(&w, "EnableIPv6", o->ipv6 > 0);
	json_put_object(&w, "IPAM");
	json_put_str(&w, "Driver", o->ipam_driver ? o->ipam_driver : "default");
	if (o->ipam_opt.count)
		words_put_pairs(&w, "Options", &o->ipam_opt);
	json_put_array(&w, "Config");
	for (uint32_t i = 0; i < o->subnet.count; i++)
		write_subnet_config(&w, a, o, i);
	json_close_array(&w);
	json_close_object(&w);
	words_put_pairs(&w, "Options", &o->opt);
	words_put_pairs(&w, "Labels", &o->label);
	json_close_object(&w);
}

static int check_option_flags(struct arena *a, const char *flag, enum driver_opts_place place,
			      const struct strings *given, struct errmsg *msg)
{
	for (uint32_t i = 0; i < given->count; i++) {
		struct label option;

		option.key = words_key(a, given->items[i], &option.value);
		if (driver_opts_check(place, &option, msg) < 0)
			return errmsg_prefix(msg, ERR_UNSUPPORTED, "%s", flag);
	}
	return 0;
}

/* A local network is the engine's, which gets all options. */
static int check_driver_flags(struct arena *a, const struct create_options *o, struct errmsg *msg)
{
	const bool is_overlay = o->driver ? strcmp(o->driver, "overlay") == 0 : o->config_only <= 0;

	if (!is_overlay && !slice_is(slice_of(o->scope), "swarm"))
		return 0;
	if (check_option_flags(a, "--opt", driver_opts_place_of(o->driver, false), &o->opt,
			       msg) < 0)
		return ERR_UNSUPPORTED;
	return check_option_flags(a, "--ipam-opt", OPTS_OF_IPAM, &o->ipam_opt, msg);
}

static int create_network(struct cli *cli)
{
	const struct create_options *o = cli->options;
	struct cli_request r = { .method = "POST", .path = "/networks/create" };
	struct errmsg msg = { "" };
	const struct json *root = NULL;
	struct cli_answer answer;
	struct buf body;
	int err;

	if (!o->subnet.count && (o->gateway.count || o->ip_range.count || o->aux_address.count))
		return cli_usage(cli, "--aux-address, --gateway and --ip-range need --subnet");
	if (check_driver_flags(cli->arena, o, &msg) < 0)
		return cli_failed(cli, &msg);
	buf_init(&body, CLI_TEXT_MAX);
	write_create_request(&body, cli->arena, cli->args[0], o);
	r.body = buf_slice(&body);
	err = cli_call(cli, &r, cli->arena, &answer, &msg);
	buf_done(&body);
	if (err == 0)
		err = json_parse(cli->arena, answer.body, &root, &msg);
	if (err < 0)
		return cli_failed(cli, &msg);
	if (json_string(json_get(root, "Warning")).len)
		cli_printf(cli, CLI_ERR, "swarmbox: warning: %s\n",
			   json_text(cli->arena, root, "Warning"));
	cli_printf(cli, CLI_OUT, "%s\n", json_text(cli->arena, root, "Id"));
	return 0;
}

static int remove_networks(struct cli *cli)
{
	cli->forgives = ((const struct network_flags *)cli->options)->force > 0;
	return cli_delete(cli, "/networks/%s");
}

static const char *network_path(struct cli *cli, const char *name)
{
	const struct inspect_options *o = cli->options;

	return cli_path(cli->arena, o->verbose > 0 ? "/networks/%s?verbose=true" : "/networks/%s",
			name);
}

static int inspect_networks(struct cli *cli)
{
	return inspect_run(cli, network_path, NULL);
}

/* ---- the table ------------------------------------------------------------------- */

static const struct option list_options[] = {
	ROWS_FILTER, ROWS_FORMAT, ROWS_NO_TRUNC, ROWS_QUIET_FLAG, { .name = NULL },
};

static const struct option doctor_options[] = { ROWS_FORMAT, { .name = NULL } };

static const struct option inspect_options[] = {
	INSPECT_FORMAT,
	{ "verbose", 'v', OPTION_FLAG, NULL, NULL, "Also show the services and their tasks",
	  offsetof(struct inspect_options, verbose), NULL },
	{ .name = NULL },
};

#define ROW(letter_, name_, kind_, member, default_, help_) \
	{ name_, letter_, kind_, NULL, default_, help_, \
	  offsetof(struct create_options, member), NULL }

static const struct option create_options[] = {
	ROW(0, "attachable", OPTION_FLAG, attachable, NULL, "Allow standalone containers to join"),
	ROW(0, "aux-address", OPTION_LIST, aux_address, NULL, "A reserved address (name=address)"),
	ROW(0, "config-from", OPTION_STRING, config_from, NULL, "Use this network's settings"),
	ROW(0, "config-only", OPTION_FLAG, config_only, NULL, "Only keep settings for others"),
	ROW('d', "driver", OPTION_STRING, driver, "overlay", "Driver of the network"),
	ROW(0, "gateway", OPTION_LIST, gateway, NULL, "Gateway of the subnet in its family"),
	ROW(0, "ingress", OPTION_FLAG, ingress, NULL,
	    "Use the network for published ports, after the ingress network was removed"),
	ROW(0, "internal", OPTION_FLAG, internal, NULL, "Block access to the outside"),
	ROW(0, "ip-range", OPTION_LIST, ip_range, NULL,
	    "Part of the subnet for container addresses"),
	ROW(0, "ipam-driver", OPTION_STRING, ipam_driver, NULL, "Driver that assigns addresses"),
	ROW(0, "ipam-opt", OPTION_LIST, ipam_opt, NULL, "An option of that driver (key=value)"),
	ROW(0, "ipv4", OPTION_FLAG, ipv4, "true", "Give containers IPv4 addresses"),
	ROW(0, "ipv6", OPTION_FLAG, ipv6, NULL, "Give tasks IPv6 addresses, too"),
	ROW(0, "label", OPTION_LIST, label, NULL, "A label (key=value)"),
	ROW('o', "opt", OPTION_LIST, opt, NULL, "An option of the driver (key=value)"),
	ROW(0, "scope", OPTION_STRING, scope, NULL, "local or swarm"),
	ROW(0, "subnet", OPTION_LIST, subnet, NULL,
	    "Addresses of the network (10.1.0.0/24); also one for --ipv6 (fd00:1::/64)"),
	{ .name = NULL },
};

const struct command network_commands[] = {
	{ .name = "connect", .summary = "Connect a container of this host to a network",
	  .arguments = "NETWORK CONTAINER", .options = network_connect_options,
	  .size = sizeof(struct network_flags), .run = network_connect_run, .args_min = 2,
	  .args_max = 2 },
	{ .name = "create", .summary = "Create a network", .arguments = "NETWORK",
	  .example = "-d overlay --opt encrypted back",
	  .options = create_options, .size = sizeof(struct create_options), .run = create_network,
	  .args_min = 1, .args_max = 1 },
	{ .name = "disconnect", .summary = "Disconnect a container from a network",
	  .arguments = "NETWORK CONTAINER", .options = network_force_options,
	  .size = sizeof(struct network_flags), .run = network_connect_run, .args_min = 2,
	  .args_max = 2 },
	{ .name = "doctor", .summary = "Check the connections between all nodes, and say what is "
	  "wrong and what to do (exit status 2)",
	  .arguments = "", .options = doctor_options, .size = sizeof(struct rows_options),
	  .run = network_doctor },
	{ .name = "inspect", .summary = "Show details of one or more networks",
	  .arguments = "NETWORK [NETWORK...]", .options = inspect_options,
	  .size = sizeof(struct inspect_options), .run = inspect_networks,
	  .shows = 1, .args_min = 1,
	  .args_max = -1 },
	{ .name = "ls", .summary = "List networks", .arguments = "", .options = list_options,
	  .size = sizeof(struct rows_options), .run = list_network_rows, .shows = 1 },
	{ .name = "prune", .summary = "Remove unused networks of the swarm and of this host",
	  .arguments = "", .options = network_prune_options, .size = sizeof(struct network_flags),
	  .run = network_prune_run },
	{ .name = "rm", .summary = "Remove one or more networks",
	  .options = network_force_options, .size = sizeof(struct network_flags),
	  .arguments = "NETWORK [NETWORK...]", .run = remove_networks, .args_min = 1,
	  .args_max = -1 },
	{ .name = NULL },
};
