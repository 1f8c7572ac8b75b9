/* terminal_ssh.h - reaches the API of another host through the system's ssh. I/O. */
#ifndef SB_APPLETS_CLI_TERMINAL_SSH_H
#define SB_APPLETS_CLI_TERMINAL_SSH_H
#include <sys/types.h>
#include "base/err.h"

struct terminal_ssh {
	pid_t pid;		/* private, as all fields; 0 = not open */
	char folder[64];	/* holds the socket that ssh forwards; "": it is removed */
	int socket_fd;		/* then this names the socket */
	char address[80];
	const char *host;	/* borrowed */
};

/* Returns 1 for "ssh://[USER@]HOST[:PORT][/SOCKET]". */
int terminal_ssh_wants(const char *host);
/*
 * Starts ssh, which may ask for a password on the terminal, and waits until it has logged in. 0 and
 * *address ("unix://...", valid until terminal_ssh_close), or with msg: ERR_NOT_FOUND without the
 * program ssh or a folder for the socket; else ERR_IO, and ssh has printed the cause.
 */
int terminal_ssh_open(struct terminal_ssh *t, const char *host, const char **address,
		      struct errmsg *msg);
/* For a copy of this process that has outlived it, and so its ssh: logs in again, so that the same
 * address works. Does nothing without an open ssh, or if the login fails.
 * own: zeroed; close it afterwards. */
void terminal_ssh_renew(struct terminal_ssh *own);
/* Ends ssh. Does nothing if it is not open. */
void terminal_ssh_close(struct terminal_ssh *t);
#endif
