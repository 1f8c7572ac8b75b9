/* home_choice.h - finds a project's home, the host on which its services run. Pure.
 *
 * It tells the managers which settings of each service depend on the host (model/affinity_label.h),
 * and tells the user where the project runs. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_HOME_CHOICE_H
#define SB_APPLETS_STACK_COMPOSE_DATA_HOME_CHOICE_H
#include "applets/stack/compose/data/release_plan.h"

/* Sets NEEDS_LABEL on the chosen services, and ORIGIN_LABEL on those that depend on their host or
 * have a fixed address. Call it after binds_prepare and host_networks_prepare. one_off is the
 * service of `run`, or NULL. */
void home_choice_label(struct project *p, const struct host *host,
		       const struct declared_service *one_off);
/* Returns true if the service depends on its host, or on a network of that host. Call it after
 * home_choice_label. */
bool home_choice_needs_host(struct arena *a, const struct service_spec *spec);
/* Asks the managers for the project's home, and sets r->home, or fails with their refusal. If a new
 * project has a folder under /var/lib/swarmbox-projects, the managers store its home now. Call it
 * after data_nodes_locate and host_networks_prepare. */
[[nodiscard]] int home_choice_ask(struct release_plan *r, struct errmsg *msg);
/* Refuses a release in which a service would use data or a path on another host than the one it
 * runs on. node_id is the node of its new paths, and `path` is a new path with files on this host;
 * both may be NULL. */
[[nodiscard]] int home_choice_check_service(const struct release_plan *r,
					    const struct declared_service *d, const char *node_id,
					    const char *path, struct errmsg *msg);

/* The next three functions implement --home, and do nothing without that option. */
/* Sets r->first_home, or refuses if the project already has another home. Call it after
 * project_record_read. */
[[nodiscard]] int home_choice_read(struct release_plan *r, struct errmsg *msg);
/* Refuses --home if data or a folder is on another host. Call it after binds_prepare. */
[[nodiscard]] int home_choice_check(const struct release_plan *r, struct errmsg *msg);
/* Sends the chosen home to the managers. Call it before the deploy. */
[[nodiscard]] int home_choice_store(const struct release_plan *r, struct errmsg *msg);

/* Warns of services that run on other hosts, after the deploy. With is_first, it also prints the
 * project's home. */
void home_choice_tell(const struct release_plan *r, int is_first);
/* Requests in advance what home_choice_tell will read (lib/cli/prefetch.h). */
void home_choice_announce(const struct project *p, const struct host *host);
#endif
