/* audit.h - makes the entries of the audit log (state/audit_log.h), and lists them. Pure.
 *
 * The table of API routes supplies each request's action, find_object supplies its object, and
 * handlers may add details (struct deed). An entry contains only names: never a value, an argument
 * or an error's text. The exception is a failed start, whose reason is recorded (audit_outcomes.h).
 *
 * The entry of a change is written in the same transaction as the change. A command, an export or
 * the reading of a key has no transaction, so its entry is committed first, and then the request
 * runs again. Refusals, and actions of a manager without a leader, go only to that manager's own
 * log.
 *
 * Some requests run at once, and do not wait for their entry: `swarmbox backup`, and Docker's own
 * commands for a task's container or volume.
 *
 * Docker's clients receive the join tokens whenever they inspect the swarm, and Portainer does that
 * all the time. So repeated reads of the tokens share one entry.
 *
 * docs/reference/audit.md has the rules that users see, and api.md the requests.
 */
#ifndef SB_APPLETS_MANAGER_API_AUDIT_H
#define SB_APPLETS_MANAGER_API_AUDIT_H
#include "applets/manager/api/private.h"

/* Returns the name of a node, service, task, network, volume, secret or config. The name is
 * borrowed from the object, or allocated in a. */
const char *audit_name_of(struct arena *a, enum object_kind kind, const void *object);
/* Sets the object of the call's audit event, unless the event already has an object. */
void audit_about(struct call *c, enum object_kind kind, const void *object);
/* Adds a name to the audit event's detail. */
void audit_add_detail(struct call *c, const char *name);
/* Adds the keys of the labels that differ to the audit event's detail. */
void audit_add_labels(struct call *c, const struct labels *old, const struct labels *now);
/* Adds the entry to the transaction of an accepted change. */
void audit_change(struct call *c);
/* Call this after all checks, just before an action that has no transaction. Returns true if the
 * handler may go on. Otherwise the entry must be committed first: the handler must return
 * API_RECORD, without having done anything. */
[[nodiscard]] bool audit_admit(struct call *c, const char *result);
/* Returns true if the audit log already has the call's event, by the same author, from the last
 * hour. */
bool audit_is_repeated(const struct call *c);
/* Writes the audit event only to this node's log, and at a limited rate. */
void audit_mention(struct call *c, const char *result);
/* Writes an entry to this node's log. a: scratch memory. */
void audit_print(struct effects *fx, struct arena *a, const struct audit_entry *entry);

/*
 * GET /swarm/audit: [{"Number", "Time", "Author", "Via", "Claimed", "Action", "Object", "Stack",
 * "Result"}], the oldest first. ?since and ?until are Unix times, ?before is a Number, and ?tail=N
 * keeps the newest N entries. The filter `author` also matches a claimed name and a user on any
 * host. `action` matches a substring, `object` a prefix, and `stack` and `via` the whole text.
 */
[[nodiscard]] enum api_outcome audit_list(struct call *c);
/* POST /swarm/audit?do=VERB[&object=ID]: records what an engine or the daemon does for a client.
 * The object is a task or a volume. Only a manager's own daemon sends it. */
[[nodiscard]] enum api_outcome audit_note(struct call *c);
#endif
