/* Implements settings.h. Reading allocates nothing, and skips other labels at their first
 * letters. */
#include "applets/lib/model/settings.h"
#include <stddef.h>
#include <string.h>
#include "base/typos.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/in_place.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/service.h"
#include "applets/lib/model/web.h"

#define OWN_PREFIX "swarmbox."

enum {
	PERCENT_MAX = 1000, /* ten CPUs, for a task without a limit */
	TYPED_MAX = 64, /* bytes of a wrong name or value in a message */
};

const char *const settings_notify_formats[] = {
	"auto", "json",	       "slack",	 "discord",  "teams",
	"ntfy", "google-chat", "gotify", "telegram", NULL,
};
static const char *const backup_names[] = { "capture", "live", "off", NULL };
static const char *const encryption_names[] = { "undecided", "true", "false", NULL };
static const char *const probes_names[] = { "on", "off", NULL };
static const char *const manual_names[] = { "true", "false", NULL };
static const uint8_t overlap_levels[] = { [OVERLAP_QUEUE] = 8 };
static const char *const restart_names[] = { "new-task", "in-place", NULL };
static const char *const socket_names[] = { "full", "read-only", NULL };
static const char *const short_names_names[] = { "inside", "forward", NULL };
static const char *const traefik_labels_names[] = { "ignore", "follow", NULL };
static const char *const volumes_names[] = { "wait", "leave", NULL };
static const char *const metric_names[] = { "cpu", "memory", "requests" };

#define SETTING(label, place, type_, member) \
	.name = (label), .places = SETTING_OF_##place, .type = SETTING_##type_, \
	.offset = offsetof(struct settings, member)
#define SETTING_OF_EITHER (SETTING_OF_SERVICE | SETTING_OF_CONTAINER)
#define SETTING_OF_NODES  (SETTING_OF_NODE | SETTING_OF_SWARM)
#define ROUTES(prefix)	  .name = (prefix), .places = SETTING_OF_EITHER, .type = SETTING_ROUTES

