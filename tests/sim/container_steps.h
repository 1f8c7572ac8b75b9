/* container_steps.h - the steps of scenarios that act on a task's container, and what scenarios see
 * of its restarts. Pure. */
#ifndef SB_TESTS_SIM_CONTAINER_STEPS_H
#define SB_TESTS_SIM_CONTAINER_STEPS_H
#include "scenario.h"

/* the first character of the id of a container that another program has recreated; other ids begin
 * with their host's number */
enum { TWIN_ID_MARK = 'f' };

/* args: the task, and "killed", "stopped", "started", "restarted", "healthy" or "unhealthy". As an
 * updater does: "removed", and then "recreated", which makes a twin with the container's name and
 * labels. "copied" starts another container with those labels, named copy.TASK. "killed-outside" is
 * a SIGKILL that does not pass through the engine. */
void container_steps_act(struct scenario *s, char *const *args);
/* args: the task. Its program exits with 1. */
void container_steps_crash(struct scenario *s, char *const *args);
void container_steps_starve(struct scenario *s, char *const *args);
void container_steps_starve_unnoticed(struct scenario *s, char *const *args);
/* Shows each container that the engines have, and what the managers know of its run. */
void container_steps_show(struct scenario *s, char *const *args);
/* Prints how many containers a host's engine has at this moment. */
void container_steps_count(struct scenario *s, char *const *args);
/* Answers EFFECT_SOCKETS. A container with the variable LISTEN=0.0.0.0:80/90/200 listens there from
 * 90 to 200 seconds after its start; both times are optional. Of the others, nothing is known. */
void container_steps_sockets(struct host *host, struct slice lines);
#endif
