/* project_trouble.h - what a lost, removed or drained host means for a Compose project. Pure.
 *
 * The operator's unit is the project, so one text says what has happened to it, and offers the
 * commands for all of it. A text offers a command only if the managers would accept it now.
 * project_entries.h puts these texts into `health`, where the alerts, the page, `node rm` and a
 * drain read them. Results are in the call's arena, or borrowed from the state.
 *
 * docs/reference/health.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_PROJECT_TROUBLE_H
#define SB_APPLETS_MANAGER_HEALTH_PROJECT_TROUBLE_H
#include "applets/manager/api/private.h"

enum trouble_kind {
	TROUBLE_NONE,
	TROUBLE_DATA_LOST, /* the host with the project's data is down or removed */
	TROUBLE_DATA_DRAINED, /* the host with the project's data is drained */
	/* the node on which the project runs is down, removed or drained, and holds none of its
	 * data */
	TROUBLE_HOME_CLOSED,
	TROUBLE_SET_BACK, /* the project continues without the newest data of a lost host */
	TROUBLE_DATA_IDLE, /* the host has only data that none of the project's services uses */
};

struct project_trouble {
	enum trouble_kind kind;
	const char *project;
	const char *node_id; /* the affected host, or nullptr for TROUBLE_SET_BACK */
	struct strings volumes; /* the stored names of the volumes that it is about */
};

/* Returns the Compose project that uses the volume or has last used it, or nullptr. */
const char *project_trouble_owner(struct call *c, const struct volume *v);
/* Returns why the project's services cannot run: one of the first four kinds. */
struct project_trouble project_trouble_find_outage(struct call *c, const char *project);
/* Returns whether the project continues without the newest data of a lost host: TROUBLE_SET_BACK or
 * TROUBLE_NONE. */
struct project_trouble project_trouble_find_loss(struct call *c, const char *project);
/* Returns what a drained or removed node means for a project with these volumes on it. */
struct project_trouble project_trouble_find_on_node(struct call *c, const char *project,
						    const char *node_id, struct strings volumes);
/* Returns the text for any kind but TROUBLE_NONE. down: the names of the services that wait. */
const char *project_trouble_describe(struct call *c, const struct project_trouble *t,
				     const struct strings *down);
#endif
