/* revisions.h - the history of each stack, as the state stores it. Pure.
 *
 * A revision has the specs of all services of one stack after a deploy. Its log entry omits them:
 * each manager copies them from its state, so a deploy's entry does not double in size. ../history/
 * decides when a revision is created, what its outcome is, and when it is removed.
 */
#ifndef SB_APPLETS_MANAGER_STATE_REVISIONS_H
#define SB_APPLETS_MANAGER_STATE_REVISIONS_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/provenance.h"

enum {
	/* per stack; its last successful and last stable revisions are kept, too */
	REVISIONS_KEPT = 5,
	/* the number of histories kept for projects that are down; each retains images */
	REVISIONS_DOWN_KEPT = 20,
	REVISIONS_SCOPE_LEVEL = 8, /* the first level that stores `base` and `excused` */
	REVISIONS_BEGAN_LEVEL = 8, /* the first level that stores `began_at` */
	REVISION_BYTES_MAX = 3 << 20, /* fits a line of a snapshot */
};

enum revision_outcome {
	REVISION_DEPLOYING,
	REVISION_SUCCEEDED,
	REVISION_FAILED,
	REVISION_SUPERSEDED, /* the next revision came before an outcome */
};

struct revision {
	struct meta meta;
	const char *stack;
	uint64_t number; /* from 1 */
	const char *by;
	/* the authenticated user, if the client has claimed a different name in `by`; or else
	 * NULL */
	const char *author;
	struct provenance origin;
	int outcome; /* enum revision_outcome */
	const char *message; /* why it has failed, or what casts doubt on its success */
	uint64_t restores; /* for a rollback, the number of its target revision; or else 0 */
	int rolls_back; /* the leader undoes it if it fails */
	struct labels changes; /* service's name -> names of settings, never their values */
	struct strings warnings; /* the warnings of a rollback */
	/* When a single API request last added to the revision; 0 if a batch of changes created it.
	 * This and all members below are internal. */
	int64_t extended_at;
	int64_t began_at; /* see revisions_began_at; 0 in a history's first revision */
	/* a deploy token made it, so its automatic rollback may also change only images */
	int only_images;
	int has_started; /* it was superseded while its tasks ran, within their monitor period */
	/* it has succeeded but is not yet stable: the success can still be withdrawn, or has
	 * been */
	int is_baking;
	struct strings culprits; /* names of the services for which its success is withdrawn */
	/* until it succeeds: the routes that it must not break (route_faults.h) */
	struct strings routes;
	/* The versions of the files in writable folders: version -> its unsure_at in decimal, or ""
	 * (tracked.h). */
	struct labels files;
	struct strings one_offs; /* names of its services that run once; set by the next revision */
	struct strings spared; /* names of one-off services that a rollback has left as they were */
	uint64_t base; /* with rolls_back: the revision that ran before this release; 0: unknown */
	/* The names of the services that were not working before this revision, and that it has not
	 * changed. */
	struct strings excused;
	/* Set by `down`, which deletes the secrets: name -> hashes (former_contents.h). */
	struct labels secret_contents;
	/* struct service, with only spec, start order, login and digests. Empty if the stack was
	 * too large. */
	struct list services;
	struct list networks; /* struct network: those of the services */
	int captures; /* only in a Raft log entry: fill `services` and `networks` from the state */
};

extern const struct table revisions_table;

/* Returns the name of the service's stack. Returns NULL if it has none, belongs to `compose run`,
 * or is NULL. */
const char *revisions_stack_of(const struct service *service);
/* Returns a revision's id, in a. Ids sort by stack and number. */
const char *revisions_id(struct arena *a, const char *stack, uint64_t number);
/* Returns the stack's first revision with a number above `after`, or NULL. */
const struct revision *revisions_next(const struct state *s, const char *stack, uint64_t after);
/* Returns the stack's newest revision, or NULL. */
const struct revision *revisions_newest(const struct state *s, const char *stack);
/* Returns the stack's revision with this number, or NULL. */
const struct revision *revisions_find(const struct state *s, const char *stack, uint64_t number);
/* Returns when a stack's history began, in Unix ns, given the stack's newest revision. That time
 * never changes, so it distinguishes this history from that of an earlier stack with the same
 * name. */
int64_t revisions_began_at(const struct revision *newest);
/* Returns true if the stack has a service. After `compose down`, it has only a history. */
bool revisions_has_services(const struct state *s, const char *stack);
/* Returns the last revision before r with this outcome, or NULL. */
const struct revision *revisions_before(const struct state *s, const struct revision *r,
					enum revision_outcome outcome);
/* Returns the last successful revision before r that has also run long enough to count as stable
 * (BAKE_TIME_NS), or NULL. */
const struct revision *revisions_stable(const struct state *s, const struct revision *r);
/* Returns the revision's service with this name, or NULL. r may be NULL. */
const struct service *revisions_service(const struct revision *r, const char *name);
/* Returns the revision's service with the name of s, or NULL. Faster than revisions_service. */
const struct service *revisions_namesake(const struct revision *r, const struct service *s);
/* Returns true if a rollback has left this one-off service as it was: then no service waits for
 * it. */
bool revisions_spare(const struct state *s, const struct service *service);
/* Fills the revision's `services` and `networks`, which its Raft log entry omits, in `a`. s is the
 * state after that entry, and `old` is the revision as it was before the entry, or NULL. */
void revisions_complete(struct arena *a, const struct state *s, const struct revision *old,
			struct revision *r);
#endif
