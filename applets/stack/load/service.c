/* Loads services, and converts each to the same spec as Docker's `stack deploy` (docker/cli
 * cli/compose/convert/service.go). */
#include <stdlib.h>
#include <string.h>

#include "applets/lib/flags/engine_limits.h"
#include "applets/lib/flags/environment.h"
#include "applets/lib/flags/limits.h"
#include "applets/lib/flags/networks.h"
#include "applets/stack/load/job_keys.h"
#include "applets/stack/load/private.h"
#include "base/ascii.h"
#include "base/id.h"
#include "crypt/sha256.h"
#include "docker/reference.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/scheduled_job.h"

struct health_draft {
	struct health_config config;
	int disable;
};

struct draft {
	struct container_spec c;
	struct deploy deploy;
	struct list ports;
	struct health_draft *health;
	struct driver_config *logging;
	struct dns_config dns;
	const struct yaml *networks, *environment, *env_file, *restart, *extra_hosts,
		*secrets, *configs, *depends_on, *profiles, *labels, *label_file, *links, *swap,
		*volumes_from, *triggers;
	const char *container_name;
	struct stack_service details;
	/* Compose's short forms for members of `deploy`, which win: */
	struct resource_limits limits, reservations;
	uint64_t *scale;
};

/* ---- parts --------------------------------------------------------------------- */

/* Loads a health check's test; a single text is a command for the image's shell. */
static int load_test(struct loader *l, const struct yaml *value, void *to)
{
	struct strings *test = to;
	const char *text = NULL;
	int err;

	if (value->type == YAML_LIST)
		return value_strings(l, value, to);
	err = value_text(l, value, (void *)&text);
	if (err < 0)
		return err;
	*test = (struct strings){ NULL, 0 };
	load_string(l, test, "CMD-SHELL");
	load_string(l, test, text);
	return 0;
}

#define HEALTH(name_, load_, member) \
	{ name_, load_, offsetof(struct health_draft, member), KEY_LOAD }

static const struct key health_keys[] = {
	HEALTH("test", load_test, config.test),
	HEALTH("interval", value_duration, config.interval),
	HEALTH("timeout", value_duration, config.timeout),
	HEALTH("start_period", value_duration, config.start_period),
	HEALTH("start_interval", value_duration, config.start_interval),
	HEALTH("retries", value_count, config.retries),
	HEALTH("disable", value_bool, disable),
	{ NULL },
};

static int load_health(struct loader *l, const struct yaml *value, void *to)
{
	struct health_draft *d = arena_new(l->arena, sizeof(*d));
	int err = load_map(l, value, health_keys, d);

	*(struct health_draft **)to = d;
	if (err < 0 || !d->disable)
		return err;
	if (d->config.test.count && !load_is_compose(l))
		return load_fail(l, value, "test and disable can't be set at the same time");
	d->config = (struct health_config){ .retries = 0 };
	load_string(l, &d->config.test, "NONE");
	return 0;
}

static const struct key logging_keys[] = {
	{ "driver", value_text, offsetof(struct driver_config, name), KEY_LOAD },
	{ "options", value_options, offsetof(struct driver_config, options), KEY_LOAD },
	{ NULL },
};

static int load_logging(struct loader *l, const struct yaml *value, void *to)
{
	struct driver_config *driver = arena_new(l->arena, sizeof(*driver));

	*(struct driver_config **)to = driver;
	return load_map(l, value, logging_keys, driver);
}

/* ---- the table ----------------------------------------------------------------- */

#define KEY(name_, load_, member) \
	{ name_, load_, offsetof(struct draft, member), KEY_LOAD }
#define COMPOSE(name_, load_, member) \
	{ name_, load_, offsetof(struct draft, member), KEY_HARMLESS }
#define CLASSED(name_, load_, member, ...) \
	{ name_, load_, offsetof(struct draft, member), KEY_IGNORED(__VA_ARGS__) }
#define RUN(name_, ...) { name_, run_keys_load, 0, KEY_IGNORED(__VA_ARGS__) }
#define LIMIT(name_, lax) \
	{ name_, run_keys_load, 0, KEY_IF_RESTRICTING(CLASS_RESTRICTS(lax, NULL)) }

