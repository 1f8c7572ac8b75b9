/* Implements after_forget.h. */
#include "applets/manager/volumes/after_forget.h"

struct after_forget after_forget_find(const struct state *s, const struct volume *v,
				      const struct volume_copy *copy)
{
	const struct volume_holder *from = v->arrival ? volume_holder(v, v->arrival->from) : NULL;
	int is_open;
	const struct volume_holder *other = holder_choose(s, v, NULL, &is_open);

	if (is_open || (other && other->standing != HOLDER_OWN))
		return (struct after_forget){ other, .is_open = is_open };
	if (!other && from && from->standing == HOLDER_LEFT)
		return (struct after_forget){ .holder = from };
	/* An arrival that is no import comes from the copy, which is then given up with it. */
	if ((!v->arrival || volume_unpacks_import(v)) && v->loss &&
	    v->loss->cause == LOSS_FORGOTTEN && whole_copy_find(s, v, copy))
		return (struct after_forget){ .copy = whole_copy_find(s, v, copy) };
	return (struct after_forget){ .holder = other };
}
