/* homes.h - tells the managers what a project's services need of their place (model/affinity.h),
 * and tells the user where the project lives. Pure. */
#ifndef SB_COMPOSE_RECORD_HOMES_H
#define SB_COMPOSE_RECORD_HOMES_H
#include "applets/stack/compose/record/record.h"

/* After binds_prepare and lans_prepare: gives the chosen members NEEDS_LABEL, and ORIGIN_LABEL if
 * they need their host or have a fixed address. one_off: the member of `run`, or NULL. */
void homes_label(struct project *p, const struct host *host, const struct member *one_off);
/* After that: returns 1 if the service needs its host or a network of that host. */
int homes_needs_host(struct arena *a, const struct service_spec *spec);
/* Returns the id of the node where the deployed project lives, or NULL. */
const char *homes_find(const struct project *p, const struct host *host);

/* The option --home, in three steps. Each does nothing without it. */
/* After record_read: sets r->first_home, or refuses another host than a project's home. */
int homes_read_choice(struct record *r, struct errmsg *msg);
/* After binds_prepare: refuses it if data or a folder would make another host the home. */
int homes_check_choice(const struct record *r, struct errmsg *msg);
/* Before the deploy: tells the managers. */
int homes_store_choice(const struct record *r, struct errmsg *msg);

/* After the deploy: warns of services that run apart. is_first: also names the home. */
void homes_tell(const struct record *r, int is_first);
/* Announces the read of homes_tell (lib/cli/ahead.h). */
void homes_announce(const struct project *p, const struct host *host);
#endif
