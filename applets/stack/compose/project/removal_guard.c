/* Implements removal_guard.h. One host has many addresses, and a local socket may be forwarded to
 * another host. So both ends are asked who they are; the addresses are compared only if one end
 * does not answer. */
#include "applets/stack/compose/project/removal_guard.h"
#include "applets/stack/compose/compose.h"
#include <string.h>
#include "applets/lib/cli/registry_auth.h"
#include "base/ip.h"

enum { INFO_TIMEOUT_MS = 10000 };

static const struct cli_request info_request = { .path = "/info", .timeout_ms = INFO_TIMEOUT_MS };

static bool is_local_socket(const char *address)
{
	return slice_has_prefix(slice_of(address), "unix://");
}

/* Returns the host of [SCHEME://][USER@]HOST[:PORT][/PATH], with an IP address in canonical
 * form. */
static struct slice host_in_url(struct arena *a, const char *address)
{
	const char *scheme_end = strstr(address, "://");
	struct slice rest = slice_of(scheme_end ? scheme_end + strlen("://") : address);
	struct ip ip;

	if (is_local_socket(address))
		/* A local socket must not equal "localhost", because the ports of localhost often
		 * lead to virtual machines. */
		return SLICE("/");
	rest = slice_cut(&rest, '/');
	if (slice_find(rest, '@') < rest.len)
		slice_cut(&rest, '@');
	const bool has_brackets = slice_has_prefix(rest, "[");

	rest = slice_skip(rest, has_brackets);
	const struct slice host = slice_cut(&rest, has_brackets ? ']' : ':');

	return ip_parse(host, &ip) < 0 ? host : slice_of(ip_format(ip, arena_new(a, IP_TEXT_MAX)));
}

/* Returns NULL unless the answer describes a host. */
static const struct json *parse_host_info(struct arena *a, const struct cli_answer *answer)
{
	const struct json *info;

	if (answer->status != 200 || json_parse(a, answer->body, &info, NULL) < 0)
		return NULL;
	return json_string(json_get(info, "Name")).len ? info : NULL;
}

static const struct json *ask_swarm_host(struct cli *cli)
{
	struct cli_answer answer = { .status = 0 };
	struct errmsg ignored = { "" };

	/* the status shows a failure */
	(void)cli_call(cli, &info_request, cli->arena, &answer, &ignored);
	return parse_host_info(cli->arena, &answer);
}

static bool has_same_text(const struct json *a, const struct json *b, const char *key)
{
	return slice_equal(json_string(json_get(a, key)), json_string(json_get(b, key)));
}

/* Returns true if the docker context leads to the swarm's host. Both the name and the engine's id
 * must match: cloned hosts share the id, and unrelated hosts may share a name. */
static bool leads_to_swarm_host(struct cli *cli, const char *context)
{
	const struct compose_edge *edge = cli->edge;
	struct arena *a = cli->arena;
	struct cli_answer answer = { .status = 0 };
	const char *address = edge->ask_context(cli, context, &info_request, &answer);
	const struct json *theirs = parse_host_info(a, &answer);
	const struct json *ours = theirs ? ask_swarm_host(cli) : NULL;

	if (!ours)
		return slice_is_nocase(host_in_url(a, address),
				       arena_str(a, host_in_url(a, cli->host)));
	if (!has_same_text(ours, theirs, "Name"))
		return false;
	if (has_same_text(ours, theirs, "ID"))
		return true;
	/* The ids differ. Podman invents a new id for each answer, so ask again: if our own host's
	 * id changes too, the matching name has to suffice. */
	const struct json *again = ask_swarm_host(cli);

	return again && !has_same_text(ours, again, "ID");
}

/* Returns the choice of `docker context use`, or "". Docker, too, ignores an unreadable file. */
static const char *read_current_context(struct cli *cli)
{
	struct errmsg ignored = { "" };
	const struct json *config;
	const char *path;

	if (docker_config_read(cli, &config, &path, &ignored) < 0)
		return "";
	const char *name = json_text(cli->arena, config, "currentContext");

	return strcmp(name, "default") == 0 ? "" : name;
}

/* Follows docker's order: DOCKER_HOST, DOCKER_CONTEXT, the current context. */
static int check_docker_address(struct cli *cli, struct errmsg *msg)
{
	const bool has_host = slice_of(cli->env(cli, "DOCKER_HOST")).len > 0;
	const char *variable = has_host ? "DOCKER_HOST" : "DOCKER_CONTEXT";
	const bool is_set = slice_of(cli->env(cli, variable)).len > 0;
	const char *value = is_set ? cli->env(cli, variable) : read_current_context(cli);

	if (!*value || strcmp(value, cli->host) == 0 ||
	    leads_to_swarm_host(cli, has_host ? "default" : value))
		return 0;
	return errmsg_set(msg, ERR_DENIED,
			  "nothing was removed, because %s%c%.150s and SWARMBOX_HOST=%.150s "
			  "do not lead to the same host: %s",
			  is_set ? variable : "docker's current context", is_set ? '=' : ' ', value,
			  cli->host,
			  is_set ? "unset one of them" : "choose one with --context or --host");
}

int removal_guard_check(struct cli *cli, struct errmsg *msg)
{
	const struct compose_edge *edge = cli->edge;

	if (!edge->is_stand_in)
		return 0;
	if (slice_is(slice_of(edge->overriding), cli->host) && check_docker_address(cli, msg) < 0)
		return ERR_DENIED;
	if (!is_local_socket(cli->host))
		cli_printf(cli, CLI_ERR, "Using the swarm at %s\n", cli->host);
	return 0;
}
