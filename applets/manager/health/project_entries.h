/* project_entries.h - one entry of `health` for each project that a lost host has hit. Pure.
 *
 * The problem. One lost host gives a problem for each of a project's tasks, services, routes and
 * volumes, and none of them says what to do about the project.
 *
 * The design. The rules stay as they are. Before `health` writes a problem, it offers it here. A
 * problem that the project's trouble (project_trouble.h) explains becomes a detail of the project's
 * entry, which is written after all rules. So an entry exists only if a rule has found something,
 * and has the worst severity of its details.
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
/* After all rules: returns the next problems, as struct problem_answer in the call's arena; none at
 * the end. That is one entry, or its details if the trouble has ended since an earlier step. */
struct list project_entries_next(struct project_entries *x, struct call *c);
/* Returns an entry for each project with data on that node, which may have been removed, whether or
 * not a task waits yet: struct problem_answer, in the call's arena. */
struct list project_entries_of_node(struct call *c, const char *node_id);
#endif
