/* The tables of service.h, with the JSON keys and the omissions of Docker's API (definitions
 * ServiceSpec, TaskSpec, Service; docker-swarm facts 2.2). */
#include "applets/lib/model/task.h"
#include "applets/lib/model/in_place.h"
#include "model_private.h"
#include "applets/lib/model/service.h"

static const char *const protocol_names[] = { "tcp", "udp", "sctp", NULL };
static const char *const publish_names[] = { "ingress", "host", NULL };
static const char *const family_names[] = { "", "ipv4", "ipv6", NULL };
static const char *const endpoint_mode_names[] = { "vip", "dnsrr", NULL };
static const char *const condition_names[] = { "any", "on-failure", "none", NULL };
static const char *const failure_names[] = { "pause", "continue", "rollback", NULL };
static const char *const order_names[] = { "stop-first", "start-first", NULL };
const char *const update_state_names[] = {
	"", "updating", "paused", "completed", "rollback_started", "rollback_paused",
	"rollback_completed", NULL,
};

/* Version is {"Index": n}. */
static const struct field version_fields[] = {
	{ .name = "Index", .kind = FIELD_U64, .flags = OMIT, .offset = 0 },
	{ 0 },
};
const struct table version_table = {
	"Version", sizeof(uint64_t), TABLE_NO_EXTRA, version_fields,
};

static const struct field meta_fields[] = {
	ROW(meta, id, "ID", FIELD_STRING, 0),
	ROW_TABLE(meta, version, "Version", FIELD_STRUCT, 0, &version_table),
	ROW(meta, created_at, "CreatedAt", FIELD_TIME, 0),
	ROW(meta, updated_at, "UpdatedAt", FIELD_TIME, 0),
	{ 0 },
};
const struct table meta_table = { "Meta", sizeof(struct meta), TABLE_NO_EXTRA, meta_fields };

static const struct field port_fields[] = {
	ROW(port_config, name, "Name", FIELD_STRING, OMIT),
	ROW_ENUM(port_config, protocol, "Protocol", protocol_names, 0),
	ROW(port_config, target_port, "TargetPort", FIELD_U64, OMIT),
	ROW(port_config, published_port, "PublishedPort", FIELD_U64, OMIT),
	ROW_ENUM(port_config, publish_mode, "PublishMode", publish_names, 0),
	ROW(port_config, host_ip, "HostIP", FIELD_STRING, OMIT | FIELD_LENIENT),
	ROW_ENUM(port_config, host_family, "HostFamily", family_names, OMIT),
	{ 0 },
};
const struct table port_config_table = {
	"EndpointPortConfig", sizeof(struct port_config), offsetof(struct port_config, extra),
	port_fields,
};

static const struct field endpoint_spec_fields[] = {
	ROW_ENUM(endpoint_spec, mode, "Mode", endpoint_mode_names, 0),
	ROW_TABLE(endpoint_spec, ports, "Ports", FIELD_LIST, OMIT, &port_config_table),
	{ 0 },
};
const struct table endpoint_spec_table = {
	"EndpointSpec", sizeof(struct endpoint_spec), offsetof(struct endpoint_spec, extra),
	endpoint_spec_fields,
};

static const struct field health_fields[] = {
	ROW(health_config, test, "Test", FIELD_STRINGS, OMIT),
	ROW(health_config, interval, "Interval", FIELD_I64, OMIT),
	ROW(health_config, timeout, "Timeout", FIELD_I64, OMIT),
	ROW(health_config, start_period, "StartPeriod", FIELD_I64, OMIT),
	ROW(health_config, start_interval, "StartInterval", FIELD_I64, OMIT),
	ROW(health_config, retries, "Retries", FIELD_I64, OMIT),
	{ 0 },
};
const struct table health_config_table = {
	"HealthConfig", sizeof(struct health_config), offsetof(struct health_config, extra),
	health_fields,
};

static const struct field no_fields[] = { { 0 } };
const struct table unread_table = {
	"Object", sizeof(struct unread), offsetof(struct unread, extra), no_fields,
};

/* The order and the omissions of the kept fields' members give the text that our commands send.
 * Another text would replace the tasks of an unchanged stack. */
