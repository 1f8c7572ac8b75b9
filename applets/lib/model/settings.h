/* settings.h - the labels "swarmbox.*" that users write: one table, and their values. Pure.
 *
 * Docker's clients have no fields for what swarmbox adds, so these settings are stored as labels.
 * Code reads them from a `struct settings`, never by name. The name macros are for code that writes
 * or shows a label. The settings of lb's routes have their own table (lib/routes/route.h).
 *
 * Reading never fails: an earlier release may have stored any text, and the object must keep
 * working.
 */
#ifndef SB_MODEL_SETTINGS_H
#define SB_MODEL_SETTINGS_H
#include "base/timefmt.h"
#include "applets/lib/model/schedule.h"
#include "applets/lib/model/table.h"

#define ALERT_AFTER_LABEL      "swarmbox.alert-after"
#define AUTONOMOUS_LABEL       "swarmbox.autonomous"
#define AUTOSCALE_LABEL	       "swarmbox.autoscale"
#define BACKUP_LABEL	       "swarmbox.backup"
#define BACKUP_DUMP_LABEL      "swarmbox.backup.dump"
#define BACKUP_DUMP_ONLY_LABEL "swarmbox.backup.dump-only"
#define BACKUP_EXCLUDE_LABEL   "swarmbox.backup.exclude"
#define BACKUP_INCLUDE_LABEL   "swarmbox.backup.include"
#define BACKUP_LIVE_LABEL      "swarmbox.backup.live"
#define BACKUP_LOAD_LABEL      "swarmbox.backup.load"
#define CATALOG_PORT_LABEL     "swarmbox.catalog.port"
#define COPY_LABEL	       "swarmbox.copy"
#define COPY_EXCLUDE_LABEL     "swarmbox.copy.exclude"
#define COPY_FENCE_LABEL       "swarmbox.copy.fence"
#define COPY_AGE_LABEL	       "swarmbox.copy.max-age"
#define COPY_WAIT_LABEL	       "swarmbox.copy.wait"
#define DEADLINE_LABEL	       "swarmbox.update.deadline"
#define PROBE_LABEL	       "swarmbox.probes"
#define REBALANCE_LABEL	       "swarmbox.rebalance"
#define ROUTES_SHARE_LABEL     "swarmbox.routes.share"
#define SCHEDULE_LABEL	       "swarmbox.schedule"
#define SCHEDULE_MANUAL_LABEL  "swarmbox.schedule.manual"
#define SCHEDULE_MISSED_LABEL  "swarmbox.schedule.missed"
#define SCHEDULE_OVERLAP_LABEL "swarmbox.schedule.overlap"
#define SCHEDULE_ZONE_LABEL    "swarmbox.schedule.zone"
#define VOLUME_WAIT_LABEL      "swarmbox.volume.wait"
#define TOGETHER_LABEL	       "swarmbox.volume.together"
#define KEEP_LABEL	       "swarmbox.volume.keep"
#define FOLDERS_LABEL	       "swarmbox.folders"
#define NEEDS_LABEL	       "swarmbox.needs"
#define ORIGIN_LABEL	       "swarmbox.origin"
#define SOURCES_LABEL	       "swarmbox.sources"
#define ONE_OFF_REMOVE_LABEL   "swarmbox.one-off.remove"
#define ONE_OFF_LABEL	       "swarmbox.one-off"
#define FILES_LABEL	       "swarmbox.files"
#define PUSHED_LABEL	       "swarmbox.image"
#define RESTART_LABEL	       "swarmbox.restart"
#define RESTART_ALWAYS_LABEL   "swarmbox.restart.always"
#define RESTART_NEVER_LABEL    "swarmbox.restart.never"
#define RESTART_HEALTH_LABEL   "swarmbox.restart.unhealthy"
#define HOOKS_LABEL	       "swarmbox.hooks"
#define SOCKET_LABEL	       "swarmbox.socket"
#define SHARE_IPC_LABEL	       "swarmbox.share.ipc"
#define SHARE_NETWORK_LABEL    "swarmbox.share.network"
#define SHARE_PID_LABEL	       "swarmbox.share.pid"
#define SHARE_VOLUMES_LABEL    "swarmbox.share.volumes"
#define ADDRESS_LABEL	       "swarmbox.address"
#define HEARTBEAT_LABEL	       "swarmbox.heartbeat"
#define TLS_LABEL	       "swarmbox.tls"
#define ZONE_LABEL	       "swarmbox.zone"
#define ENCRYPTION_LABEL       "swarmbox.encryption"
#define ENCRYPTION_CHECK_LABEL "swarmbox.encryption.check"
#define EXCLUSIVE_HOSTS_LABEL  "swarmbox.exclusive-hosts"
#define IPV6_LABEL	       "swarmbox.ipv6"
#define LEVEL_HOLD_LABEL       "swarmbox.level.hold"
#define LIMIT_LOGS_LABEL       "swarmbox.limit-logs"
#define NOTIFY_LABEL	       "swarmbox.notify"
#define NOTIFY_FORMAT_LABEL    "swarmbox.notify-format"
#define OPEN_INGRESS_LABEL     "swarmbox.open-ingress"
#define FOLLOW_MANAGER_LABEL   "swarmbox.follow-manager"
#define PRUNE_IMAGES_LABEL     "swarmbox.prune-images"
#define ROUTABLE_LABEL	       "swarmbox.routable"
#define ROUTE_DEFAULTS_LABEL   "swarmbox.route-defaults"
#define SHORT_NAMES_LABEL      "swarmbox.short-names"
#define TRAEFIK_ACME_LABEL     "swarmbox.traefik-acme"
#define TRAEFIK_CERT_LABEL     "swarmbox.traefik-cert"
#define TRAEFIK_CONFIG_LABEL   "swarmbox.traefik-config"
#define TRAEFIK_LABELS_LABEL   "swarmbox.traefik-labels"
#define VOLUMES_LABEL	       "swarmbox.volumes"
#define WEB_LABEL	       "swarmbox.web"
#define WEB_ADDRESS_LABEL      "swarmbox.web.addr"
#define WEB_CERT_LABEL	       "swarmbox.web.cert"
#define WEB_NAME_LABEL	       "swarmbox.web.name"

