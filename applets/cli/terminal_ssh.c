/*
 * ssh forwards a socket in a folder that only this user can enter. Without that, every user of this
 * host could use the other host's API. ssh ends with this process, even if that is killed.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "applets/cli/terminal.h"
#include "applets/cli/terminal_ssh.h"

enum { LOOK_AGAIN_MS = 10 };

#define SCHEME "ssh://"
#define UNIX_SCHEME "unix://"

int terminal_ssh_wants(const char *host)
{
	return strncmp(host, SCHEME, strlen(SCHEME)) == 0;
}

/* In the child process. ssh asks for passwords on the terminal, not on standard input, which
 * belongs to our command. */
static void exec_ssh(const struct terminal_ssh *t, const char *host)
{
	char forward[160];
	int null = open("/dev/null", O_RDWR);

	snprintf(forward, sizeof(forward), "%s:%s", t->address + strlen(UNIX_SCHEME),
		 CLI_HOST_DEFAULT + strlen(UNIX_SCHEME));
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	dup2(null, STDIN_FILENO);
	dup2(null, STDOUT_FILENO);
	execlp("ssh", "ssh", "-N", "-S", "none", "-o", "ExitOnForwardFailure=yes", "-L", forward,
	       host, (char *)NULL);
	fprintf(stderr, "swarmbox: ssh: %s\n", strerror(errno));
	_exit(127);
}

int terminal_ssh_open(struct terminal_ssh *t, const char *host, const char **address,
		      struct errmsg *msg)
{
	struct stat st;

	snprintf(t->folder, sizeof(t->folder), "%s/swarmbox-ssh-XXXXXX",
		 access("/tmp", W_OK) == 0 ? "/tmp" : "/run");
	if (!mkdtemp(t->folder))
		return errmsg_set(msg, ERR_IO, "%s: %s", t->folder, strerror(errno));
	snprintf(t->address, sizeof(t->address), UNIX_SCHEME "%s/api", t->folder);
	t->pid = fork();
	if (t->pid == 0)
		exec_ssh(t, host);
	while (t->pid > 0 && waitpid(t->pid, NULL, WNOHANG) == 0) {
		if (stat(t->address + strlen(UNIX_SCHEME), &st) == 0) {
			*address = t->address;
			return 0;
		}
		poll(NULL, 0, LOOK_AGAIN_MS);
	}
	t->pid = 0;
	rmdir(t->folder);
	return errmsg_set(msg, ERR_IO, "%s: ssh has failed", host);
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
