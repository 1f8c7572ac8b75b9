/* Implements node_query.h. */
#include "applets/manager/placement/node_query.h"
#include "applets/manager/placement/constraint.h"

bool node_query_is_up(const struct state *s, const char *node_id)
{
	const struct node *n = state_node(s, node_id);

	return n && n->status.state != NODE_DOWN;
}

bool node_query_is_open(const struct node *n)
{
	return n && n->status.state == NODE_READY && n->spec.availability == AVAILABILITY_ACTIVE;
}

bool node_query_fits(const struct state *s, const struct task_spec *spec, const struct node *n)
{
	return n && constraints_match(s, spec->placement, n) && platforms_match(spec->placement, n);
}

bool node_query_has_rejoined(const struct node *was, const struct node *is)
{
	return is && was->meta.created_at < is->meta.created_at &&
	       slice_equal(slice_of(was->status.addr), slice_of(is->status.addr));
}

const char *node_query_name(const struct state *s, const char *node_id)
{
	const struct node *n = state_node(s, node_id);

	return n && slice_of(n->description.hostname).len ? n->description.hostname : node_id;
}

uint32_t node_query_level(const struct state *s, const char *node_id)
{
	const struct node *n = state_node(s, node_id);

	if (!n || node_level(n) < LEVEL_OLDEST)
		return LEVEL_OLDEST;
	return node_level(n) < state_level(s) ? node_level(n) : state_level(s);
}
