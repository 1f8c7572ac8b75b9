/* engine_logs.h - what a simulated container has printed, by the name of its service. Pure.
 *
 *	talker	a line in three messages; then half a line in two, around a line on stderr
 *	flood	ENGINE_LOGS_FLOOD lines of 80 bytes, which count from 0
 *
 * Any other container has printed its task's name on both streams.
 */
#ifndef SB_TESTS_SIM_ENGINE_LOGS_H
#define SB_TESTS_SIM_ENGINE_LOGS_H
#include "sim.h"

enum { ENGINE_LOGS_FLOOD = 8000 };

/* Appends the log as the engine's frames, with timestamps. */
void engine_logs_add(const struct container *c, struct buf *out);
#endif
