/* Implements lineage.h. */
#include "applets/lib/model/lineage.h"
#include "applets/lib/model/transfer.h"
#include "model_private.h"

static const struct field mark_fields[] = {
	ROW(volume_mark, name, "Name", FIELD_STRING, 0),
	ROW(volume_mark, generation, "Generation", FIELD_U64, OMIT),
	ROW(volume_mark, step, "Step", FIELD_U64, OMIT),
	ROW(volume_mark, identity, "Identity", FIELD_U64, OMIT),
	ROW(volume_mark, lineage, "Line", FIELD_U64, OMIT),
	{ 0 },
};
const struct table volume_mark_table = { "VolumeMark", sizeof(struct volume_mark), TABLE_NO_EXTRA,
					 mark_fields };

bool lineage_descends(struct volume_mark found, struct volume_mark known)
{
	int is_mark_enough = found.generation && !found.identity;

	if (known.identity > LINEAGE_NO_FOLDER && found.identity != known.identity &&
	    !is_mark_enough)
		return false;
	if (found.generation != known.generation)
		return found.generation > known.generation;
	return found.step >= known.step;
}

bool lineage_allows(const struct transfer *x, struct volume_mark found)
{
	const bool sends_copy = x->action == TRANSFER_SEND && transfer_is_copy(x);
	const struct volume_mark copy = {
		.generation = x->generation,
		.step = sends_copy ? transfer_as_copy(x)->receiver_step : 0,
	};

	for (uint32_t i = 0; i < x->marks.count; i++) {
		const struct volume_mark *known = LIST_AT(&x->marks, struct volume_mark, i);

		if (slice_is(slice_of(known->name), found.name) && !lineage_descends(found, *known))
			return false;
	}
	if (copy.step)
		return lineage_descends(found, copy);
	return true;
}

/* Managers that were restored from a backup may send an outdated `lineage`, so keep the higher of
 * theirs and the one on the disk. */
uint64_t lineage_next(const struct transfer *x, struct volume_mark found)
{
	for (uint32_t i = 0; i < x->marks.count; i++) {
		const struct volume_mark *known = LIST_AT(&x->marks, struct volume_mark, i);

		if (known->lineage && slice_is(slice_of(known->name), found.name))
			return known->lineage > found.lineage ? known->lineage : found.lineage;
	}
	return found.generation == x->generation ? found.lineage : 0;
}

void lineage_add(struct arena *a, struct list *marks, struct volume_mark mark)
{
	marks->items = arena_grow(a, marks->items, marks->count, sizeof(mark));
	*LIST_AT(marks, struct volume_mark, marks->count++) = mark;
}

uint64_t lineage_copy_step(uint64_t step)
{
	return (step / LINEAGE_COPY_STEPS + 1) * LINEAGE_COPY_STEPS;
}
