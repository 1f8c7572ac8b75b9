/* hostname.h - the host name of a task's container. Pure.
 *
 * Programs such as RabbitMQ store their data under their host name. So a task that restarts in
 * place has a default that looks like the engine's, but follows from its service's name and its
 * slot. That computation must never change.
 */
#ifndef SB_DOCKER_HOSTNAME_H
#define SB_DOCKER_HOSTNAME_H
#include "model/task.h"

enum { HOSTNAME_DEFAULT_LEN = 12 };

/* Returns the spec's host name, which may be a template, or else the slot's, in the arena. NULL:
 * the engine chooses. */
const char *hostname_of_task(struct arena *a, const struct task *t);
#endif
