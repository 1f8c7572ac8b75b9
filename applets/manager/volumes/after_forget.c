/* Implements after_forget.h. */
#include "applets/manager/volumes/after_forget.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/whole_copy.h"

/* Returns the copy that may take the place of a home that the operator has given up; or nullptr. */
static const struct volume_copy *find_usable_copy(const struct state *s, const struct volume *v,
						  const struct volume_copy *copy)
{
	/* Content that is arriving, unless it is an import, comes from the copy, so the copy is
	 * given up with it. */
	if (v->arrival && !volume_unpacks_import(v))
		return nullptr;
	/* Tasks return to a copy of any age only after the operator's `volume forget`. */
	if (!v->loss || v->loss->cause != LOSS_FORGOTTEN)
		return nullptr;
	return whole_copy_find(s, v, copy);
}

struct after_forget after_forget_find(const struct state *s, const struct volume *v,
				      const struct volume_copy *copy)
{
	const struct volume_holder *from =
		v->arrival ? volume_holder(v, v->arrival->from) : nullptr;
	const struct volume_copy *usable = find_usable_copy(s, v, copy);
	bool is_undecided = false;
	const struct volume_holder *other = holder_choose(s, v, nullptr, &is_undecided);

	if (is_undecided)
		return (struct after_forget){ .kind = AFTER_FORGET_UNDECIDED };
	if (other && other->standing != HOLDER_OWN)
		return (struct after_forget){ AFTER_FORGET_CHOSEN_HOLDER, .holder = other };
	if (!other && from && from->standing == HOLDER_LEFT)
		return (struct after_forget){ AFTER_FORGET_FORMER_HOME, .holder = from };
	if (usable)
		return (struct after_forget){ AFTER_FORGET_COPY, .copy = usable };
	if (other)
		return (struct after_forget){ AFTER_FORGET_REPLICAS_DATA, .holder = other };
	return (struct after_forget){ .kind = AFTER_FORGET_EMPTY };
}
