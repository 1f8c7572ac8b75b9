/* volume_answer.h - a volume as GET /swarm/volumes shows it. Pure.
 *
 * That is the stored record (volume.h), and what the manager computes for it from the services, the
 * nodes and their last measurement. applets/manager/api/volumes/volumes.c fills it in. answer.h has
 * the rules for absent strings and open enums; they do not apply to `stored`.
 */
#ifndef SB_MODEL_VOLUME_ANSWER_H
#define SB_MODEL_VOLUME_ANSWER_H
#include "applets/lib/model/offsite_answers.h"
#include "applets/lib/model/volume.h"

/* A volume's state. If several apply, the first is reported. An unknown name is decoded as
 * VOLUME_STATE_OTHER. */
enum volume_state {
	VOLUME_STATE_OTHER,
	VOLUME_STATE_UNDECIDED, /* the operator must choose which host's data is valid */
	VOLUME_STATE_MOVING,
	VOLUME_STATE_RESTORING, /* its node unpacks an import or a copy */
	VOLUME_STATE_REMOVING, /* all hosts with its data must delete it */
	VOLUME_STATE_WAITING, /* a task waits for its data */
	VOLUME_STATE_LOST, /* its node lacks the data */
	VOLUME_STATE_IN_USE,
	VOLUME_STATE_STOPPED, /* services mount it, and none of them runs */
	VOLUME_STATE_UNUSED,
};

/* The state (enum node_state) of a node with data of the volume; the node may have been removed. An
 * unknown name is decoded as HOLDER_NODE_OTHER. */
enum holder_node {
	HOLDER_NODE_OTHER,
	HOLDER_NODE_UNKNOWN,
	HOLDER_NODE_DOWN,
	HOLDER_NODE_READY,
	HOLDER_NODE_DISCONNECTED,
	HOLDER_NODE_REMOVED,
};

/* A service that mounts the volume, or would after scaling up. */
struct user_answer {
	const char *service_id, *name;
	uint64_t slot; /* the replica that mounts it, or 0 if all replicas do */
	int is_pinned; /* its tasks run where the data is */
	int is_scaled_down; /* the service does not have that replica now, or has none */
};

/* A host with data of the volume. For members without a comment, see struct volume_holder. */
struct holder_answer {
	const char *node_id;
	const char *host; /* the node's present hostname */
	struct slice node_state_text;
	int node_state; /* enum holder_node */
	int standing; /* enum holder_standing; a name that is not known counts as unsorted */
	uint64_t generation;
	int is_seen, is_empty, is_shared;
	uint64_t *bytes; /* NULL: not measured */
	const char *err;
	int64_t replaceable_at, left_at;
	struct strings tracked;
	/* whether a file in `tracked` was edited; NULL if `tracked` is empty */
	int *has_changed_files;
	struct strings displaced;
	uint64_t *former_bytes; /* the size of `displaced`, or NULL if none was measured */
};

/* Data that no task will use again (applets/manager/api/volumes/old_data.h). */
struct old_data_answer {
	const char *node_id, *host;
	const char *path; /* a folder with replaced content; absent for the volume itself */
	uint64_t *bytes; /* NULL: not measured */
	const char *spared; /* why a prune keeps this data; absent if a prune would delete it */
	const char *advice; /* how the operator can delete the data although a prune keeps it */
};

struct volume_answer {
	struct volume stored; /* without its holders */
	struct slice state_text;
	int state; /* enum volume_state */
	const char *node_id, *host; /* the node with the valid data; absent if there is none */
	struct list users; /* struct user_answer, sorted by name */
	/* Ids of the tasks that wait for the volume and move with it, although they do not mount it
	 * themselves: another service that must run on their host does. */
	struct strings group_tasks;
	struct list holders; /* struct holder_answer, sorted by host */
	int is_measuring; /* a node has yet to answer ?measure */
	/* the size of its copies and replaced contents on all hosts, or NULL */
	uint64_t *extra_bytes;
	struct list old_data; /* struct old_data_answer */
	const struct offsite_part_status *backup; /* NULL while backups are off */
	const char *copy_host, *move_host; /* the hostnames for stored.copy and stored.move */
	const char *question; /* what the operator must decide, as a sentence */
	const char *reason; /* why tasks wait for it, or would, with the remedies */
	const char *move_by_hand; /* what the operator must do if the swarm cannot move it */
	const char *moves_with; /* the project that it moves with, as a whole */
	int is_file; /* it is a bind of a single file */
	const char *former_copy_host; /* the hostname for stored.former */
	/* The age of stored.copy, or of stored.former until the new copy is complete. NULL without
	 * a complete copy, and from a manager of 0.8. */
	uint64_t *copy_age_ns;
	/* If the volume's node were lost now: the host to which it would fail over, or why it would
	 * not. Both are absent unless it is copied, and both are set if a service would stay. */
	const char *failover_host, *failover_obstacle;
	const char *loss_text; /* stored.loss as a sentence */
	/* "shop_db:/data" or "shop:./uploads" for a volume without a name of its own
	 * (applets/manager/mounts/volume_alias.h); else absent. Requests accept it as the name. */
	const char *alias;
};

/* For encoding only. */
extern const struct table volume_answer_table;

struct node;
/* Returns the enum holder_node for a node with a volume's data. n is NULL if the node was
 * removed. */
enum holder_node volume_answer_node_state(const struct node *n);

/* Both decode into a, and never fail. stored.name is never NULL. The JSON may be NULL. */
void volume_answer_decode(struct arena *a, const struct json *object, struct volume_answer *out);
struct list volume_answer_decode_list(struct arena *a, const struct json *array);

/* Returns what messages and tables call the volume: its alias, or else its name. Borrowed. */
const char *volume_answer_title(const struct volume_answer *v);
/* These return the volume's data on the given node, and its valid data; or NULL. v may be NULL. */
const struct holder_answer *volume_answer_holder(const struct volume_answer *v,
						 const char *node_id);
const struct holder_answer *volume_answer_home(const struct volume_answer *v);
#endif
