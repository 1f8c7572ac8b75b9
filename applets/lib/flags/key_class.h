/* key_class.h - whether a key or an option restricts, or may be dropped. Pure.
 *
 * What restricts is applied, or the command that reads it refuses. So each row that some command
 * drops has a class: in the loader's tables (stack/load/private.h), and in driver_opts.h.
 * A row without a class restricts, and tools/docs fails for it.
 *
 * Only files and flags are judged. The API warns, so stored settings are never refused.
 */
#ifndef SB_APPLETS_SPEC_KEY_CLASS_H
#define SB_APPLETS_SPEC_KEY_CLASS_H
#include <stdbool.h>
#include "base/slice.h"

enum key_effect { EFFECT_UNKNOWN, EFFECT_HARMLESS, EFFECT_RESTRICTING };

struct key_class {
	enum key_effect effect;
	/* The values that restrict nothing, with blanks between them, in any case; or NULL. "a*"
	 * stands for all that begin with "a", and ">=64m" for all sizes from that on. */
	const char *lax;
	const char *instead; /* what to write in its place, as advice; or NULL */
};

#define CLASS_HARMLESS(instead)	      { EFFECT_HARMLESS, NULL, instead }
#define CLASS_RESTRICTS(lax, instead) { EFFECT_RESTRICTING, lax, instead }
/* Of a container and of a build, as a key and as a flag. Only Windows has other kinds. */
#define CLASS_OF_ISOLATION CLASS_RESTRICTS("default process", NULL)

/* Returns true if a key of this class restricts with this value. */
bool key_class_restricts(const struct key_class *class, struct slice value);
#endif
