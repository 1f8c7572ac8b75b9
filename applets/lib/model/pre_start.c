/* Implements pre_start.h.
 *
 * Easy to get wrong: this file lists what a step does not inherit, and never what it does. */
#include "applets/lib/model/pre_start.h"
#include <string.h>
#include "applets/lib/model/merge_patch.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/share.h"

#define STEP_FOLDERS "/.pre_start/"

const char *pre_start_folder(struct arena *a, uint32_t index)
{
	return arena_printf(a, STEP_FOLDERS "%u", index);
}

const char *pre_start_path_in(const char *folder, const char *target)
{
	if (!folder)
		return slice_has_prefix(slice_of(target), STEP_FOLDERS) ? nullptr : target;
	if (!slice_has_prefix(slice_of(target), folder) || target[strlen(folder)] != '/')
		return nullptr;
	return target + strlen(folder);
}

struct list pre_start_mounts_in(struct arena *a, const char *folder, const struct list *mounts)
{
	struct mount *own = arena_array(a, mounts->count, sizeof(*own));
	uint32_t count = 0;

	for (uint32_t i = 0; i < mounts->count; i++) {
		struct mount m = *LIST_AT(mounts, struct mount, i);

		m.target = pre_start_path_in(folder, m.target ? m.target : "");
		if (m.target)
			own[count++] = m;
	}
	return (struct list){ own, count };
}

/* Returns a copy of the settings that a step inherits. */
static struct task_spec copy_inherited(struct arena *a, const struct task_spec *spec)
{
	static const char *const of_service[] = {
		HOOKS_LABEL,	     RESTART_LABEL,	   RESTART_ALWAYS_LABEL,
		RESTART_NEVER_LABEL, RESTART_HEALTH_LABEL, (RUN_PREFIX "expose"),
		SHARE_VOLUMES_LABEL, /* a step gets these mounts through the service's container */
	};
	struct container_spec *c = arena_new(a, sizeof(*c));

	*c = *spec->container_spec;
	c->parsed = nullptr;
	c->mounts = c->secrets = c->configs = (struct list){};
	c->healthcheck = nullptr;
	c->tty = c->open_stdin = 0;
	for (size_t i = 0; i < sizeof(of_service) / sizeof(*of_service); i++)
		c->labels = labels_without(a, &c->labels, of_service[i]);
	return (struct task_spec){ .container_spec = c,
				   .resources = spec->resources,
				   .log_driver = spec->log_driver };
}

static bool has_variable_of(const struct strings *all, const char *entry)
{
	const size_t len = strcspn(entry, "=");

	for (uint32_t i = 0; i < all->count; i++) {
		if (strcspn(all->items[i], "=") == len && strncmp(all->items[i], entry, len) == 0)
			return true;
	}
	return false;
}

static bool has_all_variables(const struct strings *all, const struct strings *wanted)
{
	for (uint32_t i = 0; i < wanted->count; i++) {
		if (!has_variable_of(all, wanted->items[i]))
			return false;
	}
	return true;
}

static struct strings merge_variables(struct arena *a, const struct strings *inherited,
				      const struct strings *own)
{
	struct strings all = { arena_array(a, inherited->count + own->count, sizeof(char *)), 0 };

	for (uint32_t i = 0; i < inherited->count; i++) {
		if (!has_variable_of(own, inherited->items[i]))
			all.items[all.count++] = inherited->items[i];
	}
	for (uint32_t i = 0; i < own->count; i++)
		all.items[all.count++] = own->items[i];
	return all;
}

/* Returns the step's settings without its overrides. */
static struct task_spec apply_hook_members(struct arena *a, const struct task_spec *service,
					   const struct hook *step)
{
	const struct task_spec spec = copy_inherited(a, service);
	struct container_spec *c = spec.container_spec;

	c->env = merge_variables(a, &c->env, &step->env);
	if (step->image)
		c->image = step->image;
	if (step->cmd.count)
		c->args = step->cmd;
	if (step->user)
		c->user = step->user;
	if (step->working_dir)
		c->dir = step->working_dir;
	if (step->privileged)
		c->labels = labels_with(a, &c->labels, RUN_PREFIX "privileged", "true");
	return spec;
}