#define USE_CPU_LIMIT "use deploy.resources.limits.cpus"
#define UNCONFINED "apparmor:unconfined apparmor=unconfined label:disable label=disable " \
	"no-new-privileges:false no-new-privileges=false seccomp:unconfined seccomp=unconfined " \
	"systempaths:unconfined systempaths=unconfined disable label:type:spc_t " \
	"label=type:spc_t writable-cgroups*"

/* Each key also needs a class of placement in needs.c. */
const struct key service_keys[] = {
	KEY("image", value_text, c.image),
	KEY("command", value_command, c.args),
	KEY("entrypoint", value_command, c.command),
	KEY("environment", value_node, environment),
	KEY("env_file", value_node, env_file),
	KEY("ports", ports_load, ports),
	KEY("networks", value_node, networks),		/* for interface_keys.c */
	KEY("volumes", mounts_load, c.mounts),
	KEY("labels", value_node, labels),
	KEY("label_file", value_node, label_file),
	KEY("deploy", deploy_load, deploy),
	KEY("healthcheck", load_health, health),
	KEY("restart", value_node, restart),
	KEY("hostname", value_text, c.hostname),
	KEY("user", value_text, c.user),
	KEY("working_dir", value_text, c.dir),
	KEY("stop_grace_period", value_duration_opt, c.stop_grace_period),
	KEY("stop_signal", value_text, c.stop_signal),
	KEY("tty", value_bool, c.tty),
	KEY("stdin_open", value_bool, c.open_stdin),
	KEY("read_only", value_bool, c.read_only),
	KEY("init", value_bool_opt, c.init),
	{ "isolation", value_text, offsetof(struct draft, c.isolation),
	  KEY_VOID(CLASS_OF_ISOLATION) },
	KEY("cap_add", value_strings, c.capability_add),
	KEY("cap_drop", value_strings, c.capability_drop),
	KEY("dns", value_string_or_list, dns.nameservers),
	KEY("dns_search", value_string_or_list, dns.search),
	KEY("dns_opt", value_strings, dns.options),
	KEY("group_add", value_strings, c.groups),
	KEY("extra_hosts", value_node, extra_hosts),
	KEY("depends_on", value_node, depends_on),	/* for order.c */
	KEY("profiles", value_node, profiles),		/* for load.c */
	KEY("triggers", value_node, triggers),		/* for job_keys.c */
	KEY("secrets", value_node, secrets),
	KEY("configs", value_node, configs),
	KEY("logging", load_logging, logging),
	KEY("sysctls", value_labels, c.sysctls),
	KEY("ulimits", services_load_ulimits, c.ulimits),
	KEY("oom_score_adj", value_integer, c.oom_score_adj),
	KEY("cpus", value_nano, limits.nano_cpus),
	KEY("mem_limit", value_size, limits.memory_bytes),
	KEY("mem_reservation", value_size, reservations.memory_bytes),
	KEY("pids_limit", value_integer, limits.pids),
	KEY("scale", value_count_opt, scale),
	{ "credential_spec", NULL, 0, KEY_NOT_YET(CLASS_HARMLESS(NULL)) },	/* for Windows */
	{ "container_name", value_text, offsetof(struct draft, container_name),
	  KEY_DEPRECATED(CLASS_HARMLESS(NULL)) },
	/* All ports of a task are open in its networks. */
	{ "expose", run_keys_load, 0, KEY_DEPRECATED(CLASS_HARMLESS(NULL)) },
	COMPOSE("attach", value_bool_opt, details.is_attached),
	COMPOSE("build", build_keys_load, details.build),
	COMPOSE("links", value_node, links),		/* for order.c */
	COMPOSE("mac_address", value_node, networks),	/* for interface_keys.c */
	{ "network_mode", value_node, offsetof(struct draft, networks),	/* likewise */
	  KEY_IF_RESTRICTING(CLASS_RESTRICTS("host", "use an external network named host")) },
	CLASSED("volumes_from", value_node, volumes_from,	/* for shares.c */
		CLASS_HARMLESS("name the volume in both services")),
	/* Such a command may set a firewall's rules, or a file's mode. */
	CLASSED("pre_start", hook_keys_load, details.hooks.at[HOOK_PRE_START],
		CLASS_RESTRICTS(NULL, NULL)),
	CLASSED("post_start", hook_keys_load, details.hooks.at[HOOK_POST_START],
		CLASS_RESTRICTS(NULL, NULL)),
	COMPOSE("pre_stop", hook_keys_load, details.hooks.at[HOOK_PRE_STOP]),
	/* "never" and "build" keep a registry's image of that name out. */
	CLASSED("pull_policy", build_keys_load_pull_policy, details,
		CLASS_RESTRICTS("always daily every_* if_not_present missing refresh weekly",
				NULL)),
	RUN("device_cgroup_rules devices domainname oom_kill_disable pid platform privileged uts",
	    CLASS_HARMLESS(NULL)),
	RUN("cpu_count cpu_percent cpu_rt_period cpu_rt_runtime",
	    CLASS_HARMLESS(USE_CPU_LIMIT)),
	LIMIT("cpu_quota", "0 -1"),
	LIMIT("cpu_period", "0"),	/* it gives the quota its meaning */
	LIMIT("cpu_shares", "0 >=1024"),
	LIMIT("annotations cgroup_parent cpuset storage_opt tmpfs umask", NULL),
	LIMIT("cgroup userns_mode", "host"),
	LIMIT("ipc", "container:* host private service:* shareable"),
	LIMIT("runtime", ENGINE_LIMITS_PLAIN_RUNTIMES),
	LIMIT("security_opt", UNCONFINED),
	LIMIT("shm_size", "0 >=64m"),
	{ "blkio_config", run_keys_load_blkio, 0,
	  KEY_IF_RESTRICTING(CLASS_RESTRICTS(NULL, NULL)) },
	{ "gpus", run_keys_load_gpus, 0, KEY_HARMLESS },
	COMPOSE("mem_swappiness", value_node, swap),	/* for run_keys_load_swap */
	{ "memswap_limit", value_node, offsetof(struct draft, swap),
	  KEY_IF_RESTRICTING(CLASS_RESTRICTS("0 -1", NULL)) },
	{ "cgroupns_mode", NULL, 0, KEY_IGNORED(CLASS_RESTRICTS("host", "use cgroup")) },
	{ "volume_driver", NULL, 0,
	  KEY_IGNORED(CLASS_RESTRICTS("local", "give the volume a driver")) },
	{ "develop external_links models provider pull_refresh_after use_api_socket", NULL, 0,
	  KEY_HARMLESS },
	{ NULL },
};

