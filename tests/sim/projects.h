/* projects.h - services as `compose up` labels them, for scenarios and seeds. Pure.
 *
 * The part of a service's name before "_" is its project. A need is one word: "host", "network",
 * "engine", or what the service shares with its neighbours, such as "/srv/logs" or "ipc".
 */
#ifndef SB_TESTS_SIM_PROJECTS_H
#define SB_TESTS_SIM_PROJECTS_H
#include "scenario.h"

/* Returns the service's labels, in the simulator's arena. origin: the host that it is deployed to;
 * NULL if it has neither a folder nor a need of its host. */
struct labels projects_labels(struct sim *sim, const char *service, const struct strings *needs,
			      const struct host *origin);
/* Plays "host1$ up SERVICE... [--needs NEED]... [OPTION]...": creates or updates the services, and
 * lets 5 s pass. The options are those of `service create` or `service update`. */
void projects_up(struct scenario *s, struct host *host, char **words, int count);
#endif
