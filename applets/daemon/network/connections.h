/* connections.h - carries out EFFECT_CONNECTIONS: searches the kernel's table of connections. I/O.
 *
 * The kernel needs up to 20 ms for one piece of its table, even of an empty table, so a thread
 * searches. All effects that arrive meanwhile share the next search.
 */
#ifndef SB_APPLETS_DAEMON_NETWORK_CONNECTIONS_H
#define SB_APPLETS_DAEMON_NETWORK_CONNECTIONS_H
#include "base/map.h"
#include "applets/lib/step/step.h"
#include "io/background.h"

struct connections {
	/* all private */
	void (*found)(void *context, const struct event_connected *ev);
	void *context;
	struct background search;	/* owns `now` while it is busy */
	struct map now, next;	/* address, 4 bytes -> set of enum connections_action */
};

/* found: for a report, once for each address. loop and context: borrowed. */
void connections_init(struct connections *c, struct loop *loop,
		      void (*found)(void *context, const struct event_connected *ev),
		      void *context);
/* Does nothing if the kernel has no such table, or denies access: then it translates nothing. */
void connections_search(struct connections *c, const struct effect_connections *x);
void connections_done(struct connections *c);
#endif
