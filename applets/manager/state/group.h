/* group.h - the services whose tasks run together, because their containers share something. Pure.
 *
 * A sidecar ("guest") shares namespaces or volumes of a main container ("owner"); see
 * model/share.h. A group is all services that are connected in this way, directly or indirectly.
 * The API refuses cycles, but a rollback may bring one back, so no code may assume that there is
 * none.
 */
#ifndef SB_APPLETS_MANAGER_STATE_GROUP_H
#define SB_APPLETS_MANAGER_STATE_GROUP_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/share.h"

struct group_member {
	const struct service *service;
	/* struct share: what it shares of other services; none for a main service */
	struct list shares;
	uint64_t owners; /* a bit for the index of each existing member that it is a sidecar of */
	uint64_t needs; /* like `owners`, but including their main services in turn */
	int is_owner; /* the member has a sidecar */
	int must_run; /* a sidecar shares one of its namespaces */
};

struct group {
	struct group_member *members; /* the first is the service that was asked for */
	uint32_t count; /* 0 if that service neither is nor has a sidecar */
	int is_cut; /* the group has more than SHARE_GROUP_MAX services, and was truncated */
};

/* Returns the service's sidecar group, in `a`. If the state has another version of the service, the
 * group contains the given version instead. */
struct group group_find(struct arena *a, const struct state *s, const struct service *service);
/* Returns the member with this name, or NULL. */
const struct group_member *group_find_member(const struct group *group, const char *name);
/* Returns the service's number of replicas; 1 in other modes. */
uint64_t group_replicas(const struct service *s);
/*
 * Returns a bit for each other member that must be scaled to the first member's new number of
 * replicas. For 0 replicas, these are its sidecars. Otherwise they are all running members and its
 * main services; or all members, if none runs and wakes_all is set. Jobs keep their numbers.
 */
uint64_t group_followers(const struct group *group, uint64_t replicas, int wakes_all);
/* Returns a copy of the service with this number of replicas, also in its previous spec: a rollback
 * of one member must not scale the others back. In a. */
struct service *group_scaled(struct arena *a, const struct service *s, uint64_t replicas);
/* Returns true if the volume is in a list such as task.group_volumes. */
bool group_has_volume(const struct list *mounts, const char *name);
#endif
