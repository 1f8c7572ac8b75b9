/* Loads a service's `deploy:`, and `restart:`, which replaces a missing restart_policy. */

#include "applets/stack/load/private.h"

/* ---- resources ----------------------------------------------------------------- */

/* The least that an engine accepts. */
#define CPUS_MIN INT64_C(1000000)
#define MEMORY_MIN (INT64_C(4) << 20)

static int load_cpus(struct loader *l, const struct yaml *value, void *to)
{
	int64_t *cpus = to;
	int err = value_nano(l, value, to);

	if (err == 0 && *cpus && *cpus < CPUS_MIN)
		return load_fail(l, value, "%.*s is too small: the minimum is 0.001",
			SLICE_SHOWN(value->text));
	return err;
}

static int load_memory(struct loader *l, const struct yaml *value, void *to)
{
	int64_t *bytes = to;
	int err = value_size(l, value, to);

	if (err == 0 && *bytes && *bytes < MEMORY_MIN)
		return load_fail(l, value, "%.*s is too small: the minimum is 4M",
			SLICE_SHOWN(value->text));
	return err;
}

#define LIMIT(name_, load_, member) \
	{ name_, load_, offsetof(struct resource_limits, member), KEY_LOAD }

static const struct key limit_keys[] = {
	LIMIT("cpus", load_cpus, nano_cpus),
	LIMIT("memory", load_memory, memory_bytes),
	LIMIT("pids", value_integer, pids),
	{ NULL },
};

/* ---- generic resources: - discrete_resource_spec: {kind: gpu, value: 2} -------- */

static const struct key discrete_keys[] = {
	{ "kind", value_text, offsetof(struct discrete_resource, kind), KEY_LOAD },
	{ "value", value_integer, offsetof(struct discrete_resource, value), KEY_LOAD },
	{ NULL },
};

static int load_discrete(struct loader *l, const struct yaml *value, void *to)
{
	struct discrete_resource *r = arena_new(l->arena, sizeof(*r));

	*(struct discrete_resource **)to = r;
	return load_map(l, value, discrete_keys, r);
}

static const struct key generic_keys[] = {
	{ "discrete_resource_spec", load_discrete, offsetof(struct generic_resource, discrete),
	  KEY_LOAD },
	{ NULL },
};

static int load_generic(struct loader *l, const struct yaml *value, void *to)
{
	int err = load_check_list(l, value);

	for (const struct yaml *item = value->first; item && err == 0; item = item->next) {
		struct generic_resource *r = load_item(l, to, sizeof(*r));

		err = load_map(l, item, generic_keys, r);
		if (err == 0 && (!r->discrete || !r->discrete->kind))
			err = load_fail(l, item, "needs \"discrete_resource_spec\" with \"kind\"");
	}
	return err;
}

static const struct key reservation_keys[] = {
	LIMIT("cpus", load_cpus, nano_cpus),
	LIMIT("memory", load_memory, memory_bytes),
	LIMIT("generic_resources", load_generic, generic_resources),
	{ "devices", run_keys_load_gpus, 0, KEY_HARMLESS },
	{ NULL },
};

static int load_amounts(struct loader *l, const struct yaml *value, const struct key *keys,
			struct resource_limits **to)
{
	*to = arena_new(l->arena, sizeof(**to));
	return load_map(l, value, keys, *to);
}

static int load_limits(struct loader *l, const struct yaml *value, void *to)
{
	return load_amounts(l, value, limit_keys, to);
}

static int load_reservations(struct loader *l, const struct yaml *value, void *to)
{
	return load_amounts(l, value, reservation_keys, to);
}

static const struct key resource_keys[] = {
	{ "limits", load_limits, offsetof(struct resources, limits), KEY_LOAD },
	{ "reservations", load_reservations, offsetof(struct resources, reservations), KEY_LOAD },
	{ NULL },
};

static int load_resources(struct loader *l, const struct yaml *value, void *to)
{
	return load_map(l, value, resource_keys, to);
}

/* ---- restart ------------------------------------------------------------------- */

