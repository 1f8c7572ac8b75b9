/* job_reports.h - the nodes' reports on copying, unpacking and deleting volumes. Pure.
 *
 * The leader keeps each report of such a transfer job in memory until the state has its result. */
#ifndef SB_APPLETS_MANAGER_VOLUMES_JOB_REPORTS_H
#define SB_APPLETS_MANAGER_VOLUMES_JOB_REPORTS_H
#include "applets/manager/state/state.h"

/* A node's last report about a volume. */
struct job_report {
	char ticket[2 * ID_LEN]; /* task_id of the job */
	uint64_t generation, step;
	int64_t copied_at;
	int is_final, is_draft;
	uint64_t causes; /* the causes of the error, or 0 if the copy is stored */
	char err[ERRMSG_MAX], obstacle[ERRMSG_MAX];
};

/* How much disk space a node has lately had for a failover copy, from the most to the least. */
enum peer_room {
	ROOM_ENOUGH, /* the node has enough space, or has reported nothing */
	ROOM_FOR_COPY, /* the node could not unpack its copy, or was full some time ago */
	ROOM_NONE,
};

/* The nodes' last reports. Zero it before use. */
struct job_reports {
	/* "ID NODE-ID" -> struct job_report; private, like all members. The first copy of a move
	 * (its draft) has a key of its own, because the same node may report a failover copy at the
	 * same time. */
	struct map last;
	struct map full; /* "ID NODE-ID" -> enum peer_room, unless the node had enough */
	int64_t full_until_ns;
};

void job_reports_done(struct job_reports *all);
/* Stores a copy of r. `id` is that of a volume or task. is_full says that the node had no room for
 * the job or, after a success, no room for a failover. */
void job_reports_add(struct job_reports *all, const char *id, const char *node_id,
		     const struct job_report *r, int is_full, int64_t wall_ns);
/* Deletes all nodes' reports about the volume or task `id`. */
void job_reports_forget(struct job_reports *all, const char *id);
/* Deletes what is known of the nodes' room for a volume that has been removed. */
void job_reports_forget_room(struct job_reports *all, const char *id);
/* Returns the node's report about the volume or task `id` with this version counter (generation),
 * or NULL. node_id may be NULL. */
const struct job_report *job_reports_get(const struct job_reports *all, const char *id,
					 uint64_t generation, const char *node_id);
/* Works like job_reports_get, for a volume and its current generation. */
const struct job_report *job_reports_find(const struct job_reports *all, const struct volume *v,
					  const char *node_id);
/* Works like job_reports_find, for a move's draft (its first copy). job_reports_get and
 * job_reports_find never return the report of a draft. */
const struct job_report *job_reports_find_draft(const struct job_reports *all,
						const struct volume *v, const char *node_id);
enum peer_room job_reports_room(const struct job_reports *all, const struct volume *v,
				const char *node_id);
/* Returns the id of the job that makes the volume's final copy. It changes after each task. */
const char *job_reports_ticket(struct arena *a, const struct volume *v);
/* Notes in `copy` what the copy's node has reported. */
void job_reports_apply(struct arena *a, const struct job_report *r, int is_final,
		       struct volume_copy *copy);
#endif
