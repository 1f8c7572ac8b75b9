/* private.h - shared by the commands of `swarmbox swarm`. Pure. */
#ifndef SB_APPLETS_SWARM_PRIVATE_H
#define SB_APPLETS_SWARM_PRIVATE_H
#include "applets/lib/cli/cli.h"
#include "applets/swarm/swarm/web_settings.h"

enum swarm_rotation { ROTATE_NONE, ROTATE_WORKER, ROTATE_MANAGER, ROTATE_UNLOCK_KEY };

enum swarm_edit_kind { EDIT_SET, EDIT_BOOL, EDIT_ADD, EDIT_TEXT };

/* A change of one member in the swarm's spec: Spec.<section>.<key>. */
struct swarm_edit {
	const char *section, *key;
	enum swarm_edit_kind kind;
	int64_t value;		/* EDIT_ADD: added to the current value */
	const char *text;	/* EDIT_TEXT; "" removes the member */
};

/*
 * change.c: reads the swarm's spec and sends it back with the edits (ended by section = NULL);
 * repeats that if another update came in between. *before (may be NULL): the swarm before the
 * change. Errors as cli_call.
 */
int swarm_change(struct cli *cli, const struct swarm_edit *edits, enum swarm_rotation rotation,
		 const struct json **before, struct errmsg *msg);
/* keys.c: requests the unlock key and prints it, with instructions unless quiet. */
int swarm_print_unlock_key(struct cli *cli, int quiet, struct errmsg *msg);

struct join_token_options {
	int quiet, rotate;
};

struct update_options {
	struct web_settings web;
	int autonomous, autolock, hold_level;
	struct option_number cert_expiry, dispatcher_heartbeat, max_snapshots, snapshot_interval,
		task_history_limit;
};

struct ca_options {
	int rotate, detach, quiet;
	struct option_number cert_expiry;
};

extern const struct option swarm_token_options[], swarm_update_options[], swarm_ca_options[];
int swarm_run_join_token(struct cli *cli);
int swarm_run_unlock_key(struct cli *cli);
int swarm_run_unlock(struct cli *cli);
int swarm_run_update(struct cli *cli);
int swarm_run_ca(struct cli *cli);
#endif
