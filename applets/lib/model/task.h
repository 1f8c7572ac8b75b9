/* task.h - tasks: each runs on one node, and its state only moves forward. Pure. */
#ifndef SB_MODEL_TASK_H
#define SB_MODEL_TASK_H
#include "applets/lib/model/causes.h"
#include "applets/lib/model/in_place.h"
#include "applets/lib/model/service.h"

/* In order of time; the observed state never goes back (as in swarmkit's task model). The JSON text
 * is the name in lower case. */
enum task_state {
	TASK_NEW, TASK_PENDING, TASK_ASSIGNED, TASK_ACCEPTED, TASK_PREPARING, TASK_READY,
	TASK_STARTING, TASK_RUNNING, TASK_COMPLETE, TASK_SHUTDOWN, TASK_FAILED, TASK_REJECTED,
	TASK_REMOVE,	/* only as a desired state */
	TASK_ORPHANED,
};

struct container_status {
	const char *container_id;
	int64_t pid;
	int64_t exit_code;
	/* internal, of a user's container in a network (task_is_attachment): */
	uint64_t mac;		/* its MAC address there; 0: derived from its address */
	int has_other_dns;	/* it asks further DNS servers for the names that dns refuses */
	/* internal, once it has run; each is a path in the container: */
	struct strings image_volumes;	/* its image's VOLUMEs; Podman does not tell them */
	struct strings anonymous;	/* the mounts of volumes that the engine has named */
};

struct port_status {
	struct list ports;	/* struct port_config: host-mode ports with the numbers that the
				 * engine chose */
};

enum refusal_stage {
	REFUSAL_NONE,		/* the ports are open, or the node does not know */
	REFUSAL_EXCUSED,	/* the former version has refused them, too */
	REFUSAL_AWAITED,
	REFUSAL_OVERDUE,
};

/* A task that is otherwise well refuses the connections of a route (condition.h). */
struct task_refusal {
	int stage;		/* enum refusal_stage */
	const char *ports;	/* "80,8080" */
	const char *listeners;	/* where its program listens: "127.0.0.1:80"; may be NULL */
};

struct task_status {
	int64_t timestamp;
	int state;		/* enum task_state */
	const char *message;
	const char *err;
	/* What a task waits for that has been PREPARING for some seconds; else NULL. That is no
	 * error, and only for people. */
	const char *awaited;
	struct container_status *container_status;
	struct port_status port_status;
	uint64_t causes;	/* enum cause */
	struct task_run *run;	/* NULL: its container starts only once, or does not exist yet */
	struct task_refusal *refusal;	/* NULL: none is known */
	uint64_t restarts_alone;	/* internal: the attempts that its node has used,
					 * under Docker's rule. Only once the task has ended */
};

struct attached_network_spec {
	const char *name;
	struct labels labels;
};

struct attached_network {
	const char *id;
	struct attached_network_spec spec;
};

struct network_attachment {
	struct attached_network network;
	struct strings addresses;	/* "10.0.1.3/24" */
	struct strings aliases;	/* internal */
	/* Internal: the clients of ports and routes arrive in this network. The container then has
	 * no interface in the ingress network (manager/network/client_network.h). */
	int takes_clients;
	const char *gateway;	/* its address, where dns listens: set by the worker, not encoded */
	struct labels driver_opts;	/* of the spec's network_target: likewise */
	struct strings hidden;	/* likewise: names that the engine must not look up there */
	uint64_t mac;		/* likewise; 0: derived from the address */
	/* Likewise, see worker/bridges/host_networks.h: */
	int is_local;		/* a network of the node's engine */
	int is_outside;		/* no overlay: the engine resolves the aliases */
	int shares_mac;		/* ipvlan: the interface has its parent's MAC address */
	int has_one_mac;	/* the engine takes the MAC address as a setting of the container */
	const struct json *asked;	/* a user's container: the EndpointConfig, or NULL */
};

