/* auth_servers.h - the services that lb can reach, by the names that forward-auth uses. Pure. */
#ifndef SB_APPLETS_LB_ROUTING_AUTH_SERVERS_H
#define SB_APPLETS_LB_ROUTING_AUTH_SERVERS_H
#include "applets/lib/routes/route.h"
#include "base/map.h"
#include "applets/lib/net/netmap.h"

/* A service on the ingress network, which forward-auth can therefore use as its server. */
struct lb_auth_server {
	struct lb_target *targets; /* the tasks that accept connections, without port and weight */
	const char **refused_ports; /* of each target, as in struct netmap_task */
	struct strings *former_ports; /* for each target, as in struct netmap_task */
	uint32_t target_count;
	bool is_stopped; /* as in struct netmap */
	const char *name; /* private from here on */
	/* the ids of its networks; its aliases as "NETWORK-ID ALIAS" */
	struct strings networks, aliases;
	struct arena arena;
};

/* Replaces or removes the service that the netmap record describes. servers: service id -> struct
 * lb_auth_server. Returns the service, borrowed until the next change, or NULL. */
const struct lb_auth_server *auth_servers_update(struct map *servers, const struct netmap *record);
void auth_servers_done(struct map *servers);
/* Returns the service that has this name, or else this alias in a network of the asking service;
 * NULL if there are none or several. "tasks." may precede the name. Where that would be the wrong
 * service, the manager has written the full name (applets/manager/state/auth_server.h). */
const struct lb_auth_server *auth_servers_find(const struct map *servers, const char *asker_id,
					       struct slice name);
/* Makes a service's tasks the route's backends. If all tasks refuse the route's port, all are kept,
 * because a task may listen before its node reports that. With peer NULL, the route has no
 * backends. */
void auth_servers_target(struct lb_route *route, const struct lb_auth_server *peer);
#endif
