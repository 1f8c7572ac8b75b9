/* address.h - whom an effect is for, and where a manager is. Pure. */
#ifndef SB_STEP_ADDRESS_H
#define SB_STEP_ADDRESS_H
#include "base/slice.h"

/* Says who gets an answer or an order: a client's request or an agent's session. */
struct address {
	uint64_t manager;	/* raft id of the manager that the client or agent is connected to;
				 * 0 = this one. Every effect that a driver gets has 0 */
	uint64_t id;		/* as in that manager's events */
};

static inline struct address address_here(uint64_t id)
{
	return (struct address){ 0, id };
}

/* Returns the bytes of *a as a key, in the order of managers; *a must outlive the slice. */
static inline struct slice address_key(const struct address *a)
{
	return (struct slice){ (const char *)a, sizeof(*a) };
}

static inline int address_equal(const struct address *a, const struct address *b)
{
	return a->manager == b->manager && a->id == b->id;
}

/* A manager, and where to connect to it. */
struct manager_address {
	uint64_t raft_id;	/* 0: not known */
	struct slice node_id;	/* empty: not known */
	struct slice address;	/* "ADDRESS:PORT" */
};
#endif
