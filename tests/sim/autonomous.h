/* autonomous.h - the stored assignments of autonomous nodes. Pure. */
#ifndef SB_TESTS_SIM_AUTONOMOUS_H
#define SB_TESTS_SIM_AUTONOMOUS_H
#include "scenario.h"

/* Carries out EFFECT_STORE. */
void autonomous_store(struct host *host, struct slice text);
#endif
