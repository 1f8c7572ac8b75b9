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

/* Returns 1 if an agent's report (model/session.h) with a description is from an early agent: only
 * that sends "Addr". a: scratch memory. */
int legacy_is_report(struct arena *a, struct slice report);
#endif
