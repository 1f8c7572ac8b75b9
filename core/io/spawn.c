/* Implements spawn.h. Until exec, the child of vfork runs in its parent's memory: it must not
 * allocate, return, or run a signal handler. */
#include "io/spawn.h"
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include "io/loop.h"

enum { STREAMS = 3 };

/* Closes the descriptors from first to last. Linux before 5.9 lacks close_range; with one_by_one,
 * each is then closed separately, which is slow with a high limit. */
static void close_files(unsigned first, unsigned last, bool one_by_one)
{
	struct rlimit limit = { 0 };

	if (first > last || syscall(SYS_close_range, first, last, 0) == 0 || !one_by_one)
		return;
	(void)getrlimit(RLIMIT_NOFILE, &limit); /* else the limit stays 0 */
	for (; first <= last && first < limit.rlim_cur; first++)
		close((int)first);
}

static void close_all_but(int a, int b, bool one_by_one)
{
	const int kept[] = { a < b ? a : b, a < b ? b : a };
	unsigned first = STREAMS;

	for (int i = 0; i < 2; i++) {
		if (kept[i] < (int)first)
			continue;
		close_files(first, (unsigned)kept[i] - 1, one_by_one);
		first = (unsigned)kept[i] + 1;
	}
	close_files(first, ~0U, one_by_one);
}

/* Makes the kernel send death_signal when the parent ends. The kernel sends none if the parent has
 * already ended, so in that case this exits at once. */
static void end_with_parent(pid_t parent, int death_signal)
{
	if (!death_signal)
		return;
	(void)prctl(PR_SET_PDEATHSIG, death_signal); /* fails only for a wrong number */
	if (getppid() != parent)
		_exit(SPAWN_FAILED);
}

/* Returns fd, or a duplicate above 2 if fd is a standard stream that set_streams would overwrite.
 * Returns -1 on failure. */
static int lift_descriptor(int fd)
{
	return fd >= STREAMS ? fd : fcntl(fd, F_DUPFD_CLOEXEC, STREAMS);
}

static int set_streams(const int *streams)
{
	int from[STREAMS];

	for (int i = 0; i < STREAMS; i++) {
		/* Without /dev/null the program keeps our stream. */
		int fd = streams[i] == SPAWN_NULL ? open("/dev/null", O_RDWR | O_CLOEXEC) :
						    streams[i];

		from[i] = fd < 0 ? -1 : lift_descriptor(fd);
		if (fd >= 0 && from[i] < 0)
			return -1;
	}
	for (int i = 0; i < STREAMS; i++) {
		if (from[i] >= 0 && dup2(from[i], i) < 0)
			return -1;
	}
	return 0;
}

/* Sets the process up as p says, and executes the program. Returns only after a failure, with its
 * errno. `mask` is the program's signal mask unless p->loop is set; NULL keeps the present mask. */
static int become_program(const struct spawn_program *p, pid_t parent, int kept,
			  const sigset_t *mask)
{
	char *const *argv = (char *const *)p->argv;
	char *const *environment = p->environment ? (char *const *)p->environment : environ;

	end_with_parent(parent, p->death_signal);
	if (p->streams && set_streams(p->streams) < 0)
		return errno;
	if (p->root && (chroot(p->root) < 0 || chdir("/") < 0))
		return errno;
	if (p->closes_others)
		/* Where close_range is missing, do not close one by one: the parent is waiting. */
		close_all_but(kept, kept, false);
	if (p->ignored_signal)
		signal(p->ignored_signal, SIG_IGN);
	if (p->default_signal)
		signal(p->default_signal, SIG_DFL);
	if (p->loop)
		loop_signals_restore(p->loop);
	else
		sigprocmask(SIG_SETMASK, mask, NULL);
	if (p->path)
		execve(p->path, argv, environment);
	else
		execvpe(argv[0], argv, environment);
	return errno;
}

static int refuse_program(const struct spawn_program *p, int err, int error, struct errmsg *msg)
{
	return errmsg_set(msg, error == ENOENT ? ERR_NOT_FOUND : err, "%s: %s",
			  p->path ? p->path : p->argv[0],
			  error == ENOENT && !p->path ? "no such program" : strerror(error));
}

int spawn_replace(const struct spawn_program *p, struct errmsg *msg)
{
	return refuse_program(p, ERR_IO, become_program(p, getppid(), -1, NULL), msg);
}

/* Runs in the child of vfork, and begins with all signals blocked. `report` is a descriptor that
 * gets the errno of a failure, or -1. */
static _Noreturn void run_spawned_child(const struct spawn_program *p, pid_t parent, int report,
					const sigset_t *mask)
{
	struct sigaction old;
	int error;

	for (int number = 1; number < NSIG; number++) {
		if (sigaction(number, NULL, &old) == 0 && old.sa_handler != SIG_IGN &&
		    old.sa_handler != SIG_DFL)
			signal(number, SIG_DFL);
	}
	report = lift_descriptor(report);
	error = become_program(p, parent, report, mask);
	/* if this fails, the exit status still shows the failure */
	(void)!write(report, &error, sizeof(error));
	_exit(SPAWN_FAILED);
}

static pid_t start_spawned_child(const struct spawn_program *p, int report, const sigset_t *mask)
{
	pid_t parent = getpid();
	/* posix_spawn knows no death signal, and fork would copy a manager's page tables. */
	/* NOLINTNEXTLINE(clang-analyzer-security.insecureAPI.vfork,bugprone-unsafe-functions) */
	pid_t pid = vfork();

	if (pid == 0) /* NOLINTNEXTLINE(clang-analyzer-unix.Vfork): see the top of this file */
		run_spawned_child(p, parent, report, mask);
	return pid;
}

pid_t spawn_start(const struct spawn_program *p, struct errmsg *msg)
{
	/* The child reports its errno through a pipe, because under an emulator it does not share
	 * our memory. */
	int report[2] = { -1, -1 }, error;
	sigset_t all, mask;
	pid_t pid;

	/* go on without a pipe: a daemon that is out of descriptors still needs its helpers */
	(void)!pipe2(report, O_CLOEXEC);
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &mask);
	pid = start_spawned_child(p, report[1], &mask);
	error = pid < 0 ? errno : 0;
	close(report[1]);
	if (pid > 0 && read(report[0], &error, sizeof(error)) > 0)
		(void)waitpid(pid, NULL, 0); /* it is about to end */
	close(report[0]);
	sigprocmask(SIG_SETMASK, &mask, NULL);
	return error ? refuse_program(p, pid < 0 ? ERR_LIMIT : ERR_IO, error, msg) : pid;
}

pid_t spawn_fork(const struct spawn_copy *c, struct errmsg *msg)
{
	pid_t parent = getpid(), pid = fork();

	if (pid < 0)
		return errmsg_set(msg, ERR_LIMIT, "cannot start a process: %s", strerror(errno));
	if (pid > 0)
		return pid;
	end_with_parent(parent, c->death_signal);
	if (c->has_own_session)
		(void)setsid(); /* fails only for a group's leader, which a new process is not */
	if (c->closes_others)
		close_all_but(c->kept[0], c->kept[1], true);
	return 0;
}
