/* tries.h - carries out the tries of applets/worker/network/rounds.h. I/O. */
#ifndef SB_APPLETS_DAEMON_NETWORK_TRIES_H
#define SB_APPLETS_DAEMON_NETWORK_TRIES_H
#include "applets/daemon/network/name_try.h"
#include "applets/daemon/network/probe.h"

/* Zeroed at first. */
struct tries {
	struct probe *probe; /* set by the caller: it carries the invitations */
	struct rounds rounds; /* read: its problems */
	struct open_try *open; /* private, as the following */
	struct loop *loop;
	struct name_sockets names;
};

/* Judges the last round, whose tries have had their time, and begins the next. */
void tries_next_round(struct tries *t, struct loop *l, const struct data_plane *d);
void tries_done(struct tries *t);
#endif
