/* down_history.h - keeps the history of a project that is down. Pure.
 *
 * `compose down` removes the services as an interim step, so the revisions stay, and with them
 * their configs, files and images (state/retained_specs.h). The next `up` continues the history.
 *
 * docs/reference/revisions.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_HISTORY_DOWN_HISTORY_H
#define SB_APPLETS_MANAGER_HISTORY_DOWN_HISTORY_H
#include "applets/manager/history/history.h"

/* Call it when `compose down` or a similar step before a deploy removes services of `last`, the
 * newest revision. Stores in that revision the facts that only their tasks can show, such as which
 * services run once. is_down: no service is left. Then the oldest project's history beyond
 * REVISIONS_DOWN_KEPT is removed. */
void down_history_keep(const struct api_context *context, const struct revision *last,
		       bool is_down);
/* Removes all revisions of the stack. */
void down_history_end(const struct api_context *context, const char *stack);
/* Returns true if the transaction gives the name of a project that is down to another application:
 * a stack, or a project that has none of the services of `last`. */
bool down_history_is_foreign(const struct api_context *context, const struct revision *last);
/* Returns true if the transaction starts a project that is down with exactly the services of its
 * newest revision. after: the state with that transaction. */
bool down_history_is_resumed(const struct api_context *context, const struct state *after);
/* DELETE /swarm/stacks/NAME/history: removes the history of a project that is down. */
[[nodiscard]] enum api_outcome down_history_remove(struct call *c);
#endif
