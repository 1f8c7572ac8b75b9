/* node.h - nodes, the cluster and networks. Pure. */
#ifndef SB_MODEL_NODE_H
#define SB_MODEL_NODE_H
#include "applets/lib/model/service.h"

enum node_role { ROLE_WORKER, ROLE_MANAGER };
enum node_availability { AVAILABILITY_ACTIVE, AVAILABILITY_PAUSE, AVAILABILITY_DRAIN };
enum node_state {
	NODE_UNKNOWN,		/* the node has not reported yet */
	NODE_DOWN,		/* the node or its engine has been silent for too long: its tasks
				 * are replaced elsewhere */
	NODE_READY,
	NODE_DISCONNECTED,	/* its engine does not answer: the node keeps its tasks but gets no
				 * new ones */
};

/* The values of these enums in JSON. */
extern const char *const role_names[], *const availability_names[], *const node_state_names[];

struct node_spec {
	const char *name;
	struct labels labels;
	int role;		/* enum node_role */
	int availability;	/* enum node_availability */
	struct slice extra;
};

struct engine_plugin {
	const char *type, *name;	/* "Volume", "local" */
};

struct engine_description {
	const char *engine_version;
	struct labels labels;
	struct slice plugins_text;	/* as received (FIELD_KEPT) */
	struct list plugins;		/* struct engine_plugin */
};

struct node_resources {
	int64_t nano_cpus, memory_bytes;
	struct list generic_resources;	/* struct generic_resource */
};

/* The authority of a node's certificate. The two issuer fields are base64 of DER, as in Docker's
 * API. */
struct tls_info {
	const char *trust_root;			/* PEM of the roots that the node trusts */
	const char *cert_issuer_subject;
	const char *cert_issuer_public_key;	/* SubjectPublicKeyInfo */
};

enum { ANY_DOCKER = 17 };	/* only Podman has lower versions */
/* Returns 1 if the engine has a major version below `docker`. Podman's count as lower. */
int engine_is_older(const struct engine_description *engine, uint64_t docker);

struct node_description {
	const char *hostname;
	struct platform platform;
	struct node_resources resources;
	struct engine_description engine;
	struct tls_info tls_info;
	const char *swarmbox_version;	/* NULL: from before `swarmbox upgrade` */
	struct strings routes;	/* private subnets to which the host has routes */
	struct strings interfaces;	/* the host's, which may be parents (model/interface.h) */
	struct labels networks;	/* the engine's local networks: name -> driver */
	const char *second_address;	/* in the other family, on the same interface */
	const char *tunnel_key;	/* internal: for encrypted networks (`key` in net/netmap.h) */
	/* Why the host cannot encrypt, as "CAUSE: REMEDY" without a full stop; it follows "node
	 * NAME cannot encrypt, as ". NULL: it can, or its level is 6. */
	const char *encryption_obstacle;
	uint64_t transfer_port;	/* internal: its cluster port; 0: its version has no transfers */
	uint64_t level;		/* of its binary, see node_level */
	int is_stopped;		/* the daemon was stopped; the containers and networks go on */
	int has_unfit_disk;	/* it is full, or takes no writes: new tasks avoid the node */
	int spares_firewall;	/* the operator keeps the engine out of iptables or ip6tables */
	int lacks_rules;	/* its kernel translates no virtual IPs, in one family or both */
	int is_on_trial;	/* that binary may still be replaced by the previous one */
	int has_openssl;	/* that binary is the build with OpenSSL */
	uint64_t installed_level;	/* of the installed binary, if lower; else 0 */
	int64_t cert_ends_s;	/* Unix time at which its certificate expires; 0: not known */
	struct strings contacts;	/* of a worker: the managers' addresses that it has saved */
	struct strings unit_lacks;	/* capabilities that the service's unit withholds */
	struct strings devices;	/* of the host, see model/devices.h */
	struct strings runtimes, engine_devices;	/* and CDI names that the engine lists */
	struct slice extra;
};

