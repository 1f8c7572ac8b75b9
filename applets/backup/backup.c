/*
 * `swarmbox backup`: gets a snapshot, writes the file and prints its key. See backup.h.
 *
 * A running manager sends a snapshot of everything that it has recorded, whether it leads or not,
 * and even without a leader. If the manager is stopped, this command makes the same snapshot from
 * the data folder, loading it as the daemon would.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "applets/backup/backup.h"
#include "applets/daemon/managing/export.h"
#include "applets/daemon/store/node_file.h"
#include "applets/daemon/managing/recover.h"
#include "applets/manager/authority.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "crypt/token.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/file.h"
#include "io/temporary.h"

#define DATA_DIR "/var/lib/swarmbox"

enum {
	PIECE = 64 << 10,
	RENAME_NOT_REPLACING = 1,	/* RENAME_NOREPLACE of linux/fs.h */
};

struct backup_options {
	const char *data_dir, *format, *key_file;
	int check, force, quiet;
};

/* ---- the file ------------------------------------------------------------------------- */

static int refuse_second_backup(const struct sealed_place *place, struct errmsg *msg)
{
	return errmsg_set(msg, ERR_LOCKED, "%.300s/%s: another backup is being written there",
			  place->folder->path, place->name);
}

/* Returns 1 if another process has locked the file. Some file systems cannot lock: then no other
 * process is detected. */
