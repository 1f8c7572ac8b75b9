/* private.h - shared by the files of this folder (affinity.h has the list). Pure. */
#ifndef SB_APPLETS_MANAGER_PROJECT_PLACEMENT_PRIVATE_H
#define SB_APPLETS_MANAGER_PROJECT_PLACEMENT_PRIVATE_H
#include <string.h>
#include "applets/manager/placement/node_query.h"
#include "applets/manager/placement/placing.h"
#include "applets/manager/state/group.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/project_placement/move_check.h"
#include "applets/manager/project_placement/project_home.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/settings.h"

/* A project's home, which is the node for its one-replica services, as computed in one pass of the
 * control loops. */
struct project_home {
	/* The home in the project's record, or the new home of this pass. Its node_id is NULL
	 * if the project needs no home. */
	struct stored_home stored;
	bool is_new; /* the record does not have `stored` yet */
	const char *node_id; /* the stored home, or the target of a move; it may be unavailable */
	const char *
		/* node_id if it accepts tasks; or else another node for the services, or NULL */
		refuge_id;
	/* data, a host-dependent setting, a command or another project keeps the project there */
	bool is_firm;
	bool has_data; /* the home has the project's data */
	/* one-replica services return there by themselves whenever it can take them */
	bool gathers;
};

/* A service with an affinity label (affinity.h), as analysed in one pass. */
struct project_service {
	const struct service *service;
	const char *project;
	/* the operator's last choice of a host for the project, or NULL */
	const struct project_move *move;
	struct list needs; /* struct affinity_need: its host-dependent settings */
	/* The services of its project, as an array sorted by name. */
	struct project_service *first, *end;
	struct project_home *home; /* set only in `first`; NULL until project_home_find */
	struct neighbours *neighbours; /* NULL until neighbours_find */
	const struct neighbours *found_for; /* private to neighbours.c */
	uint64_t lead_rating; /* private to neighbours.c; 0: not known */
	bool knows_copy, is_copied; /* private to neighbours.c */
	/* The rest is zero until project_service_study. */
	int is_studied;
	struct group group;
	int is_one_off;
	int has_replicas; /* several, or an autoscaled number */
	int is_single; /* one replica or a job, and the file does not place it */
	/* struct mounted: the volumes of the service and its sidecar group, to which all its
	 * replicas are pinned */
	struct list volumes;
	int has_loose_data; /* it has a volume on each node */
	const char *data_id; /* the node that has the data of `volumes`, or NULL */
	/* the host-dependent setting that all its replicas have, or NULL */
	const struct affinity_need *host_need;
	/* The node that has provided host_need so far, also before the service got replicas; or
	 * NULL. */
	const char *needed_id;
	const char *site_id; /* the node of its newest task, unless that task must leave; or NULL */
	bool was_placed; /* one of its tasks has got a node */
	bool has_new_data; /* set only by project_service_sketch: the service will have volumes */
	int has_group_volumes; /* one of its tasks has group_volumes */
};

/* The projects and services that this pass of the control loops has analysed so far. */
struct project_services {
	/* the first service of each project listed so far; sorted */
	struct project_service **projects;
	uint32_t count;
	struct list *sharers, *watchers; /* NULL: not listed yet */
	enum {
		LIVE_MIGRATIONS_UNKNOWN,
		LIVE_MIGRATIONS_NONE,
		LIVE_MIGRATIONS_POSSIBLE
	} live_migrations;
};

/* A service, and something that it shares with others (AFFINITY_NEIGHBOURS). */
struct sharer {
	struct slice shared;
	const struct service *service;
};

/* Services that must run on the same host, directly or through each other. */
struct neighbours {
	struct project_service **members;
	uint32_t count;
};

static inline bool is_same_node(const char *a, const char *b)
{
	return a && b && strcmp(a, b) == 0;
}

/* ---- project_service.c ---- */

struct project_services *project_service_of_pass(struct pass *pass);
/* Returns the first service of that project, or NULL. */
struct project_service *project_service_first(struct pass *pass, const char *project);
/* Returns the first service of the project after r's, or NULL. If r is NULL, starts with the first
 * project. */
struct project_service *project_service_next_project(struct pass *pass,
						     const struct project_service *r);
/* Returns a struct sharer for each volume or path that any service shares with others, sorted by
 * that volume or path. */
const struct list *project_service_sharers(struct pass *pass);
/* Returns all one-replica services with the engine's socket (project_service_is_watcher), as a
 * sorted list of struct project_service *. */
