/* warnings.h - what an answer says about the parts of a request that have no effect. Pure.
 *
 * A request is applied, refused, or named here: the API drops nothing in silence. Each warning
 * about a member begins with that member's path.
 *
 * A warning names these things, with examples:
 *
 * - a member that swarmbox does not know, unless it is empty, 0 or false: a misspelt name; a
 *   mount's `Consistency`.
 * - a setting that swarmbox lacks: `CredentialSpec`; a network's options other than `encrypted` and
 *   the MTU; the swarm's `Raft`.
 * - a value without a meaning: a seccomp profile that is not JSON; swap without a memory limit; an
 *   alias that is no DNS name.
 * - a setting that some nodes ignore, with the first such node: a volume's `Subpath` before Docker
 *   26; what Podman ignores.
 * - what exceeds a fixed limit: more than 4,096 published ports, or tasks behind one; more than 3
 *   DNS servers, or 2 in a network of the swarm.
 *
 * Docker's client does not print the warnings for a network (`Warning`), a node, a secret, a config
 * or the swarm. `docker info` repeats those for the swarm's settings. What the engine says when it
 * creates a task's container, such as a limit that the kernel lacks, is in that node's log. It is
 * also a notice in `health`, until the service leaves that node, gets a container without a
 * warning, or the node's daemon restarts. On Podman, a task whose `Privileges` have a custom
 * seccomp profile runs with the engine's default profile.
 */
#ifndef SB_APPLETS_MANAGER_API_WARNINGS_H
#define SB_APPLETS_MANAGER_API_WARNINGS_H
#include "applets/manager/api/private.h"

enum { WARNINGS_BYTES = 1900 }; /* as JSON: with a batch's answer, they fit a log entry */

/* Adds a warning to the call, unless the call has that text or far too many. */
void warnings_add(struct call *c, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Adds each text. about: precedes them, or NULL. */
void warnings_add_all(struct call *c, const char *about, const struct strings *texts);
/* Adds a warning for each member of the request that the table lacks (model_ignored). */
void warnings_ignored(struct call *c, const struct table *table, const struct json *root);
/* Like reply_later, with an object of `members` (JSON without braces, or "") and, if there are any,
 * "Warnings". Without both, the answer has no body. */
enum api_outcome warnings_reply(struct call *c, int status, const char *members);
/* Returns the warnings as one JSON string, for the answers that have "Warning". */
const char *warnings_line(const struct call *c);
#endif
