/* commands.h - `swarmbox health`, and the alerts that it posts for the daemon. Pure. */
#ifndef SB_APPLETS_SWARM_HEALTH_COMMANDS_H
#define SB_APPLETS_SWARM_HEALTH_COMMANDS_H
#include "applets/lib/cli/cli.h"
#include "http/remote.h"

extern const struct command health_commands[];

/* POST: this manager sends a trial alert. 200, or 502 with the hook's reason. */
#define ALERTS_TRIAL_PATH "/v1/alerts/trial"

/* The daemon's packets at the standard input of `health --notify swarm` have one such byte. Those
 * in the other direction continue with the text of `report`. */
enum alerts_order {
	ALERTS_WATCH,
	ALERTS_PROVE,	/* the hook is new: the leader posts to it, even if all is well */
	ALERTS_TRIAL,	/* a user waits for the outcome of a trial alert */
};

/* What `health` needs as cli->edge. */
struct alert_io {
	/* As remote_client_exchange. */
	int (*exchange)(const struct remote_request *r, struct arena *a,
			struct remote_answer *answer, struct errmsg *msg);
	/* Returns the daemon's next order, or ALERTS_WATCH without one. */
	enum alerts_order (*take_order)(void);
	/* Tells the daemon why alerts do not arrive; "": they do. */
	void (*report)(enum alerts_order order, const char *why);
};

/* main.c: runs that command with such an edge. */
int health_main(int argc, char **argv);
#endif
