/* Implements advice.h. `machine env` sets docker's environment variables. It also sets swarmbox's
 * variables only with --swarm, so the two programs may use different hosts. */
#include "applets/lib/cli/advice.h"
#include <string.h>
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/service_file.h"
#include "base/ip.h"
#include "applets/lib/engine/sockets.h"
#include "http/url.h"

enum api_place { PLACE_HERE, PLACE_TCP, PLACE_SSH, PLACE_PAGE };

static enum api_place place_of_address(const char *address)
{
	const struct slice text = slice_of(address);
	struct http_address to;
	struct ip ip;

	if (slice_has_prefix(text, "ssh://"))
		return PLACE_SSH;
	if (slice_has_prefix(text, "https://"))
		return PLACE_PAGE;
	if (http_address_parse(text, &to, NULL) < 0 || to.kind != HTTP_ADDRESS_TCP ||
	    slice_is(to.host, "localhost"))
		return PLACE_HERE;
	return ip_parse(to.host, &ip) == 0 && ip_is_loopback(ip) ? PLACE_HERE : PLACE_TCP;
}

static bool has_default_address(const struct cli *cli)
{
	return strcmp(cli->host, CLI_HOST_DEFAULT) == 0;
}

/* Returns the machine that `machine env` has chosen, unless the user has named another address for
 * this command; else NULL. */
static const char *find_shells_machine(struct cli *cli)
{
	const char *name = cli->env(cli, "DOCKER_MACHINE_NAME");
	const struct slice docker = slice_of(cli->env(cli, "DOCKER_HOST"));

	if (!slice_of(name).len || !docker.len)
		return NULL;
	return has_default_address(cli) || slice_is(docker, cli->host) ? name : NULL;
}

/* Returns the advice for a user whose docker points to another host, while swarmbox does not. */
static const char *advise_following_docker(struct cli *cli)
{
	const char *machine = find_shells_machine(cli);

	if (!has_default_address(cli))
		return NULL;
	if (machine)
		return arena_printf(cli->arena,
				    "only docker uses the machine %s: for its swarm, run "
				    "'eval $(swarmbox machine env --swarm %s)'",
				    machine, machine);
	if (place_of_address(cli->env(cli, "DOCKER_HOST")) == PLACE_HERE)
		return NULL;
	return "swarmbox does not use $DOCKER_HOST: give the manager's address with -H or "
	       "$SWARMBOX_HOST";
}

/* Returns true if the path exists. Reading a socket fails, but not with ERR_NOT_FOUND. */
static bool has_host_file(struct cli *cli, const char *path)
{
	struct buf nothing;

	buf_init(&nothing, 1);
	const int err = cli->read_file(cli, path, 0, &nothing, NULL);

	buf_done(&nothing);
	return err != ERR_NOT_FOUND;
}

static bool has_usual_engine(struct cli *cli)
{
	static const char *const sockets[] = { SOCKETS_OF_ENGINES };
	bool is_found = false;

	for (size_t i = 0; i < sizeof(sockets) / sizeof(*sockets) && !is_found; i++)
		is_found = has_host_file(cli, sockets[i]);
	return is_found;
}

/* Returns "" for a file that cannot be read. */
static const char *read_host_settings(struct cli *cli, const char *path)
{
	struct buf text;

	buf_init(&text, SERVICE_FILE_MAX);
	const int err = cli->read_file(cli, path, SERVICE_FILE_MAX, &text, NULL);
	const char *kept = err < 0 ? "" : arena_str(cli->arena, buf_slice(&text));

	buf_done(&text);
	return kept;
}

/* Returns advice on using the installed swarmbox service, or NULL if this host has none. A daemon
 * started by hand would prevent that service from starting. */
static const char *advise_about_service(struct cli *cli)
{
	const char *const *unit = service_file_paths(INIT_SYSTEMD);
	const char *start = NULL;

	while (*unit && !*read_host_settings(cli, *unit))
		unit++;
	if (*unit && slice_has_prefix(slice_of(read_host_settings(cli, "/proc/1/comm")), "systemd"))
		start = "systemctl start swarmbox";
	else if (*read_host_settings(cli, SERVICE_FILE_SCRIPT))
		start = SERVICE_FILE_SCRIPT " start";
	if (!start)
		return NULL;
	const char *options = read_host_settings(cli, SERVICE_FILE_DEFAULTS);

	if (strstr(options, "--run-dir") || strstr(options, "--host 'unix://"))
		return "name the service's socket with -H: " SERVICE_FILE_DEFAULTS
		       " has its options";
	return arena_printf(cli->arena, "start its service with '%s'", start);
}

static const char *advise_at_this_host(struct cli *cli, int err)
{
	const char *elsewhere = advise_following_docker(cli);

	if (err != ERR_NOT_FOUND && err != ERR_UNAVAILABLE && err != ERR_DENIED)
		return NULL;
	if (elsewhere)
		return elsewhere;
	if (err == ERR_DENIED)
		return "this needs root, or the group of the engine's socket, such as docker";
	const char *of_service = has_default_address(cli) ? advise_about_service(cli) : NULL;

	if (of_service)
		return of_service;
	if (has_default_address(cli) && !has_usual_engine(cli))
		return "name a manager with -H ssh://USER@HOST. To be a node, this computer needs "
		       "a running Docker or Podman, and then 'swarmbox init' or 'swarmbox manager'";
	return "start it with 'swarmbox init' or 'swarmbox manager'";
}

static const char *advise_about_port(struct cli *cli, int err)
{
	const char *machine = find_shells_machine(cli);

	if (err == ERR_DENIED)
		return "check the certificates in $SWARMBOX_CERT_PATH";
	if (err != ERR_NOT_FOUND && err != ERR_UNAVAILABLE && err != ERR_TIMEOUT)
		return NULL;
	return arena_printf(cli->arena,
			    "check that %s is up, that its service swarmbox runs, and that no "
			    "firewall blocks the port",
			    machine ? arena_printf(cli->arena, "the machine %s", machine) :
				      "the host");
}

const char *advice_unreachable(struct cli *cli, int err)
{
	switch (place_of_address(cli->host)) {
	case PLACE_HERE:
		return advise_at_this_host(cli, err);
	case PLACE_TCP:
		return advise_about_port(cli, err);
	case PLACE_SSH:
		/* ssh does not report why it has closed a connection, so list all likely causes. */
		if (err != ERR_IO && err != ERR_UNAVAILABLE)
			break;
		return "check that ssh can log in there, that the service swarmbox runs there, and "
		       "that the user may use its socket";
	case PLACE_PAGE:
		break;
	}
	return NULL;
}

const char *advice_no_swarm(struct cli *cli)
{
	const char *machine = find_shells_machine(cli);

	if (has_default_address(cli))
		return advise_following_docker(cli);
	if (machine)
		return arena_printf(cli->arena,
				    "run 'swarmbox machine join --swarm NAME %s' if that machine "
				    "is in no swarm, and 'eval $(swarmbox machine env --swarm %s)'",
				    machine, machine);
	if (place_of_address(cli->host) == PLACE_HERE)
		return NULL;
	return arena_printf(cli->arena,
			    "name a manager instead of %s, or run 'swarmbox init' or "
			    "'swarmbox join' on that host",
			    cli->host);
}

/* A daemon in the background creates /run/swarmbox/background (applets/daemon/host/detached.h). */
const char *advice_no_service(struct cli *cli)
{
	if (!has_default_address(cli) || !has_host_file(cli, "/run/swarmbox/background") ||
	    advise_about_service(cli))
		return NULL;
	return "this node does not start after a reboot: run 'swarmbox daemon install'";
}