static const struct field bind_options_fields[] = {
	ROW(bind_options, propagation, "Propagation", FIELD_STRING, 0),
	ROW(bind_options, non_recursive, "NonRecursive", FIELD_BOOL, OMIT),
	ROW(bind_options, create_mountpoint, "CreateMountpoint", FIELD_BOOL, OMIT),
	ROW(bind_options, read_only_non_recursive, "ReadOnlyNonRecursive", FIELD_BOOL, OMIT),
	ROW(bind_options, read_only_force_recursive, "ReadOnlyForceRecursive", FIELD_BOOL, OMIT),
	{ 0 },
};
const struct table bind_options_table = {
	"BindOptions", sizeof(struct bind_options), TABLE_NO_EXTRA, bind_options_fields,
};

static const struct field volume_driver_fields[] = {
	ROW(driver_config, name, "Name", FIELD_STRING, 0),
	ROW(driver_config, options, "Options", FIELD_LABELS, OMIT),
	{ 0 },
};
static const struct table volume_driver_table = {
	"DriverConfig", sizeof(struct driver_config), TABLE_NO_EXTRA, volume_driver_fields,
};

static const struct field volume_options_fields[] = {
	ROW(volume_options, no_copy, "NoCopy", FIELD_BOOL, OMIT),
	ROW(volume_options, labels, "Labels", FIELD_LABELS, OMIT),
	ROW(volume_options, subpath, "Subpath", FIELD_STRING, 0),
	ROW_TABLE(volume_options, driver, "DriverConfig", FIELD_POINTER, OMIT,
	    &volume_driver_table),
	{ 0 },
};
const struct table volume_options_table = {
	"VolumeOptions", sizeof(struct volume_options), TABLE_NO_EXTRA, volume_options_fields,
};

static const struct field tmpfs_option_fields[] = { { .name = "", .kind = FIELD_STRINGS }, { 0 } };
static const struct table tmpfs_option_table = {
	"TmpfsOption", sizeof(struct strings), TABLE_NO_EXTRA, tmpfs_option_fields,
};

static const struct field tmpfs_options_fields[] = {
	ROW(tmpfs_options, size_bytes, "SizeBytes", FIELD_I64, OMIT),
	ROW(tmpfs_options, mode, "Mode", FIELD_U64, OMIT | FIELD_32_BITS),
	ROW_TABLE(tmpfs_options, options, "Options", FIELD_LIST, OMIT, &tmpfs_option_table),
	{ 0 },
};
const struct table tmpfs_options_table = {
	"TmpfsOptions", sizeof(struct tmpfs_options), TABLE_NO_EXTRA, tmpfs_options_fields,
};

static const struct field image_options_fields[] = {
	ROW(image_options, subpath, "Subpath", FIELD_STRING, 0),
	{ 0 },
};
static const struct table image_options_table = {
	"ImageOptions", sizeof(struct image_options), TABLE_NO_EXTRA, image_options_fields,
};

static const struct field mount_fields[] = {
	ROW(mount, type, "Type", FIELD_STRING, OMIT),
	ROW(mount, source, "Source", FIELD_STRING, OMIT),
	ROW(mount, target, "Target", FIELD_STRING, OMIT),
	ROW(mount, read_only, "ReadOnly", FIELD_BOOL, OMIT),
	ROW_KEPT(mount, bind_options, "BindOptions", FIELD_POINTER, 0, &bind_options_table),
	ROW_KEPT(mount, volume_options, "VolumeOptions", FIELD_POINTER, 0, &volume_options_table),
	ROW_KEPT(mount, tmpfs_options, "TmpfsOptions", FIELD_POINTER, 0, &tmpfs_options_table),
	ROW_TABLE(mount, image_options, "ImageOptions", FIELD_POINTER, IN_EXTRA,
		  &image_options_table),
	{ 0 },
};
const struct table mount_table = {
	"Mount", sizeof(struct mount), offsetof(struct mount, extra), mount_fields,
};

static const struct field ulimit_fields[] = {
	ROW(ulimit, name, "Name", FIELD_STRING, 0),
	ROW(ulimit, hard, "Hard", FIELD_I64, 0),
	ROW(ulimit, soft, "Soft", FIELD_I64, 0),
	{ 0 },
};
static const struct table ulimit_table = {
	"Ulimit", sizeof(struct ulimit), TABLE_NO_EXTRA, ulimit_fields,
};