/* ---- environment --------------------------------------------------------------- */

/* Writes the environment. A name without a value gets the caller's value; if the caller has none
 * either, only the name is written. Docker sorts whole lines: DB2=y comes before DB=x. */
static void write_env(struct loader *l, struct map *m, struct strings *out)
{
	out->items = arena_array(l->arena, m->count, sizeof(*out->items));
	for (struct map_entry *e = map_first(m); e; e = map_next(e)) {
		const char *name = e->value ? NULL : arena_str(l->arena, e->key);
		const char *value = name ? files_variable(l, name) : e->value;

		out->items[out->count++] = value ?
			environment_join(l->arena, e->key, slice_of(value)) : name;
	}
	strings_sort(out);
}

/* An entry of an env_file counts as a variable, because a copy of a template leaves it empty. */
static void note_env_file_entries(struct loader *l, const struct map *from_files,
				  const struct map *own)
{
	for (const struct map_entry *e = map_first(from_files); e && l->uses; e = map_next(e))
		if (!map_find(own, e->key))
			load_note_variable(l, arena_printf(l->arena, "%.*s" STACK_ENV_FILE_ENTRY,
				SLICE_ARGS(e->key)), slice_of(e->value).len > 0);
}

/* Fills m from the files, and then from the pairs. Both nodes may be NULL. */
static int load_pairs_over(struct loader *l, const struct yaml *files, const struct yaml *pairs,
			   struct map *m)
{
	struct map own;
	int err = 0;

	map_init(m);
	map_init(&own);
	if (!yaml_is_null(pairs)) {
		load_enter(l, pairs->key);
		err = value_pairs(l, pairs, &own);
		load_leave(l);
	}
	l->own_environment = &own;
	if (err == 0)
		err = files_load_pairs(l, files, m);
	l->own_environment = NULL;
	if (files && slice_is(files->key, "env_file"))
		note_env_file_entries(l, m, &own);
	for (struct map_entry *e = map_first(&own); e; e = map_next(e))
		map_set(m, e->key, e->value);
	map_done(&own);
	return err;
}

/* Returns the variables as templates that give them unchanged: Compose has no templates. */
static struct strings escape_templates(struct loader *l, const struct strings *env)
{
	struct strings all = { NULL, 0 };
	struct buf out;