/* Options of a service's attachment to a network. After the dot, the names are those of the fields
 * of `docker run --network`. */
#define GW_PRIORITY_OPTION "swarmbox.gw-priority"
#define IP_OPTION	   "swarmbox.ip"
#define IP6_OPTION	   "swarmbox.ip6"
#define LINK_LOCAL_OPTION  "swarmbox.link-local-ip"
#define LOCAL_OPTION	   "swarmbox.local"
#define MAC_OPTION	   "swarmbox.mac-address"

/* How long the swarm waits for a lost node by default: long enough for a reboot. */
#define HOME_WAIT_NS (120 * SECOND_NS)

enum metric { METRIC_CPU, METRIC_MEMORY, METRIC_REQUESTS, METRICS };
/* requests a second per task; small enough that no sum overflows */
enum { SCALE_TARGET_MAX = 1000000 };

/* "2-10:cpu=60,memory=80" */
struct scale_range {
	uint64_t min, max; /* replicas; 0 if the service does not autoscale */
	/* Per metric: percent of the task's limit, or requests a second per task; 0 if unused. */
	uint64_t target[METRICS];
};

enum backup_mode { BACKUP_CAPTURE, BACKUP_LIVE, BACKUP_OFF };
/* Undecided: the swarm is older than this setting, and does not encrypt. */
enum encryption { ENCRYPTION_UNDECIDED, ENCRYPTION_ON, ENCRYPTION_OFF };
enum notify_format {
	NOTIFY_AUTO,
	NOTIFY_JSON,
	NOTIFY_SLACK,
	NOTIFY_DISCORD,
	NOTIFY_TEAMS,
	NOTIFY_NTFY,
	NOTIFY_GOOGLE_CHAT,
	NOTIFY_GOTIFY,
	NOTIFY_TELEGRAM,
};
extern const char *const settings_notify_formats[];
enum short_names { SHORT_NAMES_INSIDE, SHORT_NAMES_FORWARD };
enum traefik_labels { TRAEFIK_LABELS_IGNORE, TRAEFIK_LABELS_FOLLOW };
enum volumes_mode { VOLUMES_WAIT, VOLUMES_LEAVE };
enum restart_way { RESTART_BY_NEW_TASK, RESTART_IN_PLACE };