struct node_status {
	int state;		/* enum node_state */
	const char *message;
	const char *addr;
};

struct manager_status {
	int leader;
	const char *reachability;	/* "reachable" */
	const char *addr;		/* host:port */
};

struct node {
	struct meta meta;
	struct node_spec spec;
	struct node_description description;
	struct node_status status;
	struct manager_status *manager_status;
	const char *join_key;	/* internal: the public key of its join request, in base64 */
	/* internal: the era in which the swarm has learned which volumes it holds; 0: never. An era
	 * ends when the managers return to a backup, or continue without their majority.
	 * See also ERA_UNLISTED (applets/manager/mounts/holder.h). */
	uint64_t counted_era;
	/* Internal: during this drain, services that need the host may leave
	 * (model/affinity_label.h). */
	int lifts_needs;
	int64_t down_at;	/* internal: Unix ns when it was declared down; else 0 */
};

struct orchestration_config {
	int64_t task_history_retention_limit;	/* default 5 */
};

/* Only stored and returned: swarmbox decides itself when it compacts its log (manager.h). */
struct raft_settings {
	uint64_t snapshot_interval;		/* default 10000 */
	uint64_t *keep_old_snapshots;		/* default 0 */
	uint64_t log_entries_for_slow_followers;	/* default 500 */
	int64_t election_tick, heartbeat_tick;	/* default 10, 1 */
};
/* Docker's defaults. Valid until the end of the block. */
#define RAFT_SETTINGS_DEFAULT { 10000, &(uint64_t){ 0 }, 500, 10, 1 }

enum {
	HEARTBEAT_USUAL_MS = 5000,	/* as Docker's */
	HEARTBEAT_MAX_MS = 3600 * 1000,	/* routers forget a connection that is idle for longer */
};

struct dispatcher_config {
	int64_t heartbeat_period;	/* ns; default 5 s */
};

struct ca_config {
	int64_t node_cert_expiry;	/* ns; default 2160 h */
	uint64_t force_rotate;		/* each increase replaces the root */
	const char *signing_cert, *signing_key;	/* the API refuses these, and the next */
	struct list external;		/* struct unread */
	struct slice extra;
};

struct encryption_config {
	int auto_lock_managers;
};

/* Only stored and returned. */
struct task_defaults {
	struct driver_config *log_driver;
};

struct cluster_spec {
	const char *name;	/* "default" */
	const struct parsed_settings *parsed;	/* private to model/settings.h; may be NULL */
	struct labels labels;
	struct orchestration_config orchestration;
	struct raft_settings raft;
	struct dispatcher_config dispatcher;
	struct ca_config ca;
	struct slice task_defaults_text;	/* as received (FIELD_KEPT) */
	const struct task_defaults *task_defaults;
	struct encryption_config encryption;
	struct slice extra;
};

/* A change of the root certificate. The new root issues certificates at once, and nodes trust it
 * beside the old root, which has signed it, until every node has a certificate from the new one
 * (the manager's authority.h). All three are PEM. */
struct root_rotation {
	const char *next_cert, *next_key;
	const char *cross_signed;	/* the new root's name and key, signed by the old root */
};

/* An image of a destroyed project (applets/manager/transfers/doomed_images.h). */
struct doomed_image {
	const char *project, *id;
	/* A manager, and a name that its engine must remove if that still means this image. Both
	 * NULL: each node removes the swarm's own tags of the image. */
	const char *node_id, *name;
};

struct cluster {
	struct meta meta;
	struct cluster_spec spec;
	struct strings default_addr_pool;	/* {"10.0.0.0/8"} */
	uint64_t subnet_size;			/* 24 */
	uint64_t data_path_port;		/* of VXLAN; 0: 4789 */
	/* Internal: the swarm's certificate authority in PEM, and the join tokens. */
	const char *root_cert, *root_key;
	struct root_rotation *rotation;	/* NULL: the root is not being replaced */
	const char *worker_token, *manager_token;
	const char *unlock_key;		/* internal: SWMKEY-1-...; NULL: autolock is off */
	struct list logins;		/* internal: struct web_login (model/web.h) */
	struct list doomed_images;	/* internal: struct doomed_image */
	struct labels homes;		/* only migrations read it: "NAME.SLOT" of removed services
					 * -> id of the node with the newest data */
	uint64_t level;			/* see state_level; 0: LEVEL_FIRST */
	int is_sealed;			/* it is a drill: see manager/backups/drill_seal.h */
};

