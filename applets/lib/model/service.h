/* service.h - services and their parts, as in Docker's API. Pure.
 *
 * Field names and JSON keys follow the Engine API v1.41 (definitions TaskSpec, ServiceSpec,
 * Service). Durations are nanoseconds, CPUs are 10^-9, memory is bytes. 0 means absent where the
 * API says "omitempty"; pointers are NULL when absent.
 */
#ifndef SB_MODEL_SERVICE_H
#define SB_MODEL_SERVICE_H
#include "applets/lib/model/table.h"

/* The first member of every object. */
struct meta {
	const char *id;
	uint64_t version;	/* log index of the last change */
	int64_t created_at;
	int64_t updated_at;
};

enum protocol { PROTOCOL_TCP, PROTOCOL_UDP, PROTOCOL_SCTP };
enum publish_mode { PUBLISH_INGRESS, PUBLISH_HOST };
enum endpoint_mode { ENDPOINT_VIP, ENDPOINT_DNSRR };

struct port_config {
	const char *name;
	int protocol;		/* enum protocol */
	uint64_t target_port;
	uint64_t published_port;	/* 0: swarmbox chooses a port */
	int publish_mode;	/* enum publish_mode */
	const char *host_ip;	/* the only address at which the port is open; NULL: all */
	int host_family;	/* enum ip_only: without host_ip, it may be open in one family */
	struct slice extra;
};

struct endpoint_spec {
	int mode;		/* enum endpoint_mode */
	struct list ports;	/* struct port_config */
	struct slice extra;
};

struct health_config {
	/* {"NONE"}, {"CMD", ...}, {"CMD-SHELL", text}; empty: the image's own check */
	struct strings test;
	int64_t interval, timeout, start_period, start_interval;
	int64_t retries;
	struct slice extra;
};

/* An object whose presence matters, but not its members. */
struct unread {
	struct slice extra;
};

struct driver_config {
	const char *name;
	struct labels options;
};

struct bind_options {
	const char *propagation;
	int non_recursive, create_mountpoint, read_only_non_recursive, read_only_force_recursive;
};

struct volume_options {
	int no_copy;
	struct labels labels;
	const char *subpath;
	struct driver_config *driver;
};

struct tmpfs_options {
	int64_t size_bytes;
	uint64_t mode;
	struct list options;	/* struct strings: a name, and perhaps a value */
};

struct image_options {
	const char *subpath;
};

/* Each MEMBER_text in this header is the member's JSON as it was received (FIELD_KEPT). The engine
 * gets the texts of a mount's options, so it also gets the members that we do not know. */
struct mount {
	const char *type;	/* bind, volume, tmpfs */
	const char *source;
	const char *target;
	int read_only;
	struct slice bind_options_text;
	const struct bind_options *bind_options;
	struct slice volume_options_text;
	const struct volume_options *volume_options;
	struct slice tmpfs_options_text;
	const struct tmpfs_options *tmpfs_options;
	const struct image_options *image_options;	/* the API refuses such mounts */
	struct slice extra;
};

struct credential_spec {	/* for Windows */
	const char *config, *file, *registry;
};

struct selinux_context {
	int disable;
	const char *user, *role, *type, *level;
};

struct confinement {
	const char *mode;	/* "unconfined" ends seccomp, "disabled" AppArmor */
	const char *profile;	/* of seccomp in the mode "custom": base64 of JSON */
};

struct privileges {
	struct credential_spec *credential_spec;
	struct selinux_context *selinux;
	struct confinement *seccomp, *apparmor;
	int no_new_privileges;
};

struct ulimit {
	const char *name;
	int64_t hard, soft;
};

struct dns_config {
	struct strings nameservers, search, options;
};

/* A secret or config as a file in a task's containers. */
struct payload_file {
	const char *name;	/* path; a relative one is below /run/secrets for secrets, below /
				 * for configs */
	const char *uid, *gid;	/* decimal numbers */
	uint64_t mode;		/* permission bits */
};

