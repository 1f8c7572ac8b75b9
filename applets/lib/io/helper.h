/* helper.h - shared by lb, dns and the tunnel: follow the netmap, replace a running process, drop
 * rights. I/O.
 *
 * A helper process serves until its successor takes over, so a restart interrupts nothing. The
 * daemon starts them (applets/daemon/processes/helper_process.h).
 */
#ifndef SB_IO_HELPER_H
#define SB_IO_HELPER_H
#include "base/id.h"
#include "applets/lib/net/netmap.h"
#include "io/file.h"
#include "io/sandbox.h"

enum {
	HELPER_TAKE_OVER_MS = 1000,	/* how long the old process may take to release the lock */
	HELPER_PATH_MAX = FILE_PATH_MAX + 64,	/* of a file beside the netmap */
	HELPER_NETMAP_MAX = 64 << 20,	/* size of the netmap file: some 150,000 backends, and as
					 * much outdated text */
};

/* The suffix of a file beside the netmap: the engine's DNS settings, as a resolv.conf. */
#define HELPER_ENGINE_DNS ".engine-dns"

/*
 * Locks the file NETMAP.APPLET.lock and writes our process id into it. Sends SIGTERM to a process
 * that holds the lock: that process should close its listeners and the lock's descriptor, and may
 * then finish its work. Returns the descriptor, which the caller closes. Also holds NETMAP.alive
 * (file_hold) until this process ends. An error of io/file.h, or ERR_LOCKED (the old process does
 * not end), with msg.
 */
int helper_take_over(const char *netmap, const char *applet, struct errmsg *msg);
/* Returns the pid of the process that holds that lock, or 0. *is_same_program: 1 if it runs the
 * same program file as we do; after an upgrade it does not. */
pid_t helper_find(const char *netmap, const char *applet, int *is_same_program);
/* Returns the pid of any living helper, also after it has released its lock, or 0. It misses
 * helpers of 0.6 and before. A helper must not call it. */
pid_t helper_find_alive(const char *netmap);

/* The netmap file that a helper serves: one record (net/netmap.h) a line. The worker appends new
 * records, and replaces the file when most of it is outdated. The caller sets the first seven
 * fields. */
struct helper_netmap {
	/* The file is a new one: forget the records that do not come again before `end`. */
	void (*begin)(void *context);
	/* Receives a record, valid during the call. */
	void (*take)(void *context, const struct netmap *record);
	/* There are no more new records at present. Also called if the file is missing or damaged:
	 * then the last records stay. */
	void (*end)(void *context);
	void *context;
	const char *applet;		/* begins the log lines */
	const char *path;
	int only_nodes;			/* leave out the records of services */
	int has_own_folder;		/* read: helper_enter_folder has found it */
	struct file_watch watch;	/* private, as are the following */
	enum sandbox_user user;		/* 0: the user stays the same */
	struct file_tail tail;
	const char *const *outputs;	/* see helper_enter_folder */
	int is_new;			/* `begin` is due */
	char node[ID_LEN + 1];		/* the receiving node */
};
/* Calls after each change of the file from now on; helper_load calls now. 0, or an error of
 * file_watch_start. */
int helper_follow(struct helper_netmap *n, struct loop *l, struct errmsg *msg);
/* Reads what is new, and logs errors. */
void helper_load(struct helper_netmap *n);
/* The same, but returns the error: of file_tail_read or netmap_parse. */
int helper_read(struct helper_netmap *n, struct errmsg *msg);

/*
 * The netmap's folder has the tasks' secrets. So the daemon gives lb and the tunnel a folder each,
 * NETMAP.APPLET, which becomes the helper's root directory. It has the files that the helper
 * writes, and a copy of the netmap. Only lb's has the routes with credentials.
 */

/* Names that folder. */
void helper_folder_path(const char *netmap, const char *applet, char path[HELPER_PATH_MAX]);
/* Names a file in it: the netmap's name, then the suffix. */
void helper_own_path(const char *netmap, const char *applet, const char *suffix,
		     char path[HELPER_PATH_MAX]);
/* For the daemon: creates the folder, in which the user's group may write if we may give it to that
 * group. 0, or an error of io/file.h. */
int helper_make_folder(const char *netmap, const char *applet, enum sandbox_user user,
		       struct errmsg *msg);
/* For the daemon: links the netmap's name into the helper's folder, or removes it there, too. 0,
 * or an error of io/file.h. */
int helper_share(const char *netmap, const char *applet, struct errmsg *msg);
/* Makes the helper's own folder the working directory; without a daemon there is none, and the
 * netmap's folder serves. Sets n->path to the netmap there. outputs: the suffixes of the files that
 * the helper writes, then NULL; borrowed. Each such file gets a symbolic link beside the daemon's
 * netmap. Call it after helper_take_over, and before helper_follow. */
void helper_enter_folder(struct helper_netmap *n, enum sandbox_user user,
			 const char *const *outputs);
/* Makes that folder the root directory, changes the user if the folder is the helper's own, and
 * calls sandbox_confine. */
void helper_confine(const struct helper_netmap *n, unsigned rights);
#endif
