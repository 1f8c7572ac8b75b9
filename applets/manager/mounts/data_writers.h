/* data_writers.h - the services that write to a volume, and their labels for backups. Pure.
 *
 * The service of a `compose run`, or of a profile, may be gone long before the next backup. So a
 * volume remembers which services of its project write to it. Results are allocated in `a`, or
 * borrowed from the arguments.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_DATA_WRITERS_H
#define SB_APPLETS_MANAGER_MOUNTS_DATA_WRITERS_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/volume.h"

/* the most writers that a volume remembers; each renamed service adds one */
enum { WRITERS_MAX = 50 };

/* How a service that writes to a volume wants the volume backed up. If such services differ, the
 * value listed first applies. */
enum writer_claim {
	CLAIM_LIVE,
	/* also for `dump-only`, because no dump can be made once the service is gone */
	CLAIM_SAVED,
	CLAIM_EXCLUDED,
	CLAIM_OUTSIDE, /* a folder outside the project that is saved only with a label */
	CLAIM_NONE,
};

/* Returns the service's backup settings, from its own labels or else from its container's. */
struct settings data_writers_settings(const struct service *s);
/* Returns true if `list`, a label's value or NULL, contains the volume's name or a path at which
 * the service mounts it. `source` is the source as written in the mount. */
bool data_writers_is_listed(struct arena *a, const struct service *s, const char *list,
			    const char *name, const char *source);
/* Returns true if the service's labels let restic read that data while it changes. */
bool data_writers_accepts_live(struct arena *a, const struct service *s, const char *name,
			       const char *source);
/* Returns true for the key (model/persistent.h) of a folder outside its project. key may be
 * NULL. */
bool data_writers_is_outside(const char *key);
/* Returns true for a folder outside the project, also if a link in its checkout leads there.
 * project may be NULL. */
bool data_writers_lies_outside(struct arena *a, const struct state *state, const char *project,
			       const char *name);
/* Returns true for a path that belongs to its host, although a service can write to it: a socket, a
 * part of the operating system, or a folder around such a part. */
bool data_writers_is_hosts_path(const char *path);
/* Returns the writable mounts of the service's replica with the number `slot`, as "SERVICE:TARGET"
 * -> volume or folder. */
struct labels data_writers_mounts(struct arena *a, const struct service *s, uint64_t slot);
/* Returns true if the service has a writable bind at or below the folder. */
bool data_writers_can_write(struct arena *a, const struct service *s, const char *folder);
/* Returns true if another service than s can write to the named volume. One-off services, such as
 * those of `compose run`, do not count. */
bool data_writers_has_other(struct arena *a, const struct state *state, const struct service *s,
			    const char *name);

/* Adds the task's service to v->writers, if it belongs to a project and can write to v. */
void data_writers_note(struct arena *a, const struct state *state, const struct task *t,
		       struct volume *v);
/* Returns true if the service is among v->writers. */
bool data_writers_include(const struct volume *v, const struct service *s);
/* Returns how the volume is backed up, given the settings of all services that write to it. */
enum writer_claim data_writers_claim(const struct volume *v);
/* Returns the volume's project, or NULL. If it has no writers, its labels or its key are used. */
const char *data_writers_project(struct arena *a, const struct volume *v);
/* Returns true if any volume records a service of that project as a writer. */
bool data_writers_has_project(const struct state *state, const char *project);
/* Returns true if an unused anonymous volume or folder has been replaced by another, as after `up
 * -V`. */
bool data_writers_have_replaced(struct arena *a, const struct state *state, const struct volume *v);
#endif
