/* Implements as_compose_file.h.
 *
 * import/unload.h converts the settings that Docker's API has. This file first undoes what `up` has
 * added to the specs, and then adds the keys that only Compose has. Settings that no key can
 * express are written under "x-" keys, so nothing that is deployed is missing. */
#include "applets/stack/compose/stored/as_compose_file.h"
#include <string.h>
#include "applets/stack/compose/project/project_paths.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/stored/stored_hooks.h"
#include "applets/stack/compose/stored/stored_jobs.h"
#include "applets/stack/import/unload.h"
#include "codec/yaml.h"
#include "applets/lib/model/projected.h"
#include "applets/lib/model/settings.h"

#define ESCAPED_BRACES "{{\"{{\"}}"

struct describer {
	const struct project *project;
	struct arena *arena;
	struct tree *file;
	/* declarations by section and key; they replace those of unload_service */
	struct tree *declared;
};

static struct tree *add_declaration(struct describer *describer, const char *section,
				    const char *key, const char *name)
{
	struct tree *all = unload_member(describer->arena, describer->declared, section);
	struct tree *entry = unload_member(describer->arena, all, key);

	tree_set_text(describer->arena, entry, "name", name);
	return entry;
}

/* ---- labels and variables ---- */

static bool is_generated_label(const char *key)
{
	static const char *const generated[] = {
		FILES_LABEL,   FOLDERS_LABEL,	     HOOKS_LABEL,	  NEEDS_LABEL,
		ORIGIN_LABEL,  PUSHED_LABEL,	     RESTART_NEVER_LABEL, SOURCES_LABEL,
		RESTART_LABEL, RESTART_ALWAYS_LABEL, TOGETHER_LABEL,
	};

	for (size_t i = 0; i < sizeof(generated) / sizeof(*generated); i++) {
		if (strcmp(key, generated[i]) == 0)
			return true;
	}
	return slice_has_prefix(slice_of(key), PROJECT_LABELS) ||
	       slice_has_prefix(slice_of(key), "com.docker.stack.");
}

static struct labels list_written_labels(struct arena *a, const struct labels *all)
{
	struct labels written = {};

	for (const struct label *l = all->items; l < all->items + all->count; l++) {
		if (!is_generated_label(l->key))
			written = labels_with(a, &written, l->key, l->value);
	}
	return written;
}

static const char *unescape_braces(struct arena *a, const char *text)
{
	const char *done = "";

	for (const char *at = strstr(text, ESCAPED_BRACES); at; at = strstr(text, ESCAPED_BRACES)) {
		done = arena_printf(a, "%s%.*s{{", done, (int)(at - text), text);
		text = at + strlen(ESCAPED_BRACES);
	}
	return arena_printf(a, "%s%s", done, text);
}

static void put_label_map(struct arena *a, struct tree *to, const char *key,
			  const struct labels *all)
{
	for (const struct label *l = all->items; l < all->items + all->count; l++) {
		struct tree *value = unload_member(a, unload_member(a, to, key), l->key);

		value->type = JSON_STRING;
		value->text = l->value;
	}
}

/* ---- what the services use: each gets its key in place of its name or id ---- */

static const char *declare_volume(struct describer *describer, const struct mount *v)
{
	const struct volume_options *o = v->volume_options;
	const char *own = o ? labels_get(&o->labels, STACK_VOLUME_LABEL) : nullptr;
	const char *key = own ? own : stack_fit_name(describer->arena, v->source);
	struct tree *entry = add_declaration(describer, "volumes", key, v->source);

	if (!o || !labels_get(&o->labels, STACK_LABEL)) {
		tree_set_bool(describer->arena, entry, "external", 1);
		return key;
	}
	const struct labels labels = list_written_labels(describer->arena, &o->labels);

	put_label_map(describer->arena, entry, "labels", &labels);
	if (o->driver && o->driver->name)
		tree_set_text(describer->arena, entry, "driver", o->driver->name);
	if (o->driver)
		put_label_map(describer->arena, entry, "driver_opts", &o->driver->options);
	return key;
}