const struct list *project_service_watchers(struct pass *pass);
/* Returns true if a comes first, by project and name. */
bool project_service_precedes(const struct project_service *a, const struct project_service *b);
/* Returns the service's analysed placement (see project_service_study), or NULL. s may be NULL. */
struct project_service *project_service_find(struct pass *pass, const struct service *s);
/* Returns true for a one-replica service that sees its host's containers through the engine's
 * socket. */
bool project_service_is_watcher(const struct project_service *r);
/* Returns the first service of a project that is not deployed yet, from what its specs (struct
 * service_spec, at least one) say about placement. They need not be valid. */
struct project_service *project_service_sketch(struct pass *pass, const char *project,
					       const struct list *specs);
/* Analyses the service, which fills in the rest of r. Returns r. */
struct project_service *project_service_study(struct pass *pass, struct project_service *r);
/* Returns r's first volume as written in a Compose file, with its key. r must have a volume. */
const char *project_service_quote_volume(struct arena *a, const struct project_service *r);
/* Returns the first of r's volumes, or NULL. */
const struct volume *project_service_first_volume(const struct state *s,
						  const struct project_service *r);
/* Returns true if a task of the service should run on that node. */
bool project_service_has_task_on(const struct state *s, const struct project_service *r,
				 const char *node_id);
/* Returns true if the service has a setting that depends on its host, and no constraint overrides
 * it. */
bool project_service_needs_host(const struct project_service *r);
/* Returns the node to which a host-dependent setting pins a service without data, or NULL. */
const char *project_service_pin(const struct state *s, const struct project_service *r);
/* Returns true if the service would be pinned to needed_id if it had one replica. */
bool project_service_may_be_pinned(const struct state *s, const struct project_service *r);
/* Returns true if the node was removed, or is drained with the operator's permission to move even
 * the services that depend on its host. */
bool project_service_is_lifted(const struct state *s, const char *node_id);
/* Returns true if the node has the labels, platform and devices for the service and its group. */
bool project_service_fits(struct pass *pass, const struct project_service *r, const char *node_id);
/* Returns the node of the first of these volumes (struct mounted) that has data, or NULL. If
 * followed is 1, checks only the volumes with is_followed, which the task runs beside without
 * influencing them; otherwise the others. */
const char *project_service_locate(const struct state *s, const struct list *volumes, int followed);
/* Returns the node with r's data, or else the node to which it is pinned, or else the node of its
 * newest task, or NULL. */
const char *project_service_place(const struct state *s, const struct project_service *r);
/* Returns true if data or a host-dependent setting ties r to its node. */
bool project_service_is_fixed(const struct state *s, const struct project_service *r);
/* Returns true if the service belongs on its project's home. r may be NULL. */
bool project_service_is_with_home(struct pass *pass, const struct project_service *r);
/* Returns project_service_find for the service of a task with a slot; else NULL. */
struct project_service *project_service_of_task(struct pass *pass, const struct task *t);

/* ---- project_home.c ---- */

const struct project_home *project_home_find(struct pass *pass, const struct project_service *r);
/* Notes that a task of r has got a node in this pass. */
void project_home_note_assigned(struct project_service *r);

/* ---- home_rules.c ---- */

/* What keeps a service on a host. */
enum tie {
	TIE_DATA,
	/* data of a service with a constraint, or data that the project's copy omits */
	TIE_SIDE_DATA,
	TIE_NEED,
	TIE_TASK, /* a one-replica service runs there */
};

/* In the next functions, `first` is the first service of a project that has been analysed. */
/* Returns a service of the project that is kept on the node for the reason `tie`, or NULL. */
const struct project_service *home_rules_find_tied(struct pass *pass, struct project_service *first,
						   enum tie tie, const char *node_id);
/* Returns the node on which most of the project's services are kept for the reason `tie`,
 * preferably an available node; or NULL. */
const char *home_rules_find_host(struct pass *pass, struct project_service *first, enum tie tie);
/* Returns the node of the other project's service that the project must run beside, or NULL. */
const char *home_rules_find_leader(struct pass *pass, struct project_service *first);
/* Returns a clause that says why r's data or host-dependent setting makes its host the home. r must
 * have one of the two. */
const char *home_rules_explain_tie(struct pass *pass, const struct project_service *r);
/* Chooses the project's home node. The result's node_id is NULL if no node or no service
 * qualifies. */
struct stored_home home_rules_choose(struct pass *pass, struct project_service *first);
/* Returns the number of services that belong on the home, and have had no node so far. */
uint32_t home_rules_count_awaited(struct pass *pass, struct project_service *first);
/* Returns true if the first `up` may still bring tasks to that home, which may be NULL. */
bool home_rules_is_awaiting(const struct pass *pass, const struct stored_home *home);
/* Returns the node that has r's fixed address or the originals of its files, if it accepts tasks;
 * or NULL. */
