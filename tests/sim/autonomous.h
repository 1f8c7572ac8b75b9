/* autonomous.h - the tasks that autonomous nodes store on their disks. Pure. */
#ifndef SB_TESTS_SIM_AUTONOMOUS_H
#define SB_TESTS_SIM_AUTONOMOUS_H
#include "scenario.h"

/* Returns the initial settings of the swarm as JSON, or NULL for the defaults. In some runs they
 * make all nodes autonomous. */
const char *autonomous_wishes(const struct sim *sim);
/* Carries out EFFECT_STORE. */
void autonomous_store(struct host *host, struct slice text);
/* Scenario steps. args: the host. autonomous_show prints the host's stored tasks and secrets, and
 * its new writes. */
void autonomous_show(struct scenario *s, char *const *args);
void autonomous_damage(struct scenario *s, char *const *args);
/* Shows the tasks to which the host's ports lead, and its problems. */
void autonomous_show_ports(struct scenario *s, char *const *args);
#endif