/* Returns the spec as JSON, or NULL if that is too long. */
static const struct json *convert_to_json(struct arena *a, const struct task_spec *spec)
{
	const struct json *root = nullptr;
	struct json_writer w;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &task_spec_table, MODEL_API, spec);
	const int err = json_parse(a, arena_copy(a, buf_slice(&text)), &root, nullptr);

	buf_wipe(&text);
	return err < 0 ? nullptr : root;
}

static struct task_spec apply_overrides(struct arena *a, const struct task_spec *base,
					struct slice overrides)
{
	const struct json *from = convert_to_json(a, base), *patch = nullptr;
	struct task_spec spec = {};
	struct json_writer w;
	struct errmsg why;
	struct buf text;

	if (!from || json_parse(a, overrides, &patch, nullptr) < 0 ||
	    json_type(patch) != JSON_OBJECT)
		return spec;
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	merge_patch_apply(a, &w, from, patch);
	const int err = model_parse(a, &task_spec_table, MODEL_API, arena_copy(a, buf_slice(&text)),
				    &spec, &why);

	buf_wipe(&text);
	/* Filter the result again, so that an override cannot add mounts, secrets or configs that
	 * the service's lists do not show. */
	return err < 0 || !spec.container_spec ? (struct task_spec){} : copy_inherited(a, &spec);
}

/* Returns the step's labels with the service's swarmbox.share.* labels for namespaces (share.h) in
 * place of its own. The node looks up only the containers that the service's labels name. */
static struct labels keep_shares(struct arena *a, const struct labels *labels,
				 const struct labels *of_service)
{
	struct labels all = *labels;

	for (enum share_kind kind = 0; kind < SHARE_VOLUMES; kind++) {
		const char *owner = labels_get(of_service, share_labels[kind]);

		all = owner ? labels_with(a, &all, share_labels[kind], owner) :
			      labels_without(a, &all, share_labels[kind]);
	}
	return all;
}

struct task_spec pre_start_spec(struct arena *a, const struct task_spec *service,
				const struct hook *step)
{
	struct task_spec spec = apply_hook_members(a, service, step);

	if (step->overrides.len)
		spec = apply_overrides(a, &spec, step->overrides);
	struct container_spec *c = spec.container_spec;

	if (!c)
		return spec;
	c->labels = keep_shares(a, &c->labels, &service->container_spec->labels);
	spec.placement = service->placement;
	spec.networks = service->networks;
	if (step->network) {
		struct network_target *only = arena_array(a, 1, sizeof(*only));

		only->target = step->network;
		spec.networks = (struct list){ only, 1 };
		c->labels = labels_without(a, &c->labels, SHARE_NETWORK_LABEL);
	}
	return spec;
}

struct list pre_start_all_specs(struct arena *a, const struct task_spec *service)
{
	const struct list steps = hooks_of_spec(a, service).at[HOOK_PRE_START];
	struct task_spec *all = arena_array(a, steps.count + 1, sizeof(*all));
	uint32_t count = 0;

	all[count++] = *service;
	for (uint32_t i = 0; i < steps.count; i++) {
		all[count] = pre_start_spec(a, service, LIST_AT(&steps, struct hook, i));
		if (all[count].container_spec)
			count++;
	}
	return (struct list){ all, count };
}

void pre_start_store(struct arena *a, const struct task_spec *service,
		     const struct task_spec *wanted, struct hook *step)
{
	const struct task_spec from = apply_hook_members(a, service, step);
	const struct task_spec to = copy_inherited(a, wanted);
	struct container_spec *c = to.container_spec;
	struct json_writer w;
	struct buf patch;

	/* Store the step's variables separately: a patch would have to repeat all of the service's
	 * variables to change one. */
	for (uint32_t i = 0; i < c->env.count; i++) {
		if (!strings_have(&from.container_spec->env, c->env.items[i]))
			step->env = merge_variables(a, &step->env,
						    &(struct strings){ &c->env.items[i], 1 });
	}
	/* Leave the variables out of the patch, unless the step removes one, which only the patch
	 * can do. */
	if (has_all_variables(&c->env, &from.container_spec->env))
		c->env = from.container_spec->env;
	c->image = from.container_spec->image;
	buf_init(&patch, JSON_TEXT_MAX);
	json_begin(&w, &patch);
	merge_patch_write(a, &w, convert_to_json(a, &from), convert_to_json(a, &to));
	if (!slice_is(buf_slice(&patch), "{}"))
		step->overrides = arena_copy(a, buf_slice(&patch));
	buf_done(&patch);
}
