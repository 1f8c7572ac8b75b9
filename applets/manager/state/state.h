/* state.h - the replicated state: every object of the swarm, changed only by log entries. Pure.
 *
 * A log entry (entry.h) is a command of the key-value store (kv.h) or a transaction: a list of
 * objects to put and ids to remove. The leader decides on a transaction; every manager applies it
 * completely or not at all, with the same result. A put replaces the whole object, and pointers
 * into the old one become invalid. So never keep a pointer across state_apply; keep ids.
 */
#ifndef SB_APPLETS_MANAGER_STATE_H
#define SB_APPLETS_MANAGER_STATE_H
#include "applets/manager/state/audit_log.h"
#include "applets/manager/state/kv.h"
#include "applets/manager/state/recent.h"
#include "applets/manager/state/released_ips.h"
#include "applets/manager/state/stacks.h"
#include "base/map.h"
#include "base/sink.h"
#include "applets/lib/step/step.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/volume.h"

enum object_kind {
	OBJECT_CLUSTER,		/* struct cluster: exactly one */
	OBJECT_NODE,
	OBJECT_SERVICE,
	OBJECT_TASK,
	OBJECT_NETWORK,
	OBJECT_SECRET,		/* struct payload, like OBJECT_CONFIG */
	OBJECT_CONFIG,
	OBJECT_VOLUME,
	OBJECT_REVISION,	/* revisions.h */
	OBJECT_REPOSITORY,	/* model/offsite.h */
	OBJECT_PROJECT,		/* model/project.h */
	OBJECT_KINDS,
};

/* "cluster", "node", ...: used in log entries, messages and event types. */
extern const char *const object_kind_names[OBJECT_KINDS];
const struct table *object_table(enum object_kind kind);

/* The parts of a saved state, in this order. */
enum state_part {
	STATE_HEAD,
	STATE_OBJECTS,
	STATE_PAIRS,
	STATE_GRAVES,
	STATE_RECENT,
	STATE_PARTS,
};

/* The sum of the tasks that are assigned and have not ended. */
struct node_load {
	uint32_t tasks;
	uint32_t active;		/* tasks that should keep running */
	uint64_t nano_cpus, memory_bytes;	/* reserved */
};

/* The tasks of one service, node or volume. The state stores no empty group. */
struct task_group {
	struct node_load load;
	struct map tasks;		/* id -> object, see state_entry */
};

enum { RELEASED_SUBNETS_MAX = 256 };	/* a sixteenth of the usual pool */

/* The last IPv4 subnets that a removed network or a node's route has had. A node may still have a
 * bridge there, and needs time to tell. They follow from the log, and no snapshot has them. */
struct released_subnets {
	struct released_subnet {
		uint32_t first;
		uint8_t bits;		/* 0: unused */
		uint64_t owner;		/* state_subnet_owner of its last network; 0: none */
	} items[RELEASED_SUBNETS_MAX];
	uint32_t next;			/* private: the oldest */
};

struct state {
	struct map objects[OBJECT_KINDS];	/* read: id -> object, see state_find */
	struct map names[OBJECT_KINDS];		/* private: lower-case name -> id */
	struct map ports;	/* private: published port and service id -> service object */
	struct map guests;	/* read only its count: see state_guests */
	struct map routed;	/* read only its count: see state_first_routed */
	struct map definers;	/* private: see state_first_definer */
	struct stacks stacks;	/* read */
	struct map service_tasks;	/* read: service id -> struct task_group */
	struct map node_tasks;		/* read: node id -> struct task_group */
	struct map volume_tasks;	/* read: volume id -> struct task_group (mounted.h) */
	struct map addresses;		/* private: see state_has_task_at */
	struct map shared;	/* private: parts that are equal in many objects */
	struct arena scratch;	/* private: empty between two calls */
	struct kv kv;			/* read; note and note_context: set, see kv.h */
	struct recent recent;		/* private: see state_recent */
	struct audit_log audit;		/* read */
	struct released_subnets released;	/* read */
	struct released_ips released_ips;	/* read */
	/* Not replicated, and not saved: see mounts/whole_copy.h, which owns it. */
	struct map confirmed_copies;
	uint64_t applied;		/* read: index of the last entry applied */
	uint32_t entries_level;		/* private: see state_data_level */
	int64_t time_ns;		/* read: the newest time stamp that any object ever had */
	/* read, after state_apply returned 0: the answer to the entry's request, borrowed from the
	 * state and the entry's bytes until the next state_apply; repeated = 1: the request was
	 * carried out before, so the entry changed nothing. */
	struct outcome outcome;
	int repeated;
};

