/* engine_steps.h - the steps of scenarios that disturb a host's engine. args: the host. Pure. */
#ifndef SB_TESTS_SIM_ENGINE_STEPS_H
#define SB_TESTS_SIM_ENGINE_STEPS_H
#include "scenario.h"

/* It refuses connections, and its containers go on. */
void engine_steps_stop(struct scenario *s, char *const *args);
/* It ends its containers, and refuses connections for 12 s. */
void engine_steps_restart(struct scenario *s, char *const *args);
/* The same, and it returns with live-restore. */
void engine_steps_turn_live_restore_on(struct scenario *s, char *const *args);
/* It restarts with live-restore, and knows only the containers of its other store. */
void engine_steps_switch_store(struct scenario *s, char *const *args);
/* The operator ends the processes of the containers that it does not know. */
void engine_steps_kill_hidden(struct scenario *s, char *const *args);
/* It answers no request that changes a container. */
void engine_steps_ignore_changes(struct scenario *s, char *const *args);
/* It answers no new request, but sends events: so does Docker during its shutdown, while systemd
 * holds its socket. */
void engine_steps_take_no_calls(struct scenario *s, char *const *args);
/* It refuses to remove any of its present networks until the step that restarts it. */
void engine_steps_miscount(struct scenario *s, char *const *args);
/* Prints its networks, with their subnets. */
void engine_steps_show_networks(struct scenario *s, char *const *args);
/* It reports the version args[1], such as 26 or 29.8. */
void engine_steps_set_version(struct scenario *s, char *const *args);
/* Ends each of these faults. */
void engine_steps_start(struct scenario *s, char *const *args);
#endif
