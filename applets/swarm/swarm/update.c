/* `swarmbox swarm update`: turns the options into edits for change.c. */
#include "applets/lib/cli/objects.h"
#include "applets/swarm/swarm/encryption_switch.h"
#include "applets/swarm/swarm/private.h"
#include "applets/swarm/swarm/swarm.h"
#include "applets/lib/model/settings.h"

static struct swarm_edit hold_edit(int holds)
{
	return (struct swarm_edit){ "Labels", LEVEL_HOLD_LABEL, EDIT_TEXT, 0,
				    holds ? "true" : "" };
}

int swarm_hold_level(struct cli *cli, struct errmsg *msg)
{
	const struct swarm_edit edits[] = { hold_edit(1), { .section = NULL } };

	return swarm_change(cli, edits, ROTATE_NONE, NULL, msg);
}

/* ---- swarm update ------------------------------------------------------------------ */

enum { EDITS_MAX = 9 + WEB_SETTINGS_MAX };	/* one for each option */

static void add_number(struct swarm_edit **next, const char *section, const char *key,
		       const struct option_number *n)
{
	if (n->given)
		*(*next)++ = (struct swarm_edit){ section, key, EDIT_SET, n->value, NULL };
}

/* Converts the options to edits and returns their number. edits: zeroed, with room for EDITS_MAX +
 * 1. */
static size_t collect_edits(struct arena *a, const struct update_options *o,
			    struct swarm_edit *edits)
{
	const struct labels web = web_settings_labels(a, &o->web);
	struct swarm_edit *next = edits;

	for (uint32_t i = 0; i < web.count; i++)
		*next++ = (struct swarm_edit){ "Labels", web.items[i].key, EDIT_TEXT, 0,
					       web.items[i].value };
	if (o->web.encrypts)
		*next++ = (struct swarm_edit){ "Labels", ENCRYPTION_CHECK_LABEL, EDIT_TEXT, 0, "" };
	if (o->hold_level)
		*next++ = hold_edit(o->hold_level == OPTION_YES);
	if (o->autonomous)
		*next++ = (struct swarm_edit){ "Labels", AUTONOMOUS_LABEL, EDIT_TEXT, 0,
					       o->autonomous == OPTION_YES ? "true" : "" };
	if (o->autolock)
		*next++ = (struct swarm_edit){ "EncryptionConfig", "AutoLockManagers", EDIT_BOOL,
			o->autolock == OPTION_YES, NULL };
	add_number(&next, "CAConfig", "NodeCertExpiry", &o->cert_expiry);
	add_number(&next, "Dispatcher", "HeartbeatPeriod", &o->dispatcher_heartbeat);
	add_number(&next, "Raft", "KeepOldSnapshots", &o->max_snapshots);
	add_number(&next, "Raft", "SnapshotInterval", &o->snapshot_interval);
	add_number(&next, "Orchestration", "TaskHistoryRetentionLimit", &o->task_history_limit);
	return (size_t)(next - edits);
}

/* Sends the edits; with --encryption, between the two checks of the paths. Errors as cli_call. */
static int apply_edits(struct cli *cli, const struct swarm_edit *edits, const struct json **before,
		       struct errmsg *msg)
{
	const int wish = ((const struct update_options *)cli->options)->web.encrypts;
	const int switches = wish ? encryption_switch_prepare(cli, wish == OPTION_YES, msg) : 0;
	int err;

	if (switches < 0)
		return switches;
	err = swarm_change(cli, edits, ROTATE_NONE, before, msg);
	if (!switches)
		return err;
	if (err == 0)
		return encryption_switch_verify(cli, wish == OPTION_YES, msg);
	encryption_switch_cancel(cli);
	return err;
}

int swarm_run_update(struct cli *cli)
{
	const struct update_options *o = cli->options;
	struct swarm_edit edits[EDITS_MAX + 1] = { { .section = NULL } };
	struct errmsg msg = { "" };
	const struct json *before;
	struct cluster was;

	if (collect_edits(cli->arena, o, edits) == 0)
		return cli_usage(cli, "no change is given: use at least one option");
	if (apply_edits(cli, edits, &before, &msg) < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT, "Swarm updated.\n");
	if (o->web.is_on == OPTION_YES)
		cli_printf(cli, CLI_OUT, "'swarmbox web' prints a link to the page.\n");
	objects_decode(cli->arena, &cluster_table, before, &was);
	if (o->autolock != OPTION_YES || was.spec.encryption.auto_lock_managers)
		return 0;
	return swarm_print_unlock_key(cli, 0, &msg) < 0 ? cli_failed(cli, &msg) : 0;
}

#define ROW(name_, kind_, member, help_) \
	{ name_, 0, kind_, NULL, NULL, help_, offsetof(struct update_options, member), NULL }

const struct option swarm_update_options[] = {
	ROW("autolock", OPTION_FLAG, autolock,
	    "Whether managers need the unlock key after a restart"),
	ROW("autonomous", OPTION_FLAG, autonomous,
	    "Nodes keep tasks and secrets on their disks, and boot without a manager"),
	ROW("cert-expiry", OPTION_DURATION, cert_expiry, "Lifetime of nodes' certificates"),
	ROW("dispatcher-heartbeat", OPTION_DURATION, dispatcher_heartbeat,
	    "How often a node reports to the managers"),
	ROW("hold-level", OPTION_FLAG, hold_level,
	    "Whether the swarm keeps its level, so that managers can return to their old version"),
	ROW("max-snapshots", OPTION_COUNT, max_snapshots, "Number of old snapshots to keep"),
	ROW("snapshot-interval", OPTION_COUNT, snapshot_interval,
	    "Log entries between two snapshots"),
	ROW("task-history-limit", OPTION_COUNT, task_history_limit,
	    "Number of old tasks to keep for each slot"),
	WEB_SETTINGS_OPTIONS(struct update_options),
	{ .name = NULL },
};
