/* Starts shells and forked copies of the test, and checks what they have inherited. A test that
 * changes its own signals, descriptors or limits runs in a forked copy. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "io/loop.h"
#include "io/spawn.h"
#include "unit.h"

enum { SAID_MAX = 256, SPARE_FD = 9, SAVED_FD = 500, UNPRIVILEGED = 65534 };

/* Returns the exit status, 128 + n after signal n, or the error of the start. */
static int await_spawned(pid_t pid)
{
	int status;

	if (pid < 0)
		return pid;
	if (waitpid(pid, &status, 0) != pid)
		return ERR_INVALID;
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

static int run_shell_as(struct spawn_program p, const char *script)
{
	p.argv = (const char *[]){ "sh", "-c", script, NULL };
	return await_spawned(spawn_start(&p, NULL));
}

static void check_in_copy(const struct spawn_copy *how, void (*checks)(void))
{
	pid_t pid;

	fflush(NULL);
	pid = spawn_fork(how, NULL);
	if (pid == 0) {
		checks();
		fflush(NULL);
		_exit(unit_failed());
	}
	CHECK_INT(await_spawned(pid), 0);
}

static const struct spawn_copy plain_copy;
static const struct spawn_program plain_program;

/* Closes the pipe, and returns its content. */
static const char *drain_pipe(int ends[2])
{
	static char said[SAID_MAX];
	ssize_t n;

	close(ends[1]);
	n = read(ends[0], said, sizeof(said) - 1);
	said[n < 0 ? 0 : n] = '\0';
	close(ends[0]);
	return said;
}

static bool is_open_fd(int fd)
{
	return fcntl(fd, F_GETFD) >= 0;
}

TEST(a_program_gets_its_streams_and_its_environment)
{
	struct spawn_program p = { .environment = (const char *[]){ "WORD=mine", NULL } };
	int ends[2];

	CHECK(pipe2(ends, O_CLOEXEC) == 0);
	p.streams = (const int[]){ SPAWN_NULL, ends[1], SPAWN_NULL };
	CHECK_INT(run_shell_as(p, "read a; echo $? $WORD ${HOME-none}; echo lost >&2; exit 3"), 3);
	CHECK_STR(drain_pipe(ends), "1 mine none\n");
}

static void swap_low_descriptors(void)
{
	int ends[2], status;

	/* The pipe becomes our input, and the reporting pipe gets the numbers 1 and 2. */
	CHECK(pipe2(ends, O_CLOEXEC) == 0 && dup3(ends[1], 0, O_CLOEXEC) == 0);
	CHECK(dup2(1, SAVED_FD) == SAVED_FD);
	close(1);
	close(2);
	struct spawn_program p = { .streams = (const int[]){ SPAWN_NULL, 0, 0 } };
	status = run_shell_as(p, "echo out; echo err >&2");
	p.path = "/nowhere";
	int missing = run_shell_as(p, "");
	dup2(SAVED_FD, 1);
	dup2(SAVED_FD, 2);
	close(0);
	CHECK_INT(status, 0);
	CHECK_INT(missing, ERR_NOT_FOUND);
	CHECK_STR(drain_pipe(ends), "out\nerr\n");
}

TEST(streams_may_come_from_the_numbers_of_other_streams)
{
	check_in_copy(&plain_copy, swap_low_descriptors);
}

static void pass_spare_descriptor(void)
{
	const char *has_it = "test -e /proc/$$/fd/9";

	CHECK(dup2(1, SPARE_FD) == SPARE_FD);
	CHECK_INT(run_shell_as(plain_program, has_it), 0);
	CHECK_INT(run_shell_as((struct spawn_program){ .closes_others = true }, has_it),
		  syscall(SYS_close_range, ~0U, ~0U, 0) == 0);
	CHECK(is_open_fd(SPARE_FD));
}

TEST(a_program_inherits_other_descriptors_unless_they_are_closed)
{
	check_in_copy(&plain_copy, pass_spare_descriptor);
}

TEST(a_program_that_cannot_start_is_named_and_leaves_no_child)
{
	struct spawn_program p = { .argv = (const char *[]){ "swarmbox-none", NULL } };
	struct errmsg msg = { "" };
	siginfo_t ended = { 0 };
	int next_fd = dup(0);

	close(next_fd);
	CHECK_INT(spawn_start(&p, &msg), ERR_NOT_FOUND);
	CHECK_STR(msg.text, "swarmbox-none: no such program");
	p.closes_others = true;
	p.path = "/dev/null";
	CHECK_INT(spawn_start(&p, &msg), ERR_IO);
	CHECK_STR(msg.text, "/dev/null: Permission denied");
	p.path = "sh"; /* `path` is not looked up in PATH */
	CHECK_INT(spawn_start(&p, &msg), ERR_NOT_FOUND);
	CHECK_STR(msg.text, "sh: No such file or directory");
	CHECK(!is_open_fd(next_fd) && !is_open_fd(next_fd + 1));
	CHECK(waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) < 0 ||
	      ended.si_status != SPAWN_FAILED);
}

