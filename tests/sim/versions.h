/* versions.h - hosts with different levels: upgrades, downgrades, and their checks. Pure.
 *
 * An older host runs today's code with the tables of its level: during its steps, the newer rows
 * are missing. So it drops and keeps members exactly as a released binary does.
 *
 * In a mixed run, DNSConfig.Options stands for a setting that the older hosts lack.
 */
#ifndef SB_TESTS_SIM_VERSIONS_H
#define SB_TESTS_SIM_VERSIONS_H
#include "sim.h"

/* Makes this a mixed run, in which all hosts begin with that level. */
void versions_mix(struct sim *sim, uint32_t level);
/* In some seeds: a mixed run whose operator upgrades, downgrades and holds the level at random. To
 * be called before the hosts start. */
void versions_start(struct sim *sim);
/* Starts phase 2: the operator upgrades all hosts, and releases the level. */
void versions_end(struct sim *sim);
/* Returns true if the swarm has the level that its hosts allow, and its data today's shape; else
 * explains in why. */
bool versions_have_settled(const struct sim *sim, char why[256]);
/* Restores the model's tables, which a mixed run has changed to those of older levels. */
void versions_done(void);

/* Restarts the host with a binary of that level. */
void versions_install(struct host *host, uint32_t level);
/* To be called when the host's process starts. An older binary refuses a newer data folder;
 * then this returns 0, and the operator of a random run installs a newer binary. */
int versions_boot(struct host *host);
/* These two switch to the tables of the host's binary, and back. */
void versions_enter(const struct host *host);
void versions_leave(const struct host *host);

/* The steps "all hosts have level *" and "* is installed with level *". */
void versions_step_all(struct scenario *s, char *const *args);
void versions_step_install(struct scenario *s, char *const *args);

/* Check an EFFECT_LEVEL, a record before it is written, and a committed change. */
void versions_marked(struct host *host, uint32_t level);
void versions_written(struct host *host, struct slice record);
void versions_changed(struct sim *sim, const struct change *change);
#endif
