/* restrictions.h - the settings that one route passes on to a route that takes its requests. Pure.
 *
 * One table describes them. Inheritance, the sharing of hosts, the joining of labels and lb all
 * read it, so a new restriction needs one row here beside its settings in route.c.
 *
 * docs/reference/load-balancer.md has the rules that users see.
 */
#ifndef SB_APPLETS_LIB_ROUTES_RESTRICTIONS_H
#define SB_APPLETS_LIB_ROUTES_RESTRICTIONS_H
#include "applets/lib/routes/route.h"

/* The value with which a route drops what it would inherit. */
#define RESTRICTION_OFF "off"

enum restriction_trait {
	RESTRICTION_PROTECTS = 1, /* it decides which clients pass */
	RESTRICTION_LIMITS = 2, /* it refuses requests by their number, size or TLS version */
	RESTRICTION_FOR_BROWSERS = 4, /* it tells browsers what they may do */
	RESTRICTION_OF_PORT = 8, /* it concerns a whole port, or changes who counts as the client */
	/* it refuses no request, but goes with the protection, as a certificate does; guest_route.c
	 * has a rule for each */
	RESTRICTION_ACCOMPANIES = 16,
	RESTRICTION_ADDS_UP = 32, /* the lines of two routes apply together */
	RESTRICTION_HAS_OPTIONS = 64, /* each setting that begins with its name belongs to it */

	RESTRICTION_GUARDS = RESTRICTION_PROTECTS | RESTRICTION_LIMITS,
	RESTRICTION_ANY = 127,
};

enum { RESTRICTION_SETTINGS_MAX = 2 }; /* basic-auth and cors have two */

struct restriction {
	const char *name;
	unsigned traits;
	/* an example value of its first setting; NULL if it cannot be dropped */
	const char *example;
	/* The settings that turn it on, each with its name, kind and offset. */
	struct option settings[RESTRICTION_SETTINGS_MAX];
};

/* Ends with a row without a name. */
extern const struct restriction restrictions_table[];

/* Returns the restriction that has this name, or to which this setting belongs; or NULL. */
const struct restriction *restrictions_find(struct slice key);
/* Returns the restriction that this setting drops with the value "off", or NULL. */
const struct restriction *restrictions_find_droppable(struct slice key);
/* Returns true if restrictions_find has a restriction with one of the traits. */
bool restrictions_has_trait(struct slice key, unsigned traits);
/* Returns true if the settings turn the restriction on. */
bool restrictions_is_set(const struct restriction *r, const struct lb_settings *s);
/* Returns true if the settings turn on any restriction with one of the traits. */
bool restrictions_has_any(const struct lb_settings *s, unsigned traits);
/* Returns true if the key is a limit with a single number, and `own` has a lower number than
 * `other`. */
bool restrictions_is_lower(struct slice key, const struct lb_settings *own,
			   const struct lb_settings *other);
/* Returns true if `own` refuses every request that `wanted` refuses by its restrictions with one of
 * the traits. Restrictions of the whole port are ignored. */
bool restrictions_are_kept(const struct lb_settings *own, const struct lb_settings *wanted,
			   unsigned traits);
#endif
