/* Implements stored_hooks.h. A pre_start step and its service are both described as services, and
 * the step keeps the keys that differ. */
#include "applets/stack/compose/stored/stored_hooks.h"
#include <string.h>
#include "applets/lib/cli/words.h"
#include "applets/lib/model/pre_start.h"
#include "applets/stack/import/unload.h"
#include "applets/stack/load/config.h"

void stored_hooks_put(struct arena *a, struct tree *to, const struct hook *h)
{
	if (h->cmd.count)
		tree_set_list(a, to, "command", h->cmd);
	if (h->env.count && !tree_find(to, "environment"))
		tree_set_list(a, to, "environment", h->env);
	if (h->user)
		tree_set_text(a, to, "user", h->user);
	if (h->working_dir)
		tree_set_text(a, to, "working_dir", h->working_dir);
	if (h->image)
		tree_set_text(a, to, "image", h->image);
	if (h->pull != HOOK_PULL_MISSING)
		tree_set_text(a, to, "pull_policy",
			      h->pull == HOOK_PULL_NEVER ? "never" : "always");
	if (h->network)
		tree_set_text(a, to, "network_mode", h->network);
	if (h->privileged)
		tree_set_bool(a, to, "privileged", 1);
	if (h->per_replica)
		tree_set_bool(a, to, "per_replica", 1);
}

static struct list choose_payloads(struct arena *a, const char *folder, const struct list *all)
{
	struct payload_reference *own = arena_array(a, all->count, sizeof(*own));
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct payload_reference *r = LIST_AT(all, struct payload_reference, i);
		struct payload_file *file = arena_new(a, sizeof(*file));

		*file = *r->file;
		file->name = pre_start_path_in(folder, file->name);
		if (!file->name)
			continue;
		own[count] = *r;
		own[count++].file = file;
	}
	return (struct list){ own, count };
}

struct container_spec *stored_hooks_choose_files(struct arena *a, const char *folder,
						 const struct container_spec *all)
{
	struct container_spec *c = arena_new(a, sizeof(*c));

	*c = *all;
	c->mounts = pre_start_mounts_in(a, folder, &all->mounts);
	c->secrets = choose_payloads(a, folder, &all->secrets);
	c->configs = choose_payloads(a, folder, &all->configs);
	return c;
}

/* Replaces the resource limits under `deploy` by their short keys, such as mem_limit, because a
 * pre_start step has no `deploy`. */
static void shorten_limits(struct arena *a, struct tree *keys)
{
	static const char *const forms[][2] = {
		{ "deploy.resources.limits.cpus", "cpus" },
		{ "deploy.resources.limits.memory", "mem_limit" },
		{ "deploy.resources.limits.pids", "pids_limit" },
		{ "deploy.resources.reservations.memory", "mem_reservation" },
	};

	for (size_t i = 0; i < sizeof(forms) / sizeof(*forms); i++) {
		if (tree_find(keys, forms[i][0]))
			tree_set(a, keys, forms[i][1], tree_find(keys, forms[i][0]));
	}
	tree_remove(keys, "deploy");
}

/* Returns the keys of a container. Settings that no key can express go under an "x-" key. */
static struct tree *describe_container(struct arena *a, struct tree *file, struct task_spec task)
{
	/* a placeholder that no real service can have as its name */
	static const char name[] = "a step";
	struct json_writer w;
	struct errmsg why;
	struct buf text;

	task.networks.count = 0;
	task.placement = nullptr;
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &service_spec_table, MODEL_API,
		     &(struct service_spec){ .task_template = task });
	struct tree *rest = tree_parse(a, buf_slice(&text), &why);

	buf_done(&text);
	if (!rest)
		return tree_new(a);
	unload_service(a, file, name, rest);
	struct tree *services = unload_member(a, file, "services"), *keys = tree_new(a);

	keys->first = unload_member(a, services, name)->first;
	tree_remove(services, name);
	shorten_limits(a, keys);
	if (tree_find(rest, "TaskTemplate"))
		tree_set(a, keys, "x-task-spec", tree_find(rest, "TaskTemplate"));
	return keys;
}

static const char *write_tree_text(struct arena *a, const struct tree *t)
{
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	tree_write(t, 0, &text);
	const char *copy = arena_str(a, buf_slice(&text));

	buf_done(&text);
	return copy;
}