/* The settings of one object, which settings_table describes. The strings are borrowed from the
 * object's labels. */
struct settings {
	/* of a service */
	int64_t alert_after_ns;
	struct scale_range autoscale;
	int64_t catalog_port; /* -1 if not set */
	int64_t copy_every_ns, copy_age_max_ns, copy_wait_ns;
	int is_fenced;
	const char *copy_exclude;
	int64_t deadline_ns; /* 0 if there is no deadline */
	int is_unprobed;
	int64_t moves_per_minute;
	struct schedule schedule;
	int forbids_manual_runs;
	int64_t volume_wait_ns; /* -1: no limit */
	const char *together_volumes; /* see persistent.h */
	const char *needs; /* see affinity_label.h */
	const char *origin; /* id of a node */
	const char *sources_text; /* see projected.h */
	int64_t one_off_remove_ns; /* -1: never */
	/* of a service, or of its container */
	int backup_mode; /* enum backup_mode */
	const char *backup_dump, *backup_load, *backup_exclude, *backup_include, *backup_live;
	int is_dump_only;
	const char *sharing_stacks;
	/* of a service's container */
	const char *sent_files; /* see projected.h */
	int keeps_data; /* see persistent.h, as for folders_text */
	const char *folders_text;
	int is_one_off;
	const char *pushed_image;
	int restart_way; /* enum restart_way */
	int restarts_always, restarts_never, restarts_unhealthy;
	int only_reads_api;
	const char *hooks; /* see hooks.h */
	const char *shared_network, *shared_pid, *shared_ipc, *shared_volumes; /* see share.h */
	/* of a service's interface; model/interface.h checks the texts */
	const char *ip, *ip6, *mac_address, *link_local_ips, *gw_priority;
	int is_local;
	/* of a node */
	const char *address;
	int has_tls_keys;
	int64_t heartbeat_ns; /* 0 to use the swarm's period */
	const char *zone;
	/* of a node, or of the swarm */
	int is_autonomous; /* see node_is_autonomous */
	/* of the swarm */
	int encryption; /* enum encryption; see encryption.h */
	int checks_both_paths;
	int is_ipv6_open;
	int holds_level;
	int limits_logs;
	const char *notify_url;
	int notify_format; /* enum notify_format */
	int is_ingress_open, is_routable;
	int prunes_images;
	int has_exclusive_hosts;
	const char *route_defaults;
	int follows_manager;
	int short_names; /* enum short_names */
	const char *traefik_acme, *traefik_cert, *traefik_configs;
	int traefik_labels; /* enum traefik_labels */
	int volumes_mode; /* enum volumes_mode */
	int has_web;
	const char *web_address, *web_cert, *web_name;
};

/* A spec's settings, kept beside its labels: see settings_parse_service. */
struct parsed_settings {
	struct labels labels; /* private, as is `values`: the labels that were parsed */
	struct settings values;
};

/* The kind of object that has a label. An empty label of the swarm counts as absent. */
enum setting_place {
	SETTING_OF_SERVICE = 1,
	SETTING_OF_CONTAINER = 2,
	SETTING_OF_NODE = 4,
	SETTING_OF_SWARM = 8,
	SETTING_OF_INTERFACE = 16, /* a network attachment of a service, in its DriverOpts */
};

/* The types of settings. Each comment begins with the type of the member in struct settings. */
enum setting_type {
	SETTING_BOOL, /* int: "true" or "false" */
	SETTING_CHOICE, /* int: an index into `choices` */
	SETTING_CHOICES, /* const char *: one of `choices`, or one for each schedule */
	SETTING_COUNT, /* int64_t */
	SETTING_DURATION, /* int64_t, in ns */
	SETTING_IP, /* const char *: a valid address */
	SETTING_SCALE, /* struct scale_range; `max` limits the replicas */
	SETTING_SCHEDULE, /* struct schedule, with the other labels of model/schedule.h */
	SETTING_TEXT, /* const char *, as are the next three */
	SETTING_HOST, /* a name of the DNS in lower case, of at most `max` bytes */
	SETTING_LISTEN, /* "IP:PORT" */
	SETTING_URL, /* of HTTP or HTTPS */
	SETTING_ROUTES, /* no member: the name is the prefix of the labels of lb's routes */
	SETTING_RUN, /* no member: the name is the prefix of the labels of model/run.h */
};

