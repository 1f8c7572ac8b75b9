/*
 * `swarmbox restore`, see backup.h.
 *
 * The restored node has no raft id. Since the backup, the old id may have voted and acknowledged
 * entries that the backup does not contain, so no manager may use it again. The restored node can
 * only become its swarm's only manager; if others still run, a new manager joins them instead.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>
#include "applets/backup/backup.h"
#include "applets/lib/cli/command_hints.h"
#include "applets/daemon/store/node_file.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/daemon/store/datadir.h"
#include "applets/daemon/store/snapshot.h"

#define DATA_DIR "/var/lib/swarmbox"

struct restore_options {
	const char *data_dir, *key_file;
};

static int write_state(struct backup *b, const struct datadir *dir, struct manager *changed,
		       struct errmsg *msg)
{
	static struct snapshot_writer w;
	struct slice piece = { 0 };
	uint64_t at = 0;
	int err = snapshot_begin(&w, &dir->raft, &dir->key, b->seen.index, msg);

	if (err < 0)
		return err;
	do {
		err = changed ? manager_snapshot_all(changed, &w.file.sink) :
				backup_read_state(b, at, &piece, msg);
		if (err == 0)
			(void)snapshot_put(&w, piece);	/* the writer keeps the error for
							 * snapshot_finish */
		at += piece.len;
	} while (err == 0 && piece.len);
	if (err == 0 || w.file.failed)
		return snapshot_finish(&w, msg);
	snapshot_abandon(&w);
	return err;
}

/* Writes everything. Key and marker come last: without them, an interrupted restore leaves no valid
 * data folder. */
static int write_data_folder(struct backup *b, const struct datadir *dir, struct manager *changed,
			     struct errmsg *msg)
{
	int err = write_state(b, dir, changed, msg);

	b->node.raft_id = 0;
	if (err == 0)
		err = node_file_save(dir->folder.path, &b->node, 0, msg);
	if (err == 0)
		err = identity_save(&b->identity, dir, msg);
	return err < 0 ? err : datadir_finish(dir, msg);
}

/* Does the same for format 1. The folder keeps its key, so a locked one stays locked. */
static int write_folder_copy(struct backup *b, struct datadir *dir, struct errmsg *msg)
{
	struct buf key_file;
	int err = folder_copy_write(&b->copy, dir, msg);

	buf_init(&key_file, BACKUP_KEY_FILE_MAX);
	b->node.raft_id = 0;
	if (err == 0)
		err = node_file_save(dir->folder.path, &b->node, 0, msg);
	if (err == 0)
		err = folder_copy_read(&b->copy, COPIED_KEY, &key_file, msg);
	dir->key_file = buf_slice(&key_file);
	if (err == 0)
		err = datadir_finish(dir, msg);
	dir->key_file = (struct slice){ 0 };
	buf_wipe(&key_file);
	return err;
}

int restore_node(struct backup *b, const char *data_dir, struct manager *changed,
		 struct errmsg *msg)
{
	static struct datadir dir;
	int err = datadir_begin(&dir, data_dir, msg);

	if (err < 0)
		return err;
	dir.level = level_of_number(b->level);
	err = b->copy.count ? write_folder_copy(b, &dir, msg) :
			      write_data_folder(b, &dir, changed, msg);
	if (err < 0)
		(void)datadir_wipe(&dir, NULL);		/* what remains is not a valid data
							 * folder */
	datadir_close(&dir);
	return err;
}

static void tell_restored(struct cli *cli, const struct backup *b, const char *data_dir)
{
	char time[TIME_TEXT_MAX];
	int is_default = strcmp(data_dir, DATA_DIR) == 0;

	time_format(b->seen.time_ns, time);
	cli_printf(cli, CLI_OUT, "Restored %s, as it was at %s, in %s.\n\n",
		   backup_seen_text(&b->seen, cli->arena), time, data_dir);
	cli_printf(cli, CLI_OUT, "If no manager of its swarm is running, make it the only "
		   "manager:\n\n"
		   "    swarmbox init --force-new-cluster%s%s\n\n",
		   is_default ? "" : " --data-dir ", is_default ? "" : data_dir);
	cli_printf(cli, CLI_OUT, "with --advertise-addr if this host's address is no longer %s.\n"
		   "If others are running, move the folder away, and run the command that\n"
		   "'swarmbox swarm join-token manager' prints there.\n", b->node.advertise_addr);
	cli_printf(cli, CLI_OUT, "\nThe backup has no data of volumes. Tasks with volumes wait "
		   "until each node has\nreturned or was removed, and then use the newest data: "
		   "see 'swarmbox health'.\n");
}

static int run_restore(struct cli *cli)
{
	static struct backup b;
	const struct restore_options *o = cli->options;
	const char *data_dir = o->data_dir ? o->data_dir : DATA_DIR;
	struct errmsg msg = { { 0 } };
	struct folder folder;
	int err;

	if (!o->key_file && access(cli->args[0], F_OK) < 0)
		return cli_fail(cli, "%.300s: %s%s", cli->args[0], strerror(errno),
				command_hints_of_misuse(cli->path));
	(void)prctl(PR_SET_DUMPABLE, 0);	/* this process has keys in its memory */
	err = backup_open_argument(&b, cli, o->key_file, &folder, &msg);
	if (err < 0)
		return cli_failed(cli, &msg);
	err = restore_node(&b, data_dir, NULL, &msg);
	backup_close_path(&b, &folder);
	if (err < 0)
		return cli_failed(cli, &msg);
	tell_restored(cli, &b, data_dir);
	return 0;
}

static const struct option options[] = {
	{ "data-dir", 0, OPTION_STRING, "DIR", DATA_DIR,
	  "Folder to create: must be missing or empty",
	  offsetof(struct restore_options, data_dir), NULL },
	{ "key-file", 0, OPTION_STRING, "FILE", NULL,
	  "Use the key in this file instead of asking for it",
	  offsetof(struct restore_options, key_file), NULL },
	{ .name = NULL },
};

const struct command restore_commands[] = {
	{ .name = "", .summary = "Create a data folder from a backup; asks for the backup's key",
	  .example = "--key-file backup.key swarm.backup",
	  .arguments = "FILE", .options = options, .size = sizeof(struct restore_options),
	  .run = run_restore, .args_min = 1, .args_max = 1 },
	{ .name = NULL },
};