static void pass_signals(void)
{
	struct spawn_program p = { 0 };
	struct loop loop;
	sigset_t mask;

	sigemptyset(&mask);
	sigprocmask(SIG_SETMASK, &mask, NULL);
	signal(SIGHUP, SIG_DFL);
	signal(SIGTERM, SIG_DFL);
	CHECK_INT(run_shell_as(p, "kill -HUP $$"), 128 + SIGHUP);
	CHECK_INT(run_shell_as((struct spawn_program){ .ignored_signal = SIGHUP }, "kill -HUP $$"),
		  0);
	CHECK(loop_init(&loop, NULL) == 0 && loop_signals(&loop, NULL, NULL, NULL) == 0);
	CHECK_INT(run_shell_as(p, "kill -PIPE $$"), 0);
	CHECK_INT(
		run_shell_as((struct spawn_program){ .default_signal = SIGPIPE }, "kill -PIPE $$"),
		128 + SIGPIPE);
	/* A shell clears its mask, so grep reads its own. */
	p.argv = (const char *[]){ "grep", "-q", "SigBlk:.0*$", "/proc/self/status", NULL };
	CHECK_INT(await_spawned(spawn_start(&p, NULL)), 1);
	p.loop = &loop;
	CHECK_INT(await_spawned(spawn_start(&p, NULL)), 0);
	CHECK_INT(run_shell_as(p, "kill -PIPE $$"), 128 + SIGPIPE);
	sigprocmask(SIG_SETMASK, NULL, &mask);
	CHECK(sigismember(&mask, SIGTERM) && !sigismember(&mask, SIGUSR1));
	CHECK(signal(SIGPIPE, SIG_DFL) == SIG_IGN);
}

TEST(a_program_gets_the_signals_that_were_asked_for_and_ours_stay)
{
	check_in_copy(&plain_copy, pass_signals);
}

/* Starts a child that would run for a minute, sends its id, and ends. */
static _Noreturn void abandon_child(bool is_copy, int to)
{
	const struct spawn_program p = { .argv = (const char *[]){ "sleep", "60", NULL },
					 .death_signal = SIGUSR2 };
	int ready[2];
	pid_t pid = pipe2(ready, O_CLOEXEC) < 0 ? -1 :
		    is_copy ? spawn_fork(&(struct spawn_copy){ .death_signal = SIGUSR2 }, NULL) :
			      spawn_start(&p, NULL);

	if (pid < 0)
		_exit(1);
	close(ready[1]);
	if (pid == 0) {
		alarm(60);
		pause();
	}
	_exit(read(ready[0], &is_copy, 1) != 0 || write(to, &pid, sizeof(pid)) < 0);
}

static void adopt_abandoned(void)
{
	int ends[2];

	CHECK(pipe2(ends, O_CLOEXEC) == 0);
	/* Emulators do not support this call. The kernel then gives the orphans to init. */
	bool adopts = prctl(PR_SET_CHILD_SUBREAPER, 1) == 0;
	for (int is_copy = 0; is_copy < 2; is_copy++) {
		pid_t parent = spawn_fork(&plain_copy, NULL), child;

		if (parent == 0)
			abandon_child(is_copy, ends[1]);
		CHECK_INT(await_spawned(parent), 0);
		CHECK(read(ends[0], &child, sizeof(child)) == sizeof(child));
		CHECK_INT(await_spawned(child), adopts ? 128 + SIGUSR2 : ERR_INVALID);
	}
}

TEST(programs_and_copies_get_their_signal_when_the_parent_ends)
{
	check_in_copy(&plain_copy, adopt_abandoned);
}