struct label_setting {
	const char *name;
	uint8_t places; /* enum setting_place, as bits */
	uint8_t level; /* the feature level that added the setting, or 0 if LEVEL_OLDEST has it */
	uint16_t offset; /* the member's offset in struct settings */
	enum setting_type type;
	int64_t usual; /* the default of a number */
	const char *usual_text; /* the default of a text; may be NULL */
	const char *initial; /* the value that `init` stores (initial_labels.h), or NULL */
	const char *caution; /* what that value may open or break in a running swarm, or NULL */
	int64_t min, max; /* a number's range; a max of 0 means no limit */
	const char *const *choices; /* the first is the default; ends with NULL */
	/* the level that added each choice; NULL or 0 for the setting's level */
	const uint8_t *choice_levels;
	const char *new_marks; /* a value with one of these characters needs level 8; or NULL */
	const char *needs; /* the label without which this one has no effect, or NULL */
	/* The API's error for a wrong value, in which "$" stands for the value. NULL if an earlier
	 * release accepted any value; then only settings_find_ignored reports a wrong one. */
	const char *refusal;
	const char *help;
};

/* Ends with name = NULL. */
extern const struct label_setting settings_table[];

struct service_spec;
struct container_spec;
struct node_spec;
struct cluster_spec;
struct cluster;
struct node;

/* These return an object's settings. A label that is absent or cannot be parsed has its default. An
 * invalid text, or a number below its minimum, is still used, although the API would refuse it. */
struct settings settings_of_service(const struct service_spec *spec);
struct settings settings_of_container(const struct container_spec *spec);
struct settings settings_of_interface(const struct labels *options);
struct settings settings_of_node(const struct node_spec *spec);
struct settings settings_of_swarm(const struct cluster_spec *spec);
/* These cache a spec's parsed settings in a, which must live as long as the labels.
 * settings_of_service and settings_of_container then only copy the cache, also for a shallow copy
 * of the spec with the same labels. settings_parse_service includes the service's container. Only
 * the managers' state calls these functions. */
void settings_parse_service(struct arena *a, struct service_spec *spec);
void settings_parse_container(struct arena *a, struct container_spec *spec); /* may be NULL */
void settings_parse_swarm(struct arena *a, struct cluster_spec *spec); /* for settings_of_swarm */
/* Returns the node's heartbeat, or else the swarm's: from HEARTBEAT_USUAL_MS to HEARTBEAT_MAX_MS of
 * model/node.h. Both may be NULL. */
uint32_t settings_heartbeat_ms(const struct cluster *cluster, const struct node *node);

/* Returns the row of settings_table for a label on one of these kinds of object (bits of enum
 * setting_place), or NULL. */
const struct label_setting *settings_find(const char *key, unsigned places);
/* Returns the feature level that a label with this value needs, or 0 if LEVEL_OLDEST is enough. */
uint8_t settings_level(const struct label_setting *s, const char *value);
/* Returns true if the text is that word, in any case and with at most two wrong letters. */
bool settings_resembles(struct slice typed, const char *word);

/* Checks labels for the API. Returns 0, or ERR_INVALID with msg for a wrong value, and for an
 * unknown label of a service. stored: the labels that are being replaced, or NULL; a label that is
 * already stored is not refused. */
[[nodiscard]] int settings_check(const struct labels *labels, enum setting_place place,
				 const struct labels *stored, struct errmsg *msg);
/* Returns 1, with msg, if a label "swarmbox.*" is unknown for this kind of object or has a wrong
 * value. */
int settings_find_ignored(const struct labels *labels, enum setting_place place,
			  struct errmsg *msg);
#endif
