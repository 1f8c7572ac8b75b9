/* hostname.h - the host name of a task's container. Pure.
 *
 * Programs such as RabbitMQ store their data under their host name. So a task that restarts in
 * place has a default that looks like the engine's, but follows from its service's name and its
 * slot. That computation must never change.
 */
#ifndef SB_DOCKER_HOSTNAME_H
#define SB_DOCKER_HOSTNAME_H
#include "applets/lib/model/task.h"

/* On a container, before a slot's number or a node's id: the default that the replica has
 * inherited from a container which the engine had named. */
#define HOSTNAME_LABELS "com.docker.compose.hostname."

enum { HOSTNAME_DEFAULT_LEN = 12 };

/* Returns that label's key for the task's replica. */
const char *hostname_label(struct arena *a, const struct task *t);
/* Returns the spec's host name, which may be a template, or else the slot's, in the arena. NULL:
 * the engine chooses. */
const char *hostname_of_task(struct arena *a, const struct task *t);
#endif
