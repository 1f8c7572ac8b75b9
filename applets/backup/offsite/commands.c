/* Implements commands.h. */
#include "applets/backup/offsite/commands.h"
#include <string.h>
#include "applets/lib/cli/resolve.h"
#include "applets/backup/offsite/offsite_restore.h"
#include "applets/backup/offsite/offsite_status.h"
#include "applets/swarm/volume/outside_folders.h"
#include "base/timefmt.h"
#include "codec/base64.h"
#include "applets/lib/model/settings.h"

static int read_offsite_settings(struct cli *cli, struct offsite_settings *set, struct errmsg *msg)
{
	const struct offsite_options *o = cli->options;
	struct labels zone = { &(struct label){ SCHEDULE_ZONE_LABEL, o->settings.zone }, 1 };
	struct buf text, encoded;

	*set = o->settings;
	resolve_zone(cli, &zone);
	set->zone = labels_get(&zone, SCHEDULE_ZONE_LABEL);
	set->destination = cli->arg_count ? cli->args[0] : NULL;
	set->deadline_ns = o->deadline.given && !o->deadline.value ? -1 : o->deadline.value;
	if (!o->credentials)
		return 0;
	buf_init(&text, RESTIC_CREDENTIALS_MAX);
	buf_init(&encoded, CLI_FILE_MAX);
	int err = cli->read_file(cli, o->credentials, RESTIC_CREDENTIALS_MAX, &text, msg);

	base64_encode(buf_slice(&text), &encoded);
	set->credentials = encoded.len ? arena_str(cli->arena, buf_slice(&encoded)) : NULL;
	buf_wipe(&text);
	buf_wipe(&encoded);
	return err;
}

/* Returns the exit status. */
static int post_offsite(struct cli *cli, const char *path, struct slice body)
{
	struct errmsg msg = { "" };
	struct offsite_status s = { 0 };

	if (offsite_status_fetch(cli, cli->arena, &s, &msg) < 0 ||
	    cli_send(cli, "POST", path, body, &msg) < 0)
		return cli_failed(cli, &msg);
	return 0;
}

static int print_offsite_key(struct cli *cli, const char *repository, const char *before)
{
	const struct json *json = NULL;
	struct offsite_key_answer answer;
	struct errmsg msg = { "" };

	if (cli_get(cli, cli->arena, "/swarm/offsite/key", &json, &msg) < 0)
		return cli_failed(cli, &msg);
	answer_decode(cli->arena, &offsite_key_answer_table, json, &answer);
	cli_printf(cli, CLI_OUT, "%s%s\n", before,
		   offsite_password(cli->arena, answer.key, repository));
	return 0;
}

static int run_offsite_key(struct cli *cli)
{
	struct slice name = slice_of(cli->arg_count ? cli->args[0] : OFFSITE_STATE);

	if (!slice_is(name, OFFSITE_STATE) && !slice_has_prefix(name, "stack-") &&
	    !slice_has_prefix(name, "service-"))
		return cli_usage(cli,
				 "a repository is " OFFSITE_STATE ", stack-NAME or service-NAME");
	return print_offsite_key(cli, name.data, "");
}