/* A task's reference to a secret or config (model/payload.h). */
struct payload_reference {
	struct payload_file *file;
	struct slice runtime;	/* a config for the engine itself (a credential spec): the API
				 * refuses it */
	const char *id, *name;
};

struct container_spec {
	const char *image;
	const struct parsed_settings *parsed;	/* private to model/settings.h; may be NULL */
	struct labels labels;
	struct strings command;	/* replaces the image's entrypoint */
	struct strings args;	/* replaces the image's command */
	const char *hostname;
	struct strings env;	/* "KEY=value" */
	const char *dir;
	const char *user;
	struct strings groups;
	struct slice privileges_text;
	const struct privileges *privileges;
	int *init;
	const char *stop_signal;
	int tty;
	int open_stdin;
	int read_only;
	struct list mounts;	/* struct mount */
	int64_t *stop_grace_period;	/* default STOP_GRACE_DEFAULT */
	struct health_config *healthcheck;
	struct strings hosts;	/* "IP name alias ..." */
	struct dns_config *dns_config;
	struct list secrets, configs;	/* struct payload_reference */
	const char *isolation;
	struct labels sysctls;
	struct strings capability_add, capability_drop;
	struct list ulimits;	/* struct ulimit */
	int64_t oom_score_adj;
	struct slice extra;
};
#define STOP_GRACE_DEFAULT (10 * INT64_C(1000000000))

struct discrete_resource {
	const char *kind;
	int64_t value;
};

struct named_resource {
	const char *kind, *value;
};

/* What a node's owner counts, such as GPUs: so many of a kind, or one with a name. One is set. */
struct generic_resource {
	struct discrete_resource *discrete;
	struct named_resource *named;
};

struct resource_limits {	/* Limits and Reservations */
	int64_t nano_cpus;
	int64_t memory_bytes;
	int64_t pids;
	struct list generic_resources;	/* struct generic_resource; of Reservations */
	struct slice extra;
};

struct resources {
	struct resource_limits *limits, *reservations;
	int64_t *swap_bytes;	/* beyond the memory limit, which it needs; -1: unlimited */
	int64_t *swappiness;	/* 0 to SWAPPINESS_MAX; -1: the host's */
};

enum { SWAPPINESS_MAX = 100 };

enum restart_condition { RESTART_ANY, RESTART_ON_FAILURE, RESTART_NONE };

struct restart_policy {
	int condition;		/* enum restart_condition */
	int64_t *delay;		/* default RESTART_DELAY_DEFAULT */
	uint64_t max_attempts;	/* 0: unlimited */
	int64_t *window;	/* NULL or 0: unlimited */
};
#define RESTART_DELAY_DEFAULT (5 * INT64_C(1000000000))

struct platform {
	const char *architecture, *os;
};

struct preference {
	struct spread_over {
		const char *label;	/* "node.labels.rack" */
	} spread;
};

struct placement {
	struct strings constraints;
	struct slice preferences_text;
	struct list preferences;	/* struct preference */
	uint64_t max_replicas;
	struct list platforms;	/* struct platform */
	struct slice extra;
};

struct network_target {
	const char *target;	/* id or name; an id once stored */
	struct strings aliases;
	struct labels driver_opts;
	const char *address;	/* IPv4, that a user wants for a container; NULL: any */
};

struct task_spec {
	struct container_spec *container_spec;
	struct resources *resources;
	struct restart_policy *restart_policy;
	struct placement *placement;
	struct list networks;	/* struct network_target */
	struct driver_config *log_driver;
	uint64_t force_update;
	const char *runtime;	/* "container", or RUNTIME_ATTACHMENT */
	const struct unread *plugin_spec, *attachment_spec;	/* the API refuses them */
	struct slice extra;
};

#define RUNTIME_ATTACHMENT "attachment"

