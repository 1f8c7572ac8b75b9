/* node.h - events and effects of a node's role, binary and checks. Pure. */
#ifndef SB_STEP_NODE_H
#define SB_STEP_NODE_H
#include "base/slice.h"
#include "applets/lib/step/address.h"

struct event_checked {		/* the answer to EFFECT_CHECK */
	uint64_t id;		/* as in the effect */
	struct slice lines;	/* the problems that were found (daemon/doctor/doctor.h) */
	struct slice why;	/* why there was no check, or empty */
	int is_metrics;		/* as in the effect: the lines are metrics */
};

/* Check this node's connections to the others. Answered by EVENT_CHECKED after some seconds. */
struct effect_check {
	uint64_t id;
	const char *tasks;	/* "TASK-ID PID ...": containers to check them from */
	int is_metrics;		/* collect the node's metrics instead, which takes some ms */
};

/* Save the managers' addresses and the trusted roots. If the role or the root differs from the
 * node's own, renew the certificate and restart in the new role. */
struct effect_node {
	int role;		/* enum node_role */
	int renew;		/* renew the certificate: its issuer is being replaced */
	uint32_t heartbeat_ms;	/* 0: no change */
	struct slice trust;	/* PEM of the roots; empty: no change */
	const struct manager_address *managers;
	uint32_t manager_count;
	int has_keyring;	/* only the leader knows the next two; 0: they stay */
	struct slice keyring;	/* these two as in struct session_keyring */
	int acme;
	int follows_manager;	/* as in struct session_node; only with has_keyring */
	int is_clone;		/* save that, and restart; the other fields do not count */
	int is_stored;		/* from the node's own disk: only the keyring counts */
};

enum { STORED_BYTES_MAX = 64 << 20 };	/* a small host must hold them in memory twice */

/* Replace the node's stored assignments durably, before the next effect. After a failure, the old
 * assignments must be gone, too. Answered by EVENT_STORED. */
struct effect_store {
	struct slice text;	/* has secrets: the driver wipes it. Empty: wipe the store */
};

struct event_stored {
	struct slice why;	/* why it failed, or empty */
};

/* Restart with another swarmbox, or with this one if that fails. struct worker_program tells the
 * result. */
struct effect_upgrade {
	struct slice binary;
};
#endif
