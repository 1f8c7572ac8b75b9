/* network.h - the commands of `swarmbox network`. Pure. */
#ifndef SB_APPLETS_NETWORK_NETWORK_H
#define SB_APPLETS_NETWORK_NETWORK_H
#include "applets/lib/cli/cli.h"

enum { NETWORK_UNHEALTHY = 2 };		/* exit status of `doctor` if it finds a problem */

extern const struct command network_commands[];

/* doctor.c */
int network_doctor(struct cli *cli);
/* Prints the findings of `swarmbox doctor`: lines "CHECK DETAIL". Returns the exit status. */
int network_doctor_host(struct cli *cli, struct slice lines);

/* connect.c */
struct network_flags {
	struct strings aliases, options, links, link_local, filters;
	const char *ipv4, *ipv6;
	struct option_number priority;
	int force;
};
extern const struct option network_connect_options[], network_force_options[],
	network_prune_options[];
/* Runs `connect` or `disconnect`. */
int network_connect_run(struct cli *cli);
int network_prune_run(struct cli *cli);
#endif