static const struct field dns_fields[] = {
	ROW(dns_config, nameservers, "Nameservers", FIELD_STRINGS, OMIT),
	ROW(dns_config, search, "Search", FIELD_STRINGS, OMIT),
	ROW(dns_config, options, "Options", FIELD_STRINGS, OMIT),
	{ 0 },
};
static const struct table dns_table = {
	"DNSConfig", sizeof(struct dns_config), TABLE_NO_EXTRA, dns_fields,
};

static const struct field payload_file_fields[] = {
	ROW(payload_file, name, "Name", FIELD_STRING, 0),
	ROW(payload_file, uid, "UID", FIELD_STRING, 0),
	ROW(payload_file, gid, "GID", FIELD_STRING, 0),
	ROW(payload_file, mode, "Mode", FIELD_U64, 0),
	{ 0 },
};
static const struct table payload_file_table = {
	"File", sizeof(struct payload_file), TABLE_NO_EXTRA, payload_file_fields,
};

static const struct field secret_reference_fields[] = {
	ROW_TABLE(payload_reference, file, "File", FIELD_POINTER, 0, &payload_file_table),
	ROW(payload_reference, id, "SecretID", FIELD_STRING, 0),
	ROW(payload_reference, name, "SecretName", FIELD_STRING, 0),
	{ 0 },
};
static const struct table secret_reference_table = {
	"SecretReference", sizeof(struct payload_reference), TABLE_NO_EXTRA,
	secret_reference_fields,
};

static const struct field config_reference_fields[] = {
	ROW_TABLE(payload_reference, file, "File", FIELD_POINTER, 0, &payload_file_table),
	ROW(payload_reference, runtime, "Runtime", FIELD_RAW, 0),
	ROW(payload_reference, id, "ConfigID", FIELD_STRING, 0),
	ROW(payload_reference, name, "ConfigName", FIELD_STRING, 0),
	{ 0 },
};
static const struct table config_reference_table = {
	"ConfigReference", sizeof(struct payload_reference), TABLE_NO_EXTRA,
	config_reference_fields,
};

static const struct field credential_fields[] = {
	ROW(credential_spec, config, "Config", FIELD_STRING, 0),
	ROW(credential_spec, file, "File", FIELD_STRING, 0),
	ROW(credential_spec, registry, "Registry", FIELD_STRING, 0),
	{ 0 },
};
static const struct table credential_table = {
	"CredentialSpec", sizeof(struct credential_spec), TABLE_NO_EXTRA, credential_fields,
};

static const struct field selinux_fields[] = {
	ROW(selinux_context, disable, "Disable", FIELD_BOOL, OMIT),
	ROW(selinux_context, user, "User", FIELD_STRING, 0),
	ROW(selinux_context, role, "Role", FIELD_STRING, 0),
	ROW(selinux_context, type, "Type", FIELD_STRING, 0),
	ROW(selinux_context, level, "Level", FIELD_STRING, 0),
	{ 0 },
};
static const struct table selinux_table = {
	"SELinuxContext", sizeof(struct selinux_context), TABLE_NO_EXTRA, selinux_fields,
};

static const struct field confinement_fields[] = {
	ROW(confinement, mode, "Mode", FIELD_STRING, 0),
	ROW(confinement, profile, "Profile", FIELD_STRING, 0),
	{ 0 },
};
static const struct table confinement_table = {
	"Confinement", sizeof(struct confinement), TABLE_NO_EXTRA, confinement_fields,
};

static const struct field privileges_fields[] = {
	ROW_TABLE(privileges, credential_spec, "CredentialSpec", FIELD_POINTER, OMIT,
	    &credential_table),
	ROW_TABLE(privileges, selinux, "SELinuxContext", FIELD_POINTER, OMIT, &selinux_table),
	ROW_TABLE(privileges, seccomp, "Seccomp", FIELD_POINTER, OMIT, &confinement_table),
	ROW_TABLE(privileges, apparmor, "AppArmor", FIELD_POINTER, OMIT, &confinement_table),
	ROW(privileges, no_new_privileges, "NoNewPrivileges", FIELD_BOOL, OMIT),
	{ 0 },
};
static const struct table privileges_table = {
	"Privileges", sizeof(struct privileges), TABLE_NO_EXTRA, privileges_fields,
};

