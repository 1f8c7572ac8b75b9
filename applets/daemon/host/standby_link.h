/* standby_link.h - talks to the standby, which keeps the API's socket open during restarts. I/O.
 *
 * The standby is a separate process. processes/standby.h explains the files and the socket that it
 * shares with daemons and commands. */
#ifndef SB_APPLETS_DAEMON_HOST_STANDBY_LINK_H
#define SB_APPLETS_DAEMON_HOST_STANDBY_LINK_H
#include "applets/daemon/host/config.h"

#define STANDBY_HARD_LINK ".kept"
#define STANDBY_CONTROL	  ".standby"
#define STANDBY_NEW	  ".new"

enum {
	/* how long clients wait for the next daemon: less than their usual timeouts, more than a
	 * restart takes */
	STANDBY_WAIT_MS = 10000,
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
/* Sends a one-byte request to the standby process, and returns its answer. If a listening socket
 * comes with the answer, sets *listener, which may be NULL. */
enum standby_word standby_ask(const char *api_path, enum standby_word request, int *listener);
/* Sends one byte over the standby's socket, with the listener unless that is -1. */
void standby_send(int fd, enum standby_word word, int listener);
/* Waits for a byte from standby_send. Sets *listener if one comes with it; listener may be NULL. */
enum standby_word standby_receive(int fd, int *listener);
/* Creates a hard link (STANDBY_HARD_LINK) to the API's socket. Returns 1 if the link is new, 0 if
 * it already existed, or an error of file_code with msg. */
[[nodiscard]] int standby_link(const char *api_path, struct errmsg *msg);
/* Creates the read-only socket. Returns its listener, or an error with msg. */
[[nodiscard]] int standby_listen_reading(const char *run_dir, struct errmsg *msg);
/* Notes that the API's socket has just been created. */
void standby_note_new(const char *api_path);
/* Removes the standby process's control socket, and the hard link to the API's socket. */
void standby_unlink(const char *api_path);
/* Returns the command line of the standby process, in a. That process expects the API's listening
 * socket as its standard input, and the read-only socket as its output. `daemon` is the process
 * that serves the API, or 0. */
const char *const *standby_argv(struct arena *a, const struct daemon_config *c, pid_t daemon);
/* Sets the folders and the API's socket from a command's options, which may be NULL. */
void standby_set_places(struct daemon_config *c, const char *data_dir, const char *run_dir,
			const char *host);
#endif