/* The copy of a set of volumes (COPY_LABEL, volume.h). */
struct volume_copy {
	uint64_t generation;	/* of the data that it has */
	const char *peer;	/* id of the node that keeps the copy, or NULL */
	int64_t copied_at;	/* Unix ns: the peer has all that was written before; 0: no copy */
	const char *err;	/* why the last attempt failed, or NULL */
	int is_final;		/* no task has run since that copy */
	int is_only;		/* only migrations read it: the home had lost the data */
	int64_t lost_at;	/* Unix ns since when the home is lost; 0: it is not */
	/* Only in a task. Not 0: its node is unpacking the copy of this generation. */
	uint64_t restores;
	uint64_t step;		/* of the copy's mark (lineage.h) */
	const char *obstacle;	/* why the peer could not unpack its copy, or NULL */
};

/* How many of a slot's last tasks have failed on a node, each soon after its creation. */
struct node_failures {
	const char *node_id;
	uint64_t count;
};

/* What becomes of a project's container that another host has replaced (manager/pass/reap.c). */
enum task_retention {
	RETENTION_NONE,
	RETENTION_KEPT,		/* its node keeps it with its files, whatever the history's limit */
	RETENTION_ENDED,	/* the project has had an `up` since */
};

struct task {
	struct meta meta;
	struct labels labels;
	struct task_spec spec;
	const char *service_id;
	uint64_t slot;		/* from 1; 0 in global services */
	const char *node_id;	/* NULL until assigned */
	struct task_status status;
	int desired_state;	/* enum task_state */
	struct list networks_attachments;	/* struct network_attachment */
	uint64_t spec_version;	/* internal: the service's spec_version when the task was created */
	const char *service_name;	/* internal */
	struct labels service_labels;	/* internal: the labels that its container may need */
	struct list ports;	/* internal: struct port_config: ports to publish in host mode */
	/* internal: Unix ns until which the desired state stays READY (restart delay) */
	int64_t start_after;
	int64_t running_at;	/* internal: Unix ns when it was first RUNNING; 0: never */
	int64_t refused_until;	/* internal: Unix ns until which its port was awaited; 0: never */
	int is_relieved;	/* internal: it stops because its successor serves (stop_time.h) */
	const char *registry_auth;	/* internal: of its service when it was created */
	uint64_t *job_iteration;	/* a job's task: the run that it belongs to; else NULL */
	struct list generic_resources;	/* struct generic_resource: its share of its node's */
	const char *home;	/* internal: id of the node that has its slot's data, or NULL */
	const char *move_to;	/* internal: id of the node that rebalancing chose, or NULL */
	struct list failures;	/* internal: struct node_failures, of its predecessors */
	/* Set by the API; NULL: its volumes are not copied. Only migrations read a stored one. */
	struct volume_copy *copy;
	uint64_t level;		/* internal: what its node must have (model/level.h); 0: any */
	/* internal: the swarm's default when the task was created, if its spec has no driver */
	const struct driver_config *log_driver;
	int awaits_check;	/* internal: it starts only after TRANSFER_CHECK (transfer.h) */
	const struct desired_container *wish;	/* NULL: no user has stopped or started its slot */
	/* Internal: its node was down, and it may yet be replaced elsewhere. The node leaves its
	 * container alone, and starts it only with may_restart_alone. */
	int is_lost;
	/* Internal: the managers cannot replace it elsewhere by themselves. While no manager
	 * answers, its node restarts it in place, by its policy. */
	int may_restart_alone;
	uint64_t attempts_used;	/* internal: by its slot before it, if its policy has no window */
	/* Internal: it starts after other services. If its container has stopped with its host or
	 * engine, a node with a session reports ACTIVITY_HELD, and waits until this is 0. */
	int is_held;
	/* Internal, see manager/orchestrate/replace.h. Not NULL: the task is staged. It only
	 * prepares, while the task with this id runs on. */
	const char *replaces;
	/* A staged task cannot have its volumes, its owners or its addresses yet. Its container
	 * lacks them and never starts: a new task follows on its node. */
	int is_trial;
	int starts_first;	/* a staged task that will run beside the old one */
	int64_t leaves_at;	/* internal: Unix ns until which it may stay on its node; 0: any */
	/* Internal, with may_restart_alone: what it awaits there instead, while no manager answers.
	 * Each is a service's name, as in service.start_after, or "NAME:started". */
	struct strings dependencies;
	/* Internal, for tasks that run together (model/share.h): */
	struct strings owners;	/* ids of the tasks that it shares with; set with its node */
	int awaits_health;	/* it starts only when they are healthy */
	/* struct mount, each with its volume's name as the source: it does not mount these volumes
	 * itself, but must run where their data is */
	struct list group_volumes;
	/* Internal, for a project's tasks (model/affinity_label.h). Older tasks have neither. */
	const char *needed_host;	/* id of the node that its service needs, or NULL */
	int follows_home;	/* it needs no host, and the managers have placed it by that rule */
	int is_sealed;		/* internal: of a sealed drill (worker/network/seal_rules.h) */
	int was_healthy;	/* internal: the same version was, on the host that it moves from */
	int retention;		/* internal: enum task_retention */
	struct list shares;	/* struct share: set by the worker, not encoded */
};