enum { REPLICAS_MAX = 10000 };	/* of a service: ten times those of Docker's tested clusters */

struct replicated_mode {
	uint64_t *replicas;	/* never NULL once stored */
};

struct global_mode {
	char none;
};

struct job_mode {
	uint64_t *max_concurrent, *total_completions;	/* never NULL once stored */
};

struct service_mode {	/* once stored, exactly one of the modes is set */
	struct replicated_mode *replicated;
	struct global_mode *global;
	struct job_mode *replicated_job;
	struct global_mode *global_job;
	struct slice extra;	/* newer modes: the API refuses them */
};

enum failure_action { FAILURE_PAUSE, FAILURE_CONTINUE, FAILURE_ROLLBACK };
enum update_order { ORDER_STOP_FIRST, ORDER_START_FIRST };

struct update_config {
	uint64_t parallelism;	/* 0: all at once; written even when 0 */
	int64_t delay;
	int failure_action;	/* enum failure_action */
	int64_t monitor;	/* 0 = UPDATE_MONITOR_DEFAULT */
	int64_t max_failure_ratio;	/* 10^-9 */
	int order;		/* enum update_order */
	struct slice extra;
};
#define UPDATE_MONITOR_DEFAULT (5 * INT64_C(1000000000))

struct service_spec {
	const char *name;
	const struct parsed_settings *parsed;	/* private to model/settings.h; may be NULL */
	struct labels labels;
	struct task_spec task_template;
	struct service_mode mode;
	struct update_config *update_config, *rollback_config;
	struct list networks;	/* struct network_target; deprecated: copied to task_template when
				 * stored */
	struct endpoint_spec *endpoint_spec;
	/* internal: the routes of Traefik's routers, as a migration has found them. They count
	 * until the service gets has_traefik_routes. */
	struct strings stored_routers;
	struct slice extra;
};

struct virtual_ip {
	const char *network_id;
	const char *addr;	/* "10.0.1.2/24" */
};

struct endpoint {
	struct endpoint_spec spec;
	struct list ports;	/* struct port_config; every published port is chosen */
	struct list virtual_ips;	/* struct virtual_ip: one for each network, in mode VIP */
};

enum update_state {
	UPDATE_NONE, UPDATE_UPDATING, UPDATE_PAUSED, UPDATE_COMPLETED, UPDATE_ROLLBACK_STARTED,
	UPDATE_ROLLBACK_PAUSED, UPDATE_ROLLBACK_COMPLETED,
};

extern const char *const update_state_names[];

/* Docker's message for UPDATE_UPDATING. Any other message of that state says what it waits for. */
#define UPDATE_USUAL_MESSAGE "update in progress"

enum { EVENT_TIMES_LEVEL = 8 };	/* has paused_at, changed_at and a node's down_at */

struct update_status {
	int state;		/* enum update_state */
	int64_t started_at, completed_at;
	const char *message;
	/* Of an update that has paused or was rolled back before any failed task had taken the
	 * place of an old one: why the new task could not be prepared. Else NULL. */
	const char *unprepared;
	int64_t paused_at;	/* internal: Unix ns; 0 unless it is paused */
};

/* A volume with this template in its name belongs to one slot. */
#define SLOT_TEMPLATE ".Task.Slot"

struct job_status {
	uint64_t iteration;	/* number of the current run; each update begins the next */
	int64_t last_execution;	/* Unix ns when it began */
};

