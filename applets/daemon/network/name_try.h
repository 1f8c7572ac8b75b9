/* name_try.h - asks another node's dns a question, by a frame in one of the swarm's networks. I/O.
 */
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

/* Sends the question of a TRY_NAME. Returns a socket that becomes readable with the answer, and
 * which the caller passes to name_try_close; or -1. */
int name_try_send(const struct round_try *t);
void name_try_close(struct name_sockets *s, struct loop *l, int fd);
/* Closes the remaining sockets, and ends the thread. */
void name_try_done(struct name_sockets *s);
#endif
