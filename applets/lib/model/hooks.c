/* Implements hooks.h. */
#include "applets/lib/model/hooks.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/settings.h"
#include "model_private.h"

const char *const hooks_stage_names[HOOK_STAGES] = { "pre_start", "post_start", "pre_stop" };

static const char *const pull_names[] = { "missing", "always", "never", NULL };

static const struct field hook_fields[] = {
	ROW(hook, cmd, "Cmd", FIELD_STRINGS, OMIT),
	ROW(hook, env, "Env", FIELD_STRINGS, OMIT),
	ROW(hook, user, "User", FIELD_STRING, OMIT),
	ROW(hook, working_dir, "WorkingDir", FIELD_STRING, OMIT),
	ROW(hook, privileged, "Privileged", FIELD_BOOL, OMIT),
	ROW(hook, image, "Image", FIELD_STRING, OMIT),
	ROW(hook, per_replica, "PerReplica", FIELD_BOOL, OMIT),
	ROW(hook, overrides, HOOK_OVERRIDES, FIELD_RAW, OMIT),
	ROW(hook, network, "Network", FIELD_STRING, OMIT),
	ROW_ENUM(hook, pull, "Pull", pull_names, OMIT),
	{ 0 },
};
const struct table hook_table = { "Hook", sizeof(struct hook), TABLE_NO_EXTRA, hook_fields };

static const struct field hooks_fields[] = {
	ROW_TABLE(hooks, at[HOOK_PRE_START], "PreStart", FIELD_LIST, OMIT, &hook_table),
	ROW_TABLE(hooks, at[HOOK_POST_START], "PostStart", FIELD_LIST, OMIT, &hook_table),
	ROW_TABLE(hooks, at[HOOK_PRE_STOP], "PreStop", FIELD_LIST, OMIT, &hook_table),
	{ 0 },
};
const struct table hooks_table = { "Hooks", sizeof(struct hooks), TABLE_NO_EXTRA, hooks_fields };

static struct slice text_of_hooks(const struct task_spec *spec)
{
	const struct container_spec *c = spec->container_spec;

	return slice_of(c ? labels_get(&c->labels, HOOKS_LABEL) : NULL);
}

struct hooks hooks_of_spec(struct arena *a, const struct task_spec *spec)
{
	struct hooks all = { 0 };
	struct errmsg why;

	if (text_of_hooks(spec).len &&
	    model_parse(a, &hooks_table, MODEL_API, text_of_hooks(spec), &all, &why) < 0)
		return (struct hooks){ 0 };
	return all;
}

static bool is_usable_hook(enum hook_stage stage, const struct hook *h)
{
	if (!h->overrides.len && (h->network || h->pull != HOOK_PULL_MISSING))
		return false;
	if (stage == HOOK_PRE_START)
		return !h->network || network_is_engines(h->network);
	return h->cmd.count && !h->image && !h->overrides.len;
}

int hooks_check(struct arena *a, const struct task_spec *spec, struct errmsg *msg)
{
	const struct hooks all = hooks_of_spec(a, spec);
	uint32_t count = 0, usable = 0;

	if (!text_of_hooks(spec).len)
		return 0;
	if (!in_place_is_set(spec))
		return errmsg_set(msg, ERR_INVALID,
				  "label " HOOKS_LABEL " needs " RESTART_LABEL "=in-place");
	for (int stage = 0; stage < HOOK_STAGES; stage++) {
		for (uint32_t i = 0; i < all.at[stage].count; i++, count++) {
			const struct hook *h = LIST_AT(&all.at[stage], struct hook, i);

			usable += is_usable_hook((enum hook_stage)stage, h);
		}
	}
	if (count && usable == count)
		return 0;
	return errmsg_set(msg, ERR_INVALID,
			  "label " HOOKS_LABEL
			  ": must be as in {\"PreStop\":[{\"Cmd\":[\"sync\"]}]}");
}
