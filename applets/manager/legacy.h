/* legacy.h - recognises managers and agents of the early version, the commit 44a9554. Pure.
 *
 * It has our protocol numbers and our hello, but other messages, and it would drop most of what we
 * store. So its managers are refused, and its agents get no new tasks. It names no version: only
 * bytes that no later version sends identify it.
 */
#ifndef SB_APPLETS_MANAGER_LEGACY_H
#define SB_APPLETS_MANAGER_LEGACY_H
#include "base/arena.h"
#include "base/buf.h"

/* The status message of such an agent. */
#define EARLY_AGENT_MESSAGE \
	"its swarmbox is too old for new tasks: install the managers' version there, and " \
	"restart it"

/* The functions for managers take a message of peer_message.h. */

/*
 * Returns 1 if the message asks for a vote or answers that. Send the probe before it: an early
 * manager votes as we do, but ignores our entries, so a leader that it elects cannot last.
 */
int legacy_needs_probe(struct slice message);
/* Appends the probe, a pre-vote for an impossibly high term. It changes nothing at any receiver. An
 * early manager grants it unless it has a leader; later versions ignore it. */
void legacy_probe_build(struct buf *out);

enum early_sign {
	EARLY_NO_SIGN,
	EARLY_VOTER, /* it has granted the probe */
	EARLY_LEADER, /* its heartbeat lacks the field `durable` */
};

/* Returns what a received message says about its sender. */
enum early_sign legacy_manager_sign(struct slice message);

/* Returns 1 if an agent's report (model/session.h) with a description is from an early agent: only
 * that sends "Addr". a: scratch memory. */
int legacy_is_report(struct arena *a, struct slice report);
#endif