/* Returns "./data" for a folder of the project, wherever the swarm has it; else the source. */
static const char *find_written_source(struct arena *a, const struct container_spec *c,
				       const char *source)
{
	const struct labels folders = persistent_folders(a, c);

	for (const struct label *f = folders.items; f < folders.items + folders.count; f++) {
		const char *path = persistent_path(f->key);

		if (path && project_path_of_key(f->value) && host_path_is_within(source, path))
			return arena_printf(a, "%s%s", project_path_of_key(f->value),
					    source + strlen(path));
	}
	return source;
}

static void rename_mounts(struct describer *describer, struct container_spec *c)
{
	stored_services_unname_volumes(c);
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		struct mount *v = LIST_AT(&c->mounts, struct mount, i);

		if (!v->source)
			continue;
		if (slice_is(slice_of(v->type), "volume"))
			v->source = declare_volume(describer, v);
		else
			v->source = find_written_source(describer->arena, c, v->source);
	}
}

/* Gives secrets or configs their keys, and declares them as external, since the swarm has their
 * contents. The files of projected binds are left out. */
static void rename_payloads(struct describer *describer, const struct container_spec *c,
			    struct list *all, const char *section)
{
	const char *prefix = arena_printf(describer->arena, "%s_", describer->project->name);
	struct payload_reference *references = all->items;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		struct payload_reference r = references[i];
		const char *name = r.name;

		if (projected_path_of(c, &r))
			continue;
		if (slice_has_prefix(slice_of(name), prefix))
			r.name = name + strlen(prefix);
		tree_set_bool(describer->arena, add_declaration(describer, section, r.name, name),
			      "external", 1);
		references[kept++] = r;
	}
	all->count = kept;
}

/* Finds a network by id or by name, since a planned service has the name in place of the id. */
static const struct json *find_network_by_id(const struct project *p, const char *id)
{
	const struct json *n = json_first(p->state.networks);

	while (n && !slice_is(json_string(json_get(n, "Id")), id) &&
	       !slice_is(json_string(json_get(n, "Name")), id))
		n = json_next(n);
	return n;
}

static void put_subnets(struct arena *a, struct tree *entry, const struct json *network)
{
	const struct json *configs = json_get(json_get(network, "IPAM"), "Config");

	tree_remove(entry, "ipam");
	for (const struct json *c = json_first(configs); c; c = json_next(c)) {
		struct tree *list = unload_member(a, unload_member(a, entry, "ipam"), "config");

		list->type = JSON_ARRAY;
		tree_set_text(a, unload_member(a, list, nullptr), "subnet",
			      json_text(a, c, "Subnet"));
	}
}

static const char *declare_network(struct describer *describer, const char *target)
{
	struct arena *a = describer->arena;
	const struct json *n = find_network_by_id(describer->project, target);
	const struct json *labels = json_get(n, "Labels");
	const char *name = n ? json_text(a, n, "Name") : target;
	const char *own = json_text(a, labels, PROJECT_NETWORK_LABEL);
	const bool is_own =
		slice_is(json_string(json_get(labels, STACK_LABEL)), describer->project->name);
	const char *key = is_own && *own ? own : name;
	const char *prefix = arena_printf(a, "%s_", describer->project->name);

	/* In a dry run, a new network does not exist yet, so derive its key from its name. */
	if (!n && slice_has_prefix(slice_of(name), prefix))
		key = name + strlen(prefix);
	struct tree *entry = add_declaration(describer, "networks", key, name);
	struct labels options = {};

	if (!is_own) {
		tree_set_bool(a, entry, "external", 1);
		return key;
	}
	tree_set_text(a, entry, "driver", json_text(a, n, "Driver"));
	for (const struct json *o = json_first(json_get(n, "Options")); o; o = json_next(o))
		options = labels_with(a, &options, arena_str(a, json_key(o)),
				      arena_str(a, json_string(o)));
	put_label_map(a, entry, "driver_opts", &options);
	if (json_is_true(json_get(n, "Internal")))
		tree_set_bool(a, entry, "internal", 1);
	if (json_is_true(json_get(n, "EnableIPv6")))
		tree_set_bool(a, entry, "enable_ipv6", 1);
	put_subnets(a, entry, n);
	return key;
}

static void rename_networks(struct describer *describer, const struct declared_service *d,
			    struct list *targets)
{
	const char *chosen = labels_get(&d->spec->labels, PROJECT_CONTAINER_LABEL);
	const char *container = chosen ? chosen :
					 arena_printf(describer->arena, "%s-%s-1",
						      describer->project->name, d->details->key);