	buf_init(&out, 4 * (size_t)STACK_TEXT_MAX);
	for (uint32_t i = 0; i < env->count; i++) {
		const char *text = env->items[i];

		buf_reset(&out);
		while (strstr(text, "{{")) {
			size_t n = (size_t)(strstr(text, "{{") - text);

			buf_add(&out, text, n);
			buf_add_str(&out, "{{\"{{\"}}");
			text += n + 2;
		}
		buf_add_str(&out, text);
		load_string(l, &all, arena_str(l->arena, buf_slice(&out)));
	}
	buf_done(&out);
	return all;
}

static int load_env_and_labels(struct loader *l, struct draft *d)
{
	struct map m;
	int err = load_pairs_over(l, d->env_file, d->environment, &m);

	d->details.has_env_file = !yaml_is_null(d->env_file);
	if (err == 0)
		write_env(l, &m, &d->c.env);
	map_done(&m);
	if (err < 0)
		return err;
	err = load_pairs_over(l, d->label_file, d->labels, &m);
	d->c.labels = load_labels_of(l, &m);
	return err;
}

/* ---- extra_hosts --------------------------------------------------------------- */

/* ---- a service ----------------------------------------------------------------- */

/* Docker's client always sends these, so stacks deployed by either client are equal. */
#define PRIVILEGES "{\"CredentialSpec\":null,\"SELinuxContext\":null,\"NoNewPrivileges\":false}"

static int finish_container(struct loader *l, const struct yaml *node, struct draft *d)
{
	int err;

	d->details.has_own_image = d->c.image && *d->c.image;
	if (!d->details.has_own_image && d->details.build)
		d->c.image = built_image_name(l, node->key);
	if (!d->c.image || !*d->c.image)
		return load_fail(l, node, load_is_compose(l) ? "needs \"image\" or \"build\"" :
				 "an image is required: stacks do not build images");
	if (load_is_compose(l) && strlen(d->c.image) == SHA256_HEX - 1 &&
	    !d->c.image[strspn(d->c.image, "0123456789abcdef")])
		d->c.image = arena_printf(l->arena, "sha256:%s", d->c.image);
	if (!reference_is_valid(slice_of(d->c.image)))
		return load_fail(l, yaml_get(node, "image"), "image \"%s\" is not a valid name",
				 d->c.image);
	err = load_env_and_labels(l, d);
	if (err == 0 && d->extra_hosts) {
		load_enter(l, SLICE("extra_hosts"));
		err = services_load_hosts(l, d->extra_hosts, &d->c.hosts);
		load_leave(l);
	}
	if (err == 0)
		err = payloads_attach(l, d->secrets, PAYLOAD_SECRET, &d->c, &d->details);
	if (err == 0)
		err = payloads_attach(l, d->configs, PAYLOAD_CONFIG, &d->c, &d->details);
	d->c.labels = load_stack_labels(l, &d->c.labels);
	d->c.privileges_text = SLICE(PRIVILEGES);
	d->c.healthcheck = d->health ? &d->health->config : NULL;
	if (d->dns.nameservers.count || d->dns.search.count || d->dns.options.count)
		d->c.dns_config = &d->dns;
	d->c.capability_add = limits_capabilities(l->arena, &d->c.capability_add);
	d->c.capability_drop = limits_capabilities(l->arena, &d->c.capability_drop);
	d->c.capability_drop = limits_dropped(l->arena, &d->c.capability_add,
		&d->c.capability_drop);
	return err;
}

/* All replicas of a job run at the same time, as with docker's client. */
static struct service_mode mode_of(struct arena *a, const struct deploy *d)
{
	struct service_mode mode = { NULL };

	if (d->global && d->job) {
		mode.global_job = arena_new(a, sizeof(*mode.global_job));
	} else if (d->global) {
		mode.global = arena_new(a, sizeof(*mode.global));
	} else if (d->job) {
		mode.replicated_job = arena_new(a, sizeof(*mode.replicated_job));
		mode.replicated_job->max_concurrent = d->replicas;
		mode.replicated_job->total_completions = d->replicas;
	} else {
		mode.replicated = arena_new(a, sizeof(*mode.replicated));
		mode.replicated->replicas = d->replicas;
	}
	return mode;
}

