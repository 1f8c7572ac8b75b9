/* homing.h - nodes that look for their managers: calls, repairs by `join`, and clones. Pure. */
#ifndef SB_SIM_HOMING_H
#define SB_SIM_HOMING_H
#include "scenario.h"

/* Creates the host's worker. In a scenario it reports its certificate's end and its contacts. */
struct worker *homing_new_worker(struct host *host, struct worker_config config);
/* Handles EFFECT_CALL_WORKER. */
void homing_call(struct host *leader, struct slice address);

/* Steps of scenarios; scenario_steps.c has their words. */
void homing_move(struct scenario *s, char *const *args);
void homing_clone(struct scenario *s, char *const *args);
void homing_repair(struct scenario *s, char *const *args);
#endif
