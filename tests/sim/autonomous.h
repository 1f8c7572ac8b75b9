/* autonomous.h - the stored assignments of autonomous nodes. Pure. */
#ifndef SB_TESTS_SIM_AUTONOMOUS_H
#define SB_TESTS_SIM_AUTONOMOUS_H
#include "scenario.h"

/* Returns the founder's wishes: in some runs all nodes are autonomous. Else NULL. */
const char *autonomous_wishes(const struct sim *sim);
/* Carries out EFFECT_STORE. */
void autonomous_store(struct host *host, struct slice text);
/* Steps of scenarios. args: the host. The first tells its tasks, secrets and new writes. */
void autonomous_show(struct scenario *s, char *const *args);
void autonomous_damage(struct scenario *s, char *const *args);
/* Shows the tasks to which the host's ports lead, and its problems. */
void autonomous_show_ports(struct scenario *s, char *const *args);
#endif