static const struct field container_fields[] = {
	ROW(container_spec, image, "Image", FIELD_STRING, OMIT),
	ROW_PARSED_LABELS(container_spec, OMIT),
	ROW(container_spec, command, "Command", FIELD_STRINGS, OMIT),
	ROW(container_spec, args, "Args", FIELD_STRINGS, OMIT),
	ROW(container_spec, hostname, "Hostname", FIELD_STRING, OMIT),
	ROW(container_spec, env, "Env", FIELD_STRINGS, OMIT),
	ROW(container_spec, dir, "Dir", FIELD_STRING, OMIT),
	ROW(container_spec, user, "User", FIELD_STRING, OMIT),
	ROW(container_spec, groups, "Groups", FIELD_STRINGS, OMIT),
	/* Exact: a stored name that the first release ignored must not begin to grant a right. */
	ROW_KEPT(container_spec, privileges, "Privileges", FIELD_POINTER, FIELD_EXACT,
		 &privileges_table),
	ROW(container_spec, init, "Init", FIELD_BOOL_OPT, OMIT),
	ROW(container_spec, stop_signal, "StopSignal", FIELD_STRING, OMIT),
	ROW(container_spec, tty, "TTY", FIELD_BOOL, OMIT),
	ROW(container_spec, open_stdin, "OpenStdin", FIELD_BOOL, OMIT),
	ROW(container_spec, read_only, "ReadOnly", FIELD_BOOL, OMIT),
	ROW_TABLE(container_spec, mounts, "Mounts", FIELD_LIST, OMIT, &mount_table),
	ROW(container_spec, stop_grace_period, "StopGracePeriod", FIELD_I64_OPT, OMIT),
	ROW_TABLE(container_spec, healthcheck, "Healthcheck", FIELD_POINTER, OMIT,
		  &health_config_table),
	ROW(container_spec, hosts, "Hosts", FIELD_STRINGS, OMIT),
	ROW_TABLE(container_spec, dns_config, "DNSConfig", FIELD_POINTER, OMIT, &dns_table),
	ROW_TABLE(container_spec, secrets, "Secrets", FIELD_LIST, OMIT, &secret_reference_table),
	ROW_TABLE(container_spec, configs, "Configs", FIELD_LIST, OMIT, &config_reference_table),
	ROW(container_spec, isolation, "Isolation", FIELD_STRING, OMIT),
	ROW(container_spec, sysctls, "Sysctls", FIELD_LABELS, OMIT),
	ROW(container_spec, capability_add, "CapabilityAdd", FIELD_STRINGS, OMIT),
	ROW(container_spec, capability_drop, "CapabilityDrop", FIELD_STRINGS, OMIT),
	ROW_TABLE(container_spec, ulimits, "Ulimits", FIELD_LIST, OMIT, &ulimit_table),
	ROW(container_spec, oom_score_adj, "OomScoreAdj", FIELD_I64, OMIT),
	{ 0 },
};
const struct table container_spec_table = {
	"ContainerSpec", sizeof(struct container_spec), offsetof(struct container_spec, extra),
	container_fields,
};

static const struct field discrete_fields[] = {
	ROW(discrete_resource, kind, "Kind", FIELD_STRING, OMIT),
	ROW(discrete_resource, value, "Value", FIELD_I64, OMIT),
	{ 0 },
};
static const struct table discrete_table = {
	"DiscreteGenericResource", sizeof(struct discrete_resource), TABLE_NO_EXTRA,
	discrete_fields,
};

static const struct field named_fields[] = {
	ROW(named_resource, kind, "Kind", FIELD_STRING, OMIT),
	ROW(named_resource, value, "Value", FIELD_STRING, OMIT),
	{ 0 },
};
static const struct table named_table = {
	"NamedGenericResource", sizeof(struct named_resource), TABLE_NO_EXTRA, named_fields,
};

