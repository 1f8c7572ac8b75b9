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

/* Merges the problem into the single report of `health` about its project, if the project's outage
 * or data loss explains it. Returns true if it did; the caller then omits the problem. */
bool project_entries_absorb(struct project_entries *x, struct call *c,
			    const struct problem_answer *problem);
/* Call this after all rules. Returns the next problems, as struct problem_answer in the call's
 * arena, or an empty list at the end. The list holds the combined problem of one project. If the
 * project's outage has ended since an earlier step, it holds the individual problems instead. */
struct list project_entries_next(struct project_entries *x, struct call *c);
/* Returns one problem for each project with data on that node, even if no task waits yet. The node
 * may have been removed. The list holds struct problem_answer, in the call's arena. */
struct list project_entries_of_node(struct call *c, const char *node_id);
#endif