static int run_offsite_enable(struct cli *cli)
{
	static const char done[] =
		"Backups are on: 'swarmbox offsite status' shows what they cover.\n\n"
		"A recovery needs the destination, its credentials and this key.\nStore them "
		"outside the swarm:\n\n    ";
	const struct offsite_options *o = cli->options;
	int is_append_only = o->append_only == OPTION_YES;
	uint64_t upload_rate = (uint64_t)o->upload_rate.value;
	struct errmsg msg = { "" };
	struct offsite_settings set;
	struct json_writer w;
	struct buf body;

	if (o->credentials && o->settings.secret)
		return cli_usage(cli, "give either --credentials or --secret");
	if (read_offsite_settings(cli, &set, &msg) < 0)
		return cli_failed(cli, &msg);
	set.is_append_only = o->append_only ? &is_append_only : NULL;
	set.takes_over = o->take_over == OPTION_YES;
	set.wants_new_key = o->new_key == OPTION_YES;
	set.upload_rate = o->upload_rate.given ? &upload_rate : NULL;
	buf_init(&body, CLI_FILE_MAX);
	json_begin(&w, &body);
	model_encode(&w, &offsite_settings_table, MODEL_STORE, &set);
	int status = post_offsite(cli, "/swarm/offsite", buf_slice(&body));

	buf_wipe(&body);
	if (status || offsite_status_follow(cli, GOAL_SETTINGS, NULL))
		return CLI_FAILED;
	outside_folders_tell(cli, NULL, &(struct strings){ 0 });
	if (set.takes_over && o->rows.quiet != OPTION_YES)
		cli_printf(cli, CLI_OUT,
			   "This swarm has taken the destination over. Run 'swarmbox offsite "
			   "disable' in any other swarm that saves there.\n");
	return print_offsite_key(cli, OFFSITE_STATE, o->rows.quiet == OPTION_YES ? "" : done);
}

static int run_offsite_disable(struct cli *cli)
{
	return post_offsite(cli, "/swarm/offsite/cancel?disable=1", SLICE(""));
}

static int run_offsite_cancel(struct cli *cli)
{
	return post_offsite(cli, "/swarm/offsite/cancel", SLICE(""));
}

static int run_for_stack(struct cli *cli, const char *stack)
{
	const struct offsite_options *o = cli->options;

	if (!*stack)
		return cli_usage(cli, "--stack needs a name");
	if (o->read_all == OPTION_YES || o->prune == OPTION_YES)
		return cli_usage(cli, "only a backup of the whole swarm checks and prunes: omit "
				      "--stack");
	return post_offsite(cli, cli_path(cli->arena, "/swarm/offsite/run/%s", stack), SLICE("")) ||
	       offsite_status_await(cli, GOAL_RUN, arena_printf(cli->arena, "stack-%s", stack));
}

static int run_offsite_unseal(struct cli *cli)
{
	const struct offsite_options *o = cli->options;
	struct errmsg msg = { "" };
	struct offsite_status s = {};

	if (offsite_status_fetch(cli, cli->arena, &s, &msg) < 0)
		return cli_failed(cli, &msg);
	if (!s.is_sealed) {
		cli_printf(cli, CLI_OUT, "This swarm is not sealed.\n");
		return 0;
	}
	cli_printf(cli, CLI_ERR,
		   "warning: without the seal, all services start and all schedules run. They have "
		   "the original swarm's secrets, and can reach its servers and storage\n");
	if (cli_require_consent(cli, "lifting the seal", o->agrees == OPTION_YES, &msg) < 0 ||
	    cli_send(cli, "POST", "/swarm/offsite/unseal", SLICE(""), &msg) < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT, "The seal is lifted.\n");
	return 0;
}

static int run_offsite_run(struct cli *cli)
{
	const struct offsite_options *o = cli->options;
	const char *path = arena_printf(cli->arena, "/swarm/offsite/run?all=%d&prune=%d",
					o->read_all == OPTION_YES, o->prune == OPTION_YES);

	if (o->stack)
		return run_for_stack(cli, o->stack);
	return post_offsite(cli, path, SLICE("")) || offsite_status_await(cli, GOAL_RUN, NULL);
}