const struct label_setting settings_table[] = {
	{ SETTING(ALERT_AFTER_LABEL, SERVICE, DURATION, alert_after_ns), .usual = 120 * SECOND_NS,
	  .refusal = ALERT_AFTER_LABEL ": must be as in 10m",
	  .help = "How long the service may lack replicas, be overdue or fail before an alert is "
		  "sent" },
	{ SETTING(AUTOSCALE_LABEL, SERVICE, SCALE, autoscale), .min = 1, .max = REPLICAS_MAX,
	  .refusal = "autoscale: \"$\" is not MIN-MAX:TARGET, such as \"2-10:cpu=60\" (1 to 10000 "
		     "replicas; cpu=PERCENT, memory=PERCENT or requests=PER_SECOND)",
	  .help = "The range of replicas, and the average usage at which the service aims" },
	{ SETTING(BACKUP_LABEL, EITHER, CHOICE, backup_mode), .choices = backup_names,
	  .refusal = BACKUP_LABEL ": must be capture, live or off",
	  .help = "Whether backups save the volumes at one moment, while they change, or not at "
		  "all" },
	{ SETTING(BACKUP_DUMP_LABEL, EITHER, TEXT, backup_dump),
	  .help = "A shell command whose output backups save beside the volumes" },
	{ SETTING(BACKUP_DUMP_ONLY_LABEL, EITHER, BOOL, is_dump_only),
	  .help = "Backups omit the volumes whose data is in the dump" },
	{ SETTING(BACKUP_EXCLUDE_LABEL, EITHER, TEXT, backup_exclude),
	  .help = "The mounts that backups omit, by target or source, separated by commas; or "
		  "image, compose" },
	{ SETTING(BACKUP_INCLUDE_LABEL, EITHER, TEXT, backup_include),
	  .help = "Further mounts to save, such as read-only binds" },
	{ SETTING(BACKUP_LIVE_LABEL, EITHER, TEXT, backup_live),
	  .help = "The mounts that backups read while they change, without a consistent snapshot" },
	{ SETTING(BACKUP_LOAD_LABEL, EITHER, TEXT, backup_load),
	  .help = "A shell command that restores the dump from its input" },
	{ SETTING(CATALOG_PORT_LABEL, SERVICE, COUNT, catalog_port), .usual = -1, .max = UINT16_MAX,
	  .refusal = CATALOG_PORT_LABEL ": must be a port",
	  .help = "The port that Consul's catalog gives for the tasks" },
	{ SETTING(COPY_LABEL, SERVICE, DURATION, copy_every_ns), .min = SECOND_NS,
	  .refusal = COPY_LABEL " must be a duration of 1s or more",
	  .help = "How often the service's volumes, or all of its project's, are copied to a "
		  "second node" },
	{ SETTING(COPY_EXCLUDE_LABEL, SERVICE, TEXT, copy_exclude),
	  .help = "In a project, the mounts that copies omit, by target or source, separated by "
		  "commas" },
	{ SETTING(COPY_FENCE_LABEL, SERVICE, BOOL, is_fenced), .needs = COPY_LABEL,
	  .refusal = COPY_FENCE_LABEL ": must be true or false",
	  .help = "Stops a task whose node has lost the managers, before its copy is used" },
	{ SETTING(COPY_AGE_LABEL, SERVICE, DURATION, copy_age_max_ns), .min = SECOND_NS,
	  .needs = COPY_LABEL, .refusal = COPY_AGE_LABEL " must be a duration of 1s or more",
	  .help = "The maximum age of a copy from which a task may start" },
	{ SETTING(COPY_WAIT_LABEL, SERVICE, DURATION, copy_wait_ns), .usual = HOME_WAIT_NS,
	  .min = SECOND_NS, .needs = COPY_LABEL,
	  .refusal = COPY_WAIT_LABEL " must be a duration of 1s or more",
	  .help = "How long a lost node may take to return before its copy is used" },
	{ SETTING(PROBE_LABEL, SERVICE, CHOICE, is_unprobed), .choices = probes_names,
	  .refusal = PROBE_LABEL ": must be on or off",
	  .help = "Whether the nodes probe the service's ports, routes and tasks" },
	/* The maximum is 600 a minute, because containers cannot start faster than that. */
	{ SETTING(REBALANCE_LABEL, SERVICE, COUNT, moves_per_minute), .min = 1, .max = 600,
	  .refusal = "rebalance: \"$\" is not a number of tasks a minute, 1 to 600",
	  .help = "How many tasks a minute may move, so that the service spreads evenly again" },
	{ SETTING(ROUTES_SHARE_LABEL, EITHER, TEXT, sharing_stacks),
	  .help = "The other projects or stacks that may share its routes' hosts, separated by "
		  "commas; or *" },
	{ SETTING(SCHEDULE_LABEL, SERVICE, SCHEDULE, schedule), .refusal = "schedule",
	  .new_marks = ";",
	  .help = "When the job runs, as in crontab(5); semicolons separate several schedules" },
	{ SETTING(SCHEDULE_MANUAL_LABEL, SERVICE, CHOICE, forbids_manual_runs), .level = 8,
	  .choices = manual_names, .needs = SCHEDULE_LABEL,
	  .refusal = SCHEDULE_MANUAL_LABEL ": must be true or false",
	  .help = "Whether 'compose run' and 'service update --force' may run the job" },
	{ SETTING(SCHEDULE_MISSED_LABEL, SERVICE, CHOICES, schedule.missed),
	  .choices = schedule_missed_names, .new_marks = ";", .needs = SCHEDULE_LABEL,
	  .refusal = "label " SCHEDULE_MISSED_LABEL ": \"$\" is neither run nor skip",
	  .help = "What becomes of a run that was due while the swarm had no leader" },
	{ SETTING(SCHEDULE_OVERLAP_LABEL, SERVICE, CHOICES, schedule.overlap),
	  .choices = schedule_overlap_names, .choice_levels = overlap_levels, .new_marks = ";",
	  .needs = SCHEDULE_LABEL,
	  .refusal = "label " SCHEDULE_OVERLAP_LABEL ": \"$\" is not skip, replace or queue",
	  .help = "What becomes of a run that is due before the last one has ended" },
	{ SETTING(SCHEDULE_ZONE_LABEL, SERVICE, TEXT, schedule.zones), .new_marks = "; ",
	  .needs = SCHEDULE_LABEL,
	  .help = "The schedule's time zone, as in the variable TZ; without it, UTC" },
	{ SETTING(DEADLINE_LABEL, SERVICE, DURATION, deadline_ns), .min = SECOND_NS,
	  .refusal = DEADLINE_LABEL " must be a duration of 1s or more",
	  .help = "How long a rollout may make no progress before it fails" },
	{ SETTING(VOLUME_WAIT_LABEL, SERVICE, DURATION, volume_wait_ns), .usual = -1,
	  .refusal = VOLUME_WAIT_LABEL ": must be as in 30s or 10m",
	  .help = "How long a task waits for its volume's node before it starts empty elsewhere" },
	{ ROUTES("swarmbox.http."), .help = "A route of the load balancer, for HTTP" },
	{ ROUTES("swarmbox.tcp."), .help = "A route of the load balancer, for TCP" },
	{ ROUTES("swarmbox.udp."), .help = "A route of the load balancer, for UDP" },

	{ SETTING(KEEP_LABEL, CONTAINER, BOOL, keeps_data),
	  .refusal = KEEP_LABEL ": must be true or false",
	  .help = "Keeps the tasks with the data in their writable binds and anonymous volumes; "
		  "false also lets two tasks share a network volume" },
	{ SETTING(FOLDERS_LABEL, CONTAINER, TEXT, folders_text),
	  .help = "From 'compose up': the folders that keep the tasks on their host" },
	{ SETTING(TOGETHER_LABEL, SERVICE, TEXT, together_volumes),
	  .help = "From 'compose up': the named volumes on whose host all replicas must run" },
	{ SETTING(NEEDS_LABEL, SERVICE, TEXT, needs),
	  .help = "From 'compose up': the settings that depend on the host, or tie services to one "
		  "host" },
	{ SETTING(ORIGIN_LABEL, SERVICE, TEXT, origin),
	  .help = "From 'compose up': the node that satisfies a new setting that depends on the "
		  "host" },
	{ SETTING(SOURCES_LABEL, SERVICE, TEXT, sources_text),
	  .help = "From 'compose up': the node and the paths that read-only binds came from" },
	{ SETTING(ONE_OFF_REMOVE_LABEL, SERVICE, DURATION, one_off_remove_ns), .usual = -1,
	  .refusal = ONE_OFF_REMOVE_LABEL ": must be as in 10m",
	  .help = "From 'compose run --rm': how long the service stays after its only task" },
	{ SETTING(ONE_OFF_LABEL, CONTAINER, BOOL, is_one_off),
	  .refusal = ONE_OFF_LABEL ": must be true or false",
	  .help = "From 'compose run': the service never gets a second task" },
	{ SETTING(FILES_LABEL, CONTAINER, TEXT, sent_files),
	  .help = "From 'compose up': the read-only binds that are copied to the nodes, and their "
		  "folders" },
	{ SETTING(PUSHED_LABEL, CONTAINER, TEXT, pushed_image),
	  .help = "IMAGE@ID, from 'image push'; it applies while IMAGE is the service's image" },
	{ .name = RUN_PREFIX,
	  .places = SETTING_OF_CONTAINER,
	  .type = SETTING_RUN,
	  .help = "An option of 'docker run', such as a device" },
	{ SETTING(SHARE_NETWORK_LABEL, CONTAINER, TEXT, shared_network),
	  .help = "The service in whose containers' network the tasks run" },
	{ SETTING(SHARE_PID_LABEL, CONTAINER, TEXT, shared_pid),
	  .help = "The service whose containers' processes the tasks see" },
	{ SETTING(SHARE_IPC_LABEL, CONTAINER, TEXT, shared_ipc),
	  .help = "The service whose containers' shared memory the tasks use" },
	{ SETTING(SHARE_VOLUMES_LABEL, CONTAINER, TEXT, shared_volumes),
	  .help = "The services whose containers' mounts the tasks get, as in data,logs:ro" },
	{ SETTING(RESTART_LABEL, CONTAINER, CHOICE, restart_way), .choices = restart_names,
	  .refusal = "label " RESTART_LABEL ": \"$\" is neither new-task nor in-place",
	  .help = "Whether a container that has ended is replaced, or started again by its node" },
	{ SETTING(RESTART_ALWAYS_LABEL, CONTAINER, BOOL, restarts_always),
	  .refusal = RESTART_ALWAYS_LABEL ": must be true or false",
	  .help = "With in-place restarts: after 'docker stop', the container starts again with "
		  "its engine" },
	{ SETTING(RESTART_NEVER_LABEL, CONTAINER, BOOL, restarts_never),
	  .refusal = RESTART_NEVER_LABEL ": must be true or false",
	  .help = "After a reboot, an outage or a drain, only a user starts the program again" },
	{ SETTING(RESTART_HEALTH_LABEL, CONTAINER, BOOL, restarts_unhealthy),
	  .refusal = RESTART_HEALTH_LABEL ": must be true or false",
	  .help = "With in-place restarts: the node restarts a container that is unhealthy" },
	{ SETTING(SOCKET_LABEL, CONTAINER, CHOICE, only_reads_api), .choices = socket_names,
	  .refusal = "label " SOCKET_LABEL ": \"$\" is neither full nor read-only",
	  .help = "What the tasks may do through their bind of /var/run/docker.sock" },
	{ SETTING(HOOKS_LABEL, CONTAINER, TEXT, hooks),
	  .help = "From 'compose up': the commands that run at a container's start and stop" },

	{ SETTING(GW_PRIORITY_OPTION, INTERFACE, TEXT, gw_priority),
	  .help = "A number; the network with the highest has the default route (Docker 28)" },
	{ SETTING(IP_OPTION, INTERFACE, TEXT, ip), .help = "The task's IPv4 address" },
	{ SETTING(IP6_OPTION, INTERFACE, TEXT, ip6),
	  .help = "The task's IPv6 address, except in an overlay network" },
	{ SETTING(LINK_LOCAL_OPTION, INTERFACE, TEXT, link_local_ips),
	  .help = "Further link-local addresses, with commas between them" },
	{ SETTING(LOCAL_OPTION, INTERFACE, BOOL, is_local),
	  .help = "The target is the name of a local network of the nodes' engines" },
	{ SETTING(MAC_OPTION, INTERFACE, TEXT, mac_address), .help = "The task's MAC address" },

	{ SETTING(ADDRESS_LABEL, NODE, IP, address),
	  .help = "Where other nodes reach the node, if its agent connects from another address" },
	{ SETTING(HEARTBEAT_LABEL, NODE, DURATION, heartbeat_ns), .min = HEARTBEAT_USUAL_MS * MS_NS,
	  .max = HEARTBEAT_MAX_MS * MS_NS,
	  .refusal = HEARTBEAT_LABEL " must be a duration from 5s to 1h",
	  .help = "How often the idle node contacts the managers, instead of the swarm's period" },
	{ SETTING(AUTONOMOUS_LABEL, NODES, BOOL, is_autonomous),
	  .refusal = AUTONOMOUS_LABEL ": must be true or false",
	  .help = "A node keeps tasks and secrets on its disk, and boots without a manager" },
	{ SETTING(TLS_LABEL, NODE, BOOL, has_tls_keys),
	  .help = "Gives a worker the load balancer's certificates and their keys" },
	{ SETTING(ZONE_LABEL, NODE, TEXT, zone),
	  .help = "The node's zone, for the load balancer and the catalog" },

	{ SETTING(ENCRYPTION_LABEL, SWARM, CHOICE, encryption), .choices = encryption_names,
	  .refusal = ENCRYPTION_LABEL ": must be true or false", .initial = "true",
	  .help = "Whether all networks are encrypted between the nodes" },
	{ SETTING(ENCRYPTION_CHECK_LABEL, SWARM, BOOL, checks_both_paths),
	  .refusal = ENCRYPTION_CHECK_LABEL ": must be true or false",
	  .help = "From 'swarm update --encryption': the nodes check the tunnel and plain VXLAN" },
	{ SETTING(FOLLOW_MANAGER_LABEL, SWARM, BOOL, follows_manager),
	  .refusal = FOLLOW_MANAGER_LABEL ": must be true or false", .initial = "true",
	  .help = "A worker that has lost its managers accepts a connection from the leader" },
	{ SETTING(IPV6_LABEL, SWARM, BOOL, is_ipv6_open),
	  .refusal = IPV6_LABEL ": must be true or false", .initial = "true",
	  .caution = "opens all published ports and routes at the nodes' IPv6 addresses, so check "
		     "your firewalls first",
	  .help = "Ports answer at the nodes' IPv6 addresses, not only at ::1" },
	{ SETTING(LEVEL_HOLD_LABEL, SWARM, BOOL, holds_level),
	  .refusal = LEVEL_HOLD_LABEL ": must be true or false",
	  .help = "Keeps the swarm's level, so that managers can return to their old version" },
	{ SETTING(LIMIT_LOGS_LABEL, SWARM, BOOL, limits_logs),
	  .refusal = LIMIT_LOGS_LABEL ": must be true or false", .initial = "true",
	  .help = "A new task keeps 30 MB of its log, unless its service or engine sets a limit" },
	{ SETTING(NOTIFY_LABEL, SWARM, URL, notify_url),
	  .refusal = "--notify: must begin with https:// or http://",
	  .help = "The web hook for alerts" },
	{ SETTING(NOTIFY_FORMAT_LABEL, SWARM, CHOICE, notify_format),
	  .choices = settings_notify_formats,
	  .refusal = "--notify-format: must be auto, json, slack, discord, teams, ntfy, "
		     "google-chat, gotify or telegram",
	  .help = "The format of the web hook's body; auto chooses it by the URL" },
	{ SETTING(OPEN_INGRESS_LABEL, SWARM, BOOL, is_ingress_open),
	  .refusal = OPEN_INGRESS_LABEL ": must be true or false",
	  .help = "Tasks reach each other in the ingress network, at any port" },
	{ SETTING(PRUNE_IMAGES_LABEL, SWARM, BOOL, prunes_images),
	  .refusal = PRUNE_IMAGES_LABEL ": must be true or false", .initial = "true",
	  .help = "Nodes remove the images that they pulled and nothing needs" },
	{ SETTING(ROUTABLE_LABEL, SWARM, BOOL, is_routable),
	  .refusal = ROUTABLE_LABEL ": must be true or false",
	  .help = "Other hosts may route to tasks' addresses, if the nodes' firewalls allow it" },
	{ SETTING(EXCLUSIVE_HOSTS_LABEL, SWARM, BOOL, has_exclusive_hosts),
	  .refusal = EXCLUSIVE_HOSTS_LABEL ": must be true or false", .initial = "true",
	  .caution = "stops the requests to a stack that shares another stack's host without the "
		     "label swarmbox.routes.share",
	  .help = "A project or stack gets no requests for a host name that belongs to another "
		  "one" },
	{ SETTING(ROUTE_DEFAULTS_LABEL, SWARM, TEXT, route_defaults),
	  .help = "Settings for all routes that lack them: KEY=VALUE, with commas" },
	{ SETTING(SHORT_NAMES_LABEL, SWARM, CHOICE, short_names), .choices = short_names_names,
	  .refusal = "--short-names: \"$\" is neither inside nor forward", .initial = "forward",
	  .help = "Whether unknown names without a dot go to outside DNS servers" },
	{ SETTING(TRAEFIK_ACME_LABEL, SWARM, TEXT, traefik_acme),
	  .help = "The authority of Traefik's routers: url=, email=, eab=, profile=, dns= and "
		  "domain=, with commas" },
	{ SETTING(TRAEFIK_CERT_LABEL, SWARM, TEXT, traefik_cert),
	  .help = "The default certificate of Traefik's routers: a secret, or acme" },
	{ SETTING(TRAEFIK_CONFIG_LABEL, SWARM, TEXT, traefik_configs),
	  .help = "The configs with Traefik's dynamic configuration, with commas" },
	{ SETTING(TRAEFIK_LABELS_LABEL, SWARM, CHOICE, traefik_labels),
	  .choices = traefik_labels_names,
	  .refusal = "--traefik-labels: \"$\" is neither follow nor ignore",
	  .help = "Whether lb serves Traefik's labels" },
	{ SETTING(VOLUMES_LABEL, SWARM, CHOICE, volumes_mode), .choices = volumes_names,
	  .refusal = "--volumes: \"$\" is neither wait nor leave",
	  .help = "Whether a task waits for its volume's node, or leaves its data as in Docker" },
	{ SETTING(WEB_LABEL, SWARM, BOOL, has_web), .help = "Every manager serves the web page" },
	{ SETTING(WEB_ADDRESS_LABEL, SWARM, LISTEN, web_address), .usual_text = WEB_ADDRESS_DEFAULT,
	  .refusal = "--web-addr: must be an IP address and a port, as in 0.0.0.0:2378",
	  .help = "Where the web page listens" },
	{ SETTING(WEB_CERT_LABEL, SWARM, TEXT, web_cert),
	  .help = "The secret with the web page's certificates and key, in PEM" },
	{ SETTING(WEB_NAME_LABEL, SWARM, HOST, web_name), .max = WEB_NAME_MAX,
	  .refusal = "--web-name: must be a name in lower case, as in swarm.example.org",
	  .help = "The managers' name in the DNS" },
	{ .name = NULL },
};

