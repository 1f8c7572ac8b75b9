/* place.h - a manager on a real data folder, without its daemon. I/O. */
#ifndef SB_UNIT_PLACE_H
#define SB_UNIT_PLACE_H
#include "applets/manager/manager.h"
#include "applets/daemon/store/datadir.h"
#include "applets/daemon/store/wal.h"
#include "scratch.h"

struct place {
	char path[SCRATCH_PATH], out[SCRATCH_PATH];	/* its data folder; a second folder */
	struct arena arena;		/* owns the strings of config */
	struct datadir dir;
	struct manager_config config;
	struct wal wal;
	struct manager *manager;	/* NULL: stopped */
	struct effects fx;
	uint64_t now_ms;
	int flush, replied;
	struct slice answer;		/* to the last request, in arena */
};

/* Creates a manager of a new swarm with three key-value pairs, one of them only in the log. */
void place_make(struct place *n);
/* Prepares n with a copy of a data folder in tests/golden. */
void place_copy(struct place *n, const char *golden);
/* Opens the data folder n->path, and creates the manager from its content. unlock: the swarm's
 * unlock key, or NULL. */
void place_open(struct place *n, int begin, const char *unlock);
/* Starts that manager, which alone is the swarm. */
void place_start(struct place *n);
/* Sets a key to "value". Fails if the request does. */
void place_put(struct place *n, const char *target);
/* Returns the answer to any request, until place_stop. Fails unless its status is 200. */
struct slice place_ask(struct place *n, const char *method, const char *target, struct slice body);
/* Stops its daemon. */
void place_stop(struct place *n);
/* Removes both folders, too. */
void place_end(struct place *n);
#endif
