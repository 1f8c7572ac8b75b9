/* Implements stack_volumes.h. A volume whose home node still works, so that tasks can reach its
 * data, is chosen only with an option such as --node or --keep. */
#include "applets/swarm/volume/stack_volumes.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/volume_query.h"

static bool is_used_by(const struct volume_answer *v, const char *stack)
{
	return v->users.count && strings_have(&v->stored.stacks, stack);
}

/* Lists the stack's volumes, and all volumes that are copied together with them, because such
 * volumes fail over only together. */
static struct strings list_members(struct arena *a, const struct list *all, const char *stack)
{
	struct strings names = {};

	OBJECTS_EACH(volume_answer, v, all) {
		if (!is_used_by(v, stack) || strings_have(&names, v->stored.name))
			continue;
		names = strings_with(a, &names, v->stored.name);
		for (uint32_t i = 0; v->stored.copy && i < v->stored.set.count; i++)
			names = strings_with(a, &names, v->stored.set.items[i]);
	}
	return names;
}

static bool is_host(const struct holder_answer *h, const char *host)
{
	return slice_is_nocase(slice_of(h->host), host) || slice_is(slice_of(h->node_id), host);
}

static bool is_chosen(const struct volume_change_options *o, const struct volume_answer *v)
{
	const struct holder_answer *home = volume_answer_home(v);

	if (o->warnings == OPTION_YES)
		return v->stored.loss || v->stored.err;
	if (o->keep) {
		OBJECTS_EACH(holder_answer, h, &v->holders)
			if (h != home && is_host(h, o->keep))
				return true;
		return false;
	}
	if (!home)
		return false;
	if (o->node)
		return is_host(home, o->node);
	return *home->err || home->node_state == HOLDER_NODE_DOWN ||
	       home->node_state == HOLDER_NODE_REMOVED;
}

static bool has_whole_copy(const struct volume_answer *v)
{
	return v->stored.former || (v->stored.copy && v->stored.copy->copied_at);
}

static int refuse_choice(const struct volume_change_options *o, struct errmsg *msg)
{
	const char *host = o->node ? o->node : o->keep;

	if (o->warnings == OPTION_YES)
		return errmsg_set(msg, ERR_NOT_FOUND, "no volume of %s has a warning", o->stack);
	if (host)
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "%s has no %s data of %s: see 'swarmbox volume ls'", host,
				  o->node ? "present" : "old", o->stack);
	return errmsg_set(msg, ERR_NOT_FOUND,
			  "no data of %s is on a lost host: see 'swarmbox volume ls'", o->stack);
}

int stack_volumes_to_forget(struct cli *cli, const struct volume_change_options *o,
			    struct list *out, struct errmsg *msg)
{
	struct list all;
	const int err = volume_query_list(cli, cli->arena, VOLUME_QUERY_ALL, &all, msg);

	if (err < 0)
		return err;
	const struct strings members = list_members(cli->arena, &all, o->stack);
	struct volume_answer *chosen = arena_array(cli->arena, all.count + 1, sizeof(*chosen));
	uint32_t count = 0;

	if (!members.count)
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "no service of %s uses a volume: see 'swarmbox volume ls'",
				  o->stack);
	/* Volumes without a copy come last: once they are given up, the remaining volumes would
	 * fail over automatically. */
	for (int with_copy = 1; with_copy >= 0; with_copy--)
		OBJECTS_EACH(volume_answer, v, &all)
			if (has_whole_copy(v) == with_copy &&
			    strings_have(&members, v->stored.name) && is_chosen(o, v))
				chosen[count++] = *v;
	if (!count)
		return refuse_choice(o, msg);
	*out = (struct list){ chosen, count };
	return 0;
}