static bool is_own_label(const char *key)
{
	return key[0] == OWN_PREFIX[0] && strncmp(key, OWN_PREFIX, strlen(OWN_PREFIX)) == 0;
}

const struct label_setting *settings_find(const char *key, unsigned places)
{
	constexpr size_t first = sizeof(OWN_PREFIX) - 1;

	if (!is_own_label(key))
		return NULL;
	for (const struct label_setting *s = settings_table; s->name; s++) {
		/* Every name continues after the prefix, so if the first letter matches, a second
		 * byte exists. */
		if ((s->places & places) && s->name[first] == key[first] &&
		    s->name[first + 1] == key[first + 1] &&
		    (s->type >= SETTING_ROUTES ? strncmp(key, s->name, strlen(s->name)) :
						 strcmp(key, s->name)) == 0)
			return s;
	}
	return NULL;
}

/* ---- values: each function returns 1 for a valid text, and sets *out if it can be used ---- */

static int read_choice(const char *const *choices, struct slice text, int *out)
{
	for (int i = 0; choices[i]; i++) {
		if (slice_is(text, choices[i])) {
			*out = i;
			return 1;
		}
	}
	return 0;
}

static int read_count(const struct label_setting *s, struct slice text, int64_t *out)
{
	uint64_t count;

	if (slice_to_u64(text, s->max ? (uint64_t)s->max : INT64_MAX, &count) < 0)
		return 0;
	*out = (int64_t)count;
	return *out >= s->min;
}