static const struct field generic_fields[] = {
	ROW_TABLE(generic_resource, discrete, "DiscreteResourceSpec", FIELD_POINTER, OMIT,
		  &discrete_table),
	ROW_TABLE(generic_resource, named, "NamedResourceSpec", FIELD_POINTER, OMIT, &named_table),
	{ 0 },
};
const struct table generic_resource_table = {
	"GenericResource", sizeof(struct generic_resource), TABLE_NO_EXTRA, generic_fields,
};

static const struct field limits_fields[] = {
	ROW(resource_limits, nano_cpus, "NanoCPUs", FIELD_I64, OMIT),
	ROW(resource_limits, memory_bytes, "MemoryBytes", FIELD_I64, OMIT),
	ROW(resource_limits, pids, "Pids", FIELD_I64, OMIT),
	ROW_TABLE(resource_limits, generic_resources, "GenericResources", FIELD_LIST,
		  OMIT | FIELD_LENIENT, &generic_resource_table),
	{ 0 },
};
static const struct table limits_table = {
	"Limits", sizeof(struct resource_limits), offsetof(struct resource_limits, extra),
	limits_fields,
};

static const struct field resources_fields[] = {
	ROW_TABLE(resources, limits, "Limits", FIELD_POINTER, OMIT, &limits_table),
	ROW_TABLE(resources, reservations, "Reservations", FIELD_POINTER, OMIT, &limits_table),
	ROW(resources, swap_bytes, "SwapBytes", FIELD_I64_OPT, OMIT | FIELD_TOLERANT),
	ROW(resources, swappiness, "MemorySwappiness", FIELD_I64_OPT, OMIT | FIELD_TOLERANT),
	{ 0 },
};
const struct table resources_table = {
	"Resources", sizeof(struct resources), TABLE_NO_EXTRA, resources_fields,
};

static const struct field restart_fields[] = {
	ROW_ENUM(restart_policy, condition, "Condition", condition_names, 0),
	ROW(restart_policy, delay, "Delay", FIELD_I64_OPT, OMIT),
	ROW(restart_policy, max_attempts, "MaxAttempts", FIELD_U64, OMIT),
	ROW(restart_policy, window, "Window", FIELD_I64_OPT, OMIT),
	{ 0 },
};
const struct table restart_policy_table = {
	"RestartPolicy", sizeof(struct restart_policy), TABLE_NO_EXTRA, restart_fields,
};

static const struct field platform_fields[] = {
	ROW(platform, architecture, "Architecture", FIELD_STRING, OMIT),
	ROW(platform, os, "OS", FIELD_STRING, OMIT),
	{ 0 },
};
const struct table platform_table = {
	"Platform", sizeof(struct platform), TABLE_NO_EXTRA, platform_fields,
};

static const struct field spread_fields[] = {
	ROW(spread_over, label, "SpreadDescriptor", FIELD_STRING, 0),
	{ 0 },
};
static const struct table spread_table = {
	"Spread", sizeof(struct spread_over), TABLE_NO_EXTRA, spread_fields,
};

static const struct field preference_fields[] = {
	ROW_TABLE(preference, spread, "Spread", FIELD_STRUCT, 0, &spread_table),
	{ 0 },
};
static const struct table preference_table = {
	"PlacementPreference", sizeof(struct preference), TABLE_NO_EXTRA, preference_fields,
};

static const struct field placement_fields[] = {
	ROW(placement, constraints, "Constraints", FIELD_STRINGS, OMIT),
	ROW_KEPT(placement, preferences, "Preferences", FIELD_LIST, 0, &preference_table),
	ROW(placement, max_replicas, "MaxReplicas", FIELD_U64, OMIT),
	ROW_TABLE(placement, platforms, "Platforms", FIELD_LIST, OMIT, &platform_table),
	{ 0 },
};
static const struct table placement_table = {
	"Placement", sizeof(struct placement), offsetof(struct placement, extra),
	placement_fields,
};

static const struct field network_target_fields[] = {
	ROW(network_target, target, "Target", FIELD_STRING, OMIT),
	ROW(network_target, aliases, "Aliases", FIELD_STRINGS, OMIT),
	ROW(network_target, driver_opts, "DriverOpts", FIELD_LABELS, OMIT),
	ROW(network_target, address, "Address", FIELD_STRING, OMIT | FIELD_INTERNAL),
	{ 0 },
};
static const struct table network_target_table = {
	"NetworkAttachmentConfig", sizeof(struct network_target), TABLE_NO_EXTRA,
	network_target_fields,
};

