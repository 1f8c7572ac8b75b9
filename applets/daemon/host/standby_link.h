/* standby_link.h - the files and the socket that a standby shares with daemons and commands.
 * processes/standby.h explains them. I/O. */
#ifndef SB_APPLETS_DAEMON_HOST_STANDBY_LINK_H
#define SB_APPLETS_DAEMON_HOST_STANDBY_LINK_H
#include "applets/daemon/host/config.h"

#define STANDBY_HARD_LINK ".kept"
#define STANDBY_CONTROL	  ".standby"
#define STANDBY_NEW	  ".new"

enum {
	STANDBY_WAIT_MS = 10000, /* less than clients' usual time limits, more than a restart */
	STANDBY_PATH_MAX = FILE_PATH_MAX + 16,
	STANDBY_ARGS = 16,
};

enum standby_word {
	STANDBY_SILENT = 0, /* no standby answers */
	STANDBY_ASK = '?',
	STANDBY_TAKE = 'T', /* the request of a daemon; as an answer it comes with the listener */
	/* like STANDBY_TAKE, for the read-only socket if the standby has it */
	STANDBY_READING = 'R',
	STANDBY_GIVE_BACK = 'G', /* the request of a daemon that cannot start; also the answer */
	STANDBY_HAS_DAEMON = 'D',
	STANDBY_IS_ALONE = 'A',
};

/* Names a file beside the API's socket. */
void standby_path(const char *api_path, const char *suffix, char path[STANDBY_PATH_MAX]);
/* Sends a request, and returns the answer. *listener: set if one comes; may be NULL. */
enum standby_word standby_ask(const char *api_path, enum standby_word request, int *listener);
/* Sends one byte over the standby's socket, with the listener unless that is -1. */
void standby_send(int fd, enum standby_word word, int listener);
/* Waits for a byte from standby_send. Sets *listener if one comes with it; listener may be NULL. */
enum standby_word standby_receive(int fd, int *listener);
/* Gives the API's socket its second name. Returns 1 if that name is new, 0 if it had the name, or
 * an error of file_code with msg. */
[[nodiscard]] int standby_link(const char *api_path, struct errmsg *msg);
/* Creates the read-only socket. Returns its listener, or an error with msg. */
[[nodiscard]] int standby_listen_reading(const char *run_dir, struct errmsg *msg);
/* Notes that the API's socket has just been created. */
void standby_note_new(const char *api_path);
/* Removes the standby's socket, and the second name of the API's. */
void standby_unlink(const char *api_path);
/* Returns the command line of a standby, in a, which expects the listener as its standard input,
 * and the read-only one as its output. daemon: the process that serves the API, or 0. */
const char *const *standby_argv(struct arena *a, const struct daemon_config *c, pid_t daemon);
/* Sets the folders and the API's socket from a command's options, which may be NULL. */
void standby_set_places(struct daemon_config *c, const char *data_dir, const char *run_dir,
			const char *host);
#endif
