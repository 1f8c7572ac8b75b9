/* Implements terminal_program.h. The program may ask for a passphrase, so it has no time limit. */
#include "applets/lib/cli/terminal_program.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
#include "base/mem.h"
#include "io/spawn.h"

static void read_program_output(int fd, struct buf *out)
{
	char bytes[PIPE_BUF];

	while (!out->failed) {
		ssize_t n = read(fd, bytes, sizeof(bytes));

		if (n > 0)
			buf_add(out, bytes, (size_t)n);
		else if (n == 0 || errno != EINTR)
			break;
	}
	mem_wipe(bytes, sizeof(bytes));
}

/* Returns the read end of a pipe that already holds the input, or -1. */
static int pipe_of_input(struct slice input)
{
	int ends[2];
	ssize_t n;

	if (input.len > PIPE_BUF || pipe2(ends, O_CLOEXEC) < 0)
		return -1;
	n = write(ends[1], input.data, input.len);
	close(ends[1]);
	if (n == (ssize_t)input.len)
		return ends[0];
	close(ends[0]);
	return -1;
}

int terminal_program_ask(struct cli *cli, const char *const *argv, struct slice input,
			 struct buf *out, struct errmsg *msg)
{
	int from[2], status = 0, streams[3] = { pipe_of_input(input), SPAWN_NULL, SPAWN_OURS };
	pid_t pid;

	(void)cli;
	if (streams[0] < 0 || pipe2(from, O_CLOEXEC) < 0) {
		if (streams[0] >= 0)
			close(streams[0]);
		return errmsg_set(msg, ERR_IO, "%s: cannot pass its input", argv[0]);
	}
	streams[1] = from[1];
	pid = spawn_start(&(struct spawn_program){ .argv = argv,
						   .streams = streams,
						   .death_signal = SIGTERM },
			  msg);
	close(streams[0]);
	close(from[1]);
	if (pid > 0)
		read_program_output(from[0], out);
	close(from[0]);
	if (pid < 0)
		return pid;
	if (out->failed)
		kill(pid, SIGKILL);
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		continue;
	if (out->failed)
		return errmsg_set(msg, ERR_LIMIT, "%s: its answer is too long", argv[0]);
	if (!WIFEXITED(status))
		return errmsg_set(msg, ERR_IO, "%s: ended by signal %d", argv[0], WTERMSIG(status));
	return WEXITSTATUS(status);
}
