/* lineage.h - the marks that order the states of a volume's data. Pure.
 *
 * The one rule: a task starts on data, and a copy is made of it, only if its mark descends from the
 * newest mark that is known. The managers store that mark, and each of the home's jobs gets it.
 *
 * A generation is one unbroken stay on one home (volume.h). Within it, each start and each copy
 * adds to the step. So a disk that was set back has a lower mark, and an empty one has none.
 *
 * A lineage is the generations that continue one content; an import or a loss begins a new lineage.
 * A mark names its lineage, so that restored managers know which older copies are of the same data.
 */
#ifndef SB_MODEL_LINEAGE_H
#define SB_MODEL_LINEAGE_H
#include "applets/lib/model/table.h"

enum {
	/* A start adds 1, so that starts on older data do not catch up with a copy. */
	LINEAGE_COPY_STEPS = 1 << 16,
	LINEAGE_NO_FOLDER = 1, /* the identity of a folder that the node does not find */
};
#define LINEAGE_NUMBER_MAX (UINT64_C(1) << 53) /* a JSON number holds each lower one */

struct volume_mark {
	const char *name; /* of the volume */
	uint64_t generation, step; /* 0: the data has no mark */
	/* Tells one folder from another, where no mark lies on the data's disk: the volume binds a
	 * folder, is a link, or has no mark yet. Else 0. */
	uint64_t identity;
	uint64_t lineage; /* its first generation; 0: not known */
};

extern const struct table volume_mark_table;

/* Returns 1 if data with the mark `found` has all that the data with the mark `known` had. */
int lineage_descends(struct volume_mark found, struct volume_mark known);
struct transfer;
/* Returns 1 if a job may use the volume with this mark: it descends from the order's, and for a
 * sender from the receiver's copy. */
int lineage_allows(const struct transfer *x, struct volume_mark found);
/* Returns the lineage that a job writes when it raises the mark `found` of that volume. */
uint64_t lineage_next(const struct transfer *x, struct volume_mark found);
/* Adds a mark to a list that only this function has filled. */
void lineage_add(struct arena *a, struct list *marks, struct volume_mark mark);
/* Returns the step of a copy of volumes whose highest step is this one. */
uint64_t lineage_copy_step(uint64_t step);
#endif
