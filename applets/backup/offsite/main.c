/* The I/O of the `offsite` commands, see commands.h.
 *
 * A recovery writes the swarm's state into the data folder only after recovery_begin. So no power
 * cut can leave a manager that starts tasks without their data. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/backup/backup.h"
#include "applets/lib/cli/terminal.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/host/engine_socket.h"
#include "applets/manager/backups/recovery.h"
#include "applets/backup/offsite/commands.h"
#include "applets/backup/offsite/download.h"
#include "applets/backup/offsite/saved_states.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/offsite_call.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "crypt/token.h"
#include "io/sock.h"
#include "io/temporary.h"

enum { LIST_MS = 120 * 1000, FETCH_MS = 3600 * 1000 };
#define CLOCKS_APART_NS (600 * SECOND_NS) /* a smaller difference is not a clock jump */

struct returning {
	struct cli *cli;
	const struct offsite_options *options;
	const char *data_dir;
	struct restic_order order;
	struct offsite_call call;
	struct seal_key key;
	char password[UNLOCK_TEXT_LEN + 1];
	struct recovery_request request;
};

static bool is_age_given(const struct returning *r)
{
	int64_t age_ns = 0;

	return r->options->at && duration_parse(slice_of(r->options->at), &age_ns) == 0;
}

/* Returns true if --at is an age (a duration before now), and some backup is dated in the future.
 * The age would then select the wrong backup. Such dates occur because a swarm's time stays ahead
 * once its clock has been ahead. */
static bool is_age_misleading(const struct returning *r, const struct list *origins)
{
	if (!is_age_given(r))
		return false;
	for (uint32_t i = 0; i < origins->count; i++) {
		if (LIST_AT(origins, struct restic_origin, i)->run_at >
		    r->cli->wall_ns(r->cli) + CLOCKS_APART_NS)
			return true;
	}
	return false;
}

static int choose_saved_state(struct returning *r, int64_t at_ns, struct errmsg *msg)
{
	struct restic_report all = { 0 };
	int err = offsite_call(&r->call, r->cli->arena, &all, msg);
	const struct saved_states_query query = { all.origins, at_ns, r->options->writer,
						  is_age_given(r) };
	char time[TIME_TEXT_MAX];
	uint32_t index = 0;

	if (err < 0)
		return err;
	if (all.origins.count != all.snapshots.count)
		return errmsg_set(msg, ERR_CORRUPT,
				  "restic's list cannot be read: use version 0.18 or later");
	if (all.err && !r->options->at && r->options->list != OPTION_YES)
		return errmsg_set(msg, ERR_CORRUPT,
				  "%s, perhaps the last: try again, or choose with --list and --at",
				  all.err);
	if (all.err)
		cli_printf(r->cli, CLI_ERR, "warning: %s\n", all.err);
	if (is_age_misleading(r, &all.origins))
		return errmsg_set(
			msg, ERR_INVALID,
			"some backups are dated in the future, so their age is unknown: choose a "
			"time with --list and --at");
	if (r->options->list == OPTION_YES)
		return saved_states_print(r->cli, &query, msg);
	err = saved_states_choose(&query, &index, msg);
	if (err < 0)
		return err;
	const struct restic_origin *chosen = LIST_AT(&all.origins, struct restic_origin, index);

	r->request.snapshot = all.snapshots.items[index];
	r->request.origins = all.origins;
	time_format(chosen->run_at, time);
	cli_printf(r->cli, CLI_OUT, "The swarm returns as of %.19sZ.\n", time);
	if (chosen->writer)
		cli_printf(r->cli, CLI_ERR, "The writer of that backup is %s.\n", chosen->writer);
	return 0;
}

/* Sets the recovered node's addresses. It keeps its port, and also its IP address if this host has
 * that address. */
static int readdress_node(const struct returning *r, struct manager_config *node,
			  struct errmsg *msg)
{
	const uint16_t port = address_port(node->listen_addr);
	char text[IP_TEXT_MAX];

	node->contacts.count = 0;
	node->data_path_named = "";
	if (!r->options->advertise_addr && sock_is_local(address_ip(node->advertise_addr)))
		return 0;
	node->listen_addr = arena_printf(r->cli->arena, "0.0.0.0:%u", port);
	return address_advertise(r->cli->arena, r->options->advertise_addr,
				 ip_format_port(address_usual(node), port, text), node, msg);
}

/* Asks for confirmation if the original swarm may still run, because the new swarm would prune the
 * original's backups. */
static int require_takeover(const struct returning *r, int original_may_run, struct errmsg *msg)
{
	const int has_yes = r->options->agrees == OPTION_YES;

	if (r->request.is_drill)
		return 0;
	cli_printf(r->cli, CLI_ERR,
		   "This swarm takes the destination over: it will save there, and prune the "
		   "original's backups.\n");
	if (!original_may_run || has_yes)
		return 0;
	cli_printf(r->cli, CLI_ERR,
		   "The last backup is recent, so the original may still run. If it does, use "
		   "--drill.\n");
	return cli_require_consent(r->cli, "taking the destination over", has_yes, msg);
}