static int read_scale_target(struct slice value, struct scale_range *out)
{
	struct slice name = slice_cut(&value, '=');

	for (int i = 0; i < METRICS; i++) {
		uint64_t max = i == METRIC_REQUESTS ? SCALE_TARGET_MAX : PERCENT_MAX;

		if (slice_is(name, metric_names[i]))
			return slice_to_u64(value, max, &out->target[i]) == 0 && out->target[i];
	}
	return 0;
}

static int read_scale_range(const struct label_setting *s, struct slice targets,
			    struct scale_range *out)
{
	struct slice max = slice_cut(&targets, ':'), min = slice_cut(&max, '-');
	struct scale_range r = { 0 };

	if (slice_to_u64(min, (uint64_t)s->max, &r.min) < 0 || r.min < (uint64_t)s->min ||
	    slice_to_u64(max, (uint64_t)s->max, &r.max) < 0 || r.max < r.min)
		return 0;
	do {
		if (!read_scale_target(slice_cut(&targets, ','), &r))
			return 0;
	} while (targets.data);
	*out = r;
	return 1;
}

static int read_choices(const char *const *choices, const char *text)
{
	const bool is_list = schedule_count(text) > 1;
	int unused;

	for (struct slice rest = slice_of(text); rest.data;) {
		const struct slice one = slice_trim(slice_cut(&rest, ';'));

		if (!(is_list && !one.len) && !read_choice(choices, one, &unused))
			return 0;
	}
	return 1;
}