struct service {
	struct meta meta;
	struct service_spec spec;
	struct service_spec *previous_spec;
	struct endpoint endpoint;
	struct update_status *update_status;
	uint64_t spec_version;	/* internal: log index of the last change of spec; 0 in a proposal
				 * stands for that proposal's own index */
	int64_t changed_at;	/* internal: see service_changed_at */
	/* internal: the last version that has run (applets/manager/state/retained_specs.h) */
	int is_good;		/* it is the spec */
	uint64_t good_version;	/* or else its spec_version; 0: none is known */
	struct service_spec *good_spec;	/* NULL: it is the previous spec */
	/* internal: the version that takes its place if it keeps failing; NULL: none */
	struct service_spec *reserve_spec;
	uint64_t reserve_version;
	int is_reserve_stable;	/* it has passed its trial, so only such a version replaces it */
	/* internal: routes' ports that the former version has refused, as "80,8080" or "none".
	 * NULL: it has no routes, or no deploy has noted them, which excuses all ports. */
	const char *excused_ports;
	/* not in Docker's API: names of services that must be healthy before this service starts;
	 * "NAME:completed": whose task must have ended with status 0 */
	struct strings start_after;
	struct strings start_only;	/* those among them that need only have started */
	/* internal: credentials for the image's registry, as in the header X-Registry-Auth; only
	 * nodes with a task of the service get them */
	const char *registry_auth;
	struct job_status *job_status;	/* of a job, else NULL */
	/* Unix ns when a user asked to spread the tasks evenly; 0: that has ended */
	int64_t rebalancing_since;
	const struct desired_container *wish;	/* the last for all tasks (in_place.h), or NULL */
	/* A stop for the replicas that the last update has added, from that slot on; or NULL. */
	const struct desired_container *added_wish;
	uint64_t added_from;
	/* Only migrations read these two: for slots 1, 2, ... that scaling has removed, the id of
	 * the node with their volume, or "" */
	struct strings homes;
	struct list copies;	/* their struct volume_copy; generation 0: none */
	/* internal: task.needed_host of its last task, after scaling to 0; or NULL */
	const char *needed_host;
	/* internal: id of a pushed image -> digest of its configuration, where the two differ */
	struct labels image_configs;
	/* internal: a deploy has found Traefik's labels, so lb reads all of them
	 * (lib/routes/labelled.h) */
	int has_traefik_routes;
	/* internal: a deploy has joined all its labels to one set of routes
	 * (lib/routes/label_join.h) */
	int has_joined_labels;
	/* internal: forward-auth asks no stranger (applets/manager/state/auth_server.h) */
	int has_near_auth;
	/* internal: 0.4 or later has deployed it with Traefik's labels (lib/routes/traefik/
	 * labels.h); up to 0.8 also with port 80 (applets/manager/migrate/from_level_6.c) */
	int has_new_nodes;
	/* internal: since when it has its routes' hosts (applets/manager/state/claims.h) */
	uint64_t claim_turn;
	struct labels claims;
	/* internal: deployed with copies, so its peers may open their cluster port */
	int may_reverse_copies;
	/* internal: a deploy has put it under the limits of its internal networks and of the
	 * hosts' firewalls (applets/manager/pass/confinement.h) */
	int is_confined;
	/* internal: likewise for its IPv6 clients, where the engine does not forward them itself */
	int obeys_ipv6_firewall;
	/* internal: a deploy has let its routes inherit from other services' routes, and the value
	 * "off" drop that (lib/routes/inheritance.h) */
	int inherits_guards;
	/* internal: a deploy has put it under the rule that a backup has each writable mount, or
	 * fails (applets/manager/backups/coverage.h) */
	int needs_whole_backup;
	/* internal, only in a transaction: the stored spec becomes the previous spec, so the log
	 * entry does not contain it again */
	int replaces_spec;
};

/* Returns when the service's settings last changed, in Unix ns. A restart, a job's run and the
 * progress of an update change only meta.updated_at. */
int64_t service_changed_at(const struct service *s);

extern const struct table service_table, service_spec_table, task_spec_table,
	container_spec_table, endpoint_spec_table, port_config_table, update_config_table,
	mount_table, health_config_table, resources_table, restart_policy_table,
	update_status_table, generic_resource_table, service_mode_table;
extern const struct table meta_table;
extern const struct table bind_options_table, volume_options_table, tmpfs_options_table;
#endif
