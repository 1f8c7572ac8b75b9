/* project.h - what the swarm records about a Compose project. Pure.
 *
 * A checkout, the folder in which the user runs `compose up`, is only the source of a release. So
 * the swarm must store what no checkout shows: which folder has the data, and which files the last
 * `up` has deployed. The record outlives the project's services. `compose up` reads and writes it
 * (stack/compose/data/release_plan.h).
 *
 * A project may have a folder that the swarm owns, PROJECTS_FOLDER/NAME, called its own folder. Its
 * data behaves like named volumes (projects_owns_data).
 *
 *	project/PATH		a folder to which tasks write: a volume of its own (persistent.h)
 *	releases/VERSION/NAME	a read-only folder, or a single file. New content gets a new
 *				version, so a rollback finds the old one. `releases` is one volume
 *	tracked-HASH		the releases' files of a folder to which tasks write (tracked.h)
 */
#ifndef SB_MODEL_PROJECT_H
#define SB_MODEL_PROJECT_H
#include "applets/lib/model/service.h"

#define PROJECTS_FOLDER	  "/var/lib/swarmbox-projects"
#define PROJECTS_WRITTEN  "project"
#define PROJECTS_RELEASES "releases"

/* Lists "./conf=VERSION,..." for the binds with release files whose path does not contain a
 * version. It is a container label for writable folders in the project's own folder, and a service
 * label for binds in a checkout. */
#define PROJECTS_FILES_LABEL "com.docker.compose.files"
/* Set on a service after a rollback, if its checkout has other files than that release. The value
 * is the release's PROJECTS_FILES_LABEL. The next `up` removes it. */
#define PROJECTS_WANTED_LABEL "com.docker.compose.files.wanted"

enum { PROJECTS_VERSION_LEN = 16, PROJECTS_SOURCES_MAX = 512 << 10 };

/* The feature level that added `identities` and `edits_kept` to struct project_record, and
 * `left_at` to the record of a host that has a volume's data. */
enum { PROJECTS_FOLDER_FACTS_LEVEL = 8 };

enum project_move_state { PROJECT_MOVING, PROJECT_MOVED, PROJECT_NOT_MOVED };

/* An operator's last choice of the project's host (applets/manager/volumes/project_moves.h). */
struct project_move {
	const char *to; /* the target node's id */
	int64_t at; /* Unix ns of the choice */
	int state; /* enum project_move_state */
	const char *err; /* why it has not moved; else NULL */
	/* internal: `to` and `at` of the last successful move before this one, or NULL and 0 */
	const char *earlier_to;
	int64_t earlier_at;
};

enum {
	PROJECTS_CHECKOUTS_LEVEL = 8, /* the first level at which a record lists its checkouts */
	PROJECTS_CHECKOUTS_MAX = 64, /* a team's computers, with room for the folders of CI jobs */
};

/* A folder from which users deploy the project (stack/compose/data/own_checkout.h). Each field may
 * be absent. */
struct project_checkout {
	const char *computer, *folder; /* a host name, and the project's folder there */
	const char *remote; /* git's origin, without credentials */
	const char *subfolder; /* the folder's path in that repository: "/" or "/deploy" */
};

/* The project's home: the host of its services with one replica
 * (applets/manager/project_placement/project_home.h). */
struct stored_home {
	const char *node_id;
	const char *reason; /* why the managers have chosen it, as a clause for users */
	int64_t at; /* Unix ns of the choice */
	uint64_t awaited_tasks; /* tasks that the first `up` will start there; 0 once it has */
	/* it was chosen to share another project's host, and moves with that project */
	int follows;
};

/* POST /swarm/projects/NAME/home: what `up` knows before it has deployed anything. */
struct home_request {
	struct list specs; /* struct service_spec, with NEEDS_LABEL and ORIGIN_LABEL */
	struct strings data_nodes; /* ids of the nodes that have data of the project */
};

enum { PROJECTS_ORIGINS_LEVEL = 8 }; /* the level that added project_image and project_variables */

/* An image that was given to a project under a name, in one manager's engine
 * (applets/manager/api/volumes/project_images.h). */
struct project_image {
	const char *name; /* in its familiar form, with a tag */
	const char *node_id, *id;
	int is_built; /* built for this project; otherwise it was pulled, or found in the engine */
	int holds_name; /* this project's build or pull was the last to assign the name */
	int is_newest; /* the newest of the project's images with this name, on all managers */
};