/* Parses the schedule's labels into *out. Only if `why` is given, also checks that each schedule's
 * day ever comes, because that search is slow. */
static int read_schedule(const char *text, const struct labels *all, struct schedule *out,
			 struct errmsg *why)
{
	*out = (struct schedule){ .times = text,
				  .zones = labels_get(all, SCHEDULE_ZONE_LABEL),
				  .missed = labels_get(all, SCHEDULE_MISSED_LABEL),
				  .overlap = labels_get(all, SCHEDULE_OVERLAP_LABEL) };
	out->is_set = schedule_is_readable(out);
	return why ? schedule_check(out, why) == 0 : out->is_set;
}

uint8_t settings_level(const struct label_setting *s, const char *value)
{
	int choice;

	if (s->new_marks && value && strpbrk(value, s->new_marks))
		return 8;
	if (!s->choice_levels || !read_choice(s->choices, slice_of(value), &choice))
		return s->level;
	return s->choice_levels[choice] ? s->choice_levels[choice] : s->level;
}

static bool is_text_type(enum setting_type type)
{
	return type >= SETTING_TEXT && type <= SETTING_URL;
}

/* Parses one label's value into *out, and returns 1 if it is valid. why: NULL, or receives the
 * error of a wrong schedule. */
static int read_setting(const struct label_setting *s, const char *value, const struct labels *all,
			struct settings *out, struct errmsg *why)
{
	static const char *const bool_names[] = { "false", "true", NULL };
	struct slice text = slice_of(value);
	void *at = (char *)out + s->offset;

