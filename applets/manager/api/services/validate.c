/*
 * Checks specs. Implements the validate part of private.h. Error texts are swarmkit's
 * (controlapi/service.go, common.go). Where swarmkit leaves a check to the agent, this file checks
 * early and uses the text that the engine would return much later.
 */
#include <stdio.h>
#include <string.h>
#include "applets/manager/api/private.h"
#include "applets/manager/orchestrate/autoscale.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/placement/constraint.h"
#include "applets/lib/flags/api_mounts.h"
#include "applets/lib/flags/ports.h"
#include "applets/lib/routes/labelled.h"
#include "base/timefmt.h"
#include "docker/reference.h"
#include "applets/lib/engine/template.h"
#include "applets/lib/model/hooks.h"
#include "applets/lib/model/share.h"
#include "applets/lib/model/pre_start.h"

enum {
	NANO_CPUS_MIN = 1000000,		/* 0.001 CPU */
	MEMORY_BYTES_MIN = 4 * 1024 * 1024,
	NANO = 1000000000,
	GENERIC_KINDS_MAX = 64,			/* each task repeats them */
};

#define INVALID(msg, ...) errmsg_set(msg, 400, INVALID_ARGUMENT __VA_ARGS__)

int validate_name(const char *name, struct errmsg *msg)
{
	if (!name || !*name)
		return INVALID(msg, "meta: name must be provided");
	if (strlen(name) > NAME_MAX_LEN)
		return INVALID(msg, "name must be 63 characters or fewer");
	if (!name_is_valid(slice_of(name)))
		return INVALID(msg, "name must be valid as a DNS name component");
	return 0;
}

static int check_labels(const struct labels *labels, struct errmsg *msg)
{
	for (uint32_t i = 0; i < labels->count; i++) {
		if (!*labels->items[i].key)
			return INVALID(msg, "a label's name must not be empty");
	}
	return 0;
}

static int check_env(const struct strings *env, struct errmsg *msg)
{
	for (uint32_t i = 0; i < env->count; i++) {
		if (!*env->items[i] || env->items[i][0] == '=')
			return INVALID(msg, "ContainerSpec: invalid environment variable: %s",
					   env->items[i]);
	}
	return 0;
}

/* A path that contains a template is complete only on the node. */
static int is_absolute(const char *path)
{
	return path[0] == '/' || strstr(path, "{{") != NULL;
}

static int check_mount(const struct mount *m, struct errmsg *msg)
{
	const char *type = m->type && *m->type ? m->type : "volume";
	const char *target = m->target ? m->target : "", *source = m->source ? m->source : "";
	int is_bind = strcmp(type, "bind") == 0, is_tmpfs = strcmp(type, "tmpfs") == 0;

	if (!is_bind && !is_tmpfs && strcmp(type, "volume") != 0)
		return INVALID(msg, "ContainerSpec: mount type \"%s\" is unknown or not "
				   "supported: must be bind, volume or tmpfs", type);
	if (!is_absolute(target))
		return INVALID(msg, "ContainerSpec: invalid mount target, must be an absolute "
				   "path: %s", target);
	if (is_bind && !is_absolute(source))
		return INVALID(msg, "ContainerSpec: invalid bind mount source, must be an "
				   "absolute path: %s", source);
	if (is_tmpfs && *source)
		return INVALID(msg, "ContainerSpec: invalid tmpfs source, source must be empty: %s",
				   source);
	return 0;
}

static int check_mounts(const struct list *mounts, struct errmsg *msg)
{
	int status;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);

		if ((status = check_mount(m, msg)))
			return status;
		for (uint32_t j = 0; j < i; j++) {
			if (strcmp(LIST_AT(mounts, struct mount, j)->target, m->target) == 0)
				return INVALID(msg, "ContainerSpec: duplicate mount point: %s",
						   m->target);
		}
	}
	return 0;
}

static int check_health(const struct health_config *h, struct errmsg *msg)
{
	const struct {
		const char *name;
		int64_t ns;
	} times[] = {
		{ "Interval", h->interval }, { "Timeout", h->timeout },
		{ "StartPeriod", h->start_period }, { "StartInterval", h->start_interval },
	};

	for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
		if (times[i].ns != 0 && times[i].ns < MS_NS)
			return INVALID(msg, "ContainerSpec: %s in HealthConfig cannot be less "
					   "than 1ms", times[i].name);
	}
	if (h->retries < 0)
		return INVALID(msg, "ContainerSpec: Retries in HealthConfig cannot be negative");
	if (h->test.count && strcmp(h->test.items[0], "NONE") != 0 &&
	    strcmp(h->test.items[0], "CMD") != 0 && strcmp(h->test.items[0], "CMD-SHELL") != 0)
		return INVALID(msg, "ContainerSpec: unknown type of health check \"%s\": must "
				   "be NONE, CMD or CMD-SHELL", h->test.items[0]);
	return 0;
}

