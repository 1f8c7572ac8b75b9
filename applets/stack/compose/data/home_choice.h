/* home_choice.h - tells the managers what a project's services need of their host
 * (model/affinity_label.h), and tells the user where the project lives. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_HOME_CHOICE_H
#define SB_APPLETS_STACK_COMPOSE_DATA_HOME_CHOICE_H
#include "applets/stack/compose/data/release_plan.h"

/* After binds_prepare and host_networks_prepare: gives the chosen services NEEDS_LABEL, and
 * ORIGIN_LABEL if they need their host or have a fixed address. one_off: the service of `run`, or
 * NULL. */
void home_choice_label(struct project *p, const struct host *host,
		       const struct declared_service *one_off);
/* After that: returns 1 if the service needs its host or a network of that host. */
int home_choice_needs_host(struct arena *a, const struct service_spec *spec);
/* After data_nodes_locate and host_networks_prepare: sets r->home to the managers' answer, or fails
 * with their refusal. If a new project has a folder in swarmbox's own directory, they store its
 * home now. */
[[nodiscard]] int home_choice_ask(struct release_plan *r, struct errmsg *msg);
/* Refuses a release that gives a service data or a path of another host than its own. node_id: of
 * its new paths, or NULL. path: the one with files on this host, or NULL. */
[[nodiscard]] int home_choice_check_service(const struct release_plan *r,
					    const struct declared_service *d, const char *node_id,
					    const char *path, struct errmsg *msg);

/* The option --home, in three steps. Each does nothing without it. */
/* After project_record_read: sets r->first_home, or refuses another host than a project's home. */
[[nodiscard]] int home_choice_read(struct release_plan *r, struct errmsg *msg);
/* After binds_prepare: refuses it if data or a folder would make another host the home. */
[[nodiscard]] int home_choice_check(const struct release_plan *r, struct errmsg *msg);
/* Before the deploy: tells the managers. */
[[nodiscard]] int home_choice_store(const struct release_plan *r, struct errmsg *msg);

/* After the deploy: warns of services that run apart. is_first: also names the home. */
void home_choice_tell(const struct release_plan *r, int is_first);
/* Announces the read of home_choice_tell (lib/cli/prefetch.h). */
void home_choice_announce(const struct project *p, const struct host *host);
#endif