/* The year 2200. Entries with a later time are refused, so that adding a duration to a time stamp
 * never overflows. */
#define STATE_TIME_MAX_NS (INT64_C(7258118400) * 1000000000)

void state_init(struct state *s);
void state_done(struct state *s);

/* Returns the typed object (struct service * ...), or NULL. Borrowed until the next state_apply. */
const void *state_find(const struct state *s, enum object_kind kind, const char *id);
const struct service *state_service(const struct state *s, const char *id);
const struct task *state_task(const struct state *s, const char *id);
const struct node *state_node(const struct state *s, const char *id);
const struct network *state_network(const struct state *s, const char *id);
/* Like mounted_by_task (mounted.h), but faster for a task of the state. The list is read-only. */
struct list state_mounted(struct arena *a, const struct state *s, const struct task *t);
/* Finds a volume by its name, in exactly that case. */
const struct volume *state_volume(const struct state *s, const char *name);
/* Likewise a project's record (model/project.h). */
const struct project_record *state_project(const struct state *s, const char *name);
/* Returns the node with that hostname (in any case) or address, or NULL. A node may report the
 * hostname or address of another node; then the node that joined first wins. */
const struct node *state_node_named(const struct state *s, const char *hostname);
const struct node *state_node_at(const struct state *s, const char *address);
/* Returns the node with that key for encrypted networks, or NULL. */
const struct node *state_node_keyed(const struct state *s, const char *key);
/* Returns a number, not 0, that is equal for networks that can use each other's bridge if they have
 * the same subnet: a hash of the name and of the settings that an engine fixes. */
uint64_t state_subnet_owner(const struct network_spec *spec);
/* Returns the cluster object; NULL before the first entry. */
const struct cluster *state_cluster(const struct state *s);
/* Returns the swarm's level (model/level.h). */
uint32_t state_level(const struct state *s);
/* Returns the level that a binary needs to read the state. That is the swarm's, except during a
 * migration, which writes today's shape before it raises that level. */
uint32_t state_data_level(const struct state *s);
/* Finds a service or network by name, in any case; NULL if the name is unused. */
const void *state_find_name(const struct state *s, enum object_kind kind, const char *name);
/*
 * Finds an object as the API does: by exact id, then by exact name, then by a prefix of the id.
 * Returns 0 and *object; ERR_NOT_FOUND; or ERR_AMBIGUOUS and *matches.
 */
int state_lookup(const struct state *s, enum object_kind kind, const char *ref,
		 const void **object, size_t *matches);

/*
 * To visit all objects sorted by id:
 *
 *	for (e = state_first(s, OBJECT_NODE); e; e = map_next(e))
 *		const struct node *n = state_entry(e);
 */
struct map_entry *state_first(const struct state *s, enum object_kind kind);
const void *state_entry(const struct map_entry *e);
/* Returns the first service whose name is not below this text, which is in lower case. For
 * map_next and state_entry; each key is a name in lower case. */
struct map_entry *state_service_from(const struct state *s, const char *name);
/* Like state_first, for the services of labelled_affects_routes (lib/routes/labelled.h). */
struct map_entry *state_first_routed(const struct state *s);
/* Likewise for those among them that may define a middleware or name a server for forward-auth. */
struct map_entry *state_first_definer(const struct state *s);
/* Returns true if the swarm has so many services that a look at each of them is enough work for one
 * step of the leader. */