static const struct field driver_fields[] = {
	ROW(driver_config, name, "Name", FIELD_STRING, OMIT),
	ROW(driver_config, options, "Options", FIELD_LABELS, OMIT),
	{ 0 },
};
const struct table driver_table = {
	"Driver", sizeof(struct driver_config), TABLE_NO_EXTRA, driver_fields,
};

static const struct field task_spec_fields[] = {
	ROW_TABLE(task_spec, container_spec, "ContainerSpec", FIELD_POINTER, OMIT,
		  &container_spec_table),
	ROW_TABLE(task_spec, resources, "Resources", FIELD_POINTER, OMIT, &resources_table),
	ROW_TABLE(task_spec, restart_policy, "RestartPolicy", FIELD_POINTER, OMIT,
		  &restart_policy_table),
	ROW_TABLE(task_spec, placement, "Placement", FIELD_POINTER, OMIT, &placement_table),
	ROW_TABLE(task_spec, networks, "Networks", FIELD_LIST, OMIT, &network_target_table),
	ROW_TABLE(task_spec, log_driver, "LogDriver", FIELD_POINTER, OMIT, &driver_table),
	ROW(task_spec, force_update, "ForceUpdate", FIELD_U64, 0),
	ROW(task_spec, runtime, "Runtime", FIELD_STRING, OMIT),
	ROW_TABLE(task_spec, plugin_spec, "PluginSpec", FIELD_POINTER, IN_EXTRA, &unread_table),
	ROW_TABLE(task_spec, attachment_spec, "NetworkAttachmentSpec", FIELD_POINTER, IN_EXTRA,
		  &unread_table),
	{ 0 },
};
const struct table task_spec_table = {
	"TaskSpec", sizeof(struct task_spec), offsetof(struct task_spec, extra), task_spec_fields,
};

static const struct field replicated_fields[] = {
	ROW(replicated_mode, replicas, "Replicas", FIELD_U64_OPT, OMIT),
	{ 0 },
};
static const struct table replicated_table = {
	"Replicated", sizeof(struct replicated_mode), TABLE_NO_EXTRA, replicated_fields,
};

static const struct table global_table = {
	"Global", sizeof(struct global_mode), TABLE_NO_EXTRA, no_fields,
};

static const struct field job_fields[] = {
	ROW(job_mode, max_concurrent, "MaxConcurrent", FIELD_U64_OPT, OMIT),
	ROW(job_mode, total_completions, "TotalCompletions", FIELD_U64_OPT, OMIT),
	{ 0 },
};
static const struct table job_table = {
	"ReplicatedJob", sizeof(struct job_mode), TABLE_NO_EXTRA, job_fields,
};

static const struct field mode_fields[] = {
	ROW_TABLE(service_mode, replicated, "Replicated", FIELD_POINTER, OMIT, &replicated_table),
	ROW_TABLE(service_mode, global, "Global", FIELD_POINTER, OMIT, &global_table),
	ROW_TABLE(service_mode, replicated_job, "ReplicatedJob", FIELD_POINTER, OMIT, &job_table),
	ROW_TABLE(service_mode, global_job, "GlobalJob", FIELD_POINTER, OMIT, &global_table),
	{ 0 },
};
const struct table service_mode_table = {
	"Mode", sizeof(struct service_mode), offsetof(struct service_mode, extra), mode_fields,
};

static const struct field update_config_fields[] = {
	ROW(update_config, parallelism, "Parallelism", FIELD_U64, 0),
	ROW(update_config, delay, "Delay", FIELD_I64, OMIT),
	ROW_ENUM(update_config, failure_action, "FailureAction", failure_names, 0),
	ROW(update_config, monitor, "Monitor", FIELD_I64, OMIT),
	ROW(update_config, max_failure_ratio, "MaxFailureRatio", FIELD_NANO, 0),
	ROW_ENUM(update_config, order, "Order", order_names, 0),
	{ 0 },
};
const struct table update_config_table = {
	"UpdateConfig", sizeof(struct update_config), offsetof(struct update_config, extra),
	update_config_fields,
};

