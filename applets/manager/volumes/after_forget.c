/* Implements successor.h. */
#include "applets/manager/volumes/facts/successor.h"

struct successor successor_find(const struct state *s, const struct volume *v,
				const struct volume_copy *copy)
{
	const struct volume_holder *from = v->arrival ? volume_holder(v, v->arrival->from) : NULL;
	int is_open;
	const struct volume_holder *other = bound_target(s, v, NULL, &is_open);

	if (is_open || (other && other->standing != HOLDER_OWN))
		return (struct successor){ other, .is_open = is_open };
	if (!other && from && from->standing == HOLDER_LEFT)
		return (struct successor){ .holder = from };
	/* An arrival that is no import comes from the copy, which is then given up with it. */
	if ((!v->arrival || volume_unpacks_import(v)) && v->loss &&
	    v->loss->cause == LOSS_FORGOTTEN && bound_whole_copy(s, v, copy))
		return (struct successor){ .copy = bound_whole_copy(s, v, copy) };
	return (struct successor){ .holder = other };
}
