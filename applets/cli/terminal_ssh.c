/*
 * ssh forwards a socket in a folder that only this user can enter. Without that, every user of this
 * host could use the other host's API. ssh ends with this process, even if that is killed.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "applets/cli/terminal.h"
#include "applets/cli/terminal_ssh.h"
#include "io/spawn.h"

enum { LOOK_AGAIN_MS = 10 };

#define SCHEME "ssh://"
#define UNIX_SCHEME "unix://"

int terminal_ssh_wants(const char *host)
{
	return strncmp(host, SCHEME, strlen(SCHEME)) == 0;
}

/* ssh asks for passwords on the terminal, not on standard input, which belongs to our command. */
static pid_t start_ssh(const struct terminal_ssh *t, const char *host, struct errmsg *msg)
{
	static const int streams[] = { SPAWN_NULL, SPAWN_NULL, SPAWN_OURS };
	char forward[160];
	const char *argv[] = { "ssh", "-N", "-S", "none", "-o", "ExitOnForwardFailure=yes", "-L",
			       forward, host, NULL };

	snprintf(forward, sizeof(forward), "%s:%s", t->address + strlen(UNIX_SCHEME),
		 CLI_HOST_DEFAULT + strlen(UNIX_SCHEME));
	return spawn_start(&(struct spawn_program){ .argv = argv, .streams = streams,
						    .death_signal = SIGTERM }, msg);
}

int terminal_ssh_open(struct terminal_ssh *t, const char *host, const char **address,
		      struct errmsg *msg)
{
	struct errmsg why = { "ssh has failed" };
	struct stat st;

	snprintf(t->folder, sizeof(t->folder), "%s/swarmbox-ssh-XXXXXX",
		 access("/tmp", W_OK) == 0 ? "/tmp" : "/run");
	if (!mkdtemp(t->folder))
		return errmsg_set(msg, ERR_IO, "%s: %s", t->folder, strerror(errno));
	snprintf(t->address, sizeof(t->address), UNIX_SCHEME "%s/api", t->folder);
	t->pid = start_ssh(t, host, &why);
	while (t->pid > 0 && waitpid(t->pid, NULL, WNOHANG) == 0) {
		if (stat(t->address + strlen(UNIX_SCHEME), &st) == 0) {
			*address = t->address;
			return 0;
		}
		poll(NULL, 0, LOOK_AGAIN_MS);
	}
	t->pid = 0;
	rmdir(t->folder);
	return errmsg_set(msg, ERR_IO, "%s: %s", host, why.text);
}

void terminal_ssh_close(struct terminal_ssh *t)
{
	if (!t->pid)
		return;
	kill(t->pid, SIGTERM);
	waitpid(t->pid, NULL, 0);
	unlink(t->address + strlen(UNIX_SCHEME));
	rmdir(t->folder);
	t->pid = 0;
}
