/* bridges.h - the swarm's networks in the engine, and what a container needs to join them. Pure.
 *
 * A task that waits for a network is queued when that exists, or fails with the reason. Calls
 * step_context.h, engine/, tasks/ and network/. */
#ifndef SB_APPLETS_WORKER_BRIDGES_H
#define SB_APPLETS_WORKER_BRIDGES_H
#include "applets/worker/bridges/host_networks.h"
#include "applets/worker/network/kernel.h"
#include "applets/lib/engine/bridge.h"

struct netview;

enum {
	WORKER_NETWORKS_MAX = 4096,
	/* how many removed networks keep their names for the engine's late events */
	WORKER_GONE_MAX = 16,
};

enum presence { NET_ABSENT, NET_UNKNOWN, NET_PRESENT };

enum net_call { NET_CREATE, NET_INSPECT, NET_REMOVE };

struct task_bridge {
	char id[WORKER_ID_MAX + 1];
	struct arena arena; /* owns spec and name */
	/* NULL if the network exists in the engine but is not assigned */
	const struct network *spec;
	const char *name; /* the network's name in the engine */
	/* The network id in the bridge's label and interface name. It equals `id`, unless the
	 * network reuses a bridge that the engine could not remove. */
	char made_for[WORKER_ID_MAX + 1];
	struct bridge_layout layout;
	uint64_t generation;
	enum presence presence; /* whether the network exists in the engine */
	enum net_call asked; /* kind of the call in progress */
	int wanted; /* a task waits for it */
	int removed;
	int is_refused; /* the last attempt to create it has failed */
	int was_vacant; /* no task had a container in the network when its removal was requested */
	int is_stuck; /* the engine refused to remove the network although it was vacant */
	int is_inherited; /* an earlier node of this host has created it */
	int has_interface; /* on Podman: its bridge exists */
	int is_unrestored; /* the engine lists it, but has started without its bridge */
	int checking; /* a network of that name exists: check whether it is ours */
	/* swarmbox 0.1 created it, with an interface that our network code cannot use */
	int is_early;
	/* this bridge replaces one of swarmbox 0.1, whose removal the kernel may not have reported
	 * yet */
	int replaces_early;
	/* keep the network until this time, for the real task that follows a preflight (test)
	 * task */
	uint64_t kept_ms;
	uint64_t retry_ms;
	unsigned tries;
};

struct gone_bridge {
	char id[WORKER_ID_MAX + 1], name[2 * WORKER_ID_MAX];
	uint64_t shown_until_ms;
};

struct bridges {
	struct step_context *step;
	struct worker_engine *engine;
	const struct worker_session *session;
	struct worker_tasks *tasks;
	struct data_plane *plane;
	struct worker_kernel *kernel;
	struct map all; /* id -> struct task_bridge */
	struct task_bridge *busy; /* the network with a call in progress: only one at a time */
	int is_due; /* networks may need a call */
	struct gone_bridge gone[WORKER_GONE_MAX]; /* the last networks that were removed */
	unsigned gone_count;
	struct host_networks host;
	struct arena held_arena; /* owns held_subnets */
	struct strings held_subnets; /* subnets of bridges that the node cannot remove */
	uint64_t held_ms; /* when to recompute held_subnets */
};

/* ---- bridge_lookup.c ---- */

struct task_bridge *bridge_get(struct bridges *bridges, struct slice id);
/* Returns the network whose bridge has this id in its label, or NULL. */
struct task_bridge *bridge_find_labelled(struct bridges *bridges, const char *network_id);
/* Returns the assigned network with this name in the swarm, or NULL. */
const struct task_bridge *bridge_find_named(const struct bridges *bridges, struct slice name);
/* Returns the network's name in the swarm; if that is not known, in the engine. */
const char *bridge_shown_name(const struct task_bridge *bridge);
bool bridge_is_assigned(const struct task_bridge *bridge);
/* Returns true if the task has an address in the network. */
bool bridge_has_task(const struct task_bridge *bridge, const struct task *t);
/* Fills in what the engine's calls need: the network's name in the engine, and its gateway, where
 * dns answers. */
void bridge_describe(struct worker_task *t, struct network_attachment *n,
		     const struct task_bridge *bridge);

/* ---- bridges.c: creates and removes networks ---- */

void bridge_assign(struct bridges *bridges, const struct network *spec);
void bridge_remove(struct bridges *bridges, struct task_bridge *n);
/* Returns 1 if the network exists, 0 if it will be created, ERR_NOT_FOUND if it is unknown. */
[[nodiscard]] int bridge_need(struct bridges *bridges, struct slice id);
/* Fails a running task if its container has lost its MAC address because a network was
 * recreated. */