static const struct field service_spec_fields[] = {
	ROW(service_spec, name, "Name", FIELD_STRING, OMIT),
	ROW_PARSED_LABELS(service_spec, 0),
	ROW_TABLE(service_spec, task_template, "TaskTemplate", FIELD_STRUCT, 0, &task_spec_table),
	ROW_TABLE(service_spec, mode, "Mode", FIELD_STRUCT, 0, &service_mode_table),
	ROW_TABLE(service_spec, update_config, "UpdateConfig", FIELD_POINTER, OMIT,
		  &update_config_table),
	ROW_TABLE(service_spec, rollback_config, "RollbackConfig", FIELD_POINTER, OMIT,
		  &update_config_table),
	ROW_TABLE(service_spec, networks, "Networks", FIELD_LIST, OMIT, &network_target_table),
	ROW_TABLE(service_spec, endpoint_spec, "EndpointSpec", FIELD_POINTER, OMIT,
		  &endpoint_spec_table),
	ROW(service_spec, stored_routers, "SwarmboxStoredRouters", FIELD_STRINGS,
	    OMIT | FIELD_INTERNAL),
	{ 0 },
};
const struct table service_spec_table = {
	"ServiceSpec", sizeof(struct service_spec), offsetof(struct service_spec, extra),
	service_spec_fields,
};

static const struct field virtual_ip_fields[] = {
	ROW(virtual_ip, network_id, "NetworkID", FIELD_STRING, OMIT),
	ROW(virtual_ip, addr, "Addr", FIELD_STRING, OMIT),
	{ 0 },
};
static const struct table virtual_ip_table = {
	"EndpointVirtualIP", sizeof(struct virtual_ip), TABLE_NO_EXTRA, virtual_ip_fields,
};

static const struct field endpoint_fields[] = {
	ROW_TABLE(endpoint, spec, "Spec", FIELD_STRUCT, 0, &endpoint_spec_table),
	ROW_TABLE(endpoint, ports, "Ports", FIELD_LIST, OMIT, &port_config_table),
	ROW_TABLE(endpoint, virtual_ips, "VirtualIPs", FIELD_LIST, OMIT, &virtual_ip_table),
	{ 0 },
};
static const struct table endpoint_table = {
	"Endpoint", sizeof(struct endpoint), TABLE_NO_EXTRA, endpoint_fields,
};

static const struct field update_status_fields[] = {
	ROW_ENUM(update_status, state, "State", update_state_names, OMIT),
	ROW(update_status, started_at, "StartedAt", FIELD_TIME, OMIT),
	ROW(update_status, completed_at, "CompletedAt", FIELD_TIME, OMIT),
	ROW(update_status, message, "Message", FIELD_STRING, OMIT),
	ROW(update_status, paused_at, "PausedAt", FIELD_TIME, SINCE(8) | FIELD_INTERNAL),
	ROW(update_status, unprepared, "Unprepared", FIELD_STRING, OMIT),
	{ 0 },
};
const struct table update_status_table = {
	"UpdateStatus", sizeof(struct update_status), TABLE_NO_EXTRA, update_status_fields,
};

static const struct field job_status_fields[] = {
	ROW_TABLE(job_status, iteration, "JobIteration", FIELD_STRUCT, 0, &version_table),
	ROW(job_status, last_execution, "LastExecution", FIELD_TIME, OMIT),
	{ 0 },
};
static const struct table job_status_table = {
	"JobStatus", sizeof(struct job_status), TABLE_NO_EXTRA, job_status_fields,
};

static const struct field copy_fields[] = {
	ROW(volume_copy, generation, "Generation", FIELD_U64, 0),
	ROW(volume_copy, peer, "NodeID", FIELD_STRING, OMIT),
	ROW(volume_copy, copied_at, "CopiedAt", FIELD_TIME, OMIT),
	ROW(volume_copy, err, "Err", FIELD_STRING, OMIT),
	ROW(volume_copy, is_final, "Final", FIELD_BOOL, OMIT),
	ROW(volume_copy, is_only, "Only", FIELD_BOOL, OMIT),
	ROW(volume_copy, lost_at, "LostAt", FIELD_TIME, OMIT),
	ROW(volume_copy, restores, "Restores", FIELD_U64, OMIT),
	ROW(volume_copy, step, "Step", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume_copy, obstacle, "Obstacle", FIELD_STRING, OMIT),
	{ 0 },
};
const struct table volume_copy_table = {
	"VolumeCopy", sizeof(struct volume_copy), TABLE_NO_EXTRA, copy_fields,
};

