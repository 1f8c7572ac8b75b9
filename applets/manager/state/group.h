/* group.h - the services whose tasks run together, because their containers share something. Pure.
 *
 * A group is a service, its owners and guests (model/share.h), theirs, and so on.
 * The API refuses circles, but a rollback may bring one back: no code relies on that.
 */
#ifndef SB_APPLETS_MANAGER_STATE_GROUP_H
#define SB_APPLETS_MANAGER_STATE_GROUP_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/share.h"

struct group_member {
	const struct service *service;
	struct list shares; /* struct share; a member without any is a root */
	uint64_t owners; /* a bit for the index of each owner that exists */
	uint64_t needs; /* the same for their owners, too */
	int is_owner; /* it has a guest */
	int must_run; /* a guest shares one of its namespaces */
};

struct group {
	struct group_member *members; /* the first is the service that was asked for */
	uint32_t count; /* 0: that service has no share and no guest */
	int is_cut; /* it has more than SHARE_GROUP_MAX services */
};

/* Returns the service's group, in a. The service stands for the state's version of it, if any. */
struct group group_find(struct arena *a, const struct state *s, const struct service *service);
/* Returns the member with this name, or NULL. */
const struct group_member *group_find_member(const struct group *group, const char *name);
/* Returns the service's number of replicas; 1 in other modes. */
uint64_t group_replicas(const struct service *s);
/*
 * Returns a bit for each other member that gets the first member's new number of replicas. With 0,
 * these are its guests. Otherwise they are all that run, and its owners; and if no member runs and
 * wakes_all is set, all. Jobs keep their numbers.
 */
uint64_t group_followers(const struct group *group, uint64_t replicas, int wakes_all);
/* Returns a copy of the service with this number of replicas, also in its previous spec: a rollback
 * of one member must not scale the others back. In a. */
struct service *group_scaled(struct arena *a, const struct service *s, uint64_t replicas);
/* Returns 1 if the volume is in a list such as task.group_volumes. */
int group_has_volume(const struct list *mounts, const char *name);
#endif