static int load_condition(struct loader *l, const struct yaml *value, void *to)
{
	static const char *const names[] = { "any", "on-failure", "none", NULL };
	int is_no = slice_is(value->text, "no");

	/* Compose takes the engine's words, too. */
	if (load_is_compose(l) && (is_no || slice_is(value->text, "always") ||
				   slice_is(value->text, "unless-stopped"))) {
		*(int *)to = is_no ? RESTART_NONE : RESTART_ANY;
		return 0;
	}
	return value_choice(l, value, names, to);
}

#define RESTART(name_, load_, member) \
	{ name_, load_, offsetof(struct restart_policy, member), KEY_LOAD }

static const struct key restart_keys[] = {
	RESTART("condition", load_condition, condition),
	RESTART("delay", value_duration_opt, delay),
	RESTART("max_attempts", value_count, max_attempts),
	RESTART("window", value_duration_opt, window),
	{ NULL },
};

static int load_restart_policy(struct loader *l, const struct yaml *value, void *to)
{
	struct restart_policy *policy = arena_new(l->arena, sizeof(*policy));

	*(struct restart_policy **)to = policy;
	return load_map(l, value, restart_keys, policy);
}

int deploy_restart(struct loader *l, const struct yaml *value, int has_policy,
		   struct restart_policy **to)
{
	struct slice count = value->text, name = slice_cut(&count, ':');
	struct restart_policy *policy = arena_new(l->arena, sizeof(*policy));

	if (value->type != YAML_SCALAR)
		return load_fail(l, value, "must be a text");
	*to = NULL;
	/* Docker's client sends no policy for it, and then the default is "any". */
	if (slice_is(value->text, "no") && !has_policy && !load_is_compose(l))
		load_warn(l, value, "\"no\" means nothing in a stack, as with docker: to run a "
			"task only once, set deploy.restart_policy.condition to none, or use "
			LOAD_COMPOSE_UP);
	if (value->text.len == 0 || slice_is(value->text, "no") ||
	    (load_is_compose(l) && slice_is(value->text, "none")))
		return 0;
	*to = policy;
	policy->condition = RESTART_ANY;
	if (slice_is(value->text, "always") || slice_is(value->text, "unless-stopped") ||
	    (load_is_compose(l) && slice_is(value->text, "any")))
		return 0;
	policy->condition = RESTART_ON_FAILURE;
	if (!slice_is(name, "on-failure"))
		return load_fail(l, value, "\"%.*s\" is not no, always, unless-stopped, on-failure "
			"or on-failure:N", SLICE_SHOWN(value->text));
	if (count.data && slice_to_u64(count, INT32_MAX, &policy->max_attempts) < 0)
		return load_fail(l, value, "\"%.*s\" is not a number of attempts",
			SLICE_SHOWN(count));
	return 0;
}

/* ---- update -------------------------------------------------------------------- */

static int load_failure(struct loader *l, const struct yaml *value, void *to)
{
	static const char *const names[] = { "pause", "continue", "rollback", NULL };

	return value_choice(l, value, names, to);
}

static int load_order(struct loader *l, const struct yaml *value, void *to)
{
	static const char *const names[] = { "stop-first", "start-first", NULL };

	return value_choice(l, value, names, to);
}

static int load_ratio(struct loader *l, const struct yaml *value, void *to)
{
	int64_t *ratio = to;
	int err = value_nano(l, value, ratio);

	if (err == 0 && *ratio > 1000000000)
		return load_fail(l, value, "\"%.*s\" is not between 0 and 1",
			SLICE_SHOWN(value->text));
	return err;
}

#define UPDATE(name_, load_, member) \
	{ name_, load_, offsetof(struct update_config, member), KEY_LOAD }

static const struct key update_keys[] = {
	UPDATE("parallelism", value_count, parallelism),
	UPDATE("delay", value_duration, delay),
	UPDATE("failure_action", load_failure, failure_action),
	UPDATE("monitor", value_duration, monitor),
	UPDATE("max_failure_ratio", load_ratio, max_failure_ratio),
	UPDATE("order", load_order, order),
	{ NULL },
};

static int load_update(struct loader *l, const struct yaml *value, void *to)
{
	struct update_config *config = arena_new(l->arena, sizeof(*config));

	config->parallelism = 1;
	*(struct update_config **)to = config;
	return load_map(l, value, update_keys, config);
}

