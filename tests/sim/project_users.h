/* project_users.h - runs about projects: services with settings that depend on the host, an
 * operator who deploys, drains and moves them, and the faults of volume_users.h. The invariants are
 * in check_affinity.h. Pure.
 *
 * Phase 2 is the end of a run, in which no new faults occur. */
#ifndef SB_TESTS_SIM_PROJECT_USERS_H
#define SB_TESTS_SIM_PROJECT_USERS_H
#include "sim.h"

/* Makes this a run about projects. */
void project_users_plan(struct sim *sim);
void project_users_start(struct sim *sim);
/* Returns true if the container is of the projects' job. */
bool project_users_is_job(const struct container *c);
/* Phase 2, before the operator acts: checks that the swarm comes to rest, and that `health` names
 * each service whose task waits. */
void project_users_rest(struct sim *sim);
/* Phase 2, each second: does what an operator would for a service that cannot follow the services
 * with which it must share a host. */
void project_users_follow(struct sim *sim);
/* Phase 2: runs the `compose move` that a warning of `health` names. */
void project_users_answer(struct sim *sim, const char *warning);
/* Ends a simulation run in which the swarm is healthy. Checks that each project's services can be
 * brought onto one host, and that the projects keep running when a worker is lost permanently. */
void project_users_drill(struct sim *sim);
#endif