static int is_anothers(int fd)
{
	return flock(fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK;
}

/* Creates and locks place->name, which ends in .new. Replaces a file that a killed process left
 * behind. */
static int make_beside(struct sealed_place *place, struct errmsg *msg)
{
	const int flags = O_RDWR | O_CLOEXEC | O_NOFOLLOW;
	int folder = place->folder->fd, old;

	for (int i = 0; i < 3; i++) {
		place->fd = openat(folder, place->name, flags | O_CREAT | O_EXCL, 0600);
		if (place->fd >= 0 && is_anothers(place->fd)) {
			close(place->fd);
			break;
		}
		if (place->fd >= 0)
			return 0;
		if (errno != EEXIST)
			return folder_error(place->folder, place->name, msg);
		old = openat(folder, place->name, flags);
		if (old < 0 && errno != ENOENT)
			return folder_error(place->folder, place->name, msg);
		if (old >= 0 && is_anothers(old)) {
			close(old);
			break;
		}
		if (old >= 0) {
			(void)unlinkat(folder, place->name, 0);	/* if this fails, O_EXCL reports
								 * it */
			close(old);
		}
	}
	return refuse_second_backup(place, msg);
}

static int is_there(const struct folder *folder, const char *name, struct errmsg *msg)
{
	return errmsg_set(msg, ERR_EXISTS, "%.300s/%s: already exists: choose another file, or "
			  "replace it with --force", folder->path, name);
}

/* Renames the file at place to `to`, durably. Some file systems (NFS) cannot rename in one step
 * without replacing. */
static int give_name(const struct sealed_place *place, const char *to, int force,
		     struct errmsg *msg)
{
	int fd = place->folder->fd;
	long r = -1;

	errno = EINVAL;
	if (!force)
		r = syscall(SYS_renameat2, fd, place->name, fd, to, RENAME_NOT_REPLACING);
	if (r < 0 && errno == EEXIST)
		return is_there(place->folder, to, msg);
	if (r < 0 && (errno == EINVAL || errno == ENOSYS)) {
		if (!force && faccessat(fd, to, F_OK, AT_SYMLINK_NOFOLLOW) == 0)
			return is_there(place->folder, to, msg);
		r = renameat(fd, place->name, fd, to);
	}
	return r < 0 ? folder_error(place->folder, to, msg) : folder_sync(place->folder, msg);
}

static const char *data_dir(const struct cli *cli)
{
	const struct backup_options *o = cli->options;

	return o->data_dir ? o->data_dir : DATA_DIR;
}

/* ---- the snapshot ------------------------------------------------------------------------ */

static int put_piece(void *context, struct slice bytes)
{
	return sealed_put(context, bytes);
}

/* Requests the snapshot from the daemon. 0 and *status, or an error with msg. */
static int ask_daemon(struct cli *cli, int (*piece)(void *context, struct slice bytes),
		      struct sealed_writer *to, int *status, struct errmsg *msg)
{
	struct cli_request request = { .path = EXPORT_PATH, .piece = piece, .context = to };
	struct cli_answer answer = { .status = 0 };
	int err = cli->exchange(cli, &request, cli->arena, &answer, msg);

	*status = answer.status;
	if (err == 0 && answer.status != 200)
		err = errmsg_set(msg, ERR_UNAVAILABLE, "%s",
				 cli_error_text(cli->arena, answer.status, answer.body));
	return err;
}

/* Loads the manager as its daemon would, but without writing. */
static int export_folder(struct cli *cli, const struct datadir *dir, struct sink *to,
			 struct errmsg *msg)
{
	static struct wal wal;
	static struct identity identity;
	struct manager_config config = { .begin = RAFT_FORCE, .hostname = "", .engine_socket = "",
					 .data_dir = "" };
	struct recovery r = { .folder = &dir->raft, .key = &dir->key, .config = &config,
			      .wal = &wal };
	int founder, err = node_file_load(cli->arena, dir->folder.path, &config, &founder, msg);

	if (err == 0)
		err = identity_load(&identity, dir, msg);
	if (err == 0 && strcmp(identity.cert.subject.unit, authority_manager_unit) != 0)
		err = errmsg_set(msg, ERR_INVALID, "%.300s: this node is not a manager: run the "
				 "command on a manager", dir->folder.path);
	config.raft_id = 1;	/* a restored node may not have an id yet */
	if (err == 0)
		err = backup_recover(&r, msg);
	if (err == 0) {
		err = export_write(&config, &identity, r.manager, to);
		wal_close(&wal);
	}
	if (r.manager)
		manager_free(r.manager);
	identity_done(&identity);
	return err;
}

static int read_folder(struct cli *cli, struct datadir *dir, struct sink *to, struct errmsg *msg)
{
	struct seal_key unlock;
	struct slice host = slice_of(cli->host);
	int err = 0;

	if (!slice_has_prefix(host, "unix://") && !slice_has_prefix(host, "tcp://127."))
		return errmsg_set(msg, ERR_INVALID, "%s: the manager in this host's %.300s is "
				  "stopped or locked, so it cannot be backed up through that "
				  "address: run the command on its host with ssh, or without "
				  "that address", cli->host, dir->folder.path);
	if (dir->locked) {
		err = backup_read_key(cli, NULL, "This manager is locked. Please enter the swarm's "
				      "unlock key: ", &unlock, msg);
		if (err == 0)
			err = datadir_unlock(dir, &unlock, msg);
		mem_wipe(&unlock, sizeof(unlock));
	}
	return err < 0 ? err : export_folder(cli, dir, to, msg);
}

static int stop_reading(void *context, struct slice bytes)
{
	(void)context;
	(void)bytes;
	return ERR_EXISTS;
}

/* Gets the snapshot of this node: a running manager sends it. A locked manager has not opened its
 * log, so read its data folder like that of a stopped manager, as long as it stays locked. */
static int read_node(struct cli *cli, struct datadir *dir, struct sealed_writer *to,
		     struct errmsg *msg)
{
	enum { IS_LOCKED = 503 };
	int status, err;

	if (!dir->in_use)
		return read_folder(cli, dir, &to->sink, msg);
	err = ask_daemon(cli, put_piece, to, &status, msg);
	if (status != IS_LOCKED || !dir->locked)
		return err;
	err = read_folder(cli, dir, &to->sink, msg);
	(void)ask_daemon(cli, stop_reading, NULL, &status, NULL);
	return status == IS_LOCKED ? err : errmsg_set(msg, ERR_STALE, "the manager was unlocked "
						      "meanwhile: try again");
}

static int write_backup(struct cli *cli, struct datadir *dir, const struct sealed_place *place,
			const struct seal_key *key, struct errmsg *msg)
{
	static struct sealed_writer to;
	int err;

	sealed_begin(&to, &backup_kind, place, key, (uint64_t)(clock_wall_ns() / SECOND_NS));
	err = read_node(cli, dir, &to, msg);
	if (err == 0 || to.failed)
		err = sealed_finish(&to, msg);
	else
		sealed_abandon(&to);
	if (err == 0 && fsync(place->fd) < 0)
		err = folder_error(place->folder, place->name, msg);
	return err;
}

/* Checks the node's id: the daemon of another node may answer at the socket. */
static int check_node(struct cli *cli, const struct datadir *dir, const char *node_id,
		      struct errmsg *msg)
{
	struct manager_config node;
	int founder, err = node_file_load(cli->arena, dir->folder.path, &node, &founder, msg);

	if (err == 0 && strcmp(node.node_id, node_id) != 0)
		err = errmsg_set(msg, ERR_INVALID, "%s: the node at this address does not use "
				 "%.300s: give the right node's socket with --host",
				 cli->host, dir->folder.path);
	return err;
}

/* Writes the backup to place, and then reads and checks it. */
static int make_backup(struct cli *cli, const struct sealed_place *place,
		       const struct seal_key *key, struct backup_seen *seen, struct errmsg *msg)
{
	static struct backup b;
	static struct datadir dir;
	int err = datadir_look(&dir, data_dir(cli), msg);

	if (err == ERR_NOT_FOUND || err == ERR_INVALID)
		return errmsg_set(msg, err, "%.300s does not contain a manager%s", data_dir(cli),
				  slice_has_prefix(slice_of(cli->host), "unix://") ? "" :
				  ": a backup reads that folder, so run it on a manager's host");
	if (err < 0)
		return err;
	err = write_backup(cli, &dir, place, key, msg);
	if (err == 0)
		err = backup_open(&b, place, key, cli->arena, msg);
	if (err == 0) {
		*seen = b.seen;
		backup_close(&b);
		err = check_node(cli, &dir, seen->node_id, msg);
	}
	datadir_close(&dir);
	return err;
}

/* ---- output ------------------------------------------------------------------------------ */

/* Writes the backup to place, and then renames it to `name`. Another backup may use the place's
 * name before and after ours, so a signal removes that name only while this process has it. */
static int write_beside(struct cli *cli, struct sealed_place *place, const char *name,
			const struct seal_key *key, struct backup_seen *seen, struct errmsg *msg)
{
	const struct backup_options *o = cli->options;
	struct temporary temporary = { .parent_fd = place->folder->fd, .name = place->name };
	struct temporary_hold hold;
	int err;

	temporary_hold(&hold);
	err = make_beside(place, msg);
	if (err == 0)
		temporary_track(&temporary);
	temporary_release(&hold);
	if (err < 0)
		return err;
	err = make_backup(cli, place, key, seen, msg);
	temporary_hold(&hold);
	if (err == 0)
		err = give_name(place, name, o->force == OPTION_YES, msg);
	if (err < 0)
		(void)unlinkat(place->folder->fd, place->name, 0); /* else the next backup does */
	temporary_forget(&temporary);
	temporary_release(&hold);
	close(place->fd);
	return err;
}

static int to_file(struct cli *cli, const struct seal_key *key, struct backup_seen *seen,
		   struct errmsg *msg)
{
	const struct backup_options *o = cli->options;
	char name[SEALED_NAME_MAX];
	struct sealed_place place;
	struct folder folder;
	int force = o->force == OPTION_YES;
	int err = backup_place(cli->args[0], &folder, &place, msg);

	if (err < 0)
		return err;
	memcpy(name, place.name, sizeof(name));
	snprintf(place.name, sizeof(place.name), "%.*s.new", SEALED_NAME_MAX - 8, name);
	if (!force && faccessat(folder.fd, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0)
		err = is_there(&folder, name, msg);
	if (err == 0)
		err = write_beside(cli, &place, name, key, seen, msg);
	folder_close(&folder);
	return err;
}

static int write_to_stdout(int fd, struct errmsg *msg)
{
	static char bytes[PIECE];
	off_t at = 0;
	ssize_t n, put = 0;

	do {
		n = pread(fd, bytes, sizeof(bytes), at);
		if (n > 0)
			put = file_write_all(STDOUT_FILENO, (struct slice){ bytes, (size_t)n });
		at += n;
	} while (n > 0 && put >= 0);
	return n < 0 || put < 0 ?
		errmsg_set(msg, ERR_IO, "standard output: %s", strerror(errno)) : 0;
}

/* Writes to an unnamed file in the data folder first, so that only a complete backup is printed. */
static int to_stdout(struct cli *cli, const struct seal_key *key, struct backup_seen *seen,
		     struct errmsg *msg)
{
	struct sealed_place place;
	struct folder folder;
	char path[FILE_PATH_MAX];
	int err, n = snprintf(path, sizeof(path), "%s/backup", data_dir(cli));

	if (n >= (int)sizeof(path))
		return errmsg_set(msg, ERR_INVALID, "%.300s: the path is too long", data_dir(cli));
	err = backup_place(path, &folder, &place, msg);
	if (err < 0)
		return err;
	place.fd = openat(folder.fd, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	err = place.fd < 0 ? folder_error(&folder, "backup", msg) :
			     make_backup(cli, &place, key, seen, msg);
	if (err == 0)
		err = write_to_stdout(place.fd, msg);
	if (place.fd >= 0)
		close(place.fd);
	folder_close(&folder);
	return err;
}

/* ---- the command -------------------------------------------------------------------- */

static const char warning[] =
	"You need this key to restore the backup, and it cannot be shown again. Store it\n"
	"separately from the file:\n";

/* Who types `backup ls` wants a list, but has named a file. */
static int is_offsite_verb(const char *name)
{
	static const char *verbs[] = { "ls", "list", "status", "run", "enable", "verify",
				       "restore" };

	return strings_have(&(struct strings){ verbs, sizeof(verbs) / sizeof(*verbs) }, name);
}

static void tell_of_twin(struct cli *cli)
{
	cli_printf(cli, CLI_ERR, "This backup does not include volumes: use 'swarmbox offsite' to "
				 "save them.\n");
	if (is_offsite_verb(cli->args[0]))
		cli->warning = arena_printf(cli->arena, "this has made a backup in the file ./%s: "
			"did you mean 'swarmbox offsite %s'", cli->args[0], cli->args[0]);
}

/* Prints the result. to: CLI_OUT or CLI_ERR, wherever the user reads. */
static void tell_saved(struct cli *cli, const struct backup_seen *seen, const struct seal_key *key,
		       int to)
{
	const struct backup_options *o = cli->options;
	char text[UNLOCK_TEXT_LEN + 1];

	if (o->quiet != OPTION_YES) {
		cli_printf(cli, to, "Backed up %s.\n", backup_seen_text(seen, cli->arena));
		tell_of_twin(cli);
	}
	if (o->key_file)
		return;
	unlock_build(key, text);
	if (o->quiet == OPTION_YES)
		cli_printf(cli, CLI_OUT, "%s\n", text);
	else
		cli_printf(cli, CLI_OUT, "\n%s\n    %s\n", warning, text);
	mem_wipe(text, sizeof(text));
}

static int save_backup(struct cli *cli)
{
	const struct backup_options *o = cli->options;
	int is_stdout = strcmp(cli->args[0], "-") == 0, err = 0;
	struct errmsg msg = { { 0 } };
	struct backup_seen seen;
	struct seal_key key;

	if (is_stdout && cli->out_is_tty)
		return cli_usage(cli, "-: cannot write a backup to a terminal");
	if (is_stdout && !o->key_file)
		return cli_usage(cli, "-: --key-file is needed, because the key cannot be printed");
	if (o->key_file)
		err = backup_read_key(cli, o->key_file, backup_key_prompt, &key, &msg);
	else
		entropy_fill(key.bytes, sizeof(key.bytes));
	if (err == 0)
		err = is_stdout ? to_stdout(cli, &key, &seen, &msg) :
				  to_file(cli, &key, &seen, &msg);
	if (err == 0)
		tell_saved(cli, &seen, &key, is_stdout ? CLI_ERR : CLI_OUT);
	mem_wipe(&key, sizeof(key));
	if (cli->has_lost_output && !o->key_file)
		return cli_fail(cli, "the key could not be printed, so %s cannot be decrypted: "
				"repeat the command with --force", cli->args[0]);
	if (err == ERR_EXISTS && is_offsite_verb(cli->args[0]))
		return cli_fail(cli, "the file ./%s already exists: did you mean 'swarmbox offsite "
				"%s'", cli->args[0], cli->args[0]);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

static int check_backup(struct cli *cli, enum rows_form form)
{
	static struct backup b;
	const struct backup_options *o = cli->options;
	struct errmsg msg = { { 0 } };
	struct folder folder;
	struct buf out;
	int err = backup_open_argument(&b, cli, o->key_file, &folder, &msg);

	if (err < 0)
		return cli_failed(cli, &msg);
	backup_close_path(&b, &folder);
	buf_init(&out, CLI_TEXT_MAX);
	backup_seen_write(&b.seen, form, cli->arena, &out);
	err = rows_finish(&(struct rows_options){ .format = o->format }, cli->arena, &out, &msg);
	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	if (b.seen.is_locked)
		cli_printf(cli, CLI_ERR, "swarmbox: backup: the file is intact, but its content is "
			   "locked with the swarm's unlock key, and was not "
			   "checked\n");
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

static int run_backup(struct cli *cli)
{
	const struct backup_options *o = cli->options;
	const struct rows_options rows = { .format = o->format };
	struct errmsg msg = { { 0 } };
	enum rows_form form;

	(void)prctl(PR_SET_DUMPABLE, 0);	/* this process has keys in its memory */
	if (o->format && o->check != OPTION_YES)
		return cli_usage(cli, "--format is for --check");
	if (rows_form(&rows, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	return o->check == OPTION_YES ? check_backup(cli, form) : save_backup(cli);
}

#define ROW(name_, letter_, kind_, member, placeholder_, default_, help_) \
	{ name_, letter_, kind_, placeholder_, default_, help_, \
	  offsetof(struct backup_options, member), NULL }

static const struct option options[] = {
	ROW("check", 0, OPTION_FLAG, check, NULL, NULL,
	    "Check the backup at FILE and print its content, instead of making one"),
	ROW("data-dir", 0, OPTION_STRING, data_dir, "DIR", DATA_DIR,
	    "Folder of the node's state"),
	ROW("force", 'f', OPTION_FLAG, force, NULL, NULL, "Replace an existing file"),
	ROW("format", 0, OPTION_STRING, format, NULL, NULL,
	    "Output format of --check: table, json (one object in each line), or a Go template"),
	ROW("key-file", 0, OPTION_STRING, key_file, "FILE", NULL,
	    "Use the key in this file, and do not print it"),
	ROW("quiet", 'q', OPTION_FLAG, quiet, NULL, NULL, "Only print the key"),
	{ .name = NULL },
};

const struct command backup_commands[] = {
	{ .name = "",
	  .summary = "Save this manager's state to an encrypted file; -: standard output. For "
		     "volumes, see 'swarmbox offsite'",
	  .example = "swarm.backup",
	  .arguments = "FILE", .options = options, .size = sizeof(struct backup_options),
	  .run = run_backup, .args_min = 1, .args_max = 1 },
	{ .name = NULL },
};
