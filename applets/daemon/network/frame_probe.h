/* name_try.h - tries a node's dns or port in a task's name, by a frame in its network. I/O. */
#ifndef SB_APPLETS_DAEMON_NETWORK_NAME_TRY_H
#define SB_APPLETS_DAEMON_NETWORK_NAME_TRY_H
#include "applets/worker/network/rounds.h"
#include "io/background.h"

/* The kernel takes many milliseconds to close such a socket, so a thread does that. Zeroed at
 * first; all private. */
struct name_sockets {
	struct background closer;
	int closing; /* the thread's socket */
	int spent[ROUND_TRIES_MAX];
	uint32_t spent_count;
	bool has_closer;
};

/* Sends the frame of a TRY_NAME or TRY_SYN. Returns a socket, which the caller passes to
 * name_try_close; or -1. */
int name_try_send(const struct round_try *t);
/* Reads that socket when it is readable. TRY_UNANSWERED: it has seen only the frame itself. */
enum try_outcome name_try_read(int fd);
void name_try_close(struct name_sockets *s, struct loop *l, int fd);
/* Closes the remaining sockets, and ends the thread. */
void name_try_done(struct name_sockets *s);
#endif
