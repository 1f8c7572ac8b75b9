/* Implements restic_client.h. DATA/copies/restic.ID contains restic's cache, the job's folder, and
 * the file `busy`, which shows that the last run was interrupted.
 *
 * Easy to get wrong: each run spends half a second on the password, so `init` and `unlock` run only
 * when they are needed.
 */
#include "applets/daemon/transfer/backup/restic_client.h"
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/backup/staging.h"
#include "applets/daemon/transfer/job/own_mount.h"
#include "applets/daemon/transfer/job/room.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "io/clock.h"
#include "applets/lib/io/host_root.h"
#include "applets/lib/model/offsite.h"

enum { TRY_QUIET_MS = 30000, QUIET_MS = 900000 };
enum restic_status {
	EXIT_FAILED = 1,
	EXIT_INCOMPLETE =
		3, /* `backup` has not read a file, or `forget` has not deleted a snapshot */
	EXIT_ABSENT = 10,
	EXIT_LOCKED,
	EXIT_WRONG_KEY,
	EXIT_CANCELLED = 130, /* after SIGINT or SIGTERM */
	EXIT_KILLED = 128 + SIGKILL,
};

/* ssh writes its errors directly to the container's output, because restic may exit before it has
 * passed them on. */
#define SSH_OPTIONS \
	"-i /tmp/key -o UserKnownHostsFile=/tmp/hosts -o StrictHostKeyChecking=yes " \
	"-o BatchMode=yes -o ConnectTimeout=20 -o ServerAliveInterval=20 " \
	"-o LogLevel=ERROR -E /proc/1/fd/2"

static struct strings with_blank_separated(struct restic_client *repository, struct strings all,
					   const char *words)
{
	for (struct slice rest = slice_of(words); rest.len;)
		all = strings_with(&repository->job->arena, &all,
				   arena_str(&repository->job->arena, slice_word(&rest)));
	return all;
}

static void set_restic_pair(struct restic_client *repository, struct labels *all, const char *key,
			    const char *value)
{
	if (!labels_get(all, key))
		*all = labels_with(&repository->job->arena, all, key, value);
}

static _Noreturn void fail_with_output(struct restic_client *repository, int err, const char *what)
{
	const struct restic_output *o = &repository->output;
	const char *advice =
		restic_output_advice(o, repository->job->order.what->backup->destination);

	if (advice)
		job_fail(err, "%s: %s; %s", what, o->first.text, advice);
	job_fail(err, "%s%s%s%s%s", what, *o->first.text ? ": " : "", o->first.text,
		 *o->last.text ? "; " : "", o->last.text);
}

static _Noreturn void fail_stuck_run(struct restic_client *repository)
{
	const struct restic_output *o = &repository->output;
	const char *advice =
		restic_output_advice(o, repository->job->order.what->backup->destination);
	const char *error = *o->last.text ? o->last.text : o->first.text;

	if (!advice)
		advice = "check its address, credentials and free space";
	job_fail(ERR_TIMEOUT, "the destination %s%s; %s",
		 *o->first.text ? "keeps failing: " : "does not answer", error, advice);
}

static void take_restic_traffic(void *context, uint64_t bytes)
{
	struct restic_client *repository = context;

	restic_output_take_traffic(&repository->output, bytes, clock_now_ms());
}

static void take_restic_line(void *context, enum logmux_stream stream, struct slice line)
{
	struct restic_client *repository = context;
	const uint64_t now_ms = clock_now_ms();

	restic_output_take(&repository->output, stream == LOGMUX_STDERR, line, now_ms);
	if (repository->beside && !room_left(repository->job, repository->beside_fd))
		job_fail(ERR_FULL, "the folder's disk is almost full: make room there for the "
				   "backup's files, beside the present ones");
	if (restic_is_restore(repository->job->order.what->backup->verb) && !repository->beside &&
	    !room_left(repository->job, repository->own_folder_fd))
		job_fail(ERR_FULL,
			 "the node's disk is almost full: free enough space for two copies of the "
			 "data in %s",
			 repository->job->folder);
	if (restic_output_is_stuck(&repository->output, now_ms))
		fail_stuck_run(repository);
	if (*repository->output.progress.text)
		job_progress(repository->job, repository->output.progress.text);
}

