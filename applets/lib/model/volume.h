/* volume.h - a named volume: which hosts have data of that name, and whose data is valid. Pure.
 *
 * A volume outlives tasks, services and stacks. Nodes report what their engines hold, and one
 * function of the leader decides (applets/manager/volumes/set/volume_set.h). This is the record
 * that is stored for each volume. A holder is a host that has data under the volume's name, and the
 * home is the holder whose data is valid. Volumes that are copied and moved together form a set,
 * and each of their records repeats the shared members: `set`, `folder`, `copy` and `move`.
 *
 * A generation orders the data of one name on different hosts. It is the swarm's time in ms, so it
 * also grows after the managers were restored from a backup. A node keeps it in a file beside the
 * volume's folder, the mark (lineage.h). Volumes that tasks use together have one home and one
 * generation.
 */
#ifndef SB_MODEL_VOLUME_H
#define SB_MODEL_VOLUME_H
#include "base/id.h"
#include "applets/lib/model/lineage.h"
#include "applets/lib/model/task.h"

enum {
	VOLUME_NAME_MAX = 255, /* the limit of a file name */
	VOLUMES_OF_NODE_MAX = 10000, /* volumes that one node reports */
	VOLUME_HOLDERS_MAX = 2000,
	/* folders with replaced content that a node reports per volume */
	VOLUME_DISPLACED_MAX = 20,
	/* release versions with a changed file that a node reports for one volume */
	VOLUME_EDITED_MAX = 200,
	/* stacks that a volume's record lists; each preview stack may add one */
	VOLUME_STACKS_MAX = 100,
};

#define VOLUME_STACK_LABEL "com.docker.stack.namespace"

/* The values of volume_holder.err if a folder has vanished from a disk that is still there. Clients
 * compare these texts. */
#define VANISHED_GONE "no longer has the data at that path"
#define VANISHED_BARE "has another folder in its place, without files"

/* The message after a move back to a host that was lost. The format takes the host's name. */
#define VOLUME_KEPT_DATA \
	"The data that %s had before may have newer writes. It is kept there as old data: " \
	"'swarmbox volume prune --dry-run' lists it, and no prune deletes it."

/* How long a volume's loss is reported, unless the data left behind is removed earlier. */
#define VOLUME_LOSS_NS (86400 * INT64_C(1000000000))

/* What a host's data means for the swarm. */
enum holder_standing {
	HOLDER_UNSORTED, /* found there; it may be older or newer than the others */
	HOLDER_HOME, /* the valid data; at most one host has it */
	HOLDER_OWN, /* the data of tasks that have a separate volume on each node */
	HOLDER_LEFT, /* older than the valid data, or given up by the operator */
	HOLDER_DOOMED, /* the node must delete it */
};

/* What a node finds at a tie: a host path that tasks need, but keep no data in (persistent.h). The
 * swarm's own folders there are ignored. */
enum tie_files {
	TIE_UNKNOWN, /* the path is not a tie, or a reboot empties it, or the node cannot tell */
	TIE_FILLED,
	TIE_BARE, /* it has no file, or is missing */
	/* like TIE_BARE, and the path is now on another disk than when it had files */
	TIE_UNMOUNTED,
};

struct volume_holder {
	const char *node_id; /* the node may have been removed */
	const char *host; /* its hostname */
	int standing; /* enum holder_standing */
	/* The data's version, as in struct volume_mark (lineage.h). While the swarm relies on this
	 * data, it is the newest known version. */
	uint64_t generation, step, identity, lineage;
	int is_seen; /* the node has reported the volume; if 0, a task will create it */
	int is_empty;
	int is_shared; /* its engine keeps the data elsewhere: another driver, NFS, CIFS */
	uint64_t options; /* volume_digest of its driver and options; 0: not known */
	/* For valid data, why the node lacks it now. For other data, why it could not be
	 * deleted. */
	const char *err;
	/* folders on that host with the volume's earlier content, which was replaced */
	struct strings displaced;
	/* the identity of the engine's volume folder when the node last listed this volume
	 * (session_holdings.store) */
	uint64_t store;
	/* For a project's folder `releases` (project.h): the release versions whose file a task has
	 * changed. For a project's writable folder: the paths that differ from the release's files
	 * (tracked_state.left, tracked.h). */
	struct strings edited;
	int files; /* enum tie_files */
	/* the versions of the release files that the folder has now (tracked_state.versions) */
	struct strings tracked;
	const char *device; /* the host's folder that the volume binds, or NULL */
	int is_special; /* its path is a socket, a pipe or a device */
	/* For a single file whose content the swarm has had on another host: its mtime at that
	 * time, in Unix ns. 0 once a task has started on it. */
	int64_t replaceable_at;
	/* For a folder that was left behind: the Unix ns since when no task can write to it, or 0
	 * if a task still may. */
	int64_t left_at;
	/* For a folder with HOLDER_DOOMED: the node deletes its files, and not only the file with
	 * its version counter. */
	int deletes_files;
};