bool state_is_large(const struct state *s);

/* Visits the tasks of one service or node, or those that mount a volume, sorted by task id. */
struct state_tasks {
	const struct map_entry *entry;	/* private */
};
const struct task *state_service_tasks(const struct state *s, const char *service_id,
				       struct state_tasks *it);
const struct task *state_node_tasks(const struct state *s, const char *node_id,
				    struct state_tasks *it);
const struct task *state_volume_tasks(const struct state *s, const char *volume_id,
				      struct state_tasks *it);
const struct task *state_tasks_next(struct state_tasks *it);
/* Returns the owner's group, or an empty group. owner: OBJECT_SERVICE or OBJECT_NODE. */
const struct task_group *state_tasks_of(const struct state *s, enum object_kind owner,
					const char *id);
/* Returns 1 if a task that runs or should run has this IPv4 address. Subnets never overlap. */
int state_has_task_at(const struct state *s, uint32_t address);

/* Visits the services that share something with the service of this name (model/share.h), which
 * need not exist. */
struct state_guests {
	const struct map_entry *entry;	/* private */
};
const struct service *state_guests(const struct state *s, const char *owner,
				   struct state_guests *it);
const struct service *state_guests_next(struct state_guests *it);

/* Visit the ports that services publish, in order. state_port_from: returns the first entry with at
 * least this number, for map_next and state_entry (a struct service). state_port_of: returns an
 * entry's number; 0: e is NULL or has another protocol. */
enum { PORT_NUMBER_MAX = 65535 };
const struct map_entry *state_port_from(const struct state *s, int protocol, uint64_t port);
uint64_t state_port_of(const struct map_entry *e, int protocol);

struct draft;

/* A transaction while the leader writes it. */
struct txn {
	struct draft *draft;	/* set: all changes go there instead (draft.h), and the rest is
				 * unused */
	struct buf text;	/* private */
	struct json_writer writer;	/* private */
	struct arena arena;	/* private */
	struct entry entry;	/* private */
	struct map touched;	/* private: id and kind of every changed object */
	struct map services;	/* read: id of each changed service -> its copy if it is in a stack
				 * afterwards, else NULL */
	uint32_t count;		/* read: number of changes */
	const struct state *checked;	/* private: see txn_limit */
	struct level_need need;	/* read: the highest level above the swarm's that a change needs */
	struct list audits;	/* read: struct audit_entry */
};

enum {
	TXN_CHANGES_MAX = 1000,			/* limits the time for applying one entry */
	/* Fits into one Raft entry (raft/record.h). */
	TXN_TEXT_MAX = 2 * 1024 * 1024 - ENTRY_OVERHEAD_MAX,
	/* Beyond these bytes, the leader's own changes leave further services to its next pass. */
	TXN_PASS_BYTES = 192 * 1024,
};

/* wall_ns: the leader's clock, stored as the time of every change. */
void txn_init(struct txn *t, int64_t wall_ns);
void txn_done(struct txn *t);
/*
 * Limits the transaction to the swarm's level, or to LEVEL_OLDEST if that is higher. Its entry
 * names that level; s is borrowed. A change of the cluster object may raise it. An object may keep
 * a higher level that it has already, and a task that of its service: an older version has stored
 * that member or label without knowing it.
 */
void txn_limit(struct txn *t, const struct state *s);
/*
 * Puts an object. Its meta.version is the version that the change is based on: 0 = the object must
 * not exist yet; otherwise this must still be the stored version when the entry is applied, or the
 * whole entry is refused. Asserts that each object is changed only once.
 */
