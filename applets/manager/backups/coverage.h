/* coverage.h - what the backups save, and why they omit the rest. Pure.
 *
 * Results are in `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_COVERAGE_H
#define SB_APPLETS_MANAGER_BACKUPS_COVERAGE_H
#include "applets/manager/backups/repository.h"
#include "applets/manager/mounts/database.h"
#include "applets/manager/mounts/data_writers.h"

#define COVERAGE_DUMP_CAVEAT "a dump may lack other databases, users and settings"

/* If services differ about a volume, the first of these counts. */
enum omission {
	OMITS_NOTHING,
	OMITS_DUMPED,
	OMITS_EXCLUDED,
	OMITS_HOSTS_PATH,
	OMITS_UNUSED,
	/* No user has asked for these: */
	OMITS_UNCLAIMED, /* a project's volume without known writers */
	OMITS_UNFOLLOWED,
	OMITS_FOLDER, /* a bind that the swarm does not keep */
	OMITS_REMOTE,
	/* These have no lasting data, or other parts have it: */
	OMITS_NAMELESS,
	OMITS_OF_TASK,
	OMITS_SHARDS, /* of a dump */
	OMITS_OF_IMAGE,
	/* The user has reason to believe that these are saved: */
	OMITS_UNTIL_DEPLOY, /* a folder outside the project, as last deployed by 0.7 */
	OMITS_OTHER_HOST,
	OMITS_HIDDEN,
	OMITS_DESTINATION, /* each run would save the last, and a restore displace them all */
};

/* What an omission means for a run. */
enum coverage_gap {
	GAP_NONE, /* the part is saved, a label has decided, or it has no lasting data */
	GAP_NAMED, /* the run is not complete */
	GAP_FAILING, /* likewise, and the user expects the data to be saved: the command fails */
};

extern const char *const coverage_reasons[]; /* for each omission */

struct covered {
	struct restic_part part;
	const char *repository;
	const struct service *service; /* NULL for the state, and for a volume without a user */
	enum omission omission;
	int is_loose; /* a folder that is no volume: it is where the service's task runs */
	int is_outside; /* a folder outside its project, which may be huge */
	int is_only_read; /* by that service, which has not asked for it by a label */
	const char *earlier; /* the name of an image that only a rollback needs, or NULL */
};

/* Returns all struct covered, sorted by kind and name. */
struct list coverage_all(struct arena *a, const struct state *s);
/* For coverage_all. Returns the part with what follows from the place of its folder. */
struct covered coverage_place(struct arena *a, const struct state *s, const struct covered *c);
/* Returns one of them, or NULL. */
const struct covered *coverage_find(const struct list *all, int kind, const char *name);
/* Returns 1 if the part is among them, and not omitted. */
int coverage_is_saved(const struct list *all, const struct restic_part *part);
enum coverage_gap coverage_gap(struct arena *a, const struct state *s, const struct covered *c);
/* Returns the volume that the stack mounts in the part's place. An anonymous one may have got
 * another name since. */
const char *coverage_replacement(const struct list *all, const struct state *state,
				 const char *repository, const struct offsite_run_part *part);
/* Returns what stands for a part of `stack` in the stack `as`, and only in that; or NULL. */
const char *coverage_counterpart(struct arena *a, const struct list *all, const struct state *state,
				 const char *stack, const char *as,
				 const struct offsite_run_part *part);
/* Returns 1 for a checkout's folder that has a release's files, and that the stack only reads. */
int coverage_is_release_folder(struct arena *a, const struct state *state, const char *stack,
			       const struct covered *c);
/* Returns 1 for the project's root, or a folder above it, that no service has: a tool such as a
 * linter has bound the whole checkout. For a removed stack, the run's services count.
 * c: the folder that would get the part; may be NULL. */
int coverage_is_unused_root(struct arena *a, const struct state *s, const char *repository,
			    const struct offsite_run *run, const struct offsite_run_part *part,
			    const struct covered *c);
/* Returns 1 if the service, which may be NULL, has a command and one task for a dump. */
int coverage_can_load(const struct service *s);
/* Returns where the service has the data of its dump. */
struct database coverage_database(struct arena *a, const struct state *state,
				  const struct service *s);
/* Returns the volumes whose files can take the place of the service's dump. A volume that a label
 * or another service keeps from a load cannot: the dump may be of a server elsewhere. */
struct strings coverage_dump_substitutes(struct arena *a, const struct state *state,
					 const struct service *s);
/* Returns why the service cannot return from its volumes, or NULL. dump: its part of a run. saved:
 * that run's saved volumes, by the names under which they would return. A user who asks for the
 * volumes needs only those that a load would empty. */
const char *coverage_why_dump(struct arena *a, const struct state *state, const struct service *s,
			      const struct offsite_run_part *dump, const struct offsite_run *saved,
			      enum offsite_from from);
/* Returns the volumes that 0.5 has omitted for the service's dump, and whose node was removed. */
struct strings coverage_lost_for_dump(struct arena *a, const struct state *state,
				      const struct service *s);
/* Returns the volumes that begin empty for the service's dump. */
struct strings coverage_emptied(struct arena *a, const struct state *state,
				const struct service *s);
/* Returns the names of the service and of all that it starts after, also by way of others. */
struct strings coverage_dependencies(struct arena *a, const struct state *state,
				     const struct service *s);
/* Returns the name of the service's repository. */
const char *coverage_repository(struct arena *a, const struct service *s);
/* Returns the services of the repository with that name: const struct service *. */
struct list coverage_services(struct arena *a, const struct state *state, const char *repository);
/* Returns the service's last task that has run, but no successor beside it; or NULL.
 * must_run: it is well now. s may be NULL. */
const struct task *coverage_task(const struct state *state, const struct service *s, int must_run);
/* Returns "volume data", "image shop:1" and the like. c: knows an image's name; may be NULL. */
const char *coverage_title(struct arena *a, const struct restic_part *part,
			   const struct covered *c);

struct backup_standing {
	int64_t saved_at; /* of the last run in which the part was whole; 0: never */
	uint64_t bytes;
	const char *err, *doubt; /* of its last attempt, and of its repository; or NULL */
	const char *obstacle; /* to a restore, or NULL */
	int is_needless, is_empty, had_files; /* as in struct offsite_part, like the next */
	const char *excused;
	int is_dumped; /* a dump has the volume's newest data */
};

struct backup_standing coverage_standing(const struct state *s, const struct covered *c);
#endif
