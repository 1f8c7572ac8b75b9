/*
 * Placement preferences: spreads a service's tasks evenly over the values of
 * a label, and within each value over those of the next label. Implements the spread part of
 * constraint.h.
 *
 * Sends each task to the branch with the fewest tasks. Docker divides a whole group at once; for
 * equal tasks the result is the same.
 */
#include "applets/manager/placement/constraint.h"

void spread_read(const struct placement *placement, struct spread *out)
{
	static const char node[] = "node.labels.", engine[] = "engine.labels.";

	*out = (struct spread){ 0 };
	for (uint32_t i = 0; placement && i < placement->preferences.count &&
	     out->levels < SPREAD_LEVELS_MAX; i++) {
		const struct preference *p = LIST_AT(&placement->preferences, struct preference, i);
		struct slice key = slice_of(p->spread.label);
		int of_engine = slice_has_prefix(key, engine);

		if (!of_engine && !slice_has_prefix(key, node))
			continue;	/* Docker also ignores unknown keys */
		out->of_engine[out->levels] = of_engine;
		out->labels[out->levels++] = slice_after(key, of_engine ? engine : node).data;
	}
}

struct slice spread_branch(const struct spread *s, uint32_t level, const struct node *n,
			   struct arena *a)
{
	struct buf key;
	struct slice out;

	buf_init(&key, SPREAD_KEY_MAX);
	for (uint32_t i = 0; i <= level; i++) {
		const char *value = labels_get(s->of_engine[i] ? &n->description.engine.labels
							       : &n->spec.labels, s->labels[i]);

		buf_add_str(&key, value ? value : "");
		buf_add_char(&key, '\0');
	}
	out = arena_copy(a, buf_slice(&key));
	buf_done(&key);
	return out;
}
