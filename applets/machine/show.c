/* The commands that print something about one machine. `env` and `config` print the same bytes as
 * docker-machine, because scripts evaluate them. */
#include <string.h>

#include "applets/lib/model/version.h"
#include "applets/lib/cli/format.h"
#include "applets/machine/commands.h"
#include "applets/machine/swarm.h"

/* Returns 0 if the machine runs, and its address is known; else prints why not. */
static int check_running(struct cli *cli, struct machine *m)
{
	struct errmsg msg = { { 0 } };
	enum machine_state state = MACHINE_NONE;

	if (commands_state(m, &state, &msg) < 0)
		return commands_failed(cli, m, &msg);
	if (state != MACHINE_RUNNING)
		return cli_fail(cli, "%s: Host is not running", m->name);
	if (!*machine_url(m))
		return cli_fail(cli, "%s: its address is not known", m->name);
	return 0;
}

static int open_running(struct cli *cli, int arg, struct machine *m)
{
	int status = commands_open(cli, arg, m);

	return status ? status : check_running(cli, m);
}

static int print_address(struct cli *cli, struct machine *m)
{
	int status = check_running(cli, m);

	if (status == 0)
		cli_printf(cli, CLI_OUT, "%s\n", driver_text(m, MACHINE_ADDRESS));
	return status;
}

int show_ip(struct cli *cli)
{
	int status = 0;

	/* One after the other, because the order of the lines counts. */
	for (int i = 0; status == 0 && i < (cli->arg_count ? cli->arg_count : 1); i++) {
		struct machine m;

		status = commands_open(cli, i, &m);
		if (status == 0)
			status = print_address(cli, &m);
	}
	return status;
}

int show_url(struct cli *cli)
{
	struct machine m;
	int status = open_running(cli, 0, &m);

	if (status == 0)
		cli_printf(cli, CLI_OUT, "%s\n", machine_url(&m));
	return status;
}

int show_status(struct cli *cli)
{
	struct errmsg msg = { { 0 } };
	enum machine_state state = MACHINE_NONE;
	struct machine m;
	int status = commands_open(cli, 0, &m);

	if (status)
		return status;
	if (commands_state(&m, &state, &msg) < 0)
		return commands_failed(cli, &m, &msg);
	cli_printf(cli, CLI_OUT, "%s\n", machine_states[state]);
	return 0;
}

