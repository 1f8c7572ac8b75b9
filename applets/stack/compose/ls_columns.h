/* project_facts.h - what `compose ls` says of a project beyond Compose's columns. Pure.
 *
 * The requests are the same for any number of projects. A fact that the managers do not tell is
 * empty, so that the list also works without a leader. Results are in the command's arena.
 */
#ifndef SB_APPLETS_COMPOSE_VERBS_PROJECT_FACTS_H
#define SB_APPLETS_COMPOSE_VERBS_PROJECT_FACTS_H
#include "applets/stack/compose/steps/summary.h"

/* The request for the services, with which a project knows its home. */
#define PROJECT_FACTS_SERVICES "/services?placement=1"

/* The answers about all projects. */
struct project_facts_source {
	struct summary_site site;
	const struct json *volumes, *backups; /* each may be NULL */
};

/* No text is NULL. A time is in RFC 3339, or "". */
struct project_facts {
	const char *home;
	struct strings addresses;
	const char *copy, *copy_host, *copied_at; /* of the volume with the oldest copy */
	const char *backup, *saved_at; /* of the part with the oldest backup */
};

/* Lets the requests of project_facts_read travel with the next one (cli/ahead.h). */
void project_facts_announce(struct cli *cli);
struct project_facts_source project_facts_read(struct cli *cli);
/* Call it after project_take_state. */
struct project_facts project_facts_find(const struct project *p,
					const struct project_facts_source *source);
#endif
