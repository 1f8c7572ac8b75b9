/* commands.h - the commands of `swarmbox machine`, and what they share. Pure.
 *
 * Each is a function that gets struct cli, whose `edge` is a struct world (world.h). Flags and
 * output are docker-machine's. The table, with all options, is in commands.c.
 */
#ifndef SB_MACHINE_COMMANDS_H
#define SB_MACHINE_COMMANDS_H
#include "applets/lib/cli/cli.h"
#include "applets/machine/certificates.h"
#include "applets/machine/driver.h"

/* Exit status of `create` if a driver's check failed, as in docker-machine. */
enum { COMMANDS_CHECK_FAILED = 3 };

extern const struct command machine_commands[];

/* The options of all commands but `create`; each command uses some of them. */
struct machine_options {
	const char *format, *shell;
	struct strings filter, binaries;
	struct option_number timeout_s;
	int quiet, yes, force, unset, no_proxy, client_certs, recursive, delta, swarm;
};

/* The options of `create` that do not depend on the driver; tls_certs belongs to `adopt`.
 * `join` takes those about the swarm. */
struct create_options {
	const char *driver;
	int context, keep, resume, save_secrets;
	const char *swarm, *tls_certs;
	struct strings binaries;
	int swarm_init;
	struct option_number swarm_join;
};

/* Their tables, for help and completion. */
extern const struct option create_options[], create_join_options[];
/* Returns `create` with all its flags, in a; driver NULL: without those of a driver. */
const struct command *create_command(struct arena *a, const struct driver *driver);
int create_run(struct cli *cli);	/* create.c */
int create_adopt(struct cli *cli);
int create_join(struct cli *cli);
int create_remove(struct cli *cli);
int show_config(struct cli *cli);	/* show.c */
int show_env(struct cli *cli);
int show_inspect(struct cli *cli);
int show_ip(struct cli *cli);
int show_status(struct cli *cli);
int show_url(struct cli *cli);
int show_version(struct cli *cli);
int list_run(struct cli *cli);		/* list.c */
int list_active(struct cli *cli);
int control_kill(struct cli *cli);	/* control.c */
int control_restart(struct cli *cli);
int control_start(struct cli *cli);
int control_stop(struct cli *cli);
int control_provision(struct cli *cli);
int control_renew(struct cli *cli);
int control_upgrade(struct cli *cli);
int reach_mount(struct cli *cli);	/* reach.c */
int reach_scp(struct cli *cli);
int reach_ssh(struct cli *cli);
int share_export(struct cli *cli);	/* share.c */
int share_import(struct cli *cli);

struct world *commands_world(const struct cli *cli);
/* Returns the store's path: $MACHINE_STORAGE_PATH, or ~/.docker/machine. */
const char *commands_store(const struct cli *cli);
/* Loads the machine that argument `arg` names, or "default". Prints its error itself. */
int commands_open(struct cli *cli, int arg, struct machine *m);
/* Reads the machine's state. ERR_UNSUPPORTED if its driver is unknown; errors of the driver. */
int commands_state(struct machine *m, enum machine_state *state, struct errmsg *msg);
/*
 * Calls job for each named machine, or for "default"; several machines in parallel. Returns the
 * exit status: the first that is not 0. job prints its errors.
 */
int commands_each(struct cli *cli, int (*job)(struct cli *cli, struct machine *m));
/* Calls a function for each i below count: several in parallel, see struct world_jobs. Returns the
 * first result that is not 0. */
int commands_parallel(struct cli *cli, uint32_t count,
		      int (*call)(void *context, uint32_t i, struct buf *out), void *context);
/* Prints "swarmbox: machine create: NAME: msg" on stderr. Returns CLI_FAILED. */
int commands_failed(struct cli *cli, const struct machine *m, const struct errmsg *msg);
#endif
