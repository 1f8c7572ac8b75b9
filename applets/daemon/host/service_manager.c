/* Implements service_manager.h. As root, systemctl needs no message bus. */
#include "applets/daemon/host/service_manager.h"
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/host/daemon_client.h"
#include "applets/daemon/host/config.h"
#include "applets/daemon/host/child_output.h"
#include "io/clock.h"
#include "io/log.h"
#include "io/spawn.h"

/* tools/units/swarmbox.service sets these, beside KillMode and OOMPolicy. */
#define UNIT_SPARES_HELPERS "SWARMBOX_UNIT_SPARES_HELPERS"
#define UNIT_SURVIVES_OOM   "SWARMBOX_UNIT_SURVIVES_OOM"

enum { GROUPS_TEXT_MAX = 64 << 10, AWAIT_MS = 20000, AWAIT_AGAIN_MS = 50 };

bool service_manager_is_systemd(void)
{
	return access("/run/systemd/system", F_OK) == 0; /* sd_booted(3) */
}

bool service_manager_is_parent(void)
{
	return getenv("INVOCATION_ID") && getppid() == 1 && service_manager_is_systemd();
}

void service_manager_unit_of(pid_t pid, char unit[UNIT_NAME_MAX])
{
	char path[64];
	struct buf groups;

	unit[0] = '\0';
	(void)snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)pid);
	buf_init(&groups, GROUPS_TEXT_MAX);
	if (service_manager_is_systemd())
		/* after a failure `groups` is empty, and so is `unit` */
		(void)file_read(path, GROUPS_TEXT_MAX, &groups, NULL);
	for (struct slice rest = buf_slice(&groups); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');
		struct slice last = line;
		struct slice type = line;

		while (line.len)
			last = slice_cut(&line, '/');
		for (line = last; line.len;)
			type = slice_cut(&line, '.');
		if (slice_is(type, "service"))
			(void)snprintf(unit, UNIT_NAME_MAX, "%.*s", SLICE_ARGS(last));
	}
	buf_done(&groups);
}

/* Starts systemctl with SIGTERM ignored, because a stopping unit may send SIGTERM to all its
 * processes. */
static pid_t start_systemctl(const char *const *words, const struct loop *l, int output)
{
	const char *argv[5] = { "systemctl" };
	const int streams[] = { SPAWN_NULL, output, SPAWN_NULL };

	for (int i = 0; i < 3 && words[i]; i++)
		argv[i + 1] = words[i];
	return spawn_start(&(struct spawn_program){ .argv = argv,
						    .streams = streams,
						    .closes_others = true,
						    .loop = l,
						    .ignored_signal = SIGTERM },
			   NULL);
}