static int write_recovered_node(struct returning *r, const char *path, struct errmsg *msg)
{
	static struct backup b;
	struct folder folder;
	int err = backup_open_path(&b, path, &r->key, r->cli->arena, &folder, msg);

	if (err < 0)
		return err;
	struct manager *m = manager_new(&b.node, 1);
	int original_may_run = 0;
	struct buf notes;

	buf_init(&notes, CLI_TEXT_MAX);
	r->request.notes = &notes;
	r->request.original_may_run = &original_may_run;
	r->request.node_id = b.node.node_id;
	r->request.wall_ns = r->cli->wall_ns(r->cli);
	err = backup_load(&b, m, msg);
	if (err == 0)
		err = manager_begin_recovery(m, &r->request, msg);
	if (err == 0)
		err = require_takeover(r, original_may_run, msg);
	if (err == 0)
		err = readdress_node(r, &b.node, msg);
	if (err == 0)
		err = restore_node(&b, r->data_dir, m, msg);
	if (err == 0)
		cli_write(r->cli, CLI_ERR, &notes);
	r->request.notes = NULL;
	r->request.original_may_run = NULL;
	buf_done(&notes);
	manager_free(m);
	backup_close_path(&b, &folder);
	return err;
}

static int fetch_saved_state(struct returning *r, int64_t at_ns, struct errmsg *msg)
{
	static struct daemon_config host;
	struct arena *a = r->cli->arena;
	/* If swarmbox runs in a container, the data folder is all that the engine can
	 * mount for restic. */
	const char *folder = arena_printf(a, "%s/" DATADIR_RECOVERY, r->data_dir);
	char *work = arena_new(a, PATH_MAX);
	struct restic_part *part = arena_new(a, sizeof(*part));
	struct restic_report done;

	job_remove_tree(folder); /* left by an interrupted attempt */
	if (file_mkdirs(folder, 0700, msg) < 0)
		return ERR_IO;
	if (!realpath(folder, work))
		return errmsg_set(msg, ERR_IO, "%s: %s", folder, strerror(errno));
	if (!r->options->engine)
		engine_socket_search(&host);
	r->call = (struct offsite_call){ .order = &r->order,
					 .folder = work,
					 .engine_path =
						 r->options->engine ?
							 r->options->engine + strlen("unix://") :
							 host.engine_path };
	int err = choose_saved_state(r, at_ns, msg);

	*part = (struct restic_part){ RESTIC_STATE, OFFSITE_SWARM,
				      .target = arena_printf(a, "%s/swarm", work) };
	r->order.verb = RESTIC_FETCH;
	r->order.deadline_ms = FETCH_MS;
	r->order.parts = (struct list){ part, 1 };
	r->order.snapshots = (struct strings){ &r->request.snapshot, 1 };
	if (err == 0 && r->options->list != OPTION_YES) {
		err = offsite_call(&r->call, a, &done, msg);
		err = err < 0 ? err : write_recovered_node(r, part->target, msg);
	}
	job_remove_tree(work);
	return err;
}

static int start_recovered_node(const struct returning *r, struct errmsg *msg)
{
	const struct label given[] = { { "data-dir", r->options->data_dir },
				       { "engine", r->options->engine },
				       { "run-dir", r->options->run_dir },
				       { "host", r->cli->host } };
	char program[FILE_PATH_MAX] = "";
	const char *argv[8] = { program, "init", "--force-new-cluster" };
	struct buf advice; /* discarded: it is meant for a swarm that still has hosts */

	for (size_t i = 0, n = 3; i < sizeof(given) / sizeof(*given); i++) {
		if (given[i].value)
			argv[n++] = arena_printf(r->cli->arena, "--%s=%s", given[i].key,
						 given[i].value);
	}
	if (readlink("/proc/self/exe", program, sizeof(program) - 1) < 0)
		return errmsg_set(msg, ERR_IO, "/proc/self/exe: %s", strerror(errno));
	buf_init(&advice, CLI_FILE_MAX);
	int status = r->cli->ask_program(r->cli, argv, SLICE(""), &advice, msg);

	buf_done(&advice);
	return status <= 0 ? status :
			     errmsg_set(msg, ERR_IO,
					"the state is back, but its manager has not started: run "
					"this command again");
}

static int recover_this_host(struct cli *cli, const struct offsite_settings *set, int64_t at_ns,
			     struct errmsg *msg)
{
	const struct offsite_options *o = cli->options;
	struct returning r = { cli, o, o->data_dir ? o->data_dir : DAEMON_DATA_DIR,
			       .order = { RESTIC_LIST, set->image, set->destination, OFFSITE_STATE,
					  r.password, set->credentials, .deadline_ms = LIST_MS },
			       .request = { *set, .is_drill = o->drill == OPTION_YES,
					    .nodes = (uint64_t)o->nodes.value } };
	struct manager_config node = { 0 };
	int founder = 0;

