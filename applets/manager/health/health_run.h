/* health_run.h - evaluates the rules of `health` in several steps. Pure.
 *
 * The rules read every service and volume, which for 1,000 services takes too long for one step. So
 * an evaluation first lists the objects, and each step checks some of them in their state at that
 * moment. Up to about 60 services, one step is enough.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_HEALTH_RUN_H
#define SB_APPLETS_MANAGER_HEALTH_HEALTH_RUN_H
#include "base/strings.h"
#include "codec/json.h"
#include "applets/manager/health/project_entries.h"

struct call;

/* All members are private. The struct borrows nothing from the state. */
struct health_run {
	struct arena *arena;
	struct strings stacks; /* the stacks that the caller may see */
	struct strings services; /* ids; those of one stack are close to each other */
	struct strings ids; /* the objects that the current part checks */
	struct strings lost_images;
	struct project_entries projects;
	uint32_t part, next; /* the current group of rules, and the position in `ids` */
	int counts[SEVERITIES], name_count;
	size_t shown_services;
};

/* Begins an evaluation of `health`, limited to what the API's caller may see. The arena must
 * outlive the evaluation. */
void health_run_begin(struct health_run *run, struct arena *a, struct call *c);
/* Adds the next problems to the open JSON array. Returns true when all have been written. */
bool health_run_continue(struct health_run *run, struct call *c, struct json_writer *w);
/* Writes the JSON members that follow the problems, after health_run_continue has returned true. */
void health_run_end(const struct health_run *run, struct call *c, struct json_writer *w);
#endif