/* ---- placement ----------------------------------------------------------------- */

static const struct key preference_keys[] = {
	{ "spread", value_text, offsetof(struct preference, spread.label), KEY_LOAD },
	{ NULL },
};

static int load_preferences(struct loader *l, const struct yaml *value, void *to)
{
	struct list *all = to;
	int err = load_check_list(l, value);

	*all = (struct list){ arena_array(l->arena, value->count, sizeof(struct preference)), 0 };
	for (const struct yaml *item = value->first; item && err == 0; item = item->next) {
		struct preference *p = LIST_AT(all, struct preference, all->count++);

		err = load_map(l, item, preference_keys, p);
		if (err == 0 && !p->spread.label)
			err = load_fail(l, item, "a preference needs \"spread\"");
	}
	return err;
}

#define PLACEMENT(name_, load_, member) \
	{ name_, load_, offsetof(struct placement, member), KEY_LOAD }

static const struct key placement_keys[] = {
	PLACEMENT("constraints", value_strings, constraints),
	PLACEMENT("preferences", load_preferences, preferences),
	PLACEMENT("max_replicas_per_node", value_count, max_replicas),
	{ NULL },
};

static int load_placement(struct loader *l, const struct yaml *value, void *to)
{
	return load_map(l, value, placement_keys, to);
}

/* ---- the whole section ------------------------------------------------------------- */

static int load_endpoint_mode(struct loader *l, const struct yaml *value, void *to)
{
	static const char *const names[] = { "vip", "dnsrr", NULL };

	return value_choice(l, value, names, to);
}

#define DEPLOY(name_, load_, member) \
	{ name_, load_, offsetof(struct deploy, member), KEY_LOAD }

static const struct key deploy_keys[] = {
	DEPLOY("mode", value_node, mode_at),
	DEPLOY("replicas", value_count_opt, replicas),
	DEPLOY("endpoint_mode", load_endpoint_mode, endpoint_mode),
	DEPLOY("labels", value_labels, labels),
	DEPLOY("resources", load_resources, resources),
	DEPLOY("restart_policy", load_restart_policy, restart_policy),
	DEPLOY("update_config", load_update, update_config),
	DEPLOY("rollback_config", load_update, rollback_config),
	DEPLOY("placement", load_placement, placement),
	{ NULL },
};

static int read_deploy_mode(struct loader *l, struct deploy *d)
{
	/* Every second one is global, the last two are jobs. */
	static const char *const names[] = {
		"replicated", "global", "replicated-job", "global-job", NULL,
	};
	int mode = 0, err;

	if (!d->mode_at)
		return 0;
	load_enter(l, SLICE("mode"));
	err = value_choice(l, d->mode_at, names, &mode);
	if (err == 0 && mode % 2 && d->replicas)
		err = load_fail(l, d->mode_at, "replicas can only be used with "
			"replicated or replicated-job mode");
	load_leave(l);
	d->global = mode % 2;
	d->job = mode > 1;
	return err;
}

int deploy_load(struct loader *l, const struct yaml *value, void *to)
{
	int err = load_map(l, value, deploy_keys, to);

	return err == 0 ? read_deploy_mode(l, to) : err;
}

void deploy_complete_restart(const struct yaml *service, const struct restart_policy *of_restart,
			     struct restart_policy *policy)
{
	const struct yaml *given = yaml_get(yaml_get(service, "deploy"), "restart_policy");

	if (!yaml_get(given, "condition"))
		policy->condition = of_restart ? of_restart->condition : RESTART_NONE;
	if (!yaml_get(given, "max_attempts") && of_restart &&
	    of_restart->condition == policy->condition)
		policy->max_attempts = of_restart->max_attempts;
}

bool deploy_restarts_always(const struct yaml *service)
{
	const struct yaml *policy = yaml_get(yaml_get(service, "deploy"), "restart_policy");
	const struct yaml *condition = yaml_get(policy, "condition");
	const struct yaml *restart = yaml_get(service, "restart");

	/* The swarm's "any" says nothing about a stop by hand. */
	if (condition && !slice_is(condition->text, "any"))
		return slice_is(condition->text, "always");
	return restart && (slice_is(restart->text, "always") || slice_is(restart->text, "any"));
}
