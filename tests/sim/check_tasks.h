/* check_tasks.h - invariants of updates, jobs, placement and scaling. Part of sim.h. Pure. */
#ifndef SB_SIM_CHECK_TASKS_H
#define SB_SIM_CHECK_TASKS_H
#include "sim.h"

enum { SCALED_MAX = 6, SCALED_TARGET = 50 };	/* SERVICE_SCALED: replicas; percent of a CPU */

/* Checks a committed change of a task, whose observed and desired state were these before. */
void check_tasks_change(struct sim *sim, const struct change *change, int state, int desired);
/* Checks a committed change of a service. */
void check_tasks_service(struct sim *sim, const struct service *s);
/* Returns 1 if each slot has one task, a job has completed, and a rebalanced service is even. */
int check_tasks_settled(struct sim *sim, const struct service *s, char why[256]);
/* After a long time under steady load: checks the size of SERVICE_SCALED. */
void check_tasks_scaled(struct sim *sim);
/* Adds all services, their tasks and the nodes to the trace, after a run that did not settle. */
void check_tasks_trace(struct sim *sim);
/* Returns 1 if the container belongs to that service of a run from a seed. */
int check_tasks_is_of(const struct container *c, int service);
/* Returns the CPU time in ns that a container needs in this time, in a run from a seed. */
int64_t check_tasks_load(const struct sim *sim, const struct container *c, uint64_t us);
/* Returns the number of the service's ports with that enum publish_mode. */
uint32_t check_tasks_ports(const struct service *s, int mode);
/* Checks that no other task uses an address that t has got. */
void check_tasks_addresses(struct sim *sim, const struct task *t);
#endif
