/* key_class.h - whether a key or option is a restriction, or may safely be ignored. Pure.
 *
 * A restriction is a setting that limits what a container or network may do. It is either applied,
 * or the command that reads it fails. So each table row for a setting that some command ignores has
 * a class that says which kind it is, both in the loader's tables (stack/load/private.h) and in
 * driver_opts.h. A row without a class is treated as a restriction, and makes tools/docs fail.
 *
 * Only files and flags are checked in this way. The API only warns, so stored settings are never
 * refused.
 */
#ifndef SB_APPLETS_SPEC_KEY_CLASS_H
#define SB_APPLETS_SPEC_KEY_CLASS_H
#include <stdbool.h>
#include "base/slice.h"

enum key_effect { EFFECT_UNKNOWN, EFFECT_HARMLESS, EFFECT_RESTRICTING };

struct key_class {
	enum key_effect effect;
	/* The values that restrict nothing, separated by blanks and compared ignoring case; or
	 * NULL. "a*" matches every value that begins with "a", and ">=64m" every size of at least
	 * 64m. */
	const char *lax;
	const char *instead; /* what to write in its place, as advice; or NULL */
};

#define CLASS_HARMLESS(instead)	      { EFFECT_HARMLESS, NULL, instead }
#define CLASS_RESTRICTS(lax, instead) { EFFECT_RESTRICTING, lax, instead }
/* The class of `isolation` for containers and builds, as a key and as a flag. Only Windows has
 * other values. */
#define CLASS_OF_ISOLATION CLASS_RESTRICTS("default process", NULL)

/* Returns true if a key of this class restricts with this value. */
bool key_class_restricts(const struct key_class *class, struct slice value);
#endif
