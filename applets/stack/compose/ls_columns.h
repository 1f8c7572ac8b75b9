/* ls_columns.h - computes the columns that `compose ls` adds to those of Compose. Pure.
 *
 * The number of requests does not depend on the number of projects. A value that the managers
 * cannot supply is empty, so that the list also works without a leader. Results are in the
 * command's arena.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_LS_COLUMNS_H
#define SB_APPLETS_STACK_COMPOSE_LS_COLUMNS_H
#include "applets/lib/model/offsite_answers.h"
#include "applets/stack/compose/up/summary.h"

/* The request for the services, including the placement that shows each project's home. */
#define LS_COLUMNS_SERVICES "/services?placement=1"

/* The answers about all projects. */
struct ls_columns_source {
	struct summary_site site;
	struct list volumes; /* struct volume_answer */
	struct offsite_status backups; /* zeroed if the request has failed */
};

/* The additional columns of one project. No text is NULL. A time is in RFC 3339, or "". */
struct ls_columns {
	const char *home;
	struct strings addresses;
	const char *copy, *copy_host, *copied_at; /* for the volume with the oldest copy */
	const char *failover_obstacle; /* why a copied volume, or a service, would not fail over */
	const char *backup, *saved_at; /* for the volume, folder or dump with the oldest backup */
};

/* Sends the requests of ls_columns_read along with the next request (cli/prefetch.h). */
void ls_columns_announce(struct cli *cli);
struct ls_columns_source ls_columns_read(struct cli *cli);
/* Computes the additional columns of one project. Call it after project_take_state. */
struct ls_columns ls_columns_find(const struct project *p, const struct ls_columns_source *source);
#endif