	for (uint32_t i = 0; i < targets->count; i++) {
		struct network_target *t = LIST_AT(targets, struct network_target, i);
		const struct strings aliases = t->aliases;

		t->target = declare_network(describer, t->target);
		t->aliases = (struct strings){};
		for (uint32_t k = 0; k < aliases.count; k++) {
			if (strcmp(aliases.items[k], container) != 0)
				t->aliases = strings_with(describer->arena, &t->aliases,
							  aliases.items[k]);
		}
	}
}

/* Returns the engine's network that is the service's only one, or NULL. */
static const char *find_network_mode(const struct task_spec *t)
{
	const struct network_target *first = t->networks.items;

	return t->networks.count == 1 && network_is_engines(first->target) ? first->target :
									     nullptr;
}

/* ---- Compose's own keys ---- */

/* Returns the value of `restart`; "" to omit the key; or NULL if a restart_policy is needed. */
static const char *word_restart(struct arena *a, const struct declared_service *d)
{
	const struct restart_policy *policy = d->spec->task_template.restart_policy;

	if (d->stored->job_status || policy->delay || policy->window)
		return nullptr;
	if (policy->condition == RESTART_NONE)
		return in_place_never_repeats(&d->spec->task_template) ? "no" : "";
	if (policy->condition == RESTART_ON_FAILURE)
		return policy->max_attempts ?
			       arena_printf(a, "on-failure:%ju", policy->max_attempts) :
			       "on-failure";
	if (policy->max_attempts)
		return nullptr;
	return settings_of_container(d->container).restarts_always ? "always" : "unless-stopped";
}

static const char *word_condition(const struct declared_service *d, const char *entry)
{
	if (strchr(entry, ':'))
		return "service_completed_successfully";
	return strings_have(&d->details->started, entry) ? "service_started" : "service_healthy";
}

static void put_dependencies(struct describer *describer, const struct declared_service *d,
			     struct tree *service)
{
	struct arena *a = describer->arena;

	for (uint32_t i = 0; i < d->after->count; i++) {
		const struct declared_service *other =
			project_find(describer->project, d->after->items[i]);
		struct tree *entry = unload_member(a, unload_member(a, service, "depends_on"),
						   other->details->key);

		tree_set_text(a, entry, "condition", word_condition(d, d->after->items[i]));
		if (project_labels_is_optional(d->spec, other->spec->name))
			tree_set_bool(a, entry, "required", 0);
		if (project_restarts_with(d->stored, other->stored))
			tree_set_bool(a, entry, "restart", 1);
	}
}

static void put_hooks(struct describer *describer, const struct declared_service *d,
		      const struct task_spec *written, struct tree *service)
{
	struct arena *a = describer->arena;
	const struct hooks hooks = hooks_of_spec(a, &d->spec->task_template);

	for (int stage = 0; stage < HOOK_STAGES; stage++) {
		uint32_t index = 0;

		OBJECTS_EACH(hook, h, &hooks.at[stage]) {
			struct tree *list = unload_member(a, service, hooks_stage_names[stage]);

			list->type = JSON_ARRAY;
			struct tree *entry = unload_member(a, list, nullptr);
			const struct written_step step = { written, h, index++ };

			if (h->overrides.len)
				stored_hooks_put_overrides(a, describer->file, entry, &step);
			stored_hooks_put(a, entry, h);
		}
	}
}

static void put_projected_binds(struct arena *a, const struct declared_service *d,
				struct tree *service)
{
	const struct list sent = projected_list(a, d->container);
	struct strings targets = {};

	OBJECTS_EACH(projected_entry, e, &sent) {
		if (e->kind == PROJECTED_BIND)
			targets = strings_with(a, &targets, projected_target(e));
	}
	if (targets.count)
		tree_set_list(a, service, "x-release-files", targets);
}

/* Sets use_service_name_alias to false in each network in which the service's key is no alias. */
static void put_omitted_aliases(struct describer *describer, const struct declared_service *d,
				struct tree *service)
{
	OBJECTS_EACH(network_target, t, &d->spec->task_template.networks) {
		if (network_is_engines(t->target) || strings_have(&t->aliases, d->details->key))
			continue;
		struct tree *all = unload_member(describer->arena, service, "networks");
		struct tree *entry =
			unload_member(describer->arena, all, declare_network(describer, t->target));

		entry->type = JSON_OBJECT;
		tree_set_bool(describer->arena, entry, "use_service_name_alias", 0);
	}
}

