/* coverage.h - what the backups save, and why they omit the rest. Pure.
 *
 * The problem. Users do not list their data, and must not first learn of missing data during a
 * restore. But services also mount sockets, caches, and folders of terabytes.
 *
 * The design. coverage_all derives the list from the state, each time. The list has an entry for
 * each part (a volume, folder, dump or image) that it finds, either to be saved or with the reason
 * for its omission. It looks at each service's mounts, dump and images, where labels overrule the
 * defaults; then at the volumes that were saved before; then at the volumes to which a project has
 * written. If services disagree about a part, saving wins over excluding. An omission that no user
 * has asked for is a gap, which fails the backup run.
 *
 * An upgrade of swarmbox alone must neither fail the runs nor add terabytes to them. So until a
 * service's next deploy, a gap is only a warning, and a bind that the swarm does not treat as a
 * volume is not saved.
 *
 * Results are in `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_COVERAGE_H
#define SB_APPLETS_MANAGER_BACKUPS_COVERAGE_H
#include "applets/lib/model/offsite_answers.h"
#include "applets/manager/backups/repository.h"
#include "applets/manager/mounts/database.h"
#include "applets/manager/mounts/data_writers.h"

/* Why a volume, folder or dump is not saved. If services disagree about a volume, the earliest
 * value wins. */
enum omission {
	OMITS_NOTHING,
	OMITS_DUMPED,
	OMITS_EXCLUDED,
	OMITS_HOSTS_PATH,
	OMITS_UNUSED,
	/* No user has asked for these: */
	OMITS_UNCLAIMED, /* a project's volume without known writers */
	OMITS_UNFOLLOWED,
	OMITS_REMOTE,
	OMITS_NAMELESS,
	OMITS_OF_TASK,
	OMITS_ODD_PATH,
	/* These have no lasting data, or other parts have it: */
	OMITS_SHARDS, /* a dump of replicas that each have their own data */
	OMITS_OF_IMAGE,
	/* The user has reason to believe that these are saved: */
	OMITS_UNTIL_DEPLOY, /* a folder outside the project, or a bind of a stack */
	OMITS_OTHER_HOST,
	OMITS_HIDDEN,
	/* the folder contains the backups: each run would save the previous one, and a restore
	 * would replace them all */
	OMITS_DESTINATION,
};

enum { COVERAGE_WHOLE_LEVEL = 8 }; /* the level that service.needs_whole_backup needs */

extern const char *const coverage_reasons[]; /* a text for each omission */

struct covered {
	struct restic_part part;
	const char *repository;
	const struct service *service; /* NULL for the state, and for a volume without a user */
	enum omission omission;
	int is_loose; /* a folder that is not a volume, on whichever node runs the service's task */
	int is_outside; /* a folder outside its project, which may be huge */
	int is_only_read; /* the service only reads it, and has no label that includes it */
	const char *earlier; /* the name of an image that only a rollback needs, or NULL */
};

/* Returns all struct covered, sorted by kind and name. */
struct list coverage_all(struct arena *a, const struct state *s);
/* Returns the entry of `all` with that kind and name, or NULL. */
const struct covered *coverage_find(const struct list *all, int kind, const char *name);
/* Returns true if the part is in `all`, and is not omitted. */
bool coverage_is_saved(const struct list *all, const struct restic_part *part);
/* Returns the consequence of not saving c for a backup run: none, a warning, or a failure. */
enum offsite_gap coverage_gap(struct arena *a, const struct state *s, const struct covered *c);

/* Returns true if the spec's constraints and platforms admit at most one node of the swarm. */
bool coverage_fits_one_host(const struct state *s, const struct task_spec *spec);
/* Returns where the service stores the data that its dump covers. */
struct database coverage_database(struct arena *a, const struct state *state,
				  const struct service *s);
/* Returns the volumes that have nothing but the database's data. */
struct strings coverage_plain_data(struct arena *a, const struct state *state,
				   const struct service *s);
/* Returns the service's volumes that may be emptied before its dump is loaded. Omits those that
 * labels protect, or that other services use. */
struct strings coverage_replaceable(struct arena *a, const struct state *state,
				    const struct service *s);
/* Returns true if the service's tasks have separate data, so that one task's dump cannot cover it
 * all. */
bool coverage_has_shards(const struct service *s);

/* Returns the names of the service and of all its direct and indirect dependencies. */
struct strings coverage_dependencies(struct arena *a, const struct state *state,
				     const struct service *s);
/* Returns the name of the service's repository. */
const char *coverage_repository(struct arena *a, const struct service *s);
/* Returns the services of the repository with that name: const struct service *. */
struct list coverage_services(struct arena *a, const struct state *state, const char *repository);
/* Returns the service's last task that has run, ignoring a replacement task that runs beside it; or
 * NULL. must_run: only a task that is working now. s may be NULL. */
const struct task *coverage_task(const struct state *state, const struct service *s, int must_run);
/* Returns "volume data", "image shop:1" and the like. c: supplies an image's name; may be NULL. */
const char *coverage_title(struct arena *a, const struct restic_part *part,
			   const struct covered *c);

struct backup_standing {
	int64_t saved_at; /* the time of the last run that saved the part completely, or 0 */
	uint64_t bytes;
	const char *err, *doubt; /* from its last attempt, and from its repository; or NULL */
	const char *obstacle; /* why it cannot be restored, or NULL */
	int is_needless, is_empty, had_files; /* these and `excused`: see struct offsite_part */
	const char *excused;
	int is_dumped; /* a dump has the volume's newest data */
};

struct backup_standing coverage_standing(const struct state *s, const struct covered *c);
#endif
