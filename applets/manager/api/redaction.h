/* redaction.h - hides the names of other stacks from a login that is limited to some stacks. Pure.
 *
 * Stacks share ports, networks, hosts and volumes, so a problem or a warning about one stack may
 * mention another. Such texts also come from nodes and engines, so the finished text is searched
 * for names.
 */
#ifndef SB_APPLETS_MANAGER_API_REDACTION_H
#define SB_APPLETS_MANAGER_API_REDACTION_H
#include "applets/manager/state/state.h"

struct redaction {
	struct map own, others; /* private: the names that the reader may see, and those to hide */
};

/* Collects the names of stacks, and of their services, networks, secrets, configs, volumes and
 * hosts. stacks: the stacks that the reader may see (scope.h). */
void redaction_init(struct redaction *redaction, const struct state *s,
		    const struct strings *stacks);
void redaction_done(struct redaction *redaction);
/* Returns the text in a, with "(hidden)" for each name that the reader must not see. */
const char *redaction_hide(const struct redaction *redaction, struct arena *a, const char *text);
/* Works like redaction_hide, for a text that may consist of just one name. */
const char *redaction_hide_name(const struct redaction *redaction, struct arena *a,
				const char *text);
#endif