int show_inspect(struct cli *cli)
{
	const struct machine_options *o = cli->options;
	struct errmsg msg = { { 0 } };
	const struct json *object = NULL;
	struct machine m;
	struct buf text, out;
	int err, status = commands_open(cli, 0, &m);

	if (status)
		return status;
	buf_init(&text, MACHINE_CONFIG_MAX);
	buf_init(&out, CLI_TEXT_MAX);
	tree_write(m.config, 4, &text);
	err = o->format ? json_parse(cli->arena, buf_slice(&text), &object, &msg) : 0;
	if (err == 0 && o->format)
		err = format_object(cli->arena, o->format, object, &out, &msg);
	else if (err == 0)
		buf_printf(&text, "\n");
	if (err == 0)
		cli_write(cli, CLI_OUT, o->format ? &out : &text);
	buf_done(&text);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

int show_version(struct cli *cli)
{
	struct errmsg msg = { { 0 } };
	struct certificates c;
	const char *version;
	struct machine m;
	int status;

	if (cli->arg_count == 0) {
		cli_printf(cli, CLI_OUT, "swarmbox-machine version %s\n", version_text);
		return 0;
	}
	status = commands_open(cli, 0, &m);
	if (status)
		return status;
	if (certificates_client(&m, &c, &msg) < 0 || certificates_ask(&m, &c, &version, &msg) < 0)
		return commands_failed(cli, &m, &msg);
	(void)errmsg_set(&msg, 0, "%s", version);	/* hides control characters */
	cli_printf(cli, CLI_OUT, "%s\n", msg.text);
	return 0;
}

/* ---- env, config ------------------------------------------------------------------------ */

/* Opens a running machine whose engine accepts our certificates. An adopted engine (the driver
 * `none`) is not asked; it may have no certificates. */
static int open_connected(struct cli *cli, struct machine *m, int *has_certificates)
{
	struct errmsg msg = { { 0 } };
	struct certificates c = { "", "", "", "", "" };
	const char *version;
	int err, status = commands_open(cli, 0, m);

	if (status)
		return status;
	if (((const struct machine_options *)cli->options)->swarm > 0 && !*swarm_name(m))
		return cli_fail(cli, "%s is in no swarm: '%s join --swarm NAME %s' joins or "
			"creates one", m->name, m->world->program, m->name);
	if (!m->driver)
		return check_running(cli, m);
	err = certificates_client(m, &c, &msg);
	if (err == 0 && !m->driver->engine_only)
		err = certificates_ask(m, &c, &version, &msg);
	*has_certificates = *c.cert != 0;
	/* A new certificate restarts the engine, so the user chooses the time. */
	if (err == 0 && certificates_are_due(m))
		cli_printf(cli, CLI_ERR, "warning: the engine's certificate expires soon: "
			"'%s provision %s' renews it\n", m->world->program, m->name);
	if (err == 0)
		return 0;
	return cli_fail(cli, "%s: Error checking TLS connection: %s. To %s '%s %s %s'", m->name,
		msg.text, err == ERR_DENIED ? "replace the certificates, run" :
		"see whether it runs, use", m->world->program,
		err == ERR_DENIED ? "regenerate-certs" : "status", m->name);
}

/* Returns the URL of the engine, or with --swarm that of the node. */
static const char *url_for_docker(const struct cli *cli, const struct machine *m)
{
	const struct machine_options *o = cli->options;

	return o->swarm <= 0 ? machine_url(m) : swarm_url(m);
}

int show_config(struct cli *cli)
{
	static const char *const files[][2] = {
		{ "tlscacert", "ca" }, { "tlscert", "cert" }, { "tlskey", "key" },
	};
	struct machine m;
	int tls = 0, status = open_connected(cli, &m, &tls);

	if (status)
		return status;
	if (tls) {
		cli_printf(cli, CLI_OUT, "--tlsverify\n");
		for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++)
			cli_printf(cli, CLI_OUT, "--%s=\"%s/%s.pem\"\n", files[i][0], m.folder,
				files[i][1]);
	}
	cli_printf(cli, CLI_OUT, "-H=%s\n", url_for_docker(cli, &m));
	return 0;
}

/* What precedes a variable's name, its value, and the end of the line. The hint's second line
 * consists of `comment`, a blank, `open`, the command line and `close`. */
struct shell {
	const char *name;
	const char *set, *equals, *end;
	const char *unset, *unset_equals, *unset_end;	/* unset_equals NULL: without a value */
	const char *comment, *open, *close;
};

static const struct shell shells[] = {
	{ "fish", "set -gx ", " \"", "\";\n", "set -e ", NULL, ";\n", "#", "eval (", ")" },
	{ "powershell", "$Env:", " = \"", "\"\n", "Remove-Item Env:\\\\", NULL, "\n", "#", "& ",
	  " | Invoke-Expression" },
	{ "cmd", "SET ", "=", "\n", "SET ", "=", "\n", "REM", "\t@FOR /f \"tokens=*\" %i IN ('",
	  "') DO @%i" },
	{ "tcsh", "setenv ", " \"", "\";\n", "unsetenv ", NULL, ";\n", ":", "eval `", "`" },
	{ "emacs", "(setenv \"", "\" \"", "\")\n", "(setenv \"", "\" nil", ")\n", ";;",
	  "(with-temp-buffer (shell-command \"", "\" (current-buffer)) (eval-buffer))" },
	{ NULL, "export ", "=\"", "\"\n", "unset ", NULL, "\n", "#", "eval $(", ")" },
};

