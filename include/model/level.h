/* level.h - levels: which versions of swarmbox understand an object. Pure. */
#ifndef SB_MODEL_LEVEL_H
#define SB_MODEL_LEVEL_H

enum {
	LEVEL_FIRST = 1, /* of the versions that report no level */
	LEVEL_OWN = 2,   /* of this binary */
};
#endif
