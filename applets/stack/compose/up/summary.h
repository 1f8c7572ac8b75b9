/* summary.h - the last lines of `up`, and the addresses that `ls` shows, too. Pure. */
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

/* Lets the requests of summary_read_site travel with the next one (cli/prefetch.h). */
void summary_announce_site(struct cli *cli);
/* Omits what the managers do not tell. */
struct summary_site summary_read_site(struct cli *cli);
/* Returns the addresses of the service's routes and ports; in a. */
struct strings summary_list_addresses(struct arena *a, const struct summary_site *site,
				      const struct service *s);

/* Returns the folders outside the project that the backups save so far. */
struct strings summary_list_saved(const struct project *p);
/* Names the folders that the deploy has added to those. before: from summary_list_saved. */
void summary_tell_saved(const struct project *p, const struct strings *before);
/* For a terminal: prints the project's revision, and the addresses of its routes and ports. Omits
 * what the managers do not tell: the deploy has succeeded anyway. */
void summary_print(struct project *p);
#endif