static int run_offsite_verify(struct cli *cli)
{
	const struct cli_request request = { .method = "POST",
					     .path = cli_path(cli->arena,
							      "/swarm/offsite/verify?name=%s",
							      cli->arg_count ? cli->args[0] : "") };
	const struct json *root = NULL;
	struct offsite_verify_answer answer;
	struct errmsg msg = { "" };
	enum rows_form form;

	if (rows_form(cli->options, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (cli_call_shown(cli, &request, cli->arena, &root, &msg) < 0)
		return cli_failed(cli, &msg);
	answer_decode(cli->arena, &offsite_verify_answer_table, root, &answer);
	return offsite_status_await(cli, GOAL_VERIFY, cli->arg_count ? answer.repository : NULL);
}

static int run_offsite_forget(struct cli *cli)
{
	if (!cli->arg_count)
		return cli_usage(cli, "name a removed stack or service");
	if (post_offsite(cli, cli_path(cli->arena, "/swarm/offsite/forget?name=%s", cli->args[0]),
			 SLICE("")))
		return CLI_FAILED;
	cli_printf(cli, CLI_OUT,
		   "The backups of %s are no longer kept. The next backup run deletes them, unless "
		   "the destination is append-only.\n",
		   cli->args[0]);
	return 0;
}

static int tell_recovery_joins(struct cli *cli, const struct offsite_recovery *recovery)
{
	const struct json *swarm = NULL, *nodes = NULL;
	struct arena *a = cli->arena;
	struct errmsg msg = { "" };

	if (cli_get(cli, a, CLI_SWARM_TOKENS, &swarm, &msg) < 0 ||
	    cli_get(cli, a, "/nodes", &nodes, &msg) < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT,
		   "The data returns when the swarm has %ju nodes, or in 15 minutes. On each other "
		   "host, run one of:\n\n",
		   recovery->nodes);
	for (const struct json *e = json_first(json_get(swarm, "JoinTokens")); e; e = json_next(e))
		cli_printf(cli, CLI_OUT, "    swarmbox join --token %.*s %s  # %.*s\n",
			   SLICE_ARGS(json_string(e)),
			   json_text(a, json_get(json_first(nodes), "ManagerStatus"), "Addr"),
			   SLICE_ARGS(json_key(e)));
	cli_printf(cli, CLI_OUT,
		   "\n'swarmbox offsite recover' shows the progress; add --nodes N if you have "
		   "fewer hosts.\n");
	return 0;
}

/* Warns about each part (a volume, folder, dump or image) that is missing from the restored backup
 * because it could not be saved. */
static void warn_of_unsaved_parts(struct cli *cli, const struct offsite_status *s)
{
	for (uint32_t i = 0; i < s->parts.count; i++) {
		const struct offsite_part_status *p =
			LIST_AT(&s->parts, struct offsite_part_status, i);
		const bool has_backup = *p->saved_at || p->is_dumped;

		if (has_backup && !*p->err)
			continue;
		cli_printf(cli, CLI_ERR, "warning: the last run has not saved %s%s%s%s\n", p->title,
			   *p->omitted || *p->err ? ": " : "", p->omitted, p->err);
	}
}

/* Waits until the data is restored and the services run. Returns the exit status, as the next
 * functions do. */
static int follow_recovery(struct cli *cli, const struct offsite_status *s)
{
	if (offsite_status_follow(cli, GOAL_RESTORE, nullptr))
		return CLI_FAILED;
	if (*s->drill)
		cli_printf(cli, CLI_ERR, "note: %s\n", s->drill);
	if (s->is_sealed)
		cli_printf(cli, CLI_ERR, "note: " OFFSITE_SEALED "\n");
	warn_of_unsaved_parts(cli, s);
	return offsite_restore_judge(cli, nullptr);
}

static bool has_come_from_backup(const struct offsite_plan *plan)
{
	return plan->is_recovered || plan->recovery;
}

static int refuse_other_swarm(struct cli *cli)
{
	return cli_fail(cli,
			"this host is in a swarm: use a blank host, or 'swarmbox offsite restore'");
}

/* Starts a recovery on a host without a running manager, or handles --list. */
static int begin_recovery(struct cli *cli, const struct offsite_settings *set, int64_t at_ns)
{
	const struct offsite_options *o = cli->options;
	const struct offsite_edge *edge = cli->edge;
	struct offsite_status s = {};
	struct errmsg msg = { "" };

	if (!set->destination)
		return cli_usage(cli, "a DESTINATION is needed");
	if (edge->recover(cli, set, at_ns, &msg) < 0)
		return cli_failed(cli, &msg);
	if (o->list == OPTION_YES)
		return 0;
	if (offsite_status_fetch(cli, cli->arena, &s, &msg) < 0)
		return cli_failed(cli, &msg);
	/* The user must join the other hosts first, and then runs this command again. */
	if (s.plan.recovery && s.plan.recovery->nodes > 1)
		return tell_recovery_joins(cli, s.plan.recovery);
	return has_come_from_backup(&s.plan) ? follow_recovery(cli, &s) : refuse_other_swarm(cli);
}

/* Follows a recovery on a host whose manager already runs. Refuses options that apply only when a
 * recovery starts. */
static int resume_recovery(struct cli *cli, const struct offsite_status *s, int64_t at_ns)
{
	const struct offsite_options *o = cli->options;
	const struct offsite_recovery *recovery = s->plan.recovery;
	const bool has_missed_drill = o->drill == OPTION_YES && s->plan.is_on;

	if (!has_come_from_backup(&s->plan))
		return refuse_other_swarm(cli);
	if (s->plan.run_at > at_ns || has_missed_drill)
		return cli_fail(cli, "this swarm was already recovered without that --at or "
				     "--drill: use a blank host, or run 'swarmbox offsite restore "
				     "--at' or 'swarmbox offsite disable'");
	if (o->writer)
		return cli_fail(cli, "this swarm was already recovered: omit --writer to see its "
				     "progress, or use a blank host");
	if (o->from)
		return cli_fail(cli, "this swarm was already recovered: omit --from to see its "
				     "progress, or use 'swarmbox offsite restore --from'");
	/* This request also makes the managers repeat failed steps at once. */
	if (recovery) {
		const int64_t nodes = o->nodes.given ? o->nodes.value : (int64_t)recovery->nodes;

		if (post_offsite(
			    cli,
			    arena_printf(cli->arena, "/swarm/offsite/restore?nodes=%jd", nodes),
			    SLICE("")))
			return CLI_FAILED;
	}
	return follow_recovery(cli, s);
}

static int run_offsite_recover(struct cli *cli)
{
	const struct offsite_options *o = cli->options;
	struct errmsg msg = { "" }, no_manager = { "" };
	struct offsite_status s = {};
	struct offsite_settings set;
	int64_t at_ns = 0;

	if (o->rows.format && o->list != OPTION_YES)
		return cli_usage(cli, "--format needs --list");
	if (offsite_restore_read_time(cli, &at_ns, &msg) < 0 ||
	    read_offsite_settings(cli, &set, &msg) < 0)
		return cli_failed(cli, &msg);
	if (o->list == OPTION_YES || offsite_status_fetch(cli, cli->arena, &s, &no_manager) < 0)
		return begin_recovery(cli, &set, at_ns);
	return resume_recovery(cli, &s, at_ns);
}

#define OPTION(name, letter, kind, member, placeholder, usual, help) \
	{ name, \
	  letter, \
	  OPTION_##kind, \
	  placeholder, \
	  usual, \
	  help, \
	  offsetof(struct offsite_options, member), \
	  NULL }
#define TEXT(name, member, placeholder, usual, help) \
	OPTION(name, 0, STRING, member, placeholder, usual, help)
#define FLAG(name, letter, member, help) OPTION(name, letter, FLAG, member, NULL, NULL, help)
#define AT \
	TEXT("at", at, "TIME", NULL, \
	     "Use the last backup up to this time: 2026-01-02T13:23:37Z, or 36h ago")
#define CREDENTIALS \
	TEXT("credentials", credentials, "FILE", NULL, \
	     "Lines NAME=VALUE for restic, or a key and known hosts for SSH")
#define FROM \
	TEXT("from", from, "volumes|dump|either", NULL, \
	     "What to restore a database from, if it " \
	     "has a dump")
#define IMAGE  TEXT("image", settings.image, "IMAGE", RESTIC_IMAGE, "Image with restic")
#define RUN    OPTION("run", 0, COUNT, run, "N", NULL, "Use that run's backup: see 'offsite ls'")
#define DETACH FLAG("detach", 'd', detach, "Do not wait for the end")
#define QUIET  FLAG("quiet", 'q', rows.quiet, "Do not show the progress")

static const struct option enable_options[] = {
	FLAG("append-only", 0, append_only,
	     "Never delete backups, for a destination that forbids "
	     "it"),
	CREDENTIALS,
	OPTION("deadline", 0, DURATION, deadline, NULL, "12h", "How long each step may take"),
	IMAGE,
	TEXT("keep", settings.keep, "RULES", OFFSITE_KEEP, "Which backups to keep"),
	FLAG("new-key", 0, new_key, "Give a new destination a new recovery key"),
	FLAG("quiet", 'q', rows.quiet, "Only print the key"),
	TEXT("read-share", settings.read_share, "PERCENT", NULL,
	     "How much data each run reads back (default: all within 30 days)"),
	TEXT("schedule", settings.schedule, "CRON", OFFSITE_SCHEDULE,
	     "When to back up, as in "
	     "crontab(5)"),
	TEXT("schedule-zone", settings.zone, "TZ", "UTC", "The time zone, such as Europe/Paris"),
	TEXT("secret", settings.secret, "NAME", NULL, "Take the credentials from this secret"),
	FLAG("take-over", 0, take_over, "Own the destination, although another swarm has used it"),
	OPTION("upload-rate", 0, SIZE, upload_rate, "BYTES", NULL,
	       "Limit each node's upload in bytes per second, such as 500k; 0: no limit"),
	TEXT("verify-schedule", settings.verify_schedule, "CRON", NULL,
	     "When to run 'offsite verify', or never"),
	{ .name = NULL },
};

static const struct option recover_options[] = {
	TEXT("advertise-addr", advertise_addr, "HOST[:PORT]", NULL, "As for 'swarmbox init'"),
	AT,
	CREDENTIALS,
	TEXT("data-dir", data_dir, "DIR", NULL, "As for 'swarmbox init'"),
	FLAG("drill", 0, drill, "Seal the new swarm, and leave the destination to the original"),
	TEXT("engine", engine, "ADDRESS", NULL, "As for 'swarmbox init'"),
	ROWS_FORMAT,
	FROM,
	IMAGE,
	TEXT("key-file", key_file, "FILE", NULL, "Read the recovery key instead of asking for it"),
	FLAG("list", 0, list, "Only print the times of the backups"),
	OPTION("nodes", 0, COUNT, nodes, "N", NULL,
	       "Wait for this many hosts, instead of as many as before"),
	QUIET,
	TEXT("run-dir", run_dir, "DIR", NULL, "As for 'swarmbox init'"),
	TEXT("writer", writer, "NAME", NULL, "Use only the backups of this swarm: see --list"),
	FLAG("yes", 'y', agrees, "Do not ask before taking the destination over"),
	{ .name = NULL },
};

static const struct option restore_options[] = {
	TEXT("as", as, "NEW", NULL, "Restore into this new volume, or this other service or stack"),
	AT,
	DETACH,
	FLAG("dry-run", 0, is_dry, "Only print what would be restored"),
	FLAG("force", 0, force, "Restore a stack although a service has swapped a volume since"),
	FROM,
	FLAG("no-services", 0, no_services, "Bring back only the data of a removed stack"),
	QUIET,
	RUN,
	FLAG("skip-shared", 0, skips_shared,
	     "Do not restore shared volumes, or folders outside the project"),
	TEXT("stack", stack, "STACK", NULL, "Restore all data of this stack or project"),
	FLAG("yes", 'y', agrees, "Do not ask before overwriting shared data, or loading a dump"),
	{ .name = NULL },
};

static const struct option get_options[] = {
	AT,
	QUIET,
	RUN,
	TEXT("stack", stack, "STACK", NULL,
	     "Write this project's compose and env files into a folder"),
	{ .name = NULL },
};

static const struct option verify_options[] = { DETACH, ROWS_FORMAT, QUIET, { .name = NULL } };

static const struct option run_options[] = {
	DETACH,
	FLAG("prune", 0, prune, "Delete the expired backups now, instead of once a week"),
	QUIET,
	FLAG("read-all", 0, read_all, "Read all data back, instead of a share"),
	TEXT("stack", stack, "STACK", NULL, "Save only this stack or project"),
	{ .name = NULL },
};

static const struct option unseal_options[] = {
	FLAG("yes", 'y', agrees, "Do not ask"),
	{ .name = NULL },
};

static const struct option list_options[] = { ROWS_FORMAT, { .name = NULL } };

#define COMMAND(name_, arguments_, options_, run_) \
	.name = (name_), .arguments = (arguments_), .args_max = sizeof(arguments_) > 1, \
	.options = (options_), .size = sizeof(struct offsite_options), .run = (run_)

const struct command offsite_commands[] = {
	{ COMMAND("cancel", "", NULL, run_offsite_cancel),
	  .summary = "Cancel the running backup, restores, verification or recovery" },
	{ COMMAND("disable", "", NULL, run_offsite_disable),
	  .summary = "Make no more backups; the key and the existing ones stay" },
	{ COMMAND("enable", "[DESTINATION]", enable_options, run_offsite_enable),
	  .summary = "Turn backups on or change their settings, and print the recovery key",
	  .example = "--credentials s3.env s3:s3.example.org/backups" },
	{ COMMAND("forget", "STACK", NULL, run_offsite_forget),
	  .summary = "Stop keeping the backups of a removed project, stack or "
		     "service",
	  .example = "preview-42" },
	{ .name = "get",
	  .arguments = "[NAME[:/PATH]] TO",
	  .args_min = 1,
	  .args_max = 2,
	  .options = get_options,
	  .size = sizeof(struct offsite_options),
	  .run = offsite_restore_get,
	  .summary = "Download a file, a folder or a dump from the backups",
	  .example = "shop_uploads:/2026/logo.png ." },
	{ COMMAND("key", "[REPOSITORY]", NULL, run_offsite_key),
	  .summary = "Print the recovery key, or a repository's password for restic" },
	{ COMMAND("ls", "[NAME]", list_options, offsite_status_list), .shows = 1,
	  .summary = "List the backups: all, or those of a volume, dump or stack" },
	{ COMMAND("recover", "[DESTINATION]", recover_options, run_offsite_recover),
	  .summary = "Recover the whole swarm, with this blank host as its first manager",
	  .example = "--credentials s3.env s3:s3.example.org/backups" },
	{ COMMAND("restore", "[NAME]", restore_options, offsite_restore_run),
	  .summary = "Restore a volume, a folder, a service's dump, or a whole project or stack",
	  .example = "--stack shop --at 36h" },
	{ COMMAND("run", "", run_options, run_offsite_run), .summary = "Make a backup now" },
	{ COMMAND("status", "", list_options, offsite_status_show), .shows = 1,
	  .summary = "Show each backup's age, and what is not covered" },
	{ COMMAND("unseal", "", unseal_options, run_offsite_unseal),
	  .summary = "Let a drill start all services, and reach the outside" },
	{ COMMAND("verify", "[STACK]", verify_options, run_offsite_verify),
	  .summary = "Restore the last backup into scratch volumes, and start its services there" },
	{ .name = NULL },
};