	if (offsite_parse_from(o->from, &r.request.from, msg) < 0)
		return ERR_INVALID;
	if (!slice_has_prefix(slice_of(cli->host), "unix://") ||
	    (o->engine && !slice_has_prefix(slice_of(o->engine), "unix://")))
		return errmsg_set(msg, ERR_INVALID,
				  "--host and --engine must be unix:///PATH: run this command on "
				  "the new host");
	if (o->list != OPTION_YES &&
	    node_file_load(cli->arena, r.data_dir, &node, &founder, NULL) == 0) {
		if (!node.raft_id && !node.contacts.count) /* an earlier attempt wrote this node */
			return start_recovered_node(&r, msg);
		return errmsg_set(msg, ERR_EXISTS,
				  "%.300s already contains a node: start it, or move that folder "
				  "away",
				  r.data_dir);
	}
	int err = backup_read_key(cli, o->key_file, "Please enter the recovery key: ", &r.key, msg);

	unlock_build(&r.key, r.password);
	if (err == 0)
		err = fetch_saved_state(&r, at_ns, msg);
	mem_wipe(&r.key, sizeof(r.key));
	mem_wipe(r.password, sizeof(r.password));
	return err < 0 || o->list == OPTION_YES ? err : start_recovered_node(&r, msg);
}

static int open_saved_stack(struct cli *cli, const char *path, const char *name,
			    struct offsite_stack *out, struct errmsg *msg)
{
	static struct backup b;
	const struct json *json = NULL;
	struct offsite_key_answer answer;
	struct folder folder;
	struct seal_key key;
	int err = cli_get(cli, cli->arena, "/swarm/offsite/key", &json, msg);

	if (err < 0)
		return err;
	answer_decode(cli->arena, &offsite_key_answer_table, json, &answer);
	if (unlock_parse(slice_of(answer.key), &key) < 0)
		err = errmsg_set(msg, ERR_CORRUPT, "the managers have sent no recovery key");
	if (err == 0)
		err = backup_open_path(&b, path, &key, cli->arena, &folder, msg);
	mem_wipe(&key, sizeof(key));
	if (err < 0)
		return err;
	struct manager *m = manager_new(&b.node, 1);

	err = backup_load(&b, m, msg);
	if (err == 0)
		err = manager_read_saved_stack(m, cli->arena, name, out, msg);
	manager_free(m);
	backup_close_path(&b, &folder);
	return err;
}

/* Reads a stack from the backup of the swarm's state. The downloaded state stays encrypted on this
 * computer's disk. */
static int read_saved_stack(struct cli *cli, const char *query, const char *name,
			    struct offsite_stack *out, struct errmsg *msg)
{
	const char *temporary = cli->env(cli, "TMPDIR");
	char *folder = arena_printf(cli->arena, "%s/swarmbox-XXXXXX",
				    temporary && *temporary ? temporary : "/tmp");
	struct temporary tracked_folder = { AT_FDCWD, folder, .is_folder = true };
	struct temporary_hold hold;

	temporary_hold(&hold);
	const bool is_made = mkdtemp(folder) != NULL;

	if (is_made)
		temporary_track(&tracked_folder);
	temporary_release(&hold);
	if (!is_made)
		return errmsg_set(msg, ERR_IO, "%s: %s: set TMPDIR", folder, strerror(errno));
	const char *path = arena_printf(cli->arena, "%s/" OFFSITE_SWARM, folder);
	struct temporary tracked_file = { .parent_fd = AT_FDCWD, .name = path };

	temporary_track(&tracked_file);
	int err = download_part(cli, "the swarm's state", query, path, msg);

	if (err == 0)
		err = open_saved_stack(cli, path, name, out, msg);
	job_remove_tree(folder);
	temporary_forget(&tracked_file);
	temporary_forget(&tracked_folder);
	return err;
}

static enum offsite_path look_at_path(const char *path)
{
	struct stat st;

	if (lstat(path, &st) < 0)
		return PATH_FREE;
	return stat(path, &st) == 0 && S_ISDIR(st.st_mode) ? PATH_FOLDER : PATH_TAKEN;
}

static int make_private_folder(const char *path, struct errmsg *msg)
{
	return file_mkdirs(path, 0700, msg);
}

void *offsite_main_edge(void)
{
	static struct offsite_edge edge = { recover_this_host, read_saved_stack, look_at_path,
					    make_private_folder, &extract_to_disk };

	(void)prctl(PR_SET_DUMPABLE, 0); /* this process has keys in its memory */
	return &edge;
}

int offsite_main(int argc, char **argv)
{
	static const struct applet applet = {
		.name = "offsite",
		.summary = "Backups of the whole swarm, in a bucket or on a server",
		.commands = offsite_commands
	};

	return cli_main_edge(&applet, offsite_main_edge(), argc, argv);
}