static int check_container(const struct container_spec *spec, struct errmsg *msg)
{
	int status;

	if (!spec->image || !*spec->image)
		return INVALID(msg, "ContainerSpec: image reference must be provided");
	if (!reference_is_valid(slice_of(spec->image)))
		return INVALID(msg, "ContainerSpec: \"%s\" is not a valid repository/tag",
				   spec->image);
	if ((status = check_mounts(&spec->mounts, msg)) || (status = check_env(&spec->env, msg)) ||
	    (status = check_labels(&spec->labels, msg)))
		return status;
	if (spec->healthcheck && (status = check_health(spec->healthcheck, msg)))
		return status;
	if (spec->stop_grace_period && *spec->stop_grace_period < 0)
		return INVALID(msg, "ContainerSpec: stop-grace-period cannot be negative");
	return 0;
}

/* Evaluates the templates for an invented task, so that errors show before tasks fail. */
static int check_templates(struct arena *a, const struct container_spec *spec, struct errmsg *msg)
{
	static const struct template_node node = { "id", "host", "linux", "x86_64" };
	static const struct task task = { .meta.id = "id", .service_id = "id",
					  .service_name = "name", .slot = 1 };
	size_t work = 0;
	const struct template_values values = { &task, "name.1.id", &node, 0, &work };
	struct errmsg why = { "" };

	if (spec->hostname && !template_expand(a, &values, spec->hostname, &why))
		return INVALID(msg, "ContainerSpec: hostname: %s", why.text);
	for (uint32_t i = 0; i < spec->env.count; i++)
		if (!template_expand(a, &values, spec->env.items[i], &why))
			return INVALID(msg, "ContainerSpec: environment: %s", why.text);
	for (uint32_t i = 0; i < spec->mounts.count; i++) {
		const struct mount *m = LIST_AT(&spec->mounts, struct mount, i);

		if ((m->source && !template_expand(a, &values, m->source, &why)) ||
		    (m->target && !template_expand(a, &values, m->target, &why)))
			return INVALID(msg, "ContainerSpec: mounts: %s", why.text);
	}
	return 0;
}

static int check_limits(const struct resource_limits *r, struct errmsg *msg)
{
	if (!r)
		return 0;
	if (r->nano_cpus != 0 && r->nano_cpus < NANO_CPUS_MIN)
		return INVALID(msg, "invalid cpu value %g: Must be at least 0.001",
				   (double)r->nano_cpus / NANO);
	if (r->memory_bytes != 0 && r->memory_bytes < MEMORY_BYTES_MIN)
		return INVALID(msg, "invalid memory value %lld: Must be at least 4MiB",
				   (long long)r->memory_bytes);
	if (r->pids < -1)
		return INVALID(msg, "invalid pids limit %lld", (long long)r->pids);
	if (r->generic_resources.count > GENERIC_KINDS_MAX)
		return INVALID(msg, "more than %d generic resources", GENERIC_KINDS_MAX);
	for (uint32_t i = 0; i < r->generic_resources.count; i++) {
		const struct generic_resource *g =
			LIST_AT(&r->generic_resources, struct generic_resource, i);

		if (g->discrete ? !g->discrete->kind || g->discrete->value < 0 : !g->named)
			return INVALID(msg, "invalid generic resource: must be a number of a kind");
	}
	return 0;
}

static int check_resources(struct call *c, const struct resources *r, struct errmsg *msg)
{
	const struct service_spec *old = replaced_spec(c);
	const struct resources *had = old ? old->task_template.resources : NULL;
	int status;

	if (!r || (had && model_equal(&resources_table, r, had)))
		return 0;
	status = check_limits(r->limits, msg);
	return status ? status : check_limits(r->reservations, msg);
}