void txn_put(struct txn *t, enum object_kind kind, const void *object);
/* Removes an object at that version. */
void txn_remove(struct txn *t, enum object_kind kind, const char *id, uint64_t version);
/* Adds an entry for the audit log, and borrows its texts. */
void txn_add_audit(struct txn *t, const struct audit_entry *entry);
int txn_touches(const struct txn *t, enum object_kind kind, const char *id);
/* Returns 1 if there is room for n more changes. */
int txn_has_room(const struct txn *t, uint32_t n);
/* Returns the bytes of the changes so far. Applying them takes time in proportion. */
size_t txn_bytes(const struct txn *t);
/* Returns 1 if the changes did not fit, so that txn_finish will fail. */
int txn_is_full(const struct txn *t);
/*
 * Sets the request that the transaction belongs to (all zero: do not record it) and its answer.
 * Copies the body. ERR_LIMIT: the body is longer than ENTRY_BODY_MAX. Without this call the
 * transaction belongs to no request: no id, status 0, no body.
 */
int txn_reply(struct txn *t, struct request_id id, const struct outcome *outcome);
/* Completes the transaction and returns the entry's bytes, valid until txn_done. ERR_LIMIT: too
 * large. ERR_UNSUPPORTED: it needs a higher level than the swarm has, see t->need. */
int txn_finish(struct txn *t, struct slice *entry);

struct change {
	enum object_kind kind;
	enum change_action { CHANGE_CREATE, CHANGE_UPDATE, CHANGE_REMOVE } action;
	const char *id;
	const char *service_id;	/* for a task (also a removed one), else NULL */
	const char *node_id;	/* for a task; NULL = not assigned */
	const void *old, *object;	/* before and after the change; NULL: it does not exist */
	int64_t time_ns;	/* of the entry */
};

/* Called for each change of an applied entry, when all its changes are in the state. */
typedef void state_watch(void *context, const struct change *change);

/*
 * Applies entry number `index`, which must be greater than `applied` (entries that are not commands
 * leave gaps). Deterministic: the same entries produce the same state on every manager.
 *
 * Returns 0 if the entry was applied, or if its request was carried out before: then s->repeated is
 * 1, and s->outcome is the answer. After an error the entry has no effect and is not recorded, so
 * its request may be tried again: ERR_STALE (a version differs), ERR_EXISTS (the id or name is
 * taken), ERR_INVALID (malformed), ERR_LIMIT (the key-value store is full), each with msg.
 * Every manager refuses such an entry, and `applied` grows. But ERR_UNSUPPORTED means that only
 * this binary is too old for the entry: `applied` stays, and no later entry may be applied.
 */
int state_apply(struct state *s, uint64_t index, struct slice entry, state_watch *watch,
		void *context, struct errmsg *msg);
/* Returns the answer to a request if it is among the last RECENT_MAX, else NULL. A leader checks
 * this before it proposes a request again. Borrowed until the next state_apply. */
const struct outcome *state_recent(const struct state *s, struct request_id id);

/* ---- snapshots: save.c, load.c, and the format there ---- */

/* Writes the whole state in pieces of about SINK_PIECE bytes. Returns 0, or the sink's error. */
int state_save(const struct state *s, struct sink *out);

struct state_loader {
	struct state *state;	/* private, as all of it */
	struct pairs_end end;
	struct buf held;	/* the beginning of an item that continues in the next piece */
	uint64_t left[STATE_PARTS];
	int part;
	uint64_t applied;
	int failed;
};

/* Load into an empty state, from pieces split anywhere: call begin, then feed for each piece, then
 * end, also after an error. feed and end return 0, or ERR_INVALID, ERR_CORRUPT or ERR_UNSUPPORTED
 * (written by a newer version) with msg: then the state is unusable, and only state_done may be
 * called. end also fails if the data is incomplete. */
void state_load_begin(struct state_loader *l, struct state *s);
int state_load_feed(struct state_loader *l, struct slice piece, struct errmsg *msg);
int state_load_end(struct state_loader *l, struct errmsg *msg);
/* Loads everything at once. */
int state_load(struct state *s, struct slice text, struct errmsg *msg);
#endif
