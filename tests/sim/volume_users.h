/* volume_users.h - runs about volumes: their plan, their users and faults, and an operator who does
 * what the swarm's messages say. Pure.
 *
 * Phase 2 is the end of a run, in which no new faults occur. */
#ifndef SB_TESTS_SIM_VOLUME_USERS_H
#define SB_TESTS_SIM_VOLUME_USERS_H
#include "sim.h"

/* Makes this a run about volumes. */
void volume_users_plan(struct sim *sim);
void volume_users_start(struct sim *sim);
/* Switches a machine off, parts the network or crashes tasks; lets former hosts join again. */
void volume_users_strike(struct sim *sim);
/* Draws how a container that starts will stop (stops.h). */
void volume_users_slow_down(struct sim *sim, struct container *c);
/* Phase 2: starts the machines that are off. */
void volume_users_end(struct sim *sim);
/* Phase 2, each second and in any run: answers one question of `service ps` or `health` that has
 * been open for a while. */
void volume_users_follow(struct sim *sim);
/* After a warning of `health`: repairs the nodes, and decides about a removed node's data. */
void volume_users_answer(struct sim *sim, const char *warning);
/* Runs a drill at the end of some runs: a healthy swarm loses a worker for good, or replaces a
 * container that stops slowly. No other fault occurs then, so the judge accepts no excuse for a
 * broken promise. */
void volume_users_drill(struct sim *sim);
#endif
