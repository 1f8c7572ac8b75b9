/* engine_steps.h - the steps of scenarios that disturb a host's engine. args: the host. Pure. */
#ifndef SB_TESTS_SIM_ENGINE_STEPS_H
#define SB_TESTS_SIM_ENGINE_STEPS_H
#include "scenario.h"

/* The engine refuses connections, and its containers keep running. */
void engine_steps_stop(struct scenario *s, char *const *args);
/* The engine stops its containers, and refuses connections for 12 s. */
void engine_steps_restart(struct scenario *s, char *const *args);
/* Like engine_steps_restart, but the engine comes back with live-restore enabled. */
void engine_steps_turn_live_restore_on(struct scenario *s, char *const *args);
/* The engine restarts with live-restore, and knows only the containers of its other store. */
void engine_steps_switch_store(struct scenario *s, char *const *args);
/* The operator kills the processes of the containers that the engine does not know. */
void engine_steps_kill_hidden(struct scenario *s, char *const *args);
/* The engine answers no request that changes a container. */
void engine_steps_ignore_changes(struct scenario *s, char *const *args);
/* The engine answers no new request, but sends events. Docker does so during its shutdown, while
 * systemd holds its socket. */
void engine_steps_take_no_calls(struct scenario *s, char *const *args);
/* The engine refuses to remove any of its present networks until a step restarts it. */
void engine_steps_miscount(struct scenario *s, char *const *args);
/* Prints the engine's networks, with their subnets. */
void engine_steps_show_networks(struct scenario *s, char *const *args);
/* The engine reports the version args[1], such as 26 or 29.8. */
void engine_steps_set_version(struct scenario *s, char *const *args);
/* Ends all the engine faults that the steps above cause. */
void engine_steps_start(struct scenario *s, char *const *args);
#endif