/* Gives *to the amounts of `from` that it lacks. */
static void add_amounts(struct resource_limits **to, struct resource_limits *from)
{
	if (!from->nano_cpus && !from->memory_bytes && !from->pids)
		return;
	if (!*to)
		*to = from;
	if (!(*to)->nano_cpus)
		(*to)->nano_cpus = from->nano_cpus;
	if (!(*to)->memory_bytes)
		(*to)->memory_bytes = from->memory_bytes;
	if (!(*to)->pids)
		(*to)->pids = from->pids;
}

static void finish_spec(struct loader *l, struct draft *d, struct service_spec *spec)
{
	struct task_spec *task = &spec->task_template;
	struct labels labels = load_stack_labels(l, &d->deploy.labels);

	/* The label contains the image as written in the file, the container the name that docker's
	 * client sends. */
	spec->labels = labels_with(l->arena, &labels, STACK_IMAGE_LABEL, d->c.image);
	d->c.image = reference_familiar(l->arena, d->c.image);
	task->container_spec = &d->c;
	add_amounts(&d->deploy.resources.limits, &d->limits);
	add_amounts(&d->deploy.resources.reservations, &d->reservations);
	if (!d->deploy.replicas)
		d->deploy.replicas = d->scale;
	task->resources = &d->deploy.resources;
	task->placement = &d->deploy.placement;
	task->log_driver = d->logging;
	if (d->deploy.restart_policy)
		task->restart_policy = d->deploy.restart_policy;
	spec->update_config = d->deploy.update_config;
	spec->rollback_config = d->deploy.rollback_config;
	spec->endpoint_spec = arena_new(l->arena, sizeof(*spec->endpoint_spec));
	spec->endpoint_spec->mode = d->deploy.endpoint_mode;
	spec->endpoint_spec->ports = d->ports;
	spec->mode = mode_of(l->arena, &d->deploy);
}

/* Refuses ingress ports in mode dnsrr, in which the service has no virtual IP. */
static int check_endpoint_mode(struct loader *l, const struct yaml *node, const struct draft *d)
{
	for (uint32_t i = 0; i < d->ports.count && d->deploy.endpoint_mode == ENDPOINT_DNSRR; i++)
		if (LIST_AT(&d->ports, struct port_config, i)->publish_mode == PUBLISH_INGRESS)
			return load_fail(l, node, "port published with ingress mode can't be used "
				"with dnsrr mode: give each port \"mode: host\", or remove "
				"\"endpoint_mode\"");
	return 0;
}

/* A limit in `deploy` wins, so it must not lift its short form. 0 or less is no limit. */
static int check_short_limits(struct loader *l, const struct yaml *node, const struct draft *d)
{
	const struct resource_limits *wins = d->deploy.resources.limits;

	if (!wins)
		return 0;
	const struct {
		const char *key;
		int64_t own, other;
	} limits[] = {
		{ "cpus", d->limits.nano_cpus, wins->nano_cpus },
		{ "mem_limit", d->limits.memory_bytes, wins->memory_bytes },
		{ "pids_limit", d->limits.pids, wins->pids },
	};

	for (size_t i = 0; i < sizeof(limits) / sizeof(*limits); i++) {
		const bool is_lifted = limits[i].other < 0 || limits[i].other > limits[i].own;

		if (limits[i].own > 0 && is_lifted)
			return restricting_refuse(l, yaml_get(node, limits[i].key),
				arena_printf(l->arena, "\"%s\" restricts, but deploy.resources."
					"limits would lift it: keep only one of them",
					limits[i].key));
	}
	return 0;
}

static int check_name(struct loader *l, const struct yaml *node, const char *scoped)
{
	if (name_is_valid(slice_of(scoped)))
		return 0;
	if (strlen(scoped) > NAME_MAX_LEN && name_is_valid((struct slice){ scoped, NAME_MAX_LEN }))
		return load_fail(l, node, "the service would be called \"%s\": names have at "
			"most %d characters", scoped, NAME_MAX_LEN);
	return load_fail(l, node, "\"%.*s\" is not a service name: letters and digits, with - "
		"and _ between them", SLICE_SHOWN(node->key));
}

/* Returns 1 if the file says so, and does not just omit the policy. */
static int forbids_restarts(const struct draft *d)
{
	if (d->deploy.restart_policy)
		return d->deploy.restart_policy->condition == RESTART_NONE;
	return d->restart &&
	       (slice_is(d->restart->text, "no") || slice_is(d->restart->text, "none"));
}

