/*
 * Changes the swarm's settings. The API accepts only a complete spec, so this sends back everything
 * as received, unknown members too, and changes only the requested members.
 */
#include "applets/lib/cli/objects.h"
#include "applets/swarm/swarm/encryption_switch.h"
#include "applets/swarm/swarm/private.h"
#include "applets/swarm/swarm/swarm.h"
#include "applets/lib/model/settings.h"

static int has_section(const struct swarm_edit *edits, struct slice section)
{
	for (; edits->section; edits++)
		if (slice_is(section, edits->section))
			return 1;
	return 0;
}

static int has_edit(const struct swarm_edit *edits, struct slice section, struct slice key)
{
	for (; edits->section; edits++)
		if (slice_is(section, edits->section) && slice_is(key, edits->key))
			return 1;
	return 0;
}

static void put_edit(struct json_writer *w, const struct swarm_edit *e, const struct json *old)
{
	int64_t now = 0;

	switch (e->kind) {
	case EDIT_SET:
		json_put_i64(w, e->key, e->value);
		return;
	case EDIT_TEXT:
		if (*e->text)
			json_put_str(w, e->key, e->text);
		return;
	case EDIT_BOOL:
		json_put_bool(w, e->key, e->value != 0);
		return;
	case EDIT_ADD:
		/* A missing member counts as 0. */
		if (json_to_i64(json_get(old, e->key), &now) < 0 || now > INT64_MAX - e->value)
			now = 0;
		json_put_i64(w, e->key, now + e->value);
		return;
	}
}

static void put_section(struct json_writer *w, const struct swarm_edit *edits,
			struct slice section, const struct json *old)
{
	json_write_key_slice(w, section);
	json_open_object(w);
	for (const struct json *m = json_first(old); m; m = json_next(m)) {
		if (has_edit(edits, section, json_key(m)))
			continue;
		json_put_member(w, m);
	}
	for (const struct swarm_edit *e = edits; e->section; e++)
		if (slice_is(section, e->section))
			put_edit(w, e, old);
	json_close_object(w);
}

/* Returns 1 if an earlier edit has the same section. */
static int is_section_written(const struct swarm_edit *edits, const struct swarm_edit *e)
{
	for (; edits != e; edits++)
		if (slice_is(slice_of(edits->section), e->section))
			return 1;
	return 0;
}

static void put_spec(struct json_writer *w, const struct swarm_edit *edits,
		     const struct json *spec)
{
	json_open_object(w);
	for (const struct json *m = json_first(spec); m; m = json_next(m)) {
		if (has_section(edits, json_key(m))) {
			put_section(w, edits, json_key(m), m);
			continue;
		}
		json_put_member(w, m);
	}
	for (const struct swarm_edit *e = edits; e->section; e++)
		if (!json_get(spec, e->section) && !is_section_written(edits, e))
			put_section(w, edits, slice_of(e->section), NULL);
	json_close_object(w);
}

static int send_swarm_edits(struct cli *cli, const struct swarm_edit *edits,
			    enum swarm_rotation rotation,
			    const struct json *swarm, struct errmsg *msg)
{
	static const char *const flags[] = { "false", "true" };
	struct cli_request r = { .method = "POST" };
	struct cli_answer answer;
	const struct json *root;
	struct json_writer w;
	uint64_t version = 0;
	struct buf body;
	int err;

	if (json_to_u64(json_get(json_get(swarm, "Version"), "Index"), &version) < 0)
		return errmsg_set(msg, ERR_IO, "the API's answer: the swarm has no version");
	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	/* tidy: typed: the spec goes back whole, with all that only a newer manager knows */
	put_spec(&w, edits, json_get(swarm, "Spec"));
	r.path = arena_printf(cli->arena, "/swarm/update?version=%llu"
		"&rotateWorkerToken=%s&rotateManagerToken=%s&rotateManagerUnlockKey=%s",
		(unsigned long long)version, flags[rotation == ROTATE_WORKER],
		flags[rotation == ROTATE_MANAGER], flags[rotation == ROTATE_UNLOCK_KEY]);
	r.body = buf_slice(&body);
	err = cli_call(cli, &r, cli->arena, &answer, msg);
	buf_done(&body);
	if (err < 0 || rotation != ROTATE_NONE ||
	    cli_parse_shown(cli->arena, answer.body, &root, NULL) < 0)
		return err;
	for (const struct json *e = json_first(json_get(root, "Warnings")); e; e = json_next(e))
		cli_printf(cli, CLI_ERR, "swarmbox: warning: %.*s\n", SLICE_ARGS(json_string(e)));
	return 0;
}

int swarm_change(struct cli *cli, const struct swarm_edit *edits, enum swarm_rotation rotation,
		 const struct json **before, struct errmsg *msg)
{
	const struct json *swarm = NULL;
	int err = ERR_STALE;

	for (int i = 0; err == ERR_STALE && i < CLI_STALE_TRIES; i++) {
		err = cli_get(cli, cli->arena, CLI_SWARM, &swarm, msg);
		if (err == 0)
			err = send_swarm_edits(cli, edits, rotation, swarm, msg);
	}
	if (err == 0 && before)
		*before = swarm;
	return err;
}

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