static int check_restart(const struct restart_policy *p, struct errmsg *msg)
{
	if (p && p->delay && *p->delay < 0)
		return INVALID(msg, "TaskSpec: restart-delay cannot be negative");
	if (p && p->window && *p->window < 0)
		return INVALID(msg, "TaskSpec: restart-window cannot be negative");
	return 0;
}

const struct service_spec *replaced_spec(const struct call *c)
{
	const void *found = NULL;

	if (!c->ref ||
	    state_lookup(c->turn->state, OBJECT_SERVICE, c->ref, &found, &(size_t){ 0 }) < 0)
		return NULL;
	return &((const struct service *)found)->spec;
}

/* The rules that join a setting to the rest of a spec. Each returns 0, or ERR_INVALID with why. */

static int check_scaling(struct arena *a, const struct service_spec *spec, struct errmsg *why)
{
	(void)a;
	return autoscale_check(spec, why);
}

static int check_moving(struct arena *a, const struct service_spec *spec, struct errmsg *why)
{
	(void)a;
	return settings_of_service(spec).moves_per_minute ? rebalance_check(spec, why) : 0;
}

static int check_scheduling(struct arena *a, const struct service_spec *spec, struct errmsg *why)
{
	(void)a;
	if (!settings_of_service(spec).schedule.is_set || spec->mode.replicated_job ||
	    spec->mode.global_job)
		return 0;
	return errmsg_set(why, ERR_INVALID, "only a job can have a schedule (label "
			  SCHEDULE_LABEL "): its mode must be replicated-job or global-job");
}

static int check_routing(struct arena *a, const struct service_spec *spec, struct errmsg *why)
{
	return labelled_routes(a, spec, &(struct strings){ 0 }, why);
}

static int check_volume_names(struct arena *a, const struct service_spec *spec, struct errmsg *why)
{
	const struct container_spec *c = spec->task_template.container_spec;

	(void)a;
	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		const struct slice source = slice_of(m->source);

		if (m->type && *m->type && strcmp(m->type, "volume") != 0)
			continue;
		/* A plugin has its own rules for names. */
		if (m->volume_options && m->volume_options->driver &&
		    !volume_is_local(slice_of(m->volume_options->driver->name), SLICE("")))
			continue;
		if (slice_has_prefix(source, "/") || slice_has_prefix(source, "./") ||
		    slice_has_prefix(source, "../") || slice_has_prefix(source, "~/"))
			return errmsg_set(why, ERR_INVALID, "ContainerSpec: invalid volume mount "
					  "source %.200s: a volume has a name, not a path. For a "
					  "folder of the host, use type=bind and an absolute path",
					  m->source);
	}
	return 0;
}

/* Returns 1 if the stored labels have each of swarmbox's labels, with the same value. */
static int has_no_new_setting(const struct labels *labels, const struct labels *stored)
{
	for (uint32_t i = 0; i < labels->count; i++) {
		const struct label *l = &labels->items[i];
		const char *old;

		if (!settings_find(l->key, SETTING_OF_SERVICE))
			continue;
		old = labels_get(stored, l->key);
		if (!old || strcmp(old, l->value) != 0)
			return 0;
	}
	return 1;
}

/* No rule reads the networks, which a request may name otherwise than the stored spec does. */
static bool is_same_for_rules(const struct service_spec *old, const struct service_spec *spec)
{
	struct service_spec renamed = *spec;

	renamed.task_template.networks = old->task_template.networks;
	return model_equal(&service_spec_table, old, &renamed);
}

/* A rule that the stored spec breaks, too, blocks only an update that brings a new setting. */
static int check_settings(struct call *c, const struct service_spec *spec, struct errmsg *msg)
{
	static int (*const rules[])(struct arena *, const struct service_spec *,
				    struct errmsg *) = {
		check_scaling, copies_check, check_moving, check_scheduling, check_routing,
		api_mounts_check, check_volume_names,
	};
	const struct service_spec *old = replaced_spec(c);
	const struct container_spec *container = spec->task_template.container_spec;
	struct arena *a = c->turn->arena;
	struct errmsg why = { "" };

	if (settings_check(&spec->labels, SETTING_OF_SERVICE, old ? &old->labels : NULL, &why) < 0)
		return INVALID(msg, "%s", why.text);
	if (container && settings_check(&container->labels, SETTING_OF_CONTAINER,
			old ? &old->task_template.container_spec->labels : NULL, &why) < 0)
		return INVALID(msg, "%s", why.text);
	if (old && container && is_same_for_rules(old, spec))
		return 0;
	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules); i++) {
		if (rules[i](a, spec, &why) < 0 &&
		    !(old && container && rules[i](a, old, NULL) < 0 &&
		      has_no_new_setting(&spec->labels, &old->labels) &&
		      has_no_new_setting(&container->labels,
					 &old->task_template.container_spec->labels)))
			return INVALID(msg, "%s", why.text);
	}
	return 0;
}