static const struct field service_fields[] = {
	ROW_TABLE(service, meta, NULL, FIELD_FLAT, 0, &meta_table),
	ROW_TABLE(service, spec, "Spec", FIELD_STRUCT, 0, &service_spec_table),
	ROW_TABLE(service, previous_spec, "PreviousSpec", FIELD_POINTER, OMIT, &service_spec_table),
	ROW_TABLE(service, endpoint, "Endpoint", FIELD_STRUCT, OMIT, &endpoint_table),
	ROW_TABLE(service, update_status, "UpdateStatus", FIELD_POINTER, OMIT,
		  &update_status_table),
	ROW(service, spec_version, "SpecVersion", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(service, changed_at, "ChangedAt", FIELD_TIME, SINCE(8) | FIELD_INTERNAL),
	ROW(service, is_good, "Good", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(service, good_version, "GoodVersion", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW_TABLE(service, good_spec, "GoodSpec", FIELD_POINTER, OMIT | FIELD_INTERNAL,
		  &service_spec_table),
	ROW_TABLE(service, reserve_spec, "ReserveSpec", FIELD_POINTER, OMIT | FIELD_INTERNAL,
		  &service_spec_table),
	ROW(service, reserve_version, "ReserveVersion", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(service, is_reserve_stable, "ReserveStable", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(service, needed_host, "NeededHost", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(service, excused_ports, "ExcusedPorts", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(service, start_after, "StartAfter", FIELD_STRINGS, OMIT),
	ROW(service, start_only, "StartAfterStarted", FIELD_STRINGS, OMIT),
	ROW(service, registry_auth, "RegistryAuth", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW_TABLE(service, job_status, "JobStatus", FIELD_POINTER, OMIT, &job_status_table),
	ROW(service, rebalancing_since, "RebalancingSince", FIELD_TIME, OMIT),
	ROW_TABLE(service, wish, "SwarmboxWish", FIELD_POINTER, OMIT, &desired_container_table),
	ROW(service, homes, "Homes", FIELD_STRINGS, OMIT | FIELD_INTERNAL),
	ROW_TABLE(service, copies, "Copies", FIELD_LIST, OMIT | FIELD_INTERNAL, &volume_copy_table),
	ROW(service, image_configs, "ImageConfigs", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	ROW(service, has_traefik_routes, "TraefikRoutes", FIELD_BOOL,
	    OMIT | FIELD_INTERNAL),
	ROW(service, has_joined_labels, "JoinedLabels", FIELD_BOOL,
	    OMIT | FIELD_INTERNAL),
	ROW(service, has_near_auth, "NearAuth", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(service, has_new_nodes, "NewNodes", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(service, claim_turn, "ClaimTurn", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(service, claims, "Claims", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	ROW(service, may_reverse_copies, "ReverseCopies", FIELD_BOOL,
	    OMIT | FIELD_INTERNAL),
	ROW(service, is_confined, "Confined", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(service, obeys_ipv6_firewall, "IPv6Firewall", FIELD_BOOL, SINCE(8) | FIELD_INTERNAL),
	ROW(service, needs_whole_backup, "WholeBackup", FIELD_BOOL, SINCE(8) | FIELD_INTERNAL),
	ROW(service, inherits_guards, "InheritsGuards", FIELD_BOOL, SINCE(8) | FIELD_INTERNAL),
	ROW_TABLE(service, added_wish, "AddedWish", FIELD_POINTER, SINCE(8) | FIELD_INTERNAL,
		  &desired_container_table),
	ROW(service, added_from, "AddedFrom", FIELD_U64, SINCE(8) | FIELD_INTERNAL),
	ROW(service, replaces_spec, "ReplacesSpec", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	{ 0 },
};
const struct table service_table = {
	"Service", sizeof(struct service), TABLE_NO_EXTRA, service_fields,
};

int64_t service_changed_at(const struct service *s)
{
	if (s->changed_at)
		return s->changed_at;
	return s->previous_spec ? s->meta.updated_at : s->meta.created_at;
}