	if (s->places == SETTING_OF_SWARM && !text.len)
		return 1;
	if (is_text_type(s->type))
		*(const char **)at = value;
	switch (s->type) {
	case SETTING_BOOL:
		return read_choice(bool_names, text, at);
	case SETTING_CHOICE:
		return read_choice(s->choices, text, at);
	case SETTING_CHOICES:
		*(const char **)at = value;
		return read_choices(s->choices, value);
	case SETTING_COUNT:
		return read_count(s, text, at);
	case SETTING_DURATION:
		return duration_parse(text, at) == 0 && *(int64_t *)at >= s->min &&
		       (!s->max || *(int64_t *)at <= s->max);
	case SETTING_SCALE:
		return read_scale_range(s, text, at);
	case SETTING_SCHEDULE:
		return read_schedule(value, all, at, why);
	case SETTING_HOST:
		return text.len <= (size_t)s->max &&
		       !value[strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789-.")];
	case SETTING_LISTEN:
		return ip_parse_port(text, &(struct ip){ { 0 } }, &(uint16_t){ 0 }) == 0;
	case SETTING_IP:
		if (ip_parse(text, &(struct ip){ { 0 } }) < 0)
			return 0;
		*(const char **)at = value;
		break;
	case SETTING_URL:
		return slice_has_prefix(text, "https://") || slice_has_prefix(text, "http://");
	case SETTING_TEXT:
	case SETTING_ROUTES:
	case SETTING_RUN:
		break;
	}
	return 1;
}

static struct settings read_all_settings(const struct labels *labels, enum setting_place place)
{
	struct settings out = {};
	const bool has_defaults = place == SETTING_OF_SERVICE || place == SETTING_OF_SWARM;

	for (const struct label_setting *s = settings_table; has_defaults && s->name; s++) {
		if (s->usual)
			memcpy((char *)&out + s->offset, &s->usual, sizeof(s->usual));
		else if (s->usual_text)
			memcpy((char *)&out + s->offset, &s->usual_text, sizeof(s->usual_text));
	}
	for (uint32_t i = 0; i < labels->count; i++) {
		const struct label_setting *s = settings_find(labels->items[i].key, place);

		if (s) /* after a wrong value, the default stays */
			(void)read_setting(s, labels->items[i].value, labels, &out, NULL);
	}
	return out;
}

static const struct parsed_settings *parse_settings(struct arena *a, const struct labels *labels,
						    enum setting_place place)
{
	struct parsed_settings *parsed = arena_new(a, sizeof(*parsed));

