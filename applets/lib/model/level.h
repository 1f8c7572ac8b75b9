/* level.h - levels: which versions of swarmbox understand an object. Pure.
 *
 * A level is a number that rises with each release that stores or sends something new. Each field,
 * enum value or label that the previous release lacks is tagged with the level that added it. A
 * binary has a level, and understands everything up to it. A swarm has a level, too: its leader
 * stores nothing above it, and raises it when every manager's binary has the next one
 * (applets/manager/api/level_rise.h).
 *
 * The code knows one shape of state, that of LEVEL_OLDEST. Older programs are refused, and older
 * data is converted first (applets/manager/migrate/migrate.h), so no other code asks about a lower
 * level.
 *
 * To add something, give it LEVEL_OWN; if that level is released, first raise LEVEL_OWN.
 * tests/golden/schema.txt lists what each level has.
 *
 * docs/reference/upgrades.md has the rules that users see.
 */
#ifndef SB_MODEL_LEVEL_H
#define SB_MODEL_LEVEL_H
#include <stdint.h>
#include "base/slice.h"

enum {
	LEVEL_FIRST = 1, /* the level of versions that report none */
	/* the previous release's level: the lowest that can run beside this one */
	LEVEL_OLDEST = 7,
	LEVEL_OWN = 8, /* this binary's level */
	LEVEL_MAX = 255, /* a byte holds it */
};

/* The settings of routes (lib/routes/route.h) that LEVEL_OLDEST lacks, with commas. */
#define ROUTE_NEWER_KEYS "hold,error-page,require-tls13,slow-request"

struct field;
struct table;

struct level_need {
	uint32_t level;
	/* the field, value or label that needs this level; NULL for LEVEL_OLDEST */
	const char *what;
};

/* Returns the level that a stored or reported number stands for: LEVEL_FIRST for 0, which is what
 * an absent field gives, and at most LEVEL_MAX. */
uint32_t level_of_number(uint64_t number);
/* These return the level that a field, or one value of an enum field, needs: at least
 * LEVEL_OLDEST. */
uint32_t level_of_field(const struct field *f);
uint32_t level_of_value(const struct field *f, int value);
/* Returns the level that a route's setting with this key needs: at least LEVEL_OLDEST. */
uint32_t level_of_route_setting(struct slice key);
/* Returns the highest level among the fields, values and labels that the struct uses. An empty
 * field needs none, nor does one with FIELD_CARRIED. `what` is static or borrowed from `in`. */
struct level_need level_needed(const struct table *table, const void *in);
#endif
