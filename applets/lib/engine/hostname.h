/* hostname.h - the host name of a task's container. Pure.
 *
 * Programs such as RabbitMQ store their data under their host name. So a task that restarts in
 * place gets a stable default. It looks like the engine's default, but is computed from the
 * service's name and the slot. That computation must never change.
 */
#ifndef SB_DOCKER_HOSTNAME_H
#define SB_DOCKER_HOSTNAME_H
#include "applets/lib/model/task.h"

/* The prefix of a container's label; a slot's number or a node's id follows. The value is the
 * default host name that the replica has inherited from a container named by the engine. */
#define HOSTNAME_LABELS "com.docker.compose.hostname."

enum { HOSTNAME_DEFAULT_LEN = 12 };

/* Returns the key of the HOSTNAME_LABELS label for the task's replica. */
const char *hostname_label(struct arena *a, const struct task *t);
/* Returns the spec's host name, which may be a template, or else the slot's default, in the arena.
 * Returns NULL if the engine should choose. */
const char *hostname_of_task(struct arena *a, const struct task *t);
#endif