static const struct tree *find_tree_member(const struct tree *object, const char *key)
{
	const struct tree *member = object ? object->first : nullptr;

	while (member && strcmp(member->key, key) != 0)
		member = member->next;
	return member;
}

static void put_tree_member(struct arena *a, struct tree *to, const struct tree *value)
{
	struct tree *member = unload_member(a, to, value->key), *next = member->next;

	*member = *value;
	member->next = next;
}

static bool is_switched_on(const struct tree *value)
{
	return value->type == JSON_BOOL ? value->truth : slice_is(slice_of(value->text), "true");
}

/* Returns true if a merge of `own` over `inherited` would keep something that `own` lacks. */
static bool lacks_inherited(struct arena *a, const struct tree *inherited, const struct tree *own)
{
	if (!own)
		return !is_switched_on(inherited);
	for (const struct tree *m = inherited->first; m; m = m->next) {
		const struct tree *same = own->first;

		if (inherited->type == JSON_OBJECT)
			same = find_tree_member(own, m->key);
		while (inherited->type == JSON_ARRAY && same &&
		       strcmp(write_tree_text(a, same), write_tree_text(a, m)) != 0)
			same = same->next;
		if (!same)
			return true;
	}
	return false;
}

/* Returns the keys that a pre_start step must not inherit from its service. Its compose file had a
 * tag such as !override on them, but a tree cannot hold tags. */
static struct strings list_uninherited(struct arena *a, const struct tree *inherited,
				       const struct tree *own)
{
	struct strings keys = {};

	for (const struct tree *m = inherited->first; m; m = m->next) {
		const struct tree *value = find_tree_member(own, m->key);
		const bool is_merged = !words_have("command entrypoint", slice_of(m->key));

		if ((is_merged || !value) && lacks_inherited(a, m, value))
			keys = strings_with(a, &keys, m->key);
	}
	return keys;
}

/* Returns true if the pre_start step replaces the service's variables. Only the step's stored
 * `overrides` show this, because the described service may lack its variables. */
static bool replaces_variables(struct arena *a, const struct hook *step)
{
	const struct json *patch = nullptr;

	return json_parse(a, step->overrides, &patch, nullptr) == 0 &&
	       json_get(json_get(patch, "ContainerSpec"), "Env");
}

/* Writes the members of `own` that differ, and false for a switch that only `inherited` has. */
static void put_differences(struct arena *a, struct tree *to, const struct tree *inherited,
			    const struct tree *own)
{
	for (const struct tree *m = own ? own->first : nullptr; m; m = m->next) {
		const struct tree *old = find_tree_member(inherited, m->key);

		if (!old || strcmp(write_tree_text(a, old), write_tree_text(a, m)) != 0)
			put_tree_member(a, to, m);
	}
	for (const struct tree *m = inherited ? inherited->first : nullptr; m; m = m->next) {
		struct tree off = { .key = m->key, .type = m->type, .text = "false" };

		if (is_switched_on(m) && !find_tree_member(own, m->key))
			put_tree_member(a, to, &off);
	}
}

void stored_hooks_put_overrides(struct arena *a, struct tree *file, struct tree *to,
				const struct written_step *step)
{
	const struct container_spec *files = stored_hooks_choose_files(
		a, pre_start_folder(a, step->index), step->service->container_spec);
	struct task_spec own = pre_start_spec(a, step->service, step->hook);
	struct hook plain = *step->hook;

	if (!own.container_spec)
		return;
	own.container_spec->mounts = files->mounts;
	own.container_spec->secrets = files->secrets;
	own.container_spec->configs = files->configs;
	plain.overrides = SLICE("{}");
	struct tree *before = describe_container(a, file, pre_start_spec(a, step->service, &plain));
	struct tree *after = describe_container(a, file, own), *labels = tree_new(a);
	struct strings uninherited = list_uninherited(a, before, after);
	const bool inherits_labels = !strings_have(&uninherited, "labels");

	if (replaces_variables(a, step->hook) && !strings_have(&uninherited, "environment"))
		uninherited = strings_with(a, &uninherited, "environment");
	put_differences(a, labels, inherits_labels ? tree_find(before, "labels") : nullptr,
			tree_find(after, "labels"));
	tree_remove(before, "labels");
	tree_remove(after, "labels");
	put_differences(a, to, before, after);
	if (labels->first)
		tree_set(a, to, "labels", labels);
	if (uninherited.count)
		tree_set_list(a, to, CONFIG_NOT_INHERITED, uninherited);
}
