/* health_run.h - one evaluation of the rules of `health`, in pieces. Pure.
 *
 * The rules read every service and volume, which for 1,000 services takes too long for one step. So
 * an evaluation lists the objects at its beginning, and each step judges some of them as they are
 * then. Up to about 60 services, one piece is enough.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_HEALTH_RUN_H
#define SB_APPLETS_MANAGER_HEALTH_HEALTH_RUN_H
#include "base/strings.h"
#include "codec/json.h"
#include "applets/manager/health/project_entries.h"

struct call;

/* All is private. It borrows nothing from the state. */
struct health_run {
	struct arena *arena;
	struct strings stacks; /* of the reader */
	struct strings services; /* ids; those of one stack are close to each other */
	struct strings ids; /* of the objects of the present part */
	struct strings lost_images;
	struct project_entries projects;
	uint32_t part, next; /* the rules, and the position in `ids` */
	int counts[SEVERITIES], name_count;
	size_t shown_services;
};

/* Begins an evaluation for the call's author. a must last until its end. */
void health_run_begin(struct health_run *run, struct arena *a, struct call *c);
/* Adds some problems to the open array. Returns true after the last ones. */
bool health_run_continue(struct health_run *run, struct call *c, struct json_writer *w);
/* Then writes the members that follow the problems. */
void health_run_end(const struct health_run *run, struct call *c, struct json_writer *w);
#endif
