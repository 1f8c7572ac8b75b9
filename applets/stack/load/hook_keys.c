/* Loads a service's pre_start, post_start and pre_stop (model/hooks.h). See private.h. */
#include "applets/lib/flags/environment.h"
#include "applets/stack/load/private.h"
#include "applets/lib/model/hooks.h"

/* A name without a value gets the caller's value, if there is one. */
static int load_hook_environment(struct loader *l, const struct yaml *value, void *to)
{
	struct map pairs;

	map_init(&pairs);
	int err = value_pairs(l, value, &pairs);

	for (struct map_entry *e = map_first(&pairs); e && err == 0; e = map_next(e)) {
		const char *text =
			e->value ? e->value : files_variable(l, arena_str(l->arena, e->key));

		if (text)
			load_string(l, to, environment_join(l->arena, e->key, slice_of(text)));
	}
	map_done(&pairs);
	return err;
}

enum { PRE_START_KEYS = 2 }; /* the first rows of hook_keys are only for pre_start */

static const struct key hook_keys[] = {
	{ "image", value_text, offsetof(struct hook, image), KEY_LOAD },
	{ "per_replica", value_bool, offsetof(struct hook, per_replica), KEY_LOAD },
	{ "command", value_command, offsetof(struct hook, cmd), KEY_LOAD },
	{ "environment", load_hook_environment, offsetof(struct hook, env), KEY_LOAD },
	{ "privileged", value_bool, offsetof(struct hook, privileged), KEY_LOAD },
	{ "user", value_text, offsetof(struct hook, user), KEY_LOAD },
	{ "working_dir", value_text, offsetof(struct hook, working_dir), KEY_LOAD },
	{ 0 },
};

/* Returns a copy of a pre_start step with only the keys of the table. */
static const struct yaml *keep_hook_keys(struct loader *l, const struct yaml *step)
{
	struct yaml *kept = arena_new(l->arena, sizeof(*kept)), **end = &kept->first;

	step = pre_start_steps_without_tags(l->arena, step);
	*kept = *step;
	for (const struct key *row = hook_keys; row->name && step->type == YAML_MAP; row++) {
		const struct yaml *member = yaml_get(step, row->name);

		if (member) {
			*end = arena_new(l->arena, sizeof(**end));
			**end = *member;
			end = &(*end)->next;
		}
		*end = nullptr;
	}
	return kept;
}

int hook_keys_load(struct loader *l, const struct yaml *value, void *to)
{
	int is_pre_start = slice_is(value->key, "pre_start");
	int err = load_check_list(l, value);

	for (const struct yaml *item = value->first; item && err == 0; item = item->next) {
		struct hook *h = load_item(l, to, sizeof(*h));

		if (is_pre_start)
			err = load_map(l, keep_hook_keys(l, item), hook_keys, h);
		else
			err = load_map(l, item, hook_keys + PRE_START_KEYS, h);
		if (err == 0 && !is_pre_start && !h->cmd.count)
			err = load_fail(l, item, "needs \"command\"");
	}
	return err;
}
