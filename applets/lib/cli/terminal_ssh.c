/*
 * ssh forwards a socket in a folder that only this user can enter. Without that, every user of this
 * host could use the other host's API. ssh ends with this process, even if that is killed.
 *
 * The folder exists only during the login. Then a descriptor names the socket, so no end of this
 * process can leave a file behind.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "applets/lib/cli/terminal.h"
#include "applets/lib/cli/terminal_ssh.h"
#include "io/file.h"
#include "io/spawn.h"

enum { LOOK_AGAIN_MS = 10, HOST_MAX = 512, SOCKETS_TEXT_MAX = 16 << 20 };
enum { SIGNAL_AGAIN_MS = 100, KILL_AFTER_MS = 1000 };

#define SCHEME "ssh://"
#define UNIX_SCHEME "unix://"
#define CLIENT_IMAGE "use the image of 'make image CLIENT=1' for a container"

static struct terminal_ssh *first_open;	/* the command's own: another is open only briefly */

int terminal_ssh_wants(const char *host)
{
	return strncmp(host, SCHEME, strlen(SCHEME)) == 0;
}

/* ssh asks for passwords on the terminal, not on standard input, which belongs to our command. So
 * does Ctrl-C, after which a command may still have containers to stop. */
static pid_t start_ssh(const struct terminal_ssh *t, const char *host, struct errmsg *msg)
{
	static const int streams[] = { SPAWN_NULL, SPAWN_NULL, SPAWN_OURS };
	struct slice path = slice_of(host + strlen(SCHEME)), login = slice_cut(&path, '/');
	char forward[sizeof(t->address) + HOST_MAX], target[HOST_MAX];
	const char *argv[] = { "ssh", "-N", "-S", "none", "-o", "ExitOnForwardFailure=yes", "-L",
			       forward, target, NULL };

	if (strlen(host) >= HOST_MAX)
		return errmsg_set(msg, ERR_INVALID, "the address is too long");
	if (!path.len)
		path = slice_of(CLI_HOST_DEFAULT + strlen(UNIX_SCHEME "/"));
	snprintf(target, sizeof(target), SCHEME "%.*s", SLICE_ARGS(login));
	snprintf(forward, sizeof(forward), "%s:/%.*s", t->address + strlen(UNIX_SCHEME),
		 SLICE_ARGS(path));
	return spawn_start(&(struct spawn_program){ .argv = argv, .streams = streams,
						    .ignored_signal = SIGINT,
						    .death_signal = SIGTERM }, msg);
}

static void remove_ssh_folder(struct terminal_ssh *t)
{
	if (!t->folder[0])
		return;
	unlink(t->address + strlen(UNIX_SCHEME));
	rmdir(t->folder);
	t->folder[0] = '\0';
}

/* Without /proc the folder stays until terminal_ssh_close. */
static void unname_socket(struct terminal_ssh *t)
{
	char path[32];

	t->socket_fd = open(t->address + strlen(UNIX_SCHEME), O_PATH | O_CLOEXEC);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", t->socket_fd);
	if (t->socket_fd < 0 || access(path, F_OK) < 0)
		return;
	remove_ssh_folder(t);
	snprintf(t->address, sizeof(t->address), UNIX_SCHEME "%s", path);
}

/* Returns 1 if ssh has created the socket, but does not listen yet. A connection would tell, too,
 * but ssh would pass it on, and print its failure. Source: proc_net(5). */
static int is_only_bound(const char *path)
{
	struct buf text;
	int is_bound = 0;

	buf_init(&text, SOCKETS_TEXT_MAX);
	(void)file_read("/proc/net/unix", SOCKETS_TEXT_MAX, &text, NULL); /* else it may listen */
	for (struct slice rest = buf_slice(&text); rest.len && !is_bound;) {
		struct slice line = slice_cut(&rest, '\n');

		if (line.len < strlen(path) ||
		    !slice_is(slice_skip(line, line.len - strlen(path)), path))
			continue;
		for (int i = 0; i < 3; i++)
			(void)slice_cut(&line, ' '); /* the flags are the fourth word */
		is_bound = slice_has_prefix(line, "00000000 ");
	}
	buf_done(&text);
	return is_bound;
}

