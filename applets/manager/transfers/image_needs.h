/* image_needs.h - the images that the specs of state/retained_specs.h name. Pure.
 *
 * It counts the specs for each key of engine/own_tags.h. A spec's keys follow from its stored
 * object alone, so a change costs only what that object costs.
 */
#ifndef SB_APPLETS_MANAGER_TRANSFERS_IMAGE_NEEDS_H
#define SB_APPLETS_MANAGER_TRANSFERS_IMAGE_NEEDS_H
#include "applets/manager/state/state.h"

/* Zeroed at first. Read only the keys. */
struct image_needs {
	struct map pushed; /* the counts for the keys of the kind OWN_TAG_PUSHED */
	struct map others;
	/* private: how far the counting has come; all objects before this kind and id are
	 * counted */
	enum object_kind kind;
	char next[ID_LEN + 1];
};

void image_needs_done(struct image_needs *x);
/* Counts the images of some more of the state's objects. Returns true if all are counted. From the
 * first call on, call image_needs_note for each change. */
bool image_needs_read(struct image_needs *x, const struct state *s);
void image_needs_note(struct image_needs *x, const struct change *change);
bool image_needs_has(const struct image_needs *x, struct slice key);
#endif