static void describe_destination(struct restic_client *repository, const struct restic_order *order)
{
	struct arena *a = &repository->job->arena;
	const char *place = order->destination;
	struct restic_credentials c;
	struct errmsg why;

	if (restic_read_credentials(a, place, order->credentials, &c, &why) < 0)
		job_fail(ERR_INVALID, "%s", why.text);
	repository->restic.variables = c.variables;
	repository->options = c.options;
	repository->restic.is_offline = *place == '/';
	if (repository->restic.is_offline) {
		/* Except when creating the repository, require the state's repository inside the
		 * folder, because a mount point also exists while nothing is mounted on it. */
		const char *proof = order->verb == RESTIC_INIT ? "" : "/" OFFSITE_STATE;

		if (!*proof && host_root_find(place, NULL) < 0) {
			job_refuse_unseen(job_check_path(repository->job, place));
			(void)mkdir(place, 0700); /* the next check reports a failure */
		}
		const int err = host_root_find(arena_printf(a, "%s%s", place, proof), &why);

		if (err < 0 && err != ERR_NOT_FOUND)
			job_fail(err, "%s", why.text);
		if (err < 0)
			job_fail(ERR_NOT_FOUND,
				 "this host lacks the folder %s%s: mount the destination there",
				 place, proof);
		set_restic_pair(repository, &repository->restic.writable, "/destination", place);
		place = "/destination";
	}
	set_restic_pair(repository, &repository->restic.variables, "RESTIC_REPOSITORY",
			arena_printf(a, "%s%s%s", place,
				     strchr("/:", place[strlen(place) - 1]) ? "" : "/",
				     order->repository));
	set_restic_pair(repository, &repository->restic.variables, "RESTIC_PASSWORD",
			order->password);
	if (*c.authorities) /* restic uses only one server, so these CAs can replace all others */
		set_restic_pair(repository, &repository->restic.variables, "RESTIC_CACERT",
				"/tmp/only-authorities");
	set_restic_pair(repository, &repository->restic.files, "only-authorities", c.authorities);
	set_restic_pair(repository, &repository->restic.files, "key", c.ssh_key);
	set_restic_pair(repository, &repository->restic.files, "hosts", c.known_hosts);
}

const char *restic_client_open(struct restic_client *repository, struct job_volumes *volumes)
{
	struct job *job = repository->job;
	/* With these options and variables, restic needs half of its usual memory. */
	static const struct label options[] = {
		{ "s3.connections", "2" },
		{ "sftp.connections", "2" },
		{ "rest.connections", "2" },
		{ "sftp.args", SSH_OPTIONS },
	};
	static const struct label defaults[] = {
		{ "GOMAXPROCS", "1" },	       { "GOGC", "20" },
		{ "RESTIC_PACK_SIZE", "8" },   { "RESTIC_PROGRESS_FPS", "1" },
		{ "RESTIC_HOST", "swarmbox" }, { "RESTIC_CACHE_DIR", "/cache" },
	};
	const struct restic_order *order = job->order.what->backup;
	struct arena *a = &job->arena;
	const char *folder = staging_keep(
		job, "restic", arena_printf(a, "%s/%s", order->destination, order->repository));
	const char *capabilities = restic_is_restore(order->verb) ?
					   "DAC_OVERRIDE CHOWN FOWNER FSETID SETFCAP MKNOD" :
					   "DAC_OVERRIDE";
	char host[HOST_NAME_MAX + 1] = "";

	repository->own_folder_fd = job_check(open(folder, O_RDONLY | O_CLOEXEC), folder);
	job_check(flock(repository->own_folder_fd, LOCK_EX), folder);
	job_check(fchdir(repository->own_folder_fd), folder);
	job_remove_tree("own/job");
	job_check(mkdir("own/job", 0700), folder);
	(void)mkdir("own/cache", 0700); /* it may exist */
	/* on failure, the folder's identity still distinguishes hosts */
	(void)gethostname(host, HOST_NAME_MAX);
	repository->restic = (struct tool_program){
		.image = order->image ? order->image : RESTIC_IMAGE,
		.hostname = arena_printf(a, "%jx-%.40s", marks_identify(volumes, folder), host),
		.capabilities =
			with_blank_separated(repository, (struct strings){ 0 }, capabilities),
		.line = take_restic_line,
		/* Do not count traffic for `enable`: it sends almost nothing, and a person waits
		 * for it. */
		.traffic = order->verb == RESTIC_INIT ? NULL : take_restic_traffic,
		.context = repository,
	};
	describe_destination(repository, order);
	for (size_t i = 0; i < sizeof(defaults) / sizeof(*defaults); i++)
		set_restic_pair(repository, &repository->restic.variables, defaults[i].key,
				defaults[i].value);
	for (size_t i = 0; i < sizeof(options) / sizeof(*options); i++)
		set_restic_pair(repository, &repository->options, options[i].key, options[i].value);
	set_restic_pair(repository, &repository->restic.writable, "/cache",
			own_mount_path(job, arena_printf(a, "%s/own/cache", folder)));
	return arena_printf(a, "%s/own/job", folder);
}

static int run_restic_once(struct restic_client *repository, struct tool_program p,
			   const char *words, struct strings more)
{
	struct job *job = repository->job;
	struct arena *a = &job->arena;
	const int is_try = job->order.what->backup->verb == RESTIC_INIT;

	p.command =
		with_blank_separated(repository, p.command, "restic --stuck-request-timeout=1m");
	for (uint32_t i = 0; i < repository->options.count; i++) {
		const struct label *o = &repository->options.items[i];

		p.command = strings_with(a, &p.command, "-o");
		p.command = strings_with(a, &p.command, arena_printf(a, "%s=%s", o->key, o->value));
	}
	p.command = with_blank_separated(repository, p.command, words);
	if (!room_left(job, repository->own_folder_fd))
		p.command = strings_with(a, &p.command, "--no-cache");
	for (uint32_t i = 0; i < more.count; i++)
		p.command = strings_with(a, &p.command, more.items[i]);
	repository->output =
		(struct restic_output){ .arena = a,
					.quiet_max_ms = is_try ? TRY_QUIET_MS : QUIET_MS };
	return tool_run(&job->runner, &p);
}