/* Docker answers an invalid constraint with status 500 and code Unknown. */
static int check_placement(struct call *c, const struct placement *p, struct errmsg *msg)
{
	const struct service_spec *old = replaced_spec(c);
	const struct placement *had = old ? old->task_template.placement : NULL;
	struct errmsg why = { "" };

	for (uint32_t i = 0; p && i < p->constraints.count; i++) {
		if (constraint_check(p->constraints.items[i], &why) < 0 &&
		    !(had && strings_have(&had->constraints, p->constraints.items[i])))
			return errmsg_set(msg, 500, UNKNOWN "%s: %s", why.text,
					  p->constraints.items[i]);
	}
	if (p && p->preferences.count > SPREAD_LEVELS_MAX &&
	    !(had && p->preferences.count <= had->preferences.count))
		return INVALID(msg, "Placement: more than %d preferences", SPREAD_LEVELS_MAX);
	return 0;
}

static int check_task(struct call *c, const struct task_spec *t, struct errmsg *msg)
{
	int status;

	if (t->runtime && *t->runtime && strcmp(t->runtime, "container") != 0)
		return errmsg_set(msg, 501,
				  UNIMPLEMENTED "TaskSpec: runtime \"%s\" is not supported: "
				  "must be container", t->runtime);
	if ((t->plugin_spec && t->plugin_spec->extra.len) ||
	    (t->attachment_spec && t->attachment_spec->extra.len))
		return errmsg_set(msg, 501,
				  UNIMPLEMENTED "TaskSpec: only containers are supported");
	if (!t->container_spec)
		return errmsg_set(msg, 400, "mismatched Runtime and *Spec fields");
	if ((status = check_container(t->container_spec, msg)) ||
	    (status = check_resources(c, t->resources, msg)) ||
	    (status = check_restart(t->restart_policy, msg)))
		return status;
	return check_placement(c, t->placement, msg);
}

static int check_job(const struct service_spec *spec, struct errmsg *msg)
{
	const struct job_mode *job = spec->mode.replicated_job;

	if (!job && !spec->mode.global_job)
		return 0;
	if (in_place_is_set(&spec->task_template))
		return INVALID(msg, "a job cannot restart in place: drop the label " RESTART_LABEL);
	if (job && (*job->max_concurrent == 0 || *job->max_concurrent > REPLICAS_MAX))
		return INVALID(msg, "Maximum concurrent jobs must be 1 to %d", REPLICAS_MAX);
	if (job && *job->total_completions > REPLICAS_MAX)
		return INVALID(msg, "Total completed jobs must not be larger than %d",
				   REPLICAS_MAX);
	if (spec->update_config || spec->rollback_config)
		return INVALID(msg, "update and rollback configuration is not supported for jobs");
	return 0;
}

static int check_service_mode(const struct service_mode *m, struct errmsg *msg)
{
	if (!!m->replicated + !!m->global + !!m->replicated_job + !!m->global_job > 1)
		return errmsg_set(msg, 400, "must specify only one service mode");
	if (m->extra.len)
		return errmsg_set(msg, 501, UNIMPLEMENTED "this service mode is not supported");
	if (m->replicated && m->replicated->replicas &&
	    *m->replicated->replicas > REPLICAS_MAX)
		return INVALID(msg, "Number of replicas must not be larger than %d",
				   REPLICAS_MAX);
	return 0;
}

static int check_update(const struct update_config *u, struct errmsg *msg)
{
	if (!u)
		return 0;
	if (u->delay < 0)
		return INVALID(msg, "TaskSpec: update-delay cannot be negative");
	if (u->monitor < 0)
		return INVALID(msg, "TaskSpec: update-monitor cannot be negative");
	if (u->max_failure_ratio < 0 || u->max_failure_ratio > NANO)
		return INVALID(msg, "TaskSpec: update-maxfailureratio cannot be less than 0 or "
				   "bigger than 1");
	return 0;
}

