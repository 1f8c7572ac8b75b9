/* connections.h - carries out EFFECT_CONNECTIONS: searches the kernel's table of connections. I/O.
 *
 * A busy node has some 100,000 connections, so the search reads one piece of the table in each
 * iteration of the loop. All effects that arrive meanwhile share the next search.
 */
#ifndef SB_IO_CONNECTIONS_H
#define SB_IO_CONNECTIONS_H
#include "base/map.h"
#include "base/step.h"
#include "io/loop.h"

struct connections {
	/* all private */
	struct loop *loop;
	void (*found)(void *context, uint32_t address);
	void *context;
	struct loop_watch watch;
	struct map now, next;	/* address, 4 bytes -> set of enum connections_action */
};

/* found: for CONNECTIONS_REPORT, once for each address. loop and context: borrowed. */
void connections_init(struct connections *c, struct loop *loop,
		      void (*found)(void *context, uint32_t address), void *context);
/* Does nothing if the kernel has no such table, or denies access: then it translates nothing. */
void connections_search(struct connections *c, const struct effect_connections *x);
void connections_done(struct connections *c);
#endif
