/* destroy_plan.h - what `compose destroy` removes, and what it leaves and why. Pure.
 *
 * The list that the user confirms and the steps of the command both come from this plan.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DESTROY_DESTROY_PLAN_H
#define SB_APPLETS_STACK_COMPOSE_DESTROY_DESTROY_PLAN_H
#include "applets/lib/model/disk_answer.h"
#include "applets/stack/compose/data/volume_owner.h"

/* One line of the list of what `destroy` removes or keeps. */
struct destroy_entry {
	const char *host; /* "" for an object that the managers store */
	struct project_object what; /* the object; its kept_for is "" if it is removed */
};

/* A volume to delete. It may also be a folder outside /var/lib/swarmbox-projects, which the swarm
 * only forgets, and whose failover copies it deletes. */
struct destroy_volume {
	const char *name, *title;
	bool deletes_data;
	const char *spared; /* comma-separated ids of the nodes whose data stays */
};

struct destroy_plan {
	struct list entries; /* struct destroy_entry */
	struct list volumes; /* struct destroy_volume */
	struct strings silent_hosts; /* as in struct disk_usage */
	struct list kept[PAYLOAD_KINDS]; /* struct stack_payload: secrets and configs that stay */
	struct strings ready_nodes; /* ids of the nodes that are ready and have answered */
	bool has_work; /* at least one entry will be removed */
	bool has_logins, has_built_images;
	const char *repository; /* repository of the backups to remove, or NULL */
};

/* Reads what the managers store of the project, into a. */
[[nodiscard]] int destroy_plan_read_objects(const struct project *p, struct arena *a,
					    bool has_backups, struct destroy_answer *out,
					    struct errmsg *msg);
/* Makes the whole plan. It also makes the hosts measure their disks. */
[[nodiscard]] int destroy_plan_read(const struct volume_owner *owner, bool has_backups,
				    struct destroy_plan *out, struct errmsg *msg);
/* Prints the entries to standard output: as two tables, or as --format of the command asks. */
[[nodiscard]] int destroy_plan_print(const struct project *p, const struct destroy_plan *plan,
				     enum rows_form form, struct errmsg *msg);
#endif