static void put_compose_keys(struct describer *describer, const struct declared_service *d,
			     struct tree *service)
{
	struct arena *a = describer->arena;
	const char *container = labels_get(&d->spec->labels, PROJECT_CONTAINER_LABEL);
	const char *mode = find_network_mode(&d->spec->task_template);
	const char *restart = word_restart(a, d);

	if (container)
		tree_set_text(a, service, "container_name", container);
	if (mode)
		tree_set_text(a, service, "network_mode", mode);
	if (slice_of(restart).len)
		tree_set_text(a, service, "restart", restart);
	if (strcmp(tree_text(service, "deploy.endpoint_mode"), "vip") == 0)
		tree_remove(service, "deploy.endpoint_mode");
	put_dependencies(describer, d, service);
	put_projected_binds(a, d, service);
}

/* ---- the file ---- */

/* Returns a copy of the service's spec without what `up` has added, and without the settings that
 * Compose's own keys express. */
static struct service_spec *make_written_spec(struct describer *describer,
					      const struct declared_service *d)
{
	struct service_spec *spec = model_copy(describer->arena, &service_spec_table, d->spec);
	struct task_spec *t = &spec->task_template;
	struct container_spec *c = t->container_spec;

	rename_mounts(describer, c);
	rename_payloads(describer, c, &c->secrets, "secrets");
	rename_payloads(describer, c, &c->configs, "configs");
	if (find_network_mode(t))
		t->networks.count = 0;
	rename_networks(describer, d, &t->networks);
	if (word_restart(describer->arena, d))
		t->restart_policy = nullptr;
	spec->labels = list_written_labels(describer->arena, &spec->labels);
	c->labels = list_written_labels(describer->arena, &c->labels);
	c->env.count = 0;
	return spec;
}

static int describe_service(struct describer *describer, struct declared_service *d,
			    struct errmsg *msg)
{
	struct arena *a = describer->arena;
	struct service_spec spec = *make_written_spec(describer, d);
	const struct task_spec written = spec.task_template;

	spec.task_template.container_spec =
		stored_hooks_choose_files(a, nullptr, written.container_spec);
	struct tree *rest = tree_parse(a, plan_encode(a, &service_spec_table, &spec), msg);

	if (!rest)
		return ERR_INVALID;
	unload_service(a, describer->file, d->details->key, rest);
	struct tree *service =
		unload_member(a, unload_member(a, describer->file, "services"), d->details->key);

	put_compose_keys(describer, d, service);
	put_hooks(describer, d, &written, service);
	put_omitted_aliases(describer, d, service);
	if (rest->first)
		tree_set(a, service, "x-service-spec", rest);
	stored_jobs_describe(describer->project, d, service);
	for (uint32_t i = 0; i < d->container->env.count; i++)
		d->details->env = strings_with(a, &d->details->env,
					       unescape_braces(a, d->container->env.items[i]));
	d->spec->labels = labels_with(a, &d->spec->labels, STACK_IMAGE_LABEL, d->container->image);
	return 0;
}

struct tree *as_compose_file_describe(const struct project *p, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct describer describer = { p, a, .file = tree_new(a), .declared = tree_new(a) };

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (describe_service(&describer, d, msg) < 0)
			return nullptr;
	}
	for (const struct tree *section = describer.declared->first; section;
	     section = section->next)
		tree_set(a, describer.file, section->key, section);
	return describer.file;
}

int as_compose_file_load(struct project *p, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const struct tree *file = as_compose_file_describe(p, msg);
	struct yaml *root = nullptr;
	struct buf text;

	if (!file)
		return ERR_INVALID;
	buf_init(&text, YAML_TEXT_MAX);
	tree_write(file, 0, &text); /* JSON is YAML */
	const int err = yaml_parse(a, p->name, buf_slice(&text), &root, msg);

	buf_done(&text);
	p->stack.tree = root;
	p->folder = labels_get(&p->declared[0].spec->labels, PROJECT_FOLDER_LABEL);
	if (!p->folder)
		p->folder = p->cli->folder(p->cli);
	return err < 0 ? err : 0;
}
