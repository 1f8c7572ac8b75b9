/* Loads the containers of a service's pre_start steps (model/pre_start.h). See private.h.
 *
 * A step is merged over its service like a later file, and then loaded like a service. */
#include <string.h>
#include "applets/lib/cli/words.h"
#include "applets/lib/model/pre_start.h"
#include "applets/stack/load/config.h"
#include "applets/stack/load/private.h"
#include "base/path.h"

/* The specification allows all other keys of a service in a step (container_spec.md). */
#define SERVICE_ONLY \
	"attach build container_name depends_on deploy develop expose external_links healthcheck " \
	"links ports post_start pre_start pre_stop profiles provider restart scale stdin_open " \
	"triggers tty"
/* A pre_start step inherits these keys from its service's container at run time, and may add its
 * own. */
#define MOUNTED "configs secrets volumes"
/* The managers decide these keys for the whole task, so a pre_start step cannot change them. */
#define OF_TASK "mac_address network_mode networks volumes_from"

bool pre_start_steps_allows(struct slice key)
{
	return !words_have(SERVICE_ONLY, key);
}

int pre_start_steps_rebase(struct loader *l, struct yaml *node)
{
	/* the path is: services, NAME, pre_start, the step */
	enum { STEPS_KEY = 2, STEP_DEPTH = 4 };

	if (l->depth <= STEP_DEPTH || l->depth > YAML_DEPTH_MAX ||
	    !slice_is(l->path[STEPS_KEY], "pre_start"))
		return files_rebase(l, node);
	struct loader of_service = *l;

	of_service.depth = STEPS_KEY;
	for (unsigned i = STEP_DEPTH; i < l->depth; i++)
		load_enter(&of_service, l->path[i]);
	const int err = files_rebase(&of_service, node);

	l->text_left = of_service.text_left;
	return err;
}

static void append_member(struct yaml *map, struct yaml *member)
{
	struct yaml **end = &map->first;

	while (*end)
		end = &(*end)->next;
	*end = member;
	map->count++;
}

/* Returns a deep copy, because a merge changes both of its trees. */
/* NOLINTNEXTLINE(misc-no-recursion): at most YAML_DEPTH_MAX deep */
static struct yaml *copy_subtree(struct arena *a, const struct yaml *from)
{
	struct yaml *copy = arena_new(a, sizeof(*copy)), **end = &copy->first;

	*copy = *from;
	copy->next = nullptr;
	for (const struct yaml *child = from->first; child; child = child->next) {
		*end = copy_subtree(a, child);
		end = &(*end)->next;
	}
	return copy;
}

const struct yaml *pre_start_steps_without_tags(struct arena *a, const struct yaml *step)
{
	struct yaml *copy = copy_subtree(a, step);

	merge_remove_tags(copy);
	return copy;
}

/* NOLINTNEXTLINE(misc-no-recursion): at most YAML_DEPTH_MAX deep */
static size_t measure_subtree(const struct yaml *node)
{
	size_t size = sizeof(*node);

	for (const struct yaml *child = node->first; child; child = child->next)
		size += measure_subtree(child);
	return size;
}

/* Returns a new compose file with one empty service, which has the pre_start step's position for
 * messages. Sets *service to that service. */
static struct yaml *new_file_of_step(struct arena *a, const struct yaml *step, struct slice key,
				     struct yaml **service)
{
	struct yaml *nodes = arena_array(a, 3, sizeof(*nodes));

	nodes[0] = (struct yaml){ .type = YAML_MAP, .count = 1, .first = &nodes[1] };
	nodes[1] = (struct yaml){
		.type = YAML_MAP, .count = 1, .first = &nodes[2], .key = SLICE("services")
	};
	nodes[2] = (struct yaml){ .type = YAML_MAP,
				  .key = key,
				  .file = step->file,
				  .line = step->line,
				  .column = step->column };
	*service = &nodes[2];
	return nodes;
}

/* Returns true if the step inherits this key. `deploy` is inherited for its resource limits. */
static bool is_inherited_key(const struct yaml *step, struct slice key)
{
	const struct yaml *omitted = yaml_get(step, CONFIG_NOT_INHERITED);

	for (const struct yaml *e = omitted ? omitted->first : nullptr; e; e = e->next) {
		if (slice_equal(e->text, key))
			return false;
	}
	if (slice_is(key, "deploy"))
		return true;
	return pre_start_steps_allows(key) && !words_have(MOUNTED " " OF_TASK, key);
}