/* Returns 1 if ssh has logged in; 0 if it has ended, or if one of the signals has arrived. */
static int await_login(struct terminal_ssh *t, const sigset_t *signals)
{
	const struct timespec pause = { .tv_nsec = LOOK_AGAIN_MS * 1000000L };
	const char *path = t->address + strlen(UNIX_SCHEME);
	struct stat st;

	while (waitpid(t->pid, NULL, WNOHANG) == 0) {
		int number;

		if (stat(path, &st) == 0 && !is_only_bound(path))
			return 1;
		number = sigtimedwait(signals, NULL, &pause);
		if (number > 0) {
			raise(number);	/* it takes effect when the caller unblocks it */
			return 0;
		}
	}
	t->pid = 0;
	return 0;
}

/* Blocks the signals that would end this process, except ignored signals. */
static void hold_ending_signals(sigset_t *held, sigset_t *before)
{
	static const int numbers[] = { SIGHUP, SIGINT, SIGQUIT, SIGTERM };

	sigemptyset(held);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
		struct sigaction how;

		if (sigaction(numbers[i], NULL, &how) == 0 && how.sa_handler != SIG_IGN)
			sigaddset(held, numbers[i]);
	}
	sigprocmask(SIG_BLOCK, held, before);
}

int terminal_ssh_open(struct terminal_ssh *t, const char *host, const char **address,
		      struct errmsg *msg)
{
	struct errmsg why = { "ssh has failed" };
	sigset_t held, before;
	int is_open, err;

	snprintf(t->folder, sizeof(t->folder), "%s/swarmbox-ssh-XXXXXX",
		 access("/tmp", W_OK) == 0 ? "/tmp" : "/run");
	if (!mkdtemp(t->folder))
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "%s: ssh needs a writable /tmp (%s): provide it, or %s",
				  host, strerror(errno), CLIENT_IMAGE);
	snprintf(t->address, sizeof(t->address), UNIX_SCHEME "%s/api", t->folder);
	t->socket_fd = -1;
	t->pid = start_ssh(t, host, &why);	/* first, as it would inherit the mask */
	err = t->pid == ERR_NOT_FOUND ? ERR_NOT_FOUND : ERR_IO;
	if (err == ERR_NOT_FOUND)
		errmsg_set(&why, err, "ssh: no such program: install OpenSSH's client, or %s",
			   CLIENT_IMAGE);
	hold_ending_signals(&held, &before);
	is_open = t->pid > 0 && await_login(t, &held);
	if (is_open)
		unname_socket(t);
	else
		terminal_ssh_close(t);
	sigprocmask(SIG_SETMASK, &before, NULL);
	*address = t->address;
	t->host = host;
	if (is_open && !first_open)
		first_open = t;
	return is_open ? 0 : errmsg_set(msg, err, "%s: %s", host, why.text);
}

void terminal_ssh_renew(struct terminal_ssh *own)
{
	const struct terminal_ssh *old = first_open;
	struct errmsg ignored = { "" };
	const char *address;

	if (old && !old->folder[0] && terminal_ssh_open(own, old->host, &address, &ignored) == 0)
		dup2(own->socket_fd, old->socket_fd);
}

/* OpenSSH 9.2 misses a signal that arrives just before it waits for its sockets. */
static void end_ssh(pid_t pid)
{
	for (int ms = 0; waitpid(pid, NULL, WNOHANG) == 0; ms++) {
		if (ms % SIGNAL_AGAIN_MS == 0)
			kill(pid, ms < KILL_AFTER_MS ? SIGTERM : SIGKILL);
		(void)poll(NULL, 0, 1);
	}
}

void terminal_ssh_close(struct terminal_ssh *t)
{
	if (first_open == t)
		first_open = NULL;
	if (t->pid > 0) {
		end_ssh(t->pid);
		if (t->socket_fd >= 0)
			close(t->socket_fd);
	}
	remove_ssh_folder(t);
	t->pid = 0;
}