/* What a shell may interpret, with quotes or without. */
static const char shell_signs[] = " \t\r\n\"'`$\\;&|<>()%!";

static const struct shell *find_shell(const char *name)
{
	const char *slash = strrchr(name, '/');
	const struct shell *s = shells;

	while (s->name && strcmp(s->name, slash ? slash + 1 : name) != 0)
		s++;
	return s;
}

static void put_shell_variable(struct cli *cli, const struct shell *s, const char *name,
			 const char *value)
{
	const struct machine_options *o = cli->options;

	if (o->unset > 0)
		cli_printf(cli, CLI_OUT, "%s%s%s%s", s->unset, name,
			s->unset_equals ? s->unset_equals : "", s->unset_end);
	else
		cli_printf(cli, CLI_OUT, "%s%s%s%s%s", s->set, name, s->equals, value, s->end);
}

/* Adds the machine's address to the hosts that are reached without a proxy. */
static void put_no_proxy(struct cli *cli, const struct shell *s, const char *address)
{
	const char *name = "no_proxy", *value = cli->env(cli, name);

	if (!value || !*value) {
		name = "NO_PROXY";
		value = cli->env(cli, name);
	}
	if (!value || !*value)
		value = address;
	else if (!strstr(value, address))
		value = arena_printf(cli->arena, "%s,%s", value, address);
	put_shell_variable(cli, s, name, value);
}

/* Directs swarmbox's own commands to the swarm. Without --swarm, empties what an earlier `env
 * --swarm` has set, so that swarmbox and docker never use different machines. */
static void put_swarm_variables(struct cli *cli, const struct shell *s, const char *url,
				const char *folder)
{
	const struct machine_options *o = cli->options;
	struct slice own = slice_of(cli->env(cli, "SWARMBOX_HOST"));

	if (o->swarm <= 0 && !(own.len && slice_is(own, cli->env(cli, "DOCKER_HOST")) &&
			       cli->env(cli, "DOCKER_MACHINE_NAME")))
		return;
	put_shell_variable(cli, s, "SWARMBOX_HOST", o->swarm > 0 ? url : "");
	put_shell_variable(cli, s, "SWARMBOX_CERT_PATH", o->swarm > 0 ? folder : "");
}

int show_env(struct cli *cli)
{
	const struct machine_options *o = cli->options;
	const char *name = o->shell ? o->shell : cli->env(cli, "SHELL");
	struct machine m = { .name = "", .folder = "" };
	const char *url = "", *address = "";
	const struct shell *s;
	int status, tls = 1;

	if (o->unset > 0 && cli->arg_count)
		return cli_fail(cli, "Expected no machine name when the -u flag is present");
	if (!name || !*name)
		return cli_fail(cli, "Unknown shell: name it with --shell");
	s = find_shell(name);
	if (o->unset <= 0) {
		status = open_connected(cli, &m, &tls);
		if (status)
			return status;
		url = url_for_docker(cli, &m);
		address = driver_text(&m, MACHINE_ADDRESS);
		if (strpbrk(url, shell_signs) || strpbrk(address, shell_signs))
			return cli_fail(cli, "%s: \"%s\" cannot be used in a shell", m.name, url);
	}
	/* For docker, "" means without TLS. */
	put_shell_variable(cli, s, "DOCKER_TLS_VERIFY", tls ? "1" : "");
	put_shell_variable(cli, s, "DOCKER_HOST", url);
	put_shell_variable(cli, s, "DOCKER_CERT_PATH", m.folder);
	put_shell_variable(cli, s, "DOCKER_MACHINE_NAME", m.name);
	put_swarm_variables(cli, s, url, m.folder);
	if (o->no_proxy > 0)
		put_no_proxy(cli, s, address);
	cli_printf(cli, CLI_OUT, "%s Run this command to configure your shell: \n%s %s%s%s\n",
		s->comment, s->comment, s->open, commands_world(cli)->command_line, s->close);
	return 0;
}
