/* ls_columns.h - what `compose ls` says of a project beyond Compose's columns. Pure.
 *
 * The requests are the same for any number of projects. A fact that the managers do not tell is
 * empty, so that the list also works without a leader. Results are in the command's arena.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_LS_COLUMNS_H
#define SB_APPLETS_STACK_COMPOSE_LS_COLUMNS_H
#include "applets/lib/model/offsite_answers.h"
#include "applets/stack/compose/up/summary.h"

/* The request for the services, with which a project knows its home. */
#define LS_COLUMNS_SERVICES "/services?placement=1"

/* The answers about all projects. */
struct ls_columns_source {
	struct summary_site site;
	struct list volumes; /* struct volume_answer */
	struct offsite_status backups; /* zeroed if the request has failed */
};

/* No text is NULL. A time is in RFC 3339, or "". */
struct ls_columns {
	const char *home;
	struct strings addresses;
	const char *copy, *copy_host, *copied_at; /* of the volume with the oldest copy */
	const char *failover_obstacle; /* why a copied volume, or a service, would not fail over */
	const char *backup, *saved_at; /* of the part with the oldest backup */
};

/* Lets the requests of ls_columns_read travel with the next one (cli/prefetch.h). */
void ls_columns_announce(struct cli *cli);
struct ls_columns_source ls_columns_read(struct cli *cli);
/* Call it after project_take_state. */
struct ls_columns ls_columns_find(const struct project *p, const struct ls_columns_source *source);
#endif
