/* shop.h - the project that the seeded operator runs: a site and its database. Pure. */
#ifndef SB_TESTS_SIM_COMPOSE_SHOP_H
#define SB_TESTS_SIM_COMPOSE_SHOP_H
#include "base/rng.h"
#include "console.h"

/* What a release gives the site. */
enum shop_part {
	PART_VARIABLE,
	PART_PAGE, /* in a read-only folder */
	PART_INI, /* a writable file */
	PART_SETTINGS, /* in a writable folder, which also gets uploads */
	PART_PLUGIN, /* in the same folder as PART_SETTINGS, in some releases only */
	SHOP_PARTS,
};

enum shop_storage { STORAGE_VOLUME, STORAGE_FOLDER, STORAGE_ANONYMOUS, SHOP_STORAGES };

struct shop_release {
	/* These settings are the same in all releases of a run. */
	int starts_first, has_check, has_route, needs_db, restarts, has_copy;
	int has_step; /* a service that runs once shares the writable folder */
	enum shop_storage storage;

	int number;
	const char *parts[SHOP_PARTS]; /* the text of each part, or NULL if the release lacks it */
	/* the keyword (programs.h) in one part that makes the release fail, or NULL */
	const char *flaw;
	const char *site, *db; /* the services' names */
	int replicas; /* of the site */
	/* A new db_version replaces the database's container, and a new `volume` its volume. */
	int db_version, volume;
};

/* Returns the path at which the site serves a part; "" for the variable. */
const char *shop_path(enum shop_part part);
struct shop_release shop_draw_first(struct rng *rng);
/* Returns a good release with that number, which differs from the last one. */
struct shop_release shop_draw_next(struct arena *a, struct rng *rng, struct shop_release last,
				   int number);
/* Gives the release a flaw that swarmbox can notice. */
void shop_spoil(struct arena *a, struct rng *rng, struct shop_release *r);
/* Edits the checkout, which has `last` or else is empty, and commits. */
void shop_commit(struct console *c, const struct shop_release *last, const struct shop_release *r);
/* Returns a name for the place of the database's data. Releases with equal names share that. */
const char *shop_store(struct arena *a, const struct shop_release *r);
#endif