static const struct yaml *merge_step(struct loader *l, const struct yaml *service,
				     const struct yaml *step)
{
	struct yaml *merged = nullptr, *own = nullptr;
	struct yaml *first = new_file_of_step(l->arena, step, service->key, &merged);
	struct yaml *later = new_file_of_step(l->arena, step, service->key, &own);

	for (const struct yaml *e = service->first; e; e = e->next) {
		if (is_inherited_key(step, e->key))
			append_member(merged, copy_subtree(l->arena, e));
	}
	for (const struct yaml *e = step->first; e; e = e->next) {
		if (!words_have("per_replica " OF_TASK, e->key))
			append_member(own, copy_subtree(l->arena, e));
	}
	merge_files(l, first, later);
	merge_finish(first);
	return merged;
}

/* ---- what a step cannot change ---- */

/* Returns true if `whole`, which may be NULL, has everything that `part` says. A list of names
 * counts like a mapping with these keys. */
/* NOLINTNEXTLINE(misc-no-recursion): at most YAML_DEPTH_MAX deep */
static bool is_repetition(const struct yaml *part, const struct yaml *whole)
{
	if (part->type == YAML_SCALAR)
		return yaml_is_null(part) || (whole && slice_equal(part->text, whole->text));
	for (const struct yaml *e = part->first; e; e = e->next) {
		const struct slice name = part->type == YAML_MAP ? e->key : e->text;
		const struct yaml *same = whole ? whole->first : nullptr;

		while (same && !slice_equal(name, whole->type == YAML_MAP ? same->key : same->text))
			same = same->next;
		if (!same || (part->type == YAML_MAP && !is_repetition(e, same)))
			return false;
	}
	return true;
}

/* Returns true if a tag such as !reset in the value removes something that the pre_start step would
 * inherit from its service. */
/* NOLINTNEXTLINE(misc-no-recursion): at most YAML_DEPTH_MAX deep */
static bool removes_inherited(const struct yaml *value)
{
	bool removes = value->type == YAML_SCALAR ? value->merge == YAML_RESET :
						    value->merge != YAML_MERGE;

	for (const struct yaml *e = value->first; e && !removes; e = e->next)
		removes = removes_inherited(e);
	return removes;
}

/* Returns true if a pre_start step's value for a key differs from its service's in a way that one
 * task cannot combine, such as other networks. */
static bool changes_task(const struct yaml *value, const struct yaml *of_service)
{
	struct yaml name = { .key = SLICE("default") };
	const struct yaml default_networks = { .type = YAML_MAP, .first = &name };

	if (slice_is(value->key, "networks") && (!of_service || !of_service->first))
		of_service = &default_networks;
	if (removes_inherited(value) && words_have(MOUNTED " " OF_TASK, value->key))
		return of_service || words_have(OF_TASK, value->key);
	if (!removes_inherited(value) && is_repetition(value, of_service))
		return false;
	if (words_have("ipc pid", value->key))
		return shares_is_reference(value) || shares_is_reference(of_service);
	if (slice_is(value->key, "platform"))
		return !yaml_is_null(of_service);
	if (slice_is(value->key, "network_mode"))
		return !words_have("bridge host none", value->text);
	return words_have(OF_TASK, value->key);
}

static int check_step_keys(struct loader *l, const struct yaml *service, const struct yaml *step)
{
	for (const struct yaml *e = step->first; e; e = e->next) {
		if (!pre_start_steps_allows(e->key))
			return load_fail(l, e, "\"%.*s\" is only for a service, not for a step",
					 SLICE_SHOWN(e->key));
		if (changes_task(e, yaml_get(service, arena_str(l->arena, e->key))))
			return restricting_refuse(
				l, e,
				arena_printf(l->arena,
					     "a step must have the same \"%.*s\" as its service: "
					     "set it there, or make the step a service of its own",
					     SLICE_SHOWN(e->key)));
	}
	return 0;
}

/* ---- the step's own mounts, secrets and configs ---- */

static const char *move_into_folder(struct loader *l, const char *folder, const char *base,
				    const char *path)
{
	return arena_printf(l->arena, "%s%s", folder, path_clean(l->arena, base, slice_of(path)));
}

/* Adds a step's mounts to `all`. first_bind is the number of binds that the service had before. */
static void add_step_mounts(struct loader *l, const char *folder, const struct list *own,
			    uint32_t first_bind, struct list *all)
{
	for (uint32_t i = first_bind; i < l->service->binds.count; i++)
		LIST_AT(&l->service->binds, struct stack_bind, i)->mount += all->count;
	for (uint32_t i = 0; i < own->count; i++) {
		struct mount *m = load_item(l, all, sizeof(*m));

		*m = *LIST_AT(own, struct mount, i);
		m->target = move_into_folder(l, folder, "/", m->target);
	}
}

