/* check_affinity.h - the invariants of a project's placement, in seeds and scenarios. Pure.
 *
 * The checks know the operator's specs and commands, the engines and the disks, and what `node ls`
 * and `service ps` show. They read no home, no set and no other record of the managers. A need is a
 * setting that depends on the host. Neighbours are services that must run on the same host.
 *
 * A service with a need stays on the host on which it has run with that need. The exceptions are:
 *   - a service with a constraint, or with data: the judge checks the rules for data;
 *   - a task that is placed after `node rm` of that host, or while a drain has lifted the needs;
 *   - the target of its project's move, which it needs from then on;
 *   - after `service rebalance` of that service, a neighbour's host;
 *   - the return to the host that it needed before it had replicas;
 *   - a task that was placed before the service had run there.
 *
 * Neighbours run on one host, and so do replicas that need a network of their host. The exceptions
 * are:
 *   - a container on a host that is cut off, or whose daemon or engine fails;
 *   - a container that has received its stop signal, or that a user has paused;
 *   - APART_MAX_S seconds beyond that, for a move;
 *   - neighbours that had tasks, data or needed hosts in two places when they became neighbours, or
 *     when a move took the need of one along, and left that of another project;
 *   - neighbours whose constraints or devices leave them no common node, or exclude the host that
 *     holds one of them;
 *   - neighbours with copied data, if one of them has a constraint: each keeps its own copy.
 *
 * The last three exceptions end when all neighbours have run on one host.
 */
#ifndef SB_TESTS_SIM_CHECK_AFFINITY_H
#define SB_TESTS_SIM_CHECK_AFFINITY_H
#include "sim.h"

enum { APART_MAX_S = 15 };

/* Checks the invariants. Call it each second, after witness_look. */
void check_affinity_look(struct sim *sim);
/* Observe a request to a manager, a committed change, and a container that is about to start. */
void check_affinity_asked(struct sim *sim, struct slice target);
void check_affinity_changed(struct sim *sim, const struct change *change);
void check_affinity_start(struct host *host, const struct container *c);
/* Returns true if the service may run apart from the services that must share its host, by one of
 * the last three exceptions at the top of this file. */
bool check_affinity_is_parted(const struct sim *sim, const char *service_id);
/* Returns the service's project if that project is placed as a unit, or else NULL. */
const char *check_affinity_whole(const struct sim *sim, const char *service_id);
bool check_affinity_has_neighbours(const struct sim *sim, const char *service_id);
/* Returns a counter of the seconds for which the service's project has been split, for
 * check_wholes.c. It lives as long as the service. Returns NULL if the service has no needs
 * label. */
int *check_affinity_split_s(struct sim *sim, const char *service_id);
/* Returns true if the service, or a service that must share its host, has ever had a setting that
 * tied it to that host. */
bool check_affinity_was_held(const struct sim *sim, const char *service_id);
/* Returns true if, since the task was placed, a user has changed or removed a service that tied the
 * task's service to its host. */
bool check_affinity_was_freed(const struct sim *sim, const struct task *t);
/* Returns true during a drain of the host that overrides the settings that tie services to it
 * (--move-volumes). */
bool check_affinity_is_lifted(const struct host *host);
/* These two return a bit for each host that runs a container of the service, or of the services
 * that must share a host with it. */
unsigned check_affinity_hosts(const struct sim *sim, const char *service_id);
unsigned check_affinity_neighbour_hosts(const struct sim *sim, const char *service_id);
#endif
