/* stopped_service.h - decides whether an operator has stopped a service. Pure.
 *
 * The load balancer (lb) queues the requests for a service that has no task, unless the service
 * will not return by itself. Only stored settings decide that: the number of replicas, and the
 * containers' desired states (model/in_place.h). A service that has crashed or waits for something
 * does not count as stopped.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_STOPPED_SERVICE_H
#define SB_APPLETS_MANAGER_DISPATCH_STOPPED_SERVICE_H
#include "applets/manager/state/state.h"

/* Returns true if the service has no replicas, or if each of them stays stopped until a user starts
 * it. The temporary stop during a release does not count. */
bool stopped_service_is(const struct state *state, const struct service *s);
#endif
