/* volume_use.h - who uses a volume, and its state in words; for the API and `health`. Pure.
 *
 * Results are in the arena `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_VOLUME_USE_H
#define SB_APPLETS_MANAGER_API_VOLUMES_VOLUME_USE_H
#include "applets/lib/model/volume_answer.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/volumes/set_store.h"

struct volume_user {
	const struct service *service;
	uint64_t slot; /* the number of the replica that has this volume, or 0 if all replicas do */
	int is_pinned; /* its tasks run where the data is */
	int is_scaled_down; /* the service does not have that replica now, or has no replicas */
};

/* Returns the services that mount the volume, or would after scaling up: struct volume_user,
 * sorted by name. */
struct list volume_use_users(struct arena *a, const struct state *s, const char *name);
/* Works like volume_use_users, but also returns the services that mount v by NFS, tmpfs or a
 * driver. For lists of volumes. */
struct list volume_use_shown_users(struct arena *a, const struct state *s, const struct volume *v);
/* Returns "db, etcd.2" for a list of struct volume_user; at most a few names. */
const char *volume_use_names(struct arena *a, const struct list *users);
/* Returns true if the task should run, and waits for the data of a volume. */
bool volume_use_is_awaited(const struct task *t);
/* Returns the task's status as users see it. A task that restarts in place stays on its node while
 * its data is missing, so no scheduler says why it waits. */
struct task_status volume_use_status(struct arena *a, const struct state *s, const struct task *t);
/* Returns a task that mounts this volume, and for which volume_use_is_awaited holds; or NULL. */
const struct task *volume_use_waiter(const struct state *s, const struct volume *v);
/* Returns what an event, such as a move, would do to the volume and to those that move together
 * with it, including any refusal. Stores nothing. */
struct set_result volume_use_ask(struct arena *a, const struct state *s, struct set_event event);
/* Returns why tasks wait for the volume, or would, and what the user can do; or NULL. */
const char *volume_use_reason(struct pass *pass, const struct volume *v);
/* Returns advice on how to move the data by hand (volume_advise_move) if the swarm cannot move v,
 * or a volume that must move together with v; else NULL. */
const char *volume_use_by_hand(struct arena *a, const struct state *s, const struct volume *v);
/* Returns true if h's host has data of the volume that no task will use again. */
bool volume_use_is_left(const struct state *s, const struct volume_holder *h);
enum volume_state volume_use_state(struct arena *a, const struct state *s, const struct volume *v,
				   const struct list *users);
/* Returns what has happened to the host whose data of v was lost (v->loss), as in "was lost". */
const char *volume_use_loss_cause(const struct volume *v);
/* Returns " on HOST" for the host where the tasks continue after v's loss. Returns "" if v has no
 * home, or has moved back to the lost host, where those words would contradict the cause. */
const char *volume_use_loss_place(struct arena *a, const struct state *s, const struct volume *v);
/* Returns v->loss as a sentence: which services continue from which data, and where the newer data
 * is. Returns NULL if there is nothing to report. */
const char *volume_use_loss(struct arena *a, const struct state *s, const struct volume *v);
/* Returns, in quotes, the command that deletes the data which was left behind on that host. */
const char *volume_use_advise_removal(struct arena *a, const struct volume *v, const char *host);
/* Returns the hostname of a node, which may have been removed. */
const char *volume_use_host(const struct state *s, const struct volume *v, const char *node_id);
#endif