/* Moves the options of model/run.h, and the limits of swap, into the spec. */
static int finish_options(struct loader *l, const struct yaml *node, struct draft *d)
{
	run_keys_finish(l, &d->c.labels);
	return d->swap ? run_keys_load_swap(l, node, &d->deploy.resources) : 0;
}

/* Gives the variables and the entrypoint the meaning that they have in Compose. */
static void finish_program(struct loader *l, const struct yaml *node, struct draft *d)
{
	d->details.env = d->c.env;
	d->c.env = escape_templates(l, &d->c.env);
	/* The engine takes an empty word for no entrypoint, and no word for the image's. */
	if (!d->c.command.count && !yaml_is_null(yaml_get(node, "entrypoint")))
		d->c.command = strings_with(l->arena, &d->c.command, "");
}

/* Lets a step's own limits win over those in its service's `deploy`. */
static void prefer_amounts(struct resource_limits **of_deploy, struct resource_limits *own)
{
	if (!*of_deploy)
		return;
	own->generic_resources = (*of_deploy)->generic_resources;
	add_amounts(&own, *of_deploy);
	*of_deploy = own;
}

int services_load_step(struct loader *l, const struct yaml *node, const struct task_spec *service,
		       struct loaded_step *out)
{
	const struct container_spec *inherited = service->container_spec;
	const struct strings relabelled = run_get(l->arena, &inherited->labels, RUN_RELABEL);
	struct draft *d = arena_new(l->arena, sizeof(*d));
	struct service_spec spec = { .name = NULL };

	d->c.image = inherited->image;
	for (uint32_t i = 0; i < relabelled.count; i++)
		load_string(l, &l->run[RUN_RELABEL], relabelled.items[i]);
	int err = load_map(l, node, service_keys, d);

	if (err == 0)
		err = finish_container(l, node, d);
	if (err < 0)
		return err;
	if (!l->run[RUN_PLATFORM].count)
		l->run[RUN_PLATFORM] = run_get(l->arena, &inherited->labels, RUN_PLATFORM);
	prefer_amounts(&d->deploy.resources.limits, &d->limits);
	prefer_amounts(&d->deploy.resources.reservations, &d->reservations);
	finish_spec(l, d, &spec);
	finish_program(l, node, d);
	*out = (struct loaded_step){ spec.task_template, d->details };
	return finish_options(l, node, d);
}

/* Adds what Compose gives a container, and a stack does not. */
static int finish_for_compose(struct loader *l, const struct yaml *node, struct draft *d,
			      struct service_spec *spec)
{
	const char *platform = files_variable(l, "DOCKER_DEFAULT_PLATFORM");
	struct task_spec *task = &spec->task_template;

	spec->labels = labels_with(l->arena, &spec->labels, STACK_PROJECT_LABEL, l->stack->name);
	spec->labels = labels_with(l->arena, &spec->labels, STACK_SERVICE_LABEL, d->details.key);
	if (d->container_name)
		spec->labels = labels_with(l->arena, &spec->labels, PROJECT_CONTAINER_LABEL,
					   d->container_name);
	d->details.is_placed = task->placement->constraints.count > 0;
	if (platform && *platform && !l->run[RUN_PLATFORM].count &&
	    run_keys_add(l, node, RUN_PLATFORM, platform) < 0)
		return errmsg_prefix(l->msg, ERR_INVALID, "DOCKER_DEFAULT_PLATFORM");
	if (d->details.build && l->run[RUN_PLATFORM].count)
		d->details.build->platform = l->run[RUN_PLATFORM].items[0];
	d->details.restarts_always = deploy_restarts_always(node);
	for (uint32_t i = 0; i < d->details.hooks.at[HOOK_PRE_START].count; i++) {
		struct hook *h = LIST_AT(&d->details.hooks.at[HOOK_PRE_START], struct hook, i);

		h->env = escape_templates(l, &h->env);
	}
	finish_program(l, node, d);
	if (forbids_restarts(d))
		d->c.labels = labels_with(l->arena, &d->c.labels, RESTART_NEVER_LABEL, "true");
	if (!task->restart_policy) {
		task->restart_policy = arena_new(l->arena, sizeof(*task->restart_policy));
		task->restart_policy->condition = RESTART_NONE;
	}
	api_names_add_alias(l, &task->networks, d->container_name ? d->container_name :
			arena_printf(l->arena, "%s-%s-1", l->stack->name, d->details.key));
	if (d->c.hostname && !strstr(d->c.hostname, "{{"))
		api_names_add_alias(l, &task->networks, d->c.hostname);
	if (d->container_name && api_names_claim(l, node, "container_name", d->container_name) < 0)
		return ERR_INVALID;
	return api_names_claim(l, node, "name", spec->name);
}