const char *home_rules_find_preferred(struct pass *pass, const struct project_service *r);
/* Returns another project's service whose namespaces or volumes r's group shares, or NULL. */
const struct project_service *home_rules_find_owner(struct pass *pass,
						    const struct project_service *r);
/* Returns the service with the engine's socket that r must run beside, or NULL. */
const struct project_service *home_rules_find_watcher(struct pass *pass,
						      const struct project_service *r);

/* ---- move_check.c ---- */

/* Returns a task of `compose run` that may write to v, or NULL. */
const struct task *move_check_find_one_off(struct pass *pass, const struct volume *v);
/* Returns `obstacle` for a live migration from a drained node. */
const char *move_check_find_drain_obstacle(struct pass *pass, const struct project_data *data,
					   const struct live_migration *migration);

/* ---- neighbours.c ---- */

/* Returns r and all services that must run on its host, directly or through each other. */
const struct neighbours *neighbours_find(struct pass *pass, struct project_service *r);
/* Returns true if r's data is copied. r->neighbours must be set. Data without a copy only follows
 * copied data, so it never hinders a failover. */
bool neighbours_is_copied(struct pass *pass, struct project_service *r);
/* Returns how many of these services, which must share a host, fit the node. */
uint32_t neighbours_count_fitting(struct pass *pass, const struct neighbours *neighbours,
				  const char *node_id);
/* Among the services that must share a host with r, returns the one whose node r should use, which
 * may be r itself. Returns NULL if there are no other such services, or if none has a node that
 * fits r. */
const struct project_service *neighbours_lead(struct pass *pass, struct project_service *r);
/* Returns another service that must share a host with r, and is on the node that r should use (see
 * neighbours_lead); or NULL. */
const struct project_service *neighbours_beside(struct pass *pass, struct project_service *r);
/* Returns a service that must share a host with r, but is on another node than node_id, to which r
 * could move; or NULL. */
const struct project_service *neighbours_apart(struct pass *pass, struct project_service *r,
					       const char *node_id);
/* Returns the setting because of which r must run on the same host as `other`. */
const struct affinity_need *neighbours_reason(const struct project_service *r,
					      const struct project_service *other);
/* Returns the home node that applies to these services, which must share a host but may belong to
 * several projects. */
const struct project_home *neighbours_home(struct pass *pass, const struct neighbours *neighbours);
/* Returns a service that must share a host with r, and because of which r would leave the node `to`
 * again, although neither has data or depends on its host: that service cannot run there, or its
 * project's home takes precedence. Otherwise returns NULL. */
const struct project_service *neighbours_find_objector(struct pass *pass, struct project_service *r,
						       const char *to);
/* Returns true if another project's data or host-dependent setting keeps a service without data
 * away from that node. If the service is on the home, this forbids a move; elsewhere the service
 * stays behind. */
bool neighbours_is_held_by_other_project(struct pass *pass, const struct project_service *r,
					 const char *to);
/* Returns true if the node fits r and all services that must share a host with r. */
bool neighbours_all_fit(struct pass *pass, struct project_service *r, const char *node_id);
/* Returns true if the services that must share a host with r will come along by themselves when r
 * goes to that node. */
bool neighbours_would_follow(struct pass *pass, struct project_service *r, const char *node_id);

/* ---- affinity_report.c ---- */

/* Advice on how to unpin a service that does not really need its host. */
#define EXPLAIN_CONSTRAINT \
	"give it a constraint that all nodes meet, such as node.platform.os==linux"
#define EXPLAIN_ANY_HOST "if it can run elsewhere, " EXPLAIN_CONSTRAINT

/* Returns a clause with the service's name, and its data or else its host-dependent setting. r must
 * have one of the two. */
const char *affinity_report_hold(struct pass *pass, const struct project_service *r);
/* These two return why a task waits for the host that it depends on, or for the host of `other`, a
 * service that it must run beside. `what` is the obstacle there. */
const char *affinity_report_host(struct pass *pass, const struct project_service *r,
				 const char *node_id, const char *what);
const char *affinity_report_neighbour(struct pass *pass, const struct project_service *r,
				      const struct project_service *other, const char *what);
/* Returns why a task waits when it depends on one host, but the volumes of a service that it must
 * run beside have moved to another. `volumes` are those to which the task is pinned. */
const char *affinity_report_left_behind(struct pass *pass, struct project_service *r,
					const struct list *volumes);
#endif