void bridge_check_macs(struct bridges *bridges, struct worker_task *t, const struct container *c);
/* Checks the task's networks again before the next use, after a container could not be created. */
void bridge_doubt(struct bridges *bridges, const struct task *t);
/* Handles the start of a container, and announces it in its LANs. For a network's first container,
 * Podman sets the bridge's MAC address, which removes our neighbour entries even if the address
 * stays the same. */
void bridge_started(struct bridges *bridges, const struct task *t);
/* Handles a network's event: if a user has removed the network, perhaps with "docker system prune",
 * it is created again when it is needed. */
void bridge_event(struct bridges *bridges, const struct docker_event *event);
/* Lists the networks whose MTU is too large among the node's problems, and recreates unused
 * networks whose MTU is outdated. Call it every few seconds. */
void bridge_review_mtus(struct bridges *bridges);
void bridge_pump(struct bridges *bridges);
void bridge_reply(struct bridges *bridges, struct task_bridge *n,
		  const struct event_engine_reply *ev);
/* Returns the list for kernel_run, valid in this step; empty unless kernel_is_rebuild_due. */
struct list bridge_expected(struct bridges *bridges);
/* Informs the tasks that wait for the network: it exists (err NULL), or cannot be created. */
void bridge_arrived(struct bridges *bridges, struct task_bridge *n, const char *err);
/* Postpones the network's next call, longer each time. */
void bridge_try_later(struct bridges *bridges, struct task_bridge *n);
/* Resets the state after the connection to the engine is lost and its calls are cancelled. */
void bridge_lost(struct bridges *bridges);
/* Compares the node's networks with those that the engine has listed in `found`, a list of struct
 * bridge. */
void bridge_adopt(struct bridges *bridges, const struct list *found);
/* Looks at all networks again: one may have lost its last container. */
void bridge_recheck(struct bridges *bridges);
void bridge_free_all(struct bridges *bridges);

/* ---- shown_networks.c: the swarm's networks in the engine's answers ---- */

/* Keeps the name of a network that is being forgotten, for its last events. */
void shown_networks_gone(struct bridges *bridges, const struct task_bridge *bridge);
/* Returns the node's networks. The lists are in a; their texts last until the next step. */
struct netview shown_networks_view(const struct bridges *bridges, struct arena *a, uint64_t now_ms,
				   int with_aliases);

/* ---- resolver.c: a task's own resolv.conf, the file after its secrets and configs ---- */

/* Returns the options that the engine should get for a container with these settings, which may be
 * NULL, if an option would keep names from reaching dns. Otherwise the list is empty. */
struct strings resolver_safe_options(struct bridges *bridges, const struct dns_config *own);
/* Returns the resolv.conf texts of the task's container and then of each pre_start step, valid in
 * this step. An item is NULL if that container needs no resolv.conf from us, and the list is empty
 * if no container does. */
struct strings resolver_texts(struct bridges *bridges, const struct worker_task *t);
/* Sets has_resolver if the inspected container mounts our resolv.conf, as it may after the daemon's
 * restart. */
void resolver_note_mount(const struct bridges *bridges, struct worker_task *t,
			 const struct container *c);
/* Adds our resolv.conf to the mounts of t, a shallow copy of the task for its create request. */
void resolver_mount(struct bridges *bridges, struct task *t);
/* Works like resolver_mount, for the pre_start step with this index of the task `owner`, if the
 * step needs its own resolv.conf. */
void resolver_mount_for_step(struct bridges *bridges, struct task *t,
			     const struct worker_task *owner, uint32_t index);
/* Returns the task's network attachment with index i, together with the names that the engine's
 * resolver must not look up in that network. */
struct network_attachment resolver_attachment(struct bridges *bridges, const struct task *t,
					      uint32_t i);
/* Applies resolver_attachment to all networks of a shallow copy of a task. If the task restarts in
 * place, also keeps its own host name from resolving to the ingress network. Removes the resolver
 * options that would keep names from reaching dns. */
void resolver_hide_names(struct bridges *bridges, struct task *t);
/* Works like resolver_mount, but mounts the resolv.conf of `owner`, the task whose network t
 * shares, if that task has one. Does nothing if owner is t. */
void resolver_share(struct bridges *bridges, struct task *t, const struct task *owner);
#endif
