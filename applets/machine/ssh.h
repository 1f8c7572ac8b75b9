/* ssh.h - connects to machines with the system's ssh, or dropbear's dbclient. Pure.
 *
 * Respects the user's own SSH configuration (jump hosts, agents). Each machine's host key is stored
 * in its folder, so that a new machine at an old address does not cause a conflict. Values from
 * config.json are checked before they become arguments.
 */
#ifndef SB_MACHINE_SSH_H
#define SB_MACHINE_SSH_H
#include "applets/machine/machine.h"

enum {
	SSH_CONNECT_S = 10,
	SSH_WAIT_MS = 240000,	/* until a new host accepts us: slow clouds take 2 minutes */
	SSH_BROKEN = 255,	/* ssh's exit status for its own errors, as opposed to the remote
				 * program's */
};

/* Appends the settings for the machine as a section of ssh_config(5): scp, sshfs and rsync read it.
 * ERR_INVALID: the config's address, user, port or key is invalid; msg names the field.
 * ERR_NOT_FOUND: the address is not known. */
int ssh_config(struct machine *m, struct buf *out, struct errmsg *msg);

/* Runs a command on the machine with our terminal, and returns its exit status. ERR_NOT_FOUND: ssh
 * is not installed here. */
int ssh_terminal(struct machine *m, const char *const *words, int *status, struct errmsg *msg);

/* Returns the host in ssh_config's section: the address, or the name if machines share one. */
const char *ssh_host(const struct machine *m);

struct ssh_script {
	struct slice text;	/* for sh as root; other users need sudo or doas */
	int as_user;		/* 1: as the SSH user, not as root */
	uint64_t timeout_ms;
	int patient;		/* 1: the host may still be booting: try for SSH_WAIT_MS */
	/* Receives each line of output, without its line break. */
	void (*line)(void *context, struct slice line);
	void *context;
};

/* Runs the whole script in one connection. 0 if its exit status was 0. ERR_IO: another status;
 * ERR_DENIED: refused by SSH; ERR_UNAVAILABLE: not reachable; ERR_TIMEOUT. msg: the last
 * line. */
int ssh_run(struct machine *m, const struct ssh_script *script, struct errmsg *msg);
#endif