/* What a client sends to create a swarm (POST /swarm/init) or to join one (POST /swarm/join). */
struct swarm_entry {
	const char *listen_addr, *advertise_addr, *data_path_addr;
	const char *availability;	/* NULL: active */
	struct strings remote_addrs;	/* join: managers */
	const char *join_token;		/* join */
	uint64_t data_path_port;	/* init, as all below; 0: 4789 */
	struct strings default_addr_pool;
	uint64_t subnet_size;		/* 0: 24 */
	int force_new_cluster, auto_lock_managers;
	struct cluster_spec spec;	/* docker's defaults replace what is zero */
};

struct ipam_config {
	const char *subnet, *ip_range, *gateway;
	struct labels auxiliary_addresses;
};

struct ipam {
	const char *driver;
	struct labels options;
	struct list config;	/* struct ipam_config */
};

/* A network as a client creates it; stored in the same form. */
struct network_spec {
	const char *name;
	const char *driver;	/* "overlay", "macvlan" or "ipvlan" */
	struct labels labels, options;
	int internal, attachable, ingress, enable_ipv6;
	struct ipam ipam;	/* once stored: one subnet with its gateway; if enable_ipv6 is set,
				 * also one of IPv6 (base/ip.h) */
	/* Only in a request. */
	const char *scope;
	int *enable_ipv4;
	int config_only;
	struct config_from {
		const char *network;
	} config_from;
	struct slice extra;
};

struct network {
	struct meta meta;
	struct network_spec spec;
	int pending_delete;	/* internal: a user removed the network; it is deleted once no task
				 * uses it */
	int is_made_for_tunnel;	/* internal: the swarm encrypted then (model/encryption.h) */
};

/* Returns 1 if the operator keeps the swarm's level from rising. */
int cluster_holds_level(const struct cluster_spec *spec);
/* Returns the version of the node's binary, to show it; "" until the node has reported. */
const char *node_version(const struct node *n);
/* Returns 1 if the node keeps its assignments on its disk. Its own label overrides the swarm's. */
int node_is_autonomous(const struct node *n, const struct cluster_spec *swarm);
/* Returns 1 if the node starts its tasks without a leader after a boot. So does an autonomous node,
 * and by default a manager that needs others for a quorum: its disk has all secrets anyway. */
int node_stores_assignments(const struct node *n, const struct cluster_spec *swarm,
			    uint32_t manager_count);
/* Returns the level of the node's binary (model/level.h). */
uint32_t node_level(const struct node *n);

#define NETWORK_BINDING_OPTION "com.docker.network.bridge.host_binding_ipv4"
#define NETWORK_MTU_OPTION "com.docker.network.driver.mtu"
enum { NETWORK_MTU_MIN = 576, NETWORK_MTU_MAX = 65000 };
/* Returns the value of that option: the MTU of the path between the nodes, as in Docker. 0: not
 * set, or out of range. */
uint16_t network_mtu(const struct network_spec *spec);

/* Returns 1 if name is a network that every engine has (bridge, host, none). The swarm gives a
 * service in it neither addresses nor aliases there. */
int network_is_engines(const char *name);

/* Parses "active", "pause" or "drain" into an enum node_availability. 0 or ERR_INVALID. */
int availability_parse(struct slice text, int *availability);

extern const struct table node_table, node_spec_table, node_description_table, cluster_table,
	cluster_spec_table, swarm_entry_table, network_table, network_spec_table, tls_info_table,
	ipam_table;
#endif
