/* Implements safe_mode.h. Only a signal of the process's own making counts as a crash: SIGKILL and
 * power cuts say nothing about the swarm's objects. */
#include "applets/daemon/host/safe_mode.h"
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/lib/cli/option.h"
#include "io/log.h"

enum {
	CRASHES_TO_REPORT = 2,
	/* after this time without a crash, earlier crashes are forgotten: a later crash leaves time
	 * to manage the swarm */
	SETTLED_MS = 60000,
	CRASHES_PATH_MAX = FILE_PATH_MAX + sizeof("/crashes"),
	HANDLER_STACK_BYTES = 64 << 10,
	CRASH_SIGNALS = 6,
};

static const int crash_signals[CRASH_SIGNALS] = {
	SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGTRAP
};

/* Static, because a signal's handler gets no argument. */
static struct {
	char path[CRASHES_PATH_MAX];
	/* the daemon's pid, so that crashes of forked children, which inherit the handler, are not
	 * counted */
	pid_t pid;
	struct sigaction former[CRASH_SIGNALS];
	bool has_crashes;
	uint64_t unready_ms; /* the time of the last step in which the manager was not ready */
} watch;

int safe_mode_choose(int option, int *is_safe_mode, struct errmsg *msg)
{
	if (option && setenv(SAFE_MODE_VARIABLE, option == OPTION_YES ? "1" : "0", 1) < 0)
		return errmsg_set(msg, ERR_INVALID, "cannot set " SAFE_MODE_VARIABLE);
	const struct slice value = slice_of(getenv(SAFE_MODE_VARIABLE));

	if (value.len && !slice_is(value, "0") && !slice_is(value, "1"))
		return errmsg_set(msg, ERR_INVALID, SAFE_MODE_VARIABLE " must be 1 or 0");
	*is_safe_mode = slice_is(value, "1");
	return 0;
}

static uint64_t count_crashes(const char *run_dir, char path[CRASHES_PATH_MAX])
{
	struct stat file;

	(void)snprintf(path, CRASHES_PATH_MAX, "%s/crashes", run_dir); /* too long: no such file */
	return lstat(path, &file) == 0 ? (uint64_t)file.st_size : 0;
}

/* Appends a byte to the file `crashes`, and then lets the signal have its former effect, such as a
 * core dump. */
static void on_crash(int number, siginfo_t *info, void *context)
{
	const int flags = O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW;
	const int fd = getpid() == watch.pid ? open(watch.path, flags, 0600) : -1;

	(void)context;
	if (fd >= 0)
		(void)!write(fd, "\n", 1);
	for (int i = 0; i < CRASH_SIGNALS; i++)
		(void)sigaction(crash_signals[i], &watch.former[i], NULL);
	/* A bad memory access faults again on return, which preserves its address. */
	if (number != SIGSEGV || info->si_code <= 0)
		(void)raise(number);
}

/* Installs the crash handler on a separate stack, so that it also runs after an endless
 * recursion. */
static void catch_crashes(void)
{
	static char stack[HANDLER_STACK_BYTES];
	const struct sigaction how = { .sa_sigaction = on_crash,
				       .sa_flags = SA_SIGINFO | SA_ONSTACK };

	watch.pid = getpid();
	/* If these calls fail, crashes are not counted, and only the advice to use safe mode is
	 * lost. */
	(void)sigaltstack(&(stack_t){ .ss_sp = stack, .ss_size = sizeof(stack) }, NULL);
	for (int i = 0; i < CRASH_SIGNALS; i++)
		(void)sigaction(crash_signals[i], &how, &watch.former[i]);
}

static void forget_crashes(void)
{
	(void)unlink(watch.path); /* it may not exist */
	watch.has_crashes = false;
}

void safe_mode_watch(const struct daemon_config *c, struct problems *problems)
{
	const uint64_t count = count_crashes(c->run_dir, watch.path);

	watch.has_crashes = count > 0;
	if (c->node.is_safe_mode) {
		forget_crashes();
		problems_set(problems, PROBLEM_SAFE_MODE, NULL, NULL);
		log_printf(LOG_WARNING,
			   "safe mode: as the leader, this manager runs no control loop");
		return;
	}
	if (count)
		log_printf(LOG_ERROR, "this manager has crashed %ju time%s. %s", count,
			   count == 1 ? "" : "s", problem_kinds[PROBLEM_CRASHES].remedy);
	catch_crashes();
}

void safe_mode_note_step(bool is_ready, uint64_t now_ms)
{
	if (!is_ready || !watch.unready_ms)
		watch.unready_ms = now_ms;
	else if (watch.has_crashes && now_ms >= watch.unready_ms + SETTLED_MS)
		forget_crashes();
}

void safe_mode_check(const char *run_dir, struct buf *found)
{
	char path[CRASHES_PATH_MAX];
	const uint64_t count = count_crashes(run_dir, path);

	if (count >= CRASHES_TO_REPORT)
		buf_printf(found, "%s %ju\n", problem_kinds[PROBLEM_CRASHES].name, count);
}