	parsed->labels = *labels;
	parsed->values = read_all_settings(labels, place);
	return parsed;
}

void settings_parse_service(struct arena *a, struct service_spec *spec)
{
	spec->parsed = parse_settings(a, &spec->labels, SETTING_OF_SERVICE);
	settings_parse_container(a, spec->task_template.container_spec);
}

void settings_parse_container(struct arena *a, struct container_spec *spec)
{
	if (spec)
		spec->parsed = parse_settings(a, &spec->labels, SETTING_OF_CONTAINER);
}

void settings_parse_swarm(struct arena *a, struct cluster_spec *spec)
{
	spec->parsed = parse_settings(a, &spec->labels, SETTING_OF_SWARM);
}

/* Returns true if the cache was parsed from these labels; a shallow copy of a spec may have other
 * ones. parsed may be NULL. */
static bool is_parsed_from(const struct parsed_settings *parsed, const struct labels *labels)
{
	return parsed && parsed->labels.items == labels->items &&
	       parsed->labels.count == labels->count;
}

struct settings settings_of_service(const struct service_spec *spec)
{
	if (is_parsed_from(spec->parsed, &spec->labels))
		return spec->parsed->values;
	return read_all_settings(&spec->labels, SETTING_OF_SERVICE);
}

struct settings settings_of_container(const struct container_spec *spec)
{
	if (is_parsed_from(spec->parsed, &spec->labels))
		return spec->parsed->values;
	return read_all_settings(&spec->labels, SETTING_OF_CONTAINER);
}

struct settings settings_of_interface(const struct labels *options)
{
	return read_all_settings(options, SETTING_OF_INTERFACE);
}

struct settings settings_of_node(const struct node_spec *spec)
{
	return read_all_settings(&spec->labels, SETTING_OF_NODE);
}

uint32_t settings_heartbeat_ms(const struct cluster *cluster, const struct node *node)
{
	int64_t ms = node ? settings_of_node(&node->spec).heartbeat_ns / MS_NS : 0;

	if (!ms && cluster)
		ms = cluster->spec.dispatcher.heartbeat_period / MS_NS;
	if (ms < HEARTBEAT_USUAL_MS)
		return HEARTBEAT_USUAL_MS;
	return ms < HEARTBEAT_MAX_MS ? (uint32_t)ms : HEARTBEAT_MAX_MS;
}

struct settings settings_of_swarm(const struct cluster_spec *spec)
{
	if (is_parsed_from(spec->parsed, &spec->labels))
		return spec->parsed->values;
	return read_all_settings(&spec->labels, SETTING_OF_SWARM);
}

/* ---- what is wrong ---- */

bool settings_resembles(struct slice typed, const char *word)
{
	return typos_count(typed, slice_of(word)) <= TYPOS_MAX;
}

static const char *name_of_place(unsigned places)
{
	if (places & SETTING_OF_SERVICE)
		return "a service";
	if (places & SETTING_OF_CONTAINER)
		return "a container";
	if (places & SETTING_OF_INTERFACE)
		return "the options of a service's network";
	return places & SETTING_OF_NODE ? "a node" : "the swarm";
}

/* Returns what must follow the setting's name to make a label. */
static const char *first_key_of(const struct label_setting *s)
{
	if (s->type == SETTING_ROUTES)
		return strcmp(s->name, "swarmbox.http.") == 0 ? "host" : "listen";
	return s->type == SETTING_RUN ? "OPTION" : "";
}

/* Writes in brackets where the label belongs, or the name that is nearest to it, if any. */
static void hint_at_setting(const char *key, enum setting_place place, struct errmsg *hint)
{
	static const char *const guesses[][2] = {
		{ "swarmbox.host", "swarmbox.http.host" },
		{ "swarmbox.domain", "swarmbox.http.host" },
		{ "swarmbox.route", "swarmbox.http.host" },
		{ "swarmbox.port", "swarmbox.http.port" },
	};
	const struct label_setting *elsewhere = settings_find(key, ~0U);
	struct slice rest = slice_of(key), prefix = rest;
	unsigned fewest = TYPOS_MAX + 1;

	(void)slice_cut(&rest, '.'); /* skips two words, as in "swarmbox.http." */
	(void)slice_cut(&rest, '.');
	prefix.len -= rest.len;
	if (elsewhere) {
		errmsg_set(hint, 0, " (it belongs to %s%s)", name_of_place(elsewhere->places),
			   place == SETTING_OF_CONTAINER &&
					   (elsewhere->places & SETTING_OF_SERVICE) ?
				   ": in a file, under deploy.labels" :
				   "");
		return;
	}
	for (const struct label_setting *s = settings_table; s->name; s++) {
		struct slice typed = s->type >= SETTING_ROUTES ? prefix : slice_of(key);
		unsigned typos = typos_count(typed, slice_of(s->name));

		if (!(s->places & place) || typos >= fewest)
			continue;
		fewest = typos;
		errmsg_set(hint, 0, " (did you mean %s%.*s?)", s->name, TYPED_MAX,
			   rest.len ? key + typed.len : first_key_of(s));
	}
	for (size_t i = 0; !*hint->text && i < sizeof(guesses) / sizeof(*guesses); i++)
		if (strcmp(key, guesses[i][0]) == 0 && settings_find(guesses[i][1], place))
			errmsg_set(hint, 0, " (did you mean %s?)", guesses[i][1]);
}

static int refuse_setting_name(const char *key, enum setting_place place, struct errmsg *msg)
{
	struct errmsg hint = { "" }, known = { "" };
	const struct label_setting *last = NULL;

	for (const struct label_setting *s = settings_table; s->name; s++)
		last = s->places & place ? s : last;
	for (const struct label_setting *s = settings_table; s->name; s++) {
		struct errmsg before = known;
		const char *between = s == last ? " and " : ", ";

		if (s->places & place)
			errmsg_set(&known, 0, "%s%s%s%s", before.text, *before.text ? between : "",
				   strchr(s->name, '.'), s->type >= SETTING_ROUTES ? "*" : "");
	}
	hint_at_setting(key, place, &hint);
	if (*hint.text) /* a line has no room for both the hint and the list of labels */
		return errmsg_set(msg, ERR_INVALID, "unknown label %.*s%s", TYPED_MAX, key,
				  hint.text);
	return errmsg_set(msg, ERR_INVALID, "unknown label %.*s: %s may have swarmbox%s", TYPED_MAX,
			  key, name_of_place(place), known.text);
}

static int check_setting_value(const struct label_setting *s, const char *value,
			       const struct labels *all, struct errmsg *msg)
{
	struct slice rest = slice_of(s->refusal), start = slice_cut(&rest, '$');
	struct errmsg why = { "" };
	struct settings scratch;

	if ((s->needs && !labels_get(all, s->needs)) || read_setting(s, value, all, &scratch, &why))
		return 0;
	if (!s->refusal)
		return errmsg_set(msg, ERR_INVALID, "label %s: \"%.*s\" is not %s", s->name,
				  TYPED_MAX, value,
				  s->type == SETTING_BOOL ? "true or false" : "an IP address");
	return errmsg_set(msg, ERR_INVALID, "%.*s%.*s%.*s%s%s", SLICE_ARGS(start),
			  rest.data ? TYPED_MAX : 0, value, SLICE_ARGS(rest), *why.text ? ": " : "",
			  why.text);
}

/* Returns true if the stored labels already have this value, and it was invalid there too. */
static bool is_stored_mistake(const struct label_setting *s, const char *value,
			      const struct labels *stored)
{
	const char *old = stored ? labels_get(stored, s->name) : NULL;

	return old && strcmp(old, value) == 0 && check_setting_value(s, old, stored, NULL) < 0;
}

int settings_check(const struct labels *labels, enum setting_place place,
		   const struct labels *stored, struct errmsg *msg)
{
	for (uint32_t i = 0; i < labels->count; i++) {
		const struct label *l = &labels->items[i];
		const struct label_setting *s = settings_find(l->key, place);

		/* Refuse a new unknown label of a service: for example, a job whose schedule label
		 * is misspelt would run at once. */
		if (!s && place == SETTING_OF_SERVICE && is_own_label(l->key) &&
		    !(stored && labels_get(stored, l->key)))
			return refuse_setting_name(l->key, place, msg);
		if (s && s->type == SETTING_RUN &&
		    !(stored && labels_get(stored, l->key) &&
		      strcmp(labels_get(stored, l->key), l->value) == 0) &&
		    run_check_label(l->key, l->value, msg) < 0)
			return ERR_INVALID;
		if (s && s->refusal && !is_stored_mistake(s, l->value, stored) &&
		    check_setting_value(s, l->value, labels, msg) < 0)
			return ERR_INVALID;
	}
	return 0;
}

/* Returns true if the key's prefix is "swarmbox" with at most one typo. Two typos would match the
 * labels of other programs. */
static bool resembles_own_label(const char *key)
{
	struct slice rest = slice_of(key);
	struct typos prefix = { .typed = slice_cut(&rest, '.') };

	if (prefix.typed.len + 1 < strlen("swarmbox")) /* too short, like the common "com" */
		return false;
	typos_offer(&prefix, SLICE("swarmbox"));
	return is_own_label(key) || (rest.len && prefix.nearest.len && prefix.cost <= 1);
}

int settings_find_ignored(const struct labels *labels, enum setting_place place, struct errmsg *msg)
{
	for (uint32_t i = 0; i < labels->count; i++) {
		const struct label *l = &labels->items[i];
		const struct label_setting *s = settings_find(l->key, place);

		if (s && s->type == SETTING_RUN && run_check_label(l->key, l->value, msg) < 0)
			return 1;
		if (s ? check_setting_value(s, l->value, labels, msg) < 0 :
			resembles_own_label(l->key) && refuse_setting_name(l->key, place, msg) < 0)
			return 1;
	}
	return 0;
}