/* Content that the volume's node must unpack into it before a task starts. */
struct volume_arrival {
	const char *folder; /* in the node's DATA/copies; NULL: the volume begins empty */
	uint64_t generation, step; /* the oldest acceptable version of the copy in that folder */
	const char *from; /* id of the node whose data is valid again if this fails; may be NULL */
	/* the volume's `loss` before it changed nodes; restored if the unpacking fails */
	struct volume_loss *loss;
};

struct volume_move {
	const char *to; /* the target node's id; the only field that a user's command sets */
	/* caused by a drain or a constraint, and cancelled when that cause ends */
	int is_automatic;
	int64_t failed_at; /* Unix ns since when its copies have been failing, or 0 */
	/* The copy at the target. The tasks run until it is complete, and then stop for the final
	 * copy. */
	struct volume_copy copy;
};

/* A complete copy that is no longer updated, because other volumes are now copied together, or the
 * copies go to another node. It stays usable until a new complete copy replaces it. */
struct volume_former {
	const char *folder; /* its folder in DATA/copies of the node that holds it */
	struct strings volumes; /* all volumes in this copy */
	struct volume_copy copy;
};

/* A copy that a node has reported after the managers were restored. */
struct volume_find {
	const char *node_id;
	const char *folder; /* in the node's DATA/copies */
	struct strings volumes; /* the names of all volumes in the copy */
	uint64_t generation, step;
	/* when the copy was made, and when the leader learned of it; Unix ns */
	int64_t copied_at, found_at;
	/* the copy is of the node's own data: it has one of these volumes, in a matching version */
	int is_own;
};

enum volume_loss_cause {
	LOSS_FAILOVER, /* the volume's node was lost, and tasks continue from the copy */
	LOSS_WAITED, /* a label or the swarm's setting let a task start without the data */
	LOSS_FORGOTTEN, /* the operator gave up the data on the volume's node */
	LOSS_VANISHED, /* a failover from a node that runs but lacks the data */
};

/* Records that tasks have continued without the newest data. */
struct volume_loss {
	int cause; /* enum volume_loss_cause */
	int64_t at; /* when the loss happened, in Unix ns */
	const char *host; /* the host that had the newest data */
	/* the time of the copy from which tasks continue, or 0 if they start empty */
	int64_t copied_at;
};

struct volume {
	struct meta meta; /* the id is volume_id(name) */
	const char *name;
	/* what a project has last used the volume as, such as "shop:./data" (persistent.h); or
	 * NULL */
	const char *key;
	struct labels labels; /* the last mount's labels, to create the volume on another node */
	struct labels options; /* the last mount's options for the local driver */
	struct list holders; /* struct volume_holder, in no order */
	uint64_t generation; /* the version of the valid data; 0 if no node has ever had any */
	/* the first generation that this state has issued; data with an older one may have
	 * diverged */
	uint64_t since;
	/* The generation with which its content began; earlier copies are of other data. */
	uint64_t lineage;
	/* the era in which `generation` was issued; an era ends when the managers are restored
	 * (struct node) */
	uint64_t era;
	uint64_t turn; /* the Raft log index at which a task was last assigned to the volume */
	struct strings set; /* sorted names of the volumes that move together, including this one */
	int is_released; /* no service has used the volume since its last task ended */
	/* the folder for copies of the volumes in `set`, in a node's DATA/copies */
	const char *folder;
	/* the failover copy, or NULL without one; its `restores` is not used */
	struct volume_copy *copy;
	struct volume_former *former; /* the previous complete copy, or NULL */
	/* struct volume_find, one for each node, until the leader has evaluated them */
	struct list finds;
	struct volume_move *move; /* the move in progress, or NULL */
	/* for a user's import: the folder in DATA/copies with the new content */
	const char *import;
	/* id of the node with the folder `import`, if that node replaces a lost home node */
	const char *import_node;
	/* A copy that is newer than the data with which the operator has chosen to continue. The
	 * copy's node unpacks it, and keeps it as old data. */
	struct volume_find *displaced;
	struct volume_arrival *arrival; /* content that its node must still unpack, or NULL */
	struct volume_loss *loss;
	const char *err; /* why the last move, import or failover has failed; NULL: it has not */
	int64_t failed_at; /* when `err` was set, in Unix ns */
	/* The generation with which an import, a failover or an operator's choice has last replaced
	 * its content; 0: never. */
	uint64_t replaced;
	/* Unix ns: the volumes in `set` are copied without delay until a copy is at least this
	 * new */
	int64_t copy_wanted_at;
	/* For a host path in which tasks keep no data (a tie): its tasks have found files there
	 * before, so they start only if the path has files. */
	int needs_files;
	/* The project that has last written to the volume. `writers` maps each service that has
	 * written to it to that service's backup settings
	 * (applets/manager/mounts/data_writers.h). */
	const char *project;
	struct labels writers;
	/* The stacks and projects whose tasks have mounted the volume, the latest last. Only these
	 * may use or delete it on another host without confirmation
	 * (stack/compose/data/volume_owner.h). */
	struct strings stacks;
	/* "STACK/SERVICE" -> the path at which that service has last mounted it. */
	struct labels mounts;
	/* The project from whose backup `restore --as` has made it, or NULL. It counts only until a
	 * stack mounts the volume. */
	const char *restored_from;
};

