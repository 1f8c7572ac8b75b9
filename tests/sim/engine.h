/* engine.h - what the checks ask the simulated engine, beside its part of sim.h. Pure. */
#ifndef SB_TESTS_SIM_ENGINE_H
#define SB_TESTS_SIM_ENGINE_H
#include "sim.h"

/* Returns 1 if the worker waits for a call about this container that will get no answer.
 * id "": about anything. */
int engine_withholds(const struct host *host, const char *id);
#endif
