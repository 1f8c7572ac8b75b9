/* project_entries.h - one entry of `health` for each project that a lost host affects. Pure.
 *
 * One lost host causes a problem for each of a project's tasks, services, routes and volumes, and
 * none of them says what to do about the project.
 *
 * So `health` passes each problem to this module before it writes it. A problem that is explained
 * by the project's outage or data loss (project_trouble.h) becomes a detail of the project's entry,
 * which is written after all rules. An entry therefore exists only if a rule has found something,
 * and it has the worst severity of its details.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_PROJECT_ENTRIES_H
#define SB_APPLETS_MANAGER_HEALTH_PROJECT_ENTRIES_H
#include "applets/lib/model/health_answer.h"

struct call;

/* Zeroed at first, except for `arena`. It borrows nothing from the state, so it may last for
 * several steps. */
struct project_entries {
	struct arena *arena;
	struct list groups; /* private */
	uint32_t next, detail_count; /* private */
};

/* Returns true if the problem has become a part of its project's entry. */
bool project_entries_absorb(struct project_entries *x, struct call *c,
			    const struct problem_answer *problem);
/* Call this after all rules. Returns the next problems, as struct problem_answer in the call's
 * arena, or an empty list at the end. The list holds one project's entry, or only its details if
 * the trouble has ended since an earlier step. */
struct list project_entries_next(struct project_entries *x, struct call *c);
/* Returns an entry for each project with data on that node, which may have been removed, whether or
 * not a task waits yet: struct problem_answer, in the call's arena. */
struct list project_entries_of_node(struct call *c, const char *node_id);
#endif
