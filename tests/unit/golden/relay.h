/* relay.h - relays and records the frames between a client and manager 0 (io_nodes.h). I/O. */
#ifndef SB_UNIT_RELAY_H
#define SB_UNIT_RELAY_H
#include "io_nodes.h"

struct relay_side {
	struct channel channel;
	int is_open, is_used;
	struct buf said; /* the frames from this side, with their lengths; tests may read it */
	size_t passed_bytes; /* the bytes of `said` that were passed on */
};

struct relay {
	struct nodes *nodes; /* tests may read it */
	char address[32]; /* the relay's address, which the client dials once; tests may read it */
	int listener;
	struct relay_side client, server;
};

/* Opens the nodes, and a relay in front of manager 0's cluster port. */
void relay_open(struct relay *r);
void relay_close(struct relay *r);
/* Passes frames on, and runs one turn of the loop without advancing the clock. */
void relay_turn(struct relay *r);
/* Compares both sides' frames with the golden files NAME.client and NAME.server of the agents'
 * protocol. The port's hello belongs to the managers' protocol, and is left out. */
void relay_check(struct relay *r, const char *name);

enum { RELAY_TURNS_MAX = 12000 }; /* two minutes without progress */
/* Runs the relay until the condition holds. The test fails if it never does. */
#define RELAY_WAIT(r, condition) \
	do { \
		int turns = 0; \
		while (!(condition) && ++turns < RELAY_TURNS_MAX) \
			relay_turn(r); \
		unit_check(turns < RELAY_TURNS_MAX, #condition, __FILE__, __LINE__); \
	} while (0)
#endif