/* The variables that a service used at an `up`. No value is stored. A service has one entry for
 * each recent combination, and that of its last `up` comes first. */
struct project_variables {
	const char *service; /* its key in the file */
	struct strings set, unset; /* sorted names; an empty variable counts as unset */
	/* prefixes of the configuration hashes of the releases that used them */
	struct strings hashes;
};

struct project_record {
	struct meta meta; /* the id is volume_id(name) */
	const char *name;
	/* Where the last `up` came from. Each may be absent. */
	const char *computer, *checkout; /* a host name, and the project's folder there */
	const char *remote; /* git's origin, without credentials */
	struct strings images; /* only clients of 0.8 write and read it */
	/* struct project_checkout, oldest first. A request without any leaves them as they are. */
	struct list checkouts;
	int has_own_folder; /* new binds are placed in PROJECTS_FOLDER/NAME */
	/* A bind's key, such as "shop:./data" -> the name of its volume (persistent.h), or the path
	 * of the current version of its release files. */
	struct labels folders;
	struct strings listed; /* the paths whose files are in `files` */
	/* Those of `listed` that are bound from the user's folder and whose digests are unreliable:
	 * they may describe what tasks have written, or files that never arrived there. */
	struct strings unsure;
	struct labels files; /* "./path" -> its digest (release.h) */
	/* The compose and env files of the last `up`, for backups: base64 of a JSON object that
	 * maps each path to its content in base64. Like a secret's data, it is never included in an
	 * answer. */
	const char *sources;
	const char *sources_digest; /* a request with the same digest may omit `sources` */
	/* A bind's key, as in `folders` -> the member `replaced` of its volume (volume.h) at the
	 * last file sync, in decimal. */
	struct labels replaced;
	/* "DIGEST ./path" of the files that earlier releases have put into writable folders, newest
	 * first. They may reappear when the data is replaced. */
	struct strings earlier;
	/* A bind's key, as in `folders` -> what identifies its folder within the user's project
	 * folder (stack/compose/data/moved_checkout.h). */
	struct labels identities;
	/* A bind's key, as in `folders` -> the Unix ns, in decimal, until which the user has
	 * accepted the edits in its folder on a former host (stack/compose/data/left_edits.h). */
	struct labels edits_kept;
	struct project_move *move; /* only the managers write it; NULL: no host was chosen */
	/* only the managers write it; may be NULL. Use project_home_id to get the home */
	struct stored_home *home;
	struct list variables; /* struct project_variables, of the services that use any */
	/* struct project_image, newest first. Answers omit this list, and a request can only add to
	 * it. */
	struct list given_images;
	int64_t stored_at; /* for projects_last_up; only the managers write it */
};

extern const struct table project_image_table;
extern const struct table project_record_table, project_move_table, home_request_table;

/* Returns true if the record has nothing but `home` and `given_images`. Such a record is hidden
 * from clients, which would mistake it for the record of an earlier `up`. */
bool projects_has_only_home(const struct project_record *r);
/* Returns true if the project name is usable as a folder name. */
bool projects_name_is_valid(const char *name);
/* Returns PROJECTS_FOLDER/NAME, followed by `below`; in a. */
const char *projects_folder(struct arena *a, const char *name, const char *below);
/* Returns true if the path is within PROJECTS_FOLDER/NAME for any project. path may be NULL. */
bool projects_is_own(const char *path);
/* Returns true for the name of a volume whose files belong to the swarm, like those of a named
 * volume: a writable folder below PROJECTS_FOLDER, or a project's `releases` there. The swarm
 * replaces and deletes these without regard for a user's work. name may be NULL. */
bool projects_owns_data(const char *name);
/* Returns NAME for a path within PROJECTS_FOLDER/NAME, borrowed; or the empty slice. */
struct slice projects_name_in(const char *path);
/* Returns true for the volume `releases` of any project. name may be NULL. */
bool projects_is_releases(const char *name);
/* Returns VERSION for a path within PROJECTS_FOLDER/NAME/releases/VERSION, borrowed; or the empty
 * slice. path may be NULL. */
struct slice projects_version_of(const char *path);
/* Returns when an `up` last changed the record, in Unix ns. */
int64_t projects_last_up(const struct project_record *r);
#endif