/* Without a quota, a period restricts nothing, and the engine would refuse it beside `cpus`. */
static void drop_lone_cpu_period(struct loader *l, const struct yaml *node)
{
	if (!l->run[RUN_CPU_PERIOD].count || l->run[RUN_CPU_QUOTA].count)
		return;
	l->run[RUN_CPU_PERIOD].count = 0;
	load_warn(l, yaml_get(node, "cpu_period"),
		  "\"cpu_period\" is ignored: stacks apply it only with \"cpu_quota\"");
}

static int load_service(struct loader *l, const struct yaml *node)
{
	struct draft *d = arena_new(l->arena, sizeof(*d));
	struct service_spec *spec = LIST_AT(&l->stack->services, struct service_spec,
					    l->stack->services.count++);
	const struct variable_use *uses = NULL;
	int err = load_check_key(l, node);

	if (err < 0)
		return err;
	l->uses = &uses;
	spec->name = api_names_service(l, node->key);
	d->details.key = arena_str(l->arena, node->key);
	d->details.place = load_place(l, node);
	l->service = &d->details;
	err = check_name(l, node, spec->name);
	if (err == 0 && yaml_is_null(node))
		err = load_fail(l, node, "must be a mapping");
	if (err == 0)
		err = load_map(l, node, service_keys, d);
	if (err == 0 && !load_is_compose(l))
		drop_lone_cpu_period(l, node);
	if (err == 0)
		err = finish_container(l, node, d);
	if (err == 0 && d->restart) {
		load_enter(l, SLICE("restart"));
		err = deploy_restart(l, d->restart, d->deploy.restart_policy != NULL,
				     &spec->task_template.restart_policy);
		load_leave(l);
		if (d->deploy.restart_policy && d->restart->text.len && load_is_compose(l))
			deploy_complete_restart(node, spec->task_template.restart_policy,
						d->deploy.restart_policy);
	}
	if (err == 0)
		err = check_endpoint_mode(l, node, d);
	if (err == 0)
		err = check_short_limits(l, node, d);
	l->uses = NULL;
	if (err < 0)
		return err;
	finish_spec(l, d, spec);
	if (job_keys_load(l, node, spec) < 0)
		return ERR_INVALID;
	scheduled_job_keep_policy(spec);
	err = network_mode_attach(l, node, spec);
	if (err == 0 && load_is_compose(l))
		err = finish_for_compose(l, node, d, spec);
	if (err == 0)
		err = finish_options(l, node, d);
	l->uses = &uses;
	if (err == 0 && d->details.hooks.at[HOOK_PRE_START].count)
		err = pre_start_steps_load(l, node, &spec->task_template);
	if (err == 0 && load_is_compose(l))
		variable_uses_finish(l, node, &d->details);
	l->uses = NULL;
	*(struct stack_service *)load_item(l, &l->stack->details, sizeof(d->details)) = d->details;
	return err;
}

int services_load(struct loader *l, const struct yaml *node)
{
	int err = 0;

	if (node->type != YAML_MAP)
		return load_fail(l, node, "must be a mapping");
	if (node->count == 0)	/* of Compose's commands, only a deploy needs an active service */
		return l->stack->inactive.count && load_is_compose(l) ? 0 :
			load_fail(l, node, "there are no services");
	if (node->count > MODEL_LIST_MAX)
		return load_error(l, ERR_LIMIT, node, "has more than %d services", MODEL_LIST_MAX);
	l->stack->services.items = arena_array(l->arena, node->count, sizeof(struct service_spec));
	for (const struct yaml *child = node->first; child && err == 0; child = child->next) {
		load_enter(l, child->key);
		err = load_service(l, child);
		load_leave(l);
	}
	if (err == 0 && load_is_compose(l))
		err = shares_load(l, node);
	if (err == 0)
		err = build_keys_link(l);
	if (err == 0)
		err = order_load(l, node);
	return err == 0 ? job_keys_link(l, node) : err;
}
