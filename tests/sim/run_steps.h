/* run_steps.h - the steps that change how a scenario's later steps are played. Pure. */
#ifndef SB_TESTS_SIM_RUN_STEPS_H
#define SB_TESTS_SIM_RUN_STEPS_H
#include "scenario.h"

/* args: a number of requests, optionally after the word "link". The last of these requests takes
 * effect, but gets no answer. Then the command dies or, with "link", continues without a
 * connection. */
void run_steps_lose_client(struct scenario *s, char *const *args);
/* Hides events from the scenario's transcript, so that only the output of commands is compared. */
void run_steps_hide_events(struct scenario *s, char *const *args);
/* args: a seed. Engines, jobs and disks take random times, in place of their shortest. */
void run_steps_draw_times(struct scenario *s, char *const *args);
/* Schedules a step that takes no time to be played after a delay, even in the middle of a
 * command. */
void run_steps_put_off(struct scenario *s, uint64_t delay_us, char *const *words, int count);
#endif