static int check_port_config(const struct endpoint_spec *e, const struct port_config *p,
			     struct errmsg *msg)
{
	if (p->target_port < 1 || p->target_port > 65535)
		return INVALID(msg, "EndpointSpec: invalid target port %llu: must be 1 to 65535",
				   (unsigned long long)p->target_port);
	if (p->published_port > 65535)
		return INVALID(msg, "EndpointSpec: invalid published port %llu: must be 1 to "
				   "65535, or 0 for any", (unsigned long long)p->published_port);
	if (p->publish_mode != PUBLISH_INGRESS)
		return 0;
	if (e->mode == ENDPOINT_DNSRR)
		return INVALID(msg, "EndpointSpec: port published with ingress mode can't be "
				   "used with dnsrr mode: publish it with mode=host, or use the "
				   "endpoint mode vip");
	if (p->protocol == PROTOCOL_SCTP)
		return errmsg_set(msg, 501,
				  UNIMPLEMENTED "EndpointSpec: sctp ports can only be published "
				  "in host mode");
	return 0;
}

static int check_endpoint(const struct endpoint_spec *e, struct errmsg *msg)
{
	int status;

	for (uint32_t i = 0; e && i < e->ports.count; i++) {
		const struct port_config *p = LIST_AT(&e->ports, struct port_config, i);

		if ((status = check_port_config(e, p, msg)))
			return status;
		for (uint32_t j = 0; j < i && p->published_port; j++) {
			const struct port_config *q = LIST_AT(&e->ports, struct port_config, j);

			if (ports_collide(p, q))
				return INVALID(msg, "EndpointSpec: duplicate published ports "
						   "provided: %llu",
						   (unsigned long long)p->published_port);
		}
	}
	return 0;
}

static int check_task_room(struct call *c, const struct service_spec *spec, struct errmsg *msg)
{
	if (netmap_has_room(spec, c->turn->state->objects[OBJECT_NODE].count))
		return 0;
	return INVALID(msg, "the service has too many tasks for its number of networks and "
		       "published ports: create several smaller services, or update fewer tasks "
		       "at once");
}

/* Checks the container of each pre_start step like the service's own. */
static int check_steps(struct call *c, const struct task_spec *task, struct errmsg *msg)
{
	struct arena *a = c->turn->arena;
	const struct list steps = hooks_of_spec(a, task).at[HOOK_PRE_START];
	struct errmsg why = { "" };
	int status;

	for (uint32_t i = 0; i < steps.count; i++) {
		const struct hook *step = LIST_AT(&steps, struct hook, i);

		if (!step->overrides.len)
			continue;
		const struct task_spec spec = pre_start_spec(a, task, step);

		if (!spec.container_spec)
			return INVALID(msg, "label " HOOKS_LABEL ": " HOOK_OVERRIDES
					   " must be a merge patch for a TaskSpec");
		if (settings_check(&spec.container_spec->labels, SETTING_OF_CONTAINER,
				   &task->container_spec->labels, &why) < 0)
			return INVALID(msg, "pre_start[%u]: %s", i, why.text);
		if ((status = check_container(spec.container_spec, msg)) ||
		    (status = check_resources(c, spec.resources, msg)) ||
		    (status = check_templates(a, spec.container_spec, msg)))
			return errmsg_prefix(msg, status, "pre_start[%u]", i);
	}
	return 0;
}

int validate_service(struct call *c, const struct service_spec *spec, struct errmsg *msg)
{
	struct errmsg why = { "" };
	int status;

	if ((status = check_service_mode(&spec->mode, msg)) ||
	    (status = check_job(spec, msg)) ||
	    (status = validate_name(spec->name, msg)) ||
	    (status = check_labels(&spec->labels, msg)) ||
	    (status = check_settings(c, spec, msg)) ||
	    (status = check_task(c, &spec->task_template, msg)) ||
	    (status = check_templates(c->turn->arena, spec->task_template.container_spec, msg)) ||
	    (status = check_steps(c, &spec->task_template, msg)) ||
	    (status = check_update(spec->update_config, msg)) ||
	    (status = check_update(spec->rollback_config, msg)) ||
	    (status = check_task_room(c, spec, msg)))
		return status;
	if (share_check(c->turn->arena, spec, &why) < 0 ||
	    hooks_check(c->turn->arena, &spec->task_template, &why) < 0)
		return INVALID(msg, "%s", why.text);
	return check_endpoint(spec->endpoint_spec, msg);
}
