/* lineage.h - version counters, called marks, that order the states of a volume's data. Pure.
 *
 * A task starts on data, and a copy is made of it, only if its mark descends from the newest known
 * mark. The managers store the newest mark, and send it with each transfer job of the volume's
 * home.
 *
 * A generation is one unbroken stay on one home (volume.h). Within it, each start and each copy
 * increases the step. So a disk that was reverted to an earlier state has a lower mark, and an
 * empty disk has none.
 *
 * A lineage is the series of generations that continue one content; an import or a loss begins a
 * new lineage. A mark records its lineage, so that restored managers know which older copies are of
 * the same data.
 */
#ifndef SB_MODEL_LINEAGE_H
#define SB_MODEL_LINEAGE_H
#include "applets/lib/model/table.h"

enum {
	/* What each copy of a volume adds to its counter `step`. A task's start adds only 1, so
	 * that starts on older data do not catch up with a copy. */
	LINEAGE_COPY_STEPS = 1 << 16,
	LINEAGE_NO_FOLDER = 1, /* the identity of a folder that the node does not find */
};
#define LINEAGE_NUMBER_MAX (UINT64_C(1) << 53) /* JSON numbers are exact below this */

struct volume_mark {
	const char *name; /* of the volume */
	uint64_t generation, step; /* the data's version; 0 if it has none */
	/* Identifies the folder if no version counter is stored on the data's disk, because the
	 * volume binds a folder, is a link, or has no counter yet. Otherwise 0. */
	uint64_t identity;
	uint64_t lineage; /* the generation at which this content began, or 0 if unknown */
};

extern const struct table volume_mark_table;

/* Returns true if the volume's data with the version `found` includes all writes of its data with
 * the version `known`. */
bool lineage_descends(struct volume_mark found, struct volume_mark known);
struct transfer;
/* Returns true if the transfer job may use a volume whose data has the version `found`. That
 * version must include the version that the managers have sent with the job, and for a sender also
 * the version of the receiver's copy. */
bool lineage_allows(const struct transfer *x, struct volume_mark found);
/* Returns the value of `lineage` that the transfer job stores when it raises the volume's version
 * `found`. */
uint64_t lineage_next(const struct transfer *x, struct volume_mark found);
/* Appends a volume's version to a list that only this function has filled. */
void lineage_add(struct arena *a, struct list *marks, struct volume_mark mark);
/* Returns the counter `step` for a new copy, given the highest `step` among the copied volumes. */
uint64_t lineage_copy_step(uint64_t step);
#endif