/* Runs `restic unlock`, and returns its status. restic treats a lock of this host as stale if no
 * process has the lock's pid. All containers would use the same pids, so this run uses other
 * ones. */
static int remove_stale_locks(struct restic_client *repository)
{
	struct tool_program p = repository->restic;

	p.has_other_ids = 1;
	return run_restic_once(repository, p, "unlock --json", (struct strings){ 0 });
}

static void begin_locking_run(struct restic_client *repository)
{
	if (faccessat(repository->own_folder_fd, "own/busy", F_OK, 0) == 0)
		/* the next restic run reports a lock that stays */
		(void)remove_stale_locks(repository);
	const int busy_fd =
		job_check(openat(repository->own_folder_fd, "own/busy", O_WRONLY | O_CREAT, 0600),
			  repository->job->folder);

	(void)fsync(busy_fd); /* on failure, the stale lock is removed later */
	close(busy_fd);
}

void restic_client_fail_undeleted(void)
{
	job_fail(ERR_DENIED, "the destination refuses to delete old backups: allow it, or run "
			     "'swarmbox offsite enable --append-only'");
}

static _Noreturn void explain_restic_status(struct restic_client *repository, int status)
{
	const struct restic_order *order = repository->job->order.what->backup;
	const struct restic_output failed = repository->output;

	/* Delete the snapshot of a failed backup, because it lacks some files. */
	if (order->verb == RESTIC_SAVE && failed.report.snapshots.count)
		(void)run_restic_once(repository, repository->restic, "forget",
				      failed.report.snapshots);
	repository->output = failed;
	if (status == EXIT_ABSENT)
		job_fail(ERR_NOT_FOUND, "%s has no repository %s: check the destination",
			 order->destination, order->repository);
	if (status == EXIT_WRONG_KEY)
		job_fail(ERR_DENIED,
			 "the key does not open the repository %s in %s: give its recovery key, "
			 "or another destination",
			 order->repository, order->destination);
	if (status == EXIT_LOCKED)
		fail_with_output(repository, ERR_LOCKED,
				 "another restic is using the repository, or used it within the "
				 "last 30 minutes");
	if (status == EXIT_INCOMPLETE && order->verb == RESTIC_PRUNE)
		restic_client_fail_undeleted();
	if (status == EXIT_INCOMPLETE && order->verb == RESTIC_SAVE)
		fail_with_output(repository, ERR_IO, "restic cannot read all files");
	if (status == EXIT_CANCELLED)
		job_fail(ERR_IO, "restic was stopped by a signal, for example because its engine "
				 "stopped");
	if (status == EXIT_KILLED)
		job_fail(ERR_LIMIT, "restic was killed: the host may lack memory");
	fail_with_output(
		repository, ERR_IO,
		arena_printf(&repository->job->arena, "restic has failed with status %d", status));
}

struct restic_report restic_client_run(struct restic_client *repository, const char *words,
				       struct strings more, struct labels mounts)
{
	const int verb = repository->job->order.what->backup->verb;
	const int takes_lock = !restic_is_restore(verb) && verb != RESTIC_LIST;
	/* Only `enable` may create the state's repository, because an empty destination may be a
	 * server whose disk is not mounted. */
	const int may_create =
		verb == RESTIC_INIT ||
		(verb == RESTIC_SAVE &&
		 strcmp(repository->job->order.what->backup->repository, OFFSITE_STATE) != 0);
	struct tool_program p = repository->restic;

	for (uint32_t i = 0; i < mounts.count; i++)
		set_restic_pair(repository, restic_is_restore(verb) ? &p.writable : &p.readable,
				mounts.items[i].key, mounts.items[i].value);
	if (takes_lock)
		begin_locking_run(repository);
	int status = run_restic_once(repository, p, words, more);

	if (status == EXIT_LOCKED) {
		(void)remove_stale_locks(repository); /* the retry reports a lock that stays */
		status = run_restic_once(repository, p, words, more);
	} else if (status == EXIT_ABSENT && may_create) {
		status = run_restic_once(repository, repository->restic, "init --json",
					 (struct strings){ 0 });
		status = status ? status : run_restic_once(repository, p, words, more);
	}
	if (status)
		explain_restic_status(repository, status);
	if (takes_lock)
		(void)unlinkat(repository->own_folder_fd, "own/busy",
			       0); /* on failure, the next job unlocks needlessly */
	return repository->output.report;
}

void restic_client_check_unlocking(struct restic_client *repository)
{
	const int status = remove_stale_locks(repository);

	if (status == EXIT_FAILED)
		fail_with_output(
			repository, ERR_DENIED,
			"restic cannot delete its lock: */locks/* must be deletable at the "
			"destination, also with --append-only");
	if (status)
		explain_restic_status(repository, status);
}