extern const struct table task_table, task_status_table, volume_copy_table;
extern const char *const task_state_names[];

/* Returns 1 for a task that only keeps a user's container in a network of the swarm. Its node runs
 * that container, whose name is service_name. It has no service: service_id is its own id. */
int task_is_attachment(const struct task *t);
/* Returns 1 if the task should run: nothing has ordered it to stop, it is neither lost nor
 * staged, and it is not a job's task that has completed. */
int task_is_active(const struct task *t);
/* Returns 1 if a staged task has got all that it can have while its predecessor runs. */
int task_is_prepared(const struct task *t);
/* Returns the desired state that users see: SHUTDOWN for a lost task, as in Docker. */
int task_shown_desire(const struct task *t);
/* Returns 1 if the task belongs to the last run of its job, or to a service that is no job. */
int task_is_of_run(const struct service *s, const struct task *t);
/* Returns 1 if the observed state is beyond RUNNING: the container does not run. */
int task_is_dead(const struct task *t);
/* Returns 1 if the task ended without an order to stop, and not with its host or engine. A
 * container that is kept counts, too (in_place_has_ended). */
int task_ended_by_itself(const struct task *t);
/* Returns 1 if the service's tasks get no successor after an exit with 0: it is a job, or a one-off
 * service, whose restart condition is "none" or "on-failure". */
int task_may_succeed(const struct service *s);
/* Returns 1 if the task of a job or of a one-off service has exited with 0. */
int task_has_succeeded(const struct task *t);
/* Returns 1 if the task ended by itself, and has not succeeded. */
int task_ended_badly(const struct task *t);
/* Returns 1 if the task is assigned to a node and has not ended. */
int task_occupies_node(const struct task *t);
/* Returns the log driver of the task's container; NULL: the engine's default. */
const struct driver_config *task_log_driver(const struct task *t);
/* Returns the options of the task's interface in a network; they are the spec's. */
struct labels task_driver_opts(const struct task *t, const char *network_id);
/* Returns what the task reserves; never NULL. */
const struct resource_limits *task_reservations(const struct task *t);
/* Returns 1 if the task's program has started, healthy or not, and was not told to stop. */
int task_has_begun(const struct task *t);
/* Returns the id that `image push` has fixed for the task's image, or that image if it is a full
 * id; else NULL. */
const char *task_image_id(const struct task *t);
/* The same for a spec, which may be NULL. */
const char *task_image_id_of(const struct container_spec *c);
/* Returns "web.1.<id>", or "web.<node id>.<id>" in a global service; in the arena. */
const char *task_name(struct arena *a, const struct task *t);
#endif
