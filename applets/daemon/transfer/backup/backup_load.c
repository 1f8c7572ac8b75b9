/* Loads a staged dump into its database. Implements backup_load_dump of backup_job.h.
 *
 * Easy to get wrong: a node repeats an order after a restart. A second load would add to the rows
 * of the first, and many programs then succeed with each row duplicated. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/lib/runner/tool.h"
#include "applets/daemon/transfer/backup/backup_job.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/job/room.h"
#include "base/timefmt.h"
#include "docker/docker.h"
#include "io/clock.h"
#include "io/spawn.h"
#include "applets/lib/model/restic.h"

#define STARTED_FILE "loading"
/* A script that fails while a shell still runs the image's entrypoint and nothing listens on all
 * addresses. In that phase, the official images run their init scripts against a temporary
 * server. */
#define IS_SET_UP \
	"grep -qs ' 00*:[0-9A-F]* 00*:0000 0A' /proc/net/tcp /proc/net/tcp6 && exit\n" \
	"for p in /proc/[0-9]*; do\n" \
	"tr '\\0\\n' '  ' <$p/cmdline | grep -q '^[^ ]*sh [^ ]*entrypoint' && exit 1\n" \
	"done; exit 0"

enum {
	SET_UP_MS = 600000, /* the time limit for the init scripts of a database's image */
	START_MS = 30000, /* the time limit for the server's start after the init scripts */
	PROBE_PAUSE_MS = 250, /* grows with each attempt */
};

/* For the alarm's handler. */
static struct job *loading_job;
static int watched_fd;

const struct json *backup_load_inspect(struct job *job, const char *task_id)
{
	struct arena *a = &job->arena;
	const struct json *listed =
		json_first(runner_ask(&job->runner, "/containers/json?all=1&filters=%s",
				      docker_label_filter(a, LABEL_TASK_ID, task_id), 0));

	return listed ? runner_ask(&job->runner, "/containers/%s/json", json_text(a, listed, "Id"),
				   0) :
			NULL;
}

static void end_probe(void *context, int err, const char *text)
{
	/* print nothing: only the probe's exit status counts */
	(void)context, (void)err, (void)text;
}

/* Returns true if the command succeeds in the task before until_ms. It runs from a forked process,
 * because a failure of tool_exec ends the calling process. */
static bool passes_probe(struct job *job, const char *task_id, const char *command,
			 uint64_t until_ms)
{
	const uint64_t now_ms = clock_now_ms();
	struct errmsg why;
	const int pid = job_check(spawn_fork(&(struct spawn_copy){ .death_signal = SIGKILL }, &why),
				  "fork");
	int status = 1;

	if (pid == 0) {
		job_fail_through(end_probe, NULL);
		signal(SIGALRM, SIG_DFL);
		alarm(1 +
		      (unsigned)(now_ms < until_ms ? (until_ms - now_ms) * MS_NS / SECOND_NS : 0));
		tool_exec(&job->runner, task_id, command, -1, -1);
		_exit(0);
	}
	return waitpid(pid, &status, 0) == pid && status == 0;
}

static void await_probe(struct job *job, const char *task_id, const char *command, uint64_t max_ms)
{
	const uint64_t until_ms = clock_now_ms() + max_ms;

	for (int i = 1; !passes_probe(job, task_id, command, until_ms) && clock_now_ms() < until_ms;
	     i++) {
		const struct json *state = json_get(backup_load_inspect(job, task_id), "State");

		if (!json_is_true(json_get(state, "Running")))
			return;
		poll(NULL, 0, i * PROBE_PAUSE_MS);
	}
}

/* Waits for the real server, because a temporary one may have passed the health check. The load
 * follows even if the probe fails, because the dump's command may also fail on an empty
 * database. */
static void await_server(struct job *job, const struct restic_part *part)
{
	job_progress(job, "waiting until the server has set itself up");
	await_probe(job, part->task_id, IS_SET_UP, SET_UP_MS);
	if (part->probe)
		await_probe(job, part->task_id, part->probe, START_MS);
}

static void watch_room(int signal)
{
	(void)signal;
	if (!room_left(loading_job, watched_fd))
		job_fail(ERR_FULL,
			 "the database's disk is almost full: free enough space for two copies of "
			 "its data");
	alarm(1);
}

/* Checks the free space every second during the load, because the former data and other services
 * need space on that disk too. */
static void begin_watching_room(struct job *job, const struct json *container, int dump_fd)
{
	const struct sigaction action = { .sa_handler = watch_room, .sa_flags = SA_RESTART };
	const struct json *m = json_first(json_get(container, "Mounts"));

	while (m && !json_is_true(json_get(m, "RW")))
		m = json_next(m);
	loading_job = job;
	watched_fd = m ? open(json_text(&job->arena, m, "Source"), O_PATH | O_CLOEXEC) : -1;
	watched_fd = watched_fd < 0 ? dump_fd : watched_fd;
	job_check(sigaction(SIGALRM, &action, NULL), "signal");
	watch_room(SIGALRM);
}

void backup_load_dump(struct job *job, const struct transfer *x)
{
	const struct restic_part *part = x->backup->parts.items;

	job_enter_copies(job);
	if (!x->slot || chdir(x->slot) < 0 || access(BACKUP_STAGED_DUMP, F_OK) < 0)
		job_fail(ERR_NOT_FOUND, "the node has lost the fetched dump: try again");
	if (access(STARTED_FILE, F_OK) == 0)
		job_fail(ERR_STALE, "its load was interrupted: try again");
	const int dump_fd = job_check(open(BACKUP_STAGED_DUMP, O_RDONLY | O_CLOEXEC), "the dump");
	const struct json *container = backup_load_inspect(job, part->task_id);

	await_server(job, part);
	job_check(fsync(job_check(open(STARTED_FILE, O_WRONLY | O_CREAT, 0600), x->slot)), x->slot);
	job_check(fsync(job_check(open(".", O_RDONLY), x->slot)), x->slot);
	begin_watching_room(job, container, dump_fd);
	job_progress(job, "the load runs");
	tool_exec(&job->runner, part->task_id, part->command, dump_fd, -1);
	alarm(0);
	sync(); /* the load command may have left its writes in the page cache */
}
