/* Tests replacing the content of a folder that cannot be renamed. Each job runs with a scratch
 * folder as its root directory, so that its volume is /data. */
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/job_run.h"
#include "applets/daemon/transfer/restore/displaced.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "io/dir.h"
#include "io/file.h"
#include "scratch.h"
#include "unit.h"

enum { GENERATION = 7, NEVER = -1, KILLED = -1 };
enum { HAS_OLD = 10, HAS_NEW, HAS_MIX }; /* exit statuses */

static struct job_run tested; /* in the process of a job */

static void write_entry(const char *folder, const char *name)
{
	if (file_write(arena_printf(&tested.job.arena, "%s/%s", folder, name), SLICE("x"), 0600,
		       FILE_VOLATILE, nullptr) < 0)
		_exit(1);
}

/* Both contents have a folder `both`, with a file that tells them apart. */
static void fill_folder(const char *folder, const char *age, mode_t mode)
{
	job_check(mkdir(folder, mode), folder);
	job_check(mkdir(arena_printf(&tested.job.arena, "%s/both", folder), 0700), folder);
	write_entry(folder, age);
	write_entry(folder, arena_printf(&tested.job.arena, "both/%s", age));
}

static bool has_content(const char *folder, const char *age, const char *other, mode_t mode)
{
	struct arena *a = &tested.job.arena;
	struct stat st;

	return access(arena_printf(a, "%s/%s", folder, age), F_OK) == 0 &&
	       access(arena_printf(a, "%s/both/%s", folder, age), F_OK) == 0 &&
	       access(arena_printf(a, "%s/%s", folder, other), F_OK) < 0 &&
	       stat(folder, &st) == 0 && (st.st_mode & 0777) == mode;
}

static int prepare_swap(const char *place)
{
	fill_folder(marks_fresh(&tested.volumes, place), "new", 0700);
	return 0;
}

static int swap_contents(const char *place)
{
	marks_replace(&tested.volumes, place);
	return 0;
}

static int settle_swap(const char *place)
{
	return !marks_settle(&tested.volumes, place);
}

static int swap_back(const char *place)
{
	(void)place;
	displaced_bring_back(&tested.volumes);
	return 0;
}

static int swap_back_after_write(const char *place)
{
	write_entry("/data", "later");
	return swap_back(place) || access("/data/later", F_OK) < 0;
}

/* Returns HAS_OLD, HAS_NEW or HAS_MIX. New content is valid only with its generation mark, and with
 * the old content beside it. */
static int judge_folder(const char *place)
{
	if (settle_swap(place))
		return HAS_MIX;
	const struct strings kept = marks_displaced(&tested.volumes, place, MARKS_DISPLACED_MAX);
	const uint64_t generation = marks_read(&tested.volumes, place);

	if (has_content("/data", "old", "new", 0750))
		return generation == GENERATION ? HAS_MIX : HAS_OLD;
	if (generation != GENERATION || !has_content("/data", "new", "old", 0700))
		return HAS_MIX;
	return kept.count == 1 && has_content(kept.items[0], "old", "new", 0750) ? HAS_NEW :
										   HAS_MIX;
}

static _Noreturn void be_job(const char *root, int (*step)(const char *place), bool is_traced)
{
	static const char *name = "/data";
	const bool is_return = step == swap_back || step == swap_back_after_write;
	struct transfer x = { .action = is_return ? TRANSFER_EXPORT : TRANSFER_RESTORE,
			      .slot = ARCHIVE_FORMER "0",
			      .volumes = { &name, 1 },
			      .generation = GENERATION + is_return };

	tested.job = (struct job){ .order.what = &x, .folder = "/state/copies" };
	job_run_init(&tested);
	umask(0);
	if (geteuid() != 0) /* a user namespace gives the right to chroot */
		job_check(unshare(CLONE_NEWUSER), "unshare");
	job_check(chroot(root) | chdir("/"), root);
	if (access(name, F_OK) < 0)
		fill_folder(name, "old", 0750);
	folders_begin(&tested.volumes);
	const char *place = folders_find(&tested.volumes, name).place;

	if (is_traced && (ptrace(PTRACE_TRACEME, 0, nullptr, nullptr) < 0 || raise(SIGSTOP)))
		_exit(1);
	_exit(step(place));
}

/* Runs the step in a job and returns its result, or KILLED if it has begun more than `calls` system
 * calls. */
static int run_step(const char *root, int (*step)(const char *place), int calls)
{
	const pid_t job = fork();
	int status = 0;

	if (job == 0)
		be_job(root, step, calls != NEVER);
	/* A traced job stops before and after each call. */
	for (int stops = 0; waitpid(job, &status, 0) == job && WIFSTOPPED(status); stops++) {
		if (stops > 2 * calls)
			kill(job, SIGKILL);
		else
			ptrace(PTRACE_SYSCALL, job, nullptr, nullptr);
	}
	return WIFEXITED(status) ? WEXITSTATUS(status) : KILLED;
}

TEST(a_swap_that_is_killed_at_any_system_call_leaves_the_old_or_the_new_content)
{
	int outcomes[HAS_MIX + 1] = {}, result = KILLED;

	for (int calls = 0; result == KILLED; calls++) {
		char root[SCRATCH_PATH];

		scratch_make(root);
		CHECK_INT(run_step(root, prepare_swap, NEVER), 0);
		result = run_step(root, swap_contents, calls);
		/* The next job is killed too, somewhere while it undoes the swap. */
		CHECK(run_step(root, settle_swap, calls * 7 % 150) <= 0);
		const int outcome = run_step(root, judge_folder, NEVER);

		CHECK(outcome == HAS_OLD || outcome == HAS_NEW);
		outcomes[outcome]++;
		scratch_remove(root);
	}
	CHECK_INT(result, 0);
	CHECK(outcomes[HAS_OLD] > 20 && outcomes[HAS_NEW] > 5);
}

TEST(a_repeated_order_to_swap_back_keeps_what_tasks_have_written_since)
{
	char root[SCRATCH_PATH];

	scratch_make(root);
	CHECK_INT(run_step(root, prepare_swap, NEVER), 0);
	CHECK_INT(run_step(root, swap_contents, NEVER), 0);
	CHECK_INT(run_step(root, swap_back, NEVER), 0);
	CHECK_INT(run_step(root, judge_folder, NEVER), HAS_OLD);
	CHECK(access(scratch_file(root, "data/" OLD_DATA_FOLDER), F_OK) < 0);
	CHECK_INT(run_step(root, swap_back_after_write, NEVER), 0);
	scratch_remove(root);
}
