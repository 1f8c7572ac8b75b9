/* sandbox.h - drops this process's privileges: user, files, capabilities and system calls. I/O.
 *
 * This limits what an attacker gains from a bug in a process that handles data from outside. If a
 * kernel or a container refuses one of the restrictions, the process runs without it.
 *
 * The ids of enum sandbox_user need no entry in /etc/passwd.
 */
#ifndef SB_IO_SANDBOX_H
#define SB_IO_SANDBOX_H
#include <stddef.h>

/* Each is a user id and a group id. Neither Debian nor systemd gives 65520 and 65521 to accounts,
 * and they fit into a user namespace of 65536 ids. */
enum sandbox_user {
	SANDBOX_LB = 65520,
	SANDBOX_TUNNEL = 65521,
	SANDBOX_DNS = 65534,
};

/* What a process keeps, beyond memory, the clock and the descriptors that it has. */
enum sandbox_right {
	SANDBOX_SERVE = 1 << 0, /* IP sockets, an event loop, and plain files */
	SANDBOX_LOW_PORTS = 1 << 1, /* CAP_NET_BIND_SERVICE */
	SANDBOX_INTERFACES = 1 << 2, /* netlink sockets and CAP_NET_ADMIN */
	SANDBOX_ENGINE = 1 << 3, /* unix sockets */
	SANDBOX_STORE = 1 << 4, /* list, read, write, sync and remove plain files */
	SANDBOX_ANY_OWNER = 1 << 5, /* CAP_DAC_OVERRIDE */
	SANDBOX_CAPTURE = 1 << 6, /* read links and attributes; freeze a container */
	SANDBOX_RESTORE = 1 << 7, /* create files of all kinds but devices, for any owner */
	SANDBOX_NARROW = 1 << 8, /* limit its files and confine itself once more */
};

enum sandbox_access {
	SANDBOX_READ,
	SANDBOX_WRITE, /* read, and write to files that exist */
	SANDBOX_LINK, /* create symbolic links and remove names; read nothing */
	SANDBOX_ALL,
};

struct sandbox_folder {
	const char *path;
	enum sandbox_access access; /* applies to everything below the path */
};

/* Makes the working directory the root directory. */
void sandbox_enter(void);
/* Changes user and group. The capabilities stay until sandbox_confine. */
void sandbox_become(enum sandbox_user user);
/* Returns true if this process has CAP_KILL. Its parent then has it too, and can still stop the
 * process after it has changed its user. */
bool sandbox_may_signal(void);
/* Limits this process to the files below these folders, and skips a folder that is missing. Use it
 * for a process that needs more than one folder. It takes effect with Landlock of Linux 5.19. */
void sandbox_limit_files(const struct sandbox_folder *folders, size_t count);
/* Drops all capabilities and system calls but those of `rights`, a set of enum sandbox_right. Other
 * system calls then fail with EPERM. Call it last. */
void sandbox_confine(unsigned rights);
#endif
