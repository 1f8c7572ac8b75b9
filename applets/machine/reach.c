/* The commands that use a machine over SSH: ssh, scp, mount. scp, rsync and sshfs get the machines'
 * settings from a file in the first machine's folder, followed by the user's own settings, which
 * may name a jump host. */
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/machine/commands.h"
#include "applets/machine/ssh.h"

enum { CONFIG_MAX = 64 << 10, WORDS_MAX = 16 };

int reach_ssh(struct cli *cli)
{
	const char *const *words = (const char *const *)cli->args + (cli->arg_count > 0);
	struct errmsg msg = { { 0 } };
	struct machine m;
	int err, result = 0, status = commands_open(cli, 0, &m);

	if (status)
		return status;
	err = ssh_terminal(&m, words, &result, &msg);
	if (err < 0)
		return commands_failed(cli, &m, &msg);
	/* ssh names only the address. */
	if (result == SSH_BROKEN)
		cli_fail(cli, "%s: no connection, or the command ended with status %d", m.name,
			result);
	return result;
}

/* One side of a copy: "machine:path", "user@machine:path", "localhost:path" or "path". */
struct place {
	struct machine machine;
	int is_remote;
	const char *text;	/* as scp expects it */
};

static int parse_place(struct cli *cli, const char *word, struct place *place)
{
	struct slice path = slice_of(word), name = slice_cut(&path, ':'), user = { NULL, 0 };
	struct errmsg msg = { { 0 } };
	struct arena *a = cli->arena;
	const char *address;

	*place = (struct place){ .text = word };
	if (!path.data || memchr(name.data, '/', name.len))
		return 0;
	if (slice_is(name, "localhost")) {
		place->text = path.data;
		return 0;
	}
	if (memchr(name.data, '@', name.len))
		user = slice_cut(&name, '@');
	if (machine_load(commands_world(cli), a, commands_store(cli), arena_str(a, name),
		&place->machine, &msg) < 0)
		return cli_failed(cli, &msg);
	address = ssh_host(&place->machine);
	place->is_remote = 1;
	place->text = arena_printf(a, strchr(address, ':') ? "%.*s%s[%s]:%s" : "%.*s%s%s:%s",
		SLICE_ARGS(user), user.len ? "@" : "", address, path.data);
	return 0;
}

/* Writes the file with the settings of the remote places, and returns its path; NULL after an
 * error, which is printed. */
static const char *write_settings(struct cli *cli, struct place *places, int count)
{
	struct machine *owner = NULL;
	const char *path = NULL;
	struct errmsg msg = { { 0 } };
	struct buf text;
	int err = 0;

	buf_init(&text, CONFIG_MAX);
	for (int i = 0; i < count && err == 0; i++) {
		if (!places[i].is_remote)
			continue;
		path = owner ? arena_printf(cli->arena, "%s.%s", path, places[i].machine.name) :
			machine_path(&places[i].machine, "ssh_config");
		owner = owner ? owner : &places[i].machine;
		err = ssh_config(&places[i].machine, &text, &msg);
	}
	buf_add_str(&text, "Host *\n\tInclude ~/.ssh/config\n\tInclude /etc/ssh/ssh_config\n");
	if (err == 0 && owner)
		err = owner->world->write_file(owner->world, path, buf_slice(&text), 0600, &msg);
	buf_done(&text);
	if (err == 0 && owner)
		return path;
	cli_fail(cli, "%s", err < 0 ? msg.text : "neither path is on a machine: write one as "
		"NAME:PATH");
	return NULL;
}

/* Runs a program with our terminal, and returns its exit status. */
static int run_local_program(struct cli *cli, const char *const *argv, const char *package)
{
	struct world_program p = { .argv = argv, .inherit = 1 };
	struct errmsg msg = { { 0 } };
	int status = 0,
	    err = commands_world(cli)->run(commands_world(cli), &p, &status, NULL, &msg);

	if (err == ERR_NOT_FOUND)
		return cli_fail(cli, "%s is not installed here (package %s)", argv[0], package);
	return err < 0 ? cli_failed(cli, &msg) : status;
}

int reach_scp(struct cli *cli)
{
	const struct machine_options *o = cli->options;
	const char *argv[WORDS_MAX] = { o->delta > 0 ? "rsync" : "scp" }, *settings;
	struct place places[2];
	int n = 1, status;

	for (int i = 0; i < 2; i++)
		if (parse_place(cli, cli->args[i], &places[i]) != 0)
			return CLI_FAILED;
	settings = write_settings(cli, places, 2);
	if (!settings)
		return CLI_FAILED;
	if (o->delta > 0) {
		argv[n++] = "-e";
		argv[n++] = arena_printf(cli->arena, "ssh -F %s",
				words_quote(cli->arena, settings));
		if (o->quiet <= 0)
			argv[n++] = "--progress";
	} else {
		argv[n++] = "-3";
		argv[n++] = "-F";
		argv[n++] = settings;
	}
	if (o->recursive > 0)
		argv[n++] = "-r";
	if (o->quiet > 0)
		argv[n++] = "-q";
	argv[n++] = "--";
	argv[n++] = places[0].text;
	argv[n++] = places[1].text;
	status = run_local_program(cli, argv, o->delta > 0 ? "rsync" : "openssh-client");
	if (status)
		cli_fail(cli, "%s was not copied to %s", cli->args[0], cli->args[1]);
	return status;
}

int reach_mount(struct cli *cli)
{
	const struct machine_options *o = cli->options;
	const char *target = cli->args[cli->arg_count - 1];
	const char *const unmount[] = { "fusermount", "-u", "--", target, NULL };
	const char *argv[WORDS_MAX] = { "sshfs", "-F" };
	struct place place;

	if (o->unset > 0)
		return run_local_program(cli, unmount, "fuse3");
	if (parse_place(cli, cli->args[0], &place) != 0)
		return CLI_FAILED;
	argv[2] = write_settings(cli, &place, 1);
	if (!argv[2])
		return CLI_FAILED;
	argv[3] = place.text;
	/* Without a mount point, the same path is used here. */
	argv[4] = cli->arg_count > 1 ? target : strchr(cli->args[0], ':') + 1;
	return run_local_program(cli, argv, "sshfs");
}
