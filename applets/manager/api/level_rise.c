/* Implements level_rise.h. A manager's level has two sources. Its connection shows which binary
 * runs now. Its node's description, which may be older, shows whether the binary is in its test
 * run. Both must report the level: only then does the description belong to the binary that
 * runs. */
#include "applets/manager/api/level_rise.h"
#include "applets/manager/api/api.h"
#include "applets/manager/api/private.h"

/* Names of nodes, for a sentence. */
struct names {
	const char *text;
	uint32_t count;
};

static void list_name(const struct api_context *context, struct names *to, const char *name)
{
	to->text = to->count++ ? arena_printf(context->arena, "%s, %s", to->text, name) : name;
}

struct blockers {
	struct names old, silent, trying;
};

static void find_blockers(const struct api_context *context, uint32_t level, struct blockers *b)
{
	for (struct map_entry *e = state_first(context->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		const struct api_manager *m = api_manager_find(context, n->meta.id);
		int is_ready = n->status.state == NODE_READY;
		/* The role alone is not enough: managers that have left, or were lost to
		 * --force-new-cluster, keep it. */
		int manages = m || (n->spec.role == ROLE_MANAGER && is_ready);

		if (manages && (node_level(n) < level || (m && m->level && m->level < level)))
			list_name(context, &b->old, monitor_node_name(n));
		/* Until its first report, a node has only the level with which it joined. */
		else if (manages && !(m && m->level && n->description.swarmbox_version))
			list_name(context, &b->silent, monitor_node_name(n));
		else if (n->description.is_on_trial && (manages || is_ready))
			list_name(context, &b->trying, monitor_node_name(n));
	}
	/* The level is also unknown for a Raft member that has no node object, and for a second
	 * Raft member of the same node. */
	for (uint32_t i = 0; i < context->manager_count; i++) {
		const struct api_manager *m = &context->managers[i];

		if (!state_node(context->state, m->node_id) ||
		    (m->level < level && api_manager_find(context, m->node_id) != m))
			list_name(context, &b->silent, m->addr);
	}
}

const char *level_rise_obstacle(const struct api_context *context, uint32_t level)
{
	static const char release[] = "run 'swarmbox swarm update --hold-level=false'";
	int is_held = cluster_holds_level(&state_cluster(context->state)->spec);
	struct blockers b = { 0 };

	find_blockers(context, level, &b);
	const char *then = is_held ? arena_printf(context->arena, ", then %s", release) : "";

	if (b.old.count > 1)
		return arena_printf(context->arena,
				    "managers %s run an older version: upgrade them%s", b.old.text,
				    then);
	if (b.old.count)
		return arena_printf(context->arena,
				    "manager %s runs an older version: upgrade it%s", b.old.text,
				    then);
	if (is_held)
		return arena_printf(context->arena,
				    "the level is held, so that the managers can return to their "
				    "previous version: to give that up, %s",
				    release);
	if (b.silent.count)
		return arena_printf(context->arena, "not all managers answer: start or demote %s",
				    b.silent.text);
	if (b.trying.count)
		return arena_printf(context->arena,
				    "a new version is in its test run on %s: wait a "
				    "moment",
				    b.trying.text);
	return NULL;
}

const char *level_rise_refusal(const struct api_context *context, const struct level_need *need)
{
	const char *why = level_rise_obstacle(context, need->level);

	return arena_printf(context->arena, "%s needs level %u, but the swarm has level %u; %s",
			    need->what, need->level, state_level(context->state),
			    why ? why : "it is rising now: try again");
}

const char *level_rise_excludes(const struct api_context *context, uint32_t level)
{
	if (level >= state_level(context->state))
		return NULL;
	return arena_printf(context->arena,
			    "its version of swarmbox has level %u, and this swarm's managers need "
			    "level %u",
			    level, state_level(context->state));
}

bool level_rise_is_behind(const struct api_context *context, const struct api_manager *m)
{
	return m->level && (m->level < LEVEL_OLDEST || m->level < state_level(context->state));
}

const char *level_rise_held(const struct state *s, struct arena *a)
{
	return arena_printf(a,
			    "the swarm is held at level %u, but this version of swarmbox needs "
			    "level %d or higher: run 'swarmbox swarm update --hold-level=false', "
			    "or install the previous version again",
			    state_level(s), LEVEL_OLDEST);
}

const char *level_rise_lacking(const struct api_context *context)
{
	return arena_printf(context->arena,
			    "this manager's version of swarmbox is too old for the swarm, which "
			    "has level %u: install a newer version here",
			    context->lacks_level);
}

uint32_t level_rise_floor(const struct api_context *context, const struct node *node)
{
	uint32_t floor = LEVEL_OLDEST;
	struct state_tasks it;

	if (node->spec.role == ROLE_MANAGER || api_manager_find(context, node->meta.id))
		return state_level(context->state);
	for (const struct task *t = state_node_tasks(context->state, node->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_occupies_node(t) && level_of_number(t->level) > floor)
			floor = level_of_number(t->level);
	}
	return floor;
}
