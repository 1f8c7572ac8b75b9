/* summary.h - prints the last lines of `up`, and finds the addresses that `ls` shows, too. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_SUMMARY_H
#define SB_APPLETS_STACK_COMPOSE_UP_SUMMARY_H
#include "applets/lib/model/table.h"

struct cli;
struct project;
struct service;

/* What the addresses of all services depend on; in the command's arena. */
struct summary_site {
	struct list routes; /* struct route_answer: those that the managers serve */
	const char *node; /* the address of the manager that answers */
};

/* Sends the requests of summary_read_site along with the next request (cli/prefetch.h). */
void summary_announce_site(struct cli *cli);
/* Reads the routes and the manager's address. What the managers do not supply is left empty. */
struct summary_site summary_read_site(struct cli *cli);
/* Returns the addresses of the service's routes and ports; in a. */
struct strings summary_list_addresses(struct arena *a, const struct summary_site *site,
				      const struct service *s);

/* Returns the folders outside the project that the backups save so far. */
struct strings summary_list_saved(const struct project *p);
/* Prints the folders that the deploy has added to the backups. `before` is the result of
 * summary_list_saved before the deploy. */
void summary_tell_saved(const struct project *p, const struct strings *before);
/* Prints the project's revision, and the addresses of its routes and ports, for a terminal. What
 * the managers do not supply is omitted, since the deploy has succeeded anyway. */
void summary_print(struct project *p);
#endif