static void add_step_payloads(struct loader *l, const char *folder, enum payload_kind kind,
			      const struct loaded_step *step, struct container_spec *to)
{
	const struct container_spec *c = step->spec.container_spec;
	const bool is_secret = kind == PAYLOAD_SECRET;
	const struct list *own = is_secret ? &c->secrets : &c->configs;
	struct strings *from_checkout = &l->service->from_checkout[kind];

	for (uint32_t i = 0; i < own->count; i++) {
		struct payload_reference *r =
			load_item(l, is_secret ? &to->secrets : &to->configs, sizeof(*r));

		*r = *LIST_AT(own, struct payload_reference, i);
		const char *written = r->file->name;

		r->file->name =
			move_into_folder(l, folder, is_secret ? "/run/secrets" : "/", written);
		if (strings_have(&step->details.from_checkout[kind], written))
			*from_checkout = strings_with(l->arena, from_checkout, r->file->name);
	}
}

/* ---- a step ---- */

/* Removes the warnings from `first` on about a place that an earlier warning has named. */
static void drop_repeated_warnings(struct strings *all, uint32_t first)
{
	uint32_t count = first;

	for (uint32_t i = first; i < all->count; i++) {
		const char *end = strstr(all->items[i], ": ");
		const size_t place_len = end ? (size_t)(end - all->items[i]) + 1 : 0;
		bool is_new = true;

		for (uint32_t k = 0; k < first && place_len && is_new; k++)
			is_new = strncmp(all->items[k], all->items[i], place_len) != 0;
		if (is_new)
			all->items[count++] = all->items[i];
	}
	all->count = count;
}

static int load_step_container(struct loader *l, const struct yaml *service,
			       const struct yaml *node, const struct task_spec *task,
			       struct loaded_step *out)
{
	const uint32_t warnings = l->stack->warnings.count;
	int err = check_step_keys(l, service, node);

	if (err == 0)
		err = load_spend(l, node, measure_subtree(service));
	if (err < 0)
		return err;
	err = services_load_step(l, merge_step(l, service, node), task, out);
	drop_repeated_warnings(&l->stack->warnings, warnings);
	return err;
}

static enum hook_pull choose_step_pull(const struct hook *h, const struct stack_service *details)
{
	if (!h->image)
		return HOOK_PULL_MISSING;
	if (details->pull == PULL_NEVER)
		return HOOK_PULL_NEVER;
	return details->pull == PULL_ALWAYS ? HOOK_PULL_ALWAYS : HOOK_PULL_MISSING;
}

static int load_step(struct loader *l, const struct yaml *service, const struct yaml *node,
		     uint32_t index, struct task_spec *task)
{
	struct hook *h = LIST_AT(&l->service->hooks.at[HOOK_PRE_START], struct hook, index);
	const struct yaml *mode = yaml_get(node, "network_mode");
	const char *folder = pre_start_folder(l->arena, index);
	const uint32_t binds = l->service->binds.count;
	struct loaded_step step = {};
	const int err = load_step_container(l, service, node, task, &step);

	if (err < 0)
		return err;
	const struct container_spec *c = step.spec.container_spec;

	if (mode && !is_repetition(mode, yaml_get(service, "network_mode")))
		h->network = arena_str(l->arena, mode->text);
	h->pull = (int)choose_step_pull(h, &step.details);
	pre_start_store(l->arena, task, &step.spec, h);
	add_step_mounts(l, folder, &c->mounts, binds, &task->container_spec->mounts);
	for (enum payload_kind kind = 0; kind < PAYLOAD_KINDS; kind++)
		add_step_payloads(l, folder, kind, &step, task->container_spec);
	const bool has_files = c->mounts.count || c->secrets.count || c->configs.count;

	if (!h->overrides.len && (has_files || h->network || h->pull != HOOK_PULL_MISSING))
		h->overrides = SLICE("{}");
	return 0;
}

int pre_start_steps_load(struct loader *l, const struct yaml *service, struct task_spec *task)
{
	const struct yaml *steps = yaml_get(service, "pre_start");
	uint32_t index = 0;
	int err = 0;

	load_enter(l, SLICE("pre_start"));
	for (const struct yaml *node = steps ? steps->first : nullptr; node && err == 0;
	     node = node->next)
		err = load_step(l, service, node, index++, task);
	load_leave(l);
	return err;
}