static bool run_systemctl(const char *const *words, int output)
{
	pid_t pid = start_systemctl(words, NULL, output);
	int status = 0;

	return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

bool service_manager_run(const char *const *words)
{
	return run_systemctl(words, SPAWN_NULL);
}

bool service_manager_wants(const char *unit)
{
	struct buf state;
	int output = child_output_open();

	if (output < 0)
		return false;
	/* Read systemctl's output, because its exit status is the same for a stopped unit and for a
	 * unit that waits for its restart. */
	(void)run_systemctl((const char *[]){ "is-active", unit, NULL }, output);
	buf_init(&state, UNIT_NAME_MAX);
	(void)child_output_end(output, &state); /* after a failure, `state` is empty */
	bool is_wanted = slice_is(buf_slice(&state), "active\n") ||
			 slice_is(buf_slice(&state), "activating\n");

	buf_done(&state);
	return is_wanted;
}

pid_t service_manager_list_jobs(const struct loop *l, int output)
{
	return start_systemctl((const char *[]){ "list-jobs", "--no-legend", "--full" }, l, output);
}

static struct slice cut_job_word(struct slice *line)
{
	*line = slice_trim(*line);
	return slice_cut(line, ' ');
}

enum stop_reason service_manager_parse_jobs(struct slice jobs, const char *unit)
{
	enum stop_reason reason = STOP_ASKED;

	while (jobs.len) {
		struct slice line = slice_cut(&jobs, '\n');

		(void)cut_job_word(&line); /* the job's number */
		struct slice name = cut_job_word(&line);
		struct slice type = cut_job_word(&line);

		if (slice_is(name, "shutdown.target") && slice_is(type, "start"))
			return STOP_SHUTDOWN;
		/* A start job also means a restart: systemd replaces a stop that is still running
		 * by a later start. */
		if (slice_is(name, unit) && (slice_is(type, "restart") || slice_is(type, "start")))
			reason = STOP_RESTART;
	}
	return reason;
}

enum stop_reason service_manager_take_note(const char *run_dir)
{
	char path[FILE_PATH_MAX + 16];
	char word[16] = "";

	(void)snprintf(path, sizeof(path), "%s/stopping", run_dir);
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return STOP_ASKED;
	(void)!read(fd, word, sizeof(word) - 1);
	close(fd);
	(void)unlink(path);
	if (strcmp(word, "restart\n") == 0)
		return STOP_RESTART;
	return strcmp(word, "shutdown\n") == 0 ? STOP_SHUTDOWN : STOP_ASKED;
}

void service_manager_note_restart(const char *run_dir)
{
	char path[FILE_PATH_MAX + 16];

	(void)snprintf(path, sizeof(path), "%s/stopping", run_dir);
	/* On failure, lb exits with the daemon, and the next daemon starts it again. */
	(void)file_write(path, SLICE("restart\n"), 0644, FILE_VOLATILE, NULL);
}

/* Moves the process into the cgroup swarmbox-helpers. Returns false if the cgroup hierarchy exists
 * and the move fails. */
static bool move_to_own_group(const char *hierarchy, pid_t pid)
{
	char path[96];
	char number[16];

	(void)snprintf(path, sizeof(path), "%s/cgroup.procs", hierarchy);
	if (access(path, F_OK) < 0)
		return true;
	(void)snprintf(path, sizeof(path), "%s/swarmbox-helpers", hierarchy);
	(void)mkdir(path, 0755); /* it may exist */
	(void)snprintf(path, sizeof(path), "%s/swarmbox-helpers/cgroup.procs", hierarchy);
	(void)snprintf(number, sizeof(number), "%d\n", (int)pid);
	return file_append(path, slice_of(number), NULL) == 0;
}

bool service_manager_release(pid_t pid)
{
	/* Where systemd keeps track of processes: cgroup v2, hybrid, and v1. */
	static const char *const hierarchies[] = { "/sys/fs/cgroup", "/sys/fs/cgroup/unified",
						   "/sys/fs/cgroup/systemd" };
	bool is_moved = true;

	for (size_t i = 0; i < sizeof(hierarchies) / sizeof(hierarchies[0]); i++)
		is_moved &= move_to_own_group(hierarchies[i], pid);
	return is_moved;
}

bool service_manager_stops_at_oom(void)
{
	return service_manager_is_parent() && !getenv(UNIT_SURVIVES_OOM);
}

/* procd puts each service into /services/NAME/INSTANCE of cgroup v2. */
static bool is_in_group_of_procd(void)
{
	struct buf groups;
	bool is_found = false;

	buf_init(&groups, GROUPS_TEXT_MAX);
	/* after a failure, `groups` is empty */
	(void)file_read("/proc/self/cgroup", GROUPS_TEXT_MAX, &groups, NULL);
	for (struct slice rest = buf_slice(&groups); rest.len && !is_found;)
		is_found = slice_has_prefix(slice_cut(&rest, '\n'), "0::/services/");
	buf_done(&groups);
	return is_found;
}

void service_manager_shelter(pid_t helper)
{
	if (is_in_group_of_procd() && !service_manager_release(helper))
		log_printf(LOG_WARNING, "cannot move a process out of the service's cgroup, so a "
					"restart of the daemon may interrupt traffic");
	if (!service_manager_is_parent() || getenv(UNIT_SPARES_HELPERS))
		return;
	if (!service_manager_release(helper))
		log_printf(LOG_WARNING,
			   "with this unit, a restart of the daemon interrupts traffic: "
			   "install this version's swarmbox.service");
}

void service_manager_await(const char *api_path)
{
	uint64_t end_ms = clock_now_ms() + AWAIT_MS;

	if (!service_manager_is_systemd() || strcmp(api_path, DAEMON_RUN_DIR "/docker.sock") != 0)
		return;
	while (!daemon_client_is_served(api_path) && clock_now_ms() < end_ms &&
	       service_manager_wants(SERVICE_MANAGER_UNIT))
		(void)poll(NULL, 0, AWAIT_AGAIN_MS);
}