static void start_without_descriptors(void)
{
	struct rlimit limit;
	struct spawn_program p = { .closes_others = true };

	CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
	limit.rlim_cur = 32;
	CHECK(setrlimit(RLIMIT_NOFILE, &limit) == 0);
	while (fcntl(1, F_DUPFD_CLOEXEC, 0) >= 0)
		;
	CHECK_INT(run_shell_as(p, "exit 4"), 4);
	p.path = "/nowhere";
	CHECK_INT(run_shell_as(p, ""), SPAWN_FAILED);
}

TEST(a_process_without_free_descriptors_still_starts_programs)
{
	check_in_copy(&plain_copy, start_without_descriptors);
}

static void start_without_processes(void)
{
	struct errmsg msg = { "" };

	CHECK(geteuid() != 0 || setuid(UNPRIVILEGED) == 0); /* the limit does not apply to root */
	CHECK(setrlimit(RLIMIT_NPROC, &(struct rlimit){ 0, 0 }) == 0);
	CHECK_INT(run_shell_as(plain_program, ""), ERR_LIMIT);
	CHECK_INT(spawn_fork(&plain_copy, &msg), ERR_LIMIT);
	CHECK_STR(msg.text, "cannot start a process: Resource temporarily unavailable");
}

TEST(a_lack_of_processes_is_an_error)
{
	check_in_copy(&plain_copy, start_without_processes);
}

TEST(a_replaced_process_keeps_its_id_and_a_failure_returns)
{
	struct errmsg msg = { "" };
	struct spawn_program p = { .path = "/nowhere",
				   .argv = (const char *[]){ "sh", "-c", "echo $$", NULL } };
	char id[16];
	int ends[2];
	pid_t pid;

	CHECK_INT(spawn_replace(&p, &msg), ERR_NOT_FOUND);
	CHECK_STR(msg.text, "/nowhere: No such file or directory");
	CHECK(pipe2(ends, O_CLOEXEC) == 0);
	p.path = "/bin/sh";
	p.streams = (const int[]){ SPAWN_OURS, ends[1], SPAWN_OURS };
	pid = spawn_fork(&plain_copy, NULL);
	if (pid == 0)
		_exit(-spawn_replace(&p, NULL));
	CHECK_INT(await_spawned(pid), 0);
	snprintf(id, sizeof(id), "%d\n", (int)pid);
	CHECK_STR(drain_pipe(ends), id);
}

TEST(a_copy_keeps_only_the_streams_and_the_descriptors_that_it_names)
{
	enum { FIRST = 500, COUNT = 5 };
	/* Each row: the two kept descriptors, and a bit for each of the five that stays open. */
	static const int rows[][3] = {
		{ 501, 503, 0x0a }, { 503, 501, 0x0a }, { 501, 502, 0x06 }, { 504, 504, 0x10 },
		{ 500, -1, 0x01 },  { 0, 502, 0x04 },	{ 0, 0, 0x00 },
	};
	enum { ROWS = sizeof(rows) / sizeof(*rows) };
	int open_bits[ROWS];

	for (int i = 0; i < COUNT; i++)
		CHECK(dup2(1, FIRST + i) >= 0);
	for (int row = 0; row < ROWS; row++) {
		const struct spawn_copy how = { .closes_others = true,
						.kept = { rows[row][0], rows[row][1] } };
		pid_t pid = spawn_fork(&how, NULL);
		int bits = is_open_fd(1) && is_open_fd(2) ? 0 : 1 << COUNT;

		for (int i = 0; i < COUNT; i++)
			bits |= is_open_fd(FIRST + i) << i;
		if (pid == 0)
			_exit(bits);
		open_bits[row] = await_spawned(pid);
	}
	for (int i = 0; i < COUNT; i++)
		close(FIRST + i);
	for (int row = 0; row < ROWS; row++)
		CHECK_INT(open_bits[row], rows[row][2]);
}

static void lead_session(void)
{
	CHECK_INT(getsid(0), getpid());
}

static void share_session(void)
{
	CHECK_INT(getsid(0), getsid(getppid()));
}

TEST(only_a_copy_for_the_background_has_its_own_session)
{
	check_in_copy(&(struct spawn_copy){ .has_own_session = true }, lead_session);
	check_in_copy(&plain_copy, share_session);
}