extern const struct table volume_table, volume_find_table, volume_former_table, volume_holder_table;
extern const char *const holder_standing_names[], *const tie_files_names[];

/* Writes the id of the volume with this name. */
void volume_id(const char *name, char id[ID_LEN + 1]);
/* Returns true for a name such as the engines give to anonymous volumes. Nodes list these only if
 * a service mounts them. name may be NULL. */
bool volume_name_is_anonymous(const char *name);
/* Returns true for a name that the engines accept, and that is not that of an anonymous volume. */
bool volume_name_is_valid(const char *name);
/* Returns true if a volume with this driver and this option `device` has its data on its host.
 * Either may be empty. */
bool volume_is_local(struct slice driver, struct slice device);
/* Returns the host's folder that the local driver binds with these options, or NULL; borrowed. */
const char *volume_bind_device(const struct labels *options);
/* Returns a non-zero hash of a volume driver and its options, which may contain a password. A mount
 * and the engine's description of the volume that it has created give the same hash. */
uint64_t volume_digest(const struct driver_config *driver);
/* These return true if a compose file declares the volume as its own, and as `external`,
 * respectively. The API has no member for that, but our client and Docker's give the stack's label
 * only to a file's own volumes. */
bool volume_is_declared(const struct mount *m);
bool volume_is_external(const struct container_spec *c, const struct mount *m);
/* These return the host with the volume's valid data (HOLDER_HOME), and the volume's data on a
 * given node; or NULL. v may be NULL. */
struct volume_holder *volume_home(const struct volume *v);
struct volume_holder *volume_holder(const struct volume *v, const char *node_id);
/* Returns the host with the volume's valid data; if none is chosen, the only host that could be
 * chosen; else NULL. v may be NULL. */
struct volume_holder *volume_source(const struct volume *v);
/* Returns true if two records name the same copy of the same volumes, or both none. */
bool volume_shares_copy(const struct volume *a, const struct volume *b);
/* Returns true if a has newer content than b, as far as the swarm can tell. b may be NULL. */
bool volume_find_is_newer(const struct volume_find *a, const struct volume_find *b);
/* Returns true if the content that v's node must unpack (v->arrival) comes from a user's import. */
bool volume_unpacks_import(const struct volume *v);
/* Returns true if the volume is a path at which its host has a single file, even a special one.
 * Until the volume's new node has reported, the other hosts' reports decide. */
bool volume_is_file(const struct volume *v);
/* Returns why neither a move nor an import can replace the volume, as in "is a socket"; or NULL. */
const char *volume_fixed_kind(const struct volume *v);
/* Returns the name as a word for a shell, in a command that a message names; in a. */
const char *volume_argument(struct arena *a, const char *name);
/* Returns advice on moving v and the volumes that move with it (`members`) to another node, as in
 * "run 'swarmbox volume move data NODE'"; in a. to: the host's name, or "NODE". */
const char *volume_advise_move(struct arena *a, struct volume *const *members, uint32_t count,
			       const struct volume *v, const char *to);
/* Returns the version (lineage.h) of the volume's data on the host h. */
struct volume_mark volume_mark(const struct volume *v, const struct volume_holder *h);
struct session_holding;
/* Returns the version of a volume's data in a node's report; zeros for NULL. */
struct volume_mark volume_mark_of_holding(const struct session_holding *in);
/* Returns true if the host h lacks the volume's data, although the swarm relies on it. h may be
 * NULL. */
bool volume_is_missing(const struct volume_holder *h);
/* Returns true if v is a host path whose files tasks need (needs_files), but its node finds no
 * files there. v may be NULL. */
bool volume_lacks_files(const struct volume *v);
/* Returns true if the data on the host h may be newer than the data that counts as valid, so that
 * the operator must choose. */
bool volume_may_be_newer(const struct volume_holder *h);
/* Returns true if the volume is known to be empty on the host h. After a task has run there, the
 * last report may be too old to tell. */
bool volume_is_blank(const struct volume_holder *h);
/* Returns true if the data is not on any one host, so that tasks may run anywhere. */
bool volume_is_shared(const struct volume *v);
#endif
